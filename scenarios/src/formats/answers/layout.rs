//! Which column of a file is what: as the options say, or else by its name and its values.

use std::collections::BTreeSet;

use super::equality::key_and_spelling;
use super::options::{IN_ORDER, Options};
use super::source::{Column, Shape, Source};
use crate::input::{Input, listed, words};
use crate::sheet::Wrong;

/// The names of each column, by precedence. The first is also its key among the options.
const QUESTION: &str =
    "question question_id qid doc_id custom_id id task_id item_id item prompt input";
const AGENT: &str = "agent model model_name judge";
const ANSWER: &str =
    "answer pred prediction predicted model_answer response output completion verdict grade";
const TRUTH: &str = "truth ground_truth groundtruth gold gold_answer gold_label correct_answer true_answer \
    expected expected_answer expected_output answer_key target reference label";
const SAMPLE: &str = "sample sample_index epoch trial attempt repeat repetition run seed";
const AMOUNTS: [&str; 3] = ["seconds latency_s latency_ms", "tokens total_tokens", "cost cost_usd"];

/// The names of columns that describe a question or a call.
const METADATA: &str = "index no nr number row category subject topic domain task dataset split source src type level \
    difficulty language lang question prompt input text context choices options comment comments note notes \
    explanation reasoning rationale solution date time timestamp sample epoch trial seed label";

/// The words that keep a column from voting wherever they stand in its name.
const RESERVED: &str = "id idx uuid hash unnamed seconds ms latency duration tokens cost price usd confidence \
    correct true truth gold expected target reference";

/// The columns of one file.
pub(super) struct Layout {
    pub(super) question: Column,
    pub(super) truth: Option<Column>,
    pub(super) sample: Option<Column>,
    pub(super) agent: Option<Column>,
    pub(super) correct: Option<Column>,
    /// Seconds, tokens and cost.
    pub(super) amounts: [Option<Column>; 3],
    /// The columns of answers, each with its agent if it has only one.
    pub(super) answers: Vec<(Column, Option<String>)>,
    pub(super) only: Vec<(Column, String)>,
}

/// Whether a column with this name identifies the question.
pub(super) fn is_question(name: &str, options: &Options) -> bool {
    match &options.question {
        Some(named) => name.eq_ignore_ascii_case(named),
        None => names(QUESTION, options).any(|known| is_called(name, known)),
    }
}

fn names(all: &'static str, options: &Options) -> impl Iterator<Item = &'static str> {
    all.split(' ').take(if options.is_as_released { 1 } else { usize::MAX })
}

fn is_called(name: &str, known: &str) -> bool {
    name.replace([' ', '-'], "_").eq_ignore_ascii_case(known)
}

/// The columns of a file that have no role yet.
struct Free<'a> {
    source: &'a Source<'a>,
    options: &'a Options,
    /// Whether other files may have a column that this one lacks.
    is_joined: bool,
    columns: Vec<Column>,
}

