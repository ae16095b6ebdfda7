//! The random choices of one case.

use serde_json::{Value as Json, json};
use sim_core::rng::{ChaCha, Random as _, Stream, Streams};
use sim_core::time::Duration;

pub(super) struct Dice(ChaCha);

impl Dice {
    pub(super) fn new(number: u64) -> Self {
        // A run with this seed reads no such stream.
        Self(Streams::new(number).chacha(Stream::Load, 0xf0_2200))
    }

    pub(super) fn below(&mut self, count: u64) -> u64 {
        self.0.below(count)
    }

    /// True in one of so many draws.
    pub(super) fn one_in(&mut self, count: u64) -> bool {
        self.below(count) == 0
    }

    pub(super) fn pick<T: Clone>(&mut self, items: &[T]) -> T {
        items[self.below(items.len() as u64) as usize].clone()
    }

    /// So many different items, or all.
    pub(super) fn some<T: Clone>(&mut self, items: &[T], count: usize) -> Vec<T> {
        let mut all = items.to_vec();
        self.0.shuffle(&mut all);
        all.truncate(count);
        all
    }

    /// A time from zero to `span`.
    pub(super) fn within(&mut self, span: Duration) -> Duration {
        Duration::from_nanos(self.below(span.as_nanos() + 1))
    }

    /// A time from half of `span` to one and a half.
    pub(super) fn around(&mut self, span: Duration) -> Duration {
        part(span, 2) + self.within(span)
    }
}

/// A time divided by a number.
pub(super) const fn part(span: Duration, parts: u64) -> Duration {
    Duration::from_nanos(span.as_nanos() / parts)
}

/// A time as a scenario has it: above zero, and to three digits.
pub(super) fn time(span: Duration) -> Json {
    let nanos = span.as_nanos().max(1_000);
    let unit = 10_u64.pow(nanos.ilog10() - 2);
    json!(Duration::from_nanos(nanos / unit * unit))
}
