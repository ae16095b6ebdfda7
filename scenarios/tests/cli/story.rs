//! The page, the chart and the Markdown of a result say what its first screen says.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use sampling::{is_whole_range, sample, size};

use crate::driver::Desk;

const CLUSTER: &str = "protocol = \"raft\"\nregions = [\"frankfurt\", \"sao-paulo\", \"tokyo\"]\nseeds = \"0..8\"\n\
                       rate = \"20/s\"\n[[fault]]\nkind = \"crash\"\ntarget = \"each region\"\n";

/// The texts of a page or a chart that people see, but for commands.
fn visible(markup: &str) -> Vec<String> {
    let mut rest = markup.to_owned();
    for tag in ["script", "style", "metadata", "desc", "pre"] {
        while let Some(from) = rest.find(&format!("<{tag}")) {
            let end = format!("</{tag}>");
            let to = from + rest[from..].find(&end).expect("an end tag");
            rest.replace_range(from..to + end.len(), "");
        }
    }
    let texts = rest.split('<').filter_map(|piece| Some(piece.split_once('>')?.1.trim()));
    texts.filter(|text| !text.is_empty()).map(|text| text.replace("&quot;", "\"")).collect()
}

/// Those of them with the name of a figure's file, the path of a fault, JSON or the name of a column.
pub(crate) fn raw_text(markup: &str) -> BTreeSet<String> {
    let is_column = |word: &str| {
        ["_ms", "_ratio", "_count", "_pct", "_per_s", "_bytes", "_id"]
            .iter()
            .any(|it| word.ends_with(it))
    };
    let is_raw = |text: &String| {
        ["fig-", "ault[", "[\"", "{\"", "\":"].iter().any(|it| text.contains(it))
            || text.split(|it: char| !it.is_alphanumeric() && !"_=".contains(it)).any(is_column)
    };
    visible(markup).into_iter().filter(is_raw).collect()
}

/// The file that the line with this word names.
fn named<'a>(out: &'a str, word: &str) -> &'a str {
    out.lines()
        .find_map(|line| line.strip_prefix(word))
        .unwrap_or_else(|| panic!("no {word} in {out}"))
        .trim()
}

/// The text of the chart of a command, and what the command printed.
fn chart(desk: &Desk, line: &str, code: i32) -> (String, String) {
    let said = desk.says(line, code, "chart");
    let svg = desk.text(named(&said.out, "chart "));
    assert_eq!(raw_text(&svg), BTreeSet::new(), "{line}");
    (visible(&svg).join("\n"), said.out)
}

#[test]
fn raw_text_is_found() {
    let page = "<h2>figures/fig-a</h2><p>Fault[0] target</p><td>[&quot;zone a&quot;]</td><b>max outage_ms</b><i>fine</i>";
    assert_eq!(raw_text(page).len(), 4);
}

#[test]
fn the_page_tells_the_story_in_order() {
    let desk = Desk::new("story").verbatim();
    desk.put("cluster.toml", CLUSTER);
    let said = desk.says("cluster.toml", 0, "PASS: safety");
    let html = desk.text(named(&said.out, "report"));
    let (open, folded) = html.split_once("<details class=\"part\"").expect("folded parts");
    let mut rest = open;
    for part in [
        "<h1>How does raft behave in 3 regions under crash faults?",
        "PASS: safety and liveness held",
        "id=\"fig-summary\"",
        "<table class=\"result\"",
        "sao-paulo",
        "id=\"fig-setup\"",
        "crash frankfurt, permanently",
        "What was assumed?",
        "first leader in frankfurt",
        "Bandwidth is unlimited",
        "synod cluster.toml --seeds 0..8",
    ] {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("{part} is missing, or too early")).1;
    }
    assert!(open.matches("<figure").count() == 2 && folded.contains("id=\"fig-availability"));
    assert_eq!(raw_text(&html), BTreeSet::new());

    if !is_whole_range() {
        return;
    }
    // A later report has the same page, though it runs nothing for the table.
    desk.says("report results/latest", 0, "report.html");
    assert!(desk.text("results/latest/report.html") == html);
}

