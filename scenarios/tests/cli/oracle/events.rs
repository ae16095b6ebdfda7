//! The steps of a run, and the operations that clients saw in them. Times are in milliseconds.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::id::NodeId;
use sim_core::outcome::Outcome;
use sim_core::simulation::{Entry, Simulation};
use sim_core::time::Time;
use sim_core::trace::{self, Ends, EventKind, Link, StepKind, StepSink};

/// The constant delay of all links. The arrival of an answer at a remote client has no step, and follows from it.
pub(super) const LATENCY_MS: u64 = 2;

/// The problems whose traffic counts only until the last request is due.
const ENDS_WITH_LOAD: [&str; 5] = ["log", "kv", "register", "service", "secure_messaging"];

/// One operation of a client.
#[derive(Clone, Default)]
pub(super) struct Operation {
    pub(super) request: String,
    /// The node that was asked first.
    pub(super) node: u32,
    pub(super) asked: f64,
    /// When a node first answered it, and with what.
    pub(super) result: Option<(f64, String)>,
    /// When an answer reached its client.
    pub(super) answered: Option<f64>,
    pub(super) is_refused: bool,
    /// Whether that answer was the stored result of an earlier execution.
    pub(super) is_repeat: bool,
}

/// What the oracle knows of a run.
pub(super) struct Run {
    pub(super) nodes: u32,
    pub(super) end: f64,
    /// The end of the time in which messages count.
    pub(super) traffic_end: f64,
    pub(super) timeout: f64,
    /// Whether the simulator carries requests and answers over the network.
    pub(super) is_remote: bool,
    /// Whether each client is the agent at its node.
    pub(super) has_agents: bool,
    pub(super) has_controller: bool,
    /// Whether it is of a service that begins undisturbed.
    pub(super) has_start_up: bool,
    pub(super) steps: Vec<Step>,
    pub(super) operations: BTreeMap<String, Operation>,
}

/// A step with its text. The oracle reads only what a user sees in a trace.
pub(super) struct Step {
    pub(super) at: Time,
    pub(super) event: u64,
    pub(super) cause: u64,
    pub(super) node: Option<NodeId>,
    pub(super) kind: StepKind,
    pub(super) ends: Option<Ends>,
    pub(super) what: String,
}

#[derive(Default)]
struct Recorder {
    nodes: u32,
    steps: Vec<Step>,
    links: Vec<Link>,
}

impl StepSink for Recorder {
    fn reads(&mut self, step: &trace::Step) -> bool {
        matches!(step.kind, StepKind::Request | StepKind::Indicate)
    }

    fn step(&mut self, step: trace::Step) {
        let trace::Step { at, event, cause, node: at_node, kind, ends, .. } = step;
        let step =
            Step { at, event, cause, node: at_node, kind, ends, what: step.detail.to_string() };
        let is_needed = match step.kind {
            StepKind::Timer | StepKind::Durable => false,
            StepKind::Deliver => node(&step) >= self.nodes,
            _ => true,
        };
        if is_needed {
            self.steps.push(step);
        }
    }

    fn link(&mut self, link: Link) {
        self.links.push(link);
    }
}

pub(super) fn ms(time: Time) -> f64 {
    time.as_millis_f64()
}

pub(super) fn node(step: &Step) -> u32 {
    step.node.map_or(u32::MAX, |node| node.0)
}

/// The word that follows `key` in a description.
pub(super) fn field<'a>(text: &'a str, key: &str) -> &'a str {
    let (_, rest) = text.split_once(key).unwrap_or_else(|| panic!("no {key} in {text}"));
    rest.split([',', ' ', ')']).next().unwrap_or_default()
}

/// All numbers in a text, such as those of the nodes in `{n1, n4}`.
pub(super) fn numbers(text: &str) -> Vec<u64> {
    text.split(|c: char| !c.is_ascii_digit()).filter_map(|digits| digits.parse().ok()).collect()
}

pub(super) fn number(text: &str, key: &str) -> u64 {
    numbers(field(text, key))[0]
}

/// The operation that a description begins with, such as `c1.20`, and the rest.
pub(super) fn split_operation(text: &str) -> (Option<&str>, &str) {
    match text.split_once(' ') {
        Some((op, rest)) if op.starts_with('c') && numbers(op).len() == 2 => (Some(op), rest),
        _ => (None, text),
    }
}

impl Run {
    pub(super) fn of(simulation: &dyn Simulation, entry: &Entry, seed: u64) -> (Outcome, Self) {
        let problem = entry.problem;
        let nodes = simulation.setup().nodes;
        let mut recorder = Recorder { nodes, ..Recorder::default() };
        let (outcome, _) = simulation.stream(seed, &mut recorder);
        let Recorder { mut steps, links, .. } = recorder;
        steps.retain(|step| step.event <= outcome.events);
        let is_carried = |step: &Step| {
            step.kind == StepKind::Request && links[step.event as usize].kind == EventKind::Arrival
        };
        let (workload, end) = (simulation.workload(), ms(outcome.ended));
        let timeout = workload.timeout.as_millis_f64();
        let mut run = Self {
            nodes,
            end,
            traffic_end: match workload.until {
                Some(until) if ENDS_WITH_LOAD.contains(&problem) => until.as_millis_f64() + timeout,
                _ => end,
            },
            timeout,
            is_remote: steps.iter().any(is_carried),
            has_controller: entry.name == "primary-backup",
            has_start_up: entry.about.is_service && simulation.setup().network.loss.is_never(),
            has_agents: ["decision", "bargain", "estimate", "broadcast"].contains(&problem),
            steps,
            operations: BTreeMap::new(),
        };
        run.operations = run.requests(&links);
        run.add_answers();
        (outcome, run)
    }

