//! The charts of one metric over one setting, as data, and their reference curves.

use super::Chart;
use super::curves::{Curves, Room};
use super::scale::rough;
use super::trend::{Estimate, Field, Mark, Over, Reference, Trend, mean};
use crate::row::{Point, Tables};
use crate::stats::{Line, at_least_of_draw};

const ROOM: Room = Room { head: 0.0, height: 340.0, names: 230.0 };
const X: Field = |mark| Some(mark.x);
const X_RATIO: Field = |mark| Some(mark.x / 100.0);
const TOTAL: Field = |mark| Some(mark.seen.total as f64);
const HITS: Field = |mark| Some(mark.seen.hits as f64);
const VALUE: Field = |mark| mark.value;
const EXPECTED: Field = |mark| mark.expected;
const REDUNDANT: Field = |mark| Some(((1.0 - mark.expected? / mark.value?) * 1e12).round() / 1e12);
const RUNS: (&str, Field) = ("runs_count", TOTAL);
const LO: (&str, Field) = ("ci_lo", |mark| mark.interval.lo);
const HI: (&str, Field) = ("ci_hi", |mark| mark.interval.hi);

pub(super) const ACCURACY: Chart = Chart {
    name: "accuracy",
    question: "How accurate are group decisions, by share of faulty agents?",
    table: "runs.csv",
    feeds: &["right_ratio", "right_opinions_ratio"],
    draw: |tables| ACCURACY_TREND.draw(tables),
};
const ACCURACY_TREND: Trend = Trend {
    plot: Curves {
        chart: "accuracy",
        title: "Decision accuracy by share of faulty agents",
        x: ("faulty or strategic agents", "%"),
        y: ("probability of the correct decision", "0–1"),
        room: ROOM,
    },
    over: Over::Setting("_share_pct"),
    metric: "right_ratio",
    estimate: Estimate::RunsWith(1.0),
    is_logarithmic: false,
    caption: "runs per mark; no decision counts as incorrect. Bars: exact 95 % interval.",
    reference: Some(Reference {
        name: "Condorcet's jury theorem, no faults",
        at: jury,
        is_exact: false,
    }),
    fit: None,
    columns: &[
        ("share_pct", X),
        RUNS,
        ("right_count", HITS),
        ("right_ratio", VALUE),
        LO,
        HI,
        ("jury_ratio", EXPECTED),
    ],
};

pub(super) const SYBIL: Chart = Chart {
    name: "sybil",
    question: "How often does a Sybil attacker control a jury?",
    table: "runs.csv",
    feeds: &[
        "identities_hostile_ratio",
        "juries_count",
        "juries_captured_count",
        "jurors_count",
        "jury_pool_count",
        "jury_pool_hostile_count",
    ],
    draw: |tables| SYBIL_TREND.draw(tables),
};
const SYBIL_TREND: Trend = Trend {
    plot: Curves {
        chart: "sybil",
        title: "Sybil attack",
        x: ("attacker's share of the identities", "%"),
        y: ("juries with an attacker majority", "0–1"),
        room: ROOM,
    },
    over: Over::Ratio { metric: "identities_hostile_ratio", along: "protocol_identities" },
    metric: "juries_captured_count",
    estimate: Estimate::ShareOf("juries_count"),
    is_logarithmic: false,
    caption: "juries per mark. Bars: exact 95 % interval.",
    reference: Some(Reference {
        name: "hypergeometric distribution",
        at: captured,
        is_exact: true,
    }),
    fit: None,
    columns: &[
        ("identities_hostile_ratio", X_RATIO),
        ("juries_count", TOTAL),
        ("juries_captured_count", HITS),
        ("captured_ratio", VALUE),
        LO,
        HI,
        ("expected_ratio", EXPECTED),
    ],
};

