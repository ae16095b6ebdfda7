//! The steps that the machines of a run have taken: printed lines, changes of files and reached assertions.
//!
//! A pass names those that few runs have had, so that its reader sees how deep the faults went.

use std::collections::BTreeMap;

use records::secrets::masked;
use sim_core::machine::Evidence;

/// Random names can make each line a step of its own.
const MOST_STEPS: usize = 2_000;

/// Lines that differ only after so many characters are the same step.
const LONGEST_STEP: usize = 200;

/// What stands for a number.
const NUMBER: char = '#';

/// The first text of each step, by its shape.
#[derive(Default)]
pub(crate) struct Steps(BTreeMap<String, String>);

impl Steps {
    pub(crate) fn add(&mut self, text: &str) {
        if self.0.len() < MOST_STEPS {
            self.0.entry(shape(text)).or_insert_with(|| text.to_owned());
        }
    }

    pub(super) fn add_to(&self, evidence: &mut Evidence) {
        // A secret can be recognised only while it has its digits.
        evidence.steps.extend(self.0.values().map(|text| (shape(&masked(text)), 1)));
    }
}

/// A text without its numbers. Any word with a digit counts as one, and so does a series of those, such as a date or an address.
fn shape(text: &str) -> String {
    let (mut shape, mut last_number) = (String::new(), None);
    for piece in text.split_inclusive(|letter: char| !letter.is_alphanumeric()) {
        let word = piece.trim_end_matches(|letter: char| !letter.is_alphanumeric());
        if word.contains(|letter: char| letter.is_ascii_digit()) {
            shape.truncate(*last_number.get_or_insert(shape.len()));
            shape.push(NUMBER);
            shape.push_str(&piece[word.len()..]);
        } else {
            last_number = last_number.filter(|_| word.is_empty());
            shape.push_str(piece);
        }
    }
    shape.trim().chars().take(LONGEST_STEP).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::shape;

    #[test]
    fn a_shape_keeps_the_words_of_a_line() {
        for (line, expected) in [
            ("2001-09-09 01:46:40.5 I | 8e9e05c5 became leader", "# I | # became leader"),
            ("dial tcp 10.0.0.2:2380: refused", "dial tcp #: refused"),
            ("peers [1, 2, 3] of db0", "peers [#] of #"),
            ("creates wal/0000a.log", "creates wal/#.log"),
        ] {
            assert_eq!(shape(line), expected);
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 256, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn lines_that_differ_in_numbers_have_one_shape(before in "(?s).{0,20}", after in "(?s).{0,20}", numbers: [u64; 2]) {
            let [one, other] = numbers.map(|number| shape(&format!("{before} {number} {after}")));
            prop_assert!(!one.contains(|letter: char| letter.is_ascii_digit()));
            prop_assert_eq!(one, other);
        }
    }
}
