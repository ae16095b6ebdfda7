//! The seeds of a sweep.
//!
//! Ranges are half-open, as in Rust, and are never written out: a sweep of a thousand million seeds
//! is planned in no memory.

use std::fmt;
use std::fs;
use std::io::Read as _;
use std::str::FromStr;

use sim_core::digest::Digest;

/// The seeds of a sweep, in order.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Seeds {
    /// From the first up to, not including, the second.
    Range(u64, u64),
    /// These, which are all different.
    List(Vec<u64>),
}

/// The most runs of a sweep.
pub(crate) const MOST_RUNS: u64 = 1_000_000_000;

/// The most seeds of a file, with those in its ranges.
const LONGEST_LIST: u64 = 10_000_000;

/// The largest file of seeds that is read, in bytes.
const LARGEST: u64 = 64 << 20;

impl Seeds {
    /// How many there are.
    pub const fn len(&self) -> u64 {
        match self {
            Self::Range(from, to) => to.saturating_sub(*from),
            Self::List(seeds) => seeds.len() as u64,
        }
    }

    /// Whether there are none.
    pub const fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The seed at `index`, which is below [`Seeds::len`].
    pub fn get(&self, index: u64) -> u64 {
        match self {
            Self::Range(from, _) => from + index,
            Self::List(seeds) => seeds[index as usize],
        }
    }

    /// The first of them, as many as `count`.
    pub fn first(&self, count: u64) -> Self {
        match self {
            Self::Range(from, to) => Self::Range(*from, (*to).min(from.saturating_add(count))),
            Self::List(seeds) => Self::List(seeds.iter().copied().take(count as usize).collect()),
        }
    }

    /// The first tenth of them, for a quick look; at least one.
    pub fn tenth(&self) -> Self {
        self.first(self.len().div_ceil(10).max(1))
    }

    /// The name of the row that these seeds begin, by which kept runs are found again: a longer
    /// range begins with the shorter one, a list stands for itself.
    pub fn series(&self) -> String {
        match self {
            Self::Range(from, _) => format!("seeds-{from}"),
            Self::List(seeds) => format!("list-{:016x}", Digest::of(seeds)),
        }
    }

    /// The seeds in a text: numbers and ranges, apart by commas, semicolons, blanks or lines. The first line may
    /// name their column, and a `#` begins a remark.
    fn of_file(path: &str, text: &str) -> Result<Self, String> {
        let mut seeds = Vec::new();
        for (at, line) in text.lines().enumerate() {
            let line = line.split('#').next().unwrap_or_default();
            let is_name = |part: &str| part.to_lowercase().starts_with("seed");
            let parts = line.split([',', ';', ' ', '\t']).filter(|part| !part.is_empty());
            for part in parts.map(|part| part.trim_matches('"')) {
                if seeds.is_empty() && is_name(part) {
                    continue;
                }
                let wrong = |error| format!("{path}:{}: {error}", at + 1);
                let own: Self = match part.starts_with('@') {
                    true => Err(format!("`{part}` is not a seed")),
                    false => part.parse(),
                }
                .map_err(wrong)?;
                if seeds.len() as u64 + own.len() > LONGEST_LIST {
                    return Err(wrong(format!("there are more than {LONGEST_LIST} seeds")));
                }
                seeds.extend((0..own.len()).map(|index| own.get(index)));
            }
        }
        match seeds.is_empty() {
            true => Err(format!("{path} has no seeds; write numbers, or ranges such as 0..1000")),
            false => Self::listed(seeds),
        }
    }

    fn listed(seeds: Vec<u64>) -> Result<Self, String> {
        let mut sorted = seeds.clone();
        sorted.sort_unstable();
        match sorted.windows(2).find(|pair| pair[0] == pair[1]) {
            Some(twice) => Err(format!("seed {} is listed twice", twice[0])),
            None => Ok(Self::List(seeds)),
        }
    }
}

