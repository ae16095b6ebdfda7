//! Draws sequences of calls, makes each on Linux and in a node, and shrinks those whose answers differ.
//!
//! Probes that are written with the code share its gaps, and drawn calls do not. On Linux, a sequence touches only its own
//! folder, two loopback addresses of its process, and that process.

mod call;
mod perform;

use std::collections::BTreeSet;
use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};

use self::call::{Call, LENGTH};
use crate::child::Task;

/// So many sequences share a process.
const BATCH: usize = 100;

/// So many differences are shrunk and reported.
const MOST_REPORTED: usize = 8;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Caller {
    Closure,
    Program,
    /// A program that forgets `O_APPEND` in a node.
    Planted,
}

/// Some of the calls that a seed gives.
#[derive(Clone, Copy)]
struct Sequence {
    seed: u64,
    /// A bit for each call.
    kept: u64,
}

impl Sequence {
    fn calls(self, caller: Caller) -> Vec<Call> {
        let mut calls = Vec::new();
        for (place, call) in call::draw(self.seed).into_iter().enumerate() {
            if self.kept >> place & 1 == 1 && (caller != Caller::Closure || call.suits_closures()) {
                calls.push(call);
            }
        }
        calls
    }
}

/// A list as a process gets it: the caller, and then each seed with its bits.
fn listed(caller: Caller, sequences: &[Sequence]) -> String {
    let mut words = vec![(caller as u64).to_string()];
    words.extend(sequences.iter().flat_map(|it| [it.seed, it.kept]).map(|it| it.to_string()));
    words.join(" ")
}

/// Returns a line for each sequence of a list, with its answers between tabs.
pub(crate) fn perform_all(list: &str, folder: &Path) -> Vec<String> {
    let numbers: Vec<u64> = list.split(' ').map(|word| word.parse().unwrap()).collect();
    let caller = [Caller::Closure, Caller::Program, Caller::Planted][numbers[0] as usize];
    let mut lines = Vec::new();
    for (place, &[seed, kept]) in numbers[1..].as_chunks().0.iter().enumerate() {
        let mut calls = Sequence { seed, kept }.calls(caller);
        for call in &mut calls {
            if let (Caller::Planted, Call::Open { flags, .. }) = (caller, call) {
                flags.0 &= !libc::O_APPEND;
            }
        }
        let answers = perform::all(&calls, &folder.join(place.to_string()));
        lines.push(format!("answers\t{}", answers.join("\t")));
    }
    lines
}

struct Comparison {
    caller: Caller,
    root: PathBuf,
}

/// The first call of a sequence whose answers differ.
struct Difference {
    place: usize,
    linux: String,
    node: String,
}

impl Comparison {
    fn empty_folder(&self, name: &str) -> PathBuf {
        let folder = self.root.join(name);
        _ = fs::remove_dir_all(&folder);
        fs::create_dir_all(&folder).unwrap();
        folder
    }

    fn on_linux(&self, sequences: &[Sequence]) -> Vec<String> {
        let caller = if self.caller == Caller::Planted { Caller::Program } else { self.caller };
        Task::Sequences(&listed(caller, sequences)).natively(&self.empty_folder("linux"))
    }

    fn in_node(&self, sequences: &[Sequence]) -> Vec<String> {
        let (list, folder, kept) =
            (listed(self.caller, sequences), self.empty_folder("node"), self.empty_folder("kept"));
        let lines = match self.caller {
            Caller::Closure => {
                let folder = folder.clone();
                crate::in_closure(move || perform_all(&list, &folder), &kept)
                    .map(|mut runs| runs.swap_remove(0))
            }
            _ => Task::Sequences(&list).traced(&folder, &kept),
        };
        assert_eq!(crate::files::names_in(&folder).unwrap(), [""; 0], "the node made real files");
        lines.unwrap_or_else(|failure| panic!("{failure}"))
    }

    fn first_difference(&self, sequence: Sequence, linux: &str, node: &str) -> Option<Difference> {
        let answers = linux.split('\t').zip(node.split('\t')).skip(1);
        let (place, (linux, node)) =
            answers.enumerate().find(|(_, (linux, node))| linux != node)?;
        let is_stated = call::is_stated(&sequence.calls(self.caller)[..=place], linux, node);
        (!is_stated).then(|| Difference { place, linux: linux.to_owned(), node: node.to_owned() })
    }

