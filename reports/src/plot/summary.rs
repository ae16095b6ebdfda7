//! The table of a result as a chart. Its form follows the data.
//!
//! The caller supplies the statistics, so that chart and table cannot disagree.

mod labels;
mod bars;
mod grid;
mod histograms;
mod layouts;
mod lines;
mod scatter;
mod stacked;

use plotters::style::RGBColor;
use records::numbers::{amount, unit};
use serde::{Deserialize, Serialize};

use super::glyph::Glyph;
use super::palette::{MUTED, SERIES, SERIES_MAX};
use super::scale::Scale;
use super::sheet::{Anchor, Drawn, LINE, MARGIN, Rect, SMALL, Sheet, TOP, Told, as_simulated};
use super::{Frame, Picture, label};
use crate::cell::{Cell, CsvText};
use crate::error::Error;
use crate::stats::is_share;

pub use histograms::Histogram;
pub use layouts::{Layout, Machine};

/// The word of [`Row::failed`] for a pass with harm that nothing forbids.
pub const PERMITTED: &str = "permitted";

/// The most panels of a chart.
const PANELS: usize = 6;

/// Configurations, and what was measured in each.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Summary {
    /// The finding, drawn as it is; if it is empty, the title names what is drawn.
    #[serde(default)]
    pub title: String,
    /// The set-up, the statistic and the number of runs.
    pub subtitle: String,
    /// What the configurations differ in, such as `protocol` or `loss`.
    pub by: String,
    /// The unit of [`Row::x`].
    pub x_unit: String,
    /// The configurations.
    pub rows: Vec<Row>,
    /// The columns of the table, the most important first.
    pub measures: Vec<Measure>,
    /// The metrics of the two measures that are traded against each other, the horizontal one first.
    pub trade_off: Option<[String; 2]>,
    /// Whether the question is about the measures, even if runs failed.
    pub is_about_measures: bool,
    /// How to read a grid whose rows have their own [cells](Row::cell).
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub caption: String,
    /// The machines of each series of such a grid, which are drawn above its cells.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub layouts: Vec<Layout>,
    /// What a reader of these cells must know. Unlike the caption, it is also on a slide.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub footnote: String,
}

/// A configuration.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Row {
    /// The id of its point in the tables.
    pub id: String,
    /// Its label.
    pub label: String,
    /// The part of the label that is its place on the axis.
    pub tick: String,
    /// The rest of the label.
    pub series: String,
    /// Its place on the axis, if that is numeric.
    pub x: Option<f64>,
    /// The number of its runs.
    pub runs: u64,
    /// The worst verdict of its runs and how many have it, unless all passed.
    pub failed: Option<(String, u64)>,
    /// The two lines of its cell, in place of the verdict. With them, the chart is a grid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cell: Option<[String; 2]>,
}

/// A column of the table.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Measure {
    /// Its name in words.
    pub name: String,
    /// The metric, whose name gives the unit.
    pub metric: String,
    /// The statistic over runs, such as `median`.
    pub statistic: String,
    /// The heading of the panel that it shares with others, such as the other regions; empty if there is none.
    pub group: String,
    /// Whether higher values are better.
    pub is_gain: bool,
    /// Whether it is the share of the runs that violate a guarantee.
    #[serde(default)]
    pub is_violation: bool,
    /// Whether it is the share of the runs that decide the option [`Self::name`].
    #[serde(default)]
    pub is_option: bool,
    /// A value for each row.
    pub values: Vec<Value>,
    /// The value without faults, as text.
    pub baseline: Option<String>,
    /// The runs, if there is only one row.
    pub histogram: Option<Histogram>,
    /// The limits that the values are held to, each with its words, such as `limit 45 s`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub limits: Vec<(f64, String)>,
    /// The names of up to four parts of a stacked bar, in the order good, bad, neutral, worst; empty for an
    /// ordinary measure. A chart stacks only the first measure that has parts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<String>,
}

/// A cell of the table.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Value {
    /// The cell as text: the value with its unit, or why there is none.
    pub text: String,
    /// The statistic.
    pub value: Option<f64>,
    /// Whether it is only a lower bound.
    pub is_censored: bool,
    /// Its 95 % confidence interval.
    pub interval: Option<[f64; 2]>,
    /// The runs that have a value.
    pub runs: u64,
    /// Those of them whose value is only a lower bound.
    pub censored_runs: u64,
    /// The share of each of [`Measure::parts`], which sum to 1; empty if the row has no figures. Text, value
    /// and interval are those of the first part.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<f64>,
    /// The values of the runs, or of many runs evenly spaced ranks, in ascending order; empty if they all agree.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub spread: Vec<f64>,
}

