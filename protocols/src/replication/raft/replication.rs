//! Log replication (§5.3) and commitment (§5.4.2).
//!
//! A leader *streams* to a follower whose log it knows to agree: each new entry goes out at once,
//! and counts as sent. So one append and one reply per follower and entry is all there is. When a
//! reply shows that something is missing it *probes*: it goes back to where the logs may meet,
//! sends from there, and sends nothing more until it is answered.
//!
//! What is lost is found out by heartbeats. A heartbeat to a streaming follower names the last
//! entry that had been sent before the *previous* heartbeat: an entry has one interval to arrive
//! before its absence counts as a loss. If it named the last entry sent, each heartbeat that
//! overtakes an append on the network would set off a repair.

use std::collections::VecDeque;

use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::protocol::DiskMark;
use sim_core::protocol_event::ProtocolEvent;
use sim_core::rising::Readings;
use sim_core::time::{Duration, Time};

use super::invariants::MATCH_INDEX;
use super::log::Log;
use super::marks;
use super::membership::Voters;
use super::message::{
    Append, AppendResult, Entries, Entry, Index, Message, Payload, Place, Record, Round, Term,
};
use super::reads::Waiting;
use super::rounds::Rounds;
use super::sessions::Status;
use super::{Context, Raft, Role, Timer, snapshots};
use crate::problem::log::Command;
use crate::replication::batching::Due;
use crate::replication::catch_up;
use crate::replication::machine::{Kind, Machine};

/// The most appends that go to one follower without an answer between them.
const APPENDS_AT_ONCE: usize = 16;

/// The most entries of an append to a follower that is behind: half a part.
fn entries_of_part<M: Machine>(ctx: &Context<'_, M>) -> u32 {
    let most = ctx.config().max_entries_per_append;
    (catch_up::part(ctx) / 2).min(most as usize).max(1) as u32
}

/// What a leader knows of its followers.
#[derive(Clone, Debug, Hash)]
pub struct Leader {
    /// By node; its own entry counts only what is durable.
    progress: Vec<Progress>,
    /// All `matched`, in order: what a majority has is read off at one place.
    ranked: Vec<Index>,
    /// Its own entries on their way to its disk, each with the mark of its write.
    unsynced: VecDeque<(DiskMark, Index)>,
    /// Who still follows it.
    pub(super) rounds: Rounds,
    /// The reads that wait for a round.
    pub(super) reads: VecDeque<Waiting>,
}

impl Leader {
    /// Its last write that the disk does not have yet.
    pub(super) fn last_write(&self) -> Option<DiskMark> {
        self.unsynced.back().map(|(mark, _)| *mark)
    }

    /// Its first write that the disk does not have yet, which is part of the sync under way.
    pub(super) fn first_write(&self) -> Option<DiskMark> {
        self.unsynced.front().map(|(mark, _)| *mark)
    }

    /// Sends a follower that refuses connections no entries until it answers a heartbeat, as etcd does
    /// (`ReportUnreachable`).
    pub(super) fn pause(&mut self, follower: NodeId) {
        if let Some(progress) = self.progress.get_mut(follower.index())
            && matches!(progress.mode, Mode::Streaming { .. })
        {
            progress.next = progress.matched + 1;
            progress.mode = Mode::Probing { sent: progress.next };
        }
    }

    /// Whether a follower has everything up to `last`, and has not refused a connection since.
    pub(super) fn is_current(&self, follower: NodeId, last: Index) -> bool {
        let progress = &self.progress[follower.index()];
        progress.matched >= last && matches!(progress.mode, Mode::Streaming { .. })
    }

    /// How far each follower's log is known to agree with its own.
    pub(super) fn matched(&self) -> impl Iterator<Item = (NodeId, Index)> + '_ {
        (0..).map(NodeId).zip(self.progress.iter().map(|progress| progress.matched))
    }

    /// Reports the same as rising numbers.
    #[inline(always)]
    pub(super) fn read_matched(&self, term: Term, readings: &mut Readings<'_>) {
        readings.read_each(&MATCH_INDEX, term << 20, &self.progress, |progress| progress.matched);
    }
}

/// What a leader knows of one follower.
#[derive(Clone, Debug, Hash)]
struct Progress {
    /// The follower's log agrees this far, durably.
    matched: Index,
    /// The next entry to send.
    next: Index,
    mode: Mode,
}

