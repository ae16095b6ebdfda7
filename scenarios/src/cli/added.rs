//! The commands that came after the public enum [`Command`](super::Command) was released, which cannot get a variant.

use clap::{Arg, Command, Subcommand as _};

use super::maelstrom::{Go, Maelstrom};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Added {
    Maelstrom,
    Go,
    Curve,
    Review,
    Init,
    Job,
}

/// The options of a sweep that a review has too.
const OF_REVIEWS: [&str; 8] =
    ["seeds", "set", "jobs", "out", "chart", "save", "no_figures", "dry_run"];

const WORDS_OF_REVIEWS: &str = "A log or store, a system, or its configuration files; then its settings, the limits \
    'rto<30s', rpo=0 and 'write<20ms', and layouts='east:3;east:2,west:2,third:witness'. failures=node,zone,region,cut \
    chooses the failures, and for=60s is the length of the cut";

impl Added {
    pub(crate) const ALL: [Self; 6] =
        [Self::Maelstrom, Self::Go, Self::Curve, Self::Review, Self::Init, Self::Job];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Maelstrom => "maelstrom",
            Self::Go => "go",
            Self::Curve => crate::load::curve::CURVE,
            Self::Review => "review",
            Self::Init => "init",
            Self::Job => crate::load::machines::JOB,
        }
    }

    /// Its arguments and its help.
    pub(super) fn definition(self, sweep: &Command) -> Command {
        let group =
            Command::new(self.name()).subcommand_required(true).arg_required_else_help(true);
        match self {
            Self::Maelstrom => Maelstrom::augment_subcommands(group)
                .about("Test a node with the command line of Maelstrom"),
            Self::Go => Go::augment_subcommands(group)
                .about("Build a Go program so that it runs in virtual time"),
            Self::Curve => sweep.clone().name(self.name()).about(
                "Find the peak throughput of logs and stores, and draw latency against throughput",
            ),
            Self::Review => review(sweep),
            Self::Job => job(sweep),
            Self::Init => Command::new(self.name())
                .about("Write a small server, its client, and a file that tests them under faults")
                .arg(
                    Arg::new("folder")
                        .value_name("DIR")
                        .value_parser(clap::value_parser!(std::path::PathBuf))
                        .help("Where to write them; default: here"),
                ),
        }
    }
}

fn review(sweep: &Command) -> Command {
    let mut review = Command::new(Added::Review.name())
        .about("Find the layouts that meet an RTO and an RPO when a node, a zone or a region fails")
        .arg(
            Arg::new("words")
                .value_name("SYSTEM")
                .required(true)
                .num_args(1..)
                .help(WORDS_OF_REVIEWS),
        );
    for option in
        sweep.get_arguments().filter(|it| OF_REVIEWS.contains(&it.get_id().as_str())).cloned()
    {
        review = review.arg(match option.get_id().as_str() {
            "chart" => {
                option.help("Draw the grid for a slide, e.g. review.png; also .svg and .pdf")
            }
            "save" => option
                .help("Write the smallest layout that meets the limits, as a scenario for `test`"),
            "seeds" => option
                .help("Seeds of each case; default: 0..10, and more where outages vary widely"),
            "dry_run" => option.help("Estimate the time from a few pilot runs; write nothing"),
            _ => option,
        });
    }
    review
}

fn job(sweep: &Command) -> Command {
    let option = |id: &'static str, long: &'static str, value: &'static str, help: &'static str| {
        Arg::new(id).long(long).value_name(value).help(help)
    };
    let (count, many) = (|| clap::value_parser!(u32), clap::ArgAction::Append);
    let shared = |id: &str| {
        sweep.get_arguments().find(|it| it.get_id() == id).expect("a sweep has it").clone()
    };

    Command::new(Added::Job.name())
        .about("Test a program of agents against a simulated provider of models")
        .args([
            Arg::new("program")
                .value_name("PROGRAM")
                .required(true)
                .num_args(1..)
                .last(true)
                .help("The program and its arguments, such as: -- python3 agents.py"),
            option("deadline", "deadline", "TIME", "It must end within this time; default: 1h"),
            option("most_calls", "most-calls", "N", "It may send so many requests to the provider")
                .value_parser(count()),
            option(
                "most_cost",
                "most-cost",
                "COST",
                "Its calls may cost so much, at the prices of --team",
            )
            .value_parser(clap::value_parser!(f64)),
            option("result", "result", "REGEX", "A line of its output must match this"),
            option(
                "tolerates",
                "tolerates",
                "N",
                "It must succeed after so many failures; default: 3",
            )
            .value_parser(count()),
            option("team", "team", "FILE", "The models, with their times and prices"),
            option(
                "tool",
                "tool",
                "URL",
                "An endpoint that counts effects, such as http://payments/refunds",
            )
            .action(many.clone()),
            option(
                "unreachable",
                "unreachable",
                "HOST",
                "A host that it may look for in vain, such as that of its telemetry",
            )
            .action(many.clone()),
            option("env", "env", "NAME=VALUE", "A variable of the program; none is inherited")
                .action(many),
            option(
                "save",
                "save",
                "FILE",
                "Write the scenario to this new file; default: below results",
            )
            .value_parser(clap::value_parser!(std::path::PathBuf)),
            shared("seeds").help("The cases of the search; default: 0..100"),
            shared("jobs"),
        ])
}
