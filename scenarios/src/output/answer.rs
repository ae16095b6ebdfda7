//! The answer that a result begins with: one to three sentences with figures and intervals.
//!
//! Which metric they are about is fixed before the runs, by [`question`](crate::question).

use reports::stats::{
    CensoredSample, Interval, MeanShare, Observation, Proportion, alike, is_share, metric_mean,
    percent,
};
use sim_core::outcome::{Metrics, Verdict};
use sim_core::places::{Place, of_place};

use crate::aggregate::{Aggregate, Capacity, Requests, Tested};
use crate::capacity::hides;
use crate::evaluate::{Answer, Evaluation};
use crate::expect::{Claim, Stat};
pub use crate::numbers::capitalised;
use crate::plan::Plan;
use crate::point::Point;
use crate::question::{Asked, asked, is_latency, plain_words, region_of, short, unit, words};
use crate::registry::kind_of_answer;
use crate::suite::Suite;
use crate::terminal::{aligned, plural};

pub use crate::findings::naming::{label, protocol_name};
use crate::findings::naming::{whose, whose_but};
use crate::terminal::SHOWN;

/// The most points of which each has its figure in a sentence; of more the ends are told.
const NAMED: usize = 4;

/// Said of a value that has no interval.
const NO_INTERVAL: &str = "too few runs for an interval";

/// The answer of a sweep.
pub fn of_sweep(plan: &Plan, folds: &[Aggregate], evaluated: &[Vec<Evaluation>]) -> String {
    if folds.iter().all(|aggregate| aggregate.runs == 0) {
        return "No run was made, so nothing is known.".to_owned();
    }
    let (metrics, chance): (Vec<String>, Vec<Option<String>>) = (0..plan.scenarios.len())
        .filter_map(|index| metric(plan, index, folds, &evaluated[index]))
        .unzip();
    let mut sentences = vec![verdicts(plan, folds, evaluated)];
    let years = crate::findings::yearly::told(plan, folds);
    sentences.extend(
        (!years.is_empty())
            .then(|| format!("Minutes a year without an answer in time: {}.", listed(&years))),
    );
    sentences.extend(capacities(plan, folds));
    sentences.extend((!metrics.is_empty()).then(|| format!("{}.", metrics.join("; "))));
    sentences.extend(chance.into_iter().flatten());
    sentences.extend(unmet(plan, evaluated));
    sentences.join(" ")
}

/// The highest rate of requests that each service carries, where the rate was varied.
pub(crate) fn capacities(plan: &Plan, folds: &[Aggregate]) -> Option<String> {
    let mut told: Vec<String> = Vec::new();
    for (point, fold) in plan.points.iter().zip(folds) {
        let Some(Capacity { carried, beyond }) = fold.capacity else { continue };
        let is = match (carried.map(short), beyond.map(short)) {
            (Some(carried), Some(beyond)) => format!("{carried}/s ({beyond}/s is too much)"),
            (Some(carried), None) => format!("{carried}/s or more"),
            (None, beyond) => format!("less than {}/s", beyond.unwrap_or_default()),
        };
        let told_of_it = format!("{} {is}", whose_but(point, "workload.rate"));
        if !told.contains(&told_of_it) {
            told.push(told_of_it);
        }
    }
    (!told.is_empty()).then(|| format!("Highest load carried: {}.", listed(&told)))
}

