//! Text summary of a sweep.

use std::ops::Range;

use reports::stats::{CensoredSample, Median, is_share};
use sim_core::fault::{Fault, FaultKind, FaultSpec};
use sim_core::outcome::{Metrics, Verdict};
use sim_core::places::{Place, of_place};
use sim_core::workload::ClientsAt;

use crate::aggregate::{Aggregate, headlines};
use crate::capacity::hides;
use crate::evaluate::{Answer, Cell, Evaluation, number};
use crate::expect::Expectation;
use crate::plan::Plan;
use crate::point::Point;
use crate::question::{asked, short};
pub use crate::renamed::summary::*;
use crate::scenario::Scenario;
use crate::terminal::{fitted, painted, plural, wrapped};

use crate::diagnostic::clipped;
use crate::findings::naming::{protocol_name, value};
use crate::terminal::SHOWN;

/// How the runs went that were made twice.
pub fn verified(verified: u64, made: u64, folds: &[Aggregate]) -> String {
    let unstable = folds.iter().map(|aggregate| aggregate.count(Verdict::Nondeterministic)).sum();
    let alike = match unstable {
        0 => "identical".to_owned(),
        count => format!("{count} differ"),
    };
    format!("verified {verified} of {made} runs: {alike}")
}

/// What the results must say of the points, each once.
pub fn stamps(plan: &Plan) -> Vec<String> {
    let mut stamps: Vec<String> = Vec::new();
    for stamp in plan.points.iter().flat_map(crate::findings::judged::stamps) {
        if !stamps.contains(&stamp) {
            stamps.push(stamp);
        }
    }
    stamps
}

/// The tables of the points, one for each protocol: each in at most `width` columns.
pub fn points(plan: &Plan, folds: &[Aggregate], width: usize) -> Vec<String> {
    let all: Vec<(usize, &Point, &Aggregate)> = plan
        .points
        .iter()
        .zip(folds)
        .enumerate()
        .map(|(id, (point, it))| (id, point, it))
        .collect();
    // Those that failed, and the first of the others.
    let has_failed = |it: &&(usize, &Point, &Aggregate)| it.2.count(Verdict::Pass) < it.2.runs;
    let failed = all.iter().filter(|it| has_failed(it));
    let mut shown: Vec<_> =
        failed.chain(all.iter().filter(|it| !has_failed(it))).take(SHOWN).copied().collect();
    shown.sort_by_key(|(id, ..)| *id);
    let mut lines = Vec::new();
    let whose = |point: &Point| (point.scenario.clone(), protocol_name(point));
    for block in shown.chunk_by(|one, next| whose(one.1) == whose(next.1)) {
        if !lines.is_empty() {
            lines.push(String::new());
        }
        let is_whole = all.iter().filter(|it| whose(it.1) == whose(block[0].1)).count();
        lines.extend(table(plan, block, is_whole, width));
    }
    lines.push("  Metrics are those of the median run, or their mean where marked.".to_owned());
    lines.extend(about_clients(plan).iter().flat_map(|line| wrapped(line, "  ", width)));
    if all.len() > SHOWN {
        let failed = all.iter().filter(has_failed).count();
        let which = match failed.saturating_sub(SHOWN) {
            0 => "in which all runs passed".to_owned(),
            more => format!("of which {more} have runs that did not pass"),
        };
        lines.push(format!("  … and {} more points in points.csv, {which}", all.len() - SHOWN));
    }
    lines
}

/// What figures about clients rest on: the deadline, how often they ask, and their side of a partition.
fn about_clients(plan: &Plan) -> Vec<String> {
    let is_about_them = |(scenario, range): (&Scenario, &Range<usize>)| {
        let asked = asked(&scenario.expectations, &plan.points[range.clone()]);
        asked.iter().any(|it| {
            let is_of_place = of_place(it.metric.name).is_some_and(|it| it.what != Place::Latency);
            is_of_place || [Metrics::IN_TIME, Metrics::OUTAGE].contains(&it.metric.name)
        })
    };
    if !plan.scenarios.iter().zip(&plan.ranges).any(is_about_them) {
        return Vec::new();
    }
    let mut lines: Vec<String> = Vec::new();
    for point in &plan.points {
        let (setup, workload) = (point.simulation.setup(), point.simulation.workload());
        let deadline = workload.deadline.unwrap_or(workload.timeout);
        let seen = workload.rate.map_or_else(String::new, |rate| {
            format!(
                "; requests come every {} on average, and nothing shorter is seen",
                rate.interval(1)
            )
        });
        let cuts = |spec: &FaultSpec| {
            matches!(spec.fault.kind(), FaultKind::Partition | FaultKind::OneWay)
        };
        let side = setup.network.regions.is_empty()
            && workload.clients_at == ClientsAt::Network
            && setup.faults.iter().any(cuts);
        let side = if side { " Clients stay on the larger side of a partition." } else { "" };
        let line = format!("  Answers are in time up to {deadline} after the request{seen}.{side}");
        if !lines.contains(&line) {
            lines.push(line);
        }
    }
    // Points whose clients differ have it in their settings.
    lines.truncate(1);
    lines
}

