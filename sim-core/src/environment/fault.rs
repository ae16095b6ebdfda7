//! Faults: kinds, targets, times and durations.
//!
//! Every fault is an entry of one schedule. Targets may be symbolic (`leader`, `minority`) and are
//! resolved when the fault is injected, from the protocol events that nodes have announced.

mod exit;
mod keys;
mod kind;
mod profile;
mod shape;

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::environment::adversary::AttackSpec;
use crate::environment::link_fault::LinkFault;
use crate::environment::target::{Target, Targets};
use crate::interface::protocol_event::ProtocolEventKind;
use crate::interface::workload::Rate;
use crate::values::id::{NodeId, NodeSet};
use crate::values::rng::Ratio;
use crate::values::time::{Duration, DurationRange, Shift};

pub use crate::interface::machine::incident::{Incident, IncidentKind};
pub use exit::Exit;
pub use keys::KEYS;
pub use kind::{FaultKind, KindInfo};
pub use profile::{Profile, ProfileSpec};
pub use shape::Shape;

/// The fault.
#[derive(Clone, PartialEq, Debug)]
pub enum Fault {
    /// Network partition into groups; nodes in no group form one more.
    Partition {
        /// The groups.
        groups: Vec<Targets>,
    },
    /// Partial network partition: connectivity is no longer transitive.
    Reshape {
        /// Which links stay up.
        shape: Shape,
        /// Nodes in the first places of the shape, in this order; the others are drawn.
        first: Option<Targets>,
    },
    /// One-way partition: messages are lost in one direction only.
    OneWay {
        /// Senders whose messages are lost.
        from: Targets,
        /// Receivers that no longer get them.
        to: Targets,
    },
    /// End of all partitions.
    Heal,
    /// Link fault: loss, delay, duplication and the like.
    Link {
        /// The link fault.
        trouble: LinkFault,
        /// Senders; `None` for all.
        from: Option<Targets>,
        /// Receivers; `None` for all.
        to: Option<Targets>,
        /// Message kinds; empty for all.
        messages: Vec<String>,
    },
    /// Swizzle clogging: the messages of nodes are held node by node and released node by node,
    /// each from a drawn time in the first half of the fault to a drawn time in the second (as in
    /// FoundationDB's simulation: Wilson, "Testing Distributed Systems w/ Deterministic
    /// Simulation", Strange Loop 2014).
    SwizzleClog {
        /// Affected nodes.
        target: Targets,
    },
    /// Crash: nodes lose memory, pending output and, if `loss` says so, disk contents.
    Crash {
        /// Nodes that crash.
        target: Targets,
        /// How they go down.
        how: Exit,
        /// Durable records that are lost.
        loss: Loss,
        /// Records of an unfinished sync that survive; `None` for the default in `[disk]`.
        keeps: Option<CrashKeeps>,
        /// Number of further messages that a node sends before it crashes, at least 1; `None` for
        /// an immediate crash. Only a silent crash can wait.
        after_sends: Option<u32>,
    },
    /// Restart of nodes that are down.
    Restart {
        /// Nodes that restart.
        target: Targets,
    },
    /// Process pause: messages and timers of a node wait while its clocks go on.
    Pause {
        /// Paused nodes.
        target: Targets,
    },
    /// Slow nodes: each input takes additional processing time.
    SlowNode {
        /// Slow nodes.
        target: Targets,
        /// Processing time of each input, beside that of `[cost]`; above 0.
        work: Duration,
    },
    /// Churn: each node crashes and restarts again and again, independently.
    Churn {
        /// Churning nodes.
        target: Targets,
        /// Time that a node is up, drawn anew each time; above 0.
        up: DurationRange,
        /// Time that a node is down, drawn anew each time; above 0.
        down: DurationRange,
    },
    /// Deployment: nodes restart one after the other, and run with other settings from then on.
    Deploy {
        /// Nodes that restart, in their order.
        target: Targets,
        /// Time that each node is down; above 0.
        down: DurationRange,
        /// Time from the return of one node to the stop of the next.
        pause: Duration,
        /// Keys of `[protocol]` with their new values.
        set: serde_json::Value,
    },
    /// Clock fault.
    Clock {
        /// Nodes whose clocks are affected.
        target: Targets,
        /// The kind of clock or disk fault.
        trouble: ClockTrouble,
    },
    /// Disk fault.
    Disk {
        /// Nodes whose disks are affected.
        target: Targets,
        /// The kind of clock or disk fault.
        trouble: DiskTrouble,
    },
    /// Byzantine fault: the adversary controls nodes until the end of the run.
    Corrupt {
        /// Corrupted nodes.
        target: Targets,
        /// Attack of these nodes; `None` for that of `[adversary]`.
        conduct: Option<AttackSpec>,
    },
    /// Load surge: each request of an open loop is made `factor` times.
    Surge {
        /// Factor on the number of requests, at least 2.
        factor: u32,
    },
    /// Duplicate requests: a request reaches its node twice.
    RequestTwice {
        /// Probability, drawn for each attempt of a request.
        probability: Ratio,
    },
    /// Client crash: clients make no more requests and ignore answers.
    ClientCrash {
        /// Number of clients, drawn among those that are up; at least 1.
        clients: u32,
    },
    /// Member change: an operator wants nodes in the cluster, or out of it.
    Members {
        /// The nodes.
        target: Targets,
        /// Whether they join.
        joins: bool,
    },
    /// An incident hits a request that a job makes to its provider or to a tool.
    Request(Incident),
    /// An operator runs a command on machines, beside their programs.
    Operate {
        /// The machines.
        target: Targets,
        /// The name of the command in `[operator]`.
        command: String,
    },
}

