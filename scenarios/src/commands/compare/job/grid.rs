//! The cells of all coordinators under all conditions.

use serde_json::{Value as Json, json};

use super::TeamJob;
use super::cases::{Condition, ConditionCase};
use super::cell::Cell;
use super::coordinators::Coordinator;
use super::design::Design;
use super::lineup::Lineup;
use super::measures::{CORRECT, SPLIT, UNDECIDED, WRONG};
use super::search::Frontier;
use crate::base::numbers::{amount, sampled_share};
use crate::base::status::Status;
use crate::study::figure::{Figure, RUNS_TO_RANK};
use crate::study::result::Results;

/// The metrics by whose units shares and times are written.
pub(super) const SHARE: &str = "share_ratio";
pub(super) const TIME: &str = "time_ms";

/// A share with its uncertainty. The legend gives that of none and of all.
pub(super) fn share(figure: Figure) -> String {
    match figure {
        Figure::Value { value, interval: Some(ends) } if value > 0.0 && value < 1.0 => {
            sampled_share(value, ends)
        }
        other => in_unit(SHARE, other),
    }
}

pub(super) fn in_unit(metric: &str, figure: Figure) -> String {
    match figure {
        Figure::Value { value, .. } | Figure::AtLeast(value) => amount(metric, value),
        Figure::Missing(reason) => reason.to_owned(),
    }
}

/// Whether two times or costs are within 5 % of each other, which is a tie in any comparison.
pub(super) fn are_close(one: Figure, other: Figure) -> bool {
    match (one.value(), other.value()) {
        (Some(one), Some(other)) => (one - other).abs() <= 0.05 * one.max(other),
        (one, other) => one == other,
    }
}

pub(super) struct Row<'a> {
    pub(super) coordinator: &'a Coordinator,
    /// By condition. The first has no fault, and the last a liar.
    pub(super) cells: Vec<Cell<'a>>,
}

/// Conditions with equal results, which people see as one.
pub(super) struct Column {
    pub(super) name: String,
    /// The first of them, and its place among the cells of a row.
    pub(super) condition: Condition,
    pub(super) place: usize,
}

pub(super) struct Grid<'a> {
    pub(super) lineup: &'a Lineup,
    pub(super) frontier: Option<&'a Frontier>,
    pub(super) conditions: Vec<Condition>,
    pub(super) rows: Vec<Row<'a>>,
}

impl<'a> Grid<'a> {
    /// `cases` and the groups of `results` are by coordinator, and then by condition.
    pub(super) fn new(
        lineup: &'a Lineup,
        frontier: Option<&'a Frontier>,
        coordinators: &'a [Coordinator],
        cases: &'a [Vec<ConditionCase>],
        results: &'a [Results<'a>],
    ) -> Self {
        let conditions = Condition::all(lineup);
        let groups = Vec::from_iter(results.iter().flat_map(|it| &it.groups));
        assert_eq!(groups.len(), coordinators.len() * conditions.len(), "each cell has a group");

        let (mut groups, mut rows) = (groups.into_iter().zip(cases), Vec::new());
        for coordinator in coordinators {
            let mut cells = Vec::new();
            for (condition, (group, cases)) in conditions.iter().zip(&mut groups) {
                cells.push(Cell::of(group, cases, *condition, lineup));
            }
            rows.push(Row { coordinator, cells });
        }
        Self { lineup, frontier, conditions, rows }
    }

    /// The name of the row of a design that was found.
    pub(super) fn name_of(&self, design: &Design) -> Option<&str> {
        let is_it =
            |row: &&Row<'_>| row.coordinator.found.as_ref().is_some_and(|it| it.design == *design);
        self.rows.iter().find(is_it).map(|row| row.coordinator.name.as_str())
    }

    pub(super) fn status(&self) -> Status {
        let of_ranking = (self.runs() < RUNS_TO_RANK).then_some(Status::Undecided);
        Status::of_all(
            self.rows.iter().flat_map(|row| &row.cells).map(Cell::status).chain(of_ranking),
        )
    }

    pub(super) fn runs(&self) -> u64 {
        self.rows[0].cells[0].result.runs()
    }

    /// The names of the shares of a cell.
    pub(super) fn outcomes(&self) -> Vec<String> {
        let (correct, wrong) = match (self.lineup.job, self.lineup.favourite()) {
            (TeamJob::SharedState, _) => return vec!["updates kept".to_owned()],
            _ if self.lineup.has_truth() => ("right".to_owned(), "wrong"),
            (_, Some((_, option))) => (option, "other"),
            (_, None) => ("decided".to_owned(), "other"),
        };
        [&correct, wrong, "undecided", "split"].map(str::to_owned).into()
    }

    /// The columns for people. That of a liar is left out if no coordinator has figures there.
    pub(super) fn columns(&self) -> Vec<Column> {
        let mut columns: Vec<Column> = Vec::new();
        for (place, &condition) in self.conditions.iter().enumerate() {
            let is_blank = self.rows.iter().all(|row| row.cells[place].cost.value().is_none());
            match columns.last_mut() {
                _ if condition == Condition::Liar && is_blank => {}
                Some(last) if condition != Condition::Liar && self.are_equal(last.place, place) => {
                    last.name += &format!(", {}", condition.name());
                }
                _ => columns.push(Column { name: condition.name().to_owned(), condition, place }),
            }
        }
        columns
    }

    fn are_equal(&self, one: usize, other: usize) -> bool {
        self.rows.iter().all(|row| {
            let (one, other) = (&row.cells[one], &row.cells[other]);
            let mut shares = one.shares.iter().zip(&other.shares);
            shares.all(|(one, other)| share(*one) == share(*other))
                && are_close(one.time, other.time)
                && are_close(one.cost, other.cost)
        })
    }

    pub(super) fn json(&self) -> Json {
        let mut all = Vec::new();
        for Row { coordinator, cells } in &self.rows {
            for (cell, condition) in cells.iter().zip(&self.conditions) {
                all.push(json!({
                    "coordinator": coordinator.name,
                    "condition": condition.name(),
                    "target": cell.case.target,
                    "strategy": cell.case.strategy,
                    "status": cell.result.status.word(),
                    "runs": cell.result.runs(),
                    "unsafe_runs": cell.unsafe_runs,
                    "starved_agents": cell.starved,
                    "guaranteed": !cell.is_undefended,
                    "correct_ratio": cell.share(CORRECT).value(),
                    "correct_interval": cell.share(CORRECT).interval(),
                    "wrong_ratio": cell.share(WRONG).value(),
                    "undecided_ratio": cell.share(UNDECIDED).value(),
                    "split_ratio": cell.share(SPLIT).value(),
                    "false_approval_ratio": cell.errors()[0].value(),
                    "false_rejection_ratio": cell.errors()[1].value(),
                    "time_ms": cell.time.value(),
                    "cost": cell.cost.value(),
                    "cost_unit": self.lineup.cost[1],
                }));
            }
        }
        all.into()
    }
}
