//! Voting rules: the outcome of a set of ballots, and when it is final.
//!
//! A [`Profile`] holds ballots by what they say, so no rule can depend on their order. Each [`Rule`]
//! is a file, from the paper that it names; [`Kind`] names it in a scenario. All arithmetic is in
//! integers and exact ratios. A rule returns every option that ties for the win and prefers none of
//! them for its place in the list; a [`Tie`] picks one, or none. What the literature does in several
//! ways is a setting of the profile ([`Conventions`]). What is counted is exact for up to 2⁴⁰ of total
//! weight, and more is refused. Which rule keeps which promise (a Condorcet winner wins, clones change
//! nothing, …) is a table in the tests, checked for all profiles of up to four options and five
//! voters.

mod conventions;
mod options;
mod ballot;
mod pivot;
mod profile;
mod pairwise;
mod rule;
mod approval;
mod borda;
mod condorcet;
mod copeland;
mod elimination;
mod baldwin;
mod coombs;
mod instant_runoff;
mod kemeny;
mod majority_judgement;
mod minimax;
mod nanson;
mod plurality;
mod ranked_pairs;
mod schulze;
mod score;
mod split_cycle;
mod star;
mod threshold;
mod tie;
mod turnout;
mod veto;
mod kind;
#[cfg(test)]
mod axioms;
#[cfg(test)]
mod neutrality;
#[cfg(test)]
mod finality;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod published;

pub use ballot::{Ballot, Form, Ranking, Scores, Spoilt};
pub use conventions::{Conventions, Equal, Strength, Unranked};
pub use kind::Kind;
pub use options::{OPTIONS_MAX, Options};
pub use pivot::{Pivot, pivot};
pub use profile::{Electorate, Outstanding, Profile, Voter};
pub use rule::{ElectionResult, Rule};
pub use threshold::Base;
pub use tie::Tie;
