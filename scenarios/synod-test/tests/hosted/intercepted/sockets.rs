//! The sockets of std and of tokio.

use std::io::{ErrorKind, Read as _, Write as _};
use std::time::Instant;

use sampling::{is_whole_range, sample, size};
use synod_test::prelude::*;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::time::sleep;

use super::completes;
use crate::{failing, fails, fresh};

pub(super) async fn echo(_: usize) -> TaskResult {
    let listener = TcpListener::bind("[::]:7").await?;
    loop {
        let (mut reader, mut writer) = listener.accept().await?.0.into_split();
        tokio::spawn(async move { tokio::io::copy(&mut reader, &mut writer).await });
    }
}

#[test]
fn streams_are_whole_under_faults() {
    let client = async |op: Op| {
        record(1);
        let sent = b"0123456".repeat(op.pick([0, 1, 700, 30_000]));
        let (mut stream, mut received) = (TcpStream::connect("echo:7").await?, Vec::new());
        stream.write_all(&sent).await?;
        stream.shutdown().await?;
        stream.read_to_end(&mut received).await?;
        assert!(received == sent);
        record(-1);
        Ok(())
    };
    fresh()
        .node("echo", echo)
        .clients(2, client)
        .faults("loss duplicate reorder delay partition pause")
        .set("requests=3")
        .eventually("all return", |seen: &[i32]| seen.iter().sum::<i32>() == 0)
        .runs(16)
        .run();
}

#[test]
fn blocking_sockets_time_out_in_virtual_time() {
    completes(fresh().nodes(1, echo), async || {
        let timeout = Duration::from_millis(300);
        let connect =
            |port| std::net::TcpStream::connect_timeout(&([10, 0, 0, 1], port).into(), timeout);
        assert_eq!(connect(8).unwrap_err().kind(), ErrorKind::ConnectionRefused);

        let (mut stream, mut bytes) = (connect(7)?, [0; 2]);
        assert_eq!(stream.local_addr()?.ip().to_string(), "10.0.0.2");
        stream.write_all(b"hi")?;
        while stream.peek(&mut [0; 9])? < 2 {}
        stream.read_exact(&mut bytes)?;
        assert_eq!(&bytes, b"hi");

        stream.set_read_timeout(Some(timeout))?;
        let start = Instant::now();
        assert_eq!(
            (stream.read(&mut bytes).unwrap_err().kind(), start.elapsed()),
            (ErrorKind::WouldBlock, timeout)
        );
        Ok(())
    });
}

#[test]
fn a_restart_resets_and_a_closed_port_refuses() {
    let caller = async |_| {
        record(TcpStream::connect("n0:8").await.unwrap_err().kind());
        let mut stream = TcpStream::connect("n0:7").await?;
        sleep(Duration::from_secs(2)).await;
        stream.write_u8(1).await?;
        record(stream.read_u8().await.unwrap_err().kind());
        Ok(())
    };
    let both =
        |seen: &[ErrorKind]| seen == [ErrorKind::ConnectionRefused, ErrorKind::ConnectionReset];
    fresh()
        .nodes(1, echo)
        .nodes(1, caller)
        .faults("crash=n0 at=1s for=2s")
        .eventually("both", both)
        .runs(2)
        .run();
}

#[test]
fn datagrams_find_their_port_and_can_come_twice() {
    let server = async |_| {
        let (socket, _other) =
            (UdpSocket::bind("0.0.0.0:53").await?, UdpSocket::bind("0.0.0.0:54").await?);
        assert_eq!(UdpSocket::bind("0.0.0.0:53").await.unwrap_err().kind(), ErrorKind::AddrInUse);
        let mut bytes = [0; 8];
        loop {
            let (_, from) = socket.recv_from(&mut bytes).await?;
            record(u64::from_be_bytes(bytes));
            socket.send_to(&bytes, from).await?;
        }
    };
    let client = async |op: Op| {
        let socket = UdpSocket::bind("0.0.0.0:0").await?;
        socket.send_to(&op.id().to_be_bytes(), "n0:54").await?;
        socket.connect("n0:53").await?;
        socket.send(&op.id().to_be_bytes()).await?;
        assert_eq!(socket.recv(&mut [0; 5]).await?, 5);
        Ok(())
    };
    let test = || {
        failing()
            .nodes(1, server)
            .clients(1, client)
            .always("once", |seen: &[u64]| seen.is_sorted_by(|a, b| a < b))
    };
    test().faults("none").runs(size(1, 4)).run();
    fails(test().faults("duplicate"), &["`once` is violated", "UDP 53"]);
}

#[test]
fn a_listener_on_loopback_is_explained() {
    let server = async |_| Ok(TcpListener::bind("127.0.0.1:80").await?.accept().await.map(drop)?);
    let client = async |_| Ok(TcpStream::connect("n0:80").await.map(drop)?);
    fails(
        fresh().nodes(1, server).clients(1, client).runs(2),
        &["refused", "n0 listens on 127.0.0.1:80"],
    );
}

