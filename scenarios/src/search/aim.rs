//! Faults that are aimed at the milestones of an earlier run.
//!
//! A deep bug needs several faults, each within a few milliseconds of some rare step. Times that are drawn blindly almost
//! never fall like that. But a run is deterministic, so it can be repeated with one more fault at a step that it has shown.
//! A *series* does that again and again. It draws each kind of step alike often, and remembers nothing of other series.

use serde_json::{Value as Json, json};
use sim_core::fault::FaultKind as Kind;
use sim_core::id::NodeId;
use sim_core::milestone::{Milestone, MilestoneKind, Milestones};
use sim_core::outcome::Outcome;
use sim_core::time::{Duration, Time};

use super::dice::{Dice, part, time};
use super::faults::Stage;
use crate::load::form;

/// Faults are aimed until so many timeouts after the load, since a recovery outlasts it.
const TIMEOUTS_AFTER_THE_LOAD: u64 = 12;

/// The kinds that are aimed, each with its weight. `None` is any kind.
const AIMED: [(Option<Kind>, usize); 8] = [
    (Some(Kind::Partition), 4),
    (Some(Kind::Crash), 3),
    (Some(Kind::Loss), 3),
    (Some(Kind::Delay), 2),
    (Some(Kind::Clog), 1),
    (Some(Kind::Corrupt), 4),
    (Some(Kind::Remove), 2),
    (None, 1),
];

/// The smallest step of the clock. A fault that begins so much after a step lets that step happen.
const INSTANT: Duration = Duration::from_nanos(1);

/// The schedule of a series so far.
#[derive(Clone)]
pub(super) struct Schedule {
    pub(super) faults: Vec<Json>,
    /// How many of them the scenario has written. Those stay as they are.
    pub(super) written: usize,
    /// The milestone of the last aimed fault.
    pub(super) last: Time,
    /// The kind of milestone of each aimed fault, and the number from which the fault was drawn.
    pub(super) habits: Vec<(MilestoneKind, u64)>,
    /// Whether its last change let held messages arrive.
    pub(super) has_released: bool,
}

/// A milestone in the words of a fault. Clients are no targets, so either end may be missing.
struct Aim {
    at: Duration,
    from: Option<String>,
    to: Option<String>,
    message: Option<&'static str>,
}

