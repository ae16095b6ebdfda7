//! The status of runs that a sweep has stored.
//!
//! Its exit code does not tell: `--no-fail` changes that, and a side of a comparison may be a part of a sweep. So the
//! status is read from the verdicts of the runs, and from what the manifest says of each expectation.

use std::fs;
use std::path::Path;

use reports::row::Point;
use serde_json::Value as Json;
use sim_core::outcome::Verdict;

use crate::base::status::Status;
use crate::findings::evaluate::Answer;
use crate::runs::results::MANIFEST;

pub(crate) struct StoredSweep {
    /// Null for the tables of other programs.
    manifest: Json,
}

fn items(list: &Json) -> &[Json] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn number(point: &Point) -> Option<usize> {
    point.id.strip_prefix('p')?.parse().ok()
}

impl StoredSweep {
    pub(crate) fn read(folder: &Path) -> Self {
        let bytes = fs::read(folder.join(MANIFEST)).unwrap_or_default();
        Self { manifest: serde_json::from_slice(&bytes).unwrap_or_default() }
    }

    /// The status of one point of its `runs.csv`.
    pub(crate) fn status(&self, point: &Point) -> Status {
        let failed = point.runs.iter().filter(|run| run.verdict != Verdict::Inconclusive);
        let of_runs = Status::of_all(failed.clone().map(|run| Status::of_verdict(run.verdict)));

        let status = match self.answer(point) {
            _ if of_runs >= Status::Panicked => of_runs,
            Some(Answer::Broken(_)) => of_runs.max(Status::Missed),
            Some(answer) => answer.status(),
            // Nothing is known to be expected, so every run is to pass.
            None if 2 * failed.count() < point.runs.len() => of_runs.max(Status::Undecided),
            None => of_runs,
        };
        let is_complete = self.manifest["complete"] != false;
        if is_complete { status } else { status.max(Status::Interrupted) }
    }

    /// Whether requests piled up at a point; earlier releases did not store that.
    pub(crate) fn is_overloaded(&self, point: &Point) -> Option<bool> {
        self.manifest["points"][number(point)?]["overloaded"].as_bool()
    }

    /// The worst answer of the expectations at a point, if they were evaluated.
    fn answer(&self, point: &Point) -> Option<Answer> {
        let (mut place, mut scenarios) =
            (number(point)?, items(&self.manifest["scenarios"]).iter());
        let scenario = loop {
            let scenario = scenarios.next()?;
            match place.checked_sub(scenario["points"].as_u64()? as usize) {
                Some(rest) => place = rest,
                None => break scenario,
            }
        };
        let expectations = items(&scenario["expectations"]);
        expectations.first()?;

        let unmet = Vec::from_iter(expectations.iter().filter(|it| it["answer"] != "holds"));
        let cells = unmet.iter().flat_map(|it| items(&it["points"]));
        let answers =
            Vec::from_iter(cells.filter(|it| it["point"] == place).map(|it| &it["answer"]));
        // An event that the use case requires is no expectation, and only the exit code shows that it is missing.
        let is_untested =
            unmet.is_empty() && self.manifest["exit_code"] == Status::Undecided.code();

        Some(if answers.iter().any(|answer| *answer == "broken") {
            Answer::Broken(Status::Missed.code())
        } else if is_untested || answers.iter().any(|answer| *answer != "holds") {
            Answer::Open
        } else {
            Answer::Holds
        })
    }
}
