//! The Condorcet Election Format (<https://github.com/CondorcetVote/CondorcetElectionFormat>).

use super::{Election, Options, abif};
use crate::formats::input::{Format, Input};
use crate::formats::sheet::Wrong;

pub(super) const FORMAT: Format<Election, Options> =
    Format { name: "the Condorcet Election Format", recognises, read };

fn recognises(input: &Input<'_>) -> bool {
    let is_vote = |line: &str| line.contains('>') && !line.contains([',', ';', '\t', '<']);
    !input.opening().any(abif::is_ballot)
        && (input.opening().any(|it| it.starts_with("#/")) || is_vote(input.first()))
}

/// A vote without the number that follows a mark, and that number.
fn factor(at: usize, vote: &str, mark: char) -> Result<(&str, usize), Wrong> {
    let Some((vote, number)) = vote.rsplit_once(mark) else { return Ok((vote, 1)) };
    let wrong = |_| {
        (at, format!("`{}` after `{mark}` is no whole number; write A > B ^7 * 8", number.trim()))
    };
    Ok((vote, number.trim().parse().map_err(wrong)?))
}

fn read(input: &Input<'_>, _: &Options) -> Result<Election, Wrong> {
    let (mut election, mut has_weights, mut unused) = (Election::default(), false, Vec::new());
    for (at, line) in super::lines(input)? {
        let Some((name, value)) = line.strip_prefix("#/").and_then(|it| it.split_once(':')) else {
            continue;
        };
        let truth = || {
            value
                .trim()
                .to_lowercase()
                .parse()
                .map_err(|_| (at, format!("`{name}` must be true or false")))
        };
        match name.trim().to_lowercase().as_str() {
            "candidates" => {
                let mut names = value.split(';').map(str::trim).filter(|it| !it.is_empty());
                names.try_for_each(|name| election.option(at, name).map(drop))?;
            }
            "weight allowed" => has_weights = truth()?,
            "implicit ranking" if truth()? => {}
            "implicit ranking" => input.note(
                at,
                "`Implicit Ranking: false` holds only with protocol.unranked = \"absent\"",
            ),
            "number of seats" if value.trim() == "1" => {}
            _ => unused.push(name),
        }
    }
    input.unused("parameters", unused);
    let (is_closed, mut ballots) = (!election.options.is_empty(), Vec::new());
    for (at, line) in input.lines().filter(|(_, line)| !line.starts_with('#')) {
        let vote = line.split('#').next().and_then(|it| it.rsplit("||").next()).unwrap_or_default();
        let (vote, count) = factor(at, vote, '*')?;
        let (vote, weight) = factor(at, vote, '^')?;
        if weight != 1 && !has_weights {
            input.note(at, "a weight is not used without `#/Weight Allowed: true`");
        }
        let mut groups = Vec::new();
        for rank in
            vote.split('>').filter(|_| !["/EMPTY/", "/EMPTY_RANKING/"].contains(&vote.trim()))
        {
            let mut group = Vec::new();
            for name in rank.split('=').map(str::trim) {
                if name.is_empty() || name.contains(['<', '/', ';', ',']) {
                    return Err((at, format!("`{}` is no ranking such as A > B = C", vote.trim())));
                } else if is_closed && !election.options.iter().any(|it| it == name) {
                    input.note(at, "a name that is not among the candidates is left out");
                } else {
                    group.push(election.option(at, name)?);
                }
            }
            groups.extend((!group.is_empty()).then_some(group));
        }
        ballots.push((at, count.saturating_mul(if has_weights { weight } else { 1 }), groups));
    }
    ballots.iter().try_for_each(|(at, count, groups)| election.rank(*at, *count, groups))?;
    Ok(election)
}
