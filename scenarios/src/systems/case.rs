//! The runs in which a difference between a preset and its system matters.

use sim_core::fault::{Exit, Fault, FaultKind as Kind, FaultSpec};

use super::runs::Runs;

#[derive(Clone, Copy, Debug)]
pub(super) enum Circumstance {
    /// It changes little, and only `explain` names it.
    Minor,
    Always,
    /// Any fault had an effect.
    Faults,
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
    /// The protocol lacks this key.
    Unset(&'static str),
    Both(&'static Self, &'static Self),
    Not(&'static Self),
    /// Some requests are reads.
    Reads,
    /// The case holds among the faults that can hit the leader.
    OfLeader(&'static Self),
    /// It holds among the faults whose end the clients had to wait for.
    Awaited(&'static Self),
    /// A condition of one system.
    Own(fn(&Runs<'_>) -> bool),
}

pub(super) const CUTS: Circumstance = Circumstance::Of(&[Kind::Partition, Kind::OneWay]);
pub(super) const SLOW_DISKS: Circumstance = Circumstance::Of(&[Kind::DiskStall, Kind::DiskSlow]);

pub(super) fn ends(spec: &FaultSpec, exit: Exit) -> bool {
    matches!(spec.fault, Fault::Crash { .. }) && spec.fault.exit() == exit
}

impl Circumstance {
    pub(super) fn holds(self, runs: &Runs<'_>) -> bool {
        let (run, config) = (runs.simulation, &runs.protocol);
        let (setup, mut faults) = (run.setup(), runs.faults.iter());
        let lost =
            || runs.hit(&runs.only(|it| matches!(it.fault, Fault::Crash { .. })).faults).count();
        match self {
            Self::Minor => false,
            Self::Always => true,
            Self::Faults => !runs.all_faults().is_empty(),
            Self::Of(kinds) => faults.any(|spec| kinds.contains(&spec.fault.kind())),
            Self::Ends(exit) => faults.any(|spec| ends(spec, exit)),
            Self::PowerFailure => {
                Self::Of(&[Kind::Churn, Kind::Restart]).holds(runs)
                    || faults.any(|spec| ends(spec, Exit::Silent) && spec.lasts.is_some())
            }
            Self::Restarts => {
                faults.any(|spec| spec.fault.kind() == Kind::Crash && spec.lasts.is_some())
            }
            Self::SeveralLost => lost() > 1,
            Self::Sharded => config["copies"]
                .as_u64()
                .or(config["members"].as_u64())
                .is_some_and(|copies| copies < setup.nodes.into()),
            Self::Silence => [Self::Ends(Exit::Silent), CUTS, Self::Of(&[Kind::Pause])]
                .iter()
                .any(|case| case.holds(runs)),
            Self::SilentQuorum => {
                let load = serde_json::to_value(run.load()).unwrap_or_default();
                let needs_all = ["read", "write"].into_iter().any(|kind| {
                    config[format!("{kind}_quorum")] == config["copies"]
                        || !load[format!("{kind}_levels")]["all"].is_null()
                });
                let is_one_crash = setup.faults.len() == 1 && lost() == 1;
                Self::Silence.holds(runs) && (needs_all || !is_one_crash)
            }
            Self::Clocks => {
                setup.clock != <_>::default()
                    || faults.any(|spec| matches!(spec.fault, Fault::Clock { .. }))
            }
            Self::PerSync(most) => run.workload().rate.is_some_and(|rate| {
                rate.interval(1) * most < setup.disk.sync.sample(u64::MAX / 10 * 9)
            }),
            Self::Set(key, value) => crate::base::values::text(&config[key]) == value,
            Self::Unset(key) => config[key].is_null(),
            Self::OfLeader(case) => case.holds(&runs.only(|spec| runs.may_hit_leader(spec))),
            // Clients notice a fault only with their next request.
            Self::Awaited(case) => case.holds(&runs.only(|spec| {
                spec.lasts.is_some_and(|lasts| runs.outage >= 0.8 * lasts.min.as_millis_f64())
            })),
            Self::Own(holds) => holds(runs),
            Self::Not(case) => !case.holds(runs),
            Self::Reads => serde_json::to_value(run.load()).is_ok_and(|load| load["reads"] != "0%"),
            Self::Both(one, other) => one.holds(runs) && other.holds(runs),
        }
    }
}
