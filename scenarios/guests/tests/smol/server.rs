//! A server on smol's global reactor and executor. It tells each connection its number, after a delay.

use std::io;
use std::time::Duration;

use smol::Timer;
use smol::io::AsyncWriteExt as _;
use smol::net::{TcpListener, TcpStream};

fn main() -> io::Result<()> {
    smol::block_on(async {
        let listener = TcpListener::bind("0.0.0.0:7000").await?;
        for number in 0..u64::MAX {
            smol::spawn(answer(listener.accept().await?.0, number)).detach();
        }
        Ok(())
    })
}

async fn answer(mut stream: TcpStream, number: u64) -> io::Result<()> {
    Timer::after(Duration::from_millis(10)).await;
    stream.write_all(&number.to_be_bytes()).await
}
