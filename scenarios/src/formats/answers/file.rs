//! One file of answers whose columns are known, and the calls of its rows.

use std::borrow::Cow;
use std::path::Path;

use super::equality::{CURRENCIES, after, is_missing};
use super::harness::{self, Harness, Row};
use super::join::{AMOUNTS, Call, Join};
use super::layout::Layout;
use super::options::Options;
use super::source::{Column, Source};
use super::voices::{Voice, is_error, verdict};
use crate::base::diagnostic::clipped;
use crate::formats::input::Input;
use crate::formats::sheet::Wrong;

/// The largest seconds, tokens and cost of a call. The longest call takes a day.
const LARGEST: [f64; 3] = [86_400.0, 1e12, 1e12];

/// A file whose columns are known.
pub(super) struct File<'a> {
    pub(super) source: Source<'a>,
    pub(super) harness: Harness,
    pub(super) layout: Layout,
    /// The mark after which its texts state their answers.
    after: Option<String>,
    /// The verdicts that mean a right answer, if the user named them.
    right: Vec<String>,
    /// Whether a truth such as `N/A` is an empty cell.
    has_missing_marks: bool,
}

impl<'a> File<'a> {
    pub(super) fn open(
        shown: &str,
        input: &Input<'a>,
        options: &Options,
        is_joined: bool,
    ) -> Result<Self, Wrong> {
        if Path::new(shown).extension().is_some_and(|ending| ending == "eval") {
            let command = "inspect log convert FILE --to json --output-dir DIR";
            return Err((
                0,
                format!("this is a binary log of Inspect; convert it first: {command}"),
            ));
        }
        let source = Source::read(input, options)?;
        let mut options = options.clone();
        let harness = harness::recognise(&source, shown, input, &mut options)?;
        let mut layout = Layout::of(&source, &options, is_joined)?;
        // A harness has its own way to say that a call failed.
        if harness.name.is_empty() {
            layout.find_errors(&source, &options)?;
        }
        if !harness.has_likelihoods {
            layout.flatten(&source)?;
        }
        layout.describe(&source, harness.name, input);
        if let Some(Column { name, .. }) = &layout.truth
            && harness.rows.is_empty()
            && source.column(&format!("{name}.1")).is_some()
        {
            input.note(0, &format!("where `{name}` lists several values, a right answer has all of them in that order, with commas"));
        }
        let has_missing_marks = options.failed.is_none();
        if let Some(truth) = layout.truth.as_ref().filter(|_| has_missing_marks)
            && let Some(row) = (0..source.len()).find(|row| is_missing(&source.cell(*row, truth)))
        {
            let mark = source.cell(row, truth);
            input.note(
                0,
                &format!("`{mark}` is read as no truth; 'answers.failed=[]' makes it an answer"),
            );
        }
        Ok(Self {
            source,
            harness,
            layout,
            after: options.after,
            right: options.right,
            has_missing_marks,
        })
    }

