//! What a benchmark assumes, so that all its sides are measured alike, and only resources limit a curve.

use serde_json::json;
use sim_core::fault::{Fault, FaultKind, FaultSpec, When};
use sim_core::id::NodeId;
use sim_core::meaning::steady;
use sim_core::settings::{Origin, Settings};
use sim_core::setup::NetworkSpec;
use sim_core::target::Target;
use sim_core::time::Duration;

use super::{Assumed, DEFAULT, Derivation, times};
use crate::base::assumed::SHARED;
use crate::base::document::{items, items_at, take_at, text_of};
use crate::base::key;
use crate::load::curve::{self, CURVE, REASON, Search};
use crate::load::own_keys::schemas;
use crate::load::pace;

/// The keys of `[workload]` that only a benchmark has.
const KEYS: [&str; 8] = [
    "payload",
    "warm_up",
    "client_batch",
    "cores",
    "tcp",
    "downlink",
    "client_uplink",
    "client_downlink",
];

/// From this round trip on, nodes count as being in different regions.
const FAR: Duration = Duration::from_millis(10);

/// No request of a steady state waits for so many slowest round trips with a sync, since batches are bounded.
const LONGEST_QUEUE: u64 = 60;

/// The exchanges of a load for each unit of [`Search::stretch`].
const OF_STRETCH: u64 = 20;

/// The most exchanges for which a rotation of leaders extends the measured time.
const LONGEST_TURN: u64 = 40;

/// A batch has room for what a leader can handle in so many exchanges.
const EXCHANGES_OF_BATCH: u64 = 4;

/// The least number of 1, 2 or 5 times a power of ten that is not below this one.
fn round_number(number: u64) -> u64 {
    let power = 10_u64.pow(number.max(1).ilog10());
    [1, 2, 5].map(|digit| digit * power).into_iter().find(|it| *it >= number).unwrap_or(10 * power)
}

fn rounded_up(time: Duration) -> Duration {
    Duration::from_millis(time.as_nanos().div_ceil(100_000_000) * 100)
}

