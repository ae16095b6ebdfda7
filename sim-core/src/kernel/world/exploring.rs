//! Runs in which a list says what happens next, and not the clock.
//!
//! Events come in the order in which they were caused, and timers fire when nothing else is left to do.
//! Every departure from that is a choice: a link from one node to another is slow, so that what it carries
//! waits; a message overtakes another or is lost; a node crashes; a client asks. With enough of them every
//! order is reached that the protocol's assumptions on clocks and delays allow (delay-bounded scheduling:
//! Emmi, Qadeer and Rakamarić 2011). Times count only by their order: without such assumptions a message
//! takes no time, and with each timer that fires all others are due. The schedule of faults has no part
//! in it.

use super::{Attempt, Caused, Occurrence, World, instance_of};
use crate::checking::checker::{Class, End};
use crate::environment::fault::Loss;
use crate::interface::erased::{Subject, TimerId};
use crate::kernel::node::Output;
use crate::results::detail::Detail;
use crate::results::exploration::{Bounds, Position};
use crate::results::injected::{Effect, Injected};
use crate::results::trace::{Ends, EventKind, StepKind};
use crate::values::digest::Digest;
use crate::values::id::{InstanceId, NodeId, NodeSet};
use crate::values::order::Order as _;
use crate::values::time::{Duration, Time};

type Link = (NodeId, InstanceId);

/// An event that waits.
#[derive(Clone, Copy)]
struct Waiting {
    /// When the clock would have it come, and since when it waits.
    at: Time,
    since: Time,
    caused: Caused,
}

/// What is chosen by hand.
#[derive(Default)]
pub(super) struct Exploration {
    waiting: Vec<Waiting>,
    /// The slow links: the sender, and the instance that receives.
    slow: Vec<Link>,
    /// The clients' timeouts.
    retries: Vec<Attempt>,
    /// What the run had of everything that is bounded.
    used: Bounds,
}

/// What may happen next.
#[derive(Clone, Copy)]
enum Next {
    /// The event at this place among those that wait, and whether it overtakes another.
    Event(usize, bool),
    /// From now on a link is slow.
    Delay(Link),
    /// It is so no longer.
    Release(Link),
    /// The message at this place is lost.
    Loss(usize),
    Timer(InstanceId, TimerId, Time),
    /// The client at this place repeats its request.
    Retry(usize),
    Crash(NodeId),
    Restart(NodeId),
}

