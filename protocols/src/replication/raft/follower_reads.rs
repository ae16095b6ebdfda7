//! Reads that a server answers which does not lead, from a state that is at most so old.
//!
//! CockroachDB's followers do so up to a closed timestamp, and Consul's within `max_stale`. Both measure by
//! clocks; here no two clocks are compared. When a majority has answered a round of heartbeats, the leader
//! led when it sent the round, and everything acknowledged before was committed at an index that it knew.
//! It tells each follower that index, and which answer of the follower it had by then. The round was sent
//! after that answer, so a follower that has delivered as much has a state of at least that time, which it
//! knows by its own clock. The time since then is lengthened by the drift that clocks may have.

use std::collections::VecDeque;

use sim_core::id::{NodeId, OpId};
use sim_core::time::{Duration, Time};

use super::message::{Index, Message, Round, Term};
use super::{Config, Context, Raft, Role, marks};
use crate::problem::log::Command;
use crate::replication::machine::Machine;

/// A round of heartbeats that this server has sent and no majority has answered yet.
#[derive(Clone, Debug, Hash)]
struct SentRound {
    term: Term,
    round: Round,
    at: Time,
    /// What was known to be committed.
    commit: Index,
    /// By node: the last round that it had answered.
    answered: Vec<Round>,
}

/// What a server knows of the age of its state, and as leader of that of others. Times are its own monotonic
/// clock's.
#[derive(Clone, Debug, Hash, Default)]
pub(super) struct Freshness {
    /// The term of the rounds.
    term: Term,
    /// When it answered which round.
    answered: VecDeque<(Round, Time)>,
    /// A state with everything up to the index is at least as new as the time; both ascend.
    states: VecDeque<(Index, Time)>,
    /// The rounds that it has sent as leader.
    sent: VecDeque<SentRound>,
}

impl Freshness {
    /// A round of this term is answered now; what is older than `most` is of no use any more.
    fn answer(&mut self, term: Term, round: Round, now: Time, most: Duration) {
        if self.term != term {
            (self.term, self.answered) = (term, VecDeque::new());
        }
        while self.answered.pop_front_if(|(_, at)| now.since(*at) > most).is_some() {}
        self.answered.push_back((round, now));
    }

    /// The leader knew so much to be committed when it had the answer to a round. Of several answers to it
    /// the first one counts. What was outdated earlier than the state up to `delivered` is forgotten.
    fn confirm(&mut self, commit: Index, round: Round, delivered: Index) {
        let Some(place) = self.answered.iter().position(|(it, _)| *it == round) else { return };
        let (_, at) = self.answered[place];
        if self.states.back().is_none_or(|(index, last)| *index <= commit && *last <= at) {
            self.states.push_back((commit, at));
        }
        while self.states.get(1).is_some_and(|(index, _)| *index <= delivered) {
            self.states.pop_front();
        }
    }

    /// Since when a state with everything up to `delivered` can have been outdated.
    fn since(&self, delivered: Index) -> Option<Time> {
        let known = self.states.partition_point(|(index, _)| *index <= delivered);
        self.states.get(known.checked_sub(1)?).map(|(_, at)| *at)
    }
}

impl Config {
    /// The greatest age by a clock that may be the slowest one.
    fn shown_staleness(&self) -> Option<Duration> {
        let shrink = |most: Duration| self.clock_drift_bound.map(|it| it.shrink(most.as_nanos()));
        self.max_staleness.map(|most| shrink(most).map_or(most, Duration::from_nanos))
    }
}

impl<M: Machine> Raft<M> {
    /// As leader, remembers the round that it has just sent.
    pub(super) fn note_round(&mut self, ctx: &Context<'_, M>) {
        let Some(most) = ctx.config().max_staleness else { return };
        if !self.knows_what_is_committed(ctx) {
            return;
        }
        let (term, commit, at) = (self.term, self.commit, ctx.elapsed());
        let Role::Leader(leader) = &self.role else { return };
        let (round, answered) = (leader.rounds.latest(), leader.rounds.answered().to_vec());
        let sent = &mut self.freshness.sent;
        while sent.pop_front_if(|sent| at.since(sent.at) > most).is_some() {}
        sent.push_back(SentRound { term, round, at, commit, answered });
    }

    /// As leader, tells the followers of the last round that a majority has answered.
    #[inline]
    pub(super) fn tell_confirmed(&mut self, ctx: &mut Context<'_, M>) {
        if !self.freshness.sent.is_empty() {
            self.confirm_sent_rounds(ctx);
        }
    }

    #[inline(never)]
    fn confirm_sent_rounds(&mut self, ctx: &mut Context<'_, M>) {
        let (term, me) = (self.term, ctx.me());
        let Role::Leader(leader) = &self.role else { return };
        let confirmed = leader.rounds.confirmed();
        let is_over = |sent: &mut SentRound| sent.term < term || sent.round <= confirmed;
        let mut last = None;
        while let Some(sent) = self.freshness.sent.pop_front_if(is_over) {
            last = Some(sent);
        }
        // Rounds of an earlier term are nobody's any more.
        let Some(SentRound { commit, answered, .. }) = last.filter(|sent| sent.term == term) else {
            return;
        };
        let followers = (0..).map(NodeId).zip(answered);
        for (follower, round) in followers.filter(|(node, round)| *node != me && *round > 0) {
            ctx.send(follower, Message::Confirmed { term, commit, round });
        }
    }

    /// As follower, remembers when it answered a round.
    pub(super) fn note_answer(&mut self, round: Round, ctx: &Context<'_, M>) {
        if let Some(most) = ctx.config().max_staleness {
            self.freshness.answer(self.term, round, ctx.elapsed(), most);
        }
    }

