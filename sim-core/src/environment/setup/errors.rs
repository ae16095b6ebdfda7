//! Validation of a set-up: checks that concern several settings.

use super::{Gst, MAX_NODES, Setup};
use crate::environment::adversary::{AttackSpec, Authentication, Strategy};
use crate::environment::fault::{Fault, FaultSpec, When};
use crate::environment::link_fault::MAX_COPIES;
use crate::environment::target::{Target, Targets};
use crate::values::clock::DRIFT_PPM;
use crate::values::id::NodeId;
use crate::values::id::NodeSet;
use crate::values::settings::ConfigError;
use crate::values::time::Duration;

impl Setup {
    /// Returns the errors that concern several settings; empty if the set-up can be run.
    pub fn config_errors(&self) -> Vec<ConfigError> {
        let mut errors = Vec::new();
        let mut reject = |path: String, reason: String| {
            errors.push(ConfigError { path, reason, runnable: false });
        };
        self.check_extent(&mut reject);
        for (at, spec) in self.faults.iter().enumerate() {
            self.check_targets(at, spec, &mut reject);
            self.check_time(at, spec, &mut reject);
        }
        self.check_conducts(&mut reject);
        self.check_costs(&mut reject);
        self.check_clocks(&mut reject);
        self.network.config_errors(self.nodes, &mut reject);
        errors
    }

    /// How many there are, and for how long.
    fn check_extent(&self, reject: &mut impl FnMut(String, String)) {
        let n = self.nodes;
        if n == 0 || n > MAX_NODES {
            let reason = format!("nodes is {n}, but must be from 1 to {MAX_NODES}");
            reject("protocol.nodes".into(), reason);
        }
        if self.horizon.is_zero() || self.horizon > Duration::LONGEST {
            let reason =
                format!("horizon must be greater than 0 and at most {}", Duration::LONGEST);
            reject("horizon".into(), reason);
        }
        if let Gst::At(at) = self.gst
            && at >= self.horizon
        {
            let reason = format!("gst is {at}, but must be before the horizon ({})", self.horizon);
            reject("gst".into(), reason);
        }
        if let Some(budget) = self.budget
            && budget > n
        {
            reject(
                "budget".into(),
                format!("budget is {budget}, but the cluster has only {n} nodes"),
            );
        }
    }

    /// What is wrong with a node that is named, if there is no such node.
    fn stranger(&self, node: NodeId) -> Option<String> {
        let n = self.nodes;
        (node.0 >= n).then(|| {
            format!("node {node} does not exist: the {n} nodes are n0 to n{}", n.max(1) - 1)
        })
    }

    /// A fault strikes somebody who is there, and nobody on both sides of a cut.
    fn check_targets(&self, at: usize, spec: &FaultSpec, reject: &mut impl FnMut(String, String)) {
        let n = self.nodes;
        let strangers = spec.fault.targets().into_iter().filter_map(|target| match target {
            Target::Node(node) => self.stranger(node),
            Target::Random(count) if count > n => {
                Some(format!("target is {count} random nodes, but the cluster has only {n} nodes"))
            }
            Target::Zone(zone) if !self.network.regions.contains_key(&zone) => {
                let regions: Vec<_> = self.network.regions.keys().map(String::as_str).collect();
                Some(format!("region `{zone}` does not exist (regions: {})", regions.join(", ")))
            }
            Target::HonestHalf => Some("only `against` can be `honest half`".to_owned()),
            Target::LeaderRegion if self.network.regions.is_empty() => {
                Some("the region of the leader needs `network.regions`".to_owned())
            }
            _ => None,
        });
        strangers.for_each(|reason| reject(format!("fault[{at}]"), reason));
        if let Some(node) = spec.fault.node_on_both_sides(&mut named) {
            reject(
                format!("fault[{at}]"),
                format!("node {node} is on both sides of this partition"),
            );
        }
    }

    /// The partitions whose groups share a node through a region or `all`. Roles are known only in a run.
    pub(crate) fn overlapping_groups(&self) -> impl Iterator<Item = ConfigError> {
        let mut fixed = |target: &Target| match target {
            Target::Zone(zone) => {
                self.network.regions.get(zone).into_iter().flatten().copied().collect()
            }
            Target::All => self.cluster().nodes().collect(),
            other => named(other),
        };
        self.faults.iter().enumerate().filter_map(move |(at, spec)| {
            let is_told = spec.fault.node_on_both_sides(&mut named).is_some();
            let node = spec.fault.node_on_both_sides(&mut fixed).filter(|_| !is_told)?;
            let names_all = |group: &Targets| group.0.contains(&Target::All);
            let advice = match &spec.fault {
                Fault::Partition { groups } if groups.iter().rev().skip(1).any(names_all) => {
                    "`all` means the remaining nodes only as the last group"
                }
                _ => {
                    "to cut only the link between two regions, write cut=A:B on the command line, or two \
                     one-way faults"
                }
            };
            let reason = format!("node {node} is on both sides of this partition; {advice}");
            Some(ConfigError { path: format!("fault[{at}]"), reason, runnable: false })
        })
    }

