//! Operations as checkers see them: requested, waiting, answered; and the check that all end.
//!
//! Checkers run at every entry of every history, so their memory is dense where it can be.

use std::marker::PhantomData;

use sim_core::checker::{Checker, End, Progress, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::{ClientId, NodeId, NodeSet, OpId};
use sim_core::map::SortedMap;
use sim_core::obligations::Obligations;
use sim_core::packed::{BLOCK, Pack, PackedVec, Packer, Packing, Unpacker};
use sim_core::problem::{Answer, Problem};
use sim_core::time::Time;

/// A memory of at most one thing per operation.
#[derive(Clone)]
pub(super) struct PerOp<T>(Vec<Slots<T>>);

/// At most one thing for each number from 0.
pub(super) type Slots<T> = PackedVec<Option<T>>;

impl<T: Clone> Default for PerOp<T> {
    fn default() -> Self {
        Self::empty()
    }
}

impl<T: Clone> PerOp<T> {
    /// Nothing is remembered.
    pub(super) const fn empty() -> Self {
        Self(Vec::new())
    }

    pub(super) fn get(&self, op: OpId) -> Option<&T> {
        self.0.get(op.client.0 as usize)?.get(op.sequence as usize)?.as_ref()
    }

    /// The same for a scan of old operations.
    #[inline(always)]
    pub(super) fn read(&mut self, op: OpId) -> Option<&T> {
        self.0.get_mut(op.client.0 as usize)?.read(op.sequence as usize)?.as_ref()
    }

    #[inline(always)]
    pub(super) fn slot(&mut self, op: OpId) -> &mut Option<T>
    where
        T: Pack,
    {
        self.slot_with(op, Some(Packing::OF_FIELDS))
    }

    /// The same for things that may have no packing.
    #[inline(always)]
    pub(super) fn slot_with(
        &mut self,
        op: OpId,
        packing: Option<Packing<Option<T>>>,
    ) -> &mut Option<T> {
        slot_with(place(&mut self.0, op.client.0 as usize), op.sequence as usize, packing)
    }

    /// All that is remembered, by client and sequence number.
    pub(super) fn iter(&self) -> impl Iterator<Item = (OpId, &T)> {
        self.0.iter().zip(0..).flat_map(|(ops, client)| {
            let op = move |sequence| OpId { client: ClientId(client), sequence };
            (0..ops.len()).filter_map(move |at| Some((op(at as u32), ops[at].as_ref()?)))
        })
    }

    pub(super) fn forget_all(&mut self) {
        self.0.iter_mut().for_each(PackedVec::clear);
    }
}

/// The place `at` of a vector that grows to have it.
#[inline(always)]
pub fn place<T: Clone + Default>(places: &mut Vec<T>, at: usize) -> &mut T {
    if at < places.len() { &mut places[at] } else { grow(places, at) }
}

/// The same where an empty place means nothing, so that many are made at once.
#[inline(always)]
pub(super) fn slot<T: Clone + Pack>(slots: &mut Slots<T>, at: usize) -> &mut Option<T> {
    slot_with(slots, at, Some(Packing::OF_FIELDS))
}

#[inline(always)]
fn slot_with<T: Clone>(
    slots: &mut Slots<T>,
    at: usize,
    packing: Option<Packing<Option<T>>>,
) -> &mut Option<T> {
    slots.get_or_grow(at, move |slots| {
        let len = (at + 1).next_power_of_two().min((at + 1).next_multiple_of(BLOCK));
        slots.grow(len.max(4), || None, packing);
    })
}

#[cold]
#[inline(never)]
fn grow<T: Default>(places: &mut Vec<T>, at: usize) -> &mut T {
    while places.len() < at {
        places.push(T::default());
    }
    places.push_mut(T::default())
}

/// A finding, made out of line: its words would slow down every check that finds nothing.
#[cold]
#[inline(never)]
pub fn rarely<T>(finding: impl FnOnce() -> T) -> T {
    finding()
}

/// How often each operation waits for an answer at each node: an answer may be told again to whoever
/// asks again.
#[derive(Default)]
pub(super) struct Waiting(SortedMap<(NodeId, OpId), u32>);

impl Waiting {
    /// A request reached its node, or did not.
    pub(super) fn ask(&mut self, node: NodeId, op: OpId, reached: bool) {
        *self.0.entry((node, op)).or_default() += u32::from(reached);
    }

    /// Takes the request that is answered here off those that wait; says whether there was one.
    pub(super) fn answer(&mut self, node: NodeId, answers: Option<OpId>) -> bool {
        let open = answers.and_then(|op| self.0.get_mut(&(node, op)));
        open.filter(|count| **count > 0).map(|count| *count -= 1).is_some()
    }
}

/// The operation that nobody waits for any more after this entry.
fn settled<Pr: Problem>(entry: &Entry<Pr::Request, Pr::Indication>) -> Option<OpId> {
    match &entry.event {
        Event::Abandoned { op } => Some(*op),
        Event::Indicated { answers, indication } => {
            answers.filter(|_| !matches!(Pr::answer(indication), Answer::Elsewhere(_)))
        }
        _ => None,
    }
}

/// Checks termination: that every operation of a problem is answered.
#[derive(Default)]
pub(super) struct Termination<Pr> {
    asked: PerOp<Asked>,
    pending: u64,
    progress: Progress,
    problem: PhantomData<Pr>,
}

#[derive(Clone, Copy, Debug)]
struct Asked {
    first: Time,
    /// Whom the client asked last: nothing is due from a node that is down, cut off or corrupt.
    last_node: NodeId,
    answered: bool,
}

/// Of an old operation that was answered nothing else is kept.
impl Pack for Asked {
    fn pack(&self, out: &mut Packer) {
        (!self.answered).then_some((self.first, self.last_node)).pack(out);
    }

    fn unpack(from: &mut Unpacker) -> Self {
        let open: Option<(Time, NodeId)> = from.value();
        let (first, last_node) = open.unwrap_or((Time::ZERO, NodeId(0)));
        Self { first, last_node, answered: open.is_none() }
    }
}

impl<Pr: Problem> Checker<Pr::Request, Pr::Indication> for Termination<Pr> {
    #[inline(always)]
    fn observe(&mut self, entry: &Entry<Pr::Request, Pr::Indication>) -> Option<Witness> {
        if let Event::Requested { op, .. } = entry.event {
            let asked = self.asked.slot(op);
            self.pending += u64::from(asked.is_none());
            let new = Asked { first: entry.at, last_node: entry.node, answered: false };
            asked.get_or_insert(new).last_node = entry.node;
        } else if let Some(asked) = settled::<Pr>(entry)
            .and_then(|op| self.asked.slot(op).as_mut())
            .filter(|asked| !asked.answered)
        {
            asked.answered = true;
            self.pending -= 1;
            if !matches!(entry.event, Event::Abandoned { .. }) {
                self.progress.answered(asked.first, entry.at);
            }
        }
        None
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        obligations.answers();
        true
    }

    /// Judges a written history, of which no kernel knows the clients.
    fn conclude(&mut self, end: &End) -> Option<Witness> {
        let mut overdue = 0_u64;
        let mut oldest: Option<(Time, OpId, NodeId)> = None;
        for (op, asked) in self.asked.iter() {
            if asked.answered || !end.must_answer(asked.last_node) {
                continue;
            }
            if !self.progress.owes(asked.first, end) {
                continue;
            }
            overdue += 1;
            let this = (asked.first, op, asked.last_node);
            oldest = Some(oldest.map_or(this, |oldest| oldest.min(this)));
        }
        let (first, op, node) = oldest?;
        Some(format!(
            "{op}, first requested at {first} s and last at {node}, was not acknowledged by \
             {} s (operations overdue: {overdue})",
            end.at
        ))
    }

    fn is_settled(&self, _: &NodeSet) -> bool {
        self.pending == 0
    }
}

/// The requests of given operations where a key has one writer: the first client that `writes` it.
pub(super) fn of_single_writers<P: sim_core::problem::Problem>(
    operations: &[(OpId, &sim_core::workload::GivenOperation)],
    writes: impl Fn(&P::Request) -> bool,
    advice: &str,
) -> Vec<sim_core::problem::Given<P::Request>> {
    let mut writers = SortedMap::new();
    let requests = operations.iter().map(|(op, operation)| {
        let (request, client) = (P::given(operation)?, op.client.0);
        match request.as_ref().filter(|it| writes(it)).map(|_| *writers.entry(operation.key).or_insert(client)) {
            Some(first) if first != client => {
                Err(format!("client {client} changes a key of client {first}, but each key has one writer: {advice}"))
            }
            _ => Ok(request),
        }
    });
    requests.collect()
}
