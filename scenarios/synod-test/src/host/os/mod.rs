//! The operating system that a node's code meets when it calls libc.
//!
//! Each boot is a [`Process`] of real threads, of which the first runs an ordinary tokio runtime. Only one thread runs at a
//! time, and only during a step of the kernel. A call that would block hands the turn on, and once all threads wait,
//! the kernel learns their next deadline. Sockets and files are those of the [`Machine`].

mod scheduler;
mod process;
mod threads;
mod futex;
mod descriptors;
mod epoll;
mod sockets;
mod paths;
mod files;
mod refusal;

use std::sync::Arc;
use std::thread;
use std::time::Duration;

use synod_libc::enter;
use tokio::runtime::{Builder, LocalOptions};
use tokio::sync::mpsc::{self, UnboundedReceiver, UnboundedSender};

use self::process::Process;
use self::threads::Thread;
use super::machine::Machine;
use super::runtime::{Input, Job, Runtime};

/// The stack of a main thread on Linux.
const STACK_BYTES: usize = 8 << 20;

/// An idle thread of tokio's pool has a deadline, which hides a deadlock until it ends.
const POOL_KEEP_ALIVE: Duration = Duration::from_millis(100);

struct Threaded {
    process: Arc<Process>,
    /// The kernel's view of the process. It calls wakers, which write to descriptors and wake futexes.
    kernel: Thread,
    /// `None` until the first job starts the main thread, and after a crash.
    jobs: Option<UnboundedSender<Job>>,
}

pub(super) fn boot(machine: &Machine, seed: u64) -> Box<dyn Runtime> {
    // The first runtime of a program opens the pipe for signals, which all later ones share. No node may own that.
    static FIRST_RUNTIME: std::sync::Once = std::sync::Once::new();
    FIRST_RUNTIME.call_once(|| drop(Builder::new_current_thread().enable_all().build()));

    let process = Process::new(machine.clone(), seed);
    Box::new(Threaded { kernel: Thread::of_kernel(&process), process, jobs: None })
}

impl Threaded {
    fn start(&self) -> UnboundedSender<Job> {
        let mut builder = Builder::new_current_thread();
        builder.enable_all().thread_keep_alive(POOL_KEEP_ALIVE);
        #[cfg(tokio_unstable)]
        builder.rng_seed(tokio::runtime::RngSeed::from_bytes(&self.process.seed.to_le_bytes()));

        let (sender, jobs) = mpsc::unbounded_channel();
        let thread = thread::Builder::new()
            .name(self.process.machine.label().to_owned())
            .stack_size(STACK_BYTES);
        enter(&self.kernel, || thread.spawn(move || main(builder, jobs)))
            .expect("the system gives a thread");
        assert!(
            self.process.scheduler.has_threads(),
            "the linker has not bound std to synod-test's libc functions"
        );
        sender
    }
}

fn main(mut builder: Builder, mut jobs: UnboundedReceiver<Job>) {
    let runtime =
        builder.build_local(LocalOptions::default()).expect("its descriptors are simulated");
    runtime.block_on(async {
        let mut client = None;
        while let Some(job) = jobs.recv().await {
            job(&mut client);
        }
    });
    runtime.shutdown_background();
}

impl Runtime for Threaded {
    fn step(&mut self, passed: Duration, input: Input<'_>) -> Option<Duration> {
        self.process.advance(passed);
        match input {
            Input::Event(event) => enter(&self.kernel, event),
            Input::Job(job) => {
                let jobs = self.jobs.take().unwrap_or_else(|| self.start());
                // The main thread is gone only if it has failed the run.
                enter(&self.kernel, || _ = jobs.send(job));
                self.jobs = Some(jobs);
            }
        }
        self.process.run()
    }

    fn is_woken(&self) -> bool {
        self.process.scheduler.has_ready()
    }
}

impl Drop for Threaded {
    fn drop(&mut self) {
        enter(&self.kernel, || self.jobs = None);
        self.process.crash();

        // An abandoned thread keeps the process for good, so that must keep little. The machine has wakers, the last of
        // which closes the descriptors of the runtime.
        enter(&self.kernel, || self.process.machine.clear());
        super::lock(&self.process.descriptors).close_all();
    }
}
