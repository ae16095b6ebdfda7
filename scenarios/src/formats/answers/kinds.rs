//! Which columns hold answers, by their values. The type of the values can rule a column out, but only agreement
//! with the truth, or with another column if there is no truth, confirms it.

use std::collections::{BTreeMap, BTreeSet};

use super::equality::{after, loose_key_and_spelling};
use super::join::is_failure;
use super::options::{Options, word};
use super::source::{Column, Shape, Source};

/// The rows that are looked at, spread over the file.
const ROWS: usize = 200;
/// In fewer rows, an agent may well count, or never give another's answer.
const FEWEST: usize = 5;
/// Agents agree at least once in so many rows. In fewer, any common value relates two columns.
const MANY: usize = 50;
/// Cells that are longer on average are prose.
const PROSE: usize = 60;

/// A sample of the cells of a column.
struct Values {
    /// The key of each cell; `None` for an empty one or a failed call.
    keys: Vec<Option<String>>,
    distinct: BTreeSet<String>,
    /// The same of its last word, where a longer answer states its result.
    endings: Vec<Option<String>>,
    /// The cells that are numbers.
    numbers: Vec<f64>,
    /// The mean number of characters.
    length: usize,
    /// Whether it numbers the rows.
    is_index: bool,
}

impl Values {
    fn of(source: &Source<'_>, column: &Column, options: &Options) -> Self {
        let count = source.len().min(ROWS);
        let rows = (0..count).map(|at| at * source.len() / count);
        let cell = |row| after(&source.cell(row, column), options.after.as_deref()).to_owned();
        let cells: Vec<String> = rows.clone().map(cell).collect();
        let key = |cell: &str| {
            let number = source.with_decimal_point(cell);
            let cell = number.as_deref().unwrap_or(cell);
            (!cell.is_empty() && !is_failure(cell)).then(|| loose_key_and_spelling(cell).0)
        };
        let keys: Vec<Option<String>> = cells.iter().map(|cell| key(cell)).collect();
        let counts_from = |first: usize| {
            rows.clone().zip(&cells).all(|(row, it)| *it == (first + row).to_string())
        };
        let answers = cells.iter().filter(|cell| !is_failure(cell));
        let characters: usize = answers.map(|cell| cell.chars().count()).sum();
        Self {
            distinct: keys.iter().flatten().cloned().collect(),
            endings: cells.iter().map(|cell| key(cell.split_whitespace().last()?)).collect(),
            numbers: cells.iter().filter_map(|cell| source.number(cell)).collect(),
            length: characters / keys.iter().flatten().count().max(1),
            is_index: counts_from(0) || counts_from(1),
            keys,
        }
    }

    fn filled(&self) -> usize {
        self.keys.iter().flatten().count()
    }

    /// Whether its values are a few labels that repeat.
    fn has_labels(&self) -> bool {
        2 * self.distinct.len() <= self.filled()
    }

    fn is_numeric(&self) -> bool {
        2 * self.numbers.len() > self.filled()
    }

    /// In how many rows its value is one of these.
    fn matches(&self, keys: &[Option<String>]) -> usize {
        self.keys.iter().zip(keys).filter(|(own, other)| own.is_some() && own == other).count()
    }

    fn agrees_with(&self, other: &Self) -> bool {
        if self.is_index != other.is_index && 2 * self.matches(&other.keys) < self.keys.len() {
            return false;
        }
        if self.keys.len() < MANY {
            return !self.distinct.is_disjoint(&other.distinct);
        }
        self.matches(&other.keys) * MANY >= self.filled().min(other.filled()).max(MANY)
    }

    /// Whether it equals `other` clearly more often than it would with its rows shuffled.
    fn beats_chance(&self, other: &Self) -> bool {
        let mut compared = Vec::new();
        let mut counts: BTreeMap<&String, usize> = BTreeMap::new();
        for pair in self.keys.iter().zip(&other.keys) {
            if let (Some(own), Some(theirs)) = pair {
                compared.push(own);
                *counts.entry(theirs).or_default() += 1;
            }
        }
        let matches = self.matches(&other.keys);
        if matches == compared.len() {
            return matches > 0;
        }

        let rows = compared.len() as f64;
        let equal_pairs: usize = compared.iter().filter_map(|own| counts.get(own)).sum();
        let expected = equal_pairs as f64 / rows;
        let deviation = (expected * (1.0 - expected / rows)).sqrt();
        // In a short file, even a good agent cannot lead by three standard deviations.
        let margin = if compared.len() < MANY { 2.0 } else { 3.0 };
        matches > 1 && matches as f64 > expected + margin * deviation
    }

