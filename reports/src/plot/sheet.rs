//! Drawing surface of charts: title, caption, panels and marks.
//!
//! `plotters` draws in whole units. A sheet is therefore ten units to the pixel, and the SVG's view
//! box says so: coordinates are rounded to a tenth of a pixel, which is finer than a screen and
//! coarse enough for the same bytes on every machine.

use super::palette::{Dash, HATCH, INK, MUTED, Marker, PAPER, SERIES};
use super::{Picture, label};
use crate::error::Error;
use crate::size::Frame;
pub use crate::size::Size;
pub(super) use crate::size::{SMALL, WIDTH};
use plotters::coord::Shift;
use plotters::prelude::{
    DrawingArea, DrawingAreaErrorKind, FontTransform, IntoDrawingArea, IntoFont, PathElement,
    Polygon, RGBColor, SVGBackend, Text,
};
use plotters::style::text_anchor::{HPos, Pos, VPos};
use plotters::style::{Color, ShapeStyle, TextStyle};
use std::cell::RefCell;
use std::fmt::Write as _;
use std::io;

/// What lies between the figure's edge and its text.
pub(super) const MARGIN: f64 = 16.0;
/// Where the body begins, below the title.
pub(super) const TOP: f64 = 46.0;
/// From line to line of small text.
pub(super) const LINE: f64 = 16.0;
/// Room for the numbers of a vertical axis that several panels share.
pub(super) const Y_LABELS: f64 = 50.0;
/// Room for the numbers and the name of a horizontal axis.
pub(super) const X_LABELS: f64 = 44.0;

/// Drawing units per pixel.
pub(super) const UNITS: f64 = 10.0;
/// `plotters` divides a font's size by this before it writes it.
const FONT_FACTOR: f64 = 1.24;

/// What a drawing operation gives back.
pub(super) type Drawn = Result<(), Failed>;

/// A chart with less room than this has its names below the axes, and less of everything side by side.
pub(super) const NARROW: f64 = 700.0;

/// The drawing library refused.
#[derive(Debug)]
pub(super) struct Failed(String);

impl From<DrawingAreaErrorKind<io::Error>> for Failed {
    fn from(error: DrawingAreaErrorKind<io::Error>) -> Self {
        Self(error.to_string())
    }
}

/// What is said of a figure, and the data drawn as CSV.
pub(super) struct Told {
    /// Of which points it is, such as "raft under crash"; it stands below the title.
    pub(super) subject: String,
    pub(super) description: String,
    pub(super) caption: String,
    pub(super) slice: String,
    pub(super) frame: Frame,
}

/// Where a panel's axes enclose, in pixels.
#[derive(Clone, Copy, Debug)]
pub(super) struct Rect {
    pub(super) left: f64,
    pub(super) top: f64,
    pub(super) right: f64,
    pub(super) bottom: f64,
}

impl Rect {
    /// One of this width and height, but for a gap all around.
    pub(super) fn within((left, top): (f64, f64), (width, height): (f64, f64), gap: f64) -> Self {
        let (right, bottom) = (left + width - gap, top + height - gap);
        Self { left: left + gap, top: top + gap, right, bottom }
    }

    pub(super) fn middle(self) -> (f64, f64) {
        (f64::midpoint(self.left, self.right), f64::midpoint(self.top, self.bottom))
    }

    /// The corners around it, the first one again at the end.
    pub(super) fn outline(self) -> [(f64, f64); 5] {
        let Self { left, top, right, bottom } = self;
        [(left, top), (right, top), (right, bottom), (left, bottom), (left, top)]
    }
}

/// Where a text stands relative to its position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Anchor {
    Start,
    Middle,
    End,
}

/// A figure being drawn.
pub(super) struct Sheet<'a> {
    pub(super) root: DrawingArea<SVGBackend<'a>, Shift>,
    /// Names and values for the script of a page, a line each.
    pub(super) metadata: RefCell<String>,

    /// The width that it has room for, in pixels of a chart for the screen.
    pub(super) canvas: f64,
}

