//! The pacing of leaders: the same for all compared sides, named in the answer, and allowed for by the liveness timeout.

use serde_json::json;
use sim_core::fault::{Fault, FaultSpec};
use sim_core::pacing::Pacing;
use sim_core::simulation::Simulation;
use sim_core::time::Duration;

use super::{Assumed, DEFAULT, Derivation, Timing};
use crate::base::assumed::SHARED;
use crate::base::key;
use crate::load::defaults::schemas;
use crate::systems::runs::resolve;

fn of_views(views: u32) -> String {
    match views {
        1 => "a new leader in each view".to_owned(),
        _ => format!("leaders keep {views} views"),
    }
}

fn of_growth(pacing: Pacing) -> String {
    let grows = match pacing.growth {
        _ if pacing.growth_steps == 0 => return "constant timeout".to_owned(),
        2_000 => "doubles".to_owned(),
        thousandths => format!("grows {}-fold", f64::from(thousandths) / 1e3),
    };
    match pacing.growth_after {
        1 => format!("timeout {grows} after each failed view"),
        views => format!("timeout {grows} after {views} failed views"),
    }
}

impl Derivation<'_> {
    /// Applies and names the pacing. Returns the views in a row that the protocol asks for; `None` if it has no pacemaker.
    pub(super) fn pacing(&mut self) -> Option<u32> {
        let nodes = self.valid_nodes()?;
        if !schemas(self.entry).contains_key("timeout_factor") {
            return None;
        }
        // Tendermint has a growth of its own unless it is given the common one, and no turns of several views.
        let own = self.trial(nodes)?.pacing();
        let has_turns = schemas(self.entry).contains_key("leader_views");
        let wanted =
            own.filter(|_| !self.has(key::LEADER_VIEWS.path)).map_or(1, |own| own.leader_views);

        // Without faults no timeout ends.
        let has_faults = self.has("fault") || self.has("network.loss");
        if let Some(views) = self.read::<Timing>(Timing::KEY).and_then(|it| it.leader_views) {
            let mut words = of_views(views);
            words.extend((views > 1).then_some(", since one side needs that"));
            if has_turns {
                self.assume(key::LEADER_VIEWS.path, json!(views), &words, SHARED);
            }

            let steps = self.read("protocol.growth_steps").unwrap_or(Pacing::USUAL.growth_steps);
            let shared =
                Pacing::USUAL.with_growth(self.read("protocol.growth_after").unwrap_or(1), steps);
            let words =
                if has_faults { of_growth(shared) + " on all sides" } else { String::new() };
            if !self.has("protocol.timeout_growth") {
                self.assume(
                    key::TIMEOUT_FACTOR.path,
                    json!(f64::from(shared.growth) / 1e3),
                    &words,
                    SHARED,
                );
            }
        }

        if let Some(own) = own.filter(|_| has_faults) {
            for (path, words) in [
                (key::LEADER_VIEWS.path, of_views(own.leader_views)),
                (key::TIMEOUT_FACTOR.path, of_growth(own)),
            ] {
                if !self.has(path) && (has_turns || path != key::LEADER_VIEWS.path) {
                    self.assumed.push(Assumed::new(path, words, DEFAULT));
                }
            }
        }
        Some(wanted)
    }

    /// How long the views of all faulty leaders may take.
    pub(super) fn longest_recovery(&self, trial: &dyn Simulation) -> Duration {
        let Some(pacing) = trial.pacing() else { return Duration::ZERO };
        let tolerated = trial.contract().safety.byzantine;

        let mut faulty = 0;
        for fault in self.faults() {
            let count = match fault.read::<FaultSpec>() {
                Ok(spec) if spec.every.is_some() || spec.rate.is_some() => 0,
                Ok(FaultSpec { fault: Fault::Heal | Fault::Restart { .. }, .. }) => continue,
                Ok(spec) => {
                    let (named, drawn) = resolve(trial, &spec.fault.targets());
                    (named.len() + drawn) as u32
                }
                Err(_) => 0,
            };
            // A profile, a region or a fault that comes again can take any number.
            faulty = (faulty + if count == 0 { tolerated } else { count }).min(tolerated);
        }

        let [trip, sync] = self.exchange();
        pacing.longest_recovery(faulty, trip.saturating_add(sync))
    }
}
