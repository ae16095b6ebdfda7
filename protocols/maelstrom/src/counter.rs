//! The problem of `g-counter` and `pn-counter`: in the end all nodes show the sum of what was added.

use problems::problem::service::Load;
use sim_core::checker::{Checker, Class, Property, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::{ClientId, Cluster, NodeId, NodeSet, OpId};
use sim_core::map::SortedMap;
use sim_core::obligations::Obligations;
use sim_core::problem::{Answer, Client, Problem, Promise};
use sim_core::rng::{ChaCha, Random as _};
use sim_core::time::Time;
use sim_core::workload::{Rate, Workload};

pub(crate) const CONVERGENCE: &str = "convergence";

#[derive(Clone, Copy, Debug, Hash)]
pub(crate) struct Add(pub(crate) i64);

#[derive(Clone, Copy, Debug, Hash)]
pub(crate) enum Count {
    Added,
    Shows(i64),
}

/// A counter; `FALLS` if negative numbers are added too.
pub(crate) struct Counter<const FALLS: bool>;

impl<const FALLS: bool> Problem for Counter<FALLS> {
    const NAME: &'static str = "counter";
    const SUMMARY: &'static str = "all nodes come to show the sum of what was added";
    const PROPERTIES: &'static [&'static str] = &[CONVERGENCE];
    type Request = Add;
    type Indication = Count;
    type Load = Load;

    fn workload(cluster: Cluster) -> Workload {
        Workload::open(cluster.n, Rate::per_second(20))
    }

    fn client(_: &Load, _: Cluster, _: ClientId) -> Box<dyn Client<Self>> {
        Box::new(Self)
    }

    fn answer(_: &Count) -> Answer {
        Answer::Done
    }

    fn properties(_: Cluster, promise: &Promise) -> Vec<Property<Add, Count>> {
        promise.checked_by([(
            CONVERGENCE,
            Class::Liveness,
            Box::<Sums>::default() as Box<dyn Checker<_, _>>,
        )])
    }
}

impl<const FALLS: bool> Client<Self> for Counter<FALLS> {
    fn next(&mut self, rng: &mut ChaCha) -> Add {
        Add((1 + rng.below(5) as i64) * if FALLS && rng.below(2) == 0 { -1 } else { 1 })
    }
}

#[derive(Default)]
struct Sums {
    /// Each number, and the node that acknowledged it.
    added: SortedMap<OpId, (i64, Option<NodeId>)>,
    shown: SortedMap<NodeId, i64>,
    last: Time,
}

impl Sums {
    /// The nodes that show something else than is due. What was not acknowledged by one of them may count or not.
    fn wrong(&self, nodes: &NodeSet) -> Vec<(NodeId, Witness)> {
        let (mut least, mut most) = (0, 0);
        for (number, by) in self.added.values() {
            let other = if by.is_some_and(|node| nodes.contains(node)) { *number } else { 0 };
            (least, most) = (least + other.min(*number), most + other.max(*number));
        }
        let first = nodes.iter().find_map(|node| Some((node, *self.shown.get(&node)?)));
        let but = |node: NodeId| match self.shown.get(&node).zip(first) {
            None => Some("has answered no read".to_owned()),
            Some((value, _)) if !(least..=most).contains(value) => {
                let up_to = if least == most { String::new() } else { format!(" to {most}") };
                Some(format!("shows {value}, but the sum is {least}{up_to}"))
            }
            Some((value, (other, its))) => {
                (*value != its).then(|| format!("shows {value}, but {other} shows {its}"))
            }
        };
        nodes.iter().filter_map(|node| Some((node, format!("{node} {}", but(node)?)))).collect()
    }
}

impl Checker<Add, Count> for Sums {
    fn observe(&mut self, entry: &Entry<Add, Count>) -> Option<Witness> {
        match entry.event {
            Event::Requested { op, request: Add(number), .. } if !self.added.contains_key(&op) => {
                self.added.insert(op, (number, None));
                self.last = entry.at;
            }
            Event::Indicated { indication: Count::Shows(value), .. } => {
                self.shown.insert(entry.node, value);
            }
            Event::Indicated { answers: Some(op), .. } => {
                self.added.get_mut(&op)?.1.get_or_insert(entry.node);
            }
            _ => {}
        }
        None
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        let wrong = self.wrong(obligations.owing());
        obligations
            .fulfilled(u64::from(wrong.is_empty() && self.added.values().any(|it| it.1.is_some())));
        wrong.into_iter().for_each(|(node, witness)| obligations.owed(node, self.last, || witness));
        true
    }

    fn is_settled(&self, core: &NodeSet) -> bool {
        self.wrong(core).is_empty()
    }
}
