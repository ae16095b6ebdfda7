//! The keys of `[protocol]` for a program.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use records::secrets;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::digest::Digest;
use sim_core::id::Cluster;
use sim_core::order::Order as _;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;
use sim_core::transactions::Isolation;

use crate::topology::Topology;

/// The most nodes, since each is a process.
const MOST_NODES: u32 = 100;

/// The most files of a folder that get a digest.
const MOST_FILES: usize = 200;

/// What clients ask, by the name of Maelstrom's workload.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Kind {
    Echo,
    UniqueIds,
    Broadcast,
    GSet,
    GCounter,
    PnCounter,
    #[serde(alias = "lin-kv")]
    Kv,
    TxnListAppend,
    TxnRwRegister,
    Kafka,
}

/// The clock of a program.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Clock {
    Virtual,
    Real,
}

/// The form of the lines.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Wire {
    Synod,
    Maelstrom,
}

/// A variable of a program.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "\"NAME=value\", or { name = \"NAME\", from_env = \"NAME\" }")]
pub(crate) enum Variable {
    Written(String),
    /// Its value is never stored, and is masked in all output.
    Outside {
        name: String,
        from_env: String,
    },
}

impl Variable {
    /// Its name and its value.
    pub(crate) fn resolved(&self) -> Result<(&str, String), String> {
        match self {
            Self::Written(text) => {
                let (name, value) = text.split_once('=').unwrap_or((text, ""));
                Ok((name, value.to_owned()))
            }
            Self::Outside { name, from_env } => {
                Ok((name, secrets::value(from_env).ok_or_else(|| secrets::unset(&[from_env]))?))
            }
        }
    }
}

/// Settings of a program.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Config {
    /// The program and its arguments.
    pub(crate) command: Vec<String>,
    /// What clients ask, and what must hold.
    #[schemars(extend("x-drawn" = false))]
    pub(crate) problem: Option<Kind>,
    /// Level of isolation that its transactions promise.
    #[schemars(extend("x-drawn" = false))]
    pub(crate) isolation: Isolation,
    /// Form of the lines: `maelstrom` for a node that was written for Maelstrom; by default `synod`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(crate) wire: Option<Wire>,
    /// Share of the requests that must succeed: `total`, or such as `99%`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(crate) availability: Option<String>,
    /// Folder in which the command runs, relative to the scenario.
    pub(crate) folder: PathBuf,
    /// Variables of its environment, each as `NAME=value` or from a variable of the caller.
    pub(crate) environment: Vec<Variable>,
    /// Whether it inherits the caller's variables, except those that Synod fixes; default: only `PATH` and `HOME`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(crate) inherit_environment: Option<bool>,
    /// Whether it writes to a disk, and so promises to survive restarts.
    #[schemars(extend("x-drawn" = false))]
    pub(crate) disk: bool,
    /// Its clock: `real` for programs that never say `done`, whose runs cannot be repeated.
    #[schemars(extend("x-drawn" = false))]
    pub(crate) time: Clock,
    /// Neighbours that the workload `broadcast` suggests.
    #[schemars(extend("x-drawn" = false))]
    pub(crate) topology: Topology,
    /// Longest timeout of the program. When faults strike and how long a run waits follow from it.
    #[schemars(extend("x-drawn" = false))]
    pub(crate) timeout: Duration,
    /// Processor time that it may use on one line.
    #[schemars(extend("x-drawn" = false))]
    pub(crate) work_limit: Duration,
    /// Names of the coverage marks that it claims.
    pub(crate) marks: Vec<String>,
    /// Names of the metrics that it claims.
    pub(crate) metrics: Vec<String>,
    /// Digests of its files when the runs were made; Synod writes them.
    pub(crate) files: BTreeMap<String, String>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            command: Vec::new(),
            problem: None,
            isolation: Isolation::StrictSerializable,
            wire: None,
            availability: None,
            folder: PathBuf::from("."),
            environment: Vec::new(),
            inherit_environment: None,
            disk: false,
            time: Clock::Virtual,
            topology: Topology::Grid,
            timeout: Duration::from_millis(500),
            work_limit: Duration::from_secs(10),
            marks: Vec::new(),
            metrics: Vec::new(),
            files: BTreeMap::new(),
        }
    }
}

impl Config {
    pub(crate) fn is_maelstrom(&self) -> bool {
        self.wire == Some(Wire::Maelstrom)
    }

    /// The share of the requests that must succeed, if a valid one is set.
    pub(crate) fn least_share(&self) -> Option<f64> {
        match self.availability.as_deref()? {
            "total" => Some(1.0),
            share => {
                let percent: f64 = share.strip_suffix('%')?.trim().parse().ok()?;
                (0.0..=100.0).contains(&percent).then_some(percent / 100.0)
            }
        }
    }

    pub(crate) fn errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        let is_name = |name: &String| {
            !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
        };
        let is_taken =
            |name: &String| sim_core::outcome::Metrics::COLUMNS.iter().any(|it| it.name == name);
        let checks = [
            (self.command.is_empty(), "command", "write command = [\"python3\", \"node.py\"]".to_owned()),
            (self.problem.is_none(), "problem", "write problem = \"kv\", or echo, unique-ids, broadcast, g-set, g-counter, pn-counter, txn-list-append, txn-rw-register, kafka".to_owned()),
            (self.availability.is_some() && self.least_share().is_none(), "availability", "write \"total\", or a share from \"0%\" to \"100%\"".to_owned()),
            (cluster.n > MOST_NODES, "nodes", format!("a program can have at most {MOST_NODES} nodes")),
            (self.environment.iter().any(|it| matches!(it, Variable::Written(text) if !text.contains('='))), "environment", "write each as \"NAME=value\"".to_owned()),
            (!self.marks.iter().all(is_name), "marks", "a name has letters, digits and _".to_owned()),
            (!self.metrics.iter().all(is_name) || self.metrics.iter().any(is_taken), "metrics", "a name has letters, digits and _, and is none of Synod's".to_owned()),
        ];
        let wrong = checks.into_iter().filter(|check| check.0);
        wrong
            .map(|(_, key, reason)| ConfigError { path: key.to_owned(), reason, runnable: false })
            .collect()
    }

    /// The files that are no longer as they were when the runs were made.
    pub(crate) fn changed(&self) -> Vec<&str> {
        let differs = |(name, then): &(&String, &String)| {
            digest(&self.folder.join(name)).as_ref() != Some(then)
        };
        self.files.iter().filter(differs).map(|(name, _)| name.as_str()).collect()
    }
}

/// The digest of a file, if it can be read.
pub fn digest(file: &Path) -> Option<String> {
    let bytes = file.is_file().then(|| fs::read(file).ok())??;
    Some(format!("{:016x}", Digest::of(&bytes)))
}

/// Digests of the files that a command names, and of those beside them with the same ending, which it may import.
pub fn digests(folder: &Path, command: &[String]) -> BTreeMap<String, String> {
    let mut names: Vec<PathBuf> =
        command.iter().map(PathBuf::from).filter(|it| folder.join(it).is_file()).collect();
    for named in names.clone().iter().filter(|it| it.extension().is_some()) {
        let beside =
            fs::read_dir(folder.join(named).with_file_name("")).into_iter().flatten().flatten();
        let beside = beside.map(|it| named.with_file_name(it.file_name()));
        let mut beside: Vec<PathBuf> =
            beside.filter(|it| it.extension() == named.extension()).collect();
        beside.order();
        names.extend(beside.into_iter().take(MOST_FILES));
    }
    names
        .iter()
        .filter_map(|name| Some((name.display().to_string(), digest(&folder.join(name))?)))
        .collect()
}
