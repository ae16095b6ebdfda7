//! The runtime of a node that runs closures: a tokio runtime on simulated threads.

use std::io::Write as _;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use synod_tracer::enter;
use tokio::runtime::{Builder, LocalOptions};
use tokio::sync::mpsc::{self, UnboundedReceiver, UnboundedSender};

use super::threads::Thread;
use super::tree::Tree;
use crate::machine::Machine;
use crate::runtime::{Input, Runtime, Starter};

/// The stack of a main thread on Linux.
const STACK_BYTES: usize = 8 << 20;

/// An idle thread of tokio's pool has a deadline, which hides a deadlock until it ends.
const POOL_KEEP_ALIVE: Duration = Duration::from_millis(100);

const NO_TRAP: &str = "this kernel cannot trap system calls, which needs x86-64 and Linux 5.11. Calls within glibc and \
inline ones are real: the files, sleeps and locks of C code are not simulated, nor are those of rustix";

struct Threaded {
    tree: Arc<Tree>,
    /// The kernel's view of the process. It calls wakers, which write to descriptors and wake futexes.
    kernel: Thread,
    /// `None` until the first job starts the main thread, and after a crash.
    jobs: Option<UnboundedSender<Starter>>,
}

pub(crate) fn boot(machine: &Machine, seed: u64) -> Box<dyn Runtime> {
    // The first runtime of a program opens the pipe for signals, which all later ones share. No node may own that.
    static FIRST_RUNTIME: std::sync::Once = std::sync::Once::new();
    let can_trap = synod_tracer::can_trap();
    FIRST_RUNTIME.call_once(|| {
        drop(Builder::new_current_thread().enable_all().build());
        if !can_trap {
            _ = writeln!(std::io::stderr(), "warning: {NO_TRAP}");
        }
    });

    let tree = Tree::new(machine.clone(), seed, None);
    Box::new(Threaded { kernel: Thread::of_kernel(&tree), tree, jobs: None })
}

impl Threaded {
    fn start(&self) -> UnboundedSender<Starter> {
        let machine = &self.tree.machine;
        let workers = machine
            .system()
            .workers
            .filter(|_| machine.lock().id.index() < machine.system().nodes.len());
        let mut builder = workers.map_or_else(Builder::new_current_thread, with_workers);
        builder.enable_all().thread_keep_alive(POOL_KEEP_ALIVE);
        #[cfg(tokio_unstable)]
        builder.rng_seed(tokio::runtime::RngSeed::from_bytes(&self.tree.seed.to_le_bytes()));

        let (sender, jobs) = mpsc::unbounded_channel();
        let thread = thread::Builder::new()
            .name(self.tree.machine.label().to_owned())
            .stack_size(STACK_BYTES);
        enter(&self.kernel, || thread.spawn(move || main(builder, workers.is_some(), jobs)))
            .expect("the system gives a thread");
        assert!(
            self.tree.scheduler.has_threads(),
            "the linker has not bound std to synod-test's libc functions"
        );
        sender
    }
}

fn with_workers(count: usize) -> Builder {
    let mut builder = Builder::new_multi_thread();
    builder.worker_threads(count);
    // A worker makes no call between two tasks, and would otherwise run all of its own before any other could steal one.
    #[cfg(tokio_unstable)]
    builder.on_before_task_poll(|_| thread::yield_now());
    builder
}

fn main(mut builder: Builder, has_workers: bool, mut jobs: UnboundedReceiver<Starter>) {
    let serve = async move {
        let mut client = None;
        while let Some(job) = jobs.recv().await {
            job(&mut client);
        }
    };

    if has_workers {
        let runtime = builder.build().expect("its descriptors are simulated");
        runtime.block_on(async { tokio::task::LocalSet::new().run_until(serve).await });
        runtime.shutdown_background();
    } else {
        let runtime =
            builder.build_local(LocalOptions::default()).expect("its descriptors are simulated");
        runtime.block_on(serve);
        runtime.shutdown_background();
    }
}

impl Runtime for Threaded {
    fn step(&mut self, passed: Duration, input: Input<'_>) -> Option<Duration> {
        self.tree.advance(passed);
        match input {
            Input::Event(event) => enter(&self.kernel, event),
            Input::Line(_) | Input::Halt(_) => unreachable!("only programs get these"),
            Input::Starter(job) => {
                let jobs = self.jobs.take().unwrap_or_else(|| self.start());
                // The main thread is gone only if it has failed the run.
                enter(&self.kernel, || _ = jobs.send(job));
                self.jobs = Some(jobs);
            }
        }
        self.tree.run()
    }

    fn is_woken(&self) -> bool {
        self.tree.scheduler.has_ready()
    }
}

impl Drop for Threaded {
    fn drop(&mut self) {
        let has_exited = self.tree.scheduler.is_halted.load(std::sync::atomic::Ordering::Relaxed);
        enter(&self.kernel, || self.jobs = None);
        self.tree.crash();

        // An abandoned thread keeps the process for good, so that must keep little. The machine has wakers, the last of
        // which closes the descriptors of the runtime.
        enter(&self.kernel, || self.tree.machine.clear());
        crate::lock(&self.tree.first.descriptors).close_all(has_exited);
    }
}
