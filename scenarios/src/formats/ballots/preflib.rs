//! PrefLib's files, of today and of before 2022.

use crate::base::diagnostic::clean;
use crate::formats::input::Format;
use crate::formats::sheet::Wrong;

use super::{Election, Options, counted};

pub(super) const FORMAT: Format<Election, Options> = Format {
    name: "PrefLib",
    recognises: |it| it.opening().any(|line| line.starts_with("# ALTERNATIVE NAME")),
    read: |it, _| read(&super::lines(it)?),
};

pub(super) const OLD_FORMAT: Format<Election, Options> = Format {
    name: "PrefLib before 2022",
    recognises: |it| is_old(&Vec::from_iter(it.lines().take(2))),
    read: |it, _| read_old(&super::lines(it)?),
};

/// Reads the ballots of today's files, whose remarks name the options.
fn read(lines: &[(usize, &str)]) -> Result<Election, Wrong> {
    let names = lines.iter().filter_map(|(_, line)| line.strip_prefix("# ALTERNATIVE NAME"));
    let names = names.filter_map(|rest| Some(rest.split_once(':')?.1.trim().to_owned()));
    let mut election = Election { options: names.collect(), worth: Vec::new() };
    for (at, line) in lines.iter().filter(|(_, line)| !line.starts_with('#')) {
        let (count, rest) = counted(*at, line)?;
        let (mut groups, mut is_open) = (Vec::new(), false);
        for part in rest.split(',').map(str::trim) {
            let number = part.trim_matches(['{', '}']).trim();
            if !is_open {
                groups.push(Vec::new());
            }
            if !number.is_empty() {
                let option = number.parse::<usize>().ok().and_then(|it| it.checked_sub(1));
                let option =
                    option.ok_or_else(|| (*at, format!("`{}` is no option", clean(part))))?;
                groups.last_mut().expect("it was begun").push(option);
            }
            is_open = (is_open || part.starts_with('{')) && !part.ends_with('}');
        }
        election.rank(*at, count, &groups)?;
    }
    Ok(election)
}

/// PrefLib's files before 2022 begin with the number of options, then have a line for each with its name,
/// then one with the numbers of voters, and then the ballots, each after its count.
fn is_old(lines: &[(usize, &str)]) -> bool {
    let count = lines.first().and_then(|(_, line)| line.parse::<usize>().ok());
    count.is_some() && lines.get(1).is_some_and(|(_, line)| line.starts_with("1,"))
}

/// Reads the ballots of such a file.
fn read_old(lines: &[(usize, &str)]) -> Result<Election, Wrong> {
    let count = lines[0].1.parse::<usize>().unwrap_or_default();
    let mut text = String::new();
    for (at, line) in lines.iter().skip(1).take(count) {
        let (number, name) =
            line.split_once(',').ok_or((*at, "an option has no name".to_owned()))?;
        text += &format!("# ALTERNATIVE NAME {number}: {name}\n");
    }
    let names = text.lines().map(|line| (1, line));
    let ballots: Vec<(usize, String)> = lines
        .iter()
        .skip(count.saturating_add(2))
        .map(|(at, line)| (*at, line.replacen(',', ": ", 1)))
        .collect();
    read(&names.chain(ballots.iter().map(|(at, line)| (*at, line.as_str()))).collect::<Vec<_>>())
}
