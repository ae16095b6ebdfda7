//! The set-up as a picture: nodes in their regions, round trips, and faults on a time line.

use records::numbers::spoken;

use super::palette::{GRID, INK, MUTED, PAPER};
use super::scale::round_step;
use super::sheet::{Anchor, Drawn, MARGIN, Rect, SMALL, Sheet, TOP, Told, circle};
use super::{Frame, Picture, label};
use crate::cell::{Cell, CsvText};
use crate::error::Error;

/// The most regions that are drawn.
const REGIONS: usize = 6;
/// The height of a region.
const BOX: f64 = 62.0;
/// The height of a line of round trips, and of one of the time line.
const LANES: [f64; 2] = [20.0, 34.0];

/// What was simulated.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Deployment {
    /// The title.
    pub title: String,
    /// What the picture leaves out.
    pub note: String,
    /// The regions with the names of their nodes.
    pub regions: Vec<(String, Vec<String>)>,
    /// The round trips between two regions, in milliseconds.
    pub round_trips: Vec<([usize; 2], f64)>,
    /// The load and the faults.
    pub periods: Vec<Period>,
    /// The longest run, in milliseconds.
    pub horizon: f64,
}

/// Something that lasts for a part of a run. Times are in milliseconds.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Period {
    /// What happens.
    pub label: String,
    /// The time in which it may be in effect.
    pub possible: [f64; 2],
    /// The time in which it is certainly in effect.
    pub certain: Option<[f64; 2]>,
    /// Whether it is a fault.
    pub is_fault: bool,
}

impl Deployment {
    /// The picture.
    ///
    /// # Errors
    /// When the drawing library refuses.
    pub fn picture(&self, frame: Frame) -> Result<Picture, Error> {
        let shown = self.regions.len().clamp(1, REGIONS);
        let width = (frame.size.canvas() - 2.0 * MARGIN) / shown as f64;
        let trips: Vec<&([usize; 2], f64)> = {
            let mut trips: Vec<_> =
                self.round_trips.iter().filter(|(ends, _)| ends[1] < shown).collect();
            trips.sort_by_key(|([one, other], _)| (other - one, *one));
            trips
        };
        // Short ones first, each in the first lane that has room.
        let mut lanes: Vec<Vec<&([usize; 2], f64)>> = Vec::new();
        for trip in trips {
            let is_clear =
                |(ends, _): &&([usize; 2], f64)| ends[1] <= trip.0[0] || ends[0] >= trip.0[1];
            match lanes.iter_mut().find(|lane| lane.iter().all(is_clear)) {
                Some(lane) => lane.push(trip),
                None => lanes.push(vec![trip]),
            }
        }
        let above = BOX + lanes.len() as f64 * LANES[0] + 20.0;
        let mut caption = self.note.clone();
        if self.regions.len() > shown {
            caption += &format!(" {shown} of {} regions are drawn.", self.regions.len());
        }
        if !lanes.is_empty() {
            caption += " Times between regions are round trips.";
        }
        if self.periods.iter().any(|period| period.certain != Some(period.possible)) {
            caption += " Hatched: in effect in some runs, or part of the time.";
        }
        let told = Told {
            subject: String::new(),
            description: self.description(),
            caption: caption.trim().to_owned(),
            slice: self.slice(),
            frame,
        };
        let height = above
            + self.periods.len() as f64 * LANES[1]
            + if self.periods.is_empty() { -14.0 } else { 22.0 };
        told.picture(["setup", &self.title], height, |sheet| {
            let middle = |region: usize| MARGIN + (region as f64 + 0.5) * width;
            for region in (0..shown).filter(|_| !lanes.is_empty()) {
                let ends = [TOP + BOX, TOP + above - 14.0].map(|y| (middle(region), y));
                sheet.line(&ends, GRID, 2.0)?;
            }
            for (at, lane) in lanes.iter().enumerate() {
                let y = TOP + BOX + (at as f64 + 0.9) * LANES[0];
                for (ends, millis) in lane {
                    round_trip(sheet, ends.map(middle), y, *millis)?;
                }
            }
            for (at, (name, nodes)) in self.regions.iter().take(shown).enumerate() {
                let rect =
                    Rect::within((MARGIN + at as f64 * width, TOP - 3.0), (width, BOX + 6.0), 3.0);
                region(sheet, rect, name, nodes)?;
            }
            self.time_line(sheet, TOP + above)
        })
    }