/// The line below a title. A chart is shown without its command, and its figures would be taken for measurements.
pub(super) fn as_simulated(subject: &str) -> String {
    const MARK: &str = "Simulated";
    match subject {
        "" => MARK.to_owned(),
        _ if subject.starts_with(MARK) => subject.to_owned(),
        _ => format!("{MARK} · {subject}"),
    }
}

impl Told {
    fn note(&self) -> Vec<String> {
        let room = self.frame.size.canvas() - 2.0 * MARGIN;
        if self.frame.fit.note {
            label::wrap(&label::clean(&self.caption), SMALL, room, 24)
        } else {
            Vec::new()
        }
    }

    /// The height of what stands above the body, and of what stands below it.
    fn margins(&self) -> [f64; 2] {
        let above = if self.frame.fit.title { TOP } else { 4.0 };
        [
            above,
            if self.frame.fit.note { self.note().len() as f64 * LINE + MARGIN + 10.0 } else { 6.0 },
        ]
    }

    /// The height of the part of the body that can stretch, beside a `fixed` one: what the frame leaves.
    pub(super) fn fitted(&self, fixed: f64, [usual, least]: [f64; 2]) -> f64 {
        let taken = fixed + self.margins().iter().sum::<f64>();
        self.frame
            .fit
            .height
            .map_or(usual, |height| (height / self.frame.size.zoom() - taken).max(least))
    }

