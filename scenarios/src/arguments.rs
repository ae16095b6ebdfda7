//! The arguments of the commands, as clap reads them. None of these types is public, so each can get a field.

pub(crate) mod maelstrom;
mod words;

use std::path::PathBuf;

use clap::Args;
use sim_core::id::NodeId;
use sim_core::time::Duration;
use sim_core::trace::StepKind;

use crate::base::diagnostic::clean;
use crate::base::edit::{Edit, Edits};
use crate::base::error::Error;
use crate::base::seeds::Seeds;
use crate::base::terminal::{ExtraRuns, Terminal};
use crate::formats::history::choice::Object;
use crate::runs::precision::Precision;
use crate::runs::shard::Shard;
use crate::runs::verify::Verify;
use crate::search::shrink::{MOST_TRIES, OTHERS};

pub(crate) use self::words::{Color, Export, Format, Topic};
pub(crate) use self::words::{Listing, step_kinds};

// Which scenario, and what is laid over it.
#[derive(Args, Debug)]
pub(crate) struct ScenarioArgs {
    /// A protocol, a system, a file, a name from `synod list scenarios`, or - for standard input.
    #[arg(index = 1)]
    pub(crate) scenario: String,
    /// Settings and faults: loss=5% crash=leader.
    #[arg(index = 2)]
    pub(crate) words: Vec<String>,
    #[command(flatten)]
    pub(crate) over: OverArgs,
}

// What is laid over scenarios.
#[derive(Args, Clone, Debug, Default)]
pub(crate) struct OverArgs {
    /// Set one key, e.g. network.loss=5%.
    #[arg(long, value_name = "KEY=VALUE")]
    pub(crate) set: Vec<Edit>,
    /// Apply a profile of the scenario: its settings replace those of the file.
    #[arg(long)]
    pub(crate) profile: Option<String>,
    #[command(flatten)]
    pub(crate) selection: SelectionArgs,
    /// The plain words, once they are read: each, and as errors quote them.
    #[arg(skip)]
    pub(crate) typed: Vec<String>,
    #[arg(skip)]
    pub(crate) line: Option<String>,
}

impl OverArgs {
    pub(crate) fn edits(&self) -> Edits {
        self.edits_with(&[])
    }

    pub(crate) fn edits_with(&self, axes: &[Edit]) -> Edits {
        let Self { set, profile, line, .. } = self.clone();
        Edits { set, over: axes.to_vec(), profile, line }
    }
}

#[derive(Args, Clone, Debug, Default)]
pub(crate) struct SelectionArgs {
    /// Take only the configuration with this label, preset or protocol; may be given several times.
    #[arg(long, value_name = "NAME")]
    pub(crate) only: Vec<String>,
}

// For the commands that open stored runs.
#[derive(Args, Debug, Default)]
pub(crate) struct MovedArgs {
    /// Folder of the program of stored runs, if it has moved.
    #[arg(long, value_name = "DIR")]
    program_folder: Option<PathBuf>,
}

impl MovedArgs {
    pub(crate) fn apply(&self) -> Result<(), Error> {
        self.program_folder.as_deref().map_or(Ok(()), crate::load::moved::name_folder)
    }
}

// For the commands that repeat stored runs.
#[derive(Args, Debug, Default)]
pub(crate) struct StoredArgs {
    #[command(flatten)]
    pub(crate) moved: MovedArgs,
    /// Execute the commands in stored runs. Without this they are only shown.
    #[arg(long)]
    pub(crate) allow_commands: bool,
}

// For the commands that check their first screen.
#[derive(Args, Debug, Default)]
pub(crate) struct ExtraRunArgs {
    /// Make no extra runs: none without the faults, without a setting, or with other defaults.
    #[arg(long)]
    no_extra_runs: bool,
    /// Lift the bound on extra runs: try every default, on all seeds, also for JSON.
    #[arg(long, conflicts_with = "no_extra_runs")]
    all_extra_runs: bool,
}

