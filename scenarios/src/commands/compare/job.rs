//! `synod compare decision` and `synod compare shared-state`: the coordinators that can do one job, side by side.
//!
//! Each coordinator is the mechanism of a use case. All run with the user's team, under the same conditions.

mod lineup;
mod design;
mod questions;
mod search;
mod coordinators;
mod cases;
mod measures;
mod cell;
mod grid;
mod frontier;
mod advice;
mod screen;
#[cfg(feature = "charts")]
mod chart;
#[cfg(feature = "charts")]
mod page;

use serde_json::json;

use self::cases::{Condition, ConditionCase};
use self::coordinators::Coordinator;
use self::grid::Grid;
use self::lineup::{Lineup, OF_COUNTING};
use self::measures::Measures;
use crate::arguments::{CompareArgs, Format};
use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::base::key;
use crate::base::seeds::Seeds;
use crate::base::terminal::Terminal;
use crate::load::mechanism;
use crate::load::point::settings;
use crate::load::scenario::Scenario;
use crate::load::use_case::JOBS;
use crate::load::written::Written;
use crate::output::dry_run::Estimate;
use crate::runs::plan::Plan;
use crate::runs::resolved;
use crate::runs::results::ENGINE;
use crate::study::run::Runner;
use crate::study::{Group, Sought, Study};

/// In the order of [`JOBS`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TeamJob {
    Decision,
    SharedState,
}

/// The job that a comparison is about, if it names one and no sides.
pub(super) fn asked(args: &CompareArgs) -> Option<TeamJob> {
    let [name] = &args.sides[..] else { return None };
    let has_sides =
        args.by.is_some() || args.faults.is_some() || std::path::Path::new(name).exists();
    match JOBS.iter().position(|(job, _)| job == name).filter(|_| !has_sides)? {
        0 => Some(TeamJob::Decision),
        // That is also a scenario, whose points an axis makes sides.
        _ => args.over.is_empty().then_some(TeamJob::SharedState),
    }
}

/// What is compared, before any run.
struct Question {
    written: Written,
    lineup: Lineup,
    frontier: Option<search::Frontier>,
    coordinators: Vec<Coordinator>,
    /// Of each coordinator under each condition.
    cases: Vec<Vec<ConditionCase>>,
}

impl Question {
    fn of(job: TeamJob, args: &CompareArgs) -> Result<Self, Error> {
        let laid = args.laid.edits();
        let written =
            Written::read(&format!("{}{}", mechanism::PREFIX, JOBS[job as usize].1), &laid)?;
        refuse_other_requests(job, args, &written)?;
        let lineup = Lineup::read(job, &laid, &written)?;
        let frontier = search::frontier(&lineup);
        let coordinators = coordinators::all(&lineup, frontier.as_ref());
        let mut cases = Vec::new();
        for coordinator in &coordinators {
            cases.extend(Condition::all(&lineup).iter().map(|it| it.cases(coordinator, &lineup)));
        }

        Ok(Self { written, lineup, frontier, coordinators, cases })
    }
}

/// The scenario that a saved comparison stands for, with a point for each case; `None` if it compares no coordinators.
pub(crate) fn scenario(args: &CompareArgs) -> Result<Option<String>, Error> {
    let Some(job) = asked(args) else { return Ok(None) };
    let Question { written, lineup, coordinators, cases, .. } = Question::of(job, args)?;
    let mut whole = study(&lineup, &coordinators, &cases, args, &written)?.plan;

    // It is named after the job, and not after its first cell.
    whole.scenarios[0].name.clone_from(&args.sides[0]);
    Ok(Some(resolved::file(&whole.scenarios[0], &whole.points, &whole.seeds)))
}

pub(super) fn compare(
    job: TeamJob,
    args: &CompareArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    let Question { written, lineup, frontier, coordinators, cases } = Question::of(job, args)?;
    let jobs = crate::commands::threads::jobs(args.threads.jobs, terminal);

    // Coordinators with equally many runs share a study.
    let (mut parts, mut rest) = (Vec::new(), &cases[..]);
    for part in coordinators.chunk_by(|one, next| one.most_runs == next.most_runs) {
        let own;
        (own, rest) = rest.split_at(part.len() * Condition::all(&lineup).len());
        parts.push((part[0].name.clone(), study(&lineup, part, own, args, &written)?));
    }
    if args.dry_run {
        let each = parts.into_iter().map(|(name, study)| Ok((name, study.estimate(jobs)?)));
        let estimate = Estimate::of_all(each.collect::<Result<_, Error>>()?);
        return estimate.print(format == Format::Json, terminal).map(|()| 0);
    }
    if let Some(file) = &args.keep.save {
        let flags = args
            .seeds
            .iter()
            .map(|it| format!("--seeds={it}"))
            .chain(args.quick.then(|| "--quick".to_owned()));
        crate::commands::question::save(file, "compare", &args.laid, flags, terminal)?;
    }

    let mut studies = Vec::new();
    for (_, study) in parts {
        let runs = study.run(&Runner::new(jobs, terminal), &mut Measures::new(&lineup))?;
        studies.push((study, runs));
    }
    let results = Vec::from_iter(studies.iter().map(|(study, runs)| study.judge(runs)));
    let grid = Grid::new(&lineup, frontier.as_ref(), &coordinators, &cases, &results);
    let status = advice::status(&grid);

    let command = format!(
        "{} {}",
        crate::base::registry::program(),
        super::again(args, &args.laid.edits(), terminal)
    );
    if format != Format::Json {
        screen::of(&grid).show(&command, terminal)?;
    }
    let page = match args.no_figures {
        #[cfg(feature = "charts")]
        false => page::write(&grid, &studies[0].0.plan, &command, args, terminal)?,
        _ => None::<std::path::PathBuf>,
    };
    if format == Format::Json {
        let sentences = Vec::from_iter(advice::of(&grid).into_iter().map(|(_, text)| text + "."));
        terminal.document(&json!({
            "schema": "synod.compare-job/1",
            "engine": ENGINE,
            "job": args.sides[0],
            "answer": sentences.join(" "),
            "status": status.word(),
            "exit_code": terminal.exit_code(status.code()),
            "cells": grid.json(),
            "frontier": frontier::json(&grid),
            "page": page,
        }))?;
    } else {
        page.iter().try_for_each(|page| terminal.wrote("report", page))?;
    }
    Ok(status.code())
}

