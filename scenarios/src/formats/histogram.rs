//! Histograms in the text format of Prometheus: a page of `/metrics`, or the result of a query over buckets.

use std::collections::{BTreeMap, BTreeSet};

use crate::base::diagnostic::{clean, clipped};
use crate::formats::input::{Input, MOST_LINES, listed};
use crate::formats::sheet::Wrong;

/// One histogram, summed over all its series.
#[derive(Debug, PartialEq)]
pub(crate) struct Histogram {
    /// Its name without `_bucket`; empty for the result of a query.
    pub(crate) name: String,
    /// The buckets with observations, by their upper bounds. Those of series with different bounds overlap.
    pub(crate) buckets: Vec<Range>,
}

/// Observations that are taken as uniform between two bounds, as `histogram_quantile` takes them.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Range {
    pub(crate) lower: f64,
    pub(crate) upper: f64,
    pub(crate) count: f64,
}

impl Histogram {
    /// How a well-known metric misrepresents what it measures.
    pub(crate) fn flaw(&self) -> Option<&'static str> {
        (self.name == "etcd_network_peer_round_trip_time_seconds").then_some(
            "etcd smooths these round trips, so their tail is too short; ping measures each",
        )
    }

    pub(crate) fn total(&self) -> f64 {
        self.buckets.iter().map(|bucket| bucket.count).sum()
    }

    /// The median, by bisection, since buckets may overlap.
    pub(crate) fn median(&self) -> f64 {
        let (mut low, mut high) = (0.0, self.buckets.last().map_or(0.0, |bucket| bucket.upper));
        let half = self.total() / 2.0;
        for _ in 0..64 {
            let middle = f64::midpoint(low, high);
            let mut below = 0.0;
            for &Range { lower, upper, count } in &self.buckets {
                if upper <= middle {
                    below += count;
                } else if lower < middle {
                    below += count * (middle - lower) / (upper - lower);
                }
            }
            if below < half {
                low = middle;
            } else {
                high = middle;
            }
        }
        high
    }
}

/// The upper bound of a bucket, the count up to it, and its line.
type Bucket = (f64, f64, usize);

/// A line with the label `le`.
struct Sample<'a> {
    line: usize,
    name: &'a str,
    /// What stands before and after that label.
    series: (&'a str, &'a str),
    bound: &'a str,
    count: &'a str,
}

fn sample((line, text): (usize, &str)) -> Option<Sample<'_>> {
    let (name, rest) = text.split_once('{').filter(|_| !text.starts_with('#'))?;
    let (labels, value) = rest.rsplit_once('}')?;
    let is_label = |at: &usize| *at == 0 || labels[..*at].ends_with([',', ' ']);
    let at = labels.match_indices("le=\"").map(|(at, _)| at).find(is_label)?;
    let (bound, after) = labels[at + 4..].split_once('"')?;
    // `promtool` writes `=>` before the value, and a timestamp may follow it.
    let count = value.split_whitespace().find(|word| *word != "=>").unwrap_or_default();
    let name = name.trim();
    Some(Sample {
        line,
        name: name.strip_suffix("_bucket").unwrap_or(name),
        series: (&labels[..at], after),
        bound,
        count,
    })
}

/// The samples of a text. An exemplar of OpenMetrics follows its sample after ` # `.
fn samples<'a>(input: &Input<'a>) -> impl Iterator<Item = Sample<'a>> + use<'a> {
    input
        .lines()
        .map(|(line, text)| (line, text.split(" # ").next().unwrap_or(text)))
        .filter_map(sample)
}

pub(crate) fn recognises(input: &Input<'_>) -> bool {
    input.opening().any(|line| line.starts_with("# TYPE ")) || samples(input).next().is_some()
}

/// The name of the histogram to read: the one `wanted`, the only one, or the only one with `usual` in its name.
fn choose<'a>(
    names: &BTreeSet<&'a str>,
    wanted: Option<&str>,
    usual: &str,
) -> Result<&'a str, Wrong> {
    let wanted = wanted.map(|name| name.strip_suffix("_bucket").unwrap_or(name));
    let fits = |name: &&str| {
        wanted.map_or(names.len() == 1 || name.contains(usual), |wanted| wanted == *name)
    };
    match names.iter().copied().filter(fits).collect::<Vec<_>>()[..] {
        [name] => Ok(name),
        _ if names.is_empty() => {
            Err((1, "there is no histogram: no line has a label `le`".to_owned()))
        }
        _ => Err((0, format!("name the histogram with metric = \"…\": one of {}", listed(names)))),
    }
}

