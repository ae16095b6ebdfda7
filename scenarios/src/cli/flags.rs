//! Flags that came after the public `…Args` types were released, which cannot get a field.
//!
//! A new flag is a field of the struct of its command here. People see no difference.

use clap::{ArgMatches, Args, Command, FromArgMatches as _};

/// The newer flags of all commands; the defaults where a program calls [`run`](crate::run).
#[derive(Default)]
pub(crate) struct Flags {
    pub(crate) fuzz: FuzzFlags,
}

// A doc comment here would replace the description of the command.
#[derive(Args, Default)]
pub(crate) struct FuzzFlags {
    /// The first seed, to get other runs than last time.
    #[arg(long, default_value_t = 0)]
    pub(crate) seed: u64,
}

impl Flags {
    pub(crate) fn add_to(command: Command) -> Command {
        command.mut_subcommand("fuzz", FuzzFlags::augment_args)
    }

    pub(crate) fn of(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let fuzz = matches.subcommand_matches("fuzz").map(FuzzFlags::from_arg_matches);
        Ok(Self { fuzz: fuzz.transpose()?.unwrap_or_default() })
    }
}
