//! The metrics of the work problem.

use std::collections::BTreeMap;

use sim_core::checker::End;
use sim_core::gauge::{Gauge, Measure, Reading};
use sim_core::history::Event;
use sim_core::id::{NodeId, NodeSet};
use sim_core::meaning::Better::{Less, More, Neither};
use sim_core::meaning::Described;
use sim_core::service::ServiceRecord;
use sim_core::time::Time;

use super::super::measures::{amount, measure, time};
use super::checkers::Entry;
use super::holders::{self, Execution};
use super::{Job, KEEPER, Load, Notice, Status, Submit, Token};

pub(super) const ALL: &[Described] = &[
    amount(
        "executions_per_job_ratio",
        Less,
        "executions per job",
        "executions that began, divided by the jobs that had one",
    ),
    amount(
        "wasted_work_ms",
        Less,
        "wasted time per job",
        "time in executions other than the one that gave the first result, per job that began",
    ),
    amount(
        "two_holders_ms",
        Less,
        "time with two holders",
        "time in which a job has two holders or more: the mean of the jobs that had, or 0",
    ),
    time(
        "job_wait_ms",
        Less,
        "waiting time of a job",
        "mean time from the submission of a job to its first execution",
    ),
    time(
        "takeover_ms",
        Less,
        "takeover time",
        "mean time from the fault that cost a holder its job, or else from its surrender, to the next execution",
    ),
    amount(
        "tokens_per_job_ratio",
        Less,
        "tokens per job",
        "model tokens of all executions, per job that began",
    ),
    time(
        "job_time_ms",
        Less,
        "time to a result",
        "mean time from the submission of a job to its first result, without failed jobs",
    ),
    amount(
        "results_per_job_ratio",
        Neither("exactly one is best"),
        "results per job",
        "results that the resource accepted, per job",
    ),
    amount(
        "failed_jobs_ratio",
        Less,
        "failed jobs",
        "share of the jobs that used up their attempts",
    ),
    amount(
        "queued_jobs_ratio",
        Less,
        "jobs that had to queue",
        "share of the jobs that found no free worker when they arrived",
    ),
    amount(
        "spare_worker_ratio",
        More,
        "expiries with a free worker",
        "share of the expired leases of open jobs at which a worker was up and held no job",
    ),
    amount(
        "price_per_job_units",
        Less,
        "cost per job",
        "price of all executions, per job that began",
    ),
    Described::PRICE,
    time(
        "takeover_max_ms",
        Less,
        "longest takeover",
        "the longest of the times whose mean is `takeover_ms`",
    ),
    Described::AVAILABILITY,
    Described::VOTERS_LEFT,
    Described::VOTERS,
];

/// What happened to a job.
#[derive(Default)]
struct Course {
    submitted: Time,
    /// In the order in which they began.
    executions: Vec<Execution>,
    first_result: Option<(Token, Time)>,
    results: u32,
    has_failed: bool,
    /// Whether it left the queue without a result, so that nobody will take it over.
    is_closed: bool,
}

impl Course {
    /// The milliseconds with two holders or more.
    fn overlap(&self, end: Time) -> f64 {
        let periods = holders::overlaps(&self.executions, end);
        periods.iter().fold(0.0, |sum, [from, to]| sum + to.since(*from).as_millis_f64())
    }

    fn takeovers(&self, job: Job, end: Time) -> Vec<Measure> {
        holders::takeovers(
            &self.executions,
            job == Job::Lock,
            self.first_result.is_none() && !self.is_closed,
            end,
        )
    }

    fn wasted(&self, end: Time) -> f64 {
        let is_useful = |it: &Execution| match self.first_result {
            Some((token, _)) => it.token == token,
            None => it.ended.is_none(),
        };
        let wasted = self.executions.iter().filter(|it| !is_useful(it));
        wasted.fold(0.0, |sum, it| sum + it.ended.unwrap_or(end).since(it.began).as_millis_f64())
    }
}

