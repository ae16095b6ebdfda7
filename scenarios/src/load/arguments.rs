//! Translates plain arguments, such as `latency=1-5ms crash=leader for=2s`, into edits of a scenario.
//!
//! The command line and `synod-test` both take these stages, in this order:
//!
//! 1. [`read`](Arguments::read) sorts each text into a setting, a fault, a key of a fault or an expectation.
//! 2. [`normalise`](Arguments::normalise) finds full paths, converts units and adds the default keys of faults.
//! 3. [`arm`](Arguments::arm) gives Byzantine nodes a strategy.
//! 4. [`edits`](Arguments::edits) returns the result.

pub(crate) mod baselines;
pub(crate) mod units;
mod values;
mod limits;
mod sizes;
mod inherited;
mod edits;

use std::ops::Range;

use sim_core::simulation::Entry;

pub(crate) use self::baselines::Baselines;
pub(crate) use self::inherited::Inherited;
use self::values::Values;
use crate::base::diagnostic::clean;
use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::load::point::Point;
use crate::load::vocabulary::Vocabulary;
use crate::load::word::{self, Word};
pub(crate) use crate::team::liars::STRATEGY;

/// The plain arguments of one command or test.
#[derive(Default)]
pub(crate) struct Arguments {
    /// Their meanings. A client that takes one out leaves [`Word::Unused`] in its place.
    pub(crate) words: Vec<Word>,
    /// Where each of them stands in `line`, so that an error can quote what the user wrote.
    spans: Vec<Vec<Range<usize>>>,
    pub(crate) line: String,
    /// Where an argument does not mean exactly what was typed.
    pub(crate) notes: Vec<String>,
}

/// What the arguments apply to.
pub(crate) struct Subject<'a> {
    pub(crate) vocabulary: &'a Vocabulary,
    /// The first point of the unchanged scenario, if that can be loaded.
    pub(crate) first: Option<&'a Point>,
    pub(crate) protocols: &'a [&'static Entry],
    /// The presets whose own flags are understood.
    pub(crate) systems: &'a [&'static str],
    pub(crate) is_one_scenario: bool,
    /// This takes a run, so it is asked only for a fault that would strike the leader.
    pub(crate) has_leader: &'a dyn Fn() -> bool,
}

impl Arguments {
    /// Takes the next text. Returns `false` if it is no argument, and so may name a scenario. `is_name` prefers that
    /// meaning where a kind of fault is also a scenario.
    pub(crate) fn read(&mut self, text: &str, is_name: bool, vocabulary: &Vocabulary) -> bool {
        let span = self.quote(text);
        if !word::read(text, is_name, vocabulary, &mut self.words) {
            return false;
        }

        // The key of a fault has joined the word before it, which then has several spans.
        self.spans.resize(self.words.len(), Vec::new());
        self.spans[self.words.len() - 1].push(span);
        true
    }

    /// Adds a text to the line that errors quote.
    pub(crate) fn quote(&mut self, text: &str) -> Range<usize> {
        if !self.line.is_empty() {
            self.line.push(' ');
        }
        let start = self.line.len();
        self.line += &clean(text);
        start..self.line.len()
    }

    /// Ends the reading. With only one fault, `at` and `for` belong to it wherever they stand.
    pub(crate) fn join_times(&mut self) {
        let Some((times, fault)) = word::join_times(&mut self.words) else { return };
        for place in times {
            let spans = std::mem::take(&mut self.spans[place]);
            self.spans[fault].extend(spans);
        }
    }

    /// Adds a word that the line implies as a whole.
    pub(crate) fn imply(&mut self, word: Word) {
        self.words.push(word);
        self.spans.push(std::iter::once(0..self.line.len()).collect());
    }

    /// The value of the first setting of this path.
    pub(crate) fn value_of(&self, wanted: &str) -> Option<&str> {
        self.words.iter().find_map(|word| match word {
            Word::Setting { path, value } if path == wanted => Some(value.as_str()),
            _ => None,
        })
    }

    pub(crate) fn normalise(&mut self, subject: &Subject<'_>) -> Result<(), Error> {
        self.expand_flags(subject);
        assert_eq!(self.words.len(), self.spans.len(), "each word can be quoted");

        let texts =
            self.spans.iter().map(|it| it.first().map_or("", |span| &self.line[span.clone()]));
        let texts = Vec::from_iter(texts);
        limits::refuse_harmless(&self.words, &texts)?;
        self.notes.extend(sizes::notes(&self.words, &texts));
        let limit = limits::longest(&self.words, subject.first);

        let mut values = Values::new(&self.words, subject.first, subject.vocabulary);
        let mut clashes = Vec::new();
        for (word, spans) in self.words.iter_mut().zip(&self.spans) {
            // A short name may also be a key of the protocol. A whole path has one meaning.
            let text = spans.first().map_or("", |span| &self.line[span.clone()]);
            let is_short = !text.split('=').next().is_some_and(|key| key.contains('.'));

            let lacks_length = word.lacks("for");
            word.fill_in(subject.has_leader);
            if let Some(limit) = limit.filter(|_| lacks_length) {
                clashes.extend(limits::outlast(word, limit));
            }
            word.find_section(subject.first, subject.vocabulary)?;
            if let [protocol] = subject.protocols
                && subject.is_one_scenario
                && is_short
            {
                word.settle_clash(protocol);
            }
            values.rewrite(word);

            // Elsewhere such a list is by agent.
            if let (Word::Setting { path, value }, Some(times)) =
                (&*word, text.strip_prefix("thinking="))
                && path == crate::team::TAKES
                && word::is_varied(value)
            {
                clashes.push(format!("{text} tries each time for all workers; for a time by worker, write 'thinking=[{times}]'"));
            }

            if is_short {
                let with_key = subject.protocols.iter().find_map(|protocol| word.clash(protocol));
                let with_flag =
                    subject.systems.iter().find_map(|system| word.clash_with_flag(system));
                clashes.extend(with_key.or(with_flag));
            }
        }

        self.notes.extend(values.notes);
        self.notes.extend(clashes);
        Ok(())
    }

    /// A flag that several of the systems have becomes a setting of each.
    fn expand_flags(&mut self, subject: &Subject<'_>) {
        for place in 0..self.words.len() {
            let mut flags =
                self.words[place].as_flags(subject.systems, subject.vocabulary).into_iter();
            if let Some(flag) = flags.next() {
                self.words[place] = flag;
            }
            for flag in flags {
                self.words.push(flag);
                self.spans.push(self.spans[place].clone());
            }
        }
    }

    /// `messages` are the only kinds that the nodes lie in, if there are any.
    pub(crate) fn arm(&mut self, first: Option<&Point>, messages: &[&str]) {
        if self.value_of(STRATEGY).is_some() {
            return;
        }

        // The attacks on secure messaging are those of its own program.
        let has_attacks = first.is_some_and(|point| point.entry.problem == "secure_messaging");
        for word in &mut self.words {
            word.arm(has_attacks, messages);
        }
    }

    pub(crate) fn edits(&self, inherited: &mut Inherited<'_>) -> Result<Edits, Error> {
        let mut all = Vec::new();
        for (word, spans) in self.words.iter().zip(&self.spans) {
            all.extend(word.written_out()?.into_iter().map(|part| (part, &spans[..])));
        }
        Ok(edits::of(&all, inherited))
    }
}
