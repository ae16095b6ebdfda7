//! Protocol trait: a deterministic state machine from inputs to effects, without I/O.
//!
//! Every verb of [`Context`] pushes an [`Effect`]; nothing happens until the handler returns. So a
//! test can read the effects without a world, the adversary can rewrite them, and the order in
//! which they were asked for is a contract: what a node sends or indicates after it persisted
//! something waits until that is durable.

mod context;
mod description;
mod traits;
pub mod audit;

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::hash::Hash;

use crate::checking::checker::Monitor;
use crate::checking::history::Entry;
use crate::checking::report::Section;
use crate::interface::coverage::CoverageMark;
use crate::interface::machine::MachineEvent;
use crate::interface::message::{Message, Record};
use crate::interface::problem::{Problem, Promise};
use crate::interface::protocol_event::ProtocolEvent;
use crate::interface::rising::{Readings, RisingNumber};
use crate::values::id::{Cluster, NodeId, NodeSet, OpId};
use crate::values::rng::Ratio;
use crate::values::section::Section as Keys;
pub use crate::values::settings::ConfigError;
use crate::values::time::Duration;

use self::audit::{RestartCheck, StepCheck};
pub use self::context::Context;
pub(crate) use self::context::Stores;
pub use self::description::{Description, Fetched, ReplicaGroup};
pub use self::traits::Traits;
pub use crate::interface::message::{DiskMark, Stored};
pub use crate::interface::premises::Premises;
pub use crate::interface::quorum_group::QuorumGroup;
pub use crate::interface::voters::{VoterChange, Voters};

/// Requests to nodes that run `P`.
pub type Request<P> = <<P as Protocol>::Problem as Problem>::Request;
/// Indications of nodes that run `P`.
pub type Indication<P> = <<P as Protocol>::Problem as Problem>::Indication;
/// Problem-specific keys of `[workload]` for `P`.
pub type Load<P> = <<P as Protocol>::Problem as Problem>::Load;

/// History of a run of `P`.
pub type History<P> = Vec<Entry<Request<P>, Indication<P>>>;