/// The time until an event, censored if it has not come by the end.
fn between(from: Time, to: Option<Time>, end: Time) -> Measure {
    match to {
        Some(to) => Measure::Value(to.since(from).as_millis_f64()),
        None => Measure::Censored(end.since(from).as_millis_f64()),
    }
}

/// The mean, which is censored if one of the values is.
fn mean(values: impl IntoIterator<Item = Measure>) -> Measure {
    let (mut sum, mut count, mut is_censored) = (0.0, 0.0, false);
    for value in values {
        let (Measure::Value(number) | Measure::Censored(number)) = value else { continue };
        (sum, count) = (sum + number, count + 1.0);
        is_censored |= matches!(value, Measure::Censored(_));
    }
    if is_censored { Measure::Censored(sum / count) } else { quotient(sum, count) }
}

/// The longest time, which is censored if one of them is.
fn longest(values: impl IntoIterator<Item = Measure>) -> Measure {
    values.into_iter().fold(Measure::None, |known, next| match (known, next) {
        (Measure::None, other) | (other, Measure::None) => other,
        (Measure::Value(one), Measure::Value(other)) => Measure::Value(one.max(other)),
        (
            Measure::Value(one) | Measure::Censored(one),
            Measure::Value(other) | Measure::Censored(other),
        ) => Measure::Censored(one.max(other)),
    })
}

fn quotient(sum: f64, count: f64) -> Measure {
    measure((count > 0.0).then(|| sum / count))
}

/// How many of some events had a feature.
#[derive(Default)]
struct Share {
    hits: u32,
    all: u32,
}

impl Share {
    fn add(&mut self, is_hit: bool) {
        self.hits += u32::from(is_hit);
        self.all += 1;
    }

    fn measure(&self) -> Measure {
        quotient(self.hits.into(), self.all.into())
    }
}

/// Collects the executions of all jobs.
#[derive(Default)]
pub(super) struct Executions {
    costs: Load,
    tokens: u64,
    price: f64,
    /// When each task was first submitted.
    requested: BTreeMap<Job, Time>,
    jobs: BTreeMap<Job, Course>,
    workers_up: NodeSet,
    /// The job of each busy worker, and the place of its execution.
    busy: BTreeMap<NodeId, (Job, usize)>,
    /// The number of jobs that have had an execution.
    begun: usize,
    queued: Share,
    spare: Share,
}

impl Executions {
    pub(super) fn new(costs: Load) -> Self {
        Self { costs, ..Self::default() }
    }

    fn course(&mut self, job: Job, at: Time) -> &mut Course {
        let submitted = self.requested.get(&job).copied().unwrap_or(at);
        self.jobs.entry(job).or_insert_with(|| Course { submitted, ..Course::default() })
    }

    fn free_workers(&self) -> usize {
        (self.workers_up.len() as usize).saturating_sub(self.busy.len())
    }

    fn end_execution(&mut self, worker: NodeId, at: Time) {
        if let Some((job, place)) = self.busy.remove(&worker) {
            self.course(job, at).executions[place].end(at);
        }
    }

    fn read(&mut self, notice: &Notice, node: NodeId, at: Time) {
        match *notice {
            Notice::Queued { job, .. } => {
                self.queued.add(self.free_workers() <= self.jobs.len() - self.begun);
                self.course(job, at);
            }
            Notice::Began(job, token) => {
                let executions = &mut self.course(job, at).executions;
                let place = executions.len();
                if let Some(last) = executions.last_mut().filter(|last| last.ended.is_none()) {
                    last.give_way();
                }
                executions.push(Execution::new(token, at));
                self.busy.insert(node, (job, place));
                self.begun += usize::from(place == 0);
                self.tokens +=
                    self.costs.tokens.as_ref().map_or(0, |cost| u64::from(cost.of(node)));
                self.price += self.costs.price.as_ref().map_or(0.0, |cost| cost.of(node));
            }
            Notice::Ended(..) => self.end_execution(node, at),
            Notice::Wrote(job @ Job::Task(_), token) => {
                let course = self.course(job, at);
                course.first_result.get_or_insert((token, at));
                course.results += 1;
            }
            Notice::Wrote(Job::Lock, token) => {
                let executions = &mut self.course(Job::Lock, at).executions;
                if let Some(writer) = executions.iter_mut().rfind(|it| it.token == token) {
                    writer.wrote();
                }
            }
            Notice::Expired { .. } => self.spare.add(self.free_workers() > 0),
            Notice::Closed(job, status) => {
                let course = self.course(job, at);
                (course.is_closed, course.has_failed) = (true, status == Status::Failed);
            }
            _ => {}
        }
    }
}

