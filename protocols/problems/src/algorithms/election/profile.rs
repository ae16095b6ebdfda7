//! Profiles: the multiset of all ballots of a vote, without voters or order.
//!
//! Equal ballots are one entry with the weight of all who cast them, sorted by what they say. So no
//! rule can see in which order ballots came, and thousands of voters who think alike cost no more
//! than one.

use sim_core::map::SortedMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::ballot::{Ballot, Form, Ranking, Scores, Spoilt};
use super::conventions::{Conventions, Equal};
use super::options::{OPTIONS_MAX, Options};

/// The most that all ballots of a profile may weigh together.
pub(crate) const WEIGHT_MAX: u64 = 1 << 40;

/// A whole first or last place, in parts that up to sixteen options can share: the least common
/// multiple of 1 to 16. With 2⁴⁰ of total weight this stays below 2⁶⁰.
pub(super) const WHOLE: i64 = 720_720;

/// The ballots that are not in and may still come, or may not.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Hash)]
pub struct Outstanding {
    /// What their voters weigh together.
    pub weight: u64,
    /// How many of their voters may veto.
    pub vetoes: u32,
}

impl Outstanding {
    /// Whether nothing that matters is out.
    pub const fn is_nothing(self) -> bool {
        self.weight == 0 && self.vetoes == 0
    }
}

/// One voter's rights.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Voter {
    /// As how many voters it counts; 0 has a say in nothing but a veto.
    pub weight: u32,
    /// Whether it rejects what its ballot leaves out, or else puts last, under a rule that heeds vetoes.
    pub has_veto: bool,
}

impl Voter {
    /// One voter, one vote.
    pub const PLAIN: Self = Self { weight: 1, has_veto: false };

    /// A voter that counts as so many.
    pub const fn weighing(weight: u32) -> Self {
        Self { weight, has_veto: false }
    }
}

/// Rights of the voters: weights and vetoes.
#[derive(Clone, PartialEq, Eq, Debug, Default, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Electorate {
    /// Weights of the voters, by node; those beyond the end of the list weigh 1. Fractions in a scenario are
    /// scaled to whole numbers.
    #[schemars(with = "Vec<f64>")]
    pub weights: Vec<u32>,
    /// Nodes with a veto.
    pub veto: Vec<u32>,
}

impl Electorate {
    /// The rights of the voter at this node.
    pub fn voter(&self, node: u32) -> Voter {
        let weight = self.weights.get(node as usize).copied().unwrap_or(1);
        Voter { weight, has_veto: self.veto.contains(&node) }
    }

    /// What all of `n` voters weigh together.
    pub fn weight(&self, n: u32) -> u64 {
        // However many voters there are, only the listed weights are looked at.
        let listed = &self.weights[..self.weights.len().min(n as usize)];
        let others = u64::from(n) - listed.len() as u64;
        others + listed.iter().copied().map(u64::from).sum::<u64>()
    }

    /// What the ballots of these nodes can still bring.
    pub fn outstanding(&self, nodes: impl IntoIterator<Item = u32>) -> Outstanding {
        let mut out = Outstanding::default();
        for voter in nodes.into_iter().map(|node| self.voter(node)) {
            out.weight += u64::from(voter.weight);
            out.vetoes += u32::from(voter.has_veto);
        }
        out
    }

    /// What is wrong with it among `n` voters: the key and the reason.
    pub fn error(&self, n: u32) -> Option<(&'static str, String)> {
        if self.weights.len() > n as usize {
            let listed = self.weights.len();
            return Some((
                "weights",
                format!("weights lists {listed} weights, but there are only {n} voters"),
            ));
        }
        if self.weight(n) == 0 {
            return Some((
                "weights",
                "weights are all 0: give at least one voter a weight above 0".into(),
            ));
        }
        let stranger = self.veto.iter().find(|node| **node >= n)?;
        Some((
            "veto",
            format!("veto lists n{stranger}, but the last node is n{}", n.saturating_sub(1)),
        ))
    }
}

/// The ballots of one vote.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub struct Profile {
    options: usize,
    form: Form,
    conventions: Conventions,
    /// What all who may vote weigh together.
    electorate: u64,
    ballots: SortedMap<Ballot, u64>,
    present: u64,
    rejected: Options,
}

