//! The rules of the house that a compiler does not know.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// Every source file of the workspace, by its path from the root.
fn sources() -> BTreeMap<String, String> {
    fn gather(folder: &Path, root: &Path, found: &mut BTreeMap<String, String>) {
        for entry in fs::read_dir(folder).expect("a readable folder") {
            let path = entry.expect("a readable entry").path();
            if path.is_dir() && !path.ends_with("target") {
                gather(&path, root, found);
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                let name = path.strip_prefix(root).expect("below the root").display().to_string();
                found.insert(name, fs::read_to_string(&path).expect("UTF-8"));
            }
        }
    }
    let (root, mut found) = (root(), BTreeMap::new());
    for folder in ["sim-core", "protocols", "scenarios", "reports", "benches"] {
        gather(&root.join(folder), &root, &mut found);
    }
    assert!(found.len() > 50, "only {} files found", found.len());
    found
}

/// The names after `mod` in a `lib.rs` or `mod.rs`, in order.
fn modules(list: &str) -> Vec<String> {
    list.lines()
        .filter_map(|line| {
            let visibility = ["pub(crate) ", "pub "].into_iter().find(|it| line.starts_with(it));
            let line = &line[visibility.map_or(0, str::len)..];
            line.strip_prefix("mod ")?.strip_suffix(';').map(str::to_owned)
        })
        .collect()
}

/// The folders of a crate whose modules stand in groups, each with its modules.
fn families(sources: &BTreeMap<String, String>, krate: &str) -> Vec<(String, Vec<String>)> {
    let families = modules(&sources[&format!("{krate}/src/lib.rs")]);
    let of_family = |family: &String| modules(&sources[&format!("{krate}/src/{family}/mod.rs")]);
    families.into_iter().map(|family| (family.clone(), of_family(&family))).collect()
}

/// The code of a file, with its imports by `super` written from the root of the crate.
fn from_the_root(name: &str, source: &str) -> String {
    let (_, path) = name.split_once("/src/").expect("a file of a crate");
    let path = path.trim_end_matches(".rs").trim_end_matches("/mod");
    let absolute = |line: &str| match line.split_once("use super::") {
        // A module within the file is indented, and its `super` is the file.
        Some((visibility, mut rest)) if !visibility.starts_with(' ') => {
            let mut modules: Vec<&str> = path.split('/').collect();
            modules.pop();
            while let Some(further) = rest.strip_prefix("super::") {
                rest = further;
                modules.pop();
            }
            modules.push(rest);
            format!("{visibility}use crate::{}", modules.join("::"))
        }
        _ => line.to_owned(),
    };
    source.lines().filter(|line| !line.trim_start().starts_with("//")).map(absolute).collect()
}

/// The modules at the root of its crate that a file names.
fn imports(name: &str, source: &str) -> Vec<String> {
    let name_of = |rest: &str| -> String {
        rest.chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect()
    };
    // What a macro names by `$crate` is resolved where it is used, and an exported macro is at the
    // root of the crate, whichever module defines it.
    let code = from_the_root(name, source).replace("$crate::", "");
    let is_module = |rest: &&str| !rest[name_of(rest).len()..].starts_with('!');
    let names = |rest: &str| match rest.strip_prefix('{') {
        Some(list) => first_steps(list).iter().map(|step| name_of(step.trim())).collect(),
        None => vec![name_of(rest)],
    };
    code.split("crate::").skip(1).filter(is_module).flat_map(names).collect()
}

/// The items of a `use` list, given the text after its opening brace.
fn first_steps(list: &str) -> Vec<String> {
    let (mut items, mut depth) = (vec![String::new()], 0);
    for letter in list.chars() {
        match letter {
            '}' if depth == 0 => break,
            '{' => depth += 1,
            '}' => depth -= 1,
            ',' if depth == 0 => items.push(String::new()),
            letter => items.last_mut().expect("an item").push(letter),
        }
    }
    items
}

