//! Protocol instances of all nodes, behind the type-erased interface.
//!
//! This is the one layer between the kernel and a protocol that is compiled for each protocol: it is
//! kept thin, since every line of it costs build time once for each of them.

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use crate::checking::checker::{Monitor, Violation};
use crate::checking::report::Section;
use crate::environment::experiment::Experiment;
use crate::environment::fault::{Fault, FaultSpec};
use crate::environment::setup::{Checkers, Setup};
use crate::interface::application::{Clients, ProblemApplication};
use crate::interface::erased::Audited;
use crate::interface::erased::{
    Action, Call, Described, ErasedApplication, ErasedMessages, ErasedProtocol, HostFacts, Input,
    MadeStep, MessageId, RecordId, Subject,
};
use crate::interface::machine::Line;
use crate::interface::message::{Message as _, Record as _, Stored};
use crate::interface::problem::{Answer, Problem, Promise, Run};
use crate::interface::protocol::audit::{Answered, RestartCheck, StepCheck};
use crate::interface::protocol::{Context, Contract, Description, Load, Notice, Protocol, Stores};
use crate::interface::quorum_group::QuorumGroup;
use crate::interface::rising::RisingWatch;
use crate::interface::stores::MessageStore;
use crate::interface::stores::Store;
use crate::interface::traced::Traced;
use crate::interface::voters::Voters;
use crate::interface::workload::Workload;
use crate::values::digest::Digest;
use crate::values::id::{Cluster, Incarnation, InstanceId, NodeId, NodeSet, OpId};
use crate::values::rng::Streams;
use crate::values::section::Section as _;

/// All nodes of one run of a protocol, and what uses them.
pub(crate) struct ProtocolHost<'a, P: Protocol> {
    /// `None` in a test cluster.
    experiment: Option<&'a Experiment<P>>,
    config: Cow<'a, P::Config>,
    description: Description<P>,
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
    /// Under an audit: the state before the step at hand, and the message that it handles.
    before: Option<Box<P>>,
    received: Option<Box<(NodeId, P::Message)>>,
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

/// Has the settings of each deployment of a schedule read, with its place. Returns what could not be read.
pub(crate) fn deployments(
    config: &dyn erased_serde::Serialize,
    faults: &[FaultSpec],
    read: &mut dyn FnMut(usize, &serde_json::Value) -> serde_json::Result<()>,
) -> Vec<(usize, String)> {
    let errors = faults.iter().enumerate().filter_map(|(place, spec)| {
        let Fault::Deploy { set, .. } = &spec.fault else { return None };
        let done = serde_json::to_value(config).and_then(|mut settings| {
            for (key, value) in set.as_object().into_iter().flatten() {
                settings[key] = value.clone();
            }
            read(place, &settings)
        });
        Some((place, done.err()?.to_string()))
    });
    errors.collect()
}

/// An experiment without the types of its protocol.
pub(crate) trait ErasedExperiment {
    fn parts(&self) -> (&Setup, &Workload, Contract);
    /// Hands the nodes of a seed to `run`. If that returns the corrupt nodes, the run is reported.
    fn host(
        &self,
        promise: &Promise,
        seed: u64,
        keeps_history: bool,
        run: &mut dyn FnMut(&mut dyn ErasedProtocol) -> Option<NodeSet>,
    ) -> Vec<Section>;
}

impl<P: Protocol> ErasedExperiment for Experiment<P> {
    fn parts(&self) -> (&Setup, &Workload, Contract) {
        (&self.setup, &self.workload, self.contract())
    }

    // Crates that name a built-in protocol then share its copy, with all that it calls, and compile no other.
    #[inline(never)]
    fn host(
        &self,
        promise: &Promise,
        seed: u64,
        keeps_history: bool,
        run: &mut dyn FnMut(&mut dyn ErasedProtocol) -> Option<NodeSet>,
    ) -> Vec<Section> {
        let mut host = ProtocolHost::new(self, promise, seed, keeps_history);
        let Some(corrupt) = run(&mut host) else { return Vec::new() };
        let (cluster, mut survivors) = (self.setup.cluster(), Vec::new());
        for node in cluster.nodes() {
            if let Some(state) = host.states.get_mut(node.index())
                && !corrupt.contains(node)
                && let Some(state) = state.take()
            {
                survivors.push((node, state));
            }
        }
        let minutes = P::report(&self.config, cluster, &survivors);
        host.application.report(&host.stores.load, cluster, minutes)
    }
}