impl ExtraRunArgs {
    pub(crate) fn apply(&self, terminal: &mut Terminal) {
        if self.no_extra_runs {
            terminal.set_extra_runs(ExtraRuns::None);
        } else if self.all_extra_runs {
            terminal.set_extra_runs(ExtraRuns::All);
        }
    }
}

// On how many threads.
#[derive(Args, Clone, Copy, Debug, Default)]
pub(crate) struct ThreadArgs {
    /// Number of threads; one per processor by default.
    #[arg(short, long, value_parser = jobs)]
    pub(crate) jobs: Option<usize>,
}

#[derive(Args, Debug)]
pub(crate) struct RunArgs {
    #[command(flatten)]
    pub(crate) scenario: ScenarioArgs,
    /// Seed of the run; by default the first seed of the scenario.
    #[arg(long, value_parser = seed)]
    pub(crate) seed: Option<u64>,
    #[command(flatten)]
    pub(crate) extra: ExtraRunArgs,
}

#[derive(Args, Debug)]
pub(crate) struct SweepArgs {
    /// Protocols, systems, files, names from `synod list scenarios`, or - for standard input. Settings and
    /// faults follow as words: loss=5% crash=leader.
    #[arg(required_unless_present = "resume")]
    pub(crate) scenarios: Vec<String>,
    /// Resume the sweep stored in this folder. If this version makes other runs than the stored
    /// ones, these move to a folder beside it, and all runs are made anew.
    #[arg(
        long,
        value_name = "DIR",
        conflicts_with_all = ["scenarios", "over", "set", "profile", "only", "out", "save"]
    )]
    pub(crate) resume: Option<PathBuf>,
    /// Seeds: 0..1000, 0..=999, 17,42 or @file.
    #[arg(long)]
    pub(crate) seeds: Option<Seeds>,
    /// Run a tenth of the seeds, for a first look.
    #[arg(long, conflicts_with = "resume")]
    pub(crate) quick: bool,
    /// Sweep a key over several values: key=v1,v2 or key=lo..hi:step, both ends included.
    #[arg(long, value_name = "KEY=VALUES")]
    pub(crate) over: Vec<Edit>,
    #[command(flatten)]
    pub(crate) laid: OverArgs,
    #[command(flatten)]
    pub(crate) threads: ThreadArgs,
    /// Folder for the results.
    #[arg(short, long, default_value = "results", value_name = "DIR")]
    pub(crate) out: PathBuf,
    /// Share of seeds that are run twice to check determinism. Failing runs are always run twice,
    /// except with 0%.
    #[arg(long, default_value = "1%", value_name = "PERCENT")]
    pub(crate) verify: Verify,
    /// Run only the runs with these numbers, e.g. 0..500; `synod merge` checks the expectations.
    #[arg(long, value_name = "A..B", value_parser = Shard::range, conflicts_with = "shard")]
    pub(crate) runs: Option<Shard>,
    /// Run only shard I of N, e.g. 0/4; `synod merge` checks the expectations.
    #[arg(long, value_name = "I/N")]
    pub(crate) shard: Option<Shard>,
    /// Stop when a statistic is this precise at every point, e.g. 'outage=p99 ±5%'. A shard makes
    /// its part of the next round of seeds, and `synod merge` tells whether another one is needed.
    #[arg(long, value_name = "METRIC=STAT ±P%")]
    pub(crate) until_ci: Option<Precision>,
    #[command(flatten)]
    pub(crate) ending: EndingArgs,
    /// Estimate the time and size of the sweep from a few pilot runs; write nothing.
    #[arg(long)]
    pub(crate) dry_run: bool,
    #[command(flatten)]
    pub(crate) keep: KeepArgs,
    #[command(flatten)]
    pub(crate) stored: StoredArgs,
    #[command(flatten)]
    pub(crate) extra: ExtraRunArgs,
}

// What is kept beside the answer.
#[derive(Args, Clone, Debug, Default)]
pub(crate) struct KeepArgs {
    /// Write the scenario that this command line stands for.
    #[arg(long, value_name = "FILE")]
    pub(crate) save: Option<PathBuf>,
    /// Draw the answer, or the metric or chart that the file is named after, e.g. latency.pdf or
    /// availability.png; also .svg.
    #[cfg(feature = "charts")]
    #[arg(long, value_name = "FILE", value_parser = picture)]
    pub(crate) chart: Option<PathBuf>,
}

