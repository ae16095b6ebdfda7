//! The lines under the set-up: what clients or agents experienced, and then whether the guarantees held.

use sim_core::places::{Place, of_place};

use super::{Block, Screen};
use crate::findings::caveat::Caveat;
use crate::findings::columns::UNDECIDED;
use crate::findings::experience::{Experience, Fact};
use crate::findings::sweep::{Conclusion, Findings};
use crate::output::answer::Summary;
use crate::output::outcome::{self, Mark, template};
use crate::output::panels;

/// The outcome, in the words of the scenario if it has any.
pub(super) fn outcome(findings: &Findings<'_>, summary: &Summary) -> Vec<String> {
    let (own, mut covered) = template::brief(findings);
    // What did not go wrong is no answer where nothing was tried.
    if matches!(findings.conclusion, Conclusion::NotTested(..)) {
        return own;
    }
    let of_panels = panels::sentences(findings);
    if !of_panels.is_empty() {
        covered.extend([UNDECIDED, "wrong_ratio"]);
    }
    let mut own = [own, of_panels].concat();
    let experience = &summary.experience;
    let mut parts = Vec::new();
    for (harm, sentence) in experience.harms.iter().zip(&summary.harms) {
        // The sentences of a scenario leave out the configurations in which a time did not end.
        if harm.is_unfinished() || !covered.iter().any(|name| harm.is_counted_by(name)) {
            parts.push(sentence.clone());
        }
    }
    // The words of a scenario do not foresee a failure that they do not name.
    if findings.conclusion == Conclusion::Fail && !parts.is_empty() {
        own.clear();
        parts.clone_from(&summary.harms);
    }
    let has_capacity = findings.aggregates.iter().any(|aggregate| aggregate.capacity.is_some());
    let is_yearly = findings.plan.scenarios.iter().any(|scenario| !scenario.per_year.is_empty());
    let headline = summary.headline.clone();
    // These two headlines answer a question of their own, and any other stands in for missing words.
    let has_no_words = own.is_empty() && experience.figures.is_empty() && parts.is_empty();
    let headline = headline
        .filter(|_| has_capacity || is_yearly || has_no_words && experience.spared.is_empty());
    if own.is_empty() && headline.is_none() {
        let is_service = findings.plan.points[0].entry.about.is_service;
        parts = outcome::sentences(experience, is_service, &findings.labels);
    }
    // The latency of all clients together hides that of a far region.
    let is_regional = findings
        .headline
        .and_then(|it| of_place(it.metric))
        .is_some_and(|it| it.what == Place::Latency);
    let regional =
        summary.headline.clone().filter(|_| is_regional && own.is_empty() && headline.is_none());
    headline.into_iter().chain(own).chain(parts).chain(regional).collect()
}

/// Whether a caveat is left to `-v`, mostly because these lines say the same.
pub(super) fn tells(summary: &Summary, caveat: &Caveat) -> bool {
    match caveat {
        Caveat::NotGuaranteed { .. } | Caveat::OutsideAssumptions | Caveat::Measured { .. } => true,
        Caveat::Unanswered { .. } => {
            let Experience { harms, figures, .. } = &summary.experience;
            harms.iter().any(|it| matches!(it, Fact::Unserved { .. }))
                || figures.iter().any(|it| matches!(it, Fact::Outage { failed: [..1.0, _], .. }))
        }
        _ => false,
    }
}

/// Adds the outcome, with what extra runs add to it, and the verdict. The mark stands at the outcome, unless only
/// the verdict explains it.
pub(super) fn add(
    findings: &Findings<'_>,
    summary: &Summary,
    remarks: Vec<String>,
    screen: &mut Screen,
) {
    let mut outcome = outcome(findings, summary);
    outcome.extend(remarks);
    let is_harmful = !summary.experience.harms.is_empty();
    let is_at_outcome = match summary.mark {
        Mark::Pass => true,
        Mark::Permitted => is_harmful,
        _ => is_harmful && findings.conclusion == Conclusion::Fail,
    };
    let is_at_outcome = is_at_outcome && !outcome.is_empty();
    let [own, mark] =
        if is_at_outcome { [summary.mark.symbol(), " "] } else { [" ", summary.mark.symbol()] };
    // The worst mark is the first line.
    let is_first = !is_at_outcome && summary.mark < Mark::Permitted;
    if is_first {
        screen.say(mark, &summary.text);
    }
    if findings.unmet().is_some_and(|check| check.found.case.is_some()) {
        screen.say(
            " ",
            "The scenario leaves that open. All that follows is about the runs without it.",
        );
    }
    if !outcome.is_empty() {
        screen.say(own, &outcome.join(" "));
    }
    // The outcome of a partial pass says who was not served.
    let is_told = matches!(findings.conclusion, Conclusion::Partial(_)) && is_at_outcome;
    if !is_told && !is_first {
        screen.say(mark, &summary.text);
    }
    summary.guarantees.iter().for_each(|sentence| screen.say(" ", sentence));
    let mut details: Vec<String> = is_told.then(|| summary.text.clone()).into_iter().collect();
    details.extend(summary.runs.clone());
    details.extend([summary.harms.clone(), summary.outcome.clone()].concat());
    for sentence in details.into_iter().filter(|sentence| !outcome.contains(sentence)) {
        screen.detail(Block::Sentence(" ".to_owned(), sentence));
    }
    for caveat in summary.caveats.iter().filter(|caveat| tells(summary, caveat)) {
        screen.detail(Block::Sentence("!".to_owned(), caveat.to_string()));
    }
}
