//! Plumtree over HyParView: rumours go along a tree that is part of a random overlay, and the other
//! links of the overlay repair it.
//!
//! Leitão, Pereira and Rodrigues, "Epidemic Broadcast Trees" and "HyParView: a membership protocol for
//! reliable gossip-based broadcast" (both 2007). The files `tree.rs` and `overlay.rs` follow one paper each.
//!
//! The papers assume connections that lose nothing, and nodes that need no old rumours. Here messages get
//! lost and nodes restart, so heartbeats repeat the name of each rumour until the neighbour has confirmed
//! it, from the first rumour on over a new link. What is missing is then grafted, as in the paper.
//!
//! The node that is told a rumour writes it down before it answers, so that it outlives a crash; all
//! others remember what they learned for one life.

mod config;
mod marks;
mod message;
mod known;
mod views;
mod overlay;
mod tree;
mod monitor;
#[cfg(test)]
mod mutants;
#[cfg(test)]
mod tests;

pub use super::gossip::Record;
pub use config::{Config, Push};
pub use message::{LinkNumber, Message, Name};
pub use monitor::Invariants;
pub(crate) use monitor::{LINKS_MUTUAL, SILENT_DROPPED, VIEWS_BOUNDED};

use sim_core::audit::RestartCheck;
use sim_core::coverage::CoverageMark;
use sim_core::digest::Digest;
use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::map::SortedMap;
use sim_core::problem::Promise;
use sim_core::protocol::{
    Assumptions, ConfigError, Context, Contract, Mutant, Protocol, Stored, Traits,
};
use sim_core::rising::{Readings, RisingNumber, Scope};
use sim_core::time::Duration;

use crate::problem::rumour::{COVERAGE, INTEGRITY, Rumour, RumourState, Tell, VALIDITY};
use known::{Known, Source};
use marks::TOLD_AGAIN;
use tree::Announcer;
use views::Views;

/// One node.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Default)]
pub struct Plumtree {
    views: Views,
    known: Known,
    /// The rumours of which the node knows only the name, with the nodes that have them.
    missing: SortedMap<OpId, Vec<Announcer>>,
}

/// The timers of a node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub enum Timer {
    /// When to send heartbeats, and to replace silent neighbours.
    Heartbeat,
    /// When to shuffle the passive view.
    Shuffle,
    /// When to ask for a rumour that has not come.
    Missing(OpId),
}

const KNOWN_RISES: RisingNumber = RisingNumber {
    name: "known_rises",
    summary: "the number of known rumours",
    scope: Scope::Life,
};
const CONFIRMED_RISES: RisingNumber = RisingNumber {
    name: "confirmed_rises",
    summary: "the number of rumours that a neighbour confirmed over one link",
    scope: Scope::Life,
};

