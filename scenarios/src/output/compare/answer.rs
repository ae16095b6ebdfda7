//! The answer that a comparison begins with, and what has to be told of its sides.

use std::collections::BTreeMap;

use reports::stats::{Difference, Interval, Proportion};
use serde_json::{Value as Json, json};
use sim_core::meaning::Better;
use sim_core::outcome::Verdict;

use super::sides::{self, Concluded};
use crate::comparison::{About, Meaning, Row, Runs, Side};
use crate::diagnostic::clipped;
use crate::findings::columns::Cell;
use crate::findings::compared::{Compared, Standing};
use crate::findings::ranking::{Measured, Win};
use crate::numbers::{capitalised, observed, short, unit};
use crate::output::answer::{statistic, what_failed};
use crate::output::caveat;
use crate::output::screen::table;
use crate::output::verdict::bound;
use crate::question::words;
use crate::registry::meaning;
use crate::terminal::plural;
use crate::values::text;

/// The most sides of which each has its figure in the answer.
const NAMED: usize = 3;

/// The verdict of all runs, then the conclusions of single sides that it does not imply, each with its mark.
pub(crate) fn verdicts(
    compared: &Compared<'_>,
    conclusions: &[Concluded],
) -> Vec<(&'static str, String)> {
    let mut all = sides::conclusions(compared, conclusions);
    // Whether runs that checked nothing leave a side undecided is in its conclusion.
    let is_concluded = conclusions.iter().all(Concluded::is_known);
    all.splice(0..0, failures(compared).filter(|(mark, _)| *mark == "✗" || !is_concluded));
    if all.is_empty() {
        let passed =
            |runs: &Runs| runs.values().filter(|it| it.verdict == Verdict::Pass.word()).count();
        let points = compared.sides.iter().flat_map(|side| &side.points);
        let least = points.map(|(_, runs)| passed(runs) as u64).min().unwrap_or(0);
        all.push(("✓", format!("PASS on every side: {}.", bound(least, " for each"))));
    }
    all
}

/// Which side is better in what, sentence by sentence with their marks.
pub(crate) fn sentences(compared: &Compared<'_>) -> Vec<(&'static str, String)> {
    let (mut all, sides) = (Vec::new(), compared.sides);
    let is_safe = |side: &usize| !compared.standings[*side].is_unsafe;
    let violators: Vec<&str> = (0..sides.len())
        .filter(|side| !is_safe(side))
        .map(|side| sides[side].label.as_str())
        .collect();
    if !violators.is_empty() {
        all.push((" ", format!("Not ranked, for violating safety: {}.", violators.join(", "))));
    }
    if !is_safe(&0) || violators.len() + 1 == sides.len() {
        return all;
    }
    let Some(headline) = compared.headline.filter(|_| !compared.ranking.columns.is_empty()) else {
        all.push(("?", "The sides have no metric in common that tells them apart.".to_owned()));
        return all;
    };
    let is_won = |win: &Win| compared.ranking.columns[win.column].column.metric == headline.metric;
    if compared.is_named && !compared.wins.iter().any(is_won) {
        all.push(("→", difference(compared, headline)));
    }
    let mut unranked = Vec::new();
    for side in (1..sides.len()).filter(is_safe) {
        let wins: Vec<&Win> =
            compared.wins.iter().filter(|win| win.better.max(win.worse) == side).collect();
        match wins.first() {
            Some(first) => all.push(("→", trade_off(compared, [first.better, first.worse], &wins))),
            None => unranked.push(side),
        }
    }
    if let Some(needed) = compared.ranking.needed().filter(|_| compared.wins.is_empty()) {
        all.push(("?", format!("Too few runs to rank the sides: at least {needed} are needed.")));
    } else if !(unranked.is_empty() || compared.is_named && compared.wins.is_empty()) {
        let others: Vec<&str> = unranked.iter().map(|side| sides[*side].label.as_str()).collect();
        let but = reservations(compared, std::iter::once(0).chain(unranked.iter().copied()));
        all.push((
            "→",
            format!(
                "No significant difference between {} and {}{but}.",
                sides[0].label,
                others.join(" or ")
            ),
        ));
    }
    all
}

