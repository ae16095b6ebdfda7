//! A liar wants harm, whatever its seat.

use sampling::{is_whole_range, sample};
use scenarios::scenario::of_text;
use serde_json::json;

use crate::driver::Desk;
use crate::teams::sweep;

#[test]
fn two_liars_split_four_agents_from_any_seats() {
    let desk = Desk::new("liars-seats");
    for liars in sample(2, ["A,B", "A,C", "A,D", "B,C", "B,D", "C,D"]) {
        for strategy in ["", " strategy=equivocate"] {
            let line = format!(
                "byzantine-coordinator agents=A,B,C,D byzantine=[{liars}]{strategy} seeds=3"
            );
            desk.says(&line, 10, "disagree in 3 of 3 runs");
        }
    }
}

#[test]
fn two_drawn_liars_split_four_nodes_in_every_run() {
    let desk = Desk::new("liars-drawn");
    desk.says("bracha nodes=4 byzantine=2 seeds=30", 10, "different values in all 30 runs");
}

#[test]
fn a_liar_deceives_the_collector() {
    let desk = Desk::new("liars-collector");
    for liar in 0..5 {
        let line = format!(
            "code-review agents=5 deadline=60s byzantine=n{liar} strategy=equivocate seeds=5"
        );
        desk.says(&line, 0, "held in all 5 runs");
    }
}

#[test]
fn the_worst_liar_votes_wrongly() {
    let desk = Desk::new("liars-worst");
    let team = "critical-decisions agents=5 competence=80%";
    desk.says(&format!("{team} seeds=50"), 0, "the worst liar, the consistently wrong one");

    if !is_whole_range() {
        return;
    }

    // It wins whenever two of the four others err: in 1 − 0.8⁴ − 4 · 0.8³ · 0.2 of the runs.
    let (_, runs) = sweep(&desk, &format!("{team} strategy=wrong seeds=2000"));
    let wrong = runs.iter().map(|run| run.get("wrong_ratio")).sum::<f64>() / 2_000.0;
    assert!((wrong - 0.1808).abs() < 0.02, "{wrong}");

    // The other two liars would meet this limit.
    desk.says(&format!("{team} wrong=mean<10% seeds=300"), 12, "strategy=wrong");
}

#[test]
fn a_split_is_named_beside_the_worst_liar() {
    Desk::new("liars-split").says(
        "code-review agents=5 byzantine=n3",
        10,
        "Another one splits the team in",
    );
}

#[test]
fn a_number_of_liars_takes_the_most_competent_agents() {
    let line = "critical-decisions agents=a,b,c,d competence=60%,95%,60%,60% seeds=2";
    Desk::new("liars-number").says(line, 0, "Byzantine b");
}

#[test]
fn written_and_saved_victims_stay() {
    let against = |lines: &str| {
        let fault = "fault = [{ kind = 'corrupt', target = ['n1', 'n3'], strategy = 'equivocate', at = '0s' }]";
        let text = format!("protocol = 'voting'\nnodes = 4\nduration = '5s'\n{fault}\n{lines}");
        of_text("liars.toml", &text).unwrap().points[0].resolved()["fault"][0]["against"].take()
    };
    assert_eq!(against(""), json!(["n2"]));
    assert_eq!(against("adversary.against = 'n0'"), json!(["n0"]));
    assert_eq!(against("defaults = 7"), json!(["odd"]));
}

#[test]
fn a_wrong_vote_needs_a_voter_from_the_start() {
    let desk = Desk::new("liars-refused");
    desk.says("raft byzantine=n1 strategy=wrong", 3, "only a voter");
    desk.says("code-review byzantine=n1 strategy=wrong at=5s", 3, "from the start");
}
