//! The answer of a sweep in words. The terminal, JSON, the page, JUnit and GitHub all show these sentences.

use records::aggregate::Capacity;
use records::outage;
use reports::stats::Observation;
use serde_json::{Value as Json, json};
use sim_core::meaning::Better;
use sim_core::outcome::Verdict;

use super::verdict::{bound, boundary, guarantees};
use super::{caveat, check};
use crate::base::document::text_of;
use crate::base::key;
use crate::base::lists::distinct;
pub(crate) use crate::base::numbers::capitalised;
use crate::base::numbers::{observed, short};
use crate::base::registry::meaning;
use crate::base::status::Status;
use crate::base::terminal::plural;
use crate::findings::caveat::Caveat;
use crate::findings::estimate::Estimate;
use crate::findings::evaluate::{Debt, goals};
use crate::findings::experience::Experience;
use crate::findings::sweep::{Check, Conclusion, Failed, Findings, Unserved};
use crate::findings::untested::Untested;
use crate::findings::{columns, yearly};
use crate::load::dropped::{self, Dropped};
use crate::load::expect::Stat;
use crate::load::label::with_protocol;
use crate::load::question::plain_words;
use crate::output::outcome::{Mark, sentence, template};

/// The most items that a sentence names.
const NAMED: usize = 4;

/// Findings in words.
#[derive(Clone, Debug)]
pub(crate) struct Summary {
    /// The conclusion for programs.
    pub(crate) kind: &'static str,
    /// The same in the terms that all commands share.
    pub(crate) status: Status,
    /// The conclusion for people.
    pub(crate) mark: Mark,
    /// The conclusion as a sentence.
    pub(crate) text: String,
    /// Whether the guarantees held, if `text` does not say it.
    pub(crate) guarantees: Option<String>,
    /// What clients or agents experienced.
    pub(crate) experience: Experience,
    /// A sentence for each of its harms.
    pub(crate) harms: Vec<String>,
    /// What the runs checked, and what they say of other seeds.
    pub(crate) runs: Option<String>,
    /// How often the limits on every run that are met may still be exceeded.
    pub(crate) exceeded: Option<String>,
    /// The outcome in the words of the scenario, or what its agents decided.
    pub(crate) outcome: Vec<String>,
    /// The sentence with the main figure.
    pub(crate) headline: Option<String>,
    /// The same figure for programs.
    pub(crate) figure: Json,
    pub(crate) caveats: Vec<Caveat>,
    /// What does not apply of a built-in scenario.
    pub(crate) dropped: Vec<Dropped>,
}

impl Summary {
    pub(crate) fn of(findings: &Findings<'_>) -> Self {
        let (kind, mut mark, mut text) = conclusion(findings);
        let experience = Experience::of(findings.plan.points, findings.aggregates);
        if mark == Mark::Pass {
            mark = Mark::of_pass(&experience);
            if mark == Mark::Permitted && findings.classes.outside.0 == 0 {
                text += "; they permit this harm";
            }
        }
        let guarantees = unsaid_guarantees(findings);
        let status = match (findings.status, mark) {
            (Status::Pass, Mark::Permitted | Mark::Caveat) => Status::Permitted,
            (status, _) => status,
        };
        Self {
            kind,
            status,
            mark,
            guarantees,
            harms: experience.harms.iter().map(|it| sentence(it, &findings.labels) + ".").collect(),
            experience,
            runs: runs(findings),
            exceeded: exceeded(findings),
            text: text + ".",
            outcome: [template::of(findings), super::panels::sentences(findings)].concat(),
            headline: headline(findings),
            figure: json!(findings.headline.map(|estimate| figure(findings, &estimate))),
            caveats: findings.caveats.clone(),
            dropped: dropped::of_points(findings.plan.points),
        }
    }

    /// The sentences together.
    pub(crate) fn answer(&self) -> String {
        let headline = self.headline.iter().filter(|_| self.outcome.is_empty());
        let sentences = [&self.text]
            .into_iter()
            .chain(&self.harms)
            .chain(&self.guarantees)
            .chain(&self.runs)
            .chain(&self.outcome)
            .chain(headline);
        sentences.cloned().collect::<Vec<_>>().join(" ")
    }

