//! The pacing of leaders: named in the answer, and allowed for by the liveness timeout.

use sim_core::fault::{Fault, FaultSpec};
use sim_core::pacing::Pacing;
use sim_core::simulation::Simulation;
use sim_core::time::Duration;

use super::{Assumed, DEFAULT, Derivation};
use crate::base::key;
use crate::load::own_keys::schemas;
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
    /// Names the pacing, where faults let it act.
    pub(super) fn pacing(&mut self) {
        let keys = schemas(self.entry);
        let has_faults = self.has("fault") || self.has("network.loss");
        if !has_faults || !keys.contains_key("timeout_factor") {
            return;
        }
        let Some(own) = self.own_trial().and_then(|trial| trial.facts().pacing) else { return };

        let views = (key::LEADER_VIEWS.path, of_views(own.leader_views));
        let views = keys.contains_key("leader_views").then_some(views);
        for (path, words) in views.into_iter().chain([(key::TIMEOUT_FACTOR.path, of_growth(own))]) {
            if !self.has(path) {
                self.assumed.push(Assumed::new(path, words, DEFAULT));
            }
        }
    }

    /// How long the views of all faulty leaders may take.
    pub(super) fn longest_recovery(&self, trial: &dyn Simulation) -> Duration {
        let Some(pacing) = trial.facts().pacing else { return Duration::ZERO };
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
