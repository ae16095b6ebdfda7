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
}

/// The options of a sweep that a review has too.
const OF_REVIEWS: [&str; 8] =
    ["seeds", "set", "jobs", "out", "chart", "save", "no_figures", "dry_run"];

const WORDS_OF_REVIEWS: &str = "A log or store, a system, or its configuration files; then its settings, the limits \
    'rto<30s', rpo=0 and 'write<20ms', and layouts='east:3;east:2,west:2,third:witness'. failures=node,zone,region,cut \
    chooses the failures, and for=60s is the length of the cut";

impl Added {
    pub(crate) const ALL: [Self; 5] =
        [Self::Maelstrom, Self::Go, Self::Curve, Self::Review, Self::Init];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Maelstrom => "maelstrom",
            Self::Go => "go",
            Self::Curve => crate::load::curve::CURVE,
            Self::Review => "review",
            Self::Init => "init",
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
