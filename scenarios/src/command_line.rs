//! The command line as a function, for programs with protocols of their own.

mod added;

use std::env;
use std::ffi::OsString;
use std::ops::ControlFlow;
use std::panic;
use std::path::Path;
use std::process::ExitCode;

use clap::FromArgMatches as _;
use records::guard;
use sim_core::simulation::Entry;

use self::added::Translated;
use crate::base::error::Error;
use crate::base::overwrite::CommandScope;
use crate::base::registry;
use crate::base::terminal::Stdout;
use crate::base::terminal::{Terminal, Volume, wrapped};
use crate::cli::flags::Flags;
use crate::cli::{Cli, Color, Command, Format};
use crate::commands::review::Request;
use crate::load::scenario::selection;
use crate::{cli, commands as command, short_form};

/// The whole command line, as the `main` of a program with these protocols.
///
/// ```no_run
/// # use std::process::ExitCode;
/// fn main() -> ExitCode {
///     scenarios::main_with(&[protocols::REGISTRY])
/// }
/// ```
pub fn main_with(protocols: &[&[Entry]]) -> ExitCode {
    let _scope = CommandScope::begin();
    let typed = env::args_os().next().unwrap_or_default();
    let program = Path::new(&typed).file_stem().map(|stem| stem.to_string_lossy().into_owned());
    if let Err(reason) = registry::install(program.as_deref().unwrap_or("synod"), protocols) {
        tell(&Error::Internal(reason), &Terminal::new(Volume::Normal));
        return ExitCode::from(70);
    }
    let words: Vec<OsString> = env::args_os().collect();
    let asks_help =
        matches!(&words[..], [_, only] if ["help", "-h", "--help"].iter().any(|it| only == it));
    if words.len() == 1 || asks_help {
        let shown = Terminal::new(Volume::Normal).exact(&registry::typed(cli::FIRST_SCREEN));
        return ExitCode::from(
            shown.map_or_else(|error| error.code(), |()| if asks_help { 0 } else { 2 }),
        );
    }
    let is_full_help =
        words[1..].iter().map(|word| word.to_str()).eq([Some("help"), Some("--all")]);
    let words = if is_full_help { vec![words[0].clone(), "--help".into()] } else { words };
    let quiet = words_have(&words, ["-q", "--quiet"]);
    let terminal = Terminal::new(if quiet { Volume::Quiet } else { Volume::Normal });
    let command = cli::command();
    let Translated { words, is_foreign, review } =
        match added::translate(words, &command, &terminal) {
            Ok(ControlFlow::Continue(translated)) => translated,
            Ok(ControlFlow::Break(code)) => return ExitCode::from(code),
            Err(error) => {
                tell(&error, &terminal);
                return ExitCode::from(error.code());
            }
        };
    let (mut words, lists_agents) = without_topic_of_agents(words, &command);
    for note in short_form::name_presets(&mut words, &command) {
        wrapped(&note, "  ", 80).iter().for_each(|line| terminal.note(line));
    }
    let typed = short_form::repaired(words, &command);
    // A repair of the words of a review would suggest a sweep.
    let repairable = if review.is_some() { &[] } else { &typed[..] };
    let (words, plain) = match short_form::write_out(&typed, &command) {
        Ok(Some(written)) => {
            if !is_foreign {
                crate::base::typed::remember(written.typed);
            }
            // An answer begins with what ran, so only other commands say how the words were read.
            let has_setup =
                ["sweep", "run", "compare"].iter().any(|it| written.words.contains(&it.into()));
            let is_verbose = words_have(&written.words, ["-v", "--verbose"]);
            let is_wanted = is_verbose || !has_setup;
            let asked = written.asked.iter().filter(|_| is_wanted && !is_foreign);
            let asked = asked.flat_map(|it| wrapped(&format!("asked    {it}"), "         ", 80));
            let meanings = written.meanings.iter().filter(|_| is_wanted);
            let notes = meanings.chain(written.notes.iter().filter(|_| !is_foreign));
            notes
                .flat_map(|it| wrapped(it, "  ", 80))
                .chain(asked)
                .for_each(|it| terminal.note(&it));
            (written.words, written.plain)
        }
        Ok(None) => (typed.clone(), None),
        Err(error) => {
            tell_with_repair(&error, repairable, &terminal);
            if let Ok(matches) = command.try_get_matches_from(short_form::with_command(&typed))
                && let Ok(Cli { command: Command::Test(args), .. }) =
                    Cli::from_arg_matches(&matches)
            {
                command::test::report_error(
                    &args,
                    &[("command line".to_owned(), &error)],
                    &terminal,
                );
            }
            return ExitCode::from(error.code());
        }
    };
    let matches = command.get_matches_from(words);
    let mut cli = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let flags = Flags { lists_agents, ..Flags::of(&matches).unwrap_or_else(|error| error.exit()) };
    if let Some(overrides) = cli.command.overrides_mut().filter(|_| !flags.only.is_empty()) {
        overrides.set.push(selection::setting(&flags.only));
    }
    let code = run_with(cli, (&flags, review.as_ref()), plain, repairable);
    command::threads::end_as_interrupted();
    ExitCode::from(code)
}

/// Takes the topic out of `list agents`, and returns whether it was there.
fn without_topic_of_agents(
    mut words: Vec<OsString>,
    command: &clap::Command,
) -> (Vec<OsString>, bool) {
    match short_form::positionals(&words, 1, command)[..] {
        [list, topic] if words[list] == "list" && words[topic] == command::list::agents::TOPIC => {
            words.remove(topic);
            (words, true)
        }
        _ => (words, false),
    }
}

