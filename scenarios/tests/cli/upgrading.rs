//! The lines of `docs/upgrading.md` give the rows that each release stored for its sample scenarios.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use crate::driver::Desk;
use crate::page::Page;

/// The samples whose runs a fix of their protocol changes. The page says that these cannot be undone.
const WITHOUT_WAY_BACK: &[&str] = &[
    "aa4e9e1 02-kv-two-protocols",
    "aa4e9e1 03-regions",
    "aa4e9e1 04-pbft-liar",
    "aa4e9e1 05-swim",
    "aa4e9e1 11-gossip-sizes",
    "aa4e9e1 12-chaos-profile",
    "baf7b124 03-extends",
    "baf7b124 04-store",
    "baf7b124 06-liar",
    // Its protocols had one length of their runs.
    "baf7b124 07-only-a-name",
    "c5f4bfb 01-epaxos-regions",
    "c5f4bfb 03-viewstamped-wipe",
    "c5f4bfb 04-tolerates",
    "c5f4bfb 10-append",
    "c5f4bfb 11-liars-beyond",
    "c5f4bfb 18-precise",
];

/// Whether a column is one of those that the page lists as corrected under all rules.
fn is_corrected(column: &str) -> bool {
    column.starts_with("unavailable_")
        || ["decide_mean_ms", "decide_p50_ms", "decide_p99_ms", "decide_max_ms"].contains(&column)
        || column.starts_with("outage_") && !["outage_ms", "outage_censored"].contains(&column)
}

fn rows(text: &str) -> Vec<BTreeMap<String, String>> {
    let mut reader = csv::Reader::from_reader(text.as_bytes());
    reader.deserialize().map(|row| row.expect("a row")).collect()
}

#[test]
fn each_way_back_restores_the_stored_rows() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let blocks = Page::read(&root, "docs/upgrading.md").blocks();
    let recipes: Vec<_> = blocks.iter().filter(|block| block.language == "toml").collect();
    // The newest release first, as on the page: its folder, and what the names of its tables begin with.
    let releases = [("baf7b124", "scenarios-"), ("c5f4bfb", ""), ("aa4e9e1", "")];
    assert_eq!(recipes.len(), releases.len());
    let mut changed = Vec::new();
    let mut expected = WITHOUT_WAY_BACK.to_vec();
    for (recipe, (release, prefix)) in recipes.into_iter().zip(releases) {
        let stored = Desk::unpacked("upgrading-stored", &format!("released/{release}.tar.gz"));
        let (desk, folder) = (Desk::new("upgrading"), stored.path(""));
        let mut samples = Vec::<String>::new();
        for file in fs::read_dir(folder.join("scenarios")).expect("samples") {
            let name = file.expect("a file").file_name().into_string().expect("UTF-8");
            desk.put(&name, fs::read(folder.join("scenarios").join(&name)).expect("a file"));
            samples.extend(
                name.strip_suffix(".toml").filter(|it| !it.starts_with('_')).map(str::to_owned),
            );
        }
        assert!(samples.len() >= 8);
        // A folder is listed in no fixed order, so the first is chosen by its name.
        let first = Vec::from_iter(samples.iter().min().cloned());
        let chosen = sampling::size(first, samples.clone());
        for left_out in samples.iter().filter(|it| !chosen.contains(it)) {
            let name = format!("{release} {left_out}");
            expected.retain(|it| *it != name);
        }
        for sample in chosen {
            let stored = fs::read_to_string(folder.join(format!("rows/{prefix}{sample}.csv")));
            let stored = rows(&stored.expect("a table"));
            let file = format!("{sample}.toml");
            desk.put(&file, format!("{}\n{}", recipe.text, desk.text(&file)));
            let last = stored.last().expect("a row")["seed"].parse::<u64>().expect("a seed");
            let seeds = format!("{}..{}", stored[0]["seed"], last + 1);
            desk.synod(&["sweep", &file, "--seeds", &seeds, "-o", &sample, "--no-figures", "-q"]);
            let again = rows(&desk.text(&format!("{sample}/latest/runs.csv")));
            assert_eq!(again.len(), stored.len(), "{sample}");
            let is_same = |(old, new): (&BTreeMap<String, _>, &BTreeMap<_, _>)| {
                let mut kept = old.iter().filter(|(column, _)| !is_corrected(column));
                kept.all(|(column, cell)| new.get(column) == Some(cell))
            };
            if !stored.iter().zip(&again).all(is_same) {
                changed.push(format!("{release} {sample}"));
            }
        }
    }
    changed.sort();
    assert_eq!(changed, expected);
}