#[cfg(feature = "charts")]
pub(crate) fn picture(text: &str) -> Result<PathBuf, String> {
    let is_known = [".pdf", ".svg", ".png"].iter().any(|ending| text.ends_with(ending));
    is_known
        .then(|| text.into())
        .ok_or_else(|| "write a name such as latency.pdf, .svg or .png".into())
}

// What follows when all runs are there.
#[derive(Args, Clone, Copy, Debug)]
pub(crate) struct EndingArgs {
    /// Write no charts and no points.csv; `synod report` creates them later.
    #[arg(long)]
    pub(crate) no_figures: bool,
    /// Shrink the failures stored in failures/, as `synod shrink` does.
    #[arg(long)]
    pub(crate) shrink: bool,
}

#[derive(Args, Debug)]
pub(crate) struct ExploreArgs {
    #[command(flatten)]
    pub(crate) scenario: ScenarioArgs,
    /// Most timers that fire, and requests that are repeated.
    #[arg(long, default_value_t = 3)]
    pub(crate) timeouts: u32,
    /// Most crashes of nodes.
    #[arg(long, default_value_t = 1)]
    pub(crate) crashes: u32,
    /// Most links that become slow: their messages wait while others go on.
    #[arg(long, default_value_t = 3)]
    pub(crate) delays: u32,
    /// Most messages that are lost.
    #[arg(long, default_value_t = 0)]
    pub(crate) losses: u32,
    /// Most messages that overtake earlier ones from the same node.
    #[arg(long, default_value_t = 1)]
    pub(crate) reorders: u32,
    /// Most requests of all clients.
    #[arg(long, default_value_t = 2)]
    pub(crate) requests: u32,
    /// Most of all these events together; the search begins with none, and allows one more in each step.
    #[arg(long)]
    pub(crate) events: Option<u32>,
    /// Most states for each step of the bounds.
    #[arg(long, default_value_t = 1_000_000)]
    pub(crate) states: usize,
    /// Seed of what nodes draw; default: the first one of the scenario.
    #[arg(long, value_parser = whole)]
    pub(crate) seed: Option<u64>,
    #[command(flatten)]
    pub(crate) threads: ThreadArgs,
    /// File for a failing order; default: NAME-order.toml.
    #[arg(short, long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
}

#[derive(Args, Debug)]
pub(crate) struct FuzzArgs {
    #[command(flatten)]
    pub(crate) scenario: ScenarioArgs,
    /// Most events that the search simulates; default: as many as take about a minute on two cores.
    #[arg(long, value_parser = whole)]
    pub(crate) events: Option<u64>,
    #[command(flatten)]
    pub(crate) threads: ThreadArgs,
    /// Number of the first run; the last line of a search names the one to go on with.
    #[arg(long, default_value_t = 0)]
    pub(crate) seed: u64,
    /// Search and shrink for this long by the clock, e.g. 10m; without --events there is no other limit.
    #[arg(long, value_name = "TIME")]
    pub(crate) max_time: Option<Duration>,
    /// Folder for kept cases; default: that of the scenario. For real programs, the folder for the logs of a failure.
    #[arg(short, long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
}

#[derive(Args, Debug)]
pub(crate) struct CheckArgs {
    /// History: Jepsen's EDN or log, or JSON or CSV with the same fields; also Elle's transactions, and streams.
    pub(crate) history: PathBuf,
    /// Object that was to give the answers; by default it follows from the operations.
    #[arg(long, value_enum)]
    pub(crate) model: Option<Object>,
    /// Whose conventions the history has.
    #[arg(long = "as", value_enum, default_value = "jepsen")]
    pub(crate) dialect: crate::formats::history::Dialect,
    /// Level that transactions were to keep; default: strict-serializable.
    #[arg(long, value_parser = ["read-uncommitted", "read-committed", "snapshot-isolation", "serializable", "strict-serializable"])]
    pub(crate) isolation: Option<String>,
    /// Most states of the search for each key.
    #[arg(long, default_value_t = 10_000_000)]
    pub(crate) states: usize,
}

