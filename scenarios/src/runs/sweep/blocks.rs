//! Spreads the runs of a sweep over its threads, block by block, and hands each block to the caller.

use std::collections::VecDeque;
use std::iter::{Enumerate, Zip};
use std::ops::Range;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::vec;

use rayon::ScopeFifo;

use sim_core::progress::Probe;

use super::{Origin, RunResult, Status, Work, one};
use crate::base::error::Error;
use crate::base::stopwatch::Stopwatch;
use crate::runs::run_log::{Kept, Line};
use crate::runs::sample::outcome_in;
use crate::runs::watch::watched;

/// Runs per thread and block: one at first, since only finished blocks are stored and a run may be
/// long; at most so many that a block stays in the cache of a core.
const RUNS_PER_JOB: Range<u64> = 1..64;

/// Full blocks that are begun: they are short, and the threads go on while `take` waits for a core or for the disk.
const BLOCKS_AHEAD: usize = 4;

/// Runs per thread that are begun even if the blocks are small, so that one slow run does not leave the others idle.
const AHEAD_PER_JOB: usize = 16;

/// How many seconds a block should last: less, and threads wait for each other too often; more,
/// and much is lost with a process that is killed.
const LEAST_SECONDS: f64 = 0.1;
const MOST_SECONDS: f64 = 0.5;

/// As [`super::sweep`], where the threads turn each run into what `take` needs: only the caller takes them.
pub(crate) fn sweep_with<T: Send>(
    work: &Work<'_>,
    status: Status<'_>,
    places: Range<u64>,
    kept: &mut Kept,
    prepare: &(dyn Fn(RunResult) -> T + Sync),
    take: TakePrepared<'_, T>,
) -> Result<u64, Error> {
    keep_memory();
    watched(work.jobs, work.stopped, status, |probes| {
        let makers = Makers {
            work,
            probes,
            prepare,
            paths: kept.paths(),
            has_ended: AtomicBool::new(false),
            spent: (0..work.jobs.max(1)).map(|_| Mutex::default()).collect(),
        };
        crate::base::pool::pool(makers.spent.len())?.in_place_scope_fifo(|scope| {
            let taken = makers.in_blocks(scope, places, kept, take);
            makers.has_ended.store(true, Ordering::Relaxed);
            taken
        })
    })
}

type TakePrepared<'a, T> = &'a mut dyn FnMut(Vec<&mut T>, &Kept) -> Result<(), Error>;

/// What the threads of a sweep have in common.
struct Makers<'a, T> {
    work: &'a Work<'a>,
    /// By thread.
    probes: &'a [Probe],
    prepare: &'a (dyn Fn(RunResult) -> T + Sync),
    /// The files of the kept runs.
    paths: Vec<PathBuf>,
    has_ended: AtomicBool,
    /// What was taken, by the thread that made it: another thread that frees it locks the allocator of that one.
    spent: Vec<Mutex<Vec<Share<T>>>>,
}

/// Runs that are being made.
struct Block<T> {
    /// How many.
    runs: usize,
    made: mpsc::Receiver<Result<Share<T>, (usize, Error)>>,
}

/// What one thread made of a block.
struct Share<T> {
    thread: usize,
    /// With their places in the block.
    runs: Vec<(usize, T)>,
}

/// The runs of a block that no thread has begun: the place in the block, that in the shard, and the line if it is kept.
type Left = Mutex<Enumerate<Zip<Range<u64>, vec::IntoIter<Option<Line>>>>>;

