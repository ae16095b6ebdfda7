//! How long the default reviews of four systems take with limits, on one thread, with their pages:
//! `cargo bench -p benches --bench review`.

use std::process::{Command, ExitCode, Stdio};
use std::{env, fs};

use scenarios::stopwatch::Stopwatch;

/// Set for the process that is `synod`.
const CHILD: &str = "SYNOD_BENCH_REVIEW";
/// Each has cells that pass, since only those get the runs that look for rare slow paths.
const SYSTEMS: [&str; 4] = [
    "etcd rto<60s rpo=0",
    "patroni synchronous_mode=on rto<60s rpo=0",
    "kafka min.insync.replicas=2 rto<60s rpo=0",
    "sentinel rto<60s rpo<5s",
];
const MOST_SECONDS: f64 = 20.0;

fn main() -> ExitCode {
    if env::var_os(CHILD).is_some() {
        return scenarios::main_with(&[protocols::REGISTRY]);
    }
    let folder = env::temp_dir().join(format!("synod-review-{}", std::process::id()));
    let mut code = ExitCode::SUCCESS;
    for system in SYSTEMS {
        let mut synod = Command::new(env::current_exe().expect("this program"));
        synod.env(CHILD, "1").env("RAYON_NUM_THREADS", "1").stdout(Stdio::null());
        let watch = Stopwatch::start();
        let status =
            synod.arg("review").args(system.split(' ')).args(["-j1", "-o"]).arg(&folder).status();
        let seconds = watch.millis() / 1e3;

        println!("review {system}: {seconds:.1} seconds of {MOST_SECONDS}");
        // A single region misses any limit when it is lost.
        if !status.is_ok_and(|it| it.code() == Some(12)) || seconds > MOST_SECONDS {
            code = ExitCode::FAILURE;
        }
    }
    let _ = fs::remove_dir_all(&folder);
    code
}