#[derive(Args, Debug)]
pub(crate) struct FrontierArgs {
    #[command(flatten)]
    pub(crate) scenario: ScenarioArgs,
    /// Axis, e.g. protocol.nodes=4..10:1; liars and crashes are numbers of faulty nodes in place of the
    /// scenario's faults. Two axes; default: nodes, and liars or crashes.
    #[arg(long, value_name = "KEY=VALUES")]
    pub(crate) over: Vec<Edit>,
    /// Attack strategy of the liars to try; default: nine of them.
    #[arg(long, value_name = "STRATEGY")]
    pub(crate) attack: Vec<String>,
    /// Seeds for each cell and attack.
    #[arg(long, default_value = "0..10")]
    pub(crate) seeds: Seeds,
    #[command(flatten)]
    pub(crate) threads: ThreadArgs,
    /// Folder for the results.
    #[arg(short, long, value_name = "DIR", default_value = "results")]
    pub(crate) out: PathBuf,
    /// Estimate the time from a few pilot runs; write nothing.
    #[arg(long)]
    pub(crate) dry_run: bool,
}

#[derive(Args, Debug)]
// It answers `--only` with the command that selects among merged runs.
#[command(mut_arg("only", |it| it.hide(true)))]
pub(crate) struct MergeArgs {
    /// Folders of the shards.
    #[arg(required = true, value_name = "DIR")]
    pub(crate) dirs: Vec<PathBuf>,
    /// Folder for the results.
    #[arg(short, long, default_value = "results", value_name = "DIR")]
    pub(crate) out: PathBuf,
    #[command(flatten)]
    pub(crate) ending: EndingArgs,
    #[command(flatten)]
    pub(crate) selection: SelectionArgs,
    #[command(flatten)]
    pub(crate) moved: MovedArgs,
    #[command(flatten)]
    pub(crate) extra: ExtraRunArgs,
}

#[derive(Args, Debug, Default)]
pub(crate) struct TestArgs {
    /// Files or folders, names or folders from `synod list scenarios`, or - for standard input.
    #[arg(required = true, value_name = "PATH")]
    pub(crate) paths: Vec<String>,
    /// Run only scenarios with this text in their path; may be given several times.
    #[arg(short = 'E', long, value_name = "TEXT")]
    pub(crate) filter: Vec<String>,
    /// Seeds for every scenario, instead of its own: 0..1000, 0..=999, 17,42 or @file.
    #[arg(long)]
    pub(crate) seeds: Option<Seeds>,
    /// Run a tenth of the seeds.
    #[arg(long)]
    pub(crate) quick: bool,
    /// End the search and the shrinking of each file of machines after this long by the clock, e.g. 5m.
    #[arg(long, value_name = "TIME")]
    pub(crate) max_time: Option<Duration>,
    #[command(flatten)]
    pub(crate) laid: OverArgs,
    #[command(flatten)]
    pub(crate) threads: ThreadArgs,
    /// Write the tables of every scenario to this folder.
    #[arg(short, long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
    /// Write a JUnit XML report.
    #[arg(long, value_name = "FILE")]
    pub(crate) junit: Option<PathBuf>,
    /// Keep the report to the schema of Jenkins' xUnit plugin: without the attribute `file`, which GitLab reads.
    #[arg(long, requires = "junit")]
    pub(crate) xunit: bool,
    /// Write GitHub annotations, and append to the job summary.
    #[arg(long)]
    pub(crate) github: bool,
    /// Estimate the time from a few pilot runs; write nothing.
    #[arg(long)]
    pub(crate) dry_run: bool,
}

