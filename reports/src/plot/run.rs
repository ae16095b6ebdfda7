//! The picture of one run: a lane for each node, and one for progress.
//!
//! A state is named inside its bar. A key above the lanes has the states whose bars are all too short for that.

use plotters::style::RGBColor;

use super::curves::Y_NAME;
use super::hatching::Hatching;
use super::palette::{ALARM, GRID, HATCH, INK, MUTED, SERIES};
use super::scale::{Scale, number};
use super::sheet::{Anchor, Drawn, MARGIN, Rect, SMALL, Sheet, TOP, Told, X_LABELS, Y_LABELS};
use super::{Picture, availability, label};
use crate::cell::{Cell, CsvText};
use crate::error::Error;
use crate::lanes::{Lane, Lanes, Span, State};
use crate::row::Tables;
use crate::size::Frame;

/// The name of the picture, as in `fig-run.svg`.
pub const NAME: &str = "run";

/// The height of a lane, and of the bar in it.
const LANE: f64 = 25.0;
const BAR: f64 = 20.0;
/// The height of the bars of progress.
const PROGRESS: f64 = 30.0;
/// The space around a label in its bar.
const PADDING: f64 = 5.0;

/// Draws a run of `subject`. With the `tables` of its sweep, availability and latency over all seeds are below it.
///
/// # Errors
/// When the drawing library refuses.
pub fn picture(
    lanes: &Lanes,
    subject: &str,
    tables: Option<&Tables>,
    frame: Frame,
) -> Result<Picture, Error> {
    let below = tables.filter(|_| lanes.is_service);
    let below = below.and_then(|tables| availability::Below::of(tables, lanes.window, frame));
    let layout = Layout::of(lanes, frame.size.canvas());
    let mut caption = Vec::new();
    if lanes.progress.spans.iter().any(|it| matches!(it.state, State::Progress(1..100)))
        && is_stream(&lanes.progress)
    {
        caption.push("Height of the green bar: the share that is served.".to_owned());
    }
    caption.extend(below.as_ref().map(availability::Below::caption));
    let told = Told {
        frame,
        subject: format!("{subject} · {}", lanes.run),
        description: description(lanes),
        caption: caption.join(" "),
        slice: slice(lanes),
    };
    let height = layout.height() + below.as_ref().map_or(X_LABELS, availability::Below::height);
    told.picture([NAME, &lanes.finding], height, |sheet| {
        let time = Scale::linear(lanes.window[0], lanes.window[1], 10);
        layout.paint(sheet, &time, below.is_none())?;
        match &below {
            Some(below) => {
                below.paint(sheet, (layout.left, TOP + layout.height()), &time, &lanes.deadline)
            }
            None => Ok(()),
        }
    })
}

/// Whether a lane shows a stream of requests. Unlike the steps of a count, that has no label where all is well.
fn is_stream(lane: &Lane) -> bool {
    lane.spans.iter().any(|span| span.label.is_empty())
}

fn all(lanes: &Lanes) -> impl Iterator<Item = &Lane> {
    lanes.nodes.iter().chain([&lanes.progress])
}

fn seconds(lanes: &Lanes, cell: usize) -> f64 {
    let [from, to] = lanes.window;
    from + (to - from) * cell as f64 / lanes.cells.max(1) as f64
}

fn description(lanes: &Lanes) -> String {
    let mut parts = Vec::new();
    for lane in &lanes.nodes {
        if let Some(span) = lane.spans.iter().max_by_key(|span| span.state)
            && span.state != State::Up
        {
            parts.push(format!("{}: {}", lane.name, span.label));
        }
    }
    format!("{}. {}", lanes.finding, parts.join("; ")).trim_end().to_owned()
}

