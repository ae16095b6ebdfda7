//! A grid as a table, with its advice and what its figures mean.

use sim_core::id::NodeId;
use sim_core::time::Duration;

use super::cases::Condition;
use super::grid::{Column, Grid, TIME, in_unit, share};
use super::measures::{SPLIT, WRONG};
use super::{TeamJob, advice};
use crate::base::diagnostic::clean;
use crate::base::key;
use crate::base::lists::grouped;
use crate::base::numbers::{and, spoken};
use crate::base::values::text;
use crate::output::screen::{Block, Screen};
use crate::team::liars::in_words;

/// The most agents that the set-up line names.
const NAMED: usize = 6;

fn time(duration: Duration) -> String {
    spoken(duration.as_millis_f64())
}

pub(super) fn of(grid: &Grid<'_>) -> Screen {
    let mut screen = Screen::default();
    screen.add(Block::Setup(setup(grid)));
    for (mark, sentence) in advice::of(grid) {
        screen.say(mark.symbol(), &format!("{sentence}."));
    }

    let columns = grid.columns();
    for column in &columns {
        let rows = table(grid, column);
        screen.gap();
        screen.add(Block::Table { kept: rows[0].len(), rows });
    }

    let mut notes = super::frontier::notes(grid);
    notes.extend(columns.iter().filter_map(|column| worst_cases(grid, column)));
    notes.extend(if grid.lineup.job == TeamJob::Decision {
        [hidden_harm(grid), of_decision(grid)].concat()
    } else {
        of_shared_state(grid)
    });
    let runs = grid.runs();
    let fewer = grid.rows.iter().filter(|row| row.cells[0].result.runs() < runs);
    let fewer = Vec::from_iter(
        fewer.map(|it| format!("{} {}", it.coordinator.name, it.cells[0].result.runs())),
    );
    if !fewer.is_empty() {
        notes.push(format!(
            "In so large a team, some designs get fewer runs: {}. `seeds` sets them for all.",
            fewer.join(", ")
        ));
    }
    notes.push(format!(
        "± is a 95 % confidence interval. 0 % and 100 % describe {runs} runs, and up to {} % of other runs may differ.",
        crate::output::verdict::unseen_percent(runs)
    ));
    screen.notes(notes);
    screen.add(Block::Assumed(assumed(grid)));
    screen
}

pub(super) fn setup(grid: &Grid<'_>) -> String {
    let lineup = grid.lineup;
    let listed = match lineup.point.names().all() {
        all @ [_, ..] if all.len() <= NAMED => format!(" ({})", clean(&all.join(", "))),
        _ => String::new(),
    };
    let job = match lineup.job {
        TeamJob::Decision => "one decision".to_owned(),
        TeamJob::SharedState => format!("one shared value, for {}", time(lineup.work_time())),
    };
    let runs = if lineup.team.answers.is_some() { "questions" } else { "seeds" };
    format!("{job} · {} agents{listed} · {} {runs}", lineup.size(), grid.runs())
}

fn table(grid: &Grid<'_>, column: &Column) -> Vec<Vec<String>> {
    let [cost_metric, cost] = grid.lineup.cost;
    let (mut shares, approves) = (grid.outcomes(), grid.lineup.approves());
    if approves {
        // The two errors have different costs, which a share of wrong decisions would average away.
        shares.splice(1..3, ["bad passed", "good refused"].map(str::to_owned));
    }

    let mut rows = vec![
        [vec![column.name.clone()], shares, vec!["time".to_owned(), cost.to_owned()]].concat(),
    ];
    for row in &grid.rows {
        let cell = &row.cells[column.place];
        let mut shares = cell.shares.clone();
        if approves {
            shares.splice(1..3, cell.errors());
        }
        let mut texts = vec![row.coordinator.name.clone()];
        texts.extend(shares.into_iter().map(share));
        texts.extend([in_unit(TIME, cell.time), in_unit(cost_metric, cell.cost)]);
        rows.push(texts);
    }
    rows
}

