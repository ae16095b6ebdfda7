//! What clients or agents experienced, whatever the protocol guarantees: the harm that they suffered, and their waits.

use records::outage::{OUTAGE, UNAVAILABLE, USUAL_LATENCY, is_ordinary};
use reports::stats::{CensoredSample, Observation};
use sim_core::outcome::Metrics;

use super::columns::{self, Cell, NO_OUTAGE, UNDECIDED, has_default};
use super::sweep::Findings;
use super::table::cell;
use super::wording::{self, Count, Figure, Harm};
use crate::numbers::{amount, capitalised, observed};

/// What follows a harm that did not happen, but could have.
const UNGUARANTEED: &str = ", though that is not guaranteed";

/// The most harms that are named.
const NAMED: usize = 2;

/// The experience over all configurations of a sweep, as sentences without their full stop.
#[derive(Clone, Debug, Default)]
pub(crate) struct Experience {
    /// What happened, the worst first.
    pub(crate) harms: Vec<Suffered>,
    /// What did not happen, or could not be told.
    pub(crate) spared: Vec<String>,
    /// How long things took.
    pub(crate) figures: Vec<String>,
}

/// A harm that happened.
#[derive(Clone, Debug)]
pub(crate) struct Suffered {
    /// The properties or the metric that count it.
    pub(crate) names: Vec<&'static str>,
    pub(crate) words: String,
}

/// How much of a harm one configuration had.
#[derive(Clone, Copy)]
struct Amount {
    hits: u64,
    /// The runs that could tell.
    of: u64,
    /// The mean of a share, or else the share of the runs.
    size: f64,
}

/// `None` where the harm does not apply, or its values were not kept.
fn measure(findings: &Findings<'_>, at: usize, count: Count) -> Option<Amount> {
    let aggregate = &findings.aggregates[at];
    let of_runs = |hits: u64, of: u64| Amount { hits, of, size: hits as f64 / of.max(1) as f64 };
    let metric = match count {
        Count::Violations(names) => {
            let tested = names.iter().filter_map(|name| aggregate.properties.get(name));
            let worst = tested.max_by_key(|it| (it.broken, std::cmp::Reverse(it.kept)))?;
            return Some(of_runs(worst.broken, worst.broken + worst.kept));
        }
        // The default of a vote is its decision.
        Count::Runs(UNDECIDED | "undecided_nodes_count")
            if has_default(&findings.plan.points[at]) =>
        {
            return None;
        }
        Count::Runs(metric)
        | Count::Above(metric, _)
        | Count::Unfinished(metric)
        | Count::Share(metric) => metric,
    };
    let sample = aggregate.samples.get(metric)?;
    let limit = match count {
        Count::Above(_, key) => findings.plan.points[at].resolved()["workload"][key].as_f64()?,
        _ => 0.0,
    };
    let is_hit = |seen: &&Observation| match count {
        Count::Unfinished(_) => seen.censored,
        _ => seen.value > limit,
    };
    let hits = sample.iter().filter(is_hit).count() as u64;
    let mut amount = of_runs(hits, sample.len() as u64);
    if let Count::Share(_) = count {
        amount.size = sample.iter().map(|seen| seen.value).sum::<f64>() / amount.of.max(1) as f64;
    }
    Some(amount)
}

/// ` in 3 of 10 runs`, or nothing for a single run.
pub(crate) fn in_runs(hits: u64, runs: u64) -> String {
    match runs {
        0 | 1 => String::new(),
        _ if hits == runs => format!(" in all {runs} runs"),
        _ => format!(" in {hits} of {runs} runs"),
    }
}

