//! Schedules that test how hosted code recovers its files.
//!
//! Such a bug needs a fault at one particular write or sync, and often a second fault soon after the restart. Faults that
//! are drawn one by one rarely fall like that.

use serde_json::{Value as Json, json};
use sim_core::fault::FaultKind as Kind;
use sim_core::time::Duration;

use super::dice::{Dice, part, time};
use super::faults::Stage;
use crate::load::form;
use crate::search::policy::KILL;

/// So many first events get a fault each, in turn.
const FIRST_EVENTS: u64 = 16;

/// A sync that has something to write comes with at least so many disk events.
const EVENTS_OF_A_SYNC: u64 = 3;

impl Stage<'_> {
    /// The schedule of most cases of code with files: one fault at a disk event, and perhaps a crash or a kill after it.
    pub(super) fn of_recovery(&self, number: u64, dice: &mut Dice) -> Option<Vec<Json>> {
        if self.disk_events == 0 {
            return None;
        }
        let crash = Kind::Crash.name();
        let mut names = match number % 4 {
            0 => vec![KILL],
            1 => vec![Kind::DiskFull.name(), Kind::DiskFail.name()],
            2 => vec![crash],
            _ => return None,
        };
        names.retain(|name| self.draws(name));
        let name = *dice.some(&names, 1).first()?;

        let (target, event, nth) = self.aim(name, number / 4, dice);
        // Code may write by itself, also after the last operation of a short load.
        let until = self.window[0] + self.window[1].max(self.timeout * 4);
        let lasts = part(self.timeout, dice.pick(&[1, 10, 100]));
        let fault = |name: &str| {
            let mut fault = json!({ "kind": name, "target": target, "on": event, "nth": nth, "until": time(until) });
            fault[if name == crash || name == KILL { "restart_after" } else { "for" }] =
                time(lasts);
            if name == KILL {
                (fault["kind"], fault["how"]) = (json!(crash), json!(KILL));
            }
            fault
        };
        if name == crash && dice.one_in(2) {
            return Some(vec![fault(name)]);
        }

        // The second fault interrupts the recovery, or takes what the process has found in the page cache.
        let mut second = fault(if self.draws(crash) { crash } else { KILL });
        if dice.one_in(4) && !self.needs_restart(name) {
            second["nth"] = json!(nth + 1 + dice.below(8));
            second["until"] = time(until + lasts);
        } else {
            let uptime = part(self.timeout, dice.pick(&[30, 30, 4, 1]));
            second["after"] = time(lasts + dice.around(uptime));
        }
        Some(vec![fault(name), second])
    }

    /// Whether a restart has to follow a fault of this kind. Careful code may refuse all writes after an error of its disk,
    /// so only a test that names such errors expects it to go on by itself.
    fn needs_restart(&self, name: &str) -> bool {
        self.only.is_none() && [Kind::DiskFull.name(), Kind::DiskFail.name()].contains(&name)
    }

    pub(super) fn has_blackouts(&self) -> bool {
        self.allows(Kind::Crash) || self.draws(KILL)
    }

    /// The schedule that finds the most common bug, an answer before its sync: all nodes lose their power right after some
    /// of the first acknowledged writes. Hosted code announces those as `learned`. Code without clients has none.
    /// A test that draws kills and no power failures gets kills, which find what is only in memory.
    pub(super) fn blackout(&self) -> Vec<Json> {
        let ([start, span], down) = (self.window, time(part(self.timeout, 10)));
        let crash =
            || json!({ "kind": Kind::Crash.name(), "target": "all", "restart_after": down });

        let mut faults = Vec::new();
        for nth in [1, 3, 5] {
            let mut fault = crash();
            (fault["on"], fault["nth"]) = (json!("learned"), json!(nth));
            fault["until"] = time(start + span);
            faults.push(fault);
        }
        let mut last = crash();
        last["at"] = time(start + part(span, 4) * 3);
        faults.push(last);

        for fault in faults.iter_mut().filter(|_| !self.allows(Kind::Crash)) {
            fault["how"] = json!(KILL);
        }
        faults
    }

    /// The target of a fault, and the kind and the number of the event that it waits for.
    fn aim(&self, name: &str, turn: u64, dice: &mut Dice) -> (String, &'static str, u64) {
        // A power failure at the start of a sync can leave whatever an earlier one could, so most come there. Hosted code
        // announces that moment as `prepared`. To a kill and a full disk, each change matters.
        let syncs = self.disk_events / EVENTS_OF_A_SYNC;
        let is_of_sync = name == Kind::Crash.name() || name == Kind::DiskFail.name();
        let (event, count) = if is_of_sync && syncs > 0 && !dice.one_in(4) {
            ("prepared", syncs)
        } else {
            ("marked", self.disk_events)
        };

        // Half of the cases take each node, and then all, through the first events in turn. The others reach further.
        let nodes = u64::from(self.nodes);
        let targets = if nodes == 1 { 1 } else { nodes + 1 };
        let (place, nth) = if turn.is_multiple_of(2) {
            (turn / 2 % targets, 1 + turn / 2 / targets % FIRST_EVENTS.min(count))
        } else {
            let reach = dice.pick(&[4, 8, 16, 32, 64, 256]).min(count);
            (dice.below(targets), 1 + dice.below(reach))
        };
        (if place == nodes { "all".to_owned() } else { format!("n{place}") }, event, nth)
    }

    /// What an error of the disk has damaged shows only when the files are read again. So a kill follows some of them.
    pub(super) fn kill_after_disk_error(&self, fault: &Json, dice: &mut Dice) -> Option<Json> {
        let is_disk_error = matches!(form::kind_of(fault), Some(Kind::DiskFull | Kind::DiskFail));
        let is_needed = self.needs_restart(fault["kind"].as_str()?);
        if !self.policy.aims_at_disk || !is_disk_error || dice.one_in(2) && !is_needed {
            return None;
        }

        let mut kill = json!({
            "kind": Kind::Crash.name(), "how": KILL, "target": dice.pick(&["random", "all"]),
            "restart_after": time(part(self.timeout, 10)),
        });
        for key in ["on", "nth", "until"] {
            if let Some(value) = fault.get(key) {
                kill[key] = value.clone();
            }
        }

        let span_at = |key: &str| -> Duration {
            fault[key].as_str().and_then(|text| text.parse().ok()).unwrap_or_default()
        };
        let start = if fault["at"].is_null() { "after" } else { "at" };
        let lasts = span_at("for").max(span_at("restart_after"));
        kill[start] = time(span_at(start) + dice.within(lasts * 2));
        if is_needed {
            kill["target"] = json!("all");
            kill[start] = time(span_at(start) + lasts + dice.around(lasts));
        }
        Some(kill)
    }
}
