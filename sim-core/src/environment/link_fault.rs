//! Link faults: loss, delay, duplication, reordering and corruption of messages.
//!
//! A scenario's `[network]` sets permanent link faults; the fault schedule adds temporary ones.
//! Partitions are not link faults: they disconnect nodes for all messages.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::values::latency::Latency;
use crate::values::rng::Ratio;
use crate::values::time::Duration;

/// Link fault: what happens to messages in transit, decided when they are sent.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "kebab-case", deny_unknown_fields)]
pub enum LinkFault {
    /// Random message loss.
    Loss {
        /// Probability, drawn for each message.
        probability: Ratio,
    },
    /// Burst loss: good and bad periods alternate on each link, and all messages of a bad one are
    /// lost (after Gilbert 1960). Good periods are exponential.
    BurstLoss {
        /// Share of the time in bad periods, above 0 and below 100 %.
        share: Ratio,
        /// Mean length of a bad period, above 0.
        mean: Duration,
    },
    /// Additional message delay.
    Delay {
        /// The delay, drawn for each message.
        add: Latency,
    },
    /// Message delay multiplied by a factor.
    SlowDown {
        /// Factor on the delay; finite, at least 0.
        factor: f64,
    },
    /// Message duplication; each copy has its own delay.
    Duplicate {
        /// Probability that a message is duplicated.
        probability: Ratio,
        /// Number of copies beside the original, at least 1.
        #[serde(default = "one")]
        copies: u32,
    },
    /// Reordering: a message is held back, so that later ones overtake it.
    Reorder {
        /// Probability that a message is held back.
        probability: Ratio,
        /// Maximum additional delay, above 0; the delay is drawn uniformly from 1 ns on.
        by: Duration,
    },
    /// Corruption in transit; `checksums` decides whether the receiver detects it.
    Corrupt {
        /// Probability that a message is corrupted.
        probability: Ratio,
    },
    /// Limited bandwidth; messages that exceed it queue.
    Bandwidth {
        /// Bytes per second in each direction of each link, at least 1.
        bytes_per_second: u64,
        /// Queue length in bytes, including the message being sent. An idle link takes any message;
        /// a busy one drops messages that do not fit.
        queue: u64,
    },
    /// Clog: messages are held until the fault ends, and then released at once and in order.
    Clog,
}

/// Maximum number of copies of one message: all of them are in flight at once.
pub(crate) const MAX_COPIES: u32 = 10_000;

/// The copies that duplication makes unless it says otherwise.
pub(crate) const fn one() -> u32 {
    1
}

impl LinkFault {
    /// Whether it changes no message.
    pub(crate) fn is_nothing(&self) -> bool {
        match self {
            Self::Loss { probability }
            | Self::Duplicate { probability, .. }
            | Self::Reorder { probability, .. }
            | Self::Corrupt { probability } => probability.is_never(),
            Self::Delay { add } => *add == Latency::ZERO,
            Self::SlowDown { factor } => *factor == 1.0,
            Self::BurstLoss { .. } | Self::Bandwidth { .. } | Self::Clog => false,
        }
    }

    /// Returns the key that is invalid, and the reason.
    pub fn error(&self) -> Option<(&'static str, String)> {
        match self {
            Self::BurstLoss { share, .. } if share.is_never() || share.threshold() == u64::MAX => {
                let reason = format!("share is {share}");
                Some((
                    "share",
                    format!("{reason}, but must be greater than 0 % and less than 100 %"),
                ))
            }
            Self::BurstLoss { mean, .. } if mean.is_zero() => {
                Some(("mean", "mean must be greater than 0, e.g. \"200ms\"".into()))
            }
            Self::SlowDown { factor } if !(factor.is_finite() && *factor >= 0.0) => {
                Some(("factor", format!("factor is {factor}, but must be a number of at least 0")))
            }
            Self::Duplicate { copies: 0, .. } => {
                Some(("copies", "copies must be at least 1".into()))
            }
            Self::Duplicate { copies, .. } if *copies > MAX_COPIES => {
                Some(("copies", format!("copies is {copies}, but must be at most {MAX_COPIES}")))
            }
            Self::Reorder { by, .. } if by.is_zero() => {
                Some(("by", "by must be greater than 0, e.g. \"50ms\"".into()))
            }
            Self::Bandwidth { bytes_per_second: 0, .. } => {
                Some(("bytes_per_second", "bytes_per_second must be at least 1".into()))
            }
            _ => None,
        }
    }

