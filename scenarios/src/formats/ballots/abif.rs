//! ABIF.

use crate::base::diagnostic::clean;
use crate::formats::input::{Format, Input};
use crate::formats::sheet::Wrong;

use super::{Election, Options, counted};

pub(super) const FORMAT: Format<Election, Options> = Format { name: "ABIF", recognises, read };

/// A row of a table can begin with a time of day, and so like a ballot.
fn recognises(input: &Input<'_>) -> bool {
    let is_time = |line: &str| {
        line.split_once(':')
            .is_some_and(|it| it.1.get(..2).is_some_and(|it| it.parse::<u8>().is_ok()))
    };
    input
        .opening()
        .enumerate()
        .any(|(at, line)| is_ballot(line) && (at == 0 || !is_time(line) || line.contains('>')))
}

/// Whether a line begins with a number of ballots and a colon.
pub(super) fn is_ballot(line: &str) -> bool {
    line.split_once(':').is_some_and(|(count, _)| count.trim().parse::<usize>().is_ok())
}

/// Reads the ballots.
fn read(input: &Input<'_>, _: &Options) -> Result<Election, Wrong> {
    let lines = super::lines(input)?;
    let others = lines
        .iter()
        .filter(|(_, line)| !line.starts_with(|c: char| c.is_ascii_digit() || "={#".contains(c)));
    others.for_each(|(at, _)| input.note(*at, "a line without a number of ballots is left out"));
    let (mut election, mut ids) = (Election::default(), Vec::<String>::new());
    let is_ballot = |line: &str| line.starts_with(|first: char| first.is_ascii_digit());
    for (at, line) in lines.iter().filter(|(_, line)| line.starts_with('=')) {
        let (id, name) = line[1..].split_once(':').ok_or((*at, "a name needs a `:`".to_owned()))?;
        ids.push(plain(id).to_owned());
        election.options.push(plain(name).to_owned());
    }
    let mut ballots = Vec::new();
    for (at, line) in lines.iter().filter(|(_, line)| is_ballot(line)) {
        let (count, rest) = counted(*at, line)?;
        let rest = rest.split(" #").next().unwrap_or_default();
        let (mut groups, mut scores) = (Vec::new(), Vec::new());
        for group in rest.split('>') {
            let mut options = Vec::new();
            for word in group.split(['=', ',']).map(str::trim).filter(|word| !word.is_empty()) {
                let (id, score) =
                    word.split_once('/').map_or((word, None), |(id, it)| (id, Some(it)));
                let id = plain(id);
                let option = ids.iter().position(|known| known == id).unwrap_or_else(|| {
                    ids.push(id.to_owned());
                    election.options.push(id.to_owned());
                    ids.len() - 1
                });
                election.has_room(*at)?;
                options.push(option);
                if let Some(score) = score {
                    let number = score.trim().parse().ok().filter(|score| *score <= 100);
                    let number = number.ok_or_else(|| {
                        (*at, format!("`{}` is no score up to 100", clean(score)))
                    })?;
                    scores.push((option, number));
                }
            }
            groups.push(options);
        }
        ballots.push((*at, count, groups, scores));
    }
    for (at, count, groups, scores) in ballots {
        if scores.is_empty() {
            election.rank(at, count, &groups)?;
            continue;
        }
        if scores.len() < groups.iter().map(Vec::len).sum() {
            return Err((at, "some options have a score and some have none".into()));
        }
        let mut row = vec![0; election.options.len()];
        scores.into_iter().for_each(|(option, score)| row[option] = score);
        election.add(at, count, row)?;
    }
    Ok(election)
}

/// A name without brackets and quotes.
fn plain(name: &str) -> &str {
    name.trim().trim_matches(['[', ']', '"']).trim()
}
