//! Bounds of settings.
//!
//! They stand in the schema of a setting, and nowhere else: what reads, checks, draws or describes a setting
//! follows them. A number has `#[schemars(range(min = 1, max = 9))]`, and a time that must not be 0
//! `#[schemars(extend("x-above-zero" = "1s"))]`, with an example.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt;
use std::rc::Rc;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::Serialize;
use serde_json::Value as Json;

use crate::values::settings::ConfigError;
use crate::values::time::DurationRange;

/// The mark of a time that must not be 0, with an example.
const ABOVE_ZERO: &str = "x-above-zero";

/// The bounds of a setting.
#[derive(Clone, PartialEq, Debug)]
pub enum Bounds {
    /// A number of at least so much.
    From(f64),
    /// A number between these two, both included.
    Between(f64, f64),
    /// A time above 0, such as this one.
    AboveZero(String),
}

impl Bounds {
    /// The bounds in a schema; `None` if it has none.
    pub fn of(schema: &Json) -> Option<Self> {
        if let Some(example) = schema[ABOVE_ZERO].as_str() {
            return Some(Self::AboveZero(example.to_owned()));
        }
        let (least, most) = (schema["minimum"].as_f64(), schema["maximum"].as_f64());
        match (least.unwrap_or(0.0), most) {
            (least, Some(most)) => Some(Self::Between(least, most)),
            // Every count has this one.
            (least, None) if least <= 0.0 => None,
            (least, None) => Some(Self::From(least)),
        }
    }

    /// Whether a value is within the bounds, as far as it is a value of their kind.
    pub fn contain(&self, value: &Json) -> bool {
        match self {
            Self::From(least) => value.as_f64().is_none_or(|value| value >= *least),
            Self::Between(least, most) => {
                value.as_f64().is_none_or(|value| (*least..=*most).contains(&value))
            }
            Self::AboveZero(_) => {
                let range = value.as_str().and_then(|text| text.parse::<DurationRange>().ok());
                range.is_none_or(|range| !range.min.is_zero())
            }
        }
    }
}

impl fmt::Display for Bounds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::From(least) => write!(f, "at least {least}"),
            Self::Between(least, most) => write!(f, "between {least} and {most}"),
            Self::AboveZero(example) => write!(f, "greater than 0, e.g. \"{example}\""),
        }
    }
}

/// The settings of a table that are outside of the bounds in its schema.
///
/// ```
/// use schemars::JsonSchema;
/// use serde::Serialize;
/// use sim_core::bounds::violated;
///
/// #[derive(JsonSchema, Serialize)]
/// struct Config {
///     #[schemars(range(min = 1, max = 9))]
///     copies: u32,
/// }
///
/// assert_eq!(violated(&Config { copies: 3 }), []);
/// assert_eq!(violated(&Config { copies: 0 })[0].reason, "copies must be between 1 and 9, not 0");
/// ```
pub fn violated<T: JsonSchema + Serialize>(table: &T) -> Vec<ConfigError> {
    violated_by(table, (std::any::type_name::<T>(), T::schema_id()), T::json_schema)
}

fn violated_by(
    table: &dyn erased_serde::Serialize,
    id: (&'static str, Cow<'static, str>),
    schema: fn(&mut SchemaGenerator) -> Schema,
) -> Vec<ConfigError> {
    // A sweep checks as many tables as it has points, and a schema takes longer than all else about them.
    let bounds = KNOWN.with_borrow_mut(|known| {
        let own = || of_table(schema(&mut SchemaGenerator::default()).as_value());
        Rc::clone(known.entry(id).or_insert_with(own))
    });
    if bounds.is_empty() {
        return Vec::new();
    }
    // What cannot be written has no values to check.
    outside(&bounds, &serde_json::to_value(table).unwrap_or_default())
}

/// The keys of a table that have bounds.
type Keys = Rc<[(String, Bounds)]>;

thread_local! {
    /// Those of each type, by its name and that of its schema.
    static KNOWN: RefCell<BTreeMap<(&'static str, Cow<'static, str>), Keys>> =
        const { RefCell::new(BTreeMap::new()) };
}

fn of_table(schema: &Json) -> Keys {
    let keys = schema["properties"].as_object().into_iter().flatten();
    keys.filter_map(|(key, schema)| Some((key.clone(), Bounds::of(schema)?))).collect()
}

fn outside(bounds: &[(String, Bounds)], values: &Json) -> Vec<ConfigError> {
    let wrong = bounds.iter().filter(|(key, bounds)| !bounds.contain(&values[key]));
    let error = |(key, bounds): &(String, Bounds)| {
        let not = match bounds {
            Bounds::Between(..) => format!(", not {}", values[key]),
            _ => String::new(),
        };
        let reason = format!("{key} must be {bounds}{not}");
        ConfigError { path: key.clone(), reason, runnable: false }
    };
    wrong.map(error).collect()
}
