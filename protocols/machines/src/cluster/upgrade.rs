//! A `deploy` that sets variables, so that each machine comes back with another command or environment.

use std::collections::BTreeMap;

use serde_json::{Map, Value as Json, json};
use sim_core::fault::Fault;
use sim_core::id::NodeId;
use sim_core::settings::ConfigError;
use sim_core::setup::Setup;
use sim_core::target::{Target, Targets};

use super::Cluster;
use super::words::{Scalar, is_used};

pub(crate) type Variables = BTreeMap<String, Scalar>;

/// Takes `vars = { version = 2 }`, and `"vars.version" = 2`.
fn variables(set: &Json) -> Result<Variables, String> {
    let mut all = Map::new();
    for (key, value) in set.as_object().into_iter().flatten() {
        match (key.strip_prefix("vars."), value) {
            (Some(name), _) => _ = all.insert(name.to_owned(), value.clone()),
            (None, Json::Object(inner)) if key == "vars" => all.extend(inner.clone()),
            (None, _) => {
                return Err(format!(
                    "a `deploy` of machines sets only variables, such as vars.version, and not `{key}`"
                ));
            }
        }
    }
    serde_json::from_value(Json::Object(all)).map_err(|error| error.to_string())
}

impl Cluster {
    /// The same cluster with other values of some variables.
    pub(crate) fn with_variables(&self, variables: &Variables) -> Self {
        let mut keys = self.keys.clone();
        keys.vars.extend(variables.clone());
        keys.incident.clear();
        Self::new(&keys, 1, &[])
    }

    /// Returns what each `deploy` makes of the cluster, and leaves its `set` in the form that the kernel reads.
    pub(super) fn upgrades(&mut self, setup: &mut Setup) -> Vec<Self> {
        let mut upgrades = Vec::new();
        for (place, spec) in setup.faults.iter_mut().enumerate() {
            let Fault::Deploy { target, set, .. } = &mut spec.fault else { continue };
            let groups = self.groups_among(target, &setup.network.regions);
            match variables(set).and_then(|all| Ok((self.upgrade(&all, &groups)?, all))) {
                Ok((_, all)) if all.is_empty() => {}
                Ok((upgrade, all)) => {
                    *set = json!({ "vars": all });
                    upgrades.push(upgrade);
                }
                Err(reason) if self.errors.is_empty() => {
                    let path = format!("fault[{place}].set");
                    self.errors.push(ConfigError { path, reason, runnable: false });
                }
                Err(_) => {}
            }
        }
        upgrades
    }

    /// The groups of the machines that these targets can be.
    fn groups_among(&self, targets: &Targets, zones: &BTreeMap<String, Vec<NodeId>>) -> Vec<usize> {
        let mut groups = Vec::new();
        for (node, host) in (0..).map(NodeId).zip(&self.hosts) {
            let can_be = |target: &Target| match target {
                Target::Node(named) => *named == node,
                Target::Zone(zone) => zones.get(zone).is_none_or(|nodes| nodes.contains(&node)),
                _ => true,
            };
            if targets.0.iter().any(can_be) {
                groups.extend(host.group);
            }
        }
        groups.dedup();
        groups
    }

    /// A variable that the restart would not see must not pass for an upgrade.
    fn upgrade(&self, variables: &Variables, groups: &[usize]) -> Result<Self, String> {
        let groups = Vec::from_iter(groups.iter().map(|place| &self.keys.machine[*place]));
        let at_boot = Vec::from_iter(groups.iter().flat_map(|group| group.texts_of_boot()));
        let on_disk = Vec::from_iter(groups.iter().flat_map(|group| group.texts_of_disk()));

        for name in variables.keys() {
            let placeholder = format!("{{{{{name}}}}}");
            if is_used(name, &on_disk) {
                return Err(format!(
                    "a `deploy` leaves the disk as it is, but a file has `{placeholder}`. \
                     List both files, and let the variable choose one in the `command`"
                ));
            }
            if !is_used(name, &at_boot) {
                return Err(format!(
                    "no machine of its `target` has `{placeholder}` in its `command` or `env`, \
                     so it would change nothing"
                ));
            }
        }

        let upgrade = self.with_variables(variables);
        upgrade.errors.first().map(|error| error.reason.clone()).map_or(Ok(upgrade), Err)
    }
}
