//! Values of plain words in the notation of scenarios: times, rates, counts of seeds, and names of nodes.

use serde_json::{Value as Json, json};

use super::units;
use crate::base::lists::push_new;
use crate::base::setting_names::short_setting;
use crate::load::form;
use crate::load::point::{Point, inline};
use crate::load::vocabulary::{AGENTS, Vocabulary};
use crate::load::word::{NONE, Word, agent_names};
use crate::team::names;
use crate::team::panel::PANEL;

/// The keys of a fault that name nodes.
const TARGETS: [&str; 4] = ["target", "from", "to", "groups"];

/// The settings that name nodes.
const NODES: [&str; 3] = ["team", "protocol.voters.veto", "protocol.roster"];

/// The settings that take the number of a node.
const NODE_NUMBERS: [&str; 2] = ["protocol.first_leader", "protocol.collector"];

/// The settings that take a size such as `784MB`. For the first, that is a value of the second.
const SIZES: [&str; 3] = ["protocol.lag", "protocol.lag_bytes", "protocol.max_promotion_lag"];

/// Puts quotes around the values of nested lists and tables, unless they are numbers.
fn with_quotes(text: &str) -> String {
    const MARKS: [char; 6] = ['[', ']', '{', '}', ',', '='];
    let mut quoted = String::new();
    for piece in text.split_inclusive(MARKS) {
        let (word, mark) = piece.split_at(piece.trim_end_matches(MARKS).len());
        let word = word.trim();
        let is_bare = word.is_empty() || mark == "=" || word.parse::<u64>().is_ok();
        quoted += &if is_bare { word.to_owned() } else { inline(&json!(word)) };
        quoted += mark;
    }
    quoted
}

/// Rewrites the values of one command line.
pub(super) struct Values<'a> {
    vocabulary: &'a Vocabulary,
    /// The names that `agents=` gives to the nodes.
    agents: Vec<String>,
    has_team_file: bool,
    /// The names of `regions=`, in the order in which they get their nodes.
    regions: Vec<String>,
    /// The regions and the recorded agents of the scenario.
    inherited: Vec<String>,
    /// Where a value is not exactly what was typed.
    pub(super) notes: Vec<String>,
}

impl<'a> Values<'a> {
    /// `words` still have their `agents=`, and `first` is the first point of their scenario.
    pub(super) fn new(words: &[Word], first: Option<&Point>, vocabulary: &'a Vocabulary) -> Self {
        let answers = first.and_then(|point| point.answers.as_ref());
        let mut inherited = first.map(|point| form::regions(&point.document())).unwrap_or_default();
        inherited.extend(answers.iter().flat_map(|it| it.table().agents.clone()));
        inherited.extend(first.iter().flat_map(|point| point.derived.names.all().to_vec()));
        let mut values = Self {
            vocabulary,
            agents: Vec::new(),
            has_team_file: false,
            regions: Vec::new(),
            inherited,
            notes: Vec::new(),
        };
        for word in words {
            match word {
                Word::Key { key, value } if key == AGENTS && answers.is_none() => {
                    values.agents = agent_names(value).into_iter().map(str::to_owned).collect();
                    values.has_team_file =
                        values.agents.is_empty() && value.contains(char::is_alphabetic);
                }
                Word::Setting { path, value } if path == "network.regions" => {
                    let name = |it: &str| it.trim_matches(['[', ']', '"', ' ']).to_owned();
                    values.regions = value.split([',', ';']).map(name).collect();
                }
                _ => {}
            }
        }
        values
    }

    pub(super) fn rewrite(&mut self, word: &mut Word) {
        match word {
            Word::Setting { path, value } => self.setting(path, value),
            Word::Fault { keys, varied } => {
                if let Some((_, targets)) = varied.iter().find(|(key, _)| key == "target")
                    && let Some(kind) = keys.get("kind").and_then(Json::as_str)
                    && targets.split(',').all(|it| self.is_agent(it))
                {
                    let kind = if kind == form::LIE { "byzantine" } else { kind };
                    self.note(format!(
                        "{kind}={targets} tries one agent at a time; for all at once, write '{kind}=[{targets}]'"
                    ));
                }
                for (key, value) in keys {
                    self.fault_value(key, value);
                }
                for (key, values) in varied {
                    *values = each_item(values, |item| self.fault_item(key, item));
                }
            }
            Word::Expectation { phrase, .. } => {
                let limit = phrase.rfind(['<', '>', '=']).map_or(0, |sign| sign + 1);
                if let Some(time) = units::time(phrase[limit..].trim())
                    .filter(|time| time != phrase[limit..].trim())
                {
                    phrase.replace_range(limit.., &time);
                }
            }
            Word::Key { .. } | Word::Unused => {}
        }
    }