impl FromStr for Seeds {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        let number = |part: &str| {
            let part = part.trim();
            let plain = !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
            let value = plain.then(|| part.parse::<u64>().ok()).flatten();
            value.ok_or_else(|| {
                let shown =
                    crate::base::diagnostic::clean(if part.is_empty() { text } else { part });
                format!("`{shown}` is not a seed; write 0..1000, 0..=999, 17,42 or @file")
            })
        };
        if let Some(path) = text.strip_prefix('@') {
            crate::base::overwrite::note_input(path.as_ref());
            let mut bytes = Vec::new();
            let read = fs::File::open(path)
                .and_then(|file| file.take(LARGEST + 1).read_to_end(&mut bytes));
            read.map_err(|error| format!("cannot read seeds from {path}: {error}"))?;
            if bytes.len() as u64 > LARGEST {
                return Err(format!("{path} is larger than 64 MiB; write a range such as 0..1000"));
            }
            let text = crate::base::text_file::text(&bytes, path).map_err(|it| it.reason())?;
            return Self::of_file(path, &text);
        }
        let Some((from, to)) = text.split_once("..") else {
            return Self::listed(text.split(',').map(number).collect::<Result<_, _>>()?);
        };
        let from = number(from)?;
        let to = match to.strip_prefix('=') {
            Some(last) => {
                number(last)?.checked_add(1).ok_or("the last seed must be at most 2^64 - 2")?
            }
            None => number(to)?,
        };
        match to.checked_sub(from) {
            None => Err(format!("`{text}` ends before it starts; did you mean {to}..{from}?")),
            Some(count) if count > MOST_RUNS => {
                Err(format!("`{text}` has {count} seeds; a sweep can have at most {MOST_RUNS}"))
            }
            Some(_) => Ok(Self::Range(from, to)),
        }
    }
}

impl fmt::Display for Seeds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Range(from, to) => write!(f, "{from}..{to}"),
            Self::List(seeds) => {
                let words: Vec<_> = seeds.iter().map(u64::to_string).collect();
                f.write_str(&words.join(","))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_are_half_open_unless_they_say_otherwise() {
        assert_eq!("0..1000".parse(), Ok(Seeds::Range(0, 1000)));
        assert_eq!("0..=999".parse(), Ok(Seeds::Range(0, 1000)));
        assert_eq!("17,42".parse(), Ok(Seeds::List(vec![17, 42])));
        assert_eq!("7".parse(), Ok(Seeds::List(vec![7])));
        assert!("5..5".parse::<Seeds>().unwrap().is_empty());
        assert_eq!(Seeds::Range(5, 9).get(3), 8);
        assert_eq!(Seeds::Range(5, 9).first(2), Seeds::Range(5, 7));
        assert_eq!(Seeds::List(vec![4, 2]).first(9), Seeds::List(vec![4, 2]));
    }

    #[test]
    fn a_file_of_seeds_is_read_as_people_save_it() {
        let expected = Ok(Seeds::List(vec![3, 4, 17]));
        for text in
            ["3,4,17", "seed\n3\n4\n17\n", "# failing\n3..5 17 # the last\n", "\"Seeds\";\n3;4;17"]
        {
            assert_eq!(Seeds::of_file("seeds.csv", text), expected, "{text}");
        }
        let error = Seeds::of_file("seeds.csv", "3\nx\n").expect_err("a word");
        assert!(error.starts_with("seeds.csv:2: `x` is not a seed"), "{error}");
        assert!(Seeds::of_file("seeds.csv", "\n").is_err());
    }

    #[test]
    fn what_is_no_set_of_seeds_is_refused() {
        for (text, says) in [
            ("10..5", "5..10"),
            ("0..18446744073709551615", "at most"),
            ("0..=18446744073709551615", "2^64"),
            ("0..99999999999999999999", "not a seed"),
            ("", "not a seed"),
            ("-1..5", "not a seed"),
            ("+1", "not a seed"),
            ("1..2..3", "not a seed"),
            ("3,3", "twice"),
            ("@/nonexistent/seeds", "cannot read"),
            #[cfg(unix)]
            ("@/dev/zero", "larger than 64 MiB"),
        ] {
            let error = text.parse::<Seeds>().expect_err(text);
            assert!(error.contains(says), "{text}: {error}");
        }
    }
}