#[derive(Clone, Copy, Debug, Hash)]
enum Mode {
    /// Everything before `next` was sent.
    Streaming {
        /// It was sent this far before the last heartbeat.
        due: Index,
    },
    /// Whether the logs agree before `next` is not known yet.
    Probing {
        /// The end of the append that is to find out; less than `next` if there is none.
        sent: Index,
    },
    /// A snapshot was sent, and nothing more until it is answered.
    Installing {
        /// The last entry that it stands for.
        last: Index,
    },
}

impl Leader {
    /// A new leader, whose first entry will be `next`: nothing is known of anybody.
    pub(super) fn new(cluster: Cluster, next: Index, now: Time) -> Self {
        let unknown = Progress { matched: 0, next, mode: Mode::Probing { sent: 0 } };
        Self {
            progress: vec![unknown; cluster.n as usize],
            ranked: vec![0; cluster.n as usize],
            unsynced: VecDeque::new(),
            rounds: Rounds::new(cluster, now),
            reads: VecDeque::new(),
        }
    }

    /// Takes note that a node has everything up to `matched`.
    #[inline]
    fn raise(&mut self, node: NodeId, matched: Index) {
        let progress = &mut self.progress[node.index()];
        if matched <= progress.matched {
            return;
        }
        let before = std::mem::replace(&mut progress.matched, matched);
        // The last of those with the old rank moves up past all that are now lower.
        let mut at = self.ranked.partition_point(|rank| *rank <= before) - 1;
        while let Some(above) = self.ranked.get(at + 1).filter(|above| **above < matched) {
            self.ranked[at] = *above;
            at += 1;
        }
        self.ranked[at] = matched;
    }

    /// Whether a server has everything up to `index`.
    pub(super) fn has(&self, node: NodeId, index: Index) -> bool {
        self.progress[node.index()].matched >= index
    }

    /// The last index that a majority has.
    #[inline]
    fn agreed(&self, voters: Voters) -> Index {
        match voters {
            // A minority ranks below it, or just as high.
            Voters::All(cluster) => self.ranked[cluster.minority() as usize],
            Voters::Some(_) => {
                let known = self.ranked.iter().rev().copied();
                let agreed = |index: &Index| voters.agree(|node| self.has(node, *index));
                known.filter(agreed).max().unwrap_or_default()
            }
        }
    }
}

impl Progress {
    /// Whether the entry at `index`, the last one, can be sent as soon as it is there.
    const fn awaits(&self, index: Index) -> bool {
        let probe_is_out = matches!(self.mode, Mode::Probing { sent } if sent >= self.next);
        self.next == index && !probe_is_out
    }

    /// The next entries to send, after their predecessor's place.
    #[inline]
    fn next_batch(&mut self, log: &Log, max: u32) -> (Place, Entries) {
        let previous = log.place(self.next - 1);
        let entries = log.batch(self.next, max);
        let end = previous.index + entries.as_slice().len() as Index;
        match &mut self.mode {
            Mode::Streaming { .. } => self.next = end + 1,
            Mode::Probing { sent } => *sent = end,
            Mode::Installing { .. } => {}
        }
        (previous, entries)
    }

    /// The entry that a heartbeat asks about.
    fn next_heartbeat(&mut self) -> Index {
        let sent = self.next - 1;
        match &mut self.mode {
            Mode::Streaming { due } => self.matched.max(std::mem::replace(due, sent)),
            Mode::Probing { .. } => sent,
            Mode::Installing { last } => *last,
        }
    }

    /// Whether the next entry is gone, since the log was dropped up to `dropped`, so that a snapshot up to
    /// `last` goes out in its place.
    const fn install(&mut self, dropped: Index, last: Index) -> bool {
        let is_gone = self.next <= dropped;
        if is_gone {
            self.mode = Mode::Installing { last };
        }
        is_gone
    }

    #[inline]
    fn on_accepted(&mut self, through: Index, heartbeat: bool) {
        match self.mode {
            Mode::Streaming { .. } => self.next = self.next.max(through + 1),
            Mode::Probing { sent } if through + 1 >= self.next => {
                // A heartbeat left after the probe: if it is answered first, the probe was lost.
                self.next = if heartbeat { through } else { through.max(sent) } + 1;
                self.mode = Mode::Streaming { due: 0 };
            }
            Mode::Installing { last } if through >= last => {
                self.next = through + 1;
                self.mode = Mode::Streaming { due: 0 };
            }
            Mode::Probing { .. } | Mode::Installing { .. } => {}
        }
    }

