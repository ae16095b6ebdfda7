//! The runs in which a difference between a preset and its system matters.

use sim_core::fault::{Exit, Fault, FaultKind as Kind, FaultSpec};
use sim_core::simulation::Simulation;
use sim_core::target::Target;
use sim_core::time::Duration;

#[derive(Clone, Copy, Debug)]
pub(super) enum Case {
    /// It changes little, and only `explain` names it.
    Minor,
    Always,
    /// A fault of one of these kinds.
    Of(&'static [Kind]),
    /// A node's process ends in this way.
    Ends(Exit),
    /// A machine fails and returns.
    PowerFailure,
    /// A node returns with its disk.
    Restarts,
    /// More than one node is lost.
    SeveralLost,
    /// There are more nodes than copies of a key.
    Sharded,
    /// A node stops answering without closing its connections.
    Silence,
    /// So many nodes do that some client may lack a quorum of a key's replicas.
    SilentQuorum,
    /// Clocks are wrong.
    Clocks,
    /// More requests than this arrive during a slow sync.
    PerSync(u64),
    /// A key of the protocol has this text.
    Set(&'static str, &'static str),
    Both(&'static Self, &'static Self),
    Not(&'static Self),
    /// Some requests are reads.
    Reads,
    /// Clients wait fewer seconds than this for an answer.
    RetryWithin(u64),
}

pub(super) const CUTS: Case = Case::Of(&[Kind::Partition, Kind::OneWay]);
pub(super) const SLOW_DISKS: Case = Case::Of(&[Kind::DiskStall, Kind::DiskSlow]);

fn ends(spec: &FaultSpec, exit: Exit) -> bool {
    matches!(spec.fault, Fault::Crash { .. }) && spec.fault.exit() == exit
}

/// How many nodes a fault takes down; 2 stands for any more.
fn lost(spec: &FaultSpec) -> usize {
    let Fault::Crash { target, .. } = &spec.fault else { return 0 };
    if matches!(target.0[..], [Target::Node(_) | Target::Leader | Target::Random(1)]) {
        1
    } else {
        2
    }
}

impl Case {
    pub(super) fn holds(self, run: &dyn Simulation) -> bool {
        let setup = run.setup();
        let mut faults = setup.faults.iter();
        match self {
            Self::Minor => false,
            Self::Always => true,
            Self::Of(kinds) => faults.any(|spec| kinds.contains(&spec.fault.kind())),
            Self::Ends(exit) => faults.any(|spec| ends(spec, exit)),
            Self::PowerFailure => {
                Self::Of(&[Kind::Churn, Kind::Restart]).holds(run)
                    || faults.any(|spec| ends(spec, Exit::Silent) && spec.lasts.is_some())
            }
            Self::Restarts => {
                faults.any(|spec| spec.fault.kind() == Kind::Crash && spec.lasts.is_some())
            }
            Self::SeveralLost => faults.map(lost).sum::<usize>() > 1,
            Self::Sharded => serde_json::to_value(run.config()).is_ok_and(|config| {
                config["copies"].as_u64().is_some_and(|copies| copies < setup.nodes.into())
            }),
            Self::Silence => [Self::Ends(Exit::Silent), CUTS, Self::Of(&[Kind::Pause])]
                .iter()
                .any(|case| case.holds(run)),
            Self::SilentQuorum => {
                let config = serde_json::to_value(run.config()).unwrap_or_default();
                let load = serde_json::to_value(run.load()).unwrap_or_default();
                let needs_all = ["read", "write"].into_iter().any(|kind| {
                    config[format!("{kind}_quorum")] == config["copies"]
                        || !load[format!("{kind}_levels")]["all"].is_null()
                });
                let is_one_crash = matches!(&setup.faults[..], [spec] if lost(spec) == 1);
                Self::Silence.holds(run) && (needs_all || !is_one_crash)
            }
            Self::Clocks => {
                setup.clock != <_>::default()
                    || faults.any(|spec| matches!(spec.fault, Fault::Clock { .. }))
            }
            Self::PerSync(most) => run.workload().rate.is_some_and(|rate| {
                rate.interval(1) * most < setup.disk.sync.sample(u64::MAX / 10 * 9)
            }),
            Self::Set(key, value) => serde_json::to_value(run.config())
                .is_ok_and(|config| crate::base::values::text(&config[key]) == value),
            Self::RetryWithin(seconds) => run.workload().timeout < Duration::from_secs(seconds),
            Self::Not(case) => !case.holds(run),
            Self::Reads => serde_json::to_value(run.load()).is_ok_and(|load| load["reads"] != "0%"),
            Self::Both(one, other) => one.holds(run) && other.holds(run),
        }
    }
}

/// Few writes fall into a short lag, so a sample of runs can miss its loss.
pub(super) const LOSES_THE_LAG: (Case, &str) = (
    Case::Both(&Case::Set("acks", "1"), &Case::Of(&[Kind::Crash])),
    "can lose its replication lag with any primary; lag= sets that of your cluster",
);
