//! Which faults and drawn settings a case needs.
//!
//! That the shrinker left something in proves nothing: it may have run out of budget, or refused a default that adds
//! events. So the case is run once more without each.

use records::guard::guarded;
use sim_core::outcome::Verdict;

use super::without_fault;
use super::{Finding, Search};
use crate::load::label;
use crate::load::point::{self, Point, at};
use crate::search::shrink::Failure;

/// Each takes a run, and a longer list would explain nothing.
const MOST_FAULTS: usize = 12;

#[derive(Default)]
pub(crate) struct Necessity {
    /// The faults without which the case passes.
    pub(crate) faults: Vec<String>,
    /// The drawn settings without which it passes, as arguments.
    pub(crate) settings: Vec<String>,
    /// Its other drawn settings.
    pub(crate) other_settings: Vec<String>,
}

impl Search<'_> {
    /// `small` is the point that the saved file runs.
    pub(crate) fn necessity(&self, finding: &Finding, small: &Point) -> Necessity {
        let mut necessity = Necessity::default();
        let Some(kept) = &finding.kept else { return necessity };
        let document = small.resolved();
        let passes = |point: Option<Point>| {
            let Some(point) = point else { return false };
            let outcome = kept
                .shrunk
                .failure
                .judge(guarded(point.simulation.as_ref(), kept.shrunk.after.seed));
            // A run whose other faults now have no effect is inconclusive, but it was checked to its end.
            outcome.verdict == Verdict::Pass
                || outcome.reason == "vacuous" && Failure::of(&outcome).is_none()
        };

        let faults = &small.simulation.setup().faults;
        for (place, spec) in faults.iter().enumerate().take(MOST_FAULTS) {
            if passes(without_fault(small, place)) {
                necessity.faults.push(spec.fault.to_string());
            }
        }

        let scenario = self.swarm.base(&finding.run.case);
        for path in std::collections::BTreeSet::from_iter(&kept.drawn) {
            let own = at(scenario, path);
            let is_written = at(&kept.shrunk.after.document, path).is_some();
            let Some(drawn) = at(&document, path).filter(|drawn| is_written && Some(*drawn) != own)
            else {
                continue;
            };

            let mut without = point::settings(&document);
            let is_needed = point::apply(&[(path.clone(), own.map(point::settings))], &mut without)
                .is_ok()
                && passes(point::build("", without, Vec::new()).ok());
            let list =
                if is_needed { &mut necessity.settings } else { &mut necessity.other_settings };
            list.push(format!("{}={}", label::key(small, path), point::text(drawn)));
        }
        necessity
    }
}
