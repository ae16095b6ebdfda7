//! Arguments of each command.

use std::path::PathBuf;

use clap::Args;
use sim_core::id::NodeId;
use sim_core::time::Duration;
use sim_core::trace::StepKind;

use crate::base::diagnostic::clean;
use crate::base::seeds::Seeds;
use crate::debug::shrink::{MOST_TRIES, OTHERS};
use crate::formats::history::model::Model;
use crate::load::scenario::Overrides;
use crate::runs::precision::Precision;
use crate::runs::shard::Shard;
use crate::runs::verify::Verify;

use super::words::{Export, Topic, step_kinds};

/// Which scenario, and what is laid over it.
#[derive(Args, Debug)]
pub struct ScenarioArgs {
    /// A protocol, a system, a file, a name from `synod list scenarios`, or - for standard input. Settings
    /// and faults follow as words: loss=5% crash=leader.
    pub scenario: String,
    #[command(flatten)]
    /// What is laid over it.
    pub over: OverArgs,
}

/// What is laid over scenarios.
#[derive(Args, Clone, Debug)]
pub struct OverArgs {
    /// Set one key, e.g. network.loss=5%.
    #[arg(long, value_name = "KEY=VALUE")]
    pub set: Vec<String>,
    /// Apply a profile of the scenario: its settings replace those of the file.
    #[arg(long)]
    pub profile: Option<String>,
}

impl OverArgs {
    pub(crate) fn overrides(&self) -> Overrides {
        Overrides { set: self.set.clone(), over: Vec::new(), profile: self.profile.clone() }
    }
}

/// On how many threads.
#[derive(Args, Clone, Copy, Debug)]
pub struct ThreadArgs {
    /// Number of threads; one per processor by default.
    #[arg(short, long, value_parser = jobs)]
    pub jobs: Option<usize>,
}

/// One run: what `run` takes, and what `trace` looks at.
#[derive(Args, Debug)]
pub struct RunArgs {
    #[command(flatten)]
    /// The scenario.
    pub scenario: ScenarioArgs,
    /// Seed of the run; by default the first seed of the scenario.
    #[arg(long, value_parser = seed)]
    pub seed: Option<u64>,
}

/// Arguments of `sweep`.
#[derive(Args, Debug)]
pub struct SweepArgs {
    /// Protocols, systems, files, names from `synod list scenarios`, or - for standard input. Settings and
    /// faults follow as words: loss=5% crash=leader.
    #[arg(required_unless_present = "resume")]
    pub scenarios: Vec<String>,
    /// Resume the sweep stored in this folder. If this version makes other runs than the stored
    /// ones, these move to a folder beside it, and all runs are made anew.
    #[arg(
        long,
        value_name = "DIR",
        conflicts_with_all = ["scenarios", "over", "set", "profile", "out", "save"]
    )]
    pub resume: Option<PathBuf>,
    /// Seeds: 0..1000, 0..=999, 17,42 or @file.
    #[arg(long)]
    pub seeds: Option<Seeds>,
    /// Run a tenth of the seeds, for a first look.
    #[arg(long, conflicts_with = "resume")]
    pub quick: bool,
    /// Sweep a key over several values: key=v1,v2 or key=lo..hi:step, both ends included.
    #[arg(long, value_name = "KEY=VALUES")]
    pub over: Vec<String>,
    #[command(flatten)]
    /// What is laid over the scenarios.
    pub laid: OverArgs,
    #[command(flatten)]
    /// On how many threads.
    pub threads: ThreadArgs,
    /// Folder for the results.
    #[arg(short, long, default_value = "results", value_name = "DIR")]
    pub out: PathBuf,
    /// Share of seeds that are run twice to check determinism. Failing runs are always run twice,
    /// except with 0%.
    #[arg(long, default_value = "1%", value_name = "PERCENT")]
    pub verify: Verify,
    /// Run only the runs with these numbers, e.g. 0..500; `synod merge` checks the expectations.
    #[arg(long, value_name = "A..B", value_parser = Shard::range, conflicts_with = "shard")]
    pub runs: Option<Shard>,
    /// Run only shard I of N, e.g. 0/4; `synod merge` checks the expectations.
    #[arg(long, value_name = "I/N")]
    pub shard: Option<Shard>,
    /// Stop when a statistic is this precise at every point, e.g. 'outage=p99 ±5%'. A shard makes
    /// its part of the next round of seeds, and `synod merge` tells whether another one is needed.
    #[arg(long, value_name = "METRIC=STAT ±P%")]
    pub until_ci: Option<Precision>,
    #[command(flatten)]
    /// What follows when all is made.
    pub ending: EndingArgs,
    /// Estimate the time and size of the sweep from a few pilot runs; write nothing.
    #[arg(long)]
    pub dry_run: bool,
    #[command(flatten)]
    /// What is kept beside the answer.
    pub keep: KeepArgs,
}

