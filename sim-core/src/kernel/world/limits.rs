//! The limits of a run, and its reports to a probe.

use super::World;

/// The most events between two reports to a probe.
const CHECK_EVERY: usize = 256;

/// So many times as many messages may be stored as events may wait.
const STORED_PER_QUEUED: usize = 4;

impl World<'_> {
    /// Whether the run has used up what it may use; keeps which bound it was.
    #[inline]
    pub(super) fn hits_a_limit(&mut self) -> bool {
        self.limit_hit = if self.event >= self.next_check
            && let Some(limit) = self.check_now_and_then()
        {
            Some(limit)
        } else if self.at_this_instant >= self.zeno {
            Some("zeno")
        } else if self.queue.len() + self.held.len() > self.queue_allowed {
            Some("memory")
        } else {
            return false;
        };
        true
    }

    /// How far the run has come. It ends with whichever is used up first: its time, its requests or its events.
    fn share_done(&self) -> f64 {
        let end = self.measured_until.min(self.horizon);
        let of_time = self.now.as_nanos() as f64 / end.as_nanos().max(1) as f64;
        let of_events = self.event as f64 / self.setup.limits.events.max(1) as f64;
        of_time.max(of_events).max(self.clients.share_settled())
    }

    /// Reports to the probe, and returns a limit that is reached, of those that need no look after each event.
    #[cold]
    #[inline(never)]
    fn check_now_and_then(&mut self) -> Option<&'static str> {
        if let Some(probe) = &self.probe {
            let backlog = self.ledger.backlog(self.now, self.protocol.messages().batches());
            self.is_cancelled |= !probe.report(backlog, self.share_done(), self.event);
        }
        if self.is_cancelled || self.event >= self.events_allowed {
            return Some(if self.event >= self.setup.limits.events {
                "event_cap"
            } else {
                "strikes"
            });
        }
        // Messages that wait for a sync are not in the queue yet.
        let stored = self.protocol.messages().most_stored();
        if stored / STORED_PER_QUEUED > self.queue_allowed {
            return Some("memory");
        }
        // One event may send a message to every node.
        let events = (self.queue_allowed / self.nodes.len().max(1)).clamp(1, CHECK_EVERY);
        self.next_check = self.events_allowed.min(self.event + events as u64);
        None
    }
}
