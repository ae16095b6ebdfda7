//! A run as the space–time diagram of a report reads it: columns of numbers, and each text once.

mod kinds;
mod operations;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Range;

use records::states::{differing, fields};
use records::texts::Texts;
use serde::Serialize;
use sim_core::detail::Detail;
use sim_core::id::{NodeId, NodeSet};
use sim_core::injected::{Effect, Injected};
use sim_core::machine::Segment;
use sim_core::outcome::Outcome;
use sim_core::protocol_event::ProtocolEvent;
use sim_core::time::Time;
use sim_core::trace::{NodeState, Step, Trace};

use self::operations::Operation;
use crate::base::diagnostic::clipped;
use crate::load::label::with_names;
use crate::load::point::Point;
use crate::tell::account::label::{Label, with_plain_sets};
use crate::tell::account::{self, Account, altered, printed};
use crate::tell::export::message::{Fate, messages};
use crate::tell::export::witness::named;
use crate::tell::story::Cited;

/// The most steps of a run that are shown: some 200,000 messages.
pub(crate) const MOST_STEPS: usize = 650_000;

/// The most characters of a witness above the diagram.
const MOST_OF_WITNESS: usize = 400;

/// Events whose states are kept: enough to see what led to a violation.
const MOST_STATES: u64 = 1_500;

/// So many are enough around the last election of a run without a violation.
const ELECTION_STATES: u64 = 500;

/// Fewer are kept where their words would take more bytes than this, but never fewer than the least.
const STATE_BYTES: u64 = 32 << 20;
const LEAST_STATES: u64 = 20;

/// A run to be shown.
pub(crate) struct Run<'a> {
    /// Its point.
    pub point: &'a Point,
    /// What it showed.
    pub outcome: &'a Outcome,
    /// Everything that happened in it.
    pub trace: &'a Trace,
    /// `None` unless it is a service.
    pub answers: Option<Answers>,
}

/// The lane of what clients got. Times are in nanoseconds.
#[derive(Serialize)]
pub(crate) struct Answers {
    pub name: &'static str,
    /// From when to when there was something to serve.
    pub span: [u64; 2],
    pub outages: Vec<Gap>,
}

/// An outage in that lane.
#[derive(Serialize)]
pub(crate) struct Gap {
    pub times: [u64; 2],
    /// The share of the load that was not served.
    pub failed: f64,
    /// Its line in the terminal, and the time of that.
    pub line: (u64, String),
    pub is_longest: bool,
}

/// The document. Times are in nanoseconds; those of steps, like the numbers of their events, are
/// differences to the step before.
#[derive(Serialize)]
struct Document<'a> {
    lanes: Vec<String>,
    /// The protocol's word for the term of a leader.
    term: &'static str,
    /// The name of each lane's node in a text.
    names: Vec<String>,
    /// The sentences of the account.
    story: &'a [String],
    /// The messages of the account: the place of each, its kind, and its kind with its fields.
    causes: Vec<(usize, String, String)>,
    /// The step with which the account ends; -1 for none.
    last: i64,
    /// The steps in which programs print, each with its line.
    output: Vec<(usize, &'a str)>,
    /// Whether the nodes are machines, whose messages are packets and only shown on request.
    is_machine: bool,
    operations: Vec<Operation>,
    answers: Option<&'a Answers>,
    end: u64,
    texts: Vec<Cow<'a, str>>,
    steps: Steps,
    messages: Messages,
    faults: Vec<Fault>,
    /// Lane, time, role and term.
    roles: Vec<(usize, u64, &'static str, u64)>,
    violations: Vec<Violation<'a>>,
    /// Event, lane, and what changed: its name, its value before (none at first) and after.
    states: Vec<(u64, usize, Vec<Change>)>,
    /// How many steps are left out before and after those here.
    left_out: (usize, usize),
}

#[derive(Serialize, Default)]
struct Steps {
    time: Vec<u64>,
    event: Vec<u64>,
    /// How many events before its own its cause was; 0 for none.
    cause: Vec<u64>,
    lane: Vec<i64>,
    kind: Vec<u8>,
    text: Vec<usize>,
}

#[derive(Serialize, Default)]
struct Messages {
    from: Vec<usize>,
    to: Vec<usize>,
    /// The steps of its send and of its end; -1 for none.
    sent: Vec<i64>,
    ended: Vec<i64>,
    /// 0 delivered, 1 lost, 2 on its way.
    fate: Vec<u8>,
    /// 1 for a lie, or for what the network has corrupted.
    altered: Vec<u8>,
    text: Vec<usize>,
}

#[derive(Serialize)]
struct Violation<'a> {
    at: u64,
    property: &'a str,
    witness: String,
    held: bool,
    /// The steps that the checker used.
    steps: Vec<usize>,
}