/// How many settings of a point the table has room for; `points.csv` has all.
const MOST_SETTINGS: usize = 6;

/// The table of one protocol, which has `all` points.
fn table(
    plan: &Plan,
    block: &[(usize, &Point, &Aggregate)],
    all: usize,
    width: usize,
) -> Vec<String> {
    let (_, first, _) = block[0];
    let folds: Vec<&Aggregate> = block.iter().map(|(_, _, aggregate)| *aggregate).collect();
    // What the scenario asks for comes first: it is what has room in the narrowest terminal.
    let scenario = plan.scenarios.iter().position(|scenario| scenario.name == first.scenario);
    let asked = scenario.map_or_else(Vec::new, |index| {
        asked(&plan.scenarios[index].expectations, &plan.points[plan.ranges[index].clone()])
    });
    let mut names: Vec<&'static str> = Vec::new();
    let asked = asked.iter().map(|asked| asked.metric.name);
    for name in asked.chain(headlines(&[])).chain(plan.gauges.iter().map(|metric| metric.name)) {
        if !names.contains(&name) {
            names.push(name);
        }
    }
    let headlines: Vec<Column> =
        names.into_iter().filter_map(|name| Column::of(name, &folds)).collect();
    let has = |verdict| folds.iter().any(|aggregate| aggregate.count(verdict) > 0);
    let (inconclusive, panicked) = (has(Verdict::Inconclusive), has(Verdict::Panicked));
    let runs = folds[0].runs;
    let is_even = folds.iter().all(|aggregate| aggregate.runs == runs);

    // Drawn settings are too many for a line.
    let swept = if first.params.len() > MOST_SETTINGS { &[] } else { &first.params[..] };
    let paths: Vec<&str> = swept.iter().map(|(path, _)| path.as_str()).collect();
    let mut header = vec!["  point".to_owned()];
    header.extend(paths.iter().map(|path| clipped(&heading(path, &paths), 24)));
    header.extend((!is_even).then(|| "runs".to_owned()));
    let kept = header.len() + 2;
    header.extend(["unsafe", "stalled"].map(str::to_owned));
    header.extend(inconclusive.then(|| "inconclusive".to_owned()));
    header.extend(panicked.then(|| "panicked".to_owned()));
    header.extend(headlines.iter().map(Column::heading));
    let mut rows = vec![header];
    for (id, point, aggregate) in block {
        let rate = |verdict| {
            let rate = aggregate.rate(verdict);
            match rate.total {
                0 => "?".to_owned(),
                total if total == aggregate.runs => format!("{} ({})", rate.hits, rate.bound()),
                _ => rate.text(),
            }
        };
        let mut row = vec![format!("  p{id}")];
        // Drawn points differ also in which settings they have.
        let written = |path: &&str| {
            let written = point.params.iter().find(|(own, _)| own == path);
            written.map(|(_, written)| value(point, (path, written), 24)).unwrap_or_default()
        };
        row.extend(paths.iter().map(written));
        row.extend((!is_even).then(|| aggregate.runs.to_string()));
        row.extend([rate(Verdict::Unsafe), rate(Verdict::Stalled)]);
        row.extend(inconclusive.then(|| reasons(aggregate)));
        row.extend(panicked.then(|| aggregate.count(Verdict::Panicked).to_string()));
        row.extend(headlines.iter().map(|column| column.cell(point, aggregate)));
        rows.push(row);
    }
    let (table, left_out) = fitted(&rows, kept, width);
    let name = match plan.scenarios.len() {
        1 => protocol_name(first),
        _ => format!("{} {}", crate::diagnostic::clean(&first.scenario), protocol_name(first)),
    };
    let of = if all > 1 { format!("{all} points of ") } else { String::new() };
    let count =
        if is_even { format!("{of}{runs} run{}", plural(runs)) } else { format!("{all} points") };
    let mut lines = vec![format!("{name}  {count}")];
    lines.extend(table);
    if !left_out.is_empty() {
        let more = format!("    in points.csv: {}", left_out.join(", "));
        lines.extend(wrapped(&more, "      ", width));
    }
    lines
}

