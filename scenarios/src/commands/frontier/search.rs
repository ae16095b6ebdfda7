//! The cells of a frontier: their settings and attacks, and the worst attack of each.

use reports::plot::{FrontierCell, Worst};
use serde_json::json;
use sim_core::checker::Class;
use sim_core::protocol::Contract;

use crate::arguments::FrontierArgs;
use crate::base::diagnostic::clean;
use crate::base::edit::{Edit, Edits};
use crate::base::error::Error;
use crate::base::key;
use crate::base::sources::Sources;
use crate::base::status::Status;
use crate::base::terminal::Terminal;
use crate::commands::honoured::{self, Topic};
use crate::commands::{machines, open_one};
use crate::load::point::{plain, text};
use crate::load::scenario::Scenario;
use crate::load::written::{CommandDefault, Written};
use crate::load::{expect, grid};
use crate::runs::plan::Plan;
use crate::study::result::{GroupResult, PointResult};
use crate::study::{Group, Sought, Study};

/// Attacks that are tried on liars unless others are named: what a liar says, to whom, and when.
const ATTACKS: [&str; 9] = [
    "mute",
    "selective",
    "equivocate",
    "forge",
    "double-vote",
    "inflate",
    "replay",
    "twins",
    "program",
];

/// What takes the place of the scenario's own faults, sweep and expectations.
const SETTINGS: [(&str, &str); 3] =
    [(key::OVER.path, "{}"), (key::EXCLUDE.path, "[]"), (key::EXPECT.path, "[]")];

/// The two settings that count faulty nodes: they are no keys of a scenario.
const LIARS: &str = "liars";
const CRASHES: &str = "crashes";

/// A setting, and its values as they are written.
pub(super) struct Axis {
    pub(super) path: String,
    pub(super) values: Vec<String>,
}

/// A cell with its status, and why it has that.
pub(super) struct Judged {
    pub(super) cell: FrontierCell,
    /// `None` if its settings are refused.
    pub(super) status: Option<Status>,
    pub(super) reason: Option<String>,
}

/// The cells before their runs, and a study with a group for each.
pub(super) struct Planned {
    pub(super) cells: Vec<FrontierCell>,
    pub(super) study: Study,
    /// The attack of each point; empty without liars.
    pub(super) attacks: Vec<String>,
}

/// What is tried.
pub(super) struct Search<'a> {
    args: &'a FrontierArgs,
    /// The user's settings, above the defaults of a frontier.
    laid: Edits,
    pub(super) name: String,
    pub(super) axes: [Axis; 2],
    attacks: Vec<String>,
    /// Whether the user's file has expectations, which a frontier does not check.
    pub(super) has_expectations: bool,
}

