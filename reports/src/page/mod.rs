//! `report.html`: one page with the answer of a sweep, its charts and some of its runs.
//!
//! The page is one file that loads nothing: its content policy allows one script, by its digest, and
//! no address. Whatever people wrote is text there. Without a script, all but the runs can be read.

mod figure;
mod regions;
mod strip;
mod viewer;
mod writer;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use miniz_oxide::deflate::compress_to_vec;

use crate::error::Error;
use crate::plot::label;
use crate::render::Figure;
use crate::row::Runs;

pub use writer::Writer;

/// What a page tells.
pub struct Page<'a> {
    /// The question, or the name of what was run.
    pub title: &'a str,
    /// The answer in one to three sentences.
    pub answer: &'a str,
    /// What is wrong with the settings, such as a planted bug.
    pub warnings: &'a [String],
    /// What was expected.
    pub expectations: &'a [Expected],
    /// The charts.
    pub figures: &'a [Figure],
    /// Charts that have no data, with the reason.
    pub skipped: &'a [String],
    /// All runs.
    pub runs: &'a Runs,
    /// Runs that can be looked at.
    pub views: &'a [View],
    /// How the figures came about.
    pub method: &'a str,
    /// The command that makes them again.
    pub command: &'a str,
}

/// An expectation, and what became of it.
pub struct Expected {
    /// What was expected.
    pub claim: String,
    /// Whether it holds; `None` if the runs do not tell.
    pub holds: Option<bool>,
    /// What was found where it does not hold.
    pub found: Vec<String>,
}

/// A run that can be looked at.
pub struct View {
    /// Which run it is.
    pub name: String,
    /// What is to be known of it, such as the command that repeats it.
    pub note: String,
    /// The run, as the script reads it.
    pub document: String,
}

/// Data as the script unpacks it. It has no letter that means something in HTML.
fn packed(data: &str) -> String {
    BASE64_STANDARD.encode(compress_to_vec(data.as_bytes(), 3))
}

/// Text between tags or in quotes.
fn escaped(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for letter in label::clean(text).chars() {
        match letter {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '"' => escaped.push_str("&quot;"),
            '\'' => escaped.push_str("&#39;"),
            other => escaped.push(other),
        }
    }
    escaped
}

impl Page<'_> {
    /// The page, with nothing folded. [`Writer`] puts the same parts in any order.
    ///
    /// # Errors
    /// When a chart cannot be read.
    pub fn html(&self) -> Result<String, Error> {
        let mut page = Writer::new(self.title);
        page.verdict("", self.answer);
        self.warnings.iter().for_each(|warning| page.sentence("!", warning));
        if !self.expectations.is_empty() {
            page.heading("Expectations");
            page.expectations(self.expectations);
        }
        page.figures(self.figures, self.runs)?;
        if !self.skipped.is_empty() {
            let summary = format!("{} charts have no data in this sweep", self.skipped.len());
            page.fold(&summary, |page| page.list(self.skipped));
        }
        if !self.runs.points.is_empty() {
            page.heading("All runs");
            page.runs(self.runs);
        }
        page.viewer(self.views);
        page.heading("Method");
        page.sentence("", self.method);
        page.command(self.command);
        Ok(page.finish())
    }
}
#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_people_write_stays_text() {
        let hostile = "</script><b onclick='x'>\"&";
        let expected =
            Expected { claim: hostile.to_owned(), holds: None, found: vec![hostile.to_owned()] };
        let view = View {
            name: hostile.to_owned(),
            note: hostile.to_owned(),
            document: hostile.to_owned(),
        };
        let page = Page {
            title: hostile,
            answer: hostile,
            warnings: &[hostile.to_owned()],
            expectations: &[expected],
            figures: &[],
            skipped: &[hostile.to_owned()],
            runs: &Runs::default(),
            views: &[view],
            method: hostile,
            command: hostile,
        };
        let html = page.html().expect("a page");
        assert!(!html.contains("<b onclick"), "{html}");
        let safe = "&lt;/script&gt;&lt;b onclick=&#39;x&#39;&gt;&quot;&amp;";
        assert_eq!(html.matches(safe).count(), 11);
    }
}
