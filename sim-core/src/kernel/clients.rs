//! Clients of a run: next requests, pending operations and timeouts.

mod attempts;
mod backoff;
mod calls;
mod measuring;
mod recorded;
mod whereabouts;

pub(crate) use backoff::{Backoff, Overdue};
pub(crate) use measuring::Measured;
pub(crate) use recorded::{Kind, LONGEST_ATTEMPT, Recorded};

use self::calls::Calls;
use crate::checking::service::outages::Fate;
use crate::interface::call_failures::CallFailures;
use crate::interface::model_calls::ModelCalls;
use crate::interface::providers::Providers;
use crate::interface::workload::{Arrivals, Asks, ClientsAt, Followers, Retry, Workload};
use crate::kernel::client_places::{ClientPlaces, Place};
use crate::values::id::{ClientId, Cluster, NodeId, NodeSet, OpId};
use crate::values::packed::{Pack, PackedVec, Packer, Unpacker};
use crate::values::rng::{ChaCha, Random as _, Stream, Streams};
use crate::values::time::{Duration, DurationRange, Time};

/// How far an operation has come.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Stage {
    Waiting,
    Done,
    Refused,
    /// Its client went away.
    Abandoned,
    /// Its client failed it, and went on.
    GivenUp,
}

#[derive(Clone, Copy)]
struct Operation {
    /// When the client meant to ask; latency counts from here.
    started: Time,
    stage: Stage,
    /// How often it was asked.
    attempts: u32,
    /// Where it was asked last.
    node: NodeId,
    /// How often nodes forwarded the last attempt.
    forwards: u32,
    /// How often it was refused since its last timeout.
    refusals: u32,
    /// When its client stopped waiting for it.
    ended: Option<Time>,
    /// What its answer showed, once it is done.
    answer: Fate,
    /// These two are noted only in runs that [have groups](Clients::has_groups).
    kind: Kind,
    place: Place,
}

impl Operation {
    fn new(started: Time, node: NodeId) -> Self {
        Self {
            started,
            stage: Stage::Waiting,
            attempts: 1,
            node,
            forwards: 0,
            refusals: 0,
            ended: None,
            answer: Fate::Failed,
            kind: Kind::default(),
            place: Place::Outside,
        }
    }

    /// When it was answered as done.
    fn answered(&self) -> Option<Time> {
        self.ended.filter(|_| self.stage == Stage::Done)
    }
}

impl Pack for Operation {
    fn pack(&self, out: &mut Packer) {
        self.started.pack(out);
        // Most operations have no group, and then these take one byte.
        let has_group = (self.kind, self.place) != (Kind::default(), Place::Outside);
        out.put(self.stage as u64 | (self.answer as u64) << 3 | u64::from(has_group) << 5);
        if has_group {
            out.put(u64::from(self.kind.replicas) << 1 | u64::from(self.kind.is_write));
            out.put(self.place.number());
        }
        ((self.attempts, self.node), (self.forwards, self.refusals)).pack(out);
        self.ended.map(|ended| ended.since(self.started)).pack(out);
    }

    fn unpack(from: &mut Unpacker) -> Self {
        let started: Time = from.value();
        let word = from.take() as usize;
        let stages =
            [Stage::Waiting, Stage::Done, Stage::Refused, Stage::Abandoned, Stage::GivenUp];
        let answers = [Fate::Answered, Fate::Repeated, Fate::ReadLocally, Fate::Failed];
        let (stage, answer) = (stages[word & 7], answers[word >> 3 & 3]);
        let (mut kind, mut place) = (Kind::default(), Place::Outside);
        if word >> 5 == 1 {
            let word = from.take();
            kind = Kind { replicas: (word >> 1) as u32, is_write: word & 1 == 1 };
            place = Place::of_number(from.take());
        }
        let ((attempts, node), (forwards, refusals)) = from.value();
        let ended = from.value::<Option<Duration>>().map(|waited| started + waited);
        Self { started, stage, attempts, node, forwards, refusals, ended, answer, kind, place }
    }
}

