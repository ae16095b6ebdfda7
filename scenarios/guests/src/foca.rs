//! The crate `foca`, an implementation of SWIM, as a membership service with its settings for a local network.

use std::collections::BTreeMap;
use std::fmt;

use foca::{AccumulatingRuntime, Foca, NoCustomBroadcast, OwnedNotification, PostcardCodec};
use protocols::problem::membership::{
    ACCURACY, Belief, COMPLETENESS, COUNT_AGREES, Indication, Membership, Request, Status,
    VIEWS_AGREE,
};
use rand::SeedableRng as _;
use rand::rngs::Xoshiro256PlusPlus;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::checker::NoInvariants;
use sim_core::foreign::Foreign;
use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::problem::Promise;
use sim_core::protocol::{Assumptions, Context, Contract, Protocol, Stored};
use sim_core::rng::Random as _;
use sim_core::time::Duration;

/// The keys of `[protocol]`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// Time between two announcements to members, and to those that are down; the crate has 30 s and 65 s.
    announce: Duration,
}

impl Default for Config {
    fn default() -> Self {
        Self { announce: Duration::from_secs(5) }
    }
}

/// A node, and a number that rises each time it starts or rejoins.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
struct Id(u32, u64);

impl foca::Identity for Id {
    type Addr = u32;

    fn renew(&self) -> Option<Self> {
        Some(Self(self.0, self.1 + 1))
    }

    fn addr(&self) -> u32 {
        self.0
    }

    fn win_addr_conflict(&self, other: &Self) -> bool {
        self.1 > other.1
    }
}

/// The timer after which a node without members announces itself again; the crate leaves that to its user.
const ALONE: u64 = 0;

pub struct Member {
    foca: Foca<Id, PostcardCodec, Xoshiro256PlusPlus, NoCustomBroadcast>,
    runtime: AccumulatingRuntime<Id>,
    timers: BTreeMap<u64, foca::Timer<Id>>,
    last_timer: u64,
}

impl fmt::Debug for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} with {} others", self.foca.identity(), self.foca.num_members())
    }
}

impl Member {
    fn pump(&mut self, result: Result<(), foca::Error>, ctx: &mut Context<'_, Self>) {
        if let Err(error) = result {
            ctx.log(error.to_string());
        }
        while let Some(news) = self.runtime.to_notify() {
            let changed = |Id(node, incarnation), status| Indication::Changed {
                member: NodeId(node),
                belief: Belief { incarnation, status },
            };
            match news {
                OwnedNotification::MemberUp(id) => ctx.indicate(changed(id, Status::Alive)),
                OwnedNotification::MemberDown(id) => ctx.indicate(changed(id, Status::Dead)),
                OwnedNotification::Rejoin(Id(_, incarnation)) => {
                    ctx.persist(Foreign(incarnation));
                    ctx.indicate(Indication::Refuted { incarnation });
                }
                _ => {}
            }
        }
        while let Some((to, bytes)) = self.runtime.to_send() {
            ctx.send(NodeId(to.0), Foreign(bytes.to_vec()));
        }
        while let Some((after, timer)) = self.runtime.to_schedule() {
            self.last_timer += 1;
            self.timers.insert(self.last_timer, timer);
            ctx.set_timer(self.last_timer, Duration::from_nanos(after.as_nanos() as u64));
        }
    }

    fn announce(&mut self, ctx: &mut Context<'_, Self>) {
        let result = ctx
            .cluster()
            .others(ctx.me())
            .try_for_each(|it| self.foca.announce(Id(it.0, 0), &mut self.runtime));
        self.pump(result, ctx);
    }
}

impl Protocol for Member {
    const NAME: &'static str = "foca";
    const SUMMARY: &'static str = "membership by the crate foca";
    type Problem = Membership;
    type Config = Config;
    type Message = Foreign<Vec<u8>>;
    type Timer = u64;
    type Record = Foreign<u64>;
    type Monitor = NoInvariants;

    fn contract(_: &Config, _: Cluster) -> Contract {
        let promise = Promise(vec![COUNT_AGREES, COMPLETENESS, ACCURACY, VIEWS_AGREE]);
        Contract {
            promise,
            safety: Assumptions::CRASH_RECOVERY,
            liveness: Assumptions::CRASH_RECOVERY,
        }
    }

    fn boot(stored: &[Stored<Foreign<u64>>], ctx: &mut Context<'_, Self>) -> Self {
        let (incarnation, announce) = (stored.len() as u64, ctx.config().announce);
        ctx.persist(Foreign(incarnation));
        let mut config =
            foca::Config::new_lan(ctx.cluster().n.try_into().expect("a cluster has nodes"));
        for it in
            config.periodic_announce.iter_mut().chain(&mut config.periodic_announce_to_down_members)
        {
            it.frequency = std::time::Duration::from_nanos(announce.as_nanos());
        }
        let period = Duration::from_nanos(config.probe_period.as_nanos() as u64);
        ctx.indicate(Indication::Joined { incarnation, period });
        ctx.repeat_timer(ALONE, announce);
        let random = Xoshiro256PlusPlus::seed_from_u64(ctx.random().next_u64());
        let foca = Foca::new(Id(ctx.me().0, incarnation), config, random, PostcardCodec);
        let mut member = Self {
            foca,
            runtime: AccumulatingRuntime::new(),
            timers: BTreeMap::new(),
            last_timer: ALONE,
        };
        member.announce(ctx);
        member
    }

    fn on_request(&mut self, op: OpId, request: Request, ctx: &mut Context<'_, Self>) {
        assert!(request == Request::Count, "the adapter of foca needs workload.turnover = 0%");
        ctx.answer(op, Indication::Counted(self.foca.num_members() as u32 + 1));
    }

    fn on_message(
        &mut self,
        _: NodeId,
        Foreign(bytes): Self::Message,
        ctx: &mut Context<'_, Self>,
    ) {
        let result = self.foca.handle_data(&bytes, &mut self.runtime);
        self.pump(result, ctx);
    }

    fn on_timer(&mut self, timer: u64, ctx: &mut Context<'_, Self>) {
        if let Some(timer) = self.timers.remove(&timer) {
            let result = self.foca.handle_timer(timer, &mut self.runtime);
            self.pump(result, ctx);
        } else if self.foca.num_members() == 0 {
            self.announce(ctx);
        }
    }

    fn monitor(_: &Config, _: Cluster) -> NoInvariants {
        NoInvariants
    }
}
