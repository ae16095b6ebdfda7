//! A running program. Every wait for it has an end, counted in its own processor time.
#![expect(clippy::disallowed_types, reason = "the machine's clock only ends waits")]

use std::collections::{BTreeMap, VecDeque};
use std::fs;
use std::io::{Read as _, Write as _};
use std::os::unix::process::CommandExt as _;
use std::process::{Child, ChildStderr, ChildStdin, ChildStdout, Command, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use records::secrets;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use rustix::process::{Pid, Signal, kill_process};
use sim_core::id::NodeId;
use sim_core::time::Time;

use crate::config::{Clock, Config, Variable};
use crate::home::home;
use crate::line::{Dest, Line, clipped, clocks, written};
use crate::permit;

/// The most bytes that a program may write for one line, on both its outputs.
const MOST_BYTES: usize = 16 << 20;

/// Milliseconds between two looks at a program that has not answered.
const LOOK_MS: i64 = 200;

/// Looks in a row at which it may sleep.
const NAPS: u32 = 15;

/// Seconds of the machine after which any wait ends.
const LONGEST_S: u64 = 300;

/// How often a command may hang before it is started no more.
const HANGS: u32 = 3;

/// Lines of standard error that a failure shows.
const LAST_LINES: usize = 3;

/// The most bytes in the log of one life of a node.
const MOST_LOGGED: usize = 4 << 20;

/// What is wrong with a program that waits without having answered.
const SLEEPS: &str = "sleeps without an answer; if it never says `done`, write time = \"real\"";

/// What a pipe with room takes without blocking, on any system.
const PIECE: usize = 512;

/// What is known of one command with its environment.
#[derive(Default)]
struct Known {
    idle: Vec<Process>,
    hangs: u32,
}

fn known() -> MutexGuard<'static, BTreeMap<String, Known>> {
    static KNOWN: Mutex<BTreeMap<String, Known>> = Mutex::new(BTreeMap::new());
    KNOWN.lock().unwrap_or_else(PoisonError::into_inner)
}

fn key(config: &Config) -> String {
    format!(
        "{:?} {:?}",
        (&config.command, &config.folder),
        (&config.environment, config.inherit_environment, config.time, config.work_limit)
    )
}

/// How often this program has hung.
pub(crate) fn hangs(config: &Config) -> u32 {
    known().get(&key(config)).map_or(0, |known| known.hangs)
}

/// The wait for the answer to one line.
struct Wait {
    begun: Instant,
    looked: Instant,
    /// Processor time at the first look and at the last one, in hundredths of a second.
    work: Option<[u64; 2]>,
    naps: u32,
    bytes: usize,
}

impl Wait {
    fn new() -> Self {
        let now = Instant::now();
        Self { begun: now, looked: now, work: None, naps: 0, bytes: 0 }
    }
}

pub(crate) struct Process {
    key: String,
    child: Child,
    stdin: ChildStdin,
    stdout: ChildStdout,
    stderr: Option<ChildStderr>,
    unsent: VecDeque<u8>,
    lines: VecDeque<String>,
    /// The beginnings of lines, on standard output and standard error.
    begun: [Vec<u8>; 2],
    logged: Vec<String>,
    last_logged: VecDeque<String>,
    /// The end of all that it has written to standard error in this run.
    pub(crate) log: String,
    wait: Wait,
    work_limit: sim_core::time::Duration,
    /// Whether it can serve another run.
    pub(crate) starts_over: bool,
}

impl Process {
    /// Takes a process that waits for a run, or starts one.
    pub(crate) fn start(config: &Config) -> Result<Self, String> {
        if !permit::may_execute() {
            return Err("was not started, as its command is from stored results".to_owned());
        }
        if hangs(config) >= HANGS {
            return Err(format!("was not started, as it has hung {HANGS} times"));
        }
        let idle = {
            let mut known = known();
            let command = format!("{:?}", (&config.command, &config.folder));
            if !known.keys().any(|key| key.starts_with(&command)) {
                announce(config);
            }
            known.entry(key(config)).or_default().idle.pop()
        };
        if let Some(mut process) = idle {
            process.wait = Wait::new();
            // Its last line of the run before.
            if process.line().is_ok() {
                process.take_logged();
                process.last_logged.clear();
                process.log.clear();
                return Ok(process);
            }
        }
        Self::spawn(config, key(config))
    }

