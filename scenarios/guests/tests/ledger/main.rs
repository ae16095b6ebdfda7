//! The tutorial "Test a tokio service": axum, reqwest and `std::fs`, without and with its fix.

#![cfg(all(target_os = "linux", target_env = "gnu"))]
#![expect(
    clippy::disallowed_types,
    clippy::duplicate_mod,
    reason = "ordinary code, compiled twice"
)]

const TUTORIAL: &str = include_str!("../../../../docs/tokio-service.md");

#[path = "."]
mod faulty {
    macro_rules! fix {
        ($($code:tt)*) => {};
    }
    #[path = "service.rs"]
    mod ledger;
    pub mod cluster;
}

#[path = "."]
mod fixed {
    macro_rules! fix {
        ($($code:tt)*) => { $($code)* };
    }
    #[path = "service.rs"]
    mod ledger;
    pub mod cluster;
}

#[test]
fn the_bug_is_found_as_the_tutorial_shows_and_its_fix_passes() {
    let folder = concat!(env!("CARGO_TARGET_TMPDIR"), "/ledger");
    _ = std::fs::remove_dir_all(folder);

    let test = faulty::cluster::cluster().keep_in(folder).shrink_for(std::time::Duration::MAX);
    let failure = test.try_run().unwrap_err().to_string();
    let (_, story) = TUTORIAL.split_once("```text\n").unwrap();
    for part in story.split_once("\nkept").unwrap().0.split(['\n', '…']) {
        assert!(failure.contains(part), "no `{part}` in:\n{failure}");
    }

    assert_eq!(fixed::cluster::cluster().keep_in(folder).runs(32).try_run().unwrap().replayed, 1);
}

#[test]
fn the_tutorial_has_this_code() {
    let (before, rest) = include_str!("service.rs").split_once("            fix! { ").unwrap();
    let (fix, after) = rest.split_once(" }\n").unwrap();
    let (_, test) = include_str!("cluster.rs").split_once("ledger;\n").unwrap();
    for code in [&format!("{before}{after}"), fix, &test.replace("pub ", "")] {
        assert!(TUTORIAL.contains(code), "the tutorial lacks:\n{code}");
    }
}
