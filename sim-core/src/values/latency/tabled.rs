//! Latency distributions made of others or of measurements: mixtures and empirical tables.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Latency;
use crate::values::rng::{Ratio, scale};
use crate::values::time::Duration;

/// A component of a mixture distribution.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Part {
    /// Weight of the component, at least 1.
    pub weight: u32,
    /// Delay distribution of the component.
    pub latency: Latency,
}

/// A mixture distribution: one of several components, chosen by weight.
///
/// The parts share one draw: the first takes its low bits. Parts that are written from fast to
/// slow and do not overlap make one inverse distribution function of it.
#[derive(Clone, PartialEq, Debug)]
pub struct Mixture {
    parts: Arc<[Part]>,
    /// The sum of the weights up to each part.
    sums: Arc<[u64]>,
    /// Whether one direction of a link draws from the faster half, and the other from the slower.
    pub(super) is_paired: bool,
}

impl Mixture {
    /// Returns the mixture of these components.
    ///
    /// # Errors
    /// If there is no component, or one with weight 0.
    pub fn new(parts: Vec<Part>) -> Result<Self, String> {
        if parts.is_empty() {
            return Err("a mixture needs at least one part".into());
        }
        if parts.iter().any(|part| part.weight == 0) {
            return Err("every part of a mixture needs a weight greater than 0".into());
        }
        let sums = parts.iter().scan(0, |sum, part| {
            *sum += u64::from(part.weight);
            Some(*sum)
        });
        Ok(Self { sums: sums.collect(), parts: parts.into(), is_paired: false })
    }

    /// Returns the components, as written.
    pub fn parts(&self) -> &[Part] {
        &self.parts
    }

    pub(super) fn sample(&self, bits: u64) -> Duration {
        let wide = u128::from(bits) * u128::from(self.sums[self.sums.len() - 1]);
        let at = self.sums.partition_point(|sum| u128::from(*sum) <= wide >> 64);
        let weight = u128::from(self.parts[at].weight);
        let below = u128::from(self.sums[at]) - weight;
        // What is left of the draw is uniform within the part.
        self.parts[at].latency.sample(((wide - (below << 64)) / weight) as u64)
    }
}

/// An empirical distribution: linear interpolation between quantiles.
#[derive(Clone, PartialEq, Debug)]
pub struct Empirical {
    points: Arc<[(Ratio, Duration)]>,
    /// The probabilities in parts of 2⁶⁴.
    thresholds: Arc<[u64]>,
}

impl Empirical {
    /// Returns the distribution through these points, each the probability of a delay up to this
    /// one, from 0 % to 100 %.
    ///
    /// # Errors
    /// If the points do not begin at 0 % or end at 100 %, if probabilities do not rise, or if
    /// delays fall.
    pub fn new(points: Vec<(Ratio, Duration)>) -> Result<Self, String> {
        let thresholds: Arc<[u64]> =
            points.iter().map(|(probability, _)| probability.threshold()).collect();
        if points.len() < 2 || thresholds[0] != 0 || thresholds[points.len() - 1] != u64::MAX {
            return Err("points must begin at \"0%\" and end at \"100%\"".into());
        }
        for pair in points.windows(2) {
            let ((lower, fast), (upper, slow)) = (pair[0], pair[1]);
            if lower.threshold() >= upper.threshold() {
                return Err(format!(
                    "the probabilities of points must increase, but {upper} follows {lower}"
                ));
            }
            if fast > slow {
                return Err(format!(
                    "the delays of points must not decrease, but {slow} ({upper}) follows {fast} \
                     ({lower})"
                ));
            }
        }
        Ok(Self { points: points.into(), thresholds })
    }

    /// Returns the points, as written.
    pub fn points(&self) -> &[(Ratio, Duration)] {
        &self.points
    }

    pub(super) fn sample(&self, bits: u64) -> Duration {
        let above = self.thresholds.partition_point(|threshold| *threshold <= bits);
        let Some((_, slow)) = self.points.get(above) else {
            return self.points[self.points.len() - 1].1;
        };
        let (fast, lower) = (self.points[above - 1].1, self.thresholds[above - 1]);
        let width = u128::from(self.thresholds[above] - lower);
        let along = (u128::from(bits - lower) << 64) / width;
        // Rounded down like every scaled draw; the last point itself is reached by the last bits.
        fast + Duration::from_nanos(scale(along as u64, (*slow - fast).as_nanos()))
    }
}