/// What clients got: how many of their requests were answered, or why none was.
pub(crate) fn clients(plan: &Plan, folds: &[Aggregate]) -> String {
    let total: u64 = folds.iter().map(|fold| fold.runs).sum();
    let sum = |of: fn(&Requests) -> u64| folds.iter().map(|fold| of(&fold.requests)).sum::<u64>();
    let (answered, unanswered) = (sum(|it| it.answered), sum(|it| it.unanswered));
    let (silent, undecided) = (sum(|it| it.silent_runs), sum(|it| it.undecided_runs));
    if silent == total {
        let runs = if total == 1 { "the run".to_owned() } else { format!("any of {total} runs") };
        return format!("No request was answered in {runs}{}", outage(plan, folds));
    }
    if silent > 0 {
        return format!("No request was answered in {silent} of {total} runs");
    }
    if undecided > 0 {
        return format!("No decision was reached in {undecided} of {total} runs");
    }
    match (answered, unanswered) {
        (0, 0) => "Clients asked for nothing".to_owned(),
        (_, 0) => "All requests were answered".to_owned(),
        (answered, unanswered) => {
            let share = answered as f64 / (answered + unanswered) as f64;
            // Rounded down, since not all were.
            format!("{} % of the requests were answered", (share * 1e4).floor() / 100.0)
        }
    }
}

/// Since when all servers were out of use, if that is so in each run.
fn outage(plan: &Plan, folds: &[Aggregate]) -> String {
    let all_out = |(point, fold): (&Point, &Aggregate)| {
        let [most, fewest] = fold.out_of_use?;
        let is_all = fewest.nodes == point.simulation.setup().nodes;
        is_all.then_some((most.since.max(fewest.since)?, fewest.down == fewest.nodes))
    };
    let out: Option<Vec<_>> = plan.points.iter().zip(folds).map(all_out).collect();
    let Some((since, are_down)) = out.and_then(|out| out.into_iter().max()) else {
        return String::new();
    };
    let what = if are_down { "down" } else { "out of use" };
    format!(": all servers were {what} from {since} s on")
}

/// How the runs ended.
fn verdicts(plan: &Plan, folds: &[Aggregate], evaluated: &[Vec<Evaluation>]) -> String {
    let count = |verdict| folds.iter().map(|aggregate| aggregate.count(verdict)).sum::<u64>();
    let total: u64 = folds.iter().map(|aggregate| aggregate.runs).sum();
    let clients = clients(plan, folds);
    if count(Verdict::Pass) == total {
        let least = folds.iter().map(|aggregate| aggregate.runs).min().unwrap_or(0);
        if folds.len() > 1 && least == 1 {
            return format!(
                "{clients}, and all {total} runs passed. One run of a point does not tell how often it \
                 fails: use more --seeds."
            );
        }
        let most = percent(Proportion { hits: 0, total: least }.ends().1);
        let of = if folds.len() > 1 { "the runs of any point" } else { "all runs" };
        let unjudged = match folds.iter().any(|fold| fold.checks_liveness) {
            true => "",
            false => " Liveness was not judged, as `gst` is \"never\".",
        };
        return format!(
            "{clients}, and all {total} runs passed: at most {most} % of {of} fail, with 95 % \
             confidence.{unjudged}"
        );
    }
    let is_of_requests = |fold: &Aggregate| {
        let is_known = |(name, tested): (&&str, &Tested)| {
            tested.is_liveness && !tested.of_requests && fold.broken.contains_key(name)
        };
        let answers =
            |(name, tested): (&&str, &Tested)| tested.of_requests && fold.broken.contains_key(name);
        !fold.properties.iter().any(is_known) || fold.properties.iter().any(answers)
    };
    let stalled = match folds.iter().all(is_of_requests) {
        true => "requests stayed unanswered (stalled)",
        false => "what was due did not come (stalled)",
    };
    let clauses = [
        (Verdict::Unsafe, "a promise was broken (unsafe)"),
        (Verdict::Stalled, stalled),
        (Verdict::Panicked, "the protocol panicked"),
        (Verdict::Nondeterministic, "a repeated run differed"),
        (Verdict::Inconclusive, "nothing can be told (inconclusive)"),
    ];
    let clauses = clauses.into_iter().filter(|(verdict, _)| count(*verdict) > 0);
    let clauses =
        clauses.map(|(verdict, what)| format!("{what} in {}", shares(plan, folds, verdict)));
    let told = clauses.collect::<Vec<_>>().join("; ");
    let all_hold = evaluated.iter().flatten().all(|it| it.answer == Answer::Holds);
    let as_expected = if all_hold { ", as the scenario expects" } else { "" };
    format!("{clients}. {}{as_expected}.", capitalised(&told))
}