/// A protocol, as the state machine of one node.
///
/// An author names the six types and writes six functions. Everything else has a default.
///
/// | function | what it does |
/// |---|---|
/// | [`boot`](Self::boot) | builds the state from the records on the disk |
/// | [`on_request`](Self::on_request), [`on_message`](Self::on_message), [`on_timer`](Self::on_timer) | handle one input each |
/// | [`contract`](Self::contract) | says which properties hold, and under which faults |
/// | [`monitor`](Self::monitor) | checks the protocol's own invariants, or is [`NoInvariants`](crate::checker::NoInvariants) |
///
/// Look at [`describe`](Self::describe) next, if the guarantees assume anything of clocks or links.
///
/// The state needs neither `Clone` nor `Hash`; see [`Protocol::state_digest`].
pub trait Protocol: Sized + Debug + Send + 'static {
    /// The name of the protocol in scenario files.
    const NAME: &'static str;
    /// One-line description for lists.
    const SUMMARY: &'static str;
    /// Mutants: bugs that can be planted in a build with the feature `mutants`.
    const MUTANTS: &'static [Mutant] = &[];
    /// Coverage marks: states that some run should reach.
    const MARKS: &'static [CoverageMark] = &[];
    /// Presets: the settings of systems that run the protocol.
    const PRESETS: &'static [Preset] = &[];
    /// Numbers that never fall, such as a term: the kernel checks what [`rising`](Self::rising) reports.
    const RISING: &'static [RisingNumber] = &[];
    /// What sets it apart from most protocols, with any configuration.
    const TRAITS: Traits = Traits::USUAL;
    /// The problem that the protocol solves.
    type Problem: Problem;
    /// The protocol's keys in the `[protocol]` of a scenario.
    type Config: Keys;
    /// Messages between nodes.
    type Message: Message;
    /// The names of the timers. A name has at most one timer running; setting it again re-arms it.
    type Timer: Copy + Ord + Hash + Debug + Send;
    /// Records on disk.
    type Record: Record;
    /// The monitor of the protocol's invariants.
    type Monitor: Monitor<Self>;

    /// Whether its log format tells a torn record from one that was damaged after its sync.
    ///
    /// Such a format writes a commit marker once the record is on the medium, like the persist records of
    /// Alagappan et al., "Protocol-Aware Recovery for Consensus-Based Storage" (FAST 2018). The time of a sync
    /// stands for both writes. A record without its marker was never acknowledged and is dropped, so every
    /// [`Stored::Damaged`] that [`boot`](Self::boot) reads had been durable.
    const HAS_COMMIT_MARKERS: bool = false;

    /// Counts the commands of a log, or the values of a store, that a message carries. Each adds the workload's
    /// `payload` to [`Message::bytes`].
    const PAYLOADS: Option<fn(&Self::Message) -> usize> = None;

    /// Returns the guaranteed properties and their assumptions.
    fn contract(config: &Self::Config, cluster: Cluster) -> Contract;
    /// Returns what else the simulator should know of this configuration. Most protocols keep the default.
    fn describe(_config: &Self::Config, _cluster: Cluster) -> Description<Self> {
        Description::default()
    }
    /// Returns the contract for a workload, where requests ask for other guarantees than the
    /// configuration gives; `given` are the requests that a scenario lists.
    fn contract_for(
        config: &Self::Config,
        cluster: Cluster,
        _load: &Load<Self>,
        _given: &[Request<Self>],
    ) -> Contract {
        Self::contract(config, cluster)
    }

    /// Adds to the load of a run what follows from its seed, and what nodes and checkers share: the tokens of a ring, say.
    fn prepare(
        _config: &Self::Config,
        _cluster: Cluster,
        _regions: &BTreeMap<String, Vec<NodeId>>,
        _seed: u64,
        _load: &mut Load<Self>,
    ) {
    }

    /// Returns the groups that each need a quorum for liveness, where the number in the contract does not
    /// tell: the current voters, say, or the replicas of a region. Empty if that number holds throughout.
    fn quorum_groups(_view: &ClusterView<'_, Self>) -> Vec<QuorumGroup> {
        Vec::new()
    }

    /// Returns the errors of this configuration for this cluster, each with the key in question.
    fn config_errors(_config: &Self::Config, _cluster: Cluster) -> Vec<ConfigError> {
        Vec::new()
    }
    /// Returns the error of a workload that this configuration does not support, as a key of
    /// `[workload]` and the reason; such a scenario is not run.
    fn load_error(_config: &Self::Config, _load: &Load<Self>) -> Option<(&'static str, String)> {
        None
    }
    /// Returns why this configuration does not support a request that a scenario lists; such a
    /// scenario is not run.
    fn request_error(_config: &Self::Config, _request: &Request<Self>) -> Option<String> {
        None
    }
    /// Starts the node from the records on its disk: none at the first boot, the durable ones
    /// afterwards.
    fn boot(disk: &[Stored<Self::Record>], ctx: &mut Context<'_, Self>) -> Self;
    /// Handles a client request; a retry has the same `op`.
    fn on_request(&mut self, op: OpId, request: Request<Self>, ctx: &mut Context<'_, Self>);
    /// Handles a message.
    fn on_message(&mut self, from: NodeId, message: Self::Message, ctx: &mut Context<'_, Self>);
    /// Handles the expiry of a timer.
    fn on_timer(&mut self, timer: Self::Timer, ctx: &mut Context<'_, Self>);
    /// Handles the completion of a sync: all writes up to and including `mark` are durable.
    fn on_durable(&mut self, _mark: DiskMark, _ctx: &mut Context<'_, Self>) {}
    /// Starts the protocol's own attack on a node corrupted with the strategy `program`, also after
    /// each restart. For attacks that go beyond changing messages; by default the node runs on as
    /// before.
    fn on_corrupted(&mut self, _ctx: &mut Context<'_, Self>) {}
    /// Handles that the link to `peer` is whole again, after a partition or a restart of the peer. Only protocols
    /// that assume [links in order](Premises::in_order) hear this, as those have connections.
    fn on_reconnect(&mut self, _peer: NodeId, _ctx: &mut Context<'_, Self>) {}

    /// Handles that the process of `peer` was killed or has stopped. Every node that reaches it hears this at that
    /// moment, and again when a message of its own is refused. After a silent crash nobody does.
    fn on_refused(&mut self, _peer: NodeId, _ctx: &mut Context<'_, Self>) {}

    /// Handles an operator's request to shut down. The node runs on until it calls [`Context::exit`], and is killed
    /// after 30 s at the latest.
    fn on_stop(&mut self, ctx: &mut Context<'_, Self>) {
        ctx.exit();
    }

    /// Handles news of a fault that concerns only some protocols, as their [`TRAITS`](Self::TRAITS) say.
    fn on_notice(&mut self, _notice: Notice, _ctx: &mut Context<'_, Self>) {}

    /// Returns the protocol's sections for the report of a run, from the correct nodes that are up
    /// at its end.
    fn report(
        _config: &Self::Config,
        _cluster: Cluster,
        _nodes: &[(NodeId, Self)],
    ) -> Vec<Section> {
        Vec::new()
    }
    /// Returns a digest of the state for comparisons; `None` if there is none. A state with `Hash`
    /// gives it in one line: `Some(Digest::of(self))`.
    fn state_digest(&self) -> Option<u64> {
        None
    }
    /// Reports the numbers of [`Self::RISING`] as they are now.
    fn rising(&self, _readings: &mut Readings<'_>) {}
    /// Says what must survive a restart: the votes, acknowledgements and answers that the node has given. Under the
    /// audit `survives_restart` it is called at drawn moments at which all writes of the node are synced.
    fn check_restart(&self, _check: &mut RestartCheck<'_, Self>) {}

    /// Says what must justify the step that led to this state. Under the audit `justified_steps` it is called after
    /// each handler but [`boot`](Self::boot).
    fn check_step(&self, _step: &mut StepCheck<'_, Self>) {}

    /// Returns a copy of the state, if [`check_step`](Self::check_step) needs that before the step.
    fn copy_before_step(&self) -> Option<Self> {
        None
    }

    /// Returns the monitor of the protocol's invariants, for one run.
    fn monitor(config: &Self::Config, cluster: Cluster) -> Self::Monitor;
}

/// News of a fault, for [`Protocol::on_notice`].
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Notice {
    /// An operator wishes that a node joins the cluster or leaves it. Every node that is up hears it, and again after
    /// each restart.
    Member {
        /// That node.
        node: NodeId,
        /// Whether it joins.
        joins: bool,
    },
    /// The controller hears what a fault has done to its [voters](Description::voters).
    Voters(VoterChange),
    /// A node that [is a machine](Traits::is_machine) hears what happens to it.
    Machine(MachineEvent),
}

/// What the quorum groups of a protocol follow from.
#[non_exhaustive]
pub struct ClusterView<'a, P: Protocol> {
    /// The configuration.
    pub config: &'a P::Config,
    /// All nodes.
    pub cluster: Cluster,
    /// The nodes of each region.
    pub regions: &'a BTreeMap<String, Vec<NodeId>>,
    /// Whether the fault schedule adds or removes members.
    pub changes_members: bool,
    /// The problem's part of the workload.
    pub load: &'a Load<P>,
    /// The requests that the workload lists.
    pub given: &'a [Request<P>],
    /// The correct nodes that are up, and the running processes of voters; none before a run.
    pub nodes: &'a [&'a P],
    /// The nodes of the cluster whose states stand first in `nodes`, in the same order.
    pub running: &'a NodeSet,
}

/// An effect that a handler requests.
#[derive(Debug)]
pub enum Effect<P: Protocol> {
    /// Sends `message` to `to`; to oneself it arrives at once and never touches the network.
    Send {
        /// The receiver.
        to: NodeId,
        /// The message.
        message: P::Message,
    },
    /// Starts or re-arms a timer.
    SetTimer {
        /// The timer.
        timer: P::Timer,
        /// Time until it fires, on the node's monotonic clock; zero fires at once, after all other
        /// events of this instant.
        after: Duration,
    },
    /// Starts a periodic timer; setting or cancelling the timer ends it.
    RepeatTimer {
        /// The timer.
        timer: P::Timer,
        /// Period on the node's monotonic clock, also until it first fires; above zero.
        every: Duration,
    },
    /// Starts a periodic timer with a different time until it first fires.
    RepeatTimerFrom {
        /// The timer.
        timer: P::Timer,
        /// Time until it first fires, at most `every`.
        first: Duration,
        /// Period; above zero.
        every: Duration,
    },
    /// Stops a timer, if it runs.
    CancelTimer {
        /// The timer.
        timer: P::Timer,
    },
    /// Appends a record; what is sent or indicated later waits until it is durable.
    Persist {
        /// The record.
        record: P::Record,
    },
    /// Replaces the whole disk by one record, atomically (snapshots, checkpoints).
    Compact {
        /// The record that replaces all others.
        record: P::Record,
    },
    /// Sends an indication to the application.
    Indicate {
        /// The operation that this answers, if any.
        answers: Option<OpId>,
        /// The indication.
        indication: Indication<P>,
    },
    /// Announces a protocol event.
    Announce(ProtocolEvent),
}

/// Contract of a protocol: guaranteed properties and assumptions.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Contract {
    /// The guaranteed properties.
    pub promise: Promise,
    /// The assumptions for safety.
    pub safety: Assumptions,
    /// The assumptions for liveness, beside the end of the faults.
    pub liveness: Assumptions,
}

/// Fault model: maximum numbers of faulty nodes, and timing assumptions.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Assumptions {
    /// Maximum number of Byzantine nodes.
    pub byzantine: u32,
    /// Maximum number of nodes that lose durable data. These and Byzantine nodes together are at most as
    /// many as the larger of both numbers.
    pub forgetful: u32,
    /// Maximum number of permanently faulty nodes: Byzantine, without their durable data, down, or
    /// disconnected.
    pub faulty: u32,
    /// Maximum drift between monotonic clocks, relative to the slowest one, without jumps; `None`
    /// for no assumption.
    pub clock_drift: Option<Ratio>,
    /// Synchrony: maximum delay of messages between correct nodes, without loss and without pausing
    /// or slowing down correct nodes; `None` for no assumption (asynchrony). Processing times set
    /// in `[cost]` do not count.
    pub synchrony: Option<Duration>,
}

impl Assumptions {
    /// Crash-recovery model: any number of nodes crash and restart, messages may be lost, and
    /// durable data is kept.
    pub const CRASH_RECOVERY: Self =
        Self { byzantine: 0, forgetful: 0, faulty: u32::MAX, clock_drift: None, synchrony: None };

    /// No assumption at all: any number of nodes fail in any way.
    pub const NONE: Self =
        Self { byzantine: u32::MAX, forgetful: u32::MAX, ..Self::CRASH_RECOVERY };

    /// The same, for so many rounds of this length, each of which ends by the clock and is to have
    /// seen all messages of that round: nine tenths of a round are for a message on its way, and
    /// the last is for what clocks drift apart in all rounds together.
    pub fn in_rounds(round: Duration, rounds: u32) -> Self {
        let tenth = round.as_nanos() / 10;
        Self {
            // In parts per million, as clocks are rated.
            clock_drift: Some(Ratio::new(100_000 / u64::from(rounds.max(1)), 1_000_000)),
            synchrony: Some(Duration::from_nanos(round.as_nanos() - tenth)),
            ..Self::CRASH_RECOVERY
        }
    }
}

/// A preset: the settings of a system that runs a protocol.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Preset {
    /// Its name, as `protocol.like` takes it.
    pub name: &'static str,
    /// Where the values come from, with the version.
    pub source: &'static str,
    /// Keys of `[protocol]` with their values, in TOML.
    pub settings: &'static str,
}

/// A mutant: a bug that can be planted to test the checkers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Mutant {
    /// Its name, such as `R01`.
    pub id: &'static str,
    /// A description of the bug.
    pub summary: &'static str,
    /// The properties or invariants that it violates; any of them detects it.
    pub breaks: &'static [&'static str],
}
