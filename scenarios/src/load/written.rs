//! What the user wrote, and the defaults of a command as a layer below it.
//!
//! A setting can come from a file, a file that it extends, a team, a plain word, or a table within `--set`. Only the
//! merged tree has them all, so a command asks that tree, and never searches its own arguments for a key.

use std::path::Path;

use serde_json::Value as Json;
use sim_core::settings::{Settings, Value};

use crate::base::document::items_at;
use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::base::sources::Sources;
use crate::base::terminal::Terminal;
use crate::base::values::plain;
use crate::load::draft::scenario::{Context, prepare};
use crate::load::layers::{Chain, LayerError, extended};
use crate::load::variant::Variant;
use crate::load::{catalog, mechanism};
use crate::team::TEAM;

/// A setting that a command makes unless the user does.
pub(crate) struct CommandDefault {
    pub(crate) path: &'static str,
    pub(crate) value: Json,
    /// What the screen says if it applies; may be empty.
    pub(crate) words: &'static str,
    /// Other settings with which the user answers the same question.
    pub(crate) alternatives: &'static [&'static str],
}

impl CommandDefault {
    pub(crate) const fn new(path: &'static str, value: Json, words: &'static str) -> Self {
        Self { path, value, words, alternatives: &[] }
    }

    pub(crate) fn unless(self, alternatives: &'static [&'static str]) -> Self {
        Self { alternatives, ..self }
    }
}

/// The merged settings of a scenario, before any point is built: the user's alone may not yet make a valid one.
pub(crate) struct Written {
    root: Settings,
    sources: Sources,
}

impl Written {
    /// Wrong values are left to the loader, which reports them with all others.
    pub(crate) fn read(reference: &str, edits: &Edits) -> Result<Self, Error> {
        let mut sources = Sources::default();
        match merged(reference, edits, &mut sources) {
            Ok(root) => Ok(Self { root, sources }),
            Err(error) => Err(error.drawn(&sources, Terminal::colours_errors())),
        }
    }

    /// Whether the user wrote this setting, or a part of it. Each agent of a team has keys of the workload.
    pub(crate) fn has(&self, path: &str) -> bool {
        let is_users = |source: &str| {
            ![catalog::PROTOCOL, mechanism::PREFIX].iter().any(|own| source.starts_with(own))
        };
        let team = items_at(&self.root, TEAM);
        let of_agents = team.iter().filter_map(|agent| agent.get(path.strip_prefix("workload.")?));
        self.root.at(path).into_iter().chain(of_agents).any(|it| self.is_from(it, &is_users))
    }

    /// The value of a setting that the user wrote.
    pub(crate) fn value(&self, path: &str) -> Option<Json> {
        self.root.at(path).filter(|_| self.has(path)).map(plain)
    }

    /// The keys of a section that the user wrote.
    pub(crate) fn keys(&self, section: &str) -> Vec<&str> {
        let Some(Value::Table(fields)) = self.root.get(section).map(|it| &it.value) else {
            return Vec::new();
        };
        fields
            .keys()
            .map(String::as_str)
            .filter(|key| self.has(&format!("{section}.{key}")))
            .collect()
    }

    /// Whether the command line has it, and not only a file.
    pub(crate) fn is_typed(&self, path: &str) -> bool {
        self.root.at(path).is_some_and(|it| self.is_from(it, &|source| source.starts_with("--")))
    }

    fn is_from(&self, setting: &Settings, is_wanted: &dyn Fn(&str) -> bool) -> bool {
        match &setting.value {
            Value::Table(fields) => fields.values().any(|it| self.is_from(&it.settings, is_wanted)),
            Value::List(items) if !items.is_empty() => {
                items.iter().any(|it| self.is_from(it, is_wanted))
            }
            _ => {
                self.sources.find(setting.origin).is_some_and(|(source, _)| is_wanted(&source.name))
            }
        }
    }

    /// Adds the defaults that the user left open to `edits`, so that `--save` writes them too. Returns their words.
    pub(crate) fn complete(&self, edits: &mut Edits, defaults: Vec<CommandDefault>) -> Vec<String> {
        let mut assumed = Vec::new();
        for CommandDefault { path, value, words, alternatives } in defaults {
            if self.has(path) || alternatives.iter().any(|other| self.has(other)) {
                continue;
            }
            edits.add(path, &value);
            assumed.extend((!words.is_empty()).then(|| words.to_owned()));
        }
        assumed
    }
}

fn merged(reference: &str, edits: &Edits, sources: &mut Sources) -> Result<Settings, LayerError> {
    let mut find = |reference: &str, beside: Option<&Path>| catalog::find(reference, beside);
    let found = find(reference, None)?;
    let (folder, mut chain) = (found.folder.clone(), Chain::default());
    let root = extended(found, sources, &mut chain, &mut find)?;

    sources.line.clone_from(&edits.line);
    let mut set = edits.set.clone();
    set.extend(Variant::of(reference).iter().flat_map(Variant::edits));
    let has_profile = |name: &&str| root.get("profile").is_some_and(|all| all.get(name).is_some());
    let context = Context {
        profile: edits.profile.as_deref().filter(has_profile),
        set: &set,
        folder: folder.as_deref(),
        is_of_protocol: false,
        sources,
        find: &mut find,
        dropped: &mut Vec::new(),
        ended_axes: &mut chain.ended,
    };
    Ok(prepare(root, context)?.0)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// The arguments that a default of `network.latency` and one of `workload.thinking` add to these.
    fn added(reference: &str, set: &[&str]) -> usize {
        let mut edits = Edits::of(set.iter().map(|it| (*it).into()));
        let defaults = vec![
            CommandDefault::new("network.latency", json!("1ms"), ""),
            CommandDefault::new("workload.thinking", json!(["1s"]), "").unless(&["workload.rate"]),
        ];
        Written::read(reference, &edits).unwrap().complete(&mut edits, defaults);
        edits.set.len() - set.len()
    }

    #[test]
    fn a_default_yields_to_every_form_of_a_setting() {
        assert_eq!(added("protocol:raft", &[]), 2);
        assert_eq!(added("raft:latency=40ms", &[]), 1);
        for setting in [
            "network.latency=40ms",
            "latency=40ms",
            r#"network={ latency = "40ms" }"#,
            "rate=5/s",
            r#"team=[{ name = "a", thinking = "2s" }]"#,
        ] {
            assert_eq!(added("protocol:raft", &[setting]), 1, "{setting}");
        }
    }
}
