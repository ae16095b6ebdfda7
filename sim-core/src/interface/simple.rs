//! Simple protocols: a state and its handlers, for a problem that is already defined.

use std::fmt::Debug;
use std::hash::Hash;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::checking::checker::NoInvariants;
use crate::checking::durability::NO_LOST_WRITE;
use crate::interface::message::{Message, Record, Stored};
use crate::interface::problem::{Problem, Promise};
use crate::interface::protocol::{Assumptions, Context, Contract, Protocol};
use crate::values::digest::Digest;
use crate::values::id::{Cluster, NodeId, OpId};

/// A protocol without settings, invariants or planted bugs of its own.
///
/// Every type with this trait is a [`Protocol`]. A protocol that needs more implements that trait instead:
/// the handlers stay as they are.
///
/// A crash loses the state, unless the node has written it to disk before:
/// `ctx.compact(Saved(self.clone()))`.
pub trait SimpleProtocol: Clone + Debug + Default + Hash + Send + 'static {
    /// The name of the protocol in scenario files.
    const NAME: &'static str;
    /// One-line description for lists.
    const SUMMARY: &'static str = <Self::Problem as Problem>::SUMMARY;
    /// The problem that the protocol solves.
    type Problem: Problem;
    /// Messages between nodes.
    type Message: Message;

    /// Returns the guaranteed properties and their assumptions. By default the protocol guarantees all
    /// properties of its problem: safety while nodes crash and restart, liveness while a majority is up.
    fn contract(cluster: Cluster) -> Contract {
        let safety = Assumptions::CRASH_RECOVERY;
        let liveness = Assumptions { faulty: cluster.minority(), ..safety };
        // That property needs `Description::has_write`.
        let checked =
            Self::Problem::PROPERTIES.iter().copied().filter(|name| *name != NO_LOST_WRITE);
        Contract { promise: Promise(checked.collect()), safety, liveness }
    }
    /// Handles a client request; a retry has the same `op`.
    fn on_request(
        &mut self,
        op: OpId,
        request: <Self::Problem as Problem>::Request,
        ctx: &mut Context<'_, Self>,
    );
    /// Handles a message.
    fn on_message(&mut self, from: NodeId, message: Self::Message, ctx: &mut Context<'_, Self>);
    /// Handles the expiry of a timer, by the name under which it was set.
    fn on_timer(&mut self, _timer: &'static str, _ctx: &mut Context<'_, Self>) {}
}

/// The whole state of a node on its disk.
#[derive(Clone, Debug, Hash)]
pub struct Saved<S>(pub S);

impl<S: Clone + Debug + Hash + Send + 'static> Record for Saved<S> {
    const KINDS: &'static [&'static str] = &["state"];

    fn kind(&self) -> usize {
        0
    }
}

/// Settings of a protocol that has none.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NoSettings {}

impl<S: SimpleProtocol> Protocol for S {
    const NAME: &'static str = <S as SimpleProtocol>::NAME;
    const SUMMARY: &'static str = <S as SimpleProtocol>::SUMMARY;
    type Problem = <S as SimpleProtocol>::Problem;
    type Config = NoSettings;
    type Message = <S as SimpleProtocol>::Message;
    type Timer = &'static str;
    type Record = Saved<S>;
    type Monitor = NoInvariants;

    fn contract(_: &NoSettings, cluster: Cluster) -> Contract {
        <S as SimpleProtocol>::contract(cluster)
    }

    const HAS_COMMIT_MARKERS: bool = true;

    fn boot(disk: &[Stored<Saved<S>>], _: &mut Context<'_, Self>) -> Self {
        match disk.last() {
            Some(Stored::Intact(Saved(state))) => state.clone(),
            Some(Stored::Damaged) | None => S::default(),
        }
    }

    fn on_request(
        &mut self,
        op: OpId,
        request: <<S as SimpleProtocol>::Problem as Problem>::Request,
        ctx: &mut Context<'_, Self>,
    ) {
        SimpleProtocol::on_request(self, op, request, ctx);
    }

    fn on_message(
        &mut self,
        from: NodeId,
        message: <S as SimpleProtocol>::Message,
        ctx: &mut Context<'_, Self>,
    ) {
        SimpleProtocol::on_message(self, from, message, ctx);
    }

    fn on_timer(&mut self, timer: &'static str, ctx: &mut Context<'_, Self>) {
        SimpleProtocol::on_timer(self, timer, ctx);
    }

    fn state_digest(&self) -> Option<u64> {
        Some(Digest::of(self))
    }

    fn monitor(_: &NoSettings, _: Cluster) -> NoInvariants {
        NoInvariants
    }
}
