//! The keys of a file of machines.

use std::collections::BTreeMap;
use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::fault::Incident;
use sim_core::machine::SearchKeys;
use sim_core::providers::Providers;
use sim_core::time::Duration;
use sim_core::transactions::Isolation;

use super::words::{Command, Scalar};
use crate::config::{FileSystem, Tearing};
use crate::job::keys::{Agent, Answer, JobKeys, Tool};

const CAVEAT: &str = "Computing takes no time here, so real boots and recoveries last longer.";

/// Settings of machines that execute real programs.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-caveat" = CAVEAT, "x-features" = [{ "routing": "random" }]))]
pub(super) struct Keys {
    /// The machines, in groups that execute the same command.
    #[schemars(extend("x-drawn" = false))]
    pub(super) machine: Vec<Group>,
    /// The program that makes the operations.
    #[schemars(extend("x-drawn" = false))]
    pub(super) client: Option<Client>,
    /// The commands that an operator runs on the machines.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) operator: Option<Operator>,
    /// A program that calls models and tools, ends, and prints a result. It is the first machine.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) job: Option<JobKeys>,
    /// The models of that job. Without any, the provider serves all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) agent: Vec<Agent>,
    /// The limits and the outage of their providers.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) providers: Option<Providers>,
    /// What the models answer.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) script: Vec<Answer>,
    /// The endpoints at which the job has effects.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) tool: Vec<Tool>,
    /// Faults that hit single requests of the job.
    // The settings of a run have them among its faults.
    #[serde(skip_serializing)]
    #[schemars(extend("x-drawn" = false))]
    pub(super) incident: Vec<Incident>,
    /// Values for `{{name}}` in commands, variables and files.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) vars: BTreeMap<String, Scalar>,
    /// How `synod test` searches.
    #[schemars(extend("x-drawn" = false))]
    pub(super) search: Option<SearchKeys>,
    /// About the longest timeout of the programs. Runs and faults last a few times as long.
    #[schemars(extend("x-drawn" = false))]
    pub(super) timescale: Duration,
    /// Time before the first operation and the first drawn fault.
    #[schemars(extend("x-drawn" = false))]
    pub(super) start_up: Duration,
    /// Which host each operation names.
    pub(super) routing: Routing,
    /// Whether each host that the clients ask must serve them; false for followers that reject, and for standbys.
    #[schemars(extend("x-drawn" = false))]
    pub(super) all_serve: bool,
    /// Regular expression for the line with which a machine becomes the leader. A group in it gives the term.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) leader: Option<String>,
    /// Regular expression for the line with which a leader steps down.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) follower: Option<String>,
    /// Regular expressions that no printed line may match.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) never: Vec<String>,
    /// Regular expressions that some printed line of some run must match.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) sometimes: Vec<String>,
    /// Time from the SIGTERM of a `stop` or a `deploy` until its SIGKILL; by default 10 timescales.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) grace: Option<Duration>,
    /// Regular expression for a command line. With it, `kill` hits one such process, and not all of a machine.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) kill_process: Option<String>,
    /// System calls that get an error where they cannot be simulated, and do not fail the run.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) decline: Vec<String>,
    /// Date at which a run starts, in seconds since 1970; by default in September 2001.
    #[schemars(extend("x-drawn" = false))]
    pub(super) unix_time: Option<u32>,
    /// Processor time that a program may use between two system calls.
    #[schemars(extend("x-drawn" = false))]
    pub(super) work_limit: Duration,
    /// Which guarantees the file system gives beyond those of POSIX.
    #[schemars(extend("x-drawn" = false))]
    pub(super) file_system: FileSystem,
    /// What a power failure keeps of unsynced writes.
    #[schemars(extend("x-drawn" = false))]
    pub(super) tearing: Tearing,
    /// Whether a power failure loses all that it may, and not a drawn part of that.
    #[schemars(extend("x-drawn" = false))]
    pub(super) loses_all: bool,
    /// Whether the pages that a failed sync has dropped can still be read after a restart of the process.
    #[schemars(extend("x-drawn" = false))]
    pub(super) stale_pages: bool,
    /// Whether a single small write to a connection may arrive in parts.
    #[schemars(extend("x-drawn" = false))]
    pub(super) split_writes: bool,
    /// Whether threads stall as on a busy machine, or the only places in the code at which they do. A search tries both.
    #[serde(skip_serializing_if = "Stalls::are_off")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) stalls: Stalls,
    /// Whether runs share boots of the cluster and first starts of programs; by default they do.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) snapshot: Option<bool>,
    /// Working directory of the programs, relative to the scenario.
    #[schemars(extend("x-drawn" = false))]
    pub(super) folder: PathBuf,
    /// Digests of the files that the commands name; Synod writes them.
    #[schemars(extend("x-drawn" = false))]
    files: BTreeMap<String, String>,
}

impl Default for Keys {
    fn default() -> Self {
        Self {
            machine: Vec::new(),
            client: None,
            operator: None,
            job: None,
            agent: Vec::new(),
            providers: None,
            script: Vec::new(),
            tool: Vec::new(),
            incident: Vec::new(),
            vars: BTreeMap::new(),
            search: None,
            timescale: Duration::from_secs(1),
            start_up: Duration::from_secs(1),
            routing: Routing::Failover,
            all_serve: true,
            leader: None,
            follower: None,
            never: Vec::new(),
            sometimes: Vec::new(),
            grace: None,
            kill_process: None,
            decline: Vec::new(),
            unix_time: None,
            work_limit: Duration::from_secs(20),
            file_system: FileSystem::Posix,
            tearing: Tearing::Sectors,
            loses_all: false,
            stale_pages: false,
            split_writes: true,
            stalls: Stalls::Anywhere(false),
            snapshot: None,
            folder: PathBuf::from("."),
            files: BTreeMap::new(),
        }
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "write true, false, or a list of functions such as [\"new_id\"]")]
#[schemars(inline)]
pub(super) enum Stalls {
    Anywhere(bool),
    At(Vec<String>),
}

