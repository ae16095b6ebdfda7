//! How fast real programs are simulated: one system call, a large import of Python, and three members of etcd.
//!
//! `cargo bench -p servers --profile tutorial` builds this as the tutorial builds a test. It needs `/usr/bin/python3` and `etcd`.
//! `-- calls`, `-- import` or `-- etcd` runs only that part. The import needs the variable `SITE_PACKAGES`, which names a folder
//! into which `pip install --target` has put `anthropic`.

#![expect(clippy::disallowed_types, reason = "a benchmark reads the real clock")]

use std::env;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::time::{Duration, Instant};

use servers::etcd::{load, member};
use synod_test::{Line, Program, TaskResult, Test};

const PYTHON: &str = "/usr/bin/python3";
const CALLS: u32 = 200_000;

fn main() -> TaskResult {
    let only = env::args().skip(1).find(|word| !word.starts_with("--"));
    let is_wanted = |part: &str| only.as_deref().is_none_or(|only| only == part);

    if is_wanted("calls") {
        let [native, simulated] =
            times(&format!("import os\nfor _ in range({CALLS}): os.getppid()"), "")?;
        println!("a call: {:.1?} more than natively", simulated.saturating_sub(native) / CALLS);
    }
    if is_wanted("import") {
        let packages =
            env::var("SITE_PACKAGES").map_err(|_| "set SITE_PACKAGES, or name another part")?;
        let [native, simulated] = times("import anthropic", &packages)?;
        let ratio = simulated.div_duration_f64(native);
        println!(
            "the import: {simulated:.2?} against {native:.2?} natively, {ratio:.2} times as long"
        );
    }
    if is_wanted("etcd") {
        for rate in [0, 5] {
            println!(
                "etcd with {rate} writes a second: {:.1} times real time",
                speed_of_etcd(rate)?
            );
        }
    }
    Ok(())
}

fn single_run() -> Test {
    let folder = env::temp_dir().join(format!("synod-speed-{}", std::process::id()));
    Test::new().faults("none").runs(1).shrink_for(Duration::ZERO).keep_in(folder)
}

/// The mean times of a script, natively and in a node. A search repeats its first run, so there are several of each.
fn times(script: &str, packages: &str) -> TaskResult<[Duration; 2]> {
    // Neither side is to pay for freeing its objects.
    let script = format!("{script}\nimport os\nprint('done', flush=True)\nos._exit(0)");
    let runs = Arc::new(AtomicU32::new(0));
    let counted = Arc::clone(&runs);
    let test = single_run()
        .program("python", Program::new(PYTHON).args(["-c", &script]).env("PYTHONPATH", packages))
        .always("it ends", move |_: &[Line]| counted.fetch_add(1, Relaxed) < u32::MAX);

    let start = Instant::now();
    test.try_run()?;
    let (simulated, runs) = (start.elapsed(), runs.load(Relaxed));

    let start = Instant::now();
    for _ in 0..runs {
        let output = Command::new(PYTHON)
            .args(["-c", &script])
            .env_clear()
            .env("PYTHONPATH", packages)
            .output()?;
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    }
    Ok([start.elapsed() / runs, simulated / runs])
}

/// Virtual time over real time, with the boots and with the runs that a search repeats.
fn speed_of_etcd(rate: u32) -> TaskResult<f64> {
    let seconds = Arc::new(AtomicU32::new(0));
    let counted = Arc::clone(&seconds);
    let clients = async move |_| {
        let _answers = load(rate);
        loop {
            tokio::time::sleep(Duration::from_secs(1)).await;
            counted.fetch_add(1, Relaxed);
        }
    };

    let start = Instant::now();
    single_run().programs(3, member).nodes(1, clients).set("workload.until=20s").try_run()?;
    Ok(f64::from(seconds.load(Relaxed)) / start.elapsed().as_secs_f64())
}
