//! TCP with the signatures of `tokio::net`.
//!
//! Node 0 is the host `n0`, with the address 10.0.0.1. Lost segments are sent again, so loss and partitions show as
//! delay. A crash is silent: a peer learns of it when it sends to the restarted node. A kill closes the connections.

use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use self::tcp::{OwnedReadHalf, OwnedWriteHalf};
use crate::System;
use crate::hosts::{address, literal};
use crate::machine::Machine;
use crate::stream::Stream;
use crate::tcp::{Endpoint, Link};

/// What names a host and a port.
pub trait ToSocketAddrs {
    #[doc(hidden)]
    fn resolve(&self) -> io::Result<SocketAddr>;
}

impl ToSocketAddrs for (&str, u16) {
    fn resolve(&self) -> io::Result<SocketAddr> {
        let (host, port) = *self;
        if let Some(ip) = literal(host) {
            return Ok((ip, port).into());
        }
        let system = System::current();
        let unknown = || {
            io::Error::other(format!(
                "unknown host `{host}`: the nodes are n0 to n{}",
                system.nodes.len() - 1
            ))
        };
        Ok((system.resolve(host).ok_or_else(unknown)?, port).into())
    }
}

impl ToSocketAddrs for str {
    fn resolve(&self) -> io::Result<SocketAddr> {
        if let Ok(address) = self.parse() {
            return Ok(address);
        }
        let parts =
            self.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse::<u16>().ok()?)));
        parts
            .ok_or_else(|| {
                io::Error::new(ErrorKind::InvalidInput, format!("`{self}` is not host:port"))
            })?
            .resolve()
    }
}

impl ToSocketAddrs for String {
    fn resolve(&self) -> io::Result<SocketAddr> {
        self.as_str().resolve()
    }
}

impl ToSocketAddrs for (String, u16) {
    fn resolve(&self) -> io::Result<SocketAddr> {
        (self.0.as_str(), self.1).resolve()
    }
}

impl<T: ToSocketAddrs + ?Sized> ToSocketAddrs for &T {
    fn resolve(&self) -> io::Result<SocketAddr> {
        T::resolve(self)
    }
}

macro_rules! numeric {
    ($($type:ty),*) => {$(
        impl ToSocketAddrs for $type {
            fn resolve(&self) -> io::Result<SocketAddr> {
                Ok(SocketAddr::from(*self))
            }
        }
    )*};
}
numeric!(SocketAddr, SocketAddrV4, (IpAddr, u16), (Ipv4Addr, u16), (Ipv6Addr, u16));

/// Resolves a host and a port.
pub async fn lookup_host<T: ToSocketAddrs>(
    host: T,
) -> io::Result<impl Iterator<Item = SocketAddr>> {
    host.resolve().map(std::iter::once)
}

/// A socket that accepts connections.
#[derive(Debug)]
pub struct TcpListener {
    machine: Machine,
    address: SocketAddr,
}

impl TcpListener {
    /// Listens at an address of this node. Other nodes cannot reach a loopback address.
    pub async fn bind<A: ToSocketAddrs>(addr: A) -> io::Result<Self> {
        let (machine, mut address) = (Machine::current(), addr.resolve()?);
        let me = machine.lock().id;
        if machine.system().node_at(address.ip(), me) != Some(me) {
            return Err(ErrorKind::AddrNotAvailable.into());
        }
        address.set_port(machine.lock().tcp.listen(Endpoint::of(address))?);
        Ok(Self { machine, address })
    }

    /// Waits for the next connection.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        poll_fn(|cx| self.poll_accept(cx)).await
    }

    /// Polls for the next connection.
    pub fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<io::Result<(TcpStream, SocketAddr)>> {
        let link = ready!(self.machine.lock().tcp.poll_accept(Endpoint::of(self.address), cx));
        let socket = Socket { machine: self.machine.clone(), link };
        Poll::Ready(Ok((TcpStream(Arc::new(socket)), address(link.peer, link.peer_port))))
    }

    /// The address that it is bound to.
    pub const fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.address)
    }
}

