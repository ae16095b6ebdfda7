//! A thread of a node: how it starts, waits and ends, and its clocks and entropy.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU32};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use sim_core::digest::Digest;
use sim_core::rng::{Draw, Random as _};
use synod_tracer::Error::{Errno, Real};
use synod_tracer::libc::{EINTR, EINVAL, EIO, ETIMEDOUT, pthread_t};
use synod_tracer::{Clock, Ending, Futex, Os, Result, Threads, Turn, abandon_thread};

use super::call_time::Unpaid;
use super::descriptors::Description;
use super::process::Process;
use super::scheduler::Slot;
use super::tree::{Phase, Tree};
use crate::lock;
use crate::machine::{Machine, draw, wait};
use crate::supervisor::Cause;

/// The monotonic clock at a boot. Code may subtract from an `Instant`.
const UPTIME: Duration = Duration::from_hours(24);

/// After a crash, a thread's calls fail once it has made so many. It is abandoned if it ignores so many failures.
const CALLS_AFTER_CRASH: u32 = 1_000;
const FAILURES_AFTER_CRASH: u32 = 32;

/// A loop that only reads the clock is taken for endless after so many turns.
const CLOCK_READS_AFTER_CRASH: u32 = 10_000;

/// One read of entropy or zeros returns no more, so that its caller cannot fill the memory of the test.
pub(super) const MOST_GENERATED_BYTES: usize = 32 << 20;

/// The number of the kernel's thread, which never waits in virtual time.
const KERNEL: u64 = 0;
const MAIN: u64 = 1;

/// One in so many occasions delays a thread, by a power of two from 1 µs to about 2 ms.
const DELAY_ODDS: u64 = 4;
const DELAY_POWERS: u64 = 12;

pub(super) struct Thread {
    pub(super) tree: Arc<Tree>,
    pub(super) process: Arc<Process>,
    /// Its place among the threads of its tree, and the number that it sees. `execve` changes the latter.
    number: u64,
    pub(super) id: AtomicU32,
    slot: Arc<Slot>,
    pub(super) waker: Waker,
    /// A generator for each size of request. A static that seeds itself in the first run then shifts few other draws.
    entropy: Mutex<BTreeMap<usize, Draw>>,
    delays: Mutex<Draw>,
    /// Whether only the destructors of its thread-locals are left.
    has_returned: AtomicBool,
    /// Whether a signal waits for it. Only a program has signals.
    pub(super) is_interrupted: AtomicBool,
    /// Whether its process is ending, while its tree goes on.
    pub(super) is_retired: AtomicBool,
    /// The descriptors that it is about to send, or has just received.
    pub(super) enclosed: Mutex<Vec<Arc<Description>>>,
    pub(super) unpaid: Unpaid,
    clock_reads_after_crash: AtomicU32,
    calls_after_crash: AtomicU32,
    failures_after_crash: AtomicU32,
}

impl Thread {
    pub(super) fn of_kernel(tree: &Arc<Tree>) -> Self {
        Self::within(tree, &tree.first)
    }

    /// The kernel's view of one process.
    pub(super) fn within(tree: &Arc<Tree>, process: &Arc<Process>) -> Self {
        Self::new(tree, process, KERNEL)
    }

    fn new(tree: &Arc<Tree>, process: &Arc<Process>, number: u64) -> Self {
        let slot = tree.scheduler.new_slot();
        Self {
            tree: Arc::clone(tree),
            process: Arc::clone(process),
            number,
            id: AtomicU32::new(tree.first.id + number as u32 - MAIN as u32),
            waker: Waker::from(Arc::clone(&slot)),
            slot,
            entropy: Mutex::default(),
            delays: Mutex::new(draw(Digest::of(&(tree.seed, number, "delays")))),
            has_returned: AtomicBool::new(false),
            is_interrupted: AtomicBool::new(false),
            is_retired: AtomicBool::new(false),
            enclosed: Mutex::default(),
            unpaid: Unpaid::default(),
            clock_reads_after_crash: AtomicU32::new(0),
            calls_after_crash: AtomicU32::new(0),
            failures_after_crash: AtomicU32::new(0),
        }
    }

    pub(super) const fn is_kernel(&self) -> bool {
        self.number == KERNEL
    }

    pub(super) fn machine(&self) -> &Machine {
        &self.tree.machine
    }

    pub(super) fn has_crashed(&self) -> bool {
        self.tree.phase() > Phase::Running || self.is_retired.load(Relaxed)
    }

    /// The number that the next thread of its tree gets.
    pub(super) fn next_id(&self) -> u32 {
        self.tree.first.id + self.tree.started.load(Relaxed) as u32
    }

    pub(super) fn reading(&self, clock: Clock) -> Duration {
        match clock {
            Clock::Wall => Duration::from_nanos(self.tree.wall_clock.load(Relaxed)),
            Clock::Monotonic => UPTIME + self.tree.uptime_at_start + self.tree.scheduler.now(),
            Clock::Processor => Duration::from_nanos(self.tree.spent.load(Relaxed)),
        }
    }

