//! A run that goes on from a copy of a boot must be the run that boots.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use records::guard::counted;
use sim_core::outcome::Verdict;

use crate::load::scenario::{Overrides, load};
use crate::search::base::Style;
use crate::search::cases::Swarm;

const PACKAGE: &str = env!("CARGO_MANIFEST_DIR");

/// Makes a run as a search does, and compares it with its repetition. Returns whether it has gone on from a copy.
fn is_from_copy(file: &Path, settings: &[&str]) -> bool {
    let set = settings.iter().map(|it| it.to_string()).collect();
    let overrides = Overrides { set, ..Overrides::default() };
    let (scenarios, _) = load(&[file.display().to_string()], &overrides, false).unwrap();
    let simulation = &scenarios[0].points[0].simulation;
    let programs = simulation.programs().unwrap();
    programs.admit().unwrap();

    let (outcome, _) = counted(simulation.as_ref(), 2);
    let (evidence, (again, of_again)) = (programs.last_evidence(), programs.repeat(2));
    assert_eq!(outcome.verdict, Verdict::Pass, "{settings:?}: {}", outcome.reason);
    assert_eq!(
        (outcome.fingerprint, evidence.contents, evidence.calls),
        (again, of_again.contents, of_again.calls),
        "{settings:?}"
    );
    assert!(evidence.goals.values().all(|goal| goal.is_reached), "{settings:?}");
    assert!(!of_again.is_from_copy);
    evidence.is_from_copy
}

/// A file of machines for `copied.c`, whose client succeeds once that has made its checks.
fn file_of_probe(name: &str, arguments: &str) -> PathBuf {
    let folder = std::env::temp_dir().join(format!("synod-{name}-{}", std::process::id()));
    fs::create_dir_all(&folder).unwrap();
    let mut compile = Command::new("cc");
    compile.args(["-std=c23", "-O1", "-Wall", "-Wextra", "-Werror", "-pthread", "-o", "copied"]);
    compile.arg(format!("{PACKAGE}/tests/nodes/copied.c")).current_dir(&folder);
    assert!(compile.status().unwrap().success());

    let text = format!(
        "start_up = '1s'\nnever = ['wrong']\nsometimes = ['all is kept']\n[workload]\nuntil = '1200ms'\n\
         [[machine]]\nname = 'm'\ncommand = './copied {arguments}'\n\
         [client]\nworkload = 'own'\ncommands.run = '/bin/true'\n"
    );
    fs::write(folder.join("cluster.toml"), text).unwrap();
    folder.join("cluster.toml")
}

#[test]
#[ignore = "needs cc"]
fn a_copy_keeps_what_linux_has_for_each_thread() {
    let file = file_of_probe("copied", "");
    assert!(!is_from_copy(&file, &[]));
    assert!(is_from_copy(&file, &[]));
    assert!(is_from_copy(&file, &["workload.until=1500ms"]));

    // This boot has the same key, but another date. So it leaves its tape, and is made again.
    assert!(!is_from_copy(&file, &["protocol.unix_time=1700000000"]));
    assert!(is_from_copy(&file, &["protocol.unix_time=1700000000"]));

    assert!(!is_from_copy(&file, &["protocol.unix_time=1700000000", "protocol.snapshot=false"]));
    fs::remove_dir_all(file.parent().unwrap()).unwrap();
}

#[test]
#[ignore = "needs cc"]
fn a_wake_without_a_waiter_is_no_stop() {
    let file = file_of_probe("wakes", "");
    let (scenarios, _) = load(&[file.display().to_string()], &Overrides::default(), false).unwrap();
    let programs = scenarios[0].points[0].simulation.programs().unwrap();
    programs.admit().unwrap();

    // The probe makes 20,000 of them.
    let (_, evidence) = programs.repeat(2);
    assert!(evidence.goals.values().all(|goal| goal.is_reached));
    assert!(evidence.calls < 10_000, "{}", evidence.calls);
    fs::remove_dir_all(file.parent().unwrap()).unwrap();
}

#[test]
fn the_storms_of_a_search_go_on_from_the_boots_of_its_tours() {
    let file = std::env::temp_dir().join(format!("synod-storms-{}.toml", std::process::id()));
    let text =
        "start_up = '1s'\n[[machine]]\nname = 'db'\ncount = 2\ncommand = '/bin/sleep 9999'\n";
    fs::write(&file, text).unwrap();
    let (scenarios, _) = load(&[file.display().to_string()], &Overrides::default(), false).unwrap();
    scenarios[0].points[0].simulation.programs().unwrap().admit().unwrap();

    let (swarm, mut copied) = (Swarm::of_test(&scenarios[0], None, 100), Vec::new());
    for number in 100..116 {
        let style = swarm.style(number, false, false);
        let case = swarm.case(number, u64::MAX, style).unwrap();
        counted(case.point.simulation.as_ref(), case.seed);
        if style == Style::Episodes {
            copied.push(case.point.simulation.programs().unwrap().last_evidence().is_from_copy);
        }
    }
    assert_eq!(copied, [true; 7]);
    fs::remove_file(file).unwrap();
}

#[test]
#[ignore = "needs cc"]
fn a_boot_that_cannot_be_copied_is_made_in_each_run() {
    let file = file_of_probe("uncopied", "private");
    assert!(!is_from_copy(&file, &[]));
    assert!(!is_from_copy(&file, &[]));
    fs::remove_dir_all(file.parent().unwrap()).unwrap();
}

#[test]
#[ignore = "long: needs etcd, PostgreSQL 15, ZooKeeper and their clients"]
fn runs_of_real_clusters_are_the_same_from_a_copy() {
    for (example, at) in
        [("etcd/cluster", "4500ms"), ("postgres/standby", "1s"), ("zookeeper/cluster", "4500ms")]
    {
        let file = Path::new(PACKAGE).join(format!("examples/{example}.toml"));
        let short = "workload.until=6s";
        assert!(!is_from_copy(&file, &[short]), "{example}");
        for kind in ["crash", "pause"] {
            let length = if kind == "crash" { "restart_after" } else { "for" };
            let fault = format!("fault=[{{kind='{kind}',target='n1',at='{at}',{length}='1s'}}]");
            assert!(is_from_copy(&file, &[short, &fault]), "{example} with a {kind}");
        }

        // This run leaves its tape in the middle of the boot.
        let early = "fault=[{kind='pause',target='n1',on='early-write',nth=3,for='20ms'}]";
        assert!(!is_from_copy(&file, &[short, early]), "{example}");
    }
}
