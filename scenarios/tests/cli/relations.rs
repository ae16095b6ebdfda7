//! Relations that hold for every protocol of the registry: what no run may say, and what changes nothing.

use rayon::prelude::*;
use sampling::sample;
use scenarios::registry;
use scenarios::scenario::of_text;
use sim_core::outcome::{Measure, Outcome, Verdict};

const SEEDS: u64 = 2;

/// Each protocol, with as many nodes as its defaults take.
fn protocols() -> Vec<(&'static str, u32)> {
    with_nodes(registry::entries().iter().map(|entry| entry.name))
}

/// The same for a sample of the protocols.
fn some_protocols() -> Vec<(&'static str, u32)> {
    with_nodes(sample(3, registry::entries().iter().map(|entry| entry.name)))
}

fn with_nodes(kinds: impl IntoIterator<Item = &'static str>) -> Vec<(&'static str, u32)> {
    let runs =
        |kind: &str, nodes: &u32| outcomes(&scenario(kind, *nodes, "60s", ""), 0..0).is_some();
    let nodes = |kind: &'static str| {
        let nodes = [5, 4, 3, 8, 2, 1].into_iter().find(|nodes| runs(kind, nodes));
        (kind, nodes.unwrap_or_else(|| panic!("{kind} runs with none of these")))
    };
    kinds.into_iter().map(nodes).collect()
}

fn scenario(kind: &str, nodes: u32, horizon: &str, faults: &str) -> String {
    format!(
        "horizon = \"{horizon}\"\nliveness_timeout = \"10s\"\nbudget = {nodes}\n\
         protocol = {{ kind = \"{kind}\", nodes = {nodes} }}\n{faults}"
    )
}

fn outcomes(text: &str, seeds: std::ops::Range<u64>) -> Option<Vec<Outcome>> {
    let scenario = of_text("a relation", text).ok()?;
    let simulation = &scenario.points.first()?.simulation;
    Some(seeds.map(|seed| simulation.run(seed)).collect())
}

/// The scenario with all values that it leaves open.
fn with_defaults(text: &str) -> String {
    let read = of_text("a relation", text).unwrap_or_else(|_| panic!("invalid:\n{text}"));
    scenarios::scenario::resolved_point(&read, &read.points[0], 0, false)
}

fn run(text: &str) -> Vec<Outcome> {
    outcomes(text, 0..SEEDS).unwrap_or_else(|| panic!("invalid:\n{text}"))
}

fn count(measure: Measure) -> f64 {
    match measure {
        Measure::Value(count) => count,
        _ => 0.0,
    }
}

fn fault(kind: &str, at: &str, rest: &str) -> String {
    format!("[[fault]]\nkind = \"{kind}\"\nat = \"{at}\"\n{rest}\n")
}

