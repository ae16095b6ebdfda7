//! Wrong assumptions about the order of threads, tasks and times.

use std::fs::{self, File};
use std::sync::Mutex;
use std::time::{Instant, SystemTime};

use sampling::size;
use synod_test::{Test, record};

use super::Version::{self, Buggy, Fixed};
use super::{all_true, pair, sleep_ms};

fn on_two_threads<T: Send>(work: impl Fn() -> T + Copy + Send) -> [T; 2] {
    std::thread::scope(|scope| {
        [scope.spawn(work), scope.spawn(work)].map(|thread| thread.join().unwrap())
    })
}

/// Two buyers can take the last item, because each unlocks the stock between its check and its purchase.
///
/// Synod misses this bug. It switches threads only at calls to the system, and a free mutex makes no call.
#[test]
fn check_then_act() {
    let program = |test: Test, version: Version| {
        let node = async move |_| {
            let stock = Mutex::new(1);
            on_two_threads(|| {
                let was_in_stock = *stock.lock().unwrap() > 0;
                let mut left = stock.lock().unwrap();
                let buys = match version {
                    Buggy => was_in_stock,
                    Fixed => *left > 0,
                };
                if buys {
                    *left -= 1;
                }
            });
            record(stock.into_inner()? == 0);
            Ok(())
        };
        test.nodes(1, node).always("sold once", all_true)
    };
    program(crate::unshrunk(), Buggy).runs(size(4, 256)).run();
    program(crate::passing(), Fixed).run();
}

/// Two threads both see that there is no lock file, and both create it.
#[test]
fn check_then_create() {
    pair("one owner", |test, version| {
        let node = async move |_| {
            let owns = on_two_threads(|| match version {
                Buggy => matches!(fs::exists("lock"), Ok(false)) && File::create("lock").is_ok(),
                Fixed => File::create_new("lock").is_ok(),
            });
            record(owns != [true, true]);
            Ok(())
        };
        test.nodes(1, node).always("one owner", all_true)
    });
}

/// With several workers, a task that is spawned later may run first.
///
/// Only under `tokio_unstable` can a worker lose its turn between two tasks. `scenarios/guests` sets that flag.
#[test]
#[cfg(tokio_unstable)]
fn task_order() {
    pair("in order", |test, version| {
        let node = async move |_| {
            let (sender, mut receiver) = tokio::sync::mpsc::unbounded_channel();
            for number in [1, 2] {
                let sender = sender.clone();
                let task = tokio::spawn(async move { _ = sender.send(number) });
                if version == Fixed {
                    task.await?;
                }
            }
            record(receiver.recv().await == Some(1));
            Ok(())
        };
        test.workers(2).nodes(1, node).always("in order", all_true)
    });
}

/// An interval is measured with the wall clock, which can be set back.
#[test]
fn clock_steps_back() {
    pair("time advances", |test, version| {
        let node = async move |_| loop {
            let (wall, steady) = (SystemTime::now(), Instant::now());
            sleep_ms(50).await;
            record(match version {
                Buggy => SystemTime::now() >= wall,
                Fixed => Instant::now() >= steady,
            });
        };
        test.nodes(1, node).always("time advances", all_true)
    });
}