#[derive(Args, Debug)]
pub(crate) struct CompareArgs {
    /// Folders of sweeps, or scenarios (each protocol of a scenario is one side), or with --faults
    /// protocols. All sides are compared with the first.
    #[arg(required = true, value_name = "SIDE")]
    pub(crate) sides: Vec<String>,
    /// Run each protocol, with its defaults, under the faults of this scenario.
    #[arg(long, value_name = "SCENARIO")]
    pub(crate) faults: Option<String>,
    /// Compare the values of one axis of a scenario: each is a side.
    #[arg(long, value_name = "KEY", conflicts_with = "faults")]
    pub(crate) by: Option<String>,
    /// Sweep a key over several values; for a single scenario these are the sides, unless --by names
    /// others.
    #[arg(long, value_name = "KEY=VALUES")]
    pub(crate) over: Vec<Edit>,
    /// Seeds for all sides: 0..1000, 0..=999, 17,42 or @file.
    #[arg(long)]
    pub(crate) seeds: Option<Seeds>,
    #[command(flatten)]
    pub(crate) laid: OverArgs,
    /// Metric to compare instead of the defaults: its mean, or another statistic (failover=p50).
    #[arg(long, value_name = "METRIC[=STAT]")]
    pub(crate) metric: Vec<String>,
    /// Pass only if a change stays within a limit, e.g. 'outage=p99 +5%'.
    #[arg(long, value_name = "METRIC=STAT LIMIT")]
    pub(crate) fail_on: Vec<String>,
    #[command(flatten)]
    pub(crate) threads: ThreadArgs,
    /// Run a tenth of the seeds, for a first look.
    #[arg(long)]
    pub(crate) quick: bool,
    #[command(flatten)]
    pub(crate) keep: KeepArgs,
    /// Write compare.csv to this folder.
    #[arg(short, long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) moved: MovedArgs,
    #[command(flatten)]
    pub(crate) extra: ExtraRunArgs,
    /// Write no report.
    #[arg(long)]
    #[cfg_attr(feature = "charts", arg(conflicts_with = "chart"))]
    pub(crate) no_figures: bool,
    /// Estimate the time from a few pilot runs; write nothing.
    #[arg(long)]
    pub(crate) dry_run: bool,
}

#[derive(Args, Debug)]
#[command(mut_arg("scenario", optional))]
pub(crate) struct TraceArgs {
    #[command(flatten)]
    pub(crate) scenario: ScenarioArgs,
    /// Seed of the run; by default the first seed of the scenario.
    #[arg(long, value_parser = seed)]
    pub(crate) seed: Option<u64>,
    /// Which run of a sweep, whose folder stands in the place of the scenario; by default its first failure.
    #[arg(long = "run", value_name = "RUN", value_parser = whole, conflicts_with_all = ["seed", "set", "profile", "only"])]
    pub(crate) number: Option<u64>,
    /// Show every step instead of the story.
    #[arg(long)]
    pub(crate) all: bool,
    /// Save the run to this file for `synod replay`, and do not show it.
    #[arg(
        long,
        value_name = "FILE",
        conflicts_with_all = ["from", "to", "node", "kind", "cause", "export", "out"]
    )]
    pub(crate) save: Option<PathBuf>,
    /// Write a decision record in Markdown, to this file or to stdout.
    #[arg(
        long,
        value_name = "FILE",
        num_args = 0..=1,
        conflicts_with_all = ["save", "from", "to", "node", "kind", "cause", "export", "out"]
    )]
    pub(crate) record: Option<Option<PathBuf>>,
    #[command(flatten)]
    pub(crate) view: ViewArgs,
    #[command(flatten)]
    pub(crate) stored: StoredArgs,
    /// Draw the run, with lanes for its nodes and its progress, e.g. run.png; also .svg and .pdf. --from and --to
    /// set the window.
    #[cfg(feature = "charts")]
    #[arg(
        long,
        value_name = "FILE",
        value_parser = picture,
        conflicts_with_all = ["all", "save", "record", "node", "kind", "cause", "export", "out"]
    )]
    pub(crate) chart: Option<PathBuf>,
    /// Make --chart draw a point for each request, by its latency and its outcome.
    #[cfg(feature = "charts")]
    #[arg(long, requires = "chart", conflicts_with_all = ["from", "to"])]
    pub(crate) requests: bool,
    /// Write a page that explains the run and can be sent, and open it in a browser.
    #[cfg(feature = "charts")]
    #[arg(long, conflicts_with_all = NOT_WITH_PAGE)]
    pub(crate) open: bool,
    /// Write that page to this file, e.g. failure.html.
    #[cfg(feature = "charts")]
    #[arg(long, value_name = "FILE", conflicts_with_all = NOT_WITH_PAGE)]
    pub(crate) page: Option<PathBuf>,
}

