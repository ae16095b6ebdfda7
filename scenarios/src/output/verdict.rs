//! The verdict in words: each class of properties, the fault model, and where passes turn into failures.

use sim_core::outcome::Verdict;

use crate::findings::classes::{Classes, Standing};
use crate::findings::sweep::{Findings, least_pass_rate};
use crate::terminal::plural;

/// The most configurations that are named on each side of a boundary, if several settings differ.
const NAMED: usize = 2;

/// `PASS safety · FAIL liveness, violated in 3 of 10 runs`, a failure first.
pub(super) fn classes(Classes { safety, liveness, runs, .. }: &Classes) -> String {
    let of = format!("of {runs} run{}", plural(*runs));
    let mut both = [("safety", *safety), ("liveness", *liveness)];
    both.sort_by_key(|(_, standing)| !matches!(standing, Standing::Fail(_)));
    let words = both.into_iter().filter_map(|(class, standing)| match standing {
        Standing::NotGuaranteed => None,
        Standing::Pass => Some(format!("PASS {class}")),
        Standing::Fail(count) => Some(format!("FAIL {class}, violated in {count} {of}")),
        Standing::Undecided(property, checked) => {
            Some(format!("UNDECIDED {class}, {property} checked in {checked} {of}"))
        }
    });
    words.reduce(|one, next| format!("{one} · {next}")).unwrap_or_else(|| "PASS".to_owned())
}

/// The classes, and whether the runs stayed within the fault model.
pub(super) fn with_model(findings: &Findings<'_>) -> String {
    let model = match findings.classes.outside {
        (0, _) if findings.stalled_by_overload().is_some() => "overloaded".to_owned(),
        (0, _) => "within the fault model".to_owned(),
        (outside, all) if outside == all => "outside the fault model".to_owned(),
        (outside, all) => format!("{outside} of {all} outside the fault model"),
    };
    format!("{} · {model}", classes(&findings.classes))
}

/// What so many runs without a failure say of other seeds.
pub(super) fn bound(runs: u64, each: &str) -> String {
    if runs < 2 {
        return format!("0 of {runs} failed{each}, too few to tell how often");
    }
    let most = (1.0 - least_pass_rate(runs)) * 100.0;
    let scale = libm::pow(10.0, 1.0 - libm::log10(most).floor());
    format!(
        "0 of {runs} failed{each}; below {} % with 95 % confidence",
        (most * scale).ceil() / scale
    )
}

/// `at 4 to 6 nodes, PASS at 7`, if some configurations have failed runs and all runs of others pass.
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
    let counted = || {
        format!(
            "in {} of {} configurations, PASS in {}",
            failed.len(),
            points().len(),
            passed.len()
        )
    };
    if points().len() > super::screen::table::ROWS {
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
            "nodes" => format!("at {failed} nodes, PASS at {passed}"),
            key => format!("at {key}={failed}, PASS at {passed}"),
        });
    }
    let named =
        |all: &[usize]| all.iter().map(|at| labels[*at].as_str()).collect::<Vec<_>>().join(" and ");
    let are_few = failed.len().max(passed.len()) <= NAMED;
    Some(if are_few {
        format!("for {}, PASS for {}", named(&failed), named(&passed))
    } else {
        counted()
    })
}
