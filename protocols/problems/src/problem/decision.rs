//! The decision problem (consensus): agents with opinions must all decide the same option.
//!
//! This is single-shot agreement. The oldest protocols of the field solve it, each under other
//! assumptions, so it stands apart from all of them: what is asked, what is answered, and the
//! properties by which any solver is checked, as far as it promises them. An agent may end without
//! a decision; whether that is good enough is a question of scenarios, never one of safety.

mod behavior;
mod checkers;
mod commander;
mod opinion;
mod agents;
mod deviants;
mod answers;
mod turns;
mod patterns;
mod panel;
mod calls;
mod gauge;
mod record;

pub use agents::{Agent, Case, Truth};
pub use answers::{AnswerTable, Answers, THEN, folded};
pub use behavior::AgentBehavior;
pub use calls::call_of_round_at;
pub use commander::COMMANDER;
pub use deviants::Deviants;
pub use gauge::OPTION_INDEX;
pub use opinion::{Opinion, RANKED_MAX, WORTH_MAX};
pub use panel::PASSING;
pub use patterns::AnswerPatterns;
pub use turns::{Progress, progress};

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::call_time::CallTime;
use sim_core::checker::Property;
use sim_core::gauge::{Curve, Metric};
use sim_core::groups::Group;
use sim_core::harm::{Count, Figure, Harm};
use sim_core::id::{ClientId, Cluster, NodeId};
use sim_core::meaning::{About, Column, Meaning};
use sim_core::problem::Run;
use sim_core::problem::{Answer, Client, Problem, ProblemGauge, Promise, ReportInput, Span};
use sim_core::report::Section;
use sim_core::rng::{ChaCha, Draw, Random, Ratio};
use sim_core::time::Duration;
use sim_core::time::DurationRange;
use sim_core::workload::Workload;

use super::ending::Termination;
use super::properties::{liveness, safety};
use super::reported::{Agreement, Durability, Integrity};
use calls::Calls;
use commander::CommanderValidity;
use turns::Turn;

/// No two nodes decide different choices.
pub const AGREEMENT: &str = "agreement";
/// What is decided was proposed, as long as nobody lies.
pub const VALIDITY: &str = "validity";
/// If all correct nodes propose the same, they decide nothing else, whatever liars propose.
pub const UNANIMITY: &str = "unanimity";
/// A node has one outcome, and no later life of it takes a decision back.
pub const INTEGRITY: &str = "integrity";
/// A node has the same outcome in each life.
pub const DURABILITY: &str = "durability";
/// If the commander is correct, nobody decides anything but what it proposed.
pub const COMMANDER_VALIDITY: &str = "commander_validity";
/// Every node that was asked comes to an outcome.
pub const TERMINATION: &str = "termination";

/// One of several options. It knows how many there are, so that a lie can name another one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Choice {
    index: u8,
    of: u8,
}

impl Choice {
    /// Option `index` among `of`, counted from 0.
    ///
    /// # Panics
    /// If there is no such option.
    pub const fn new(index: u8, of: u8) -> Self {
        assert!(index < of, "a choice is one of the options");
        Self { index, of }
    }

    /// All options, in order, where there are so many.
    pub fn all(of: u8) -> impl Iterator<Item = Self> {
        (0..of).map(move |index| Self::new(index, of))
    }

    /// The position of the option in tables of [`Choice::of`] entries.
    pub const fn index(self) -> usize {
        self.index as usize
    }

    /// How many options there are.
    pub const fn of(self) -> u8 {
        self.of
    }

    /// Any other option, all alike likely; `None` if this is the only one.
    pub fn other(self, draw: &mut Draw) -> Option<Self> {
        let others = u64::from(self.of) - 1;
        let step = (others > 0).then(|| 1 + draw.below(others))?;
        let index = (u64::from(self.index) + step) % u64::from(self.of);
        Some(Self { index: index as u8, of: self.of })
    }
}

impl fmt::Display for Choice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.index {
            letter @ 0..26 => write!(f, "{}", char::from(b'A' + letter)),
            beyond => write!(f, "{}", u32::from(beyond) + 1),
        }
    }
}

impl fmt::Debug for Choice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The request: the agent at this node is of this opinion, and wants to know what all settle on.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Propose {
    /// What it wants most, or says that it does.
    pub choice: Choice,
    /// The whole of its opinion, for those who ask for more than a choice.
    pub opinion: Opinion,
}