pub(super) const EXPOSURE: Chart = Chart {
    name: "exposure",
    question: "How long does a stolen key stay valid, by detection time?",
    table: "runs.csv",
    feeds: &["exposure_ms"],
    draw: |tables| EXPOSURE_TREND.draw(tables),
};
const EXPOSURE_TREND: Trend = Trend {
    plot: Curves {
        chart: "exposure",
        title: "Exposure time of a stolen key",
        x: ("theft detected after", "ms"),
        y: ("stolen key accepted for", "ms"),
        room: ROOM,
    },
    over: Over::Setting("_theft_noticed_ms"),
    metric: "exposure_ms",
    estimate: Estimate::Median,
    is_logarithmic: false,
    caption: "runs per mark: median time from the theft to the last message accepted \
              with the key. Bars: 95 % interval (order statistics). The time after detection \
              is the propagation of the revocation.",
    reference: Some(Reference {
        name: "detection",
        at: |_, mark, _| Some(mark.x),
        is_exact: false,
    }),
    fit: None,
    columns: &[("noticed_ms", X), RUNS, ("exposure_ms_median", VALUE), LO, HI],
};

pub(super) const UNAVAILABILITY: Chart = Chart {
    name: "unavailability",
    question: "How often is no quorum available, by node failure probability?",
    table: "runs.csv",
    feeds: &["decided_nodes_count"],
    draw: |tables| UNAVAILABILITY_TREND.draw(tables),
};
const UNAVAILABILITY_TREND: Trend = Trend {
    plot: Curves {
        chart: "unavailability",
        title: "Quorum unavailability by node failures",
        x: ("probability that a node is down", "%"),
        y: ("probability of no quorum", "0–1"),
        room: ROOM,
    },
    over: Over::Setting("_each_pct"),
    metric: "decided_nodes_count",
    estimate: Estimate::RunsWith(0.0),
    is_logarithmic: true,
    caption: "runs per mark: share without a decision. Bars: exact 95 % interval.",
    reference: Some(Reference { name: "exact value", at: no_quorum, is_exact: true }),
    fit: None,
    columns: &[
        ("down_ratio", X_RATIO),
        RUNS,
        ("no_quorum_count", HITS),
        ("no_quorum_ratio", VALUE),
        LO,
        HI,
        ("exact_ratio", EXPECTED),
    ],
};

pub(super) const ROUNDS_BY_SIZE: Chart = Chart {
    name: "rounds-by-size",
    question: "How does the number of gossip rounds grow with the cluster size?",
    table: "runs.csv",
    feeds: &["rounds_99_count"],
    draw: |tables| ROUNDS_BY_SIZE_TREND.draw(tables),
};
const ROUNDS_BY_SIZE_TREND: Trend = Trend {
    plot: Curves {
        chart: "rounds-by-size",
        title: "Rounds until 99 % are informed",
        x: ("cluster size n", "nodes"),
        y: ("rounds until 99 %", ""),
        room: ROOM,
    },
    over: Over::Nodes,
    metric: "rounds_99_count",
    estimate: Estimate::Mean,
    is_logarithmic: false,
    caption: "runs per mark: mean. Bars: 95 % interval (normal). Formula: least squares, \
              the slope with its 95 % interval. Sizes with a run that did not reach 99 % are \
              left out. The theory holds up to a constant.",
    reference: Some(Reference {
        name: "log₂ n + ln n, theory of push",
        at: |_, mark, _| Some(libm::log2(mark.x) + libm::log(mark.x)),
        is_exact: false,
    }),
    fit: Some(formula),
    columns: &[("n", X), RUNS, ("rounds_mean", VALUE), LO, HI],
};

pub(super) const TRAFFIC: Chart = Chart {
    name: "traffic",
    question: "How does the traffic per update grow with the number of replicas?",
    table: "runs.csv",
    feeds: &["bytes_per_update", "redundant_ratio"],
    draw: |tables| TRAFFIC_TREND.draw(tables),
};
const TRAFFIC_TREND: Trend = Trend {
    plot: Curves {
        chart: "traffic",
        title: "Bytes per update",
        x: ("cluster size n", "replicas"),
        y: ("sent per update", "bytes"),
        room: ROOM,
    },
    over: Over::Nodes,
    metric: "bytes_per_update",
    estimate: Estimate::GeometricMean,
    is_logarithmic: true,
    caption: "runs per mark: geometric mean. Bars: 95 % interval (normal). Slope: the \
              power of n by least squares, with its 95 % interval.",
    reference: Some(Reference { name: "without redundant messages", at: news, is_exact: false }),
    fit: Some(power),
    columns: &[("n", X), RUNS, ("bytes_per_update", VALUE), LO, HI, ("redundant_ratio", REDUNDANT)],
};

