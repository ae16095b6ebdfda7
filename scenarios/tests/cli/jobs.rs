//! `compare decision`, `compare shared-state` and `list agents`.

use sampling::{is_whole_range, sample};
use serde_json::Value as Json;
use sim_core::rng::{Random as _, Stream, Streams};

use crate::driver::Desk;

/// The figures of all cells.
struct Grid(Json);

impl Grid {
    fn of(desk: &Desk, words: &str) -> Self {
        let line = format!("compare {words} --format json --no-fail");
        let said = desk.synod(&Vec::from_iter(line.split(' '))).exits(0);
        Self(serde_json::from_str::<Json>(&said.out).expect("JSON")["cells"].take())
    }

    fn cell(&self, coordinator: &str, condition: &str) -> &Json {
        let mut cells = self.0.as_array().expect("cells").iter();
        cells
            .find(|it| it["coordinator"] == coordinator && it["condition"] == condition)
            .expect(coordinator)
    }

    /// The cells of the six designs that every team gets.
    fn of_fixed_designs(&self) -> &[Json] {
        &self.0.as_array().expect("cells")[..24]
    }

    #[track_caller]
    fn has(
        &self,
        (coordinator, condition): (&str, &str),
        figure: &str,
        value: f64,
        tolerance: f64,
    ) {
        let cell = self.cell(coordinator, condition);
        assert!(
            cell[figure].as_f64().is_some_and(|it| (it - value).abs() <= tolerance),
            "{figure} of {cell}"
        );
    }
}

const OUTCOMES: [&str; 4] = ["correct_ratio", "wrong_ratio", "undecided_ratio", "split_ratio"];

/// Four standard deviations of a sampled share, and one run.
fn tolerance(share: f64, runs: f64) -> f64 {
    4.0 * ((share * (1.0 - share)).max(0.0) / runs).sqrt() + 1.0 / runs
}

/// The probability of each number of right answers among independent agents.
fn right_answers(competences: &[f64]) -> Vec<f64> {
    let mut shares = vec![1.0];
    for competence in competences {
        let mut next = vec![0.0; shares.len() + 1];
        for (count, share) in shares.iter().enumerate() {
            next[count] += share * (1.0 - competence);
            next[count + 1] += share * competence;
        }
        shares = next;
    }
    shares
}

/// The exact `OUTCOMES` of a cell, for two options and a team whose best agent comes first.
fn closed_form(team: &[f64], (coordinator, condition): (&str, &str)) -> [f64; 4] {
    match (coordinator, condition) {
        ("single agent" | "agent + substitute", "no fault") => {
            return [team[0], 1.0 - team[0], 0.0, 0.0];
        }
        ("single agent", "liar") => return [0.0, 0.0, 0.0, 1.0],
        ("single agent", _) => return [0.0, 0.0, 1.0, 0.0],
        ("agent + substitute", "liar") => return [0.0, 1.0, 0.0, 0.0],
        ("agent + substitute", _) => return [team[1], 1.0 - team[1], 0.0, 0.0],
        _ => {}
    }

    let honest = if condition == "no fault" { team } else { &team[1..] };
    let mut shares = [0.0; 4];
    for (right, share) in right_answers(honest).into_iter().enumerate() {
        let wrong = honest.len() - right + usize::from(condition == "liar");
        let counts_arrivals = ["orchestrator", "consensus builder"].contains(&coordinator);
        let voters = if counts_arrivals { right + wrong } else { team.len() };
        let is_split = (coordinator, condition) == ("vote", "liar") && 2 * right == honest.len();
        let outcome = match (is_split, 2 * right > voters, 2 * wrong > voters) {
            (true, ..) => 3,
            (_, true, _) => 0,
            (.., true) => 1,
            _ => 2,
        };
        shares[outcome] += share;
    }
    shares
}

