//! The coordinator of operations: a client for its own, or a node for those of clients (Dynamo
//! section 6.4).

use sim_core::id::{NodeId, NodeSet, OpId};
use sim_core::map::SortedMap;
use sim_core::protocol_event::ProtocolEvent;

use super::config::{Hints, ReadRepair, Versions};
use super::message::{Cause, Message};
use super::version::{Siblings, Vector, Version, Versioned};
use super::{Context, SIBLINGS_FOUND, STOOD_IN, Timer, data_centre, homes};
use crate::problem::register::{
    Indication, Level, Quorum, Request, Upkeep, Value, homes_on, number, version,
};

/// What an operation waits for.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
enum Step {
    /// To hear how new what there is is; the highest stamp so far.
    Ask(u64),
    /// That this is stored.
    Store(Siblings),
    /// To hear what there is: who has which.
    Read(Vec<(NodeId, Siblings)>),
    /// That what a read found is stored by so many more.
    Repair(Siblings, u32),
}

/// An operation that is under way.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
struct Open {
    key: u32,
    /// What it waits for, if its request has a consistency level of its own.
    quorum: Option<Vec<Quorum>>,
    step: Step,
    /// Who has answered in this step.
    heard: NodeSet,
    /// How often the timer found it open.
    ticks: u32,
    /// It was answered, and the rest is repair.
    is_answered: bool,
    /// With one, it stays open until its server closes it. Without one, it asks all homes until enough have answered.
    route: Option<Box<Route>>,
}

/// The replicas that a server has chosen for an operation.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Default)]
pub(super) struct Route {
    pub(super) asked: NodeSet,
    /// These also pass a write on within their data centres.
    pub(super) forwarders: NodeSet,
}

/// An operation that is over.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub(super) struct Ended {
    pub(super) op: OpId,
    pub(super) key: u32,
    /// The version vector of what a read found.
    pub(super) seen: Vector,
    pub(super) answer: Indication,
}

/// A coordinator.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Default)]
pub(super) struct Coordinator {
    open: SortedMap<OpId, Open>,
    /// The highest number that it gave a write, for each key.
    numbers: SortedMap<u32, u64>,
    /// The operations whose clients are yet to hear of it.
    pub(super) ended: Vec<Ended>,
}

/// Of how many nodes a read and a write wait.
fn quorums(ctx: &Context<'_>) -> (u32, u32) {
    match ctx.mutant("Q02") {
        true => (1, 1),
        false => (ctx.config().read_quorum, ctx.config().write_quorum),
    }
}

/// What an operation of a client waits for at this level.
fn quorum(op: OpId, key: u32, level: Level, ctx: &Context<'_>) -> Vec<Quorum> {
    let homes: NodeSet = homes(key, ctx).collect();
    if ctx.config().each_region {
        return homes.iter().map(|home| level.quorum(&homes, &data_centre(home, ctx))).collect();
    }
    let quorum = level.quorum(&homes, &data_centre(ctx.nearest(op.client), ctx));
    match ctx.mutant("Q05") {
        true => vec![Quorum { among: homes, ..quorum }],
        false => vec![quorum],
    }
}

/// The same for any request.
pub(super) fn needs(op: OpId, request: Request, ctx: &Context<'_>) -> Vec<Quorum> {
    if let Some(level) = request.level() {
        return quorum(op, request.key(), level, ctx);
    }
    let (read, write) = quorums(ctx);
    vec![Quorum {
        among: homes(request.key(), ctx).collect(),
        size: if request.is_write() { write } else { read },
    }]
}

/// Whether these nodes are enough: those of a quorum, or so many.
fn are_enough(nodes: &NodeSet, quorum: Option<&[Quorum]>, needed: u32) -> bool {
    quorum.map_or_else(
        || nodes.len() >= needed,
        |all| all.iter().all(|quorum| quorum.is_reached(nodes)),
    )
}

impl Open {
    const fn new(key: u32, step: Step, quorum: Option<Vec<Quorum>>) -> Self {
        Self { key, quorum, step, heard: NodeSet::EMPTY, ticks: 0, is_answered: false, route: None }
    }