    fn cell(&self, row: usize, column: Option<&Column>) -> Cow<'_, str> {
        column.map(|column| self.source.cell(row, column)).unwrap_or_default()
    }

    /// The answer that a cell states.
    fn stated(&self, row: usize, column: Option<&Column>, compares_values: bool) -> Cow<'_, str> {
        let mut cell = self.cell(row, column);
        if self.after.is_some() {
            cell = after(&cell, self.after.as_deref()).to_owned().into();
        }
        self.source.with_decimal_point(&cell).filter(|_| compares_values).map_or(cell, Cow::Owned)
    }

    /// `currency` is the sign of the costs so far.
    fn amounts(
        &self,
        row: usize,
        voice: &Voice,
        currency: &mut Option<char>,
    ) -> Result<[Option<f64>; 3], String> {
        let mut amounts = self.harness.rows.get(row).map_or([None; 3], |row| row.amounts);
        for (amount, most) in amounts.iter_mut().zip(LARGEST) {
            amount.take_if(|amount| !(0.0..=most).contains(amount));
        }
        for (kind, column) in voice.amounts.iter().enumerate() {
            let Some(column) = column else { continue };
            let (cell, name) = (self.source.cell(row, column), &column.name);
            let is_millis = AMOUNTS[kind] == "seconds" && name.to_lowercase().ends_with("ms");
            let scale = if is_millis { 1e3 } else { 1.0 };
            let most = LARGEST[kind] * scale;
            let sign = cell.chars().find(|it| AMOUNTS[kind] == "cost" && CURRENCIES.contains(it));
            if let Some(sign) = sign
                && let known = *currency.get_or_insert(sign)
                && known != sign
            {
                return Err(format!("`{name}` is `{cell}`, but earlier costs are in {known}"));
            }
            amounts[kind] = match self.source.number(cell.trim_matches(sign.as_slice()).trim()) {
                _ if cell.is_empty() || is_missing(&cell) => None,
                Some(number) if (0.0..=most).contains(&number) => Some(number / scale),
                _ => {
                    return Err(format!(
                        "`{name}` is `{cell}`, but must be a number from 0 to {most}"
                    ));
                }
            };
        }
        Ok(amounts)
    }

    fn verdict(&self, row: usize, voice: &Voice) -> Result<Option<bool>, String> {
        let Some(column) = &voice.correct else { return Ok(None) };
        let score = self.source.cell(row, column);
        if score.is_empty() || is_missing(&score) {
            return Ok(None);
        }
        if !self.right.is_empty() {
            return Ok(Some(self.right.iter().any(|right| right.eq_ignore_ascii_case(&score))));
        }
        if verdict(&score).is_none() {
            let (name, score) = (&column.name, clipped(&score, 40));
            return Err(format!(
                "the score `{name}` is `{score}`, but must say right or wrong, as 1 and 0 do: name the values that \
                 mean right with answers.right=VALUE,VALUE"
            ));
        }
        Ok(verdict(&score))
    }

    /// Adds the calls of a row. `model` made those that name no agent, and `prefix` stands before the question.
    pub(super) fn add_row(
        &self,
        row: usize,
        model: &str,
        prefix: &str,
        join: &mut Join<'_>,
    ) -> Result<(), String> {
        let Self { source, layout, .. } = self;
        let plain = Row::default();
        let derived = self.harness.rows.get(row).unwrap_or(&plain);
        if derived.is_skipped
            || layout.only.iter().any(|(column, value)| source.cell(row, column) != **value)
        {
            return Ok(());
        }
        let filled = |column: &Column, role: &str| match source.cell(row, column) {
            cell if cell.is_empty() => {
                Err(format!("`{}` is empty: each row must name its {role}", column.name))
            }
            cell => Ok(cell),
        };
        let (line, compares_values) = (source.line(row), join.compares_values());
        let parts: Vec<_> = layout.question.iter().map(|part| source.cell(row, part)).collect();
        if let Some(first) = layout.question.first() {
            filled(first, "question").inspect_err(|_| join.has_repeated_key = true)?;
        }
        let name = prefix.to_owned()
            + &if parts.is_empty() { (row + 1).to_string() } else { parts.join("/") };
        let text = |own: &Option<String>, column: Option<&Column>, join: &mut Join<'_>| {
            let text =
                own.clone().map_or_else(|| self.stated(row, column, compares_values), Cow::Owned);
            join.in_first_order(&name, &derived.choices, &text).map_or(text, Cow::Owned)
        };
        let truth = text(&derived.truth, layout.truth.as_ref(), join);
        let has_truth = !(self.has_missing_marks && is_missing(&truth));
        let question = join.question(line, &name, if has_truth { &truth } else { "" })?;
        let agent = layout.agent.as_ref().map(|column| filled(column, "agent")).transpose()?;
        let (agent, sample) =
            (agent.as_deref().unwrap_or(model), self.cell(row, layout.sample.as_ref()));
        for voice in &layout.voices {
            let answer = text(&derived.answer, Some(&voice.answer), join);
            let has_failed = is_error(&self.cell(row, voice.error.as_ref()));
            let call = Call {
                line,
                agent: voice.agent.as_deref().unwrap_or(agent),
                sample: voice.sample.as_deref().unwrap_or(&sample),
                answer: if has_failed { "" } else { &answer },
                is_correct: self.verdict(row, voice)?.filter(|_| !has_failed),
                amounts: self.amounts(row, voice, &mut join.currency)?,
            };
            join.call(question, &call)?;
        }
        Ok(())
    }
}
