//! Breaks text into lines.

/// How many columns a text takes: its characters, without those that only colour it.
pub(crate) fn columns(text: &str) -> usize {
    let mut parts = text.split('\u{1b}');
    let plain = parts.next().unwrap_or_default().chars().count();
    let coloured = parts.map(|part| part.split_once('m').map_or(part, |(_, rest)| rest));
    plain + coloured.map(|part| part.chars().count()).sum::<usize>()
}

/// A text in lines of at most `width` columns, broken between words; all lines but the first begin
/// with `indent`. A word that is longer has a line of its own.
#[cfg_attr(not(feature = "command-line"), allow(unreachable_pub, reason = "`terminal` exports it"))]
pub(crate) fn wrapped(text: &str, indent: &str, width: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    let margin = text.len() - text.trim_start().len();
    let mut line = text[..margin].to_owned();
    let mut is_empty = true;
    let mut words = text[margin..].split(' ').peekable();
    while let Some(word) = words.next() {
        // A unit stays with its number.
        let is_unit = |next: &&&str| {
            ["s", "ms", "µs", "%"].contains(&next.trim_end_matches([',', '.', ';', ':', ')']))
        };
        let unit = words.peek().filter(is_unit).map_or(0, |unit| 1 + columns(unit));
        if !is_empty && columns(&line) + 1 + columns(word) + unit > width {
            lines.push(std::mem::replace(&mut line, indent.to_owned()));
            is_empty = true;
        }
        if !is_empty {
            line.push(' ');
        }
        line.push_str(word);
        is_empty = false;
    }
    lines.push(line);
    lines
}
