//! The outcome of a run, in lines for people.

use sim_core::outcome::{Outcome, Verdict};

use crate::base::terminal::painted;
use crate::load::point::Point;
use crate::runs::decisions::option_name;
use crate::runs::table::{assumptions, class_word};

/// The mark of a verdict.
pub(crate) const fn verdict_mark(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Pass => "✓",
        Verdict::Inconclusive => "?",
        _ => "✗",
    }
}

/// What was concluded, and when.
pub(crate) fn concluded(point: &Point, outcome: &Outcome) -> Vec<String> {
    let reason = crate::base::diagnostic::clean(&outcome.reason);
    let colon = if reason.is_empty() { "" } else { ": " };
    let mark = painted(verdict_mark(outcome.verdict));
    let mut lines = vec![format!("verdict   {mark} {}{colon}{reason}", outcome.verdict)];
    lines.extend(super::judged::lines(outcome));
    let blame = super::judged::blame(point, outcome.out_of_use);
    let blame = blame.filter(|_| !outcome.assumptions_held);
    let blame = blame.map_or_else(String::new, |blame| format!(": {blame}"));
    lines.push(format!("assumed   {}{blame}", assumptions(outcome.assumptions_held)));
    lines.push(format!(
        "ended     {} s, {} events, fingerprint {:016x}",
        outcome.ended, outcome.events, outcome.fingerprint
    ));
    lines
}

/// A witness that lists operations on indented lines, for places that have one line for it.
pub(crate) fn in_one_line(witness: &str) -> String {
    let joined = witness.replace(".\n    ", ": ").replace(":\n    ", ": ").replace("\n    ", "; ");
    joined.replace(".\n", ". ").replace('\n', ". ")
}

/// The witness with the names that the scenario gives its nodes and options: who "decided B" decided "B (Vue)".
pub(crate) fn with_options(witness: &str, point: &Point, seed: u64) -> String {
    const BEFORE: [&str; 3] = ["decided", "proposed", "ordered"];
    let (mut before, witness) = ("", crate::load::label::with_names(point, &in_one_line(witness)));
    let words = witness.split(' ').map(|word| {
        let letter = word.trim_end_matches([',', ';', '.']);
        let name = if BEFORE.contains(&before) { option_name(point, seed, letter) } else { None };
        before = word;
        match name {
            Some(name) => format!("{letter} ({name}){}", &word[letter.len()..]),
            None => word.to_owned(),
        }
    });
    words.collect::<Vec<_>>().join(" ")
}

/// The promises that were broken, each with its witness.
pub(crate) fn broken(outcome: &Outcome, point: &Point) -> Vec<String> {
    let breaches = outcome.breaches.iter().flat_map(|breach| {
        let (class, assumed) = (class_word(breach.class), assumptions(breach.assumptions_held));
        let (mark, at) = (painted("✗"), breach.at);
        [
            format!("  {mark} {} ({class}, assumptions {assumed}) at {at} s", breach.property),
            format!(
                "    {}",
                crate::base::diagnostic::clean(&with_options(&breach.witness, point, outcome.seed))
            ),
        ]
    });
    breaches.collect()
}

/// A witness with its times, which the kernel writes to the nanosecond, rounded to the millisecond.
#[cfg(feature = "command-line")]
pub(crate) fn with_short_times(witness: &str) -> String {
    let words: Vec<&str> = witness.split(' ').collect();
    let mut short = Vec::new();
    for (at, word) in words.iter().enumerate() {
        let is_time = words
            .get(at + 1)
            .is_some_and(|it| it.trim_end_matches([',', ';', ':', '.', ')']) == "s");
        let is_long = word.split_once('.').is_some_and(|(_, digits)| digits.len() > 3);
        match word.parse::<f64>() {
            Ok(seconds) if is_time && is_long && seconds >= 0.001 => {
                short.push(format!("{seconds:.3}"));
            }
            _ => short.push((*word).to_owned()),
        }
    }
    short.join(" ")
}
