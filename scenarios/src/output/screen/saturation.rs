//! The table of a sweep's curves, and the sentence on what limits throughput.

use sim_core::time::Duration;

use super::{Block, Screen};
use crate::base::key;
use crate::base::lists::{distinct, grouped};
use crate::base::numbers::{short, spoken};
use crate::findings::saturation::{Curve, Limit, Resource, expiring_timeout, limit};
use crate::findings::sweep::Findings;
use crate::load::identity::identity;
use crate::load::own_keys::schemas;
use crate::load::point::Point;

fn words(limit: Limit) -> String {
    let resource = match limit.resource {
        Resource::LeaderNetwork => "the leader's network",
        Resource::ReplicaNetwork => "a replica's network",
        Resource::LeaderCpu => "the leader's CPU",
        Resource::ReplicaCpu => "a replica's CPU",
        Resource::Client => "a client",
        Resource::Batch => "full batches",
        Resource::Disk => "the disk",
    };
    let remedy = if limit.resource == Resource::Batch { "; raise batch" } else { "" };
    format!("{resource} ({:.0} %{remedy})", limit.utilisation * 100.0)
}

/// A limit in words, with the timeout that keeps replacing the leader.
pub(crate) fn with_timeout(limit: Limit, timeout: Option<&str>) -> String {
    match timeout {
        Some(timeout) => format!("{} and leader changes (raise {timeout})", words(limit)),
        None => words(limit),
    }
}

/// Names the first point at which each protocol meets each limit, and counts the others.
pub(super) fn sentence(findings: &Findings<'_>) -> Option<String> {
    let points = findings.plan.points;
    let mut limited = Vec::new();
    for (index, (point, aggregate)) in points.iter().zip(findings.aggregates).enumerate() {
        let Some(limit) = limit(point, aggregate) else { continue };
        limited.push(((index, limit), (limit.resource, identity(point))));
    }
    let mut clauses = Vec::new();
    for (members, _) in grouped(limited) {
        let ((first, limit), more) = (members[0], members.len() - 1);
        let timeout = expiring_timeout(&points[first], &findings.aggregates[first]);
        let mut clause = with_timeout(limit, timeout.as_deref());
        clause.extend((points.len() > 1).then(|| format!(" with {}", findings.labels.get(first))));
        clause.extend((more > 0).then(|| format!(" and {more} more")));
        clauses.push(clause);
    }
    (!clauses.is_empty()).then(|| format!("Throughput is limited by {}.", clauses.join("; by ")))
}

/// The peak of a curve in words.
pub(crate) fn peak(curve: &Curve) -> String {
    let bound = if curve.is_lower_bound { "over " } else { "" };
    curve.peak_per_s.map_or("unknown".to_owned(), |peak| format!("{bound}{}/s", short(peak)))
}

/// Adds a row for each curve, and how they were measured.
pub(crate) fn add(curves: &[Curve], points: &[Point], screen: &mut Screen) {
    let mut rows =
        vec![["", "peak", "latency at low load", "limited by"].map(str::to_owned).to_vec()];
    for curve in curves {
        let limit = match &curve.limiting_timeout {
            Some(_) => Some("a timeout".to_owned()),
            None if curve.is_lower_bound => Some("the length of a run".to_owned()),
            None => curve.limit.map(words).or(curve.busiest.map(|_| "no resource".to_owned())),
        };
        let cells = [Some(peak(curve)), curve.low_load_latency_ms.map(spoken), limit];
        let cells = cells.map(|cell| cell.unwrap_or_else(|| "unknown".to_owned()));
        rows.push([curve.label.clone()].into_iter().chain(cells).collect());
    }
    screen.add(Block::Table { rows, kept: 4 });
    screen.gap();
    let mut sentences = Vec::new();
    for curve in curves {
        let label = if curve.label.is_empty() { "this curve" } else { &curve.label };
        if let Some(timeout) = &curve.limiting_timeout {
            let length = if timeout.is_too_long { "long" } else { "short" };
            sentences.push(format!("{} is too {length} for {label}.", timeout.setting));
        } else if curve.is_too_short {
            sentences.push(format!(
                "Higher loads of {label} do not settle before the load ends: remove workload.until and duration."
            ));
        } else if curve.is_lower_bound {
            sentences.push(format!(
                "Higher loads of {label} need too many operations to settle: raise client_batch."
            ));
        } else if let Some(busiest) = curve.busiest.filter(|_| curve.limit.is_none()) {
            sentences.push(format!(
                "Nothing is saturated at the peak of {label}; busiest is {}.",
                words(busiest)
            ));
        }
    }
    sentences.extend(distinct(points.iter().flat_map(model)));
    for sentence in sentences {
        screen.say(" ", &sentence);
    }
}

/// The parts of the model that decide a peak and that the set-up does not name.
fn model(point: &Point) -> Vec<String> {
    let (cost, mut sentences) = (&point.simulation.setup().cost, Vec::new());
    if point.derived.assumed.iter().any(|it| it.path == key::RECEIVE.path) {
        sentences.push(format!(
            "Receiving a message takes {} of CPU (message_cost).",
            spoken(cost.receive.as_millis_f64())
        ));
    }
    if cost.bytes_per_second.is_none() {
        let is_free = [key::SEND_COST, key::KILOBYTE_COST]
            .into_iter()
            .all(|key| point.get(key).is_none_or(Duration::is_zero));
        sentences.push(if is_free {
            "Sending costs nothing, which flatters large clusters (uplink, send_cost).".to_owned()
        } else {
            "Bandwidth is unlimited (uplink).".to_owned()
        });
    }
    if point.get(key::TCP) == Some(true) {
        sentences.push("A connection carries one window in a round trip (tcp_window, tcp_slow_start_after_idle).".to_owned());
    }
    if point.simulation.contract().safety.byzantine > 0 {
        let [sign, verify] = [cost.sign, cost.verify].map(|it| spoken(it.as_millis_f64()));
        sentences.push(format!(
            "Signing takes {sign} (cost.sign), and verifying {verify} (cost.verify)."
        ));
    }
    let mut own = Vec::from_iter(point.simulation.facts().signing);
    if schemas(point.entry).contains_key("submit") {
        let mempool = point.get(key::MEMPOOL).unwrap_or_default();
        own.push(if mempool == "shared" {
            "clients submit to one replica, which spreads their requests"
        } else if mempool == "digests" {
            "clients submit to all replicas, and proposals carry digests"
        } else if point.get(key::SUBMIT).is_some_and(|it| it == "one") {
            "clients submit to one replica"
        } else {
            "clients submit to all replicas"
        });
    }
    if !own.is_empty() {
        sentences.push(format!("{}: {}.", identity(point), own.join("; ")));
    }
    sentences
}
