//! The printed lines that are events: those for which faults wait, and those that tell who leads.

use regex_lite::Regex;
use sim_core::fault::FaultSpec;
use sim_core::id::NodeId;
use sim_core::machine::Evidence;
use sim_core::time::{Duration, Time};

use super::Cluster;
use super::layout::Host;
use crate::system::Run;

#[derive(Default)]
pub(crate) struct Signs {
    leader: Option<Regex>,
    follower: Option<Regex>,
    /// Each with the place of its fault.
    awaited: Vec<(u32, Regex)>,
}

/// What a line says of the role of its machine.
pub(crate) enum Role {
    /// With its term, if the line has that.
    Leader(Option<u64>),
    Follower,
}

/// A follower prints the name of its new leader within this part of the timescale.
const ECHOES_IN_A_TIMESCALE: u64 = 50;

/// Who has said in one run that it leads.
#[derive(Default)]
pub(crate) struct Claims {
    /// With its term, if the line has that.
    last: Option<(NodeId, Option<u64>, Time)>,
    /// The first two machines that have said so together.
    rivals: Option<[NodeId; 2]>,
}

impl Claims {
    pub(crate) fn add(&mut self, node: NodeId, term: Option<u64>, now: Time, timescale: Duration) {
        let Some((other, its_term, at)) = self.last.replace((node, term, now)) else { return };
        let is_echo = now.since(at) * ECHOES_IN_A_TIMESCALE <= timescale;
        if other != node && term == its_term && (term.is_some() || is_echo) {
            self.rivals.get_or_insert([other, node]);
        }
    }
}

impl Signs {
    pub(crate) fn role(&self, line: &str) -> Option<Role> {
        if let Some(groups) = self.leader.as_ref()?.captures(line) {
            let term = groups.iter().skip(1).flatten().find_map(|it| it.as_str().parse().ok());
            return Some(Role::Leader(term));
        }
        self.follower.as_ref()?.is_match(line).then_some(Role::Follower)
    }

    /// Whether a leader says itself when it steps down.
    pub(crate) const fn has_follower(&self) -> bool {
        self.follower.is_some()
    }

    /// The faults that wait for a line.
    pub(crate) fn faults(&self, line: &str) -> impl Iterator<Item = u32> {
        self.awaited.iter().filter(|(_, pattern)| pattern.is_match(line)).map(|(fault, _)| *fault)
    }

    /// Whether a fault may come right after a line.
    pub(crate) fn is_event(&self, line: &str) -> bool {
        self.role(line).is_some() || self.faults(line).next().is_some()
    }

    /// A pattern that never matches would leave a fault out in silence. One that followers match too would let it hit them.
    pub(super) fn add_goals(&self, run: &Run, hosts: &[Host], evidence: &mut Evidence) {
        let awaited = self.awaited.iter().map(|(_, pattern)| ("matches", pattern));
        for (key, pattern) in self.leader.iter().map(|pattern| ("leader", pattern)).chain(awaited) {
            let mut lines = run.printed.iter().map(|(_, line)| line);
            let is_reached =
                lines.any(|line| line.node < hosts.len() && pattern.is_match(&line.text));
            let text = pattern.as_str();
            let name = format!("{key} {text:?}");
            if let ("leader", Some(rivals)) = (key, run.claims.rivals) {
                let [one, other] = rivals.map(|node| &hosts[node.index()].name);
                let first = format!("{one} and {other} did");
                let advice = "Either followers print a line that matches `leader` too, or the cluster had two leaders";
                evidence.doubt("two machines claimed the same leadership", first, advice);
                let why = format!(
                    "no leader was certain: {one} and {other} both printed a line that matches {text:?}"
                );
                evidence.goal(name, false, why);
            } else {
                evidence.goal(
                    name,
                    is_reached,
                    format!("no machine printed a line that matches {text:?}"),
                );
            }
        }
    }
}

impl Cluster {
    pub(super) fn add_signs(&mut self, faults: &[FaultSpec]) {
        let (leader, follower) = (self.keys.leader.clone(), self.keys.follower.clone());
        if leader.is_none() && follower.is_some() {
            self.refuse("follower", "add `leader`, with the line by which a machine becomes one");
        }
        self.signs.leader = leader.and_then(|text| self.pattern("leader", &text));
        self.signs.follower = follower.and_then(|text| self.pattern("follower", &text));

        for (place, spec) in (0..).zip(faults) {
            let Some(text) = &spec.matches else { continue };
            let pattern = self.pattern(&format!("fault[{place}].matches"), text);
            self.signs.awaited.extend(pattern.map(|pattern| (place, pattern)));
        }
    }
}
