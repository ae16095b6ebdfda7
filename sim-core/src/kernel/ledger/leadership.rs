//! Leader election metrics: elections, leaders and time without a leader.

use super::timeline::Timeline;
use crate::results::outcome::Measure;
use crate::values::id::{NodeId, NodeSet};
use crate::values::time::{Duration, Time};

/// A fault that may stall the leader. Only its replacement shows that it did.
#[derive(Clone, Copy)]
struct Impairment {
    fault: usize,
    term: u64,
    /// The start of the fault, or the last answer if that is later.
    silent_since: Time,
}

/// Terms and leaders, as far as they were announced.
#[derive(Clone, Default)]
pub(super) struct Leadership {
    /// The term that each node leads, up to the last one that ever led.
    leading: Vec<Option<u64>>,
    led_since: Option<Time>,
    /// When somebody first knew of a quorum behind it.
    pub(super) first_quorum: Option<Time>,
    /// Whether a leader that restarts fills its own vacancy, without a new term.
    pub(super) resumes: bool,
    /// When the first leader was lost, and its term.
    lost: Option<(Time, u64)>,
    /// How long it took until a later term had a leader.
    failover: Option<Duration>,
    /// When the latest leader was lost, and its term, until a later term has one.
    vacant: Option<(Time, u64)>,
    impairment: Option<Impairment>,
    /// The longest such vacancy that is over.
    longest_vacancy: Option<Duration>,
    /// The highest term that had a leader.
    last_led: Option<u64>,
    /// How often a later term got a leader after the start-up.
    changes: u64,
    /// How long two nodes have led at once, and since when they do so again.
    pub(super) shared: (Duration, Option<Time>),
    pub(super) elections: u64,
    pub(super) leaders: u64,
    pub(super) highest_term: u64,
}

impl Leadership {
    /// The node that leads the highest term.
    pub(super) fn leader(&self) -> Option<NodeId> {
        let leading = self
            .leading
            .iter()
            .zip(0..)
            .filter_map(|(term, node)| term.map(|term| (term, NodeId(node))));
        leading.max_by_key(|(term, _)| *term).map(|(_, node)| node)
    }

    /// Whether the node leads some term.
    pub(super) fn leads(&self, node: NodeId) -> bool {
        self.leading.get(node.index()).is_some_and(Option::is_some)
    }

    /// Somebody leads, stands or follows in a term.
    fn reached(&mut self, term: u64) {
        self.highest_term = self.highest_term.max(term);
    }

    /// The node leads a term.
    pub(super) fn lead(&mut self, now: Time, node: NodeId, term: u64, has_started: bool) {
        self.leaders += 1;
        if self.impairment.is_some_and(|it| term > it.term) {
            self.lose_impaired();
        }
        self.changes += u64::from(has_started && self.last_led.is_some_and(|last| term > last));
        self.last_led = self.last_led.max(Some(term));
        self.reached(term);
        if self.leading.len() <= node.index() {
            self.leading.resize(node.index() + 1, None);
        }
        self.leading[node.index()] = Some(term);
        // An elected leader has a quorum, also if its protocol does not announce that.
        if self.elections > 0 {
            self.first_quorum.get_or_insert(now);
        }
        let succeeds = |old: u64| term > old || self.resumes && term == old;
        if let Some((lost, old)) = self.lost
            && succeeds(old)
        {
            self.failover.get_or_insert(now.since(lost));
        }
        if let Some((since, _)) = self.vacant.take_if(|(_, old)| succeeds(*old)) {
            self.longest_vacancy = self.longest_vacancy.max(Some(now.since(since)));
        }
    }

    /// The node stands or follows in a term. If it was the leader, that is a loss even without a fault.
    pub(super) fn step_down(&mut self, now: Time, node: NodeId, term: u64) {
        self.reached(term);
        if self.leads(node) {
            if self.impairment.is_some_and(|it| self.leading[node.index()] == Some(it.term)) {
                self.lose_impaired();
            }
            self.vacate(now, node);
            self.follow(node);
        }
    }

    /// A node that still claims a term which has a successor leaves no vacancy.
    fn vacate(&mut self, now: Time, node: NodeId) {
        if let Some(term) = self.leading[node.index()]
            && Some(term) == self.last_led
        {
            self.vacant.get_or_insert((now, term));
        }
    }

    /// The node leads no more, if it did.
    pub(super) fn follow(&mut self, node: NodeId) {
        self.leading.get_mut(node.index()).and_then(Option::take);
    }

    /// The nodes that lead some term.
    pub(super) fn claimants(&self) -> impl Iterator<Item = NodeId> {
        self.leading.iter().zip(0..).filter_map(|(term, node)| term.map(|_| NodeId(node)))
    }

    /// One of them reaches a majority from now on.
    pub(super) fn open(&mut self, now: Time) {
        self.led_since.get_or_insert(now);
    }

    /// The leader is about to be crashed or cut off.
    pub(super) fn lose(&mut self, now: Time, node: NodeId) {
        if let Some(Some(term)) = self.leading.get(node.index()).copied() {
            self.lost.get_or_insert((now, term));
            self.vacate(now, node);
        }
    }

    pub(super) fn impair(&mut self, now: Time, fault: usize, nodes: &NodeSet) {
        if let Some(leader) = self.leader().filter(|leader| nodes.contains(*leader))
            && let Some(term) = self.leading[leader.index()]
            && Some(term) == self.last_led
        {
            self.impairment = Some(Impairment { fault, term, silent_since: now });
        }
    }

    pub(super) fn relieve(&mut self, fault: usize) {
        self.impairment.take_if(|it| it.fault == fault);
    }

    /// A client got a new answer, so the leader had not stalled.
    pub(super) const fn served(&mut self, now: Time) {
        if let Some(impairment) = &mut self.impairment {
            impairment.silent_since = now;
        }
    }

    fn lose_impaired(&mut self) {
        if let Some(Impairment { term, silent_since, .. }) = self.impairment.take() {
            self.lost.get_or_insert((silent_since, term));
            self.vacant.get_or_insert((silent_since, term));
        }
    }

    /// The leader that was cut off is back, and nobody took its place: nothing was lost.
    pub(super) fn regain(&mut self) {
        if let Some((_, term)) = self.lost
            && self.failover.is_none()
            && self.leading.contains(&Some(term))
        {
            self.lost = None;
        }
        self.vacant.take_if(|(_, term)| self.leading.contains(&Some(*term)));
    }

    /// Writes down how long somebody led, if anybody did up to now.
    pub(super) fn close(&mut self, now: Time, timeline: &mut Timeline) {
        if let Some(since) = self.led_since.take() {
            timeline.led(since, now);
        }
    }

    /// The longest time without a leader, over all losses of one.
    pub(super) fn worst_failover(&self, end: Time) -> Measure {
        match self.vacant.map(|(since, _)| end.since(since)) {
            Some(open) if Some(open) > self.longest_vacancy => {
                Measure::Censored(open.as_millis_f64())
            }
            _ => {
                self.longest_vacancy.map_or(Measure::None, |it| Measure::Value(it.as_millis_f64()))
            }
        }
    }

    pub(super) fn changes(&self) -> Measure {
        self.last_led.map_or(Measure::None, |_| Measure::Value(self.changes as f64))
    }

    /// How long there was no leader after the first was lost.
    pub(super) fn failover(&self, end: Time) -> Measure {
        match (self.failover, self.lost) {
            (Some(span), _) => Measure::Value(span.as_millis_f64()),
            (None, Some((lost, _))) => Measure::Censored(end.since(lost).as_millis_f64()),
            (None, None) => Measure::None,
        }
    }
}
