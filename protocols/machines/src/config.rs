//! The settings of a test that concern its operating system.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::time::Duration;

use crate::cluster::Variables;

#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// Resolution of timers with neither interception nor `tokio_unstable`.
    pub(crate) tick: Duration,
    /// What a power failure keeps of unsynced writes.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(crate) tearing: Option<Tearing>,
    /// Which guarantees the file system gives beyond those of POSIX.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(crate) file_system: Option<FileSystem>,
    /// Whether a power failure loses all that it may, and not a drawn part of that.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(crate) loses_all: Option<bool>,
    /// Whether the pages that a failed sync has dropped can still be read after a restart of the process.
    #[schemars(extend("x-drawn" = false))]
    pub(crate) stale_pages: bool,
    /// Whether a single small write to a connection may arrive in parts.
    #[schemars(extend("x-drawn" = false))]
    pub(crate) split_writes: bool,
    /// Whether clients make further operations after the last fault.
    #[schemars(extend("x-drawn" = false))]
    pub(crate) calm_phase: bool,
    /// The time before the first operation and the first drawn fault.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(crate) start_up: Option<Duration>,
    /// Whether each node serves the clients that ask it, so that none is a follower or a standby.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(crate) all_serve: Option<bool>,
    /// Whether a client turns to a further node only if the last one has not served it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(crate) fails_over: Option<bool>,
    /// The numbers of the nodes that may exit with success.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(crate) may_exit: Option<Vec<u32>>,
    /// The time from the SIGTERM of a `stop` until its SIGKILL; by default 10 timescales.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(crate) grace: Option<Duration>,
    /// Whether `deploy` stops each node, and does not cut its power; by default if some node executes a program.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(crate) deploy_stops: Option<bool>,
    /// What a `deploy` has set, in a file of machines.
    #[serde(skip_serializing_if = "Variables::is_empty")]
    #[schemars(skip)]
    pub(crate) vars: Variables,
    /// Whether some node executes a program.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(crate) programs: Option<bool>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Tearing {
    /// Any version of each sector, and any of the file's lengths.
    Sectors,
    /// The same, and a sector may be torn.
    Bytes,
    /// The writes to a file in their order, up to some byte.
    Prefix,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum FileSystem {
    /// None.
    Posix,
    /// Those of ext4 with its default options.
    Common,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            tick: Duration::ZERO,
            tearing: None,
            file_system: None,
            loses_all: None,
            stale_pages: false,
            split_writes: true,
            calm_phase: true,
            start_up: None,
            all_serve: None,
            fails_over: None,
            may_exit: None,
            grace: None,
            deploy_stops: None,
            vars: Variables::new(),
            programs: None,
        }
    }
}

impl Config {
    /// The usual one of a machine that no kernel has set up.
    pub(crate) fn of_programs() -> Self {
        Self { tearing: Some(Tearing::Sectors), ..Self::default() }
    }

    /// A closure gets no signal, so it cannot be stopped.
    pub(crate) fn deploy_stops(&self) -> bool {
        self.deploy_stops.or(self.programs) == Some(true)
    }
}