    /// Waits in virtual time until `poll` is ready. It fails with `ETIMEDOUT`.
    pub(super) fn block<T>(
        &self,
        timeout: Option<Duration>,
        mut poll: impl FnMut(&Context<'_>) -> Poll<Result<T>>,
    ) -> Result<T> {
        assert!(!self.is_kernel(), "a waker must not block");
        let scheduler = &self.tree.scheduler;
        let deadline = timeout.and_then(|time| scheduler.now().checked_add(time));
        loop {
            if let Poll::Ready(result) = poll(&Context::from_waker(&self.waker)) {
                return result;
            }
            self.suspend(deadline);
            if deadline.is_some_and(|deadline| deadline <= scheduler.now()) {
                let Poll::Ready(result) = poll(&Context::from_waker(&self.waker)) else {
                    return Err(Errno(ETIMEDOUT));
                };
                return result;
            }
        }
    }

    /// The same for a wait that a signal ends with `EINTR`. So does the end of a program.
    pub(super) fn block_until_signal<T>(
        &self,
        timeout: Option<Duration>,
        mut poll: impl FnMut(&Context<'_>) -> Poll<Result<T>>,
    ) -> Result<T> {
        let must_end =
            || self.is_of_program() && (self.is_interrupted.load(Relaxed) || self.has_crashed());
        self.block(timeout, |cx| match poll(cx) {
            Poll::Pending if must_end() => Poll::Ready(Err(Errno(EINTR))),
            result => result,
        })
    }

    /// The same for something that only another thread can do.
    pub(super) fn block_on_thread(
        &self,
        timeout: Option<Duration>,
        poll: impl FnMut(&Context<'_>) -> Poll<Result>,
    ) -> Result {
        self.slot.needs_thread.store(timeout.is_none(), Relaxed);
        let result = self.block_until_signal(timeout, poll);
        self.slot.needs_thread.store(false, Relaxed);
        result
    }

    fn suspend(&self, deadline: Option<Duration>) {
        self.tree.scheduler.suspend(&self.slot, deadline);
        self.stop_if_given_up();

        let phase = self.tree.phase();
        let is_endless = phase > Phase::Running
            && self.calls_after_crash.fetch_add(1, Relaxed) > CALLS_AFTER_CRASH * 2;
        if phase == Phase::Abandoning || is_endless {
            self.abandon();
        }
    }

    /// Lets the seed choose among this thread and the others that are ready.
    pub(super) fn pass_turn(&self) {
        if !self.is_kernel() {
            self.suspend(Some(Duration::ZERO));
        }
    }

    /// Begins a call that is slow in reality, so that other threads would run meanwhile.
    pub(super) fn preempt(&self) -> Result {
        self.count_call();
        self.pass_turn();
        if self.calls_after_crash.load(Relaxed) > CALLS_AFTER_CRASH {
            self.fail_after_crash(EIO)
        } else {
            Ok(())
        }
    }

    /// May keep this thread waiting, as for a processor or a page. Otherwise all work for one message would end before the
    /// next arrives, and two requests could never race. The main thread keeps exact time, and races with the others anyway.
    pub(super) fn delay(&self) {
        let power = lock(&self.delays).below(DELAY_POWERS * DELAY_ODDS);
        if self.number > MAIN && power < DELAY_POWERS {
            self.pause(Duration::from_micros(1 << power));
        }
    }

    /// The same before a call on a file. A server that forks for each client reads hundreds before its first answer, and
    /// races at its sockets anyway.
    pub(super) fn delay_at_file(&self) {
        if !self.is_main() {
            self.delay();
        }
    }

    /// Whether it is the first thread of its process.
    pub(super) fn is_main(&self) -> bool {
        self.thread_id() == self.process.id
    }

    /// Lets time pass, unless the process has ended.
    pub(super) fn pause(&self, time: Duration) {
        _ = self.block(Some(time), |_| {
            if self.has_crashed() { Poll::Ready(Ok(())) } else { Poll::Pending }
        });
    }

    pub(super) fn fail_after_crash<T>(&self, number: i32) -> Result<T> {
        if self.failures_after_crash.fetch_add(1, Relaxed) > FAILURES_AFTER_CRASH {
            self.abandon();
        }
        Err(Errno(number))
    }

    /// Whether a wait has to fail so that its caller panics. Within another panic, or in the destructor of a
    /// thread-local, that would abort.
    pub(super) fn must_unwind(&self) -> bool {
        self.tree.phase() == Phase::Unwinding
            && !std::thread::panicking()
            && !self.has_returned.load(Relaxed)
    }

    fn abandon(&self) -> ! {
        self.machine().system().seen().abandoned_threads += 1;
        self.stop()
    }

    fn stop(&self) -> ! {
        lock(&self.tree.abandoned).insert(self.slot.real_id.load(Relaxed));
        self.abandon_futex();
        abandon_thread(Some(&self.end()))
    }

    /// A thread that spins would take a processor from the later tests. It keeps the turn, so its search stops with it.
    pub(super) fn stop_if_given_up(&self) {
        if self.machine().system().watchdog.has_given_up() && !self.is_kernel() {
            abandon_thread(None);
        }
    }
}

impl Threads for Thread {
    fn now(&self, clock: Clock) -> Duration {
        self.stop_if_given_up();
        if self.has_crashed()
            && self.clock_reads_after_crash.fetch_add(1, Relaxed) > CLOCK_READS_AFTER_CRASH
        {
            self.abandon();
        }
        self.count_clock_read();
        self.reading(clock)
    }

    fn random(&self, count: usize) -> Vec<u8> {
        let mut entropy = lock(&self.entropy);
        let seed = Digest::of(&(self.tree.seed, self.number, count as u64));
        let generator = entropy.entry(count).or_insert_with(|| draw(seed));
        std::iter::repeat_with(|| generator.next_u64().to_le_bytes())
            .flatten()
            .take(count.min(MOST_GENERATED_BYTES))
            .collect()
    }

    fn process_id(&self) -> u32 {
        self.process.id
    }

    fn thread_id(&self) -> u32 {
        self.id.load(Relaxed)
    }

    fn whereabouts(&self) -> String {
        let (node, seed) = (self.machine().label(), self.machine().system().run().seed);
        format!(
            "{node}, in the run with seed {seed}. That ends all tests. The same command repeats it; set SYNOD_REAL_THREADS=1 for a debugger"
        )
    }

    /// Enough for races within a pool, and the same on every machine.
    fn processors(&self) -> usize {
        2
    }

    fn sleep(&self, time: Duration) -> Result {
        let poll = |_: &Context<'_>| {
            if self.must_unwind() {
                Poll::Ready(self.fail_after_crash(EINVAL))
            } else {
                Poll::Pending
            }
        };
        match self.block_until_signal(Some(self.length_of_sleep(time)), poll) {
            Err(Errno(ETIMEDOUT)) => Ok(()),
            result => result,
        }
    }

    fn yield_now(&self) {
        self.count_call();
        self.pass_turn();
    }

    fn wait(&self, futex: &Futex<'_>, timeout: Option<Duration>) -> Result {
        if self.is_kernel() {
            Err(Real)
        } else {
            self.wait_at(futex, timeout.map(|time| self.with_slack(time)))
        }
    }

    fn wake(&self, address: usize, most: usize) -> Result<usize> {
        Ok(self.wake_at(address, most))
    }

    fn spawn(
        &self,
        create: &mut dyn FnMut(Arc<dyn Os>) -> Result<(pthread_t, Arc<Turn>)>,
    ) -> Result {
        let thread =
            Self::new(&self.tree, &self.process, self.tree.started.fetch_add(1, Relaxed) + 1);
        let slot = Arc::clone(&thread.slot);
        let (id, turn) = create(Arc::new(thread))?;
        slot.real_id.store(id, Relaxed);
        slot.turn.get_or_init(|| turn);
        self.tree.scheduler.add(slot);
        self.pass_turn();
        Ok(())
    }

    fn run(&self, code: &mut dyn FnMut()) {
        self.delay();
        self.machine().adopt_thread();
        if self.process.id != self.tree.first.id {
            let process = Arc::clone(&self.process);
            crate::logs::set_actor(move || process.name());
        }
        #[cfg(feature = "closures")]
        let _subscribed = crate::logs::subscribe();
        code();
        self.has_returned.store(true, Relaxed);
    }

    fn end(&self) -> Arc<Turn> {
        self.tree.scheduler.leave(&self.slot)
    }

    fn join(&self, thread: pthread_t) -> Result {
        self.block_on_thread(None, |cx| match self.tree.scheduler.find(thread) {
            Some(slot) => wait(&mut lock(&slot.joining), cx),
            None if lock(&self.tree.abandoned).contains(&thread) => Poll::Pending,
            None => Poll::Ready(Ok(())),
        })
    }

    fn exit(&self, ending: Ending) -> Result {
        if self.is_kernel() {
            return Err(Real);
        }
        if self.has_crashed() {
            self.abandon();
        }

        match ending {
            Ending::Exit(0) => self.machine().end(Cause::Success, "called `exit(0)`".to_owned()),
            Ending::Exit(status) => {
                self.machine().end(Cause::Error, format!("called `exit({status})`"));
            }
            Ending::Signal(_) => self.machine().end(Cause::Panic, "called `abort`".to_owned()),
        }
        self.tree.scheduler.is_halted.store(true, Relaxed);
        self.stop()
    }
}
