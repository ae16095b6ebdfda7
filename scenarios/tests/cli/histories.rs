//! Histories that other programs recorded, as they wrote them.

use std::path::PathBuf;

use rayon::prelude::*;
use sampling::{is_whole_range, sample};

use crate::driver::Desk;

const STALE: &str = "\
{:type :invoke, :f :write, :value 1, :process 0, :time 1, :index 0}
{:type :ok, :f :write, :value 1, :process 0, :time 2, :index 1}
{:type :info, :f :start, :process :nemesis}
{:type :invoke, :f :read, :value nil, :process 2}
{:type :ok, :f :read, :value 1, :process 2}
{:type :invoke, :f :read, :value nil, :process 1}
{:type :ok, :f :read, :value nil, :process 1}
";

#[test]
fn a_stale_read_is_named_with_as_few_operations_as_show_it() {
    let desk = Desk::new("stale_history");
    desk.put("h.edn", STALE);
    let said = desk.synod(&["check", "h.edn"]).exits(10);
    assert!(
        said.out.contains("no register gives these answers to 2 of 3 operations"),
        "{}",
        said.out
    );
    let rows: Vec<&str> = said.out.lines().filter(|line| line.contains("process")).collect();
    assert!(rows.len() == 2 && rows[0].contains("write 1  (lines 1–2)"), "{}", said.out);
    assert!(rows[1].contains("read → nil  (lines 6–7)"), "{}", said.out);
    // The same from a spreadsheet's machine, as a vector, and as JSON.
    let utf16: Vec<u8> =
        [0xff, 0xfe].into_iter().chain(STALE.encode_utf16().flat_map(u16::to_le_bytes)).collect();
    desk.put("utf16.edn", utf16);
    desk.put("vector.edn", format!("[{STALE}]"));
    let json = r#"{"process": 0, "type": "invoke", "f": "write", "value": 1}
{"process": 0, "type": "ok", "f": "write", "value": 1}
{"process": 1, "type": "invoke", "f": "read"}
{"process": 1, "type": "ok", "f": "read", "value": null}
"#;
    desk.put("h.json", json);
    desk.put("h.csv", "Monday\nProcess;Type;F;Value\n0;invoke;write;1\n0;ok;write;1\n1;invoke;read;\n1;ok;read;\n");
    for file in ["h.csv", "utf16.edn", "vector.edn", "h.json"] {
        desk.synod(&["check", file]).exits(10);
    }
    // A read that names a key shows that the values have keys.
    let keyed = STALE.replace(":value nil", ":value [7 nil]").replace(":value 1", ":value [7 1]");
    desk.put("keyed.edn", &keyed);
    let said = desk.synod(&["check", "keyed.edn"]).exits(10);
    assert!(said.out.contains("read 7 → nil  (lines 6–7)"), "{}", said.out);
    desk.put(
        "keyed.edn",
        keyed.replace(":read, :value [7 nil], :process 1}", ":read, :value [8 nil], :process 1}"),
    );
    desk.synod(&["check", "keyed.edn"]).exits(0);
    desk.put("queue.json", json.replace("write", "enqueue").replace("read", "dequeue"));
    desk.synod(&["check", "queue.json", "--model", "queue"]).exits(10);
}

#[test]
fn a_history_that_makes_no_sense_is_refused_at_its_line() {
    let desk = Desk::new("wrong_history");
    for (text, error) in [
        (
            STALE.replacen(":read, :value nil, :process 2", ":raed, :process 2", 1),
            "h.edn:4: unknown operation `raed`",
        ),
        (
            STALE.replacen(":type :ok", ":type :invoke", 1),
            "h.edn:2: process 0 asks again before line 1",
        ),
        (
            STALE.replacen(":type :invoke", ":type :ok", 1),
            "h.edn:1: process 0 has asked for nothing",
        ),
        (format!("{STALE}{{:type"), "h.edn:8:"),
        (
            STALE.replacen(":ok, :f :read, :value 1", ":ok, :f :read, :value \"1\"", 1),
            "h.edn:5: \"1\" was read as a text, and written as a number",
        ),
        (
            STALE.replacen(":ok, :f :read, :value 1", ":ok, :f :read", 1),
            "h.edn:5: a read was answered without a `value`",
        ),
        ("who,what\n0,read\n".to_owned(), "h.edn:1: this is no history"),
    ] {
        desk.put("h.edn", text);
        let said = desk.synod(&["check", "h.edn"]).exits(2);
        assert!(said.err.contains(error), "{error}: {}", said.err);
    }
    desk.put("h.edn", "\n");
    desk.synod(&["check", "h.edn"]).exits(4);
}

