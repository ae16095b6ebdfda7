//! Handler context: the node's clocks, configuration and random numbers, and methods to send
//! messages, set timers and write to disk.

use std::sync::Arc;

use super::Load;
use super::{Indication, Protocol};
use crate::interface::erased::{Action, Call, Common};
use crate::interface::groups::Groups;
use crate::interface::machine::{Act, Line};
use crate::interface::message::{DiskMark, Message as _};
use crate::interface::protocol_event::ProtocolEvent;
use crate::interface::stores::{MessageStore, RecordStore, Store, TimerNames};
use crate::interface::workload;
use crate::values::id::{ClientId, Cluster, NodeId, NodeSet, OpId};
use crate::values::rng::Draw;
use crate::values::signature::Signer;
use crate::values::time::{Duration, Time};

/// Where handlers leave what has a type of the protocol.
pub(crate) struct Stores<P: Protocol> {
    pub(crate) load: Arc<Load<P>>,
    pub(crate) messages: MessageStore<P::Message>,
    pub(crate) timers: TimerNames<P::Timer>,
    pub(crate) records: RecordStore<P::Record>,
    pub(crate) logs: Store<Line>,
}

impl<P: Protocol> Stores<P> {
    #[inline]
    pub(crate) fn new(load: Arc<Load<P>>) -> Self {
        Self {
            load,
            messages: MessageStore::new(),
            timers: TimerNames::new(),
            records: RecordStore::new(),
            logs: Store::new(),
        }
    }
}

/// The effects that one handler may ask for: a runaway stops here, a broadcast to a million nodes
/// does not.
const EFFECTS_MAX: usize = 1 << 24;

#[cold]
#[inline(never)]
fn make_room(actions: &mut Vec<Action>) {
    assert!(actions.len() < EFFECTS_MAX, "one handler requested {EFFECTS_MAX} effects");
    actions.reserve(1);
}

/// Context of a handler: access to the node's environment, and methods that request effects. More
/// than 16,777,216 effects in one handler make the run panic.
pub struct Context<'a, P: Protocol> {
    pub(crate) call: &'a mut Call<'a>,
    pub(crate) config: &'a P::Config,
    pub(crate) stores: &'a mut Stores<P>,
    pub(crate) indications: &'a mut Store<Indication<P>>,
}

