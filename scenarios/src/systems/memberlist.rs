//! What is known of memberlist.

use serde_json::json;

use super::System;
use super::case::CUTS;
use super::difference::Bound::Unknown;
use super::difference::Figure::Metric;
use super::difference::{Difference, differs, minor};
use super::flag::Form::{Count, Time};
use super::flag::{Flag, REMOVE, count, flag, missing};
use super::trials::{Trials, is_loss};

pub(super) const SYSTEM: System = System {
    name: "memberlist",
    title: "memberlist",
    versions: "hashicorp/memberlist 0.5.3, a library without clients",
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "gossip_fanout in_step seeds targets",
    not_applicable: "synchrony",
    trials: Some(TRIALS),
    ..System::PLAIN
};

const TRIALS: Trials = Trials {
    words: "Serf 0.9.4 on one machine: 5 and 16 nodes; kill",
    nodes: &[5, 16],
    covers: is_loss,
};

const DIFFERENCES: &[Difference] = &[
// state.go: `pushPull`.
differs("forgotten members", CUTS, "stops contacting a member 30 s after declaring it dead: such sides stay apart until a Join").worse(&[(Metric("views_unequal_ms"), Unknown), (Metric("divergence_area_ms"), Unknown)]),
minor("sends a second ping over TCP"),
minor("also gossips to members that were declared dead in the last 30 s"),
minor("learns of the other members by joining"),
];

const FLAGS: &[Flag] = &[
    flag("ProbeInterval probe_interval", Time, "1s", "period"),
    flag("ProbeTimeout probe_timeout", Time, "500ms", "probe_timeout"),
    flag("IndirectChecks", Count, "3", "proxies"),
    flag("RetransmitMult retransmit_mult", Count, "4", "retransmit"),
    // Where no confirmation is expected, the timeout starts at its minimum.
    flag("SuspicionMult suspicion_mult", Count, "4", "suspicion, confirmations, suspicion_factor")
        .by(|it, _| match count(it) {
            ..=2 => Ok(json!({ "suspicion": it, "suspicion_factor": 1 })),
            factor => Ok(json!({ "suspicion": it, "confirmations": factor - 2 })),
        }),
    flag("SuspicionMaxTimeoutMult", Count, "6", "suspicion_factor"),
    flag("AwarenessMaxMultiplier", Count, "8", "local_health")
        .by(|it, _| Ok(json!({ "local_health": count(it).saturating_sub(1) }))),
    flag("GossipInterval gossip_interval", Time, "200ms", "gossip_interval"),
    flag("GossipNodes gossip_nodes", Count, "3", "gossip_fanout"),
    flag("PushPullInterval ReconnectInterval", Time, "30s", "protocol.sync"),
    flag("UDPBufferSize", Count, "1400", "piggyback"),
    missing("GossipToTheDeadTime DisableTcpPings ReconnectTimeout", REMOVE),
];
