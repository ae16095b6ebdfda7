//! The commands for nodes that were written for Maelstrom, with its flags and defaults (`core.clj` there).

use std::ffi::OsString;

use clap::{Args, Subcommand, ValueEnum};

#[derive(Subcommand)]
pub(crate) enum Maelstrom {
    /// Run a workload against a program, and print the same test in Synod's words.
    Test(Box<Test>),
}

#[derive(Subcommand)]
pub(crate) enum Go {
    /// Run `go build` with a runtime whose clocks and random numbers are Synod's. It needs Python 3.
    Build {
        /// Arguments of `go build`.
        #[arg(allow_hyphen_values = true, trailing_var_arg = true)]
        arguments: Vec<OsString>,
    },
}

const WORKLOADS: [&str; 10] = [
    "echo",
    "unique-ids",
    "broadcast",
    "g-set",
    "g-counter",
    "pn-counter",
    "kafka",
    "lin-kv",
    "txn-list-append",
    "txn-rw-register",
];

/// The consistency models, from weak to strong.
pub(crate) const MODELS: [&str; 5] = [
    "read-uncommitted",
    "read-committed",
    "snapshot-isolation",
    "serializable",
    "strict-serializable",
];

const TOPOLOGIES: [&str; 7] = ["grid", "line", "total", "tree", "tree2", "tree3", "tree4"];

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Distribution {
    Constant,
    Uniform,
    Exponential,
}

/// A number of clients, or of clients for each node.
#[derive(Clone, Copy)]
pub(crate) enum Concurrency {
    InAll(u32),
    EachNode(u32),
}

#[derive(Args)]
pub(crate) struct Test {
    /// Workload to run.
    #[arg(short, long, value_name = "NAME", default_value = "lin-kv", value_parser = WORKLOADS)]
    pub(crate) workload: String,
    /// Program that runs a node.
    #[arg(long, value_name = "FILE")]
    pub(crate) bin: String,
    /// Number of nodes.
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=100))]
    pub(crate) node_count: u32,
    /// Names of the nodes, of which only the number counts: they are called n0, n1 and so on.
    #[arg(long, value_name = "NAMES", value_delimiter = ',', conflicts_with = "node_count")]
    pub(crate) nodes: Vec<String>,
    /// Seconds for which clients make requests.
    #[arg(long, value_name = "SECONDS", default_value_t = 60.0, value_parser = positive)]
    pub(crate) time_limit: f64,
    /// Requests per second, of all clients together; 0 for none.
    #[arg(long, default_value_t = 5.0, value_parser = rate)]
    pub(crate) rate: f64,
    /// Number of clients, or such as 2n for two at each node; default: 1n.
    #[arg(long, value_name = "N", value_parser = concurrency)]
    pub(crate) concurrency: Option<Concurrency>,
    /// Mean delay of a message between nodes, or to a service, in milliseconds.
    #[arg(long, value_name = "MILLIS", default_value_t = 0)]
    pub(crate) latency: u32,
    /// Distribution of that delay.
    #[arg(long, value_name = "TYPE", value_enum, default_value_t = Distribution::Constant)]
    pub(crate) latency_dist: Distribution,
    /// Faults to inject.
    #[arg(long, value_name = "FAULTS", value_delimiter = ',', value_parser = ["partition"])]
    pub(crate) nemesis: Vec<String>,
    /// Mean seconds between the start of a partition and its end, and until the next.
    #[arg(long, value_name = "SECONDS", default_value_t = 10.0, value_parser = positive)]
    pub(crate) nemesis_interval: f64,
    /// Neighbours that the workload broadcast suggests; default: grid.
    #[arg(long, value_name = "SPEC", value_parser = TOPOLOGIES)]
    pub(crate) topology: Option<String>,
    /// Share of the requests that must succeed: total, or a number from 0 to 1.
    #[arg(long, value_name = "SHARE", value_parser = availability)]
    pub(crate) availability: Option<String>,
    /// Isolation of transactions; of several, the strongest is checked. Default: strict-serializable.
    #[arg(long, value_name = "MODELS", value_delimiter = ',', value_parser = MODELS)]
    pub(crate) consistency_models: Vec<String>,
    /// Number of runs, each with its own seed.
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) test_count: u32,
    /// Accepted without effect: `synod trace --all` shows logs and messages.
    #[arg(long, aliases = ["log-net-send", "log-net-recv"], action = clap::ArgAction::Count)]
    pub(crate) log_stderr: u8,
    /// Folder for the results; default: results.
    #[arg(short, long, value_name = "DIR")]
    pub(crate) out: Option<String>,
    /// Make no charts and no report, for which a run is made again.
    #[arg(long)]
    pub(crate) no_figures: bool,
    /// Arguments of the program.
    pub(crate) arguments: Vec<String>,
}

fn positive(text: &str) -> Result<f64, String> {
    let number = text.parse().ok().filter(|it| (0.001..=1e6).contains(it));
    number.ok_or_else(|| "write a number from 0.001 to 1000000".to_owned())
}

fn rate(text: &str) -> Result<f64, String> {
    if text.parse() == Ok(0.0) { Ok(0.0) } else { positive(text) }
}

fn concurrency(text: &str) -> Result<Concurrency, String> {
    let count = |text: &str| text.parse().ok().filter(|it| (1..=10_000).contains(it));
    let found = match text.strip_suffix('n') {
        Some(each) => count(each).map(Concurrency::EachNode),
        None => count(text).map(Concurrency::InAll),
    };
    found.ok_or_else(|| "write a number from 1 to 10000, or such as 2n".to_owned())
}

/// The value of the key `availability`.
fn availability(text: &str) -> Result<String, String> {
    match text.parse::<f64>() {
        _ if text == "total" => Ok(text.to_owned()),
        Ok(share) if (0.0..=1.0).contains(&share) => {
            Ok(format!("{}%", (share * 1e8).round() / 1e6))
        }
        _ => Err("write total, or a number from 0 to 1".to_owned()),
    }
}
