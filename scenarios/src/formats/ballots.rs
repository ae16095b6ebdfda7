//! Elections as people store them: each format has a file, and a place in `FORMATS`.
//!
//! Sources: <https://preflib.github.io/PrefLib-Jekyll/format>, <https://electowiki.org/wiki/ABIF> and
//! <https://www.opavote.com/help/overview#blt-file-format>.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::base::diagnostic::clean;
use crate::formats::input::{Format, Input, listed};
use crate::formats::sheet::Wrong;

mod preflib;
mod blt;
mod abif;
mod condorcet;
mod marks;
mod cast_votes;
mod heading;
mod table;

/// The formats, with those first that are told most surely.
const FORMATS: [Format<Election, Options>; 7] = [
    preflib::FORMAT,
    blt::FORMAT,
    preflib::OLD_FORMAT,
    cast_votes::FORMAT,
    condorcet::FORMAT,
    abif::FORMAT,
    table::FORMAT,
];

/// The most ballots of an election.
const MOST_BALLOTS: usize = 100_000;

/// The most lines where a ballot has one, with room for an empty line after each.
const MOST_LINES: usize = 2 * MOST_BALLOTS + 1_000;

/// The options, and what each is worth to each voter; 0 for one that the ballot does not rank.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Election {
    /// The names of the options.
    pub options: Vec<String>,
    /// A row for each voter.
    pub worth: Vec<Vec<u8>>,
}

/// What the numbers of a table mean that has a column for each option.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Cells {
    /// 1 is the best; equal numbers are a tie, and an empty cell is not ranked.
    Ranks,
    /// The higher, the better.
    Scores,
}

/// Election in a file, instead of `options` and `worth`.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Options {
    /// What the numbers are, in a table with a column for each option.
    cells: Option<Cells>,
    /// Part of the name of the contest, in a file with several.
    contest: Option<String>,
    /// Whether a ballot ends at a rank with two marks; otherwise that rank is passed over.
    overvote_exhausts: bool,
    /// Options that are left out.
    without: Vec<String>,
}

/// Reads an election. The format follows from the text; only the `cells` of a table may need a word.
///
/// # Errors
/// The first line that is none of the format.
#[cfg(test)]
pub(crate) fn parse(text: &str, cells: Option<Cells>) -> Result<Election, Wrong> {
    read(&Input::new(text), &Options { cells, ..Options::default() })
}

pub(crate) fn read(input: &Input<'_>, options: &Options) -> Result<Election, Wrong> {
    let mut election = input.read("election", &FORMATS, options)?;
    for name in &options.without {
        let option =
            election.options.iter().position(|it| it.to_lowercase() == name.to_lowercase());
        let option = option.ok_or_else(|| {
            (0, format!("`{name}` is none of the options {}", listed(&election.options)))
        })?;
        election.withdraw(option);
    }
    let blank = election.worth.iter().filter(|row| row.iter().all(|worth| *worth == 0)).count();
    if blank > 0 {
        let count = election.worth.len();
        input.note(0, &format!("{blank} of {count} ballots are blank; without a `rule` their agents take the first option"));
    }
    election.scale();
    if election.worth.is_empty() { Err((1, "there is no ballot".into())) } else { Ok(election) }
}

/// The lines of a format that has a ballot on each.
fn lines<'a>(input: &Input<'a>) -> Result<Vec<(usize, &'a str)>, Wrong> {
    input.at_most(MOST_LINES)?;
    Ok(input.lines().collect())
}

impl Election {
    /// The place of an option, which is added if it is new.
    fn option(&mut self, at: usize, name: &str) -> Result<usize, Wrong> {
        let place = self.options.iter().position(|it| it == name).unwrap_or_else(|| {
            self.options.push(name.to_owned());
            self.options.len() - 1
        });
        self.has_room(at).map(|()| place)
    }

    fn has_room(&self, at: usize) -> Result<(), Wrong> {
        u8::try_from(self.options.len())
            .map(drop)
            .map_err(|_| (at, "there are more than 255 options".to_owned()))
    }

    fn withdraw(&mut self, option: usize) {
        self.options.remove(option);
        self.worth.iter_mut().for_each(|row| _ = row.remove(option));
    }

    /// Makes 100 of the highest worth in the file, as agents count it.
    fn scale(&mut self) {
        let highest = self.worth.iter().flatten().copied().max().unwrap_or_default().max(1);
        for worth in self.worth.iter_mut().flatten() {
            *worth = (u32::from(*worth) * 100).div_ceil(u32::from(highest)) as u8;
        }
    }

    /// Adds ballots that rank groups of options, the best first.
    fn rank(&mut self, at: usize, count: usize, groups: &[Vec<usize>]) -> Result<(), Wrong> {
        let mut row = vec![0; self.options.len()];
        for (place, group) in groups.iter().enumerate() {
            for option in group {
                let worth = row.get_mut(*option).filter(|worth| **worth == 0);
                let worth = worth.ok_or_else(|| {
                    (at, format!("option {} is unknown or ranked twice", option + 1))
                })?;
                *worth = (self.options.len() - place.min(self.options.len() - 1)) as u8;
            }
        }
        self.add(at, count, row)
    }