    /// Whether a rejection of an append after `previous` says something new; it may be late.
    const fn is_news(&self, previous: Index) -> bool {
        match self.mode {
            Mode::Streaming { .. } => previous >= self.matched,
            Mode::Probing { .. } => previous + 1 == self.next,
            Mode::Installing { last } => previous == last,
        }
    }
}

/// The leader's part.
impl<M: Machine> Raft<M> {
    /// Takes a command of a client, and appends it when the batch is full or its time is over.
    pub(super) fn collect(&mut self, op: OpId, command: Command, ctx: &mut Context<'_, M>) {
        if self.batch.has(|(known, _)| *known == op) {
            return;
        }
        let (most, delay) = (ctx.operations(ctx.config().batch), ctx.config().batch_delay);
        if most == 1 {
            self.append(Payload::Command { op, command }, ctx);
            return self.sessions.await_answer(op);
        }
        match self.batch.add((op, command), most, delay) {
            Due::Now => self.append_batch(ctx),
            Due::After(delay) => ctx.set_timer(Timer::Batch, delay),
            Due::Set => {}
        }
    }

    /// Appends what was collected; who does not lead any more says so.
    pub(super) fn append_batch(&mut self, ctx: &mut Context<'_, M>) {
        let batch = self.batch.take();
        if batch.is_empty() {
            return;
        }
        let leader = match self.role {
            Role::Leader(_) => {
                let payloads = batch.iter().map(|&(op, command)| Payload::Command { op, command });
                self.append_all(payloads, ctx);
                for (op, _) in &batch {
                    self.sessions.await_answer(*op);
                }
                return self.batch.reuse(batch);
            }
            Role::Follower { leader } => leader,
            Role::PreCandidate { .. } | Role::Candidate { .. } => None,
        };
        batch.into_iter().for_each(|(op, _)| ctx.answer(op, M::redirect(leader)));
    }

    /// Appends an entry of the current term to the leader's log, and sends it on.
    pub(super) fn append(&mut self, payload: Payload, ctx: &mut Context<'_, M>) {
        self.append_entries(Entries::One(Entry { term: self.term, payload }), ctx);
    }

    /// The same of several.
    fn append_all(
        &mut self,
        payloads: impl ExactSizeIterator<Item = Payload>,
        ctx: &mut Context<'_, M>,
    ) {
        let term = self.term;
        let mut all = payloads.map(|payload| Entry { term, payload });
        let entries = match all.len() {
            1 => Entries::One(all.next().expect("there is one")),
            _ => Entries::Many(all.collect()),
        };
        self.append_entries(entries, ctx);
    }

    /// They are sent before they are written, so that the leader's disk works at the same time as the
    /// followers' (dissertation, 10.2.1).
    fn append_entries(&mut self, entries: Entries, ctx: &mut Context<'_, M>) {
        let first = self.log.last_index() + 1;
        self.rewrite(first, entries.as_slice());
        let written = ctx
            .config()
            .writes_first()
            .then(|| ctx.persist(Record::Append { first, entries: entries.clone() }));
        for follower in ctx.cluster().others(ctx.me()) {
            let Role::Leader(leader) = &self.role else {
                return;
            };
            if leader.progress[follower.index()].awaits(first) {
                self.send_backlog(follower, ctx);
            }
        }
        let mark = written.unwrap_or_else(|| ctx.persist(Record::Append { first, entries }));
        let last = self.log.last_index();
        if let Role::Leader(leader) = &mut self.role {
            leader.unsynced.push_back((mark, last));
        }
    }

    /// Sends a follower what it lacks: all at once if its log is known to agree, up to a limit.
    fn send_backlog(&mut self, follower: NodeId, ctx: &mut Context<'_, M>) {
        self.send_appends(follower, APPENDS_AT_ONCE, ctx.config().max_entries_per_append, ctx);
    }

