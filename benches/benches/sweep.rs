//! What a second thread gains: whole commands `synod sweep`, from their start to their tables.
//!
//! Two separate sweeps of one thread each share nothing, so their gain is the most that the machine has to give.

use std::path::Path;
use std::process::{Command, ExitCode, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;
use std::{env, fs, thread};

use scenarios::stopwatch::Stopwatch;

const ROUNDS: usize = 15;

/// The speed of a shared machine changes within seconds, so the measurements take turns of so many seconds.
const TURN: f64 = 0.3;

/// Sweeps that run side by side.
struct Group {
    /// The processes that have not ended.
    running: Vec<u32>,
    /// Each process when it ends, and whether it succeeded.
    ended: Receiver<(u32, bool)>,
    /// How long they have run.
    seconds: f64,
}

impl Group {
    /// Starts sweeps with these numbers of threads. This program is `synod` for them.
    #[expect(
        clippy::disallowed_methods,
        reason = "a thread waits for each process, outside of any run"
    )]
    fn start(folder: &Path, threads: &[u32]) -> Self {
        let (watch, (sender, ended)) = (Stopwatch::start(), mpsc::channel());
        let start = |(place, threads): (usize, &u32)| {
            let mut sweep = Command::new(env::current_exe().expect("this program"));
            sweep.args(["sweep", "raft5-crash-partition", "--no-figures", "-q"]);
            sweep.args(["-j", &threads.to_string(), "-o"]).arg(folder.join(place.to_string()));
            let mut sweep = sweep.stdout(Stdio::null()).spawn().expect("a process");
            let (id, sender) = (sweep.id(), sender.clone());
            thread::spawn(move || sender.send((id, sweep.wait().is_ok_and(|it| it.success()))));
            id
        };
        let running = threads.iter().enumerate().map(start).collect();
        Self { running, ended, seconds: watch.seconds() }
    }

    /// Lets them run for so many seconds, or until they have ended.
    fn run(&mut self, seconds: f64) {
        let watch = Stopwatch::start();
        let left = || Duration::from_secs_f64((seconds - watch.seconds()).max(0.0));
        self.running.iter().for_each(|id| hold(*id, false));
        while !self.running.is_empty()
            && let Ok((id, has_succeeded)) = self.ended.recv_timeout(left())
        {
            assert!(has_succeeded, "a sweep failed");
            self.running.retain(|other| *other != id);
        }
        self.running.iter().for_each(|id| hold(*id, true));
        self.seconds += watch.seconds();
    }
}

/// Stops a process, or lets it go on.
#[cfg(unix)]
fn hold(id: u32, stops: bool) {
    use rustix::process::{Pid, Signal, kill_process};
    let process = Pid::from_raw(id.cast_signed()).expect("a process");
    // It may have ended just now.
    let _ = kill_process(process, if stops { Signal::STOP } else { Signal::CONT });
}

#[cfg(not(unix))]
fn hold(_: u32, _: bool) {
    panic!("this benchmark needs the signals of Unix");
}

/// The seconds of two threads, of one, and of two processes.
fn round(folder: &Path) -> [f64; 3] {
    // The work of two threads is done in half the time, so all three end at about the same turn.
    let kinds = [("two", &[2][..], TURN / 2.0), ("one", &[1], TURN), ("apart", &[1, 1], TURN)];
    let mut groups = kinds.map(|(name, threads, turn)| {
        let mut group = Group::start(&folder.join(name), threads);
        group.run(turn);
        (group, turn)
    });
    while groups.iter().any(|(group, _)| !group.running.is_empty()) {
        groups.iter_mut().for_each(|(group, turn)| group.run(*turn));
    }
    // The next sweeps would take over these runs.
    fs::remove_dir_all(folder).expect("a writable folder");
    groups.map(|(group, _)| group.seconds)
}

fn main() -> ExitCode {
    if env::args().nth(2).is_some_and(|word| word == "raft5-crash-partition") {
        return scenarios::main_with(&[protocols::REGISTRY]);
    }
    let folder = env::temp_dir().join(format!("synod-sweep-{}", std::process::id()));
    let rounds = [(); ROUNDS].map(|()| {
        let [two, one, apart] = round(&folder);
        [one / two, 2.0 * one / apart, apart / two / 2.0]
    });
    println!("Ratios of runs a second, in {ROUNDS} rounds");
    println!("{:32}{:>8}{:>8}{:>8}", "", "median", "least", "most");
    let names =
        ["two threads : one thread", "two processes : one thread", "two threads : two processes"];
    for (which, name) in names.into_iter().enumerate() {
        let mut gains = rounds.map(|round| round[which]);
        gains.sort_by(f64::total_cmp);
        let [median, least, most] = [ROUNDS / 2, 0, ROUNDS - 1].map(|at| gains[at]);
        println!("{name:32}{median:>8.3}{least:>8.3}{most:>8.3}");
    }
    ExitCode::SUCCESS
}