    /// Whether those who have answered in this step are enough, where so many are without a level.
    fn has_enough(&self, needed: u32) -> bool {
        are_enough(&self.heard, self.quorum.as_deref(), needed)
    }

    /// Asks the homes that have not answered in this step.
    fn ask(&self, op: OpId, ctx: &mut Context<'_>) {
        for home in homes(self.key, ctx) {
            let route = self.route.as_ref().filter(|_| !matches!(self.step, Step::Ask(_)));
            if route.is_some_and(|it| it.forwarders.contains(home)) {
                ctx.send(home, self.message(op, Some(ctx.me())));
            } else if !self.heard.contains(home) && route.is_none_or(|it| it.asked.contains(home)) {
                ctx.send(home, self.message(op, None));
            }
        }
    }

    /// Asks other nodes in the place of the homes that have not answered.
    fn ask_others(&self, op: OpId, ctx: &mut Context<'_>) {
        let (cluster, own) = (ctx.cluster(), NodeSet::from_iter(homes(self.key, ctx)));
        let absent = homes(self.key, ctx).filter(|home| !self.heard.contains(*home));
        let others = homes_on(ctx.load().ring.as_deref(), cluster, cluster.n, self.key)
            .filter(|node| !own.contains(*node));
        for (absent, other) in absent.zip(others) {
            if !self.heard.contains(other) {
                ctx.send(other, self.message(op, Some(absent)));
            }
        }
    }

    /// Has a replica that stored a write keep it for each that did not.
    fn leave_hints(&self, op: OpId, ctx: &mut Context<'_>) {
        let (Step::Store(_), Some(keeper)) = (&self.step, self.heard.iter().next()) else { return };
        for home in homes(self.key, ctx) {
            if !self.heard.contains(home) {
                ctx.send(keeper, self.message(op, Some(home)));
            }
        }
    }

    fn message(&self, op: OpId, home: Option<NodeId>) -> Message {
        let key = self.key;
        match &self.step {
            Step::Ask(_) => Message::Ask { op, key },
            Step::Read(_) => Message::Read { op, key },
            Step::Store(siblings) => {
                Message::Store { cause: Cause::Write(op), key, siblings: siblings.clone(), home }
            }
            Step::Repair(siblings, _) => {
                Message::Store { cause: Cause::Repair(op), key, siblings: siblings.clone(), home }
            }
        }
    }

    /// Goes on to the next step, for which nobody has answered yet.
    fn enter(&mut self, step: Step) {
        self.step = step;
        self.heard.clear();
    }
}

impl Coordinator {
    /// Begins an operation; `context` is the version vector of a write.
    pub(super) fn begin(
        &mut self,
        op: OpId,
        request: Request,
        context: Vector,
        route: Option<Route>,
        ctx: &mut Context<'_>,
    ) {
        let step = match ctx.config().versions {
            _ if !request.is_write() => Step::Read(Vec::new()),
            Versions::Vector => {
                let version = Version::Vector(context);
                Step::Store(Siblings::one(Versioned { value: Value(op), version }))
            }
            Versions::CoordinatorClock => {
                let last = self.numbers.entry(request.key()).or_default();
                *last = (ctx.wall_clock().as_nanos() / 1_000).max(*last + 1);
                let version = Version::Stamp(version(*last, op.client));
                Step::Store(Siblings::one(Versioned { value: Value(op), version }))
            }
            Versions::WallClock | Versions::Counter => Step::Ask(0),
        };
        if self.open.is_empty() {
            ctx.repeat_timer(Timer::Retransmit, ctx.config().retransmit);
        }
        let quorum = request.level().map(|level| quorum(op, request.key(), level, ctx));
        let open = Open { route: route.map(Box::new), ..Open::new(request.key(), step, quorum) };
        open.ask(op, ctx);
        self.open.insert(op, open);
    }

    pub(super) fn is_waiting(&self, op: OpId) -> bool {
        self.open.get(&op).is_some_and(|open| !open.is_answered)
    }

    pub(super) fn also_ask(&mut self, op: OpId, node: NodeId, ctx: &mut Context<'_>) {
        let Some(open) = self.open.get_mut(&op).filter(|open| !open.is_answered) else { return };
        if open.route.as_mut().is_some_and(|route| route.asked.insert(node)) {
            ctx.send(node, open.message(op, None));
        }
    }

