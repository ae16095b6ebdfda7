//! The settings of a case: drawn values, those that only work together, and those that promise more.

use records::guard::shielded;
use serde_json::{Value as Json, json};
use sim_core::setup::Setup;
use sim_core::simulation::Simulation;

use super::base::{Base, Style, set};
use super::dice::Dice;
use crate::base::key;
use crate::load::point;
use crate::load::variant;

/// Settings, each with its path.
pub(super) type Settings = Vec<(String, Json)>;

impl Base<'_> {
    /// The scenario with drawn settings that are valid together, their paths, and its protocol without any fault.
    pub(super) fn settings(
        &self,
        is_short: bool,
        style: Style,
        dice: &mut Dice,
    ) -> (Json, Vec<String>, Option<Box<dyn Simulation>>) {
        // Beyond its guarantees, a scenario speaks of its own settings only.
        if !self.unguaranteed.is_empty() {
            return (self.document.clone(), Vec::new(), None);
        }

        let own = self.point.simulation.setup().nodes;
        for attempt in 0..8 {
            let mut settings = self.draw.settings(dice.below(u64::MAX));
            // Some bugs need several rare settings, and most need the protocol to make progress.
            let shares = if style == Style::Swarm { [1, 1, 2, 4] } else { [1, 2, 4, 16] };
            let share = dice.pick(&shares) + attempt / 2;
            settings.retain(|(path, _)| {
                path != key::NODES.path && path != key::RATE.path && dice.one_in(share)
            });
            if !self.features.is_empty() && dice.one_in(if style == Style::Swarm { 3 } else { 2 }) {
                settings.extend(settings_of(&dice.pick(&self.features)));
            }
            if style != Style::Swarm && !self.stronger().is_empty() && dice.one_in(2) {
                settings.extend(dice.pick(self.stronger()));
            }
            if self.point.entry.problem == "decision"
                && !crate::team::OPINIONS
                    .iter()
                    .any(|key| (self.is_set)(&format!("workload.{key}")))
            {
                settings.push((key::IMPARTIAL.path.to_owned(), json!(!dice.one_in(5))));
            }
            settings.retain(|(path, _)| !(self.is_set)(path));
            // Settings that are allowed to be unsafe could become so for another reason.
            settings.retain(|(path, _)| {
                self.point.allowed.is_empty() || !path.starts_with("protocol.")
            });
            let is_fixed = !is_short
                || (self.is_set)(key::NODES.path)
                || !self.point.simulation.setup().network.regions.is_empty();
            let services = crate::base::registry::services(self.point.entry);
            let few: &[u32] = match self.point.simulation.contract().safety.byzantine {
                0 => &[3, 3, 3, 3, 4, 4, 5, 5],
                _ if style == Style::Swarm => &[4, 4, 4, 4, 4, 3, 5, 6, 7],
                _ => &[4, 4, 4, 4, 4, 4, 4, 5, 6, 7],
            };
            let needed = settings.iter().position(|(path, _)| path == key::NODES.path);
            let needed = needed.and_then(|at| u32::try_from(settings.remove(at).1.as_u64()?).ok());
            let nodes = if is_fixed || attempt > 4 {
                own
            } else {
                needed.unwrap_or_else(|| dice.pick(few)) + services
            };
            let mut document = self.document.clone();
            *key::NODES.slot(&mut document) = json!(nodes);
            // Where each node has its client, that stays so.
            for key in ["clients", "requests"]
                .into_iter()
                .filter(|key| self.document[key::WORKLOAD.path][key] == own - services)
            {
                document[key::WORKLOAD.path][key] = json!(nodes - services);
            }
            for (path, value) in &settings {
                set(&mut document, path, value.clone());
            }
            if let Some(simulation) = self.trial(&document, nodes) {
                return (
                    document,
                    settings.into_iter().map(|(path, _)| path).collect(),
                    Some(simulation),
                );
            }
        }
        (self.document.clone(), Vec::new(), None)
    }

    /// The protocol with these settings, if it accepts them.
    fn trial(&self, document: &Json, nodes: u32) -> Option<Box<dyn Simulation>> {
        let protocol =
            variant::config(&point::settings(&document[key::PROTOCOL.path]), self.point.entry);
        let own = self.point.simulation.setup();
        let mut setup = Setup::new(nodes, own.horizon);
        setup.network.regions.clone_from(&own.network.regions);
        let built = shielded(|| {
            (self.point.entry.build)(
                &protocol,
                &point::settings(&document[key::WORKLOAD.path]),
                setup,
            )
        });
        let simulation = built.ok()?.ok()?;
        let errors = shielded(|| simulation.config_errors()).ok()?;
        (errors.len() <= self.point.allowed.len() && errors.iter().all(|error| error.runnable))
            .then_some(simulation)
    }

    /// The smallest sets of settings with which the protocol guarantees a property that the scenario's do not. Such
    /// settings switch on code whose bugs only that property shows, and drawn one by one they would rarely come together.
    fn stronger(&self) -> &[Settings] {
        self.stronger.get_or_init(|| {
            let own = self.point.simulation.contract().promise;
            stronger(&self.draw.choices(), |settings| {
                let mut document = self.document.clone();
                for (path, value) in settings {
                    set(&mut document, path, value.clone());
                }
                let simulation = self.trial(&document, self.point.simulation.setup().nodes);
                simulation.is_some_and(|it| {
                    it.contract().promise.0.iter().any(|property| !own.includes(property))
                })
            })
        })
    }
}

