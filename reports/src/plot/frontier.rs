//! Frontier: where safety and liveness were seen to break, over two settings, beside what the protocol
//! is to tolerate.

use super::Picture;
use super::label::shorten;
use super::palette::{GRID, INK, MUTED, SERIES};
use super::sheet::{Anchor, Drawn, LINE, MARGIN, Rect, SMALL, Sheet, TOP, Told, WIDTH};
use crate::cell::{Cell, CsvText};
use crate::error::Error;
use crate::stats::Proportion;

/// What was seen under two settings.
#[derive(Clone, Debug, Default)]
pub struct Frontier {
    /// The protocol, and what was done to it.
    pub title: String,
    /// What is varied from left to right, and its values.
    pub x: (String, Vec<String>),
    /// What is varied from bottom to top, and its values.
    pub y: (String, Vec<String>),
    /// What was seen, by place on both axes; nothing where nothing was run.
    pub cells: Vec<FrontierCell>,
}

/// One combination of two settings.
#[derive(Clone, Debug, Default)]
pub struct FrontierCell {
    /// Its place from left to right.
    pub x: usize,
    /// Its place from bottom to top.
    pub y: usize,
    /// Whether it is within what the protocol assumes, for safety and for liveness.
    pub within: [bool; 2],
    /// What the worst attack did to safety and to liveness.
    pub worst: [Worst; 2],
    /// Why nothing could be run.
    pub refused: Option<String>,
}

/// The attack under which a property broke most often.
#[derive(Clone, Debug, Default)]
pub struct Worst {
    /// The attack; may be empty.
    pub attack: String,
    /// In how many of its runs.
    pub broken: Proportion,
    /// The first seed that shows it.
    pub seed: Option<u64>,
    /// The command that shows that run.
    pub command: String,
}

const PANELS: [&str; 2] =
    ["Safety: runs with a violation", "Liveness: runs with requests left unanswered"];
const CELL_HEIGHT: f64 = 50.0;
const ROW_LABELS: f64 = 76.0;

impl Frontier {
    /// The picture, one panel below the other.
    ///
    /// # Errors
    /// When the drawing library refuses.
    pub fn picture(&self) -> Result<Picture, Error> {
        let total: u64 =
            self.cells.iter().map(|cell| cell.worst[0].broken.total).max().unwrap_or(0);
        let told = Told {
            frame: crate::size::Frame::default(),
            subject: self.title.clone(),
            description: self.description(),
            caption: format!(
                "N = {total} runs for each attack; the worst attack is named. Thick line: what the protocol \
                 is to tolerate lies below it. A cell without a violation gives the upper end of the 95 % \
                 interval (Clopper–Pearson), since 0 seen is not never."
            ),
            slice: self.slice(),
        };
        let panel = LINE * 1.5 + self.y.1.len() as f64 * CELL_HEIGHT + LINE * 3.2;
        told.picture(["frontier", "Where it breaks"], panel * 2.0, |sheet| {
            for kind in 0..2 {
                self.paint(sheet, kind, TOP + panel * kind as f64)?;
            }
            Ok(())
        })
    }

    fn description(&self) -> String {
        let of = |kind: usize| {
            let broken = self.cells.iter().filter(|cell| cell.worst[kind].broken.hits > 0);
            let within = broken.clone().filter(|cell| cell.within[kind]).count();
            let what = ["Safety", "Liveness"][kind];
            format!(
                "{what} was violated in {} of {} cells, {within} of them within the assumptions.",
                broken.count(),
                self.cells.len()
            )
        };
        format!("{} {}", of(0), of(1))
    }

