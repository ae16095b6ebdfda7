//! Headings of columns that stand for a rank.

const RANK: [&str; 4] = ["rank", "choice", "preference", "place"];
const ENDINGS: [&str; 4] = ["st", "nd", "rd", "th"];
const NUMBERS: [&str; 10] =
    ["first", "second", "third", "fourth", "fifth", "sixth", "seventh", "eighth", "ninth", "tenth"];

#[derive(PartialEq, Eq, Debug)]
pub(super) struct Heading<'a> {
    pub(super) rank: usize,
    /// The office, if it is named.
    pub(super) contest: String,
    /// The option that a 1 in this column marks; otherwise the cells have names.
    pub(super) option: Option<&'a str>,
}

impl<'a> Heading<'a> {
    /// Reads `2`, `rank2`, `second choice`, `2ND CHOICE WARD 5`, `Mayor Choice 2 of 5 (024306)`, and Clear Ballot's
    /// `Choice_1_1:contest:rank:rule:name:party`.
    pub(super) fn of(heading: &'a str) -> Option<Self> {
        if let [id, contest, rank, _, name, _] = heading.split(':').collect::<Vec<_>>()[..]
            && id.starts_with("Choice_")
        {
            return Some(Self {
                rank: rank.parse().ok()?,
                contest: contest.to_owned(),
                option: Some(name),
            });
        }
        // A long number at the end is that of the column.
        let is_id = |end: &str| end.len() > 4 && end.trim_end_matches(')').parse::<u64>().is_ok();
        let heading = heading.rsplit_once('(').filter(|it| is_id(it.1)).map_or(heading, |it| it.0);
        let letters: Vec<char> = heading.to_lowercase().chars().collect();
        let words = letters.chunk_by(|a, b| {
            (a.is_alphabetic(), a.is_numeric()) == (b.is_alphabetic(), b.is_numeric())
        });
        let mut words: Vec<String> =
            words.filter(|it| it[0].is_alphanumeric()).map(String::from_iter).collect();
        let is = |at: usize, known: &[&str]| {
            words.get(at).is_some_and(|word| known.contains(&word.as_str()))
        };
        let number = |at: usize| {
            words[at]
                .parse()
                .ok()
                .or_else(|| Some(NUMBERS.iter().position(|it| *it == words[at])? + 1))
        };
        // Of several numbers, as in `Place 3 1st Choice`, the clearest counts.
        let clearness = |at: usize| {
            let end = at + 1 + usize::from(is(at + 1, &ENDINGS));
            let is_ordinal = end > at + 1 || is(at, &NUMBERS);
            let signs = [
                is_ordinal && is(end, &RANK),
                is(at.wrapping_sub(1), &RANK[..3]),
                is(end, &RANK) || is(at.wrapping_sub(1), &RANK),
                end - at == words.len(),
            ];
            Some((signs.iter().position(|it| *it)?, at, end, number(at)?))
        };
        let (_, at, end, rank) = (0..words.len()).filter_map(clearness).min()?;
        let is_of_some = is(end, &["of"]) && end + 1 < words.len() && number(end + 1).is_some();
        words.drain(at..end + 2 * usize::from(is_of_some));
        words.retain(|word| !RANK.contains(&word.as_str()));
        Some(Self { rank, contest: words.join(" "), option: None })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_heading_tells_the_rank_and_the_office() {
        for (heading, contest) in [
            ("2", ""),
            ("rank2", ""),
            ("Second choice", ""),
            ("Choice 2 of 3", ""),
            ("2ND CHOICE COUNCIL WARD 5", "council ward 5"),
            ("Ward 5 Choice 2", "ward 5"),
            ("5th District 2nd Choice", "5 th district"),
            ("DEM Mayor Choice 2 of 5 Citywide (224306)", "dem mayor citywide"),
        ] {
            assert_eq!(
                Heading::of(heading),
                Some(Heading { rank: 2, contest: contest.into(), option: None })
            );
        }
        assert_eq!(["Ward 5", "Choice", ""].map(Heading::of), [None, None, None]);
    }
}
