//! Recorded answers: a row for each call of an agent, or a row for each question with a column for each agent.

use std::collections::BTreeMap;

use csv::StringRecord;
use protocols::algorithms::election::OPTIONS_MAX;
use protocols::problem::decision::{AnswerTable, folded};

use super::input::{Input, MOST_LINES};
use super::sheet::{Sheet, Wrong};

/// The most agents of a table.
const MOST_AGENTS: usize = 200;
/// The columns of numbers, each with its largest value. The longest call takes a day.
const AMOUNTS: [(&str, f64); 3] = [("seconds", 86_400.0), ("tokens", 1e12), ("cost", 1e12)];

/// Names in the order in which they first come.
#[derive(Default)]
struct Names {
    all: Vec<String>,
    places: BTreeMap<String, usize>,
}

impl Names {
    fn place(&mut self, key: String, shown: &str) -> usize {
        *self.places.entry(key).or_insert_with(|| {
            self.all.push(shown.to_owned());
            self.all.len() - 1
        })
    }
}

/// One call of an agent.
struct Call {
    line: usize,
    answer: Option<u32>,
    /// In the order of [`AMOUNTS`].
    amounts: [Option<f64>; 3],
}

/// What was read so far.
#[derive(Default)]
struct Reading {
    questions: Names,
    agents: Names,
    texts: Names,
    /// By question: its truth, and the line that gave it.
    truths: BTreeMap<usize, (u32, usize)>,
    /// By question and agent.
    calls: BTreeMap<(usize, usize), Call>,
}

impl Reading {
    fn text(&mut self, cell: &str) -> Option<u32> {
        (!cell.is_empty()).then(|| self.texts.place(folded(cell), cell) as u32)
    }

    fn question(&mut self, line: usize, name: &str, truth: &str) -> Result<usize, Wrong> {
        if name.is_empty() {
            return Err((line, "`question` is empty: each row must name its question".to_owned()));
        }
        let question = self.questions.place(name.to_owned(), name);
        if let Some(text) = self.text(truth) {
            let (known, first) = *self.truths.entry(question).or_insert((text, line));
            if known != text {
                let known = &self.texts.all[known as usize];
                return Err((
                    line,
                    format!(
                        "the truth of question `{name}` is `{truth}` here, but `{known}` on line {first}"
                    ),
                ));
            }
        }
        Ok(question)
    }

    fn call(&mut self, question: usize, agent: &str, call: Call) -> Result<(), Wrong> {
        let line = call.line;
        if agent.is_empty() {
            return Err((line, "`agent` is empty: each row must name its agent".to_owned()));
        }
        let place = self.agents.place(agent.to_owned(), agent);
        if place == MOST_AGENTS {
            return Err((
                line,
                format!("there are more than {MOST_AGENTS} agents; use a part of the file"),
            ));
        }
        let Some(first) = self.calls.insert((question, place), call) else { return Ok(()) };
        let name = &self.questions.all[question];
        Err((
            line,
            format!(
                "`{agent}` has answered question `{name}` already on line {}: remove one of them",
                first.line
            ),
        ))
    }

    fn table(self, input: &Input<'_>) -> Result<AnswerTable, Wrong> {
        let (questions, agents) = (self.questions.all.len(), self.agents.all.len());
        if self.calls.values().all(|call| call.answer.is_none()) {
            return Err((0, "there is no answer in it".to_owned()));
        }
        if questions * agents > MOST_LINES {
            return Err((
                0,
                format!(
                    "{agents} agents on {questions} questions are more than {MOST_LINES} calls; use a part of the file"
                ),
            ));
        }
        let calls =
            || (0..questions * agents).map(|at| self.calls.get(&(at / agents, at % agents)));
        let missing = questions * agents - self.calls.len();
        if missing > 0 {
            input.note(
                0,
                &format!(
                    "{missing} of {} calls have no row, and count as failed",
                    questions * agents
                ),
            );
        }
        let amounts = |kind: usize| -> Vec<f64> {
            if self.calls.values().all(|call| call.amounts[kind].is_none()) {
                return Vec::new();
            }
            for call in self
                .calls
                .values()
                .filter(|call| call.answer.is_some() && call.amounts[kind].is_none())
            {
                input.note(call.line, &format!("`{}` is empty, and counts as 0", AMOUNTS[kind].0));
            }
            calls().map(|call| call.and_then(|call| call.amounts[kind]).unwrap_or(0.0)).collect()
        };
        let mut table = AnswerTable::default();
        table.answers = calls().map(|call| call?.answer).collect();
        table.nanos =
            amounts(0).into_iter().map(|seconds| (seconds * 1e9).round() as u64).collect();
        table.tokens = amounts(1).into_iter().map(|tokens| tokens.round() as u64).collect();
        table.prices = amounts(2);
        table.truths = (0..questions).map(|question| Some(self.truths.get(&question)?.0)).collect();
        for answers in table.answers.chunks(agents).filter(|_| agents > OPTIONS_MAX) {
            if answers.iter().flatten().collect::<std::collections::BTreeSet<_>>().len()
                > OPTIONS_MAX
            {
                input.note(0, &format!("a question has more than {OPTIONS_MAX} different answers; the rarest count as failed calls"));
            }
        }
        (table.questions, table.agents, table.texts) =
            (self.questions.all, self.agents.all, self.texts.all);
        Ok(table)
    }
}

