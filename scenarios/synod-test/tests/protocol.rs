//! A test of a state machine.

use protocols::storage::quorum_store::QuorumStore;
use sampling::size;
use synod_test::Test;

#[test]
fn a_protocol_is_tested_by_its_problem() {
    let folder = concat!(env!("CARGO_TARGET_TMPDIR"), "/synod-test/protocol");
    let _ = std::fs::remove_dir_all(folder);
    let test = || {
        Test::protocol::<QuorumStore>()
            .keep_in(folder)
            .set("nodes=3 allow_unsafe=true claim=regularity")
            .runs(20)
    };
    let failure = test().set("read_quorum=1 write_quorum=1").try_run().unwrap_err().to_string();
    assert!(
        failure.contains("`regularity` is violated") && failure.contains("regularity.toml"),
        "{failure}"
    );
    assert!(failure.contains("  Δ "), "no changed field: {failure}");
    assert_eq!(
        test().set("read_quorum=2 write_quorum=2").runs(size(2, 20)).try_run().unwrap().replayed,
        1
    );
}

#[test]
fn a_protocol_has_no_sockets_to_reset() {
    let failure =
        Test::protocol::<QuorumStore>().faults("crash=n0 how=reset").try_run().unwrap_err();
    assert!(failure.to_string().contains("has no sockets to reset"), "{failure}");
}