fn slice(lanes: &Lanes) -> String {
    let mut rows: Vec<(&str, &str, [f64; 2])> = Vec::new();
    for stretch in &lanes.stretches {
        let times = stretch.times.map(|nanos| nanos as f64 / 1e9);
        rows.push((stretch.lane.as_str(), stretch.label.as_str(), times));
    }
    // The folder of an earlier release has only the cells.
    if rows.is_empty() {
        for lane in all(lanes) {
            for span in &lane.spans {
                let times = [span.from, span.to].map(|cell| seconds(lanes, cell));
                rows.push((lane.name.as_str(), span.label.as_str(), times));
            }
        }
    }
    CsvText::table(
        rows.into_iter(),
        &[
            ("lane", |(lane, ..)| Cell::text(lane)),
            ("t_s", |(.., times)| Cell::number(times[0])),
            ("until_s", |(.., times)| Cell::number(times[1])),
            ("state", |(_, state, _)| Cell::text(state)),
        ],
    )
}

/// The colour of a state, and its name in the key.
const fn look(state: State) -> (RGBColor, &'static str) {
    match state {
        State::Up => (HATCH, ""),
        State::Leading => (SERIES[0], "leads"),
        State::Impaired => (SERIES[4], "other fault"),
        State::Byzantine => (SERIES[3], "Byzantine"),
        State::CutOff => (SERIES[1], "cut off"),
        State::Paused => (HATCH, "paused"),
        State::Down => (INK, "down"),
        State::Progress(_) => (SERIES[2], ""),
        State::Harm(_) => (ALARM, ""),
        State::Stalled => (ALARM, "no progress"),
    }
}

/// The hatching of a state whose tint is the same grey as that of a leader, or of progress.
const fn hatching(state: State) -> Hatching {
    match state {
        State::Impaired => Hatching::Level,
        State::CutOff => Hatching::Falling,
        State::Byzantine | State::Harm(_) => Hatching::Crossed,
        _ => Hatching::Plain,
    }
}

/// Where the lanes are, in pixels.
struct Layout<'a> {
    lanes: &'a Lanes,
    left: f64,
    right: f64,
    /// The states that no label names.
    key: Vec<State>,
}

impl<'a> Layout<'a> {
    fn of(lanes: &'a Lanes, canvas: f64) -> Self {
        let names = all(lanes).map(|lane| label::width(&lane.name, SMALL) + 8.0);
        let left = MARGIN + names.fold(Y_LABELS, f64::max);
        let mut layout = Self { lanes, left, right: canvas - MARGIN, key: Vec::new() };
        let spans = || all(lanes).flat_map(|lane| &lane.spans);
        for span in spans() {
            let is_named = || spans().any(|it| it.state == span.state && layout.has_room(it));
            if !look(span.state).1.is_empty() && !layout.key.contains(&span.state) && !is_named() {
                layout.key.push(span.state);
            }
        }
        layout
    }

    fn x(&self, cell: usize) -> f64 {
        self.left + (self.right - self.left) * cell as f64 / self.lanes.cells.max(1) as f64
    }

    fn x_at(&self, seconds: f64) -> f64 {
        let [from, to] = self.lanes.window;
        self.left + (self.right - self.left) * (seconds - from) / (to - from)
    }

    fn has_room(&self, span: &Span) -> bool {
        label::width(&span.label, SMALL) + 2.0 * PADDING <= self.x(span.to) - self.x(span.from)
    }

    fn height(&self) -> f64 {
        let key = if self.key.is_empty() { 0.0 } else { Y_NAME };
        key + Y_NAME + self.lanes.nodes.len() as f64 * LANE + PROGRESS + 10.0
    }

