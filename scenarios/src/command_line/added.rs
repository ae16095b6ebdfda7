//! Dispatches the [`Added`] commands. Each is done at once, or becomes the words of a released command.

use std::ffi::OsString;
use std::ops::ControlFlow;
use std::path::PathBuf;

use clap::{ArgMatches, FromArgMatches};

use super::words_have;
use crate::base::error::Error;
use crate::base::terminal::Terminal;
use crate::cli::added::Added;
use crate::cli::maelstrom::{Go, Maelstrom};
use crate::commands::maelstrom;
use crate::commands::review::Request;
use crate::short_form::positionals;

/// A command line that names a released command.
pub(super) struct Translated {
    pub(super) words: Vec<OsString>,
    /// Whether the user typed those of another program.
    pub(super) is_foreign: bool,
    /// What a review asks beside these words, which describe its system.
    pub(super) review: Option<Request>,
}

fn arguments<T: FromArgMatches>(matches: &ArgMatches) -> T {
    let (_, own) = matches.subcommand().expect("the line names a command");
    T::from_arg_matches(own).unwrap_or_else(|error| error.exit())
}

/// Breaks with the exit code if the command is done.
pub(super) fn translate(
    mut words: Vec<OsString>,
    command: &clap::Command,
    terminal: &Terminal,
) -> Result<ControlFlow<u8, Translated>, Error> {
    let place = positionals(&words, 1, command).first().copied().unwrap_or(0);
    let added = Added::ALL.into_iter().find(|it| place > 0 && words[place] == it.name());
    // This ends the program if the line asks for help, or has an option that its command lacks.
    let parse = |words: &[OsString]| command.clone().get_matches_from(words);

    let mut review = None;
    match added {
        Some(Added::Go) => {
            let Go::Build { arguments } = arguments(&parse(&words));
            return maelstrom::build_go(&arguments).map(ControlFlow::Break);
        }
        Some(Added::Maelstrom) => {
            let own = of_maelstrom(&parse(&words), terminal)?;
            words.splice(1.., own.into_iter().map(OsString::from));
        }
        Some(Added::Curve) if words.len() > 2 && !words_have(&words, ["-h", "--help"]) => {
            words[place] = "sweep".into();
            if !words.iter().any(|word| word.to_string_lossy().starts_with("--resume")) {
                let end = words.iter().position(|word| word == "--").unwrap_or(words.len());
                words.insert(end, format!("{}=true", Added::Curve.name()).into());
            }
        }
        Some(Added::Review) => {
            parse(&words);
            let own = command.find_subcommand(Added::Review.name()).expect("a command");
            let plain = positionals(&words, place + 1, own);
            review = Some(Request::take_from(&mut words, &plain)?);
            words[place] = "sweep".into();
        }
        Some(Added::Init) => {
            let matches = parse(&words);
            let (_, own) = matches.subcommand().expect("the line names a command");
            let folder = own.get_one::<PathBuf>("folder").cloned().unwrap_or_default();
            return crate::commands::init::init(&folder).map(ControlFlow::Break);
        }
        Some(Added::Job) => {
            let matches = parse(&words);
            let (_, own) = matches.subcommand().expect("the line names a command");
            let test = crate::commands::job::words(own, terminal)?;
            words.splice(
                1..,
                test.into_iter().chain(globals(&matches).into_iter().map(OsString::from)),
            );
        }
        Some(Added::Curve) | None => {}
    }
    Ok(ControlFlow::Continue(Translated {
        words,
        is_foreign: added == Some(Added::Maelstrom),
        review,
    }))
}

fn of_maelstrom(matches: &ArgMatches, terminal: &Terminal) -> Result<Vec<String>, Error> {
    let Maelstrom::Test(test) = arguments(matches);
    let mut own = maelstrom::words(&test, terminal)?;
    own.extend(globals(matches));
    Ok(own)
}

/// The options that every command has, as words.
fn globals(matches: &ArgMatches) -> Vec<String> {
    let flags = ["quiet", "verbose"].into_iter().filter(|it| matches.get_flag(it));
    let mut own = Vec::from_iter(flags.map(|flag| format!("--{flag}")));
    for option in ["format", "color"] {
        let values = matches.get_raw(option).into_iter().flatten();
        own.extend(values.map(|value| format!("--{option}={}", value.display())));
    }
    own
}
