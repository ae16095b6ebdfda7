//! Expectations of a scenario: its `[[expect]]` tables.
//!
//! How it is written is in `keys`, whether it came true is judged in [`evaluate`](crate::findings::evaluate).

mod keys;

use std::fmt;

use serde_json::Value as Json;
use sim_core::fault::FaultKind;
use sim_core::outcome::{Metric, Metrics, Verdict};
use sim_core::settings::Origin;

use crate::load::point::{Point, text};
use records::outage;

pub(crate) use keys::entries;
pub(crate) use keys::read;
pub(crate) use keys::schema;
#[cfg(feature = "charts")]
pub(crate) use keys::{condition, known_metric, meets};

/// The subject of the limit `rpo`: the span of the lost writes, also of those that the runs kept only by luck.
pub(crate) static RPO: Metric = Metric {
    name: sim_core::meaning::Described::LOST_SPAN.metric.name,
    summary: "the recovery point",
    may_be_censored: false,
};

/// One `[[expect]]`.
#[derive(Clone, PartialEq, Debug)]
pub struct Expectation {
    /// What is expected.
    pub claim: Claim,
    /// The settings, by path, of the points that it speaks of, as they were written.
    pub condition: Vec<(String, Json)>,
    /// The points of the scenario that it speaks of, ascending.
    pub points: Vec<usize>,
    /// The largest difference of the metric between two sides that counts as none.
    pub margin: Option<f64>,
    /// Where it was written; nowhere for the one that every scenario has.
    pub origin: Origin,
}

/// What can be expected.
#[derive(Clone, PartialEq, Debug)]
pub enum Claim {
    /// A property or invariant holds in all runs, or (a negative control) breaks in some run.
    Property {
        /// Its name.
        name: String,
        /// Whether it is to hold.
        holds: bool,
    },
    /// How many runs end in a verdict.
    Verdict {
        /// The verdict.
        verdict: Verdict,
        /// How many.
        share: Share,
    },
    /// A statistic of a metric stays within limits.
    Metric {
        /// The metric.
        metric: &'static Metric,
        /// The statistic.
        stat: Stat,
        /// It is at least this.
        min: Option<f64>,
        /// It is at most this.
        max: Option<f64>,
    },
    /// Strikes of this kind change something in some run of every point.
    Bites {
        /// The kind.
        kind: FaultKind,
    },
    /// Some run of every point reaches a mark of the protocol, or a share of them within limits
    /// does.
    Reaches {
        /// Its name.
        mark: String,
        /// It is at least this share, 0 to 1, judged on its confidence interval.
        min: Option<f64>,
        /// It is at most this share.
        max: Option<f64>,
    },
    /// No run breaks a promise while the assumptions of its protocol hold, and half of the runs of each protocol
    /// are judged. What goes beyond the assumptions is left out.
    Promises {
        /// For each point that it speaks of, the first of the same protocol.
        protocols: Vec<usize>,
    },
    /// What nobody wrote but everybody means: no run is unsafe, stalled or without a verdict, but
    /// for the verdicts that another expectation speaks of.
    Sound {
        /// The verdicts that are judged elsewhere.
        waived: Vec<Verdict>,
    },
}

/// How many runs.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Share {
    /// Every one.
    All,
    /// Not every one.
    NotAll,
    /// A share between two bounds, 0 to 1, judged on its confidence interval.
    Between(Option<f64>, Option<f64>),
}

/// A statistic over the runs of a point.
#[derive(Clone, Copy, PartialEq, Eq, Debug, serde::Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Stat {
    /// The minimum.
    Min,
    /// The median.
    #[serde(alias = "median")]
    P50,
    /// The 90th percentile.
    P90,
    /// The 99th percentile.
    P99,
    /// The maximum.
    Max,
    /// The mean.
    Mean,
}

impl Stat {
    /// The name in scenario files.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Min => "min",
            Self::P50 => "p50",
            Self::P90 => "p90",
            Self::P99 => "p99",
            Self::Max => "max",
            Self::Mean => "mean",
        }
    }
}

impl Claim {
    /// Whether it says that the runs pass. A scenario that writes one of the last two has no `Sound` beside it.
    pub(crate) const fn is_of_pass(&self) -> bool {
        matches!(
            self,
            Self::Sound { .. }
                | Self::Promises { .. }
                | Self::Verdict { verdict: Verdict::Pass, share: Share::All }
        )
    }

