//! Metrics of bargains: agreement, worth to the parties, and distance from fair solutions.

use sim_core::checker::End;
use sim_core::gauge::{Curve, Gauge, Measure, Metric, Reading};
use sim_core::history::{Entry, Event};
use sim_core::id::NodeSet;
use sim_core::meaning::Better::{Less, More, Neither};
use sim_core::meaning::{Described, Meaning, meanings, metrics};
use sim_core::order::Order as _;

use super::super::measures::{amount, measure, point};
use super::{Ending, Negotiate};
use crate::algorithms::bargain::{Domain, Solution, UTILITY_MAX};

/// In the order of [`Bargain::measures`]; worths are shares of the most that an outcome can be worth.
const ALL: &[Described] = &[
    amount(
        "broken_down_ratio",
        Less,
        "bargains without an agreement",
        "1 if no party agreed, else 0",
    ),
    amount(
        "one_sided_ratio",
        Less,
        "one-sided agreements",
        "1 if one party agreed and another gave up, else 0",
    ),
    amount(
        "nash_product_ratio",
        More,
        "Nash efficiency",
        "product of the gains, as a share of the largest possible",
    ),
    amount(
        "welfare_mean_ratio",
        More,
        "mean worth of the outcome",
        "mean worth of the outcome to the parties",
    ),
    amount(
        "welfare_min_ratio",
        More,
        "lowest worth of the outcome to anybody",
        "lowest worth of the outcome to any party",
    ),
    amount(
        "nash_distance_ratio",
        Less,
        "distance from Nash's solution",
        "distance of the outcome from Nash's solution, by worths",
    ),
    amount(
        "kalai_smorodinsky_distance_ratio",
        Less,
        "distance from Kalai and Smorodinsky's solution",
        "distance of the outcome from Kalai and Smorodinsky's solution, by worths",
    ),
    amount(
        super::AGREED_OUTCOME,
        Neither("it names an outcome"),
        "agreed outcome",
        "place among the outcomes, from 0, of that on which all parties agreed",
    ),
    Described::PRICE,
    Described::FAILED_CALLS,
    Described::ABANDONED_CALLS,
];

/// The metrics.
pub(super) const METRICS: &[Metric] = &metrics::<{ ALL.len() }>(ALL);

/// What they mean.
pub(super) const MEANINGS: &[Meaning] = &meanings::<{ ALL.len() }>(ALL);

/// An outcome by its mean worth, and its worth to the worst off.
const fn welfare(name: &'static str, summary: &'static str) -> Curve {
    Curve { name, summary, x: "welfare_mean_ratio", y: "welfare_min_ratio" }
}

/// The outcomes.
pub(super) const CURVES: &[Curve] = &[
    welfare("welfare", "agreed outcome: its mean worth, and its lowest worth to any party"),
    welfare("welfare_frontier", "outcomes on the Pareto frontier: mean and lowest worth"),
    welfare("welfare_nash", "Nash's solution: mean and lowest worth"),
    welfare("welfare_kalai_smorodinsky", "Kalai and Smorodinsky's solution: mean and lowest worth"),
];

/// Keeps how it ended.
pub(super) struct Bargain {
    domain: Domain,
    corrupt: NodeSet,
    agreed: NodeSet,
    broken_down: NodeSet,
    /// On what the first correct party agreed.
    outcome: Option<usize>,
}

impl Bargain {
    pub(super) const fn over(domain: Domain) -> Self {
        Self {
            domain,
            corrupt: NodeSet::EMPTY,
            agreed: NodeSet::EMPTY,
            broken_down: NodeSet::EMPTY,
            outcome: None,
        }
    }

    /// What an outcome is worth to each party, 0 to 1; `None` is a breakdown.
    fn worths(&self, outcome: Option<usize>) -> impl Iterator<Item = f64> + Clone + '_ {
        let worth = outcome.map_or(&self.domain.disagreement, |at| &self.domain.outcomes[at]);
        let most = f64::from(UTILITY_MAX);
        worth.iter().map(move |worth| f64::from(*worth) / most)
    }

    fn mean(&self, outcome: Option<usize>) -> f64 {
        self.worths(outcome).sum::<f64>() / self.domain.parties() as f64
    }

    fn least(&self, outcome: Option<usize>) -> f64 {
        self.worths(outcome).fold(1.0, f64::min)
    }

    /// How far an outcome lies from that which a solution picks.
    fn distance(&self, outcome: Option<usize>, solution: Solution) -> Option<f64> {
        let picked = solution.pick(&self.domain)?;
        let squares = self.worths(outcome).zip(self.worths(Some(picked)));
        Some(squares.map(|(a, b)| (a - b) * (a - b)).sum::<f64>().sqrt())
    }

    /// The product of gains, by that of Nash's solution.
    fn product(&self, outcome: Option<usize>) -> Option<f64> {
        let best = self.domain.product(Solution::Nash.pick(&self.domain)?);
        let product = outcome.map_or(0, |outcome| self.domain.product(outcome));
        (best > 0).then(|| product as f64 / best as f64)
    }

    fn measures(&self) -> Vec<Measure> {
        let share = |hit: bool| Some(if hit { 1.0 } else { 0.0 });
        let ended = !(self.agreed.is_empty() && self.broken_down.is_empty());
        // A bargain is closed by all parties, or by none.
        let result = if self.broken_down.is_empty() { self.outcome.map(Some) } else { Some(None) };
        let of = |measure: &dyn Fn(Option<usize>) -> Option<f64>| result.and_then(measure);
        [
            share(self.agreed.is_empty()).filter(|_| ended),
            share(!self.agreed.is_empty() && !self.broken_down.is_empty()).filter(|_| ended),
            of(&|outcome| self.product(outcome)),
            of(&|outcome| Some(self.mean(outcome))),
            of(&|outcome| Some(self.least(outcome))),
            of(&|outcome| self.distance(outcome, Solution::Nash)),
            of(&|outcome| self.distance(outcome, Solution::KalaiSmorodinsky)),
            of(&|outcome| Some(outcome? as f64)),
        ]
        .map(measure)
        .to_vec()
    }
}

