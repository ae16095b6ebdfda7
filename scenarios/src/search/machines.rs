//! The cases of a test of machines: in which order their styles come, and what they have beside their faults.
//!
//! The first cases are the same in each search: the scenario itself, a blackout, the tours through all main kinds of fault,
//! and another blackout. Storms then take turns with the short cases of [recovery](super::recovery). Faults in the first
//! boot come last, since many servers do not survive those, and that failure would hide all others.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};

use serde_json::{Value as Json, json};
use sim_core::fault::FaultKind;
use sim_core::machine::Evidence;
use sim_core::outcome::Outcome;
use sim_core::time::Duration;

use super::base::{Base, Drawn, Style, set};
use super::dice::{Dice, time};
use super::episodes::TOURS;
use super::faults::Stage;
use super::stretches::{Clients, Stretch};
use crate::base::key;
use crate::load::data::DRAWN;

/// The number of those first cases.
pub(super) const OPENING: u64 = 5;

/// The places of the blackouts and of the first tour among them.
pub(super) const BLACKOUTS: [u64; 2] = [1, 4];
const FIRST_TOUR: u64 = 2;

/// The short cases come in blocks of so many, one for each of their kinds.
const BLOCK: u64 = 4;

/// The operations of an episode. More would each cost less, but a search would then try fewer faults: with 64, it
/// takes about twice as long to find most defects of `benches/hunt`.
const OPERATIONS_OF_AN_EPISODE: u64 = 16;

/// A longer storm would leave too few others, each of which draws its own kinds, and would be slow to shrink.
const FEWEST_EPISODES: u64 = 10;
const MOST_EPISODES: u64 = 30;

/// The episodes of a storm make so many system calls for each one of its boot.
const CALLS_AFTER_THE_BOOT: u64 = 4;

/// Each host gets a client that reads and one that writes, up to so many in all.
const MOST_CLIENTS: u32 = 10;

/// In each block of so many cases, the tours and storms have the seeds of the third and the fourth, and so can share two boots.
/// With more, a search would see too few first leaders, and too few of the ways in which a disk loses what was not synced.
const CASES_OF_TWO_BOOTS: u64 = 16;

const STORM: &str = "drawn episodes of faults and load";
pub(super) const FIRST_BOOT: &str = "drawn faults in the first boot";

/// What the runs so far have shown of the programs. No batch depends on the threads, so the later cases still repeat.
#[derive(Default)]
pub(super) struct Learned {
    /// The most writes and syncs of a run, after its start-up and within it.
    pub(super) disk_events: AtomicU64,
    early_writes: AtomicU64,
    pub(super) has_broadcasts: AtomicBool,
    /// The system calls of the tours, within their start-ups and after those.
    calls_of_boots: AtomicU64,
    calls_of_episodes: AtomicU64,
}

impl Learned {
    /// How many episodes a storm needs to be worth its boot. The tours have had one for each of so many kinds.
    fn episodes_of_a_storm(&self, kinds: usize) -> usize {
        let of_boot = self.calls_of_boots.load(Relaxed) / TOURS as u64;
        let of_episode = self.calls_of_episodes.load(Relaxed) / kinds.max(TOURS) as u64;
        let needed = (of_boot * CALLS_AFTER_THE_BOOT).checked_div(of_episode).unwrap_or(0);
        needed.clamp(FEWEST_EPISODES, MOST_EPISODES) as usize
    }
}

/// How many disk events a run of machines has had. Their first mark counts those, and any others are goals of their programs.
pub(super) fn disk_events(outcome: &Outcome) -> u64 {
    outcome.marks.first().map_or(0, |it| it.count)
}