#[test]
fn no_run_passes_in_which_clients_ask_and_nobody_is_answered() {
    let wrong = some_protocols().into_par_iter().flat_map_iter(|(kind, nodes)| {
        let alone: Vec<String> = (0..nodes).map(|node| format!("[\"n{node}\"]")).collect();
        let alone = format!("groups = [{}]", alone[..alone.len() - 1].join(", "));
        let all = "target = \"all\"\npermanent = true";
        let mut faults = vec![fault("crash", "0s", all), fault("pause", "0s", all)];
        if nodes > 1 {
            let leave = fault("client-crash", "20s", "clients = 1000");
            faults.push(fault("partition", "0s", &alone));
            faults.push(fault("partition", "0s", &alone) + &leave);
        }
        faults.into_iter().flat_map(move |faults| {
            let text = scenario(kind, nodes, "35s", &faults);
            let passed = run(&text).into_iter().filter(|run| {
                let answers =
                    count(run.metrics.ops_ok_count) + count(run.metrics.ops_refused_count);
                let is_silent = count(run.metrics.ops_count) > 0.0 && answers < 1.0;
                is_silent && run.verdict == Verdict::Pass
            });
            passed
                .map(|run| format!("{kind}, seed {}: passed under\n{faults}", run.seed))
                .collect::<Vec<_>>()
        })
    });
    let wrong: Vec<String> = wrong.collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_fault_without_effect_changes_nothing() {
    let wrong = some_protocols().into_par_iter().flat_map_iter(|(kind, nodes)| {
        let real = fault("crash", "2s", "target = \"n0\"\nrestart_after = \"1s\"");
        // A load without an end would last until after the last fault, whatever that does.
        let text = with_defaults(&scenario(kind, nodes, "30s", &real));
        let plain = run(&text);
        let idle = [fault("heal", "15s", ""), fault("loss", "15s", "probability = \"0%\"")];
        idle.into_iter().flat_map(move |idle| {
            let with = run(&format!("{text}\n{idle}"));
            let differs = |(one, other): &(&Outcome, &Outcome)| {
                one.verdict != other.verdict
                    || one.metrics != other.metrics
                    || one.gauges != other.gauges
            };
            let wrong = plain.iter().zip(&with).filter(differs);
            wrong
                .map(|(one, _)| format!("{kind}, seed {}: changed by\n{idle}", one.seed))
                .collect::<Vec<_>>()
        })
    });
    let wrong: Vec<String> = wrong.collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn names_of_regions_and_the_order_of_faults_change_nothing() {
    let wrong = some_protocols().into_par_iter().filter(|(_, nodes)| *nodes >= 3).flat_map_iter(
        |(kind, nodes)| {
            let text = |names: [&str; 3], turned: bool| {
                let [a, b, c] = names;
                let crash = fault("crash", "2s", "target = \"n0\"\nrestart_after = \"1s\"");
                let loss = fault("loss", "4s", "for = \"2s\"\nprobability = \"30%\"");
                let faults = if turned { loss + &crash } else { crash + &loss };
                let rest: Vec<String> = (2..nodes).map(|node| format!("\"n{node}\"")).collect();
                let rest = rest.join(", ");
                let network = format!(
                    "[network]\nregions = {{ {a} = [\"n0\"], {b} = [\"n1\"], {c} = [{rest}] }}\n\
                 round_trip = [[\"{a}\", \"{b}\", \"20ms\"], [\"{a}\", \"{c}\", \"70ms\"], \
                 [\"{b}\", \"{c}\", \"120ms\"]]\n"
                );
                scenario(kind, nodes, "20s", &(faults + &network))
            };
            let plain = run(&text(["a", "b", "c"], false));
            let others = [run(&text(["z", "y", "x"], false)), run(&text(["a", "b", "c"], true))];
            let wrong = others.into_iter().zip(["names", "order"]).filter(move |(other, _)| {
                plain.iter().zip(other).any(|(one, other)| {
                    one.verdict != other.verdict || one.metrics != other.metrics
                })
            });
            wrong.map(|(_, what)| format!("{kind}: {what} matter")).collect::<Vec<_>>()
        },
    );
    let wrong: Vec<String> = wrong.collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_longer_horizon_takes_back_no_failure() {
    let wrong = some_protocols().into_par_iter().flat_map_iter(|(kind, nodes)| {
        let majority = fault("crash", "2s", "target = \"majority\"\npermanent = true");
        let [short, long] =
            ["25s", "50s"].map(|horizon| run(&scenario(kind, nodes, horizon, &majority)));
        let is_taken_back = |(short, long): &(&Outcome, &Outcome)| {
            let failed = matches!(short.verdict, Verdict::Unsafe | Verdict::Stalled);
            failed && long.verdict == Verdict::Pass
        };
        let wrong = short.iter().zip(&long).filter(is_taken_back);
        wrong
            .map(|(run, _)| format!("{kind}, seed {}: {}", run.seed, run.reason))
            .collect::<Vec<_>>()
    });
    let wrong: Vec<String> = wrong.collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Runs in which all that fell due came.
#[test]
fn what_was_answered_in_time_passes_and_one_deaf_primary_does_not_excuse_a_halt() {
    let majority =
        fault("crash", "5s", "target = [\"n0\", \"n1\", \"n2\"]\nrestart_after = \"20s\"");
    for run in run(&scenario("raft", 5, "60s", &majority)) {
        assert_eq!(run.verdict, Verdict::Pass, "{}", run.reason);
    }
    for run in run(&scenario("voting", 5, "60s", "")) {
        assert_eq!(run.verdict, Verdict::Pass, "{}", run.reason);
        assert!(run.unjudged.is_empty(), "{:?}", run.unjudged);
    }
}

/// A duration or a rate that a scenario gives, in which time passes half as fast.
fn slowed(text: &str) -> Option<String> {
    if let Some((from, to)) = text.split_once("..") {
        return Some(format!("{}..{}", slowed(from)?, slowed(to)?));
    }
    let end = text.find(|sign: char| !sign.is_ascii_digit() && sign != '.')?;
    let (number, unit) = (text[..end].parse::<f64>().ok()?, &text[end..]);
    match unit {
        "ns" | "us" | "ms" | "s" | "min" | "h" => Some(format!("{}{unit}", number * 2.0)),
        "/s" => Some(format!("{}/s", number / 2.0)),
        _ => None,
    }
}

fn slow(value: &mut toml::Value) {
    match value {
        toml::Value::String(text) => *text = slowed(text).unwrap_or_else(|| text.clone()),
        toml::Value::Array(items) => items.iter_mut().for_each(slow),
        toml::Value::Table(fields) => fields.iter_mut().for_each(|(_, value)| slow(value)),
        _ => {}
    }
}

#[test]
fn twice_as_long_durations_double_all_times_and_keep_all_counts() {
    let wrong = some_protocols().into_par_iter().flat_map_iter(|(kind, nodes)| {
        let text = with_defaults(&scenario(kind, nodes, "10s", "network.latency = \"3ms\""));
        let mut slower: toml::Value = toml::from_str(&text).expect("valid TOML");
        slow(&mut slower);
        let slower = run(&toml::to_string(&slower).expect("valid TOML"));
        let wrong = run(&text).into_iter().zip(slower).filter_map(move |(one, other)| {
            let names = sim_core::outcome::Metrics::COLUMNS.iter().map(|metric| metric.name);
            let differing = names.zip(one.metrics.values().zip(other.metrics.values()));
            let differing = differing.filter_map(|(name, (one, other))| {
                let times = match name {
                    name if name.ends_with("_ms") => 2.0,
                    name if name.ends_with("_per_s") => 0.5,
                    _ => 1.0,
                };
                let is_same = match (one, other) {
                    (Measure::Value(one), Measure::Value(other))
                    | (Measure::Censored(one), Measure::Censored(other)) => {
                        (one * times - other).abs() <= 1e-3 * one.abs().max(1.0)
                    }
                    _ => one == other,
                };
                (!is_same).then(|| format!("{name} {one:?} and {other:?}"))
            });
            let differing: Vec<_> = differing.collect();
            (!differing.is_empty() || one.verdict != other.verdict).then(|| {
                format!(
                    "{kind}, seed {}: {} {}, {}",
                    one.seed,
                    one.verdict,
                    other.verdict,
                    differing.join(", ")
                )
            })
        });
        wrong.collect::<Vec<_>>()
    });
    let wrong: Vec<String> = wrong.collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Protocols whose answers are the whole result: no client asks for it a second time.
fn keeps_data(kind: &str) -> bool {
    const ONE_ANSWER: [&str; 6] =
        ["decision", "broadcast", "estimate", "bargain", "service", "job"];
    let entry = registry::entries().iter().find(|entry| entry.name == kind);
    !ONE_ANSWER.contains(&entry.expect("registered").problem)
}

#[test]
fn new_disks_everywhere_after_the_last_answer_are_no_pass() {
    let keeping = some_protocols().into_par_iter().filter(|(kind, _)| keeps_data(kind));
    let wrong = keeping.flat_map_iter(|(kind, nodes)| {
        let leave = fault("client-crash", "15s", "clients = 1000");
        let wipe = fault("wipe", "20s", "target = \"all\"\nrestart_after = \"1s\"");
        let runs = run(&scenario(kind, nodes, "60s", &(leave + &wipe))).into_iter();
        runs.filter(|run| run.verdict == Verdict::Pass)
            .map(|run| format!("{kind}, seed {}: passed {}", run.seed, run.reason))
            .collect::<Vec<_>>()
    });
    let wrong: Vec<String> = wrong.collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn names_of_options_change_nothing() {
    let renamed = |(kind, nodes): (&'static str, u32)| {
        let text = with_defaults(&scenario(kind, nodes, "10s", ""));
        let mut other: toml::Value = toml::from_str(&text).expect("valid TOML");
        let options = other.get_mut("workload")?.get_mut("options")?.as_array_mut()?;
        // In the opposite order of the alphabet.
        let names = (b'a'..=b'z').rev().map(|letter| char::from(letter).to_string());
        options.iter_mut().zip(names).for_each(|(option, name)| *option = name.into());
        let other = run(&toml::to_string(&other).expect("valid TOML"));
        let is_same = run(&text)
            .iter()
            .zip(&other)
            .all(|(one, other)| one.verdict == other.verdict && one.metrics == other.metrics);
        Some((kind, is_same))
    };
    let renamed: Vec<_> = protocols().into_iter().filter_map(renamed).collect();
    assert!(renamed.len() >= 3, "only {renamed:?} have options");
    assert!(renamed.iter().all(|(_, is_same)| *is_same), "{renamed:?}");
}

/// Who was elected had a quorum, in protocols that do not announce it too.
#[test]
fn a_protocol_that_elects_and_answers_has_a_first_leader() {
    let wrong = some_protocols().into_par_iter().flat_map_iter(|(kind, nodes)| {
        let leaderless = run(&scenario(kind, nodes, "20s", "")).into_iter().filter(|run| {
            let elects = count(run.metrics.elections_count) > 0.0;
            let answers = count(run.metrics.ops_ok_count) > 0.0;
            elects && answers && !matches!(run.metrics.first_leader_ms, Measure::Value(_))
        });
        leaderless.map(|run| format!("{kind}, seed {}", run.seed)).collect::<Vec<_>>()
    });
    let wrong: Vec<String> = wrong.collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// A node alone says all to itself, so that nothing waits for the processor.
#[test]
fn a_message_to_oneself_costs_no_processing_time() {
    for kind in ["raft", "multi-paxos", "viewstamped-replication", "epaxos"] {
        let latency = |receive: &str| {
            let cost = format!("[cost]\nreceive = \"{receive}\"\nrequest = \"0s\"\n");
            run(&scenario(kind, 1, "10s", &cost))[0].metrics.decide_p50_ms
        };
        assert_eq!(latency("0s"), latency("100ms"), "{kind}");
    }
}

/// In the newest defaults, Byzantine logs put as many requests into a block.
#[test]
fn blocks_are_alike_in_the_newest_defaults() {
    for kind in ["pbft", "pbft-kv", "tendermint", "hotstuff", "mysticeti"] {
        let batch = |top: &str| {
            let text =
                format!("horizon = \"5s\"\n{top}\nprotocol = {{ kind = \"{kind}\", nodes = 4 }}\n");
            let read = of_text("a block", &text).unwrap_or_else(|_| panic!("invalid:\n{text}"));
            read.points[0].resolved()["protocol"]["batch"].as_u64()
        };
        assert_eq!(batch(""), Some(100), "{kind}");
        let is_pbft = kind.starts_with("pbft");
        assert_eq!(batch("defaults = 7"), Some(if is_pbft { 1 } else { 100 }), "{kind}");
    }
}

/// Settings that take a guarantee away: nothing is called a broken promise.
#[test]
fn a_protocol_promises_what_its_settings_keep() {
    let cases = [
        ("abd", "writers = \"one\"", "linearizability"),
        ("approximate-agreement", "rounds = 1", "epsilon_agreement"),
        ("swim", "sync = \"0s\"", "accuracy"),
        ("anti-entropy", "collect = \"age\"", "convergence"),
    ];
    for (kind, setting, property) in cases {
        let promises = |setting: &str| {
            let text = format!(
                "horizon = \"10s\"\nprotocol = {{ kind = \"{kind}\", nodes = 5, {setting} }}\n"
            );
            let read = of_text("a contract", &text).unwrap_or_else(|_| panic!("invalid:\n{text}"));
            read.points[0].simulation.contract().promise.includes(property)
        };
        assert!(!promises(setting), "{kind} with {setting} promises {property}");
        assert!(promises(""), "{kind} does not promise {property}");
    }
}

/// A steady load ends soon after the faults. That of a store is light too: with many open requests, the search for an
/// order gives up and judges nothing.
fn load(kind: &str, nodes: u32) -> &'static str {
    let read = of_text("a load", &scenario(kind, nodes, "60s", "")).expect("a valid scenario");
    let point = &read.points[0];
    match point.simulation.workload().rate {
        Some(_) if point.entry.problem == "kv" => {
            "workload = { until = \"15s\", rate = \"15/s\" }\n"
        }
        Some(_) => "workload.until = \"15s\"\n",
        None => "",
    }
}

/// Violations within the assumptions, over points with drawn settings.
fn broken_by_drawn_settings(kind: &str, nodes: u32, faults: &str) -> Vec<String> {
    const POINTS: u32 = 6;
    // Drawn timeouts are up to ten times as long, so the end of the faults is early.
    let text = scenario(kind, nodes, "60s", &(load(kind, nodes).to_owned() + faults));
    let text = format!("defaults = 8\n{text}[sweep]\ndraw = {POINTS}\n");
    let text = text.replace("liveness_timeout = \"10s\"", "liveness_timeout = \"40s\"");
    let read = of_text("drawn settings", &text).unwrap_or_else(|_| panic!("invalid:\n{text}"));
    let broken = read.points.iter().filter_map(|point| {
        let run = point.simulation.run(0);
        let is_broken = run
            .breaches
            .iter()
            .any(|breach| breach.assumptions_held && run.is_promised(breach.property));
        is_broken.then(|| format!("{kind}, {:?}: {}", point.params, run.reason))
    });
    broken.collect()
}

#[test]
#[ignore = "long: a search"]
fn no_drawn_settings_break_a_promise() {
    let chaos = "[[fault]]\nprofile = \"chaos\"\nuntil = \"10s\"\n";
    let wrong = protocols().into_par_iter().flat_map_iter(|(kind, nodes)| {
        ["", chaos]
            .into_iter()
            .flat_map(move |faults| broken_by_drawn_settings(kind, nodes, faults))
    });
    let wrong: Vec<String> = wrong.collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// A request that only one node has.
#[test]
fn whoever_needs_a_request_at_each_node_is_not_called_stalled_without() {
    let wrong = protocols().into_par_iter().flat_map_iter(|(kind, nodes)| {
        let one = "[workload]\nrequests = 1\n";
        // Negotiations end 10 s after a request is handled, which takes a moment.
        let text = scenario(kind, nodes, "60s", one).replace("\"10s\"", "\"11s\"");
        let stalled = run(&format!("defaults = 8\n{text}"));
        let stalled = stalled.into_iter().filter(|run| {
            run.verdict == Verdict::Unsafe
                || run.verdict == Verdict::Stalled && run.assumptions_held
        });
        stalled.map(|run| format!("{kind}, seed {}: {}", run.seed, run.reason)).collect::<Vec<_>>()
    });
    let wrong: Vec<String> = wrong.collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Five of nine agents want one option, and a round trip takes longer than the facilitator waits.
#[test]
fn a_minority_that_is_heard_first_outvotes_nobody() {
    let text = "horizon = \"30s\"\n[protocol]\nkind = \"consensus-builder\"\nnodes = 9\nown = \"100%\"\n\
                threshold = \"50%\"\nrounds = 1\nrule = \"plurality\"\npatience = \"100ms\"\n[network]\nlatency = \"60ms\"\n\
                [workload]\noptions = [\"a\", \"b\"]\nworth = [[9, 0], [9, 0], [9, 0], [9, 0], [0, 9], [0, 9], [0, 9], [0, 9], [0, 9]]\n";
    for run in run(text) {
        assert_ne!(run.verdict, Verdict::Unsafe, "{}", run.reason);
        let regret = run.gauges.iter().find(|it| it.metric.name == "regret_ratio");
        let regret = &regret.expect("a metric of decisions").measure;
        assert!(!matches!(regret, Measure::Value(lost) if *lost > 0.0), "{regret:?}");
    }
}