impl<P: Protocol> Context<'_, P> {
    /// Returns the identity of this node.
    #[inline]
    pub const fn me(&self) -> NodeId {
        self.call.me
    }

    /// Returns the cluster.
    #[inline]
    pub const fn cluster(&self) -> Cluster {
        self.call.common.cluster
    }

    /// Returns the client that this node is, if it is not in the cluster; see
    /// [`Traits::clients_on_network`](super::Traits::clients_on_network).
    #[inline]
    pub const fn client(&self) -> Option<ClientId> {
        self.call.common.cluster.client_at(self.call.me)
    }

    /// Returns whether this is the [process of a voter](crate::protocol::Voters::as_processes) beside the node.
    pub const fn is_voter(&self) -> bool {
        self.call.common.is_voter(self.call.instance)
    }

    /// Returns the problem's own keys of `[workload]`, as they were drawn and [prepared](Protocol::prepare) for this run.
    #[inline]
    pub fn load(&self) -> &Load<P> {
        &self.stores.load
    }

    /// Returns the keys of `[workload]` that only some problems have.
    #[inline]
    pub const fn groups(&self) -> &Groups {
        self.call.common.groups
    }

    /// Returns the seed of the run, which can select a recorded case. Random choices come from [`random`](Self::random).
    pub const fn seed(&self) -> u64 {
        self.call.common.seed
    }

    /// Returns the node of the cluster that is nearest to a client on the network.
    pub fn nearest(&self, client: ClientId) -> NodeId {
        let Common { cluster, regions, groups, .. } = *self.call.common;
        let listed = groups.placement.nearest(client, regions, cluster);
        if let Some(node) = listed {
            return node;
        }

        let count = regions.len();
        let turn = client.0 as usize % count.max(1);
        let first = |nodes: &Vec<NodeId>| nodes.iter().min().copied();
        // The regions in turn, as the kernel deals clients out to them; there are few.
        let rank = |nodes: &&Vec<NodeId>| {
            let own = first(nodes);
            regions.values().filter(|other| first(other) < own).count()
        };
        let region = regions.values().find(|nodes| rank(nodes) == turn);
        workload::nearest(region, count, cluster, client)
    }

    /// Returns the nodes in the region of a node of the cluster; all nodes where there are no regions.
    pub fn region(&self, node: NodeId) -> NodeSet {
        let Common { cluster, regions, .. } = *self.call.common;
        match regions.values().find(|nodes| nodes.contains(&node)) {
            Some(nodes) => nodes.iter().copied().collect(),
            None => cluster.nodes().collect(),
        }
    }

    /// Returns the size of each value that clients write: the workload's `payload` times its `client_batch`, or 0.
    pub fn payload(&self) -> u64 {
        self.stores.messages.benchmark.operation_bytes()
    }

    /// Returns how many operations hold so many requests, but at least one. An operation stands for the workload's
    /// `client_batch` requests, so pass each limit on a batch through this.
    #[inline]
    pub fn operations(&self, requests: u32) -> u32 {
        match self.stores.messages.benchmark.client_batch() {
            1 => requests,
            each => (requests / each).max(1),
        }
    }

    /// Returns whether messages to a node wait in this node's uplink or connection for more than half of `timeout`, or
    /// have just done so.
    ///
    /// Ask this before you repeat a large message after that timeout. The first copy may not have left yet, and a second
    /// one would lengthen the queue. It is always false outside of benchmarks.
    pub fn is_congested(&self, to: NodeId, timeout: Duration) -> bool {
        let delay = self.stores.messages.unsent.delay(self.call.me, to, self.call.now);
        delay.as_nanos() > timeout.as_nanos() / 2
    }

    /// Returns the signing key of this node.
    #[inline]
    pub const fn signer(&self) -> Signer {
        Signer::new(self.call.me)
    }

    /// Returns the protocol's configuration.
    #[inline]
    pub const fn config(&self) -> &P::Config {
        self.config
    }

    /// Whether this mutant is active. Always false without the feature `mutants`.
    ///
    /// # Panics
    /// In a build with debug assertions, if [`Protocol::MUTANTS`] does not list it.
    #[inline]
    pub fn mutant(&self, id: &str) -> bool {
        debug_assert!(P::MUTANTS.iter().any(|mutant| mutant.id == id), "unknown mutant {id}");
        cfg!(feature = "mutants") && self.call.common.mutant == Some(id)
    }

    /// Returns the node's monotonic clock. It may run fast or slow or jump ahead, and runs on
    /// during a pause.
    #[inline]
    pub fn elapsed(&self) -> Time {
        self.call.clock.elapsed(self.call.now)
    }

    /// Returns the node's wall clock, which may be wrong. A correct one shows 10⁹ seconds at the
    /// start of the run, so that a slow one never shows a negative time.
    #[inline]
    pub fn wall_clock(&self) -> Time {
        let Call { now, clock, sway, .. } = *self.call;
        let wall = clock.wall(now);
        sway.map_or(wall, |sway| sway.off(now).from(wall))
    }

    /// Returns the node's random number generator.
    #[inline]
    pub const fn random(&mut self) -> &mut Draw {
        self.call.random
    }

    // In its caller, for the same reason as the calendar's.
    #[inline(always)]
    fn push(&mut self, action: Action) {
        let actions = &mut *self.call.actions;
        while actions.len() == actions.capacity() {
            make_room(actions);
        }
        actions.push(action);
    }

    /// Sends `message` to `to`. Panics if the node does not exist.
    #[inline(always)]
    pub fn send(&mut self, to: NodeId, message: P::Message) {
        self.stores.messages.count(&message, (to != self.call.me).into());
        self.post(to, self.size(&message), message.kind(), message);
    }

    /// Counts a proposal for `full_batches_ratio`. It is no event of the run.
    pub fn count_batch(&mut self, is_full: bool) {
        let batches = &mut self.stores.messages.batches;
        if batches.window.contains(&self.call.now) {
            batches.all += 1;
            batches.full += u64::from(is_full);
        }
    }

    /// Counts the commit of the block at this height for `block_interval_ms`. It is no event of the run.
    pub fn count_block(&mut self, height: u64) {
        self.stores.messages.batches.count_block(height, self.call.now);
    }

    /// The same for a chain whose pace follows its requests. Only the first block after the load still counts.
    pub fn count_block_under_load(&mut self, height: u64) {
        if !self.stores.messages.batches.is_idle() {
            self.count_block(height);
        }
    }

    /// Counts the proposal of a block with requests for `finality_ms`, by a digest of its content. It is no event of
    /// the run.
    pub fn count_proposal(&mut self, content: u64) {
        self.stores.messages.batches.count_proposal(content, self.call.now);
    }

    /// Counts that this node has committed the block [with this content](Self::count_proposal).
    pub fn count_commit(&mut self, content: u64) {
        let (me, cluster) = (self.me(), self.cluster());
        self.stores.messages.batches.count_commit(content, me, cluster, self.call.now);
    }

    /// Protocols without payloads pay nothing for them.
    #[inline(always)]
    fn size(&self, message: &P::Message) -> u32 {
        if P::PAYLOADS.is_some() { self.stores.messages.size(message) } else { message.bytes() }
    }

    /// Apart from `send`, so that size and kind are known where the message is made.
    #[inline]
    fn post(&mut self, to: NodeId, bytes: u32, kind: usize, message: P::Message) {
        let message = self.stores.messages.put_as(message, kind);
        self.push(Action::Send { to, bytes, message, needed: self.call.needed });
    }

    /// Sends `message` to every other node.
    #[inline]
    pub fn broadcast(&mut self, message: P::Message) {
        let (bytes, kind, mut others) = (self.size(&message), message.kind(), 0);
        for to in self.call.common.cluster.others(self.call.me) {
            let message = self.stores.messages.put_as(message.clone(), kind);
            self.push(Action::Send { to, bytes, message, needed: self.call.needed });
            others += 1;
        }
        self.stores.messages.count(&message, others);
    }

    /// Starts the timer, or restarts it if it runs.
    #[inline]
    pub fn set_timer(&mut self, timer: P::Timer, after: Duration) {
        let timer = self.stores.timers.number(timer);
        self.push(Action::SetTimer { timer, after });
    }

    /// Starts a periodic timer that fires until it is set, repeated anew or cancelled.
    ///
    /// Cheaper than to set it anew each time: timers of one period keep their order among
    /// themselves, and a ring is their queue. A period of zero is a bug, and the run panics.
    #[inline]
    pub fn repeat_timer(&mut self, timer: P::Timer, every: Duration) {
        self.repeat_timer_from(timer, every, every);
    }

    /// Starts a periodic timer with a phase: it first fires after `first`, at most a period, and
    /// then once every period.
    #[inline]
    pub fn repeat_timer_from(&mut self, timer: P::Timer, first: Duration, every: Duration) {
        let timer = self.stores.timers.number(timer);
        self.push(Action::RepeatTimer { timer, first, every });
    }

    /// Stops the timer, if it runs.
    ///
    /// A timer that fires while its node is paused or busy waits in line with the messages. If an earlier input cancels
    /// or restarts it, it does not reach `on_timer`.
    #[inline]
    pub fn cancel_timer(&mut self, timer: P::Timer) {
        let timer = self.stores.timers.number(timer);
        self.push(Action::CancelTimer { timer });
    }

    /// Appends a record to the disk and returns its mark; [`Protocol::on_durable`] reports when it
    /// is durable.
    #[inline(always)]
    pub fn persist(&mut self, record: P::Record) -> DiskMark {
        let record = self.stores.records.put(self.call.instance, record);
        self.push(Action::Persist { record });
        self.call.written.0 += 1;
        self.call.written
    }

    /// Returns, in [`Protocol::boot`], whether the machine failed. After a kill or a stop, its page cache is intact.
    pub const fn has_lost_power(&self) -> bool {
        self.call.common.has_lost_power
    }

    /// Returns the mark of the last write.
    #[inline]
    pub const fn written(&self) -> DiskMark {
        self.call.written
    }

    /// Says which writes matter for what this handler sends and answers from here on: those up to `mark`.
    /// Without it, all writes so far have to be durable before a message leaves.
    ///
    /// A message that nobody could contradict after a crash waits for none ([`DiskMark::NONE`]): an answer to
    /// a command that a majority has on its disks, or a proposal that counts only with the votes of others.
    #[inline]
    pub fn wait_for(&mut self, mark: DiskMark) {
        self.call.needed = mark;
    }

    /// Replaces all records on the disk by one, atomically, and returns its mark.
    #[inline]
    pub fn compact(&mut self, record: P::Record) -> DiskMark {
        let record = self.stores.records.put(self.call.instance, record);
        self.push(Action::Compact { record });
        self.call.written.0 += 1;
        self.call.written
    }

    /// Sends an indication to the application that answers no request.
    #[inline]
    pub fn indicate(&mut self, indication: Indication<P>) {
        let slot = self.indications.put(indication);
        self.push(Action::Indicate { answers: None, slot, needed: self.call.needed });
    }

    /// Answers a client request.
    #[inline]
    pub fn answer(&mut self, op: OpId, indication: Indication<P>) {
        let slot = self.indications.put(indication);
        self.push(Action::Indicate { answers: Some(op), slot, needed: self.call.needed });
    }

    /// Fails a request at its client, if clients [give up](crate::giving_up::GivingUp) at all. It may still take effect.
    /// The last requests of a run are repeated instead, so that they can show what was kept.
    pub fn fail(&mut self, op: OpId) {
        self.push(Action::Fail(op));
    }

    /// Adds a line to the trace of the run. Its words may differ between two runs of one seed.
    pub fn log(&mut self, line: String) {
        self.tell(Act::Other(line));
    }

    /// Adds a line whose meaning the story of a machine knows.
    pub fn tell(&mut self, line: impl Into<Line>) {
        let slot = self.stores.logs.put(line.into());
        self.push(Action::Log(slot));
    }

    /// Completes the shutdown that [`Protocol::on_stop`] began. Without one it has no effect.
    pub fn exit(&mut self) {
        self.push(Action::Exit);
    }

    /// Closes the connection to `peer`, and drops the messages that wait in it. The next message opens another.
    pub fn hang_up(&mut self, peer: NodeId) {
        self.push(Action::HangUp(peer));
    }

    /// Sends a message as from a thread of its own: it waits for no write, not even on a stalled disk.
    pub fn send_past_disk(&mut self, to: NodeId, message: P::Message) {
        let needed = std::mem::replace(&mut self.call.needed, DiskMark::PAST_DISK);
        self.send(to, message);
        self.call.needed = needed;
    }

    /// Announces a protocol event. Panics if it names a mark that [`Protocol::MARKS`] does not
    /// list.
    #[inline]
    pub fn announce(&mut self, event: ProtocolEvent) {
        self.push(Action::Announce(event));
    }
}
