//! Borda's count: an option gets a point for each option that a ballot ranks below it.
//!
//! Borda, "Mémoire sur les élections au scrutin" (Histoire de l'Académie Royale des Sciences, 1781).
//! Options that share a rank, as those do that a ballot does not list, share the points of its places
//! equally, so the sum of points on a ballot does not depend on how much it lists; or each gets the
//! points of the best of these places. An option with which a ballot does not compare another gives
//! it half a point: Cullinan, Hsiao and Polett, "A Borda count for partially ordered ballots" (Social
//! Choice and Welfare 42, 2014). So that halves stay whole, scores are counted in half points: twice
//! what people count from 0 for the last place.

use super::conventions::{Equal, Unranked};
use super::options::Options;
use super::profile::{Outstanding, Profile};
use super::rule::{ElectionResult, Rule, is_lead_safe};

/// The rule.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Borda;

impl Borda {
    fn half_points(profile: &Profile) -> Vec<i64> {
        let (conventions, all) = (profile.conventions(), profile.all());
        let mut points = vec![0; profile.options()];
        for (ranking, weight) in profile.rankings() {
            let unlisted = all.without(ranking.listed());
            // Each option that is not compared is worth a half point.
            let (last, absent) = match conventions.unranked {
                Unranked::Last => (unlisted, Options::EMPTY),
                Unranked::Absent => (Options::EMPTY, unlisted),
            };
            let mut below = all.without(absent);
            for rank in ranking.ranks().chain([last]) {
                below = below.without(rank);
                // The places of the rank are worth 2 · below half points, two more, and so on.
                let others = rank.len().saturating_sub(1);
                let shared = if conventions.equal == Equal::Full { 2 * others } else { others };
                let each = (2 * below.len() + shared + absent.len()) as i64;
                rank.iter().for_each(|option| points[option] += weight as i64 * each);
            }
            let of_absent = (all.len() - 1) as i64;
            absent.iter().for_each(|option| points[option] += weight as i64 * of_absent);
        }
        points
    }
}

impl Rule for Borda {
    fn outcome(&self, profile: &Profile) -> ElectionResult {
        ElectionResult::by_scores(profile, Self::half_points(profile))
    }

    fn is_settled(&self, profile: &Profile, out: Outstanding) -> bool {
        // A rival that is put first, with the leader last, gains a whole ballot's height.
        let height = 2 * (profile.options() as i64 - 1);
        is_lead_safe(profile, &Self::half_points(profile), height, out.weight)
    }

    fn settles_exactly(&self) -> bool {
        true
    }
}
