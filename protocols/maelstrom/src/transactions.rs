//! The problem of `txn-list-append` and `txn-rw-register`: transactions at a level of isolation.

use std::collections::BTreeSet;

use problems::problem::service::Load;
use serde_json::{Value, json};
use sim_core::checker::{Checker, Class, End, Property, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::{ClientId, Cluster, OpId};
use sim_core::linearizability::CallOutcome;
use sim_core::map::{SortedMap, SortedSet};
use sim_core::meaning::About;
use sim_core::order::Order as _;
use sim_core::problem::{Answer, Client, Problem, Promise};
use sim_core::rng::{ChaCha, Random as _};
use sim_core::transactions::{Isolation, Step, Transaction, check};
use sim_core::workload::{self, Rate};

use crate::config::Kind;
use crate::numbers::number;
use crate::replies::{Answered, TERMINATION};
use crate::workload::{Workload, is_definite, is_ok};

/// The most steps of a transaction, and the keys that are in use at a time.
const FEW: u64 = 4;

/// After so many transactions a client gives up its oldest key, so that lists stay short.
const FOR_A_KEY: u32 = 16;

/// The most states of the search for an order.
const BUDGET: usize = 1_000_000;

const LEVELS: [Isolation; 5] = [
    Isolation::ReadCommitted,
    Isolation::SnapshotIsolation,
    Isolation::Serializable,
    Isolation::StrictSerializable,
    Isolation::ReadUncommitted,
];

/// Stands for a value that is no integer, and so was written by nobody.
const FOREIGN: i64 = -1;

/// Transactions over lists, or else over registers.
pub(crate) struct Transactions<const LISTS: bool>;

#[derive(Clone, Debug, Hash)]
pub(crate) enum Ending {
    Committed(Vec<Step>),
    Aborted,
}

impl<const LISTS: bool> Problem for Transactions<LISTS> {
    const NAME: &'static str = "transactions";
    const SUMMARY: &'static str = "transactions over several keys, at a level of isolation";
    const PROPERTIES: &'static [&'static str] = &[
        LEVELS[0].property(),
        LEVELS[1].property(),
        LEVELS[2].property(),
        LEVELS[3].property(),
        TERMINATION,
    ];
    const ABOUT: About = About { answers: "", metrics: &["unavailable_ms"], is_service: true };
    type Request = Vec<Step>;
    type Indication = Ending;
    type Load = Load;

    fn workload(cluster: Cluster) -> workload::Workload {
        workload::Workload::open(cluster.n, Rate::per_second(20))
    }

    fn client(_: &Load, _: Cluster, client: ClientId) -> Box<dyn Client<Self>> {
        Box::new(Next(OpId { client, sequence: 0 }))
    }

    /// A read of each key that was used, so that a lost write shows.
    fn last_requests(made: &mut dyn Iterator<Item = &Vec<Step>>) -> Vec<Option<Vec<Step>>> {
        let keys: SortedSet<u32> = made.flatten().map(Step::key).collect();
        keys.into_iter().map(|key| Some(vec![Step::Read(key, Vec::new())])).collect()
    }

    fn answer(ending: &Ending) -> Answer {
        if matches!(ending, Ending::Aborted) { Answer::Refused } else { Answer::Done }
    }

    fn properties(_: Cluster, promise: &Promise) -> Vec<Property<Vec<Step>, Ending>> {
        let [a, b, c, d, e] = LEVELS.map(|level| {
            let checker = Isolated { level, history: SortedMap::new(), is_undecided: false };
            (level.property(), Class::Safety, Box::new(checker) as Box<dyn Checker<_, _>>)
        });
        promise.checked_by([a, b, c, d, e, (TERMINATION, Class::Liveness, Box::new(Answered))])
    }
}

/// A client, by its next operation.
struct Next(OpId);

impl<const LISTS: bool> Client<Transactions<LISTS>> for Next {
    fn next(&mut self, rng: &mut ChaCha) -> Vec<Step> {
        let (op, last) = (self.0, rng.below(FEW));
        self.0.sequence += 1;
        let step = |at: u64| {
            let (key, value) =
                (op.sequence / FOR_A_KEY + rng.below(FEW) as u32, number(op) * 10 + at as i64);
            match rng.below(2) {
                0 => Step::Read(key, Vec::new()),
                _ if LISTS => Step::Append(key, value),
                _ => Step::Write(key, value),
            }
        };
        (0..=last).map(step).collect()
    }
}

