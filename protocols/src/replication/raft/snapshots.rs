//! Snapshots (§7): servers drop the part of the log whose result they keep, and a follower that lacks it
//! gets the result.
//!
//! A simulated server has room for its whole log, so nothing is deleted: what was dropped is no longer sent
//! entry by entry. A snapshot is the entries that led to it, and has the size of the state.

use sim_core::id::NodeId;

use super::message::{Append, ENTRY_BYTES, Entries, Entry, Index, Message, Record, Term};
use super::{Config, Context, Raft, marks};
use crate::replication::machine::Machine;

/// How far a server has dropped its log that knows so much to be committed, and the last entry for which
/// its snapshot stands.
#[inline]
pub(super) fn dropped(commit: Index, config: &Config) -> (Index, Index) {
    let last = config.snapshot_after.map_or(0, |every| commit - commit % Index::from(every.max(1)));
    (last.saturating_sub(config.trailing_entries.into()), last)
}

impl<M: Machine> Raft<M> {
    pub(super) fn send_snapshot(&self, follower: NodeId, last: Index, ctx: &mut Context<'_, M>) {
        let entries = self.log.slice(1, last as usize).into();
        let state = self.machine.entries().unwrap_or(last).min(u64::from(u32::MAX / ENTRY_BYTES));
        let bytes = state as u32 * ENTRY_BYTES;
        ctx.send(follower, Message::Snapshot { term: self.term, bytes, entries });
    }

    /// Takes over a snapshot. What it stands for is one long append after what is committed here, so that
    /// entries which follow it and agree stay.
    pub(super) fn on_snapshot(
        &mut self,
        leader: NodeId,
        term: Term,
        entries: &[Entry],
        ctx: &mut Context<'_, M>,
    ) {
        let last = entries.len() as Index;
        let known = self.commit.min(last);
        if known < last {
            ctx.announce(marks::SNAPSHOT_INSTALLED.reached());
        }
        let (previous, entries) = (self.log.place(known), Entries::of(&entries[known as usize..]));
        // The members of a snapshot replace those of an older entry in the log
        // (<https://github.com/scylladb/scylladb/issues/9551>).
        let own = if ctx.mutant("R28") { self.members.latest() } else { None };
        self.on_append(leader, &Append { term, previous, commit: last, entries }, ctx);
        if let Some((index, _)) = own
            && index > 0
        {
            self.members.cut(index + 1);
        }
        if ctx.mutant("R22") && self.log.last().index > last {
            let entries = Entries::None { round: 0 };
            self.rewrite(last + 1, entries.as_slice());
            ctx.persist(Record::Append { first: last + 1, entries });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::Timer;
    use super::super::invariants::LEADER_COMPLETENESS;
    use super::super::tests::{Test, ask, elect};
    use super::*;
    use crate::support::mutants::breaks;

    /// n0 leads three servers, and only n1 has heard of its four operations.
    fn behind(config: Config, mutant: Option<&'static str>) -> Test {
        let election_timeout = sim_core::time::DurationRange::from_millis(150, 150);
        let mut test = Test::with_mutant(3, Config { election_timeout, ..config }, mutant);
        elect(&mut test, 0, &[1]);
        test.deliver_all(&[0, 1]);
        for sequence in 0..4 {
            ask(&mut test, 0, sequence);
            test.deliver_all(&[0, 1]);
        }
        test.lose_all();
        test
    }

    fn snapshots(test: &Test) -> usize {
        test.transcript().matches(" → n2 Snapshot").count()
    }

    #[test]
    fn a_follower_that_lacks_dropped_entries_gets_a_snapshot_once() {
        for (trailing_entries, expected) in [(0, 1), (3, 1), (4, 0)] {
            let snapshot_after = Some(2);
            let config = Config { snapshot_after, trailing_entries, ..Config::scripted() };
            let mut test = behind(config, None);
            assert_eq!(test.state(0).commit(), 5);
            test.fire(0, Timer::Heartbeat);
            test.deliver_all(&[0, 1, 2]);
            assert_eq!(snapshots(&test), expected, "{}", test.transcript());
            test.fire(0, Timer::Heartbeat);
            test.deliver_all(&[0, 1, 2]);
            assert_eq!(test.state(2).commit(), 5);
            assert_eq!(test.violations(), []);
        }
    }

    #[test]
    fn a_late_snapshot_that_cuts_off_what_follows_it_loses_what_was_committed() {
        breaks("R22", LEADER_COMPLETENESS, |mutant| {
            let config = Config { snapshot_after: Some(2), ..Config::scripted() };
            let mut test = behind(config, mutant);
            test.fire(0, Timer::Heartbeat);
            test.deliver(0, 2);
            test.deliver(2, 0);
            let late = test.take(0, 2);
            test.arrive(late.clone());
            test.deliver_all(&[0, 2]);
            // n0 and n2 have this entry, and then the snapshot arrives a second time.
            ask(&mut test, 0, 4);
            test.deliver_all(&[0, 2]);
            assert_eq!(test.state(0).commit(), 6);
            test.arrive(late);
            test.lose_all();
            test.crash(0);
            // It lacks the entry, and n2 does not vote for it unless it has lost the entry, too.
            elect(&mut test, 1, &[2]);
            test
        });
    }
}
