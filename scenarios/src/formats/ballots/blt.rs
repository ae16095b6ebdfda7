//! BLT files.

use crate::base::diagnostic::clean;
use crate::formats::input::Format;
use crate::formats::sheet::Wrong;

use super::{Election, Options};

pub(super) const FORMAT: Format<Election, Options> = Format {
    name: "BLT",
    recognises: |it| it.opening().find(|line| !line.starts_with('#')).is_some_and(is_head),
    read: |it, _| read(&super::lines(it)?),
};

/// Whether a line has the number of candidates and that of seats.
fn is_head(line: &str) -> bool {
    let numbers: Vec<_> = line.split_whitespace().map(str::parse::<usize>).collect();
    numbers.len() == 2 && numbers.iter().all(Result::is_ok)
}

/// Reads the ballots.
fn read(lines: &[(usize, &str)]) -> Result<Election, Wrong> {
    let lines = without_remarks(lines);
    let (first, rest) = lines.split_first().expect("the first line has the head");
    let end = rest.iter().position(|(_, line)| *line == "0");
    let end = end.ok_or((first.0, "the ballots do not end with a line `0`".to_owned()))?;
    let count: usize =
        first.1.split_whitespace().next().and_then(|it| it.parse().ok()).unwrap_or(0);
    let names =
        rest[end + 1..].iter().take(count).map(|(_, name)| name.trim_matches('"').to_owned());
    let mut election = Election { options: names.collect(), worth: Vec::new() };
    if election.options.len() < count {
        return Err((first.0, format!("there are {count} candidates, but fewer names")));
    }
    let mut withdrawn = Vec::new();
    for (at, line) in &rest[..end] {
        let wrong = || (*at, format!("`{}` is no ballot such as `3 2 1 0`", clean(line)));
        if let Some(numbers) = line.strip_prefix('-') {
            let out = numbers.split_whitespace().map(|it| it.trim_start_matches('-').parse());
            withdrawn.extend(out.collect::<Result<Vec<usize>, _>>().map_err(|_| wrong())?);
            continue;
        }
        let words = line.strip_suffix(" 0").ok_or_else(wrong)?;
        let mut words = words.split_whitespace();
        let count = words.next().and_then(|it| it.parse().ok()).ok_or_else(wrong)?;
        let option = |word: &str| word.parse::<usize>().ok().and_then(|it| it.checked_sub(1));
        let group = |word: &str| word.split('=').map(option).collect::<Option<Vec<usize>>>();
        let groups = words.map(group).collect::<Option<Vec<_>>>().ok_or_else(wrong)?;
        election.rank(*at, count, &groups)?;
    }
    withdrawn.sort_unstable();
    withdrawn.dedup();
    for option in withdrawn.iter().rev().filter_map(|it| it.checked_sub(1)) {
        if option < election.options.len() {
            election.withdraw(option);
        }
    }
    Ok(election)
}

/// The lines, without what follows a `#`.
fn without_remarks<'a>(lines: &[(usize, &'a str)]) -> Vec<(usize, &'a str)> {
    let lines = lines.iter().map(|(at, line)| match line.starts_with('"') {
        true => (*at, *line),
        false => (*at, line.split('#').next().unwrap_or_default().trim()),
    });
    lines.filter(|(_, line)| !line.is_empty()).collect()
}
