//! Leads that come from a default, and not from a protocol.
//!
//! Each protocol has the timeouts and batches that are usual for it. Where a side leads and such a default differs, it is
//! run again with the value of the other. If the lead is then gone, the two are not ranked.

use reports::stats::{CensoredSample, Observation};
use serde_json::{Value as Json, json};
use sim_core::time::{Duration, DurationRange};

use super::budget::Budget;
use super::compared::Compared;
use super::ranking::Win;
use super::sensitivity::{score, value};
use super::{defaults, fault_free};
use crate::base::key;
use crate::load::own_keys::schemas;
use crate::load::pace::timeouts;
use crate::load::point::{Point, at, text};
use crate::runs::plan::Plan;

/// The fewest and the most seeds on which equal values are tried.
const SEEDS: [u64; 2] = [3, 10];

/// Paths with their new values.
type Changes = Vec<(String, Json)>;

/// A lead that was withdrawn.
pub(crate) struct Withdrawn {
    pub(crate) win: Win,
    /// The equal values, as arguments.
    pub(crate) settings: String,
    /// Whether both sides got them, and not only the leading one.
    pub(crate) is_on_both: bool,
}

/// Withdraws the wins that equal defaults undo. All sides of `compared` are the scenarios of `plan`.
pub(crate) fn withdraw(compared: &mut Compared<'_>, plan: &Plan, budget: &mut Budget) {
    let mut cases = Vec::from_iter(compared.wins.iter().map(|it| [it.better, it.worse, it.at]));
    cases.sort_unstable();
    cases.dedup();

    for [better, worse, place] in cases {
        let points = [better, worse].map(|side| &plan.points[plan.ranges[side].start + place]);
        let equal = [changes(points[0], points[1]), Vec::new()];
        for changes in [equal, constant_timeouts(points)] {
            try_changes(compared, better, worse, place, &changes, plan, budget);
        }
    }
}

/// Withdraws the wins of one side over another that are gone with these changes to each.
fn try_changes(
    compared: &mut Compared<'_>,
    better: usize,
    worse: usize,
    place: usize,
    changes: &[Changes; 2],
    plan: &Plan,
    budget: &mut Budget,
) {
    let is_own = |win: &&Win| [win.better, win.worse, win.at] == [better, worse, place];
    let wins = Vec::from_iter(compared.wins.iter().filter(is_own).copied());
    if wins.is_empty() || changes[0].is_empty() {
        return;
    }
    let metrics =
        Vec::from_iter(wins.iter().map(|it| compared.ranking.columns[it.column].column.metric));

    // No lead is left untried for its cost: the runs that have shown it were more.
    let seeds = (budget.room(budget.usual) / 2).clamp(SEEDS[0], SEEDS[1]).min(plan.seeds.len());
    let mut shifts = Vec::new();
    for (side, changes) in [better, worse].into_iter().zip(changes) {
        let point = &plan.points[plan.ranges[side].start + place];
        shifts.push(shifts_by(changes, point, &metrics, plan, seeds, budget));
    }

    for (index, win) in wins.into_iter().enumerate() {
        let cells = &compared.ranking.columns[win.column].cells[place];
        let moved =
            |side: usize, shifts: &[Option<f64>]| Some(cells[side].value()? + shifts[index]?);
        let Some(values) = moved(better, &shifts[0]).zip(moved(worse, &shifts[1])) else {
            continue;
        };
        if score(metrics[index], &<[f64; 2]>::from(values)) <= 0.0 {
            let argument =
                |(path, new): &(String, Json)| format!("{}={}", defaults::name(path), text(new));
            let settings = Vec::from_iter(changes[0].iter().map(argument)).join(" ");
            compared
                .wins
                .retain(|it| (it.column, it.better, it.worse) != (win.column, better, worse));
            compared.withdrawn.push(Withdrawn {
                win,
                settings,
                is_on_both: !changes[1].is_empty(),
            });
        }
    }
}

