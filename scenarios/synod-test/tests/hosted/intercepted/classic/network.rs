//! Wrong assumptions about TCP, and services that do not recover.

use std::fs::File;
use std::io;
use std::time::Duration;

use sampling::{is_whole_range, size};
use socket2::{SockRef, TcpKeepalive};
use synod_test::{Op, TaskResult, Test, record};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::time::timeout;

use super::Version::{self, Buggy, Fixed};
use super::{all_true, pair, sleep_ms, violates};

const SECOND: Duration = Duration::from_secs(1);

async fn serve<F>(handle: impl Fn(TcpStream) -> F) -> TaskResult
where
    F: Future<Output = io::Result<()>> + Send + 'static,
{
    let listener = TcpListener::bind("0.0.0.0:80").await?;
    loop {
        if let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(handle(stream));
        }
    }
}

async fn connect() -> TcpStream {
    loop {
        match TcpStream::connect("n0:80").await {
            Ok(stream) => return stream,
            Err(_) => sleep_ms(50).await,
        }
    }
}

/// The client takes the end of the stream for the end of the answer, but a kill also ends the stream.
#[test]
fn truncated_answer() {
    async fn answer(mut stream: TcpStream) -> io::Result<()> {
        stream.write_all(b"12").await?;
        sleep_ms(200).await;
        stream.write_all(b"34.").await
    }
    // Its client has no timeout, so a power failure would leave it waiting.
    pair("whole answer", |test, version| {
        let client = async move |_| {
            let mut text = String::new();
            connect().await.read_to_string(&mut text).await?;
            if version == Buggy || text.ends_with('.') {
                record(text == "1234.");
            }
            Ok(())
        };
        let test = if is_whole_range() { test } else { test.faults("kill").set("requests=8") };
        test.nodes(1, async |_| serve(answer).await)
            .clients(2, client)
            .without_recovery()
            .always("whole answer", all_true)
    });
}

/// The client expects one `read` to return what two writes have sent.
#[test]
fn short_read() {
    async fn answer(mut stream: TcpStream) -> io::Result<()> {
        stream.write_all(b"head").await?;
        stream.write_all(b"body").await
    }
    pair("whole frame", |test, version| {
        let client = async move |_| {
            let (mut stream, mut frame) = (connect().await, [0; 8]);
            let amount = match version {
                Buggy => stream.read(&mut frame).await?,
                Fixed => stream.read_exact(&mut frame).await?,
            };
            // A kill can cause an empty read, which would not show that frames are split.
            if amount > 0 {
                record(&frame == b"headbody");
            }
            Ok(())
        };
        test.nodes(1, async |_| serve(answer).await)
            .clients(2, client)
            .set(size("requests=6", ""))
            .always("whole frame", all_true)
    });
}

/// One `write` takes only what fits into the socket's buffer.
#[test]
fn short_write() {
    async fn count(mut stream: TcpStream) -> io::Result<()> {
        sleep_ms(200).await;
        let amount = tokio::io::copy(&mut stream, &mut tokio::io::sink()).await?;
        stream.write_u64(amount).await
    }
    // Its client has no timeout, so a power failure would leave it waiting.
    pair("all arrives", |test, version| {
        let client = async move |_| {
            let socket = TcpSocket::new_v4()?;
            socket.set_send_buffer_size(4096)?;
            let mut stream = socket.connect("10.0.0.1:80".parse()?).await?;
            let upload = vec![7; 60_000];
            match version {
                Buggy => {
                    let _amount = stream.write(&upload).await?;
                }
                Fixed => stream.write_all(&upload).await?,
            }
            stream.shutdown().await?;
            record(stream.read_u64().await? == upload.len() as u64);
            Ok(())
        };
        test.nodes(1, async |_| serve(count).await)
            .clients(1, client)
            .without_recovery()
            .always("all arrives", all_true)
            // Uploads are slow. The search for the bug sets its own runs.
            .runs(size(1, 40))
            .set(size("requests=2", ""))
    });
}

/// A subscriber only reads. Without keepalive it never learns that the server has lost power.
#[test]
fn half_open() {
    async fn publish(mut stream: TcpStream) -> io::Result<()> {
        sleep_ms(500).await;
        stream.write_all(b"x").await
    }
    pair("news", |test, version| {
        let subscriber = async move |_| loop {
            let mut stream = connect().await;
            if version == Fixed {
                let probes =
                    TcpKeepalive::new().with_time(SECOND).with_interval(SECOND).with_retries(1);
                SockRef::from(&stream).set_tcp_keepalive(&probes)?;
            }
            if stream.read_u8().await.is_ok() {
                record(());
                return Ok(());
            }
        };
        test.nodes(1, async |_| serve(publish).await)
            .nodes(1, subscriber)
            .eventually("news", |seen: &[()]| !seen.is_empty())
    });
}

/// Both ends write more than the buffers hold before they read, so each waits for the other.
#[test]
fn send_deadlock() {
    async fn swap(mut stream: TcpStream, version: Version) -> io::Result<()> {
        let (mut reader, mut writer) = stream.split();
        let (ours, mut theirs) = (vec![0; 1 << 20], vec![0; 1 << 20]);
        match version {
            Buggy => {
                writer.write_all(&ours).await?;
                reader.read_exact(&mut theirs).await?;
            }
            Fixed => {
                tokio::try_join!(writer.write_all(&ours), reader.read_exact(&mut theirs))?;
            }
        }
        record(());
        std::future::pending().await
    }
    let program = |test: Test, version: Version| {
        test.nodes(1, async move |_| serve(move |stream| swap(stream, version)).await)
            .nodes(1, async move |_| Ok(swap(connect().await, version).await?))
            .faults("none")
            .eventually("swapped", |seen: &[()]| !seen.is_empty())
    };
    violates("swapped", program(crate::unshrunk(), Buggy));
    // A complete swap takes thousands of packets.
    program(crate::fresh(), Fixed).runs(size(1, 2)).run();
}

/// Waits before it answers, so that a crash can come between the request and the answer.
async fn echo(mut stream: TcpStream) -> io::Result<()> {
    let id = stream.read_u64().await?;
    sleep_ms(100).await;
    stream.write_u64(id).await
}

async fn ask(op: Op) -> TaskResult {
    let mut stream = TcpStream::connect("n0:80").await?;
    stream.write_u64(op.id()).await?;
    assert_eq!(stream.read_u64().await?, op.id());
    Ok(())
}

/// A client without a timeout waits for ever if the server loses power after it has got the request.
#[test]
fn client_hangs() {
    pair("recovery", |test, version| {
        let client = async move |op: Op| match version {
            Buggy => ask(op).await,
            Fixed => timeout(SECOND, ask(op)).await?,
        };
        test.nodes(1, async |_| serve(echo).await).clients(2, client).recovers()
    });
}

/// A lock file outlives its process and keeps the next one from serving. A lock on a file ends with its process.
#[test]
fn never_recovers() {
    pair("recovery", |test, version| {
        let server = async move |_| {
            let lock = || match version {
                Buggy => File::create_new("lock"),
                Fixed => File::create("lock").and_then(|file| file.lock().map(|()| file)),
            };
            let _held = loop {
                match lock() {
                    Ok(file) => break file,
                    Err(_) => sleep_ms(500).await,
                }
            };
            File::open(".")?.sync_all()?;
            serve(echo).await
        };
        test.nodes(1, server)
            .clients(2, async |op| timeout(SECOND, ask(op)).await?)
            .set(size("requests=6", ""))
            .recovers()
    });
}