/// Durable records that a crash loses, beside those of an unfinished sync.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Loss {
    /// Nothing.
    Nothing,
    /// The last records, so many, at least 1: the disk returns to an older state.
    Records(u32),
    /// Everything.
    Everything,
}

/// Records of an unfinished sync that survive a crash.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CrashKeeps {
    /// None.
    Nothing,
    /// A prefix of random length.
    Prefix,
    /// A prefix of random length, and a torn record whose checksum does not match.
    Torn,
    /// All.
    Everything,
}

/// Clock faults.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ClockTrouble {
    /// Step of the wall clock, forward or back.
    Step(Shift),
    /// Forward jump of both clocks, as when a virtual machine is migrated; timers that are due by
    /// then fire.
    Jump(Duration),
    /// Drift of both clocks in parts per million, −900,000 to 9,000,000; negative for slower.
    Drift(i32),
    /// Strobe: the wall clock alternates between the right time and an offset.
    Strobe {
        /// Offset while it is wrong, above 0.
        by: Duration,
        /// Length of one alternation, above 0.
        period: Duration,
    },
    /// Wave: the offset of the wall clock oscillates linearly.
    Wave {
        /// Amplitude, above 0.
        by: Duration,
        /// Period, above 0.
        period: Duration,
    },
}

/// Disk faults.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DiskTrouble {
    /// No sync completes.
    Stall,
    /// Factor on the latency of syncs, at least 2; latencies below 100 µs count as 100 µs.
    Slow(u32),
    /// Full disk: a node that must write crashes.
    Full,
    /// One sync fails: the node crashes, and the sync is lost. (A protocol that went on would not
    /// know what is on its disk; see Rebello and others, "Can Applications Recover from fsync
    /// Failures?", USENIX ATC 2020.)
    Fail,
    /// Lying disk: syncs are reported complete and are not, so a crash loses what was written
    /// meanwhile.
    Lie,
    /// Number of random records that are corrupted, at least 1; checksums detect them at the next
    /// boot.
    Corrupt(u32),
}

impl Fault {
    /// Returns a partition of these nodes from the rest.
    pub fn apart(target: Target) -> Self {
        Self::Partition { groups: vec![target.into()] }
    }

