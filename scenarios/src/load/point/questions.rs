//! What the code above the loader asks about the settings of a point. Each answer is a type, so that it never reads their tree.

use protocols::problem::job::Plan;
use serde::de::DeserializeOwned;
use sim_core::providers::Providers;
use sim_core::settings::Origin;
use sim_core::time::{Duration, DurationRange};

use super::{Point, plain, settings, text};
use crate::base::key::{self, Key};
use crate::load::curve::Search;
use crate::load::flags;
use crate::load::open::limits_on_harm;
#[cfg(feature = "command-line")]
use crate::load::template::{self, Template};
use crate::team::{OPINIONS, Team, calls, pipeline, providers};

impl Point {
    /// Whether its document has a key, be it from the user or derived.
    pub(crate) fn has<T>(&self, key: Key<T>) -> bool {
        self.has_at(key.path)
    }

    /// The same for a path that a protocol or a problem declares.
    pub(crate) fn has_at(&self, path: &str) -> bool {
        self.document().at(path).is_some()
    }

    /// Whether a setting is from the user, also by a flag of a system.
    pub(crate) fn is_given(&self, path: &str) -> bool {
        self.document().at(path).is_some_and(|it| it.origin != Origin(0))
    }

    /// The value at a path of its document, which lacks the defaults.
    pub(crate) fn written<T: DeserializeOwned>(&self, path: &str) -> Option<T> {
        serde_json::from_value(plain(self.document().at(path)?)).ok()
    }

    /// The paths of all settings that its runs have in one section.
    pub(crate) fn paths_in<T>(&self, section: Key<T>) -> Vec<String> {
        let (resolved, mut paths) = (self.resolved(), Vec::new());
        for (name, _) in resolved[section.path].as_object().into_iter().flatten() {
            paths.push(format!("{}.{name}", section.path));
        }
        paths
    }

    /// Whether its runs have the same settings as those of another point.
    pub(crate) fn runs_like(&self, other: &Self) -> bool {
        self.resolved() == other.resolved()
    }

    /// The flags of real systems that it has, by their paths, each with its value as people write it.
    pub(crate) fn flags(&self) -> Vec<(String, String)> {
        let document = self.document();
        let all = flags::written(&document).into_iter();
        all.map(|(path, value)| (path, text(&plain(value)))).collect()
    }

    /// Whether it has a limit on an outage or on lost writes.
    pub(crate) fn limits_harm(&self) -> bool {
        !limits_on_harm(&self.document()).is_empty()
    }

    /// What the search for its peak has found, if it is a point of a curve.
    pub(crate) fn search_for_peak(&self) -> Search {
        Search::of(self.document().get(key::CURVE.path))
    }

    /// The fewest nodes with which its protocol tolerates one faulty node.
    pub(crate) fn fewest_nodes_for_one_fault(&self) -> Option<u32> {
        super::fewest_nodes(&settings(&self.resolved()), &settings(&1.into())).ok()?
    }

    /// The sentences in which its protocol wants to be answered.
    #[cfg(feature = "command-line")]
    pub(crate) fn sentences_of_protocol(&self) -> Vec<Template> {
        template::of_protocol(self.entry, || self.resolved())
    }

    /// Whether it says what its agents think.
    pub(crate) fn has_opinions(&self) -> bool {
        OPINIONS.iter().any(|name| self.has_at(&format!("workload.{name}")))
    }

    /// Its agents, as they are run.
    pub(crate) fn team(&self) -> Team {
        Team::read(&settings(&self.resolved()), self.entry, &mut Vec::new())
    }

    /// The providers of its agents' models.
    pub(crate) fn providers(&self) -> Providers {
        providers::read(&settings(&self.resolved()))
    }

    /// For how long the limits of its providers can hold its agents back.
    pub(crate) fn throttled_time(&self) -> Duration {
        providers::pace(&self.document())[0]
    }

    /// The shortest and the longest call of a model; `None` if calls take no time.
    pub(crate) fn thinking(&self) -> Option<DurationRange> {
        let all = calls::spans(&settings(&self.resolved()));
        let (min, max) = (all.iter().map(|it| it.min).min()?, all.iter().map(|it| it.max).max()?);
        (!max.is_zero()).then_some(DurationRange { min, max })
    }

    /// Its stages, if it is a pipeline.
    pub(crate) fn pipeline(&self) -> Option<Plan> {
        let is_pipeline = self.entry.problem == pipeline::JOB;
        is_pipeline.then(|| pipeline::plan(&settings(&self.resolved()))).flatten()
    }
}
