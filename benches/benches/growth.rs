//! How the time grows with the size of a scenario and of a sweep: twice as many members, edits, turns,
//! seconds and points, and how many times as long each takes.
//!
//! Before that, each protocol runs with ten times the nodes, the rate and the length, and each CRDT with ten times the
//! updates. `-- tenfold`, `crdt`, `offline`, `answers`, `thinking` or `twice` chooses one part.
//!
//! A ratio of 2 is linear growth, 4 quadratic, 8 cubic. Members believe something of each other, so
//! there 4 is the least.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::process::{Command, ExitCode};

use benches::clock::Clock;
use scenarios::scenario::of_text;
use scenarios::stopwatch::Stopwatch;
use sim_core::outcome::{Measure, Verdict};

/// Set for the process that is `synod`.
const CHILD: &str = "SYNOD_BENCH_GROWTH";
/// The best of so many times is taken.
const TIMES: u32 = 3;
/// How often each size is doubled.
const DOUBLINGS: u32 = 3;

fn report(what: &str, smallest: u32, mut run: impl FnMut(u32)) {
    println!("{what}");
    println!("{:>10} {:>10} {:>8}", "size", "seconds", "ratio");
    let mut before = None;
    for size in (0..=DOUBLINGS).map(|doubling| smallest << doubling) {
        let mut timed = || {
            let clock = Stopwatch::start();
            run(size);
            clock.seconds()
        };
        let seconds = (0..TIMES).map(|_| timed()).fold(f64::INFINITY, f64::min);
        let ratio = before.map_or(String::new(), |before: f64| format!("{:.1}", seconds / before));
        println!("{size:>10} {seconds:>10.3} {ratio:>8}");
        before = Some(seconds);
    }
    println!();
}

/// Runs the first seed of a scenario.
fn run(text: &str) {
    let scenario = of_text("growth.toml", text).unwrap_or_else(|error| panic!("{error}"));
    scenario.points[0].simulation.run(1);
}

/// The tables of a sweep of so many points, with one run of each.
fn tables(folder: &Path, points: u32) {
    let mut runs =
        "run_id,point_id,seed,protocol,fault_script,size,n,f,verdict,reason,assumptions,\
                    first_violation,first_violation_ms,violations,decide_p50_ms,ops_count,\
                    events_count,trace_hash\n"
            .to_owned();
    let mut timeline =
        "point_id,t_ms,bucket_ms,due_count,ok_count,p50_ms,p99_ms,leader_share\n".to_owned();
    for point in 0..points {
        let row =
            format!("{point},p{point},0,raft,steady,{point},5,2,pass,,held,,,0,{point},9,1,0");
        runs.push_str(&row);
        runs.push('\n');
        for bucket in 0..200 {
            let _ = writeln!(timeline, "p{point},{},50,1,1,,,1", bucket * 50);
        }
    }
    let write = |file, text: String| fs::write(folder.join(file), text).expect("a writable folder");
    write("runs.csv", runs);
    write("timeline.csv", timeline);
}

/// The events, the seconds, the most bytes in memory and the bytes sent of a run. Without a rate, clients ask as the
/// problem has it. `None` if the protocol refuses the run, or is unsafe in it, which ends it early.
fn cost(protocol: &str, [nodes, rate, seconds]: [u32; 3]) -> Option<[f64; 4]> {
    let workload = format!("workload = {{ rate = '{rate}/s', until = '{seconds}s' }}");
    let text = format!(
        "horizon = '{}s'\nprotocol = {{ kind = '{protocol}', nodes = {nodes} }}\nnetwork.latency = '1ms..5ms'\n\
         {}\nlimits.events = 500000\n",
        seconds + 2,
        if rate > 0 { &workload } else { "" }
    );
    cost_of(&text)
}

fn cost_of(text: &str) -> Option<[f64; 4]> {
    let simulation = of_text("growth.toml", text).ok()?.points.remove(0).simulation;
    let outcome = Some(simulation.run(1)).filter(|it| it.verdict != Verdict::Unsafe)?;
    let Measure::Value(sent) = outcome.metrics.bytes_sent else { return None };
    let (mut runs, clock) = (0.0, Clock::start());
    let memory = allocation_counter::measure(|| {
        // The processor's clock advances in steps of some milliseconds.
        while runs == 0.0 || clock.seconds() < 0.2 {
            simulation.run(1);
            runs += 1.0;
        }
    });
    Some([outcome.events as f64, clock.seconds() / runs, memory.bytes_max as f64, sent.max(1.0)])
}