/// In how many runs of each protocol this was the verdict.
fn shares(plan: &Plan, folds: &[Aggregate], verdict: Verdict) -> String {
    let points: Vec<(&Point, &Aggregate)> = plan.points.iter().zip(folds).collect();
    let blocks: Vec<_> =
        points.chunk_by(|one, next| protocol_name(one.0) == protocol_name(next.0)).collect();
    let share = |block: &&[(&Point, &Aggregate)]| {
        let hits = block.iter().map(|(_, aggregate)| aggregate.count(verdict)).sum();
        let total = block.iter().map(|(_, aggregate)| aggregate.runs).sum();
        let struck = block.iter().filter(|(_, aggregate)| aggregate.count(verdict) > 0).count();
        let whose = match blocks.len() {
            1 => String::new(),
            _ => format!(" of {}", protocol_name(block[0].0)),
        };
        // The points of a block share their seeds, so that together they have no interval.
        match block.len() {
            1 => {
                let rate = Proportion { hits, total };
                format!("{hits} of {total} runs{whose} ({})", rate.bound())
            }
            _ if struck == 0 => format!("none of {total} runs{whose}"),
            all => format!("{hits} of {total} runs{whose} (at {struck} of {all} points)"),
        }
    };
    let is_struck = |block: &&&[(&Point, &Aggregate)]| {
        block.iter().any(|(_, aggregate)| aggregate.count(verdict) > 0)
    };
    // Two are told side by side; of more, those that it happened to.
    let told: Vec<_> = match blocks.len() {
        ..=2 => blocks.iter().map(share).collect(),
        _ => blocks.iter().filter(is_struck).map(share).collect(),
    };
    let others = match blocks.len() - told.len() {
        0 => "",
        _ => ", and in none of the others",
    };
    format!("{}{others}", told.join(" and "))
}

/// What the answer of a scenario is about, in its points.
struct Figures<'a> {
    points: &'a [Point],
    folds: &'a [Aggregate],
    all: Vec<Asked>,
}

impl<'a> Figures<'a> {
    fn of(plan: &'a Plan, index: usize, folds: &'a [Aggregate]) -> Self {
        let range = plan.ranges[index].clone();
        let (points, folds) = (&plan.points[range.clone()], &folds[range]);
        Self { points, folds, all: asked(&plan.scenarios[index].expectations, points) }
    }

    /// The first metric that some run has.
    fn first(&self) -> Option<&Asked> {
        let has = |fold: &Aggregate, it: &Asked| {
            fold.samples.get(it.metric.name).is_some_and(|sample| !sample.is_empty())
        };
        self.all.iter().find(|it| self.folds.iter().any(|fold| has(fold, it)))
    }

    /// What each point has of a metric, without those that have nothing.
    fn found(&self, asked: &Asked) -> Vec<(&'a Point, Estimate)> {
        let estimate = |fold: &Aggregate| {
            let sample = fold.samples.get(asked.metric.name).map_or(&[][..], Vec::as_slice);
            Estimate::of(sample, asked)
        };
        let estimates = self.points.iter().zip(self.folds).map(|(point, fold)| {
            match hides(asked.metric.name, point, fold) {
                true => (point, Estimate::Unknown("overloaded".to_owned())),
                false => (point, estimate(fold)),
            }
        });
        estimates.filter(|(_, estimate)| !matches!(estimate, Estimate::Unmeasured)).collect()
    }

    /// The same for the clients of each region, if there are several: what one saw says nothing of the others.
    fn by_region(&self) -> Vec<(&'static str, Vec<(&'a Point, Estimate)>)> {
        let regions =
            self.all.iter().filter_map(|it| Some((region_of(it.metric.name)?, self.found(it))));
        let regions: Vec<_> = regions.filter(|(_, found)| !found.is_empty()).collect();
        if regions.len() > 1 { regions } else { Vec::new() }
    }
}

