//! Tables in Markdown, rewritten as text with `|` between the cells.

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

/// The most tables of one file that are read.
const MOST_TABLES: usize = 100;

/// Each table of a text. Its rows keep their line numbers: an empty row stands for each other line above them.
pub(crate) fn tables(text: &str) -> Vec<String> {
    // Most files are no Markdown, and may be long. Below its names, a table has a line such as `|---|:-:|`.
    let is_rule =
        |line: &str| line.contains('|') && line.chars().all(|letter| "|-:> \t".contains(letter));
    if !text.contains('|') || !text.lines().any(is_rule) {
        return Vec::new();
    }

    let (mut tables, mut table, mut cells) = (Vec::new(), String::new(), Vec::new());
    for (event, place) in Parser::new_ext(text, Options::ENABLE_TABLES).into_offset_iter() {
        match event {
            Event::Start(Tag::Table(_)) if tables.len() == MOST_TABLES => break,
            Event::Start(Tag::Table(_)) => {
                table = "|\n".repeat(text[..place.start].matches('\n').count());
            }
            // A name such as `a*b*c` stays as it is written, so only the emphasis of a whole cell is removed.
            Event::Start(Tag::TableCell) => cells.push(text[place].trim().trim_matches(['*', '`'])),
            Event::End(TagEnd::TableHead) => {
                table += &(std::mem::take(&mut cells).join("|") + "\n|\n");
            }
            Event::End(TagEnd::TableRow) => table += &(std::mem::take(&mut cells).join("|") + "\n"),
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