fn tenfold() {
    println!(
        "Ten times the size: how many times the events, and the time, the memory and the bytes sent of one event"
    );
    println!("{:28}{:>26}{:>26}{:>26}", "", "nodes", "rate", "length");
    for entry in protocols::REGISTRY {
        // Some protocols refuse four nodes.
        let mut sizes = [4, 6, 2].into_iter().map(|nodes| [nodes, 50, 5]);
        let usual = sizes.find_map(|size| Some((size, cost(entry.name, size)?)));
        let cell = |which: usize, (mut size, usual): ([u32; 3], [f64; 4])| {
            size[which] *= 10;
            let large = cost(entry.name, size)?;
            let [events, time, memory, sent] = [0, 1, 2, 3].map(|at| large[at] / usual[at]);
            let [time, memory, sent] = [time, memory, sent].map(|ratio| ratio / events);
            Some(format!("{events:>8.1}{time:>6.1}{memory:>6.1}{sent:>6.1}"))
        };
        // Synchronous rounds are unsafe among many nodes that are asked one after the other.
        let at_once = || {
            let size = [usual?.0[0], 0, 5];
            cell(0, (size, cost(entry.name, size)?))
        };
        let [nodes, rate, length] = [0, 1, 2].map(|which| cell(which, usual?));
        let cells = [nodes.or_else(at_once), rate, length]
            .map(|cell| cell.unwrap_or_else(|| format!("{:>26}", "refused or unsafe")));
        println!("{:28}{}", entry.name, cells.concat());
    }
    println!();
}

/// Where the bytes sent grow faster than the updates, so may the time: a state has all earlier updates.
fn replicated_data() {
    println!("Ten times the updates: how many times the time, and the bytes sent");
    println!("{:16}{:>16}{:>16}{:>16}", "", "state", "delta", "operation");
    for kind in [
        "g-counter",
        "pn-counter",
        "g-set",
        "or-set",
        "or-map",
        "lww-register",
        "mv-register",
        "rga",
    ] {
        let cell = |sync: &str| {
            let cost = |seconds: u32| {
                let text = format!(
                    "nodes = 5\nprotocol = {{ kind = 'crdt', type = '{kind}', sync = '{sync}' }}\n\
                     workload = {{ rate = '50/s', until = '{seconds}s' }}\n"
                );
                cost_of(&text).expect("a safe run")
            };
            let seconds = if kind == "rga" { 5 } else { 30 };
            let ([_, time, _, sent], [_, longer, _, more]) = (cost(seconds), cost(10 * seconds));
            format!("{:>10.1}{:>6.0}", longer / time, more / sent)
        };
        println!("{kind:16}{}", ["state", "delta", "operation"].map(cell).concat());
    }
    println!();
}

/// A replica that is cut off must not cost more for each minute that it has been away.
fn offline() {
    let seconds = |minutes: u32| {
        let text = format!(
            "extends = 'mechanism:offline-first'\nnodes = 3\nworkload.thinking = ['45s']\n\
             fault = [{{ kind = 'partition', target = 'n1', for = '{minutes}m' }}]\n"
        );
        let [_, seconds, ..] = cost_of(&text).expect("a safe run");
        seconds
    };
    let (short, long) = (seconds(10), seconds(100));
    println!("offline-first, with a partition of 10 and of 100 minutes");
    println!("{short:.3} s and {long:.3} s: {:.1} times as long\n", long / short);
}

