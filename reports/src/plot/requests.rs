//! The picture of a run's requests: a point for each, by its start and its latency, over the shaded faults.

use plotters::style::RGBColor;

use super::curves::{Panel, Y_NAME};
use super::palette::{ALARM, HATCH, INK, MUTED, Marker, SERIES};
use super::scale::Scale;
use super::sheet::{Anchor, Drawn, LINE, MARGIN, Rect, SMALL, Sheet, TOP, Told, X_LABELS, circle};
use super::{Picture, label};
use crate::cell::{Cell, CsvText};
use crate::error::Error;
use crate::size::Frame;

/// The name of the picture, as in `fig-requests.svg`.
pub(crate) const NAME: &str = "requests";

/// The height of the panel, usually and at least.
const PANEL: [f64; 2] = [240.0, 120.0];

/// Points of one outcome that fall in one square of this size, in pixels, are drawn once.
const GRAIN: f64 = 2.0;

/// The most faults that are shaded. More would shade everything.
const MOST_FAULTS: usize = 200;

/// What came of a request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Outcome {
    /// It succeeded.
    Answered,
    /// It was refused, or its client has reported a failure.
    Refused,
    /// It got no answer.
    Unknown,
    /// It was acknowledged, and its write was lost later.
    Lost,
}

impl Outcome {
    const ALL: [Self; 4] = [Self::Answered, Self::Refused, Self::Unknown, Self::Lost];

    /// Its name, its colour, and its marker unless that is a dot.
    const fn style(self) -> (&'static str, RGBColor, Option<Marker>) {
        match self {
            Self::Answered => ("answered", SERIES[0], None),
            Self::Refused => ("refused or failed", SERIES[3], Some(Marker::Square)),
            Self::Unknown => ("no answer", SERIES[1], Some(Marker::Triangle)),
            Self::Lost => ("acknowledged, then lost", ALARM, Some(Marker::Cross)),
        }
    }

    fn paint(self, sheet: &Sheet<'_>, at: (f64, f64)) -> Drawn {
        match self.style() {
            (_, colour, Some(marker)) => sheet.marker(marker, at, colour),
            (_, colour, None) => {
                sheet.fill(&Vec::from_iter(circle(at, 2.0).into_iter().step_by(4)), colour, 0.7)
            }
        }
    }
}

/// The requests and the faults of a run. Times are in seconds.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Requests {
    /// The start, the end and the outcome of each request.
    pub requests: Vec<([f64; 2], Outcome)>,
    /// The start, the end and the name of each fault.
    pub faults: Vec<([f64; 2], String)>,
    /// The time and the property of the first violation.
    pub violation: Option<(f64, String)>,
}

/// The times of a run are whole nanoseconds, so any further digits come from the subtraction.
fn latency_ms([from, to]: [f64; 2]) -> f64 {
    ((to - from) * 1e9).round() / 1e6
}

impl Requests {
    /// Draws the requests of `subject`; `None` if there are none.
    ///
    /// # Errors
    /// When the drawing library refuses.
    pub fn picture(&self, subject: &str, frame: Frame) -> Result<Option<Picture>, Error> {
        let latencies = self.requests.iter().map(|(times, _)| latency_ms(*times));
        let Some(y) = Scale::decades(latencies, 6) else { return Ok(None) };
        let starts =
            self.requests.iter().map(|it| it.0[0]).chain(self.faults.iter().map(|it| it.0[0]));
        let last = starts.fold(1e-3, f64::max);
        let x = Scale::linear(0.0, last * 1.02, 10);

        let key = self.key(frame.size.canvas());
        let told = Told {
            frame,
            subject: subject.to_owned(),
            description: Vec::from_iter(key.iter().map(|(_, words, _)| words.as_str())).join("; "),
            caption: "A request without an answer stands at the time that its client waited. \
                      Faults are shaded."
                .to_owned(),
            slice: self.slice(),
        };
        let head = key.last().map_or(0.0, |(.., (_, down))| *down) + LINE + Y_NAME;
        let height = told.fitted(head + X_LABELS, PANEL);
        let title = [NAME, "Latency and outcome of each request"];
        let picture = told.picture(title, head + height + X_LABELS, |sheet| {
            for (outcome, words, (left, down)) in &key {
                let y = TOP + down + LINE / 2.0;
                outcome.paint(sheet, (left + 4.0, y))?;
                sheet.text((left + 13.0, y), words, SMALL, INK, Anchor::Start)?;
            }
            let (left, right, top) = (MARGIN + y.room(), sheet.canvas - MARGIN, TOP + head);
            let rect = Rect { left, right, top, bottom: top + height };
            let names = [x.name("start of the request", "s"), y.name("latency", "ms")];
            let panel = Panel::new(sheet, rect, (&x, Some(&names[0])), (&y, &names[1]))?;
            self.paint_faults(&panel)?;
            self.paint_points(&panel)
        })?;
        Ok(Some(picture))
    }

