//! A point with some other settings, such as the same run without faults.

use serde::Serialize;
use serde_json::{Value as Json, json};
use sim_core::rng::Ratio;
use sim_core::settings::Origin;

use super::{Point, build, settings};
use crate::base::document::{entry_mut, splice, take};
use crate::base::key::{self, Key};
use crate::team::{panel, providers};

/// The settings of a point as they were run, with changes. Nothing is derived anew from a change.
#[must_use]
pub(crate) struct Variation<'a> {
    scenario: &'a str,
    settings: Json,
}

impl Point {
    pub(crate) fn vary(&self) -> Variation<'_> {
        Variation { scenario: &self.scenario, settings: self.resolved() }
    }

    /// The point with another panel, by plurality, and without what names single nodes. Its defaults are derived anew.
    pub(crate) fn with_panel(&self, agents: &[String]) -> Option<Self> {
        let mut document = self.document().into_owned();
        take(&mut document, key::FAULT.path);
        for (section, names) in panel::OF_SEVERAL {
            for name in names {
                take(entry_mut(&mut document, section)?, name);
            }
        }
        let changes = [
            (key::PANEL.path, json!(agents)),
            (key::RULE.path, json!("plurality")),
            (key::TIE.path, json!("first")),
        ];
        for (path, value) in changes {
            splice(&mut document, path, Origin(0), settings(&value)).ok()?;
        }
        build(&self.scenario, document, Vec::new()).ok()
    }
}

impl Variation<'_> {
    pub(crate) fn set<T>(self, key: Key<T>, value: impl Serialize) -> Self {
        self.set_at(key.path, value)
    }

    /// The same for a path that a protocol or a problem declares.
    pub(crate) fn set_at(mut self, path: &str, value: impl Serialize) -> Self {
        *key::slot(&mut self.settings, path) = json!(value);
        self
    }

    /// Gives a key its default again.
    pub(crate) fn unset<T>(self, key: Key<T>) -> Self {
        self.unset_at(key.path)
    }

    fn unset_at(mut self, path: &str) -> Self {
        let (section, name) = path.rsplit_once('.').expect("it is a key of a section");
        if let Some(table) = key::slot(&mut self.settings, section).as_object_mut() {
            table.remove(name);
        }
        self
    }

    /// Without any outage, limit or error of the providers of its models.
    pub(crate) fn with_perfect_providers(mut self) -> Self {
        for name in providers::keys() {
            self = self.unset_at(&format!("workload.{name}"));
        }
        self
    }

    /// With an empty schedule of faults, and a network that loses nothing.
    pub(crate) fn without_faults(self) -> Self {
        self.set(key::FAULT, json!([])).set(key::LOSS, Ratio::NEVER)
    }

    /// Without one entry of its schedule of faults.
    pub(crate) fn without_fault(mut self, place: usize) -> Self {
        let faults = key::FAULT.slot(&mut self.settings).as_array_mut();
        faults.expect("the resolved faults are a list").remove(place);
        self
    }

    /// Its runs end after so many events, if they do not end earlier anyway.
    pub(crate) fn with_most_events(self, events: u64) -> Self {
        let limit = key::EVENTS.of(&self.settings).map_or(events, |own| own.min(events));
        self.set(key::EVENTS, limit)
    }

    /// `None` if the new settings are refused.
    pub(crate) fn build(self) -> Option<Point> {
        build(self.scenario, settings(&self.settings), Vec::new()).ok()
    }
}