    fn differences(&self, sequences: &[Sequence]) -> Vec<Option<Difference>> {
        let (linux, node) = (self.on_linux(sequences), self.in_node(sequences));
        assert_eq!([linux.len(), node.len()], [sequences.len(); 2]);

        let mut all = Vec::new();
        for ((sequence, linux), node) in sequences.iter().zip(linux).zip(node) {
            // A busy Linux may deliver a segment late, or give a free port to another process.
            let again =
                |_| self.first_difference(*sequence, &self.on_linux(&[*sequence])[0], &node);
            all.push(self.first_difference(*sequence, &linux, &node).and_then(again));
        }
        all
    }

    /// Leaves out calls for as long as some answer differs.
    fn shrunk(&self, mut sequence: Sequence, mut difference: Difference) -> String {
        let mut next = LENGTH;
        while next > 0 {
            let places =
                Vec::from_iter((0..next).rev().filter(|place| sequence.kept >> place & 1 == 1));
            // The first leaves out one call, and each further one also the call before that.
            let mut smaller = Vec::new();
            for place in &places {
                let kept = smaller.last().unwrap_or(&sequence).kept & !(1 << place);
                smaller.push(Sequence { kept, ..sequence });
            }
            let found = Vec::from_iter(self.differences(&smaller).into_iter().map_while(|it| it));
            next = places.get(found.len()).copied().unwrap_or(0);
            if let Some((place, last)) = found.into_iter().enumerate().next_back() {
                (sequence, difference) = (smaller[place], last);
            }
        }

        let mut text = String::new();
        for call in &sequence.calls(self.caller)[..=difference.place] {
            text += &format!("  {call:?}\n");
        }
        format!(
            "seed {}:\n{text}  Linux: {}\n  node:  {}",
            sequence.seed, difference.linux, difference.node
        )
    }
}

/// The shrunk differences, with one of each kind.
fn compare(caller: Caller, seeds: Range<u64>) -> Vec<String> {
    let comparison =
        Comparison { caller, root: crate::scratch(&format!("drawn.{caller:?}.{}", seeds.end)) };
    let all = Vec::from_iter(seeds.map(|seed| Sequence { seed, kept: (1 << LENGTH) - 1 }));
    let (mut kinds, mut reports) = (BTreeSet::new(), Vec::new());
    for batch in all.chunks(BATCH) {
        for (sequence, found) in batch.iter().zip(comparison.differences(batch)) {
            let Some(difference) = found.filter(|_| reports.len() < MOST_REPORTED) else {
                continue;
            };
            let call = format!("{:?}", sequence.calls(caller)[difference.place]);
            let name =
                call.split(|letter: char| !letter.is_alphabetic()).next().unwrap().to_owned();
            if kinds.insert((name, difference.linux.clone(), difference.node.clone())) {
                reports.push(comparison.shrunk(*sequence, difference));
            }
        }
        if reports.len() == MOST_REPORTED {
            break;
        }
    }
    fs::remove_dir_all(comparison.root).unwrap();
    reports
}

fn assert_alike(caller: Caller, seeds: Range<u64>) {
    let reports = compare(caller, seeds);
    assert!(reports.is_empty(), "the answers differ\n{}", reports.join("\n"));
}

#[test]
fn a_sample_is_answered_as_on_linux_for_a_program() {
    assert_alike(Caller::Program, 0..300);
}

#[test]
fn a_sample_is_answered_as_on_linux_for_a_closure() {
    assert_alike(Caller::Closure, 300..600);
}

#[test]
#[ignore = "long: draws 10,000 sequences for each kind of node"]
fn ten_thousand_are_answered_as_on_linux() {
    assert_alike(Caller::Program, 0..10_000);
    assert_alike(Caller::Closure, 0..10_000);
}

#[test]
fn a_planted_difference_is_found_and_shrunk() {
    let reports = compare(Caller::Planted, 0..80);
    assert!(!reports.is_empty());
    for report in reports {
        assert!(report.contains("O_APPEND") && report.lines().count() <= 10, "{report}");
    }
}