#[derive(Clone)]
struct Caller {
    arrivals: ChaCha,
    /// When it makes the operations that the scenario gives, and which node it asks first.
    given: Vec<(Time, Option<NodeId>)>,
    operations: PackedVec<Operation>,
    /// How many of the first of them were answered, or given up before the last answer.
    over: usize,
    /// How many of them wait for an answer.
    waiting: usize,
    gone: bool,
    /// How many of its operations it made at the end of the run, outside of what is judged.
    last: usize,
    /// The node that answered last, or that a redirect named.
    leader: Option<NodeId>,
    /// Whether it is down with its site.
    is_down: bool,
    /// Whether its next request comes without a model call, as the read of a step does.
    skips_call: bool,
}

/// All clients of one run.
#[derive(Clone)]
pub(crate) struct Clients {
    /// Without the given operations, which the callers have.
    workload: Workload,
    are_given: bool,
    cluster: Cluster,
    /// Whether each client asks at a node of its own.
    on_network: bool,
    /// The nodes of each region.
    regions: Vec<Vec<NodeId>>,
    /// Where clients on the network stand when the run begins.
    pub(crate) places: ClientPlaces,
    /// All places at which they can stand, in order.
    places_in_use: Vec<Place>,
    /// Whether a fault can cut off some clients of one region.
    pub(crate) can_be_split: bool,
    /// Whether a refusal serves them.
    pub(crate) refusal_is_result: bool,
    /// Whether the service has faults, which can stop some of its requests while others are answered.
    pub(crate) has_groups: bool,
    /// Whether each client waits for a connection of its own, so that one can be served long before another.
    pub(crate) keep_connections: bool,
    /// Whether requests for different keys need different nodes.
    pub(crate) has_replica_groups: bool,
    /// How long a client waits for a request in all; `None` if until it is answered.
    pub(crate) fail_after: Option<Duration>,
    /// The acknowledged writes that are lost, in order; known when the run ends.
    lost: Vec<OpId>,
    first_fault: Time,
    callers: Vec<Caller>,
    made: u32,
    waiting: u32,
    until: Time,
    /// Whether each client is the agent at its node, and crashes with it.
    pub(crate) are_agents: bool,
    /// Whether all got one question at the start, and think before they answer it.
    have_one_question: bool,
    /// How long each client thinks, if the problem says so in place of `ready_after`.
    thinking: Vec<DurationRange>,
    /// The model calls that precede requests, if the scenario has any.
    pub(crate) calls: Option<Calls>,
    /// The requests that were never made, because their calls failed.
    dropped: u32,
    /// The agents whose open requests no metric counts.
    left_out: NodeSet,
    /// When the warm-up ends.
    pub(crate) warm: Option<Time>,
    /// The requests that one operation stands for.
    pub(crate) batch: u32,
}

/// A request as the judge of the service sees it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Request {
    pub(crate) op: OpId,
    pub(crate) asked: Time,
    /// The node that was asked last.
    pub(crate) node: NodeId,
    pub(crate) is_answered: bool,
    /// When its client stopped waiting.
    pub(crate) left: Option<Time>,
    /// After which time its client repeats it.
    pub(crate) repeats: Duration,
}

impl Request {
    /// When its client asks for the first time at `calm` or later: what it asked before may be lost.
    pub(crate) fn wanted(&self, calm: Time) -> Time {
        let missed = calm.since(self.asked).as_nanos().div_ceil(self.repeats.as_nanos().max(1));
        let wait = self.repeats.as_nanos().saturating_mul(missed);
        self.asked.checked_add(Duration::from_nanos(wait)).unwrap_or(Time::NEVER)
    }
}