/// Draws a part of a chart below this height.
type Paint<'a> = Box<dyn Fn(&Sheet<'_>, f64) -> Drawn + 'a>;

/// A part of a chart that takes its whole width.
struct Band<'a> {
    height: f64,
    paint: Paint<'a>,
}

impl<'a> Band<'a> {
    fn new(height: f64, paint: impl Fn(&Sheet<'_>, f64) -> Drawn + 'a) -> Self {
        Self { height, paint: Box::new(paint) }
    }

    /// A paragraph of small text.
    fn note(text: &str, canvas: f64) -> Self {
        let lines = label::wrap(&label::clean(text), SMALL, canvas - 2.0 * MARGIN, 5);
        Self::new(lines.len() as f64 * LINE + 10.0, move |sheet, top| {
            sheet.lines((MARGIN, top + 0.4 * LINE), &lines, SMALL, MUTED, Anchor::Start)
        })
    }
}

/// A chart in one of its forms.
struct Form<'a> {
    title: String,
    /// How to read it.
    caption: String,
    bands: Vec<Band<'a>>,
}

impl Row {
    fn glyph(&self) -> Glyph {
        match self.failed.as_ref().map(|(verdict, _)| verdict.as_str()) {
            None => Glyph::Pass,
            Some(PERMITTED) => Glyph::Permitted,
            Some("inconclusive") => Glyph::Unknown,
            Some("stalled") => Glyph::Stalled,
            Some(_) => Glyph::Fail,
        }
    }

    fn is_violated(&self) -> bool {
        matches!(self.glyph(), Glyph::Fail | Glyph::Stalled)
    }

    /// The verdict, and how many runs have it.
    fn verdict(&self) -> [String; 2] {
        let (verdict, count) =
            self.failed.clone().unwrap_or_else(|| ("pass".to_owned(), self.runs));
        self.cell.clone().unwrap_or([verdict, format!("{count} of {}", self.runs)])
    }
}

impl Measure {
    /// The heading of its panel.
    fn heading(&self, summary: &Summary) -> String {
        let name = label::capitalised(if self.group.is_empty() { &self.name } else { &self.group });
        let differs = |other: &Self| !other.is_violation && other.statistic != self.statistic;
        let is_mixed = summary.measures.iter().any(differs);
        let is_evident = self.statistic.is_empty() || name.starts_with("Runs ");
        if is_mixed && !is_evident { format!("{name}, {}", self.statistic) } else { name }
    }

    /// The values and the ends of their intervals.
    fn extent(&self) -> impl Iterator<Item = f64> + Clone {
        self.values
            .iter()
            .flat_map(|it| it.value.into_iter().chain(it.interval.into_iter().flatten()))
    }

    /// Whether it has anything to draw.
    fn has_marks(&self) -> bool {
        self.extent().next().is_some() || !self.limits.is_empty()
    }

    /// Whether it has values, all are 0, and no limit asks about them.
    fn is_zero(&self) -> bool {
        // A stacked bar whose first part is 0 still shows the other parts.
        self.parts.is_empty()
            && self.limits.is_empty()
            && self.extent().next().is_some()
            && self.extent().all(|value| value == 0.0)
    }

    /// The factor from its values to the numbers on an axis that reaches `most`, and their unit.
    fn unit(&self, most: f64) -> (f64, &'static str) {
        match unit(&self.metric).trim() {
            "ms" if most >= 2_000.0 => (1e-3, "s"),
            "ms" if most < 0.1 => (1e3, "µs"),
            _ if self.metric == "bytes_sent" && most >= 2_000.0 => (1e-3, "kB"),
            _ if is_share(&self.metric) && most <= 1.0 => (100.0, "%"),
            unit => (1.0, unit),
        }
    }

    fn text(&self, value: f64) -> String {
        amount(&self.metric, value)
    }

    /// Its value in a row as text, or all its parts.
    fn description(&self, row: usize) -> String {
        let value = &self.values[row];
        let parts = stacked::descriptions(self, value);
        if parts.is_empty() { format!("{} {}", self.name, value.text) } else { parts.join(", ") }
    }
}

/// The name of an axis with its unit.
fn axis_name(scale: &Scale, name: &str, unit: &str) -> String {
    match unit {
        "" if scale.is_logarithmic() => format!("{name} (log)"),
        unit => scale.name(name, unit),
    }
}

