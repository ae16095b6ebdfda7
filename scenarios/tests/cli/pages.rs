//! The pages that users read: what they tell to type is typed, what they show is said, and what the
//! lists write is fresh.

use std::collections::BTreeSet;
use std::fs;
use std::panic::catch_unwind;
use std::path::{Path, PathBuf};

use expect_test::expect_file;
use rayon::prelude::*;

use crate::driver::{Desk, require};
use crate::page::{Command, Page, is_updating};

/// Pages that other tests follow: five have programs of their own, and the tables of one are read too.
const FOLLOWED_ELSEWHERE: [&str; 6] = [
    "docs/agent-code.md",
    "docs/any-server.md",
    "docs/benchmarks.md",
    "docs/experiments.md",
    "docs/own-problem.md",
    "docs/write-a-protocol.md",
];

/// Pages that need a program which not every machine has.
const NEEDS: [(&str, &str); 4] = [
    ("docs/your-own-program.md", "python3"),
    ("docs/programs/javascript.md", "node"),
    ("docs/programs/go.md", "go"),
    ("docs/programs/maelstrom.md", "python3"),
];

/// Programs whose commands build something: `the_commands_that_build_run` runs them.
const BUILDERS: [&str; 2] = ["cargo", "valgrind"];

/// The pictures in `reports/gallery` that the commands of `docs/experiments.md` draw: each with its scenario and figure.
const GALLERY: [[&str; 3]; 3] = [
    ["column.svg", "byzantine-cost", "fig-chart-3.svg"],
    ["page.svg", "loss", "fig-chart.svg"],
    ["slide.svg", "dark-region-quorum", "fig-availability-slide-p1.svg"],
];

pub(crate) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// The front page and all pages in `docs/` and its folders, in order, but for the generated ones.
pub(crate) fn guides() -> Vec<String> {
    let mut guides = vec!["README.md".to_owned()];
    let mut folders = vec!["docs".to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(root().join(&folder)).expect("a folder of pages") {
            let name = entry.expect("an entry").file_name().into_string().expect("UTF-8");
            let path = format!("{folder}/{name}");
            if path.ends_with(".md") {
                guides.push(path);
            } else if path != "docs/reference" && root().join(&path).is_dir() {
                folders.push(path);
            }
        }
    }
    guides.sort();
    guides
}

/// All pages that people write.
fn pages() -> Vec<String> {
    let others = [
        ".github/CONTRIBUTING.md",
        "CHANGELOG.md",
        "benches/README.md",
        "docs/reference/benchmark-model.md",
        "docs/reference/fault-rules.md",
        "docs/reference/machines.md",
        "docs/reference/outages.md",
        "docs/reference/ordering.md",
        "docs/reference/agents.md",
        "docs/reference/presets.md",
        "docs/reference/review.md",
        "docs/reference/search.md",
        "docs/reference/synod-test.md",
        "docs/reference/simulated-linux.md",
        "docs/reference/system-calls.md",
        ".github/code-map.md",
        "docs/reference/exit-codes.md",
        "docs/reference/statistics.md",
        "docs/reference/published-results.md",
    ];
    guides().into_iter().chain(others.map(str::to_owned)).collect()
}

/// Follows a page at a desk of its own, which is left as the page leaves it, and counts the commands
/// that were run.
#[track_caller]
fn follow(page: &str, test: &str) -> (Desk, usize) {
    let desk = Desk::new(test);
    let program = Path::new(env!("CARGO_BIN_EXE_synod"));
    let count = Page::read(&root(), page).follow(&desk.path(""), program, &BUILDERS);
    if is_updating() {
        update_gallery(page, &desk);
    }
    (desk, count)
}

