//! One plain word of a command line: a setting, a fault or an expectation.

use std::fmt;

use serde_json::{Map, Value as Json, json};
use sim_core::fault::{FaultKind, KindInfo, Profile};
use sim_core::outcome::Verdict;
use sim_core::simulation::Entry;

use super::fault_defaults::{defaults, names_leader, without_leader};
use crate::base::diagnostic::clean;
use crate::base::error::Error;
use crate::base::registry::{self, services};
use crate::base::setting_names::{first_step, path_of, short_setting};
use crate::formats::answers::LISTS;
use crate::load::flags;
use crate::load::form::{LIE, TIMES, is_fault_key, kind, main_key};
use crate::load::point::{Point, inline, text};
use crate::load::variant::Variant;
use crate::load::vocabulary::{AGENTS, CUT, Vocabulary};
use crate::systems::is_scenario_key;
use crate::team::TEAM;
use crate::team::panel::PANEL;

/// The values of `for` that take the default end from a fault. The first is also a word of its own.
const FOREVER: [&str; 2] = ["permanently", "forever"];

/// The target that removes the faults of a kind: `crash=none`.
pub(crate) const NONE: &str = "none";

/// What a word means that is no scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Word {
    Setting {
        path: String,
        value: String,
    },
    /// A key of the protocol or the workload, until [`Word::find_section`] makes it a setting.
    Key {
        key: String,
        value: String,
    },
    /// A description of agents that the protocol has no key for.
    Unused,
    Expectation {
        name: String,
        phrase: String,
    },
    /// The keys of a fault, and those of them that take several values.
    Fault {
        keys: Map<String, Json>,
        varied: Vec<(String, String)>,
    },
}

/// Whether a value stands for several.
pub(crate) fn is_varied(value: &str) -> bool {
    let is_one_call = value.ends_with(')')
        && value.split('(').next().is_some_and(|head| !head.contains(','))
        && !value.contains("),");
    value.contains(',') && !value.starts_with(['[', '{', '"']) && !is_one_call
        || value.contains("..") && value.contains(':')
}

/// Adds what a word means to those before it; `false` if it names a scenario.
pub(crate) fn read(
    word: &str,
    is_first: bool,
    vocabulary: &Vocabulary,
    before: &mut Vec<Word>,
) -> bool {
    if Variant::of(word).is_some() {
        return false;
    }
    let word = if word == FOREVER[0] && !before.is_empty() { "for=forever" } else { word };
    if let Some((name, phrase)) = super::limit::word(word) {
        before.push(Word::Expectation { name, phrase });
        return true;
    }
    let Some((key, value)) = word.split_once('=') else {
        let schedule = Profile::ALL.iter().any(|(_, name, _)| *name == word).then(|| Word::Fault {
            keys: Map::from_iter([("profile".to_owned(), json!(word))]),
            varied: Vec::new(),
        });
        let name = vocabulary.translate(word).filter(|_| !crate::load::catalog::exists(word));
        let name = name.as_deref().unwrap_or(word);
        let meant = schedule.or_else(|| Some(Word::fault(name, kind(name)?, None)));
        return meant.filter(|_| !is_first).map(|it| before.push(it)).is_some();
    };
    // A file's `profile` is a table, so a word with the name of a fault schedule can only mean that.
    if key == "profile" && !is_first && Profile::ALL.iter().any(|(_, name, _)| *name == value) {
        let keys = Map::from_iter([(key.to_owned(), json!(value))]);
        before.push(Word::Fault { keys, varied: Vec::new() });
        return true;
    }
    if let Some(option) = answers_option(key, value) {
        before.push(option);
        return true;
    }
    // The names of agents, such as `meta/llama3:8b`, are keys of their weights.
    let head =
        ["weights.", "always."].iter().find_map(|it| key.split_once(it)).map_or(key, |it| it.0);
    if key.is_empty() || !head.chars().all(|c| c.is_ascii_alphanumeric() || "_-.[]\"".contains(c)) {
        return false;
    }
    let is_property = || registry::entries().iter().any(|entry| entry.properties.contains(&key));
    let is_verdict = || Verdict::ALL.iter().any(|verdict| verdict.word() == key);
    let is_limit = value.contains(['<', '>', '≤', '≥'])
        || value == "holds" && is_property()
        || (key, value) == ("promises", "kept")
        || ["never", "always"].contains(&value) && is_verdict();
    let is_of_fault = before.last().is_some_and(|it| it.takes(key));
    let translated = vocabulary
        .flag(key, value)
        .or_else(|| vocabulary.by_value(key, value))
        .or_else(|| vocabulary.translate(key))
        .filter(|_| !is_limit && !is_of_fault);
    let key = translated.as_deref().unwrap_or(key);
    let value = &with_quoted_items(value);
    let key = if key == "protocol" && !value.starts_with('{') { "protocol.kind" } else { key };
    let key = if key == TEAM && !value.starts_with(['[', '"']) { AGENTS } else { key };
    if ["fault", "faults"].contains(&key) && value == NONE {
        before.push(Word::Setting { path: "fault".to_owned(), value: "[]".to_owned() });
        return true;
    }
    let is_setting = is_scenario_key(first_step(key)) || key == crate::load::grid::TOLERATES;
    if !is_setting && is_limit {
        before.push(Word::Expectation { name: key.to_owned(), phrase: value.to_owned() });
    } else if is_setting || path_of(key) != key {
        before.push(Word::Setting { path: path_of(key).to_owned(), value: value.to_owned() });
    } else if let Some(fault) = before.last_mut().filter(|it| it.takes(key)) {
        fault.set(key, value);
    } else if key == CUT {
        let keys =
            Map::from_iter([("kind".to_owned(), json!(CUT)), ("target".to_owned(), json!(value))]);
        before.push(Word::Fault { keys, varied: Vec::new() });
    } else if let Some(info) = kind(key) {
        before.push(Word::fault(key, info, Some(value)));
    } else {
        before.push(Word::Key { key: key.to_owned(), value: value.to_owned() });
    }
    true
}