impl<'a> Search<'a> {
    pub(super) fn new(args: &'a FrontierArgs, terminal: &Terminal) -> Result<Self, Error> {
        let mut laid = args.scenario.over.edits();
        let written = Written::read(&args.scenario.scenario, &laid)?;
        if written.is_typed("expect") {
            let message = "a frontier looks for violations, and takes no limit";
            let next = "the same limit in a sweep, as in: synod raft nodes=3,5 crash=1,2 'rto<1s'";
            return Err(Error::usage(message, next));
        }
        let has_expectations = written.has(key::EXPECT.path);
        written.complete(&mut laid, vec![CommandDefault::new("allow_unsafe", json!(true), "")]);

        let base = load(args, &laid, &[])?;
        let point = &base.points[0];
        let (nodes, contract) = (point.simulation.setup().nodes, point.simulation.contract());
        let mut axes = Vec::new();
        let mut sources = Sources::default();
        for argument in &args.over {
            let axis = grid::axis(argument, &mut sources).map_err(|wrong| {
                Error::Invalid(crate::base::diagnostic::draw(
                    wrong,
                    &sources,
                    Terminal::colours_errors(),
                ))
            })?;
            let values: Vec<String> = axis.values.iter().map(|value| text(&plain(value))).collect();
            let is_count = [LIARS, CRASHES].contains(&axis.path.as_str());
            if let Some(wrong) = values.iter().find(|it| is_count && it.parse::<u16>().is_err()) {
                let message =
                    format!("`{}` counts nodes, but has the value `{}`", axis.path, clean(wrong));
                return Err(Error::usage(message, format!("--over {}=0..3:1", axis.path)));
            }
            axes.push(Axis { path: axis.path, values });
        }
        let liars = contract.safety.byzantine > 0;
        let numbers = |from: u32, to: u32| (from..=to).map(|number| number.to_string()).collect();
        if axes.is_empty() {
            axes.push(Axis { path: key::NODES.path.to_owned(), values: numbers(nodes, nodes + 6) });
        }
        if axes.len() == 1 {
            let path = if liars { LIARS } else { CRASHES };
            axes.push(Axis { path: path.to_owned(), values: numbers(0, 3) });
        }
        let axes = <[Axis; 2]>::try_from(axes).map_err(|axes: Vec<Axis>| {
            let message = format!("there are {} axes; a frontier has two", axes.len());
            Error::usage(message, "--over protocol.nodes=4..10:1 --over liars=0..3:1")
        })?;
        machines::refuse("frontier", std::slice::from_ref(point), &args.scenario.scenario)?;
        let counts_faults = axes.iter().any(|axis| [LIARS, CRASHES].contains(&axis.path.as_str()));
        let honoured =
            if counts_faults { honoured::FRONTIER } else { honoured::FRONTIER.and(Topic::Faults) };
        // As it is written, it may be valid only with the settings of the search.
        if let Ok(written) = open_one(&args.scenario.scenario, &args.scenario.over.edits(), false) {
            honoured.note_others(&written, terminal);
        }
        let usual = ATTACKS.map(str::to_owned).to_vec();
        let attacks = if args.attack.is_empty() { usual } else { args.attack.clone() };
        let name = format!("{} in {}", crate::load::identity::identity(point), base.name);
        Ok(Self { has_expectations, args, laid, name, axes, attacks })
    }

    /// How many nodes lie and how many crash at a place.
    fn faulty(&self, places: [usize; 2]) -> [u32; 2] {
        let count = |name: &str| {
            let axis = self.axes.iter().zip(places).find(|(axis, _)| axis.path == name);
            axis.and_then(|(axis, place)| axis.values[place].parse().ok()).unwrap_or(0)
        };
        [count(LIARS), count(CRASHES)]
    }

    /// The settings of a place under an attack.
    fn settings(&self, places: [usize; 2], attack: &str) -> Vec<Edit> {
        let [liars, crashes] = self.faulty(places);
        let mut settings: Vec<Edit> = self
            .axes
            .iter()
            .zip(places)
            .filter(|(axis, _)| ![LIARS, CRASHES].contains(&axis.path.as_str()))
            .map(|(axis, place)| Edit::of_text(&axis.path, &axis.values[place]))
            .collect();
        let mut faults = Vec::new();
        if liars > 0 {
            faults.push(format!(
                "{{ at = \"0s\", kind = \"corrupt\", target = \"{liars} random\", strategy = \"{attack}\" }}"
            ));
        }
        if crashes > 0 {
            faults.push(format!(
                "{{ at = \"0s..2s\", kind = \"crash\", target = \"{crashes} random\", permanent = true }}"
            ));
        }
        if liars + crashes > 0 {
            settings.push(Edit::of_text("fault", format!("[{}]", faults.join(", "))));
            settings.push(Edit::of_text("budget", liars + crashes));
        } else if self.axes.iter().any(|axis| [LIARS, CRASHES].contains(&axis.path.as_str())) {
            settings.push(Edit::new("fault", &json!([])));
        }
        settings
    }

