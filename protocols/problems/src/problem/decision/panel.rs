//! The agents of a vote as callers of models: what each answers, how long it thinks and what a call costs.

use std::cmp::Reverse;

use sim_core::call_time::CallTime;
use sim_core::id::{Cluster, NodeId};
use sim_core::rng::{Key, Random as _};
use sim_core::time::{Duration, DurationRange};

use super::agents::{Given, by_node};
use super::turns::Turn;
use super::{AgentBehavior, AnswerTable, Answers, Case, Choice, Load, Opinion, THEN, WORTH_MAX};
use crate::algorithms::election::OPTIONS_MAX;

/// The usual names of the option that lets a change pass.
pub const PASSING: [&str; 4] = ["approve", "accept", "merge", "on"];

/// The member of the load's random family that decides whether a change is bad.
const OF_CHANGE: u64 = u64::MAX - 1;

/// How much less a grade is worth to an agent for each step away from its own.
const GRADE_STEP: u8 = 6;

/// A recorded question before a panel.
struct Question<'a> {
    table: &'a AnswerTable,
    number: usize,
    /// By node: its agent in the table.
    agents: Vec<usize>,
}

impl Question<'_> {
    /// The entry of each node in a list by call; `None` if nothing of the kind was recorded.
    fn by_node<T: Copy>(&self, list: &[T]) -> Option<Vec<T>> {
        let of = |agent: &usize| list.get(self.table.call(self.number, *agent)).copied();
        self.agents.iter().map(of).collect()
    }
}

/// What the metrics of a run need to know of its agents.
#[derive(Default)]
pub(super) struct Panel {
    /// The number of each choice among all options of the scenario; empty if that is its own index.
    pub(super) options: Vec<u32>,
    /// The number of the correct option, and of that which holds if no agent decides.
    pub(super) truth: Option<u32>,
    pub(super) default: Option<u32>,
    /// The number of the option that lets a change pass.
    pub(super) passing: Option<u32>,
    /// The agent that is most often right on its own, and the number of the option that it thinks right.
    pub(super) best: Option<(NodeId, Option<u32>)>,
    /// By node: what one call costs; empty where nobody counts.
    pub(super) tokens: Vec<u64>,
    pub(super) prices: Vec<f64>,
    pub(super) calls: super::calls::Calls,
}

/// The entry of each node in a list that starts over. With recorded answers it is a list by their agents.
fn repeated<T: Clone>(list: &[T], cluster: Cluster, question: Option<&Question<'_>>) -> Vec<T> {
    let place = |node: NodeId| question.map_or(node, |it| NodeId(it.agents[node.index()] as u32));
    cluster.nodes().filter_map(|node| by_node(list, place(node)).cloned()).collect()
}

impl Load {
    /// Whether agents take the time of a model call, stated or recorded.
    pub(super) fn has_calls(&self) -> bool {
        !self.thinking.is_empty() || self.answers.is_some()
    }

    /// Whether decisions can be right or wrong.
    pub(super) fn has_truth(&self) -> bool {
        let is_recorded = |answers: &Answers| answers.table().truths.iter().any(Option::is_some);
        self.truth.is_some() || self.answers.as_ref().is_some_and(is_recorded)
    }