/// The last name of a path, or all of it where another ends alike.
fn heading(path: &str, all: &[&str]) -> String {
    let last = |path: &str| path.rsplit('.').next().unwrap_or_default().to_owned();
    let is_alone = all.iter().filter(|other| last(other) == last(path)).count() == 1;
    if is_alone { last(path) } else { path.to_owned() }
}

/// A headline metric in the table of the points.
struct Column {
    name: &'static str,
    /// Whether its mean is shown: that the median run was right says little of how many were.
    is_of_shares: bool,
}

impl Column {
    /// The column of a metric that some run has.
    fn of(name: &'static str, folds: &[&Aggregate]) -> Option<Self> {
        let mut seen = folds
            .iter()
            .filter_map(|aggregate| aggregate.headlines.get(name))
            .filter(|headline| !headline.values.is_empty())
            .peekable();
        seen.peek()?;
        let is_of_shares = is_share(name) && seen.all(|it| it.shares.mean().is_some());
        Some(Self { name, is_of_shares })
    }

    fn heading(&self) -> String {
        format!("{}{}", self.name, if self.is_of_shares { " (mean)" } else { "" })
    }

    fn cell(&self, point: &Point, aggregate: &Aggregate) -> String {
        let nothing = || "·".to_owned();
        if hides(self.name, point, aggregate) {
            return "overloaded".to_owned();
        }
        let Some(headline) = aggregate.headlines.get(self.name) else { return nothing() };
        if self.is_of_shares {
            return headline.shares.text().unwrap_or_else(nothing);
        }
        // The answer has the median of the same sample.
        if let Some(sample) = aggregate.samples.get(self.name)
            && let Ok(Some(median)) = CensoredSample::new(sample.iter().copied()).quantile(0.5)
        {
            return short(median);
        }
        match headline.values.median() {
            Median::Unknown => headline.values.ends().map_or_else(nothing, |[least, most]| {
                let [least, most] = [least, most].map(|end| number(Some(end)));
                if least == most { least } else { format!("{least}–{most}") }
            }),
            Median::Is(median) => number(Some(median)),
            Median::AtLeast(least) => format!("≥ {}", number(Some(least))),
        }
    }
}

/// The runs of which nothing can be said, by reason.
fn reasons(aggregate: &Aggregate) -> String {
    if aggregate.reasons.is_empty() {
        return "0".to_owned();
    }
    let words = aggregate.reasons.iter().map(|(reason, count)| format!("{count} {reason}"));
    crate::diagnostic::clean(&words.collect::<Vec<_>>().join(", "))
}

/// The expectations, each with the points where it does not hold.
pub fn expectations(plan: &Plan, evaluated: &[Vec<Evaluation>]) -> Vec<String> {
    let mut lines = Vec::new();
    for ((scenario, range), judgements) in plan.scenarios.iter().zip(&plan.ranges).zip(evaluated) {
        let whose = match plan.scenarios.len() {
            1 => String::new(),
            _ => format!("{}: ", crate::diagnostic::clean(&scenario.name)),
        };
        for evaluation in judgements {
            let alone = match &evaluation.cells[..] {
                [cell] => format!("  {}", cell.found),
                _ => String::new(),
            };
            let mark = painted(evaluation.answer.mark());
            let of = some_points(&evaluation.expectation, range);
            lines.push(format!("  {mark} {whose}{}{of}{alone}", evaluation.expectation));
            if evaluation.answer == Answer::Holds || evaluation.cells.len() < 2 {
                continue;
            }
            for Cell { point, answer, found } in not_held(&evaluation.cells) {
                let id = range.start + point;
                let point = &plan.points[id];
                let label = format!("{} {}", point.entry.name, point.label());
                let mark = painted(answer.mark());
                lines.push(format!("      {mark} p{id} {}  {found}", label.trim_end()));
            }
        }
    }
    lines
}

