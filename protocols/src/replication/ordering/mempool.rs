//! The shared mempool: replicas spread batches and certify their availability, so that consensus orders only digests.
//!
//! After Danezis and others, "Narwhal and Tusk" (EuroSys 2022). An author sends its batch to all. Each receiver stores
//! it and signs that it has. A quorum of these signatures includes a correct replica, which can serve the batch whatever
//! becomes of the author. The author sends the certificate to all, so that any leader can propose it.
//!
//! Narwhal also links the certificates into a graph, for garbage collection and so that one digest commits many. Here a
//! proposal lists its certificates, and batches are kept for ever.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Deref;

use sim_core::coverage::CoverageMark;
use sim_core::id::{NodeId, NodeSet, OpId};
use sim_core::protocol::{Context, DiskMark};
use sim_core::time::Duration;

use super::client::ServesClients;
use super::config::Config;
use super::payload::{Payload, Stored};
use super::signed::{Certificate, Id, Signed, Votes};
use super::transactions::Transactions;
use crate::problem::place;
use crate::replication::catch_up;
use crate::replication::pbft::message::Batch;

pub(super) const BATCH_FETCHED: CoverageMark = CoverageMark::named(
    "batch_fetched",
    "a replica fetched a committed batch from the shared mempool",
);

/// The most batches that a replica asks for at once.
const MOST_FETCHED: usize = 256;

/// An author repeats itself after 2, 4 and 8 timeouts, and then once in so many. The cause may be a full uplink.
const RAREST_REPEAT: u32 = 8;

#[derive(Clone, Debug, Hash)]
pub(super) enum Message {
    Batch(Batch),
    Stored(Signed<Stored>),
    Available(Certificate<Stored>),
    FetchBatches(Vec<Id>),
    Batches(Vec<Batch>),
}
crate::wire!(enum Message {
    Batch: "batch",
    Stored: "batch-stored",
    Available: "batch-available",
    FetchBatches: "fetch-batches",
    Batches: "batches",
});

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Timer {
    Seal,
    Repeat,
    Fetch,
}

/// A protocol whose messages, timers and records include those of the mempool.
pub(super) trait Host: ServesClients<Config: Deref<Target = Config>> {
    const MESSAGE: fn(Message) -> Self::Message;
    const TIMER: fn(Timer) -> Self::Timer;
    const RECORD: fn(Batch) -> Self::Record;
}

/// A batch at its author.
#[derive(Clone, Debug, Hash)]
struct Own {
    /// Its place among the batches of its author.
    number: u64,
    /// The timeouts since it was sent, or found to be lost.
    age: u32,
    /// The replicas that have got it again for that reason.
    repaired: NodeSet,
}

/// One replica's part of the mempool.
#[derive(Clone, Debug, Hash, Default)]
pub(super) struct SharedMempool {
    quorum: u32,
    batches: BTreeMap<Id, Batch>,
    /// By client: the sequence number after the last one in these batches.
    stored_until: Vec<u32>,
    /// Its own batches that are not ordered.
    own: BTreeMap<Id, Own>,
    /// Those that have outlived a timeout, by their numbers. A younger one may only have been overtaken.
    overdue: BTreeMap<u64, Id>,
    /// How many batches it has sent since its start.
    sealed: u64,
    /// By replica: the number of the newest of these that it has acknowledged.
    reached: BTreeMap<NodeId, u64>,
    acknowledgements: Votes<Stored>,
    /// The certificates that wait for a commit, in the order of their arrival.
    available: Vec<Certificate<Stored>>,
    /// Their batches.
    waiting: BTreeSet<Id>,
    ordered: BTreeSet<Id>,
    /// What is ordered but not executed. The replica lacks the first of these batches.
    unexecuted: VecDeque<Certificate<Stored>>,
    /// How often it has asked for batches. Each time it asks another signer.
    fetches: usize,
    running: BTreeSet<Timer>,
}

