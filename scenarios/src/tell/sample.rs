//! Steps for the tests of what reads them.

use std::any::Any;
use std::fmt::Debug;

use sim_core::detail::{Detail, Value};
use sim_core::id::{ClientId, NodeId, NodeSet, OpId};
use sim_core::injected::{Effect, Injected};
use sim_core::time::Time;
use sim_core::trace::{Step, StepKind};

pub(crate) const fn op(client: u32, sequence: u32) -> OpId {
    OpId { client: ClientId(client), sequence }
}

/// A step of n0, in an event that has the number of its nanosecond.
pub(crate) const fn step(nanos: u64, kind: StepKind, detail: Detail) -> Step {
    let (at, node) = (Time::from_nanos(nanos), Some(NodeId(0)));
    Step { at, event: nanos, cause: 0, node, kind, ends: None, value: 0, detail }
}

/// A message or a timer.
pub(crate) fn own(text: &str) -> Detail {
    Detail::Own(text.to_owned())
}

pub(crate) fn crash(node: u32) -> Detail {
    Detail::Fault(Injected::on("crash", Effect::Down, NodeSet::from_iter([NodeId(node)])))
}

pub(crate) fn request(nanos: u64, op: OpId, value: impl Debug + Any + Send + Sync) -> Step {
    step(nanos, StepKind::Request, Detail::Request(op, Value::of(value)))
}

pub(crate) fn indication(
    nanos: u64,
    op: Option<OpId>,
    value: impl Debug + Any + Send + Sync,
) -> Step {
    step(nanos, StepKind::Indicate, Detail::Indication(op, Value::of(value)))
}
