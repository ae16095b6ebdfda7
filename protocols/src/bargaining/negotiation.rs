//! Bargaining between two parties over a finite set of outcomes: the part that protocols share.
//!
//! Each ends once, and by its own clock at its deadline at the latest; what it said it repeats until
//! it hears what follows on that.

use schemars::JsonSchema;
use serde::Serialize;
use sim_core::call_failures::CallId;
use sim_core::id::{Cluster, NodeId};
use sim_core::message::{Forger, Lie};
use sim_core::protocol::{Context, Protocol};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::rng::Random as _;
use sim_core::time::Duration;

use crate::algorithms::bargain::Party;
use crate::problem::bargain::{Bargaining, Ending};
use crate::support::awaited::Awaited;
use crate::support::config_errors::ConfigErrors;

/// A frame with sender, receiver, round and outcome, in bytes.
pub(crate) const BYTES: u32 = 32;
/// How many outcomes further on a lie may name.
const OFF_MAX: u64 = 20;
/// How far ahead a lie about the round may be.
const ROUNDS_AHEAD: u64 = 10;

/// The timers of a party.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub(crate) enum Timer {
    /// When to say what it proposes in this round: at the end of its model call, or again.
    Repeat,
    /// When it breaks down.
    Deadline,
}

/// Which of the two a node is.
pub(crate) fn party(node: NodeId) -> Party {
    if node == NodeId(0) { Party::One } else { Party::Other }
}

/// Will say again what was said, after so long; never if that is no time.
pub(crate) fn repeat<P>(interval: Duration, ctx: &mut Context<'_, P>)
where
    P: Protocol<Problem = Bargaining, Timer = Timer>,
{
    if !interval.is_zero() {
        ctx.set_timer(Timer::Repeat, interval);
    }
}

/// Begins the model call for the offer of a round, at whose end [`Timer::Repeat`] fires. Returns whether there is one
/// to wait for. The call of the first round precedes the request.
pub(crate) fn think<P>(round: u32, ctx: &mut Context<'_, P>) -> bool
where
    P: Protocol<Problem = Bargaining, Timer = Timer>,
{
    let calls = ctx.groups().calls.clone();
    let thinking = calls.thinking_of(ctx.me().index());
    let Some(thinking) = thinking.filter(|it| round > 0 && !it.span().max.is_zero()) else {
        return false;
    };

    let call = CallId { seed: ctx.seed(), agent: ctx.me().index(), number: round.into() };
    let settings = ctx.groups().failures.clone();
    let (failures, range) = settings.make(call, thinking, settings.attempts());
    if failures.is_given_up {
        // It has no offer to make, and so stays silent until its deadline.
        ctx.cancel_timer(Timer::Repeat);
        return true;
    }
    let takes = ctx.random().between(range).saturating_add(failures.time);
    ctx.set_timer(Timer::Repeat, takes);
    true
}

/// Ends, and tells all who wait for it.
pub(crate) fn end<P>(awaited: &mut Awaited<Ending>, ending: Ending, ctx: &mut Context<'_, P>)
where
    P: Protocol<Problem = Bargaining, Timer = Timer>,
{
    ctx.cancel_timer(Timer::Repeat);
    ctx.cancel_timer(Timer::Deadline);
    let event = match ending {
        Ending::Agreed { .. } => ProtocolEvent::Decided,
        Ending::BrokenDown => ProtocolEvent::Undecided,
    };
    awaited.come(ending, event, ctx);
}

/// A lie in place of an outcome that was named in a round: one of the outcomes around, or one that
/// there is not; or a later round. `None` for lies about clocks and others, of which nothing is said.
pub(crate) fn lie(
    round: u32,
    outcome: usize,
    lie: Lie,
    forger: &mut Forger<'_>,
) -> Option<(u32, usize)> {
    match lie {
        Lie::Content => {
            let off = 1 + forger.draw.below(OFF_MAX) as usize;
            let is_back = forger.draw.below(2) == 0 && off <= outcome;
            Some((round, if is_back { outcome - off } else { outcome + off }))
        }
        Lie::Round => {
            let ahead = 1 + forger.draw.below(ROUNDS_AHEAD) as u32;
            Some((round.saturating_add(ahead), outcome))
        }
        Lie::Time | Lie::Accusation => None,
    }
}

/// What is wrong with a configuration or a number of parties, whatever the protocol.
pub(crate) fn config_errors<T: JsonSchema + Serialize>(
    config: &T,
    cluster: Cluster,
) -> ConfigErrors {
    let mut errors = ConfigErrors::of(config);
    if cluster.n != 2 {
        let reason =
            format!("nodes must be 2, not {}: bargaining is between two parties", cluster.n);
        errors.refuse("nodes", reason);
    }
    errors
}
