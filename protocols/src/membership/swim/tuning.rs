//! The keys of `[protocol]` by which memberlist differs from the papers, and its gossip between probes.
//!
//! Source: hashicorp/memberlist 0.5.3, `gossip` and `suspectNode` in `state.go`, and `retransmitLimit` in `util.go`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::protocol::Context;
use sim_core::rng::Random as _;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use super::Config;
use super::message::Purpose;
use super::{Swim, Timer};
use crate::problem::membership::Belief;

/// How many others have to suspect a member until it has no more time than in SWIM (K in the Lifeguard paper).
const CONFIRMATIONS: u32 = 3;

/// To how many members news goes at a time, by default.
const FANOUT: u32 = 3;

/// How the number of transmissions grows with the group.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Scale {
    /// ⌈λ ln(n + 1)⌉, as in the paper.
    Ln,
    /// λ ⌈log10(n + 1)⌉, as in memberlist.
    Log10,
}

impl Config {
    pub(super) fn errors_of_gossip(&self) -> Vec<ConfigError> {
        let (path, reason) = match (self.gossip_interval, self.gossip_fanout) {
            (Some(Duration::ZERO), _) => {
                ("gossip_interval", "gossip_interval must be greater than 0, e.g. \"200ms\"")
            }
            (None, Some(_)) => {
                ("gossip_fanout", "gossip_fanout needs gossip_interval, e.g. \"200ms\"")
            }
            _ => return Vec::new(),
        };
        vec![ConfigError { path: path.to_owned(), reason: reason.to_owned(), runnable: false }]
    }

    pub(super) fn confirmations(&self) -> usize {
        self.confirmations.unwrap_or(CONFIRMATIONS) as usize
    }
}

impl Swim {
    /// How often it passes an update on.
    pub(super) fn transmissions(&self, ctx: &Context<'_, Self>) -> u32 {
        let n = self.present + 1;
        match ctx.config().retransmit_scale {
            // ⌈log10(n + 1)⌉ is the number of digits of n.
            Some(Scale::Log10) => ctx.config().retransmit.saturating_mul(n.ilog10() + 1).max(1),
            Some(Scale::Ln) | None => ctx.config().transmissions(n),
        }
    }

    /// Sets the timer of the gossip if there is news. A ticker would mostly fire for nothing; this timer starts in a
    /// random phase instead.
    #[inline]
    pub(super) fn start_gossip(&mut self, ctx: &mut Context<'_, Self>) {
        if let Some(interval) = ctx.config().gossip_interval
            && !self.is_gossiping
            && self.is_member
            && self.has_news()
        {
            self.is_gossiping = true;
            let phase = Duration::from_nanos(ctx.random().below(interval.as_nanos().max(1)));
            ctx.set_timer(Timer::Gossip, phase);
        }
    }

    /// Sends the news to some members.
    pub(super) fn gossip(&mut self, ctx: &mut Context<'_, Self>) {
        let mut others = self.those(Belief::is_present);
        ctx.random().shuffle(&mut others);
        others.truncate(ctx.config().gossip_fanout.unwrap_or(FANOUT) as usize);
        for to in others {
            if self.has_news() {
                self.say(to, Purpose::News, ctx);
            }
        }
        match ctx.config().gossip_interval.filter(|_| self.has_news()) {
            Some(interval) => ctx.set_timer(Timer::Gossip, interval),
            None => self.is_gossiping = false,
        }
    }
}
