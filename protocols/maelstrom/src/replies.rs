//! The problem of `echo` and `unique-ids`: each request gets one value.

use problems::problem::service::Load;
use sim_core::checker::{Checker, Class, Property, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::{ClientId, Cluster, OpId};
use sim_core::map::SortedMap;
use sim_core::meaning::About;
use sim_core::obligations::Obligations;
use sim_core::problem::{Answer, Client, Problem, Promise};
use sim_core::rng::ChaCha;
use sim_core::workload::{Rate, Workload};

pub(crate) const ECHO: &str = "echo";
pub(crate) const UNIQUENESS: &str = "uniqueness";
pub(crate) const TERMINATION: &str = "termination";

#[derive(Clone, Copy, Debug, Hash)]
pub(crate) struct Ask;

pub(crate) struct Replies;

/// The text that an operation wants back.
pub(crate) fn echo(op: OpId) -> String {
    format!("Please echo {op}")
}

impl Problem for Replies {
    const NAME: &'static str = "replies";
    const SUMMARY: &'static str =
        "each request gets its own text back, or a value that no other gets";
    const PROPERTIES: &'static [&'static str] = &[ECHO, UNIQUENESS, TERMINATION];
    const ABOUT: About = About { answers: "", metrics: &["unavailable_ms"], is_service: true };
    type Request = Ask;
    /// The value as JSON.
    type Indication = String;
    type Load = Load;

    fn workload(cluster: Cluster) -> Workload {
        Workload::open(cluster.n, Rate::per_second(20))
    }

    fn client(_: &Load, _: Cluster, _: ClientId) -> Box<dyn Client<Self>> {
        Box::new(Self)
    }

    fn answer(_: &String) -> Answer {
        Answer::Done
    }

    fn properties(_: Cluster, promise: &Promise) -> Vec<Property<Ask, String>> {
        promise.checked_by([
            (ECHO, Class::Safety, Box::new(Values::Echoed) as Box<dyn Checker<_, _>>),
            (UNIQUENESS, Class::Safety, Box::new(Values::Unique(SortedMap::new()))),
            (TERMINATION, Class::Liveness, Box::new(Answered)),
        ])
    }
}

impl Client<Self> for Replies {
    fn next(&mut self, _: &mut ChaCha) -> Ask {
        Ask
    }
}

enum Values {
    Echoed,
    Unique(SortedMap<String, OpId>),
}

impl Checker<Ask, String> for Values {
    fn observe(&mut self, entry: &Entry<Ask, String>) -> Option<Witness> {
        let Event::Indicated { answers: Some(op), indication: value } = &entry.event else {
            return None;
        };
        let but = match self {
            Self::Echoed => (*value != format!("{:?}", echo(*op)))
                .then(|| format!("it had sent {:?}", echo(*op))),
            Self::Unique(given) => given
                .insert(value.clone(), *op)
                .filter(|it| it != op)
                .map(|other| format!("so did {other}")),
        };
        Some(format!("{op} got {value} from {}, but {}", entry.node, but?))
    }
}

/// Every request is answered.
pub(crate) struct Answered;

impl<Q, I> Checker<Q, I> for Answered {
    fn observe(&mut self, _: &Entry<Q, I>) -> Option<Witness> {
        None
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        obligations.answers();
        true
    }
}
