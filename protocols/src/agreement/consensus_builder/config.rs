//! The configuration of the consensus builder: the keys of `[protocol]` and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::{Cluster, NodeId};
use sim_core::rng::Ratio;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use crate::agreement::voting::Filling;
use crate::algorithms::criteria::{Comparisons, Criterion, Direction, Matrix, Scores, WEIGHTS_MAX};
use crate::algorithms::criteria::{topsis, weighted_sum};
use crate::algorithms::election::{Conventions, Equal, Kind, Strength, Unranked};
use crate::support::config_errors::ConfigErrors;

/// The most that the weights of the criteria come to: whole percents.
const TOTAL_MAX: u32 = 100;

/// Millionths of all, of which AHP speaks, in one unit of weight.
const MILLIONTHS: u32 = 1_000_000 / WEIGHTS_MAX;

/// The longest that the wait for a facilitator grows to, in multiples.
const GROWTH_MAX: u64 = 8;

/// The most rounds of voting.
const ROUNDS_MAX: u32 = 100;

/// Method of multi-criteria evaluation: how values by several criteria become one score.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Method {
    /// Weighted sum.
    #[default]
    WeightedSum,
    /// TOPSIS: distances to the ideal and to the worst option.
    Topsis,
    /// Analytic hierarchy process: a weighted sum, with weights from pairwise comparisons of the
    /// criteria.
    Ahp,
}

/// Change between two rounds of voting.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Refinement {
    /// Each agent gives its own opinion less weight against the shared evaluation, as in Delphi;
    /// after the last round none would be left.
    #[default]
    Concede,
    /// The option with the fewest first places is dropped, as long as more than two are left; of equally
    /// weak ones the last in the list.
    DropLast,
}

/// Settings of the consensus builder.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-marks-need" = { "blind": { "fault": "disk-corrupt" } }))]
#[schemars(extend("x-features" = [
    {
        "method": "ahp",
        "criteria": [
            { "name": "use", "weight": 1 },
            { "name": "ease", "weight": 1 },
            { "name": "safety", "weight": 1 }
        ],
        "comparisons": { "rows": [[[2, 1], [4, 1]], [[2, 1]]] },
        "refinement": "drop-last",
        "workload.options": ["yes", "no", "maybe"],
        "workload.conduct": ["honest", "honest", "abstaining"]
    },
    {
        "workload.thinking": ["10ms..300ms"], "workload.call_errors": ["20%"],
        "workload.call_retries": 1
    }
]))]
pub struct Config {
    /// Criteria by which the options are evaluated. Each agent judges by one of them, in turn,
    /// starting over with the first where there are more agents.
    pub criteria: Vec<Criterion>,
    /// Method of multi-criteria evaluation.
    pub method: Method,
    /// Pairwise comparisons of the criteria, for `ahp`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-needs" = "method=ahp"))]
    pub comparisons: Option<Comparisons>,
    /// Share of an agent's own opinion in its evaluation; the rest comes from the criteria.
    pub own: Ratio,
    /// Voting rule that finds the winner of a round.
    pub rule: Kind,
    /// Meaning of the options that a ballot does not rank, under a rule that reads rankings. With
    /// `absent`, agents rank only the options that they evaluate above 0.
    pub unranked: Unranked,
    /// What options that share a rank get, under a rule that reads rankings. Agents give one rank to
    /// options that they evaluate alike, in whole percents.
    pub equal: Equal,
    /// Strength of a pairwise defeat, under the rules `minimax`, `schulze`, `ranked-pairs` and
    /// `split-cycle`.
    pub strength: Strength,
    /// How agents fill in ballots of approval and of points.
    pub filling: Filling,
    /// Share of all agents that must rank the winner first; whoever abstains does not count.
    pub threshold: Ratio,
    /// Maximum number of voting rounds, 1 to 100; after them there is no agreement.
    #[schemars(range(min = 1, max = ROUNDS_MAX))]
    pub rounds: u32,
    /// Change between two rounds.
    pub refinement: Refinement,
    /// Time that the facilitator waits for all agents; after it a majority is enough.
    #[schemars(extend("x-above-zero" = "50ms"))]
    #[schemars(extend("x-round-trip" = true))]
    pub patience: Duration,
    /// Time that the next agent waits for the facilitator before it takes over; the one after it
    /// waits twice as long, and so on.
    #[schemars(extend("x-paced" = true))]
    pub timeout: Duration,
    /// Time between retransmissions of the facilitator to agents that have not answered.
    #[schemars(extend("x-above-zero" = "50ms"))]
    #[schemars(extend("x-paced" = true))]
    pub resend: Duration,
}

impl Default for Config {
    fn default() -> Self {
        let worth = Criterion { name: "worth".into(), weight: 1, direction: Direction::Benefit };
        Self {
            criteria: vec![worth],
            method: Method::WeightedSum,
            comparisons: None,
            own: Ratio::new(3, 5),
            rule: Kind::Schulze,
            unranked: Unranked::Last,
            equal: Equal::Split,
            strength: Strength::Margins,
            filling: Filling::Relative,
            threshold: Ratio::new(2, 3),
            rounds: 3,
            refinement: Refinement::Concede,
            patience: Duration::from_millis(100),
            timeout: Duration::from_millis(500),
            resend: Duration::from_millis(50),
        }
    }
}

