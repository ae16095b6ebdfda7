//! Charts of curves: a pair of axes, the curves on them, and their names beside them.
//!
//! A chart says what it shows and how its axes are called, finds its curves and paints them. The
//! rest is the same for all. Names at the ends of curves take the place of a legend.

use super::palette::{Dash, GRID, INK, MUTED, Marker};
use super::scale::Scale;
use super::sheet::{
    Anchor, Drawn, Failed, LINE, MARGIN, NARROW, Rect, SMALL, Sheet, TOP, Told, UNITS, X_LABELS,
    stroke, style, units,
};
use super::shown::Shown;
use super::{Drawing, Picture, Undrawn, label};
use crate::error::Error;
use plotters::prelude::{
    Cartesian2d, ChartBuilder, ChartContext, DashedLineSeries, IntoDrawingArea, LineSeries,
    Polygon, RGBColor, SVGBackend,
};
use plotters::style::Color;
use std::cell::RefCell;

/// Room for the name of a vertical axis, above its panel.
pub(super) const Y_NAME: f64 = 23.0;
/// Below this height of a panel, the remarks of a legend are left out.
const LOWEST: f64 = 110.0;

/// How much room there is for what, in pixels.
#[derive(Clone, Copy)]
pub(super) struct Room {
    /// Above the panel.
    pub(super) head: f64,
    /// The panel.
    pub(super) height: f64,
    /// The names right of it.
    pub(super) names: f64,
}

/// What a chart shows.
pub(super) struct Curves {
    /// The chart's name.
    pub(super) chart: &'static str,
    /// What is shown; the title says of which points, too.
    pub(super) title: &'static str,
    /// The quantity on the horizontal axis, and its unit.
    pub(super) x: (&'static str, &'static str),
    /// The same of the vertical one.
    pub(super) y: (&'static str, &'static str),
    pub(super) room: Room,
}

impl Curves {
    /// A picture of this name; `paint` draws the curves and names them. Where there is no room for the
    /// names beside the axes, numbers stand there, and the names below.
    pub(super) fn picture(
        &self,
        name: &str,
        told: Told,
        (x, y): (&Scale, &Scale),
        paint: impl Fn(&mut Panel<'_, '_>) -> Drawn,
    ) -> Result<Picture, Error> {
        let Room { head, height, names } = self.room;
        let canvas = told.frame.size.canvas();
        let is_narrow = canvas < NARROW;
        let top = TOP + Y_NAME + head;
        let beside = if is_narrow { NUMBERS } else { names };
        let (left, right) = (MARGIN + y.room(), canvas - MARGIN - beside);
        let (x_name, y_name) = (x.name(self.x.0, self.x.1), y.name(self.y.0, self.y.1));
        let panel = |sheet: &Sheet<'_>, height: f64| -> Result<(Rect, Vec<EndLabel>), Failed> {
            let rect = Rect { left, right, top, bottom: top + height };
            let mut panel = Panel::new(sheet, rect, (x, Some(&x_name)), (y, ""))?;
            panel.name_y(&label::capitalised(&y_name), head)?;
            paint(&mut panel)?;
            Ok((rect, panel.names))
        };
        let (usual, fixed) = (height.min((right - left) * 0.75).round(), top - TOP + X_LABELS);
        let mut legend = Legend::default();
        if is_narrow {
            // The names are known once the chart was drawn; what fails in this trial fails again below.
            let mut trial = String::new();
            let root = SVGBackend::with_string(&mut trial, (units(canvas) as u32, 10_000))
                .into_drawing_area();
            let found = panel(&Sheet { root, metadata: RefCell::default(), canvas }, usual);
            let names = found.map(|(_, names)| names).unwrap_or_default();
            legend = Legend::of(canvas, &names, true);
            if told.fitted(fixed + legend.height(), [LOWEST, 0.0]) < LOWEST {
                legend = Legend::of(canvas, &names, false);
            }
        }
        let height = told.fitted(fixed + legend.height(), [usual, LOWEST * 0.8]);
        told.picture([name, self.title], fixed + height + legend.height(), |sheet| {
            let (rect, mut names) = panel(sheet, height)?;
            for (place, label) in names.iter_mut().enumerate() {
                sheet.key(label.color, &label.name);
                if is_narrow {
                    (label.name, label.remark) = ((place + 1).to_string(), String::new());
                }
            }
            write_names(sheet, rect, &names)?;
            legend.paint(sheet, rect.bottom + X_LABELS + 6.0)
        })
    }

    /// The chart's only picture, which says how many of the curves are `shown`.
    pub(super) fn draw<T>(
        &self,
        shown: &Shown<T>,
        mut told: Told,
        axes: (&Scale, &Scale),
        paint: impl Fn(&mut Panel<'_, '_>) -> Drawn,
    ) -> Result<Drawing, Undrawn> {
        told.caption.push_str(&shown.note());
        let picture = self.picture(self.chart, told, axes, paint)?;
        Ok(Drawing { pictures: vec![picture], left_out: shown.left_out() })
    }
}