impl Stage<'_> {
    /// The faults with which a series begins: mostly few, so that the protocol gets far.
    pub(super) fn opening(&self, number: u64, dice: &mut Dice) -> Vec<Json> {
        match dice.below(4) {
            0 => self.schedule(number, dice),
            1 => self.storm(dice),
            _ => [self.setting(2, dice), self.bad_network(2, dice)].concat(),
        }
    }

    /// The schedule of a run with one more fault, or one that ends sooner; `None` if the run has no milestone left.
    pub(super) fn aimed(
        &self,
        mut schedule: Schedule,
        outcome: &Outcome,
        milestones: &Milestones,
        dice: &mut Dice,
    ) -> Option<Schedule> {
        // A fault changes all that follows it, so it mostly comes after the others and leaves their aims intact.
        let from = if dice.one_in(12) { Time::ZERO } else { schedule.last };
        let soon = from + self.timeout * dice.pick(&[1, 2, 4]);
        let mut kinds = milestones.between(from, soon.min(self.end()));
        if kinds.is_empty() {
            kinds = milestones.between(from, self.end());
        }

        // Many bugs need the same fault several times, such as the loss of one leader after another.
        let later = milestones.between(from + INSTANT, self.end());
        let habit = dice.some(&schedule.habits, 1).pop().filter(|_| dice.one_in(3));
        let again = habit.and_then(|(kind, _)| later.iter().find(|it| it.0 == kind));
        let (kind, milestone, number) = match habit.zip(again) {
            Some(((kind, number), (_, all))) => (kind, all[0], number),
            None => {
                let (kind, all) = *dice.some(&kinds, 1).first()?;
                let reach = dice.pick(&[1, 2, 4, 16]).min(all.len());
                (kind, dice.pick(&all[..reach]), dice.below(u64::MAX))
            }
        };
        schedule.last = milestone.at;

        schedule.has_released = dice.one_in(2) && schedule.release(milestone.at, dice);
        let dice = &mut Dice::new(number);
        let has_ended = dice.one_in(3) && schedule.end_faults(outcome, milestone.at, dice);
        if !(has_ended || schedule.has_released) || !dice.one_in(3) {
            let faults = self.faults_at(&self.aim_of(kind, milestone), &schedule, dice);
            schedule.faults.extend(faults);
        }
        schedule.habits.push((kind, number));
        Some(schedule)
    }

    /// The last time at which a fault is aimed.
    pub(super) fn end(&self) -> Time {
        Time::ZERO + self.window[0] + self.window[1] + self.timeout * TIMEOUTS_AFTER_THE_LOAD
    }

    fn aim_of(&self, kind: MilestoneKind, milestone: Milestone) -> Aim {
        let name = |node: NodeId| {
            let name = node.to_string();
            (node.0 < self.nodes || self.controller.as_ref() == Some(&name)).then_some(name)
        };
        Aim {
            at: milestone.at.since(Time::ZERO),
            from: name(milestone.node),
            to: milestone.to.and_then(name),
            message: match kind {
                MilestoneKind::Message(name) => self.messages.contains(&name).then_some(name),
                _ => None,
            },
        }
    }

    fn faults_at(&self, aim: &Aim, schedule: &Schedule, dice: &mut Dice) -> Vec<Json> {
        let has_liars = schedule.faults.iter().any(|it| form::kind_of(it) == Some(Kind::Corrupt));
        let is_allowed = |kind: &Kind| self.allows(*kind) && !(*kind == Kind::Corrupt && has_liars);
        let any = Vec::from_iter(Kind::ALL.iter().map(|info| info.kind).filter(is_allowed));
        let mut aimed = Vec::new();
        for (kind, weight) in AIMED.into_iter().filter(|(kind, _)| kind.iter().all(is_allowed)) {
            aimed.extend(std::iter::repeat_n(kind, weight));
        }
        if any.is_empty() {
            return Vec::new();
        }
        let kind = dice.pick(&aimed).unwrap_or_else(|| dice.pick(&any));

        let ends = [&aim.from, &aim.from, &aim.from, &aim.to];
        let node = dice.pick(&ends).as_ref().or(aim.from.as_ref()).or(aim.to.as_ref());
        let node = node.map_or("random", String::as_str);
        let lasts = self.length(dice);
        let mut at = json!(aim.at + dice.pick(&[Duration::ZERO, INSTANT]));

        let mut fault = match kind {
            Kind::Remove | Kind::Add => return self.change_of_members(node, &at, dice),
            Kind::Partition => {
                let other = aim.to.as_deref().filter(|to| *to != node).unwrap_or("random");
                let sides = [json!([node]), json!([node]), json!([node, other]), json!(["half"])];
                json!({ "groups": [dice.pick(&sides)], "for": lasts })
            }
            Kind::Crash => {
                let crash = self.crash(node, node, lasts, dice);
                // Its count begins with the messages of the milestone.
                if crash.get("after_sends").is_some() {
                    at = json!(aim.at);
                }
                Self::sometimes_killed(crash, dice)
            }
            Kind::Loss | Kind::Clog | Kind::Delay => {
                at = json!(aim.at);
                self.on_links(kind, aim, lasts, dice)
            }
            Kind::Corrupt => {
                at = json!(aim.at);
                let mut attack = self.attack(dice.below(u64::from(u32::MAX)), dice);
                attack["target"] = json!(node);
                self.aim_at_proofs(&mut attack, dice);
                attack
            }
            // Factors multiply, and a second one could outlast all faults.
            Kind::DiskSlow | Kind::SlowLink | Kind::Surge
                if schedule.faults.iter().any(|it| form::kind_of(it) == Some(kind)) =>
            {
                return Vec::new();
            }
            _ => self.fault_of(kind, Some(node), dice),
        };
        (fault["kind"], fault["at"]) = (json!(kind.name()), at);
        vec![fault]
    }

    /// From a small part of a timeout to several.
    fn length(&self, dice: &mut Dice) -> Json {
        let timeout = self.timeout;
        let usual =
            [part(timeout, 30), part(timeout, 4), timeout, timeout * 2, timeout * 2, timeout * 4];
        let usual = dice.pick(&usual);
        time(dice.around(usual))
    }

    /// Loses or holds the messages of a milestone, for some of their receivers or for all.
    fn on_links(&self, kind: Kind, aim: &Aim, lasts: Json, dice: &mut Dice) -> Json {
        let mut fault = match kind {
            // Most are held until a later step of the series releases them.
            Kind::Delay => {
                let longest = time(self.end().since(Time::ZERO).saturating_sub(aim.at));
                let add = if dice.one_in(4) { lasts } else { longest };
                json!({ "add": add, "for": time(dice.pick(&[INSTANT, part(self.timeout, 20)])) })
            }
            Kind::Loss if dice.one_in(4) => json!({ "probability": "100%", "for": time(INSTANT) }),
            Kind::Loss => json!({ "probability": "100%", "for": lasts }),
            _ => json!({ "for": lasts }),
        };
        if let Some(from) = aim.from.as_ref().filter(|_| !dice.one_in(5)) {
            fault["from"] = json!(from);
        }
        match dice.below(5) {
            0 | 1 => {}
            2 => fault["to"] = json!("majority"),
            _ => fault["to"] = json!(aim.to.as_deref().unwrap_or("random")),
        }
        if let Some(message) = aim.message.filter(|_| !dice.one_in(4)) {
            fault["messages"] = json!([message]);
        }
        fault
    }
}

impl Schedule {
    /// Lets one or all of the delays that are under way at a time end there. Returns whether there was one.
    fn release(&mut self, at: Time, dice: &mut Dice) -> bool {
        let span = |value: &Json| value.as_str()?.parse::<Duration>().ok();
        let at = at.since(Time::ZERO);
        let mut held = Vec::new();
        for (place, fault) in self.faults.iter().enumerate().skip(self.written) {
            if let (Some(since), Some(add)) = (span(&fault["at"]), span(&fault["add"]))
                && since < at
                && at < since + add
            {
                held.push((place, at.saturating_sub(since)));
            }
        }

        let count = dice.pick(&[1, held.len()]);
        for (place, add) in dice.some(&held, count) {
            self.faults[place]["add"] = json!(add);
        }
        !held.is_empty()
    }

    /// Lets one or all of the drawn faults that last beyond a time end there. Returns whether there was one.
    fn end_faults(&mut self, outcome: &Outcome, at: Time, dice: &mut Dice) -> bool {
        let mut lasting = Vec::new();
        for strike in outcome.strikes.iter().filter(|strike| strike.fault >= self.written) {
            let Some(fault) = self.faults.get(strike.fault) else { continue };
            let key = ["for", "restart_after"].into_iter().find(|key| fault.get(key).is_some());
            let is_background = strike.at == Time::ZERO || fault.get("every").is_some();
            if strike.at < at && strike.ended.is_some_and(|ended| ended > at) && !is_background {
                lasting.extend(key.map(|key| (strike.fault, key, at.since(strike.at))));
            }
        }

        let count = dice.pick(&[1, lasting.len()]);
        for (place, key, lasts) in dice.some(&lasting, count) {
            self.faults[place][key] = json!(lasts);
        }
        !lasting.is_empty()
    }
}
