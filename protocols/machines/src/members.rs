//! Which nodes serve their clients in the calm phase.
//!
//! An operation does not say which node it asks, so that is read from its traffic. Not each node that fails its clients is
//! broken: a follower rejects them, and a standby may not even listen. But such a system has one server at a time, and its
//! clients either get an answer or go on to the next node. So a node is suspected only in two cases:
//!
//! - An operation fails, and the node has sent nothing to any client since the last fault.
//! - It does not serve, while two other nodes do, or while all nodes are known to be servers.
//!
//! If a client goes on to a further node after an answer, that answer was a rejection, or one step of the operation. It
//! counts as a rejection only where clients are known to fail over.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::id::NodeId;
use sim_core::time::Time;

use crate::System;

/// What happened so many timescales ago no longer counts. A client that has moved on may never ask the node again.
const MEMORY: u64 = 5;

/// The nodes with which a client has dealt during one operation.
#[derive(Debug, Default)]
pub(crate) struct Contacts {
    pub(crate) asked: BTreeSet<NodeId>,
    /// Those of them that it asked over TCP. A datagram or a message may need no answer.
    pub(crate) dialled: BTreeSet<NodeId>,
    pub(crate) answered: BTreeSet<NodeId>,
    /// Earlier answers may have been rejections.
    pub(crate) last_answer: Option<NodeId>,
    /// Those after whose last answer it turned to a further node.
    pub(crate) left: BTreeSet<NodeId>,
}

/// The operations that have asked a node in vain.
struct Misses {
    first: Time,
    last: Time,
    /// The end and the error of the last one that failed.
    failure: Option<(Time, String)>,
}

#[derive(Default)]
struct Member {
    has_answered: bool,
    /// Whether some operation has succeeded without turning to a further node after its answer.
    has_completed: bool,
    last_served: Option<Time>,
    misses: Option<Misses>,
}

#[derive(Default)]
pub(crate) struct Members {
    /// When the calm phase began, in a test that must recover.
    pub(crate) calm_since: Option<Time>,
    pub(crate) must_all_serve: bool,
    pub(crate) clients_fail_over: bool,
    /// The nodes that an operation has asked in vain, before a single other node served it.
    pub(crate) replaced: BTreeSet<NodeId>,
    all: BTreeMap<NodeId, Member>,
    /// The nodes that have served at any time of the run, with the latest last.
    pub(crate) servers: Vec<NodeId>,
    /// Whether one of them has served again after another. A single change of the leader does not look like that.
    pub(crate) have_served_together: bool,
}

impl Members {
    pub(crate) fn note_answer(&mut self, node: NodeId) {
        if self.calm_since.is_some() {
            self.all.entry(node).or_default().has_answered = true;
        }
    }

    pub(crate) fn note_operation(
        &mut self,
        [began, now]: [Time; 2],
        contacts: &Contacts,
        error: Option<&str>,
    ) {
        if let Some(node) = contacts.last_answer.filter(|_| error.is_none()) {
            self.note_server(node);
            if contacts.answered.len() == 1 {
                self.replaced.extend(contacts.asked.difference(&contacts.answered));
            }
        }
        if self.calm_since.is_none_or(|since| began < since) {
            return;
        }

        for node in &contacts.asked {
            let member = self.all.entry(*node).or_default();
            let was_left = contacts.left.contains(node);
            let has_rejected = was_left && self.clients_fail_over;
            let is_silent = contacts.dialled.contains(node) && !member.has_answered;
            if error.is_none() && contacts.answered.contains(node) && !has_rejected {
                member.last_served = Some(now);
                member.has_completed |= !was_left;
            } else if error.is_some() || has_rejected || is_silent {
                let misses =
                    member.misses.get_or_insert(Misses { first: now, last: now, failure: None });
                misses.last = now;
                if let Some(error) = error {
                    misses.failure = Some((now, error.to_owned()));
                }
            }
        }
    }

    fn note_server(&mut self, node: NodeId) {
        if self.servers.last() != Some(&node) {
            self.have_served_together |= self.servers.contains(&node);
            self.servers.retain(|it| *it != node);
            self.servers.push(node);
        }
    }

    /// The nodes that count as servers, although their clients always went on to a further node.
    pub(crate) fn always_left(&self) -> impl Iterator<Item = NodeId> {
        let left = self.all.iter().filter(|(_, it)| it.last_served.is_some() && !it.has_completed);
        left.map(|(node, _)| *node)
    }

    /// The nodes that were asked in vain, and have never served.
    fn idle(&self) -> impl Iterator<Item = (NodeId, &Member, &Misses)> {
        let idle = self.all.iter().filter(|(_, member)| member.last_served.is_none());
        idle.filter_map(|(node, member)| Some((*node, member, member.misses.as_ref()?)))
    }

    /// Each with the time since which it owes its service, and the reason.
    pub(crate) fn suspects(&self, now: Time, system: &System) -> BTreeMap<NodeId, (Time, String)> {
        let is_recent = |time: Time| now <= time + system.timescale() * MEMORY;
        let serving = self.all.values().filter(|it| it.last_served.is_some_and(is_recent)).count();

        let mut suspects = BTreeMap::new();
        for (node, member, misses) in self.idle() {
            let has_failed = misses.failure.as_ref().is_some_and(|(at, _)| is_recent(*at));
            let is_certain =
                has_failed && !member.has_answered || is_recent(misses.last) && serving >= 2;
            if is_certain || is_recent(misses.last) && self.must_all_serve {
                let mut why = describe(&system.label(node), member, misses);
                if !is_certain {
                    why += " (if it is a follower, or a standby that never takes over, set all_serve=false)";
                }
                suspects.insert(node, (misses.first, why));
            }
        }
        suspects
    }

    /// The nodes that failed their clients well after the last fault, and each in words. They may be followers, or broken.
    pub(crate) fn doubts(&self, system: &System) -> Vec<(NodeId, String)> {
        let mut doubts = Vec::new();
        for (node, member, misses) in self.idle() {
            if self.calm_since.is_some_and(|since| misses.last >= since + system.timescale()) {
                doubts.push((node, describe(&system.label(node), member, misses)));
            }
        }
        doubts
    }
}

fn describe(label: &str, member: &Member, misses: &Misses) -> String {
    let what = if member.has_answered { "serves" } else { "answers" };
    let error = match &misses.failure {
        Some((_, error)) => format!(": {error}"),
        None if member.has_answered => {
            ": after its answer, each went on to another node".to_owned()
        }
        None => String::new(),
    };
    format!("{label} {what} none of the clients that ask it{error}")
}
