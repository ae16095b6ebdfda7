//! The application of one run: client requests, the history, and its checkers and metrics.
//!
//! Generic over the problem alone, so that it is compiled once for all protocols that solve it.

use std::collections::VecDeque;
use std::hash::Hash;

use crate::checking::checker::{Checker, Class, End, Proof, Property, Violation};
use crate::checking::checker_set::Found;
use crate::checking::gauge::{Reading, Totals, Traffic};
use crate::checking::history::{Entry, Event};
use crate::checking::obligations::{Answers, Counts, Obligations};
use crate::checking::report::Section;
use crate::checking::service::ServiceRecord;
use crate::interface::erased::{
    Closing, Described, ErasedApplication, Finding, Heard, Moment, Seen, Shown,
};
use crate::interface::problem::{
    Answer, Client, Problem, ProblemCheckers, ProblemGauge, Promise, ReportInput,
};
use crate::interface::stores::Store;
use crate::interface::traced::{Traced, Value};
use crate::interface::workload::Workload;
use crate::values::digest::Digest;
use crate::values::id::{ClientId, Cluster, NodeId, NodeSet, OpId};
use crate::values::packed::PackedVec;
use crate::values::rng::{ChaCha, Stream, Streams};
use crate::values::time::{Duration, DurationRange, Time};

/// The clients, and what each requested so far.
pub(crate) struct Clients<Pr: Problem>(Vec<Requests<Pr>>);

struct Requests<Pr: Problem> {
    client: Box<dyn Client<Pr>>,
    contents: ChaCha,
    /// What the scenario has it request; `None` for a drawn request.
    given: VecDeque<Option<Pr::Request>>,
    made: PackedVec<Pr::Request>,
}

impl<Pr: Problem> Clients<Pr> {
    pub(crate) fn request(&self, op: OpId) -> &Pr::Request {
        &self.0[op.client.0 as usize].made[op.sequence as usize]
    }
}

pub(crate) type ProblemHistory<Pr> =
    Vec<Entry<<Pr as Problem>::Request, <Pr as Problem>::Indication>>;

/// A property, and what its checker saw.
struct Checked {
    name: &'static str,
    class: Class,
    /// The number of its checker.
    number: usize,
    proof: Proof,
    /// Whether the protocol promises it.
    promised: bool,
    is_broken: bool,
    /// Whether anything could have broken it, and whether that was after the last faults.
    is_tested: [bool; 2],
    /// The obligations at the end of the measured run; `None` if the checker reports none.
    counts: Option<Counts>,
    /// Those that were left when clients had asked nothing for a while.
    at_rest: Option<Counts>,
}

/// What a checker reports; `None` if it reports nothing.
fn report<'a, Q, I>(
    checker: &dyn Checker<Q, I>,
    end: &'a End,
    answers: &'a Answers,
    are_disks_intact: bool,
) -> Option<Obligations<'a>> {
    let mut obligations = Obligations::with_answers(end, answers, are_disks_intact);
    checker.report(&mut obligations).then_some(obligations)
}

