//! When faults strike, how long clients ask and how long a run may take, where the scenario does not say.

use protocols::problem::membership::Membership;
use protocols::problem::service::Service;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

use serde_json::json;
use sim_core::fault::{Fault, FaultKind, FaultSpec, ProfileSpec, When};
use sim_core::latency::Latency;
use sim_core::problem::Problem as _;
use sim_core::process::Process;
use sim_core::rng::Ratio;
use sim_core::section::keys_of;
use sim_core::settings::Settings;
use sim_core::setup::region_of;
use sim_core::setup::{Gst, Limits};
use sim_core::simulation::Simulation;
use sim_core::target::Target;
use sim_core::time::{Duration, DurationRange};
use sim_core::workload::{Retry, Workload};

use super::rounds::Rounds;
use super::{Derivation, slowest_call, spoken, spoken_range, times};
use crate::base::document::{items_at, merge, table, text_of};
use crate::base::values::plain;
use crate::load::open::{limits_on_harm, outlasting};
use crate::load::pace;
use crate::load::phrase::RPO;
use crate::load::program::PROGRAM;
use crate::team::providers;

/// Least values from which the times of a run follow. All points of a configuration share the largest, so that they are
/// compared over the same time.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Timing {
    /// Longest timeout of nodes and clients.
    timeout: Duration,
    /// Time of the last request.
    until: Duration,
    /// Time that anything due may take after the faults.
    wait: Duration,
}

impl Timing {
    /// Its key in a scenario.
    pub(crate) const KEY: &'static str = "timing";

    /// What is enough for both.
    pub(crate) fn and(self, other: Self) -> Self {
        Self {
            timeout: self.timeout.max(other.timeout),
            until: self.until.max(other.until),
            wait: self.wait.max(other.wait),
        }
    }
}

const SECOND: Duration = Duration::from_secs(1);

/// The default of `failover_timeout`.
const SENTINEL_FAILOVER_TIMEOUT: Duration = Duration::from_secs(180);

/// The elections without a winner that a run with `split_vote` has the time for.
const SPLITS_IN_A_ROW: u64 = 3;

/// A client's timeout sets the pace of a run up to this length.
const LONGEST_RETRY: Duration = Duration::from_secs(2);

/// Round trips that a client waits: the nine message delays of HotStuff, and a redirect.
const CLIENT_TRIPS: u64 = 6;

/// The model calls that an agent has the time for after the faults.
const CALLS_AFTER_FAULTS: u64 = 4;

/// The requests of a run of a queue. It begins empty, and at 95 % utilisation needs some thousands to settle.
const QUEUED_REQUESTS: u64 = 20_000;

/// For how long faults come again that have no `until`.
const REPEATS: Duration = Duration::from_secs(10);

/// Longer times in the settings of a protocol, such as the life of a key, are nothing that a run waits for.
const LONGEST_PERIOD: Duration = Duration::from_secs(60);

/// Events that a run may take for each request and node.
const EVENTS: u64 = 20;

/// CUBIC takes about so long from a few segments to the usual largest window.
const REGROWTH: Duration = Duration::from_secs(20);

/// The events that a message may take on average in a TCP connection.
const BURSTS: u64 = 16;

/// The limit on events grows up to this cluster size. In larger clusters it also bounds the memory of a run.
const MOST_SCALED_NODES: u64 = 100;

/// The limit on events allows each client of a closed loop a request in each such time at most.
const SHORTEST_CYCLE: Duration = Duration::from_millis(1);

/// A run may take the default number of events in each such time.
const USUAL_LENGTH: Duration = Duration::from_secs(60);

fn rounded_up(time: Duration, step: Duration) -> Duration {
    times(step, time.as_nanos().div_ceil(step.as_nanos()))
}

/// A moment in the first half of the usual work of the first request.
fn during(work: &Latency, start: Duration) -> DurationRange {
    let usual = work.sample(u64::MAX / 2).min(Duration::LONGEST).as_nanos();
    let part =
        |parts| start + rounded_up(Duration::from_nanos(usual / parts), Duration::from_millis(10));
    DurationRange { min: part(4), max: part(2) }
}

/// Whether two faults are the two directions of one cut.
fn are_mirrored(one: &Settings, other: &Settings) -> bool {
    let ends = |fault: &Settings| {
        let is_one_way = fault.get("kind").and_then(text_of) == Some(FaultKind::OneWay.name());
        Some((plain(fault.get("from").filter(|_| is_one_way)?), plain(fault.get("to")?)))
    };
    ends(one).zip(ends(other)).is_some_and(|((from, to), back)| from != to && back == (to, from))
}