/// Adds `answer`, `conclusion`, `caveats` and the `conclusions` of the sides to a document.
pub(crate) fn add_to(compared: &Compared<'_>, conclusions: &[Concluded], document: &mut Json) {
    document["conclusions"] = json!(conclusions);
    let text = verdicts(compared, conclusions)
        .into_iter()
        .filter(|(mark, _)| *mark != "✓")
        .chain(sentences(compared))
        .map(|(_, text)| text)
        .collect::<Vec<_>>()
        .join(" ");
    let kind = match compared.headline {
        None => "not_comparable",
        Some(_) if compared.wins.is_empty() => "no_ranking",
        Some(_) => "ranking",
    };
    let win = |win: &Win| {
        json!({
            "better": compared.sides[win.better].label,
            "worse": compared.sides[win.worse].label,
            "label": compared.labels[win.at],
            "metric": compared.ranking.columns[win.column].column.metric,
            "values": ([win.better, win.worse].map(|side| compared.ranking.columns[win.column].cells[win.at][side].value())),
        })
    };
    document["conclusion"] = json!({
        "kind": kind,
        "text": text,
        "metric": compared.headline.map(|row| &row.metric),
        "wins": compared.wins.iter().map(win).collect::<Vec<_>>(),
    });
    document["answer"] = json!(text);
    document["caveats"] = caveat::json(&compared.caveats);
}

/// How many runs of each side failed.
fn failures(compared: &Compared<'_>) -> Option<(&'static str, String)> {
    let of_side = |(rate, side): (&Proportion, &Side)| {
        // The points of a side share their seeds, so that together they have no interval.
        let bound =
            if side.points.len() == 1 { format!(" ({})", rate.bound()) } else { String::new() };
        format!("{} of {} runs of {}{bound}", rate.hits, rate.total, side.label)
    };
    let clause = |(verdict, rates): &(Verdict, Vec<Proportion>)| {
        let each: Vec<String> = rates.iter().zip(compared.sides).map(of_side).collect();
        format!("{} in {}", what_failed(*verdict), each.join(" and "))
    };
    let is_open = compared.failed.first()?.0 == Verdict::Inconclusive;
    let (mark, word) = if is_open { ("?", "UNDECIDED") } else { ("✗", "FAIL") };
    let clauses: Vec<String> = compared.failed.iter().map(clause).collect();
    Some((mark, format!("{word}: {}.", clauses.join("; "))))
}

/// A win with its values, those of the side `first` first.
fn item(compared: &Compared<'_>, win: &Win, first: usize) -> String {
    let Measured { column, cells, .. } = &compared.ranking.columns[win.column];
    let value = |side: usize| match &cells[win.at][side] {
        Cell::Value { middle, .. } => observed(column.metric, *middle),
        cell => table::text(column, cell),
    };
    let all = compared.labels.len();
    let often = if win.points < all {
        format!(", in {} of {all} cases", win.points)
    } else {
        String::new()
    };
    let place = if all > 1 { format!(" at {}", compared.labels[win.at]) } else { String::new() };
    let second = win.better + win.worse - first;
    format!("{} ({} against {}{place}{often})", column.label, value(first), value(second))
}

/// What one side gains against another, and at what price.
fn trade_off(compared: &Compared<'_>, [side, rival]: [usize; 2], wins: &[&Win]) -> String {
    let items = |better: usize| {
        let own: Vec<&&Win> = wins.iter().filter(|win| win.better == better).collect();
        let label = |win: &Win| compared.ranking.columns[win.column].column.label.to_owned();
        // The table has the values of the others.
        let words = own
            .iter()
            .enumerate()
            .map(|(at, win)| if at == 0 { item(compared, win, side) } else { label(win) });
        words.collect::<Vec<_>>().join(", ")
    };
    let (gains, losses) = (items(side), items(rival));
    let mut open = compared.ranking.open(compared.sides, side, rival);
    open.retain(|column| wins.iter().all(|win| win.column != *column));
    let open: Vec<&str> =
        open.iter().map(|column| compared.ranking.columns[*column].column.label).collect();
    let (one, other) = (&compared.sides[side].label, &compared.sides[rival].label);
    let but = reservations(compared, [side, rival].into_iter());
    match (losses.is_empty(), open.is_empty()) {
        (true, true) => format!("{one} is better than {other}: {gains}{but}."),
        (true, false) => {
            format!("{one} beats {other} in {gains}; still open: {}{but}.", open.join(", "))
        }
        (false, _) => {
            format!("Trade-off: {one} beats {other} in {gains}, but is worse in {losses}{but}.")
        }
    }
}

