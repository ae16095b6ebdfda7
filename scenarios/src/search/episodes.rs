//! The storms of machines: one episode of faults after another, for as long as the load lasts.
//!
//! A run of real programs is too slow to be repeated with one more fault, as a [series](super::aim) does. So an episode
//! aims within its run. It waits for an event, and names its nodes from the one that had it: after a broadcast that is
//! usually the leader, and after a rare write a node in the middle of a snapshot, a vote or a recovery.

use serde_json::{Value as Json, json};
use sim_core::fault::FaultKind as Kind;
use sim_core::id::NodeId;
use sim_core::protocol_event::ProtocolEventKind as Event;
use sim_core::target::Target;
use sim_core::time::Duration;

use super::dice::{Dice, part, time};
use super::faults::Stage;
use super::stretches::{Need, Stretch};
use crate::load::form;
use crate::search::policy::{KILL, RESET};

const CRASH: &str = Kind::Crash.name();
const PARTITION: &str = Kind::Partition.name();
const ONE_WAY: &str = Kind::OneWay.name();
const PAUSE: &str = Kind::Pause.name();
const LOSS: &str = Kind::Loss.name();
const DELAY: &str = Kind::Delay.name();
const CLOCK_STEP: &str = Kind::ClockStep.name();
const DISK_STALL: &str = Kind::DiskStall.name();
const DISK_SLOW: &str = Kind::DiskSlow.name();
const DISK_FULL: &str = Kind::DiskFull.name();
const DISK_FAIL: &str = Kind::DiskFail.name();
const OPERATE: &str = Kind::Operate.name();

/// The kinds that every search covers, each with its weight in a storm.
pub(crate) const MAIN_KINDS: [(&str, usize); 12] = [
    (CRASH, 3),
    (KILL, 2),
    (RESET, 1),
    (PARTITION, 4),
    (ONE_WAY, 4),
    (LOSS, 1),
    (PAUSE, 2),
    (CLOCK_STEP, 2),
    (DISK_STALL, 3),
    (DISK_FULL, 2),
    (DISK_FAIL, 1),
    (OPERATE, 6),
];

pub(super) const OF_DISKS: [&str; 3] = [DISK_STALL, DISK_FULL, DISK_FAIL];

/// So many first storms share the main kinds among them.
pub(super) const TOURS: usize = 2;

/// Nobody knows at which of its steps a node is most vulnerable, so it is hit at several.
const BLOWS_OF_A_TASK: usize = 3;

/// A storm with stalls begins with so many bursts. They come as often as the places of the stalls change.
const FIRST_BURSTS: u64 = 12;
const BURSTS_IN_A_TIMEOUT: u64 = 5;

/// The faults of a storm, and the stretch of load for each of its episodes.
pub(super) struct Storm {
    pub(super) faults: Vec<Json>,
    pub(super) episodes: Vec<Stretch>,
}

impl Storm {
    /// Puts bursts without a fault before its episodes. Stalled threads race only where requests meet at a host that serves.
    pub(super) fn begin_with_bursts(&mut self, timeout: Duration) {
        let interval = part(timeout, BURSTS_IN_A_TIMEOUT);
        let delay = interval * FIRST_BURSTS;
        for fault in &mut self.faults {
            for key in ["at", "since", "until"] {
                if let Some(time) = fault[key].as_str().and_then(|it| it.parse::<Duration>().ok()) {
                    fault[key] = json!(time + delay);
                }
            }
        }
        for episode in &mut self.episodes {
            (episode.start, episode.end) = (episode.start + delay, episode.end + delay);
        }
        let burst = |place| Stretch {
            start: interval * place,
            end: interval * (place + 1),
            need: Need::Burst,
        };
        self.episodes.splice(..0, (0..FIRST_BURSTS).map(burst));
    }
}

/// What sets an episode off.
#[derive(Clone, Copy)]
enum Cue {
    /// Its time. Its first node is then this one.
    Time(u32),
    /// The event with this number, counted from that time.
    Event(Event, u64),
}

