//! Checkers of the key–value store: linearizability, validity and termination.

use std::fmt::Debug;

use sim_core::checker::{Checker, End, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::{ClientId, Incarnation, NodeId, OpId};
use sim_core::linearizability::{
    CallOutcome, CasOp, CasResult, Counterexample, KeyValue, Operation, Verdict, check,
};
use sim_core::map::{SortedMap, SortedSet};
use sim_core::packed::{Pack, Packer, Packing, Unpacker};
use sim_core::problem::Problem;
use sim_core::session::{self, Moment};
use sim_core::time::{Duration, Time};

use super::super::operation::PerOp;
use super::{Indication, Kv, Request, Response, Value, segments};

/// How many states the search of one key may visit. A run of thousands of operations takes some
/// thousands; only many writes that nobody answered take more.
const BUDGET: usize = 100_000;

/// The least number of operations of a key that are checked together in a long history.
const SEGMENT: usize = 256;

/// In a history of more operations, a broken session guarantee is sought only among so many near the violation:
/// that search takes cubic time.
const LONG: usize = 4_000;
const NEAR: usize = 300;

/// How many operations before the one that fits nowhere a witness names.
const SHOWN: usize = 4;

/// What is called, and under which key.
pub(in crate::problem) type Call = (u32, CasOp<Option<Value>>);

/// A problem whose operations read and write keys, as far as linearizability is concerned.
pub(in crate::problem) trait Accesses: Problem {
    /// An answer to an operation.
    type Heard: Clone + Debug + Send;
    /// How old operations are packed.
    const PACKING: Option<Packing<Option<AskedOf<Self>>>> = None;
    /// The answer that an indication gives to the operation that it answers, if it is one.
    fn heard(indication: &Self::Indication) -> Option<Self::Heard>;
    /// What an operation calls.
    fn call(op: OpId, request: &Self::Request) -> Call;
    /// What it found.
    fn result(heard: &Self::Heard) -> CasResult<Option<Value>>;
    /// Whether the answer says that it may be outdated.
    fn is_dated(_: &Self::Indication) -> bool {
        false
    }
    /// The key and the value that the store deleted by itself, if an indication says so.
    fn deleted(_: &Self::Indication) -> Option<(u32, Value)> {
        None
    }
}

impl Accesses for Kv {
    type Heard = Response;
    const PACKING: Option<Packing<Option<AskedOf<Self>>>> = Some(Packing::OF_FIELDS);

    fn heard(indication: &Indication) -> Option<Response> {
        match indication {
            Indication::Answered(response) | Indication::AnsweredWithin { response, .. } => {
                Some(*response)
            }
            Indication::Redirect { .. } | Indication::Expired { .. } => None,
        }
    }

    fn is_dated(indication: &Indication) -> bool {
        matches!(indication, Indication::AnsweredWithin { .. })
    }

    fn deleted(indication: &Indication) -> Option<(u32, Value)> {
        match indication {
            Indication::Expired { key, value, .. } => Some((*key, *value)),
            _ => None,
        }
    }

    fn call(op: OpId, request: &Request) -> Call {
        let own = Some(Value(op));
        let call = match *request {
            Request::Get { .. } => CasOp::Read,
            Request::Put { .. } => CasOp::Write(own),
            Request::CompareAndSet { expected, .. } => CasOp::CompareAndSwap { expected, new: own },
        };
        (request.key(), call)
    }

    fn result(heard: &Response) -> CasResult<Option<Value>> {
        match *heard {
            Response::Value(value) => CasResult::Value(value),
            Response::Written => CasResult::Written,
            Response::Swapped(swapped) => CasResult::Swapped(swapped),
        }
    }
}

/// What became of an operation that asked for `Q` and was answered `H`.
#[derive(Clone, Debug)]
pub(in crate::problem) struct Asked<Q, H> {
    request: Q,
    at: Time,
    /// Whether any node heard of it: else it cannot take effect.
    reached: bool,
    /// Nobody waits for the answer any more.
    abandoned: bool,
    answer: Option<Answered<H>>,
}

impl Pack for Asked<Request, Response> {
    fn pack(&self, out: &mut Packer) {
        (self.at, (self.reached, self.abandoned)).pack(out);
        let answer = self.answer.as_ref();
        answer.map(|it| (it.at.since(self.at), it.by)).pack(out);
        self.request.pack(out);
        answer.into_iter().for_each(|it| it.response.pack(out));
    }

    fn unpack(from: &mut Unpacker) -> Self {
        let (at, (reached, abandoned)): (Time, _) = from.value();
        let (answer, request): (Option<(Duration, _)>, _) = from.value();
        let answer =
            answer.map(|(after, by)| Answered { at: at + after, by, response: from.value() });
        Self { request, at, reached, abandoned, answer }
    }
}

/// How an operation was answered.
#[derive(Clone, Debug)]
struct Answered<H> {
    at: Time,
    /// By which node, in which life.
    by: (NodeId, Incarnation),
    response: H,
}

/// What became of an operation of `Pr`.
type AskedOf<Pr> = Asked<<Pr as Problem>::Request, <Pr as Accesses>::Heard>;

/// Checks linearizability, when the run is over.
///
/// What was not answered may take effect at any time after its request, or never. Of several
/// answers to one operation, the client believes the first. What the store deletes by itself, it deletes
/// when the first node says so.
pub(in crate::problem) struct Linearizability<Pr: Accesses> {
    asked: PerOp<AskedOf<Pr>>,
    deletions: Deletions,
    /// Whether answers count that say themselves that they may be outdated.
    has_dated: bool,
    undecided: bool,
}

impl<Pr: Accesses> Default for Linearizability<Pr> {
    fn default() -> Self {
        let (asked, deletions) = (PerOp::default(), Deletions::default());
        Self { asked, deletions, has_dated: true, undecided: false }
    }
}

impl<Pr: Accesses> Linearizability<Pr> {
    /// Leaves out answers that say themselves that they may be outdated.
    pub(in crate::problem) fn of_fresh_answers() -> Self {
        Self { has_dated: false, ..Self::default() }
    }
}

impl<Pr: Accesses> Checker<Pr::Request, Pr::Indication> for Linearizability<Pr> {
    fn observe(&mut self, entry: &Entry<Pr::Request, Pr::Indication>) -> Option<Witness> {
        match &entry.event {
            Event::Requested { op, request, reached } => {
                let new = || {
                    let (request, abandoned, answer) = (request.clone(), false, None);
                    Asked { request, at: entry.at, reached: false, abandoned, answer }
                };
                self.asked.slot_with(*op, Pr::PACKING).get_or_insert_with(new).reached |= reached;
            }
            Event::Abandoned { op } => {
                self.asked
                    .slot_with(*op, Pr::PACKING)
                    .iter_mut()
                    .for_each(|asked| asked.abandoned = true);
            }
            Event::Indicated { answers: Some(op), indication } => {
                if let Some(heard) = Pr::heard(indication)
                    && (self.has_dated || !Pr::is_dated(indication))
                    && let Some(asked) = self.asked.slot_with(*op, Pr::PACKING)
                    && !asked.abandoned
                {
                    let by = (entry.node, entry.incarnation);
                    asked.answer.get_or_insert(Answered { at: entry.at, by, response: heard });
                }
            }
            Event::Indicated { answers: None, indication } => {
                if let Some((key, value)) = Pr::deleted(indication) {
                    self.deletions.note(key, value, entry.at);
                }
            }
            Event::Booted | Event::Crashed | Event::Corrupted => {}
        }
        None
    }

    fn conclude(&mut self, _: &End) -> Option<Witness> {
        let of_clients = || {
            let clients = self.asked.by_client();
            clients.map(|own| own.map(|(op, asked)| operation::<Pr>(op, &asked))).collect()
        };
        if self.asked.is_packed()
            && self.deletions.values.is_empty()
            && segments::are_linearizable(of_clients, SEGMENT, BUDGET)
        {
            return None;
        }
        let all: Vec<(OpId, &AskedOf<Pr>)> = self.asked.iter().collect();
        let asked = || all.iter().map(|(op, asked)| operation::<Pr>(*op, asked));
        let mut history: Vec<_> = asked().collect();
        history.iter_mut().for_each(|operation| self.deletions.name(operation));
        history.extend(self.deletions.operations());
        let model = KeyValue::<u32, Value>::default();
        let mut verdict = check(&model, &history, BUDGET);
        // An operation that was answered late may have found an earlier deletion than the one that it is given.
        if matches!(verdict, Verdict::Violation(_)) && !self.deletions.values.is_empty() {
            let unnamed = self
                .deletions
                .operations()
                .map(|it| Operation { call: (it.call.0, CasOp::Write(None)), ..it });
            verdict = check(&model, &asked().chain(unnamed).collect::<Vec<_>>(), BUDGET);
        }
        match verdict {
            Verdict::Linearizable => None,
            Verdict::Inconclusive => {
                self.undecided = true;
                None
            }
            Verdict::Violation(Counterexample { key: (key, ()), prefix, misfit }) => {
                let told = |place: &usize| match all.get(*place) {
                    Some((op, asked)) => told(*op, asked),
                    None => "the deletion of an expired key".to_owned(),
                };
                let last: Vec<_> = prefix.iter().rev().take(SHOWN).rev().map(told).collect();
                let near = (all.len() > LONG).then(|| near::<Pr>(&all, key, misfit));
                let broken = broken_session::<Pr>(near.as_ref().unwrap_or(&all))
                    .map(|broken| format!("; {broken}"));
                Some(format!(
                    "k{key}: {} fits in no order; the {} operations before it have one, which \
                     ends: {}{}",
                    told(&misfit),
                    prefix.len(),
                    last.join(", "),
                    broken.unwrap_or_default()
                ))
            }
        }
    }

    fn is_undecided(&self) -> bool {
        self.undecided
    }
}

/// An operation with its times, short.
fn told<Q: Debug, H: Debug>(op: OpId, asked: &Asked<Q, H>) -> String {
    let Asked { request, at, answer, .. } = asked;
    let outcome = match answer {
        Some(Answered { at, response, .. }) => format!("{response:?} at {at} s"),
        None => "not answered".to_owned(),
    };
    format!("{op} {request:?} (asked at {at} s, {outcome})")
}

/// The last operations on a key up to the one at `misfit`, without reads of what was written before them.
fn near<'a, Pr: Accesses>(
    all: &[(OpId, &'a AskedOf<Pr>)],
    key: u32,
    misfit: usize,
) -> Vec<(OpId, &'a AskedOf<Pr>)> {
    let until = all.get(misfit).map_or(Time::ZERO, |(_, asked)| asked.at);
    let is_before = |(op, asked): &(OpId, &AskedOf<Pr>)| {
        Pr::call(*op, &asked.request).0 == key && asked.at <= until
    };
    let mut near: Vec<_> = all.iter().copied().filter(is_before).collect();
    near.sort_by_key(|(_, asked)| asked.at);
    near.drain(..near.len().saturating_sub(NEAR));
    let kept: SortedSet<OpId> = near.iter().map(|(op, _)| *op).collect();
    near.retain(|(_, asked)| match asked.answer.as_ref().map(|it| Pr::result(&it.response)) {
        Some(CasResult::Value(Some(Value(writer)))) => kept.contains(&writer),
        _ => true,
    });
    near
}

/// The session guarantee that the history breaks, if it breaks one: what is not linearizable may
/// be plain to a single client, or show only to two of them together.
fn broken_session<Pr: Accesses>(all: &[(OpId, &AskedOf<Pr>)]) -> Option<Witness> {
    let moment = |at| Moment { at, turn: 0 };
    let operation = |(op, asked): &(OpId, &AskedOf<Pr>)| {
        let heard = asked.answer.as_ref().map(|answer| (answer, Pr::result(&answer.response)));
        let (key, call) = Pr::call(*op, &asked.request);
        let write = match (call, &heard) {
            (CasOp::Read, _) => None,
            // It changed nothing, and tells only that something else was there.
            (_, Some((_, CasResult::Swapped(false)))) => return None,
            _ => Some(Value(*op)),
        };
        let answer = heard.map(|(Answered { at, by, .. }, result)| session::Response {
            at: moment(*at),
            place: *by,
            value: match result {
                CasResult::Value(value) => value,
                CasResult::Written | CasResult::Swapped(_) => None,
            },
            version: None,
        });
        let invoked = moment(asked.at);
        Some(session::Operation { session: op.client, key, write, invoked, answer })
    };
    let history: Vec<_> = all.iter().filter_map(operation).collect();
    let findings = session::check(&history);
    let first = findings.violations.first()?;
    Some(format!("{}: {}", first.guarantee, first.witness(&history)))
}

/// An operation as the checker of linearizability knows it.
fn operation<Pr: Accesses>(
    op: OpId,
    asked: &AskedOf<Pr>,
) -> Operation<Call, CasResult<Option<Value>>> {
    let outcome = match &asked.answer {
        Some(Answered { at, response, .. }) => {
            CallOutcome::Ok { at: *at, result: Pr::result(response) }
        }
        None if asked.reached => CallOutcome::Unknown,
        None => CallOutcome::Failed,
    };
    Operation { invoked: asked.at, call: Pr::call(op, &asked.request), outcome }
}

/// What the store deleted by itself.
///
/// A deletion writes a value that no operation has, and who found nothing found the last one before its
/// answer. So every value is written once, as where nothing is deleted, and the check stays quick.
#[derive(Default)]
struct Deletions {
    known: SortedSet<(u32, Value)>,
    /// By key and time.
    values: SortedMap<(u32, Time), Value>,
}

impl Deletions {
    /// A node says that it deleted a value; the first one counts.
    fn note(&mut self, key: u32, value: Value, at: Time) {
        if self.known.insert((key, value)) {
            let op = OpId { client: ClientId(u32::MAX), sequence: self.values.len() as u32 };
            self.values.insert((key, at), Value(op));
        }
    }

    /// The deletions as operations.
    fn operations(&self) -> impl Iterator<Item = Operation<Call, CasResult<Option<Value>>>> + '_ {
        self.values.iter().map(|(&(key, at), value)| Operation {
            invoked: at,
            call: (key, CasOp::Write(Some(*value))),
            outcome: CallOutcome::Ok { at, result: CasResult::Written },
        })
    }

    /// Names the deletion where an operation found nothing.
    fn name(&self, operation: &mut Operation<Call, CasResult<Option<Value>>>) {
        let CallOutcome::Ok { at, result } = &mut operation.outcome else { return };
        let key = operation.call.0;
        let last = self.values.range((key, Time::ZERO)..=(key, *at)).next_back();
        let Some((_, last)) = last else { return };
        match (&mut operation.call.1, result) {
            (CasOp::Read, CasResult::Value(found @ None)) => *found = Some(*last),
            (CasOp::CompareAndSwap { expected: found @ None, .. }, CasResult::Swapped(true)) => {
                *found = Some(*last);
            }
            _ => {}
        }
    }
}

/// Checks [`super::TIME_TO_LIVE`]: a client counts from when it asked for what was answered.
#[derive(Default)]
pub(super) struct TimeToLive {
    asked: PerOp<Time>,
    /// By client: the last request of those that were answered.
    renewed: SortedMap<ClientId, (Time, OpId)>,
    expired: SortedSet<Value>,
}

impl Checker<Request, Indication> for TimeToLive {
    fn observe(&mut self, entry: &Entry<Request, Indication>) -> Option<Witness> {
        match entry.event {
            Event::Requested { op, .. } => {
                self.asked.slot(op).get_or_insert(entry.at);
            }
            Event::Indicated { answers: Some(op), indication: Indication::Answered(_) } => {
                let asked = *self.asked.get(op)?;
                let last = self.renewed.entry(op.client).or_insert((asked, op));
                *last = (asked, op).max(*last);
            }
            Event::Indicated { indication: Indication::Expired { key, value, ttl }, .. } => {
                // Of several nodes the first counts: others may be late.
                let is_first = self.expired.insert(value);
                let (asked, op) = *self.renewed.get(&value.0.client)?;
                let client = value.0.client;
                return (is_first && entry.at.since(asked) < ttl).then(|| {
                    format!(
                        "{} deleted k{key}, which {client} wrote, at {} s, but {client} had asked for {op} \
                         at {asked} s and was answered; its time to live is {ttl}",
                        entry.node, entry.at
                    )
                });
            }
            _ => {}
        }
        None
    }
}

/// Checks [`super::VALIDITY`].
#[derive(Default)]
pub(super) struct Validity {
    requested: PerOp<Request>,
}

impl Checker<Request, Indication> for Validity {
    fn observe(&mut self, entry: &Entry<Request, Indication>) -> Option<Witness> {
        let (op, response) = match entry.event {
            Event::Requested { op, request, .. } => {
                self.requested.slot(op).get_or_insert(request);
                return None;
            }
            Event::Indicated {
                answers: Some(op),
                indication:
                    Indication::Answered(response) | Indication::AnsweredWithin { response, .. },
            } => (op, response),
            _ => return None,
        };
        let answer = |what: &str| format!("{} answered {op} at {} s: {what}", entry.node, entry.at);
        let Some(request) = self.requested.get(op).copied() else {
            return Some(answer("no client had requested it"));
        };
        match (request, response) {
            (Request::Get { .. }, Response::Value(None))
            | (Request::Put { .. }, Response::Written)
            | (Request::CompareAndSet { .. }, Response::Swapped(_)) => None,
            (Request::Get { key }, Response::Value(Some(value))) => {
                match self.requested.get(value.0) {
                    Some(
                        Request::Put { key: there } | Request::CompareAndSet { key: there, .. },
                    ) if *there == key => None,
                    Some(other) => Some(answer(&format!(
                        "k{key} read {value:?}, but that operation was {other:?}"
                    ))),
                    None => Some(answer(&format!("k{key} read {value:?}, which no client wrote"))),
                }
            }
            _ => Some(answer(&format!("the request was {request:?}, but the answer {response:?}"))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::super::bench::{Bench, Found, end};
    use super::super::{FRESH_LINEARIZABILITY, LINEARIZABILITY, TIME_TO_LIVE, VALIDITY};
    use super::*;

    const fn op(client: u32, sequence: u32) -> OpId {
        OpId { client: ClientId(client), sequence }
    }

    const A: OpId = op(0, 0);
    const B: OpId = op(1, 0);
    const C: OpId = op(2, 0);
    const GET: Request = Request::Get { key: 7 };
    const PUT: Request = Request::Put { key: 7 };

    fn asks(op: OpId, request: Request) -> Event<Request, Indication> {
        Event::Requested { op, request, reached: true }
    }

    fn hears(op: OpId, response: Response) -> Event<Request, Indication> {
        Event::Indicated { answers: Some(op), indication: Indication::Answered(response) }
    }

    fn reads(op: OpId, value: Option<OpId>) -> Event<Request, Indication> {
        hears(op, Response::Value(value.map(Value)))
    }

    /// What the checkers of safety say of a history, an event each second, and whether one of them
    /// is undecided.
    fn check(history: &[Event<Request, Indication>]) -> (Found, bool) {
        let mut bench = Bench::<Kv>::after(history.iter().cloned().map(|event| (0, 0, event)));
        let mut found = bench.conclude(&end(history.len() as u64, None, &[]));
        // It says the same where no answer may be old.
        found.retain(|(name, _)| *name != FRESH_LINEARIZABILITY);
        (found, bench.is_undecided())
    }

    #[test]
    fn a_history_with_overlaps_retries_and_an_unanswered_write_is_accepted() {
        let unheard = op(3, 0);
        let history = [
            asks(A, PUT),
            asks(unheard, PUT),
            asks(B, GET),
            asks(A, PUT),
            reads(B, Some(A)),
            hears(A, Response::Written),
            hears(A, Response::Written),
            asks(C, GET),
            reads(C, Some(unheard)),
        ];
        assert_eq!(check(&history), (vec![], false));
    }

    #[test]
    fn an_old_value_that_returns_is_found_in_a_long_history() {
        let mut history = vec![asks(A, PUT), hears(A, Response::Written)];
        for sequence in (1..36_000).step_by(2) {
            let (put, get) = (op(0, sequence), op(0, sequence + 1));
            history.extend([asks(put, PUT), hears(put, Response::Written)]);
            history.extend([asks(get, GET), reads(get, Some(put))]);
        }
        assert_eq!(check(&history), (vec![], false));
        history.extend([asks(B, GET), reads(B, Some(A))]);
        let (found, _) = check(&history);
        assert_eq!(found.iter().map(|(name, _)| *name).collect::<Vec<_>>(), [LINEARIZABILITY]);
        assert!(found[0].1.contains("c0.0"), "{found:?}");
    }

    fn expires(value: OpId, millis: u64) -> Event<Request, Indication> {
        let (value, ttl) = (Value(value), Duration::from_millis(millis));
        Event::Indicated { answers: None, indication: Indication::Expired { key: 7, value, ttl } }
    }

    #[test]
    fn after_a_deletion_nothing_is_read_and_the_deletion_must_have_been_due() {
        let history = [
            asks(A, PUT),
            hears(A, Response::Written),
            expires(A, 2_000),
            expires(A, 2_000),
            asks(B, GET),
            reads(B, None),
        ];
        assert_eq!(check(&history), (vec![], false));
        let stale = [&history[..], &[asks(C, GET), reads(C, Some(A))]].concat();
        assert_eq!(check(&stale).0[0].0, LINEARIZABILITY);
        let mut early = history.clone();
        early[2] = expires(A, 2_001);
        let (name, witness) = check(&early).0.swap_remove(0);
        assert_eq!(name, TIME_TO_LIVE);
        assert!(witness.contains("c0 had asked for c0.0 at 0 s and was answered"), "{witness}");
    }

    #[test]
    fn a_read_of_what_was_overwritten_is_not_linearizable_and_the_witness_says_why() {
        let history = [
            asks(A, PUT),
            hears(A, Response::Written),
            asks(B, PUT),
            hears(B, Response::Written),
            asks(C, GET),
            reads(C, Some(A)),
        ];
        let witness = "k7: c2.0 get k7 (asked at 4 s, read c0.0 at 5 s) fits in no order; \
                       the 2 operations before it have one, which ends: c0.0 put k7 (asked at 0 s, \
                       written at 1 s), c1.0 put k7 (asked at 2 s, written at 3 s)";
        assert_eq!(check(&history).0, [(LINEARIZABILITY, witness.to_owned())]);
    }

    #[test]
    fn the_witness_names_the_session_guarantee_that_a_client_saw_broken() {
        let (first, second) = (op(0, 0), op(0, 1));
        let history = [
            asks(first, PUT),
            hears(first, Response::Written),
            asks(second, GET),
            reads(second, None),
        ];
        let found = check(&history).0;
        let [(LINEARIZABILITY, witness)] = &found[..] else { panic!("{found:?}") };
        let expected = "; read_your_writes: c0 wrote c0.0 to 7 at (n0, 0) from 0 s to \
                        1 s; then c0 found nothing at 7 at (n0, 0) from 2 s \
                        to 3 s, which is older";
        assert!(witness.ends_with(expected), "{witness}");
    }

    #[test]
    fn a_set_that_finds_what_was_not_there_and_one_done_twice_are_not_linearizable() {
        let set =
            |expected: OpId| Request::CompareAndSet { key: 7, expected: Some(Value(expected)) };
        let found = |history: &[_]| {
            let found = check(history).0;
            found.into_iter().map(|(name, _)| name).collect::<Vec<_>>()
        };
        let first = [asks(A, PUT), hears(A, Response::Written), asks(B, set(A))];
        let then = |rest: &[Event<Request, Indication>]| [&first[..], rest].concat();
        assert_eq!(found(&then(&[hears(B, Response::Swapped(true))])), [] as [&str; 0]);
        assert_eq!(found(&then(&[hears(B, Response::Swapped(false))])), [LINEARIZABILITY]);
        let twice = [hears(B, Response::Swapped(true)), asks(C, set(A))];
        assert_eq!(
            found(&then(&[&twice[..], &[hears(C, Response::Swapped(true))]].concat())),
            [LINEARIZABILITY]
        );
    }

    #[test]
    fn what_reached_nobody_took_no_effect() {
        let lost = Event::Requested { op: A, request: PUT, reached: false };
        let history = [lost, asks(B, GET), reads(B, Some(A))];
        let found = check(&history).0;
        assert_eq!(found.first().map(|(name, _)| *name), Some(LINEARIZABILITY), "{found:?}");
    }

    #[test]
    fn an_answer_after_the_client_went_away_is_nobodys() {
        let history = [asks(A, GET), Event::Abandoned { op: A }, asks(B, PUT), reads(A, Some(B))];
        assert_eq!(check(&history), (vec![], false));
        let stale = [
            asks(B, PUT),
            hears(B, Response::Written),
            asks(A, GET),
            Event::Abandoned { op: A },
            reads(A, None),
        ];
        assert_eq!(check(&stale), (vec![], false));
    }

    #[test]
    fn a_read_of_what_was_never_written_there_is_not_valid() {
        let elsewhere = [asks(A, Request::Put { key: 1 }), asks(C, GET), reads(C, Some(A))];
        let nowhere = [asks(C, GET), reads(C, Some(A))];
        let of_a_read = [asks(A, GET), asks(C, GET), reads(C, Some(A))];
        let unasked = [reads(C, None)];
        let mistold = [asks(A, PUT), hears(A, Response::Swapped(true))];
        for history in [&elsewhere[..], &nowhere, &of_a_read, &unasked, &mistold] {
            let found = check(history).0;
            assert!(found.iter().any(|(name, _)| *name == VALIDITY), "{found:?}");
        }
    }

    #[test]
    fn a_history_that_is_too_hard_is_left_undecided() {
        // Forty writes that overlap and that nobody answered: which of them took effect?
        let set = Request::CompareAndSet { key: 7, expected: None };
        let mut history: Vec<_> = (0..40).map(|client| asks(op(client, 0), PUT)).collect();
        history.push(asks(op(40, 0), set));
        history.push(asks(op(41, 0), GET));
        history.push(reads(op(41, 0), None));
        history.push(hears(op(40, 0), Response::Swapped(false)));
        history.push(asks(op(42, 0), GET));
        history.push(reads(op(42, 0), None));
        let (found, undecided) = check(&history);
        assert!(found.is_empty() && undecided, "{found:?}");
    }
}
