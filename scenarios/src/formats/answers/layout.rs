//! Which column of a file is what: as the options say, or else by its name and its values.

use std::collections::{BTreeMap, BTreeSet};

use super::kinds::{self, Voters};
use super::options::{IN_ORDER, NO_COLUMN, Options, word};
use super::source::{Column, Shape, Source};
use super::voices::{AMOUNTS, ANSWER, Voice, is_among, is_called, suggestion, verdict};
use crate::formats::input::{Input, listed, words};
use crate::formats::sheet::Wrong;

/// The names of each column, by precedence. The first is also its key among the options.
const QUESTION: &str =
    "question question_id qid doc_id custom_id id task_id problem_id item_id item prompt input";
const AGENT: &str = "agent model model_name judge rater annotator grader";
/// Those of these that grade. The score of a model is no answer, but that of a judge is.
const JUDGE: &str = "judge rater annotator grader";
const GRADE: &str = "answer score rating winner preference choice vote decision";
pub(super) const CORRECT: &str = "correct is_correct passed";
pub(super) const TRUTH: &str = "truth ground_truth groundtruth gt gt_answer gold gold_answer gold_label correct_answer true_answer \
    expected expected_answer expected_output answer_key target reference label";
const SAMPLE: &str = "sample sample_index epoch trial attempt repeat repetition run seed";

/// The names of columns that describe a question or a call.
const METADATA: &str = "index no nr number row category subject topic domain task dataset split source src type level \
    difficulty language lang question prompt input text context choices options comment comments note notes \
    explanation reasoning rationale solution date time timestamp sample epoch trial seed label passed";

/// The words that keep a column from voting wherever they stand in its name.
const RESERVED: &str = "id idx uuid hash unnamed seconds ms latency duration tokens cost price usd confidence \
    correct true truth gold expected target reference error exception";

/// The words of the names of amounts.
const OF_AMOUNTS: &str = "seconds ms latency duration time tokens cost price usd";

/// The columns of one file.
pub(super) struct Layout {
    /// The columns that together identify a question; none if each row is one.
    pub(super) question: Vec<Column>,
    pub(super) truth: Option<Column>,
    pub(super) sample: Option<Column>,
    pub(super) agent: Option<Column>,
    pub(super) voices: Vec<Voice>,
    pub(super) only: Vec<(Column, String)>,
    /// The columns that vote only because the file is a plain table.
    unconfirmed: Vec<String>,
}

/// Whether a column with this name identifies the question.
pub(super) fn is_question(name: &str, options: &Options) -> bool {
    match &options.question {
        Some(named) => {
            named.split(',').chain([&**named]).any(|it| name.eq_ignore_ascii_case(it.trim()))
        }
        None => QUESTION.split(' ').any(|known| is_called(name, known)),
    }
}

