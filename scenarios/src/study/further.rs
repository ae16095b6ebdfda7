//! Further runs for each group, which look for its rare slow paths.
//!
//! An election takes a second round in one run of ten, and Sentinel's costs minutes in one of fifty. A few seeds of each
//! case cannot show that. So the cases of a group that have a failover take turns, each run with a seed of its own.
//! Nothing is provoked, so these runs also tell how often a path is taken.

use rayon::prelude::*;
use records::outage::UNAVAILABLE;
use reports::stats::CensoredSample;
use sim_core::coverage::CoverageMark;
use sim_core::outcome::Outcome;

use super::figure::Outage;
use super::run::{Runner, Runs};
use super::{Group, Sought, Study};
use crate::base::error::Error;
use crate::base::pool::pool;
use crate::base::seeds::Seeds;
use crate::base::status::Status;
use crate::findings::loss::FAILOVER;
use crate::load::open::RUNS_FOR_RARE_PATHS;

/// The coverage marks of an election without a winner, among servers and among Sentinels.
pub(crate) const SPLIT_VOTES: [&str; 2] = [CoverageMark::SPLIT_VOTE.name, "sentinels_split"];

/// The seeds that every case gets, unless the user gives some. They show which cases are worth more.
pub(crate) const FIRST_SEEDS: Seeds = Seeds::Range(0, 2);

/// The runs of a group if no limit depends on its worst one.
const RUNS_WITHOUT_LIMIT: u64 = 40;

impl Study {
    /// The independent runs that a group gets at most.
    pub(crate) fn runs_of_group(&self) -> u64 {
        let has_limit = self.plan.points[0].limits_harm();
        if has_limit { RUNS_FOR_RARE_PATHS } else { RUNS_WITHOUT_LIMIT }
    }

    /// Adds runs to each group, unless its first runs have settled it.
    pub(crate) fn run_further(&self, runner: &Runner<'_>, runs: &mut Runs) -> Result<(), Error> {
        let wanted = self.runs_of_group();
        let (plan, shared) = (&self.plan, self.plan.seeds.len());
        let statuses = Vec::from_iter(self.judge(runs).groups.iter().map(|it| it.status()));

        // Groups that share cases share their further runs too.
        let (mut round, mut counts) = (Vec::new(), vec![0; plan.points.len()]);
        for (group, status) in self.groups.iter().zip(statuses) {
            let cases = self.open_cases(group, status, runs);
            let made: u64 = cases.iter().map(|point| counts[*point]).sum();
            for turn in (shared + made..wanted).filter(|_| !cases.is_empty()) {
                let point =
                    *cases.iter().min_by_key(|point| counts[**point]).expect("there is one");
                counts[point] += 1;
                round.push((point, plan.seeds.get(shared - 1) + 1 + turn));
            }
        }

        let run = |&(point, seed): &(usize, u64)| {
            plan.verify.guarded(plan.points[point].simulation.as_ref(), seed)
        };
        let pool = pool(runner.jobs)?;
        // An outcome has the requests of its run, so only a few are kept at once.
        for part in round.chunks(64) {
            let outcomes: Vec<Outcome> =
                pool.install(|| part.par_iter().with_max_len(1).map(run).collect());
            for ((point, _), outcome) in part.iter().zip(&outcomes) {
                runs.add(self, *point, outcome);
            }
        }
        Ok(())
    }

    /// The cases of a group in which a slow path could be the worst run.
    fn open_cases(&self, group: &Group, status: Status, runs: &Runs) -> Vec<usize> {
        // A group that has failed needs more runs only to tell how often, if chance had a part in it.
        let has_split = |point: &usize| {
            let marks = &runs.aggregates[*point].marks;
            SPLIT_VOTES.iter().any(|name| marks.get(name).is_some_and(|it| it.runs > 0))
        };
        let has_failed = status >= Status::Missed && !group.points.iter().any(has_split);
        if group.sought != Sought::Recovery || has_failed {
            return Vec::new();
        }

        let mut medians = Vec::new();
        for &point in &group.points {
            let aggregate = &runs.aggregates[point];
            match Outage::of(&self.plan.points[point], aggregate) {
                Outage::Unfinished(_) | Outage::Never(_) => return Vec::new(),
                Outage::None(_) => medians.push(0.0),
                Outage::Of(longest) => {
                    let sample =
                        CensoredSample::new(aggregate.samples[UNAVAILABLE].iter().copied());
                    medians.push(sample.median().map_or(longest, |seen| seen.value));
                }
            }
        }

        let highest = medians.iter().copied().fold(0.0, f64::max);
        let mut open = Vec::new();
        for (&point, median) in group.points.iter().zip(medians) {
            let failovers = runs.aggregates[point].samples.get(FAILOVER);
            if 2.0 * median >= highest || failovers.is_some_and(|all| !all.is_empty()) {
                open.push(point);
            }
        }
        open
    }
}
