//! Metrics collection during a run: counters and times.

mod agreement;
mod backlog;
mod timeline;
mod leadership;
mod operations;
mod repeats;

use crate::checking::gauge::{Metric, Traffic};
use crate::checking::meaning::{Described, steady};
use crate::checking::service::outages::Fate;
use crate::environment::setup::Setup;
use crate::interface::batches::Batches;
use crate::interface::coverage::MarkCount;
use crate::interface::coverage::{CoverageMark, Tally};
use crate::interface::protocol_event::ProtocolEvent;
use crate::kernel::clients::Measured;
use crate::results::outcome::{Bucket, Measure, Metrics, Waited};
use crate::results::progress::Backlog;
use crate::values::id::{ClientId, NodeId, NodeSet};
use crate::values::time::{Duration, Time};

use self::agreement::Agreement;
use self::leadership::Leadership;
use self::operations::Operations;
pub(crate) use self::operations::median;
use self::repeats::Repeats;
use self::timeline::Timeline;

/// Counts of the network and the disks.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Counts {
    pub(crate) messages: u64,
    pub(crate) bytes: u64,
    /// Signatures and vectors of MACs, once the time measured is over.
    pub(crate) authenticators: u64,
    /// Tokens that messages cost; `None` if nobody counts, or nothing was sent.
    pub(crate) tokens: Option<u64>,
    pub(crate) duplicated: u64,
    pub(crate) delivered: u64,
    /// Dropped: by link faults, at a cut, for want of room, for damage that was noticed, at a
    /// receiver that is down, and at one that is corrupt and will not hear.
    pub(crate) lost: u64,
    pub(crate) cut: u64,
    pub(crate) overflowed: u64,
    pub(crate) rejected: u64,
    pub(crate) down: u64,
    /// Still on their way at the end: all, and those that would arrive past the horizon.
    pub(crate) in_flight: u64,
    pub(crate) beyond: u64,
    /// Changed on their way: damaged, made slower, held back, held by a clog.
    pub(crate) corrupted: u64,
    pub(crate) delayed: u64,
    pub(crate) reordered: u64,
    pub(crate) clogged: u64,
    pub(crate) syncs: u64,
    pub(crate) crashes: u64,
    pub(crate) lies: u64,
    pub(crate) retries: u64,
}

impl Counts {
    /// What was sent and what the network made of it, less what became of it: zero, whatever
    /// happened.
    pub(crate) const fn missing(&self) -> i128 {
        let dropped = self.lost + self.cut + self.overflowed + self.rejected + self.down;
        (self.messages + self.duplicated) as i128
            - (self.delivered + dropped + self.in_flight) as i128
    }
}

/// All measurements of one run in the making.
#[derive(Clone)]
pub(crate) struct Ledger {
    pub(crate) counts: Counts,
    pub(crate) repeats: Repeats,
    operations: Operations,
    leadership: Leadership,
    agreement: Agreement,
    timeline: Timeline,
    /// Who announced an outcome in whatever life; it may have been lost before it was durable.
    decided: NodeSet,
    undecided: NodeSet,
    /// The highest round, if nodes go in rounds.
    rounds: Option<u64>,
    /// Agreements on the fast path, and all of protocols that have one.
    agreed: [u64; 2],
    marks: Tally,
    /// Whether the first election of a service is still its ordinary start-up, and waits for no fault to end.
    is_starting: bool,
}

impl Ledger {
    pub(crate) fn new(setup: &Setup, marks: &'static [CoverageMark]) -> Self {
        let mut operations = Operations::default();
        if !setup.network.loss.is_never() {
            operations.end_calm();
        }
        Self {
            counts: Counts::default(),
            repeats: Repeats::default(),
            operations,
            leadership: Leadership::default(),
            agreement: Agreement::new(setup.cluster()),
            timeline: Timeline::new(setup.horizon),
            decided: NodeSet::EMPTY,
            undecided: NodeSet::EMPTY,
            rounds: None,
            agreed: [0; 2],
            marks: Tally::of(marks),
            is_starting: false,
        }
    }

    pub(crate) const fn asked(&mut self) {
        self.operations.started += 1;
    }

    /// The time until the first answer or the first fault is start-up, and no outage.
    pub(crate) fn begin_start_up(&mut self) {
        self.operations.has_answer = Some(Vec::new());
        self.operations.start_up_ends = None;
        self.is_starting = true;
    }

    pub(crate) const fn warm_up_until(&mut self, warm: Option<Time>) {
        self.operations.warm = warm;
    }

    /// Throughput is of requests, of which each operation has so many.
    pub(crate) fn count_each_operation_as(&mut self, requests: u32) {
        self.operations.batch = requests.into();
    }