impl Clients {
    pub(crate) fn new(
        workload: &Workload,
        on_network: bool,
        cluster: Cluster,
        regions: Vec<Vec<NodeId>>,
        horizon: Time,
        streams: &Streams,
    ) -> Self {
        let are_given = !workload.operations.is_empty();
        let mut given = if are_given { workload.given() } else { Vec::new() }.into_iter();
        let callers = (0..workload.clients).map(|client| Caller {
            arrivals: streams.chacha(Stream::Arrivals, u64::from(client)),
            given: (given.next().into_iter().flatten())
                .map(|operation| (Time::ZERO + operation.at, operation.node))
                .collect(),
            operations: PackedVec::new(),
            over: 0,
            waiting: 0,
            gone: false,
            last: 0,
            leader: None,
            is_down: false,
            skips_call: false,
        });
        Self {
            callers: callers.collect(),
            until: match workload.until {
                Some(until) if !are_given => Time::ZERO + until,
                _ => horizon,
            },
            workload: Workload { operations: Vec::new(), ..workload.clone() },
            are_given,
            cluster,
            on_network,
            regions,
            places: ClientPlaces::default(),
            places_in_use: Vec::new(),
            can_be_split: false,
            refusal_is_result: false,
            has_groups: false,
            keep_connections: false,
            has_replica_groups: false,
            fail_after: None,
            lost: Vec::new(),
            first_fault: Time::ZERO,
            made: 0,
            waiting: 0,
            are_agents: false,
            have_one_question: false,
            thinking: Vec::new(),
            calls: None,
            dropped: 0,
            left_out: NodeSet::EMPTY,
            warm: None,
            batch: 1,
        }
    }

    /// The nodes are no servers. If they `decide`, time to think belongs to the decision.
    pub(crate) fn belong_to_agents(&mut self, decide: bool, thinking: Vec<DurationRange>) {
        let Workload { ready_after, rate, .. } = self.workload;
        let thinks = ready_after.is_some() || !thinking.is_empty();
        self.are_agents = self.are_tied();
        self.have_one_question = decide && thinks && rate.is_none() && !self.are_given;
        self.thinking = thinking;
    }

    pub(crate) fn call_models(
        &mut self,
        settings: ModelCalls,
        failures: CallFailures,
        providers: Providers,
        seed: u64,
    ) {
        self.calls =
            Calls::new(settings, failures, providers, seed, self.callers.len(), self.start());
    }

    /// How long a client waits after a request that failed, if no model call comes before the next one.
    pub(crate) const fn backoff(&self) -> Duration {
        self.workload.timeout
    }

    /// The time that the next call of a client loses to attempts that fail.
    fn time_of_failures(&self, client: ClientId) -> Duration {
        self.calls.as_ref().map_or(Duration::ZERO, |calls| calls.time_of_failures(client))
    }

    fn call_time(&self, client: ClientId) -> Option<DurationRange> {
        self.calls.as_ref()?.thinking(client)
    }

    /// Whether the next request of a closed loop is that of a thinking agent whose node is down.
    pub(crate) fn is_absent(&self, client: ClientId, up: &NodeSet) -> bool {
        let Some(calls) = &self.calls else { return false };
        // A single request waits for its node, as that of any client does.
        let is_loop = self.workload.rate.is_none()
            && !self.are_given
            && self.workload.requests.is_none_or(|most| most > self.workload.clients);
        let node = NodeId((calls.agent(client) % self.cluster.n as usize) as u32);
        is_loop && calls.thinking(client).is_some() && !up.contains(node)
    }

    /// Leaves out the request of an absent agent. Returns when the next one is due.
    pub(crate) fn skip_turn(
        &mut self,
        client: ClientId,
        now: Time,
        without_call: Option<Duration>,
    ) -> Option<Time> {
        self.calls.as_mut()?.miss_turn(client, now);
        let next = self
            .next_closed(client, now, without_call)?
            .max(now.checked_add(self.workload.timeout)?);
        (next < self.until && !self.is_exhausted(now)).then_some(next)
    }

    /// Drops the request of a client, and returns `true`, if the call for it has failed in all its attempts.
    pub(crate) fn drops_request(&mut self, client: ClientId) -> bool {
        let has_call = self.is_closed_loop() && !self.callers[client.0 as usize].skips_call;
        let Some(calls) = self.calls.as_mut().filter(|_| has_call) else { return false };
        let is_dropped = calls.abandon(client);
        if is_dropped {
            calls.pass_turn(client);
            self.dropped += 1;
        }
        is_dropped
    }

