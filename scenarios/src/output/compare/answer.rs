//! The answer that a comparison begins with, and what has to be told of its sides.

use std::collections::BTreeMap;

use reports::stats::{Difference, Interval, Proportion};
use serde_json::{Value as Json, json};
use sim_core::meaning::Better;
use sim_core::outcome::Verdict;

use crate::comparison::{About, Meaning, Row, Side};
use crate::diagnostic::clipped;
use crate::findings::compared::{Compared, SignTest, Standing, Win};
use crate::numbers::{amount, capitalised, short, unit};
use crate::output::answer::{statistic, what_failed};
use crate::output::caveat;
use crate::question::{plain_words, words};
use crate::registry::meaning;
use crate::terminal::plural;
use crate::values::text;

/// The most sides of which each has its figure in the answer.
const NAMED: usize = 3;

/// The answer, sentence by sentence with their marks: which runs failed, and which side is better.
pub(crate) fn sentences(compared: &Compared<'_>) -> Vec<(&'static str, String)> {
    let mut all: Vec<_> = failures(compared).into_iter().collect();
    let Some(headline) = compared.headline else {
        all.push(("?", "The sides have no metric in common that tells them apart.".to_owned()));
        return all;
    };
    let is_safe = |side: usize| !compared.standings[side].is_unsafe;
    let violators = (0..compared.sides.len()).filter(|side| !is_safe(*side));
    let violators: Vec<&str> = violators.map(|side| compared.sides[side].label.as_str()).collect();
    if !violators.is_empty() {
        all.push((" ", format!("Not ranked, for violating safety: {}.", violators.join(", "))));
    }
    if !is_safe(0) || violators.len() + 1 == compared.sides.len() {
        return all;
    }
    if compared.wins.is_empty() {
        if !compared.has_overload() {
            all.push(("→", difference(compared, headline)));
        }
        return all;
    }
    let wins: Vec<String> = compared.wins.iter().map(|it| win(compared, headline, it)).collect();
    all.push(("→", format!("{}: {}", capitalised(plain_words(&headline.metric)), wins.join(" "))));
    let is_ranked = |side: &usize| compared.wins.iter().any(|it| it.better.max(it.worse) == *side);
    let unranked = (1..compared.sides.len()).filter(|side| !is_ranked(side) && is_safe(*side));
    let unranked: Vec<&str> = unranked.map(|side| compared.sides[side].label.as_str()).collect();
    if !unranked.is_empty() {
        let (base, others) = (&compared.sides[0].label, unranked.join(", "));
        all.push((" ", format!("No difference from {base} can be told for {others}.")));
    }
    all
}

/// Adds `answer`, `conclusion` and `caveats` to a document.
pub(crate) fn add_to(compared: &Compared<'_>, document: &mut Json) {
    let text = sentences(compared).into_iter().map(|(_, text)| text).collect::<Vec<_>>().join(" ");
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
            "values": win.values,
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
    let mark = if compared.failed.first()?.0 == Verdict::Inconclusive { "?" } else { "✗" };
    let clauses: Vec<String> = compared.failed.iter().map(clause).collect();
    Some((mark, capitalised(&clauses.join("; ")) + "."))
}

fn win(compared: &Compared<'_>, Row { metric, .. }: &Row, win: &Win) -> String {
    let (better, worse) = (&compared.sides[win.better], &compared.sides[win.worse]);
    let values = match win.values {
        Some((one, other)) => format!("{} against {}", amount(metric, one), amount(metric, other)),
        None => "it carries the load".to_owned(),
    };
    let all = compared.labels.len();
    let often =
        if win.points < all { format!(" in {} of {all} cases", win.points) } else { String::new() };
    let place = if all > 1 { format!(" at {}", compared.labels[win.at]) } else { String::new() };
    let but = reservations(compared, [win.better, win.worse].into_iter());
    format!("{} is better than {}{often}: {values}{place}{but}.", better.label, worse.label)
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
        return by_pairs(row).unwrap_or_else(|| {
            format!("{other} cannot be compared with {base}, as {}", unknown(row))
        });
    };
    let from = format!("from {pairs} runs each");
    if row.pairs.values.iter().all(|(one, two)| one == two) {
        return format!("the same for {other} and {base} in each of {pairs} runs");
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
                _ => "no difference can be told",
            };
            format!("{other} is between {lo} and {hi} than {base}, {from}: {conclusion}")
        }
        Meaning::Open => by_pairs(row).unwrap_or_else(|| {
            format!("{other} cannot be compared with {base}, as {}", unknown(row))
        }),
    }
}

/// In how many pairs one side took less time, if some did not end.
fn by_pairs(row: &Row) -> Option<String> {
    let SignTest { is_base_faster, faster, is_significant } = SignTest::of(row)?;
    let (less, more) =
        if is_base_faster { (&row.base, &row.other) } else { (&row.other, &row.base) };
    let chance = if is_significant { "" } else { ", which can be chance" };
    Some(format!(
        "{less} took less than {more} in {} of {} runs{chance}; a run that did not end counts as the longest",
        faster.hits, faster.total
    ))
}

/// Why the pairs do not tell.
fn unknown(row: &Row) -> String {
    let censored = row.pairs.censored();
    match &row.found {
        _ if censored > 0 => {
            let all = censored + row.pairs.values.len() as u64;
            format!("it did not end in {censored} of {all} runs")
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
            "no difference between {other} and {base} can be told at any of {all} points"
        );
    }
    let rest = match all - told {
        0 => String::new(),
        rest => format!("; at {rest} no difference can be told"),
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
                format!("{nodes} node{} survive {tolerance}", plural(u64::from(*nodes)))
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
