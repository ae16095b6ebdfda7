//! The calls of sockets, and how long each of them waits.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};

use synod_tracer::Error::{Errno, Refused};
use synod_tracer::libc::*;
use synod_tracer::{Fd, Result, Sockets, Threads as _};

use super::descriptors::{COMMON_FLAGS, Description, Kind};
use super::socket::{Role, Socket};
use super::threads::Thread;
use crate::stream::Stream;
use crate::{hosts, lock};

impl Description {
    const fn is_of_pair(&self) -> bool {
        matches!(&self.kind, Kind::Pipe(end) if end.socket_type.is_some())
    }

    pub(super) const fn is_socket(&self) -> bool {
        matches!(self.kind, Kind::Socket(_) | Kind::Netlink(_)) || self.is_of_pair()
    }

    fn is_stream(&self) -> bool {
        match &self.kind {
            Kind::Socket(socket) => lock(socket).role() != Role::Datagrams,
            Kind::Pipe(end) => end.socket_type == Some(SOCK_STREAM),
            _ => false,
        }
    }

    fn socket(&self) -> Result<std::sync::MutexGuard<'_, Socket>> {
        match &self.kind {
            Kind::Socket(socket) => Ok(lock(socket)),
            _ if self.is_of_pair() => {
                Err(Refused("which is not simulated for a pair of Unix sockets".to_owned()))
            }
            _ => Err(Errno(ENOTSOCK)),
        }
    }
}