/// Writes the faults of one episode. Its nodes have roles from 0, which is the node of its cue.
struct Episode<'a> {
    stage: &'a Stage<'a>,
    dice: &'a mut Dice,
    faults: Vec<Json>,
    start: Duration,
    cue: Cue,
    /// The time from its cue to its first fault.
    lag: Duration,
    /// When its last fault ends, from its cue.
    length: Duration,
    need: Need,
}

impl Stage<'_> {
    /// The main kinds that apply. A single node has no link to another.
    pub(super) fn main_kinds(&self) -> Vec<(&'static str, usize)> {
        let applies = |name: &str| {
            self.draws(name)
                && self.policy.names().any(|known| known == name)
                && (name != ONE_WAY || self.nodes > 1)
        };
        Vec::from_iter(MAIN_KINDS.into_iter().filter(|(name, _)| applies(name)))
    }

    /// One of the first storms. No episode of it waits for an event, which might not come.
    pub(super) fn tour(&self, number: usize, dice: &mut Dice) -> Storm {
        let kinds = self.main_kinds().into_iter().skip(number).step_by(TOURS);
        let kinds = Vec::from_iter(kinds.map(|(name, _)| Some(name)));
        let kinds = if kinds.is_empty() { vec![None] } else { dice.some(&kinds, kinds.len()) };
        self.in_turn(&kinds, None, dice)
    }

    /// A storm with so many episodes. As in swarm testing, it has only a few kinds, and each of them often.
    pub(super) fn episodes(&self, count: usize, dice: &mut Dice) -> Storm {
        let mut weighted = Vec::new();
        for (name, weight) in self.main_kinds() {
            weighted.extend(std::iter::repeat_n(name, weight));
        }
        let others = Vec::from_iter(self.policy.names().filter(|name| self.is_minor(name)));
        weighted.extend(dice.some(&others, 2));

        let few = dice.pick(&[2, 3, 4, 8]);
        let chosen = dice.some(&weighted, few);
        let kinds = Vec::from_iter((0..count).map(|_| dice.some(&chosen, 1).pop()));
        let has_slow_links = self.nodes > 1 && self.allows(Kind::Delay) && dice.one_in(3);
        let hop = dice.around(part(self.timeout, if has_slow_links { 30 } else { 1_000 }));
        let mut storm = self.in_turn(&kinds, Some(hop), dice);

        let (start, end) =
            (self.window[0], storm.episodes.last().map_or(self.window[0], |it| it.end));
        if self.disk_events > 0 && dice.one_in(2) {
            storm.faults.extend(self.aimed_series([start, end], dice));
        }
        if self.allows(Kind::Operate) && dice.one_in(2) {
            storm.faults.extend(self.routine([start, end], dice));
        }
        if self.allows(Kind::ClockStep) && dice.one_in(4) {
            let mut skew = Episode::new(self, start, dice);
            skew.step_clock(0, end.saturating_sub(start));
            storm.faults.extend(skew.faults);
        }
        // Slow disks widen each moment between two syncs.
        if self.allows(Kind::DiskSlow) && dice.one_in(4) {
            let (factor, lasts) = (dice.pick(&[5, 20]), time(end.saturating_sub(start)));
            let slow = json!({ "kind": DISK_SLOW, "target": "all", "factor": factor, "at": start, "for": lasts });
            storm.faults.push(slow);
        }
        // Slow links widen each moment between two messages.
        if has_slow_links {
            let nodes = Vec::from_iter((0..self.nodes).map(|node| NodeId(node).to_string()));
            let (add, lasts) = (time(hop), time(end.saturating_sub(start)));
            let slow = json!({ "kind": DELAY, "from": nodes, "to": nodes, "add": add, "at": start, "for": lasts });
            storm.faults.push(slow);
        }
        storm
    }

    /// Whether an episode can have this kind, which is no main one. Factors would multiply.
    fn is_minor(&self, name: &str) -> bool {
        let is_excluded =
            [Kind::Heal, Kind::Restart, Kind::DiskSlow, Kind::SlowLink].map(Kind::name);
        self.draws(name) && !is_excluded.contains(&name) && MAIN_KINDS.iter().all(|it| it.0 != name)
    }

    /// An episode for each of these kinds, as far as the window has room. `None` is one without a fault.
    /// They wait for events if `hop` is given, which is about the time of a message.
    fn in_turn(
        &self,
        kinds: &[Option<&'static str>],
        hop: Option<Duration>,
        dice: &mut Dice,
    ) -> Storm {
        let is_aimed = hop.is_some();
        let mut storm = Storm { faults: Vec::new(), episodes: Vec::new() };
        // The cluster first gets something to lose.
        let mut start = self.window[0];
        // In some storms the first node is always spared, so that one leader lives through all of it.
        let others_in_four =
            if is_aimed || self.asked.is_empty() { dice.pick(&[1, 1, 1, 4]) } else { 0 };
        let mut lead = part(self.timeout, 4).min(part(self.window[1], 4));
        for (place, kind) in kinds.iter().enumerate() {
            // A tour goes on past a short load, since it has to cover its kinds.
            if is_aimed && start > self.window[0] + self.window[1] {
                break;
            }
            let mut episode = Episode::new(self, start + lead, dice);
            // A machine that nobody asks may have ended, so a tour hits the others.
            if !self.asked.is_empty() && (!is_aimed || episode.dice.one_in(2)) {
                episode.cue = Cue::Time(episode.dice.pick(&self.asked).0);
            }
            if let Some(hop) = hop {
                episode.wait_for_broadcast(hop);
            }
            // The next election rescues a node that was left behind, so only the last episode can show that.
            let is_last = is_aimed && place + 1 == kinds.len();
            if is_last && episode.can_fall_behind() && episode.dice.one_in(2) {
                let how = episode.dice.pick(&[KILL, PARTITION]);
                episode.fall_behind(how);
            } else if let Some(kind) = kind {
                episode.draw(kind, is_aimed, others_in_four);
            }
            let Episode { faults, length, need, .. } = episode;

            // Without a rest, the next episode meets the recovery from this one.
            let rest = dice.pick(&[part(self.timeout, 8), part(self.timeout, 2), self.timeout]);
            let end = start + lead + length + rest;
            storm.faults.extend(faults);
            storm.episodes.push(Stretch { start, end, need });
            (start, lead) = (end, Duration::ZERO);
        }
        storm
    }

    /// Short crashes and kills throughout, each of a node at a step on its files.
    fn aimed_series(&self, [mut start, end]: [Duration; 2], dice: &mut Dice) -> Vec<Json> {
        let (mut faults, interval) =
            (Vec::new(), dice.pick(&[part(self.timeout, 2), self.timeout]));
        loop {
            start = start + dice.around(interval);
            if start >= end {
                return faults;
            }
            let mut episode = Episode::new(self, start, dice);
            episode.wait_for_disk();
            episode.blow(None, 0, Duration::ZERO);
            faults.extend(episode.faults);
        }
    }

    /// Commands of the operator throughout, which meet whatever the episodes do.
    fn routine(&self, [mut start, end]: [Duration; 2], dice: &mut Dice) -> Vec<Json> {
        let (mut faults, count) = (Vec::new(), dice.pick(&[1, self.commands.len()]));
        let commands = dice.some(&self.commands, count);
        let interval = dice.pick(&[part(self.timeout, 4), self.timeout]);
        loop {
            start = start + dice.around(interval);
            if start >= end {
                return faults;
            }
            let (target, command) =
                (self.operated(dice).to_string(), dice.some(&commands, 1).pop());
            faults.push(
                json!({ "kind": OPERATE, "target": target, "command": command, "at": time(start) }),
            );
        }
    }

    /// Faults during the start-up, at one of so many disk events of it.
    pub(super) fn first_boot(&self, start_up: Duration, events: u64, dice: &mut Dice) -> Vec<Json> {
        let mut faults = Vec::new();
        let mut kinds = vec![CRASH, CRASH, CRASH, KILL, DISK_FULL, DISK_FAIL];
        kinds.retain(|name| self.draws(name) && events > 0);

        // The next boot of that node is a first one too.
        let mut nth = 0;
        for _ in 0..dice.pick(&[1, 2, 3]) {
            let Some(kind) = dice.some(&kinds, 1).pop() else { break };
            let reach = events.min(dice.pick(&[4, 16, u64::MAX]));
            nth += 1 + dice.below(reach);
            let mut episode = Episode::new(self, Duration::ZERO, dice);
            episode.cue = Cue::Event(Event::EarlyWrite, nth);
            match kind {
                CRASH | KILL => episode.blow(Some(kind), 0, Duration::ZERO),
                _ => episode.disk_error(kind, false),
            }
            faults.extend(episode.faults);
        }
        faults.iter_mut().for_each(|fault| fault["until"] = json!(start_up));

        if faults.is_empty() || dice.one_in(4) {
            let kind = dice.some(&self.main_kinds(), 1).pop();
            let mut episode = Episode::new(self, dice.within(part(start_up, 2)), dice);
            kind.into_iter().for_each(|(kind, _)| episode.draw(kind, false, 0));
            faults.extend(episode.faults);
        }
        faults
    }
}

