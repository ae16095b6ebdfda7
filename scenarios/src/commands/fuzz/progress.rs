//! What `fuzz` prints while its search is under way.

use std::io::{IsTerminal as _, Write as _, stderr};
use std::sync::atomic::{AtomicBool, Ordering};

use sim_core::time::Duration;

use super::summary;
use crate::arguments::Format;
use crate::base::diagnostic::quoted;
use crate::base::error::Error;
use crate::base::stopwatch::Stopwatch;
use crate::base::terminal::Terminal;
use crate::debug::search::{Finding, Observer, Tally};

/// A log gets a line after each so many per cent.
const LOGGED_STEP: u64 = 20;

pub(super) struct Progress<'a> {
    terminal: &'a mut Terminal,
    format: Format,
    max_time: Option<Duration>,
    stopped: &'a AtomicBool,
    watch: Stopwatch,
    /// Whether one line is written again and again.
    is_live: bool,
    logged: u64,
    /// A closed pipe must not keep a finding from being saved, so it is reported afterwards.
    printed: Result<(), Error>,
}

impl<'a> Progress<'a> {
    pub(super) fn new(
        terminal: &'a mut Terminal,
        format: Format,
        max_time: Option<Duration>,
        stopped: &'a AtomicBool,
    ) -> Self {
        let is_live = stderr().is_terminal() && !terminal.is_quiet();
        Self {
            terminal,
            format,
            max_time,
            stopped,
            watch: Stopwatch::start(),
            is_live,
            logged: 0,
            printed: Ok(()),
        }
    }

    pub(super) fn finish(self) -> Result<(), Error> {
        self.rewrite("");
        self.printed
    }

    pub(super) fn is_time_up(&self) -> bool {
        self.max_time.is_some_and(|most| self.watch.millis() >= most.as_millis_f64())
    }

    fn rewrite(&self, line: &str) {
        if self.is_live {
            let _ = write!(stderr(), "\r{}\u{1b}[K", self.terminal.fit(line));
        }
    }

    fn announce(&mut self, finding: &Finding) -> Result<(), Error> {
        summary::found(finding).print(self.terminal)?;
        if let Some(kept) = &finding.kept
            && let Ok(file) = &kept.file
        {
            let file = quoted(&file.to_string_lossy());
            self.terminal
                .exact(&format!("kept     {file}, a test that fails until this is fixed"))?;
        }
        Ok(())
    }
}

impl Observer for Progress<'_> {
    fn goes_on(&mut self, tally: &Tally) -> bool {
        let by_clock =
            self.max_time.map_or(0.0, |most| 100.0 * self.watch.millis() / most.as_millis_f64());
        let percent = tally.progress().max(by_clock as u64);
        if percent >= 100 || self.is_stopped() {
            return false;
        }

        let line = format!("{percent:3} %  {} runs · {}", tally.runs, summary::marks(tally));
        self.rewrite(&line);
        if !self.is_live && percent / LOGGED_STEP > self.logged {
            self.logged = percent / LOGGED_STEP;
            self.terminal.note(&line);
        }
        true
    }

    fn found(&mut self, finding: &Finding) {
        self.rewrite("");
        if self.format != Format::Json {
            self.printed = self.announce(finding);
        }
        if !self.is_time_up() {
            self.terminal.note("shrinking it; Ctrl-C keeps the smallest case so far");
        }
    }

    fn is_stopped(&self) -> bool {
        self.stopped.load(Ordering::Relaxed) || self.printed.is_err() || self.is_time_up()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::terminal::Volume;

    #[test]
    fn max_time_stops_the_shrinking() {
        let (mut terminal, never) = (Terminal::new(Volume::Quiet), AtomicBool::new(false));
        let year = Duration::from_secs(365 * 86_400);
        for (max_time, is_stopped) in
            [(None, false), (Some(year), false), (Some(Duration::ZERO), true)]
        {
            let progress = Progress::new(&mut terminal, Format::Human, max_time, &never);
            assert_eq!(progress.is_stopped(), is_stopped, "{max_time:?}");
        }
    }
}
