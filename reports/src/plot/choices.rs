//! Options of a decision: how often each is decided, who prefers it, and its worth to the agents.
//!
//! The best option for the group stands on top, whether or not it is anybody's first choice.

use super::label;
use super::palette::{GRID, INK, MUTED, SERIES};
use super::pictured::{Pictured, each_point};
use super::scale::rough;
use super::series::{by_place, with_curve};
use super::sheet::{Anchor, Drawn, LINE, MARGIN, Rect, SMALL, Sheet, Size, TOP, Told, WIDTH};
use super::shown::Shown;
use super::{Chart, Drawing, Picture, Undrawn, shares};
use crate::cell::{Cell, CsvText};
use crate::error::Error;
use crate::row::{SeriesRow, Tables};
use crate::stats::{Proportion, percent};
use plotters::style::RGBColor;
use std::collections::BTreeSet;

pub(super) const CHART: Chart = Chart {
    name: "choices",
    question: "What do agents decide, and what is it worth to them?",
    table: "series.csv",
    feeds: &CURVES,
    draw: |tables| Drawing::of(draw(tables)),
};

const CURVES: [&str; 4] = [DECIDED, FIRST, MEAN, LEAST];
const DECIDED: &str = "decided_by_option";
const FIRST: &str = "first_choice_by_option";
const MEAN: &str = "worth_mean_by_option";
const LEAST: &str = "worth_min_by_option";

const OPTIONS_MAX: usize = 24;
const HEAD: f64 = 24.0;
/// The size of names and of the figures that count.
const SIZE: f64 = 14.0;

/// Where things stand.
struct Layout {
    /// The left ends of the two axes, and how long they are.
    axes: [f64; 2],
    length: f64,
    /// The height of a row, and from its top to the middle of its bars.
    row: (f64, f64),
    heads: [&'static str; 2],
    /// Whether the names stand above the bars, and who prefers an option beside its name.
    is_narrow: bool,
    canvas: f64,
}

impl Layout {
    fn of(size: Size) -> Self {
        let canvas = size.canvas();
        let is_narrow = canvas < WIDTH;
        if is_narrow {
            let half = (canvas - 2.0 * MARGIN) / 2.0;
            let axes = [MARGIN, MARGIN + half];
            let heads = ["decided", "worth"];
            return Self { axes, length: half - 82.0, row: (62.0, 40.0), heads, is_narrow, canvas };
        }
        let heads = ["decided, share of the runs", "worth to the agents"];
        let axes = [MARGIN + 176.0, MARGIN + 614.0];
        Self { axes, length: 210.0, row: (42.0, 21.0), heads, is_narrow, canvas }
    }
}

/// The middle of the column between the axes.
const BETWEEN: f64 = MARGIN + 542.0;

/// One option, or that there is no decision.
struct Row {
    name: String,
    decided: Proportion,
    /// The share of the agents that prefer it, and how many agents there are.
    first: Option<(f64, f64)>,
    mean: Option<f64>,
    least: Option<f64>,
}

/// One point's picture in the making.
struct View<'a> {
    of: Pictured<'a>,
    options: Shown<Row>,
    /// The runs without a decision, if there are some.
    undecided: Option<Row>,
}

fn draw(tables: &Tables) -> Result<Drawing, Undrawn> {
    let points = with_curve(tables, MEAN)?;
    each_point(tables, CHART.name, points, |of| Ok(View::of(tables, of).picture()?))
}

/// The mean over the runs, exact where all are equal; `None` without any.
fn mean(mut values: impl Iterator<Item = f64> + Clone) -> Option<f64> {
    let count = values.clone().count();
    let first = values.next()?;
    Some(first + values.map(|value| value - first).sum::<f64>() / count as f64)
}

/// The runs in which something was decided.
fn decided(rows: &[&SeriesRow]) -> BTreeSet<u64> {
    rows.iter().filter(|row| row.curve == DECIDED).map(|row| row.run_id).collect()
}

impl Row {
    /// The option that these rows are of, in so many runs.
    fn of(rows: &[&SeriesRow], total: u64) -> Self {
        let of = |curve| rows.iter().filter(move |row| row.curve == curve);
        let value = |curve| mean(of(curve).map(|row| row.y));
        let name = rows.iter().map(|row| &row.x_name).find(|name| !name.is_empty());
        Self {
            name: name.map_or_else(|| format!("option {}", rough(rows[0].x)), Clone::clone),
            decided: Proportion { hits: decided(rows).len() as u64, total },
            first: value(FIRST).zip(mean(of(FIRST).map(|row| row.weight as f64))),
            mean: value(MEAN),
            least: value(LEAST),
        }
    }

