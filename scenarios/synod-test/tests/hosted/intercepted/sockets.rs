//! The sockets of std and of tokio.

use std::io::{ErrorKind, Read as _, Write as _};
use std::time::Instant;

use synod_test::prelude::*;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::time::sleep;

use super::completes;
use crate::{fails, fresh};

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
        assert_eq!(stream.peek(&mut [0; 9])?, 2);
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
        fresh()
            .nodes(1, server)
            .clients(1, client)
            .always("once", |seen: &[u64]| seen.is_sorted_by(|a, b| a < b))
    };
    test().faults("none").runs(4).run();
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
