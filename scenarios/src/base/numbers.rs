//! Numbers and words as people read them. Every figure of every output is formatted here.

#[cfg(feature = "command-line")]
use reports::stats::is_share;
use sim_core::time::DurationRange;

/// A value to three digits, and never in exponents.
pub fn short(value: f64) -> String {
    let decimals = match value.abs() {
        100.0.. => 0,
        10.0.. => 1,
        1.0.. => 2,
        _ => 3,
    };
    let text = format!("{value:.decimals$}");
    let text = if decimals > 0 { text.trim_end_matches('0').trim_end_matches('.') } else { &text };
    if text == "-0" { "0".to_owned() } else { text.to_owned() }
}

/// The unit of a metric as it stands behind a number, from the metric's name.
pub fn unit(metric: &str) -> &'static str {
    match metric.rsplit('_').next() {
        Some("ms") => " ms",
        Some("bytes") => " bytes",
        Some("s") => " per s",
        _ => "",
    }
}

/// A time for people, to three digits: `20 µs`, `150 ms`, `2.4 s`.
pub(crate) fn spoken(millis: f64) -> String {
    let (value, unit) = match millis.abs() {
        999.5.. => (millis / 1e3, "s"),
        0.0 | 0.1.. => (millis, "ms"),
        _ => (millis * 1e3, "µs"),
    };
    let digits = usize::from(value.abs() < 100.0) + usize::from(value.abs() < 10.0);
    let text = format!("{value:.digits$}");
    format!(
        "{} {unit}",
        if digits > 0 { text.trim_end_matches('0').trim_end_matches('.') } else { &text }
    )
}

/// A range of times for people: `150–300 ms`.
pub(crate) fn spoken_range(range: DurationRange) -> String {
    let [min, max] = [range.min, range.max].map(|end| spoken(end.as_millis_f64()));
    match min.split_once(' ') {
        _ if min == max => min,
        Some((number, unit)) if max.split(' ').nth(1) == Some(unit) => format!("{number}–{max}"),
        _ => format!("{min} to {max}"),
    }
}

/// A value of a metric with its unit: long times in seconds, shares in per cent.
#[cfg(feature = "command-line")]
pub(crate) fn amount(metric: &str, value: f64) -> String {
    match unit(metric) {
        " ms" => spoken(value),
        // Rounded down, since 100 % says all.
        _ if is_share(metric) && value < 1.0 && value > 0.999 => "99.9 %".to_owned(),
        _ if is_share(metric) && value <= 1.0 => {
            format!("{} %", short(value * 100.0))
        }
        unit => format!("{}{unit}", short(value)),
    }
}

/// A number for people: three digits after the point at most.
pub fn number(value: Option<f64>) -> String {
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
pub fn capitalised(text: &str) -> String {
    if text.split_whitespace().next().is_some_and(|word| word.contains('_')) {
        return text.to_owned();
    }
    let mut characters = text.chars();
    let first = characters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(characters).collect()
}
