//! Monotonic concession over a network: two parties propose at once, and concede by Zeuthen's rule.
//!
//! Rosenschein and Zlotkin, "Rules of Encounter" (1994), chapter 3; the rule itself is [`Table`], and
//! ends at the largest product of gains. A round ends for a party when it has the other's proposal. A
//! party repeats its proposal until then, and tells who is behind what it proposed long ago. What it
//! proposes follows from what both know, so a later life proposes the same, and nothing is on disk.
//! At its deadline a party breaks down, by its own clock.
//!
//! A party takes no proposal for one that harms it, so it is never worse off for having bargained,
//! whoever it bargains with.

mod config;
mod message;
#[cfg(test)]
mod tests;

pub(crate) use config::Config;
pub(crate) use message::Message;

use sim_core::checker::NoInvariants;
use sim_core::digest::Digest;
use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::map::SortedMap;
use sim_core::problem::Promise;
use sim_core::protocol::{
    Assumptions, ConfigError, Context, Contract, Mutant, Protocol, Stored, Traits,
};
use sim_core::protocol_event::ProtocolEvent;

use crate::algorithms::bargain::{Move, Party, Proposals, Round, Table};
use crate::bargaining::negotiation::{self, Timer, party, repeat};
use crate::problem::bargain::{
    AGREEMENT, Bargaining, Ending, INDIVIDUAL_RATIONALITY, Negotiate, TERMINATION,
};
use crate::support::awaited::Awaited;

/// The most rounds; proposals for later ones are not kept.
const ROUNDS_MAX: u32 = 1 << 12;

/// What a party bargains over, and the outcomes that it takes for proposals.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
struct Stakes {
    table: Table,
    negotiable: Vec<usize>,
}

/// One party.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Default)]
pub(crate) struct Concession {
    stakes: Option<Stakes>,
    /// What it proposed, by round.
    said: Vec<usize>,
    /// What the other proposed, by round, from the one that runs on.
    heard: SortedMap<u32, usize>,
    /// Whether its last proposal still waits for its model call.
    is_thinking: bool,
    ending: Awaited<Ending>,
}

impl Protocol for Concession {
    const NAME: &'static str = "concession";
    const SUMMARY: &'static str = "monotonic concession between two parties by Zeuthen's rule";
    const MUTANTS: &'static [Mutant] = &[Mutant {
        id: "CO1",
        summary: "a party that accepts a proposal records its own as agreed",
        breaks: &[AGREEMENT],
    }];
    const TRAITS: Traits = Traits { thinks_each_round: true, ..Traits::USUAL };
    type Problem = Bargaining;
    type Config = Config;
    type Message = Message;
    type Timer = Timer;
    type Record = ();
    type Monitor = NoInvariants;

    fn contract(_: &Config, _: Cluster) -> Contract {
        // The own clock ends it whatever becomes of the other. Nothing is on a disk, so a liar may
        // agree on one thing with one life of a party and on another with the next.
        Contract {
            promise: Promise(vec![AGREEMENT, INDIVIDUAL_RATIONALITY, TERMINATION]),
            safety: Assumptions { byzantine: 0, ..Assumptions::NONE },
            liveness: Assumptions::NONE,
        }
    }

    fn config_errors(config: &Config, cluster: Cluster) -> Vec<ConfigError> {
        config.config_errors(cluster)
    }

    fn boot(_: &[Stored<()>], _: &mut Context<'_, Self>) -> Self {
        Self::default()
    }

    fn on_request(&mut self, op: OpId, request: Negotiate, ctx: &mut Context<'_, Self>) {
        self.ending.ask(op, ctx);
        if self.stakes.is_some() || self.ending.has_come() {
            return;
        }
        let Negotiate(domain) = request;
        let negotiable = domain.negotiation_set();
        let Some(table) = Table::new(domain) else {
            negotiation::end(&mut self.ending, Ending::BrokenDown, ctx);
            return;
        };
        let opening = table.opening().by[party(ctx.me()).index()];
        self.stakes = Some(Stakes { table, negotiable });
        ctx.set_timer(Timer::Deadline, ctx.config().deadline);
        self.propose(opening, ctx);
        self.advance(ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Self>) {
        let Message { round, outcome, again } = message;
        if from == ctx.me() || !ctx.cluster().contains(from) {
            return;
        }
        let is_behind =
            round < self.round() || matches!(self.ending.outcome(), Some(Ending::Agreed { .. }));
        if again
            && is_behind
            && let Some(outcome) = self.said.get(round as usize)
        {
            ctx.send(from, Message { round, outcome: *outcome, again: false });
        }
        if round >= self.round() && round < ROUNDS_MAX && !self.ending.has_come() {
            self.heard.entry(round).or_insert(outcome);
            self.advance(ctx);
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Self>) {
        match timer {
            Timer::Repeat if self.is_thinking => {
                self.is_thinking = false;
                self.speak(false, ctx);
                self.advance(ctx);
            }
            Timer::Repeat => self.speak(true, ctx),
            Timer::Deadline => negotiation::end(&mut self.ending, Ending::BrokenDown, ctx),
        }
    }

    fn state_digest(&self) -> Option<u64> {
        Some(Digest::of(self))
    }

    fn monitor(_: &Config, _: Cluster) -> NoInvariants {
        NoInvariants
    }
}

impl Concession {
    /// The round that runs.
    const fn round(&self) -> u32 {
        self.said.len().saturating_sub(1) as u32
    }

    /// Goes into the next round with this proposal.
    fn propose(&mut self, outcome: usize, ctx: &mut Context<'_, Self>) {
        self.said.push(outcome);
        self.heard = self.heard.split_off(&self.round());
        ctx.announce(ProtocolEvent::Round { round: self.said.len() as u64 });
        self.is_thinking = negotiation::think(self.round(), ctx);
        if !self.is_thinking {
            self.speak(false, ctx);
        }
    }

    /// Says what it proposes in this round, and will do so again.
    fn speak(&self, again: bool, ctx: &mut Context<'_, Self>) {
        if let Some(outcome) = self.said.last() {
            ctx.broadcast(Message { round: self.round(), outcome: *outcome, again });
            repeat(ctx.config().retransmit, ctx);
        }
    }

    /// What the other proposes in this round, if that can be taken for a proposal.
    fn others(&self, stakes: &Stakes) -> Option<usize> {
        let outcome = self.heard.get(&self.round())?;
        stakes.negotiable.contains(outcome).then_some(*outcome)
    }

    /// Goes through the rounds of which the other's proposal is there.
    fn advance(&mut self, ctx: &mut Context<'_, Self>) {
        let me = party(ctx.me());
        while !self.ending.has_come()
            && !self.is_thinking
            && let Some(stakes) = &self.stakes
            && let (Some(own), Some(others)) = (self.said.last().copied(), self.others(stakes))
        {
            let by = if me == Party::One { [own, others] } else { [others, own] };
            let proposals = Proposals { by };
            match stakes.table.step(proposals) {
                Round::Open(next) => self.propose(next.by[me.index()], ctx),
                Round::Agreed(mut outcome) => {
                    let accepts = stakes.table.zeuthen(me, proposals) == Move::Accept;
                    if ctx.mutant("CO1") && accepts {
                        outcome = own;
                    }
                    let ending = Ending::Agreed { outcome, rounds: self.round() + 1 };
                    negotiation::end(&mut self.ending, ending, ctx);
                }
            }
        }
    }
}
