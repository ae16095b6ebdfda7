//! Further seeds for the worst cases of each group.
//!
//! An election takes a second round in one run of ten, and a third in one of a hundred, so the worst of ten runs says
//! little. A timeout that always expires at the same time needs no more. Runs go where they can still change a maximum.

use rayon::prelude::*;
use records::outage::UNAVAILABLE;
use reports::stats::CensoredSample;
use sim_core::outcome::{Outcome, Verdict};

use super::Study;
use super::figure::Outage;
use super::run::{Runner, Runs};
use crate::base::error::Error;
use crate::base::pool::pool;

/// The most seeds of a case.
pub(crate) const MOST_SEEDS: u64 = 200;

/// All further runs together have at most so many times the events of the first ones. A bound in events, and not in
/// seconds, gives the same result on a slow machine.
pub(crate) const MOST_WORK: f64 = 1.5;

/// The seeds that each case gets in a round.
const ROUND: u64 = 10;

/// Outages vary widely if the shortest is below this share of the longest.
const NARROW: f64 = 0.9;

impl Study {
    /// Adds rounds of runs for as long as some worst case varies widely, and the bounds allow.
    pub(crate) fn run_further(&self, runner: &Runner<'_>, runs: &mut Runs) -> Result<(), Error> {
        let plan = &self.plan;
        let first_new = plan.seeds.get(plan.seeds.len() - 1) + 1;
        let total = |runs: &Runs| runs.events.iter().sum::<u64>() as f64;
        let most_events = (1.0 + MOST_WORK) * total(runs);
        let pool = pool(runner.jobs)?;

        loop {
            let (mut round, mut events) = (Vec::new(), 0);
            for point in self.open_cases(runs) {
                let made = runs.aggregates[point].runs;
                let first = first_new + made - plan.seeds.len();
                round.extend((first..first + ROUND).map(|seed| (point, seed)));
                events += runs.events[point] / made * ROUND;
            }
            if round.is_empty() || total(runs) + events as f64 > most_events {
                return Ok(());
            }

            let run = |&(point, seed): &(usize, u64)| {
                plan.verify.guarded(plan.points[point].simulation.as_ref(), seed)
            };
            let outcomes: Vec<Outcome> =
                pool.install(|| round.par_iter().with_max_len(1).map(run).collect());
            for ((point, _), outcome) in round.iter().zip(&outcomes) {
                runs.add(self, *point, outcome);
            }
        }
    }

    /// The points whose next run may well be the worst of a group, each once.
    fn open_cases(&self, runs: &Runs) -> Vec<usize> {
        let mut open = Vec::new();
        for group in &self.groups {
            // The shortest, the median and the longest outage of each case that has one.
            let (mut cases, mut is_settled) = (Vec::new(), false);
            for &point in &group.points {
                let aggregate = &runs.aggregates[point];
                is_settled |= aggregate.count(Verdict::Pass) < aggregate.runs;
                match Outage::of(&self.plan.points[point], aggregate) {
                    Outage::Of(longest) => {
                        let sample =
                            CensoredSample::new(aggregate.samples[UNAVAILABLE].iter().copied());
                        let median = sample.median().map_or(longest, |seen| seen.value);
                        cases.push((
                            point,
                            [sample.ended().first().copied().unwrap_or(0.0), median, longest],
                        ));
                    }
                    Outage::None(_) => {}
                    Outage::Unfinished(_) | Outage::Never(_) => is_settled = true,
                }
            }

            let highest_median =
                cases.iter().map(|(_, [_, median, _])| *median).fold(0.0, f64::max);
            for (point, [shortest, _, longest]) in cases.into_iter().filter(|_| !is_settled) {
                let has_room = runs.aggregates[point].runs + ROUND <= MOST_SEEDS;
                if has_room && longest >= highest_median && shortest < NARROW * longest {
                    open.push(point);
                }
            }
        }
        open.sort_unstable();
        open.dedup();
        open
    }
}
