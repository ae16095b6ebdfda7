//! The configuration of voting: the keys of `[protocol]` and their validation.
//!
//! A quorum is a number of ballots out of the whole electorate, or those of a quorum system on it; a
//! voting rule takes its place where one is named. The configuration errors refuse what cannot run, and mark as
//! a negative control what runs but lets two choices win.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::{Cluster, NodeId};
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use super::vote::{Filling, Vote};
use crate::algorithms::election::{self, Conventions, Kind, Outstanding, Rule as _, Voter};
use crate::algorithms::election::{Equal, Strength, Unranked};
use crate::algorithms::quorum::{Overlap, Refusal, Rule, System, overlap};
use crate::problem::decision::{Choice, Opinion};
use crate::support::config_errors::ConfigErrors;

/// All of the confidence that a voter can have, in percent.
const CERTAIN: u8 = 100;

/// The most that a voter may weigh: so what is counted is exact among a thousand of them.
const WEIGHT_MAX: u32 = 1_000_000;

/// The most agents that vote. Where all of them count, they keep as many ballots as the square of
/// their number: at this one, more than the memory of any machine.
pub(super) const VOTERS_MAX: u32 = 100_000;

/// The most agents that vote where one of them counts.
pub(super) const COLLECTED_MAX: u32 = 10_000_000;

/// How ballots reach the agents that count them.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Form {
    /// Every agent sends its ballot to all, and counts: n(n−1) messages, one delay.
    #[default]
    AllToAll,
    /// One agent counts and announces the outcome: 2(n−1) messages, two delays.
    Collector,
    /// Every agent periodically pushes all ballots that it has to some others, and counts.
    Gossip,
    /// Every agent sends its ballot by Bracha's reliable broadcast, and counts: no equivocator gets
    /// two votes.
    Reliable,
}

/// Outcome of a vote in which all ballots are in and two or more choices lead.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Tie {
    /// No decision.
    #[default]
    Undecided,
    /// The first of the leading choices, in the order of the options.
    First,
}

/// Agents of which a decision needs a quorum.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Electorate {
    /// All agents.
    #[default]
    All,
    /// The agents whose ballots arrived: at the timeout a majority of them is enough. Under a
    /// network partition each side may then decide.
    Reachable,
}

/// The ballots that a decision needs.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub(super) enum Needs {
    /// So many, whosever they are.
    Ballots(u32),
    /// Those of a quorum.
    Quorum(Arc<System>),
    /// So many for this option. Any other needs so many of all `voters` that this one can no longer get them.
    Approvals { option: u8, count: u32, voters: u32 },
}