    fn spawn(config: &Config, key: String) -> Result<Self, String> {
        let mut child = command(config, false)?.spawn();
        // As in a shell, an executable file of no known format is a script.
        if child
            .as_ref()
            .is_err_and(|error| error.raw_os_error() == Some(Errno::NOEXEC.raw_os_error()))
        {
            child = command(config, true)?.spawn();
        }
        let mut child = child.map_err(|error| {
            format!(
                "cannot be started as `{}` in {}: {error}",
                clipped(&config.command[0]),
                config.folder.display()
            )
        })?;
        let (stdin, stdout) = child.stdin.take().zip(child.stdout.take()).ok_or("has no pipes")?;
        Ok(Self {
            key,
            stdin,
            stdout,
            stderr: child.stderr.take(),
            child,
            unsent: VecDeque::new(),
            lines: VecDeque::new(),
            begun: Default::default(),
            logged: Vec::new(),
            last_logged: VecDeque::new(),
            log: String::new(),
            wait: Wait::new(),
            work_limit: config.work_limit,
            starts_over: false,
        })
    }

    /// Queues a line. It is written while the output is read, so that neither side waits at a full pipe.
    pub(crate) fn tell(&mut self, line: &str) {
        self.unsent.extend(line.as_bytes());
        self.wait = Wait::new();
    }

    /// Waits for its next line.
    pub(crate) fn line(&mut self) -> Result<String, String> {
        loop {
            if let Some(line) = self.lines.pop_front() {
                return Ok(line);
            }
            self.exchange(LOOK_MS)?;
            self.look().inspect_err(|_| known().entry(self.key.clone()).or_default().hangs += 1)?;
        }
    }

    /// The lines that it has written by now.
    pub(crate) fn lines_so_far(&mut self) -> Result<VecDeque<String>, String> {
        while self.exchange(0)? {}
        Ok(std::mem::take(&mut self.lines))
    }

    /// What it has written to standard error since the last call.
    pub(crate) fn take_logged(&mut self) -> Vec<String> {
        while self.exchange(0) == Ok(true) {}
        std::mem::take(&mut self.logged)
    }

    pub(crate) fn last_words(&mut self) -> String {
        self.take_logged();
        Vec::from(self.last_logged.clone()).join(" | ")
    }

    /// Moves what can be moved within so many milliseconds. Returns whether there was anything.
    fn exchange(&mut self, millis: i64) -> Result<bool, String> {
        let mut pipes = vec![PollFd::new(&self.stdout, PollFlags::IN)];
        pipes.extend(self.stderr.iter().map(|pipe| PollFd::new(pipe, PollFlags::IN)));
        pipes.extend((!self.unsent.is_empty()).then(|| PollFd::new(&self.stdin, PollFlags::OUT)));
        // A signal only ends the wait early.
        let _ = poll(&mut pipes, Some(&Timespec { tv_sec: 0, tv_nsec: millis * 1_000_000 }));
        let is_ready = |place: usize| !pipes[place].revents().is_empty();
        let (says, logs) = (is_ready(0), self.stderr.is_some() && is_ready(1));
        let listens = !self.unsent.is_empty() && is_ready(pipes.len() - 1);
        let mut piece = [0; 1 << 13];
        if logs {
            match self.stderr.as_mut().map(|pipe| pipe.read(&mut piece)) {
                Some(Ok(count @ 1..)) => self.take_in(1, &piece[..count])?,
                _ => self.stderr = None,
            }
        } else if says {
            match self.stdout.read(&mut piece) {
                Ok(count @ 1..) => self.take_in(0, &piece[..count])?,
                _ => return Err("has ended".to_owned()),
            }
        } else if listens {
            let next = self.unsent.as_slices().0;
            // What it says before it ends is read first.
            let taken =
                self.stdin.write(&next[..next.len().min(PIECE)]).unwrap_or(self.unsent.len());
            self.unsent.drain(..taken);
        }
        Ok(says || logs || listens)
    }

