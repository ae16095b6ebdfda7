//! Checkers of replicated data.

use sim_core::checker::{Checker, Witness};
use sim_core::history::{self, Event};
use sim_core::id::{NodeId, NodeSet};
use sim_core::map::SortedMap;
use sim_core::obligations::Obligations;
use sim_core::time::Time;

use super::meaning::{ExpectedText, Meaning};
use super::{Dot, Indication, Request, Updated, Value, VersionVector};

pub(super) type Entry = history::Entry<Request, Indication>;

/// The update that an entry tells of, if it does.
pub(super) fn update(entry: &Entry) -> Option<&Updated> {
    match &entry.event {
        Event::Indicated { indication: Indication::Updated(updated), .. } => Some(updated),
        _ => None,
    }
}

/// What an entry shows, if it shows anything.
pub(super) fn view(entry: &Entry) -> Option<(&VersionVector, &Value)> {
    match &entry.event {
        Event::Indicated { indication: Indication::View { seen, value }, .. } => {
            Some((seen, value))
        }
        _ => None,
    }
}

/// Keeps who showed what first, for every set of updates.
#[derive(Default)]
pub(super) struct StrongConvergence {
    shown: SortedMap<VersionVector, (NodeId, Time, Value)>,
}

impl Checker<Request, Indication> for StrongConvergence {
    fn observe(&mut self, entry: &Entry) -> Option<Witness> {
        let (seen, value) = view(entry)?;
        let Some((node, at, before)) = self.shown.get(seen) else {
            self.shown.insert(seen.clone(), (entry.node, entry.at, value.clone()));
            return None;
        };
        (!before.is_same(value)).then(|| {
            format!(
                "after the same updates, {node} showed {before} at {at} s and {} shows {value} \
                 at {} s",
                entry.node, entry.at
            )
        })
    }
}

/// Knows all updates, and what they mean.
#[derive(Default)]
pub(super) struct Meaningful {
    meaning: Meaning,
    /// What each node has to show of a text.
    texts: SortedMap<NodeId, ExpectedText>,
}

impl Checker<Request, Indication> for Meaningful {
    fn observe(&mut self, entry: &Entry) -> Option<Witness> {
        if let Some(updated) = update(entry) {
            return self.meaning.add(updated).err();
        }
        let (seen, value) = view(entry)?;
        if let Some(dot) = seen.last_dots().find(|dot| self.meaning.update(*dot).is_none()) {
            return Some(format!(
                "{} has seen update {} of {}, which no node made",
                entry.node, dot.sequence, dot.node
            ));
        }
        if let Value::Text(text) = value
            && self.texts.entry(entry.node).or_default().is_shown(&self.meaning, seen, text)
        {
            return None;
        }
        let error = self.meaning.error(seen, value)?;
        Some(format!("having seen {seen:?}, {} {error}", entry.node))
    }
}

/// Knows what the makers of updates had seen, and what each node has seen in its present life.
#[derive(Default)]
pub(super) struct Causality {
    meaning: Meaning,
    seen: SortedMap<NodeId, VersionVector>,
}

impl Checker<Request, Indication> for Causality {
    fn observe(&mut self, entry: &Entry) -> Option<Witness> {
        if let Some(updated) = update(entry) {
            // What is wrong with the update itself is told by its meaning.
            let is_sound = self.meaning.add(updated).is_ok();
            let before = Dot { sequence: updated.dot.sequence - 1, ..updated.dot };
            return (is_sound && !updated.seen.has(before))
                .then(|| format!("{} was made without having seen {before}", updated.dot));
        }
        if let Event::Booted = entry.event {
            self.seen.remove(&entry.node);
        }
        let (seen, _) = view(entry)?;
        let before = self.seen.insert(entry.node, seen.clone()).unwrap_or_default();
        if !before.is_within(seen) {
            return Some(format!("{} had seen {before:?}, but now only {seen:?}", entry.node));
        }
        // An update's maker has seen its own earlier ones and all that it had seen then, so the
        // last ones speak for all.
        let updates = seen.last_dots().filter_map(|dot| self.meaning.update(dot));
        let orphan = updates.into_iter().find(|updated| !updated.seen.is_within(seen))?;
        let (node, dot) = (entry.node, orphan.dot);
        Some(format!(
            "{node} has seen {dot}, which depends on {:?}, but only {seen:?}",
            orphan.seen
        ))
    }
}

/// Knows when each update was made, and what each node has seen.
#[derive(Default)]
pub(super) struct Convergence {
    made: SortedMap<NodeId, Vec<Time>>,
    seen: SortedMap<NodeId, VersionVector>,
    /// When each node started last, if it has shown nothing since.
    blank: SortedMap<NodeId, Time>,
}

impl Convergence {
    /// The first update of each maker that a node of the core has not seen, and when it was made. What
    /// a node outside the core made and told nobody in it is out of reach.
    fn missing(&self, node: NodeId, core: &NodeSet) -> impl Iterator<Item = (Dot, Time)> {
        let of = |node| self.seen.get(&node).cloned().unwrap_or_default();
        let (seen, known) = (of(node), core.iter().map(of).collect::<Vec<_>>());
        self.made.iter().filter_map(move |(maker, times)| {
            let dot = seen.next(*maker);
            let is_there = core.contains(*maker) || known.iter().any(|known| known.has(dot));
            is_there.then_some((dot, *times.get(dot.sequence as usize - 1)?))
        })
    }
}

impl Checker<Request, Indication> for Convergence {
    fn observe(&mut self, entry: &Entry) -> Option<Witness> {
        if let Some(Updated { dot, .. }) = update(entry) {
            let made = self.made.entry(dot.node).or_default();
            if made.len() < dot.sequence as usize {
                made.push(entry.at);
            }
        }
        if let Some((seen, _)) = view(entry) {
            self.seen.insert(entry.node, seen.clone());
            self.blank.remove(&entry.node);
        }
        let has_shown = || self.seen.get(&entry.node).is_some_and(|seen| seen.total() > 0);
        if matches!(entry.event, Event::Booted) && has_shown() {
            self.blank.insert(entry.node, entry.at);
        }
        None
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        let (at, owing) = (obligations.now(), obligations.owing().clone());
        for node in owing.iter() {
            // What it showed before it restarted must be shown again.
            if let Some(since) = self.blank.get(&node) {
                let made = self.made.values().map(Vec::len).sum::<usize>();
                obligations.owed(node, *since, || {
                    format!(
                        "{node} restarted at {since} s and shows none of the {made} updates that were \
                         made until {at} s"
                    )
                });
                continue;
            }
            let seen = self.seen.get(&node).map_or(0, VersionVector::total);
            obligations.fulfilled(seen);
            for (dot, made) in self.missing(node, &owing) {
                obligations.owed(node, made, || {
                    format!("{dot} was made at {made} s, but {node} has not seen it at {at} s")
                });
            }
        }
        true
    }

    fn is_settled(&self, core: &NodeSet) -> bool {
        core.iter().all(|node| self.missing(node, core).next().is_none())
    }
}
