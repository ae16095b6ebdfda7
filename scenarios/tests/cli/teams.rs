//! The user's own team in every use case of the manual.

use std::collections::BTreeMap;

use rayon::prelude::*;
use records::numbers::{amount, spoken};
use sampling::{is_whole_range, sample};
use serde_json::Value as Json;
use sim_core::rng::{ChaCha, Random as _, Stream, Streams};

use crate::driver::Desk;

type Row = BTreeMap<String, String>;

/// A line of `runs.csv`, and the properties that `failures.csv` has for it.
pub(crate) struct Run(Row, Vec<String>);

impl Run {
    pub(crate) fn number(&self, column: &str) -> Option<f64> {
        self.0.get(column)?.parse().ok()
    }

    #[track_caller]
    pub(crate) fn get(&self, column: &str) -> f64 {
        self.number(column).unwrap_or_else(|| panic!("no {column} in {:?}", self.0))
    }

    fn violates(&self, property: &str) -> bool {
        self.1.iter().any(|it| it == property)
    }
}

/// The sentences of a command and its runs. It must not be refused, fail or stay undecided.
pub(crate) fn sweep(desk: &Desk, line: &str) -> (String, Vec<Run>) {
    let flags = ["--no-figures", "--format", "json"];
    let said = desk.synod(&Vec::from_iter(line.split_whitespace().chain(flags)));
    assert!(said.code == 0 && !said.err.contains("catalog:"), "{line}\n{said:?}");
    let document: Json = serde_json::from_str(&said.out).expect("JSON");
    assert_ne!(document["conclusion"]["kind"], "undecided", "{line}");
    let sentences = document["conclusion"]["outcome"].as_array().expect("sentences");
    let [runs, failures] = ["runs", "failures"].map(|name| {
        let table = csv::Reader::from_path(desk.path(&format!("results/latest/{name}.csv")));
        Vec::<Row>::from_iter(table.expect(name).deserialize().map(|row| row.expect(name)))
    });
    let with_failures = |run: Row| {
        let own = failures.iter().filter(|it| it["run_id"] == run["run_id"]);
        let properties = own.map(|it| it["property"].clone()).collect();
        Run(run, properties)
    };
    let runs = runs.into_iter().map(with_failures).collect();
    (Vec::from_iter(sentences.iter().filter_map(Json::as_str)).join(" "), runs)
}

/// The names in the first table of the manual, and those without faults below it.
fn use_cases() -> Vec<&'static str> {
    let page = include_str!("../../../docs/agents.md");
    let table = page.lines().skip_while(|it| !it.starts_with("| use case")).skip(2);
    let commands = table.take_while(|it| it.starts_with('|')).filter_map(|it| it.split('`').nth(1));
    let mut names: Vec<&str> = commands.filter(|it| !it.contains([' ', '.'])).collect();
    names.extend(["consensus-voting", "consensus-raft", "consensus-gossip", "consensus-quorum"]);
    // A pipeline takes at most eight agents, and has tests of its own.
    names.retain(|it| *it != "pipeline");
    assert_eq!(names.len(), 30);
    names
}

struct Team {
    names: Vec<String>,
    /// In milliseconds.
    thinking: Vec<u64>,
    tokens: u64,
    options: Vec<&'static str>,
    /// Places among the options; none for a team that has a competence instead.
    opinions: Vec<usize>,
}

impl Team {
    fn draw(random: &mut ChaCha, use_case: &str) -> Self {
        const STEMS: [&str; 4] = ["planner", "gpt-4.", "meta/llama3:", "prüfer_"];
        let size = match use_case {
            "negotiation" => 2,
            "critical-decisions" => 4 + random.below(22),
            _ => 3 + random.below(23),
        };
        let name = |place| format!("{}{place}", STEMS[random.below(4) as usize]);
        let names = (0..size).map(name).collect();
        let slowest = [0, 300, 20_000, 120_000][random.below(4) as usize];
        let thinking = (0..size).map(|_| slowest / (1 + random.below(3))).collect();
        let options = ["Postgres", "Mongo", "SQLite"][..2 + random.below(2) as usize].to_vec();
        let voters = if random.below(4) == 0 { 0 } else { size };
        // Mostly the first option, so that many votes are decided.
        let opinion = |_| (random.below(12) as usize).saturating_sub(12 - options.len());
        let opinions = (0..voters).map(opinion).collect();
        Self { names, thinking, tokens: 1 + random.below(999), options, opinions }
    }