/// Pictures are not compared, since their bytes may differ between platforms.
fn update_gallery(page: &str, desk: &Desk) {
    let publish = |drawn: PathBuf, name: &str| {
        fs::copy(drawn, root().join("reports/gallery").join(name)).expect(name);
    };
    if page == "README.md" {
        // The tutorial shows this picture.
        desk.says("raft crash=leader --chart run.png", 0, "run.png");
        for name in ["run.png", "curve.png"] {
            publish(desk.path(name), name);
        }
    } else if page == "docs/agents.md" {
        publish(desk.path("decision.png"), "decision.png");
    } else if page == "docs/design-review.md" {
        publish(desk.path("review.png"), "review.png");
    } else if page == "docs/real-systems.md" {
        publish(desk.path("failover.png"), "failover.png");
    } else if page == "docs/experiments.md" {
        for [name, scenario, figure] in GALLERY {
            let mut sweeps = fs::read_dir(desk.path("results").join(scenario)).expect(scenario);
            let sweep = sweeps.next().expect(scenario).expect(scenario);
            publish(sweep.path().join("figures").join(figure), name);
        }
    }
}

#[test]
#[ignore = "long: the commands of the manual"]
fn the_guides_say_what_is_said() {
    let mut pages = guides();
    pages.retain(|page| !FOLLOWED_ELSEWHERE.contains(&page.as_str()));
    pages.retain(|page| NEEDS.iter().all(|(needy, _)| needy != page));
    let count = follow_all(pages);
    assert!(count >= 20, "only {count} commands");
}

/// Follows the pages that need this program.
fn follow_those_of(program: &str) {
    require(program);
    let pages = NEEDS.iter().filter(|(_, needed)| *needed == program);
    assert!(follow_all(pages.map(|(page, _)| (*page).to_owned()).collect()) > 0);
}

#[test]
#[ignore = "needs python3"]
fn guides_with_python_hold() {
    follow_those_of("python3");
}

#[test]
#[ignore = "needs node"]
fn guides_with_javascript_hold() {
    follow_those_of("node");
}

#[test]
#[ignore = "needs go"]
fn guides_with_go_hold() {
    follow_those_of("go");
}

/// Returns the number of commands that were run.
fn follow_all(pages: Vec<String>) -> usize {
    // All pages that are wrong are told at once.
    let found: Vec<Result<usize, String>> = pages
        .into_par_iter()
        .map(|page| {
            let count = catch_unwind(|| follow(&page, &page.replace(['/', '.'], "_")).1);
            count.map_err(|why| why.downcast::<String>().map_or(page, |why| *why))
        })
        .collect();
    let wrong: Vec<&str> =
        found.iter().filter_map(|it| it.as_ref().err()).map(|it| &**it).collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
    found.into_iter().flatten().sum()
}

#[test]
#[ignore = "long: the commands of the manual"]
fn a_researcher_comes_from_nothing_to_a_figure() {
    let (desk, count) = follow("docs/experiments.md", "researchers_page");
    assert!(count >= 4, "only {count} commands");
    // What the page reads with other programs is in the tables that it made.
    let tables = ["runs.csv", "points.csv"].map(|name| desk.text(&format!("paper/latest/{name}")));
    let page = Page::read(&root(), "docs/experiments.md");
    let python = page.blocks().into_iter().filter(|block| block.language == "python");
    let mut count = 0;
    for block in python {
        for word in block.text.split('"').skip(1).step_by(2) {
            let has = |table: &String| table.split(['\n', ',']).any(|cell| cell == word);
            let is_there = desk.path(word).is_file() || tables.iter().any(has);
            assert!(is_there, "the page reads `{word}`");
            count += 1;
        }
    }
    assert!(count > 8, "only {count} names");
}

/// The files that a page leads to, by their paths from the root, each with the heading, if one is
/// meant.
fn links(page: &str) -> Vec<(PathBuf, String)> {
    let text = fs::read_to_string(root().join(page)).expect("a page");
    let folder = Path::new(page).parent().expect("a folder");
    let targets = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    let place = |target: &str| {
        let (file, heading) = target.split_once('#').unwrap_or((target, ""));
        let file = if file.is_empty() { PathBuf::from(page) } else { folder.join(file) };
        (file, heading.to_owned())
    };
    targets.filter(|target| !target.contains("://")).map(place).collect()
}