impl World<'_> {
    /// Follows an order of choices, and says how many there are after it.
    pub(super) fn explore(mut self, order: &[u16], bounds: Bounds) -> Position {
        self.begin_by_hand();
        for place in order {
            let next = self.candidates(bounds).get(usize::from(*place)).copied();
            next.into_iter().for_each(|next| self.take(next));
        }
        let choices = match self.breaches.is_empty() {
            true => self.candidates(bounds).len() as u16,
            false => 0,
        };
        let (state, has_digests) = self.state();
        Position { choices, state, has_digests, violation: self.violated() }
    }

    /// The words of an order of choices, as a scenario has them.
    pub(super) fn words_of(mut self, order: &[u16], bounds: Bounds) -> Vec<String> {
        self.begin_by_hand();
        let mut words = Vec::new();
        for place in order {
            let candidates = self.candidates(bounds);
            let Some(next) = candidates.get(usize::from(*place)) else { break };
            words.push(self.words(*next));
            self.take(*next);
        }
        words
    }

    /// Lets happen what the scenario's `order` says. An event that cannot happen is passed over.
    pub(super) fn follow(&mut self, order: &[String]) {
        self.begin_by_hand();
        for words in order {
            let candidates = self.candidates(Bounds::NONE);
            let next = candidates.into_iter().find(|next| self.words(*next) == *words);
            next.into_iter().for_each(|next| self.take(next));
            if !self.breaches.is_empty() {
                break;
            }
        }
        if self.violated().is_none() {
            self.limit_hit = Some("order");
        }
        // What still waits is under way.
        let exploration = self.exploration.take().unwrap_or_default();
        for Waiting { at, caused, .. } in exploration.waiting {
            self.queue.deliver(at.max(self.now), caused);
        }
    }

    fn begin_by_hand(&mut self) {
        self.exploration = Some(Exploration::default());
        self.link(EventKind::Start, None);
        for instance in 0..self.nodes.len() {
            self.boot(InstanceId(instance as u32));
        }
        self.gather();
    }

    /// Takes what waits out of the queue. What a node says to itself arrives at once.
    fn gather(&mut self) {
        loop {
            let now = self.now;
            let (deliveries, deadlines) = self.queue.take_all();
            let exploration = self.exploration.get_or_insert_default();
            exploration.retries.extend(deadlines);
            let events = deliveries.into_iter().filter(|(_, it)| !it.occurrence.is_of_schedule());
            let waiting = events.map(|(at, caused)| Waiting { at, since: now, caused });
            exploration.waiting.extend(waiting);
            let nodes = &self.nodes;
            let to_itself = exploration.waiting.iter().position(|it| match it.caused.occurrence {
                Occurrence::Arrive { from, to, .. } => nodes[to.index()].identity == from,
                _ => false,
            });
            let Some(place) = to_itself else { break };
            let caused = exploration.waiting.remove(place).caused;
            self.bring_about(caused);
        }
        // A handler always draws the same numbers, so that they are no part of the state.
        self.nodes.iter_mut().for_each(|node| node.drawn = 0);
    }

    fn bring_about(&mut self, caused: Caused) {
        self.event += 1;
        self.queue.deliver(self.now, caused);
        let place = self.queue.next_delivery().expect("it was scheduled just now");
        if self.traced {
            self.link_to(crate::kernel::queue::Popped::Delivery(place));
        }
        self.happen(place);
    }

    fn chosen_by_hand(&mut self) -> &mut Exploration {
        self.exploration.get_or_insert_default()
    }

    fn next_event(&mut self, kind: EventKind, node: Option<NodeId>) {
        self.event += 1;
        self.link(kind, node);
    }

    /// Counts one more of what is bounded.
    fn count(&mut self, bounded: fn(&mut Bounds) -> &mut u32) {
        let used = &mut self.chosen_by_hand().used;
        *bounded(used) += 1;
        used.total += 1;
    }

    fn take(&mut self, next: Next) {
        match next {
            Next::Event(place, overtakes) => {
                if overtakes {
                    self.count(|used| &mut used.reorders);
                }
                let Waiting { at, since, caused } = self.chosen_by_hand().waiting.remove(place);
                if let Occurrence::Due { .. } = caused.occurrence {
                    self.count(|used| &mut used.requests);
                    // Later than all answers before it, or checkers would take them for concurrent.
                    self.now = self.now + Duration::from_nanos(1);
                }
                let is_message = matches!(caused.occurrence, Occurrence::Arrive { .. });
                let earliest = if self.is_untimed() || is_message { since } else { at };
                self.now = self.now.max(earliest);
                self.bring_about(caused);
            }
            Next::Delay(link) => {
                self.count(|used| &mut used.delays);
                self.chosen_by_hand().slow.push(link);
            }
            Next::Release(link) => self.chosen_by_hand().slow.retain(|slow| *slow != link),
            Next::Loss(place) => {
                let Waiting { caused, .. } = self.chosen_by_hand().waiting.remove(place);
                self.count(|used| &mut used.losses);
                if let Occurrence::Arrive { from, to, message } = caused.occurrence {
                    let to = self.nodes[to.index()].identity;
                    self.next_event(EventKind::Arrival, Some(to));
                    self.lose(Ends { from, to, sent: caused.cause }, message);
                }
            }
            Next::Timer(instance, timer, at) => {
                self.count(|used| &mut used.timeouts);
                self.now = match self.is_untimed() {
                    true => self.next_tick(at),
                    false => self.now.max(at),
                };
                self.next_event(EventKind::Timer, Some(self.nodes[instance.index()].identity));
                self.queue.cancel_timer(&(instance, timer));
                if let Some(every) = self.period(instance, timer) {
                    self.arm(instance, timer, every);
                }
                self.fire(instance, timer);
            }
            Next::Retry(place) => {
                let attempt = self.chosen_by_hand().retries.remove(place);
                self.count(|used| &mut used.timeouts);
                self.next_event(EventKind::Patience, None);
                self.cause = attempt.cause;
                self.lose_patience(attempt);
            }
            Next::Crash(node) => {
                self.count(|used| &mut used.crashes);
                self.next_event(EventKind::Strike, Some(node));
                self.step(StepKind::Fault, None, || {
                    Detail::Fault(Injected::on("crash", Effect::Down, NodeSet::from_iter([node])))
                });
                self.take_down(&NodeSet::from_iter([node]), Loss::Nothing, None);
            }
            Next::Restart(node) => {
                self.next_event(EventKind::Churn, Some(node));
                self.restart(instance_of(node));
            }
        }
        self.gather();
    }

    /// Whether the protocol's safety rests on no clock and no delay.
    const fn is_untimed(&self) -> bool {
        let safety = &self.contract.safety;
        safety.synchrony.is_none() && safety.clock_drift.is_none()
    }

    /// The time at which a timer fires that is due at `at`: a multiple of a span that no timer exceeds,
    /// so that orders which differ in nothing else have the same times.
    fn next_tick(&self, at: Time) -> Time {
        let tick = self.longest_timer.as_nanos().max(1).next_power_of_two();
        Time::from_nanos((self.now.max(at).as_nanos() / tick + 1) * tick)
    }

    /// The link that an event comes by: of a message, or from a disk to its node.
    fn link_of(&self, occurrence: &Occurrence) -> Option<Link> {
        match *occurrence {
            Occurrence::Arrive { from, to, .. } => Some((from, to)),
            Occurrence::Synced { instance, .. } => {
                Some((self.nodes[instance.index()].identity, instance))
            }
            _ => None,
        }
    }

    /// What may happen next, within these bounds.
    fn candidates(&mut self, bounds: Bounds) -> Vec<Next> {
        let exploration = self.exploration.take().unwrap_or_default();
        let mut found = Vec::new();
        let waiting = || exploration.waiting.iter().enumerate();
        let is_request = |it: &Waiting| matches!(it.caused.occurrence, Occurrence::Due { .. });
        let links: Vec<_> = waiting().map(|(_, it)| self.link_of(&it.caused.occurrence)).collect();
        let is_slow = |place: usize| links[place].is_some_and(|it| exploration.slow.contains(&it));
        let first = waiting().find(|(place, it)| !is_request(it) && !is_slow(*place));
        let node = first.map(|(_, it)| self.concerned(&it.caused.occurrence));
        // What happens at another node may as well come later.
        let matters = |other: NodeId| node.is_none_or(|node| node == other);
        let used = &exploration.used;
        if let Some((place, it)) = first {
            found.push(Next::Event(place, false));
            if let Some(link) = links[place] {
                if bounds.allows(used, |it| it.delays) {
                    found.push(Next::Delay(link));
                }
                let next = (place + 1..links.len()).find(|other| links[*other] == Some(link));
                let is_message = matches!(it.caused.occurrence, Occurrence::Arrive { .. });
                if is_message && bounds.allows(used, |it| it.reorders) {
                    found.extend(next.map(|next| Next::Event(next, true)));
                }
                if is_message && bounds.allows(used, |it| it.losses) {
                    found.push(Next::Loss(place));
                }
            }
        } else {
            if bounds.allows(used, |it| it.timeouts) {
                found.extend(self.due_timers(&exploration));
                let waits = |it: &Attempt| self.clients.attempts(it.op) == Some(it.attempt);
                let retries = exploration.retries.iter().enumerate();
                found.extend(
                    retries.filter(|(_, it)| waits(it)).map(|(place, _)| Next::Retry(place)),
                );
            }
            found.extend(exploration.slow.iter().map(|link| Next::Release(*link)));
            let down = self.common.cluster.nodes().filter(|it| !self.nodes[it.index()].is_up());
            found.extend(down.map(Next::Restart));
        }
        if bounds.allows(used, |it| it.requests) {
            let asks = waiting()
                .filter(|(_, it)| is_request(it) && matters(self.concerned(&it.caused.occurrence)));
            found.extend(asks.map(|(place, _)| Next::Event(place, false)));
        }
        if bounds.allows(used, |it| it.crashes) {
            let up = self.common.cluster.nodes().filter(|it| self.nodes[it.index()].is_up());
            found.extend(up.filter(|it| matters(*it)).map(Next::Crash));
        }
        self.exploration = Some(exploration);
        found
    }

    /// The timers that may fire before anything that waits is later than the protocol assumes.
    fn due_timers(&self, exploration: &Exploration) -> Vec<Next> {
        let safety = self.contract.safety;
        let mut timers: Vec<(Time, InstanceId, TimerId)> =
            self.queue.timers().map(|(at, (instance, timer))| (at, instance, timer)).collect();
        timers.order();
        let mut limit = Time::from_nanos(u64::MAX);
        if !self.is_untimed() {
            let late = |at: Time| {
                let drift = safety.clock_drift.map_or(0, |ratio| ratio.of(at.as_nanos()));
                at.checked_add(Duration::from_nanos(drift)).unwrap_or(at)
            };
            limit = timers.iter().map(|(at, ..)| late(*at)).min().unwrap_or(limit);
            if let Some(delay) = safety.synchrony {
                let due = exploration.waiting.iter().filter_map(|it| match it.caused.occurrence {
                    Occurrence::Arrive { .. } => it.since.checked_add(delay),
                    _ => None,
                });
                limit = due.min().unwrap_or(limit).min(limit);
            }
        }
        let due = timers.into_iter().filter(|(at, ..)| *at <= limit);
        due.map(|(at, instance, timer)| Next::Timer(instance, timer, at)).collect()
    }

    /// Whom an event concerns.
    fn concerned(&self, occurrence: &Occurrence) -> NodeId {
        match *occurrence {
            Occurrence::Arrive { to: instance, .. }
            | Occurrence::Synced { instance, .. }
            | Occurrence::Worked { instance, .. } => self.nodes[instance.index()].identity,
            Occurrence::Due { client } if self.facts.clients_on_network => {
                self.common.cluster.node_of(client)
            }
            Occurrence::Due { client } => NodeId(client.0 % self.common.cluster.n),
            Occurrence::Redirected { op, .. } => self.clients.node(op),
            Occurrence::Carried { letter } => self.letters.get(letter).summary().0,
            _ => NodeId(0),
        }
    }

    /// What tells an event from others at the same node.
    fn identity(&mut self, occurrence: &Occurrence) -> u64 {
        match *occurrence {
            Occurrence::Arrive { from, message, .. } => {
                Digest::of(&(from, self.protocol.messages().digest(message)))
            }
            Occurrence::Due { client } => Digest::of(&("asks", client)),
            Occurrence::Redirected { op, .. } => Digest::of(&("turns", op)),
            Occurrence::Carried { letter } => Digest::of(&self.letters.get(letter).summary()),
            Occurrence::Synced { .. } => 1,
            _ => 2,
        }
    }

    /// A choice as the `order` of a scenario has it.
    fn words(&self, next: Next) -> String {
        let own = |instance: InstanceId| self.nodes[instance.index()].identity;
        let link = |(from, to): Link| match own(to) {
            to if to == from => format!("the disk of {to}"),
            to => format!("{from} to {to}"),
        };
        let waiting = |place: usize| {
            let exploration =
                self.exploration.as_ref().expect("a choice comes from an exploration");
            exploration.waiting[place].caused.occurrence
        };
        match next {
            Next::Event(place, overtakes) => {
                let words = match waiting(place) {
                    Occurrence::Arrive { from, to, message } => {
                        format!("{from} to {}: {}", own(to), self.facts.messages[message.kind()])
                    }
                    Occurrence::Synced { instance, .. } => format!("{} has synced", own(instance)),
                    Occurrence::Worked { instance, .. } => format!("{} has worked", own(instance)),
                    Occurrence::Due { client } => format!("{client} asks"),
                    Occurrence::Redirected { op, .. } => {
                        format!("{} turns to {}", op.client, self.clients.node(op))
                    }
                    Occurrence::Carried { letter } => {
                        let (to, op, is_request) = self.letters.get(letter).summary();
                        format!("{} {op} to {to}", if is_request { "request" } else { "answer" })
                    }
                    _ => String::new(),
                };
                if overtakes { words + " overtakes" } else { words }
            }
            Next::Loss(place) => self.words(Next::Event(place, false)) + " is lost",
            Next::Delay(slow) => format!("{} is slow", link(slow)),
            Next::Release(slow) => format!("{} goes on", link(slow)),
            Next::Timer(instance, timer, _) => {
                format!(
                    "{}: {}",
                    own(instance),
                    Detail::of(
                        Subject::Timer(timer),
                        self.protocol.describe(Subject::Timer(timer), true).0
                    )
                )
            }
            Next::Retry(place) => {
                let exploration = self.exploration.as_ref();
                let op = exploration.map(|it| it.retries[place].op).expect("a choice has a place");
                format!("{} repeats {op}", op.client)
            }
            Next::Crash(node) => format!("{node} crashes"),
            Next::Restart(node) => format!("{node} restarts"),
        }
    }

    /// A digest of the state: nodes, disks, timers, messages under way, requests, and what checkers saw;
    /// and whether every node has one.
    fn state(&mut self) -> (u64, bool) {
        let exploration = self.exploration.take().unwrap_or_default();
        let (mut state, mut has_digests) = (Digest::default(), true);
        state.word(Digest::of(&exploration.used));
        for instance in (0..self.nodes.len() as u32).map(InstanceId) {
            let node = &self.nodes[instance.index()];
            state.word(node.is_up().into());
            if node.is_up() {
                let digest = self.protocol.digest(instance);
                has_digests &= digest.is_some();
                state.word(digest.unwrap_or(self.event));
            }
            let protocol = &mut *self.protocol;
            for (is_durable, record) in node.disk.records() {
                let record = record.map_or(0, |record| protocol.record_digest(instance, record));
                state.pair(is_durable.into(), record);
            }
            for (mark, output) in &node.output {
                let left = mark.0.saturating_sub(node.disk.safe().0);
                let said = match *output {
                    Output::Send { to, message, .. } => {
                        Digest::of(&(to, protocol.messages().digest(message)))
                    }
                    Output::Indicate { answers, slot } => {
                        protocol.describe(Subject::Indication(answers, slot), false).1
                    }
                };
                state.pair(left, said);
            }
        }
        // The order of what waits matters for each node by itself.
        let mut by_node = vec![Digest::default(); self.nodes.len()];
        for it in &exploration.waiting {
            let occurrence = &it.caused.occurrence;
            let link = self.link_of(occurrence);
            let is_slow = link.is_some_and(|link| exploration.slow.contains(&link));
            let (node, id) = (self.concerned(occurrence), self.identity(occurrence));
            by_node[node.index()].pair(id, is_slow.into());
        }
        by_node.iter().for_each(|node| state.word(node.value()));
        let mut waits: u64 = 0;
        for link in &exploration.slow {
            waits = waits.wrapping_add(Digest::of(&(link.0, link.1.0)));
        }
        let timers: Vec<_> = self.queue.timers().collect();
        for (_, (instance, timer)) in timers {
            let name = self.protocol.describe(Subject::Timer(timer), false).1;
            waits = waits.wrapping_add(Digest::of(&("timer", instance.0, name)));
        }
        for attempt in &exploration.retries {
            if self.clients.attempts(attempt.op) == Some(attempt.attempt) {
                waits =
                    waits.wrapping_add(Digest::of(&(attempt.op, self.clients.node(attempt.op))));
            }
        }
        state.pair(waits, self.protocol.application().digest());
        state.word(self.protocol.memory_digest());
        self.exploration = Some(exploration);
        (state.value(), has_digests)
    }

    /// The first violation of safety within the protocol's assumptions, with what checkers say at the end.
    fn violated(&mut self) -> Option<(String, String)> {
        if self.breaches.is_empty() {
            let end = End {
                at: self.now,
                gst: None,
                patience: Duration::from_nanos(u64::MAX),
                cluster: self.common.cluster,
                core: NodeSet::EMPTY,
            };
            self.protocol.application().conclude(&end, &mut self.findings);
            self.findings.retain(|(class, _)| *class == Class::Safety);
            self.keep_findings();
        }
        let found =
            self.breaches.iter().find(|it| it.class == Class::Safety && it.assumptions_held);
        found.map(|breach| (breach.property.to_owned(), breach.witness.clone()))
    }
}