    fn paint(&self, sheet: &Sheet<'_>, time: &Scale, has_axis: bool) -> Drawn {
        let heading = "One run";
        self.paint_key(sheet, TOP + 8.0)?;
        let bottom = TOP + self.height() - 4.0;
        let top = bottom - PROGRESS - 6.0 - self.lanes.nodes.len() as f64 * LANE;
        sheet.text((MARGIN, top - 13.0), heading, SMALL, INK, Anchor::Start)?;
        let time = time.fitting(self.right - self.left, |text| label::width(text, SMALL) + 2.0);
        let (unit, factor) = if time.to() < 1.0 { ("ms", 1e3) } else { ("s", 1.0) };
        for &tick in time.ticks() {
            let x = self.x_at(tick);
            sheet.line(&[(x, top), (x, bottom + 4.0)], GRID, 1.0)?;
            if has_axis {
                sheet.text(
                    (x, bottom + 15.0),
                    &number(tick * factor),
                    SMALL,
                    INK,
                    Anchor::Middle,
                )?;
            }
        }
        if has_axis {
            sheet.line(&[(self.left, bottom), (self.right, bottom)], MUTED, 1.0)?;
            let middle = (f64::midpoint(self.left, self.right), bottom + 36.0);
            sheet.text(middle, &format!("Simulated time ({unit})"), SMALL, INK, Anchor::Middle)?;
        }
        for (row, lane) in self.lanes.nodes.iter().enumerate() {
            let top = top + row as f64 * LANE;
            self.paint_lane(sheet, lane, [top, top + BAR])?;
        }
        self.paint_lane(sheet, &self.lanes.progress, [bottom - PROGRESS, bottom])?;
        if let Some((at, property)) = &self.lanes.violation {
            let (x, text) = (self.x_at(*at), format!("{property} violated"));
            sheet.line(&[(x, top - 5.0), (x, bottom - PROGRESS)], ALARM, 1.8)?;
            let (width, taken) = (label::width(&text, SMALL), label::width(heading, SMALL));
            let start = (x - width / 2.0).max(MARGIN + taken + 12.0).min(self.right - width);
            sheet.text((start, top - 13.0), &text, SMALL, ALARM, Anchor::Start)?;
        }
        Ok(())
    }

    fn paint_lane(&self, sheet: &Sheet<'_>, lane: &Lane, [top, bottom]: [f64; 2]) -> Drawn {
        let middle = f64::midpoint(top, bottom);
        sheet.text((self.left - 8.0, middle), &lane.name, SMALL, INK, Anchor::End)?;
        for span in &lane.spans {
            let rect = Rect { left: self.x(span.from), right: self.x(span.to), top, bottom };
            if matches!(span.state, State::Progress(1..100)) && is_stream(lane) {
                paint_bar(sheet, rect, State::Stalled, 0.0)?;
            }

            let has_label =
                span.state != State::Up && !span.label.is_empty() && self.has_room(span);
            let label_room =
                if has_label { label::width(&span.label, SMALL) + 2.0 * PADDING } else { 0.0 };
            paint_bar(sheet, rect, span.state, label_room)?;
            if has_label {
                sheet.text(
                    (rect.left + PADDING, middle),
                    &span.label,
                    SMALL,
                    INK,
                    Anchor::Start,
                )?;
            }
        }
        Ok(())
    }

    fn paint_key(&self, sheet: &Sheet<'_>, y: f64) -> Drawn {
        let mut left = self.left;
        for &state in &self.key {
            let name = look(state).1;
            paint_bar(
                sheet,
                Rect { left, right: left + 12.0, top: y - 6.0, bottom: y + 6.0 },
                state,
                0.0,
            )?;
            sheet.text((left + 17.0, y), name, SMALL, MUTED, Anchor::Start)?;
            left += label::width(name, SMALL) + 30.0;
        }
        Ok(())
    }
}

/// The first `label_room` pixels are not hatched, so that a label there stays legible.
fn paint_bar(sheet: &Sheet<'_>, mut rect: Rect, state: State, label_room: f64) -> Drawn {
    let (color, middle) = (look(state).0, rect.middle().1);
    let hatch = |bar: Rect| {
        hatching(state).paint(sheet, Rect { left: bar.left + label_room, ..bar }, color)
    };
    match state {
        State::Up => sheet.line(&[(rect.left, middle), (rect.right, middle)], color, 1.2),
        State::Progress(0) | State::Harm(0) => Ok(()),
        State::Progress(percent) | State::Harm(percent) => {
            rect.top = rect.bottom - (rect.bottom - rect.top) * f64::from(percent) / 100.0;
            sheet.fill(&rect.outline()[..4], color, 0.35)?;
            hatch(rect)
        }
        State::Paused => {
            sheet.hatch(rect)?;
            sheet.line(&rect.outline(), color, 1.0)
        }
        _ => {
            sheet.fill(
                &rect.outline()[..4],
                color,
                if state == State::Stalled { 0.1 } else { 0.28 },
            )?;
            hatch(rect)?;
            sheet.line(&rect.outline(), color, 1.0)
        }
    }
}
