//! What a second thread gains: whole commands `synod sweep`, from their start to their tables.
//!
//! Two separate sweeps of one thread each share nothing, so their gain is the most that the machine has to give.

use std::path::Path;
use std::process::{Command, ExitCode, Stdio};
use std::{env, fs};

use scenarios::stopwatch::Stopwatch;

/// The three measurements take turns, since the speed of a shared machine changes within a minute.
const ROUNDS: usize = 15;

/// How long sweeps with these numbers of threads take side by side. This program is `synod` for them.
fn seconds(folder: &Path, threads: &[u32]) -> f64 {
    let start = |(place, threads): (usize, &u32)| {
        let mut sweep = Command::new(env::current_exe().expect("this program"));
        sweep.args(["sweep", "raft5-crash-partition", "--no-figures", "-q"]).stdout(Stdio::null());
        sweep.args(["-j", &threads.to_string(), "-o"]).arg(folder.join(place.to_string()));
        sweep.spawn().expect("a process")
    };
    let watch = Stopwatch::start();
    for mut sweep in Vec::from_iter(threads.iter().enumerate().map(start)) {
        assert!(sweep.wait().expect("its end").success(), "a sweep failed");
    }
    let seconds = watch.seconds();
    // The next sweep would take over these runs.
    fs::remove_dir_all(folder).expect("a writable folder");
    seconds
}

fn main() -> ExitCode {
    if env::args().nth(2).is_some_and(|word| word == "raft5-crash-partition") {
        return scenarios::main_with(&[protocols::REGISTRY]);
    }
    let folder = env::temp_dir().join(format!("synod-sweep-{}", std::process::id()));
    let rounds = [(); ROUNDS].map(|()| {
        let [two, one, apart] = [&[2][..], &[1], &[1, 1]].map(|it| seconds(&folder, it));
        [one / two, 2.0 * one / apart]
    });
    println!("Runs a second, as a multiple of one thread's, in {ROUNDS} rounds");
    println!("{:16}{:>8}{:>8}{:>8}", "", "median", "least", "most");
    for (which, name) in ["two threads", "two processes"].into_iter().enumerate() {
        let mut gains = rounds.map(|round| round[which]);
        gains.sort_by(f64::total_cmp);
        let [median, least, most] = [ROUNDS / 2, 0, ROUNDS - 1].map(|at| gains[at]);
        println!("{name:16}{median:>8.2}{least:>8.2}{most:>8.2}");
    }
    ExitCode::SUCCESS
}