/// What a metric of regions measures.
fn of_regions(asked: &Asked) -> &'static str {
    match of_place(asked.metric.name).map(|it| it.what) {
        Some(Place::Outage) => "longest outage for the clients of a region",
        _ => "time to an answer for the clients of a region",
    }
}

/// The metric that a scenario asks for, in its points, and which of them may differ by chance alone.
fn metric(
    plan: &Plan,
    index: usize,
    folds: &[Aggregate],
    evaluated: &[Evaluation],
) -> Option<(String, Option<String>)> {
    let figures = Figures::of(plan, index, folds);
    let asked = figures.first()?;
    let whose = match plan.scenarios.len() {
        1 => String::new(),
        _ => format!("{}, ", crate::diagnostic::clean(&plan.scenarios[index].name)),
    };
    let expected = as_expected(asked, evaluated);
    let by_region = figures.by_region();
    let mut chance = None;
    let (name, told) = match (&by_region[..], figures.points.len()) {
        ([], _) => {
            let found = figures.found(asked);
            chance = close(asked, &found);
            (words(asked.metric.name), told_of_points(asked, &found))
        }
        (regions, 1) => {
            let each = regions.iter().map(|(region, found)| format!("{region} {}", found[0].1));
            (of_regions(asked).to_owned(), each.collect::<Vec<_>>().join(", "))
        }
        // `regions` has the others.
        (regions, _) => (of_regions(asked).to_owned(), ends_of_regions(regions)),
    };
    let what = format!("{whose}{name}, {}", statistic(asked.stat));
    let remark = format!(" ({NO_INTERVAL})");
    let told = match told.matches(&remark).count() {
        0 | 1 => told,
        _ => {
            format!("{} (values without an interval have too few runs)", told.replace(&remark, ""))
        }
    };
    Some((format!("{}: {told}{expected}", capitalised(&what)), chance))
}

/// Which of the points that are told have intervals that overlap, though their figures differ.
fn close(asked: &Asked, found: &[(&Point, Estimate)]) -> Option<String> {
    let first = found.first()?.0;
    let several = found.iter().any(|(point, _)| protocol_name(point) != protocol_name(first));
    let kind = |point: &Point| kind_of_answer(point.entry.problem).to_owned();
    let is_alike = |point: &Point| !is_latency(asked.metric.name) || kind(point) == kind(first);
    let mut known: Vec<(f64, [f64; 2], &str, &Point)> = found
        .iter()
        .filter(|(point, _)| is_alike(point))
        .filter_map(|(point, it)| match it {
            Estimate::Known(value, Interval { lo: Some(lo), hi: Some(hi) }, told) => {
                Some((*value, [*lo, *hi], &**told, *point))
            }
            _ => None,
        })
        .collect();
    if found.len() > NAMED {
        // Of so many, only the ends are told.
        known.sort_by(|one, other| one.0.total_cmp(&other.0));
        known = vec![*known.first()?, *known.last()?];
    }
    let all = known.len() * known.len().saturating_sub(1) / 2;
    let name = |point: &Point| if several { whose(point) } else { label(point) };
    let mut pairs = Vec::new();
    for (at, one) in known.iter().enumerate() {
        let others = known
            .iter()
            .skip(at + 1)
            .filter(|other| one.2 != other.2 && one.1[0] <= other.1[1] && other.1[0] <= one.1[1]);
        pairs.extend(others.map(|other| format!("{} and {}", name(one.3), name(other.3))));
    }
    match pairs.len() {
        0 => None,
        many if many == all && many > 1 => {
            Some("These differences may be chance, as the intervals overlap.".to_owned())
        }
        _ => Some(format!(
            "The difference between {} may be chance, as the intervals overlap.",
            pairs.join(", and between ")
        )),
    }
}

