//! HotStuff: a chain of blocks with a leader for each view and messages in number linear in n.
//!
//! After Yin, Malkhi, Reiter, Gueta and Abraham, "HotStuff: BFT Consensus with Linearity and
//! Responsiveness" (PODC 2019; section numbers are those of arXiv 1803.05069), in its chained form:
//! each block carries the certificate of its parent, and so each view is a phase for the blocks before
//! it. Where we depart from the paper:
//!
//! - No dummy blocks stand for views that failed; instead, the views of the three blocks that commit
//!   the first must follow each other.
//! - A leader has several views in a row (`leader_views`), and loses the rest of them when a
//!   quorum gives it up (see `view_change`).
//! - A leader waits while nobody requests anything.

use sim_core::audit::{RestartCheck, StepCheck};
use sim_core::id::NodeId;
use sim_core::message::{Forger, Lie};
use sim_core::pacing::Pacing;
use sim_core::protocol::Mutant;
use sim_core::rising::{Readings, RisingNumber, Scope};

use super::chain::COMMITTED_AGREEMENT;
use super::ordering::{self, Ordered, OrderingProtocol};
use crate::problem::log::{AGREEMENT, DURABILITY, PREFIX_AGREEMENT};

mod message;
mod timeouts;
mod replica;
mod view_change;
#[cfg(test)]
mod mutants;
#[cfg(test)]
mod tests;

use message::{Message, Record};
pub use replica::HotStuff;

type Context<'a, 'b> = ordering::Context<'a, 'b, HotStuff>;

/// Views in a row with which a leader can commit its own first block: three certificates in a row, and
/// a proposal that carries the last.
const COMMITTING_VIEWS: u32 = 4;

/// The timers of a replica.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub enum Timer {
    /// The view should have ended by now.
    View,
    /// There was nothing to commit for a while.
    Idle,
}

const VIEW: RisingNumber =
    RisingNumber { name: "view_rises", summary: "the view", scope: Scope::Life };
const HEIGHT: RisingNumber =
    RisingNumber { name: "height_rises", summary: "the committed height", scope: Scope::Life };

/// What an unsafe commit breaks, depending on who sees it first.
const FORK: &[&str] = &[COMMITTED_AGREEMENT, AGREEMENT, PREFIX_AGREEMENT, DURABILITY];

impl OrderingProtocol for HotStuff {
    const NAME: &'static str = "hotstuff";
    const SUMMARY: &'static str =
        "chained HotStuff: a Byzantine fault-tolerant log with linear messages (Yin et al. 2019)";
    const MUTANTS: &'static [Mutant] = &[
        Mutant {
            id: "H01",
            summary: "three certified blocks commit the first, even if views lie between them",
            breaks: FORK,
        },
        Mutant {
            id: "H02",
            summary: "two certified blocks commit the first, although locks need three",
            breaks: FORK,
        },
        Mutant { id: "H03", summary: "a replica votes without looking at its lock", breaks: FORK },
    ];
    const RISING: &'static [RisingNumber] = &[VIEW, HEIGHT];
    const MOST_NODES: u32 = 2_000;
    const PACING: Option<Pacing> =
        Some(Pacing::USUAL.with_relayed_votes().with_leader_views(COMMITTING_VIEWS));
    type Settings = ();
    type Message = Message;
    type Timer = Timer;
    type Record = Record;

    fn boot(disk: &[Record], ctx: &mut Context<'_, '_>) -> Self {
        Self::recover(disk, ctx)
    }

    fn on_requests(&mut self, ctx: &mut Context<'_, '_>) {
        self.propose(ctx);
        self.watch(ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, '_>) {
        match message {
            Message::Proposal(block) => self.on_block(from, block, ctx),
            Message::Vote { block, signature } => self.on_vote(block, signature, ctx),
            Message::Timeout(timeout) => self.on_timeout(from, &timeout, true, ctx),
            Message::CatchUp(timeout) => self.on_timeout(from, &timeout, false, ctx),
            Message::Fetch { block, committed } => self.on_fetch(from, block, committed, ctx),
            Message::Blocks(blocks) => self.on_blocks(from, &blocks, ctx),
        }
        self.watch(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, '_>) {
        match timer {
            Timer::View => self.on_view_timeout(ctx),
            Timer::Idle => self.on_idle(ctx),
        }
        self.watch(ctx);
    }

    fn forge(message: &Message, lie: Lie, forger: &mut Forger<'_>) -> Option<Message> {
        message.forge(lie, forger)
    }

    fn forge_proof(message: &Message, forger: &mut Forger<'_>) -> Option<Message> {
        message.forge_proof(forger)
    }

    fn rearrange_proof(message: &Message, forger: &mut Forger<'_>) -> Option<Message> {
        message.rearrange_proof(forger)
    }

    fn check_restart(&self, restarted: &Self, check: &mut RestartCheck<'_, Ordered<Self>>) {
        self.compare_restart(restarted, check);
    }

    fn check_step(&self, step: &mut StepCheck<'_, Ordered<Self>>) {
        self.justify(step);
    }

    fn rising(&self, readings: &mut Readings<'_>) {
        readings.read(&VIEW, 0, self.view);
        readings.read(&HEIGHT, 0, self.height);
    }
}
