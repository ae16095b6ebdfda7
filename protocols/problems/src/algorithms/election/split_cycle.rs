//! Split cycle: a victory is ignored if it is the narrowest of a cycle; an option without a
//! remaining defeat wins.
//!
//! Holliday and Pacuit, "Split Cycle: a new Condorcet-consistent voting method independent of clones
//! and immune to spoilers" (Public Choice 197, 2023), section 3. A victory is the narrowest in a cycle
//! if some path of victories that leads back is as wide. What counts has no cycles, so somebody always
//! wins, and an option is placed behind all whose victories over it count, as far to the front as
//! that allows. The score of an option is the number of its victories that count.

use super::options::Options;
use super::pairwise::{Pairwise, tiers};
use super::profile::{Outstanding, Profile};
use super::rule::{ElectionResult, Rule};

/// The rule.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct SplitCycle;

impl Rule for SplitCycle {
    fn outcome(&self, profile: &Profile) -> ElectionResult {
        let pairwise = Pairwise::of(profile);
        let widths = pairwise.widest_paths();
        let defeats = |one: usize, other: usize| {
            let strength = pairwise.strength(one, other);
            strength > 0 && strength > widths[other][one]
        };
        let defeated = |one: usize| pairwise.rivals(one).filter(move |two| defeats(one, *two));
        let below: Vec<Options> =
            (0..profile.options()).map(|one| defeated(one).collect()).collect();
        let scores = below.iter().map(|below| below.len() as i64).collect();
        ElectionResult::ordered(profile, tiers(&below), scores)
    }

    fn is_settled(&self, profile: &Profile, out: Outstanding) -> bool {
        Pairwise::of(profile).is_winner_safe(profile, out.weight)
    }
}
