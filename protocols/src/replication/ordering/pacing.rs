//! The settings of the pacemaker. Those that a scenario leaves open have the defaults of its protocol.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::pacing::Pacing;
use sim_core::settings::ConfigError;

/// The value of `timeout_factor`.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "a factor such as 1.5, or \"none\"")]
#[schemars(inline)]
pub enum Growth {
    /// The word for a factor of 1.
    Word(Word),
    /// Any factor.
    Factor(f64),
}

/// A value of `timeout_factor` that is no number.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(inline)]
pub enum Word {
    /// The timeout is constant.
    None,
}

impl Growth {
    const fn factor(self) -> f64 {
        match self {
            Self::Word(Word::None) => 1.0,
            Self::Factor(factor) => factor,
        }
    }

    pub(crate) fn error(self) -> Option<ConfigError> {
        let factor = Some(self.factor()).filter(|factor| !(1.0..=10.0).contains(factor))?;
        let reason =
            format!("timeout_factor is {factor}, but must be a factor from 1 to 10, or \"none\"");
        Some(ConfigError { path: "timeout_factor".to_owned(), reason, runnable: false })
    }
}

/// The default pacing of a protocol, with the `timeout_factor`, `growth_after` and `growth_steps` of a scenario.
pub(crate) fn with_growth(
    mut pacing: Pacing,
    factor: Option<Growth>,
    after: Option<u32>,
    steps: Option<u32>,
) -> Pacing {
    // One factor has to mean the same for all protocols.
    if let Some(factor) = factor {
        pacing = pacing.with_growth(Pacing::USUAL.growth_after, Pacing::USUAL.growth_steps);
        pacing.growth = (factor.factor() * 1_000.0).round() as u32;
    }
    pacing.growth_after = after.unwrap_or(pacing.growth_after);
    pacing.growth_steps = steps.unwrap_or(pacing.growth_steps).min(64);
    pacing
}
