//! The checkers and metrics of the work problem, on written histories with one event each second.

use sim_core::gauge::Measure;
use sim_core::history::Event;

use super::super::bench::{Bench, Happening, end, measured};
use super::Notice::{Accepted, Began, Closed, Ended, Expired, Queued, Restored, Wrote};
use super::*;

const fn task(sequence: u32) -> Job {
    Job::Task(OpId { client: ClientId(0), sequence })
}

const A: Job = task(0);
const B: Job = task(1);

const fn at(node: u32, indication: Notice) -> Happening<Work> {
    (node, 0, Event::Indicated { answers: None, indication })
}

const fn queued(job: Job, seconds: u64) -> Happening<Work> {
    at(0, Queued { job, takes: Duration::from_secs(seconds) })
}

fn found(history: &[Happening<Work>], until: u64) -> Vec<(&'static str, String)> {
    Bench::<Work>::after(history.to_vec()).conclude(&end(until, Some(0), &[0, 1, 2]))
}

fn broken(history: &[Happening<Work>], until: u64) -> Vec<&'static str> {
    found(history, until).into_iter().map(|(property, _)| property).collect()
}

#[test]
fn holders_of_one_job_must_not_overlap() {
    let (first, second) = (at(1, Began(A, 1)), at(2, Began(A, 2)));
    assert_eq!(broken(&[first.clone(), second.clone()], 2), [ONE_HOLDER]);
    assert!(broken(&[first.clone(), at(2, Began(B, 2))], 2).is_empty());
    for between in [at(1, Ended(A, 1)), (1, 0, Event::Crashed)] {
        assert!(broken(&[first.clone(), between, second.clone()], 3).is_empty());
    }
}

#[test]
fn task_has_one_result_and_lock_many_in_order() {
    let writes = |job, tokens: [Token; 2]| broken(&tokens.map(|it| at(0, Wrote(job, it))), 2);
    assert_eq!(writes(A, [1, 2]), [ONE_RESULT]);
    assert_eq!(writes(A, [2, 1]), [ONE_RESULT, TOKEN_ORDER]);
    assert!(writes(Job::Lock, [1, 1]).is_empty());
    assert_eq!(writes(Job::Lock, [2, 1]), [TOKEN_ORDER]);
}

#[test]
fn job_is_lost_by_a_restart_or_an_early_acknowledgement() {
    let restart = |jobs| broken(&[at(0, Accepted(A)), at(0, Restored(jobs))], 99);
    assert_eq!(restart(Vec::new()), [NO_JOB_LOST, TERMINATION]);
    assert!(restart(vec![(A, Status::Done)]).is_empty());
    let removed = [queued(A, 5), at(0, Closed(A, Status::Removed)), at(0, Wrote(A, 1))];
    assert!(broken(&removed[..2], 15).is_empty());
    assert_eq!(broken(&removed[..2], 16), [NO_JOB_LOST]);
    assert!(broken(&removed, 99).is_empty());
    assert!(broken(&[queued(A, 5), at(0, Closed(A, Status::Failed))], 99).is_empty());
}

#[test]
fn only_the_oldest_task_is_due() {
    let history = [queued(A, 5), queued(B, 5), at(0, Wrote(A, 1))];
    assert!(broken(&history, 16).is_empty());
    assert_eq!(broken(&history, 17), [TERMINATION]);
    let passed_over = [queued(A, 5), queued(B, 5), at(0, Wrote(B, 1))];
    assert_eq!(broken(&passed_over, 15), [TERMINATION]);
    assert!(broken(&[queued(Job::Lock, 5)], 99).is_empty());
}

#[test]
fn stall_names_the_lease_only_if_work_outlasts_it() {
    let witness = |lease| {
        let expired = at(0, Expired { job: A, unrenewed: Some(Duration::from_secs(lease)) });
        found(&[queued(A, 5), expired.clone(), expired], 99).remove(0).1
    };
    assert!(witness(3).contains("its 5 s of work outlast a lease of 3 s that is not renewed"));
    assert_eq!(witness(6), "job c0.0 does not end: 2 leases on it expired");
}

#[test]
fn metrics_count_overlaps_once_and_gaps_as_takeovers() {
    let history = [
        queued(A, 3),
        at(1, Began(A, 1)),
        (1, 0, Event::Crashed),
        at(2, Began(A, 2)),
        at(3, Began(A, 3)),
        at(4, Began(A, 4)),
        at(2, Ended(A, 2)),
        at(3, Ended(A, 3)),
        at(4, Ended(A, 4)),
        at(0, Wrote(A, 2)),
        queued(B, 3),
    ];
    let all = measured::<Work>(history, 13);
    for (metric, value) in [
        ("executions_per_job_ratio", Measure::Value(4.0)),
        ("wasted_work_ms", Measure::Value(7_000.0)),
        ("two_holders_ms", Measure::Value(3_000.0)),
        ("takeover_ms", Measure::Value(1_000.0)),
        ("job_wait_ms", Measure::Censored(2_000.0)),
        ("job_time_ms", Measure::Censored(6_000.0)),
        ("results_per_job_ratio", Measure::Value(0.5)),
        ("tokens_per_job_ratio", Measure::None),
    ] {
        assert_eq!(all[metric], value, "{metric}");
    }
}
