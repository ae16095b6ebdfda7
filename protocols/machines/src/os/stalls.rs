//! Lets threads stall as on a busy machine, so that others overtake them: after writes, and at [places](super::code) in the
//! code of a program.
//!
//! A process first gets breakpoints at many places, which show those that it executes. Its time then passes in rounds. Each
//! round chooses a few of the executed places, and the first thread that reaches one of those sleeps there.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use sim_core::digest::Digest;
use sim_core::machine::Act;

use super::code::{Code, Kind};
use super::threads::Thread;
use crate::lock;
use crate::logs::tell;

/// The name of the stalls that follow writes, beside those of the places.
const AFTER_A_WRITE: &str = "after a write";

/// In half of the processes, one in so many writes is followed by a stall, of up to this part of the timescale.
const STALL_ODDS: u64 = 16;
const STALLS_IN_A_TIMESCALE: u64 = 50;

/// In one round, the stalls at each kind of place are together about as long as that round, at most.
const ROUNDS_IN_A_TIMESCALE: u64 = 5;

/// A round has many short stalls or a few long ones: so many places of each kind, and up to this part of the timescale.
/// Most races lie beside a lock. Requests that arrive together overtake each other within a millisecond, but Go preempts a goroutine only after ten.
const INTENSITIES: [([u64; Kind::ALL.len()], u64); 3] =
    [([8, 2, 1], 16), ([16, 6, 3], 32), ([24, 18, 9], 128)];

/// Each breakpoint costs two real calls, so a process gets only a sample of the places of a large file.
const MOST_PLACES_OF_A_KIND: usize = 3_000;

/// The stalls of one process.
#[derive(Default)]
pub(super) struct Stalls {
    round: Option<u64>,
    places: Option<Places>,
}

struct Places {
    code: Arc<Code>,
    /// From an address in the file to that in the process.
    shift: u64,
    seed: u64,
    /// In nanoseconds, as are the stalls.
    timescale: u64,
    /// Those that have a breakpoint from the beginning, until they are executed.
    unreached: BTreeMap<u64, Kind>,
    executed: BTreeMap<u64, Kind>,
    counts: [u64; Kind::ALL.len()],
    /// What the stalls of the current round have taken.
    spent: [u64; Kind::ALL.len()],
}

impl Places {
    /// The length of the stall at a place, if a round chooses that. With fewer other places it is chosen too, and stalls as
    /// long. So a race survives when shrinking leaves those out.
    fn stall(&self, round: u64, place: u64, kind: Kind) -> Option<u64> {
        let intensity = Digest::of(&(self.seed, round)) % INTENSITIES.len() as u64;
        let (chosen, part) = INTENSITIES[intensity as usize];
        let bits = Digest::of(&(self.seed, round, place));
        let (lot, share) = (bits >> 32, bits & u64::from(u32::MAX));
        let is_chosen = (lot * self.counts[kind as usize]) >> 32 < chosen[kind as usize];
        is_chosen.then(|| ((u128::from(share) * u128::from(self.timescale / part)) >> 32) as u64)
    }

    /// Returns the places that need a breakpoint.
    fn begin_round(&mut self, round: u64) -> Vec<u64> {
        self.spent = [0; _];
        let mut chosen = Vec::new();
        for (place, kind) in &self.executed {
            chosen.extend(self.stall(round, *place, *kind).map(|_| *place));
        }
        chosen
    }

    /// Returns for how long a thread stalls there. The breakpoint may be left from an earlier round.
    fn reach(&mut self, round: u64, place: u64) -> Option<Duration> {
        if let Some(kind) = self.unreached.remove(&place) {
            self.executed.insert(place, kind);
            self.counts[kind as usize] += 1;
        }
        let kind = *self.executed.get(&place)?;
        let time = self.stall(round, place, kind)?;
        let spent = &mut self.spent[kind as usize];
        if *spent >= self.timescale / ROUNDS_IN_A_TIMESCALE {
            return None;
        }
        *spent += time;
        Some(Duration::from_nanos(time))
    }
}

impl Thread {
    /// Whether a thread of a file's machine can stall now. The boot has no stalls, so that runs can share it.
    fn is_in_time_of_stalls(&self) -> bool {
        let (machine, system) = (self.machine(), self.machine().system());
        system.time_of_stalls.as_ref().is_some_and(|time| time.contains(&system.run().now))
            && system.is_node(machine.lock().id)
            && !self.process.inherited().is_of_operator
    }

