//! TCP under faults, and linearizability over it.

use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, SocketAddr};

use proptest::prelude::*;
use proptest::test_runner::{RngSeed, TestRunner};
use sampling::{is_whole_range, size};
use synod_test::net::{TcpListener, TcpStream, ToSocketAddrs};
use synod_test::prelude::*;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{sleep, timeout};

use crate::{failing, fails, fresh, passing};

async fn echo(_: usize) -> TaskResult {
    let listener = TcpListener::bind("0.0.0.0:7").await?;
    loop {
        let (mut reader, mut writer) = listener.accept().await?.0.into_split();
        tokio::spawn(async move { tokio::io::copy(&mut reader, &mut writer).await });
    }
}

#[test]
fn bytes_arrive_once_and_in_order() {
    let test = passing()
        .node("echo", echo)
        .clients(2, async |op| {
            record(1);
            let sent: Vec<u8> =
                (0..op.pick([0, 1, 1461, 5000, 120_000])).map(|at| (at % 251) as u8).collect();
            let (mut stream, mut received) = (TcpStream::connect("echo:7").await?, Vec::new());
            stream.write_all(&sent).await?;
            stream.shutdown().await?;
            stream.read_to_end(&mut received).await?;
            assert!(received == sent);
            record(-1);
            Ok(())
        })
        .faults("loss duplicate reorder delay partition pause")
        .set("requests=4")
        .eventually("all return", |seen: &[i32]| seen.iter().sum::<i32>() == 0);
    crate::passes(test);
}

#[test]
fn a_restart_resets_and_a_closed_port_refuses() {
    fresh()
        .nodes(1, echo)
        .nodes(1, async |_| {
            record(TcpStream::connect(("n0", 8)).await.unwrap_err().kind());
            let own = TcpListener::bind("localhost:0").await?;
            let near = TcpStream::connect(own.local_addr()?).await?;
            assert_eq!(own.accept().await?.1, near.local_addr()?);
            let mut stream = TcpStream::connect("10.0.0.1:7").await?;
            sleep(Duration::from_secs(2)).await;
            stream.write_u8(1).await?;
            record(stream.read_u8().await.unwrap_err().kind());
            Ok(())
        })
        .faults("crash=n0 at=1s for=2s")
        .eventually("both", |seen: &[ErrorKind]| {
            seen == [ErrorKind::ConnectionRefused, ErrorKind::ConnectionReset]
        })
        .runs(2)
        .run();
}

#[test]
fn a_retry_that_counts_twice_is_not_linearizable() {
    async fn increment() -> io::Result<u64> {
        timeout(Duration::from_millis(100), async {
            TcpStream::connect("n0:1").await?.read_u64().await
        })
        .await?
    }
    let test = |test: Test, retries: bool| {
        let server = async |_| {
            let listener = TcpListener::bind("0.0.0.0:1").await?;
            for count in 1.. {
                let _ = listener.accept().await?.0.write_u64(count).await;
            }
            Ok(())
        };
        let client = async move |_| {
            let attempts = async {
                match increment().await {
                    Err(_) if retries => increment().await,
                    result => result,
                }
            };
            call("increment", attempts).await?;
            Ok(())
        };
        test.nodes(1, server).clients(2, client).faults("loss").set("requests=10").linearizable(
            0_u64,
            |count, _: &&str| {
                *count += 1;
                *count
            },
        )
    };
    fails(test(failing(), true), &["`linearizability` is violated", "fits no order"]);
    test(passing(), false).run();
    if is_whole_range() {
        fails(test(failing(), true).without_interception(), &["`linearizability` is violated"]);
        test(passing(), false).without_interception().run();
    }
}

#[test]
fn any_text_resolves_or_is_an_error() {
    let node = async |_| {
        let config = ProptestConfig {
            cases: size(32, ProptestConfig::default().cases),
            rng_seed: RngSeed::Fixed(1),
            failure_persistence: None,
            ..ProptestConfig::default()
        };
        TestRunner::new(config).run(
            &("[n0-9:.\\[\\]é]{0,12}", any::<(u32, u16)>()),
            |(text, (ip, port))| {
                prop_assert!(text.resolve().is_err() || text.contains(':'));
                let address = SocketAddr::from((Ipv4Addr::from_bits(ip), port));
                prop_assert_eq!(address.to_string().resolve().unwrap(), address);
                prop_assert_eq!(
                    format!("n0:{port}").resolve().unwrap(),
                    ([10, 0, 0, 1], port).into()
                );
                Ok(())
            },
        )?;
        Ok(())
    };
    fresh().nodes(1, node).runs(1).run();
}
