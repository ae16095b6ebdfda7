//! Convergence of opinions: the opinion of every agent by round in one run, and the distance from
//! the median over all runs.
//!
//! Each run ends somewhere else, so opinions of all runs side by side would never come together; what
//! is compared is how far each lies from the median of its run, and that is laid around the median
//! of the run that is drawn.
//!
//! A corrupt agent may send different opinions to each agent, so only its initial opinion is
//! marked.

use super::curves::{Curves, Panel, Room};
use super::fan::Steps;
use super::palette::{MUTED, Marker, SERIES};
use super::pictured::{Pictured, each_point};
use super::scale::{Scale, number, rough};
use super::series::with_curve;
use super::sheet::{Drawn, Told};
use super::shown::Shown;
use super::{Chart, Drawing, Picture, Undrawn};
use crate::cell::{Cell, CsvText};
use crate::error::Error;
use crate::row::{SeriesRow, Tables};
use crate::stats::{middle_of, percentile};
use std::collections::BTreeMap;

pub(super) const CHART: Chart = Chart {
    name: "opinions",
    question: "How fast do opinions converge?",
    table: "series.csv",
    feeds: &[CURVE, CORRUPT],
    draw: |tables| Drawing::of(draw(tables)),
};

const CURVE: &str = "opinion_by_round";
/// Where those began who were corrupt.
const CORRUPT: &str = "corrupt_opinion_by_round";
const AGENTS_MAX: usize = 50;
const ROUNDS_MAX: f64 = 1_000.0;
/// From here on opinions are told in thousands.
const SHORT: f64 = 20_000.0;
const PLOT: Curves = Curves {
    chart: CHART.name,
    title: "Opinions of agents by round",
    x: ("round", ""),
    y: ("opinion", "units"),
    room: Room { head: 0.0, height: 330.0, names: 170.0 },
};

/// One point's picture in the making.
struct View<'a> {
    of: Pictured<'a>,
    /// Which run is drawn agent by agent.
    run: u64,
    /// Its agents, each with its opinions.
    agents: Shown<(&'a str, Steps)>,
    corrupt: Vec<(&'a str, Steps)>,
    /// By round, as far as so many opinions are known that they have them: the 5 % and 95 % quantiles
    /// of how far the agents of all runs are from the median of their run, around that of this one.
    band: Vec<(f64, f64, f64)>,
    runs: usize,
}

/// The curves of one run, by node.
fn by_node<'a>(tables: &'a Tables, curve: &str, run: u64) -> BTreeMap<&'a str, Steps> {
    let mut nodes: BTreeMap<&str, Steps> = BTreeMap::new();
    for row in tables.series.iter().filter(|row| row.curve == curve && row.run_id == run) {
        nodes.entry(&row.node).or_default().push((row.x, row.y));
    }
    nodes
}

fn draw(tables: &Tables) -> Result<Drawing, Undrawn> {
    let points = with_curve(tables, CURVE)?;
    each_point(tables, CHART.name, points, |of| Ok(View::of(tables, of).picture()?))
}

impl<'a> View<'a> {
    fn of(tables: &'a Tables, of: Pictured<'a>) -> Self {
        let own = |row: &&SeriesRow| row.curve == CURVE && row.point_id == of.point.id;
        let rows = || tables.series.iter().filter(own);
        let run = rows().map(|row| row.run_id).min().unwrap_or(0);
        let agents = by_node(tables, CURVE, run).into_iter().collect();
        // By round and run.
        let mut rounds: BTreeMap<u64, BTreeMap<u64, Vec<f64>>> = BTreeMap::new();
        for row in rows().filter(|row| row.x <= ROUNDS_MAX) {
            let of_round = rounds.entry(row.x as u64).or_default();
            of_round.entry(row.run_id).or_default().push(row.y);
        }
        let runs = rounds.get(&0).map_or(0, BTreeMap::len);
        let band = rounds.into_iter().filter_map(|(round, mut of_run)| {
            of_run.values_mut().for_each(|opinions| opinions.sort_by(f64::total_cmp));
            let middle = middle_of(of_run.get(&run)?)?;
            let mut off: Vec<f64> = Vec::new();
            for opinions in of_run.values() {
                let own = middle_of(opinions)?;
                off.extend(opinions.iter().map(|opinion| opinion - own));
            }
            off.sort_by(f64::total_cmp);
            let quantile = |q| percentile(&off, q).ok();
            Some((round as f64, middle + quantile(0.05)?, middle + quantile(0.95)?))
        });
        Self {
            run,
            agents: Shown::of(agents, AGENTS_MAX, "agents"),
            corrupt: by_node(tables, CORRUPT, run).into_iter().collect(),
            band: band.collect(),
            runs,
            of,
        }
    }

