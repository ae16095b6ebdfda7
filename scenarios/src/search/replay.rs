//! Replays saved cases against today's code and settings.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use records::guard::{counted, guarded};
use serde_json::{Value as Json, json};
use sim_core::fault::{Exit, FaultKind};
use sim_core::outcome::{Outcome, Verdict};

use super::Search;
use super::base::guarantees;
use super::origin::Origin;
use crate::base::diagnostic::clean;
use crate::base::seeds::Seeds;
use crate::base::{key, text_file};
use crate::load::case::{Case, note_of_left_out};
use crate::load::expect::Claim;
use crate::load::identity::identity;
use crate::load::label::protocol_name;
use crate::load::point::{self, Edit, Point};
use crate::load::scenario::{self, Overrides};
use crate::search::policy::Policy;
use crate::search::shrink::{Failure, aimed, expected_at, judged};

/// The saved crashes that are aimed anew, the writes and syncs at which each is, and the seeds for each.
const MOST_CRASHES: usize = 2;
const MOST_MARKS: u64 = 16;
const SEEDS_OF_A_MARK: u64 = 3;

#[derive(Default)]
pub(crate) struct Replayed {
    /// The number of cases that were run.
    pub(crate) count: usize,
    /// One case for each failure.
    pub(crate) failing: Vec<Failing>,
    /// The files that cannot be run, each with the reason.
    pub(crate) invalid: Vec<(PathBuf, String)>,
    pub(crate) notes: Vec<String>,
    /// Each case that was run, with the digests of the real files that it has recorded.
    pub(crate) files: Vec<(PathBuf, BTreeMap<String, String>)>,
}

/// A saved case that still fails.
pub(crate) struct Failing {
    pub(crate) file: PathBuf,
    pub(crate) reason: String,
    /// Whether its file says `known`.
    pub(crate) is_known: bool,
    pub(crate) point: Point,
    pub(crate) outcome: Outcome,
}

/// A saved case with the current settings of its scenario.
struct Saved {
    file: PathBuf,
    origin: Origin,
    seeds: Seeds,
    /// Whether its file says `known`.
    is_known: bool,
    /// Its first expectation.
    claim: Option<Claim>,
    /// How many of its faults have lost their machines.
    left_out: usize,
    point: Point,
    /// The settings that have changed since, as arguments.
    changed: String,
    /// The properties that the current scenario expects beyond its guarantees.
    expected: Vec<String>,
}

impl Saved {
    /// Whether this is the failure that it was saved for. An older file tells that by its first expectation.
    fn is_about(&self, failure: &Failure) -> bool {
        if let Some(reason) = &self.origin.failure {
            return *reason == failure.reason;
        }
        match &self.claim {
            Some(Claim::Property { name, .. }) => *name == failure.reason,
            Some(Claim::Verdict { verdict, .. }) => *verdict == failure.verdict,
            _ => false,
        }
    }

    /// The first failure of a variant of the case, among so many of its seeds.
    fn first_failure(
        &self,
        variant: &Point,
        most_seeds: u64,
        search: &Search<'_>,
        is_known: &mut impl FnMut(&Point, &Outcome) -> bool,
    ) -> Option<(Failure, Outcome)> {
        let seeds = &self.seeds;
        for place in 0..seeds.len().min(most_seeds) {
            let (outcome, _) =
                search.watched(|| counted(variant.simulation.as_ref(), seeds.get(place)))?;
            let outcome = judged(outcome, &self.expected);
            let Some(failure) = Failure::of(&outcome) else { continue };
            if is_known(variant, &outcome) {
                continue;
            }

            // So small a case may leave no time for progress that it was not shrunk for.
            if self.is_about(&failure)
                || failure.assumptions_held && failure.verdict != Verdict::Stalled
            {
                return Some((failure, outcome));
            }
        }
        None
    }

