//! Votes: the content of a ballot, in the form that the voting rule needs.
//!
//! Where a quorum decides, that is one option. A voting rule reads a ballot, which follows from the
//! agent's opinion: the options as it ranks them, with those on one rank that are worth the same to it, or
//! approval or points by what they are worth.

use std::cmp::Reverse;
use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::order::Order as _;
use sim_core::rng::Draw;

use crate::algorithms::election::{
    Ballot, Conventions, Equal, Form, OPTIONS_MAX, Options, Ranking,
};
use crate::algorithms::election::{Scores, Unranked};
use crate::problem::decision::{Choice, Opinion, WORTH_MAX};

/// Of how many options all ballots are listed.
const ALL_MAX: usize = 5;

/// How an agent fills in a ballot of approval or of points.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Filling {
    /// By what options are worth: it approves those worth at least half as much as its favourite, and gives
    /// points in proportion. Whoever likes all options approves all.
    #[default]
    Absolute,
    /// By what it can gain: it approves those worth more than the average option, which is the best answer if
    /// each may win (Merrill, Making Multicandidate Elections More Democratic, 1988), and uses the whole scale
    /// of points.
    Relative,
}

/// What one agent votes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Vote {
    /// One option.
    Choice(Choice),
    /// A ballot.
    Ballot {
        /// What it says.
        ballot: Ballot,
        /// How many options it is about.
        of: u8,
        /// How sure its voter says it is, in percent.
        confidence: u8,
    },
}

impl Vote {
    /// The ballot of this form by which an agent says its opinion; none if there are more options
    /// than a ballot has room for.
    pub fn filled(form: Form, opinion: &Opinion) -> Option<Self> {
        Self::filled_by(Conventions::default(), form, opinion)
    }

    /// The same where ballots are read by these conventions. If an option can be absent from a
    /// ranking, one that is worth nothing to the agent is.
    pub(crate) fn filled_by(
        conventions: Conventions,
        form: Form,
        opinion: &Opinion,
    ) -> Option<Self> {
        Self::filled_as(Filling::Absolute, conventions, form, opinion)
    }

    /// The same for an agent that fills in ballots in this way.
    pub(crate) fn filled_as(
        filling: Filling,
        conventions: Conventions,
        form: Form,
        opinion: &Opinion,
    ) -> Option<Self> {
        let of = opinion.favourite().of();
        let ballot = match form {
            _ if usize::from(of) > OPTIONS_MAX => return None,
            Form::Ranking => {
                let is_absent = |choice: &Choice| {
                    conventions.unranked == Unranked::Absent && opinion.worth(*choice) == 0
                };
                let best_first: Vec<Choice> =
                    opinion.ranking().filter(|choice| !is_absent(choice)).collect();
                let ranks = best_first.chunk_by(|one, other| {
                    conventions.equal != Equal::Listed
                        && opinion.worth(*one) == opinion.worth(*other)
                });
                let ranks = ranks.map(|rank| rank.iter().map(|choice| choice.index()).collect());
                let ranks: Vec<Options> = ranks.collect();
                Ballot::Ranking(Ranking::from_ranks(&ranks).expect("each option once"))
            }
            Form::Approval => {
                let best = opinion.worth(opinion.favourite());
                let sum: u32 = Choice::all(of).map(|choice| u32::from(opinion.worth(choice))).sum();
                let is_good = |choice: &Choice| {
                    let worth = opinion.worth(*choice);
                    match filling {
                        Filling::Absolute => 2 * worth >= best,
                        Filling::Relative => {
                            worth == best || u32::from(worth) * u32::from(of) > sum
                        }
                    }
                };
                Ballot::Approval(Choice::all(of).filter(is_good).map(Choice::index).collect())
            }
            Form::Scores { most } => {
                let least = Choice::all(of).map(|choice| opinion.worth(choice)).min().unwrap_or(0);
                let (zero, full) = match filling {
                    Filling::Relative if least < opinion.worth(opinion.favourite()) => {
                        (least, opinion.worth(opinion.favourite()) - least)
                    }
                    _ => (0, WORTH_MAX),
                };
                let points = |choice| {
                    let whole = u32::from(opinion.worth(choice) - zero) * u32::from(most);
                    ((whole + u32::from(full) / 2) / u32::from(full)) as u8
                };
                let points: Vec<u8> = Choice::all(of).map(points).collect();
                Ballot::Scores(Scores::new(&points).expect("at most so many options"))
            }
        };
        Some(Self::Ballot { ballot, of, confidence: opinion.confidence() })
    }

    /// The ballot of this form by which somebody abstains from a vote on so many options; none if there are
    /// more than a ballot has room for.
    pub(super) fn blank(form: Form, of: u8) -> Option<Self> {
        let ballot = match form {
            _ if usize::from(of) > OPTIONS_MAX => return None,
            Form::Ranking => Ballot::Ranking(Ranking::from_ranks(&[]).ok()?),
            Form::Approval => Ballot::Approval(Options::EMPTY),
            Form::Scores { .. } => Ballot::Scores(Scores::new(&vec![0; of.into()]).ok()?),
        };
        Some(Self::Ballot { ballot, of, confidence: 100 })
    }

    /// The options that it puts above all others, side by side; none if the vote is blank.
    pub(crate) fn tops(self) -> Options {
        let ballot = match self {
            Self::Choice(choice) => return [choice.index()].into_iter().collect(),
            Self::Ballot { ballot, .. } => ballot,
        };
        match ballot {
            Ballot::Ranking(ranking) => ranking.ranks().next().unwrap_or(Options::EMPTY),
            Ballot::Approval(approved) => approved,
            Ballot::Scores(scores) => {
                let supported = ballot.supports();
                let most = supported.iter().map(|option| scores.of(option)).max();
                supported.iter().filter(|option| Some(scores.of(*option)) == most).collect()
            }
        }
    }

