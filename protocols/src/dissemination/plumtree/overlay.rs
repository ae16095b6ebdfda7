//! HyParView: the overlay, in which each node knows a few neighbours and some nodes to replace them.
//!
//! Leitão, Pereira and Rodrigues, "HyParView: a membership protocol for reliable gossip-based
//! broadcast" (DSN 2007). Its links are connections of TCP, which notice a failure and lose
//! nothing. Here a link has a number and heartbeats instead, and both ends agree on it by a request and
//! its answer, so that active views are symmetric.

use sim_core::id::NodeId;
use sim_core::protocol::Context;
use sim_core::protocol_event::ProtocolEvent;
use sim_core::rng::Random as _;
use sim_core::time::Time;

use super::Plumtree;
use super::marks::{NEIGHBOUR_FAILED, NEIGHBOUR_REFUSED};
use super::message::{LinkNumber, Message};
use super::views::{Link, Request, pick, sample};

/// How many heartbeats a request may wait for its answer: less than two would not leave it a whole
/// period.
const REQUEST_HEARTBEATS: u32 = 2;

/// A random node among the first so many others.
pub(super) fn other(count: u32, ctx: &mut Context<'_, Plumtree>) -> Option<NodeId> {
    let me = ctx.me().0;
    let other = ctx.random().below(count.into()) as u32;
    (count > 0).then_some(NodeId(other + u32::from(other >= me)))
}

impl Plumtree {
    fn has_room(&self, ctx: &Context<'_, Self>) -> bool {
        self.views.active.len() < ctx.config().active_view as usize
    }

    fn remember(&mut self, node: NodeId, given: &[NodeId], ctx: &mut Context<'_, Self>) {
        let most = ctx.config().passive_view;
        if node != ctx.me() {
            self.views.remember(node, most, given, ctx.random());
        }
    }

    /// Random contacts outside the views, as from a directory: at most so many. At the start of a run it is
    /// one that joined before.
    fn contacts(&self, room: usize, ctx: &mut Context<'_, Self>) -> Vec<NodeId> {
        let is_start = ctx.elapsed().since(Time::ZERO) <= ctx.config().heartbeat;
        let (count, room) = match is_start {
            true => (ctx.me().0, room.min(1)),
            false => (ctx.cluster().n - 1, room),
        };
        let mut contacts = Vec::new();
        for _ in 0..room {
            let is_new = |node: &NodeId| {
                !(self.views.is_neighbour(*node)
                    || self.views.has_asked(*node)
                    || contacts.contains(node))
            };
            contacts.extend(other(count, ctx).filter(is_new));
        }
        contacts
    }

    fn request(
        &mut self,
        node: NodeId,
        high_priority: bool,
        ctx: &mut Context<'_, Self>,
    ) -> LinkNumber {
        let number = ctx.random().next_u64();
        self.views.requests.push(Request { node, number, high_priority, age: 0 });
        number
    }

    /// Asks a node to be a neighbour.
    pub(super) fn ask(&mut self, node: NodeId, high_priority: bool, ctx: &mut Context<'_, Self>) {
        let link = self.request(node, high_priority, ctx);
        ctx.send(node, Message::Neighbour { link, high_priority });
    }

    /// A new node wants a neighbour: it gets this one, and walks find others for it.
    pub(super) fn on_join(&mut self, from: NodeId, link: LinkNumber, ctx: &mut Context<'_, Self>) {
        self.accept(from, link, ctx);
        let hops = ctx.config().active_walk;
        for neighbour in self.views.neighbours().filter(|neighbour| *neighbour != from) {
            ctx.send(neighbour, Message::ForwardJoin { node: from, hops });
        }
    }

