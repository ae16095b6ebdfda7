//! Puts a page together, part by part.

use std::fmt::Write as _;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use rayon::prelude::*;
use sha2::{Digest as _, Sha256};

use super::{Expected, View, escaped, figure, regions, strip, viewer};
use crate::error::Error;
use crate::plot::{Frame, Picture, page_colours, sentence};
use crate::render::{Figure, phone};
use crate::row::Runs;

const STYLE: &str = include_str!("style.css");
const SCRIPT: &str = concat!(include_str!("script.js"), include_str!("charts.js"));

/// A page that is being written. Every argument is text, and never markup.
#[derive(Debug)]
pub struct Writer(String);

/// The class of a mark such as `✓`, if the text begins with one.
fn class(text: &str) -> Option<&'static str> {
    match text.split(' ').next()? {
        "✓" => Some("good"),
        "✗" => Some("bad"),
        "?" | "!" => Some("open"),
        _ => None,
    }
}

impl Writer {
    /// A page with this title.
    pub fn new(title: &str) -> Self {
        let (title, digest, [light, dark]) =
            (escaped(title), BASE64_STANDARD.encode(Sha256::digest(SCRIPT)), page_colours());
        Self(format!(
            "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
             <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
             <meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; \
             img-src data:; style-src 'unsafe-inline'; script-src 'sha256-{digest}'\">\n\
             <title>{title}</title>\n<style>\n:root {{ color-scheme: light dark; {light} }}\n\
             @media screen and (prefers-color-scheme: dark) {{ :root:not([data-theme=light]) {{ {dark} }} }}\n\
             @media screen {{ :root[data-theme=dark] {{ color-scheme: dark; {dark} }} }}\n\
             :root[data-theme=light] {{ color-scheme: light }}\n{STYLE}</style>\n</head>\n<body>\n\
             <header>\n<h1>{title}</h1>\n<button type=\"button\" id=\"theme\">Light or dark</button>\n\
             </header>\n<main>\n"
        ))
    }

    fn paragraph(&mut self, kind: &str, mark: &str, text: &str) {
        let (class, mark) = match mark.trim() {
            "" => ("", String::new()),
            mark => (
                class(mark).unwrap_or(""),
                format!("<span class=\"mark\">{}</span> ", escaped(mark)),
            ),
        };
        let classes = format!("{kind} {class}");
        _ = writeln!(self.0, "<p class=\"{}\">{mark}{}</p>", classes.trim(), escaped(text));
    }

    /// The answer, behind its mark.
    pub fn verdict(&mut self, mark: &str, text: &str) {
        self.paragraph("answer", mark, text);
    }

    /// A sentence behind a mark, which may be empty.
    pub fn sentence(&mut self, mark: &str, text: &str) {
        self.paragraph("said", mark, text);
    }

    /// A line of second rank.
    pub fn note(&mut self, text: &str) {
        self.paragraph("note", "", text);
    }

    /// The heading of a section.
    pub fn heading(&mut self, text: &str) {
        _ = writeln!(self.0, "<h2>{}</h2>", escaped(text));
    }

    /// A list.
    pub fn list(&mut self, items: &[String]) {
        self.0.push_str("<ul>\n");
        for item in items {
            _ = writeln!(self.0, "<li>{}</li>", escaped(item));
        }
        self.0.push_str("</ul>\n");
    }

    /// A command to copy.
    pub fn command(&mut self, command: &str) {
        _ = writeln!(self.0, "<pre tabindex=\"0\"><code>{}</code></pre>", escaped(command));
    }

    /// A command that the reader may want to run next, behind what it does. It is not printed.
    pub fn next_command(&mut self, purpose: &str, command: &str) {
        let (purpose, command) = (escaped(purpose), escaped(command));
        _ = writeln!(
            self.0,
            "<div class=\"next\"><span>{purpose}</span><pre tabindex=\"0\"><code>{command}</code></pre></div>"
        );
    }

    /// The text of a file to copy.
    pub fn file(&mut self, text: &str) {
        let lines = Vec::from_iter(text.lines().map(escaped)).join("\n");
        _ = writeln!(self.0, "<pre tabindex=\"0\"><code>{lines}</code></pre>");
    }

