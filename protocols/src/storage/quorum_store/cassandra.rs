//! The values of the keys that describe Cassandra.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::time::Duration;

use super::config::{Config, CoordinatedBy};

/// The client library.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Library {
    /// Cassandra's Java driver, which asks the less busy of two random replicas.
    Java,
    /// Cassandra's Python driver, which asks the first replica of each key.
    Python,
    /// None: a client asks the next node at each timeout, and coordinators never give up.
    Plain,
}

impl Config {
    /// The driver, if there is one and the other settings are those of its servers.
    pub(super) fn driver(&self) -> Option<Library> {
        let fits = self.coordinator == CoordinatedBy::Node && !self.sloppy;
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