/// The different texts, in their order.
fn distinct<'a>(texts: impl Iterator<Item = &'a String>) -> Vec<&'a String> {
    let mut all = Vec::new();
    for text in texts {
        if !all.contains(&text) {
            all.push(text);
        }
    }
    all
}

/// `a`, `a and b`, `a, b and c`.
fn listed(names: &[&String]) -> String {
    match names.split_last() {
        Some((last, [])) => (*last).clone(),
        Some((last, rest)) => {
            format!(
                "{} and {last}",
                rest.iter().map(|it| it.as_str()).collect::<Vec<_>>().join(", ")
            )
        }
        None => String::new(),
    }
}

impl Summary {
    /// The chart; `None` if it would be empty.
    ///
    /// # Errors
    /// When the drawing library refuses.
    pub fn picture(&self, name: &str, frame: Frame) -> Result<Option<Picture>, Error> {
        let canvas = frame.size.canvas();
        let Some(Form { title, caption, mut bands }) = self.form(canvas) else { return Ok(None) };
        bands.insert(0, Band::note(&as_simulated(&self.subtitle), canvas));
        let told = Told {
            subject: String::new(),
            description: self.description(),
            caption,
            slice: self.slice(),
            frame,
        };
        let height = bands.iter().map(|band| band.height).sum();
        let title =
            if self.title.is_empty() { label::capitalised(&title) } else { self.title.clone() };
        let picture = told.picture_under([name, &title], "", height, |sheet| {
            let mut top = TOP;
            for band in &bands {
                (band.paint)(sheet, top)?;
                top += band.height;
            }
            Ok(())
        });
        picture.map(Some)
    }

