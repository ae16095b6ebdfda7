//! Coombs' rule: the option with the most last places is eliminated, until one is first on more
//! than half of the ballots.
//!
//! Coombs, "A Theory of Data" (1964), chapter 18; with the stop at a majority as in Grofman and Feld,
//! "If you like the alternative vote (a.k.a. the instant runoff), then you ought to know about the
//! Coombs rule" (Electoral Studies 23, 2004). The options that a ballot does not list share its last
//! place, unless the profile is read otherwise; a ballot of which nothing is left counts no more.
//! Where a shared place counts in full, several can be first on more than half of the ballots, and
//! those with the most win. The scores are the weights of the first places before anything is struck,
//! rounded down.

use super::conventions::Unranked;
use super::elimination::{Step, eliminate, weakest};
use super::options::Options;
use super::profile::{Outstanding, Profile, WHOLE};
use super::rule::{ElectionResult, Rule, has_first_places_of_most};

/// The rule.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Coombs;

impl Coombs {
    /// The last places of each option among these, in parts of a ballot.
    fn last_places(profile: &Profile, left: Options) -> Vec<i64> {
        let mut last = vec![0; profile.options()];
        for (ranking, weight) in profile.rankings() {
            let ranks = ranking.ranks().map(|rank| rank.common(left));
            let Some(worst) = ranks.filter(|rank| !rank.is_empty()).last() else { continue };
            let unlisted = left.without(ranking.listed());
            let is_worst_listed =
                unlisted.is_empty() || profile.conventions().unranked == Unranked::Absent;
            profile.share_out(if is_worst_listed { worst } else { unlisted }, weight, &mut last);
        }
        last
    }

    fn step(profile: &Profile, left: Options) -> Step {
        let votes = profile.first_places(left);
        let counting = profile.rankings().filter(|(it, _)| !it.top_of(left).is_empty());
        let all = counting.map(|(_, weight)| weight as i64 * WHOLE).sum::<i64>();
        let most = left.iter().map(|option| votes[option]).max().unwrap_or(0);
        if 2 * most > all {
            return Step::Elect(left.iter().filter(|option| votes[*option] == most).collect());
        }
        if all == 0 {
            return Step::Elect(left);
        }
        let last = Self::last_places(profile, left);
        Step::StrikeOneOf(weakest(left, |option| -last[option]))
    }
}

impl Rule for Coombs {
    fn outcome(&self, profile: &Profile) -> ElectionResult {
        let scores = profile.first_choices(profile.all());
        eliminate(profile, scores, &|left| Self::step(profile, left))
    }

    fn is_settled(&self, profile: &Profile, out: Outstanding) -> bool {
        has_first_places_of_most(profile, out)
    }
}