/// The end of a sentence that ranks these sides: which of them stalled, or give up a guarantee.
fn reservations(compared: &Compared<'_>, sides: impl Iterator<Item = usize>) -> String {
    let mut clauses = String::new();
    for side in sides {
        let (label, Standing { stalled, given_up, .. }) =
            (&compared.sides[side].label, &compared.standings[side]);
        if stalled.hits > 0 {
            clauses += &format!("; {label} stalled in {} of {} runs", stalled.hits, stalled.total);
        }
        if !given_up.is_empty() {
            clauses += &format!("; {label} does not guarantee {}", given_up.join(", "));
        }
    }
    clauses
}

/// How far the sides are from the first in one metric, where none is better.
fn difference(compared: &Compared<'_>, first: &Row) -> String {
    let rows = compared.rows;
    let safe = || (0..compared.sides.len()).filter(|side| !compared.standings[*side].is_unsafe);
    let is_same = |row: &&Row| {
        (&row.metric, row.stat) == (&first.metric, first.stat)
            && safe().any(|side| compared.sides[side].label == row.other)
    };
    let rows: Vec<&Row> = rows.iter().filter(is_same).collect();
    let mut sides: BTreeMap<usize, Vec<&Row>> = BTreeMap::new();
    let mut names: Vec<&str> = Vec::new();
    for row in rows {
        let place = names.iter().position(|name| *name == row.other).unwrap_or_else(|| {
            names.push(&row.other);
            names.len() - 1
        });
        sides.entry(place).or_default().push(row);
    }
    let told = sides.values().take(NAMED).map(|rows| match &rows[..] {
        [row] => at_one_point(row),
        rows => at_points(compared, rows),
    });
    let told = told.collect::<Vec<_>>().join("; ");
    let more = match names.len().saturating_sub(NAMED) {
        0 => String::new(),
        more => format!("; {more} more side{} below", plural(more as u64)),
    };
    let what = capitalised(&format!("{}, {}", words(&first.metric), statistic(first.stat)));
    format!("{what}: {told}{more}{}.", reservations(compared, safe()))
}

fn at_one_point(row: &Row) -> String {
    let (base, other, pairs) = (&row.base, &row.other, row.pairs.values.len());
    let Ok(found) = &row.found else {
        return format!("{other} cannot be compared with {base}, as {}", unknown(row));
    };
    let from = format!("from {pairs} runs each");
    if row.pairs.values.iter().all(|(one, two)| one == two) {
        return format!("equal for {other} and {base} in each of {pairs} runs");
    }
    let scale = Scale::of(row);
    match row.meaning {
        Meaning::Better | Meaning::Worse | Meaning::Different => {
            let word = scale.word(found.absolute.0);
            let (by, within) = (scale.amount(found.absolute.0), scale.within(found.absolute.1));
            format!("{other} is {by} {word} than {base}{within}, {from}")
        }
        Meaning::Alike => {
            let (lo, hi) = scale.ends(found);
            let margin = scale.amount(row.margin.unwrap_or_default());
            format!(
                "{other} and {base} are alike: {other} is between {lo} and {hi}, within the margin of \
                 {margin}, {from}"
            )
        }
        Meaning::Same => {
            let (lo, hi) = scale.ends(found);
            // The interval is that of one comparison, and the verdict allows for all.
            let conclusion = match found.absolute.1 {
                Interval { lo: Some(lo), hi: Some(hi) } if lo * hi > 0.0 => {
                    "among so many comparisons this can be chance"
                }
                _ => "no significant difference",
            };
            format!("{other} is between {lo} and {hi} than {base}, {from}: {conclusion}")
        }
        Meaning::Open => format!("{other} cannot be compared with {base}, as {}", unknown(row)),
    }
}