impl Config {
    /// How the rule reads the ballots.
    pub(super) const fn conventions(&self) -> Conventions {
        let Self { unranked, equal, strength, .. } = *self;
        Conventions { unranked, equal, strength }
    }

    /// Who is the facilitator of a view.
    pub(super) const fn facilitator(view: u64, cluster: Cluster) -> NodeId {
        NodeId((view % cluster.n as u64) as u32)
    }

    /// How long an agent in this view waits before it takes the facilitator's place.
    pub(super) fn wait(&self, me: NodeId, view: u64, cluster: Cluster) -> Duration {
        let n = u64::from(cluster.n);
        let behind = (u64::from(me.0) + n - view % n) % n;
        // The facilitator itself, when it comes back, is the last in turn.
        let turn = if behind == 0 { n } else { behind };
        self.timeout * (turn * (1 + view / n).min(GROWTH_MAX))
    }

    /// Which criterion an agent judges by.
    pub(super) fn expertise(&self, agent: NodeId) -> usize {
        agent.index() % self.criteria.len().max(1)
    }

    /// The criteria with the weights that the method takes, nearly [`WEIGHTS_MAX`] together.
    pub(super) fn weighed(&self) -> Vec<Criterion> {
        let total: u32 = self.criteria.iter().map(|criterion| criterion.weight).sum();
        let weights: Vec<u32> = match (&self.comparisons, self.method) {
            (Some(comparisons), Method::Ahp) => {
                let shares = comparisons.priorities().weights;
                shares.iter().map(|millionths| millionths / MILLIONTHS).collect()
            }
            _ => {
                let scaled = |criterion: &Criterion| criterion.weight * WEIGHTS_MAX / total.max(1);
                self.criteria.iter().map(scaled).collect()
            }
        };
        let criteria = self.criteria.iter().zip(weights);
        criteria.map(|(criterion, weight)| Criterion { weight, ..criterion.clone() }).collect()
    }

    /// The criteria with what they weigh of all, in percent, rounded.
    pub(super) fn in_percent(&self) -> Vec<Criterion> {
        let percent = |weight: u32| (weight * TOTAL_MAX + WEIGHTS_MAX / 2) / WEIGHTS_MAX;
        let weighed = self.weighed().into_iter();
        weighed.map(|it| Criterion { weight: percent(it.weight), ..it }).collect()
    }

    /// What the method makes of a matrix whose weights are settled.
    pub(super) fn evaluate(&self, matrix: &Matrix) -> Scores {
        match self.method {
            Method::Topsis => topsis(matrix),
            Method::WeightedSum | Method::Ahp => weighted_sum(matrix),
        }
    }

    /// Whether so many of all ballots are enough.
    pub(super) fn suffices(&self, support: u32, ballots: usize) -> bool {
        let (part, whole) = self.threshold.lowest_terms();
        let (support, ballots) = (u128::from(support), ballots as u128);
        support > 0 && support * u128::from(whole) >= u128::from(part) * ballots
    }

    /// What is wrong with the criteria and their comparisons.
    fn misjudged(&self) -> Option<(&'static str, String)> {
        let total: u64 = self.criteria.iter().map(|criterion| u64::from(criterion.weight)).sum();
        if total == 0 || total > u64::from(TOTAL_MAX) {
            let reason =
                format!("the weights of the criteria must add up to 1 to {TOTAL_MAX}, not {total}");
            return Some(("criteria", reason));
        }
        let is_cost = |criterion: &&Criterion| criterion.direction == Direction::Cost;
        if let Some(Criterion { name, .. }) = self.criteria.iter().find(is_cost) {
            let reason = format!(
                "criterion \"{name}\" has direction = \"cost\", but agents rate options so that \
                 more is better: remove `direction`"
            );
            return Some(("criteria", reason));
        }
        match (self.method, &self.comparisons) {
            (Method::Ahp, None) => {
                let reason = "method = \"ahp\" needs `comparisons` of the criteria";
                Some(("comparisons", reason.into()))
            }
            (Method::Ahp, Some(comparisons)) => {
                let (compared, wanted) = (comparisons.rows.len() + 1, self.criteria.len());
                let odd = || {
                    format!("comparisons covers {compared} criteria, but `criteria` lists {wanted}")
                };
                let reason = comparisons.error();
                reason.or_else(|| (compared != wanted).then(odd)).map(|why| ("comparisons", why))
            }
            (_, Some(_)) => {
                let reason = "comparisons is set, but only method = \"ahp\" uses it";
                Some(("comparisons", reason.into()))
            }
            (_, None) => None,
        }
    }

    pub(super) fn config_errors(&self) -> Vec<ConfigError> {
        let mut errors = ConfigErrors::of(self);
        if let Some((key, reason)) = self.misjudged() {
            errors.refuse(key, reason);
        }
        if self.threshold.is_never() {
            errors.refuse("threshold", "threshold must be greater than 0, e.g. \"2/3\"");
        }
        if self.timeout <= self.patience {
            let (timeout, patience) = (self.timeout, self.patience);
            let reason =
                format!("timeout is {timeout}, but must be longer than patience = {patience}");
            errors.refuse("timeout", reason);
        }
        errors.0
    }
}