impl<'a, P: Protocol> ProtocolHost<'a, P> {
    /// The nodes of the run with this seed, none of which was booted.
    pub(crate) fn new(
        experiment: &'a Experiment<P>,
        promise: &Promise,
        seed: u64,
        keeps_history: bool,
    ) -> Self {
        let Experiment { config, workload, load, setup } = experiment;
        let (cluster, streams) = (setup.cluster(), Streams::new(seed));
        let run = Run::new(cluster, seed, &workload.groups);
        let mut load = P::Problem::drawn(load, &run).into_owned();
        P::prepare(config, setup.cluster(), &setup.network.regions, seed, &mut load);

        let promise = (setup.judges != Checkers::None).then_some(promise);
        let application = ProblemApplication::new(
            &load,
            cluster,
            workload,
            promise,
            &setup.check,
            &streams,
            keeps_history,
        );
        let monitor = (setup.judges == Checkers::All).then(|| P::monitor(config, cluster));
        let mut host = Self::with(Cow::Borrowed(config), cluster, load, application, monitor);
        host.experiment = Some(experiment);
        host.stores.messages = MessageStore::with_payload(workload.groups.benchmark, P::PAYLOADS);
        deployments(config, &setup.faults, &mut |fault, settings| {
            host.deployed.push((fault, P::Config::of_json(settings)?));
            Ok(())
        });
        // A large world would take a third more if this grew by doubling.
        let on_network = if P::TRAITS.clients_on_network { workload.clients } else { 0 };
        host.states.reserve_exact((setup.nodes + on_network) as usize);
        host
    }

    pub(crate) fn with(
        config: Cow<'a, P::Config>,
        cluster: Cluster,
        load: Load<P>,
        application: ProblemApplication<P::Problem>,
        monitor: Option<P::Monitor>,
    ) -> Self {
        Self {
            experiment: None,
            description: P::describe(&config, cluster),
            config,
            deployed: Vec::new(),
            versions: Vec::new(),
            states: Vec::new(),
            stores: Stores::new(Arc::new(load)),
            application,
            monitor,
            rising: RisingWatch::default(),
            before: None,
            received: None,
        }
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

    /// Monitors a node that has other rising numbers than before, or one that fell.
    #[cold]
    #[inline(never)]
    fn monitor_numbers(
        &mut self,
        instance: InstanceId,
        node: NodeId,
        life: Incarnation,
    ) -> Option<Box<Violation>> {
        let state = self.states[instance.index()].as_ref()?;
        observe(self.monitor.as_mut()?, node, life, state).or_else(|| {
            let whom = (instance, node, life);
            self.rising.observe(P::RISING, whom, |readings| state.rising(readings)).map(Box::new)
        })
    }

    pub(crate) fn state(&self, instance: InstanceId) -> Option<&P> {
        self.states.get(instance.index())?.as_ref()
    }

    /// How many messages, indications and records are stored.
    #[cfg(test)]
    pub(crate) fn stored(&self) -> [usize; 3] {
        let Stores { messages, records, .. } = &self.stores;
        [messages.len(), self.application.indications.len(), records.len()]
    }
}

impl<P: Protocol> ErasedProtocol for ProtocolHost<'_, P> {
    fn facts(&self) -> HostFacts {
        let description = &self.description;
        HostFacts {
            messages: P::Message::KINDS,
            records: P::Record::KINDS,
            clients_on_network: P::TRAITS.clients_on_network,
            term: P::TRAITS.term,
            marks: P::MARKS,
            metrics: P::Problem::METRICS,
            properties: P::Problem::PROPERTIES,
            detects_disk_loss: P::TRAITS.detects_disk_loss,
            deploys_gracefully: description.deploys_gracefully,
            is_machine: P::TRAITS.is_machine,
            clients_keep_connections: description.clients_keep_connections,
            leaves_on_stop: description.leaves_on_stop,
            is_monitored: self.monitor.is_some() && (P::Monitor::WATCHES || !P::RISING.is_empty()),
            span: P::Problem::SPAN,
            premises: description.premises,
            clock_offset_for_liveness: description.clock_offset_for_liveness,
            is_service: P::Problem::ABOUT.is_service,
            refusal_is_result: P::Problem::REFUSAL_IS_RESULT,
            has_agents: P::Problem::HAS_AGENTS,
            has_commit_markers: P::HAS_COMMIT_MARKERS,
            thinks_each_round: P::TRAITS.thinks_each_round,
            rotates_leader: P::TRAITS.rotates_leader,
            has_controller: P::TRAITS.has_controller,
            needs_true_time: P::TRAITS.needs_true_time,
            knows_writes: description.has_write.is_some(),
            fetches: description.fetched.is_some(),
            clients_reach_both_sides: description.clients_reach_both_sides,
        }
    }

