//! Goes through all orders of events of a small cluster, up to a bound.
//!
//! A breadth-first search, so that the first failing order is among the shortest. Nothing of a run is
//! kept but its order and the digest of its state: to go on from there it is played again. The bounds grow
//! in steps, each searched from the start.

use std::collections::BTreeSet;

use rayon::prelude::*;
use sim_core::exploration::{Bounds, Position};
use sim_core::simulation::Simulation;

/// What is searched.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Task {
    /// The seed of the run: it decides what a handler draws.
    pub seed: u64,
    /// The largest bounds.
    pub bounds: Bounds,
    /// The most states that are looked at within one step of the bounds.
    pub most_states: usize,
}

/// A failing order.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Failure {
    /// The events, as the `order` of a scenario has them.
    pub order: Vec<String>,
    /// The violated property; empty if the protocol panicked.
    pub property: String,
    /// Its evidence.
    pub witness: String,
}

/// What a search found.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct ExploredFailure {
    /// The largest bounds within which every order was tried.
    pub complete: Option<Bounds>,
    /// The bounds of the last step.
    pub last: Bounds,
    /// The states that the last step saw.
    pub seen: usize,
    /// Those of them whose next events were not tried.
    pub left: usize,
    /// Whether states were compared.
    pub has_digests: bool,
    /// The first failing order.
    pub failure: Option<Failure>,
}

/// An order that is to be gone on from, and how many choices there are after it.
type Open = (Vec<u16>, u16);

/// How many orders are gone on from at once.
const BLOCK: usize = 1 << 10;

/// The steps in which bounds grow: by the number of all bounded events together.
fn steps(most: Bounds) -> impl Iterator<Item = Bounds> {
    let Bounds { timeouts, crashes, delays, losses, reorders, requests, total } = most;
    let all = [timeouts, crashes, delays, losses, reorders, requests];
    let all = all.into_iter().fold(0, u32::saturating_add);
    (0..=all.min(total)).map(move |total| Bounds { total, ..most })
}

/// Searches within bounds that grow. `told` hears of each step that ended.
pub(crate) fn search(
    simulation: &dyn Simulation,
    task: &Task,
    told: &dyn Fn(&ExploredFailure),
) -> Option<ExploredFailure> {
    let mut complete = None;
    let mut found = None;
    for bounds in steps(task.bounds) {
        let mut step = within(simulation, task, bounds)?;
        let is_complete = step.left == 0 && step.failure.is_none();
        complete = if is_complete { Some(bounds) } else { complete };
        step.complete = complete;
        told(&step);
        found = Some(step);
        if !is_complete {
            break;
        }
    }
    found
}

/// Searches within these bounds; `None` if the simulation cannot be explored.
fn within(simulation: &dyn Simulation, task: &Task, bounds: Bounds) -> Option<ExploredFailure> {
    let start = simulation.explore(task.seed, &[], bounds)?;
    let has_digests = start.has_digests;
    let mut found = ExploredFailure {
        complete: None,
        last: bounds,
        seen: 1,
        left: 0,
        has_digests,
        failure: None,
    };
    let failure = |order: &[u16], position: Position| {
        let (property, witness) = position.violation?;
        let order = simulation.words_of_order(task.seed, order, bounds);
        Some(Failure { order, property, witness })
    };
    let mut seen = BTreeSet::from([start.state]);
    let mut layer: Vec<Open> = vec![(Vec::new(), start.choices)];
    if start.violation.is_some() {
        found.failure = failure(&[], start);
        return Some(found);
    }
    'layers: while !layer.is_empty() {
        let mut next = Vec::new();
        for (place, block) in layer.chunks(BLOCK).enumerate() {
            let after = |(order, choices): &Open| {
                let order = order.clone();
                (0..*choices).map(move |choice| [&order[..], &[choice]].concat())
            };
            let orders: Vec<Vec<u16>> = block.iter().flat_map(after).collect();
            let reached: Vec<(Vec<u16>, Position)> = orders
                .into_par_iter()
                .filter_map(|order| {
                    let position = simulation.explore(task.seed, &order, bounds)?;
                    Some((order, position))
                })
                .collect();
            for (order, position) in reached {
                if position.violation.is_some() {
                    found.failure = failure(&order, position);
                    break 'layers;
                }
                if seen.insert(position.state) {
                    next.push((order, position.choices));
                }
            }
            if seen.len() > task.most_states {
                let tried = (place + 1) * BLOCK;
                found.left = next.len() + layer.len().saturating_sub(tried);
                break 'layers;
            }
        }
        layer = next;
    }
    found.seen = seen.len();
    Some(found)
}