impl Free<'_> {
    fn refuse(&self, reason: &str) -> Wrong {
        let plain = self.source.columns.iter().filter(|it| it.shape != Shape::Nested);
        (
            self.source.head(),
            format!("{reason}; the columns are {}", listed(plain.map(|it| &it.name))),
        )
    }

    /// The column that an option names.
    fn named(&mut self, key: &str, name: Option<&String>) -> Result<Option<Column>, Wrong> {
        let Some(name) = name else { return Ok(None) };
        let column = self.source.column(name);
        if column.is_none() && !self.is_joined {
            return Err(self.refuse(&format!("answers.{key} is `{name}`, which is no column")));
        }
        self.columns.retain(|it| Some(it) != column.as_ref());
        Ok(column)
    }

    /// The columns with one of these names, by precedence.
    fn called(&self, all: &'static str) -> Vec<Column> {
        let find = |known| self.columns.iter().find(|it| is_called(&it.name, known)).cloned();
        names(all, self.options).filter_map(find).collect()
    }

    fn first(&mut self, all: &'static str) -> Option<Column> {
        let column = self.called(all).into_iter().next()?;
        self.columns.retain(|it| *it != column);
        Some(column)
    }

    /// The same, where several of them are an error unless one has the first name.
    fn single(&mut self, all: &'static str) -> Result<Option<Column>, Wrong> {
        let key = all.split(' ').next().unwrap_or(all);
        if let [first, second, ..] = &self.called(all)[..]
            && !is_called(&first.name, key)
        {
            let (first, second) = (&first.name, &second.name);
            let reason = format!(
                "both `{first}` and `{second}` may be the {key}: add answers.{key}={first} or answers.{key}={second}"
            );
            return Err((self.source.head(), reason));
        }
        Ok(self.first(all))
    }

    /// The columns that `answers.agents` names. An agent is called what the `*` of its pattern matches.
    fn matching(&mut self, patterns: &[String]) -> Result<Vec<(Column, Option<String>)>, Wrong> {
        let mut agents = Vec::new();
        for pattern in patterns {
            let Some((start, end)) = pattern.split_once('*') else {
                let column = self.named("agents", Some(pattern))?;
                agents.extend(column.map(|it| (it, Some(pattern.clone()))));
                continue;
            };
            let known = agents.len();
            for column in self.columns.iter().filter(|it| it.shape != Shape::Nested) {
                let name = column.name.strip_prefix(start).and_then(|it| it.strip_suffix(end));
                agents.extend(name.map(|name| (column.clone(), Some(name.to_owned()))));
            }
            if agents.len() == known && !self.is_joined {
                return Err(
                    self.refuse(&format!("no column matches `{pattern}` of answers.agents"))
                );
            }
            self.columns.retain(|it| agents.iter().all(|(agent, _)| agent != it));
        }
        Ok(agents)
    }

    /// The columns that may vote, as far as their names tell.
    fn candidates(&self) -> Vec<Column> {
        let is_metadata = |name: &str| {
            words(name).iter().any(|word| RESERVED.split(' ').any(|known| known == word))
                || METADATA.split(' ').any(|known| is_called(name, known))
                || TRUTH.split(' ').any(|known| is_called(name, known))
        };
        let may_vote = |column: &&Column| match column.shape {
            Shape::Inner => false,
            _ if self.options.is_as_released => true,
            shape => shape == Shape::Plain && !is_metadata(&column.name),
        };
        self.columns.iter().filter(may_vote).cloned().collect()
    }

    /// The column of all answers, if the file has a row for each call. `truth` may be found on the way.
    fn answer(
        &mut self,
        truth: &mut Option<Column>,
        has_agent: bool,
    ) -> Result<Option<Column>, Wrong> {
        let (called, candidates) = (self.called(ANSWER), self.candidates());
        let Some(first) = called.first() else { return Ok(None) };
        let has_others = candidates.iter().any(|it| !called.contains(it));
        let is_ambiguous = is_called(&first.name, "answer")
            && truth.is_none()
            && self.called("agent").is_empty()
            && self.options.agent.is_none();
        // Data sets call their truth `answer`, and scripts add a column `pred`.
        if is_ambiguous
            && called.get(1).is_some_and(|it| it.name.to_lowercase().starts_with("pred"))
        {
            *truth = self.first("answer");
            return Ok(self.first(ANSWER));
        }
        if is_ambiguous && (called.len() > 1 || has_others && !has_agent && !self.is_joined) {
            let name = &first.name;
            return Err(self.refuse(&format!(
                "`{name}` may be the truth or a model's answer: add answers.truth={name} or answers.answer={name}"
            )));
        }
        if has_agent || self.is_joined || !has_others { self.single(ANSWER) } else { Ok(None) }
    }
}

impl Layout {
    /// `is_joined` says that there are other files, so that this one may hold only the truth.
    pub(super) fn of(
        source: &Source<'_>,
        options: &Options,
        is_joined: bool,
    ) -> Result<Self, Wrong> {
        let mut free = Free { source, options, is_joined, columns: source.columns.clone() };
        // What the options name comes first, so that no rule takes it for something else.
        let question = free.named("question", options.question.as_ref())?;
        let mut truth = free.named("truth", options.truth.as_ref())?;
        let mut agent = free.named("agent", options.agent.as_ref())?;
        let mut answer = free.named("answer", options.answer.as_ref())?;
        let correct = free.named("correct", options.correct.as_ref())?;
        let mut sample =
            free.named("sample", options.sample.as_ref().filter(|it| *it != IN_ORDER))?;
        let mut amounts = [
            free.named("seconds", options.seconds.as_ref())?,
            free.named("tokens", options.tokens.as_ref())?,
            free.named("cost", options.cost.as_ref())?,
        ];
        let mut only = Vec::new();
        for (name, value) in &options.only {
            only.extend(free.named("only", Some(name))?.map(|column| (column, value.clone())));
        }
        let Some(question) = question.or_else(|| free.first(QUESTION)) else {
            return Err(
                free.refuse("there is no column `question`: name it with answers.question=NAME")
            );
        };
        if truth.is_none() {
            truth = free.single(TRUTH)?;
        }
        let mut answers = free.matching(&options.agents)?;
        if answers.is_empty() && answer.is_none() {
            let has_agent = agent.is_some() || !free.called(AGENT).is_empty();
            answer = free.answer(&mut truth, has_agent)?;
        }
        if options.sample.is_none() && !options.is_as_released && answer.is_some() {
            sample = free.first(SAMPLE);
        }
        if let Some(answer) = answer {
            agent = agent.or_else(|| free.first(AGENT));
            for (amount, names) in amounts.iter_mut().zip(AMOUNTS) {
                *amount = amount.take().or_else(|| free.first(names));
            }
            answers.push((answer, None));
        } else if answers.is_empty() {
            if agent.is_some() || !free.called("agent").is_empty() {
                return Err(
                    free.refuse("there is no column `answer`: name it with answers.answer=NAME")
                );
            }
            free.columns.retain(|it| {
                !["seconds", "tokens", "cost"].iter().any(|name| is_called(&it.name, name))
            });
            let mut voters = free.candidates();
            if !options.is_as_released {
                voters = without_unrelated(source, voters, truth.as_ref());
            }
            answers.extend(voters.into_iter().map(|it| (it.clone(), Some(it.name))));
        }
        if answers.is_empty() && !(is_joined && truth.is_some()) {
            return Err(free.refuse(
                "no column is known to hold answers: add answers.answer=NAME for that of one model, or \
                 answers.agents=NAME,NAME for one of each agent (`*` matches any part of a name)",
            ));
        }
        Ok(Self { question, truth, sample, agent, correct, amounts, answers, only })
    }

