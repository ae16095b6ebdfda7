//! `synod frontier`: where safety and liveness break over two settings, under the worst of some attacks.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use rayon::iter::{IntoParallelIterator as _, ParallelIterator as _};
use records::guard::guarded;
use reports::page::Page;
use reports::plot::{Frontier, FrontierCell, Worst};
use reports::row::Runs;
use reports::stats::Proportion;
use serde_json::json;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::protocol::Contract;

use super::honoured::{self, Topic};
use crate::base::error::Error;
use crate::base::sources::Sources;
use crate::base::terminal::{Terminal, wrapped};
use crate::cli::{Format, FrontierArgs, OverArgs};
use crate::load::grid;
use crate::load::point::{plain, text};
use crate::load::scenario::{self, Overrides, Scenario};
use crate::runs::results::slug;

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
const SETTINGS: [&str; 4] = ["allow_unsafe=true", "sweep.over={}", "sweep.exclude=[]", "expect=[]"];

/// The two settings that count faulty nodes: they are no keys of a scenario.
const LIARS: &str = "liars";
const CRASHES: &str = "crashes";

/// A setting, and its values as they are written.
struct Axis {
    path: String,
    values: Vec<String>,
}

/// Runs all combinations of two settings, those next to the theoretical line first.
///
/// # Errors
/// When the scenario or an axis is wrong, or the results cannot be written.
pub fn frontier(args: &FrontierArgs, format: Format, terminal: &mut Terminal) -> Result<u8, Error> {
    let search = Search::new(args, terminal)?;
    let stopped = super::threads::interruption();
    let jobs = super::threads::jobs(args.threads.jobs, terminal);
    let threads = crate::base::pool::pool(jobs)?;
    let mut cells: Vec<(FrontierCell, f64)> = Vec::new();
    for x in 0..search.axes[0].values.len() {
        for y in 0..search.axes[1].values.len() {
            cells.push(search.planned(x, y));
        }
    }
    // The sort is stable: cells that are as near stay in their order.
    cells.sort_by(|one, other| one.1.total_cmp(&other.1));
    let mut done = Vec::new();
    let all = cells.len();
    for (mut cell, _) in cells {
        if stopped.load(Ordering::Relaxed) {
            break;
        }
        if cell.refused.is_none() {
            threads.install(|| search.run(&mut cell, &stopped));
        }
        done.push(cell);
        terminal.note(&format!("  {} of {all} cells", done.len()));
    }
    done.sort_by_key(|cell| (cell.x, cell.y));
    let [x, y] = search.axes.each_ref().map(|axis| {
        (axis.path.rsplit('.').next().unwrap_or(&axis.path).to_owned(), axis.values.clone())
    });
    let found = Frontier { title: search.name.clone(), x, y, cells: done };
    let answer = answer(&found, all);
    let dir = args.out.join(format!("frontier-{}", slug(&search.name)));
    let page = write(&found, &answer, &dir, args)?;
    let within = |kind: usize| {
        found.cells.iter().any(|cell| cell.within[kind] && cell.worst[kind].broken.hits > 0)
    };
    let code = match (within(0), within(1), found.cells.len() < all) {
        (true, ..) => 10,
        (_, true, _) => 11,
        (.., true) => 5,
        _ => 0,
    };
    if format == Format::Json {
        let cell = |cell: &FrontierCell| {
            let worst = |kind: usize| {
                let Worst { attack, broken, seed, command } = &cell.worst[kind];
                json!({
                    "tolerated": cell.within[kind], "runs": broken.total, "broken": broken.hits,
                    "attack": attack, "seed": seed, "seed_text": seed.map(|it| it.to_string()),
                    "command": command,
                })
            };
            json!({
                &found.x.0: found.x.1[cell.x], &found.y.0: found.y.1[cell.y],
                "safety": worst(0), "liveness": worst(1), "refused": cell.refused,
            })
        };
        terminal.document(&json!({
            "schema": "synod.frontier/1", "answer": answer, "exit_code": code, "page": page,
            "cells": found.cells.iter().map(cell).collect::<Vec<_>>(),
        }))?;
        return Ok(code);
    }
    wrapped(&answer, "", terminal.width()).iter().try_for_each(|line| terminal.line(line))?;
    for (kind, title) in ["safety", "liveness"].into_iter().enumerate() {
        terminal.line("")?;
        table(&found, kind, title).iter().try_for_each(|line| terminal.line(line))?;
    }
    terminal.line("\n  *  more than the protocol is to tolerate; /n runs of the worst attack")?;
    terminal.exact(&format!("  report   {}", page.display()))?;
    Ok(code)
}