impl Propose {
    /// What it wants, and the options that are worth as much to it.
    pub fn favourites(&self) -> impl Iterator<Item = Choice> + '_ {
        let Self { choice, opinion } = self;
        let is_equal = move |other: &Choice| {
            other != choice && opinion.is_favourite(*choice) && opinion.is_favourite(*other)
        };
        std::iter::once(*choice).chain(opinion.ranking().filter(is_equal))
    }
}

impl From<Choice> for Propose {
    fn from(choice: Choice) -> Self {
        Self { choice, opinion: Opinion::plain(choice) }
    }
}

impl fmt::Debug for Propose {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.opinion == Opinion::plain(self.choice) {
            return write!(f, "Propose({})", self.choice);
        }
        write!(f, "Propose({})", self.opinion)
    }
}

/// The indication: how it ended for this node.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Conclusion {
    /// All are to settle on this.
    Decided(Choice),
    /// The node gave up.
    Undecided,
}

/// The problem.
#[derive(Clone, Copy, Debug)]
pub enum Decision {}

/// Options to decide between, and the agents' opinions of them.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Load {
    /// Options to choose from.
    pub options: Vec<String>,
    /// Preferred option of each agent, by node; a list that is too short starts over, and an empty
    /// one means the first option for every agent.
    pub opinions: Vec<String>,
    /// Correct option, and how well the agents recognise it: their opinions follow from that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub truth: Option<Truth>,
    /// Worth of each option to each agent, 0 to 100, by node. It determines how good a decision is
    /// and, without `truth`, the opinions of the agents.
    pub worth: Vec<Vec<u8>>,
    /// Whether each agent ranks the options in a random order of its own, all orders equally likely
    /// (the impartial culture).
    pub impartial: bool,
    /// Behaviour of each agent, by node: how it arrives at its proposal; a list that is too short
    /// starts over.
    pub conduct: Vec<AgentBehavior>,
    /// Share of the agents, counted from the last, that behave differently, and their behaviour.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deviants: Option<Deviants>,
    /// Confidence that each agent states, by node.
    pub confidence: Vec<Ratio>,
    /// What a run has of it.
    #[serde(skip)]
    pub case: Option<Case>,
    /// The option that holds if no agent decides, such as "reject". It counts as the decision in all metrics of
    /// the outcome.
    pub default: Option<String>,
    /// Recorded answers: a file of CSV, JSON or JSON Lines, or a table with `file` (one or several) and the names
    /// of its columns. Each question is one run.
    pub answers: Option<Answers>,
    /// Agents of `answers` that vote, by name; all by default. With `tie = "first"` a tie goes to the earliest.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub panel: Vec<String>,
    /// Agents of `answers`, of which the last is asked only if the others disagree. It adds a panel, which is
    /// stored as `["small", "medium", "then:large"]`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub cascade: Vec<String>,
    /// Whether `answers` are grades, so that agents prefer those near their own; `rule = "median"` implies it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub grades: bool,
    /// Agents that always give one answer, such as `{ n2 = "approve" }`; those of `answers` by name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub always: BTreeMap<String, String>,
    /// Time that each agent takes to answer, by node or in the order of `answers`; a list that is too short
    /// starts over.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub thinking: Vec<CallTime>,
    /// Tokens of one model call of each agent, by node or in the order of `answers`; a list that is too short
    /// starts over.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub tokens: Vec<u64>,
    /// Price of one model call of each agent in any currency, by node or in the order of `answers`; a list that is too short
    /// starts over.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub price: Vec<f64>,
    /// Agents with the conduct `lying` that know the correct option, and all vote for the wrong one that most others
    /// say. A Byzantine agent with `strategy = "wrong"` is stored as one of these.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    pub misleading: Vec<NodeId>,
    /// Agents that are asked one after the other, for as long as nothing is decided. The others abstain and cost nothing.
    /// By default all are asked at once. With lists such as `[["n1", "n2"], ["n0"]]`, groups are asked until one answer
    /// leads by as many as the first group has agents.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    pub ask: Vec<Turn>,
    /// Time after which the next of these agents is asked, unless a failed call brings that forward; default: at once, and
    /// for groups after the slowest call.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "ask"))]
    pub ask_next_after: Option<Duration>,
    /// Option that lets a change pass; by default the one that is called "approve", "accept", "merge" or "on". A change is good
    /// if this option is the correct one, and bad otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "truth or answers"))]
    pub passing: Option<String>,
    /// Share of the changes that are bad; by default each option is correct equally often.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub bad_changes: Option<Ratio>,
    /// The seed of the run that it was drawn for.
    #[serde(skip)]
    pub seed: u64,
    /// The calls of that run.
    #[serde(skip)]
    pub calls: Calls,
}

