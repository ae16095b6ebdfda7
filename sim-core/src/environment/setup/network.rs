//! The `[network]` of a scenario: links, regions and permanent link faults.

use std::collections::BTreeMap;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};

use crate::environment::link_fault::{LinkFault, one};
use crate::environment::wan_latencies;
use crate::values::id::NodeId;
use crate::values::latency::Latency;
use crate::values::rng::Ratio;
use crate::values::schema;
use crate::values::time::Duration;

/// The most nodes of a network whose links differ: the table of links has n² entries.
const MAX_NODES_OF_TABLE: u32 = 4_096;

/// The `[network]` of a scenario. The general settings apply to every link unless a region or a
/// `link` overrides them. If several `link` entries match a message, the last one wins, separately
/// for each setting. Injected faults come on top.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct NetworkSpec {
    /// One-way delay of a message.
    pub latency: Latency,
    /// Additional one-way delay of each link and direction, drawn once per run.
    pub detour: Latency,
    /// Probability that a message is lost.
    pub loss: Ratio,
    /// Probability that a message is duplicated.
    pub duplicate: Ratio,
    /// Number of copies of a duplicated message beside the original, at least 1.
    pub copies: u32,
    /// Probability that a message is corrupted in transit.
    pub corrupt: Ratio,
    /// Whether checksums detect corrupted messages, which are then dropped; otherwise they arrive
    /// with altered content.
    pub checksums: bool,
    /// Whether links are FIFO: messages of one direction arrive in order.
    pub fifo: bool,
    /// Messages in flight when a partition begins: lost or delivered.
    pub in_flight: InFlight,
    /// Burst loss: periods in which all messages are lost.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub burst_loss: Option<Bursts>,
    /// Reordering: some messages are held back, so that later ones overtake them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reorder: Option<Reordering>,
    /// Bandwidth of each link; default: unlimited.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bandwidth: Option<Bandwidth>,
    /// Regions: named groups of nodes. A name has 1 to 64 letters, digits, `_`, `.` and `-`; a node
    /// is in at most one region. In a scenario, a list of names deals the nodes out in turn.
    #[schemars(schema_with = "regions_schema")]
    pub regions: BTreeMap<String, Vec<NodeId>>,
    /// Published table of round-trip times between regions, such as `ibm-cloud`; all regions must
    /// be in the table.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub matrix: Option<String>,
    /// Round-trip times between two regions; the one-way delay is half of it.
    pub round_trip: Vec<(String, String, Duration)>,
    /// Overrides for single links.
    #[serde(rename = "link")]
    pub links: Vec<LinkSpec>,
}

fn regions_schema(generator: &mut SchemaGenerator) -> Schema {
    schema::either(
        "Regions: named groups of nodes, or names alone, to which the nodes are dealt out in turn.",
        &[
            generator.subschema_for::<BTreeMap<String, Vec<NodeId>>>(),
            generator.subschema_for::<Vec<String>>(),
        ],
    )
}

impl Default for NetworkSpec {
    fn default() -> Self {
        Self {
            latency: Latency::Constant(Duration::from_millis(1)),
            detour: Latency::ZERO,
            loss: Ratio::NEVER,
            duplicate: Ratio::NEVER,
            copies: one(),
            corrupt: Ratio::NEVER,
            checksums: true,
            fifo: false,
            in_flight: InFlight::Lost,
            burst_loss: None,
            reorder: None,
            bandwidth: None,
            regions: BTreeMap::new(),
            matrix: None,
            round_trip: Vec::new(),
            links: Vec::new(),
        }
    }
}

/// Messages in flight when a partition begins.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum InFlight {
    /// Lost, if the partition still exists when they would arrive.
    Lost,
    /// Delivered: a partition affects only messages that are sent during it.
    Arrives,
}

/// Burst loss: alternating good and bad periods; see [`LinkFault::BurstLoss`].
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Bursts {
    /// Share of the time in bad periods, above 0 and below 100 %.
    pub share: Ratio,
    /// Mean length of a bad period, above 0.
    pub mean: Duration,
}

/// Reordering of messages; see [`LinkFault::Reorder`].
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Reordering {
    /// Probability that a message is held back.
    pub probability: Ratio,
    /// Maximum additional delay, above 0; the delay is drawn.
    pub by: Duration,
}

/// Bandwidth of a link; see [`LinkFault::Bandwidth`].
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Bandwidth {
    /// Bytes per second in each direction of each link, at least 1.
    pub bytes_per_second: u64,
    /// Queue length in bytes, including the message being sent; messages that do not fit are lost.
    pub queue: u64,
}

impl From<Bursts> for LinkFault {
    fn from(Bursts { share, mean }: Bursts) -> Self {
        Self::BurstLoss { share, mean }
    }
}

impl From<Reordering> for LinkFault {
    fn from(Reordering { probability, by }: Reordering) -> Self {
        Self::Reorder { probability, by }
    }
}

