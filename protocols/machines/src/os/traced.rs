//! The runtime of a node that executes a program: new real processes for each start.

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Waker};
use std::time::Duration;
use std::{env, io};

use synod_tracer::libc::{AT_FDCWD, O_RDONLY, O_WRONLY, SIGKILL, SIGTERM};
use synod_tracer::{At, Frozen, OwnTraps, Result, Signal, Traced};

use super::console::Console;
use super::descriptors::Kind;
use super::moment::Moment;
use super::pipes::End;
use super::process::INIT;
use super::program::Own;
use super::threads::Thread;
use super::tree::Tree;
use crate::lock;
use crate::machine::Machine;
use crate::program::{HOME, Program};
use crate::runtime::{Input, Runtime, Tracer, Victim};
use crate::supervisor::Cause;

pub(crate) const TRACER: Tracer = Tracer {
    check,
    boot,
    boot_warm: super::warm::boot,
    share_boot: super::boots::share,
    end_boot: super::boots::end_boot,
    kill_all: Traced::kill_all,
    share_traps: || Box::new(OwnTraps::begin()),
};

const HOSTS: &str = "/etc/hosts";

pub(super) struct Executed {
    tree: Arc<Tree>,
    /// The end of the pipe from which a client reads.
    input: End,
    /// It is there once the process has been started.
    traced: Option<Traced>,
    /// Those of the operator's commands, each with its session.
    commands: Vec<(u32, Traced)>,
    /// The time that is left of a start which runs share.
    asleep: Duration,
}

/// The absolute path, so that a program finds its own files as it would under a shell.
fn find(name: &Path) -> io::Result<PathBuf> {
    if name.components().count() > 1 {
        return std::path::absolute(name);
    }

    let is_executable = |path: &PathBuf| {
        path.metadata().is_ok_and(|it| it.is_file() && it.permissions().mode() & 0o111 != 0)
    };
    let folders = env::var_os("PATH").unwrap_or_default();
    let found = env::split_paths(&folders).map(|folder| folder.join(name)).find(is_executable);
    found.ok_or_else(|| {
        io::Error::other(
            "no folder of the PATH has it. Install it, or give a path such as ./server",
        )
    })
}

fn launch(program: &Program) -> io::Result<(Traced, PathBuf)> {
    let path = find(&program.path)?;
    if !path.exists() {
        return Err(io::Error::other(format!(
            "{} does not exist. Build it before the test",
            path.display()
        )));
    }

    let variables = program
        .environment
        .iter()
        .map(|(name, value)| [name.as_os_str(), value].join("=".as_ref()));
    Traced::launch(&path, &program.arguments, &Vec::from_iter(variables))
}

/// The same within a run, which then depends on that file.
fn launch_on(machine: &Machine, program: &Program) -> io::Result<(Traced, PathBuf)> {
    let ((traced, executable), system) = (launch(program)?, machine.system());
    let key = executable.strip_prefix(&system.directory).unwrap_or(&executable);
    system.work.count_start();
    system.seen().real_files.note_file(key, &executable.metadata()?, true);
    Ok((traced, executable))
}

fn failure_to_start(error: synod_tracer::Error) -> io::Error {
    match error {
        synod_tracer::Error::Errno(number) => io::Error::from_raw_os_error(number),
        other => unreachable!("nothing is refused before the first call: {other:?}"),
    }
}

fn check(program: &Program) -> io::Result<()> {
    launch(program).map(drop)
}

fn boot(machine: &Machine, program: &Program) -> io::Result<Box<dyn Runtime>> {
    Ok(Box::new(execute(machine, program, false)?))
}

pub(super) fn execute(
    machine: &Machine,
    program: &Program,
    is_warming_up: bool,
) -> io::Result<Executed> {
    let (mut traced, executable) = launch_on(machine, program)?;
    let (own, program) = own(machine, program);
    let identity = own.user.map(|id| [id; 3]);
    let tree = Tree::new(machine.clone(), machine.life(), Some(Own { is_warming_up, ..own }));
    tree.first.inherited().executable = executable;
    tree.first.inherited().identity = identity;
    Executed::start(tree, &program, |kernel| traced.start(kernel).map(|()| traced))
}

/// Goes on from a copy of the program's process.
pub(super) fn resume(
    machine: &Machine,
    program: &Program,
    frozen: &Frozen,
    moment: &Moment,
) -> io::Result<Executed> {
    let (own, program) = own(machine, program);
    let tree = Tree::with_id(moment.id, machine.clone(), machine.life(), Some(own));
    let first = Arc::clone(&tree.first);
    let mut executed = Executed::start(tree, &program, |kernel| frozen.thaw(kernel))?;

    // The paths of its files were meant from the directory in which it started.
    *first.inherited() = moment.inherited.clone();
    executed.asleep = moment.elapsed;
    Ok(executed)
}

/// Also returns the program with the files that its user needs.
fn own(machine: &Machine, program: &Program) -> (Own, Program) {
    let (user, program) = super::users::with_user(program);
    let own = Own {
        user,
        most_processes: program.processes,
        memory: program.memory,
        console: Console::new(machine.system().cluster.is_some()).into(),
        ..Own::default()
    };
    (own, program)
}

