//! Experiment set-up: network, faults, disks, clocks and limits; not the protocol's configuration
//! or the seed.

mod errors;
mod network;

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::environment::adversary::{AdversarySpec, AttackSpec};
use crate::environment::fault::{CrashKeeps, Fault, FaultSpec};
use crate::interface::process::Process;
use crate::values::bytes;
use crate::values::id::{Cluster, NodeId};
use crate::values::latency::Latency;
use crate::values::order::Order as _;
use crate::values::time::Duration;

pub use network::{Bandwidth, Bursts, InFlight, LinkSpec, NetworkSpec, Reordering, region_of};

/// The set-up of an experiment: everything but the protocol's configuration and the seed.
#[derive(Clone, PartialEq, Debug)]
pub struct Setup {
    /// The number of nodes, from 1 to [`MAX_NODES`].
    pub nodes: u32,
    /// The longest simulated time of a run; above 0, at most [`Duration::LONGEST`].
    pub horizon: Duration,
    /// Global stabilisation time (GST): when the faults end.
    pub gst: Gst,
    /// Which nodes are up after GST.
    pub recovery: Recovery,
    /// Upper bound on the delay of messages sent after GST; `None` for no bound.
    pub delta: Option<Duration>,
    /// Liveness timeout after GST; `None` for 20 times the longest timer that was armed.
    pub liveness_timeout: Option<Duration>,
    /// Longest time for which a run is watched after its measurements: clients make no more requests,
    /// no fault begins, and what was sent before still arrives.
    pub linger: Duration,
    /// Network links.
    pub network: NetworkSpec,
    /// Disks: sync latency, and what a crash loses.
    pub disk: DiskSpec,
    /// Clocks of the nodes: drift and offset.
    pub clock: ClockSpec,
    /// Processing costs of messages.
    pub cost: CostSpec,
    /// Fault schedule.
    pub faults: Vec<FaultSpec>,
    /// Order of events that the run follows, in the place of the clock and of `faults`, as an
    /// exploration writes it. An event that cannot happen is passed over.
    pub order: Option<Vec<String>>,
    /// Maximum number of nodes that are down or corrupt at once; faults beyond it are not injected.
    /// `None` for no limit, but for faults that are to stay within what the protocol's contract
    /// tolerates ([`FaultSpec::tolerated`]).
    pub budget: Option<u32>,
    /// How many nodes more than that may be down or corrupt.
    pub excess: u32,
    /// Default behaviour of corrupted nodes.
    pub adversary: AdversarySpec,
    /// Resource limits of a run.
    pub limits: Limits,
    /// Mutant: the bug to plant, in a build with the feature `mutants`.
    pub mutant: Option<String>,
    /// Which checkers run; only benchmarks turn any of them off.
    pub judges: Checkers,
    /// Properties that are checked although the protocol does not promise them.
    pub check: Vec<String>,
    /// The start-up and the connections of the nodes. A scenario has these keys under `[protocol]`.
    pub process: Process,
}

/// Which checkers run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum Checkers {
    /// No checkers.
    None,
    /// Checkers of the problem's properties, which read the history.
    Properties,
    /// These, and the monitors of the protocol's invariants, which read its states.
    #[default]
    All,
}

impl Setup {
    /// Returns a set-up of `nodes` nodes without faults that runs for `horizon`.
    pub fn new(nodes: u32, horizon: Duration) -> Self {
        Self {
            nodes,
            horizon,
            gst: Gst::Auto,
            recovery: Recovery::All,
            delta: None,
            liveness_timeout: None,
            linger: Duration::ZERO,
            network: NetworkSpec::default(),
            disk: DiskSpec::default(),
            clock: ClockSpec::default(),
            cost: CostSpec::default(),
            faults: Vec::new(),
            order: None,
            budget: None,
            excess: 0,
            adversary: AdversarySpec::default(),
            limits: Limits::default(),
            mutant: None,
            judges: Checkers::All,
            check: Vec::new(),
            process: Process::default(),
        }
    }

    /// The regions in the order in which clients go to them in turn: that of their first nodes, so that no
    /// name matters.
    pub(crate) fn regions_in_turn(&self) -> Vec<(&str, &Vec<NodeId>)> {
        let regions = self.network.regions.iter();
        let mut all: Vec<_> = regions.map(|(name, nodes)| (name.as_str(), nodes)).collect();
        all.order_by_key(|(_, nodes)| nodes.iter().min().map_or(u32::MAX, |node| node.0));
        all
    }

    /// Returns the cluster: the nodes that run the protocol.
    pub const fn cluster(&self) -> Cluster {
        Cluster { n: self.nodes }
    }

    /// Returns the attack of a `corrupt` fault; `None` for other faults.
    pub fn attack(&self, fault: &Fault) -> Option<AttackSpec> {
        match fault {
            Fault::Corrupt { conduct, .. } => {
                Some(conduct.clone().unwrap_or_else(|| self.adversary.attack()))
            }
            _ => None,
        }
    }
}

/// Maximum number of nodes in a run, without clients.
pub const MAX_NODES: u32 = 10_000_000;
/// Maximum number of clients in a run.
pub const MAX_CLIENTS: u32 = 1_000_000;

/// The global stabilisation time (Dwork, Lynch and Stockmeyer 1988): when the network heals, the
/// crashed restart, and liveness begins to be checked.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Gst {
    /// When the last fault with an end has ended; faults without an end stay.
    Auto,
    /// At this time, which ends all faults but those with `permanent = true`.
    At(Duration),
    /// Never: liveness is not checked.
    Never,
}