impl From<Bandwidth> for LinkFault {
    fn from(Bandwidth { bytes_per_second, queue }: Bandwidth) -> Self {
        Self::Bandwidth { bytes_per_second, queue }
    }
}

/// Link override: applies to messages from each of `from` to each of `to`, of some kinds or all.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct LinkSpec {
    /// Senders: nodes or regions; default: all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub from: Vec<String>,
    /// Receivers: nodes or regions; default: all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub to: Vec<String>,
    /// Whether the override also applies to the opposite direction.
    pub both: bool,
    /// Message kinds that the override applies to; default: all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub messages: Vec<String>,
    /// One-way delay, instead of the network's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub latency: Option<Latency>,
    /// Additional one-way delay.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub delay: Option<Latency>,
    /// Factor on the delay of messages; finite, at least 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slow_down: Option<f64>,
    /// Probability that a message is lost, instead of the network's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub loss: Option<Ratio>,
    /// Burst loss: periods in which all messages are lost.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub burst_loss: Option<Bursts>,
    /// Probability that a message is duplicated, instead of the network's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub duplicate: Option<Ratio>,
    /// Number of copies of a duplicated message, at least 1; default: as on the network.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub copies: Option<u32>,
    /// Reordering: some messages are held back, so that later ones overtake them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reorder: Option<Reordering>,
    /// Probability that a message is corrupted in transit, instead of the network's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub corrupt: Option<Ratio>,
    /// Bandwidth of the link.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bandwidth: Option<Bandwidth>,
}

impl LinkSpec {
    /// The link faults that it sets: the key, and what that means.
    pub(crate) fn link_faults(
        &self,
        copies: u32,
    ) -> impl Iterator<Item = (&'static str, LinkFault)> {
        let copies = self.copies.unwrap_or(copies);
        let loss = self.loss.map(|probability| LinkFault::Loss { probability });
        let duplicate =
            self.duplicate.map(|probability| LinkFault::Duplicate { probability, copies });
        let all = [
            ("bandwidth", self.bandwidth.map(LinkFault::from)),
            ("loss", loss),
            ("burst_loss", self.burst_loss.map(LinkFault::from)),
            ("corrupt", self.corrupt.map(|probability| LinkFault::Corrupt { probability })),
            ("slow_down", self.slow_down.map(|factor| LinkFault::SlowDown { factor })),
            ("delay", self.delay.clone().map(|add| LinkFault::Delay { add })),
            ("reorder", self.reorder.map(LinkFault::from)),
            ("duplicate", duplicate),
        ];
        all.into_iter()
            .filter_map(|(key, link_fault)| link_fault.map(|link_fault| (key, link_fault)))
    }

    /// Whether it speaks of every link.
    pub(crate) const fn is_general(&self) -> bool {
        self.from.is_empty() && self.to.is_empty()
    }
}

impl NetworkSpec {
    /// The general settings, as a link from everybody to everybody.
    pub(crate) fn general(&self) -> LinkSpec {
        LinkSpec {
            latency: Some(self.latency.clone()),
            loss: Some(self.loss),
            duplicate: Some(self.duplicate),
            copies: Some(self.copies),
            corrupt: (!self.corrupt.is_never()).then_some(self.corrupt),
            burst_loss: self.burst_loss,
            reorder: self.reorder,
            bandwidth: self.bandwidth,
            ..LinkSpec::default()
        }
    }

    /// The round-trip times between regions: those of the table that it names, then those that it
    /// writes itself.
    pub fn round_trips(&self) -> Vec<(String, String, Duration)> {
        let mut round_trips = Vec::new();
        if let Some(table) = self.matrix.as_deref().and_then(wan_latencies::table) {
            let names: Vec<_> = self.regions.keys().collect();
            for (index, one) in names.iter().enumerate() {
                for other in &names[index + 1..] {
                    if let Some(round_trip) = table.round_trip(one, other) {
                        round_trips.push(((*one).clone(), (*other).clone(), round_trip));
                    }
                }
            }
        }
        round_trips.extend(self.round_trip.iter().cloned());
        round_trips
    }

    /// Whether all links are alike.
    pub(crate) fn is_uniform(&self) -> bool {
        self.links.iter().all(LinkSpec::is_general) && self.round_trips().is_empty()
    }

    /// Returns the nodes of a region, or the node of this name.
    ///
    /// # Errors
    /// If the name is neither a node nor a region; lists the regions.
    pub fn place(&self, name: &str) -> Result<Vec<NodeId>, String> {
        match self.regions.get(name) {
            Some(nodes) => Ok(nodes.clone()),
            None => name.parse().map(|node| vec![node]).map_err(|_: String| {
                let regions: Vec<_> = self.regions.keys().map(String::as_str).collect();
                format!("`{name}` is neither a node nor a region (regions: {})", regions.join(", "))
            }),
        }
    }