    /// The requests that an open loop makes in a second.
    pub(crate) const fn offer(&mut self, rate: Option<f64>) {
        self.operations.offered = rate;
    }

    /// A fault ends, or a node restarts.
    pub(crate) const fn recover(&mut self) {
        self.is_starting = false;
    }

    /// A fault begins.
    pub(crate) fn end_start_up(&mut self, now: Time) {
        self.operations.start_up_ends.get_or_insert(now);
        self.operations.end_calm();
    }

    /// From when on an outage counts. A service that never starts is out from the beginning.
    pub(crate) fn start_up_ended(&self) -> Time {
        self.operations.start_up_ends.unwrap_or(Time::ZERO)
    }

    /// A copy to close, which takes the latencies with it: they are the largest part of a long run.
    pub(crate) fn lend(&mut self) -> Self {
        let latencies = std::mem::take(&mut self.operations.latencies);
        let mut copy = self.clone();
        copy.operations.latencies = latencies;
        copy
    }

    /// Takes back the latencies of a copy that was closed.
    pub(crate) fn take_back(&mut self, books: &mut Books) {
        self.operations.latencies = books.latencies.take().unwrap_or_default();
    }

    /// The latencies of books that were closed earlier in this run.
    pub(crate) fn latencies_of(&mut self, books: &mut Books) -> Vec<Waited> {
        let own = || std::mem::take(&mut self.operations.latencies);
        let mut latencies = books.latencies.take().unwrap_or_else(own);
        latencies.truncate(books.answered);
        latencies.retain(|it| self.operations.is_warm(it.start));
        latencies
    }

    /// A copy to close that counts these operations in place of all.
    pub(crate) fn recounted(&self, operations: impl Iterator<Item = Measured>) -> Self {
        Self { operations: Operations::of(operations), ..self.clone() }
    }

    /// An operation that was meant to start at `started` is settled, with this answer.
    pub(crate) fn settled(&mut self, now: Time, client: ClientId, started: Time, answer: Fate) {
        self.operations.settled(now, started, answer != Fate::Failed);
        if answer != Fate::Failed {
            self.operations.note_client(now, client.0 as usize, started);
        }
        if answer == Fate::Answered {
            self.leadership.served(now);
        }
    }

