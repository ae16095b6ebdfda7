//! Times and rates as people and screens write them, in the notation of scenarios: `1–5ms`, `2min`, `10/min`.

/// Each unit of time, its other spellings, and its seconds where a rate can have it.
const UNITS: [(&str, &[&str], Option<f64>); 7] = [
    ("ns", &[], None),
    ("us", &["µs", "μs"], None),
    ("ms", &["msec"], None),
    ("s", &["sec", "secs", "second", "seconds"], Some(1.0)),
    ("m", &["min", "mins", "minute", "minutes"], Some(60.0)),
    ("h", &["hr", "hour", "hours"], Some(3_600.0)),
    ("d", &["day", "days"], Some(86_400.0)),
];

/// A rate is a whole number of these parts of a request per second.
const RATE_STEPS: f64 = 1_000.0;

fn unit(text: &str) -> Option<(&'static str, Option<f64>)> {
    let found = UNITS.iter().find(|(name, others, _)| *name == text || others.contains(&text));
    found.map(|(name, _, seconds)| (*name, *seconds))
}

/// Whether a word is only a unit, which a space has separated from its number.
pub(crate) fn is_unit(text: &str) -> bool {
    text == "%" || unit(text.strip_prefix('/').unwrap_or(text)).is_some()
}

/// Splits a text behind the decimal number with which it begins.
fn number(text: &str) -> Option<(&str, &str)> {
    let end = text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len());
    let (number, rest) = text.split_at(end);
    number.parse::<f64>().ok().map(|_| (number, rest.trim()))
}

/// A time or a range of times. The first end of a range may leave its unit to the second.
pub(in crate::load) fn time(text: &str) -> Option<String> {
    let Some((low, high)) = ["..", "–", "-"].iter().find_map(|dash| text.split_once(dash)) else {
        let (count, name) = number(text)?;
        return Some(format!("{count}{}", unit(name)?.0));
    };
    let ((low, low_unit), (high, high_unit)) = (number(low)?, number(high)?);
    let low_unit = if low_unit.is_empty() { high_unit } else { low_unit };
    Some(format!("{low}{}..{high}{}", unit(low_unit)?.0, unit(high_unit)?.0))
}

/// A rate in another unit than `/s` as one per second, and whether it was rounded.
pub(super) fn rate(text: &str) -> Option<(String, bool)> {
    let (count, rest) = number(text)?;
    let seconds = unit(rest.strip_prefix('/').filter(|name| *name != "s")?)?.1?;
    let steps = count.parse::<f64>().ok()? * RATE_STEPS / seconds;
    let is_rounded = (steps - steps.round()).abs() > 1e-6;
    (steps.round() >= 1.0).then(|| (format!("{}/s", steps.round() / RATE_STEPS), is_rounded))
}

/// The bytes of a size such as `784MB`. As in PostgreSQL, a kilobyte has 1,024.
pub(super) fn size(text: &str) -> Option<u64> {
    let text = text.trim().to_lowercase();
    let (number, unit) = text.split_at(text.find(char::is_alphabetic)?);
    let power =
        ["b", "kb", "mb", "gb", "tb"].iter().position(|it| *it == unit.replace("ib", "b"))?;
    let bytes = number.trim().parse::<f64>().ok()? * (1_u64 << (10 * power)) as f64;
    (0.0..1e18).contains(&bytes).then(|| bytes.round() as u64)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use sim_core::time::DurationRange;
    use sim_core::workload::Rate;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn a_size_counts_in_powers_of_two(count in 0..9_999_u64, power in 1..5_usize, form in "i?[bB]", gap in " ?") {
            let text = format!("{count}{gap}{}{form}", ["", "k", "M", "G", "T"][power]);
            prop_assert_eq!(size(&text), Some(count << (10 * power)));
            prop_assert_eq!(size(&format!("{count}{gap}ms")), None);
        }

        #[test]
        fn a_valid_time_keeps_its_value(text in "[0-9]{1,3}(\\.5)?(ms|s|m)(\\.\\.[0-9]{1,3}(s|h))?") {
            prop_assert_eq!(time(&text), Some(text));
        }

        #[test]
        fn a_printed_range_is_read(low in 0..500_u64, more in 1..500_u64) {
            let read = time(&format!("{low}–{} ms", low + more)).and_then(|it| it.parse().ok());
            prop_assert_eq!(read, Some(DurationRange::from_millis(low, low + more)));
        }

        #[test]
        fn a_rate_per_minute_is_off_by_half_a_step_at_most(count in 1..100_000_u32) {
            let (text, is_rounded) = rate(&format!("{count}/min")).expect("a rate");
            prop_assert!(text.parse::<Rate>().is_ok());
            prop_assert_eq!(is_rounded, count % 3 != 0);
            let per_second: f64 = text.trim_end_matches("/s").parse().expect("a number");
            prop_assert!((per_second - f64::from(count) / 60.0).abs() <= 0.0005);
        }

        #[test]
        fn a_word_is_no_time_and_no_rate(text in "[a-zµ–][0-9a-zµ–./ -]{0,8}") {
            prop_assert_eq!((time(&text), rate(&text)), (None, None));
        }
    }
}
