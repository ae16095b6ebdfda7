//! What is known of Riak.

use serde_json::{Value as Json, json};

use super::System;
use super::case::Circumstance;
use super::case::Circumstance::{PowerFailure, SeveralLost};
use super::difference::Bound::{To, Unknown};
use super::difference::Figure::{Outage, Recovery};
use super::difference::{Difference, KEEPS_CONNECTIONS, STARTS_SLOWLY, differs, minor};
use super::flag::Form::{Count, Level, Millis, Switch, Time};
use super::flag::{Flag, NO_SYNC, REMOVE, flag, missing};
use super::rules::{Followers, level};

pub(super) const SYSTEM: System = System {
    name: "riak",
    title: "Riak",
    versions: "Riak 2, with a client that tries the nodes in turn",
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "hint_batch hint_ttl hints retransmit start_up peer_timeout dial_timeout",
    not_applicable: "claim each_region num_tokens driver request_timeout write_timeout read_timeout phi_threshold",
    followers,
    // Bitcask never syncs. Every 5 s, Linux writes the pages that have been dirty for 30 s (mm/page-writeback.c).
    unsynced_millis: Some(35_000.0),
    ..System::PLAIN
};

const DIFFERENCES: &[Difference] = &[
    // bitcask.schema.
    differs(
        "unsynced writes",
        PowerFailure,
        "does not sync (Bitcask), so a power failure can lose acknowledged writes",
    ),
    // riak_core_node_watcher.erl, and Erlang's `net_ticktime`.
    differs(
        "the detection of silent nodes",
        Circumstance::SilentQuorum,
        "notices a silent node after 45 to 75 s; until then, keys without a quorum fail",
    )
    .worse(&[(Outage, To(75_000.0))]),
    // riak_core_apl.erl: `find_fallbacks`.
    differs(
        "shared fallbacks",
        SeveralLost,
        "lets one node stand in for several, so a single node can serve all keys",
    )
    .better(&[(Recovery, Unknown)]),
    STARTS_SLOWLY,
    KEEPS_CONNECTIONS,
    minor(
        "compares one pair of partitions in an exchange of anti-entropy; here it is all keys of two nodes",
    ),
    minor("keeps siblings only in typed buckets, of which this is one"),
];

const FLAGS: &[Flag] = &[
    flag("n_val", Count, "3", "copies"),
    flag("r", Level, "quorum", "read_quorum")
        .by(|it, all| Ok(json!({ "read_quorum": level(it, &all.get("n_val")) }))),
    flag("w", Level, "quorum", "write_quorum")
        .by(|it, all| Ok(json!({ "write_quorum": level(it, &all.get("n_val")) }))),
    flag("allow_mult", Switch, "true", "versions").by(|it, _| {
        Ok(json!({ "versions": if it == true { "vector" } else { "coordinator-clock" } }))
    }),
    flag("last_write_wins", Switch, "false", "versions").by(|it, _| {
        Ok(if it == true { json!({ "versions": "coordinator-clock" }) } else { json!({}) })
    }),
    flag("anti_entropy.trigger_interval", Time, "15s", "anti_entropy"),
    flag("vnode_inactivity_timeout", Millis, "60000", "hint_replay"),
    missing("pr pw", "sloppy=false stands for pr=r and pw=w"),
    missing("bitcask.sync.strategy", NO_SYNC),
    missing("dw notfound_ok net_ticktime", REMOVE),
];

/// `r` and `w` default to `quorum`.
fn followers(written: &Json, all: &mut Followers<'_>) {
    let Some(copies) = written["copies"].as_u64() else { return };
    for key in ["read_quorum", "write_quorum"] {
        all.follow(key, json!(copies / 2 + 1), "a majority of `copies`, as in Riak");
    }
}