    /// Whether a target can only be the name of an agent. The file of a team is read later.
    fn is_agent(&self, target: &str) -> bool {
        let is_listed = |names: &[String]| names.iter().any(|name| name == target);
        is_listed(&self.agents)
            || self.has_team_file && names::flaw(target).is_none() && !is_listed(&self.regions)
    }

    fn setting(&mut self, path: &mut String, value: &mut String) {
        // `reads=lease` can only be meant for the protocol, although `reads` is short for a key of the workload.
        let own = format!("protocol.{}", short_setting(path));
        if value.split(',').all(|item| self.vocabulary.listed(&own, item).is_some()) {
            *path = own;
        }
        // People know a lag as a size more often than as a time.
        if SIZES.contains(&path.as_str())
            && value.split(',').all(|item| units::size(item).is_some())
        {
            *value = each_item(value, |item| units::size(item).map(|bytes| bytes.to_string()));
            if path == SIZES[0] {
                SIZES[1].clone_into(path);
            }
        }
        // Before a scenario is loaded, the value is compared with the rows of its example.
        *value = each_item(value, |item| self.vocabulary.listed(path, item).map(str::to_owned));
        // Tables print `panel=all`, which is no list with one name.
        if path == PANEL && value == "all" && !self.inherited.contains(value) {
            *value = inline(&json!(value));
        }
        // Groups of agents and percentiles need no quotes around their names and times.
        if ["workload.ask", "workload.thinking", "workload.stage"].contains(&path.as_str())
            && value.starts_with(['[', '{'])
            && !value.contains(['"', '\''])
        {
            *value = with_quotes(value);
        }
        if NODE_NUMBERS.contains(&path.as_str()) {
            *value = each_item(value, |item| self.number(item));
            return;
        }
        if value.starts_with(['[', '{', '"']) || self.vocabulary.takes_text(path) {
            return;
        }
        *value = match path.as_str() {
            "sweep.seeds" if value.parse::<u64>().is_ok() => format!("0..{value}"),
            "protocol.criteria" if self.vocabulary.takes_tables(path) => {
                inline(&value.split(',').map(|name| json!({ "name": name, "weight": 1 })).collect())
            }
            // Its period is also the size of its burst, so `60/min` is not `1/s`.
            path if ["workload.rate_limit", "workload.token_limit", "protocol.providers"]
                .iter()
                .any(|it| path.starts_with(it)) =>
            {
                return;
            }
            path if NODES.contains(&path) => return,
            _ => each_item(value, |item| self.quantity(item)),
        };
    }

    fn fault_value(&mut self, key: &str, value: &mut Json) {
        match value {
            Json::Array(items) => items.iter_mut().for_each(|item| self.fault_value(key, item)),
            Json::String(text) => {
                if key == "target" && text == NONE {
                    *value = json!(0);
                } else if let Some(rewritten) = self.fault_item(key, text) {
                    *text = rewritten;
                }
            }
            _ => {}
        }
    }

    fn fault_item(&mut self, key: &str, item: &str) -> Option<String> {
        if !TARGETS.contains(&key) {
            return self.quantity(item);
        }
        if self.regions.iter().chain(&self.inherited).chain(&self.agents).any(|name| name == item) {
            return None;
        }
        // The two ends of a cut.
        if let Some((one, other)) = item.split_once(':') {
            let ends =
                [one, other].map(|end| self.fault_item(key, end).unwrap_or_else(|| end.to_owned()));
            return Some(ends.join(":")).filter(|it| it != item);
        }
        match item {
            "primary" => Some("leader".to_owned()),
            "follower" | "backup" => {
                self.note(format!(
                    "{item} stands for the last node, even if that has become leader; n1,n2 tries two in turn"
                ));
                Some("last".to_owned())
            }
            NONE if key == "target" => Some("0".to_owned()),
            _ => None,
        }
    }

    fn quantity(&mut self, item: &str) -> Option<String> {
        let Some((rate, is_rounded)) = units::rate(item) else { return units::time(item) };
        if is_rounded {
            self.note(format!("{item} is rounded to {rate}"));
        }
        Some(rate)
    }

    /// The number of a node, or of the first node of a region.
    fn number(&self, name: &str) -> Option<String> {
        let node = self.regions.iter().position(|it| it == name);
        node.or_else(|| name.strip_prefix('n')?.parse().ok()).map(|node| node.to_string())
    }

    fn note(&mut self, note: String) {
        push_new(&mut self.notes, note);
    }
}

/// Replaces those items of a list that `rewrite` knows.
fn each_item(list: &str, mut rewrite: impl FnMut(&str) -> Option<String>) -> String {
    let mut rewritten = String::new();
    for piece in list.split_inclusive([',', ';']) {
        let item = piece.trim_end_matches([',', ';']);
        rewritten += rewrite(item).as_deref().unwrap_or(item);
        rewritten += &piece[item.len()..];
    }
    rewritten
}
