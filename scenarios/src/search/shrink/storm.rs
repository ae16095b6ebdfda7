//! Shortens a case whose operations are listed, such as a storm of machines.
//!
//! It has dozens of faults and hundreds of operations, too many to try each, and its failure may be noticed only at its
//! end. But most of it comes after the cause or long before it.

use serde_json::{Value as Json, json};
use sim_core::time::Duration;

use super::ddmin::minimise;
use super::schedule::{entries, scheduled};
use super::{Allow, Shrinker};
use crate::base::key;

/// The keys that say when a fault or an operation can begin. The first that it has counts.
const STARTS: [&str; 2] = ["since", "at"];

/// Cuts are placed to within this part of the storm.
const PARTS: u64 = 16;

fn time_at(table: &Json, key: &str) -> Option<Duration> {
    table[key].as_str()?.parse().ok()
}

fn start_of(table: &Json) -> Option<Duration> {
    STARTS.iter().find_map(|key| time_at(table, key))
}

fn operations(document: &Json) -> Vec<Json> {
    key::OPERATIONS.at(document).as_array().cloned().unwrap_or_default()
}

fn with_operations(document: &Json, operations: &[Json]) -> Json {
    let mut changed = document.clone();
    *key::OPERATIONS.slot(&mut changed) = json!(operations);
    changed
}

impl Shrinker<'_> {
    pub(super) fn has_listed_operations(&self) -> bool {
        !operations(&self.best.document).is_empty()
    }

    /// The number of faults that the scenario has written.
    fn written_faults(&self) -> usize {
        self.rules.fixed.iter().filter(|path| path.starts_with("fault[")).count()
    }

    /// When the first and the last of the operations and the drawn faults begin.
    fn extent(&self) -> Option<[Duration; 2]> {
        let mut tables = operations(&self.best.document);
        tables.extend(entries(&self.best.document).into_iter().skip(self.written_faults()));
        let times = Vec::from_iter(tables.iter().filter_map(start_of));
        Some([*times.iter().min()?, *times.iter().max()?])
    }

    /// The best case with only what begins from `from` to `to`, moved to begin at `first`.
    fn part(&self, [from, to]: [Duration; 2], first: Duration) -> Option<Json> {
        let cut = |tables: Vec<Json>| {
            let mut kept = tables;
            kept.retain(|table| start_of(table).is_none_or(|start| (from..=to).contains(&start)));
            for table in kept.iter_mut().filter(|table| start_of(table).is_some()) {
                for key in ["since", "at", "until"] {
                    if let Some(time) = time_at(table, key) {
                        table[key] = json!(time.saturating_sub(from) + first);
                    }
                }
            }
            kept
        };
        let mut faults = entries(&self.best.document);
        let drawn = faults.split_off(self.written_faults().min(faults.len()));
        faults.extend(cut(drawn));

        let operations = cut(operations(&self.best.document));
        let document = scheduled(&self.best.document, faults);
        (!operations.is_empty()).then(|| with_operations(&document, &operations))
    }

    /// Leaves out the end. The run stays the same until there, so a bisection finds where its cause lies.
    pub(super) fn cut_tail(&mut self) {
        let Some([first, last]) = self.extent() else { return };
        let (mut passes, mut fails) =
            (first, last.min(self.best.failed_at.since(Default::default())));
        let step = Duration::from_nanos(last.saturating_sub(first).as_nanos() / PARTS);

        let mut end = fails;
        loop {
            let candidate = self.part([first, end], first);
            match self.try_on(candidate.as_slice(), Allow::Any, 0) {
                Some(_) => fails = end,
                None => passes = end,
            }
            if fails.saturating_sub(passes) <= step || self.is_spent() {
                return;
            }
            end = passes + Duration::from_nanos(fails.saturating_sub(passes).as_nanos() / 2);
        }
    }

    /// Leaves out the beginning. That changes the run, so each cut is tried on several seeds.
    pub(super) fn cut_head(&mut self) {
        let Some([first, last]) = self.extent() else { return };
        let span = last.saturating_sub(first).as_nanos();
        let mut candidates = Vec::new();
        for kept in [span / 8, span / 4, span / 2] {
            let from = Duration::from_nanos((last.as_nanos() - kept) / 1_000 * 1_000).max(first);
            candidates.extend(self.part([from, Duration::LONGEST], first).filter(|_| from > first));
        }
        self.try_all(&candidates, Allow::Any);
    }

    /// Leaves out faults under the one seed that fails. Other seeds would multiply the runs that pass.
    pub(super) fn thin_faults(&mut self) {
        let base = self.best.document.clone();
        let mut written = entries(&base);
        let drawn = written.split_off(self.written_faults().min(written.len()));
        minimise(drawn, &mut |lists| {
            let with = |kept: &Vec<Json>| scheduled(&base, [&written[..], kept].concat());
            self.try_on(&Vec::from_iter(lists.iter().map(with)), Allow::Any, 0)
        });
    }

    /// The same for operations.
    pub(super) fn thin_operations(&mut self) {
        let base = self.best.document.clone();
        minimise(operations(&base), &mut |lists| {
            // An empty list would select the drawn load again.
            if lists[0].is_empty() {
                return None;
            }
            let candidates = Vec::from_iter(lists.iter().map(|kept| with_operations(&base, kept)));
            self.try_on(&candidates, Allow::Any, 0)
        });
    }
}