impl Thread {
    /// Polls a socket or a pipe as its flags, those of the call, and the option with its timeout say.
    fn poll_socket<T>(
        &self,
        description: &Description,
        flags: i32,
        timeout: i32,
        mut poll: impl FnMut(&Context<'_>) -> Poll<Result<T>>,
    ) -> Result<T> {
        if flags & MSG_OOB != 0 {
            return Err(Refused("whose flag MSG_OOB is not simulated".to_owned()));
        }
        let timeout = match &description.kind {
            Kind::Pipe(end) => lock(&end.options).timeout(timeout),
            _ => description.socket()?.options.timeout(timeout),
        };
        self.transfer(description.is_blocking() && flags & MSG_DONTWAIT == 0, timeout, |cx| {
            let result = poll(cx);
            self.machine().lock().tcp.exchange();
            result
        })
    }

    fn socket_at(&self, fd: Fd) -> Result<Arc<Description>> {
        Some(self.usable(fd)?).filter(|it| it.is_socket()).ok_or(Errno(ENOTSOCK))
    }

    /// It takes all bytes, unless it must not wait, or a timeout or an error comes first.
    pub(super) fn put_bytes(
        &self,
        description: &Description,
        bytes: &[u8],
        flags: i32,
        to: Option<SocketAddr>,
    ) -> Result<usize> {
        let mut enclosed = std::mem::take(&mut *lock(&self.enclosed));
        let mut count = 0;
        if let Kind::Netlink(socket) = &description.kind {
            lock(socket).send(bytes, &self.interfaces(), self.process_id())?;
            return Ok(bytes.len());
        }
        let result = self.poll_socket(description, flags, SO_SNDTIMEO, |cx| {
            loop {
                count += std::task::ready!(match &description.kind {
                    Kind::Pipe(end) => end.poll_write(&bytes[count..], &mut enclosed, cx),
                    // The error is left for the next call.
                    _ if count > 0 && description.watch(EPOLLOUT, cx) & EPOLLERR != 0 =>
                        return Poll::Ready(Ok(())),
                    _ => description.socket()?.poll_send(&bytes[count..], to, cx),
                })?;
                if count == bytes.len() {
                    return Poll::Ready(Ok(()));
                }
            }
        });

        if count == 0 {
            result?;
        } else if result.is_err()
            && let Some(link) = description.socket().ok().and_then(|socket| socket.link())
        {
            Stream(self.machine(), link).note_write(count, bytes.len());
        }
        self.may_stall();
        Ok(count)
    }

    pub(super) fn take_bytes(
        &self,
        description: &Description,
        most: usize,
        flags: i32,
    ) -> Result<(Vec<u8>, Option<SocketAddr>)> {
        let peeks = flags & MSG_PEEK != 0;
        if let Kind::Netlink(socket) = &description.kind {
            // An answer passes no turn on, because a static may keep it, and the first run must schedule like the others.
            let poll =
                |cx: &Context<'_>| lock(socket).poll_receive(peeks, cx).map(|it| Ok((it, None)));
            return match poll(&Context::from_waker(Waker::noop())) {
                Poll::Ready(result) => result,
                Poll::Pending => self.transfer(
                    description.is_blocking() && flags & MSG_DONTWAIT == 0,
                    None,
                    poll,
                ),
            };
        }
        // No option that fills this queue can be set, and reading it never waits (recv(2)).
        if flags & MSG_ERRQUEUE != 0 && matches!(description.kind, Kind::Socket(_)) {
            return Err(Errno(EAGAIN));
        }
        let may_wait = description.is_blocking() && flags & MSG_DONTWAIT == 0;
        self.poll_socket(description, flags, SO_RCVTIMEO, |cx| match &description.kind {
            Kind::Pipe(end) => end.poll_read(most, peeks, cx).map_ok(|(bytes, enclosed)| {
                *lock(&self.enclosed) = enclosed;
                (bytes, None)
            }),
            _ => description.socket()?.poll_receive(most, peeks, may_wait, cx),
        })
    }

    /// Receives so many bytes of a stream, unless its end, a timeout or an error comes first.
    fn receive_all(
        &self,
        fd: Fd,
        count: usize,
        flags: i32,
    ) -> Result<(Vec<u8>, Option<SocketAddr>)> {
        let (mut bytes, sender) = self.receive(fd, count, flags)?;
        while bytes.len() < count
            && let Ok((more, _)) = self.receive(fd, count - bytes.len(), flags)
            && !more.is_empty()
        {
            bytes.extend(more);
        }
        Ok((bytes, sender))
    }

    fn netlink(&self, kind: i32) -> Result<Fd> {
        self.add(Kind::Netlink(Mutex::default()), O_RDWR | kind & COMMON_FLAGS)
    }

    /// Under `SO_LINGER` this waits, even if the socket does not block.
    pub(super) fn close_socket(&self, socket: Mutex<Socket>) {
        let link = lock(&socket).link();
        let linger = lock(&socket).options.linger().filter(|_| !self.is_kernel());
        drop(socket);
        if let Some((link, time)) = link.zip(linger) {
            _ = self.transfer(true, Some(time), |cx| {
                self.machine().lock().tcp.connection(link).poll_delivered(cx).map(Ok)
            });
        }
    }
}

impl Sockets for Thread {
    fn socket(&self, family: i32, kind: i32) -> Result<Fd> {
        let role = match (family, kind & !(SOCK_NONBLOCK | SOCK_CLOEXEC)) {
            (AF_INET | AF_INET6, SOCK_STREAM) => Role::Undecided,
            (AF_INET | AF_INET6, SOCK_DGRAM) => Role::Datagrams,
            (AF_UNIX, socket_type) if self.is_of_program() => {
                return self.unix_socket(socket_type, kind);
            }
            (AF_NETLINK, _) => return self.netlink(kind),
            _ => {
                return Err(Refused("but only TCP, UDP and `socketpair` are simulated".to_owned()));
            }
        };
        let any: IpAddr = if family == AF_INET {
            Ipv4Addr::UNSPECIFIED.into()
        } else {
            Ipv6Addr::UNSPECIFIED.into()
        };
        let socket = Socket::new(self.machine(), role, (any, 0).into());
        self.add(Kind::Socket(Mutex::new(socket)), O_RDWR | kind & COMMON_FLAGS)
    }

    fn bind(&self, fd: Fd, address: SocketAddr) -> Result {
        self.count_call();
        self.description(fd)?.socket()?.bind(address)
    }

    fn listen(&self, fd: Fd, backlog: usize) -> Result {
        let description = self.socket_at(fd)?;
        match &description.kind {
            Kind::Pipe(end) if end.socket_type.is_some() => lock(&end.naming).listen(backlog),
            _ => description.socket()?.listen(backlog),
        }
    }

    fn accept(&self, fd: Fd, flags: i32) -> Result<(Fd, Option<SocketAddr>)> {
        let description = self.socket_at(fd)?;
        if let Kind::Pipe(end) = &description.kind {
            let accepted = self.poll_socket(&description, 0, SO_RCVTIMEO, |cx| {
                lock(&end.naming).poll_accept(cx)
            })?;
            return Ok((self.add(Kind::Pipe(accepted), O_RDWR | flags & COMMON_FLAGS)?, None));
        }

        let accepted = self.poll_socket(&description, 0, SO_RCVTIMEO, |cx| {
            description.socket()?.poll_accept(cx)
        })?;
        let peer = accepted.peer;
        Ok((self.add(Kind::Socket(Mutex::new(accepted)), O_RDWR | flags & COMMON_FLAGS)?, peer))
    }

