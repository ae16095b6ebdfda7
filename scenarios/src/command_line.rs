//! The command line as a function, for programs with protocols of their own.

mod places;
mod spelling;
mod suggestion;

use std::cell::Cell;
use std::ffi::OsString;
use std::panic;
use std::path::Path;
use std::process::ExitCode;

use clap::FromArgMatches as _;
use records::guard;
use sim_core::simulation::Entry;

use crate::arguments::Color;
use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::base::overwrite::CommandScope;
use crate::base::registry;
use crate::base::terminal::{Terminal, Volume};
use crate::commands::question::Question;
use crate::commands::{self, Command, Invocation};
use crate::load::{as_written, catalog};

/// What the program says if nothing was asked.
pub(crate) const FIRST_SCREEN: &str = "\
Synod is a deterministic simulator for the protocols by which servers and agents
agree. It injects faults, checks safety and liveness, and measures the cost.

  Compare protocols          synod compare raft pbft loss=5%
  Find their peak load       synod curve raft pbft hotstuff
  Prepare a design review    synod review etcd
  Try a team of agents       synod compare decision agents=5 competence=80%
  Test your agents' code     synod job -- python3 agents.py
  Test your own servers      synod init, then synod test cluster.toml

  Run a protocol or a file   synod raft crash=leader
  Search for a violation     synod fuzz raft
  Explain the last failure   synod trace --open
  Look up any word           synod explain rpo

All commands: synod help --all
Begin with:   synod raft crash=leader";

/// The whole command line, as the `main` of a program with these protocols.
///
/// ```no_run
/// # use std::process::ExitCode;
/// fn main() -> ExitCode {
///     scenarios::main_with(&[protocols::REGISTRY])
/// }
/// ```
pub fn main_with(protocols: &[&[Entry]]) -> ExitCode {
    let mut words = as_written::command_line();
    let program = words.first().and_then(|typed| Path::new(typed).file_stem());
    let program = program.map_or("synod".into(), |stem| stem.to_string_lossy());
    if let Err(reason) = registry::install(&program, protocols) {
        return tell(&Error::Internal(reason), &Terminal::new(Volume::Normal)).into();
    }

    match Vec::from_iter(words.iter().skip(1).map(|word| word.to_str()))[..] {
        [] => return first_screen(2),
        [Some("help" | "-h" | "--help")] => return first_screen(0),
        [Some("help"), Some("--all")] => words = vec![words[0].clone(), "--help".into()],
        _ => {}
    }

    let code = answer(words);
    commands::threads::end_as_interrupted();
    code.into()
}

fn first_screen(code: u8) -> ExitCode {
    let shown = Terminal::new(Volume::Normal).exact(&registry::typed(FIRST_SCREEN));
    shown.map_or_else(|error| error.code(), |()| code).into()
}

/// Reads a command line, does what it asks, and returns the exit code.
fn answer(words: Vec<OsString>) -> u8 {
    let (_scope, definition) = (CommandScope::begin(), commands::definition());
    _ = catalog::EXPANSION.set(expansion);
    let words = match reopened(words, &definition) {
        Ok(words) => words,
        Err(error) => return tell(&error, &Terminal::new(Volume::Normal)),
    };

    let refuse = |error| commands::help::with_owners(error, &definition).exit();
    let mut line = Line::parse(words, &definition).unwrap_or_else(refuse);
    let mut terminal = prepare(&line.invocation);
    let read = line.read_words(&mut terminal);
    if let (Err(error), Command::Test(args)) = (&read, &line.invocation.command) {
        commands::test::report_error(args, &[("command line".to_owned(), error)], &terminal);
    }

    let result = read.and_then(|_| line.invocation.run(&mut terminal));
    result.unwrap_or_else(|error| line.tell_with_repair(&error, &definition, &terminal))
}

/// Sets up this process for a command, and returns its terminal.
fn prepare(invocation: &Invocation) -> Terminal {
    match invocation.color {
        Color::Auto => anstream::ColorChoice::Auto,
        Color::Always => anstream::ColorChoice::Always,
        Color::Never => anstream::ColorChoice::Never,
    }
    .write_global();
    quiet_panics();
    invocation.terminal()
}

fn silent() -> Terminal {
    Terminal::new(Volume::Quiet)
}

/// A command line that clap has read.
struct Line {
    invocation: Invocation,
    /// In their usual spelling.
    words: Vec<OsString>,
    /// Whether they name no command.
    is_implied: bool,
}