impl Protocol for Plumtree {
    const NAME: &'static str = "plumtree";
    const SUMMARY: &'static str = "Plumtree over HyParView: a broadcast tree in a random overlay";
    const MARKS: &'static [CoverageMark] = marks::MARKS;
    const RISING: &'static [RisingNumber] = &[KNOWN_RISES, CONFIRMED_RISES];
    const TRAITS: Traits = Traits { event_cost: 2, most_nodes: 1_000_000, ..Traits::USUAL };
    const MUTANTS: &'static [Mutant] = &[
        Mutant {
            id: "PT1",
            summary: "a node delivers each copy of a rumour",
            breaks: &[INTEGRITY],
        },
        Mutant {
            id: "PT2",
            summary: "a node acknowledges a rumour to its client before it is durable",
            breaks: &[COVERAGE],
        },
        Mutant {
            id: "PT3",
            summary: "the node at the end of a join does not tell the new node that they are neighbours",
            breaks: &[LINKS_MUTUAL],
        },
        Mutant {
            id: "PT4",
            summary: "a node with a full active view takes a neighbour without dropping another",
            breaks: &[VIEWS_BOUNDED],
        },
        Mutant {
            id: "PT5",
            summary: "a node keeps neighbours that have fallen silent",
            breaks: &[SILENT_DROPPED],
        },
        Mutant {
            id: "PT6",
            summary: "a node ignores the names of rumours that it lacks",
            breaks: &[COVERAGE],
        },
    ];
    type Problem = Rumour;
    type Config = Config;
    type Message = Message;
    type Timer = Timer;
    type Record = Record;
    type Monitor = Invariants;

    fn contract(_: &Config, cluster: Cluster) -> Contract {
        let any = Assumptions { forgetful: u32::MAX, ..Assumptions::CRASH_RECOVERY };
        Contract {
            promise: Promise(vec![VALIDITY, INTEGRITY, COVERAGE]),
            safety: any,
            // The mass failures of HyParView's paper. Fewer nodes would take long to find each other.
            // A rumour may be on the lost disk alone.
            liveness: Assumptions {
                faulty: cluster.n - (cluster.n / 10).max(1),
                forgetful: 0,
                ..any
            },
        }
    }

    fn config_errors(config: &Config, _: Cluster) -> Vec<ConfigError> {
        config.config_errors()
    }

    fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_, Self>) -> Self {
        let mut node = Self::default();
        for stored in disk {
            if let Stored::Intact(Record(rumour)) = *stored
                && node.known.source(rumour).is_none()
            {
                ctx.announce(TOLD_AGAIN.reached());
                ctx.indicate(RumourState::Learned { rumour, round: 0 });
                node.learn(rumour, Source { from: ctx.me(), hops: 0 }, ctx);
            }
        }
        // One node after another, so that each finds some that have joined.
        let (n, place) = (u64::from(ctx.cluster().n), u64::from(ctx.me().0) + 1);
        let phase = |period: Duration| Duration::from_nanos((period.as_nanos() / n * place).max(1));
        let (heartbeat, shuffle) = (ctx.config().heartbeat, ctx.config().shuffle);
        ctx.repeat_timer_from(Timer::Heartbeat, phase(heartbeat), heartbeat);
        ctx.repeat_timer_from(Timer::Shuffle, phase(shuffle), shuffle);
        node
    }

    fn on_request(&mut self, op: OpId, _: Tell, ctx: &mut Context<'_, Self>) {
        let source = self.known.source(op);
        let round = source.map_or(0, |source| source.hops);
        if source.is_none() && !ctx.mutant("PT2") {
            ctx.persist(Record(op));
        }
        ctx.answer(op, RumourState::Learned { rumour: op, round });
        if source.is_none() {
            self.learn(op, Source { from: ctx.me(), hops: 0 }, ctx);
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Self>) {
        match message {
            Message::Join(link) => self.on_join(from, link, ctx),
            Message::ForwardJoin { node, hops } => self.on_forward_join(from, node, hops, ctx),
            Message::Neighbour { link, high_priority } => {
                self.on_neighbour(from, link, high_priority, ctx);
            }
            Message::Accept(link) => self.on_accept(from, link, ctx),
            Message::Refuse(link) => self.on_refuse(from, link),
            Message::Disconnect(link) => self.on_disconnect(from, link, ctx),
            Message::Shuffle { origin, nodes, hops } => {
                self.on_shuffle(from, origin, nodes, hops, ctx);
            }
            Message::ShuffleReply(nodes) => {
                let given = std::mem::take(&mut self.views.shuffled);
                self.take_in(&nodes, &given, ctx);
            }
            Message::Heartbeat { link, confirmed, names, heard } => {
                self.on_heartbeat(from, link, confirmed, heard, &names, ctx);
            }
            Message::Gossip(copy) => self.on_gossip(from, copy, ctx),
            Message::IHave(names) => self.on_names(from, &names, ctx),
            Message::Graft(rumour) => self.on_graft(from, rumour, ctx),
            Message::Prune => self.on_prune(from),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Self>) {
        match timer {
            Timer::Heartbeat => self.check_neighbours(ctx),
            Timer::Shuffle => {
                self.shuffle(ctx);
                self.announce_to_contact(ctx);
            }
            Timer::Missing(rumour) => self.graft(rumour, ctx),
        }
    }

    #[inline]
    fn rising(&self, readings: &mut Readings<'_>) {
        readings.read(&KNOWN_RISES, 0, self.known.len().into());
        for link in &self.views.active {
            readings.read(&CONFIRMED_RISES, link.number, link.confirmed.into());
        }
    }

    fn state_digest(&self) -> Option<u64> {
        Some(Digest::of(self))
    }

    fn check_restart(&self, check: &mut RestartCheck<'_, Self>) {
        // Only the node that a client told has acknowledged a rumour.
        let (after, me) = (check.restarted(), check.node());
        for rumour in self.known.told_by(me) {
            check.keeps(format_args!("rumour {rumour}"), after.known.source(rumour).is_some());
        }
    }

    fn monitor(config: &Config, _: Cluster) -> Invariants {
        Invariants::new(config)
    }
}

impl Plumtree {
    /// A heartbeat over a link, with names that were not confirmed. A node without this link disconnects it.
    fn on_heartbeat(
        &mut self,
        from: NodeId,
        number: LinkNumber,
        confirmed: u32,
        heard: u32,
        names: &[Name],
        ctx: &mut Context<'_, Self>,
    ) {
        if self.views.requests.iter().any(|it| (it.node, it.number) == (from, number)) {
            self.on_accept(from, number, ctx);
        }
        let Some(link) = self.views.link_mut(from).filter(|link| link.number == number) else {
            return ctx.send(from, Message::Disconnect(number));
        };
        link.missed = 0;
        link.confirmed = link.confirmed.max(heard);
        if confirmed <= link.heard {
            link.heard = link.heard.max(confirmed + names.len() as u32);
        }
        self.on_names(from, names, ctx);
    }
}