    /// Sends a follower that is behind the next [part](catch_up) of its payloads, unless earlier ones still wait. All
    /// messages share the uplink, so more would hold up the heartbeats to the others.
    #[cold]
    fn send_part(&mut self, follower: NodeId, ctx: &mut Context<'_, M>) {
        let Role::Leader(leader) = &self.role else { return };
        let progress = &leader.progress[follower.index()];
        let patience = Duration::from_nanos(ctx.config().election_timeout.min.as_nanos() / 2);
        if progress.next > progress.matched + 1 && ctx.is_congested(follower, patience) {
            return;
        }

        // Each answer releases at least two appends, so that a distant follower gains on the log.
        let entries = entries_of_part(ctx);
        let appends = (catch_up::part(ctx) / entries as usize).clamp(2, APPENDS_AT_ONCE);
        self.send_appends(follower, appends, entries, ctx);
    }

    #[inline(always)]
    fn send_appends(
        &mut self,
        follower: NodeId,
        appends: usize,
        entries: u32,
        ctx: &mut Context<'_, M>,
    ) {
        self.send_entries(follower, entries, ctx);
        for _ in 1..appends {
            let Role::Leader(leader) = &self.role else { return };
            let progress = &leader.progress[follower.index()];
            let is_streaming = matches!(progress.mode, Mode::Streaming { .. });
            if !is_streaming || progress.next > self.log.last_index() {
                return;
            }
            self.send_entries(follower, entries, ctx);
        }
    }

    fn send_entries(&mut self, follower: NodeId, max: u32, ctx: &mut Context<'_, M>) {
        let Role::Leader(leader) = &mut self.role else {
            return;
        };
        let progress = &mut leader.progress[follower.index()];
        if matches!(progress.mode, Mode::Installing { .. }) {
            return;
        }
        let (dropped, last) = snapshots::dropped(self.commit, ctx.config());
        if progress.install(dropped, last) {
            return self.send_snapshot(follower, last, ctx);
        }
        let (previous, mut entries) = progress.next_batch(&self.log, max);
        if let Entries::None { round } = &mut entries {
            *round = leader.rounds.latest();
        }
        let (term, commit) = (self.term, self.commit);
        ctx.send(follower, Message::Append(Append { term, previous, commit, entries }));
    }

    /// It is time to show all followers that the leader is there, if it still is.
    pub(super) fn on_heartbeat(&mut self, ctx: &mut Context<'_, M>) {
        let Role::Leader(leader) = &self.role else {
            return;
        };
        let (me, voters, config) = (ctx.me(), self.voters(ctx), ctx.config());
        let span = config.election_timeout.min;
        if config.check_quorum
            && self.quorum_timeout(ctx).is_none()
            && !ctx.mutant("R30")
            && !leader.rounds.has_quorum(me, span, voters, ctx.elapsed())
        {
            return self.follow(self.term, None, ctx);
        }
        // A heartbeat that passes entries on their way out must not ask about them.
        let passes_entries = ctx.config().writes_first() && leader.last_write().is_some();
        self.expire_silent(ctx);
        if passes_entries {
            self.confirm(ctx);
        } else {
            self.send_round(Progress::next_heartbeat, ctx);
        }
        self.note_round(ctx);
        if self.stopping.is_some() {
            self.hand_over(ctx);
        }
    }

    /// Asks all followers whether they still follow. That finds out nothing of their logs: entries
    /// may be on their way, and get their interval to arrive from the heartbeats.
    pub(super) fn confirm(&mut self, ctx: &mut Context<'_, M>) {
        self.send_round(|progress| progress.matched, ctx);
    }

    /// Sends everybody a heartbeat that names the entry which `named` says, whether or not they lag.
    fn send_round(&mut self, named: impl Fn(&mut Progress) -> Index, ctx: &mut Context<'_, M>) {
        let (me, cluster, voters) = (ctx.me(), ctx.cluster(), self.voters(ctx));
        let has_own_thread = ctx.config().writes_first();
        let Role::Leader(leader) = &mut self.role else {
            return;
        };
        if ctx.config().counts_rounds() {
            leader.rounds.begin(me, voters, ctx.elapsed());
        } else {
            leader.rounds.count();
        }
        let (term, commit, round) = (self.term, self.commit, leader.rounds.latest());
        for follower in cluster.others(me) {
            let previous = self.log.place(named(&mut leader.progress[follower.index()]));
            let heartbeat = Message::Append(Append {
                term,
                previous,
                commit,
                entries: Entries::None { round },
            });
            if has_own_thread {
                ctx.send_past_disk(follower, heartbeat);
            } else {
                ctx.send(follower, heartbeat);
            }
        }
        if voters.agree(|node| node == me) {
            self.serve_reads(ctx);
        }
    }