/// The headings of a page, as links write them.
fn headings(page: &Path) -> Vec<String> {
    let text = fs::read_to_string(root().join(page)).expect("a page");
    let is_kept = |c: &char| c.is_alphanumeric() || [' ', '-', '_'].contains(c);
    let anchor = |line: &str| -> String {
        let title = line.trim_start_matches('#').trim().to_lowercase();
        title.chars().filter(is_kept).map(|c| if c == ' ' { '-' } else { c }).collect()
    };
    text.lines().filter(|line| line.starts_with('#')).map(anchor).collect()
}

/// The sources that a page names, by their paths from the root.
fn sources(page: &str) -> Vec<String> {
    let text = fs::read_to_string(root().join(page)).expect("a page");
    let names = text.split('`').filter(|name| name.contains('/') && name.ends_with(".rs"));
    names.filter(|name| !name.contains([' ', '*', '\n'])).map(str::to_owned).collect()
}

#[test]
fn what_a_page_leads_to_is_there() {
    for name in pages() {
        let links = links(&name);
        assert!(!links.is_empty(), "{name} leads nowhere");
        for (link, heading) in links {
            assert!(root().join(&link).exists(), "{name}: there is no {}", link.display());
            let is_there = heading.is_empty() || headings(&link).contains(&heading);
            assert!(is_there, "{name}: {} has no heading #{heading}", link.display());
        }
        for source in sources(&name) {
            assert!(root().join(&source).exists(), "{name}: there is no {source}");
        }
    }
}

#[test]
fn the_contents_name_every_page() {
    let named: Vec<PathBuf> = links("docs/README.md").into_iter().map(|(file, _)| file).collect();
    let reference = GENERATED.iter().map(|(file, ..)| *file).chain([COMMANDS]).map(str::to_owned);
    for page in pages().into_iter().chain(reference).filter(|page| page.starts_with("docs/")) {
        assert!(page == "docs/README.md" || named.contains(&PathBuf::from(&page)), "{page}");
    }
}

/// The manifests of the workspace by the names of their packages.
fn manifests() -> Vec<(String, toml::Table, PathBuf)> {
    let read = |path: &Path| -> toml::Table {
        let text = fs::read_to_string(path.join("Cargo.toml")).expect("a manifest");
        text.parse().expect("TOML")
    };
    let whole = read(&root());
    let members = whole["workspace"]["members"].as_array().expect("members");
    let folder = |member: &toml::Value| root().join(member.as_str().expect("a path"));
    let manifest = |member: &toml::Value| {
        let (folder, manifest) = (folder(member), read(&folder(member)));
        (manifest["package"]["name"].as_str().expect("a name").to_owned(), manifest, folder)
    };
    members.iter().map(manifest).collect()
}

/// What is wrong with a command of cargo: it names something that there is not.
fn error(command: &Command, manifests: &[(String, toml::Table, PathBuf)]) -> Option<String> {
    // The last one is another program's, which the page says how to install.
    const VERBS: [&str; 8] = ["new", "run", "test", "bench", "install", "doc", "build", "mutants"];
    let words: Vec<&str> = command.typed.split_whitespace().skip_while(|w| *w != "cargo").collect();
    let own: Vec<&str> = words.iter().copied().take_while(|word| *word != "--").collect();
    let after = |flags: &[&str]| {
        let place = own.iter().position(|word| flags.contains(word))?;
        own.get(place + 1).copied()
    };
    let of = |name: &str| manifests.iter().find(|(known, ..)| known == name);
    if own.get(1).is_none_or(|verb| !VERBS.contains(verb)) {
        return Some("no such verb".to_owned());
    }
    let package = after(&["-p", "--package"]);
    if package.is_some_and(|package| of(package).is_none()) {
        return Some("no such package".to_owned());
    }
    if after(&["--path"]).is_some_and(|path| !root().join(path).join("Cargo.toml").exists()) {
        return Some("no package there".to_owned());
    }
    if let Some(features) = after(&["--features", "-F"]) {
        for feature in features.split(',') {
            let (package, feature) = feature.split_once('/').or(package.map(|p| (p, feature)))?;
            let has = of(package).and_then(|(_, manifest, _)| manifest.get("features"));
            if has.is_none_or(|features| features.get(feature).is_none()) {
                return Some(format!("{package} has no feature `{feature}`"));
            }
        }
    }
    let target = |flag: &str, folder: &str| {
        let name = after(&[flag])?;
        let (.., place) = of(package?)?;
        let files = [format!("{folder}/{name}.rs"), format!("{folder}/{name}/main.rs")];
        let is_there = files.iter().any(|file| place.join(file).exists());
        (!is_there).then(|| format!("no {folder}/{name}"))
    };
    target("--bench", "benches")
        .or_else(|| target("--test", "tests"))
        .or_else(|| target("--example", "examples"))
}