    fn take_in(&mut self, stream: usize, bytes: &[u8]) -> Result<(), String> {
        self.wait.bytes += bytes.len();
        if self.wait.bytes.max(self.begun[stream].len()) > MOST_BYTES {
            self.last_logged.clear();
            return Err(format!("wrote more than {} MiB for one line", MOST_BYTES >> 20));
        }
        for part in bytes.split_inclusive(|byte| *byte == b'\n') {
            self.begun[stream].extend(part);
            if !part.ends_with(b"\n") {
                break;
            }
            let line =
                String::from_utf8_lossy(&std::mem::take(&mut self.begun[stream])).into_owned();
            match stream {
                _ if line.trim().is_empty() => {}
                0 => self.lines.push_back(line),
                _ => {
                    if self.log.len() > MOST_LOGGED {
                        let later = self.log.match_indices('\n').find(|it| it.0 > MOST_LOGGED / 2);
                        let end = later.map_or(self.log.len() - 1, |it| it.0);
                        self.log.replace_range(..end, "[earlier lines are left out]");
                    }
                    self.log += &line;
                    self.last_logged.drain(..self.last_logged.len().saturating_sub(LAST_LINES - 1));
                    self.last_logged.push_back(clipped(&line));
                    self.logged.push(clipped(&line));
                }
            }
        }
        Ok(())
    }

    /// Gives up on a program that loops or sleeps. One that only waits for a processor is not blamed.
    fn look(&mut self) -> Result<(), String> {
        let wait = &mut self.wait;
        if wait.looked.elapsed().as_millis() < LOOK_MS as u128 {
            return Ok(());
        }
        wait.looked = Instant::now();
        let threads: Vec<_> = family(self.child.id()).into_iter().flat_map(threads).collect();
        let work: u64 = threads.iter().map(|it| it.0).sum();
        let [first, last] = wait.work.unwrap_or([work; 2]);
        let sleeps = !threads.is_empty() && threads.iter().all(|it| it.1) && work <= last + 1;
        (wait.work, wait.naps) = (Some([first, work]), if sleeps { wait.naps + 1 } else { 0 });
        if work.saturating_sub(first) * 10_000_000 > self.work_limit.as_nanos() {
            Err(format!("works on one line for more than {} (`work_limit`)", self.work_limit))
        } else if wait.naps >= NAPS {
            Err(SLEEPS.to_owned())
        } else if wait.begun.elapsed().as_secs() >= LONGEST_S {
            Err(format!("has not answered in {LONGEST_S} s"))
        } else {
            Ok(())
        }
    }