/// The lowest and the highest figure, each with its region and point.
fn ends_of_regions(regions: &[(&str, Vec<(&Point, Estimate)>)]) -> String {
    let each = regions.iter().flat_map(|(region, found)| {
        let known = found.iter().filter_map(|(point, it)| Some((it.value()?, it, *point)));
        known.map(move |(value, it, point)| {
            (value, format!("{it} in {region} with {}", whose(point)))
        })
    });
    let mut known: Vec<_> = each.collect();
    known.sort_by(|one, other| one.0.total_cmp(&other.0));
    let too_few = |(_, it): &(&Point, Estimate)| match it {
        Estimate::TooFew(_, _, [have, need]) => Some(format!(
            "not known from {have} runs, as {need} are needed; the table has what all of them showed"
        )),
        _ => None,
    };
    match &known[..] {
        [] => regions
            .iter()
            .flat_map(|(_, found)| found)
            .find_map(too_few)
            .unwrap_or_else(|| "not known at any point".to_owned()),
        [(_, only)] => only.clone(),
        [(_, lowest), .., (_, highest)] => format!("from {lowest} to {highest}"),
    }
}

/// What the clients of each region got from each point, as a table; nothing where the answer has it all.
pub fn regions(plan: &Plan, folds: &[Aggregate]) -> Vec<String> {
    let mut lines = Vec::new();
    for index in 0..plan.scenarios.len() {
        let figures = Figures::of(plan, index, folds);
        let by_region = figures.by_region();
        let Some(asked) = figures.first().filter(|_| figures.points.len() > 1) else { continue };
        if by_region.is_empty() {
            continue;
        }
        let mut rows = vec![vec![format!("  {}, {}", of_regions(asked), statistic(asked.stat))]];
        rows[0].extend(by_region.iter().map(|(region, _)| (*region).to_owned()));
        // Beside outages, what an answer costs while nothing is wrong.
        let others = figures.all.iter().filter(|it| it.metric.name == Metrics::LATENCY);
        let others: Vec<_> = others.map(|it| (it.metric.name, figures.found(it))).collect();
        rows[0].extend(others.iter().map(|(name, _)| plain_words(name).to_owned()));
        for point in figures.points.iter().take(SHOWN) {
            let mut row = vec![format!("  {}", whose(point))];
            row.extend(by_region.iter().chain(&others).map(|(_, found)| {
                let own = found.iter().find(|(of, _)| std::ptr::eq(*of, point));
                own.map_or_else(|| "·".to_owned(), |(_, it)| it.brief())
            }));
            rows.push(row);
        }
        lines.push(String::new());
        lines.extend(aligned(&rows));
        let more = figures.points.len().saturating_sub(SHOWN);
        lines.extend((more > 0).then(|| format!("  … and {more} more points in points.csv")));
    }
    lines
}

/// The figures of some points: of each if they are few, else the lowest and the highest. Latencies stand
/// apart where an answer means something else.
fn told_of_points(asked: &Asked, found: &[(&Point, Estimate)]) -> String {
    let kind = |point: &Point| match is_latency(asked.metric.name) {
        true => kind_of_answer(point.entry.problem).to_owned(),
        false => String::new(),
    };
    let mut kinds: Vec<String> = Vec::new();
    for (point, _) in found {
        if !kinds.contains(&kind(point)) {
            kinds.push(kind(point));
        }
    }
    let protocols: Vec<String> = found.iter().map(|(point, _)| protocol_name(point)).collect();
    let several = protocols.iter().any(|name| *name != protocols[0]);
    let blocks = |kind_of_block: &String| {
        let of_kind: Vec<_> =
            found.iter().filter(|(point, _)| kind(point) == *kind_of_block).collect();
        let blocks = of_kind.chunk_by(|one, next| protocol_name(one.0) == protocol_name(next.0));
        let told = blocks.map(|block| {
            let name = if several { protocol_name(block[0].0) + " " } else { String::new() };
            format!("{name}{}", told_of_block(block, found.len()))
        });
        let told = told.collect::<Vec<_>>().join(", ");
        if kinds.len() > 1 { format!("{kind_of_block}: {told}") } else { told }
    };
    kinds.iter().map(blocks).collect::<Vec<_>>().join("; ")
}