#[test]
fn what_a_page_tells_cargo_is_in_the_manifests() {
    let manifests = manifests();
    let commands = |name: String| -> Vec<Command> {
        let page = Page::read(&root(), &name);
        page.blocks().iter().flat_map(|block| page.commands(block)).collect()
    };
    let mut count = 0;
    for command in pages().into_iter().flat_map(commands) {
        if command.typed.split_whitespace().any(|word| word == "cargo") {
            let error = error(&command, &manifests);
            assert_eq!(error, None, "{}: {}", command.place, command.typed);
            count += 1;
        }
    }
    assert!(count >= 3, "only {count} commands of cargo");
}

/// Takes hours on two cores, needs `valgrind`, and fetches crates: to be run where a page, a profile or a
/// benchmark changed, with `BUILD=docs/performance.md cargo test -p scenarios --test cli -- --ignored that_build`.
/// An empty `BUILD` takes all pages.
#[test]
#[ignore = "needs $BUILD"]
fn the_commands_that_build_run() {
    let place = std::env::var("BUILD").expect("this test needs BUILD to name a page");
    // Outside the workspace, which would take in a new package.
    let outside = std::env::temp_dir().join(format!("synod-pages-{}", std::process::id()));
    fs::create_dir_all(&outside).expect("a folder");
    // What one command installs, the next one finds.
    let installed = format!("PATH='{0}/bin':\"$PATH\" CARGO_INSTALL_ROOT='{0}'", outside.display());
    let root = root().canonicalize().expect("the project");
    let program = Path::new(env!("CARGO_BIN_EXE_synod"));
    let mut done = BTreeSet::new();
    for name in pages().into_iter().chain(["benches/peers/README.md".to_owned()]) {
        let page = Page::read(&root, &name);
        for mut command in page.blocks().iter().flat_map(|block| page.commands(block)) {
            // `.ci/run` runs the command for all tests, and looks it up in the README.
            let is_all_tests = command.typed.starts_with("cargo test --workspace ");
            let is_other = !BUILDERS.contains(&command.program()) || is_all_tests;
            if is_other || !command.place.starts_with(&place) || !done.insert(command.typed.clone())
            {
                continue;
            }
            let is_new = command.typed.starts_with("cargo new ");
            let folder = if is_new { &outside } else { &root };
            let address = format!("file://{}", root.display());
            let typed = command.typed.replace("URL", &address).replace("DIR", "target/peers");
            command.typed = format!("{installed} {typed}");
            println!("{}: {}", command.place, command.typed);
            page.run(&command, folder, program);
        }
    }
    assert!(!done.is_empty(), "no command that builds at `{place}`");
    fs::remove_dir_all(&outside).expect("the folder goes");
}

/// The generated pages: each with its opening and the lists that it consists of.
const GENERATED: [(&str, &str, &[&str]); 6] = [
    ("docs/reference/glossary.md", "# Glossary", &["glossary"]),
    (
        "docs/reference/faults.md",
        "# Faults",
        &["faults", "fault-keys", "profiles", "shapes", "adversaries"],
    ),
    ("docs/reference/scenarios.md", "# The catalogue", &["scenarios"]),
    ("docs/reference/keys.md", "# Keys of a scenario", &["keys"]),
    ("docs/reference/protocols.md", "# Protocols and problems", &["protocols", "rules"]),
    ("docs/reference/metrics.md", "# Metrics and charts", &["metrics", "marks", "charts"]),
];