    /// A walk for a new node comes by, or ends here.
    pub(super) fn on_forward_join(
        &mut self,
        from: NodeId,
        node: NodeId,
        hops: u32,
        ctx: &mut Context<'_, Self>,
    ) {
        let others = self.views.neighbours().filter(|other| ![from, node].contains(other));
        let next = pick(others, ctx.random()).filter(|_| hops > 0);
        if let Some(next) = next {
            if hops == ctx.config().passive_walk {
                self.remember(node, &[], ctx);
            }
            ctx.send(next, Message::ForwardJoin { node, hops: hops - 1 });
        } else if node != ctx.me() && !self.views.is_neighbour(node) && !self.views.has_asked(node)
        {
            if ctx.mutant("PT3") {
                let number = ctx.random().next_u64();
                return self.connect(node, number, ctx);
            }
            self.ask(node, true, ctx);
        }
    }

    pub(super) fn on_neighbour(
        &mut self,
        from: NodeId,
        link: LinkNumber,
        high_priority: bool,
        ctx: &mut Context<'_, Self>,
    ) {
        // Of two requests that cross, that of the lower node counts.
        if self.views.has_asked(from) && ctx.me() < from {
            return;
        }
        if high_priority || self.has_room(ctx) || self.views.is_neighbour(from) {
            self.accept(from, link, ctx);
        } else {
            ctx.announce(NEIGHBOUR_REFUSED.reached());
            ctx.send(from, Message::Refuse(link));
        }
    }

    fn accept(&mut self, from: NodeId, link: LinkNumber, ctx: &mut Context<'_, Self>) {
        ctx.send(from, Message::Accept(link));
        if self.views.link(from).is_none_or(|known| known.number != link) {
            self.connect(from, link, ctx);
        }
    }

    /// The other end has the link. The request may have been given up before.
    pub(super) fn on_accept(
        &mut self,
        from: NodeId,
        link: LinkNumber,
        ctx: &mut Context<'_, Self>,
    ) {
        let is_it = |request: &Request| (request.node, request.number) == (from, link);
        let high_priority =
            self.views.requests.iter().any(|request| is_it(request) && request.high_priority);
        self.views.requests.retain(|request| !is_it(request));
        match self.views.link(from) {
            Some(known) if known.number == link => {}
            None if high_priority || self.has_room(ctx) => self.connect(from, link, ctx),
            _ => ctx.send(from, Message::Disconnect(link)),
        }
    }

    pub(super) fn on_refuse(&mut self, from: NodeId, link: LinkNumber) {
        self.views.requests.retain(|request| (request.node, request.number) != (from, link));
    }

    pub(super) fn on_disconnect(
        &mut self,
        from: NodeId,
        link: LinkNumber,
        ctx: &mut Context<'_, Self>,
    ) {
        self.on_refuse(from, link);
        if self.views.cut(from, link) {
            self.remember(from, &[], ctx);
        }
    }

    /// Takes a neighbour, and drops a random one if there is no room.
    fn connect(&mut self, node: NodeId, number: LinkNumber, ctx: &mut Context<'_, Self>) {
        self.views.requests.retain(|request| request.node != node);
        self.views.forget(node);
        self.views.active.retain(|link| link.node != node);
        if !self.has_room(ctx) && !ctx.mutant("PT4") {
            let place = ctx.random().below(self.views.active.len() as u64) as usize;
            let dropped = self.views.active.remove(place);
            ctx.send(dropped.node, Message::Disconnect(dropped.number));
            self.remember(dropped.node, &[], ctx);
        }
        let link = Link::new(node, number);
        self.send_heartbeat(&link, ctx);
        self.views.active.push(link);
    }

    /// Sends a heartbeat, with the names that the neighbour has not confirmed.
    fn send_heartbeat(&self, link: &Link, ctx: &mut Context<'_, Self>) {
        let names = self.known.names_after(link.confirmed);
        let Link { node, number, confirmed, heard, .. } = *link;
        ctx.send(node, Message::Heartbeat { link: number, confirmed, names, heard });
    }