impl Default for Load {
    fn default() -> Self {
        Self {
            options: vec!["yes".into(), "no".into()],
            opinions: Vec::new(),
            truth: None,
            worth: Vec::new(),
            impartial: false,
            conduct: Vec::new(),
            deviants: None,
            confidence: Vec::new(),
            case: None,
            default: None,
            answers: None,
            panel: Vec::new(),
            cascade: Vec::new(),
            grades: false,
            always: BTreeMap::new(),
            thinking: Vec::new(),
            tokens: Vec::new(),
            price: Vec::new(),
            misleading: Vec::new(),
            ask: Vec::new(),
            ask_next_after: None,
            passing: None,
            bad_changes: None,
            seed: Default::default(),
            calls: Default::default(),
        }
    }
}

impl Load {
    /// What the agent at `node` wants.
    ///
    /// # Panics
    /// If the load is one that [`Problem::load_error`] rejects.
    pub fn opinion(&self, node: NodeId) -> Choice {
        match self.opinions.len() {
            0 => Choice::new(0, self.count()),
            listed => self.choice(&self.opinions[node.index() % listed]),
        }
    }

    /// How many options there are.
    fn count(&self) -> u8 {
        u8::try_from(self.options.len()).expect("a configuration error forbids 256 options")
    }

    /// The option of this name.
    fn choice(&self, name: &str) -> Choice {
        let index = self.options.iter().position(|option| option == name);
        let index = index.expect("a configuration error forbids what is no option");
        Choice::new(index as u8, self.count())
    }

    /// Whether agents come to what they say in other ways than by the list of opinions.
    fn has_case(&self) -> bool {
        self.truth.is_some()
            || self.impartial
            || self.deviants.is_some()
            || !(self.worth.is_empty() && self.conduct.is_empty() && self.confidence.is_empty())
    }
}

/// The metric that tells which option was decided.
pub const DECIDED_OPTION: &str = "decided_option_index";

/// The metric of the bad changes that pass.
pub const FALSE_APPROVAL: &str = "false_approval_ratio";

/// The metric of the good changes that are refused.
pub const FALSE_REJECTION: &str = "false_rejection_ratio";

const TOKENS: Column = Column::occasional("tokens", "tokens_count").as_mean();
const PRICE: Column = Column::occasional("cost", "price_units").as_mean();

const DECISION_TIME: Column = Column::fixed("time", "decision_ms", "no decision");

const fn without_truth(time: Column) -> [Column; 7] {
    [
        Column::fixed("decided", DECIDED_OPTION, "nothing"),
        Column::fixed("no decision", "undecided_ratio", "not measured").for_downtime(),
        time,
        Column::MESSAGES,
        Column::occasional("Condorcet winner", "condorcet_ratio"),
        TOKENS,
        PRICE,
    ]
}

/// The columns where agents call models. A slow agent gets its answer long after the vote was decided.
const WITH_CALLS: &[Column] = &without_truth(DECISION_TIME);

/// The columns where a decision is right or wrong.
const WITH_TRUTH: &[Column] = &[
    Column::fixed("right", "right_ratio", "no truth"),
    Column::fixed("wrong", "wrong_ratio", "no truth"),
    Column::fixed("open", "undecided_ratio", "not measured"),
    DECISION_TIME,
    Column::occasional("best agent alone", "best_agent_right_ratio"),
    TOKENS,
    PRICE,
];

/// The columns where a change passes or is refused. The two errors have different costs, which `wrong` averages away.
const WITH_CHANGES: &[Column] = &[
    WITH_TRUTH[0],
    WITH_TRUTH[1],
    WITH_TRUTH[2],
    WITH_TRUTH[3],
    WITH_TRUTH[4],
    TOKENS,
    PRICE,
    Column::occasional("bad passed", FALSE_APPROVAL),
    Column::occasional("good refused", FALSE_REJECTION),
];

/// A client that asks for what its agent says, again and again.
struct Speaker {
    says: Opinion,
}

