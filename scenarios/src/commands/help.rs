//! What the help shows first. Most people need a few commands and a few options; `--help` has all.

use clap::Command;
use clap::error::{ContextKind, ContextValue, ErrorKind};

/// The commands in the order in which people come to need them. Those that are not listed follow.
const ORDER: [&str; 13] = [
    "sweep", "compare", "curve", "review", "fuzz", "trace", "test", "explain", "list", "init",
    "job", "check", "run",
];

/// The options that the short help of any command has.
const COMMON: [&str; 7] = ["seeds", "seed", "chart", "save", "out", "format", "verbose"];

/// The commands with many options, each with those that its short help has beside the common ones.
const OWN: [(&str, &[&str]); 8] = [
    ("sweep", &["jobs"]),
    ("curve", &["jobs"]),
    ("compare", &["jobs", "metric", "fail-on"]),
    ("review", &["jobs"]),
    ("fuzz", &["jobs", "max-time"]),
    ("trace", &["open", "all", "from", "to", "node"]),
    ("test", &["jobs", "filter", "junit"]),
    ("run", &[]),
];

/// Orders the commands, and leaves the rarer options to the long help.
pub(super) fn shortened(program: Command) -> Command {
    let program = program.mut_args(|option| {
        let is_rare = option.get_long().is_some_and(|long| !COMMON.contains(&long));
        option.hide_short_help(is_rare)
    });
    program.mut_subcommands(|command| {
        let name = command.get_name().to_owned();
        let place = ORDER.iter().position(|known| *known == name);
        let order = place.unwrap_or_else(|| ORDER.len() + command.get_display_order());
        let command = command.display_order(order);

        let Some((_, own)) = OWN.iter().find(|(known, _)| *known == name) else { return command };
        command.mut_args(|option| {
            // In `trace`, `--out` is only for an export.
            let is_usual = |long: &str| {
                COMMON.contains(&long) && (&*name, long) != ("trace", "out") || own.contains(&long)
            };
            let is_rare = option.get_long().is_some_and(|long| !is_usual(long));
            option.hide_short_help(is_rare)
        })
    })
}

/// Adds to the error about an unknown option the commands that have it.
pub(crate) fn with_owners(mut error: clap::Error, program: &Command) -> clap::Error {
    let Some(ContextValue::String(typed)) = error.get(ContextKind::InvalidArg) else {
        return error;
    };
    let name = typed.trim_start_matches('-').split('=').next().unwrap_or_default();
    let has_it = |command: &&Command| {
        command.get_arguments().any(|it| it.get_long() == Some(name) && !it.is_hide_set())
    };
    let owners = program.get_subcommands().filter(has_it).take(3);
    let owners =
        Vec::from_iter(owners.map(|it| format!("`{} {}`", program.get_name(), it.get_name())));

    if error.kind() == ErrorKind::UnknownArgument && !owners.is_empty() {
        let tip = format!("--{name} is an option of {}", crate::base::numbers::and(&owners));
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    }
    error
}
