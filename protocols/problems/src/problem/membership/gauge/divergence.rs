//! Divergence of the views: how many pairs of members have unequal views, and for how long.
//!
//! A view is the set of nodes that one holds for present, itself included. Sets are told apart by
//! the exclusive or of a random word for each node, so that equal views are counted and not pairs
//! compared, and a change of one view costs the same however many nodes there are.

use sim_core::gauge::CurvePoint;
use sim_core::history::{Entry, Event};
use sim_core::id::{Cluster, NodeId};
use sim_core::map::{NodeMap, SortedMap};
use sim_core::rng::{Stream, Streams};
use sim_core::time::Time;

use super::super::super::measures::point;
use super::super::standing::Standings;
use super::super::{Indication, Request};
use super::CURVES;

/// The curve of a run has at most so many points.
const POINTS: usize = 200;

/// What the divergence came to.
pub(super) struct Total {
    pub(super) area_ms: f64,
    pub(super) diverged_ms: f64,
    pub(super) points: Vec<CurvePoint>,
}

/// Follows the views.
pub(super) struct Divergence {
    words: Vec<u64>,
    /// The others that each node sees as present, as a word, whether it is a member or not.
    others: Vec<u64>,
    /// The view of each member, as a word; that of a node that is none is missing.
    views: NodeMap<u64>,
    /// How many members share each view.
    sharers: SortedMap<u64, u64>,
    /// How many pairs of members share a view.
    equal: u64,
    /// A view that is not counted yet: one instant often brings many changes of one node.
    pending: Option<(NodeId, Option<u64>)>,
    /// The unequal share from each time on at which it changed.
    steps: Vec<(Time, f64)>,
}

impl Divergence {
    pub(super) fn new(cluster: Cluster) -> Self {
        use sim_core::rng::Random as _;

        // The same words in every run: they only tell sets apart.
        let key = Streams::new(0).key(Stream::Application);
        let words = cluster.nodes().map(|node| key.member(node.0.into()).next_u64());
        let words: Vec<u64> = words.collect();
        Self {
            others: vec![0; words.len()],
            words,
            views: Default::default(),
            sharers: Default::default(),
            equal: 0,
            pending: None,
            steps: vec![(Time::ZERO, 0.0)],
        }
    }

    fn word(&self, node: NodeId) -> u64 {
        self.words.get(node.index()).copied().unwrap_or(0)
    }

    /// Looks at an entry that `standings` have seen; `has_turned` is what they said of it.
    pub(super) fn observe(
        &mut self,
        entry: &Entry<Request, Indication>,
        standings: &Standings,
        has_turned: bool,
    ) {
        let word = match entry.event {
            Event::Booted
            | Event::Crashed
            | Event::Indicated { indication: Indication::Left, .. } => None,
            Event::Corrupted | Event::Indicated { indication: Indication::Joined { .. }, .. } => {
                Some(0)
            }
            Event::Indicated { indication: Indication::Changed { member, .. }, .. } => {
                Some(if has_turned && member != entry.node { self.word(member) } else { 0 })
            }
            _ => return,
        };
        if let Some(others) = self.others.get_mut(entry.node.index()) {
            *others = word.map_or(0, |word| *others ^ word);
        }
        let is_member = standings.of(entry.node).is_some_and(|standing| standing.is_member());
        let others = self.others.get(entry.node.index()).copied().unwrap_or(0);
        let view = is_member.then(|| self.word(entry.node) ^ others);
        let is_same_instant = self.steps.last().is_some_and(|(at, _)| *at == entry.at);
        if !is_same_instant || self.pending.is_some_and(|(node, _)| node != entry.node) {
            self.count_pending();
        }
        if is_same_instant {
            self.pending = Some((entry.node, view));
            return;
        }
        self.replace(entry.node, view);
        let share = self.unequal();
        if self.steps.last().is_none_or(|(_, last)| *last != share) {
            self.steps.push((entry.at, share));
        }
    }

    fn count_pending(&mut self) {
        if let Some((node, view)) = self.pending.take() {
            self.replace(node, view);
            let last = self.steps.len() - 1;
            self.steps[last].1 = self.unequal();
        }
    }

    fn replace(&mut self, node: NodeId, view: Option<u64>) {
        let before = match view {
            Some(view) => self.views.insert(node, view),
            None => self.views.remove(&node),
        };
        if before == view {
            return;
        }
        if let Some(before) = before
            && let Some(count) = self.sharers.get_mut(&before)
        {
            *count -= 1;
            self.equal -= *count;
            if *count == 0 {
                self.sharers.remove(&before);
            }
        }
        if let Some(view) = view {
            let count = self.sharers.entry(view).or_default();
            self.equal += *count;
            *count += 1;
        }
    }

    /// The share of unequal pairs.
    fn unequal(&self) -> f64 {
        let members = self.views.len() as u64;
        let all = members * members.saturating_sub(1) / 2;
        if all == 0 { 0.0 } else { (all - self.equal) as f64 / all as f64 }
    }

    /// Sums up until the end.
    pub(super) fn close(&mut self, end: Time) -> Total {
        self.count_pending();
        let ends = self.steps[1..].iter().map(|(at, _)| *at).chain([end]);
        let spans = self.steps.iter().zip(ends).map(|(&(at, share), until)| (at, until, share));
        let spans: Vec<(Time, Time, f64)> = spans.collect();
        let span_ms = |(at, until, _): &(Time, Time, f64)| until.since(*at).as_millis_f64();
        Total {
            area_ms: spans.iter().map(|span| span_ms(span) * span.2).sum(),
            diverged_ms: spans.iter().filter(|span| span.2 > 0.0).map(span_ms).sum(),
            points: points(&spans, end),
        }
    }
}

/// The mean over each of [`POINTS`] slices of the run, drawn in its middle.
fn points(spans: &[(Time, Time, f64)], end: Time) -> Vec<CurvePoint> {
    let slice = end.as_millis_f64() / POINTS as f64;
    if slice == 0.0 {
        return Vec::new();
    }
    let mut areas = [0.0; POINTS];
    for (from, until, share) in spans.iter().filter(|span| span.2 > 0.0) {
        let (from, until) = (from.as_millis_f64(), until.as_millis_f64());
        let first = (from / slice) as usize;
        for (place, area) in areas.iter_mut().enumerate().skip(first) {
            let (left, right) = (place as f64 * slice, (place + 1) as f64 * slice);
            if left >= until {
                break;
            }
            *area += share * (until.min(right) - from.max(left)).max(0.0);
        }
    }
    let middle = |place: usize| (place as f64 + 0.5) * slice;
    let areas = areas.iter().enumerate();
    areas.map(|(place, area)| point(&CURVES[0], middle(place), area / slice)).collect()
}