/// The settings of one combination that a protocol lists. Its own keys stand there without their section.
fn settings_of(feature: &Json) -> Settings {
    let mut settings = Vec::new();
    for (key, value) in feature.as_object().into_iter().flatten() {
        let section = if key.contains('.') { "" } else { "protocol." };
        settings.push((format!("{section}{key}"), value.clone()));
    }
    settings
}

/// Each of the `choices`, and each pair of them, with which `promises_more` holds. A pair is left out if one of its parts
/// is enough.
fn stronger(
    choices: &[(String, Json)],
    promises_more: impl Fn(&[(String, Json)]) -> bool,
) -> Vec<Settings> {
    let (mut found, mut others) = (Vec::new(), Settings::new());
    for choice in choices {
        match promises_more(std::slice::from_ref(choice)) {
            true => found.push(vec![choice.clone()]),
            false => others.push(choice.clone()),
        }
    }

    for (place, one) in others.iter().enumerate() {
        for other in others[..place].iter().filter(|other| other.0 != one.0) {
            let pair = vec![other.clone(), one.clone()];
            if promises_more(&pair) {
                found.push(pair);
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A combination that its protocol refuses would be skipped in silence, and its code never run.
    #[test]
    fn every_combination_of_settings_that_a_protocol_lists_is_valid() {
        let mut count = 0;
        for entry in protocols::REGISTRY {
            let text = format!("protocol = \"{}\"\n", entry.name);
            let scenario = crate::load::scenario::of_text(entry.name, &text).ok().unwrap();
            let base = Base::new(&scenario.points[0], Vec::new());
            for feature in &base.features {
                let mut document = base.document.clone();
                for (path, value) in settings_of(feature) {
                    set(&mut document, &path, value);
                }
                // As in a search, the nodes of a combination come beside the protocol's services.
                if let Some(nodes) = feature["nodes"].as_u64() {
                    let services = u64::from(crate::base::registry::services(entry));
                    let clients = key::CLIENTS.of(&document).unwrap();
                    set(&mut document, key::NODES.path, json!(nodes + services));
                    set(&mut document, key::CLIENTS.path, json!(clients.min(nodes)));
                }
                let built = point::build("", point::settings(&document), Vec::new());
                // A log shares its settings with the store above it, which has some of its own.
                let is_shared = entry.problem == "log" && entry.name == "raft";
                assert!(built.is_ok() || is_shared, "{}: {feature}", entry.name);
                count += 1;
            }
        }
        assert!(count > 50, "{count}");
    }
}
