//! The figures that the user's limits are about, at each point.

use records::aggregate::Aggregate;

use super::estimate::interval;
use super::evaluate::{Answer, ClaimResult};
use super::sweep::Findings;
use crate::load::expect::Claim;

/// One limit that applies to all points.
#[derive(Clone)]
pub(crate) struct Limited {
    pub(crate) claim: Claim,
    /// Whether it is a limit on `outage`, and so on the longest of several metrics.
    pub(crate) has_parts: bool,
    /// What was found at each point, with the confidence interval of its value.
    pub(crate) points: Vec<(ClaimResult, Option<[f64; 2]>)>,
}

/// The worst that was found at a point so far, and its metric.
type Worst<'a> = Option<(&'a ClaimResult, &'static str)>;

/// None for a built-in scenario, whose limits only guard its results.
pub(crate) fn of(findings: &Findings<'_>) -> Vec<Limited> {
    let (plan, mut all) = (findings.plan, Vec::new());
    if !plan.points.iter().all(|point| point.derived.written.iter().any(|key| key == "expect")) {
        return all;
    }

    // Each limit, with what was found at the points so far.
    let mut limits: Vec<(&Claim, bool, Vec<Worst<'_>>)> = Vec::new();
    for (index, evaluations) in findings.evaluations.iter().enumerate() {
        for (place, evaluation) in evaluations.iter().enumerate() {
            let expectation = &evaluation.expectation;
            let Claim::Metric { metric, min, max, .. } = expectation.claim else { continue };
            if min.or(max).is_none() {
                continue;
            }

            // The parts of `outage` follow its first, and are one figure.
            let mut earlier = evaluations[..place].iter().map(|it| &it.expectation);
            let first = earlier.find(|it| it.is_part_with(expectation));
            let claim = &first.unwrap_or(expectation).claim;
            let known =
                limits.iter().position(|(known, ..)| *known == claim).unwrap_or(limits.len());
            if known == limits.len() {
                limits.push((claim, false, vec![None; plan.points.len()]));
            }
            limits[known].1 |= first.is_some();

            for (point, found) in expectation.points.iter().zip(&findings.details[index][place]) {
                let own = &mut limits[known].2[plan.range(index).start + point];
                if own.is_none_or(|(other, _)| severity(found) > severity(other)) {
                    *own = Some((found, metric.name));
                }
            }
        }
    }

    for (claim, has_parts, found) in limits {
        let Claim::Metric { stat, .. } = *claim else { unreachable!("only limits were kept") };
        let with_interval = |(found, aggregate): (Worst<'_>, &Aggregate)| {
            let (found, metric) = found?;
            let ends =
                aggregate.samples.get(metric).and_then(|sample| interval(metric, stat, sample));
            Some((found.clone(), ends.filter(|[least, most]| least < most)))
        };
        let points: Option<Vec<_>> =
            found.into_iter().zip(findings.aggregates).map(with_interval).collect();
        all.extend(points.map(|points| Limited { claim: claim.clone(), has_parts, points }));
    }
    all
}

/// A miss without a value, such as a service that never recovers, is worse than any value.
fn severity(found: &ClaimResult) -> (bool, bool, f64) {
    let is_missed = matches!(found.answer, Answer::Broken(_));
    (is_missed, found.answer == Answer::Open, found.value.unwrap_or(f64::INFINITY))
}