    /// The option of the majority, if the third agent is against it.
    fn vetoed(&self) -> Option<&'static str> {
        let votes = |option: usize| self.opinions.iter().filter(|it| **it == option).count();
        let option = (0..self.options.len()).find(|it| 2 * votes(*it) > self.names.len())?;
        (self.opinions[2] != option).then(|| self.options[option])
    }

    fn words(&self) -> String {
        let thinking = Vec::from_iter(self.thinking.iter().map(|it| format!("{it}ms"))).join(",");
        let opinions = Vec::from_iter(self.opinions.iter().map(|it| self.options[*it])).join(",");
        let views = if opinions.is_empty() {
            "competence=80%".to_owned()
        } else {
            format!("opinions={opinions}")
        };
        format!(
            "agents={} thinking={thinking} tokens={} price=0.5 {views}",
            self.names.join(","),
            self.tokens
        )
    }

    fn file(&self) -> String {
        let mut text = String::new();
        for (place, name) in self.names.iter().enumerate() {
            let (thinking, tokens) = (self.thinking[place], self.tokens);
            text += &format!("[[agent]]\nname = \"{name}\"\nthinking = \"{thinking}ms\"\n");
            text += &format!("tokens = {tokens}\nprice = 0.5\nweight = 1\n");
            text += &match self.opinions.get(place) {
                Some(opinion) => format!("opinion = \"{}\"\n", self.options[*opinion]),
                None => "competence = \"80%\"\n".to_owned(),
            };
        }
        text
    }
}

/// What the sentence about one run of a vote must say.
fn of_vote(run: &Run, team: &Team, byzantine: usize) -> String {
    let missing = (team.names.len() - byzantine) as f64 - run.get("decided_nodes_count");
    let option = run.number("decided_option_index").map(|it| team.options[it as usize]);
    match option {
        _ if run.violates("agreement") => "disagree in 1 of 1 runs".to_owned(),
        _ if team.opinions.is_empty() => {
            format!("in {} of the runs", amount("right_ratio", run.get("right_ratio")))
        }
        None => "reach no decision".to_owned(),
        Some(option) if run.get("undecided_ratio") == 1.0 => {
            format!("decide {option}, by default in 100 %")
        }
        Some(option) if missing == 0.0 => format!("all decide {option}"),
        Some(option) => format!("decide {option}, but {missing} of them never decide"),
    }
}

