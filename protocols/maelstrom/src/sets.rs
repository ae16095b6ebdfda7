//! The problem of `broadcast` and `g-set` on Maelstrom's wire: the final reads hold all that was acknowledged.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use problems::problem::rumour::{COVERAGE, VALIDITY};
use problems::problem::service::Load;
use serde_json::{Value, json};
use sim_core::checker::{Checker, Class, End, Property, Witness};
use sim_core::gauge::{Gauge, Measure, Metric, Reading};
use sim_core::history::{Entry, Event};
use sim_core::id::{ClientId, Cluster, NodeId, NodeSet, OpId};
use sim_core::map::SortedMap;
use sim_core::meaning::{About, Better, Column, Described, Meaning, meanings, metrics};
use sim_core::problem::{Answer, Client, Problem, ProblemGauge, Promise, Span};
use sim_core::rng::{ChaCha, Random as _};
use sim_core::time::Time;
use sim_core::workload::{self, Rate};

use crate::config::Kind;
use crate::finals::{Access, Finals, final_reads};
use crate::numbers::number;
use crate::workload::{Reads, Valid, Workload, elements, is_ok};

const fn latency(name: &'static str, words: &'static str, summary: &'static str) -> Described {
    Described::new(Metric { name, summary, may_be_censored: false }, Better::Less, words)
}

const ALL: &[Described] = &[
    latency(
        "stable_p50_ms",
        "median stable latency",
        "time from the acknowledgement of a message to the last read that lacks it, median over all messages",
    ),
    latency(
        "stable_max_ms",
        "maximum stable latency",
        "time from the acknowledgement of a message to the last read that lacks it, maximum over all messages",
    ),
];

pub(crate) struct Set;

#[derive(Clone, Hash)]
pub(crate) enum Held {
    Added,
    /// The elements, in order.
    Holds(Arc<[i64]>),
}

impl fmt::Debug for Held {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Added => f.write_str("added"),
            Self::Holds(all) => write!(f, "holds {} values", all.len()),
        }
    }
}

impl Problem for Set {
    const NAME: &'static str = "set";
    const SUMMARY: &'static str = "in the end each node holds all that was added, and nothing else";
    const PROPERTIES: &'static [&'static str] = &[VALIDITY, COVERAGE];
    const SPAN: Span = Span::Outcome;
    const METRICS: &'static [Metric] = &metrics::<{ ALL.len() }>(ALL);
    const MEANINGS: &'static [Meaning] = &meanings::<{ ALL.len() }>(ALL);
    const ABOUT: About =
        About { answers: "", metrics: &["stable_p50_ms", "stable_max_ms"], is_service: false };
    const COLUMNS: &'static [Column] = &[
        Column::fixed("messages/op", "msgs_per_op_ratio", "no request"),
        Column::fixed("stable latency p50", "stable_p50_ms", "none"),
        Column::fixed("stable latency max", "stable_max_ms", "none").with_worst(),
    ];
    type Request = Access;
    type Indication = Held;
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

    fn answer(_: &Held) -> Answer {
        Answer::Done
    }

    fn properties(_: Cluster, promise: &Promise) -> Vec<Property<Access, Held>> {
        promise.checked_by([
            (VALIDITY, Class::Safety, Box::new(Valid) as Box<dyn Checker<_, _>>),
            (COVERAGE, Class::Liveness, Box::<Elements>::default()),
        ])
    }

    fn gauge(_: &Load, _: Cluster) -> Option<ProblemGauge<Self>> {
        Some(Box::<Elements>::default())
    }
}

impl Client<Self> for Set {
    fn next(&mut self, rng: &mut ChaCha) -> Access {
        if rng.below(2) == 0 { Access::Add(1) } else { Access::Read }
    }
}

impl Workload for Set {
    const READS: Reads = Reads::WhenIdle;