/// A group for each coordinator under each condition, with a scenario for each of its cases.
fn study(
    lineup: &Lineup,
    coordinators: &[Coordinator],
    cases: &[Vec<ConditionCase>],
    args: &CompareArgs,
    written: &Written,
) -> Result<Study, Error> {
    let (mut scenarios, mut groups, mut cases) = (Vec::new(), Vec::new(), cases.iter());
    for coordinator in coordinators {
        for (condition, own) in Condition::all(lineup).into_iter().zip(&mut cases) {
            let first = scenarios.len();
            for case in own {
                scenarios.push(scenario_of(lineup, coordinator, condition, case)?);
            }
            groups.push(Group {
                points: (first..scenarios.len()).collect(),
                sought: Sought::Nothing,
            });
        }
    }

    let own =
        args.seeds.clone().or(written.has(key::SEEDS.path).then(|| scenarios[0].seeds.clone()));
    let mut seeds = lineup.held_out(own.clone().unwrap_or(Seeds::Range(0, lineup.runs())));
    if own.is_none() {
        seeds = seeds.first(coordinators.iter().map(|it| it.most_runs).max().unwrap_or_default());
    }
    let seeds = if args.quick && args.seeds.is_none() { seeds.tenth() } else { seeds };
    Ok(Study { groups, ..Study::new(Plan::new(scenarios, Some(seeds))?) })
}

fn scenario_of(
    lineup: &Lineup,
    coordinator: &Coordinator,
    condition: Condition,
    case: &ConditionCase,
) -> Result<Scenario, Error> {
    let mut edits = lineup.edits.clone();
    for (path, value) in coordinator.settings.iter().chain(&case.settings) {
        edits.add(path, value);
    }
    // What a fault beyond its model does to a coordinator is a result, and no failure.
    edits.add("expect", &json!([{ "promises": "kept" }]));

    let mut scenario = load(coordinator.mechanism, &edits)?;
    let hits = case.label();
    let labels = [
        ("coordinator", coordinator.name.as_str()),
        ("condition", condition.name()),
        ("hits", &hits),
    ];
    scenario.name = labels.map(|(_, label)| label).join(", ");

    let point = &mut scenario.points[0];
    point.params = labels.map(|(key, label)| (key.to_owned(), settings(&json!(label)))).into();
    point.understood = vec![None; labels.len()];
    // The event that a use case requires belongs to its own fault, which the condition replaces.
    point.derived.requires.clear();
    Ok(scenario)
}

const HELP: &str = "synod list agents, for the command of each coordinator";

/// The one configuration of a mechanism with these settings.
fn load(mechanism: &str, edits: &Edits) -> Result<Scenario, Error> {
    let reference = format!("{}{mechanism}", mechanism::PREFIX);
    let scenario = crate::commands::open_one(&reference, edits, Terminal::colours_errors())?;
    Some(scenario).filter(|it| it.points.len() == 1).ok_or_else(|| {
        Error::usage("the coordinators of a job are compared with one value of each setting", HELP)
    })
}

/// What only a comparison of named sides can do.
fn refuse_other_requests(job: TeamJob, args: &CompareArgs, written: &Written) -> Result<(), Error> {
    let times = ["horizon", key::UNTIL.path, key::STEP.path];
    let is_shared = |key: &&str| {
        *key == "nodes"
            || job == TeamJob::Decision
                && OF_COUNTING
                    .iter()
                    .chain([&key::DEADLINE.path])
                    .any(|path| key::name(path) == *key)
    };
    let requests = [
        (
            written.has(crate::team::providers::DOWN),
            "provider_down, since it takes each `provider` down in turn",
        ),
        (
            written.has(key::ASK.path) || written.has(key::CASCADE.path),
            "`ask` or `cascade`, since each coordinator chooses whom to ask",
        ),
        (written.has(key::FAULT.path), "a fault, since it brings its own"),
        (written.has(key::EXPECT.path) || !args.fail_on.is_empty(), "a limit"),
        (!written.keys("protocol").iter().all(is_shared), "a key of one protocol"),
        (times.iter().any(|path| written.has(path)), "a duration or a step, since it chooses them"),
        (!args.over.is_empty(), "several values of a setting"),
        (!args.metric.is_empty(), "--metric"),
    ];
    match requests.into_iter().find(|(is_made, _)| *is_made) {
        Some((_, what)) => {
            Err(Error::usage(format!("`compare {}` cannot take {what}", args.sides[0]), HELP))
        }
        None => Ok(()),
    }
}