    /// When a client that has dropped a request makes the next one, if it has any left.
    pub(crate) fn due_after_drop(
        &mut self,
        client: ClientId,
        now: Time,
        without_call: Option<Duration>,
    ) -> Option<Time> {
        if self.workload.requests.is_some_and(|most| most <= self.workload.clients) {
            return None;
        }
        // A refusal takes no time, so without this pause an agent would drop requests forever at one instant.
        let next = self.next_closed(client, now, without_call)?;
        Some(next.max(now.checked_add(self.workload.timeout)?)).filter(|it| !self.is_exhausted(*it))
    }

    /// The requests that were made or dropped.
    const fn used_up(&self) -> u32 {
        self.made + self.dropped
    }

    /// When clients begin.
    pub(crate) fn start(&self) -> Time {
        Time::ZERO + self.workload.start
    }

    /// All clients, in order.
    pub(crate) fn ids(&self) -> impl Iterator<Item = ClientId> + use<> {
        (0..self.callers.len() as u32).map(ClientId)
    }

    /// How many operations wait for an answer.
    pub(crate) const fn waiting(&self) -> u32 {
        self.waiting
    }

    /// When a client makes its first request, if it makes any.
    pub(crate) fn first_due(
        &mut self,
        client: ClientId,
        without_call: Option<Duration>,
    ) -> Option<Time> {
        if self.are_given {
            return self.given_due(client, 0);
        }
        if without_call.is_some() {
            return self.next_closed(client, self.start(), without_call);
        }
        let start = self.start();
        if self.is_closed_loop()
            && self.calls.as_mut().is_some_and(|calls| calls.begin(client, start))
        {
            return Some(start);
        }
        let own = self.thinking.get(client.0 as usize).copied().or(self.call_time(client));
        let thinks = |range| self.callers[client.0 as usize].arrivals.between(range);
        let ready = own.or(self.workload.ready_after).map_or(Duration::ZERO, thinks);
        let ready = ready.saturating_add(self.time_of_failures(client));
        let start = Time::ZERO + self.workload.start.saturating_add(ready);
        let pause = match (self.workload.rate, self.workload.arrivals) {
            (None, _) => Duration::ZERO,
            (Some(rate), Arrivals::Even) => rate.interval(self.batch) * u64::from(client.0),
            (Some(_), Arrivals::Poisson) => self.pause(client)?,
        };
        let first = start.checked_add(pause)?;
        (first < self.until).then_some(first)
    }

    /// When a client makes the given operation with this number, if there is one.
    fn given_due(&self, client: ClientId, sequence: usize) -> Option<Time> {
        self.callers[client.0 as usize].given.get(sequence).map(|(at, _)| *at)
    }

    /// The pause before the next request of an open loop.
    fn pause(&mut self, client: ClientId) -> Option<Duration> {
        let mean = self.workload.rate?.interval(self.workload.clients.saturating_mul(self.batch));
        Some(match self.workload.arrivals {
            Arrivals::Even => mean,
            Arrivals::Poisson => {
                let tail = -libm::log(self.callers[client.0 as usize].arrivals.unit());
                Duration::from_nanos_f64(mean.as_nanos() as f64 * tail)
            }
        })
    }

    /// Makes the client's next request: the operation, and when an open loop makes the one after.
    /// `None` if no more may be made.
    pub(crate) fn ask(&mut self, client: ClientId, now: Time) -> Option<(OpId, Option<Time>)> {
        let op = self.ask_more(client, now)?;
        if self.are_given {
            return Some((op, self.given_due(client, op.sequence as usize + 1)));
        }
        let next = self.pause(client).and_then(|pause| now.checked_add(pause));
        Some((op, next.filter(|next| *next < self.until)))
    }

