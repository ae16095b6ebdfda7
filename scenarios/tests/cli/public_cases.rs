//! Mechanisms of real systems that their users have met, each with its public report.

use crate::driver::Desk;

fn says(words: &str, code: i32, part: &str) {
    let desk = Desk::new(&format!("public-{:x}", sim_core::digest::Digest::of(&words)));
    desk.says(&format!("{words} --no-figures"), code, part);
}

/// patroni#2151.
#[test]
fn patroni_promotes_no_replica_that_is_too_far_behind() {
    let review = "review patroni layouts=east:3 failures=node rto<60s seeds=1";
    says(&format!("{review} lag=784MB"), 12, "to change that, set maximum_lag_on_failover");
    says("patroni crash=leader rto<90s rpo<1h seeds=1 lag=2s", 20, "lag_bytes=");
    says("patroni crash=leader rto<90s rpo<1h seeds=1 lag=2s lag_bytes=200kB", 0, "Limit met");
    says("patroni crash=leader rpo<1s seeds=1 lag=200kB", 20, "the age of the lag");
}

/// patroni#1720 and #2340.
#[test]
fn patroni_keeps_its_lock_while_postgresql_recovers() {
    let words =
        "patroni kill=leader for=1s start_up=70s rate=1/s voters=apart rto<60s rpo<1h seeds=1";
    says(words, 12, "replays its log for 69.1 s");
    says(&format!("{words} primary_start_timeout=20"), 0, "Limit met");
    says(&words.replace("for=1s", "for=40s"), 0, "Limit met");
}

/// etcd#12959: about a minute without a leader.
#[test]
#[ignore = "long: the slow path is rare"]
fn a_stale_candidate_can_block_elections_without_pre_vote() {
    let words = "etcd nodes=3 heartbeat-interval=3000 election-timeout=15000 partition=follower for=90s rate=1/s seeds=200 rto<45s";
    says(&format!("{words} pre-vote=false"), 12, "FAIL");
    says(words, 0, "Limit met");
}

/// etcd#8129.
#[test]
fn a_member_that_cannot_reach_its_leader_serves_nobody() {
    let words = "etcd nodes=3 cut=leader:follower for=10s outage<5s rate=20/s seeds=1";
    says(&format!("{words} clients_at=node"), 12, "each client stays with its member");
    says(words, 0, "Limit met");
}

/// consul#5947.
#[test]
fn servers_that_leave_shrink_the_quorum() {
    let words =
        "consul nodes=5 stop=n4 at=10s stop=n3 at=20s stop=n2 at=30s rate=2/s rto<20s seeds=1";
    says(&format!("{words} leave_on_terminate=true"), 0, "No outage");
    says(words, 11, "never recovers");
    says(&format!("{words} stop=leader at=40s leave_on_terminate=true"), 0, "Limit met");

    // One that returns is a voter again: without n0, n2 has a quorum only with it.
    let words = "consul nodes=3 leave_on_terminate=true stop=n1 at=10s for=10s crash=n0 at=40s start_up=1s rate=2/s seeds=1";
    says(words, 0, "PASS");
}

#[test]
fn presets_take_the_values_of_their_systems() {
    let stakes = "voting_power=[5000000000,5000000000,5000000000,8000000000]";
    says(&format!("cometbft nodes=4 {stakes} crash=n0 rate=1/s seeds=1"), 0, "PASS");
    says(&format!("cometbft nodes=4 {stakes} crash=n3 rate=1/s seeds=1"), 11, "never recovers");
    says("cassandra phi_convict_threshold=12.5 seeds=1", 0, "PASS");
    says("sentinel quorum=0", 3, "at least 1");
    says("consensus-voting thinking=10s agents=3 provider=a,,b", 3, "is empty");
    says(
        "consensus-voting thinking=10s agents=3 provider=OpenAI,openai,b",
        3,
        "differ only in their case",
    );

    let desk = Desk::new("public-defaults");
    desk.says("explain cometbft", 0, "dial_timeout=1s");
    desk.says("explain cassandra regions=a,b nodes=6 round_trip=20ms -v", 0, "local-one");
}
