//! Settings of the command line that made no difference: some runs are repeated without each.

use rayon::prelude::*;
use records::guard::shielded;
use serde::Serialize;
use sim_core::outcome::{Measure, Verdict};

use super::budget::{Budget, cost};
use crate::base::diagnostic::{clean, clipped};
use crate::base::edit::{Edit, Edits};
use crate::base::key;
use crate::base::terminal::SHOWN;
use crate::load::point::{Point, plain};
use crate::load::scenario::{self, Scenario};
use crate::runs::plan::Plan;

/// The beginnings of the paths of settings that are simulated. The others select, check or limit runs.
const SIMULATED: [&str; 9] = [
    "protocol.",
    "workload.",
    "network.",
    "disk.",
    "clock.",
    "cost.",
    "adversary.",
    "horizon",
    "gst",
];
/// What is simulated, or only names it, and is no setting to be left out.
const SUBJECTS: [&str; 5] =
    [key::OPTIONS.path, key::LABEL.path, key::KIND.path, key::NODES.path, key::MUTANT.path];

/// The fewest seeds that are repeated. Short runs get more, up to this cost: a setting may matter in few of them.
const SEEDS: u64 = 3;
const ENOUGH: u64 = 100_000;

/// A run that digests its contents takes about so many times as long.
const DIGESTING: u64 = 2;

/// A setting without which so many runs were the same.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Ignored {
    /// As it is typed: `think=1s`.
    pub(crate) setting: String,
    pub(crate) runs: u64,
    /// Without it, the protocol derives a value, which may be the same.
    #[serde(skip)]
    pub(crate) is_derived: bool,
}

/// The settings that made no difference. `edits` has those of each scenario of the plan.
pub(crate) fn find(plan: &Plan, edits: &[Edits], budget: &mut Budget) -> Vec<Ignored> {
    // The seeds of recorded answers are different questions, of which a few say nothing about the others.
    let is_recorded = plan.points.iter().any(|point| point.answers.is_some());
    if is_recorded || plan.points.len() > SHOWN && !budget.is_lifted() {
        return Vec::new();
    }
    let mut arguments: Vec<&Edit> = Vec::new();
    for argument in edits.iter().flat_map(Edits::all) {
        let path = argument.path();
        let is_simulated = SIMULATED.iter().any(|start| path.starts_with(start));
        if is_simulated && !SUBJECTS.contains(&path) && !arguments.contains(&argument) {
            arguments.push(argument);
        }
    }
    let mut firsts = vec![None; plan.points.len()];
    let mut ignored = Vec::new();
    for argument in arguments {
        if budget.room(budget.usual) < 2 + 2 * DIGESTING {
            break;
        }
        let Some(scenarios) = reload(plan, edits, argument) else { continue };
        let Some(pairs) = pairs(plan, &scenarios) else { continue };
        // Without it the example's value would act, which says nothing of whether the setting matters.
        if pairs
            .iter()
            .flat_map(|(_, twin)| &twin.derived.inherited)
            .any(|it| it.path == argument.path())
        {
            continue;
        }
        let runs = equal_runs(plan, &pairs, &mut firsts, budget);
        if runs > 0 {
            let key = crate::load::label::key(&plan.points[pairs[0].0], argument.path());
            let setting = format!("{key}={}", clipped(&clean(argument.value()), 40));
            let (path, twin) = (argument.path(), pairs[0].1);
            let is_derived =
                path.starts_with("protocol.") && twin.at::<serde::de::IgnoredAny>(path).is_none();
            ignored.push(Ignored { setting, runs, is_derived });
        }
    }
    ignored
}

/// The scenarios of a plan without one argument; `None` if they need it.
fn reload(plan: &Plan, edits: &[Edits], argument: &Edit) -> Option<Vec<Scenario>> {
    let read = |place: usize| {
        let mut edits = edits[place].clone();
        edits.set.retain(|it| it != argument);
        edits.over.retain(|it| it != argument);
        scenario::reopen(&[plan.scenarios[place].recorded()], &edits, false)
            .map(|(mut scenarios, _)| scenarios.remove(0))
    };
    (0..edits.len()).map(|place| read(place).ok()).collect()
}

/// Each point of the plan that the setting changes, with the same point without it. `None` if one has no such twin.
fn pairs<'a>(plan: &Plan, scenarios: &'a [Scenario]) -> Option<Vec<(usize, &'a Point)>> {
    let mut pairs = Vec::new();
    for (range, scenario) in plan.ranges.iter().zip(scenarios) {
        for at in range.clone() {
            let point = &plan.points[at];
            let is_twin = |twin: &&Point| {
                let is_shared = |(path, value): &(String, _)| {
                    point.params.iter().any(|own| own.0 == *path && plain(&own.1) == plain(value))
                };
                twin.entry.name == point.entry.name
                    && is_same_side(twin, point)
                    && twin.params.iter().all(is_shared)
            };
            let twin = scenario.points.iter().find(is_twin)?;
            if !twin.runs_like(point) {
                pairs.push((at, twin));
            }
        }
    }
    Some(pairs)
}

/// Whether two points have one identity. A twin may lack the preset, if that is the setting in question.
fn is_same_side(twin: &Point, point: &Point) -> bool {
    let (own, other) = (&point.derived, &twin.derived);
    let systems = [own, other].map(|derived| derived.system.map(|system| system.name));
    own.label == other.label && (systems[0] == systems[1] || systems[1].is_none())
}

/// In how many runs the pairs are the same; 0 if any differs, or if the budget does not reach for all pairs.
/// `firsts` keeps the fingerprint and the events of the first run of each point.
fn equal_runs(
    plan: &Plan,
    pairs: &[(usize, &Point)],
    firsts: &mut [Option<(u64, u64)>],
    budget: &mut Budget,
) -> u64 {
    // Most settings change the very first run, which is seen without its contents.
    let first = |point: &Point, budget: &mut Budget| {
        budget.run(&[(point, plan.seeds.get(0))], |_, run, events| (run.fingerprint, events))[0]
    };
    let mut seed_cost = 0;
    for (at, twin) in pairs {
        if budget.room(budget.usual) < 2 {
            return 0;
        }
        let point = &plan.points[*at];
        let (fingerprint, events) = *firsts[*at].get_or_insert_with(|| first(point, budget));
        // The same run has no more events, and another one may have any number.
        let Some(short) = twin.vary().with_most_events(events.saturating_add(1)).build() else {
            return 0;
        };
        if first(&short, budget).0 != fingerprint {
            return 0;
        }
        seed_cost += 2 * DIGESTING * cost(point, events);
    }
    let wanted = (2 * DIGESTING * ENOUGH / seed_cost.max(1)).max(SEEDS);
    let wanted = if budget.is_lifted() { u64::MAX } else { wanted };
    let seeds = wanted.min(plan.seeds.len()).min(budget.room(seed_cost));
    budget.charge(seeds.saturating_mul(seed_cost));
    let is_same = |index: u64| {
        let seed = plan.seeds.get(index);
        pairs.iter().all(|(at, twin)| {
            let own = shown(&plan.points[*at], seed);
            own.is_some() && own == shown(twin, seed)
        })
    };
    if (0..seeds).into_par_iter().all(is_same) { seeds * pairs.len() as u64 } else { 0 }
}

/// The contents, the verdict and the metrics of a run.
fn shown(point: &Point, seed: u64) -> Option<(u64, Verdict, Vec<Measure>)> {
    let (outcome, contents) = shielded(|| point.simulation.run_with_contents(seed)).ok()?;
    Some((contents, outcome.verdict, outcome.measures().map(|(_, measure)| measure).collect()))
}