#[test]
fn the_generated_pages_are_what_the_lists_say() {
    let desk = Desk::new("generated");
    let list = |topic: &&str| desk.synod(&["list", topic, "--format", "markdown"]).exits(0).out;
    for (file, title, topics) in GENERATED {
        let page: String = topics.iter().map(list).collect();
        let page = page.trim_end();
        let page = format!(
            "{title}\n\nWritten by `synod list … --format markdown`; a test keeps it fresh.\n\n{page}\n"
        );
        expect_file![root().join(file)].assert_eq(&page);
    }
}

const COMMANDS: &str = "docs/reference/commands.md";

#[test]
fn the_page_of_commands_is_their_help() {
    let desk = Desk::new("generated-commands");
    let help = |words: &[&str]| {
        let output = desk.command(words).env("COLUMNS", "100").output().expect("the help").stdout;
        let output = String::from_utf8(output).expect("text");
        Vec::from_iter(output.trim_end().lines().map(str::trim_end)).join("\n")
    };
    let overview = help(&["help", "--all"]);
    let mut page = format!(
        "# Commands\n\nWritten by `synod … --help`; a test keeps it fresh. [Command-line syntax](../command-line.md) \
         explains the words that follow a command.\n\n```text\n{overview}\n```\n"
    );

    let (_, list) = overview.split_once("Commands:\n").expect("a list of commands");
    let rows = list.lines().take_while(|row| !row.is_empty()).filter(|row| !row.starts_with("   "));
    for name in rows.filter_map(|row| row.split_whitespace().next()).filter(|it| *it != "help") {
        let words: &[&str] = if name == "maelstrom" { &[name, "test"] } else { &[name] };
        let own = help(&[words, &["--help"]].concat());
        // The options of all commands stand once, above.
        let own = own.split("\n      --format <FORMAT>").next().expect("a part").trim_end();
        page += &format!("\n## {name}\n\n```text\n{own}\n```\n");
    }
    expect_file![root().join(COMMANDS)].assert_eq(&page);
}

#[test]
fn what_a_chart_is_drawn_from_is_measured_by_somebody() {
    let desk = Desk::new("chart_feeds");
    let list = |topic: &str| -> serde_json::Value {
        let said = desk.synod(&["list", topic, "--format", "json"]).exits(0).out;
        serde_json::from_str(&said).expect("JSON")
    };
    let named = |list: &serde_json::Value| -> BTreeSet<String> {
        let list = list.as_array().expect("a list").iter();
        list.map(|thing| thing["name"].as_str().expect("a name").to_owned()).collect()
    };
    let metrics = named(&list("metrics")["metrics"]);
    let curves = protocols::REGISTRY.iter().flat_map(|entry| entry.curves);
    let curves: BTreeSet<&str> = curves.map(|curve| curve.name).collect();
    for chart in list("charts")["charts"].as_array().expect("charts") {
        let feeds = chart["feeds"].as_array().expect("what feeds it");
        assert!(!feeds.is_empty(), "{chart}");
        for feed in feeds.iter().filter_map(|feed| feed.as_str()) {
            let is_there = match chart["table"].as_str() {
                Some("runs.csv") => metrics.contains(feed) || feed == "verdict",
                Some("series.csv") => curves.contains(feed),
                Some("timeline.csv" | "hist.csv" | "throughput.csv" | "latency-over-time.csv") => {
                    true
                }
                _ => false,
            };
            assert!(is_there, "nobody measures `{feed}` of {chart}");
        }
    }
}

#[test]
fn every_bug_is_caught_by_a_judge_of_its_protocol() {
    for entry in protocols::REGISTRY {
        let judges: Vec<&str> = entry.properties.iter().chain(entry.invariants).copied().collect();
        for mutant in entry.mutants {
            // Protocols that share their bugs (over one machine or another) differ in their judges.
            let caught = mutant.breaks.iter().any(|evaluate| judges.contains(evaluate));
            assert!(caught, "{}: no judge of {} catches it", mutant.id, entry.name);
        }
    }
}
