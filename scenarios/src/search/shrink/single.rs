//! Replaces a drawn load by its requests and random loss by its drops, so that each can be left out alone.

use records::guard::shielded;
use serde_json::{Value as Json, json};
use sim_core::detail::{Cause, Detail, Lost};
use sim_core::fault::FaultKind;
use sim_core::time::{Duration, Time};

use super::ddmin::minimise;
use super::document::{below, with, without};
use super::schedule::{entries, scheduled};
use super::{Allow, Shrinker};
use crate::load::data::DRAWN;

/// The most requests or drops that are written out for a try.
const MOST_TRIED: usize = 600;

/// The most that stay written out. A longer list explains less than its rate, and each item takes further tries.
const MOST_KEPT: usize = 12;

impl Shrinker<'_> {
    pub(super) fn list_requests(&mut self) {
        let Some(point) = self.build(&self.best.document) else { return };
        if !point.entry.about.is_service
            || !point.simulation.workload().operations.is_empty()
            || self.best.operations < 2
        {
            return;
        }
        let operations = point.simulation.operations(self.best.seed);
        let base = without(&self.best.document, &DRAWN.map(|key| below("workload", key)));
        let list = |kept: &[Json]| with(&base, &below("workload", "operations"), json!(kept));
        self.try_list(operations.iter().map(|it| json!(it)).collect(), &list);
    }

    pub(super) fn list_drops(&mut self) {
        let Some(point) = self.build(&self.best.document) else { return };
        let is_random = |fault: &Json| {
            fault["kind"] == FaultKind::BurstLoss.name()
                || fault["kind"] == FaultKind::Loss.name() && fault["probability"] != "100%"
        };
        let (random, others): (Vec<_>, Vec<_>) =
            entries(&self.best.document).into_iter().partition(is_random);
        let setup = point.simulation.setup();
        if random.is_empty() && setup.network.loss.is_never() {
            return;
        }
        let Ok((_, trace)) = shielded(|| point.simulation.trace(self.best.seed)) else { return };
        let mut drops = Vec::new();
        for step in trace.steps.iter().filter(|step| {
            matches!(
                step.detail,
                Detail::Lost(
                    Lost::Message(Cause::Loss) | Lost::OfClient(.., Cause::Loss) | Lost::Segment(_)
                )
            )
        }) {
            // `tolerated` keeps a run from being vacuous when a fix has moved the message.
            let mut drop = json!({
                "kind": FaultKind::Loss.name(), "probability": "100%", "tolerated": true,
                "at": step.at.since(Time::ZERO), "for": Duration::from_micros(1),
            });
            for (key, node) in
                step.ends.iter().flat_map(|ends| [("from", ends.from), ("to", ends.to)])
            {
                if setup.cluster().contains(node) {
                    drop[key] = json!([node]);
                }
            }
            drops.extend((step.at <= self.best.failed_at).then_some(drop));
        }
        let mut base = self.best.document.clone();
        if !setup.network.loss.is_never() {
            base = without(&base, [&below("network", "loss")]);
        }
        self.try_list(drops, &|kept| scheduled(&base, [&others, kept].concat()));
    }

    /// Takes the document with the fewest of these items, if they are few.
    fn try_list(&mut self, items: Vec<Json>, document: &dyn Fn(&[Json]) -> Json) {
        let before = self.best.clone();
        if !(1..=MOST_TRIED).contains(&items.len())
            || self.try_all(&[document(&items)], Allow::Any).is_none()
        {
            return;
        }
        let kept = minimise(items, &mut |lists| {
            // An empty list would select the drawn load again.
            if lists[0].is_empty() {
                return None;
            }
            self.try_on(&Vec::from_iter(lists.iter().map(|it| document(it))), Allow::Any, 0)
        });
        if kept.len() > MOST_KEPT {
            self.best = before;
        }
    }
}