/// The parts that the sentences must have, from the runs alone. Each configuration has one run.
fn expected(use_case: &str, team: &Team, runs: &[Run]) -> Vec<String> {
    let (size, first) = (team.names.len(), &runs[0]);
    let count = |property: &str| {
        format!(
            "in {} of {} runs",
            runs.iter().filter(|it| it.violates(property)).count(),
            runs.len()
        )
    };
    let highest = |column: &str| {
        amount(column, runs.iter().filter_map(|it| it.number(column)).fold(0.0, f64::max))
    };
    let each = |words: &str, column: &str| {
        let lowest = runs.iter().map(|it| it.get(column)).fold(f64::MAX, f64::min);
        vec![format!("{words} {}", amount(column, lowest)), highest(column)]
    };
    let latency = || spoken(first.get("decide_p50_ms"));
    match use_case {
        "byzantine-coordinator" => {
            Vec::from_iter(runs.iter().zip((size - 1) / 3..).flat_map(|(run, liars)| {
                [format!("With {liars} of {size} agents Byzantine"), of_vote(run, team, liars)]
            }))
        }
        "code-review" if team.opinions.is_empty() => {
            vec![format!("in {} of the runs", highest("right_ratio"))]
        }
        "code-review" => vec![of_vote(first, team, 0)],
        "consensus-builder" => vec![
            format!("The {size} agents "),
            of_vote(first, team, 0),
            format!("in round {}, for {} tokens", highest("rounds_count"), highest("tokens_count")),
        ],
        "approval-with-veto" if team.vetoed().is_some() => {
            assert_eq!(first.number("decided_option_index"), None);
            Vec::from_iter(
                team.vetoed()
                    .map(|it| format!("do not decide {it}, since {} vetoes it", team.names[2])),
            )
        }
        "approval-with-veto" | "m-of-n-approval" | "feature-flag" | "consensus-voting" => {
            vec![of_vote(first, team, 0)]
        }
        "critical-decisions" => {
            vec![format!("With {} of {size} agents", (size - 1) / 3), count("agreement")]
        }
        "raft-manager" => vec![format!("With {size} agents"), latency()],
        "configuration-management" => vec![count("linearizability"), latency()],
        "sequential-work" => {
            vec![
                format!("{} of {} steps", first.get("ops_ok_count"), first.get("ops_count")),
                latency(),
            ]
        }
        "gossip-coordinator" => {
            assert_eq!(first.get("residue_ratio"), 0.0);
            let (round, time) =
                (first.get("rounds_all_count"), spoken(first.get("informed_all_ms")));
            vec![format!("All {size} agents know it by round {round}, after {time}.")]
        }
        "crdt-synchronizer" => vec![
            format!("all {size} agents"),
            highest("convergence_ms"),
            format!(
                "discards {} of {}",
                highest("updates_discarded_count"),
                amount("updates_count", runs[1].get("updates_count"))
            ),
        ],
        "quorum-manager" => Vec::from_iter(runs.iter().filter_map(|run| {
            let stale = amount("stale_reads_ratio", run.number("stale_reads_ratio")?);
            Some(format!(
                "of {size}: {stale} stale reads, {}",
                amount("in_time_ratio", run.get("in_time_ratio"))
            ))
        })),
        "security-manager" => vec![
            format!("defences = all, 0 % of the attacks on {size} agents"),
            format!("{} of the attacks", highest("attack_success_ratio")),
        ],
        "negotiation" => vec![
            format!("fail to agree in {}", highest("broken_down_ratio")),
            highest("welfare_min_ratio"),
        ],
        "access-control" => {
            vec![format!("Users make {}", highest("attempts_count")), count("authority")]
        }
        "credential-management" => vec![count("revocation_freshness"), count("authenticity")],
        "audit-logging" => Vec::from_iter(runs.iter().map(|run| {
            assert!(run.get("attempts_count") > 0.0, "the keeper attacks");
            format!("deceived in {} of 1 runs", u8::from(run.violates("log_consistency")))
        })),
        "threat-detection" => {
            Vec::from_iter(runs.iter().zip([5, 10, 20]).map(|(run, threshold)| {
                let share = amount("detected_ratio", run.get("detected_ratio"));
                format!("threshold = {threshold}, the attacker is detected in {share} of the runs")
            }))
        }
        "lease" => each("Work waited", "job_wait_ms"),
        "membership/management" => {
            assert_eq!(first.get("false_deaths_count"), 0.0);
            vec!["No live member was declared dead".to_owned()]
        }
        "failure-detection" => each("Detecting the crash everywhere took", "detect_all_ms"),
        "shared-state" | "concurrent-editing" | "offline-first" => {
            each("All replicas converged. Convergence took", "convergence_ms")
        }
        "spreading-updates" | "consensus-gossip" => {
            assert_eq!(first.get("residue_ratio"), 0.0);
            each("Every correct node learned the rumour. Reaching 99 % took", "informed_99_ms")
        }
        "consensus-raft" => each("A request took", "decide_p50_ms"),
        "consensus-quorum" => {
            [each("Reads took", "read_latency_p50_ms"), each("Writes took", "write_latency_p50_ms")]
                .concat()
        }
        _ => panic!("the sentence of {use_case} is not checked"),
    }
}

/// Each call is charged once, and takes its time.
fn check_calls(run: &Run, team: &Team, line: &str) {
    let Some(price) = run.number("price_units") else { return };
    let calls = price / 0.5;
    assert_eq!(run.get("tokens_count"), calls * team.tokens as f64, "{line}");
    if run.0["protocol"] == "consensus-builder" {
        let fastest = team.thinking.iter().min().copied().unwrap_or(0) as f64;
        let rounds = run.get("rounds_count");
        assert!(calls <= rounds * team.names.len() as f64, "{line}");
        assert!(run.number("decision_ms").is_none_or(|time| time >= rounds * fastest), "{line}");
    } else if run.0["protocol"] == "voting" {
        assert_eq!(calls, team.names.len() as f64, "{line}");
    } else if run.0["protocol"] == "concession" {
        assert_eq!(calls, 2.0 * run.get("rounds_count"), "{line}");
    } else if run.0["protocol"] == "lease" {
        assert_eq!(
            calls,
            (run.get("executions_per_job_ratio") * run.get("ops_count")).round(),
            "{line}"
        );
    } else if let Some(updates) = run.number("agent_updates_count") {
        assert_eq!(calls, (updates * run.get("attempts_per_update_ratio")).round(), "{line}");
    } else {
        assert_eq!(calls, run.get("ops_count"), "{line}");
    }
}

