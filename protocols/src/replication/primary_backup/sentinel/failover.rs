//! The failover that one Sentinel carries out, a step in each tick: `sentinelFailoverStateMachine`.

use std::cmp::Reverse;

use sim_core::id::NodeId;
use sim_core::time::{Duration, Time};

use super::super::message::ENTRY_BYTES;
use super::super::{Context, marks};
use super::message::{Info, ToServer};
use super::server::Server;
use super::{INFO_PERIOD, Sentinel, age};

const ELECTION_TIMEOUT: Duration = Duration::from_secs(10);

/// The wait for a replica to accept its new primary, after which the next has its turn.
const RECONFIGURATION_TIMEOUT: Duration = Duration::from_secs(10);

/// Only a replica that has answered within this time is promoted.
const FRESHNESS: Duration = Duration::from_secs(5);

/// None is whose link had been down for so many sessions when the primary failed.
const UNLINKED_SESSIONS: u64 = 10;

#[derive(Clone, Debug, Hash)]
pub(super) struct Failover {
    pub(super) epoch: u64,
    pub(super) phase: Phase,
    /// When that phase began.
    pub(super) since: Time,
}

#[derive(Clone, Debug, Hash)]
pub(super) enum Phase {
    Election,
    Selection,
    /// This replica is about to be told.
    Selected(NodeId),
    /// It was told, and its next `INFO` will show the result.
    Promotion(NodeId),
    /// It leads. These replicas were told so, at these times.
    Reconfiguration(NodeId, Vec<(NodeId, Time)>),
}

impl Failover {
    pub(super) const fn promoted(&self) -> Option<NodeId> {
        match self.phase {
            Phase::Election | Phase::Selection => None,
            Phase::Selected(node) | Phase::Promotion(node) | Phase::Reconfiguration(node, _) => {
                Some(node)
            }
        }
    }

    fn enter(&mut self, phase: Phase, ctx: &Context<'_>) {
        (self.phase, self.since) = (phase, ctx.wall_clock());
    }
}

impl Sentinel {
    /// A failover goes on even if the primary returns meanwhile.
    pub(super) fn advance_failover(&mut self, ctx: &mut Context<'_>) {
        let Some(mut failover) = self.failover.take() else { return };
        let (timeout, waited) = (ctx.config().failover_timeout(), age(failover.since, ctx));

        match failover.phase {
            Phase::Election if self.is_elected(failover.epoch, ctx) => {
                failover.enter(Phase::Selection, ctx);
            }
            Phase::Election if age(self.last_attempt, ctx) > ELECTION_TIMEOUT.min(timeout) => {
                if self.has_rival(failover.epoch, ctx) {
                    ctx.announce(marks::SENTINELS_SPLIT.reached());
                }
                return abort("it got no majority", ctx);
            }
            Phase::Selection => match self.select(ctx) {
                Some(node) => failover.enter(Phase::Selected(node), ctx),
                None => return abort("no replica may be promoted", ctx),
            },
            Phase::Selected(node) if waited >= ctx.config().promotion => {
                self.server(node).send(ToServer::Promote(failover.epoch), ctx);
                failover.enter(Phase::Promotion(node), ctx);
            }
            Phase::Promotion(_) if waited > timeout => {
                return abort("its replica did not take over", ctx);
            }
            Phase::Reconfiguration(primary, ref mut told) => {
                let is_done = self.reconfigure(primary, told, waited > timeout, ctx);
                if is_done && !self.server(primary).is_down {
                    return self.watch_primary(ctx);
                }
            }
            Phase::Election | Phase::Selected(_) | Phase::Promotion(_) => {}
        }
        self.failover = Some(failover);
    }

    /// `sentinelSelectSlave`: the priority comes before the data, and the random ID of a process breaks a tie.
    fn select(&mut self, ctx: &Context<'_>) -> Option<NodeId> {
        let replicas = || self.servers.iter().filter(|it| it.node != self.watched);
        self.barred = replicas().filter(|it| self.is_barred(it, ctx)).map(|it| it.node).collect();

        let validity = if self.primary().is_down { FRESHNESS } else { INFO_PERIOD * 3 };
        let is_fit = |server: &&Server| {
            let answers =
                !server.is_down && !server.is_refusing && age(server.last_pong, ctx) <= FRESHNESS;
            answers && age(server.info_heard, ctx) <= validity && !self.barred.contains(server.node)
        };
        let rank = |it: &&Server| {
            (ctx.config().priority_of(it.node), it.info.length, Reverse(it.info.life))
        };
        Some(replicas().filter(is_fit).max_by_key(rank)?.node)
    }

    fn is_barred(&self, replica: &Server, ctx: &Context<'_>) -> bool {
        let (config, primary) = (ctx.config(), self.primary());
        let down_for = if primary.is_down { age(primary.down_since, ctx) } else { Duration::ZERO };
        let is_detached =
            replica.info.unlinked > Some(down_for + config.session * UNLINKED_SESSIONS);

        let missing = primary.info.length.saturating_sub(replica.info.length);
        let bytes = config.bytes_behind(missing, u64::from(ENTRY_BYTES) + ctx.payload());
        let is_behind = config.max_promotion_lag.is_some_and(|most| bytes > most);
        is_detached || is_behind || config.priority_of(replica.node) == 0
    }

    pub(super) fn on_report_of_promoted(&mut self, info: Info, ctx: &mut Context<'_>) {
        let Some(failover) = &mut self.failover else { return };
        let Phase::Promotion(node) = failover.phase else { return };
        let epoch = failover.epoch;
        if info.follows.is_some() {
            // TCP would have repeated a command that was lost.
            return self.server(node).send(ToServer::Promote(epoch), ctx);
        }

        failover.enter(Phase::Reconfiguration(node, Vec::new()), ctx);
        (self.epochs.of_primary, self.epochs.primary) = (epoch, node);
        self.store(ctx);
        self.last_hello = Time::ZERO;
        ctx.announce(marks::REPLACED.reached());
    }

    /// Points the other replicas at the new primary, one at a time as with `parallel-syncs 1`, or all if it `is_late`.
    /// Returns whether none is left to wait for.
    fn reconfigure(
        &self,
        primary: NodeId,
        told: &mut Vec<(NodeId, Time)>,
        is_late: bool,
        ctx: &mut Context<'_>,
    ) -> bool {
        for server in &self.servers {
            if [primary, self.watched].contains(&server.node) || server.is_down {
                continue;
            }
            let is_done = match told.iter().find(|(node, _)| *node == server.node) {
                Some(_) if server.info.follows == Some(primary) => server.info.unlinked.is_none(),
                Some((_, at)) => {
                    // As above, for a command that was lost.
                    if server.info_heard > *at {
                        server.send(ToServer::ReplicaOf(primary), ctx);
                    }
                    age(*at, ctx) > RECONFIGURATION_TIMEOUT
                }
                None => {
                    server.send(ToServer::ReplicaOf(primary), ctx);
                    told.push((server.node, ctx.wall_clock()));
                    false
                }
            };
            if !is_done && !is_late {
                return false;
            }
        }
        true
    }
}

fn abort(reason: &str, ctx: &mut Context<'_>) {
    ctx.log(format!("its Sentinel gives up the failover: {reason}"));
}
