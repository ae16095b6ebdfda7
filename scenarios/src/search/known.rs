//! Failures that a test has marked as known, by a text of their message or their story.

use records::guard::shielded;
use records::secrets;
use sim_core::outcome::Outcome;

use super::Search;
use crate::load::point::Point;
use crate::search::shrink::Failure;

impl<'a> Search<'a> {
    /// The text by which the failure of this run is known.
    pub(super) fn known(&self, point: &Point, outcome: &Outcome) -> Option<&'a str> {
        let texts = self.request.test.as_ref()?.known;
        if texts.is_empty() || Failure::of(outcome).is_none() {
            return None;
        }
        // What the programs have printed is masked by now.
        let wanted =
            Vec::from_iter(texts.iter().map(|text| (text.as_str(), secrets::masked(text))));
        let found_in =
            |line: &str| Some(wanted.iter().find(|(_, masked)| line.contains(masked))?.0);

        let violation = outcome.first_violation();
        let message = violation.map_or_else(
            || outcome.reason.clone(),
            |it| format!("`{}` is violated: {}", it.property, it.witness),
        );
        found_in(&message).or_else(|| {
            let (_, trace) = shielded(|| point.simulation.trace(outcome.seed)).ok()?;
            let end = violation.map_or(outcome.ended, |it| it.at);
            trace.steps.iter().filter(|step| step.at <= end).find_map(|step| found_in(&step.text()))
        })
    }
}