impl<T: Send> Makers<'_, T> {
    fn in_blocks<'a>(
        &'a self,
        scope: &ScopeFifo<'a>,
        mut places: Range<u64>,
        kept: &mut Kept,
        take: TakePrepared<'_, T>,
    ) -> Result<u64, Error> {
        let jobs = self.spent.len() as u64;
        let (mut blocks, mut taken, mut per_job) = (VecDeque::new(), 0, RUNS_PER_JOB.start);
        loop {
            let watch = Stopwatch::start();
            while !places.is_empty() && self.has_room(&blocks, kept) {
                // The last blocks get shorter, since no thread has work while the last one is taken.
                let half = (places.end - places.start).div_ceil(2 * jobs);
                let end = places.start + per_job.min(half) * jobs;
                let block = places.start..end.min(places.end);
                places.start = block.end;
                blocks.push_back(self.begin(scope, block, kept)?);
            }
            let Some(block) = blocks.pop_front() else { return Ok(taken) };
            let mut shares = block.shares()?;
            let mut all: Vec<Option<&mut T>> = (0..block.runs).map(|_| None).collect();
            for (at, run) in shares.iter_mut().flat_map(|share| &mut share.runs) {
                all[*at] = Some(run);
            }
            let all: Vec<&mut T> = all.into_iter().flatten().collect();
            taken += all.len() as u64;
            take(all, kept)?;
            shares.into_iter().for_each(|share| locked(&self.spent[share.thread]).push(share));
            let had = (block.runs as u64).div_ceil(jobs);
            per_job = match watch.seconds() {
                ..LEAST_SECONDS => (had * 2).min(RUNS_PER_JOB.end),
                MOST_SECONDS.. => (had / 2).max(1),
                _ => had,
            };
        }
    }

    /// Whether another block is begun before the first one is taken.
    fn has_room(&self, blocks: &VecDeque<Block<T>>, kept: &Kept) -> bool {
        let runs: usize = blocks.iter().map(|block| block.runs).sum();
        match self.spent.len() {
            _ if self.work.stopped.load(Ordering::Relaxed) && kept.peek().is_none() => false,
            1 => blocks.is_empty(),
            jobs if blocks.iter().all(|block| block.runs == RUNS_PER_JOB.end as usize * jobs) => {
                blocks.len() < BLOCKS_AHEAD
            }
            jobs => blocks.len() < 2 || runs < AHEAD_PER_JOB * jobs,
        }
    }

    /// Hands the runs at these places to all threads.
    fn begin<'a>(
        &'a self,
        scope: &ScopeFifo<'a>,
        places: Range<u64>,
        kept: &mut Kept,
    ) -> Result<Block<T>, Error> {
        let (lines, (sender, made)) = (read(self.work, places.clone(), kept)?, mpsc::channel());
        let block = Block { runs: lines.len(), made };
        let left = Arc::new(Mutex::new(places.zip(lines).enumerate()));
        // Nobody listens once the sweep has failed.
        let make = move |thread| drop(sender.send(self.share(&left, thread)));
        match self.spent.len() {
            // One job is the caller's thread: to wake another one for each block would only cost time.
            1 => make(0),
            jobs => std::iter::repeat_n(make, jobs).for_each(|make| {
                scope.spawn_fifo(move |_| make(rayon::current_thread_index().unwrap_or(0)));
            }),
        }
        Ok(block)
    }

    /// Makes runs of a block until none is left. An error comes with its place.
    fn share(&self, left: &Left, thread: usize) -> Result<Share<T>, (usize, Error)> {
        let spent = std::mem::take(&mut *locked(&self.spent[thread]));
        drop(spent);
        let mut runs = Vec::new();
        let next = || locked(left).next().filter(|_| !self.has_ended.load(Ordering::Relaxed));
        for (at, (place, line)) in std::iter::from_fn(next) {
            let run = match line {
                Some(line) => Some(self.read_back(line).map_err(|error| (at, error))?),
                None => one(self.work, place, thread, &self.probes[thread]),
            };
            if let Some(run) = run {
                runs.push((at, (self.prepare)(run)));
            }
        }
        Ok(Share { thread, runs })
    }

    fn read_back(&self, line: Line) -> Result<RunResult, Error> {
        let plan = self.work.plan;
        let (point, outcome) = (plan.locate(line.run).0, outcome_in(plan, &line, &self.paths)?);
        let origin = Origin::Kept { at_home: line.at_home };
        Ok(RunResult { run: line.run, point, outcome, word: line.outcome, origin })
    }
}

impl<T> Block<T> {
    /// Waits for all threads. Of several errors it returns that of the first run.
    fn shares(&self) -> Result<Vec<Share<T>>, Error> {
        let mut shares: Vec<_> = self.made.iter().collect();
        shares.sort_by_key(|share| share.as_ref().err().map(|(at, _)| *at));
        shares.into_iter().map(|share| share.map_err(|(_, error)| error)).collect()
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Has the allocator keep the memory of a run for the next: glibc returns no block to the system that is smaller than
/// the largest one freed so far, up to 32 MiB (`M_MMAP_THRESHOLD` in mallopt(3)).
fn keep_memory() {
    drop(std::hint::black_box(Vec::<u8>::with_capacity(31 << 20)));
}

/// The lines of the runs at these places that are kept.
fn read(work: &Work<'_>, places: Range<u64>, kept: &mut Kept) -> Result<Vec<Option<Line>>, Error> {
    let mut block: Vec<Option<Line>> = places.clone().map(|_| None).collect();
    while let Some(line) = kept.next_before(work.shard.run(places.end - 1) + 1)? {
        // A part may hold runs that are no business of this shard.
        let slot = work.shard.place(line.run).and_then(|place| {
            block.get_mut(usize::try_from(place.checked_sub(places.start)?).ok()?)
        });
        if let Some(slot) = slot {
            *slot = Some(line);
        }
    }
    Ok(block)
}