impl<'a> Episode<'a> {
    fn new(stage: &'a Stage<'a>, start: Duration, dice: &'a mut Dice) -> Self {
        let cue = Cue::Time(dice.below(stage.nodes.into()) as u32);
        Self {
            stage,
            dice,
            faults: Vec::new(),
            start,
            cue,
            lag: Duration::ZERO,
            length: Duration::ZERO,
            need: Need::Any,
        }
    }

    /// Draws an episode that has a fault of this kind. So many in four are about another node than that of their cue.
    fn draw(&mut self, kind: &'static str, is_aimed: bool, others_in_four: u64) {
        let has_files = is_aimed && self.stage.disk_events > 0;
        let is_spared = others_in_four == 4;
        let role = if self.dice.below(4) < others_in_four { self.other_role() } else { 0 };
        match kind {
            CRASH | KILL | PARTITION | PAUSE
                if is_aimed
                    && self.can_fall_behind()
                    && self.dice.below(4) < 1 + u64::from(is_spared) * 2 =>
            {
                self.fall_behind(kind);
            }
            PARTITION | PAUSE
                if is_aimed
                    && self.can_fall_behind()
                    && self.stage.draws(KILL)
                    && self.dice.one_in(4) =>
            {
                self.miss_a_restart(kind);
            }
            OPERATE => self.operate(is_aimed),
            DISK_STALL => self.hand_over(None, true),
            PARTITION if self.dice.one_in(6) => self.hand_over(None, false),
            PARTITION | PAUSE => self.isolate(kind, role, false),
            CLOCK_STEP => {
                let how = self.dice.pick(&[PARTITION, PARTITION, PARTITION, PAUSE]);
                self.isolate(how, role, true);
            }
            ONE_WAY if self.dice.one_in(3) => self.isolate(kind, role, false),
            ONE_WAY => self.cut_link(role),
            CRASH | KILL if self.dice.one_in(4) => self.isolate(kind, role, false),
            CRASH | KILL | DISK_FULL | DISK_FAIL => {
                if has_files && !self.dice.one_in(3) {
                    self.wait_for_disk();
                }
                match kind {
                    DISK_FULL | DISK_FAIL => {
                        let has_all = !is_aimed || self.dice.one_in(2);
                        self.disk_error(kind, has_all);
                    }
                    _ if self.dice.one_in(2) => self.hand_over(Some(kind), false),
                    _ => self.blow(Some(kind), 0, Duration::ZERO),
                }
            }
            _ => self.other(kind, role),
        }
    }

