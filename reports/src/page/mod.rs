//! `report.html`: one page with the answer of a sweep, its charts and some of its runs.
//!
//! The page is one file that loads nothing: its content policy allows one script, by its digest, and
//! no address. Whatever people wrote is text there. Without a script, all but the runs can be read.

mod regions;
mod strip;

use crate::cell::plain_text;
use crate::error::Error;
use crate::plot::{label, page_colours, sentence, themed};
use crate::render::{Figure, NARROW};
use crate::row::Runs;
use miniz_oxide::deflate::compress_to_vec;
use rayon::prelude::*;
use records::codec::padded_base64 as base64;
use sha2::{Digest as _, Sha256};
use std::fmt::Write as _;
use std::fs;

const STYLE: &str = include_str!("style.css");
const SCRIPT: &str = concat!(include_str!("script.js"), include_str!("charts.js"));

/// Rows of a chart's data that the page shows; its CSV file has all.
const MOST_ROWS: usize = 200;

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
    /// The page.
    ///
    /// # Errors
    /// When a chart cannot be read.
    pub fn html(&self) -> Result<String, Error> {
        let title = escaped(self.title);
        let digest = base64(&Sha256::digest(SCRIPT));
        let [light, dark] = page_colours();
        let mut page = format!(
            "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
             <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
             <meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; \
             img-src data:; style-src 'unsafe-inline'; script-src 'sha256-{digest}'\">\n\
             <title>{title}</title>\n<style>\n:root {{ color-scheme: light dark; {light} }}\n\
             @media (prefers-color-scheme: dark) {{ :root:not([data-theme=light]) {{ {dark} }} }}\n\
             :root[data-theme=dark] {{ color-scheme: dark; {dark} }}\n\
             :root[data-theme=light] {{ color-scheme: light }}\n{STYLE}</style>\n</head>\n<body>\n\
             <header>\n<h1>{title}</h1>\n<button type=\"button\" id=\"theme\">Light or dark</button>\n\
             </header>\n<main>\n<p class=\"answer\">{}</p>\n",
            escaped(self.answer)
        );
        for warning in self.warnings {
            _ = writeln!(page, "<p class=\"warning\">{}</p>", escaped(warning));
        }
        self.write_expectations(&mut page);
        page.push_str(&regions::html(self.runs));
        let mut views = String::new();
        rayon::join(|| self.write_views(&mut views), || self.write_figures(&mut page)).1?;
        if !self.runs.points.is_empty() {
            _ = write!(page, "<h2>All runs</h2>\n{}", strip::html(self.runs));
        }
        page.push_str(&views);
        _ = write!(
            page,
            "<h2>Method</h2>\n<p>{}</p>\n<p>To make these runs again:</p>\n\
             <pre tabindex=\"0\"><code>{}</code></pre>\n</main>\n<script>{SCRIPT}</script>\n\
             </body>\n</html>\n",
            escaped(self.method),
            escaped(self.command)
        );
        Ok(page)
    }

    fn write_expectations(&self, page: &mut String) {
        if self.expectations.is_empty() {
            return;
        }
        page.push_str("<h2>Expectations</h2>\n<ul class=\"expectations\">\n");
        for Expected { claim, holds, found } in self.expectations {
            let (class, mark, word) = match holds {
                Some(true) => ("good", "✓", "holds"),
                Some(false) => ("bad", "✗", "does not hold"),
                None => ("open", "?", "not known"),
            };
            _ = write!(
                page,
                "<li class=\"{class}\"><span class=\"mark\" aria-hidden=\"true\">{mark}</span> \
                 <strong>{}</strong> <span class=\"word\">{word}</span>",
                escaped(claim)
            );
            for found in found {
                _ = write!(page, "<br>{}", escaped(found));
            }
            page.push_str("</li>\n");
        }
        page.push_str("</ul>\n");
    }

    fn write_figures(&self, page: &mut String) -> Result<(), Error> {
        if !self.figures.is_empty() {
            page.push_str("<h2>Charts</h2>\n");
        }
        let figures = self.figures.par_iter().with_max_len(1).map(|figure| self.figure(figure));
        for figure in figures.collect::<Vec<_>>() {
            page.push_str(&figure?);
        }
        if !self.skipped.is_empty() {
            _ = writeln!(
                page,
                "<details><summary>{} charts have no data in this sweep</summary>\n<ul>",
                self.skipped.len()
            );
            for reason in self.skipped {
                _ = writeln!(page, "<li>{}</li>", escaped(reason));
            }
            page.push_str("</ul></details>\n");
        }
        Ok(())
    }

    fn figure(&self, figure: &Figure) -> Result<String, Error> {
        if let Some(sentence) = sentence(self.runs).filter(|_| figure.chart == "verdicts") {
            return Ok(format!("<p>{}</p>\n", escaped(&sentence)));
        }
        let read = |path: &std::path::PathBuf| {
            fs::read_to_string(path).map_err(|source| Error::Read { path: path.clone(), source })
        };
        let narrow =
            figure.svg.with_file_name(NARROW).join(figure.svg.file_name().unwrap_or_default());
        let mut pictures = String::new();
        for path in [&figure.svg].into_iter().chain(narrow.exists().then_some(&narrow)) {
            let mut svg = themed(&read(path)?);
            // The page has the colours once for all charts.
            if let Some((from, to)) = svg.find("<style>").zip(svg.find("</style>\n")) {
                svg.replace_range(from..to + 9, "");
            }
            pictures.push_str(&svg);
        }
        // The picture has the title; one that was asked for is known by its file.
        let file = format!("figures/fig-{}", figure.name);
        let question = if figure.question.is_empty() { &file } else { figure.question };
        let name = escaped(&figure.title);
        Ok(format!(
            "<figure>\n<figcaption>{}</figcaption>\n<div class=\"chart\" tabindex=\"0\" \
             role=\"group\" aria-label=\"{name}\">\n{pictures}</div>\n{}</figure>\n",
            escaped(question),
            table(&read(&figure.csv)?, &name, &figure.csv)
        ))
    }

    fn write_views(&self, page: &mut String) {
        if self.views.is_empty() {
            return;
        }
        page.push_str(VIEWER[0]);
        for (place, view) in self.views.iter().enumerate() {
            _ = writeln!(page, "<option value=\"{place}\">{}</option>", escaped(&view.name));
        }
        page.push_str(VIEWER[1]);
        let pack = |view: &View| base64(&compress_to_vec(view.document.as_bytes(), 3));
        let packed: Vec<String> = self.views.par_iter().with_max_len(1).map(pack).collect();
        for (View { note, .. }, packed) in self.views.iter().zip(packed) {
            _ = writeln!(
                page,
                "<script type=\"application/octet-stream\" class=\"run\" data-note=\"{}\">{packed}\
                 </script>",
                escaped(note)
            );
        }
    }
}