/// Reads one histogram.
pub(crate) fn read(
    input: &Input<'_>,
    wanted: Option<&str>,
    usual: &str,
) -> Result<Histogram, Wrong> {
    input.at_most(MOST_LINES)?;
    let names: BTreeSet<&str> = samples(input).map(|sample| sample.name).collect();
    let name = choose(&names, wanted, usual)?;
    let mut all: BTreeMap<(&str, &str), Vec<Bucket>> = BTreeMap::new();
    for sample in samples(input).filter(|sample| sample.name == name) {
        let wrong = |text: &str, what: &str| {
            (sample.line, format!("`{}` is no {what}", clean(&clipped(text, 40))))
        };
        let bound = sample.bound.parse().ok().filter(|it: &f64| *it >= 0.0);
        let count = sample.count.parse().ok().filter(|it: &f64| it.is_finite() && *it >= 0.0);
        let bound = bound.ok_or_else(|| wrong(sample.bound, "upper bound of a bucket"))?;
        let count = count.ok_or_else(|| wrong(sample.count, "count"))?;
        all.entry(sample.series).or_default().push((bound, count, sample.line));
    }
    // Numbers from zero up are ordered like their bits.
    let mut sums: BTreeMap<[u64; 2], f64> = BTreeMap::new();
    for series in all.values_mut() {
        series.sort_by(|one, other| one.0.total_cmp(&other.0));
        let mut below = (-1.0, 0.0);
        for &(bound, count, line) in series.iter() {
            if bound == below.0 {
                return Err((
                    line,
                    format!("the bucket up to {bound} is there twice; use one scrape"),
                ));
            }
            // The results of `rate` differ by rounding.
            if count < below.1 * (1.0 - 1e-9) {
                return Err((
                    line,
                    format!("the count {count} is below that of the bucket before, {}", below.1),
                ));
            }
            if count > below.1 {
                let ends = [bound.abs(), below.0.max(0.0).abs()];
                *sums.entry(ends.map(f64::to_bits)).or_default() += count - below.1;
            }
            below = (bound, count);
        }
    }
    if sums.is_empty() {
        return Err((0, format!("the histogram `{}` has no observations", clean(name))));
    }
    if all.len() > 1 {
        input.note(0, &format!("{} series are summed", all.len()));
    }
    if names.len() > 1 && wanted.is_none() {
        input.note(0, &format!("of {} histograms, `{name}` is used", names.len()));
    }
    if all.values().any(|series| series.last().is_some_and(|bucket| bucket.0.is_finite())) {
        input.note(0, "a series has no bucket `+Inf`, so its slowest observations may be missing");
    }
    let mut buckets = Vec::new();
    let mut has_overflow = false;
    for (ends, count) in sums {
        let [mut upper, lower] = ends.map(f64::from_bits);
        if upper.is_infinite() {
            (upper, has_overflow) = (lower, true);
        }
        buckets.push(Range { lower, upper, count });
    }
    if has_overflow {
        input.note(0, "observations above the last finite bucket count as its bound, so the tail is too short");
    }
    buckets.sort_by(|one, other| one.upper.total_cmp(&other.upper));
    Ok(Histogram { name: name.to_owned(), buckets })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn errors_name_their_line() {
        for (text, line) in [
            ("a_bucket{le=\"1\"} 5\na_bucket{le=\"2\"} 4\n", 2),
            ("a_bucket{le=\"1\"} 5\na_bucket{le=\"1\"} 6\n", 2),
            ("# HELP\na_bucket{le=\"fast\"} 5\n", 2),
            ("a_bucket{le=\"1\"} NaN\n", 1),
            ("a_bucket{le=\"1\"} 5\nb_bucket{le=\"1\"} 5\n", 0),
        ] {
            assert_eq!(
                read(&Input::new(text), None, "fsync").map_err(|it| it.0),
                Err(line),
                "{text}"
            );
        }
    }

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn counts_come_back_summed(
            counts in prop::collection::vec(1_u32..500, 1..8), copies in 1_u32..4, tail in "( 1700000000| # \\{id=\"1\"\\} 2)?",
        ) {
            let mut text = "# TYPE other histogram\nother_bucket{le=\"1\"} 3\n".to_owned();
            for (copy, last) in (0..copies).flat_map(|copy| (0..counts.len()).rev().map(move |last| (copy, last))) {
                let sum: u32 = counts[..=last].iter().sum();
                text += &format!("fsync_bucket{{role=\"n{copy}\",le=\"{}e-3\"}} {sum}{tail}\n", last + 1);
            }
            let found = read(&Input::new(&text), None, "fsync").expect("a histogram");
            let found: Vec<f64> = found.buckets.iter().map(|bucket| bucket.count).collect();
            prop_assert_eq!(found, counts.iter().map(|it| f64::from(it * copies)).collect::<Vec<_>>());
        }

        #[test]
        fn any_text_is_read_or_refused(text in "(le=\"|[a{}\",é 0-9.#\n-]){0,50}") {
            let _ = read(&Input::new(&text), None, "a");
        }
    }
}
