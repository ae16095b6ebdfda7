//! Coverage marks: rare protocol states that at least one run of a sweep should reach.
//!
//! A thousand runs without a split vote say nothing about split votes. So each protocol names the
//! rare states that its recovery is there for, each run counts how often it reached them, and a
//! sweep tells those that no run did. Marks are read off the protocol events that nodes announce: an
//! ordinary one, a pattern among several, or one that the protocol announces for this alone.

use crate::interface::protocol_event::{ProtocolEvent, ProtocolEventKind};
use crate::values::map::SortedMap;

/// A coverage mark: a state that some run should reach.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CoverageMark {
    /// The name, in lower case with underscores.
    pub name: &'static str,
    /// A description of the state.
    pub summary: &'static str,
    /// The protocol events that show it.
    pub sign: MarkCondition,
}

/// The protocol events that show that a mark was reached.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MarkCondition {
    /// A node announces the mark by name: [`CoverageMark::reached`].
    Named,
    /// A node announces an event of this kind.
    Kind(ProtocolEventKind),
    /// A node leads a later term than any leader before.
    LaterLeader,
    /// Split vote: a term with several candidates ended without a leader.
    SplitTerm,
}

impl CoverageMark {
    /// A change of leader.
    pub const LEADER_CHANGED: Self = Self {
        name: "leader_changed",
        summary: "leader change: a later term elected a leader",
        sign: MarkCondition::LaterLeader,
    };
    /// An election without a winner.
    pub const SPLIT_VOTE: Self = Self {
        name: "split_vote",
        summary: "split vote: a term with several candidates elected no leader",
        sign: MarkCondition::SplitTerm,
    };
    /// A truncation of conflicting log entries.
    pub const CONFLICT_TRUNCATED: Self = Self {
        name: "conflict_truncated",
        summary: "conflicting log entries were replaced by those of a later leader",
        sign: MarkCondition::Kind(ProtocolEventKind::Truncated),
    };
    /// A view change.
    pub const VIEW_CHANGED: Self = Self {
        name: "view_changed",
        summary: "view change: a node left the leader of its view for a later view",
        sign: MarkCondition::Kind(ProtocolEventKind::ViewChanged),
    };
    /// A client accepts a read from one node's own state. That does not end an outage, which is then one of writes.
    pub const LOCAL_READ: Self =
        Self::named("local_read", "a read was answered from the state of one node");
    /// An answer to a retry without executing the request again.
    pub const RETRY_ANSWERED: Self = Self {
        name: "retry_answered",
        summary: "a retried request was answered without executing it again",
        sign: MarkCondition::Named,
    };

    /// Returns a mark that the protocol announces by name.
    pub const fn named(name: &'static str, summary: &'static str) -> Self {
        Self { name, summary, sign: MarkCondition::Named }
    }

    /// Returns the event that announces this mark, if it is a named one.
    pub const fn reached(self) -> ProtocolEvent {
        ProtocolEvent::Marked { name: self.name }
    }
}

/// What became of a term, as far as candidates and leaders tell.
#[derive(Clone, Copy, Default)]
struct Term {
    candidacies: u64,
    has_leader: bool,
}

/// How often a run reached a coverage mark.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MarkCount {
    /// The name of the mark.
    pub name: &'static str,
    /// The number of times.
    pub count: u64,
}

/// What of the marks of a protocol one run reaches. Only protocol events cost anything: what happens
/// between them is none of its business.
#[derive(Clone)]
pub(crate) struct Tally {
    marks: &'static [CoverageMark],
    counts: Vec<u64>,
    /// The kinds of event that reach a mark, a bit each.
    kinds: u64,
    last_led: Option<u64>,
    terms: SortedMap<u64, Term>,
}

impl Tally {
    pub(crate) fn of(marks: &'static [CoverageMark]) -> Self {
        let counts = vec![0; marks.len()];
        let bit = |mark: &CoverageMark| match mark.sign {
            MarkCondition::Kind(kind) => 1 << kind as u32,
            _ => 0,
        };
        let kinds = marks.iter().fold(0, |kinds, mark| kinds | bit(mark));
        Self { marks, counts, kinds, last_led: None, terms: SortedMap::new() }
    }

    fn count(&mut self, is_reached: impl Fn(&CoverageMark) -> bool) {
        for (mark, count) in self.marks.iter().zip(&mut self.counts) {
            *count += u64::from(is_reached(mark));
        }
    }

    /// Whether a mark is reached by each event of this kind.
    #[inline]
    pub(crate) const fn counts(&self, kind: ProtocolEventKind) -> bool {
        self.kinds >> kind as u32 & 1 == 1
    }