impl Checked {
    /// The properties with these names and classes.
    fn all(
        names: Vec<(&'static str, Class)>,
        promise: &Promise,
        proof: &dyn Fn(usize) -> Proof,
    ) -> Vec<Self> {
        let checked = |(number, (name, class))| Self {
            name,
            class,
            number,
            proof: proof(number),
            promised: promise.includes(name),
            is_broken: false,
            is_tested: [false; 2],
            counts: None,
            at_rest: None,
        };
        names.into_iter().enumerate().map(checked).collect()
    }

    #[cold]
    fn broken(&mut self, witness: String) -> Finding {
        self.is_broken = true;
        (self.class, Violation { property: self.name, witness })
    }

    fn shown<Q, I>(&self, checker: &dyn Checker<Q, I>, closing: &Closing<'_>) -> Shown {
        let Self { name, class, .. } = self;
        let counts = self.at_rest.or(self.counts);
        let has_proof = match self.proof {
            Proof::Course => true,
            Proof::LastAnswer => self.is_tested[1],
            Proof::Rest => self.at_rest.is_some_and(|counts| counts.open == 0),
        };
        let is_seen = match (class, counts) {
            (Class::Safety, _) => self.is_tested.contains(&true),
            (Class::Liveness, None) => closing.is_long_enough && !checker.is_cut_short(),
            (Class::Liveness, Some(Counts { fulfilled, open, late, .. })) => {
                let in_time = open == 0 || closing.is_long_enough;
                closing.end.gst.is_some() && fulfilled > 0 && late == 0 && in_time
            }
        };
        let kept = match self.is_broken {
            true => Some(false),
            false => {
                let is_judged = !closing.is_cut && has_proof && is_seen && !checker.is_undecided();
                is_judged.then_some(true)
            }
        };
        let (promised, counts) = (self.promised, counts.unwrap_or_default());
        Shown { property: name, class: *class, kept, promised, counts }
    }
}

#[cold]
#[inline(never)]
fn tell_found(found: &mut Found, properties: &mut [Checked], findings: &mut Vec<Finding>) {
    findings.extend(found.drain(..).map(|(number, witness)| properties[number].broken(witness)));
}

/// The application of one run, and its checkers.
pub(crate) struct ProblemApplication<Pr: Problem> {
    pub(crate) clients: Clients<Pr>,
    /// What nodes indicated, until it leaves them.
    pub(crate) indications: Store<Pr::Indication>,
    checkers: ProblemCheckers<Pr>,
    properties: Vec<Checked>,
    /// What the checkers found in the entry at hand; kept for its memory.
    found: Found,
    /// Whether all were tested in this part of the run: before the last requests, or since.
    are_tested: bool,
    /// What clients ask at the end, once that is known.
    last: Option<VecDeque<Option<Pr::Request>>>,
    are_disks_intact: bool,
    gauge: Option<ProblemGauge<Pr>>,
    thinking: Vec<DurationRange>,
    /// `None` if nobody will read it.
    history: Option<ProblemHistory<Pr>>,
    /// Digests of what was seen, if an exploration wants them.
    digests: Option<Box<Digests>>,
}

/// Digests of what clients did, in its order, and of what each node indicated, in its.
#[derive(Default)]
struct Digests {
    clients: Digest,
    nodes: Vec<Digest>,
}

impl Digests {
    fn add<Q: Hash, I: Hash>(&mut self, node: NodeId, event: &Event<Q, I>) {
        let (is_of_clients, word) = match event {
            Event::Requested { op, request, reached } => {
                (true, Digest::of(&(op, request, reached)))
            }
            Event::Indicated { answers, indication } => {
                (answers.is_some(), Digest::of(&(answers, indication)))
            }
            Event::Abandoned { op } => (true, Digest::of(op)),
            Event::Booted => (false, 1),
            Event::Crashed => (false, 2),
            Event::Corrupted => (false, 3),
        };
        if is_of_clients {
            return self.clients.pair(node.0.into(), word);
        }
        if self.nodes.len() <= node.index() {
            self.nodes.resize(node.index() + 1, Digest::default());
        }
        self.nodes[node.index()].word(word);
    }
}

impl<Pr: Problem> ProblemApplication<Pr> {
    /// An application whose promise is checked if `promise` names one, with the properties in `added`.
    pub(crate) fn new(
        load: &Pr::Load,
        cluster: Cluster,
        workload: &Workload,
        promise: Option<&Promise>,
        added: &[String],
        streams: &Streams,
        keeps_history: bool,
    ) -> Self {
        let (_, operations) = workload.in_order();
        let mut given: Vec<Vec<_>> = Vec::new();
        for ((op, _), request) in operations.iter().zip(Pr::all_given(load, &operations)) {
            given.resize_with(given.len().max(op.client.0 as usize + 1), Vec::new);
            given[op.client.0 as usize].extend(request);
        }
        let mut given = given.into_iter();
        let clients = Pr::clients(load, cluster, workload.clients);
        let clients = clients.into_iter().zip(0..).map(|(client, number)| Requests {
            client,
            contents: streams.chacha(Stream::Application, number),
            given: given.next().into_iter().flatten().collect(),
            made: PackedVec::new(),
        });
        let mut application = match promise {
            Some(promise) => Self::with(
                Pr::checkers(load, cluster, &promise.with(added, Pr::PROPERTIES)),
                promise,
            ),
            None => Self::of_checkers(Vec::new()),
        };
        application.clients = Clients(clients.collect());
        application.gauge = Pr::gauge(load, cluster);
        application.thinking = Pr::thinking(load);
        application.history = keeps_history.then(Vec::new);
        application
    }

    /// An application without clients and measurements.
    pub(crate) fn of_checkers(properties: Vec<Property<Pr::Request, Pr::Indication>>) -> Self {
        let names = Promise(properties.iter().map(|property| property.name).collect());
        Self::with(Box::new(properties), &names)
    }