    pub(super) fn config_errors(&self, n: u32, reject: &mut impl FnMut(String, String)) {
        if !self.is_uniform() && n > MAX_NODES_OF_TABLE {
            let reason = format!(
                "link overrides and round-trip times need at most {MAX_NODES_OF_TABLE} nodes"
            );
            reject("network".into(), reason);
        }
        self.check_regions(reject);
        self.check_places(n, reject);
        self.check_matrix(reject);
        self.check_weather("network", &self.general(), reject);
        for (index, link) in self.links.iter().enumerate() {
            self.check_weather(&format!("network.link[{index}]"), link, reject);
        }
    }

    /// Names of regions go into tables and folders, and a node stands in one place.
    fn check_regions(&self, reject: &mut impl FnMut(String, String)) {
        let plain = |c: char| {
            c.is_ascii_alphanumeric()
                || "_.-:/@ ".contains(c)
                || !(c.is_ascii() || c.is_control() || c.is_whitespace())
        };
        let mut placed: BTreeMap<NodeId, &str> = BTreeMap::new();
        for (region, nodes) in &self.regions {
            let mut wrong = |reason| reject(format!("network.regions.{region}"), reason);
            if !(1..=64).contains(&region.chars().count())
                || !region.chars().all(plain)
                || region.trim() != region
            {
                wrong(
                    "the name of a region must have 1 to 64 letters, digits, `_`, `.`, `-`, `:`, `/`, `@` and inner spaces"
                        .into(),
                );
            }
            for node in nodes {
                if let Some(other) = placed.insert(*node, region) {
                    wrong(format!(
                        "node {node} is also in region `{other}`, but can be in only one"
                    ));
                }
            }
        }
    }

    fn check_places(&self, n: u32, reject: &mut impl FnMut(String, String)) {
        let mut check = |path: String, name: &str| match self.place(name) {
            Err(reason) => reject(path, reason),
            Ok(nodes) => nodes.iter().filter(|node| node.0 >= n).for_each(|node| {
                reject(
                    path.clone(),
                    format!("node {node} does not exist: the cluster has {n} nodes"),
                );
            }),
        };
        for (index, (one, other, _)) in self.round_trip.iter().enumerate() {
            check(format!("network.round_trip[{index}]"), one);
            check(format!("network.round_trip[{index}]"), other);
        }
        if self.matrix.is_some() {
            for region in self.regions.keys() {
                check(format!("network.regions.{region}"), region);
            }
        }
        for (index, link) in self.links.iter().enumerate() {
            for (side, names) in [("from", &link.from), ("to", &link.to)] {
                names.iter().for_each(|name| check(format!("network.link[{index}].{side}"), name));
            }
        }
    }

    fn check_matrix(&self, reject: &mut impl FnMut(String, String)) {
        let Some(name) = &self.matrix else { return };
        let Some(table) = wan_latencies::table(name) else {
            let known: Vec<_> = wan_latencies::TABLES.iter().map(|table| table.name).collect();
            let reason = format!("matrix `{name}` does not exist (tables: {})", known.join(", "));
            return reject("network.matrix".into(), reason);
        };
        for region in self.regions.keys().filter(|region| !table.knows(region)) {
            let reason = format!(
                "region `{region}` is not in the table `{name}` (regions: {})",
                table.regions.join(", ")
            );
            reject(format!("network.regions.{region}"), reason);
        }
    }

    fn check_weather(&self, path: &str, link: &LinkSpec, reject: &mut impl FnMut(String, String)) {
        for (key, link_fault) in link.link_faults(self.copies) {
            if let Some((part, reason)) = link_fault.error() {
                let path = match link_fault {
                    LinkFault::Duplicate { .. } => format!("{path}.{part}"),
                    LinkFault::SlowDown { .. } => format!("{path}.{key}"),
                    _ => format!("{path}.{key}.{part}"),
                };
                reject(path, reason);
            }
        }
        if self.fifo && link.reorder.is_some() {
            let reason = "reorder cannot be used with fifo = true".into();
            reject(format!("{path}.reorder"), reason);
        }
        if link.copies.is_some() && link.duplicate.is_none() {
            reject(
                format!("{path}.copies"),
                "copies needs `duplicate`, the probability of a copy".into(),
            );
        }
    }
}

/// The region of a zone such as `us-east-1a`, `europe-west1-b` or `east/a`; any other name as it is.
pub fn region_of(name: &str) -> &str {
    if let Some((region, _)) = name.split_once('/') {
        return region;
    }
    let region = name
        .strip_suffix(|letter: char| letter.is_ascii_lowercase())
        .map(|it| it.trim_end_matches('-'));
    region
        .filter(|it| it.contains('-') && it.ends_with(|digit: char| digit.is_ascii_digit()))
        .unwrap_or(name)
}
