//! A register whose values are numbers, with the short cuts that its search allows.

use super::{Access, Operation, SequentialSpec, Verdict, check};

/// A register that begins with 0.
#[derive(Clone, Copy, Debug)]
pub struct Numbered;

/// What an operation of a [`Numbered`] register does if it takes place.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Effect {
    /// Finds this value.
    Finds(u32),
    /// Finds another value than this.
    Misses(u32),
    /// Writes this value.
    Writes(u32),
    /// Finds the first value and writes the second.
    Swaps(u32, u32),
}

impl Numbered {
    /// The same as [`check`], but compiled here, so that it is fast in a caller without optimisation.
    #[inline(never)]
    pub fn check(history: &[Operation<Effect, ()>], budget: usize) -> Verdict<()> {
        check(&Self, history, budget)
    }
}

impl SequentialSpec for Numbered {
    type Key = ();
    type State = u32;
    type Op = Effect;
    type Result = ();

    const HAS_SHORT_CUTS: bool = true;

    fn key(&self, _: &Effect) {}

    fn initial(&self) -> u32 {
        0
    }

    fn apply(&self, state: &u32, op: &Effect, _: Option<&()>) -> Option<u32> {
        match *op {
            Effect::Finds(value) => (value == *state).then_some(value),
            Effect::Misses(value) => (value != *state).then_some(*state),
            Effect::Writes(value) => Some(value),
            Effect::Swaps(old, new) => (old == *state).then_some(new),
        }
    }

    fn access<'a>(&self, op: &'a Effect, heard: Option<&'a ()>) -> Option<Access<'a, u32>> {
        match op {
            Effect::Finds(value) => Some(heard.map_or(Access::Nothing, |()| Access::Read(value))),
            Effect::Writes(value) => Some(Access::Write(value)),
            Effect::Misses(_) | Effect::Swaps(..) => None,
        }
    }

    fn only_reads(&self, op: &Effect) -> bool {
        matches!(op, Effect::Finds(_) | Effect::Misses(_))
    }

    fn are_alike(&self, one: &Effect, other: &Effect) -> bool {
        one == other
    }
}
