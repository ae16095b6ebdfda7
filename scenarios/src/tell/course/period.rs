//! A state for some time.

use reports::lanes::State;

/// Times are in nanoseconds.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Period {
    pub(super) from: u64,
    pub(super) to: u64,
    pub(super) state: State,
    pub(super) label: String,
}

impl Period {
    pub(super) fn new([from, to]: [u64; 2], state: State, label: &str) -> Self {
        Self { from, to, state, label: label.to_owned() }
    }
}