/// The groups of `scenarios/src`, lowest first.
const GROUPS: [&str; 11] = [
    "base", "formats", "team", "systems", "load", "runs", "search", "tell", "findings", "output",
    "study",
];

/// Only then does the order of the root tell which layer a file of `scenarios` may use.
#[test]
fn a_path_names_its_folder() {
    let sources = sources();
    let top = modules(&sources["scenarios/src/lib.rs"]);
    assert_eq!(top[..GROUPS.len()], GROUPS);
    for (name, source) in sources.iter().filter(|(name, _)| name.starts_with("scenarios/src/")) {
        for import in imports(name, source) {
            assert!(top.contains(&import), "{name}: write the folder of `crate::{import}`");
        }
    }
    let planted = "use crate::{point::{self, Point}, cli};\nuse super::super::output::page;\n";
    assert_eq!(imports("scenarios/src/base/error.rs", planted), ["point", "cli", "output"]);
}

/// Crates within the folder of another one, which their own rules hold for too.
const NESTED: [&str; 2] = ["protocols/problems", "reports/records"];

#[test]
fn crates_import_in_the_order_of_their_root() {
    let sources = sources();
    let mut count = 0;
    for krate in ["sim-core", "protocols", "scenarios", "reports"].into_iter().chain(NESTED) {
        let root = &sources[&format!("{krate}/src/lib.rs")];
        // Tests may borrow from each other.
        let is_for_tests = |module: &String| {
            ["", "pub(crate) "]
                .iter()
                .any(|it| root.contains(&format!("#[cfg(test)]\n{it}mod {module};")))
        };
        let order: Vec<_> = modules(root).into_iter().filter(|it| !is_for_tests(it)).collect();
        for (name, source) in &sources {
            let Some(path) = name.strip_prefix(&format!("{krate}/src/")) else { continue };
            let module = path.split(['/', '.']).next().expect("a name");
            let Some(place) = order.iter().position(|it| it == module) else { continue };
            if name.ends_with("/tests.rs") {
                continue;
            }
            count += 1;
            let code = source.split("#[cfg(test)]\nmod tests").next().expect("a file");
            for import in imports(name, code) {
                assert!(
                    !order[place + 1..].contains(&import),
                    "{name} imports `{import}`, which lib.rs lists below `{module}`"
                );
            }
        }
    }
    assert!(count > 500, "only {count} files of modules found");
}

#[test]
fn output_computes_no_statistic() {
    let statistics =
        ["CensoredSample", "metric_mean", "middle_of", "percentile(", ".quantile(", ".ends()"];
    for (name, source) in
        sources().iter().filter(|(name, _)| name.contains("scenarios/src/output/"))
    {
        for statistic in statistics {
            assert!(
                !source.contains(statistic),
                "{name} uses `{statistic}`; that belongs in `findings`"
            );
        }
    }
}

/// A command that makes or judges runs itself forgets a case, and then passes what it has not tested.
#[test]
fn commands_leave_running_and_judging_to_the_study() {
    let forbidden = [
        "Aggregate",
        "Findings::of",
        "Status::of_verdict",
        "verdict_code",
        "guarded",
        "run_in_memory",
        "par_iter",
        "CensoredSample",
        "metric_mean",
        "sqrt(",
    ];
    let mut count = 0;
    for (name, source) in sources() {
        let Some(path) = name.strip_prefix("scenarios/src/commands/") else { continue };
        let command = path.split(['/', '.']).next().expect("a name");
        if !["test", "compare", "review", "frontier"].contains(&command) {
            continue;
        }
        count += 1;
        for word in forbidden {
            assert!(!source.contains(word), "{name} uses `{word}`; that belongs in `study`");
        }
    }
    assert!(count >= 15, "only {count} files of these commands found");
}