/// Gives the only fault of a command line the times that stand elsewhere in it. Returns the places of those words, which
/// are now unused, and that of the fault.
pub(crate) fn join_times(words: &mut [Word]) -> Option<(Vec<usize>, usize)> {
    let mut faults = (0..words.len()).filter(|at| matches!(words[*at], Word::Fault { .. }));
    let fault = faults.next().filter(|_| faults.next().is_none())?;

    let mut joined = Vec::new();
    for at in 0..words.len() {
        let (Word::Key { key, value }, Word::Fault { keys, .. }) =
            (words[at].clone(), &words[fault])
        else {
            continue;
        };
        if ["at", "for"].contains(&key.as_str()) && !keys.contains_key(&key) {
            words[fault].set(&key, &value);
            words[at] = Word::Unused;
            joined.push(at);
        }
    }
    Some((joined, fault))
}

/// What the paths of the options of recorded answers begin with.
pub(crate) const ANSWERS: &str = "workload.answers.";

/// The setting of a word such as `answers.truth=gold`. Its value is a name, whatever it looks like.
fn answers_option(key: &str, value: &str) -> Option<Word> {
    let key = key.strip_prefix(ANSWERS).or_else(|| key.strip_prefix("answers."))?;
    let value = if value == "[]" || value.starts_with(['"', '{']) || value.starts_with("[\"") {
        value.to_owned()
    } else if LISTS.contains(&key) {
        inline(&value.split(',').map(str::trim).collect())
    } else {
        inline(&json!(value))
    };
    Some(Word::Setting { path: format!("{ANSWERS}{key}"), value })
}

/// A list of plain words such as `[n2,n3]` as TOML; any other value as it is.
fn with_quoted_items(value: &str) -> String {
    match value.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        Some(items)
            if !items.contains(['"', '[', '{']) && toml::de::DeValue::parse(value).is_err() =>
        {
            inline(&items.split(',').map(str::trim).collect())
        }
        _ => value.to_owned(),
    }
}

