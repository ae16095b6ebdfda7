//! No command writes over a server's configuration, or over a file that it reads.

use std::collections::BTreeSet;
use std::fs;

use sampling::{is_whole_range, sample};

use crate::driver::Desk;

const PATRONI: &str = "scope: db\nbootstrap:\n  dcs:\n    ttl: 40\n";
const ANSWERS: &str = include_str!("../../examples/answers.csv");

/// A scenario that reads `answers.csv`.
const PANEL: &str = "protocol = 'voting'\nworkload.answers = 'answers.csv'\n";

/// Each option that names an output: its command, its name, a line that it can end, and a file that this line reads.
const WRITERS: [[&str; 4]; 26] = [
    ["sweep", "--save", "panel.toml", "answers.csv"],
    ["sweep", "--chart", "panel.toml --no-figures", "answers.csv"],
    ["sweep", "--out", "panel.toml", "answers.csv"],
    ["curve", "--save", CURVE, "seeds.txt"],
    ["curve", "--chart", CURVE, "seeds.txt"],
    ["curve", "--out", CURVE, "seeds.txt"],
    ["review", "--save", REVIEW, "patroni.yml"],
    ["review", "--chart", REVIEW, "patroni.yml"],
    ["review", "--out", "patroni.yml layouts=east:3 failures=node seeds=1", "patroni.yml"],
    ["compare", "--save", "panel.toml rule=majority,plurality --no-figures", "answers.csv"],
    ["compare", "--chart", "panel.toml rule=majority,plurality", "answers.csv"],
    ["compare", "--out", "panel.toml rule=majority,plurality --no-figures", "answers.csv"],
    ["test", "--junit", "panel.toml", "answers.csv"],
    ["test", "--out", "panel.toml", "answers.csv"],
    ["trace", "--save", "panel.toml", "answers.csv"],
    ["trace", "--record", "panel.toml", "answers.csv"],
    ["trace", "--chart", "panel.toml", "answers.csv"],
    ["trace", "--page", "panel.toml", "answers.csv"],
    ["trace", "--out", "panel.toml --export ndjson", "answers.csv"],
    ["replay", "--out", "run.trace --export text", "run.trace"],
    ["shrink", "--out", "panel.toml", "answers.csv"],
    ["explore", "--out", "panel.toml", "answers.csv"],
    ["fuzz", "--out", "bug.toml --events 20000", "bug.toml"],
    ["frontier", "--out", "raft --over nodes=3 --over crashes=0 --seeds @seeds.txt", "seeds.txt"],
    ["merge", "--out", "stored/latest", "patroni.yml"],
    ["report", "--chart", "stored/latest", "patroni.yml"],
];

const CURVE: &str =
    "raft nodes=3 payload=16kB uplink=10Mbit warm_up=1s until=3s --seeds @seeds.txt --no-figures";
const REVIEW: &str = "patroni.yml layouts=east:3 failures=node seeds=1 --no-figures";

/// The options with a path that are not in [`WRITERS`]. `man` reads no file, `job` replaces none, and the others write none.
fn is_harmless(command: &str, option: &str) -> bool {
    ["man", "job"].contains(&command)
        || ["--resume", "--diff", "--program-folder"].contains(&option)
}

fn desk(name: &str) -> Desk {
    let desk = Desk::new(name);
    desk.put("patroni.yml", PATRONI);
    desk.put("answers.csv", ANSWERS);
    desk.put("panel.toml", PANEL);
    desk
}

#[test]
fn every_option_with_a_path_is_tried() {
    let mut options = BTreeSet::new();
    for command in scenarios::definition().get_subcommands() {
        for argument in command.get_arguments() {
            let values = argument.get_value_names().unwrap_or_default();
            let has_path = values.iter().any(|name| name == "FILE" || name == "DIR");
            if let Some(long) = argument.get_long().filter(|_| has_path) {
                options.insert((command.get_name().to_owned(), format!("--{long}")));
            }
        }
    }
    assert!(options.len() >= WRITERS.len() - 1, "{options:?}");

    options.retain(|(command, option)| {
        let is_tried = WRITERS.iter().any(|writer| writer[0] == command && writer[1] == option);
        !is_tried && !is_harmless(command, option)
    });
    assert_eq!(options, BTreeSet::new(), "add them to WRITERS");
}

