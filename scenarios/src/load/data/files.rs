//! The files that a scenario names: where they are found, and what is said about them.

use std::path::Path;

use serde::de::DeserializeOwned;
use sim_core::settings::{Origin, Settings, Value};

use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::take;
use crate::base::sources::Sources;
use crate::formats::input::{Input, at};
use crate::formats::sheet::Wrong;
use crate::load::catalog::{DATA, Find, ScenarioFile};

pub(super) struct Files<'a> {
    pub(super) folder: Option<&'a Path>,
    pub(super) find: Find<'a>,
    pub(super) sources: &'a mut Sources,
}

pub(super) fn wrong(title: impl Into<String>, origin: Origin) -> Diagnostic {
    Diagnostic::new("E0104", title, origin)
}

impl Files<'_> {
    /// Reads the file of a setting: `"name"`, or `{ file = "name", … }` with the options `O`.
    pub(super) fn read<O: DeserializeOwned, T>(
        &mut self,
        what: &str,
        setting: &Settings,
        read: impl FnOnce(&Input<'_>, O) -> Result<T, Wrong>,
    ) -> Result<(T, ScenarioFile), Diagnostic> {
        let mut options = setting.clone();
        let file = take(&mut options, "file")
            .map_or_else(|| std::mem::replace(&mut options, Settings::empty()), |it| it.settings);
        let Value::Text(name) = &file.value else {
            return Err(wrong(
                format!("{what} must name a file: \"name.csv\", or {{ file = \"name.csv\" }}"),
                file.origin,
            ));
        };
        let options = options.read().map_err(|error| Diagnostic::of_settings(&error, &options))?;
        let found = (self.find)(&format!("{DATA}{name}"), self.folder).map_err(|error| {
            wrong(clean(&format!("cannot read {what}: {}", error.reason())), file.origin)
        })?;
        let input = Input::new(&found.text);
        let value = read(&input, options).map_err(|it| wrong(at(&found.shown, it), file.origin))?;
        self.sources.notes.extend(input.notes(&found.shown));
        Ok((value, found))
    }
}