    /// A follower answers in the current term.
    pub(super) fn on_append_reply(
        &mut self,
        follower: NodeId,
        heartbeat: Option<Round>,
        outcome: AppendResult,
        ctx: &mut Context<'_, M>,
    ) {
        let voters = self.voters(ctx);
        let Role::Leader(leader) = &mut self.role else {
            return;
        };
        if ctx.config().check_quorum || self.stopping.is_some() {
            leader.rounds.hear(follower, ctx.elapsed());
        }
        if let Some(round) = heartbeat
            && ctx.config().counts_rounds()
        {
            leader.rounds.answer(follower, round, voters);
        }
        let last = self.log.last_index();
        match outcome {
            AppendResult::Accepted { through } => {
                // Nobody can have more than was sent; a liar may say so.
                let through = through.min(last);
                let progress = &mut leader.progress[follower.index()];
                progress.on_accepted(through, heartbeat.is_some());
                // A paused follower counts as having a probe out, even of an entry that does not exist yet.
                progress.next = progress.next.min(last + 1);
                let backlog = progress.next <= last;
                leader.raise(follower, through);
                self.advance_commit(ctx);
                if backlog && ctx.payload() > 0 {
                    self.send_part(follower, ctx);
                } else if backlog {
                    self.send_backlog(follower, ctx);
                }
            }
            AppendResult::Rejected { previous, hint } => {
                let progress = &mut leader.progress[follower.index()];
                if progress.is_news(previous) {
                    progress.next = self.log.last_shared(hint).index + 1;
                    progress.mode = Mode::Probing { sent: 0 };
                    self.send_entries(follower, entries_of_part(ctx), ctx);
                }
            }
        }
        self.serve_reads(ctx);
        self.tell_confirmed(ctx);
        self.reconfigure(ctx);
        if self.stopping.is_some() {
            self.hand_over(ctx);
        }
    }

    /// Counts the leader's own copies of its entries, now that its disk has them.
    #[inline(never)]
    pub(super) fn on_own_entries_durable(&mut self, mark: DiskMark, ctx: &mut Context<'_, M>) {
        let Role::Leader(leader) = &mut self.role else {
            return;
        };
        let mut durable = 0;
        while let Some((_, index)) = leader.unsynced.pop_front_if(|(written, _)| *written <= mark) {
            durable = index;
        }
        leader.raise(ctx.me(), durable);
        self.advance_commit(ctx);
        self.serve_reads(ctx);
        self.reconfigure(ctx);
    }

    /// Commits what a majority has, if its last entry is of the current term: an older one could
    /// still be overwritten by a later leader, as Figure 8 shows. The terms of a log do not fall,
    /// so if the last is older then so are all before it.
    #[inline(always)]
    fn advance_commit(&mut self, ctx: &mut Context<'_, M>) {
        let Role::Leader(leader) = &self.role else {
            return;
        };
        let agreed = leader.agreed(self.voters(ctx));
        if agreed > self.commit && (self.log.place(agreed).term == self.term || ctx.mutant("R01")) {
            if self.log.place(self.commit + 1).term < self.term {
                ctx.announce(marks::OLD_TERM_COMMITTED.reached());
            }
            self.commit_to(agreed, ctx);
        }
    }
}

/// The follower's part, and what is common to both.
impl<M: Machine> Raft<M> {
    pub(super) fn on_append(&mut self, leader: NodeId, append: &Append, ctx: &mut Context<'_, M>) {
        // Rounds count anew in each term: the number of an old one would confirm a round that began later.
        let is_current =
            append.term >= self.term || (M::KIND == Kind::KeyValue && ctx.mutant("R25"));
        let heartbeat = append.entries.heartbeat().filter(|_| is_current);
        let previous = append.previous;
        let outcome = if append.term < self.term {
            // The reply's term tells the old leader that its time is over.
            self.reject(previous)
        } else if matches!(self.role, Role::Leader(_)) {
            // Two leaders of one term: not without a liar.
            return;
        } else {
            if !matches!(self.role, Role::Follower { leader: Some(known) } if known == leader) {
                self.follow(append.term, Some(leader), ctx);
            }
            self.defer_election(ctx);
            (self.heard, self.is_founding) = (ctx.elapsed(), false);
            if self.log.has(previous) {
                self.accept(append, ctx)
            } else if heartbeat.is_some() && ctx.mutant("R09") {
                AppendResult::Accepted { through: previous.index }
            } else {
                self.reject(previous)
            }
        };
        let term = self.term;
        if let Some(round) = heartbeat {
            self.note_answer(round, ctx);
        }
        ctx.send(leader, Message::AppendReply { term, heartbeat, outcome });
        let AppendResult::Accepted { through } = outcome else {
            return;
        };
        // Beyond what this append covered the logs may differ, whatever the leader committed.
        let covered = if ctx.mutant("R08") { self.log.last_index() } else { through };
        let commit = append.commit.min(covered).min(self.log.last_index());
        if commit > self.commit {
            self.commit_to(commit, ctx);
        }
    }