fn column(names: &StringRecord, name: &str) -> Option<usize> {
    names.iter().position(|known| known.eq_ignore_ascii_case(name))
}

fn amount(
    sheet: &Sheet,
    line: usize,
    cell: &str,
    (name, most): (&str, f64),
) -> Result<Option<f64>, Wrong> {
    match sheet.number(cell) {
        _ if cell.is_empty() => Ok(None),
        Some(number) if (0.0..=most).contains(&number) => Ok(Some(number)),
        _ => Err((line, format!("`{name}` is `{cell}`, but must be a number from 0 to {most}"))),
    }
}

/// Reads a table of answers.
pub(crate) fn read(input: &Input<'_>) -> Result<AnswerTable, Wrong> {
    let Some(sheet) =
        input.table(|names| names.len() > 1 && column(names, "question").is_some())?
    else {
        let expected = "recorded answers have the columns question, agent and answer, or question and one for each agent";
        return Err((1, format!("there is no column `question`: {expected}")));
    };
    let [question, agent, answer, truth] =
        ["question", "agent", "answer", "truth"].map(|it| column(&sheet.names, it));
    if agent.is_some() != answer.is_some() {
        let (has, lacks) = if agent.is_some() { ("agent", "answer") } else { ("answer", "agent") };
        return Err((
            sheet.line(),
            format!(
                "there is a column `{has}`, but no column `{lacks}`; that of the correct answer is `truth`"
            ),
        ));
    }
    let amounts = AMOUNTS.map(|(name, _)| column(&sheet.names, name));
    let is_other = |(at, name): &(usize, &str)| {
        !name.is_empty()
            && ![question, agent, answer, truth].iter().chain(&amounts).any(|it| *it == Some(*at))
    };
    let others: Vec<(usize, &str)> = sheet.names.iter().enumerate().filter(is_other).collect();
    if agent.is_some() {
        input.unused("columns", others.iter().map(|(_, name)| name));
    } else {
        input.unused("columns", amounts.iter().flatten().map(|at| &sheet.names[*at]));
    }
    let mut reading = Reading::default();
    for (line, row) in &sheet.rows {
        let (line, cell) =
            (*line, |column: Option<usize>| column.and_then(|at| row.get(at)).unwrap_or_default());
        let number = reading.question(line, cell(question), cell(truth))?;
        if agent.is_some() {
            let [seconds, tokens, cost] =
                [0, 1, 2].map(|kind| amount(&sheet, line, cell(amounts[kind]), AMOUNTS[kind]));
            let call = Call {
                line,
                answer: reading.text(cell(answer)),
                amounts: [seconds?, tokens?, cost?],
            };
            reading.call(number, cell(agent), call)?;
            continue;
        }
        for (at, name) in &others {
            let call = Call { line, answer: reading.text(cell(Some(*at))), amounts: [None; 3] };
            reading.call(number, name, call)?;
        }
    }
    reading.table(input)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use protocols::problem::decision::Answers;
    use serde_json::json;

    use super::*;
    use crate::input::seeded;

    fn answers(text: &str) -> Vec<Option<String>> {
        let table = read(&Input::new(text)).unwrap_or_else(|error| panic!("{error:?} in {text}"));
        table.answers.iter().map(|it| it.map(|text| folded(&table.texts[text as usize]))).collect()
    }

    fn csv(rows: Vec<Vec<String>>, separator: u8) -> String {
        let mut writer = csv::WriterBuilder::new().delimiter(separator).from_writer(Vec::new());
        for row in rows {
            writer.write_record(row).unwrap();
        }
        String::from_utf8(writer.into_inner().unwrap()).unwrap()
    }

    proptest! {
        #![proptest_config(seeded())]

        #[test]
        fn all_forms_give_the_same_table(
            rest in prop::collection::vec(prop::array::uniform2("[aAbß ,;\"\n|]{0,4}"), 0..6),
            separator in prop::sample::select(b",;\t".to_vec()),
        ) {
            let rows: Vec<[String; 2]> = [["x".to_owned(), "X ".to_owned()]].into_iter().chain(rest).collect();
            let head = |names: [&str; 3]| vec![names.map(str::to_owned).to_vec()];
            let (mut long, mut wide) = (head(["Question", "agent", "answer"]), head(["question", "z", "a"]));
            let mut lines = String::new();
            for (at, [z, a]) in rows.iter().enumerate() {
                let question = format!("q{at}");
                long.extend([("z", z), ("a", a)].map(|(agent, it)| vec![question.clone(), agent.to_owned(), it.clone()]));
                wide.push(vec![question, z.clone(), a.clone()]);
                lines += &format!("{{\"question\": {at}, \"z\": {}, \"a\": {}}}\n", json!(z), json!(a));
            }
            let expected: Vec<_> = rows.iter().flatten().map(|it| Some(folded(it)).filter(|it| !it.is_empty())).collect();
            for text in [csv(long, separator), csv(wide, separator), lines] {
                prop_assert_eq!(&answers(&text), &expected, "{}", text);
            }
        }

        #[test]
        fn any_text_is_an_error_or_a_whole_table(
            head in prop::sample::select(vec!["question,agent,answer,truth,seconds\n", "question,a,b\n", "{\"question\":1,"]),
            rest in "[ab1,,,\n\"{}:.e-]{0,40}",
        ) {
            if let Ok(table) = read(&Input::new(&format!("{head}{rest}"))) {
                prop_assert!(Answers::try_from(table).is_ok());
            }
        }
    }
}