/// Start, end, name, the lanes of its nodes unless it affects all, and whether it makes them Byzantine.
type Fault = (u64, Option<u64>, String, Option<Vec<usize>>, bool);

type Change = (String, Option<String>, String);

impl Run<'_> {
    /// The run as JSON, or so many of its steps around what matters.
    pub(crate) fn document(&self, most: usize) -> String {
        let mut account = Account::of(self.point, self.outcome, &self.trace.steps);
        if let Some(violation) = self.outcome.first_violation() {
            let witness = with_names(self.point, &with_plain_sets(&violation.witness));
            let witness = clipped(&witness, MOST_OF_WITNESS);
            account.sentences.insert(0, format!("{} is violated: {witness}.", violation.property));
        }
        self.with_account(&account, most)
    }

    /// The name of a fault in a picture.
    pub(crate) fn fault_name(point: &Point, fault: &Injected) -> String {
        let mut fault = fault.clone();
        if let Injected::OnNodes { name, effect: Effect::Byzantine, .. } = &mut fault {
            *name = "Byzantine";
        }
        with_names(point, &with_plain_sets(&fault.to_string()))
    }

    pub(crate) fn with_account(&self, account: &Account, most: usize) -> String {
        let (steps, outcome) = (&self.trace.steps, self.outcome);
        let used: Vec<Vec<usize>> = outcome
            .breaches
            .iter()
            .map(|breach| named(steps, &breach.witness).into_iter().collect())
            .collect();
        let last =
            account.last_event.and_then(|event| steps.iter().rposition(|it| it.event == event));
        let around = last.or_else(|| used.first().and_then(|used| used.last()).copied());
        let shown = window(steps.len(), most, around);
        let lanes = self.lanes();
        let violations = outcome.breaches.iter().zip(&used).map(|(breach, used)| Violation {
            at: breach.at.as_nanos(),
            property: breach.property,
            witness: with_names(self.point, &breach.witness),
            held: breach.assumptions_held,
            steps: used.iter().filter(|at| shown.contains(at)).map(|at| at - shown.start).collect(),
        });
        let faults = outcome.strikes.iter().filter(|it| it.has_target()).map(|strike| {
            let is_lie = strike.injected.nodes_with(Effect::Byzantine).is_some();
            let struck = strike.injected.nodes();
            let struck = struck.map(|nodes| nodes.iter().map(|node| lane(&lanes, node)).collect());
            let name = Self::fault_name(self.point, &strike.injected);
            (strike.at.as_nanos(), strike.ended.map(Time::as_nanos), name, struck, is_lie)
        });
        let is_machine = self.point.simulation.programs().is_some();
        let kinds = kinds::kinds(&steps[shown.clone()], self.point.cluster().n, is_machine);
        let tables = || {
            let mut texts = Texts::default();
            let told = told(steps, &shown, &lanes, account, &mut texts);
            (told, columns(&steps[shown.clone()], &lanes, is_machine, &mut texts), texts)
        };
        // The states come from runs of their own.
        let first_used: &[usize] = used.first().map_or(&[], Vec::as_slice);
        let last_event = account.last_event;
        let states = || self.states(&shown, first_used, last_event, &lanes);
        let (states, ((messages, causes), columns, texts)) = rayon::join(states, tables);
        let cited = Cited::of(steps).numbers;
        let output = steps[shown.clone()].iter().enumerate();
        let document = Document {
            term: self.point.entry.traits.term,
            names: lanes.iter().map(|node| self.short_name(*node)).collect(),
            story: &account.sentences,
            causes,
            last: last.map_or(-1, |last| (last - shown.start) as i64),
            output: output
                .filter_map(|(at, step)| Some((at, printed(step, is_machine)?)))
                .collect(),
            is_machine,
            operations: operations::operations(&steps[shown.clone()], &cited),
            answers: self.answers.as_ref(),
            steps: Steps { kind: kinds, ..columns },
            messages,
            end: outcome.ended.as_nanos().max(steps.last().map_or(0, |step| step.at.as_nanos())),
            faults: faults.collect(),
            roles: roles(steps, &lanes),
            violations: violations.collect(),
            states,
            left_out: (shown.start, steps.len() - shown.end),
            lanes: lanes.iter().map(|node| self.name(*node)).collect(),
            texts: texts.all,
        };
        // Numbers and texts can always be written.
        serde_json::to_string(&document).unwrap_or_default()
    }

    /// The nodes in order; those after the cluster are clients on the network.
    fn lanes(&self) -> Vec<NodeId> {
        let ends = self.trace.steps.iter().filter_map(|step| step.ends);
        let seen = ends.flat_map(|ends| [ends.from, ends.to]);
        let seen = seen.chain(self.trace.steps.iter().filter_map(|step| step.node));
        let last = seen.map(|node| node.0).max().unwrap_or(0);
        (0..=last.max(self.point.cluster().n - 1)).map(NodeId).collect()
    }

    fn short_name(&self, node: NodeId) -> String {
        with_names(self.point, &node.to_string())
    }

    /// A node with its region, as in `n2 eu`.
    fn name(&self, node: NodeId) -> String {
        let (setup, name) = (self.point.simulation.setup(), self.short_name(node));
        let mut regions = setup.network.regions.iter();
        match regions.find(|(_, nodes)| nodes.contains(&node)) {
            Some((region, _)) => format!("{name} {region}"),
            None => name,
        }
    }

    /// What changed in the nodes around the steps that a checker used, or else around the last event of the account, or
    /// from the beginning on.
    fn states(
        &self,
        shown: &Range<usize>,
        used: &[usize],
        last_event: Option<u64>,
        lanes: &[NodeId],
    ) -> Vec<(u64, usize, Vec<Change>)> {
        // The state of a program is in its own process.
        if !self.point.simulation.facts().is_repeatable
            || self.point.simulation.programs().is_some()
        {
            return Vec::new();
        }
        let steps = &self.trace.steps;
        let event = |place: Option<usize>| place.and_then(|at| steps.get(at)).map(|it| it.event);
        let seen = self.outcome.first_violation().map(|breach| breach.at);
        let seen = seen.map(|seen| steps.partition_point(|step| step.at <= seen).max(1) - 1);
        let violated = event(used.last().copied().or(seen));
        let last = violated.or(last_event);
        let first = event(Some(shown.start)).unwrap_or(0);
        let of = |events| self.point.simulation.states(self.outcome.seed, events);
        // States grow with a run, so late ones are tried first.
        let count = last.map_or(MOST_STATES, |last| {
            affordable(&of(last.saturating_sub(LEAST_STATES)..last + 1))
        });
        let states = of(match (violated, last) {
            (Some(last), _) => {
                let from = last.saturating_sub(count * 4 / 5);
                from..from + count
            }
            (None, Some(election)) => {
                let half = count.min(ELECTION_STATES) / 2;
                election.saturating_sub(half)..election + half
            }
            (None, None) => first..first + count,
        });
        let mut known: BTreeMap<NodeId, BTreeMap<String, String>> = BTreeMap::new();
        let mut changes = Vec::new();
        for NodeState { event, node, state } in states {
            let before = known.entry(node).or_default();
            let mut changed = Vec::new();
            for (name, value) in fields(&state) {
                let old = before.get(name);
                if old.map(String::as_str) != Some(value) {
                    let (was, is) = differing(old.map_or("", String::as_str), value);
                    changed.push((name.to_owned(), old.map(|_| was), is));
                    before.insert(name.to_owned(), value.to_owned());
                }
            }
            changes.push((event, lane(lanes, node), changed));
        }
        changes
    }
}

