//! One setting of a real system: how its value is written, and what it sets.

use serde_json::{Map, Value as Json, json};
use sim_core::time::Duration;

/// How a value is written.
#[derive(Clone, Copy, Debug)]
pub(super) enum Form {
    /// A time with its unit.
    Time,
    /// A number of milliseconds, or a time.
    Millis,
    /// The same, or [`JAVA_NEVER`], which is read as the longest time.
    MillisOrNever,
    /// A number of seconds, or a time.
    Seconds,
    Count,
    /// A number that may have a fraction.
    Decimal,
    /// A number that may need more than 32 bits.
    Large,
    Switch,
    /// A switch with this third position.
    SwitchOr(&'static str),
    /// One of these words, in any case.
    Word(&'static [&'static str]),
    /// A number of replicas, or a consistency level.
    Level,
    /// The model has no such mechanism; with what to do instead.
    NotModelled(&'static str),
}

/// Returns the keys that a value sets, as an object, or why the system refuses it. A key without a dot is the protocol's.
pub(super) type Rule = fn(&Json, &Given) -> Result<Json, String>;

#[derive(Debug)]
pub(crate) struct Flag {
    /// Its spellings, with spaces between them.
    pub(super) names: &'static str,
    pub(super) form: Form,
    /// As the system writes it; empty if the preset does not follow a default.
    pub(crate) default: &'static str,
    pub(crate) sets: &'static str,
    /// Without one, the value is that of the key in `sets`.
    pub(super) rule: Option<Rule>,
}

/// All that a scenario says of one system.
pub(crate) struct Given {
    pub(crate) flags: &'static [Flag],
    pub(crate) values: Vec<(&'static Flag, Json)>,
    pub(crate) protocol: Json,
    /// Whether some are from a server's file, which may well have settings without an effect.
    pub(crate) has_file: bool,
}

/// `Long.MAX_VALUE`, by which Kafka turns a limit off.
pub(super) const JAVA_NEVER: &str = "9223372036854775807";

const LEVELS: &[&str] = &["one", "two", "three", "quorum", "all"];

pub(super) fn time(value: &Json) -> Duration {
    value.as_str().and_then(|text| text.parse().ok()).unwrap_or_default()
}

pub(super) fn count(value: &Json) -> u64 {
    value.as_u64().unwrap_or(0)
}

pub(super) const fn flag(
    names: &'static str,
    form: Form,
    default: &'static str,
    sets: &'static str,
) -> Flag {
    Flag { names, form, default, sets, rule: None }
}

pub(super) const fn missing(names: &'static str, advice: &'static str) -> Flag {
    flag(names, Form::NotModelled(advice), "", "")
}

pub(super) const REMOVE: &str = "leave it out";

pub(super) const NO_SYNC: &str =
    "sync=0ms gives the speed of a disk that is not synced, and disk-lie=all its losses";

impl Given {
    /// The value of a flag: as it was written, as its key was, or its default.
    pub(super) fn get(&self, name: &str) -> Json {
        let flag =
            self.flags.iter().find(|flag| flag.name() == name).expect("a test applies every rule");
        let own = self
            .values
            .iter()
            .find(|(known, _)| known.name() == name)
            .map(|(_, value)| value.clone());
        let of_key = self.protocol.get(flag.sets).and_then(|value| flag.read(value).ok());
        own.or(of_key).or_else(|| flag.read(&json!(flag.default)).ok()).unwrap_or_default()
    }
}

impl Form {
    fn words(self) -> String {
        match self {
            Self::Time => "a time with its unit".to_owned(),
            Self::Millis => "milliseconds".to_owned(),
            Self::MillisOrNever => format!("milliseconds, or {JAVA_NEVER} for never"),
            Self::Seconds => "seconds".to_owned(),
            Self::Count | Self::Large => "a whole number".to_owned(),
            Self::Decimal => "a number".to_owned(),
            Self::Switch => "true or false".to_owned(),
            Self::SwitchOr(word) => format!("true, false or {word}"),
            Self::Word(words) => words.join(" or "),
            Self::Level => format!("a number, {}", LEVELS.join(", ")),
            Self::NotModelled(advice) => advice.to_owned(),
        }
    }
}

impl Flag {
    pub(super) const fn by(self, rule: Rule) -> Self {
        Self { rule: Some(rule), ..self }
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &'static str> + Clone {
        self.names.split_whitespace()
    }

    pub(crate) fn name(&self) -> &'static str {
        self.names().next().unwrap_or_default()
    }

    pub(crate) const fn advice(&self) -> Option<&'static str> {
        if let Form::NotModelled(advice) = self.form { Some(advice) } else { None }
    }

    /// The name that differs from this one at most in its letter case.
    pub(crate) fn spelling(&self, name: &str) -> Option<&'static str> {
        self.names()
            .find(|known| *known == name)
            .or_else(|| self.names().find(|it| it.eq_ignore_ascii_case(name)))
    }

    /// Whether it takes this value.
    pub(crate) fn reads(&self, value: &str) -> bool {
        self.read(&json!(value)).is_ok()
    }

    /// Whether it takes this value, and does not just pass it on.
    pub(crate) fn converts(&self, value: &str) -> bool {
        self.rule.is_some() && self.reads(value)
    }

    /// `None` if it is not modelled.
    pub(crate) fn description(&self) -> Option<String> {
        let default = if self.default.is_empty() {
            String::new()
        } else {
            format!("; default: {}", self.default)
        };
        self.advice()
            .is_none()
            .then(|| format!("Sets {}. Takes {}{default}.", self.sets, self.form.words()))
    }

    /// The value as a scenario writes it. Configuration files often quote numbers and switches.
    pub(crate) fn read(&self, value: &Json) -> Result<Json, String> {
        let text =
            value.as_str().map_or_else(|| value.to_string(), |text| text.trim().to_lowercase());
        let time = |unit: &str| {
            text.parse::<Duration>()
                .or_else(|_| format!("{text}{unit}").parse())
                .ok()
                .map(|it| json!(it))
        };
        let number = text.parse::<u32>().ok().map(Json::from);
        let word = |words: &[&str]| words.contains(&text.as_str()).then(|| json!(text));
        let read = match self.form {
            Form::Time => time(""),
            Form::MillisOrNever if text == JAVA_NEVER => Some(json!(Duration::LONGEST)),
            Form::Millis | Form::MillisOrNever => time("ms"),
            Form::Seconds => time("s"),
            Form::Count => number,
            Form::Decimal => number
                .or_else(|| text.parse::<f64>().ok().filter(|it| it.is_finite()).map(Json::from)),
            Form::Large => text.parse::<i64>().ok().filter(|it| *it >= 0).map(Json::from),
            Form::SwitchOr(third) if text == third => Some(json!(third)),
            Form::Switch | Form::SwitchOr(_) => word(&["true", "on", "yes"])
                .and(Some(json!(true)))
                .or(word(&["false", "off", "no"]).and(Some(json!(false)))),
            Form::Word(words) => word(words),
            Form::Level => number.or(word(LEVELS)),
            Form::NotModelled(_) => None,
        };
        read.ok_or_else(|| format!("the model takes {}", self.form.words()))
    }

    pub(crate) fn settings(
        &self,
        value: &Json,
        given: &Given,
    ) -> Result<Map<String, Json>, String> {
        let settings =
            self.rule.map_or_else(|| Ok(json!({ self.sets: value })), |rule| rule(value, given))?;
        Ok(settings.as_object().cloned().unwrap_or_default())
    }
}
