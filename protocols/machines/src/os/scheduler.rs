//! Passes the turn among the threads of a process, in an order that its seed decides.
//!
//! Exactly one thread has the turn, and passing it orders every access. So the atomics here need no ordering of their own.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex, OnceLock};
use std::task::{Wake, Waker};
use std::time::Duration;

use sim_core::rng::{Draw, Random as _};
use synod_tracer::Turn;

use crate::machine::{draw, wake};
use crate::{lock, span};

const NO_DEADLINE: u64 = u64::MAX;

/// A thread, as the scheduler sees it. It is the waker of whatever the thread waits for.
#[derive(Default)]
pub(super) struct Slot {
    pub(super) turn: OnceLock<Arc<Turn>>,
    is_woken: AtomicBool,
    any_woken: Arc<AtomicBool>,
    /// In nanoseconds since the boot. That of a new thread has passed.
    deadline: AtomicU64,
    /// Whether it waits for something that only another thread can do.
    pub(super) needs_thread: AtomicBool,
    pub(super) real_id: AtomicU64,
    pub(super) joining: Mutex<Vec<Waker>>,
}

impl Wake for Slot {
    fn wake(self: Arc<Self>) {
        self.is_woken.store(true, Relaxed);
        self.any_woken.store(true, Relaxed);
    }
}

pub(super) struct Scheduler {
    /// Nanoseconds since the boot.
    now: AtomicU64,
    kernel: Arc<Turn>,
    /// Whether a thread was woken since all of them last waited.
    any_woken: Arc<AtomicBool>,
    /// Whether the process has exited, so that no thread may run until its machine has been taken from it.
    pub(super) is_halted: AtomicBool,
    /// The threads that have not ended, in the order of their creation.
    slots: Mutex<Vec<Arc<Slot>>>,
    random: Mutex<Draw>,
}

impl Scheduler {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            now: AtomicU64::new(0),
            kernel: Turn::own(),
            any_woken: Arc::default(),
            is_halted: AtomicBool::new(false),
            slots: Mutex::default(),
            random: Mutex::new(draw(seed)),
        }
    }

    pub(super) fn now(&self) -> Duration {
        Duration::from_nanos(self.now.load(Relaxed))
    }

    pub(super) fn advance(&self, time: Duration) {
        let now = self.now.load(Relaxed).saturating_add(span(time).as_nanos());
        self.now.store(now.min(NO_DEADLINE - 1), Relaxed);
    }

    pub(super) fn new_slot(&self) -> Arc<Slot> {
        Arc::new(Slot { any_woken: Arc::clone(&self.any_woken), ..Slot::default() })
    }

    pub(super) fn add(&self, slot: Arc<Slot>) {
        let mut slots = lock(&self.slots);
        assert!(slots.iter().all(|it| !Arc::ptr_eq(it, &slot)), "a thread is scheduled once");
        slots.push(slot);
    }

    pub(super) fn find(&self, real_id: u64) -> Option<Arc<Slot>> {
        lock(&self.slots).iter().find(|slot| slot.real_id.load(Relaxed) == real_id).cloned()
    }

    pub(super) fn has_threads(&self) -> bool {
        !lock(&self.slots).is_empty()
    }

    fn is_ready(&self, slot: &Slot) -> bool {
        slot.is_woken.load(Relaxed) || slot.deadline.load(Relaxed) <= self.now.load(Relaxed)
    }

    pub(super) fn has_ready(&self) -> bool {
        self.any_woken.load(Relaxed)
    }

    /// Whether all threads wait for each other.
    pub(super) fn is_deadlocked(&self) -> bool {
        let slots = lock(&self.slots);
        !slots.is_empty() && slots.iter().all(|slot| slot.needs_thread.load(Relaxed))
    }

    /// The time until the next deadline.
    pub(super) fn idle_time(&self) -> Option<Duration> {
        let next = lock(&self.slots).iter().map(|slot| slot.deadline.load(Relaxed)).min()?;
        (next != NO_DEADLINE).then(|| Duration::from_nanos(next).saturating_sub(self.now()))
    }

    /// Draws the thread that runs next.
    fn next(&self) -> Option<Arc<Turn>> {
        if self.is_halted.load(Relaxed) {
            return None;
        }
        let slots = lock(&self.slots);
        let mut ready = slots.iter().filter(|slot| self.is_ready(slot));
        let count = ready.clone().count() as u64;
        let next =
            ready.nth(if count > 1 { lock(&self.random).below(count) as usize } else { 0 })?;

        next.is_woken.store(false, Relaxed);
        next.deadline.store(NO_DEADLINE, Relaxed);
        next.turn.get().cloned()
    }

    /// Called by the kernel. Returns once all threads wait.
    pub(super) fn run(&self) {
        if let Some(next) = self.next() {
            next.give();
        }
        self.any_woken.store(false, Relaxed);
    }

    /// The same after waking all threads. How often that is done has no effect on their later order.
    pub(super) fn run_all(&self) {
        let random = *lock(&self.random);
        for slot in lock(&self.slots).iter() {
            slot.wake_by_ref();
        }
        self.run();
        *lock(&self.random) = random;
    }

    /// Called by a thread. Returns in its first turn after it is woken, or after the deadline.
    pub(super) fn suspend(&self, me: &Arc<Slot>, deadline: Option<Duration>) {
        let deadline = deadline.and_then(|time| u64::try_from(time.as_nanos()).ok());
        me.deadline.store(deadline.unwrap_or(NO_DEADLINE), Relaxed);
        self.next().as_ref().unwrap_or(&self.kernel).give();
    }

    /// Called last by a thread. Returns who runs next.
    pub(super) fn leave(&self, me: &Arc<Slot>) -> Arc<Turn> {
        lock(&self.slots).retain(|slot| !Arc::ptr_eq(slot, me));
        wake(&mut lock(&me.joining));
        self.next().unwrap_or_else(|| Arc::clone(&self.kernel))
    }
}