/// The messages that begin or end in the steps that are shown, and the labels of those that the account has.
fn told<'a>(
    steps: &'a [Step],
    shown: &Range<usize>,
    lanes: &[NodeId],
    account: &Account,
    texts: &mut Texts<'a>,
) -> (Messages, Vec<(usize, String, String)>) {
    let place = |at: usize| if shown.contains(&at) { (at - shown.start) as i64 } else { -1 };
    let (mut told, mut causes, lies) = (Messages::default(), Vec::new(), altered(steps));
    let mut all = messages(steps);
    // In the order in which they begin, so that a window of time is a range of them.
    all.sort_by_key(|message| message.send.or(message.end));
    for message in all {
        let [sent, ended] = [message.send, message.end].map(|at| at.map_or(-1, place));
        if sent < 0 && ended < 0 {
            continue;
        }
        let key = message.send.or(message.end).and_then(|at| steps[at].ends).map(account::key);
        // A machine's other segments of the same event only open or close a stream.
        let is_bare = matches!(message.content.detail, Detail::Segment(Segment::Other(_)));
        if !is_bare && key.is_some_and(|key| account.causes.contains(&key)) {
            let label = Label::of_step(message.content);
            causes.push((told.from.len(), label.name.clone(), label.long()));
        }
        told.altered.push(u8::from(key.is_some_and(|key| lies.contains(&key))));
        told.from.push(lane(lanes, message.from));
        told.to.push(lane(lanes, message.to));
        told.sent.push(sent);
        told.ended.push(ended);
        told.fate.push(match message.fate {
            Fate::Delivered => 0,
            Fate::Lost => 1,
            Fate::Pending => 2,
        });
        told.text.push(texts.place(message.content.text()));
    }
    (told, causes)
}

