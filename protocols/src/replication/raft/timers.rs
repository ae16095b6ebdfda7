//! When a server suspects its leader and when a leader steps down, in the paper and in two libraries.
//!
//! Sources: `raft.go` of go.etcd.io/raft 3.6 (`tickElection`, `tickHeartbeat`, `Step`), and `raft.go` of hashicorp/raft
//! 1.7.3 (`runFollower`, `requestVote`, `checkLeaderLease`).

use sim_core::rng::Random as _;
use sim_core::time::{Duration, DurationRange, Time};

use super::mechanisms::Timers;
use super::{Context, Raft, Role, Timer};
use crate::replication::machine::Machine;

/// The shortest time between two checks of a lease, as in hashicorp/raft.
const LEASE_CHECKS: Duration = Duration::from_millis(10);

/// The state of a server's election timer, beyond its deadline.
#[derive(Clone, Copy, Debug, Default, Hash)]
pub(super) struct Watch {
    /// With ticks: how long before time zero the server had one.
    phase: Duration,
    /// With ticks: how many make the election timeout.
    ticks: u64,
    /// With ticks: when the last of them is due.
    due: Option<Time>,
    /// With ticks: when a message showed that this time had passed unnoticed.
    woke: Option<Time>,
    /// With a free-running timer: when it last heard a leader or gave its vote.
    contact: Time,
}

impl<M: Machine> Raft<M> {
    /// Starts the election timer of a server that has booted; in a new cluster with a leader if `is_founding`.
    pub(super) fn start_election_timer(&mut self, ctx: &mut Context<'_, M>) {
        self.watch.contact = ctx.elapsed();
        if ctx.config().timers() == Timers::Ticks {
            let tick = ctx.config().heartbeat.as_nanos();
            self.watch.phase = Duration::from_nanos(ctx.random().below(tick.max(1)));
        }
        if ctx.config().timers() == Timers::FreeRunning && self.is_founding {
            // Such a cluster stands for one that has run for long, so its timers are out of step.
            let first = DurationRange { min: Duration::ZERO, ..ctx.config().election_timeout };
            let after = ctx.random().between(first);
            ctx.set_timer(Timer::Election, after);
        } else {
            self.arm_election_timer(ctx);
        }
    }

    /// Waits for a sign of a leader, for a time drawn anew: that is what keeps candidates apart.
    #[inline(always)]
    pub(super) fn arm_election_timer(&mut self, ctx: &mut Context<'_, M>) {
        let range = ctx.config().election_timeout;
        let after = ctx.random().between(range);
        if ctx.config().timers() == Timers::Ticks {
            self.watch.ticks = after.as_nanos() / ctx.config().heartbeat.as_nanos().max(1);
            return self.count_ticks(ctx);
        }
        ctx.set_timer(Timer::Election, after);
    }

    /// Sets the election timer to the last tick of its timeout.
    #[inline(never)]
    fn count_ticks(&mut self, ctx: &mut Context<'_, M>) {
        let tick = ctx.config().heartbeat;
        let last = self.last_tick(ctx.elapsed(), tick);
        let due = (last + self.watch.ticks.max(1)) * tick.as_nanos();
        let now = ctx.elapsed().as_nanos() + self.watch.phase.as_nanos();
        let after = Duration::from_nanos(due.saturating_sub(now));

        if self.is_overdue(ctx) {
            self.watch.woke = Some(ctx.elapsed());
        }
        self.watch.due = ctx.elapsed().checked_add(after);
        ctx.set_timer(Timer::Election, after);
    }

    fn is_overdue(&self, ctx: &Context<'_, M>) -> bool {
        self.watch.due.is_some_and(|due| ctx.elapsed().since(due) > ctx.config().heartbeat)
    }

    /// Whether the election timer has fired only because the process stood still, in which case it begins anew. Go's
    /// ticker drops the ticks that nobody takes, so a server that wakes has counted none of them.
    pub(super) fn has_missed_ticks(&mut self, ctx: &mut Context<'_, M>) -> bool {
        let woke = self.watch.woke.take();
        let has_just_woken =
            woke.is_some_and(|woke| ctx.elapsed().since(woke) < ctx.config().heartbeat);
        if !has_just_woken && !self.is_overdue(ctx) {
            return false;
        }
        self.watch.due = None;
        self.count_ticks(ctx);
        true
    }

    /// The number of the last tick up to this time.
    fn last_tick(&self, time: Time, tick: Duration) -> u64 {
        (time.as_nanos() + self.watch.phase.as_nanos()) / tick.as_nanos().max(1)
    }