    /// A table with its header in the first row, and the names of the rows in the first column.
    pub fn table(&mut self, rows: &[Vec<String>]) {
        let Some((header, rows)) = rows.split_first() else { return };
        let name = escaped(&header.join(", "));
        _ = write!(
            self.0,
            "<div class=\"wide\" tabindex=\"0\" role=\"region\" aria-label=\"{name}\"><table class=\"result\">\n<thead><tr>"
        );
        for cell in header {
            _ = write!(self.0, "<th scope=\"col\">{}</th>", escaped(cell));
        }
        self.0.push_str("</tr></thead>\n<tbody>\n");
        for (name, cells) in rows.iter().filter_map(|row| row.split_first()) {
            _ = write!(self.0, "<tr><th scope=\"row\">{}</th>", escaped(name));
            for cell in cells {
                let class =
                    class(cell).map(|class| format!(" class=\"{class}\"")).unwrap_or_default();
                _ = write!(self.0, "<td{class}>{}</td>", escaped(cell));
            }
            self.0.push_str("</tr>\n");
        }
        self.0.push_str("</tbody></table></div>\n");
    }

    /// What was expected, and what became of it.
    pub fn expectations(&mut self, expectations: &[Expected]) {
        self.0.push_str("<ul class=\"expectations\">\n");
        for Expected { claim, holds, found } in expectations {
            let (class, mark, word) = match holds {
                Some(true) => ("good", "✓", "holds"),
                Some(false) => ("bad", "✗", "does not hold"),
                None => ("open", "?", "not known"),
            };
            _ = write!(
                self.0,
                "<li class=\"{class}\"><span class=\"mark\" aria-hidden=\"true\">{mark}</span> \
                 <strong>{}</strong> <span class=\"word\">{word}</span>",
                escaped(claim)
            );
            for found in found {
                _ = write!(self.0, "<br>{}", escaped(found));
            }
            self.0.push_str("</li>\n");
        }
        self.0.push_str("</ul>\n");
    }

    /// A chart.
    ///
    /// # Errors
    /// When its files cannot be read.
    pub fn figure(&mut self, figure: &Figure) -> Result<(), Error> {
        figure::html(figure).map(|html| self.0.push_str(&html))
    }

    /// A chart that has no files, unless `draw` has nothing to show.
    ///
    /// # Errors
    /// When `draw` fails.
    pub fn picture(
        &mut self,
        draw: impl Fn(Frame) -> Result<Option<Picture>, Error>,
    ) -> Result<(), Error> {
        if let (Some(wide), Some(narrow)) = (draw(Frame::default())?, draw(phone())?) {
            let names = [wide.name.as_str(), &wide.title, ""];
            self.0.push_str(&figure::of_parts(names, &[wide.svg.clone(), narrow.svg], &wide.slice));
        }
        Ok(())
    }

    /// The table of regions of these runs, and their charts.
    ///
    /// # Errors
    /// When the files of a chart cannot be read.
    pub fn figures(&mut self, figures: &[Figure], runs: &Runs) -> Result<(), Error> {
        self.0.push_str(&regions::html(runs));
        // The verdicts of one configuration need no picture.
        let html = |figure: &Figure| match sentence(runs).filter(|_| figure.chart == "verdicts") {
            Some(sentence) => Ok(format!("<p>{}</p>\n", escaped(&sentence))),
            None => figure::html(figure),
        };
        for html in figures.par_iter().with_max_len(1).map(html).collect::<Vec<_>>() {
            self.0.push_str(&html?);
        }
        Ok(())
    }

    /// The verdict of every run.
    pub fn runs(&mut self, runs: &Runs) {
        self.0.push_str(&strip::html(runs));
    }

    /// The diagram of these runs. A page has at most one.
    pub fn viewer(&mut self, views: &[View]) {
        if !views.is_empty() {
            self.0.push_str(&viewer::html(views));
        }
    }

    /// A part that is closed until it is opened, and is not printed.
    pub fn fold<T>(&mut self, summary: &str, write: impl FnOnce(&mut Self) -> T) -> T {
        _ = writeln!(self.0, "<details class=\"part\"><summary>{}</summary>", escaped(summary));
        let written = write(self);
        self.0.push_str("</details>\n");
        written
    }

    /// The page.
    pub fn finish(self) -> String {
        format!("{}</main>\n<script>{SCRIPT}</script>\n</body>\n</html>\n", self.0)
    }
}
