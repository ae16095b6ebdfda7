//! How long a model takes to answer: a range, percentiles, or any distribution.

use std::fmt;

use schemars::JsonSchema;
use serde::de::{self, value::MapAccessDeserializer};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::values::latency::{Latency, normal_quantile};
use crate::values::rng::{Random, unit};
use crate::values::schema;
use crate::values::time::{Duration, DurationRange};

/// The random bits of the slowest call: one in 10,000 would be slower. Timeouts and the length of a run follow from the
/// slowest call, so a tail must end somewhere.
const SLOWEST: u64 = u64::MAX / 10_000 * 9_999;

/// The time of one attempt of a model call that succeeds.
#[derive(Clone, PartialEq, Debug)]
pub struct CallTime(Kind);

#[derive(Clone, PartialEq, Debug)]
enum Kind {
    Range(DurationRange),
    Percentiles(Percentiles),
    Distribution(Latency),
}

/// Percentiles of the time of a call: the median, and at least one other. Between and beyond them it is log-normal.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Percentiles {
    /// Median.
    p50: Duration,
    /// 75th percentile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    p75: Option<Duration>,
    /// 90th percentile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    p90: Option<Duration>,
    /// 95th percentile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    p95: Option<Duration>,
    /// 99th percentile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    p99: Option<Duration>,
    /// 99.9th percentile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    p999: Option<Duration>,
}

impl Percentiles {
    /// Those that are given, each with its name and its probability.
    fn given(&self) -> impl Iterator<Item = (&'static str, f64, Duration)> {
        let all = [
            ("p50", 0.5, Some(self.p50)),
            ("p75", 0.75, self.p75),
            ("p90", 0.9, self.p90),
            ("p95", 0.95, self.p95),
            ("p99", 0.99, self.p99),
            ("p999", 0.999, self.p999),
        ];
        all.into_iter().filter_map(|(name, share, time)| Some((name, share, time?)))
    }

    fn check(&self) -> Result<(), String> {
        if self.p50.is_zero() {
            return Err("p50 must be greater than 0".to_owned());
        }
        if self.given().count() < 2 {
            return Err("a median says nothing of slow calls: add p90, p95 or p99".to_owned());
        }
        for ((lower, _, before), (name, _, time)) in self.given().zip(self.given().skip(1)) {
            if time < before {
                return Err(format!("{name} is {time}, but must be at least {lower} ({before})"));
            }
        }
        Ok(())
    }

    /// The logarithm of a log-normal time is a straight line over the normal quantile. This joins such lines.
    fn sample(&self, bits: u64) -> Duration {
        let place = normal_quantile(unit(bits));
        let mut points = self
            .given()
            .map(|(_, share, time)| (normal_quantile(share), libm::log(time.as_nanos() as f64)));
        let mut ends = [(); 2].map(|()| points.next().expect("there are two percentiles"));
        for next in points {
            if place <= ends[1].0 {
                break;
            }
            ends = [ends[1], next];
        }

        let [(from, low), (to, high)] = ends;
        Duration::from_nanos_f64(libm::exp(low + (high - low) * (place - from) / (to - from)))
    }
}

impl CallTime {
    /// A call that takes no time.
    pub const INSTANT: Self = Self(Kind::Range(DurationRange::exactly(Duration::ZERO)));

    /// The range in which all times are equally likely, if that is what it is.
    pub const fn range(&self) -> Option<DurationRange> {
        if let Kind::Range(range) = self.0 { Some(range) } else { None }
    }

    /// From the fastest call to the slowest. A distribution ends at its 99.99th percentile.
    pub fn span(&self) -> DurationRange {
        let of_distribution = || {
            let max = self.sample(SLOWEST).min(Duration::LONGEST);
            DurationRange { min: self.sample(0).min(max), max }
        };
        self.range().unwrap_or_else(of_distribution)
    }

    /// The time within which half of the calls end.
    pub fn median(&self) -> Duration {
        self.sample(u64::MAX / 2)
    }

    /// The same as a latency. Percentiles become the log-normal distribution with their median and 99th percentile.
    pub fn as_latency(&self) -> Latency {
        match &self.0 {
            Kind::Range(range) => Latency::Uniform(*range),
            Kind::Percentiles(it) => {
                Latency::log_normal(it.p50, it.sample(u64::MAX / 100 * 99).max(it.p50))
            }
            Kind::Distribution(latency) => latency.clone(),
        }
    }