fn check_closed_forms(desk: &Desk, percents: &[u32], runs: u32) {
    let listed = Vec::from_iter(percents.iter().map(|it| format!("{it}%"))).join(",");
    let grid = Grid::of(
        desk,
        &format!("decision competence={listed} thinking=4s tie=undecided seeds={runs}"),
    );
    let team = Vec::from_iter(percents.iter().map(|it| f64::from(*it) / 100.0));

    for cell in grid.of_fixed_designs() {
        let place = (cell["coordinator"].as_str().unwrap(), cell["condition"].as_str().unwrap());
        let exact = closed_form(&team, place);

        // Where a liar can forge what others said, its success depends on the order of messages. It does at least the
        // damage of a wrong ballot.
        let can_forge =
            place.0 == "consensus builder" || place.0 == "Byzantine agreement" && team.len() < 4;
        if place.1 == "liar" && can_forge {
            let damage =
                cell["wrong_ratio"].as_f64().unwrap() + cell["split_ratio"].as_f64().unwrap();
            assert!(damage > exact[1] && cell["guaranteed"] == false, "{cell}");
            continue;
        }
        for (outcome, share) in OUTCOMES.into_iter().zip(exact) {
            grid.has(place, outcome, share, tolerance(share, runs.into()));
        }
    }
}

/// A liar that tells everybody the same forges nothing, so each design that counts has the orchestrator's closed form.
fn check_wrong_liar(desk: &Desk, percents: &[u32], runs: u32) {
    let listed = Vec::from_iter(percents.iter().map(|it| format!("{it}%"))).join(",");
    let grid = Grid::of(
        desk,
        &format!(
            "decision competence={listed} thinking=4s tie=undecided strategy=wrong seeds={runs}"
        ),
    );
    let team = Vec::from_iter(percents.iter().map(|it| f64::from(*it) / 100.0));

    for coordinator in ["orchestrator", "vote", "Byzantine agreement", "consensus builder"] {
        for (outcome, share) in
            OUTCOMES.into_iter().zip(closed_form(&team, ("orchestrator", "liar")))
        {
            grid.has((coordinator, "liar"), outcome, share, tolerance(share, runs.into()));
        }
    }
}

#[test]
fn decisions_agree_with_their_closed_forms() {
    let desk = Desk::new("job-decision");
    if is_whole_range() {
        check_closed_forms(&desk, &[80; 5], 300);
    }
    check_closed_forms(&desk, &[95, 70, 70, 70], sampling::size(40, 200));
}

#[test]
#[ignore = "long: a thousand runs of each case of eight teams"]
fn decisions_of_all_small_teams_agree_with_their_closed_forms() {
    let desk = Desk::new("job-closed-forms");
    for size in 3..=6 {
        for team in [[80; 6], [95, 75, 75, 60, 60, 60]] {
            check_closed_forms(&desk, &team[..size], 1_000);
            check_wrong_liar(&desk, &team[..size], 500);
        }
    }
}

/// Compares a team with copies of it that have other orders and names.
fn check_orders(desk: &Desk, size: usize, (orders, runs): (u64, u32)) {
    let mut percents = [95, 65, 65, 65, 65, 65][..size].to_vec();
    let grid = |percents: &[u32], prefix: u64| {
        let names =
            Vec::from_iter((0..size).map(|place| format!("agent{prefix}x{}", size - place)))
                .join(",");
        let listed = Vec::from_iter(percents.iter().map(|it| format!("{it}%"))).join(",");
        Grid::of(
            desk,
            &format!("decision agents={names} competence={listed} thinking=4s seeds={runs}"),
        )
    };
    let first = grid(&percents, 0);

    for seed in 1..=orders {
        // A rotation always moves the best agent to another seat.
        percents.rotate_right(
            1 + Streams::new(seed).key(Stream::Load).member(0).below(size as u64 - 1) as usize,
        );
        let other = grid(&percents, seed);
        for cell in first.of_fixed_designs() {
            let place =
                (cell["coordinator"].as_str().unwrap(), cell["condition"].as_str().unwrap());
            for outcome in OUTCOMES {
                let [own, share] = [other.cell(place.0, place.1), cell]
                    .map(|it| it[outcome].as_f64().expect(outcome));
                other.has(
                    place,
                    outcome,
                    share,
                    tolerance((own + share) / 2.0, f64::from(runs) / 2.0),
                );
            }
        }
    }
}

#[test]
#[ignore = "long: only many runs tell two shares apart"]
fn the_order_of_a_team_changes_no_cell() {
    check_orders(&Desk::new("job-order"), 3, (1, 150));
}

#[test]
#[ignore = "long: sixteen comparisons"]
fn no_order_of_a_small_team_changes_a_cell() {
    let desk = Desk::new("job-orders");
    for size in 3..=6 {
        check_orders(&desk, size, (3, 400));
    }
}

