//! Plumtree: a rumour goes along a tree, and its name over all other links, which repair the tree.
//!
//! Leitão, Pereira and Rodrigues, "Epidemic Broadcast Trees" (SRDS 2007), section 3.

use sim_core::id::{NodeId, OpId};
use sim_core::order::Order as _;
use sim_core::protocol::Context;
use sim_core::protocol_event::ProtocolEvent;
use sim_core::rng::Random as _;

use super::super::gossip::RUMOUR_BYTES;
use super::config::Push;
use super::known::Source;
use super::marks::{GRAFTED, PARTS_JOINED, TREE_SHORTENED};
use super::message::{Message, Name};
use super::overlay::other;
use super::{Plumtree, Timer};
use crate::problem::rumour::RumourState;

/// A node that has a missing rumour.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(super) struct Announcer {
    pub(super) node: NodeId,
    /// The hops that its copy would have made.
    hops: u32,
}

/// Maximum number of names that a node sends to a contact at once.
const NAMES_FOR_CONTACT: usize = 8;

impl Plumtree {
    /// Keeps a new rumour, and sends it on.
    pub(super) fn learn(&mut self, rumour: OpId, source: Source, ctx: &mut Context<'_, Self>) {
        self.known.add(rumour, source);
        ctx.announce(ProtocolEvent::Learned);
        let name = Name { rumour, hops: source.hops.saturating_add(1) };
        let mut copies = 0;
        for link in self.views.active.iter().filter(|link| link.node != source.from) {
            if link.is_eager {
                copies += 1;
                ctx.send(link.node, Message::Gossip(name));
            } else {
                ctx.send(link.node, Message::IHave(vec![name]));
            }
        }
        ctx.indicate(RumourState::Removed { rumour, copies });
    }

    /// A copy of a rumour. The link that brings it first belongs to the tree, and others do not.
    pub(super) fn on_gossip(&mut self, from: NodeId, copy: Name, ctx: &mut Context<'_, Self>) {
        let Name { rumour, hops } = copy;
        let Some(source) = self.known.source(rumour).filter(|_| !ctx.mutant("PT1")) else {
            let announcers = self.missing.remove(&rumour).unwrap_or_default();
            if !announcers.is_empty() {
                ctx.cancel_timer(Timer::Missing(rumour));
            }
            if let Some(link) = self.views.link_mut(from) {
                link.is_eager = true;
            }
            ctx.indicate(RumourState::Learned { rumour, round: hops });
            self.learn(rumour, Source { from, hops }, ctx);
            self.shorten(from, hops, &announcers, ctx);
            return;
        };
        ctx.announce(ProtocolEvent::Redundant { bytes: RUMOUR_BYTES.into() });
        // The network may duplicate a message, which says nothing against the link.
        if ctx.config().push == Push::Tree && source.from != from {
            self.prune(from, ctx);
        }
    }

    /// Takes a link out of the tree.
    fn prune(&mut self, node: NodeId, ctx: &mut Context<'_, Self>) {
        if let Some(link) = self.views.link_mut(node) {
            link.is_eager = false;
            ctx.send(node, Message::Prune);
        }
    }

    pub(super) fn on_prune(&mut self, from: NodeId) {
        if let Some(link) = self.views.link_mut(from) {
            link.is_eager = false;
        }
    }

    /// Optimisation (section 3.8): a neighbour announced the rumour that came from `from`, and is nearer
    /// to its origin by the threshold. The two change places.
    fn shorten(
        &mut self,
        from: NodeId,
        hops: u32,
        announcers: &[Announcer],
        ctx: &mut Context<'_, Self>,
    ) {
        if ctx.config().push == Push::Eager {
            return;
        }
        let threshold = ctx.config().threshold;
        let is_nearer = |it: &&Announcer| it.hops.saturating_add(threshold) <= hops;
        let nearer = announcers.iter().filter(is_nearer).min_by_key(|it| it.hops);
        let link = nearer.and_then(|nearer| self.views.link_mut(nearer.node));
        if let Some(link) = link.filter(|link| link.node != from) {
            link.is_eager = true;
            ctx.announce(TREE_SHORTENED.reached());
            ctx.send(link.node, Message::Graft(None));
            self.prune(from, ctx);
        }
    }

    /// A node has these rumours. What is missing may still come along the tree.
    pub(super) fn on_names(&mut self, node: NodeId, names: &[Name], ctx: &mut Context<'_, Self>) {
        for Name { rumour, hops } in names.iter().copied() {
            if self.known.source(rumour).is_some() || ctx.mutant("PT6") {
                continue;
            }
            let announcers = self.missing.entry(rumour).or_insert_with(|| {
                ctx.set_timer(Timer::Missing(rumour), ctx.config().graft_after);
                Vec::new()
            });
            if announcers.iter().all(|known| known.node != node) {
                announcers.push(Announcer { node, hops });
            }
        }
    }

    /// A rumour did not come in time: asks the next node that has it, neighbours first. Any other node
    /// becomes a neighbour before it is asked.
    pub(super) fn graft(&mut self, rumour: OpId, ctx: &mut Context<'_, Self>) {
        let Some(announcers) = self.missing.get_mut(&rumour) else { return };
        let is_neighbour = |it: &Announcer| self.views.is_neighbour(it.node);
        let place = announcers.iter().position(is_neighbour).unwrap_or(0);
        if announcers.is_empty() {
            self.missing.remove(&rumour);
            return;
        }
        let Announcer { node, .. } = announcers[place];
        announcers[place..].rotate_left(1);
        ctx.set_timer(Timer::Missing(rumour), ctx.config().graft_again);
        if let Some(link) = self.views.link_mut(node) {
            link.is_eager = true;
            ctx.announce(GRAFTED.reached());
            ctx.send(node, Message::Graft(Some(rumour)));
        } else if !self.views.has_asked(node) {
            ctx.announce(PARTS_JOINED.reached());
            self.ask(node, true, ctx);
        }
    }

    pub(super) fn on_graft(
        &mut self,
        from: NodeId,
        rumour: Option<OpId>,
        ctx: &mut Context<'_, Self>,
    ) {
        if let Some(link) = self.views.link_mut(from) {
            link.is_eager = true;
        }
        if let Some(name) = rumour.and_then(|rumour| self.known.name(rumour)) {
            ctx.send(from, Message::Gossip(name));
            ctx.indicate(RumourState::Removed { rumour: name.rumour, copies: 1 });
        }
    }

    /// Sends some names to a random node outside the active view. Parts of the overlay that lost all links
    /// to each other have full views and never notice; the papers leave that open. A node that lacks one
    /// of these rumours, and gets its name from no neighbour, asks for a link.
    pub(super) fn announce_to_contact(&mut self, ctx: &mut Context<'_, Self>) {
        let count = u64::from(self.known.len());
        let others = ctx.cluster().n - 1;
        let Some(contact) = other(others, ctx).filter(|node| !self.views.is_neighbour(*node))
        else {
            return;
        };
        let places = (0..NAMES_FOR_CONTACT).map(|_| ctx.random().below(count));
        let mut names: Vec<Name> = places.filter_map(|place| self.known.name_at(place)).collect();
        names.order_by_key(|name| name.rumour);
        names.dedup();
        if !names.is_empty() {
            ctx.send(contact, Message::IHave(names));
        }
    }
}