impl<const LISTS: bool> Workload for Transactions<LISTS> {
    fn promise(_: Kind) -> Vec<&'static str> {
        vec![TERMINATION]
    }

    fn ask(_: Kind, _: OpId, steps: &Vec<Step>) -> Value {
        let step = |step: &Step| {
            let verb = step.written().map_or("r", |_| if LISTS { "append" } else { "w" });
            json!([verb, step.key(), step.written()])
        };
        json!({ "type": "txn", "txn": steps.iter().map(step).collect::<Value>() })
    }

    fn understand(_: OpId, asked: &Value, answer: &Value, _: &mut BTreeSet<i64>) -> Option<Ending> {
        if !is_ok(asked, answer) {
            return is_definite(answer).then_some(Ending::Aborted);
        }
        let (asked, done) = (asked["txn"].as_array()?, answer["txn"].as_array()?);
        let step = |(asked, done): (&Value, &Value)| {
            let key =
                asked[1].as_u64().filter(|_| asked[0] == done[0] && asked[1] == done[1])? as u32;
            Some(match (asked[2].as_i64(), &done[2]) {
                (Some(value), _) if LISTS => Step::Append(key, value),
                (Some(value), _) => Step::Write(key, value),
                (None, Value::Null) => Step::Read(key, Vec::new()),
                (None, list) if LISTS => {
                    let values = list.as_array()?.iter();
                    Step::Read(key, values.map(|it| it.as_i64().unwrap_or(FOREIGN)).collect())
                }
                (None, value) => Step::Read(key, vec![value.as_i64().unwrap_or(FOREIGN)]),
            })
        };
        let steps: Option<_> = asked.iter().zip(done).map(step).collect();
        steps.filter(|_| asked.len() == done.len()).map(Ending::Committed)
    }

    fn is_failure(ending: &Ending) -> bool {
        matches!(ending, Ending::Aborted)
    }
}

struct Isolated {
    level: Isolation,
    history: SortedMap<OpId, Transaction>,
    is_undecided: bool,
}

impl Checker<Vec<Step>, Ending> for Isolated {
    fn observe(&mut self, entry: &Entry<Vec<Step>, Ending>) -> Option<Witness> {
        match &entry.event {
            Event::Requested { op, request, .. } => {
                let new = Transaction {
                    invoked: entry.at,
                    call: request.clone(),
                    outcome: CallOutcome::Unknown,
                };
                self.history.entry(*op).or_insert(new);
            }
            Event::Indicated { answers: Some(op), indication } => {
                let open =
                    self.history.get_mut(op).filter(|it| it.outcome == CallOutcome::Unknown)?;
                open.outcome = CallOutcome::Failed;
                if let Ending::Committed(steps) = indication {
                    (open.call, open.outcome) =
                        (steps.clone(), CallOutcome::Ok { at: entry.at, result: () });
                }
            }
            _ => {}
        }
        None
    }

    fn is_tested_by(&self, entry: &Entry<Vec<Step>, Ending>) -> bool {
        matches!(entry.event, Event::Indicated { indication: Ending::Committed(_), .. })
    }

    fn conclude(&mut self, _: &End) -> Option<Witness> {
        let mut all = Vec::from_iter(self.history.clone());
        all.order_by_key(|(_, transaction)| transaction.invoked);
        let (ops, history): (Vec<OpId>, Vec<Transaction>) = all.into_iter().unzip();
        let found = check(&history, self.level, BUDGET);
        self.is_undecided = found == Ok(false);
        let anomaly = found.err()?;
        let told = |(at, place): (usize, &usize)| match anomaly.reasons.get(at) {
            Some((reason, Some(key))) => format!("{} ({reason}, at key {key})", ops[*place]),
            Some((reason, None)) => format!("{} ({reason})", ops[*place]),
            None => format!("{} {:?}", ops[*place], history[*place].call),
        };
        let told: Vec<String> = anomaly.transactions.iter().enumerate().map(told).collect();
        Some(format!("{}: {}", anomaly.what, told.join(", ")))
    }

    fn is_undecided(&self) -> bool {
        self.is_undecided
    }
}
