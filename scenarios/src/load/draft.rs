//! A scenario on its way from text to a `Setup`: three ordered lists of passes over one tree of settings.
//!
//! Before them, `short_form` turns the words of a command line into `--set` and `--over`. After them,
//! `point::build` reads the tree into a `Setup` and an experiment.

pub(crate) mod file;
pub(crate) mod scenario;
pub(crate) mod point;
mod voters;
pub(crate) mod sites;
mod mechanism;
mod team;
pub(crate) mod example;
pub(crate) mod compared;
mod repair;

use sim_core::settings::{Origin, Settings};

use crate::base::diagnostic::Diagnostic;
use crate::base::document::splice;
use crate::base::error::Error;

/// The passes over each file. A file that it extends goes through the whole list first.
const FILE: &[fn(&mut Draft<file::Context<'_>>) -> Step] = &[
    file::pin_rules_of_shrunk_files,
    file::expand_short_form,
    file::pin_clients_of_shrunk_files,
    repair::restore_size_of_kept_case,
    file::read_data_files,
    repair::reopen_stored_example,
    file::merge_extended_file,
    file::choose_defaults_by_form,
    file::append_lists,
];

/// The passes over the merged files.
const SCENARIO: &[fn(&mut Draft<scenario::Context<'_>>) -> Step] = &[
    example::open_template,
    scenario::merge_profile,
    scenario::merge_command_line,
    example::drop_example,
    scenario::replace_size,
    scenario::restore_earlier_default_scenario,
    scenario::expand_each_region,
    scenario::expand_limits,
    scenario::read_answers,
];

/// The passes over each point, which has the values of its axes.
const POINT: &[fn(&mut Draft<point::Context>) -> Step] = &[
    point::choose_rules,
    point::apply_first_defaults,
    point::choose_protocol,
    mechanism::complete_team,
    point::expand_faults,
    compared::match_sides,
    team::give_team,
    voters::read_voters,
    point::apply_preset,
    sites::deploy,
    point::derive_settings,
    team::arm_liars,
    sites::assume_lag,
    point::spread_keys,
    point::let_clients_give_up,
    point::schedule_faults,
];

/// The result of a pass. An error ends the list; what lets it go on is added to [`Draft::errors`].
type Step = Result<(), LayerError>;

/// A tree of settings, with what the passes of one list know beside it.
pub(crate) struct Draft<C> {
    pub(crate) root: Settings,
    pub(crate) errors: Vec<Diagnostic>,
    pub(crate) context: C,
}

impl<C> Draft<C> {
    fn run(
        root: Settings,
        context: C,
        passes: &[fn(&mut Self) -> Step],
    ) -> Result<Self, LayerError> {
        let mut draft = Self { root, errors: Vec::new(), context };
        for pass in passes {
            pass(&mut draft)?;
        }
        Ok(draft)
    }

    /// Sets a value unless the scenario has one.
    fn set_default(&mut self, path: &str, value: &serde_json::Value) {
        if self.root.at(path).is_none() {
            // A section that is no table is reported where it is read.
            let _ = splice(&mut self.root, path, Origin(0), crate::base::values::settings(value));
        }
    }

    /// Ends the list if there are errors.
    fn stop_at_errors(&mut self) -> Step {
        if self.errors.is_empty() { Ok(()) } else { Err(std::mem::take(&mut self.errors).into()) }
    }
}

/// Why a document could not be put together.
pub enum LayerError {
    /// A file could not be read.
    Error(Error),
    /// What is written in them is wrong.
    Wrong(Vec<Diagnostic>),
}

impl From<Error> for LayerError {
    fn from(error: Error) -> Self {
        Self::Error(error)
    }
}

impl From<Vec<Diagnostic>> for LayerError {
    fn from(errors: Vec<Diagnostic>) -> Self {
        Self::Wrong(errors)
    }
}
