//! The keys that a fault has when it is a word on the command line.

use serde_json::{Map, Value as Json, json};
use sim_core::fault::FaultKind as Kind;

/// Whether a default value needs a leader.
pub(super) fn names_leader(value: &Json) -> bool {
    value == "leader"
}

/// Replaces the leader in default keys: delay and loss affect all links, and any other fault a random node.
pub(super) fn without_leader(kind: Kind, keys: &mut Map<String, Json>) {
    if matches!(kind, Kind::Delay | Kind::Loss) {
        keys.retain(|_, value| !names_leader(value));
    }
    for value in keys.values_mut() {
        if names_leader(value) {
            *value = json!("random");
        } else if value == "followers" {
            *value = json!("all");
        }
    }
}

/// The default keys of a kind. Crashes and partitions have no end: one that nobody asked for would turn a
/// failure into a pass.
pub(super) fn defaults(kind: Kind) -> Json {
    match kind {
        Kind::Partition => json!({ "target": "minority" }),
        Kind::OneWay => json!({ "from": "leader", "to": "followers" }),
        Kind::Heal => json!({}),
        Kind::Loss => json!({ "probability": "10%", "from": "leader", "for": "3s" }),
        Kind::BurstLoss => json!({ "share": "10%", "mean": "200ms", "for": "5s" }),
        Kind::Delay => json!({ "add": "20ms..80ms", "to": "leader", "for": "3s" }),
        Kind::SlowLink => json!({ "factor": 10, "from": "random", "for": "3s" }),
        Kind::Duplicate => json!({ "probability": "20%", "copies": 2, "for": "3s" }),
        Kind::Reorder => json!({ "probability": "20%", "by": "50ms", "for": "3s" }),
        Kind::Garble => json!({ "probability": "5%", "for": "3s" }),
        Kind::Bandwidth => json!({ "bytes_per_second": 200, "queue": 400, "for": "3s" }),
        Kind::Clog => json!({ "from": "leader", "for": "500ms" }),
        Kind::SwizzleClog => json!({ "target": "half", "for": "2s" }),
        Kind::Crash => json!({ "target": "leader" }),
        Kind::Wipe | Kind::DiskFail => json!({ "target": "random", "for": "1s" }),
        Kind::Rollback => json!({ "target": "random", "records": 3, "for": "1s" }),
        Kind::Restart => json!({ "target": "all" }),
        Kind::Pause => json!({ "target": "leader", "for": "800ms" }),
        Kind::SlowNode => json!({ "target": "random", "work": "5ms", "for": "3s" }),
        Kind::Churn => json!({ "target": "all", "up": "2s..9s", "down": "100ms..1s", "for": "9s" }),
        Kind::Deploy => json!({ "down": "2s", "pause": "5s" }),
        Kind::ClockStep => json!({ "target": "random", "by": "-3s" }),
        Kind::ClockJump => json!({ "target": "all", "by": "+2s" }),
        Kind::ClockDrift => json!({ "target": "random", "ppm": 200000, "for": "5s" }),
        Kind::ClockStrobe => {
            json!({ "target": "random", "by": "200ms", "period": "10ms", "for": "5s" })
        }
        Kind::ClockWave => {
            json!({ "target": "random", "by": "200ms", "period": "2s", "for": "5s" })
        }
        Kind::DiskStall => json!({ "target": "leader", "for": "1s" }),
        Kind::DiskSlow => json!({ "target": "random", "factor": 20, "for": "5s" }),
        Kind::DiskFull => json!({ "target": "random", "for": "3s" }),
        Kind::DiskLie => json!({ "target": "random", "for": "5s" }),
        Kind::DiskCorrupt => json!({ "target": "random", "records": 1 }),
        Kind::Corrupt => json!({ "target": "n0" }),
        Kind::Surge => json!({ "factor": 5, "for": "2s" }),
        Kind::RequestTwice => json!({ "probability": "20%", "for": "5s" }),
        Kind::ClientCrash => json!({ "clients": 2 }),
        Kind::Incident => json!({ "incident": "overload" }),
        Kind::Operate => json!({ "target": "random" }),
        Kind::Remove => json!({ "target": "n2" }),
        Kind::Add => json!({ "target": "n3" }),
    }
}