    /// Adds `status`, `conclusion`, `caveats` and `dropped` to a document.
    pub(crate) fn add_to(&self, document: &mut Json) {
        document["conclusion"] = json!({ "kind": self.kind, "text": self.text, "headline": self.figure, "outcome": self.outcome });
        document["conclusion"]["limits_exceeded"] = json!(self.exceeded);
        document["status"] = json!(self.status.word());
        document["caveats"] = caveat::json(&self.caveats);
        document["dropped"] = json!(self.dropped);
    }
}

/// The name, the mark and the sentence of a conclusion.
fn conclusion(findings: &Findings<'_>) -> (&'static str, Mark, String) {
    let unmet = || findings.unmet().map(|it| checked(findings, it)).unwrap_or_default();
    let undecided = |text: String| ("undecided", Mark::Undecided, text);
    // The table counts the runs of each configuration.
    let violation = |word: &str| match boundary(findings) {
        Some(place) => format!("{word} {place}: {}", guarantees(findings, false)),
        None => format!("{word}: {}", guarantees(findings, true)),
    };
    match &findings.conclusion {
        Conclusion::Pass => ("pass", Mark::Pass, format!("PASS: {}", guarantees(findings, true))),
        Conclusion::Partial(who) => {
            ("partial", Mark::Permitted, format!("PASS, but partial: {}", unserved(findings, *who)))
        }
        Conclusion::ExpectedFailure if findings.failed.is_empty() => {
            ("expected_failure", Mark::Permitted, "As expected, no run could be checked".to_owned())
        }
        Conclusion::ExpectedFailure => {
            let mut all =
                findings.plan.scenarios.iter().flat_map(|scenario| &scenario.expectations);
            let word = if all.any(|it| it.claim.is_failure()) { "Expected" } else { "Allowed" };
            ("expected_failure", Mark::Permitted, violation(word))
        }
        Conclusion::KnownFailure(known) => {
            ("known_failure", Mark::Caveat, format!("FAIL (known): {known}"))
        }
        Conclusion::KnownFailureGone(known) => {
            let text =
                format!("FAIL: the known failure is gone ({known}); delete the line `known`");
            ("known_failure_gone", Mark::Fail, text)
        }
        Conclusion::Fail if has_broken_down(findings) => {
            ("fail", Mark::Fail, format!("FAIL: {}", failed(findings)))
        }
        Conclusion::Fail => ("fail", Mark::Fail, violation("FAIL")),
        Conclusion::Unmet if findings.debt().is_some() => {
            ("fail", Mark::Fail, format!("FAIL: {}", unmet()))
        }
        Conclusion::Unmet => ("fail", Mark::Fail, format!("FAIL: expected {}", unmet())),
        Conclusion::Undecided
            if findings.unmet().is_some_and(Check::is_usual)
                && findings.debt().is_none()
                && vacuous(findings) == findings.count(Verdict::Inconclusive)
                && vacuous(findings) > 0 =>
        {
            let (idle, runs) = (vacuous(findings), findings.runs());
            // A pattern that never matches is the likely cause.
            let mut points = findings.plan.points.iter().zip(findings.aggregates);
            let missed = points.find_map(|(point, aggregate)| goals::missed(point, aggregate));
            let cause = missed.map(|words| format!("; {words}")).unwrap_or_default();
            undecided(format!(
                "UNDECIDED: in {idle} of {runs} runs the faults had no effect, or nothing was asked{cause}"
            ))
        }
        Conclusion::Undecided => undecided(format!("UNDECIDED: {}", unmet())),
        Conclusion::NotTested(point, Untested { event, setting }) => {
            let advice = setting
                .as_ref()
                .map(|words| format!("; to test it, write {words}"))
                .unwrap_or_default();
            let at = findings.labels.at(*point);
            undecided(format!("NOT TESTED: it never happened that {event}{at}{advice}"))
        }
        Conclusion::Interrupted => {
            let (made, planned) = (findings.runs(), findings.plan.runs());
            undecided(format!("UNDECIDED: {made} of {planned} runs were made"))
        }
    }
}

/// The runs that tested nothing.
pub(super) fn vacuous(findings: &Findings<'_>) -> u64 {
    findings.aggregates.iter().filter_map(|aggregate| aggregate.reasons.get("vacuous")).sum()
}

