//! Joins the calls of all files into one table, by question and agent.

use std::collections::{BTreeMap, BTreeSet};

use protocols::algorithms::election::OPTIONS_MAX;
use protocols::problem::decision::{AnswerTable, folded};

use super::equality::{key_and_spelling, loose_key_and_spelling, normalized};
use super::harness::letter;
use super::options::{Comparison, IN_ORDER, Options, Unscored};
use crate::base::diagnostic::clipped;
use crate::formats::input::{MOST_LINES, listed};

/// The most agents of a table. Each sample of a model is one.
const MOST_AGENTS: usize = 200;

/// What tools write for a failed call, in lower case.
const FAILED: [&str; 9] =
    ["n/a", "#n/a", "nan", "null", "error", "[error]", "timeout", "failed", "[invalid]"];

/// The names of the amounts of a call.
pub(super) const AMOUNTS: [&str; 3] = ["seconds", "tokens", "cost"];

/// Agents are compared on fewer shared questions only if those are most of their questions.
const FEWEST_SHARED: usize = 20;

/// The longest text that a message quotes.
const QUOTED: usize = 40;

/// The most examples of a note.
const SHOWN: usize = 3;

/// The truth of questions that have only a scorer's verdicts.
pub(crate) const ACCEPTED: &str = "(accepted)";

/// Whether a text is a usual mark of a failed call.
pub(super) fn is_failure(text: &str) -> bool {
    let text = text.to_lowercase();
    FAILED.contains(&text.as_str()) || text.starts_with("error:")
}

/// Names in the order in which they first come.
#[derive(Default)]
struct Names {
    all: Vec<String>,
    by_key: BTreeMap<String, usize>,
    /// Most cells repeat an earlier one, and need no key.
    by_spelling: BTreeMap<String, usize>,
}

impl Names {
    /// `key` gives the key of a new spelling, and the form in which it is shown.
    fn place(&mut self, spelling: &str, key: impl FnOnce(&str) -> (String, String)) -> usize {
        if let Some(place) = self.by_spelling.get(spelling) {
            return *place;
        }
        let (key, shown) = key(spelling);
        let place = *self.by_key.entry(key).or_insert(self.all.len());
        if place == self.all.len() {
            self.all.push(shown);
        }
        self.by_spelling.insert(spelling.to_owned(), place);
        place
    }
}

/// One call of an agent, as a file has it.
pub(super) struct Call<'a> {
    pub(super) line: usize,
    pub(super) agent: &'a str,
    pub(super) sample: &'a str,
    pub(super) answer: &'a str,
    /// What a scorer said of the answer.
    pub(super) is_correct: Option<bool>,
    pub(super) amounts: [Option<f64>; 3],
}

struct Entry {
    /// The file and the line.
    place: (usize, usize),
    /// What the file calls its sample.
    label: usize,
    answer: Option<u32>,
    is_correct: Option<bool>,
    amounts: [Option<f64>; 3],
}

/// What was read so far.
#[derive(Default)]
pub(super) struct Join<'a> {
    options: Options,
    /// The names of the files, of which the last is being read.
    pub(super) files: Vec<&'a str>,
    questions: Names,
    models: Names,
    samples: Names,
    texts: Names,
    /// By question: its truth, and the file and line that gave it.
    truths: BTreeMap<usize, (u32, (usize, usize))>,
    /// By model and sample, and then by question.
    calls: BTreeMap<(usize, usize), Vec<Option<Entry>>>,
    /// The sign of the first cost that had one.
    pub(super) currency: Option<char>,
    /// By question: the texts of its choices, in the order of the first row that has them.
    choices: BTreeMap<String, Vec<String>>,
    /// Whether reading stopped because the key of a question does not tell the rows apart.
    pub(super) has_repeated_key: bool,
    /// Whether there is a truth and no scorer's verdict, and the answers neither equal the truth nor contain it.
    pub(super) has_unrelated_answers: bool,
    /// The calls that have no row.
    pub(super) missing: usize,
    /// How the table differs from what the files say.
    pub(super) notes: Vec<String>,
}

