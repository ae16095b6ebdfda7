//! What is known of CometBFT.

use super::System;
use super::case::CUTS;
use super::case::Case::{Always, Awaited, Both, Own};
use super::difference::Bound::{By, Computed};
use super::difference::Figure::{Latency, Recovery};
use super::difference::{Difference, differs, minor, starts_slowly};
use super::flag::Form::{Count, Time};
use super::flag::{Flag, REMOVE, flag, missing};
use super::trials::Trials;

pub(super) const SYSTEM: System = System {
    name: "cometbft",
    title: "CometBFT",
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "submit timeout_propose start_up dial_timeout",
    trials: Some(Trials::disagreeing(
        "CometBFT 0.38.19 on one machine, where 5 of 30 figures agreed",
    )),
    ..System::PLAIN
};

const DIFFERENCES: &[Difference] = &[
differs("empty blocks", Always, "also makes empty blocks, so even a lone request waits half of timeout_commit on average").worse(&[(Latency, Computed(|runs, it| it + runs.millis("commit_pause")))]),
// `flush_throttle_timeout` and `peer_gossip_sleep_duration`.
differs("the delays of gossip", Always, "waits about 100 ms at each hop, which added up to 1.2 s to a request and 1.6 s to a recovery").worse(&[(Latency, By(1_200.0)), (Recovery, By(1_600.0))]),
// `defaultPongTimeout`. The routine that would notice it is blocked while its socket is full.
differs("the timeout of pings", Both(&Awaited(&CUTS), &Own(|runs| runs.longest_fault() > 45_000.0)), "dials again under a light load once a ping has had no answer for 45 s").better(&[(Recovery, Computed(|runs, _| runs.longest_fault()))]),
starts_slowly("took up to 10 s to dial its peers and leave block sync").worse(&[(Recovery, By(10_000.0))]),
minor("weighs votes, and gossips a transaction from one node to the others"),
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
