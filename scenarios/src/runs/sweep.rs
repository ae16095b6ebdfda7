//! Runs every seed at every point: in parallel, handed on in order.
//!
//! Runs are made in blocks, and only those that no earlier sweep has kept; all of them are taken in
//! order, so the bytes written depend neither on how many threads there are nor on how often the
//! sweep was interrupted.

mod blocks;

use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

use sim_core::outcome::Outcome;
use sim_core::progress::Probe;

use crate::base::error::Error;
use crate::runs::codec;
use crate::runs::plan::Plan;
use crate::runs::run_log::Kept;
use crate::runs::shard::Shard;

pub(crate) use super::watch::Status;
#[cfg(feature = "command-line")]
pub(crate) use super::watch::watched;
pub(crate) use blocks::sweep_with;

/// One run, made just now or before.
pub(crate) struct RunResult {
    /// Its number.
    pub run: u64,
    /// The index of its point.
    pub point: usize,
    /// What it showed.
    pub outcome: Outcome,
    /// The same, as parts keep it.
    pub word: String,
    /// Where it comes from.
    pub origin: Origin,
}

/// Where a run comes from.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Origin {
    /// It was made just now.
    Fresh {
        /// How long it took the machine with its repeats, in milliseconds.
        wall_ms: f64,
        /// Which thread made it.
        worker: usize,
    },
    /// It was made before, and stands in a part of this folder or of another one.
    Kept {
        /// Whether it stands in this folder.
        at_home: bool,
    },
}

/// What is to be made, and how.
pub(crate) struct Work<'a> {
    /// The plan.
    pub plan: &'a Plan,
    /// The share of it.
    pub shard: Shard,
    /// How many threads.
    pub jobs: usize,
    /// Nothing more is made once this is set.
    pub stopped: &'a AtomicBool,
    /// Told of each run as soon as it is made.
    pub made: &'a (dyn Fn() + Sync),
}

/// What takes runs, in blocks: it is told how far the kept ones have been read.
pub(crate) type Take<'a> = &'a mut dyn FnMut(Vec<RunResult>, &Kept) -> Result<(), Error>;

/// Makes those runs of the shard that are not kept and hands all of them to `take`, in order and
/// in blocks that last about a second at most. `places` are counted within the shard. Returns how
/// many were taken: fewer than there are places only if the work was stopped, and then nothing
/// that was made is lost.
///
/// # Errors
/// When a part cannot be read, or what `take` returned; nothing more is run then.
#[cfg(test)]
pub(crate) fn sweep(
    work: &Work<'_>,
    places: Range<u64>,
    kept: &mut Kept,
    take: Take<'_>,
) -> Result<u64, Error> {
    sweep_showing(work, &|_| {}, places, kept, take)
}

/// The same, with a status that is told of the runs under way.
fn sweep_showing(
    work: &Work<'_>,
    status: Status<'_>,
    places: Range<u64>,
    kept: &mut Kept,
    take: Take<'_>,
) -> Result<u64, Error> {
    let mut owned = |block: Vec<&mut Option<RunResult>>, kept: &Kept| {
        take(block.into_iter().filter_map(Option::take).collect(), kept)
    };
    sweep_with(work, status, places, kept, &Some, &mut owned)
}

/// The same, with a status that is told of the runs under way.
pub(crate) fn run_in_memory_showing(
    work: &Work<'_>,
    status: Status<'_>,
    take: &mut dyn FnMut(RunResult) -> Result<(), Error>,
) -> Result<u64, Error> {
    let mut all = |block: Vec<RunResult>, _: &Kept| block.into_iter().try_for_each(&mut *take);
    sweep_showing(work, status, 0..work.plan.runs(), &mut Kept::default(), &mut all)
}

/// Makes the run at a place of the shard, unless the work was stopped.
fn one(work: &Work<'_>, place: u64, worker: usize, probe: &Probe) -> Option<RunResult> {
    if work.stopped.load(Ordering::Relaxed) {
        return None;
    }
    let run = work.shard.run(place);
    let (point, seed) = work.plan.locate(run);
    let simulation = work.plan.points[point].simulation.as_ref();
    let (outcome, wall_ms) = work.plan.verify.timed(simulation, seed, probe)?;
    let origin = Origin::Fresh { wall_ms, worker };
    (work.made)();
    let word = codec::encode(&outcome, simulation.setup());
    Some(RunResult { run, point, outcome, word, origin })
}

#[cfg(test)]
mod tests {
    use std::sync::{Condvar, Mutex};
    use std::thread::{self, ThreadId};
    use std::time::Duration;

    use sim_core::outcome::Verdict;
    use sim_core::protocol::Contract;
    use sim_core::rng::Ratio;
    use sim_core::settings::ConfigError;
    use sim_core::setup::Setup;
    use sim_core::simulation::{Facts, Observed, Simulation, Watch};
    use sim_core::workload::Workload;

