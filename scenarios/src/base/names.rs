//! The one rule for the names of agents, places and layouts.

use unicode_normalization::char::is_combining_mark;

/// The longest name, in characters.
const LONGEST: usize = 64;

/// Hindi and Thai write vowels as combining marks, and some systems save every accent as one.
pub(crate) fn is_of_name(c: char) -> bool {
    c.is_alphanumeric() || is_combining_mark(c) || "_-.:/@".contains(c)
}

/// Why a text cannot be a name.
pub(crate) fn flaw(name: &str) -> Option<String> {
    let is_name = (1..=LONGEST).contains(&name.chars().count())
        && name.chars().all(|c| is_of_name(c) || c == ' ')
        && name.trim() == name;
    (!is_name).then(|| format!("a name has up to {LONGEST} letters, digits and any of _ - . : / @, with spaces between its words"))
}
