//! The first screen of a comparison: which side is better, and a table of the metric that was asked for.

use reports::stats::{CensoredSample, Observation};
use sim_core::meaning::Better;
use sim_core::outcome::Metrics;

use super::answer::{clients, difference, failures, headline, unequal, unlike};
use crate::capacity::is_carried;
use crate::comparison::{Meaning, Row, Side};
use crate::diagnostic::clipped;
use crate::numbers::amount;
use crate::output::answer::{capitalised, statistic};
use crate::output::screen::{Screen, Topic, WIDTH, short_label};
use crate::question::{is_latency, plain_words};
use crate::registry::meaning;
use crate::terminal::{fitted, wrapped};

/// The most points in the table.
const POINTS: usize = 16;

fn sample(side: &Side, point: usize, metric: &str) -> Vec<Observation> {
    let column = side.metrics.iter().position(|name| name == metric);
    side.points[point].1.values().filter_map(|run| run.values[column?]).collect()
}

/// Whether requests pile up without any fault.
fn is_overloaded<'a>(side: &'a Side, point: usize) -> bool {
    let is_calm = side
        .about
        .as_ref()
        .is_some_and(|it| it.settings["fault"].as_array().is_none_or(Vec::is_empty));

    // Retries can turn an overload into a stall, which another rate does not have.
    let rest = |label: &'a str| label.split(' ').filter(|it| !it.contains("rate="));
    let alike = side.points.iter().filter(|it| rest(&it.0).eq(rest(&side.points[point].0)));
    is_calm
        && alike.flat_map(|it| it.1.values()).any(|run| run.verdict != "stalled")
        && is_carried(sample(side, point, Metrics::CARRIED).into_iter()) == Some(false)
}

/// The rows of one metric, by point and side.
struct Table<'a> {
    sides: &'a [Side],
    rows: Vec<&'a Row>,
    metric: &'a str,
}

impl Table<'_> {
    fn row(&self, point: usize, side: usize) -> Option<&Row> {
        let is_it = |row: &&Row| {
            row.point == self.sides[0].points[point].0 && row.other == self.sides[side.max(1)].label
        };
        self.rows.iter().copied().find(is_it)
    }

    fn is_hidden(&self, point: usize, side: usize) -> bool {
        is_latency(self.metric) && is_overloaded(&self.sides[side], point)
    }

    fn value(&self, point: usize, side: usize) -> Option<f64> {
        let found =
            self.row(point, side).filter(|row| row.pairs.censored() == 0)?.found.as_ref().ok()?;
        Some(if side == 0 { found.base } else { found.other })
            .filter(|_| !self.is_hidden(point, side))
    }

    fn cell(&self, point: usize, side: usize) -> String {
        let sample = CensoredSample::new(sample(&self.sides[side], point, self.metric));
        let told = |value: &f64| amount(self.metric, *value);
        let (least, most) = (sample.ended().first(), sample.ended().last());
        let worst = if meaning(self.metric).better == Better::More { least } else { most };
        match (self.value(point, side), least.zip(most)) {
            _ if self.is_hidden(point, side) => "overloaded".to_owned(),
            _ if !sample.watched().is_empty() => {
                format!("no end in {} runs", sample.watched().len())
            }
            (Some(value), _) => {
                format!("{} ({})", told(&value), worst.map(told).unwrap_or_default())
            }
            (None, Some((least, most))) => format!("{} to {}", told(least), told(most)),
            (None, None) => "·".to_owned(),
        }
    }

    /// Whether a side is better than the first one at a point; `None` if that cannot be told.
    fn wins(&self, point: usize, side: usize) -> Option<bool> {
        match (
            self.is_hidden(point, 0),
            self.is_hidden(point, side),
            self.row(point, side)?.meaning,
        ) {
            (true, true, _) => None,
            (true, false, _) | (false, false, Meaning::Better) => Some(true),
            (false, true, _) | (false, false, Meaning::Worse) => Some(false),
            _ => None,
        }
    }

    /// Where one of a side and the first is better, with the figures of the largest difference.
    fn sentence(&self, side: usize, wins: bool) -> Option<String> {
        let all = &self.sides[0].points;
        let points: Vec<usize> =
            (0..all.len()).filter(|at| self.wins(*at, side) == Some(wins)).collect();
        let (better, worse) = if wins { (side, 0) } else { (0, side) };
        let pair = |at: usize| self.value(at, better).zip(self.value(at, worse));
        let gap = |at: &usize| pair(*at).map_or(-1.0, |(one, other)| (one - other).abs());
        let at = points.iter().copied().max_by(|one, other| gap(one).total_cmp(&gap(other)))?;
        let figures = match pair(at) {
            Some((one, other)) => {
                format!("{} against {}", amount(self.metric, one), amount(self.metric, other))
            }
            None if self.is_hidden(at, worse) => "it carries the load".to_owned(),
            None => return None,
        };
        let (often, place) = match (all.len(), points.len()) {
            (1, _) => Default::default(),
            (count, some) => (
                if some < count { format!(" in {some} of {count} cases") } else { String::new() },
                format!(" at {}", short_label(&all[at].0)),
            ),
        };
        let is_unsafe = self.sides[better].points[at].1.values().any(|run| run.verdict == "unsafe");
        let is = if is_unsafe { "is unsafe, but measures" } else { "is" };
        Some(format!(
            "{} {is} better than {}{often}: {figures}{place}.",
            self.sides[better].label, self.sides[worse].label
        ))
    }

    fn lines(&self) -> Vec<String> {
        let points = &self.sides[0].points;
        let corner = format!("{} (worst)", statistic(self.rows[0].stat));
        let header = [corner].into_iter().chain(self.sides.iter().map(|it| clipped(&it.label, 30)));
        let mut rows: Vec<Vec<String>> = vec![header.collect()];
        for (at, (label, _)) in points.iter().enumerate().take(POINTS) {
            let cells = (0..self.sides.len()).map(|side| self.cell(at, side));
            rows.push([clipped(&short_label(label), 36)].into_iter().chain(cells).collect());
        }
        if points.len() < self.sides.len() {
            rows = (0..rows[0].len())
                .map(|column| rows.iter().map(|row| row[column].clone()).collect())
                .collect();
        }
        if points.len() == 1 {
            rows[0] = vec![String::new(), rows[0][0].clone()];
        }
        rows.iter_mut().for_each(|row| row[0].insert_str(0, "  "));
        let (mut lines, left_out) = fitted(&rows, 2, WIDTH);
        lines.extend(
            (!left_out.is_empty() || points.len() > POINTS)
                .then(|| "  … the others with -v".to_owned()),
        );
        lines
    }
}

