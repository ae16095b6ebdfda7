//! Reads each acknowledged write back from each node, after the last fault.

use std::any::{TypeId, type_name};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use sim_core::id::NodeId;
use sim_core::protocol::Context;
use sim_core::time::Time;

use crate::duties::{Duties, Duty};
use crate::invariant::{Invariant, Mode};
use crate::problem::{Note, Value};
use crate::{Hosted, System, TaskResult};

/// A failure names so many of the missing writes.
const QUOTED: usize = 5;

/// Says of each write whether it was found.
type Reading = Pin<Box<dyn Future<Output = TaskResult<Vec<bool>>>>>;

/// The user's closure, without the type of its writes.
pub struct Reader {
    kind: TypeId,
    pub(crate) read: Box<dyn Fn(NodeId, Vec<Value>) -> Reading + Send + Sync>,
}

impl Reader {
    /// `read` returns those of the writes that a node has.
    pub fn new<W: Clone + Ord + 'static>(
        read: impl AsyncFn(usize, Vec<W>) -> TaskResult<Vec<W>> + Send + Sync + 'static,
    ) -> Self {
        let read = Arc::new(read);
        let erased = move |node: NodeId, values: Vec<Value>| -> Reading {
            let read = Arc::clone(&read);
            Box::pin(async move {
                let writes = Vec::from_iter(values.iter().filter_map(Value::get::<W>).cloned());
                let found = BTreeSet::from_iter(read(node.index(), writes.clone()).await?);
                Ok(writes.iter().map(|write| found.contains(write)).collect())
            })
        };
        Self { kind: TypeId::of::<W>(), read: Box::new(erased) }
    }
}

/// Each record of type `W` must be found at each node.
pub fn invariant<W: Debug + 'static>() -> Invariant {
    let is_write = |note: &Note| matches!(note, Note::Record(value) if value.get::<W>().is_some());
    Invariant {
        name: "no lost writes",
        mode: Mode::ReadBack,
        subject: type_name::<W>(),
        is_reached: Arc::default(),
        is_acknowledgement: Some(Box::new(is_write)),
        checker: Box::new(|_| Box::new(Duties::new(&[Duty::Keep], true))),
    }
}

/// The writes that have not been found at one node.
#[derive(Default)]
struct Unseen {
    /// Each with the time of its acknowledgement, in that order.
    writes: Vec<(Value, Time)>,
    is_being_read: bool,
}

#[derive(Default)]
pub(crate) struct ReadBack(BTreeMap<NodeId, Unseen>);

impl ReadBack {
    /// Adds a record, if it is a write.
    pub(crate) fn add(&mut self, record: &Value, system: &System, ctx: &mut Context<'_, Hosted>) {
        if system.reader.as_ref().is_none_or(|reader| reader.kind != record.kind()) {
            return;
        }

        for node in (0..system.nodes.len() as u32).map(NodeId) {
            let writes = &mut self.0.entry(node).or_default().writes;
            if writes.is_empty() {
                let why = format!("the closure that reads the writes of {node} has not returned");
                Duty::Keep.owe(node, ctx.elapsed(), why, ctx);
            }
            writes.push((record.clone(), ctx.elapsed()));
        }
    }

    /// Returns the nodes that are to be read now, each with the writes to look for.
    pub(crate) fn begin_round(&mut self) -> Vec<(NodeId, Vec<Value>)> {
        let mut round = Vec::new();
        for (node, unseen) in &mut self.0 {
            if !unseen.writes.is_empty() && !std::mem::replace(&mut unseen.is_being_read, true) {
                round.push((*node, unseen.writes.iter().map(|(write, _)| write.clone()).collect()));
            }
        }
        round
    }

    /// `result` is about the writes of [`begin_round`](Self::begin_round). More may have come since.
    pub(crate) fn end_reading(
        &mut self,
        node: NodeId,
        result: Result<Vec<bool>, String>,
        ctx: &mut Context<'_, Hosted>,
    ) {
        let unseen = self.0.get_mut(&node).expect("it was being read");
        unseen.is_being_read = false;

        let why = match result {
            Ok(found) => {
                if found.contains(&true) {
                    mark_as_checked();
                }
                let missed = found.iter().filter(|is_found| !**is_found).count();
                let mut found = found.into_iter();
                unseen.writes.retain(|_| found.next() != Some(true));
                describe(node, &unseen.writes[..missed])
            }
            Err(error) => format!("the writes of {node} cannot be read: {error}"),
        };

        match unseen.writes.first() {
            Some((_, since)) => Duty::Keep.owe(node, *since, why, ctx),
            None => Duty::Keep.fulfil(node, ctx),
        }
    }
}

fn mark_as_checked() {
    for invariant in System::current().invariants.iter().filter(|it| it.mode == Mode::ReadBack) {
        invariant.is_reached.store(true, Relaxed);
    }
}

fn describe(node: NodeId, missed: &[(Value, Time)]) -> String {
    if missed.is_empty() {
        return format!("the closure that reads the writes of {node} has not returned");
    }

    let mut quotes = Vec::new();
    for (write, at) in missed.iter().take(QUOTED) {
        quotes.push(format!("{write:?} of {:.4} s", at.as_millis_f64() / 1e3));
    }
    let more = if missed.len() > QUOTED { ", …" } else { "" };
    format!("{node} lacks {} of the acknowledged writes: {}{more}", missed.len(), quotes.join(", "))
}
