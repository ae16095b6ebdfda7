//! Protocol instances of all nodes, behind the type-erased interface.
//!
//! This is the one layer between the kernel and a protocol that is compiled for each protocol: it is
//! kept thin, since every line of it costs build time once for each of them.

use std::borrow::Cow;
use std::fmt;

use serde::{Serialize, de::DeserializeOwned};

use crate::checking::checker::{Monitor, Violation};
use crate::environment::experiment::Experiment;
use crate::environment::fault::{Fault, FaultSpec};
use crate::environment::setup::Checkers;
use crate::interface::application::{Clients, ProblemApplication};
use crate::interface::erased::{
    Call, Described, ErasedApplication, ErasedMessages, ErasedProtocol, Facts, Input, MessageId,
    RecordId, Subject,
};
use crate::interface::message::{Message as _, Record as _, Stored};
use crate::interface::problem::{Problem, Promise};
use crate::interface::protocol::{Context, History, Protocol, Stores};
use crate::interface::rising::RisingWatch;
use crate::values::digest::Digest;
use crate::values::id::{Cluster, Incarnation, InstanceId, NodeId, NodeSet};
use crate::values::rng::{Stream, Streams};

/// All nodes of one run of a protocol, and what uses them.
pub(crate) struct ProtocolHost<'a, P: Protocol> {
    config: Cow<'a, P::Config>,
    /// The settings that faults deploy, with their places in the schedule.
    deployed: Vec<(usize, P::Config)>,
    /// By instance: which of these it runs with, from 1. Empty before the first deployment.
    versions: Vec<usize>,
    /// By instance; a node that is down has no memory.
    states: Vec<Option<P>>,
    pub(crate) stores: Stores<P>,
    pub(crate) application: ProblemApplication<P::Problem>,
    monitor: Option<P::Monitor>,
    rising: RisingWatch,
}

/// The settings with which an instance runs.
#[inline]
fn settings_of<'c, C>(
    first: &'c C,
    deployed: &'c [(usize, C)],
    versions: &[usize],
    instance: InstanceId,
) -> &'c C {
    match versions.get(instance.index()) {
        Some(version @ 1..) => &deployed[version - 1].1,
        _ => first,
    }
}

/// What each deployment of a schedule makes of the settings, with its place; an error says what is wrong.
pub(crate) fn deployments<'c, C: Serialize + DeserializeOwned>(
    config: &'c C,
    faults: &'c [FaultSpec],
) -> impl Iterator<Item = (usize, Result<C, String>)> + 'c {
    faults.iter().enumerate().filter_map(move |(place, spec)| {
        let Fault::Deploy { set, .. } = &spec.fault else { return None };
        let changed = || {
            let mut settings = serde_json::to_value(config)?;
            for (key, value) in set.as_object().into_iter().flatten() {
                settings[key] = value.clone();
            }
            serde_json::from_value(settings)
        };
        Some((place, changed().map_err(|error| error.to_string())))
    })
}

impl<'a, P: Protocol> ProtocolHost<'a, P> {
    /// The nodes of the run with this seed, none of which was booted.
    pub(crate) fn new(
        experiment: &'a Experiment<P>,
        promise: &Promise,
        seed: u64,
        keeps_history: bool,
    ) -> Self {
        let (setup, streams) = (&experiment.setup, Streams::new(seed));
        let cluster = setup.cluster();
        let load = &*P::Problem::drawn(&experiment.load, cluster, streams.key(Stream::Load));
        let workload = &experiment.workload;
        let promise = ((setup.judges != Checkers::None).then_some(promise), &setup.check[..]);
        let application =
            ProblemApplication::new(load, cluster, workload, promise, &streams, keeps_history);
        let monitor =
            (setup.judges == Checkers::All).then(|| P::monitor(&experiment.config, cluster));
        let config = Cow::Borrowed(&experiment.config);
        let mut host = Self::with(config, application, monitor);
        host.deployed = deployments(&experiment.config, &setup.faults)
            .filter_map(|(fault, config)| Some((fault, config.ok()?)))
            .collect();
        // A large world would take a third more if this grew by doubling.
        let on_network = if P::CLIENTS_ON_NETWORK { workload.clients } else { 0 };
        host.states.reserve_exact((setup.nodes + on_network) as usize);
        host
    }

