//! The picture of a run in the terminal: a time axis, up to three lanes for nodes, and one for progress.
//!
//! Each state has its own glyph, and its name inside the lane, so the strip needs neither colour nor a key.

use reports::lanes::{Lane, Lanes, Span, State};
use serde::{Deserialize, Serialize};

use super::WIDTH;
use crate::base::diagnostic::clipped;
use crate::base::key;
use crate::findings::budget::Budget;
use crate::findings::failure::Failure;
use crate::findings::pictured;
use crate::findings::sweep::Findings;
use crate::tell::course::{Course, Grid};

/// The most lanes for nodes.
const LANES: usize = 3;

/// The picture of a run of a sweep. The folder stores it with the screen, so that the chart shows the same run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Strip {
    pub(crate) lines: Vec<String>,
    #[cfg(feature = "charts")]
    pub(crate) chart: Option<Lanes>,
    /// How much later the first fault of that run began than those of the pooled runs, in milliseconds.
    #[cfg(feature = "charts")]
    #[serde(default)]
    pub(crate) fault_delay: f64,
    /// A sentence for the outcome, which has only the longest outage, if the run has several.
    #[serde(skip)]
    pub(crate) recurrence: Option<String>,
}

/// The strip of the run that `cause` names, or else of a typical one. Only a sweep of one configuration with a fault
/// has one, and only if there is a budget for extra runs.
pub(crate) fn of(
    findings: &Findings<'_>,
    cause: Option<&Failure>,
    budget: Option<Budget>,
) -> Option<Strip> {
    // A pipeline has one node and one answer, and its stages have a table of their own.
    if cause.is_none() && findings.plan.points[0].entry.problem == crate::team::pipeline::JOB {
        return None;
    }
    let (run, pictured) = pictured::run(findings, cause, budget?)?;
    let course = &pictured.0;
    let outages = course.outages();
    let has_agents = findings.plan.points[0].get(key::THINKING).is_some();
    let cause =
        if has_agents { "; each agent notices a fault only at its own next request" } else { "" };
    Some(Strip {
        recurrence: (outages > 1).then(|| format!("Outages recur: {outages} in {run}{cause}.")),
        lines: lines(&run, course),
        #[cfg(feature = "charts")]
        fault_delay: course.fault_delay,
        #[cfg(feature = "charts")]
        chart: Some(
            course.chart(
                &[
                    vec![run.clone()],
                    crate::findings::real_system::validations(findings.plan.points),
                ]
                .concat()
                .join(" · "),
                crate::output::outcome::title(&pictured.1),
                course.overview(),
            ),
        ),
    })
}

fn lines(run: &str, course: &Course) -> Vec<String> {
    let names = run.len().max("n1000, n1001".len());
    let [from, to] = course.focus();
    let grid = Grid { from, to, cells: WIDTH - names - 5 };
    let lanes = course.lanes(run, grid, LANES);
    let mut rows = vec![(run, axis(course, &lanes, grid))];
    // Beside other lanes, that of the nodes to which nothing happens says nothing.
    let is_eventful =
        |lane: &&Lane| lanes.nodes.len() == 1 || lane.spans.iter().any(|it| it.state != State::Up);
    for lane in lanes.nodes.iter().filter(is_eventful).chain([&lanes.progress]) {
        rows.push((&lane.name, row(lane, grid.cells)));
    }
    let line = |(name, cells)| {
        format!("  {:<names$}  {cells}", clipped(name, names)).trim_end().to_owned()
    };
    rows.into_iter().map(line).collect()
}

const fn glyph(state: State) -> char {
    const LEVELS: [char; 7] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇'];
    match state {
        State::Up => '─',
        State::Leading => '━',
        State::Impaired => '~',
        State::Byzantine => '!',
        State::CutOff => '/',
        State::Paused => '░',
        State::Down => '·',
        State::Stalled | State::Progress(0) | State::Harm(0) => ' ',
        State::Progress(100..) | State::Harm(100..) => '█',
        State::Progress(percent) | State::Harm(percent) => LEVELS[percent as usize * 7 / 100],
    }
}

/// A line of cells, some of which have text.
struct Row {
    cells: Vec<char>,
    is_taken: Vec<bool>,
}

impl Row {
    fn new(cells: usize) -> Self {
        Self { cells: vec![' '; cells], is_taken: vec![false; cells] }
    }