    /// The outcomes that occur, each with its words and its place.
    fn key(&self, canvas: f64) -> Vec<(Outcome, String, (f64, f64))> {
        let (mut key, mut at) = (Vec::new(), (MARGIN, 0.0));
        for outcome in Outcome::ALL {
            let count = self.requests.iter().filter(|(_, own)| *own == outcome).count();
            if count == 0 {
                continue;
            }
            let words = format!("{count} {}", outcome.style().0);
            let width = label::width(&words, SMALL) + 30.0;
            if at.0 + width > canvas {
                at = (MARGIN, at.1 + LINE);
            }
            key.push((outcome, words, at));
            at.0 += width;
        }
        key
    }

    fn paint_faults(&self, panel: &Panel<'_, '_>) -> Drawn {
        let (sheet, rect) = (panel.sheet, panel.rect);
        let x = |time: f64| panel.pixel((time.min(panel.x.to()), panel.y.to())).0;
        let mut free_from = rect.left - 1.0;
        for ([from, to], name) in self.faults.iter().take(MOST_FAULTS) {
            if !panel.x.has(*from) {
                continue;
            }
            let band = Rect { left: x(*from), right: x(*to).max(x(*from) + 1.5), ..rect };
            sheet.fill(&band.outline()[..4], HATCH, 0.2)?;

            let name = label::shorten(&label::clean(name), SMALL, rect.right - band.left - 4.0);
            if band.left > free_from {
                let at = (band.left + 3.0, rect.top + LINE / 2.0);
                sheet.text(at, &name, SMALL, MUTED, Anchor::Start)?;
                free_from = band.left + label::width(&name, SMALL) + 8.0;
            }
        }

        if let Some((at, property)) = self.violation.as_ref().filter(|it| panel.x.has(it.0)) {
            sheet.line(&[(x(*at), rect.top), (x(*at), rect.bottom)], ALARM, 1.5)?;
            let anchor = if x(*at) > rect.middle().0 { Anchor::End } else { Anchor::Start };
            // Without its quotes, “no panic” is violated reads like a pass.
            let words = match label::clean(property) {
                name if name.contains(' ') => format!("“{name}” is violated"),
                name => format!("{name} is violated"),
            };
            sheet.text((x(*at), rect.top - 7.0), &words, SMALL, ALARM, anchor)?;
        }
        Ok(())
    }

    /// The rarer outcomes come last, so that no answer hides a loss.
    fn paint_points(&self, panel: &Panel<'_, '_>) -> Drawn {
        let mut squares = std::collections::BTreeMap::new();
        for (times, outcome) in &self.requests {
            let at = panel.pixel((times[0], latency_ms(*times).max(panel.y.from())));
            squares.entry((*outcome, (at.0 / GRAIN) as i64, (at.1 / GRAIN) as i64)).or_insert(at);
        }
        squares.into_iter().try_for_each(|((outcome, ..), at)| outcome.paint(panel.sheet, at))
    }

    fn slice(&self) -> String {
        CsvText::table(
            self.requests.iter(),
            &[
                ("t_s", |(times, _)| Cell::number(times[0])),
                ("latency_ms", |(times, _)| Cell::number(latency_ms(*times))),
                ("outcome", |(_, outcome)| Cell::text(outcome.style().0)),
            ],
        )
    }
}