    pub(crate) fn with(
        config: Cow<'a, P::Config>,
        application: ProblemApplication<P::Problem>,
        monitor: Option<P::Monitor>,
    ) -> Self {
        Self {
            config,
            deployed: Vec::new(),
            versions: Vec::new(),
            states: Vec::new(),
            stores: Stores::new(),
            application,
            monitor,
            rising: RisingWatch::default(),
        }
    }

    /// The same, with digests of what the application sees.
    pub(crate) fn with_digests(mut self) -> Self {
        self.application = self.application.with_digests();
        self
    }

    /// Has a node that is up act.
    #[inline(always)]
    pub(crate) fn act<'c>(
        &'c mut self,
        call: &'c mut Call<'c>,
        act: impl FnOnce(&mut P, &Clients<P::Problem>, &mut Context<'c, P>),
    ) {
        let Self { config, deployed, versions, states, stores, application, .. } = self;
        let config = settings_of(&**config, deployed, versions, call.instance);
        let Some(state) = &mut states[call.instance.index()] else { return };
        let ProblemApplication { clients, indications, .. } = application;
        act(state, clients, &mut Context { call, config, stores, indications });
    }

    pub(crate) fn state(&self, instance: InstanceId) -> Option<&P> {
        self.states.get(instance.index())?.as_ref()
    }

    /// What the application saw, and the nodes of the electorate that are up and not corrupt.
    pub(crate) fn finish(
        self,
        cluster: Cluster,
        corrupt: &NodeSet,
    ) -> (History<P>, Vec<(NodeId, P)>) {
        let nodes = cluster.nodes().zip(self.states);
        let correct = nodes.filter(|(node, _)| !corrupt.contains(*node));
        let up = correct.filter_map(|(node, state)| Some((node, state?)));
        (self.application.into_history(), up.collect())
    }

    /// How many messages, indications and records are stored.
    #[cfg(test)]
    pub(crate) fn stored(&self) -> [usize; 3] {
        let Stores { messages, records, .. } = &self.stores;
        [messages.len(), self.application.indications.len(), records.len()]
    }
}