    /// Ends its part in a run.
    pub(crate) fn finish(mut self) {
        if self.starts_over && self.lines.is_empty() && self.unsent.is_empty() {
            self.tell("{\"src\":\"synod\",\"body\":{\"type\":\"end\"}}\n");
            if self.exchange(0).is_ok() {
                known().entry(self.key.clone()).or_default().idle.push(self);
            }
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // Those that have ended need no signal.
        for process in family(self.child.id()).into_iter().filter_map(|id| Pid::from_raw(id as i32))
        {
            let _ = kill_process(process, Signal::KILL);
        }
        let _ = self.child.wait();
    }
}

/// Whether a command runs in virtual time: it is started once, to see whether a shim answers for it.
///
/// # Errors
/// When it cannot be started.
pub fn keeps_virtual_time(command: &[String]) -> Result<bool, String> {
    let config =
        Config { command: command.to_vec(), inherit_environment: Some(true), ..Config::default() };
    let mut process = Process::spawn(&config, "probe".to_owned())?;
    let fields = clocks([Time::ZERO; 2]) + "\"seed\":0,\"id\":0,";
    let init = r#"{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}"#;
    process.tell(&written(&fields, "c1", NodeId(0), init));
    let mut has_shim = false;
    loop {
        match process.line().and_then(|text| Line::read(&text)) {
            Ok(line) if line.dest == Dest::Synod && line.body["type"] == "done" => return Ok(true),
            Ok(line) if line.dest == Dest::Synod => has_shim = true,
            Ok(_) if has_shim => {}
            Ok(_) => return Ok(false),
            // One that fails under its shim shows that in a run that can be repeated.
            Err(error) => return Ok(has_shim && error != SLEEPS),
        }
    }
}

/// Tells whoever runs a scenario that it starts a program, and whether that has changed.
fn announce(config: &Config) {
    let words: Vec<String> = config.command.iter().map(|word| clipped(word)).collect();
    let mut told = format!(
        "starts   {}  (in {})\n",
        words.join(" "),
        clipped(&config.folder.to_string_lossy())
    );
    if config.time == Clock::Real {
        told += "         in real time, so its runs are not repeatable\n";
    }
    if config.inherit_environment == Some(true) {
        told += "         with the variables of your environment\n";
    }
    let is_missing = |name: &String| !config.folder.join(name).exists();
    let is_gone = !config.files.is_empty() && config.files.keys().all(is_missing);
    if is_gone {
        told += "missing  its files; if they have moved, name their folder: --program-folder DIR\n";
    }
    for name in config.changed().into_iter().filter(|_| !is_gone) {
        told += &format!("changed  {}, since these runs were made\n", clipped(name));
    }
    let _ = std::io::stderr().write_all(told.as_bytes());
}

fn command(config: &Config, is_script: bool) -> Result<Command, String> {
    let (home, program) = (home()?, &config.command[0]);
    let program = if program.contains('/') { config.folder.join(program) } else { program.into() };
    let mut command = Command::new(if is_script { "sh".as_ref() } else { program.as_path() });
    command.args(is_script.then_some(&program));
    command.args(&config.command[1..]).current_dir(&config.folder).env_clear();
    command.envs(
        ["PATH", "HOME"].into_iter().filter_map(|name| Some((name, std::env::var_os(name)?))),
    );
    let inherits = config.inherit_environment == Some(true);
    // `LC_ALL` and its kin would override `LANG`.
    let is_free = |name: &str| !name.starts_with("LC_") && name != "SYNOD_SHIM";
    command
        .envs(std::env::vars_os().filter(|(name, _)| inherits && is_free(&name.to_string_lossy())));
    command.envs([("PYTHONHASHSEED", "0"), ("TZ", "UTC"), ("LANG", "C.UTF-8")]);
    for (name, value) in std::env::vars_os().filter(|_| inherits) {
        let name = name.to_string_lossy();
        if secrets::is_secret(&name, &value.to_string_lossy()) {
            // From now on it is masked.
            secrets::value(&name);
        }
    }
    let own: BTreeMap<&str, String> =
        config.environment.iter().map(Variable::resolved).collect::<Result<_, _>>()?;
    command.envs(&own);
    let folder = home.folder.display().to_string();
    let mut ours = vec![("PYTHONPATH", folder.clone(), ':'), ("NODE_PATH", folder.clone(), ':')];
    if config.time == Clock::Virtual {
        command.env("SYNOD_SHIM", "1");
        ours.push(("NODE_OPTIONS", format!("--require \"{folder}/shim.cjs\""), ' '));
    }
    for (name, value, gap) in ours {
        let more = own
            .get(name)
            .map(|it| (*it).to_owned())
            .or_else(|| std::env::var(name).ok().filter(|_| inherits));
        command.env(name, more.map_or(value.clone(), |more| format!("{value}{gap}{more}")));
    }
    command.process_group(home.watchdog.id() as i32);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    Ok(command)
}

/// A file of each thread of a process; none on systems without `/proc`.
fn of_threads(process: u32, file: &str) -> impl Iterator<Item = String> {
    let threads = fs::read_dir(format!("/proc/{process}/task")).into_iter().flatten().flatten();
    threads.filter_map(move |thread| fs::read_to_string(thread.path().join(file)).ok())
}

/// A process, and all that it has started.
fn family(process: u32) -> Vec<u32> {
    let children = of_threads(process, "children").collect::<Vec<_>>().join(" ");
    let children = children.split_whitespace().filter_map(|child| child.parse().ok());
    [process].into_iter().chain(children.flat_map(family)).collect()
}

/// The processor time of each thread in hundredths of a second, and whether it sleeps: see proc_pid_stat(5).
fn threads(process: u32) -> impl Iterator<Item = (u64, bool)> {
    of_threads(process, "stat").filter_map(|stat| {
        let fields: Vec<&str> = stat.rsplit_once(") ")?.1.split(' ').collect();
        let work = fields.get(11..13)?.iter().filter_map(|it| it.parse::<u64>().ok()).sum();
        Some((work, ["S", "Z"].contains(&fields[0])))
    })
}