    /// A fault strikes before the schedule is over.
    fn check_time(&self, at: usize, spec: &FaultSpec, reject: &mut impl FnMut(String, String)) {
        let When::At(strikes) = spec.when else { return };
        let gst = match self.gst {
            Gst::At(gst) if !spec.permanent => gst,
            _ => self.horizon,
        };
        if strikes.max >= gst.min(self.horizon) {
            let reason = format!("the fault begins at {strikes}, but faults end at {gst}");
            reject(format!("fault[{at}].at"), reason);
        }
    }

    /// A mouth has one conduct, and lies in no name that the network would stamp out.
    fn check_conducts(&self, reject: &mut impl FnMut(String, String)) {
        let corrupt: Vec<(usize, &FaultSpec, AttackSpec)> = self
            .faults
            .iter()
            .enumerate()
            .filter_map(|(at, spec)| Some((at, spec, self.attack(&spec.fault)?)))
            .collect();
        let too_many = |copies: &Option<u32>| copies.is_some_and(|copies| copies > MAX_COPIES);
        let own = corrupt.iter().filter(|(.., how)| how.copies != self.adversary.copies);
        let own = own.map(|(at, _, how)| (format!("fault[{at}].copies"), how.copies));
        let general = ("adversary.copies".to_owned(), self.adversary.copies);
        for (path, copies) in own.chain([general]).filter(|(_, copies)| too_many(copies)) {
            let copies = copies.unwrap_or_default();
            reject(path, format!("copies is {copies}, but must be at most {MAX_COPIES}"));
        }
        for (place, (at, spec, conduct)) in corrupt.iter().enumerate() {
            if conduct.strategy == Strategy::Spoof
                && self.adversary.authentication == Authentication::Channels
            {
                let reason = "strategy \"spoof\" needs authentication = \"none\" in [adversary]";
                reject(format!("fault[{at}]"), reason.to_owned());
            }
            let named = |target: &Target| matches!(target, Target::Node(_) | Target::All);
            for target in spec.fault.targets().iter().filter(|target| named(target)) {
                let other = corrupt[..place].iter().find(|(_, spec, how)| {
                    how.strategy != conduct.strategy && spec.fault.targets().contains(target)
                });
                if let Some((other, _, how)) = other {
                    let (one, two) = (how.strategy.name(), conduct.strategy.name());
                    let reason = format!(
                        "target {target} has two strategies, \"{one}\" (fault[{other}]) and \
                         \"{two}\": a node can have only one"
                    );
                    reject(format!("fault[{at}]"), reason);
                }
            }
        }
    }

    fn check_costs(&self, reject: &mut impl FnMut(String, String)) {
        if self.cost.bytes_per_second == Some(0) {
            reject("cost.bytes_per_second".into(), "bytes_per_second must be at least 1".into());
        }
        let tokens = self.cost.tokens.as_ref();
        if tokens.is_some_and(|tokens| tokens.bytes_per_token == Some(0)) {
            let reason = "bytes_per_token must be at least 1";
            reject("cost.tokens.bytes_per_token".into(), reason.into());
        }
    }

    fn check_clocks(&self, reject: &mut impl FnMut(String, String)) {
        if self.clock.drift_ppm > 500_000 {
            let reason = "drift_ppm must be at most 500,000".to_owned();
            reject("clock.drift_ppm".into(), reason);
        }
        for (node, clock) in &self.clock.nodes {
            if let Some(reason) = node.parse().map_or_else(Some, |node| self.stranger(node)) {
                reject(format!("clock.nodes.{node}"), reason);
            }
            if !DRIFT_PPM.contains(&clock.drift_ppm) {
                let (least, most) = DRIFT_PPM.into_inner();
                let reason = format!("drift_ppm must be from {least} to {most}");
                reject(format!("clock.nodes.{node}.drift_ppm"), reason);
            }
        }
    }
}

/// The node that a target names, if it names one.
fn named(target: &Target) -> NodeSet {
    match target {
        Target::Node(node) => [*node].into_iter().collect(),
        _ => NodeSet::EMPTY,
    }
}