impl Client<Decision> for Speaker {
    fn next(&mut self, _rng: &mut ChaCha) -> Propose {
        Propose { choice: self.says.favourite(), opinion: self.says }
    }
}

impl Problem for Decision {
    const NAME: &'static str = "decision";
    const SUMMARY: &'static str = "consensus: agents with opinions decide on one of them, once";
    const PROPERTIES: &'static [&'static str] =
        &[AGREEMENT, VALIDITY, UNANIMITY, COMMANDER_VALIDITY, INTEGRITY, DURABILITY, TERMINATION];
    const SPAN: Span = Span::Outcome;
    const COLUMNS: &'static [Column] = &without_truth(Column::TIME);
    const HARMS: &'static [Harm] = &[
        Harm::new(
            "split decisions",
            Count::Violations(&[AGREEMENT]),
            "Honest agents decided differently",
        )
        .or_absent("No two honest agents decided differently")
        .or_unchecked("Agreement was not checked"),
        Harm::new("lost decisions", Count::Violations(&[DURABILITY]), "A decision was lost"),
        Harm::new(
            "runs with no decision",
            Count::Runs("undecided_ratio"),
            "The agents ended without a decision",
        ),
        Harm::new(
            "wrong decisions",
            Count::Share("wrong_ratio"),
            "The decision was wrong in {} of the runs",
        ),
        Harm::new(
            "invalid decisions",
            Count::Violations(&[VALIDITY, UNANIMITY, COMMANDER_VALIDITY]),
            "The decision was not a valid one",
        )
        .as_fallback(),
        Harm::new(
            "agents without the decision",
            Count::Runs("undecided_nodes_count"),
            "Some agents ended without the decision",
        )
        .as_fallback(),
    ];
    const FIGURES: &'static [Figure] = &[
        ("decision_ms", "The agents decided after {}"),
        ("decide_p50_ms", "The agents finished after {}"),
    ];
    const ABOUT: About = About {
        answers: "one-time decisions",
        metrics: &["right_ratio", "decide_p50_ms"],
        is_service: false,
    };
    type Request = Propose;
    type Indication = Conclusion;
    type Load = Load;

    fn workload(cluster: Cluster) -> Workload {
        Workload::once(cluster.n)
    }

    fn client(load: &Load, cluster: Cluster, client: ClientId) -> Box<dyn Client<Self>> {
        let node = NodeId(client.0 % cluster.n);
        let says = load.case.as_ref().map_or_else(
            || Opinion::plain(load.opinion(node)),
            |case| case.agents[node.index()].says,
        );
        Box::new(Speaker { says })
    }

    const METRICS: &'static [Metric] = gauge::METRICS;
    const MEANINGS: &'static [Meaning] = gauge::MEANINGS;
    const CURVES: &'static [Curve] = gauge::CURVES;

    const GROUPS: &'static [Group] = &[Group::Failures, Group::Providers];

    fn load_error(load: &Load, cluster: Cluster) -> Option<(&'static str, String)> {
        load.error(cluster).or_else(|| load.error_of_panel(cluster))
    }

    fn drawn<'a>(load: &'a Load, run: &Run<'_>) -> Cow<'a, Load> {
        let Run { cluster, seed, key, .. } = *run;
        let mut drawn = load.with_case(cluster, key, seed).unwrap_or_else(|| load.clone());
        let calls = Calls::in_run(&drawn, run);
        let first = if calls.are_plain() { Vec::new() } else { calls.of_round(0, None) };
        for (node, call) in first.into_iter().enumerate() {
            if !call.is_answered {
                let case = drawn.case.get_or_insert_with(|| Case::draw(load, cluster, key));
                let agent = &mut case.agents[node];
                (agent.thinks, agent.says) = (agent.thinks.withheld(), agent.says.withheld());
            }
        }

        let mut liars = load.misleading.clone();
        liars.retain(|liar| calls.may_ask(*liar));
        if !liars.is_empty() {
            drawn.case.get_or_insert_with(|| Case::draw(load, cluster, key)).mislead(&liars);
        }

        // An agent without an answer, or a liar, can change who else is asked.
        (drawn.calls, drawn.seed) = (Calls::in_run(&drawn, run), seed);
        Cow::Owned(drawn)
    }

    fn thinking(load: &Load) -> Vec<DurationRange> {
        load.calls.times()
    }

    fn columns(load: &Load) -> &'static [Column] {
        if load.has_truth() {
            if load.passing().is_some() { WITH_CHANGES } else { WITH_TRUTH }
        } else if load.has_calls() {
            WITH_CALLS
        } else {
            Self::COLUMNS
        }
    }

    fn gauge(load: &Load, cluster: Cluster) -> Option<ProblemGauge<Self>> {
        let mut panel = load.panel(cluster, load.seed);
        panel.calls = load.calls.clone();
        Some(Box::new(gauge::Worth::of(load, panel)))
    }

    fn report(run: ReportInput<'_, Self>) -> Vec<Section> {
        record::record(run)
    }

    fn answer(_indication: &Conclusion) -> Answer {
        // "Undecided" is an answer too: to ask again would not change it.
        Answer::Done
    }

    fn properties(cluster: Cluster, promise: &Promise) -> Vec<Property<Propose, Conclusion>> {
        promise.checked_by([
            safety(AGREEMENT, Agreement::<Conclusion>::default()),
            safety(VALIDITY, checkers::Validity::default()),
            safety(UNANIMITY, checkers::Unanimity::of(cluster)),
            safety(COMMANDER_VALIDITY, CommanderValidity::default()),
            safety(INTEGRITY, Integrity::<Conclusion>::default()),
            safety(DURABILITY, Durability::<Conclusion>::default()),
            liveness(TERMINATION, Termination::by(|_| true)),
        ])
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use sim_core::rng::{Stream, Streams};

    use super::*;

    const A: Choice = Choice::new(0, 2);
    const B: Choice = Choice::new(1, 2);

    #[test]
    fn opinions_go_round_and_bad_loads_are_objected_to() {
        let load = |options: &[&str], opinions: &[&str]| Load {
            options: options.iter().map(ToString::to_string).collect(),
            opinions: opinions.iter().map(ToString::to_string).collect(),
            ..Load::default()
        };
        let cluster = Cluster { n: 3 };
        let rng = &mut Streams::new(0).chacha(Stream::Application, 0);
        let mut propose = |load: &Load, client| {
            Decision::client(load, cluster, ClientId(client)).next(rng).choice
        };
        let mixed = load(&["a", "b"], &["b", "a"]);
        // n2 starts the list over, and the fourth client sits at n0 again.
        assert_eq!([0, 1, 2, 3].map(|client| propose(&mixed, client)), [B, A, B, B]);
        assert_eq!(propose(&Load::default(), 2), A);

        let key = |load| Decision::load_error(&load, cluster).map(|(key, _)| key);
        assert_eq!(key(Load::default()), None);
        assert_eq!(key(mixed), None);
        assert_eq!(key(load(&["a", "b"], &["c"])), Some("opinions"));
        assert_eq!(key(load(&["a"], &["a"; 4])), Some("opinions"));
        assert_eq!(key(load(&["a", "b", "a"], &[])), Some("options"));
        assert_eq!(key(load(&[], &[])), Some("options"));
        let names: Vec<_> = (0..256).map(|option| option.to_string()).collect();
        let names: Vec<_> = names.iter().map(String::as_str).collect();
        assert_eq!(key(load(&names, &[])), Some("options"));
        assert_eq!(key(load(&names[..255], &[])), None);
    }

    #[test]
    fn a_case_is_drawn_for_a_load_that_leaves_something_to_chance_and_for_no_other() {
        let key = Streams::new(0).key(Stream::Application);
        let has_case = |load: &Load| {
            Decision::drawn(
                load,
                &Run { cluster: Cluster { n: 3 }, seed: 0, key, groups: &Default::default() },
            )
            .case
            .is_some()
        };
        assert!(!has_case(&Load::default()));
        assert!(has_case(&Load { impartial: true, ..Load::default() }));
    }

    #[test]
    fn choices_have_letters_and_another_choice_is_never_the_same() {
        let names = [0, 25, 26].map(|index| Choice::new(index, 30).to_string());
        assert_eq!(names, ["A", "Z", "27"]);
        let draw = &mut Streams::new(0).key(Stream::Adversary).member(0);
        let mut seen = BTreeSet::new();
        for _ in 0..100 {
            seen.extend(Choice::new(1, 3).other(draw));
        }
        assert!(seen.into_iter().eq([Choice::new(0, 3), Choice::new(2, 3)]));
        assert_eq!(Choice::new(0, 1).other(draw), None);
    }
}