#[test]
fn a_substitute_is_paid_only_if_it_is_asked() {
    let desk = Desk::new("job-substitute");
    let seeds = sampling::size(5, 20);
    let team = format!(
        "decision competence=70%,90%,80% price=1,10,3 thinking=1s,4s,2s deadline=6s seeds={seeds}"
    );
    let grid = Grid::of(&desk, &team);
    for (cell, cost, millis) in [
        (("single agent", "no fault"), 10.0, 4_000.0),
        (("agent + substitute", "no fault"), 10.0, 4_000.0),
        (("agent + substitute", "crash"), 13.0, 8_000.0),
    ] {
        grid.has(cell, "cost", cost, 0.0);
        grid.has(cell, "time_ms", millis, 50.0);
    }
    grid.has(("orchestrator", "no fault"), "cost", 14.0, 0.0);

    if !is_whole_range() {
        return;
    }

    desk.says(&format!("compare {team} --chart it.svg"), 0, "survives");
    assert!(desk.text("it.svg").contains("for their cost"));
    let folder = std::fs::read_dir(desk.path("results/compare")).unwrap().flatten();
    let pages = folder.filter_map(|it| std::fs::read_to_string(it.path().join("report.html")).ok());
    let chart = String::from_iter(pages);
    assert!(chart.contains("crash, partition") && chart.contains("undecided 100 %"), "{chart}");
}

#[test]
fn a_fault_also_hits_the_substitute() {
    let desk = Desk::new("job-late");
    // The best agent is always too late, so its substitute decides.
    let grid =
        Grid::of(&desk, "decision competence=100%,99%,50% thinking=30s,1s,1s deadline=20s seeds=5");
    grid.has(("agent + substitute", "liar"), "wrong_ratio", 1.0, 0.0);
}

#[test]
fn written_opinions_get_the_same_advice_in_any_order() {
    let desk = Desk::new("job-opinions");
    for opinions in sample(1, ["hold,hold,ship,ship,ship", "ship,ship,ship,hold,hold"]) {
        let team = format!("decision opinions={opinions} seeds=20");
        desk.says(
            &format!("compare {team}"),
            0,
            "No design survives any failure. Cheapest that works without a fault: orchestrator",
        );
        if is_whole_range() {
            Grid::of(&desk, &team).has(("Byzantine agreement", "liar"), "wrong_ratio", 1.0, 0.0);
        }
    }
}

#[test]
fn harm_outside_the_worst_case_is_named() {
    let desk = Desk::new("job-hidden");
    let seeds = sampling::size(20, 100);
    desk.says(
        &format!("compare decision agents=3 competence=60% options=a,b,c seeds={seeds}"),
        0,
        "Another liar splits the team: vote,",
    );

    if !is_whole_range() {
        return;
    }

    // Without one of the fast agents, the other decides alone. With both, a tie leaves the question open.
    let line = "compare decision competence=95%,65%,65% thinking=40s,3s,3s deadline=10s tie=undecided seeds=100";
    let said = desk.says(line, 0, "Another crash causes more wrong decisions: orchestrator,");
    assert!(said.out.contains("n0 can never meet the deadline"), "{said:?}");
}

#[test]
fn rules_weights_and_correlation_reach_the_designs_that_count() {
    let desk = Desk::new("job-settings");
    let team = "decision competence=100%,0%,0% thinking=1s seeds=2";
    for (words, outcome) in sample(
        1,
        [
            ("weights=3,1,1", "correct_ratio"),
            ("tie=first", "wrong_ratio"),
            ("rule=unanimity", "undecided_ratio"),
        ],
    ) {
        let grid = Grid::of(&desk, &format!("{team} {words}"));
        for coordinator in ["orchestrator", "vote", "Byzantine agreement"] {
            grid.has((coordinator, "no fault"), outcome, 1.0, 0.0);
        }
    }
    if !is_whole_range() {
        return;
    }

    desk.says(&format!("compare {team} weights=3,1,1"), 20, "It does not use your weights");

    // Agents that make the same mistakes gain nothing from a vote.
    let grid = Grid::of(&desk, "decision agents=3 competence=70% correlation=100% seeds=50");
    assert_eq!(
        grid.cell("vote", "no fault")["correct_ratio"],
        grid.cell("single agent", "no fault")["correct_ratio"]
    );
}

