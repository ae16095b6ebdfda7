//! What an experiment has beyond the released types, which cannot get a field.
//!
//! A setting that is added to a released `Config` or `Load` is a field of a private struct, which the protocol or
//! the problem names in its `EXTRA_KEYS`. Scenario files, the schema and `explain` show it like any other.

use std::any::Any;
use std::sync::Arc;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value as Json};

use super::settings::{Settings, SettingsError, SettingsErrorKind};

type Typed = Arc<dyn Any + Send + Sync>;

/// The seed of a run and its additional settings.
#[derive(Clone, Debug)]
pub struct Extras {
    seed: u64,
    settings: Vec<Typed>,
}

// The settings are plain data that nobody changes, and `Context` was released with this trait.
impl std::panic::RefUnwindSafe for Extras {}

impl Extras {
    /// Those of a new run without additional settings.
    pub(crate) const NONE: Self = Self { seed: 0, settings: Vec::new() };

    /// The same for the run with this seed.
    pub(crate) fn for_seed(&self, seed: u64) -> Self {
        Self { seed, ..self.clone() }
    }

    /// Returns the seed in the methods of a [`Problem`](crate::problem::Problem) that prepare a run, and in the
    /// handlers of a seeded run, so that they can select a recorded case. Elsewhere it is 0.
    pub const fn seed(&self) -> u64 {
        self.seed
    }

    /// Returns the additional settings of type `T`; their defaults if the experiment was built without them.
    pub fn settings<T: Any + Clone + Default>(&self) -> T {
        self.get().cloned().unwrap_or_default()
    }

    /// The same without a copy; `None` if the experiment was built without them.
    pub fn get<T: Any>(&self) -> Option<&T> {
        self.settings.iter().find_map(|it| it.downcast_ref())
    }

    /// Adds a value that all nodes and checkers of a run can [`get`](Self::get).
    pub fn share<T: Any + Send + Sync>(&mut self, value: T) {
        self.settings.push(Arc::new(value));
    }

    /// Reads the additional keys of a section. Returns the other keys, and the additional ones with their defaults.
    pub(crate) fn take(
        &mut self,
        keys: Option<ExtraKeys>,
        section: &Settings,
    ) -> Result<(Settings, Map<String, Json>), SettingsError> {
        let Some(keys) = keys else { return Ok((section.clone(), Map::new())) };
        let (own, others) = section.split(keys.names);
        let (typed, resolved) = (keys.read)(&own)?;
        self.settings.push(typed);
        Ok((others, resolved))
    }
}

type Read = fn(&Settings) -> Result<(Typed, Map<String, Json>), SettingsError>;

/// The additional keys of `[protocol]` or `[workload]`.
#[derive(Clone, Copy, Debug)]
pub struct ExtraKeys {
    names: &'static [&'static str],
    read: Read,
    schema: fn(&mut SchemaGenerator) -> Schema,
}

impl ExtraKeys {
    /// The keys `names`, which are the fields of `T`.
    pub const fn of<T>(names: &'static [&'static str]) -> Self
    where
        T: Any + Send + Sync + DeserializeOwned + Serialize + JsonSchema,
    {
        let read: Read = |settings| {
            let typed: T = settings.read()?;
            let resolved = serde_json::to_value(&typed).unwrap_or_default();
            Ok((Arc::new(typed), resolved.as_object().cloned().unwrap_or_default()))
        };
        Self { names, read, schema: T::json_schema }
    }

    /// Adds the keys to the schema of their section.
    pub(crate) fn describe(
        keys: Option<Self>,
        mut section: Schema,
        generator: &mut SchemaGenerator,
    ) -> Schema {
        if let Some(keys) = keys
            && let Some(Json::Object(own)) = (keys.schema)(generator).remove("properties")
            && let Some(all) = section
                .ensure_object()
                .entry("properties")
                .or_insert(Map::new().into())
                .as_object_mut()
        {
            all.extend(own);
        }
        section
    }

    /// Adds the keys to those that an error about an unknown key of their section suggests.
    pub(crate) fn suggest(keys: Option<Self>, mut error: SettingsError) -> SettingsError {
        if let (Some(keys), SettingsErrorKind::UnknownKey { expected, .. }) =
            (keys, &mut error.fault)
        {
            expected.extend(keys.names);
        }
        error
    }
}
