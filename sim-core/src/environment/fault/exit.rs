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

// `Fault::Crash` cannot get a field, so values of `after_sends` that no silent crash has stand for the others.
const KILL: u32 = 0;
const STOP: u32 = u32::MAX;
const RESET: u32 = STOP - 1;

/// The largest `after_sends` of a silent crash.
pub(super) const MOST_SENDS: u32 = RESET - 1;

impl Exit {
    /// The ways that are also kinds of fault in a scenario, with their names.
    pub const NAMED: [(Self, &'static str); 2] = [(Self::Kill, "kill"), (Self::Stop, "stop")];
}

impl Fault {
    /// Returns how its targets go down, if it is a crash.
    pub const fn exit(&self) -> Exit {
        match self {
            Self::Crash { after_sends: Some(KILL), .. } => Exit::Kill,
            Self::Crash { after_sends: Some(STOP), .. } => Exit::Stop,
            Self::Crash { after_sends: Some(RESET), .. } => Exit::Reset,
            _ => Exit::Silent,
        }
    }

    /// Returns the same crash with nodes that go down in this way; any other fault as it is.
    #[must_use]
    pub fn with_exit(mut self, exit: Exit) -> Self {
        if let Self::Crash { after_sends, .. } = &mut self {
            *after_sends = match exit {
                Exit::Silent => after_sends.filter(|sends| (1..=MOST_SENDS).contains(sends)),
                Exit::Kill => Some(KILL),
                Exit::Stop => Some(STOP),
                Exit::Reset => Some(RESET),
            };
        }
        self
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