    /// How many agents prefer it, as "1 of 5".
    fn supporters(&self) -> Option<String> {
        self.first.map(|(share, agents)| format!("{} of {}", rough(share * agents), rough(agents)))
    }

    fn description(&self) -> String {
        let mut text = format!("{}: decided in {} runs", self.name, self.decided.text());
        if let Some(supporters) = self.supporters() {
            text += &format!(", first choice of {supporters} agents");
        }
        if let (Some(mean), Some(least)) = (self.mean, self.least) {
            text += &format!(", worth {} %, at least {} %", share(mean), share(least));
        }
        text
    }
}

/// A share in per cent.
fn share(share: f64) -> String {
    rough(share * 100.0)
}

impl<'a> View<'a> {
    fn of(tables: &Tables, of: Pictured<'a>) -> Self {
        let all: Vec<Vec<&SeriesRow>> =
            by_place(tables, of.point, &CURVES, |rows| Some(rows.to_vec()));
        let decisions = decided(&all.concat()).len() as u64;
        // Each run is in `runs.csv`, unless somebody has shortened it.
        let total = decisions.max(of.point.runs.len() as u64);
        let mut options: Vec<Row> = all.iter().map(|rows| Row::of(rows, total)).collect();
        options.sort_by(|a, b| b.mean.unwrap_or(0.0).total_cmp(&a.mean.unwrap_or(0.0)));
        let undecided = (decisions < total).then(|| Row {
            name: "no decision".to_owned(),
            decided: Proportion { hits: total - decisions, total },
            first: None,
            mean: None,
            least: None,
        });
        Self { of, options: Shown::of(options, OPTIONS_MAX, "options"), undecided }
    }

    fn rows(&self) -> impl Iterator<Item = &Row> {
        self.options.things.iter().chain(&self.undecided)
    }

    fn picture(&self) -> Result<Picture, Error> {
        let runs = self.rows().map(|row| row.decided.total).max().unwrap_or(0);
        let each: Vec<String> = self.rows().map(Row::description).collect();
        let told = Told {
            frame: self.of.frame,
            subject: self.of.subject.clone(),
            description: format!("{}.", each.join("; ")),
            caption: format!(
                "N = {runs} runs. Decided: share of the runs in which a correct agent decides it; \
                 line: its exact 95 % interval. Worth: mean over the agents (bar), and worth to \
                 the agent that gains least (mark). Only sincere agents count; one with several \
                 best options has each as its first choice.{}",
                self.options.note()
            ),
            slice: self.slice(),
        };
        let mut layout = Layout::of(self.of.frame.size);
        let (rows, (height, middle)) = (self.rows().count() as f64, layout.row);
        let fitted = told.fitted(HEAD + LINE + 14.0, [height * rows, (height - 8.0) * rows]) / rows;
        layout.row = (fitted, middle + (fitted - height) / 2.0);
        let body = HEAD + self.rows().count() as f64 * layout.row.0 + LINE + 14.0;
        told.picture([&self.of.name, "Decisions and their worth"], body, |sheet| {
            self.paint(sheet, &layout)
        })
    }

    fn paint(&self, sheet: &Sheet<'_>, layout: &Layout) -> Drawn {
        let top = TOP + HEAD;
        let bottom = top + self.rows().count() as f64 * layout.row.0;
        for (left, head) in layout.axes.into_iter().zip(layout.heads) {
            sheet.text((left, TOP + 10.0), head, SIZE, INK, Anchor::Start)?;
            for tick in [0.0, 0.5, 1.0] {
                let x = left + tick * layout.length;
                sheet.line(&[(x, top), (x, bottom)], GRID, 1.0)?;
                let text = format!("{} %", share(tick));
                let (x, anchor) = if layout.is_narrow && tick == 0.0 {
                    (x, Anchor::Start)
                } else {
                    (x, Anchor::Middle)
                };
                sheet.text((x, bottom + 10.0), &text, SMALL, INK, anchor)?;
            }
        }
        if !layout.is_narrow {
            sheet.text((BETWEEN, TOP + 10.0), "first choice of", SIZE, INK, Anchor::Middle)?;
        }
        let middle = |place: usize| top + place as f64 * layout.row.0 + layout.row.1;
        for (place, row) in self.rows().enumerate() {
            row.paint_decided(sheet, layout, middle(place))?;
        }
        for (place, option) in self.options.things.iter().enumerate() {
            option.paint_worth(sheet, layout, middle(place))?;
        }
        Ok(())
    }

