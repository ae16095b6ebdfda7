//! What the words of a command line do to the faults, the budget and the expectations of their scenario.
//!
//! All of it becomes edits, so that a stored sweep, a saved file and `trace` repeat it.

use serde_json::{Map, Value as Json, json};
use sim_core::fault::FaultKind;

use crate::base::document::items;
use crate::base::edit::{Edit, Edits};
use crate::base::values::plain;
use crate::load::form::kind_of;
use crate::load::mechanism;
use crate::load::scenario::Scenario;

/// The scenario that words change.
pub(crate) struct Inherited<'a> {
    scenario: Option<&'a Scenario>,
    /// Its faults, as far as words have not replaced them.
    faults: Vec<Json>,
    /// Whether all scenarios of the command are built in, so that a fault replaces those of its kind.
    is_built_in: bool,
    /// What was done besides what the words say.
    pub(crate) notes: Vec<String>,
}

/// Whether a fault of secure messaging makes the broker, its last node, an attacker.
fn is_of_broker(fault: &Json) -> bool {
    let target = &fault["target"];
    let targets = target.as_array().map_or(std::slice::from_ref(target), Vec::as_slice);
    kind_of(fault) == Some(FaultKind::Corrupt)
        && targets.iter().any(|it| it == "last" || it == "broker")
}

impl<'a> Inherited<'a> {
    /// `scenario` is the first of `count` scenarios, if it can be read.
    pub(crate) fn of(scenario: Option<&'a Scenario>, count: usize) -> Self {
        let first = scenario.and_then(|scenario| scenario.points.first());
        let faults = first.and_then(|point| {
            Some(items(point.document().get("fault")?).iter().map(plain).collect())
        });
        let is_built_in = count == 1 && scenario.is_some_and(|it| it.shown.starts_with("catalog:"));
        Self { scenario, faults: faults.unwrap_or_default(), is_built_in, notes: Vec::new() }
    }

    /// Sets the faults of the words. Returns the place of each in the list of faults.
    pub(crate) fn place(&mut self, typed: &[&Map<String, Json>], edits: &mut Edits) -> Vec<usize> {
        let typed: Vec<Json> = typed.iter().map(|keys| json!(keys)).collect();
        let first = self.scenario.and_then(|it| it.points.first());
        if !typed.is_empty()
            && self.scenario.is_some_and(|it| it.shown.starts_with(mechanism::PREFIX))
        {
            // Without its attacker, a question about an attack has no answer.
            let mut all = typed.clone();
            if typed.iter().all(|fault| kind_of(fault) != Some(FaultKind::Corrupt)) {
                all.extend(self.attackers());
            }
            edits.add("fault", &json!(all));
            // Members that come and go are the fault of their use case.
            if first.is_some_and(|point| point.document().at("workload.turnover").is_some()) {
                edits.set.push(Edit::of_text("workload.turnover", "0%"));
            }
            return (0..typed.len()).collect();
        }

        let has_broker = first.is_some_and(|point| point.entry.problem == "secure_messaging");
        let is_replaced = |own: &Json| {
            // Only the broker can tamper or eavesdrop, so an agent that attacks does not take its place.
            let stays = |it: &Json| {
                has_broker && own["target"] == "last" && is_of_broker(own) && !is_of_broker(it)
            };
            // In a file of the user, only a fault of no node replaces anything.
            let replaces = |it: &Json| self.is_built_in && !stays(it) || it["target"] == 0;
            kind_of(own).is_some()
                && typed.iter().any(|it| kind_of(it) == kind_of(own) && replaces(it))
        };
        let axis = self.scenario.and_then(|it| it.axes.iter().find(|axis| axis.path == "fault"));
        let ends_axis = axis.is_some_and(|axis| {
            axis.values.iter().flat_map(items).any(|it| is_replaced(&plain(it)))
        });
        let (replaced, kept): (Vec<usize>, Vec<usize>) =
            (0..self.faults.len()).partition(|at| is_replaced(&self.faults[*at]));
        if let [first, ..] = &kept[..]
            && !typed.is_empty()
        {
            let names: Vec<String> = kept.iter().map(|at| describe(&self.faults[*at])).collect();
            let more = if names.len() > 3 {
                format!("{} and {} more", describe(&self.faults[*first]), names.len() - 1)
            } else {
                names.join(" · ")
            };
            self.notes.push(format!("the scenario also has: {more}"));
        }
        if ends_axis || !replaced.is_empty() {
            self.notes.push("this replaces the scenario's faults of the same kind".to_owned());
        }
        if let ([place], [fault], false) = (&replaced[..], &typed[..], ends_axis) {
            edits.add(&format!("fault[{place}]"), fault);
            return vec![*place];
        }
        if ends_axis || !replaced.is_empty() {
            let all: Json =
                kept.iter().map(|at| &self.faults[*at]).chain(&typed).cloned().collect();
            edits.add("fault", &all);
        } else {
            typed.iter().for_each(|fault| edits.add("append.fault", &json!([fault])));
        }
        (kept.len()..kept.len() + typed.len()).collect()
    }