    /// Makes a request of the client beside those of its loop.
    pub(crate) fn ask_more(&mut self, client: ClientId, now: Time) -> Option<OpId> {
        let sequence = self.callers[client.0 as usize].operations.len() as u32;
        let is_last = match self.are_given {
            true => self.given_due(client, sequence as usize).is_none_or(|due| due > now),
            // An agent that is ready early does not take the turn of another.
            false => self.workload.requests.is_some_and(|most| {
                self.used_up() >= most
                    || self.have_one_question && sequence >= most.div_ceil(self.workload.clients)
            }),
        };
        if is_last || self.is_gone(client) {
            return None;
        }
        let node = self.first_node(client, sequence);
        let op = OpId { client, sequence };
        let caller = &mut self.callers[client.0 as usize];
        caller.operations.push(Operation::new(now, node));
        caller.waiting += 1;
        if let Some(calls) = self.calls.as_mut().filter(|_| !caller.skips_call) {
            calls.charge(client);
        }
        self.made += 1;
        self.waiting += 1;
        Some(op)
    }

    /// The node that a client asks first.
    fn first_node(&self, client: ClientId, sequence: u32) -> NodeId {
        if self.on_network {
            return self.cluster.node_of(client);
        }
        if let Some((_, Some(node))) = self.callers[client.0 as usize].given.get(sequence as usize)
        {
            return *node;
        }
        if !self.are_remote() {
            return NodeId(client.0 % self.cluster.n);
        }
        let nearest = self.places.nearest(client, self.cluster);
        match self.workload.asks {
            Asks::Leader => self.callers[client.0 as usize].leader.unwrap_or(nearest),
            Asks::Nearest => nearest,
            Asks::Any => NodeId((nearest.0 + sequence) % self.cluster.n),
        }
    }

    /// Whether the kernel carries requests and answers between clients and nodes.
    pub(crate) fn are_remote(&self) -> bool {
        !self.on_network && self.workload.clients_at == ClientsAt::Network
    }

    /// Whether a node that is asked, and knows the leader, may forward the request: each attempt as
    /// often as there are nodes.
    pub(crate) fn forwards(&mut self, op: OpId) -> bool {
        let most = self.cluster.n;
        let forwards = self.workload.followers == Followers::Forward;
        let operation = self.operation_mut(op);
        operation.forwards += 1;
        forwards && operation.forwards <= most
    }

    /// Counts that a node refused the connection, and returns whether the client tries another at once. After as many
    /// refusals as there are nodes it waits for its timeout, in place of a backoff.
    pub(crate) fn count_refusal(&mut self, op: OpId, node: NodeId) -> bool {
        let most = self.cluster.n;
        let operation = self.operation_mut(op);
        let is_current = operation.stage == Stage::Waiting && operation.node == node;
        operation.refusals += u32::from(is_current);
        is_current && operation.refusals <= most
    }

    pub(crate) fn forget_refusals(&mut self, op: OpId) {
        self.operation_mut(op).refusals = 0;
    }

    /// A node answered a client, which asks it again.
    pub(crate) fn remember(&mut self, client: ClientId, leader: NodeId) {
        self.callers[client.0 as usize].leader = Some(leader);
    }

    /// Where it is asked.
    pub(crate) fn node(&self, op: OpId) -> NodeId {
        self.operation(op).node
    }

    /// How long a client waits for an answer before it is disappointed, whether it retries or not.
    pub(crate) const fn patience(&self) -> Duration {
        self.workload.timeout
    }

    /// The time within which a request is to be answered.
    pub(crate) fn deadline(&self) -> Duration {
        self.workload.deadline.unwrap_or(self.workload.timeout)
    }

    /// How long a client waits before it retries; `None` if it does not.
    pub(crate) fn timeout(&self) -> Option<Duration> {
        (self.workload.retry != Retry::Never).then_some(self.workload.timeout)
    }

    /// Whether the client went away.
    pub(crate) fn is_gone(&self, client: ClientId) -> bool {
        self.callers[client.0 as usize].gone
    }

    /// The client goes away; gives the operations that it waited for.
    pub(crate) fn send_away(&mut self, client: ClientId, now: Time) -> Vec<OpId> {
        self.callers[client.0 as usize].gone = true;
        self.abandon(client, now)
    }