    fn with(checkers: ProblemCheckers<Pr>, promise: &Promise) -> Self {
        Self {
            clients: Clients(Vec::new()),
            indications: Store::new(),
            properties: Checked::all(checkers.names(), promise, &|it| checkers.checker(it).proof()),
            checkers,
            found: Vec::new(),
            are_tested: false,
            last: None,
            gauge: None,
            thinking: Vec::new(),
            are_disks_intact: true,
            history: None,
            digests: None,
        }
    }

    fn checker(&self, of: &Checked) -> &dyn Checker<Pr::Request, Pr::Indication> {
        self.checkers.checker(of.number)
    }

    /// The report of the run, with the sections of the protocol.
    #[inline(never)]
    pub(crate) fn report(
        &self,
        load: &Pr::Load,
        cluster: Cluster,
        minutes: Vec<Section>,
    ) -> Vec<Section> {
        let history = self.history.as_deref().unwrap_or_default();
        Pr::report(ReportInput { load, cluster, history, minutes })
    }

    /// What the application saw; empty if it was not kept.
    pub(crate) fn into_history(self) -> ProblemHistory<Pr> {
        self.history.unwrap_or_default()
    }

    pub(crate) fn describe_request(&self, op: OpId, in_words: bool) -> Described {
        let request = self.clients.request(op);
        let value = if in_words { Value::of(request.clone()) } else { Value::default() };
        (Traced::Value(value), Digest::of(&(op, request)))
    }

    pub(crate) fn describe_indication(
        &self,
        answers: Option<OpId>,
        slot: u32,
        in_words: bool,
    ) -> Described {
        let indication = self.indications.get(slot);
        let traced = match in_words {
            true => Pr::traced(indication),
            false => Traced::Value(Value::default()),
        };
        (traced, Digest::of(&(answers, indication)))
    }

    /// Asks the checkers of some properties what is overdue. Returns when the next obligation falls due.
    fn look_at(
        &mut self,
        end: &End,
        answers: &Answers,
        is_asked: fn(Proof) -> bool,
        findings: &mut Vec<Finding>,
    ) -> Option<Time> {
        let mut next: Option<Time> = None;
        for checked in self.properties.iter_mut().filter(|it| !it.is_broken && is_asked(it.proof)) {
            let checker = self.checkers.checker(checked.number);
            let Some(obligations) = report(checker, end, answers, self.are_disks_intact) else {
                continue;
            };
            next = next.into_iter().chain(obligations.next()).min();
            if let Some(witness) = obligations.broken() {
                findings.push(checked.broken(witness));
            }
        }
        next
    }

    /// Notes the properties that an entry could have broken.
    #[inline(never)]
    fn note_tested(&mut self, entry: &Entry<Pr::Request, Pr::Indication>) {
        // Who is pointed elsewhere has learned nothing that could be wrong.
        if matches!(&entry.event, Event::Indicated { indication, .. }
            if matches!(Pr::answer(indication), Answer::Elsewhere(_)))
        {
            return;
        }
        self.are_tested = true;
        for Checked { number, is_tested, .. } in &mut self.properties {
            let is_tested = &mut is_tested[usize::from(self.last.is_some())];
            *is_tested = *is_tested || self.checkers.checker(*number).is_tested_by(entry);
            self.are_tested &= *is_tested;
        }
    }

    /// Shows an event to all that read the history.
    #[inline(never)]
    pub(crate) fn enter(
        &mut self,
        moment: Moment,
        event: Event<Pr::Request, Pr::Indication>,
        findings: &mut Vec<Finding>,
    ) {
        self.enter_in_place(moment, event, findings);
    }

    /// The same without a call, for the most frequent kind of event.
    #[inline(always)]
    fn enter_in_place(
        &mut self,
        moment: Moment,
        event: Event<Pr::Request, Pr::Indication>,
        findings: &mut Vec<Finding>,
    ) {
        let Moment { at, node, incarnation } = moment;
        let entry = Entry { at, node, incarnation, event };
        if let Some(gauge) = &mut self.gauge {
            gauge.observe(&entry);
        }
        self.checkers.observe(&entry, &mut self.found);
        if !self.found.is_empty() {
            tell_found(&mut self.found, &mut self.properties, findings);
        }
        if !self.are_tested {
            self.note_tested(&entry);
        }
        if self.digests.is_some() || self.history.is_some() {
            self.keep(entry);
        }
    }