    /// The faults that run an attack on secure messaging.
    fn attackers(&self) -> impl Iterator<Item = Json> {
        self.faults.iter().filter(|fault| fault["strategy"] == "program").cloned()
    }

    /// Treats the faults that are settings. The outage of a provider replaces the fault of a mechanism like any other.
    /// Loss describes the network, and leaves it. `paths` are those that the command line sets.
    pub(crate) fn settle_own_fault(&mut self, paths: &[String], edits: &mut Edits) {
        let is_mechanism = self.scenario.is_some_and(|it| it.shown.starts_with(mechanism::PREFIX));
        let Some(own) = self
            .faults
            .first()
            .filter(|_| is_mechanism && !paths.iter().any(|path| is_of_faults(path)))
        else {
            return;
        };
        let has = |wanted: &str| paths.iter().any(|path| path == wanted);

        if has(crate::team::providers::DOWN) {
            edits.add("fault", &self.attackers().collect());
        } else if has("network.loss") && kind_of(own) != Some(FaultKind::Corrupt) {
            self.notes.push(format!(
                "the use case also has: {}; for the loss alone, add faults=none",
                describe(own)
            ));
        }
    }

    /// Lifts a budget that was written for other faults. `paths` are those that the command line sets.
    pub(crate) fn lift_budget(&mut self, paths: &[String], edits: &mut Edits) {
        let Some(scenario) = self.scenario else { return };
        let has_budget =
            scenario.points.iter().any(|point| point.simulation.setup().budget.is_some());
        let sets_budget = paths.iter().any(|path| path == "budget");
        if has_budget && !sets_budget && paths.iter().any(|path| is_of_faults(path)) {
            edits.set.push(Edit::of_text("budget", "none"));
            self.notes.push("the scenario's `budget` is lifted".to_owned());
        }
    }

    /// Drops an expected failure that needs other nodes or faults. `paths` are those that plain words set.
    pub(crate) fn drop_expected_failure(&mut self, paths: &[String], edits: &mut Edits) {
        let Some(scenario) = self.scenario else { return };
        let is_changed = paths.iter().any(|path| {
            is_of_faults(path) || ["protocol.nodes", "team", "tolerates"].contains(&path.as_str())
        });
        let expects_failure = scenario.expectations.iter().any(|it| it.claim.is_failure());
        if self.is_built_in && is_changed && expects_failure {
            edits.add("expect_failure", &json!(false));
            self.notes.push(
                "the scenario expects a failure only with its own nodes and faults".to_owned(),
            );
        }
    }
}

/// A fault in a few words: `crash leader`.
fn describe(fault: &Json) -> String {
    let words = ["profile", "kind", "target"].into_iter().filter_map(|key| fault.get(key));
    words.map(crate::base::values::text).collect::<Vec<_>>().join(" ")
}

fn is_of_faults(path: &str) -> bool {
    path.starts_with("fault") || path == "append.fault"
}