    fn promise(_: Kind) -> Vec<&'static str> {
        vec![VALIDITY, COVERAGE]
    }

    fn ask(kind: Kind, op: OpId, access: &Access) -> Value {
        match (access, kind) {
            (Access::Add(_), Kind::GSet) => json!({ "type": "add", "element": number(op) }),
            (Access::Add(_), _) => json!({ "type": "broadcast", "message": number(op) }),
            _ => json!({ "type": "read" }),
        }
    }

    fn understand(
        _: OpId,
        asked: &Value,
        answer: &Value,
        held: &mut BTreeSet<i64>,
    ) -> Option<Held> {
        match asked["type"].as_str() {
            _ if !is_ok(asked, answer) => None,
            Some("read") => Self::shown(answer, held)?.pop(),
            _ => Some(Held::Added),
        }
    }

    fn shown(answer: &Value, held: &mut BTreeSet<i64>) -> Option<Vec<Held>> {
        *held = elements(answer)?.iter().map(Value::as_i64).collect::<Option<_>>()?;
        Some(vec![Held::Holds(held.iter().copied().collect())])
    }

    fn values(answer: &Value) -> Vec<&Value> {
        elements(answer).into_iter().flatten().collect()
    }
}

struct Element {
    /// When it was first acknowledged or read, and where.
    known: Option<(Time, NodeId)>,
    /// When the latest read began that lacked it.
    absent: Time,
}

/// Follows each element, as the checker `set-full` of Jepsen does.
#[derive(Default)]
struct Elements {
    all: SortedMap<i64, Element>,
    asked: SortedMap<OpId, Time>,
    finals: Finals<Arc<[i64]>>,
}

impl Elements {
    fn follow(&mut self, entry: &Entry<Access, Held>) {
        self.finals.observe(entry, |held| match held {
            Held::Holds(all) => Some(Arc::clone(all)),
            Held::Added => None,
        });
        let here = (entry.at, entry.node);
        match &entry.event {
            Event::Requested { op, request: Access::Add(_), .. } => {
                self.all.insert(number(*op), Element { known: None, absent: Time::ZERO });
            }
            Event::Requested { op, .. } => _ = self.asked.insert(*op, entry.at),
            Event::Indicated { answers: Some(op), indication: Held::Added } => {
                if let Some(element) = self.all.get_mut(&number(*op)) {
                    element.known.get_or_insert(here);
                }
            }
            Event::Indicated { answers, indication: Held::Holds(held) } => {
                let asked = answers.and_then(|op| self.asked.remove(&op)).unwrap_or(entry.at);
                for (value, element) in self.all.iter_mut() {
                    if held.binary_search(value).is_ok() {
                        element.known.get_or_insert(here);
                    } else {
                        element.absent = element.absent.max(asked);
                    }
                }
            }
            _ => {}
        }
    }
}

impl Checker<Access, Held> for Elements {
    fn observe(&mut self, entry: &Entry<Access, Held>) -> Option<Witness> {
        self.follow(entry);
        None
    }

    fn conclude(&mut self, end: &End) -> Option<Witness> {
        let known = self.all.iter().filter_map(|(value, it)| Some((*value, it.known?)));
        let owed: Vec<_> = known.filter(|(_, (_, node))| end.core.contains(*node)).collect();
        let witness = self.finals.judge(end, |held| {
            let mut lost = owed.iter().filter(|(value, _)| held.binary_search(value).is_err());
            let (value, (at, node)) = lost.next()?;
            let (count, all) = (lost.count() + 1, owed.len());
            Some(format!(
                "lacks {count} of {all} values, such as {value}, which {node} had at {at} s"
            ))
        });
        self.finals.is_cut_short |= owed.is_empty();
        witness
    }

    fn is_cut_short(&self) -> bool {
        self.finals.is_cut_short
    }

    /// The nodes get all the time to recover, and their messages in it count.
    fn is_settled(&self, _: &NodeSet) -> bool {
        false
    }
}

impl Gauge<Access, Held> for Elements {
    fn observe(&mut self, entry: &Entry<Access, Held>) {
        self.follow(entry);
    }

    fn conclude(&mut self, _: &End) -> Reading {
        let stable = |it: &Element| Some(it.absent.since(it.known?.0).as_millis_f64());
        let mut all: Vec<f64> = self.all.values().filter_map(stable).collect();
        all.sort_by(f64::total_cmp);
        let measures = [all.get(all.len() / 2), all.last()];
        let measures = measures.map(|it| it.copied().map_or(Measure::None, Measure::Value));
        Reading { measures: measures.into(), points: Vec::new() }
    }
}
