//! The settings of one configuration, while they get their team.

use protocols::problem::decision::Answers;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;
use sim_core::settings::{Origin, Settings};
use sim_core::simulation::Entry;

use super::names::Names;
use super::panel::Seats;
use crate::base::assumed::Assumed;
use crate::base::diagnostic::Diagnostic;
use crate::base::document::{read_at, text_of};
use crate::base::values;

pub(crate) struct TeamDraft<'a> {
    pub(crate) root: &'a mut Settings,
    pub(crate) entry: &'static Entry,
    pub(crate) regions: Vec<String>,
    /// Whether it is the mechanism of a use case, or its built-in example.
    pub(crate) is_use_case: bool,
    pub(crate) is_example: bool,
    /// Whether it is a stored run, whose open settings do not follow from the others.
    pub(crate) is_stored: bool,

    // What the loader keeps of it.
    pub(crate) errors: &'a mut Vec<Diagnostic>,
    pub(crate) assumed: &'a mut Vec<Assumed>,
    pub(crate) names: &'a mut Names,
    pub(crate) seats: &'a mut Seats,
    pub(crate) answers: &'a mut Option<Answers>,
}

impl TeamDraft<'_> {
    pub(super) fn has(&self, path: &str) -> bool {
        self.root.at(path).is_some()
    }

    pub(super) fn text(&self, path: &str) -> Option<&str> {
        self.root.at(path).and_then(text_of)
    }

    /// `None` if the setting is missing or of another type, which is reported where it is read.
    pub(super) fn read<T: DeserializeOwned>(&self, path: &str) -> Option<T> {
        read_at(self.root, path)
    }

    pub(super) fn set(&mut self, path: &str, value: &Json, origin: Origin) {
        values::set(self.root, path, value, origin);
    }

    /// Sets a value unless the scenario has one.
    pub(super) fn set_default(&mut self, path: &str, value: &Json) {
        values::set_default(self.root, path, value);
    }

    /// The same, and names it in these words.
    pub(super) fn assume(&mut self, path: &str, value: &Json, words: &str) {
        if !self.has(path) {
            self.set(path, value, Origin(0));
            self.remark(path, words);
        }
    }

    /// Names what was assumed about a setting.
    pub(super) fn remark(&mut self, path: &str, words: impl Into<String>) {
        self.assumed.push(Assumed::new(path, words, "assumed"));
    }

    /// Reports an error at a setting.
    pub(super) fn refuse(&mut self, path: &str, title: impl Into<String>, label: &str) {
        let origin = self.root.at(path).map_or(Origin(0), |it| it.origin);
        self.errors.push(Diagnostic::new("E0302", title, origin).label(label));
    }

    pub(super) fn stop_at_errors(&mut self) -> Result<(), Vec<Diagnostic>> {
        if self.errors.is_empty() { Ok(()) } else { Err(std::mem::take(self.errors)) }
    }
}
