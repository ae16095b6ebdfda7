//! Metrics of jobs: whether they succeed, where their time goes, and which effects they repeat.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::checker::End;
use sim_core::gauge::{Gauge, Reading};
use sim_core::history::{Entry, Event};
use sim_core::id::{NodeSet, OpId};
use sim_core::meaning::Better::Less;
use sim_core::meaning::Described;
use sim_core::time::{Duration, Time};

use super::super::measures::{amount, measure};
use super::{MOST_STAGES, Notice, Plan, Stage, Start, Task};

pub(super) const FAILED: &str = "jobs_failed_ratio";
pub(super) const TIME: &str = "job_ms";
pub(super) const REPEATED: &str = "repeated_effects_count";

/// The metric of the time that a job waits for its runner.
pub const DOWNTIME: &str = "runner_down_ms";

/// Declares the metrics, with four for the stage of each number.
macro_rules! metrics {
    ($($number:literal),*) => {
        /// By stage: the metrics of its time, its pauses, its failures and its repeated effects.
        pub const OF_STAGES: [[&str; 4]; MOST_STAGES] = [$([
            concat!("stage_", $number, "_ms"),
            concat!("stage_", $number, "_pauses_ms"),
            concat!("stage_", $number, "_failed_ratio"),
            concat!("stage_", $number, "_repeats_count"),
        ]),*];

        /// The measurements, in the order of [`Stages::conclude`].
        pub(super) const ALL: &[Described] = &[
            amount(FAILED, Less, "failed jobs", "share of the jobs that failed, or did not end"),
            amount(TIME, Less, "time of a job", "mean time from the start to the end of the jobs that succeeded"),
            amount(REPEATED, Less, "repeated effects", "uses of a tool that the same agent had already made for that job and stage; empty without tools"),
            amount(DOWNTIME, Less, "time without a runner", "mean time for which a job waited for its runner to restart"),
            Described::PRICE,
            Described::FAILED_CALLS,
            $(
                amount(OF_STAGES[$number - 1][0], Less, concat!("time of stage ", $number), "mean time in this stage, with repetitions, of the jobs that reached it"),
                amount(OF_STAGES[$number - 1][1], Less, concat!("pauses of stage ", $number), "the part of that time in which its most delayed agent paused between attempts"),
                amount(OF_STAGES[$number - 1][2], Less, concat!("failures of stage ", $number), "share of all jobs that failed in this stage"),
                amount(OF_STAGES[$number - 1][3], Less, concat!("repeated effects of stage ", $number), "repeated effects of this stage; empty without tools"),
            )*
        ];
    };
}
metrics!(1, 2, 3, 4, 5, 6, 7, 8);

/// What is known of one job.
#[derive(Default)]
struct Progress {
    began: Time,
    /// The stage at work, or `None` while the runner is down, and since when.
    current: Option<(Option<usize>, Time)>,
    /// By seat of that stage: the time of its pauses, and the end of the latest.
    pauses: BTreeMap<usize, (Duration, Time)>,
    /// By stage: its time and its pauses.
    spent: BTreeMap<usize, [Duration; 2]>,
    down: Duration,
    /// When it ended, and the stage in which it failed.
    ended: Option<(Time, Option<usize>)>,
}

impl Progress {
    /// Ends what it has been doing.
    fn close(&mut self, now: Time) {
        match self.current.take() {
            Some((Some(stage), since)) => {
                // The end of a stage cuts its last pauses short.
                let paused =
                    |(sum, until): (Duration, Time)| sum.saturating_sub(until.max(now).since(now));
                let longest = std::mem::take(&mut self.pauses).into_values().map(paused).max();
                let [time, pauses] = self.spent.entry(stage).or_default();
                (*time, *pauses) =
                    (*time + now.since(since), *pauses + longest.unwrap_or_default());
            }
            Some((None, since)) => self.down = self.down + now.since(since),
            None => {}
        }
    }
}

pub(super) struct Stages {
    plan: Plan,
    stages: Vec<Stage>,
    jobs: BTreeMap<OpId, Progress>,
    effects: BTreeSet<(Task, usize)>,
    /// By stage: its repeated effects.
    repeats: [u64; MOST_STAGES],
    failed_calls: u64,
    tokens: Option<u64>,
    price: Option<f64>,
}

