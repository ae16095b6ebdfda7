//! The first screen of a command: its answer, a few facts, what was assumed, and the next command.

mod assumed;
mod setup;
pub(crate) mod run;
pub(crate) mod story;
pub(crate) mod table;
pub(crate) mod sweep;
pub(crate) mod suite;

use crate::catalog::shortest;
use crate::error::Error;
use crate::registry;
use crate::scenario::Overrides;
use crate::setting_names::short_setting;
use crate::terminal::{Terminal, painted, wrapped};

pub(crate) use assumed::assumed;
pub(crate) use setup::setup;

/// The columns of a first screen.
pub(crate) const WIDTH: usize = 80;

/// What is printed, from the top.
#[derive(Clone, Default)]
pub(crate) struct Screen {
    lines: Vec<String>,
}

impl Screen {
    /// Adds a sentence behind a mark, or behind a blank.
    pub(crate) fn say(&mut self, mark: &str, sentence: &str) {
        self.lines.extend(wrapped(&format!("{} {sentence}", painted(mark)), "  ", WIDTH));
    }

    /// Adds a text from the left margin.
    pub(crate) fn head(&mut self, text: &str) {
        self.lines.extend(wrapped(text, "  ", WIDTH));
    }

    /// Adds the first caveats, and how many more there are.
    pub(crate) fn caveats(&mut self, mut sentences: Vec<String>) {
        const MOST: usize = 3;
        if sentences.len() > MOST {
            let more = sentences.split_off(MOST).len();
            sentences[MOST - 1] += &format!(" ({more} more with -v)");
        }
        for sentence in sentences {
            self.say("!", &sentence);
        }
    }

    /// Adds an empty line, unless the last one is empty.
    pub(crate) fn gap(&mut self) {
        if self.lines.last().is_some_and(|line| !line.is_empty()) {
            self.lines.push(String::new());
        }
    }

    /// Adds lines as they are, after an empty one.
    pub(crate) fn block(&mut self, lines: Vec<String>) {
        self.lines.extend((!lines.is_empty()).then(String::new));
        self.lines.extend(lines);
    }

    pub(crate) fn print(&self, terminal: &mut Terminal) -> Result<(), Error> {
        self.lines.iter().try_for_each(|line| terminal.line(line))
    }
}

/// Prints the last line. A command is never broken, so that it can be copied.
pub(crate) fn next(words: &str, terminal: &mut Terminal) -> Result<(), Error> {
    terminal.exact(&format!("next     {} {words}", registry::program()))
}

/// Scenarios and what was laid over them, as the plain words of a command.
pub(crate) fn typed<'a>(references: impl Iterator<Item = &'a String>, laid: &Overrides) -> String {
    let word = |flag: &str, argument: &String| match argument.split_once('=') {
        Some((path, value))
            if !value.contains(['[', '{', '"', '<', '>'])
                && value.contains(',') == (flag == "--over") =>
        {
            crate::terminal::quoted(&format!("{}={value}", short_setting(path)))
        }
        _ => format!("{flag} {}", crate::terminal::quoted(argument)),
    };
    let names = references.map(|name| crate::terminal::quoted(shortest(name)));
    let words = names
        .chain(laid.set.iter().map(|it| word("--set", it)))
        .chain(laid.over.iter().map(|it| word("--over", it)))
        .chain(laid.profile.iter().map(|it| format!("--profile {}", crate::terminal::quoted(it))));
    words.collect::<Vec<_>>().join(" ")
}