/// Nodes that are up after GST and must make progress.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Recovery {
    /// All nodes without a permanent fault restart.
    #[default]
    All,
    /// A random set of nodes restarts, as small as the protocol's liveness allows; all others stay
    /// down for good.
    Core,
}

impl FromStr for Gst {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "auto" => Ok(Self::Auto),
            "never" => Ok(Self::Never),
            _ => text
                .parse()
                .map(Self::At)
                .map_err(|error| format!("{error}; or \"auto\", or \"never\"")),
        }
    }
}

impl fmt::Display for Gst {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Auto => f.write_str("auto"),
            Self::At(at) => write!(f, "{at}"),
            Self::Never => f.write_str("never"),
        }
    }
}

crate::text_notation!(
    Gst,
    "a time, \"auto\" or \"never\"",
    "Global stabilisation time (GST), when the faults end: a time, \"auto\" (the end of the last \
     fault that has one) or \"never\".",
    r"^(auto|never|[0-9]+(\.[0-9]+)? *(ns|us|µs|ms|s|m|h|d))$",
    &["auto", "12s", "never"]
);

/// The `[cost]` of a scenario: processing costs of messages. Default: 0, no cost.
///
/// Each node has one processor and one network interface, both with a queue. So a protocol that
/// sends n² messages saturates first.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CostSpec {
    /// Processor time to handle a message.
    pub receive: Duration,
    /// Processor time by message kind; overrides `receive`.
    pub messages: BTreeMap<String, Duration>,
    /// Processor time to handle a client request.
    pub request: Duration,
    /// Processor time to sign a message that carries signatures; copies of it are signed once.
    pub sign: Duration,
    /// Processor time to verify a signature that the node did not verify before.
    pub verify: Duration,
    /// Outgoing bandwidth of a node in bytes per second, at least 1, or with a unit such as "1Gbit"; default: unlimited.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "bytes::bandwidth")]
    #[schemars(schema_with = "bytes::schema")]
    pub bytes_per_second: Option<u64>,
    /// Costs of messages in tokens of a language model, which take no time; default: tokens are not
    /// counted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tokens: Option<TokenSpec>,
}

/// The `[cost.tokens]` of a scenario: token costs of sent messages.
///
/// A message costs a fixed number of tokens by its kind, plus one token per `bytes_per_token`
/// bytes, rounded up. Copies to several receivers each cost the same.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct TokenSpec {
    /// Tokens per message, whatever its length.
    pub each: u64,
    /// Tokens per message by message kind; overrides `each`.
    pub messages: BTreeMap<String, u64>,
    /// Bytes per token, at least 1; default: length costs nothing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bytes_per_token: Option<u32>,
}

/// The `[disk]` of a scenario.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct DiskSpec {
    /// Latency of a sync.
    pub sync: Latency,
    /// Latency of a sync by record kind; a sync takes as long as its slowest record.
    pub kinds: BTreeMap<String, Latency>,
    /// Records of an unfinished sync that survive a crash.
    pub crash_keeps: CrashKeeps,
}

impl Default for DiskSpec {
    fn default() -> Self {
        Self { sync: Latency::ZERO, kinds: BTreeMap::new(), crash_keeps: CrashKeeps::Prefix }
    }
}

/// The `[clock]` of a scenario: drift and offset of the nodes' clocks.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ClockSpec {
    /// Maximum clock drift in parts per million, at most 500,000; each node's drift is drawn from ±
    /// this.
    pub drift_ppm: u32,
    /// Maximum wall clock offset at the start, at most 31 years; each node's offset is drawn from ±
    /// this.
    pub offset: Duration,
    /// Clocks of single nodes, by node name: `n0`, `n1`, …
    pub nodes: BTreeMap<String, NodeClock>,
}

/// Clock of a single node.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NodeClock {
    /// Clock drift in parts per million, −900,000 to 9,000,000; negative if the clock runs slow.
    #[serde(default)]
    pub drift_ppm: i32,
    /// Offset of the wall clock at the start (ahead of true time).
    #[serde(default)]
    pub ahead: Duration,
}

/// Resource limits of a run; exceeding one gives the verdict `inconclusive`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Limits {
    /// Maximum events of a run; reason if exceeded: `event_cap`.
    pub events: u64,
    /// Maximum events at one instant, or 4·nodes² if that is more; reason if exceeded: `zeno`.
    pub events_per_instant: u64,
    /// Maximum events in the queue, held messages included; reason if exceeded: `memory`.
    pub queue: u32,
    /// Maximum number of injected faults; reason if exceeded: `strikes`.
    pub fault_events: u32,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            events: 2_000_000,
            events_per_instant: 100_000,
            queue: 1_000_000,
            fault_events: 10_000,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_set_by_hand_may_drift_so_far_and_no_further() {
        let complains = |drift_ppm| {
            let mut setup = Setup::new(3, Duration::from_secs(1));
            let clock = NodeClock { drift_ppm, ahead: Duration::ZERO };
            setup.clock.nodes.insert("n1".to_owned(), clock);
            let config_errors = setup.config_errors();
            config_errors.iter().any(|error| error.path == "clock.nodes.n1.drift_ppm")
        };
        assert!(!complains(-900_000) && !complains(0) && !complains(9_000_000));
        assert!(complains(-900_001) && complains(9_000_001));
    }

    #[test]
    fn gst_is_read_as_it_is_written() {
        for (gst, text) in
            [(Gst::Auto, "auto"), (Gst::Never, "never"), (Gst::At(Duration::from_secs(12)), "12s")]
        {
            assert_eq!((gst.to_string().as_str(), text.parse()), (text, Ok(gst)));
        }
    }
}