impl<P: Protocol> ErasedProtocol for ProtocolHost<'_, P> {
    fn facts(&self) -> Facts {
        Facts {
            messages: P::Message::KINDS,
            records: P::Record::KINDS,
            clients_on_network: P::CLIENTS_ON_NETWORK,
            marks: P::MARKS,
            metrics: P::Problem::METRICS,
            properties: P::Problem::PROPERTIES,
            is_monitored: self.monitor.is_some() && (P::Monitor::WATCHES || !P::RISING.is_empty()),
            span: P::Problem::SPAN,
            premises: P::premises(&self.config),
        }
    }

    fn boot<'a>(&'a mut self, disk: &[Stored<RecordId>], call: &'a mut Call<'a>) {
        let instance = call.instance;
        let read = |stored: &Stored<RecordId>| match *stored {
            Stored::Damaged => Stored::Damaged,
            Stored::Intact(record) => {
                Stored::Intact(self.stores.records.get(instance, record).clone())
            }
        };
        let disk: Vec<_> = disk.iter().map(read).collect();
        let Self { config, deployed, versions, stores, application, .. } = self;
        let indications = &mut application.indications;
        let config = settings_of(&**config, deployed, versions, instance);
        let mut ctx = Context { call, config, stores, indications };
        let state = P::boot(&disk, &mut ctx);
        if self.states.len() <= instance.index() {
            self.states.resize_with(instance.index() + 1, || None);
        }
        self.states[instance.index()] = Some(state);
    }

    fn handle<'a>(&'a mut self, input: &Input, call: &'a mut Call<'a>) {
        self.act(call, |state, clients, ctx| match *input {
            Input::Message(from, message) => {
                let message = ctx.stores.messages.take(message);
                state.on_message(from, message, ctx);
            }
            Input::Timer(timer) => {
                let timer = ctx.stores.timers.name(timer);
                state.on_timer(timer, ctx);
            }
            Input::Request(op) => state.on_request(op, clients.request(op).clone(), ctx),
            Input::Durable(mark) => state.on_durable(mark, ctx),
            Input::Corrupted => state.on_corrupted(ctx),
            Input::Reconnected(peer) => state.on_reconnect(peer, ctx),
            Input::Member(node, joins) => state.on_member_change(node, joins, ctx),
        });
    }

    fn deploy(&mut self, instance: InstanceId, fault: usize) {
        let version = self.deployed.iter().position(|(known, _)| *known == fault);
        if self.versions.len() <= instance.index() {
            self.versions.resize(instance.index() + 1, 0);
        }
        self.versions[instance.index()] = version.map_or(0, |place| place + 1);
    }

    fn stop(&mut self, instance: InstanceId) {
        self.states[instance.index()] = None;
    }

    fn forget(&mut self, instance: InstanceId, before: u32) {
        self.stores.records.forget(instance, before);
    }

    fn copy_records(&mut self, from: InstanceId, to: InstanceId) {
        self.stores.records.copy(from, to);
    }

    fn monitor(
        &mut self,
        instance: InstanceId,
        node: NodeId,
        life: Incarnation,
    ) -> Option<Violation> {
        let state = self.states[instance.index()].as_ref()?;
        let found = self.monitor.as_mut()?.observe(node, life, state);
        if found.is_some() || P::RISING.is_empty() {
            return found;
        }
        self.rising.observe(P::RISING, (instance, node, life), |readings| state.rising(readings))
    }

    fn fetch(&self, soon: &[(InstanceId, Option<MessageId>)]) -> u32 {
        let touch = |(instance, message): &(InstanceId, Option<MessageId>)| {
            let state = u32::from(self.states[instance.index()].is_some());
            state + message.map_or(0, |message| self.stores.messages.touch(message))
        };
        soon.iter().map(touch).sum()
    }

    fn take_log(&mut self, slot: u32) -> String {
        self.stores.logs.take(slot)
    }

    fn timers(&self) -> Vec<String> {
        self.stores.timers.names().iter().map(|timer| format!("{timer:?}")).collect()
    }

    fn messages(&mut self) -> &mut dyn ErasedMessages {
        &mut self.stores.messages
    }

    fn application(&mut self) -> &mut dyn ErasedApplication {
        &mut self.application
    }

    fn digest(&self, instance: InstanceId) -> Option<u64> {
        self.state(instance)?.state_digest()
    }

    fn record_digest(&self, instance: InstanceId, record: RecordId) -> u64 {
        Digest::of(self.stores.records.get(instance, record))
    }

    fn memory_digest(&self) -> u64 {
        self.monitor.as_ref().map_or(0, Monitor::digest)
    }

    fn describe_state(&self, instance: InstanceId) -> Option<String> {
        Some(format!("{:?}", self.state(instance)?))
    }

    fn describe(&self, subject: Subject, in_words: bool) -> Described {
        match subject {
            Subject::Message(message) => {
                let message = self.stores.messages.get(message);
                (words(in_words, message), Digest::of(message))
            }
            Subject::Timer(timer) => {
                let timer = self.stores.timers.name(timer);
                (words(in_words, &timer), Digest::of(&timer))
            }
            Subject::Request(op) => self.application.describe_request(op, in_words),
            Subject::Indication(answers, slot) => {
                self.application.describe_indication(answers, slot, in_words)
            }
        }
    }
}

/// A value in words, if they are asked for.
fn words(in_words: bool, value: &impl fmt::Debug) -> String {
    if in_words { format!("{value:?}") } else { String::new() }
}
