//! How a replica that gossips returns from a restart: p2p/switch.go and blocksync/reactor.go of CometBFT.
//!
//! It dials its peers and fetches the blocks that it lacks. Until it has caught up, it drops proposals and votes.

use sim_core::id::NodeId;
use sim_core::rng::Random as _;
use sim_core::time::{Duration, DurationRange, Time};

use super::super::Context;
use super::super::Timer;
use super::super::gossip::Gossip;
use super::super::message::{Height, Message};
use super::Replica;

/// The status with which a replica opens a connection. No block has this height.
const DIAL: Height = 0;

/// The wait before it first dials a peer, and between later attempts: `dialPeersAsync` and `reconnectToPeer`.
const FIRST_DIAL: DurationRange = DurationRange::from_millis(0, 3_000);
const REDIAL: DurationRange = DurationRange::from_millis(5_000, 8_000);

/// `switchToConsensusIntervalSeconds`.
const SWITCH_INTERVAL: Duration = Duration::from_secs(1);

/// It fetches no block before its peers have had this time to connect: `peerConnWait`.
const PEER_WAIT: Duration = Duration::from_secs(3);

/// It gives up on a peer that claims blocks and sends none: `peerTimeout`.
const PEER_TIMEOUT: Duration = Duration::from_secs(15);

/// The blocks that it may lack when it leaves: `IsCaughtUp`.
const MOST_BEHIND: Height = 2;

#[derive(Clone, Copy, Debug, Hash)]
pub(super) struct BlockSync {
    since: Time,
    first_height: Height,
    /// The highest height of a peer.
    best: Option<Height>,
}

impl Replica {
    pub(super) fn gossip(&mut self) -> &mut Gossip {
        self.gossip.as_mut().expect("it gossips")
    }

    pub(super) fn begin_block_sync(&mut self, ctx: &mut Context<'_>) {
        self.block_sync =
            Some(BlockSync { since: ctx.elapsed(), first_height: self.height, best: None });
        ctx.set_timer(Timer::Switch, SWITCH_INTERVAL);
        for peer in ctx.cluster().others(ctx.me()) {
            self.gossip().strangers.insert(peer);
            let after = ctx.random().between(FIRST_DIAL);
            ctx.set_timer(Timer::Dial(peer), after);
        }
    }

    pub(super) fn dial(&mut self, peer: NodeId, ctx: &mut Context<'_>) {
        if self.gossip().strangers.contains(peer) {
            ctx.send(peer, Message::Status { height: DIAL });
            let after = ctx.random().between(REDIAL);
            ctx.set_timer(Timer::Dial(peer), after);
        }
    }

    /// Returns whether a message of a peer gets through to the consensus.
    pub(super) fn admits(
        &mut self,
        from: NodeId,
        message: &Message,
        ctx: &mut Context<'_>,
    ) -> bool {
        match *message {
            Message::Status { height: DIAL } => {
                self.on_dialled(from, ctx);
                false
            }
            _ if self.gossip().strangers.contains(from) => {
                // An empty list of blocks accepts a connection.
                if matches!(message, Message::Decisions(blocks) if blocks.is_empty()) {
                    self.on_connected(from, ctx);
                }
                false
            }
            Message::Status { height } => {
                if let Some(sync) = &mut self.block_sync {
                    sync.best = sync.best.max(Some(height));
                }
                true
            }
            Message::Decisions(_) => {
                self.block_sync.is_none_or(|it| ctx.elapsed().since(it.since) >= PEER_WAIT)
            }
            Message::Proposal(_) | Message::Vote { .. } => self.block_sync.is_none(),
            Message::Request(_) | Message::Reply(_) => true,
        }
    }

    fn on_dialled(&mut self, peer: NodeId, ctx: &mut Context<'_>) {
        ctx.send(peer, Message::Decisions([].into()));
        self.on_connected(peer, ctx);
    }

    /// A new peer gets its height, and its whole mempool.
    fn on_connected(&mut self, peer: NodeId, ctx: &mut Context<'_>) {
        self.gossip().strangers.remove(peer);
        self.tell(peer, Message::Status { height: self.height }, ctx);
        for request in
            self.transactions.select(ctx.operations(ctx.config().batch), |_| true).as_slice()
        {
            self.tell(peer, Message::Request(*request), ctx);
        }
    }

    pub(super) fn try_switch(&mut self, ctx: &mut Context<'_>) {
        let BlockSync { since, first_height, best } =
            self.block_sync.expect("one switch is planned at a time, and only it ends block sync");
        // Without a third of the power no block was made, so there is none to fetch: `localNodeBlocksTheChain`.
        let is_needed = 3 * self.validators.power(ctx.me()) >= self.validators.total;
        if !is_needed && best.is_none_or(|height| self.height + MOST_BEHIND < height) {
            if ctx.elapsed().since(since) >= PEER_WAIT {
                self.tell_all(Message::Status { height: self.height }, ctx);
            }
            if ctx.elapsed().since(since) < PEER_WAIT + PEER_TIMEOUT {
                return ctx.set_timer(Timer::Switch, SWITCH_INTERVAL);
            }
        }

        self.block_sync = None;
        let rested =
            if self.height == first_height { ctx.elapsed().since(since) } else { Duration::ZERO };
        if !self.is_running {
            self.rest(ctx.config().commit_pause.saturating_sub(rested), ctx);
        }
        self.resume(ctx);
        self.tell_all(Message::Status { height: self.height }, ctx);
    }
}
