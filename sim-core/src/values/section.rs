//! A section of a scenario as a Rust value, also where several structs share its keys.

use std::borrow::Cow;
use std::fmt::Debug;
use std::ops::{Deref, DerefMut};

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::{self, DeserializeOwned, Visitor};
use serde::{Deserializer, Serialize};
use serde_json::{Map, Value as Json};

use super::settings::{Settings, SettingsError, SettingsErrorKind};

/// The keys of a protocol. Any struct is one that derives these traits and `Deserialize`.
pub trait Section: Serialize + JsonSchema + Clone + Debug + Default + Send + Sync {
    /// Reads it from a scenario.
    ///
    /// # Errors
    /// The first invalid setting, with its position and path.
    fn read(settings: &Settings) -> Result<Self, SettingsError>;

    /// Reads it from what it serializes to.
    ///
    /// # Errors
    /// The first invalid setting.
    fn of_json(settings: &Json) -> serde_json::Result<Self>;
}

impl<T> Section for T
where
    T: DeserializeOwned + Serialize + JsonSchema + Clone + Debug + Default + Send + Sync,
{
    fn read(settings: &Settings) -> Result<Self, SettingsError> {
        settings.read()
    }

    fn of_json(settings: &Json) -> serde_json::Result<Self> {
        Self::deserialize(settings)
    }
}

/// The keys of two structs in one section. `serde(flatten)` would accept unknown keys, and lose the places of errors.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Both<A, B> {
    /// It gets all keys that the other lacks.
    #[serde(flatten)]
    pub common: A,
    /// It may be `()`.
    #[serde(flatten)]
    pub own: B,
}

impl<A, B> Deref for Both<A, B> {
    type Target = A;

    fn deref(&self) -> &A {
        &self.common
    }
}

impl<A, B> DerefMut for Both<A, B> {
    fn deref_mut(&mut self) -> &mut A {
        &mut self.common
    }
}

impl<A: JsonSchema, B: JsonSchema> JsonSchema for Both<A, B> {
    fn schema_name() -> Cow<'static, str> {
        format!("{}And{}", A::schema_name(), B::schema_name()).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut schema = A::json_schema(generator);
        add_properties(&mut schema, B::json_schema(generator));
        schema
    }
}

impl<A: Section, B: Section + DeserializeOwned> Section for Both<A, B> {
    fn read(settings: &Settings) -> Result<Self, SettingsError> {
        let mut own = B::default();
        let common = read_parts(settings, &mut [&mut own], A::read)?;
        Ok(Self { common, own })
    }

    fn of_json(settings: &Json) -> serde_json::Result<Self> {
        let all = settings.as_object().cloned().unwrap_or_default().into_iter();
        let (own, common): (Map<_, _>, Map<_, _>) =
            all.partition(|(key, _)| keys_of::<B>().contains(&key.as_str()));

        let own = if own.is_empty() { B::default() } else { B::of_json(&own.into())? };
        Ok(Self { common: A::of_json(&common.into())?, own })
    }
}

/// A struct that has some keys of a section.
pub(crate) trait Part {
    fn keys(&self) -> &'static [&'static str];
    fn replace(&mut self, settings: &Settings) -> Result<(), SettingsError>;
    fn resolved(&self) -> Json;
    fn schema(&self, generator: &mut SchemaGenerator) -> Schema;
}

impl<T: DeserializeOwned + Serialize + JsonSchema> Part for T {
    fn keys(&self) -> &'static [&'static str] {
        keys_of::<T>()
    }

    fn replace(&mut self, settings: &Settings) -> Result<(), SettingsError> {
        settings.read().map(|value| *self = value)
    }

    fn resolved(&self) -> Json {
        serde_json::to_value(self).unwrap_or_default()
    }

    fn schema(&self, generator: &mut SchemaGenerator) -> Schema {
        T::json_schema(generator)
    }
}

/// Gives each part its keys of a section, and has the others read. An unknown key is told with the keys of all.
pub(crate) fn read_parts<T>(
    settings: &Settings,
    parts: &mut [&mut dyn Part],
    read_rest: impl FnOnce(&Settings) -> Result<T, SettingsError>,
) -> Result<T, SettingsError> {
    let mut rest = settings.clone();
    for part in parts.iter_mut().filter(|part| !part.keys().is_empty()) {
        let (own, others) = rest.split(part.keys());
        part.replace(&own)?;
        rest = others;
    }

    read_rest(&rest).map_err(|mut error| {
        if let SettingsErrorKind::UnknownKey { expected, .. } = &mut error.fault {
            expected.extend(parts.iter().flat_map(|part| part.keys()));
        }
        error
    })
}

/// Adds the keys of a part to the schema of its section.
pub(crate) fn add_properties(section: &mut Schema, mut part: Schema) {
    if let Some(Json::Object(own)) = part.remove("properties")
        && let Json::Object(all) =
            section.ensure_object().entry("properties").or_insert(Map::new().into())
    {
        all.extend(own);
    }
}

/// Returns the keys of a struct; none for any other type.
pub fn keys_of<T: DeserializeOwned>() -> &'static [&'static str] {
    let mut keys: &[&str] = &[];
    // It fails once it has been told the keys.
    _ = T::deserialize(KeyReader(&mut keys));
    keys
}

struct KeyReader<'a>(&'a mut &'static [&'static str]);

impl<'de> Deserializer<'de> for KeyReader<'_> {
    type Error = de::value::Error;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Self::Error> {
        Err(de::Error::custom(""))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Self::Error> {
        *self.0 = fields;
        self.deserialize_any(visitor)
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit unit_struct
        newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;
    use serde_json::json;

    use super::*;

    #[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
    #[serde(default, deny_unknown_fields)]
    struct Common {
        batch: u32,
    }

    #[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
    #[serde(default, deny_unknown_fields)]
    struct Own {
        depth: u32,
    }

    #[test]
    fn two_structs_share_a_section_and_refuse_other_keys() {
        let written = json!({ "batch": 2, "depth": 3 });
        let both = Both::<Common, Own>::of_json(&written).unwrap();
        assert_eq!((both.batch, both.own.depth), (2, 3));
        assert_eq!(json!(both), written);

        assert!(Both::<Common, ()>::of_json(&written).is_err());
        assert_eq!(json!(Both::<Common, ()>::default()), json!({ "batch": 0 }));

        let schema = Both::<Common, Own>::json_schema(&mut SchemaGenerator::default());
        assert_eq!(schema.get("properties").and_then(Json::as_object).map(Map::len), Some(2));
    }
}