/// The options of `trace` that choose other steps or another form than those of its page.
#[cfg(feature = "charts")]
const NOT_WITH_PAGE: [&str; 11] =
    ["all", "save", "record", "chart", "from", "to", "node", "kind", "cause", "export", "out"];

#[derive(Args, Debug)]
pub(crate) struct ReplayArgs {
    /// Trace written by `synod trace --save`, or the folder of a sweep.
    pub(crate) from_where: PathBuf,
    /// Which run of the sweep.
    #[arg(long, value_name = "RUN", value_parser = whole, conflicts_with = "only")]
    pub(crate) run: Option<u64>,
    /// Show the first event in which this trace differs.
    #[arg(
        long,
        value_name = "FILE",
        conflicts_with_all = [
            "run", "only", "bisect", "from", "to", "node", "kind", "cause", "export", "out"
        ]
    )]
    pub(crate) diff: Option<PathBuf>,
    /// Use the exit codes of `git bisect run`: 0 if the failure is gone, 125 if the run fails in
    /// another way or cannot be repeated, else the code of its verdict.
    #[arg(long)]
    pub(crate) bisect: bool,
    #[command(flatten)]
    pub(crate) view: ViewArgs,
    #[command(flatten)]
    pub(crate) selection: SelectionArgs,
    #[command(flatten)]
    pub(crate) stored: StoredArgs,
}

// What of a run is shown, and how.
#[derive(Args, Clone, Debug)]
pub(crate) struct ViewArgs {
    /// Show events from this time on.
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Duration>,
    /// Show events up to this time.
    #[arg(long, value_name = "TIME")]
    pub(crate) to: Option<Duration>,
    /// Show only events at this node or agent; may be given several times.
    #[arg(id = "node", long, value_name = "NODE")]
    pub(crate) named_nodes: Vec<String>,
    /// Their numbers, once the run is known.
    #[arg(skip)]
    pub(crate) node: Vec<NodeId>,
    /// Show only steps of this kind; may be given several times.
    #[arg(long, value_parser = step_kinds())]
    pub(crate) kind: Vec<StepKind>,
    /// Show only the causal past of this event (happened-before).
    #[arg(long, value_name = "EVENT", value_parser = whole)]
    pub(crate) cause: Option<u64>,
    /// Write the trace in the format of another tool.
    #[arg(long, value_enum)]
    pub(crate) export: Option<Export>,
    /// File for the export; stdout by default.
    #[arg(short, long, value_name = "FILE", requires = "export")]
    pub(crate) out: Option<PathBuf>,
}

impl ViewArgs {
    /// Whether anything of the run is asked for.
    pub(crate) fn is_wanted(&self) -> bool {
        let window = self.from.is_some() || self.to.is_some() || self.cause.is_some();
        let steps = !self.named_nodes.is_empty() || !self.node.is_empty() || !self.kind.is_empty();
        window || steps || self.export.is_some()
    }
}

