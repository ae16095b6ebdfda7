//! Sizes and bandwidths with their usual units, such as `512B` and `1Gbit`. Both are stored as numbers of bytes.

use schemars::{Schema, SchemaGenerator, json_schema};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

use super::notation::decimal;

const PREFIXES: [(&str, u64); 9] = [
    ("", 1),
    ("k", 1_000),
    ("K", 1_000),
    ("M", 1_000_000),
    ("G", 1_000_000_000),
    ("T", 1_000_000_000_000),
    ("Ki", 1 << 10),
    ("Mi", 1 << 20),
    ("Gi", 1 << 30),
];

/// Units with their bits. A bare `b` could be either a bit or a byte.
type Units = [(&'static str, u64)];
const SIZES: &Units = &[("B", 8), ("", 8)];
const BANDWIDTHS: &Units = &[("bit", 1), ("bit/s", 1), ("bps", 1), ("b/s", 1), ("B/s", 8)];

/// How `tc` writes its prefixes. They are taken only before `bit`, since its `mbps` are megabytes.
const OF_TC: [(&str, &str); 3] = [("mbit", "Mbit"), ("gbit", "Gbit"), ("tbit", "Tbit")];

#[derive(Deserialize)]
#[serde(untagged, expecting = "a whole number of bytes, or a number with a unit")]
enum Written {
    Bytes(u64),
    Text(String),
}

/// `None` unless the text is a whole number of bytes.
fn parse(text: &str, units: &Units) -> Option<u64> {
    let (number, unit) = text.split_at(text.find(char::is_alphabetic)?);
    let respelt =
        OF_TC.iter().find_map(|(own, usual)| Some(format!("{usual}{}", unit.strip_prefix(own)?)));
    let unit = respelt.as_deref().unwrap_or(unit);
    let (prefix, bits) =
        units.iter().find_map(|(name, bits)| Some((unit.strip_suffix(name)?, bits)))?;
    let (_, scale) = PREFIXES.iter().find(|(known, _)| *known == prefix)?;
    let bits = decimal(number.trim_end(), scale * bits)?;
    bits.is_multiple_of(8).then_some(bits / 8)
}

fn read<'de, D: Deserializer<'de>>(
    from: D,
    units: &Units,
    expected: &str,
) -> Result<Option<u64>, D::Error> {
    match Option::deserialize(from)? {
        None => Ok(None),
        Some(Written::Bytes(bytes)) => Ok(Some(bytes)),
        Some(Written::Text(text)) => parse(&text, units)
            .map(Some)
            .ok_or_else(|| D::Error::custom(format!("`{text}` is not {expected}"))),
    }
}

/// Reads an optional size.
pub fn size<'de, D: Deserializer<'de>>(from: D) -> Result<Option<u64>, D::Error> {
    read(from, SIZES, "a size in whole bytes, such as 512B, 4kB or 1MiB")
}

pub(crate) fn bandwidth<'de, D: Deserializer<'de>>(from: D) -> Result<Option<u64>, D::Error> {
    read(from, BANDWIDTHS, "a bandwidth in whole bytes a second, such as 1Gbit, 100Mbps or 50MB/s")
}

/// That of a size or a bandwidth.
pub fn schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "anyOf": [
        { "type": "integer", "minimum": 0 },
        { "type": "string", "pattern": r"^[0-9]+(\.[0-9]+)? *(([kKMGT]|[KMG]i)?(B|B/s|b/s|bit|bit/s|bps)|[mgt]bit(/s)?|[kKMGT]|[KMG]i)$" },
    ] })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    #[test]
    fn units_are_exact_and_ambiguous_ones_are_refused() {
        assert_eq!(
            ["512B", "4 kB", "1.5KiB"].map(|it| parse(it, SIZES)),
            [512, 4_000, 1_536].map(Some)
        );
        assert_eq!(
            ["1Gbit", "1000Mbps", "125MB/s"].map(|it| parse(it, BANDWIDTHS)),
            [Some(125_000_000); 3]
        );
        assert_eq!(["100mbit", "100Mb/s"].map(|it| parse(it, BANDWIDTHS)), [Some(12_500_000); 2]);
        assert_eq!(["4K", "4Ki"].map(|it| parse(it, SIZES)), [4_000, 4_096].map(Some));
        assert_eq!(parse("1G", BANDWIDTHS), None);
        for text in ["1Gb", "100mbps", "1mB", "0.5B", "7bit", "-1B", "B", "99999999999TB"] {
            assert_eq!([SIZES, BANDWIDTHS].map(|units| parse(text, units)), [None; 2], "{text}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(0), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn eight_bits_are_a_byte(count in 0_u64..100_000, (prefix, scale) in prop::sample::select(&PREFIXES[..])) {
            prop_assert_eq!(parse(&format!("{count}{prefix}B"), SIZES), Some(count * scale));
            prop_assert_eq!(parse(&format!("{}{prefix}bit", 8 * count), BANDWIDTHS), Some(count * scale));
        }

        #[test]
        fn any_size_is_a_bandwidth_per_second(text in "[0-9. é-]{0,5}[kMGié]{0,2}B") {
            prop_assert_eq!(parse(&text, SIZES), parse(&format!("{text}/s"), BANDWIDTHS));
        }
    }
}