/// The controls of the runs, before and after the list of them.
const VIEWER: [&str; 2] = [
    "<h2 id=\"runs\">Runs, event by event</h2>\n<noscript><p>The runs need JavaScript.</p></noscript>\n\
     <div id=\"viewer\" hidden>\n<div class=\"controls\">\n<label>Run <select id=\"run\">\n",
    "</select></label>\n\
     <label>Show <input id=\"filter\" size=\"24\" placeholder=\"Vote node:n1 -Append\" \
     aria-describedby=\"filter-help\"></label>\n\
     <button type=\"button\" data-key=\"v\">Violation</button>\n\
     <button type=\"button\" data-key=\"x\">Next fault</button>\n\
     <button type=\"button\" data-key=\"-\" aria-label=\"Zoom out\">−</button>\n\
     <button type=\"button\" data-key=\"+\" aria-label=\"Zoom in\">+</button>\n\
     <button type=\"button\" data-key=\"f\">Whole run</button>\n</div>\n\
     <p id=\"note\"></p>\n\
     <div class=\"stage\"><div id=\"stage\" tabindex=\"0\" role=\"group\" \
     aria-label=\"Space–time diagram. Its keys are listed below.\"><canvas id=\"canvas\"></canvas></div>\n\
     <div id=\"detail\" role=\"region\" aria-live=\"polite\" aria-label=\"Chosen event\" tabindex=\"0\">\
     </div></div>\n\
     <details><summary>Keys, signs and the filter</summary>\n\
     <p><kbd>n</kbd> <kbd>p</kbd> next and previous event of the node, <kbd>↑</kbd> <kbd>↓</kbd> other node, \
     <kbd>[</kbd> cause, <kbd>]</kbd> first consequence, <kbd>c</kbd> only causes and consequences, \
     <kbd>←</kbd> <kbd>→</kbd> move, <kbd>+</kbd> <kbd>−</kbd> zoom, <kbd>f</kbd> whole run, \
     <kbd>v</kbd> violation, <kbd>x</kbd> next fault.</p>\n\
     <p>Lines are messages; a dashed one that ends in × was lost. Thick lines are leaders, with their term; \
     gaps are nodes that are down. Triangles are requests and answers, hatched bands are faults, and \
     rings are the events that a checker used.</p>\n\
     <p id=\"filter-help\">The filter takes words of messages, <code>node:n1</code> and <code>lost</code>; \
     <code>-</code> before one leaves it out.</p></details>\n\
     <details id=\"events\"><summary>Events in view as a table</summary>\n\
     <div class=\"wide\" tabindex=\"0\" role=\"region\" aria-label=\"Events in view\"><table>\
     <thead><tr><th scope=\"col\">time (s)</th><th scope=\"col\">event</th>\
     <th scope=\"col\">what</th></tr></thead><tbody id=\"rows\"></tbody></table></div></details>\n</div>\n",
];

