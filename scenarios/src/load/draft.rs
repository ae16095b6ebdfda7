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

use sim_core::settings::Settings;

use self::Pass::{Always, IfFresh};
use crate::base::diagnostic::{Diagnostic, draw};
use crate::base::error::Error;
use crate::base::sources::Sources;
use crate::load::migrate;

/// The passes over each file. A file that it extends goes through the whole list first.
const FILE: &[fn(&mut Draft<file::Context<'_>>) -> Step] = &[
    file::expand_short_form,
    migrate::cases::read_header,
    file::read_data_files,
    migrate::repairs::reopen_stored_example,
    file::merge_extended_file,
    file::append_lists,
];

/// The passes over the merged files.
const SCENARIO: &[fn(&mut Draft<scenario::Context<'_>>) -> Step] = &[
    example::open_template,
    scenario::merge_profile,
    scenario::merge_command_line,
    migrate::rules::replace,
    example::drop_example,
    scenario::replace_size,
    migrate::defaults::of_default_scenario,
    scenario::expand_each_region,
    scenario::expand_limits,
    scenario::read_answers,
];

/// The passes over each point, which has the values of its axes.
///
/// A stored run has all the settings that acted on it, so a missing key had no effect. An assumption about such a key
/// must be `IfFresh`, or it changes what stored runs mean. The other passes read what is written, or fill in keys that
/// every stored run has.
const POINT: &[Pass] = &[
    Always(point::choose_protocol),
    Always(migrate::repairs::drop_time_of_election),
    Always(migrate::defaults::before_preset),
    Always(mechanism::complete_team),
    Always(point::expand_faults),
    Always(compared::match_sides),
    Always(team::give_team),
    IfFresh(team::assume_conduct),
    Always(team::cast_roles),
    Always(voters::read_voters),
    Always(point::apply_preset),
    Always(migrate::defaults::after_preset),
    IfFresh(point::assume_page_cache),
    Always(sites::deploy),
    IfFresh(sites::assume_voters),
    Always(sites::finish_deployment),
    IfFresh(sites::place_clients),
    IfFresh(point::derive_cluster),
    IfFresh(point::assume_pace),
    IfFresh(point::derive_load),
    IfFresh(team::assume_victims),
    Always(team::arm_liars),
    IfFresh(sites::assume_lag),
    IfFresh(point::spread_keys),
    IfFresh(point::let_clients_give_up),
    Always(point::schedule_faults),
];

/// A pass over a point, and the points that it applies to.
enum Pass {
    Always(fn(&mut Draft<point::Context>) -> Step),
    IfFresh(fn(&mut Draft<point::Context>) -> Step),
}

/// The passes over a point, in their order.
fn passes_of(is_stored: bool) -> Vec<fn(&mut Draft<point::Context>) -> Step> {
    let mut passes = Vec::new();
    for pass in POINT {
        match pass {
            IfFresh(_) if is_stored => {}
            Always(pass) | IfFresh(pass) => passes.push(*pass),
        }
    }
    passes
}

/// The result of a pass. An error ends the list; what lets it go on is added to [`Draft::errors`].
pub(crate) type Step = Result<(), LayerError>;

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
    pub(crate) fn set_default(&mut self, path: &str, value: &serde_json::Value) {
        crate::base::values::set_default(&mut self.root, path, value);
    }

    /// Ends the list if there are errors.
    fn stop_at_errors(&mut self) -> Step {
        if self.errors.is_empty() { Ok(()) } else { Err(std::mem::take(&mut self.errors).into()) }
    }
}

/// Why a document could not be put together.
pub(crate) enum LayerError {
    /// A file could not be read.
    Error(Error),
    /// What is written in them is wrong.
    Wrong(Vec<Diagnostic>),
}

impl LayerError {
    /// The error that the user sees, with its diagnostics drawn.
    pub(crate) fn drawn(self, sources: &Sources, coloured: bool) -> Error {
        match self {
            Self::Error(error) => error,
            Self::Wrong(errors) => Error::Invalid(draw(errors, sources, coloured)),
        }
    }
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