/// A pair of axes to draw on, in their own units.
pub(super) struct Panel<'s, 'a> {
    pub(super) sheet: &'s Sheet<'a>,
    pub(super) rect: Rect,
    pub(super) x: Scale,
    pub(super) y: Scale,
    axes: ChartContext<'s, SVGBackend<'a>, Cartesian2d<Scale, Scale>>,
    /// The names of the axes.
    called: [String; 2],
    /// The names of the curves drawn so far.
    pub(super) names: Vec<EndLabel>,
}

impl<'s, 'a> Panel<'s, 'a> {
    /// Draws the axes with their grid, numbers and names. An axis without a name has no numbers
    /// either.
    pub(super) fn new(
        sheet: &'s Sheet<'a>,
        rect: Rect,
        (x, x_name): (&Scale, Option<&str>),
        (y, y_name): (&Scale, &str),
    ) -> Result<Self, Failed> {
        Self::labelled(
            sheet,
            rect,
            (x, x_name.map(label::capitalised).as_deref()),
            (y, &label::capitalised(y_name)),
        )
    }

    /// The same with the names as they are.
    pub(super) fn labelled(
        sheet: &'s Sheet<'a>,
        rect: Rect,
        (x, x_name): (&Scale, Option<&str>),
        (y, y_name): (&Scale, &str),
    ) -> Result<Self, Failed> {
        let (width, height) = sheet.root.dim_in_pixel();
        let x = &x.fitting(rect.right - rect.left, |text| label::width(text, SMALL) + 2.0);
        let y = &y.fitting(rect.bottom - rect.top, |_| SMALL - 2.0);
        let x_labels = if x_name.is_some() { X_LABELS } else { 0.0 };
        let y_labels = y.room().min(rect.left);
        let mut axes = ChartBuilder::on(&sheet.root)
            .margin_left(units(rect.left - y_labels))
            .margin_top(units(rect.top))
            .margin_right(width as i32 - units(rect.right))
            .margin_bottom(height as i32 - units(rect.bottom + x_labels))
            .x_label_area_size(units(x_labels))
            .y_label_area_size(units(y_labels))
            .build_cartesian_2d(x.clone(), y.clone())?;
        axes.configure_mesh()
            .axis_style(stroke(MUTED, 1.0))
            .bold_line_style(stroke(GRID, 1.0))
            .light_line_style(GRID.mix(0.0))
            .label_style(style(SMALL, INK, Anchor::Middle))
            .axis_desc_style(style(SMALL, INK, Anchor::Middle))
            // Long enough to keep the numbers at the corner of the two axes apart.
            .set_all_tick_mark_size(units(7.0))
            .x_desc(x_name.unwrap_or_default())
            .draw()?;
        let called = [x_name.unwrap_or("at").to_owned(), "value".to_owned()];
        let mut panel =
            Self { sheet, rect, x: x.clone(), y: y.clone(), axes, called, names: Vec::new() };
        if !y_name.is_empty() {
            panel.name_y(y_name, 0.0)?;
        }
        Ok(panel)
    }

    /// Writes the name of the vertical axis so far above the panel, where no number can run into it.
    fn name_y(&mut self, name: &str, above: f64) -> Drawn {
        name.clone_into(&mut self.called[1]);
        let name = label::shorten(name, SMALL, self.sheet.canvas - MARGIN);
        self.sheet.text((MARGIN, self.rect.top - above - 15.0), &name, SMALL, INK, Anchor::Start)
    }

    /// Notes the value of a place for the page.
    fn spot(&self, at: (f64, f64), color: RGBColor) {
        let [x, y] = &self.called;
        let told = format!("{x}: {}; {y}: {}", self.x.told(at.0), self.y.told(at.1));
        self.sheet.spot(color, [self.pixel(at); 2], &[told]);
    }

