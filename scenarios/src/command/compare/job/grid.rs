//! The correctness, time and cost of each coordinator under each condition, as a table and as a chart.

use serde_json::{Value as Json, json};
use sim_core::checker::Class;
use sim_core::id::NodeId;

use super::coordinators::{CONDITIONS, Condition, Coordinator, Job};
use super::measures::{self, Measures};
use super::team::Team;
use crate::base::diagnostic::clean;
use crate::base::numbers::{amount, sampled_share};
use crate::findings::status::Status;
use crate::load::expect::Stat;
use crate::load::tolerance::Tolerance;
use crate::output::outcome::Mark;
use crate::output::screen::{Block, Screen};
use crate::study::figure::{Figure, RUNS_TO_RANK, leaders};
use crate::study::result::{PointResult, Results};

/// The metrics by whose units the three figures of a cell are written.
const SHARE: &str = "share_ratio";
const TIME: &str = "time_ms";

/// The most agents that the set-up line names.
const NAMED: usize = 6;

/// One coordinator under one condition.
struct Cell<'a> {
    result: &'a PointResult<'a>,
    /// Its correctness, its time and its cost.
    figures: [Figure; 3],
    /// The runs in which honest agents decided differently, or state was corrupted.
    unsafe_runs: u64,
    /// The fewest agents that got no update through in a run. In a single run, that may be chance.
    starved: f64,
    /// Whether it has a liar that its protocol has no defence against.
    is_undefended: bool,
}

impl<'a> Cell<'a> {
    fn of(result: &'a PointResult<'a>, condition: Condition, (job, team): (Job, &Team)) -> Self {
        let mean = |name: &str| result.figure(name, Stat::Mean);
        let tolerates_liars = Tolerance::of(&result.point.simulation.contract()).byzantine > 0;
        let is_undefended = condition == Condition::Liar && !tolerates_liars;
        let unsafe_runs = match job {
            Job::Decision => {
                (mean(measures::SPLIT).value().unwrap_or(0.0) * result.runs() as f64).round() as u64
            }
            Job::SharedState => result.violations(Class::Safety).0.hits,
        };

        let per_update = |total: Option<f64>| match total.zip(mean(measures::KEPT).value()) {
            Some((total, kept)) if kept > 0.0 => {
                Figure::Value { value: total / kept, interval: None }
            }
            _ => Figure::Missing("–"),
        };
        let figures = match job {
            _ if result.is_idle() => [Figure::Missing("no effect"); 3],
            _ if !result.status.passes() => [Figure::Missing(result.status.word()); 3],
            Job::Decision => [
                mean(measures::CORRECT),
                result.figure(measures::TIME, Stat::P50),
                mean(measures::COST),
            ],
            // What was counted before a violation, or among forged values, says nothing of the state.
            Job::SharedState if unsafe_runs > 0 => [Figure::Missing("corrupted"); 3],
            Job::SharedState if is_undefended => [Figure::Missing("no defence"); 3],
            Job::SharedState => [
                mean(measures::CORRECT),
                per_update(Some(team.work_time().as_millis_f64())),
                per_update(mean(measures::COST).value()),
            ],
        };
        let starved = result.figure(measures::STARVED, Stat::Min).value().unwrap_or(0.0);
        Self { result, figures, unsafe_runs, starved, is_undefended }
    }

    /// Its status, as far as the ranking depends on it. A coordinator without a defence against liars is out of that
    /// ranking, whether or not this liar got a chance to lie.
    fn status(&self) -> Status {
        if self.is_undefended && self.result.is_idle() { Status::Pass } else { self.result.status }
    }

    /// The share of its runs in which honest agents decided differently.
    fn split(&self) -> String {
        share(self.result.figure(measures::SPLIT, Stat::Mean))
    }
}

/// A share with its uncertainty. The legend gives that of none and of all.
fn share(figure: Figure) -> String {
    match figure {
        Figure::Value { value, interval: Some(ends) } if value > 0.0 && value < 1.0 => {
            sampled_share(value, ends)
        }
        Figure::Value { value, .. } | Figure::AtLeast(value) => amount(SHARE, value),
        Figure::Missing(reason) => reason.to_owned(),
    }
}