impl Gauge<Submit, Notice> for Executions {
    fn observe(&mut self, entry: &Entry) {
        let (node, at) = (entry.node, entry.at);
        match &entry.event {
            Event::Requested { op, .. } => _ = self.requested.entry(Job::Task(*op)).or_insert(at),
            Event::Indicated { indication, .. } => self.read(indication, node, at),
            Event::Booted if node != KEEPER => _ = self.workers_up.insert(node),
            Event::Crashed | Event::Corrupted => {
                self.workers_up.remove(node);
                self.end_execution(node, at);
            }
            Event::Booted | Event::Abandoned { .. } => {}
        }
    }

    fn watched_node(&self) -> Option<NodeId> {
        Some(KEEPER)
    }

    fn record_reach(&mut self, at: Time, running: &NodeSet, connected: &NodeSet) {
        for (&worker, &(job, place)) in &self.busy {
            let course = self.jobs.get_mut(&job).expect("the job of a busy worker has begun");
            let (is_running, is_connected) = (running.contains(worker), connected.contains(worker));
            course.executions[place].reach(at, is_running, is_connected, job == Job::Lock);
        }
    }

    fn service(&self, end: Time) -> Option<ServiceRecord> {
        let lock = self.jobs.get(&Job::Lock)?;
        Some(holders::service(&lock.executions, lock.submitted, end))
    }

    fn tokens(&self) -> Option<u64> {
        self.costs.tokens.as_ref().map(|_| self.tokens)
    }

    fn conclude(&mut self, end: &End) -> Reading {
        let (end, begun) = (end.at, self.begun as f64);
        let all = || self.jobs.values();
        let tasks = || self.jobs.range(..Job::Lock).map(|(_, course)| course);
        let of_tasks = |value: fn(&Course) -> f64| mean(tasks().map(value).map(Measure::Value));
        let overlaps = all().map(|it| it.overlap(end));
        let overlap = match mean(overlaps.filter(|it| *it > 0.0).map(Measure::Value)) {
            Measure::None if self.begun > 0 => Measure::Value(0.0),
            mean => mean,
        };
        let executed = tasks().filter(|it| !it.executions.is_empty());
        let unfailed = || all().filter(|it| !it.has_failed);
        let wait =
            |it: &Course| between(it.submitted, it.executions.first().map(|it| it.began), end);
        let result = |it: &Course| between(it.submitted, it.first_result.map(|(_, at)| at), end);
        let measures = vec![
            quotient(all().map(|it| it.executions.len()).sum::<usize>() as f64, begun),
            mean(executed.map(|it| Measure::Value(it.wasted(end)))),
            overlap,
            mean(unfailed().map(wait)),
            mean(self.jobs.iter().flat_map(|(job, it)| it.takeovers(*job, end))),
            self.tokens().map_or(Measure::None, |tokens| quotient(tokens as f64, begun)),
            mean(tasks().filter(|it| !it.has_failed).map(result)),
            of_tasks(|it| it.results.into()),
            of_tasks(|it| f64::from(u8::from(it.has_failed))),
            self.queued.measure(),
            self.spare.measure(),
            self.costs.price.as_ref().map_or(Measure::None, |_| quotient(self.price, begun)),
            self.costs.price.as_ref().map_or(Measure::None, |_| Measure::Value(self.price)),
            longest(self.jobs.iter().flat_map(|(job, it)| it.takeovers(*job, end))),
        ];
        Reading { measures, points: Vec::new() }
    }
}