/// Why the pairs do not tell.
fn unknown(row: &Row) -> String {
    let censored = row.pairs.censored();
    match &row.found {
        _ if censored > 0 => {
            let all = censored + row.pairs.values.len() as u64;
            format!("it did not finish in {censored} of {all} runs")
        }
        Err(too_few) => format!("{} runs are too few: {} are needed", too_few.have, too_few.need),
        Ok(_) => "the runs do not tell".to_owned(),
    }
}

fn at_points(compared: &Compared<'_>, rows: &[&Row]) -> String {
    let (base, other, all) = (&rows[0].base, &rows[0].other, rows.len());
    let is_apart =
        |row: &&&Row| matches!(row.meaning, Meaning::Better | Meaning::Worse | Meaning::Different);
    let apart: Vec<&&Row> = rows.iter().filter(is_apart).collect();
    let rises = |row: &Row| row.found.as_ref().is_ok_and(|found| found.absolute.0 > 0.0);
    let mut clauses = Vec::new();
    for up in [false, true] {
        let group: Vec<_> = apart.iter().filter(|row| rises(row) == up).collect();
        let size = |row: &Row| row.found.as_ref().map_or(0.0, |found| found.absolute.0.abs());
        let largest = group.iter().max_by(|one, other| size(one).total_cmp(&size(other)));
        let Some((row, Ok(found))) = largest.map(|row| (row, &row.found)) else { continue };
        let scale = Scale::of(row);
        clauses.push(format!(
            "{} at {} of {all} points ({}: by {}{})",
            scale.word(found.absolute.0),
            group.len(),
            compared.label(row),
            scale.amount(found.absolute.0),
            scale.within(found.absolute.1)
        ));
    }
    let alike = rows.iter().filter(|row| row.meaning == Meaning::Alike).count();
    if alike > 0 {
        clauses.push(format!("alike at {alike}"));
    }
    let told = apart.len() + alike;
    if told == 0 {
        return format!(
            "no significant difference between {other} and {base} in any of {all} configurations"
        );
    }
    let rest = match all - told {
        0 => String::new(),
        rest => format!("; no significant difference at {rest}"),
    };
    format!("against {base}, {other} is {}{rest}", clauses.join(" and "))
}

/// The end of the interval of a difference that is further from none, without its direction.
pub(crate) fn largest(row: &Row) -> String {
    let ends =
        row.found.as_ref().map_or([None; 2], |found| [found.absolute.1.lo, found.absolute.1.hi]);
    let far = ends.into_iter().flatten().map(f64::abs).fold(0.0, f64::max);
    Scale::of(row).amount(far)
}

/// How differences of a metric are told.
struct Scale {
    /// Whether its values are shares, which differ by percentage points.
    is_share: bool,
    unit: &'static str,
    better: Better,
}

impl Scale {
    fn of(row: &Row) -> Self {
        let is_part = |value: &f64| (0.0..=1.0).contains(value);
        let mut values = row.pairs.values.iter().flat_map(|(one, two)| [one, two]);
        Self {
            is_share: row.metric.ends_with("_ratio") && values.all(is_part),
            unit: unit(&row.metric),
            better: meaning(&row.metric).better,
        }
    }