    /// Draws the figure: title and caption around what `paint` draws, which is so many pixels high. All
    /// lengths are those of a chart for the screen, [`Size::canvas`] wide; the picture is scaled as a whole.
    pub(super) fn picture(
        self,
        names: [&str; 2],
        body: f64,
        paint: impl FnOnce(&Sheet<'_>) -> Drawn,
    ) -> Result<Picture, Error> {
        let subtitle = as_simulated(&self.subject);
        self.picture_under(names, &subtitle, body, paint)
    }

    /// The same with this line below the title. It is empty where `paint` draws a longer one.
    pub(super) fn picture_under(
        self,
        [name, what]: [&str; 2],
        subtitle: &str,
        body: f64,
        paint: impl FnOnce(&Sheet<'_>) -> Drawn,
    ) -> Result<Picture, Error> {
        let title = if self.subject.is_empty() {
            what.to_owned()
        } else {
            format!("{what}: {}", self.subject)
        };
        let (Frame { size, fit }, [above, below]) = (self.frame, self.margins());
        let body = self.fitted(0.0, [body; 2]);
        // Without a title the view begins below its place.
        let [top, w, h] = [TOP - above, size.canvas(), above + body + below].map(units);
        let mut svg = String::new();
        let draw = |svg: &mut String| -> Result<String, Failed> {
            let root =
                SVGBackend::with_string(svg, (w as u32, (top + h) as u32)).into_drawing_area();
            let sheet = Sheet { root, metadata: RefCell::default(), canvas: size.canvas() };
            sheet.root.fill(&PAPER)?;
            if fit.title {
                let joined = if subtitle.is_empty() {
                    title.clone()
                } else {
                    format!("{title} (simulated)")
                };
                sheet.heading(
                    &label::clean(what),
                    &label::clean(subtitle),
                    &label::clean(&joined),
                )?;
            }
            paint(&sheet)?;
            for (index, line) in self.note().iter().enumerate() {
                let y = TOP + body + 10.0 + (index as f64 + 0.5) * LINE;
                sheet.text((MARGIN, y), line, SMALL, MUTED, Anchor::Start)?;
            }
            sheet.root.present()?;
            Ok(sheet.metadata.take())
        };
        let name = name.to_owned();
        let metadata = draw(&mut svg)
            .map_err(|Failed(message)| Error::Draw { figure: name.clone(), message })?;
        let Self { description, caption, slice, .. } = self;
        let [said, seen] = [&title, &description].map(|text| escape(text));
        let [px_w, px_h] = [size.width, (above + body + below) * size.zoom()]
            .map(|it| f64::from(units(it)) / UNITS);
        // The root element is replaced by one that has the size in pixels and says what is to be seen.
        let svg = format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{px_w}\" height=\"{px_h}\" \
             viewBox=\"0 {top} {w} {h}\" role=\"img\" aria-label=\"{said}. {seen}\">\n\
             <title>{said}</title>\n<desc>{seen}</desc>\n<metadata>\n{metadata}</metadata>\n{}",
            svg.split_once(">\n").map_or("", |(_, body)| body)
        );
        Ok(Picture { name, title, description, caption, svg, slice })
    }
}

impl Picture {
    /// Adds a sentence below a picture of this size. Unlike the caption, it is in every frame.
    pub(crate) fn add_footnote(&mut self, sentence: &str, size: Size) {
        const WRITTEN: &str = "`Told::picture` has written the root element";
        let (root, rest) = self.svg.split_once('\n').expect(WRITTEN);
        let attribute = |name: &str| {
            let (_, after) = root.split_once(&format!(" {name}=\"")).expect(WRITTEN);
            after.split_once('"').expect(WRITTEN).0
        };
        let number = |text: &str| text.parse::<f64>().expect(WRITTEN);
        let (height, view) = (attribute("height"), attribute("viewBox"));
        let [_, top, w, h] = Vec::from_iter(view.split(' ').map(number))[..] else {
            unreachable!("{WRITTEN}")
        };

        let lines = label::wrap(&label::clean(sentence), SMALL, size.canvas() - 2.0 * MARGIN, 4);
        let added = lines.len() as f64 * LINE + 6.0;
        let mut strip = String::new();
        {
            let room = (w as u32, (top + h + added * UNITS) as u32);
            let root = SVGBackend::with_string(&mut strip, room).into_drawing_area();
            let sheet = Sheet { root, metadata: RefCell::default(), canvas: size.canvas() };
            let mut drawn = sheet.root.split_vertically((top + h) as u32).1.fill(&PAPER).is_ok();
            for (index, line) in lines.iter().enumerate() {
                let y = (top + h) / UNITS + (index as f64 + 0.3) * LINE;
                drawn &= sheet.text((MARGIN, y), line, SMALL, INK, Anchor::Start).is_ok();
            }
            assert!(drawn && sheet.root.present().is_ok(), "drawing into a string cannot fail");
        }

        let pixels = f64::from(units(number(height) + added * size.zoom())) / UNITS;
        let root = root
            .replacen(&format!("height=\"{height}\""), &format!("height=\"{pixels}\""), 1)
            .replacen(view, &format!("0 {top} {w} {}", h + added * UNITS), 1);
        let body = rest.trim_end().trim_end_matches("</svg>");
        self.svg = format!("{root}\n{body}{}", strip.split_once(">\n").expect(WRITTEN).1);
    }
}

impl Sheet<'_> {
    /// Notes the name of the series that has this colour.
    pub(super) fn key(&self, color: RGBColor, name: &str) {
        self.annotate("key", color, &escape(name));
    }

    /// Notes what a page tells of a level stretch of a series: its value, then its runs.
    pub(super) fn spot(&self, color: RGBColor, [from, to]: [(f64, f64); 2], told: &[String]) {
        let place = [from.0, to.0, from.1].map(|pixels| units(pixels).to_string());
        let fields: Vec<String> =
            place.into_iter().chain(told.iter().map(|text| escape(text))).collect();
        self.annotate("spot", color, &fields.join("\t"));
    }

    fn annotate(&self, kind: &str, color: RGBColor, fields: &str) {
        if let Some(place) = SERIES.iter().position(|known| *known == color) {
            _ = writeln!(self.metadata.borrow_mut(), "{kind}\t{}\t{fields}", place + 1);
        }
    }