    /// The place of its sort in one fixed order, which is the order in which weathers act: into the
    /// queue of the link, lost on the way, damaged, late, doubled, held.
    pub(crate) const fn sort(&self) -> u64 {
        match self {
            Self::Bandwidth { .. } => 0,
            Self::Loss { .. } => 1,
            Self::BurstLoss { .. } => 2,
            Self::Corrupt { .. } => 3,
            Self::SlowDown { .. } => 4,
            Self::Delay { .. } => 5,
            Self::Reorder { .. } => 6,
            Self::Duplicate { .. } => 7,
            Self::Clog => 8,
        }
    }
}

impl fmt::Display for LinkFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Loss { probability } => write!(f, "loss {probability}"),
            Self::BurstLoss { share, mean } => write!(f, "burst-loss {share}, mean {mean}"),
            Self::Delay { add } => write!(f, "delay {add}"),
            Self::SlowDown { factor } => write!(f, "slow-down ×{factor}"),
            Self::Duplicate { probability, copies } => {
                write!(f, "duplicate {probability}, copies {copies}")
            }
            Self::Reorder { probability, by } => write!(f, "reorder {probability}, by {by}"),
            Self::Corrupt { probability } => write!(f, "corrupt {probability}"),
            Self::Bandwidth { bytes_per_second, queue } => {
                write!(f, "bandwidth {bytes_per_second} bytes/s, queue {queue} bytes")
            }
            Self::Clog => f.write_str("clog"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::settings::{Field, Origin, Settings, Value};

    fn table(entries: &[(&str, Value)]) -> Settings {
        let field = |value: &Value| Field {
            key: Origin(1),
            settings: Settings { value: value.clone(), origin: Origin(2) },
        };
        let entries = entries.iter().map(|(key, value)| ((*key).to_owned(), field(value)));
        Settings { value: Value::Table(entries.collect()), origin: Origin(0) }
    }

    fn text(text: &str) -> Value {
        Value::Text(text.to_owned())
    }

    #[test]
    fn a_weather_reads_from_the_keys_of_its_kind_and_from_no_others() {
        let mut keys =
            vec![("kind", text("burst-loss")), ("share", text("2%")), ("mean", text("200ms"))];
        let burst =
            LinkFault::BurstLoss { share: Ratio::new(2, 100), mean: Duration::from_millis(200) };
        let read: LinkFault = table(&keys).read().unwrap();
        assert_eq!(read.to_string(), burst.to_string());
        keys.push(("by", text("1ms")));
        assert!(table(&keys).read::<LinkFault>().is_err(), "a key of another kind was read");
        let duplicate = [("kind", text("duplicate")), ("probability", text("5%"))];
        let read: LinkFault = table(&duplicate).read().unwrap();
        assert!(matches!(read, LinkFault::Duplicate { copies: 1, .. }), "{read}");
        let slow = [("kind", text("slow-down")), ("factor", Value::Integer(10))];
        assert_eq!(table(&slow).read(), Ok(LinkFault::SlowDown { factor: 10.0 }));
        assert_eq!(table(&[("kind", text("clog"))]).read(), Ok(LinkFault::Clog));
    }

    #[test]
    fn weather_that_cannot_be_is_objected_to_by_key() {
        let (always, mean) = (Ratio::new(1, 1), Duration::from_millis(1));
        for (link_fault, key) in [
            (LinkFault::BurstLoss { share: Ratio::NEVER, mean }, "share"),
            (LinkFault::BurstLoss { share: always, mean }, "share"),
            (LinkFault::BurstLoss { share: Ratio::new(1, 2), mean: Duration::ZERO }, "mean"),
            (LinkFault::SlowDown { factor: f64::NAN }, "factor"),
            (LinkFault::SlowDown { factor: -1.0 }, "factor"),
            (LinkFault::Duplicate { probability: always, copies: 0 }, "copies"),
            (LinkFault::Duplicate { probability: always, copies: MAX_COPIES + 1 }, "copies"),
            (LinkFault::Reorder { probability: always, by: Duration::ZERO }, "by"),
            (LinkFault::Bandwidth { bytes_per_second: 0, queue: 1 }, "bytes_per_second"),
        ] {
            assert_eq!(link_fault.error().map(|(key, _)| key), Some(key), "{link_fault}");
        }
        assert_eq!(LinkFault::BurstLoss { share: Ratio::new(1, 2), mean }.error(), None);
        assert_eq!(LinkFault::Loss { probability: always }.error(), None);
    }
}
