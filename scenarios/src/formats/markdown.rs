//! Tables in Markdown, rewritten as text with `|` between the cells.

/// The most tables of one file that are read.
const MOST_TABLES: usize = 100;

/// Whether a line is the one below the names of the columns, such as `|---|:-:|`.
fn is_rule(line: &str) -> bool {
    line.contains('|') && line.contains('-') && line.chars().all(|letter| "|-: \t".contains(letter))
}

/// A row without its outer bars, and its cells without emphasis.
fn plain(row: &str) -> String {
    let row = row.trim();
    let row = row.strip_prefix('|').unwrap_or(row);
    let cells = row.strip_suffix('|').unwrap_or(row).split('|');
    cells.map(|cell| cell.trim().trim_matches(['*', '`'])).collect::<Vec<_>>().join("|")
}

/// Each table of a text. Its rows keep their line numbers: an empty row stands for each other line above them.
pub(crate) fn tables(text: &str) -> impl Iterator<Item = String> {
    // Most files are no Markdown, and may be long.
    let lines: Vec<&str> = if text.contains('|') { text.lines().collect() } else { Vec::new() };
    let rules: Vec<usize> =
        (1..lines.len()).filter(|at| is_rule(lines[*at]) && lines[at - 1].contains('|')).collect();
    rules.into_iter().take(MOST_TABLES).map(move |rule| {
        let mut table = format!("{}{}\n|\n", "|\n".repeat(rule - 1), plain(lines[rule - 1]));
        for row in lines[rule + 1..].iter().take_while(|line| line.contains('|') && !is_rule(line))
        {
            table += &plain(row);
            table.push('\n');
        }
        table
    })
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
            let text = format!("{}{bar} name | ms {bar}\n{bar}---|--:{bar}\n{rows}\nMore, text\n", "Text.\n".repeat(above));
            let sheet = Input::new(&text).sheet(|names, _| names.get(1) == Some("ms")).expect("no error").expect("a table");
            let found: Vec<_> = sheet.rows.iter().map(|(line, row)| (*line, sheet.number(&row[1]))).collect();
            let expected: Vec<_> = (above + 3..).zip(values.iter().map(|it| Some(f64::from(*it)))).collect();
            prop_assert_eq!(found, expected);
        }

        #[test]
        fn any_text_is_read_or_refused(text in "[a|*:\n 1é-]{0,60}") {
            let _ = Input::new(&text).sheet(|names, _| names.len() > 1);
        }
    }
}
