//! Thresholds: majority, supermajority and unanimity of first choices.
//!
//! A share of those who vote can be reached by two groups that do not hear of each other; a share
//! above one half of the electorate cannot (Thomas, "A Majority Consensus Approach to Concurrency
//! Control for Multiple Copy Databases", ACM TODS 4(2), 1979). For two options majority is the one
//! rule that is anonymous, neutral and decides by the last vote: May, "A set of independent necessary
//! and sufficient conditions for simple majority decision" (Econometrica 20(4), 1952). The score of
//! an option is the weight of the ballots that put it first, rounded down where some share a first
//! place. Where such a place counts in full for each of them, several options can reach a share.

use sim_core::rng::Ratio;

use super::options::Options;
use super::profile::{Outstanding, Profile, WHOLE};
use super::rule::{ElectionResult, Rule};

/// Of what a share is taken.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Base {
    /// Of those whose ballot supports something.
    Voting,
    /// Of all who may vote.
    Electorate,
}

/// The rule.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Threshold {
    /// The share that is needed: a half or more.
    share: Ratio,
    /// Whether more than the share is needed.
    is_strict: bool,
    base: Base,
}

impl Threshold {
    /// More than half.
    pub(crate) const fn majority(base: Base) -> Self {
        Self { share: Ratio::new(1, 2), is_strict: true, base }
    }

    /// At least this share. Two options can both have it unless it is above one half.
    pub(crate) const fn supermajority(share: Ratio, base: Base) -> Self {
        Self { share, is_strict: false, base }
    }

    /// All.
    pub(crate) const fn unanimity(base: Base) -> Self {
        Self { share: Ratio::ALWAYS, is_strict: false, base }
    }

    /// What each option has of the share, in parts of a vote. Of the electorate whole votes count:
    /// halves would let one liar make two majorities of an even number of voters.
    fn votes(self, profile: &Profile) -> Vec<i64> {
        match self.base {
            Base::Voting => profile.first_places(profile.all()),
            Base::Electorate => {
                let votes = profile.first_choices(profile.all());
                votes.into_iter().map(|votes| votes * WHOLE).collect()
            }
        }
    }

    /// Whether so many parts of votes are enough out of so much weight.
    fn is_met(self, votes: i64, of: u64) -> bool {
        let (part, whole) = self.share.lowest_terms();
        let has = i128::from(votes) * i128::from(whole);
        let needs = i128::from(of) * i128::from(WHOLE) * i128::from(part);
        votes > 0 && if self.is_strict { has > needs } else { has >= needs }
    }

    /// What the share is taken of, if `more` weight votes.
    fn whole(self, profile: &Profile, more: u64) -> u64 {
        match self.base {
            Base::Voting => profile.voting() + more,
            Base::Electorate => profile.electorate(),
        }
    }
}

impl Rule for Threshold {
    fn outcome(&self, profile: &Profile) -> ElectionResult {
        let votes = self.votes(profile);
        let whole = self.whole(profile, 0);
        let winners: Options =
            profile.all().iter().filter(|option| self.is_met(votes[*option], whole)).collect();
        let scores = profile.first_choices(profile.all());
        ElectionResult { winners, order: Vec::new(), scores }
    }

    fn is_settled(&self, profile: &Profile, out: Outstanding) -> bool {
        let whole = self.whole(profile, out.weight);
        let more = out.weight as i64 * WHOLE;
        // An option stays a winner if it is one when all others vote for somebody else, and stays none
        // if it is none when they all vote for it.
        let is_fixed = |votes: i64| self.is_met(votes, whole) || !self.is_met(votes + more, whole);
        // With one option there is nobody else to vote for.
        let is_alone = profile.options() == 1 && !self.outcome(profile).winners.is_empty();
        out.weight == 0 || is_alone || self.votes(profile).into_iter().all(is_fixed)
    }

    fn settles_exactly(&self) -> bool {
        true
    }
}