    fn requests(&self, links: &[Link]) -> BTreeMap<String, Operation> {
        let mut all: BTreeMap<String, Operation> = BTreeMap::new();
        let mut sent = BTreeSet::new();
        for step in &self.steps {
            let (op, request) = match step.kind {
                StepKind::Request => step.what.split_once(' ').expect("an operation"),
                StepKind::Lose if step.what.starts_with("request ") => {
                    (field(&step.what, "request "), "")
                }
                _ => continue,
            };
            let is_arrival = links[step.event as usize].kind == EventKind::Arrival;
            let event = if is_arrival { step.cause } else { step.event };
            sent.insert(event);
            let asked = ms(links[event as usize].at);
            let new = Operation { asked, node: node(step), ..Operation::default() };
            let operation = all.entry(op.to_owned()).or_insert(new);
            if operation.request.is_empty() {
                operation.request = request.to_owned();
            }
        }
        // Requests that are in flight at the end.
        for (event, link) in (0..).zip(links) {
            let is_last = (self.end - LATENCY_MS as f64..=self.end).contains(&ms(link.at));
            if self.is_remote && is_last && link.kind == EventKind::Request && sent.insert(event) {
                let operation = Operation { asked: ms(link.at), ..Operation::default() };
                all.insert(format!("event {event}"), operation);
            }
        }
        all
    }

    fn add_answers(&mut self) {
        let mut lost = BTreeSet::new();
        for step in &self.steps {
            if step.kind == StepKind::Lose && step.what.starts_with("answer ") {
                let op = field(&step.what, "answer ");
                lost.extend([(op, step.event), (op, step.cause)]);
            }
        }
        let mut repeats = BTreeSet::new();
        // By client: the event that sent the last message to it.
        let mut last_sent = BTreeMap::new();
        let delay = if self.is_remote { LATENCY_MS as f64 } else { 0.0 };
        for step in &self.steps {
            if step.kind == StepKind::Landmark && step.what.contains("retry_answered") {
                repeats.insert(step.event);
            }
            if let (StepKind::Deliver, Some(ends)) = (step.kind, step.ends) {
                last_sent.insert(node(step), ends.sent);
            }
            let (StepKind::Indicate, (Some(op), result)) = (step.kind, split_operation(&step.what))
            else {
                continue;
            };
            if result.starts_with("Redirect") {
                continue;
            }
            let operation = self.operations.get_mut(op).expect("a request before its answer");
            operation.result.get_or_insert((ms(step.at), result.to_owned()));
            let arrival = ms(step.at) + delay;
            let arrives = !lost.contains(&(op, step.event)) && arrival <= self.end;
            if arrives && operation.answered.is_none() {
                let origin = last_sent.get(&node(step)).unwrap_or(&step.event);
                operation.answered = Some(arrival);
                operation.is_repeat = repeats.contains(origin);
                operation.is_refused =
                    ["Declined", "Refused"].iter().any(|it| result.starts_with(it));
            }
        }
    }

    /// The time, node and description of each indication that begins with `prefix`.
    pub(super) fn indications(&self, prefix: &str) -> Vec<(f64, u32, &str)> {
        let mut all = Vec::new();
        for step in self.steps.iter().filter(|step| step.kind == StepKind::Indicate) {
            let (_, text) = split_operation(&step.what);
            if text.starts_with(prefix) {
                all.push((ms(step.at), node(step), text));
            }
        }
        all
    }

    /// The time and node of each crash.
    pub(super) fn crashes(&self) -> Vec<(f64, u32)> {
        let mut all = Vec::new();
        for step in &self.steps {
            if step.kind == StepKind::Fault && step.what.starts_with("crash {") {
                let nodes = step.what.split('}').next().unwrap_or_default();
                all.extend(numbers(nodes).into_iter().map(|node| (ms(step.at), node as u32)));
            }
        }
        all
    }

    pub(super) fn boots(&self, of: u32) -> Vec<f64> {
        let boots = self.steps.iter().filter(|it| it.kind == StepKind::Boot && node(it) == of);
        boots.map(|step| ms(step.at)).collect()
    }

    pub(super) fn is_up(&self, of: u32, time: f64) -> bool {
        let crashes = self.crashes().iter().filter(|it| it.0 <= time && it.1 == of).count();
        crashes < self.boots(of).iter().filter(|at| **at <= time).count()
    }

    /// The nodes that are up at the end.
    pub(super) fn survivors(&self) -> Vec<u32> {
        (0..self.nodes).filter(|node| self.is_up(*node, self.end)).collect()
    }

    /// The time of the first step of the fault schedule that begins with `prefix`.
    pub(super) fn fault_at(&self, prefix: &str) -> Option<f64> {
        let is_it = |step: &&Step| step.kind == StepKind::Fault && step.what.starts_with(prefix);
        self.steps.iter().find(is_it).map(|step| ms(step.at))
    }
}
