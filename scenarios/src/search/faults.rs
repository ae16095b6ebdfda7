//! The faults that a contract allows, and a schedule drawn from them.

use serde_json::{Value as Json, json};
use sim_core::adversary::Strategy;
use sim_core::fault::FaultKind as Kind;
use sim_core::id::NodeId;
use sim_core::protocol::{Contract, Premises};
use sim_core::time::Duration;

use super::dice::{Dice, part, time};
use crate::load::form;
use crate::search::policy::{KILL, Policy, RESET, STOP};

/// What a schedule is drawn for.
pub(super) struct Stage<'a> {
    pub(super) contract: Contract,
    pub(super) premises: Premises,
    pub(super) nodes: u32,
    /// The machines that clients ask, unless those are all or none.
    pub(super) asked: Vec<NodeId>,
    /// The names of the commands of an operator.
    pub(super) commands: Vec<String>,
    /// No drawn target stands for it.
    pub(super) controller: Option<String>,
    pub(super) messages: &'a [&'a str],
    /// The kinds of protocol event that the protocol announces.
    pub(super) events: Vec<Json>,
    /// The only kinds that are drawn, if a test names them.
    pub(super) only: Option<&'a [&'a str]>,
    pub(super) policy: &'static Policy,
    /// How many writes and syncs of hosted code a fault can wait for.
    pub(super) disk_events: u64,
    /// Whether a fault can wait for a broadcast of such code.
    pub(super) has_broadcasts: bool,
    pub(super) has_leader: bool,
    /// Whether an attack of the protocol's own is chosen, which only the strategy `program` carries out.
    pub(super) has_program: bool,
    /// Whether nodes do anything when they are stopped.
    pub(super) hands_over: bool,
    pub(super) has_disk: bool,
    pub(super) has_rate: bool,
    pub(super) changes_members: bool,
    /// Faults begin from this time on, for this long.
    pub(super) window: [Duration; 2],
    /// About the longest timeout of the protocol.
    pub(super) timeout: Duration,
}

/// Kinds that find more bugs than the others, and so are drawn more often.
const FREQUENT: [Kind; 9] = [
    Kind::Crash,
    Kind::Crash,
    Kind::Crash,
    Kind::Partition,
    Kind::Partition,
    Kind::Clog,
    Kind::Clog,
    Kind::Loss,
    Kind::Delay,
];

/// Kills and resets are drawn as often as partitions.
const EXIT_WEIGHT: usize = 5;

