//! Long and large questions get an answer, and long traces are read a step at a time.

use sampling::{is_whole_range, sample};
use sim_core::outcome::Verdict;
use sim_core::progress::Probe;
use sim_core::simulation::Simulation;
use sim_core::trace::{Link, Step, StepSink, Trace};

use crate::driver::Desk;

fn simulation(text: &str) -> Box<dyn Simulation> {
    let scenario = scenarios::scenario::of_text("long.toml", text);
    scenario.unwrap_or_else(|error| panic!("{error}")).points.remove(0).simulation
}

#[test]
fn the_limit_on_events_follows_from_the_question_unless_it_is_written() {
    let limit = |text: &str| simulation(text).setup().limits.events;
    for entry in protocols::REGISTRY {
        let [minutes, day] = ["2m", "24h"]
            .map(|it| limit(&format!("protocol = '{}'\nduration = '{it}'", entry.name)));
        assert!(day >= 100 * minutes, "{}: {minutes}, then {day}", entry.name);
    }
    let raft = |more: &str| limit(&format!("protocol = 'raft'\nduration = '10m'\n{more}"));
    assert!(raft("rate = '1000/s'") > raft("rate = '10/s'"));
    assert!(raft("nodes = 50") > raft("nodes = 5"));
    assert_eq!(raft("limits.events = 5000"), 5_000);
    assert_eq!(limit("protocol = 'raft'"), 2_000_000);
}

/// A power failure of all after 36,000 requests, so that the nodes boot from packed records and deliver packed entries.
const RESTARTS: &str = "nodes = 3\nclients = 1\nrate = '1000/s'\nduration = '52s'\n\
    fault = [{ kind = 'crash', target = 'all', at = '37s', for = '1s' }]\n";

#[test]
fn a_restart_from_packed_state_passes_and_a_lost_disk_is_found() {
    for protocol in sample(1, ["raft", "raft-kv"]) {
        let text = format!("protocol = '{protocol}'\n{RESTARTS}");
        let outcome = simulation(&text).run(0);
        assert_eq!(outcome.verdict, Verdict::Pass, "{protocol}: {:?}", outcome.breaches);
        let by_region: usize =
            outcome.requests.iter().map(|it| it.in_time.len() + it.late.len()).sum();
        assert!(by_region > 48_000 && by_region <= outcome.latencies.len(), "{by_region}");
    }
    let wiped = |protocol| {
        simulation(&format!("protocol = '{protocol}'\n{}", RESTARTS.replace("'crash'", "'wipe'")))
            .run(0)
    };
    if is_whole_range() {
        assert!(wiped("raft-kv").breaches.iter().any(|it| it.property == "linearizability"));
    }
    let outcome = wiped("raft");
    let agreement =
        outcome.breaches.iter().find(|it| it.property == "agreement").expect("a violation");
    assert!(
        agreement.witness.ends_with("c0.0 was delivered at position 1 long before"),
        "{agreement:?}"
    );
}

/// Keeps all that it is handed, with the descriptions of one step in `every`.
struct Kept {
    trace: Trace,
    every: usize,
}

impl StepSink for Kept {
    fn reads(&mut self, _: &Step) -> bool {
        self.trace.steps.len().is_multiple_of(self.every)
    }

    fn step(&mut self, step: Step) {
        self.trace.steps.push(step);
    }

    fn link(&mut self, link: Link) {
        self.trace.links.push(link);
    }
}

#[test]
fn a_stream_has_the_steps_of_the_trace_and_describes_only_those_that_are_read() {
    for entry in protocols::REGISTRY {
        let simulation = simulation(&format!("protocol = '{}'\nlimits.events = 2000", entry.name));
        let (outcome, trace) = simulation.trace(1);
        let streamed = |every| {
            let mut kept = Kept { trace: Trace::default(), every };
            let (again, schedule) = simulation.stream(1, &mut kept);
            assert_eq!(again, outcome, "{}", entry.name);
            Trace { schedule, ..kept.trace }
        };
        assert_eq!(streamed(1), trace, "{}", entry.name);
        let sparse = streamed(usize::MAX).steps;
        assert!(sparse.iter().map(|it| it.value).eq(trace.steps.iter().map(|it| it.value)));
        assert!(sparse.iter().any(|it| it.text().is_empty()), "{}", entry.name);
    }
}