    /// Whether it expects runs to fail.
    pub(crate) fn is_failure(&self) -> bool {
        let fails = matches!(
            self,
            Self::Verdict {
                verdict: Verdict::Unsafe | Verdict::Stalled,
                share: Share::All | Share::Between(Some(_), _)
            }
        );
        fails || self.is_control()
    }
}

impl Expectation {
    /// The limits that one on `outage` stands for: on the outage of the clients that can reach a quorum, on that
    /// of each region, and on that of single clients that are cut off.
    pub(crate) fn of_all_outages(self, points: &[Point]) -> Vec<Self> {
        let Claim::Metric { stat, min, max, .. } = self.claim else { return vec![self] };
        let mut all: Vec<Self> = Vec::new();
        for at in &self.points {
            let point = &points[*at];
            let of_clients = super::placement::metrics(point.entry, point.simulation.as_ref());
            let metrics = Metrics::COLUMNS.iter().chain(of_clients);
            for metric in metrics.filter(|it| outage::is_part(it.name)) {
                let claim = Claim::Metric { metric, stat, min, max };
                match all.iter_mut().find(|known| known.claim == claim) {
                    Some(known) => known.points.push(*at),
                    None => all.push(Self { claim, points: vec![*at], ..self.clone() }),
                }
            }
        }
        all
    }

    /// Whether both come from the same limit on `outage`.
    pub(crate) fn is_part_with(&self, other: &Self) -> bool {
        let stat = |it: &Self| match it.claim {
            Claim::Metric { metric, stat, .. } if outage::is_part(metric.name) => Some(stat),
            _ => None,
        };
        self.origin == other.origin && stat(self).is_some() && stat(self) == stat(other)
    }
}

/// Makes the first expectation that of its failure, for a scenario whose failure is `known`.
pub(crate) fn turn_round(expectations: &mut Vec<Expectation>, points: usize) {
    let sometimes = Share::Between(Some(0.0_f64.next_up()), None);
    // The failure may be in every run.
    expectations
        .retain(|it| it.claim != Claim::Verdict { verdict: Verdict::Pass, share: sometimes });
    match expectations.first_mut().map(|first| &mut first.claim) {
        Some(Claim::Property { holds, .. }) if *holds => *holds = false,
        Some(Claim::Verdict { share: share @ Share::Between(None, Some(0.0)), .. }) => {
            *share = sometimes;
        }
        Some(Claim::Verdict { share: share @ Share::All, .. }) => *share = Share::NotAll,
        Some(Claim::Metric { min, max, .. }) if min.is_some() != max.is_some() => {
            (*min, *max) = (max.map(f64::next_up), min.map(f64::next_down));
            while expectations.get(1).is_some_and(|next| next.is_part_with(&expectations[0])) {
                expectations.remove(1);
            }
        }
        _ => expectations.insert(
            0,
            Expectation {
                claim: Claim::Verdict { verdict: Verdict::Pass, share: Share::NotAll },
                condition: Vec::new(),
                points: (0..points).collect(),
                margin: None,
                origin: Origin(0),
            },
        ),
    }
}

/// A limit as it was written, and whether the value itself is outside. `< 2` is kept as the number next below 2,
/// which has more digits than anybody writes.
pub(crate) fn as_written(limit: f64) -> (f64, bool) {
    let is_round = |next: &f64| next.to_string().len() + 4 < limit.to_string().len();
    let round = [limit.next_up(), limit.next_down()].into_iter().find(is_round);
    round.map_or((limit, false), |round| (round + 0.0, true))
}

/// Limits in words: ` ≥ 1 < 2`.
pub(crate) fn limits(ends: [Option<f64>; 2], amount: impl Fn(f64) -> String) -> String {
    let told = ends.into_iter().zip([["≥", ">"], ["≤", "<"]]).filter_map(|(limit, signs)| {
        let (round, is_open) = as_written(limit?);
        let (limit, is_open) = (round, is_open && (round < limit?) == (signs[1] == ">"));
        Some(format!(" {} {}", signs[usize::from(is_open)], amount(limit)))
    });
    told.collect()
}

/// The expectations that every scenario has, given those that it writes down, for so many points.
pub(crate) fn sound(expectations: &[Expectation], points: usize) -> Vec<Expectation> {
    sound_but(expectations, points, &|_, _| false)
}

