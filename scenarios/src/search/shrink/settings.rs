//! Shrinks the settings: removes them where the defaults suffice, else takes simpler values.

use serde_json::Value as Json;

use super::ddmin::minimise;
use super::document::{self, Path, Step, get, is_strike, leaves, places, with, without};
use super::simpler::simpler;
use super::{Allow, Shrinker};
use crate::load::identity::RESOLVED_FROM;
use crate::load::variant::LABEL;

/// What says what a scenario is about: these go only by passes of their own.
fn is_fixed(path: &[Step]) -> bool {
    let [Step::Key(section), rest @ ..] = path else { return true };
    match (section.as_str(), rest) {
        ("horizon", _) => true,
        ("protocol", [Step::Key(key)]) => {
            ["kind", "nodes", "mutant", LABEL, RESOLVED_FROM].contains(&key.as_str())
        }
        // Whom a strike strikes, and when, is the strike.
        ("fault", [_, Step::Key(key), ..]) => {
            ["kind", "at", "on", "target", "groups", "shape"].contains(&key.as_str())
        }
        _ => false,
    }
}

impl Shrinker<'_> {
    /// Leaves out settings whose defaults do as well.
    pub(super) fn leave_out_settings(&mut self) {
        // Tables first: of some, no key can be left out alone.
        let sections = places(&self.best.document);
        let entered =
            |path: &&Path| !is_strike(path) && !leaves(&self.best.document).contains(path);
        let tables: Vec<Path> = sections.iter().filter(entered).cloned().collect();
        for table in tables.iter().rev() {
            let candidate = without(&self.best.document, [table]);
            self.try_all(&[candidate], Allow::About);
        }
        let base = self.best.document.clone();
        let mut settings = leaves(&base);
        let stays = |path: &Path| {
            self.rules
                .fixed
                .iter()
                .filter_map(|it| it.split_once('.'))
                .any(|(section, key)| path.starts_with(&document::below(section, key)))
        };
        // Without its `how`, a kill would be a power failure, which the test may not claim to survive.
        let is_kind = |path: &Path| {
            !self.policy.exits.is_empty()
                && matches!(path.last(), Some(Step::Key(key)) if key == "how")
        };
        settings.retain(|path| !is_fixed(path) && !stays(path) && !is_kind(path));
        minimise(settings.clone(), &mut |kept| {
            let less = |kept: &Vec<Path>| {
                without(&base, settings.iter().filter(|path| !kept.contains(path)))
            };
            let candidates: Vec<Json> = kept.iter().map(less).collect();
            self.try_all(&candidates, Allow::About)
        });
        self.be_terse();
    }

    /// Says no more than it has to.
    fn be_terse(&mut self) {
        if let Some(point) = self.build(&self.best.document) {
            let resolved = point.resolved();
            let is_same =
                |less: &Json| self.build(less).is_some_and(|other| other.resolved() == resolved);
            self.best.document = document::terse(&self.best.document, self.rules.fixed, is_same);
        }
    }

    /// Takes rounder, smaller and constant values.
    pub(super) fn take_simpler_values(&mut self) {
        for path in leaves(&self.best.document) {
            let is_of_stall =
                self.work.is_some() && self.failure.verdict == sim_core::outcome::Verdict::Stalled;
            if path == [Step::Key("horizon".into())]
                || is_of_stall && path[0] != Step::Key("fault".into())
            {
                continue;
            }
            while let Some(value) = get(&self.best.document, &path) {
                let values = simpler(value);
                let candidates: Vec<Json> = values
                    .into_iter()
                    .map(|value| with(&self.best.document, &path, value))
                    .collect();
                if self.try_all(&candidates, Allow::About).is_none() {
                    break;
                }
            }
        }
    }
}