    fn word(&self, difference: f64) -> &'static str {
        match (self.better, difference > 0.0) {
            (Better::Neither(_), true) => "higher",
            (Better::Neither(_), false) => "lower",
            (Better::More, true) | (Better::Less, false) => "better",
            _ => "worse",
        }
    }

    fn number(&self, difference: f64) -> String {
        short(difference.abs() * if self.is_share { 100.0 } else { 1.0 })
    }

    fn amount(&self, difference: f64) -> String {
        let unit = if self.is_share { " points" } else { self.unit };
        format!("{}{unit}", self.number(difference))
    }

    /// The interval of a difference that has a direction, the smaller end first.
    fn within(&self, interval: Interval) -> String {
        let mut ends: Vec<f64> =
            [interval.lo, interval.hi].into_iter().flatten().map(f64::abs).collect();
        ends.sort_by(f64::total_cmp);
        let mut ends: Vec<String> = ends.into_iter().map(|end| self.number(end)).collect();
        ends.dedup();
        if ends.len() < 2 { String::new() } else { format!(", interval {}", ends.join("–")) }
    }

    /// Both ends of an interval around nothing, each with its direction.
    fn ends(&self, found: &Difference) -> (String, String) {
        let end = |end: Option<f64>| {
            end.map_or_else(
                || "an unknown amount".to_owned(),
                |end| format!("{} {}", self.amount(end), self.word(end)),
            )
        };
        let (lo, hi) = (end(found.absolute.1.lo), end(found.absolute.1.hi));
        // The worse end first, as it is what somebody has to bear.
        if self.better == Better::Less { (hi, lo) } else { (lo, hi) }
    }
}

/// What differs between the sides beyond their protocols: what they survive, and settings that several have.
/// With `is_whole`, also what they have in common of the first, and where their clients are.
pub(crate) fn unequal(sides: &[Side], is_whole: bool) -> Vec<String> {
    let known: Vec<(&str, &About)> =
        sides.iter().filter_map(|side| Some((side.label.as_str(), side.about.as_ref()?))).collect();
    let settings: Vec<_> = known.iter().map(|(_, about)| leaves(&about.settings)).collect();
    let mut lines = Vec::new();
    for ((label, about), own) in known.iter().zip(&settings) {
        let kind = &about.settings["protocol"]["kind"];
        let mut clauses = Vec::new();
        if is_whole || known.iter().any(|(_, other)| other.survives != about.survives) {
            clauses.extend(about.survives.iter().take(NAMED).map(|(nodes, tolerance)| {
                format!("{nodes} node{} tolerate {tolerance}", plural(u64::from(*nodes)))
            }));
        }
        if is_whole {
            let place = if about.clients_on_network { "on the network" } else { "at its nodes" };
            clauses.push(format!("clients {place}"));
        }
        for (path, value) in own {
            let differs =
                known.iter().zip(&settings).any(|((_, other), theirs)| match theirs.get(path) {
                    Some(theirs) => theirs != value,
                    None if is_whole => value != "[]",
                    None => {
                        !path.starts_with("protocol.")
                            || other.settings["protocol"]["kind"] == *kind
                    }
                });
            if differs {
                clauses.push(format!("{}={value}", path.trim_start_matches("protocol.")));
            }
        }
        // What no setting can make equal.
        clauses
            .extend(kind.as_str().and_then(crate::point::entry).and_then(crate::registry::caveat));
        if !clauses.is_empty() {
            lines.push(format!("  {label}: {}", clauses.join("; ")));
        }
    }
    lines
}

/// All settings by their paths, but for those that name the side or are told elsewhere.
fn leaves(settings: &Json) -> BTreeMap<String, String> {
    fn gather(value: &Json, path: &str, found: &mut BTreeMap<String, String>) {
        let Json::Object(fields) = value else {
            found.insert(path.to_owned(), clipped(&text(value), 40));
            return;
        };
        for (key, value) in fields {
            let dot = if path.is_empty() { "" } else { "." };
            gather(value, &format!("{path}{dot}{key}"), found);
        }
    }
    let mut found = BTreeMap::new();
    gather(settings, "", &mut found);
    found.retain(|path, _| !["protocol.kind", "protocol.nodes", "check"].contains(&path.as_str()));
    // A request that costs what a message costs is the rule, whether it is one or not.
    if found.get("cost.request") == found.get("cost.receive") {
        found.insert("cost.request".to_owned(), "0ms".to_owned());
    }
    found
}
