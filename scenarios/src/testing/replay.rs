//! Replays the kept cases of a test against today's code.

use records::guard::guarded;
use serde_json::{Value as Json, json};
use sim_core::fault::FaultKind;
use sim_core::outcome::{Outcome, Verdict};

use super::{Counterexample, Found, Task, difference};
use crate::base::registry::is_hosted;
use crate::debug::fuzz::Swarm;
use crate::debug::fuzz::kept::{Opened, Shelf};
use crate::debug::shrink::{Failure, aimed, endless};
use crate::load::point::{self, Point};

/// The writes and syncs at which a kept crash is aimed anew, and the seeds for each.
const MOST_MARKS: u64 = 16;
const SEEDS_OF_A_MARK: u64 = 3;

/// The line of a kept case that says under which faults it was found.
pub(super) fn record(task: &Task) -> String {
    format!(
        "# Faults of the test: {}",
        task.faults.as_ref().map_or_else(|| "all".to_owned(), |it| it.join(" "))
    )
}

/// Ends at the first case that fails.
pub(super) fn all(
    task: &Task,
    base: &Point,
    shelf: &Shelf<'_>,
    swarm: &Swarm<'_>,
    found: &mut Found,
) -> Result<(), String> {
    let written = base.simulation.setup().faults.len();
    for file in shelf.files() {
        let shown = file.display();
        let Opened { text, point, scenario, .. } = shelf.open(&file).map_err(|reason| {
            format!("{shown} cannot be replayed; correct or delete it: {reason}")
        })?;
        let is_drawn = written == 0
            && endless(&point) == 0
            && point.simulation.setup().faults.iter().all(|it| swarm.draws(it.fault.kind()));
        if !is_drawn && text.lines().all(|line| line != record(task).trim_end()) {
            found.notes.push(format!("{shown} was not replayed: the test has other faults now"));
            continue;
        }
        found.replayed += 1;
        let seeds: Vec<u64> = (0..scenario.seeds.len()).map(|at| scenario.seeds.get(at)).collect();
        // So small a case may leave no chance to another property of liveness.
        let fails = |outcome: &Outcome| {
            Failure::of(outcome).is_some_and(|it| {
                it.assumptions_held && it.verdict != Verdict::Stalled
                    || shelf.is_named(&file, &it.reason)
            })
        };
        let is_aimed = is_hosted(task.entry) && swarm.draws(FaultKind::Crash);
        let mut documents = vec![point.resolved()];
        documents.extend(if is_aimed { aimed_anew(&point, written, seeds[0]) } else { Vec::new() });
        for (place, document) in documents.iter().enumerate() {
            let Some(point) = build(document) else { continue };
            let tried =
                seeds.iter().take(if place == 0 { usize::MAX } else { SEEDS_OF_A_MARK as usize });
            if let Some(outcome) =
                tried.map(|seed| guarded(point.simulation.as_ref(), *seed)).find(fails)
            {
                found.difference = difference(&point, &outcome);
                found.counterexample =
                    Some(Counterexample::new(point, outcome, "A kept case".to_owned(), Ok(file)));
                return Ok(());
            }
        }
    }
    Ok(())
}

fn build(document: &Json) -> Option<Point> {
    point::build("", point::settings(document), Vec::new()).ok()
}

/// The case with one drawn crash moved to a write or a sync, for each crash and each of those. An edit to the code shifts all
/// times, and with them the moment that a crash has to hit.
fn aimed_anew(point: &Point, written: usize, seed: u64) -> Vec<Json> {
    let mut document = point.resolved();
    document["linger"] = document["workload"]["timeout"].clone();
    let mut calm = document.clone();
    calm["fault"] = json!([]);
    let marks = build(&calm).map_or(0, |it| {
        guarded(it.simulation.as_ref(), seed).marks.iter().map(|(_, count)| *count).sum()
    });
    let mut all = vec![document.clone()];
    for (place, spec) in point.simulation.setup().faults.iter().enumerate().skip(written) {
        if spec.fault.kind() == FaultKind::Crash {
            all.extend((1..=marks.min(MOST_MARKS)).map(|nth| aimed(&document, place, nth)));
        }
    }
    all
}
