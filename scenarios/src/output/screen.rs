//! The first screen of a command: its answer, a few facts, what was assumed, and the next command.

mod assumed;
pub(crate) mod differences;
mod lead;
mod setup;
pub(crate) mod run;
mod stall;
pub(crate) mod saturation;
pub(crate) mod story;
pub(crate) mod strip;
pub(crate) mod table;
mod grid;
pub(crate) mod sweep;
pub(crate) mod suite;

use serde::{Deserialize, Serialize};

use super::markdown;
use crate::base::diagnostic::quoted;
use crate::base::edit::{Edit, Edits};
use crate::base::error::Error;
use crate::base::registry;
use crate::base::seeds::Seeds;
use crate::base::setting_names::short_setting;
use crate::base::terminal::{Terminal, painted, wrapped};
use crate::load::catalog::shortest;
use crate::load::curve::CURVE;
use crate::load::draft::compared::COMPARED;
use crate::load::point::Point;
use crate::load::scenario::selection;
use crate::runs::plan_file::PlanFile;

pub(crate) use setup::setup;
#[cfg(feature = "charts")]
pub(crate) use setup::{fault, of_run, stays};

/// The columns of a first screen.
pub(crate) const WIDTH: usize = 80;

/// A part of a screen. The terminal, Markdown and the page each have their own form of it.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Block {
    /// The question in the words of the scenario.
    Title(String),
    /// What ran.
    Setup(String),
    /// A mark or a blank, and a sentence. The first with a mark is the answer.
    Sentence(String, String),
    /// The same about a failed run.
    Cause(String, String),
    /// A header and rows, of which the first `kept` cells name the row.
    Table { rows: Vec<Vec<String>>, kept: usize },
    /// A table whose header the terminal leaves out.
    List(Vec<Vec<String>>),
    /// A remark on a table.
    Note(String),
    /// What the scenario left open.
    Assumed(Vec<String>),
    /// Lines that only the terminal shows.
    Lines(Vec<String>),
    /// The picture of a run.
    Strip(Box<strip::Strip>),
    /// An empty line.
    Gap,
    /// A block that the terminal shows only with `-v`.
    Detail(Box<Self>),
}

/// What is shown, from the top.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Screen(Vec<Block>);

/// A text with the mark that it begins with in colour.
fn with_painted_mark(text: &str) -> String {
    let (mark, rest) = text.split_at(text.find(' ').unwrap_or(text.len()));
    painted(mark) + rest
}

fn with_painted_marks(rows: &[Vec<String>]) -> Vec<Vec<String>> {
    rows.iter().map(|row| row.iter().map(|cell| with_painted_mark(cell)).collect()).collect()
}

impl Screen {
    /// The blocks, with the details in their places or without them.
    pub(crate) fn blocks(&self, with_details: bool) -> Vec<Block> {
        let mut blocks: Vec<Block> = Vec::new();
        for block in &self.0 {
            let block = match block {
                Block::Detail(detail) if with_details => detail,
                Block::Detail(_) => continue,
                block => block,
            };
            match (blocks.last_mut(), block) {
                (Some(Block::Assumed(all)), Block::Assumed(more)) => all.extend_from_slice(more),
                _ => blocks.push(block.clone()),
            }
        }
        blocks
    }

    /// The picture of a run, with the set-up that it is of.
    #[cfg(feature = "charts")]
    pub(crate) fn strip(&self) -> Option<(&strip::Strip, &str)> {
        let mut setup = "";
        for block in &self.0 {
            match block {
                Block::Setup(text) => setup = text,
                Block::Strip(strip) => return Some((strip, setup)),
                _ => {}
            }
        }
        None
    }

    /// Adds a block that the terminal shows only with `-v`.
    pub(crate) fn detail(&mut self, block: Block) {
        self.0.push(Block::Detail(Box::new(block)));
    }

    pub(crate) fn add(&mut self, block: Block) {
        self.0.push(block);
    }

