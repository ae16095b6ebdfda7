//! The gossip problem: a rumour that starts at one node must reach all nodes, fast and at low cost.
//!
//! This is the problem of Demers et al., "Epidemic Algorithms for Replicated Database Maintenance"
//! (PODC 1987): a node is susceptible until it learns a rumour, infective while it spreads it, and
//! removed once it does not any more. A rumour is named by the operation that told it; client `c`
//! sits at node `c mod n`. By default one rumour is told, at n0.

mod gauge;
mod checkers;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::checker::Property;
use sim_core::gauge::{Curve, Metric};
use sim_core::groups::Group;
use sim_core::harm::{Count, Figure, Harm};
use sim_core::id::{ClientId, Cluster, OpId};
use sim_core::meaning::{About, Column, Meaning};
use sim_core::problem::{self, Answer, Problem, ProblemGauge, Promise, Span};
use sim_core::rng::ChaCha;
use sim_core::workload::Workload;

use super::properties::{liveness, safety};

/// Nobody learns what nobody was told.
pub const VALIDITY: &str = "validity";
/// No life of a node learns a rumour twice, but after it said that it forgot it, or to answer a
/// client that asks again.
pub const INTEGRITY: &str = "integrity";
/// What one node that stays was told or learned, every node that stays learns.
pub const COVERAGE: &str = "coverage";

/// The request: all are to learn this; the operation is the rumour.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Tell;

/// The indication: how the node stands to a rumour from now on.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum RumourState {
    /// It knows it.
    Learned {
        /// The rumour.
        rumour: OpId,
        /// The round in which it learned it, by its own clock; in a protocol without rounds, the
        /// hops of the copy.
        round: u32,
    },
    /// It knows it and spreads it no more, unless another node asks for it.
    Removed {
        /// The rumour.
        rumour: OpId,
        /// How many copies it sent since it last said so.
        copies: u32,
    },
    /// It had to forget it, and may learn it again.
    Forgot {
        /// The rumour.
        rumour: OpId,
    },
}

/// No keys: rumours are opaque.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Load {}

/// The problem.
#[derive(Clone, Copy, Debug)]
pub enum Rumour {}

/// A client with something to tell.
struct Gossiper;

impl problem::Client<Rumour> for Gossiper {
    fn next(&mut self, _: &mut ChaCha) -> Tell {
        Tell
    }
}

impl Problem for Rumour {
    const NAME: &'static str = "rumour";
    const SUMMARY: &'static str = "gossip: a rumour that starts at one node reaches all";
    const PROPERTIES: &'static [&'static str] = &[VALIDITY, INTEGRITY, COVERAGE];
    const SPAN: Span = Span::Outcome;
    const COLUMNS: &'static [Column] = &[
        Column::fixed("time to reach 99 %", "informed_99_ms", "rumour lost"),
        Column::fixed("nodes missed", "residue_ratio", "rumour lost"),
        Column::MESSAGES_PER_NODE,
    ];
    const HARMS: &'static [Harm] = &[
        Harm::new(
            "missed nodes",
            Count::Share("residue_ratio"),
            "{} of the nodes never learned the rumour",
        )
        .or_absent("Every correct node learned the rumour")
        .or_unchecked("The rumour was lost at its source"),
        // The share is that of the first rumour only.
        Harm::new("missed nodes", Count::Violations(&[COVERAGE]), "Some nodes missed a rumour")
            .as_fallback(),
        Harm::new(
            "forged rumours",
            Count::Violations(&[VALIDITY]),
            "Nodes learned a rumour that nobody started",
        ),
    ];
    const FIGURES: &'static [Figure] = &[("informed_99_ms", "Reaching 99 % took {}")];
    const ABOUT: About = About {
        answers: "updates that spread later",
        metrics: &["informed_99_ms"],
        is_service: false,
    };
    type Request = Tell;
    type Indication = RumourState;
    type Load = Load;

    fn workload(_: Cluster) -> Workload {
        Workload::once(1)
    }

    fn client(_: &Load, _: Cluster, _: ClientId) -> Box<dyn problem::Client<Self>> {
        Box::new(Gossiper)
    }

    fn answer(_: &RumourState) -> Answer {
        Answer::Done
    }

    fn properties(_: Cluster, promise: &Promise) -> Vec<Property<Tell, RumourState>> {
        let rests = promise.includes(COVERAGE);
        promise.checked_by([
            safety(VALIDITY, checkers::Validity::new(rests)),
            safety(INTEGRITY, checkers::Integrity::default()),
            liveness(COVERAGE, checkers::Coverage::default()),
        ])
    }

    const GROUPS: &'static [Group] = &[Group::Calls, Group::Failures];
    const METRICS: &'static [Metric] = gauge::METRICS;
    const MEANINGS: &'static [Meaning] = gauge::MEANINGS;
    const CURVES: &'static [Curve] = gauge::CURVES;

    fn gauge(_: &Load, cluster: Cluster) -> Option<ProblemGauge<Self>> {
        Some(Box::new(gauge::Epidemic::new(cluster)))
    }
}
