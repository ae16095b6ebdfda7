//! A run of a sweep that failed.

use sim_core::outcome::{Outcome, Verdict};

use crate::runs::plan::Plan;
use crate::runs::sweep::RunResult;
use crate::search::shrink;

/// A run that failed, as it is told at once.
pub(crate) struct Failure {
    pub(crate) run: u64,
    pub(crate) point: usize,
    pub(crate) seed: u64,
    pub(crate) verdict: Verdict,
    pub(crate) events: u64,
    pub(crate) what: String,
    pub(crate) witness: String,
    /// What it shows, if that can be shown again.
    pub(crate) shown: Option<shrink::Failure>,
}

impl Failure {
    /// The failure of a run, if it is one.
    pub(crate) fn of(made: &RunResult) -> Option<Self> {
        let Outcome { seed, verdict, events, .. } = made.outcome;
        if matches!(verdict, Verdict::Pass | Verdict::Inconclusive) {
            return None;
        }
        let unstable = verdict == Verdict::Nondeterministic;
        let breach = made.outcome.first_violation().filter(|_| !unstable);
        let what = match breach {
            Some(breach) => {
                let assumed = if breach.assumptions_held { "" } else { ", assumptions exceeded" };
                format!("{} @ {} s{assumed}", breach.property, breach.at)
            }
            None => crate::base::diagnostic::clean(&made.outcome.reason),
        };
        let witness = breach.map_or_else(String::new, |breach| breach.witness.clone());
        let shown = shrink::Failure::of(&made.outcome);
        Some(Self { run: made.run, point: made.point, seed, verdict, events, what, witness, shown })
    }

    /// Whether another run showed the same.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        (self.verdict, &self.shown) == (other.verdict, &other.shown)
    }

    /// One line on it.
    pub(crate) fn line(&self, plan: &Plan) -> String {
        let point = &plan.points[self.point];
        let label = crate::load::label::with_protocol(point, None);
        let (run, seed, verdict) = (self.run, self.seed, self.verdict);
        format!("  ✗ {verdict}  {label} seed={seed} (run {run})  {}", self.what)
    }
}
