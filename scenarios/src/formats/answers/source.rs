//! One file of answers as rows with named columns, whether it is CSV, JSON or JSON Lines.

use std::borrow::Cow;
use std::collections::BTreeSet;

use csv::StringRecord;

use super::json::{self, Node};
use super::layout::{TRUTH, is_question};
use super::options::{Options, word};
use super::voices::{ANSWER, is_among};
use crate::formats::input::{Input, MOST_LINES};
use crate::formats::sheet::{Sheet, Wrong};

/// The most columns of a file of JSON.
const MOST_COLUMNS: usize = 1_024;

/// The rows whose nested fields are listed. Those of any row can be named.
const SAMPLE: usize = 20;

/// A column, or a field of JSON.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Column {
    pub(super) name: String,
    /// Its place in a sheet.
    place: usize,
    pub(super) shape: Shape,
}

impl Column {
    /// Whether a step of its path is the place in a list.
    pub(super) fn is_item(&self, step: &str) -> bool {
        self.shape == Shape::Inner && step.parse::<usize>().is_ok()
    }

    /// An item of the lists in this column.
    pub(super) fn item(&self, index: usize) -> Self {
        Self { name: format!("{}.{index}", self.name), place: 0, shape: Shape::Inner }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Shape {
    Plain,
    /// A list or an object.
    Nested,
    /// A plain value within one.
    Inner,
}

pub(super) enum Rows<'a> {
    /// With whether commas in numbers may be decimal, as they do not separate cells.
    Sheet(Sheet, bool),
    Json(Vec<(usize, Node<'a>)>),
}

pub(super) struct Source<'a> {
    pub(super) columns: Vec<Column>,
    pub(super) rows: Rows<'a>,
    /// What a single document of JSON has beside its list of rows.
    pub(super) header: Option<Node<'a>>,
}

impl<'a> Source<'a> {
    /// The head of a sheet is the row with a column that identifies a question.
    pub(super) fn read(input: &Input<'a>, options: &Options) -> Result<Self, Wrong> {
        let first = input.first();
        let is_list = first
            .strip_prefix('[')
            .is_some_and(|rest| rest.is_empty() || rest.trim_start().starts_with(['{', ']']));
        if first.starts_with('{') || is_list {
            return Self::of_json(input, options);
        }
        let is_head = |names: &StringRecord, _: Option<&StringRecord>| {
            names.len() > 1 && names.iter().any(|name| is_question(name, options))
        };
        // Without such a column, the error lists those of the first row.
        let sheet = match input.sheet(is_head)? {
            Some(sheet) => Some(sheet),
            None => input.sheet(|names, _| names.len() > 1)?,
        };
        let sheet = sheet.ok_or((1, "this is no table of CSV, JSON or JSON Lines".to_owned()))?;
        let mut columns = Vec::new();
        for (place, name) in sheet.names.iter().enumerate().filter(|(_, name)| !name.is_empty()) {
            columns.push(Column { name: name.to_owned(), place, shape: Shape::Plain });
        }
        let head = input.text.lines().nth(sheet.line() - 1).unwrap_or_default();
        let rows = Rows::Sheet(sheet, !head.contains(','));
        Ok(Self { columns, rows, header: None })
    }

    fn of_json(input: &Input<'a>, options: &Options) -> Result<Self, Wrong> {
        let line = input.line_finder();
        let mut values = json::values(input.text).map_err(|at| {
            let start = input.text.as_bytes()[..at].iter().rposition(|byte| *byte == b'\n');
            let column = at - start.map_or(0, |it| it + 1) + 1;
            (line(at), format!("the JSON is invalid at column {column}"))
        })?;
        let mut header = None;
        if let [document] = &mut values[..]
            && let Some(rows) = take_rows(document, options)?
        {
            header = std::mem::replace(&mut values, rows).pop();
        }
        if values.len() > MOST_LINES {
            return Err((0, format!("there are more than {MOST_LINES} rows; use a part of them")));
        }
        if let Some(stray) = values.iter().find(|value| !value.is_object()) {
            return Err((line(stray.start), "each row must be a JSON object".to_owned()));
        }
        let (mut columns, mut seen) = (Vec::new(), BTreeSet::new());
        for (key, value) in values.iter().flat_map(|row| &row.children) {
            if seen.insert(&**key) && !key.is_empty() {
                let shape = if value.is_nested() { Shape::Nested } else { Shape::Plain };
                columns.push(Column { name: key.to_string(), place: 0, shape });
            }
        }
        if columns.len() > MOST_COLUMNS {
            return Err((0, format!("there are more than {MOST_COLUMNS} different keys")));
        }
        let mut seen = BTreeSet::new();
        for (key, value) in values.iter().take(SAMPLE).flat_map(|row| &row.children) {
            add_inner(key, value, &mut seen, &mut columns);
        }
        let rows = Rows::Json(values.into_iter().map(|row| (line(row.start), row)).collect());
        Ok(Self { columns, rows, header })
    }

    pub(super) fn len(&self) -> usize {
        match &self.rows {
            Rows::Sheet(sheet, _) => sheet.rows.len(),
            Rows::Json(rows) => rows.len(),
        }
    }

    pub(super) fn line(&self, row: usize) -> usize {
        match &self.rows {
            Rows::Sheet(sheet, _) => sheet.rows[row].0,
            Rows::Json(rows) => rows[row].0,
        }
    }

    /// The line of the names of the columns.
    pub(super) fn head(&self) -> usize {
        if let Rows::Sheet(sheet, _) = &self.rows { sheet.line() } else { 1 }
    }

    /// The rows of JSON; none of a sheet.
    pub(super) fn objects(&self) -> &[(usize, Node<'a>)] {
        if let Rows::Json(rows) = &self.rows { rows } else { &[] }
    }

    /// Whether the questions are the keys of an object. Only a field that was made of a key starts where its row does.
    pub(super) fn is_keyed(&self) -> bool {
        let Some((_, row)) = self.objects().first() else { return false };
        row.children.first().is_some_and(|(_, field)| field.start == row.start)
    }

    /// The values of JSON at a path, with their lines.
    pub(super) fn values(&self, path: &str) -> impl Iterator<Item = (usize, &Node<'a>)> {
        self.objects().iter().filter_map(move |(line, row)| Some((*line, row.at(path)?)))
    }

    pub(super) fn column(&self, name: &str) -> Option<Column> {
        let exact = self.columns.iter().find(|it| it.name == name);
        let listed =
            exact.or_else(|| self.columns.iter().find(|it| it.name.eq_ignore_ascii_case(name)));
        listed.cloned().or_else(|| {
            let is_there = self.objects().iter().any(|(_, row)| row.at(name).is_some());
            is_there.then(|| Column { name: name.to_owned(), place: 0, shape: Shape::Inner })
        })
    }

    pub(super) fn cell(&self, row: usize, column: &Column) -> Cow<'_, str> {
        match &self.rows {
            Rows::Sheet(sheet, _) => sheet.rows[row].1.get(column.place).unwrap_or_default().into(),
            Rows::Json(rows) => rows[row].1.text_at(&column.name),
        }
    }

    pub(super) fn number(&self, cell: &str) -> Option<f64> {
        match &self.rows {
            Rows::Sheet(sheet, _) => sheet.number(cell),
            Rows::Json(_) => cell.parse().ok(),
        }
    }

    /// A number with a decimal comma, as programs write it.
    pub(super) fn with_decimal_point(&self, cell: &str) -> Option<String> {
        match &self.rows {
            Rows::Sheet(sheet, true) if cell.contains(',') => sheet.plain(cell),
            _ => None,
        }
    }
}

/// Takes the rows out of a document: its items, the list that the options name, its `samples`, or its only list of
/// objects.
fn take_rows<'a>(
    document: &mut Node<'a>,
    options: &Options,
) -> Result<Option<Vec<Node<'a>>>, Wrong> {
    let is_row =
        document.children.iter().any(|(key, it)| is_question(key, options) && !it.is_nested());
    let list = if document.is_list() {
        document
    } else if is_row && options.rows.is_none() {
        return Ok(None);
    } else {
        let mut lists: Vec<_> = document.children.iter_mut().collect();
        lists.retain(|(_, it)| it.is_list() && it.at("0").is_some_and(Node::is_object));
        lists.sort_by_key(|(_, list)| std::cmp::Reverse(list.children.len()));
        let mut choices = Vec::new();
        for (key, list) in &lists {
            choices.push(format!("{} ({} rows)", word("rows", key), list.children.len()));
        }
        if lists.len() > 1 || options.rows.is_some() {
            lists.retain(|(key, _)| key == options.rows.as_deref().unwrap_or("samples"));
        }
        match lists.pop() {
            Some((_, list)) => list,
            None if choices.is_empty() => return take_rows_of_object(document, options),
            None => {
                return Err((0, format!("name the list of rows: add {}", choices.join(" or "))));
            }
        }
    };
    Ok(Some(std::mem::take(&mut list.children).into_iter().map(|(_, row)| row).collect()))
}

