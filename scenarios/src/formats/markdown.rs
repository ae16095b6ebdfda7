//! Tables in Markdown, rewritten as text with `|` between the cells.

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

/// The most tables of one file that are read.
const MOST_TABLES: usize = 100;

/// A row without its outer bars, and its cells without emphasis. The parser's own cells would lack those beyond the last
/// column, for which a table is refused.
fn plain(row: &str) -> String {
    let row = row.trim();
    let row = row.strip_prefix('|').unwrap_or(row);
    let cells = row.strip_suffix('|').unwrap_or(row).split('|');
    cells.map(|cell| cell.trim().trim_matches(['*', '`'])).collect::<Vec<_>>().join("|")
}

/// Each table of a text. Its rows keep their line numbers: an empty row stands for each other line above them.
pub(crate) fn tables(text: &str) -> Vec<String> {
    // Most files are no Markdown, and may be long. Below its names, a table has a line such as `|---|:-:|`.
    let is_rule =
        |line: &str| line.contains('|') && line.chars().all(|letter| "|-:> \t".contains(letter));
    if !text.contains('|') || !text.lines().any(is_rule) {
        return Vec::new();
    }

    let (mut tables, mut table) = (Vec::new(), String::new());
    for (event, place) in Parser::new_ext(text, Options::ENABLE_TABLES).into_offset_iter() {
        match event {
            Event::Start(Tag::Table(_)) if tables.len() == MOST_TABLES => break,
            Event::Start(Tag::Table(_)) => {
                table = "|\n".repeat(text[..place.start].matches('\n').count());
            }
            Event::Start(Tag::TableHead) => table += &(plain(&text[place]) + "\n|\n"),
            // Markdown takes a remark right below a table for a row.
            Event::Start(Tag::TableRow) if !text[place.clone()].contains('|') => table += "|\n",
            Event::Start(Tag::TableRow) => table += &(plain(&text[place]) + "\n"),
            Event::End(TagEnd::Table) => tables.push(std::mem::take(&mut table)),
            _ => {}
        }
    }
    tables
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use crate::formats::input::Input;

    #[test]
    fn a_cell_beyond_the_last_column_is_not_dropped() {
        let read = |rows: &str| {
            Input::new(&format!("| name | ms |\n|---|---|\n{rows}"))
                .sheet(|names, _| names.len() > 1)
        };
        assert!(read("| a | 1 | 5 |\n").is_err());
        assert!(
            read("| a | 1 |\nA remark\n")
                .is_ok_and(|sheet| sheet.is_some_and(|it| it.rows.len() == 1))
        );
    }

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn cells_and_lines_come_back(
            values in prop::collection::vec(0_u32..999, 1..9), bar in "\\|?", mark in "(\\*\\*|`)?", above in 0_usize..70,
        ) {
            let rows: String = values.iter().map(|it| format!("{bar} a b | {mark}{it}{mark} {bar}\n")).collect();
            let text = format!("{}{bar} name | ms {bar}\n{bar}---|--:{bar}\n{rows}\nMore, text\n", "Text.\n\n".repeat(above));
            let sheet = Input::new(&text).sheet(|names, _| names.get(1) == Some("ms")).expect("no error").expect("a table");
            let found: Vec<_> = sheet.rows.iter().map(|(line, row)| (*line, sheet.number(&row[1]))).collect();
            let expected: Vec<_> = (2 * above + 3..).zip(values.iter().map(|it| Some(f64::from(*it)))).collect();
            prop_assert_eq!(found, expected);
        }

        #[test]
        fn any_text_is_read_or_refused(text in "[a|*:\n 1é-]{0,60}") {
            let _ = Input::new(&text).sheet(|names, _| names.len() > 1);
        }
    }
}
