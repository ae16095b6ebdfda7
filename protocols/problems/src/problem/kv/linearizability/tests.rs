//! A checker that forgets gives the verdict of one that does not.

use sampling::{sample, size};
use sim_core::rng::{ChaCha, Random as _, Stream, Streams};
use sim_core::time::Duration;

use super::super::super::bench::end;
use super::*;

type History = Vec<Entry<Request, Indication>>;

const NEVER: Batch = Batch { requests: usize::MAX, segment: 1 };

/// What a random store does; each rate is "one in so many", and 0 is never.
#[derive(Clone, Copy, Debug, Default)]
struct Store {
    clients: u64,
    steps: u64,
    compare_and_sets: u64,
    deletions: u64,
    abandoned: u64,
    /// Of operations that see an older value.
    stale: u64,
}

/// A request, and its answer once it has taken effect.
type Pending = (OpId, Request, Option<Response>);

struct Generator {
    store: Store,
    random: ChaCha,
    /// All values of each key, in order.
    values: [Vec<Option<Value>>; 2],
    /// Abandoned requests, which may still take effect.
    orphans: Vec<Pending>,
}

impl Generator {
    fn one_in(&mut self, count: u64) -> bool {
        count > 0 && self.random.below(count) == 0
    }

    fn value(&mut self, key: u32, stale: u64) -> Option<Value> {
        let back = if self.one_in(stale) { 1 + self.random.below(4) as usize } else { 0 };
        let past = &self.values[key as usize];
        past[past.len().saturating_sub(1 + back)]
    }

    fn request(&mut self) -> Request {
        let key = self.random.below(2) as u32;
        if self.one_in(self.store.compare_and_sets) {
            Request::CompareAndSet { key, expected: self.value(key, 3) }
        } else if self.one_in(2) {
            Request::Put { key }
        } else {
            Request::Get { key }
        }
    }

    fn apply(&mut self, op: OpId, request: Request) -> Response {
        let value = self.value(request.key(), self.store.stale);
        let response = match request {
            Request::Get { .. } => Response::Value(value),
            Request::Put { .. } => Response::Written,
            Request::CompareAndSet { expected, .. } => Response::Swapped(expected == value),
        };
        if matches!(response, Response::Written | Response::Swapped(true)) {
            self.values[request.key() as usize].push(Some(Value(op)));
        }
        response
    }

    /// Advances the operation of one client.
    fn step(
        &mut self,
        next: OpId,
        own: &mut Option<Pending>,
    ) -> Option<Event<Request, Indication>> {
        let Some((op, request, response)) = own.take() else {
            let request = self.request();
            *own = Some((next, request, None));
            return Some(Event::Requested { op: next, request, reached: !self.one_in(20) });
        };
        if self.one_in(self.store.abandoned) {
            self.orphans.extend(response.is_none().then_some((op, request, None)));
            return Some(Event::Abandoned { op });
        }
        if let Some(response) = response {
            let indication = Indication::Answered(response);
            return Some(Event::Indicated { answers: Some(op), indication });
        }
        *own = Some((op, request, Some(self.apply(op, request))));
        Some(Event::Requested { op, request, reached: true })
    }

    /// A deletion, or an abandoned request that takes effect late.
    fn unasked(&mut self) -> Option<Event<Request, Indication>> {
        if self.one_in(self.store.deletions) {
            let (key, value) = (0, self.value(0, 0)?);
            self.values[0].push(None);
            let indication = Indication::Expired { key, value, ttl: Duration::ZERO };
            return Some(Event::Indicated { answers: None, indication });
        }
        if self.orphans.is_empty() || !self.one_in(40) {
            return None;
        }
        let (op, request, _) = self.orphans.remove(0);
        self.apply(op, request);
        Some(Event::Requested { op, request, reached: true })
    }
}

fn history(store: Store, seed: u64) -> History {
    let random = Streams::new(seed).chacha(Stream::Load, 0);
    let mut generator =
        Generator { store, random, values: [vec![None], vec![None]], orphans: Vec::new() };
    let mut clients = vec![(0, None); store.clients as usize];
    let (mut history, mut at) = (Vec::new(), Time::ZERO);
    for _ in 0..store.steps {
        // Some events share an instant, but two deletions never do.
        let unasked = generator.unasked();
        at = at + Duration::from_secs(u64::from(unasked.is_some() || !generator.one_in(5)));
        let client = generator.random.below(store.clients) as usize;
        let (sequence, own) = &mut clients[client];
        let event = unasked.or_else(|| {
            let next = OpId { client: ClientId(client as u32), sequence: *sequence };
            *sequence += u32::from(own.is_none());
            generator.step(next, own)
        });
        history.extend(event.map(|event| Entry { at, node: NodeId(0), incarnation: 0, event }));
    }
    history
}

/// The checker at the end of a history, and whether it found a violation.
fn checked(history: &History, batch: Batch) -> (Linearizability<Kv>, bool) {
    let mut checker = Linearizability::in_batches(batch);
    assert!(history.iter().all(|entry| checker.observe(entry).is_none()));
    let is_violated = checker.conclude(&end(0, None, &[])).is_some();
    (checker, is_violated)
}

#[test]
fn forgetting_changes_no_verdict() {
    let plain = Store { clients: 2, steps: 240, stale: 60, abandoned: 15, ..Store::default() };
    let stores = [
        plain,
        Store { clients: 7, ..plain },
        Store { compare_and_sets: 2, ..plain },
        Store { compare_and_sets: 1, clients: 3, ..plain },
        Store { compare_and_sets: 25, clients: 4, ..plain },
        Store { deletions: 40, ..plain },
        Store { deletions: 60, compare_and_sets: 3, ..plain },
    ];
    let seeds = size(60, SEEDS);
    for store in sample(3, stores) {
        let (mut violations, mut forgetful) = (0, 0);
        for seed in 0..seeds {
            let history = history(store, seed);
            let (whole, is_violated) = checked(&history, NEVER);
            let batch = Batch { requests: 1 + seed as usize % 20, segment: 1 + seed as usize % 3 };
            let (checker, is_found) = checked(&history, batch);
            if !whole.undecided {
                assert_eq!(
                    (is_found, checker.undecided),
                    (is_violated, false),
                    "{store:?}, {seed}"
                );
            }
            violations += u64::from(is_violated);
            forgetful += u64::from(checker.forgotten.values().sum::<usize>() >= 10);
        }
        let is_mixed = (seeds / 10..seeds * 9 / 10).contains(&violations);
        assert!(is_mixed && forgetful > seeds / 2, "{store:?}: {violations}, {forgetful}");
    }
}

const SEEDS: u64 = 500;

#[test]
fn memory_is_bounded_without_unknown_outcomes() {
    let plain = Store { clients: 40, steps: 60_000, ..Store::default() };
    for store in [plain, Store { clients: 3, compare_and_sets: 2, ..plain }] {
        let (checker, is_violated) =
            checked(&history(store, 0), Batch { requests: 400, segment: 16 });
        assert!(!is_violated && !checker.undecided, "{store:?}");
        let kept = checker.asked.iter().count();
        assert!(kept < 500, "{store:?}: {kept} of 20,000");
    }
}