    /// Notes what each column was taken for. `harness` names the format, whose other fields need no mention.
    pub(super) fn describe(&self, source: &Source<'_>, harness: &str, input: &Input<'_>) {
        let is_wide = self.answers.iter().any(|(_, agent)| agent.is_some());
        let [seconds, tokens, cost] = &self.amounts;
        let mut roles: Vec<(&str, Vec<&Column>)> = vec![
            ("question", vec![&self.question]),
            ("agent", self.agent.iter().collect()),
            (
                if is_wide { "agents" } else { "answer" },
                self.answers.iter().map(|it| &it.0).collect(),
            ),
        ];
        let others = [
            ("truth", &self.truth),
            ("sample", &self.sample),
            ("correct", &self.correct),
            ("seconds", seconds),
            ("tokens", tokens),
            ("cost", cost),
        ];
        // The fields of a harness have the name of the model in them, and the note is the same for all its files.
        let shown = if harness.is_empty() { others.len() } else { 3 };
        roles.extend(
            others.iter().take(shown).map(|(role, column)| (*role, column.iter().collect())),
        );
        let mut parts: Vec<String> = Vec::new();
        for (role, columns) in &roles {
            match &columns[..] {
                [] => {}
                [column] if column.name == *role => parts.push(format!("`{role}`")),
                _ => parts.push(format!("{} as {role}", listed(columns.iter().map(|it| &it.name)))),
            }
        }
        parts.extend(
            self.only.iter().map(|(column, value)| format!("rows with {} `{value}`", column.name)),
        );
        let format = if harness.is_empty() { String::new() } else { format!("{harness}; ") };
        input.note(0, &format!("{format}read {}", parts.join("; ")));
        let used = roles.iter().flat_map(|(_, columns)| columns.iter().copied());
        let used: Vec<&Column> = used.chain(self.only.iter().map(|it| &it.0)).collect();
        let is_unused = |column: &&Column| {
            let inside = format!("{}.", column.name);
            column.shape != Shape::Inner
                && !used.iter().any(|it| it == column || it.name.starts_with(&inside))
        };
        let unused = listed(source.columns.iter().filter(is_unused).map(|it| &it.name));
        if harness.is_empty() && !unused.is_empty() {
            let remedy = if is_wide { "; answers.agents=NAME,NAME chooses the agents" } else { "" };
            input.note(0, &format!("columns not used: {unused}{remedy}"));
        }
    }
}

/// Leaves out the columns whose values are no answers: a count of the rows, and one that has nothing in common
/// with the others although those have with each other.
fn without_unrelated(
    source: &Source<'_>,
    voters: Vec<Column>,
    truth: Option<&Column>,
) -> Vec<Column> {
    /// The rows that are looked at.
    const ROWS: usize = 200;
    /// In fewer rows, an agent may well count, or never give another's answer.
    const FEWEST: usize = 5;
    /// Agents agree at least once in so many rows. In fewer, any common value relates two columns.
    const MANY: usize = 50;
    if source.len() < FEWEST {
        return voters;
    }
    let cells = |column: &Column| -> Vec<String> {
        (0..source.len().min(ROWS)).map(|row| source.cell(row, column).into_owned()).collect()
    };
    let all: Vec<Vec<String>> = voters.iter().chain(truth).map(cells).collect();
    let key = |cell: &String| (!cell.is_empty()).then(|| key_and_spelling(cell).0);
    let keys: Vec<Vec<Option<String>>> =
        all.iter().map(|it| it.iter().map(key).collect()).collect();
    let values: Vec<BTreeSet<&String>> =
        keys.iter().map(|it| it.iter().flatten().collect()).collect();
    let are_related = |one: usize, other: usize| {
        if source.len() < MANY {
            return !values[one].is_disjoint(&values[other]);
        }
        let equal =
            keys[one].iter().zip(&keys[other]).filter(|(one, other)| one.is_some() && one == other);
        equal.count() * MANY >= keys[one].len()
    };
    let is_related = |at: usize| (0..all.len()).any(|other| other != at && are_related(at, other));
    let has_related = (0..all.len()).any(is_related);
    let is_count = |at: usize| {
        let counts_from =
            |first: usize| (first..).zip(&all[at]).all(|(row, it)| *it == row.to_string());
        (counts_from(0) || counts_from(1)) && all.iter().filter(|it| **it == all[at]).count() == 1
    };
    let votes =
        |at: usize| !is_count(at) && (values[at].is_empty() || !has_related || is_related(at));
    voters.into_iter().enumerate().filter(|(at, _)| votes(*at)).map(|(_, column)| column).collect()
}