    /// Puts the next election off: a leader was heard, or a vote was given or asked for in advance.
    #[inline(always)]
    pub(super) fn defer_election(&mut self, ctx: &mut Context<'_, M>) {
        match ctx.config().timers() {
            Timers::FreeRunning if matches!(self.role, Role::Follower { .. }) => {
                self.watch.contact = ctx.elapsed();
            }
            Timers::Ticks if self.watch.ticks > 0 => self.count_ticks(ctx),
            _ => self.arm_election_timer(ctx),
        }
    }

    /// A candidate has become a follower. The libraries then draw a new timeout.
    pub(super) fn restart_election_timer(&mut self, ctx: &mut Context<'_, M>) {
        if ctx.config().timers() != Timers::Reset {
            self.arm_election_timer(ctx);
        }
    }

    /// It has entered the term of a candidate that it refuses. In etcd that too restarts the timer (`becomeFollower`),
    /// so a candidate with a short log can keep all others from standing, round after round.
    pub(super) fn on_refused_term(&mut self, ctx: &mut Context<'_, M>) {
        if ctx.config().timers() == Timers::Ticks {
            self.arm_election_timer(ctx);
        }
    }

    /// Whether an election timer that has fired finds a recent contact, so that it only runs on.
    pub(super) fn had_contact(&self, ctx: &Context<'_, M>) -> bool {
        ctx.config().timers() == Timers::FreeRunning
            && matches!(self.role, Role::Follower { .. })
            && self.term > 0
            && ctx.elapsed().since(self.watch.contact) < ctx.config().election_timeout.min
    }

    /// A learner's free-running timer has found the silence. It may be a voter already in the log of a candidate.
    pub(super) fn forget_leader(&mut self, ctx: &Context<'_, M>) {
        if ctx.config().timers() == Timers::FreeRunning {
            self.role = Role::Follower { leader: None };
        }
    }

    /// Whether this server leads, or has heard a leader too recently to vote for another. Who has just begun cannot
    /// know what it heard before, and waits as long, unless the cluster is new.
    pub(super) fn hears_a_leader(&self, ctx: &Context<'_, M>) -> bool {
        let (now, tick) = (ctx.elapsed(), ctx.config().heartbeat);
        let shortest = ctx.config().election_timeout.min;
        let is_recent = match ctx.config().timers() {
            Timers::Reset => now.since(self.heard) < shortest,
            Timers::Ticks => {
                let ticks = self.last_tick(now, tick) - self.last_tick(self.heard, tick);
                ticks < shortest.as_nanos() / tick.as_nanos().max(1)
            }
            // It keeps its leader until its own timer has found the silence, or the leader has resigned.
            Timers::FreeRunning => {
                let has_leader = matches!(self.role, Role::Follower { leader: Some(_) });
                has_leader && self.heard > Time::ZERO || now.since(self.heard) < shortest
            }
        };
        matches!(self.role, Role::Leader(_)) || !self.is_founding && is_recent
    }

    /// By how much a follower may vote earlier than the shortest election timeout: it counts whole ticks, and the
    /// first may come at once. A lease for reads is that much shorter.
    pub(super) fn timer_slack(&self, ctx: &Context<'_, M>) -> Duration {
        let (tick, shortest) = (ctx.config().heartbeat, ctx.config().election_timeout.min);
        match ctx.config().timers() {
            Timers::Ticks => {
                tick + Duration::from_nanos(shortest.as_nanos() % tick.as_nanos().max(1))
            }
            Timers::Reset | Timers::FreeRunning => Duration::ZERO,
        }
    }

    /// For how long a leader may lack a quorum, if a timer checks that. Otherwise each heartbeat does.
    pub(super) fn quorum_timeout(&self, ctx: &Context<'_, M>) -> Option<Duration> {
        let config = ctx.config();
        let by_ticks =
            (ctx.config().timers() == Timers::Ticks).then_some(config.election_timeout.min);
        ctx.config().leader_lease.or(by_ticks).filter(|_| config.check_quorum)
    }

    /// Steps down if no quorum was heard in the last `span`. A lease is checked again when it could end, and with
    /// ticks the next check is one span later.
    pub(super) fn check_quorum(&mut self, span: Duration, ctx: &mut Context<'_, M>) {
        let Role::Leader(leader) = &self.role else { return };
        let (me, now) = (ctx.me(), ctx.elapsed());
        if !leader.rounds.has_quorum(me, span, self.voters(ctx), now) && !ctx.mutant("R30") {
            return self.follow(self.term, None, ctx);
        }
        let next = match ctx.config().leader_lease {
            Some(_) => {
                span.saturating_sub(leader.rounds.longest_silence(span, now)).max(LEASE_CHECKS)
            }
            None => span,
        };
        ctx.set_timer(Timer::Election, next);
    }
}
