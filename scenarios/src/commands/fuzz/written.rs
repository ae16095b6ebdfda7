//! The test of a scenario as it is written, which comes before its search.
//!
//! A search counts only violations within the fault model, and draws its own faults. It would so pass over the faults
//! and the limits that the user has named.

use std::sync::atomic::{AtomicBool, Ordering};

use sim_core::progress::Probe;

use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::base::status::Status;
use crate::base::terminal::Terminal;
use crate::commands::machines::search as machines;
use crate::load::scenario::{self, Scenario};
use crate::output::answer::Summary;
use crate::output::screen::{self, Screen};
use crate::runs::plan::Plan;
use crate::runs::sweep::RunResult;
use crate::runs::watch::watched;
use crate::search::Watch;
use crate::search::shrink::{Failure, expected_at};
use crate::study::Study;
use crate::study::run::{Observer, Runner};

/// A test that has not passed.
pub(super) struct Unmet {
    pub(super) status: Status,
    pub(super) runs: u64,
    pub(super) sentence: String,
    pub(super) screen: Screen,
    /// Whether a search could add to it: the smallest case of its violation, or a failure in place of a doubt.
    pub(super) is_worth_a_search: bool,
}

/// Whether a scenario names faults, or expects more than a pass or a failure.
pub(super) fn is_tested(scenario: &Scenario) -> bool {
    // The search of real programs has the written faults in each of its runs.
    if scenario.points[0].simulation.programs().is_some() {
        return machines::is_swept(&scenario.points[0]);
    }
    scenario.points.iter().any(|point| !point.simulation.setup().faults.is_empty())
        || scenario.expectations.iter().any(|it| !it.claim.is_of_pass() && !it.claim.is_failure())
}

/// Judges a scenario as `test` does, within the time of the search.
pub(super) fn unmet(
    scenario: &Scenario,
    edits: &Edits,
    jobs: usize,
    watch: &Watch<'_>,
    terminal: &Terminal,
) -> Result<Option<Unmet>, Error> {
    if !is_tested(scenario) {
        return Ok(None);
    }
    // A plan takes the points of its scenario, which the search still needs.
    let (mut again, _) = scenario::reopen(&[scenario.recorded()], edits, false)?;
    crate::commands::machines::admit(&again[0].points)?;
    // An expected failure is still excused. But a search is how a user tries its fix, so it may be gone.
    again[0].expectations.retain(|it| !it.claim.is_failure());
    let study = Study::of_scenario(Plan::new(again, None)?);

    let stopped = AtomicBool::new(watch.is_stopped());
    let look = |_: &[Probe]| stopped.store(watch.is_stopped(), Ordering::Relaxed);
    let runner = Runner { stopped: &stopped, ..Runner::new(jobs, terminal) };
    let mut violations = Violations { scenario, has_any: false };
    let runs = watched(1, &stopped, &look, |_| study.run(&runner, &mut violations))?;

    let findings = &study.judge(&runs).findings[0];
    // The search is undecided too if it is stopped before its first run, and says why.
    if findings.status <= Status::Interrupted {
        return Ok(None);
    }
    let summary = Summary::of(findings);
    Ok(Some(Unmet {
        status: findings.status,
        runs: findings.runs(),
        screen: screen::sweep::of_test(findings, &summary),
        sentence: summary.text,
        is_worth_a_search: violations.has_any || findings.status == Status::Undecided,
    }))
}

/// Looks for a run that a search would count as a finding.
struct Violations<'a> {
    scenario: &'a Scenario,
    has_any: bool,
}

impl Observer for Violations<'_> {
    fn see(&mut self, RunResult { point, outcome, .. }: &RunResult) -> Result<(), Error> {
        let Scenario { points, expectations, .. } = self.scenario;
        self.has_any |= Failure::of(outcome).is_some_and(|failure| failure.assumptions_held);
        for breach in &outcome.breaches {
            let expected = expected_at(expectations, *point, &points[*point]);
            self.has_any |= expected.iter().any(|name| name == breach.property);
        }
        Ok(())
    }
}