    /// Returns a crash that keeps the disk.
    pub fn crash(target: Target) -> Self {
        let target = target.into();
        Self::Crash {
            target,
            how: Exit::Silent,
            loss: Loss::Nothing,
            keeps: None,
            after_sends: None,
        }
    }

    /// Returns a corruption with the attack of `[adversary]`.
    pub fn corrupt(target: Target) -> Self {
        Self::Corrupt { target: target.into(), conduct: None }
    }

    /// Returns the kind of the fault.
    pub const fn kind(&self) -> FaultKind {
        match self {
            Self::Partition { .. } | Self::Reshape { .. } => FaultKind::Partition,
            Self::OneWay { .. } => FaultKind::OneWay,
            Self::Heal => FaultKind::Heal,
            Self::Link { trouble, .. } => match trouble {
                LinkFault::Loss { .. } => FaultKind::Loss,
                LinkFault::BurstLoss { .. } => FaultKind::BurstLoss,
                LinkFault::Delay { .. } => FaultKind::Delay,
                LinkFault::SlowDown { .. } => FaultKind::SlowLink,
                LinkFault::Duplicate { .. } => FaultKind::Duplicate,
                LinkFault::Reorder { .. } => FaultKind::Reorder,
                LinkFault::Corrupt { .. } => FaultKind::Garble,
                LinkFault::Bandwidth { .. } => FaultKind::Bandwidth,
                LinkFault::Clog => FaultKind::Clog,
            },
            Self::SwizzleClog { .. } => FaultKind::SwizzleClog,
            Self::Crash { loss: Loss::Nothing, .. } => FaultKind::Crash,
            Self::Crash { loss: Loss::Records(_), .. } => FaultKind::Rollback,
            Self::Crash { loss: Loss::Everything, .. } => FaultKind::Wipe,
            Self::Restart { .. } => FaultKind::Restart,
            Self::Pause { .. } => FaultKind::Pause,
            Self::SlowNode { .. } => FaultKind::SlowNode,
            Self::Churn { .. } => FaultKind::Churn,
            Self::Deploy { .. } => FaultKind::Deploy,
            Self::Clock { trouble, .. } => match trouble {
                ClockTrouble::Step(_) => FaultKind::ClockStep,
                ClockTrouble::Jump(_) => FaultKind::ClockJump,
                ClockTrouble::Drift(_) => FaultKind::ClockDrift,
                ClockTrouble::Strobe { .. } => FaultKind::ClockStrobe,
                ClockTrouble::Wave { .. } => FaultKind::ClockWave,
            },
            Self::Disk { trouble, .. } => match trouble {
                DiskTrouble::Stall => FaultKind::DiskStall,
                DiskTrouble::Slow(_) => FaultKind::DiskSlow,
                DiskTrouble::Full => FaultKind::DiskFull,
                DiskTrouble::Fail => FaultKind::DiskFail,
                DiskTrouble::Lie => FaultKind::DiskLie,
                DiskTrouble::Corrupt(_) => FaultKind::DiskCorrupt,
            },
            Self::Corrupt { .. } => FaultKind::Corrupt,
            Self::Surge { .. } => FaultKind::Surge,
            Self::RequestTwice { .. } => FaultKind::RequestTwice,
            Self::ClientCrash { .. } => FaultKind::ClientCrash,
            Self::Request(_) => FaultKind::Incident,
            Self::Operate { .. } => FaultKind::Operate,
            Self::Members { joins: false, .. } => FaultKind::Remove,
            Self::Members { joins: true, .. } => FaultKind::Add,
        }
    }