/// Does what the command line asks and returns the exit code.
pub fn run(cli: Cli) -> u8 {
    let _scope = CommandScope::begin();
    run_with(cli, (&Flags::default(), None), None, &[])
}

fn run_with(
    cli: Cli,
    (flags, review): (&Flags, Option<&Request>),
    plain: Option<String>,
    typed: &[OsString],
) -> u8 {
    let volume = match (cli.quiet, cli.verbose) {
        (true, _) => Volume::Quiet,
        (_, true) => Volume::Verbose,
        _ => Volume::Normal,
    };
    match cli.color {
        Color::Auto => anstream::ColorChoice::Auto,
        Color::Always => anstream::ColorChoice::Always,
        Color::Never => anstream::ColorChoice::Never,
    }
    .write_global();
    quiet_panics();
    let has_result = matches!(
        cli.command,
        Command::Sweep(_) | Command::Merge(_) | Command::Test(_) | Command::Compare(_)
    );
    let stdout = match cli.format {
        Format::Json => Stdout::Json,
        Format::Markdown if has_result => Stdout::Markdown,
        Format::Human | Format::Markdown => Stdout::Text,
    };
    let mut terminal = Terminal::new(volume).with(stdout, plain).with_extra_runs(flags.extra_runs);
    if cli.format == Format::Markdown && !has_result && !matches!(cli.command, Command::List(_)) {
        let message =
            "--format markdown works only with sweep, merge, test, compare and list".to_owned();
        let error =
            Error::Usage { message, next: "synod raft crash=leader --format markdown".to_owned() };
        tell(&error, &terminal);
        return error.code();
    }
    if let Some(Err(error)) = flags.program_folder.as_deref().map(crate::load::moved::name_folder) {
        tell(&error, &terminal);
        return error.code();
    }
    let result = match cli.command {
        Command::Run(args) => command::run::run(&args, cli.format, &mut terminal),
        Command::Sweep(args) => match review {
            Some(request) => command::review::review(request, &args, cli.format, &mut terminal),
            None => command::sweep::sweep(&args, cli.format, &mut terminal),
        },
        Command::Merge(args) if !flags.only.is_empty() => {
            Err(command::merge::cannot_select(&args, &flags.only))
        }
        Command::Merge(args) => command::merge::merge(&args, cli.format, &mut terminal),
        Command::Test(args) if flags.dry_run => {
            command::test::estimate(&args, cli.format, &mut terminal)
        }
        Command::Test(args) => command::test::test(&args, cli.format, &mut terminal),
        Command::Compare(args) => {
            command::compare::compare_with(&args, &flags.compare, cli.format, &mut terminal)
        }
        Command::Shrink(args) => command::shrink::shrink(&args, cli.format, &mut terminal),
        Command::Trace(args) => {
            command::trace::trace_with(&args, &flags.trace, &flags.nodes, cli.format, &mut terminal)
        }
        Command::Replay(args) => {
            command::replay::replay_with(&args, flags, cli.format, &mut terminal)
        }
        Command::Explore(args) => command::explore::explore(&args, cli.format, &mut terminal),
        Command::Fuzz(args) => {
            command::fuzz::fuzz_with(&args, &flags.fuzz, cli.format, &mut terminal)
        }
        Command::Check(args) => match &flags.check {
            Some(flags) => command::check::check_as(&args, flags.object, cli.format, &mut terminal),
            None => command::check::check(&args, cli.format, &mut terminal),
        },
        #[cfg(feature = "charts")]
        Command::Frontier(args) => {
            command::frontier::frontier_with(&args, flags.dry_run, cli.format, &mut terminal)
        }
        Command::Fmt(args) => command::fmt::fmt_as(&args, cli.format, &mut terminal),
        Command::List(_) if flags.lists_agents => {
            command::list::agents::list(cli.format, &mut terminal)
        }
        Command::List(args) => command::list::list(&args, cli.format, &mut terminal),
        Command::Explain(args) => command::explain::explain(&args, cli.format, &mut terminal),
        #[cfg(feature = "charts")]
        Command::Report(args) => {
            command::report::report_with(&args, &flags.only, cli.format, &mut terminal)
        }
        Command::Schema => command::schema::schema(&mut terminal),
        Command::Completions(args) => command::completions::completions(&args, &mut terminal),
        Command::Man(args) => command::man::man(&args, &mut terminal),
    };
    result.unwrap_or_else(|error| {
        tell_with_repair(&error, typed, &terminal);
        error.code()
    })
}

/// Reports an error. If a repair of the typed words loads, that is the next command.
fn tell_with_repair(error: &Error, typed: &[OsString], terminal: &Terminal) {
    let Some(suggestion) = short_form::suggest(typed, error, &cli::command()) else {
        return tell(error, terminal);
    };
    match (error, &suggestion.key) {
        (Error::Invalid(diagnostics), _) => terminal.warn(diagnostics),
        (_, Some(key)) => terminal.warn(&format!("error: {error}; did you mean `{key}`?")),
        (_, None) => terminal.warn(&format!("error: {error}")),
    }
    terminal.next(&suggestion.command());
}

fn tell(error: &Error, terminal: &Terminal) {
    match error {
        Error::Invalid(diagnostics) => terminal.warn(diagnostics),
        error => terminal.warn(&format!("error: {error}")),
    }
    if let Some(next) = error.next() {
        terminal.next(&next);
    }
}

/// A panic inside a run is a verdict and is told with its seed; any other is told at once.
fn quiet_panics() {
    let usual = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        if !guard::is_running() {
            usual(info);
        }
    }));
}

fn words_have(words: &[OsString], flag: [&str; 2]) -> bool {
    words.iter().any(|word| flag.iter().any(|name| word == name))
}