    /// The title, and below it the set-up in a smaller line. Where they have no room apart, they stand `joined`.
    fn heading(&self, title: &str, subject: &str, joined: &str) -> Drawn {
        let room = self.canvas - 2.0 * MARGIN;
        let size =
            [18.0, 16.0, 14.0, 13.0].into_iter().find(|size| label::width(title, *size) <= room);
        let subject_size =
            [SMALL, 11.0].into_iter().find(|size| label::width(subject, *size) <= room);
        match size.zip(subject_size).filter(|_| !subject.is_empty()) {
            Some((size, subject_size)) => {
                self.text((MARGIN, 16.0), title, size, INK, Anchor::Start)?;
                self.text((MARGIN, 36.0), subject, subject_size, MUTED, Anchor::Start)
            }
            None => match (size, &label::wrap(subject, 11.0, room, 3)[..]) {
                (Some(size), [first, second]) => {
                    self.text((MARGIN, 11.0), title, size.min(16.0), INK, Anchor::Start)?;
                    self.text((MARGIN, 27.0), first, 11.0, MUTED, Anchor::Start)?;
                    self.text((MARGIN, 39.0), second, 11.0, MUTED, Anchor::Start)
                }
                _ => self.title(joined),
            },
        }
    }

    /// The title: in one line, or smaller in two. What tells it from its neighbours stands at its end.
    fn title(&self, title: &str) -> Drawn {
        let room = self.canvas - 2.0 * MARGIN;
        if label::width(title, 18.0) <= room {
            return self.text((MARGIN, 26.0), title, 18.0, INK, Anchor::Start);
        }
        if self.canvas < NARROW && label::wrap(title, 14.0, room, 3).len() > 2 {
            for (line, y) in label::wrap(title, 12.0, room, 3).iter().zip([10.0, 24.0, 38.0]) {
                self.text((MARGIN, y), line, 12.0, INK, Anchor::Start)?;
            }
            return Ok(());
        }
        for (line, y) in label::wrap(title, 14.0, room, 2).iter().zip([17.0, 35.0]) {
            self.text((MARGIN, y), line, 14.0, INK, Anchor::Start)?;
        }
        Ok(())
    }

    /// One line of text whose middle height is at `y`.
    pub(super) fn text(
        &self,
        (x, y): (f64, f64),
        text: &str,
        size: f64,
        color: RGBColor,
        anchor: Anchor,
    ) -> Drawn {
        let at = (units(x), units(y));
        self.root.draw(&Text::new(label::clean(text), at, style(size, color, anchor)))?;
        Ok(())
    }

    /// Lines of text, of which the first has its middle height at `y`.
    pub(super) fn lines(
        &self,
        (x, y): (f64, f64),
        lines: &[String],
        size: f64,
        color: RGBColor,
        anchor: Anchor,
    ) -> Drawn {
        for (at, line) in lines.iter().enumerate() {
            self.text((x, y + at as f64 * LINE), line, size, color, anchor)?;
        }
        Ok(())
    }

    /// A line through these points.
    pub(super) fn line(&self, points: &[(f64, f64)], color: RGBColor, width: f64) -> Drawn {
        self.root.draw(&PathElement::new(all_units(points), stroke(color, width)))?;
        Ok(())
    }

    /// A level piece of a series' line, for its name.
    pub(super) fn sample(
        &self,
        (x, y): (f64, f64),
        length: f64,
        color: RGBColor,
        dash: Dash,
    ) -> Drawn {
        let (on, off) = dash.unwrap_or((length, 0.0));
        let mut from: f64 = 0.0;
        while from < length {
            self.line(&[(x + from, y), (x + (from + on).min(length), y)], color, 2.0)?;
            from += on + off;
        }
        Ok(())
    }

    /// A filled polygon.
    pub(super) fn fill(&self, points: &[(f64, f64)], color: RGBColor, opacity: f64) -> Drawn {
        self.root.draw(&Polygon::new(all_units(points), color.mix(opacity).filled()))?;
        Ok(())
    }

