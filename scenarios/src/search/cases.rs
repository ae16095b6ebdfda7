//! The cases of a search, by their numbers.

use records::guard::guarded;
use serde_json::{Value as Json, json};
use sim_core::machine::Evidence;
use sim_core::milestone::Milestones;

use super::base::{AS_WRITTEN, Base, Drawn, SHORT, Series, Style, guarantees};
use super::dice::Dice;
use super::episodes::OF_DISKS;
use super::faults::Stage;
use crate::base::key;
use crate::load::point::{self, Point};
use crate::load::scenario::Scenario;
use crate::search::policy::Policy;
use crate::search::shrink::{expected_at, judged};
use sim_core::outcome::{Outcome, Verdict};

/// The way of a case that repeats an earlier one with a further fault.
const AIMED: &str = "drawn settings, and faults aimed at earlier runs";

/// One run of a search.
pub(crate) struct DrawnCase {
    pub(crate) point: Point,
    pub(crate) seed: u64,
    /// The point of the scenario that it was drawn around.
    pub(crate) base: usize,
    /// How it differs from that.
    pub(crate) way: &'static str,
    /// The paths of the settings that were drawn.
    pub(crate) drawn: Vec<String>,
    /// What its next case needs, if it belongs to a [series](super::aim).
    pub(super) series: Option<Series>,
}

impl DrawnCase {
    pub(super) fn is_short(&self) -> bool {
        self.way == SHORT
    }

    pub(super) fn is_aimed(&self) -> bool {
        self.way == AIMED
    }

    pub(crate) fn is_as_written(&self) -> bool {
        self.way == AS_WRITTEN
    }
}

/// The cases of a scenario.
pub(crate) struct Swarm<'a> {
    scenario: &'a Scenario,
    bases: Vec<Base<'a>>,
}

/// The size of the sample of a scenario's points that cases are drawn around.
const BASES: usize = 64;

impl<'a> Swarm<'a> {
    pub(crate) fn new(scenario: &'a Scenario) -> Self {
        let step = scenario.points.len().div_ceil(BASES);
        let mut bases = Vec::new();
        for (place, point) in scenario.points.iter().enumerate() {
            // Its neighbours can stand for a point's guarantees, but not for what is expected beyond them.
            let expected = expected_at(&scenario.expectations, place, point);
            if place % step == 0 || expected.iter().any(|property| !guarantees(point, property)) {
                bases.push(Base::new(point, expected));
            }
        }
        Self { scenario, bases }
    }

    /// The cases of a test, which keep the faults and the load that it has written.
    pub(crate) fn of_test(scenario: &'a Scenario, only: Option<&'a [&'a str]>, first: u64) -> Self {
        let mut swarm = Self::new(scenario);
        let first_turn = first / swarm.base_count();
        for base in &mut swarm.bases {
            (base.only, base.first_turn) = (only, first_turn);
            base.is_whole = ["fault", "horizon", key::RATE.path, key::START.path, key::UNTIL.path]
                .into_iter()
                .any(&base.is_set);
        }
        swarm
    }

    /// Whether cases have faults of this kind.
    pub(crate) fn draws(&self, kind: &str) -> bool {
        self.bases.iter().any(|base| match base.job() {
            Some(_) => Policy::names_of_job().any(|name| name == kind),
            None => base.stage(base.point.simulation.as_ref()).draws(kind),
        })
    }

    pub(super) const fn base_count(&self) -> u64 {
        self.bases.len() as u64
    }

    /// The point that the case with this number is drawn around, and the turn of the case there.
    fn base_of(&self, number: u64) -> (&Base<'a>, u64) {
        (&self.bases[(number % self.base_count()) as usize], number / self.base_count())
    }

    /// The main kinds of fault that its cases have. A job has incidents instead, and no fault of a disk can reach code
    /// that writes nothing.
    pub(super) fn main_kinds(&self) -> Vec<&'static str> {
        let base = &self.bases[0];
        let stage = base.stage(base.point.simulation.as_ref());
        let mut kinds = Vec::from_iter(stage.main_kinds().into_iter().map(|(name, _)| name));
        kinds.retain(|name| {
            base.job().is_none() && (stage.disk_events > 0 || !OF_DISKS.contains(name))
        });
        kinds
    }

    pub(super) fn has_first_boot(&self) -> bool {
        self.bases.iter().all(Base::has_first_boot)
    }

    pub(super) fn has_written_faults(&self) -> bool {
        let has_own = |base: &Base<'_>| !base.point.simulation.setup().faults.is_empty();
        self.bases.iter().any(has_own)
    }

    /// Takes note of the run of the case with this number.
    pub(super) fn learn(&self, number: u64, outcome: &Outcome, evidence: &Evidence) {
        let (base, turn) = self.base_of(number);
        if base.is_of_machines() {
            base.learn(turn, outcome, evidence);
        }
    }