    /// Whether its values are of the kind of these answers, even if they are all wrong.
    fn is_like(&self, answers: &Self) -> bool {
        let is_known = |key: &&String| answers.distinct.contains(*key);
        let known = self.keys.iter().flatten().filter(is_known).count();
        if self.filled() == 0 || answers.has_labels() && 2 * known >= self.filled() {
            return true;
        }
        if self.length > PROSE.max(3 * answers.length) {
            return false;
        }
        if self.agrees_with(answers) {
            return true;
        }
        if answers.has_labels() || self.has_labels() || self.is_index {
            return false;
        }
        let is_whole = |values: &Self| values.numbers.iter().all(|it| it.fract() == 0.0);
        match (self.is_numeric(), answers.is_numeric()) {
            (true, true) => {
                is_whole(self) == is_whole(answers) && self.length.abs_diff(answers.length) <= 1
            }
            (false, false) => self.length <= 2 * answers.length,
            _ => 2 * answers.matches(&self.endings) > self.filled(),
        }
    }
}

/// What the values say of the columns that may vote.
#[derive(Default)]
pub(super) struct Voters {
    /// The columns whose values have the type of answers.
    pub(super) columns: Vec<Column>,
    /// The names of those among them that only this type speaks for.
    pub(super) unconfirmed: Vec<String>,
    /// The names of the other columns that could hold answers in another form.
    pub(super) rivals: Vec<String>,
}

/// Classifies the candidates by their values.
///
/// # Errors
/// The words that choose among several groups of columns, if the values do not.
pub(super) fn voters(
    source: &Source<'_>,
    options: &Options,
    candidates: Vec<Column>,
    truth: Option<&Column>,
) -> Result<Voters, String> {
    let values = |column: &Column| Values::of(source, column, options);
    let all: Vec<Values> = candidates.iter().map(values).collect();
    let truth = truth.map(values).filter(|truth| truth.filled() > 0);
    let is_short = source.len() < FEWEST;
    let longest = PROSE.max(3 * truth.as_ref().map_or(0, |truth| truth.length));

    let mut alike: Vec<usize> = (0..all.len()).collect();
    match &truth {
        Some(truth) if source.len() > 1 => alike.retain(|at| all[*at].is_like(truth)),
        _ => alike.retain(|at| all[*at].length <= longest),
    }
    if truth.is_none() && !is_short && alike.len() > 1 {
        let named = |group: &Vec<usize>| {
            let names: Vec<&str> = group.iter().map(|at| candidates[*at].name.as_str()).collect();
            word("agents", &names.join(","))
        };
        match &groups(&all, &alike)[..] {
            [] => alike.clear(),
            [group] => {
                let answers = &all[group[0]];
                alike.retain(|at| {
                    group.contains(at) || answers.has_labels() && all[*at].is_like(answers)
                });
            }
            several => return Err(Vec::from_iter(several.iter().map(named)).join(" or ")),
        }
    }

    let mut voters = Voters::default();
    for (at, (own, column)) in all.iter().zip(candidates).enumerate() {
        if !alike.contains(&at) {
            // Neither a row number nor a constant depends on the question.
            if is_short || !own.is_index && own.distinct.len() > 1 {
                voters.rivals.push(column.name);
            }
            continue;
        }
        let is_confirmed = match &truth {
            Some(_) if source.len() == 1 => true,
            Some(truth) if is_short => !own.distinct.is_disjoint(&truth.distinct),
            Some(truth) => own.beats_chance(truth),
            None if is_short || alike.len() == 1 => true,
            None => alike.iter().any(|other| *other != at && own.beats_chance(&all[*other])),
        };
        if !is_confirmed {
            voters.unconfirmed.push(column.name.clone());
        }
        voters.columns.push(column);
    }
    Ok(voters)
}

/// The sets of two or more columns that agree with each other, those with the shortest values first.
fn groups(all: &[Values], among: &[usize]) -> Vec<Vec<usize>> {
    let mut groups: Vec<Vec<usize>> = Vec::new();
    for &at in among {
        let is_related =
            |group: &mut Vec<usize>| group.iter().any(|it| all[at].agrees_with(&all[*it]));
        let joined = groups.extract_if(.., is_related).flatten().chain([at]).collect();
        groups.push(joined);
    }
    groups.retain(|group| group.len() > 1);
    groups.sort_by_key(|group| all[group[0]].length);
    groups
}

/// The columns and nested fields that often equal the truth, whatever they are called.
pub(super) fn like_truth<'a>(
    source: &'a Source<'_>,
    options: &Options,
    truth: &Column,
) -> Vec<&'a Column> {
    let answers = Values::of(source, truth, options);
    let is_like = |column: &&Column| {
        let own = Values::of(source, column, options);
        10 * own.matches(&answers.keys) > answers.filled() && own.is_like(&answers)
    };
    source
        .columns
        .iter()
        .filter(|it| *it != truth && it.shape != Shape::Nested)
        .filter(is_like)
        .collect()
}
