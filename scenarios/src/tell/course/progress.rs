//! The lane of progress: what the clients or agents of a problem wait for.

use std::collections::BTreeMap;

use reports::lanes::State;
use sim_core::detail::Detail;
use sim_core::id::{NodeId, NodeSet};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::service::{Outage, ServiceRecord};
use sim_core::time::Time;
use sim_core::trace::Step;

use super::nodes::NodeStates;
use super::period::Period;
use super::served::{self, Served, percent};
use crate::base::diagnostic::{clean, clipped};
use crate::load::point::Point;
use crate::runs::decisions::option_name;
use crate::tell::incident::attacks;
use crate::tell::indication::Reached;

/// The name of the lane of a membership.
pub(super) const EVICTED: &str = "evicted";

/// Progress over a whole run. Times are in nanoseconds.
pub(super) struct Progress {
    pub(super) name: &'static str,
    /// Later ones cover earlier ones.
    pub(super) periods: Vec<Period>,
    /// The times that the picture has to include.
    pub(super) moments: Vec<u64>,
    /// The time after which nothing is expected.
    pub(super) end: u64,
    /// How many outages it has.
    pub(super) outages: usize,
}

/// What is counted.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum Measured {
    #[default]
    Answers,
    /// Updates that have reached all replicas.
    Replicated,
    Informed,
    Decided,
    Delivered,
    Evicted,
    Jobs,
    Attacks,
}

/// What is known of progress while the run is read.
#[derive(Default)]
pub(super) struct ProgressLog {
    measured: Measured,
    nodes: u32,
    /// When each node was informed or decided.
    reached: BTreeMap<NodeId, u64>,
    /// When honest nodes delivered a broadcast.
    deliveries: Vec<u64>,
    /// The first rumour, the decided values, or the jobs that are done, each with its first time.
    values: BTreeMap<String, u64>,
    /// By writer or key, and by replica: when it first showed each version.
    shown: BTreeMap<String, BTreeMap<NodeId, Vec<(u64, u64)>>>,
    /// Time, observer, member, and whether the observer now believes that the member is dead.
    beliefs: Vec<(u64, NodeId, NodeId, bool)>,
}

/// A period for each step of a count, which goes on beyond the end of the run.
fn steps(changes: Vec<(u64, State, String)>) -> Vec<Period> {
    let ends: Vec<u64> = changes.iter().skip(1).map(|(at, ..)| *at).chain([u64::MAX]).collect();
    let period = |((from, state, label), to)| Period { from, to, state, label };
    changes.into_iter().zip(ends).map(period).collect()
}

impl ProgressLog {
    pub(super) fn new(problem: &str, nodes: u32) -> Self {
        let measured = match problem {
            "replicated_data" | "directory" => Measured::Replicated,
            "rumour" => Measured::Informed,
            "decision" | "estimate" | "bargain" => Measured::Decided,
            "broadcast" => Measured::Delivered,
            "membership" => Measured::Evicted,
            "work" => Measured::Jobs,
            "secure_messaging" => Measured::Attacks,
            _ => Measured::Answers,
        };
        Self { measured, nodes, ..Self::default() }
    }

    /// Whether it needs the descriptions of indications.
    pub(super) const fn reads_reports(&self) -> bool {
        !matches!(self.measured, Measured::Answers | Measured::Attacks)
    }

    pub(super) fn take(&mut self, at: u64, node: NodeId, step: &Step) {
        let has_decided = step.detail == Detail::Announced(ProtocolEvent::Decided);
        match self.measured {
            Measured::Decided if has_decided => _ = self.reached.entry(node).or_insert(at),
            Measured::Delivered if has_decided => self.deliveries.push(at),
            _ => {}
        }

        match Reached::of(step) {
            Some(Reached::Decided(choice)) => {
                self.reached.entry(node).or_insert(at);
                self.values.entry(choice.to_string()).or_insert(at);
            }
            Some(Reached::Learned(rumour))
                if self.values.is_empty() || self.values.contains_key(&rumour.to_string()) =>
            {
                self.reached.entry(node).or_insert(at);
                self.values.entry(rumour.to_string()).or_insert(at);
            }
            Some(Reached::JobDone(job)) => _ = self.values.entry(format!("{job:?}")).or_insert(at),
            Some(Reached::Belief { member, is_dead }) => {
                self.beliefs.push((at, node, member, is_dead));
            }
            Some(Reached::View(seen)) => {
                for dot in seen.last_dots() {
                    self.show(at, node, dot.node.to_string(), dot.sequence.into());
                }
            }
            Some(Reached::Entry(key, version)) => {
                self.show(at, node, format!("{key:?}"), version.into());
            }
            _ => {}
        }
    }

