//! Makes the manual's list of system calls from their table.

use std::path::Path;
use std::{env, fs};

use synod_tracer::for_overrides::name;
use synod_tracer::{Row, Support, TABLE};

const INTRODUCTION: &str = "# System calls

This page lists the system calls that [the simulated Linux](simulated-linux.md) knows. It is generated from their table.
Any other call is [refused](synod-test.md#what-is-refused). A call with an asterisk serves only [real binaries](machines.md), and is refused for a closure.
";

fn names(row: &Row) -> String {
    let mark = if row.serves_closures() { "" } else { "\\*" };
    Vec::from_iter(row.numbers.iter().map(|number| format!("`{}`{mark}", name(*number)))).join(", ")
}

fn page() -> String {
    let mut page = INTRODUCTION.to_owned();
    for section in TABLE {
        let (mut whole, mut others) = (Vec::new(), String::new());
        for row in section.rows {
            let note = match row.support {
                Support::Full | Support::Native => {
                    whole.push(names(row));
                    continue;
                }
                Support::Partly(exception) => exception.to_owned(),
                Support::Ignored(reason) => format!("No effect. {reason}"),
                Support::Absent(error) => format!("Fails with {error}"),
            };
            others += &format!("| {} | {note} |\n", names(row));
        }
        page += &format!(
            "\n## {}\n\nSimulated: {}.\n\n| call | limit |\n|---|---|\n{others}",
            section.title,
            whole.join(", ")
        );
    }
    page
}

#[test]
fn the_calls_of_the_page_are_those_of_the_table() {
    let path =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../docs/reference/system-calls.md");
    if env::var_os("UPDATE_EXPECT").is_some() {
        fs::write(&path, page()).unwrap();
    }
    assert!(
        fs::read_to_string(path).unwrap() == page(),
        "system-calls.md is out of date; .ci/update rewrites it"
    );
}