fn has_word(name: &str, all: &str) -> bool {
    words(name).iter().any(|word| all.split(' ').any(|known| known == word))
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

    /// The columns that `answers.question` names.
    fn question(&mut self) -> Result<Vec<Column>, Wrong> {
        let named = self
            .options
            .question
            .as_ref()
            .filter(|it| *it != IN_ORDER || self.source.column(it).is_some());
        let Some(parts) = named.filter(|it| it.contains(',') && self.source.column(it).is_none())
        else {
            return Ok(self.named("question", named)?.into_iter().collect());
        };
        let mut columns = Vec::new();
        for part in parts.split(',').map(str::trim) {
            let column = self.source.column(part).ok_or_else(|| {
                self.refuse(&format!("`{part}` of answers.question is no column"))
            })?;
            self.columns.retain(|it| *it != column);
            columns.push(column);
        }
        Ok(columns)
    }

    /// The column with a scorer's verdicts, if both its name and its values say so. Beside answers such as
    /// `yes` and `no`, it might be the truth.
    fn verdicts(&mut self, answer: &Column) -> Option<Column> {
        let has_verdicts = |column: &Column| {
            let mut cells = (0..self.source.len()).map(|row| self.source.cell(row, column));
            cells.clone().any(|it| verdict(&it).is_some() && it != "C")
                && cells.all(|it| it.is_empty() || verdict(&it).is_some())
        };
        if has_verdicts(answer) {
            return None;
        }
        let column = self.called(CORRECT).into_iter().find(has_verdicts)?;
        self.columns.retain(|it| *it != column);
        Some(column)
    }

    /// The columns with one of these names, by precedence.
    fn called(&self, all: &'static str) -> Vec<Column> {
        let find = |known| self.columns.iter().find(|it| is_called(&it.name, known)).cloned();
        all.split(' ').filter_map(find).collect()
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
            has_word(name, RESERVED) || is_among(name, METADATA) || is_among(name, TRUTH)
        };
        let may_vote = |column: &&Column| match column.shape {
            Shape::Inner => false,
            shape => shape == Shape::Plain && !is_metadata(&column.name),
        };
        self.columns.iter().filter(may_vote).cloned().collect()
    }

    /// The columns that each hold the answers of one agent.
    fn voters(&self, question: &[Column], truth: Option<&Column>) -> Result<Voters, Wrong> {
        let head = self.source.head();
        let voters = kinds::voters(self.source, self.options, self.candidates(), truth).map_err(
            |words| (head, format!("several groups of columns may be the agents: add {words}")),
        )?;
        let all = Vec::from_iter(voters.columns.iter().map(|it| it.name.as_str())).join(",");
        let labelled: Vec<&Column> =
            voters.columns.iter().filter(|it| has_word(&it.name, TRUTH)).collect();
        if let (None, [Column { name, .. }]) = (truth, &labelled[..]) {
            let (truth, agents) = (word("truth", name), word("agents", &all));
            return Err((
                head,
                format!("`{name}` may be the truth or an agent: add {truth} or {agents}"),
            ));
        }

        // The headings of the plain table declare that the other columns are agents, however weak they are.
        let is_plain = matches!(question, [only] if is_called(&only.name, "question"))
            && truth.is_none_or(|it| is_called(&it.name, "truth"));
        let has_open_axes =
            self.source.len() == 1 || question.is_empty() && voters.columns.len() > 1;
        if has_open_axes && !is_plain && truth.is_none() && self.options.question.is_none() {
            return Err(self.refuse(
                "the columns or keys may be questions or agents: if each row is a question and each column an agent, \
                 add answers.question=order, and otherwise convert the file",
            ));
        }

        let is_settled = voters.rivals.is_empty() && (is_plain || voters.unconfirmed.is_empty());
        if is_settled || voters.columns.is_empty() {
            return Ok(voters);
        }
        // The user has named the answers, and they are in the other files.
        if self.options.answer.is_some() || !self.options.agents.is_empty() {
            return Ok(Voters::default());
        }
        Err((head, self.doubts(&voters, truth)))
    }

    /// Says why the agents are not known, and how to name them.
    fn doubts(&self, voters: &Voters, truth: Option<&Column>) -> String {
        let Voters { columns, unconfirmed, rivals } = voters;
        let mut reasons = Vec::new();
        if !unconfirmed.is_empty() {
            let reference = if truth.is_some() { "the truth" } else { "other columns" };
            reasons
                .push(format!("{} may agree with {reference} only by chance", listed(unconfirmed)));
        }
        if !rivals.is_empty() {
            reasons.push(format!("{} may hold answers in another form", listed(rivals)));
        }

        let all: Vec<&str> = columns.iter().map(|it| it.name.as_str()).collect();
        let mut confirmed = all.clone();
        confirmed.retain(|name| unconfirmed.iter().all(|other| other.as_str() != *name));
        let remedy = if confirmed.is_empty() {
            "name the agents with answers.agents=NAME,NAME, or the answers of one model with answers.answer=NAME".to_owned()
        } else if let [only] = all[..] {
            format!(
                "add {}, or name several agents with answers.agents=NAME,NAME",
                word("answer", only)
            )
        } else if unconfirmed.is_empty() {
            format!("add {}, with any other agents", word("agents", &all.join(",")))
        } else {
            format!(
                "add {} or {}",
                word("agents", &confirmed.join(",")),
                word("agents", &all.join(","))
            )
        };
        let others = if self.is_joined { "; name the columns of the other files too" } else { "" };
        format!("the agents are ambiguous, because {}: {remedy}{others}", reasons.join(", and "))
    }

    /// The column of all answers, if the file has a row for each call. `truth` may be found on the way.
    fn answer(
        &mut self,
        truth: &mut Option<Column>,
        has_agent: bool,
        is_scored: bool,
    ) -> Result<Option<Column>, Wrong> {
        let (called, candidates) = (self.called(ANSWER), self.candidates());
        let Some(first) = called.first() else { return Ok(None) };
        let has_others = !is_scored && candidates.iter().any(|it| !called.contains(it));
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
        let mut question = free.question()?;
        let mut truth = free.named("truth", options.truth.as_ref())?;
        let mut agent = free.named("agent", options.agent.as_ref())?;
        let mut answer = free.named("answer", options.answer.as_ref())?;
        let verdicts = options.correct.clone().filter(|name| name != NO_COLUMN);
        let of_calls = [
            ("correct", &verdicts),
            ("seconds", &options.seconds),
            ("tokens", &options.tokens),
            ("cost", &options.cost),
        ];
        let mut named: [Option<Column>; 4] = Default::default();
        for (column, (key, name)) in named.iter_mut().zip(of_calls) {
            *column = free.named(key, name.as_ref().filter(|it| !it.contains('*')))?;
        }
        let [mut correct, mut amounts @ ..] = named;
        let mut sample =
            free.named("sample", options.sample.as_ref().filter(|it| *it != IN_ORDER))?;
        let mut only = Vec::new();
        for (name, value) in &options.only {
            only.extend(free.named("only", Some(name))?.map(|column| (column, value.clone())));
        }
        let is_by_row = options.question.as_deref() == Some(IN_ORDER);
        if question.is_empty() && !is_by_row {
            question.extend(free.first(QUESTION));
        }
        if truth.is_none() {
            truth = free.single(TRUTH)?;
        }
        let mut answers = free.matching(&options.agents)?;
        if truth.is_none()
            && answers.is_empty()
            && options.correct.is_none()
            && let Some(answer) = answer.clone().or_else(|| free.called(ANSWER).into_iter().next())
        {
            correct = free.verdicts(&answer);
        }
        if answers.is_empty() && answer.is_none() {
            let has_agent = agent.is_some() || !free.called(AGENT).is_empty();
            answer = free.answer(&mut truth, has_agent, correct.is_some())?;
            // Where each question has one row, a column `judge` has the answers of one agent.
            if answer.is_none()
                && has_agent
                && !question.is_empty()
                && distinct(source, &question) < source.len()
            {
                agent = agent.or_else(|| free.first(AGENT));
                if agent.as_ref().is_some_and(|it| has_word(&it.name, JUDGE)) {
                    answer = free.single(GRADE)?;
                }
            }
        }
        if options.sample.is_none() && answer.is_some() {
            sample = free.first(SAMPLE);
        }
        // Keys whose truths differ are questions, as are keys that join the files of several models.
        if source.is_keyed()
            && !is_joined
            && options.question.is_none()
            && distinct(source, truth.as_slice()) == 1
        {
            let reason = "the keys may be questions or agents: if they are questions, add \
                          answers.question=question, and otherwise convert the file";
            return Err((0, reason.to_owned()));
        }
        let (mut voices, mut unconfirmed) = (Vec::new(), Vec::new());
        if let Some(answer) = answer {
            agent = agent.or_else(|| free.first(AGENT));
            for (amount, names) in amounts.iter_mut().zip(AMOUNTS) {
                *amount = amount.take().or_else(|| free.first(names));
            }
            voices.push(Voice { correct, amounts, ..Voice::new(answer, None) });
        } else if answers.is_empty() {
            if agent.is_some() || !free.called("agent").is_empty() {
                return Err(
                    free.refuse("there is no column `answer`: name it with answers.answer=NAME")
                );
            }
            free.columns.retain(|it| !is_among(&it.name, "seconds tokens cost"));
            let voters = free.voters(&question, truth.as_ref())?;
            unconfirmed = voters.unconfirmed;
            answers.extend(voters.columns.into_iter().map(|it| (it.clone(), Some(it.name))));
        }
        // With a row for each call, nothing else says which calls belong together.
        let calls: Vec<Column> = agent.iter().chain(&sample).cloned().collect();
        if question.is_empty() && !is_by_row && distinct(source, &calls) > 1 {
            return Err(
                free.refuse("there is no column `question`: name it with answers.question=NAME")
            );
        }
        let is_wide = voices.is_empty();
        voices.extend(answers.into_iter().map(|(column, name)| Voice::new(column, name)));
        if voices.is_empty() && !(is_joined && truth.is_some()) {
            let likely = likely_answers(source, options, truth.as_ref())
                .map(|it| format!("try {it}; otherwise "));
            return Err(free.refuse(&format!(
                "no column is known to hold answers: {}add answers.answer=NAME for that of one model, or \
                 answers.agents=NAME,NAME for one of each agent (`*` matches any part of a name)",
                likely.unwrap_or_default()
            )));
        }
        for (place, (key, name)) in of_calls.into_iter().enumerate() {
            let kind = place.checked_sub(1);
            let own: Option<Vec<Column>> = match name {
                Some(pattern) if pattern.contains('*') => {
                    let own = voices.iter().map(|it| it.matched(source, pattern));
                    Some(own.collect::<Option<_>>().ok_or_else(|| {
                        free.refuse(&format!(
                            "`{pattern}` of answers.{key} must match a column for each agent"
                        ))
                    })?)
                }
                _ if !is_wide || voices.is_empty() => None,
                Some(name) if source.column(name).is_some() => {
                    return Err(free.refuse(&format!(
                        "each agent has its own column, so answers.{key} needs a `*` for its name, as in \
                         'answers.{key}=*_{key}'"
                    )));
                }
                _ => voices.iter().map(|it| it.sibling(source, kind?)).collect(),
            };
            for (voice, column) in voices.iter_mut().zip(own.unwrap_or_default()) {
                match kind {
                    Some(kind) => voice.amounts[kind] = Some(column),
                    None => voice.correct = Some(column),
                }
            }
        }
        Ok(Self { question, truth, sample, agent, voices, only, unconfirmed })
    }

    /// Finds the columns that say which calls failed.
    pub(super) fn find_errors(
        &mut self,
        source: &Source<'_>,
        options: &Options,
    ) -> Result<(), Wrong> {
        for voice in &mut self.voices {
            voice.error = match options.error.as_deref() {
                None => voice.usual_error(source),
                Some(NO_COLUMN) => None,
                Some(name) => {
                    let column = if name.contains('*') {
                        voice.matched(source, name)
                    } else {
                        source.column(name)
                    };
                    Some(column.ok_or_else(|| {
                        (source.head(), format!("answers.error is `{name}`, which is no column"))
                    })?)
                }
            };
        }
        Ok(())
    }

    /// Replaces each list of answers by its samples, and refuses answers that have fields.
    pub(super) fn flatten(&mut self, source: &Source<'_>) -> Result<(), Wrong> {
        for voice in std::mem::take(&mut self.voices) {
            self.voices.extend(voice.flattened(source, self.truth.as_ref())?);
        }
        Ok(())
    }

    /// The value of `answers.question` with which no agent answers a question twice, if further columns give one.
    pub(super) fn finer_key(&self, source: &Source<'_>) -> Option<String> {
        let roles = self.roles();
        let is_used = |column: &Column| roles.iter().any(|(_, all)| all.contains(&column));
        let mut key: Vec<Column> = self.agent.iter().chain(&self.sample).cloned().collect();
        key.extend(self.only.iter().map(|it| it.0.clone()));
        let others = key.len();
        key.extend(self.question.iter().cloned());
        let given = key.len();
        for column in source.columns.iter().filter(|it| it.shape == Shape::Plain && !is_used(it)) {
            // Amounts and free text differ between any two rows.
            let is_label = !has_word(&column.name, OF_AMOUNTS)
                && 2 * distinct(source, std::slice::from_ref(column)) <= source.len();
            let before = distinct(source, &key);
            key.push(column.clone());
            if !is_label || distinct(source, &key) == before {
                key.pop();
            }
        }
        let names: Vec<&str> = key[others..].iter().map(|it| it.name.as_str()).collect();
        (key.len() > given && distinct(source, &key) == source.len()).then(|| names.join(","))
    }

    /// The values of unused columns that select exactly one row of each call, such as the status of a last retry.
    pub(super) fn selections(&self, source: &Source<'_>) -> Vec<(String, String)> {
        const MOST_VALUES: usize = 6;
        let key: Vec<Column> =
            self.question.iter().chain(&self.agent).chain(&self.sample).cloned().collect();
        let (roles, calls, mut selections) = (self.roles(), distinct(source, &key), Vec::new());
        for column in source.columns.iter().filter(|it| it.shape == Shape::Plain) {
            let mut counts = BTreeMap::new();
            for row in 0..source.len() {
                *counts.entry(source.cell(row, column)).or_insert(0) += 1;
            }
            if counts.len() <= MOST_VALUES && roles.iter().all(|(_, all)| !all.contains(&column)) {
                counts.retain(|_, count| *count == calls);
                selections.extend(
                    counts.into_keys().map(|value| (column.name.clone(), value.into_owned())),
                );
            }
        }
        selections
    }

    /// The columns of each role. The last three are the amounts.
    fn roles(&self) -> [(&'static str, Vec<&Column>); 10] {
        let voices = || self.voices.iter();
        let amounts = |kind: usize| voices().filter_map(|it| it.amounts[kind].as_ref()).collect();
        let answers = match self.voices.first() {
            Some(Voice { agent: Some(_), .. }) => "agents",
            Some(Voice { sample: Some(_), .. }) => "samples",
            _ => "answer",
        };
        [
            ("question", self.question.iter().collect()),
            ("agent", self.agent.iter().collect()),
            (answers, voices().map(|it| &it.answer).collect()),
            ("truth", self.truth.iter().collect()),
            ("sample", self.sample.iter().collect()),
            ("correct", voices().filter_map(|it| it.correct.as_ref()).collect()),
            ("error", voices().filter_map(|it| it.error.as_ref()).collect()),
            ("seconds", amounts(0)),
            ("tokens", amounts(1)),
            ("cost", amounts(2)),
        ]
    }

    /// The columns that have no role.
    pub(super) fn unused<'a>(&self, source: &'a Source<'_>) -> Vec<&'a Column> {
        let used = self.roles().into_iter().flat_map(|(_, columns)| columns);
        let used: Vec<&Column> = used.chain(self.only.iter().map(|it| &it.0)).collect();
        let is_unused = |column: &&Column| {
            let inside = format!("{}.", column.name);
            (column.shape != Shape::Inner || has_word(&column.name, OF_AMOUNTS))
                && !used.iter().any(|it| it == column || it.name.starts_with(&inside))
        };
        source.columns.iter().filter(is_unused).collect()
    }

    /// Notes what each column was taken for. `harness` names the format, whose other fields need no mention.
    pub(super) fn describe(&self, source: &Source<'_>, harness: &str, input: &Input<'_>) {
        let is_wide = self.voices.iter().any(|voice| voice.agent.is_some());
        let roles = self.roles();
        // The fields of a harness have the name of the model in them, and the note is the same for all its files.
        let roles = &roles[..roles.len() - if harness.is_empty() { 0 } else { AMOUNTS.len() }];
        let mut parts =
            Vec::from_iter(self.question.is_empty().then(|| "each row as a question".to_owned()));
        for (role, columns) in roles {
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
        if !self.unconfirmed.is_empty() {
            let names = listed(&self.unconfirmed);
            input.note(0, &format!(
                "read as agents, but not clearly better than chance: {names}; answers.agents=NAME,NAME chooses the agents"
            ));
        }
        let unused = listed(self.unused(source).into_iter().map(|it| &it.name));
        if harness.is_empty() && !unused.is_empty() {
            let remedy = if is_wide { "; answers.agents=NAME,NAME chooses the agents" } else { "" };
            input.note(0, &format!("columns not used: {unused}{remedy}"));
        }
    }
}

/// How many different rows these columns have.
fn distinct(source: &Source<'_>, columns: &[Column]) -> usize {
    let cells = |row: usize| columns.iter().map(|it| source.cell(row, it)).collect::<Vec<_>>();
    (0..source.len()).map(cells).collect::<BTreeSet<_>>().len()
}

/// The words for the nested fields that hold answers: by their values if there is a truth, or else by their names.
fn likely_answers(
    source: &Source<'_>,
    options: &Options,
    truth: Option<&Column>,
) -> Option<String> {
    const NAMED: usize = 4;
    let alike = truth.map(|truth| kinds::like_truth(source, options, truth)).unwrap_or_default();
    let is_called_answer = |column: &&Column| {
        let (_, last) = column.name.rsplit_once('.').unwrap_or_default();
        is_among(last, ANSWER)
    };
    if alike.iter().all(is_called_answer) || source.len() < 2 {
        return suggestion(source, "");
    }
    Some(Vec::from_iter(alike.iter().take(NAMED).map(|it| word("answer", &it.name))).join(" or "))
}