    fn slice(&self) -> String {
        let header = [
            "point_id",
            "option",
            "runs_count",
            "decided_count",
            "decided_ratio",
            "ci_lo",
            "ci_hi",
            "first_choice_ratio",
            "agents_count",
            "worth_mean_ratio",
            "worth_min_ratio",
        ];
        let mut csv = CsvText::new(&header);
        for row in self.rows() {
            let Proportion { hits, total } = row.decided;
            let (first, agents) = row.first.unzip();
            let names = [Cell::text(&self.of.point.id), Cell::text(&row.name)];
            let cells = names.into_iter().chain([total, hits].map(Cell::count));
            let cells = cells.chain(shares::cells(row.decided));
            csv.row(cells.chain([first, agents, row.mean, row.least].map(Cell::number)));
        }
        csv.finish()
    }
}

impl Row {
    /// Draws the name and how often it is decided, around this height.
    fn paint_decided(&self, sheet: &Sheet<'_>, layout: &Layout, y: f64) -> Drawn {
        let left = layout.axes[0];
        if layout.is_narrow {
            let name = label::shorten(
                &label::clean(&self.name),
                SIZE,
                layout.canvas - 2.0 * MARGIN - 130.0,
            );
            sheet.text((left, y - 24.0), &name, SIZE, INK, Anchor::Start)?;
        } else {
            let name = label::wrap(&label::clean(&self.name), SIZE, left - MARGIN - 12.0, 2);
            for (index, line) in name.iter().enumerate() {
                let down = (index as f64 - (name.len() as f64 - 1.0) / 2.0) * LINE;
                sheet.text((left - 12.0, y + down), line, SIZE, INK, Anchor::End)?;
            }
        }
        let rate = self.decided.share().unwrap_or(0.0);
        bar(sheet, (left, y), rate * layout.length, SERIES[0])?;
        let (low, high) = self.decided.ends();
        let ends = [low, high].map(|end| (left + end * layout.length, y));
        sheet.line(&ends, INK, 1.6)?;
        for (x, y) in ends {
            sheet.line(&[(x, y - 4.0), (x, y + 4.0)], INK, 1.6)?;
        }
        let figures_at = (left + layout.length, y);
        figures(sheet, figures_at, [&format!("{} %", percent(rate)), &self.decided.bound()])
    }

    /// Draws who prefers the option, and its worth, around this height.
    fn paint_worth(&self, sheet: &Sheet<'_>, layout: &Layout, y: f64) -> Drawn {
        let left = layout.axes[1];
        let lacking = "no data";
        let supporters = self.supporters().unwrap_or_else(|| lacking.to_owned());
        if layout.is_narrow {
            let text = format!("first choice of {supporters}");
            sheet.text((layout.canvas - MARGIN, y - 24.0), &text, SMALL, MUTED, Anchor::End)?;
        } else {
            sheet.text((BETWEEN, y), &supporters, SIZE, INK, Anchor::Middle)?;
        }
        let (Some(mean), Some(least)) = (self.mean, self.least) else {
            return sheet.text((left + 8.0, y), lacking, SIZE, INK, Anchor::Start);
        };
        bar(sheet, (left, y), mean.clamp(0.0, 1.0) * layout.length, SERIES[2])?;
        let x = left + least.clamp(0.0, 1.0) * layout.length;
        sheet.line(&[(x, y - 11.0), (x, y + 11.0)], INK, 3.0)?;
        let texts = [format!("{} %", share(mean)), format!("least {} %", share(least))];
        figures(sheet, (left + layout.length, y), [&texts[0], &texts[1]])
    }
}

/// A bar of this length on the axis that begins at `x`.
fn bar(sheet: &Sheet<'_>, (x, y): (f64, f64), length: f64, color: RGBColor) -> Drawn {
    let rect = Rect { left: x, right: x + length, top: y - 9.0, bottom: y + 9.0 };
    sheet.fill(&rect.outline(), color, 0.6)
}

/// What stands right of an axis that ends at `x`: a figure, and one of second rank below it.
fn figures(sheet: &Sheet<'_>, (x, y): (f64, f64), [first, second]: [&str; 2]) -> Drawn {
    let x = x + 12.0;
    sheet.text((x, y - 8.0), first, SIZE, INK, Anchor::Start)?;
    sheet.text((x, y + 8.0), second, SMALL, MUTED, Anchor::Start)
}
