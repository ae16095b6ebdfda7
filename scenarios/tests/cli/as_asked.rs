//! What was asked is what runs: relations over all protocols and their presets, in the short form.

use rayon::prelude::*;
use sampling::{sample, size};
use scenarios::registry;
use scenarios::scenario::{Scenario, of_text};
use serde_json::Value as Json;
use sim_core::id::NodeId;
use sim_core::outcome::{Measure, Outcome, Verdict};
use sim_core::trace::StepKind;

use crate::driver::Desk;

/// Each protocol without a preset and with each of its own, as a scenario that leaves all else open.
fn setups() -> Vec<String> {
    let of_entry = |entry: &'static sim_core::simulation::Entry| {
        let likes = entry.presets.iter().map(|preset| format!(", like = \"{}\"", preset.name));
        let likes = std::iter::once(String::new()).chain(likes);
        likes
            .map(|like| format!("defaults = 8\nprotocol = {{ kind = \"{}\"{like} }}\n", entry.name))
    };
    registry::entries().iter().flat_map(of_entry).collect()
}

fn read(text: &str) -> Scenario {
    of_text("a relation", text).unwrap_or_else(|_| panic!("invalid:\n{text}"))
}

/// Fails with everything that `wrong` says of any set-up, or if it applies to fewer than `least`.
#[track_caller]
fn holds_for_all(least: usize, wrong: impl Fn(&str) -> Option<Vec<String>> + Sync) {
    holds_for(&setups(), least, wrong);
}

/// The same for these set-ups.
#[track_caller]
fn holds_for(texts: &[String], least: usize, wrong: impl Fn(&str) -> Option<Vec<String>> + Sync) {
    let told = |text: &String| {
        Some(wrong(text)?.iter().map(|why| format!("{why} in {text:?}")).collect::<Vec<_>>())
    };
    let checked: Vec<Vec<String>> = texts.par_iter().filter_map(told).collect();
    assert!(checked.iter().all(Vec::is_empty), "{}", checked.concat().join("\n"));
    assert!(checked.len() >= least, "only {} set-ups were checked", checked.len());
}

fn censored(run: &Outcome) -> Vec<&'static str> {
    let censored = run.measures().filter(|(_, measure)| matches!(measure, Measure::Censored(_)));
    censored.map(|(metric, _)| metric.name).collect()
}

#[test]
fn without_a_fault_the_default_load_is_carried() {
    holds_for_all(setups().len(), |text| {
        let scenario = read(text);
        let (point, mut wrong) = (&scenario.points[0], Vec::new());
        let run = point.simulation.run(0);
        if let (Measure::Value(outage), Measure::Value(slowest)) =
            (run.metrics.unavailable_ms, run.metrics.decide_max_ms)
            && outage > slowest
        {
            wrong.push(format!(
                "an outage of {outage} ms, above the longest latency of {slowest} ms"
            ));
        }
        if run.unjudged.iter().any(|it| it.reason == "overloaded") || run.verdict != Verdict::Pass {
            wrong.push(format!("{} {} {:?}", run.verdict, run.reason, run.unjudged));
        }
        let missed: usize = run.requests.iter().map(|it| it.open.len()).sum();
        if missed > 0 {
            wrong.push(format!("{missed} requests that fell due are open"));
        }
        Some(wrong)
    });
}

#[test]
fn no_time_is_censored_for_a_crashed_node_that_is_tolerated() {
    holds_for(&sample(12, setups()), size(3, 44), |text| {
        let plain = read(text);
        let simulation = &plain.points[0].simulation;
        let (contract, last) = (simulation.contract(), simulation.setup().nodes - 1);
        if contract.liveness.faulty == 0 || contract.safety.faulty == 0 || last == 0 {
            return None;
        }
        // A driver fails the requests that it has sent to a silent node, so those have no time.
        if !plain.points[0].resolved()["protocol"]["driver"].is_null() {
            return Some(Vec::new());
        }
        let anyway = censored(&simulation.run(0));
        // Before the first request, and at the default moment.
        let wrong = ["at = \"0s\"\n", ""].into_iter().filter_map(|at| {
            let crashed =
                read(&format!("{text}[[fault]]\nkind = \"crash\"\ntarget = \"n{last}\"\n{at}"));
            let run = crashed.points[0].simulation.run(0);
            let mut open = censored(&run);
            open.retain(|metric| !anyway.contains(metric));
            (run.assumptions_held && !open.is_empty()).then(|| format!("{open:?} censored, {at:?}"))
        });
        Some(wrong.collect())
    });
}