/// What is kept beside the answer.
#[derive(Args, Clone, Debug, Default)]
pub struct KeepArgs {
    /// Write the scenario that this command line stands for.
    #[arg(long, value_name = "FILE")]
    pub save: Option<PathBuf>,
    /// Draw the answer, or the metric or chart that the file is named after, e.g. latency.pdf or
    /// availability.png; also .svg.
    #[cfg(feature = "charts")]
    #[arg(long, value_name = "FILE", value_parser = picture)]
    pub chart: Option<PathBuf>,
}

#[cfg(feature = "charts")]
pub(super) fn picture(text: &str) -> Result<PathBuf, String> {
    let is_known = [".pdf", ".svg", ".png"].iter().any(|ending| text.ends_with(ending));
    is_known
        .then(|| text.into())
        .ok_or_else(|| "write a name such as latency.pdf, .svg or .png".into())
}

/// What follows when all runs are there.
#[derive(Args, Clone, Copy, Debug)]
pub struct EndingArgs {
    /// Exit with 0 whatever the expectations say.
    #[arg(long)]
    pub no_fail: bool,
    /// Write no charts and no points.csv; `synod report` creates them later.
    #[arg(long)]
    pub no_figures: bool,
    /// Shrink the failures stored in failures/, as `synod shrink` does.
    #[arg(long)]
    pub shrink: bool,
}

/// Arguments of `explore`.
#[derive(Args, Debug)]
pub struct ExploreArgs {
    #[command(flatten)]
    /// The scenario; its faults, delays and clocks have no part in it.
    pub scenario: ScenarioArgs,
    /// Most timers that fire, and requests that are repeated.
    #[arg(long, default_value_t = 3)]
    pub timeouts: u32,
    /// Most crashes of nodes.
    #[arg(long, default_value_t = 1)]
    pub crashes: u32,
    /// Most links that become slow: their messages wait while others go on.
    #[arg(long, default_value_t = 3)]
    pub delays: u32,
    /// Most messages that are lost.
    #[arg(long, default_value_t = 0)]
    pub losses: u32,
    /// Most messages that overtake earlier ones from the same node.
    #[arg(long, default_value_t = 1)]
    pub reorders: u32,
    /// Most requests of all clients.
    #[arg(long, default_value_t = 2)]
    pub requests: u32,
    /// Most of all these events together; the search begins with none, and allows one more in each step.
    #[arg(long)]
    pub events: Option<u32>,
    /// Most states for each step of the bounds.
    #[arg(long, default_value_t = 1_000_000)]
    pub states: usize,
    /// Seed of what nodes draw; default: the first one of the scenario.
    #[arg(long, value_parser = whole)]
    pub seed: Option<u64>,
    #[command(flatten)]
    /// On how many threads.
    pub threads: ThreadArgs,
    /// File for a failing order; default: NAME-order.toml.
    #[arg(short, long, value_name = "FILE")]
    pub out: Option<PathBuf>,
}

/// Arguments of `fuzz`.
#[derive(Args, Debug)]
pub struct FuzzArgs {
    #[command(flatten)]
    /// The scenario.
    pub scenario: ScenarioArgs,
    /// Most events that the search simulates; default: as many as take about a minute on two cores.
    #[arg(long, default_value_t = 100_000_000, value_parser = whole)]
    pub events: u64,
    #[command(flatten)]
    /// On how many threads.
    pub threads: ThreadArgs,
}