    fn paint(&self, sheet: &Sheet<'_>, kind: usize, top: f64) -> Drawn {
        let (left, rows) = (MARGIN + ROW_LABELS, self.y.1.len());
        let wide = ((WIDTH - MARGIN - left) / self.x.1.len().max(1) as f64).min(150.0);
        let first = top + LINE * 1.5;
        let rect = |x: usize, y: usize| {
            let (left, top) = (left + x as f64 * wide, first + (rows - 1 - y) as f64 * CELL_HEIGHT);
            Rect { left, top, right: left + wide, bottom: top + CELL_HEIGHT }
        };
        sheet.text((MARGIN, top + 4.0), PANELS[kind], 13.0, INK, Anchor::Start)?;
        for cell in &self.cells {
            self.paint_cell(sheet, cell, kind, rect(cell.x, cell.y))?;
        }
        // The line runs around the cells that are within the assumptions.
        let is_within = |x: usize, y: usize| {
            self.cells
                .iter()
                .any(|it| (it.x, it.y) == (x, y) && it.refused.is_none() && it.within[kind])
        };
        for cell in self.cells.iter().filter(|it| is_within(it.x, it.y)) {
            let Rect { left, top, right, bottom } = rect(cell.x, cell.y);
            if cell.y + 1 < rows && !is_within(cell.x, cell.y + 1) {
                sheet.line(&[(left, top), (right, top)], INK, 3.0)?;
            }
            if cell.x > 0 && !is_within(cell.x - 1, cell.y) {
                sheet.line(&[(left, top), (left, bottom)], INK, 3.0)?;
            }
            if cell.x + 1 < self.x.1.len() && !is_within(cell.x + 1, cell.y) {
                sheet.line(&[(right, top), (right, bottom)], INK, 3.0)?;
            }
        }
        let bottom = first + rows as f64 * CELL_HEIGHT;
        for (place, value) in self.x.1.iter().enumerate() {
            let at = (left + (place as f64 + 0.5) * wide, bottom + 10.0);
            sheet.text(at, &shorten(value, SMALL, wide - 4.0), SMALL, INK, Anchor::Middle)?;
        }
        sheet.text((left, bottom + 10.0 + LINE), &self.x.0, SMALL, MUTED, Anchor::Start)?;
        for (place, value) in self.y.1.iter().enumerate() {
            let at =
                (left - 8.0, first + (rows - 1 - place) as f64 * CELL_HEIGHT + CELL_HEIGHT / 2.0);
            sheet.text(at, &shorten(value, SMALL, ROW_LABELS - 8.0), SMALL, INK, Anchor::End)?;
        }
        sheet.text((MARGIN, first + 8.0), &self.y.0, SMALL, MUTED, Anchor::Start)?;
        Ok(())
    }

    fn paint_cell(&self, sheet: &Sheet<'_>, cell: &FrontierCell, kind: usize, rect: Rect) -> Drawn {
        let Worst { attack, broken, .. } = &cell.worst[kind];
        let (middle, room) = (rect.middle(), rect.right - rect.left - 6.0);
        sheet.line(&rect.outline(), GRID, 1.0)?;
        let write = |down: f64, text: &str| {
            sheet.text(
                (middle.0, middle.1 + down),
                &shorten(text, SMALL, room),
                SMALL,
                INK,
                Anchor::Middle,
            )
        };
        if cell.refused.is_some() {
            return write(0.0, "n/a");
        }
        if broken.hits == 0 {
            write(-8.0, &format!("0 of {}", broken.total))?;
            return write(8.0, &format!("≤ {} %", crate::stats::percent(broken.ends().1)));
        }
        let share = broken.share().unwrap_or(0.0);
        sheet.fill(&rect.outline()[..4], SERIES[1], 0.12 + 0.4 * share)?;
        write(-8.0, &format!("{} of {}", broken.hits, broken.total))?;
        write(8.0, attack)
    }

    fn slice(&self) -> String {
        let mut csv = CsvText::new(&[
            &*self.x.0,
            &*self.y.0,
            "property",
            "tolerated",
            "runs_count",
            "broken_count",
            "ci_hi",
            "attack",
            "seed",
            "command",
        ]);
        for cell in &self.cells {
            for (kind, property) in ["safety", "liveness"].into_iter().enumerate() {
                let Worst { attack, broken, seed, command } = &cell.worst[kind];
                let within = if cell.within[kind] { "yes" } else { "no" };
                let [x, y] = [&self.x.1[cell.x], &self.y.1[cell.y]];
                csv.row([
                    Cell::parameter(x),
                    Cell::parameter(y),
                    Cell::text(property),
                    Cell::text(within),
                    Cell::count(broken.total),
                    Cell::count(broken.hits),
                    Cell::number((broken.total > 0).then(|| broken.ends().1)),
                    Cell::text(cell.refused.as_deref().unwrap_or(attack)),
                    Cell::number(seed.map(|seed| seed as f64)),
                    Cell::text(command),
                ]);
            }
        }
        csv.finish()
    }
}
