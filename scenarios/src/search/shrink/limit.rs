//! Expected limits on metrics, and the runs that miss them.

use serde_json::{Value as Json, json};
use sim_core::outcome::{Measure, Metric, Outcome, Verdict};

use super::Failure;
use crate::base::numbers::number;
use crate::load::expect::{Claim, Expectation, Stat, as_written};

/// A limit on a metric that an `[[expect]]` sets.
#[derive(Clone, PartialEq, Debug)]
pub struct Limit {
    /// The metric.
    pub metric: &'static Metric,
    /// The least value.
    pub min: Option<f64>,
    /// The greatest value.
    pub max: Option<f64>,
    /// The expectation in words.
    pub text: String,
}

impl Limit {
    /// The limits that are expected at a point, which has this place in its scenario.
    pub fn at(expectations: &[Expectation], place: usize) -> Vec<Self> {
        let here = expectations.iter().filter(|expectation| expectation.points.contains(&place));
        here.filter_map(|expectation| match expectation.claim {
            Claim::Metric { metric, min, max, .. } => {
                Some(Self { metric, min, max, text: expectation.claim.to_string() })
            }
            _ => None,
        })
        .collect()
    }

    /// The value of the metric in a run.
    pub fn value(&self, outcome: &Outcome) -> Measure {
        let mut measures = outcome.measures();
        let found = measures.find(|(metric, _)| metric.name == self.metric.name);
        found.map_or(Measure::None, |(_, value)| value)
    }

    /// That a run without any other failure lies beyond the limit by itself. A time that had not ended
    /// with the run is known to be longer, never to be shorter.
    pub fn missed(&self, outcome: &Outcome) -> Option<Failure> {
        let is_missed = match self.value(outcome) {
            Measure::None => false,
            Measure::Value(value) => {
                self.is_above(value) || self.min.is_some_and(|min| value < min)
            }
            Measure::Censored(value) => self.max.is_some_and(|max| value >= max),
        };
        let has_ended_well = matches!(outcome.verdict, Verdict::Pass | Verdict::Inconclusive);
        (is_missed && has_ended_well).then(|| Failure {
            verdict: outcome.verdict,
            reason: self.text.clone(),
            assumptions_held: outcome.assumptions_held,
        })
    }

    /// The bound alone beyond which a run lies that misses the limit.
    pub(super) fn missed_bound(&self, outcome: &Outcome) -> Self {
        match self.value(outcome) {
            Measure::Value(value) if !self.is_above(value) => Self { max: None, ..self.clone() },
            _ => Self { min: None, ..self.clone() },
        }
    }

    fn is_above(&self, value: f64) -> bool {
        self.max.is_some_and(|max| value > max)
    }

    /// This bound as the expectation of a single run, of which every statistic is its value.
    pub(super) fn expectation(&self) -> Json {
        let (stat, open) =
            if self.max.is_some() { (Stat::Max, "below") } else { (Stat::Min, "above") };
        let (limit, is_open) = as_written(self.max.or(self.min).unwrap_or_default());
        let key = if is_open { open } else { stat.word() };
        let limit = if self.metric.name.ends_with("_ms") {
            json!(format!("{limit}ms"))
        } else {
            json!(limit)
        };
        json!({ "metric": self.metric.name, "stat": stat.word(), key: limit })
    }
}

/// A measured value in words.
pub(super) fn measured(value: Measure) -> String {
    match value {
        Measure::None => "not measured".to_owned(),
        Measure::Value(value) => number(Some(value)),
        Measure::Censored(value) => format!("more than {}", number(Some(value))),
    }
}
