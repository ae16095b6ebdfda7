//! Type-erased interface between the kernel and protocols.
//!
//! The kernel knows time, queue, network, disks, faults and clocks, and is compiled once for all
//! protocols. Whatever has a type of the protocol (states, messages, records, requests, answers)
//! stays behind [`ErasedProtocol`]; the kernel holds its number instead.

use std::collections::BTreeMap;

use crate::checking::checker::{Class, End, Violation};
use crate::checking::gauge::Totals;
use crate::checking::gauge::{Metric, Reading, Traffic};
use crate::checking::obligations::{Answers, Counts};
use crate::checking::service::ServiceRecord;
use crate::interface::batches::Batches;
use crate::interface::coverage::CoverageMark;
use crate::interface::groups::Groups;
use crate::interface::machine::Line;
use crate::interface::machine::MachineEvent;
use crate::interface::message::{DiskMark, Forger, Lie, Stored};
use crate::interface::premises::Premises;
use crate::interface::problem::{Answer, Span};
use crate::interface::protocol_event::ProtocolEvent;
use crate::interface::quorum_group::QuorumGroup;
use crate::interface::traced::Traced;
use crate::interface::unsent::Unsent;
use crate::interface::voters::{VoterChange, Voters};
use crate::values::clock::{Clock, Sway};
use crate::values::id::{ClientId, Cluster, Incarnation, InstanceId, NodeId, NodeSet, OpId};
use crate::values::rng::Draw;
use crate::values::time::DurationRange;
use crate::values::time::{Duration, Time};

/// A message in the store of its protocol: its slot, and its kind as an index into
/// [`HostFacts::messages`].
///
/// Every message is given back once: handled or discarded. It is one word because it is read soon
/// after it was written, and a processor is slow to read at once what was written in parts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct MessageId(u64);

impl MessageId {
    #[inline]
    pub(crate) const fn new(slot: u32, kind: usize) -> Self {
        Self((slot as u64) << 32 | kind as u64)
    }

    #[inline]
    pub(crate) const fn slot(self) -> u32 {
        (self.0 >> 32) as u32
    }

    #[inline]
    pub(crate) const fn kind(self) -> usize {
        self.0 as u32 as usize
    }
}

/// The name of a timer, numbered in the order of first use.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct TimerId(pub(crate) u32);

/// A record that an instance wrote.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct RecordId {
    /// Its place among all that the instance ever wrote, from 0. A crash takes back disk marks, but
    /// no index.
    pub(crate) index: u32,
    /// Its kind, as an index into [`HostFacts::records`].
    pub(crate) kind: u16,
}

/// What a handler is called for.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Input {
    Request(OpId),
    Message(NodeId, MessageId),
    Timer(TimerId),
    Durable(DiskMark),
    /// The adversary has the node run the protocol's hostile program.
    Corrupted,
    /// An operator wants a node to join the cluster, or to leave it.
    Member(NodeId, bool),
    /// The link to a peer is whole again.
    Reconnected(NodeId),
    /// A fault has affected the voters of this controller.
    Voters(VoterChange),
    /// The process of a peer is gone, and its host said so.
    Refused(NodeId),
    /// An operator wants the process to shut down.
    Stop,
    Machine(MachineEvent),
}

/// What a node wants done: [`Effect`](crate::interface::protocol::Effect) without its types.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Action {
    Send {
        to: NodeId,
        bytes: u32,
        message: MessageId,
        /// It waits for no later write than this.
        needed: DiskMark,
    },
    SetTimer {
        timer: TimerId,
        after: Duration,
    },
    RepeatTimer {
        timer: TimerId,
        first: Duration,
        every: Duration,
    },
    CancelTimer {
        timer: TimerId,
    },
    Persist {
        record: RecordId,
    },
    Compact {
        record: RecordId,
    },
    Indicate {
        answers: Option<OpId>,
        slot: u32,
        needed: DiskMark,
    },
    Announce(ProtocolEvent),
    /// A line for the trace, by its place in the store.
    Log(u32),
    /// The shutdown is complete.
    Exit,
    /// The connection to this peer is closed.
    HangUp(NodeId),
    /// The client fails this request.
    Fail(OpId),
}

/// What is the same for all nodes of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Common<'a> {
    pub(crate) cluster: Cluster,
    /// The bug that is planted.
    pub(crate) mutant: Option<&'a str>,
    /// The nodes of each region.
    pub(crate) regions: &'a BTreeMap<String, Vec<NodeId>>,
    pub(crate) groups: &'a Groups,
    pub(crate) seed: u64,
    /// Whether the node that is booting was on a machine that failed.
    pub(crate) has_lost_power: bool,
    /// The first instance that is the process of a voter, and the first after them.
    pub(crate) voters: [u32; 2],
}