pub(super) struct Grid<'a> {
    job: Job,
    team: &'a Team,
    coordinators: &'a [Coordinator],
    favourite: &'a Option<(usize, String)>,
    /// By coordinator, and then by condition.
    cells: Vec<Cell<'a>>,
}

impl<'a> Grid<'a> {
    /// `results` has a group of one point for each cell.
    pub(super) fn new(
        Measures { job, team, favourite }: &'a Measures<'a>,
        coordinators: &'a [Coordinator],
        results: &'a Results<'a>,
    ) -> Self {
        let mut cells = Vec::new();
        for (group, condition) in results.groups.iter().zip(CONDITIONS.into_iter().cycle()) {
            cells.push(Cell::of(&group.points[0], condition, (*job, team)));
        }
        Self { job: *job, team, coordinators, favourite, cells }
    }

    pub(super) fn status(&self) -> Status {
        let of_ranking = (self.runs() < RUNS_TO_RANK).then_some(Status::Undecided);
        Status::of_all(self.cells.iter().map(Cell::status).chain(of_ranking))
    }

    fn runs(&self) -> u64 {
        self.cells[0].result.runs()
    }

    /// The names of these three, each with a metric that has its unit.
    fn measures(&self) -> [(String, &'static str); 3] {
        let [_, metric, cost] = self.team.cost;
        let correct = match (self.job, self.favourite) {
            (Job::SharedState, _) => "updates kept".to_owned(),
            _ if self.team.has_truth() => "right".to_owned(),
            (_, Some((_, option))) => format!("decides {option}"),
            (_, None) => "decides".to_owned(),
        };
        [(correct, SHARE), ("time".to_owned(), TIME), (cost.to_owned(), metric)]
    }

    /// A figure of a cell in words. Only the first says why there are none.
    fn text(&self, cell: &Cell<'_>, measure: usize) -> String {
        match (cell.figures[measure], measure) {
            (figure @ Figure::Value { .. }, 0) if cell.is_undefended => share(figure) + " !",
            (figure, 0) => share(figure),
            (Figure::Value { value, .. }, _) => amount(self.measures()[measure].1, value),
            _ => "–".to_owned(),
        }
    }

    fn rows(&self) -> impl Iterator<Item = (&Coordinator, &[Cell<'a>])> {
        self.coordinators.iter().zip(self.cells.chunks(CONDITIONS.len()))
    }

    /// The coordinators whose lowest correctness under the first so many conditions is the highest, as far as the runs
    /// can tell, and that of the first. One that violates safety, guarantees nothing or shuts agents out is never the best.
    fn best(&self, conditions: usize) -> Option<(Vec<&'static str>, Figure)> {
        let (mut names, mut lowest) = (Vec::new(), Vec::new());
        for (coordinator, cells) in self.rows() {
            let cells = &cells[..conditions];
            if cells.iter().any(|it| it.unsafe_runs > 0 || it.is_undefended || it.starved > 0.0) {
                continue;
            }
            let value = |figure: &Figure| figure.value().unwrap_or(0.0);
            let shares = cells.iter().map(|cell| cell.figures[0]);
            let least = shares.min_by(|one, other| value(one).total_cmp(&value(other)))?;
            if value(&least) > 0.0 {
                names.push(coordinator.name);
                lowest.push(least);
            }
        }

        let mut places = leaders(&lowest);
        let highest = lowest[*places.first()?];
        places.sort_unstable();
        Some((places.into_iter().map(|place| names[place]).collect(), highest))
    }

    /// Who is best without a fault, and who in its worst case; or why the runs cannot say.
    pub(super) fn findings(&self) -> Vec<(Mark, String)> {
        let status = self.status();
        for (coordinator, cells) in self.rows().filter(|_| !status.passes()) {
            let mut cells = cells.iter().zip(CONDITIONS);
            let Some((cell, condition)) = cells.find(|(it, _)| it.status() == status) else {
                continue;
            };
            let (mark, reason) = (Mark::of_status(status), cell.result.reason.as_deref());
            let word = if mark == Mark::Fail { "FAIL" } else { "UNDECIDED" };
            let (name, condition) = (coordinator.name, condition.name());
            let reason = reason.unwrap_or(status.word());
            return vec![(mark, format!("{word}: {reason} ({name}, {condition})"))];
        }
        if self.runs() < RUNS_TO_RANK {
            let text = format!(
                "Too few runs to rank the coordinators: at least {RUNS_TO_RANK} are needed"
            );
            return vec![(Mark::Undecided, text)];
        }

        let [(measure, _), ..] = self.measures();
        // No coordinator of shared state has a defence against liars.
        let (conditions, which) = match self.job {
            Job::Decision => (CONDITIONS.len(), "under every fault"),
            Job::SharedState => (CONDITIONS.len() - 1, "with a crash or a partition"),
        };
        let sentence = |(when, conditions)| match self.best(conditions) {
            None => format!("No coordinator does the job {when}"),
            Some((names, highest)) => {
                let tie = if names.len() > 1 { "; no clear difference" } else { "" };
                format!("Best {when}: {} ({measure}: {}{tie})", names.join(", "), share(highest))
            }
        };
        [("without a fault", 1), (which, conditions)].map(|it| (Mark::Figures, sentence(it))).into()
    }

    fn setup(&self) -> String {
        let (names, size) = (self.team.point.names(), self.team.size());
        let listed = match names.all() {
            all @ [_, ..] if all.len() <= NAMED => format!(" ({})", clean(&all.join(", "))),
            _ => String::new(),
        };
        let job = match self.job {
            Job::Decision => "one decision".to_owned(),
            Job::SharedState => format!(
                "one shared value, for {}",
                amount(TIME, self.team.work_time().as_millis_f64())
            ),
        };
        format!("{job} · {size} agents{listed} · {} seeds", self.runs())
    }

    /// What the faults are, and what the figures mean.
    fn legend(&self) -> Vec<String> {
        let victim = clean(&self.team.point.names().of_node(self.team.victim));
        if self.job == Job::SharedState {
            let mut legend = vec![
                format!(
                    "Each fault hits {victim}, which leads Raft. The crash is permanent; the partition lasts a third of the work."
                ),
                "Under Raft, quorums and gossip the last write wins. The CRDT merges the changes."
                    .to_owned(),
                "An update is kept if the final value contains it. Time and cost are the team's for each such update."
                    .to_owned(),
            ];
            for (coordinator, cells) in self.rows().filter(|(_, cells)| cells[0].starved > 0.0) {
                let (name, starved, size) = (coordinator.name, cells[0].starved, self.team.size());
                legend.push(format!(
                    "Under {name}, {starved} of {size} agents get no update through, in any run."
                ));
            }
            return legend;
        }

        let first = clean(&self.team.point.names().of_node(NodeId(0)));
        let who = if self.team.has_best { "the most competent agent" } else { "the first agent" };
        let mut legend = vec![
            format!(
                "Each fault hits {victim}, {who}, who is also the single agent. The liar tells different agents different things."
            ),
            "A decision counts if most agents learn it and no honest one decides otherwise."
                .to_owned(),
            format!(
                "A vote needs a majority of all agents. The consensus builder needs two thirds of the ballots that are cast, and {first} facilitates first."
            ),
        ];
        for (coordinator, cells) in self.rows() {
            for (cell, condition) in
                cells.iter().zip(CONDITIONS).filter(|(cell, _)| cell.unsafe_runs > 0)
            {
                let share = cell.split();
                let (name, condition) = (coordinator.name, condition.name());
                legend.push(format!(
                    "Honest agents decide differently in {share} of the runs: {name}, {condition}."
                ));
            }
        }
        legend.push(
            "! marks a coordinator that guarantees nothing against a liar in this team.".to_owned(),
        );
        legend
    }

    pub(super) fn screen(&self) -> Screen {
        let mut screen = Screen::default();
        screen.add(Block::Setup(self.setup()));
        for (mark, finding) in self.findings() {
            screen.say(mark.symbol(), &format!("{finding}."));
        }

        let header = ["", ""].into_iter().chain(CONDITIONS.map(Condition::name));
        let mut rows = vec![header.map(str::to_owned).collect::<Vec<_>>()];
        for (coordinator, cells) in self.rows() {
            for (measure, (name, _)) in self.measures().into_iter().enumerate() {
                let mut row = vec![
                    if measure == 0 { coordinator.name.to_owned() } else { String::new() },
                    // With the whole name, the table would not fit into 80 columns.
                    name.trim_start_matches("updates ").to_owned(),
                ];
                row.extend(cells.iter().map(|cell| self.text(cell, measure)));
                rows.push(row);
            }
        }
        screen.gap();
        screen.add(Block::Table { rows, kept: 2 + CONDITIONS.len() });
        let runs = self.runs();
        let sampling = format!(
            "± is a 95 % confidence interval. 0 % and 100 % describe {runs} runs, and up to {} % of other runs may differ.",
            crate::output::verdict::unseen_percent(runs)
        );
        screen.notes([self.legend(), vec![sampling]].concat());
        screen.add(Block::Assumed(self.assumed()));
        screen
    }

    pub(super) fn assumed(&self) -> Vec<String> {
        let network =
            self.team.point.derived.assumed.iter().filter(|it| it.path == "network.latency");
        self.team.assumed.iter().cloned().chain(network.map(|it| it.words.clone())).collect()
    }

    pub(super) fn json(&self) -> Json {
        let mut all = Vec::new();
        for (coordinator, cells) in self.rows() {
            for (cell, condition) in cells.iter().zip(CONDITIONS) {
                let [correct, time, cost] = cell.figures.map(Figure::value);
                all.push(json!({
                    "coordinator": coordinator.name,
                    "condition": condition.name(),
                    "status": cell.result.status.word(),
                    "runs": cell.result.runs(),
                    "unsafe_runs": cell.unsafe_runs,
                    "starved_agents": cell.starved,
                    "guaranteed": !cell.is_undefended,
                    "correct_ratio": correct,
                    "correct_interval": cell.figures[0].interval(),
                    "time_ms": time,
                    "cost": cost,
                    "cost_unit": self.team.cost[2],
                }));
            }
        }
        all.into()
    }

    #[cfg(feature = "charts")]
    pub(super) fn chart(&self) -> reports::plot::summary::Summary {
        use reports::plot::summary::{Measure, Row, Summary, Value};

        let mut chart = Summary::default();
        let (_, worst) = self.findings().pop().expect("a sentence");
        (chart.title, chart.by, chart.is_about_measures) = (worst, "coordinator".to_owned(), true);
        chart.subtitle = format!("{} · {}", self.setup(), self.legend()[..2].join(" "));
        for (coordinator, cells) in self.rows() {
            for (cell, condition) in cells.iter().zip(CONDITIONS) {
                let mut row = Row::default();
                (row.tick, row.series) = (coordinator.name.to_owned(), condition.name().to_owned());
                (row.id, row.label) =
                    (format!("p{}", chart.rows.len()), format!("{}, {}", row.tick, row.series));
                row.runs = cell.result.runs();
                chart.rows.push(row);
            }
        }

        for (place, (name, metric)) in self.measures().into_iter().enumerate() {
            let mut measure = Measure::default();
            (measure.name, measure.metric, measure.is_gain) = (name, metric.to_owned(), place == 0);
            for cell in &self.cells {
                let mut value = Value::default();
                (value.value, value.runs) = (cell.figures[place].value(), cell.result.runs());
                value.interval = cell.figures[place].interval().filter(|_| place == 0);
                value.text = self.text(cell, place).trim_end_matches(" !").to_owned();
                if place == 0 && self.job == Job::Decision && cell.unsafe_runs > 0 {
                    value.text += &format!(" (split: {})", cell.split());
                } else if place == 0 && self.job == Job::Decision && cell.is_undefended {
                    value.text += " (no guarantee)";
                }
                if place == 0 && value.value.is_some() && cell.starved > 0.0 {
                    value.text += &format!(" ({} agents starve)", cell.starved);
                }
                measure.values.push(value);
            }
            chart.measures.push(measure);
        }
        chart
    }
}
