//! Each crate of this build keeps its promises under faults, and gives the same run twice.

use std::process::Command;

#[test]
fn each_crate_passes_and_is_repeatable() {
    let crates = [
        ("foca", cfg!(feature = "foca")),
        ("omnipaxos", cfg!(feature = "omnipaxos")),
        ("quepaxa", cfg!(feature = "quepaxa")),
        ("tikv-raft", cfg!(feature = "tikv-raft")),
    ];
    assert!(crates.iter().any(|it| it.1), "no crate is switched on");
    for (name, _) in crates.into_iter().filter(|it| it.1) {
        let run = || {
            let words = ["run", name, "partition=minority", "--format", "json"];
            let said = Command::new(env!("CARGO_BIN_EXE_guests"))
                .args(words)
                .output()
                .expect("the program");
            assert!(said.status.success(), "{name}: {said:?}");
            said.stdout
        };
        assert_eq!(run(), run(), "{name}");
    }
}