    /// Diagonal hatching of a rectangle: what is marked so is marked without colour.
    pub(super) fn hatch(&self, rect: Rect) -> Drawn {
        const SPACING: f64 = 9.0;
        self.fill(&rect.outline()[..4], HATCH, 0.10)?;
        let height = rect.bottom - rect.top;
        // The lines x + y = constant, on a raster of the sheet so that neighbours continue.
        let first = ((rect.left + rect.top) / SPACING).ceil() as i64;
        let last = ((rect.right + rect.bottom) / SPACING).floor() as i64;
        for index in first..=last {
            let sum = index as f64 * SPACING;
            let x_top = (sum - rect.top).min(rect.right);
            let x_bottom = (sum - rect.bottom).max(rect.left);
            if x_top - x_bottom > 0.5 && x_top - x_bottom <= height + 0.5 {
                let ends =
                    [(units(x_bottom), units(sum - x_bottom)), (units(x_top), units(sum - x_top))];
                let thin = HATCH.mix(0.45).stroke_width(units(0.7) as u32);
                self.root.draw(&PathElement::new(ends, thin))?;
            }
        }
        Ok(())
    }

    /// A data point.
    pub(super) fn marker(&self, marker: Marker, (x, y): (f64, f64), color: RGBColor) -> Drawn {
        let r = 4.0;
        let outline: &[(f64, f64)] = match marker {
            Marker::Circle => &[
                (0.0, -1.0),
                (0.71, -0.71),
                (1.0, 0.0),
                (0.71, 0.71),
                (0.0, 1.0),
                (-0.71, 0.71),
                (-1.0, 0.0),
                (-0.71, -0.71),
            ],
            Marker::Square => &[(-0.9, -0.9), (0.9, -0.9), (0.9, 0.9), (-0.9, 0.9)],
            Marker::Triangle => &[(0.0, -1.2), (1.1, 0.8), (-1.1, 0.8)],
            Marker::Diamond => &[(0.0, -1.3), (1.1, 0.0), (0.0, 1.3), (-1.1, 0.0)],
            Marker::Bar => &[(-1.2, -0.4), (1.2, -0.4), (1.2, 0.4), (-1.2, 0.4)],
            Marker::Cross => {
                let arm = |dx: f64| [(x - r * dx, y - r), (x + r * dx, y + r)];
                self.line(&arm(1.0), color, 1.8)?;
                return self.line(&arm(-1.0), color, 1.8);
            }
        };
        let points: Vec<(f64, f64)> =
            outline.iter().map(|(dx, dy)| (x + r * dx, y + r * dy)).collect();
        self.fill(&points, color, 1.0)
    }

    /// The mark of a curve that stops because the watching did: an open triangle to the right.
    pub(super) fn censor_mark(&self, (x, y): (f64, f64), color: RGBColor) -> Drawn {
        self.line(&[(x, y - 5.0), (x + 8.0, y), (x, y + 5.0), (x, y - 5.0)], color, 1.6)
    }
}

/// The corners of a circle, the first one again at the end.
pub(super) fn circle((x, y): (f64, f64), radius: f64) -> Vec<(f64, f64)> {
    let angles = (0..=20).map(|step| f64::from(step) * std::f64::consts::TAU / 20.0);
    angles.map(|angle| (x + radius * libm::cos(angle), y + radius * libm::sin(angle))).collect()
}

pub(super) fn units(pixels: f64) -> i32 {
    (pixels * UNITS).round() as i32
}

fn all_units(points: &[(f64, f64)]) -> Vec<(i32, i32)> {
    points.iter().map(|&(x, y)| (units(x), units(y))).collect()
}

pub(super) fn stroke(color: RGBColor, width: f64) -> ShapeStyle {
    color.stroke_width(units(width) as u32)
}

pub(super) fn style(size: f64, color: RGBColor, anchor: Anchor) -> TextStyle<'static> {
    let horizontal = match anchor {
        Anchor::Start => HPos::Left,
        Anchor::Middle => HPos::Center,
        Anchor::End => HPos::Right,
    };
    ("sans-serif", size * UNITS * FONT_FACTOR)
        .into_font()
        .transform(FontTransform::None)
        .color(&color)
        .pos(Pos::new(horizontal, VPos::Center))
}

fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for letter in label::clean(text).chars() {
        match letter {
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '&' => escaped.push_str("&amp;"),
            '"' => escaped.push_str("&quot;"),
            other => escaped.push(other),
        }
    }
    escaped
}