    /// The node that leads the highest term.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.leadership.leader()
    }

    /// Whether the node leads some term.
    pub(crate) fn leads(&self, node: NodeId) -> bool {
        self.leadership.leads(node)
    }

    /// The node leads no more, if it did.
    pub(crate) fn follow(&mut self, node: NodeId) {
        self.leadership.follow(node);
    }

    /// The nodes that lead some term.
    pub(crate) fn claimants(&self) -> impl Iterator<Item = NodeId> {
        self.leadership.claimants()
    }

    /// Notes whether one of them reaches a majority from now on.
    pub(crate) fn set_led(&mut self, now: Time, is_led: bool) {
        match is_led {
            true => self.leadership.open(now),
            false => self.leadership.close(now, &mut self.timeline),
        }
    }

    /// Notes whether more than one of them is at work from now on.
    pub(crate) fn set_two_leaders(&mut self, now: Time, are_two: bool) {
        let (total, since) = &mut self.leadership.shared;
        *total = *total + now.since(since.unwrap_or(now));
        *since = are_two.then_some(now);
    }

    pub(crate) fn time_with_two_leaders(&self, end: Time) -> Measure {
        match self.leadership.shared {
            (total, Some(since)) => Measure::Censored((total + end.since(since)).as_millis_f64()),
            (total, None) => Measure::Value(total.as_millis_f64()),
        }
    }

    /// The leader is about to be crashed or cut off.
    pub(crate) fn lose_leader(&mut self, now: Time, node: NodeId) {
        self.leadership.lose(now, node);
    }

    /// A fault may stall these nodes without stopping them.
    pub(crate) fn impair(&mut self, now: Time, fault: usize, nodes: &NodeSet) {
        self.leadership.impair(now, fault, nodes);
    }

    /// That fault ends.
    pub(crate) fn relieve(&mut self, fault: usize) {
        self.leadership.relieve(fault);
    }

    /// The leader that was cut off is back, and nobody took its place: nothing was lost.
    pub(crate) fn regain_leader(&mut self) {
        self.leadership.regain();
    }

    /// Lets a leader that restarts end its vacancy in the same term.
    pub(crate) const fn let_leaders_resume(&mut self) {
        self.leadership.resumes = true;
    }

    /// Whether it may take note of an event. Commits are the most frequent by far, and count only as a coverage mark.
    #[inline]
    pub(crate) fn reads(&self, event: &ProtocolEvent) -> bool {
        !matches!(event, ProtocolEvent::Committed { .. }) || self.marks.counts(event.kind())
    }

    pub(crate) fn announced(&mut self, now: Time, node: NodeId, event: ProtocolEvent) {
        self.marks.announced(event);
        match event {
            ProtocolEvent::Candidate { term } => {
                self.leadership.elections += 1;
                self.leadership.step_down(now, node, term);
            }
            ProtocolEvent::QuorumFormed { .. } => {
                self.leadership.first_quorum.get_or_insert(now);
            }
            ProtocolEvent::Leader { term } => {
                // An earlier fault did not prevent the first election, for which clients would have waited anyway.
                if std::mem::take(&mut self.is_starting)
                    && self.leadership.elections > 0
                    && self.operations.started > 0
                    && self.operations.first_answer.is_none()
                {
                    self.operations.start_up_ends = None;
                }
                self.leadership.lead(now, node, term, self.operations.start_up_ends.is_some());
            }
            ProtocolEvent::Follower { term } | ProtocolEvent::ViewChanged { term } => {
                self.leadership.step_down(now, node, term);
            }
            ProtocolEvent::Round { round } => self.rounds = self.rounds.max(Some(round)),
            ProtocolEvent::Agreed { is_fast } => {
                self.agreed[0] += u64::from(is_fast);
                self.agreed[1] += 1;
            }
            ProtocolEvent::Decided => {
                self.decided.insert(node);
            }
            ProtocolEvent::Undecided => {
                self.undecided.insert(node);
            }
            ProtocolEvent::Updated { state } => {
                self.agreement.last_update = Some((now, node));
                self.agreement.changed(now, node, state);
            }
            ProtocolEvent::Merged { state } => self.agreement.changed(now, node, state),
            ProtocolEvent::Redundant { bytes } => self.agreement.redundant += bytes,
            ProtocolEvent::VoteGranted { .. }
            | ProtocolEvent::Learned
            | ProtocolEvent::Suspected { .. }
            | ProtocolEvent::Recovered
            | ProtocolEvent::Prepared { .. }
            | ProtocolEvent::Truncated { .. }
            | ProtocolEvent::Committed { .. }
            | ProtocolEvent::Broadcast
            | ProtocolEvent::RareWrite
            | ProtocolEvent::EarlyWrite
            | ProtocolEvent::Line { .. }
            | ProtocolEvent::Marked { .. } => {}
        }
    }

    /// Whether no operation was asked for, so that there is nothing to check.
    pub(crate) const fn is_blank(&self) -> bool {
        self.operations.started == 0
    }

    /// The requests so far, and how many of them wait.
    pub(crate) fn backlog(&self, at: Time, batches: &Batches) -> Backlog {
        let requests = self.operations.started;
        let settled = self.operations.latencies.len() as u64 + self.operations.refused;
        Backlog {
            at,
            requests,
            waiting: requests.saturating_sub(settled),
            refused: self.operations.refused,
            proposals: batches.all,
            full_proposals: batches.full,
        }
    }

    /// What was carried so far.
    pub(crate) const fn traffic(&self) -> Traffic {
        Traffic { bytes: self.counts.bytes, redundant: self.agreement.redundant }
    }

    /// Closes the books. `open` are the starts of the operations that were not answered as done,
    /// with whether they still wait, `load` is from when to when there were requests, and the nodes that are
    /// `gone` need not converge.
    pub(crate) fn close(
        mut self,
        end: Time,
        gone: &NodeSet,
        patience: Duration,
        open: impl Iterator<Item = (Time, Option<Duration>)>,
        load: Option<[Time; 2]>,
    ) -> Books {
        self.leadership.close(end, &mut self.timeline);
        let waits = self.operations.waits(end, patience, open, load, &mut self.timeline);
        let Self { counts, operations, leadership, agreement, .. } = &self;
        let count = |count: u64| Measure::Value(count as f64);
        let until = |found: Option<Time>, watched: bool| match found {
            Some(at) => Measure::Value(at.as_millis_f64()),
            None if watched => Measure::Censored(end.as_millis_f64()),
            None => Measure::None,
        };
        let ok = operations.latencies.len() as u64;
        let [converged_ms, diverged_ms] = agreement.times(end, gone);
        let metrics = Metrics {
            ops_count: count(operations.started - waits.cold),
            ops_ok_count: count(waits.answered.len() as u64),
            ops_refused_count: count(operations.refused),
            ops_pending_count: count(waits.pending),
            retries_count: count(counts.retries),
            waiting_mean_count: operations.mean_waiting(&waits, end),
            decide_mean_ms: waits.mean(),
            decide_p50_ms: waits.median(),
            decide_p99_ms: waits.p99(),
            decide_max_ms: waits.max(),
            first_decide_ms: until(operations.first_answer, operations.started > 0),
            last_decide_ms: operations.last_answer(&waits, end),
            first_leader_ms: until(leadership.first_quorum, leadership.elections > 0),
            failover_ms: leadership.failover(end),
            elections_count: count(leadership.elections),
            leaders_count: count(leadership.leaders),
            highest_term_count: count(leadership.highest_term),
            rounds_count: self.rounds.map_or(Measure::None, count),
            decided_nodes_count: count(self.decided.len().into()),
            undecided_nodes_count: count(self.undecided.len().into()),
            msgs_count: count(counts.messages),
            msgs_per_op_ratio: match ok {
                0 => Measure::None,
                _ => Measure::Value(counts.messages as f64 / ok as f64),
            },
            converged_ms,
            diverged_ms,
            redundant_bytes: match agreement.last_update {
                Some(_) => count(agreement.redundant),
                None => Measure::None,
            },
            bytes_sent: count(counts.bytes),
            tokens_count: counts.tokens.map_or(Measure::None, count),
            msgs_lost_count: count(counts.lost),
            msgs_cut_count: count(counts.cut),
            msgs_duplicated_count: count(counts.duplicated),
            msgs_delivered_count: count(counts.delivered),
            msgs_overflowed_count: count(counts.overflowed),
            msgs_rejected_count: count(counts.rejected),
            msgs_down_count: count(counts.down),
            msgs_in_flight_count: count(counts.in_flight),
            msgs_corrupted_count: count(counts.corrupted),
            msgs_delayed_count: count(counts.delayed),
            msgs_reordered_count: count(counts.reordered),
            msgs_clogged_count: count(counts.clogged),
            syncs_count: count(counts.syncs),
            crashes_count: count(counts.crashes),
            lies_count: count(counts.lies),
            fast_path_ratio: match self.agreed {
                [_, 0] => Measure::None,
                [fast, all] => Measure::Value(fast as f64 / all as f64),
            },
            throughput_per_s: load.map_or(Measure::None, |span| operations.throughput(span)),
            carried_ratio: operations.carried(&waits, load),
            authenticators_per_op_ratio: match (ok, counts.authenticators) {
                // Nothing was answered, or the protocol has none.
                (0, _) | (_, 0) => Measure::None,
                (_, all) => Measure::Value(all as f64 / ok as f64),
            },
            // The record of service has the others.
            ..Metrics::default()
        };
        Books {
            metrics,
            optional: [
                (Described::USUAL_LATENCY.metric, operations.usual_latency()),
                (Described::WORST_FAILOVER.metric, leadership.worst_failover(end)),
                (Described::LEADER_CHANGES.metric, leadership.changes()),
                (
                    steady::THROUGHPUT.metric,
                    load.map_or(Measure::None, |[_, to]| operations.steady_throughput(to)),
                ),
            ],
            has_leader: leadership.leaders > 0,
            timeline: self.timeline.buckets,
            answered: self.operations.latencies.len(),
            latencies: Some(self.operations.latencies),
            marks: self.marks.close(),
        }
    }
}