    #[inline(never)]
    fn keep(&mut self, entry: Entry<Pr::Request, Pr::Indication>) {
        if let Some(digests) = &mut self.digests {
            digests.add(entry.node, &entry.event);
        }
        if let Some(history) = &mut self.history {
            history.push(entry);
        }
    }
}

/// The same moment of a run without a GST: what is kept at rest is due at once then.
fn at_rest(end: &End) -> End {
    End { gst: end.gst.or(Some(Time::ZERO)), ..end.clone() }
}

impl<Pr: Problem> ErasedApplication for ProblemApplication<Pr> {
    fn ask(&mut self, client: ClientId) {
        let Requests { client, contents, given, made } = &mut self.clients.0[client.0 as usize];
        let request = given.pop_front().flatten().unwrap_or_else(|| client.next(contents));
        made.push_with(request, Pr::REQUEST_PACKING);
    }

    fn pause_without_call(
        &mut self,
        client: ClientId,
        now: Time,
        has_answer: bool,
    ) -> Option<Duration> {
        self.clients.0.get_mut(client.0 as usize)?.client.pause_without_call(now, has_answer)
    }

    fn indicate(&mut self, moment: Moment, slot: u32, corrupt: bool, findings: &mut Vec<Finding>) {
        let indication = self.indications.take(slot);
        if !corrupt || Pr::is_adversary_ground_truth(&indication) {
            self.enter_in_place(moment, Event::Indicated { answers: None, indication }, findings);
        }
    }

    fn answer(
        &mut self,
        moment: Moment,
        op: OpId,
        slot: u32,
        heard: Heard,
        findings: &mut Vec<Finding>,
    ) -> Answer {
        let indication = self.indications.take(slot);
        let answer = Pr::answer(&indication);
        if !heard.corrupt || Pr::is_adversary_ground_truth(&indication) {
            if heard.waits {
                self.clients.0[op.client.0 as usize].client.hear(op.sequence, &indication);
            }
            self.enter(moment, Event::Indicated { answers: Some(op), indication }, findings);
        }
        answer
    }

    fn copy(&mut self, slot: u32) -> u32 {
        let copy = self.indications.get(slot).clone();
        self.indications.put(copy)
    }

    fn hear(&mut self, op: OpId, slot: u32, corrupt: bool) {
        let indication = self.indications.take(slot);
        if !corrupt || Pr::is_adversary_ground_truth(&indication) {
            self.clients.0[op.client.0 as usize].client.hear(op.sequence, &indication);
        }
    }

    fn discard(&mut self, slot: u32) {
        self.indications.take(slot);
    }

    fn observe(&mut self, moment: Moment, seen: Seen, findings: &mut Vec<Finding>) {
        let event = match seen {
            Seen::Requested { op, reached } => {
                Event::Requested { op, request: self.clients.request(op).clone(), reached }
            }
            Seen::Abandoned { op } => Event::Abandoned { op },
            Seen::Booted => Event::Booted,
            Seen::Crashed => Event::Crashed,
            Seen::Corrupted => Event::Corrupted,
        };
        self.enter(moment, event, findings);
    }

    fn must_wait(&self) -> bool {
        self.properties.iter().any(|it| self.checker(it).must_wait())
    }

    fn is_settled(&self, core: &NodeSet, promised: bool) -> bool {
        let mut asked = self.properties.iter().filter(|it| it.promised || !promised);
        asked.all(|it| self.checker(it).is_settled(core))
            && self.gauge.as_ref().is_none_or(|gauge| gauge.is_complete(core))
    }

    fn look(&mut self, end: &End, answers: &Answers, findings: &mut Vec<Finding>) -> Option<Time> {
        self.look_at(end, answers, |proof| proof != Proof::Rest, findings)
    }

    fn look_at_rest(&mut self, end: &End, findings: &mut Vec<Finding>) {
        let none = Answers::default();
        for checked in &mut self.properties {
            let is_judged = checked.class == Class::Safety || end.gst.is_some();
            if checked.proof == Proof::Rest && is_judged {
                checked.at_rest = report(
                    self.checkers.checker(checked.number),
                    &at_rest(end),
                    &none,
                    self.are_disks_intact,
                )
                .map(|it| it.counts());
            }
        }
        self.look_at(&at_rest(end), &none, |proof| proof == Proof::Rest, findings);
    }

    fn count(&mut self, end: &End, answers: &Answers) {
        for checked in &mut self.properties {
            checked.counts =
                report(self.checkers.checker(checked.number), end, answers, self.are_disks_intact)
                    .map(|it| it.counts());
        }
    }