/// Of how many events the states are kept, if they are like these.
fn affordable(states: &[NodeState]) -> u64 {
    let longest = states.iter().map(|it| it.state.len() as u64).max().unwrap_or(0);
    (STATE_BYTES / longest.max(1)).clamp(LEAST_STATES, MOST_STATES)
}

/// The places of so many of some steps, around one if there is a choice.
fn window(steps: usize, most: usize, around: Option<usize>) -> Range<usize> {
    let from = around.map_or(0, |at| at.saturating_sub(most / 2)).min(steps.saturating_sub(most));
    from..steps.min(from + most)
}

fn lane(lanes: &[NodeId], node: NodeId) -> usize {
    lanes.binary_search(&node).unwrap_or(0)
}

/// All columns but the kinds.
fn columns<'a>(
    steps: &'a [Step],
    lanes: &[NodeId],
    is_machine: bool,
    texts: &mut Texts<'a>,
) -> Steps {
    let (mut columns, mut last) = (Steps::default(), (0, 0));
    for step in steps {
        let now = (step.at.as_nanos(), step.event);
        columns.time.push(now.0 - last.0);
        columns.event.push(now.1 - last.1);
        last = now;
        columns.cause.push(if step.cause == 0 { 0 } else { step.event - step.cause });
        columns.lane.push(step.node.map_or(-1, |node| lane(lanes, node) as i64));
        let text = match step.line() {
            Some(line) if is_machine => Cow::Owned(line.to_string()),
            _ => step.text(),
        };
        columns.text.push(texts.place(text));
    }
    columns
}

/// When each node leads, stands for election, follows or is down.
fn roles(steps: &[Step], lanes: &[NodeId]) -> Vec<(usize, u64, &'static str, u64)> {
    let (mut roles, mut down) = (Vec::new(), NodeSet::EMPTY);
    for step in steps {
        let at = step.at.as_nanos();
        if let Some(nodes) = step.hits(Effect::Down) {
            down.extend(nodes.iter());
            roles.extend(nodes.iter().map(|node| (lane(lanes, node), at, "down", 0)));
        }
        let (role, term) = match step.detail {
            Detail::Boot => ("up", 0),
            Detail::Announced(ProtocolEvent::Leader { term }) => ("leader", term),
            Detail::Announced(ProtocolEvent::Candidate { term }) => ("candidate", term),
            Detail::Announced(
                ProtocolEvent::Follower { term } | ProtocolEvent::ViewChanged { term },
            ) => ("up", term),
            // Churn and failed disks take a node down without a step of their own.
            _ if step.finds_down() && step.node.is_some_and(|node| !down.contains(node)) => {
                ("down", 0)
            }
            _ => continue,
        };
        if let Some(node) = step.node {
            _ = if role == "down" { down.insert(node) } else { down.remove(node) };
            roles.push((lane(lanes, node), at, role, term));
        }
    }
    roles
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fewer_states_are_kept_the_longer_they_are() {
        let of = |bytes| {
            affordable(&[NodeState { event: 1, node: NodeId(0), state: "x".repeat(bytes) }])
        };
        assert_eq!([0, 1 << 10, 1 << 18, 1 << 22].map(of), [1_500, 1_500, 128, 20]);
    }

    #[test]
    fn a_run_that_is_too_long_is_cut_around_what_matters() {
        assert_eq!(window(10, 40, Some(7)), 0..10);
        assert_eq!(window(100, 40, None), 0..40);
        assert_eq!(window(100, 40, Some(50)), 30..70);
        assert_eq!(window(100, 40, Some(99)), 60..100);
    }
}