    /// Its faults may come a few hops later, when the answers or the next messages are on their way.
    fn wait_for_broadcast(&mut self, hop: Duration) {
        if self.stage.has_broadcasts && !self.dice.one_in(8) {
            self.cue = Cue::Event(Event::Broadcast, 1);
            self.lag = if self.dice.one_in(2) { self.dice.within(hop * 4) } else { Duration::ZERO };
        }
    }

    fn wait_for_disk(&mut self) {
        self.lag = Duration::ZERO;
        let rare = Event::RareWrite;
        let event = self.dice.pick(&[rare, rare, rare, rare, Event::Prepared, Event::Marked]);
        let reach = self.dice.pick(&[3, 10]);
        self.cue = Cue::Event(event, 1 + self.dice.below(reach));
    }

    fn node(&self, role: u32) -> String {
        match self.cue {
            Cue::Time(first) => NodeId((first + role) % self.stage.nodes).to_string(),
            Cue::Event(..) => Target::Source(role % self.stage.nodes).to_string(),
        }
    }

    /// Any but the first, if there are several.
    fn other_role(&mut self) -> u32 {
        1 + self.dice.below(u64::from(self.stage.nodes.max(2) - 1)) as u32
    }

    /// About one of these shares of the timeout, in per cent.
    fn span(&mut self, shares: &[u64]) -> Duration {
        let usual = part(self.stage.timeout, 100) * self.dice.pick(shares);
        self.dice.around(usual)
    }