/// The first violated property that the wording has no words for. A wording leaves those guarantees that clients do not
/// notice to the verdict.
fn given_up(findings: &Findings<'_>, at: usize) -> Option<&'static str> {
    let has_no_words = wording::of(findings.plan.points[at].entry.problem).harms.is_empty();
    let mut properties = findings.aggregates[at].properties.iter();
    properties
        .find(|(_, it)| (has_no_words || !it.promised) && it.broken > 0)
        .map(|(name, _)| *name)
}

/// The first property that one configuration guarantees and another does not, which the figures do not show.
fn weaker(findings: &Findings<'_>) -> Option<String> {
    let all = findings.aggregates;
    let is_promised =
        |name: &str| all.iter().any(|it| it.properties.get(name).is_some_and(|it| it.promised));
    for (at, aggregate) in all.iter().enumerate() {
        let mut properties = aggregate.properties.iter();
        if let Some((name, _)) = properties.find(|(name, it)| !it.promised && is_promised(name)) {
            return Some(format!(
                "The property {name} is not guaranteed{}",
                findings.labels.at(at)
            ));
        }
    }
    None
}

/// What keeps the clients of a point from their answers, if anything does.
fn unserved(findings: &Findings<'_>, at: usize) -> Option<String> {
    let (point, aggregate) = (&findings.plan.points[at], &findings.aggregates[at]);
    let requests = aggregate.requests;
    if findings.is_cut_off(at) {
        return Some("Clients that are cut off got no answer".to_owned());
    }
    if findings.is_overloaded(at) {
        // A rate that is varied stands in the label.
        let rate =
            point.simulation.workload().rate.filter(|_| point.param("workload.rate").is_none());
        let rate = rate.map(|rate| format!(" at {rate}"));
        let what =
            if requests.refused * 40 > requests.answered { "were refused" } else { "piled up" };
        return Some(format!("Overloaded{}: requests {what}", rate.unwrap_or_default()));
    }
    // Other problems have words of their own, and need not answer at a node that is faulty.
    if !point.entry.about.is_service && !wording::of(point.entry.problem).harms.is_empty() {
        return None;
    }
    if requests.silent_runs > 0 && point.entry.about.is_service {
        return Some(format!(
            "No request was answered{}",
            in_runs(requests.silent_runs, aggregate.runs)
        ));
    }
    let share =
        requests.unanswered as f64 / (requests.answered + requests.unanswered).max(1) as f64;
    (share > 0.01).then(|| format!("{} of the requests got no answer", amount(UNDECIDED, share)))
}

/// Whether the clients or agents of a point suffered any harm.
pub(crate) fn is_harmed(findings: &Findings<'_>, at: usize) -> bool {
    let harms = wording::of(findings.plan.points[at].entry.problem).harms;
    let has_happened =
        |harm: &Harm| measure(findings, at, harm.count).is_some_and(|it| it.hits > 0);
    harms.iter().any(has_happened)
        || given_up(findings, at).is_some()
        || unserved(findings, at).is_some()
}

/// The attack that a row is about, if nobody made it.
pub(crate) fn untried_attack(findings: &Findings<'_>, at: usize) -> Option<String> {
    let attack = findings.plan.points[at].param("protocol.attack")?;
    let successes = findings.aggregates[at].samples.get("attack_success_ratio")?;
    successes.is_empty().then(|| crate::values::text(&attack))
}

impl Experience {
    pub(crate) fn of(findings: &Findings<'_>) -> Self {
        let mut problems: Vec<&str> = Vec::new();
        for point in &findings.plan.points {
            if !problems.contains(&point.entry.problem) {
                problems.push(point.entry.problem);
            }
        }
        let mut experience = Self::default();
        for problem in &problems {
            let mut points: Vec<usize> = (0..findings.aggregates.len()).collect();
            points.retain(|at| findings.plan.points[*at].entry.problem == *problem);
            for harm in wording::of(problem).harms {
                if !harm.is_fallback || experience.harms.is_empty() {
                    experience.add_harm(findings, &points, harm);
                }
            }
        }
        let points: Vec<usize> = (0..findings.aggregates.len()).collect();
        let violated = points.iter().find_map(|at| given_up(findings, *at));
        if let (Some(property), true) = (violated, experience.harms.is_empty()) {
            let amounts = amounts(&points, |at| {
                let tested = findings.aggregates[at].properties.get(property)?;
                let (hits, of) = (tested.broken, tested.broken + tested.kept);
                Some(Amount { hits, of, size: hits as f64 / of.max(1) as f64 })
            });
            let words =
                format!("The property {property} was violated{}", spread(findings, &amounts));
            experience.harms.push(Suffered { names: vec![property], words });
        }
        experience.harms.truncate(NAMED);
        if let Some((at, words)) =
            points.iter().find_map(|at| Some((*at, unserved(findings, *at)?)))
        {
            let words = words + &findings.labels.at(at);
            experience.harms.push(Suffered { names: Vec::new(), words });
        }
        if experience.spared.iter().all(|it| !it.ends_with(UNGUARANTEED)) {
            experience.spared.extend(weaker(findings));
        }
        // What holds for the points of one problem says nothing of the others.
        if let [problem] = problems[..] {
            experience.add_figures(findings, wording::of(problem).figures);
        } else {
            experience.spared.clear();
            if findings.plan.points.iter().all(|point| point.entry.about.is_service) {
                experience.add_figures(findings, &[]);
            }
        }
        experience
    }

    fn add_harm(&mut self, findings: &Findings<'_>, points: &[usize], harm: &Harm) {
        let amounts = amounts(points, |at| measure(findings, at, harm.count));
        let larger =
            |one: &&(usize, Amount), other: &&(usize, Amount)| one.1.size.total_cmp(&other.1.size);
        let Some((at, worst)) = amounts.iter().rev().max_by(larger) else { return };
        if worst.hits > 0 {
            let words = match harm.count {
                Count::Share(metric) => {
                    let bound = if points.len() > 1 { "up to " } else { "" };
                    let size = format!("{bound}{}", amount(metric, worst.size));
                    capitalised(&harm.some.replace("{}", &size)) + &findings.labels.at(*at)
                }
                _ => format!("{}{}", harm.some, spread(findings, &amounts)),
            };
            let names = match harm.count {
                Count::Violations(names) => names.to_vec(),
                Count::Runs(metric)
                | Count::Above(metric, _)
                | Count::Unfinished(metric)
                | Count::Share(metric) => {
                    vec![metric]
                }
            };
            self.harms.push(Suffered { names, words });
            return;
        }
        let checked: u64 = amounts.iter().map(|(_, amount)| amount.of).sum();
        let runs: u64 = points.iter().map(|at| findings.aggregates[*at].runs).sum();
        let words = match checked {
            0 => harm.unchecked.to_owned(),
            _ if checked == runs || harm.none.is_empty() => harm.none.to_owned(),
            _ => format!("{} in the {checked} of {runs} runs that could tell", harm.none),
        };
        let is_unguaranteed = |at: &usize| {
            let properties = &findings.aggregates[*at].properties;
            harm.excluded_by.iter().filter_map(|name| properties.get(name)).any(|it| !it.promised)
        };
        let luck =
            if checked > 0 && points.iter().any(is_unguaranteed) { UNGUARANTEED } else { "" };
        self.spared.extend((!words.is_empty()).then(|| words + luck));
    }

    fn add_figures(&mut self, findings: &Findings<'_>, mut figures: &[Figure]) {
        if findings.plan.points[0].entry.about.is_service {
            let endless = |at: usize| match cell_of(findings, at, UNAVAILABLE) {
                Cell::Value { middle: Observation { value, censored: true }, .. } => {
                    Some((at, value))
                }
                _ => None,
            };
            let all = (0..findings.aggregates.len()).filter_map(endless);
            if let Some((at, length)) = all.max_by(|one, other| one.1.total_cmp(&other.1)) {
                let (length, at) = (amount(UNAVAILABLE, length), findings.labels.at(at));
                self.figures.push(format!("No answers for the last {length} of the run{at}"));
                return;
            }
            if let Some(outage) = rare_outage(findings).or_else(|| figure(findings, UNAVAILABLE)) {
                self.figures.push(format!("No answers for {outage}"));
                return;
            }
            let is_none = |at: usize| cell_of(findings, at, UNAVAILABLE) == NO_OUTAGE;
            if !findings.is_fault_free() && (0..findings.aggregates.len()).all(is_none) {
                self.figures.push("No outage".to_owned());
            }
            if figures.is_empty() {
                figures = &[(Metrics::LATENCY, "A request took {}")];
            }
        }
        for (metric, words) in figures {
            if self.harms.iter().any(|harm| harm.names.contains(metric)) {
                continue;
            }
            // Beside a harm, a time that did not end would only be the length of the run.
            let value = figure(findings, metric)
                .filter(|it| self.harms.is_empty() || !it.starts_with("more than"));
            self.figures.extend(value.map(|value| words.replace("{}", &value)));
        }
    }
}

/// The longest outage and the runs that have one, where the median run of every configuration has none. The median
/// is then an ordinary latency.
fn rare_outage(findings: &Findings<'_>) -> Option<String> {
    let (mut longest, mut hits) = (0.0_f64, 0);
    for (at, aggregate) in findings.aggregates.iter().enumerate() {
        let Cell::Value { middle, .. } = cell_of(findings, at, UNAVAILABLE) else { continue };
        let usual = aggregate.samples.get(USUAL_LATENCY)?;
        if !is_ordinary(&[middle], usual) {
            return None;
        }
        let usual = [CensoredSample::new(usual.iter().copied()).median()?];
        for wait in aggregate.samples.get(OUTAGE)?.iter().filter(|it| !is_ordinary(&[**it], &usual))
        {
            (longest, hits) = (longest.max(wait.value), hits + 1);
        }
    }
    let runs = in_runs(hits, findings.runs());
    (hits > 0)
        .then(|| format!("up to {}{runs}; the others had no outage", amount(UNAVAILABLE, longest)))
}

fn amounts(points: &[usize], of: impl Fn(usize) -> Option<Amount>) -> Vec<(usize, Amount)> {
    points.iter().filter_map(|at| Some((*at, of(*at)?))).collect()
}

/// In which runs something happened: those of its only configuration, or those of all.
fn spread(findings: &Findings<'_>, amounts: &[(usize, Amount)]) -> String {
    let hit: Vec<&(usize, Amount)> = amounts.iter().filter(|(_, it)| it.hits > 0).collect();
    if let [(at, amount)] = hit[..] {
        return in_runs(amount.hits, findings.aggregates[*at].runs) + &findings.labels.at(*at);
    }
    let (hits, points) = (hit.iter().map(|(_, it)| it.hits).sum(), findings.aggregates.len());
    let runs = in_runs(hits, findings.runs());
    if hit.len() == points {
        runs
    } else {
        format!("{runs}, in {} of {points} configurations", hit.len())
    }
}

fn cell_of(findings: &Findings<'_>, at: usize, metric: &'static str) -> Cell {
    let point = &findings.plan.points[at];
    let mut column = columns::merged([metric].into_iter(), &columns::declared(point))[0];
    // The table has the worst run of only some times, and a sentence must not have other figures than the table.
    column.has_worst &= columns::declared(point).iter().any(|it| it.metric == metric);
    cell(&column, (point, &findings.aggregates[at]), false)
}

/// The figure of the table for a metric, or its range over the configurations, with the worst run.
fn figure(findings: &Findings<'_>, metric: &'static str) -> Option<String> {
    let (mut middles, mut worsts, mut has_none) = (Vec::new(), Vec::new(), false);
    for at in 0..findings.aggregates.len() {
        match cell_of(findings, at, metric) {
            Cell::Value { middle, worst } => {
                middles.push(middle);
                worsts.extend(worst);
            }
            _ => has_none = true,
        }
    }
    let by_value = |one: &Observation, other: &Observation| one.value.total_cmp(&other.value);
    let told = |seen: Observation| observed(metric, seen).replace("> ", "more than ");
    let lowest = told(middles.iter().copied().min_by(by_value)?);
    let highest = told(middles.iter().copied().max_by(by_value)?);
    let worst = worsts.into_iter().max_by(by_value).map(told).filter(|worst| *worst != highest);
    let worst = worst.map(|worst| format!(" (worst {worst})")).unwrap_or_default();
    Some(match (has_none, lowest == highest) {
        (true, _) if metric == UNAVAILABLE => format!("up to {highest}{worst}"),
        // The configurations without a value may be the worst ones.
        (true, _) => return None,
        (false, true) => format!("{highest}{worst}"),
        (false, false) => format!("{lowest} to {highest}{worst}"),
    })
}