#[test]
#[cfg(unix)]
fn no_option_replaces_an_input() {
    let desk = desk("overwriting").verbatim();
    desk.put("seeds.txt", "0\n");
    desk.put("bug.toml", "protocol = { kind = 'voting', mutant = 'N01' }\n");
    desk.says("trace panel.toml --save run.trace", 0, "events");
    desk.says("sweep panel.toml -o stored --no-figures", 0, "");

    for [command, option, rest, input] in sample(3, WRITERS) {
        for file in BTreeSet::from([input, "patroni.yml"]) {
            // A chart needs the ending of a picture, so only a link can lead it to such a file.
            for link in ["link.svg", "link.html"] {
                let _ = fs::remove_file(desk.path(link));
                std::os::unix::fs::symlink(file, desk.path(link)).unwrap();
            }
            let output = match option {
                "--chart" => "link.svg",
                "--page" => "link.html",
                _ => file,
            };

            let before = fs::read(desk.path(file)).unwrap();
            let line = format!("{command} {rest} {option} {output}");
            let said = desk.synod(&Vec::from_iter(line.split(' ')));
            assert_eq!(fs::read(desk.path(file)).unwrap(), before, "{line}");

            // The refusal must be for this file, and not for another mistake in the line.
            let wants_folder =
                option == "--out" && !["trace", "replay", "shrink", "explore"].contains(&command);
            let is_refused = match wants_folder {
                true => said.code != 0 && said.err.contains(file),
                false => said.code == 2 && said.err.contains("is not overwritten"),
            };
            assert!(is_refused, "{line}\n{said:?}");
        }
    }
}

#[test]
fn no_output_replaces_the_data_of_a_sweep() {
    let desk = desk("overwriting-sweep");
    for (words, out) in
        [("raft crash=leader rate=20/s,40/s seeds=1", "log"), ("panel.toml", "vote")]
    {
        desk.says(&format!("{words} -o {out}"), 0, "");

        // The page and what it is made from can be made again.
        let mut files = Vec::new();
        for folder in [format!("{out}/latest"), format!("{out}/latest/parts")] {
            for entry in fs::read_dir(desk.path(&folder)).unwrap() {
                let name = entry.unwrap().file_name().into_string().unwrap();
                files.push(format!("{folder}/{name}"));
            }
        }
        files.retain(|it| {
            desk.path(it).is_file() && !it.ends_with("report.html") && !it.ends_with("brief.json")
        });
        assert!(files.len() >= 8, "{files:?}");

        files.sort();
        for file in sample(2, files) {
            let before = desk.text(&file);
            desk.says(
                &format!("trace {out}/latest --export text -o {file}"),
                2,
                "is not overwritten",
            );
            assert_eq!(desk.text(&file), before);
        }
    }
    for _ in 0..2 {
        desk.says("trace log/latest --export text -o log/latest/run.txt", 0, "run.txt");
    }
}

#[test]
fn an_earlier_output_is_replaced() {
    let desk = desk("overwriting-own");
    for _ in 0..2 {
        desk.says("test panel.toml --junit report.xml", 0, "report.xml");
        desk.says("trace panel.toml --export ndjson -o steps.json", 0, "steps.json");
        if is_whole_range() {
            desk.says("shrink voting/two-liars-split -o small.yml", 0, "small.yml");
        }
    }
}

#[test]
fn a_table_with_a_fixed_name_spares_an_input() {
    let desk = Desk::new("overwriting-fixed");
    desk.put("compare.csv", ANSWERS);
    desk.says("compare compare.csv rule=majority,plurality --no-figures -o .", 2, "is an input");
    assert_eq!(desk.text("compare.csv"), ANSWERS);
}

#[test]
fn the_report_of_an_error_spares_an_input_that_was_not_read_yet() {
    let desk = desk("overwriting-error");
    desk.put("broken.toml", format!("{PANEL}nodes = \n"));
    desk.says("test broken.toml --junit answers.csv", 3, "answers.csv is no JUnit report");
    assert_eq!(desk.text("answers.csv"), ANSWERS);
}

#[test]
fn fmt_rewrites_only_scenarios() {
    let desk = desk("overwriting-fmt");
    let long = "[protocol]\nkind = \"raft\"\nnodes = 3\n";
    desk.put("long.toml", long);
    desk.put("server.properties", "min.insync.replicas=2\n");
    desk.put("sentinel.conf", "sentinel monitor m 10.0.0.1 6379 2\n");

    for file in ["patroni.yml", "server.properties", "sentinel.conf", "answers.csv"] {
        let before = desk.text(file);
        desk.says(&format!("fmt long.toml {file}"), 2, "fmt rewrites only scenarios");
        assert_eq!([desk.text(file), desk.text("long.toml")], [before, long.to_owned()]);
    }

    // A scenario may have any ending.
    desk.put("long.yml", long);
    desk.says("fmt long.yml", 0, "rewritten");
}
