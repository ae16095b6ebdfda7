//! Minimax: the option whose worst pairwise defeat is the smallest wins.
//!
//! Simpson, "On defining areas of voter choice: Professor Tullock on stable voting" (Quarterly
//! Journal of Economics 83(3), 1969); Kramer, "A dynamical model of political equilibrium" (Journal
//! of Economic Theory 16(2), 1977). By margins, the score of an option is the smallest of its margins
//! over the others, so less than 0 by how much it is beaten. By winning votes, it is less than 0 by
//! the most votes with which another option beats it.

use super::pairwise::Pairwise;
use super::profile::{Outstanding, Profile};
use super::rule::{ElectionResult, Rule, is_lead_safe};

/// The rule.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Minimax;

impl Minimax {
    fn worst(profile: &Profile, pairwise: &Pairwise) -> Vec<i64> {
        let most_against = |option| {
            let beaten_by =
                pairwise.rivals(option).filter(|rival| pairwise.margin(option, *rival) < 0);
            beaten_by.map(|rival| -pairwise.preferring(rival, option)).min().unwrap_or(0)
        };
        let score = |option| match pairwise.goes_by_margins() {
            true => pairwise.worst(option),
            false => most_against(option),
        };
        (0..profile.options()).map(score).collect()
    }
}

impl Rule for Minimax {
    fn outcome(&self, profile: &Profile) -> ElectionResult {
        ElectionResult::by_scores(profile, Self::worst(profile, &Pairwise::of(profile)))
    }

    fn is_settled(&self, profile: &Profile, out: Outstanding) -> bool {
        // No ballot moves a margin, and so a worst margin, by more than its weight.
        let pairwise = Pairwise::of(profile);
        let is_ahead = || is_lead_safe(profile, &Self::worst(profile, &pairwise), 2, out.weight);
        pairwise.is_winner_safe(profile, out.weight) || pairwise.goes_by_margins() && is_ahead()
    }
}
