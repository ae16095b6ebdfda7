//! Keys whose popularity follows Zipf's law.

use std::sync::Arc;

use sim_core::rng::{ChaCha, Random as _};

const STEEPEST: f64 = 10.0;

pub(super) fn error(skew: Option<f64>) -> Option<(&'static str, String)> {
    let skew = skew.filter(|it| !(0.0..=STEEPEST).contains(it))?;
    Some(("skew", format!("skew is {skew}, but must be from 0 to {STEEPEST}")))
}

pub(super) fn popularity(skew: Option<f64>, keys: u32) -> Popularity {
    let Some(skew) = skew else { return Popularity::Uniform(keys) };
    let (mut sums, mut sum) = (Vec::new(), 0.0);
    for rank in 1..=keys {
        sum += libm::pow(rank.into(), -skew);
        sums.push(sum);
    }
    Popularity::Cumulative(sums.into())
}

/// A distribution of keys from 0.
#[derive(Clone)]
pub(super) enum Popularity {
    Uniform(u32),
    /// The weight of each key together with those before it.
    Cumulative(Arc<[f64]>),
}

impl Popularity {
    pub(super) fn draw(&self, rng: &mut ChaCha) -> u32 {
        match self {
            Self::Uniform(keys) => rng.below((*keys).into()) as u32,
            Self::Cumulative(sums) => {
                let drawn = rng.unit() * sums[sums.len() - 1];
                sums.partition_point(|sum| *sum < drawn) as u32
            }
        }
    }
}
