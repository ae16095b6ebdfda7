//! The load of a case: how long its clients ask, how often, and for which keys.

use serde_json::{Value as Json, json};
use sim_core::time::Duration;

use super::base::{Base, Style, set};
use super::dice::{Dice, part, time};
use crate::base::key;

impl Base<'_> {
    /// Gives a scenario a short load and the time to be judged after it. Returns when faults may begin, and for how long.
    pub(super) fn shorten(
        &self,
        document: &mut Json,
        drawn: &mut Vec<String>,
        is_blackout: bool,
        style: Style,
        dice: &mut Dice,
    ) -> [Duration; 2] {
        let (workload, timeout) = (self.point.simulation.workload(), self.timeout);
        let is_once = workload.rate.is_none() && workload.requests.is_some();
        let span = match is_once {
            // A cluster has to recover between its power failures.
            _ if is_blackout => timeout * 12,
            true => dice.pick(&[
                part(timeout, 50),
                part(timeout, 50),
                part(timeout, 10),
                timeout,
                timeout * 4,
            ]),
            // Each of its leaders needs requests of its own.
            false if style != Style::Swarm && !dice.one_in(4) => timeout * dice.pick(&[4, 8, 12]),
            false => dice.pick(&[
                part(timeout, 5),
                timeout,
                timeout * 2,
                timeout * 2,
                timeout * 4,
                timeout * 8,
            ]),
        };
        let start =
            if is_once { workload.start } else { dice.pick(&[Duration::ZERO, part(timeout, 5)]) };
        let mut load = Vec::new();
        if !is_once {
            let requests = match style {
                _ if is_blackout => 24,
                Style::Swarm => dice.pick(&[3, 6, 12, 24, 60]),
                Style::Liars => 150,
                _ => dice.pick(&[12, 12, 24, 24, 24, 60, 60, 150]),
            };
            let rate = requests as f64 * 1e3 / span.as_millis_f64();
            let keys = [
                ("start", json!(start)),
                ("until", time(start + span)),
                ("rate", json!(format!("{:.3}/s", rate.max(0.001)))),
            ];
            for (key, value) in keys {
                document[key::WORKLOAD.path][key] = value;
            }
            self.postpone(&mut document[key::WORKLOAD.path], &["start", "until"]);
        } else if dice.one_in(3) && self.point.simulation.facts().premises.asked_within.is_none() {
            load.push(("ready_after", json!(format!("0ms..{span}"))));
        }
        if self.point.entry.about.is_service {
            load.push(("clients", json!(dice.pick(&[1, 2, 3, 4]))));
            load.extend(dice.one_in(3).then(|| ("asks", json!("any"))));
            load.extend(dice.one_in(4).then(|| ("timeout", time(part(workload.timeout, 4)))));
            load.extend(
                (dice.one_in(4) && !self.point.entry.traits.clients_on_network)
                    .then(|| ("clients_at", json!("node"))),
            );
        }
        for (key, value) in load {
            let path = format!("workload.{key}");
            let is_of_machines = key == "clients" && key::CLIENT_COUNT.at(document).is_number();
            if !(self.is_set)(&path) && !is_of_machines {
                set(document, &path, value);
                drawn.push(path);
            }
        }
        // Timeouts that double while the faults last take a few times as long to run out.
        let longest = span + (span + timeout * 3) * 2;
        let patience = self.patience + longest * 2;
        document[key::LIVENESS_TIMEOUT.path] = time(patience);
        document[key::HORIZON.path] = json!(self.start_up + start + longest + patience * 2);
        document[key::LINGER.path] = time(self.point.simulation.setup().linger.min(timeout));
        document[key::GST.path] = json!("auto");
        [start, span]
    }

    /// Has several clients contend for one key, if the load has keys.
    pub(super) fn contend(&self, document: &mut Json, drawn: &mut Vec<String>, dice: &mut Dice) {
        if !key::KEYS.at(document).is_number() {
            return;
        }
        let clients = dice.pick(&[2, 3, 4, 6]);
        for (path, value) in [(key::KEYS.path, 1), (key::CLIENTS.path, clients)] {
            if !(self.is_set)(path) {
                set(document, path, json!(value));
                drawn.retain(|other| other != path);
                drawn.push(path.to_owned());
            }
        }
    }
}
