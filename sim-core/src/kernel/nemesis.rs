//! Nemesis: the fault injector, which draws times and targets of faults.
//!
//! Every draw is keyed by what the entry of the schedule does, by how often it struck before and
//! by what is drawn: one more fault, a longer schedule or another knob leave the others alone.

use crate::environment::fault::{Fault, FaultSpec, Shape, When};
use crate::environment::setup::{Gst, NetworkSpec, Setup};
use crate::environment::target::{Target, Targets};
use crate::interface::protocol_event::ProtocolEvent;
use crate::results::injected::Injected;
use crate::results::outcome::FaultEvent;
use crate::values::digest::Digest;
use crate::values::id::{Cluster, NodeId, NodeSet, OpId};
use crate::values::rng::{ChaCha, Random as _, Stream, Streams};
use crate::values::time::{Duration, DurationRange, Time};

/// One strike of one entry of the schedule.
#[derive(Clone, Copy)]
pub(crate) struct FaultOccurrence {
    /// The entry.
    pub(crate) fault: usize,
    /// How often the entry struck before.
    ordinal: u64,
}

/// A strike, and when it comes.
pub(crate) struct Planned {
    pub(crate) at: Time,
    pub(crate) strike: FaultOccurrence,
}

/// What is drawn for a strike.
#[derive(Clone, Copy, Hash)]
pub(crate) enum DrawId {
    /// The time of the first strike, or the pause before a later one.
    Time,
    /// How long it lasts.
    Length,
    /// Whom it strikes.
    Targets,
    /// Whom the budget spares.
    Budget,
    /// Whether the run has the entry at all.
    Chance,
    /// The times at which this node comes and goes.
    Churn(NodeId),
    /// Whether it repeats this attempt of a request.
    Request(OpId, u32),
    /// What it does to this node: which records, say.
    Detail(NodeId),
    /// Whether it strikes this one of its targets.
    Each(NodeId),
}

/// What the nemesis keeps of an entry of the schedule.
struct Entry {
    /// The key of its draws: what it does, and how many entries before it do the same.
    key: u64,
    /// No strike comes after this.
    until: Time,
    /// The protocol events heard, for an entry that waits for one.
    heard: u32,
    /// The node whose event has set it off.
    source: Option<NodeId>,
    /// Whether it still has a strike to come or a protocol event to wait for.
    alive: bool,
    /// Whether the run has the entry at all.
    is_drawn: bool,
}

/// What a strike has to know of the world to find its targets.
pub(crate) struct ClusterState<'a> {
    pub(crate) cluster: Cluster,
    /// The node that only its name and its region stand for.
    pub(crate) controller: Option<NodeId>,
    pub(crate) up: &'a NodeSet,
    pub(crate) corrupt: &'a NodeSet,
    pub(crate) leader: Option<NodeId>,
    /// The node whose event has set off the strike at hand.
    pub(crate) source: Option<NodeId>,
    /// Where zones are told.
    pub(crate) network: &'a NetworkSpec,
}

/// What a strike left behind.
pub(crate) struct ActiveFault {
    pub(crate) record: FaultEvent,
    pub(crate) strike: FaultOccurrence,
    /// Whether GST leaves it alone.
    pub(crate) permanent: bool,
    /// The nodes that it took down.
    pub(crate) downed: NodeSet,
    /// The nodes that it holds in some other way: paused, slowed, with a sick disk or clock.
    pub(crate) held: NodeSet,
    /// Whether it is over.
    pub(crate) over: bool,
}

/// The schedule of one run.
pub(crate) struct Nemesis<'a> {
    specs: &'a [FaultSpec],
    entries: Vec<Entry>,
    waiting_for_events: bool,
    gst: Gst,
    streams: Streams,
    /// Strikes that have struck and will end at a known time.
    open: usize,
    /// The node whose event has set off the latest strike.
    pub(crate) source: Option<NodeId>,
    /// What struck.
    pub(crate) active_faults: Vec<ActiveFault>,
}