/// Arguments of `check`.
#[derive(Args, Debug)]
pub struct CheckArgs {
    /// History: Jepsen's EDN or log, or JSON or CSV with the same fields; also Elle's transactions.
    pub history: PathBuf,
    /// Object that was to give the answers.
    #[arg(long, value_enum, default_value_t = Model::Register)]
    pub model: Model,
    /// Whose conventions the history has.
    #[arg(long = "as", value_enum, default_value = "jepsen")]
    pub dialect: crate::formats::history::Dialect,
    /// Level that transactions were to keep; default: strict-serializable.
    #[arg(long, value_parser = ["read-committed", "snapshot-isolation", "serializable", "strict-serializable"])]
    pub isolation: Option<String>,
    /// Most states of the search for each key.
    #[arg(long, default_value_t = 10_000_000)]
    pub states: usize,
}

/// Arguments of `frontier`.
#[derive(Args, Debug)]
pub struct FrontierArgs {
    #[command(flatten)]
    /// The scenario.
    pub scenario: ScenarioArgs,
    /// Axis, e.g. protocol.nodes=4..10:1; liars and crashes are numbers of faulty nodes in place of the
    /// scenario's faults. Two axes; default: nodes, and liars or crashes.
    #[arg(long, value_name = "KEY=VALUES")]
    pub over: Vec<String>,
    /// Attack strategy of the liars to try; default: nine of them.
    #[arg(long, value_name = "STRATEGY")]
    pub attack: Vec<String>,
    /// Seeds for each cell and attack.
    #[arg(long, default_value = "0..10")]
    pub seeds: Seeds,
    #[command(flatten)]
    /// On how many threads.
    pub threads: ThreadArgs,
    /// Folder for the results.
    #[arg(short, long, value_name = "DIR", default_value = "results")]
    pub out: PathBuf,
}

/// Arguments of `merge`.
#[derive(Args, Debug)]
pub struct MergeArgs {
    /// Folders of the shards.
    #[arg(required = true, value_name = "DIR")]
    pub dirs: Vec<PathBuf>,
    /// Folder for the results.
    #[arg(short, long, default_value = "results", value_name = "DIR")]
    pub out: PathBuf,
    #[command(flatten)]
    /// What follows when all is there.
    pub ending: EndingArgs,
}

/// Arguments of `test`.
#[derive(Args, Debug)]
pub struct TestArgs {
    /// Files or folders, names or folders from `synod list scenarios`, or - for standard input.
    #[arg(required = true, value_name = "PATH")]
    pub paths: Vec<String>,
    /// Run only scenarios with this text in their path; may be given several times.
    #[arg(short = 'E', long, value_name = "TEXT")]
    pub filter: Vec<String>,
    /// Seeds for every scenario, instead of its own: 0..1000, 0..=999, 17,42 or @file.
    #[arg(long)]
    pub seeds: Option<Seeds>,
    /// Run a tenth of the seeds.
    #[arg(long)]
    pub quick: bool,
    #[command(flatten)]
    /// What is laid over the scenarios.
    pub laid: OverArgs,
    #[command(flatten)]
    /// On how many threads.
    pub threads: ThreadArgs,
    /// Write the tables of every scenario to this folder.
    #[arg(short, long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Exit with 0 whatever the expectations say.
    #[arg(long)]
    pub no_fail: bool,
    /// Write a JUnit XML report.
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Keep the report to the schema of Jenkins' xUnit plugin: without the attribute `file`, which GitLab reads.
    #[arg(long, requires = "junit")]
    pub xunit: bool,
    /// Write GitHub annotations, and append to the job summary.
    #[arg(long)]
    pub github: bool,
}

/// Arguments of `compare`.
#[derive(Args, Debug)]
pub struct CompareArgs {
    /// Folders of sweeps, or scenarios (each protocol of a scenario is one side), or with --faults
    /// protocols. All sides are compared with the first.
    #[arg(required = true, value_name = "SIDE")]
    pub sides: Vec<String>,
    /// Run each protocol, with its defaults, under the faults of this scenario.
    #[arg(long, value_name = "SCENARIO")]
    pub faults: Option<String>,
    /// Compare the values of one axis of a scenario: each is a side.
    #[arg(long, value_name = "KEY", conflicts_with = "faults")]
    pub by: Option<String>,
    /// Sweep a key over several values; for a single scenario these are the sides, unless --by names
    /// others.
    #[arg(long, value_name = "KEY=VALUES")]
    pub over: Vec<String>,
    /// Seeds for all sides: 0..1000, 0..=999, 17,42 or @file.
    #[arg(long)]
    pub seeds: Option<Seeds>,
    #[command(flatten)]
    /// What is laid over the scenarios.
    pub laid: OverArgs,
    /// Metric to compare instead of the defaults: its mean, or another statistic (failover=p50).
    #[arg(long, value_name = "METRIC[=STAT]")]
    pub metric: Vec<String>,
    /// Pass only if a change stays within a limit, e.g. 'outage=p99 +5%', and the runs of all sides pass.
    /// With `status`, only the latter.
    #[arg(long, value_name = "METRIC=STAT LIMIT")]
    pub fail_on: Vec<String>,
    #[command(flatten)]
    /// On how many threads.
    pub threads: ThreadArgs,
    /// Run a tenth of the seeds, for a first look.
    #[arg(long)]
    pub quick: bool,
    #[command(flatten)]
    /// What is kept beside the answer.
    pub keep: KeepArgs,
    /// Write compare.csv to this folder.
    #[arg(short, long, value_name = "DIR")]
    pub out: Option<PathBuf>,
}

