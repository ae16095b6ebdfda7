//! The released arguments of the commands. They are frozen, and take their help from the working ones.
#![expect(missing_docs, reason = "the working types describe each field")]

use std::path::PathBuf;

use clap_complete::Shell;
use sim_core::id::NodeId;
use sim_core::time::Duration;
use sim_core::trace::StepKind;

use crate::arguments::{self as working, Export, Listing, Topic, jobs, seed, step_kinds, whole};
use crate::base::edit::Edit;
use crate::base::seeds::Seeds;
use crate::debug::shrink::{MOST_TRIES, OTHERS};
use crate::formats::history::Dialect;
use crate::formats::history::choice::Object;
use crate::formats::history::model::Model;
use crate::runs::precision::Precision;
use crate::runs::shard::Shard;
use crate::runs::verify::Verify;

/// Makes the working form of a released value.
pub(super) trait Convert<T> {
    fn convert(&self) -> T;
}

impl<T: Clone> Convert<T> for T {
    fn convert(&self) -> T {
        self.clone()
    }
}

macro_rules! conversions {
    ($($from:ty => $to:ty: |$it:ident| $value:expr;)*) => {$(
        impl Convert<$to> for $from {
            fn convert(&self) -> $to {
                let $it = self;
                $value
            }
        }
    )*};
}

conversions! {
    Vec<String> => Vec<Edit>: |it| it.iter().map(|argument| argument.as_str().into()).collect();
    u64 => Option<u64>: |it| Some(*it);
    Model => Option<Object>: |it| Some(Object::of_model(*it));
    Option<Topic> => Option<Listing>: |it| it.map(Listing::Topic);
    TraceArgs => working::TraceArgs: |it| working::TraceArgs {
        scenario: it.run.scenario.convert(), seed: it.run.seed, number: it.number, all: it.all, save: it.save.clone(),
        record: it.record.clone(), view: it.view.convert(), stored: Default::default(),
        #[cfg(feature = "charts")] chart: None, #[cfg(feature = "charts")] requests: false,
        #[cfg(feature = "charts")] open: false, #[cfg(feature = "charts")] page: None,
    };
}