impl Join<'_> {
    pub(super) fn new(options: &Options) -> Self {
        Self { options: options.clone(), ..Self::default() }
    }

    pub(super) fn compares_values(&self) -> bool {
        self.options.compare != Comparison::Text
    }

    /// The key of an answer.
    fn text_key(&self) -> fn(&str) -> (String, String) {
        match self.options.compare {
            _ if !self.compares_values() => |it| (folded(it), it.to_owned()),
            Comparison::Loose => loose_key_and_spelling,
            _ => key_and_spelling,
        }
    }

    fn text(&mut self, cell: &str) -> Option<u32> {
        let key = self.text_key();
        (!cell.is_empty()).then(|| self.texts.place(cell, key) as u32)
    }

    /// The key of the name of a question or an agent.
    fn name_key(&self) -> fn(&str) -> (String, String) {
        |name| (normalized(name), name.to_owned())
    }

    fn describe(&self, (file, line): (usize, usize)) -> String {
        if file + 1 == self.files.len() {
            return format!("on line {line}");
        }
        format!("in {}:{line}", self.files[file])
    }

    /// Adds a question, and returns its number.
    pub(super) fn question(
        &mut self,
        line: usize,
        name: &str,
        truth: &str,
    ) -> Result<usize, String> {
        let question = self.questions.place(name, self.name_key());
        let Some(text) = self.text(truth) else { return Ok(question) };
        let (known, first) =
            *self.truths.entry(question).or_insert((text, (self.files.len() - 1, line)));
        if known == text {
            return Ok(question);
        }
        let [name, truth, known] =
            [name, truth, &self.texts.all[known as usize]].map(|it| clipped(it, QUOTED));
        self.has_repeated_key = true;
        Err(format!(
            "the truth of question `{name}` is `{truth}` here, but `{known}` {}",
            self.describe(first)
        ))
    }

    /// Renames the letter of a choice to the one that this choice had where the question came first.
    pub(super) fn in_first_order(
        &mut self,
        question: &str,
        choices: &[String],
        text: &str,
    ) -> Option<String> {
        let [own @ b'A'..=b'Z'] = text.as_bytes() else { return None };
        let choice = choices.get(usize::from(own - b'A'))?;
        let first = self.choices.entry(question.to_owned()).or_insert_with(|| choices.to_vec());
        (first != choices).then(|| {
            first.iter().position(|it| it == choice).map_or_else(|| choice.clone(), letter)
        })
    }

    pub(super) fn call(&mut self, question: usize, call: &Call<'_>) -> Result<(), String> {
        let Call { line, agent, is_correct, amounts, .. } = *call;
        let key = self.name_key();
        let model = self.models.place(agent, key);
        let label = self.samples.place(call.sample, key);
        // Samples are numbered in the order of their rows, since their labels may be seeds that never repeat.
        let mut sample = 0;
        while let Some(Some(earlier)) =
            self.calls.get(&(model, sample)).and_then(|it| it.get(question))
        {
            sample += 1;
            if earlier.label != label || self.options.sample.as_deref() == Some(IN_ORDER) {
                continue;
            }
            self.has_repeated_key = true;
            return Err(format!(
                "`{agent}` has answered question `{}` already {}",
                clipped(&self.questions.all[question], QUOTED),
                self.describe(earlier.place)
            ));
        }
        let (place, answer) = ((self.files.len() - 1, line), self.text(call.answer));
        let calls = self.calls.entry((model, sample)).or_default();
        if calls.len() <= question {
            calls.resize_with(question + 1, || None);
        }
        calls[question] = Some(Entry { place, label, answer, is_correct, amounts });
        if self.calls.len() > MOST_AGENTS {
            return Err(format!(
                "there are more than {MOST_AGENTS} agents or samples; use a part of the file"
            ));
        }
        if self.calls.len() * self.questions.all.len() > MOST_LINES {
            return Err(format!("there are more than {MOST_LINES} calls; use a part of the file"));
        }
        Ok(())
    }

    fn entries(&mut self) -> impl Iterator<Item = (usize, &mut Entry)> {
        let all = self.calls.values_mut().flat_map(|calls| calls.iter_mut().enumerate());
        all.filter_map(|(question, entry)| Some((question, entry.as_mut()?)))
    }

    /// Empties the answers that stand for a failed call. A usual mark that is some question's truth is an answer.
    fn drop_failed(&mut self) {
        let truths: BTreeSet<u32> = self.truths.values().map(|(text, _)| *text).collect();
        let key = self.text_key();
        let is_failed = |(place, text): (u32, &String)| match &self.options.failed {
            Some(marks) => marks.iter().any(|mark| key(mark).0 == key(text).0),
            None if truths.contains(&place) => false,
            None => is_failure(text),
        };
        let is_failed: Vec<bool> = (0..).zip(&self.texts.all).map(is_failed).collect();
        let (mut marks, mut count) = (BTreeSet::new(), 0);
        for (_, entry) in self.entries() {
            marks.extend(entry.answer.take_if(|text| is_failed[*text as usize]));
            count += usize::from(entry.answer.is_none());
        }
        let marked =
            listed(marks.iter().map(|text| clipped(&self.texts.all[*text as usize], QUOTED)));
        if !marks.is_empty() {
            self.notes.push(format!(
                "failed calls: {count}, which are empty or {marked}; 'answers.failed=[]' makes these words answers"
            ));
        } else if count > 0 {
            self.notes.push(format!("failed calls: {count}, which are empty or have an error"));
        }
    }

    /// Makes each answer right or wrong as its scorer says, so that each agent alone has the scorer's accuracy.
    fn follow_scorer(&mut self) {
        let has_truth = !self.truths.is_empty();
        let (mut accepted, mut rejected) = (0, 0);
        let Self { calls, truths, texts, .. } = self;
        for (question, entry) in calls.values_mut().flat_map(|calls| calls.iter_mut().enumerate()) {
            let Some(Entry { answer, is_correct: Some(is_correct), place, .. }) = entry else {
                continue;
            };
            let stand_in = || (texts.place(ACCEPTED, key_and_spelling) as u32, *place);
            let (truth, _) = *truths.entry(question).or_insert_with(stand_in);
            if *is_correct && *answer != Some(truth) {
                *answer = Some(truth);
                accepted += 1;
            } else if !*is_correct && *answer == Some(truth) {
                let text = format!("{} (rejected)", texts.all[truth as usize]);
                *answer = Some(texts.place(&text, key_and_spelling) as u32);
                rejected += 1;
            }
        }
        if accepted > 0 && !has_truth {
            self.notes.push(format!(
                "no truth, so the {accepted} answers that were scored as correct count as right"
            ));
        } else if accepted > 0 {
            self.notes.push(format!(
                "answers that differ from the truth but were scored as correct: {accepted}; they count as the truth, \
                 which favours votes, since wrong answers are not merged"
            ));
        }
        if rejected > 0 {
            self.notes.push(format!(
                "answers that equal the truth but were scored as wrong: {rejected}; they count as wrong"
            ));
        }
    }

    /// Whether a quarter of the answers contain their truth, as with `Final answer: 72`. Fewer may do so by chance.
    fn answers_contain_truths(&mut self) -> bool {
        let keys: Vec<String> = self
            .texts
            .all
            .iter()
            .map(|text| loose_key_and_spelling(text).1.to_lowercase())
            .collect();
        let truths = self.truths.clone();
        let (mut answers, mut containing) = (0, 0);
        for (question, entry) in self.entries() {
            if let (Some(answer), Some((truth, _))) = (entry.answer, truths.get(&question)) {
                answers += 1;
                containing += usize::from(keys[answer as usize].contains(&keys[*truth as usize]));
            }
        }
        4 * containing >= answers
    }

    /// Warns if hardly any answer is right, unless a scorer says so too.
    fn note_no_right_answer(&mut self) {
        let truths = self.truths.clone();
        let is_confirmed = |(question, entry): (usize, &mut Entry)| {
            entry.is_correct.is_some()
                || truths.get(&question).is_some_and(|(truth, _)| entry.answer == Some(*truth))
        };
        let (all, right) =
            (self.entries().count(), self.entries().map(is_confirmed).filter(|it| *it).count());
        if 0 < right && 100 * right < all {
            let words = "warning: fewer than 1 % of the answers equal their truth; add answers.after=MARK if answers follow a mark";
            self.notes.push(words.to_owned());
        }
        if !truths.is_empty() && right == 0 {
            self.has_unrelated_answers = !self.answers_contain_truths();
            self.notes.push(
                "warning: no answer equals its truth, so the mapping is probably wrong; check the columns that were \
                 read, or add answers.after=MARK if answers follow a mark".to_owned(),
            );
        }
    }

    /// Notes the spellings that differ in more than case, and count as one answer.
    fn note_merged(&mut self) {
        let mut first: BTreeMap<usize, &String> = BTreeMap::new();
        let mut merged = Vec::new();
        for (spelling, place) in &self.texts.by_spelling {
            let known = *first.entry(*place).or_insert(spelling);
            if known != spelling && folded(known) != folded(spelling) {
                merged.push(format!(
                    "`{}` = `{}`",
                    clipped(known, QUOTED),
                    clipped(spelling, QUOTED)
                ));
            }
        }
        if merged.is_empty() {
            return;
        }
        let more = merged.split_off(SHOWN.min(merged.len())).len();
        let more = if more > 0 { format!(" and {more} more") } else { String::new() };
        self.notes.push(format!(
            "merged {}{more}; answers.compare=text keeps them apart",
            merged.join(", ")
        ));
    }

    /// Warns of the answers that only punctuation, markup or a currency sign keeps from the truth or from another
    /// answer to their question.
    fn note_near_misses(&mut self) {
        let mut loose = Names::default();
        let classes: Vec<usize> =
            self.texts.all.iter().map(|text| loose.place(text, loose_key_and_spelling)).collect();
        if loose.all.len() == classes.len() {
            return;
        }
        let (mut of_truth, mut of_others, mut examples) = (0, 0, Vec::new());
        for question in 0..self.questions.all.len() {
            let truth = self.truths.get(&question).map(|(text, _)| *text as usize);
            let mut first: BTreeMap<usize, usize> =
                truth.iter().map(|text| (classes[*text], *text)).collect();
            for own in self.calls.values() {
                let Some(Some(Entry { answer: Some(text), .. })) = own.get(question) else {
                    continue;
                };
                let text = *text as usize;
                let known = *first.entry(classes[text]).or_insert(text);
                if known == text {
                    continue;
                }
                *(if Some(known) == truth { &mut of_truth } else { &mut of_others }) += 1;
                if examples.len() < SHOWN
                    && !examples.iter().any(|it: &[usize; 2]| it.contains(&text))
                {
                    examples.push([text, known]);
                }
            }
        }
        let example = |pair: &[usize; 2]| {
            let [text, known] = pair.map(|it| clipped(&self.texts.all[it], QUOTED));
            format!("`{text}` and `{known}`")
        };
        let examples: Vec<String> = examples.iter().map(example).collect();
        if examples.is_empty() {
            return;
        }
        self.notes.push(format!(
            "warning: punctuation, markup or a currency sign alone makes answers wrong ({of_truth}) or different \
             from another ({of_others}), as with {}; answers.compare=loose merges them",
            examples.join(", ")
        ));
    }

    /// The names of the agents, and their models if any has several samples.
    fn agents(&self) -> (Vec<String>, Vec<String>) {
        let models: Vec<String> =
            self.calls.keys().map(|(model, _)| self.models.all[*model].clone()).collect();
        if models.len() == self.models.all.len() {
            return (models, Vec::new());
        }
        let name = |(at, model): (usize, &String)| {
            format!("{model}#{}", models[..=at].iter().filter(|it| *it == model).count())
        };
        (models.iter().enumerate().map(name).collect(), models)
    }

    /// Refuses a model that shares no question with another. All its other calls would count as failed, and a panel
    /// would seem to gain what is only the sum of two files.
    fn check_overlap(&self) -> Result<(), String> {
        let mut asked: Vec<BTreeSet<usize>> = vec![BTreeSet::new(); self.models.all.len()];
        for ((model, _), calls) in &self.calls {
            asked[*model].extend((0..calls.len()).filter(|question| calls[*question].is_some()));
        }

        let others = |model: usize| (0..asked.len()).filter(move |other| *other != model);
        let is_apart =
            |model: &usize| others(*model).all(|other| asked[other].is_disjoint(&asked[*model]));
        let Some(one) = (0..asked.len()).find(is_apart) else { return Ok(()) };
        let Some(other) = others(one).next() else { return Ok(()) };
        let [one, other] = [one, other].map(|model| {
            let example =
                asked[model].first().map_or("", |question| &self.questions.all[*question]);
            (clipped(&self.models.all[model], QUOTED), clipped(example, QUOTED))
        });
        Err(format!(
            "`{}` has no question in common with `{}`: one has `{}`, and the other `{}`. Name a column that is equal \
             in both with answers.question=NAME, or add answers.question=order if their rows are in the same order",
            one.0, other.0, one.1, other.1
        ))
    }

    /// Leaves out the questions that some model was not asked. As failed calls they would count against a single model,
    /// but hardly against a panel.
    fn keep_shared_questions(&mut self) -> Result<(), String> {
        let mut asked = vec![BTreeSet::new(); self.questions.all.len()];
        for ((model, _), calls) in &self.calls {
            for (question, _) in calls.iter().enumerate().filter(|(_, call)| call.is_some()) {
                asked[question].insert(*model);
            }
        }
        let models = BTreeSet::from_iter(self.calls.keys().map(|(model, _)| *model));
        let is_shared = Vec::from_iter(asked.iter().map(|own| own.len() == models.len()));
        let (shared, all) = (is_shared.iter().filter(|it| **it).count(), asked.len());
        self.missing = asked.iter().map(|own| models.len() - own.len()).sum();
        if shared == all {
            return Ok(());
        }

        let count = |model: &usize| asked.iter().filter(|own| own.contains(model)).count();
        let rarest = models.iter().copied().min_by_key(count).expect("a row has a model");
        let rarest =
            format!("`{}` has {}", clipped(&self.models.all[rarest], QUOTED), count(&rarest));
        let is_too_few =
            shared < FEWEST_SHARED && 2 * shared < all && self.options.missing.is_none();
        if is_too_few || shared == 0 {
            return Err(format!(
                "only {shared} of {all} questions have a row for every agent ({rarest}), which is too few to compare them. Ask \
                 all agents the same questions, or leave one out. If a missing row is a call that failed, add answers.missing=failed"
            ));
        }
        self.notes.push(format!(
            "only the {shared} of {all} questions that have a row for every agent are used ({rarest}); if a missing row is a \
             call that failed, add answers.missing=failed"
        ));

        keep(&mut self.questions.all, &is_shared);
        self.calls.values_mut().for_each(|calls| keep(calls, &is_shared));
        let kept = (0..all).filter(|question| is_shared[*question]).enumerate();
        self.truths = kept.filter_map(|(new, old)| Some((new, *self.truths.get(&old)?))).collect();
        Ok(())
    }

    pub(super) fn table(&mut self) -> Result<AnswerTable, String> {
        self.check_overlap()?;
        if self.options.missing != Some(Unscored::Failed) {
            self.keep_shared_questions()?;
        }
        self.drop_failed();
        self.follow_scorer();
        self.note_merged();
        self.note_no_right_answer();
        if self.compares_values() && self.options.compare != Comparison::Loose {
            self.note_near_misses();
        }
        let questions = self.questions.all.len();
        let mut calls: Vec<Option<&Entry>> = Vec::new();
        for question in 0..questions {
            calls.extend(self.calls.values().map(|own| own.get(question)?.as_ref()));
        }
        let answered = || calls.iter().flatten().filter(|call| call.answer.is_some());
        if answered().next().is_none() {
            return Err("there is no answer in it".to_owned());
        }
        let missing = calls.iter().filter(|call| call.is_none()).count();
        self.missing += missing;
        if missing > 0 {
            self.notes.push(format!(
                "{missing} of {} calls have no row, and count as failed",
                calls.len()
            ));
        }
        let mut amounts: [Vec<f64>; 3] = Default::default();
        for (kind, name) in AMOUNTS.iter().enumerate() {
            if calls.iter().flatten().all(|call| call.amounts[kind].is_none()) {
                continue;
            }
            let lacking = answered().filter(|call| call.amounts[kind].is_none()).count();
            if lacking > 0 {
                self.notes.push(format!("answers without `{name}`: {lacking}; these count as 0"));
            }
            amounts[kind] = calls
                .iter()
                .map(|call| call.and_then(|it| it.amounts[kind]).unwrap_or(0.0))
                .collect();
        }
        let [seconds, tokens, prices] = amounts;
        let mut table = AnswerTable::default();
        (table.agents, table.models) = self.agents();
        table.answers = calls.iter().map(|call| (*call)?.answer).collect();
        table.nanos = seconds.into_iter().map(|it| (it * 1e9).round() as u64).collect();
        table.tokens = tokens.into_iter().map(|it| it.round() as u64).collect();
        table.prices = prices;
        table.truths = (0..questions).map(|question| Some(self.truths.get(&question)?.0)).collect();
        table.questions = std::mem::take(&mut self.questions.all);
        table.texts = std::mem::take(&mut self.texts.all);
        drop_unused_texts(&mut table);
        if self.truths.is_empty() {
            self.notes.push("no truth; if a column has it, add answers.truth=NAME".to_owned());
        }
        let is_crowded = |answers: &&[Option<u32>]| {
            answers.len() > OPTIONS_MAX
                && answers.iter().flatten().collect::<BTreeSet<_>>().len() > OPTIONS_MAX
        };
        let crowded = table.answers.chunks(table.agents.len()).filter(is_crowded).count();
        if crowded > 0 {
            self.notes.push(format!(
                "questions with more than {OPTIONS_MAX} different answers: {crowded}; except for a median, the \
                 rarest count as failed calls"
            ));
        }
        Ok(table)
    }
}

/// Keeps the entries of a list by question that belong to these questions.
fn keep<T>(list: &mut Vec<T>, is_kept: &[bool]) {
    let mut is_kept = is_kept.iter();
    list.retain(|_| is_kept.next() == Some(&true));
}

/// Removes the marks of failed calls and the replaced answers, which would be options of a vote.
fn drop_unused_texts(table: &mut AnswerTable) {
    let mut is_used = vec![false; table.texts.len()];
    for text in table.answers.iter().chain(&table.truths).flatten() {
        is_used[*text as usize] = true;
    }
    let mut places = Vec::new();
    for (text, is_used) in std::mem::take(&mut table.texts).into_iter().zip(is_used) {
        places.push(table.texts.len() as u32);
        table.texts.extend(is_used.then_some(text));
    }
    for text in table.answers.iter_mut().chain(&mut table.truths).flatten() {
        *text = places[*text as usize];
    }
}