/// Arguments of `trace`.
#[derive(Args, Debug)]
pub struct TraceArgs {
    #[command(flatten)]
    /// The run.
    pub run: RunArgs,
    /// Which run of a sweep, whose folder stands in the place of the scenario; by default its first failure.
    #[arg(long = "run", value_name = "RUN", value_parser = whole, conflicts_with_all = ["seed", "set", "profile"])]
    pub number: Option<u64>,
    /// Show every step instead of the story.
    #[arg(long)]
    pub all: bool,
    /// Save the run to this file for `synod replay`, and do not show it.
    #[arg(
        long,
        value_name = "FILE",
        conflicts_with_all = ["from", "to", "node", "kind", "cause", "export", "out"]
    )]
    pub save: Option<PathBuf>,
    /// Write a decision record in Markdown, to this file or to stdout.
    #[arg(
        long,
        value_name = "FILE",
        num_args = 0..=1,
        conflicts_with_all = ["save", "from", "to", "node", "kind", "cause", "export", "out"]
    )]
    pub record: Option<Option<PathBuf>>,
    #[command(flatten)]
    /// What of it is shown.
    pub view: ViewArgs,
}

/// Arguments of `replay`.
#[derive(Args, Debug)]
pub struct ReplayArgs {
    /// Trace written by `synod trace --save`, or the folder of a sweep.
    pub from_where: PathBuf,
    /// Which run of the sweep.
    #[arg(long, value_name = "RUN", value_parser = whole)]
    pub run: Option<u64>,
    /// Show the first event in which this trace differs.
    #[arg(
        long,
        value_name = "FILE",
        conflicts_with_all = [
            "run", "bisect", "from", "to", "node", "kind", "cause", "export", "out"
        ]
    )]
    pub diff: Option<PathBuf>,
    /// Use the exit codes of `git bisect run`: 0 if the failure is gone, 125 if the run fails in
    /// another way or cannot be repeated, else the code of its verdict.
    #[arg(long)]
    pub bisect: bool,
    #[command(flatten)]
    /// What of it is shown; nothing if none of these is given.
    pub view: ViewArgs,
}

/// What of a run is shown, and how.
#[derive(Args, Clone, Debug)]
pub struct ViewArgs {
    /// Show events from this time on.
    #[arg(long, value_name = "TIME")]
    pub from: Option<Duration>,
    /// Show events up to this time.
    #[arg(long, value_name = "TIME")]
    pub to: Option<Duration>,
    /// Show only events at this node; may be given several times.
    #[arg(long)]
    pub node: Vec<NodeId>,
    /// Show only steps of this kind; may be given several times.
    #[arg(long, value_parser = step_kinds())]
    pub kind: Vec<StepKind>,
    /// Show only the causal past of this event (happened-before).
    #[arg(long, value_name = "EVENT", value_parser = whole)]
    pub cause: Option<u64>,
    /// Write the trace in the format of another tool.
    #[arg(long, value_enum)]
    pub export: Option<Export>,
    /// File for the export; stdout by default.
    #[arg(short, long, value_name = "FILE", requires = "export")]
    pub out: Option<PathBuf>,
}

impl ViewArgs {
    /// Whether anything of the run is asked for.
    pub fn is_wanted(&self) -> bool {
        let window = self.from.is_some() || self.to.is_some() || self.cause.is_some();
        let steps = !self.node.is_empty() || !self.kind.is_empty();
        window || steps || self.export.is_some()
    }
}

