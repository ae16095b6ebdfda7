//! A tokio runtime whose clock only the kernel moves. It runs on the kernel's thread, and intercepts nothing.
//!
//! Under `tokio_unstable` it is seeded, and tells its next deadline. Otherwise it has to be polled at each tick.

use std::time::Duration;

use tokio::runtime::{Builder, LocalOptions};

use crate::machine::Machine;
use crate::runtime::{Input, Runtime};
use crate::system::Client;

pub(crate) struct Paused {
    tasks: Tasks,
    client: Option<Client>,
    tick: Duration,
}

impl Paused {
    pub(crate) fn new(seed: u64, tick: Duration) -> Self {
        Self { tasks: Tasks::new(seed), client: None, tick }
    }
}

impl Runtime for Paused {
    fn step(&mut self, passed: Duration, input: Input<'_>) -> Option<Duration> {
        self.tasks.step(passed, self.tick, || match input {
            Input::Starter(job) => job(&mut self.client),
            Input::Event(event) => event(),
            Input::Line(_) | Input::Halt(_) => unreachable!("only programs get these"),
        })
    }
}

#[cfg(tokio_unstable)]
struct Tasks {
    /// tokio leaves a paused clock alone while a blocking task runs. This ends that task, before `tasks` waits for it.
    _brake: std::sync::mpsc::Sender<()>,
    tasks: tokio::runtime::event_loop::LocalEventLoop,
}

#[cfg(not(tokio_unstable))]
struct Tasks {
    tasks: tokio::runtime::LocalRuntime,
    /// Ends a step just before tokio would park, and advance the clock.
    brake: std::sync::Arc<tokio::sync::Notify>,
}

fn builder() -> Builder {
    let mut builder = Builder::new_current_thread();
    // The one hook that the task itself runs before tokio starts a thread.
    builder.enable_time().start_paused(true).thread_name_fn(|| {
        // tokio holds the lock of its pool here, which a panic would poison.
        if let Some(machine) = Machine::try_current() {
            let text = "called spawn_blocking, whose thread runs outside virtual time. tokio::fs and tokio::net use it too: \
                        import synod_test::{fs, net} in their place, and call other blocking work directly";
            machine.fail(text.to_owned());
        }
        "brake".to_owned()
    });
    builder
}

#[cfg(tokio_unstable)]
impl Tasks {
    fn new(seed: u64) -> Self {
        let seed = tokio::runtime::RngSeed::from_bytes(&seed.to_le_bytes());
        let tasks = builder()
            .rng_seed(seed)
            .build_local_event_loop(LocalOptions::default())
            .expect("it needs no resource");
        let (_brake, held) = std::sync::mpsc::channel();
        tasks.handle().spawn_blocking(move || held.recv());
        Self { _brake, tasks }
    }

    /// Moves the clock, gives the input, and runs until all tasks wait. Returns the time until the next step.
    fn step(
        &mut self,
        passed: Duration,
        _tick: Duration,
        input: impl FnOnce(),
    ) -> Option<Duration> {
        use std::task::{Context, Waker};

        self.tasks.tick_with(usize::MAX, || {
            // Its first poll moves the clock, and the rest only yields.
            let _ = std::pin::pin!(tokio::time::advance(passed))
                .poll(&mut Context::from_waker(Waker::noop()));
            input();
        });
        loop {
            match self.tasks.next_sleep() {
                Some(Duration::ZERO) => _ = self.tasks.tick(usize::MAX),
                later => return later,
            }
        }
    }
}

#[cfg(not(tokio_unstable))]
impl Tasks {
    fn new(_seed: u64) -> Self {
        let brake = std::sync::Arc::new(tokio::sync::Notify::new());
        let idle = brake.clone();
        let tasks = builder()
            .on_thread_park(move || idle.notify_waiters())
            .build_local(LocalOptions::default());
        Self { tasks: tasks.expect("it needs no resource"), brake }
    }

    /// Moves the clock, gives the input, and runs until all tasks wait. Returns the time until the next step.
    fn step(&mut self, passed: Duration, tick: Duration, input: impl FnOnce()) -> Option<Duration> {
        self.tasks.block_on(async {
            input();
            tokio::time::advance(passed).await;
            self.brake.notified().await;
        });
        (self.tasks.metrics().num_alive_tasks() > 0).then_some(tick)
    }
}