impl Profile {
    /// No ballots yet, on so many options (1 to 16), of this form, out of an electorate that weighs
    /// so much.
    ///
    /// # Panics
    /// If there is no option, or more than 16.
    pub fn new(options: usize, form: Form, electorate: u64) -> Self {
        assert!((1..=OPTIONS_MAX).contains(&options), "a vote is on 1 to 16 options");
        let (ballots, rejected) = (SortedMap::new(), Options::EMPTY);
        let conventions = Conventions::default();
        Self { options, form, conventions, electorate, ballots, present: 0, rejected }
    }

    /// The same, read in this way.
    ///
    /// # Panics
    /// If it has ballots already.
    #[must_use]
    pub fn read_by(self, conventions: Conventions) -> Self {
        assert!(self.present == 0, "how ballots are read is settled before the first is cast");
        Self { conventions, ..self }
    }

    /// How it is read.
    pub const fn conventions(&self) -> Conventions {
        self.conventions
    }

    /// Counts a ballot. One that supports nothing is an abstention: its voter is present.
    ///
    /// # Errors
    /// A ballot that does not count; nothing has changed then.
    pub fn cast(&mut self, ballot: Ballot, voter: Voter) -> Result<(), Spoilt> {
        ballot.check(self.form, self.options)?;
        let weight = self.present + u64::from(voter.weight);
        if weight > WEIGHT_MAX {
            return Err(Spoilt::TooHeavy { weight });
        }
        self.present = weight;
        if ballot.supports().is_empty() {
            return Ok(());
        }
        if voter.has_veto {
            self.rejected = self.rejected.with(ballot.rejects(self.all()));
        }
        let ballot = match ballot {
            Ballot::Ranking(ranking) if self.conventions.equal == Equal::Listed => {
                Ballot::Ranking(ranking.in_listed_order())
            }
            other => other,
        };
        if voter.weight > 0 {
            *self.ballots.entry(ballot).or_default() += u64::from(voter.weight);
        }
        Ok(())
    }

    /// How many options there are.
    pub const fn options(&self) -> usize {
        self.options
    }

    /// All options.
    pub const fn all(&self) -> Options {
        Options::all(self.options)
    }

    /// What all who may vote weigh.
    pub const fn electorate(&self) -> u64 {
        self.electorate
    }

    /// What those weigh who cast a ballot, and be it an abstention.
    pub const fn present(&self) -> u64 {
        self.present
    }

    /// What those weigh whose ballot supports something.
    pub fn voting(&self) -> u64 {
        self.ballots.values().sum()
    }

    /// The options that somebody with a veto rejected.
    pub const fn rejected(&self) -> Options {
        self.rejected
    }

    /// The rankings with their weights.
    pub fn rankings(&self) -> impl Iterator<Item = (Ranking, u64)> {
        self.ballots.iter().filter_map(|(ballot, weight)| match ballot {
            Ballot::Ranking(ranking) => Some((*ranking, *weight)),
            Ballot::Approval(_) | Ballot::Scores(_) => None,
        })
    }

    /// The approved sets with their weights.
    pub fn approvals(&self) -> impl Iterator<Item = (Options, u64)> {
        self.ballots.iter().filter_map(|(ballot, weight)| match ballot {
            Ballot::Approval(approved) => Some((*approved, *weight)),
            Ballot::Ranking(_) | Ballot::Scores(_) => None,
        })
    }

    /// The points with their weights.
    pub fn scores(&self) -> impl Iterator<Item = (Scores, u64)> {
        self.ballots.iter().filter_map(|(ballot, weight)| match ballot {
            Ballot::Scores(scores) => Some((*scores, *weight)),
            Ballot::Ranking(_) | Ballot::Approval(_) => None,
        })
    }

    /// The weight of the ballots on which each of the options among these stands first, rounded down
    /// where some share a first place.
    pub fn first_choices(&self, among: Options) -> Vec<i64> {
        self.first_places(among).into_iter().map(|parts| parts / WHOLE).collect()
    }

    /// The same in parts of a place, of which [`WHOLE`] make one.
    pub(super) fn first_places(&self, among: Options) -> Vec<i64> {
        let mut votes = vec![0; self.options];
        for (ranking, weight) in self.rankings() {
            self.share_out(ranking.top_of(among), weight, &mut votes);
        }
        votes
    }

    /// Gives options that share a place of a ballot what each of them gets of it.
    pub(super) fn share_out(&self, sharing: Options, weight: u64, votes: &mut [i64]) {
        let each = match self.conventions.equal {
            Equal::Full => WHOLE,
            Equal::Split | Equal::Listed => WHOLE / sharing.len().max(1) as i64,
        };
        sharing.iter().for_each(|option| votes[option] += weight as i64 * each);
    }
}
