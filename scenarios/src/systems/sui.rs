//! What is known of Sui.

use sim_core::fault::FaultKind as Kind;

use super::System;
use super::case::Circumstance::{Always, Of};
use super::difference::Bound::{By, Unknown};
use super::difference::Figure::Latency;
use super::difference::{Difference, differs, minor};
use super::flag::Form::{Count, Time};
use super::flag::{Flag, REMOVE, flag, missing};

pub(super) const SYSTEM: System = System {
    name: "sui",
    title: "Sui",
    versions: "the consensus of Sui as of 2026, with clients at its validators",
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "fetch_after submit timeout_factor growth_after growth_steps",
    ..System::PLAIN
};

const DIFFERENCES: &[Difference] = &[
    differs("the least time of a round", Always, "takes at least 50 ms for a round")
        .worse(&[(Latency, By(4.0 * 50.0))]),
    differs(
        "the replacement of slow leaders",
        Of(&[Kind::Crash, Kind::Partition, Kind::Corrupt]),
        "replaces slow leaders every 300 commits, and does not double its leader timeout",
    )
    .better(&[(Latency, Unknown)]),
    minor("weighs votes by stake, and has rules of its own for submitting and for fetching blocks"),
];

const FLAGS: &[Flag] = &[
    flag("leader_timeout", Time, "200ms", "view_change_timeout"),
    flag("mysticeti_num_leaders_per_round", Count, "1", "leaders"),
    flag("consensus_max_num_transactions_in_block", Count, "512", "batch"),
    missing("min_round_delay consensus_bad_nodes_stake_threshold", REMOVE),
];
