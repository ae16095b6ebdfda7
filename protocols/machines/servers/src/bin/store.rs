//! An ordinary tokio server that keeps one value. It answers the lines `set VALUE` and `get`.
//!
//! The variable `BUG` plants one: `no-sync`, or `static` for a store that never uses its disk.

use std::io::{self, ErrorKind};
use std::sync::LazyLock;
use std::time::Duration;

use tokio::fs::{self, File};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Mutex;

static BUG: LazyLock<String> = LazyLock::new(|| std::env::var("BUG").unwrap_or_default());
static VALUE: Mutex<String> = Mutex::const_new(String::new());

#[tokio::main]
async fn main() -> io::Result<()> {
    File::open(".").await?.sync_all().await?;
    *VALUE.lock().await = match fs::read_to_string("value").await {
        Err(error) if error.kind() == ErrorKind::NotFound => "none".to_owned(),
        result => result?,
    };
    println!("starts with {}", VALUE.lock().await);

    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        tokio::spawn(serve(listener.accept().await?.0));
    }
}

async fn serve(stream: TcpStream) -> io::Result<()> {
    let (mut stream, mut line) = (BufReader::new(stream), String::new());
    tokio::time::timeout(Duration::from_secs(1), stream.read_line(&mut line)).await??;
    let Some(request) = line.strip_suffix('\n') else { return Ok(()) };

    // None of these repeats on a real machine.
    let side = tokio::select! { () = async {} => "heads", () = async {} => "tails" };
    println!("{request} at {request:p} on {:?}: {side}", std::thread::current().id());

    let mut value = VALUE.lock().await;
    if let Some(new) = request.strip_prefix("set ") {
        if *BUG != "static" {
            save(new).await?;
        }
        new.clone_into(&mut value);
    }
    stream.write_all(format!("{value}\n").as_bytes()).await
}

async fn save(value: &str) -> io::Result<()> {
    fs::write("value.new", value).await?;
    if *BUG != "no-sync" {
        File::open("value.new").await?.sync_all().await?;
    }
    fs::rename("value.new", "value").await?;
    File::open(".").await?.sync_all().await
}
