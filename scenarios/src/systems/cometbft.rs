//! What is known of CometBFT.

use serde_json::json;
use sim_core::fault::{Exit, FaultKind as Kind};
use sim_core::time::Duration;

use super::System;
use super::case::CUTS;
use super::case::Circumstance::{Awaited, Both, Ends, Of, Own, Restarts, Unset};
use super::difference::Bound::{Computed, Unknown};
use super::difference::Figure::{Latency, Recovery};
use super::difference::{Difference, differs, minor};
use super::flag::Form::{Count, Switch, Time};
use super::flag::{Flag, REMOVE, flag, missing};
use super::trials::{Trials, is_loss};

pub(super) const SYSTEM: System = System {
    name: "cometbft",
    title: "CometBFT",
    versions: "CometBFT 0.38, with clients of its RPC",
    flags: FLAGS,
    differences: DIFFERENCES,
    client: "broadcast_tx_commit at one validator",
    // `timeout_broadcast_tx_commit`.
    client_timeout: Some(Duration::from_secs(10)),
    checked: "timeout_propose",
    not_applicable: "voting_power timeout_factor growth_after growth_steps",
    trials: Some(Trials {
        words: "CometBFT 0.38.19 on one machine, without fsync: 4 and 7 validators; crash, kill, pause, partition",
        nodes: &[4, 7],
        covers: |fault| is_loss(fault) || [Kind::Pause, Kind::Partition].contains(&fault.kind()),
    }),
    ..System::PLAIN
};

const DIFFERENCES: &[Difference] = &[
// Only a scenario that an earlier release has resolved lacks them.
differs("gossip and block sync", Unset("flush_throttle"), "makes empty blocks, waits at each hop, and returns through block sync; like = \"cometbft\" models that").worse(&[(Latency, Unknown), (Recovery, Unknown)]),
differs("relayed votes", Of(&[Kind::OneWay]), "passes the proposals and votes of others on, around a link that is cut").better(&[(Latency, Unknown), (Recovery, Unknown)]),
differs("retransmissions", Own(|runs| !runs.simulation.setup().network.loss.is_never()), "has TCP repeat a lost message; here it waits for a timeout").better(&[(Latency, Unknown), (Recovery, Unknown)]),
// `filterPeer`.
differs("connections to a rebooted machine", Both(&Awaited(&Restarts), &Awaited(&Ends(Exit::Silent))), "rejects a peer until TCP's next retransmission has reset its old connection").worse(&[(Recovery, Computed(|runs, it| it + runs.longest_fault().min(120_000.0)))]),
// `defaultPongTimeout`. The routine that would notice it is blocked while its socket is full.
differs("the timeout of pings", Both(&Awaited(&CUTS), &Own(|runs| runs.longest_fault() > 45_000.0)), "dials again under a light load once a ping has had no answer for 45 s").better(&[(Recovery, Computed(|runs, _| runs.longest_fault()))]),
minor("also takes time to execute a block, and flushes at once when 64 KiB are waiting"),
minor("flushes after 10 ms in versions 0.39, 0.40 and 1.0; flush_throttle_timeout=10ms models that"),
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
    flag("flush_throttle_timeout", Time, "100ms", "flush_throttle"),
    flag("peer_gossip_sleep_duration", Time, "100ms", "gossip_sleep"),
    flag("create_empty_blocks", Switch, "true", "empty_blocks").by(|it, _| {
        Ok(json!({ "empty_blocks": if it == true { "always" } else { "after-change" } }))
    }),
    flag("timeout_broadcast_tx_commit", Time, "", "workload.timeout"),
    missing("create_empty_blocks_interval skip_timeout_commit", REMOVE),
];
