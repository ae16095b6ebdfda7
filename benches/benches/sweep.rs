//! What a second thread gains: whole commands `synod sweep`, from their start to their last file.
//!
//! Two separate sweeps of one thread each share nothing, so their gain is about what the machine has to give.
//! `ROUNDS=3` gives a quicker and rougher result.

use std::num::NonZero;
use std::path::Path;
use std::process::{Command, ExitCode, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;
use std::{env, fs, thread};

use scenarios::stopwatch::Stopwatch;

/// The sweeps: a name, the arguments, and the number of rounds.
const SWEEPS: [(&str, &str, usize); 5] = [
    ("Raft, tables", "raft5-crash-partition --no-figures", 21),
    ("Raft, charts too", "raft5-crash-partition", 7),
    ("50,000 short runs", "voting/seed-case --seeds 0..50000 --no-figures", 7),
    (
        "one slow point of 8",
        "raft5-crash-partition --seeds 0..12 --no-figures --no-fail \
         --over workload.rate=1/s,2/s,3/s,4/s,5/s,6/s,7/s,5000/s",
        7,
    ),
    (
        "1,000 points, charts",
        "voting/seed-case --seeds 0..1 --no-fail --over network.loss=0%..9.9%:0.1% --over workload.clients=1..10:1",
        7,
    ),
];

/// The speed of a shared machine changes within seconds, so the measurements take turns of so many seconds.
const TURN: f64 = 0.5;

/// What became of a process.
enum Change {
    Stopped,
    Ended { id: u32, has_succeeded: bool },
}

/// Sweeps that run side by side.
struct Group {
    /// The processes that have not ended.
    running: Vec<u32>,
    changes: Receiver<Change>,
    /// How long they have run.
    seconds: f64,
    /// Sweeps a second, summed over those that have ended.
    rate: f64,
}

impl Group {
    /// Starts sweeps with these numbers of threads. This program is `synod` for them.
    #[expect(
        clippy::disallowed_methods,
        reason = "a thread waits for each process, outside of any run"
    )]
    fn start(arguments: &str, folder: &Path, threads: &[u32]) -> Self {
        let (watch, (sender, changes)) = (Stopwatch::start(), mpsc::channel());
        let start = |(place, threads): (usize, &u32)| {
            let mut sweep = Command::new(env::current_exe().expect("this program"));
            sweep.arg("sweep").args(arguments.split(' ')).args(["-q", "-j", &threads.to_string()]);
            sweep.arg("-o").arg(folder.join(place.to_string()));
            let sweep = sweep.stdout(Stdio::null()).stderr(Stdio::null()).spawn();
            let (id, sender) = (sweep.map(|sweep| sweep.id()).expect("a process"), sender.clone());
            thread::spawn(move || {
                loop {
                    let change = system::change(id);
                    let has_ended = matches!(change, Change::Ended { .. });
                    if sender.send(change).is_err() || has_ended {
                        return;
                    }
                }
            });
            id
        };
        let running = threads.iter().enumerate().map(start).collect();
        Self { running, changes, seconds: watch.seconds(), rate: 0.0 }
    }

    /// Lets them run for so many seconds, or until they have ended.
    fn run(&mut self, seconds: f64) {
        let watch = Stopwatch::start();
        let left = || Duration::from_secs_f64((seconds - watch.seconds()).max(0.0));
        self.running.iter().for_each(|id| system::hold(*id, false));
        while !self.running.is_empty()
            && let Ok(change) = self.changes.recv_timeout(left())
        {
            self.note(&change, watch);
        }
        self.running.iter().for_each(|id| system::hold(*id, true));
        // A process goes on for a moment after the signal, and that time is its own.
        for _ in 0..self.running.len() {
            self.note(&self.changes.recv().expect("a thread that waits"), watch);
        }
        self.seconds += watch.seconds();
    }

    fn note(&mut self, change: &Change, turn: Stopwatch) {
        if let Change::Ended { id, has_succeeded } = change {
            assert!(has_succeeded, "a sweep failed");
            self.running.retain(|other| other != id);
            self.rate += 1.0 / (self.seconds + turn.seconds());
        }
    }
}

#[cfg(unix)]
mod system {
    use rustix::process::{Pid, Signal, WaitOptions, kill_process, waitpid};

    use super::Change;