#[test]
fn a_peer_on_loopback_has_that_address() {
    completes(fresh(), async || {
        let listener = TcpListener::bind("0.0.0.0:80").await?;
        let near = TcpStream::connect("127.0.0.1:80").await?;
        assert_eq!(listener.accept().await?.1, near.local_addr()?);
        Ok(())
    });
}

/// The times follow from tcp(7): the idle time and all intervals, unless the user timeout replaces their count.
#[test]
fn a_silent_peer_times_out_as_the_options_say() {
    let seconds = Duration::from_secs;
    for (has_keepalive, user_timeout, writes, expected) in sample(
        2,
        [
            (true, None, false, 2 + 3),
            (true, Some(7), false, 7),
            (false, Some(3), true, 1 + 3),
            (true, None, true, 1 + 924),
        ],
    ) {
        let caller = async move |_| {
            let (mut stream, start) = (std::net::TcpStream::connect("n0:7")?, Instant::now());
            let socket = socket2::SockRef::from(&stream);
            let probes = socket2::TcpKeepalive::new()
                .with_time(seconds(2))
                .with_interval(seconds(1))
                .with_retries(3);
            socket.set_tcp_keepalive(&probes)?;
            socket.set_keepalive(has_keepalive)?;
            socket.set_tcp_user_timeout(user_timeout.map(seconds))?;

            sleep(seconds(1)).await;
            stream.write_all(if writes { b"x" } else { b"" })?;
            record((stream.read(&mut [0]).unwrap_err().kind(), start.elapsed().as_secs()));
            Ok(())
        };
        let is_right = move |seen: &[(ErrorKind, u64)]| seen == [(ErrorKind::TimedOut, expected)];
        fresh()
            .nodes(1, echo)
            .nodes(1, caller)
            .faults("crash=n0 at=500ms")
            .timescale(seconds(200))
            .set("duration=3000s")
            .eventually("in time", is_right)
            .runs(1)
            .run();
    }
}

#[test]
fn a_story_has_each_read_once() {
    let caller = async |_| {
        let mut stream = TcpStream::connect("n0:7").await?;
        stream.write_u8(b'x').await?;
        sleep(Duration::from_secs(1)).await;
        panic!("got {}", stream.read_u8().await?);
    };
    let test = fresh().nodes(1, echo).nodes(1, caller).faults("duplicate=100% at=0s for=2s");
    let story = fails(test, &["n0  reads from n1 \"x\"", "n1  reads from n0 \"x\""]);
    assert_eq!(story.matches("\"x\"").count(), 2);
}

#[test]
fn the_story_of_a_hang_ends_with_the_state_of_the_connections() {
    let test = |size: usize| {
        let caller = async move |_| {
            let mut stream = TcpStream::connect("n0:7").await?;
            stream.write_all(&vec![0; size]).await?;
            Ok(stream.read_u8().await.map(record)?)
        };
        crate::unshrunk()
            .nodes(1, echo)
            .nodes(1, caller)
            .eventually("an answer", |seen: &[u8]| !seen.is_empty())
    };
    fails(
        test(0).faults("crash=n0 at=1s for=1s"),
        &["n1  has a connection with n0", "n0 no longer has it"],
    );
    if is_whole_range() {
        fails(test(4 << 20).faults("none"), &["its send buffer is full", "bytes are unread"]);
    }
}

#[test]
fn a_story_says_why_a_connection_is_reset() {
    let server = async |_| {
        let _stream = TcpListener::bind("0.0.0.0:7").await?.accept().await?;
        sleep(Duration::from_secs(1)).await;
        Ok(())
    };
    let caller = async |_| {
        let mut stream = TcpStream::connect("n0:7").await?;
        stream.write_u8(1).await?;
        Ok(stream.read_u8().await.map(drop)?)
    };
    fails(
        fresh().nodes(1, server).nodes(1, caller).faults("none"),
        &["n0  resets a connection with n1: it is closed with unread bytes"],
    );
}

#[test]
fn a_listener_for_ipv6_alone_leaves_its_port_to_ipv4() {
    completes(fresh(), async || {
        let only = socket2::Socket::new(socket2::Domain::IPV6, socket2::Type::STREAM, None)?;
        only.set_only_v6(true)?;
        only.bind(&"[::]:80".parse::<std::net::SocketAddr>()?.into())?;
        only.listen(1)?;
        assert!(std::net::TcpStream::connect("n0:80").is_err());

        let _other = std::net::TcpListener::bind("0.0.0.0:80")?;
        std::net::TcpStream::connect("n0:80")?;
        Ok(())
    });
}