/// What is tried.
struct Search<'a> {
    args: &'a FrontierArgs,
    name: String,
    axes: [Axis; 2],
    attacks: Vec<String>,
}

impl<'a> Search<'a> {
    fn new(args: &'a FrontierArgs, terminal: &Terminal) -> Result<Self, Error> {
        let base = load(args, &[])?;
        let point = &base.points[0];
        super::note_earlier_rules(std::slice::from_ref(point), terminal);
        let (nodes, contract) = (point.simulation.setup().nodes, point.simulation.contract());
        let mut axes = Vec::new();
        let mut sources = Sources::default();
        for argument in &args.over {
            let axis = grid::axis_argument(argument, &mut sources).map_err(|wrong| {
                Error::Invalid(crate::base::diagnostic::draw(
                    wrong,
                    &sources,
                    Terminal::colours_errors(),
                ))
            })?;
            let values = axis.values.iter().map(|value| text(&plain(value))).collect();
            axes.push(Axis { path: axis.path, values });
        }
        let liars = contract.safety.byzantine > 0;
        let numbers = |from: u32, to: u32| (from..=to).map(|number| number.to_string()).collect();
        if axes.is_empty() {
            axes.push(Axis {
                path: "protocol.nodes".to_owned(),
                values: numbers(nodes, nodes + 6),
            });
        }
        if axes.len() == 1 {
            let path = if liars { LIARS } else { CRASHES };
            axes.push(Axis { path: path.to_owned(), values: numbers(0, 3) });
        }
        let count = axes.len();
        let axes: [Axis; 2] = axes.try_into().map_err(|_| Error::Usage {
            message: format!("there are {count} axes; a frontier has two"),
            next: "--over protocol.nodes=4..10:1 --over liars=0..3:1".into(),
        })?;
        let counts_faults = axes.iter().any(|axis| [LIARS, CRASHES].contains(&axis.path.as_str()));
        let honoured =
            if counts_faults { honoured::FRONTIER } else { honoured::FRONTIER.and(Topic::Faults) };
        // As it is written, it may be valid only with the settings of the search.
        let written = scenario::load(
            std::slice::from_ref(&args.scenario.scenario),
            &args.scenario.over.overrides(),
            false,
        );
        if let Ok((scenarios, _)) = written {
            scenarios.iter().for_each(|scenario| honoured.note_others(scenario, terminal));
        }
        let usual = ATTACKS.map(str::to_owned).to_vec();
        let attacks = if args.attack.is_empty() { usual } else { args.attack.clone() };
        let name = format!("{} in {}", crate::load::identity::identity(point), base.name);
        Ok(Self { args, name, axes, attacks })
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
    fn settings(&self, places: [usize; 2], attack: &str) -> Vec<String> {
        let [liars, crashes] = self.faulty(places);
        let mut settings: Vec<String> = self
            .axes
            .iter()
            .zip(places)
            .filter(|(axis, _)| ![LIARS, CRASHES].contains(&axis.path.as_str()))
            .map(|(axis, place)| format!("{}={}", axis.path, axis.values[place]))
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
            settings.push(format!("fault=[{}]", faults.join(", ")));
            settings.push(format!("budget={}", liars + crashes));
        } else if self.axes.iter().any(|axis| [LIARS, CRASHES].contains(&axis.path.as_str())) {
            settings.push("fault=[]".to_owned());
        }
        settings
    }