    /// The option that it puts above all others, the first of the list if they are several; `None`
    /// if the vote is blank.
    pub fn top(self) -> Option<Choice> {
        let of = match self {
            Self::Choice(choice) => return Some(choice),
            Self::Ballot { of, .. } => of,
        };
        let first = self.tops().iter().next()?;
        // A spoilt ballot may name what is no option.
        (first < usize::from(of)).then(|| Choice::new(first as u8, of))
    }

    /// How many options it is about.
    pub const fn of(self) -> u8 {
        match self {
            Self::Choice(choice) => choice.of(),
            Self::Ballot { of, .. } => of,
        }
    }

    /// What it says, with the options by these names: a ranking as `B > A = C`, what it approves as
    /// `A, B`, points as `B 5, A 2`.
    pub fn told(self, name: impl Fn(usize) -> String) -> String {
        let options = 0..usize::from(self.of());
        let (parts, between): (Vec<String>, _) = match self {
            Self::Choice(choice) => (vec![name(choice.index())], ""),
            Self::Ballot { ballot: Ballot::Ranking(ranking), .. } => {
                let ranks = ranking.ranks().map(|rank| {
                    let named = rank.iter().filter(|option| options.contains(option)).map(&name);
                    named.collect::<Vec<_>>().join(" = ")
                });
                (ranks.filter(|rank| !rank.is_empty()).collect(), " > ")
            }
            Self::Ballot { ballot: Ballot::Approval(approved), .. } => {
                (options.filter(|option| approved.contains(*option)).map(name).collect(), ", ")
            }
            Self::Ballot { ballot: Ballot::Scores(scores), .. } => {
                let mut given: Vec<usize> =
                    options.filter(|option| scores.of(*option) > 0).collect();
                given.order_by_key(|option| Reverse(scores.of(*option)));
                let points = |option| format!("{} {}", name(option), scores.of(option));
                (given.into_iter().map(points).collect(), ", ")
            }
        };
        if parts.is_empty() { "blank".to_owned() } else { parts.join(between) }
    }

    /// The same, held as surely as another.
    pub(crate) const fn as_sure_as(self, other: Self) -> Self {
        match (self, other) {
            (Self::Ballot { ballot, of, .. }, Self::Ballot { confidence, .. }) => {
                Self::Ballot { ballot, of, confidence }
            }
            _ => self,
        }
    }

    /// All ballots of a form on so many options, of full rankings, and of points all or nothing:
    /// where points are added up, nothing in between does more. `None` of more than five options.
    pub fn all(form: Form, of: usize) -> Option<Vec<Self>> {
        if !(1..=ALL_MAX).contains(&of) {
            return None;
        }
        let subsets = (0..1_u16 << of).map(Options::from_bits);
        let ballots: Vec<Ballot> = match form {
            Form::Approval => subsets.map(Ballot::Approval).collect(),
            Form::Scores { most } => {
                let points = |chosen: Options| -> Vec<u8> {
                    (0..of).map(|option| if chosen.contains(option) { most } else { 0 }).collect()
                };
                let scores = subsets.map(|chosen| Scores::new(&points(chosen)));
                scores.map(|scores| Ballot::Scores(scores.expect("few options"))).collect()
            }
            Form::Ranking => {
                let orders = orders(of).into_iter();
                let rankings = orders.map(|order| Ranking::new(&order).expect("each option once"));
                rankings.map(Ballot::Ranking).collect()
            }
        };
        let ballot = |ballot| Self::Ballot { ballot, of: of as u8, confidence: 100 };
        Some(ballots.into_iter().map(ballot).collect())
    }

    /// What a liar says instead: another option above all others and the true one below them, and
    /// sure of it. `None` if there is no other option, or the vote names none.
    pub(crate) fn forged(self, draw: &mut Draw) -> Option<Self> {
        let truth = self.top()?;
        let lie = truth.other(draw)?;
        let Self::Ballot { ballot, of, .. } = self else { return Some(Self::Choice(lie)) };
        let ballot = match ballot {
            Ballot::Ranking(ranking) => {
                let between =
                    ranking.iter().filter(|option| ![lie.index(), truth.index()].contains(option));
                let ends = [lie.index()].into_iter().chain(between).chain([truth.index()]);
                let order: Vec<usize> = ends.collect();
                Ballot::Ranking(Ranking::new(&order).expect("each option once"))
            }
            Ballot::Approval(_) => Ballot::bullet(lie.index(), Form::Approval),
            Ballot::Scores(scores) => {
                let most = scores.of(truth.index());
                Ballot::bullet(lie.index(), Form::Scores { most })
            }
        };
        Some(Self::Ballot { ballot, of, confidence: 100 })
    }
}

/// All orders of so many options.
fn orders(of: usize) -> Vec<Vec<usize>> {
    (0..of).fold(vec![Vec::new()], |shorter, _| {
        let longer = shorter.iter().flat_map(|order| {
            let left = (0..of).filter(|option| !order.contains(option));
            left.map(|option| [&order[..], &[option]].concat())
        });
        longer.collect()
    })
}

impl From<Choice> for Vote {
    fn from(choice: Choice) -> Self {
        Self::Choice(choice)
    }
}

impl fmt::Debug for Vote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Choice(choice) => fmt::Debug::fmt(choice, f),
            Self::Ballot { ballot, confidence, .. } => {
                fmt::Debug::fmt(ballot, f)?;
                if *confidence == 100 { Ok(()) } else { write!(f, ", {confidence} % sure") }
            }
        }
    }
}
