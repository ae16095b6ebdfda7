//! The two streams: results on stdout, everything else on stderr.
//!
//! A closed pipe is no error, colour is never alone, and a terminal that cannot show `✓` gets
//! plainer marks. Documents, paths and commands are written as they are.

use std::io::{self, Write as _};

use serde_json::Value as Json;

use crate::base::error::Error;
use crate::base::registry;
use crate::base::values::pretty;
pub(crate) use crate::base::wrapping::columns;
pub(crate) use crate::base::wrapping::wrapped;

/// The columns of what is no terminal, such as a file.
const PAGE: usize = 100;

/// The fewest columns that tables are made for: a narrower terminal wraps them.
const NARROWEST: usize = 60;

/// How to talk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Volume {
    /// Results only.
    Quiet,
    /// What most people want to know.
    Normal,
    /// Everything.
    Verbose,
}

/// The terminal, or what stands in its place.
#[derive(Debug)]
pub(crate) struct Terminal {
    volume: Volume,
    plain: bool,
    closed: bool,
    has_results: bool,
    stdout: Stdout,
    words: Option<String>,
    extra_runs: Option<ExtraRuns>,
    /// Whether `--no-fail` was given.
    forgives: bool,
}

/// How many runs may be made beside those that were asked for, to check a first screen.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ExtraRuns {
    None,
    Bounded,
    All,
}

/// What stdout is for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Stdout {
    Text,
    Json,
    /// One document. Lines for people go to stderr.
    Markdown,
}

impl Terminal {
    /// The terminal of this process.
    pub(crate) fn new(volume: Volume) -> Self {
        Self {
            volume,
            plain: is_plain(|key| std::env::var(key).ok()),
            closed: false,
            has_results: false,
            stdout: Stdout::Text,
            words: None,
            extra_runs: None,
            forgives: false,
        }
    }

    /// The same with stdout reserved for this.
    pub(crate) fn with(self, stdout: Stdout) -> Self {
        Self { stdout, ..self }
    }

    /// The same, if verdicts are to have no effect on the exit code.
    pub(crate) fn forgiving(self, forgives: bool) -> Self {
        Self { forgives, ..self }
    }

    /// The exit code of a command whose verdict has this `code`. Panics, nondeterminism and errors always count.
    pub(crate) const fn exit_code(&self, code: u8) -> u8 {
        if self.forgives && matches!(code, 10 | 11 | 12 | 20) { 0 } else { code }
    }

    pub(crate) fn set_plain_words(&mut self, words: Option<String>) {
        self.words = words;
    }

    pub(crate) fn set_extra_runs(&mut self, extra_runs: ExtraRuns) {
        self.extra_runs = Some(extra_runs);
    }

    /// The extra runs that are wanted. JSON is no first screen, and has them only on request.
    pub(crate) fn extra_runs(&self) -> ExtraRuns {
        let usual = if self.stdout == Stdout::Json { ExtraRuns::None } else { ExtraRuns::Bounded };
        self.extra_runs.unwrap_or(usual)
    }

    /// The same for runs that decide a ranking, which must be the same in JSON as on the screen.
    pub(crate) fn deciding_runs(&self) -> ExtraRuns {
        self.extra_runs.unwrap_or(ExtraRuns::Bounded)
    }

    /// The scenarios, settings and faults as they were typed, if all of them were plain words.
    pub(crate) fn plain_words(&self) -> Option<&str> {
        self.words.as_deref()
    }

    pub(crate) fn wants_markdown(&self) -> bool {
        self.stdout == Stdout::Markdown
    }

    /// Names a file that was written, unless it is a stream such as stdout.
    pub(crate) fn wrote(&mut self, what: &str, path: &std::path::Path) -> Result<(), Error> {
        let line = format!("{what:<8} {}", crate::base::diagnostic::clean(&path.to_string_lossy()));
        match self.stdout {
            _ if !path.is_file() || path.starts_with("/dev") || path.starts_with("/proc") => {}
            Stdout::Text => self.exact(&line)?,
            Stdout::Json | Stdout::Markdown => self.note(&line),
        }
        Ok(())
    }

    /// How many columns results may take: those of the terminal, or 100 where it is none.
    pub(crate) fn width(&self) -> usize {
        terminal_columns().unwrap_or(PAGE)
    }

    /// Whether nobody reads the results any more.
    pub(crate) const fn is_closed(&self) -> bool {
        self.closed
    }

    /// Whether any result has been told.
    pub(crate) const fn has_results(&self) -> bool {
        self.has_results
    }

    /// Whether progress and notes are wanted.
    pub(crate) fn is_quiet(&self) -> bool {
        self.volume == Volume::Quiet
    }

    /// Whether it shows marks in ASCII only.
    pub(crate) const fn is_plain(&self) -> bool {
        self.plain
    }

    /// Whether more than usual is wanted.
    pub(crate) fn is_verbose(&self) -> bool {
        self.volume == Volume::Verbose
    }

    /// Whether errors may be coloured.
    pub(crate) fn colours_errors() -> bool {
        anstream::AutoStream::choice(&io::stderr()) != anstream::ColorChoice::Never
    }

