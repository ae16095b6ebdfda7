//! The released function of each command.
#![expect(missing_docs, reason = "the working functions are described")]

use super::arguments::{self, Convert as _};
use crate::arguments::Format;
use crate::base::error::Error;
use crate::base::terminal::Terminal;
use crate::commands as working;
pub use crate::findings::marks;
#[cfg(feature = "charts")]
pub use crate::output::page;
pub use crate::output::{answer, manifest, summary};
use crate::runs::plan::Plan;
use crate::runs::results::Folder;
pub use crate::runs::tables;

/// A module for each command, with its function and with these other items of the working module.
macro_rules! commands {
    ($($(#[$only:meta])? $name:ident($arguments:ident $(, $format:ident)?) $(+ $others:tt)?;)*) => {$(
        $(#[$only])?
        pub mod $name {
            use super::*;
            $(pub use crate::commands::$name::$others;)?

            pub fn $name(args: &arguments::$arguments, $($format: Format,)? terminal: &mut Terminal) -> Result<u8, Error> {
                working::$name::$name(&args.convert(), $($format,)? terminal)
            }
        }
    )*};
}

commands! {
    check(CheckArgs, format) + judge;
    compare(CompareArgs, format);
    completions(CompletionsArgs);
    explain(ExplainArgs, format) + resolved;
    explore(ExploreArgs, format);
    #[cfg(feature = "charts")] frontier(FrontierArgs, format);
    fuzz(FuzzArgs, format);
    list(ListArgs, format);
    man(ManArgs);
    merge(MergeArgs, format);
    replay(ReplayArgs, format);
    #[cfg(feature = "charts")] report(ReportArgs, format) + drawn;
    run(RunArgs, format) + verdict_mark;
    shrink(ShrinkArgs, format);
    sweep(SweepArgs, format) + hold;
    test(TestArgs, format);
    trace(TraceArgs, format);
}

pub mod fmt {
    use super::*;

    pub fn fmt(args: &arguments::FmtArgs, terminal: &mut Terminal) -> Result<u8, Error> {
        working::fmt::fmt(&args.convert(), Format::Human, terminal)
    }
}

pub mod conclude {
    use super::*;
    pub use crate::commands::conclude::{Finished, Judged, tell_kept, title};

    pub fn conclude(
        finished: &Finished<'_>,
        args: arguments::EndingArgs,
        format: Format,
        terminal: &mut Terminal,
    ) -> Result<Judged, Error> {
        working::conclude::conclude(finished, args.convert(), format, terminal)
    }

    impl Judged {
        pub fn draw(
            self,
            args: arguments::EndingArgs,
            folder: &Folder,
            terminal: &mut Terminal,
        ) -> Result<u8, Error> {
            self.finish(args.convert(), folder, terminal)
        }
    }
}

pub mod failures {
    use super::*;
    pub use crate::commands::failures::*;

    pub fn lines(
        failures: &Failures,
        told: &[FailureReport<'_>],
        plan: &Plan,
        folder: &Folder,
        laid: &arguments::OverArgs,
    ) -> Vec<String> {
        working::failures::lines(
            failures,
            told,
            plan,
            folder,
            &crate::arguments::OverArgs::edits(&laid.convert()),
        )
    }
}

pub mod gather {
    pub use crate::commands::gather::*;
}

pub mod schema {
    pub use crate::commands::schema::schema;
}
