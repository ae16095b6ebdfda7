//! The problem of `g-counter` and `pn-counter` on Maelstrom's wire: each final read shows a possible sum.

use std::collections::BTreeSet;

use problems::problem::service::Load;
use serde_json::{Value, json};
use sim_core::checker::{Checker, Class, End, Property, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::{ClientId, Cluster, NodeId, NodeSet, OpId};
use sim_core::map::SortedMap;
use sim_core::problem::{Answer, Client, Problem, Promise};
use sim_core::rng::{ChaCha, Random as _};
use sim_core::workload::{self, Rate};

use crate::config::Kind;
use crate::counter::CONVERGENCE;
use crate::finals::{Access, Finals, final_reads};
use crate::workload::{Workload, is_definite, is_ok};

/// A counter; `FALLS` if negative numbers are added too.
pub(crate) struct Tally<const FALLS: bool>;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) enum Counted {
    Added,
    Refused,
    Shows(i64),
}

impl<const FALLS: bool> Problem for Tally<FALLS> {
    const NAME: &'static str = "counter";
    const SUMMARY: &'static str = "the final read of each node shows the sum of what was added";
    const PROPERTIES: &'static [&'static str] = &[CONVERGENCE];
    type Request = Access;
    type Indication = Counted;
    type Load = Load;

    fn workload(cluster: Cluster) -> workload::Workload {
        workload::Workload::open(cluster.n, Rate::per_second(20))
    }

    fn client(_: &Load, _: Cluster, _: ClientId) -> Box<dyn Client<Self>> {
        Box::new(Self)
    }

    fn last_requests(_: &mut dyn Iterator<Item = &Access>) -> Vec<Option<Access>> {
        final_reads()
    }

    fn answer(counted: &Counted) -> Answer {
        if *counted == Counted::Refused { Answer::Refused } else { Answer::Done }
    }

    fn properties(_: Cluster, promise: &Promise) -> Vec<Property<Access, Counted>> {
        let sums = Box::<Sums>::default() as Box<dyn Checker<_, _>>;
        promise.checked_by([(CONVERGENCE, Class::Liveness, sums)])
    }
}

impl<const FALLS: bool> Client<Self> for Tally<FALLS> {
    fn next(&mut self, rng: &mut ChaCha) -> Access {
        match rng.below(2) {
            0 if FALLS => Access::Add(rng.below(10) as i64 - 5),
            0 => Access::Add(rng.below(5) as i64),
            _ => Access::Read,
        }
    }
}

impl<const FALLS: bool> Workload for Tally<FALLS> {
    fn promise(_: Kind) -> Vec<&'static str> {
        vec![CONVERGENCE]
    }

    fn ask(_: Kind, _: OpId, access: &Access) -> Value {
        match access {
            Access::Add(delta) => json!({ "type": "add", "delta": delta }),
            _ => json!({ "type": "read" }),
        }
    }

    fn understand(
        _: OpId,
        asked: &Value,
        answer: &Value,
        _: &mut BTreeSet<i64>,
    ) -> Option<Counted> {
        match asked["type"].as_str() {
            _ if !is_ok(asked, answer) => is_definite(answer).then_some(Counted::Refused),
            Some("read") => answer["value"].as_i64().map(Counted::Shows),
            _ => Some(Counted::Added),
        }
    }

    fn is_failure(counted: &Counted) -> bool {
        *counted == Counted::Refused
    }
}

#[derive(Default)]
struct Sums {
    /// Each delta that was not refused, and the node that acknowledged it.
    added: SortedMap<OpId, (i64, Option<NodeId>)>,
    finals: Finals<i64>,
}

impl Checker<Access, Counted> for Sums {
    fn observe(&mut self, entry: &Entry<Access, Counted>) -> Option<Witness> {
        self.finals.observe(entry, |counted| match counted {
            Counted::Shows(value) => Some(*value),
            _ => None,
        });
        match entry.event {
            Event::Requested { op, request: Access::Add(delta), .. } => {
                self.added.insert(op, (delta, None));
            }
            Event::Indicated { answers: Some(op), indication: Counted::Refused } => {
                self.added.remove(&op);
            }
            Event::Indicated { answers: Some(op), .. } => {
                self.added.get_mut(&op)?.1 = Some(entry.node);
            }
            _ => {}
        }
        None
    }

    /// What no node acknowledged that is still there may count or not.
    fn conclude(&mut self, end: &End) -> Option<Witness> {
        let (mut certain, mut possible) = (0, BTreeSet::from([0]));
        for (delta, by) in self.added.values() {
            if by.is_some_and(|node| end.core.contains(node)) {
                certain += delta;
            } else {
                possible.extend(Vec::from_iter(possible.iter().map(|sum| sum + delta)));
            }
        }
        let (least, most) = (certain + possible.first()?, certain + possible.last()?);
        let sum = match least == most {
            true => format!("the sum is {least}"),
            false => format!("that is none of the possible sums from {least} to {most}"),
        };
        self.finals.judge(end, |value| {
            let is_possible = possible.contains(&value.saturating_sub(certain));
            (!is_possible).then(|| format!("shows {value}, but {sum}"))
        })
    }

    fn is_cut_short(&self) -> bool {
        self.finals.is_cut_short
    }

    /// The nodes get all the time to recover.
    fn is_settled(&self, _: &NodeSet) -> bool {
        false
    }
}