impl Base<'_> {
    pub(super) fn learn(&self, turn: u64, outcome: &Outcome, evidence: &Evidence) {
        let learned = &self.learned;
        learned.disk_events.fetch_max(disk_events(outcome), Relaxed);
        learned.early_writes.fetch_max(evidence.early_writes, Relaxed);
        learned.has_broadcasts.fetch_or(evidence.broadcasts > 0, Relaxed);
        if matches!(self.style_of_machines(turn, false), Style::Tour(_)) {
            learned.calls_of_boots.fetch_add(evidence.early_calls, Relaxed);
            learned.calls_of_episodes.fetch_add(evidence.calls - evidence.early_calls, Relaxed);
        }
    }

    /// Whether faults can come before the first operation.
    pub(super) fn has_first_boot(&self) -> bool {
        let stage = self.stage(self.point.simulation.as_ref());
        self.is_of_machines() && !self.start_up.is_zero() && !stage.main_kinds().is_empty()
    }

    pub(super) fn style_of_machines(&self, turn: u64, is_late: bool) -> Style {
        match self.place(turn).checked_sub(FIRST_TOUR) {
            Some(tour) if tour < TOURS as u64 => Style::Tour(tour as usize),
            _ if self.place(turn) < OPENING => Style::Swarm,
            _ if is_late && self.has_first_boot() => Style::FirstBoot,
            _ if self.is_own_run(turn) || self.number_among_short(turn).is_some() => Style::Swarm,
            _ => Style::Episodes,
        }
    }

    /// The number of a case among the short ones, unless it is a storm. One node has files, but no cluster to confuse.
    pub(super) fn number_among_short(&self, turn: u64) -> Option<u64> {
        let (short, all) = if self.point.simulation.setup().nodes == 1 { (3, 4) } else { (1, 4) };
        let (round, place) = (turn / (all * BLOCK), turn % (all * BLOCK));
        (place < short * BLOCK).then_some(round * short * BLOCK + place)
    }

    /// The turn whose seed a case has in order to share its boot, unless it boots alone.
    pub(super) fn turn_of_boot(&self, turn: u64, style: Style) -> Option<u64> {
        let shares = matches!(style, Style::Tour(_) | Style::Episodes)
            && self.point.simulation.programs().is_some_and(|it| it.shares_boots());
        let place = self.place(turn);
        let first = place - place % CASES_OF_TWO_BOOTS + FIRST_TOUR + place % 2;
        shares.then(|| self.first_turn.wrapping_add(first))
    }

    /// A tour, a storm, or a case with faults in the first boot.
    pub(super) fn of_machines(&self, style: Style, dice: &mut Dice) -> Drawn {
        let (mut document, mut paths) = (self.document.clone(), Vec::new());
        let (simulation, has_own_load) = (self.point.simulation.as_ref(), !self.can_be_shortened());
        let window =
            if has_own_load { self.own_window() } else { [Duration::ZERO, Duration::LONGEST] };
        let stage = Stage { window, ..self.stage(simulation) };

        let mut storm = match style {
            Style::Tour(number) => stage.tour(number, dice),
            Style::Episodes => {
                stage.episodes(self.learned.episodes_of_a_storm(stage.main_kinds().len()), dice)
            }
            _ => {
                if !has_own_load {
                    self.shorten(&mut document, &mut paths, false, Style::Swarm, dice);
                }
                let events = self.learned.early_writes.load(Relaxed);
                let stage = Stage { window: [Duration::ZERO, self.timeout], ..stage };
                self.add_faults(&mut document, stage.first_boot(self.start_up, events, dice));
                self.draw_conditions(&mut document, &mut paths, dice);
                return Drawn { document, way: FIRST_BOOT, paths, window: None };
            }
        };
        self.draw_conditions(&mut document, &mut paths, dice);
        if !has_own_load && !key::STALLS.at(&document).is_null() {
            storm.begin_with_bursts(self.timeout);
        }
        storm.faults.iter_mut().for_each(|fault| self.postpone(fault, &["at", "since", "until"]));
        self.add_faults(&mut document, storm.faults);

        let span = storm.episodes.last().expect("a storm has an episode").end;
        if !has_own_load {
            self.draw_load(&mut document, &mut paths, &storm.episodes, dice);
            // Each fault is short, so no timeout has doubled for long.
            document[key::LIVENESS_TIMEOUT.path] = time(self.patience * 2);
            document[key::LINGER.path] = time(simulation.setup().linger.min(self.timeout));
            document[key::GST.path] = json!("auto");
        }
        let needed = self.start_up + span + self.timeout * 4 + self.patience * 4;
        if !has_own_load || !(self.is_set)(key::HORIZON.path) {
            document[key::HORIZON.path] = json!(needed.max(simulation.setup().horizon));
        }
        Drawn { document, way: STORM, paths, window: None }
    }

    fn add_faults(&self, document: &mut Json, drawn: Vec<Json>) {
        let own = self.document[key::FAULT.path].as_array().cloned().unwrap_or_default();
        document[key::FAULT.path] = json!([own, drawn].concat());
    }

    /// Draws the settings under which faults do most harm, unless the scenario has its own.
    pub(super) fn draw_conditions(
        &self,
        document: &mut Json,
        paths: &mut Vec<String>,
        dice: &mut Dice,
    ) {
        let stage = self.stage(self.point.simulation.as_ref());
        let is_of_file = self.point.simulation.programs().is_some();
        let has_sides = stage.nodes > 1 && stage.allows(FaultKind::Partition);
        let is_instant = *key::SYNC.at(document) == json!(Duration::ZERO);
        for (path, value, is_drawn) in [
            (key::CLIENT_PLACEMENT.path, json!("both-sides"), has_sides && !dice.one_in(8)),
            (key::LOSES_ALL.path, json!(true), stage.allows(FaultKind::Crash) && dice.one_in(2)),
            (
                key::STALLS.path,
                json!(true),
                is_of_file && stage.allows(FaultKind::Pause) && dice.one_in(2),
            ),
            // No crash can come during a sync that takes no time.
            (key::SYNC.path, json!("100us"), is_instant),
        ] {
            if is_drawn && !(self.is_set)(path) {
                set(document, path, value);
                paths.push(path.to_owned());
            }
        }
    }

    fn draw_load(
        &self,
        document: &mut Json,
        paths: &mut Vec<String>,
        episodes: &[Stretch],
        dice: &mut Dice,
    ) {
        let simulation = self.point.simulation.as_ref();
        let mut hosts = simulation.programs().map(|it| it.asked()).unwrap_or_default();
        let mut count = simulation.workload().clients;
        if !(self.is_set)(key::CLIENTS.path) && !key::CLIENT_COUNT.at(document).is_number() {
            count = (hosts.len() as u32 * 2).clamp(2, MOST_CLIENTS);
            set(document, key::CLIENTS.path, json!(count));
            paths.push(key::CLIENTS.path.to_owned());
        }
        // The client's own choice of a host is code under test too.
        if (self.is_set)(key::ROUTING.path) || dice.one_in(8) {
            hosts.clear();
        }

        let mut operations =
            Clients { count, hosts }.operations(episodes, OPERATIONS_OF_AN_EPISODE, dice);
        operations.iter_mut().for_each(|operation| operation.at = operation.at + self.start_up);
        operations
            .truncate(simulation.workload().requests.map_or(usize::MAX, |most| most as usize));
        let load = document[key::WORKLOAD.path].as_object_mut().expect("a load is a table");
        load.retain(|key, _| !DRAWN.contains(&key.as_str()));
        set(document, key::OPERATIONS.path, json!(operations));
    }
}

#[cfg(test)]
mod tests {
    use super::Learned;

    #[test]
    fn a_storm_is_long_in_proportion_to_its_boot() {
        // Two tours, with ten episodes of 1,000 calls in all.
        let episodes = |calls_of_boot: u64| {
            let learned = Learned {
                calls_of_boots: (2 * calls_of_boot).into(),
                calls_of_episodes: 10_000.into(),
                ..Learned::default()
            };
            learned.episodes_of_a_storm(10)
        };
        assert_eq!([0, 2_000, 4_000, 6_000, 90_000].map(episodes), [10, 10, 16, 24, 30]);
        assert_eq!(Learned::default().episodes_of_a_storm(0), 10);
    }
}