fn told_of_block(block: &[&(&Point, Estimate)], all: usize) -> String {
    let at = |point: &Point| match label(point) {
        label if label.is_empty() => label,
        label => format!(" at {label}"),
    };
    if block.len() == 1 || all <= NAMED {
        let each = block.iter().map(|(point, estimate)| {
            let place = if block.len() > 1 { at(point) } else { String::new() };
            format!("{estimate}{place}")
        });
        return each.collect::<Vec<_>>().join(", ");
    }
    let mut known: Vec<_> =
        block.iter().filter_map(|it| it.1.value().map(|value| (value, it))).collect();
    known.sort_by(|one, other| one.0.total_cmp(&other.0));
    let ([(_, lowest), .., (_, highest)], count) = (&known[..], block.len()) else {
        let needed = block.iter().find_map(|it| match it.1 {
            Estimate::TooFew(_, _, [_, need]) => Some(format!(", as {need} runs are needed")),
            _ => None,
        });
        let (unknown, needed) = (block.len() - known.len(), needed.unwrap_or_default());
        return format!("not known at {unknown} of {} points{needed}", block.len());
    };
    let ends = [lowest, highest].map(|it| format!("{}{}", it.1, at(it.0)));
    if known.len() == count && lowest.1.to_string() == highest.1.to_string() {
        return format!("{} at each of {count} points", lowest.1);
    }
    let unknown = match count - known.len() {
        0 => String::new(),
        unknown => format!(", not known at {unknown}"),
    };
    format!("from {} to {} over {count} points{unknown}", ends[0], ends[1])
}

/// What is known of a statistic.
enum Estimate {
    /// No run has a value.
    Unmeasured,
    /// The runs do not tell it, for this reason.
    Unknown(String),
    /// There are too few runs for the statistic: what they showed, and how many there are of how many needed.
    TooFew(String, &'static str, [usize; 2]),
    /// The value, its interval, and how both are told.
    Known(f64, Interval, String),
}

impl Estimate {
    fn of(sample: &[Observation], asked: &Asked) -> Self {
        if sample.is_empty() {
            return Self::Unmeasured;
        }
        let unit = unit(asked.metric.name);
        let known = |value: f64, interval: Interval| {
            let ends = interval;
            let (shown, interval, unit) = in_seconds(value, interval, unit);
            let shown = short(shown);
            let told = match between(interval, unit) {
                ends if ends == format!("{shown}–{shown}") => format!("{shown}{unit}"),
                ends => format!("{shown}{unit} ({ends})"),
            };
            Self::Known(value, ends, told)
        };
        let censored = CensoredSample::new(sample.iter().copied());
        let q = match asked.stat {
            Stat::P50 => 0.5,
            Stat::P90 => 0.9,
            Stat::P99 => 0.99,
            _ => {
                let unfinished = censored.watched().len();
                if unfinished > 0 {
                    let runs = sample.len();
                    return Self::Unknown(format!("unfinished in {unfinished} of {runs} runs"));
                }
                if is_share(asked.metric.name) {
                    let mut shares = MeanShare::default();
                    sample.iter().for_each(|it| shares.record(it.value));
                    if let (Some(mean), Some(text)) = (shares.mean(), shares.text()) {
                        let unknown = Interval { lo: None, hi: None };
                        return Self::Known(mean, shares.interval().unwrap_or(unknown), text);
                    }
                }
                let values: Vec<f64> = sample.iter().map(|it| it.value).collect();
                if let Some(value) = alike(&values) {
                    let only = Interval { lo: Some(value), hi: Some(value) };
                    return Self::Known(value, only, format!("{}{unit} in each run", short(value)));
                }
                let mean = metric_mean(asked.metric.name, &values);
                return mean.map_or(Self::Unmeasured, |mean| known(mean.value, mean.interval));
            }
        };
        match censored.quantile(q) {
            Ok(Some(value)) => known(value, censored.quantile_interval(q)),
            Ok(None) => match censored.quantile_interval(q).lo {
                Some(least) => Self::Unknown(format!("more than {}{unit}", short(least))),
                None => Self::Unknown("not known".to_owned()),
            },
            Err(too_few) => {
                let each = censored.ended();
                let seen = match (each.first(), each.last()) {
                    (Some(least), Some(most)) if censored.watched().is_empty() => {
                        format!("{}–{}{unit}", short(*least), short(*most))
                    }
                    _ => "not known".to_owned(),
                };
                Self::TooFew(seen, statistic(asked.stat), [too_few.have, too_few.need])
            }
        }
    }

