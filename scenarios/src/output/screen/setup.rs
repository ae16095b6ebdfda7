//! The line that opens a first screen: what ran.

use std::collections::BTreeSet;

use sim_core::fault::{ClockTrouble, DiskTrouble};
use sim_core::fault::{Exit, Fault, FaultSpec};
use sim_core::setup::{Gst, Setup};

use crate::base::diagnostic::{clean, clipped};
use crate::base::key;
use crate::base::lists::push_new;
use crate::base::numbers::spoken_range;
use crate::base::terminal::plural;
use crate::load::identity::{identity, names_preset};
use crate::load::label::key;
use crate::load::point::Point;
use crate::systems;

/// The most items of one kind that are named.
const NAMED: usize = 3;

const NO_FAULTS: &str = "no faults";

/// The different values of something, in their order.
fn distinct(points: &[Point], of: impl Fn(&Point) -> String) -> Vec<String> {
    let mut values: Vec<String> = Vec::new();
    for value in points.iter().map(of) {
        push_new(&mut values, value);
        if values.len() > 2 * NAMED {
            break;
        }
    }
    values
}

/// A fault of a point in words.
pub(crate) fn fault(spec: &FaultSpec, point: &Point) -> String {
    let stays = stays(point.simulation.setup());
    let hits_one_process =
        spec.fault.exit() == Exit::Kill && point.get(key::KILL_PROCESS).is_some();
    let can_stay = !hits_one_process
        && matches!(
            spec.fault,
            Fault::Crash { .. } | Fault::Partition { .. } | Fault::OneWay { .. }
        );
    let words = clean(&spec.fault.to_string()).replace("zone ", "");
    // Damaged messages and disks are called corrupt too, but no adversary controls them.
    let is_attack = matches!(spec.fault, Fault::Corrupt { .. });
    let words = if is_attack { words.replacen("corrupt", "Byzantine", 1) } else { words };
    let is_misleading = words.ends_with("(program)") && point.get(key::MISLEADING).is_some();
    let words = if is_misleading { words.replace("(program)", "(wrong)") } else { words };
    let words = clipped(&point.names().shown(words.strip_suffix(" | rest").unwrap_or(&words)), 56);
    // The kernel's words for a fault of a clock leave out its size.
    let size = match spec.fault {
        Fault::Clock { trouble: ClockTrouble::Step(by), .. } => Some(by.to_string()),
        Fault::Clock {
            trouble:
                ClockTrouble::Jump(by) | ClockTrouble::Strobe { by, .. } | ClockTrouble::Wave { by, .. },
            ..
        } => Some(format!("+{by}")),
        _ => None,
    };
    let words = match (size, &spec.fault) {
        (Some(by), _) if !words.contains(&by) => format!("{words} by {by}"),
        (_, Fault::Disk { trouble: DiskTrouble::Slow(factor), .. }) => format!("{words} ×{factor}"),
        _ => words,
    };
    match spec.lasts {
        Some(lasts) => format!("{words} for {}", spoken_range(lasts)),
        None if can_stay && stays && spec.every.is_none() && spec.rate.is_none() => {
            format!("{words}, permanently")
        }
        None => words,
    }
}

/// Whether nothing in the schedule ends a crash or a partition that has no duration.
pub(crate) fn stays(setup: &Setup) -> bool {
    let ends = |spec: &FaultSpec| matches!(spec.fault, Fault::Restart { .. } | Fault::Heal);
    !matches!(setup.gst, Gst::At(_)) && !setup.faults.iter().any(ends)
}

fn faults(point: &Point) -> String {
    let setup = point.simulation.setup();
    let mut words: Vec<String> = match setup.faults.len() {
        0..=NAMED => setup.faults.iter().map(|spec| fault(spec, point)).collect(),
        count => vec![format!("{count} faults")],
    };
    if point.simulation.programs().is_some() {
        words.extend(crate::load::machines::faults_of_job(point));
    }
    let has_outage =
        || point.derived.written.iter().any(|path| path == crate::team::providers::DOWN);
    if words.is_empty() && setup.network.loss.is_never() && !has_outage() {
        NO_FAULTS.to_owned()
    } else {
        words.join(" · ")
    }
}

fn loss(point: &Point) -> String {
    let loss = point.simulation.setup().network.loss;
    if loss.is_never() { String::new() } else { format!("{loss} loss") }
}

/// What some schedules have in common, with `…` for the words that the table has.
fn common(mut schedules: Vec<String>) -> Option<String> {
    if schedules.len() > 1 {
        schedules.retain(|it| !it.is_empty() && it != NO_FAULTS);
    }
    let words: Vec<Vec<&str>> = schedules.iter().map(|it| it.split(' ').collect()).collect();
    let (first, shortest) = (words.first()?, words.iter().map(Vec::len).min()?);
    let same_start =
        (0..shortest).take_while(|at| words.iter().all(|it| it[*at] == first[*at])).count();
    let is_same_end =
        |back: &usize| words.iter().all(|it| it[it.len() - back] == first[first.len() - back]);
    let same_end = (1..=shortest - same_start).take_while(is_same_end).count();
    if words.len() == 1 {
        return schedules.pop().filter(|it| !it.is_empty());
    }
    let (start, end) = (&first[..same_start], &first[first.len() - same_end..]);
    (same_start > 0).then(|| [start, &["…"], end].concat().join(" "))
}