    /// Writes a line of results for people.
    ///
    /// # Errors
    /// When stdout cannot take it, unless that is because nobody reads it any more.
    pub(crate) fn line(&mut self, text: &str) -> Result<(), Error> {
        let text = self.fit(text);
        self.exact(&text)
    }

    /// Writes what must not change in any locale: a document, a path, a command.
    ///
    /// # Errors
    /// As [`Terminal::line`].
    pub(crate) fn exact(&mut self, text: &str) -> Result<(), Error> {
        if !self.wants_markdown() {
            return self.out(text);
        }
        if !self.is_quiet() {
            let _ = writeln!(anstream::stderr().lock(), "{text}");
        }
        Ok(())
    }

    /// Writes to stdout, whatever it is for.
    pub(crate) fn out(&mut self, text: &str) -> Result<(), Error> {
        self.write_line(&mut anstream::stdout().lock(), text)
    }

    /// The same for a line of JSON, which has no colours to remove. Looking for them takes longer than all else.
    pub(crate) fn json_line(&mut self, text: &str) -> Result<(), Error> {
        self.write_line(&mut io::stdout().lock(), text)
    }

    fn write_line(&mut self, stdout: &mut impl io::Write, text: &str) -> Result<(), Error> {
        self.has_results = true;
        if self.closed {
            return Ok(());
        }
        match writeln!(stdout, "{text}").and_then(|()| stdout.flush()) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => {
                self.closed = true;
                Ok(())
            }
            result => result.map_err(Error::io("write to", "stdout")),
        }
    }

    /// Writes a document of results.
    ///
    /// # Errors
    /// As [`Terminal::line`].
    pub(crate) fn document(&mut self, document: &Json) -> Result<(), Error> {
        self.exact(&pretty(document))
    }

    /// Says something beside the results.
    pub(crate) fn note(&self, text: &str) {
        if self.volume != Volume::Quiet {
            self.warn(text);
        }
    }

    /// Says something that only some want to know.
    pub(crate) fn detail(&self, text: &str) {
        if self.volume == Volume::Verbose {
            self.warn(text);
        }
    }

    /// Says something that nobody may miss.
    pub(crate) fn warn(&self, text: &str) {
        // Where stderr is gone there is nobody left to tell.
        let _ = writeln!(anstream::stderr().lock(), "{}", self.fit(text));
    }

    /// Says what to type after what was just said; `command` may begin with `synod`.
    pub(crate) fn next(&self, command: &str) {
        let _ = writeln!(anstream::stderr().lock(), "  next: {}", registry::typed(command));
    }

    /// Says what one may type next, to those who want to know.
    pub(crate) fn hint(&self, command: &str) {
        if self.volume != Volume::Quiet {
            self.next(command);
        }
    }

    /// The text with marks that the terminal has. Letters stay, and so does what is quoted for a shell: both
    /// come from users.
    pub(crate) fn fit(&self, text: &str) -> String {
        if !self.plain {
            return text.to_owned();
        }
        let mut fitted = String::with_capacity(text.len());
        let (mut before, mut is_quoted) = (' ', false);
        for c in text.chars() {
            is_quoted = match c {
                '\'' if !is_quoted => before.is_whitespace(),
                c => is_quoted && !(before == '\'' && c.is_whitespace()),
            };
            before = c;
            match c {
                c if is_quoted => fitted.push(c),
                '✓' => fitted.push('+'),
                '○' => fitted.push('o'),
                '✗' | '×' => fitted.push('x'),
                '≤' => fitted.push_str("<="),
                '≥' => fitted.push_str(">="),
                '·' => fitted.push('.'),
                '…' => fitted.push_str("..."),
                '→' => fitted.push_str("->"),
                '↛' => fitted.push_str("-/>"),
                '▕' | '▏' => fitted.push('|'),
                '─' => fitted.push('-'),
                '━' => fitted.push('='),
                '░' => fitted.push(':'),
                '▁'..='▃' => fitted.push('_'),
                '▄'..='▇' => fitted.push('o'),
                '█' => fitted.push('#'),
                c => fitted.push(c),
            }
        }
        fitted
    }
}

/// Whether the locale says outright that it is not UTF-8; silence means that it is.
fn is_plain(variable: impl Fn(&str) -> Option<String>) -> bool {
    let set = ["LC_ALL", "LC_CTYPE", "LANG"].into_iter().filter_map(variable);
    let first = set.map(|value| value.to_ascii_lowercase()).find(|value| !value.is_empty());
    first.is_some_and(|locale| !locale.contains("utf-8") && !locale.contains("utf8"))
}

/// A mark in its colour, where there are colours.
pub(crate) fn painted(mark: &str) -> String {
    let code = match mark {
        "✓" => "32",
        "✗" => "31",
        "?" | "!" => "33",
        _ => return mark.to_owned(),
    };
    format!("\u{1b}[{code}m{mark}\u{1b}[0m")
}

/// The ending of a word for so many.
pub(crate) const fn plural(count: u64) -> &'static str {
    if count == 1 { "" } else { "s" }
}