    /// The leader led when it had the answer to this round, and knew so much to be committed.
    pub(super) fn on_confirmed(&mut self, commit: Index, round: Round) {
        self.freshness.confirm(commit, round, self.commit);
    }

    /// Answers a read from the state of a server that does not lead, if the state is new enough; says
    /// whether it did.
    pub(super) fn answer_at_follower(
        &self,
        op: OpId,
        command: Command,
        ctx: &mut Context<'_, M>,
    ) -> bool {
        let config = ctx.config();
        let (Some(most), Some(shown)) = (config.max_staleness, config.shown_staleness()) else {
            return false;
        };
        if !M::is_read(command) {
            return false;
        }
        let since = match ctx.mutant("R23") {
            true => Some(self.heard),
            false => self.freshness.since(self.commit),
        };
        if since.is_none_or(|since| ctx.elapsed().since(since) > shown) {
            ctx.announce(marks::STATE_TOO_OLD.reached());
            return false;
        }
        ctx.announce(marks::FOLLOWER_READ.reached());
        let response = self.machine.read(command);
        ctx.answer(op, M::answered_within(self.delivered, response, most));
        true
    }
}

#[cfg(test)]
mod tests {
    use sim_core::rng::Ratio;

    use super::super::reading::{Test, get, put, store};
    use super::super::tests::elect;
    use super::super::{Config, Timer};
    use super::*;
    use crate::problem::kv::BOUNDED_STALENESS;
    use crate::support::mutants::{Planted, breaks};

    const ALL: [u32; 5] = [0, 1, 2, 3, 4];

    /// n0 leads five servers, whose followers answer reads from a state of at most 300 ms, and c0 has
    /// written a value.
    fn written(mutant: Planted) -> Test {
        let (max_staleness, drift) = (Some(Duration::from_millis(300)), Some(Ratio::new(1, 2)));
        let config = Config { max_staleness, clock_drift_bound: drift, ..Config::scripted() };
        let mut test = store(5, config, mutant);
        elect(&mut test, 0, &[1, 2]);
        test.deliver_all(&ALL);
        put(&mut test, 0, 0);
        test.deliver_all(&ALL);
        test
    }

    /// A heartbeat of n0 to these nodes, and what they say to it.
    fn heartbeat(test: &mut Test, nodes: &[u32]) {
        test.fire(0, Timer::Heartbeat);
        test.deliver_all(nodes);
        test.lose_all();
    }

    fn answers(test: &Test) -> usize {
        test.transcript().matches("Within { response: read c0.0").count()
    }

    #[test]
    fn a_follower_answers_as_long_as_its_state_is_known_to_be_new() {
        let mut test = written(None);
        heartbeat(&mut test, &ALL);
        get(&mut test, 4, 1);
        assert_eq!(answers(&test), 0, "the leader had no answer of it when it sent the round");
        test.advance(Duration::from_millis(50));
        heartbeat(&mut test, &ALL);
        get(&mut test, 4, 2);
        assert_eq!(answers(&test), 1, "{}", test.transcript());
        // It answered the first round 51 ms ago; its clock may show 200 ms when 300 ms have passed.
        test.advance(Duration::from_millis(140));
        get(&mut test, 4, 3);
        assert_eq!(answers(&test), 2);
        test.advance(Duration::from_millis(20));
        get(&mut test, 4, 4);
        assert_eq!(answers(&test), 2);
        assert!(
            test.transcript().ends_with("Redirect { leader: Some(n0) } }\n"),
            "{}",
            test.transcript()
        );
        assert_eq!(test.violations(), []);
    }

    #[test]
    fn a_read_costs_no_message_and_a_heartbeat_one_more_for_each_follower() {
        let mut test = written(None);
        heartbeat(&mut test, &ALL);
        let delivered = |test: &Test| test.transcript().matches(" → n").count();
        let before = delivered(&test);
        heartbeat(&mut test, &ALL);
        assert_eq!(delivered(&test) - before, 3 * (ALL.len() - 1));
        get(&mut test, 4, 1);
        assert_eq!((answers(&test), test.in_flight().len()), (1, 0));
    }

    #[test]
    fn a_follower_that_lacks_what_was_committed_passes_reads_on() {
        let mut test = written(None);
        heartbeat(&mut test, &ALL);
        put(&mut test, 0, 1);
        test.deliver_all(&[0, 1, 2]);
        test.lose_all();
        test.fire(0, Timer::Heartbeat);
        // n4 hears that the round was confirmed, and not the heartbeats that say what it lacks.
        test.take(0, 4);
        test.deliver_all(&ALL);
        assert_eq!(test.state(4).commit(), 2);
        get(&mut test, 4, 2);
        assert!(
            test.transcript().ends_with("Redirect { leader: Some(n0) } }\n"),
            "{}",
            test.transcript()
        );
        assert_eq!(test.violations(), []);
    }

    /// n0 and n4 are cut off, and still hear each other.
    #[test]
    fn r23_the_last_contact_with_a_leader_does_not_tell_how_old_a_state_is() {
        breaks("R23", BOUNDED_STALENESS, |mutant| {
            let mut test = written(mutant);
            heartbeat(&mut test, &ALL);
            elect(&mut test, 1, &[2, 3]);
            test.deliver_all(&[1, 2, 3]);
            put(&mut test, 1, 1);
            test.deliver_all(&[1, 2, 3]);
            for _ in 0..10 {
                test.advance(Duration::from_millis(50));
                heartbeat(&mut test, &[0, 4]);
            }
            get(&mut test, 4, 2);
            test
        });
    }
}