    /// Returns all targets of the fault.
    pub fn targets(&self) -> Vec<Target> {
        match self {
            Self::Partition { groups } => groups.iter().flat_map(|group| group.0.clone()).collect(),
            Self::Reshape { first, .. } => first.iter().flat_map(|first| first.0.clone()).collect(),
            Self::OneWay { from, to } => [from.0.clone(), to.0.clone()].concat(),
            Self::Link { from, to, .. } => {
                from.iter().chain(to).flat_map(|targets| targets.0.clone()).collect()
            }
            Self::Heal
            | Self::Surge { .. }
            | Self::RequestTwice { .. }
            | Self::ClientCrash { .. }
            | Self::Request(_) => Vec::new(),
            Self::Corrupt { target, conduct } => {
                let against = conduct.iter().flat_map(|conduct| &conduct.against);
                let against = against.flat_map(|against| against.0.clone());
                target
                    .0
                    .iter()
                    .cloned()
                    .chain(against.filter(|it| *it != Target::HonestHalf))
                    .collect()
            }
            Self::SwizzleClog { target }
            | Self::Crash { target, .. }
            | Self::Restart { target }
            | Self::Pause { target }
            | Self::SlowNode { target, .. }
            | Self::Churn { target, .. }
            | Self::Deploy { target, .. }
            | Self::Clock { target, .. }
            | Self::Disk { target, .. }
            | Self::Operate { target, .. }
            | Self::Members { target, .. } => target.0.clone(),
        }
    }

    /// The node that a cut has on both of its sides, which cannot be. `nodes` gives those that a target stands for.
    pub(crate) fn node_on_both_sides(
        &self,
        nodes: &mut dyn FnMut(&Target) -> NodeSet,
    ) -> Option<NodeId> {
        let mut side = |targets: &Targets| {
            let mut side = NodeSet::EMPTY;
            targets.0.iter().for_each(|target| side.extend(nodes(target).iter()));
            side
        };
        match self {
            Self::Partition { groups } => {
                // A final `all` means the nodes that no earlier group has.
                let groups = match &groups[..] {
                    [earlier @ .., last] if last.0 == [Target::All] => earlier,
                    all => all,
                };
                let mut seen = NodeSet::EMPTY;
                groups.iter().find_map(|group| side(group).iter().find(|node| !seen.insert(*node)))
            }
            Self::OneWay { from, to } if from == to && from.0.len() == 1 => {
                let side = side(from);
                side.iter()
                    .next()
                    .filter(|_| side.len() == 1 && matches!(from.0[0], Target::Node(_)))
            }
            _ => None,
        }
    }

    /// Returns the same fault with other targets, if it has a single `target`.
    #[must_use]
    pub fn on(mut self, targets: Targets) -> Self {
        match &mut self {
            Self::SwizzleClog { target }
            | Self::Crash { target, .. }
            | Self::Restart { target }
            | Self::Pause { target }
            | Self::SlowNode { target, .. }
            | Self::Churn { target, .. }
            | Self::Deploy { target, .. }
            | Self::Clock { target, .. }
            | Self::Disk { target, .. }
            | Self::Members { target, .. }
            | Self::Operate { target, .. }
            | Self::Corrupt { target, .. } => *target = targets,
            Self::Partition { .. }
            | Self::Reshape { .. }
            | Self::OneWay { .. }
            | Self::Heal
            | Self::Link { .. }
            | Self::Surge { .. }
            | Self::RequestTwice { .. }
            | Self::ClientCrash { .. }
            | Self::Request(_) => {}
        }
        self
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = self.name();
        match self {
            Self::Partition { groups } => {
                let groups: Vec<_> = groups.iter().map(ToString::to_string).collect();
                write!(f, "partition {} | rest", groups.join(" | "))
            }
            Self::Reshape { shape, first: None } => write!(f, "partition as a {}", shape.name()),
            Self::Reshape { shape, first: Some(first) } => {
                write!(f, "partition as a {} from {first}", shape.name())
            }
            Self::OneWay { from, to } => write!(f, "one-way {from} ↛ {to}"),
            Self::Link { trouble, from, to, .. } => {
                write!(f, "{trouble}")?;
                from.iter().try_for_each(|from| write!(f, " from {from}"))?;
                to.iter().try_for_each(|to| write!(f, " to {to}"))
            }
            Self::Crash { target, after_sends: Some(sends), .. } => {
                write!(f, "{name} {target} after {sends} messages")
            }
            Self::Crash { target, loss: Loss::Records(records), .. } => {
                write!(f, "{name} {target} by {records} records")
            }
            Self::SlowNode { target, work } => write!(f, "{name} {target} ({work} each)"),
            Self::Corrupt { target, conduct: Some(conduct) } => {
                write!(f, "{name} {target} ({})", conduct.strategy.name())
            }
            Self::SwizzleClog { target }
            | Self::Crash { target, .. }
            | Self::Restart { target }
            | Self::Pause { target }
            | Self::Churn { target, .. }
            | Self::Deploy { target, .. }
            | Self::Clock { target, .. }
            | Self::Disk { target, .. }
            | Self::Members { target, .. }
            | Self::Corrupt { target, .. } => write!(f, "{name} {target}"),
            Self::Surge { factor } => write!(f, "surge ×{factor}"),
            Self::Heal | Self::RequestTwice { .. } => f.write_str(name),
            Self::ClientCrash { clients } => write!(f, "{clients} clients crash"),
            Self::Request(incident) => incident.fmt(f),
            Self::Operate { target, command } => {
                write!(f, "{name} {target} ({})", command.escape_debug())
            }
        }
    }
}

