//! Panels of recorded agents in words: how they stand against one agent, and the table of the best ones.

use crate::diagnostic::{clean, clipped};
use crate::findings::columns::RIGHT;
use crate::findings::panels::{Gain, HeldOut, Standing, standings};
use crate::findings::sweep::Findings;
use crate::numbers::{amount, short};

/// The most panels that get a sentence.
const MOST: usize = 6;

/// A difference of shares in percentage points, with its sign.
fn points(share: f64) -> String {
    let size = short(share.abs() * 100.0);
    let sign = if size == "0" {
        ""
    } else if share > 0.0 {
        "+"
    } else {
        "-"
    };
    format!("{sign}{size}")
}

fn interval(gain: Gain) -> String {
    match gain.interval {
        [Some(lo), Some(hi)] => format!("{} to {}", points(lo), points(hi)),
        _ => "too few".to_owned(),
    }
}

/// A sentence for each panel.
pub(super) fn sentences(findings: &Findings<'_>) -> Vec<String> {
    let sentence = |(at, standing): (usize, Standing)| {
        let label = if findings.plan.points.len() > 1 {
            findings.labels.get(at)
        } else {
            "The panel".to_owned()
        };
        match standing {
            Standing::Open { right_of_decided: None, .. } => {
                format!("{label} decides no question.")
            }
            Standing::Open { decided, right_of_decided: Some(right) } => {
                format!(
                    "{label} decides {} of the questions, and is right in {} of those.",
                    amount(RIGHT, decided),
                    amount(RIGHT, right)
                )
            }
            Standing::Ranked { alone, gain } => {
                let rival =
                    alone.map_or_else(|| "its best agent".to_owned(), |at| findings.labels.get(at));
                let verdict = match gain.interval {
                    [Some(lo), _] if lo > 0.0 => "is right more often than",
                    [_, Some(hi)] if hi < 0.0 => "is right less often than",
                    _ => "does not differ significantly from",
                };
                let (share, interval) = (points(gain.share), interval(gain));
                format!(
                    "{label} {verdict} {rival} alone: {share} points (95 % interval {interval}, paired by question)."
                )
            }
        }
    };
    standings(findings).into_iter().take(MOST).map(sentence).collect()
}

/// The heading of the table of the best panels.
pub(crate) fn heading(held_out: &HeldOut) -> String {
    let HeldOut { chosen_on, scored_on, is_greedy, .. } = held_out;
    let how = if *is_greedy { " greedily" } else { "" };
    format!(
        "Best panel of each size by plurality, without faults: chosen{how} on {chosen_on} questions, scored on the other {scored_on}."
    )
}

/// That table, and the legend of its agents. They are numbered, since names of models are long.
pub(crate) fn rows(held_out: &HeldOut) -> (Vec<Vec<String>>, String) {
    let mut agents: Vec<&String> = Vec::new();
    let mut head = vec!["agents, in tie order", "right", "points gained (95 %)"];
    let first = held_out.panels.first();
    head.extend(first.and_then(|it| it.tokens).map(|_| "total tokens"));
    head.extend(first.and_then(|it| it.cost).map(|_| "total cost"));
    let mut rows = vec![head.into_iter().map(str::to_owned).collect::<Vec<_>>()];
    for panel in &held_out.panels {
        let mut numbers = Vec::new();
        for agent in &panel.agents {
            if !agents.contains(&agent) {
                agents.push(agent);
            }
            numbers.extend(
                agents.iter().position(|known| *known == agent).map(|at| (at + 1).to_string()),
            );
        }
        let right = format!(
            "{} ({})",
            panel.right,
            amount(RIGHT, panel.right as f64 / held_out.scored_on as f64)
        );
        let gain = match panel.gain {
            Some(gain) => format!("{} ({})", points(gain.share), interval(gain)),
            None if panel.agents.len() == 1 => "baseline".to_owned(),
            None => "too few".to_owned(),
        };
        rows.push(
            [numbers.join(" "), right, gain]
                .into_iter()
                .chain([panel.tokens, panel.cost].into_iter().flatten().map(short))
                .collect(),
        );
    }
    let legend = (1..)
        .zip(agents)
        .map(|(number, name): (usize, _)| format!("{number}={}", clipped(&clean(name), 60)));
    (rows, legend.collect::<Vec<_>>().join(", "))
}