#[test]
fn crates_depend_in_one_direction() {
    let manifest =
        |name: &str| fs::read_to_string(root().join(name).join("Cargo.toml")).expect("a manifest");
    for (krate, others) in [
        ("sim-core", &["protocols", "scenarios", "reports", "benches"][..]),
        ("reports", &["protocols", "scenarios", "benches"]),
        ("scenarios", &["synod-test", "synod-libc"]),
        ("protocols/machines/tracer", &["synod-libc", "tokio"]),
        ("protocols", &["scenarios", "reports", "benches"]),
        ("protocols/problems", &["protocols", "scenarios", "reports", "benches"]),
    ] {
        for other in others {
            let depends = |line: &str| {
                // `other = …` and `other.workspace = true` alike.
                line.strip_prefix(other).is_some_and(|rest| rest.starts_with([' ', '=', '.']))
            };
            assert!(!manifest(krate).lines().any(depends), "{krate} depends on {other}");
        }
    }
}

#[test]
fn every_file_says_first_what_it_is() {
    for (name, source) in sources() {
        assert!(source.starts_with("//! "), "{name} does not open with `//! `");
    }
}

#[test]
fn nothing_is_left_over() {
    // Written apart, so that this file does not find itself.
    let leftovers = ["TO", "FIX", "XX"].map(|start| match start {
        "TO" => format!("{start}DO"),
        "FIX" => format!("{start}ME"),
        _ => format!("{start}X"),
    });
    let macros = ["dbg", "todo", "unimplemented"].map(|name| format!("{name}!("));
    // A name that the manual does not show is changed, and gets no alias.
    let attributes = ["allow", "deprecated"].map(|name| format!("#[{name}"));
    for (name, source) in sources() {
        for leftover in leftovers.iter().chain(&macros).chain(&attributes) {
            assert!(!source.contains(leftover), "{name} contains `{leftover}`");
        }
    }
}

/// `.ci/run` reads the reason to decide whether it can run the test.
#[test]
fn no_test_skips_silently() {
    for (name, source) in sources() {
        if name == file!() {
            continue;
        }
        for rest in source.split("#[ignore").skip(1) {
            let has_reason = rest.starts_with(" = \"needs ") || rest.starts_with(" = \"long: ");
            assert!(has_reason, "{name}: write #[ignore = \"needs PROGRAM\"], or \"long: REASON\"");
        }
        if source.contains("#[test]") {
            assert!(!source.contains("ln!(\"skipped"), "{name}: ignore the test, and let it fail");
            let reads_outside = source.contains("/shared/") || source.contains("third_party(\"");
            let is_ignored = source.contains("#[ignore = \"needs ../shared/");
            assert!(is_ignored || !reads_outside, "{name}: a clone has no ../shared");
        }
    }
}

/// A fix applies to everyone, so no run may depend on the age of its file.
#[test]
fn only_migrate_knows_the_keys_of_earlier_releases() {
    for (name, source) in sources() {
        if name.contains("/tests/") || name.starts_with("scenarios/src/load/migrate") {
            continue;
        }
        let code = source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
        for word in ["\"edition\"", "\"corrections\"", "defaults = 7", "defaults=7"] {
            assert!(!code.contains(word), "{name} has {word}");
        }
    }
}

/// Each pass can undo another. A new feature belongs in a typed value, such as a team or a deployment, so this may only fall.
const PASSES: usize = 42;

#[test]
fn the_loader_gets_no_further_pass() {
    let source = &sources()["scenarios/src/load/draft.rs"];
    let lists = source.split("] = &[").skip(1).map(|rest| rest.split("];").next().unwrap());
    assert_eq!(lists.map(|list| list.matches(",\n").count()).sum::<usize>(), PASSES);
}