    fn is_open(&self, end: &End) -> bool {
        let none = Answers::default();
        let is_open = |it: &Checked| {
            report(self.checker(it), end, &none, self.are_disks_intact)
                .is_some_and(|it| it.counts().open > 0)
        };
        let in_course = |it: &&Checked| it.proof != Proof::Rest;
        self.properties.iter().filter(in_course).any(is_open)
    }

    fn is_restless(&self, end: &End) -> bool {
        let none = Answers::default();
        let is_open = |it: &Checked| {
            let open = report(self.checker(it), &at_rest(end), &none, self.are_disks_intact)
                .is_some_and(|it| it.counts().open > 0);
            it.proof == Proof::Rest && !it.is_broken && open
        };
        self.properties.iter().any(is_open)
    }

    fn needs_rest(&self) -> bool {
        self.properties.iter().any(|it| it.proof == Proof::Rest)
    }

    fn prepare_last(&mut self) -> u32 {
        let made = &mut self
            .clients
            .0
            .iter()
            .flat_map(|Requests { made, .. }| (0..made.len()).map(|at| &made[at]));
        let last: VecDeque<_> = Pr::last_requests(made).into();
        let count = last.len() as u32;
        (self.last, self.are_tested) = (Some(last), false);
        count
    }

    fn ask_last(&mut self, client: ClientId) {
        let next = self.last.as_mut().and_then(VecDeque::pop_front).flatten();
        let Requests { client, contents, made, .. } = &mut self.clients.0[client.0 as usize];
        made.push_with(next.unwrap_or_else(|| client.next(contents)), Pr::REQUEST_PACKING);
    }

    fn shown(&self, closing: &Closing<'_>) -> Vec<Shown> {
        self.properties.iter().map(|it| it.shown(self.checker(it), closing)).collect()
    }

    fn is_undecided(&self) -> bool {
        self.properties.iter().any(|it| it.promised && self.checker(it).is_undecided())
    }

    fn conclude(&mut self, end: &End, findings: &mut Vec<Finding>) {
        let open = self.properties.iter_mut().filter(|it| !it.is_broken && it.counts.is_none());
        for checked in open {
            if let Some(witness) = self.checkers.checker_mut(checked.number).conclude(end) {
                findings.push(checked.broken(witness));
            }
        }
    }

    fn measure(&mut self, traffic: Traffic, end: &End) -> Reading {
        let Some(gauge) = &mut self.gauge else { return Reading::default() };
        gauge.record_traffic(traffic);
        gauge.conclude(end)
    }

    fn lose_data(&mut self) {
        self.are_disks_intact = false;
    }

    fn expect_faults(&mut self) {
        self.gauge.iter_mut().for_each(|gauge| gauge.expect_faults());
    }

    fn take_thinking(&mut self) -> Vec<DurationRange> {
        std::mem::take(&mut self.thinking)
    }

    fn request_payloads(&self, op: OpId) -> usize {
        Pr::request_payloads(self.clients.request(op))
    }

    fn answer_payloads(&self, slot: u32) -> usize {
        Pr::answer_payloads(self.indications.get(slot))
    }

    fn record_round(&mut self, node: NodeId, round: u64) {
        if let Some(gauge) = &mut self.gauge {
            gauge.record_round(node, round);
        }
    }

    fn watched_node(&self) -> Option<NodeId> {
        self.gauge.as_ref()?.watched_node()
    }

    fn record_reach(&mut self, at: Time, running: &NodeSet, connected: &NodeSet) {
        if let Some(gauge) = &mut self.gauge {
            gauge.record_reach(at, running, connected);
        }
    }

    fn keep_reads(&mut self) {
        self.gauge.iter_mut().for_each(|gauge| gauge.keep_reads());
    }

    fn take_reads(&mut self) -> Vec<(Time, bool)> {
        self.gauge.as_mut().map(|gauge| gauge.take_reads()).unwrap_or_default()
    }

    fn service(&self, end: Time) -> Option<ServiceRecord> {
        self.gauge.as_ref()?.service(end)
    }

    fn record_totals(&mut self, totals: &Totals) -> Option<u64> {
        let gauge = self.gauge.as_mut()?;
        gauge.record_totals(totals);
        gauge.tokens()
    }

    fn keep_digests(&mut self) {
        self.digests = Some(Box::default());
    }

    fn digest(&self) -> u64 {
        let Some(digests) = &self.digests else { return 0 };
        let mut all = digests.clients;
        digests.nodes.iter().for_each(|node| all.word(node.value()));
        all.value()
    }
}