/// Arguments of `shrink`.
#[derive(Args, Debug)]
pub struct ShrinkArgs {
    #[command(flatten)]
    /// The scenario, or with --run the folder of a sweep.
    pub scenario: ScenarioArgs,
    /// Seed of the failing run; by default the first seed of the scenario.
    #[arg(long, value_parser = seed)]
    pub seed: Option<u64>,
    /// Which run of the sweep.
    #[arg(
        long,
        value_name = "RUN",
        value_parser = whole,
        conflicts_with_all = ["seed", "set", "profile"]
    )]
    pub run: Option<u64>,
    /// Other seeds to try when a smaller scenario does not fail with its own; none with 0..0.
    #[arg(long, default_value_t = OTHERS)]
    pub seeds: Seeds,
    /// Maximum number of smaller scenarios to try.
    #[arg(long, default_value_t = MOST_TRIES, value_name = "COUNT", value_parser = whole)]
    pub tries: u64,
    #[command(flatten)]
    /// On how many threads.
    pub threads: ThreadArgs,
    /// Mark the failure as known: the file then reports it, and fails when it is gone.
    #[arg(long, value_name = "TEXT")]
    pub known: Option<String>,
    /// File for the shrunk scenario; stdout by default.
    #[arg(short, long, value_name = "FILE")]
    pub out: Option<PathBuf>,
}

/// Arguments of `fmt`.
#[derive(Args, Debug)]
pub struct FmtArgs {
    /// Files or folders.
    #[arg(required = true, value_name = "PATH")]
    pub paths: Vec<String>,
    /// Write nothing; exit with 12 if a file would change.
    #[arg(long)]
    pub check: bool,
}

/// Arguments of `list`.
#[derive(Args, Debug)]
pub struct ListArgs {
    /// Topic to list; all topics by default.
    #[arg(value_enum)]
    pub topic: Option<Topic>,
}

/// Arguments of `explain`.
#[derive(Args, Debug)]
pub struct ExplainArgs {
    #[command(flatten)]
    /// The scenario.
    pub scenario: ScenarioArgs,
    /// Sweep a key over several values.
    #[arg(long, value_name = "KEY=VALUES")]
    pub over: Vec<String>,
    /// Show only this section, e.g. network.
    #[arg(long)]
    pub section: Option<String>,
}

/// Arguments of `completions`.
#[derive(Args, Debug)]
pub struct CompletionsArgs {
    /// Shell to write the script for.
    #[arg(value_enum)]
    pub shell: clap_complete::Shell,
}

/// Arguments of `man`.
#[derive(Args, Debug)]
pub struct ManArgs {
    /// Command to describe; the program itself by default.
    pub verb: Option<String>,
    /// Folder to write all pages to.
    #[arg(short, long, value_name = "DIR", conflicts_with = "verb")]
    pub out: Option<PathBuf>,
}

/// Arguments of `report`.
#[derive(Args, Debug)]
pub struct ReportArgs {
    /// Folder of a sweep, e.g. results/latest.
    pub dir: PathBuf,
    /// Chart to add to those of the folder, as a metric, a name or with the keys that `chart` has in a scenario,
    /// e.g. --chart 'y = "unavailable_ms", x = "network.loss", width = "85mm"'; or a file to write, e.g.
    /// availability.png. Can be repeated.
    #[arg(long, value_name = "KEYS")]
    pub chart: Vec<String>,
    /// Also draw all charts onto one sheet for each preset, light and dark.
    #[arg(long)]
    pub contact_sheet: bool,
}

impl SweepArgs {
    /// The runs that are to be made, if not all.
    pub fn share(&self) -> Option<Shard> {
        self.shard.or(self.runs)
    }
}

/// A whole number of at least 0.
fn whole(text: &str) -> Result<u64, String> {
    text.parse().map_err(|_| format!("`{}` is not a whole number, e.g. 7", clean(text)))
}

fn seed(text: &str) -> Result<u64, String> {
    let many = "; to run many seeds, use the command sweep with --seeds 0..100";
    whole(text).map_err(|error| if text.contains("..") { error + many } else { error })
}

fn jobs(text: &str) -> Result<usize, String> {
    let jobs = whole(text)?;
    usize::try_from(jobs).map_err(|_| format!("`{jobs}` threads are too many"))
}
