//! One start of a node with all its processes and threads, and its end.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU8, AtomicU64};
use std::sync::{Arc, Mutex, Weak};
use std::task::Waker;
use std::time::Duration;

use sim_core::digest::Digest;

use super::call_time::LONGEST_PAUSE;
use super::counter::Timers;
use super::descriptors::{Description, Table};
use super::process::Process;
use super::program::Own;
use super::real_names::RealNames;
use super::scheduler::Scheduler;
use crate::lock;
use crate::machine::Machine;

/// How long a thread outside the simulation may hold a lock that a node wants, in real time.
pub(super) const OUTSIDE_LOCK_TIME: Duration = Duration::from_secs(1);

/// How many of its deadlines a crashed process gets in each phase.
const DEADLINES_AFTER_CRASH: usize = 8;

/// No real process has a higher number (`PID_MAX_LIMIT`).
const REAL_PROCESS_IDS: u32 = 1 << 22;

/// All trees that run. Simulations take turns, so these are of one run.
static ALL: Mutex<Vec<Weak<Tree>>> = Mutex::new(Vec::new());

/// A thread cannot be killed without leaking all that it owns. So after a crash the threads are made to end, by ever
/// stronger means. Nothing that they do then reaches the kernel.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Phase {
    Running,
    /// The tasks are dropped, which closes their channels. Waits for the network fail, and syncs return at once.
    Crashed,
    /// Sleeping and polling fail too. std and tokio answer that with a panic, which unwinds an endless loop.
    Unwinding,
    /// Each thread that is left exits where it waits.
    Abandoning,
}

const PHASES: [Phase; 4] = [Phase::Running, Phase::Crashed, Phase::Unwinding, Phase::Abandoning];

pub(super) struct Tree {
    pub(super) machine: Machine,
    pub(super) seed: u64,
    /// `None` for a closure.
    pub(super) program: Option<Own>,
    pub(super) uptime_at_start: Duration,
    pub(super) scheduler: Scheduler,
    /// The node ends with this process.
    pub(super) first: Arc<Process>,
    /// All by their numbers, with the zombies, and the threads that wait for one to change.
    pub(super) processes: Mutex<BTreeMap<u32, Arc<Process>>>,
    pub(super) waiting: Mutex<Vec<Waker>>,
    /// Nanoseconds since 1970. An allocator may read the clock, so that must take no lock.
    pub(super) wall_clock: AtomicU64,
    pub(super) timers: Mutex<Timers>,
    /// The nanoseconds that its calls have taken, and how many threads are within such a call.
    pub(super) spent: AtomicU64,
    pub(super) spending: AtomicU64,
    /// How many writes could have been followed by a stall.
    pub(super) writes: AtomicU64,
    /// How many files, sockets and others its processes have opened.
    pub(super) opened: AtomicU64,
    pub(super) real_names: Mutex<RealNames>,
    /// How many threads it has started.
    pub(super) started: AtomicU64,
    /// The real identities of its abandoned threads, which can never be joined.
    pub(super) abandoned: Mutex<BTreeSet<u64>>,
    phase: AtomicU8,
}

impl Tree {
    pub(super) fn new(machine: Machine, seed: u64, program: Option<Own>) -> Arc<Self> {
        Self::with_id(REAL_PROCESS_IDS + seed as u32 % REAL_PROCESS_IDS, machine, seed, program)
    }

    /// The same for a first process that has its number already.
    pub(super) fn with_id(id: u32, machine: Machine, seed: u64, program: Option<Own>) -> Arc<Self> {
        let descriptors = if program.is_some() { Table::default() } else { Table::new(seed) };
        let first = Process::first(id, descriptors);
        let uptime_at_start = machine.lock().uptime_at_start;
        let tree = Arc::new(Self {
            machine,
            seed,
            program,
            uptime_at_start,
            scheduler: Scheduler::new(Digest::of(&(seed, "threads"))),
            processes: Mutex::new([(first.id, Arc::clone(&first))].into()),
            first,
            waiting: Mutex::default(),
            wall_clock: AtomicU64::new(0),
            timers: Mutex::default(),
            spent: AtomicU64::new(0),
            spending: AtomicU64::new(0),
            writes: AtomicU64::new(0),
            opened: AtomicU64::new(0),
            real_names: Mutex::default(),
            started: AtomicU64::new(0),
            abandoned: Mutex::default(),
            phase: AtomicU8::new(Phase::Running as u8),
        });
        lock(&ALL).push(Arc::downgrade(&tree));
        tree
    }

