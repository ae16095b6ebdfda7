//! The keys that came after [`Config`] was released. They describe Cassandra.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize, Serializer};
use sim_core::extras::ExtraKeys;
use sim_core::time::Duration;

use super::config::{Config, CoordinatedBy};

/// The client library.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Library {
    /// Cassandra's Java driver, which asks the less busy of two random replicas.
    Java,
    /// Cassandra's Python driver, which asks the first replica of each key.
    Python,
    /// None: a client asks the next node at each timeout, and coordinators never give up.
    Plain,
}

// Keys without a value are not written out, so that stored scenarios keep their text.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(super) struct MoreConfig {
    /// Whether a local level must be reached in every region that has a copy, as with Cassandra's EACH_QUORUM.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "read_levels or write_levels"))]
    pub(super) each_region: bool,
    /// Random tokens of each node, on a ring for each region. Default: consecutive nodes keep a key.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1536), extend("x-drawn" = false))]
    pub(super) num_tokens: Option<u32>,
    /// The client library. With one, coordinators have deadlines and a failure detector, and report errors.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "coordinator=node and sloppy=false"))]
    driver: Option<Library>,
    /// Time after which a driver fails a request. Default: 2 s for Java, and 10 s for Python.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-above-zero" = "2s", "x-drawn" = false, "x-needs" = "driver=java or driver=python"))]
    request_timeout: Option<Duration>,
    /// Time after which a coordinator fails a write, and stores hints for it. Default: 2 s.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-above-zero" = "2s", "x-drawn" = false, "x-needs" = "driver=java or driver=python"))]
    write_timeout: Option<Duration>,
    /// Time after which a coordinator fails a read. Default: 5 s.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-above-zero" = "5s", "x-drawn" = false, "x-needs" = "driver=java or driver=python"))]
    read_timeout: Option<Duration>,
    /// Threshold of the failure detector: a node is down after 2.3 s of silence for each unit. Default: 8.
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "whole_if_possible")]
    #[schemars(range(min = 5, max = 16), extend("x-drawn" = false, "x-needs" = "driver=java or driver=python"))]
    phi_threshold: Option<f64>,
}

/// Writes 8 and not 8.0, so that stored scenarios keep their text.
#[expect(clippy::ref_option, reason = "serde passes a reference to the field")]
fn whole_if_possible<S: Serializer>(
    number: &Option<f64>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    match *number {
        Some(number) if number.fract() == 0.0 => serializer.serialize_i64(number as i64),
        other => other.serialize(serializer),
    }
}

impl MoreConfig {
    pub(super) const KEYS: ExtraKeys = ExtraKeys::of::<Self>(&[
        "each_region",
        "num_tokens",
        "driver",
        "request_timeout",
        "write_timeout",
        "read_timeout",
        "phi_threshold",
    ]);

    /// The driver, if there is one and the other settings are those of its servers.
    pub(super) fn driver(&self, config: &Config) -> Option<Library> {
        let fits = config.coordinator == CoordinatedBy::Node && !config.sloppy;
        self.driver.filter(|it| fits && *it != Library::Plain)
    }

    pub(super) fn request_timeout(&self) -> Duration {
        let seconds = if self.driver == Some(Library::Python) { 10 } else { 2 };
        self.request_timeout.unwrap_or(Duration::from_secs(seconds))
    }

    pub(super) fn write_timeout(&self) -> Duration {
        self.write_timeout.unwrap_or(Duration::from_secs(2))
    }

    pub(super) fn read_timeout(&self) -> Duration {
        self.read_timeout.unwrap_or(Duration::from_secs(5))
    }

    /// The silence at which φ reaches its threshold, for exponential intervals with a mean of one second: φ ln 10.
    pub(super) fn conviction(&self) -> Duration {
        Duration::from_nanos_f64(self.phi_threshold.unwrap_or(8.0) * std::f64::consts::LN_10 * 1e9)
    }
}