    /// Draws the time of one call.
    pub fn draw(&self, random: &mut impl Random) -> Duration {
        match self.range() {
            Some(range) => random.between(range),
            None => self.sample(random.next_u64()).min(self.span().max),
        }
    }

    fn sample(&self, bits: u64) -> Duration {
        match &self.0 {
            Kind::Range(range) => Latency::Uniform(*range).sample(bits),
            Kind::Percentiles(percentiles) => percentiles.sample(bits),
            Kind::Distribution(latency) => latency.sample(bits),
        }
    }
}

impl From<DurationRange> for CallTime {
    fn from(range: DurationRange) -> Self {
        Self(Kind::Range(range))
    }
}

impl Serialize for CallTime {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.0 {
            Kind::Range(range) => range.serialize(serializer),
            Kind::Percentiles(percentiles) => percentiles.serialize(serializer),
            Kind::Distribution(latency) => latency.serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for CallTime {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Written;
        impl<'de> de::Visitor<'de> for Written {
            type Value = CallTime;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a time: \"10s\", \"5s..30s\" or { p50 = \"8s\", p99 = \"60s\" }")
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<CallTime, E> {
                text.parse::<DurationRange>().map(CallTime::from).map_err(E::custom)
            }

            fn visit_map<A: de::MapAccess<'de>>(self, map: A) -> Result<CallTime, A::Error> {
                let table = serde_json::Value::deserialize(MapAccessDeserializer::new(map))?;
                if table.get("dist").is_some() {
                    let latency = Latency::deserialize(table).map_err(de::Error::custom)?;
                    return Ok(CallTime(match latency {
                        Latency::Constant(time) => Kind::Range(DurationRange::exactly(time)),
                        Latency::Uniform(range) => Kind::Range(range),
                        other => Kind::Distribution(other),
                    }));
                }

                let percentiles = Percentiles::deserialize(table).map_err(de::Error::custom)?;
                percentiles.check().map_err(de::Error::custom)?;
                Ok(CallTime(Kind::Percentiles(percentiles)))
            }
        }
        deserializer.deserialize_any(Written)
    }
}

crate::notation!(CallTime, |generator| {
    let ways = [generator.subschema_for::<Latency>(), generator.subschema_for::<Percentiles>()];
    schema::either("Time of a model call: a range, percentiles, or a distribution.", &ways)
});

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::values::rng::{Stream, Streams};

    #[test]
    fn calls_have_the_percentiles_that_were_written_and_a_tail_beyond() {
        let time = CallTime::deserialize(json!({"p50": "8s", "p90": "20s", "p99": "90s"})).unwrap();
        let mut random = Streams::new(0).key(Stream::Load).member(0);
        let times = Vec::from_iter((0..40_000).map(|_| time.draw(&mut random)));
        for (seconds, share, tolerance) in [(8, 0.5, 0.01), (20, 0.1, 0.006), (90, 0.01, 0.002)] {
            let slower = times.iter().filter(|it| **it > Duration::from_secs(seconds)).count();
            assert!((slower as f64 / 40_000.0 - share).abs() < tolerance, "{seconds} s: {slower}");
        }
        let slowest = times.into_iter().max().unwrap();
        assert!(slowest > Duration::from_secs(300) && slowest <= time.span().max);
    }

    #[test]
    fn any_table_is_refused_or_read_back() {
        const KEYS: [&str; 7] = ["p50", "p50", "p75", "p90", "p99", "p999", "p42"];
        const TIMES: [&str; 6] = ["0s", "1ns", "2s", "1m", "900h", "soon"];
        let (mut random, mut accepted) = (Streams::new(0).key(Stream::Load).member(0), 0);
        for _ in 0..3_000 {
            let mut table = json!({});
            for _ in 0..random.below(4) {
                table[KEYS[random.below(7) as usize]] = json!(TIMES[random.below(6) as usize]);
            }
            if let Ok(time) = CallTime::deserialize(table.clone()) {
                let (span, drawn) = (time.span(), time.draw(&mut random));
                assert!(span.min <= drawn && drawn <= span.max, "{table}");
                assert_eq!(CallTime::deserialize(json!(time)).unwrap(), time);
                accepted += 1;
            }
        }
        assert!(accepted > 50, "{accepted}");
    }
}