/// Which case each cell of a column shows, if it had a choice.
fn worst_cases(grid: &Grid<'_>, column: &Column) -> Option<String> {
    let team = &grid.lineup.team;
    let has_choice = match column.condition {
        Condition::ProviderDown => team.providers().len() > 1,
        _ => team.kinds().len() > 1,
    };

    let mut worst = Vec::new();
    for row in grid.rows.iter().filter(|_| grid.lineup.job == TeamJob::Decision) {
        let case = row.cells[column.place].case;
        let words = match (
            case.strategy.as_deref().map(in_words),
            case.target.as_ref().filter(|_| has_choice),
        ) {
            (Some(strategy), Some(target)) => format!("{target}, {strategy}"),
            (strategy, target) => strategy.or(target.map(String::as_str))?.to_owned(),
        };
        worst.push((row.coordinator.name.as_str(), words));
    }

    // The most frequent case comes last, and stands for all other coordinators.
    let mut cases = grouped(worst);
    cases.sort_by_key(|(names, _)| names.len());
    let (_, usual) = cases.pop()?;
    let mut parts = Vec::from_iter(
        cases.iter().map(|(names, words)| format!("{words} ({})", names.join(", "))),
    );
    parts.push(if parts.is_empty() { usual } else { format!("otherwise {usual}") });
    Some(format!("Worst {}: {}.", column.condition.name(), parts.join("; ")))
}

/// No case is the worst in every respect. These do a harm that the one in the table does not show.
fn hidden_harm(grid: &Grid<'_>) -> Vec<String> {
    let mut notes = Vec::new();
    for column in grid.columns() {
        let (outcome, harm) = match column.condition {
            Condition::Liar => (SPLIT, "splits the team"),
            _ => (WRONG, "causes more wrong decisions"),
        };
        let mut parts = Vec::new();
        for row in &grid.rows {
            let (calm, shown) = (&row.cells[0], &row.cells[column.place]);
            let (result, case, most) = shown.peak(outcome);
            let is_hidden = match column.condition {
                Condition::Liar => shown.unsafe_runs == 0 && result.hits(SPLIT) > 0,
                _ => [calm, shown].iter().all(|cell| result.exceeds(cell.result, WRONG)),
            };
            parts.extend(is_hidden.then(|| {
                format!("{}, {} with {}", row.coordinator.name, share(most), case.label())
            }));
        }
        if !parts.is_empty() {
            notes.push(format!(
                "Another {} {harm}: {}.",
                column.condition.name(),
                parts.join("; ")
            ));
        }
    }

    let (lineup, deadline) = (grid.lineup, grid.lineup.deadline());
    let late = lineup
        .team
        .agents
        .iter()
        .filter(|agent| agent.thinking.as_ref().is_some_and(|it| it.span().min >= deadline));
    let late = Vec::from_iter(late.map(|agent| clean(&agent.name)));
    notes
        .extend((!late.is_empty()).then(|| format!("{} can never meet the deadline.", and(&late))));
    notes
}