impl<'a> Nemesis<'a> {
    /// The schedule, and the first strike of each entry whose time is known.
    pub(crate) fn new(setup: &'a Setup, streams: &Streams) -> (Self, Vec<Planned>) {
        let half = Duration::from_nanos(setup.horizon.as_nanos() / 2);
        let horizon = Time::ZERO + setup.horizon;
        let mut entries: Vec<Entry> = Vec::new();
        for spec in &setup.faults {
            let does = spec.fault.to_string();
            let key = |same: u32| Digest::of(&(&does, same));
            // Entries that do the same are told apart by their order.
            let same = (0..).find(|same| entries.iter().all(|entry| entry.key != key(*same)));
            entries.push(Entry {
                key: key(same.expect("there are more numbers than entries")),
                until: (Time::ZERO + spec.until.unwrap_or(half)).min(horizon),
                heard: 0,
                source: None,
                alive: true,
                is_drawn: true,
            });
        }
        let mut nemesis = Self {
            specs: &setup.faults,
            waiting_for_events: setup.faults.iter().any(|s| matches!(s.when, When::On { .. })),
            entries,
            gst: setup.gst,
            streams: streams.clone(),
            open: 0,
            source: None,
            active_faults: Vec::new(),
        };
        for (fault, spec) in setup.faults.iter().enumerate() {
            let has = spec.chance.is_always()
                || nemesis
                    .draw(FaultOccurrence { fault, ordinal: 0 }, DrawId::Chance)
                    .chance(spec.chance);
            let entry = &mut nemesis.entries[fault];
            (entry.alive, entry.is_drawn) = (has && spec.when != When::Requested, has);
        }
        let planned = setup.faults.iter().enumerate().filter_map(|(fault, spec)| {
            if !nemesis.entries[fault].alive {
                return None;
            }
            let When::At(at) = spec.when else { return None };
            let strike = FaultOccurrence { fault, ordinal: 0 };
            let at = Time::ZERO + nemesis.draw(strike, DrawId::Time).between(at);
            Some(Planned { at, strike })
        });
        let planned = planned.collect();
        (nemesis, planned)
    }

    /// The draws of one strike for one purpose.
    pub(crate) fn draw(&self, strike: FaultOccurrence, lot: DrawId) -> ChaCha {
        let place = (self.entries[strike.fault].key, strike.ordinal, lot);
        self.streams.chacha(Stream::Nemesis, Digest::of(&place) >> 8)
    }

    /// The draws of who is left to make progress after GST.
    pub(crate) fn core_draw(&self) -> ChaCha {
        self.streams.chacha(Stream::Nemesis, Digest::of("core") >> 8)
    }

    /// The draw of the voter that leads a controller from this time on.
    pub(crate) fn voter_draw(&self, now: Time) -> ChaCha {
        self.streams.chacha(Stream::Nemesis, Digest::of(&("voter", now)) >> 8)
    }

    /// When entries that wait for protocol events stop waiting.
    pub(crate) fn disarm_times(&self) -> Vec<Time> {
        let waiting = self.specs.iter().zip(&self.entries);
        waiting
            .filter(|(spec, _)| matches!(spec.when, When::On { .. }))
            .map(|(_, entry)| entry.until)
            .collect()
    }

    /// Entries whose time to wait is over no longer wait.
    pub(crate) fn disarm(&mut self, now: Time) {
        for (spec, entry) in self.specs.iter().zip(&mut self.entries) {
            if let When::On { nth, .. } = spec.when
                && entry.heard < nth
                && entry.until <= now
            {
                entry.alive = false;
            }
        }
    }

    /// Whether any fault waits for a protocol event.
    pub(crate) const fn waits_for_events(&self) -> bool {
        self.waiting_for_events
    }

    /// A protocol event was announced; says what it sets off, and when.
    pub(crate) fn hear(&mut self, event: ProtocolEvent, node: NodeId, now: Time) -> Vec<Planned> {
        let mut set_off = Vec::new();
        if !self.waiting_for_events {
            return set_off;
        }
        for (fault, (spec, entry)) in self.specs.iter().zip(&mut self.entries).enumerate() {
            if let When::On { landmark: kind, nth, after, since } = spec.when
                && entry.alive
                && now >= Time::ZERO + since
                && kind == event.kind()
                && !matches!(event, ProtocolEvent::Line { fault: meant } if meant as usize != fault)
                && entry.heard < nth
            {
                entry.heard += 1;
                if entry.heard == nth {
                    entry.source = Some(node);
                    match now.checked_add(after) {
                        Some(at) => {
                            set_off.push(Planned {
                                at,
                                strike: FaultOccurrence { fault, ordinal: 0 },
                            });
                        }
                        None => entry.alive = false,
                    }
                }
            }
        }
        set_off
    }