    /// Reads a protocol event.
    ///
    /// # Panics
    /// If it names a mark that the protocol does not list.
    pub(crate) fn announced(&mut self, event: ProtocolEvent) {
        match event {
            ProtocolEvent::Marked { name } => {
                let listed = self.marks.iter().any(|mark| mark.name == name);
                assert!(listed, "mark `{name}` is not in the protocol's MARKS");
                self.count(|mark| mark.name == name);
                return;
            }
            ProtocolEvent::Candidate { term } => {
                self.terms.entry(term).or_default().candidacies += 1;
            }
            ProtocolEvent::Leader { term } => {
                self.terms.entry(term).or_default().has_leader = true;
                if self.last_led.is_some_and(|last| term > last) {
                    self.count(|mark| mark.sign == MarkCondition::LaterLeader);
                }
                self.last_led = self.last_led.max(Some(term));
            }
            _ => {}
        }
        let kind = event.kind();
        if self.counts(kind) {
            self.count(|mark| mark.sign == MarkCondition::Kind(kind));
        }
    }

    /// How often each mark was reached, in the order of the protocol's list.
    pub(crate) fn close(mut self) -> Vec<MarkCount> {
        let stood = self.terms.iter().filter(|(_, term)| term.candidacies > 0);
        let last = stood.map(|(term, _)| *term).next_back();
        // A term may still find its leader when others stand in the next: checked at the end.
        let splits = self.terms.iter().filter(|(number, term)| {
            term.candidacies > 1 && !term.has_leader && Some(**number) < last
        });
        let splits = splits.count() as u64;
        for (mark, count) in self.marks.iter().zip(&mut self.counts) {
            if mark.sign == MarkCondition::SplitTerm {
                *count = splits;
            }
        }
        let counted = self.marks.iter().zip(self.counts);
        counted.map(|(mark, count)| MarkCount { name: mark.name, count }).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::id::NodeId;

    const MARKS: &[CoverageMark] = &[
        CoverageMark::LEADER_CHANGED,
        CoverageMark::SPLIT_VOTE,
        CoverageMark::CONFLICT_TRUNCATED,
        CoverageMark::named("coin_flipped", "a coin was flipped"),
    ];

    fn reached(events: &[ProtocolEvent]) -> Vec<u64> {
        let mut tally = Tally::of(MARKS);
        events.iter().for_each(|event| tally.announced(*event));
        let closed = tally.close();
        assert!(closed.iter().map(|it| it.name).eq(MARKS.iter().map(|mark| mark.name)));
        closed.into_iter().map(|it| it.count).collect()
    }

    const fn stands(term: u64) -> ProtocolEvent {
        ProtocolEvent::Candidate { term }
    }

    const fn leads(term: u64) -> ProtocolEvent {
        ProtocolEvent::Leader { term }
    }

    #[test]
    fn a_run_without_landmarks_reaches_nothing() {
        assert_eq!(reached(&[]), [0; 4]);
    }

    #[test]
    fn a_leader_of_a_later_term_is_a_change_and_the_first_or_an_old_one_is_none() {
        assert_eq!(reached(&[leads(3)])[0], 0);
        assert_eq!(reached(&[leads(3), leads(3), leads(2)])[0], 0);
        assert_eq!(reached(&[leads(1), leads(3), leads(2), leads(4)])[0], 2);
    }

    #[test]
    fn a_vote_is_split_if_several_stood_and_only_a_later_term_went_on() {
        assert_eq!(reached(&[stands(1), stands(1), stands(2), leads(2)])[1], 1);
        // One who stands alone and wins nothing splits nothing.
        assert_eq!(reached(&[stands(1), stands(2), leads(2)])[1], 0);
        assert_eq!(reached(&[stands(1), stands(1), leads(1), stands(2)])[1], 0);
        // The winner may come to know late, and a run may end before anybody does.
        assert_eq!(reached(&[stands(1), stands(1), stands(2), leads(1)])[1], 0);
        assert_eq!(reached(&[stands(1), stands(1)])[1], 0);
        let twice = [stands(1), stands(1), stands(2), stands(2), stands(2), stands(3), leads(3)];
        assert_eq!(reached(&twice)[1], 2);
    }

    #[test]
    fn kinds_and_names_are_counted_and_other_landmarks_are_not() {
        let others = [
            ProtocolEvent::Committed { index: 1 },
            ProtocolEvent::VoteGranted { term: 1, candidate: NodeId(0) },
            ProtocolEvent::Decided,
        ];
        assert_eq!(reached(&others), [0; 4]);
        let truncated = ProtocolEvent::Truncated { index: 4 };
        assert_eq!(reached(&[truncated, MARKS[3].reached(), truncated]), [0, 0, 2, 1]);
    }

    #[test]
    #[should_panic(expected = "mark `quorum` is not in the protocol's MARKS")]
    fn a_mark_that_is_not_listed_is_a_bug_of_the_protocol() {
        Tally::of(MARKS).announced(ProtocolEvent::Marked { name: "quorum" });
    }
}
