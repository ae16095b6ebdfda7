//! All charts.
//!
//! A chart is a function from the tables to pictures. It decides for itself whether the tables hold
//! what it needs, and says why not otherwise. The SVG is the source of truth: coordinates are whole
//! tenths of a pixel, so its bytes are the same everywhere, and the PNG is that SVG rasterised with
//! an embedded font. To add a chart, add its line in [`CHARTS`], and its file or, for one metric over
//! one setting, its description in `trends.rs`.

mod palette;
mod shape;
mod font;
pub(crate) mod label;
mod pixels;
mod pdf;
mod outlines;
mod scale;
mod raster;
mod sheet;
mod hatching;
mod shown;
mod curves;
mod legend;
mod dots;
mod overlay;
pub(crate) mod series;
mod spec;
mod fan;
mod fault_lanes;
mod glyph;
mod matrix;
mod shares;
mod frontier;
mod distribution;
mod defences;
mod divergence;
mod pictured;
mod availability;
mod choices;
mod detection_time;
mod detector;
mod infection;
mod latency_cdf;
mod latency_vs_loss;
mod opinions;
mod time_to_detect;
mod over_time;
mod throughput;
mod latency_over_time;
mod trend;
mod trends;
mod verdicts;
mod visibility;
mod waits;
mod welfare;

pub mod deployment;
#[doc(hidden)]
pub mod run;
pub mod requests;
pub mod sensitivity;
pub mod summary;
#[cfg(test)]
mod tests;

pub use crate::size::{Fit, Frame};
pub use frontier::{Frontier, FrontierCell, Worst};
pub(crate) use palette::page_colours;
pub(crate) use palette::themed;
pub(crate) use pictured::pictured;
pub(crate) use raster::{contact_sheet, outlined};
pub use raster::{pdf, png};
pub use scale::Axis;
pub use sheet::Size;
pub use spec::{Asked, ChartSpec, Statistic};
pub(crate) use verdicts::sentence;

use crate::error::Error;
use crate::row::{Runs, Tables};

/// One kind of chart.
#[derive(Clone, Copy, Debug)]
pub struct Chart {
    /// Its name, as in `fig-<name>.svg`.
    pub name: &'static str,
    /// The question that it answers.
    pub question: &'static str,
    /// The table without which there is nothing to draw.
    pub table: &'static str,
    /// What of that table it draws: columns, or the metrics or curves that its rows are of.
    pub feeds: &'static [&'static str],
    /// Draws it from the tables.
    pub draw: fn(&Tables) -> Result<Drawing, Error>,
}

/// What a chart made of the tables.
#[derive(Clone, Debug, Default)]
pub struct Drawing {
    /// The pictures; none when the data are absent.
    pub pictures: Vec<Picture>,
    /// Why there is no picture, or what the pictures leave out.
    pub left_out: Option<String>,
}

/// One picture.
#[derive(Clone, Debug)]
pub struct Picture {
    /// Its name, as in `fig-<name>.svg`: letters, digits, `-`, `_` and `.` only.
    pub name: String,
    /// The title drawn on top.
    pub title: String,
    /// One to three sentences made from the data, for those who cannot see the picture.
    pub description: String,
    /// The caption drawn below: N, interval and method, horizon, censoring.
    pub caption: String,
    /// The picture.
    pub svg: String,
    /// The data drawn, as CSV with a header.
    pub slice: String,
}

/// Every chart, in the order of a report.
pub const CHARTS: &[Chart] = &[
    verdicts::CHART,
    availability::CHART,
    latency_cdf::CHART,
    latency_vs_loss::CHART,
    waits::ELECTION_DOWNTIME,
    detection_time::CHART,
    infection::CHART,
    trends::ROUNDS_BY_SIZE,
    trends::UNAVAILABILITY,
    visibility::CHART,
    waits::CONVERGENCE,
    divergence::CHART,
    trends::TRAFFIC,
    trends::ACCURACY,
    detector::CHART,
    time_to_detect::CHART,
    trends::SYBIL,
    trends::EXPOSURE,
    defences::CHART,
    opinions::CHART,
    welfare::CHART,
    choices::CHART,
    throughput::CHART,
    latency_over_time::CHART,
];