    /// Adds a fault with these keys, unless the test excludes its kind. It begins so long after the cue.
    fn add(&mut self, name: &str, [after, lasts]: [Duration; 2], keys: Json) {
        if self.stage.draws(name) {
            self.force(name, [after, lasts], keys);
        }
    }

    fn force(&mut self, name: &str, [after, lasts]: [Duration; 2], mut fault: Json) {
        let is_exit = self.stage.policy.exits.contains(&name);
        fault["kind"] = json!(if is_exit { CRASH } else { name });
        if is_exit {
            fault["how"] = json!(name);
        }
        let knobs = form::kind_of(&fault).expect("it has a kind").info().knobs;
        for key in ["for", "restart_after"].into_iter().filter(|key| knobs.contains(key)) {
            fault[key] = time(lasts);
        }

        let after = self.lag + after;
        let after = if after.is_zero() { after } else { rounded(after) };
        match self.cue {
            Cue::Time(_) => fault["at"] = json!(rounded(self.start) + after),
            Cue::Event(event, nth) => {
                (fault["on"], fault["nth"], fault["after"]) =
                    (json!(event), json!(nth), json!(after));
                if event != Event::EarlyWrite {
                    fault["since"] = time(self.start);
                    fault["until"] = time(self.start + self.stage.timeout);
                }
            }
        }
        self.faults.push(fault);
        self.length = self.length.max(after + lasts);
    }

    /// A short crash or kill of one node, or now and then of all.
    fn blow(&mut self, kind: Option<&str>, role: u32, after: Duration) {
        let mut kinds = vec![CRASH, CRASH, KILL];
        kinds.retain(|name| self.stage.draws(name));
        let Some(kind) = kind.or(self.dice.some(&kinds, 1).pop()) else { return };

        let target = if self.dice.one_in(8) { "all".to_owned() } else { self.node(role) };
        // What it does right after its event may matter too, such as its answer, or the rest of a snapshot.
        let delay = match self.dice.below(6) {
            0 => part(self.span(&[1]), 2),
            1 if after.is_zero() => self.span(&[10]),
            _ => Duration::ZERO,
        };
        let down = self.span(&[1, 5, 20]);
        self.add(kind, [after + delay, down], json!({ "target": target }));
    }

    /// One node is out of touch for longer than the others wait for it. Its clock or its disk may go wrong meanwhile.
    fn isolate(&mut self, kind: &str, role: u32, has_step: bool) {
        let (node, whole) = (self.node(role), [Duration::ZERO, self.span(&[120, 120, 160])]);
        let keys = match kind {
            ONE_WAY => {
                let others = Vec::from_iter((1..self.stage.nodes).map(|it| self.node(role + it)));
                let ends = self.dice.some(&[json!(node), json!(others)], 2);
                json!({ "from": ends[0], "to": ends[1] })
            }
            PARTITION if self.stage.nodes > 3 && self.dice.one_in(3) => {
                json!({ "target": node, "shape": self.dice.pick(&["bridge", "ring"]) })
            }
            PARTITION => {
                let company = self.dice.below(u64::from(self.stage.nodes / 2).max(1)) as u32;
                json!({ "groups": [Vec::from_iter((0..=company).map(|it| self.node(role + it)))] })
            }
            _ => json!({ "target": node }),
        };
        self.add(kind, whole, keys);

        self.need = Need::Reads;

        if has_step || self.dice.one_in(4) {
            self.step_clock(role, whole[1] + part(self.stage.timeout, 4));
        }
        if self.dice.one_in(8) {
            let (other, lasts) = (self.other_role(), self.dice.within(whole[1]));
            self.add(
                DISK_STALL,
                [Duration::ZERO, lasts],
                json!({ "target": self.node(role + other) }),
            );
        }
    }

