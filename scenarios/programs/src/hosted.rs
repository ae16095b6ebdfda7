//! A problem with clients as Maelstrom has them: they never send a write twice, but give it up.
//!
//! To the checkers of the problem such a write stays open, so it may have taken effect or not.

use std::fmt::{self, Debug};
use std::marker::PhantomData;

use sim_core::checker::{Checker, Class, End, Proof, Property, Witness};
use sim_core::digest::Digest;
use sim_core::gauge::{Curve, Gauge, Metric, Reading, Traffic};
use sim_core::history::{Entry, Event};
use sim_core::id::{ClientId, Cluster, NodeSet, OpId};
use sim_core::map::SortedSet;
use sim_core::meaning::{About, Meaning};
use sim_core::obligations::Obligations;
use sim_core::problem::{Answer, Client, Given, Problem, ProblemGauge, Promise, Span};
use sim_core::rng::ChaCha;
use sim_core::time::Time;
use sim_core::workload::{self, GivenOperation, Rate};

use crate::config::Kind;
use crate::workload::{Workload, counts_twice};

/// Writes do not fail for ever.
pub(crate) const PROGRESS: &str = "progress";

/// So many writes in a row are not lost by chance.
const IN_A_ROW: usize = 10;

/// An indication; `None` where a client gives up.
#[derive(Clone, Hash)]
pub(crate) struct Told<I>(pub(crate) Option<I>);

impl<I: Debug> Debug for Told<I> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Some(indication) => indication.fmt(f),
            None => f.write_str("given up"),
        }
    }
}

pub(crate) struct Hosted<W>(PhantomData<fn() -> W>);

/// A client, checker or gauge of the problem itself.
struct Inner<T>(T);

impl<W: Workload> Problem for Hosted<W> {
    const NAME: &'static str = W::NAME;
    const SUMMARY: &'static str = W::SUMMARY;
    const PROPERTIES: &'static [&'static str] = W::PROPERTIES;
    const METRICS: &'static [Metric] = W::METRICS;
    const MEANINGS: &'static [Meaning] = W::MEANINGS;
    const CURVES: &'static [Curve] = W::CURVES;
    const ABOUT: About = W::ABOUT;
    const SPAN: Span = W::SPAN;
    type Request = W::Request;
    type Indication = Told<W::Indication>;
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

    fn answer(told: &Self::Indication) -> Answer {
        told.0.as_ref().map_or(Answer::Refused, W::answer)
    }

    fn properties(
        cluster: Cluster,
        promise: &Promise,
    ) -> Vec<Property<W::Request, Self::Indication>> {
        let own = W::properties(cluster, promise).into_iter();
        let own = own.map(|Property { name, class, checker }| Property {
            name,
            class,
            checker: Box::new(Inner(checker)),
        });
        let writes =
            Writes::<W> { open: SortedSet::new(), done: 0, given_up: Vec::new(), of: PhantomData };
        own.chain(promise.checked_by([(
            PROGRESS,
            Class::Liveness,
            Box::new(writes) as Box<dyn Checker<_, _>>,
        )]))
        .collect()
    }

    fn gauge(load: &W::Load, cluster: Cluster) -> Option<ProblemGauge<Self>> {
        Some(Box::new(Inner(W::gauge(load, cluster)?)))
    }
}

/// An entry as the problem itself sees it.
fn inner<Q: Clone, I: Clone>(entry: &Entry<Q, Told<I>>) -> Option<Entry<Q, I>> {
    let Entry { at, node, incarnation, event } = entry.clone();
    let event = match event {
        Event::Requested { op, request, reached } => Event::Requested { op, request, reached },
        Event::Indicated { answers, indication } => {
            Event::Indicated { answers, indication: indication.0? }
        }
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

    fn hear(&mut self, sequence: u32, told: &Told<W::Indication>) {
        told.0.iter().for_each(|answer| self.0.hear(sequence, answer));
    }
}

impl<Q: Clone, I: Clone> Gauge<Q, Told<I>> for Inner<Box<dyn Gauge<Q, I>>> {
    fn observe(&mut self, entry: &Entry<Q, Told<I>>) {
        inner(entry).iter().for_each(|entry| self.0.observe(entry));
    }

    fn record_traffic(&mut self, traffic: Traffic) {
        self.0.record_traffic(traffic);
    }

    fn conclude(&mut self, end: &End) -> Reading {
        self.0.conclude(end)
    }
}

impl<Q: Clone, I: Clone> Checker<Q, Told<I>> for Inner<Box<dyn Checker<Q, I>>> {
    fn observe(&mut self, entry: &Entry<Q, Told<I>>) -> Option<Witness> {
        self.0.observe(&inner(entry)?)
    }

    fn is_tested_by(&self, entry: &Entry<Q, Told<I>>) -> bool {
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

/// Checks [`PROGRESS`], without which a program that ignores all writes would pass.
struct Writes<W> {
    /// Writes without an outcome.
    open: SortedSet<OpId>,
    done: u64,
    /// When writes were given up, since the last one succeeded.
    given_up: Vec<Time>,
    of: PhantomData<fn() -> W>,
}

impl<W: Workload> Checker<W::Request, Told<W::Indication>> for Writes<W> {
    fn observe(&mut self, entry: &Entry<W::Request, Told<W::Indication>>) -> Option<Witness> {
        match &entry.event {
            Event::Requested { op, request, .. }
                if counts_twice(&W::ask(Kind::Kv, *op, request)) =>
            {
                self.open.insert(*op);
            }
            Event::Indicated { answers: Some(op), indication } if self.open.remove(op) => {
                match indication.0.as_ref().filter(|it| !W::is_failure(it)) {
                    Some(_) => (self.done, self.given_up) = (self.done + 1, Vec::new()),
                    None => self.given_up.push(entry.at),
                }
            }
            _ => {}
        }
        None
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        obligations.fulfilled(self.done);
        if !self.is_settled(obligations.owing()) {
            let (count, since) = (self.given_up.len(), self.given_up[0]);
            obligations
                .missing(since, || format!("clients gave up all {count} writes since {since} s"));
        }
        true
    }

    /// The last writes that fail are given up after all others have succeeded, and are few beside them.
    fn is_settled(&self, _: &NodeSet) -> bool {
        self.given_up.len() < IN_A_ROW.max(self.done as usize / 4)
    }
}