/// By how much the changes move each metric. The few seeds can show no more than that.
fn shifts_by(
    changes: &Changes,
    point: &Point,
    metrics: &[&'static str],
    plan: &Plan,
    seeds: u64,
    budget: &mut Budget,
) -> Vec<Option<f64>> {
    if changes.is_empty() {
        return vec![Some(0.0); metrics.len()];
    }
    let Some(changed) = defaults::changed(point, changes).build() else {
        return vec![None; metrics.len()];
    };

    let [before, after] =
        [point, &changed].map(|point| medians(point, metrics, plan, seeds, budget));
    before.into_iter().zip(after).map(|(before, after)| Some(after? - before?)).collect()
}

/// Protocols differ in how their timeouts grow, and that must not decide a comparison.
fn constant_timeouts(points: [&Point; 2]) -> [Changes; 2] {
    let is_open = |point: &&Point| {
        schemas(point.entry).contains_key("timeout_factor")
            && !point.has(key::TIMEOUT_FACTOR)
            && point.derived.system.is_none()
            && fault_free::has_faults(point)
    };
    let changes = Vec::from_iter(
        points.iter().all(is_open).then(|| (key::TIMEOUT_FACTOR.path.to_owned(), json!("none"))),
    );
    [changes.clone(), changes]
}

/// The median of each metric on the first seeds.
fn medians(
    point: &Point,
    metrics: &[&'static str],
    plan: &Plan,
    seeds: u64,
    budget: &mut Budget,
) -> Vec<Option<f64>> {
    let runs = Vec::from_iter((0..seeds).map(|at| (point, plan.seeds.get(at))));
    let runs = budget.run(&runs, |point, outcome, _| {
        Vec::from_iter(metrics.iter().map(|metric| value(point, &outcome, metric).ok()))
    });
    let median = |index: usize| {
        let values = runs.iter().filter_map(|values| values[index]);
        let sample =
            CensoredSample::new(values.map(|value| Observation { value, censored: false }));
        sample.median().map(|median| median.value)
    };
    (0..metrics.len()).map(median).collect()
}

/// The settings of its protocol that a point needs to have the defaults of another.
fn changes(own: &Point, other: &Point) -> Changes {
    // The values of a real system are what is compared.
    if own.entry.name == other.entry.name || own.derived.system.or(other.derived.system).is_some() {
        return Vec::new();
    }
    let ([open, other_open], [ours, theirs]) =
        ([own, other].map(defaults::open), [own, other].map(Point::resolved));

    // Settings of one name correspond. So do the timeouts after which a leader is given up, where one can be.
    let shared =
        open.iter().filter(|path| path.starts_with("protocol.") && other_open.contains(path));
    let mut pairs = Vec::from_iter(shared.map(|path| [path.clone(), path.clone()]));
    let timeout = |point: &Point, open: &[String]| {
        let all = timeouts(point).into_iter();
        all.map(|(key, _)| format!("protocol.{key}")).find(|path| open.contains(path))
    };
    if let Some(pair) = timeout(own, &open).zip(timeout(other, &other_open))
        && fault_free::has_faults(own)
        && pairs.iter().all(|[path, _]| *path != pair.0)
    {
        pairs.push(pair.into());
    }

    let mut changes = Vec::new();
    for [path, other_path] in pairs {
        let Some((old, wanted)) = at(&ours, &path).zip(at(&theirs, &other_path)) else { continue };
        let new = with_mean_of(old, wanted).unwrap_or_else(|| wanted.clone());
        changes.extend((new != *old).then_some((path, new)));
    }
    changes
}

/// A time with the mean of another. A range stays one, since equal timers would split the votes of an election.
fn with_mean_of(old: &Json, wanted: &Json) -> Option<Json> {
    let [old, wanted] = [old, wanted].map(|it| it.as_str()?.parse::<DurationRange>().ok());
    let sum =
        |range: DurationRange| u128::from(range.min.as_nanos()) + u128::from(range.max.as_nanos());
    let (old, wanted) = (old?, wanted?);
    let scaled = |end: Duration| {
        let nanos = (u128::from(end.as_nanos()) * sum(wanted)).checked_div(sum(old))?;
        Some(Duration::from_nanos(u64::try_from(nanos).ok()?))
    };
    Some(json!(DurationRange { min: scaled(old.min)?, max: scaled(old.max)? }))
}
