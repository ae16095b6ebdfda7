//! Splits the plain words of a command line into scenarios and arguments, and finds what each name refers to.

use std::path::Path;

use sim_core::simulation::Entry;

use super::{Purpose, Substitute, Typed, sides, tables};
use crate::base::edit::{Edit, Edits};
use crate::base::key;
use crate::load::arguments::{Arguments, Baselines};
use crate::load::catalog::{self, PROTOCOL, Prefer};
use crate::load::point;
use crate::load::variant::Variant;
use crate::load::vocabulary::{Vocabulary, synonyms};

/// The plain words of a command, while they are read.
pub(super) struct Reading<'a> {
    pub(super) purpose: Purpose,
    is_implied: bool,
    pub(super) words: Vec<&'a str>,
    pub(super) flags: &'a Edits,
    /// The scenarios as they were typed, and as the loader takes them.
    pub(super) names: Vec<&'a str>,
    pub(super) references: Vec<String>,
    /// Which meaning was taken of each name that has two.
    pub(super) meanings: Vec<String>,
    pub(super) arguments: Arguments,
    pub(super) vocabulary: Vocabulary,
    pub(super) substitutes: &'a [Substitute],
    pub(super) baselines: &'a Baselines,
}

impl<'a> Reading<'a> {
    pub(super) fn of(
        typed: &'a Typed,
        substitutes: &'a [Substitute],
        baselines: &'a Baselines,
    ) -> Self {
        let mut reading = Self {
            purpose: typed.purpose,
            is_implied: typed.is_implied,
            words: typed.words.iter().map(String::as_str).collect(),
            flags: &typed.flags,
            names: Vec::new(),
            references: Vec::new(),
            meanings: Vec::new(),
            arguments: Arguments::default(),
            vocabulary: Vocabulary::default(),
            substitutes,
            baselines,
        };

        reading.find_vocabulary();
        reading.split();
        reading.join_tables();
        for name in reading.names.clone() {
            let (reference, meaning) = reading.resolve(name);
            reading.references.push(reference);
            reading.meanings.extend(meaning);
        }
        reading
    }

    pub(super) fn substitute(&self, name: &str) -> Option<&'a Substitute> {
        self.substitutes.iter().find(|substitute| substitute.name == name)
    }

    /// The first scenario says which keys there are. A name alone needs none, and is not loaded for them.
    fn find_vocabulary(&mut self) {
        let texts = self.words.clone();
        let has_keys =
            texts.iter().any(|text| text.contains('=') || synonyms(text).next().is_some());
        let subject = texts.into_iter().find(|text| {
            !text.contains(['=', '<', '>'])
                || Path::new(text).exists()
                || Variant::of(text).is_some()
        });

        if let Some(name) = subject
            && has_keys
        {
            let name = self.substitute(name).map_or(name, |substitute| &substitute.reference);
            self.vocabulary = vocabulary_of(name, self.baselines);
        }
    }

    fn split(&mut self) {
        for text in self.words.clone() {
            // Each kind of fault is also a scenario. After a name it is a fault: otherwise both would pass, and the first
            // would never have met it.
            let is_name = self.names.is_empty();
            if Path::new(text).exists() {
                self.arguments.quote(text);
            } else if self.arguments.read(text, is_name, &self.vocabulary) {
                continue;
            }

            self.names.push(text);
            for side in self.sides_among(&self.names) {
                self.vocabulary.extend(Vocabulary::of(side));
            }
        }
        self.arguments.join_times();
    }

    /// Several files of recorded answers may be one table. Behind a job, they are its team.
    fn join_tables(&mut self) {
        let files = match &self.names[..] {
            [job, tables @ ..] if self.substitute(job).is_some_and(|it| it.is_job) => {
                (!tables.is_empty()).then(|| tables::as_answers(tables))
            }
            _ if self.purpose == Purpose::Test && !self.is_implied || self.is_comparison() => None,
            names => tables::joined(names, &self.arguments.words, self.baselines),
        };
        let Some(files) = files else { return };

        self.names.truncate(1);
        self.arguments.imply(files);
    }

    /// Whether the line is more than a command with names and options.
    pub(super) fn is_short(&self) -> bool {
        self.is_implied || !self.arguments.words.is_empty()
    }

    /// Whether a name means the protocol if it is also that of a scenario.
    pub(super) fn prefers_protocol(&self) -> bool {
        self.is_short() || self.purpose == Purpose::Fuzz || self.is_comparison()
    }

    /// The reference for a name, and a note if it has another meaning too.
    pub(super) fn resolve(&self, name: &str) -> (String, Option<String>) {
        if let Some(substitute) = self.substitute(name) {
            return (substitute.reference.clone(), None);
        }

        // `explain` describes both meanings, and `--faults` takes protocols only.
        let is_explained = self.purpose == Purpose::Explain && !self.is_short();
        if is_explained || self.purpose == Purpose::CompareUnder || Path::new(name).exists() {
            return (name.to_owned(), None);
        }

        let prefer =
            if self.prefers_protocol() { Prefer::among(&self.names) } else { Prefer::Scenario };
        match catalog::resolve(name, prefer) {
            // For `test`, the name of a protocol is also a folder of the catalogue.
            (_, None)
                if self.purpose == Purpose::Test
                    && self.is_short()
                    && point::entry(name).is_some() =>
            {
                (format!("{PROTOCOL}{name}"), None)
            }
            resolved => resolved,
        }
    }

    const fn is_comparison(&self) -> bool {
        matches!(self.purpose, Purpose::Compare | Purpose::CompareBy | Purpose::CompareUnder)
    }

    /// Other commands look for failures, or work on the one that there is.
    pub(super) fn is_judged(&self) -> bool {
        matches!(self.purpose, Purpose::Sweep | Purpose::Run | Purpose::Test)
    }

    /// The protocols that run side by side.
    pub(super) fn sides(&self) -> Vec<&'static Entry> {
        self.sides_among(&Vec::from_iter(self.references.iter().map(String::as_str)))
    }

    fn sides_among(&self, names: &[&str]) -> Vec<&'static Entry> {
        let is_comparison =
            matches!(self.purpose, Purpose::Compare | Purpose::CompareBy | Purpose::Sweep);
        if is_comparison { sides::protocols(names, &self.words) } else { Vec::new() }
    }

    /// The paths of nodes and faults that `--set` and `--over` change, and of what follows from them.
    pub(super) fn flagged_paths(&self) -> Vec<String> {
        if !self.is_judged() {
            return Vec::new();
        }

        let paths = self.flags.all().map(Edit::path);
        let named = [key::NODES.path, "tolerates", "append.fault", "budget", "expect_failure"];
        paths
            .filter(|path| path.starts_with("fault") || named.contains(path))
            .map(str::to_owned)
            .collect()
    }
}

/// The keys of the protocol of a scenario; none if that cannot be read.
pub(crate) fn vocabulary_of(name: &str, baselines: &Baselines) -> Vocabulary {
    let name = Variant::of(name).map_or(name, |it| it.base);
    // A table may be unreadable without the words that follow it.
    if catalog::is_table(name) {
        return point::entry("voting").map(Vocabulary::of).unwrap_or_default();
    }
    let scenario = baselines.get(&catalog::resolve(name, Prefer::Protocol).0);
    let first = scenario.as_ref().and_then(|scenario| scenario.points.first());
    let mut vocabulary = first.map(|point| Vocabulary::of(point.entry)).unwrap_or_default();
    vocabulary.system = first.and_then(|point| Some(point.derived.system?.name));
    vocabulary
}