    /// Writes a text if its cells exist and are free.
    fn write(&mut self, from: Option<usize>, text: &str) -> bool {
        let Some(from) = from else { return false };
        let cells = from..from + text.chars().count();
        if self.is_taken.get(cells.clone()).is_none_or(|taken| taken.contains(&true)) {
            return false;
        }
        self.is_taken[cells.clone()].fill(true);
        self.cells.splice(cells, text.chars());
        true
    }

    /// Writes the label of a span into it, if a glyph remains on each side.
    fn write_inside(&mut self, span: &Span) -> bool {
        let text = format!(" {} ", span.label);
        let margin = if glyph(span.state) == ' ' { 0 } else { 2 };
        match (span.to - span.from).checked_sub(text.chars().count()) {
            Some(spare) if spare >= margin => {
                self.write(Some(span.from + (spare / 2).min(2)), &text)
            }
            _ => {
                margin == 0
                    && span.label.len() <= span.to - span.from
                    && self.write(Some(span.from), &span.label)
            }
        }
    }
}

fn row(lane: &Lane, cells: usize) -> String {
    let mut row = Row::new(cells);
    for span in &lane.spans {
        row.cells[span.from..span.to].fill(glyph(span.state));
    }
    // Of the steps of a count, only the highest needs a name. So do all faults and outages.
    let is_step = |span: &Span| matches!(span.state, State::Progress(_) | State::Harm(_));
    let highest = lane.spans.iter().filter(|span| is_step(span)).max_by_key(|span| span.state);
    let is_needed = |span: &Span| match span.state {
        State::Up | State::Progress(0) | State::Harm(0) => false,
        _ => !is_step(span) || highest.is_some_and(|it| it.from == span.from),
    };
    let labelled = lane.spans.iter().filter(|span| !span.label.is_empty());
    let (mut unnamed, others): (Vec<&Span>, Vec<&Span>) =
        labelled.partition(|span| is_needed(span));
    let mut named = Vec::new();
    unnamed.retain(|span| {
        let fits = row.write_inside(span);
        named.extend(fits.then_some(span.state));
        !fits
    });
    // The name of a span that is too short stands beside it, with an arrow, and covers no other such span.
    unnamed.sort_by_key(|span| std::cmp::Reverse(span.state));
    for span in unnamed.iter().filter(|span| span.state != State::Leading) {
        row.is_taken[span.from..span.to].fill(true);
    }
    for span in unnamed {
        let before = span.from.checked_sub(span.label.chars().count() + 2);
        if !named.contains(&span.state)
            && (row.write(Some(span.to), &format!("<{} ", span.label))
                || row.write(before, &format!(" {}>", span.label)))
        {
            named.push(span.state);
        }
    }
    for span in others.into_iter().filter(|span| span.state != State::Up || lane.spans.len() == 1) {
        let is_repeated = highest.is_some_and(|it| it.from != span.from && it.label == span.label);
        if !is_repeated {
            row.write_inside(span);
        }
    }
    row.cells.into_iter().collect()
}

/// The times of the important moments and of the window's ends, as far as there is room.
fn axis(course: &Course, lanes: &Lanes, grid: Grid) -> String {
    let (unit, nanos) = match grid.to {
        1_000_000_000.. => ("s", 1_000_000_000),
        _ => ("ms", 1_000_000),
    };
    // Enough decimals to tell times apart whose labels do not overlap.
    let (mut decimals, mut step) = (0, nanos);
    while step > (grid.to - grid.from) / 30 && decimals < 6 {
        (decimals, step) = (decimals + 1, step / 10);
    }
    let mut row = Row::new(grid.cells + 1);
    for (place, at) in course.moments().into_iter().chain([grid.from, grid.to]).enumerate() {
        let mut time = format!("{:.decimals$} {unit}", at as f64 / nanos as f64);
        if at == 0 {
            time = format!("0 {unit}");
        }
        let mut mark = '|';
        match &lanes.violation {
            Some(_) if place == 0 && course.has_failed => {
                (mark, time) = ('✗', format!(" violation at {time} "));
            }
            Some((_, property)) if place == 0 => time = format!("{time}: {property} violated"),
            _ => {}
        }
        let (cell, width) = (grid.border(at).min(grid.cells - 1), time.chars().count());
        if cell + width + 2 <= row.cells.len() {
            row.write(Some(cell), &format!("{mark}{time} "));
        } else {
            row.write(cell.checked_sub(width + 1), &format!(" {time}{mark}"));
        }
    }
    row.cells.into_iter().collect()
}
