//! The parts of a limit: its word, the name of its metric, and its amount.
//!
//! Scenarios, plain words, a review and `--fail-on` all read their limits here, so each takes what the others take. The
//! comparison between the parts is a [phrase](super::phrase).

use sim_core::meaning::Column;
use sim_core::places::{Place, of_place};
use sim_core::time::Duration;

use super::arguments::units;
use super::phrase::{RPO, RTO};

/// The headings that tables have for these metrics, where no problem declares a column.
pub(crate) const HEADINGS: [(&str, &str); 7] = [
    ("mean latency", "decide_mean_ms"),
    ("latency p50", "decide_p50_ms"),
    ("latency p99", "decide_p99_ms"),
    ("latency max", "decide_max_ms"),
    ("first failover", "failover_ms"),
    ("outage of any client", records::outage::CLIENT_OUTAGE),
    ("cost", "price_units"),
];

/// The name and the phrase of a limit on every run, such as `outage<2s`.
pub(crate) fn word(word: &str) -> Option<(String, String)> {
    // An objective is an upper limit, however it is written.
    if let Some((name, bound)) = word.split_once('=')
        && [RTO, RPO].contains(&name.to_lowercase().as_str())
        && !bound.contains(['<', '>', '≤', '≥'])
    {
        return Some((name.to_lowercase(), format!("max<={bound}")));
    }

    let (name, bound) = word.split_at(word.find(['<', '>'])?);
    let is_name = name.starts_with(|c: char| c.is_ascii_alphanumeric())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "_- /".contains(c));
    let statistic = if bound.starts_with('<') { "max" } else { "min" };
    is_name
        .then(|| (name.trim_end().to_lowercase().replace(' ', "_"), format!("{statistic}{bound}")))
}

/// Whether a name is this heading, with `_` or anything else between its words.
fn is_heading(name: &str, heading: &str) -> bool {
    let words = |text: &str| {
        let words = text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
        Vec::from_iter(words.map(str::to_lowercase))
    };
    words(name) == words(heading)
}

/// The metric that a table prints under this name. `columns` are those of the problems at hand, and `metrics` all that
/// they measure.
pub(crate) fn of_heading<'a>(
    name: &str,
    columns: &[Column],
    metrics: &[&'a str],
) -> Option<&'a str> {
    let declared = columns.iter().chain(&Column::OF_SERVICES).filter(|column| !column.is_property);
    let headings = declared.map(|column| (column.label, column.metric)).chain(HEADINGS);
    for (_, metric) in headings.filter(|(heading, _)| is_heading(name, heading)) {
        if let Some(known) = metrics.iter().find(|known| **known == metric) {
            return Some(known);
        }
    }

    metrics.iter().copied().find(|metric| {
        of_place(metric).is_some_and(|place| match place.what {
            Place::Outage => is_heading(name, &format!("outage in {}", place.region)),
            Place::Latency => is_heading(name, &format!("latency in {}", place.region)),
            Place::InTime => false,
        })
    })
}

/// A time such as `30s` or `2min`, in milliseconds.
pub(crate) fn time(text: &str) -> Result<f64, String> {
    let plain = units::time(text).unwrap_or_else(|| text.to_owned());
    plain.parse::<Duration>().map(Duration::as_millis_f64)
}

/// The upper limit of a phrase such as `max<30s`, in milliseconds. That of `<` is the number next below.
pub(crate) fn upper_time(phrase: &str) -> Result<f64, String> {
    let wrong = || "write an upper limit".to_owned();
    let (_, limits) = super::phrase::comparison(phrase).ok_or_else(wrong)?;
    let (limit, is_strict) = match (limits.get("max"), limits.get("below")) {
        (Some(limit), _) => (limit, false),
        (_, limit) => (limit.ok_or_else(wrong)?, true),
    };

    let millis = if *limit == 0.0 { 0.0 } else { time(&crate::base::values::text(limit))? };
    match is_strict {
        true if millis == 0.0 => Err("nothing is below 0: write =0".to_owned()),
        true => Ok(millis.next_down()),
        false => Ok(millis),
    }
}

#[cfg(all(test, feature = "command-line"))]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn an_upper_limit_keeps_its_time(count in 1..5_000_u32, unit in 0..4_usize, sign in "<|<=|=") {
            let (name, each) = [("ms", 1.0), ("s", 1e3), ("min", 6e4), (" hours", 3.6e6)][unit];
            let (_, phrase) = word(&format!("RTO{sign}{count}{name}")).expect("a limit");

            let millis = f64::from(count) * each;
            prop_assert_eq!(upper_time(&phrase), Ok(if sign == "<" { millis.next_down() } else { millis }));
        }

        #[test]
        fn a_lower_limit_or_a_bare_number_is_refused(text in "rto(>=?[1-9]s|<=?[1-9]{1,3}|<0|<)") {
            prop_assert!(upper_time(&word(&text).expect("a limit").1).is_err());
        }

        #[test]
        fn a_heading_is_found_however_its_words_are_joined(place in 0..HEADINGS.len(), gap in "[ _-]") {
            let ((heading, metric), all) = (HEADINGS[place], HEADINGS.map(|(_, metric)| metric));
            let (name, _) = word(&format!("{}<1", heading.replace(' ', &gap))).expect("a limit");
            prop_assert_eq!(of_heading(&name, &[], &all), Some(metric));
        }
    }
}