    const fn value(&self) -> Option<f64> {
        match self {
            Self::Known(value, ..) => Some(*value),
            _ => None,
        }
    }

    /// Without its interval, unless that spans a factor of two: then the value alone misleads.
    fn brief(&self) -> String {
        match self {
            Self::TooFew(seen, ..) => seen.clone(),
            Self::Known(_, Interval { lo: Some(lo), hi: Some(hi) }, text) if *hi > 2.0 * lo => {
                text.clone()
            }
            _ => self.to_string().split(" (").next().unwrap_or_default().to_owned(),
        }
    }
}

impl std::fmt::Display for Estimate {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Unmeasured => f.write_str("not measured"),
            Self::Unknown(text) | Self::Known(_, _, text) => f.write_str(text),
            Self::TooFew(seen, what, [have, need]) => {
                write!(f, "{seen} in {have} runs, too few for a {what}: {need} are needed")
            }
        }
    }
}

/// Long times in seconds.
fn in_seconds(value: f64, interval: Interval, unit: &'static str) -> (f64, Interval, &'static str) {
    const LONG_MS: f64 = 10_000.0;
    if unit != " ms" || value < LONG_MS {
        return (value, interval, unit);
    }
    let Interval { lo, hi } = interval;
    let [lo, hi] = [lo, hi].map(|end| end.map(|end| end / 1e3));
    (value / 1e3, Interval { lo, hi }, " s")
}