/// Settings of voting.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-features" = [
    { "rule": "veto(majority)", "voters": { "veto": [0] } },
    {
        "rule": "veto(approval)", "voters": { "veto": [0] }, "form": "reliable",
        "workload.options": ["yes", "no", "maybe"]
    },
    {
        "rule": "majority(all)", "voters": { "weights": [2, 1, 1] },
        "workload.conduct": ["honest", "honest", "abstaining"]
    },
    {
        "rule": "schulze", "workload.options": ["yes", "no", "maybe"],
        "workload.conduct": ["honest", "honest", "abstaining"]
    },
    { "rule": "plurality", "ties_to": ["n1", "n0"] },
    { "approval": 0, "quorum": 2 },
    { "quorum": "choose(3, n0, n1, n2, n3)", "form": "reliable", "nodes": 5 }
]))]
pub struct Config {
    /// How ballots reach the agents that count them.
    pub form: Form,
    /// Number of the node that counts in the form `collector`.
    #[schemars(extend("x-needs" = "form=collector or deadline"))]
    pub collector: u32,
    /// Quorum of ballots for one choice that a decision needs: a number, or a quorum system; a
    /// majority of the electorate by default.
    pub quorum: Rule,
    /// Voting rule that decides instead of a quorum, as soon as the missing ballots cannot change
    /// its result; none by default.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rule: Option<Kind>,
    /// Meaning of the options that a ballot does not rank, under a rule that reads rankings. With
    /// `absent`, agents rank only the options that are worth more than 0 to them.
    pub unranked: Unranked,
    /// What options that share a rank get, under a rule that reads rankings. Agents give one rank to
    /// options that are worth the same to them.
    #[schemars(extend("x-needs" = "rule"))]
    pub equal: Equal,
    /// Strength of a pairwise defeat, under the rules `minimax`, `schulze`, `ranked-pairs` and
    /// `split-cycle`.
    pub strength: Strength,
    /// How agents fill in ballots of approval and of points.
    #[schemars(extend("x-needs" = "rule"))]
    pub filling: Filling,
    /// Weights and vetoes of the voters, under a rule.
    pub voters: election::Electorate,
    /// Whether the weight of a ballot is multiplied by its voter's confidence in percent, under a
    /// rule. A share of the electorate then refers to the total weight at full confidence.
    pub confidence: bool,
    /// Agents of which a decision needs a quorum.
    pub electorate: Electorate,
    /// Time that an agent that counts waits for ballots. In the form `collector` the others wait
    /// twice as long: the collector may use up its own wait, and its announcement takes time to
    /// arrive.
    #[schemars(extend("x-above-zero" = "100ms"))]
    #[schemars(extend("x-round-trip" = "fits"))]
    pub timeout: Duration,
    /// Time after which an agent without an outcome repeats its ballot; by default it never does. A
    /// collector answers a repeated ballot with the outcome. Agents that all count do not: an agent
    /// that has decided stops sending, and one that still lacks its ballot may end undecided.
    #[schemars(extend("x-paced" = true))]
    pub resend: Option<Duration>,
    /// Number of agents to which an agent pushes ballots at a time, in the form `gossip`.
    #[schemars(range(min = 1))]
    #[schemars(extend("x-needs" = "form=gossip"))]
    pub fanout: u32,
    /// Time between two pushes of an agent, above zero.
    #[schemars(extend("x-above-zero" = "100ms"))]
    #[schemars(extend("x-needs" = "form=gossip"))]
    pub period: Duration,
    /// Outcome of a tie.
    pub tie: Tie,
    /// Time since the start of the run at which the collector counts the ballots that have arrived; by
    /// default it waits for a result that no missing ballot can change. It implies the form `collector`.
    pub deadline: Option<Duration>,
    /// Agents that may vote, such as `["n0", "n1"]`; all by default. Ballots of others count for nothing, and
    /// majorities are of the roster. A scenario's roster is stored as the weights or the quorum that it stands for.
    pub roster: Option<Vec<NodeId>>,
    /// Option that `quorum` counts, by name or number, as in "two approvals of five". Any other option needs so many
    /// ballots that this one can no longer win, so the quorum may be less than a majority.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<NameOrNumber>", extend("x-drawn" = false))]
    pub approval: Option<u8>,
    /// Agents whose ballots break a tie under the rule `plurality`: it goes to the first of them that has voted for one of
    /// the leading options.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "rule=plurality"))]
    pub ties_to: Vec<NodeId>,
}

/// A scenario may name an option, and stores its place among the options.
#[derive(JsonSchema)]
#[serde(untagged)]
#[schemars(inline)]
#[expect(dead_code, reason = "only the schema uses it")]
enum NameOrNumber {
    Name(String),
    Number(u8),
}

impl Default for Config {
    fn default() -> Self {
        Self {
            form: Form::AllToAll,
            collector: 0,
            quorum: Rule::MAJORITY,
            rule: None,
            unranked: Unranked::Last,
            equal: Equal::Split,
            strength: Strength::Margins,
            filling: Filling::Relative,
            voters: election::Electorate::default(),
            confidence: false,
            electorate: Electorate::All,
            timeout: Duration::from_millis(500),
            resend: None,
            fanout: 2,
            period: Duration::from_millis(20),
            tie: Tie::Undecided,
            deadline: None,
            roster: None,
            approval: None,
            ties_to: Vec::new(),
        }
    }
}

impl Config {
    /// The most agents that can vote in this form.
    pub(super) fn voters_max(&self) -> u32 {
        if self.form == Form::Collector { COLLECTED_MAX } else { VOTERS_MAX }
    }