    /// A step back does more harm than one forward, since it prolongs a lease.
    fn step_clock(&mut self, role: u32, lasts: Duration) {
        let (sign, by) = (self.dice.pick(&["+", "-", "-"]), rounded(self.span(&[30, 400, 6_000])));
        let keys = json!({ "target": self.node(role), "by": format!("{sign}{by}") });
        self.add(CLOCK_STEP, [Duration::ZERO, lasts], keys);
    }

    fn can_fall_behind(&self) -> bool {
        self.stage.nodes > 1 && self.stage.disk_events > 0
    }

    /// A node misses some writes, and is hit while it catches up.
    fn fall_behind(&mut self, kind: &str) {
        let role = self.other_role();
        let (keys, lasts) = (self.absence(kind, role), self.span(&[80]));
        self.add(kind, [Duration::ZERO, lasts], keys);
        self.need = Need::Writes(lasts);

        // The load has ended by then, so the disk events are its own. Those of its boot come first.
        let steps = [
            (Event::RareWrite, 4),
            (Event::Prepared, 8),
            (Event::Prepared, 8),
            (Event::Marked, 20),
        ];
        self.hit_work(self.start + lasts, &steps);
        self.length = self.length + part(self.stage.timeout, 4);
    }

    /// Several blows from a time on. They wait for one of these kinds of event, each for up to so many after the one before.
    fn hit_work(&mut self, begins: Duration, steps: &[(Event, u64)]) {
        let mut next = Episode::new(self.stage, begins, self.dice);
        let ((event, reach), mut nth) = (next.dice.pick(steps), 0);
        for _ in 0..BLOWS_OF_A_TASK {
            nth += 1 + next.dice.below(reach);
            next.cue = Cue::Event(event, nth);
            next.blow(None, 0, Duration::ZERO);
        }
        self.faults.append(&mut next.faults);
    }

    /// A node misses some writes, and the others restart before it returns. It keeps all that it has in memory, and they
    /// have to help it from their disks.
    fn miss_a_restart(&mut self, kind: &str) {
        let role = self.other_role();
        let (writes, down) = (rounded(self.span(&[50])), rounded(self.span(&[5])));
        let others = Vec::from_iter((1..self.stage.nodes).map(|it| self.node(role + it)));
        let keys = self.absence(kind, role);
        self.add(kind, [Duration::ZERO, writes + down], keys);
        self.add(KILL, [writes, down], json!({ "target": others }));

        // They need an election first.
        self.length = self.length + self.stage.timeout;
        self.need = Need::WritesThenReads(writes);
    }

    /// The keys of a fault that takes one node away from the others.
    fn absence(&self, kind: &str, role: u32) -> Json {
        let node = self.node(role);
        if kind == PARTITION { json!({ "groups": [[node]] }) } else { json!({ "target": node }) }
    }

    /// The operator runs a command after some writes, and a fault may hit its work. Without an aim, each command runs once.
    fn operate(&mut self, is_aimed: bool) {
        (self.cue, self.lag) = (Cue::Time(self.stage.operated(self.dice).0), Duration::ZERO);
        let count = if is_aimed { 1 } else { self.stage.commands.len() };
        let mut after = rounded(self.span(&[25]));
        self.need = Need::Writes(after);

        let begins = self.start + after;
        for command in self.dice.some(&self.stage.commands, count) {
            let keys = json!({ "target": self.node(0), "command": command });
            self.add(OPERATE, [after, part(self.stage.timeout, 2)], keys);
            after = after + part(self.stage.timeout, 2);
        }

        // The load has ended by then, so the disk events are those of the command.
        if is_aimed && self.stage.disk_events > 0 && !self.dice.one_in(4) {
            let steps = [
                (Event::RareWrite, 4),
                (Event::Prepared, 8),
                (Event::Prepared, 30),
                (Event::Marked, 30),
            ];
            self.hit_work(begins, &steps);
        }
    }

