//! The runs of one configuration, as far as a known difference depends on them.

use records::aggregate::Aggregate;
use records::outage;
use serde_json::Value as Json;
use sim_core::fault::{Fault, FaultSpec};
use sim_core::id::{NodeId, NodeSet};
use sim_core::setup::region_of;
use sim_core::simulation::Simulation;
use sim_core::target::Target;
use sim_core::time::Duration;

use super::rules::shortest;
use super::server_file::ServerFile;
use crate::base::key;

#[derive(Clone)]
pub(crate) struct Runs<'a> {
    pub(super) simulation: &'a dyn Simulation,
    pub(super) protocol: Json,
    pub(super) file: &'a ServerFile,
    /// The faults that had an effect on a node with data.
    pub(super) faults: Vec<&'a FaultSpec>,
    /// Those that hit only the controller, or a machine with nothing but a voter.
    pub(super) of_controller: Vec<&'a FaultSpec>,
    /// The longest outage that any client saw, in milliseconds.
    pub(super) outage: f64,
    /// The longest time for which some key could lack a quorum, if any nodes shared keys.
    pub(crate) without_quorum: f64,
    /// Whether its fault stands for a whole zone, although it names only nodes.
    pub(crate) is_of_zone: bool,
}

/// The nodes that some faults take from the others.
#[derive(Default)]
pub(super) struct Hit {
    named: NodeSet,
    /// So many more are drawn, and may be any.
    drawn: u32,
}

impl Hit {
    pub(super) fn count(&self) -> u32 {
        self.named.len() + self.drawn
    }

    /// The most that can be among these nodes.
    pub(super) fn among(&self, nodes: &[NodeId]) -> usize {
        let named = nodes.iter().filter(|node| self.named.contains(**node)).count();
        (named + self.drawn as usize).min(nodes.len())
    }
}

impl<'a> Runs<'a> {
    /// Without an `aggregate`, every fault counts.
    pub(crate) fn new(
        simulation: &'a dyn Simulation,
        file: &'a ServerFile,
        aggregate: Option<&Aggregate>,
    ) -> Self {
        let protocol = key::protocol_of(simulation);
        let mut runs = Self {
            simulation,
            protocol,
            file,
            faults: Vec::new(),
            of_controller: Vec::new(),
            outage: 0.0,
            without_quorum: 0.0,
            is_of_zone: false,
        };
        for (metric, sample) in aggregate.iter().flat_map(|it| &it.samples) {
            if outage::is_part(metric) {
                runs.outage = sample.iter().map(|seen| seen.value).fold(runs.outage, f64::max);
            }
        }

        let mut without_data = runs.nodes("without_data");
        without_data.extend(simulation.facts().controller);
        for (place, spec) in simulation.setup().faults.iter().enumerate() {
            if aggregate.is_some_and(|it| it.bitten.get(place) == Some(&0)) {
                continue;
            }
            let Hit { named, drawn } = runs.hit(&[spec]);
            if drawn == 0 && !named.is_empty() && named.iter().all(|it| without_data.contains(&it))
            {
                runs.of_controller.push(spec);
            } else {
                runs.faults.push(spec);
            }
        }
        runs
    }

    /// The same runs with only some of their faults.
    pub(super) fn only(&self, is_kept: impl Fn(&FaultSpec) -> bool) -> Self {
        let mut runs = self.clone();
        runs.faults.retain(|spec| is_kept(spec));
        runs.of_controller.retain(|spec| is_kept(spec));
        runs
    }

