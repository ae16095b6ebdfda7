//! The counts in the README and in the manual are those of the program and of the recorded trials.

use std::fs;

use crate::clusters::repository;
use crate::trials::rows;

/// Fails unless a page has these words, however its lines are broken.
#[track_caller]
fn states(page: &str, words: &str) {
    let text = fs::read_to_string(repository(page)).unwrap();
    let text = Vec::from_iter(text.split_whitespace()).join(" ");
    assert!(text.contains(words), "{page} does not say `{words}`");
}

#[test]
fn the_table_of_protocols_has_them_all() {
    let page = fs::read_to_string(repository("docs/protocols.md")).unwrap();
    let table = String::from_iter(page.lines().filter(|line| line.starts_with('|')));
    for entry in protocols::REGISTRY {
        assert!(table.contains(&format!("`{}`", entry.name)), "{}", entry.name);
    }
}

/// A new planted bug needs its search, or the share of those that are found would be out of date.
#[test]
fn the_search_was_measured_against_every_planted_bug() {
    let mutants = protocols::REGISTRY.iter().flat_map(|entry| entry.mutants);
    let bugs = std::collections::BTreeSet::from_iter(mutants.map(|mutant| mutant.id));

    let page = fs::read_to_string(repository("docs/validation.md")).unwrap();
    let start = format!("| all {} planted bugs |", bugs.len());
    let row = page.lines().find(|line| line.starts_with(&start)).expect(&start);
    let missed = Vec::from_iter(row.split('|').nth(3).unwrap().split(',').map(str::trim));
    assert!(missed.iter().all(|id| bugs.contains(id)), "{row}");

    let found = bugs.len() - missed.len();
    states("docs/validation.md", &format!("{start} {found},"));
    states("README.md", &format!("{found} of {} planted bugs", bugs.len()));
}

/// The table of agreement is generated from the trials.
#[test]
fn the_readme_has_the_totals_of_the_predictions() {
    let page = fs::read_to_string(repository("docs/validation.md")).unwrap();
    let totals = page.lines().find(|line| line.starts_with("| all | ")).unwrap();
    let totals = Vec::from_iter(totals.split('|').map(str::trim));
    let ["", "all", _, today, new, ""] = totals[..] else { panic!("{totals:?}") };
    states("README.md", &format!("[{today} further figures]"));
    states("README.md", &format!("[{new} figures]"));

    let mut setups = std::collections::BTreeSet::new();
    for row in rows(&fs::read_to_string(repository("benches/clusters/comparison.csv")).unwrap()) {
        if row["prediction"] == "new" {
            setups.insert(row["setup"].split('/').next().unwrap().to_owned());
        }
    }
    states("README.md", &format!("for {} set-ups", setups.len()));
    states("docs/validation.md", &format!("These {} set-ups", setups.len()));
}

#[test]
fn the_readme_is_short() {
    assert!(fs::read_to_string(repository("README.md")).unwrap().lines().count() <= 130);
}

#[test]
fn the_page_on_trust_has_the_agreement_of_each_system() {
    let page = fs::read_to_string(repository("docs/validation.md")).unwrap();
    let table = page.split_once("<!-- agreement -->\n").unwrap().1;
    let rows = Vec::from_iter(table.lines().skip(2).take_while(|line| line.starts_with('|')));
    assert!(rows.len() > 1);
    for row in rows {
        let cells = Vec::from_iter(row.split('|').map(str::trim));
        let ["", system, _, today, new, ""] = cells[..] else { panic!("{row}") };
        if system != "all" {
            let words = format!("| `{system}` | yes | {new} predicted, {today} matched |");
            states("docs/trust.md", &words);
        }
    }
}