    pub(super) fn all() -> Vec<Arc<Self>> {
        lock(&ALL).iter().filter_map(Weak::upgrade).collect()
    }

    /// Those that have not ended, with the oldest first.
    pub(super) fn running(&self) -> Vec<Arc<Process>> {
        lock(&self.processes).values().filter(|process| !process.has_ended()).cloned().collect()
    }

    /// What any of its processes has open, as often as it has.
    pub(super) fn descriptions(&self) -> Vec<Arc<Description>> {
        let mut all = Vec::new();
        for process in lock(&self.processes).values() {
            all.extend(lock(&process.descriptors).descriptions().cloned());
        }
        all
    }

    pub(super) fn find(&self, id: u32) -> Option<Arc<Process>> {
        lock(&self.processes).get(&id).cloned()
    }

    pub(super) fn phase(&self) -> Phase {
        PHASES[usize::from(self.phase.load(Relaxed))]
    }

    pub(super) fn advance(&self, passed: Duration) {
        self.scheduler.advance(passed);
        lock(&self.timers).advance(self.scheduler.now());
        if self.program.is_some() {
            lock(&self.processes).values().for_each(|process| process.ring_alarms());
        }
        self.wall_clock.store(self.machine.lock().wall_clock.as_nanos(), Relaxed);
    }

    /// Runs the threads until all wait. Returns the time until the first deadline.
    pub(super) fn run(&self) -> Option<Duration> {
        self.scheduler.run();
        if self.machine.has_ended() || self.scheduler.is_halted.load(Relaxed) {
            return None;
        }

        let is_deadlocked = self.scheduler.is_deadlocked()
            && !self.running().iter().any(|process| lock(&process.alarms).is_any_set());
        if is_deadlocked && self.program.is_some() {
            self.machine.fail(
                "is deadlocked: each of its threads waits for another, without a timeout"
                    .to_owned(),
            );
            return None;
        }

        // Another node may hold a static lock during a call that takes time.
        if is_deadlocked && Self::all().iter().any(|other| other.spending.load(Relaxed) > 0) {
            return Some(LONGEST_PAUSE);
        }
        if is_deadlocked && !self.is_released_from_outside() {
            self.machine.fail(
                "is blocked: each of its threads waits for a lock, a channel or a join that none of them can end. \
                 Look for a std::sync guard that is held across an await, a lock that nodes share or that was held at an `exit`, or a `block_on` within a task"
                    .to_owned(),
            );
        }
        let timer = lock(&self.timers).idle_time(self.scheduler.now());
        self.scheduler.idle_time().into_iter().chain(timer).min()
    }

    /// Another test may hold the lock. No virtual time passes meanwhile, so the run is the same as without that.
    fn is_released_from_outside(&self) -> bool {
        const ATTEMPTS: u32 = 1_000;
        // Shrinking repeats a true deadlock many times.
        if self.machine.system().seen().has_deadlocked {
            return false;
        }

        for _ in 0..ATTEMPTS {
            std::thread::sleep(OUTSIDE_LOCK_TIME / ATTEMPTS);
            self.scheduler.run_all();
            if !self.scheduler.is_deadlocked() {
                return true;
            }
        }
        self.machine.system().seen().has_deadlocked = true;
        false
    }

    pub(super) fn crash(&self) {
        self.scheduler.is_halted.store(false, Relaxed);
        for &phase in &PHASES[1..] {
            self.phase.store(phase as u8, Relaxed);
            self.scheduler.run_all();
            for _ in 0..DEADLINES_AFTER_CRASH {
                let Some(time) = self.scheduler.idle_time() else { break };
                self.scheduler.advance(time);
                self.scheduler.run();
            }
        }
        assert!(!self.scheduler.has_threads(), "no thread outlives its node");

        lock(&ALL).retain(|tree| !std::ptr::eq(tree.as_ptr(), self));
    }
}
