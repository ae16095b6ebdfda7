//! Text in Markdown as GitHub reads it (the GitHub Flavored Markdown specification, sections 4.5, 4.10 and 6.1).

use crate::base::diagnostic::clean;

/// Text that stays in its cell, and is no markup.
pub(crate) fn escaped(text: &str) -> String {
    let mut escaped = String::new();
    for letter in clean(text).chars() {
        match letter {
            '<' => escaped += "&lt;",
            '>' => escaped += "&gt;",
            '&' => escaped += "&amp;",
            '|' | '`' | '*' | '[' | ']' | '\\' | '_' | '~' | '#' | '$' => {
                escaped.extend(['\\', letter]);
            }
            letter => escaped.push(letter),
        }
    }
    escaped
}

/// The same at the start of a line, where a dash or a number can begin a list.
pub(crate) fn line(text: &str) -> String {
    let mut line = escaped(text.trim());
    let digits = line.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(0);
    let rest = &line[digits..];
    let is_item = digits > 0
        && rest.starts_with(['.', ')'])
        && rest[1..].chars().next().is_none_or(|it| it == ' ');
    if is_item || line.starts_with(['-', '+', '=']) {
        line.insert(digits, '\\');
    }
    line
}

/// A table with its header in the first row.
pub(crate) fn table(rows: &[Vec<String>]) -> String {
    let line = |row: &Vec<String>| {
        format!("| {} |", row.iter().map(|cell| escaped(cell)).collect::<Vec<_>>().join(" | "))
    };
    let mut lines: Vec<String> = rows.iter().map(line).collect();
    lines.insert(1, "|---".repeat(rows[0].len()) + "|");
    lines.join("\n")
}

/// A command, in a fence that is longer than any in it.
pub(crate) fn command(command: &str) -> String {
    fenced("sh", command)
}

/// The same for lines in any language.
pub(crate) fn fenced(language: &str, text: &str) -> String {
    let longest = text.split(|letter| letter != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat((longest + 1).max(3));
    let lines = Vec::from_iter(text.lines().map(|line| clean(&line.replace('\t', "    "))));
    format!("{fence}{language}\n{}\n{fence}", lines.join("\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_no_markup() {
        assert_eq!(escaped("<b>*a*</b> | [x](y) #1"), r"&lt;b&gt;\*a\*&lt;/b&gt; \| \[x\](y) \#1");
        assert_eq!(
            ["- a", "12. a", "1.5 s", "=="].map(line),
            [r"\- a", r"12\. a", "1.5 s", r"\=="]
        );
        assert_eq!(command("a '```'"), "````sh\na '```'\n````");
    }
}
