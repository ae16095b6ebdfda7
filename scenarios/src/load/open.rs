//! What a scenario leaves open, and the choices that can decide a limit.
//!
//! A cluster does not keep its primary where it started, and nobody chooses how long a partition lasts. A limit must
//! therefore hold for each choice. A review lists them as its cases. Any other command lets its faults outlast
//! its limits, puts clients where these count, and also runs the [`cases`] of each configuration.

#[cfg(feature = "command-line")]
pub(crate) mod cases;

use serde_json::{Value as Json, json};
use sim_core::id::NodeId;
use sim_core::settings::Settings;
use sim_core::time::Duration;

use crate::base::document::{items_at, text_of};
use crate::base::values::{plain, text};
use crate::load::copies::Copies;
use crate::load::leading_voter::Choices;
use crate::load::phrase::{OUTAGE, RPO, RTO};
use crate::load::point::Point;
use crate::systems::deployment::{Deployment, Zone, nodes};

/// The label of the cases of a review that have no fault.
pub(crate) const NO_FAILURE: &str = "none";

const FIRST_LEADER: &str = "first_leader";
const WITHOUT_DATA: &str = "without_data";

/// The longest limit that a fault outlasts. Runs of hours would cost minutes each.
pub(crate) const LONGEST_OUTLASTED: Duration = Duration::from_secs(600);

/// The runs that look for the rare slow paths of a failover. With 150, one that a failure in fifty takes is missed once
/// in twenty searches.
pub(crate) const RUNS_FOR_RARE_PATHS: u64 = 150;

/// The length of a fault that could break a limit of so many milliseconds. Clients notice a fault only with their next
/// request, so it needs a margin.
pub(crate) fn outlasting(limit: f64) -> Duration {
    let limit = limit.min(LONGEST_OUTLASTED.as_millis_f64());
    Duration::from_millis((limit * 1.25).round() as u64)
}

/// The limit, in milliseconds, that a fault of this length outlasts.
#[cfg(feature = "command-line")]
pub(crate) fn outlasted_by(length: Duration) -> f64 {
    length.as_millis_f64() / 1.25
}

/// The upper limits that a document has on the outage or the loss of every run: the name of each, and its time.
pub(crate) fn limits_on_harm(root: &Settings) -> Vec<(&str, f64)> {
    let mut all = Vec::new();
    for table in items_at(root, "expect") {
        let word = |key: &str| table.get(key).and_then(text_of);
        let bound = table.get("max").or_else(|| table.get("below"));
        let millis = bound.and_then(|it| super::limit::time(&text(&plain(it))).ok());
        if let (Some(name @ (OUTAGE | RTO | RPO)), Some("max"), Some(millis)) =
            (word("metric"), word("stat"), millis)
        {
            all.push((name, millis));
        }
    }
    all
}

/// Fewer copies than machines.
#[derive(Clone, Debug)]
pub(crate) struct Shard {
    /// The machines that may have a copy.
    pub(crate) machines: Vec<NodeId>,
    pub(crate) copies: usize,
    /// Whether the system knows the zones, and spreads its copies evenly over them.
    pub(crate) has_racks: bool,
}

impl Shard {
    /// The machines without a copy, if as many copies as possible are on the `preferred` ones. The others are spread.
    pub(crate) fn others(&self, deployment: &Deployment, preferred: &[NodeId]) -> Vec<NodeId> {
        let mut free = Vec::new();
        for (region, zones) in deployment.regions.iter().enumerate() {
            for (zone, own) in zones.zones().enumerate() {
                let machines = nodes(&own.machines).into_iter();
                let machines = machines.filter(|node| self.machines.contains(node));
                free.extend(machines.map(|node| (node, region, zone)));
            }
        }

        let mut taken: Vec<(NodeId, usize, usize)> = Vec::new();
        for _ in 0..self.copies {
            let rank = |&(node, region, zone): &(NodeId, usize, usize)| {
                let in_region = taken.iter().filter(|it| it.1 == region);
                let in_zone = in_region.clone().filter(|it| it.2 == zone).count();
                let in_rack = if self.has_racks { in_zone } else { 0 };
                (in_rack, !preferred.contains(&node), in_region.count(), in_zone, node)
            };
            let best = (0..free.len()).min_by_key(|at| rank(&free[*at]));
            taken.push(free.swap_remove(best.expect("a shard has a machine for each copy")));
        }

        let others = deployment.machines().filter(|it| taken.iter().all(|own| own.0 != it.node));
        nodes(others)
    }
}

/// One value for each open role.
#[derive(Clone)]
pub(crate) struct Roles {
    /// The choices in words, such as `leader n2`.
    pub(crate) words: Vec<String>,
    /// The keys of `[protocol]` that make them.
    pub(crate) settings: Vec<(&'static str, Json)>,
    /// All keys, with those.
    protocol: Json,
}

impl Roles {
    fn with(&self, words: String, key: &'static str, value: Json) -> Self {
        let mut roles = self.clone();
        roles.protocol[key] = value.clone();
        roles.words.push(words);
        roles.settings.push((key, value));
        roles
    }

    pub(crate) fn leader(&self) -> NodeId {
        NodeId(self.protocol[FIRST_LEADER].as_u64().unwrap_or(0) as u32)
    }

    fn can_lead(&self, node: NodeId) -> bool {
        let is_among = |all: &Vec<Json>| all.contains(&json!(node));
        !self.protocol[WITHOUT_DATA].as_array().is_some_and(is_among)
            && self.protocol["priority"][node.index()] != 0
    }
}

/// The roles in a cluster that its user has not fixed.
pub(crate) struct Open<'a> {
    /// The cluster without a fault.
    pub(crate) point: &'a Point,
    pub(crate) is_leader_fixed: bool,
    pub(crate) shard: Option<&'a Shard>,
    /// Whether a limit on the longest outage depends on how an election goes.
    pub(crate) limits_outage: bool,
}