    fn has_write(&self, instance: InstanceId, op: OpId) -> bool {
        self.description
            .has_write
            .zip(self.state(instance))
            .is_some_and(|(has, state)| has(state, op))
    }

    fn fetched_bytes(&self, receiver: NodeId, message: MessageId) -> u32 {
        let (Some(fetched), Some(state)) =
            (self.description.fetched, self.state(InstanceId(receiver.0)))
        else {
            return 0;
        };

        let messages = &self.stores.messages;
        let lacking = fetched(state, receiver, messages.get(message));
        lacking.iter().map(|it| messages.size(it)).fold(0, u32::saturating_add)
    }

    fn replica_group(&self, op: OpId, cluster: Cluster) -> Option<u32> {
        let request = self.application.clients.request(op);
        (self.description.replica_group)(&self.config, cluster, &self.stores.load, request)
    }

    fn voters(&self) -> Option<Voters> {
        self.description.voters.clone()
    }

    fn is_for_voter(&self, message: MessageId) -> bool {
        (self.description.is_for_voter)(self.stores.messages.get(message))
    }

    fn quorum_groups(&self, instances: &mut dyn Iterator<Item = InstanceId>) -> Vec<QuorumGroup> {
        let Some(experiment) = self.experiment else { return Vec::new() };
        let (mut running, mut states) = (NodeSet::EMPTY, Vec::new());
        for instance in instances {
            let Some(state) = self.state(instance) else { continue };
            states.push(state);
            if instance.0 < experiment.setup.nodes {
                running.insert(NodeId(instance.0));
            }
        }
        experiment.quorum_groups(&running, &states, &self.stores.load)
    }

