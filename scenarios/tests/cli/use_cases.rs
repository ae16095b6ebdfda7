//! The mechanism of a use case runs the team that was written, and nothing of the example.

use std::fs;

use sampling::{is_whole_range, sample};
use scenarios::catalog;

use crate::driver::Desk;
use crate::pages::root;
use crate::teams::sweep;

#[test]
fn a_mechanism_has_no_team_criteria_or_sweep() {
    let examples = catalog::built_in();
    let mut count = 0;
    for file in fs::read_dir(root().join("scenarios/mechanisms")).expect("the folder") {
        let path = file.expect("a file").path();
        let name = path.file_stem().and_then(|it| it.to_str()).expect("a name");
        let mechanism: toml::Table = fs::read_to_string(&path).expect(name).parse().expect(name);

        let allowed =
            ["title", "answer", "protocol", "workload", "adversary", "fault", "mechanism"];
        assert!(mechanism.keys().all(|key| allowed.contains(&key.as_str())), "{name}");
        for key in ["nodes", "criteria", "opinions", "conduct", "thinking"] {
            let has_key = |table: &toml::Value| table.get(key).is_some();
            assert!(
                !["protocol", "workload"].iter().filter_map(|it| mechanism.get(*it)).any(has_key),
                "{name}: {key}"
            );
        }
        let faults = mechanism.get("fault").and_then(toml::Value::as_array);
        assert!(faults.is_none_or(|faults| faults.len() == 1), "{name}");

        // The example of `critical-decisions` orders a sequence of them, and its stored runs need that protocol.
        let is_extended = examples
            .iter()
            .any(|(_, text)| text.contains(&format!("extends = \"mechanism:{name}\"")));
        assert_eq!(is_extended, name != "critical-decisions", "{name}");
        count += 1;
    }
    assert!(count >= 30, "{count}");
}

#[test]
fn a_liar_casts_its_written_opinion() {
    let desk = Desk::new("use-liars");
    let team = "byzantine-coordinator agents=A,B,C,D seeds=10";
    let (sentences, _) = sweep(&desk, &format!("{team} opinions=React,React,Vue,React"));
    assert!(sentences.contains("all decide React. 3 of 4 agents say React"), "{sentences}");
    let (sentences, _) = sweep(&desk, &format!("{team} opinions=React,React,Vue,Vue byzantine=D"));
    assert!(sentences.contains("reach no decision"), "{sentences}");

    if !is_whole_range() {
        return;
    }
    // The third ballot for React is that of the slowest agent, unless the liar may change its own.
    let opinions = [("A", "React", 1), ("B", "React", 2), ("C", "Vue", 3), ("D", "React", 60)];
    let agent = |(name, opinion, seconds)| {
        format!("[[agent]]\nname = '{name}'\nopinion = '{opinion}'\nthinking = '{seconds}s'\n")
    };
    desk.put("team.toml", opinions.map(agent).concat());
    let words = format!("{team} opinions=React,React,Vue,React thinking=1s,2s,3s,60s");
    for team in [words.as_str(), "byzantine-coordinator team=team.toml seeds=10"] {
        let (sentences, runs) = sweep(&desk, &format!("{team} byzantine=C"));
        assert!(sentences.contains("all decide React"), "{sentences}");
        assert!(
            runs.iter().all(|run| (60_000.0..60_100.0).contains(&run.get("decision_ms"))),
            "{team}"
        );
        let (_, runs) = sweep(&desk, &format!("{team} byzantine=C strategy=equivocate"));
        assert!(runs.iter().any(|run| run.get("decision_ms") < 4_000.0), "{team}");
    }
}

#[test]
fn a_fault_of_the_user_replaces_that_of_the_mechanism() {
    let desk = Desk::new("use-faults").verbatim();
    let seeds = sampling::size(1, 3);
    let team = format!("configuration-management agents=5 thinking=40s seeds={seeds}");
    desk.says(&format!("{team} --no-figures"), 0, "crash leader");
    let said =
        desk.says(&format!("{team} partition=[n0,n1] for=3m rto<50s --no-figures"), 0, "PASS");
    assert!(!said.out.contains("crash"), "{said:?}");
}

