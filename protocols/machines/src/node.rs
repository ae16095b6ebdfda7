//! What the tasks of a node or a client can call. Each function finds its node itself.

use std::any::TypeId;
use std::fmt::Debug;
use std::future::poll_fn;
use std::task::Poll;
use std::time::{Duration, UNIX_EPOCH};

use sim_core::id::NodeId;
use sim_core::rng::Random as _;

use crate::System;
use crate::machine::{Machine, Output, Packet, wait};
use crate::problem::{Note, Value};

/// The number of this node. Clients are numbered after the nodes.
pub fn me() -> usize {
    Machine::current().lock().id.index()
}

/// Shows a value to the invariants over its type. No crash loses it, so record what was answered or applied, when that
/// happens. Outside a test it does nothing.
pub fn record<T: Debug + Send + Sync + 'static>(value: T) {
    if let Some(machine) = Machine::try_current() {
        System::current().seen().recorded.insert(std::any::type_name::<T>());
        machine.lock().outputs.push(Output::Note(Note::Record(Value::of(value))));
    }
}

/// Awaits `result` as a call of `operation`, for `Test::linearizable`.
///
/// # Errors
/// That of `result`. A call that fails or is cancelled may take effect at any later time, or never.
pub async fn call<O, R, E>(operation: O, result: impl Future<Output = Result<R, E>>) -> Result<R, E>
where
    O: Debug + Send + Sync + 'static,
    R: Clone + Debug + Send + Sync + 'static,
{
    call_with(operation, result, |_| false).await
}

/// The same as [`call`], for a client that knows of some errors that the call had no effect, as after a refused
/// connection. Such a call is left out of the history. That makes the check quicker, and fails it if the effect shows.
///
/// # Errors
/// That of `result`.
pub async fn call_with<O, R, E>(
    operation: O,
    result: impl Future<Output = Result<R, E>>,
    had_no_effect: impl FnOnce(&E) -> bool,
) -> Result<R, E>
where
    O: Debug + Send + Sync + 'static,
    R: Clone + Debug + Send + Sync + 'static,
{
    let (machine, operation) = (Machine::current(), Value::of(operation));
    machine.lock().outputs.push(Output::Note(Note::Call(operation.clone())));

    let result = result.await;
    let note = match &result {
        Ok(value) => {
            machine.system().seen().returned.insert(std::any::type_name::<O>());
            Note::Return(operation, Value::of(value.clone()))
        }
        Err(error) if had_no_effect(error) => Note::NoEffect(operation),
        Err(_) => return result,
    };
    machine.lock().outputs.push(Output::Note(note));
    result
}

/// Sends a message to the node or client with this number. It may be lost, duplicated or overtaken.
///
/// # Panics
/// If there is no such node or client.
#[track_caller]
pub fn send<T: Clone + Debug + Send + Sync + 'static>(to: usize, message: T) {
    let (machine, system) = (Machine::current(), System::current());
    system.seen().is_awaited.entry(std::any::type_name::<T>()).or_default();
    let hosts = system.nodes.len() + system.clients.len();
    assert!(
        to < hosts,
        "a message to {to}, but nodes and clients are numbered from 0 to {}",
        hosts - 1
    );
    machine
        .lock()
        .outputs
        .push(Output::Send(NodeId(to as u32), Packet::Message(Value::of(message))));
}

/// Waits for the next message of type `T`, and returns its sender too. It is cancel safe.
pub async fn recv<T: Clone + 'static>() -> (usize, T) {
    let machine = Machine::current();
    System::current().seen().is_awaited.insert(std::any::type_name::<T>(), true);
    let (from, value) = poll_fn(|cx| {
        let mut state = machine.lock();
        let inbox = state.inboxes.entry(TypeId::of::<T>()).or_default();
        match inbox.messages.pop_front() {
            Some(message) => Poll::Ready(message),
            None => wait(&mut inbox.waiting, cx),
        }
    })
    .await;
    (from.index(), value.get::<T>().expect("an inbox has one type").clone())
}

/// Random bits that follow from the seed of the run.
pub fn random() -> u64 {
    Machine::current().lock().random.next_u64()
}

/// The wall clock of this node, which faults may set back. `tokio::time::Instant` is its monotonic clock.
#[expect(clippy::disallowed_types, reason = "the value is virtual")]
pub fn wall_clock() -> std::time::SystemTime {
    UNIX_EPOCH + Duration::from_nanos(Machine::current().lock().wall_clock.as_nanos())
}