    /// Two nodes lose each other, while the rest hears both.
    fn cut_link(&mut self, role: u32) {
        let other = role + self.other_role();
        let ends = [self.node(role), self.node(other)];
        let (ends, lasts) = (self.dice.some(&ends, 2), self.span(&[80, 80, 160]));
        self.need = Need::Reads;
        self.add(ONE_WAY, [Duration::ZERO, lasts], json!({ "from": ends[0], "to": ends[1] }));
        if self.dice.one_in(2) {
            self.add(ONE_WAY, [Duration::ZERO, lasts], json!({ "from": ends[1], "to": ends[0] }));
        }
    }

    /// One smallest majority follows another, and their only common node is hit between them. All that the first has
    /// decided then depends on what that node remembers.
    fn hand_over(&mut self, blow: Option<&str>, has_stall: bool) {
        let others = Vec::from_iter((1..self.stage.nodes).map(|role| self.node(role)));
        let (others, minority) = (self.dice.some(&others, others.len()), others.len() / 2);
        let (first, second) = (rounded(self.span(&[2, 20, 20, 60])), self.span(&[100]));
        let cut_off = match minority {
            0 => [vec![self.node(0)], vec![self.node(1)]],
            _ => [others[..minority].to_vec(), others[others.len() - minority..].to_vec()],
        };
        self.add(PARTITION, [Duration::ZERO, first], json!({ "groups": [cut_off[0]] }));
        if has_stall {
            let lasts = first + part(self.stage.timeout, 100);
            self.add(DISK_STALL, [Duration::ZERO, lasts], json!({ "target": self.node(0) }));
        }
        self.blow(blow.or((has_stall && self.stage.draws(CRASH)).then_some(CRASH)), 0, first);
        self.add(PARTITION, [first, second], json!({ "groups": [cut_off[1]] }));
    }

    /// Careful code may refuse all writes after such an error, so an operator restarts it. Only then does its damage show.
    fn disk_error(&mut self, kind: &str, has_all: bool) {
        let target = json!({ "target": if has_all { "all".to_owned() } else { self.node(0) } });
        let lasts = rounded(self.span(&[20, 40]));
        self.add(kind, [Duration::ZERO, lasts], target.clone());

        let restart = [lasts + self.span(&[2, 20]), self.span(&[5])];
        self.need = Need::Writes(restart[0]);
        let hardest = if self.stage.draws(CRASH) { CRASH } else { KILL };
        let mut how = if hardest == CRASH && self.dice.one_in(2) { CRASH } else { KILL };
        // What a recovery has left in the files shows at the next one.
        let has_second = self.dice.one_in(2);
        // The page cache outlives a kill, and hides what a failed sync has dropped. So the last restart cuts the power.
        let last = if kind == DISK_FAIL { hardest } else { how };
        if !has_second {
            how = last;
        }
        self.force(how, restart, target.clone());

        if has_second {
            let again = restart[0] + restart[1] + self.span(&[20, 80]);
            self.need = Need::Writes(again);
            self.force(last, [again, restart[1]], target);
        }
    }

    fn other(&mut self, name: &str, role: u32) {
        let (node, lasts) = (self.node(role), self.span(&[30, 100]));
        let keys = match form::kind(name).filter(|_| !self.stage.policy.exits.contains(&name)) {
            Some(info) => self.stage.fault_of(info.kind, Some(&node), self.dice),
            None => json!({ "target": node }),
        };
        self.add(name, [Duration::ZERO, lasts], keys);
    }
}

/// As [`time`] writes it.
fn rounded(span: Duration) -> Duration {
    serde_json::from_value(time(span)).expect("it is a time")
}