    /// The names of the only places at which threads stall, if the file has a list.
    fn named_places(&self) -> Option<&[String]> {
        self.machine().system().cluster.as_ref()?.places_of_stalls()
    }

    fn stall(&self, time: Duration, name: String) {
        let at = if name == AFTER_A_WRITE { "" } else { "at " };
        tell(|| Act::Other(format!("has a thread that stalls for {time:.1?} {at}{name}")));
        let mut run = self.machine().system().run();
        run.counts.stalls += 1;
        run.stalled.insert(name);
        drop(run);
        self.spend(time);
    }

    /// Ends a write. On a busy machine its thread may now lose the processor for longer than an answer takes.
    pub(super) fn may_stall(&self) {
        let (tree, system) = (&self.tree, self.machine().system());
        let is_named = |names: &[String]| names.iter().any(|name| name == AFTER_A_WRITE);
        let is_allowed = system.has_stalls
            || self.is_in_time_of_stalls() && self.named_places().is_none_or(is_named);
        // A single thread has no other to race with.
        let is_busy = tree.seed.is_multiple_of(2) && tree.started.load(Relaxed) >= 2;
        if !is_allowed || !is_busy || std::thread::panicking() {
            return;
        }

        let bits = Digest::of(&(tree.seed, tree.writes.fetch_add(1, Relaxed)));
        if bits.is_multiple_of(STALL_ODDS) {
            let time = bits % (system.timescale().as_nanos() / STALLS_IN_A_TIMESCALE);
            self.stall(Duration::from_nanos(time), AFTER_A_WRITE.to_owned());
        }
    }

    /// The addresses in its process that get a breakpoint now.
    pub(super) fn due_breakpoints(&self) -> Vec<usize> {
        if !self.is_in_time_of_stalls() {
            return Vec::new();
        }
        let length = self.machine().system().timescale().as_nanos() / ROUNDS_IN_A_TIMESCALE;
        let round = self.tree.scheduler.now().as_nanos() as u64 / length;
        let stalls = &mut *lock(&self.process.stalls);
        if stalls.round.replace(round) == Some(round) {
            return Vec::new();
        }

        let due = match &mut stalls.places {
            Some(places) => places.begin_round(round),
            None => {
                stalls.places = self.first_places();
                stalls.places.iter().flat_map(|it| it.unreached.keys().copied()).collect()
            }
        };
        let shift = stalls.places.as_ref().map_or(0, |places| places.shift);
        due.into_iter().map(|place| place.wrapping_add(shift) as usize).collect()
    }

    /// `None` while its process has a single thread.
    fn first_places(&self) -> Option<Places> {
        let (file, entry) = self.process.real().filter(|it| it.threads() > 1)?.executable()?;
        let (code, seed) = (Code::of_file(file)?, Digest::of(&(self.tree.seed, self.process.id)));

        let mut unreached = BTreeMap::new();
        match self.named_places() {
            Some(names) => unreached.extend(names.iter().flat_map(|name| code.find(name))),
            None => {
                for kind in Kind::ALL {
                    let all = code.places(kind);
                    let step = all.len().div_ceil(MOST_PLACES_OF_A_KIND).max(1);
                    let sample = all.iter().skip(seed as usize % step).step_by(step);
                    unreached.extend(sample.map(|place| (*place, kind)));
                }
            }
        }
        Some(Places {
            shift: (entry as u64).wrapping_sub(code.entry),
            code,
            seed,
            timescale: self.machine().system().timescale().as_nanos(),
            unreached,
            executed: BTreeMap::new(),
            counts: [0; _],
            spent: [0; _],
        })
    }

    /// Handles a breakpoint. A child has those of its parent, and passes them.
    pub(super) fn stall_at(&self, address: usize) {
        let mut stalls = lock(&self.process.stalls);
        let (Some(round), Some(places)) = (stalls.round, &mut stalls.places) else { return };
        let place = (address as u64).wrapping_sub(places.shift);
        if let Some(time) = places.reach(round, place).filter(|_| self.is_in_time_of_stalls()) {
            let name = places.code.name(place);
            drop(stalls);
            self.stall(time, name);
        }
    }
}
