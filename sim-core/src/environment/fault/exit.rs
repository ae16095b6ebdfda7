//! The ways in which a node goes down.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Fault, FaultKind};

/// How a node goes down.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Exit {
    /// The machine fails: peers and clients notice only by their timeouts.
    Silent,
    /// The process is killed: its connections are reset and new ones refused. What it has written is kept.
    Kill,
    /// The process shuts down gracefully: a leader hands over first. Then it is as if killed.
    Stop,
    /// Only its connections are reset. This needs the sockets of `synod-test`.
    Reset,
}

impl Exit {
    /// The ways that are also kinds of fault in a scenario, with their names.
    pub const NAMED: [(Self, &'static str); 2] = [(Self::Kill, "kill"), (Self::Stop, "stop")];
}

impl Fault {
    /// Returns how its targets go down, if it is a crash.
    pub const fn exit(&self) -> Exit {
        match self {
            Self::Crash { how, .. } => *how,
            _ => Exit::Silent,
        }
    }

    /// Returns the name of its kind, or `kill`, `stop` or `reset` for such a crash.
    pub fn name(&self) -> &'static str {
        if self.exit() == Exit::Reset {
            return "reset";
        }
        let named = Exit::NAMED.iter().find(|(exit, _)| *exit == self.exit());
        named.map_or_else(|| FaultKind::name(self.kind()), |(_, name)| name)
    }
}
