//! The texts of a run, each kept once. A run has some 100,000 steps, so this is in a crate that is optimised.

use std::borrow::Cow;
use std::collections::BTreeMap;

/// Texts, each with its place.
#[derive(Default)]
pub struct Texts<'a> {
    /// In the order in which they came first.
    pub all: Vec<Cow<'a, str>>,
    places: BTreeMap<Cow<'a, str>, usize>,
}

impl<'a> Texts<'a> {
    /// The place of a text among all, to which it is added if it is new.
    pub fn place(&mut self, text: Cow<'a, str>) -> usize {
        *self.places.entry(text).or_insert_with_key(|text| {
            self.all.push(text.clone());
            self.all.len() - 1
        })
    }
}
