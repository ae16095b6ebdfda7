//! What the contracts of the sides of a comparison guarantee, where they differ.

use protocols::problem::register::LINEARIZABILITY;
use sim_core::audit::AUDITS;

use crate::load::point::Point;
use crate::load::tolerance::Tolerance;

/// The contract of one side, as far as it sets the side apart.
#[derive(Default)]
pub(crate) struct Guarantees {
    /// The safety properties of its problem that another side guarantees and it does not.
    pub(crate) lacking: Vec<&'static str>,
    /// The faults that it tolerates, unless all sides tolerate the same.
    pub(crate) tolerance: Option<Tolerance>,
    /// Whether it ends without a decision, rather than waits, when too many nodes have crashed.
    pub(crate) may_give_up: bool,
    /// What its safety assumes of time, and that of another side does not.
    pub(crate) needs: Option<&'static str>,
}

fn timing(point: &Point) -> Option<&'static str> {
    let safety = point.simulation.contract().safety;
    let drift = safety.clock_drift.map(|_| "bounded clock drift");
    safety.synchrony.map(|_| "bounded message delays").or(drift)
}

fn tolerance(point: &Point) -> Option<Tolerance> {
    point.simulation.has_fixed_tolerance().then(|| Tolerance::of(&point.simulation.contract()))
}

impl Guarantees {
    /// Those of `own`, among the first points of `all` sides.
    pub(super) fn of(own: &Point, all: &[&Point]) -> Self {
        let promise = own.simulation.contract().promise;
        let mut lacking = Vec::new();
        // Linearizability implies the weaker models, which a contract need not list.
        if !promise.includes(LINEARIZABILITY) {
            let liveness = own.simulation.liveness();
            let promises: Vec<_> = all.iter().map(|it| it.simulation.contract().promise).collect();
            for property in own.entry.properties {
                let is_safety = !liveness.contains(property) && !AUDITS.contains(property);
                let is_offered = promises.iter().any(|other| other.includes(property));
                if is_safety && is_offered && !promise.includes(property) {
                    lacking.push(*property);
                }
            }
        }
        let tolerated = tolerance(own);
        let differs = all.iter().filter_map(|it| tolerance(it)).any(|it| Some(it) != tolerated);
        let is_unlimited = tolerated.is_some_and(|it| it.crashed == u32::MAX);
        Self {
            lacking,
            tolerance: tolerated.filter(|_| differs),
            may_give_up: is_unlimited && (own.is_vote() || own.measures("broken_down_ratio")),
            needs: timing(own).filter(|_| all.iter().any(|other| timing(other).is_none())),
        }
    }
}