impl Drop for TcpListener {
    fn drop(&mut self) {
        self.machine.lock().tcp.stop_listening(Endpoint::of(self.address));
    }
}

/// One end of a connection, which its halves share.
#[derive(Debug)]
struct Socket {
    machine: Machine,
    link: Link,
}

impl Socket {
    const fn stream(&self) -> Stream<'_> {
        Stream(&self.machine, self.link)
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        self.stream().close();
    }
}

/// A connection.
#[derive(Debug)]
pub struct TcpStream(Arc<Socket>);

impl TcpStream {
    /// Connects. It is refused if nobody listens there, and waits while the node is down or cut off.
    pub async fn connect<A: ToSocketAddrs>(addr: A) -> io::Result<Self> {
        let (machine, address) = (Machine::current(), addr.resolve()?);
        let peer = machine
            .system()
            .node_at(address.ip(), machine.lock().id)
            .ok_or(ErrorKind::HostUnreachable)?;
        let link = machine.lock().tcp.connect(Endpoint::any(0), peer, address);
        let socket = Socket { machine, link };
        let refused = |error: io::Error| {
            if error.kind() != ErrorKind::ConnectionRefused {
                return error;
            }
            io::Error::new(
                error.kind(),
                format!("{error}: nothing at {peer} listens on 0.0.0.0:{}", address.port()),
            )
        };
        poll_fn(|cx| socket.stream().poll_connected(cx)).await.map_err(refused)?;
        Ok(Self(Arc::new(socket)))
    }

    /// The address of this end.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(address(self.0.machine.lock().id, self.0.link.port))
    }

    /// The address of the other end.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        Ok(address(self.0.link.peer, self.0.link.peer_port))
    }

    /// Has no effect: a write never waits for a later one.
    pub const fn set_nodelay(&self, _nodelay: bool) -> io::Result<()> {
        Ok(())
    }

    /// Borrows a half that reads and one that writes.
    pub const fn split(&mut self) -> (tcp::ReadHalf<'_>, tcp::WriteHalf<'_>) {
        (tcp::ReadHalf(&self.0), tcp::WriteHalf(&self.0))
    }

    /// Splits it into a half that reads and one that writes.
    pub fn into_split(self) -> (OwnedReadHalf, OwnedWriteHalf) {
        (OwnedReadHalf(Arc::clone(&self.0)), OwnedWriteHalf(self.0))
    }
}

/// The halves of a connection.
pub mod tcp {
    use super::{Arc, Socket};

    /// The borrowed half that reads.
    #[derive(Debug)]
    pub struct ReadHalf<'a>(pub(super) &'a Arc<Socket>);

    /// The borrowed half that writes.
    #[derive(Debug)]
    pub struct WriteHalf<'a>(pub(super) &'a Arc<Socket>);

    /// The half that reads.
    #[derive(Debug)]
    pub struct OwnedReadHalf(pub(super) Arc<Socket>);

    /// The half that writes. Dropping it shuts that direction down.
    #[derive(Debug)]
    pub struct OwnedWriteHalf(pub(super) Arc<Socket>);

    impl Drop for OwnedWriteHalf {
        fn drop(&mut self) {
            self.0.stream().with(|connection| connection.end_stream(false));
        }
    }
}

macro_rules! halves {
    ($($reader:ty, $writer:ty;)*) => {$(
        impl AsyncRead for $reader {
            fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
                let taken = self.0.stream().poll_read(buf.remaining(), false, cx);
                taken.map_ok(|bytes| buf.put_slice(&bytes))
            }
        }

        impl AsyncWrite for $writer {
            fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
                let count = ready!(self.0.stream().poll_write(buf, cx))?;
                self.0.stream().note_write(count, buf.len());
                Poll::Ready(Ok(count))
            }

            fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
                Poll::Ready(Ok(()))
            }

            fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
                self.0.stream().with(|connection| connection.end_stream(false));
                Poll::Ready(Ok(()))
            }
        }
    )*};
}
halves! {
    TcpStream, TcpStream;
    tcp::ReadHalf<'_>, tcp::WriteHalf<'_>;
    OwnedReadHalf, OwnedWriteHalf;
}