    /// Adds a sentence behind a mark, or behind a blank.
    pub(crate) fn say(&mut self, mark: &str, sentence: &str) {
        self.add(Block::Sentence(mark.to_owned(), sentence.to_owned()));
    }

    /// Adds a sentence below the first one with this mark, if there is one.
    #[cfg(feature = "charts")]
    pub(crate) fn say_below(&mut self, mark: &str, sentence: String) {
        let has_mark = |block: &Block| matches!(block, Block::Sentence(own, _) if own == mark);
        if let Some(at) = self.0.iter().position(has_mark) {
            self.0.insert(at + 1, Block::Sentence(" ".to_owned(), sentence));
        }
    }

    /// Puts these reasons for a failure in front of a verdict that is none, or else behind it.
    pub(crate) fn fail_for(&mut self, reasons: &[String]) {
        let Some(Block::Sentence(mark, verdict)) =
            self.0.first_mut().filter(|_| !reasons.is_empty())
        else {
            return;
        };
        let has_failed = verdict.starts_with("FAIL");
        if !has_failed {
            " ".clone_into(mark);
            *verdict = verdict.trim_start_matches("PASS: ").to_owned();
        }
        let failure = Block::Sentence("✗".to_owned(), format!("FAIL: {}.", reasons.join("; ")));
        self.0.insert(usize::from(has_failed), failure);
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
        self.add(Block::Gap);
    }

    /// Adds lines as they are, after an empty one.
    pub(crate) fn block(&mut self, lines: Vec<String>) {
        if !lines.is_empty() {
            self.0.extend([Block::Gap, Block::Lines(lines)]);
        }
    }

    /// Adds remarks, after an empty line.
    pub(crate) fn notes(&mut self, notes: Vec<String>) {
        self.0.extend((!notes.is_empty()).then_some(Block::Gap));
        self.0.extend(notes.iter().map(|note| Block::Note(note.trim_start().to_owned())));
    }

    /// Adds what these points assume.
    pub(crate) fn assume<'a>(&mut self, points: impl Iterator<Item = &'a Point>) {
        self.assume_by_side(points, &[]);
    }

    /// Adds the settings in which sides differ, and then what else their points assume.
    pub(crate) fn assume_by_side<'a>(
        &mut self,
        points: impl Iterator<Item = &'a Point>,
        sides: &[differences::SideSettings],
    ) {
        let (rows, paths) = differences::table(sides);
        if !paths.is_empty() {
            self.0.extend([Block::Gap, Block::Table { kept: rows[0].len(), rows }]);
        }
        let [main, minor] = assumed::words(points, &paths);
        self.detail(Block::Gap);
        self.0.extend((!main.is_empty()).then_some(Block::Assumed(main)));
        if !minor.is_empty() {
            self.detail(Block::Assumed(minor));
        }
    }

    fn lines(&self, is_verbose: bool) -> Vec<String> {
        let mut lines: Vec<String> = Vec::new();
        for block in &self.blocks(is_verbose) {
            let more = match block {
                Block::Title(text) | Block::Setup(text) => wrapped(text, "  ", WIDTH),
                Block::Sentence(mark, text) | Block::Cause(mark, text) => {
                    wrapped(&format!("{} {text}", painted(mark)), "  ", WIDTH)
                }
                Block::Table { rows, kept } => {
                    let kept = if is_verbose { usize::MAX } else { *kept };
                    table::laid_out(&with_painted_marks(rows), kept)
                }
                Block::List(rows) => table::indented(&with_painted_marks(&rows[1..])),
                Block::Note(text) => {
                    wrapped(&format!("  {}", with_painted_mark(text)), "    ", WIDTH)
                }
                Block::Assumed(words) => assumed::lines(words),
                Block::Lines(lines) => lines.clone(),
                Block::Strip(strip) => strip.lines.clone(),
                Block::Gap if lines.last().is_some_and(|line| !line.is_empty()) => {
                    vec![String::new()]
                }
                Block::Gap | Block::Detail(_) => Vec::new(),
            };
            lines.extend(more);
        }
        lines
    }

    /// The screen for a design document or a pull request.
    fn markdown(&self, command: &str) -> String {
        let (mut parts, mut has_verdict) = (Vec::new(), false);
        for block in &self.blocks(true) {
            parts.push(match block {
                Block::Title(title) => format!("### {}", markdown::escaped(title)),
                Block::Sentence(mark, text)
                    if mark != " " && !std::mem::replace(&mut has_verdict, true) =>
                {
                    format!("{mark} **{}**", markdown::escaped(text.trim()))
                }
                Block::Sentence(mark, text) | Block::Cause(mark, text) => {
                    markdown::line(&format!("{} {text}", mark.replace('!', "Note:")))
                }
                Block::Setup(text) | Block::Note(text) => markdown::line(text),
                Block::Table { rows, .. } | Block::List(rows) => markdown::table(rows),
                Block::Assumed(all) => {
                    let items = all.iter().map(|words| format!("\n- {}", markdown::line(words)));
                    format!("Assumed:\n{}", items.collect::<String>())
                }
                Block::Lines(_) | Block::Strip(_) | Block::Gap | Block::Detail(_) => continue,
            });
        }
        parts.push(markdown::command(command));
        parts.join("\n\n")
    }

    pub(crate) fn print(&self, terminal: &mut Terminal) -> Result<(), Error> {
        self.lines(terminal.is_verbose()).iter().try_for_each(|line| terminal.line(line))
    }

    /// Prints the result of `command` in the form that is wanted.
    pub(crate) fn show(&self, command: &str, terminal: &mut Terminal) -> Result<(), Error> {
        if terminal.wants_markdown() {
            terminal.out(&self.markdown(command))
        } else {
            self.print(terminal)
        }
    }
}

