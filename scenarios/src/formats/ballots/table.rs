//! Tables of ballots.

use csv::StringRecord;

use crate::base::diagnostic::clean;
use crate::formats::input::{Format, Input, words};
use crate::formats::sheet::{Sheet, Wrong, is_total};

use super::heading::Heading;
use super::marks::{self, Marked};
use super::{Cells, Election, MOST_LINES, Options};

pub(super) const FORMAT: Format<Election, Options> = Format {
    name: "CSV",
    recognises: |it| {
        !it.first().starts_with(['{', '<'])
            && it.opening().any(|line| line.contains([',', ';', '\t', '|']))
    },
    read,
};

/// Words that name the column that tells how many voters have cast a ballot.
const COUNTS: [&str; 12] = [
    "anzahl",
    "ballots",
    "count",
    "frequency",
    "n",
    "number",
    "stimmen",
    "vote",
    "voters",
    "votes",
    "voix",
    "weight",
];

/// Other words in the name of such a column.
const BESIDE_COUNTS: [&str; 4] = ["cast", "der", "of", "total"];

/// Words that name columns about the ballot, and not about options.
const ABOUT: [&str; 12] = [
    "ballotid",
    "date",
    "district",
    "email",
    "id",
    "precinct",
    "respondent",
    "time",
    "timestamp",
    "voter",
    "voterid",
    "ward",
];

/// Words that name such columns in cast-vote records.
const RECORDED: [&str; 7] = ["ballot", "batch", "cvr", "index", "record", "style", "tabulator"];

fn is_count(name: &str) -> bool {
    let words = words(name);
    let is = |known: &[&str], word: &String| known.contains(&word.as_str());
    words.iter().any(|word| is(&COUNTS, word))
        && words.iter().all(|word| is(&COUNTS, word) || is(&BESIDE_COUNTS, word))
}

fn has(name: &str, known: &[&str]) -> bool {
    words(name).iter().any(|word| known.contains(&word.as_str()))
}

/// A table with a row for each ballot: with a column for each rank and the names of options in it, or with
/// a column for each option and a number in it.
fn read(input: &Input<'_>, options: &Options) -> Result<Election, Wrong> {
    input.at_most(MOST_LINES)?;
    let filled = |row: &StringRecord| row.iter().filter(|cell| !cell.is_empty()).count();
    let is_rank = |name: &str| name.contains(char::is_alphabetic) && Heading::of(name).is_some();
    let has_numbers =
        |row: &StringRecord| row.iter().any(|it| it.starts_with(|c: char| c.is_ascii_digit()));
    let sure = input.sheet(|names, next| {
        filled(names) > 1
            && if options.cells.is_some() {
                next.is_some_and(has_numbers)
            } else {
                names.iter().any(is_rank)
            }
    })?;
    let sheet = if sure.is_some() { sure } else { input.sheet(|names, _| filled(names) > 1)? };
    let sheet = sheet.ok_or((1, "there is no table of ballots".to_owned()))?;
    let count_at = sheet.names.iter().position(is_count);
    let counts = |(line, row): &(usize, StringRecord)| {
        let cell = count_at.map_or("1", |at| row.get(at).unwrap_or_default());
        // Nobody writes whole ballots with three decimals, so these are thousands.
        let count = match cell.split_once(['.', ',']) {
            Some((thousands, rest)) if rest.len() == 3 && thousands != "0" => {
                format!("{thousands}{rest}").parse().ok()
            }
            _ => sheet
                .number(cell)
                .filter(|it| it.fract() == 0.0 && *it >= 0.0)
                .map(|it| it as usize),
        };
        count.ok_or_else(|| (*line, format!("`{}` is no number of ballots", clean(cell))))
    };
    let counts: Vec<usize> = sheet.rows.iter().map(counts).collect::<Result<_, _>>()?;
    let columns = sheet
        .names
        .iter()
        .enumerate()
        .filter(|(at, name)| Some(*at) != count_at && !name.is_empty());
    let Some(cells) = options.cells else {
        return by_rank(input, options, &sheet, &counts, columns.collect());
    };
    let is_sum = |name| is_total(name) && words(name).len() == 1;
    let (about, own): (Vec<_>, Vec<_>) =
        columns.partition(|(_, name)| has(name, &ABOUT) || is_sum(name));
    input.unused("columns", about.iter().map(|(_, name)| name));
    by_option(&sheet, &counts, &own, cells)
}