    /// Replaces neighbours that fell silent, and sends heartbeats to the others.
    pub(super) fn check_neighbours(&mut self, ctx: &mut Context<'_, Self>) {
        self.views.active.iter_mut().for_each(|link| link.missed += 1);
        let most = ctx.config().missed_heartbeats;
        let has_failed = |link: &Link| link.missed > most;
        if !ctx.mutant("PT5") {
            for link in self.views.active.extract_if(.., |link| has_failed(link)) {
                ctx.announce(NEIGHBOUR_FAILED.reached());
                ctx.announce(ProtocolEvent::Suspected { node: link.node });
                for announcers in self.missing.values_mut() {
                    announcers.retain(|announcer| announcer.node != link.node);
                }
            }
        }
        self.views.requests.iter_mut().for_each(|request| request.age += 1);
        let is_overdue = |request: &Request| request.age >= REQUEST_HEARTBEATS;
        while let Some(place) = self.views.requests.iter().position(is_overdue) {
            let failed = self.views.requests.remove(place);
            self.views.forget(failed.node);
        }
        self.fill(ctx);
        for link in &self.views.active {
            self.send_heartbeat(link, ctx);
        }
    }

    /// Asks nodes of the passive view to be neighbours, as many as there is room for.
    ///
    /// A node must get a neighbour if it has less than half of what it may have; in the paper, if it has
    /// none. Else two nodes that have only each other would stay apart from the rest, whose views are full.
    /// Such a node also asks contacts, since most of the nodes in its passive view may have failed with its
    /// neighbours. A node with empty views joins through a contact.
    fn fill(&mut self, ctx: &mut Context<'_, Self>) {
        let most = ctx.config().active_view as usize;
        let taken = self.views.active.len() + self.views.requests.len();
        let (room, mut high_priority) = (most.saturating_sub(taken), 2 * taken < most);
        let views = &self.views;
        let known = views.passive.iter().copied().filter(|node| !views.has_asked(*node));
        let count = if high_priority { room.div_ceil(2) } else { room };
        let mut candidates = sample(known, count, ctx.random());
        let mut joins = taken == 0 && candidates.is_empty();
        if high_priority || candidates.is_empty() {
            candidates.extend(self.contacts(room - candidates.len(), ctx));
        }
        for node in candidates {
            if std::mem::take(&mut joins) {
                let link = self.request(node, true, ctx);
                ctx.send(node, Message::Join(link));
            } else if !self.views.has_asked(node) {
                self.ask(node, high_priority, ctx);
            }
            high_priority = false;
        }
    }

    /// Begins a shuffle with a random neighbour.
    pub(super) fn shuffle(&mut self, ctx: &mut Context<'_, Self>) {
        let Some(to) = pick(self.views.neighbours(), ctx.random()) else { return };
        let (active, passive) = (ctx.config().shuffle_active, ctx.config().shuffle_passive);
        let others = self.views.neighbours().filter(|node| *node != to);
        let mut nodes = sample(others, active as usize, ctx.random());
        let candidates = self.views.passive.iter().copied();
        nodes.extend(sample(candidates, passive as usize, ctx.random()));
        self.views.shuffled.clone_from(&nodes);
        let (origin, hops) = (ctx.me(), ctx.config().active_walk);
        ctx.send(to, Message::Shuffle { origin, nodes, hops });
    }

    /// A shuffle comes by, or ends here with an exchange.
    pub(super) fn on_shuffle(
        &mut self,
        from: NodeId,
        origin: NodeId,
        nodes: Vec<NodeId>,
        hops: u32,
        ctx: &mut Context<'_, Self>,
    ) {
        let others = self.views.neighbours().filter(|other| ![from, origin].contains(other));
        let next = pick(others, ctx.random()).filter(|_| hops > 1);
        if let Some(next) = next {
            ctx.send(next, Message::Shuffle { origin, nodes, hops: hops - 1 });
        } else if origin != ctx.me() {
            let known = self.views.passive.iter().copied().filter(|node| *node != origin);
            let answer = sample(known, nodes.len() + 1, ctx.random());
            self.take_in(&nodes, &answer, ctx);
            self.remember(origin, &answer, ctx);
            ctx.send(origin, Message::ShuffleReply(answer));
        }
    }

    /// Remembers nodes that a shuffle named, in the place of those that were named in exchange.
    pub(super) fn take_in(
        &mut self,
        nodes: &[NodeId],
        given: &[NodeId],
        ctx: &mut Context<'_, Self>,
    ) {
        for node in nodes {
            self.remember(*node, given, ctx);
        }
    }
}