/// The data of a chart as a table that can be opened.
fn table(data: &str, name: &str, file: &std::path::Path) -> String {
    let mut reader = csv::ReaderBuilder::new().has_headers(false).from_reader(data.as_bytes());
    let rows: Vec<csv::StringRecord> = reader.records().filter_map(Result::ok).collect();
    let Some((header, rows)) = rows.split_first() else { return String::new() };
    let cells = |row: &csv::StringRecord, tag: &str| -> String {
        let cell = |cell: &str| format!("<{tag}>{}</{}>", escaped(plain_text(cell)), &tag[..2]);
        row.iter().map(cell).collect()
    };
    let mut text = format!(
        "<details><summary>Data, {} rows</summary>\n<div class=\"wide\" tabindex=\"0\" role=\"region\" \
         aria-label=\"Data of {name}\"><table>\n<thead><tr>{}</tr></thead>\n<tbody>\n",
        rows.len(),
        cells(header, "th scope=\"col\"")
    );
    for row in rows.iter().take(MOST_ROWS) {
        _ = writeln!(text, "<tr>{}</tr>", cells(row, "td"));
    }
    text.push_str("</tbody></table></div>\n");
    if rows.len() > MOST_ROWS {
        let file = file.file_name().unwrap_or_default().to_string_lossy();
        _ = writeln!(
            text,
            "<p>The first {MOST_ROWS} of {} rows; figures/{} has all.</p>",
            rows.len(),
            escaped(&file)
        );
    }
    text.push_str("</details>\n");
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_are_written_in_base_64_as_the_standard_has_it() {
        let words = ["", "f", "fo", "foo", "foob", "fooba", "foobar"];
        let written = words.map(|word| base64(word.as_bytes()));
        assert_eq!(written, ["", "Zg==", "Zm8=", "Zm9v", "Zm9vYg==", "Zm9vYmE=", "Zm9vYmFy"]);
    }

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
