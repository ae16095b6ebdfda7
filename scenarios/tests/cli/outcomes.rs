//! Each figure and word of an outcome is true.

use sampling::sample;
use sim_core::outcome::Metrics;

use crate::driver::Desk;

/// Checks that the screen of each command has one text, and lacks another.
fn check(test: &str, cases: &[(&str, &str, &str)]) {
    let (desk, mut errors) = (Desk::new(test), Vec::new());
    desk.put("answers.csv", "id,truth,large,medium\n1,A,A,A\n2,B,B,A\n");
    for (line, present, absent) in cases {
        let words = line.split(' ').chain(["--no-figures", "--no-extra-runs"]);
        let said = desk.synod(&Vec::from_iter(words));
        let text = Vec::from_iter(said.out.split_whitespace()).join(" ");
        if !text.contains(present) || text.contains(absent) {
            errors.push(format!("{line}\n{}{}", said.out, said.err));
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

fn check_sample(test: &str, count: usize, cases: &[(&str, &str, &str)]) {
    check(test, &sample(count, cases.iter().copied()));
}

#[test]
fn only_a_stall_is_an_outage() {
    let lease =
        "raft-kv reads=95% protocol.reads=lease check_quorum=true clock_drift_bound=10% seeds=10";
    check_sample(
        "outcome-outage",
        2,
        &[
            (lease, "A request took", "No answers"),
            (&format!("{lease} pause=leader for=100ms"), "No answers for", "No outage"),
            ("etcd timeout=500ms nodes=3 crash=n2 at=0s seeds=10", "No outage", "No answers"),
            ("raft nodes=3 crash=majority at=0s for=4s seeds=4", "No answers for 3.", "No outage"),
            ("etcd timeout=500ms nodes=3 crash=n0 at=0s seeds=10", "No outage", "No answers"),
            ("compare cassandra riak crash=n1 for=4s seeds=6", "Outage: none", "better"),
            ("pbft nodes=4 crash=n0 at=0s seeds=4", "No answers for", "No outage"),
            ("raft nodes=3 loss=25% seeds=4", "No answers for", "No outage"),
            ("raft nodes=3 pause=n2 for=10ms rate=1/s seeds=4", "only every 1 s", "No answers"),
        ],
    );
}

#[test]
fn outage_of_a_region_names_it() {
    let sites = "cassandra nodes=6 regions=dc1,dc2 round_trip=30ms copies=6 crash=dc2 seeds=4";
    let local = "read_levels.local-quorum=100% write_levels.local-quorum=100%";
    let raft = "raft regions=eu,us,asia nodes=3 seeds=4";
    check_sample(
        "outcome-region",
        2,
        &[
            (
                &format!("{raft} partition=asia for=9s"),
                "lients in asia were not served for 9",
                "No answers for 9",
            ),
            (&format!("{sites} {local}"), "No outage", "nobody was answered"),
            (
                &format!("{sites} {local} client_placement=larger-side"),
                "never recovers for",
                "nobody was answered",
            ),
            (
                &format!("{sites} R=4 W=4"),
                "never recovers: 3 of 6 replicas remain",
                "% of the requests",
            ),
            (&format!("{raft} crash=majority for=9s"), "No answers for", "lients in"),
        ],
    );
}

#[test]
fn overwritten_writes_are_not_called_lost() {
    check(
        "outcome-overwritten",
        &[
            (
                "cassandra nodes=3 R=2 W=2 seeds=2",
                "overwritten by clients that had not read them",
                "lost",
            ),
            (
                "cassandra nodes=3 wipe=all for=1s seeds=2",
                "were lost",
                "by clients that had not read them",
            ),
        ],
    );
}

#[test]
fn only_nodes_get_names() {
    check(
        "outcome-names",
        &[
            (
                "voting agents=alice,bob,carol options=n1,n2 opinions=n1,n1,n2 seeds=2",
                "all decide n1",
                "decide bob",
            ),
            ("answers.csv panel=large,medium crash=large", "crash large", "n0"),
        ],
    );
}

#[test]
fn remark_has_the_quorum_of_the_protocol() {
    check(
        "outcome-quorum",
        &[
            ("pbft nodes=6 crash=3 for=2s rate=5/s seeds=2", "no quorum of 4", "quorum of 5"),
            ("tendermint nodes=6 crash=2 for=2s rate=5/s seeds=2", "no quorum of 5", "quorum of 4"),
        ],
    );
}

fn metrics(fault: &str, seed: u64) -> Metrics {
    let text = format!("protocol = 'raft'\nlike = 'etcd'\nnodes = 3\nfault = [{{ {fault} }}]");
    let scenario = scenarios::scenario::of_text("a fault", &text).expect(fault);
    scenario.points[0].simulation.run(seed).metrics
}

/// The election timeout of etcd is 1 to 2 s, from the last heartbeat.
#[test]
fn replacing_a_stalled_leader_is_a_failover() {
    use sim_core::outcome::Measure;
    for kind in ["kind = 'disk-stall', target", "kind = 'clog', from"] {
        for seed in 0..5 {
            let long = metrics(&format!("{kind} = 'leader', for = '6s'"), seed).failover_ms;
            assert!(matches!(long, Measure::Value(900.0..4_100.0)), "{kind} {seed}: {long:?}");
            let short = metrics(&format!("{kind} = 'leader', for = '300ms'"), seed).failover_ms;
            assert_eq!(short, Measure::None, "{kind} {seed}");
        }
    }
}

#[test]
fn no_update_is_replicated_during_a_partition() {
    let said = Desk::new("outcome-lane").verbatim().says(
        "anti-entropy nodes=12 partition for=20s seeds=2 --no-figures",
        0,
        "",
    );
    let lane = said.out.lines().find(|line| line.starts_with("  replicated"));
    assert!(lane.is_some_and(|lane| lane.contains(&format!("none{:20}", ""))), "{}", said.out);
}

/// A misspelled name would hide its harm.
#[test]
fn declared_harms_and_figures_are_measured() {
    for entry in protocols::REGISTRY {
        let text = format!("protocol = '{}'", entry.name);
        let scenario = scenarios::scenario::of_text("a protocol", &text).expect(entry.name);
        let simulation = &scenario.points[0].simulation;
        let mut names =
            Vec::from_iter(simulation.facts().figures.iter().map(|(metric, _)| *metric));
        assert!(names.len() + simulation.facts().harms.len() > 0, "{}", entry.name);
        for harm in simulation.facts().harms {
            assert!(harm.properties.iter().all(|it| entry.properties.contains(it)), "{harm:?}");
            names.extend(harm.metric);
        }
        for name in names {
            assert!(
                Metrics::COLUMNS.iter().chain(entry.metrics).any(|it| it.name == name),
                "{name}"
            );
        }
    }
}