/// The command that repeats the runs of a plan, in the `plain` words that were typed if there are any.
pub(crate) fn command(recipe: &PlanFile, seeds: &Seeds, plain: Option<&str>) -> String {
    let stored =
        || typed(recipe.scenarios.iter().map(|scenario| &scenario.reference), &recipe.edits());
    let words = plain.map_or_else(stored, str::to_owned);
    let has_seeds = words.split(' ').any(|word| word == format!("seeds={seeds}"));
    let seeds = if has_seeds { String::new() } else { format!(" --seeds {seeds}") };
    format!("{} {words}{seeds}", registry::program())
}

/// Prints the last line. A command is never broken, so that it can be copied.
pub(crate) fn next(words: &str, terminal: &mut Terminal) -> Result<(), Error> {
    terminal.exact(&format!("next     {} {words}", registry::program()))
}

/// Scenarios and what was laid over them, as the plain words of a command.
pub(crate) fn typed<'a>(references: impl Iterator<Item = &'a String>, laid: &Edits) -> String {
    let word = |flag: &str, edit: &Edit| {
        let (path, value) = (edit.path(), edit.value());
        if let Some(names) = selection::names_in(edit) {
            Vec::from_iter(names.iter().map(|name| format!("--only {}", quoted(name)))).join(" ")
        } else if !value.contains(['[', '{', '"', '<', '>'])
            && value.contains(',') == (flag == "--over")
        {
            quoted(&format!("{}={value}", short_setting(path)))
        } else {
            format!("{flag} {}", quoted(&edit.to_string()))
        }
    };
    let names: Vec<String> = references.map(|name| quoted(shortest(name))).collect();
    // Several names say themselves what is compared.
    let are_sides = names.len() > 1;
    let is_implied = |set: &Edit| are_sides && set.path() == COMPARED && set.value() != "[]";
    // A curve searches for its peaks again.
    let is_found = |set: &Edit| set.path() == CURVE && set.value().starts_with('{');
    let words = names
        .into_iter()
        .chain(
            laid.set
                .iter()
                .filter(|it| !is_implied(it) && !is_found(it))
                .map(|it| word("--set", it)),
        )
        .chain(laid.over.iter().map(|it| word("--over", it)))
        .chain(laid.profile.iter().map(|it| format!("--profile {}", quoted(it))));
    words.collect::<Vec<_>>().join(" ")
}