/// The list of passes says which of them a stored point skips. One that asks for itself can be forgotten, or guess wrongly.
#[test]
fn no_pass_asks_whether_a_point_is_stored() {
    let may_ask = [
        // These choose the passes, and tell those of a team.
        "load/draft.rs",
        "load/draft/point.rs",
        "load/draft/team.rs",
        "load/derived.rs",
        "load/migrate/cases.rs",
        "load/migrate/defaults.rs",
        "load/migrate/rules.rs",
        "team/case.rs",
        // These read what a team has written, which a stored run has too.
        "team/calls.rs",
        "team/liars.rs",
        "team/providers.rs",
        // These are no passes. They read a point once it is complete.
        "load/point.rs",
        "load/open/cases.rs",
        "load/owed.rs",
    ];
    for (name, source) in sources() {
        let Some(path) = name.strip_prefix("scenarios/src/") else { continue };
        if (path.starts_with("load/") || path.starts_with("team/")) && !may_ask.contains(&path) {
            for question in ["key::STORED", "is_stored"] {
                assert!(!source.contains(question), "{name} has `{question}`; use `IfFresh`");
            }
        }
    }
}

#[test]
fn version_is_the_same_everywhere() {
    let version = env!("CARGO_PKG_VERSION");
    for (file, line) in [("CITATION.cff", "version: "), ("CHANGELOG.md", "## ")] {
        let text = fs::read_to_string(root().join(file)).expect(file);
        let first = text.lines().find_map(|it| it.strip_prefix(line)).expect(file);
        assert!(first.starts_with(version), "{file} has {first}");
    }
}

#[test]
fn every_protocol_has_its_tests_beside_it() {
    let sources = sources();
    let mut count = 0;
    for (family, modules) in families(&sources, "protocols") {
        for module in modules {
            let folder = format!("protocols/src/{family}/{module}");
            if sources.contains_key(&format!("{folder}/mod.rs")) {
                count += 1;
                assert!(
                    sources.contains_key(&format!("{folder}/tests.rs")),
                    "{folder}: no tests.rs"
                );
            }
        }
    }
    assert!(count >= 21, "only {count} protocols found");
}

#[test]
fn the_code_map_names_every_module() {
    let page = fs::read_to_string(root().join(".github/code-map.md")).expect("the page");
    let map = page.as_str();
    let sources = sources();
    let expect_named = |place: &str, modules: Vec<String>| {
        for module in modules {
            let named = map.contains(&format!("`{module}`"));
            assert!(named, "the code map does not name `{module}` of {place}");
        }
    };
    for krate in ["sim-core", "protocols", "scenarios", "reports"].into_iter().chain(NESTED) {
        expect_named(krate, modules(&sources[&format!("{krate}/src/lib.rs")]));
    }
    for group in GROUPS {
        expect_named(group, modules(&sources[&format!("scenarios/src/{group}/mod.rs")]));
    }
    for krate in ["sim-core", "protocols", "protocols/problems"] {
        for (family, modules) in families(&sources, krate) {
            expect_named(&family, modules);
        }
    }
}

/// The code of the files below `scenarios/src`, without their tests and comments, by their paths there.
fn code_of_scenarios() -> Vec<(String, String)> {
    let mut all = Vec::new();
    for (name, source) in sources() {
        let Some(path) = name.strip_prefix("scenarios/src/") else { continue };
        let code = source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
        let lines = code.lines().filter(|line| !line.trim_start().starts_with("//"));
        if !path.ends_with("tests.rs") && !path.ends_with("released_words.rs") {
            all.push((path.to_owned(), Vec::from_iter(lines).join("\n")));
        }
    }
    all
}

/// The paths of settings that some code spells out: in a text, in a word with a value, or as indices of a tree.
fn literal_paths(code: &str) -> Vec<String> {
    let mut found = Vec::new();
    for section in
        "protocol workload network disk cost clock adversary sweep limits mechanism server_file"
            .split(' ')
    {
        for rest in code.split(&format!("\"{section}.")).skip(1) {
            let name = rest.split(['"', '=']).next().unwrap_or_default();
            if !name.is_empty() && name.chars().all(|c| c.is_ascii_lowercase() || "_.".contains(c))
            {
                found.push(format!("{section}.{name}"));
            }
        }
        let indices = [
            format!("[\"{section}\"]["),
            format!("{section}[\""),
            format!("resolved()[\"{section}"),
        ];
        found.extend(indices.into_iter().filter(|index| code.contains(index)));
    }
    found
}

