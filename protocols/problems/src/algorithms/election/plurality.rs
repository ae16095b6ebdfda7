//! Plurality: the option that most ballots put first wins; the score is the weight of those ballots.
//!
//! Adding every ballot's one vote is as old as voting; its weakness against a divided majority is
//! what Borda (1781) and Condorcet (1785) set out from. Options that share a first place get a part of
//! it each, or a whole one; scores are rounded down.

use super::profile::{Outstanding, Profile, WHOLE};
use super::rule::{ElectionResult, Rule, is_lead_safe};

/// The rule.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Plurality;

impl Rule for Plurality {
    fn outcome(&self, profile: &Profile) -> ElectionResult {
        let outcome = ElectionResult::by_scores(profile, profile.first_places(profile.all()));
        ElectionResult { scores: profile.first_choices(profile.all()), ..outcome }
    }

    fn is_settled(&self, profile: &Profile, out: Outstanding) -> bool {
        let votes = profile.first_places(profile.all());
        is_lead_safe(profile, &votes, WHOLE, out.weight)
    }

    fn settles_exactly(&self) -> bool {
        true
    }
}