impl SharedMempool {
    pub(super) fn new(quorum: u32) -> Self {
        Self { quorum, ..Self::default() }
    }

    /// Takes up a batch from the disk.
    pub(super) fn restore(&mut self, batch: &Batch) {
        self.batches.insert(Id(batch.digest()), batch.clone());
    }

    pub(super) const fn has_certificates(&self) -> bool {
        !self.available.is_empty()
    }

    /// Offers all certificates that none of the `pending` payloads has.
    pub(super) fn offer<'a>(&self, pending: impl Iterator<Item = &'a Payload>) -> Payload {
        let pending: BTreeSet<Id> =
            pending.flat_map(Payload::certificates).map(|it| it.batch).collect();
        let fresh = self.available.iter().filter(|it| !pending.contains(&it.batch));
        Payload::new(Batch::Null, fresh.cloned().collect())
    }

    /// Queues the batches of a committed payload for execution.
    pub(super) fn order(&mut self, payload: &Payload) {
        for certificate in payload.certificates() {
            if self.ordered.insert(certificate.batch) {
                if let Some(own) = self.own.remove(&certificate.batch) {
                    self.overdue.remove(&own.number);
                }
                self.waiting.remove(&certificate.batch);
                self.unexecuted.push_back(certificate.clone());
            }
        }
        self.available.retain(|it| self.waiting.contains(&it.batch));
        self.acknowledgements.retain(|it| self.own.contains_key(&it.batch));
    }

    /// Executes ordered batches, up to the first one that it lacks.
    pub(super) fn execute<H: Host>(
        &mut self,
        transactions: &mut Transactions,
        is_booting: bool,
        ctx: &mut Context<'_, H>,
    ) {
        while let Some(next) = self.unexecuted.front() {
            let Some(batch) = self.batches.get(&next.batch) else {
                // A certificate needs only a quorum, so the batch may still be on its way.
                return self.start(Timer::Fetch, ctx.config().view_change_timeout, ctx);
            };
            transactions.commit(batch, is_booting, ctx);
            self.unexecuted.pop_front();
        }
        self.stop(Timer::Fetch, ctx);
    }

    /// Handles that a request of one of its own clients waits.
    pub(super) fn on_request<H: Host>(
        &mut self,
        transactions: &mut Transactions,
        ctx: &mut Context<'_, H>,
    ) {
        if transactions.untaken() >= ctx.operations(ctx.config().batch) as usize {
            self.stop(Timer::Seal, ctx);
            self.seal(transactions, ctx);
        } else {
            self.start(Timer::Seal, ctx.config().batch_delay, ctx);
        }
    }

    /// Handles a message of a replica. Returns whether there is a new certificate to propose.
    pub(super) fn on_message<H: Host>(
        &mut self,
        from: NodeId,
        message: Message,
        ctx: &mut Context<'_, H>,
    ) -> bool {
        match message {
            Message::Batch(batch) => self.acknowledge(from, batch, ctx),
            Message::Stored(vote) => {
                let Some(&Own { number, .. }) = self.own.get(&vote.batch) else { return false };
                let (signer, certificate) =
                    (vote.signer(), self.acknowledgements.add(vote, self.quorum));
                self.repair(signer, number, ctx);
                if let Some(certificate) = certificate {
                    Self::broadcast(Message::Available(certificate.clone()), ctx);
                    return self.admit(certificate);
                }
            }
            Message::Available(certificate) => {
                return certificate.is_valid(self.quorum) && self.admit(certificate);
            }
            // An earlier answer may still be waiting, and the replica will ask another signer.
            Message::FetchBatches(_)
                if ctx.is_congested(from, ctx.config().view_change_timeout) => {}
            Message::FetchBatches(ids) => {
                let mut held: Vec<Batch> =
                    ids.iter().filter_map(|id| self.batches.get(id)).cloned().collect();
                held.truncate(catch_up::blocks(held.iter().map(|it| it.as_slice().len()), 0, ctx));
                if !held.is_empty() {
                    ctx.send(from, H::MESSAGE(Message::Batches(held)));
                }
            }
            Message::Batches(batches) => self.on_fetched(from, batches, ctx),
        }
        false
    }

    pub(super) fn on_timer<H: Host>(
        &mut self,
        timer: Timer,
        transactions: &mut Transactions,
        ctx: &mut Context<'_, H>,
    ) {
        self.running.remove(&timer);
        match timer {
            Timer::Seal => self.seal(transactions, ctx),
            Timer::Repeat => self.repeat(ctx),
            Timer::Fetch => {
                let Some(lacking) = self.unexecuted.front() else { return };
                let signers = Vec::from_iter(lacking.signers().iter());
                self.fetches += 1;
                self.fetch(signers[self.fetches % signers.len()], ctx);
            }
        }
    }

    /// Sends the waiting requests of its own clients as one batch.
    fn seal<H: Host>(&mut self, transactions: &mut Transactions, ctx: &mut Context<'_, H>) {
        let batch = transactions
            .take_own(ctx.operations(ctx.config().batch))
            .expect("clients submit to one replica");
        let batch = self.without_spread(batch);
        let id = Id(batch.digest());
        if batch == Batch::Null {
            return;
        }

        // After a retry, another replica may have had the very same batch ordered.
        if !self.ordered.contains(&id) {
            self.sealed += 1;
            let own = Own { number: self.sealed, age: 0, repaired: NodeSet::EMPTY };
            if let Some(earlier) = self.own.insert(id, own) {
                self.overdue.remove(&earlier.number);
            }
            self.start(Timer::Repeat, ctx.config().view_change_timeout, ctx);
            Self::broadcast(Message::Batch(batch.clone()), ctx);
        }
        self.acknowledge(ctx.me(), batch, ctx);
    }

    /// Leaves out the requests that are in a certified batch, since their clients have asked another replica before.
    fn without_spread(&self, batch: Batch) -> Batch {
        let is_new = |op: OpId| self.stored_until.get(op.client.0 as usize) <= Some(&op.sequence);
        if batch.as_slice().iter().all(|request| is_new(request.op)) {
            return batch;
        }

        let mut fresh = BTreeSet::from_iter(batch.as_slice().iter().map(|request| request.op));
        for certificate in self.available.iter().chain(&self.unexecuted) {
            for request in self.batches.get(&certificate.batch).map_or(&[][..], Batch::as_slice) {
                fresh.remove(&request.op);
            }
        }
        let kept = batch.as_slice().iter().filter(|request| fresh.contains(&request.op));
        Batch::of(&Vec::from_iter(kept.copied()))
    }

    /// Stores a batch. The acknowledgement follows the write, so it leaves only when the batch is durable.
    fn acknowledge<H: Host>(&mut self, author: NodeId, batch: Batch, ctx: &mut Context<'_, H>) {
        let stored = Stored { batch: Id(batch.digest()) };
        self.store(batch, ctx);
        ctx.send(author, H::MESSAGE(Message::Stored(Signed::new(stored, ctx.signer()))));
    }

    fn store<H: Host>(&mut self, batch: Batch, ctx: &mut Context<'_, H>) {
        if self.batches.insert(Id(batch.digest()), batch.clone()).is_none() {
            for request in batch.as_slice() {
                let until = place(&mut self.stored_until, request.op.client.0 as usize);
                *until = (request.op.sequence + 1).max(*until);
            }
            ctx.persist(H::RECORD(batch));
        }
    }

    /// Keeps a certificate for a proposal. Returns whether it is new.
    fn admit(&mut self, certificate: Certificate<Stored>) -> bool {
        let id = certificate.batch;
        let is_new = !self.ordered.contains(&id) && self.waiting.insert(id);
        if is_new {
            self.available.push(certificate);
        }
        is_new
    }

    /// Handles that a replica has acknowledged the batch with this number. Older ones that it has not were lost, as in a
    /// partition, and the link works again. So they leave now, a part for each acknowledgement, and not each at its own
    /// next repetition.
    fn repair<H: Host>(&mut self, to: NodeId, number: u64, ctx: &mut Context<'_, H>) {
        if to == ctx.me() {
            return;
        }
        let reached = self.reached.entry(to).or_default();
        *reached = number.max(*reached);

        let mut lost = Vec::new();
        for (_, &id) in self.overdue.range(..*reached) {
            if !self.own[&id].repaired.contains(to)
                && !self.waiting.contains(&id)
                && !self.acknowledgements.has(&Stored { batch: id }, to)
            {
                lost.push(id);
            }
        }
        if lost.is_empty() || ctx.is_congested(to, ctx.config().view_change_timeout) {
            return;
        }

        let requests = lost.iter().map(|id| self.batches[id].as_slice().len());
        lost.truncate(catch_up::blocks(requests, 1, ctx));
        for id in lost {
            let own = self.own.get_mut(&id).expect("it was found there");
            own.age = 0;
            own.repaired.insert(to);
            ctx.send(to, H::MESSAGE(Message::Batch(self.batches[&id].clone())));
        }
    }

    /// Sends again what may have been lost of its own batches.
    fn repeat<H: Host>(&mut self, ctx: &mut Context<'_, H>) {
        let timeout = ctx.config().view_change_timeout;
        for (&id, Own { number, age, .. }) in &mut self.own {
            self.overdue.insert(*number, id);
            *age += 1;
            let is_due = *age > 1 && (age.is_power_of_two() || age.is_multiple_of(RAREST_REPEAT));
            if !is_due {
                continue;
            }

            if let Some(certificate) = self.available.iter().find(|it| it.batch == id) {
                Self::broadcast(Message::Available(certificate.clone()), ctx);
                continue;
            }
            for other in ctx.cluster().others(ctx.me()) {
                if !self.acknowledgements.has(&Stored { batch: id }, other)
                    && !ctx.is_congested(other, timeout)
                {
                    ctx.send(other, H::MESSAGE(Message::Batch(self.batches[&id].clone())));
                }
            }
        }

        if !self.own.is_empty() {
            self.start(Timer::Repeat, ctx.config().view_change_timeout, ctx);
        }
    }

    fn fetch<H: Host>(&self, from: NodeId, ctx: &mut Context<'_, H>) {
        let lacking =
            self.unexecuted.iter().map(|it| it.batch).filter(|id| !self.batches.contains_key(id));
        let lacking: Vec<Id> = lacking.take(MOST_FETCHED).collect();
        if !lacking.is_empty() {
            ctx.send(from, H::MESSAGE(Message::FetchBatches(lacking)));
        }
    }

    fn on_fetched<H: Host>(&mut self, from: NodeId, batches: Vec<Batch>, ctx: &mut Context<'_, H>) {
        let before = self.batches.len();
        for batch in batches {
            self.store(batch, ctx);
        }

        // A replica that is far behind goes on with the one that has helped it.
        if self.batches.len() > before {
            ctx.announce(BATCH_FETCHED.reached());
            self.stop(Timer::Fetch, ctx);
            self.fetch(from, ctx);
        }
    }

    /// Batches and certificates promise nothing about the disk of their sender, so they do not wait for it.
    fn broadcast<H: Host>(message: Message, ctx: &mut Context<'_, H>) {
        ctx.wait_for(DiskMark::NONE);
        ctx.broadcast(H::MESSAGE(message));
        ctx.wait_for(DiskMark::ALL);
    }

    /// Starts a timer unless it runs.
    fn start<H: Host>(&mut self, timer: Timer, after: Duration, ctx: &mut Context<'_, H>) {
        if self.running.insert(timer) {
            ctx.set_timer(H::TIMER(timer), after);
        }
    }

    fn stop<H: Host>(&mut self, timer: Timer, ctx: &mut Context<'_, H>) {
        if self.running.remove(&timer) {
            ctx.cancel_timer(H::TIMER(timer));
        }
    }
}