/// Whether a run panicked, or could not be repeated.
fn has_broken_down(findings: &Findings<'_>) -> bool {
    findings.count(Verdict::Panicked) + findings.count(Verdict::Nondeterministic) > 0
}

/// Whether the guarantees held, if the conclusion is about something else.
fn unsaid_guarantees(findings: &Findings<'_>) -> Option<String> {
    let words = match findings.conclusion {
        Conclusion::Pass | Conclusion::Fail | Conclusion::ExpectedFailure => return None,
        // That they held would read as a second verdict.
        Conclusion::Unmet if findings.debt().is_some() && findings.failed.is_empty() => {
            return None;
        }
        _ if matches!(findings.debt(), Some(Debt::Liveness(_))) => return None,
        _ if has_broken_down(findings) => failed(findings),
        _ if findings.runs() == findings.count(Verdict::Inconclusive) => return None,
        _ => guarantees(findings, true),
    };
    Some(capitalised(&words) + ".")
}

/// What runs without a failure checked, and what they say of other seeds.
fn runs(findings: &Findings<'_>) -> Option<String> {
    let mut sentences = Vec::new();
    if findings.failed.is_empty() && findings.least_passed() > 0 {
        // Below a missed limit, "0 of 10 failed" would contradict the verdict.
        if !findings.unmet().is_some_and(Check::is_broken) {
            sentences.push(passed(findings));
        }
        let checked = &findings.classes.checked;
        sentences.extend((!checked.is_empty()).then(|| format!("Checked: {}", checked.join(", "))));
    }
    (!sentences.is_empty()).then(|| sentences.join(". ") + ".")
}

fn exceeded(findings: &Findings<'_>) -> Option<String> {
    let trials = findings.checks.iter().filter_map(|check| findings.trials(check)).min()?;
    let cases = if findings.is_fault_free() { "such runs" } else { "such failures" };
    Some(super::verdict::exceeded(trials, cases))
}

/// A check with what was found, and where.
pub(super) fn checked(findings: &Findings<'_>, check: &Check<'_>) -> String {
    let (point, at) = (&findings.plan.points[check.point], findings.labels.at(check.point));
    let sentence = check::sentence(check.claim, point, &check.found);
    // The place belongs to what was found, and not to the advice after it.
    match sentence.split_once("; ").filter(|_| check.found.debt.is_some()) {
        Some((found, advice)) => format!("{found}{at}; {advice}"),
        None => sentence + &at,
    }
}

/// What happened in a run with this verdict.
pub(super) const fn what_failed(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Nondeterministic => "not repeatable: a second run differed",
        Verdict::Panicked => "the protocol panicked",
        Verdict::Unsafe => "safety violation",
        Verdict::Stalled => "liveness violation",
        Verdict::Inconclusive => "nothing could be checked",
        Verdict::Pass => "nothing failed",
    }
}

fn failed(findings: &Findings<'_>) -> String {
    let clause = |&Failed { verdict, count, runs, point }: &Failed| {
        let at = point.map(|point| findings.labels.at(point)).unwrap_or_default();
        let has_programs = findings.plan.points.iter().all(|it| it.simulation.programs().is_some());
        let what = match verdict {
            Verdict::Panicked if has_programs => "a program failed",
            _ => what_failed(verdict),
        };
        format!("{what} in {count} of {runs} run{}{at}", plural(runs))
    };
    findings.failed.iter().map(clause).collect::<Vec<_>>().join("; ")
}

fn unserved(findings: &Findings<'_>, who: Unserved) -> String {
    let at = |point| findings.labels.at(point);
    match who {
        Unserved::CutOff { point } => {
            format!("clients that are cut off get no answer{}", at(point))
        }
        Unserved::NoDecision { runs } => {
            format!("no decision was reached in {runs} of {} runs", findings.runs())
        }
        Unserved::Refused { point, refused, answered } => {
            format!("{refused} of {answered} answers are refusals{}", at(point))
        }
        Unserved::Overloaded { point } => {
            let rate = findings.plan.points[point].simulation.workload().rate;
            let rate = rate.map(|rate| format!(" at {rate}")).unwrap_or_default();
            format!("overloaded, requests pile up{rate}{}", at(point))
        }
    }
}

