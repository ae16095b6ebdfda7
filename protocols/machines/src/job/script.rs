//! Chooses what a model says. It reads no prompt: it looks the last message up among the user's answers.

use regex_lite::Regex;
use serde_json::json;
use sim_core::rng::{Draw, Random as _};

use super::keys::{Agent, Answer};
use super::question::Question;
use super::reply::Said;
use super::{Mistakes, example};
use crate::cluster::words::Scalar;

/// The text of a model without a script, and that of a liar without wrong answers.
const USUAL: &str = "This is a simulated answer.";
const WRONG: &str = "This is a wrong answer.";

pub(super) struct Script {
    /// In the order in which they are tried.
    rules: Vec<Rule>,
}

/// Where an answer comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Source {
    Script,
    /// The model has erred, as its `competence` allows.
    Mistake,
    Unscripted,
}

struct Rule {
    when: Option<Regex>,
    question: Option<String>,
    agent: Option<String>,
    written: Answer,
}

impl Script {
    pub(super) fn new(answers: &[Answer], agents: &[Agent], mistakes: &mut Mistakes) -> Self {
        let mut rules = Vec::new();
        for (place, answer) in answers.iter().enumerate() {
            let mut refuse = |reason: String| mistakes.push((format!("script[{place}]"), reason));
            if answer.answer.is_some() == answer.call.is_some() {
                refuse("write either `answer`, a text, or `call`, the name of a tool".to_owned());
            }
            if answer.arguments.is_some() && answer.call.is_none() {
                refuse("`arguments` needs `call`".to_owned());
            }
            if !answer.wrong.is_empty() && answer.call.is_some() {
                refuse("only a text has `wrong` ones beside it".to_owned());
            }

            let [question, agent] =
                [&answer.question, &answer.agent].map(|it| it.as_ref().map(Scalar::to_string));
            if let Some(name) = agent.as_ref().filter(|_| !agents.is_empty())
                && agents.iter().all(|known| known.name != *name)
            {
                refuse(format!("no [[agent]] is called {name:?}"));
            }
            match answer.when.as_deref().map(Regex::new).transpose() {
                Ok(when) => rules.push(Rule { when, question, agent, written: answer.clone() }),
                Err(error) => refuse(format!("`when` is no regular expression: {error}")),
            }
        }

        if let Some(place) = agents.iter().position(|it| it.competence.is_some())
            && answers.iter().all(|it| it.wrong.is_empty())
        {
            let reason = "it changes nothing unless some [[script]] has `wrong` texts";
            mistakes.push((format!("agent[{place}].competence"), reason.to_owned()));
        }

        // A message with the question `q10` also contains `q1`.
        rules.sort_by_key(|rule| std::cmp::Reverse(rule.question.as_ref().map(String::len)));
        Self { rules }
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.rules.is_empty()
    }

    pub(super) fn say(
        &self,
        question: &Question,
        agent: &Agent,
        lies: bool,
        random: &mut Draw,
    ) -> (Said, Source) {
        let Some(rule) = self.rules.iter().find(|rule| rule.fits(question)) else {
            return (unscripted(question, lies), Source::Unscripted);
        };
        let Answer { answer, wrong, call, arguments, .. } = &rule.written;

        let errs = lies || agent.competence.is_some_and(|share| !random.chance(share));
        let text = match (answer, arguments) {
            _ if errs && !wrong.is_empty() => {
                wrong[random.below(wrong.len() as u64) as usize].to_string()
            }
            (Some(_), _) if lies => WRONG.to_owned(),
            (Some(text), _) => text.to_string(),
            (None, Some(arguments)) => json!(arguments).to_string(),
            (None, None) => {
                let tool = question.tools.iter().find(|(name, _)| Some(name) == call.as_ref());
                example::of(&tool.expect("the rule fits").1).to_string()
            }
        };
        let source =
            if errs && !lies && !wrong.is_empty() { Source::Mistake } else { Source::Script };
        (Said { call: call.clone(), text, is_truncated: false }, source)
    }
}

impl Rule {
    fn fits(&self, question: &Question) -> bool {
        let is_offered = |call: &String| question.tools.iter().any(|(name, _)| name == call);
        // A rule for all messages would otherwise call its tool for ever.
        let is_due = !question.follows_tool || self.when.is_some() || self.question.is_some();
        self.agent.as_ref().is_none_or(|name| *name == question.model)
            && self.question.as_ref().is_none_or(|text| question.last.contains(text))
            && self.when.as_ref().is_none_or(|pattern| pattern.is_match(&question.last))
            && self.written.call.as_ref().map_or(!question.must_call, |it| is_offered(it) && is_due)
    }
}

/// Such a model calls the first tool that it is offered, and answers once it has the result.
fn unscripted(question: &Question, lies: bool) -> Said {
    let tool = question.tools.first().filter(|_| question.must_call || !question.follows_tool);
    let text = match tool.map(|(_, schema)| schema).or(question.schema.as_ref()) {
        Some(schema) => example::of(schema).to_string(),
        None => if lies { WRONG } else { USUAL }.to_owned(),
    };
    Said { call: tool.map(|(name, _)| name.clone()), text, is_truncated: false }
}