    fn time_line(&self, sheet: &Sheet<'_>, top: f64) -> Drawn {
        if self.periods.is_empty() || self.horizon <= 0.0 {
            return Ok(());
        }
        let (left, right) = (MARGIN, sheet.canvas - MARGIN);
        let x = |millis: f64| left + (right - left) * (millis / self.horizon).clamp(0.0, 1.0);
        let bottom = top + self.periods.len() as f64 * LANES[1] + 2.0;
        for (at, period) in self.periods.iter().enumerate() {
            let top = top + at as f64 * LANES[1];
            let text = label::shorten(&label::clean(&period.label), SMALL, right - left);
            let start = x(period.possible[0]).min(right - label::width(&text, SMALL));
            sheet.text((start, top + 7.0), &text, SMALL, INK, Anchor::Start)?;
            let bar = |[from, to]: [f64; 2]| Rect {
                left: x(from).min(right - 3.0),
                right: x(to).max(x(from) + 3.0).min(right),
                top: top + 16.0,
                bottom: top + 27.0,
            };
            sheet.line(&[(left, top + 21.5), (right, top + 21.5)], GRID, 1.0)?;
            if period.certain != Some(period.possible) {
                sheet.hatch(bar(period.possible))?;
                sheet.line(&bar(period.possible).outline(), MUTED, 0.7)?;
            }
            if let Some(certain) = period.certain {
                let opacity = if period.is_fault { 0.9 } else { 0.35 };
                sheet.fill(&bar(certain).outline()[..4], MUTED, opacity)?;
            }
        }
        sheet.line(&[(left, bottom), (right, bottom)], MUTED, 1.0)?;
        let step = round_step(self.horizon / ((right - left) / 90.0));
        for tick in
            (0..).map(|count| f64::from(count) * step).take_while(|tick| *tick <= self.horizon)
        {
            sheet.line(&[(x(tick), bottom), (x(tick), bottom + 5.0)], MUTED, 1.0)?;
            let text = if tick == 0.0 { "0".to_owned() } else { spoken(tick) };
            let at = x(tick).min(sheet.canvas - 4.0 - label::width(&text, SMALL) / 2.0);
            sheet.text((at, bottom + 14.0), &text, SMALL, INK, Anchor::Middle)?;
        }
        Ok(())
    }

    fn description(&self) -> String {
        let regions = self
            .regions
            .iter()
            .take(REGIONS)
            .map(|(name, nodes)| format!("{name}: {} nodes.", nodes.len()));
        let periods =
            self.periods.iter().map(|period| format!("{}.", label::capitalised(&period.label)));
        regions.chain(periods).collect::<Vec<_>>().join(" ")
    }

    fn slice(&self) -> String {
        let mut csv = CsvText::new(&["what", "from_ms", "to_ms"]);
        for Period { label, possible: [from, to], .. } in &self.periods {
            csv.row([Cell::text(label), Cell::number(*from), Cell::number(*to)]);
        }
        csv.finish()
    }
}

fn round_trip(sheet: &Sheet<'_>, [left, right]: [f64; 2], y: f64, millis: f64) -> Drawn {
    sheet.line(&[(left, y), (right, y)], MUTED, 1.0)?;
    for x in [left, right] {
        sheet.fill(&circle((x, y), 3.0), MUTED, 1.0)?;
    }
    let (text, middle) = (spoken(millis), f64::midpoint(left, right));
    let width = label::width(&text, SMALL) + 6.0;
    let ground = Rect::within((middle - width / 2.0, y - 8.0), (width, 16.0), 0.0);
    sheet.fill(&ground.outline()[..4], PAPER, 1.0)?;
    sheet.text((middle, y), &text, SMALL, INK, Anchor::Middle)
}

fn region(sheet: &Sheet<'_>, rect: Rect, name: &str, nodes: &[String]) -> Drawn {
    const PITCH: f64 = 32.0;
    let (middle, room) = (rect.middle().0, rect.right - rect.left - 4.0);
    sheet.fill(&rect.outline()[..4], GRID, 0.45)?;
    let name = label::shorten(&label::clean(name), SMALL, room);
    sheet.text((middle, rect.top + 12.0), &name, SMALL, INK, Anchor::Middle)?;
    // Nodes that have no room are counted.
    if nodes.len() as f64 * PITCH > room {
        let count = label::shorten(&format!("{} nodes", nodes.len()), SMALL, room);
        return sheet.text((middle, rect.top + 40.0), &count, SMALL, INK, Anchor::Middle);
    }
    for (at, node) in nodes.iter().enumerate() {
        let centre =
            (middle + (at as f64 - (nodes.len() as f64 - 1.0) / 2.0) * PITCH, rect.top + 40.0);
        sheet.fill(&circle(centre, 14.0), PAPER, 1.0)?;
        sheet.line(&circle(centre, 14.0), INK, 1.2)?;
        sheet.text(centre, node, 11.0, INK, Anchor::Middle)?;
    }
    Ok(())
}
