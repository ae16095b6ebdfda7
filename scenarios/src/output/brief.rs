//! The first screen with its chart, as a folder stores them, and the part of a page that tells them.

use std::fs;
use std::path::Path;

use reports::Figure;
use reports::lanes::Lanes;
use reports::page::{View, Writer};
use reports::plot::sensitivity::Sensitivity;
use reports::plot::summary::Summary;
use reports::plot::{Frame, Picture, run};
use reports::row::Tables;
use serde::{Deserialize, Serialize};

use super::deployment;
use super::screen::{Block, Screen};
use crate::base::diagnostic::clean;
use crate::base::error::Error;
use crate::load::point::Point;

/// The file in the folder of a sweep. Only `synod report` reads it.
const FILE: &str = "brief.json";

/// What a sweep or a comparison answered.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Brief {
    pub(crate) screen: Screen,
    pub(crate) chart: Summary,
    /// The chart of the defaults that were varied. Earlier releases stored none.
    #[serde(default)]
    pub(crate) sensitivity: Sensitivity,
    /// The command that repeats it.
    pub(crate) command: String,
    /// The run of a sweep that is most worth a look. Earlier releases stored none.
    #[serde(default)]
    pub(crate) worst_run: Option<u64>,
}

/// The pictures of the first part of a page.
#[derive(Clone)]
pub(crate) struct Pictures {
    /// The picture of a run, which takes the place of the answer.
    pub(crate) run: Option<Figure>,
    pub(crate) answer: Option<Figure>,
    pub(crate) setup: Option<Figure>,
    pub(crate) sensitivity: Option<Figure>,
}

/// A run with the tables of its sweep.
pub(crate) struct RunChart<'a> {
    lanes: &'a Lanes,
    subject: &'a str,
    tables: Option<Tables>,
}

impl RunChart<'_> {
    pub(crate) fn picture(&self, frame: Frame) -> Result<Picture, reports::Error> {
        run::picture(self.lanes, self.subject, self.tables.as_ref(), frame)
    }
}

/// What a page tells beside a brief.
pub(crate) struct Story<'a> {
    /// The title, unless the screen has one.
    pub(crate) question: &'a str,
    pub(crate) points: &'a [Point],
    pub(crate) pictures: &'a Pictures,
    /// All caveats, of which the screen may have only the first.
    pub(crate) caveats: &'a [String],
    /// Failed runs, if the page shows any.
    pub(crate) failures: &'a [View],
    /// The seed of the worst run, and the command that replays it.
    pub(crate) worst: Option<(u64, String)>,
}

/// A text with the names of metrics in words.
pub(crate) fn spelled(text: &str) -> String {
    let is_letter = |letter: char| letter.is_alphanumeric() || "_=".contains(letter);
    let spell = |piece: &str| {
        let (word, end) = piece.split_at(piece.trim_end_matches(|it| !is_letter(it)).len());
        let of_region = sim_core::places::of_place(word).map(|place| place.described.metric.name);
        match of_region
            .or_else(|| word.contains('_').then(|| crate::load::phrase::metric(word)).flatten())
        {
            Some(metric) => crate::load::question::label(metric) + end,
            None => piece.to_owned(),
        }
    };
    text.split_inclusive(|letter| !is_letter(letter)).map(spell).collect()
}

/// Lists what a server's files say, unless the scenario extends none.
pub(crate) fn own_settings(points: &[Point], page: &mut Writer) {
    let Some(point) = points.first() else { return };
    let file = &point.derived.server_file;
    let mut all = Vec::new();
    for (path, value) in point.flags() {
        let name = path.split_once('.').map_or(path.as_str(), |(_, name)| name);
        all.push(clean(&format!("{name} = {value}")));
    }
    let counts = [("copies", file.copies), ("machines", file.machines), ("voters", file.voters)];
    all.extend(counts.into_iter().filter_map(|(name, count)| Some(format!("{name} = {}", count?))));

    if !all.is_empty() {
        page.heading("Which settings are yours?");
        page.list(&all);
    }
}

impl Brief {
    pub(crate) fn write(&self, dir: &Path) -> Result<(), Error> {
        let text =
            serde_json::to_string(self).map_err(|error| Error::Internal(error.to_string()))?;
        crate::base::text_file::store(&dir.join(FILE), text)
    }

    /// The brief of a folder; `None` if a release wrote it that had none.
    pub(crate) fn read(dir: &Path) -> Option<Self> {
        serde_json::from_slice(&fs::read(dir.join(FILE)).ok()?).ok()
    }

