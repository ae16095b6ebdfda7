//! A write and a failover, step by step. The tests of the command line have the times and the planted bugs.

use sim_core::id::{NodeId, OpId};
use sim_core::test_cluster::TestCluster;

use super::{Acks, Config, PrimaryBackup, Promote, Timer};
use crate::problem::kv::Request;

const CONTROLLER: u32 = 3;
const CLIENT: u32 = 4;
const ALL: [u32; 5] = [0, 1, 2, CONTROLLER, CLIENT];

/// A write has reached n0 and n2.
fn written(config: Config) -> TestCluster<PrimaryBackup> {
    let mut test = TestCluster::with_clients(4, 1, config, None);
    test.deliver_all(&ALL);
    test.request(CLIENT, OpId::default(), Request::Put { key: 0 });
    test.deliver_all(&[0, 2, CLIENT]);
    test.lose_all();
    test
}

fn lengths(test: &TestCluster<PrimaryBackup>) -> [usize; 3] {
    [0, 1, 2].map(|node| test.state(node).replica().unwrap().log.len())
}

#[test]
fn a_write_waits_until_the_controller_has_removed_a_silent_backup() {
    let mut test = written(Config::default());
    assert!(!test.transcript().contains("Reply"));
    test.fire(CONTROLLER, Timer::Session(NodeId(1)));
    test.deliver_all(&[0, CONTROLLER, CLIENT]);
    assert!(test.transcript().contains("Answered(written)"), "{}", test.transcript());
}

#[test]
fn the_log_of_the_promoted_replica_replaces_the_others() {
    for (promote, primary, length) in [(Promote::InSync, 1, 0), (Promote::Longest, 2, 1)] {
        let mut test = written(Config { acks: Acks::Copies(1), promote, ..Config::default() });
        test.fire(CONTROLLER, Timer::Session(NodeId(0)));
        test.deliver_all(&[1, 2, CONTROLLER]);
        test.deliver_all(&ALL);
        assert_eq!(test.state(CONTROLLER).view().unwrap().primary, Some(NodeId(primary)));
        assert_eq!(lengths(&test), [length; 3]);
    }
}