/// `SYNOD_SEED` draws other teams.
#[test]
#[ignore = "long: a search"]
fn every_mechanism_takes_drawn_teams() {
    let seed = std::env::var("SYNOD_SEED").ok().and_then(|it| it.parse().ok()).unwrap_or(0);
    // `lease` is a protocol, and has no mechanism.
    use_cases().par_iter().filter(|it| **it != "lease").for_each(|use_case| {
        let place = use_cases().iter().position(|it| it == use_case).expect("one of them");
        let desk = Desk::new(&format!("mechanism-{place}"));
        let mut random = Streams::new(seed).chacha(Stream::Load, place as u64);
        let team = Team::draw(&mut random, use_case);
        desk.put("team.toml", team.file());

        let mut results = Vec::new();
        for words in [team.words(), "team=team.toml".to_owned()] {
            let line = format!("{use_case} {words} --seeds 0..1");
            let (_, runs) = sweep(&desk, &line);
            assert_eq!(runs.len(), 1, "{line}: a mechanism has no rows");
            check_calls(&runs[0], &team, &line);
            results
                .push(["decided_option_index", "ops_count"].map(|column| runs[0].number(column)));
        }
        assert_eq!(results[0], results[1], "{use_case}: a file says what the words say");
    });
}

#[test]
fn order_and_names_of_agents_do_not_change_a_decision() {
    let deciding = [
        "byzantine-coordinator",
        "critical-decisions",
        "code-review",
        "m-of-n-approval",
        "approval-with-veto",
        "consensus-builder",
        "consensus-voting",
    ];
    sample(1, deciding.iter().enumerate().rev()).into_par_iter().for_each(|(place, use_case)| {
        let desk = Desk::new(&format!("team-order-{place}"));
        let mut random = Streams::new(0).chacha(Stream::Load, place as u64);
        let mut decided = 0;
        for _ in 0..5 {
            // Each agent has an opinion, a time and perhaps the veto, and takes them to its new place.
            let options = &["approve", "reject", "defer"][..2 + random.below(2) as usize];
            let draw = |agent| {
                (
                    options[random.below(options.len() as u64 + 1) as usize % options.len()],
                    1 + random.below(30),
                    agent == 0,
                )
            };
            let mut agents = Vec::from_iter((0..4 + place % 4).map(draw));

            let decisions = ["a", "zed", "m"].map(|stem| {
                for last in (1..agents.len()).rev() {
                    agents.swap(last, random.below(last as u64 + 1) as usize);
                }
                let listed = |text: &dyn Fn(usize) -> String| {
                    Vec::from_iter((0..agents.len()).map(text)).join(",")
                };
                let mut line = format!(
                    "{use_case} agents={} opinions={} thinking={} --seeds 0..2",
                    listed(&|at| format!("{stem}{at}x")),
                    listed(&|at| agents[at].0.to_owned()),
                    listed(&|at| format!("{}s", agents[at].1)),
                );
                match *use_case {
                    "approval-with-veto" => {
                        let holder = agents.iter().position(|agent| agent.2).expect("a holder");
                        line += &format!(" veto={stem}{holder}x");
                    }
                    // The crash of the facilitator takes its opinion out of the vote.
                    "consensus-builder" => line += " faults=none",
                    _ => {}
                }
                let (_, runs) = sweep(&desk, &line);
                let resolved: toml::Table =
                    desk.text("results/latest/scenario.resolved.toml").parse().expect("TOML");
                let name = |run: &Run| {
                    Some(
                        resolved["workload"]["options"]
                            [run.number("decided_option_index")? as usize]
                            .to_string(),
                    )
                };
                (Vec::from_iter(runs.iter().map(name)), line)
            });
            assert!(decisions.iter().all(|it| it.0 == decisions[0].0), "{decisions:#?}");
            decided += usize::from(decisions[0].0[0].is_some());
            if decided > 0 && !is_whole_range() {
                break;
            }
        }
        assert!(decided > 0, "{use_case} never decided");
    });
}

