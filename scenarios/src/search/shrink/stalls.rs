//! Leaves out the places at which threads need not stall. With few places each stalls more often, which helps all later passes.

use records::guard::counted;
use serde_json::{Value as Json, json};

use super::ddmin::minimise;
use super::document::{below, without};
use super::{Allow, Shrinker};
use crate::base::key;

/// A longer list is only halved. A failure that needs no stall, but its timing, would cost a run for each place.
const FEW_PLACES: usize = 8;

fn with_places(document: &Json, places: &[String]) -> Json {
    if places.is_empty() {
        return without(document, [&below("protocol", key::name(key::STALLS.path))]);
    }
    let mut changed = document.clone();
    *key::STALLS.slot(&mut changed) = json!(places);
    changed
}

impl Shrinker<'_> {
    /// Those at which threads stall in the best case.
    fn places_of_stalls(&self) -> Option<Vec<String>> {
        let point = self.build(&self.best.document)?;
        self.probe.watch(|| counted(point.simulation.as_ref(), self.best.seed))?;
        Some(point.simulation.programs()?.last_evidence().stalled.into_iter().collect())
    }

    pub(super) fn thin_stalls(&mut self) {
        let base = self.best.document.clone();
        let is_written = self.rules.fixed.iter().any(|path| path == key::STALLS.path);
        if key::STALLS.at(&base).is_null() || is_written {
            return;
        }
        if self.try_all(&[with_places(&base, &[])], Allow::Any).is_some() {
            return;
        }

        while let Some(places) = self.places_of_stalls().filter(|all| !all.is_empty()) {
            if places.len() <= FEW_PLACES {
                self.try_on(&[with_places(&base, &places)], Allow::Any, 0);
                minimise(places, &mut |lists| {
                    let candidates = Vec::from_iter(lists.iter().map(|it| with_places(&base, it)));
                    self.try_all(&candidates, Allow::Any)
                });
                return;
            }

            // Each half changes the timing in its own way, so a second cut gives the race another chance.
            let (first, second) = places.split_at(places.len() / 2);
            let [even, odd] =
                [0, 1].map(|skip| Vec::from_iter(places.iter().skip(skip).step_by(2).cloned()));
            let halves = [first, second, &even, &odd].map(|half| with_places(&base, half));
            // A halving that succeeds is free. There are few, and they would leave nothing for the faults.
            let work = self.work;
            if self.try_on(&halves, Allow::Any, 0).is_none() {
                return;
            }
            self.work = work;
        }
    }
}