    fn form(&self, canvas: f64) -> Option<Form<'_>> {
        if !self.layouts.is_empty() {
            return Some(layouts::form(self, canvas));
        }
        if self.rows.iter().any(|row| row.cell.is_some()) {
            return Some(Form { caption: self.caption.clone(), ..grid::form(self, canvas) });
        }
        let has_violation = self.rows.iter().any(Row::is_violated);
        let has_values = self.measures.iter().any(Measure::has_marks);
        let is_whole = self.measures.iter().all(|measure| measure.values.len() == self.rows.len());
        if !is_whole || !has_values && !has_violation {
            return None;
        }
        // Along one axis, violations are a panel beside the measures.
        if !has_values || has_violation && !self.is_about_measures && self.series().len() > 1 {
            return Some(grid::form(self, canvas));
        }
        let has_panel = self.measures.iter().any(|measure| measure.is_violation);
        let mut form = stacked::form(self, canvas)
            .or_else(|| scatter::form(self, canvas).filter(|_| !has_panel))
            .or_else(|| lines::form(self, canvas))
            .or_else(|| histograms::form(self, canvas))
            .unwrap_or_else(|| bars::form(self, canvas));
        if !has_panel {
            form.bands.splice(0..0, self.violations(canvas));
        }
        let zero: Vec<&String> = self.left_out().iter().map(|it| &it.name).collect();
        if !zero.is_empty() {
            form.caption +=
                &format!(" Measured as 0 in these runs, and not drawn: {}.", listed(&zero));
        }
        let mut values = self.measures.iter().flat_map(|measure| &measure.values);
        if values.any(|value| value.censored_runs > 0) {
            form.caption += " Open triangles and hatching mark lower bounds: the run ended first.";
        }
        Some(form)
    }

    /// A solid band for each kind of violation, which names its configurations.
    fn violations(&self, canvas: f64) -> Vec<Band<'_>> {
        let band = |glyph: Glyph| {
            let rows: Vec<&Row> = self.rows.iter().filter(|row| row.glyph() == glyph).collect();
            let each = rows.iter().map(|row| {
                let [verdict, count] = row.verdict();
                format!("{}: {verdict} in {count} runs", row.label)
            });
            let text = label::clean(&each.collect::<Vec<_>>().join("; "));
            let lines = label::wrap(&text, 14.0, canvas - 2.0 * MARGIN - 36.0, 3);
            let height = lines.len() as f64 * 18.0 + 14.0;
            let paint = move |sheet: &Sheet<'_>, top: f64| {
                let rect = Rect::within((MARGIN, top), (canvas - 2.0 * MARGIN, height), 0.0);
                let [ink, _] = glyph.cell(sheet, rect)?;
                for (at, line) in lines.iter().enumerate() {
                    let y = top + 16.0 + at as f64 * 18.0;
                    sheet.text((MARGIN + 28.0, y), line, 14.0, ink, Anchor::Start)?;
                }
                Ok(())
            };
            (!rows.is_empty()).then(|| Band::new(height + 10.0, paint))
        };
        [Glyph::Fail, Glyph::Stalled].into_iter().filter_map(band).collect()
    }

    /// The measures that are 0 in all rows, if another has something to compare.
    fn left_out(&self) -> Vec<&Measure> {
        let plain = self.measures.iter().filter(|it| it.group.is_empty());
        let has_other = plain.clone().any(|it| it.extent().any(|value| value != 0.0));
        plain.filter(|it| it.is_zero() && has_other && self.rows.len() > 1).collect()
    }

    /// The measures that have a panel of their own.
    fn plain(&self) -> Vec<&Measure> {
        let hides_zero = !self.left_out().is_empty();
        let is_drawn =
            |it: &&Measure| it.group.is_empty() && it.has_marks() && !(hides_zero && it.is_zero());
        // Where violations are the answer, they must not be one panel among many.
        let has_panel = self.measures.iter().any(|it| it.is_violation);
        let most = if has_panel && !self.is_about_measures { PANELS / 2 } else { PANELS };
        self.measures.iter().filter(is_drawn).take(most).collect()
    }

    fn series(&self) -> Vec<&String> {
        distinct(self.rows.iter().map(|row| &row.series))
    }

    /// The colour of a row: that of its series, or along a single axis its own if there are enough.
    fn colour(&self, row: usize) -> RGBColor {
        let series = self.series();
        let place = match series.iter().position(|name| **name == self.rows[row].series) {
            _ if self.rows.len() <= SERIES_MAX && series.len() == 1 => row,
            Some(place) if series.len() <= SERIES_MAX => place,
            _ => 0,
        };
        SERIES[place]
    }

    /// What these measures are, by what the rows differ in.
    fn title(&self, measures: &[&Measure]) -> String {
        match self.series().len() {
            _ if self.rows.len() == 1 => Self::names(measures),
            1 => format!("{} by {}", Self::names(measures), self.by),
            _ => format!("{} by configuration", Self::names(measures)),
        }
    }

    fn names(measures: &[&Measure]) -> String {
        let name = |measure: &&Measure| match measure.name.as_str() {
            _ if !measure.group.is_empty() => measure.group.clone(),
            "latency p50" | "latency p99" if measures.len() > 1 => "latency".to_owned(),
            name => name.to_owned(),
        };
        let names: Vec<String> = measures.iter().map(name).collect();
        listed(&distinct(names.iter()))
    }

    fn description(&self) -> String {
        const TOLD: usize = 8;
        let row = |(at, row): (usize, &Row)| {
            let [verdict, count] = row.verdict();
            let values = self.measures.iter().map(|it| format!(", {}", it.description(at)));
            if row.cell.is_some() {
                return format!("{}: {verdict}, {count}.", row.label);
            }
            format!("{}: {verdict} in {count} runs{}.", row.label, values.collect::<String>())
        };
        self.rows.iter().enumerate().take(TOLD).map(row).collect::<Vec<_>>().join(" ")
    }

    /// The data, in the columns of any chart of metrics over a setting.
    fn slice(&self) -> String {
        let mut csv = CsvText::new(&super::spec::COLUMNS);
        for measure in &self.measures {
            let panel = if self.measures.len() > 1 { measure.name.as_str() } else { "" };
            for (row, value) in self.rows.iter().zip(&measure.values) {
                let [lo, hi] = [0, 1].map(|end| value.interval.map(|ends| ends[end]));
                // As everywhere, a lower bound is the lower end of an interval, and no value.
                let numbers = if value.is_censored {
                    [None, value.value, None]
                } else {
                    [value.value, lo, hi]
                };
                let mut write = |panel: &str, numbers: [Option<f64>; 3]| {
                    let x = row.x.map_or_else(|| Cell::text(&row.tick), Cell::number);
                    let names = [row.id.as_str(), panel, &row.series].map(Cell::text);
                    let counts = [value.runs, value.censored_runs].map(Cell::count);
                    csv.row(
                        names.into_iter().chain([x]).chain(counts).chain(numbers.map(Cell::number)),
                    );
                };
                write(measure.parts.first().map_or(panel, String::as_str), numbers);
                for (place, part) in measure.parts.iter().enumerate().skip(1) {
                    write(part, [value.parts.get(place).copied(), None, None]);
                }
            }
        }
        csv.finish()
    }
}
