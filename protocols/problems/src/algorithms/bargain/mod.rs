//! Bargaining theory: solutions for parties with opposed interests, and negotiation strategies.
//!
//! A [`Domain`] lists the outcomes with what each is worth to each party, in whole per-mille. A
//! [`Solution`] is a reference: the point that axioms single out. The [`Table`] is how two parties
//! get to one: the monotonic concession protocol with Zeuthen's strategy, a pure step at a time.
//! [`Subgames`] is the other classic: alternating offers under discounting, over the outcomes of a domain.

#[cfg(test)]
mod alternating;
mod domain;
mod concession;
mod solution;
mod subgames;
#[cfg(test)]
mod tests;

pub use concession::{Move, Party, Proposals, Round, Table};
pub use domain::Domain;
pub(crate) use domain::UTILITY_MAX;
pub use solution::Solution;
pub use subgames::Subgames;
