//! Settings that follow from what a scenario says, and the words by which an answer names them.
//!
//! They are written into the document of a point, so that everything after this reads them like any other.

pub(crate) mod sizes;
mod rounds;
mod timing;
mod churn;
mod benchmark;
mod pacing;

use protocols::problem::decision::{Answers, THEN};
use records::guard::shielded;
use serde_json::{Value as Json, json};
use sim_core::settings::{Origin, Settings, Value};
use sim_core::setup::MAX_NODES;
use sim_core::setup::region_of;
use sim_core::setup::{NetworkSpec, Setup};
use sim_core::simulation::{Entry, Simulation};
use sim_core::time::{Duration, DurationRange};
use sim_core::workload::Workload;

pub(crate) use crate::base::assumed::{Assumed, DEFAULT};
use crate::base::diagnostic::{Diagnostic, clean, did_you_mean};
use crate::base::document::{items, items_at, read_at, splice, text_of};
use crate::base::numbers::{spoken, spoken_range, times};
use crate::load::data::settings_at;
use crate::load::own_keys::schemas;
use crate::load::places::{self, PLACES};
use crate::load::variant;
use crate::load::{form, pace, regions};
use crate::systems::System;
use crate::systems::deployment::Deployment;
use crate::team::OPINIONS;
use crate::team::calls::{readiness, slowest_call};
use crate::team::panel::Seats;

pub(crate) use timing::Timing;

/// All that was derived for one point.
#[derive(Clone, Debug, Default)]
pub(crate) struct Derived {
    /// Whether Synod wrote its settings, for a run that it has made. Nothing is then derived or assumed.
    pub(crate) is_stored: bool,
    pub(crate) assumed: Vec<Assumed>,
    /// What was changed because an earlier release wrote it, a line for each.
    pub(crate) notes: Vec<String>,
    /// What still acts of the example of a use case.
    pub(crate) inherited: Vec<Assumed>,
    /// Whether it is, or extends, that example.
    pub(crate) is_example: bool,
    /// The events without which its use case has no answer.
    pub(crate) requires: Vec<crate::load::mechanism::Requirement>,
    /// What it must keep beyond the guarantees of its protocol.
    pub(crate) owed: crate::load::owed::Owed,
    /// What its times follow from.
    pub(crate) timing: Option<Timing>,
    /// The real system whose preset it has.
    pub(crate) system: Option<&'static System>,
    /// What that system's own files say beside their settings.
    pub(crate) server_file: crate::systems::server_file::ServerFile,
    /// Its machines, if it has a layout, a witness or a controller.
    pub(crate) deployment: Deployment,
    /// The names of its nodes.
    pub(crate) names: crate::team::names::Names,
    /// What the user gave instead. All points of a scenario share it.
    pub(crate) given: std::sync::Arc<Vec<crate::load::given::Given>>,
    /// The sections that the user wrote, and the keys of `[workload]` and `[sweep]`.
    pub(crate) written: std::sync::Arc<Vec<String>>,
    pub(crate) seats: Seats,
    /// The name of its variant of the protocol.
    pub(crate) label: Option<String>,
    /// Whether another protocol beside it has its preset, so that its identity names both.
    pub(crate) shares_preset: bool,
    /// The name of the curve that it is a point of.
    pub(crate) curve: Option<String>,
    /// The median latency and the longest wait of a run without its faults, in milliseconds, once they were asked for.
    pub(crate) fault_free: std::sync::OnceLock<Option<[f64; 2]>>,
    /// What it lacks of its built-in scenario. The first point also has what all of them lack.
    pub(crate) dropped: Vec<crate::load::dropped::Dropped>,
    /// Its stored settings that have another default today: the name of each, its value and today's.
    #[cfg(feature = "command-line")]
    pub(crate) earlier: Vec<[String; 3]>,
}

/// Numbers of nodes for a scenario that names none; the first that its protocol accepts is taken.
const SIZES: [u32; 13] = [5, 4, 3, 2, 6, 7, 8, 9, 10, 11, 12, 13, 1];

/// When the overlay of Plumtree stands. A rumour that starts before measures the joining of the nodes.
const OVERLAY_STANDS: Duration = Duration::from_secs(5);