    /// The ballots for one choice that a decision needs.
    pub(super) fn needs(&self, cluster: Cluster) -> Needs {
        match self.quorum.count(cluster) {
            Some(count) => Needs::Ballots(count),
            None => self.quorum.system(cluster).map_or(
                // A configuration error forbids it; nobody wins what nobody can.
                Needs::Ballots(u32::MAX),
                |system| Needs::Quorum(Arc::new(system)),
            ),
        }
    }

    /// The same where the quorum counts only the ballots for one option.
    pub(super) fn needs_with(&self, approval: Option<u8>, cluster: Cluster) -> Needs {
        match (approval, self.needs(cluster)) {
            (Some(option), Needs::Ballots(count)) => {
                Needs::Approvals { option, count, voters: cluster.n }
            }
            (_, needs) => needs,
        }
    }

    /// The errors where the quorum counts only the ballots for one option: two options can then never both win.
    pub(super) fn errors_with_approval(&self, cluster: Cluster) -> Vec<ConfigError> {
        let mut errors = self.config_errors(cluster);
        errors.retain(|error| !(error.path == "quorum" && error.runnable));
        if self.rule.is_some() || self.quorum.count(cluster).is_none() {
            let reason =
                "approval needs a `quorum` that is a number, and no `rule` or `roster`".to_owned();
            errors.push(ConfigError { path: "approval".to_owned(), reason, runnable: false });
        }
        errors
    }

    /// By how many agents two quorums meet at the least; `None` if there are no quorums.
    pub(super) fn overlap(&self, cluster: Cluster) -> Option<Result<Overlap, Refusal>> {
        self.quorum.system(cluster).ok().map(|system| overlap(&system, &system))
    }

    /// Whether `node` counts ballots.
    pub fn counts(&self, node: NodeId) -> bool {
        self.form != Form::Collector || node.0 == self.collector
    }

    /// Whether ballots go straight from their voters to those who count.
    pub(super) const fn is_direct(&self) -> bool {
        matches!(self.form, Form::AllToAll | Form::Collector)
    }

    /// Whether `node` is the one that counts for all.
    pub(crate) fn is_collector(&self, node: NodeId) -> bool {
        self.form == Form::Collector && node.0 == self.collector
    }

    /// How long `node` waits before it gives up.
    pub(super) fn patience(&self, node: NodeId) -> Duration {
        self.timeout * if self.counts(node) { 1 } else { 2 }
    }

    /// What the voter at a node may do with a ballot of which it is so sure, in percent.
    pub(super) fn rights(&self, voter: NodeId, confidence: u8) -> Voter {
        let rights = self.voters.voter(voter.0);
        let percent = u32::from(confidence.min(CERTAIN));
        let scale = if self.confidence { percent } else { 1 };
        Voter { weight: rights.weight.saturating_mul(scale), ..rights }
    }

    /// What the ballots of these voters can bring at the most.
    pub(super) fn outstanding(&self, voters: impl Iterator<Item = NodeId>) -> Outstanding {
        let mut out = Outstanding::default();
        for rights in voters.map(|voter| self.rights(voter, CERTAIN)) {
            out.weight += u64::from(rights.weight);
            out.vetoes += u32::from(rights.has_veto);
        }
        out
    }

    /// What all who may vote weigh, if all are sure.
    pub(super) fn whole(&self, cluster: Cluster) -> u64 {
        let scale = u64::from(if self.confidence { CERTAIN } else { 1 });
        self.voters.weight(cluster.n) * scale
    }

    /// How a rule reads the ballots.
    pub(super) const fn conventions(&self) -> Conventions {
        let Self { unranked, equal, strength, .. } = *self;
        Conventions { unranked, equal, strength }
    }

    /// How a rule settles a tie.
    pub(super) const fn tie(&self) -> election::Tie {
        match self.tie {
            Tie::Undecided => election::Tie::Undecided,
            Tie::First => election::Tie::Listed,
        }
    }

    /// How an agent of this opinion votes; `None` if it does not.
    pub(super) fn vote(&self, choice: Choice, opinion: &Opinion) -> Option<Vote> {
        match &self.rule {
            _ if opinion.abstains() => None,
            None => Some(Vote::Choice(choice)),
            Some(rule) => Vote::filled_as(self.filling, self.conventions(), rule.form(), opinion),
        }
    }

