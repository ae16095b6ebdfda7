//! Active link faults and the links that they apply to.

use super::bursts::Bursts;
use super::{Lane, Network, PacketInfo};
use crate::environment::link_fault::LinkFault;
use crate::interface::message::Kinds;
use crate::values::digest::Digest;
use crate::values::id::NodeSet;
use crate::values::order::Order as _;
use crate::values::rng::{Draw, Key};

/// Link faults that a strike brings over some messages.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct LinkRule {
    /// What happens to them.
    pub(crate) link_fault: LinkFault,
    /// Whose messages; `None` for everybody's.
    pub(crate) senders: Option<NodeSet>,
    /// Messages to whom; `None` for everybody.
    pub(crate) receivers: Option<NodeSet>,
    /// Which kinds of message.
    pub(crate) kinds: Kinds,
    /// Which strike brings it.
    pub(crate) strike: usize,
}

/// A link fault with its draws.
#[derive(Clone, Debug)]
pub(super) struct Rule {
    pub(super) kinds: Kinds,
    pub(super) link_fault: LinkFault,
    /// When it is bad, of link faults that comes in bursts.
    pub(super) bursts: Option<Bursts>,
    /// Names the state that it keeps.
    pub(super) name: u64,
    key: Key,
    /// Who answers for it; `None` for the scenario's own.
    pub(super) strike: Option<usize>,
}

impl Rule {
    /// A link fault of the scenario's own.
    ///
    /// No message meets two of one sort, so that the sort is name enough. Loss and duplication are
    /// drawn where links without faults draw them: a storm elsewhere does not change them.
    pub(super) fn standing(kinds: Kinds, link_fault: LinkFault, key: Key) -> Self {
        let name = link_fault.sort();
        let key = match link_fault {
            LinkFault::Loss { .. } | LinkFault::Duplicate { .. } => key,
            _ => key.branch(name),
        };
        let bursts = Bursts::of(&link_fault);
        Self { kinds, link_fault, bursts, name, key, strike: None }
    }

    /// What this link fault draws for a message.
    #[inline]
    pub(super) fn draw(&self, packet: &PacketInfo, ordinal: u64, lane: Lane) -> u64 {
        self.key.at(packet.place(), packet.now.as_nanos(), ordinal << 2 | lane as u64)
    }

    /// A stream of draws that begins here.
    pub(super) const fn draws(&self, bits: u64) -> Draw {
        self.key.member(bits)
    }

    /// What one of several copies draws.
    pub(super) fn draw_copy(&self, packet: &PacketInfo, ordinal: u64, copy: u32) -> u64 {
        // The first is drawn where links without faults draw its only one.
        let key = if copy == 0 { self.key } else { self.key.branch(u64::from(copy)) };
        key.at(packet.place(), packet.now.as_nanos(), ordinal << 2 | Lane::Copy as u64)
    }

    /// Whether it is in a bad period, where it has any.
    pub(super) fn is_bad(&self, packet: &PacketInfo) -> bool {
        self.bursts
            .as_ref()
            .is_some_and(|bursts| bursts.is_bad(self.key, packet.place(), packet.now))
    }
}

/// A front that is in force.
pub(super) struct ActiveRule {
    pub(super) link_rule: LinkRule,
    pub(super) rule: Rule,
    /// Its number among those in force that are alike.
    same: u64,
}

impl ActiveRule {
    /// Whether it concerns a message. A clog on a network that is first in, first out stops whole
    /// links: nothing may overtake what it holds.
    #[inline]
    pub(super) fn concerns(&self, packet: &PacketInfo, fifo: bool) -> bool {
        let LinkRule { link_fault, kinds, .. } = &self.link_rule;
        let whole = fifo && *link_fault == LinkFault::Clog;
        (whole || kinds.contains(packet.kind)) && self.is_on_link_of(packet)
    }

    /// Whether it limits the bandwidth of some messages on the link of this one.
    pub(super) fn throttles(&self, packet: &PacketInfo) -> bool {
        matches!(self.link_rule.link_fault, LinkFault::Bandwidth { .. })
            && self.is_on_link_of(packet)
    }

    #[inline]
    fn is_on_link_of(&self, packet: &PacketInfo) -> bool {
        let LinkRule { senders, receivers, .. } = &self.link_rule;
        senders.as_ref().is_none_or(|senders| senders.contains(packet.from))
            && receivers.as_ref().is_none_or(|receivers| receivers.contains(packet.to))
    }
}

impl Network {
    /// Puts a front into force. A strike may bring several.
    ///
    /// What it draws depends on its sort and on whom it concerns, not on what else is in force; of
    /// equal ones in force at once, each draws for itself.
    pub(crate) fn set_in(&mut self, link_rule: LinkRule) {
        let LinkRule { link_fault, senders, receivers, kinds, strike } = &link_rule;
        let name = |same: u64| Digest::of(&(link_fault.sort(), senders, receivers, kinds, same));
        let is_alike = |other: &&ActiveRule| {
            let other = &other.link_rule;
            other.link_fault.sort() == link_fault.sort()
                && (&other.senders, &other.receivers) == (senders, receivers)
                && other.kinds == *kinds
        };
        let alike = self.link_rules.iter().filter(is_alike);
        let mut taken: Vec<u64> = alike.map(|other| other.same).collect();
        taken.order();
        let same = taken.iter().zip(0..).take_while(|(taken, same)| *taken == same).count() as u64;
        let name = name(same);
        let rule = Rule {
            kinds: *kinds,
            link_fault: link_fault.clone(),
            bursts: Bursts::of(link_fault),
            name,
            key: self.key.branch(name),
            strike: Some(*strike),
        };
        self.link_rules.push(ActiveRule { link_rule, rule, same });
        self.update_plain();
    }

    /// Ends all fronts of a strike; says whether there were any.
    pub(crate) fn lift(&mut self, strike: usize) -> bool {
        let before = self.link_rules.len();
        let queues = &mut self.queues;
        self.link_rules.retain(|other| {
            let stays = other.link_rule.strike != strike;
            if !stays {
                queues.forget(other.rule.name);
            }
            stays
        });
        self.update_plain();
        self.link_rules.len() != before
    }

    /// What strikes brought.
    pub(crate) fn link_rules(&self) -> impl Iterator<Item = &LinkRule> {
        self.link_rules.iter().map(|active| &active.link_rule)
    }

    /// The strike whose clog holds a message, if one does.
    pub(crate) fn clogged_by(&self, packet: &PacketInfo) -> Option<usize> {
        let clogs =
            self.link_rules.iter().filter(|other| other.link_rule.link_fault == LinkFault::Clog);
        let mut holding = clogs.filter(|clog| clog.concerns(packet, self.fifo));
        holding.next().map(|clog| clog.link_rule.strike)
    }
}
