//! The first screen of a comparison: its answer, and a table of the metric that was asked for.

use super::answer::{sentences, unequal};
use crate::comparison::Row;
use crate::diagnostic::clipped;
use crate::findings::compared::{Compared, Figure};
use crate::numbers::amount;
use crate::output::answer::statistic;
use crate::output::screen::{Screen, Topic, WIDTH};
use crate::question::is_latency;
use crate::terminal::{fitted, wrapped};

/// The most points in the table.
const POINTS: usize = 16;

fn cell(metric: &str, figure: Figure) -> String {
    match figure {
        Figure::Missing => "·".to_owned(),
        Figure::Unsafe => "unsafe".to_owned(),
        Figure::Overloaded => "overloaded".to_owned(),
        Figure::Unfinished(runs) => format!("no end in {runs} runs"),
        Figure::Value { value, worst } => {
            format!("{} ({})", amount(metric, value), amount(metric, worst))
        }
        Figure::Range(least, most) => {
            format!("{} to {}", amount(metric, least), amount(metric, most))
        }
    }
}

fn table(compared: &Compared<'_>, headline: &Row) -> Vec<String> {
    let (corner, points) = (format!("{} (worst)", statistic(headline.stat)), compared.labels.len());
    let mut rows = vec![vec![corner]];
    rows[0].extend(compared.sides.iter().map(|side| clipped(&side.label, 30)));
    for (label, figures) in compared.labels.iter().zip(&compared.figures).take(POINTS) {
        let cells = figures.iter().map(|figure| cell(&headline.metric, *figure));
        rows.push([clipped(label, 36)].into_iter().chain(cells).collect());
    }
    if points < compared.sides.len() {
        let column = |at: usize| rows.iter().map(|row| row[at].clone()).collect();
        rows = (0..rows[0].len()).map(column).collect();
    }
    if points == 1 {
        rows[0] = vec![String::new(), rows[0][0].clone()];
    }
    for row in &mut rows {
        row[0].insert_str(0, "  ");
    }
    let (mut lines, left_out) = fitted(&rows, 2, WIDTH);
    if !left_out.is_empty() || points > POINTS {
        lines.push("  … the others with -v".to_owned());
    }
    lines
}

/// The screen up to what was assumed, and what its answer is about.
pub(crate) fn screen(compared: &Compared<'_>) -> (Screen, Topic) {
    let mut screen = Screen::default();
    for (mark, sentence) in sentences(compared) {
        screen.say(mark, &sentence);
    }
    for caveat in &compared.caveats {
        screen.say("!", &caveat.to_string());
    }
    let Some(headline) = compared.headline else { return (screen, Topic::Other) };
    screen.block(table(compared, headline));
    screen.block(
        unequal(compared.sides, false)
            .iter()
            .flat_map(|line| wrapped(line, "    ", WIDTH))
            .collect(),
    );
    let topic = match &headline.metric {
        _ if compared.has_overload() => Topic::Overload,
        metric if !is_latency(metric) => Topic::Other,
        metric if metric.starts_with("decide") => Topic::Latency,
        _ => Topic::Outage,
    };
    (screen, topic)
}