/// `SYNOD_SEED` draws other teams.
#[test]
#[ignore = "long: a search"]
fn every_example_adapts_to_drawn_teams() {
    let seed = std::env::var("SYNOD_SEED").ok().and_then(|it| it.parse().ok()).unwrap_or(0);
    use_cases().par_iter().enumerate().for_each(|(place, use_case)| {
        let desk = Desk::new(&format!("team-{place}")).verbatim();
        let mut random = Streams::new(seed).chacha(Stream::Load, place as u64);
        let is_file = random.below(2) == 0;
        let team = Team::draw(&mut random, use_case);
        desk.put("team.toml", team.file());
        let words = if is_file { "team=team.toml".to_owned() } else { team.words() };
        let (options, run) = (team.options.join(","), random.below(1_000));
        let line = format!(
            "{use_case} {words} options={options} example=false --seeds {run}..{}",
            run + 1
        );
        let (mut sentences, runs) = sweep(&desk, &line);
        // Without sentences of its own, a use case has those of its problem on the screen.
        if sentences.is_empty() {
            sentences =
                crate::outputs::flat(&desk.says(&format!("{line} --no-figures"), 0, "PASS").out);
        }
        for part in expected(use_case, &team, &runs) {
            assert!(sentences.contains(&part), "{line}\nno `{part}` in: {sentences}");
        }
        runs.iter().for_each(|run| check_calls(run, &team, &line));
    });
}

#[test]
fn one_liar_too_many_splits_the_honest_agents_at_every_size() {
    sampling::size(4..=4_usize, 3..=16).into_par_iter().for_each(|size| {
        let desk = Desk::new(&format!("team-liars-{size}"));
        let (team, f) = (format!("byzantine-coordinator agents={size} seeds=0..2"), (size - 1) / 3);
        let (sentences, _) = sweep(&desk, &team);
        let liars =
            if f > 0 { " No strategy of the liars does more harm than another." } else { "" };
        assert_eq!(
            sentences,
            format!("With {f} of {size} agents Byzantine, the honest ones all decide yes.{liars}")
        );
        desk.says(&format!("{team} byzantine=f+1 --no-figures"), 10, "the honest ones disagree");

        let (sentences, _) = sweep(&desk, &format!("{team} example=false"));
        let both = format!(
            "With {f} of {size} agents Byzantine, the honest ones all decide React. \
             With {} of {size} agents Byzantine, the honest ones disagree in 2 of 2 runs.",
            f + 1
        );
        assert_eq!(sentences, both);
    });
}

#[test]
fn each_round_takes_a_model_call_and_slow_agents_keep_their_vote() {
    let desk = Desk::new("team-rounds");
    for (thinking, slowest) in [("20s", 20_000.0), ("1s,2m,5s", 120_000.0)] {
        let line = format!(
            "consensus-builder example=false thinking={thinking} crash=none loss=0% seeds=0..3"
        );
        let (sentences, runs) = sweep(&desk, &line);
        assert_eq!(sentences, "The 5 agents all decide rework, in round 3, for 7500 tokens.");
        for run in runs {
            assert!((3.0..3.1).contains(&(run.get("decision_ms") / slowest)), "{:?}", run.0);
        }
    }
}

#[test]
fn agents_take_turns_and_a_crashed_one_makes_no_calls() {
    let desk = Desk::new("team-turns");
    let plan = "sequential-work agents=a,b,c thinking=10s tokens=1,100,10000 requests=6 seeds=0..1";
    for (fault, tokens) in [("crash=none", 20_202.0), ("crash=c at=0s", 303.0)] {
        let (_, runs) = sweep(&desk, &format!("{plan} {fault}"));
        assert_eq!(runs[0].get("tokens_count"), tokens);
        assert!(runs[0].get("last_decide_ms") >= 60_000.0);
    }
}