/// Lines of cells with the columns aligned; the last column is not padded.
pub(crate) fn aligned(rows: &[Vec<String>]) -> Vec<String> {
    let widths = widths(rows);
    let lines = rows.iter().map(|row| {
        let cells = row.iter().zip(&widths).map(|(cell, width)| {
            let padding = width - columns(cell);
            format!("{cell}{:padding$}", "")
        });
        cells.collect::<Vec<_>>().join("  ").trim_end().to_owned()
    });
    lines.collect()
}

/// The width of the terminal, if results go to one.
pub(crate) fn terminal_columns() -> Option<usize> {
    let (_, columns) = console::Term::stdout().size_checked()?;
    Some(usize::from(columns).max(NARROWEST))
}

/// The width of each column of a table.
fn widths(rows: &[Vec<String>]) -> Vec<usize> {
    let count = rows.iter().map(Vec::len).max().unwrap_or(0);
    let cells = |column: usize| rows.iter().filter_map(move |row| row.get(column));
    (0..count).map(|column| cells(column).map(|cell| columns(cell)).max().unwrap_or(0)).collect()
}

/// A table that fits into `width` columns: of those after the first `kept`, each that still has
/// room, in order. Returns its lines and the headings of the columns that are left out.
pub(crate) fn fitted(
    rows: &[Vec<String>],
    kept: usize,
    width: usize,
) -> (Vec<String>, Vec<String>) {
    let widths = widths(rows);
    let mut used: usize = widths.iter().take(kept).map(|width| width + 2).sum();
    let is_shown: Vec<bool> = widths
        .iter()
        .enumerate()
        .map(|(column, own)| {
            let fits = column < kept || used + own <= width;
            if fits && column >= kept {
                used += own + 2;
            }
            fits
        })
        .collect();
    let split = |row: &Vec<String>, wanted: bool| -> Vec<String> {
        let cells = row.iter().zip(&is_shown).filter(|(_, shown)| **shown == wanted);
        cells.map(|(cell, _)| cell.clone()).collect()
    };
    let shown: Vec<Vec<String>> = rows.iter().map(|row| split(row, true)).collect();
    (aligned(&shown), rows.first().map(|heading| split(heading, false)).unwrap_or_default())
}

/// Points that a table shows; the others are in `points.csv`.
pub(crate) const SHOWN: usize = 40;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_terminal_without_unicode_gets_words_that_it_can_show() {
        let terminal = Terminal {
            volume: Volume::Normal,
            plain: true,
            closed: false,
            has_results: false,
            stdout: Stdout::Text,
            words: None,
            forgives: false,
            extra_runs: None,
        };
        assert_eq!(terminal.fit("✓ 0 of 200 (≤ 1.9 %) é"), "+ 0 of 200 (<= 1.9 %) é");
        let command = terminal.fit("✗ Holm's ≥ 2  synod trace 'a → b.toml' --seed 3  ✓");
        assert_eq!(command, "x Holm's >= 2  synod trace 'a → b.toml' --seed 3  +");
    }

    #[test]
    fn only_a_locale_that_says_so_is_plain() {
        let with =
            |locale: &'static str| is_plain(|key| (key == "LC_ALL").then(|| locale.to_owned()));
        assert!(with("C") && with("POSIX") && with("de_DE.ISO-8859-1"));
        assert!(!with("C.UTF-8") && !with("en_GB.utf8") && !with(""));
        assert!(!is_plain(|_| None));
    }

    #[test]
    fn columns_are_aligned_by_characters() {
        let rows = [vec!["é".to_owned(), "x".to_owned()], vec!["ab".to_owned(), "y".to_owned()]];
        assert_eq!(aligned(&rows), ["é   x", "ab  y"]);
    }
    #[test]
    fn colours_take_no_room() {
        let rows = [vec![painted("✓"), "x".to_owned()], vec!["ab".to_owned(), "y".to_owned()]];
        assert_eq!(aligned(&rows), [format!("{}   x", painted("✓")), "ab  y".to_owned()]);
    }

    #[test]
    fn a_table_leaves_out_the_columns_without_room_and_names_them() {
        let row = |cells: [&str; 4]| cells.map(str::to_owned).to_vec();
        let rows = [row(["id", "much too long", "b", "c"]), row(["1", "2", "3", "4"])];
        let (lines, left_out) = fitted(&rows, 1, 8);
        assert_eq!(
            (lines, left_out),
            (vec!["id  b  c".into(), "1   3  4".into()], vec!["much too long".into()])
        );
        assert_eq!(fitted(&rows, 2, 8).0[0], "id  much too long", "what is kept is kept");
        assert!(fitted(&rows, 1, 99).1.is_empty());
    }

    #[test]
    fn a_text_is_broken_between_words() {
        let lines = wrapped("  one two three four", "    ", 11);
        assert_eq!(lines, ["  one two", "    three", "    four"]);
        assert_eq!(wrapped("extraordinary it is", "", 5), ["extraordinary", "it is"]);
        assert_eq!(wrapped("", "  ", 5), [""]);
    }
}
