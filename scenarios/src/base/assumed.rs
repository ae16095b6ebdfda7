//! What Synod filled in for the user, so that an answer can name it.

/// A setting that the scenario left open.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Assumed {
    pub(crate) path: String,
    /// How the answer names it; empty if only `explain` shows it.
    pub(crate) words: String,
    /// What it follows from.
    pub(crate) reason: &'static str,
}

/// The reason of a value that was only named, and not derived.
pub(crate) const DEFAULT: &str = "default";

/// The reason of a value that a protocol has only in a comparison, whatever the other sides are.
pub(crate) const SHARED: &str = "the same for all compared protocols";

impl Assumed {
    pub(crate) fn new(path: &str, words: impl Into<String>, reason: &'static str) -> Self {
        Self { path: path.to_owned(), words: words.into(), reason }
    }

    #[cfg(feature = "command-line")]
    pub(crate) fn is_default(&self) -> bool {
        self.reason == DEFAULT
    }
}
