//! Changes of members (dissertation, chapter 4).
//!
//! An operator tells every server who is to join and to leave; the leader brings it about, one server
//! at a time or by joint consensus. New members count as soon as their entry is in a log, or only when a
//! server applies it ([`ChangesAt`]). All other servers are learners: they get the log and have no vote. So
//! one that joins can have the log before, and one that has left learns of it and does not stand for election.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::NodeId;
use sim_core::time::Time;

use super::marks;
use super::membership::{Members, Voters};
use super::message::{Message, Payload};
use super::{Context, Raft, Role};
use crate::replication::machine::Machine;
use sim_core::id::NodeSet;
use sim_core::protocol::ClusterView;
use sim_core::protocol::QuorumGroup;

/// How members are changed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum MemberChanges {
    /// One server at a time: any majority of the old and of the new members share a server.
    #[default]
    Single,
    /// All at once by joint consensus: meanwhile a majority of both groups must agree.
    Joint,
}

/// When new members count at a server.
///
/// Two servers may then go by different members. Either way these are those before and after one change, of
/// which any majorities share a server. That needs two rules: a change is appended only when the one before
/// it is committed, and nobody stands for election by members that it knows to be replaced. Applied late, the
/// second rule is easily broken: see <https://github.com/etcd-io/etcd/issues/7625>, where Schottdorf argues
/// that the rules are enough, and <https://github.com/etcd-io/etcd/issues/12133>.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ChangesAt {
    /// When their entry is in its log (dissertation, 4.1).
    #[default]
    Append,
    /// When it applies their entry, which the members before have committed, as the library of etcd does.
    Apply,
}

impl<M: Machine> Raft<M> {
    /// Who votes, as far as this server knows.
    pub(super) fn voters(&self, ctx: &Context<'_, M>) -> Voters {
        let latest = match ctx.config().member_changes_at {
            ChangesAt::Append => self.members.latest(),
            ChangesAt::Apply => self.members.committed(self.commit, !ctx.mutant("R24")),
        };
        latest.map_or(Voters::All(ctx.cluster()), |(_, members)| Voters::Some(members))
    }

    /// An operator wants a server to join or to leave.
    pub(super) fn want_member(&mut self, node: NodeId, joins: bool, ctx: &mut Context<'_, M>) {
        self.wanted.insert(node, joins);
        self.reconfigure(ctx);
    }

    /// As leader, takes the next step towards the members that are wanted, if the last step is
    /// committed.
    #[inline]
    pub(super) fn reconfigure(&mut self, ctx: &mut Context<'_, M>) {
        if !self.wanted.is_empty() || self.members.latest().is_some_and(|(index, _)| index > 0) {
            self.change_members(ctx);
        }
    }

    #[inline(never)]
    fn change_members(&mut self, ctx: &mut Context<'_, M>) {
        let (index, now) = self.members.latest().unwrap_or((0, Members::first(ctx.cluster().n)));
        // Without an entry of its own term, a leader may not know of another change that was committed
        // (Ongaro, raft-dev, 10 July 2015).
        let leads_for_sure = self.log.get(self.commit).is_some_and(|it| it.term == self.term);
        if !matches!(self.role, Role::Leader(_))
            || index > self.commit
            || !(leads_for_sure || ctx.mutant("R21"))
        {
            return;
        }
        if now.is_joint() {
            return self.append(Payload::Members(now.alone()), ctx);
        }
        if index > 0 {
            ctx.announce(marks::MEMBERS_CHANGED.reached());
        }
        let next = self.next_members(now, ctx);
        if next != now && !next.is_empty() {
            self.append(Payload::Members(next), ctx);
        } else if !now.contains(ctx.me()) {
            // The last act of a leader that has left (4.2.2).
            if !self.transfers_on_removal(ctx) || self.resign(now, ctx) {
                self.follow(self.term, None, ctx);
            }
        }
    }

    fn transfers_on_removal(&self, ctx: &Context<'_, M>) -> bool {
        ctx.config().transfer_on_removal.unwrap_or(ctx.config().transfer)
    }

