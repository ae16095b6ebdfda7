//! Cuts the output of a program into lines, and keeps those that explain its end.

use std::collections::VecDeque;

/// A longer line is cut into several.
const LONGEST_LINE: usize = 1 << 16;

/// How much of the output a failure quotes.
const QUOTED_LINES: usize = 12;
const QUOTED_WIDTH: usize = 400;

#[derive(Default)]
pub(super) struct Console {
    /// The unfinished line of the standard output, and that of the standard error.
    unfinished: [Vec<u8>; 2],
    last: VecDeque<String>,
    /// The first lines of the latest panic. A dump of all stacks may follow them.
    panic: Vec<String>,
}

/// Whether a line begins a panic of Go or of Rust.
pub(super) fn is_panic(line: &str) -> bool {
    line.starts_with("panic: ")
        || line.starts_with("fatal error: ")
        || line.starts_with("thread '") && line.contains(" panicked at ")
}

impl Console {
    /// Returns the lines that are now complete.
    pub(super) fn write(&mut self, stream: usize, bytes: &[u8]) -> Vec<String> {
        let mut lines = Vec::new();
        for &byte in bytes {
            if byte == b'\n' || self.unfinished[stream].len() == LONGEST_LINE {
                lines.extend(self.end_line(stream));
            }
            if byte != b'\n' {
                self.unfinished[stream].push(byte);
            }
        }
        lines
    }

    fn end_line(&mut self, stream: usize) -> Option<String> {
        let line = plain(&String::from_utf8_lossy(&std::mem::take(&mut self.unfinished[stream])));
        if line.is_empty() {
            return None;
        }

        let quote = String::from_iter(line.chars().take(QUOTED_WIDTH));
        if is_panic(&line) {
            self.panic = vec![quote.clone()];
        } else if (1..QUOTED_LINES).contains(&self.panic.len()) {
            self.panic.push(quote.clone());
        }
        if self.last.len() == QUOTED_LINES {
            self.last.pop_front();
        }
        self.last.push_back(quote);
        Some(line)
    }

    pub(super) const fn has_panic(&self) -> bool {
        !self.panic.is_empty()
    }

    /// The lines that follow the sentence of a failure.
    pub(super) fn quote(&self, of_panic: bool) -> String {
        let lines = if of_panic { self.panic.clone() } else { self.last.clone().into() };
        if lines.is_empty() {
            return String::new();
        }
        let title = if of_panic { "Its output" } else { "Its last output" };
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