impl Common<'_> {
    pub(crate) const fn is_voter(&self, instance: InstanceId) -> bool {
        self.voters[0] <= instance.0 && instance.0 < self.voters[1]
    }
}

/// One call of a handler, as the kernel sees it: what the node can read, and where its actions go.
pub(crate) struct Call<'a> {
    pub(crate) common: &'a Common<'a>,
    pub(crate) instance: InstanceId,
    pub(crate) me: NodeId,
    /// The true time, which no protocol sees.
    pub(crate) now: Time,
    pub(crate) clock: &'a Clock,
    pub(crate) sway: Option<&'a Sway>,
    pub(crate) random: &'a mut Draw,
    pub(crate) written: DiskMark,
    /// What is said from here on waits for no later write than this.
    pub(crate) needed: DiskMark,
    pub(crate) actions: &'a mut Vec<Action>,
}

/// A step whose actions are still to be performed.
pub(crate) struct MadeStep<'a> {
    pub(crate) instance: InstanceId,
    pub(crate) node: NodeId,
    pub(crate) cluster: Cluster,
    pub(crate) actions: &'a [Action],
    /// The nodes whose states say nothing.
    pub(crate) untrusted: &'a NodeSet,
    /// The nodes that it has heard of since an operation was first requested.
    pub(crate) heard: &'a dyn Fn(OpId) -> NodeSet,
}

/// When and where the application saw something.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Moment {
    pub(crate) at: Time,
    pub(crate) node: NodeId,
    pub(crate) incarnation: Incarnation,
}

/// What the application saw, but for indications: [`Event`](crate::checking::history::Event) without its
/// types.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Seen {
    Requested { op: OpId, reached: bool },
    Abandoned { op: OpId },
    Booted,
    Crashed,
    Corrupted,
}

/// Who takes an indication into account.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Heard {
    /// Whether a client waits for this answer.
    pub(crate) waits: bool,
    /// Whether the node is corrupt, so that only its confessions enter the history.
    pub(crate) corrupt: bool,
}

/// A broken property, as a checker found it.
pub(crate) type Finding = (Class, Violation);

/// The value that a step of a trace is about.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Subject {
    Message(MessageId),
    Timer(TimerId),
    Request(OpId),
    Indication(Option<OpId>, u32),
}

/// A value in words, and its digest.
pub(crate) type Described = (Traced, u64);

/// What the kernel has to know of a protocol once.
#[derive(Clone, Copy, Debug)]
pub(crate) struct HostFacts {
    /// The kinds of message and of record.
    pub(crate) messages: &'static [&'static str],
    pub(crate) records: &'static [&'static str],
    pub(crate) clients_on_network: bool,
    pub(crate) term: &'static str,
    pub(crate) marks: &'static [CoverageMark],
    pub(crate) metrics: &'static [Metric],
    /// The properties of the problem.
    pub(crate) properties: &'static [&'static str],
    /// Whether a monitor wants to see the states of nodes.
    pub(crate) is_monitored: bool,
    pub(crate) detects_disk_loss: bool,
    /// Whether a deployment stops nodes gracefully.
    pub(crate) deploys_gracefully: bool,
    pub(crate) clients_keep_connections: bool,
    pub(crate) leaves_on_stop: bool,
    pub(crate) is_machine: bool,
    pub(crate) clock_offset_for_liveness: Option<Duration>,
    /// Whether each node decides or learns once.
    pub(crate) span: Span,
    pub(crate) premises: Premises,
    pub(crate) is_service: bool,
    pub(crate) refusal_is_result: bool,
    pub(crate) has_agents: bool,
    pub(crate) has_commit_markers: bool,
    pub(crate) thinks_each_round: bool,
    pub(crate) rotates_leader: bool,
    pub(crate) has_controller: bool,
    pub(crate) needs_true_time: bool,
    pub(crate) knows_writes: bool,
    pub(crate) fetches: bool,
    pub(crate) clients_reach_both_sides: bool,
}

/// What is known at the end of a run, for the judgement of each property.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Closing<'a> {
    /// The end of the measured run.
    pub(crate) end: &'a End,
    /// Whether the run ended before everything could be seen.
    pub(crate) is_cut: bool,
    /// Whether some request was answered, and the run was long enough to judge liveness at all.
    pub(crate) is_long_enough: bool,
}

/// A property and what a run showed of it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Shown {
    pub(crate) property: &'static str,
    pub(crate) class: Class,
    /// Whether it was kept; `None` if it was not judged.
    pub(crate) kept: Option<bool>,
    pub(crate) promised: bool,
    pub(crate) counts: Counts,
}