impl Derivation<'_> {
    /// Fills in the times; `None` if the protocol or the workload cannot be read.
    pub(super) fn times(&mut self) -> Option<Timing> {
        let work = self.work();
        if let Some(work) = &work {
            self.space_requests(work);
        }
        let Some(trial) = self.own_trial() else {
            // What is wrong is told, and not that these are missing.
            self.moments(DurationRange::exactly(SECOND));
            self.assume("horizon", json!(Duration::LONGEST), "", "");
            return None;
        };
        let (workload, nodes) = (trial.workload(), u64::from(trial.setup().nodes));
        let least: Timing = self.read(Timing::KEY).unwrap_or_default();
        let (own, period) = self.longest_times(trial.as_ref());
        let loss = self.read("network.loss").unwrap_or(Ratio::new(0, 1));
        let client = self.client_timeout(trial.as_ref(), !loss.is_never());
        let is_service = self.entry.about.is_service;
        // A client that waits for long delays no start-up, and is waited for after the faults.
        let patient = if is_service { client } else { Duration::ZERO };
        let timeout = own.max(patient.min(LONGEST_RETRY)).max(least.timeout);

        let written: Option<Duration> = self.read("horizon");
        let rounds = Rounds::of(trial.as_ref());
        let moment = match &work {
            Some(work) => during(work, workload.start),
            None => self.moment(workload, &rounds, timeout, written),
        };
        let warm_up: Duration = self.read("workload.warm_up").unwrap_or_default();
        let moment = DurationRange { min: moment.min + warm_up, max: moment.max + warm_up };
        self.moments(moment);

        // A client may have to ask every node once.
        let round = times(client, if is_service { (nodes + 1).min(20) } else { 1 });
        // Its agents take over as facilitator in turn, each one period after the one before.
        let round = if self.entry.name == "consensus-builder" {
            round.max(times(period, 2 * nodes))
        } else {
            round
        };
        let mut wait = times(SECOND, 10).max(times(timeout, 10)).max(round);
        for settings in self.deployed(trial.setup().nodes).iter().chain([&trial]) {
            wait = wait.max(self.longest_wait(settings.as_ref(), loss));
            wait = wait.max(self.longest_recovery(settings.as_ref()));
        }
        if self.read("workload.tcp") == Some(true) && self.has("fault") {
            // What has piled up in the connections drains only as their windows grow again.
            wait = wait.max(REGROWTH + self.end_of_faults(nodes, moment.max).min(LONGEST_PERIOD));
        }
        // A request may have to wait for the work of others.
        let work = work.map_or(Duration::ZERO, |work| pace::slowest(&work).min(Duration::LONGEST));
        let wait = wait.max(times(work, 4));
        let wait = wait.max(self.allowed_for_split_votes());
        let wait = wait.saturating_add(self.wait_for_providers(trial.as_ref()));
        let wait =
            self.read("liveness_timeout").unwrap_or(rounded_up(wait, SECOND)).max(least.wait);
        let quiet = wait + Duration::from_nanos(wait.as_nanos() / 10);

        if self.has("horizon") {
            let mut timing = Timing { timeout, ..least };
            let Some(horizon) = written else { return Some(timing) };
            let mut until = workload.until.unwrap_or(horizon);
            if self.has_default_end(workload) {
                let busy = self.end_of_faults(nodes, moment.max).max(workload.start);
                until = self.extend_load(until, busy, horizon, quiet);
                timing.wait = wait;
            }
            self.event_limit(workload, nodes, until, horizon);
            return Some(timing);
        }

        self.end_repetitions();
        let faults_end = self.end_of_faults(nodes, moment.max);
        let gap = workload.rate.map_or(workload.think, |rate| rate.interval(self.client_batch()));
        let after = times(SECOND, 5).max(times(timeout, 6)).max(times(gap, 20));
        let after = after.max(if self.has("fault") { times(patient, 3) } else { Duration::ZERO });
        let after = after.max(self.wait_of_connected_client(timeout));
        let after = after.max(self.wait_of_driver(trial.as_ref()));
        let call = slowest_call(self.root);
        let [throttled, between_calls] = providers::pace(self.root);
        let after = after.max(times(call, CALLS_AFTER_FAULTS)).max(throttled);
        let is_queue = self.entry.problem == Service::NAME;
        let after = if is_queue { after.max(times(gap, QUEUED_REQUESTS)) } else { after };
        let ready = workload.start + workload.ready_after.map_or(call, |it| it.max);
        let ready = ready + warm_up;
        let given = workload.operations.iter().map(|it| it.at).max();
        let counted = workload.requests.map(|count| match workload.rate {
            Some(_) => ready + times(gap, 2 * u64::from(count)),
            None => {
                // A voter's waits for its provider are part of `ready`.
                let calls = if workload.ready_after.is_some() { 0 } else { u64::from(count) };
                ready
                    + times(between_calls, 2 * calls)
                    + providers::resumption(self.root)
                    + times(
                        // The turn of an agent that is down takes its time too.
                        gap.max(times(call, 2)) + client,
                        u64::from(count.saturating_sub(1) / workload.clients.max(1)),
                    )
            }
        });
        let fixed = self.read("workload.until").or(given).or(counted);
        let until = fixed.unwrap_or(faults_end.max(ready) + after).max(faults_end).max(least.until);
        let until = rounded_up(until, SECOND);
        // These are measured over the whole run, so they need requests throughout.
        let is_throughout = [Membership::NAME, Service::NAME].contains(&self.entry.problem);
        if self.has_default_end(workload) {
            // Replicas converge from there: with updates after the faults, that would not be their recovery.
            let end = self.earliest_end_of_faults().unwrap_or(until);
            let words = format!("requests until {}", spoken(end.as_millis_f64()));
            self.assume("workload.until", json!(end), &words, "from the end of the faults");
        } else if fixed.is_none() && !is_throughout {
            self.assume("workload.until", json!(until), "", "from the end of the faults");
        }
        self.assume("liveness_timeout", json!(wait), "", "from the longest timeout");
        let horizon = rounded_up(until + work + quiet, SECOND);
        self.assume(
            "horizon",
            json!(horizon),
            "",
            "from the last request and the time to check it",
        );

        self.event_limit(workload, nodes, until, horizon);
        Some(Timing { timeout, until, wait })
    }

    /// How long a client with a connection may need to be served again; zero for other clients. It can begin its longest
    /// wait just before a failover ends.
    fn wait_of_connected_client(&self, timeout: Duration) -> Duration {
        let waits = ["protocol.request_timeout", "protocol.connect_timeout"];
        let longest =
            waits.iter().filter_map(|path| Some(self.read::<DurationRange>(path)?.max)).max();
        longest.map_or(Duration::ZERO, |wait| times(timeout, 2) + wait + times(SECOND, 5))
    }

    /// How long a driver may need to find its nodes again, if the faults can take all of them. No node then tells it of
    /// another's return, and its pauses have doubled for as long as they were away.
    fn wait_of_driver(&self, trial: &dyn Simulation) -> Duration {
        if crate::systems::driver(&json!(trial.config())).is_none() {
            return Duration::ZERO;
        }

        let (mut targets, mut away) = (Vec::new(), Duration::ZERO);
        for spec in self.faults().iter().filter_map(|it| it.read::<FaultSpec>().ok()) {
            if let Some(lasts) = spec.lasts.filter(|_| spec.fault.kind() == FaultKind::Crash) {
                targets.extend(spec.fault.targets());
                away = away.max(lasts.max + self.process().start_up());
            }
        }

        let (named, drawn) = crate::systems::runs::resolve(trial, &targets);
        let regions = self.root.at("network.regions").map(plain).unwrap_or_default();
        let data_centres = BTreeSet::from_iter(
            regions.as_object().into_iter().flatten().map(|(name, _)| region_of(name)),
        );
        let takes_site =
            targets.iter().any(|it| matches!(it, Target::Zone(_) | Target::LeaderRegion));
        if !takes_site
            && (named.len() + drawn) * data_centres.len().max(1) < trial.setup().nodes as usize
        {
            return Duration::ZERO;
        }
        // A node also settles before it accepts clients, and the pauses vary.
        times(away + times(SECOND, 15), 2).min(times(SECOND, 620))
    }

    /// The start-up time and the connections of the nodes.
    fn process(&self) -> Process {
        let mut keys = json!({});
        for key in keys_of::<Process>() {
            keys[key] = json!(self.read::<Duration>(&format!("protocol.{key}")));
        }
        if self.read("workload.tcp") == Some(true) && keys["peer_timeout"].is_null() {
            // Such connections stall until Linux gives them up.
            keys["peer_timeout"] = json!(Duration::LONGEST);
        }
        serde_json::from_value(keys).unwrap_or_default()
    }

    /// The protocol with the settings of each deployment, which keeps those of earlier ones.
    fn deployed(&self, nodes: u32) -> Vec<Box<dyn Simulation>> {
        let (mut root, mut trials) = (None, Vec::new());
        for set in self.faults().iter().filter_map(|fault| fault.get("set")) {
            let before = root.take().unwrap_or_else(|| self.root.clone());
            let root = root.insert(merge(before, table(set.origin, [("protocol", set.clone())])));
            trials.extend(Derivation { root, entry: self.entry, assumed: Vec::new() }.trial(nodes));
        }
        trials
    }

    /// How long nodes with these settings may take to do what is due.
    fn longest_wait(&self, trial: &dyn Simulation, loss: Ratio) -> Duration {
        let (timeout, period) = self.longest_times(trial);
        times(timeout, 10).max(times(period, 3)).max(self.longest_task(&Rounds::of(trial), loss))
    }

    /// How long the later rounds of a vote may wait for rate limits, if each facilitator in turn holds all rounds.
    fn wait_for_providers(&self, trial: &dyn Simulation) -> Duration {
        let rounds = json!(trial.config())["rounds"].as_u64();
        let Some(rounds) = rounds.filter(|_| self.entry.name == "consensus-builder") else {
            return Duration::ZERO;
        };
        let agents = u64::from(trial.setup().nodes);
        let longest =
            times(providers::longest_queue(self.root, agents), rounds.saturating_mul(agents));
        longest.min(Duration::from_nanos(Duration::LONGEST.as_nanos() / 8))
    }

    /// The votes of Sentinels can split several times in a row. An outage that the user's limit allows is no stall.
    fn allowed_for_split_votes(&self) -> Duration {
        if self.read::<String>("protocol.managed_by").is_none_or(|manager| manager != "monitors") {
            return Duration::ZERO;
        }
        let limits = limits_on_harm(self.root).into_iter().filter(|(name, _)| *name != RPO);
        let allowed = limits.map(|(_, millis)| outlasting(millis)).max().unwrap_or_default();
        if self.read("protocol.split_vote") != Some(true) {
            return allowed;
        }

        // The monitors wait twice their timeout, and the next vote may split by itself.
        let timeout = self.read("protocol.failover_timeout").unwrap_or(SENTINEL_FAILOVER_TIMEOUT);
        let session: Duration = self.read("protocol.session").unwrap_or_default();
        allowed.max(times(timeout, 2 * SPLITS_IN_A_ROW) + times(session, 2))
    }

    /// How long the rounds of a protocol may take, or the spreading of news.
    fn longest_task(&self, rounds: &Rounds, loss: Ratio) -> Duration {
        let [trip, sync] = self.exchange();
        let all_rounds = rounds.all_rounds(trip.saturating_add(sync));
        // The nodes of `heartbeat` pass nothing on: each hears from all others.
        let spreading =
            if self.entry.name == "heartbeat" { Duration::ZERO } else { rounds.spreading() };
        // A contact takes up to two messages, so loss slows an epidemic twice over. It also stretches an adaptive timeout.
        let (lost, all) = loss.lowest_terms();
        let slowed = |time: u64| {
            u128::from(time) * u128::from(all) / u128::from((all - lost).max(all.div_ceil(4)))
        };
        let mut spreading = spreading.max(times(rounds.implied_timeout, 3)).as_nanos();
        for _ in 0..2 {
            spreading = slowed(spreading).min(Duration::LONGEST.as_nanos().into()) as u64;
        }
        all_rounds.max(Duration::from_nanos(spreading))
    }

    /// Whether the problem ends the load at a time of its own, so that replicas can converge.
    fn has_default_end(&self, workload: &Workload) -> bool {
        workload.until.is_some() && !self.has("workload.until") && !self.has("workload.operations")
    }

    /// Lets such a load last until `quiet` before the horizon, and for half of the time after `busy` at least.
    fn extend_load(
        &mut self,
        default: Duration,
        busy: Duration,
        horizon: Duration,
        quiet: Duration,
    ) -> Duration {
        let half = Duration::from_nanos(horizon.saturating_sub(busy).as_nanos() / 2);
        let until = rounded_up(horizon.saturating_sub(quiet.min(half)), Duration::from_millis(100));
        if until <= default {
            return default;
        }
        let words = format!("requests until {}", spoken(until.as_millis_f64()));
        self.assume("workload.until", json!(until), &words, "from the duration");
        until
    }

    /// Sets a limit on events that stops a runaway protocol, but no long run.
    fn event_limit(&mut self, workload: &Workload, nodes: u64, until: Duration, horizon: Duration) {
        let usual = Limits::default().events;
        let at_rate = workload.rate.map(|it| {
            until.min(horizon).as_nanos() / it.interval(self.client_batch()).as_nanos().max(1)
        });
        let asked = at_rate.into_iter().chain(workload.requests.map(u64::from)).min();
        let requests = asked.unwrap_or(0).max(workload.operations.len() as u64);
        let nodes = nodes.min(MOST_SCALED_NODES);
        // In some protocols all nodes tell all others, twice and more.
        let of_requests = requests.saturating_mul((EVENTS * nodes).max(4 * nodes * nodes));
        let of_timers = usual.saturating_mul(horizon.as_nanos() / USUAL_LENGTH.as_nanos());
        let mut events = of_requests.saturating_add(of_timers).min(i64::MAX as u64);

        if workload.rate.is_none() && workload.requests.is_none() {
            // A closed loop is as fast as its answers, which seldom take less than a quarter of the slowest.
            let [trip, sync] = self.exchange();
            let cycle = workload.think.as_nanos() + trip.saturating_add(sync).as_nanos() / 4;
            let each = until.min(horizon).as_nanos() / cycle.max(SHORTEST_CYCLE.as_nanos());
            let per_round = u64::from(workload.clients) * EVENTS * nodes;
            events = events.max(each.saturating_mul(per_round).min(i64::MAX as u64));
        }
        if self.read("workload.tcp") == Some(true) {
            events = events.max(usual).saturating_mul(BURSTS).min(i64::MAX as u64);
        }
        if events > usual {
            self.assume("limits.events", json!(events), "", "from the load and the duration");
        }
    }

    /// The duration of the work that a request causes after its answer, if the protocol has a setting for it. A lock
    /// is held without an end.
    fn work(&self) -> Option<Latency> {
        let key = pace::work_key(self.entry)?;
        let trial = self.own_trial()?;
        if Rounds::of(trial.as_ref()).lock_cycle().is_some() {
            return None;
        }
        let mut config = serde_json::to_value(trial.config()).ok()?;
        serde_json::from_value(config[key].take()).ok()
    }

    /// Leaves time between requests for the work, and for a repetition that begins just before it ends.
    fn space_requests(&mut self, work: &Latency) {
        let is_single = self.read::<u32>("workload.requests") == Some(1);
        if !is_single && !self.has("workload.rate") && !self.has("workload.operations") {
            let gap = rounded_up(times(pace::slowest(work), 2), SECOND).max(SECOND);
            let words = format!("a request every {}", spoken(gap.as_millis_f64()));
            self.assume("workload.think", json!(gap), &words, "from the duration of the work");
        }
    }

    /// The longest timeout of the protocol, and the longest of all its times.
    fn longest_times(&self, trial: &dyn Simulation) -> (Duration, Duration) {
        let config = serde_json::to_value(trial.config()).unwrap_or_default();
        let time = |key: &String| Some(config[key].as_str()?.parse::<DurationRange>().ok()?.max);
        let keys = || config.as_object().into_iter().flat_map(serde_json::Map::keys);
        let is_timeout = |key: &&String| {
            pace::is_timeout(self.entry, key)
                || [(PROGRAM, "timeout"), ("voting", "deadline")]
                    .contains(&(self.entry.name, key.as_str()))
        };
        let timeouts = keys().filter(is_timeout).filter_map(time);
        // What grew with the time that agents think is waited for, however long.
        let ready: Option<DurationRange> = self.read("workload.ready_after");
        let thinking = ready.map(|range| times(range.max, 10));
        let longest = LONGEST_PERIOD.max(thinking.unwrap_or_default());
        // The limit of a program is in processor time. Those of a process are over before liveness is due.
        let periods = keys()
            .filter(|key| *key != "work_limit" && !keys_of::<Process>().contains(&key.as_str()))
            .filter_map(time)
            .filter(|time| *time <= longest);
        // A node waits for the end of its `timeout`, however long.
        let periods = periods.chain(time(&"timeout".to_owned()));
        // So does a party for its deadline, where each offer takes a model call.
        let has_slow_offers = self.entry.problem == "bargain" && self.has("workload.thinking");
        let periods = periods.chain(time(&"deadline".to_owned()).filter(|_| has_slow_offers));
        (timeouts.max().unwrap_or_default(), periods.max().unwrap_or_default())
    }

    fn client_timeout(&mut self, trial: &dyn Simulation, is_lossy: bool) -> Duration {
        let workload = trial.workload();
        let [trip, sync] = self.exchange();
        let mut step = trip.saturating_add(sync);
        if self.has("workload.payload") || self.has("workload.warm_up") {
            // On a slow uplink, to send one request can take longer than a round trip.
            let payload = json!(trial.load())["payload"].as_u64().unwrap_or(0)
                * u64::from(self.client_batch());
            step = step.max(self.time_of_request(payload, trial.setup().nodes));
        }
        let needed = times(step, CLIENT_TRIPS);
        let needed = rounded_up(needed, Duration::from_millis(100)).max(workload.timeout);
        let text = |path: &str| self.root.at(path).and_then(text_of);
        let protocol = self.root.get("protocol").map(plain);
        let is_hidden = text("protocol.wire") == Some("maelstrom")
// It has timeouts of its own.
|| text("protocol.client").is_some_and(|it| it != "polling")
|| protocol.is_some_and(|it| crate::systems::driver(&it).is_some());
        let matters = self.entry.about.is_service && (is_lossy || self.has("fault"));
        let words = if matters && !is_hidden {
            let reaction = if workload.retry == Retry::Never { "give up" } else { "retry" };
            format!("clients {reaction} after {}", spoken(needed.as_millis_f64()))
        } else {
            String::new()
        };
        self.assume("workload.timeout", json!(needed), &words, "from the slowest round trip");
        self.read("workload.timeout").unwrap_or(needed)
    }

    /// When a fault strikes: in any phase of a period after the service has settled and before the load ends, or,
    /// where everybody asks once, while the first messages are on their way.
    fn moment(
        &self,
        workload: &Workload,
        rounds: &Rounds,
        timeout: Duration,
        horizon: Option<Duration>,
    ) -> DurationRange {
        let is_loop = self.has("workload.thinking") && workload.ready_after.is_none();
        if workload.rate.is_none() && workload.requests.is_some() && !is_loop {
            let span = rounded_up(self.exchange()[0], Duration::from_millis(2));
            let min = workload.start + workload.ready_after.map_or(Duration::ZERO, |it| it.min);
            return DurationRange { min, max: min + Duration::from_nanos(span.as_nanos() / 2) };
        }
        // The load has its period too, if agents think before each request.
        let period = rounds.period().max(slowest_call(self.root));
        let settled =
            rounded_up(workload.start + times(timeout.max(period).max(SECOND), 2), SECOND);
        let counted = workload.rate.zip(workload.requests).map(|(rate, count)| {
            workload.start
                + times(rate.interval(self.client_batch()), count.saturating_sub(1).into())
        });
        let given = workload.operations.iter().map(|it| it.at).max();
        let end =
            [horizon, self.read("workload.until"), counted, given].into_iter().flatten().min();
        let early = end.map(|end| {
            workload.start
                + Duration::from_millis(end.saturating_sub(workload.start).as_nanos() / 3_000_000)
        });
        let min = early.map_or(settled, |early| early.min(settled));
        let half = |time: Duration| Duration::from_nanos(time.as_nanos() / 2);
        // The clients of a closed loop begin together, and stay nearly in step.
        let think = if workload.rate.is_none() { workload.think } else { Duration::ZERO };
        let usual = half(timeout.max(Duration::from_millis(500)).min(min)).max(period).max(think);
        let span = rounds.lock_cycle().unwrap_or(usual);
        let span = end.map_or(span, |end| span.min(half(end.saturating_sub(min))));
        DurationRange { min, max: min + span }
    }

    pub(super) fn faults(&self) -> Vec<Settings> {
        items_at(self.root, "fault").to_vec()
    }

    fn moments(&mut self, moment: DurationRange) {
        let faults = self.faults();
        for (place, fault) in faults.iter().enumerate() {
            let is_incident =
                fault.get("kind").and_then(text_of) == Some(FaultKind::Incident.name());
            if fault.get("profile").is_none() && fault.get("on").is_none() && !is_incident {
                // The two directions of a link fail together.
                let is_mirrored = faults.iter().any(|other| are_mirrored(fault, other));
                let moment = if is_mirrored { DurationRange::exactly(moment.min) } else { moment };
                let lies = fault.get("kind").and_then(text_of) == Some(FaultKind::Corrupt.name());
                // Only a node that has a role can be chosen by it.
                let has_role = fault
                    .get("target")
                    .and_then(text_of)
                    .is_some_and(|it| it.contains("leader") || it == "followers");
                let at = if lies && !has_role { json!("0s") } else { json!(moment) };
                // Whether a fault comes before or after a ballot decides a vote.
                let strikes = at != "0s" && !crate::load::form::has_no_target(fault);
                let words = if self.entry.problem == "decision" && strikes {
                    format!("faults begin at {} (at=0s: before any ballot)", spoken_range(moment))
                } else {
                    String::new()
                };
                self.assume(&format!("fault[{place}].at"), at, &words, "from the longest timeout");
            }
        }
    }

    /// Gives an end to the faults that come again.
    fn end_repetitions(&mut self) {
        for (place, fault) in self.faults().iter().enumerate() {
            let path = format!("fault[{place}]");
            if ["profile", "every", "rate"].iter().any(|key| fault.get(key).is_some()) {
                let first = self
                    .read(&format!("{path}.at"))
                    .map_or(Duration::ZERO, |at: DurationRange| at.max);
                self.assume(
                    &format!("{path}.until"),
                    json!(rounded_up(first + REPEATS, SECOND)),
                    "",
                    super::USUAL,
                );
            }
        }
    }

    /// The earliest time by which all faults may have ended, if each strikes once and has a duration.
    fn earliest_end_of_faults(&self) -> Option<Duration> {
        let mut latest = None;
        for place in 0..self.faults().len() {
            let spec: FaultSpec = self.read(&format!("fault[{place}]"))?;
            let (When::At(at), Some(lasts), None, None) =
                (spec.when, spec.lasts, spec.every, spec.rate)
            else {
                return None;
            };
            // The load must go on well into the fault, however late that begins.
            if lasts.min < times(at.max.saturating_sub(at.min), 2) {
                return None;
            }
            latest = latest.max(Some(at.min + lasts.min));
        }
        latest
    }

    /// When the last fault has struck and, if it has an end, the processes and connections are back. An event is expected
    /// by the time `usual`.
    fn end_of_faults(&self, nodes: u64, usual: Duration) -> Duration {
        let mut specs: Vec<FaultSpec> = Vec::new();
        for place in 0..self.faults().len() {
            let path = format!("fault[{place}]");
            specs.extend(self.read::<FaultSpec>(&path));
            specs.extend(
                self.read::<ProfileSpec>(&path).into_iter().flat_map(|it| it.faults(REPEATS)),
            );
        }
        let process = self.process();
        let end = |spec: &FaultSpec| {
            let first = match spec.when {
                When::At(at) => at.max,
                When::Requested => Duration::ZERO,
                When::On { after, since, .. } => usual.max(since) + after,
            };
            let lasts = match &spec.fault {
                Fault::Deploy { down, pause, .. } => {
                    times(down.max + process.start_up() + *pause, nodes)
                }
                _ => spec.lasts.map_or(Duration::ZERO, |lasts| lasts.max),
            };
            let last = first.max(spec.until.unwrap_or_default());
            let recovery = match spec.fault {
                Fault::Heal => process.longest_stall(last),
                Fault::Restart { .. } | Fault::Churn { .. } => process.start_up(),
                _ if spec.lasts.is_none() => Duration::ZERO,
                Fault::Partition { .. } | Fault::Reshape { .. } | Fault::OneWay { .. } => {
                    process.longest_stall(lasts)
                }
                Fault::Crash { .. } | Fault::Disk { .. } => process.start_up(),
                _ => Duration::ZERO,
            };
            last + lasts + recovery
        };
        let gst = match self.read("gst") {
            Some(Gst::At(at)) => at,
            _ => Duration::ZERO,
        };
        let resumed = providers::resumption(self.root);
        specs.iter().map(end).fold(gst.max(resumed), Duration::max)
    }
}
