//! The texts of a run, each kept once. A run has some 100,000 steps, so this is in a crate that is optimised.

use std::collections::BTreeMap;

/// Texts, each with its place.
#[derive(Default)]
pub struct Texts<'a> {
    /// In the order in which they came first.
    pub all: Vec<&'a str>,
    places: BTreeMap<&'a str, usize>,
}

impl<'a> Texts<'a> {
    /// The place of a text among all, to which it is added if it is new.
    pub fn place(&mut self, text: &'a str) -> usize {
        *self.places.entry(text).or_insert_with(|| {
            self.all.push(text);
            self.all.len() - 1
        })
    }
}