    /// Whether this server leads and is no member any more, but waits for another to have its whole log.
    pub(super) fn is_leaving(&self, ctx: &Context<'_, M>) -> bool {
        let has_left = |(index, members): (u64, Members)| {
            0 < index && index <= self.commit && !members.contains(ctx.me())
        };
        self.transfers_on_removal(ctx)
            && matches!(self.role, Role::Leader(_))
            && self.members.latest().is_some_and(has_left)
    }

    /// Has a member that has the whole log stand for election at once (3.10), if there is one. All members
    /// hear of it, so that those who refuse votes while they hear a leader grant this one.
    fn resign(&self, now: Members, ctx: &mut Context<'_, M>) -> bool {
        let Role::Leader(leader) = &self.role else { return false };
        let last = self.log.last().index;
        let is_ready = |(node, matched): &(NodeId, _)| now.contains(*node) && *matched >= last;
        let Some((successor, _)) = leader.matched().find(is_ready) else { return false };
        self.resign_to(successor, ctx);
        true
    }

    pub(super) fn resign_to(&self, successor: NodeId, ctx: &mut Context<'_, M>) {
        for node in ctx.cluster().others(ctx.me()) {
            ctx.send(node, Message::Resign { term: self.term, successor });
        }
    }

    /// The leader leads no more, and names who should.
    pub(super) fn on_resignation(&mut self, successor: NodeId, ctx: &mut Context<'_, M>) {
        self.heard = Time::ZERO;
        if successor == ctx.me()
            && self.stopping.is_none()
            && matches!(self.role, Role::Follower { .. })
        {
            ctx.announce(marks::LEADERSHIP_TRANSFERRED.reached());
            self.stand(ctx);
        }
    }

    /// The members after the next step; a server that joins must have what is committed.
    fn next_members(&self, now: Members, ctx: &Context<'_, M>) -> Members {
        let Role::Leader(leader) = &self.role else { return now };
        let is_ready = |node: NodeId, joins: bool| {
            !joins || !ctx.config().catch_up || leader.has(node, self.commit)
        };
        let mut open = self
            .wanted
            .iter()
            .filter(|(node, joins)| now.contains(**node) != **joins && is_ready(**node, **joins));
        let step = |members: Members, (node, joins): (&NodeId, &bool)| members.with(*node, *joins);
        match ctx.config().member_changes {
            MemberChanges::Single => open.next().map_or(now, |change| step(now, change)),
            MemberChanges::Joint => {
                let next = open.fold(now, step);
                if next == now { now } else { next.jointly_with(now) }
            }
        }
    }
}

/// The voters in the most recent log; empty if all nodes vote throughout.
pub(super) fn quorum_groups<M: Machine>(view: &ClusterView<'_, Raft<M>>) -> Vec<QuorumGroup> {
    let (servers, n) = (view.nodes, view.cluster.n);
    let count = view.config.members.map_or(n, |members| members.min(n));
    if count == n && !view.changes_members {
        return Vec::new();
    }
    let recency =
        |server: &Raft<M>| (server.log.last().term, server.log.last().index, server.commit);
    let latest = servers.iter().max_by_key(|server| recency(server));

    // A change that is not committed can be undone, so the members before it count too. Where it counts once it is
    // applied, they also do until the best candidate among the new members has heard of the commit.
    let heard = |latest: &Raft<M>| {
        let (ChangesAt::Apply, Some((_, members))) =
            (view.config.member_changes_at, latest.members.latest())
        else {
            return latest.commit;
        };
        let all = view.running.iter().zip(servers);
        let candidates = all.filter(|(node, _)| members.contains(*node));
        candidates.max_by_key(|(_, server)| recency(server)).map_or(0, |(_, best)| best.commit)
    };
    let known =
        latest.map_or([None; 2], |it| [it.members.latest(), it.members.committed(heard(it), true)]);
    let members =
        known.map(|known| known.map_or_else(|| Members::first(count), |(_, members)| members));
    let groups =
        members.into_iter().flat_map(Members::groups).filter(|nodes: &NodeSet| !nodes.is_empty());
    groups.map(|nodes| QuorumGroup::majority("voters", nodes)).collect()
}