/// Start time of a fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum When {
    /// A time, drawn from a range.
    At(DurationRange),
    /// A protocol event: `after` its `nth` occurrence.
    On {
        /// Kind of protocol event.
        landmark: ProtocolEventKind,
        /// Occurrence, counted over all nodes from 1.
        nth: u32,
        /// Delay after the event.
        after: Duration,
        /// Time from which the occurrences are counted.
        since: Duration,
    },
    /// The arrival of the request that its [`Incident`] names.
    Requested,
}

/// One entry of the fault schedule.
#[derive(Clone, PartialEq, Debug)]
pub struct FaultSpec {
    /// The fault.
    pub fault: Fault,
    /// Probability that the entry is part of a run; drawn once per run.
    pub chance: Ratio,
    /// Probability that a target crashes; drawn for each target at every occurrence.
    pub each: Ratio,
    /// Time of the first occurrence.
    pub when: When,
    /// Regular expression for the printed line, if it waits for one.
    pub matches: Option<String>,
    /// Interval until the next occurrence, drawn anew each time; `None` for a single occurrence.
    pub every: Option<DurationRange>,
    /// Rate of further occurrences, as a Poisson process; excludes `every`.
    pub rate: Option<Rate>,
    /// Time of the last possible occurrence; `None` for half the horizon.
    pub until: Option<Duration>,
    /// Duration of the fault, drawn from a range; `None` until GST, or the end of the run.
    pub lasts: Option<DurationRange>,
    /// Whether the fault continues after GST.
    pub permanent: bool,
    /// Whether it strikes no more nodes than the protocol tolerates, as the faults of a profile do.
    pub tolerated: bool,
}

impl From<Incident> for FaultSpec {
    fn from(incident: Incident) -> Self {
        Self::when(When::Requested, Fault::Request(incident))
    }
}

impl FaultSpec {
    /// Returns an entry for a fault at a time, without an end.
    pub const fn at(at: Duration, fault: Fault) -> Self {
        Self::when(When::At(DurationRange { min: at, max: at }), fault)
    }

    /// Returns an entry for a fault at a time or on a protocol event, without an end.
    pub const fn when(when: When, fault: Fault) -> Self {
        let (chance, each) = (Ratio::ALWAYS, Ratio::ALWAYS);
        let (every, rate, until, lasts) = (None, None, None, None);
        let (permanent, tolerated) = (false, false);
        let matches = None;
        Self { fault, chance, each, when, matches, every, rate, until, lasts, permanent, tolerated }
    }

    /// Returns the same entry with a duration of `span`.
    #[must_use]
    pub const fn lasting(mut self, span: Duration) -> Self {
        self.lasts = Some(DurationRange { min: span, max: span });
        self
    }
}