/// The screen up to what was assumed, and what its answer is about.
pub(crate) fn screen(sides: &[Side], rows: &[Row]) -> (Screen, Topic) {
    let (mut screen, mut topic) = (Screen::default(), Topic::Other);
    failures(sides)
        .into_iter()
        .for_each(|it| screen.say(if it.starts_with("Nothing") { "?" } else { "✗" }, &it));
    if rows.iter().any(|row| row.is_asked && !row.is_comparable) {
        unlike(sides).into_iter().for_each(|it| screen.say("!", &it));
    }
    let Some(first) = headline(rows) else {
        screen.say("?", "The sides have no metric in common that tells them apart.");
        return (screen, topic);
    };
    let own = rows.iter().filter(|row| row.metric == first.metric && row.stat == first.stat);
    let table = Table { sides, rows: own.collect(), metric: &first.metric };
    let told: Vec<Vec<String>> = (1..sides.len())
        .map(|side| {
            [true, false].into_iter().filter_map(|wins| table.sentence(side, wins)).collect()
        })
        .collect();
    let overloaded = (0..sides.len()).filter_map(|side| {
        let at = (0..sides[side].points.len()).find(|at| table.is_hidden(*at, side))?;
        let place = short_label(&sides[side].points[at].0);
        Some(format!("{}{}{place}", sides[side].label, if place.is_empty() { "" } else { " at " }))
    });
    let overloaded: Vec<String> = overloaded.collect();
    if told.iter().any(|it| !it.is_empty()) {
        screen.say(
            "→",
            &format!("{}: {}", capitalised(plain_words(&first.metric)), told.concat().join(" ")),
        );
        let alike = told.iter().zip(&sides[1..]).filter(|(told, _)| told.is_empty());
        let alike: Vec<&str> = alike.map(|(_, side)| side.label.as_str()).collect();
        if !alike.is_empty() {
            screen.say(
                " ",
                &format!(
                    "No difference from {} can be told for {}.",
                    sides[0].label,
                    alike.join(", ")
                ),
            );
        }
    } else if overloaded.is_empty() {
        screen.say("→", &difference(rows, first));
    }
    if is_latency(&first.metric) {
        topic = if first.metric.starts_with("decide") { Topic::Latency } else { Topic::Outage };
        clients(sides).into_iter().for_each(|it| screen.say("!", &it));
    }
    if !overloaded.is_empty() {
        topic = Topic::Overload;
        screen.say("!", &format!("Overloaded: {}.", overloaded.join(", ")));
    }
    screen.block(table.lines());
    screen.block(unequal(sides).iter().flat_map(|line| wrapped(line, "    ", WIDTH)).collect());
    (screen, topic)
}