impl Stage<'_> {
    /// Whether safety is guaranteed under a kind of fault, as long as it takes no more nodes than are tolerated.
    pub(super) fn allows(&self, kind: Kind) -> bool {
        let (safety, premises) = (self.contract.safety, self.premises);
        let is_asynchronous = safety.synchrony.is_none();
        match kind {
            _ if self.only.is_some_and(|only| !only.contains(&kind.name())) => false,
            _ if self.policy.unsupported.contains(&kind) => false,
            _ if self.policy.on_request.contains(&kind) => self.only.is_some(),
            // A job draws its own, since it knows its requests.
            Kind::Incident => false,
            Kind::Operate => !self.commands.is_empty(),
            Kind::Corrupt => safety.byzantine > 0,
            Kind::Wipe | Kind::Rollback | Kind::DiskLie | Kind::DiskCorrupt => {
                safety.forgetful > 0 && self.has_disk && !premises.no_restarts
            }
            Kind::Add | Kind::Remove => self.changes_members,
            // A client that asks once stands for the input of its agent.
            Kind::Surge | Kind::ClientCrash => self.has_rate,
            Kind::Churn | Kind::Deploy | Kind::Restart => !premises.no_restarts,
            Kind::DiskFull | Kind::DiskFail => self.has_disk && !premises.no_restarts,
            Kind::DiskStall | Kind::DiskSlow => self.has_disk && is_asynchronous,
            Kind::ClockJump => safety.clock_drift.is_none() && premises.clock_offset.is_none(),
            Kind::ClockStep | Kind::ClockStrobe | Kind::ClockWave => {
                premises.clock_offset.is_none()
            }
            Kind::Duplicate => !premises.in_order,
            Kind::Reorder => !premises.in_order && is_asynchronous,
            Kind::Crash | Kind::ClockDrift | Kind::RequestTwice => true,
            Kind::Partition
            | Kind::OneWay
            | Kind::Heal
            | Kind::Loss
            | Kind::BurstLoss
            | Kind::Delay
            | Kind::SlowLink
            | Kind::Garble
            | Kind::Bandwidth
            | Kind::Clog
            | Kind::SwizzleClog
            | Kind::Pause
            | Kind::SlowNode => is_asynchronous,
        }
    }

    /// Draws the machine for a command of the operator. Those that nobody asks have another job.
    pub(super) fn operated(&self, dice: &mut Dice) -> NodeId {
        let asked = dice.some(&self.asked, 1).pop();
        asked.unwrap_or_else(|| NodeId(dice.below(self.nodes.into()) as u32))
    }

    /// The same for a kind as a test names it.
    pub(super) fn draws(&self, name: &str) -> bool {
        if self.policy.exits.contains(&name) {
            return self.only.map_or(name != STOP, |only| only.contains(&name));
        }
        form::kind(name).is_some_and(|info| self.allows(info.kind))
    }

    /// The schedule of the case with this number: a few kinds, and a few faults of them.
    pub(super) fn schedule(&self, number: u64, dice: &mut Dice) -> Vec<Json> {
        if let Some(faults) = self.of_recovery(number, dice) {
            return faults;
        }
        let all = Kind::ALL.iter().map(|info| info.kind).filter(|kind| *kind != Kind::Corrupt);
        let mut allowed: Vec<Kind> = all.chain(FREQUENT).chain(FREQUENT).collect();
        allowed.extend([Kind::Add, Kind::Remove, Kind::Remove, Kind::Wipe, Kind::Wipe]);
        allowed.retain(|kind| self.allows(*kind));
        let mut allowed = Vec::from_iter(allowed.into_iter().map(|kind| (kind, None)));
        for how in self.policy.exits.iter().filter(|how| self.draws(how)) {
            allowed.extend([(Kind::Crash, Some(*how)); EXIT_WEIGHT]);
        }
        let count = dice.pick(&[1, 2, 2, 3, 3, 4, 6]);
        let kinds = dice.some(&allowed, count);
        let mut faults = Vec::new();
        if self.allows(Kind::Corrupt) && !dice.one_in(3) {
            faults.push(self.attack(number, dice));
            // Under synchrony a node that crashes counts as one more Byzantine node.
            if self.contract.safety.synchrony.is_some() && !dice.one_in(4) {
                faults.extend(self.late_liar(&faults[0], dice));
                return faults;
            }
        }
        if kinds.is_empty() {
            return faults;
        }
        for _ in 0..dice.pick(&[0, 1, 2, 3, 4, 5, 6, 8, 12, 16]) {
            let (kind, how) = dice.pick(&kinds);
            // Factors multiply, and a write or a message that they slow down would outlast all faults.
            let is_factor = [Kind::DiskSlow, Kind::SlowLink, Kind::Surge].contains(&kind);
            if is_factor && faults.iter().any(|fault| fault["kind"] == kind.name()) {
                continue;
            }
            let mut fault = self.fault_of(kind, None, dice);
            fault["kind"] = json!(kind.name());
            if let Some(how) = how {
                fault.as_object_mut().expect("a fault is a table").remove("after_sends");
                fault["how"] = json!(how);
            }
            self.set_time(&mut fault, dice);
            let kill = self.kill_after_disk_error(&fault, dice);
            faults.push(fault);
            faults.extend(kill);
        }
        faults.extend(self.bad_network(4, dice));
        match dice.below(10) {
            0 if self.has_leader && self.allows(Kind::Partition) => {
                faults.truncate(dice.pick(&[0, 1, 3]));
                faults.extend(self.phases(dice));
            }
            1 if self.allows(Kind::DiskSlow) && self.allows(Kind::Restart) => {
                faults.truncate(dice.pick(&[0, 1, 3]));
                faults.retain(|fault| fault["kind"] != Kind::DiskSlow.name());
                faults.extend(self.power_failure(dice));
            }
            _ => {}
        }
        faults
    }

    /// A bad network throughout reorders and drops what single faults would leave alone. One in so many runs gets delays,
    /// and as many get losses.
    pub(super) fn bad_network(&self, one_in: u64, dice: &mut Dice) -> Vec<Json> {
        let [start, span] = self.window;
        let longest = part(self.timeout, dice.pick(&[2, 8, 30]));
        let delay = json!({ "add": format!("0ms..{}", time(longest).as_str().unwrap_or("1ms")) });
        let loss = json!({ "probability": dice.pick(&["5%", "20%", "40%"]) });

        let mut faults = Vec::new();
        for (kind, mut fault) in [(Kind::Delay, delay), (Kind::Loss, loss)] {
            if self.allows(kind) && dice.one_in(one_in) {
                (fault["kind"], fault["at"], fault["for"]) =
                    (json!(kind.name()), json!("0s"), time(start + span));
                faults.push(fault);
            }
        }
        faults
    }

    /// Synchrony binds correct nodes only, so a Byzantine one may lie and also be some rounds late.
    fn late_liar(&self, attack: &Json, dice: &mut Dice) -> Option<Json> {
        let bound = self.contract.safety.synchrony.filter(|_| attack["target"][0] == "n0")?;
        dice.one_in(2).then(|| {
            json!({
                "kind": Kind::Delay.name(), "from": "n0", "to": "random", "add": time(dice.within(bound * 3)),
                "at": attack["at"], "for": time(self.window[0] + self.window[1] + bound * 3),
            })
        })
    }

    /// Each leader is lost soon after its election, so that logs diverge. Then only a quorum is left, which cannot
    /// outvote a node that went wrong.
    fn phases(&self, dice: &mut Dice) -> Vec<Json> {
        let end = time(self.window[0] + self.window[1]);
        let mut faults = Vec::new();
        for nth in 1..=dice.pick(&[3, 5, 8]) {
            let crashes = self.allows(Kind::Restart) && dice.one_in(3);
            let (kind, key) =
                if crashes { (Kind::Crash, "restart_after") } else { (Kind::Partition, "for") };
            let reign = part(self.timeout, dice.pick(&[200, 50, 10, 2]));
            faults.push(json!({
                "kind": kind.name(), "target": "leader", "on": "leader", "nth": nth, "until": end,
                "after": time(dice.within(reign)), key: time(dice.around(self.timeout)),
            }));
        }
        faults.extend(self.last_quorum());
        faults
    }

    /// When the load ends, as many nodes crash for good as are tolerated. Progress then needs each of the others.
    pub(super) fn last_quorum(&self) -> Option<Json> {
        let spare = self.contract.liveness.faulty.min(self.nodes - 1);
        (spare > 0 && self.allows(Kind::Crash)).then(|| {
            let end = time(self.window[0] + self.window[1]);
            json!({ "kind": Kind::Crash.name(), "target": format!("{spare} random"), "at": end, "tolerated": true })
        })
    }

    /// All nodes crash while their disks lag, which loses whatever was acknowledged before its sync.
    fn power_failure(&self, dice: &mut Dice) -> [Json; 2] {
        let [start, span] = self.window;
        let (at, lag) = (start + dice.within(span), dice.around(part(self.timeout, 4)));
        let mut disks = json!({ "kind": Kind::DiskStall.name(), "target": "all", "at": time(at.saturating_sub(lag)), "for": time(lag * 2) });
        if dice.one_in(2) {
            (disks["kind"], disks["factor"]) =
                (json!(Kind::DiskSlow.name()), json!(dice.pick(&[10, 40])));
        }
        [
            disks,
            json!({ "kind": Kind::Crash.name(), "target": "all", "at": time(at), "keeps": "nothing", "restart_after": time(lag) }),
        ]
    }

    fn set_time(&self, fault: &mut Json, dice: &mut Dice) {
        let [start, span] = self.window;
        let is_of_disk =
            matches!(form::kind_of(fault), Some(Kind::Crash | Kind::DiskFull | Kind::DiskFail));
        let is_aimed = self.disk_events > 0 && is_of_disk && fault["how"] != RESET;
        if self.policy.aims_at_disk && !is_aimed || !dice.one_in(if is_aimed { 2 } else { 4 }) {
            fault["at"] = time(start + dice.within(span));
            return;
        }
        (fault["on"], fault["nth"]) =
            (dice.pick(&self.events), json!(dice.pick(&[1, 1, 2, 2, 3, 4, 6, 10])));
        if is_aimed && dice.one_in(2) {
            fault["nth"] = json!(1 + dice.below(32));
        }
        fault["until"] = time(start + span);
        if dice.one_in(2) {
            fault["after"] = time(dice.within(part(self.timeout, 50)));
        }
    }

    /// Byzantine nodes. The strategies take turns.
    pub(super) fn attack(&self, number: u64, dice: &mut Dice) -> Json {
        // Forged senders are outside every contract.
        let only_program = self.has_program && !dice.one_in(3);
        let is_drawn = |strategy: Strategy| {
            if only_program { strategy == Strategy::Program } else { strategy != Strategy::Spoof }
        };
        let strategies: Vec<_> =
            Strategy::ALL.iter().filter(|(strategy, ..)| is_drawn(*strategy)).collect();
        let (strategy, name, _) = *strategies[(number % strategies.len() as u64) as usize];
        let at = if dice.one_in(4) {
            time(self.window[0] + dice.within(self.window[1]))
        } else {
            json!("0s")
        };
        let target = match dice.below(3) {
            0 => json!(["n0", "third"]),
            1 => json!("random"),
            _ => json!(format!("{} random", self.contract.safety.byzantine.min(self.nodes))),
        };
        let mut fault = json!({ "kind": Kind::Corrupt.name(), "strategy": name, "target": target, "at": at, "tolerated": true });
        if !matches!(
            strategy,
            Strategy::Twins | Strategy::Split | Strategy::Amnesia | Strategy::Program
        ) {
            if dice.one_in(3) {
                fault["probability"] = json!("50%");
            }
            if dice.one_in(3) && !self.messages.is_empty() {
                fault["messages"] =
                    json!(dice.some(self.messages, self.messages.len().div_ceil(2)));
            }
        }
        if matches!(
            strategy,
            Strategy::Selective | Strategy::Equivocate | Strategy::Twins | Strategy::Split
        ) {
            fault["against"] = json!(dice.pick(&["random", "half", "majority"]));
        }
        let is_lie =
            matches!(strategy, Strategy::Equivocate | Strategy::Forge | Strategy::DoubleVote);
        if is_lie && number / strategies.len() as u64 % 3 == 2 {
            fault["messages"] = json!([sim_core::message::PROOFS]);
        }
        if strategy == Strategy::Flood {
            fault["copies"] = json!(3);
        }
        fault
    }

    /// The keys of a fault of this kind, but for its kind and its beginning. Where it has one target, that is `node`.
    pub(super) fn fault_of(&self, kind: Kind, node: Option<&str>, dice: &mut Dice) -> Json {
        let timeout = self.timeout;
        let usual = dice.pick(&[
            part(timeout, 100),
            part(timeout, 10),
            part(timeout, 2),
            timeout,
            timeout,
            timeout * 2,
            self.window[1],
        ]);
        let lasts = time(dice.around(usual));
        let short = time(dice.around(part(timeout, 4)));
        let one = if self.has_leader && dice.one_in(2) { "leader" } else { "random" };
        let one = self.controller.as_deref().filter(|_| dice.one_in(5)).unwrap_or(one);
        let one = node.unwrap_or(one);
        let some = dice.pick(&[one, one, one, "minority", "half", "majority", "all"]);
        let share = dice.pick(&["10%", "50%", "90%"]);
        let mut fault = match kind {
            Kind::Partition if dice.one_in(5) && self.nodes > 2 => {
                json!({ "shape": dice.pick(&["bridge", "ring", "chained"]) })
            }
            Kind::Partition => json!({ "target": dice.pick(&[one, one, "half"]) }),
            Kind::OneWay => {
                let ends = dice.some(&[one, "all"], 2);
                json!({ "from": ends[0], "to": ends[1] })
            }
            Kind::Loss => json!({ "probability": dice.pick(&[share, "100%"]) }),
            Kind::Garble => json!({ "probability": share }),
            Kind::Duplicate => {
                json!({ "probability": dice.pick(&[share, "100%"]), "copies": dice.pick(&[1, 2, 3]) })
            }
            Kind::BurstLoss => json!({ "share": "30%", "mean": short }),
            Kind::Delay => {
                json!({ "add": format!("0ms..{}", time(dice.around(timeout)).as_str().unwrap_or("1ms")) })
            }
            Kind::SlowLink => json!({ "factor": dice.pick(&[3, 30]) }),
            Kind::Reorder => json!({ "probability": share, "by": time(dice.around(timeout)) }),
            Kind::Bandwidth => json!({ "bytes_per_second": 4_000, "queue": 2_000 }),
            Kind::Clog | Kind::Heal => json!({}),
            Kind::Crash => return self.crash(one, some, lasts, dice),
            Kind::Wipe => json!({ "target": one, "tolerated": true }),
            Kind::Rollback | Kind::DiskCorrupt => {
                json!({ "target": one, "records": dice.pick(&[1, 3]), "tolerated": true })
            }
            Kind::DiskLie => json!({ "target": one, "tolerated": true }),
            Kind::Restart => json!({ "target": "all" }),
            Kind::SwizzleClog | Kind::Pause | Kind::DiskStall => json!({ "target": some }),
            Kind::DiskFull | Kind::DiskFail => json!({ "target": one }),
            Kind::DiskSlow => json!({ "target": some, "factor": dice.pick(&[5, 40]) }),
            Kind::SlowNode => json!({ "target": one, "work": time(part(timeout, 200)) }),
            Kind::Churn => {
                json!({ "target": some, "up": time(dice.around(timeout)), "down": short })
            }
            Kind::Deploy => json!({ "down": short, "pause": time(dice.within(part(timeout, 4))) }),
            Kind::ClockStep => {
                json!({ "target": some, "by": format!("{}{}", dice.pick(&["+", "-"]), lasts.as_str().unwrap_or("1s")) })
            }
            Kind::ClockJump => json!({ "target": some, "by": lasts }),
            Kind::ClockDrift => json!({ "target": one, "ppm": self.drift(dice) }),
            Kind::ClockStrobe | Kind::ClockWave => {
                json!({ "target": some, "by": lasts, "period": short })
            }
            Kind::Incident => unreachable!("no stage allows it"),
            Kind::Operate => {
                let target = self.operated(dice).to_string();
                json!({ "target": target, "command": dice.some(&self.commands, 1)[0] })
            }
            Kind::Surge => json!({ "factor": 3 }),
            Kind::RequestTwice => json!({ "probability": share }),
            Kind::ClientCrash => json!({ "clients": 1 }),
            Kind::Remove if dice.one_in(2) => json!({ "target": one }),
            Kind::Remove | Kind::Add => {
                json!({ "target": format!("n{}", dice.below(self.nodes.into())) })
            }
            Kind::Corrupt => json!({ "target": one, "tolerated": true }),
        };
        let keys = kind.info().knobs;
        if keys.contains(&"messages") && keys.contains(&"from") {
            self.set_links(&mut fault, one, dice);
        }
        if let Some(key) = ["for", "restart_after"].into_iter().find(|key| keys.contains(key)) {
            // Held messages do most harm once the leader has changed twice.
            fault[key] = if kind == Kind::Clog && dice.one_in(2) {
                time(dice.around(timeout * 3))
            } else {
                lasts
            };
        }
        fault
    }

    /// A short crash of any nodes, up to a power failure of all, or a permanent one of as many as are tolerated.
    pub(super) fn crash(&self, one: &str, some: &str, lasts: Json, dice: &mut Dice) -> Json {
        if self.premises.no_restarts || dice.one_in(8) && self.policy.allows_permanent_crashes {
            return json!({ "target": one, "tolerated": true });
        }
        let mut fault = json!({ "target": some, "restart_after": lasts });
        // Hosted files draw their own losses.
        if self.has_disk && self.policy.sees_inside {
            fault["keeps"] = json!(dice.pick(&["nothing", "prefix", "torn", "everything"]));
        }
        if dice.one_in(4) {
            fault["after_sends"] = json!(dice.pick(&[1, 2, 3]));
        } else if self.hands_over && dice.one_in(4) {
            // A test names these as kinds of their own.
            let how = dice.pick(&[KILL, STOP]);
            if !self.policy.exits.contains(&how) || self.draws(how) {
                fault["how"] = json!(how);
            }
        }
        fault
    }

    /// Limits a link fault to some links, or to some kinds of message, such as replies.
    fn set_links(&self, fault: &mut Json, one: &str, dice: &mut Dice) {
        for end in ["from", "to"] {
            if dice.one_in(2) {
                fault[end] = json!(dice.pick(&[one, "random", "half"]));
            }
        }
        if dice.one_in(2) && !self.messages.is_empty() {
            let count = dice.pick(&[1, 1, 2, 3]);
            fault["messages"] = json!(dice.some(self.messages, count));
        }
    }

    /// A drift in parts per million, within half of what safety assumes: two clocks may drift apart.
    pub(super) fn drift(&self, dice: &mut Dice) -> i64 {
        let (sign, bound) = (dice.pick(&[-1, 1]), self.contract.safety.clock_drift);
        sign * bound
            .map_or(dice.pick(&[50_000, 300_000]), |bound| (bound.as_f64() * 450_000.0) as i64)
            .max(1)
    }
}