/// The error for a key that nothing has. The command line replaces its advice by a repaired command, if it finds one.
fn unknown(key: &str, protocol: &str) -> Error {
    let has_key = |entry: &&Entry| Vocabulary::of(entry).section(key).is_some();
    let owners: Vec<&str> = registry::entries().iter().filter(has_key).map(|it| it.name).collect();
    let key = clean(key);
    let mut next =
        format!("synod explain {protocol}, for its keys; synod explain, for all other words");
    let what = if crate::load::phrase::metric(&key).is_some() {
        next = format!("for a limit, write {key}='max < VALUE'");
        "a metric, which takes a limit and no value".to_owned()
    } else if TIMES.contains(&key.as_str()) || owners.is_empty() && is_fault_key(&key) {
        next = format!("synod explain {key}");
        "a key of a fault, and must stand right behind a fault that has it".to_owned()
    } else if ["mtbf", "mttf", "mttr"].contains(&key.as_str()) {
        next = "churn=all up=1min..9min down=5s..15s for=1h, in which failures can overlap; or \
                per_year.crash=12 behind one fault, for the minutes a year that it costs"
            .to_owned();
        "no setting: how often nodes fail is a key of the fault `churn`".to_owned()
    } else if owners.is_empty() {
        format!("neither a setting of {protocol} nor a kind of fault")
    } else {
        format!("a key of {}, but not of {protocol}", owners.join(", "))
    };
    Error::usage(format!("`{key}` is {what}"), next)
}

/// The names in the value of `agents`; none if it is a number, or several.
pub(crate) fn agent_names(value: &str) -> Vec<&str> {
    let names: Vec<&str> = value.split(',').map(str::trim).collect();
    let are_names = names.len() > 1 && names.iter().any(|it| it.contains(char::is_alphabetic));
    if are_names { names } else { Vec::new() }
}

impl Word {
    /// A fault with this value for its main key.
    fn fault(name: &str, info: &KindInfo, value: Option<&str>) -> Self {
        let keys = Map::from_iter([("kind".to_owned(), json!(name))]);
        let mut fault = Self::Fault { keys, varied: Vec::new() };
        if let Some(value) = value {
            fault.set(main_key(info).unwrap_or("at"), value);
        }
        fault
    }

    /// Whether it is a fault without this key.
    pub(crate) fn lacks(&self, key: &str) -> bool {
        matches!(self, Self::Fault { keys, varied } if !keys.contains_key(key) && varied.iter().all(|(own, _)| own != key))
    }

    /// Gives a fault its default keys. `has_leader` is called only if one of these would name the leader.
    pub(crate) fn fill_in(&mut self, has_leader: impl FnOnce() -> bool) {
        self.add_defaults(has_leader);
        // Other faults without `for` end with the last fault, so they refuse the word.
        let can_stay = self.takes("restart_after");
        let Self::Fault { keys, .. } = self else { return };
        let is_cut = |kind: &Json| [CUT, "partition", "one-way"].iter().any(|it| kind == it);
        if can_stay || keys.get("kind").is_some_and(is_cut) {
            keys.retain(|key, value| key != "for" || !FOREVER.iter().any(|it| value == it));
        }
    }

    fn add_defaults(&mut self, has_leader: impl FnOnce() -> bool) {
        let Self::Fault { keys, .. } = self else { return };
        let Some(info) = keys.get("kind").and_then(Json::as_str).and_then(kind) else { return };
        let mut open = defaults(info.kind).as_object().cloned().unwrap_or_default();
        open.retain(|key, _| !keys.contains_key(key));
        // These say in other ways who is cut off.
        if ["groups", "shape"].iter().any(|key| keys.contains_key(*key)) {
            open.remove("target");
        }
        if keys.contains_key("restart_after") {
            open.remove("for");
        }
        if open.values().any(names_leader) && !has_leader() {
            without_leader(info.kind, &mut open);
        }
        keys.extend(open);
    }