/// The whole command for a table of three agents, with its charts and its page.
fn recorded_answers() {
    let folder = std::env::temp_dir().join(format!("synod-questions-{}", std::process::id()));
    report("recorded questions", 500, |questions| {
        let mut table = "question,truth,first,second,third\n".to_owned();
        for question in 0..questions {
            let answers = [u32::MAX, 7, 5, 3].map(|errs| {
                ["A", "B", "C", "D"][(question + u32::from(question % errs == 2)) as usize % 4]
            });
            let _ = writeln!(table, "q{question},{}", answers.join(","));
        }
        fs::create_dir_all(&folder)
            .and_then(|()| fs::write(folder.join("answers.csv"), table))
            .expect("a writable folder");
        let mut synod = Command::new(std::env::current_exe().expect("this program"));
        let output =
            synod.env(CHILD, "1").args(["answers.csv", "-j1"]).current_dir(&folder).output();
        assert!(output.is_ok_and(|it| it.status.success()));
        let _ = fs::remove_dir_all(&folder);
    });
}

/// A team that thinks longer makes no more updates, and so must not take much longer to compare.
fn thinking() {
    println!("compare shared-state agents=4, by the time of a model call");
    let mut before = None;
    for thinking in ["2s..4s", "20s..40s", "200s..400s"] {
        let mut synod = Command::new(std::env::current_exe().expect("this program"));
        synod.env(CHILD, "1").args(["compare", "shared-state", "agents=4", "-j1", "--no-figures"]);

        let clock = Stopwatch::start();
        assert!(
            synod.arg(format!("thinking={thinking}")).output().is_ok_and(|it| it.status.success())
        );
        let seconds = clock.seconds();
        let ratio = before.map_or(String::new(), |before: f64| format!("{:.1}", seconds / before));
        println!("{thinking:>12} {seconds:>10.3} {ratio:>8}");
        before = Some(seconds);
    }
    println!();
}

fn main() -> ExitCode {
    if std::env::var_os(CHILD).is_some() {
        return scenarios::main_with(&[protocols::REGISTRY]);
    }
    let wanted = std::env::args().skip(1).find(|word| !word.starts_with("--"));
    let parts: [(&str, fn()); 6] = [
        ("tenfold", tenfold),
        ("crdt", replicated_data),
        ("offline", offline),
        ("answers", recorded_answers),
        ("thinking", thinking),
        ("twice", twice),
    ];
    for (_, part) in
        parts.into_iter().filter(|(name, _)| wanted.as_deref().is_none_or(|it| it == *name))
    {
        part();
    }
    ExitCode::SUCCESS
}

fn twice() {
    report("members under swim, 3 s", 128, |nodes| {
        run(&format!("horizon = \"3s\"\n[protocol]\nkind = \"swim\"\nnodes = {nodes}\n"));
    });
    report("milliseconds of churn, a turn each 10 us", 100, |lasts| {
        run(&format!(
            "horizon = \"20s\"\n[protocol]\nkind = \"gossip\"\nnodes = 5\n[[fault]]\nat = \"1ms\"\n\
             kind = \"churn\"\ntarget = \"n1\"\nup = \"10us\"\ndown = \"10us\"\nfor = \"{lasts}ms\"\n"
        ));
    });
    for retry in ["same", "never"] {
        report(&format!("seconds of overload, with retry = \"{retry}\""), 50, |seconds| {
            run(&format!(
                "nodes = 1\nduration = '{seconds}s'\nliveness_timeout = '1s'\n\
                 protocol = {{ kind = 'server', service = '3333us' }}\n[workload]\nrate = '400/s'\n\
                 clients = 2\nclients_at = 'network'\ntimeout = '500s'\nretry = '{retry}'\n"
            ));
        });
    }
    report("seconds of conflicting commands that EPaxos cannot execute", 1, |seconds| {
        run(&format!(
            "duration = '60s'\nprotocol = {{ kind = 'epaxos', nodes = 5, retransmission = '1s', recovery_timeout = '4s' }}\n\
             network.latency = '50ms..120ms'\nworkload = {{ rate = '5000/s', until = '{seconds}s', timeout = '60s' }}\n"
        ));
    });
    let folder = std::env::temp_dir().join(format!("synod-growth-{}", std::process::id()));
    report("points of a sweep, drawn", 2_500, |points| {
        fs::create_dir_all(&folder).expect("a writable folder");
        tables(&folder, points);
        reports::render(&folder).unwrap_or_else(|error| panic!("{error}"));
    });
    let _ = fs::remove_dir_all(&folder);
}