    use super::*;
    use crate::base::seeds::Seeds;
    use crate::load::point::Point;
    use crate::runs::plan::tests::plan;
    use crate::runs::run_log::{Appender, Series};
    use crate::runs::verify::Verify;

    /// A simulation that calls a function with the seed before each run.
    struct Hooked(Box<dyn Simulation>, Box<dyn Fn(u64) + Send + Sync>);

    fn hook(plan: &mut Plan, point: usize, before: impl Fn(u64) + Send + Sync + 'static) {
        let inner = plan.points.remove(point);
        let simulation = Box::new(Hooked(inner.simulation, Box::new(before)));
        plan.points.insert(point, Point { simulation, ..inner });
    }

    impl Simulation for Hooked {
        fn observe(&self, seed: u64, watch: Watch<'_>) -> Observed {
            if !matches!(watch, Watch::Trace) {
                self.1(seed);
            }
            self.0.observe(seed, watch)
        }
        fn facts(&self) -> Facts {
            self.0.facts()
        }
        fn config(&self) -> &dyn erased_serde::Serialize {
            self.0.config()
        }
        fn workload(&self) -> &Workload {
            self.0.workload()
        }
        fn load(&self) -> &dyn erased_serde::Serialize {
            self.0.load()
        }
        fn contract(&self) -> Contract {
            self.0.contract()
        }
        fn setup(&self) -> &Setup {
            self.0.setup()
        }
        fn config_errors(&self) -> Vec<ConfigError> {
            self.0.config_errors()
        }
    }

    /// Hands out the runs of a plan of which nothing is kept.
    fn go(
        plan: &Plan,
        shard: Shard,
        jobs: usize,
        stop: &AtomicBool,
        see: &mut dyn FnMut(RunResult),
    ) -> u64 {
        let work = Work { plan, shard, jobs, stopped: stop, made: &|| {} };
        let mut take = |block: Vec<RunResult>, _: &Kept| {
            block.into_iter().for_each(&mut *see);
            Ok(())
        };
        sweep(&work, 0..shard.runs(plan.runs()), &mut Kept::default(), &mut take).expect("a sweep")
    }

    fn all(plan: &Plan, shard: Shard, jobs: usize) -> Vec<(u64, usize, u64)> {
        let mut seen = Vec::new();
        let mut see = |made: RunResult| seen.push((made.run, made.point, made.outcome.fingerprint));
        let made = go(plan, shard, jobs, &AtomicBool::new(false), &mut see);
        assert_eq!(made, shard.runs(plan.runs()));
        seen
    }

    #[test]
    fn runs_come_in_order_and_alike_whatever_the_threads() {
        let plan = plan(Seeds::Range(0, 100));
        let one = all(&plan, Shard::WHOLE, 1);
        assert_eq!(one, all(&plan, Shard::WHOLE, 4));
        assert!(one.iter().enumerate().all(|(index, (run, ..))| index as u64 == *run));
    }

    #[test]
    fn a_slow_run_does_not_hold_up_the_other_threads() {
        // A verified run is repeated beside itself, so it would occupy both threads.
        let mut plan = Plan { verify: Verify(Ratio::NEVER), ..plan(Seeds::Range(0, 40)) };
        let reached = (Mutex::new(false), Condvar::new());
        // The first run lasts until the 21st has begun; the time limit only ends a test that fails.
        hook(&mut plan, 0, move |seed| {
            let (mut is_reached, limit) =
                (reached.0.lock().expect("a lock"), Duration::from_secs(60));
            *is_reached |= seed == 10;
            reached.1.notify_all();
            let waited = reached.1.wait_timeout_while(is_reached, limit, |is| seed == 0 && !*is);
            let timed_out = waited.expect("a lock").1.timed_out();
            assert!(!timed_out, "the other thread waited");
        });
        assert_eq!(go(&plan, Shard::WHOLE, 2, &AtomicBool::new(false), &mut hook_passed), 80);
    }

    /// A hook that fails makes its run panicked, or nondeterministic if only some of its repeats fail.
    fn hook_passed(made: RunResult) {
        let Outcome { verdict, reason, .. } = made.outcome;
        assert!(!matches!(verdict, Verdict::Panicked | Verdict::Nondeterministic), "{reason}");
    }