    fn connect(&self, fd: Fd, address: SocketAddr) -> Result {
        let description = self.socket_at(fd)?;
        let is_repeated = description.socket()?.is_connecting();
        if !is_repeated {
            description.socket()?.connect(address)?;
        }
        let Some(link) = description.socket()?.link() else { return Ok(()) };

        // A first call that must not wait never has the result, even if the answer comes while its thread is delayed.
        let can_have_result = is_repeated || description.is_blocking();
        let result = self.poll_socket(&description, 0, SO_SNDTIMEO, |cx| {
            if !can_have_result {
                return Poll::Pending;
            }
            let stream = Stream(self.machine(), link);
            if is_repeated && stream.with(|connection| connection.is_over()) {
                let error =
                    stream.noted("connect to", stream.with(|connection| connection.take_error()));
                return Poll::Ready(error.map_err(Into::into).and(Err(Errno(ECONNABORTED))));
            }
            stream.poll_connected(cx).map_err(Into::into)
        });
        match result {
            Err(Errno(EAGAIN)) => Err(Errno(if is_repeated { EALREADY } else { EINPROGRESS })),
            // The handshake goes on after a signal (connect(2)).
            Err(Errno(EINTR)) => result,
            _ => {
                description.socket()?.end_connect(result.is_ok());
                result
            }
        }
    }

    fn send(&self, fd: Fd, bytes: &[u8], flags: i32, to: Option<SocketAddr>) -> Result<usize> {
        self.put_bytes(&*self.socket_at(fd)?, bytes, flags, to)
    }

    fn receive(&self, fd: Fd, most: usize, flags: i32) -> Result<(Vec<u8>, Option<SocketAddr>)> {
        let description = self.socket_at(fd)?;
        let may_wait = flags & MSG_DONTWAIT == 0 && description.is_blocking();
        match flags & (MSG_WAITALL | MSG_PEEK) {
            _ if !description.is_stream() => self.take_bytes(&description, most, flags),
            // Without room it still waits for a byte, and leaves that.
            _ if most == 0 => self
                .take_bytes(&description, 1, flags | MSG_PEEK)
                .map(|(_, sender)| (Vec::new(), sender)),
            MSG_WAITALL if may_wait => self.receive_all(fd, most, flags & !MSG_WAITALL),
            _ if may_wait && flags & MSG_WAITALL != 0 => {
                Err(Refused("which cannot wait under both MSG_PEEK and MSG_WAITALL".to_owned()))
            }
            _ => self.take_bytes(&description, most, flags).inspect(|(bytes, _)| {
                // Linux meets the error while it looks for the rest, and drops it.
                if let Kind::Pipe(end) = &description.kind
                    && flags & MSG_WAITALL != 0
                    && bytes.len() < most
                {
                    end.take_error();
                }
            }),
        }
    }

    fn enclose(&self, enclosed: &[Fd]) -> Result {
        let descriptions = enclosed.iter().map(|fd| self.description(*fd));
        *lock(&self.enclosed) = descriptions.collect::<Result<_>>()?;
        Ok(())
    }

    fn take_enclosed(&self, most: usize, flags: i32) -> Result<(Vec<Fd>, bool)> {
        let all = std::mem::take(&mut *lock(&self.enclosed));
        let is_cut = all.len() > most;
        let opened = all.into_iter().take(most).map(|it| self.add_description(it, flags));
        Ok((opened.collect::<Result<_>>()?, is_cut))
    }

    fn shut_down(&self, fd: Fd, how: i32) -> Result {
        let description = self.socket_at(fd)?;
        match &description.kind {
            Kind::Pipe(end) if end.socket_type.is_some() => end.shut_down(how),
            _ => description.socket()?.shut_down(how)?,
        }
        self.machine().lock().tcp.exchange();
        Ok(())
    }

    fn local_address(&self, fd: Fd) -> Result<Option<SocketAddr>> {
        let description = self.socket_at(fd)?;
        if description.is_of_pair() { Ok(None) } else { Ok(Some(description.socket()?.local)) }
    }

