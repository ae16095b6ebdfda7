//! The workload `stream`, and the same check of a recorded history.

use crate::driver::Desk;

const CLUSTER: &str = "[vars]\nbug = 'none'\n[[machine]]\nname = 'db'\ncommand = '/bin/sleep 9999'\n\
                       [client]\ncount = 1\ncommand = '/usr/bin/python3 -S stream.py {{bug}}'\nworkload = 'stream'\ndeletes = true\n";

#[test]
#[ignore = "needs /usr/bin/python3"]
fn a_sound_stream_passes_and_broken_ones_fail() {
    let desk = Desk::new("stream-workload");
    desk.put("cluster.toml", CLUSTER);
    desk.put("stream.py", include_str!("../nodes/stream.py"));
    desk.says("test cluster.toml search.faults=[] search.runs=8", 0, "delivery");

    for (bug, words) in [
        ("stuck", "never gets position"),
        ("only-backlog", "never gets position"),
        ("silent-trim", "an event skips"),
        ("no-deletions", "skips the deletion"),
    ] {
        desk.says(&format!("trace cluster.toml vars.bug={bug}"), 0, words);
    }

    desk.says("test cluster.toml vars.bug=no-deletions search.faults=[]", 10, "skips the deletion");
    desk.says("check results/cluster/failure/history.jsonl", 10, "skips the deletion");
}

#[test]
fn a_recorded_stream_is_valid_only_with_an_event_and_in_its_form() {
    let desk = Desk::new("stream-check");
    for (items, code, words) in [
        ("[[:event 2 :a 7] [:progress 5]]", 0, "Valid"),
        ("[]", 20, "Nothing to check"),
        ("[[:progress 5]]", 10, "skips the write of 7 to a"),
        ("[7]", 2, "must be a list of items"),
    ] {
        let mut text = String::new();
        for (name, asked, answer) in
            [("write", "7", "2"), ("subscribe", "1", "nil"), ("poll", "nil", items)]
        {
            for (kind, value) in [("invoke", asked), ("ok", answer)] {
                text +=
                    &format!("{{:process 0 :type :{kind} :f :{name} :key :a :value {value}}}\n");
            }
        }
        desk.put("stream.edn", text);
        desk.says("check stream.edn", code, words);
        desk.says("check stream.edn --model stream", code, words);
    }
}

#[test]
#[ignore = "long: needs etcd and Python"]
fn the_default_search_finds_that_a_watch_of_etcd_misses_a_deletion() {
    let desk = Desk::new("stream-etcd");
    crate::machines::copy(&desk, "etcd", &["watch.toml", "watch.py"]);
    desk.says("test watch.toml --max-time 5m", 10, "skips the deletion");
}