#[derive(Args, Debug)]
pub(crate) struct ShrinkArgs {
    #[command(flatten)]
    pub(crate) scenario: ScenarioArgs,
    /// Seed of the failing run; by default the first seed of the scenario.
    #[arg(long, value_parser = seed)]
    pub(crate) seed: Option<u64>,
    /// Which run of the sweep.
    #[arg(
        long,
        value_name = "RUN",
        value_parser = whole,
        conflicts_with_all = ["seed", "set", "profile", "only"]
    )]
    pub(crate) run: Option<u64>,
    /// Other seeds to try when a smaller scenario does not fail with its own; none with 0..0.
    #[arg(long, default_value_t = OTHERS)]
    pub(crate) seeds: Seeds,
    /// Maximum number of smaller scenarios to try.
    #[arg(long, default_value_t = MOST_TRIES, value_name = "COUNT", value_parser = whole)]
    pub(crate) tries: u64,
    #[command(flatten)]
    pub(crate) threads: ThreadArgs,
    /// Mark the failure as known: the file then reports it, and fails when it is gone.
    #[arg(long, value_name = "TEXT")]
    pub(crate) known: Option<String>,
    /// File for the shrunk scenario; stdout by default.
    #[arg(short, long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) stored: StoredArgs,
}

#[derive(Args, Debug)]
pub(crate) struct FmtArgs {
    /// Files or folders.
    #[arg(required = true, value_name = "PATH")]
    pub(crate) paths: Vec<String>,
    /// Write nothing; exit with 12 if a file would change.
    #[arg(long)]
    pub(crate) check: bool,
}

#[derive(Args, Debug)]
pub(crate) struct ListArgs {
    /// Topic to list; all topics by default.
    #[arg(value_enum)]
    pub(crate) topic: Option<Listing>,
}

#[derive(Args, Debug)]
#[command(mut_arg("scenario", optional))]
pub(crate) struct ExplainArgs {
    #[command(flatten)]
    pub(crate) scenario: ScenarioArgs,
    /// Sweep a key over several values.
    #[arg(long, value_name = "KEY=VALUES")]
    pub(crate) over: Vec<Edit>,
    /// Show only this section, e.g. network.
    #[arg(long)]
    pub(crate) section: Option<String>,
}

#[derive(Args, Debug)]
pub(crate) struct CompletionsArgs {
    /// Shell to write the script for.
    #[arg(value_enum)]
    pub(crate) shell: clap_complete::Shell,
}

#[derive(Args, Debug)]
pub(crate) struct ManArgs {
    /// Command to describe; the program itself by default.
    pub(crate) verb: Option<String>,
    /// Folder to write all pages to.
    #[arg(short, long, value_name = "DIR", conflicts_with = "verb")]
    pub(crate) out: Option<PathBuf>,
}

#[derive(Args, Debug)]
pub(crate) struct ReportArgs {
    /// Folder of a sweep, e.g. results/latest.
    pub(crate) dir: PathBuf,
    /// Chart to add to those of the folder, as a metric, a name or with the keys that `chart` has in a scenario,
    /// e.g. --chart 'y = "unavailable_ms", x = "network.loss", width = "85mm"'; or a file to write, e.g.
    /// availability.png. Can be repeated.
    #[arg(long, value_name = "KEYS")]
    pub(crate) chart: Vec<String>,
    /// Also draw all charts onto one sheet for each preset, light and dark.
    #[arg(long)]
    pub(crate) contact_sheet: bool,
    #[command(flatten)]
    pub(crate) selection: SelectionArgs,
    #[command(flatten)]
    pub(crate) moved: MovedArgs,
}

impl SweepArgs {
    /// The runs that are to be made, if not all.
    pub(crate) fn share(&self) -> Option<Shard> {
        self.shard.or(self.runs)
    }
}

fn optional(argument: clap::Arg) -> clap::Arg {
    argument.required(false).default_value("").hide_default_value(true)
}

/// A whole number of at least 0.
pub(crate) fn whole(text: &str) -> Result<u64, String> {
    text.parse().map_err(|_| format!("`{}` is not a whole number, e.g. 7", clean(text)))
}

pub(crate) fn seed(text: &str) -> Result<u64, String> {
    let many = "; to run many seeds, use the command sweep with --seeds 0..100";
    whole(text).map_err(|error| if text.contains("..") { error + many } else { error })
}

pub(crate) fn jobs(text: &str) -> Result<usize, String> {
    let jobs = whole(text)?;
    usize::try_from(jobs).map_err(|_| format!("`{jobs}` threads are too many"))
}