impl Derivation<'_> {
    /// The requests that one operation of a client stands for.
    pub(super) fn client_batch(&self) -> u32 {
        self.read("workload.client_batch").unwrap_or(1).max(1)
    }

    /// By default a proposal has room for as many operations as without client batches. A curve derives its own size.
    pub(super) fn scale_batch(&mut self) {
        let is_default = self.root.at("protocol.batch").is_none_or(|it| it.origin == Origin(0));
        let is_measured = self.entry.metrics.contains(&steady::THROUGHPUT.metric);
        if self.client_batch() == 1 || !is_default || !is_measured || curve::is_asked(self.root) {
            return;
        }

        let Some(trial) = self.own_trial() else { return };
        let Some(operations) = json!(trial.config())["batch"].as_u64() else { return };
        let batch = operations * u64::from(self.client_batch());
        take_at(self.root, "protocol.batch");
        self.assume("protocol.batch", json!(batch), "", "from client_batch");
    }

    /// What holds for every benchmark, whether it is a curve, a comparison or a sweep.
    pub(super) fn benchmark(&mut self) {
        let is_set = |path: &str, value: &str| self.root.at(path).and_then(text_of) == Some(value);
        let is_spread = is_set("protocol.submit", "one") || is_set("protocol.mempool", "shared");
        let is_measured = curve::is_asked(self.root)
            || KEYS.iter().any(|key| self.has(&format!("workload.{key}")));
        if !(is_measured || is_spread) || !self.entry.metrics.contains(&steady::THROUGHPUT.metric) {
            return;
        }
        let Some((nodes, trial)) = self.valid_nodes().zip(self.own_trial()) else { return };

        if trial.workload().clients == nodes {
            self.one_client_for_each_node(nodes);
        }

        // The payload of a read is not replicated, so reads would flatter a store.
        let is_compared =
            !items_at(self.root, key::COMPARED.path).is_empty() && self.has("workload.payload");
        if is_compared && json!(trial.load()).get("reads").is_some() {
            let words = "only writes, as in a log";
            self.assume("workload.reads", json!("0%"), words, SHARED);
        }

        if self.client_batch() > 1 && trial.workload().rate.is_some() {
            // The number of requests in a second would otherwise vary as much as that of the few batches.
            self.assume(
                "workload.arrivals",
                json!("even"),
                "evenly spaced client batches",
                "from client_batch",
            );
        }

        let has_distances = self
            .read::<NetworkSpec>("network")
            .is_some_and(|it| pace::usual_round_trip(&it) >= FAR);
        if has_distances && self.has("workload.payload") && !self.has("workload.tcp") {
            let words = "no TCP windows, which flatters large messages (tcp=true)".to_owned();
            self.assumed.push(Assumed::new("workload.tcp", words, DEFAULT));
        }

        // These defaults can decide a ranking. A curve names them below its table.
        let mut named = Vec::new();
        if let Some(batch) = json!(trial.config())["batch"].as_u64() {
            named.push(("protocol.batch", format!("batches of up to {batch}")));
        }
        if schemas(self.entry).contains_key("submit") && !is_spread {
            named.push(("protocol.submit", "requests to all replicas".to_owned()));
        }
        if self.entry.name == "mysticeti" && !is_spread && !self.has("workload.payload") {
            let words = "without a payload, Mysticeti's leader proposes all requests";
            named.push(("workload.payload", words.to_owned()));
        }
        if schemas(self.entry).contains_key("pipeline") {
            named.push(("protocol.pipeline", "a pipeline of 1 partial batch".to_owned()));
        }
        for (path, words) in named {
            let is_open = self.root.at(path).is_none_or(|it| it.origin == Origin(0));
            if is_open && !curve::is_asked(self.root) {
                self.assumed.push(Assumed::new(path, words, DEFAULT));
            }
        }
    }

    /// Usually each region has equally many clients. A node in a small region would then get more load than the others,
    /// and limit the throughput of all.
    fn one_client_for_each_node(&mut self, nodes: u32) {
        let network: NetworkSpec = self.read("network").unwrap_or_default();
        let regions: Vec<&Vec<NodeId>> = network.regions.values().collect();
        let is_chosen = ["workload.clients", "workload.operations", key::CLIENT_PLACEMENT.path]
            .iter()
            .any(|it| self.has(it));
        // A region without nodes is there for its clients.
        let has_remote_clients = regions.iter().any(|it| it.is_empty());
        if is_chosen || has_remote_clients {
            return;
        }

        // Their requests would be lost or late, which says nothing about the protocol.
        let dead = self.dead_from_start(&network);
        let live = (0..nodes).map(NodeId).filter(|node| !dead.contains(node));
        let live = Vec::from_iter(live.map(|node| node.to_string()));
        if !dead.is_empty() && !live.is_empty() {
            let reason = "as in papers";
            self.assume("workload.clients", json!(live.len()), "", reason);
            return self.assume(
                key::CLIENT_PLACEMENT.path,
                json!(live),
                "clients only at live nodes",
                reason,
            );
        }
        if regions.iter().all(|it| it.len() == regions[0].len()) {
            return;
        }

        let reason = "for an even load";
        self.assume("workload.clients", json!(nodes), "one client for each node", reason);

        // Clients are dealt out to the regions in turn, which fits only nodes that were dealt out in the same way.
        let turn = |node: &NodeId| node.index() % regions.len();
        if regions.iter().any(|region| region.iter().any(|node| turn(node) != turn(&region[0]))) {
            let all: Vec<String> = (0..nodes).map(|node| NodeId(node).to_string()).collect();
            self.assume(key::CLIENT_PLACEMENT.path, json!(all), "clients beside the nodes", reason);
        }
    }

    /// The named nodes that are down for the whole load, in every run.
    fn dead_from_start(&self, network: &NetworkSpec) -> Vec<NodeId> {
        let mut dead = Vec::new();
        for spec in self.faults().iter().filter_map(|fault| fault.read::<FaultSpec>().ok()) {
            if matches!(spec.fault, Fault::Heal | Fault::Restart { .. }) {
                return Vec::new();
            }
            let is_at_once = matches!(spec.when, When::At(at) if at.max.is_zero());
            let is_certain = spec.chance.is_always() && spec.each.is_always();
            if spec.fault.kind() != FaultKind::Crash
                || !is_at_once
                || !is_certain
                || spec.lasts.is_some()
            {
                continue;
            }
            for target in spec.fault.targets() {
                match target {
                    Target::Node(node) => dead.push(node),
                    Target::Zone(name) => dead.extend(network.place(&name).into_iter().flatten()),
                    _ => {}
                }
            }
        }
        dead
    }

    pub(super) fn curve(&mut self) {
        if !curve::is_asked(self.root) {
            return;
        }
        let Some(trial) = self.own_trial() else { return };
        let load = json!(trial.load());
        if !self.entry.metrics.contains(&steady::THROUGHPUT.metric) {
            return;
        }
        let [trip, sync] = self.exchange();
        let exchange = trip.saturating_add(sync);
        let client_batch = u64::from(self.client_batch());
        let payload = load["payload"].as_u64().unwrap_or(0) * client_batch;
        let each = self.time_of_request(payload, trial.setup().nodes);

        let faults = self.root.get("fault").map_or(0, |it| items(it).len());
        for place in 0..faults {
            self.begin_at_once(&format!("fault[{place}]"));
        }
        let step = exchange.max(times(each, curve::operations(self.client_batch()) / 10));

        // The search finds the length. It begins with one that holds a few requests, and the turn of each leader where
        // turns differ: by a fault, or by the regions of leaders that keep several views.
        let search = Search::of(self.root.get(CURVE));
        let views = trial.facts().pacing.map_or(1, |it| u64::from(it.leader_views));
        let turn = if views > 1 || faults > 0 { views * u64::from(trial.setup().nodes) } else { 1 };
        let least = times(exchange, 2 * turn.min(LONGEST_TURN)).max(times(each, 40));
        let of_release = search.stretch.map(|it| times(step, OF_STRETCH * u64::from(it)));
        let found = search.lasts.or(of_release).unwrap_or_default().max(least);
        let half = rounded_up(Duration::from_nanos(found.as_nanos() / 2));

        // The second half of the load is measured.
        let start = trial.workload().start;
        let given = self.read::<Duration>("workload.until").or(self.read("horizon"));
        let given = given.map(|end| end.saturating_sub(start));
        let warm_up = given.map_or(half, |length| Duration::from_nanos(length.as_nanos() / 2));
        self.assume("workload.warm_up", json!(warm_up), "", REASON);
        if given.is_none() {
            let warm_up = self.read("workload.warm_up").unwrap_or(half).max(half);
            self.assume("workload.until", json!(start + warm_up + half), "", REASON);
        }
        self.assume(curve::RATE, json!("100/s"), "", REASON);
        if load.get("keys").is_some() {
            self.assume("workload.keys", json!(1_000), "1000 keys", REASON);
        }
        // The search bounds the number of requests instead.
        self.assume("limits.events", json!(u32::MAX), "", REASON);
        self.assume("limits.queue", json!(10_000_000), "", REASON);

        let operations = round_number(
            (times(exchange, EXCHANGES_OF_BATCH).as_nanos() / each.as_nanos())
                .clamp(100, 1_000_000),
        );
        let batch = (operations * client_batch).min(1_000_000_000);
        for (key, most, words) in [
            ("batch", batch, format!("batches of up to {batch}")),
            ("max_entries_per_append", operations, String::new()),
        ] {
            if schemas(self.entry).contains_key(key) {
                self.assume(&format!("protocol.{key}"), json!(most), &words, REASON);
            }
        }
        if faults == 0 && !self.has("network.loss") {
            // The timeouts that follow from it are several times as long, and must still be durations.
            let most = Duration::from_nanos(Duration::LONGEST.as_nanos() / 100);
            self.outlast_queues(times(step, LONGEST_QUEUE).min(most));
        }
    }

    /// Lets a fault without a time begin with the run, or with the first leader if it needs one.
    fn begin_at_once(&mut self, fault: &str) {
        if ["at", "on", "profile"].iter().any(|key| self.has(&format!("{fault}.{key}"))) {
            return;
        }
        let is_role = |target: &Settings| {
            text_of(target)
                .is_some_and(|it| ["leader", "followers", "region of leader"].contains(&it))
        };
        let names_role =
            |targets: &Settings| is_role(targets) || items(targets).iter().any(is_role);
        let needs_leader = ["target", "from", "to", "groups"].iter().any(|key| {
            let targets = self.root.at(&format!("{fault}.{key}"));
            targets.is_some_and(|it| names_role(it) || items(it).iter().any(names_role))
        });
        if needs_leader {
            self.assume(
                &format!("{fault}.on"),
                json!("leader"),
                "faults from the first leader on",
                REASON,
            );
        } else {
            self.assume(&format!("{fault}.at"), json!("0s"), "faults from the start", REASON);
        }
    }

    /// The least time that a request takes of a stable leader's CPU or uplink.
    pub(super) fn time_of_request(&self, payload: u64, nodes: u32) -> Duration {
        curve::time_of_operation(&self.read("cost").unwrap_or_default(), payload, nodes)
    }

    /// Near the peak, queues would end timeouts that were fitted to an idle network.
    fn outlast_queues(&mut self, queue: Duration) {
        let words = "timeouts outlast the queues";
        self.assume("workload.timeout", json!(rounded_up(queue)), "", REASON);
        for time in pace::fitted(self.entry, Duration::ZERO, queue, |key| {
            self.has(&format!("protocol.{key}"))
        }) {
            self.assume(
                &format!("protocol.{}", time.key),
                json!(time.range),
                if time.is_timeout { words } else { "" },
                REASON,
            );
        }
    }
}