/// Condorcet's jury theorem (*Essai*, 1785) for members who are right as often as those of the first points.
fn jury(Tables { runs, .. }: &Tables, mark: &Mark<'_>, firsts: &[&Point]) -> Option<f64> {
    let members = mark.point.params[runs.param("n")?].parse().ok()?;
    let each = firsts.iter().map(|point| mean(runs, point, "right_opinions_ratio"));
    Some(more_than_half(members, each.sum::<Option<f64>>()? / firsts.len() as f64))
}

/// The chance that more than half of `members` are right, if each is with this probability and all
/// by themselves.
fn more_than_half(members: u32, competence: f64) -> f64 {
    // The chance that exactly so many of those asked so far are right.
    let mut chances = vec![0.0; members as usize + 1];
    chances[0] = 1.0;
    for asked in 1..=members as usize {
        for right in (0..=asked).rev() {
            let one_more = if right > 0 { chances[right - 1] * competence } else { 0.0 };
            chances[right] = chances[right] * (1.0 - competence) + one_more;
        }
    }
    chances[members as usize / 2 + 1..].iter().sum()
}

/// The chance of an attacker majority in the mean draw, without replacement.
fn captured(tables: &Tables, mark: &Mark<'_>, _: &[&Point]) -> Option<f64> {
    let whole = |metric| mean(&tables.runs, mark.point, metric).map(|it| it.round() as u64);
    let jury = whole("jurors_count")?;
    Some(at_least_of_draw(
        whole("jury_pool_count")?,
        whole("jury_pool_hostile_count")?,
        jury,
        jury / 2 + 1,
    ))
}

/// How often no quorum is alive, by enumeration.
fn no_quorum(tables: &Tables, mark: &Mark<'_>, _: &[&Point]) -> Option<f64> {
    let mut rows = tables.quorums.iter().filter(|row| row.point_id == mark.point.id);
    rows.find(|row| (row.down_ratio - mark.x / 100.0).abs() < 1e-12).map(|row| row.no_quorum_ratio)
}

/// The bytes that told their receiver something new.
fn news(tables: &Tables, mark: &Mark<'_>, _: &[&Point]) -> Option<f64> {
    Some(mark.value? * (1.0 - mean(&tables.runs, mark.point, "redundant_ratio")?).max(0.0))
}

fn formula(line: Line, _: &[Mark<'_>]) -> String {
    let sign = if line.height < 0.0 { "−" } else { "+" };
    let [slope, slack, height] = [line.slope, line.slack, line.height.abs()].map(rough);
    format!("({slope} ± {slack}) log₂ n {sign} {height}")
}

fn power(Line { slope, slack, .. }: Line, marks: &[Mark<'_>]) -> String {
    let shares = || marks.iter().filter_map(REDUNDANT).map(|share| (share * 100.0).round() as u64);
    let redundant = match shares().min().zip(shares().max()) {
        None => "redundant: no data".to_owned(),
        Some((least, most)) if least == most => format!("{least} % redundant"),
        Some((least, most)) => format!("{least}–{most} % redundant"),
    };
    // An interval that is rounded down would be too narrow.
    format!("slope {slope:.2} ± {:.2}, {redundant}", (slack * 100.0).ceil() / 100.0)
}

#[cfg(test)]
mod tests {
    use super::more_than_half;

    #[test]
    fn a_jury_is_as_often_right_as_the_binomial_says() {
        for (members, competence, expected) in
            [(3, 0.6, 0.648), (5, 0.6, 0.682_56), (11, 0.6, 0.753_498), (5, 0.8, 0.942_08)]
        {
            let right = more_than_half(members, competence);
            assert!((right - expected).abs() < 1e-6, "{members}, {competence}: {right}");
        }
        // Two each are no majority.
        assert_eq!(more_than_half(4, 0.5), 5.0 / 16.0);
    }
}