impl Executed {
    fn start(
        tree: Arc<Tree>,
        program: &Program,
        begin: impl FnOnce(&Thread) -> Result<Traced>,
    ) -> io::Result<Self> {
        let (kernel, system) = (Thread::of_kernel(&tree), tree.machine.system());
        let [reader, input] = End::pair(None);
        let reads_lines = !system.is_node(tree.machine.lock().id)
            && !system.cluster.as_ref().is_some_and(|cluster| cluster.has_commands());
        let stdin = if reads_lines { Kind::Pipe(reader) } else { Kind::Null };

        let mut executed =
            Self { tree, input, traced: None, commands: Vec::new(), asleep: Duration::ZERO };
        let traced = prepare(&kernel, program, stdin).and_then(|()| begin(&kernel));
        executed.traced = Some(traced.map_err(failure_to_start)?);
        Ok(executed)
    }

    /// Whether it has ever had, which no copy could keep.
    pub(super) fn has_several_threads(&self) -> bool {
        self.tree.started.load(Relaxed) > 1 && self.tree.machine.system().job().is_none()
    }

    /// The last copy of a process that is warming up.
    pub(super) fn take_copy(&self) -> Option<(Frozen, Moment)> {
        let moment = lock(&self.tree.program.as_ref()?.copied_at).take()?;
        Some((self.traced.as_ref()?.take_frozen()?, moment))
    }
}

/// Opens the standard streams, and installs the files on a new disk.
fn prepare(kernel: &Thread, program: &Program, stdin: Kind) -> Result {
    kernel.add(stdin, O_RDONLY)?;
    kernel.add(Kind::Output(0), O_WRONLY)?;
    kernel.add(Kind::Output(1), O_WRONLY)?;

    let machine = kernel.machine();
    let is_copy = std::mem::take(&mut machine.lock().disk.is_of_other_host);
    if !is_copy && machine.lock().disk.image.hides(Path::new(HOSTS)) {
        return Ok(());
    }

    // The losses of a file are drawn by its inode, so saved cases count on the number of these.
    let of_system = Program::new("")
        .file(HOSTS, machine.system().hosts_file())
        .file("/etc/hostname", format!("{}\n", machine.label()))
        .file("/etc/nsswitch.conf", "hosts: files\npasswd: files\ngroup: files\n")
        .file("/etc/resolv.conf", "")
        .file("/etc/machine-id", format!("{:032x}\n", machine.lock().id.0 + 1))
        .directory(HOME);
    for (path, contents) in of_system.files.iter().chain(&program.files) {
        let key = kernel.key_of_name(At(AT_FDCWD, path))?;
        machine.lock().disk.adopt(&key, contents.clone());
    }
    machine.lock().disk.has_event = false;
    Ok(())
}

impl Runtime for Executed {
    fn step(&mut self, passed: Duration, input: Input<'_>) -> Option<Duration> {
        self.tree.advance(passed);
        match input {
            Input::Event(event) => event(),
            // A client that has closed its input gives no answer, and fails for that.
            Input::Line(line) => {
                _ = self.input.poll_write(
                    line.as_bytes(),
                    &mut Vec::new(),
                    &Context::from_waker(Waker::noop()),
                );
            }
            Input::Halt(sentence) => {
                Thread::of_kernel(&self.tree).halt(Cause::Unsupported, sentence);
                return None;
            }
            Input::Starter(_) => unreachable!("only closures have tasks"),
        }

        // The verdict stands, and the clients would keep the other programs busy until the liveness timeout.
        if self.tree.machine.system().run().has_failed {
            return None;
        }
        self.asleep = self.asleep.saturating_sub(passed);
        if self.asleep.is_zero() { self.tree.run() } else { Some(self.asleep) }
    }

    fn ask_to_stop(&self) -> bool {
        self.tree.program.as_ref().expect("it is a program").is_stopping.store(true, Relaxed);
        self.tree.first.send(Signal { number: SIGTERM, sender: INIT, ..Signal::default() });
        true
    }

    fn operate(&mut self, name: &str, program: &Program) -> io::Result<()> {
        let running = self.tree.running();
        self.commands.retain(|(id, _)| running.iter().any(|it| it.relatives().session == *id));

        let (mut traced, executable) = launch_on(&self.tree.machine, program)?;
        let kernel = Thread::of_kernel(&self.tree).log_in(name).map_err(failure_to_start)?;
        kernel.process.inherited().executable = executable;
        traced.start(&kernel).map_err(failure_to_start)?;
        self.commands.push((kernel.process.id, traced));
        Ok(())
    }

    fn kill_one(&self, is_meant: &dyn Fn(&str) -> bool, choice: u64) -> Option<Victim> {
        let mut all = self.tree.running();
        all.retain(|process| !process.inherited().is_of_operator && is_meant(&process.title()));
        let victim = &all[choice.checked_rem(all.len() as u64)? as usize];
        if victim.id == self.tree.first.id {
            return Some(Victim::First);
        }

        victim.send(Signal { number: SIGKILL, sender: INIT, ..Signal::default() });
        Some(Victim::Other)
    }
}

/// The simulated threads return first, and never resume the real ones. Dropping the fields then kills those.
impl Drop for Executed {
    fn drop(&mut self) {
        self.tree.crash();
        for process in std::mem::take(&mut *lock(&self.tree.processes)).values() {
            lock(&process.descriptors).close_all(true);
        }
        self.tree.machine.clear();
    }
}