    /// The picture of a run of the sweep in `dir`, if the screen has one.
    pub(crate) fn run(&self, dir: &Path) -> Result<Option<RunChart<'_>>, Error> {
        let Some((strip, subject)) = self.screen.strip() else { return Ok(None) };
        let Some(lanes) = &strip.chart else { return Ok(None) };
        let mut tables = lanes.is_service.then(|| Tables::read(dir)).transpose()?;
        // The panels of all runs share the axis of this one, so their fault has to stand where it has its own.
        for row in tables.iter_mut().flat_map(|tables| &mut tables.service) {
            row.t_ms += strip.fault_delay;
        }
        Ok(Some(RunChart { lanes, subject, tables }))
    }

    /// Writes the pictures into `dir`.
    pub(crate) fn draw(&self, dir: &Path, points: &[Point]) -> Result<Pictures, Error> {
        let setup = (!points.is_empty()).then(|| deployment::picture(points));
        let (answer, setup) = rayon::join(
            || reports::save_for_page(dir, "summary", |frame| self.chart.picture("summary", frame)),
            || {
                reports::save_for_page(dir, "setup", |frame| {
                    setup.as_ref().map(|it| it.picture(frame)).transpose()
                })
            },
        );
        let sensitivity =
            reports::save_for_page(dir, "sensitivity", |frame| self.sensitivity.picture(frame))?;
        let run = match self.run(dir)? {
            Some(chart) => {
                reports::save_for_page(dir, run::NAME, |frame| chart.picture(frame).map(Some))?
            }
            None => None,
        };
        Ok(Pictures { run, answer: answer?, setup: setup?, sensitivity })
    }

    /// Begins a page: question, verdict, failure, chart, table, set-up, assumptions and command.
    pub(crate) fn page(&self, story: &Story<'_>) -> Result<Writer, Error> {
        let blocks = &self.screen.blocks(true);
        let title = blocks
            .iter()
            .find_map(|block| if let Block::Title(title) = block { Some(title) } else { None });
        let mut page = Writer::new(title.map_or(story.question, String::as_str));
        let (mut assumed, mut has_verdict) = (Vec::new(), false);
        // Folders of earlier releases have an answer without a mark.
        let has_mark =
            blocks.iter().any(|it| matches!(it, Block::Sentence(mark, _) if mark != " "));
        let mut caveats: Vec<&String> = story.caveats.iter().collect();
        // The worst run and its failure stand right below the sentences of the verdict, and the pictures below that.
        let mut is_failure_due = true;
        let mut write_failure = |page: &mut Writer| {
            if !std::mem::take(&mut is_failure_due) {
                return;
            }
            if let Some((seed, command)) = &story.worst {
                page.next_command(&format!("Replay the worst run, seed {seed}:"), command);
            }
            let has_cause = blocks.iter().any(|block| matches!(block, Block::Cause(..)));
            if !has_cause && story.failures.is_empty() {
                return;
            }
            page.heading("How did it fail?");
            for block in blocks {
                if let Block::Cause(mark, text) = block {
                    page.sentence(mark, text);
                }
            }
            page.viewer(story.failures);
        };
        let mut figures = Vec::from_iter(story.pictures.run.iter().chain(&story.pictures.answer));
        for block in blocks {
            if has_verdict && !matches!(block, Block::Sentence(..)) {
                write_failure(&mut page);
                figures.drain(..).try_for_each(|figure| page.figure(figure))?;
            }
            match block {
                Block::Setup(text) | Block::Note(text) => page.note(&spelled(text)),
                Block::Sentence(mark, text)
                    if (mark != " " || !has_mark) && !std::mem::replace(&mut has_verdict, true) =>
                {
                    page.verdict(mark, &spelled(text));
                }
                Block::Sentence(mark, text) => {
                    let caveat =
                        caveats.iter().position(|it| mark == "!" && text.starts_with(it.as_str()));
                    page.sentence(mark, &spelled(caveat.map_or(text, |at| caveats.remove(at))));
                }
                Block::Table { rows, .. } | Block::List(rows) => {
                    let mut rows = rows.clone();
                    for heading in rows.iter_mut().take(1).flatten() {
                        *heading = if heading.is_empty() {
                            "verdict".to_owned()
                        } else {
                            spelled(heading)
                        };
                    }
                    // As in the terminal, a wide table with few rows is transposed.
                    if rows.len() <= 5 && rows[0].len() > 7 {
                        rows = (0..rows[0].len())
                            .map(|at| rows.iter().map(|row| row[at].clone()).collect())
                            .collect();
                    }
                    page.table(&rows);
                }
                Block::Assumed(all) => assumed.extend_from_slice(all),
                Block::Title(_)
                | Block::Cause(..)
                | Block::Lines(_)
                | Block::Strip(_)
                | Block::Gap
                | Block::Detail(_) => {}
            }
        }
        caveats.into_iter().for_each(|caveat| page.sentence("!", &spelled(caveat)));
        write_failure(&mut page);
        for figure in figures {
            page.figure(figure)?;
        }
        if let Some(figure) = &story.pictures.setup {
            page.heading("What was simulated?");
            page.figure(figure)?;
        }
        if !story.points.is_empty() {
            own_settings(story.points, &mut page);
            page.heading("What was assumed?");
            if assumed.is_empty() {
                page.sentence(
                    "",
                    "The settings of the scenario, and the usual defaults for all others.",
                );
            } else {
                page.list(&assumed);
            }
            if let Some(figure) = &story.pictures.sensitivity {
                page.heading("Which defaults decide the answer?");
                page.figure(figure)?;
            }
            page.heading("What does the model leave out?");
            page.list(&deployment::omissions(story.points));
        }
        page.heading("How can it be reproduced?");
        page.command(&self.command);
        Ok(page)
    }
}
