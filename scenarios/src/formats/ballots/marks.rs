//! Paper ballots: marks for options at ranks, as voters made them, in one of several contests.

use super::{Election, Options};
use crate::formats::input::{Input, listed};
use crate::formats::sheet::Wrong;

/// What counting programs write for a rank without a mark.
const NO_MARK: [&str; 3] = ["", "skipped", "undervote"];

/// Equal ballots.
pub(super) struct Marked<'a> {
    pub(super) line: usize,
    pub(super) count: usize,
    /// Ranks with the names that are marked there.
    pub(super) marks: Vec<(usize, &'a str)>,
}

/// The place of the contest that is meant, among those of a file.
pub(super) fn contest(
    names: &[&str],
    input: &Input<'_>,
    options: &Options,
) -> Result<usize, Wrong> {
    let wanted = options.contest.as_deref().unwrap_or_default().to_lowercase();
    let fitting: Vec<usize> =
        (0..names.len()).filter(|at| names[*at].to_lowercase().contains(&wanted)).collect();
    let exact = fitting.iter().find(|at| names[**at].to_lowercase() == wanted);
    let Some(&chosen) = exact.or(fitting.first().filter(|_| fitting.len() == 1)) else {
        return Err((
            0,
            match listed(names).as_str() {
                "" => "no contest is named here".to_owned(),
                all => format!(
                    "the contests are {all}; name one with ballots = {{ file = \"…\", contest = \"…\" }}"
                ),
            },
        ));
    };
    input.unused("contests", names.iter().filter(|it| **it != names[chosen]));
    Ok(chosen)
}

/// What two spellings of one name share: they may differ in case, spaces, full stops and the width of letters.
fn plain(name: &str) -> String {
    let narrow = |c: char| {
        if ('！'..='～').contains(&c) { char::from((u32::from(c) - 0xfee0) as u8) } else { c }
    };
    let letters =
        name.trim_end_matches('.').chars().filter(|c| !c.is_whitespace() && *c != '\u{200b}');
    letters.map(narrow).flat_map(char::to_lowercase).collect()
}

/// The election of these ballots. An option counts at its best rank, and a rank with two options is passed over.
pub(super) fn election(
    ballots: Vec<Marked<'_>>,
    input: &Input<'_>,
    options: &Options,
) -> Result<Election, Wrong> {
    let (mut election, mut ranked) = (Election::default(), Vec::new());
    let mut known = std::collections::BTreeMap::new();
    for Marked { line, count, mut marks } in ballots {
        marks.retain(|(_, name)| !NO_MARK.iter().any(|it| it.eq_ignore_ascii_case(name)));
        marks.sort_by_key(|(rank, _)| *rank);
        marks.dedup();
        let mut groups: Vec<Vec<usize>> = Vec::new();
        for rank in marks.chunk_by(|one, other| one.0 == other.0) {
            let name = plain(rank[0].1);
            if rank.len() > 1 || name == "overvote" {
                if options.overvote_exhausts {
                    break;
                }
                input.note(
                    line,
                    "an overvote is passed over; overvote_exhausts = true ends the ballot there",
                );
                continue;
            }
            let option =
                known.get(&name).copied().map_or_else(|| election.option(line, rank[0].1), Ok)?;
            known.insert(name, option);
            groups.extend((!groups.contains(&vec![option])).then(|| vec![option]));
        }
        ranked.push((line, count, groups));
    }
    ranked.iter().try_for_each(|(line, count, groups)| election.rank(*line, *count, groups))?;
    Ok(election)
}