    /// The client stops waiting; gives the operations that it waited for.
    fn abandon(&mut self, client: ClientId, now: Time) -> Vec<OpId> {
        let caller = &mut self.callers[client.0 as usize];
        let all = caller.operations.iter().zip(0..);
        let waiting = all.filter(|(operation, _)| operation.stage == Stage::Waiting);
        let open: Vec<OpId> = waiting.map(|(_, sequence)| OpId { client, sequence }).collect();
        for op in &open {
            let operation = &mut caller.operations[op.sequence as usize];
            (operation.stage, operation.ended) = (Stage::Abandoned, Some(now));
        }
        caller.waiting = 0;
        self.waiting -= open.len() as u32;
        open
    }

    /// How often the operation was asked, while it waits.
    pub(crate) fn attempts(&self, op: OpId) -> Option<u32> {
        let operation = self.operation(op);
        (operation.stage == Stage::Waiting).then_some(operation.attempts)
    }

    /// Turns to another node, or to the same one again, for an operation that waits.
    pub(crate) fn turn(&mut self, op: OpId, hint: Option<NodeId>) {
        let n = self.cluster.n;
        let (retry, stays) = (self.workload.retry, self.on_network);
        self.callers[op.client.0 as usize].leader = hint.filter(|hint| hint.0 < n);
        let operation = self.operation_mut(op);
        operation.attempts += 1;
        operation.forwards = 0;
        operation.node = match (retry, hint) {
            _ if stays => operation.node,
            (Retry::Next | Retry::Never, Some(hint)) if hint.0 < n => hint,
            (Retry::Next, _) => NodeId((operation.node.0 + 1) % n),
            _ => operation.node,
        };
    }

    /// Whether a client that is pointed elsewhere goes there.
    pub(crate) fn wanders(&self) -> bool {
        let follows = match self.workload.retry {
            Retry::Next | Retry::Never => true,
            Retry::Same => false,
        };
        follows && !self.on_network
    }