    /// A line whose values a page can tell.
    pub(super) fn curve(
        &mut self,
        points: &[(f64, f64)],
        color: RGBColor,
        width: f64,
        dash: Dash,
    ) -> Drawn {
        let mut last = (f64::INFINITY, 0.0);
        for &at in points {
            let (x, y) = self.pixel(at);
            if (x - last.0).abs() + (y - last.1).abs() >= 12.0 {
                self.spot(at, color);
                last = (x, y);
            }
        }
        self.line(points, color, width, dash)
    }

    /// A line that stops before each unknown place, since it would give that place a value.
    pub(super) fn broken(
        &mut self,
        points: &[Option<(f64, f64)>],
        color: RGBColor,
        width: f64,
        dash: Dash,
    ) -> Drawn {
        for piece in points.split(Option::is_none).filter(|piece| piece.len() > 1) {
            self.line(&piece.iter().flatten().copied().collect::<Vec<_>>(), color, width, dash)?;
        }
        Ok(())
    }

    /// A line, solid or dashed.
    pub(super) fn line(
        &mut self,
        points: &[(f64, f64)],
        color: RGBColor,
        width: f64,
        dash: Dash,
    ) -> Drawn {
        let (points, line) = (points.iter().copied(), stroke(color, width));
        match dash {
            None => self.axes.draw_series(LineSeries::new(points, line))?,
            Some((on, off)) => {
                let dashes = DashedLineSeries::new(points, units(on), units(off), line);
                self.axes.draw_series(dashes)?
            }
        };
        Ok(())
    }

    /// The area between two edges that run the same way.
    pub(super) fn band(
        &mut self,
        [mut outline, back]: [Vec<(f64, f64)>; 2],
        color: RGBColor,
        opacity: f64,
    ) -> Drawn {
        outline.extend(back.into_iter().rev());
        if outline.len() > 2 {
            self.axes.draw_series([Polygon::new(outline, color.mix(opacity).filled())])?;
        }
        Ok(())
    }

    /// A data point.
    pub(super) fn marker(&self, marker: Marker, at: (f64, f64), color: RGBColor) -> Drawn {
        self.spot(at, color);
        self.sheet.marker(marker, self.pixel(at), color)
    }

    /// A straight line from one place to another.
    pub(super) fn bar(&self, ends: [(f64, f64); 2], color: RGBColor, width: f64) -> Drawn {
        self.sheet.line(&ends.map(|end| self.pixel(end)), color, width)
    }

    /// Where a place lies on the sheet, in pixels.
    pub(super) fn pixel(&self, at: (f64, f64)) -> (f64, f64) {
        let (x, y) = self.axes.backend_coord(&at);
        (f64::from(x) / UNITS, f64::from(y) / UNITS)
    }

    /// Notes the name of a curve that ends there.
    pub(super) fn name(&mut self, end: (f64, f64), color: RGBColor, name: impl Into<String>) {
        self.remark(end, color, name.into(), String::new());
    }

    /// The same with what is said below the name.
    pub(super) fn remark(
        &mut self,
        end: (f64, f64),
        color: RGBColor,
        name: String,
        remark: String,
    ) {
        self.names.push(EndLabel { end: self.pixel(end), color, name, remark, sample: None });
    }

    /// Adds a sample of its curve to the name that was noted last.
    pub(super) fn add_sample(&mut self, sample: Sample) {
        if let Some(label) = self.names.last_mut() {
            label.sample = Some(sample);
        }
    }

    /// Writes the names of the curves beside the axes.
    pub(super) fn finish(self) -> Drawn {
        write_names(self.sheet, self.rect, &self.names)
    }
}

/// The names of the curves below the axes, in lines with their colour; the first of each has its number.
#[derive(Default)]
struct Legend(Vec<(Option<usize>, String, RGBColor)>);

impl Legend {
    fn of(canvas: f64, names: &[EndLabel], with_remarks: bool) -> Self {
        let room = canvas - 2.0 * MARGIN - NUMBERS;
        let mut lines = Vec::new();
        for (place, label) in names.iter().enumerate() {
            let name = label::wrap(&label.name, SMALL, room, 3).into_iter();
            let remark =
                label::wrap(&label.remark, SMALL, room, 3).into_iter().filter(|_| with_remarks);
            let named = name.map(|line| (line, label.color)).chain(remark.map(|line| (line, INK)));
            for (turn, (line, ink)) in named.filter(|(line, _)| !line.is_empty()).enumerate() {
                lines.push(((turn == 0).then_some(place + 1), line, ink));
            }
        }
        Self(lines)
    }

