//! Questions that once got a wrong answer.

use sampling::{is_whole_range, sample, size};
use scenarios::aggregate::Aggregate;
use scenarios::scenario::of_text;
use serde_json::Value as Json;
use sim_core::outcome::{Measure, Outcome, Verdict};

use crate::driver::Desk;

fn run(text: &str, seed: u64) -> Outcome {
    let scenario = of_text("a question", text).unwrap_or_else(|_| panic!("invalid:\n{text}"));
    scenario.points[0].simulation.run(seed)
}

/// The same with a planted bug.
fn run_with_bug(bug: &str, text: &str, seed: u64) -> Outcome {
    run(&format!("bug = '{bug}'\n{text}"), seed)
}

fn measure(run: &Outcome, name: &str) -> Measure {
    run.measures().find(|(metric, _)| metric.name == name).expect(name).1
}

#[track_caller]
fn value(run: &Outcome, name: &str) -> f64 {
    match measure(run, name) {
        Measure::Value(value) => value,
        other => panic!("{name} is {other:?}"),
    }
}

fn json(desk: &Desk, line: &str) -> Json {
    let said = desk.synod(&Vec::from_iter(line.split(' ').chain(["--format", "json"])));
    serde_json::from_str(&said.out).unwrap_or_else(|_| panic!("{said:?}"))
}