    /// What an agent says that abstains: a blank ballot, where a rule counts who is present.
    pub(super) fn abstention(&self, opinion: &Opinion) -> Option<Vote> {
        let rule = self.rule.as_ref().filter(|_| opinion.abstains())?;
        Vote::blank(rule.form(), opinion.favourite().of())
    }

    /// What is wrong with the quorums: why, and whether voting can be run all the same.
    fn misrule(&self, cluster: Cluster) -> Option<(String, bool)> {
        let n = cluster.n;
        if let Some(quorum) = self.quorum.count(cluster) {
            let (safe, is_possible) = (cluster.majority(), (1..=n).contains(&quorum));
            return match is_possible {
                false => Some((format!("quorum must be between 1 and {n}, not {quorum}"), false)),
                true if quorum > n / 2 => None,
                // The first answer decides. Only the collector counts, so there is only one first.
                true if quorum == 1 && self.form == Form::Collector => None,
                true => Some((
                    format!(
                        "quorum is {quorum} of {n}, so two choices can win: write at least {safe}, name the option that it counts with approval=OPTION, or name fewer voters in `roster`"
                    ),
                    true,
                )),
            };
        }
        match self.overlap(cluster) {
            None => self.quorum.system(cluster).err().map(|error| (error.0, false)),
            Some(Err(refusal)) => {
                let reason = format!("quorum cannot be checked for intersection: {refusal}");
                Some((reason, true))
            }
            Some(Ok(Overlap { nodes: 0, pair: [one, other] })) => {
                let reason =
                    format!("{one:?} and {other:?} are disjoint quorums, so two choices can win");
                Some((reason, true))
            }
            Some(Ok(_)) => None,
        }
    }

    /// What is wrong with the voters' weights and vetoes.
    fn misweighed(&self, n: u32) -> Option<(&'static str, String)> {
        let heaviest = self.voters.weights.iter().copied().max().unwrap_or(1);
        if heaviest > WEIGHT_MAX {
            let reason =
                format!("voters.weights must be at most {WEIGHT_MAX} each, not {heaviest}");
            return Some(("voters.weights", reason));
        }
        let (key, reason) = self.voters.error(n)?;
        Some((if key == "veto" { "voters.veto" } else { "voters.weights" }, reason))
    }

    pub(super) fn config_errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        let n = cluster.n;
        let mut errors = ConfigErrors::of(self);
        let most = self.voters_max();
        if n > most {
            // Nothing else is looked at: it might take as much time and memory as the vote.
            let hint = match self.form {
                Form::Collector => "",
                _ => ", or write form = \"collector\"",
            };
            errors.refuse(
                "nodes",
                format!("at most {most} agents can vote, not {n}: use fewer{hint}"),
            );
            return errors.0;
        }
        match &self.rule {
            Some(_) if self.quorum != Rule::MAJORITY => {
                let reason =
                    "quorum and rule are both set, but only one of them can decide: remove one";
                errors.refuse("quorum", reason);
            }
            Some(_) => {
                if let Some((key, reason)) = self.misweighed(n) {
                    errors.refuse(key, reason);
                }
            }
            None => {
                if let Some((reason, runnable)) = self.misrule(cluster) {
                    errors.add("quorum", reason, runnable);
                }
                let read = Conventions { equal: Equal::Split, ..self.conventions() };
                let is_full = self.equal == Equal::Full;
                if is_full || read != Conventions::default() {
                    let key = match (is_full, self.unranked) {
                        (true, _) => "equal",
                        (false, Unranked::Absent) => "unranked",
                        (false, Unranked::Last) => "strength",
                    };
                    let reason = format!(
                        "{key} tells how a voting rule reads ballots, but there is no `rule`: write \
                         one, e.g. rule = \"schulze\""
                    );
                    errors.refuse(key, reason);
                }
                if self.confidence || self.voters != election::Electorate::default() {
                    let key = if self.confidence { "confidence" } else { "voters" };
                    let reason = "weights, vetoes and confidence need a `rule`, e.g. rule = \
                                  \"majority(all)\"";
                    errors.refuse(key, reason);
                }
            }
        }
        if self.electorate == Electorate::Reachable && self.form != Form::Collector {
            let reason =
                "electorate = \"reachable\" lets each side of a partition decide: write \"all\"";
            errors.add("electorate", reason, true);
        }
        if self.collector >= n {
            let (collector, last) = (NodeId(self.collector), NodeId(n - 1));
            let reason = format!("collector is {collector}, but the last node is {last}");
            errors.refuse("collector", reason);
        }
        if let Some(resend) = self.resend {
            errors.need_time("resend", resend, "100ms");
        }
        errors.0
    }
}

