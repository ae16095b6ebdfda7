//! What is known of Serf, which builds on memberlist.

use super::System;
use super::difference::{Difference, minor};
use super::memberlist::{FLAGS, TRIALS};

pub(super) const SYSTEM: System = System {
    name: "serf",
    title: "Serf",
    versions: "hashicorp/serf 0.10, a library without clients",
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "gossip_fanout in_step seeds targets",
    not_applicable: "synchrony",
    trials: Some(TRIALS),
    old_values: "local_health = 8\nincarnation = \"persisted\"",
    ..System::PLAIN
};

const DIFFERENCES: &[Difference] = &[
    minor("reconnects to a random failed member every 30 s, for 24 h"),
    minor("sends a second ping over TCP"),
    minor("also gossips to members that were declared dead in the last 30 s"),
    minor("learns of the other members by joining"),
];