/// The messages of a protocol that are on their way.
pub(crate) trait ErasedMessages {
    /// Drops a message that nobody will handle.
    fn discard(&mut self, message: MessageId);
    /// Stores a copy.
    fn copy(&mut self, message: MessageId) -> MessageId;
    /// Stores a lie in the place of a message, which stays; see [`Message::forge`].
    ///
    /// [`Message::forge`]: crate::interface::message::Message::forge
    fn forge(&mut self, message: MessageId, lie: Lie, forger: &mut Forger<'_>)
    -> Option<MessageId>;
    /// The most messages that were stored at one time.
    fn most_stored(&self) -> usize;
    fn bytes(&self, message: MessageId) -> u32;
    fn signatures(&self, message: MessageId) -> u32;
    fn verified_before(&self, message: MessageId) -> u32;
    fn signed_requests(&self, message: MessageId, each: &mut dyn FnMut(OpId));
    fn digest(&self, message: MessageId) -> u64;
    fn content_digest(&self, message: MessageId) -> u64;
    /// How many authenticators there were in all that nodes sent to others.
    fn authenticators(&self) -> u64;
    fn batches(&mut self) -> &mut Batches;
    fn unsent(&mut self) -> &mut Unsent;
}

/// What uses the nodes of one run: the clients, and all that looks at the history.
pub(crate) trait ErasedApplication {
    /// Makes the next request of a client.
    fn ask(&mut self, client: ClientId);
    /// The pause before the next request of a client, if no model call comes before that.
    fn pause_without_call(
        &mut self,
        client: ClientId,
        now: Time,
        has_answer: bool,
    ) -> Option<crate::values::time::Duration>;
    /// A node indicated what lies in this slot, and answers no request by it.
    fn indicate(&mut self, moment: Moment, slot: u32, corrupt: bool, findings: &mut Vec<Finding>);
    /// A node answered a request with what lies in this slot.
    fn answer(
        &mut self,
        moment: Moment,
        op: OpId,
        slot: u32,
        heard: Heard,
        findings: &mut Vec<Finding>,
    ) -> Answer;
    /// Stores a copy of an indication, for a client that hears it later.
    fn copy(&mut self, slot: u32) -> u32;
    /// A client hears the answer to its request.
    fn hear(&mut self, op: OpId, slot: u32, corrupt: bool);
    /// Drops an indication that was lost with its node, or on its way.
    fn discard(&mut self, slot: u32);
    /// The application saw something else.
    fn observe(&mut self, moment: Moment, seen: Seen, findings: &mut Vec<Finding>);

    /// Whether some checker waits for more, whoever the core is.
    fn must_wait(&self) -> bool;
    /// Whether no checker waits for anything; of promised properties only, if that is asked.
    fn is_settled(&self, core: &NodeSet, promised: bool) -> bool;
    /// Asks the checkers what is overdue at this moment. Returns when the next obligation falls due.
    fn look(&mut self, end: &End, answers: &Answers, findings: &mut Vec<Finding>) -> Option<Time>;
    /// The same of the properties that show only at rest.
    fn look_at_rest(&mut self, end: &End, findings: &mut Vec<Finding>);
    /// Counts the obligations at the end of the measured run.
    fn count(&mut self, end: &End, answers: &Answers);
    /// Whether anything is owed that is not due yet, beside answers to requests.
    fn is_open(&self, end: &End) -> bool;
    /// Whether a property that shows only at rest still waits for something.
    fn is_restless(&self, end: &End) -> bool;
    /// Whether any property shows only at rest.
    fn needs_rest(&self) -> bool;
    /// Prepares the requests that clients make at the end. Returns how many there are.
    fn prepare_last(&mut self) -> u32;
    /// Has a client make the next of them.
    fn ask_last(&mut self, client: ClientId);
    /// What the run showed of each property.
    fn shown(&self, closing: &Closing<'_>) -> Vec<Shown>;
    /// Whether some checker could not decide.
    fn is_undecided(&self) -> bool;
    /// Asks the checkers for their final findings.
    fn conclude(&mut self, end: &End, findings: &mut Vec<Finding>);
    /// Reads the problem's own measurements.
    fn measure(&mut self, traffic: Traffic, end: &End) -> Reading;

    /// A node has lost durable records.
    fn lose_data(&mut self);
    /// The run has a fault schedule.
    fn expect_faults(&mut self);
    /// How long each client thinks, as far as the problem says so.
    fn take_thinking(&mut self) -> Vec<DurationRange>;
    /// A node's agent thinks about a round.
    fn record_round(&mut self, node: NodeId, round: u64);
    /// These three pass on to the gauge.
    fn watched_node(&self) -> Option<NodeId>;
    fn record_reach(&mut self, at: Time, running: &NodeSet, connected: &NodeSet);
    fn service(&self, end: Time) -> Option<ServiceRecord>;
    fn keep_reads(&mut self);
    fn take_reads(&mut self) -> Vec<(Time, bool)>;
    fn request_payloads(&self, op: OpId) -> usize;
    fn answer_payloads(&self, slot: u32) -> usize;
    /// Hands the totals to the gauge. Returns the tokens of model calls.
    fn record_totals(&mut self, totals: &Totals) -> Option<u64>;

    /// Has digests made of what checkers see from here on.
    fn keep_digests(&mut self);
    /// A digest of what checkers saw: what clients did in its order, and what each node indicated in its.
    fn digest(&self) -> u64;
}

/// The nodes of one run, and the application that uses them.
///
/// To the kernel a node is a memory that a crash takes, a disk that it leaves, and one function from
/// inputs to actions.
pub(crate) trait ErasedProtocol {
    fn facts(&self) -> HostFacts;
    /// The groups that need a quorum, as these nodes know them.
    fn quorum_groups(&self, instances: &mut dyn Iterator<Item = InstanceId>) -> Vec<QuorumGroup>;
    fn voters(&self) -> Option<Voters>;
    fn is_for_voter(&self, message: MessageId) -> bool;
    /// The number that a request shares with those that need the same nodes.
    fn replica_group(&self, op: OpId, cluster: Cluster) -> Option<u32>;