#[test]
fn an_event_that_never_occurred_is_not_tested() {
    let desk = Desk::new("use-untested").verbatim();
    let line = "credential-management agents=4 thinking=5s validity=15m seeds=1 --no-figures";
    let said = desk.says(&format!("{line} --save keys.toml"), 20, "NOT TESTED");
    assert!(said.out.contains("workload.until=1800s") && !said.out.contains('✓'), "{said:?}");
    desk.says("test keys.toml", 20, "a key expired");
    if is_whole_range() {
        desk.says(&format!("{line} workload.until=1800s"), 0, "after its expiry in 0 of 1");
        let said = desk.synod(&[
            "credential-management",
            "agents=4",
            "defences=all but revocation",
            "seeds=2",
            "--no-figures",
        ]);
        assert!(crate::outputs::flat(&said.out).contains("after its expiry in 2 of 2"), "{said:?}");
    }

    let saved = desk.text("keys.toml");
    assert!(!saved.contains("adapt") && !saved.contains("example"), "{saved}");
}

#[test]
fn an_attacker_that_never_attacks_tests_nothing() {
    let desk = Desk::new("use-idle-attacker");
    for line in sample(
        1,
        [
            "credential-management agents=a,b,c byzantine=c attack=replay defences=none seeds=1",
            "security-manager agents=a,b,c faults=none seeds=1",
        ],
    ) {
        let said = desk.says(line, 20, "NOT TESTED");
        let next =
            said.out.lines().find_map(|it| it.strip_prefix("next     synod ")).expect("a command");
        desk.says(&format!("{next} --no-figures"), 0, "succeed");
    }
}

#[test]
fn the_screen_has_what_decides_the_answer() {
    let desk = Desk::new("use-screens");
    let veto = "approval-with-veto agents=dev,security,qa veto=security thinking=5s";
    for (line, part) in sample(
        3,
        [
            ("code-review agents=3", "options=merge,rework,reject"),
            ("code-review agents=3", "rule=plurality"),
            ("quorum-manager agents=3 duration=20s faults=none", "fsync"),
            ("consensus-builder agents=3", "threshold=66%"),
            ("credential-management agents=3", "validity=3s"),
            ("quorum-manager agents=a,b,c thinking=2s partition=c for=120s", "s at some agents"),
            ("configuration-management agents=3 thinking=2s call_errors=50%", "model calls fail"),
            (
                &format!("{veto} crash=security at=1s"),
                "decide reject, by default in 100 %; nothing else passes without the ballot of security",
            ),
            (
                &format!("{veto} opinions=approve,reject,approve call_errors=0%,90%,0%"),
                "security was not counted",
            ),
        ],
    ) {
        desk.says(&format!("{line} seeds=5 --no-figures"), 0, part);
    }
}

#[test]
fn two_approvals_of_five_suffice() {
    let desk = Desk::new("use-approvals");
    for (opinions, outcome) in [
        ("approve,reject,approve,reject,reject", "all decide approve"),
        ("reject,reject,reject,approve,reject", "all decide reject"),
    ] {
        let (sentences, _) = sweep(
            &desk,
            &format!("m-of-n-approval agents=5 quorum=2 opinions={opinions} seeds=20"),
        );
        assert!(sentences.contains(outcome), "{sentences}");
    }
    desk.says("voting agents=5 quorum=2", 3, "approval=OPTION");
}

#[test]
fn vetoes_and_other_roles_are_named() {
    let desk = Desk::new("use-roles");
    let late = "agents=lint,peer,owner,legal veto=legal options=publish,hold opinions=publish,publish,publish,hold \
                thinking=2s,20s,30s,90s deadline=60s";
    for (line, part) in sample(
        2,
        [
            (format!("approval-with-veto {late}"), "the veto of legal came too late"),
            ("approval-with-veto agents=e,f,g".to_owned(), "g has the veto"),
            (
                "approval-with-veto agents=e,f,g veto=all opinions=reject,approve,approve"
                    .to_owned(),
                "e vetoes approve",
            ),
            ("raft-manager agents=e,f,g crash=f".to_owned(), "crash f"),
            ("feature-flag agents=a,b,c,d".to_owned(), "first half: a and b"),
            ("consensus-builder agents=a,b,c".to_owned(), "a facilitates first"),
            ("critical-decisions agents=7 competence=60%".to_owned(), "are right in"),
        ],
    ) {
        desk.says(&format!("{line} seeds=5 --no-figures"), 0, part);
    }
}

