//! What is known of Serf, which builds on memberlist.

use super::System;
use super::difference::{Difference, minor};

pub(super) const SYSTEM: System = System {
    name: "serf",
    title: "Serf",
    versions: "hashicorp/serf 0.10, a library without clients",
    differences: DIFFERENCES,
    ..super::memberlist::SYSTEM
};

const DIFFERENCES: &[Difference] = &[
    minor("reconnects to a random failed member every 30 s, for 24 h"),
    minor("sends a second ping over TCP"),
    minor("also gossips to members that were declared dead in the last 30 s"),
    minor("learns of the other members by joining"),
];