#[test]
fn a_reply_to_a_heartbeat_of_an_old_term_confirms_no_read() {
    let text = |reads: &str| {
        format!(
            r#"defaults = 7
protocol = {{ kind = "raft-kv", {reads} }}
nodes = 3
duration = "19s"
network.latency = "5ms"
workload = {{ clients_at = "node", rate = "60/s", reads = "70%", until = "3s" }}
fault = [{{ kind = "clog", at = "2s", for = "600ms", to = ["n2"] }}, {{ kind = "clog", at = "2500ms", for = "300ms", to = ["n1"] }},
         {{ kind = "clog", at = "2500ms", from = ["n1"], to = ["n0"] }}]
"#
        )
    };
    let by_index = text(r#"reads = "read_index""#);
    assert_eq!(run_with_bug("R25", &by_index, 4).reason, "linearizability");
    let by_lease = text(r#"reads = "lease", check_quorum = true, clock_drift_bound = "1%""#);
    for (text, seed) in
        [&by_index, &by_lease].into_iter().flat_map(|it| (0..20).map(move |seed| (it, seed)))
    {
        assert_ne!(run(text, seed).verdict, Verdict::Unsafe, "seed {seed} of {text}");
    }
}

#[test]
fn a_torn_record_takes_no_node_out() {
    for (kind, nodes, at) in [
        ("viewstamped-replication", 3, "3s"),
        ("bracha", 4, "2ms"),
        ("ben-or", 3, "2ms"),
        ("voting", 3, "2ms"),
        ("crdt", 3, "3s"),
        ("delphi", 5, "2ms"),
    ] {
        let start = if at == "3s" {
            "rate = \"200/s\"\nworkload.until = \"4s\""
        } else {
            "workload.start = \"0s\""
        };
        let text = format!(
            "protocol = \"{kind}\"\nnodes = {nodes}\nsync = \"5ms\"\n{start}\n\
             fault = [{{ at = \"{at}\", kind = \"crash\", target = \"all\", keeps = \"torn\", for = \"100ms\" }}]\n"
        );
        let fails = |run: Outcome| {
            run.verdict != Verdict::Pass
                || value(&run, "ops_refused_count") + value(&run, "undecided_nodes_count") > 0.0
        };
        assert!(!(0..5).any(|seed| fails(run(&text, seed))), "{text}");

        let scenario = of_text("torn", &text).unwrap_or_else(|_| panic!("invalid:\n{text}"));
        let tears = |seed| {
            let (_, trace) = scenario.points[0].simulation.trace(seed);
            trace.steps.iter().any(|step| step.to_string().contains("is torn"))
        };
        assert!((0..5).any(tears), "nothing is torn in {text}");
    }
}

#[test]
fn a_synced_record_that_is_damaged_is_not_dropped_as_torn() {
    // A replica that cannot read all that it wrote must not make updates of its own.
    let text = "protocol = \"crdt\"\nnodes = 1\n\
                fault = [{ at = \"2s\", kind = \"disk-corrupt\", target = \"n0\", records = 1 },\n\
                { at = \"3s\", kind = \"crash\", target = \"n0\", keeps = \"torn\", for = \"100ms\" }]\n";
    let rotten = run(text, 0);
    assert!(value(&rotten, "ops_refused_count") > 0.0, "{rotten:?}");
    // Nodes that have synced while apart go on after a restart, unless what they synced is damaged.
    for (kind, nodes, at) in [
        ("viewstamped-replication", 3, 3_000),
        ("bracha", 4, 20),
        ("ben-or", 3, 20),
        ("voting", 3, 20),
    ] {
        let answered = |damage: &str| {
            let text = format!(
                "protocol = \"{kind}\"\nnodes = {nodes}\nsync = \"1ms\"\nfault = [{damage}\
                 {{ at = \"{}ms\", kind = \"partition\", groups = \"each\", for = \"50ms\" }},\
                 {{ at = \"{}ms\", kind = \"crash\", target = \"all\", keeps = \"torn\", for = \"100ms\" }}]\n",
                at - 20,
                at + 10
            );
            let run = run(&text, 0);
            assert_ne!(run.verdict, Verdict::Unsafe, "{text}");
            value(&run, "ops_ok_count") - value(&run, "undecided_nodes_count")
        };
        let damage = format!(
            "{{ at = \"{at}ms\", kind = \"disk-corrupt\", target = \"all\", records = 1 }},"
        );
        assert!(answered(&damage) < answered(""), "{kind}");
    }
}

#[test]
fn a_veto_rejects_what_its_holder_ranks_last() {
    for rule in ["majority", "plurality", "borda", "approval", "score(5)"] {
        let text = |holder: &str| {
            format!(
                "nodes = 3\nprotocol = {{ kind = \"voting\", rule = \"veto({rule})\", voters.veto = [2] }}\n\
                 workload = {{ options = [\"approve\", \"reject\"], opinions = [\"approve\", \"approve\", \"{holder}\"] }}\n"
            )
        };
        let decided = |run: Outcome| (run.verdict, value(&run, "decided_nodes_count"));
        assert_eq!(decided(run(&text("reject"), 0)), (Verdict::Pass, 0.0), "{rule}");
        assert_eq!(decided(run(&text("approve"), 0)), (Verdict::Pass, 3.0), "{rule}");
        if rule == "majority" {
            assert_eq!(run_with_bug("N06", &text("reject"), 0).reason, "veto_respected");
        }
    }
}

#[test]
fn a_fault_word_replaces_that_of_a_built_in_scenario_and_adds_to_a_file() {
    let desk = Desk::new("fault-words");
    desk.says(
        "byzantine-coordinator nodes=7 lie=5 seeds=0..40 --no-figures",
        10,
        "5 of 7 nodes are Byzantine",
    );
    desk.says(
        "coordinators/byzantine-coordinator nodes=7 seeds=0..10 --no-figures",
        0,
        "expects a failure only with its own nodes",
    );
    desk.says(
        "critical-decisions nodes=7 lie=2 example=false seeds=0..4 --no-figures",
        0,
        "replaces the scenario's faults",
    );
    desk.put(
        "own.toml",
        "protocol = \"raft\"\nbudget = 1\n[[fault]]\nkind = \"crash\"\ntarget = \"n0\"\n",
    );
    desk.says("own.toml crash=n1 --seed 0", 0, "the scenario also has: crash n0");
    assert_eq!(json(&desk, "own.toml crash=n1 --seed 0")["metrics"]["crashes_count"]["value"], 2.0);
}

#[test]
fn a_veto_counts_under_any_rule() {
    let desk = Desk::new("heeded-veto").verbatim();
    let vote = "voting nodes=3 voters.veto=2 options=a,r opinions=a,a,r seeds=0..2 --no-figures";
    for rule in ["majority", "veto(majority)"] {
        desk.says(&format!("{vote} rule={rule}"), 0, "do not decide a, since n2 vetoes it");
    }
    let review = "approval-with-veto agents=a,b,c opinions=approve,approve,reject veto=c seeds=2";
    desk.says(&format!("{review} rule=majority --no-figures"), 0, "decide reject, since c vetoes");
}

#[test]
fn a_preset_keeps_the_first_leader_and_its_timeouts() {
    let etcd = "nodes = 5\nrate = \"20/s\"\nprotocol = { kind = \"raft\", like = \"etcd\" }\n\
                regions = [\"dc1\", \"dc2\", \"witness\"]\nround_trip = \"10ms\"\n";
    let outage = |text: String| value(&run(&text, 0), "unavailable_ms");
    let lost = ["dc1", "dc2", "witness"]
        .map(|it| outage(format!("{etcd}fault = [{{ kind = \"crash\", target = \"{it}\" }}]")));
    assert!(lost[0] > 900.0 && lost[1].max(lost[2]) < 600.0, "{lost:?}");
    let latency = [0, 2].map(|leader| {
        let text = format!(
            "protocol = {{ kind = \"raft\", like = \"etcd\", first_leader = {leader} }}\nnodes = 3\nrate = \"20/s\"\n\
             regions = [\"frankfurt\", \"london\", \"sydney\"]\n"
        );
        value(&run(&text, 0), "decide_p50_ms")
    });
    assert!(latency[0] < 60.0 && latency[1] > 400.0, "{latency:?}");
    let delayed = run(
        "protocol = { kind = \"raft\", like = \"consul\" }\nnodes = 3\nrate = \"20/s\"\n\
         fault = [{ kind = \"delay\", from = \"leader\", add = \"600ms\", for = \"30s\" }]\n",
        0,
    );
    assert!(
        value(&delayed, "unavailable_ms") < 2_000.0 && value(&delayed, "leaders_count") == 1.0,
        "{:?}",
        delayed.metrics
    );
}

#[test]
fn stale_reads_of_unsafe_runs_are_in_the_table() {
    let seeds = size("0..2", "0..5");
    let line = format!("coordinators/quorum-manager seeds={seeds} --no-fail --no-figures");
    let said = Desk::new("stale-shares").verbatim().says(&line, 0, "stale reads");
    let row = |label: &str| said.out.lines().find(|line| line.starts_with(label)).expect(label);
    assert!(row("  read_quorum=3").contains("✓ 0 %"), "{}", said.out);
    assert!(row("  read_quorum=1").contains("unsafe"), "{}", said.out);

    if !is_whole_range() {
        return;
    }
    let whole = Desk::new("stale-shares-whole")
        .verbatim()
        .says(&format!("{line} -v"), 0, "stale reads")
        .out;
    let row =
        whole.lines().find(|it| it.starts_with("  read_quorum=1 write_quorum=1")).expect("a row");
    assert!(row.contains(" %") && !row.contains(" 0 %"), "{whole}");
}

#[test]
fn start_up_is_no_outage() {
    let desk = Desk::new("start-up");
    desk.says(
        "raft like=consul nodes=3 rate=20/s outage=max<1s seeds=0..3 --no-figures",
        0,
        "PASS: safety",
    );
    let cold = "defaults = 7\nprotocol = { kind = \"raft\", like = \"consul\" }\nnodes = 3\nrate = \"20/s\"\nduration = \"40s\"\n";
    assert!(value(&run(cold, 0), "unavailable_ms") < 1_000.0);
    // A fault during the start-up counts from when it strikes.
    let struck = format!(
        "{cold}fault = [{{ kind = \"pause\", target = \"all\", at = \"2s\", for = \"20s\" }}]\n"
    );
    assert!(value(&run(&struck, 0), "unavailable_ms") >= 20_000.0);
}

const SITES: &str = "protocol = \"raft\"\nnodes = 5\nregions = [\"a\", \"b\", \"c\"]\nround_trip = \"10ms\"\nrate = \"20/s\"\n";

#[test]
fn groups_that_share_a_node_are_not_changed_silently() {
    let desk = Desk::new("overlap");
    for (groups, code, part) in [
        (r#"[["a", "c"], ["b", "c"]]"#, 3, "n2 is on both sides"),
        (r#"["zone a", "n0"]"#, 3, "n0 is on both sides"),
        (r#"["all", "n1"]"#, 3, "`all` means the remaining nodes only as the last group"),
        (r#"["leader", "n0"]"#, 20, "share no node"),
        (r#"["leader", "n1"]"#, 0, ""),
        (r#"["a", "b"]"#, 0, ""),
    ] {
        desk.put(
            "split.toml",
            format!("{SITES}[[fault]]\nkind = \"partition\"\ngroups = {groups}\nfor = \"1s\"\n"),
        );
        desk.says("split.toml seeds=0..2 --no-figures", code, part);
    }
}

#[test]
fn a_final_all_is_the_rest() {
    let split = |groups: &str| {
        run(
            &format!(
                "{SITES}[[fault]]\nkind = 'partition'\ngroups = [{groups}]\nat = '3s'\nfor = '1s'\n"
            ),
            0,
        )
    };
    for first in ["'n1'", "'leader'", "'a'", "'n0', ['n1', 'n2']"] {
        let (named, implied) = (split(&format!("{first}, 'all'")), split(first));
        assert_eq!((named.verdict, named.events), (Verdict::Pass, implied.events), "{first}");
        assert_eq!(named.metrics, implied.metrics, "{first}");
    }
}

#[test]
fn one_word_cuts_the_link_between_two_regions() {
    let desk = Desk::new("cut");
    desk.put("sites.toml", SITES);
    let said = desk.says("trace sites.toml cut=a:b --seed 1", 0, "one-way {n0, n3} ↛ {n1, n4}");
    let moments: Vec<&str> = said
        .out
        .lines()
        .filter(|line| line.contains('↛'))
        .filter_map(|line| line.split_whitespace().next())
        .collect();
    assert!(moments.len() == 2 && moments[0] == moments[1], "{}", said.out);
    desk.says("sites.toml cut=a", 2, "two regions or nodes");
    desk.says("sites.toml cut=a:b at=1s..2s", 2, "no list and no range");
}

#[test]
fn limits_are_judged_for_one_seed() {
    let desk = Desk::new("one-seed");
    desk.says("raft nodes=3 rate=5/s crash=leader outage=max<1ms --seed 7", 12, "outage");
    desk.says("raft nodes=3 rate=5/s crash=leader outage=max<9s --seed 7", 0, "outage");
}

#[test]
fn thinking_belongs_to_a_decision_and_is_waited_for() {
    for seed in 0..10 {
        let run =
            run("protocol = \"voting\"\nnodes = 3\nworkload.ready_after = \"30s..90s\"\n", seed);
        assert_eq!((run.verdict, value(&run, "ops_ok_count")), (Verdict::Pass, 3.0), "seed {seed}");
        assert!(
            value(&run, "decide_p50_ms") >= value(&run, "first_decide_ms") - 1_000.0,
            "seed {seed}"
        );
        assert!(value(&run, "decide_p50_ms") >= 30_000.0, "seed {seed}");
    }
    let (_, trace) =
        of_text("thinking", "protocol = \"voting\"\nworkload.ready_after = \"2s..20s\"\n")
            .map(|scenario| scenario.points[0].simulation.trace(0))
            .unwrap_or_else(|_| panic!("invalid"));
    let requests =
        trace.steps.iter().filter(|step| step.kind == sim_core::trace::StepKind::Request);
    let asked: std::collections::BTreeSet<_> = requests.filter_map(|step| step.node).collect();
    assert_eq!(asked.len(), 5);
}

#[test]
fn tolerance_is_that_of_the_current_voters() {
    let fault = |kind: &str, target: &str, at: u32| {
        format!("[[fault]]\nkind = \"{kind}\"\ntarget = {target}\nat = \"{at}s\"\n")
    };
    let cluster = "protocol = { kind = \"raft\", members = 3 }\nnodes = 6\nrate = \"10/s\"\n";
    let (old, new) = (r#"["n0", "n1", "n2"]"#, r#"["n3", "n4", "n5"]"#);
    let grown = format!("{cluster}{}", fault("add", new, 3));
    for faults in [
        format!("{cluster}{}", fault("crash", new, 3)),
        format!("{grown}{}", fault("crash", r#"["n0", "n1"]"#, 8)),
        format!("{grown}{}{}", fault("remove", old, 6), fault("crash", old, 10)),
    ] {
        let run = run(&faults, 0);
        assert_eq!((run.verdict, run.assumptions_held), (Verdict::Pass, true), "{faults}");
    }
    let desk = Desk::new("voters").verbatim();
    desk.put("replace.toml", format!("{grown}{}", fault("crash", old, 8)));
    let said = desk.says(
        "replace.toml seeds=0..2 --no-figures",
        11,
        "3 of the 6 voters are out of use, and they tolerate 2",
    );
    assert!(!said.out.contains("tolerates"), "{}", said.out);
}

#[test]
fn tolerance_of_local_quorums_is_by_region() {
    let text = |target: &str| {
        format!(
            "protocol = {{ kind = \"quorum-store\", like = \"cassandra\", copies = 6 }}\nnodes = 6\nrate = \"20/s\"\n\
             regions = [\"frankfurt\", \"london\"]\nworkload.read_levels.local-quorum = \"100%\"\n\
             workload.write_levels.local-quorum = \"100%\"\nfault = [{{ kind = \"crash\", target = {target} }}]\n"
        )
    };
    assert!(run(&text(r#"["n0", "n1"]"#), 0).assumptions_held, "one in each region");
    assert!(!run(&text(r#"["n0", "n2"]"#), 0).assumptions_held, "two in one region");
    let desk = Desk::new("local").verbatim();
    desk.put("local.toml", text("\"london\""));
    let said = desk.says(
        "local.toml client_placement=larger-side seeds=0..2 --no-figures",
        11,
        "3 of the 3 replicas for london are out of use, and they tolerate 1",
    );
    assert!(!said.out.contains("tolerates"), "{}", said.out);
}

#[test]
fn what_only_a_crashed_node_had_is_lost() {
    let alone = "fault = [{ kind = \"partition\", target = \"n0\", at = \"0s\" }, { kind = \"crash\", target = \"n0\", at = \"3s\" }]\n";
    let rumour = run(&format!("protocol = \"gossip\"\n{alone}"), 0);
    assert_eq!(
        (measure(&rumour, "informed_all_ms"), value(&rumour, "residue_ratio")),
        (Measure::None, 1.0)
    );
    let data = run(&format!("protocol = \"crdt\"\n{alone}"), 0);
    let lost = value(&data, "updates_lost_count");
    assert!(
        lost > 0.0
            && lost < value(&data, "updates_count")
            && value(&data, "convergence_ms") < 1_000.0
    );
}

#[test]
fn a_request_to_a_crashed_server_is_unanswered_and_that_of_a_crashed_agent_left_out() {
    let crash = "fault = [{ kind = \"crash\", target = \"n1\", at = \"0s\" }]\n";
    let vote = run(&format!("protocol = \"voting\"\n{crash}"), 0);
    assert_eq!(["ops_count", "ops_ok_count"].map(|name| value(&vote, name)), [4.0, 4.0]);
    let log = run(
        &format!(
            "protocol = \"raft\"\nworkload = {{ clients_at = \"node\", retry = \"same\" }}\n{crash}"
        ),
        0,
    );
    let queue = run(&format!("protocol = \"server\"\n{}", crash.replace("n1", "n0")), 0);
    assert!(value(&log, "ops_pending_count") > 0.0 && value(&queue, "ops_pending_count") > 0.0);
}

#[test]
fn a_short_load_and_a_leader_that_backs_off_are_no_overload() {
    let desk = Desk::new("no-overload").verbatim();
    for line in sample(
        1,
        [
            "raft regions=frankfurt,sydney,sao-paulo rate=5/s,10/s,20/s workload.until=2s seeds=0..5 --no-figures",
            "raft regions=frankfurt,sydney,sao-paulo rate=10/s,1000/s workload.until=1500ms seeds=0..5 --no-figures",
            "compare pbft hotstuff loss=10% seeds=0..3",
        ],
    ) {
        let said = desk.synod(&line.split(' ').collect::<Vec<_>>());
        assert!(!said.out.contains("overloaded") && !said.out.contains("pile up"), "{}", said.out);
        assert!(
            line.starts_with("compare") || said.out.contains("too short to tell"),
            "{}",
            said.out
        );
    }
}

const STALE: &str = "protocol = { kind = \"quorum-store\", read_quorum = 1, write_quorum = 1, claim = \"regularity\" }\n\
                     allow_unsafe = true\nlatency = \"1ms..50ms\"\nkeys = 1\n";

#[test]
fn a_violation_does_not_end_the_run() {
    let whole = run(STALE, 2);
    assert_eq!((whole.verdict, whole.is_cut), (Verdict::Unsafe, false));
    let kept = sim_core::outcome::Judgement::Kept;
    assert!(whole.properties.iter().any(|it| it.property == "termination" && it.judgement == kept));
}

#[test]
fn times_of_unsafe_runs_are_not_pooled_with_those_of_others() {
    let scenario = of_text(
        "mixed",
        "protocol = \"oral_messages\"\nfault = [{ kind = \"lie\", target = 2, strategy = \"equivocate\" }]\n",
    );
    let simulation = &scenario.as_ref().unwrap_or_else(|_| panic!("invalid")).points[0].simulation;
    let mut runs: Vec<Outcome> = (0..20).map(|seed| simulation.run(seed)).collect();
    let pooled = |runs: &[Outcome]| {
        let mut aggregate = Aggregate::new(simulation.setup(), &[], ["decide_p50_ms"]);
        runs.iter().for_each(|run| aggregate.add(run, simulation.setup()));
        aggregate.samples["decide_p50_ms"].len()
    };
    runs.sort_by_key(|run| run.verdict != Verdict::Unsafe);
    let unsound = runs.iter().filter(|run| run.verdict == Verdict::Unsafe).count();
    assert!(0 < unsound && unsound < 20);
    assert_eq!([pooled(&runs), pooled(&runs[..unsound])], [20 - unsound, unsound]);
    runs.reverse();
    assert_eq!(pooled(&runs), 20 - unsound);
}

#[test]
fn a_guarantee_that_is_given_up_is_still_checked() {
    let desk = Desk::new("given-up");
    for line in [
        "security-manager protocol.defences=none protocol.attack=overreach",
        "quorum-store read_quorum=1 write_quorum=1 latency=1ms..50ms keys=1",
    ] {
        desk.says(
            &format!("{line} seeds=0..4 --no-figures -v"),
            0,
            "is not guaranteed, violated in",
        );
    }
}

#[test]
fn an_unsafe_side_is_not_ranked() {
    let desk = Desk::new("not-ranked").verbatim();
    let said = desk.says(
        "compare oral_messages signed_messages lie=2 seeds=0..10",
        10,
        "Not ranked: oral_messages violates safety",
    );
    assert!(
        !said.out.contains("better than")
            && !said.out.contains("beats")
            && !said.out.contains("took less"),
        "{}",
        said.out
    );
    desk.synod(&[
        "compare",
        "oral_messages",
        "signed_messages",
        "lie=2",
        "seeds=0..10",
        "--fail-on",
        "latency=p50 +500%",
    ])
    .exits(10);
}

#[test]
fn the_model_of_a_history_follows_from_its_operations() {
    let desk = Desk::new("models");
    let history = |calls: &[(&str, &str, &str)]| {
        let call = |(verb, asked, answered): &(&str, &str, &str)| {
            format!(
                "{{:process 0, :type :invoke, :f :{verb}, :value {asked}}}\n{{:process 0, :type :ok, :f :{verb}, :value {answered}}}\n"
            )
        };
        desk.put("h.edn", calls.iter().map(call).collect::<String>());
    };
    for (verb, values, read, code, part) in [
        ("append", ["1", "2"], "[]", 10, "no log"),
        ("append", ["1", "2"], "[1 2]", 0, "a log"),
        ("add", ["1", "1"], "2", 0, "a counter"),
        ("add", ["1", "1"], "1", 10, "no counter"),
        ("add", ["2", "1"], "[1 2]", 0, "a set"),
        ("write", ["1", "2"], "2", 0, "a register"),
        ("add", ["1", "2"], "nil", 2, "--model"),
    ] {
        history(&[
            (verb, values[0], values[0]),
            (verb, values[1], values[1]),
            ("read", "nil", read),
        ]);
        desk.says("check h.edn", code, part);
    }
    desk.says("check h.edn --model register", 2, "a register has no `add`");
    history(&[("add", "1", "1")]);
    desk.says("check h.edn", 20, "Nothing to check");
    // The balances of a bank, which nothing in the history wrote.
    history(&[("read", "nil", "{0 10, 1 10}")]);
    desk.says("check h.edn", 2, "--model");
}

#[test]
fn only_a_majority_can_be_overruled() {
    let text = "nodes = 25\nprotocol = { kind = \"voting\", rule = \"copeland\" }\n\
                workload = { impartial = true, options = [\"a\", \"b\", \"c\", \"d\"] }\n";
    let is_flipped = |run: Outcome| measure(&run, "flipped_ratio") == Measure::Value(1.0);
    assert!(!(0..20).any(|seed| is_flipped(run(text, seed))));
}

#[test]
fn crashes_after_the_outcome_are_counted() {
    let text = "protocol = { kind = \"plumtree\", nodes = 60, active_view = 4, shuffle = \"2s\" }\nhorizon = \"20s\"\n\
                workload = { rate = \"2/s\", until = \"2s\" }\n\
                fault = [{ at = \"8s\", kind = \"crash\", target = \"6 random\", restart_after = \"3s\" }]\n";
    assert_eq!(value(&run(text, 0), "crashes_count"), 6.0);
}

#[test]
fn a_single_copy_on_a_crashed_disk_is_not_lost() {
    let text = "protocol = { kind = \"quorum-store\", copies = 1, read_quorum = 1, write_quorum = 1 }\nnodes = 3\n\
                fault = [{ kind = \"crash\", target = 1 }]\n";
    assert!((0..10).all(|seed| run(text, seed).verdict != Verdict::Unsafe));
}

#[test]
fn every_command_prints_json_when_asked() {
    let desk = Desk::new("json");
    desk.put("long.toml", "[protocol]\nkind = \"raft\"\nnodes = 3\n");
    assert_eq!(json(&desk, "fmt long.toml --check")["schema"], "synod.fmt/1");
    assert_eq!(json(&desk, "explain outage")["schema"], "synod.meaning/1");
}

#[test]
fn two_thirds_are_no_quorum_of_tendermint_and_mysticeti() {
    let desk = Desk::new("two-thirds");
    for protocol in ["cometbft", "tendermint", "mysticeti"] {
        let line = |crashed| format!("{protocol} nodes=6 crash={crashed} at=0s rate=5/s --seed 1");
        desk.says(&line(1), 0, "PASS");
        desk.says(&line(2), 11, "termination is violated");
    }
}
