//! Chooses what a model says. It reads no prompt: it looks the last message up among the user's answers.

use regex_lite::Regex;
use serde_json::{Value as Json, json};
use sim_core::fault::IncidentKind as Kind;
use sim_core::rng::{Draw, Random as _};

use super::api::{Rejection, not_simulated};
use super::keys::{Agent, Answer};
use super::question::{Form, Question};
use super::said::Said;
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

    /// Of the kinds of incident, a lie and a loop change what is said.
    pub(super) fn say(
        &self,
        question: &Question,
        agent: &Agent,
        incident: Option<Kind>,
        random: &mut Draw,
    ) -> Result<(Said, Source), Rejection> {
        let lies = incident == Some(Kind::Lie);
        let must_call = question.must_call || incident == Some(Kind::Loop);
        let Some(rule) = self.rules.iter().find(|rule| rule.fits(question, must_call)) else {
            return Ok((unscripted(question, must_call, lies)?, Source::Unscripted));
        };
        let Answer { answer, wrong, call, arguments, .. } = &rule.written;

        if let Some((tool, form)) =
            question.tools.iter().find(|(name, _)| Some(name) == call.as_ref())
        {
            let arguments = arguments
                .as_ref()
                .map_or_else(|| example_of(form), |it| Ok(json!(it).to_string()))?;
            return Ok((Said::of_call(tool, arguments), Source::Script));
        }

        let wrong = Vec::from_iter(
            wrong.iter().map(Scalar::to_string).filter(|text| can_say(question, text)),
        );
        let errs = lies || agent.competence.is_some_and(|share| !random.chance(share));
        let text = match answer {
            _ if errs && !wrong.is_empty() => {
                wrong[random.below(wrong.len() as u64) as usize].clone()
            }
            Some(text) if !lies => text.to_string(),
            _ => plain_text(question, lies)?,
        };
        let source =
            if errs && !lies && !wrong.is_empty() { Source::Mistake } else { Source::Script };
        Ok((Said::of_text(text), source))
    }
}

/// With a strict schema, a model can say nothing but JSON.
fn can_say(question: &Question, text: &str) -> bool {
    question.form.as_ref().is_none_or(|form| !form.is_strict)
        || serde_json::from_str::<Json>(text).is_ok_and(|it| it.is_object() || it.is_array())
}

impl Rule {
    fn fits(&self, question: &Question, must_call: bool) -> bool {
        let is_offered = |call: &String| question.tools.iter().any(|(name, _)| name == call);
        // A rule for all messages would otherwise call its tool for ever.
        let is_due =
            must_call || !question.follows_tool || self.when.is_some() || self.question.is_some();
        let Answer { answer, call, .. } = &self.written;
        self.agent.as_ref().is_none_or(|name| *name == question.model)
            && self.question.as_ref().is_none_or(|text| question.last.contains(text))
            && self.when.as_ref().is_none_or(|pattern| pattern.is_match(&question.last))
            && call.as_ref().is_none_or(|it| is_offered(it) && is_due)
            && answer.as_ref().is_none_or(|text| !must_call && can_say(question, &text.to_string()))
    }
}

/// Such a model calls the first tool that it is offered, and answers once it has the result.
fn unscripted(question: &Question, must_call: bool, lies: bool) -> Result<Said, Rejection> {
    match question.tools.first().filter(|_| must_call || !question.follows_tool) {
        Some((tool, form)) => Ok(Said::of_call(tool, example_of(form)?)),
        None => plain_text(question, lies).map(Said::of_text),
    }
}

fn plain_text(question: &Question, lies: bool) -> Result<String, Rejection> {
    match &question.form {
        Some(form) => example_of(form),
        None => Ok(if lies { WRONG } else { USUAL }.to_owned()),
    }
}

fn example_of(form: &Form) -> Result<String, Rejection> {
    match example::of(&form.schema) {
        (_, Some(keyword)) if form.is_strict => not_simulated(
            &format!("a value that meets this `{keyword}` of a strict schema"),
            "Write one in a [[script]]",
        ),
        (value, _) => Ok(value.to_string()),
    }
}
