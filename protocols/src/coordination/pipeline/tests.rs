//! One job of one stage, step by step. The command line's tests have longer pipelines, with their times and effects.

use sim_core::test_cluster::TestCluster;

use super::*;

const JOB: OpId = OpId { client: sim_core::id::ClientId(0), sequence: 0 };

fn started(config: Config) -> TestCluster<Pipeline> {
    let mut test = TestCluster::<Pipeline>::new(1, config);
    test.request(0, JOB, Start);
    assert_eq!(test.state(0).jobs[&JOB].ending, None);
    test
}

#[test]
fn a_job_ends_with_the_answer_of_its_last_stage() {
    let mut test = started(Config::default());
    test.fire(0, Timer::Agent(JOB, 0, 0));
    assert_eq!(test.state(0).jobs[&JOB].ending, Some(Notice::Ended(JOB, None)));
    assert_eq!(test.timers(0), []);
}

#[test]
fn a_deadline_fails_the_stage_at_work_and_ends_its_calls() {
    let mut test =
        started(Config { deadline: Some(Duration::from_millis(1)), ..Config::default() });
    test.fire(0, Timer::Budget(JOB, 0));
    assert_eq!(test.state(0).jobs[&JOB].ending, Some(Notice::Ended(JOB, Some(0))));
    assert_eq!(test.timers(0), []);
}
