//! What is known of etcd.

use serde_json::{Value as Json, json};
use sim_core::fault::{Exit, Fault, FaultKind as Kind};
use sim_core::time::Duration;

use super::case::Circumstance::Of;
use super::case::SLOW_DISKS;
use super::difference::Bound::{Computed, Unknown, WholeFault};
use super::difference::Figure::Recovery;
use super::difference::{Difference, differs, minor, with_further_fault};
use super::flag::Form::{Count, Millis, Switch, Time};
use super::flag::{Flag, Given, NO_SYNC, REMOVE, flag, missing, time};
use super::rules::{Breaches, Followers, Meaning, election, part, shortest};
use super::trials::{Trials, is_loss};
use super::{OF_RAFT_USERS, System};

pub(super) const SYSTEM: System = System {
    name: "etcd",
    title: "etcd",
    versions: "etcd 3.5 and 3.6, with a client that tries the members in turn",
    forwards: true,
    client: "etcdctl",
    // `defaultCommandTimeOut` in etcdctl/ctlv3/ctl.go.
    client_timeout: Some(Duration::from_secs(5)),
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "batch batch_delay leader_lease max_entries_per_append member_changes members transfer_on_stop",
    not_applicable: OF_RAFT_USERS,
    trials: Some(TRIALS),
    followers,
    bounds: Some(bounds),
    ..System::PLAIN
};

const TRIALS: Trials = Trials {
    words: "etcd 3.5.16 on one machine, without fsync: 3 and 5 nodes; kill, freeze, stop, rolling restart",
    nodes: &[3, 5],
    covers: |fault| {
        is_loss(fault)
            || fault.exit() == Exit::Stop
            || matches!(fault, Fault::Pause { .. } | Fault::Deploy { .. })
    },
};

const DIFFERENCES: &[Difference] = &[
    // etcdserver/server.go: `mayRemoveMember` and `mayAddMember`.
    differs(
        "the check of member changes",
        Of(&[Kind::Remove]),
        "refuses a removal that would leave no connected quorum",
    )
    .better(&[(Recovery, Unknown)]),
    differs(
        "the check of member changes",
        Of(&[Kind::Add]),
        "refuses to add a voter while another is down; catch_up=true adds a learner first",
    )
    .better(&[(Recovery, Unknown)]),
    differs(
        "the refusal to start empty",
        Of(&[Kind::Wipe]),
        "refuses to start a member without its data: it must be removed and added again",
    )
    .worse(&[(Recovery, Computed(with_further_fault))]),
    differs(
        "ticks missed during a sync",
        SLOW_DISKS,
        "misses ticks at a follower while that syncs",
    )
    .worse(&[(Recovery, WholeFault)]),
    differs(
        "further segments past a cut in one direction",
        Of(&[Kind::OneWay]),
        "took up to 2.3 s to replace a leader that heard nobody",
    )
    .worse(&[(Recovery, Computed(|runs, it| it + runs.millis("election_timeout")))]),
    minor(
        "ends a request after 5 s plus two election timeouts; timeout=7s gives a client that waits for that",
    ),
    minor("takes some time to begin its shutdown"),
    minor("limits an append to 1 MiB, and not to a number of entries"),
];

const FLAGS: &[Flag] = &[
    flag("election-timeout", Millis, "1000", "election_timeout")
        .by(|it, all| validated(all, election(time(it)))),
    flag("heartbeat-interval", Millis, "100", "heartbeat")
        .by(|it, all| validated(all, json!({ "heartbeat": it }))),
    flag("pre-vote", Switch, "true", "pre_vote"),
    flag("snapshot-count", Count, "10000", "snapshot_after"),
    flag("snapshot-catchup-entries", Count, "5000", "trailing_entries"),
    flag("learner", Switch, "false", "catch_up"),
    flag("command-timeout", Time, "5s", "workload.timeout"),
    missing("unsafe-no-fsync", NO_SYNC),
    missing(
        "consistency",
        "`raft-kv like=etcd` reads linearizably; max_staleness lets followers answer",
    ),
    missing("strict-reconfig-check", REMOVE),
];

/// `Validate` in server/embed/config.go.
fn validated(given: &Given, settings: Json) -> Meaning {
    let [election, heartbeat] = ["election-timeout", "heartbeat-interval"]
        .map(|name| time(&given.get(name)).as_nanos() / 1_000_000);
    if election > 50_000 && settings.get("election_timeout").is_some() {
        return Err("etcd takes at most 50000 ms".to_owned());
    }
    if heartbeat == 0 || heartbeat > election / 5 {
        return Err(format!(
            "etcd takes a heartbeat interval from 1 ms to a fifth of the election timeout, and these are \
             {heartbeat} and {election} ms"
        ));
    }
    Ok(settings)
}

fn followers(written: &Json, all: &mut Followers<'_>) {
    // `PeerDialTimeout` in server/config/config.go.
    if let Some(timeout) = shortest(&written["election_timeout"]) {
        let dial = timeout.saturating_add(Duration::from_secs(1));
        all.follow("dial_timeout", json!(dial), "from `election_timeout`, as in etcd");
    }
    if written["transfer"] == true {
        all.follow("transfer_on_removal", json!(true), "from `transfer`");
    }
}

/// `Validate` in server/embed/config.go.
fn bounds(protocol: &Json, all: &mut Breaches) {
    let Some(timeout) = shortest(&protocol["election_timeout"]) else { return };
    let Some(heartbeat) = shortest(&protocol["heartbeat"]) else { return };
    let holds = timeout <= Duration::from_secs(50);
    all.require(holds, "election_timeout", "etcd takes at most 50 s".to_owned());
    let most = part(timeout, 5);
    let bound = format!("etcd takes at most a fifth of the election timeout, {most}");
    all.require(heartbeat <= most, "heartbeat", bound);
}
