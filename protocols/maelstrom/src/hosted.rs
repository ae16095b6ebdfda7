//! A problem with clients as Maelstrom has them: they never send a write twice, but give it up.
//!
//! To the checkers of the problem such a write stays open, so it may have taken effect or not.

use std::marker::PhantomData;

use problems::problem::kv::VALIDITY;
use sim_core::checker::{Checker, Class, End, Proof, Property, Witness};
use sim_core::digest::Digest;
use sim_core::gauge::{Curve, Gauge, Metric, Reading, Traffic};
use sim_core::groups::Group;
use sim_core::harm::{Figure, Harm};
use sim_core::history::{Entry, Event};
use sim_core::id::{ClientId, Cluster, NodeSet, OpId};
use sim_core::meaning::{About, Meaning};
use sim_core::obligations::Obligations;
use sim_core::problem::{Answer, Client, Given, Problem, ProblemGauge, Promise, Span};
use sim_core::rng::ChaCha;
use sim_core::traced::{Traced, Value};
use sim_core::workload::{self, GivenOperation, Rate};

use crate::run::RUN;
use crate::service::{AVAILABILITY, PROGRESS, Successes, Writes};
use crate::told::{Told, ToldOf};
use crate::workload::Workload;

pub(crate) struct Hosted<W>(PhantomData<fn() -> W>);

/// A client or gauge of the problem itself.
struct Inner<T>(T);

/// A checker of the problem itself, and the name of its property.
struct Judge<Q, I>(Box<dyn Checker<Q, I>>, &'static str);

impl<W: Workload> Problem for Hosted<W> {
    const NAME: &'static str = W::NAME;
    const SUMMARY: &'static str = W::SUMMARY;
    const PROPERTIES: &'static [&'static str] = W::PROPERTIES;
    const METRICS: &'static [Metric] = W::METRICS;
    const MEANINGS: &'static [Meaning] = W::MEANINGS;
    const CURVES: &'static [Curve] = W::CURVES;
    const ABOUT: About = W::ABOUT;
    const HARMS: &'static [Harm] = W::HARMS;
    const FIGURES: &'static [Figure] = W::FIGURES;
    const SPAN: Span = W::SPAN;
    const GROUPS: &'static [Group] = W::GROUPS;
    type Request = W::Request;
    type Indication = ToldOf<W>;
    type Load = W::Load;

    fn workload(cluster: Cluster) -> workload::Workload {
        let own = W::workload(cluster);
        if own.rate.is_some() {
            own
        } else {
            workload::Workload::open(cluster.n, Rate::per_second(10))
        }
    }

    fn load_error(load: &W::Load, cluster: Cluster) -> Option<(&'static str, String)> {
        W::load_error(load, cluster)
    }

    fn client(load: &W::Load, cluster: Cluster, client: ClientId) -> Box<dyn Client<Self>> {
        Box::new(Inner(W::client(load, cluster, client)))
    }

    fn clients(load: &W::Load, cluster: Cluster, count: u32) -> Vec<Box<dyn Client<Self>>> {
        let own = W::clients(load, cluster, count).into_iter();
        own.map(|client| Box::new(Inner(client)) as Box<dyn Client<Self>>).collect()
    }

    fn given(operation: &GivenOperation) -> Result<Option<W::Request>, String> {
        W::given(operation)
    }

    fn all_given(load: &W::Load, operations: &[(OpId, &GivenOperation)]) -> Vec<Given<W::Request>> {
        let askable = |given: Given<W::Request>| match given? {
            Some(it) if Digest::of(&W::askable(it.clone())) != Digest::of(&it) => {
                Err("Maelstrom's protocol has no such request: its `cas` needs `expect`".to_owned())
            }
            request => Ok(request),
        };
        W::all_given(load, operations).into_iter().map(askable).collect()
    }

    fn last_requests(made: &mut dyn Iterator<Item = &W::Request>) -> Vec<Option<W::Request>> {
        W::last_requests(made)
    }

    fn traced(told: &Self::Indication) -> Traced {
        match told {
            Told::It(it) => W::traced(it),
            other => Traced::Value(Value::of(other.clone())),
        }
    }

    fn answer(told: &Self::Indication) -> Answer {
        match told {
            Told::It(it) => W::answer(it),
            Told::Invalid(_) => Answer::Done,
            _ => Answer::Refused,
        }
    }

    fn properties(
        cluster: Cluster,
        promise: &Promise,
    ) -> Vec<Property<W::Request, Self::Indication>> {
        let own = W::properties(cluster, promise).into_iter();
        let own = own.map(|Property { name, class, checker }| Property {
            name,
            class,
            checker: Box::new(Judge(checker, name)),
        });
        let service = promise.checked_by([
            (PROGRESS, Class::Liveness, Box::new(Writes::<W>::new()) as Box<dyn Checker<_, _>>),
            (AVAILABILITY, Class::Liveness, Box::new(Successes::<W>::new())),
        ]);
        own.chain(service).collect()
    }

    fn gauge(load: &W::Load, cluster: Cluster) -> Option<ProblemGauge<Self>> {
        Some(Box::new(Inner(W::gauge(load, cluster)?)))
    }
}