/// Ballots with a column for each rank, or for each option at each rank.
fn by_rank(
    input: &Input<'_>,
    options: &Options,
    sheet: &Sheet,
    counts: &[usize],
    mut columns: Vec<(usize, &str)>,
) -> Result<Election, Wrong> {
    let mut ranks: Vec<_> =
        columns.iter().filter_map(|(at, name)| Some((*at, Heading::of(name)?))).collect();
    columns.retain(|(_, name)| Heading::of(name).is_none());
    if ranks.is_empty() {
        let has_numbers = |(at, name): &&(usize, &str)| {
            !has(name, &ABOUT)
                && sheet
                    .rows
                    .iter()
                    .any(|(_, row)| row.get(*at).and_then(|it| sheet.number(it)).is_some())
        };
        let reason = match columns.iter().filter(has_numbers).count() {
            0 | 1 => "no column names a rank; call them `1st choice`, `2nd choice` and so on",
            _ => {
                "the columns are options, but 1 can be the best or the worst: write ballots = \
                  { file = \"…\", cells = \"ranks\" }, or \"scores\""
            }
        };
        return Err((sheet.line(), reason.into()));
    }
    let contests: std::collections::BTreeSet<&str> =
        ranks.iter().map(|(_, it)| it.contest.as_str()).collect();
    let contests = Vec::from_iter(contests);
    let contest = contests[marks::contest(&contests, input, options)?].to_owned();
    ranks.retain(|(_, it)| it.contest == contest);
    // A column of numbers that is passed over could have told how many voters cast each ballot.
    let may_count = |(at, name): &&(usize, &str)| {
        let is_number = |(_, row): &(usize, StringRecord)| {
            row.get(*at).is_some_and(|it| it.parse::<u32>().is_ok())
        };
        !has(name, &ABOUT) && !has(name, &RECORDED) && sheet.rows.iter().all(is_number)
    };
    let is_open = ranks[0].1.option.is_none() && !sheet.names.iter().any(is_count);
    if let Some((_, name)) = columns.iter().find(may_count).filter(|_| is_open) {
        let reason = format!(
            "what are the numbers in column `{name}`? Call it `votes` if so many cast each ballot, or remove it"
        );
        return Err((sheet.line(), reason));
    }
    input.unused("columns", columns.iter().map(|(_, name)| name));
    let mut ballots = Vec::new();
    for ((line, row), count) in sheet.rows.iter().zip(counts) {
        let marks = ranks.iter().map(|(at, heading)| {
            match (heading.option, row.get(*at).unwrap_or_default()) {
                (None, name) | (Some(name), "1") => Ok((heading.rank, name)),
                (_, "" | "0") => Ok((heading.rank, "")),
                (_, cell) => Err((*line, format!("`{cell}` is no mark; expected 0 or 1"))),
            }
        });
        ballots.push(Marked {
            line: *line,
            count: *count,
            marks: marks.collect::<Result<_, _>>()?,
        });
    }
    marks::election(ballots, input, options)
}

/// Ballots with a number for each option.
fn by_option(
    sheet: &Sheet,
    counts: &[usize],
    own: &[(usize, &str)],
    cells: Cells,
) -> Result<Election, Wrong> {
    let options = own.iter().map(|(_, name)| (*name).to_owned()).collect();
    let mut election = Election { options, worth: Vec::new() };
    let given = |(line, row): &(usize, StringRecord)| {
        let filled =
            own.iter().enumerate().filter_map(|(option, (at, _))| Some((option, row.get(*at)?)));
        let number = |(option, cell): (usize, &str)| {
            let number = sheet.number(cell).filter(|number| (0.0..1e9).contains(number));
            let wrong = || (*line, format!("`{}` is not a number from 0 on", clean(cell)));
            number.map(|number| (option, number)).ok_or_else(wrong)
        };
        filled.filter(|(_, cell)| !cell.is_empty()).map(number).collect::<Result<Vec<_>, _>>()
    };
    let given: Vec<Vec<(usize, f64)>> = sheet.rows.iter().map(given).collect::<Result<_, _>>()?;
    // Scores with decimals become percentages of the highest.
    let all = || given.iter().flatten().map(|(_, number)| *number);
    let highest = all().fold(1.0, f64::max);
    let is_small = highest <= 255.0 && all().all(|number| number.fract() == 0.0);
    let scale = if is_small { 1.0 } else { 100.0 / highest };
    for (((line, _), count), given) in sheet.rows.iter().zip(counts).zip(&given) {
        if cells == Cells::Scores {
            let mut worth = vec![0; election.options.len()];
            given.iter().for_each(|(option, score)| worth[*option] = (score * scale).round() as u8);
            election.add(*line, *count, worth)?;
            continue;
        }
        let mut ranks: Vec<f64> = given.iter().map(|(_, rank)| *rank).collect();
        ranks.sort_by(f64::total_cmp);
        ranks.dedup();
        if ranks.first() == Some(&0.0) {
            return Err((
                *line,
                "`0` is no rank: leave the cell of an unranked option empty".into(),
            ));
        }
        let group = |rank: &f64| given.iter().filter(|it| it.1 == *rank).map(|it| it.0).collect();
        election.rank(*line, *count, &ranks.iter().map(group).collect::<Vec<_>>())?;
    }
    Ok(election)
}