/// The cells of the first points where an expectation does not hold.
fn not_held(cells: &[Cell]) -> impl Iterator<Item = &Cell> {
    cells.iter().filter(|cell| cell.answer != Answer::Holds).take(SHOWN)
}

/// Of which points an expectation is that nobody wrote, if it is not of all.
fn some_points(expectation: &Expectation, range: &Range<usize>) -> String {
    let points = &expectation.points;
    if points.len() == range.len() || !expectation.condition.is_empty() {
        return String::new();
    }
    let named = points.iter().take(SHOWN).map(|point| format!("p{}", range.start + point));
    let more = if points.len() > SHOWN { ", …" } else { "" };
    format!(" at {}{more}", named.collect::<Vec<_>>().join(", "))
}

/// Entries of `[[fault]]` that changed nothing in any run of a point, once for all points where that is
/// so; of a profile, how many.
pub fn ineffective_faults(plan: &Plan, folds: &[Aggregate]) -> Vec<String> {
    idle_faults(plan, folds, true)
}

/// The same; profiles that had some effect only if `in_part`.
pub(crate) fn idle_faults(plan: &Plan, folds: &[Aggregate], in_part: bool) -> Vec<String> {
    let mut idle: Vec<Idle> = Vec::new();
    for (index, (point, aggregate)) in plan.points.iter().zip(folds).enumerate() {
        if aggregate.runs == 0 {
            continue;
        }
        let faults = &point.simulation.setup().faults;
        let entries: Vec<_> = point.places.iter().zip(faults).zip(&aggregate.bitten).collect();
        for written in entries.chunk_by(|((one, _), _), ((other, _), _)| one == other) {
            let ((place, first), _) = written[0];
            let count = written.iter().filter(|(_, bitten)| **bitten == 0).count();
            if count == 0 || count < written.len() && !in_part {
                continue;
            }
            let (what, all) = match written.len() {
                1 => (first.fault.to_string(), 1),
                all => ("a profile".to_owned(), all),
            };
            let what = format!("fault[{place}] ({what})");
            match idle.iter_mut().find(|it| it.what == what && it.all == all) {
                Some(known) => {
                    known.points.push(index);
                    known.count = known.count.max(count);
                }
                None => idle.push(Idle { what, points: vec![index], count, all }),
            }
        }
    }
    let mut lines: Vec<String> = idle.iter().map(Idle::line).collect();
    if lines.len() > SHOWN {
        let more = lines.len() - SHOWN;
        lines.truncate(SHOWN);
        lines.push(format!("    … and {more} more without effect"));
    }
    lines.extend(instant_disks(plan));
    lines
}

/// An entry of `[[fault]]` that changed nothing at some points.
struct Idle {
    what: String,
    points: Vec<usize>,
    /// How many faults of the entry changed nothing, at most, of how many.
    count: usize,
    all: usize,
}

impl Idle {
    fn line(&self) -> String {
        let Self { what, points, count, all } = self;
        let at = match &points[..] {
            [one] => format!("p{one}"),
            [first, .., last] => format!("{} points from p{first} to p{last}", points.len()),
            [] => String::new(),
        };
        let how_many = match (all, points.len()) {
            (1, _) => String::new(),
            (all, 1) => format!("{count} of its {all} entries "),
            (all, _) => format!("up to {count} of its {all} entries "),
        };
        format!("  ! {at}: {what} {how_many}had no effect in any run")
    }
}

/// That nodes crash whose syncs take no time: what is said before it is written can hardly be lost so.
fn instant_disks(plan: &Plan) -> Option<String> {
    let is_instant = |point: &&Point| {
        let setup = point.simulation.setup();
        let crashes =
            |spec: &FaultSpec| matches!(spec.fault, Fault::Crash { .. } | Fault::Churn { .. });
        let writes = point.entry.records.iter().any(|record| *record != "nothing");
        writes
            && setup.disk.sync.is_zero()
            && setup.disk.kinds.is_empty()
            && setup.faults.iter().any(crashes)
    };
    plan.points.iter().find(is_instant)?;
    Some(
        "  ! nodes crash, but their syncs take no time, so answers that come before the write is durable \
         go unnoticed: set disk.sync, such as \"2ms\""
            .to_owned(),
    )
}
