//! What a configuration owes its user beyond the guarantees of its protocol.
//!
//! A protocol may permit a lost write, or a service that never returns. A user does not, unless an expectation speaks
//! of it. That expectation then decides in place of the default.

use protocols::problem::work::ONE_HOLDER;
use records::outage;
use sim_core::durability::NO_LOST_WRITE;
use sim_core::meaning::{Described, steady};
use sim_core::outcome::{Metrics, Verdict};
use sim_core::setup::Gst;

use crate::base::key;
use crate::load::expect::{Claim, Expectation, Share};
use crate::load::point::Point;

/// The default owes nothing.
#[derive(Clone, Debug, Default)]
pub(crate) struct Owed {
    /// Properties that must hold although the settings give them up.
    pub(crate) properties: Vec<&'static str>,
    /// The harms that a limit accepts up to a point. A search must not pass over more.
    pub(crate) tolerated: Vec<Tolerated>,
    /// That no acknowledged write can be lost, whether or not a run had one at risk.
    pub(crate) durability: bool,
    /// That the service returns after the faults.
    pub(crate) recovery: bool,
    /// That the runs could check liveness.
    pub(crate) liveness: bool,
    /// That the load is carried.
    pub(crate) load: bool,
    /// That each fault has an effect.
    pub(crate) effect: bool,
}

/// How much of a violation a limit accepts.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Tolerated {
    pub(crate) property: &'static str,
    /// The metric that measures the violation, and its limit.
    pub(crate) metric: &'static str,
    pub(crate) most: f64,
}

const TWO_HOLDERS: &str = "two_holders_ms";

/// Tells each point what it owes, once its scenario has all its expectations.
pub(crate) fn assign(points: &mut [Point], expectations: &[Expectation]) {
    for (place, point) in points.iter_mut().enumerate() {
        let own = expectations.iter().filter(|it| it.points.binary_search(&place).is_ok());
        let claims = Vec::from_iter(own.map(|expectation| &expectation.claim));
        point.derived.owed = of(point, &claims);
    }
}

fn of(point: &Point, claims: &[&Claim]) -> Owed {
    let (mut names, mut waived, mut excluded) = (Vec::new(), None, Vec::new());
    let mut has_property = false;
    for claim in claims {
        match claim {
            Claim::Property { name, .. } => {
                names.push(name.as_str());
                has_property = true;
            }
            Claim::Metric { metric, .. } => names.push(metric.name),
            Claim::Sound { waived: own } => waived = Some(own.clone()),
            Claim::Verdict { verdict: Verdict::Pass, share: Share::All } => {
                waived = Some(Vec::new());
            }
            Claim::Verdict { verdict, share: Share::Between(_, Some(0.0)) } => {
                excluded.push(*verdict);
            }
            _ => {}
        }
    }
    // The scenario asks only for guarantees, or for a failure.
    let Some(mut accepted) = waived else { return Owed::default() };
    accepted.retain(|verdict| !excluded.contains(verdict));
    let speaks_of = |wanted: &[&str]| names.iter().any(|name| wanted.contains(name));

    let [lost_writes, lost_span] =
        [Described::LOST_WRITES, Described::LOST_SPAN].map(|it| it.metric.name);
    let is_safe = !accepted.contains(&Verdict::Unsafe);
    let durability = is_safe && !speaks_of(&[NO_LOST_WRITE, lost_writes, lost_span]);
    let is_exclusive = is_safe && point.is_lock() && !speaks_of(&[ONE_HOLDER, TWO_HOLDERS]);

    // A search may have drawn settings that permit a loss. Its case must pass once the failure that it shows is fixed.
    let keeps_writes = durability && !point.has(key::FOUND);
    let mut properties = Vec::new();
    for name in &point.simulation.setup().check {
        properties.extend((keeps_writes && name == NO_LOST_WRITE).then_some(NO_LOST_WRITE));
    }
    properties.extend(is_exclusive.then_some(ONE_HOLDER));

    let mut tolerated = Vec::new();
    let harms =
        [(NO_LOST_WRITE, lost_writes), (NO_LOST_WRITE, lost_span), (ONE_HOLDER, TWO_HOLDERS)];
    for (property, metric) in harms {
        for claim in claims {
            if let Claim::Metric { metric: own, min: None, max: Some(most), .. } = claim
                && own.name == metric
            {
                tolerated.push(Tolerated { property, metric, most: *most });
            }
        }
    }

    // A stored case was shrunk for one failure. Once that is fixed, it may be too short, and have idle faults.
    let is_fresh = !point.derived.is_stored;
    let is_unstable = point.simulation.setup().gst == Gst::Never;
    let is_of_safety = excluded.contains(&Verdict::Unsafe) || has_property && is_unstable;
    // A run ends at its violation.
    let is_whole = is_fresh && accepted.is_empty();
    let is_live = is_whole && !(is_of_safety && is_unstable);
    Owed {
        properties,
        tolerated,
        durability: durability && is_fresh && point.entry.about.is_service,
        recovery: is_live && !names.iter().any(|name| outage::is_part(name)),
        liveness: is_live && !is_of_safety,
        load: is_live && !speaks_of(&[Metrics::CARRIED, steady::THROUGHPUT.metric.name]),
        effect: is_whole,
    }
}