    /// What a user should know of a case that passes.
    fn notes(&self) -> Vec<String> {
        let file = self.file.display();
        let outcome = guarded(self.point.simulation.as_ref(), self.seeds.get(0));
        let mut notes = Vec::new();

        if let Some(breach) = outcome
            .breaches
            .iter()
            .find(|breach| self.origin.failure.as_deref() == Some(breach.property))
        {
            notes.push(format!(
                "{file} still violates {}, which this scenario neither guarantees nor expects.",
                breach.property
            ));
        } else if !self.changed.is_empty() {
            notes.push(format!(
                "{file} no longer fails with {}. Write that into the file, which runs its own settings under `test`.",
                self.changed
            ));
        }

        let idle = outcome.strikes.iter().filter(|strike| strike.changed == 0).count();
        if idle > 0 {
            notes.push(format!("In {file}, {idle} of the faults had no effect."));
        }
        notes
    }
}

impl Search<'_> {
    pub(super) fn replay(&self) -> Replayed {
        let mut replayed = Replayed::default();
        for (file, origin) in self.request.corpus.cases() {
            match self.open(&file, origin) {
                Ok(saved) => self.replay_case(saved, &mut replayed),
                Err(reason) => replayed.invalid.push((file, reason)),
            }
        }
        replayed
    }

    fn replay_case(&self, mut saved: Saved, replayed: &mut Replayed) {
        self.watch.set_state(format!("replaying {} and its variants", saved.file.display()));
        replayed.count += 1;
        replayed.notes.extend(note_of_left_out(&saved.file.to_string_lossy(), saved.left_out));
        replayed.files.push((saved.file.clone(), saved.origin.files.clone()));

        let mut known = None;
        let mut is_known = |point: &Point, outcome: &Outcome| {
            self.known(point, outcome).inspect(|text| known = Some(*text)).is_some()
        };
        let mut found = saved.first_failure(&saved.point, u64::MAX, self, &mut is_known);
        if found.is_none() && !self.watch.is_stopped() {
            for variant in self.aimed_anew(&saved).iter().filter_map(build) {
                found = saved.first_failure(&variant, SEEDS_OF_A_MARK, self, &mut is_known);
                if found.is_some() {
                    saved.point = variant;
                    break;
                }
            }
        }
        let Some((Failure { reason, .. }, outcome)) = found else {
            if let Some(text) = known {
                let file = saved.file.display();
                replayed.notes.push(format!("{file} still fails with {text:?}, which is known"));
            }
            // The files of a test in Rust are run by nothing else, so they need no care.
            if self.request.test.is_none() {
                replayed.notes.extend(saved.notes());
            }
            return;
        };

        // A failure is known only if every file that shows it says so.
        let is_known = saved.is_known;
        let failing = Failing { file: saved.file, reason, is_known, point: saved.point, outcome };
        match replayed.failing.iter_mut().find(|other| other.reason == failing.reason) {
            Some(other) if other.is_known && !is_known => *other = failing,
            Some(_) => {}
            None => replayed.failing.push(failing),
        }
    }

    /// The error says why it cannot be run.
    fn open(&self, file: &Path, origin: Origin) -> Result<Saved, String> {
        let text = text_file::read(file).map_err(|error| error.reason())?;
        if let Some(case) = Case::read(file, &text).map_err(|error| error.reason())? {
            return self.open_named(file, &case);
        }

        let loaded =
            scenario::load(&[file.to_string_lossy().into_owned()], &Overrides::default(), false);
        let mut scenario = loaded.map_err(|error| error.to_string())?.0.remove(0);
        let mut point = scenario.points.drain(..).next().ok_or("it has no point")?;
        if point.simulation.programs().is_some() {
            let written =
                Vec::from_iter(origin.settings.iter().flat_map(|it| it.keys()).map(String::as_str));
            let mut case = Case::of_copy(&point, &written, &self.request.scenario.points[0]);
            case.failure = origin.failure.unwrap_or_default();
            (case.known, case.seeds, case.digests) =
                (scenario.known, scenario.seeds.to_string(), origin.files);
            return self.open_named(file, &case);
        }

        // Of several configurations, it stands for the nearest. A case of 0.1.6 does not name its preset.
        let current = self.request.scenario;
        let mut candidates = Vec::new();
        for (place, other) in current.points.iter().enumerate() {
            let has_its_preset =
                point.derived.system.is_none() || identity(other) == identity(&point);
            if protocol_name(other) == protocol_name(&point) && has_its_preset {
                candidates.push((place, origin.edits(&point, other)));
            }
        }
        let nearest = candidates.into_iter().min_by_key(|(_, edits)| edits.len());
        let (place, edits) =
            nearest.ok_or_else(|| format!("it is a case of {}", identity(&point)))?;

        let changed = clean(&Vec::from_iter(edits.iter().map(argument)).join(" "));
        if !edits.is_empty() {
            let invalid = || format!("it is invalid with {changed}");
            let mut document = point::settings(&point.resolved());
            point::apply(&edits, &mut document).map_err(|_| invalid())?;
            point = point::build("", document, Vec::new()).map_err(|_| invalid())?;
        }

        Ok(Saved {
            file: file.to_owned(),
            origin,
            seeds: scenario.seeds,
            is_known: scenario.known.is_some(),
            claim: scenario.expectations.into_iter().next().map(|first| first.claim),
            left_out: 0,
            point,
            changed,
            expected: self.unguaranteed_at(place),
        })
    }

    /// The same for a case of real programs.
    fn open_named(&self, file: &Path, case: &Case) -> Result<Saved, String> {
        let place = case.nearest(self.request.scenario);
        let (point, left_out) = case.laid_over(&self.request.scenario.points[place])?;
        let (failure, files) = (Some(case.failure.clone()), case.digests.clone());
        Ok(Saved {
            file: file.to_owned(),
            origin: Origin { failure, files, ..Origin::default() },
            seeds: case.seeds.parse()?,
            is_known: case.known.is_some(),
            claim: None,
            left_out,
            point,
            changed: String::new(),
            expected: self.unguaranteed_at(place),
        })
    }

    /// The properties that the scenario expects of a point beyond its guarantees.
    fn unguaranteed_at(&self, place: usize) -> Vec<String> {
        let current = self.request.scenario;
        let mut expected = expected_at(&current.expectations, place, &current.points[place]);
        expected.retain(|property| !guarantees(&current.points[place], property));
        expected
    }

    fn written_faults(&self) -> usize {
        self.request.scenario.points[0].simulation.setup().faults.len()
    }

    /// The case with one drawn crash moved to a write or a sync, for each crash and each of those. An edit to the code
    /// shifts all times, and with them the moment that a crash has to hit.
    fn aimed_anew(&self, saved: &Saved) -> Vec<Json> {
        if !Policy::of(saved.point.entry).aims_at_disk {
            return Vec::new();
        }

        // A later crash needs time to show its harm, which shrinking has taken away.
        let mut document = saved.point.resolved();
        document[key::LINGER.path] = key::TIMEOUT.at(&document).clone();

        let mut calm = document.clone();
        calm[key::FAULT.path] = json!([]);
        let marks: u64 = build(&calm).map_or(0, |point| {
            let outcome = self.watched(|| guarded(point.simulation.as_ref(), saved.seeds.get(0)));
            outcome.as_ref().map_or(0, super::machines::disk_events)
        });

        let mut variants = vec![document.clone()];
        let faults = &saved.point.simulation.setup().faults;
        let is_crash = |place: &usize| {
            let fault = &faults[*place].fault;
            fault.kind() == FaultKind::Crash && fault.exit() != Exit::Reset
        };
        // The last ones of a storm are nearest to its failure.
        for place in (self.written_faults()..faults.len()).filter(is_crash).rev().take(MOST_CRASHES)
        {
            variants.extend((1..=marks.min(MOST_MARKS)).map(|nth| aimed(&document, place, nth)));
        }
        variants
    }
}

fn build(document: &Json) -> Option<Point> {
    point::build("", point::settings(document), Vec::new()).ok()
}

fn argument((path, value): &Edit) -> String {
    match value {
        Some(value) => format!("{path}={}", point::text(&point::plain(value))),
        None => format!("{path}=none"),
    }
}
