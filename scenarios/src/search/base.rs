//! A point of the scenario, and the scenarios that are drawn around it.

use std::sync::OnceLock;
use std::sync::atomic::Ordering::Relaxed;

use serde_json::{Value as Json, json};
use sim_core::audit::AUDITS;
use sim_core::fault::FaultKind;
use sim_core::fault::FaultSpec;
use sim_core::machine::JobFault;
use sim_core::machine::Programs;
use sim_core::protocol_event::ProtocolEventKind;
use sim_core::simulation::Simulation;
use sim_core::time::{Duration, Time};

use super::aim::Schedule;
use super::dice::{Dice, part};
use super::faults::Stage;
use super::machines::{BLACKOUTS, Learned};
use super::settings::Settings;
use crate::base::key;
use crate::load::draw::Draw;
use crate::load::placement::{self, PLACEMENT};
use crate::load::point::{self, Point};
use crate::search::policy::{KILL, Policy};

/// The key of a protocol's schema that lists settings which only work together, or are not drawn alone.
const FEATURES: &str = "x-features";

/// The way of a case that is the scenario itself.
pub(super) const AS_WRITTEN: &str = "as the scenario is";

/// The way of a case with a short load of its own.
pub(super) const SHORT: &str = "drawn settings and faults";

/// The numbers of aimed faults at which a series ends.
const SERIES_LENGTHS: [u32; 4] = [4, 8, 12, 20];

/// How the faults of a case are drawn.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Style {
    /// A few single faults, of a few kinds.
    Swarm,
    /// As a [storm](super::storm).
    Storm,
    /// Only liars, under a long load.
    Liars,
    /// As a case of a [series](super::aim).
    Series,
    /// As a [storm of machines](super::episodes).
    Episodes,
    /// As one of the first of those, which share all main kinds of fault.
    Tour(usize),
    /// During the start-up of machines.
    FirstBoot,
}

#[derive(Clone)]
pub(super) struct Series {
    pub(super) document: Json,
    pub(super) schedule: Schedule,
    pub(super) window: [Duration; 2],
    /// How many cases may follow.
    pub(super) left: u32,
}

/// The scenario of a case before it is built.
pub(super) struct Drawn {
    pub(super) document: Json,
    pub(super) way: &'static str,
    /// The paths of its drawn settings.
    pub(super) paths: Vec<String>,
    /// When its faults may begin, and for how long, if it opens a series.
    pub(super) window: Option<[Duration; 2]>,
}

impl Drawn {
    const fn without_settings(document: Json, way: &'static str) -> Self {
        Self { document, way, paths: Vec::new(), window: None }
    }
}

/// A point of the scenario, and what can be drawn around it.
pub(super) struct Base<'a> {
    pub(super) point: &'a Point,
    /// The properties that the scenario expects to hold.
    pub(super) expected: Vec<String>,
    /// Those of them that the protocol does not guarantee with the scenario's settings.
    pub(super) unguaranteed: Vec<String>,
    pub(super) document: Json,
    pub(super) draw: Draw,
    pub(super) features: Vec<Json>,
    /// The settings that promise more. A short search never needs them.
    pub(super) stronger: OnceLock<Vec<Settings>>,
    /// The paths that the scenario sets, and that stay as they are.
    pub(super) is_set: Box<dyn Fn(&str) -> bool + Sync + 'a>,
    pub(super) changes_members: bool,
    /// The only kinds of fault that are drawn.
    pub(super) only: Option<&'a [&'a str]>,
    /// Whether every case has the faults and the load of the scenario.
    pub(super) is_whole: bool,
    /// The turn of the first case of a test.
    pub(super) first_turn: u64,
    pub(super) learned: Learned,
    /// Times are drawn from 0, and then postponed by this.
    pub(super) start_up: Duration,
    pub(super) timeout: Duration,
    pub(super) patience: Duration,
}

