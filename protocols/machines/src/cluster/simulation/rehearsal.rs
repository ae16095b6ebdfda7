//! The run of a job in which nothing goes wrong. It shows which effects a success has.

use std::collections::BTreeMap;
use std::sync::Mutex;

use serde_json::json;
use sim_core::digest::Digest;
use sim_core::setup::Setup;

use super::{Machines, Purpose};
use crate::cluster::keys::Keys;
use crate::job::first_with_same_start;
use crate::job::verdict::Rehearsal;
use crate::lock;

/// The cases of a search share them.
static KNOWN: Mutex<BTreeMap<u64, Rehearsal>> = Mutex::new(BTreeMap::new());

/// The settings of that run. `None` if it is not needed, since nothing goes wrong anyway or each tool states its effects.
pub(super) fn without_faults(keys: &Keys, setup: &Setup) -> Option<(Keys, Setup)> {
    let is_open = keys.tool.iter().any(|tool| tool.least_effects.or(tool.most_effects).is_none());
    let calls_fail =
        keys.agent.iter().any(|agent| agent.call_errors.or(agent.call_hangs).is_some());
    if !is_open || setup.faults.is_empty() && keys.providers.is_none() && !calls_fail {
        return None;
    }

    let (mut keys, mut setup) = (keys.clone(), setup.clone());
    (keys.incident, keys.providers, setup.faults) = (Vec::new(), None, Vec::new());
    for agent in &mut keys.agent {
        (agent.call_errors, agent.call_hangs, agent.competence) = (None, None, None);
    }
    Some((keys, setup))
}

impl Machines {
    /// What the job does in that run, from the same snapshot as with this seed.
    pub(super) fn rehearsal(&self, seed: u64) -> Option<Rehearsal> {
        let (calm, seed) = (self.calm.as_ref()?, first_with_same_start(seed));
        let settings = (json!(calm.cluster.keys).to_string(), format!("{:?}", calm.inner.setup()));
        let key = Digest::of(&(settings, seed));
        if let Some(known) = lock(&KNOWN).get(&key) {
            return Some(known.clone());
        }

        let (_, (), system) = calm.around(seed, Purpose::Outcome, |inner| (inner.run(seed), ()));
        let rehearsal = system?.run().job.as_rehearsal()?;
        lock(&KNOWN).insert(key, rehearsal.clone());
        Some(rehearsal)
    }
}