    /// A cell before its runs, with its distance from the theoretical line.
    fn planned(&self, x: usize, y: usize) -> (FrontierCell, f64) {
        let mut cell = FrontierCell { x, y, ..FrontierCell::default() };
        let settings = self.settings([x, y], self.attacks.first().map_or("mute", String::as_str));
        let scenario = match load(self.args, &settings) {
            Ok(scenario) => scenario,
            Err(error) => {
                let words = error.to_string();
                let line = words.lines().next().unwrap_or_default();
                cell.refused = Some(crate::base::diagnostic::clean(line));
                return (cell, f64::INFINITY);
            }
        };
        let Contract { safety, liveness, .. } = scenario.points[0].simulation.contract();
        let [liars, crashes] = self.faulty([x, y]);
        cell.within = [
            liars <= safety.byzantine,
            liars <= liveness.byzantine && liars + crashes <= liveness.faulty,
        ];
        // Between what is tolerated and one more.
        let most = if liars > 0 { safety.byzantine } else { liveness.faulty };
        let distance = (f64::from(liars + crashes) - f64::from(most) - 0.5).abs();
        (cell, distance)
    }

    /// Runs a cell under all attacks, on the threads at hand.
    fn run(&self, cell: &mut FrontierCell, stopped: &AtomicBool) {
        let places = [cell.x, cell.y];
        let none = [String::new()];
        let attacks = if self.faulty(places)[0] > 0 { &self.attacks[..] } else { &none };
        let seeds = &self.args.seeds;
        for attack in attacks {
            let settings = self.settings(places, attack);
            // A protocol may lack what an attack needs.
            let Ok(scenario) = load(self.args, &settings) else { continue };
            let simulation = scenario.points[0].simulation.as_ref();
            let run = |at: u64| {
                let is_on = !stopped.load(Ordering::Relaxed);
                is_on.then(|| guarded(simulation, seeds.get(at)))
            };
            let made: Vec<Outcome> = (0..seeds.len()).into_par_iter().filter_map(run).collect();
            let is_broken = [
                |verdict| matches!(verdict, Verdict::Unsafe | Verdict::Panicked),
                |verdict| verdict == Verdict::Stalled,
            ];
            // Of a run that broke safety nothing is known of liveness.
            let is_judged = [
                |verdict| verdict != Verdict::Inconclusive,
                |verdict| matches!(verdict, Verdict::Pass | Verdict::Stalled),
            ];
            let kinds = is_broken.into_iter().zip(is_judged);
            for (worst, (is_broken, is_judged)) in cell.worst.iter_mut().zip(kinds) {
                let mut broken = made.iter().filter(|outcome| is_broken(outcome.verdict));
                let seed = broken.clone().next().map(|outcome| outcome.seed);
                let judged = made.iter().filter(|outcome| is_judged(outcome.verdict));
                let (hits, total) = (broken.by_ref().count() as u64, judged.count() as u64);
                if worst.broken.total > 0 && hits * worst.broken.total <= worst.broken.hits * total
                {
                    continue;
                }
                let mut laid = self.args.scenario.over.overrides();
                laid.set.extend(settings.iter().cloned());
                let command = |seed| {
                    crate::debug::reproduce::trace_command(
                        &scenario,
                        &scenario.points[0],
                        &laid,
                        seed,
                    )
                };
                *worst = Worst {
                    attack: attack.clone(),
                    broken: Proportion { hits, total },
                    seed,
                    command: seed.map_or_else(String::new, command),
                };
            }
        }
    }
}

/// The scenario with these settings, whose first point is run.
fn load(args: &FrontierArgs, settings: &[String]) -> Result<Scenario, Error> {
    let OverArgs { set, profile } = args.scenario.over.clone();
    let set = set.into_iter().chain(SETTINGS.map(str::to_owned)).chain(settings.iter().cloned());
    let overrides = Overrides { set: set.collect(), over: Vec::new(), profile };
    let (mut scenarios, _) =
        scenario::load(std::slice::from_ref(&args.scenario.scenario), &overrides, false)?;
    let mut scenario =
        scenarios.pop().ok_or_else(|| Error::Internal("a scenario without points".into()))?;
    scenario.points.truncate(1);
    Ok(scenario)
}

