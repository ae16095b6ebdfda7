//! Selection of the items that a chart shows, with a note on those left out.

use super::Undrawn;

/// As many of some things as a chart can show: evenly spaced, the first and the last among them.
pub(super) struct Shown<T> {
    pub(super) things: Vec<T>,
    /// How many were chosen, whatever came of them.
    chosen: usize,
    /// How many there are in all.
    count: usize,
    /// What they are, in the plural.
    what: &'static str,
    /// The names of those that are left out, if they are known.
    omitted: Vec<String>,
}

/// A caption names at most so many that are left out.
const MOST_NAMED: usize = 4;

impl<T> Shown<T> {
    pub(super) fn of(all: Vec<T>, most: usize, what: &'static str) -> Self {
        let count = all.len();
        let chosen = evenly_spaced(count, most);
        let things = all.into_iter().enumerate().filter(|(place, _)| chosen.contains(place));
        let things = things.map(|(_, thing)| thing).collect();
        Self { things, chosen: chosen.len(), count, what, omitted: Vec::new() }
    }

    /// The same, with the names of all from which they were chosen.
    pub(super) fn among(self, names: Vec<String>) -> Self {
        let chosen = evenly_spaced(self.count, self.chosen);
        let omitted = names.into_iter().enumerate().filter(|(place, _)| !chosen.contains(place));
        Self { omitted: omitted.map(|(_, name)| name).collect(), ..self }
    }

    /// Something else, or several or nothing, of each.
    pub(super) fn flat_map<U, I: IntoIterator<Item = U>>(self, of: impl FnMut(T) -> I) -> Shown<U> {
        let Self { things, chosen, count, what, omitted } = self;
        Shown { things: things.into_iter().flat_map(of).collect(), chosen, count, what, omitted }
    }

    /// The same of something else of each.
    pub(super) fn map<U>(self, mut of: impl FnMut(T) -> U) -> Shown<U> {
        self.flat_map(|thing| Some(of(thing)))
    }

    /// The same, unless nothing has come of them: that is for this reason.
    pub(super) fn or_lacking(self, reason: &str) -> Result<Self, Undrawn> {
        if self.things.is_empty() { Err(Undrawn::lacking(reason)) } else { Ok(self) }
    }

    /// What to say beside the pictures of what was left out.
    pub(super) fn left_out(&self) -> Option<String> {
        let Self { chosen, count, what, .. } = self;
        (count > chosen).then(|| {
            format!("{chosen} of {count} {what} are drawn, evenly spaced; the tables have them all")
        })
    }

    /// The same at the end of a caption; may be empty.
    pub(super) fn note(&self) -> String {
        let Self { chosen, count, what, omitted, .. } = self;
        match omitted.len() {
            _ if count == chosen => String::new(),
            1..=MOST_NAMED => format!(" Not drawn: {}.", omitted.join("; ")),
            _ => format!(" {chosen} of {count} {what} are shown."),
        }
    }
}

/// Indices into `count` things, at most `limit`, the first and last among them.
fn evenly_spaced(count: usize, limit: usize) -> Vec<usize> {
    if count <= limit {
        return (0..count).collect();
    }
    (0..limit).map(|i| i * (count - 1) / (limit - 1)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_shown_is_evenly_spaced_keeps_both_ends_and_says_what_it_leaves_out() {
        let all = Shown::of(vec![7, 8, 9], 6, "points");
        assert_eq!(
            (&all.things[..], all.left_out(), all.note()),
            (&[7, 8, 9][..], None, "".into())
        );
        let some = Shown::of((0..15).collect(), 6, "points");
        assert_eq!(some.things, [0, 2, 5, 8, 11, 14]);
        assert_eq!(some.note(), " 6 of 15 points are shown.");
        let names = Vec::from_iter("abcdefg".chars().map(String::from));
        assert_eq!(Shown::of(names.clone(), 6, "points").among(names).note(), " Not drawn: f.");
        assert!(some.left_out().is_some_and(|told| told.starts_with("6 of 15 points are drawn")));
    }
}
