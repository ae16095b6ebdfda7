//! What is known of CometBFT.

use super::System;
use super::case::Case;
use super::case::Case::{Always, Minor};
use super::flag::Form::{Count, Time};
use super::flag::{Flag, REMOVE, flag, missing};

pub(super) const SYSTEM: System = System {
    name: "cometbft",
    title: "CometBFT",
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "submit timeout_propose",
    ..System::PLAIN
};

const DIFFERENCES: &[(Case, &str)] = &[
    (
        Always,
        "also makes empty blocks, so even a lone request waits half of timeout_commit on average",
    ),
    (Minor, "weighs votes, and gossips a transaction from one node to the others"),
];

const FLAGS: &[Flag] = &[
    flag("timeout_propose", Time, "3s", "view_change_timeout"),
    flag("timeout_prevote", Time, "1s", "timeout_prevote"),
    flag("timeout_precommit", Time, "1s", "timeout_precommit"),
    flag(
        "timeout_propose_delta timeout_prevote_delta timeout_precommit_delta",
        Time,
        "500ms",
        "timeout_growth",
    ),
    flag("timeout_commit", Time, "1s", "commit_pause"),
    flag("mempool.size", Count, "5000", "batch"),
    missing("block.max_bytes", "batch limits the transactions of a block"),
    missing("create_empty_blocks skip_timeout_commit", REMOVE),
];