/// An entry as the problem itself sees it. On Maelstrom's wire, a request begins when its client sends it.
fn inner<Q: Clone, I: Clone>(entry: &Entry<Q, Told<Q, I>>) -> Option<Entry<Q, I>> {
    let Entry { at, node, incarnation, event } = entry.clone();
    let event = match event {
        Event::Requested { .. } if RUN.with_borrow(|run| run.is_maelstrom) => return None,
        Event::Requested { op, request, reached } => Event::Requested { op, request, reached },
        Event::Indicated { answers, indication } => match indication {
            Told::It(indication) => Event::Indicated { answers, indication },
            Told::Sent(op, request) => Event::Requested { op, request, reached: true },
            _ => return None,
        },
        Event::Abandoned { op } => Event::Abandoned { op },
        Event::Booted => Event::Booted,
        Event::Crashed => Event::Crashed,
        Event::Corrupted => Event::Corrupted,
    };
    Some(Entry { at, node, incarnation, event })
}

impl<W: Workload> Client<Hosted<W>> for Inner<Box<dyn Client<W>>> {
    fn next(&mut self, rng: &mut ChaCha) -> W::Request {
        W::askable(self.0.next(rng))
    }

    fn hear(&mut self, sequence: u32, told: &ToldOf<W>) {
        if let Told::It(answer) = told {
            self.0.hear(sequence, answer);
        }
    }
}

impl<Q: Clone, I: Clone> Gauge<Q, Told<Q, I>> for Inner<Box<dyn Gauge<Q, I>>> {
    fn observe(&mut self, entry: &Entry<Q, Told<Q, I>>) {
        inner(entry).iter().for_each(|entry| self.0.observe(entry));
    }

    fn record_traffic(&mut self, traffic: Traffic) {
        self.0.record_traffic(traffic);
    }

    fn conclude(&mut self, end: &End) -> Reading {
        self.0.conclude(end)
    }
}

impl<Q: Clone, I: Clone> Checker<Q, Told<Q, I>> for Judge<Q, I> {
    fn observe(&mut self, entry: &Entry<Q, Told<Q, I>>) -> Option<Witness> {
        match &entry.event {
            Event::Indicated { indication: Told::Invalid(witness), .. } if self.1 == VALIDITY => {
                Some(witness.clone())
            }
            _ => self.0.observe(&inner(entry)?),
        }
    }

    fn is_tested_by(&self, entry: &Entry<Q, Told<Q, I>>) -> bool {
        inner(entry).is_some_and(|entry| self.0.is_tested_by(&entry))
    }

    fn proof(&self) -> Proof {
        self.0.proof()
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        self.0.report(obligations)
    }

    fn conclude(&mut self, end: &End) -> Option<Witness> {
        self.0.conclude(end)
    }

    fn is_undecided(&self) -> bool {
        self.0.is_undecided()
    }

    fn is_cut_short(&self) -> bool {
        self.0.is_cut_short()
    }

    fn is_settled(&self, core: &NodeSet) -> bool {
        self.0.is_settled(core)
    }

    fn must_wait(&self) -> bool {
        self.0.must_wait()
    }
}