    /// Notes that a node shows this version of a writer or a key.
    fn show(&mut self, at: u64, node: NodeId, source: String, version: u64) {
        let own = self.shown.entry(source).or_default().entry(node).or_default();
        if own.last().is_none_or(|(last, _)| *last < version) {
            own.push((version, at));
        }
    }

    pub(super) fn finish(
        self,
        point: &Point,
        outcome: &Outcome,
        nodes: &NodeStates,
        end: u64,
        service: &ServiceRecord,
        ordinary: Option<u64>,
    ) -> Progress {
        match self.measured {
            Measured::Replicated if !self.shown.is_empty() => self.replicated(nodes, end),
            Measured::Informed => self.reach("informed", point, outcome, nodes, end),
            Measured::Decided => self.reach("decided", point, outcome, nodes, end),
            Measured::Delivered if !self.deliveries.is_empty() => self.delivered(end),
            Measured::Evicted => self.evicted(nodes, end),
            _ if service.is_state => flow("held", service, 0, end),
            Measured::Jobs => self.jobs(end),
            Measured::Attacks if !nodes.byzantine.is_empty() => successful_attacks(outcome, end),
            _ => {
                let latencies =
                    || outcome.latencies.iter().map(|it| it.lasted.as_nanos()).collect();
                let ordinary = ordinary.unwrap_or_else(|| served::ordinary_among(latencies()));
                flow(
                    if service.is_of_writes { "writes" } else { "answers" },
                    service,
                    ordinary,
                    end,
                )
            }
        }
    }

    /// The number of honest nodes that are informed, or have decided.
    fn reach(
        &self,
        name: &'static str,
        point: &Point,
        outcome: &Outcome,
        nodes: &NodeStates,
        end: u64,
    ) -> Progress {
        let honest = (self.nodes - nodes.byzantine.len()) as usize;
        let mut times = Vec::new();
        for (node, at) in &self.reached {
            if node.0 < self.nodes && !nodes.byzantine.contains(*node) {
                times.push(*at);
            }
        }
        times.sort_unstable();
        let mut changes = vec![(0, State::Progress(0), "none".to_owned())];
        for (count, at) in (1..).zip(&times) {
            changes.push((
                *at,
                State::Progress(percent(count, honest)),
                format!("{count} of {honest}"),
            ));
        }
        if let Some((_, state, label)) = changes.last_mut()
            && self.measured == Measured::Decided
            && !self.values.is_empty()
        {
            let named = |value: &String| {
                clean(&option_name(point, outcome.seed, value).unwrap_or_else(|| value.clone()))
            };
            let values: Vec<String> = self.values.keys().map(named).collect();
            *label += &format!(": {}", clipped(&values.join(" and "), 24));
            if values.len() > 1 {
                *state = State::Harm(percent(times.len(), honest));
            }
        }
        let mut moments: Vec<u64> =
            times.last().into_iter().chain(times.first()).copied().collect();
        if times.is_empty() || outcome.verdict == Verdict::Stalled {
            moments.push(end);
        }
        // Such a run ends soon after its last change, and the final count needs room for its label.
        Progress { name, periods: steps(changes), moments, end: end + end / 2, outages: 0 }
    }

    /// The member that most nodes believe to be dead, and their number.
    fn evicted(&self, nodes: &NodeStates, end: u64) -> Progress {
        let mut observers: BTreeMap<NodeId, NodeSet> = BTreeMap::new();
        let mut changes = vec![(0, State::Progress(0), "none".to_owned())];
        let is_down = |member: NodeId, at: u64| {
            let mut periods = nodes.periods.get(member.index()).into_iter().flatten();
            periods.any(|it| it.state == State::Down && it.from <= at)
        };
        for &(at, observer, member, is_dead) in &self.beliefs {
            let own = observers.entry(member).or_default();
            let is_change = if is_dead { own.insert(observer) } else { own.remove(observer) };
            if !is_change {
                continue;
            }
            observers.retain(|_, own| !own.is_empty());
            let Some((first, most)) = observers.iter().rev().max_by_key(|(_, own)| own.len())
            else {
                changes.push((at, State::Progress(0), "none".to_owned()));
                continue;
            };
            let (count, others) = (most.len() as usize, self.nodes as usize - 1);
            let share = percent(count, others);
            let state =
                if is_down(*first, at) { State::Progress(share) } else { State::Harm(share) };
            let label = match observers.len() {
                1 => format!("{first} by {count} of {others}"),
                members => format!("{members} nodes"),
            };
            changes.push((at, state, label));
        }
        let later = &changes[1..];
        let moments = later.first().into_iter().chain(later.last()).map(|(at, ..)| *at).collect();
        Progress { name: EVICTED, periods: steps(changes), moments, end, outages: 0 }
    }