    /// Stops a process, or lets it go on.
    pub(super) fn hold(id: u32, stops: bool) {
        let process = Pid::from_raw(id.cast_signed()).expect("a process");
        // It may have ended just now.
        let _ = kill_process(process, if stops { Signal::STOP } else { Signal::CONT });
    }

    /// Waits until a process stops or ends.
    pub(super) fn change(id: u32) -> Change {
        let found = waitpid(Pid::from_raw(id.cast_signed()), WaitOptions::UNTRACED);
        let (_, status) = found.ok().flatten().expect("a process");
        let has_succeeded = status.exit_status() == Some(0);
        if status.stopped() { Change::Stopped } else { Change::Ended { id, has_succeeded } }
    }
}

#[cfg(not(unix))]
mod system {
    pub(super) fn hold(_: u32, _: bool) {
        panic!("this benchmark needs the signals of Unix");
    }

    pub(super) fn change(id: u32) -> super::Change {
        super::Change::Ended { id, has_succeeded: false }
    }
}

/// What two threads gain over one, and what two processes do.
fn round(arguments: &str, folder: &Path) -> [f64; 2] {
    // The work of two threads is done in half the time, so all three end at about the same turn.
    let kinds = [("two", &[2][..], TURN / 2.0), ("one", &[1], TURN), ("apart", &[1, 1], TURN)];
    let mut groups = kinds.map(|(name, threads, turn)| {
        let mut group = Group::start(arguments, &folder.join(name), threads);
        group.run(turn);
        (group, turn)
    });
    while groups.iter().any(|(group, _)| !group.running.is_empty()) {
        groups.iter_mut().for_each(|(group, turn)| group.run(*turn));
    }
    // The next sweeps would take over these runs.
    fs::remove_dir_all(folder).expect("a writable folder");
    let [two, one, apart] = groups.map(|(group, _)| group.rate);
    [two / one, apart / one]
}

/// The ticks that this machine has worked, and those that the host of a virtual one has withheld from it. Only Linux
/// tells (`/proc/stat` in proc(5)).
fn ticks() -> Option<[f64; 2]> {
    let stat = fs::read_to_string("/proc/stat").ok()?;
    let fields = stat.lines().next()?.split_whitespace().skip(1);
    let fields: Vec<f64> = fields.map_while(|field| field.parse().ok()).collect();
    let [user, nice, system, _, _, _, _, steal, ..] = fields[..] else { return None };
    Some([user + nice + system, steal])
}

fn main() -> ExitCode {
    if env::args().nth(1).is_some_and(|word| word == "sweep") && env::args().any(|it| it == "-j") {
        return scenarios::main_with(&[protocols::REGISTRY]);
    }
    // As in `cargo bench -p benches --bench sweep -- Raft`.
    let words: Vec<String> = env::args().skip(1).filter(|it| !it.starts_with("--")).collect();
    let is_wanted = |name: &str| words.iter().all(|word| name.contains(word));
    let asked_rounds: Option<NonZero<usize>> =
        env::var("ROUNDS").ok().map(|text| text.parse().expect("ROUNDS is a number above 0"));
    let folder = env::temp_dir().join(format!("synod-sweep-{}", std::process::id()));
    println!("Runs a second, as a ratio to one thread: median (least to most)");
    println!("{:22}{:>7}{:>22}{:>22}{:>7}", "", "rounds", "two threads", "two processes", "steal");
    for (name, arguments, rounds) in SWEEPS.into_iter().filter(|(name, ..)| is_wanted(name)) {
        let rounds = asked_rounds.map_or(rounds, NonZero::get);
        let before = ticks();
        let all: Vec<_> = (0..rounds).map(|_| round(arguments, &folder)).collect();
        let [threads, processes] = [0, 1].map(|which| {
            let mut gains: Vec<f64> = all.iter().map(|round| round[which]).collect();
            gains.sort_by(f64::total_cmp);
            format!("{:.3} ({:.2} to {:.2})", gains[rounds / 2], gains[0], gains[rounds - 1])
        });
        let steal = before.zip(ticks()).map_or_else(String::new, |(before, after)| {
            let [worked, withheld] = [0, 1].map(|at| after[at] - before[at]);
            format!("{:.1} %", 100.0 * withheld / (worked + withheld))
        });
        println!("{name:22}{rounds:>7}{threads:>22}{processes:>22}{steal:>7}");
    }
    ExitCode::SUCCESS
}
