//! Coverage of marks (rare protocol states) in the summary of a sweep.

use std::collections::BTreeMap;

use records::aggregate::{Aggregate, Reached};
use serde_json::{Value as Json, json};

use crate::base::lists::grouped;

/// The most points of which the summary tells one by one; of more it tells what none reached.
const SHOWN: usize = 12;

/// The marks that no run of some points reached, and of a sweep of one point how many runs reached
/// the others, and how often.
pub(crate) fn lines(folds: &[Aggregate]) -> Vec<String> {
    if folds.len() > SHOWN {
        return of_all(folds).into_iter().collect();
    }
    // Points alike in this are told of together.
    let never = grouped((0..folds.len()).filter_map(|at| Some((at, missed(&folds[at])?))));
    let line = |(points, missed): &(Vec<usize>, String)| {
        let points = spans(points);
        format!("  ! {points}: {missed}")
    };
    let mut lines: Vec<String> = never.iter().map(line).collect();
    if let [aggregate] = folds {
        lines.extend(reached(aggregate));
    }
    lines
}

/// The marks that no run of any point reached, where each is a mark of some.
fn of_all(folds: &[Aggregate]) -> Option<String> {
    let mut reached: BTreeMap<&str, u64> = BTreeMap::new();
    for (mark, it) in folds.iter().flat_map(|aggregate| &aggregate.marks) {
        *reached.entry(mark).or_default() += it.runs;
    }
    let never = reached.into_iter().filter(|(_, runs)| *runs == 0);
    let never: Vec<&str> = never.map(|(mark, _)| mark).collect();
    let (points, runs) = (folds.len(), folds.iter().map(|aggregate| aggregate.runs).sum::<u64>());
    let marks = never.join(", ");
    (!never.is_empty())
        .then(|| format!("  ! coverage marks not hit in {runs} runs of {points} points: {marks}"))
}

/// The marks that no run of a point reached, if there are any.
fn missed(aggregate: &Aggregate) -> Option<String> {
    let never = aggregate.marks.iter().filter(|(_, it)| it.runs == 0);
    let never: Vec<&str> = never.map(|(name, _)| *name).collect();
    let runs = aggregate.runs;
    (!never.is_empty())
        .then(|| format!("coverage marks not hit in {runs} runs: {}", never.join(", ")))
}

fn reached(aggregate: &Aggregate) -> Option<String> {
    let reached = aggregate.marks.iter().filter(|(_, it)| it.runs > 0);
    let reached: Vec<String> = reached
        .map(|(name, Reached { runs, times, .. })| match times == runs {
            true => format!("{name} {runs}"),
            false => format!("{name} {runs} ({times} times)"),
        })
        .collect();
    let line = format!(
        "    p0: marks reached, by number of runs (of {}): {}",
        aggregate.runs,
        reached.join(", ")
    );
    (!reached.is_empty()).then_some(line)
}

/// Points by number, neighbours together: `p0, p2–p4`.
fn spans(points: &[usize]) -> String {
    let span = |run: &[usize]| match run {
        [first, .., last] => format!("p{first}–p{last}"),
        [alone] => format!("p{alone}"),
        [] => String::new(),
    };
    let runs = points.chunk_by(|one, next| one + 1 == *next);
    runs.map(span).collect::<Vec<_>>().join(", ")
}

/// How many runs of a point reached each mark, and how often.
pub(crate) fn json(aggregate: &Aggregate) -> Json {
    let counts = aggregate.marks.iter().map(|(name, Reached { runs, times, .. })| {
        ((*name).to_owned(), json!({ "runs": runs, "times": times }))
    });
    Json::Object(counts.collect())
}

#[cfg(test)]
mod tests {
    use sim_core::setup::Setup;
    use sim_core::time::Duration;

    use super::*;

    fn aggregate(marks: &[(&'static str, u64, u64)]) -> Aggregate {
        let mut aggregate = Aggregate::new(&Setup::new(3, Duration::from_secs(1)), &[], []);
        aggregate.runs = 9;
        let marks = marks.iter();
        aggregate.marks.extend(
            marks.map(|(name, runs, times)| {
                (*name, Reached { runs: *runs, times: *times, open: 0 })
            }),
        );
        aggregate
    }

    #[test]
    fn what_was_never_reached_is_told_apart_from_what_was() {
        let one = aggregate(&[("split_vote", 0, 0), ("stale", 9, 9), ("tie", 3, 5)]);
        let expected = [
            "  ! p0: coverage marks not hit in 9 runs: split_vote",
            "    p0: marks reached, by number of runs (of 9): stale 9, tie 3 (5 times)",
        ];
        assert_eq!(lines(std::slice::from_ref(&one)), expected);
        let expected = json!({
            "split_vote": { "runs": 0, "times": 0 }, "stale": { "runs": 9, "times": 9 },
            "tie": { "runs": 3, "times": 5 },
        });
        assert_eq!(json(&one), expected);
    }

    #[test]
    fn points_of_which_the_same_is_missing_are_told_of_together() {
        let [all, tie, none] = [
            aggregate(&[("tie", 1, 1)]),
            aggregate(&[("tie", 0, 0), ("late", 2, 2)]),
            aggregate(&[]),
        ];
        let folds = [&tie, &all, &tie, &tie, &none, &tie, &tie].map(Aggregate::clone);
        assert_eq!(lines(&folds), ["  ! p0, p2–p3, p5–p6: coverage marks not hit in 9 runs: tie"]);
    }

    #[test]
    fn of_many_points_what_none_of_them_reached_is_told() {
        let mut folds = vec![aggregate(&[("late", 0, 0), ("tie", 0, 0)]); SHOWN];
        folds.push(aggregate(&[("late", 0, 0), ("tie", 1, 1)]));
        assert_eq!(lines(&folds), ["  ! coverage marks not hit in 117 runs of 13 points: late"]);
        folds.push(aggregate(&[("late", 1, 1)]));
        assert_eq!(lines(&folds), [""; 0]);
    }
}
