//! A graceful stop: a leader hands over, and exits once it hears its successor (`EtcdServer.Stop` of etcd 3.6).

use sim_core::id::NodeId;

use super::{Context, Raft, Role};
use crate::replication::machine::Machine;

impl<M: Machine> Raft<M> {
    pub(super) fn shut_down(&mut self, ctx: &mut Context<'_, M>) {
        let me = ctx.me();
        let is_alone = self.voters(ctx).agree(|node| node == me);
        let just_exits =
            ctx.config().transfer_on_stop == Some(false) && !ctx.config().leaves_on_stop();
        if is_alone || just_exits || !matches!(self.role, Role::Leader(_)) {
            return ctx.exit();
        }
        self.stopping = Some(ctx.elapsed());
        self.hand_over(ctx);
    }

    /// Resigns as soon as a voter that answers has the whole log. Like etcd, it gives up after an election timeout.
    #[cold]
    pub(super) fn hand_over(&mut self, ctx: &mut Context<'_, M>) {
        let (Some(since), Role::Leader(leader)) = (self.stopping, &self.role) else { return };
        let (me, voters, now) = (ctx.me(), self.voters(ctx), ctx.elapsed());
        let last = self.log.last_index();
        // One that leaves first appends its removal. Otherwise the last other voter could not go on alone.
        let may_go = !ctx.config().leaves_on_stop() || !voters.includes(me);
        let is_ready =
            |node: &NodeId| may_go && voters.includes(*node) && leader.is_current(*node, last);
        // A server that has failed silently may have the whole log too.
        let latest = |node: &NodeId| leader.rounds.heard(*node);
        if let Some(successor) = ctx.cluster().others(me).filter(is_ready).max_by_key(latest) {
            self.resign_to(successor, ctx);
            self.follow(self.term, None, ctx);
        } else if now.since(since) >= ctx.config().election_timeout.min {
            ctx.exit();
        }
    }
}
