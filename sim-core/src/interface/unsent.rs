//! How long messages wait at their senders, as a program sees from the buffers of its sockets.

use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::values::id::NodeId;
use crate::values::time::{Duration, Time};

/// A backlog still counts after it has left, for as long as it has waited but at most this long. Otherwise its sender
/// would repeat it just before the answer comes.
const LONGEST_ECHO: Duration = Duration::from_millis(200);

/// The messages in one uplink or connection.
#[derive(Clone, Copy, Default)]
pub(crate) struct Queue {
    /// When the first one was written, in a connection.
    pub(crate) oldest: Option<Time>,
    /// When the last one should have left a connection.
    pub(crate) drained: Time,
    /// Until when those count whose departure is known.
    echo: Time,
}

impl Queue {
    pub(crate) fn departs(&mut self, written: Time, leaves: Time) {
        let ends = leaves.checked_add(leaves.since(written).min(LONGEST_ECHO));
        self.echo = self.echo.max(ends.unwrap_or(Time::NEVER));
    }
}

/// The kernel writes it, and handlers read it. An uplink without connections has no receiver in its key.
pub(crate) struct Unsent(FxHashMap<(NodeId, Option<NodeId>), Queue>);

impl Unsent {
    pub(crate) const NONE: Self = Self(FxHashMap::with_hasher(FxBuildHasher));

    pub(crate) fn queue(&mut self, from: NodeId, to: Option<NodeId>) -> &mut Queue {
        self.0.entry((from, to)).or_default()
    }

    /// How long the messages to a node wait, or have just waited.
    pub(crate) fn delay(&self, from: NodeId, to: NodeId, now: Time) -> Duration {
        let Some(queue) = self.0.get(&(from, Some(to))).or_else(|| self.0.get(&(from, None)))
        else {
            return Duration::ZERO;
        };
        queue
            .echo
            .max(queue.drained)
            .since(now)
            .saturating_add(now.since(queue.oldest.unwrap_or(now)))
    }
}