/// The settings that the user gave to all points: all of the command line, and the first of a file.
fn given(points: &[Point]) -> Option<String> {
    const ROOM_FOR_FILE: usize = 40;
    let first = points.first()?;
    let mut words = Vec::new();
    // The name of a system stands for its preset.
    let system = |point: &Point| point.derived.system.map(|system| system.name);
    let is_shared = points.iter().all(|point| system(point) == system(first));
    if let Some(name) = system(first).filter(|_| is_shared) {
        let is_usual = systems::protocol(name).is_some_and(|it| it.name == first.entry.name);
        if !points.iter().all(names_preset) {
            words.push(format!("like={name}"));
        } else if !is_usual && !first.derived.shares_preset {
            words.push(format!("protocol={}", first.entry.name));
        }
    }
    for setting in first.derived.given.iter() {
        if setting.path == key::LIKE.path && system(first).is_some() {
            continue;
        }
        if !points.iter().all(|point| point.derived.given.contains(setting)) {
            continue;
        }
        let word = format!("{}={}", key(first, &setting.path), setting.value);
        if !setting.is_typed && words.join(" ").len() + word.len() > ROOM_FOR_FILE {
            words.extend((!words.is_empty()).then(|| "…".to_owned()));
            break;
        }
        words.push(word);
    }
    (!words.is_empty()).then(|| words.join(" "))
}

/// The protocols, joined by `link`, and what all points have in common.
pub(crate) fn setup(points: &[Point], link: &str, seeds: u64) -> String {
    let is_recorded = points.first().is_some_and(|point| point.answers.is_some());
    let noun = if is_recorded { "question" } else { "seed" };
    format!("{} · {seeds} {noun}{}", system(points, link), plural(seeds))
}

/// The same for one run.
pub(crate) fn of_run(point: &Point, seed: u64) -> String {
    format!("{} · seed {seed}", system(std::slice::from_ref(point), ""))
}

/// The agents, if all points have the same named ones.
fn team(points: &[Point]) -> Option<String> {
    let stages = distinct(points, |point| crate::output::stages::stages(point).len().to_string());
    if stages != ["0"] {
        return Some(format!(
            "{} stage{}",
            stages.join(", "),
            plural(1 + u64::from(stages != ["1"]))
        ));
    }
    let agents = points.first().map(|point| point.derived.names.agents(point.entry))?;
    let is_shared = points.iter().all(|point| point.derived.names.agents(point.entry) == agents);
    let count = agents.len();
    let noun = if points[0].simulation.programs().is_some() { "machine" } else { "agent" };
    (is_shared && count > 0).then(|| {
        format!("{count} {noun}{} ({})", plural(count as u64), clipped(&agents.join(", "), 40))
    })
}

fn system(points: &[Point], link: &str) -> String {
    let protocols = distinct(points, identity);
    let mut parts = vec![if protocols.len() > 2 * NAMED {
        "several protocols".to_owned()
    } else {
        protocols.join(link)
    }];
    let mut nodes = distinct(points, |point| point.simulation.setup().nodes.to_string());
    nodes.sort_by_key(|count| (count.len(), count.clone()));
    let recorded = points.first().and_then(|point| point.answers.as_ref());
    if let Some(answers) = recorded {
        let agents = answers.table().agents.len();
        let noun = if answers.table().models.is_empty() { "agent" } else { "sample" };
        parts.push(format!("{agents} recorded {noun}{}", plural(agents as u64)));
    } else if let Some(team) = team(points) {
        parts.push(team);
    } else if nodes.len() <= 2 * NAMED {
        parts.push(format!("{} node{}", nodes.join(", "), if nodes == ["1"] { "" } else { "s" }));
    }
    let regions = |point: &Point| match point.simulation.setup().network.regions.len() {
        0 | 1 => String::new(),
        count => format!("{count} regions"),
    };
    let shared =
        |mut values: Vec<String>| values.pop().filter(|it| values.is_empty() && !it.is_empty());
    parts.extend(shared(distinct(points, regions)));
    parts.extend(given(points));
    // A sweep over faults may have points without any, but a side without any must not seem to have them.
    let side = |point: &Point| (point.scenario.clone(), identity(point));
    let has_faults = |point: &&Point| !point.simulation.setup().faults.is_empty();
    let faulty: BTreeSet<_> = points.iter().filter(has_faults).map(side).collect();
    if faulty.is_empty() || points.iter().all(|point| faulty.contains(&side(point))) {
        parts.extend(common(distinct(points, faults)));
    } else {
        parts.push("faults differ".to_owned());
    }
    parts.extend(shared(distinct(points, loss)));
    parts.join(" · ")
}
