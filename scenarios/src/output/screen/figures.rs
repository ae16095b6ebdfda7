//! The figures of a sweep on its first screen: the median run beside the worst one.

use reports::stats::{CensoredSample, Observation, is_share};
use sim_core::meaning::Better;
use sim_core::outcome::{Metrics, Verdict};
use sim_core::places::{Place, of_place};

use super::{WIDTH, amount, short_label};
use crate::aggregate::Aggregate;
use crate::capacity::is_overloaded;
use crate::diagnostic::{clean, clipped};
use crate::document::text_of;
use crate::evaluate::Answer;
use crate::expect::{Claim, limits};
use crate::findings::naming::{protocol_name, value};
use crate::output::answer::capitalised;
use crate::phrase::{LATENCY, OUTAGE, UNAVAILABLE, is_outage, short_name};
use crate::plan::Plan;
use crate::question::{expected, is_latency, plain_words, usual};
use crate::registry::meaning;
use crate::terminal::{fitted, painted};

/// The most rows of the table; failures come first.
const ROWS: usize = 24;

/// The runs of a sweep, point by point.
#[derive(Clone, Copy)]
pub(super) struct Points<'a> {
    pub(super) plan: &'a Plan,
    pub(super) folds: &'a [Aggregate],
}

/// One metric at one point.
pub(super) struct Figure {
    pub(super) metric: &'static str,
    point: usize,
    /// The median, or of shares the mean.
    middle: Observation,
    worst: Observation,
    /// The number of the worst run, if each run has a value.
    pub(super) run: Option<u64>,
    count: usize,
}

/// A value that grows as it gets worse. A time that did not end is worse than any that did.
fn badness(metric: &str) -> impl Fn(Observation) -> (bool, f64) {
    let better = meaning(metric).better;
    move |seen| match better {
        Better::More => (!seen.censored, -seen.value),
        _ => (seen.censored, seen.value),
    }
}

fn told(metric: &str, seen: Observation) -> String {
    format!("{}{}", if seen.censored { "> " } else { "" }, amount(metric, seen.value))
}

/// What a metric is called above a column or before a limit.
fn name(metric: &str) -> String {
    match (metric, of_place(metric)) {
        (UNAVAILABLE, _) => OUTAGE.to_owned(),
        (Metrics::OUTAGE, _) => "time of late answers".to_owned(),
        (Metrics::LATENCY, _) => LATENCY.to_owned(),
        (_, Some(it)) if it.what == Place::Outage => format!("outage in {}", it.region),
        (_, Some(it)) if it.what == Place::Latency => format!("latency in {}", it.region),
        _ => short_name(metric).to_owned(),
    }
}

/// A claim as a line of `[expect]` says it.
fn claimed(claim: &Claim) -> String {
    let Claim::Metric { metric, stat, min, max } = claim else { return claim.to_string() };
    let [lower, upper] =
        [[*min, None], [None, *max]].map(|end| limits(end, |limit| amount(metric.name, limit)));
    let ends =
        format!("{lower}{}{upper}", if min.is_some() && max.is_some() { " and" } else { "" });
    match metric.name.strip_prefix("decide_").and_then(|it| it.strip_suffix("_ms")) {
        Some(of) if ["max", "min"].contains(&stat.word()) => {
            format!("{of} latency{ends} in each run")
        }
        Some(of) => format!("{} over runs of the {of} latency{ends}", stat.word()),
        _ => format!("{} {}{ends}", stat.word(), name(metric.name)),
    }
}

/// A claim, and what was found of it.
pub(crate) fn unmet(claim: &Claim, answer: Answer, found: &str) -> String {
    let end = found.find([':', ',', ' ']).unwrap_or(found.len());
    let is_value = !found[end..].starts_with(' ') || found[end..].starts_with(" (");
    match (claim, found[..end].parse::<f64>()) {
        (Claim::Metric { metric, .. }, Ok(value)) if is_value => {
            let link = if matches!(answer, Answer::Broken(_)) { ", but it is" } else { "; it is" };
            format!("{}{link} {}{}", claimed(claim), amount(metric.name, value), &found[end..])
        }
        _ => format!("{}; {found}", claimed(claim)),
    }
}