#[test]
fn a_probe_sees_a_run_advance_and_cancels_it() {
    let year = simulation("protocol = 'raft'\nduration = '8760h'");
    let probe = Probe::default();
    std::thread::scope(|scope| {
        let run = scope.spawn(|| probe.watch(|| year.run(0)));
        while probe.share() == 0.0 {
            std::thread::yield_now();
        }
        probe.cancel();
        assert_eq!(run.join().expect("no panic"), None);
    });
}

#[test]
fn progress_follows_whichever_ends_the_run() {
    for end in ["workload.requests = 2000", "limits.events = 50000"] {
        let text = format!("protocol = 'raft'\nduration = '10h'\nrate = '1000/s'\n{end}");
        let shares = std::sync::Arc::new(std::sync::Mutex::new(Vec::new()));
        let (probe, seen) = (Probe::default(), std::sync::Arc::clone(&shares));
        // The condition is asked at fixed events, so it sees the same shares in each test.
        let sampling = probe.clone().ending_if(move |_| {
            seen.lock().unwrap().push(probe.share());
            false
        });
        sampling.watch(|| simulation(&text).run(0));

        let shares = shares.lock().unwrap();
        let halfway = shares[shares.len() / 2];
        assert!((0.3..0.8).contains(&halfway), "{end}: {halfway}");
    }
}

/// Starts a command, and sends it a signal once it has given an estimate. Returns the cheaper command, the rest of
/// stderr and the exit code.
#[cfg(unix)]
fn interrupted(desk: &Desk, arguments: &str) -> (String, Vec<String>, Option<i32>) {
    use std::io::{BufRead as _, BufReader};
    use std::process::Stdio;

    let mut command = desk.command(&arguments.split(' ').collect::<Vec<_>>());
    let mut child =
        command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("the program");
    let mut lines =
        BufReader::new(child.stderr.take().expect("a pipe")).lines().map_while(Result::ok);
    let estimate = lines.find(|line| line.starts_with("estimate about ")).expect("an estimate");
    crate::driver::signal(&child, "-TERM");
    let (_, cheaper) = estimate.split_once("; cheaper: synod ").expect("a command");
    (cheaper.to_owned(), lines.collect(), child.wait().expect("the program").code())
}

#[cfg(unix)]
#[test]
#[ignore = "long: long runs"]
fn a_sweep_of_years_gives_an_estimate_and_ends_on_a_signal() {
    let (cheaper, rest, code) =
        interrupted(&Desk::new("years"), "raft duration=8760h --seeds 0..4 -j 1");
    assert!(rest.iter().any(|line| line == "interrupted after 0 of 4 runs"), "{rest:?}");
    assert_eq!(code, Some(5));
    assert!(
        cheaper.starts_with("raft -j 1 duration=") && cheaper.ends_with(" --seeds 0..1"),
        "{cheaper}"
    );
}

#[cfg(unix)]
#[test]
#[ignore = "long: long runs"]
fn a_test_and_a_single_run_give_an_estimate() {
    let desk = Desk::new("years_tested");
    desk.put("a.toml", "protocol = 'voting'\nseeds = '0..2'");
    desk.put("b.toml", "protocol = 'pbft'\nduration = '8760h'");
    let (cheaper, _, code) = interrupted(&desk, "test a.toml b.toml -j 1");
    assert!(cheaper.starts_with("test b.toml -j 1 duration="), "{cheaper}");
    assert_eq!(code, Some(5));
    let (cheaper, ..) = interrupted(&desk, "test raft pbft duration=8760h");
    assert!(cheaper.starts_with("test protocol:raft duration="), "{cheaper}");
    let (cheaper, ..) = interrupted(&desk, "swim duration=8760h --seed 3");
    assert!(cheaper.starts_with("swim --seed 3 duration=") && !cheaper.contains("--seeds"));
}

#[test]
fn messages_that_wait_for_a_sync_count_against_the_limit_on_memory() {
    let text = "protocol = 'voting'\nnodes = 300\nsync = '1s'\nlimits.queue = 2000";
    let outcome = simulation(text).run(0);
    assert_eq!(outcome.reason, "memory");
    assert!(outcome.ended.as_millis_f64() < 1e3, "no sync has ended: {}", outcome.ended);
}
