//! The time that calls take. Without it, code that polls would stop the clock for ever.
//!
//! Most calls are paid for in batches, and a thread that waits is forgiven the rest. To charge each at once would cost a
//! step of the kernel. It would also make the first run differ from its repetitions, because statics make calls when they
//! are initialised.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use super::threads::Thread;

const CALL_TIME: Duration = Duration::from_micros(1);
const BATCH: u64 = 256;

/// Libraries read the clock while they hold their locks, so a thread is rarely stopped there.
const BATCH_OF_CLOCK_READS: u64 = 1024;

/// The pauses of a thread that never waits double up to this, so that it gets through the seconds of a run.
pub(super) const LONGEST_PAUSE: Duration = Duration::from_millis(2);

/// By default, Linux ends a wait so much later than it was asked to.
const TIMER_SLACK: Duration = Duration::from_micros(50);

/// A thread that does nothing but sleep for less than this is polling.
const SHORT_SLEEP: Duration = Duration::from_micros(200);

/// What a thread has done without waiting. An allocator may read the clock, so this takes no lock.
#[derive(Default)]
pub(super) struct Unpaid {
    since: AtomicU64,
    calls: AtomicU64,
    clock_reads: AtomicU64,
    batches: AtomicU64,
    /// Its system calls, and the number of the one that would continue its series of short sleeps.
    pub(super) stops: AtomicU64,
    next_of_series: AtomicU64,
    short_sleeps: AtomicU64,
}

impl Thread {
    /// How long a wait takes. Tests of closures count on exact times, so only their waits for no time get the slack.
    pub(super) fn with_slack(&self, time: Duration) -> Duration {
        if time.is_zero() || self.is_of_program() { time.saturating_add(TIMER_SLACK) } else { time }
    }

    /// How long a sleep takes. Each short one in a row takes four times as long, as it may on a busy machine. Go's monitor
    /// sleeps for 20 µs whenever a thread runs, which would otherwise be a third of all calls.
    pub(super) fn length_of_sleep(&self, time: Duration) -> Duration {
        let Unpaid { stops, next_of_series, short_sleeps, .. } = &self.unpaid;
        if !self.is_of_program() || time >= SHORT_SLEEP || self.is_main() {
            return self.with_slack(time);
        }
        if next_of_series.swap(stops.load(Relaxed) + 1, Relaxed) != stops.load(Relaxed) {
            short_sleeps.store(0, Relaxed);
        }
        let factor = 4_u32.saturating_pow(short_sleeps.fetch_add(1, Relaxed) as u32);
        self.with_slack(time).saturating_mul(factor).min(LONGEST_PAUSE)
    }

    pub(super) fn count_call(&self) {
        self.count(&self.unpaid.calls, BATCH);
    }

    pub(super) fn count_clock_read(&self) {
        self.count(&self.unpaid.clock_reads, BATCH_OF_CLOCK_READS);
    }

    fn count(&self, counter: &AtomicU64, batch: u64) {
        let Unpaid { since, calls, clock_reads, batches, .. } = &self.unpaid;
        let now = || self.tree.scheduler.now().as_nanos() as u64;
        if since.load(Relaxed) != now() {
            since.store(now(), Relaxed);
            for count in [calls, clock_reads, batches] {
                count.store(0, Relaxed);
            }
        }

        if counter.fetch_add(1, Relaxed) % batch == batch - 1 && !self.machine().is_locked() {
            let factor = 2_u32.saturating_pow(batches.fetch_add(1, Relaxed) as u32);
            self.spend((CALL_TIME * batch as u32 * factor).min(LONGEST_PAUSE));
            since.store(now(), Relaxed);
        }
    }

    /// Ends a call for which a fault can wait. It is paid for at once, so that the fault comes before the next.
    pub(super) fn pay_for_event(&self) {
        self.spend(CALL_TIME);
    }

    /// The same for a call that may have changed the disk.
    pub(super) fn pay_for_change(&self) {
        if self.machine().lock().disk.has_event {
            self.pay_for_event();
        }
    }

    pub(super) fn spend(&self, time: Duration) {
        // A panic ends the process with this step, so what its destructors write must be within that.
        if self.is_kernel() || std::thread::panicking() && time == CALL_TIME {
            return;
        }
        self.tree.spending.fetch_add(1, Relaxed);
        self.pause(time);
        self.tree.spending.fetch_sub(1, Relaxed);
        self.tree.spent.fetch_add(time.as_nanos() as u64, Relaxed);
    }
}