impl Points<'_> {
    /// What tells a point from the others: `raft crash=tokyo loss=5%`.
    pub(super) fn label(self, index: usize) -> String {
        let (all, point) = (&self.plan.points, &self.plan.points[index]);
        let mut words = Vec::new();
        if self.plan.scenarios.len() > 1 && point.scenario != point.entry.name {
            words.push(clean(&point.scenario));
        }
        let is_named = !words.is_empty();
        let others = || all.iter().filter(|other| !is_named || other.scenario == point.scenario);
        if others().any(|other| protocol_name(other) != protocol_name(point)) {
            words.push(protocol_name(point));
        }
        let document = point.document();
        let differs = |path: &str| others().any(|other| other.param(path) != point.param(path));
        for (path, written) in
            point.params.iter().filter(|(path, _)| path != "protocol.kind" && differs(path))
        {
            let kind = path
                .strip_suffix(".target")
                .and_then(|it| document.at(it)?.get("kind"))
                .and_then(text_of);
            words.push(short_label(&format!(
                "{}={}",
                kind.unwrap_or(path),
                value(point, (path, written), 32)
            )));
        }
        clipped(&words.join(" "), 48)
    }

    /// The same in brackets, if there are other points.
    pub(super) fn at(self, index: usize) -> String {
        if self.folds.len() > 1 { format!(" ({})", self.label(index)) } else { String::new() }
    }

    pub(super) fn is_overloaded(self, index: usize) -> bool {
        is_overloaded(&self.plan.points[index], &self.folds[index])
    }

    /// The metrics that were asked for and measured, the most important first.
    fn metrics(self) -> Vec<&'static str> {
        let points = &self.plan.points;
        let own = self.plan.scenarios.iter().flat_map(|it| expected(&it.expectations));
        let struck = points
            .iter()
            .any(|it| it.entry.about.is_service && !it.simulation.setup().faults.is_empty());
        let general = [UNAVAILABLE, Metrics::LATENCY].into_iter().filter(|_| struck);
        let mut names: Vec<&str> = Vec::new();
        let limited = self.plan.scenarios.iter().flat_map(|it| &it.expectations).filter_map(|it| {
            match it.claim {
                Claim::Metric { metric, .. } => Some(metric.name),
                _ => None,
            }
        });
        let usual: Vec<&str> = usual(points).iter().map(|it| it.metric.name).collect();
        let is_special = |name: &&str| of_place(name).is_none() && !name.starts_with("decide_");
        let special = limited.chain(usual.iter().copied()).filter(is_special);
        for name in
            own.map(|it| it.metric.name).chain(special).chain(general).chain(usual.iter().copied())
        {
            let is_measured =
                self.folds.iter().any(|it| it.samples.get(name).is_some_and(|it| !it.is_empty()));
            if is_measured && !names.contains(&name) {
                names.push(name);
            }
        }
        names
    }

    pub(super) fn figure(self, point: usize, metric: &'static str) -> Option<Figure> {
        let fold = &self.folds[point];
        // After the last request nobody waits but those who are cut off.
        if metric == UNAVAILABLE && self.is_cut_off(point) {
            return None;
        }
        let sample = fold
            .samples
            .get(metric)
            .filter(|_| !(is_latency(metric) && self.is_overloaded(point)))?;
        let badness = badness(metric);
        let (place, worst) = sample
            .iter()
            .copied()
            .enumerate()
            .reduce(|worst, it| if badness(it.1) > badness(worst.1) { it } else { worst })?;
        let mut sorted = sample.clone();
        sorted.sort_by(|one, other| one.value.total_cmp(&other.value));
        let lower = &sorted[..sorted.len().div_ceil(2)];
        let middle = match CensoredSample::new(sample.iter().copied()).quantile(0.5) {
            _ if is_share(metric) => {
                let value = sample.iter().map(|it| it.value).sum::<f64>() / sample.len() as f64;
                Observation { value, censored: false }
            }
            Ok(Some(value)) => Observation { value, censored: false },
            _ => Observation {
                value: lower.last()?.value,
                censored: lower.iter().any(|it| it.censored),
            },
        };
        let run =
            (sample.len() as u64 == fold.runs).then(|| (place * self.folds.len() + point) as u64);
        Some(Figure { metric, point, middle, worst, run, count: sample.len() })
    }

    /// The first metric where it is worst; of outages and latencies, for the clients that are worst off.
    pub(super) fn headline(self) -> Option<Figure> {
        let metrics = self.metrics();
        let first = *metrics.first()?;
        let kind = |metric: &str| of_place(metric).map(|it| it.what);
        let is_alike = |it: &&str| {
            *it == first
                || is_outage(first) && is_outage(it)
                || kind(first).is_some() && kind(first) == kind(it)
        };
        let all = metrics
            .into_iter()
            .filter(is_alike)
            .flat_map(|metric| (0..self.folds.len()).filter_map(move |at| self.figure(at, metric)));
        let rank = |it: &Figure| [it.worst, it.middle].map(badness(first));
        all.reduce(|worst, it| if rank(&it) > rank(&worst) { it } else { worst })
    }

    pub(super) fn sentence(self, figure: &Figure) -> String {
        let Figure { metric, point, middle, worst, count, .. } = *figure;
        let what = capitalised(&match is_outage(metric) {
            true => format!("longest {}", name(metric)),
            false => plain_words(metric).to_owned(),
        });
        let ([middle, worst], at) = ([middle, worst].map(|it| told(metric, it)), self.at(point));
        let stat = if is_share(metric) { "mean" } else { "median" };
        let end =
            if matches!(meaning(metric).better, Better::Neither(_)) { "highest" } else { "worst" };
        match count {
            1 => format!("{what}: {worst}{at}."),
            _ => format!("{what}: {stat} {middle}, {end} of {count} runs {worst}{at}."),
        }
    }

    /// How the runs of a point ended.
    fn result(self, index: usize, answer: Answer) -> String {
        let fold = &self.folds[index];
        let worst = Verdict::ALL.into_iter().rev().find(|it| fold.count(*it) > 0);
        let (mark, words) = match worst.unwrap_or(Verdict::Inconclusive) {
            Verdict::Pass if answer != Answer::Holds => (answer.mark(), String::new()),
            Verdict::Pass if self.is_overloaded(index) => ("!", " overloaded".to_owned()),
            Verdict::Pass if self.is_cut_off(index) => ("!", " in part".to_owned()),
            Verdict::Pass => ("✓", String::new()),
            Verdict::Inconclusive => {
                ("?", format!(" {} unjudged", fold.count(Verdict::Inconclusive)))
            }
            verdict => ("✗", format!(" {} {verdict}", fold.count(verdict))),
        };
        painted(mark) + &words
    }

    /// Whether clients of a service could reach no working server until the end.
    pub(super) fn is_cut_off(self, index: usize) -> bool {
        self.plan.points[index].entry.about.is_service
            && self.folds[index].unjudged.contains_key("cut_off")
    }

    /// A row for each point, with what was expected of it; of a single point, a row for each region.
    pub(super) fn table(self, answers: &[Answer]) -> Vec<String> {
        let cell = |at: usize, metric| match self.figure(at, metric) {
            Some(it) if it.count > 1 => {
                format!("{} ({})", told(metric, it.middle), told(metric, it.worst))
            }
            Some(it) => told(metric, it.worst),
            None => "·".to_owned(),
        };
        let (metrics, count) = (self.metrics(), self.folds.len());
        let corner = if metrics.is_empty() { "" } else { "  median (worst)" }.to_owned();
        if count == 1 {
            let places = metrics.into_iter().filter(|it| of_place(it).is_some());
            let mut rows: Vec<_> =
                places.map(|it| vec![format!("  {}", name(it)), cell(0, it)]).collect();
            rows.splice(
                0..0,
                (!rows.is_empty()).then(|| vec![String::new(), corner.trim().to_owned()]),
            );
            return fitted(&rows, 2, WIDTH).0;
        }
        let mut shown: Vec<usize> = (0..count).collect();
        shown.sort_by_key(|at| {
            (
                answers[*at] == Answer::Holds,
                self.folds[*at].count(Verdict::Pass) == self.folds[*at].runs,
            )
        });
        shown.truncate(ROWS);
        shown.sort_unstable();
        let heading = |metric: &&str| name(metric) + if is_share(metric) { ", mean" } else { "" };
        let rows = |metrics: &[&'static str]| {
            let header =
                [corner.clone(), String::new()].into_iter().chain(metrics.iter().map(heading));
            let rows = shown.iter().map(|at| {
                let first = [format!("  {}", self.label(*at)), self.result(*at, answers[*at])];
                first.into_iter().chain(metrics.iter().map(|it| cell(*at, it))).collect()
            });
            [header.collect()].into_iter().chain(rows).collect::<Vec<Vec<String>>>()
        };
        let (mut lines, mut left_out) = fitted(&rows(&metrics), 2, WIDTH);
        // Some regions without the others would mislead.
        let general: Vec<_> = metrics.iter().copied().filter(|it| of_place(it).is_none()).collect();
        if !left_out.is_empty() && general.len() < metrics.len() {
            lines = fitted(
                &rows(if general.is_empty() { &[Metrics::LATENCY] } else { &general }),
                2,
                WIDTH,
            )
            .0;
            left_out = vec!["each region".to_owned()];
        }
        left_out.extend((count > ROWS).then(|| format!("{} more rows", count - ROWS)));
        lines.extend((!left_out.is_empty()).then(|| {
            let place = if count > ROWS { "points.csv" } else { "the report" };
            clipped(&format!("  with -v and in {place}: {}", left_out.join("; ")), WIDTH - 1)
        }));
        lines
    }
}