/// The problems in which an agent makes a single request.
const ASKED_ONCE: [&str; 3] = ["decision", "bargain", "rumour"];
/// The reason of values that follow from nothing in the scenario.
const USUAL: &str = "assumed";

/// A document whose open settings are being filled in.
struct Derivation<'a> {
    root: &'a mut Settings,
    entry: &'a Entry,
    assumed: Vec<Assumed>,
}

/// Fills in the nodes, the network and the costs that a document leaves open. Mistakes in what it says are left to the
/// readers of its sections.
pub(crate) fn fill_in_cluster(
    root: &mut Settings,
    entry: &Entry,
    errors: &mut Vec<Diagnostic>,
) -> Vec<Assumed> {
    let mut derivation = Derivation { root, entry, assumed: Vec::new() };
    derivation.nodes();
    derivation.sizes();
    derivation.thinking();
    errors.extend(derivation.distances().err());
    derivation.machines();
    derivation.churn_first();
    derivation.assumed
}

/// Fills in the pacing and the batches of a cluster.
pub(crate) fn fill_in_pace(root: &mut Settings, entry: &Entry) -> Vec<Assumed> {
    let mut derivation = Derivation { root, entry, assumed: Vec::new() };
    derivation.pacing();
    derivation.scale_batch();
    derivation.assumed
}

/// Fills in the load, the timeouts and the times of a cluster. Also returns what these times follow from.
pub(crate) fn fill_in_load(root: &mut Settings, entry: &Entry) -> (Vec<Assumed>, Option<Timing>) {
    let mut derivation = Derivation { root, entry, assumed: Vec::new() };
    derivation.curve();
    derivation.benchmark();
    derivation.load();
    derivation.timeouts();
    let timing = derivation.times();
    (derivation.assumed, timing)
}

/// Fills in nothing but the nodes and their regions.
pub(crate) fn fill_in_nodes(root: &mut Settings, entry: &Entry) -> Vec<Assumed> {
    let mut derivation = Derivation { root, entry, assumed: Vec::new() };
    derivation.nodes();
    derivation.assumed
}

/// Fills in nothing but the moments of faults, which somebody may have added to a stored run.
pub(crate) fn fill_in_moments(root: &mut Settings, entry: &Entry) {
    let is_open = |fault: &Settings| {
        // A fault that nobody wrote comes from `shrink`, which has to keep its time.
        fault.origin != Origin(0)
            && ["at", "on", "profile"].iter().all(|key| fault.get(key).is_none())
    };
    if root.get("horizon").is_some()
        && root.get("fault").is_some_and(|it| items(it).iter().any(is_open))
    {
        let mut copy = root.clone();
        Derivation { root: &mut copy, entry, assumed: Vec::new() }.times();
        if let Some(faults) = crate::base::document::take(&mut copy, "fault") {
            let _ = splice(root, "fault", faults.key, faults.settings);
        }
    }
}

/// Whether the agents of a document read before they think and write.
pub(crate) fn has_steps(root: &Settings) -> bool {
    let step = read_at::<String>(root, "workload.step");
    step.is_some_and(|step| step != "request")
}

/// The usual number of nodes of a protocol with default settings.
pub(crate) fn usual_nodes(entry: &Entry) -> u32 {
    Derivation { root: &mut Settings::empty(), entry, assumed: Vec::new() }.size(1)
}

/// The workload of a document, with the defaults of its problem and nothing derived.
pub(crate) fn usual_workload(root: &mut Settings, entry: &Entry) -> Option<Workload> {
    Some(Derivation { root, entry, assumed: Vec::new() }.own_trial()?.workload().clone())
}