#[test]
fn the_example_does_not_judge_another_case() {
    let desk = Desk::new("team-examples");
    for (line, code, part) in sample(
        3,
        [
            ("code-review competence=95% rule=majority", 0, "truth.competence=[95%]"),
            (
                "m-of-n-approval agents=5 opinions=approve,approve,approve,reject,reject",
                0,
                "all decide approve",
            ),
            (
                "offline-first partition=n0 for=30s rate=1/s",
                0,
                "have received each other's updates",
            ),
            (
                "byzantine-coordinator agents=7 byzantine=2,3 strategy=equivocate",
                10,
                "FAIL at lie=3, not at 2",
            ),
            (
                "byzantine-coordinator agents=7 example=false adversary.against=n1 adversary.rushing=false",
                0,
                "but 1 of them never decides",
            ),
            ("feature-flag opinions=on,on,off,on,on,off", 0, "they all decide on"),
            ("failure-detection period=5s example=false", 0, "timeout – 20s"),
            (
                "quorum-manager crash=3 adapt=[faults,expectations]",
                11,
                "write_quorum=all ✗ 2 stalled ✗ 2 stalled",
            ),
            ("quorum-manager write_quorum=2,3 faults=none", 0, "no faults"),
            ("gossip-coordinator agents=12 crash=[n3,n4] at=0s", 0, "All remaining agents know it"),
            ("gossip-coordinator agents=12 partition=[n3,n4] at=0s", 0, "10 of 12 agents know it"),
            ("negotiation outcomes=[[9,1],[6,6],[1,9]]", 0, "compromise is (6, 6)"),
            (
                "quorum-manager agents=east,west,north thinking=15s crash=east W=3 R=1",
                11,
                "no write quorum of 3",
            ),
            ("quorum-manager agents=3 example=false", 0, "keys 1 · timeout 200 ms"),
            ("membership/management agents=6 example=false", 0, "turnover 50%"),
            (
                "membership/management agents=6 crash=n2 period=10s",
                0,
                "in the median run. All notice the crash after",
            ),
            ("raft-manager faults=none", 0, "nodes · no faults ·"),
            ("negotiation faults=none", 0, "nodes · no faults ·"),
            (
                "m-of-n-approval opinions=approve,approve,reject,reject,reject",
                0,
                "all decide reject",
            ),
            (
                "consensus-voting agents=3 opinions=Mongo,Postgres,postgres",
                0,
                "all decide Postgres",
            ),
            (
                "failure-detection agents=4 protocol=heartbeat period=2s timeout=10s crash=none pause=n1 for=5s",
                0,
                "✓ No live member was declared dead",
            ),
            (
                "failure-detection agents=4 timeout=10s example=false",
                0,
                "for that of heartbeat, write protocol.timeout=10s",
            ),
            (
                "sequential-work agents=3 thinking=5s,40s,15s requests=9 faults=none",
                0,
                "done after 181 s",
            ),
            ("lease takes=30s lease=60s agents=2 rate=0.1/s", 20, "Overloaded at 0.1/s"),
            ("code-review competence=95% right<10%", 12, "FAIL"),
        ],
    ) {
        desk.says(&format!("{line} seeds=0..2 --no-figures"), code, part);
    }
}

#[test]
fn names_are_targets_and_stand_for_their_nodes() {
    let desk = Desk::new("team-names");
    let team = "agents=planner,gpt-4.1,tester";
    let crash = format!("raft-manager {team} crash=gpt-4.1");
    desk.says(&format!("{crash} seeds=0..1 --no-figures -o out"), 0, "crash gpt-4.1, permanently");
    desk.says("trace out --run 0", 0, "crash {gpt-4.1}");
    desk.says(&format!("trace {crash} --all --to 100ms"), 0, "tester ^ boots");

    if !is_whole_range() {
        return;
    }
    desk.says(&format!("trace consensus-builder {team} --record"), 0, "| gpt-4.1 |");
    desk.says(&format!("trace {crash} --chart run.svg"), 0, "run.svg");
    assert!(desk.text("run.svg").contains("gpt-4.1"));
    // The keeper of a lease comes before the workers.
    desk.says(&format!("trace lease {team} crash=planner"), 0, "crash {planner}");
    let vote = format!("voting {team} opinions=yes,no,yes seeds=0..1 --no-figures");
    for more in [
        "rule=majority weights.gpt-4.1=3",
        "roster=gpt-4.1",
        "always.tester=no",
        "quorum=choose(1,gpt-4.1)",
    ] {
        desk.says(&format!("{vote} {more}"), 0, "all decide no");
    }
    desk.put("twice.toml", "[[agent]]\nname = \"a\"\n[[agent]]\nname = \"a\"\n");
    desk.put("some.toml", "[[agent]]\nname = \"a\"\nopinion = \"x\"\n[[agent]]\nname = \"b\"\n");
    for (words, part) in [
        (format!("{team} crash=planer"), "did you mean `planner`?"),
        (format!("{team} nodes=5"), "the team needs 3 nodes"),
        ("agents=leader,coder".to_owned(), "already has a meaning"),
        ("team=twice.toml".to_owned(), "twice.toml:4"),
        ("team=some.toml".to_owned(), "other agents have `opinion`"),
        ("team=missing.toml".to_owned(), "cannot read the team"),
    ] {
        desk.says(&format!("raft-manager {words}"), 3, part);
    }
}

