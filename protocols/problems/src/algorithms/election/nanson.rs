//! Nanson's rule: all options with no more than the average Borda score are eliminated, in rounds,
//! until all that remain are tied.
//!
//! Nanson, "Methods of Election" (Transactions and Proceedings of the Royal Society of Victoria 19,
//! 1882). A Borda score is, up to a constant, the sum of an option's margins over the others that are
//! left, and the average of these sums is 0; so who beats all others one to one stays. The scores
//! are the sums of margins before anything is struck.

use super::elimination::{Step, eliminate};
use super::options::Options;
use super::pairwise::Pairwise;
use super::profile::{Outstanding, Profile};
use super::rule::{ElectionResult, Rule};

/// The rule.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Nanson;

impl Nanson {
    fn step(pairwise: &Pairwise, left: Options) -> Step {
        let is_good = |option: &usize| pairwise.sum(*option, left) > 0;
        let good: Options = left.iter().filter(is_good).collect();
        // Sums that are not all 0 are above 0 somewhere.
        if good.is_empty() { Step::Elect(left) } else { Step::Strike(left.without(good)) }
    }
}

impl Rule for Nanson {
    fn outcome(&self, profile: &Profile) -> ElectionResult {
        let pairwise = Pairwise::of(profile);
        let scores = pairwise.sums(profile.all());
        eliminate(profile, scores, &|left| Self::step(&pairwise, left))
    }

    fn is_settled(&self, profile: &Profile, out: Outstanding) -> bool {
        Pairwise::of(profile).is_winner_safe(profile, out.weight)
    }
}