impl Derivation<'_> {
    fn has(&self, path: &str) -> bool {
        self.root.at(path).is_some()
    }

    fn read<T: serde::de::DeserializeOwned>(&self, path: &str) -> Option<T> {
        self.root.at(path)?.read().ok()
    }

    /// Sets a value unless the scenario has one.
    fn assume(&mut self, path: &str, value: Json, words: &str, reason: &'static str) {
        if !self.has(path)
            && splice(self.root, path, Origin(0), settings_at(&value, Origin(0))).is_ok()
        {
            self.assumed.push(Assumed::new(path, words, reason));
        }
    }

    /// The number of nodes of the document, unless it is missing or out of range.
    fn valid_nodes(&self) -> Option<u32> {
        self.read("protocol.nodes").filter(|nodes| (1..=MAX_NODES).contains(nodes))
    }

    /// A trial on the document's own number of nodes.
    fn own_trial(&self) -> Option<Box<dyn Simulation>> {
        self.trial(self.valid_nodes()?)
    }

    /// The protocol and the workload of the document, on so many nodes that nothing happens to.
    fn trial(&self, nodes: u32) -> Option<Box<dyn Simulation>> {
        let empty = Settings::empty();
        let section = |key| self.root.get(key).unwrap_or(&empty);
        let protocol = variant::config(section("protocol"), self.entry);
        let setup = Setup::new(nodes, Duration::LONGEST);
        // The trial has none of the regions that a placement can name.
        let mut workload = section("workload").clone();
        crate::base::document::take(&mut workload, "client_placement");
        shielded(|| (self.entry.build)(&protocol, &workload, setup)).ok()?.ok()
    }

    fn size(&self, least: u32) -> u32 {
        let sizes = || SIZES.into_iter().filter(|nodes| *nodes >= least);
        let is_taken = |nodes: &u32| {
            let errors = self.trial(*nodes).and_then(|it| shielded(|| it.config_errors()).ok());
            errors.is_some_and(|all| {
                all.iter().all(|error| error.runnable && error.path != "protocol.nodes")
            })
        };
        sizes().find(is_taken).or_else(|| sizes().next()).unwrap_or(least)
    }

    fn nodes(&mut self) {
        if !self.has("protocol.nodes") {
            let nodes = match self.root.at("network.regions").map(|it| &it.value) {
                Some(Value::Table(regions)) if !regions.is_empty() => {
                    regions.values().map(|it| items(&it.settings).len() as u32).sum()
                }
                _ => self.size(form::regions(self.root).len() as u32),
            };
            self.assume("protocol.nodes", json!(nodes), &format!("{nodes} nodes"), USUAL);
        }
        regions::deal_out(self.root);
        let path = "protocol.first_leader";
        let usual = schemas(self.entry).get("first_leader").map(|schema| schema["default"] == 0);
        let is_open = self.root.at(path).map_or(usual == Some(true), |it| {
            it.origin == Origin(0) && it.value == Value::Integer(0)
        });
        let has_first = |region: &&String| {
            let nodes = self.root.at("network.regions").and_then(|it| it.get(region));
            nodes.map(items).unwrap_or_default().iter().any(|node| text_of(node) == Some("n0"))
        };
        if let Some(region) = form::regions(self.root).iter().find(has_first).filter(|_| is_open) {
            let words = format!("first leader in {}", clean(region));
            self.assumed.push(Assumed::new(path, words, USUAL));
        }
    }

    /// Takes the round trips between known places from a published table, or estimates them.
    fn distances(&mut self) -> Result<(), Diagnostic> {
        let names = form::regions(self.root);
        let is_said =
            ["network.round_trip", "network.matrix", "network.link"].map(|it| self.has(it));
        if names.len() < 2 || is_said.contains(&true) {
            return Ok(());
        }
        let place = |name: &str| {
            places::find(name).ok_or_else(|| {
                let origin = self.root.at("network.regions").map_or(Origin(0), |it| it.origin);
                let known: Vec<&str> = PLACES.iter().flat_map(places::Place::names).collect();
                // Short names, such as `a`, are near everything.
                let near = if name.len() > 4 { did_you_mean(name, &known) } else { String::new() };
                let title = format!("the location of `{}` is not known{near}", clean(name));
                Diagnostic::new("E0111", title, origin)
                    .label("add round_trip = \"80ms\" with the right time")
                    .help("synod explain places lists the known ones")
            })
        };
        let (mut trips, mut estimates) = (Vec::new(), 0);
        for (one, other) in regions::pairs(&names) {
            let [from, to] = [one, other].map(|name| region_of(name));
            if from == to {
                trips.push((one, other, regions::BETWEEN_ZONES));
                estimates += 1;
                continue;
            }
            let (from, to) = (place(from)?, place(to)?);
            let measured = from.measured(to);
            estimates += usize::from(measured.is_none());
            trips.push((one, other, measured.unwrap_or_else(|| from.estimated(to))));
        }
        let times = || trips.iter().map(|it| it.2);
        let (min, max) = (times().min().unwrap_or_default(), times().max().unwrap_or_default());
        let mut words = format!("round trips of {}", spoken_range(DurationRange { min, max }));
        let mut reason = "estimated from distances";
        if estimates == 0 {
            reason = "from the table ibm-cloud";
        } else if estimates == trips.len() {
            words += " (estimated from distance, not measured)";
        } else {
            reason = "from the table ibm-cloud, or else estimated from distances";
            words +=
                &format!(" ({estimates} of {} estimated from distance, not measured)", trips.len());
        }
        for name in &names {
            // The zones of one region need no place.
            let Ok(place) = place(region_of(name)) else { continue };
            let (name, place) = (name.to_lowercase(), place.name);
            if name != place {
                words += &format!(", {name} as {place}");
            }
        }
        self.assume("network.round_trip", json!(trips), &words, reason);
        Ok(())
    }

    /// Delays that differ, and processors and disks that take time.
    fn machines(&mut self) {
        let (latency, words) = regions::usual_latency(self.root);
        self.assume("network.latency", json!(latency), &words, USUAL);
        // Logs and stores talk over TCP. A fault that reorders would have no effect there.
        let reorders = |fault: &Settings| {
            fault.get("profile").is_some() || fault.get("kind").and_then(text_of) == Some("reorder")
        };
        let faults = items_at(self.root, "fault");
        let is_needed = self.trial(SIZES[0]).is_some_and(|it| it.facts().premises.in_order);
        if is_needed
            || self.entry.about.is_service
                && !self.has("network.reorder")
                && !faults.iter().any(reorders)
        {
            self.assume("network.fifo", json!(true), "FIFO links", "as TCP keeps it");
        }
        self.assume("cost.receive", json!("20us"), "20 µs CPU per message", USUAL);
        // Where clients are no nodes, a request is no message, and would cost nothing.
        if !self.entry.traits.clients_on_network
            && let Some(cost) = self.read::<Duration>("cost.receive")
        {
            self.assume("cost.request", json!(cost), "", "as any message");
        }
        if self.entry.records.iter().any(|record| *record != "nothing") {
            self.assume("disk.sync", json!("1ms..5ms"), "fsync 1–5 ms", USUAL);
        }
    }

    /// Agents that make requests one after the other make one model call at a time. Where each makes one request,
    /// timeouts follow from `ready_after`, so it spans the times that single agents think.
    fn thinking(&mut self) {
        // The runner of a pipeline makes its calls after the request.
        if self.entry.problem == crate::team::pipeline::JOB {
            return;
        }
        let trial = self.has("workload.thinking").then(|| self.trial(SIZES[0] + 1)).flatten();
        if let Some(workload) = trial.as_ref().map(|it| it.workload())
            && !ASKED_ONCE.contains(&self.entry.problem)
        {
            let is_open = !self.has("workload.rate") && !self.has("workload.operations");
            if is_open && !slowest_call(self.root).is_zero() {
                // An agent without a time of its own keeps the usual pace.
                let pause =
                    workload.rate.map_or(workload.think, |it| it.interval(workload.clients));
                self.assume("workload.think", json!(pause), "", "from the usual rate");
            }
            return;
        }
        let recorded = || {
            let nanos = self.read::<Answers>("workload.answers")?.table().nanos.clone();
            Some(
                nanos
                    .into_iter()
                    .map(|it| DurationRange::exactly(Duration::from_nanos(it)))
                    .collect(),
            )
        };
        let written = self.has("workload.thinking").then(|| crate::team::calls::spans(self.root));
        let mut all: Vec<DurationRange> = written.or_else(recorded).unwrap_or_default();
        if self.entry.problem == "rumour" {
            // Only the agent that has the news thinks.
            all.truncate(1);
        }
        let span = |one: DurationRange, other: DurationRange| DurationRange {
            min: one.min.min(other.min),
            max: one.max.max(other.max),
        };
        if let Some(mut span) = all.into_iter().reduce(span) {
            // The last agent of a cascade begins when the others have answered.
            let panel: Vec<String> = self.read("workload.panel").unwrap_or_default();
            if panel.last().is_some_and(|name| name.starts_with(THEN)) {
                span.max = span.max * 2;
            }
            let span = readiness(span, self.root);
            self.assume("workload.ready_after", json!(span), "", "from the times of the agents");
        }
    }

    /// Names the defaults of the workload that are known to decide comparisons.
    fn load(&mut self) {
        if self.entry.name == "plumtree" && !self.has("workload.operations") {
            self.assume(
                "workload.start",
                json!(OVERLAY_STANDS),
                &format!("first rumour at {}", spoken(OVERLAY_STANDS.as_millis_f64())),
                "once the overlay stands",
            );
        }
        let Some(trial) = self.own_trial().filter(|_| !self.has("workload.operations")) else {
            return;
        };
        let load = serde_json::to_value(trial.load()).unwrap_or_default();
        let said = |key: &str| self.has(&format!("workload.{key}"));
        let mut named = Vec::new();
        match self.entry.problem {
            "kv" | "register" => {
                named.push(("keys", format!("{} keys", load["keys"])));
                if !has_steps(self.root) {
                    let share = crate::base::values::text(&load["reads"]).replace('%', " %");
                    named.push(("reads", format!("{share} reads")));
                }
            }
            "directory" => named.push(("keys", format!("{} keys per writer", load["keys"]))),
            "replicated_data" => {
                named.push(("elements", format!("{} different elements", load["elements"])));
            }
            "bargain" if !said("pie") => {
                let words = format!(
                    "{} outcomes of random worth (pie= or outcomes= gives yours)",
                    load["drawn"]
                );
                named.push(("outcomes", words));
            }
            "rumour" if said("thinking") => {
                named.push(("start", "the rumour starts after one model call".to_owned()));
            }
            "rumour" => named.push((
                "start",
                format!("first rumour at {}", spoken(trial.workload().start.as_millis_f64())),
            )),
            "decision" if load["impartial"] == true => {
                let options: Vec<String> = load["options"]
                    .as_array()
                    .into_iter()
                    .flatten()
                    .map(crate::base::values::text)
                    .collect();
                named.push((
                    "opinions",
                    format!("agents disagree: each ranks {} at random", options.join(", ")),
                ));
            }
            "decision" if !OPINIONS.iter().any(|key| said(key)) => {
                named.push(("opinions", "all agents agree".to_owned()));
            }
            _ => {}
        }
        named.retain(|(key, _)| !said(key));
        let assumed = |(key, words)| Assumed::new(&format!("workload.{key}"), words, DEFAULT);
        self.assumed.extend(named.into_iter().map(assumed));
    }

    /// How long a question, a write and the answer take, but for one in a hundred: on the network, and on disk.
    fn exchange(&self) -> [Duration; 2] {
        let network: NetworkSpec = self.read("network").unwrap_or_default();
        let sync = self.read("disk.sync").map_or(Duration::ZERO, |sync| pace::slowest(&sync));
        [pace::slowest_round_trip(&network), sync]
    }

    /// How long a message may wait behind the requests that its sender passes on.
    fn sending(&self) -> Duration {
        /// At half the peak load, about one message in a hundred finds so many before it.
        const QUEUED: u64 = 4;
        let Some(trial) = self.own_trial().filter(|_| self.has("workload.payload")) else {
            return Duration::ZERO;
        };
        let payload = json!(trial.load())["payload"].as_u64().unwrap_or(0);
        let bytes = payload.saturating_mul(self.client_batch().into());
        times(self.time_of_request(bytes, trial.setup().nodes), QUEUED)
    }

    /// Each round of the consensus builder takes a model call, which is added to its waits. A common factor would
    /// leave the agents without a facilitator for five calls.
    fn rounds_of_calls(&mut self, exchange: Duration) {
        let ready: Option<DurationRange> = self.read("workload.ready_after");
        let has_calls = self.has("workload.thinking") || self.has("workload.answers");
        let Some(call) = ready.map(|it| it.max).filter(|_| has_calls) else { return };
        if self.entry.name != "consensus-builder" {
            return;
        }
        // A lost message may delay the start of a call, and its ballot, by a repetition each.
        let resend = Duration::from_millis(call.as_nanos() / 50_000_000);
        for time in pace::fitted(self.entry, exchange, Duration::ZERO, |_| false) {
            let value = match time.key.as_str() {
                "resend" => time.range.max.max(resend),
                _ => time.range.max.saturating_add(call).saturating_add(times(resend, 5)),
            };
            let words = format!("{} {}", time.key, spoken(value.as_millis_f64()));
            let path = format!("protocol.{}", time.key);
            self.assume(&path, json!(value), &words, "from the slowest model call");
        }
    }

    /// The deadline of a negotiation leaves the time of a model call for each offer that it can take.
    fn deadline_of_offers(&mut self) {
        let call = slowest_call(self.root);
        if self.entry.problem != "bargain" || call.is_zero() {
            return;
        }
        let Some(trial) = self.trial(2) else { return };
        let (config, load) = (json!(trial.config()), json!(trial.load()));
        let Some(Ok(usual)) = config["deadline"].as_str().map(str::parse::<Duration>) else {
            return;
        };
        let listed = load["outcomes"].as_array().map(|it| it.len() as u64).filter(|it| *it > 0);
        let offers = config["rounds"]
            .as_u64()
            .or(load["pie"].as_u64())
            .or(listed)
            .or(load["drawn"].as_u64());
        let deadline = usual.saturating_add(times(call, offers.unwrap_or(0) + 1));
        let words = format!("deadline {}", spoken(deadline.as_millis_f64()));
        self.assume("protocol.deadline", json!(deadline), &words, "from the slowest model call");
    }

    /// A period that reaches the usual timeout of heartbeats moves that timeout, in their usual ratio.
    #[cfg(feature = "built-in")]
    fn outlast_period(&mut self) {
        let usual = protocols::membership::heartbeat::Config::default();
        if self.entry.name == "heartbeat"
            && let Some(period) = self.read::<Duration>("protocol.period")
            && period >= usual.timeout
        {
            let timeout = times(period, usual.timeout.as_nanos() / usual.period.as_nanos());
            let words = format!("timeout {}", spoken(timeout.as_millis_f64()));
            self.assume("protocol.timeout", json!(timeout), &words, "from the period");
        }
    }

    fn timeouts(&mut self) {
        self.deadline_of_offers();
        let [trip, sync] = self.exchange();
        let ready: Option<DurationRange> = self.read("workload.ready_after");
        let apart = ready.map_or(Duration::ZERO, |range| range.max.saturating_sub(range.min));
        // Nobody waits for news, and a party with a deadline of its own must repeat its offers well within it.
        let has_deadline = self.entry.problem == "bargain" && self.has("protocol.deadline");
        let is_awaited =
            !self.has("workload.thinking") || self.entry.problem != "rumour" && !has_deadline;
        let apart = if is_awaited { apart } else { Duration::ZERO };
        self.rounds_of_calls(trip.saturating_add(sync));
        #[cfg(feature = "built-in")]
        self.outlast_period();
        let is_set = |key: &str| self.has(&format!("protocol.{key}"));
        let sending = self.sending();
        let parts =
            [("a round trip", trip), ("a sync", sync), ("thinking", apart), ("sending", sending)];
        let (what, slowest) = parts.into_iter().max_by_key(|(_, time)| *time).unwrap_or_default();
        let exchange = trip.saturating_add(sync).saturating_add(sending);
        for time in pace::fitted(self.entry, exchange, apart, is_set) {
            let mut words = format!("{} {}", time.key.replace('_', " "), spoken_range(time.range));
            if time.has_grown {
                words += &format!(", as {what} takes up to {}", spoken(slowest.as_millis_f64()));
            }
            // Without faults no timeout ends.
            let mut words =
                if time.is_timeout && self.has("fault") { words } else { String::new() };
            // Detection and dissemination take a number of periods.
            if time.has_grown && time.key == "period" && words.is_empty() {
                words = format!("period {}", spoken_range(time.range));
            }
            let path = format!("protocol.{}", time.key);
            match time.has_grown {
                true => {
                    self.assume(&path, json!(time.range), &words, "from the slowest round trip");
                }
                false => self.assumed.push(Assumed { path, words, reason: DEFAULT }),
            }
        }
    }
}
