//! The verdict in words: each class of properties, the fault model, and where passes turn into failures.

use sim_core::outcome::Verdict;

use crate::base::numbers::in_runs;
use crate::base::terminal::plural;
use crate::findings::classes::{Classes, Standing};
use crate::findings::sweep::{Findings, least_pass_rate};

/// The most configurations that are named on each side of a boundary, if several settings differ.
const NAMED: usize = 2;

/// `safety and liveness held`, or `liveness violated in 3 of 10 runs, outside the fault model`. The runs are counted
/// only `with_counts`.
pub(super) fn guarantees(findings: &Findings<'_>, with_counts: bool) -> String {
    let Classes { safety, liveness, runs, outside, .. } = findings.classes;
    let (mut violated, mut held, mut open) = (Vec::new(), Vec::new(), Vec::new());
    for (class, standing) in [("safety", safety), ("liveness", liveness)] {
        match standing {
            Standing::NotGuaranteed => {}
            Standing::Pass => held.push(class),
            Standing::Fail(count) => {
                let runs = if with_counts { in_runs(count, runs) } else { String::new() };
                violated.push(format!("{class} violated{runs}"));
            }
            Standing::Undecided(property, checked) => open.push(format!(
                "{class} undecided ({property} was checked in {checked} of {runs} run{})",
                plural(runs)
            )),
        }
    }
    let model = match outside {
        (0, _) if findings.stalled_by_overload().is_some() => ", under overload".to_owned(),
        (0, _) if violated.is_empty() => String::new(),
        (0, _) => ", within the fault model".to_owned(),
        (outside, all) if outside == all => ", outside the fault model".to_owned(),
        (outside, _) => format!(", {outside} of them outside the fault model"),
    };
    if !violated.is_empty() {
        // That the other class held matters only if it is safety.
        let safe = if with_counts && safety == Standing::Pass { "; safety held" } else { "" };
        return format!("{}{model}{safe}", violated.join(", "));
    }
    let mut clauses = match &held[..] {
        [] if open.is_empty() => vec!["nothing is guaranteed".to_owned()],
        [] => Vec::new(),
        held => {
            let runs = match runs - findings.count(Verdict::Inconclusive) {
                checked if checked == runs => in_runs(runs, runs),
                checked if checked + super::answer::vacuous(findings) == runs => {
                    format!(
                        " in the {checked} of {runs} runs that were checked (the others had no request, or a fault without effect)"
                    )
                }
                checked => format!(" in the {checked} of {runs} runs that were checked"),
            };
            vec![format!("{} held{runs}{model}", held.join(" and "))]
        }
    };
    clauses.append(&mut open);
    clauses.join("; ")
}

/// What so many runs without a failure say of other seeds.
pub(super) fn bound(runs: u64, each: &str) -> String {
    if runs < 2 {
        return format!("0 of {runs} failed{each}, too few to tell how often");
    }
    format!("0 of {runs} failed{each}; below {} % with 95 % confidence", unseen_percent(runs))
}

/// What so many independent runs within a limit say of further `cases`, such as failures.
pub(crate) fn exceeded(trials: u64, cases: &str) -> String {
    match trials {
        0 | 1 => "One run cannot tell how often a limit is exceeded.".to_owned(),
        _ => format!(
            "Exceeded in fewer than {} % of {cases}, with 95 % confidence.",
            unseen_percent(trials)
        ),
    }
}

/// In how many per cent of all runs something may happen that did not in so many, rounded up to two digits.
pub(crate) fn unseen_percent(runs: u64) -> f64 {
    let most = (1.0 - least_pass_rate(runs)) * 100.0;
    let scale = libm::pow(10.0, 1.0 - libm::log10(most).floor());
    (most * scale).ceil() / scale
}

/// `at 4 to 6 nodes, not at 7`, if some configurations have failed runs and all runs of others pass.
pub(super) fn boundary(findings: &Findings<'_>) -> Option<String> {
    let points = || 0..findings.aggregates.len();
    let count = |at: usize, verdict| findings.aggregates[at].count(verdict);
    let failed: Vec<usize> = points()
        .filter(|at| count(*at, Verdict::Unsafe) + count(*at, Verdict::Stalled) > 0)
        .collect();
    let passed: Vec<usize> =
        points().filter(|at| count(*at, Verdict::Pass) == findings.aggregates[*at].runs).collect();
    if failed.is_empty() || passed.is_empty() {
        return None;
    }
    let counted = || format!("in {} of {} configurations", failed.len(), points().len());
    if points().len() > crate::findings::table::ROWS {
        return Some(counted());
    }
    let labels: Vec<String> = points().map(|at| findings.labels.get(at)).collect();
    let key = labels[0].split_once('=').map_or("", |(key, _)| key);
    let value = |at: &usize| {
        labels[*at].strip_prefix(key)?.strip_prefix('=').filter(|it| !it.contains(' '))
    };
    if let Some(values) = points().map(|at| value(&at)).collect::<Option<Vec<&str>>>() {
        let span = |run: &[usize]| match run {
            [first, _, .., last] if values[*first].starts_with(|c: char| c.is_ascii_digit()) => {
                format!("{} to {}", values[*first], values[*last])
            }
            run => run.iter().map(|at| values[*at]).collect::<Vec<_>>().join(", "),
        };
        let [failed, passed] = [&failed, &passed].map(|all| {
            all.chunk_by(|one, next| one + 1 == *next).map(span).collect::<Vec<_>>().join(", ")
        });
        return Some(match key {
            "nodes" => format!("at {failed} nodes, not at {passed}"),
            key => format!("at {key}={failed}, not at {passed}"),
        });
    }
    let named =
        |all: &[usize]| all.iter().map(|at| labels[*at].as_str()).collect::<Vec<_>>().join(" and ");
    let are_few = failed.len().max(passed.len()) <= NAMED;
    Some(if are_few {
        format!("for {}, not for {}", named(&failed), named(&passed))
    } else {
        counted()
    })
}
