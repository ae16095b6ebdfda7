//! The replica whose blocks hold the requests themselves.

use sim_core::id::NodeId;
use sim_core::pacing::Pacing;
use sim_core::protocol::Stored;
use sim_core::protocol_event::ProtocolEvent;

use super::host::{Host, forward_to_context};
use super::message::{Block, Message, Record, View};
use super::replica::Consensus;
use super::{Context, Timer};
use crate::replication::chain::{Milestone, Transactions};
use crate::replication::ordering::config::Submission;
use crate::replication::pbft::message::{Batch, Fingerprint};

/// One replica.
#[derive(Clone, Debug, Hash)]
pub struct Replica {
    pub(super) consensus: Consensus,
    transactions: Transactions,
}

impl Replica {
    /// The current view.
    pub const fn view(&self) -> View {
        self.consensus.view
    }

    /// The number of committed blocks.
    pub const fn height(&self) -> u64 {
        self.consensus.height
    }

    /// What it reached since its last input.
    pub fn milestones(&self) -> &[Milestone] {
        &self.consensus.milestones
    }

    pub(super) fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_>) -> Self {
        let mut transactions = Transactions::new(ctx.extras().settings::<Submission>().submit);
        let consensus = Consensus::boot(disk, &mut Direct { transactions: &mut transactions, ctx });
        Self { consensus, transactions }
    }

    pub(super) fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_>) {
        let Self { consensus, transactions } = self;
        consensus.milestones.clear();
        if let Message::Request(request) = message
            && transactions.on_request(request, ctx)
        {
            return consensus.on_requests(&mut Direct { transactions, ctx });
        }
        consensus.on_message(from, message, &mut Direct { transactions, ctx });
    }

    pub(super) fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_>) {
        let Self { consensus, transactions } = self;
        consensus.milestones.clear();
        consensus.on_timer(timer, &mut Direct { transactions, ctx });
    }
}

struct Direct<'a, 'c> {
    transactions: &'a mut Transactions,
    ctx: &'a mut Context<'c>,
}

impl Host for Direct<'_, '_> {
    forward_to_context!();

    fn pacing(&self) -> Pacing {
        self.ctx.config().pacing(self.ctx.extras())
    }

    fn announce(&mut self, event: ProtocolEvent) {
        self.ctx.announce(event);
    }

    fn send(&mut self, to: NodeId, message: Message) {
        self.ctx.send(to, message);
    }

    fn broadcast(&mut self, message: Message) {
        self.ctx.broadcast(message);
    }

    fn persist(&mut self, record: Record) {
        self.ctx.persist(record);
    }

    fn has_requests(&self) -> bool {
        self.transactions.need_blocks()
    }

    fn offer<'b>(&mut self, pending: impl Iterator<Item = &'b Block>) -> (Batch, Fingerprint) {
        let most = self.ctx.operations(self.ctx.config().batch);
        let batch = self.transactions.offer(most, pending.map(|it| &it.batch), self.ctx);
        let content = batch.digest();
        (batch, content)
    }

    fn is_sound(&self, block: &Block) -> bool {
        block.is_sound(self.cluster())
    }

    fn requests_in(&self, block: &Block) -> usize {
        block.batch.as_slice().len()
    }

    fn execute(&mut self, block: &Block, height: u64, is_booting: bool) {
        self.ctx.count_block_under_load(height);
        block.batch.count_commit(self.ctx);
        self.transactions.commit(&block.batch, is_booting, self.ctx);
    }
}