/// Both layouts of its log, with the lines that are no operations.
#[test]
fn the_log_of_jepsen_is_a_history() {
    let desk = Desk::new("jepsen_log");
    let operations = [
        "0 :invoke :write 1",
        "0 :ok :write 1",
        ":nemesis :info :start nil",
        "1 :invoke :read nil",
        "1 :ok :read nil",
    ];
    for before in [
        "2023-01-01 10:00:00,123{GMT}\tINFO\t[jepsen worker 0] jepsen.util: ",
        "INFO  [2016-02-02 10:00:00,123] jepsen worker 1 - jepsen.util ",
    ] {
        let lines = operations.map(|line| format!("{before}{}\n", line.replace(' ', "\t")));
        desk.put("jepsen.log", format!("{before}Running test:\n {{:ok true}}\n{}", lines.concat()));
        let said = desk.synod(&["check", "jepsen.log"]).exits(10);
        assert!(said.out.contains("2 of 2 operations"), "{}", said.out);
    }
}

/// The verdicts that Porcupine's tests have, on histories recorded from etcd and of a key–value store.
#[test]
#[ignore = "needs ../shared/data/porcupine"]
fn published_verdicts_on_recorded_histories_come_out() {
    let folder = crate::driver::third_party("data/porcupine");
    let text = std::fs::read_to_string(folder.join("verdicts.json")).expect("the verdicts");
    let verdicts: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    let desk = Desk::new("published_histories");
    let check = |section: &str, folder: PathBuf, model: &str| {
        let files = verdicts[section].as_object().expect("verdicts");
        let files: Vec<_> = files.iter().collect();
        files.par_iter().for_each(|(file, verdict)| {
            let path = folder.join(file.as_str()).to_string_lossy().into_owned();
            let code = if verdict.as_bool().expect("a verdict") { 0 } else { 10 };
            for dialect in ["jepsen", "porcupine"] {
                desk.synod(&["check", &path, "--model", model, "--as", dialect]).exits(code);
            }
        });
        files.len()
    };
    assert_eq!(check("jepsen_etcd", folder.join("jepsen"), "register"), 52);
    assert_eq!(check("kv", folder.join("kv"), "kv"), 4);
}

/// Delays that somebody measured, in a table as a spreadsheet saves it.
#[test]
fn measured_delays_are_drawn_from_their_column_and_stay_with_the_results() {
    let desk = Desk::new("measured_delays");
    desk.put("rtt.csv", "\u{feff}Last week\r\nop;RTT_ms\r\n1;8,0\r\n2;10,0\r\n3;12,0\r\n");
    let latency = "{ file = \"rtt.csv\", column = \"rtt_ms\", is = \"round-trip\" }";
    let scenario = format!(
        "horizon = \"4s\"\nprotocol = {{ kind = \"abd\", nodes = 3 }}\nnetwork.latency = {latency}\n\
         workload = {{ rate = \"20/s\", until = \"2s\" }}\nsweep.seeds = \"0..4\"\n"
    );
    desk.put("m.toml", &scenario);
    desk.synod(&["sweep", "m.toml", "-o", "out", "--no-figures"]).exits(0);
    let resolved = desk.text("out/latest/scenario.resolved.toml");
    for delay in ["4ms", "6ms", "8ms"] {
        assert!(resolved.contains(&format!("\"{delay}\"")), "{delay}: {resolved}");
    }
    // Nothing beside the results is needed any more.
    std::fs::remove_file(desk.path("rtt.csv")).expect("it was there");
    desk.synod(&["sweep", "--resume", "out/latest", "--seeds", "0..6", "--no-figures"]).exits(0);
    assert_eq!(desk.text("out/latest/runs.csv").lines().count(), 7);
    let said = desk.synod(&["sweep", "m.toml", "-o", "out"]).exits(3);
    assert!(
        said.err.contains("cannot read the data") && said.err.contains("rtt.csv"),
        "{}",
        said.err
    );
    desk.put("rtt.csv", "op,rtt_ms\n1,8\n2,\n");
    desk.says("explain m.toml", 0, "1 of 2 packets got no reply");
    desk.put("m.toml", scenario.replace("round-trip", "one-way"));
    let said = desk.synod(&["sweep", "m.toml", "-o", "out"]).exits(3);
    assert!(said.err.contains("rtt.csv:3: column `rtt_ms` is empty"), "{}", said.err);
}