    /// How far apart the agents of the run are at one end of their lines.
    fn apart(&self, end: impl Fn(&Steps) -> Option<&(f64, f64)>) -> f64 {
        let values = self.agents.things.iter().filter_map(|(_, steps)| end(steps)).map(|(_, y)| *y);
        let (low, high) = values.fold((f64::INFINITY, f64::NEG_INFINITY), |(low, high), value| {
            (low.min(value), high.max(value))
        });
        (high - low).max(0.0)
    }

    fn picture(&self) -> Result<Picture, Error> {
        let rounds =
            self.agents.things.iter().filter_map(|(_, steps)| steps.last()).map(|(x, _)| *x);
        let corrupt = match self.corrupt.len() {
            0 => "",
            _ => {
                " Dashed, with a cross: initial opinion of a corrupt agent, which may send any \
                 opinion afterwards."
            }
        };
        let told = Told {
            frame: self.of.frame,
            subject: self.of.subject.clone(),
            description: format!(
                "In run {} the agents begin {} apart and end {} apart, after {} rounds.",
                self.run,
                rough(self.apart(|steps| steps.first())),
                rough(self.apart(|steps| steps.last())),
                number(rounds.fold(0.0, f64::max)),
            ),
            caption: format!(
                "Lines: the agents of run {}.{} Band: 5–95 % quantiles of how far correct agents \
                 are from the median of their run in the same round, in {} runs, around the median \
                 of run {}; not a confidence interval.{corrupt}",
                self.run,
                self.agents.note(),
                self.runs,
                self.run
            ),
            slice: self.slice(),
        };
        let lines = || self.agents.things.iter().chain(&self.corrupt).flat_map(|(_, steps)| steps);
        let band_ends = self.band.iter().flat_map(|(x, low, high)| [(*x, *low), (*x, *high)]);
        let all: Vec<(f64, f64)> = lines().copied().chain(band_ends).collect();
        let fold = |pick: fn(f64, f64) -> f64, of: fn(&(f64, f64)) -> f64| {
            all.iter().map(of).reduce(pick).unwrap_or(0.0)
        };
        let last = fold(f64::max, |at| at.0).max(1.0);
        let (low, high) = (fold(f64::min, |at| at.1), fold(f64::max, |at| at.1));
        // Six digits have no room beside the axis.
        let is_short = low.abs().max(high.abs()) < SHORT;
        let unit = if is_short { 1.0 } else { 1_000.0 };
        let high = if high > low { high } else { low + 1.0 };
        let x = Scale::linear(0.0, last, last.min(10.0) as usize);
        let y = Scale::linear(low / unit, high / unit, 8);
        let plot = Curves { y: ("opinion", if is_short { "units" } else { "1000 units" }), ..PLOT };
        plot.picture(&self.of.name, told, (&x, &y), |panel| self.paint(panel, unit))
    }

    /// Draws the lines, in units of so much.
    fn paint(&self, panel: &mut Panel<'_, '_>, unit: f64) -> Drawn {
        let scaled =
            |steps: &Steps| -> Steps { steps.iter().map(|(x, y)| (*x, y / unit)).collect() };
        let upper = self.band.iter().map(|(x, _, high)| (*x, high / unit)).collect();
        let lower = self.band.iter().map(|(x, low, _)| (*x, low / unit)).collect();
        panel.band([upper, lower], SERIES[0], 0.14)?;
        for (_, steps) in &self.agents.things {
            panel.curve(&scaled(steps), SERIES[0], 1.2, None)?;
        }
        let longest = self.agents.things.iter().filter_map(|(_, steps)| steps.last());
        if let Some(end) = longest.max_by(|a, b| a.0.total_cmp(&b.0)) {
            let end = (end.0, end.1 / unit);
            panel.name(end, SERIES[0], "correct agents");
        }
        for (node, steps) in &self.corrupt {
            let Some(begin) = steps.first() else { continue };
            let across = [(begin.0, begin.1 / unit), (panel.x.to(), begin.1 / unit)];
            panel.curve(&across, MUTED, 0.8, Some((3.0, 4.0)))?;
            panel.marker(Marker::Cross, across[0], SERIES[1])?;
            let name = format!("{node}, corrupt");
            panel.name(across[1], SERIES[1], name);
        }
        Ok(())
    }

    fn slice(&self) -> String {
        let header = ["point_id", "what", "node", "round_count", "opinion_units", "p95_units"];
        let mut csv = CsvText::new(&header);
        let id = Cell::text(&self.of.point.id);
        let mut row = |what: &str, node: &str, x: f64, y: f64, high: Option<f64>| {
            let [x, y, high] = [Some(x), Some(y), high].map(Cell::number);
            csv.row([id.clone(), Cell::text(what), Cell::text(node), x, y, high]);
        };
        for (what, agents) in [("correct", &self.agents.things), ("corrupt", &self.corrupt)] {
            for (node, steps) in agents {
                steps.iter().for_each(|(x, y)| row(what, node, *x, *y, None));
            }
        }
        self.band.iter().for_each(|(x, low, high)| row("band", "", *x, *low, Some(*high)));
        csv.finish()
    }
}
