//! What a search has tried and found, and its verdict. Each of its clients tells this one report in its own words.

use sim_core::outcome::Verdict;

use super::cases::DrawnCase;
use super::replay::Replayed;
use super::{Finding, Search, Tally};
use crate::base::status::Status;

pub(crate) struct Report {
    pub(crate) replayed: Replayed,
    pub(crate) tally: Tally,
    pub(crate) finding: Option<Finding>,
    /// Where two runs of one seed differ first.
    pub(crate) difference: Option<String>,
    /// The first case whose run was cancelled.
    pub(crate) cancelled: Option<DrawnCase>,
    pub(crate) is_interrupted: bool,
    /// Why a search without a failure is no pass.
    pub(crate) gaps: Vec<String>,
}

impl Report {
    pub(crate) fn status(&self) -> Status {
        let failing = self.replayed.failing.iter().filter(|saved| !saved.is_known);
        let verdicts = (failing.map(|saved| saved.outcome.verdict))
            .chain(self.finding.as_ref().map(|finding| finding.run.outcome.verdict))
            .chain(self.difference.as_ref().map(|_| Verdict::Nondeterministic));
        match verdicts.map(Status::of_verdict).max() {
            Some(failure) => failure,
            None if self.is_interrupted => Status::Interrupted,
            None if self.gaps.is_empty() => Status::Pass,
            None => Status::Undecided,
        }
    }
}

/// The sentence about the runs of a search that reached a limit.
pub fn undecided(undecided: u64, runs: u64) -> String {
    format!(
        "{undecided} of {runs} runs were undecided: they had too many events, or too many open operations"
    )
}

impl Search<'_> {
    fn is_ended_by_time(&self, tally: &Tally) -> bool {
        self.watch.is_time_up() && self.goes_on(tally)
    }

    /// Says so if a test passes with only a part of its budget.
    pub(super) fn note_of_time(&self, report: &Report) -> Option<String> {
        let (runs, share) = (report.tally.runs, report.tally.progress());
        let has_budget = self.request.test.is_some() && self.request.budget.cases != u64::MAX;
        (has_budget && report.status() == Status::Pass && self.is_ended_by_time(&report.tally))
            .then(|| {
                format!("--max-time ended the search after {runs} runs, at {share} % of its budget")
            })
    }

    pub(super) fn gaps(
        &self,
        Report { tally, replayed, is_interrupted, .. }: &Report,
    ) -> Vec<String> {
        let (runs, is_time_up) = (tally.runs, self.is_ended_by_time(tally));
        let (is_test, missing) = (self.request.test.is_some(), self.missing_kinds(tally));
        let known = tally.known.values().chain(tally.skipped.values()).sum::<u64>();
        let [succeeded, made] = tally.calm_operations;

        let mut gaps = Vec::new();
        if *is_interrupted {
            gaps.push(format!("it was interrupted after {runs} runs"));
        } else if is_time_up && (runs == 0 || !missing.is_empty()) {
            let rest = if runs == 0 {
                String::new()
            } else {
                format!(", before it had covered {}", missing.join(", "))
            };
            gaps.push(format!("--max-time ended it after {runs} runs{rest}"));
        } else if runs == 0 && replayed.count == 0 {
            gaps.push("it made no run".to_owned());
        }
        if !is_test && !replayed.invalid.is_empty() {
            gaps.push("a saved case could not be run".to_owned());
        }
        if runs == 0 {
            return gaps;
        }

        if is_test && known == runs {
            gaps.push("no run was without a known failure".to_owned());
        }
        if is_test && tally.undecided * 2 > runs {
            gaps.push(undecided(tally.undecided, runs));
        }
        if !is_test && tally.within_model == 0 {
            gaps.push(format!("none of {runs} runs was within the fault model"));
        }
        if let Some(property) = tally.beyond_limit {
            gaps.push(format!(
                "drawn faults violated {property} by more than your limit accepts; {property}=holds finds such a run"
            ));
        }
        if is_test && 2 * succeeded * self.request.scenario.points[0].nodes_per_server() < made {
            gaps.push(format!(
                "without any fault, only {succeeded} of {made} operations succeeded; if the cluster was not ready, raise \
                 `start_up`, and if standbys reject requests, set all_serve=false"
            ));
        }
        if !self.has_own_processes() {
            return gaps;
        }

        let is_calm = self.request.test.as_ref().is_some_and(|test| test.kinds == Some(&[]))
            && !self.swarm.has_written_faults();
        if !is_calm && tally.reached().values().all(|runs| *runs == 0) {
            gaps.push(format!("no fault reached the programs in {runs} runs; make more"));
        }
        for goal in tally.evidence.goals.values().filter(|goal| !goal.is_reached) {
            gaps.push(format!("in {runs} runs, {}", goal.if_missed));
        }
        gaps
    }

    /// The main kinds of fault that it draws, and has not covered yet.
    pub(super) fn missing_kinds(&self, tally: &Tally) -> Vec<&'static str> {
        let mut kinds = self.swarm.main_kinds();
        kinds.retain(|kind| !tally.has_covered(kind));
        kinds
    }
}