/// What is wrong in a file is shown in the file.
#[test]
fn mistakes_in_data_files_are_shown_at_their_lines() {
    let desk = Desk::new("data_mistakes");
    let scenario = |more: &str| {
        format!(
            "horizon = \"4s\"\nprotocol = {{ kind = \"raft-kv\", nodes = 3 }}\n{more}\n\
             [network]\nregions = [\"eu\", \"us\"]\n"
        )
    };
    let operations = "workload.operations = \"ops.csv\"";
    let faults = "fault = \"faults.csv\"";
    let trips = "network.round_trip = { file = \"rtt.csv\" }";
    for (setting, file, text, error) in [
        (operations, "ops.csv", "at_s;do;key\n1;put;a\n1,5;put;-3\n", "ops.csv:3"),
        (operations, "ops.csv", "at,do,key\n,put,a\n", "ops.csv:2: column `at` is empty"),
        (
            faults,
            "faults.csv",
            "at_s,kind,target\n1,crash,n0,n1\n",
            "faults.csv:2: this row has 4 cells",
        ),
        (
            faults,
            "faults.csv",
            "at,end,kind,target\n3/1/2024 10:00,,crash,n0\n",
            "`at`, 3/1/2024 10:00, is no time",
        ),
        (faults, "faults.csv", "at_s,kind,target\n1,crahs,n0\n", "faults.csv:2"),
        (trips, "rtt.csv", ",berlin,paris\nberlin,,9\nparis,9,\n", "its places are berlin, paris"),
    ] {
        let text_of_scenario = match setting.strip_prefix("network.") {
            Some(setting) => scenario("") + setting + "\n",
            None => scenario(setting),
        };
        desk.put("s.toml", text_of_scenario);
        desk.put(file, text);
        let said = desk.synod(&["run", "s.toml"]).exits(3);
        assert!(said.err.contains(error), "{error}: {}", said.err);
    }
}

/// A history of one client, from the name, the argument and the answer of each operation.
fn sequential(operations: impl Iterator<Item = (&'static str, String, String)>) -> String {
    let both = |(name, asked, got)| {
        format!(
            "{{:process 0, :type :invoke, :f :{name}, :value {asked}}}\n{{:process 0, :type :ok, :f :{name}, :value {got}}}\n"
        )
    };
    operations.map(both).collect()
}

#[test]
fn a_lost_duplicated_or_invented_element_is_shown_with_few_operations() {
    const COUNT: i32 = 3_000;
    let desk = Desk::new("history_anomalies");
    let right: Vec<i32> = (0..COUNT).collect();
    let lost = [&right[..7], &right[8..]].concat();
    let (twice, invented) = ([&right[..], &[7]].concat(), [&right[..], &[-1]].concat());
    for (model, verb) in sample(1, [("set", "add"), ("log", "append"), ("queue", "enqueue")]) {
        for (found, reason) in [
            (&lost, "7 is lost"),
            (&twice, "7 was found 2 times"),
            (&invented, "-1 was found, but"),
        ] {
            let additions = right.iter().map(|it| (verb, it.to_string(), it.to_string()));
            let answers: Vec<_> = match model {
                "queue" => {
                    found.iter().map(|it| ("dequeue", "nil".to_owned(), it.to_string())).collect()
                }
                _ => vec![("read", "nil".to_owned(), format!("{found:?}"))],
            };
            desk.put("h.edn", sequential(additions.chain(answers)));
            let said = desk.says(&format!("check h.edn --model {model}"), 10, reason);
            assert!(said.out.lines().count() < 12 && said.out.len() < 2_000, "{}", said.out);
        }
    }
    if !is_whole_range() {
        return;
    }

    let round = |sum: i32| {
        let found = if sum < 2_000 { sum } else { sum - 1 };
        [("add", "1".to_owned(), "1".to_owned()), ("read", "nil".to_owned(), found.to_string())]
    };
    desk.put("h.edn", sequential((1..COUNT).flat_map(round)));
    desk.says("check h.edn", 10, "answers to 3 of 5998 operations");
}

#[test]
fn a_lock_has_one_holder() {
    let desk = Desk::new("check-lock");
    for (steps, code) in [
        ("acquire ok,release ok,acquire ok", 0),
        ("acquire ok,release info,acquire ok", 0),
        ("acquire ok,acquire fail", 0),
        ("acquire ok,acquire ok", 10),
        ("acquire ok,release ok,acquire ok,release fail,acquire ok", 10),
        ("release ok", 10),
    ] {
        let mut lines = Vec::new();
        for (process, step) in steps.split(',').enumerate() {
            let (verb, end) = step.split_once(' ').unwrap();
            lines.extend(
                ["invoke", end]
                    .map(|kind| format!("{{:process {process}, :type :{kind}, :f :{verb}}}")),
            );
        }
        desk.put("lock.edn", lines.join("\n"));
        desk.says("check lock.edn", code, if code == 0 { "a lock could" } else { "no lock gives" });
    }
}

#[test]
fn locks_are_named_by_keys_and_not_by_guesses() {
    let desk = Desk::new("check-locks");
    for (values, code, words) in
        [(["[:a nil]", "[:b nil]"], 0, "Linearizable"), ([":a", ":b"], 2, "may name another lock")]
    {
        let events = values.map(|value| {
            ["invoke", "ok"]
                .map(|kind| format!("{{:process 0, :type :{kind}, :f :acquire, :value {value}}}\n"))
        });
        desk.put("locks.edn", events.concat().concat());
        desk.says("check locks.edn", code, words);
    }
}