    fn peer_address(&self, fd: Fd) -> Result<Option<SocketAddr>> {
        self.count_call();
        let description = self.socket_at(fd)?;
        match &description.kind {
            Kind::Pipe(end) if end.has_peer() => Ok(None),
            Kind::Pipe(_) => Err(Errno(ENOTCONN)),
            _ => description.socket()?.peer_address().map(Some),
        }
    }

    fn option(&self, fd: Fd, key: [i32; 2]) -> Result<Vec<u8>> {
        self.count_call();
        let description = self.socket_at(fd)?;
        if matches!(description.kind, Kind::Netlink(_)) {
            return super::options::Options::default().get(key);
        }
        let Kind::Pipe(end) = &description.kind else { return description.socket()?.option(key) };
        match (key, end.socket_type.ok_or(Errno(ENOTSOCK))?) {
            ([SOL_SOCKET, SO_TYPE], kind) => Ok(kind.to_ne_bytes().to_vec()),
            ([SOL_SOCKET, SO_ERROR], _) => Ok(end.take_error().to_ne_bytes().to_vec()),
            ([SOL_SOCKET, SO_DOMAIN], _) => Ok(AF_UNIX.to_ne_bytes().to_vec()),
            ([SOL_SOCKET, SO_PROTOCOL], _) => Ok(0_i32.to_ne_bytes().to_vec()),
            ([SOL_SOCKET, SO_ACCEPTCONN], _) => {
                Ok(i32::from(lock(&end.naming).listens()).to_ne_bytes().to_vec())
            }
            ([SOL_SOCKET, SO_PEERCRED], _) if self.is_of_program() => {
                let peer = lock(&end.naming).credentials[1].unwrap_or_else(|| self.credentials());
                Ok(peer.map(u32::to_ne_bytes).concat())
            }
            ([SOL_TCP | SOL_IP | SOL_IPV6, _], _) => Err(Errno(EOPNOTSUPP)),
            _ => lock(&end.options).get(key),
        }
    }

    fn set_option(&self, fd: Fd, key: [i32; 2], value: &[u8]) -> Result {
        let description = self.socket_at(fd)?;
        if matches!(description.kind, Kind::Netlink(_)) {
            return Ok(());
        }
        if let Kind::Pipe(end) = &description.kind
            && end.socket_type.is_some()
        {
            return if key[0] == SOL_SOCKET {
                lock(&end.options).set(key, value)
            } else {
                Err(Errno(EOPNOTSUPP))
            };
        }
        let mut socket = description.socket()?;
        if key[0] == SOL_IPV6 && socket.local.is_ipv4() {
            return Err(Errno(ENOPROTOOPT));
        }
        socket.options.set(key, value)?;
        socket.apply_options();
        Ok(())
    }

    fn bind_name(&self, fd: Fd, name: &[u8]) -> Result {
        if self.is_of_program() { self.bind_to_name(fd, name) } else { Err(Errno(EAFNOSUPPORT)) }
    }

    fn connect_name(&self, fd: Fd, name: &[u8]) -> Result {
        if self.is_of_program() { self.connect_to_name(fd, name) } else { Err(Errno(EAFNOSUPPORT)) }
    }

    fn names(&self, fd: Fd) -> Result<[Vec<u8>; 2]> {
        let Kind::Pipe(end) = &self.description(fd)?.kind else { return Err(Errno(ENOTSOCK)) };
        Ok(lock(&end.naming).names.clone())
    }

    fn is_netlink(&self, fd: Fd) -> bool {
        self.description(fd).is_ok_and(|it| matches!(it.kind, Kind::Netlink(_)))
    }

    fn ask_interfaces(&self, fd: Fd, request: Ioctl, given: &[u8]) -> Result<Vec<u8>> {
        match self.description(fd)?.kind {
            Kind::Socket(_) | Kind::Netlink(_) => self.answer_of_interfaces(request, given),
            _ => Err(Errno(ENOTTY)),
        }
    }

    fn resolve(&self, host: &str) -> Result<IpAddr> {
        let unknown = || {
            Refused(format!(
                "but {host:?} is no host of this test. Add one with .node({host:?}, …)"
            ))
        };
        hosts::literal(host).or_else(|| self.machine().system().resolve(host)).ok_or_else(unknown)
    }

    fn host_name(&self) -> String {
        self.machine().label().to_owned()
    }
}
