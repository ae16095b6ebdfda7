//! The notation of voting rules in scenarios.
//!
//! `"majority"`, `"supermajority(2/3)"`, `"borda"`; a share is taken of those who vote, or with
//! `all` of the electorate: `"majority(all)"`. Conditions stand around a rule:
//! `"quorum(1/2, veto(majority))"`. Weights and vetoes are the electorate's.

use std::fmt;
use std::str::FromStr;

use sim_core::rng::Ratio;

use super::approval::Approval;
use super::baldwin::Baldwin;
use super::ballot::Form;
use super::borda::Borda;
use super::condorcet::Condorcet;
use super::coombs::Coombs;
use super::copeland::Copeland;
use super::instant_runoff::InstantRunoff;
use super::kemeny::Kemeny;
use super::majority_judgement::MajorityJudgement;
use super::minimax::Minimax;
use super::nanson::Nanson;
use super::plurality::Plurality;
use super::profile::{Outstanding, Profile};
use super::ranked_pairs::RankedPairs;
use super::rule::{ElectionResult, Rule};
use super::schulze::Schulze;
use super::score::Score;
use super::split_cycle::SplitCycle;
use super::star::Star;
use super::threshold::{Base, Threshold};
use super::turnout::Turnout;
use super::veto::Veto;

/// How many conditions may stand around each other.
const DEPTH: u32 = 8;

/// The most points for one option where a scenario does not say.
const POINTS: u8 = 5;

/// A voting rule by its name.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub enum Kind {
    /// `majority`: more than half of the first choices.
    Majority(Base),
    /// `supermajority(2/3)`: at least so much of the first choices; more than one half.
    Supermajority(Ratio, Base),
    /// `unanimity`: all first choices.
    Unanimity(Base),
    /// `plurality`: the most first choices.
    Plurality,
    /// `approval`: the most approvals.
    Approval,
    /// `score(5)`: the most points, of which each ballot gives each option up to so many.
    Score(u8),
    /// `star(5)`: of the two with the most points, the one that more voters give more.
    Star(u8),
    /// `majority-judgement(5)`: the highest median grade, from 0 to so much.
    MajorityJudgement(u8),
    /// `borda`: the most points by places.
    Borda,
    /// `condorcet`: who beats all others, or nobody.
    Condorcet,
    /// `copeland`: the most victories.
    Copeland,
    /// `minimax`: the mildest worst defeat.
    Minimax,
    /// `kemeny`: the order that agrees most.
    Kemeny,
    /// `schulze`: the widest paths of victories.
    Schulze,
    /// `ranked-pairs`: victories locked in by width.
    RankedPairs,
    /// `split-cycle`: victories that are not the narrowest of a cycle.
    SplitCycle,
    /// `nanson`: who is no better than average is struck, in rounds.
    Nanson,
    /// `baldwin`: who has the fewest points by places is struck, one by one.
    Baldwin,
    /// `coombs`: who is last on most ballots is struck, one by one.
    Coombs,
    /// `instant-runoff`: the weakest are struck one by one.
    InstantRunoff,
    /// `quorum(1/2, majority)`: a rule, if this share of the electorate takes part.
    Quorum(Ratio, Box<Self>),
    /// `veto(majority)`: a rule, and nobody with a veto is against it.
    Veto(Box<Self>),
}

impl Default for Kind {
    fn default() -> Self {
        Self::Majority(Base::Voting)
    }
}