    fn question(&self, seed: u64) -> Option<Question<'_>> {
        let table = self.answers.as_ref()?.table();
        let place = |name: &str| table.agents.iter().position(|known| known == name);
        let agents = if self.panel.is_empty() {
            (0..table.agents.len()).collect()
        } else {
            self.members().into_iter().filter_map(place).collect()
        };
        Some(Question { table, number: (seed % table.questions.len() as u64) as usize, agents })
    }

    /// The agent that a cascade asks last.
    fn last_resort(&self) -> Option<&str> {
        self.panel.get(1..)?.last()?.strip_prefix(THEN)
    }

    /// The names of the agents of the panel.
    fn members(&self) -> Vec<&str> {
        let mut names: Vec<&str> = self.panel.iter().map(String::as_str).collect();
        if let Some(name) = self.last_resort() {
            names[self.panel.len() - 1] = name;
        }
        names
    }

    /// The node that a cascade does not ask, because the answers of the others agree.
    fn spared(&self, given: &[Option<u32>]) -> Option<usize> {
        self.last_resort()?;
        let (_, first) = given.split_last()?;
        (!AnswerTable::escalates(first)).then_some(first.len())
    }

    /// The number of an option by its name.
    fn option_named(&self, name: &str) -> Option<u32> {
        match &self.answers {
            Some(answers) => answers.table().find(name),
            None => self.options.iter().position(|known| known == name).map(|place| place as u32),
        }
    }

    /// The number of the option that lets a change pass, if the vote is about one.
    pub(super) fn passing(&self) -> Option<u32> {
        if let Some(name) = &self.passing {
            return self.option_named(name);
        }
        let options = self.answers.as_ref().map_or(&self.options, |it| &it.table().texts);
        let is_usual = |name: &String| PASSING.iter().any(|usual| name.eq_ignore_ascii_case(usual));
        options.iter().take(OPTIONS_MAX).position(is_usual).map(|place| place as u32)
    }

    /// The load with the correct option of one run, if the share of bad changes decides it.
    fn with_change(&self, key: Key) -> Option<Self> {
        let (share, mut draw) = (self.bad_changes?, key.member(OF_CHANGE));
        let good = Choice::new(self.passing()? as u8, self.count());
        let correct = if draw.chance(share) { good.other(&mut draw)? } else { good };

        let mut load = self.clone();
        load.truth.as_mut()?.option = Some(self.options[correct.index()].clone());
        Some(load)
    }

    /// By node: the option that it always says.
    fn fixed(&self, cluster: Cluster, question: Option<&Question<'_>>) -> Vec<Option<u32>> {
        if self.always.is_empty() {
            return Vec::new();
        }
        let of = |node: NodeId| {
            let name = question.map_or_else(
                || node.to_string(),
                |it| it.table.agents[it.agents[node.index()]].clone(),
            );
            self.option_named(self.always.get(&name)?)
        };
        cluster.nodes().map(of).collect()
    }

    /// What each node answers to a recorded question, and the options of the vote.
    fn answered(&self, cluster: Cluster, question: &Question<'_>) -> (Vec<Option<u32>>, Vec<u32>) {
        let mut given = question.by_node(&question.table.answers).unwrap_or_default();
        for (answer, fixed) in given.iter_mut().zip(self.fixed(cluster, Some(question))) {
            *answer = fixed.or(*answer);
        }
        if let Some(node) = self.spared(&given) {
            given[node] = None;
        }
        let options = question.table.ballot_options(question.number, &mut given, self.grades);
        (given, options)
    }

    /// The load of one run; `None` if all runs have the same.
    pub(super) fn with_case(&self, cluster: Cluster, key: Key, seed: u64) -> Option<Self> {
        let Some(question) = self.question(seed) else {
            if !self.has_case() && self.always.is_empty() {
                return None;
            }
            let opinion = |option: u32| Opinion::plain(Choice::new(option as u8, self.count()));
            let opinions =
                self.fixed(cluster, None).into_iter().map(|it| it.map(opinion)).collect();
            let (changed, given) = (self.with_change(key), Given { opinions, truth: None });
            let case = Case::draw_given(changed.as_ref().unwrap_or(self), cluster, key, &given);
            return Some(Self { case: Some(case), ..self.clone() });
        };
        let (answers, options) = self.answered(cluster, &question);
        let place = |text: Option<u32>| options.iter().position(|known| Some(*known) == text);
        let opinion = |answer: &Option<u32>| {
            let mut worth = vec![0; options.len()];
            let Some(place) = place(*answer) else {
                return Some(Opinion::valuing(&worth).withheld());
            };
            worth[place] = WORTH_MAX;
            if self.grades {
                // With single-peaked preferences no option beats the median: the median voter theorem.
                for (other, worth) in worth.iter_mut().enumerate() {
                    *worth = WORTH_MAX - GRADE_STEP * other.abs_diff(place) as u8;
                }
            }
            Some(Opinion::valuing(&worth))
        };
        let truth = place(question.table.truths[question.number]);
        let given = Given {
            opinions: answers.iter().map(opinion).collect(),
            truth: truth.map(|place| Choice::new(place as u8, options.len() as u8)),
        };
        let names = options.iter().map(|text| question.table.texts[*text as usize].clone());
        let mut load = Self { options: names.collect(), ..self.clone() };
        load.case = Some(Case::draw_given(&load, cluster, key, &given));
        Some(load)
    }

    /// By node: how long it thinks; empty if `ready_after` says that.
    pub(super) fn thinking(&self, cluster: Cluster, seed: u64) -> Vec<CallTime> {
        let question = self.question(seed);
        let recorded = question.as_ref().and_then(|it| it.by_node(&it.table.nanos));
        let mut times = match recorded.filter(|_| self.thinking.is_empty()) {
            Some(nanos) => nanos
                .into_iter()
                .map(|it| DurationRange::exactly(Duration::from_nanos(it)).into())
                .collect(),
            None => repeated(&self.thinking, cluster, question.as_ref()),
        };
        if self.last_resort().is_some()
            && let (Some(question), Some((last, first))) = (&question, times.split_last_mut())
        {
            // The last agent begins when all others have answered. If it is spared, its blank ballot ends the vote.
            let (given, _) = self.answered(cluster, question);
            let own = if self.spared(&given).is_some() { CallTime::INSTANT } else { last.clone() };
            let spans = || first.iter().map(CallTime::span);
            let min = own.span().min + spans().map(|it| it.min).max().unwrap_or_default();
            let max = own.span().max + spans().map(|it| it.max).max().unwrap_or_default();
            *last = DurationRange { min, max }.into();
        }
        times
    }

    /// By node: the tokens of a call; empty where nobody counts them.
    pub(super) fn tokens(&self, cluster: Cluster, seed: u64) -> Vec<u64> {
        let question = self.question(seed);
        let recorded = question.as_ref().and_then(|it| it.by_node(&it.table.tokens));
        let recorded = recorded.filter(|_| self.tokens.is_empty());
        recorded.unwrap_or_else(|| repeated(&self.tokens, cluster, question.as_ref()))
    }

    /// The panel of a run whose load was drawn. What the scenario sets replaces what was recorded.
    pub(super) fn panel(&self, cluster: Cluster, seed: u64) -> Panel {
        let question = self.question(seed);
        let (default, fixed) = (self.default.as_ref(), self.fixed(cluster, question.as_ref()));
        let is_itself = |node: &NodeId| {
            fixed.get(node.index()).copied().flatten().is_none()
                && self.conduct(*node, cluster) == AgentBehavior::Honest
        };
        let candidates = cluster.nodes().filter(is_itself);
        let mut panel = Panel {
            default: default.and_then(|name| self.option_named(name)),
            passing: self.passing(),
            tokens: self.tokens(cluster, seed),
            prices: repeated(&self.price, cluster, question.as_ref()),
            ..Panel::default()
        };
        if let (Some(question), Some(answers)) = (&question, &self.answers) {
            let (given, options) = self.answered(cluster, question);
            panel.options = options;
            panel.truth = question.table.truths[question.number];
            let agent = |node: NodeId| question.agents[node.index()];
            let best = candidates.min_by_key(|node| Reverse(answers.right(agent(*node))));
            panel.best = best.map(|it| (it, question.table.answer(question.number, agent(it))));
            if panel.prices.is_empty() {
                panel.prices = question.by_node(&question.table.prices).unwrap_or_default();
            }
            if let Some(node) = self.spared(&given) {
                panel.tokens.truncate(node);
                panel.prices.truncate(node);
            }
        } else if let Some(truth) = &self.truth {
            let competence =
                |node: &NodeId| by_node(&truth.competence, *node).map_or(0, |it| it.of(u64::MAX));
            panel.truth =
                self.case.as_ref().and_then(|case| case.truth).map(|it| it.index() as u32);
            // Its opinion counts even if the team does not ask it, or its call for the team fails.
            let thinks = |node: NodeId| {
                Some(self.case.as_ref()?.agents[node.index()].thinks.favourite().index() as u32)
            };
            let best = candidates.min_by_key(|node| Reverse(competence(node)));
            panel.best = best.map(|node| (node, thinks(node)));
        }
        panel
    }

    fn error_of_turns(&self) -> Option<(&'static str, String)> {
        if self.ask.iter().any(|turn| turn.agents().is_empty()) {
            return Some(("ask", "ask has a group without agents".to_owned()));
        }
        let mut asked = std::collections::BTreeSet::new();
        let twice = self.ask.iter().flat_map(Turn::agents).find(|it| !asked.insert(**it));
        if let Some(twice) = twice.filter(|_| super::turns::are_groups(&self.ask)) {
            return Some(("ask", format!("ask names {twice} twice, but an agent has one answer")));
        }
        let has_tail = self.thinking.iter().any(|time| time.range().is_none());
        (has_tail && self.last_resort().is_some()).then(|| {
            let reason = "a cascade of a panel takes only ranges: write it as 'ask=[[A,B],[C]]'";
            ("thinking", reason.to_owned())
        })
    }

    fn error_of_changes(&self) -> Option<(&'static str, String)> {
        self.bad_changes?;
        let reason = if self.truth.as_ref().is_none_or(|truth| truth.option.is_some()) {
            "bad_changes needs agents with a `competence`, and no fixed `truth.option`"
        } else if self.passing().is_none() || self.options.len() < 2 {
            "bad_changes needs the option that lets a change pass: add passing=OPTION"
        } else {
            return None;
        };
        Some(("bad_changes", reason.to_owned()))
    }

    /// What is wrong with these keys, as `(key, reason)`.
    pub(super) fn error_of_panel(&self, cluster: Cluster) -> Option<(&'static str, String)> {
        let table = self.answers.as_ref().map(Answers::table);
        let listed = |names: &[String]| {
            let more = if names.len() > 8 { ", …" } else { "" };
            names[..names.len().min(8)].join(", ") + more
        };
        let named = self.default.iter().map(|name| ("default", name));
        let named = named.chain(self.passing.iter().map(|name| ("passing", name)));
        for (key, name) in named.chain(self.always.values().map(|name| ("always", name))) {
            if self.option_named(name).is_none() {
                let options = listed(table.map_or(&self.options, |table| &table.texts));
                return Some((key, format!("`{name}` is none of the options: {options}")));
            }
        }
        if let Some(error) = self.error_of_turns().or_else(|| self.error_of_changes()) {
            return Some(error);
        }
        let asked = Vec::from_iter(self.ask.iter().flat_map(Turn::agents).copied());
        for (key, nodes) in [("misleading", &self.misleading), ("ask", &asked)] {
            if let Some(stray) = nodes.iter().find(|node| !cluster.contains(**node)) {
                return Some((
                    key,
                    format!("{key} names {stray}, but there are only {} agents", cluster.n),
                ));
            }
        }
        let lengths = [
            ("thinking", self.thinking.len()),
            ("tokens", self.tokens.len()),
            ("price", self.price.len()),
        ];
        let agents = table.map_or(cluster.n as usize, |table| table.agents.len());
        if let Some((key, length)) = lengths.into_iter().find(|(_, length)| *length > agents) {
            return Some((
                key,
                format!("{key} has {length} entries, but there are only {agents} agents"),
            ));
        }
        if let Some(price) = self.price.iter().find(|price| !(price.is_finite() && **price >= 0.0))
        {
            return Some(("price", format!("price has {price}, but must be 0 or more")));
        }
        let Some(table) = table else {
            let keys = [
                ("panel", !self.panel.is_empty()),
                ("cascade", !self.cascade.is_empty()),
                ("grades", self.grades),
            ];
            if let Some((key, _)) = keys.into_iter().find(|(_, is_set)| *is_set) {
                return Some((
                    key,
                    format!("{key} needs recorded answers: add answers = \"FILE\""),
                ));
            }
            let is_node = |name: &&String| {
                name.parse::<NodeId>()
                    .is_ok_and(|it| cluster.contains(it) && it.to_string() == **name)
            };
            let stray = self.always.keys().find(|name| !is_node(name))?;
            return Some((
                "always",
                format!("always names `{stray}`, but the agents are n0 to n{}", cluster.n - 1),
            ));
        };
        let members = self.members();
        let named = members.iter().map(|name| ("panel", *name));
        for (key, name) in named.chain(self.always.keys().map(|name| ("always", name.as_str()))) {
            if !table.agents.iter().any(|known| known == name) {
                return Some((
                    key,
                    format!("{key} names `{name}`, but the agents are {}", listed(&table.agents)),
                ));
            }
        }
        if let Some((_, twice)) =
            members.iter().enumerate().find(|(at, name)| members[..*at].contains(name))
        {
            return Some(("panel", format!("panel names `{twice}` twice")));
        }
        if self.grades
            && let Some(text) =
                table.answers.iter().flatten().find(|it| table.grade(**it).is_none())
        {
            let text: String = table.texts[*text as usize].chars().take(40).collect();
            let reason = format!(
                "a median needs numbers, but one answer is `{text}`: if that is a failed call, list it in answers.failed"
            );
            return Some(("answers", reason));
        }
        if self.truth.is_some()
            || self.impartial
            || !self.worth.is_empty()
            || !self.opinions.is_empty()
        {
            let reason = "answers says what the agents think, so remove truth, worth, impartial and opinions";
            return Some(("answers", reason.to_owned()));
        }
        let size = if self.panel.is_empty() { table.agents.len() } else { self.panel.len() };
        (size != cluster.n as usize).then(|| {
            ("answers", format!("the panel has {size} agents, but nodes is {}: remove it, and choose agents with `panel`", cluster.n))
        })
    }
}
