//! Flags that came after the public `…Args` types were released, which cannot get a field.
//!
//! A new flag is a field of the struct of its command here. People see no difference.

use clap::{Arg, ArgMatches, Args, Command, FromArgMatches as _};

use crate::base::terminal::ExtraRuns;
use crate::formats::history::choice::Object;

/// The newer flags of all commands; the defaults where a program calls [`run`](crate::run).
#[derive(Default)]
pub(crate) struct Flags {
    pub(crate) fuzz: FuzzFlags,
    pub(crate) compare: CompareFlags,
    pub(crate) trace: TraceFlags,
    /// The values of `--node`.
    pub(crate) nodes: Vec<String>,
    /// `None` where a program names the model in its arguments.
    pub(crate) check: Option<CheckFlags>,
    pub(crate) program_folder: Option<std::path::PathBuf>,
    pub(crate) extra_runs: Option<ExtraRuns>,
    /// `--dry-run` of the commands in [`ESTIMATORS`].
    pub(crate) dry_run: bool,
    /// The values of `--only`.
    pub(crate) only: Vec<String>,
    /// Whether `list` has the topic `agents`.
    pub(crate) lists_agents: bool,
}

const ONLY: &str = "only";

/// Gives `--only` to a command that takes scenarios or stored runs.
fn with_selector(command: Command) -> Command {
    let has = |id: &str| command.get_arguments().any(|it| it.get_id() == id);
    if !has("set") && !OPENERS.contains(&command.get_name()) {
        return command;
    }
    // These name stored runs.
    let excluded: Vec<&str> =
        ["resume", "run", "number", "diff"].into_iter().filter(|id| has(id)).collect();
    let only = Arg::new(ONLY)
        .long(ONLY)
        .value_name("NAME")
        .action(clap::ArgAction::Append)
        .conflicts_with_all(excluded)
        // It answers with the command that selects among merged runs.
        .hide(command.get_name() == "merge")
        .help("Take only the configuration with this label, preset or protocol; may be given several times");
    command.arg(only)
}

/// The commands that open stored runs.
const OPENERS: [&str; 7] = ["sweep", "merge", "compare", "trace", "replay", "shrink", "report"];

const PROGRAM_FOLDER: &str = "program-folder";

/// The commands that show the steps of a run.
const VIEWERS: [&str; 2] = ["trace", "replay"];

const NAMED_NODE: &str = "named-node";

/// Replaces the released `--node`, which takes only numbers.
fn with_named_nodes(command: Command) -> Command {
    let released = command.get_arguments().find(|it| it.get_id() == "node");
    let named = Arg::new(NAMED_NODE)
        .long("node")
        .value_name("NODE")
        .action(clap::ArgAction::Append)
        .display_order(released.map(Arg::get_display_order).unwrap_or_default())
        .conflicts_with_all(excluding_nodes(&command))
        .help("Show only events at this node or agent; may be given several times");
    command.mut_arg("node", |it| it.long("released-node").hide(true)).arg(named)
}

fn excluding_nodes(command: &Command) -> Vec<clap::Id> {
    let excludes = |it: &&Arg| ["chart", "diff", "record", "save"].contains(&it.get_id().as_str());
    command.get_arguments().filter(excludes).map(|it| it.get_id().clone()).collect()
}

/// The commands whose released arguments lack `--dry-run`.
const ESTIMATORS: [&str; 3] = ["compare", "frontier", "test"];

const DRY_RUN: &str = "dry-run";

fn with_dry_run(command: Command) -> Command {
    if !ESTIMATORS.contains(&command.get_name()) {
        return command;
    }
    let help = "Estimate the time from a few pilot runs; write nothing";
    command.arg(Arg::new(DRY_RUN).long(DRY_RUN).action(clap::ArgAction::SetTrue).help(help))
}

/// The commands that check their first screen with extra runs.
const CHECKERS: [&str; 4] = ["run", "sweep", "merge", "compare"];

#[derive(Args)]
struct ExtraRunFlags {
    /// Make no extra runs: none without the faults, without a setting, or with other defaults.
    #[arg(long)]
    no_extra_runs: bool,
    /// Lift the bound on extra runs: try every default, on all seeds, also for JSON.
    #[arg(long, conflicts_with = "no_extra_runs")]
    all_extra_runs: bool,
}

// A doc comment here would replace the description of the command.
#[derive(Args, Default)]
pub(crate) struct FuzzFlags {
    /// Number of the first run; the last line of a search names the one to go on with.
    #[arg(long, default_value_t = 0)]
    pub(crate) seed: u64,
    /// Search and shrink for this long by the clock, e.g. 10m; without --events there is no other limit.
    #[arg(long, value_name = "TIME")]
    pub(crate) max_time: Option<sim_core::time::Duration>,
    /// Folder for kept cases; default: that of the scenario.
    #[arg(short, long, value_name = "DIR")]
    pub(crate) out: Option<std::path::PathBuf>,
    /// Whether `--events` was left out. The released argument has a default, and cannot tell.
    #[arg(skip)]
    pub(crate) has_default_budget: bool,
}

