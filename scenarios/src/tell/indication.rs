//! The indications of built-in problems that are part of the outcome of a run.

use protocols::problem::replicated_data::{self, Action, Dot, VersionVector};
use protocols::problem::{decision, directory, membership, rumour, work};
use sim_core::id::{NodeId, OpId};
use sim_core::trace::Step;

/// What a node has come to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Reached<'a> {
    Decided(decision::Choice),
    Learned(OpId),
    /// Its belief about a member has changed.
    Belief {
        member: NodeId,
        is_dead: bool,
    },
    /// As a replica it shows these versions of each writer.
    View(&'a VersionVector),
    /// It shows this version of an entry of a directory.
    Entry(directory::Key, u32),
    /// It has written to a replicated register, after these versions and with this timestamp.
    Write {
        dot: Dot,
        seen: &'a VersionVector,
        time: u64,
    },
    /// A job has a result, or is closed as done.
    JobDone(work::Job),
    /// The result of a job was refused because its token is old.
    Fenced(work::Job),
    LeaseExpired(work::Job),
}

impl<'a> Reached<'a> {
    pub(crate) fn of(step: &'a Step) -> Option<Self> {
        if let Some(decision::Conclusion::Decided(choice)) = step.indication() {
            return Some(Self::Decided(*choice));
        }
        if let Some(rumour::RumourState::Learned { rumour, .. }) = step.indication() {
            return Some(Self::Learned(*rumour));
        }
        if let Some(membership::Indication::Changed { member, belief }) = step.indication() {
            let is_dead = belief.status == membership::Status::Dead;
            return Some(Self::Belief { member: *member, is_dead });
        }
        if let Some(directory::EntryState::Shows { key, version, .. }) = step.indication() {
            return Some(Self::Entry(*key, *version));
        }
        step.indication().and_then(Self::of_replica).or_else(|| Self::of_work(step.indication()?))
    }

    const fn of_replica(indication: &'a replicated_data::Indication) -> Option<Self> {
        match indication {
            replicated_data::Indication::View { seen, .. } => Some(Self::View(seen)),
            replicated_data::Indication::Updated(update) => match update.action {
                Action::Write { time, .. } => {
                    Some(Self::Write { dot: update.dot, seen: &update.seen, time })
                }
                _ => None,
            },
            replicated_data::Indication::Refused => None,
        }
    }

    const fn of_work(notice: &work::Notice) -> Option<Self> {
        match *notice {
            work::Notice::Closed(job, work::Status::Done) | work::Notice::Wrote(job, _) => {
                Some(Self::JobDone(job))
            }
            work::Notice::Fenced(job, _) => Some(Self::Fenced(job)),
            work::Notice::Expired { job, .. } => Some(Self::LeaseExpired(job)),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tell::sample::{indication, op};

    #[test]
    fn indications_of_problems_are_recognised() {
        let belief = membership::Belief { incarnation: 7, status: membership::Status::Dead };
        let changed =
            indication(0, None, membership::Indication::Changed { member: NodeId(12), belief });
        assert_eq!(
            Reached::of(&changed),
            Some(Reached::Belief { member: NodeId(12), is_dead: true })
        );

        let job = work::Job::Task(op(1, 2));
        for (notice, expected) in [
            (work::Notice::Closed(job, work::Status::Done), Some(Reached::JobDone(job))),
            (work::Notice::Closed(job, work::Status::Failed), None),
            (work::Notice::Wrote(job, 3), Some(Reached::JobDone(job))),
            (work::Notice::Fenced(job, 3), Some(Reached::Fenced(job))),
            (work::Notice::Expired { job, unrenewed: None }, Some(Reached::LeaseExpired(job))),
        ] {
            assert_eq!(Reached::of(&indication(0, None, notice)), expected);
        }
    }

    #[test]
    fn the_words_of_another_problem_mean_nothing() {
        #[derive(Debug)]
        struct Decided(#[expect(dead_code, reason = "only its text matters")] u8);
        assert_eq!(Reached::of(&indication(0, None, Decided(1))), None);
    }
}