    /// Ends an operation. For a write, returns its key, its value, and the replicas that have stored it.
    pub(super) fn close(
        &mut self,
        op: OpId,
        ctx: &mut Context<'_>,
    ) -> Option<(u32, Siblings, NodeSet)> {
        let Open { key, step, heard, .. } = self.open.remove(&op)?;
        self.rest(ctx);
        if let Step::Store(siblings) = step { Some((key, siblings, heard)) } else { None }
    }

    pub(super) fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_>) {
        match message {
            Message::Told { op, stamp, clock } => self.on_told(from, op, stamp, clock, ctx),
            Message::Found { op, siblings } => self.on_found(from, op, siblings, ctx),
            Message::Stored { cause: Cause::Write(op) | Cause::Repair(op), .. } => {
                self.on_stored(from, op, ctx);
            }
            // What a node is told.
            _ => {}
        }
    }

    /// Asks again; and others, if that does not help.
    pub(super) fn on_timer(&mut self, ctx: &mut Context<'_>) {
        let is_over = |open: &Open| open.is_answered && open.ticks > 0 && open.route.is_none();
        for (op, open) in self.open.iter().filter(|(_, open)| is_over(open)) {
            open.leave_hints(*op, ctx);
        }
        self.open.retain(|_, open| !is_over(open));
        for (op, open) in self.open.iter_mut() {
            open.ticks += 1;
            // A server sends once, and only TCP repeats that, ever more seldom.
            if open.ticks < 2 || open.route.is_some() && !open.ticks.is_power_of_two() {
                continue;
            }
            open.ask(*op, ctx);
            if ctx.config().sloppy {
                open.ask_others(*op, ctx);
            }
        }
        self.rest(ctx);
    }

    fn rest(&self, ctx: &mut Context<'_>) {
        if self.open.is_empty() {
            ctx.cancel_timer(Timer::Retransmit);
        }
    }

    fn on_told(&mut self, from: NodeId, op: OpId, stamp: u64, clock: u64, ctx: &mut Context<'_>) {
        let Some(open) = self.open.get_mut(&op) else { return };
        let Step::Ask(highest) = &mut open.step else { return };
        *highest = stamp.max(*highest);
        open.heard.insert(from);
        let by_clock = ctx.config().versions == Versions::WallClock;
        let needed = if by_clock { 1 } else { quorums(ctx).0 };
        if open.heard.len() < needed {
            return;
        }
        let last = self.numbers.entry(open.key).or_default();
        *last = match by_clock || ctx.mutant("Q04") {
            true => clock,
            false => number(*highest).max(*last) + 1,
        };
        let version = Version::Stamp(version(*last, op.client));
        open.enter(Step::Store(Siblings::one(Versioned { value: Value(op), version })));
        open.ask(op, ctx);
    }

    fn on_stored(&mut self, from: NodeId, op: OpId, ctx: &mut Context<'_>) {
        let (_, needed) = quorums(ctx);
        let Some(open) = self.open.get_mut(&op) else { return };
        if open.is_answered {
            if matches!(open.step, Step::Store(_)) {
                open.heard.insert(from);
                if open.route.is_some() && open.heard.len() == ctx.config().copies {
                    self.open.remove(&op);
                }
            }
            return;
        }
        // A retry begins its operation anew, and an acknowledgement of the earlier attempt answers none of its questions.
        if !matches!(open.step, Step::Store(_) | Step::Repair(..)) {
            return;
        }
        let is_home = homes(open.key, ctx).any(|home| home == from);
        if open.heard.insert(from) && !is_home {
            ctx.announce(STOOD_IN.reached());
        }
        match &open.step {
            Step::Store(siblings) if open.has_enough(needed) => {
                let version = Some(siblings.stamp()).filter(|stamp| *stamp > 0);
                let key = open.key;
                match ctx.config().hints {
                    Hints::TooFew => _ = self.open.remove(&op),
                    Hints::EachMiss => (open.is_answered, open.ticks) = (true, 0),
                }
                let answer = Indication::Written { version };
                self.done(Ended { op, key, seen: Vector::default(), answer }, ctx);
            }
            Step::Repair(siblings, more) if open.has_enough(*more) => {
                let (key, siblings) = (open.key, siblings.clone());
                self.open.remove(&op);
                self.found(op, key, &siblings, ctx);
            }
            _ => {}
        }
    }

    fn on_found(&mut self, from: NodeId, op: OpId, siblings: Siblings, ctx: &mut Context<'_>) {
        let (needed, _) = quorums(ctx);
        let Some(open) = self.open.get_mut(&op) else { return };
        let Step::Read(found) = &mut open.step else { return };
        if !open.heard.insert(from) {
            return;
        }
        found.push((from, siblings));
        if !are_enough(&open.heard, open.quorum.as_deref(), needed) {
            return;
        }
        let mut newest = Siblings::default();
        for (_, siblings) in &*found {
            newest.merge(siblings);
        }
        let (key, repair) = (open.key, ctx.config().read_repair);
        let is_current = || {
            let current = found.iter().filter(|(_, siblings)| *siblings == newest);
            let nodes = current.map(|(node, _)| *node).collect();
            are_enough(&nodes, open.quorum.as_deref(), needed)
        };
        match repair {
            ReadRepair::Never => {
                self.open.remove(&op);
                self.found(op, key, &newest, ctx);
            }
            // The number of those who lack it can only be told once the read is answered.
            ReadRepair::Async => {
                let was_answered = std::mem::replace(&mut open.is_answered, true);
                open.ticks = 0;
                self.repair(op, &newest, ctx);
                if !was_answered {
                    self.found(op, key, &newest, ctx);
                }
            }
            ReadRepair::Sync if is_current() => {
                self.open.remove(&op);
                self.found(op, key, &newest, ctx);
            }
            ReadRepair::Sync => {
                let stale = found.iter().filter(|(_, siblings)| *siblings != newest);
                for _ in stale {
                    ctx.indicate(Indication::Upkeep(Upkeep::ReadRepaired));
                }
                // No other replica can make up for one that fails now: after
                // <https://github.com/scylladb/scylladb/issues/28125>.
                if ctx.mutant("Q07") {
                    let (among, size) = (open.heard.clone(), open.heard.len());
                    open.quorum = Some(vec![Quorum { among, size }]);
                }
                open.enter(Step::Repair(newest, needed));
                open.ask(op, ctx);
            }
        }
    }

    /// Sends the newest values to those homes that had something older, once.
    fn repair(&mut self, op: OpId, newest: &Siblings, ctx: &mut Context<'_>) {
        let open = self.open.get_mut(&op).expect("only an open read repairs");
        let Step::Read(found) = &mut open.step else { return };
        let homes = || homes(open.key, ctx);
        let is_stale = |(node, siblings): &&mut (NodeId, Siblings)| {
            siblings != newest && homes().any(|home| home == *node)
        };
        let mut stale = Vec::new();
        for (node, siblings) in found.iter_mut().filter(is_stale) {
            *siblings = newest.clone();
            stale.push(*node);
        }
        let is_over = homes().all(|home| open.heard.contains(home));
        for node in stale {
            let (cause, key, siblings) = (Cause::Repair(op), open.key, newest.clone());
            ctx.send(node, Message::Store { cause, key, siblings, home: None });
            ctx.indicate(Indication::Upkeep(Upkeep::ReadRepaired));
        }
        if is_over {
            self.open.remove(&op);
        }
    }

    /// Answers a read.
    fn found(&mut self, op: OpId, key: u32, newest: &Siblings, ctx: &mut Context<'_>) {
        let mut seen = Vector::default();
        for versioned in newest.iter() {
            if let Version::Vector(vector) = &versioned.version {
                seen.join(vector);
            }
        }
        let values = newest.values();
        if values.len() > 1 {
            ctx.announce(SIBLINGS_FOUND.reached());
        }
        let version = Some(newest.stamp()).filter(|stamp| *stamp > 0);
        self.done(Ended { op, key, seen, answer: Indication::Found { values, version } }, ctx);
    }

    fn done(&mut self, ended: Ended, ctx: &mut Context<'_>) {
        ctx.announce(ProtocolEvent::Decided);
        self.ended.push(ended);
        self.rest(ctx);
    }
}