/// What was seen, in a few sentences.
fn answer(found: &Frontier, all: usize) -> String {
    let of = |kind: usize, what: &str| {
        let cells = || found.cells.iter().filter(|cell| cell.refused.is_none());
        let [inside, outside] = [true, false].map(|within| {
            let is_of = move |cell: &&FrontierCell| {
                cell.within[kind] == within && cell.worst[kind].broken.total > 0
            };
            let cells = cells().filter(is_of);
            (cells.clone().filter(|cell| cell.worst[kind].broken.hits > 0).count(), cells.count())
        });
        let inside = match inside {
            (_, 0) => "no cell within what the protocol tolerates was checked".to_owned(),
            (0, cells) => format!(
                "it was not seen to break in any of {cells} cells within what the protocol tolerates"
            ),
            (broken, cells) => {
                format!("it failed in {broken} of {cells} cells within what the protocol tolerates")
            }
        };
        let unjudged = cells().filter(|cell| cell.worst[kind].broken.total == 0).count();
        let unjudged = match unjudged {
            0 => String::new(),
            cells => format!(" In {cells} cells no run could be checked."),
        };
        format!("{what}: {inside}, and in {} of {} beyond.{unjudged}", outside.0, outside.1)
    };
    let rest = match all - found.cells.len() {
        0 => String::new(),
        rest => format!(" {rest} cells were not run."),
    };
    format!("{} {}{rest}", of(0, "Safety"), of(1, "Liveness"))
}

fn table(found: &Frontier, kind: usize, title: &str) -> Vec<String> {
    let cell = |x: usize, y: usize| {
        let Some(cell) = found.cells.iter().find(|it| (it.x, it.y) == (x, y)) else {
            return "not run".to_owned();
        };
        let Worst { attack, broken, .. } = &cell.worst[kind];
        let beyond = if cell.within[kind] { "" } else { "*" };
        match (&cell.refused, broken.hits) {
            (Some(_), _) => "n/a".to_owned(),
            (_, 0) if broken.total == 0 => format!("?{beyond}"),
            (_, 0) => format!("0/{}{beyond}", broken.total),
            (_, hits) => format!("{hits}/{}{beyond} {attack}", broken.total),
        }
    };
    let columns = found.x.1.len();
    let mut rows = vec![
        std::iter::once(format!("{} \\ {}", found.y.0, found.x.0))
            .chain(found.x.1.iter().cloned())
            .collect::<Vec<_>>(),
    ];
    for (y, value) in found.y.1.iter().enumerate().rev() {
        rows.push(std::iter::once(value.clone()).chain((0..columns).map(|x| cell(x, y))).collect());
    }
    let width =
        |column: usize| rows.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);
    let widths: Vec<usize> = (0..=columns).map(width).collect();
    let line = |row: &Vec<String>| {
        let cells = row.iter().zip(&widths).map(|(cell, width)| format!("{cell:width$}"));
        format!("  {}", cells.collect::<Vec<_>>().join("  ").trim_end())
    };
    std::iter::once(format!("{title}: broken in")).chain(rows.iter().map(line)).collect()
}

/// Writes the picture, its data and a page.
fn write(
    found: &Frontier,
    answer: &str,
    dir: &Path,
    args: &FrontierArgs,
) -> Result<std::path::PathBuf, Error> {
    let figure = reports::save(dir, "frontier", found.picture()?)?;
    let mut words = vec![format!("{} frontier", crate::base::registry::program())];
    words.push(super::quoted(&args.scenario.scenario));
    words.push(format!("--seeds {}", args.seeds));
    words.extend(args.scenario.over.set.iter().map(|set| format!("--set {}", super::quoted(set))));
    words.extend(args.over.iter().map(|over| format!("--over {}", super::quoted(over))));
    words.extend(args.attack.iter().map(|attack| format!("--attack {attack}")));
    let page = Page {
        title: &format!("Where does {} break?", found.title),
        answer,
        warnings: &[],
        expectations: &[],
        figures: &[figure],
        skipped: &[],
        runs: &Runs::default(),
        views: &[],
        method: "Each cell was run under every attack with the same seeds, and shows the worst one. Cells next \
                 to the line of the protocol's assumptions were run first, and none is filled in from its \
                 neighbours. The data of the chart have a seed and a command for each cell.",
        command: &words.join(" "),
    };
    let path = dir.join(super::page::REPORT);
    crate::base::text_file::write(&path, page.html()?)?;
    Ok(path)
}