#[derive(Args, Default)]
pub(crate) struct CompareFlags {
    /// Write no report.
    #[arg(long)]
    #[cfg_attr(feature = "charts", arg(conflicts_with = "chart"))]
    pub(crate) no_figures: bool,
    #[arg(skip)]
    pub(crate) dry_run: bool,
}

#[derive(Args, Default)]
pub(crate) struct TraceFlags {
    /// Draw the run, with lanes for its nodes and its progress, e.g. run.png; also .svg and .pdf. --from and --to
    /// set the window.
    #[cfg(feature = "charts")]
    #[arg(
        long,
        value_name = "FILE",
        value_parser = super::arguments::picture,
        conflicts_with_all = ["all", "save", "record", "node", "kind", "cause", "export", "out"]
    )]
    pub(crate) chart: Option<std::path::PathBuf>,
}

impl TraceFlags {
    pub(crate) const fn wants_chart(&self) -> bool {
        cfg_select! {
            feature = "charts" => self.chart.is_some(),
            _ => false,
        }
    }
}

#[derive(Args)]
pub(crate) struct CheckFlags {
    /// Object that was to give the answers; by default it follows from the operations.
    #[arg(long = "model", value_name = "MODEL", value_enum)]
    pub(crate) object: Option<Object>,
}

impl Flags {
    pub(crate) fn add_to(command: Command) -> Command {
        // The released argument has a default, and lacks the counter.
        let hide = |model: Arg| model.long("released-model").hide(true);
        let folder = Arg::new(PROGRAM_FOLDER)
            .long(PROGRAM_FOLDER)
            .value_name("DIR")
            .value_parser(clap::value_parser!(std::path::PathBuf))
            .help("Folder of the program of stored runs, if it has moved");
        command
            .mut_subcommands(with_selector)
            .mut_subcommands(|it| match OPENERS.contains(&it.get_name()) {
                true => it.arg(folder.clone()),
                false => it,
            })
            .mut_subcommands(|it| {
                if CHECKERS.contains(&it.get_name()) { ExtraRunFlags::augment_args(it) } else { it }
            })
            .mut_subcommand("fuzz", |fuzz| {
                FuzzFlags::augment_args(fuzz.mut_arg("events", |it| it.hide_default_value(true)))
            })
            .mut_subcommand("compare", CompareFlags::augment_args)
            .mut_subcommands(with_dry_run)
            .mut_subcommand("trace", TraceFlags::augment_args)
            .mut_subcommands(|it| {
                if VIEWERS.contains(&it.get_name()) { with_named_nodes(it) } else { it }
            })
            .mut_subcommand("check", |check| CheckFlags::augment_args(check.mut_arg("model", hide)))
    }

    pub(crate) fn of(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let fuzz = matches.subcommand_matches("fuzz").map(|matches| {
            let has_default_budget =
                matches.value_source("events") == Some(clap::parser::ValueSource::DefaultValue);
            FuzzFlags::from_arg_matches(matches)
                .map(|flags| FuzzFlags { has_default_budget, ..flags })
        });
        let check = matches.subcommand_matches("check").map(CheckFlags::from_arg_matches);
        let compare = matches.subcommand_matches("compare").map(CompareFlags::from_arg_matches);
        let trace = matches.subcommand_matches("trace").map(TraceFlags::from_arg_matches);
        let opener = matches.subcommand().filter(|(name, _)| OPENERS.contains(name));
        let program_folder = opener.and_then(|(_, it)| it.get_one(PROGRAM_FOLDER)).cloned();
        let checker = matches.subcommand().filter(|(name, _)| CHECKERS.contains(name));
        let extra_runs =
            match checker.map(|(_, it)| ExtraRunFlags::from_arg_matches(it)).transpose()? {
                Some(ExtraRunFlags { no_extra_runs: true, .. }) => Some(ExtraRuns::None),
                Some(ExtraRunFlags { all_extra_runs: true, .. }) => Some(ExtraRuns::All),
                _ => None,
            };
        let viewer = matches.subcommand().filter(|(name, _)| VIEWERS.contains(name));
        let nodes = viewer.and_then(|(_, it)| it.get_many::<String>(NAMED_NODE));
        let only = matches.subcommand().and_then(|(_, it)| it.try_get_many::<String>(ONLY).ok()?);
        let estimator = matches.subcommand().filter(|(name, _)| ESTIMATORS.contains(name));
        let dry_run = estimator.is_some_and(|(_, it)| it.get_flag(DRY_RUN));
        Ok(Self {
            dry_run,
            only: only.into_iter().flatten().cloned().collect(),
            nodes: nodes.into_iter().flatten().cloned().collect(),
            extra_runs,
            lists_agents: false,
            fuzz: fuzz.transpose()?.unwrap_or_default(),
            compare: CompareFlags { dry_run, ..compare.transpose()?.unwrap_or_default() },
            trace: trace.transpose()?.unwrap_or_default(),
            check: check.transpose()?,
            program_folder,
        })
    }
}