/// Takes the rows out of a document without a list: it has the questions as its keys, or one of its values has.
fn take_rows_of_object<'a>(
    document: &mut Node<'a>,
    options: &Options,
) -> Result<Option<Vec<Node<'a>>>, Wrong> {
    if options.rows.is_none() && has_keyed_rows(document) {
        return Ok(Some(take_keyed_rows(document)));
    }

    let mut keyed: Vec<_> =
        document.children.iter_mut().filter(|(_, value)| has_keyed_rows(value)).collect();
    let choices: Vec<String> = keyed.iter().map(|(key, _)| word("rows", key)).collect();
    keyed.retain(|(key, _)| options.rows.as_deref().is_none_or(|name| key == name));
    match (&mut keyed[..], &options.rows) {
        ([(_, rows)], _) => Ok(Some(take_keyed_rows(rows))),
        ([], None) => Ok(None),
        ([], Some(_)) if choices.is_empty() => {
            Err((0, "this document has no list of rows: remove answers.rows".to_owned()))
        }
        _ => Err((0, format!("name the rows: add {}", choices.join(" or ")))),
    }
}

/// The keys might also be agents or columns, so each value must have a field that is called like an answer or a truth.
fn has_keyed_rows(object: &Node<'_>) -> bool {
    let is_known = |name: &str| is_among(name, ANSWER) || is_among(name, TRUTH);
    let is_row = |(key, value): &(Cow<'_, str>, Node<'_>)| {
        let is_plain = matches!(key, Cow::Borrowed(key) if !key.starts_with(['{', '[']));
        is_plain && value.is_object() && value.children.iter().any(|(name, _)| is_known(name))
    };
    object.children.len() >= 2 && object.children.iter().all(is_row)
}

