//! The settings of the pacemaker. Those that a scenario leaves open have the defaults of its protocol.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::bounds;
use sim_core::extras::{ExtraKeys, Extras};
use sim_core::pacing::Pacing;
use sim_core::settings::ConfigError;

/// Apart from the others, since HotStuff has this key in its own configuration.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Turns {
    /// Number of views in a row with one leader, which loses the rest of them at a timeout; default: the fewest with which
    /// the protocol stays live.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1), extend("x-drawn" = false))]
    leader_views: Option<u32>,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Rules {
    /// Factor by which failed views lengthen the timeout until the next commit, from 1 to 10, or "none"; default: 2.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    timeout_factor: Option<Growth>,
    /// Number of failed views for each such step; default: 1, or the protocol's own without `timeout_factor`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1), extend("x-drawn" = false))]
    growth_after: Option<u32>,
    /// Maximum number of such steps; default: 8, or the protocol's own without `timeout_factor`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(max = 64), extend("x-drawn" = false))]
    growth_steps: Option<u32>,
}

/// Apart from the others, since it needs a chain whose certificates show who votes.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Reputation {
    /// Whether a leader that has failed is passed over until it votes again; default: false.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    leader_reputation: Option<bool>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "a factor such as 1.5, or \"none\"")]
#[schemars(inline)]
enum Growth {
    Word(Word),
    Factor(f64),
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(inline)]
enum Word {
    /// The timeout is constant.
    None,
}

impl Turns {
    pub(crate) const KEYS: ExtraKeys = ExtraKeys::of::<Self>(&["leader_views"]);
}

impl Reputation {
    pub(crate) const KEYS: ExtraKeys = ExtraKeys::of::<Self>(&["leader_reputation"]);
}

impl Rules {
    pub(crate) const KEYS: ExtraKeys =
        ExtraKeys::of::<Self>(&["timeout_factor", "growth_after", "growth_steps"]);

    /// Whether a scenario sets any of them.
    pub(crate) const fn are_set(self) -> bool {
        self.timeout_factor.is_some() || self.growth_after.is_some() || self.growth_steps.is_some()
    }

    fn factor(self) -> Option<f64> {
        Some(match self.timeout_factor? {
            Growth::Word(Word::None) => 1.0,
            Growth::Factor(factor) => factor,
        })
    }
}

/// The defaults of a protocol, with what a scenario sets.
pub(crate) fn of(mut pacing: Pacing, extras: &Extras) -> Pacing {
    let (turns, rules): (Turns, Rules) = (extras.settings(), extras.settings());
    // One factor has to mean the same for all protocols.
    if let Some(factor) = rules.factor() {
        pacing = pacing.with_growth(Pacing::USUAL.growth_after, Pacing::USUAL.growth_steps);
        pacing.growth = (factor * 1_000.0).round() as u32;
    }

    pacing.leader_views = turns.leader_views.unwrap_or(pacing.leader_views);
    pacing.growth_after = rules.growth_after.unwrap_or(pacing.growth_after);
    pacing.growth_steps = rules.growth_steps.unwrap_or(pacing.growth_steps).min(64);
    let Reputation { leader_reputation } = extras.settings();
    pacing.has_reputation = leader_reputation.unwrap_or(pacing.has_reputation);
    pacing
}

pub(crate) fn errors(extras: &Extras) -> Vec<ConfigError> {
    let (turns, rules): (Turns, Rules) = (extras.settings(), extras.settings());
    let mut errors = [bounds::violated(&turns), bounds::violated(&rules)].concat();
    if let Some(factor) = rules.factor().filter(|factor| !(1.0..=10.0).contains(factor)) {
        errors.push(ConfigError {
            path: "timeout_factor".to_owned(),
            reason: format!(
                "timeout_factor is {factor}, but must be a factor from 1 to 10, or \"none\""
            ),
            runnable: false,
        });
    }
    errors
}