impl Stalls {
    pub(super) const fn are_off(&self) -> bool {
        matches!(self, Self::Anywhere(false))
    }
}

/// Machines that execute the same command.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "MachineGroup")]
pub(super) struct Group {
    /// Host name; with `count`, the number of each machine follows it.
    pub(super) name: String,
    /// Number of machines.
    pub(super) count: Option<u32>,
    /// What runs at each boot, and after each kill.
    pub(super) command: Command,
    /// What runs once and without faults, to prepare the disk.
    pub(super) prepare: Option<Command>,
    /// Earlier host whose prepared disk each of these machines begins with.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) copy_of: Option<String>,
    /// User of both commands; by default root.
    pub(super) user: Option<String>,
    /// Variables of the environment. None is inherited.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) env: BTreeMap<String, Scalar>,
    /// Files on the new disk, each with its text.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) files: BTreeMap<String, Scalar>,
    /// Empty directories on the new disk. They hide real ones.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) directories: Vec<String>,
    /// Memory of each machine, such as `512MiB`; by default 8 GiB.
    #[serde(default, deserialize_with = "sim_core::bytes::size")]
    #[schemars(schema_with = "sim_core::bytes::schema")]
    pub(super) memory: Option<u64>,
    /// Most processes that each machine can have at once; by default 256.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) processes: Option<u32>,
    /// Whether the command may exit with success.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) may_exit: bool,
    /// Whether the command is repeated until it has succeeded, and then never runs again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) once: bool,
}

impl Group {
    /// The texts that are filled in at each boot.
    pub(super) fn texts_of_boot(&self) -> Vec<Scalar> {
        self.command.texts().into_iter().chain(self.env.values().cloned()).collect()
    }

    /// Those that are filled in once, for a new disk.
    pub(super) fn texts_of_disk(&self) -> Vec<Scalar> {
        let names = self.files.keys().chain(&self.directories).cloned().map(Scalar::Text);
        names.chain(self.files.values().cloned()).collect()
    }
}

impl Keys {
    /// All texts that can have placeholders.
    pub(super) fn texts(&self) -> Vec<Scalar> {
        let mut texts = Vec::new();
        for group in self.machine.iter().chain(&self.job.as_ref().map(Group::of_job)) {
            texts.extend(group.texts_of_boot());
            texts.extend(group.texts_of_disk());
            texts.extend(group.prepare.iter().flat_map(Command::texts));
        }
        texts.extend(
            self.operator.iter().flat_map(|it| it.commands.values()).flat_map(Command::texts),
        );
        if let Some(client) = &self.client {
            let commands = client.command.iter().chain(client.commands.values());
            texts.extend(commands.flat_map(Command::texts).chain(client.env.values().cloned()));
        }
        texts
    }
}

/// Someone who logs into machines and runs commands there, such as a compaction or a backup.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "MachineOperator")]
pub(super) struct Operator {
    /// The commands by their names. Each has the user, the variables and the disk of its machine.
    pub(super) commands: BTreeMap<String, Command>,
}

/// The clients: a program that reads operations and prints answers, or a command for each operation.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "MachineClient")]
pub(super) struct Client {
    /// What each client runs for a whole run.
    pub(super) command: Option<Command>,
    /// In place of that, the command for each kind of operation, such as `read` and `write`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) commands: BTreeMap<String, Command>,
    /// Which operations it gets, and what must hold.
    pub(super) workload: Workload,
    /// Number of clients; by default 3.
    pub(super) count: Option<u32>,
    /// Name of the machines that it asks. It is needed if there are several groups.
    pub(super) asks: Option<String>,
    /// Whether the first operation of a run is `setup`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) setup: bool,
    /// Number of keys of the workloads `keys`, `append` and `stream`; by default 5.
    pub(super) keys: Option<u32>,
    /// Level that the transactions of `append` promise; by default `strict-serializable`.
    pub(super) isolation: Option<Isolation>,
    /// Whether `register` and `keys` also compare and set; by default false.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) cas: Option<bool>,
    /// Whether `stream` also deletes keys; by default false.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) deletes: Option<bool>,
    /// Whether a read of `set` may lack acknowledged values before the last round; by default true.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) stale_reads: Option<bool>,
    /// How often `queue` may deliver a value; by default `exactly-once`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) delivery: Option<Delivery>,
    /// Whether `queue` must deliver its values in order; by default true.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) ordered: Option<bool>,
    /// Variables of the environment. None is inherited.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) env: BTreeMap<String, Scalar>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "MachineWorkload")]
pub(super) enum Workload {
    /// Reads and writes of one key, which must be linearizable.
    Register,
    /// The same for several keys.
    Keys,
    /// Values are added and read, and all must be there after the last fault.
    Set,
    /// Values are enqueued and dequeued, and all must come out once and in order.
    Queue,
    /// Transactions read lists and append to them.
    Append,
    /// Changes get positions, and subscribers must get them once, in order and without a gap.
    Stream,
    /// The client chooses what it does, and checks it with assertions or with its exit status.
    Own,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "MachineDelivery")]
pub(super) enum Delivery {
    /// No value comes out twice.
    ExactlyOnce,
    /// A value may come out again, also after later ones.
    AtLeastOnce,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Routing {
    /// A client keeps to one host, and goes on to the next when an operation fails.
    Failover,
    /// Each operation draws its host.
    Random,
}
