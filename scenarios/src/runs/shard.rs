//! A shard: the share of a sweep's runs that one machine makes.
//!
//! Runs are dealt out in turn, so that slow points are spread over all shards, or named by their
//! numbers. Which runs a shard has follows from its numbers and nothing else.

use std::fmt;
use std::str::FromStr;

/// Shard `index` of `count`: every `count`th run from that one on, up to the `end` if there is one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Shard {
    index: u64,
    count: u64,
    end: Option<u64>,
}

/// The most shards of a sweep: more of them spend their time starting.
const MOST_SHARDS: u64 = 10_000;

impl Shard {
    /// All runs.
    pub(crate) const WHOLE: Self = Self { index: 0, count: 1, end: None };

    /// Whether its runs are named by their numbers.
    pub(crate) const fn is_range(self) -> bool {
        self.end.is_some()
    }

    /// How many of `total` runs are in it.
    pub(crate) fn runs(self, total: u64) -> u64 {
        let end = self.end.map_or(total, |end| end.min(total));
        end.saturating_sub(self.index).div_ceil(self.count)
    }

    /// Its run at `place`, counted from 0.
    pub(crate) const fn run(self, place: u64) -> u64 {
        place * self.count + self.index
    }

    /// Where a run is in it, if it is in it.
    pub(crate) fn place(self, run: u64) -> Option<u64> {
        let after = run.checked_sub(self.index).filter(|_| self.end.is_none_or(|end| run < end))?;
        after.is_multiple_of(self.count).then_some(after / self.count)
    }

    /// The runs with the numbers from `A` to before `B`, written `A..B`.
    ///
    /// # Errors
    /// What is wrong with the text.
    pub(crate) fn range(text: &str) -> Result<Self, String> {
        let ends = text.split_once("..").and_then(|(from, to)| {
            Some((from.trim().parse::<u64>().ok()?, to.trim().parse::<u64>().ok()?))
        });
        match ends {
            Some((index, end)) if index < end => Ok(Self { index, count: 1, end: Some(end) }),
            Some(_) => Err("the range has no runs".into()),
            None => Err("write 0..500 for the first 500 runs".into()),
        }
    }

    /// The option that chooses it.
    pub(crate) fn flag(self) -> String {
        format!("{} {self}", if self.end.is_some() { "--runs" } else { "--shard" })
    }

    /// The name that its files bear.
    pub(crate) fn stem(self) -> String {
        match self.end {
            Some(end) => format!("runs-{}-to-{end}", self.index),
            None => format!("shard-{}-of-{}", self.index, self.count),
        }
    }
}

impl FromStr for Shard {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let numbers = text.split_once('/').and_then(|(index, count)| {
            Some(Self { index: index.parse().ok()?, count: count.parse().ok()?, end: None })
        });
        match numbers {
            Some(Self { count, .. }) if count > MOST_SHARDS => {
                Err(format!("a sweep has at most {MOST_SHARDS} shards"))
            }
            Some(shard) if shard.index < shard.count => Ok(shard),
            Some(Self { count: 0, .. }) => Err("a sweep has at least 1 shard; write 0/1".into()),
            Some(Self { count, .. }) => {
                Err(format!("the shards of {count} are 0/{count} to {}/{count}", count - 1))
            }
            None => Err("write 0/4 for the first of four shards".into()),
        }
    }
}

impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.end {
            Some(end) => write!(f, "{}..{end}", self.index),
            None => write!(f, "{}/{}", self.index, self.count),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_run_is_in_one_shard() {
        for count in 1..9 {
            for total in [0, 1, 7, 8, 9, 100] {
                let mut runs: Vec<u64> = (0..count)
                    .map(|index| Shard { index, count, end: None })
                    .flat_map(|shard| (0..shard.runs(total)).map(move |place| shard.run(place)))
                    .collect();
                runs.sort_unstable();
                assert_eq!(runs, (0..total).collect::<Vec<_>>());
            }
        }
    }

    #[test]
    fn a_range_has_the_runs_between_its_ends_as_far_as_there_are_some() {
        let shard = Shard::range("3..8").expect("a range");
        let runs =
            |total: u64| (0..shard.runs(total)).map(|place| shard.run(place)).collect::<Vec<_>>();
        assert_eq!((runs(100), runs(5), runs(2)), (vec![3, 4, 5, 6, 7], vec![3, 4], vec![]));
        assert_eq!([2, 3, 7, 8].map(|run| shard.place(run)), [None, Some(0), Some(4), None]);
        assert_eq!((shard.to_string().as_str(), shard.stem().as_str()), ("3..8", "runs-3-to-8"));
        for text in ["3..3", "3", "a..b", "-1..4"] {
            assert!(Shard::range(text).is_err(), "{text}");
        }
    }

    #[test]
    fn what_is_no_shard_is_refused_with_what_would_be() {
        assert_eq!("3/4".parse(), Ok(Shard { index: 3, count: 4, end: None }));
        for (text, says) in [
            ("4/4", "0/4 to 3/4"),
            ("0/0", "0/1"),
            ("1", "0/4"),
            ("-1/4", "0/4"),
            ("0/10001", "at most"),
        ] {
            let error = text.parse::<Shard>().expect_err(text);
            assert!(error.contains(says), "{text}: {error}");
        }
    }
}
