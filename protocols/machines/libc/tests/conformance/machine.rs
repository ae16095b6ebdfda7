//! Hints and queries that servers make when they start.

use std::ffi::{CStr, c_int};
use std::fmt::Debug;
use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, Write as _};
use std::net::{TcpListener, TcpStream, UdpSocket};
use std::os::fd::AsRawFd;
use std::path::Path;
use std::{mem, ptr};

use libc::*;

use crate::check;

probes![
    loopback_in_getifaddrs,
    loopback_by_ioctl,
    hints_of_sockets,
    state_of_tcp,
    size_of_a_pipe,
    queries_of_fcntl,
    sending_a_file,
    end_of_data,
    reading_zeros,
    too_many_buffers,
];

fn loopback_in_getifaddrs(_: &Path) -> io::Result<impl Debug> {
    let (mut first, mut found) = (ptr::null_mut(), Vec::new());
    // SAFETY: the list is read only before it is freed, and the family tells the type of an address.
    unsafe {
        check(getifaddrs(&raw mut first))?;
        for entry in std::iter::successors(first.as_ref(), |entry| entry.ifa_next.as_ref()) {
            let is_ipv4 =
                entry.ifa_addr.as_ref().is_some_and(|it| c_int::from(it.sa_family) == AF_INET);
            if is_ipv4 && CStr::from_ptr(entry.ifa_name) == c"lo" {
                let [address, mask] = [entry.ifa_addr, entry.ifa_netmask]
                    .map(|it| (*it.cast::<sockaddr_in>()).sin_addr.s_addr);
                found.push((address, mask, entry.ifa_flags));
            }
        }
        freeifaddrs(first);
    }
    Ok(found.first().copied())
}

fn loopback_by_ioctl(_: &Path) -> io::Result<impl Debug> {
    let socket = UdpSocket::bind("127.0.0.1:0")?;
    let ask = |name: &str, request, count: usize| {
        let mut bytes = [0_u8; size_of::<ifreq>()];
        bytes[..name.len()].copy_from_slice(name.as_bytes());
        // SAFETY: it has the size of an `ifreq`.
        check(unsafe { ioctl(socket.as_raw_fd(), request, bytes.as_mut_ptr()) })
            .map(|_| bytes[IFNAMSIZ..][..count].to_vec())
    };

    let mut list = [0_u8; 64 * size_of::<ifreq>()];
    let mut all = [list.len(), list.as_mut_ptr() as usize];
    // SAFETY: that is an `ifconf` with the room of the list.
    check(unsafe { ioctl(socket.as_raw_fd(), SIOCGIFCONF, all.as_mut_ptr()) })?;

    let requests = [
        (SIOCGIFINDEX, 4),
        (SIOCGIFFLAGS, 2),
        (SIOCGIFADDR, 8),
        (SIOCGIFNETMASK, 8),
        (SIOCGIFHWADDR, 8),
    ];
    let answers = requests.map(|(request, count)| ask("lo", request, count));
    Ok((answers, ask("none0", SIOCGIFINDEX, 4), list[..3].to_vec()))
}

fn option(socket: &impl AsRawFd, level: c_int, name: c_int) -> io::Result<Vec<u8>> {
    let (mut bytes, mut length) = (vec![0_u8; 104], 104);
    // SAFETY: the length is that of the bytes.
    check(unsafe {
        getsockopt(socket.as_raw_fd(), level, name, bytes.as_mut_ptr().cast(), &raw mut length)
    })?;
    bytes.truncate(length as usize);
    Ok(bytes)
}

fn hints_of_sockets(_: &Path) -> io::Result<impl Debug> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let mut answers = Vec::new();
    for (level, name, value) in [
        (SOL_TCP, TCP_CORK, 1),
        (SOL_TCP, TCP_DEFER_ACCEPT, 1),
        (SOL_TCP, TCP_MAXSEG, 1000),
        (SOL_TCP, TCP_NOTSENT_LOWAT, 4096),
        (SOL_IP, IP_FREEBIND, 1),
        (SOL_IP, IP_BIND_ADDRESS_NO_PORT, 1),
        (SOL_SOCKET, SO_RCVLOWAT, 1),
        (SOL_SOCKET, SO_OOBINLINE, 1),
    ] {
        let before = option(&listener, level, name)?;
        // SAFETY: the length is that of the value.
        check(unsafe {
            setsockopt(
                listener.as_raw_fd(),
                level,
                name,
                (&raw const value).cast::<c_int>().cast(),
                4,
            )
        })?;
        answers.push([before, option(&listener, level, name)?]);
    }
    let others = [SO_PROTOCOL, SO_LINGER, SO_RCVTIMEO, SO_BINDTODEVICE]
        .map(|name| option(&listener, SOL_SOCKET, name));
    Ok((answers, others, option(&listener, SOL_TCP, TCP_CONGESTION)?.len()))
}

