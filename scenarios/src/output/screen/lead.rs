//! The lines under the set-up: what clients or agents experienced, and then whether the guarantees held.

use sim_core::places::{Place, of_place};

use super::{Block, Screen};
use crate::findings::caveat::Caveat;
use crate::findings::columns::UNDECIDED;
use crate::findings::experience::Suffered;
use crate::findings::sentences;
use crate::findings::sweep::{Conclusion, Findings};
use crate::output::answer::{PERMITTED, Summary};
use crate::output::panels;

/// The outcome, in the words of the scenario if it has any.
pub(super) fn outcome(
    findings: &Findings<'_>,
    summary: &Summary,
    usual_waits: Option<[f64; 2]>,
) -> Vec<String> {
    let (own, mut covered) = sentences::brief(findings, usual_waits);
    let of_panels = panels::sentences(findings);
    if !of_panels.is_empty() {
        covered.extend([UNDECIDED, "wrong_ratio"]);
    }
    let mut own = [own, of_panels].concat();
    let experience = &summary.experience;
    let is_new = |harm: &&Suffered| !harm.names.iter().any(|name| covered.contains(name));
    let mut parts: Vec<&String> =
        experience.harms.iter().filter(is_new).map(|it| &it.words).collect();
    // The words of a scenario do not foresee a failure that they do not name.
    if findings.conclusion == Conclusion::Fail && !parts.is_empty() {
        own.clear();
        parts = experience.harms.iter().map(|it| &it.words).collect();
    }
    let has_capacity = findings.aggregates.iter().any(|aggregate| aggregate.capacity.is_some());
    let is_yearly = findings.plan.scenarios.iter().any(|scenario| !scenario.per_year.is_empty());
    let headline = summary.headline.clone();
    // These two headlines answer a question of their own, and any other stands in for missing words.
    let has_no_words = own.is_empty() && experience.figures.is_empty() && parts.is_empty();
    let headline = headline
        .filter(|_| has_capacity || is_yearly || has_no_words && experience.spared.is_empty());
    if own.is_empty() && headline.is_none() {
        // Beside other harm, the clients of a service still want to know whether their data is safe.
        let (spared, figures) = match parts.is_empty() {
            true => (usize::MAX, usize::MAX),
            false => (usize::from(findings.plan.points[0].entry.about.is_service), 1),
        };
        parts.extend(experience.spared.iter().take(spared));
        parts.extend(experience.figures.iter().take(figures));
    }
    let general = parts.iter().map(|part| format!("{part}."));
    // The latency of all clients together hides that of a far region.
    let is_regional = findings
        .headline
        .and_then(|it| of_place(it.metric))
        .is_some_and(|it| it.what == Place::Latency);
    let regional =
        summary.headline.clone().filter(|_| is_regional && own.is_empty() && headline.is_none());
    headline.into_iter().chain(own).chain(general).chain(regional).collect()
}

/// Whether these lines say what a caveat says.
pub(super) fn tells(summary: &Summary, caveat: &Caveat) -> bool {
    match caveat {
        Caveat::NotGuaranteed { .. } | Caveat::OutsideAssumptions => true,
        Caveat::Unanswered { .. } => summary.experience.harms.iter().any(|it| it.names.is_empty()),
        Caveat::RarelyChecked { property, .. } => {
            summary.guarantees.as_ref().is_some_and(|it| it.contains(property))
        }
        _ => false,
    }
}

/// Adds the outcome, with what extra runs add to it, and the verdict. The mark stands at the outcome, unless only
/// the verdict explains it.
pub(super) fn add(
    findings: &Findings<'_>,
    summary: &Summary,
    (remarks, usual_waits): (Vec<String>, Option<[f64; 2]>),
    screen: &mut Screen,
) {
    let mut outcome = outcome(findings, summary, usual_waits);
    outcome.extend(remarks);
    let is_harmful = !summary.experience.harms.is_empty();
    let is_at_outcome = match summary.mark {
        "✓" => true,
        PERMITTED => is_harmful,
        _ => is_harmful && findings.conclusion == Conclusion::Fail,
    };
    let mut mark = summary.mark;
    if !outcome.is_empty() {
        let own = if is_at_outcome { std::mem::replace(&mut mark, " ") } else { " " };
        screen.say(own, &outcome.join(" "));
    }
    // The outcome of a partial pass says who was not served.
    let is_told = matches!(findings.conclusion, Conclusion::Partial(_)) && mark == " ";
    if !is_told {
        screen.say(mark, &summary.text);
    }
    summary.guarantees.iter().for_each(|sentence| screen.say(" ", sentence));
    let mut details: Vec<String> = is_told.then(|| summary.text.clone()).into_iter().collect();
    details.extend(summary.runs.clone());
    details.extend([summary.harms(), summary.outcome.clone()].concat());
    for sentence in details.into_iter().filter(|sentence| !outcome.contains(sentence)) {
        screen.detail(Block::Sentence(" ".to_owned(), sentence));
    }
    for caveat in summary.caveats.iter().filter(|caveat| tells(summary, caveat)) {
        screen.detail(Block::Sentence("!".to_owned(), caveat.to_string()));
    }
}
