//! Time, entropy and threads.

use std::collections::HashSet;
use std::sync::{Arc, Mutex, mpsc};
use std::thread;
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use sampling::{is_whole_range, size};
use synod_test::prelude::*;
use tokio::task::spawn_blocking;

use super::completes;
use crate::{failing, fails, fresh, passing};

#[test]
fn every_way_to_wait_takes_virtual_time() {
    completes(fresh().unix_time(1_800_000_000), async || {
        let (start, time) = (Instant::now(), Duration::from_millis(250));
        tokio::time::sleep(time).await;
        thread::sleep(time);
        thread::park_timeout(time);
        let (_sender, receiver) = mpsc::channel::<()>();
        receiver.recv_timeout(time).unwrap_err();

        assert_eq!(start.elapsed(), time * 4);
        assert_eq!(UNIX_EPOCH.elapsed()?, Duration::from_secs(1_800_000_001));
        assert_eq!(SystemTime::now(), wall_clock());
        Ok(())
    });
}

#[test]
fn the_order_of_a_hash_set_differs_between_nodes_and_repeats() {
    let node = async |_| {
        record(HashSet::<u8>::from_iter(0..9).into_iter().next().unwrap());
        Ok(())
    };
    let test = fresh()
        .nodes(3, node)
        .always("one leader", |seen: &[u8]| seen.iter().all(|it| *it == seen[0]));
    fails(test, &["`one leader` is violated", "shrunk to", "one-leader.toml"]);
}

#[test]
fn the_seed_orders_threads() {
    let node = async |_| {
        thread::scope(|scope| {
            scope.spawn(|| record(1));
            scope.spawn(|| record(2));
        });
        Ok(())
    };
    fresh()
        .nodes(1, node)
        .faults("none")
        .sometimes("in order", |seen: &[i32]| seen == [1, 2])
        .sometimes("reversed", |seen: &[i32]| seen == [2, 1])
        .runs(size(8, 40))
        .run();
}

#[test]
fn a_race_on_a_file_is_found_and_a_lock_ends_it() {
    let test = |test: Test, locks: bool| {
        test.faults("none").nodes(1, async move |_| {
            let lock = Arc::new(Mutex::new(()));
            let add = move || {
                let _guard = locks.then(|| lock.lock());
                std::fs::write("count", std::fs::read_to_string("count").unwrap_or_default() + "+")
            };
            for task in [add.clone(), add].map(spawn_blocking) {
                task.await??;
            }
            assert_eq!(std::fs::read("count")?, b"++", "lost update");
            Ok(())
        })
    };
    fails(test(failing(), false), &["lost update"]);
    test(passing(), true).run();
}

#[test]
fn a_request_can_arrive_while_another_is_in_blocking_work() {
    let server = async |_| loop {
        recv::<()>().await;
        tokio::spawn(async {
            record("checks");
            spawn_blocking(|| ()).await.unwrap();
            record("acts");
        });
    };
    let client = async |_| {
        send(0, ());
        send(0, ());
        Ok(())
    };
    let test = fresh().nodes(1, server).clients(1, client).faults("none").runs(4);
    test.sometimes("a race", |seen: &[&str]| seen.ends_with(&["checks", "checks"])).run();
}

#[test]
fn a_node_can_have_a_runtime_with_several_workers() {
    completes(fresh(), async || {
        let work = || {
            let runtime = tokio::runtime::Runtime::new().unwrap();
            runtime
                .block_on(
                    runtime.spawn(async { tokio::time::sleep(Duration::from_millis(5)).await }),
                )
                .unwrap();
            runtime.metrics().num_workers()
        };
        assert_eq!(thread::spawn(work).join().unwrap(), 2);
        Ok(())
    });
}

#[test]
fn a_node_that_cannot_go_on_is_named() {
    let second = || failing().faults("none").nodes(1, async |_| Ok(()));
    let deadlock = async |_| {
        spawn_blocking(|| ()).await?;
        let lock = Mutex::new(());
        let _guards = [lock.lock(), lock.lock()];
        Ok(())
    };
    let spin = async |_| {
        // The clock is read only so that the thread can be stopped once the test has failed.
        loop {
            for round in 0..20_000_000 {
                std::hint::black_box(round);
            }
            std::hint::black_box(Instant::now());
        }
    };
    // Both take real time to be noticed.
    if is_whole_range() {
        fails(second().nodes(1, deadlock), &["n1 is blocked"]);
        fails(
            second().nodes(1, spin).blocked_after(Duration::from_secs(1)),
            &["n1 is blocked or spins"],
        );
    }
    fails(second().nodes(1, async |_| std::process::abort()), &["n1 called `abort`"]);

    let panics = async |_| {
        thread::spawn(|| panic!("oops"));
        Ok(())
    };
    fails(second().nodes(1, panics), &["n1 panicked at", "oops"]);
}

#[test]
fn loops_that_never_sleep_can_wait_for_a_thread_and_end_with_the_run() {
    completes(fresh(), async || {
        let sleeper = thread::spawn(|| thread::sleep(Duration::from_millis(5)));
        while !sleeper.is_finished() {
            thread::yield_now();
        }

        let (sender, receiver) = mpsc::channel::<()>();
        thread::spawn(move || while receiver.recv_timeout(Duration::from_secs(1)).is_err() {});
        tokio::spawn(async move { (sender, std::future::pending::<()>().await) });
        Ok(())
    });
}

#[test]
fn tasks_that_poll_let_time_pass() {
    completes(fresh(), async || {
        let sleeper = tokio::spawn(tokio::time::sleep(Duration::from_millis(20)));
        while !sleeper.is_finished() {
            tokio::task::yield_now().await;
        }
        Ok(())
    });
}

#[test]
fn nodes_can_write_under_a_lock_that_they_share() {
    let lock = Mutex::new(());
    let node = async move |_| {
        let _guard = lock.lock();
        Ok(std::fs::write("file", "text").map(record)?)
    };
    fresh()
        .nodes(3, node)
        .faults("none")
        .eventually("all", |seen: &[()]| seen.len() == 3)
        .runs(2)
        .run();
}

#[test]
fn a_service_with_workers_repeats_under_faults() {
    let client = async |_| Ok(tokio::net::TcpStream::connect("n0:7").await.map(drop)?);
    fresh()
        .workers(2)
        .nodes(1, super::sockets::echo)
        .clients(1, client)
        .recovers()
        .runs(size(3, 16))
        .run();
}

#[test]
fn an_answer_can_come_before_its_write_has_returned() {
    use std::io::{Read as _, Write as _};

    let caller = async |_| {
        let mut stream = std::net::TcpStream::connect("n0:7")?;
        let mut answers = stream.try_clone()?;
        thread::spawn(move || {
            while answers.read_exact(&mut [0]).is_ok() {
                record(-1);
            }
        });
        loop {
            stream.write_all(b"x")?;
            record(1);
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    let test = || {
        crate::unshrunk()
            .nodes(1, super::sockets::echo)
            .nodes(1, caller)
            .always("asked first", |seen: &[i32]| seen.iter().sum::<i32>() >= 0)
    };
    fails(test().faults("pause"), &["`asked first` is violated", "stalls for"]);
    test().faults("none").runs(size(1, 4)).run();
}