#[test]
fn recorded_answers_are_a_team() {
    let desk = Desk::new("job-recorded");
    desk.put(
        "it.csv",
        "question,truth,small,medium,large\nq1,A,A,A,A\nq2,B,C,B,B\nq3,C,A,A,C\nq4,D,B,,D\n",
    );
    let grid = Grid::of(&desk, "decision it.csv");
    grid.has(("single agent", "no fault"), "correct_ratio", 1.0, 0.0);
    grid.has(("agent + substitute", "crash"), "correct_ratio", 0.5, 0.0);
    for (outcome, share) in OUTCOMES.into_iter().zip([0.5, 0.25, 0.25, 0.0]) {
        grid.has(("vote", "no fault"), outcome, share, 0.0);
    }
}

#[test]
fn a_second_provider_keeps_a_team_deciding() {
    let desk = Desk::new("job-providers");
    for (providers, decided) in sample(1, [("a,a,b,b", 1.0), ("a", 0.0)]) {
        let grid = Grid::of(
            &desk,
            &format!("decision agents=4 competence=100% provider={providers} seeds=2"),
        );
        grid.has(("agent + substitute", "provider down"), "correct_ratio", decided, 0.0);
        grid.has(("orchestrator", "provider down"), "correct_ratio", decided, 0.0);
        grid.has(("vote", "provider down"), "undecided_ratio", 1.0, 0.0);
    }
}

#[test]
fn only_the_cures_keep_shared_updates() {
    let desk = Desk::new("job-state");
    let grid = Grid::of(&desk, "shared-state agents=4 thinking=2s..4s seeds=2");
    for coordinator in ["Raft", "quorums", "gossip"] {
        grid.has((coordinator, "no fault"), "correct_ratio", 0.25, 0.04);
    }
    for coordinator in ["Raft + compare-and-set", "Raft + lock", "Raft + append", "CRDT"] {
        grid.has((coordinator, "no fault"), "correct_ratio", 1.0, 0.0);
        let under_attack = grid.cell(coordinator, "liar");
        assert!(
            under_attack["correct_ratio"].is_null() && under_attack["guaranteed"] == false,
            "{under_attack}"
        );
    }

    // Neither repeats a call, and all four agents work at once.
    for coordinator in ["Raft + append", "CRDT"] {
        grid.has((coordinator, "no fault"), "cost", 1.0, 0.03);
        grid.has((coordinator, "no fault"), "time_ms", 3_000.0 / 4.0, 80.0);
    }
}

#[test]
fn three_agents_have_no_coordinator_that_tolerates_a_liar() {
    let desk = Desk::new("job-three");
    for competence in sample(1, ["60%,65%,95%", "95%,65%,60%"]) {
        let line = format!("compare decision agents=3 competence={competence} seeds=30");
        desk.says(&line, 0, "guarantees nothing against a liar: it needs four");
    }
}

#[test]
fn a_job_refuses_what_it_would_ignore() {
    let desk = Desk::new("job-refusals");
    desk.says("compare decision crash=n0", 2, "a fault");
    desk.says("compare decision form=gossip", 2, "a key of one protocol");
    desk.says("compare shared-state duration=300s", 2, "a duration");
    desk.says("compare decision agents=2", 2, "at least 3 agents");
}

#[test]
fn the_list_of_agents_fits_one_screen_and_its_names_run() {
    let desk = Desk::new("job-list");
    let screen = desk.says("list agents", 0, "compare decision").out;
    assert!(
        screen.lines().count() <= 24 && screen.lines().all(|line| line.chars().count() <= 80),
        "{screen}"
    );

    let rows = screen.lines().skip_while(|line| !line.contains("agents need to")).skip(1);
    let mut names = Vec::new();
    for row in rows.take_while(|row| !row.is_empty()) {
        let cells = row.split("  ").map(str::trim).filter(|cell| !cell.is_empty());
        names.extend(cells.skip(1).flat_map(|cell| cell.split(", ")));
    }
    let count = names.len();
    assert!(count >= 14, "{count}");
    for name in sample(3, names) {
        desk.says(&format!("explain {name}"), 0, "");
    }
}
