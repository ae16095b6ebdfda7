//! Three members of stock etcd, and a client of its JSON gateway for one key.

use std::time::Duration;

use serde_json::{Value, json};
use synod_test::{Program, TaskResult, random};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::sync::mpsc::{self, UnboundedReceiver};
use tokio::task::spawn_local;
use tokio::time::{Instant, sleep, timeout};

/// The gateway takes bytes in base64. Any four letters or digits are valid in that, and come back unchanged.
const KEY: &str = "keys";

/// A late answer ends an outage too. With slow disks, an ordinary one can take half a second.
const TIMEOUT: Duration = Duration::from_secs(3);

/// The member that node `index` runs.
pub fn member(index: usize) -> Program {
    Program::new("etcd")
        .args(["--name", &format!("n{index}"), "--data-dir", "data"])
        .args(["--listen-peer-urls", "http://0.0.0.0:2380"])
        .args(["--listen-client-urls", "http://0.0.0.0:2379"])
        .args(["--initial-advertise-peer-urls", &format!("http://n{index}:2380")])
        .args(["--advertise-client-urls", &format!("http://n{index}:2379")])
        .args(["--initial-cluster", "n0=http://n0:2380,n1=http://n1:2380,n2=http://n2:2380"])
}

/// A client of one member.
#[derive(Clone, Copy)]
pub struct Client {
    /// The number of its node.
    pub member: u64,
    /// How long a request may take.
    pub timeout: Duration,
}

impl Client {
    /// Writes a value, and returns it.
    pub async fn put(self, value: u64) -> TaskResult<u64> {
        self.post("kv/put", json!({ "key": KEY, "value": format!("{value:08}") })).await?;
        Ok(value)
    }

    /// Reads the value, which is 0 before the first write. A serializable read does not ask the leader.
    pub async fn get(self, is_serializable: bool) -> TaskResult<u64> {
        let answer =
            self.post("kv/range", json!({ "key": KEY, "serializable": is_serializable })).await?;
        Ok(answer["kvs"][0]["value"].as_str().unwrap_or("0").parse()?)
    }

    /// Makes any request.
    pub async fn post(self, path: &str, body: Value) -> TaskResult<Value> {
        let (body, mut answer) = (body.to_string(), String::new());
        let request =
            format!("POST /v3/{path} HTTP/1.0\r\nContent-Length: {}\r\n\r\n{body}", body.len());
        let exchange = async {
            let mut stream = TcpStream::connect(format!("10.0.0.{}:2379", self.member + 1)).await?;
            stream.write_all(request.as_bytes()).await?;
            stream.read_to_string(&mut answer).await
        };
        timeout(self.timeout, exchange).await??;

        match answer.split_once("\r\n\r\n") {
            Some((head, body)) if head.starts_with("HTTP/1.0 200") => {
                Ok(serde_json::from_str(body)?)
            }
            Some((_, body)) => Err(body.into()),
            None => Err("the connection ended early".into()),
        }
    }
}

/// Writes to random members until the result is dropped. That gets the time of each answer.
pub fn load(rate: u32) -> UnboundedReceiver<Instant> {
    let (sender, answers) = mpsc::unbounded_channel();
    spawn_local(async move {
        while rate > 0 && !sender.is_closed() {
            let (sender, client) =
                (sender.clone(), Client { member: random() % 3, timeout: TIMEOUT });
            spawn_local(async move {
                if client.put(1).await.is_ok() {
                    _ = sender.send(Instant::now());
                }
            });
            sleep(Duration::from_secs(1) / rate).await;
        }
    });
    answers
}