#[test]
fn the_chart_has_the_cells_of_the_table() {
    let desk = Desk::new("chart-cells");
    for line in sample(
        1,
        [
            "raft loss=0%,5% seeds=0..8",
            "compare abd quorum-store seeds=0..8",
            "crdt type=g-counter,or-set seeds=0..8",
            "compare voting ben-or seeds=0..8",
        ],
    ) {
        let (text, out) = chart(&desk, &format!("{line} --chart c.svg"), 0);
        let is_table = |part: &&str| part.starts_with("  ") && part.trim_start().contains("  ");
        let rows = out.split("\n\n").filter(is_table).flat_map(str::lines);
        let rows = rows.take_while(|line| !line.starts_with("assumed"));
        let cells = rows.flat_map(|row| row.split("  ")).map(str::trim);
        let times: Vec<&str> = cells.filter(|cell| cell.ends_with(" ms")).collect();
        assert!(times.len() >= 2 && text.contains("8 seeds"), "{line}: {out}");
        for time in times {
            assert!(text.lines().any(|it| it == time), "{line}: no {time} in\n{text}");
        }
    }
}

#[test]
#[ignore = "long: a sweep of many scenarios"]
fn the_form_of_the_chart_follows_the_data() {
    let desk = Desk::new("chart-forms").verbatim();
    desk.put("answers.csv", include_str!("../../examples/answers.csv"));
    let regions = "regions=washington,frankfurt,tokyo";
    for (line, code, parts) in [
        (
            "raft crash=leader --chart outage.svg",
            0,
            &["Each bar counts the runs", "Outage (ms)"][..],
        ),
        (
            &format!("multi-paxos {regions} --chart a.svg"),
            0,
            &["in each region", "washington", "frankfurt", "tokyo"],
        ),
        (
            &format!("compare epaxos multi-paxos {regions} --chart b.svg"),
            0,
            &["in each region", "tokyo", "epaxos"],
        ),
        ("gossip nodes=3,30,300 --chart c.svg", 0, &["Nodes (log)"]),
        ("gossip nodes=10,20,30 --chart d.svg", 0, &["\nNodes\n"]),
        (
            "compare crdt protocol.sync=state,delta --metric bytes_sent --chart e.svg",
            0,
            &["Bytes sent", "delta"],
        ),
        (
            "compare swim heartbeat loss=0%,10%,30% --metric false_deaths_count --chart f.svg",
            0,
            &["False positives", "Loss (%)"],
        ),
        (
            "pbft nodes=4,7 lie=2 --chart g.svg",
            10,
            &["Safety is violated only with nodes=4", "Unsafe runs", "6 of 6", "0 of 6"],
        ),
        ("pbft nodes=4,7 lie=1,2 --chart j.svg", 10, &["unsafe\n6 of 6 runs", "pass\n6 of 6 runs"]),
        ("compare raft pbft lie=leader --chart h.svg", 10, &["raft: unsafe in"]),
        ("answers.csv --chart i.svg", 0, &["Total tokens", "Pareto front", "medium"]),
        ("raft crash=all --chart failover.svg", 11, &["stalled in 6 of 6 runs", "lower bounds"]),
        ("raft nodes=3,5 --chart elections_count.svg", 0, &["Candidacies"]),
    ] {
        let (text, _) = chart(&desk, &format!("{line} --seeds 0..6 --no-extra-runs"), code);
        for part in parts {
            assert!(text.contains(part), "{line}: no {part} in\n{text}");
        }
    }
    assert!(desk.text("g.svg").contains("#C01C1C") && !desk.text("d.svg").contains("#C01C1C"));
}

#[test]
fn a_configuration_has_one_colour_in_all_charts() {
    let desk = Desk::new("chart-colours").verbatim();
    // Only the second has a failover, and would take the first colour in that chart.
    desk.says("raft crash=n4,leader seeds=0..6", 0, "report");
    let mut colours: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for name in ["summary", "election-downtime", "latency-cdf"] {
        let svg = desk.text(&format!("results/latest/figures/fig-{name}.svg"));
        let lines = svg
            .lines()
            .filter(|line| line.starts_with(if name == "summary" { "spot" } else { "key" }));
        for line in lines.filter(|line| line.contains("crash=leader")) {
            colours
                .entry(name.to_owned())
                .or_default()
                .extend(line.split('\t').nth(1).map(str::to_owned));
        }
    }
    assert!(colours.len() == 3 && colours.values().all(|it| it.iter().eq(["2"])), "{colours:?}");
}