fn of_decision(grid: &Grid<'_>) -> Vec<String> {
    let lineup = grid.lineup;
    let ([best, substitute], deadline) =
        (lineup.best_two().map(|agent| lineup.name(agent)), time(lineup.deadline()));
    let own = |key: &str| {
        lineup
            .counting
            .iter()
            .find(|(path, _)| path.ends_with(key))
            .map(|(_, value)| clean(&text(value)))
    };
    let rules = match own("rule") {
        Some(rule) => format!(
            "The orchestrator applies rule={rule} to the answers that arrive within {deadline}. The vote and Byzantine agreement apply it to all agents."
        ),
        None => format!(
            "The orchestrator takes the most frequent answer that arrives within {deadline}. The vote and Byzantine agreement need a majority of all agents."
        ),
    };
    let tie = if own("tie").as_deref() == Some("first") {
        "A tie goes to the first option."
    } else if lineup.breaks_ties() {
        "The orchestrator gives a tie to its best agent."
    } else {
        "A tie is undecided."
    };

    let mut ignored = Vec::from_iter(lineup.team.is_weighted().then_some("weights"));
    ignored.extend(own("rule").map(|_| "rule"));
    let weights = if lineup.team.is_weighted() { " These three weigh the ballots." } else { "" };
    let ignored = if ignored.is_empty() {
        String::new()
    } else {
        format!(" It does not use your {}.", and(&ignored))
    };
    vec![
        format!("The single agent is {best}. Its substitute {substitute} is asked when that call fails, or after {deadline} without an answer."),
        format!("{rules} {tie}{weights}"),
        "No fault hits your code that asks the agents: if it failed, nothing would be decided. The vote, Byzantine agreement and the consensus builder need no such part.".to_owned(),
        format!("The consensus builder needs two thirds of the ballots, and {} facilitates first.{ignored}", lineup.name(NodeId(0))),
        if lineup.team.kinds().len() > super::lineup::MOST_KINDS {
            "A fault hits the best agent, or in a design that was searched the one that matters most.".to_owned()
        } else {
            "A fault hits each kind of agent in turn, and in a design that was searched those that matter most. A row has the outcomes of the worst case, and the highest time and cost.".to_owned()
        },
    ]
}

fn of_shared_state(grid: &Grid<'_>) -> Vec<String> {
    let mut notes = Vec::new();
    for row in grid.rows.iter().filter(|row| row.cells[0].starved > 0.0) {
        let (name, starved, size) =
            (&row.coordinator.name, row.cells[0].starved, grid.lineup.size());
        notes.push(format!(
            "Under {name}, {starved} of {size} agents get no update through, in any run."
        ));
    }

    let attacked = || grid.rows.iter().filter_map(|row| row.cells.last());
    if attacked().all(|cell| cell.is_undefended) {
        let corrupted = attacked().filter(|cell| cell.unsafe_runs > 0).count();
        notes.push(format!(
            "None has a defence against a liar, which corrupted the value under {corrupted} of {}.",
            grid.rows.len()
        ));
    }
    notes.extend(
        [
            "Each update adds one item. Raft + append and the CRDT send that change; the others write the whole value.",
            "An update is kept if the final value contains it. Time and cost are the team's for each such update.",
            "A fault hits each kind of agent in turn, as the leader of Raft, and each figure is the worst. A crash is permanent; \
             other faults last a third of the work.",
        ]
        .map(str::to_owned),
    );
    notes
}

pub(super) fn assumed(grid: &Grid<'_>) -> Vec<String> {
    const SHARED: [&str; 11] = [
        crate::team::ABOUT_TRUTH,
        key::BAD_CHANGES.path,
        key::OBEYS_RETRY_AFTER.path,
        crate::team::ABOUT_TAIL,
        key::LATENCY.path,
        "team",
        key::PROVIDER.path,
        key::CALL_TIMEOUT.path,
        key::CALL_BACKOFF.path,
        key::CALL_JITTER.path,
        key::CALL_RETRIES.path,
    ];
    let lineup = grid.lineup;
    let mut assumed = lineup.assumed.clone();

    assumed.extend(lineup.point.get(key::TRUTH).map(|_| format!("{} options", lineup.options)));
    if lineup.job == TeamJob::Decision && lineup.team.providers().is_empty() {
        assumed.push("no provider fails (provider=a,a,b tries that)".to_owned());
    }
    assumed.extend(
        lineup
            .point
            .get(key::DEFAULT)
            .map(|option| format!("what is undecided becomes {}", clean(&option))),
    );
    assumed.extend(
        lineup.slow_heartbeat().map(|beat| {
            format!("heartbeats every {}, gossip every {}", time(beat), time(beat * 2))
        }),
    );

    let shared =
        lineup.point.derived.assumed.iter().filter(|it| SHARED.contains(&it.path.as_str()));
    assumed.extend(shared.map(|it| it.words.clone()));
    assumed
}
