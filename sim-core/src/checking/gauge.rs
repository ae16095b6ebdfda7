//! Problem-specific metrics, computed from the history of a run.
//!
//! What every run has (operations, messages, elections) the ledger counts. What only a problem can
//! tell (how stale a read was, how long until everybody knew) its gauge reads off the history, as
//! checkers do, and like them it cannot touch the run. What was not measured is empty, never zero; a
//! time that was watched in vain is censored, never a time.

use crate::checking::checker::End;
use crate::checking::history::Entry;
use crate::checking::service::ServiceRecord;
use crate::values::id::{NodeId, NodeSet};
use crate::values::time::Time;

/// A metric: name and description of a column.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Metric {
    /// The name, in lower case with underscores, ending in its unit: `ms`, `bytes`, `count`, or
    /// `ratio` for a share or a quotient.
    pub name: &'static str,
    /// A description of the metric.
    pub summary: &'static str,
    /// Whether values may be censored (durations that did not end within the run); a second column
    /// then marks them.
    pub may_be_censored: bool,
}

/// The value of a metric in one run.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
pub enum Measure {
    /// Not applicable.
    #[default]
    None,
    /// The value, in the unit that the metric's name ends in.
    Value(f64),
    /// A censored duration: a lower bound, in the same unit.
    Censored(f64),
}

impl Measure {
    /// The measurement of a run that was cut short: a duration may have become longer, unless it is that
    /// until something happened for the first time.
    pub(crate) fn cut(self, metric: &Metric) -> Self {
        let is_final = metric.name.starts_with("first_") || metric.name == "failover_ms";
        match self {
            Self::Value(value) if metric.may_be_censored && !is_final => Self::Censored(value),
            other => other,
        }
    }
}

/// A curve that each run contributes points to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Curve {
    /// The name in tables.
    pub name: &'static str,
    /// A description of the curve.
    pub summary: &'static str,
    /// Name of the x axis, ending in its unit, such as `time_ms`.
    pub x: &'static str,
    /// Name of the y axis, ending in its unit, such as `informed_ratio`.
    pub y: &'static str,
}

/// One point of a curve.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct CurvePoint {
    /// The name of the curve.
    pub curve: &'static str,
    /// The node that the point belongs to, if any.
    pub node: Option<NodeId>,
    /// The x value, in the unit of the curve's `x`.
    pub x: f64,
    /// The y value, in the unit of the curve's `y`; the mean of several measurements.
    pub y: f64,
    /// Number of measurements, at least 1.
    pub weight: u64,
}

/// The metrics and curve points of one run.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Reading {
    /// The measurements, in the order of the problem's list.
    pub measures: Vec<Measure>,
    /// The points of the curves, each curve's in order of `x`.
    pub points: Vec<CurvePoint>,
}

/// Network traffic of a run.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Traffic {
    /// Bytes sent over the network, including lost messages.
    pub bytes: u64,
    /// Bytes received that were redundant, as far as the protocol reports them; duplicates made by
    /// the network are included.
    pub redundant: u64,
}

/// Computes the metrics of one run.
pub trait Gauge<Q, I>: Send {
    /// Reads the next entry of the history.
    fn observe(&mut self, entry: &Entry<Q, I>);

    /// Hears, before the first entry, that the run has a fault schedule. Without one, a gauge need not remember
    /// what only a crash would make it look up.
    fn expect_faults(&mut self) {}

    /// Receives the network traffic of the run, before `conclude`.
    fn record_traffic(&mut self, _traffic: Traffic) {}

    /// Receives what the kernel counted, before `conclude`.
    fn record_totals(&mut self, _totals: &Totals) {}

    /// Hears that a node's agent thinks about a round, under a protocol that
    /// [calls its model in each](crate::protocol::Traits::thinks_each_round).
    fn record_round(&mut self, _node: NodeId, _round: u64) {}

    /// Returns the node that the others depend on, if the gauge wants to [hear](Self::record_reach) who reaches it.
    fn watched_node(&self) -> Option<NodeId> {
        None
    }

    /// Hears, when a fault begins or ends, which nodes are up and not paused, and which of them can work with the
    /// watched node.
    fn record_reach(&mut self, _at: Time, _running: &NodeSet, _connected: &NodeSet) {}

    /// Returns the record of service, if the service is a state such as a held lock. It then stands in for that of the
    /// requests.
    fn service(&self, _end: Time) -> Option<ServiceRecord> {
        None
    }

    /// Hears, before the first entry, that the run may be drawn. Other runs need not remember their reads.
    fn keep_reads(&mut self) {}

    /// Returns the [reads](ServiceRecord::reads) that it has kept.
    fn take_reads(&mut self) -> Vec<(Time, bool)> {
        Vec::new()
    }

    /// Returns the tokens that the agents' model calls used, which are added to those of messages.
    fn tokens(&self) -> Option<u64> {
        None
    }

    /// Returns whether its times have ended for these nodes. Until then the run goes on, even if no guarantee is open.
    fn is_complete(&self, _core: &NodeSet) -> bool {
        true
    }

    /// Returns the metrics at the end of the run.
    fn conclude(&mut self, end: &End) -> Reading;
}

/// What the kernel knows of the measured part of a run.
#[derive(Clone, Copy, PartialEq, Debug)]
#[non_exhaustive]
pub struct Totals {
    /// Messages sent over the network, per node of the cluster.
    pub messages_per_node: f64,
    /// When clients began.
    pub start: Time,
}
