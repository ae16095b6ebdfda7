//! How many seeds an expectation needs at the least: with fewer, no outcome of the runs can make it come true.

use reports::stats::{ALIKE_NEEDED, Proportion, is_share, sample_enclosing, sample_needed};

use crate::load::expect::{Claim, Expectation, Share, Stat};

/// The most seeds that are looked at.
const MOST: u64 = 1 << 20;

/// The limits that so many seeds cannot decide, each with how many it needs.
pub(crate) fn undecidable(expectations: &[Expectation], seeds: u64) -> Vec<(&Expectation, u64)> {
    let needed = expectations.iter().map(|it| (it, needed(&it.claim)));
    needed.filter(|(_, needed)| *needed > seeds).collect()
}

/// The fewest runs of a point that can make a claim come true.
fn needed(claim: &Claim) -> u64 {
    match claim {
        Claim::Metric { metric, stat, min, max } => {
            let runs = match stat {
                Stat::P50 => of_quantile(0.5, [*min, *max]),
                Stat::P90 => of_quantile(0.9, [*min, *max]),
                Stat::P99 => of_quantile(0.99, [*min, *max]),
                // Its bounds decide sooner, depending on the limit.
                Stat::Mean if is_share(metric.name) => 1,
                Stat::Mean => ALIKE_NEEDED,
                Stat::Min | Stat::Max => 1,
            };
            runs as u64
        }
        Claim::Verdict { share: Share::Between(min, max), .. }
        | Claim::Reaches { min, max, .. } => of_share([*min, *max]),
        _ => 1,
    }
}

/// How many values it takes until the interval of a quantile has the ends that its limits ask for.
pub(super) fn of_quantile(q: f64, [min, max]: [Option<f64>; 2]) -> usize {
    let is_far = if q >= 0.5 { max.is_some() } else { min.is_some() };
    if is_far { sample_enclosing(q) } else { sample_needed(q) }
}

/// The same for the interval of a share, if the runs are as the limits want them.
fn of_share([min, max]: [Option<f64>; 2]) -> u64 {
    let (lowest, highest) = (min.unwrap_or(0.0), max.unwrap_or(1.0));
    // All or none is said of the runs that were made.
    let is_exact = (lowest <= 0.0 && highest <= 0.0) || (lowest >= 1.0 && highest >= 1.0);
    if is_exact || (lowest <= 0.0 && highest >= 1.0) {
        return 1;
    }
    let middle = match (min, max) {
        (None, _) => 0.0,
        (_, None) => 1.0,
        _ => f64::midpoint(lowest, highest),
    };
    let can_hold = |total: u64| {
        let hits = (middle * total as f64).round() as u64;
        let (lo, hi) = Proportion { hits, total }.ends();
        lo >= lowest && hi <= highest
    };
    let mut enough = 1;
    while !can_hold(enough) && enough < MOST {
        enough *= 2;
    }
    let (mut too_few, mut enough) = (enough / 2, enough);
    while enough - too_few > 1 {
        let between = u64::midpoint(too_few, enough);
        if can_hold(between) { enough = between } else { too_few = between }
    }
    enough
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::load::scenario::of_text;

    /// Each limit with one seed less than it needs, and with as many.
    #[test]
    fn a_limit_names_the_fewest_seeds_that_can_decide_it() {
        let text = |expected: &str| {
            format!(
                "horizon = \"5s\"\nprotocol = {{ kind = \"raft\", nodes = 3 }}\n[[expect]]\n{expected}\n"
            )
        };
        for (expected, needs) in [
            ("metric = \"failover_ms\"\nstat = \"p99\"\nmax = \"2s\"", 368),
            ("metric = \"failover_ms\"\nstat = \"p99\"\nmin = \"2s\"", 299),
            ("metric = \"failover_ms\"\nstat = \"p50\"\nmax = \"2s\"", 6),
            ("metric = \"msgs_count\"\nstat = \"mean\"\nmax = 9", 20),
            ("metric = \"carried_ratio\"\nstat = \"mean\"\nmin = 0.9", 1),
            ("verdict = \"stalled\"\nmax = \"1%\"", 368),
            ("verdict = \"pass\"\nshare = \"100%\"", 1),
        ] {
            let scenario = match of_text("raft.toml", &text(expected)) {
                Ok(scenario) => scenario,
                Err(error) => panic!("{expected}: {error:?}"),
            };
            let told = |seeds| undecidable(&scenario.expectations, seeds).len();
            assert_eq!(
                [told((needs - 1).max(1)), told(needs)],
                [usize::from(needs > 1), 0],
                "{expected}"
            );
        }
    }
}