/// Nodes in a label: `n0+n2`.
pub(crate) fn joined(nodes: &[NodeId]) -> String {
    Vec::from_iter(nodes.iter().map(NodeId::to_string)).join("+")
}

impl Open<'_> {
    fn none(&self) -> Roles {
        let protocol = self.point.resolved()["protocol"].take();
        Roles { words: Vec::new(), settings: Vec::new(), protocol }
    }

    /// Each combination of roles that can decide what the failure of these nodes does.
    pub(crate) fn under_failure(&self, hit: &[NodeId]) -> Vec<Roles> {
        let mut all = vec![self.none()];
        for choose in
            [Self::copies, Self::leaders, Self::standbys, Self::leading_voters, Self::votes]
        {
            all = all.iter().flat_map(|roles| choose(self, roles, hit)).collect();
        }
        all
    }

    /// Those that can decide the latency: each leader, with its standbys in each region in turn.
    pub(crate) fn without_failure(&self) -> Vec<Roles> {
        let mut all: Vec<Roles> = Vec::new();
        for roles in self.leaders(&self.none(), &[]) {
            for region in &self.point.derived.deployment.regions {
                for own in self.standbys(&roles, &nodes(region.machines())) {
                    if all.iter().all(|known| known.settings != own.settings) {
                        all.push(own);
                    }
                }
            }
        }
        all
    }

    /// As many copies as possible on the nodes that fail.
    fn copies(&self, roles: &Roles, hit: &[NodeId]) -> Vec<Roles> {
        let Some(shard) = self.shard else { return vec![roles.clone()] };
        let others = shard.others(&self.point.derived.deployment, hit);
        let mut holders = shard.machines.clone();
        holders.retain(|node| !others.contains(node));
        vec![roles.with(format!("copies {}", joined(&holders)), WITHOUT_DATA, json!(others))]
    }

    /// One leader among the machines that are alike. Each part fails in turn, so the others would repeat its cases.
    fn leaders(&self, roles: &Roles, hit: &[NodeId]) -> Vec<Roles> {
        let protocol = &roles.protocol;
        if self.is_leader_fixed || !protocol[FIRST_LEADER].is_number() {
            return vec![roles.clone()];
        }

        let (mut kinds, mut leaders) = (Vec::new(), Vec::new());
        for region in &self.point.derived.deployment.regions {
            let size = |zone: &Zone| zone.machines.len();
            let machines = region
                .zones()
                .flat_map(|zone| zone.machines.iter().map(move |it| (it, size(zone))));
            for (machine, in_zone) in machines {
                let node = machine.node;
                let tags = ["priority", "sync_priority"].map(|key| &protocol[key][node.index()]);
                let is_never_sync =
                    protocol["nosync"].as_array().is_some_and(|all| all.contains(&json!(node)));
                // The copies of a shard move with the failure, so there it matters which of them leads.
                let is_hit = self.shard.is_some() && hit.contains(&node);
                let kind = (&region.name, in_zone, machine.votes, tags, is_never_sync, is_hit);
                if roles.can_lead(node) && !kinds.contains(&kind) {
                    kinds.push(kind);
                    leaders.push(node);
                }
            }
        }

        if leaders.is_empty() || leaders == [roles.leader()] {
            return vec![roles.clone()];
        }
        let with = |node: NodeId| roles.with(format!("leader {node}"), FIRST_LEADER, json!(node.0));
        leaders.into_iter().map(with).collect()
    }

    /// The standbys with as many of the failing nodes as possible, and with as few. They get a priority above all others.
    fn standbys(&self, roles: &Roles, hit: &[NodeId]) -> Vec<Roles> {
        const KEY: &str = "sync_priority";
        let choices = Copies::with(self.point, &roles.protocol).extreme_standbys(hit);
        if choices.is_empty() {
            return vec![roles.clone()];
        }

        let mut all = Vec::new();
        for standbys in choices {
            let priority = |node: NodeId| {
                let written = roles.protocol[KEY][node.index()].as_u64().unwrap_or(1);
                written + u64::from(standbys.contains(&node))
            };
            let priorities =
                self.point.simulation.setup().cluster().nodes().map(priority).collect();
            all.push(roles.with(format!("standby {}", joined(&standbys)), KEY, priorities));
        }
        all
    }

    /// The leader of the controller among the failing nodes, and among the others.
    fn leading_voters(&self, roles: &Roles, hit: &[NodeId]) -> Vec<Roles> {
        let Some(both) = Choices::of(self.point, hit).both(self.point) else {
            return vec![roles.clone()];
        };
        let with = |voter: NodeId| {
            roles.with(format!("leading voter {voter}"), "leading_voter", json!(voter.0))
        };
        both.map(with).into()
    }

    /// An election of the Sentinels as timing decides it, and one without a winner. No number of runs rules that out.
    fn votes(&self, roles: &Roles, _: &[NodeId]) -> Vec<Roles> {
        const KEY: &str = "split_vote";
        let can_split = roles.protocol["managed_by"] == "monitors" && self.point.voters().len() > 1;
        let mut all = vec![roles.clone()];
        if self.limits_outage && can_split && roles.protocol[KEY].is_null() {
            all.push(roles.with("split vote".to_owned(), KEY, json!(true)));
        }
        all
    }
}