    /// All requests with what became of them, or only those that can still be owed.
    pub(crate) fn requests(&self, with_all: bool) -> impl Iterator<Item = Request> + '_ {
        self.callers.iter().zip(0..).flat_map(move |(caller, client)| {
            let count = caller.operations.len() - caller.last;
            let first = if with_all { 0 } else { caller.over.min(count) };
            let all = caller.operations.iter_from(first).zip(first as u32..count as u32);
            all.map(move |(operation, sequence)| self.request_of(client, sequence, &operation))
        })
    }

    /// The share of a limited number of requests that were made and no longer wait; 0 if there is no such limit.
    pub(crate) fn share_settled(&self) -> f64 {
        match self.workload.requests {
            // A single question for each agent says nothing of the work that remains after some have answered.
            Some(most) if !self.are_given && most > self.workload.clients => {
                f64::from(self.made.saturating_sub(self.waiting)) / f64::from(most)
            }
            _ => 0.0,
        }
    }

    /// How many requests were made, without those at the end of the run.
    pub(crate) const fn made(&self) -> u32 {
        self.made
    }

    /// The requests of a client that may still be owed, without those that were made until this time.
    pub(crate) fn requests_after(
        &self,
        client: ClientId,
        time: Option<Time>,
    ) -> impl Iterator<Item = Request> + '_ {
        let caller = &self.callers[client.0 as usize];
        let all = &caller.operations;
        let first = all.partition_point(|it| Some(it.started) <= time).max(caller.over);
        (first..all.len() - caller.last)
            .map(move |at| self.request_of(client.0, at as u32, &all[at]))
    }

    fn request_of(&self, client: u32, sequence: u32, operation: &Operation) -> Request {
        Request {
            op: OpId { client: ClientId(client), sequence },
            asked: operation.started,
            node: operation.node,
            is_answered: matches!(operation.stage, Stage::Done | Stage::Refused),
            left: self.left(operation),
            repeats: self.workload.timeout,
        }
    }

    /// When the client gave up. One that does not retry leaves at its timeout.
    fn left(&self, operation: &Operation) -> Option<Time> {
        let leaves = match self.workload.retry {
            Retry::Never => operation.started.checked_add(self.workload.timeout),
            _ => None,
        };
        operation.ended.into_iter().chain(leaves).min()
    }

    /// Passes over the requests that nothing can be owed of any more: a look at the others takes as long as
    /// they are many.
    pub(crate) fn pass_over(&mut self, last_answer: Time) {
        for client in 0..self.callers.len() {
            loop {
                let caller = &self.callers[client];
                let Some(next) = caller.operations.get(caller.over) else { break };
                let is_over = matches!(next.stage, Stage::Done | Stage::Refused)
                    || self.left(next).is_some_and(|left| left <= last_answer);
                if !is_over {
                    break;
                }
                self.callers[client].over += 1;
            }
        }
    }

    /// Whether clients stay at their nodes whatever becomes of these.
    pub(crate) fn are_tied(&self) -> bool {
        !self.on_network && !self.are_remote() && self.workload.retry != Retry::Next
    }

    /// Whether the requests of a client are cut off all together, and not by the nodes that each was asked at.
    pub(crate) fn are_cut_off_whole(&self) -> bool {
        !self.are_tied() || (self.workload.retry == Retry::Same && !self.are_given)
    }

    /// How many requests a client repeats until they are answered; `None` if not all of them count alike.
    pub(crate) fn staying(&self, client: ClientId) -> Option<usize> {
        let caller = &self.callers[client.0 as usize];
        match self.workload.retry {
            Retry::Never => Some(0),
            _ => (self.are_cut_off_whole() && caller.last == 0).then_some(caller.waiting),
        }
    }

    /// When the answers to the last requests may have come, as far as the scenario sets that; `None` for the
    /// end of the run.
    pub(crate) fn load_ends(&self) -> Option<Time> {
        let last = match (self.are_given, self.workload.until) {
            (true, _) => self.callers.iter().filter_map(|it| Some(it.given.last()?.0)).max(),
            (false, Some(_)) => Some(self.until),
            (false, None) => None,
        };
        last?.checked_add(self.deadline())
    }

    /// The same after the last of so many requests as the scenario wants, which was made now.
    pub(crate) fn load_ends_with(&self, now: Time) -> Option<Time> {
        let is_last =
            !self.are_given && self.workload.requests.is_some_and(|most| self.used_up() >= most);
        is_last.then(|| now.checked_add(self.deadline())).flatten()
    }

    /// Makes one more request of a client at the end of the run, which it repeats until it is answered.
    pub(crate) fn ask_last(&mut self, client: ClientId, now: Time) -> OpId {
        let sequence = self.callers[client.0 as usize].operations.len() as u32;
        let node = self.first_node(client, sequence);
        let caller = &mut self.callers[client.0 as usize];
        (caller.gone, caller.last) = (false, caller.last + 1);
        caller.operations.push(Operation::new(now, node));
        caller.waiting += 1;
        self.waiting += 1;
        // Where a workload has its own way, that is kept: a client may belong to its node.
        self.workload.retry = match self.workload.retry {
            _ if self.on_network => Retry::Same,
            Retry::Never => Retry::Next,
            kept => kept,
        };
        OpId { client, sequence }
    }

    /// The operation was answered. Returns when it was made; `None` if its client waits no longer.
    pub(crate) fn settle(&mut self, op: OpId, answer: Fate, now: Time) -> Option<Time> {
        let operation = self.stop_waiting(op, now)?;
        operation.stage = if answer == Fate::Failed { Stage::Refused } else { Stage::Done };
        operation.answer = answer;
        Some(operation.started)
    }

    /// The client fails an operation that still waits, and returns whether it did. Its last requests it keeps: it has
    /// no others to go on to, and only they can show that the service never recovers.
    pub(crate) fn give_up(&mut self, op: OpId, now: Time) -> bool {
        if self.is_exhausted(now) {
            return false;
        }
        let Some(operation) = self.stop_waiting(op, now) else { return false };
        operation.stage = Stage::GivenUp;

        // As after a timeout, its next request goes to another node.
        let asked = operation.node;
        if self.workload.retry == Retry::Next && !self.on_network {
            self.remember(op.client, NodeId((asked.0 + 1) % self.cluster.n));
        }
        true
    }

    fn stop_waiting(&mut self, op: OpId, now: Time) -> Option<&mut Operation> {
        let caller = &mut self.callers[op.client.0 as usize];
        let operation = &mut caller.operations[op.sequence as usize];
        if operation.stage != Stage::Waiting {
            return None;
        }
        operation.ended = Some(now);
        caller.waiting -= 1;
        self.waiting -= 1;
        Some(operation)
    }

    /// When a client of a closed loop asks again after an answer. `without_call` is its pause if it calls no model first.
    pub(crate) fn next_closed(
        &mut self,
        client: ClientId,
        now: Time,
        without_call: Option<Duration>,
    ) -> Option<Time> {
        debug_assert!(self.is_closed_loop(), "other clients do not wait for answers");
        self.callers[client.0 as usize].skips_call = without_call.is_some();
        if let Some(pause) = without_call {
            return now.checked_add(pause).filter(|next| *next < self.until);
        }

        if let Some(calls) = &mut self.calls {
            calls.turn_began = now;
            if calls.begin(client, now.checked_add(self.workload.think)?) {
                return (!self.is_exhausted(now)).then_some(now);
            }
        }
        let mut pause = self.workload.think;
        if let Some(range) = self.call_time(client) {
            pause = pause.max(self.callers[client.0 as usize].arrivals.between(range));
        }
        let pause = pause.saturating_add(self.time_of_failures(client));
        now.checked_add(pause).filter(|next| *next < self.until)
    }

    /// Whether no request will be made any more.
    pub(crate) fn is_exhausted(&self, now: Time) -> bool {
        let are_made = match self.are_given {
            true => self.callers.iter().all(|it| it.gone || it.operations.len() >= it.given.len()),
            false => self.workload.requests.is_some_and(|most| self.used_up() >= most),
        };
        now >= self.until || are_made || self.callers.iter().all(|caller| caller.gone)
    }

    fn operation(&self, op: OpId) -> &Operation {
        &self.callers[op.client.0 as usize].operations[op.sequence as usize]
    }

    fn operation_mut(&mut self, op: OpId) -> &mut Operation {
        &mut self.callers[op.client.0 as usize].operations[op.sequence as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whatever clients do, the count that they keep is that of their requests.
    #[test]
    fn the_count_of_staying_requests_is_right_or_not_given() {
        let streams = Streams::new(1);
        let (mut random, mut counts) = (streams.chacha(Stream::Load, 0), [0; 3]);
        for round in 0..60 {
            let retry = [Retry::Same, Retry::Next, Retry::Never][round % 3];
            let workload = Workload { retry, requests: None, ..Workload::once(2) };
            let (on_network, cluster) = (round % 2 == 0, Cluster { n: 3 });
            let mut clients =
                Clients::new(&workload, on_network, cluster, Vec::new(), Time::NEVER, &streams);
            let mut asked = Vec::new();
            for step in 0..80 {
                let (client, now) = (ClientId(random.below(2) as u32), Time::from_nanos(step));
                match random.below(40) {
                    _ if step == 70 => drop(clients.ask_last(client, now)),
                    0 => drop(clients.send_away(client, now)),
                    1..4 => clients.pass_over(now),
                    4..16 if !asked.is_empty() => {
                        let op = asked[random.below(asked.len() as u64) as usize];
                        clients.settle(
                            op,
                            [Fate::Answered, Fate::Failed][random.below(2) as usize],
                            now,
                        );
                    }
                    _ if step < 70 => asked.extend(clients.ask_more(client, now)),
                    _ => {}
                }
                let own = clients.requests(true).filter(|it| it.op.client == client);
                let counted = own.filter(|it| !it.is_answered && it.left.is_none()).count();
                let kept = clients.staying(client);
                assert_eq!(kept.unwrap_or(counted), counted, "round {round}, step {step}");
                // Without the count, the cost of an overload would grow with its square.
                assert!(kept.is_some() || step >= 70, "round {round}, step {step}");
                counts[kept.map_or(0, |kept| 1 + usize::from(kept > 0))] += 1;
            }
        }
        assert!(counts.iter().all(|count| *count > 100), "{counts:?}");
    }
}
