//! The outage of single clients. While others are served, no figure of the whole cluster shows it.

use super::{Clients, Stage};
use crate::checking::gauge::Measure;
use crate::values::id::{ClientId, OpId};
use crate::values::time::{Duration, Time};

/// What happens to a request. At one instant, a client hears before it asks again.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Change {
    Answered,
    /// It was refused, or its client stopped waiting.
    Failed,
    Asked,
}

impl Clients {
    /// The longest time from `first` to `end` in which one client kept asking and got no answer. It is measured only
    /// where a partition can separate the clients of a region.
    ///
    /// Reads and writes count apart: a client whose side has only a read quorum has an outage of its writes.
    pub(crate) fn longest_wait(
        &self,
        [first, end]: [Time; 2],
        is_write: &dyn Fn(OpId) -> bool,
    ) -> Measure {
        if !self.can_be_split || self.made == 0 {
            return Measure::None;
        }

        let (mut longest, mut open) = (Duration::ZERO, Duration::ZERO);
        for changes in self.ids().flat_map(|client| self.changes(client, end, is_write)) {
            let (mut waiting, mut since) = (0_i64, None);
            for (at, change) in changes {
                let at = at.max(first);
                if change == Change::Asked {
                    waiting += 1;
                    since.get_or_insert(at);
                    continue;
                }
                waiting -= 1;
                longest = longest.max(at.since(since.unwrap_or(at)));
                // Only an answer ends an outage; after a failure it goes on with the next request.
                if change == Change::Answered {
                    since = (waiting > 0).then_some(at);
                }
            }
            if let Some(since) = since.filter(|_| waiting > 0) {
                open = open.max(end.max(since).since(since));
            }
        }

        match open > longest {
            true => Measure::Censored(open.as_millis_f64()),
            false => Measure::Value(longest.as_millis_f64()),
        }
    }

    /// What happened to the reads and to the writes of a client until `end`, each in order.
    fn changes(
        &self,
        client: ClientId,
        end: Time,
        is_write: &dyn Fn(OpId) -> bool,
    ) -> [Vec<(Time, Change)>; 2] {
        let caller = &self.callers[client.0 as usize];
        let [mut of_reads, mut of_writes] = [Vec::new(), Vec::new()];
        for (sequence, operation) in self.counted(caller) {
            // A read from the state of one node shows nothing of the service. An answer at the instant of its request
            // is no wait.
            let over = self.left(&operation).filter(|at| *at <= end);
            if caller.local_reads.get(sequence) == Some(&true) || over == Some(operation.started) {
                continue;
            }
            let op = OpId { client, sequence: sequence as u32 };
            let changes = if is_write(op) { &mut of_writes } else { &mut of_reads };
            changes.push((operation.started, Change::Asked));
            if let Some(over) = over {
                let is_answered = operation.stage == Stage::Done && operation.ended == Some(over);
                changes.push((over, if is_answered { Change::Answered } else { Change::Failed }));
            }
        }
        of_reads.sort_unstable();
        of_writes.sort_unstable();
        [of_reads, of_writes]
    }
}
