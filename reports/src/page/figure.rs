//! A chart on the page: its pictures for a screen and a phone, and its data.

use std::fmt::Write as _;
use std::fs;
use std::path::PathBuf;

use super::{escaped, packed};
use crate::cell::plain_text;
use crate::error::Error;
use crate::plot::themed;
use crate::render::{Figure, NARROW};

/// Rows of a chart's data that the page shows. It holds all of them to be saved.
const MOST_ROWS: usize = 200;

pub(super) fn html(figure: &Figure) -> Result<String, Error> {
    let read = |path: &PathBuf| {
        fs::read_to_string(path).map_err(|source| Error::Read { path: path.clone(), source })
    };
    let narrow = figure.svg.with_file_name(NARROW).join(figure.svg.file_name().unwrap_or_default());
    let paths = [&figure.svg].into_iter().chain(narrow.exists().then_some(&narrow));
    let svgs: Vec<String> = paths.map(read).collect::<Result<_, _>>()?;
    Ok(of_parts([&figure.name, &figure.title, figure.question], &svgs, &read(&figure.csv)?))
}

/// The same for a chart that has no files.
pub(super) fn of_parts([id, title, question]: [&str; 3], svgs: &[String], csv: &str) -> String {
    let mut pictures = String::new();
    for svg in svgs {
        let mut svg = themed(svg);
        // The page has the colours once for all charts.
        if let Some((from, to)) = svg.find("<style>").zip(svg.find("</style>\n")) {
            svg.replace_range(from..to + 9, "");
        }
        pictures.push_str(&svg);
    }
    // The picture has its own title.
    let question = match question {
        "" => String::new(),
        question => format!("<figcaption>{}</figcaption>\n", escaped(question)),
    };
    let name = escaped(title);
    format!(
        "<figure id=\"{}\">\n{question}<div class=\"chart\" tabindex=\"0\" role=\"group\" \
         aria-label=\"{name}\">\n{pictures}</div>\n{}</figure>\n",
        escaped(&format!("fig-{id}")),
        table(csv, &name)
    )
}

/// The name of a column in words.
fn heading(column: &str) -> String {
    let units = [
        ("_ms", " (ms)"),
        ("_pct", " (%)"),
        ("_per_s", " (per s)"),
        ("_ratio", ""),
        ("_count", ""),
    ];
    let unit = units.iter().find_map(|(ending, unit)| Some((column.strip_suffix(ending)?, *unit)));
    let (name, unit) = unit.unwrap_or((column, ""));
    let name =
        name.replace("ci_lo", "95 % from").replace("ci_hi", "95 % to").replace("point_id", "point");
    name.replace('_', " ") + unit
}

/// The data of a chart as a table that can be opened, and as a file that can be saved. A page is sent without its folder,
/// so a link to the file there would lead nowhere.
fn table(data: &str, name: &str) -> String {
    let mut reader = csv::ReaderBuilder::new().has_headers(false).from_reader(data.as_bytes());
    let rows: Vec<csv::StringRecord> = reader.records().filter_map(Result::ok).collect();
    let Some((header, rows @ [_, ..])) = rows.split_first() else { return String::new() };
    let cells = |row: &csv::StringRecord, tag: &str| -> String {
        let cell = |cell: &str| format!("<{tag}>{}</{}>", escaped(plain_text(cell)), &tag[..2]);
        row.iter().map(cell).collect()
    };
    let mut text = format!(
        "<details><summary>Data</summary>\n<div class=\"wide\" tabindex=\"0\" role=\"region\" \
         aria-label=\"Data of {name}\"><table>\n<thead><tr>{}</tr></thead>\n<tbody>\n",
        cells(&header.iter().map(heading).collect(), "th scope=\"col\"")
    );
    // The first rows alone would end before most of what the chart shows.
    let every = rows.len().div_ceil(MOST_ROWS);
    for row in rows.iter().step_by(every) {
        _ = writeln!(text, "<tr>{}</tr>", cells(row, "td"));
    }
    text.push_str("</tbody></table></div>\n");
    if every > 1 {
        let count = rows.len();
        _ = writeln!(text, "<p>One row in {every} is shown. “Save data” has all {count}.</p>");
    }
    _ = writeln!(
        text,
        "</details>\n<script type=\"application/octet-stream\" class=\"data\">{}</script>",
        packed(data)
    );
    text
}
