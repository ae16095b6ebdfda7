//! Checkers of the key–value store: validity and time to live.

use sim_core::checker::{Checker, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::{ClientId, OpId};
use sim_core::map::{SortedMap, SortedSet};
use sim_core::time::Time;

use super::super::operation::PerOp;
use super::{Indication, Request, Response, Value};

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
    use sim_core::time::Duration;

    use super::super::super::bench::{Bench, Found, end};
    use super::super::{FRESH_LINEARIZABILITY, Kv, LINEARIZABILITY, TIME_TO_LIVE, VALIDITY};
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

    /// Forty writes overlap. A compare-and-set finds one of them, and a later read finds nothing.
    fn forty_lost_writes(are_answered: bool) -> Vec<Event<Request, Indication>> {
        let set = Request::CompareAndSet { key: 7, expected: None };
        let mut history: Vec<_> = (0..40).map(|client| asks(op(client, 0), PUT)).collect();
        history.push(asks(op(40, 0), set));
        history.push(asks(op(41, 0), GET));
        history.push(reads(op(41, 0), None));
        history.push(hears(op(40, 0), Response::Swapped(false)));
        if are_answered {
            history.extend((0..40).map(|client| hears(op(client, 0), Response::Written)));
        }
        history.push(asks(op(42, 0), GET));
        history.push(reads(op(42, 0), None));
        history
    }

    #[test]
    fn unanswered_writes_hide_no_violation() {
        assert_eq!(check(&forty_lost_writes(false)).0[0].0, LINEARIZABILITY);
    }

    #[test]
    fn a_history_that_is_too_hard_is_left_undecided() {
        let (found, undecided) = check(&forty_lost_writes(true));
        assert!(found.is_empty() && undecided, "{found:?}");
    }
}