    /// The resolved settings of the point that a case was drawn around.
    pub(crate) fn base(&self, case: &DrawnCase) -> &Json {
        &self.bases[case.base].document
    }

    /// That point.
    pub(crate) fn origin(&self, case: &DrawnCase) -> &'a Point {
        self.bases[case.base].point
    }

    /// The properties that count in a case beside its own guarantees. A guarantee of the scenario is not among them: drawn
    /// settings may give it up, and its violation then says nothing of the scenario.
    pub(super) fn unguaranteed(&self, case: &DrawnCase) -> &[String] {
        &self.bases[case.base].unguaranteed
    }

    /// Whether the scenario names this property under `[expect]`.
    pub(super) fn expects(&self, case: &DrawnCase, property: &str) -> bool {
        self.bases[case.base].expected.iter().any(|name| name == property)
    }

    /// Whether a case is the scenario itself, and that has faults or expected properties. Its end may be what it is about.
    pub(super) fn is_scripted(&self, case: &DrawnCase) -> bool {
        let base = &self.bases[case.base];
        case.is_as_written()
            && !(base.expected.is_empty() && base.point.simulation.setup().faults.is_empty())
    }

    /// Whether some cases around the same point are [short](Case::is_short).
    pub(super) fn has_short_cases(&self, case: &DrawnCase) -> bool {
        self.bases[case.base].can_be_shortened()
    }

    /// The style of the case with this number. They take turns, except early and late in a search.
    pub(super) fn style(&self, number: u64, is_early: bool, is_late: bool) -> Style {
        let (base, turn) = self.base_of(number);
        let is_own_run = base.is_own_run(turn) && (base.is_written() || !base.expected.is_empty());
        match turn % 4 {
            _ if base.is_of_machines() => base.style_of_machines(turn, is_late),
            _ if is_early || is_own_run || base.job().is_some() => Style::Swarm,
            1 => Style::Storm,
            3 => Style::Series,
            _ if turn % 8 == 2 && base.point.simulation.contract().safety.byzantine > 0 => {
                Style::Liars
            }
            _ => Style::Swarm,
        }
    }

    /// The case after one of a series, with its outcome and its milestones.
    pub(super) fn next_of_series(
        &self,
        number: u64,
        events: u64,
        last: &DrawnCase,
        outcome: &Outcome,
        milestones: &Milestones,
    ) -> Option<DrawnCase> {
        let (mut series, base) = (last.series.clone()?, &self.bases[last.base]);
        let stage = Stage {
            has_program: !key::ATTACK.at(&series.document).is_null(),
            window: series.window,
            ..base.stage(last.point.simulation.as_ref())
        };
        series.schedule =
            stage.aimed(series.schedule, outcome, milestones, &mut Dice::new(number))?;
        series.left -= 1;

        let mut document = series.document.clone();
        document[key::FAULT.path] = json!(series.schedule.faults);
        let point = self.build(document, base, events)?;
        let (seed, drawn) = (last.seed, last.drawn.clone());
        Some(DrawnCase { point, seed, base: last.base, way: AIMED, drawn, series: Some(series) })
    }

    fn build(&self, mut document: Json, base: &Base<'_>, events: u64) -> Option<Point> {
        let limit = base.point.simulation.setup().limits.events;
        *key::EVENTS.slot(&mut document) = json!(limit.min(events));
        point::build(&self.scenario.name, point::settings(&document), Vec::new()).ok()
    }

    /// The case with this number, whose run has at most so many events.
    pub(super) fn case(&self, number: u64, events: u64, style: Style) -> Option<DrawnCase> {
        let count = self.bases.len() as u64;
        let (at, turn) = ((number % count) as usize, number / count);
        let (base, mut dice) = (&self.bases[at], Dice::new(number));
        // Some settings are refused only together with the load.
        let (point, way, drawn, series) = (0..4).find_map(|_| {
            let Drawn { document, way, paths, window } = base.document(turn, style, &mut dice)?;
            let series = window.map(|window| base.series(&document, window, &mut dice));
            Some((self.build(document, base, events)?, way, paths, series))
        })?;
        // A recorded question is selected by the seed. And the runs that `test` would make are the first that must pass.
        let (seeds, round) = (&self.scenario.seeds, turn / base.period());
        let seed = if base.point.answers.is_some() {
            seeds.get(number % seeds.len())
        } else if way == AS_WRITTEN && !base.expected.is_empty() && round < seeds.len() {
            seeds.get(round)
        } else if let Some(first) = base.turn_of_boot(turn, style) {
            first.wrapping_mul(count).wrapping_add(at as u64)
        } else {
            number
        };
        (point.allowed.len() <= base.point.allowed.len()).then_some(DrawnCase {
            point,
            seed,
            base: at,
            way,
            drawn,
            series,
        })
    }

    /// Whether a run that stalled was only slow: it does not stall with a longer liveness timeout. Drawn timers may need that.
    pub(crate) fn recovers_with_longer_timeout(&self, case: &DrawnCase) -> bool {
        let longer = if Policy::of(case.point.entry).is_slow(&case.point) { 4 } else { 16 };
        // What the scenario itself asks for is judged as it asks.
        if case.is_as_written() || (self.bases[case.base].is_set)("liveness_timeout") {
            return false;
        }
        let setup = case.point.simulation.setup();
        let patience = setup.liveness_timeout.unwrap_or(self.bases[case.base].patience) * longer;
        let mut patient = case
            .point
            .vary()
            .set(key::LIMITS, key::LIMITS.at(self.base(case)))
            .set(key::LIVENESS_TIMEOUT, patience)
            .set(key::HORIZON, setup.horizon + patience * 2);
        // Requests end when they did.
        let load = case.point.simulation.workload();
        if load.until.is_none() && load.rate.is_some() {
            patient = patient.set(key::UNTIL, setup.horizon);
        }
        patient.build().is_some_and(|point| {
            matches!(
                judged(guarded(point.simulation.as_ref(), case.seed), self.unguaranteed(case))
                    .verdict,
                Verdict::Pass | Verdict::Inconclusive
            )
        })
    }

    /// The case without the limit of the search on its events.
    pub(super) fn without_limit(&self, case: &DrawnCase) -> DrawnCase {
        let point = case.point.vary().set(key::LIMITS, key::LIMITS.at(self.base(case))).build();
        let point = point.expect("it was valid with a lower limit");
        DrawnCase { point, drawn: case.drawn.clone(), series: case.series.clone(), ..*case }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use rayon::prelude::*;
    use sim_core::adversary::Strategy;
    use sim_core::fault::{Fault, FaultKind as Kind};

    use super::*;

    /// Why a kind need not be drawn for a protocol, from its contract alone.
    fn is_excluded(kind: Kind, point: &Point) -> bool {
        let (safety, premises) =
            (point.simulation.contract().safety, point.simulation.facts().premises);
        let name = kind.name();
        let loses_data =
            [Kind::Wipe, Kind::Rollback, Kind::DiskLie, Kind::DiskCorrupt].contains(&kind);
        let is_timely = [Kind::Crash, Kind::Duplicate, Kind::Corrupt, Kind::Churn, Kind::Deploy]
            .contains(&kind);
        kind == Kind::Corrupt && safety.byzantine == 0
            || [Kind::Incident, Kind::Operate].contains(&kind)
            || loses_data && safety.forgetful == 0
            || (loses_data || name.starts_with("disk")) && point.entry.records.is_empty()
            || [Kind::Add, Kind::Remove].contains(&kind) && !point.entry.name.starts_with("raft")
            || [Kind::Surge, Kind::ClientCrash].contains(&kind)
                && point.simulation.workload().requests.is_some()
            || safety.synchrony.is_some() && !is_timely
            || name.starts_with("clock")
                && (safety.clock_drift.is_some() || premises.clock_offset.is_some())
            || premises.in_order && [Kind::Duplicate, Kind::Reorder].contains(&kind)
            || premises.no_restarts
                && [Kind::Churn, Kind::Deploy, Kind::Restart, Kind::DiskFull, Kind::DiskFail]
                    .contains(&kind)
    }

    #[test]
    #[ignore = "long: a search"]
    fn every_fault_that_a_contract_allows_is_drawn() {
        protocols::REGISTRY.par_iter().for_each(|entry| {
            let text = format!("protocol = \"{}\"\n", entry.name);
            let scenario = crate::load::scenario::of_text(entry.name, &text).unwrap_or_else(|_| panic!("{text}"));
            let swarm = Swarm::new(&scenario);
            let cases: Vec<DrawnCase> = (0..500).filter_map(|number| swarm.case(number, 1, Style::Swarm)).collect();
            assert!(cases.len() >= 450, "{}: only {} of 500 cases are valid", entry.name, cases.len());
            let faults = || cases.iter().flat_map(|case| &case.point.simulation.setup().faults);
            let kinds: BTreeSet<Kind> = faults().map(|spec| spec.fault.kind()).collect();
            let point = &scenario.points[0];
            for info in Kind::ALL.iter().filter(|info| !is_excluded(info.kind, point)) {
                assert!(kinds.contains(&info.kind), "{}: {} is never drawn", entry.name, info.name);
            }
            for (strategy, name, _) in Strategy::ALL.iter().filter(|_| !is_excluded(Kind::Corrupt, point)) {
                let has = |fault: &Fault| matches!(fault, Fault::Corrupt { conduct: Some(it), .. } if it.strategy == *strategy);
                assert!(*strategy == Strategy::Spoof || faults().any(|spec| has(&spec.fault)), "{}: {name}", entry.name);
            }
        });
    }
}