/// Protocol events that faults wait for. One that a protocol never announces costs a fault that does not happen.
fn events(has_leader: bool) -> Vec<Json> {
    use ProtocolEventKind as Kind;
    let of_leaders = [
        Kind::Candidate,
        Kind::VoteGranted,
        Kind::Leader,
        Kind::Leader,
        Kind::Follower,
        Kind::ViewChanged,
        Kind::Prepared,
        Kind::Committed,
    ];
    let others = [
        Kind::Round,
        Kind::Agreed,
        Kind::Updated,
        Kind::Merged,
        Kind::Learned,
        Kind::Suspected,
        Kind::Decided,
        Kind::Decided,
    ];
    let kinds = if has_leader { of_leaders } else { others };
    kinds.into_iter().chain([Kind::Recovered, Kind::Marked]).map(|kind| json!(kind)).collect()
}

/// Invariants and audits are always guaranteed, and the properties of the problem if the settings are strong enough.
pub(super) fn guarantees(point: &Point, property: &str) -> bool {
    !point.entry.properties.contains(&property)
        || point.simulation.contract().promise.includes(property)
}

pub(super) fn set(document: &mut Json, path: &str, value: Json) {
    *key::slot(document, path) = value;
}

impl<'a> Base<'a> {
    pub(super) fn new(point: &'a Point, expected: Vec<String>) -> Self {
        let setup = point.simulation.setup();
        let written = point.document();
        let mut document = point.resolved();
        // Partitions are drawn, so the clients stand where they would if the scenario had one.
        if !point.derived.is_stored
            && written.at(PLACEMENT).is_none()
            && let Some((rule, _)) = placement::default(&written, point.entry)
        {
            set(&mut document, PLACEMENT, json!(rule));
        }
        let is_set = move |path: &str| {
            written.at(path).is_some() && point.derived.assumed.iter().all(|it| it.path != path)
        };
        let mut check = setup.check.clone();
        check.extend(
            AUDITS.map(str::to_owned).into_iter().filter(|audit| !setup.check.contains(audit)),
        );
        if Policy::of(point.entry).sees_inside {
            document[key::CHECK.path] = json!(check);
        }
        let mut with_member = document.clone();
        with_member[key::FAULT.path] = json!([{ "kind": "remove", "target": "n0", "at": "0s" }]);
        let [schema, _] = (point.entry.keys)(&mut schemars::SchemaGenerator::default());
        let patience = setup.liveness_timeout.unwrap_or_else(|| part(setup.horizon, 2));
        let mut unguaranteed = expected.clone();
        unguaranteed.retain(|property| !guarantees(point, property));
        Self {
            point,
            expected,
            unguaranteed,
            draw: Draw::around(point.entry, &document, &is_set),
            features: schema.get(FEATURES).and_then(Json::as_array).cloned().unwrap_or_default(),
            stronger: OnceLock::new(),
            is_set: Box::new(is_set),
            only: None,
            is_whole: false,
            first_turn: 0,
            learned: Learned::default(),
            start_up: Policy::of(point.entry).start_up(point),
            changes_members: point::build("", point::settings(&with_member), Vec::new()).is_ok(),
            // The liveness timeout is at least twenty of the longest timers.
            timeout: part(patience, 20).max(Duration::from_millis(1)),
            patience,
            document,
        }
    }

    /// One in so many cases is the scenario itself.
    pub(super) fn period(&self) -> u64 {
        // Runs of full length take ten times as long as the others. Those of a schedule that somebody wrote are worth it.
        if self.is_written() { 5 } else { 59 }
    }

    /// Whether its nodes are machines that get faults. A job gets incidents.
    pub(super) fn is_of_machines(&self) -> bool {
        Policy::of(self.point.entry).aims_at_disk && self.job().is_none()
    }

    /// How many cases of its search come before this one.
    pub(super) const fn place(&self, turn: u64) -> u64 {
        turn.wrapping_sub(self.first_turn)
    }

    /// Whether this case is the scenario itself.
    pub(super) fn is_own_run(&self, turn: u64) -> bool {
        match self.is_of_machines() {
            // A run without faults says all that it can the first time.
            true if !self.is_written() => self.place(turn) == 0,
            true => self.place(turn).is_multiple_of(self.period()),
            false => turn.is_multiple_of(self.period()),
        }
    }

    /// When faults may begin within the load of the scenario, and for how long.
    pub(super) fn own_window(&self) -> [Duration; 2] {
        let (setup, workload) = (self.point.simulation.setup(), self.point.simulation.workload());
        [
            workload.start.saturating_sub(self.start_up),
            part(workload.until.unwrap_or(setup.horizon).saturating_sub(workload.start), 2),
        ]
    }