    fn add(&mut self, at: usize, count: usize, row: Vec<u8>) -> Result<(), Wrong> {
        self.has_room(at)?;
        if self.worth.len().saturating_add(count) > MOST_BALLOTS {
            return Err((at, format!("there are more than {MOST_BALLOTS} ballots")));
        }
        self.worth.extend(std::iter::repeat_n(row, count));
        Ok(())
    }
}

/// The number before a colon, and what follows.
fn counted(at: usize, line: &str) -> Result<(usize, &str), Wrong> {
    let parts =
        line.split_once(':').and_then(|(count, rest)| Some((count.trim().parse().ok()?, rest)));
    parts.ok_or_else(|| (at, format!("`{}` is no ballot such as `12: …`", clean(line))))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn scores_ties_and_unranked_options_are_read() {
        let scored =
            parse("=A:[Ann O]\n=B:[Bo]\n2: A/5, B/0\n1: B/3, A/1\n", None).expect("scores");
        assert_eq!(scored.options, ["Ann O", "Bo"]);
        assert_eq!(scored.worth, [[100, 0], [100, 0], [20, 60]]);
        let ranked = parse("1: C>A=B\n1: B\n", None).expect("ranks");
        assert_eq!((ranked.options.len(), &ranked.worth[1]), (3, &vec![0, 0, 100]));
        let withdrawn = parse("3 1\n-2\n2 1 2 3 0\n0\n\"a\"\n\"b\"\n\"c\"\n\"Title\"\n", None);
        let withdrawn = withdrawn.expect("a withdrawn candidate");
        assert_eq!(
            (withdrawn.options, withdrawn.worth[0].clone()),
            (vec!["a".into(), "c".into()], vec![100, 34])
        );
        for (text, line) in
            [("", 1), ("# ALTERNATIVE NAME 1: a\n1: 2", 2), ("1: A/5, B", 1), ("1: A/x", 1)]
        {
            assert_eq!(parse(text, None).map_err(|error| error.0), Err(line), "{text}");
        }
    }

    #[test]
    fn a_table_has_a_column_for_each_place_or_for_each_option() {
        let places = "Precinct,1st choice,2nd choice,Rank 3\nx,Ann,Bo,\ny,Bo,skipped,Bo\n";
        let places = parse(places, None).expect("names in the cells");
        assert_eq!(places.options, ["Ann", "Bo"]);
        assert_eq!(places.worth, [[100, 50], [0, 100]]);
        let options = "count;Ann;Bo\n2;5;0\n1;;4\n";
        let scores = parse(options, Some(Cells::Scores)).expect("scores");
        assert_eq!(scores.worth, [[100, 0], [100, 0], [0, 80]]);
        let error = parse(options, None).expect_err("it could be either").1;
        assert!(error.contains("cells = \"ranks\""), "{error}");
        assert_eq!(parse("Ann,Bo\n1,x\n", Some(Cells::Ranks)).expect_err("no number").0, 2);
    }

    #[test]
    fn tables_of_ballots_have_titles_counts_and_columns_about_the_voters() {
        let expected = parse("4: Ann>Bo\n3: Bo>Ann\n", None).expect("ranks");
        for text in [
            "Vote of March\nNumber of votes,1st choice,2nd choice\n4,Ann,Bo\n3,bo,ANN\n",
            "Voter ID;First choice;Second choice;Stimmen\n1;Ann;Bo;4\n2;Bo;Ann;3\n",
            "2\n1,Ann\n2,Bo\n7,7,2\n4,1,2\n3,2,1\n",
            "# a remark\n2 1\n4 1 2 0 # four\n3 2 1 0\n0\n\"Ann\"\n\"Bo\"\n\"Title\"\n",
        ] {
            assert_eq!(parse(text, None).as_ref(), Ok(&expected), "{text}");
        }
        let ranks = parse("voter,Ann,Bo\n1,1,2\n", Some(Cells::Ranks)).expect("ranks");
        assert_eq!(ranks.options, ["Ann", "Bo"]);
        let scores = parse("Ann;Bo\n4,5;9\n", Some(Cells::Scores)).expect("scores");
        assert_eq!(scores.worth, [[50, 100]]);
        for (text, cells, error) in [
            ("Strength,1st choice\n4,Ann\n", None, "what are the numbers in column `Strength`"),
            ("Ann,Bo\n0,1\n", Some(Cells::Ranks), "`0` is no rank"),
        ] {
            let (_, found) = parse(text, cells).expect_err(text);
            assert!(found.contains(error), "{found}");
        }
    }

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn any_text_is_read_or_refused(text in "[-0-9A-C:>=,/{}# \"\n]{0,60}") {
            let _ = parse(&format!("#/Weight Allowed: true\n{}", text.replace(':', "*").replace('{', "^")), None);
            let _ = (parse(&text, None), parse(&text, Some(Cells::Scores)));
        }

        #[test]
        fn official_records_are_the_same_election(orders in prop::collection::vec(Just(vec!["A", "B", "C"]).prop_shuffle(), 1..6)) {
            use serde_json::json;
            let rows = |before: &str, between: &str| -> String {
                orders.iter().map(|it| format!("{before}{}\n", it.join(between))).collect()
            };
            let ovals = || (0..3).flat_map(|rank| ["A", "B", "C"].map(|name| (rank, name)));
            let head: String = ovals().map(|(rank, name)| format!(",Choice_1_1:Mayor:{}:Vote:{name}:", rank + 1)).collect();
            let marks = |order: &Vec<&str>| ovals().fold("\n7".to_owned(), |row, it| row + if order[it.0] == it.1 { ",1" } else { ",0" });
            let record = |order: &Vec<&str>| {
                let mark = |(rank, name)| json!({ "ContestSelectionId": name, "SelectionPosition": [{ "Rank": rank }] });
                let contest = json!({ "ContestId": "m", "CVRContestSelection": Vec::from_iter((1..).zip(order).map(mark)) });
                json!({ "CurrentSnapshotId": "s", "CVRSnapshot": [{ "@id": "old" }, { "@id": "s", "CVRContest": [contest] }] })
            };
            let contest = json!({ "@id": "m", "ContestSelection": [{ "@id": "A" }, { "@id": "B" }, { "@id": "C" }] });
            let records = Vec::from_iter(orders.iter().map(record));
            let expected = parse(&rows("1: ", ">"), None).expect("ranks");
            for text in [
                rows("a tag || ", " > "),
                format!("Cast Vote Record,Mayor Choice 1,Mayor Choice 2,Mayor Choice 3\n{}", rows("7,", ",")),
                format!("Status{head}{}", String::from_iter(orders.iter().map(marks))),
                json!({ "@type": "CVR.CastVoteRecordReport", "CVR": records, "Election": [{ "Contest": [contest] }] }).to_string(),
            ] {
                prop_assert_eq!(parse(&text, None), Ok(expected.clone()), "{}", text);
            }
        }

        #[test]
        fn an_election_is_the_same_in_every_format(
            orders in proptest::collection::vec((1_usize..4, Just(vec![0, 1, 2, 3]).prop_shuffle(), 1_usize..5, any::<bool>()), 1..8),
        ) {
            let table = "Title;;;;\nname 0;name 1;name 2;name 3;Votes\n".to_owned();
            let mut texts = [String::new(), "4 1\n".to_owned(), String::new(), table];
            for option in 0..4 {
                texts[0] += &format!("# ALTERNATIVE NAME {}: name {option}\n", option + 1);
                texts[2] += &format!("=o{option}:[name {option}]\n");
            }
            for (count, order, ranked, ties) in orders {
                let ranked: Vec<usize> = order.into_iter().take(ranked).collect();
                let (first, rest) = ranked.split_at(if ties { ranked.len().min(2) } else { 1 });
                let mut groups = vec![first.to_vec()];
                groups.extend(rest.iter().map(|it| vec![*it]));
                let shown = |each: &dyn Fn(usize) -> String, tie: &str, next: &str, braces: bool| {
                    let group = |group: &Vec<usize>| {
                        let all = group.iter().map(|it| each(*it)).collect::<Vec<_>>().join(tie);
                        if braces && group.len() > 1 { format!("{{{all}}}") } else { all }
                    };
                    groups.iter().map(group).collect::<Vec<_>>().join(next)
                };
                let number = |it: usize| (it + 1).to_string();
                let rank = |option: usize| {
                    let place = groups.iter().position(|group| group.contains(&option));
                    place.map_or_else(String::new, |place| (place + 1).to_string())
                };
                texts[3] += &format!("{};{count}\n", [0, 1, 2, 3].map(rank).join(";"));
                texts[0] += &format!("{count}: {}\n", shown(&number, ",", ",", true));
                texts[1] += &format!("{count} {} 0\n", shown(&number, "=", " ", false));
                texts[2] += &format!("{count}: {}\n", shown(&|it| format!("o{it}"), "=", ">", false));
            }
            texts[1] += "0\n\"name 0\"\n\"name 1\"\n\"name 2\"\n\"name 3\"\n\"Title\"\n";
            let [one, other, last, table] = &texts;
            let [one, other, last] = [one, other, last].map(|text| parse(text, None));
            prop_assert!(one.is_ok());
            prop_assert_eq!(&one, &other);
            prop_assert_eq!(&one, &last);
            prop_assert_eq!(one, parse(table, Some(Cells::Ranks)));
        }
    }
}
