//! smol has one reactor for a whole process, so it runs as a program and not as a closure.

#![cfg(all(target_os = "linux", target_env = "gnu", target_arch = "x86_64"))]

use std::path::Path;
use std::time::Duration;

use synod_test::{Program, Test, record};
use tokio::io::AsyncReadExt as _;
use tokio::net::TcpStream;
use tokio::time::timeout;

fn numbers_rise(faults: &str) -> Test {
    let kept = Path::new(env!("CARGO_TARGET_TMPDIR")).join("smol").join(faults);
    _ = std::fs::remove_dir_all(&kept);

    Test::new()
        .program("server", Program::new(env!("CARGO_BIN_EXE_smol-server")))
        .clients(1, async |_| {
            let ask = async { TcpStream::connect("server:7000").await?.read_u64().await };
            record(timeout(Duration::from_millis(500), ask).await??);
            Ok(())
        })
        .always("rising", |numbers: &[u64]| numbers.is_sorted_by(|one, next| one < next))
        .recovers()
        .faults(faults)
        .runs(30)
        .keep_in(kept)
}

#[test]
fn the_server_passes_while_it_lives() {
    assert!(numbers_rise("partition reset pause").try_run().unwrap().succeeded > 100);
}

#[test]
fn a_kill_makes_its_numbers_repeat() {
    let story = numbers_rise("kill").try_run().unwrap_err().to_string();
    assert!(story.contains("`rising` is violated") && story.contains("kill {n0}"), "{story}");
}
