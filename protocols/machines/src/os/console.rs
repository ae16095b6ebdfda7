//! Cuts the output of a program into lines, and keeps those that explain its end.

use std::collections::VecDeque;

use super::panic_lines::{self, Sign};

/// A longer line is cut into several.
const LONGEST_LINE: usize = 1 << 16;

/// The stream to which assertions are written. Its lines are no output.
pub(super) const REPORTS: usize = 2;

/// How much of the output a failure quotes. After an error of Node.js come its stack and its fields.
const QUOTED_LINES: usize = 12;
const QUOTED_LINES_OF_EXCEPTION: usize = 24;
const QUOTED_WIDTH: usize = 400;

/// The standard output, or the standard error.
#[derive(Default)]
struct Stream {
    unfinished: Vec<u8>,
    /// Whether that line has begun with a write. A logger writes a traceback together with its own message.
    begins_write: bool,
    follows_heading: bool,
}

#[derive(Default)]
pub(super) struct Console {
    streams: [Stream; 3],
    /// Whether a line of JSON is never cut. Another limit then bounds all output.
    keeps_json: bool,
    last: VecDeque<String>,
    /// The latest panic, and its first lines. A dump of all stacks may follow them.
    panic: Option<(Sign, Vec<String>)>,
    /// The line by which one was recognised, until that is taken.
    new_panic: Option<String>,
}

impl Console {
    pub(super) fn new(keeps_json: bool) -> Self {
        Self { keeps_json, ..Self::default() }
    }

    /// Returns the lines that are now complete.
    pub(super) fn write(&mut self, stream: usize, bytes: &[u8]) -> Vec<String> {
        let mut lines = Vec::new();
        self.streams[stream].begins_write |= self.streams[stream].unfinished.is_empty();
        for &byte in bytes {
            let line = &self.streams[stream].unfinished;
            let is_cut = line.len() == LONGEST_LINE && !(self.keeps_json && line[0] == b'{');
            if byte == b'\n' || is_cut {
                lines.extend(self.end_line(stream));
            }
            if byte != b'\n' {
                self.streams[stream].unfinished.push(byte);
            }
        }
        lines
    }

    fn end_line(&mut self, stream: usize) -> Option<String> {
        let ended = std::mem::take(&mut self.streams[stream]);
        let line = plain(&String::from_utf8_lossy(&ended.unfinished));
        if line.is_empty() {
            return None;
        }
        if stream == REPORTS {
            return Some(line);
        }
        self.streams[stream].follows_heading =
            ended.begins_write && panic_lines::begins_traceback(&line);

        let quote = String::from_iter(line.chars().take(QUOTED_WIDTH));
        match (panic_lines::sign(&line, ended.follows_heading), &mut self.panic) {
            // Other threads may fail while the process goes down.
            (Some(sign), earlier) if !sign.statuses.is_empty() || earlier.is_none() => {
                self.new_panic.get_or_insert_with(|| quote.trim().to_owned());
                *earlier = Some((sign, vec![quote.clone()]));
            }
            (_, Some((_, lines))) if lines.len() < QUOTED_LINES => lines.push(quote.clone()),
            _ => {}
        }

        if self.last.len() == QUOTED_LINES_OF_EXCEPTION {
            self.last.pop_front();
        }
        self.last.push_back(quote);
        Some(line)
    }

    pub(super) const fn take_new_panic(&mut self) -> Option<String> {
        self.new_panic.take()
    }

    /// Whether an exit with this status is the end of a panic.
    pub(super) fn is_of_panic(&self, status: u8) -> bool {
        self.panic.as_ref().is_some_and(|(sign, _)| sign.statuses.contains(&status))
    }

    /// The lines that follow the sentence of a failure.
    pub(super) fn quote(&self, of_panic: bool) -> String {
        let last = |count: usize| {
            Vec::from_iter(self.last.range(self.last.len().saturating_sub(count)..).cloned())
        };
        let (title, lines) = match self.panic.as_ref().filter(|_| of_panic) {
            Some((sign, lines)) if sign.is_first_line => ("Its output", lines.clone()),
            Some(_) => ("Its last output", last(QUOTED_LINES_OF_EXCEPTION)),
            None => ("Its last output", last(QUOTED_LINES)),
        };
        if lines.is_empty() {
            return String::new();
        }
        format!("\n{title}:\n    {}", lines.join("\n    "))
    }
}

/// A line without what would control a terminal.
fn plain(line: &str) -> String {
    let (mut text, mut letters) = (String::new(), line.chars().peekable());
    while let Some(letter) = letters.next() {
        if letter == '\x1b' && letters.next_if_eq(&'[').is_some() {
            letters.find(|last| ('@'..='~').contains(last));
        } else if letter == '\t' || !letter.is_control() {
            text.push(letter);
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::Console;

    fn ends_in_panic(writes: &[&str], status: u8) -> bool {
        let mut console = Console::default();
        for text in writes {
            console.write(1, text.as_bytes());
        }
        console.is_of_panic(status)
    }

    #[test]
    fn uncaught_exceptions_are_told_from_logged_ones() {
        let [heading, script] =
            ["Traceback (most recent call last):\n", "  File \"a.py\", line 3, in <module>\n"];
        assert!(ends_in_panic(&[heading, script, "OSError\n"], 1));
        assert!(!ends_in_panic(&[heading, script, "OSError\n"], 3));
        assert!(!ends_in_panic(&[heading, "  File \"a.py\", line 3, in main\n", script], 1));
        assert!(!ends_in_panic(&[&format!("ERROR:root:giving up\n{heading}{script}")], 1));

        assert!(ends_in_panic(&["Error: read ECONNRESET\n\nNode.js v20.20.2\n"], 1));
        assert!(!ends_in_panic(&["Node.js version 20 is needed\n"], 1));

        let [main, other] = ["main", "pool-1"]
            .map(|thread| format!("Exception in thread \"{thread}\" java.io.IOException\n"));
        assert!(ends_in_panic(&[&main, &other], 1));
        assert!(!ends_in_panic(&[&other], 1));
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn lines_survive_colours_and_any_cuts(lines in prop::collection::vec("\\PC{1,20}", 0..5), size in 1..9_usize) {
            let text = String::from_iter(lines.iter().map(|line| format!("\x1b[1;31m{line}\x1b[0m\r\n")));
            let (mut console, mut read) = (Console::default(), Vec::new());
            for part in text.as_bytes().chunks(size) {
                read.extend(console.write(0, part));
                console.write(1, b"other");
            }
            prop_assert_eq!(read, lines);
        }

        #[test]
        fn no_bytes_control_the_terminal(bytes in prop::collection::vec(prop_oneof![any::<u8>(), Just(0x1b), Just(b'\n')], 0..99)) {
            for line in Console::default().write(0, &bytes) {
                prop_assert!(line.chars().all(|letter| letter == '\t' || !letter.is_control()));
            }
        }
    }
}