fn passed(findings: &Findings<'_>) -> String {
    let first = &findings.plan.points[0];
    let regions = &first.simulation.setup().network.regions;
    let each = match &first.params[..] {
        _ if findings.aggregates.len() == 1 => "",
        [(_, value)] if text_of(value).is_some_and(|it| regions.contains_key(it)) => {
            " for each region"
        }
        _ => " for each configuration",
    };
    let bound = bound(findings.least_passed(), each);
    match findings.runs() - findings.count(Verdict::Pass) {
        0 => bound,
        open => format!("{bound}. {open} more could not be checked"),
    }
}

/// The statistic that stands for the runs.
pub(super) const fn middle(is_mean: bool) -> &'static str {
    statistic(if is_mean { Stat::Mean } else { Stat::P50 })
}

fn headline(findings: &Findings<'_>) -> Option<String> {
    let years = yearly::told(findings.plan, findings.aggregates);
    if !years.is_empty() {
        return Some(format!(
            "Minutes a year without an answer within the deadline: {}.",
            listed(&years)
        ));
    }
    if let Some(capacities) = capacities(findings) {
        return Some(capacities);
    }
    let Estimate { metric, point, middle: median, is_mean, worst, count, .. } = findings.headline?;
    let what = if outage::is_of_region(metric) {
        format!("Longest {}", check::name(metric))
    } else if plain_words(metric) == metric {
        // The registry has no words for the problems of programs, but their columns do.
        let declared = columns::declared(&findings.plan.points[point]);
        let column = declared.iter().find(|column| column.metric == metric);
        column.map_or(metric.to_owned(), |column| capitalised(column.label))
    } else {
        capitalised(plain_words(metric))
    };
    // An outage without an end is as long as its run.
    let is_outage = metric == outage::OUTAGE || outage::is_part(metric);
    let words = |seen: Observation| match is_outage && seen.censored {
        true => "until the end".to_owned(),
        false => observed(metric, seen),
    };
    let ([median, worst], at) = ([median, worst].map(words), findings.labels.at(point));
    let end =
        if matches!(meaning(metric).better, Better::Neither(_)) { "highest" } else { "worst" };
    Some(match count {
        1 => format!("{what}: {worst}{at}."),
        _ => format!("{what}: {} {median}, {end} of {count} runs {worst}{at}.", middle(is_mean)),
    })
}

fn figure(findings: &Findings<'_>, estimate: &Estimate) -> Json {
    json!({
        "metric": estimate.metric,
        "point_id": format!("p{}", estimate.point),
        "label": findings.labels.get(estimate.point),
        "statistic": middle(estimate.is_mean),
        "value": estimate.middle.value,
        "censored": estimate.middle.censored,
        "interval": estimate.interval(findings.aggregates),
        "worst": estimate.worst.value,
        "worst_censored": estimate.worst.censored,
        "runs": estimate.count,
    })
}

/// The highest rate of requests that each service sustains, where the rate was varied.
fn capacities(findings: &Findings<'_>) -> Option<String> {
    let mut all: Vec<String> = Vec::new();
    for (point, aggregate) in findings.plan.points.iter().zip(findings.aggregates) {
        let Some(Capacity { carried, beyond }) = aggregate.capacity else { continue };
        let rate = match (carried.map(short), beyond.map(short)) {
            (Some(carried), Some(beyond)) => format!("{carried}/s ({beyond}/s is too much)"),
            (Some(carried), None) => format!("{carried}/s or more"),
            (None, beyond) => format!("less than {}/s", beyond.unwrap_or_default()),
        };
        all.push(format!("{} {rate}", with_protocol(point, Some(key::RATE.path))));
    }
    let limit = "in runs of this length; longer ones may sustain less";
    (!all.is_empty())
        .then(|| format!("Highest sustained load: {}, {limit}.", listed(&distinct(all))))
}

/// A statistic over runs, behind the name of its metric.
pub(crate) const fn statistic(stat: Stat) -> &'static str {
    match stat {
        Stat::Mean => "mean",
        Stat::P50 => "median",
        Stat::P90 => "90th percentile",
        Stat::P99 => "99th percentile",
        Stat::Min => "minimum",
        Stat::Max => "maximum",
    }
}

/// Some names, and how many others there are.
pub(super) fn listed(names: &[String]) -> String {
    let shown = names.iter().take(NAMED).cloned().collect::<Vec<_>>().join(", ");
    match names.len().saturating_sub(NAMED) {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}
