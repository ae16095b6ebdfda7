//! The folder of a review, and the page of the latest one.
//!
//! A page has commands that trace the files beside it. They stay true only if no other review writes those files.

use std::fs;
use std::path::{Path, PathBuf};

use sim_core::digest::Digest;

use super::grid::Grid;
use super::screen;
use crate::base::diagnostic::quoted;
use crate::base::error::Error;
use crate::base::terminal::Terminal;
use crate::base::text_file;
use crate::runs::results;

const REVIEWS: &str = "review";
const PAGE: &str = "report.html";

pub(super) struct ReviewFolder {
    /// Has a folder for each review, and a copy of the latest page.
    parent: PathBuf,
    dir: PathBuf,
}

impl ReviewFolder {
    /// The name is a digest of the question and its answer, so only a repeated review finds its folder there.
    pub(super) fn of(grid: &Grid<'_>, out: &Path) -> Self {
        let question = (results::id(grid.plan), grid.plan.seeds.to_string(), &grid.request.command);
        let answer = screen::layouts(grid).to_string();
        let id = format!("{:08x}", Digest::of(&(question, answer)) >> 32);

        let parent = out.join(REVIEWS);
        Self { dir: parent.join(id), parent }
    }

    pub(super) fn dir(&self) -> &Path {
        &self.dir
    }

    /// Writes the page, and a copy as the latest one. Returns the path of the former.
    pub(super) fn write_page(&self, html: &str, terminal: &Terminal) -> Result<PathBuf, Error> {
        let (own, latest) = (self.dir.join(PAGE), self.parent.join(PAGE));

        // An earlier release wrote its only page here. The files of that page stay, since its commands name them.
        if latest.is_file() && !self.is_copy(&latest) {
            let kept = self.free_name();
            fs::rename(&latest, &kept).map_err(Error::io("move", &latest))?;
            let kept = quoted(&kept.to_string_lossy());
            terminal.note(&format!("kept     {kept}, the page of an earlier review"));
        }

        text_file::store(&own, html)?;
        text_file::store(&latest, html)?;
        Ok(own)
    }

    fn free_name(&self) -> PathBuf {
        let mut names =
            (1..).map(|number| self.parent.join(format!("report-earlier-{number}.html")));
        names.find(|name| !name.exists()).expect("a folder has finitely many files")
    }

    /// Whether the folder of some review has the same page.
    fn is_copy(&self, page: &Path) -> bool {
        let Ok(bytes) = fs::read(page) else { return false };
        for entry in fs::read_dir(&self.parent).into_iter().flatten().flatten() {
            let other = entry.path().join(PAGE);
            let has_same_size = fs::metadata(&other).is_ok_and(|it| it.len() == bytes.len() as u64);
            if has_same_size && fs::read(&other).is_ok_and(|other| other == bytes) {
                return true;
            }
        }
        false
    }
}