    /// Notes whether the thread that made it drops it.
    struct Owned<'a>(ThreadId, &'a Mutex<Vec<bool>>);

    impl Drop for Owned<'_> {
        fn drop(&mut self) {
            self.1.lock().expect("a lock").push(self.0 == thread::current().id());
        }
    }

    #[test]
    fn a_run_is_freed_by_the_thread_that_made_it_until_the_last_is_taken() {
        let (plan, dropped) = (plan(Seeds::Range(0, 1_000)), Mutex::new(Vec::new()));
        let stopped = &AtomicBool::new(false);
        let work = Work { plan: &plan, shard: Shard::WHOLE, jobs: 3, stopped, made: &|| {} };
        let (prepare, mut before_the_end) =
            (|_| Owned(thread::current().id(), &dropped), Vec::new());
        let mut take = |_: Vec<&mut Owned<'_>>, _: &Kept| {
            before_the_end.clone_from(&dropped.lock().expect("a lock"));
            Ok(())
        };
        sweep_with(&work, &|_| {}, 0..2_000, &mut Kept::default(), &prepare, &mut take)
            .expect("a sweep");
        assert!(!before_the_end.is_empty() && !before_the_end.contains(&false));
        assert_eq!(dropped.lock().expect("a lock").len(), 2_000);
    }

    #[test]
    fn one_job_is_the_thread_of_the_caller() {
        let (mut plan, caller) = (plan(Seeds::Range(0, 20)), thread::current().id());
        hook(&mut plan, 0, move |_| assert_eq!(thread::current().id(), caller));
        assert_eq!(go(&plan, Shard::WHOLE, 1, &AtomicBool::new(false), &mut hook_passed), 40);
    }

    #[test]
    fn a_verified_run_is_repeated_beside_itself() {
        let mut plan = plan(Seeds::Range(0, 1));
        let begun = (Mutex::new(0), Condvar::new());
        // Each run lasts until a second has begun; the time limit only ends a test that fails.
        hook(&mut plan, 0, move |_| {
            let mut count = begun.0.lock().expect("a lock");
            *count += 1;
            begun.1.notify_all();
            let waited = begun.1.wait_timeout_while(count, Duration::from_secs(60), |it| *it < 2);
            assert!(!waited.expect("a lock").1.timed_out(), "the other thread waited");
        });
        let mut see = |made: RunResult| assert_eq!(made.outcome.verdict, Verdict::Pass);
        assert_eq!(go(&plan, Shard::WHOLE, 2, &AtomicBool::new(false), &mut see), 2);
    }

    #[test]
    fn of_several_stored_runs_that_cannot_be_read_the_first_is_named() {
        let plan = plan(Seeds::Range(0, 300));
        let folder = std::env::temp_dir().join(format!("synod-unread-{}", std::process::id()));
        std::fs::create_dir_all(&folder).expect("a folder");
        let series = Series::new("id", "seeds-0".into());
        let mut appender = Appender::new(&series, &folder, "all");
        go(&plan, Shard::WHOLE, 2, &AtomicBool::new(false), &mut |made| {
            let word = if made.run < 411 { &made.word } else { "AAAA" };
            appender.append(made.run, word, &Kept::default()).expect("a line");
        });
        appender.finish().expect("a part");
        for jobs in [1, 2, 8] {
            let parts = series.parts(&folder, None).expect("a folder");
            let mut kept = Kept::open(&series, parts, Vec::new()).expect("a part");
            let stopped = &AtomicBool::new(true);
            let work = Work { plan: &plan, shard: Shard::WHOLE, jobs, stopped, made: &|| {} };
            let error = sweep(&work, 0..600, &mut kept, &mut |_, _| Ok(())).expect_err("a mistake");
            assert!(error.to_string().starts_with("run 411 of "), "{error}");
        }
        std::fs::remove_dir_all(&folder).expect("the folder goes");
    }

    #[test]
    fn the_shards_of_a_sweep_are_the_sweep() {
        let plan = plan(Seeds::Range(0, 50));
        let shards = ["0/3", "1/3", "2/3"].map(|shard| shard.parse().expect("a shard"));
        let mut union: Vec<_> = shards.into_iter().flat_map(|shard| all(&plan, shard, 2)).collect();
        union.sort_unstable();
        assert_eq!(union, all(&plan, Shard::WHOLE, 2));
    }

    #[test]
    fn a_world_that_comes_down_is_a_row_with_its_seed_and_the_sweep_goes_on() {
        let mut plan = plan(Seeds::Range(0, 10));
        hook(&mut plan, 1, |seed| assert!(seed.is_multiple_of(2), "seed {seed} is odd"));
        let mut panicked = Vec::new();
        let mut see = |made: RunResult| {
            if made.outcome.verdict == Verdict::Panicked {
                panicked.push((made.point, made.outcome.seed, made.outcome.reason));
            }
        };
        assert_eq!(go(&plan, Shard::WHOLE, 2, &AtomicBool::new(false), &mut see), 20);
        let expected: Vec<_> =
            [1, 3, 5, 7, 9].map(|seed| (1, seed, format!("seed {seed} is odd"))).into();
        assert_eq!(panicked, expected);
    }

    #[test]
    fn a_stopped_sweep_hands_on_everything_that_it_made() {
        let plan = plan(Seeds::Range(0, 1_000));
        let (stop, mut runs) = (AtomicBool::new(false), Vec::new());
        let mut see = |made: RunResult| {
            runs.push(made.run);
            if runs.len() == 40 {
                stop.store(true, Ordering::Relaxed);
            }
        };
        let made = go(&plan, Shard::WHOLE, 2, &stop, &mut see);
        assert!((40..2_000).contains(&made), "{made}");
        assert_eq!(runs.len() as u64, made);
        assert!(runs.is_sorted_by(|one, next| one < next), "in order, each once");
    }
}