    /// Makes a setting of a plain key, if the protocol of the scenario has it, or else its workload.
    pub(crate) fn find_section(
        &mut self,
        first: Option<&Point>,
        vocabulary: &Vocabulary,
    ) -> Result<(), Error> {
        let Self::Key { key, value } = self else { return Ok(()) };
        if key == AGENTS {
            let names = agent_names(value).len();
            if names > 0 && first.is_some_and(|point| point.answers.is_some()) {
                *self = Self::Setting { path: PANEL.to_owned(), value: value.clone() };
                return Ok(());
            }
            if value.contains(char::is_alphabetic) {
                // A single name is that of a file.
                let value = if names > 0 { value.clone() } else { inline(&json!(value)) };
                *self = Self::Setting { path: TEAM.to_owned(), value };
                return Ok(());
            }
            let services = first.map_or(0, |point| services(point.entry));
            let nodes = |count: &str| {
                count
                    .trim()
                    .parse::<u32>()
                    .map_or(count.to_owned(), |it| it.saturating_add(services).to_string())
            };
            let (ends, step) = value.split_at(value.find(':').unwrap_or(value.len()));
            let ranges = ends
                .split(',')
                .map(|range| range.split("..").map(nodes).collect::<Vec<_>>().join(".."));
            *self = Self::Setting {
                path: "protocol.nodes".to_owned(),
                value: ranges.collect::<Vec<_>>().join(",") + step,
            };
            return Ok(());
        }
        let path = match vocabulary.section(first_step(key)) {
            Some(section) => format!("{section}.{key}"),
            // The error about a path has its place and suggestions.
            None if key.contains('.') => key.clone(),
            None => match first {
                Some(point) => return Err(unknown(key, point.entry.name)),
                // The scenario cannot be read, which is the error to report.
                None => format!("protocol.{key}"),
            },
        };
        *self = Self::Setting { path, value: value.clone() };
        Ok(())
    }

    /// The settings that a key stands for, if it is a flag of any of these systems and no key of the protocols.
    pub(crate) fn as_flags(&self, systems: &[&str], vocabulary: &Vocabulary) -> Vec<Self> {
        let Self::Key { key, value } = self else { return Vec::new() };
        let setting = |system: &&str| {
            let name = flags::find(system, key)?.spelling(key)?;
            Some(Self::Setting { path: format!("{system}.{name}"), value: value.clone() })
        };
        systems.iter().filter(|_| vocabulary.section(key).is_none()).filter_map(setting).collect()
    }

    /// The note for a key of the protocol whose value means something else to the system's flag of the same name.
    pub(crate) fn clash_with_flag(&self, system: &str) -> Option<String> {
        let Self::Setting { path, value } = self else { return None };
        let key = path.strip_prefix("protocol.")?;
        let flag = flags::find(system, key)?;
        (flag.converts(value) && value.parse::<u32>().is_err()).then(|| {
            format!(
                "{key} sets {path}; for the flag of {system}, write {system}.{key}={}",
                clean(value)
            )
        })
    }

    /// Which setting a short name stands for, if the protocol has a key of the same name.
    pub(crate) fn clash(&self, entry: &Entry) -> Option<String> {
        let Self::Setting { path, value } = self else { return None };
        let name = short_setting(path);
        // The protocols' `seeds` and `reads` take other kinds of value, so these cannot be meant.
        let is_other = name != path
            && !["seeds", "reads"].contains(&name)
            && !path.starts_with("protocol.")
            && Vocabulary::of(entry).section(name) == Some("protocol");
        let value = clean(value);
        is_other.then(|| {
            format!("{name} sets {path}; for that of {}, write protocol.{name}={value}", entry.name)
        })
    }

    /// Makes `timeout` mean the key of a failure detector, whose requests nobody retries.
    pub(crate) fn settle_clash(&mut self, entry: &Entry) {
        let Self::Setting { path, .. } = self else { return };
        let name = short_setting(path).to_owned();
        let is_meant = name == "timeout" && entry.problem == "membership";
        if is_meant && Vocabulary::of(entry).section(&name) == Some("protocol") {
            *path = format!("protocol.{name}");
        }
    }

    /// Whether it is a fault that makes nodes Byzantine.
    pub(crate) fn is_byzantine(&self) -> bool {
        let Self::Fault { keys, .. } = self else { return false };
        keys.get("kind")
            .and_then(Json::as_str)
            .and_then(kind)
            .is_some_and(|info| info.kind == FaultKind::Corrupt)
    }

