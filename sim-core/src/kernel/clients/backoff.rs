//! When the client of a benchmark repeats a request.
//!
//! An open loop has thousands of requests under way. If it repeated each at every timeout, any queue would multiply
//! its own load, and a benchmark would measure its clients. So a client reads its other answers first, as TCP does.

use crate::values::time::{Duration, Time};

/// The longest pause between two attempts is 2² timeouts.
const MOST_DOUBLINGS: u32 = 2;

/// A request whose timeout has expired.
#[derive(Clone, Copy)]
pub(crate) struct Overdue {
    pub(crate) sequence: u32,
    pub(crate) attempts: u32,
    /// The timeouts since its last attempt, with this one.
    pub(crate) timeouts: u32,
}

/// What one client has observed.
#[derive(Clone, Copy, Default)]
pub(crate) struct Backoff {
    /// When the newest of its answered requests was made.
    newest: Option<Time>,
    /// When it last got an answer that had needed no repetition.
    progress: Option<Time>,
    /// The newest request that it has repeated.
    repeated: Option<u32>,
    /// When it last tried whether a silent service is back.
    probed: Option<Time>,
}

impl Backoff {
    pub(crate) fn answered(&mut self, sequence: u32, asked: Time, now: Time) {
        self.newest = self.newest.max(Some(asked));
        if Some(sequence) > self.repeated {
            self.progress = Some(now);
        }
    }

    /// Decides whether to repeat a request now. Once the load `has_ended`, no later answer can show that it was lost.
    pub(crate) fn repeats(
        &mut self,
        request: Overdue,
        timeout: Duration,
        has_ended: bool,
        now: Time,
    ) -> bool {
        let is_within = |time: Option<Time>, span| time.is_some_and(|at| now.since(at) < span);
        let is_overtaken = is_within(self.newest, timeout * u64::from(request.timeouts));

        let repeats = if is_overtaken {
            true
        } else if is_within(self.progress, timeout) {
            // Older requests are being answered, so this one waits in a queue.
            false
        } else if !is_within(self.probed, timeout) {
            // One request in each timeout, so that the backoff does not lengthen an outage.
            self.probed = Some(now);
            true
        } else {
            has_ended || request.timeouts >= 1 << (request.attempts - 1).min(MOST_DOUBLINGS)
        };

        if repeats {
            self.repeated = self.repeated.max(Some(request.sequence));
        }
        repeats
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(millis: u64) -> Time {
        Time::ZERO + Duration::from_millis(millis)
    }

    fn repeats(client: &mut Backoff, [sequence, attempts, timeouts]: [u32; 3], now: u64) -> bool {
        client.repeats(
            Overdue { sequence, attempts, timeouts },
            Duration::from_secs(1),
            false,
            at(now),
        )
    }

    #[test]
    fn a_request_in_a_queue_is_repeated_only_when_a_later_one_is_answered() {
        let mut client = Backoff::default();
        client.answered(0, at(0), at(1_050));
        assert!(!repeats(&mut client, [1, 1, 1], 1_100));
        client.answered(2, at(200), at(2_050));
        assert!(repeats(&mut client, [1, 1, 2], 2_100));
    }

    #[test]
    fn in_silence_all_requests_but_one_back_off() {
        let mut client = Backoff::default();
        let (mut attempts, mut timeouts, mut times) = (1, 0, Vec::new());
        for second in 1..=12 {
            assert!(repeats(&mut client, [0, second as u32, 1], second * 1_000));
            timeouts += 1;
            if repeats(&mut client, [1, attempts, timeouts], second * 1_000 + 1) {
                (attempts, timeouts) = (attempts + 1, 0);
                times.push(second);
            }
        }
        assert_eq!(times, [1, 3, 7, 11]);
    }
}
