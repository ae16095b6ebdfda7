//! Numbers and words as people read them. The formats that the page shares are in `records::numbers`.

pub(crate) use records::numbers::*;
use sim_core::time::{Duration, DurationRange};

/// A range of times for people: `150–300 ms`.
pub(crate) fn spoken_range(range: DurationRange) -> String {
    let [min, max] = [range.min, range.max].map(|end| spoken(end.as_millis_f64()));
    match min.split_once(' ') {
        _ if min == max => min,
        Some((number, unit)) if max.split(' ').nth(1) == Some(unit) => format!("{number}–{max}"),
        _ => format!("{min} to {max}"),
    }
}

/// A number for people: three digits after the point at most.
pub(crate) fn number(value: Option<f64>) -> String {
    value.map_or_else(
        || "beyond the observed time".to_owned(),
        |value| {
            let text = format!("{value:.3}");
            text.trim_end_matches('0').trim_end_matches('.').to_owned()
        },
    )
}

/// A text as a sentence begins; the name of a column stays as it is.
#[cfg(feature = "command-line")]
pub(crate) fn capitalised(text: &str) -> String {
    if text.split_whitespace().next().is_some_and(|word| word.contains('_')) {
        return text.to_owned();
    }
    let mut characters = text.chars();
    let first = characters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(characters).collect()
}

/// ` in 3 of 10 runs`, or nothing for a single run.
pub(crate) fn in_runs(hits: u64, runs: u64) -> String {
    match runs {
        0 | 1 => String::new(),
        _ if hits == runs => format!(" in all {runs} runs"),
        _ => format!(" in {hits} of {runs} runs"),
    }
}

/// `a`, `a and b`, `a, b and c`.
pub(crate) fn and(items: &[impl AsRef<str>]) -> String {
    let items: Vec<&str> = items.iter().map(AsRef::as_ref).collect();
    match items.split_last() {
        Some((last, rest)) if !rest.is_empty() => format!("{} and {last}", rest.join(", ")),
        _ => items.concat(),
    }
}

/// A sampled share with the reach of its interval, and no digit that the sample does not support: `80 ±3 %`.
#[cfg(feature = "command-line")]
pub(crate) fn sampled_share(share: f64, [least, most]: [f64; 2]) -> String {
    let decimals = usize::from((share - least).max(most - share) < 0.01);
    let steps = if decimals == 0 { 100.0 } else { 1_000.0 };
    // Only all is 100 %, and only none is 0 %.
    let middle = (share * steps).round().clamp(1.0, steps - 1.0);
    let reach = (middle - least * steps).max(most * steps - middle).ceil();
    let [middle, reach] = [middle, reach].map(|value| value * 100.0 / steps);
    format!("{middle:.decimals$} ±{reach:.decimals$} %")
}

/// A multiple that stays within what a scenario can say, so that sums of a few do not overflow.
pub(crate) fn times(time: Duration, factor: u64) -> Duration {
    Duration::from_nanos(time.as_nanos().saturating_mul(factor)).min(Duration::LONGEST)
}