#[test]
fn the_first_leader_that_is_named_leads_first() {
    holds_for_all(14, |text| {
        let ([keys, _], _) = scenarios::schema::own_keys(read(text).points[0].entry);
        keys.get("first_leader")?;
        let text = format!(
            "{}rate = \"2/s\"\nworkload.until = \"2s\"\n",
            text.replace(" }\n", ", first_leader = 2 }\n")
        );
        let scenario = read(&text);
        let wrong = (0..3).filter_map(|seed| {
            let (_, trace) = scenario.points[0].simulation.trace(seed);
            let leads = trace
                .steps
                .iter()
                .find(|step| step.kind == StepKind::Landmark && step.text().starts_with("Leader"));
            let first = leads.and_then(|step| step.node);
            (first != Some(NodeId(2))).then(|| format!("{first:?} leads first with seed {seed}"))
        });
        Some(wrong.collect())
    });
}

#[test]
fn the_nodes_liars_and_groups_that_are_named_are_those_of_the_run() {
    holds_for_all(45, |text| {
        let faults = "[[fault]]\nkind = \"lie\"\ntarget = 3\nat = \"0s\"\n\
                      [[fault]]\nkind = \"partition\"\ngroups = [\"a\", [\"b\", \"c\"]]\nat = \"0s\"\nfor = \"10ms\"\n";
        let text = format!(
            "{text}nodes = 6\nregions = [\"a\", \"b\", \"c\"]\nround_trip = \"2ms\"\nlimits.events = 2000\n{faults}"
        );
        // Bargains have two parties.
        let scenario = of_text("a relation", &text).ok()?;
        let run = scenario.points[0].simulation.run(0);
        let labels: Vec<String> =
            run.strikes.iter().map(|strike| strike.injected.to_string()).collect();
        let controller = if text.contains("primary-backup") { ", n6" } else { "" };
        let partition = format!("partition {{n0, n3}} | {{n1, n2, n4, n5{controller}}}");
        let is_right = labels
            .iter()
            .any(|label| label.starts_with("corrupt") && label.matches('n').count() == 3)
            && labels.contains(&partition);
        Some(if is_right { Vec::new() } else { vec![format!("{labels:?}")] })
    });
}

#[test]
#[ignore = "long: a sweep of many scenarios"]
fn words_and_the_file_that_saves_them_conclude_alike() {
    let mut questions: Vec<String> = registry::entries()
        .iter()
        .map(|entry| format!("protocol:{} crash=n0 for=1s", entry.name))
        .collect();
    questions.extend(
        [
            "byzantine-coordinator nodes=7 lie=5",
            "byzantine-coordinator nodes=7",
            "raft crash=2 nodes=3",
            "raft crash=leader outage=max<1ms",
        ]
        .map(str::to_owned),
    );
    questions.par_iter().enumerate().for_each(|(number, question)| {
        let desk = Desk::new(&format!("saved-{number}"));
        let conclusion = |line: &str| {
            let words = line.split(' ').chain(["--format", "json"]);
            let said = desk.synod(&words.collect::<Vec<_>>());
            let document: Json =
                serde_json::from_str(&said.out).unwrap_or_else(|_| panic!("{line}: {said:?}"));
            (said.code, document)
        };
        let (code, asked) =
            conclusion(&format!("{question} seeds=0..1 --no-figures --save saved.toml"));
        for line in ["saved.toml --no-figures", "sweep saved.toml --no-figures"] {
            let (again, document) = conclusion(line);
            assert_eq!(
                (again, &document["conclusion"]),
                (code, &asked["conclusion"]),
                "{question}: {line}"
            );
            assert!(!asked["conclusion"].is_null());
        }
        assert_eq!(conclusion("test saved.toml").0, code, "{question}: test");
    });
}
