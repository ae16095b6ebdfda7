//! Extra runs, with which Synod checks an answer. They are neither stored nor part of a verdict.
//!
//! Their bound is in events and is charged batch by batch, so the machine's speed does not decide which runs are made.

use rayon::prelude::*;
use records::guard::counted;
use sim_core::outcome::Outcome;

use crate::base::terminal::ExtraRuns;
use crate::load::point::Point;
use crate::load::program::PROGRAM;
use crate::runs::plan::Plan;

/// The bound follows the cost of the sweep between these two, in events of Raft.
const LEAST: u64 = 2_200_000;
pub(super) const MOST: u64 = 20_000_000;

/// What it costs to set up and check a run, and each of its nodes, in events.
const PER_RUN: u64 = 500;
const PER_NODE: u64 = 10;

/// The events that extra runs may still take.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Budget {
    /// `None` if the bound is lifted.
    left: Option<u64>,
    /// The mean cost of a run of the sweep.
    pub(super) usual: u64,
}

/// The cost of a run with so many events.
pub(super) fn cost(point: &Point, events: u64) -> u64 {
    let overhead = PER_RUN + PER_NODE * u64::from(point.simulation.setup().nodes);
    events.saturating_add(overhead).saturating_mul(point.simulation.facts().event_cost.max(1))
}

impl Budget {
    /// The budget after all runs of a plan, which took `events`; `None` if there are to be no extra runs.
    pub(crate) fn of(wanted: ExtraRuns, plan: &Plan, events: u64) -> Option<Self> {
        let is_program = |point: &Point| {
            let simulation = &point.simulation;
            point.entry.name == PROGRAM
                || !simulation.facts().is_repeatable
                || simulation.facts().slowness > 1
        };
        if wanted == ExtraRuns::None || plan.points.iter().any(is_program) {
            return None;
        }
        let costs = plan.points.iter().map(|point| cost(point, events / plan.runs().max(1)));
        let usual = costs.max()?;
        let bound = usual.saturating_mul(plan.runs()).clamp(LEAST, MOST);
        Some(Self { left: (wanted == ExtraRuns::Bounded).then_some(bound), usual })
    }

    /// The same with another bound, unless it is lifted.
    pub(super) fn with_bound(self, bound: u64) -> Self {
        Self { left: self.left.and(Some(bound)), ..self }
    }

    pub(super) const fn is_lifted(self) -> bool {
        self.left.is_none()
    }

    /// How many more runs of this cost it has room for.
    pub(super) fn room(self, cost: u64) -> u64 {
        self.left.map_or(u64::MAX, |left| left / cost.max(1))
    }

    pub(super) fn charge(&mut self, cost: u64) {
        self.left = self.left.map(|left| left.saturating_sub(cost));
    }

    /// Makes a batch of runs, each a point and a seed. Returns what `keep` takes of each, given all its events.
    pub(super) fn run<T: Send>(
        &mut self,
        runs: &[(&Point, u64)],
        keep: impl Fn(&Point, Outcome, u64) -> T + Sync,
    ) -> Vec<T> {
        let run = |(point, seed): &(&Point, u64)| {
            let (outcome, events) = counted(point.simulation.as_ref(), *seed);
            (cost(point, events), keep(point, outcome, events))
        };
        let made: Vec<(u64, T)> = runs.par_iter().with_max_len(1).map(run).collect();
        let mut kept = Vec::new();
        for (cost, value) in made {
            self.charge(cost);
            kept.push(value);
        }
        kept
    }
}
