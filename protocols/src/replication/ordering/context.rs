//! What the handlers of an ordering protocol can do.

use std::ops::Deref;

use sim_core::id::NodeId;
use sim_core::protocol::{self, DiskMark};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::rng::Draw;
use sim_core::time::Duration;

use super::config::Mempool;
use super::envelope::{Envelope, Owner, Record, Timer};
use super::invariants::Milestone;
use super::mempool::SharedMempool;
use super::pacemaker::Pacemaker;
use super::payload::Payload;
use super::signed::{Id, Signed};
use super::transactions::Transactions;
use super::wire::Statement;
use super::{Ordered, OrderingProtocol};

/// The state of the layer at one replica.
#[derive(Clone, Debug, Hash)]
pub(super) struct Layer {
    pub(super) transactions: Transactions,
    /// It stays empty under a local mempool.
    pub(super) mempool: SharedMempool,
    pub(super) is_shared: bool,
    pub(super) pacemaker: Pacemaker,
    /// The number of committed blocks.
    pub(super) height: u64,
    pub(super) is_booting: bool,
    /// What the invariants have to check after this step.
    pub(super) milestones: Vec<Milestone>,
}

/// The context of a handler.
///
/// It dereferences to the [simulator's context](protocol::Context), for `me`, `cluster`, `config`, `elapsed` and `mutant`.
pub struct Context<'a, 'b, P: OrderingProtocol> {
    pub(super) layer: &'a mut Layer,
    pub(super) inner: &'a mut protocol::Context<'b, Ordered<P>>,
}

impl<'b, P: OrderingProtocol> Deref for Context<'_, 'b, P> {
    type Target = protocol::Context<'b, Ordered<P>>;

    fn deref(&self) -> &Self::Target {
        self.inner
    }
}

impl<P: OrderingProtocol> Context<'_, '_, P> {
    /// Returns the protocol's [own settings](OrderingProtocol::Settings).
    pub fn settings(&self) -> &P::Settings {
        &self.config().own
    }

    /// Returns whether requests may be waiting for a commit. With `submit = "one"` and a local mempool that is always so,
    /// because a replica cannot know of the requests at the others.
    pub fn has_requests(&self) -> bool {
        let Layer { transactions, mempool, is_shared, .. } = &*self.layer;
        if *is_shared { mempool.has_certificates() } else { transactions.need_blocks() }
    }

    /// Returns the payload for a proposal, which may be empty. `pending` are the payloads of the uncommitted blocks that
    /// the proposal extends; their requests are left out. All other requests are offered until they are committed, so
    /// an abandoned block loses none.
    pub fn next_payload<'p>(&mut self, pending: impl IntoIterator<Item = &'p Payload>) -> Payload {
        let payload = self.offer(pending.into_iter());
        if let Some(content) = payload.id() {
            self.inner.count_proposal(content.0);
        }
        payload
    }

    fn offer<'p>(&mut self, pending: impl Iterator<Item = &'p Payload>) -> Payload {
        if self.layer.is_shared {
            return self.layer.mempool.offer(pending);
        }

        let most = self.operations(self.config().batch);
        let pending = pending.flat_map(|it| it.requests().as_slice()).map(|request| request.op);
        let batch = self.layer.transactions.next(most, &pending.collect());
        // A protocol may ask only to learn that nothing is new.
        if !batch.as_slice().is_empty() {
            self.inner.count_batch(batch.as_slice().len() >= most as usize);
        }
        match self.config().mempool {
            Mempool::Digests => Payload::of_digests(batch),
            _ => Payload::new(batch, Vec::new()),
        }
    }

    /// Reports the commit of the next block. The layer executes the requests that are new, and answers their clients.
    /// All correct replicas must commit the same blocks in the same order, also the empty ones.
    pub fn commit(&mut self, block: Id, payload: &Payload) {
        self.commit_at(self.layer.height + 1, block, payload);
    }

    pub(super) fn commit_at(&mut self, height: u64, block: Id, payload: &Payload) {
        let layer = &mut *self.layer;
        layer.height += 1;
        layer.milestones.push(Milestone::Committed { height, block: block.0 });

        self.inner.count_block_under_load(layer.height);
        if let Some(content) = payload.id() {
            self.inner.count_commit(content.0);
        }

        layer.mempool.order(payload);
        layer.mempool.execute(&mut layer.transactions, layer.is_booting, self.inner);
        layer.transactions.commit(payload.requests(), layer.is_booting, self.inner);
        self.inner.announce(ProtocolEvent::Committed { index: layer.height });
    }

    /// Reports that a quorum has voted for a block. Two such blocks in one round violate `certificate_uniqueness`, which
    /// shows a bug long before two logs differ.
    pub fn certified(&mut self, round: u64, block: Id) {
        self.layer.milestones.push(Milestone::Certified { view: round, height: 0, block: block.0 });
    }

    /// Returns the leader of a view, from the [`Pacemaker`].
    pub fn leader(&self, view: u64) -> NodeId {
        self.layer.pacemaker.leader(view)
    }

    /// Returns the pacemaker of this replica. A protocol that uses it sets [`OrderingProtocol::PACING`].
    pub const fn pacemaker(&mut self) -> &mut Pacemaker {
        &mut self.layer.pacemaker
    }

    /// Returns [the size of a quorum](OrderingProtocol::quorum).
    pub fn quorum(&self) -> u32 {
        P::quorum(self.cluster())
    }

    /// Signs a statement with the key of this replica.
    pub fn sign<T: Statement>(&self, statement: T) -> Signed<T> {
        Signed::new(statement, self.signer())
    }

    /// Sends a message to a replica, which may be this one.
    pub fn send(&mut self, to: NodeId, message: P::Message) {
        self.inner.send(to, Envelope::new(message));
    }

    /// Sends a message to all other replicas.
    pub fn broadcast(&mut self, message: P::Message) {
        self.inner.broadcast(Envelope::new(message));
    }

    /// Sends a message to all replicas, including this one. Its own copy takes no time, but waits for the disk like the others.
    pub fn send_to_all(&mut self, message: P::Message) {
        self.send(self.me(), message.clone());
        self.broadcast(message);
    }

    /// Starts a timer, or restarts it if it runs.
    pub fn set_timer(&mut self, timer: P::Timer, after: Duration) {
        self.inner.set_timer(Timer::new(timer), after);
    }

    /// Stops a timer, if it runs.
    pub fn cancel_timer(&mut self, timer: P::Timer) {
        self.inner.cancel_timer(Timer::new(timer));
    }

    /// Appends a record to the disk. Later messages and replies leave only when it is durable.
    pub fn persist(&mut self, record: P::Record) -> DiskMark {
        self.inner.persist(Record(Owner::Protocol(record)))
    }

    /// Lets the rest of this handler [wait only for the writes up to `mark`](protocol::Context::wait_for).
    pub fn wait_for(&mut self, mark: DiskMark) {
        self.inner.wait_for(mark);
    }

    /// Announces an event. Faults such as `crash=leader` need [`ProtocolEvent::Leader`].
    pub fn announce(&mut self, event: ProtocolEvent) {
        self.inner.announce(event);
    }

    /// Returns the random number generator of this replica.
    pub const fn random(&mut self) -> &mut Draw {
        self.inner.random()
    }
}
