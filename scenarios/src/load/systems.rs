//! What is known of the real systems behind the presets: what their clients meet, what the model leaves out, and which
//! cases were compared with measurements.

mod case;
mod table;

use sim_core::fault::Fault;
use sim_core::setup::Setup;
use sim_core::simulation::{Entry, Simulation};

use self::case::Case;
use self::table::SYSTEMS;

/// A system that `like` names.
#[derive(Debug)]
pub(crate) struct System {
    pub(crate) name: &'static str,
    title: &'static str,
    /// Whether a follower passes a request on to the leader.
    pub(crate) forwards: bool,
    /// What the real system does otherwise, each to follow "real NAME", and when a screen says so.
    differences: &'static [(Case, &'static str)],
    /// The keys that the preset does not set, and whose defaults were compared with the system. Each agrees, or is among
    /// the differences.
    pub(crate) checked: &'static str,
    /// The keys that describe no default of the system: its users' work, or mechanisms that it lacks.
    pub(crate) not_applicable: &'static str,
    pub(crate) trials: Option<Trials>,
}

impl System {
    fn sentence(&self, words: &str) -> String {
        format!("Real {} {words}.", self.title)
    }

    pub(crate) fn differences(&self) -> Vec<String> {
        self.differences.iter().map(|(_, words)| self.sentence(words)).collect()
    }

    /// The longest recovery in milliseconds by its makers' estimate, if the model leaves out a part of it.
    pub(crate) fn estimated_recovery(&self, run: &dyn Simulation) -> Option<f64> {
        let mut estimates = table::ESTIMATED_RECOVERIES.into_iter();
        let (.., millis) =
            estimates.find(|(name, case, _)| *name == self.name && case.holds(run))?;
        Some(millis)
    }

    pub(crate) fn unsynced_millis(&self) -> Option<f64> {
        table::UNSYNCED.into_iter().find(|(name, _)| *name == self.name).map(|(_, millis)| millis)
    }

    pub(crate) fn has_own_buffers(&self) -> bool {
        table::WITH_OWN_BUFFERS.contains(&self.name)
    }

    pub(crate) fn has_virtual_nodes(&self) -> bool {
        table::WITH_VIRTUAL_NODES.contains(&self.name)
    }

    /// The differences that concern the faults or the load of a run.
    pub(crate) fn differences_in(&self, run: &dyn Simulation) -> Vec<String> {
        self.differences
            .iter()
            .filter(|(case, _)| case.holds(run))
            .map(|(_, words)| self.sentence(words))
            .collect()
    }
}

/// The measurements of a system in `benches/clusters`.
#[derive(Debug)]
pub(crate) struct Trials {
    /// The programs, the machine and the cases, in words.
    pub(crate) words: &'static str,
    nodes: &'static [u32],
    /// Whether a fault is one of those that were measured.
    covers: fn(&Fault) -> bool,
}

impl Trials {
    /// Whether this is a measured size with one measured fault, in one place and without loss.
    pub(crate) fn cover(&self, setup: &Setup) -> bool {
        self.nodes.contains(&setup.nodes)
            && setup.network.regions.len() < 2
            && setup.network.loss.is_never()
            && matches!(&setup.faults[..], [spec] if (self.covers)(&spec.fault))
    }
}

/// The protocol that the name of a system stands for: the first that has its preset.
pub(crate) fn protocol(system: &str) -> Option<&'static Entry> {
    find(system)?;
    let has_preset = |entry: &&Entry| entry.presets.iter().any(|preset| preset.name == system);
    crate::base::registry::entries().iter().find(has_preset)
}

/// The systems that can be named in place of a protocol.
pub(crate) fn names() -> Vec<&'static str> {
    SYSTEMS.iter().map(|system| system.name).filter(|name| protocol(name).is_some()).collect()
}

/// Well-known systems without a preset that replicate in one way.
pub(crate) struct Family {
    names: &'static [&'static str],
    /// How they replicate, to follow "it uses".
    pub(crate) method: &'static str,
    /// The protocol or preset that replicates in the same way.
    pub(crate) protocol: Option<&'static str>,
}

const WITHOUT_PRESET: &[Family] = &[
    Family {
        names: &["mysql", "mariadb"],
        method: "primary-backup replication",
        protocol: Some("primary-backup"),
    },
    Family {
        names: &["postgres", "postgresql"],
        method: "streaming replication",
        protocol: Some("patroni"),
    },
    Family {
        names: &["redis", "valkey"],
        method: "asynchronous replication",
        protocol: Some("sentinel"),
    },
    Family { names: &["zookeeper"], method: "Zab", protocol: None },
    Family { names: &["mongodb", "mongo"], method: "pull-based replication", protocol: None },
    Family {
        names: &["tikv", "tidb", "nomad", "yugabytedb", "redpanda", "rqlite", "dqlite"],
        method: "Raft",
        protocol: Some("raft"),
    },
    Family {
        names: &["spanner", "chubby", "dynamodb"],
        method: "Multi-Paxos",
        protocol: Some("multi-paxos"),
    },
    Family {
        names: &["scylla", "scylladb", "voldemort"],
        method: "read and write quorums",
        protocol: Some("quorum-store"),
    },
    Family {
        names: &["tigerbeetle"],
        method: "Viewstamped Replication",
        protocol: Some("viewstamped-replication"),
    },
];

/// The family of a system that has no preset, in any letter case.
pub(crate) fn without_preset(name: &str) -> Option<&'static Family> {
    WITHOUT_PRESET.iter().find(|it| it.names.iter().any(|known| known.eq_ignore_ascii_case(name)))
}

/// The system of a preset; `None` for one that follows a paper.
pub(crate) fn find(preset: &str) -> Option<&'static System> {
    SYSTEMS.iter().find(|system| system.name == preset)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use crate::load::defaults::schemas;

    #[test]
    fn a_preset_inherits_nothing_unchecked() {
        for entry in protocols::REGISTRY {
            for preset in entry.presets.iter().filter(|preset| preset.name != "paper") {
                let system = super::find(preset.name).expect(preset.name);
                let set: toml::Table = preset.settings.parse().unwrap();
                let listed = [system.checked, system.not_applicable]
                    .into_iter()
                    .flat_map(str::split_whitespace);
                let covered: BTreeSet<&str> =
                    set.keys().map(String::as_str).chain(listed).collect();
                let keys = schemas(entry);
                assert_eq!(
                    covered,
                    keys.keys().map(String::as_str).collect(),
                    "{} of {}",
                    preset.name,
                    entry.name
                );
            }
        }
    }
}