/// A desk with `crew.toml`, in which one slow agent outweighs the two others.
fn with_crew(name: &str) -> Desk {
    let desk = Desk::new(name);
    let agent = |(name, thinking, weight, opinion)| {
        format!(
            "[[agent]]\nname = \"{name}\"\nthinking = \"{thinking}s\"\nweight = {weight}\nopinion = \"{opinion}\"\n"
        )
    };
    let crew =
        [("scout", 4, 1, "Kafka"), ("architect", 45, 3, "NATS"), ("auditor", 12, 1, "Kafka")];
    desk.put("crew.toml", crew.map(agent).concat());
    desk
}

#[test]
fn a_fixed_answer_replaces_the_dissent_of_the_example() {
    let line =
        "approval-with-veto agents=legal,sales,ops,finance voters.veto=legal always.legal=reject";
    let said = Desk::new("team-always").verbatim().says(
        &format!("{line} thinking=10s seeds=0..2 --no-figures"),
        0,
        "say reject, approve, approve, approve, they decide reject",
    );
    assert!(!said.out.contains("Some agents"), "{said:?}");
}

#[test]
fn weights_count_or_are_warned_of() {
    let desk = with_crew("team-weights");
    for (line, part) in sample(
        2,
        [
            ("consensus-voting team=crew.toml", "all decide NATS"),
            ("consensus-voting team=crew.toml deadline=20s", "reach no decision"),
            ("voting team=crew.toml", "all decide NATS"),
            ("voting team=crew.toml quorum=2", "! The team's weights do not count"),
            ("consensus-builder agents=3 voters.weights=1,3,1", "has no use for `voters.weights`"),
            ("consensus-builder team=crew.toml", "! The team's weights do not count"),
        ],
    ) {
        desk.says(&format!("{line} seeds=0..2 --no-figures"), 0, part);
    }
}

#[test]
fn an_attack_that_nobody_tried_does_not_pass() {
    let desk = Desk::new("team-attacks").verbatim();
    let line = "security-manager agents=triage,billing,intern thinking=2s seeds=0..2 --no-figures";
    desk.says(&format!("{line} byzantine=intern"), 0, "attack=overreach");
    desk.says(&format!("{line} faults=none"), 20, "NOT TESTED");

    if !is_whole_range() {
        return;
    }
    desk.says(&format!("{line} byzantine=broker attack=overreach"), 20, "NOT TESTED");

    let line = format!("{line} adapt=[agents,size,expectations]");
    let said = desk.says(&format!("{line} byzantine=intern"), 0, "attack=tampering ✓ 0 %");
    assert!(!said.out.contains("no attack"), "{said:?}");
    let said = desk.says(&format!("{line} byzantine=broker"), 0, "No attacker tried");
    assert!(said.out.contains("? no attack") && !said.out.contains("✓ no attack"), "{said:?}");
}

#[test]
fn ordinary_latency_is_no_outage() {
    let desk = with_crew("team-outage").verbatim();
    let line = format!("raft-manager seeds=0..{} --no-figures", sampling::size(2, 10));
    for target in sample(1, ["architect", "none"]) {
        desk.says(&format!("{line} team=crew.toml crash={target}"), 0, "no outage)");
    }
    let said = desk.says(&format!("{line} agents=a,b,c crash=leader"), 0, "work stops for");
    assert!(!said.out.contains("no outage"), "{said:?}");
}

#[test]
fn several_names_point_to_the_list() {
    let desk = with_crew("team-lists");
    for (words, code, part) in [
        ("agents=al,bo,cy,flo byzantine=bo,flo", 0, "write 'byzantine=[bo,flo]'"),
        ("team=crew.toml crash=scout,auditor byzantine=none", 0, "write 'crash=[scout,auditor]'"),
        ("agents=al,bo,cy,flo byzantine=bo+flo", 3, "`bo+flo` is not a target"),
    ] {
        desk.says(&format!("byzantine-coordinator {words} seeds=0..1 --no-figures"), code, part);
    }
}

