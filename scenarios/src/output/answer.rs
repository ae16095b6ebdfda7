//! The answer of a sweep in words. The terminal, JSON, the page, JUnit and GitHub all show these sentences.

use records::outage;
use reports::stats::is_share;
use serde_json::{Value as Json, json};
use sim_core::meaning::Better;
use sim_core::outcome::Verdict;

use super::{caveat, check};
use crate::aggregate::{Aggregate, Capacity};
use crate::document::text_of;
use crate::evaluate::Evaluation;
use crate::expect::Stat;
use crate::findings::caveat::Caveat;
use crate::findings::estimate::Estimate;
use crate::findings::sweep::{Check, Conclusion, Failed, Findings, Unserved, least_pass_rate};
use crate::findings::yearly;
use crate::label::with_protocol;
pub use crate::label::{label, protocol_name};
pub use crate::numbers::capitalised;
use crate::numbers::{observed, short};
use crate::plan::Plan;
use crate::question::plain_words;
use crate::registry::meaning;
pub use crate::renamed::answer::*;
use crate::terminal::plural;

/// The most items that a sentence names.
const NAMED: usize = 4;

/// Findings in words.
#[derive(Clone, Debug)]
pub(crate) struct Summary {
    /// The conclusion for programs.
    pub(crate) kind: &'static str,
    /// The conclusion for people.
    pub(crate) mark: &'static str,
    /// The conclusion as a sentence.
    pub(crate) text: String,
    /// How the runs ended, if `text` does not say it.
    pub(crate) runs: Option<String>,
    /// The sentence with the main figure.
    pub(crate) headline: Option<String>,
    /// The same figure for programs.
    pub(crate) figure: Json,
    pub(crate) caveats: Vec<Caveat>,
}

impl Summary {
    pub(crate) fn of(findings: &Findings<'_>) -> Self {
        let (kind, mark, text) = conclusion(findings);
        Self {
            kind,
            mark,
            text: text + ".",
            runs: runs(findings),
            headline: headline(findings),
            figure: json!(findings.headline.map(|estimate| figure(findings, &estimate))),
            caveats: findings.caveats.clone(),
        }
    }

    /// The sentences together.
    pub(crate) fn answer(&self) -> String {
        let sentences = [Some(&self.text), self.runs.as_ref(), self.headline.as_ref()];
        sentences.into_iter().flatten().cloned().collect::<Vec<_>>().join(" ")
    }

    /// Adds `conclusion` and `caveats` to a document.
    pub(crate) fn add_to(&self, document: &mut Json) {
        document["conclusion"] =
            json!({ "kind": self.kind, "text": self.text, "headline": self.figure });
        document["caveats"] = caveat::json(&self.caveats);
    }
}

/// The answer of a sweep. The evaluations follow from the other arguments.
pub fn of_sweep(plan: &Plan, aggregates: &[Aggregate], _: &[Vec<Evaluation>]) -> String {
    Summary::of(&Findings::of(plan, aggregates, false)).answer()
}

/// The name, the mark and the sentence of a conclusion.
fn conclusion(findings: &Findings<'_>) -> (&'static str, &'static str, String) {
    let unmet = || findings.unmet().map(|it| checked(findings, it)).unwrap_or_default();
    match &findings.conclusion {
        Conclusion::Pass => ("pass", "✓", format!("Yes, it holds {}", passed(findings))),
        Conclusion::Partial(who) => {
            ("partial", "!", format!("Only in part: {}", unserved(findings, *who)))
        }
        Conclusion::ExpectedFailure => {
            let failed = failed(findings).unwrap_or_else(|| "no run could be judged".to_owned());
            ("expected_failure", "✓", format!("As the scenario expects, {failed}"))
        }
        Conclusion::KnownFailure(known) => {
            ("known_failure", "!", format!("A known failure is still there: {known}"))
        }
        Conclusion::KnownFailureGone(known) => {
            let text = format!("The known failure is gone ({known}): delete the line `known`");
            ("known_failure_gone", "✗", text)
        }
        Conclusion::Fail => ("fail", "✗", format!("No: {}", failed(findings).unwrap_or_default())),
        Conclusion::Unmet => ("fail", "✗", format!("No: expected {}", unmet())),
        Conclusion::Undecided => ("undecided", "?", format!("Not known yet: {}", unmet())),
        Conclusion::Interrupted => {
            let (made, planned) = (findings.runs(), findings.plan.runs());
            ("undecided", "?", format!("Not known yet: {made} of {planned} runs were made"))
        }
        Conclusion::LivenessUndecided { property, checked, runs } => {
            let text = format!(
                "Liveness is undecided: {property} could be checked in {checked} of {runs} run{}",
                plural(*runs)
            );
            ("undecided", "?", text)
        }
    }
}