impl Gauge<Negotiate, Ending> for Bargain {
    fn observe(&mut self, entry: &Entry<Negotiate, Ending>) {
        match entry.event {
            Event::Corrupted => _ = self.corrupt.insert(entry.node),
            Event::Indicated { .. } if self.corrupt.contains(entry.node) => {}
            Event::Indicated { indication: Ending::BrokenDown, .. } => {
                self.broken_down.insert(entry.node);
            }
            Event::Indicated { indication: Ending::Agreed { outcome, .. }, .. } => {
                self.agreed.insert(entry.node);
                if outcome < self.domain.outcomes.len() {
                    self.outcome.get_or_insert(outcome);
                }
            }
            _ => {}
        }
    }

    fn conclude(&mut self, _end: &End) -> Reading {
        let drawn = |curve: &Curve, outcome| {
            point(curve, self.mean(Some(outcome)), self.least(Some(outcome)))
        };
        let mut frontier = self.domain.frontier();
        frontier.order_by(|one, other| self.mean(Some(*one)).total_cmp(&self.mean(Some(*other))));
        let agreed = self.outcome.filter(|_| self.broken_down.is_empty());
        let agreed: Vec<usize> = agreed.into_iter().collect();
        let picked = |solution: Solution| solution.pick(&self.domain).into_iter().collect();
        let all = [agreed, frontier, picked(Solution::Nash), picked(Solution::KalaiSmorodinsky)];
        let points = CURVES.iter().zip(all);
        let points = points.flat_map(|(curve, outcomes)| {
            outcomes.into_iter().map(move |outcome| drawn(curve, outcome))
        });
        let points = points.collect();
        Reading { measures: self.measures(), points }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::id::NodeId;
    use sim_core::time::Time;

    use super::*;

    fn after(endings: &[Ending]) -> Vec<Option<f64>> {
        let outcomes = vec![vec![1_000, 100], vec![600, 500], vec![0, 900]];
        let mut gauge = Bargain::over(Domain { outcomes, disagreement: vec![0, 0] });
        for (node, indication) in (0..).zip(endings) {
            let event = Event::Indicated { answers: None, indication: *indication };
            gauge.observe(&Entry { at: Time::ZERO, node: NodeId(node), incarnation: 0, event });
        }
        let value = |measure| if let Measure::Value(value) = measure { Some(value) } else { None };
        gauge.measures().into_iter().map(value).collect()
    }

    #[test]
    fn an_agreement_is_measured_by_hand() {
        let agreed = |outcome| Ending::Agreed { outcome, rounds: 3 };
        let nash = after(&[agreed(1); 2]);
        assert_eq!(nash[..3], [Some(0.0), Some(0.0), Some(1.0)]);
        assert_eq!(nash[3..], [Some(0.55), Some(0.5), Some(0.0), Some(0.0), Some(1.0)]);
        let greedy = after(&[agreed(0), Ending::BrokenDown]);
        assert_eq!(greedy[..5], [0.0, 1.0, 0.0, 0.0, 0.0].map(Some), "nobody closed it alone");
        let greedy = after(&[agreed(0), agreed(0)]);
        assert_eq!(greedy[..3], [Some(0.0), Some(0.0), Some(1.0 / 3.0)]);
        let off = greedy[5].expect("a distance");
        assert!((off * off - 0.32).abs() < 1e-12, "{off}");
    }

    #[test]
    fn a_breakdown_is_worth_what_the_parties_have_without_an_agreement() {
        let broken = after(&[Ending::BrokenDown; 2]);
        assert_eq!(broken[..5], [1.0, 0.0, 0.0, 0.0, 0.0].map(Some));
        assert_eq!(after(&[]), [None; 8]);
    }
}