/// Declares each struct, and converts it field by field. The fields that only the working struct has get their defaults.
macro_rules! released {
    ($($(#[derive($($derive:ident),+)])? $name:ident { $($(#[$($clap:tt)*])* $field:ident $(($only:meta))?: $type:ident $(<$inner:ident $(<$core:ident>)?>)?,)* } $newer:tt)*) => {$(
        #[derive(clap::Args, Clone, Debug $($(, $derive)+)?)]
        pub struct $name { $($(#[$only])? $(#[$($clap)*])* pub $field: $type $(<$inner $(<$core>)?>)?,)* }
        released!($name [$($(#[$only])? $field)*] $newer);
    )*};
    ($name:ident $fields:tt by_hand) => {};
    ($name:ident [$($(#[$only:meta])? $field:ident)*] [$($newer:ident),*]) => {
        conversions! { $name => working::$name: |it| working::$name { $($(#[$only])? $field: it.$field.convert(),)* $($newer: Default::default(),)* }; }
    };
}

released! {
    ScenarioArgs {
        scenario: String,
        #[command(flatten)] over: OverArgs,
    } [words]
    OverArgs {
        #[arg(long, value_name = "KEY=VALUE")] set: Vec<String>,
        #[arg(long)] profile: Option<String>,
    } [selection, typed, line]
    #[derive(Copy)] ThreadArgs {
        #[arg(short, long, value_parser = jobs)] jobs: Option<usize>,
    } []
    RunArgs {
        #[command(flatten)] scenario: ScenarioArgs,
        #[arg(long, value_parser = seed)] seed: Option<u64>,
    } [extra]
    SweepArgs {
        #[arg(required_unless_present = "resume")] scenarios: Vec<String>,
        #[arg(long, value_name = "DIR", conflicts_with_all = ["scenarios", "over", "set", "profile", "out", "save"])] resume: Option<PathBuf>,
        #[arg(long)] seeds: Option<Seeds>,
        #[arg(long, conflicts_with = "resume")] quick: bool,
        #[arg(long, value_name = "KEY=VALUES")] over: Vec<String>,
        #[command(flatten)] laid: OverArgs,
        #[command(flatten)] threads: ThreadArgs,
        #[arg(short, long, default_value = "results", value_name = "DIR")] out: PathBuf,
        #[arg(long, default_value = "1%", value_name = "PERCENT")] verify: Verify,
        #[arg(long, value_name = "A..B", value_parser = Shard::range, conflicts_with = "shard")] runs: Option<Shard>,
        #[arg(long, value_name = "I/N")] shard: Option<Shard>,
        #[arg(long, value_name = "METRIC=STAT ±P%")] until_ci: Option<Precision>,
        #[command(flatten)] ending: EndingArgs,
        #[arg(long)] dry_run: bool,
        #[command(flatten)] keep: KeepArgs,
    } [stored, extra]
    #[derive(Default)] KeepArgs {
        #[arg(long, value_name = "FILE")] save: Option<PathBuf>,
        #[arg(long, value_name = "FILE", value_parser = working::picture)] chart (cfg(feature = "charts")): Option<PathBuf>,
    } []
    #[derive(Copy)] EndingArgs {
        #[arg(long)] no_figures: bool,
        #[arg(long)] shrink: bool,
    } []
    ExploreArgs {
        #[command(flatten)] scenario: ScenarioArgs,
        #[arg(long, default_value_t = 3)] timeouts: u32,
        #[arg(long, default_value_t = 1)] crashes: u32,
        #[arg(long, default_value_t = 3)] delays: u32,
        #[arg(long, default_value_t = 0)] losses: u32,
        #[arg(long, default_value_t = 1)] reorders: u32,
        #[arg(long, default_value_t = 2)] requests: u32,
        #[arg(long)] events: Option<u32>,
        #[arg(long, default_value_t = 1_000_000)] states: usize,
        #[arg(long, value_parser = whole)] seed: Option<u64>,
        #[command(flatten)] threads: ThreadArgs,
        #[arg(short, long, value_name = "FILE")] out: Option<PathBuf>,
    } []
    FuzzArgs {
        #[command(flatten)] scenario: ScenarioArgs,
        #[arg(long, default_value_t = 100_000_000, value_parser = whole)] events: u64,
        #[command(flatten)] threads: ThreadArgs,
    } [seed, max_time, out]
    CheckArgs {
        history: PathBuf,
        #[arg(long, value_enum, default_value_t = Model::Register)] model: Model,
        #[arg(long = "as", value_enum, default_value = "jepsen")] dialect: Dialect,
        #[arg(long, value_parser = ["read-uncommitted", "read-committed", "snapshot-isolation", "serializable", "strict-serializable"])] isolation: Option<String>,
        #[arg(long, default_value_t = 10_000_000)] states: usize,
    } []
    FrontierArgs {
        #[command(flatten)] scenario: ScenarioArgs,
        #[arg(long, value_name = "KEY=VALUES")] over: Vec<String>,
        #[arg(long, value_name = "STRATEGY")] attack: Vec<String>,
        #[arg(long, default_value = "0..10")] seeds: Seeds,
        #[command(flatten)] threads: ThreadArgs,
        #[arg(short, long, value_name = "DIR", default_value = "results")] out: PathBuf,
    } [dry_run]
    MergeArgs {
        #[arg(required = true, value_name = "DIR")] dirs: Vec<PathBuf>,
        #[arg(short, long, default_value = "results", value_name = "DIR")] out: PathBuf,
        #[command(flatten)] ending: EndingArgs,
    } [selection, moved, extra]
    TestArgs {
        #[arg(required = true, value_name = "PATH")] paths: Vec<String>,
        #[arg(short = 'E', long, value_name = "TEXT")] filter: Vec<String>,
        #[arg(long)] seeds: Option<Seeds>,
        #[arg(long)] quick: bool,
        #[command(flatten)] laid: OverArgs,
        #[command(flatten)] threads: ThreadArgs,
        #[arg(short, long, value_name = "DIR")] out: Option<PathBuf>,
        #[arg(long, value_name = "FILE")] junit: Option<PathBuf>,
        #[arg(long, requires = "junit")] xunit: bool,
        #[arg(long)] github: bool,
    } [dry_run, max_time]
    CompareArgs {
        #[arg(required = true, value_name = "SIDE")] sides: Vec<String>,
        #[arg(long, value_name = "SCENARIO")] faults: Option<String>,
        #[arg(long, value_name = "KEY", conflicts_with = "faults")] by: Option<String>,
        #[arg(long, value_name = "KEY=VALUES")] over: Vec<String>,
        #[arg(long)] seeds: Option<Seeds>,
        #[command(flatten)] laid: OverArgs,
        #[arg(long, value_name = "METRIC[=STAT]")] metric: Vec<String>,
        #[arg(long, value_name = "METRIC=STAT LIMIT")] fail_on: Vec<String>,
        #[command(flatten)] threads: ThreadArgs,
        #[arg(long)] quick: bool,
        #[command(flatten)] keep: KeepArgs,
        #[arg(short, long, value_name = "DIR")] out: Option<PathBuf>,
    } [moved, extra, no_figures, dry_run]
    TraceArgs {
        #[command(flatten)] run: RunArgs,
        #[arg(long = "run", value_name = "RUN", value_parser = whole, conflicts_with_all = ["seed", "set", "profile"])] number: Option<u64>,
        #[arg(long)] all: bool,
        #[arg(long, value_name = "FILE", conflicts_with_all = ["from", "to", "node", "kind", "cause", "export", "out"])] save: Option<PathBuf>,
        #[arg(long, value_name = "FILE", num_args = 0..=1, conflicts_with_all = ["save", "from", "to", "node", "kind", "cause", "export", "out"])] record: Option<Option<PathBuf> >,
        #[command(flatten)] view: ViewArgs,
    } by_hand
    ReplayArgs {
        from_where: PathBuf,
        #[arg(long, value_name = "RUN", value_parser = whole)] run: Option<u64>,
        #[arg(long, value_name = "FILE", conflicts_with_all = ["run", "bisect", "from", "to", "node", "kind", "cause", "export", "out"])] diff: Option<PathBuf>,
        #[arg(long)] bisect: bool,
        #[command(flatten)] view: ViewArgs,
    } [selection, stored]
    ViewArgs {
        #[arg(long, value_name = "TIME")] from: Option<Duration>,
        #[arg(long, value_name = "TIME")] to: Option<Duration>,
        #[arg(long)] node: Vec<NodeId>,
        #[arg(long, value_parser = step_kinds())] kind: Vec<StepKind>,
        #[arg(long, value_name = "EVENT", value_parser = whole)] cause: Option<u64>,
        #[arg(long, value_enum)] export: Option<Export>,
        #[arg(short, long, value_name = "FILE", requires = "export")] out: Option<PathBuf>,
    } [named_nodes]
    ShrinkArgs {
        #[command(flatten)] scenario: ScenarioArgs,
        #[arg(long, value_parser = seed)] seed: Option<u64>,
        #[arg(long, value_name = "RUN", value_parser = whole, conflicts_with_all = ["seed", "set", "profile"])] run: Option<u64>,
        #[arg(long, default_value_t = OTHERS)] seeds: Seeds,
        #[arg(long, default_value_t = MOST_TRIES, value_name = "COUNT", value_parser = whole)] tries: u64,
        #[command(flatten)] threads: ThreadArgs,
        #[arg(long, value_name = "TEXT")] known: Option<String>,
        #[arg(short, long, value_name = "FILE")] out: Option<PathBuf>,
    } [stored]
    FmtArgs {
        #[arg(required = true, value_name = "PATH")] paths: Vec<String>,
        #[arg(long)] check: bool,
    } []
    ListArgs {
        #[arg(value_enum)] topic: Option<Topic>,
    } []
    ExplainArgs {
        #[command(flatten)] scenario: ScenarioArgs,
        #[arg(long, value_name = "KEY=VALUES")] over: Vec<String>,
        #[arg(long)] section: Option<String>,
    } []
    CompletionsArgs {
        #[arg(value_enum)] shell: Shell,
    } []
    ManArgs {
        verb: Option<String>,
        #[arg(short, long, value_name = "DIR", conflicts_with = "verb")] out: Option<PathBuf>,
    } []
    ReportArgs {
        dir: PathBuf,
        #[arg(long, value_name = "KEYS")] chart: Vec<String>,
        #[arg(long)] contact_sheet: bool,
    } [selection, moved]
}

impl ViewArgs {
    /// Whether anything of the run is asked for.
    pub fn is_wanted(&self) -> bool {
        working::ViewArgs::is_wanted(&self.convert())
    }
}

impl SweepArgs {
    /// The runs that are to be made, if not all.
    pub fn share(&self) -> Option<Shard> {
        self.shard.or(self.runs)
    }
}