fn state_of_tcp(_: &Path) -> io::Result<impl Debug> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let mut client = TcpStream::connect(listener.local_addr()?)?;
    let connected = option(&client, SOL_TCP, TCP_INFO)?;

    drop(listener.accept()?);
    client.read_to_end(&mut Vec::new())?;
    Ok((
        option(&listener, SOL_TCP, TCP_INFO)?[0],
        connected[0],
        connected.len(),
        option(&client, SOL_TCP, TCP_INFO)?[0],
    ))
}

fn control(file: &impl AsRawFd, command: c_int, value: c_int) -> io::Result<c_int> {
    // SAFETY: these commands take a number.
    check(unsafe { fcntl(file.as_raw_fd(), command, value) })
}

fn size_of_a_pipe(dir: &Path) -> io::Result<impl Debug> {
    let (reader, mut writer) = io::pipe()?;
    let set = control(&writer, F_SETPIPE_SZ, 5000)?;
    control(&writer, F_SETFL, O_NONBLOCK)?;
    let written = writer.write(&[0; 10_000])?;
    let too_small = control(&reader, F_SETPIPE_SZ, 1);
    Ok((
        set,
        written,
        too_small,
        control(&reader, F_GETPIPE_SZ, 0),
        control(&File::open(dir)?, F_GETPIPE_SZ, 0),
    ))
}

fn queries_of_fcntl(dir: &Path) -> io::Result<impl Debug> {
    let file = File::create(dir.join("file"))?;
    Ok([F_GETOWN, F_GETLEASE].map(|command| control(&file, command, 0)))
}

fn sending_a_file(dir: &Path) -> io::Result<impl Debug> {
    let bytes = Vec::from_iter((0..20_000_u32).map(|number| number as u8));
    fs::write(dir.join("file"), &bytes)?;
    let (mut file, copy) = (File::open(dir.join("file"))?, File::create(dir.join("copy"))?);
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let client = TcpStream::connect(listener.local_addr()?)?;

    let mut offset = 7;
    // SAFETY: the offset is null, or lives through the call.
    let counts = unsafe {
        [
            check(sendfile(client.as_raw_fd(), file.as_raw_fd(), &raw mut offset, 3))?,
            check(sendfile(copy.as_raw_fd(), file.as_raw_fd(), ptr::null_mut(), 50_000))?,
            check(sendfile(copy.as_raw_fd(), file.as_raw_fd(), ptr::null_mut(), 1))?,
        ]
    };
    let mut received = [0; 3];
    listener.accept()?.0.read_exact(&mut received)?;
    Ok((counts, offset, file.stream_position()?, received, fs::read(dir.join("copy"))? == bytes))
}

fn end_of_data(dir: &Path) -> io::Result<impl Debug> {
    fs::write(dir.join("file"), "text")?;
    let file = File::open(dir.join("file"))?;
    // SAFETY: it takes no pointer.
    let seek = |(offset, whence)| check(unsafe { lseek(file.as_raw_fd(), offset, whence) });
    Ok([(1, SEEK_DATA), (1, SEEK_HOLE), (4, SEEK_DATA)].map(seek))
}

fn reading_zeros(_: &Path) -> io::Result<impl Debug> {
    let mut bytes = [1; 4];
    File::open("/dev/zero")?.read_exact(&mut bytes).map(|()| bytes)
}

fn too_many_buffers(dir: &Path) -> io::Result<impl Debug> {
    // SAFETY: empty buffers need no address.
    unsafe {
        let buffers: [iovec; 1025] = mem::zeroed();
        Ok(check(writev(File::create(dir.join("file"))?.as_raw_fd(), buffers.as_ptr(), 1025)))
    }
}
