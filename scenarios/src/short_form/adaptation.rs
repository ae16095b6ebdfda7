//! Applies the arguments of a command line to its scenarios, and adapts built-in examples to them.

use std::path::Path;
use std::rc::Rc;

use serde_json::json;
use sim_core::simulation::Entry;

use super::reading::Reading;
use super::{Purpose, Substitute, liars, sides, tables};
use crate::base::edit::{Edit, Edits};
use crate::base::error::Error;
use crate::base::key;
use crate::load::arguments::baselines::load;
use crate::load::arguments::{Inherited, STRATEGY, Subject};
use crate::load::catalog::PROTOCOL;
use crate::load::draft::compared::COMPARED;
use crate::load::draft::example::words::{self as adapted, Adaptation};
use crate::load::point::{self};
use crate::load::scenario::Scenario;
use crate::load::word::Word;
use crate::load::{mechanism, use_case};
use crate::team::{OPINIONS, TEAM};

fn is_built_in(reference: &str) -> bool {
    reference != "-" && !Path::new(reference).is_file()
}

impl Reading<'_> {
    /// Whether the user asks for an example to be fitted to the arguments.
    fn is_adapted(&self) -> bool {
        adapted::is_asked(&self.arguments.words, &self.flags.set, self.purpose == Purpose::Test)
    }

    /// The use cases whose examples the arguments replace.
    pub(super) fn mechanisms(&self) -> Vec<Substitute> {
        let mut substitutes = Vec::new();
        if self.is_adapted() || self.arguments.words.is_empty() || !self.substitutes.is_empty() {
            return substitutes;
        }

        for (name, reference) in self.names.iter().zip(&self.references) {
            if let Some((example, reference)) = self.example_of(reference)
                && use_case::wants_mechanism(&example, &self.arguments.words)
            {
                substitutes.push(Substitute { name: (*name).to_owned(), reference, is_job: false });
            }
        }
        substitutes
    }

    /// The built-in example that a reference names, and the reference to its mechanism.
    fn example_of(&self, reference: &str) -> Option<(Rc<Scenario>, String)> {
        if !is_built_in(reference) || reference.starts_with(PROTOCOL) {
            return None;
        }
        let example = self.baselines.get(reference)?;
        let mechanism = use_case::mechanism_of(&example)?;
        Some((example, mechanism))
    }

    /// The edits that the arguments stand for, with all that follows from them.
    pub(super) fn edits(&mut self) -> Result<Edits, Error> {
        let is_adapted = self.is_adapted();
        let flagged = self.flagged_paths();
        let is_changed = !(self.arguments.words.is_empty() && flagged.is_empty());
        let reference = self.references.first().filter(|_| is_changed).cloned();
        let scenario = reference.as_ref().and_then(|reference| {
            tables::as_read(reference, &self.arguments.words, self.baselines)
        });

        let protocols = self.normalise(scenario.as_deref())?;
        let seeks_worst_liar = scenario.as_deref().is_some_and(|it| self.seeks_worst_liar(it));
        let spared_messages = if seeks_worst_liar {
            None
        } else {
            self.arm(scenario.as_deref(), &protocols, is_adapted)
        };

        let mut example = None;
        if is_changed && self.references.iter().all(|reference| is_built_in(reference)) {
            example = self.references.iter().find_map(|reference| self.example_of(reference));
        }
        let mut adaptation = Adaptation::default();
        if let Some((example, _)) = &example
            && is_adapted
        {
            adaptation = adapted::adaptation(
                example,
                &self.arguments.words,
                &self.flags.set,
                self.purpose == Purpose::Test,
            );
        }

        // The arguments refer to the faults that the adapted scenario has.
        let adapted = reference
            .zip(adaptation.setting.clone())
            .and_then(|(reference, setting)| load(&reference, vec![setting]));
        let mut inherited =
            Inherited::of(adapted.as_ref().or(scenario.as_deref()), self.references.len());
        let mut edits = self.arguments.edits(&mut inherited)?;
        let plain = Vec::from_iter(edits.all().map(|argument| argument.path().to_owned()));
        let paths = [&plain[..], &flagged].concat();

        edits.set.extend(spared_messages);
        edits.set.extend(adaptation.setting.filter(|_| !adaptation.is_typed));
        if let Some((example, mechanism)) = example.filter(|_| self.is_judged() && !is_adapted)
            && example.points[0].has(key::EXPECT)
            && self.arguments.words.iter().any(|word| use_case::changes(&example, word))
        {
            inherited.notes.push(format!("the example's expectations apply; {mechanism} has none"));
        }
        if !self.substitutes.iter().any(|substitute| substitute.is_job) {
            inherited.settle_own_fault(&paths, &mut edits);
        }
        inherited.lift_budget(&paths, &mut edits);
        if self.purpose != Purpose::Test && paths.iter().all(|path| path != "expect_failure") {
            inherited.drop_expected_failure(&plain, &mut edits);
        }
        self.arguments.notes.extend(inherited.notes);

        self.add_sides(&paths, &mut edits);
        self.add_disagreement(&paths, &mut edits);
        if seeks_worst_liar
            && !liars::try_all_kinds(&self.references[0], &mut edits)
            && self.arguments.words.iter().any(Word::is_byzantine)
        {
            edits.set.push(Edit::of_text(STRATEGY, "equivocate"));
        }
        Ok(edits)
    }

    /// Whether this is the sweep of a use case that leaves open what its liars do and say.
    fn seeks_worst_liar(&self, scenario: &Scenario) -> bool {
        let is_use_case =
            matches!(&self.references[..], [only] if only.starts_with(mechanism::PREFIX));
        let describes_attack = |word: &Word| match word {
            Word::Fault { keys, .. } => {
                word.is_byzantine()
                    && keys.keys().any(|key| !["kind", "target", "at"].contains(&key.as_str()))
            }
            _ => false,
        };
        is_use_case
            && self.purpose == Purpose::Sweep
            && scenario.points.first().is_some_and(point::Point::is_vote)
            && !self.arguments.line.contains("strategy")
            && !self.flags.all().any(|edit| edit.to_string().contains("strategy"))
            && !self.arguments.words.iter().any(describes_attack)
            && !liars::has_written_opinions(scenario, &self.arguments.words)
    }

    /// Returns the protocols that the first scenario will run.
    fn normalise(&mut self, scenario: Option<&Scenario>) -> Result<Vec<&'static Entry>, Error> {
        if let Some(scenario) = scenario {
            let has_key = |key: &str| self.vocabulary.section(key).is_some();
            let note = use_case::drop_unused(&mut self.arguments.words, scenario, has_key);
            self.arguments.notes.extend(note);
        }

        let points = scenario.map_or(&[][..], |scenario| &scenario.points);
        let kinds = self.arguments.value_of(key::KIND.path).map(str::to_owned);
        let mut protocols: Vec<&Entry> = match &kinds {
            Some(kinds) => kinds.split(',').filter_map(point::entry).collect(),
            None => points.iter().map(|point| point.entry).collect(),
        };
        protocols.sort_by_key(|entry| entry.name);
        protocols.dedup_by_key(|entry| entry.name);

        // A comparison has the same faults on each side, so one protocol without a leader decides.
        let all_have_leaders = || {
            let mut names = Vec::from_iter(kinds.iter().flat_map(|kinds| kinds.split(',')));
            if names.is_empty() {
                for scenario in self.references.iter().filter_map(|name| self.baselines.get(name)) {
                    names.extend(scenario.points.iter().map(|point| point.entry.name));
                }
            }
            names.sort_unstable();
            names.dedup();
            names.into_iter().all(|name| self.baselines.has_leader(name))
        };

        let compared = if self.sides().is_empty() { &[] } else { &self.names[..] };
        self.arguments.normalise(&Subject {
            vocabulary: &self.vocabulary,
            first: points.first(),
            protocols: &protocols,
            systems: &sides::systems(compared, points.iter()),
            is_one_scenario: self.references.len() == 1,
            has_leader: &all_have_leaders,
        })?;
        Ok(protocols)
    }

    /// Returns the setting that keeps the liars of a mechanism to some messages, if that is needed.
    fn arm(
        &mut self,
        scenario: Option<&Scenario>,
        protocols: &[&Entry],
        is_adapted: bool,
    ) -> Option<Edit> {
        let lacks_strategy = |word: &Word| {
            word.is_byzantine()
                && matches!(word, Word::Fault { keys, .. } if !keys.contains_key("strategy"))
        };
        // A search for violations may use every lie.
        let keeps_ballots = !is_adapted
            && self.purpose != Purpose::Fuzz
            && self.arguments.value_of(STRATEGY).is_none()
            && self.arguments.words.iter().any(lacks_strategy);
        let relays = match scenario {
            Some(scenario) if keeps_ballots => {
                liars::messages(scenario, protocols, &self.arguments.words)
            }
            _ => Vec::new(),
        };

        let first = scenario.and_then(|scenario| scenario.points.first());
        let has_strategy =
            self.references.len() == 1 && first.is_some_and(|point| point.has(key::STRATEGY));
        if !has_strategy {
            self.arguments.arm(first, &relays);
            return None;
        }

        // The strategy of a mechanism is not one that the user wrote.
        let is_mechanism = self.references[0].starts_with(mechanism::PREFIX);
        (is_mechanism && !relays.is_empty()).then(|| Edit::new(key::MESSAGES.path, &json!(relays)))
    }

    fn add_sides(&self, paths: &[String], edits: &mut Edits) {
        let sides = self.sides();
        let are_named = paths.iter().any(|path| path == COMPARED)
            || self.flags.set.iter().any(|edit| edit.path() == COMPARED);
        if !sides.is_empty() && !are_named {
            edits.set.push(sides::setting(&sides, &sides::systems(&self.names, [].iter())));
        }
    }

    /// Makes agents disagree, if all scenarios are decisions that say nothing of opinions. Among agents that agree,
    /// neither a rule nor a Byzantine agent makes a difference.
    fn add_disagreement(&self, paths: &[String], edits: &mut Edits) {
        let asks_for_rule = paths.iter().any(|path| path == key::RULE.path);
        let matters = asks_for_rule || self.arguments.words.iter().any(Word::is_byzantine);
        // The file of a team may say what its agents think.
        let has_team_file =
            edits.set.iter().any(|edit| edit.path() == TEAM && edit.value().starts_with('"'));
        let is_job = self.substitutes.iter().any(|substitute| substitute.is_job);
        if !matters || has_team_file || is_job || self.references.is_empty() {
            return;
        }

        let mut scenarios = Vec::new();
        for reference in &self.references {
            match self.baselines.get(reference) {
                Some(it) if it.points.first().is_some_and(|it| it.entry.problem == "decision") => {
                    scenarios.push(it);
                }
                _ => return,
            }
        }
        let is_written = |path: &str| scenarios.iter().any(|it| it.points[0].has_at(path));
        let is_said = |key: &str| {
            let path = format!("workload.{key}");
            is_written(&path) || paths.iter().any(|typed| typed.starts_with(&path))
        };
        // A mechanism may have a default team.
        if OPINIONS.into_iter().any(is_said)
            || is_written(key::MECHANISM_OPINION.path)
            || is_written(key::MECHANISM_COMPETENCE.path)
        {
            return;
        }

        // All rules agree about two options.
        if asks_for_rule && !is_said("options") {
            edits.add(key::OPTIONS.path, &json!(["a", "b", "c"]));
        }
        edits.add(key::IMPARTIAL.path, &json!(true));
    }
}