#[cfg(test)]
mod tests {
    use serde::de::value::{Error, MapDeserializer};
    use sim_core::protocol::Protocol as _;

    use super::*;
    use crate::agreement::voting::Voting;

    #[test]
    fn keys_are_read_and_unknown_ones_refused() {
        let read = |keys: &[(&'static str, &'static str)]| {
            Config::deserialize(MapDeserializer::<_, Error>::new(keys.iter().copied()))
        };
        let keys = [("form", "collector"), ("tie", "first"), ("timeout", "2s")];
        let expected = Config {
            form: Form::Collector,
            tie: Tie::First,
            timeout: Duration::from_secs(2),
            ..Config::default()
        };
        assert_eq!(read(&keys), Ok(expected));
        assert_eq!(read(&[("form", "all-to-all")]), Ok(Config::default()));
        assert!(read(&[("quorom", "3")]).is_err());
    }

    #[test]
    fn what_cannot_run_is_objected_to_and_what_is_unsafe_is_marked() {
        let config_errors = |change: fn(&mut Config)| {
            let mut config = Config::default();
            change(&mut config);
            let found = Voting::config_errors(&config, Cluster { n: 4 });
            found.into_iter().map(|error| (&*error.path.leak(), error.runnable)).collect::<Vec<_>>()
        };
        assert_eq!(config_errors(|_| {}), []);
        assert_eq!(config_errors(|it| it.quorum = Rule::Count(0)), [("quorum", false)]);
        assert_eq!(config_errors(|it| it.quorum = Rule::Count(1)), [("quorum", true)]);
        assert_eq!(config_errors(|it| it.quorum = Rule::Count(2)), [("quorum", true)]);
        assert_eq!(config_errors(|it| it.quorum = Rule::Count(3)), []);
        assert_eq!(config_errors(|it| it.quorum = Rule::Count(4)), []);
        assert_eq!(config_errors(|it| it.quorum = Rule::Count(5)), [("quorum", false)]);
        let of = |text: &str| Rule::Of(text.parse().expect("an expression"));
        assert_eq!(
            config_errors(|it| it.electorate = Electorate::Reachable),
            [("electorate", true)]
        );
        for (text, expected) in [
            ("majority", None),
            ("wheel", None),
            ("n0 & n1 | n2 & n3", Some(("quorum", true))),
            ("choose(2)", Some(("quorum", true))),
            ("n4", Some(("quorum", false))),
            ("grid(3, 3)", Some(("quorum", false))),
        ] {
            let config = Config { quorum: of(text), ..Config::default() };
            let found = Voting::config_errors(&config, Cluster { n: 4 });
            let found = found.first().map(|error| (error.path.as_str(), error.runnable));
            assert_eq!(found, expected, "{text}");
        }
        let halves = Config { quorum: of("n0 & n1 | n2 & n3"), ..Config::default() };
        assert_eq!(
            Voting::config_errors(&halves, Cluster { n: 4 })[0].reason,
            "{n0, n1} and {n2, n3} are disjoint quorums, so two choices can win"
        );
        assert_eq!(config_errors(|it| it.collector = 3), []);
        assert_eq!(config_errors(|it| it.collector = 4), [("collector", false)]);
        let zero = |it: &mut Config| it.timeout = Duration::ZERO;
        assert_eq!(config_errors(zero), [("timeout", false)]);
        let zero = |it: &mut Config| it.resend = Some(Duration::ZERO);
        assert_eq!(config_errors(zero), [("resend", false)]);
    }
}
