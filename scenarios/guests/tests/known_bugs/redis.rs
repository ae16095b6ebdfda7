//! The blocking client of redis-rs, against a server that only echoes.

#![expect(clippy::disallowed_types, reason = "a timeout is measured with the client's own clock")]

use std::io;
use std::sync::{Arc, Mutex};
use std::time::Instant;

use synod_test::prelude::*;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;

use crate::{failure, fresh};

const SHORT: Duration = Duration::from_millis(100);
const LONG: Duration = Duration::from_millis(500);

/// Lets one test use both versions of the crate.
trait Connection: Sized + Send + 'static {
    fn connect(url: &str, timeout: Duration) -> TaskResult<Self>;
    fn echo(&mut self, number: u64, timeout: Duration) -> TaskResult<String>;
    fn is_usable(&self) -> bool;
}

macro_rules! connection {
    ($redis:ident) => {
        impl Connection for $redis::Connection {
            fn connect(url: &str, timeout: Duration) -> TaskResult<Self> {
                Ok($redis::Client::open(url)?.get_connection_with_timeout(timeout)?)
            }

            fn echo(&mut self, number: u64, timeout: Duration) -> TaskResult<String> {
                self.set_read_timeout(Some(timeout))?;
                Ok($redis::cmd("ECHO").arg(number).query(self)?)
            }

            fn is_usable(&self) -> bool {
                $redis::ConnectionLike::is_open(self)
            }
        }
    };
}
connection!(redis_old);
connection!(redis_new);

/// Answers each command with its last word.
async fn answer(mut stream: TcpStream, delay: Duration) -> io::Result<()> {
    let (reader, mut writer) = stream.split();
    let mut lines = BufReader::new(reader).lines();
    while let Some(mut line) = lines.next_line().await? {
        let words: usize = line.trim_start_matches('*').parse().map_err(io::Error::other)?;
        // A line with its length precedes each word.
        for _ in 0..2 * words {
            line = lines.next_line().await?.ok_or(io::ErrorKind::UnexpectedEof)?;
        }
        tokio::time::sleep(delay).await;
        writer.write_all(format!("${}\r\n{line}\r\n", line.len()).as_bytes()).await?;
    }
    Ok(())
}

async fn serve(listener: TcpListener, delay: Duration) {
    loop {
        if let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(answer(stream, delay));
        }
    }
}

/// Answers at once, so that only a fault can make it late.
async fn simulated_server(_: usize) -> TaskResult {
    serve(TcpListener::bind("0.0.0.0:6379").await?, Duration::ZERO).await;
    Ok(())
}

/// Starts a slow server on the real loopback, and gives its URL. It ends with the runtime.
fn real_server() -> (Runtime, String) {
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
    let url = format!("redis://{}", listener.local_addr().unwrap());
    runtime.spawn(serve(listener, 2 * LONG));
    (runtime, url)
}

/// After a read has timed out, the next command gets the late answer. Fixed in 0.27.4.
///
/// <https://github.com/redis-rs/redis-rs/issues/1252>
#[test]
fn redis_1252() {
    fn simulated<C: Connection>() -> Test {
        // As a pool does, the client keeps a connection that claims to be open. `Arc` lets the closure be cloned.
        let mut kept: Option<Arc<Mutex<C>>> = None;
        let client = async move |op: Op| {
            let shared = match kept.take() {
                Some(shared) => shared,
                None => Arc::new(Mutex::new(C::connect("redis://n0", LONG)?)),
            };
            let mut connection = shared.lock().unwrap();
            let answer = connection.echo(op.id(), LONG);
            kept = connection.is_usable().then(|| shared.clone());
            record((op.id().to_string(), answer?));
            Ok(())
        };
        fresh()
            .nodes(1, simulated_server)
            .clients(2, client)
            .always("own answer", |seen: &[(String, String)]| {
                seen.iter().all(|(sent, got)| sent == got)
            })
    }
    assert!(failure(simulated::<redis_old::Connection>()).contains("`own answer` is violated"));
    simulated::<redis_new::Connection>().run();

    fn real_second_answer<C: Connection>() -> String {
        let (_runtime, url) = real_server();
        let ample = Duration::from_secs(30);
        let mut connection = C::connect(&url, ample).unwrap();
        connection.echo(1, SHORT).unwrap_err();
        connection.echo(2, ample).unwrap()
    }
    assert_eq!(real_second_answer::<redis_old::Connection>(), "1");
    assert_eq!(real_second_answer::<redis_new::Connection>(), "2");
}

/// The timeout for connecting does not cover the commands that set the connection up. Fixed in 0.28.2.
///
/// <https://github.com/redis-rs/redis-rs/issues/554>
#[test]
fn redis_554() {
    fn time_to_connect<C: Connection>(url: &str) -> Duration {
        let start = Instant::now();
        _ = C::connect(url, SHORT);
        start.elapsed()
    }
    fn simulated<C: Connection>() -> Test {
        let client = async |_| {
            record(time_to_connect::<C>("redis://n0"));
            Ok(())
        };
        fresh()
            .nodes(1, simulated_server)
            .clients(2, client)
            .always("in time", |seen: &[Duration]| seen.iter().all(|time| *time < LONG))
    }
    assert!(failure(simulated::<redis_old::Connection>()).contains("`in time` is violated"));
    simulated::<redis_new::Connection>().run();

    let (_runtime, url) = real_server();
    assert!(time_to_connect::<redis_old::Connection>(&url) >= 2 * LONG);
    assert!(time_to_connect::<redis_new::Connection>(&url) < 2 * LONG);
}