/// A misspelt path would silently give no value.
#[test]
fn above_the_loader_keys_are_named_by_their_declarations() {
    let above =
        ["commands/", "findings/", "runs/", "search/", "tell/", "output/", "study/", "short_form"];
    for (path, code) in code_of_scenarios() {
        if above.iter().any(|folder| path.starts_with(folder)) {
            assert_eq!(literal_paths(&code), [""; 0], "{path}: use a key of `base::key`");
        }
    }
    assert_eq!(literal_paths(r#"has("workload.rate") && it["disk"]["sync"] == 1"#).len(), 2);
}

/// A change of wording or of a key's name would silently break what reads these.
#[test]
fn parts_exchange_no_text_and_no_json() {
    let tests_of_text = [
        "==",
        "!=",
        ".starts_with(",
        ".ends_with(",
        ".contains(",
        ".strip_prefix(",
        ".split_once(",
    ];
    for (path, code) in code_of_scenarios() {
        let code: String = code.split_whitespace().collect();
        for text in ["step.text()", ".words()", ".detail.to_string()", ".injected.to_string()"] {
            for test in tests_of_text {
                assert!(
                    !code.contains(&format!("{text}{test}")),
                    "{path}: match on the step's `Detail`"
                );
            }
        }

        let is_loader = ["base/", "load/", "systems/"].iter().any(|it| path.starts_with(it));
        let of_trees = [
            "protocol_of(",
            "simulation.config()",
            "simulation.load()",
            ".resolved()[",
            ".at(&point.resolved())",
            ".at(&resolved)",
        ];
        let reads_tree = of_trees.iter().any(|it| code.contains(it));
        assert!(is_loader || !reads_tree, "{path}: use `Point::get`");
    }
}

/// Only these handle all settings of a point, because they write them to a file, or list them, whatever their keys are.
const WITH_WHOLE_SCENARIOS: [&str; 13] = [
    "commands/explain.rs",
    "commands/explore.rs",
    "commands/fmt.rs",
    "commands/save.rs",
    "runs/resolved.rs",
    "runs/results.rs",
    "runs/run_file.rs",
    "search/base.rs",
    "search/necessity.rs",
    "search/origin.rs",
    "search/replay.rs",
    "search/shrink/mod.rs",
    "search/shrink/settings.rs",
];

#[test]
fn the_tree_of_settings_ends_at_the_point() {
    let mut with_trees = Vec::new();
    for (path, code) in code_of_scenarios() {
        let is_loader = ["base/", "load/", "systems/"].iter().any(|it| path.starts_with(it));
        if !is_loader && [".resolved()", ".document()"].iter().any(|it| code.contains(it)) {
            with_trees.push(path);
        }
    }
    assert_eq!(with_trees, WITH_WHOLE_SCENARIOS, "ask the point, or change it with `Point::vary`");
}

#[test]
fn each_key_is_declared_once() {
    let all = code_of_scenarios();
    let (_, table) = all.iter().find(|(path, _)| path == "base/key.rs").expect("the declarations");
    for key in literal_paths(table) {
        assert_eq!(table.matches(&format!("\"{key}\"")).count(), 1, "{key}");
        for (path, code) in &all {
            assert!(!code.contains(&format!(": &str = \"{key}\";")), "{path} declares {key} again");
        }
    }
}

/// A new fact about a protocol is a field of its `Traits` or its `Description`, so this may only fall.
const MEMBERS_OF_PROTOCOL: usize = 40;

#[test]
fn the_trait_of_protocols_gets_no_further_member() {
    let source = &sources()["sim-core/src/interface/protocol.rs"];
    let body = source.split("pub trait Protocol").nth(1).and_then(|it| it.split("\n}\n").next());
    let is_member =
        |line: &&str| ["    const ", "    fn ", "    type "].iter().any(|it| line.starts_with(it));
    assert_eq!(body.expect("the trait").lines().filter(is_member).count(), MEMBERS_OF_PROTOCOL);
}