/// An interval without its unit, or the one end that it has.
fn between(interval: Interval, unit: &str) -> String {
    match (interval.lo, interval.hi) {
        (Some(lo), Some(hi)) => format!("{}–{}", short(lo), short(hi)),
        (Some(lo), None) => format!("≥ {}{unit}", short(lo)),
        (None, Some(hi)) => format!("≤ {}{unit}", short(hi)),
        (None, None) => NO_INTERVAL.to_owned(),
    }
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

/// Whether the metric is within the limits that the scenario has for all its points.
fn as_expected(asked: &Asked, evaluated: &[Evaluation]) -> String {
    let limits = match asked.limits {
        [None, None] => return String::new(),
        [Some(min), None] => format!("≥ {}", short(min)),
        [None, Some(max)] => format!("≤ {}", short(max)),
        [Some(min), Some(max)] => format!("{}–{}", short(min), short(max)),
    };
    let limits = format!("{limits}{}", unit(asked.metric.name));
    // What does not hold has a sentence of its own.
    match evaluated.iter().find(|it| is_about(it, asked)).map(|it| it.answer) {
        Some(Answer::Holds) => format!(", as expected ({limits})"),
        _ => String::new(),
    }
}

fn is_about(evaluation: &Evaluation, asked: &Asked) -> bool {
    matches!(&evaluation.expectation.claim, Claim::Metric { metric, stat, .. }
        if metric.name == asked.metric.name && *stat == asked.stat)
}

/// The first expectation that does not hold, and how many others there are.
fn unmet(plan: &Plan, evaluated: &[Vec<Evaluation>]) -> Option<String> {
    let all = evaluated.iter().enumerate();
    let all = all.flat_map(|(index, of_one)| of_one.iter().map(move |it| (it, index)));
    // How runs end is told by the first sentence.
    let is_told = |it: &Evaluation| matches!(it.expectation.claim, Claim::Sound { .. });
    let unmet: Vec<_> = all.filter(|(it, _)| it.answer != Answer::Holds && !is_told(it)).collect();
    let is_broken = |it: &Evaluation| matches!(it.answer, Answer::Broken(_));
    let (first, index) = unmet.iter().find(|(it, _)| is_broken(it)).or_else(|| unmet.first())?;
    let whose = match plan.scenarios.len() {
        1 => String::new(),
        _ => format!("{}: ", crate::diagnostic::clean(&plan.scenarios[*index].name)),
    };
    let found = match &first.cells[..] {
        [cell] => format!(" ({})", cell.found),
        cells => {
            let missed: Vec<_> = cells.iter().filter(|cell| cell.answer != Answer::Holds).collect();
            let start = plan.ranges[*index].start;
            let mut names: Vec<String> =
                missed.iter().map(|it| protocol_name(&plan.points[start + it.point])).collect();
            names.dedup();
            format!(" ({}, at {} of {} points)", names.join(", "), missed.len(), cells.len())
        }
    };
    let begin = if is_broken(first) { "Not as expected" } else { "Not known yet" };
    let more = match unmet.len() - 1 {
        0 => String::new(),
        more => format!(", and {more} more expectation{}", plural(more as u64)),
    };
    Some(format!("{begin}: {whose}{}{found}{more}.", first.expectation))
}

/// The answer of a suite.
pub fn of_suites(suites: &[Suite], planned: usize) -> String {
    let runs: u64 = suites.iter().map(|suite| suite.runs).sum();
    let named = |wanted: fn(Answer) -> bool| -> Vec<String> {
        let chosen = suites.iter().filter(|suite| wanted(suite.answer()));
        chosen.map(|suite| crate::diagnostic::clean(&suite.name)).collect()
    };
    let failed = named(|answer| matches!(answer, Answer::Broken(_)));
    let open = named(|answer| answer == Answer::Open);
    let of = match suites.len() {
        ran if ran == planned => ran.to_string(),
        ran => format!("{ran} (of {planned}; the others were not run)"),
    };
    let mut sentences = Vec::new();
    if failed.is_empty() && open.is_empty() {
        let all = if suites.len() == 1 { "The scenario behaves" } else { "All scenarios behave" };
        sentences.push(format!("{all} as expected: {of} passed, in {runs} runs."));
    }
    if !failed.is_empty() {
        let (count, names) = (failed.len(), listed(&failed));
        sentences
            .push(format!("{count} of {of} scenario{} failed: {names}.", plural(planned as u64)));
    }
    if !open.is_empty() {
        let names = listed(&open);
        sentences.push(format!("{} cannot be judged from these runs: {names}.", open.len()));
    }
    let broken: Vec<String> = suites
        .iter()
        .filter(|suite| suite.answer() == Answer::Holds && suite.failures > 0)
        .map(|suite| {
            let (name, failures) = (crate::diagnostic::clean(&suite.name), suite.failures);
            format!("{name} ({failures} of {} runs)", suite.runs)
        })
        .collect();
    if !broken.is_empty() && sentences.len() < 3 {
        sentences.push(format!("Some are meant to fail, and do: {}.", listed(&broken)));
    }
    let least = suites.iter().map(|suite| suite.least_runs).min().unwrap_or(0);
    if sentences.len() < 3 && least > 0 {
        let most = percent(Proportion { hits: 0, total: least }.ends().1);
        sentences.push(format!(
            "Failures in fewer than {most} % of the runs can be missed ({least} seeds at the least)."
        ));
    }
    sentences.join(" ")
}

/// Some names, and how many others there are.
fn listed(names: &[String]) -> String {
    let shown = names.iter().take(NAMED).cloned().collect::<Vec<_>>().join(", ");
    match names.len().saturating_sub(NAMED) {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}