/// The same: one for all points of which the same is left to be expected. `is_liveness` says so of a
/// property of a point.
pub(crate) fn sound_but(
    expectations: &[Expectation],
    points: usize,
    is_liveness: &dyn Fn(usize, &str) -> bool,
) -> Vec<Expectation> {
    let mut sound: Vec<Expectation> = Vec::new();
    for point in 0..points {
        let told = expectations
            .iter()
            .filter(|expectation| expectation.points.binary_search(&point).is_ok());
        let claims = told.map(|expectation| &expectation.claim);
        let Some(waived) = waived(claims, &|name| is_liveness(point, name)) else {
            continue;
        };
        let claim = Claim::Sound { waived };
        match sound.iter_mut().find(|known| known.claim == claim) {
            Some(known) => known.points.push(point),
            None => sound.push(Expectation {
                claim,
                condition: Vec::new(),
                points: vec![point],
                margin: None,
                origin: Origin(0),
            }),
        }
    }
    sound
}

/// The verdicts of which claims speak; `None` if nothing is left to be expected of the others.
///
/// A claim waives what it names and nothing else: a property that breaks on purpose makes runs unsafe, or
/// stalled if it is about liveness. Who wants so many runs to pass allows the others to stall.
fn waived<'a>(
    claims: impl Iterator<Item = &'a Claim>,
    is_liveness: &dyn Fn(&str) -> bool,
) -> Option<Vec<Verdict>> {
    use Verdict::{Inconclusive, Pass, Stalled, Unsafe};
    let mut waived = Vec::new();
    for claim in claims {
        match claim {
            Claim::Property { name, holds: false } => {
                waived.push(if is_liveness(name) { Stalled } else { Unsafe });
            }
            Claim::Verdict { verdict: Pass, share: Share::All | Share::NotAll }
            | Claim::Promises { .. } => return None,
            Claim::Verdict { verdict: Pass, .. } => waived.extend([Stalled, Inconclusive]),
            Claim::Verdict { verdict, .. } => waived.push(*verdict),
            _ => {}
        }
    }
    waived.sort_unstable();
    waived.dedup();
    Some(waived)
}

impl fmt::Display for Expectation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.claim)?;
        for (index, (path, value)) in self.condition.iter().enumerate() {
            let word = if index == 0 { "where" } else { "and" };
            write!(f, " {word} {path} = {}", text(value))?;
        }
        Ok(())
    }
}

impl Claim {
    /// Whether one run is enough for it to come true: a negative control.
    pub const fn is_control(&self) -> bool {
        matches!(
            self,
            Self::Property { holds: false, .. } | Self::Verdict { share: Share::NotAll, .. }
        )
    }
}

impl fmt::Display for Claim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Property { name, holds: true } => write!(f, "{name} holds"),
            Self::Property { name, holds: false } => write!(f, "{name} breaks in some run"),
            Self::Verdict { verdict, share: Share::All } => write!(f, "all runs {verdict}"),
            Self::Verdict { verdict, share: Share::NotAll } => write!(f, "not all runs {verdict}"),
            Self::Verdict { verdict, share: Share::Between(min, max) } => {
                write!(f, "{verdict}")?;
                share_limits(f, *min, *max)
            }
            Self::Metric { metric, stat, min, max } => {
                write!(
                    f,
                    "{} {}{}",
                    metric.name,
                    stat.word(),
                    limits([*min, *max], |it| it.to_string())
                )
            }
            Self::Bites { kind } => write!(f, "{} bites", kind.name()),
            Self::Reaches { mark, min, max } => {
                write!(f, "{mark} is reached")?;
                share_limits(f, *min, *max)
            }
            Self::Promises { .. } => f.write_str("guarantees hold within the fault model"),
            Self::Sound { waived } if waived.is_empty() => f.write_str("all runs pass"),
            Self::Sound { waived } => {
                let words: Vec<_> = waived.iter().map(ToString::to_string).collect();
                write!(f, "all runs pass, or are {}", words.join(" or "))
            }
        }
    }
}

fn share_limits(f: &mut fmt::Formatter<'_>, min: Option<f64>, max: Option<f64>) -> fmt::Result {
    f.write_str(&limits([min, max], |share| format!("{} %", percent(share))))
}

/// A share in per cent, without the last digits, in which a float differs from what was written.
fn percent(share: f64) -> f64 {
    (share * 1e10).round() / 1e8
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_is_told_as_it_was_written() {
        for tenths in 0..=1_000 {
            // As it is read, where a hundred times the share is not always what was written.
            let written = f64::from(tenths) / 10.0;
            let share = Share::Between(format!("{written}e-2").parse().ok(), None);
            let claim = Claim::Verdict { verdict: Verdict::Pass, share };
            assert_eq!(claim.to_string(), format!("pass ≥ {written} %"));
        }
    }
}
