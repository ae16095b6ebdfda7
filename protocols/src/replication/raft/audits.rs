//! What must survive a restart, and what must justify a step.

use sim_core::audit::{RestartCheck, StepCheck};
use sim_core::id::NodeSet;
use sim_core::protocol_event::ProtocolEvent;

use super::membership::Voters;
use super::message::{AppendResult, Message, Payload, Record};
use super::reads::Reads;
use super::{Raft, Role};
use crate::replication::machine::Machine;

impl<M: Machine> Raft<M> {
    pub(super) fn compare_restart(&self, after: &Self, check: &mut RestartCheck<'_, Self>) {
        check.same("term", &self.term, &after.term);
        check.same(format_args!("vote in term {}", self.term), &self.vote, &after.vote);
        check.same("last entry", &self.log.last(), &after.log.last());
        let differs =
            (1..=self.log.last_index()).find(|index| self.log.get(*index) != after.log.get(*index));
        check.keeps(format_args!("entry {}", differs.unwrap_or_default()), differs.is_none());
        check.same("members", &self.members.latest(), &after.members.latest());
    }

    pub(super) fn justify(&self, step: &mut StepCheck<'_, Self>) {
        self.justify_replies(step);
        self.justify_members(step);
        // With other members, the voters before the step may differ from those after it.
        if step.nodes_where(|it| it.members.latest().is_none()).len() < step.cluster().n {
            return;
        }
        let (me, majority, term) = (step.node(), step.cluster().majority(), self.term);
        for event in step.announced() {
            match *event {
                // Dissertation, 9.6: a timeout alone begins no term.
                ProtocolEvent::Candidate { .. } if step.config().pre_vote && majority > 1 => {
                    step.require(step.received().is_some(), || {
                        format!("stood for election in term {term} without a pre-vote")
                    });
                }
                ProtocolEvent::Leader { .. } => {
                    step.require_quorum(
                        majority,
                        format_args!("leads term {term}"),
                        "can have voted for it",
                        |it| it.term > term || (it.term, it.vote) == (term, Some(me)),
                    );
                }
                // A follower may not yet have the change of members by which its leader counts.
                ProtocolEvent::Committed { index } if matches!(self.role, Role::Leader(_)) => {
                    let place = self.log.place(index);
                    step.require_quorum(
                        majority,
                        format_args!("committed entry {index}"),
                        "have it",
                        |it| it.log.has(place),
                    );
                    step.require(place.term == term, || {
                        format!(
                            "committed entry {index} of term {} by counting, in term {term}",
                            place.term
                        )
                    });
                }
                ProtocolEvent::Truncated { index } => {
                    let is_lost = |it: &Self| {
                        let held = it.commit.min(it.log.last_index());
                        let holders =
                            || step.nodes_where(|other| other.log.has(it.log.place(held)));
                        held >= index && it.members.latest().is_none() && holders().len() < majority
                    };
                    let is_safe = step.nodes_where(|it| !is_lost(it)).len() == step.cluster().n;
                    step.require(is_safe, || format!("deleted its entries from {index} on, and a committed one lost its majority"));
                }
                _ => {}
            }
        }
        let config = step.config();
        let reads_locally = config.reads == Reads::Lease || config.max_staleness.is_some();
        step.require_heard(|request| {
            if reads_locally && M::is_read(M::command(request)) { 0 } else { majority }
        });
    }

    /// The rules by which the majorities of successive members intersect; see [`ChangesAt`](super::ChangesAt).
    fn justify_members(&self, step: &mut StepCheck<'_, Self>) {
        let term = self.term;
        for record in step.persisted() {
            let (Role::Leader(_), Record::Append { entries, .. }) = (&self.role, record) else {
                continue;
            };
            for entry in entries.as_slice() {
                if entry.term == term && matches!(entry.payload, Payload::Members(_)) {
                    step.require(self.log.get(self.commit).is_some_and(|it| it.term == term), || {
                        format!("changed the members before it had committed an entry of term {term}")
                    });
                }
            }
        }
        let mut asked = NodeSet::EMPTY;
        for (to, sent) in step.sent() {
            if matches!(sent, Message::RequestVote { .. } | Message::PreVote { .. }) {
                asked.insert(*to);
            }
        }
        if asked.is_empty() || self.members.latest().is_none() {
            return;
        }
        // Read from the log, since the list of members is derived state. All changes but the last are committed.
        let mut voters: Vec<NodeSet> = Vec::new();
        for index in 1..=self.log.last_index() {
            if let Some(Payload::Members(members)) = self.log.get(index).map(|it| it.payload) {
                let others = step.cluster().others(step.node());
                voters.push(others.filter(|node| Voters::Some(members).includes(*node)).collect());
            }
        }
        if let [.., committed, latest] = &voters[..] {
            step.require(asked == *committed || asked == *latest, || {
                format!(
                    "asked {asked:?} for votes, but its log shows that these members were replaced"
                )
            });
        }
    }

    /// Votes and acknowledgements, by the rules of Figure 2 of Ongaro and Ousterhout (USENIX ATC 2014).
    fn justify_replies(&self, step: &mut StepCheck<'_, Self>) {
        let Some((from, received)) = step.received() else { return };
        for (_, sent) in step.sent() {
            match (received, sent) {
                (Message::RequestVote { term, last }, Message::Vote { granted: true, .. }) => {
                    let own = self.log.last();
                    step.require((*term, self.vote) == (self.term, Some(from)), || {
                        format!("voted for {from} in term {term}, but does not hold that vote")
                    });
                    step.require((last.term, last.index) >= (own.term, own.index), || {
                format!("voted for {from}, whose last entry {last:?} is older than its own, {own:?}")
            });
                }
                (
                    Message::Append(append),
                    Message::AppendReply { outcome: AppendResult::Accepted { through }, .. },
                ) => {
                    let last = append.previous.index + append.entries.as_slice().len() as u64;
                    let mut entries = (append.previous.index + 1..).zip(append.entries.as_slice());
                    let has_all = self.log.has(append.previous)
                        && entries.all(|(index, entry)| self.log.get(index) == Some(entry));
                    step.require(append.term == self.term && *through <= last && has_all, || {
                format!("acknowledged the entries of {from} through {through}, but does not have them in term {}", append.term)
            });
                }
                (
                    Message::Append(append),
                    Message::AppendReply { term, heartbeat: Some(round), .. },
                ) => {
                    step.require(append.term == *term, || {
                        format!(
                            "confirmed round {round} of term {} in a reply of term {term}",
                            append.term
                        )
                    });
                }
                _ => {}
            }
        }
    }
}