    /// A scenario for each cell and attack, unless the protocol refuses its settings.
    pub(super) fn plan(&self) -> Result<Planned, Error> {
        let (mut cells, mut groups) = (Vec::new(), Vec::new());
        let (mut scenarios, mut attacks) = (Vec::new(), Vec::new());
        let mut refusals: Vec<(&String, Error)> = Vec::new();
        let no_attack = [String::new()];

        let [columns, rows] = self.axes.each_ref().map(|axis| axis.values.len());
        for (x, y) in (0..columns).flat_map(|x| (0..rows).map(move |y| (x, y))) {
            let [liars, crashes] = self.faulty([x, y]);
            let (mut cell, first) =
                (FrontierCell { x, y, ..FrontierCell::default() }, scenarios.len());
            for attack in if liars > 0 { &self.attacks[..] } else { &no_attack } {
                // A protocol may lack what an attack needs.
                match load(self.args, &self.laid, &self.settings([x, y], attack)) {
                    Ok(scenario) => {
                        scenarios.push(Scenario {
                            name: format!("{x} {y} {}", attacks.len()),
                            ..scenario
                        });
                        attacks.push(attack.clone());
                    }
                    Err(error) => {
                        let words = error.to_string();
                        cell.refused.get_or_insert(clean(words.lines().next().unwrap_or_default()));
                        refusals.push((attack, error));
                    }
                }
            }

            if let Some(scenario) = scenarios.get(first) {
                let Contract { safety, liveness, .. } = scenario.points[0].simulation.contract();
                cell.refused = None;
                cell.within = [
                    liars <= safety.byzantine,
                    liars <= liveness.byzantine && liars + crashes <= liveness.faulty,
                ];
            }
            let sought = Sought::Violations { safety: !cell.within[0], liveness: !cell.within[1] };
            groups.push(Group { points: (first..scenarios.len()).collect(), sought });
            cells.push(cell);
        }

        // An attack that was asked for and runs nowhere would pass without having been tried.
        let is_untried =
            |attack: &String| self.args.attack.contains(attack) && !attacks.contains(attack);
        if let Some((_, error)) =
            refusals.into_iter().find(|(it, _)| scenarios.is_empty() || is_untried(it))
        {
            return Err(error);
        }
        let plan = Plan::new(scenarios, Some(self.args.seeds.clone()))?;
        Ok(Planned { cells, study: Study { groups, ..Study::new(plan) }, attacks })
    }

    /// Enters the worst attack of a cell, for safety and for liveness.
    pub(super) fn judged(
        &self,
        mut cell: FrontierCell,
        group: &GroupResult<'_>,
        plan: &Plan,
        attacks: &[String],
    ) -> Judged {
        // An attack that finds nothing to act on is like one that the protocol refuses, as long as another has an effect.
        let mut tried = Vec::from_iter(group.points.iter().filter(|result| !result.is_idle()));
        if tried.is_empty() {
            tried.extend(&group.points);
        }

        for (worst, class) in cell.worst.iter_mut().zip([Class::Safety, Class::Liveness]) {
            let share =
                |result: &PointResult<'_>| result.violations(class).0.share().unwrap_or(-1.0);
            let by_share =
                tried.iter().rev().max_by(|one, other| share(one).total_cmp(&share(other)));
            let Some(result) = by_share else { continue };

            let (attack, (broken, seed)) = (&attacks[result.number], result.violations(class));
            let mut laid = self.laid.clone();
            laid.set.extend(self.settings([cell.x, cell.y], attack));
            let scenario = &plan.scenarios[result.number];
            let command =
                |seed| crate::tell::reproduce::trace_command(scenario, result.point, &laid, seed);
            let command = seed.map_or_else(String::new, command);
            *worst = Worst { attack: attack.clone(), broken, seed, command };
        }

        let worst = tried.into_iter().rev().max_by_key(|result| result.status);
        Judged {
            cell,
            status: worst.map(|it| it.status),
            reason: worst.and_then(|it| it.reason.clone()),
        }
    }
}

/// The first point of the scenario with these settings. It expects only that its runs pass.
fn load(args: &FrontierArgs, laid: &Edits, settings: &[Edit]) -> Result<Scenario, Error> {
    let mut edits = laid.clone();
    edits.set.extend(SETTINGS.map(|(path, value)| Edit::of_text(path, value)));
    edits.set.extend_from_slice(settings);
    let mut scenario = open_one(&args.scenario.scenario, &edits, false)?;
    scenario.points.truncate(1);
    // A frontier is about guarantees alone.
    scenario.points[0].derived.owed = crate::load::owed::Owed::default();
    Ok(Scenario { expectations: expect::sound(&[], 1), known: None, ..scenario })
}