#[test]
fn an_agent_that_never_returns_tests_no_merge() {
    let desk = Desk::new("use-no-merge");
    for use_case in ["offline-first", "crdt-synchronizer"] {
        let line = format!("{use_case} agents=x,y,z thinking=2s seeds=2 --no-figures partition=z");
        desk.says(&line, 20, "it never happened that all copies were merged");
        desk.says(&format!("{line} for=1m"), 0, "PASS");
    }
}

#[test]
fn drawn_outcomes_of_a_negotiation_are_named() {
    let line = "negotiation agents=buyer,seller seeds=2 --no-figures";
    Desk::new("use-drawn").says(line, 0, "20 outcomes of random worth");
}

#[test]
fn a_matrix_is_one_recorded_answer() {
    let desk = Desk::new("use-matrix");
    let rows =
        [r#"{"id":1,"truth":[[1],[2]],"answer":[[1],[2]]}"#, r#"{"id":2,"truth":3,"answer":4}"#];
    desk.put("a.jsonl", rows.join("\n"));
    desk.says("a.jsonl --no-figures", 0, "50 %");
}

#[test]
fn clocks_that_are_all_set_back_are_outside_the_fault_model() {
    let line = "secure-messaging clock-step=all by=-1h seeds=2 --no-figures --no-extra-runs";
    Desk::new("use-clocks-back").says(line, 10, "outside the fault model");
}

#[test]
fn each_worker_keeps_its_own_speed() {
    let desk = Desk::new("use-speeds");
    desk.put(
        "two.toml",
        "agent = [{ name = 'fast', thinking = '10s' }, { name = 'slow', thinking = '50s' }]",
    );
    for team in sample(1, ["team=two.toml", "agents=fast,slow thinking=[10s,50s]"]) {
        let line = format!("lease {team} lease=30s renew=never seeds=3");
        desk.says(&format!("{line} crash=slow at=0s"), 0, "PASS");
        desk.says(&format!("{line} crash=fast at=0s"), 11, "50 s of work outlast");
    }
    desk.says("lease agents=fast,slow thinking=10s,50s seeds=1", 0, "write 'thinking=[10s,50s]'");
}

#[test]
fn weights_count_wherever_they_are_written() {
    let desk = Desk::new("use-weights");
    desk.put("team.toml", "agent = [{ name = 'a', weight = 3 }, { name = 'b' }, { name = 'c' }]");
    for team in ["weights=3,1,1", "agents=a,b,c weights.a=3", "team=team.toml"] {
        let line = format!("m-of-n-approval opinions=approve,reject,reject {team} seeds=2");
        desk.says(&line, 0, "all decide approve");
    }
}

#[test]
fn the_fault_of_a_use_case_does_not_hide_that_of_the_user() {
    let desk = Desk::new("use-own-fault").verbatim();
    let says = |line: &str, part| desk.says(&format!("{line} seeds=5 --no-figures"), 0, part);
    says("spreading-updates agents=4 loss=30%", "for the loss alone, add faults=none");
    says("audit-logging agents=a,b,c crash=c for=1s", "an audit is deceived in 0 of 5");
    let said = says("raft-manager agents=3 thinking=1s provider_down=all", "no fault none");
    assert!(!said.out.contains("crash"), "{said:?}");
}

#[test]
fn a_violation_is_not_called_untested() {
    let words = [
        "credential-management",
        "agents=4",
        "thinking=5s",
        "validity=60s",
        "defences=all but revocation",
        "seeds=2",
    ];
    let said = Desk::new("use-violated").synod(&words).exits(0);
    assert!(crate::outputs::flat(&said.out).contains("after its expiry in 2 of 2"), "{said:?}");
}