    /// Whether somebody has written its faults or its requests.
    pub(super) fn is_written(&self) -> bool {
        let simulation = &self.point.simulation;
        !simulation.setup().faults.is_empty() || !simulation.workload().operations.is_empty()
    }

    /// Whether this case is one of the first, in which all nodes of a test lose their power; see [`Stage::blackout`].
    pub(super) fn is_blackout(&self, turn: u64) -> bool {
        BLACKOUTS.contains(&self.place(turn))
            && self.is_of_machines()
            && self.stage(self.point.simulation.as_ref()).has_blackouts()
    }

    pub(super) fn can_be_shortened(&self) -> bool {
        let simulation = &self.point.simulation;
        !self.is_whole
            && self.job().is_none()
            && simulation.workload().operations.is_empty()
            && simulation.setup().order.is_none()
    }

    /// Its programs, if it has a job.
    pub(super) fn job(&self) -> Option<&'a dyn Programs> {
        self.point.simulation.programs().filter(|programs| programs.has_job())
    }

    /// The series that a case opens.
    pub(super) fn series(&self, document: &Json, window: [Duration; 2], dice: &mut Dice) -> Series {
        let faults = |document: &Json| document[key::FAULT.path].as_array().cloned();
        let written = faults(&self.document).map_or(0, |own| own.len());
        let schedule = Schedule {
            faults: faults(document).unwrap_or_default(),
            written,
            last: Time::ZERO,
            habits: Vec::new(),
            has_released: false,
        };
        Series { document: document.clone(), schedule, window, left: dice.pick(&SERIES_LENGTHS) }
    }

    /// The scenario of a case.
    pub(super) fn document(&self, turn: u64, style: Style, dice: &mut Dice) -> Option<Drawn> {
        let Some((programs, number)) = self.job().zip(turn.checked_sub(1)) else {
            return Some(match style {
                Style::Episodes | Style::Tour(_) | Style::FirstBoot => {
                    self.of_machines(style, dice)
                }
                _ => self.with_faults(turn, style, dice),
            });
        };
        let (mut document, mut faults) =
            (self.document.clone(), self.point.simulation.setup().faults.clone());
        faults.extend(programs.draw_faults(number, self.only)?.into_iter().map(fault_of_job));
        document[key::FAULT.path] = json!(faults);
        Some(Drawn::without_settings(document, "drawn incidents"))
    }

    /// The same with drawn settings and faults.
    pub(super) fn with_faults(&self, turn: u64, style: Style, dice: &mut Dice) -> Drawn {
        if self.is_own_run(turn) && style == Style::Swarm {
            return Drawn::without_settings(self.document.clone(), AS_WRITTEN);
        }
        let is_blackout = self.is_blackout(turn);
        let is_long = turn % self.period() == 3 && style == Style::Swarm && !self.is_of_machines();
        let is_short = !is_long && self.can_be_shortened();
        let (mut document, mut drawn, simulation) = self.settings(is_short, style, dice);
        let simulation = simulation.as_deref().unwrap_or(self.point.simulation.as_ref());
        let window = if is_short {
            document[key::FAULT.path] = json!([]);
            self.shorten(&mut document, &mut drawn, is_blackout, style, dice)
        } else {
            self.own_window()
        };
        if style != Style::Swarm && is_short && dice.one_in(2) {
            self.contend(&mut document, &mut drawn, dice);
        }
        let (contract, premises) = (simulation.contract(), simulation.facts().premises);
        if contract.safety.synchrony.is_none()
            && !premises.in_order
            && !(self.is_set)(key::FIFO.path)
        {
            set(&mut document, key::FIFO.path, json!(dice.one_in(3)));
            drawn.push(key::FIFO.path.to_owned());
        }
        if self.is_of_machines() {
            self.draw_conditions(&mut document, &mut drawn, dice);
        }
        let stage = Stage {
            has_program: (self.is_set)(key::ATTACK.path)
                || drawn.iter().any(|path| path == key::ATTACK.path),
            has_rate: !key::RATE.at(&document).is_null(),
            window,
            ..self.stage(simulation)
        };
        let own = document[key::FAULT.path].as_array().cloned().unwrap_or_default();
        let mut schedule = match style {
            _ if is_blackout => stage.blackout(),
            Style::Swarm if self.is_of_machines() => {
                stage.schedule(self.number_among_short(turn).unwrap_or(turn), dice)
            }
            Style::Swarm => stage.schedule(turn, dice),
            Style::Storm => stage.storm(dice),
            Style::Liars => stage.only_liars(dice),
            Style::Series => stage.opening(turn, dice),
            Style::Episodes | Style::Tour(_) | Style::FirstBoot => {
                unreachable!("machines draw these")
            }
        };
        // The checkers of other problems would hold the sender to its own value, since they take it for correct.
        if style == Style::Storm
            && self.point.entry.about.is_service
            && !(self.is_set)(key::CHECKSUMS.path)
            && stage.garble_in_place_of_liars(&mut schedule, dice)
        {
            set(&mut document, key::CHECKSUMS.path, json!(false));
            drawn.push(key::CHECKSUMS.path.to_owned());
        }
        if is_blackout && stage.allows(FaultKind::Crash) && !(self.is_set)(key::LOSES_ALL.path) {
            set(&mut document, key::LOSES_ALL.path, json!(true));
            drawn.push(key::LOSES_ALL.path.to_owned());
        }
        for fault in &mut schedule {
            self.postpone(fault, &["at", "until"]);
        }
        document[key::FAULT.path] = json!([own, schedule].concat());
        let way = if is_short { SHORT } else { "drawn settings and faults, at full length" };
        Drawn { document, way, paths: drawn, window: (style == Style::Series).then_some(window) }
    }

    pub(super) fn postpone(&self, table: &mut Json, keys: &[&str]) {
        for &key in keys.iter().filter(|_| self.start_up > Duration::ZERO) {
            if let Some(time) = table[key].as_str().and_then(|text| text.parse::<Duration>().ok()) {
                table[key] = json!(self.start_up + time);
            }
        }
    }

    /// What can be drawn for the protocol with some settings, so far without a time for it.
    pub(super) fn stage(&self, simulation: &dyn Simulation) -> Stage<'a> {
        let entry = self.point.entry;
        let has_leader = entry
            .marks
            .iter()
            .any(|mark| mark.name.contains("leader") || mark.name.contains("view"));
        let policy = Policy::of(entry);
        let mut asked = simulation.programs().map(|it| it.asked()).unwrap_or_default();
        if asked.len() == simulation.setup().nodes as usize {
            asked.clear();
        }
        Stage {
            asked,
            commands: simulation.programs().map(|it| it.operator()).unwrap_or_default(),
            contract: simulation.contract(),
            premises: simulation.facts().premises,
            nodes: simulation.setup().nodes,
            controller: simulation.facts().controller.map(|node| node.to_string()),
            messages: if policy.sees_inside { entry.messages } else { &[] },
            events: if policy.aims_at_disk {
                vec![json!(ProtocolEventKind::Marked)]
            } else {
                events(has_leader)
            },
            only: self.only,
            disk_events: self.learned.disk_events.load(Relaxed),
            has_broadcasts: self.learned.has_broadcasts.load(Relaxed),
            policy,
            has_leader,
            hands_over: simulation.facts().hands_over,
            has_program: false,
            has_disk: !entry.records.is_empty(),
            has_rate: simulation.workload().rate.is_some(),
            changes_members: self.changes_members,
            window: [Duration::ZERO; 2],
            timeout: self.timeout,
        }
    }
}

/// A job is the first node.
fn fault_of_job(fault: JobFault) -> FaultSpec {
    match fault {
        JobFault::Incident(incident) => incident.into(),
        JobFault::Crash { is_kill, after: (event, nth), down } => {
            let kind = FaultKind::Crash.name();
            let mut keys = json!({ "kind": kind, "target": "n0", "on": event, "nth": nth, "restart_after": down });
            if is_kill {
                keys["how"] = json!(KILL);
            }
            serde_json::from_value(keys).expect("these are the keys of a crash")
        }
    }
}