    pub(super) fn all_faults(&self) -> Vec<&'a FaultSpec> {
        [&self.faults[..], &self.of_controller].concat()
    }

    fn nodes(&self, key: &str) -> Vec<NodeId> {
        serde_json::from_value(self.protocol[key].clone()).unwrap_or_default()
    }

    /// A time of the protocol, in milliseconds.
    pub(super) fn millis(&self, key: &str) -> f64 {
        shortest(&self.protocol[key]).unwrap_or_default().as_millis_f64()
    }

    /// Whether the nodes are in several regions, and not only in the zones of one.
    pub(super) fn has_regions(&self) -> bool {
        let mut regions = self.simulation.setup().network.regions.keys().map(|it| region_of(it));
        let first = regions.next();
        regions.any(|region| Some(region) != first)
    }

    /// Whether the user has given a lag. The default is what is on its way between two nodes.
    pub(super) fn has_own_lag(&self) -> bool {
        let trips = self.simulation.setup().network.round_trips().into_iter();
        let longest = trips.map(|(.., time)| time).fold(Duration::from_millis(2), Duration::max);
        self.millis("lag") > longest.as_millis_f64()
    }

    /// Whether a fault names a whole zone or region.
    pub(super) fn hits_a_site(&self) -> bool {
        let mut targets = self.faults.iter().flat_map(|spec| spec.fault.targets());
        targets.any(|target| matches!(target, Target::Zone(_) | Target::LeaderRegion))
    }

    /// The nodes that keep data.
    pub(super) fn copies(&self) -> Vec<NodeId> {
        let without_data = self.nodes("without_data");
        let has_data = |node: &NodeId| !without_data.contains(node);
        self.simulation.setup().cluster().nodes().filter(has_data).collect()
    }

    /// The nodes that have a voter of the controller beside them.
    pub(super) fn voters(&self) -> Vec<NodeId> {
        if self.protocol["voters"] == "beside-nodes" {
            return self.simulation.setup().cluster().nodes().collect();
        }
        self.nodes("voters")
    }

    fn first_leader(&self) -> NodeId {
        NodeId(self.protocol["first_leader"].as_u64().unwrap_or(0) as u32)
    }

    /// After one fault, any node may lead.
    pub(super) fn may_hit_leader(&self, spec: &FaultSpec) -> bool {
        let (hit, setup) = (self.hit(&[spec]), self.simulation.setup());
        let leaves_it_in_minority =
            matches!(spec.fault, Fault::Partition { .. }) && 2 * hit.count() >= setup.nodes;
        setup.faults.len() > 1
            || leaves_it_in_minority
            || hit.count() == 0
            || hit.among(&[self.first_leader()]) > 0
    }

    pub(super) fn hit(&self, faults: &[&FaultSpec]) -> Hit {
        let mut hit = Hit::default();
        for spec in faults {
            let targets = match &spec.fault {
                Fault::Partition { groups } => {
                    let size = |targets: &&Vec<Target>| self.with(Hit::default(), targets).count();
                    groups
                        .iter()
                        .map(|group| &group.0)
                        .min_by_key(size)
                        .cloned()
                        .unwrap_or_default()
                }
                Fault::Restart { .. } => Vec::new(),
                other => other.targets(),
            };
            hit = self.with(hit, &targets);
        }
        hit
    }

    fn with(&self, mut hit: Hit, targets: &[Target]) -> Hit {
        let (named, drawn) = resolve(self.simulation, targets);
        // The second leader to be lost is another node.
        let is_next_leader =
            targets.contains(&Target::Leader) && hit.named.contains(self.first_leader());
        hit.drawn += drawn as u32 + u32::from(is_next_leader);
        hit.named.extend(named);
        hit
    }

    /// The length of the longest fault in milliseconds, which is infinite if one stays.
    pub(super) fn longest_fault(&self) -> f64 {
        let length =
            |spec: &FaultSpec| spec.lasts.map_or(f64::INFINITY, |it| it.max.as_millis_f64());
        self.all_faults().into_iter().map(length).fold(0.0, f64::max)
    }
}

/// The nodes that some targets name, and the number of further ones that they draw.
pub(crate) fn resolve<'a>(
    simulation: &dyn Simulation,
    targets: impl IntoIterator<Item = &'a Target>,
) -> (Vec<NodeId>, usize) {
    let setup = simulation.setup();
    let (regions, size) = (&setup.network.regions, setup.nodes as usize);
    let leader =
        NodeId(key::FIRST_LEADER.in_protocol(simulation).and_then(|it| it.as_u64()).unwrap_or(0)
            as u32);

    let (mut named, mut drawn) = (Vec::new(), 0);
    for target in targets {
        match target {
            Target::Node(node) => named.push(*node),
            // The second leader to be lost is another node.
            Target::Leader if named.contains(&leader) => drawn += 1,
            Target::Leader => named.push(leader),
            Target::Followers => {
                named.extend(setup.cluster().nodes().filter(|node| *node != leader));
            }
            Target::Zone(name) => named.extend(regions.get(name).into_iter().flatten()),
            Target::LeaderRegion => {
                named.extend(regions.values().filter(|nodes| nodes.contains(&leader)).flatten());
            }
            Target::Random(count) => drawn += *count as usize,
            Target::Source(_) => drawn += 1,
            Target::Third => drawn += size.div_ceil(3) - 1,
            Target::Minority => drawn += size.div_ceil(2) - 1,
            Target::Odd => named.extend((1..size as u32).step_by(2).map(NodeId)),
            Target::Half | Target::HonestHalf => drawn += size / 2,
            Target::Majority => drawn += size / 2 + 1,
            Target::All => drawn += size,
        }
    }
    (named, drawn)
}