impl Line {
    fn parse(words: Vec<OsString>, definition: &clap::Command) -> Result<Self, clap::Error> {
        let words = spelling::repaired(words, definition);
        let implied = places::chosen_command(&words, definition)
            .filter(|(command, from)| *from == 1 || words[from - 1] != command.get_name());

        let mut whole = words.clone();
        implied
            .into_iter()
            .for_each(|(command, from)| whole.insert(from, command.get_name().into()));
        let invocation =
            Invocation::from_arg_matches(&definition.clone().try_get_matches_from(whole)?)?;
        Ok(Self { invocation, is_implied: implied.is_some(), words })
    }

    /// Returns the references and edits of its command.
    fn read_words(&mut self, terminal: &mut Terminal) -> Result<(Vec<String>, Edits), Error> {
        let literal = self.words.iter().skip_while(|word| *word != "--").skip(1).count();
        let words = self.invocation.command.words()?;
        words.map_or(Ok(Default::default()), |words| words.read(self.is_implied, literal, terminal))
    }

    /// Reports an error. If a repair of the words loads, that is the next command.
    fn tell_with_repair(
        &self,
        error: &Error,
        definition: &clap::Command,
        terminal: &Terminal,
    ) -> u8 {
        // The words of a review load only with a layout.
        let is_review = matches!(self.invocation.command, Command::Review(_));
        let suggestion = (!is_review).then(|| suggestion::suggest(&self.words, error, definition));
        let Some(suggestion) = suggestion.flatten() else { return tell(error, terminal) };
        match (error, &suggestion.key) {
            (Error::Invalid(diagnostics), _) => terminal.warn(diagnostics),
            (_, Some(key)) => terminal.warn(&format!("error: {error}; did you mean `{key}`?")),
            (_, None) => terminal.warn(&format!("error: {error}")),
        }
        terminal.next(&suggestion.command());
        error.code()
    }
}

/// If a line names a saved question, and no other command than its own, the words of that question stand in its place.
fn reopened(words: Vec<OsString>, definition: &clap::Command) -> Result<Vec<OsString>, Error> {
    let Some((command, from)) = places::chosen_command(&words, definition) else {
        return Ok(words);
    };
    let Some(&place) = places::positionals(&words, from, command).first() else { return Ok(words) };
    let file = words[place].clone();
    let Some(question) = Question::read(file.as_ref())? else { return Ok(words) };

    let is_named = from > 1 && words[from - 1] == command.get_name();
    if command.get_name() != if is_named { &question.kind } else { places::EVERYDAY } {
        return Ok(words);
    }
    let (mut asked, own) = (words.clone(), question.words(file.as_ref()));
    asked.splice(place..=place, own.into_iter().skip(is_named.into()).map(OsString::from));

    // A flag that only a sweep has, such as `--shard`, asks for a sweep of the cases.
    let is_sweep = !is_named && Line::parse(asked.clone(), definition).is_err();
    Ok(if is_sweep { words } else { asked })
}

/// The scenario that the saved question in a file stands for.
fn expansion(file: &Path) -> Result<String, Error> {
    thread_local!(static IS_BUSY: Cell<bool> = const { Cell::new(false) });
    let invalid = |reason: &str| Error::Invalid(format!("error: {}: {reason}", file.display()));
    if IS_BUSY.replace(true) {
        return Err(invalid("a question cannot be an input of a question"));
    }

    let expand = || {
        let question =
            Question::read(file)?.ok_or_else(|| invalid("the name of a question ends in .toml"))?;
        let words =
            ["synod".to_owned()].into_iter().chain(question.words(file)).map(OsString::from);
        let mut line = Line::parse(words.collect(), &commands::definition())
            .map_err(|it| invalid(&it.to_string()))?;
        line.read_words(&mut silent())?;
        match &line.invocation.command {
            Command::Review(args) => commands::review::scenario(args, file),
            Command::Compare(args) if let Some(text) = commands::compare::job::scenario(args)? => {
                Ok(text)
            }
            _ => Err(invalid("a saved comparison is one of `decision` or `shared-state`")),
        }
    };
    let text = expand();
    IS_BUSY.set(false);
    text
}

/// Reports an error, and returns its exit code.
pub(crate) fn tell(error: &Error, terminal: &Terminal) -> u8 {
    match error {
        Error::Invalid(diagnostics) => terminal.warn(diagnostics),
        error => terminal.warn(&format!("error: {error}")),
    }
    if let Some(next) = error.next() {
        terminal.next(&next);
    }
    error.code()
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
