//! A command can be run again: its folder then describes the last sweep, and a printed command does not fail.

use crate::driver::Desk;
use crate::trials::rows;

const DRAWN: [&str; 3] = ["report.html", "points.csv", "figures/fig-verdicts.svg"];

fn has(desk: &Desk, file: &str) -> bool {
    desk.path("results/latest").join(file).exists()
}

#[test]
fn a_folder_describes_one_sweep() {
    let desk = Desk::with_vote("one-sweep").verbatim();
    desk.says("vote.toml --seeds 0..6", 0, "report.html");
    desk.put("results/latest/figures/notes.txt", "the user's");

    // The same sweep outdates nothing.
    desk.says("vote.toml --seeds 0..6 --no-figures", 0, "PASS");
    assert!(DRAWN.iter().all(|file| has(&desk, file)));

    desk.says("vote.toml --seeds 0..3 --no-figures", 0, "PASS");
    assert_eq!(rows(&desk.text("results/latest/runs.csv")).len(), 3);
    assert!(DRAWN.iter().all(|file| !has(&desk, file)));

    // More seeds continue the first sweep.
    desk.says("vote.toml --seeds 0..8", 0, "6 of 8 runs were already stored");
    assert!(DRAWN.iter().all(|file| has(&desk, file)) && has(&desk, "figures/notes.txt"));
}

#[test]
fn other_limits_never_stand_beside_an_earlier_page() {
    let desk = Desk::with_vote("other-limits");
    desk.says("vote.toml --seeds 0..3", 0, "PASS");
    desk.put("results/latest/report.html", "PASS");
    desk.says("vote.toml --seeds 0..3 latency<1ms", 12, "FAIL");
    assert_eq!(std::fs::read_dir(desk.path("results/vote")).unwrap().count(), 2);
    assert!(!has(&desk, "report.html"));
}

#[test]
fn a_shard_of_other_seeds_leaves_no_table() {
    let desk = Desk::with_vote("other-shard");
    desk.says("vote.toml --seeds 0..4", 0, "PASS");
    desk.says("vote.toml --seeds 0..4 --shard 0/2", 0, "shard");
    assert!(has(&desk, "runs.csv"));

    desk.says("vote.toml --seeds 0..8 --shard 0/2", 0, "shard");
    for entry in std::fs::read_dir(desk.path("results/latest")).unwrap() {
        let path = entry.unwrap().path();
        assert!(path.extension().is_none_or(|ending| ending != "csv"), "{}", path.display());
    }
}

#[test]
fn the_command_on_the_page_of_a_review_saves_nothing() {
    const REVIEW: &str = "review raft-kv layouts=east:3 failures=node seeds=1";
    let desk = Desk::new("review-saves-once").verbatim();
    desk.says(&format!("{REVIEW} --save r.toml"), 0, "saved");
    let page = desk.text("results/review/report.html");
    assert!(page.contains(REVIEW) && !page.contains("--save"));

    // A name that is taken stops the review before its runs.
    let said = desk.says(&format!("{REVIEW} --save r.toml"), 2, "r.toml exists");
    assert_eq!(said.out, "");
}

#[test]
fn a_cheaper_command_saves_nothing() {
    let desk = Desk::new("cheaper-saves-once");
    for (save, file) in [("--save a.toml", "a.toml"), ("--save=b.toml", "b.toml")] {
        let said =
            desk.says(&format!("voting --seeds 0..100000000 --dry-run {save}"), 0, "cheaper:");
        let text = said.out + &said.err;
        let (_, cheaper) = text.split_once("cheaper:").unwrap();
        assert!(!cheaper.lines().next().unwrap().contains(file), "{text}");
    }
}

#[test]
fn a_saved_comparison_of_coordinators_follows_its_team_and_has_its_table() {
    let desk = Desk::new("saved-question").verbatim();
    let team = |count: usize| {
        String::from_iter(
            (0..count).map(|it| format!("[[agent]]\nname = \"a{it}\"\ncompetence = \"80%\"\n")),
        )
    };
    desk.put("team.toml", team(3));
    std::fs::create_dir(desk.path("kept")).unwrap();
    let first = desk
        .says(
            "compare decision team=team.toml seeds=2 --no-figures --save kept/q.toml",
            20,
            "saved",
        )
        .out;

    let text = desk.text("kept/q.toml");
    assert!(text.len() < 200 && text.contains("\"team=../team.toml\""), "{text}");
    for line in ["compare kept/q.toml --no-figures", "kept/q.toml --no-figures"] {
        assert_eq!(desk.says(line, 20, "").out.replace("kept/../", ""), first);
    }

    desk.put("team.toml", team(4));
    desk.says("kept/q.toml --no-figures", 20, "4 agents");
    desk.says("fmt kept/q.toml", 0, "");
    assert_eq!(desk.text("kept/q.toml"), text);
}

#[test]
fn a_saved_review_is_a_review_and_a_test() {
    let desk = Desk::new("saved-review").verbatim();
    desk.says(
        "review raft rto<9s failures=node layouts=east:3;east:5 seeds=1 --save q.toml --no-figures",
        0,
        "chosen east:3",
    );
    desk.says("q.toml --no-figures", 0, "node lost");
    desk.says("test q.toml", 0, "PASS");

    desk.put("q.toml", desk.text("q.toml").replace("rto<9s", "rto<1ms"));
    desk.says("review q.toml --no-figures", 12, "node lost");
    desk.says("test q.toml", 12, "FAIL");

    desk.put("q.toml", "[question]\nkind = \"fuzz\"");
    desk.says("q.toml --no-figures", 3, "\"compare\" or \"review\"");
    desk.put("q.toml", "[question]\nkind = \"review\"\nfiles = [\"q.toml\"]");
    desk.says("test q.toml", 3, "cannot be an input of a question");
}