    fn boot<'a>(&'a mut self, disk: &[Stored<RecordId>], call: &'a mut Call<'a>) {
        let instance = call.instance;
        let disk = self.stores.records.read(instance, disk);
        let Self { config, deployed, versions, stores, application, .. } = self;
        let indications = &mut application.indications;
        let config = settings_of(&**config, deployed, versions, instance);
        let mut ctx = Context { call, config, stores, indications };
        let state = P::boot(&disk, &mut ctx);
        while self.states.len() <= instance.index() {
            self.states.push(None);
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
            Input::Refused(peer) => state.on_refused(peer, ctx),
            Input::Voters(change) => state.on_notice(Notice::Voters(change), ctx),
            Input::Machine(event) => state.on_notice(Notice::Machine(event), ctx),
            Input::Stop => state.on_stop(ctx),
            Input::Reconnected(peer) => state.on_reconnect(peer, ctx),
            Input::Member(node, joins) => state.on_notice(Notice::Member { node, joins }, ctx),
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
    ) -> Option<Box<Violation>> {
        let (state, monitor) =
            (self.states.get(instance.index())?.as_ref()?, self.monitor.as_mut()?);
        if !P::RISING.is_empty()
            && !self.rising.glance(instance, life, |readings| state.rising(readings))
        {
            return self.monitor_numbers(instance, node, life);
        }
        if monitor.has_seen(node, life, state) { None } else { observe(monitor, node, life, state) }
    }

    fn check_restart(&self, disk: &[Stored<RecordId>], call: &Call<'_>) -> Audited {
        let Call { common, instance, me, now, clock, sway, written, needed, .. } = *call;
        let config = settings_of(&*self.config, &self.deployed, &self.versions, instance);
        let mut boot = || {
            let (random, actions) = (&mut call.random.clone(), &mut Vec::new());
            let call = &mut Call {
                common,
                instance,
                me,
                now,
                clock,
                sway,
                random,
                written,
                needed,
                actions,
            };
            let (stores, indications) =
                (&mut Stores::new(Arc::clone(&self.stores.load)), &mut Store::new());
            P::boot(
                &self.stores.records.read(instance, disk),
                &mut Context { call, config, stores, indications },
            )
        };
        let mut check =
            RestartCheck { config, node: me, boot: &mut boot, found: Audited::default() };
        self.state(instance).into_iter().for_each(|state| state.check_restart(&mut check));
        check.found
    }

    fn begin_step(&mut self, instance: InstanceId, input: &Input) {
        self.before = self.state(instance).and_then(P::copy_before_step).map(Box::new);
        self.received = match *input {
            Input::Message(from, message) => {
                Some(Box::new((from, self.stores.messages.get(message).clone())))
            }
            _ => None,
        };
    }

    fn check_step(&mut self, made: &MadeStep<'_>) -> Audited {
        let MadeStep { instance, node, cluster, actions, untrusted, heard } = *made;
        let (mut sent, mut persisted, mut announced, mut answers) =
            (Vec::new(), Vec::new(), Vec::new(), Vec::new());
        for action in actions {
            match *action {
                Action::Send { to, message, .. } => {
                    sent.push((to, self.stores.messages.get(message)));
                }
                Action::Persist { record } | Action::Compact { record } => {
                    persisted.push(self.stores.records.get(instance, record));
                }
                Action::Announce(event) => announced.push(event),
                Action::Indicate { answers: Some(op), slot, .. }
                    if P::Problem::answer(self.application.indications.get(slot))
                        == Answer::Done =>
                {
                    answers.push(Answered {
                        op,
                        request: self.application.clients.request(op),
                        heard: heard(op),
                    });
                }
                _ => {}
            }
        }
        let mut step = StepCheck {
            config: settings_of(&*self.config, &self.deployed, &self.versions, instance),
            cluster,
            node,
            before: self.before.as_deref(),
            received: self.received.as_deref().map(|(from, message)| (*from, message)),
            sent: &sent,
            persisted: &persisted,
            announced: &announced,
            answers: &answers,
            states: &self.states,
            untrusted,
            found: Audited::default(),
        };
        self.state(instance).into_iter().for_each(|state| state.check_step(&mut step));
        step.found
    }

    fn fetch(&self, soon: &[(InstanceId, Option<MessageId>)]) -> u32 {
        let touch = |(instance, message): &(InstanceId, Option<MessageId>)| {
            let state = u32::from(self.states[instance.index()].is_some());
            state + message.map_or(0, |message| self.stores.messages.touch(message))
        };
        soon.iter().map(touch).sum()
    }

    fn take_log(&mut self, slot: u32) -> Line {
        self.stores.logs.take(slot)
    }

    fn timers(&self) -> Vec<String> {
        let names = self.stores.timers.names();
        all_words(names.len(), &|number| &names[number])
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
        Some(words(true, self.state(instance)?))
    }

    fn describe(&self, subject: Subject, in_words: bool) -> Described {
        match subject {
            Subject::Message(message) => {
                let traced = match in_words {
                    true => self.stores.messages.get(message).traced(),
                    false => Traced::Text(String::new()),
                };
                (traced, self.stores.messages.digest(message))
            }
            Subject::Timer(timer) => {
                let timer = self.stores.timers.name(timer);
                (Traced::Text(words(in_words, &timer)), Digest::of(&timer))
            }
            Subject::Request(op) => self.application.describe_request(op, in_words),
            Subject::Indication(answers, slot) => {
                self.application.describe_indication(answers, slot, in_words)
            }
        }
    }
}

/// Apart from its caller, which mostly has nothing to show.
#[inline(never)]
fn observe<P: Protocol>(
    monitor: &mut P::Monitor,
    node: NodeId,
    life: Incarnation,
    state: &P,
) -> Option<Box<Violation>> {
    monitor.observe(node, life, state).map(Box::new)
}

/// A value in words, if they are asked for.
fn words(in_words: bool, value: &dyn fmt::Debug) -> String {
    if in_words { format!("{value:?}") } else { String::new() }
}

fn all_words<'v>(count: usize, value: &dyn Fn(usize) -> &'v dyn fmt::Debug) -> Vec<String> {
    (0..count).map(|number| words(true, value(number))).collect()
}