    fn height(&self) -> f64 {
        if self.0.is_empty() { 0.0 } else { self.0.len() as f64 * LINE + 8.0 }
    }

    fn paint(&self, sheet: &Sheet<'_>, top: f64) -> Drawn {
        for (row, (number, line, ink)) in self.0.iter().enumerate() {
            let y = top + (row as f64 + 0.5) * LINE;
            if let Some(number) = number {
                sheet.text((MARGIN, y), &number.to_string(), SMALL, *ink, Anchor::Start)?;
            }
            sheet.text((MARGIN + NUMBERS / 2.0, y), line, SMALL, *ink, Anchor::Start)?;
        }
        Ok(())
    }
}

/// A curve's name.
pub(super) struct EndLabel {
    /// Where the curve ends, in pixels.
    pub(super) end: (f64, f64),
    pub(super) color: RGBColor,
    pub(super) name: String,
    /// What is said below the name; may be empty.
    pub(super) remark: String,
    pub(super) sample: Option<Sample>,
}

/// What links a name to its curve without colour, where several curves end in one place.
#[derive(Clone, Copy)]
pub(super) enum Sample {
    /// Drawn below the name.
    Line(Dash),
    /// Drawn before the name.
    Marker(Marker),
}

/// The length of the sample of a line.
const SAMPLE: f64 = 26.0;
/// Room for numbers in the place of names.
const NUMBERS: f64 = 40.0;
/// From the panel's edge to the names.
const JOINT: f64 = 22.0;
/// Between a curve's end and the line to its name: the censoring mark is there.
const CLEAR: f64 = 10.0;
/// Between two names.
const GAP: f64 = 6.0;

/// Writes the names right of the panel. Curves end close together where protocols are alike: so the
/// names move apart, keep their order, and a thin line joins each to its curve.
fn write_names(sheet: &Sheet<'_>, rect: Rect, labels: &[EndLabel]) -> Drawn {
    let left = rect.right + JOINT + 4.0;
    let room = sheet.canvas - MARGIN - left;
    let mut lines: Vec<Vec<(String, RGBColor)>> = labels
        .iter()
        .map(|label| {
            let name = label::wrap(&label.name, SMALL, room, 2).into_iter();
            let remark = label::wrap(&label.remark, SMALL, room, 2).into_iter();
            let named = name.map(|line| (line, label.color)).chain(remark.map(|line| (line, INK)));
            named.filter(|(line, _)| !line.is_empty()).collect()
        })
        .collect();
    let height = |lines: &Vec<_>| lines.len() as f64 * LINE + GAP;
    // In a low chart the remarks stay in its description only.
    if lines.iter().map(height).sum::<f64>() > rect.bottom - rect.top + 50.0 {
        for (lines, label) in lines.iter_mut().zip(labels) {
            lines.retain(|(_, ink)| *ink == label.color);
        }
    }
    let wanted = labels.iter().zip(&lines).map(|(label, lines)| (label.end.1, height(lines)));
    let centres = label::spread(&wanted.collect::<Vec<_>>(), rect.top - 10.0, rect.bottom + 40.0);
    for ((label, lines), centre) in labels.iter().zip(&lines).zip(centres) {
        let first = centre - (lines.len() as f64 - 1.0) * LINE / 2.0;
        let (x, y) = label.end;
        let joint = [(x.max(rect.right), y), (rect.right + JOINT, first)];
        if x + CLEAR < rect.right {
            sheet.line(&[(x + CLEAR, y), joint[0]], label.color, 0.5)?;
        }
        sheet.line(&joint, label.color, 0.7)?;
        match label.sample {
            Some(Sample::Line(dash)) if labels.len() > 1 => {
                let below = centre + lines.len() as f64 * LINE / 2.0;
                sheet.sample((left, below), SAMPLE, label.color, dash)?;
            }
            Some(Sample::Marker(marker)) if labels.len() > 1 => {
                sheet.marker(marker, (left - 7.0, first), label.color)?;
            }
            _ => {}
        }
        for (row, (line, ink)) in lines.iter().enumerate() {
            let at = (left, first + row as f64 * LINE);
            sheet.text(at, line, SMALL, *ink, Anchor::Start)?;
        }
    }
    Ok(())
}