impl Kind {
    /// An example of each rule as it is written, and who wins under it.
    pub const ALL: [(&'static str, &'static str); 22] = [
        ("majority", "first on more than half of the ballots; `majority(all)`: of the electorate"),
        (
            "supermajority(2/3)",
            "first on at least this share of the ballots; `supermajority(2/3, all)`: of the \
             electorate",
        ),
        ("unanimity", "first on all ballots; `unanimity(all)`: of the whole electorate"),
        ("plurality", "first on the most ballots"),
        ("approval", "most approvals"),
        ("score(5)", "highest sum of points; each ballot gives each option up to this many"),
        (
            "star(5)",
            "of the two with the highest sums of points, the one that more voters score higher",
        ),
        ("majority-judgement(5)", "highest median grade"),
        ("borda", "highest Borda score: points by rank"),
        ("condorcet", "beats every other option one to one; no winner if there is none"),
        ("copeland", "most wins in pairwise comparisons"),
        ("minimax", "smallest worst defeat in pairwise comparisons"),
        ("kemeny", "first in the ranking that agrees most with the ballots"),
        ("schulze", "strongest paths of pairwise victories to all others"),
        (
            "ranked-pairs",
            "undefeated after locking in victories by decreasing margin, without cycles",
        ),
        ("split-cycle", "undefeated after dropping the narrowest victory of each cycle"),
        ("nanson", "last after eliminating all with at most the average Borda score, in rounds"),
        ("baldwin", "last after eliminating the lowest Borda score, one by one"),
        (
            "coombs",
            "first majority while eliminating the option with the most last places, one by one",
        ),
        (
            "instant-runoff",
            "last after eliminating the option with the fewest first places, one by one",
        ),
        (
            "quorum(1/2, majority)",
            "winner of the inner rule, if at least this share of the electorate votes",
        ),
        (
            "veto(majority)",
            "winner of the inner rule, unless a voter with a veto leaves it out or ranks it last",
        ),
    ];

    /// The rules that need no more than their name.
    const PLAIN: [(&'static str, Self); 18] = [
        ("majority", Self::Majority(Base::Voting)),
        ("majority(all)", Self::Majority(Base::Electorate)),
        ("unanimity", Self::Unanimity(Base::Voting)),
        ("unanimity(all)", Self::Unanimity(Base::Electorate)),
        ("plurality", Self::Plurality),
        ("approval", Self::Approval),
        ("borda", Self::Borda),
        ("condorcet", Self::Condorcet),
        ("copeland", Self::Copeland),
        ("minimax", Self::Minimax),
        ("kemeny", Self::Kemeny),
        ("schulze", Self::Schulze),
        ("ranked-pairs", Self::RankedPairs),
        ("split-cycle", Self::SplitCycle),
        ("nanson", Self::Nanson),
        ("baldwin", Self::Baldwin),
        ("coombs", Self::Coombs),
        ("instant-runoff", Self::InstantRunoff),
    ];

    /// Does something with the rule of this name.
    fn with<T>(&self, act: impl FnOnce(&dyn Rule) -> T) -> T {
        match self {
            Self::Majority(base) => act(&Threshold::majority(*base)),
            Self::Supermajority(share, base) => act(&Threshold::supermajority(*share, *base)),
            Self::Unanimity(base) => act(&Threshold::unanimity(*base)),
            Self::Plurality => act(&Plurality),
            Self::Approval => act(&Approval),
            Self::Score(most) => act(&Score { most: *most }),
            Self::Star(most) => act(&Star { most: *most }),
            Self::MajorityJudgement(most) => act(&MajorityJudgement { most: *most }),
            Self::Borda => act(&Borda),
            Self::Condorcet => act(&Condorcet),
            Self::Copeland => act(&Copeland),
            Self::Minimax => act(&Minimax),
            Self::Kemeny => act(&Kemeny),
            Self::Schulze => act(&Schulze),
            Self::RankedPairs => act(&RankedPairs),
            Self::SplitCycle => act(&SplitCycle),
            Self::Nanson => act(&Nanson),
            Self::Baldwin => act(&Baldwin),
            Self::Coombs => act(&Coombs),
            Self::InstantRunoff => act(&InstantRunoff),
            Self::Quorum(share, of) => act(&Turnout { share: *share, of: &**of }),
            Self::Veto(of) => act(&Veto { of: &**of }),
        }
    }

    fn read(text: &str, depth: u32) -> Result<Self, String> {
        let text = text.trim();
        if let Some((_, kind)) = Self::PLAIN.iter().find(|(name, _)| *name == text) {
            return Ok(kind.clone());
        }
        let (word, rest) = text.split_once('(').unwrap_or((text, ")"));
        let inner =
            rest.strip_suffix(')').ok_or_else(|| format!("`{text}` lacks its closing `)`"))?;
        let beneath = |text: &str| match depth.checked_sub(1) {
            Some(left) => Self::read(text, left).map(Box::new),
            None => Err(format!("conditions are nested too deeply: write no more than {DEPTH}")),
        };
        let share = |text: &str| {
            let share: Ratio = text.trim().parse()?;
            let (part, whole) = share.lowest_terms();
            Ok::<_, String>((share, u128::from(part) * 2 > u128::from(whole)))
        };
        match (word.trim(), inner.split_once(',')) {
            ("supermajority", arguments) => {
                let (of, base) = match arguments {
                    None => (inner, Base::Voting),
                    Some((of, base)) if base.trim() == "all" => (of, Base::Electorate),
                    Some((_, base)) => {
                        return Err(format!(
                            "unexpected `{}`: only `all` may follow the share",
                            base.trim()
                        ));
                    }
                };
                match share(of)? {
                    (share, true) => Ok(Self::Supermajority(share, base)),
                    (share, false) => Err(format!(
                        "supermajority({share}) can have two winners: give more than 50%"
                    )),
                }
            }
            ("score", None) => Ok(Self::Score(points("score", inner)?)),
            ("star", None) => Ok(Self::Star(points("star", inner)?)),
            ("majority-judgement", None) => {
                Ok(Self::MajorityJudgement(points("majority-judgement", inner)?))
            }
            ("quorum", Some((part, of))) => Ok(Self::Quorum(share(part)?.0, beneath(of)?)),
            ("veto", _) if !inner.is_empty() => Ok(Self::Veto(beneath(inner)?)),
            _ => Err(format!("unknown voting rule `{text}`: {}", Self::expected())),
        }
    }

    fn expected() -> String {
        let plain: Vec<&str> = Self::PLAIN.iter().map(|(name, _)| *name).collect();
        format!(
            "write one of {}, supermajority(2/3), supermajority(2/3, all), score(5), star(5), \
             majority-judgement(5), or around another rule quorum(1/2, …), veto(…)",
            plain.join(", ")
        )
    }
}

/// The most points for one option, as they stand between brackets.
fn points(rule: &str, inner: &str) -> Result<u8, String> {
    if inner.is_empty() {
        return Ok(POINTS);
    }
    match inner.trim().parse() {
        Ok(most @ 1..) => Ok(most),
        _ => Err(format!("{rule}({inner}) needs the maximum points for one option, 1 to 255")),
    }
}

impl Rule for Kind {
    fn form(&self) -> Form {
        self.with(|rule| rule.form())
    }