#[test]
fn an_empty_chart_is_left_out_and_the_answer_printed() {
    let desk = Desk::new("chart-empty").verbatim();
    for line in sample(1, ["raft", "compare raft pbft"]) {
        let said = desk.says(
            &format!("{line} seeds=0..4 --chart informed_99_ms.png"),
            4,
            "no run has a value",
        );
        assert!(
            said.out.contains("PASS") && desk.path(named(&said.out, "report")).is_file(),
            "{said:?}"
        );
        assert!(!desk.path("informed_99_ms.png").exists());
    }
}

#[test]
fn a_comparison_writes_a_page_or_says_why_not() {
    let desk = Desk::new("compare-page").verbatim();
    let line = &format!("compare raft pbft lie=leader seeds=0..{}", size(2, 4));
    let html = desk.text(named(&desk.says(line, 10, "Not ranked").out, "report"));
    for part in [
        "How do raft and pbft compare under Byzantine faults?",
        "How did it fail?",
        "id=\"viewer\"",
        &format!("synod {line}<"),
    ] {
        assert!(html.contains(part), "{part}");
    }
    assert!(raw_text(&html).is_empty() && !desk.path("results/latest").exists());

    if !is_whole_range() {
        return;
    }
    fs::remove_dir_all(desk.path("results")).expect("a folder");
    desk.put("results", "a file");
    assert!(!desk.says(line, 10, "no report was written").out.contains("report.html"));
}

#[test]
fn every_command_names_the_files_that_it_was_asked_to_write() {
    let desk = Desk::new("named-files").verbatim();
    for (line, file) in sample(
        2,
        [
            ("raft seeds=0..2 --no-figures --save s.toml", "s.toml"),
            ("raft seeds=0..2 --no-figures --chart c.pdf", "c.pdf"),
            ("raft seeds=0..2 --no-figures --format json --chart j.png", "j.png"),
            ("compare raft pbft seeds=0..2 -o out", "out/compare.csv"),
            ("test s.toml --junit j.xml", "j.xml"),
            ("trace voting --seed 0 --export mermaid -o t.md", "t.md"),
            ("trace raft --seed 0 --save t.trace", "t.trace"),
            ("shrink pbft nodes=4 lie=2 --seed 0 --tries 3 -o small.toml", "small.toml"),
            ("trace voting --seed 0 --record r.md", "r.md"),
        ],
    ) {
        let said = desk.synod(&line.split(' ').collect::<Vec<_>>()).exits(0);
        let names = |it: &str| {
            !it.trim_start().starts_with("next") && !it.starts_with("asked") && it.contains(file)
        };
        assert!(
            said.out.lines().chain(said.err.lines()).any(names) && desk.path(file).is_file(),
            "{line}: {said:?}"
        );
    }
}

#[test]
fn markdown_has_verdict_table_assumptions_and_a_command_that_repeats_it() {
    let desk = Desk::new("markdown");
    desk.put("t.toml", "title = \"<b>*a*</b> | [x](y)\"\nprotocol = \"voting\"\nseeds = \"0..4\"\nworkload.options = [\"a|b\", \"c\"]\n");
    let markdown = |line: &str| desk.says(&format!("{line} --format markdown"), 0, "PASS").out;
    for line in sample(
        1,
        [
            "t.toml",
            "test t.toml",
            "raft crash=leader for=1s --seeds 0..4",
            "compare abd quorum-store crash=1 seeds=0..4",
        ],
    ) {
        let text = markdown(line);
        for part in ["PASS", "|\n|---|---|", "\n\nAssumed:\n\n- "] {
            assert!(text.contains(part), "{line}: no {part:?} in\n{text}");
        }
        let command = text
            .split_once("```sh\nsynod ")
            .and_then(|(_, rest)| rest.strip_suffix("\n```\n"))
            .expect(&text);
        assert_eq!(markdown(command), text, "{command}");
    }
    let text = markdown("t.toml");
    assert!(
        text.starts_with("### &lt;b&gt;\\*a\\*&lt;/b&gt; \\| \\[x\\](y)\n")
            && text.contains("| a\\|b |"),
        "{text}"
    );
}
