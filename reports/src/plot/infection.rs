//! Rumour spreading: share of informed nodes by round, over all runs of a point.
//!
//! Beside the median of the runs stands what the mean field says: of all that are ignorant, the
//! share that is reached in a round is what it would be if everybody did as the average does.

use super::curves::{Curves, Panel, Room, Sample};
use super::fan::{self, Column, Course, Fan};
use super::palette::{Dash, MUTED, SERIES};
use super::pictured::{Pictured, each_point};
use super::scale::{Scale, number, rough};
use super::series::with_curve;
use super::sheet::{Drawn, Told};
use super::{Chart, Drawing, Picture, Undrawn};
use crate::error::Error;
use crate::row::Tables;

pub(super) const CHART: Chart = Chart {
    name: "infection",
    question: "How fast does a rumour spread?",
    table: "series.csv",
    feeds: &[CURVE],
    draw: |tables| Drawing::of(draw(tables)),
};

const CURVE: &str = "informed_by_round";
const PLOT: Curves = Curves {
    chart: CHART.name,
    title: "Rumour spreading",
    x: ("rounds", ""),
    y: ("informed nodes", "%"),
    room: Room { head: 0.0, height: 330.0, names: 200.0 },
};
/// The share that is not reached in a round, of the ignorant, when `x` know: by who calls.
type Missed = fn(f64) -> f64;
const MEAN_FIELDS: [(&str, Missed, Dash); 3] = [
    ("push", |x| libm::exp(-x), Some((8.0, 4.0))),
    ("pull", |x| 1.0 - x, Some((3.0, 3.0))),
    ("push-pull", |x| (1.0 - x) * libm::exp(-x), Some((10.0, 3.0))),
];

/// One point's picture in the making.
struct View<'a> {
    of: Pictured<'a>,
    nodes: f64,
    contact: Option<String>,
    /// By rounds.
    fan: Fan,
}

fn draw(tables: &Tables) -> Result<Drawing, Undrawn> {
    let points = with_curve(tables, CURVE)?;
    let curves = fan::curves(tables, CURVE);
    each_point(tables, CHART.name, points, |of| {
        let param =
            |name: &str| tables.runs.param(name).map(|index| of.point.params[index].clone());
        let runs = &curves[of.point.id.as_str()];
        let rounds = 0..=fan::last(runs).min(10_000.0) as u32;
        let view = View {
            nodes: param("n").and_then(|n| n.parse().ok()).unwrap_or(f64::INFINITY),
            contact: param("protocol_contact"),
            fan: Fan::at(runs, rounds.map(f64::from)),
            of,
        };
        Ok(view.picture()?)
    })
}

impl View<'_> {
    fn mean_field(&self, missed: Missed) -> Vec<(f64, f64)> {
        let mut share = if self.nodes.is_finite() { 1.0 / self.nodes } else { 0.0 };
        let mut points = Vec::with_capacity(self.fan.columns.len());
        for round in &self.fan.columns {
            points.push((round.x, share));
            share = 1.0 - (1.0 - share) * missed(share);
        }
        points
    }

    fn picture(&self) -> Result<Picture, Error> {
        let has_median = self.fan.columns.iter().any(|round| round.median().is_some());
        let said = |share: f64, words: &str| {
            let is_above = |round: &&Column| round.median() >= Some(share);
            match self.fan.columns.iter().find(is_above).map(|round| rough(round.x)) {
                Some(round) => format!("{words} of the nodes are informed after {round} rounds"),
                None => format!("{words} of the nodes are never informed"),
            }
        };
        let told = Told {
            frame: self.of.frame,
            subject: self.of.subject.clone(),
            description: match has_median {
                true => format!("In the median run {}; {}.", said(0.5, "half"), said(0.99, "99 %")),
                false => format!("The curves of {} runs, too few for a median.", self.fan.runs),
            },
            caption: format!(
                "N = {} runs of {} nodes. {} Ended runs keep their last value. Dashed: mean field of \
                 synchronous rounds; nodes that call as soon as they are informed are faster. Dotted \
                 line: all but one node.",
                self.fan.runs,
                number(self.nodes),
                fan::caption(std::iter::once(&self.fan)),
            ),
            slice: fan::slice("round", [(self.of.point, &self.fan)].into_iter()),
        };
        let last = self.fan.columns.last().map_or(1.0, |round| round.x.max(1.0));
        let axes = (&Scale::linear(0.0, last, 10), &Scale::percent());
        PLOT.picture(&self.of.name, told, axes, |panel| self.paint(panel))
    }

    fn paint(&self, panel: &mut Panel<'_, '_>) -> Drawn {
        if self.nodes.is_finite() {
            let all_but_one = 100.0 * (1.0 - 1.0 / self.nodes);
            let ends = [(0.0, all_but_one), (panel.x.to(), all_but_one)];
            panel.curve(&ends, MUTED, 1.0, Some((1.5, 3.0)))?;
        }
        let percent = (100.0, Course::Straight);
        if let Some(end) = self.fan.paint(panel, percent, SERIES[0])? {
            panel.name(end, SERIES[0], self.fan.name());
        }
        // That of the point's way to call, if it is known.
        let is_drawn = |name: &str| self.contact.as_ref().is_none_or(|own| own == name);
        let drawn = MEAN_FIELDS.iter().filter(|(name, ..)| is_drawn(name));
        for (index, (contact, missed, dash)) in drawn.enumerate() {
            let points: Vec<_> =
                self.mean_field(*missed).into_iter().map(|(x, y)| (x, 100.0 * y)).collect();
            let color = SERIES[1 + index];
            panel.curve(&points, color, 1.4, *dash)?;
            let Some(end) = points.last() else { continue };
            let name = format!("mean field, {contact}");
            panel.name(*end, color, name);
            panel.add_sample(Sample::Line(*dash));
        }
        Ok(())
    }
}