    /// Gives liars a strategy if they have none of their own. A strategy on a fault overrides all of `[adversary]`.
    /// `messages` are the only kinds that they lie in, if there are any.
    pub(crate) fn arm(&mut self, has_attacks: bool, messages: &[&str]) {
        if !self.is_byzantine() {
            return;
        }
        let Self::Fault { keys, varied } = self else { return };
        if !messages.is_empty() && !keys.contains_key("strategy") {
            keys.entry("messages").or_insert(json!(messages));
        }
        keys.entry("strategy").or_insert(json!(if has_attacks { "program" } else { "equivocate" }));
        // Only agents attack, and the first nodes are services.
        if has_attacks && varied.is_empty() && keys.get("target") == Some(&json!(1)) {
            keys.insert("target".to_owned(), json!("last"));
        }
    }

    /// The words that it stands for: a cut is two one-way faults, and any other is itself.
    pub(crate) fn written_out(&self) -> Result<Vec<Self>, Error> {
        let (keys, varied) = match self {
            Self::Fault { keys, varied } if keys.get("kind") == Some(&json!(CUT)) => (keys, varied),
            other => return Ok(vec![other.clone()]),
        };
        let ends = text(&keys["target"]);
        let refuse = |message: String| {
            Error::usage(message, "write it like cut=frankfurt:london at=5s for=2s")
        };
        let Some((one, other)) =
            ends.split_once(':').filter(|(one, other)| one != other && !ends.contains(','))
        else {
            return Err(refuse(format!(
                "cut is `{}`, but must be two regions or nodes with `:` between them",
                clean(&ends)
            )));
        };
        if !varied.is_empty() || keys.values().any(|value| text(value).contains("..")) {
            return Err(refuse(
                "both directions of a cut need the same times, so it takes no list and no range"
                    .to_owned(),
            ));
        }
        let direction = |(from, to): (&str, &str)| {
            let mut keys = keys.clone();
            keys.remove("target");
            keys.extend(
                [("kind", FaultKind::OneWay.name()), ("from", from), ("to", to)]
                    .map(|(key, value)| (key.to_owned(), json!(value))),
            );
            Self::Fault { keys, varied: Vec::new() }
        };
        Ok([(one, other), (other, one)].map(direction).into())
    }

    /// Whether it is a fault with this key.
    fn takes(&self, key: &str) -> bool {
        let Self::Fault { keys, .. } = self else { return false };
        let info = keys.get("kind").and_then(Json::as_str).and_then(kind);
        TIMES.contains(&key) || info.is_some_and(|it| it.knobs.contains(&key))
    }

    fn set(&mut self, key: &str, value: &str) {
        let Self::Fault { keys, varied } = self else { return };
        let first = if is_varied(value) { value.split(',').next().unwrap_or(value) } else { value };
        let read = toml::from_str::<Json>(&format!("it = {first}"));
        keys.insert(key.to_owned(), read.map_or_else(|_| json!(first), |mut it| it["it"].take()));
        varied.extend(is_varied(value).then(|| (key.to_owned(), value.to_owned())));
    }
}

impl fmt::Display for Word {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Setting { path, value } => write!(f, "{} {}", short_setting(path), clean(value)),
            Self::Key { key, value } => write!(f, "{} {}", clean(key), clean(value)),
            Self::Unused => Ok(()),
            Self::Expectation { name, phrase } => write!(f, "expect {name} {}", clean(phrase)),
            Self::Fault { keys, varied } => {
                let value = |key: &str| match (varied.iter().find(|it| it.0 == key), keys.get(key)?)
                {
                    (Some((_, values)), _) => Some(clean(values).replace(',', " or ")),
                    (None, value) => Some(text(value)),
                };
                let first = ["profile", "kind", "target"];
                let named = |word: String| if word == LIE { "Byzantine".to_owned() } else { word };
                f.write_str(
                    &first.into_iter().filter_map(value).map(named).collect::<Vec<_>>().join(" "),
                )?;
                if keys.get("target").is_some_and(Json::is_number) {
                    f.write_str(" of the nodes")?;
                }
                for key in keys.keys().filter(|key| !first.contains(&key.as_str())) {
                    write!(f, ", {key} {}", value(key).unwrap_or_default())?;
                }
                let can_end = self.takes("restart_after")
                    || self.takes("groups")
                    || self.takes("from")
                    || keys.get("kind") == Some(&json!(CUT));
                let ends = keys.contains_key("for") || keys.contains_key("restart_after");
                f.write_str(if can_end && !ends { ", permanently" } else { "" })
            }
        }
    }
}