    fn reject(&self, previous: Place) -> AppendResult {
        AppendResult::Rejected { previous: previous.index, hint: self.log.last_shared(previous) }
    }

    /// Takes over the entries that are not there yet. Only a conflict cuts the log: the append
    /// may be an old one, and what follows its entries may have been committed since (§5.3).
    fn accept(&mut self, append: &Append, ctx: &mut Context<'_, M>) -> AppendResult {
        let entries = append.entries.as_slice();
        let before = append.previous.index;
        let through = before + entries.len() as Index;
        let is_known = |(index, entry): &(Index, &Entry)| {
            self.log.read(*index).is_some_and(|own| own.term == entry.term)
        };
        let known = (before + 1..).zip(entries).take_while(is_known).count();
        let first = before + 1 + known as Index;
        let surplus = self.log.last_index() >= first;
        if known < entries.len() || (surplus && ctx.mutant("R07")) {
            let new = match known {
                0 => append.entries.clone(),
                known => Entries::of(&entries[known..]),
            };
            if surplus {
                ctx.announce(ProtocolEvent::Truncated { index: first });
            }
            // Members leave with their entry (<https://github.com/camunda/camunda/issues/57393>).
            let kept = if ctx.mutant("R26") { self.members.latest() } else { None };
            self.rewrite(first, &entries[known..]);
            if let Some((index, members)) = kept
                && index >= first
                && self.members.latest().is_none_or(|(latest, _)| latest < first)
            {
                self.members.enter(index, members);
            }
            ctx.persist(Record::Append { first, entries: new });
        }
        if ctx.mutant("R10") {
            return AppendResult::Accepted { through: self.log.last_index() };
        }
        AppendResult::Accepted { through }
    }

    /// Knows that everything up to a later `index` is committed, and delivers it.
    fn commit_to(&mut self, index: Index, ctx: &mut Context<'_, M>) {
        ctx.announce(ProtocolEvent::Committed { index });
        let committed = self.commit + 1..index + 1;
        self.commit = index;
        for index in committed {
            let entry = self.log.read(index).expect("only what the log has is committed");
            match entry.payload {
                Payload::Command { op, command } => self.deliver(op, command, ctx),
                Payload::Expire { client } => self.delete_expired(client, ctx),
                Payload::Nothing | Payload::Members(_) => {}
            }
        }
    }

    /// Tells the application of an operation, once, and the client if it waits here.
    fn deliver(&mut self, op: OpId, command: Command, ctx: &mut Context<'_, M>) {
        let status = self.sessions.status(op);
        if matches!(status, Status::Applied { .. }) && !ctx.mutant("R20") {
            return;
        }
        self.delivered += 1;
        let position = self.delivered;
        self.sessions.apply(op, position);
        self.machine.apply(op, command);
        M::delivered(position, op, command).into_iter().for_each(|told| ctx.indicate(told));
        if status == (Status::Logged { awaited: true }) {
            ctx.answer(op, M::answered(position, self.machine.response(position)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_late_acceptance_of_less_than_the_probe_asks_for_does_not_end_the_probing() {
        let mut progress = Progress { matched: 3, next: 8, mode: Mode::Probing { sent: 9 } };
        progress.on_accepted(5, false);
        assert!(matches!(progress.mode, Mode::Probing { sent: 9 }), "{progress:?}");
        assert_eq!(progress.next, 8);
        progress.on_accepted(7, false);
        assert!(matches!(progress.mode, Mode::Streaming { .. }), "{progress:?}");
        assert_eq!(progress.next, 10, "what the probe carried is under way");
    }
}