#[test]
fn a_stalled_store_names_the_quorum_that_it_lacks() {
    let line =
        "quorum-manager agents=a,b,c,d,e read_quorum=2 write_quorum=4 crash=[b,e] thinking=3s";
    let part = "tolerates 1; the 3 nodes left are no write quorum of 4.";
    Desk::new("team-quorum").says(&format!("{line} seeds=0..2 --no-figures"), 11, part);
}

#[test]
fn a_veto_rejects_in_any_order_of_the_options() {
    let desk = Desk::new("team-veto");
    let line =
        "approval-with-veto agents=dev,qa,sec veto=sec opinions=merge,merge,block seeds=0..1";
    for options in ["", "options=block,merge", "options=merge,block", "options=wait,merge,block"] {
        let (sentences, runs) = sweep(&desk, &format!("{line} {options}"));
        assert!(sentences.ends_with("do not decide merge, since sec vetoes it."), "{sentences}");
        assert_eq!(runs[0].number("decided_option_index"), None);
    }
    desk.says(&format!("{line} default=block"), 0, "decide block, since sec vetoes merge");
}

#[test]
fn times_are_those_of_the_work() {
    let desk = Desk::new("team-times");
    let plan = "sequential-work agents=plan,code,test,ship requests=8";
    for (line, column, seconds) in sample(
        2,
        [
            (
                "negotiation outcomes=[[9,1],[7,4],[6,6],[4,7],[1,9]] thinking=12s loss=0%",
                "decide_max_ms",
                36.0,
            ),
            // Both begin at once; the offers of the second and third round follow each other.
            (
                "alternating-offers pie=10 assumed=0% rounds=3 thinking=10s,20s",
                "decide_max_ms",
                50.0,
            ),
            (&format!("{plan} thinking=10s,2m,30s,5s crash=code at=0s"), "unavailable_ms", 120.0),
            (&format!("{plan} thinking=10s crash=ship at=0s"), "unavailable_ms", 10.0),
        ],
    ) {
        let (_, runs) = sweep(&desk, &format!("{line} seeds=0..1"));
        assert_eq!((runs[0].get(column) / 1_000.0).round(), seconds, "{line}");
    }
    let vote =
        "consensus-voting agents=a,b,c opinions=ship,hold,hold thinking=5s,50s,60s deadline=10s";
    desk.says(&format!("{vote} seeds=0..2 --no-figures"), 0, "ship 0 % 10 s");
}

#[test]
fn filters_exports_and_tables_have_the_names() {
    let desk = Desk::new("team-exports").verbatim();
    desk.put("calls.csv", "question,truth,\"big, slow\",bo,cy\nq1,-5,-5,-5,7\n");
    for vote in sample(1, ["voting agents=al,bo,cy", "calls.csv"]) {
        for (export, part) in sample(
            2,
            [
                ("text", "bo ^ boots"),
                ("mermaid", "participant n1 as bo"),
                ("shiviz", "bo {\"bo\":1}"),
                ("perfetto", "{\"name\":\"bo\"}"),
                ("ndjson", "\"n1\":\"bo\""),
            ],
        ) {
            let said = desk.says(&format!("trace {vote} --node bo --export {export}"), 0, part);
            assert!(!said.out.contains("cy ^ boots"), "{said:?}");
        }
        desk.says(&format!("trace {vote} --node bob"), 2, "did you mean `bo`?");
    }
    desk.says("trace calls.csv", 0, "options: A = -5, B = 7");
    desk.synod(&["calls.csv", "cascade=[\"bo\",\"cy\",\"big, slow\"]", "--no-figures"]).exits(0);
    assert!(desk.text("results/latest/decisions.csv").contains("q1,-5,-5,right"));

    if !is_whole_range() {
        return;
    }
    desk.says(
        "byzantine-coordinator agents=al,bo,cy,di byzantine=[al,bo] seeds=0..1 -o out",
        10,
        "FAIL",
    );
    assert!(desk.text("out/latest/failures.csv").contains("cy decided"));
    desk.says("replay out --run 0 --node di", 10, "di ^ boots");
}
