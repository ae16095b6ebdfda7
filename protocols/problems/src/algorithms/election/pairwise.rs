//! Pairwise comparison: the margin by which voters prefer each option to each other one.

use std::cmp::Ordering;

use super::conventions::{Strength, Unranked};
use super::options::{OPTIONS_MAX, Options};
use super::profile::Profile;

/// The width of the widest path from each option to each other one; that of a path is the strength of
/// its weakest link, and of one over defeats only below 0.
pub(super) type Widths = [[i128; OPTIONS_MAX]; OPTIONS_MAX];

/// How many prefer each option to each other one.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Pairwise {
    options: usize,
    strength: Strength,
    preferring: [[i64; OPTIONS_MAX]; OPTIONS_MAX],
}

impl Pairwise {
    /// Compares the options of a profile of rankings: a listed option is preferred to those on lower
    /// ranks and, unless the profile is read otherwise, to all that are not listed.
    pub(crate) fn of(profile: &Profile) -> Self {
        let conventions = profile.conventions();
        let mut preferring = [[0; OPTIONS_MAX]; OPTIONS_MAX];
        for (ranking, weight) in profile.rankings() {
            let mut below = match conventions.unranked {
                Unranked::Last => profile.all(),
                Unranked::Absent => ranking.listed(),
            };
            for rank in ranking.ranks() {
                below = below.without(rank);
                for option in rank.iter() {
                    for other in below.iter() {
                        preferring[option][other] += weight as i64;
                    }
                }
            }
        }
        Self { options: profile.options(), strength: conventions.strength, preferring }
    }

    /// The weight of those who prefer `one` to `other`.
    pub(crate) const fn preferring(&self, one: usize, other: usize) -> i64 {
        self.preferring[one][other]
    }

    /// The weight of those who prefer `one` to `other`, less that of those who prefer `other`.
    pub(crate) const fn margin(&self, one: usize, other: usize) -> i64 {
        self.preferring[one][other] - self.preferring[other][one]
    }

    /// How strong the victory of `one` over `other` is; as much below 0 if it is a defeat.
    pub(super) fn strength(&self, one: usize, other: usize) -> i128 {
        // First by the votes for the winner, then by the fewest against it.
        let winning = |winner: usize, loser: usize| {
            (i128::from(self.preferring(winner, loser)) << 64)
                - i128::from(self.preferring(loser, winner))
        };
        match (self.strength, self.margin(one, other).cmp(&0)) {
            (Strength::Margins, _) => self.margin(one, other).into(),
            (Strength::Winning, Ordering::Greater) => winning(one, other),
            (Strength::Winning, Ordering::Less) => -winning(other, one),
            (Strength::Winning, Ordering::Equal) => 0,
        }
    }

    /// Whether defeats are as strong as their margins, so that no ballot changes one by more than
    /// twice its weight.
    pub(super) fn goes_by_margins(&self) -> bool {
        self.strength == Strength::Margins
    }

    /// The options other than this one.
    pub(crate) fn rivals(&self, option: usize) -> impl Iterator<Item = usize> {
        Options::all(self.options).without(Options::only(option)).iter()
    }

    /// The smallest of an option's margins over the others; 0 if there are none.
    pub(crate) fn worst(&self, option: usize) -> i64 {
        self.rivals(option).map(|rival| self.margin(option, rival)).min().unwrap_or(0)
    }

    /// An option's margins over the others of these, together.
    pub(super) fn sum(&self, option: usize, among: Options) -> i64 {
        let rivals = among.without(Options::only(option));
        rivals.iter().map(|rival| self.margin(option, rival)).sum()
    }

    /// The same for all options.
    pub(super) fn sums(&self, all: Options) -> Vec<i64> {
        (0..self.options).map(|option| self.sum(option, all)).collect()
    }

    /// The widest paths, by Floyd's and Warshall's triple loop.
    pub(super) fn widest_paths(&self) -> Widths {
        let options = self.options;
        let mut widths = [[0; OPTIONS_MAX]; OPTIONS_MAX];
        for (from, row) in widths.iter_mut().enumerate().take(options) {
            for (to, width) in row.iter_mut().enumerate().take(options) {
                *width = self.strength(from, to);
            }
        }
        for over in 0..options {
            let onwards = widths[over];
            for (from, row) in widths.iter_mut().enumerate().take(options) {
                if from == over {
                    continue;
                }
                for to in (0..options).filter(|to| *to != over && *to != from) {
                    row[to] = row[to].max(row[over].min(onwards[to]));
                }
            }
        }
        widths
    }

    /// The option that beats every other one by more than this.
    pub(crate) fn beats_all_by_more_than(&self, margin: i64) -> Option<usize> {
        (0..self.options)
            .find(|option| self.rivals(*option).all(|rival| self.margin(*option, rival) > margin))
    }

    /// Whether rules that elect a Condorcet winner cannot change their minds any more, since
    /// there will be one whatever ballots of this weight say; or nothing is out.
    pub(super) fn is_winner_safe(&self, profile: &Profile, weight: u64) -> bool {
        let safe = self.beats_all_by_more_than(weight as i64).is_some();
        weight == 0 || profile.voting() > 0 && safe
    }
}

/// The options in places: first those above which nobody stands, then those above which only
/// options already placed stand, and so on. `below` names, for each option, those that it stands
/// above; there must be no cycle.
pub(super) fn tiers(below: &[Options]) -> Vec<Options> {
    let (mut left, mut order) = (Options::all(below.len()), Vec::new());
    while !left.is_empty() {
        let under = left.iter().map(|option| below[option]).fold(Options::EMPTY, Options::with);
        let top = left.without(under);
        assert!(!top.is_empty(), "nobody stands above themselves");
        order.push(top);
        left = left.without(top);
    }
    order
}