/// How the runs ended, where the conclusion leaves that open.
fn runs(findings: &Findings<'_>) -> Option<String> {
    match findings.conclusion {
        Conclusion::Pass | Conclusion::Fail | Conclusion::ExpectedFailure => None,
        Conclusion::LivenessUndecided { .. } => Some(format!("Safety held {}.", passed(findings))),
        _ if !findings.failed.is_empty() => Some(capitalised(&failed(findings)?) + "."),
        _ if findings.unmet().is_some_and(Check::is_usual) => None,
        _ if findings.count(Verdict::Pass) < findings.runs().max(1) => None,
        _ => Some(format!("Promises were kept {}.", passed(findings))),
    }
}

/// A check with what was found, and where.
pub(super) fn checked(findings: &Findings<'_>, check: &Check<'_>) -> String {
    let point = &findings.plan.points[check.point];
    check::sentence(check.claim, point, &check.found) + &findings.labels.at(check.point)
}

/// What happened in a run with this verdict.
pub(super) const fn what_failed(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Nondeterministic => "not repeatable: a second run differed",
        Verdict::Panicked => "the protocol panicked",
        Verdict::Unsafe => "a promise was broken (unsafe)",
        Verdict::Stalled => "progress stopped (stalled)",
        Verdict::Inconclusive => "nothing could be checked (inconclusive)",
        Verdict::Pass => "nothing failed",
    }
}

fn failed(findings: &Findings<'_>) -> Option<String> {
    let clause = |&Failed { verdict, count, runs, point }: &Failed| {
        let at = point.map(|point| findings.labels.at(point)).unwrap_or_default();
        format!("{} in {count} of {runs} run{}{at}", what_failed(verdict), plural(runs))
    };
    findings.failed.iter().map(clause).reduce(|one, next| format!("{one}; {next}"))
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
            format!("requests pile up, as the load is too high{}", at(point))
        }
    }
}

/// What `runs` passed runs say of other seeds.
pub(super) fn bound(runs: u64, each: &str) -> String {
    if runs < 2 {
        return "too few to tell how often".to_owned();
    }
    let share = least_pass_rate(runs);
    let scale = if share < 0.99 { 1.0 } else { 100.0 };
    format!("so in at least {} %{each}", (share * 100.0 * scale).floor() / scale)
}

fn passed(findings: &Findings<'_>) -> String {
    let first = &findings.plan.points[0];
    let regions = &first.simulation.setup().network.regions;
    let each = match &first.params[..] {
        _ if findings.aggregates.len() == 1 => "",
        [(_, value)] if text_of(value).is_some_and(|it| regions.contains_key(it)) => {
            " for each region"
        }
        _ => " for each row",
    };
    let bound = bound(findings.least_passed(), each);
    match (findings.count(Verdict::Pass), findings.runs()) {
        (1, 1) => "in one run".to_owned(),
        (passed, all) if passed == all => format!("in all {all} runs ({bound})"),
        (passed, all) => format!("in the {passed} of {all} runs that could be judged ({bound})"),
    }
}

/// The statistic that stands for the runs of a metric.
pub(super) fn middle(metric: &str) -> &'static str {
    statistic(if is_share(metric) { Stat::Mean } else { Stat::P50 })
}

fn headline(findings: &Findings<'_>) -> Option<String> {
    let years = yearly::told(findings.plan, findings.aggregates);
    if !years.is_empty() {
        return Some(format!("Minutes a year without an answer in time: {}.", listed(&years)));
    }
    if let Some(capacities) = capacities(findings) {
        return Some(capacities);
    }
    let Estimate { metric, point, middle: median, worst, count, .. } = findings.headline?;
    let what = if outage::is_of_region(metric) {
        format!("Longest {}", check::name(metric))
    } else {
        capitalised(plain_words(metric))
    };
    let ([median, worst], at) =
        ([median, worst].map(|it| observed(metric, it)), findings.labels.at(point));
    let end =
        if matches!(meaning(metric).better, Better::Neither(_)) { "highest" } else { "worst" };
    Some(match count {
        1 => format!("{what}: {worst}{at}."),
        _ => format!("{what}: {} {median}, {end} of {count} runs {worst}{at}.", middle(metric)),
    })
}

fn figure(findings: &Findings<'_>, estimate: &Estimate) -> Json {
    json!({
        "metric": estimate.metric,
        "point_id": format!("p{}", estimate.point),
        "label": findings.labels.get(estimate.point),
        "statistic": middle(estimate.metric),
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
        let clause = format!("{} {rate}", with_protocol(point, Some("workload.rate")));
        if !all.contains(&clause) {
            all.push(clause);
        }
    }
    (!all.is_empty()).then(|| format!("Highest load carried: {}.", listed(&all)))
}

/// A statistic over runs, behind the name of its metric.
pub const fn statistic(stat: Stat) -> &'static str {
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