    fn outcome(&self, profile: &Profile) -> ElectionResult {
        self.with(|rule| rule.outcome(profile))
    }

    fn is_settled(&self, profile: &Profile, out: Outstanding) -> bool {
        self.with(|rule| rule.is_settled(profile, out))
    }

    fn settles_exactly(&self) -> bool {
        self.with(|rule| rule.settles_exactly())
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Supermajority(share, Base::Voting) => write!(f, "supermajority({share})"),
            Self::Supermajority(share, Base::Electorate) => {
                write!(f, "supermajority({share}, all)")
            }
            Self::Score(most) => write!(f, "score({most})"),
            Self::Star(most) => write!(f, "star({most})"),
            Self::MajorityJudgement(most) => write!(f, "majority-judgement({most})"),
            Self::Quorum(share, of) => write!(f, "quorum({share}, {of})"),
            Self::Veto(of) => write!(f, "veto({of})"),
            plain => {
                let found = Self::PLAIN.iter().find(|(_, kind)| kind == plain);
                f.write_str(found.expect("every other kind is in the table").0)
            }
        }
    }
}

impl FromStr for Kind {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::read(text, DEPTH)
    }
}

sim_core::text_notation!(
    Kind,
    "a voting rule, such as \"majority\"",
    "A voting rule.",
    "^[a-z-]+ *(\\(.*\\))?$",
    &["majority", "borda", "supermajority(2/3)", "quorum(1/2, plurality)"]
);