/// What a run measured.
pub(crate) struct Books {
    pub(crate) metrics: Metrics,
    /// Metrics that a run has only if its problem lists them.
    pub(crate) optional: [(Metric, Measure); 4],
    pub(crate) timeline: Vec<Bucket>,
    /// How many operations were answered as done.
    pub(crate) answered: usize,
    /// `None` once the ledger of the run has them again.
    latencies: Option<Vec<Waited>>,
    pub(crate) marks: Vec<MarkCount>,
    pub(crate) has_leader: bool,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::id::Cluster;

    #[test]
    fn states_are_apart_from_their_first_difference_until_all_are_equal() {
        let at = |millis| Time::ZERO + Duration::from_millis(millis);
        let mut states = Agreement::new(Cluster { n: 2 });
        assert_eq!(states.times(at(9), &NodeSet::EMPTY), [Measure::None; 2]);
        states.last_update = Some((at(10), NodeId(0)));
        for (millis, node, state) in [(10, 0, 7), (30, 1, 7), (50, 1, 8)] {
            states.changed(at(millis), NodeId(node), state);
        }
        let open = states.times(at(100), &NodeSet::EMPTY);
        assert_eq!(open, [Measure::Censored(90.0), Measure::Censored(70.0)]);
        let without = |node| states.times(at(100), &[NodeId(node)].into_iter().collect());
        assert_eq!(without(1), [Measure::Value(0.0); 2]);
        states.changed(at(60), NodeId(0), 8);
        let over = states.times(at(100), &NodeSet::EMPTY);
        assert_eq!(over, [Measure::Value(50.0), Measure::Value(30.0)]);
    }
}
