//! What the rules of HotStuff need from their surroundings.
//!
//! There are two hosts. [`direct`](super::direct) has the public types of this module, whose blocks hold requests.
//! [`layered`](super::layered) runs the same rules on the ordering layer, which has the other mempools.

use sim_core::id::{Cluster, NodeId};
use sim_core::pacing::Pacing;
use sim_core::protocol::DiskMark;
use sim_core::protocol_event::ProtocolEvent;
use sim_core::signature::Signer;
use sim_core::time::{Duration, Time};

use super::Timer;
use super::message::{Block, Message, Record};
use crate::replication::catch_up::Asked;
use crate::replication::pbft::message::{Batch, Fingerprint};

pub(super) trait Host {
    fn me(&self) -> NodeId;
    fn cluster(&self) -> Cluster;
    fn elapsed(&self) -> Time;
    fn signer(&self) -> Signer;
    fn mutant(&self, id: &str) -> bool;
    fn timeout(&self) -> Duration;
    fn set_timer(&mut self, timer: Timer, after: Duration);
    fn cancel_timer(&mut self, timer: Timer);
    fn wait_for(&mut self, mark: DiskMark);
    /// See [`Asked::again`].
    fn may_ask(&self, asked: &mut Asked) -> bool;
    /// How many of these blocks fit into one answer to a fetch.
    fn part<'b>(&self, blocks: impl Iterator<Item = &'b Block>) -> usize;

    fn pacing(&self) -> Pacing;
    fn announce(&mut self, event: ProtocolEvent);
    fn send(&mut self, to: NodeId, message: Message);
    fn broadcast(&mut self, message: Message);
    fn persist(&mut self, record: Record);

    /// Whether requests may be waiting for a commit.
    fn has_requests(&self) -> bool;
    /// What the block after these uncommitted ones holds, and the digest of its content.
    fn offer<'b>(&mut self, pending: impl Iterator<Item = &'b Block>) -> (Batch, Fingerprint);
    /// Whether the parts of a block belong together, and its content is valid.
    fn is_sound(&self, block: &Block) -> bool;
    fn requests_in(&self, block: &Block) -> usize;
    fn execute(&mut self, block: &Block, height: u64, is_booting: bool);
}

/// The first group of those methods, for a host with a field `ctx`.
macro_rules! forward_to_context {
    () => {
        fn me(&self) -> sim_core::id::NodeId {
            self.ctx.me()
        }

        fn cluster(&self) -> sim_core::id::Cluster {
            self.ctx.cluster()
        }

        fn elapsed(&self) -> sim_core::time::Time {
            self.ctx.elapsed()
        }

        fn signer(&self) -> sim_core::signature::Signer {
            self.ctx.signer()
        }

        fn mutant(&self, id: &str) -> bool {
            self.ctx.mutant(id)
        }

        fn timeout(&self) -> sim_core::time::Duration {
            self.ctx.config().view_change_timeout
        }

        fn set_timer(&mut self, timer: Timer, after: sim_core::time::Duration) {
            self.ctx.set_timer(timer, after);
        }

        fn cancel_timer(&mut self, timer: Timer) {
            self.ctx.cancel_timer(timer);
        }

        fn wait_for(&mut self, mark: sim_core::protocol::DiskMark) {
            self.ctx.wait_for(mark);
        }

        fn may_ask(&self, asked: &mut crate::replication::catch_up::Asked) -> bool {
            asked.again(self.timeout(), self.ctx)
        }

        fn part<'b>(&self, blocks: impl Iterator<Item = &'b Block>) -> usize {
            crate::replication::catch_up::blocks(blocks.map(|it| self.requests_in(it)), 1, self.ctx)
        }
    };
}
pub(super) use forward_to_context;
