//! Nodes that simulate a whole machine, as those of `synod-test` do: their faults, and what a search learns from them.
//!
//! An ordinary node is one process, so the kernel answers a kill or a full disk by dropping its state. A machine
//! outlives both: it closes the sockets of its process, or returns an error to it. So the kernel only tells it of them.

mod evidence;
pub(crate) mod incident;
mod line;

use std::collections::BTreeSet;
use std::path::Path;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::evidence::{Doubt, Evidence, Goal};
pub use self::incident::JobFault;
pub use self::line::{Act, DiskLoss, FileCall, Line, Segment, Stage};
use crate::values::id::NodeId;
use crate::values::time::Time;

/// A fault that a machine carries out itself.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum MachineFault {
    /// Its process is killed, and may not start again until the fault ends.
    Kill,
    /// Its connections are reset.
    Reset,
    /// Its disk has no room.
    DiskFull,
    /// Its disk fails to sync.
    DiskFail,
    /// Its process is asked to shut down, and may not start again until the fault ends.
    Stop,
}

/// What a machine [hears](crate::protocol::Notice::Machine) of faults.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum MachineEvent {
    /// A fault begins, or still lasts at a boot. Several of one kind may overlap.
    Begins(MachineFault),
    /// One of those ends.
    Ends(MachineFault),
    /// An operator runs the command of the fault at this place of the schedule.
    Operate(u32),
    /// The machine has booted, and has heard of all faults that still last.
    Ready,
    /// It is about to crash, and to lose its whole disk.
    Wiped,
    /// The first fault of the run begins. Only clients hear this.
    FirstFault,
    /// All faults have ended, except permanent ones. Only clients hear this.
    Calm,
}

/// What a [simulation](crate::simulation::Simulation::programs) of real programs can do beside its runs.
#[doc(hidden)]
pub trait Programs: Send + Sync {
    /// Returns the host name of each node.
    fn hosts(&self) -> Vec<String>;

    /// Returns the nodes that the operations of its clients may name.
    fn asked(&self) -> Vec<NodeId>;

    /// Returns whether it has clients.
    fn has_clients(&self) -> bool;

    /// Returns whether its file says by which line a machine becomes the leader.
    fn knows_leader(&self) -> bool;

    /// Returns the names of the commands of its operator.
    fn operator(&self) -> Vec<String>;

    /// Returns what its file says of its search.
    fn search(&self) -> SearchKeys;

    /// Returns whether their operations name keys, so that the outage of each key is known.
    fn has_keys(&self) -> bool;

    /// Allows this process to execute them, and checks that it can. Until then a run only fails, so that no command
    /// which opens stored results executes anything.
    ///
    /// # Errors
    /// Why one of them cannot be run.
    fn admit(&self) -> Result<(), String>;

    /// Returns what its last [counted run](crate::simulation::Simulation::run_counted) has shown.
    fn last_evidence(&self) -> Evidence;

    /// Repeats a counted run with a boot of its own, and returns its fingerprint and what it has shown.
    fn repeat(&self, seed: u64) -> (u64, Evidence);

    /// Returns whether counted runs with the same seed can go on from a copy of one boot.
    fn shares_boots(&self) -> bool;

    /// Repeats a run that fails, and returns the lines that may explain it beyond its story.
    fn diagnose(&self, seed: u64) -> Vec<String>;

    /// Writes the history of a run, and the log and the disk of each machine, into a folder. It repeats that run, unless it
    /// was the last that was counted and has failed. Returns whether a power failure has lost data there on the strictest disk.
    ///
    /// # Errors
    /// If a file cannot be written.
    fn export(&self, seed: u64, folder: &Path) -> std::io::Result<bool>;

    /// Returns the seed and the simulated time of a run that was cancelled, if there is one. [`export`](Self::export) then
    /// writes what that run had done.
    fn cancelled(&self) -> Option<(u64, Time)>;

    /// Returns the names of the real files that its runs have read.
    fn files_read(&self) -> BTreeSet<String>;

    /// Returns the digest of the real file with such a name.
    fn digest(&self, name: &str) -> Option<String>;

    /// Returns whether its first program is a job. That then draws the faults of a search.
    fn has_job(&self) -> bool;

    /// Returns the faults of the job's case with this number, from 0. `None` if there is nothing to hit.
    fn draw_faults(&self, number: u64, only: Option<&[&str]>) -> Option<Vec<JobFault>>;
}

/// The search of `synod test`.
#[doc(hidden)]
#[derive(Clone, Default, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "MachineSearch")]
pub struct SearchKeys {
    /// Number of runs, in place of the budget of work.
    pub runs: Option<u64>,
    /// Kinds of fault that are drawn, such as `["crash", "partition"]`.
    pub faults: Option<Vec<String>>,
    /// The search goes on past each failure that has one of these texts in its message or its story.
    pub known: Option<Vec<String>>,
}