    /// Makes this the strike at hand, for which targets are resolved.
    pub(crate) fn begin(&mut self, strike: FaultOccurrence) {
        self.source = self.entries[strike.fault].source;
    }

    /// The entry of the schedule.
    pub(crate) fn spec(&self, strike: FaultOccurrence) -> &'a FaultSpec {
        &self.specs[strike.fault]
    }

    /// The strike of this entry after this one, if there is one.
    pub(crate) fn next(&mut self, strike: FaultOccurrence, now: Time) -> Option<Planned> {
        let strike = FaultOccurrence { ordinal: strike.ordinal + 1, ..strike };
        let next = self.pause(strike).and_then(|pause| {
            let at = now.checked_add(pause)?;
            (at <= self.entries[strike.fault].until).then_some(Planned { at, strike })
        });
        self.entries[strike.fault].alive = next.is_some();
        next
    }

    /// The pause before a strike that is not the first of its entry.
    fn pause(&self, strike: FaultOccurrence) -> Option<Duration> {
        let spec = &self.specs[strike.fault];
        let mut draw = self.draw(strike, DrawId::Time);
        match (spec.every, spec.rate) {
            (Some(every), _) => Some(draw.between(every)),
            (None, Some(rate)) => {
                let nanos = rate.interval(1).as_nanos() as f64 * -libm::log(draw.unit());
                // Never at once: a strike that follows itself at one instant has no end.
                Some(Duration::from_nanos_f64(nanos).max(Duration::from_nanos(1)))
            }
            (None, None) => None,
        }
    }

    /// Those of its targets that a strike takes, each with the probability that the entry says.
    pub(crate) fn each(&self, strike: FaultOccurrence, targets: NodeSet) -> NodeSet {
        let each = self.specs[strike.fault].each;
        if each.is_always() {
            return targets;
        }
        let is_struck = |node: &NodeId| self.draw(strike, DrawId::Each(*node)).chance(each);
        targets.iter().filter(is_struck).collect()
    }

    /// The entry strikes no more.
    pub(crate) fn retire(&mut self, strike: FaultOccurrence) {
        self.entries[strike.fault].alive = false;
    }

    /// How long a strike lasts; `None` until GST or for ever.
    pub(crate) fn length(&self, strike: FaultOccurrence) -> Option<Duration> {
        let lasts = self.specs[strike.fault].lasts?;
        Some(self.draw(strike, DrawId::Length).between(lasts))
    }

    /// The strike as an entry by itself, whose time, length and fault are no longer drawn.
    pub(crate) fn concrete(&self, strike: FaultOccurrence, now: Time, fault: Fault) -> FaultSpec {
        let spec = self.spec(strike);
        let (when, until) = match spec.when {
            When::At(_) => (When::At(DurationRange::exactly(now.since(Time::ZERO))), None),
            When::Requested => (When::Requested, None),
            on @ When::On { .. } => (on, Some(self.entries[strike.fault].until.since(Time::ZERO))),
        };
        let lasts = self.length(strike).map(DurationRange::exactly);
        let (matches, permanent) = (spec.matches.clone(), spec.permanent);
        FaultSpec { until, lasts, matches, permanent, ..FaultSpec::when(when, fault) }
    }

    /// A strike struck: keeps what it leaves behind, and says under which number.
    pub(crate) fn struck(
        &mut self,
        strike: FaultOccurrence,
        now: Time,
        lasts: Option<Duration>,
    ) -> usize {
        self.open += usize::from(lasts.is_some());
        let spec = &self.specs[strike.fault];
        let endless = lasts.is_none() && self.gst == Gst::Auto;
        let injected = Injected::Scheduled(Box::new(spec.fault.clone()));
        let record = FaultEvent { fault: strike.fault, at: now, ended: None, injected, changed: 0 };
        let permanent = spec.permanent || endless;
        let (downed, held) = (NodeSet::EMPTY, NodeSet::EMPTY);
        self.active_faults.push(ActiveFault {
            record,
            strike,
            permanent,
            downed,
            held,
            over: false,
        });
        self.active_faults.len() - 1
    }

    /// The time of a strike that lasted is over.
    pub(crate) const fn elapsed(&mut self) {
        self.open -= 1;
    }

    /// The same, but for strikes to come that would change nothing as things stand: a heal where nothing
    /// is cut, say. `is_idle` says so of a fault.
    pub(crate) fn is_over_but_for(&self, is_idle: impl Fn(&Fault) -> bool) -> bool {
        let mut entries = self.specs.iter().zip(&self.entries);
        self.open == 0 && entries.all(|(spec, entry)| !entry.alive || is_idle(&spec.fault))
    }

    /// Whether there is a schedule and nothing of it changed anything. A fault that was not drawn for this
    /// run, or that waits for an event which never came, says nothing of the others.
    pub(crate) fn is_vacuous(&self) -> bool {
        let was_to_strike = |(spec, entry): (&FaultSpec, &Entry)| {
            entry.is_drawn && !spec.tolerated && matches!(spec.when, When::At(_))
        };
        let is_planned = self.specs.iter().zip(&self.entries).any(was_to_strike);
        let is_idle = |active: &ActiveFault| active.record.changed == 0;
        is_planned && self.active_faults.iter().all(is_idle)
    }

    /// Resolves targets among `candidates` (nodes that are up, or for a restart those down).
    pub(crate) fn resolve(
        targets: &Targets,
        view: &ClusterState<'_>,
        candidates: &NodeSet,
        draw: &mut ChaCha,
    ) -> NodeSet {
        let mut chosen = NodeSet::EMPTY;
        let n = view.cluster.n - u32::from(view.controller.is_some());
        let replicas = Cluster { n };
        let candidates = &mut candidates.clone();
        if let Some(controller) = view.controller {
            candidates.remove(controller);
        }
        for target in &targets.0 {
            match *target {
                Target::Node(node) => chosen.extend([node]),
                Target::Zone(ref zone) => {
                    chosen.extend(view.network.regions.get(zone).into_iter().flatten().copied());
                }
                Target::Leader => chosen.extend(view.leader),
                Target::LeaderRegion => {
                    let is_home = |nodes: &&Vec<NodeId>| {
                        view.leader.is_some_and(|leader| nodes.contains(&leader))
                    };
                    let home = view.network.regions.values().find(is_home);
                    chosen.extend(home.into_iter().flatten().copied());
                }
                Target::Followers => {
                    chosen.extend(
                        view.up
                            .iter()
                            .filter(|node| ![view.leader, view.controller].contains(&Some(*node))),
                    );
                }
                Target::Random(count) => Self::pick(count, candidates, &mut chosen, draw),
                Target::Third => Self::pick(n.div_ceil(3) - 1, candidates, &mut chosen, draw),
                Target::Half => Self::pick(n / 2, candidates, &mut chosen, draw),
                Target::Minority => {
                    Self::pick(replicas.minority(), candidates, &mut chosen, draw);
                }
                Target::Majority => {
                    Self::pick(replicas.majority(), candidates, &mut chosen, draw);
                }
                Target::Source(places) => {
                    chosen.extend(view.source.map(|node| NodeId((node.0 + places % n) % n)));
                }
                Target::All => chosen.extend(replicas.nodes()),
                Target::Odd => chosen.extend(replicas.nodes().skip(1).step_by(2)),
                // The corruption of a node resolves it, and any other fault is refused with it.
                Target::HonestHalf => {}
            }
        }
        chosen
    }

    fn pick(count: u32, candidates: &NodeSet, chosen: &mut NodeSet, draw: &mut ChaCha) {
        let mut free: Vec<_> = candidates.iter().filter(|node| !chosen.contains(*node)).collect();
        draw.shuffle(&mut free);
        chosen.extend(free.into_iter().take(count as usize));
    }

    /// The group of each node when these targets part the cluster; `None` if nobody is parted.
    pub(crate) fn groups(
        groups: &[Targets],
        view: &ClusterState<'_>,
        draw: &mut ChaCha,
    ) -> Option<Vec<u32>> {
        let rest = groups.len() as u32;
        let mut group = vec![rest; view.cluster.n as usize];
        let mut free: NodeSet = view.cluster.nodes().collect();
        for (number, targets) in groups.iter().enumerate() {
            let candidates = view.up.iter().filter(|node| free.contains(*node)).collect();
            for node in Self::resolve(targets, view, &candidates, draw).iter() {
                if free.remove(node) {
                    group[node.index()] = number as u32;
                }
            }
        }
        // A replicated service is available where most of its members are.
        if let Some(controller) = view.controller.filter(|it| free.contains(*it))
            && view.network.regions.values().all(|nodes| !nodes.contains(&controller))
        {
            let size = |number: &u32| {
                group[..controller.index()].iter().filter(|it| *it == number).count()
            };
            group[controller.index()] = (0..=rest).max_by_key(size).unwrap_or(rest);
        }
        group.iter().any(|other| *other != group[0]).then_some(group)
    }

    /// The nodes in the order in which they take their places in a network of this shape.
    pub(crate) fn places(
        shape: Shape,
        first: Option<&Targets>,
        view: &ClusterState<'_>,
        draw: &mut ChaCha,
    ) -> Vec<NodeId> {
        let mut places: Vec<NodeId> = view.cluster.nodes().collect();
        draw.shuffle(&mut places);
        let mut ahead: Vec<NodeId> = Vec::new();
        for target in first.iter().flat_map(|first| &first.0) {
            let named = Self::resolve(&Targets::from(target.clone()), view, view.up, draw);
            let fresh: Vec<_> = named.iter().filter(|node| !ahead.contains(node)).collect();
            ahead.extend(fresh);
        }
        if ahead.is_empty() && matches!(shape, Shape::ConstrainedElection | Shape::Chained) {
            ahead.extend(view.leader);
        }
        // A leader at the centre would keep its quorum.
        if ahead.is_empty() && shape == Shape::Star {
            ahead.extend(places.iter().copied().find(|node| Some(*node) != view.leader));
        }
        for (place, node) in ahead.into_iter().enumerate() {
            if let Some(at) = places.iter().position(|other| *other == node) {
                places.swap(place, at);
            }
        }
        places
    }

    /// Cuts a choice down to what the budget allows beside those already down, corrupt or `forgetful`; who
    /// is spared is drawn. A forgetful node can be chosen again.
    pub(crate) fn afford(
        chosen: &NodeSet,
        view: &ClusterState<'_>,
        forgetful: &NodeSet,
        budget: u32,
        draw: &mut ChaCha,
    ) -> NodeSet {
        let able = |node: &NodeId| view.up.contains(*node) && !view.corrupt.contains(*node);
        let trusted = |node: &NodeId| able(node) && !forgetful.contains(*node);
        let spent = view.cluster.n - view.cluster.nodes().filter(trusted).count() as u32;
        let left = budget.saturating_sub(spent);
        let (again, mut fresh): (Vec<_>, Vec<_>) =
            chosen.iter().filter(able).partition(|node| forgetful.contains(*node));
        if fresh.len() > left as usize {
            draw.shuffle(&mut fresh);
            fresh.truncate(left as usize);
        }
        fresh.into_iter().chain(again).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::rng::Stream;

    #[test]
    fn a_leader_comes_first_only_where_the_shape_is_about_it_and_nobody_is_named() {
        let (up, corrupt) = ((0..5).map(NodeId).collect(), NodeSet::EMPTY);
        let (cluster, leader) = (Cluster { n: 5 }, Some(NodeId(4)));
        let network = NetworkSpec::default();
        let view = ClusterState {
            source: None,
            cluster,
            controller: None,
            up: &up,
            corrupt: &corrupt,
            leader,
            network: &network,
        };
        // Where the leader comes, in as many draws.
        let places = |shape, first: Option<&Targets>| -> Vec<Option<usize>> {
            let mut draw = Streams::new(5).chacha(Stream::Nemesis, 0);
            let mut place = || {
                let places = Nemesis::places(shape, first, &view, &mut draw);
                places.iter().position(|node| Some(*node) == leader)
            };
            (0..50).map(|_| place()).collect()
        };
        let named = Targets::from(Target::Node(NodeId(1)));
        for shape in [Shape::ConstrainedElection, Shape::Chained] {
            assert_eq!(places(shape, None), [Some(0); 50], "{shape:?}");
            let others: Vec<_> = (1..5).map(Some).collect();
            let places = places(shape, Some(&named));
            assert!(places.iter().all(|place| others.contains(place)), "{shape:?}: {places:?}");
            assert!(others.iter().all(|place| places.contains(place)), "{shape:?}: {places:?}");
        }
        assert!(!places(Shape::Star, None).contains(&Some(0)));
        for shape in [Shape::Bridge, Shape::Ring] {
            let places = places(shape, None);
            assert!((0..5).all(|place| places.contains(&Some(place))), "{shape:?}: {places:?}");
        }
    }
}