    fn delivered(&self, end: u64) -> Progress {
        let (times, last) = (&self.deliveries, self.deliveries.last().copied().unwrap_or(0));
        let mut periods = counted(times, State::Progress);
        if let Some(period) = periods.last_mut() {
            period.label += " in all";
        }
        let moments = times.first().copied().into_iter().chain([last]).collect();
        Progress { name: "deliveries", periods, moments, end: end + end / 2, outages: 0 }
    }

    fn jobs(&self, end: u64) -> Progress {
        let mut times: Vec<u64> = self.values.values().copied().collect();
        times.sort_unstable();
        let periods = counted(&times, State::Progress);
        Progress {
            name: "jobs done",
            periods,
            moments: times.first().copied().into_iter().collect(),
            end,
            outages: 0,
        }
    }

    /// Each update is a request, which is answered when all remaining replicas show it.
    fn replicated(&self, nodes: &NodeStates, end: u64) -> Progress {
        let mut replicas: Vec<NodeId> = (0..self.nodes).map(NodeId).collect();
        replicas.retain(|node| !nodes.gone.contains(*node) && !nodes.byzantine.contains(*node));
        let mut updates: Vec<(u64, Option<u64>)> = Vec::new();
        for by_replica in self.shown.values() {
            let mut starts: BTreeMap<u64, u64> = BTreeMap::new();
            for &(version, at) in by_replica.values().flatten() {
                let start = starts.entry(version).or_insert(at);
                *start = at.min(*start);
            }
            for (version, start) in starts {
                let arrival = |replica: &NodeId| {
                    let own = by_replica.get(replica)?;
                    own.get(own.partition_point(|(known, _)| *known < version)).map(|(_, at)| *at)
                };
                let arrivals: Option<Vec<u64>> = replicas.iter().map(arrival).collect();
                updates
                    .push((start, arrivals.map(|times| times.into_iter().fold(start, u64::max))));
            }
        }

        let waits = updates.iter().filter_map(|(start, arrived)| Some((*arrived)? - start));
        let ordinary = served::ordinary_among(waits.collect());
        let as_times = |(start, arrived): &(u64, Option<u64>)| {
            (Time::from_nanos(*start), arrived.map(Time::from_nanos))
        };
        let mut record = ServiceRecord::of_answers(
            updates.iter().map(as_times).collect(),
            Time::from_nanos(end),
        );
        record.connected.outages.retain(|outage| outage.length().as_nanos() > ordinary);

        // However long updates usually take, none reaches a replica that is cut off.
        for period in replicas.iter().flat_map(|node| &nodes.periods[node.index()]) {
            if period.state >= State::CutOff {
                record.connected.outages.extend(held_up(&updates, [period.from, period.to], end));
            }
        }
        record.connected.outages.sort_by_key(|outage| outage.from);
        record.connected.outages.dedup_by(|next, known| next.to <= known.to);
        flow("replicated", &record, 0, end)
    }
}

/// The time from the first update of a period to the first arrival of any of them, if none came within it.
fn held_up(updates: &[(u64, Option<u64>)], [from, to]: [u64; 2], end: u64) -> Option<Outage> {
    let within = || updates.iter().filter(|(start, _)| (from..to).contains(start));
    let first = within().map(|(start, _)| *start).min()?;
    let arrival = within().filter_map(|(_, arrived)| *arrived).min();
    let times = [first, arrival.unwrap_or(end)].map(Time::from_nanos);
    arrival.is_none_or(|at| at >= to).then(|| Outage::total(times, arrival.is_none()))
}

/// A count that rises by one at each of these times.
fn counted(times: &[u64], state: fn(u8) -> State) -> Vec<Period> {
    let mut changes = vec![(0, state(0), "none".to_owned())];
    for (count, at) in (1..).zip(times) {
        changes.push((*at, state(percent(count, times.len())), count.to_string()));
    }
    steps(changes)
}

fn successful_attacks(outcome: &Outcome, end: u64) -> Progress {
    let times = attacks(outcome);
    let mut periods = counted(&times, State::Harm);
    if let Some(last) = periods.last_mut() {
        last.label += " succeeded";
    }
    let moments = times.first().into_iter().chain(times.last()).copied().collect();
    Progress { name: "attacks", periods, moments, end, outages: 0 }
}

/// The lane of the clients that can reach a quorum.
fn flow(name: &'static str, record: &ServiceRecord, ordinary: u64, end: u64) -> Progress {
    let Served { periods, moments, outages } = served::lane(record, &record.connected, ordinary);
    let last = record.span.map_or(end, |[_, last]| last.as_nanos());
    Progress { name, periods, moments, end: last, outages }
}