/// Takes the rows out of an object whose keys are the questions. Each gets its key as the field `question`.
fn take_keyed_rows<'a>(document: &mut Node<'a>) -> Vec<Node<'a>> {
    let mut rows = Vec::new();
    for (key, mut row) in std::mem::take(&mut document.children) {
        if let Cow::Borrowed(raw) = key {
            row.children.insert(
                0,
                ("question".into(), Node { start: row.start, raw, children: Vec::new() }),
            );
        }
        rows.push(row);
    }
    rows
}

/// Adds a column for each plain value within the value at `path`.
fn add_inner(path: &str, value: &Node<'_>, seen: &mut BTreeSet<String>, columns: &mut Vec<Column>) {
    for (index, (key, child)) in value.children.iter().enumerate() {
        if columns.len() >= MOST_COLUMNS {
            return;
        }
        let name =
            if value.is_list() { format!("{path}.{index}") } else { format!("{path}.{key}") };
        if child.is_nested() {
            add_inner(&name, child, seen, columns);
        } else if seen.insert(name.clone()) {
            columns.push(Column { name, place: 0, shape: Shape::Inner });
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn each_key_becomes_the_question_of_its_row(answers in prop::collection::btree_map("[a-c0-9é][a-c .é]{0,3}[a-c]", 0..9_u8, 2..6)) {
            let rows = answers.iter().map(|(key, answer)| (key.clone(), json!({ "answer": answer })));
            let text = serde_json::Value::Object(rows.collect()).to_string();
            let mut document = super::super::json::values(&text).expect("JSON").remove(0);

            prop_assert!(has_keyed_rows(&document));
            let rows = take_keyed_rows(&mut document);
            let read: Vec<_> = rows.iter().map(|row| (row.text_at("question").to_string(), row.text_at("answer").to_string())).collect();
            let written: Vec<_> = answers.iter().map(|(key, answer)| (key.clone(), answer.to_string())).collect();
            prop_assert_eq!(read, written);
        }
    }
}
