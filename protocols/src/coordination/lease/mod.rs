//! Leases on jobs and locks, with fencing tokens.
//!
//! The keeper grants a job for a time, and takes it back when no renewal arrives (Gray and Cheriton, "Leases", SOSP
//! 1989). It cannot tell a crashed holder from a slow one, so a job can have two holders. Tokens decide whose writes
//! count. The keeper is one node with a disk; to its workers, a replicated one differs only in being away less often.

mod config;
mod message;
mod marks;
mod keeper;
mod worker;
mod monitor;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod mutants;

use sim_core::audit::RestartCheck;
use sim_core::coverage::CoverageMark;
use sim_core::digest::Digest;
use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::problem::Promise;
use sim_core::protocol::{
    self, Assumptions, ClusterView, ConfigError, Contract, Mutant, Preset, Protocol, QuorumGroup,
    Stored, Traits,
};
use sim_core::rng::Ratio;
use sim_core::time::Duration;

pub(crate) use self::config::{Claim, Config, Fencing};
use self::keeper::Keeper;
pub(crate) use self::message::{Message, Record, Timer};
pub(crate) use self::monitor::{HELD_WITHIN_LEASE, Leases};
use self::worker::Worker;
use crate::problem::work::{
    KEEPER, NO_JOB_LOST, Notice, ONE_HOLDER, ONE_RESULT, Submit, TERMINATION, TOKEN_ORDER, Work,
};

type Context<'a> = protocol::Context<'a, Lease>;

/// One node: n0 is the keeper, and each other a worker.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Lease(Role);

#[derive(Clone, Debug, Hash)]
enum Role {
    Keeper(Keeper),
    Worker(Worker),
}

/// The workers that stop by their own clocks, each with its deadline and its lease.
fn deadlines(
    config: &Config,
    cluster: Cluster,
) -> impl Iterator<Item = (NodeId, Duration, Duration)> {
    cluster.others(KEEPER).filter_map(|worker| {
        let terms = config.terms(worker);
        config.is_leased().then_some((worker, terms.deadline()?, terms.lease))
    })
}

/// How much faster the keeper's clock may run than that of a worker with a deadline, at most twice as fast.
fn tolerated_drift(config: &Config, cluster: Cluster) -> Option<Ratio> {
    const MILLION: u64 = 1_000_000;
    let margins = deadlines(config, cluster).map(|(_, deadline, lease)| {
        let margin = u128::from(lease.saturating_sub(deadline).as_nanos()) * u128::from(MILLION);
        (margin / u128::from(deadline.as_nanos().max(1))).min(MILLION.into()) as u64
    });
    // In whole percent where there is one, since people read it.
    let least = margins.min()?;
    Some(Ratio::new(if least < 10_000 { least } else { least - least % 10_000 }, MILLION))
}

impl Protocol for Lease {
    const NAME: &'static str = "lease";
    const SUMMARY: &'static str =
        "a keeper leases jobs or a lock to workers, with renewals and fencing";
    const MUTANTS: &'static [Mutant] = &[
        Mutant {
            id: "LS1",
            summary: "a holder counts its lease from the answer, not from its request",
            breaks: &[HELD_WITHIN_LEASE],
        },
        Mutant {
            id: "LS2",
            summary: "a holder has no deadline while a renewal hangs (kubernetes#44887, #124588)",
            breaks: &[HELD_WITHIN_LEASE],
        },
        Mutant {
            id: "LS3",
            summary: "all holders share one token, so any lease on a job admits a result (bull#308)",
            breaks: &[ONE_RESULT, TOKEN_ORDER],
        },
        Mutant {
            id: "LS4",
            summary: "a late claim is granted although the job is done (bull#377)",
            breaks: &[ONE_RESULT],
        },
    ];
    const MARKS: &'static [CoverageMark] = marks::ALL;
    const PRESETS: &'static [Preset] = config::PRESETS;
    const TRAITS: Traits =
        Traits { rotates_leader: true, most_nodes: 1_000, term: "lease", ..Traits::USUAL };
    type Problem = Work;
    type Config = Config;
    type Message = Message;
    type Timer = Timer;
    type Record = Record;
    type Monitor = Leases;

    fn contract(config: &Config, cluster: Cluster) -> Contract {
        // Wherever a job is granted twice, a pause gives it two holders.
        let is_granted_once =
            config.claim == Claim::Atomic && (!config.is_leased() || config.attempts == Some(1));
        let guarantees = [
            (NO_JOB_LOST, config.is_leased()),
            (ONE_HOLDER, is_granted_once),
            (ONE_RESULT, !config.lock && (is_granted_once || config.fencing == Fencing::Current)),
            (TOKEN_ORDER, is_granted_once || config.fencing != Fencing::None),
            (TERMINATION, true),
        ];
        let promised = guarantees.into_iter().filter_map(|(name, holds)| holds.then_some(name));
        let clock_drift = tolerated_drift(config, cluster);
        Contract {
            promise: Promise(promised.collect()),
            safety: Assumptions { clock_drift, ..Assumptions::CRASH_RECOVERY },
            // Any one node may be the keeper; the groups tell which may fail.
            liveness: Assumptions { faulty: 0, ..Assumptions::CRASH_RECOVERY },
        }
    }

    fn quorum_groups(view: &ClusterView<'_, Self>) -> Vec<QuorumGroup> {
        vec![
            QuorumGroup::new("keepers", [KEEPER].into_iter().collect(), 1),
            QuorumGroup::new("workers", view.cluster.others(KEEPER).collect(), 1),
        ]
    }

    fn config_errors(config: &Config, cluster: Cluster) -> Vec<ConfigError> {
        config.errors(cluster)
    }

    fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_>) -> Self {
        Self(if ctx.me() == KEEPER {
            Role::Keeper(Keeper::boot(disk, ctx))
        } else {
            Role::Worker(Worker::free(ctx))
        })
    }

    fn on_request(&mut self, op: OpId, submit: Submit, ctx: &mut Context<'_>) {
        match &mut self.0 {
            Role::Keeper(keeper) => keeper.submit(op, submit, ctx),
            Role::Worker(worker) => {
                ctx.answer(op, Notice::Redirected);
                worker.watch_deadline(ctx);
            }
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_>) {
        match &mut self.0 {
            Role::Keeper(keeper) => keeper.receive(from, message, ctx),
            Role::Worker(worker) => worker.receive(message, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_>) {
        match (&mut self.0, timer) {
            (Role::Keeper(keeper), Timer::Expiry) => keeper.expire(ctx),
            (Role::Keeper(keeper), _) => keeper.offer(ctx),
            (Role::Worker(worker), _) => worker.on_timer(timer, ctx),
        }
    }

    fn state_digest(&self) -> Option<u64> {
        Some(Digest::of(self))
    }

    fn check_restart(&self, check: &mut RestartCheck<'_, Self>) {
        if let Role::Keeper(keeper) = &self.0
            && let Role::Keeper(restarted) = check.restarted().0
        {
            keeper.check_against(&restarted, check);
        }
    }

    fn monitor(config: &Config, cluster: Cluster) -> Leases {
        Leases::new(deadlines(config, cluster).map(|(worker, ..)| worker).collect())
    }
}
