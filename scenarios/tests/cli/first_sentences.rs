//! The first sentence of a use case answers its title, and has the mark of what happened.

use records::numbers::amount;
use sampling::sample;
use scenarios::scenario::of_text;

use crate::driver::Desk;
use crate::teams::sweep;

#[test]
fn missed_veto_is_permitted_harm() {
    let desk = Desk::new("first-veto");
    let team =
        "approval-with-veto agents=sec,dev,qa veto=sec opinions=reject,approve,approve seeds=20";
    for (words, mark, option) in
        [("thinking=5s", "✓", "reject"), ("thinking=5s call_errors=80%,0%,0%", "○", "approve")]
    {
        let sentence =
            format!("{mark} If the reviewers say reject, approve, approve, they decide {option}");
        desk.says(&format!("{team} {words}"), 0, &sentence);
    }
    desk.says(&format!("{team} thinking=90s,5s,5s deadline=60s"), 0, "○ If the reviewers say");
}

#[test]
fn drawn_opinions_leave_no_gap() {
    let desk = Desk::new("first-opinions");
    for use_case in ["approval-with-veto", "feature-flag"] {
        let line = format!("{use_case} agents=4 competence=100% seeds=3");
        desk.says(&line, 0, "say what they believe, they are right in 100 %");
    }
}

#[test]
fn split_views_are_permitted_harm() {
    let desk = Desk::new("first-views");
    let team = "membership/management agents=6 seeds=2";
    desk.says(team, 0, "✓ The members disagree about who belongs for");
    let line = format!("{team} partition=[n0,n1] at=0s for=5m");
    desk.says(&line, 0, "○ The members disagree about who belongs for 300 s");
}

#[test]
fn worth_of_a_compromise_leaves_out_failures() {
    let line = "negotiation agents=buyer,seller thinking=6s crash=seller seeds=10";
    let (sentences, mut runs) = sweep(&Desk::new("first-worth"), line);
    runs.retain(|run| run.number("agreed_outcome_index").is_some());
    assert!((1..10).contains(&runs.len()), "only some runs end in an agreement");

    let [mean, least] = ["welfare_mean_ratio", "welfare_min_ratio"].map(|metric| {
        let sum: f64 = runs.iter().map(|run| run.get(metric)).sum();
        amount(metric, sum / runs.len() as f64)
    });
    let expected = format!("Their compromise is worth {mean} to the average party and {least} to");
    assert!(sentences.starts_with(&expected), "{sentences}");
}

#[test]
fn timeline_names_the_recorded_answer() {
    let desk = Desk::new("first-timeline").verbatim();
    desk.put(
        "answers.csv",
        "question,truth,medium,large\nq1,Paris,Lyon,Paris\nq2,Lyon,Lyon,Lyon\n",
    );
    let line =
        "answers.csv panel=large,medium rule=plurality deadline=30s crash=large at=0s --no-figures";
    desk.says(line, 0, "1 of 2: Lyon");
}

#[test]
fn first_sentence_answers_the_title() {
    let desk = Desk::new("first-titles");
    for (line, code, part) in sample(
        3,
        [
            ("failure-detection", 0, "✓ All remaining agents notice the crash after"),
            ("failure-detection crash=n1 for=1s,60s", 0, "Some members never noticed the crash"),
            ("spreading-updates", 0, "✓ All 4 agents have heard of it, after"),
            ("spreading-updates partition=n2 at=0s", 0, "○ 3 of 4 agents have heard of it"),
            ("offline-first thinking=2s", 0, "✓ 0 % of the agents' updates are missing"),
            ("offline-first type=lww-register", 0, "○ Last-write-wins overwrites"),
            ("m-of-n-approval crash=n1 at=0s", 0, "never decides in all 3 runs, having crashed."),
            ("credential-management", 0, "The thief stops after 200 attempts."),
            ("security-manager", 0, "at most attempts=200"),
            ("task-list", 0, "✓ A job is lost in 0 of 3 runs, and has two results in 0 of 3"),
            ("task-list acknowledge=before", 0, "○ A job is lost in 3 of 3 runs"),
            ("always-too-slow", 11, "✗ A job stays unfinished in 3 of 3 runs"),
            ("threat-detection", 0, "100 % of the runs, and 0 % of the honest agents are accused"),
            ("consensus-builder competence=100%", 0, "right in 100 %. They finish in round 1."),
        ],
    ) {
        desk.says(&format!("{line} agents=4 seeds=3"), code, part);
    }
}

#[test]
fn files_take_other_spellings_of_values() {
    for (kind, key, written, usual) in [
        ("crdt", "type", "G-Counter", "g-counter"),
        ("crdt", "type", "LWW-Register", "lww-register"),
        ("crdt", "type", "OR-Set", "or-set"),
        ("crdt", "type", "PNCounter", "pn-counter"),
        ("gossip", "contact", "push_pull", "push-pull"),
        ("secure-messaging", "attack", "agent-impersonation", "impersonation"),
        ("secure-messaging", "attack", "message-tampering", "tampering"),
        ("secure-messaging", "attack", "unauthorized-access", "overreach"),
        ("secure-messaging", "attack", "information-leakage", "eavesdropping"),
    ] {
        for text in [
            format!("[protocol]\nkind = '{kind}'\n{key} = '{written}'"),
            format!("protocol = '{kind}'\n[matrix]\n'protocol.{key}' = ['{written}']"),
        ] {
            let scenario = of_text("own.toml", &text).unwrap_or_else(|error| panic!("{error}"));
            assert_eq!(scenario.points[0].resolved()["protocol"][key], usual, "{text}");
        }
    }
}

#[test]
fn commands_take_other_spellings_of_values() {
    let desk = Desk::new("first-spellings");
    for (line, code, part) in [
        ("crdt-synchronizer agents=3 type=G-Counter,LWW-Register,OR-Set", 0, "lww-register"),
        ("crdt --over protocol.type=G-Counter,OR-Set", 0, "g-counter"),
        ("security-manager agents=3 attack=information-leakage", 0, "attempts at eavesdropping"),
        ("security-manager agents=3 attack=unauthorized-access", 0, "at overreach"),
        ("crdt type=Nor-Set", 3, "unknown value `Nor-Set`"),
    ] {
        desk.says(&format!("{line} seeds=1"), code, part);
    }
}
