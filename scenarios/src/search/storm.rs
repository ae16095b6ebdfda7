//! Storms: schedules in which the network is bad, and nodes are lost again and again, for as long as the load lasts.
//!
//! A storm takes a protocol through many recoveries in one run, with old messages still on their way. A few single faults
//! seldom do that, since the protocol recovers between them.

use serde_json::{Value as Json, json};
use sim_core::fault::FaultKind as Kind;
use sim_core::id::NodeId;
use sim_core::message::{PROOF_PARTS, PROOFS};
use sim_core::time::Time;

use super::dice::{Dice, part, time};
use super::faults::Stage;
use crate::search::policy::KILL;

/// The kinds that recur, as often as they stand here.
const RECURRING: [Kind; 8] = [
    Kind::Partition,
    Kind::Partition,
    Kind::Partition,
    Kind::Partition,
    Kind::Crash,
    Kind::Crash,
    Kind::OneWay,
    Kind::Clog,
];

impl Stage<'_> {
    pub(super) fn storm(&self, dice: &mut Dice) -> Vec<Json> {
        let mut faults = self.setting(4, dice);
        for (kind, in_six) in [(Kind::Reorder, 4), (Kind::Duplicate, 3), (Kind::Loss, 3)] {
            if self.allows(kind) && dice.below(6) < in_six {
                faults.push(self.lasting(kind, dice));
            }
        }

        // A crash is then likely to lose a write whose messages have left.
        if self.allows(Kind::DiskSlow) && dice.one_in(4) {
            let (factor, lasts) = (dice.pick(&[10, 40]), time(self.window[0] + self.window[1]));
            faults.push(json!({ "kind": Kind::DiskSlow.name(), "target": "all", "factor": factor, "at": "0s", "for": lasts }));
        }

        let mut kinds = Vec::from_iter(RECURRING.into_iter().filter(|kind| self.allows(*kind)));
        kinds.retain(|kind| *kind != Kind::Crash || self.allows(Kind::Restart));
        let count = dice.pick(&[0, 1, 1, 1, 2]);
        for kind in dice.some(&kinds, count) {
            faults.push(self.recurring(kind, dice));
        }
        faults.extend(self.last_quorum().filter(|_| dice.one_in(2)));
        faults
    }

    /// Liars and nothing else. A stall that they cause shows best if no fault comes that would end it.
    pub(super) fn only_liars(&self, dice: &mut Dice) -> Vec<Json> {
        if !self.allows(Kind::Corrupt) {
            return self.storm(dice);
        }
        let mut attack = self.attack(dice.below(u32::MAX.into()), dice);
        // Only this strategy chooses anew for each message who hears it, and so tries many orders in one run.
        if !self.has_program && !dice.one_in(3) {
            attack = json!({ "kind": Kind::Corrupt.name(), "strategy": "withhold", "at": "0s", "tolerated": true });
        }
        attack["target"] = self.all_liars();
        vec![attack]
    }

    /// As many random nodes as may lie. Any node comes to lead in a long run.
    fn all_liars(&self) -> Json {
        json!(format!("{} random", self.contract.safety.byzantine.min(self.nodes)))
    }

    /// What the other faults happen to: liars, changes of the members and drifting clocks. One in so many runs lacks each.
    pub(super) fn setting(&self, one_in: u64, dice: &mut Dice) -> Vec<Json> {
        let [start, span] = self.window;
        let mut faults = Vec::new();
        if self.allows(Kind::Corrupt) && !dice.one_in(one_in) {
            let mut attack = self.attack(dice.below(u32::MAX.into()), dice);
            attack["target"] = self.all_liars();
            self.aim_at_proofs(&mut attack, dice);
            faults.push(attack);
        }
        if self.allows(Kind::Remove) && dice.one_in(2) {
            for _ in 0..dice.pick(&[1, 2, 3, 6]) {
                let at = time(start + dice.within(span));
                faults.extend(self.change_of_members("leader", &at, dice));
            }
        }
        let has_bound = self.contract.safety.clock_drift.is_some();
        if self.allows(Kind::ClockDrift) && has_bound && !dice.one_in(one_in) {
            faults.extend(self.opposite_drifts(dice));
        }
        faults
    }

    /// Lets some storms alter the messages of one node on their way, in place of any liar. A liar signs its lies, so only
    /// this gives a bad signature. Returns whether it did; the network must then have no checksums.
    pub(super) fn garble_in_place_of_liars(&self, faults: &mut Vec<Json>, dice: &mut Dice) -> bool {
        if !(self.allows(Kind::Corrupt) && self.allows(Kind::Garble) && dice.one_in(8)) {
            return false;
        }
        faults.retain(|fault| fault["kind"] != Kind::Corrupt.name());
        let mut garble = self.lasting(Kind::Garble, dice);
        garble["from"] = json!("random");
        faults.push(garble);
        true
    }

    /// Makes some crashes kills, after which connections are refused.
    pub(super) fn sometimes_killed(mut crash: Json, dice: &mut Dice) -> Json {
        if crash.get("after_sends").is_none() && dice.one_in(4) {
            crash["how"] = json!(KILL);
        }
        crash
    }

    /// A fault of all links that lasts throughout. It affects all kinds of message, or some kinds heavily.
    fn lasting(&self, kind: Kind, dice: &mut Dice) -> Json {
        let [start, span] = self.window;
        let mut fault = json!({ "kind": kind.name(), "at": "0s", "for": time(start + span) });
        let is_selective = !self.messages.is_empty() && dice.one_in(3);
        if is_selective {
            let count = dice.pick(&[1, 2, self.messages.len().div_ceil(2)]);
            fault["messages"] = json!(dice.some(self.messages, count));
        }

        let shares = match kind {
            Kind::Duplicate => ["50%", "100%", "100%"],
            _ if is_selective => ["40%", "60%", "80%"],
            Kind::Reorder => ["15%", "40%", "60%"],
            _ => ["10%", "25%", "40%"],
        };
        fault["probability"] = json!(dice.pick(&shares));
        match kind {
            Kind::Reorder => fault["by"] = time(part(self.timeout, 2) * dice.pick(&[1, 4, 8, 12])),
            Kind::Duplicate => fault["copies"] = json!(dice.pick(&[1, 2])),
            _ => {}
        }
        fault
    }

    /// A fault that comes again, with other targets, about once in a timeout.
    fn recurring(&self, kind: Kind, dice: &mut Dice) -> Json {
        let [start, span] = self.window;
        let one = if self.has_leader && !dice.one_in(3) { "leader" } else { "random" };
        let mut fault = match kind {
            Kind::Partition => {
                json!({ "target": dice.pick(&[json!(one), json!([one, "random"]), json!("half")]) })
            }
            Kind::Crash => Self::sometimes_killed(self.fault_of(kind, Some(one), dice), dice),
            _ => self.fault_of(kind, Some(one), dice),
        };

        let mut range = |halves: &[u64]| {
            let longest = part(self.timeout, 2) * dice.pick(halves);
            json!(format!("{}..{longest}", part(longest, 3)))
        };
        fault["kind"] = json!(kind.name());
        fault[if kind == Kind::Crash { "restart_after" } else { "for" }] = range(&[1, 2, 3, 4]);
        fault["every"] = range(&[2, 3, 4]);
        fault["at"] = time(start + dice.within(self.timeout.min(span)));
        fault["until"] = time(start + span);
        fault
    }

    /// One step of an operator: one or several members leave, join, or replace each other.
    pub(super) fn change_of_members(&self, node: &str, at: &Json, dice: &mut Dice) -> Vec<Json> {
        let change =
            |kind: Kind, target: &str| json!({ "kind": kind.name(), "target": target, "at": at });
        let leaving = change(Kind::Remove, dice.pick(&[node, node, "random", "minority", "half"]));
        let joining = change(Kind::Add, dice.pick(&["all", "all", "random", "half"]));
        match dice.below(5) {
            _ if !self.allows(Kind::Add) => vec![leaving],
            _ if !self.allows(Kind::Remove) => vec![joining],
            0 | 1 => vec![leaving],
            2 | 3 => vec![joining],
            _ => vec![joining, leaving],
        }
    }

    /// All clocks drift as far as safety allows, some ahead and the others behind.
    fn opposite_drifts(&self, dice: &mut Dice) -> Vec<Json> {
        let lasts = time(self.end().since(Time::ZERO));
        let mut faults = Vec::new();
        for node in 0..self.nodes {
            faults.push(json!({
                "kind": Kind::ClockDrift.name(), "target": NodeId(node).to_string(), "ppm": self.drift(dice),
                "at": "0s", "for": lasts,
            }));
        }
        faults
    }

    /// Has two attacks in three forge certificates, or rearrange their parts.
    pub(super) fn aim_at_proofs(&self, attack: &mut Json, dice: &mut Dice) {
        if self.has_program || dice.one_in(3) {
            return;
        }
        let strategy = dice.pick(&["forge", "forge", "equivocate"]);
        let keys = attack.as_object_mut().expect("a fault is a table");
        keys.retain(|key, _| !["against", "copies", "probability"].contains(&key.as_str()));
        if strategy == "equivocate" {
            attack["against"] = json!(dice.pick(&["random", "half", "majority"]));
        }
        let part = dice.pick(&[PROOF_PARTS, PROOF_PARTS, PROOFS]);
        (attack["strategy"], attack["messages"]) = (json!(strategy), json!([part]));
    }
}