    /// Boots an instance from what its disk holds; the instance may be new.
    fn boot<'a>(&'a mut self, disk: &[Stored<RecordId>], call: &'a mut Call<'a>);
    /// Calls the handler of an instance that is up. The input is read where it lies, since to copy it
    /// would wait for each part of it to be written.
    fn handle<'a>(&'a mut self, input: &Input, call: &'a mut Call<'a>);
    /// From its next boot on, an instance runs with the settings that this fault deploys.
    fn deploy(&mut self, instance: InstanceId, fault: usize);
    /// Drops the volatile state of an instance.
    fn stop(&mut self, instance: InstanceId);
    /// Drops the records of an instance before this index.
    fn forget(&mut self, instance: InstanceId, before: u32);
    /// Gives a new instance the records of another.
    fn copy_records(&mut self, from: InstanceId, to: InstanceId);
    /// Whether an instance is up and has a write.
    fn has_write(&self, instance: InstanceId, op: OpId) -> bool;
    /// The bytes that the receiver of a message has to fetch from its sender.
    fn fetched_bytes(&self, receiver: NodeId, message: MessageId) -> u32;
    /// Shows the state of an instance to the monitor.
    fn monitor(
        &mut self,
        instance: InstanceId,
        node: NodeId,
        life: Incarnation,
    ) -> Option<Box<Violation>>;
    /// Compares an instance with a copy that boots from these records.
    fn check_restart(&self, disk: &[Stored<RecordId>], call: &Call<'_>) -> Audited;

    /// Remembers what [`check_step`](Self::check_step) needs of an instance before it handles an input.
    fn begin_step(&mut self, instance: InstanceId, input: &Input);

    /// Checks the step that was begun.
    fn check_step(&mut self, step: &MadeStep<'_>) -> Audited;

    /// Reads states and messages that are needed soon, so that they come into the caches together.
    fn fetch(&self, soon: &[(InstanceId, Option<MessageId>)]) -> u32;

    /// A digest of the state of an instance that is up, if its protocol gives one.
    fn digest(&self, instance: InstanceId) -> Option<u64>;
    fn record_digest(&self, instance: InstanceId, record: RecordId) -> u64;
    /// A digest of what the monitor remembers.
    fn memory_digest(&self) -> u64;
    /// The names of all timers that were ever set, by number.
    fn timers(&self) -> Vec<String>;

    /// Takes a line that a node has logged.
    fn take_log(&mut self, slot: u32) -> Line;
    /// The state of a node in the words of `Debug`; `None` while it is down.
    fn describe_state(&self, instance: InstanceId) -> Option<String>;

    fn messages(&mut self) -> &mut dyn ErasedMessages;
    fn application(&mut self) -> &mut dyn ErasedApplication;
    /// The words are left out, and empty, where only the digest is needed: a text can be long.
    fn describe(&self, subject: Subject, in_words: bool) -> Described;
}

/// What an audit found in one call.
#[derive(Default)]
pub(crate) struct Audited {
    /// Whether anything was required.
    pub(crate) is_checked: bool,
    /// The first requirement that was not met.
    pub(crate) witness: Option<String>,
}

impl Audited {
    pub(crate) fn require(&mut self, holds: bool, witness: impl FnOnce() -> String) {
        self.is_checked = true;
        if !holds && self.witness.is_none() {
            self.witness = Some(witness());
        }
    }
}