impl Asked {
    /// Draws it, or says what it lacks.
    ///
    /// # Errors
    /// When the drawing library refuses.
    pub fn draw(&self, tables: &Tables) -> Result<Drawing, Error> {
        let Some(chart) = CHARTS.iter().find(|chart| Some(chart.name) == self.spec.kind) else {
            return self.metrics(&tables.runs);
        };
        let mut own = tables.of(self.spec.points.as_ref(), self.frame());
        // Titles name the scenario, and after it the settings by which the points were chosen.
        let only = series::chosen(&tables.runs, &own.runs.points.iter().collect::<Vec<_>>());
        for point in own.runs.points.iter_mut().filter(|_| !only.is_empty()) {
            point.fault_script += &format!(", {only}");
        }
        let mut drawing = match ADJUSTABLE.iter().find(|(name, _)| *name == chart.name) {
            Some((_, draw)) => Drawing::of(draw(&own, &self.axes))?,
            None => (chart.draw)(&own)?,
        };
        for picture in &mut drawing.pictures {
            picture.name = picture.name.replacen(chart.name, &self.spec.name, 1);
        }
        Ok(drawing)
    }
}

type DrawOn = fn(&Tables, &[Axis; 2]) -> Result<Drawing, Undrawn>;

/// The charts whose axes can be set.
const ADJUSTABLE: [(&str, DrawOn); 3] = [
    (latency_cdf::CHART.name, latency_cdf::draw),
    (throughput::CHART.name, throughput::draw),
    (latency_over_time::CHART.name, latency_over_time::draw),
];

impl Chart {
    /// Whether it follows [`Asked::axes`].
    pub fn is_adjustable(&self) -> bool {
        ADJUSTABLE.iter().any(|(name, _)| *name == self.name)
    }
}

impl Picture {
    /// What is to be said if it is higher than was asked for.
    pub(crate) fn too_high(&self, fit: Fit) -> Option<String> {
        let height: f64 = self.svg.split_once(" height=\"")?.1.split_once('"')?.0.parse().ok()?;
        let asked = fit.height.filter(|asked| height > asked + 0.5)?;
        let [height, asked] =
            [height, asked].map(|px| format!("{px:.0}px ({:.0}mm)", px * 25.4 / 96.0));
        Some(format!(
            "{} is {height} high, since it does not fit into {asked}; choose fewer points with `where`, or a smaller `text`",
            self.name
        ))
    }
}

/// Why there is no picture.
#[derive(Debug)]
enum Undrawn {
    /// The tables do not have what is drawn.
    Lacking(String),
    Failed(Error),
}

impl Undrawn {
    fn lacking(reason: impl Into<String>) -> Self {
        Self::Lacking(reason.into())
    }

    fn lacks_table(name: &str) -> Self {
        Self::Lacking(format!("there is no {name}, or it has no rows"))
    }

    fn lacks_column(name: &str) -> Self {
        Self::Lacking(format!("runs.csv has no column `{name}`"))
    }
}

impl From<Error> for Undrawn {
    fn from(error: Error) -> Self {
        Self::Failed(error)
    }
}

impl Drawing {
    /// The pictures, or the reason why there are none; only an error remains one.
    fn of(drawn: Result<Self, Undrawn>) -> Result<Self, Error> {
        match drawn {
            Ok(drawing) => Ok(drawing),
            Err(Undrawn::Lacking(reason)) => Ok(Self { left_out: Some(reason), ..Self::default() }),
            Err(Undrawn::Failed(error)) => Err(error),
        }
    }
}

/// Where this metric stands among those of a run.
fn metric(runs: &Runs, name: &str) -> Result<usize, Undrawn> {
    runs.metric(name).ok_or_else(|| Undrawn::lacks_column(name))
}

/// The first parameter whose name ends so.
fn param_ending(runs: &Runs, ending: &str) -> Result<usize, Undrawn> {
    let found = runs.params.iter().position(|param| param.ends_with(ending));
    let lacking = || format!("runs.csv has no parameter that ends in `{ending}`");
    found.ok_or_else(|| Undrawn::lacking(lacking()))
}