fn mean(values: impl Iterator<Item = f64>) -> Option<f64> {
    let (sum, count) = values.fold((0.0, 0.0), |(sum, count), value| (sum + value, count + 1.0));
    (count > 0.0).then(|| sum / count)
}

impl Stages {
    pub(super) fn new(plan: Plan) -> Self {
        let (tokens, price) = plan.cost(0);
        Self {
            stages: plan.stages(),
            plan,
            jobs: BTreeMap::new(),
            effects: BTreeSet::new(),
            repeats: [0; MOST_STAGES],
            failed_calls: 0,
            tokens: tokens.map(|_| 0),
            price: price.map(|_| 0.0),
        }
    }

    fn note(&mut self, notice: Notice, now: Time) {
        match notice {
            Notice::Began(job, stage) => {
                let job = self.jobs.entry(job).or_default();
                job.close(now);
                job.current = Some((Some(stage), now));
            }
            Notice::Charged(task) => {
                let (tokens, price) = self.plan.cost(self.stages[task.stage].agents[task.seat]);
                self.tokens = self.tokens.zip(tokens).map(|(sum, each)| sum.saturating_add(each));
                self.price = self.price.zip(price).map(|(sum, each)| sum + each);
            }
            Notice::Failed(task, pause) => {
                self.failed_calls += 1;
                let own =
                    self.jobs.entry(task.job).or_default().pauses.entry(task.seat).or_default();
                *own = (own.0 + pause, now + pause);
            }
            Notice::Effect(task, tool) => {
                self.repeats[task.stage] += u64::from(!self.effects.insert((task, tool)));
            }
            Notice::Ended(job, failed) => {
                let job = self.jobs.entry(job).or_default();
                job.close(now);
                job.ended.get_or_insert((now, failed));
            }
        }
    }

    fn of_stage(&self, number: usize) -> [Option<f64>; 4] {
        let Some(stage) = self.stages.get(number) else { return [None; 4] };
        let spent = |part: usize| {
            mean(
                self.jobs
                    .values()
                    .filter_map(|it| Some(it.spent.get(&number)?[part].as_millis_f64())),
            )
        };
        let fails_here = |job: &Progress| job.ended.is_some_and(|(_, stage)| stage == Some(number));
        [
            spent(0),
            spent(1),
            mean(self.jobs.values().map(|job| f64::from(fails_here(job)))),
            (!stage.tools.is_empty()).then_some(self.repeats[number] as f64),
        ]
    }
}

impl Gauge<Start, Notice> for Stages {
    fn observe(&mut self, entry: &Entry<Start, Notice>) {
        match entry.event {
            Event::Requested { op, reached, .. } => {
                let current = (!reached).then_some((None, entry.at));
                self.jobs.entry(op).or_insert(Progress {
                    began: entry.at,
                    current,
                    ..Progress::default()
                });
            }
            Event::Indicated { indication, .. } => self.note(indication, entry.at),
            Event::Crashed => {
                for job in self.jobs.values_mut().filter(|job| job.ended.is_none()) {
                    job.close(entry.at);
                    job.current = Some((None, entry.at));
                }
            }
            _ => {}
        }
    }

    fn tokens(&self) -> Option<u64> {
        self.tokens
    }

    fn is_complete(&self, _: &NodeSet) -> bool {
        self.jobs.values().all(|job| job.ended.is_some())
    }

    fn conclude(&mut self, end: &End) -> Reading {
        self.jobs.values_mut().for_each(|job| job.close(end.at));
        let time = |job: &Progress| match job.ended {
            Some((at, None)) => Some(at.since(job.began).as_millis_f64()),
            _ => None,
        };
        let has_tools = self.stages.iter().any(|stage| !stage.tools.is_empty());

        let mut values = vec![
            mean(self.jobs.values().map(|job| f64::from(time(job).is_none()))),
            mean(self.jobs.values().filter_map(time)),
            has_tools.then(|| self.repeats.iter().sum::<u64>() as f64),
            mean(self.jobs.values().map(|job| job.down.as_millis_f64())),
            self.price,
            Some(self.failed_calls as f64),
        ];
        values.extend((0..MOST_STAGES).flat_map(|number| self.of_stage(number)));
        Reading { measures: values.into_iter().map(measure).collect(), points: Vec::new() }
    }
}
