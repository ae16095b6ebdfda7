//! What a caller can watch of a run, and what it gets.

use super::milestone::Milestones;
use super::outcome::Outcome;
use super::trace::{StepSink, Trace};
use crate::checking::report::Section;

/// What is kept of a run beside its outcome. None of these changes the run.
pub enum Watch<'a> {
    /// Nothing.
    Outcome,
    /// What a search needs to know of its work.
    Work,
    /// The same, and its [milestones](crate::milestone).
    Milestones,
    /// A digest of all that was said, asked and answered.
    Contents,
    /// Its trace.
    Trace,
    /// The same, but its steps go to a sink while they are made. The outcome is meaningless if the sink
    /// [was done](StepSink::is_done) before the end.
    Stream(&'a mut dyn StepSink),
    /// Its trace and its report.
    Report,
    /// Its report without the trace, which takes much memory where values are long.
    Sections,
}

/// A run. What was not [watched](Watch) is empty.
pub struct Observed {
    /// Its verdict and its metrics.
    pub outcome: Outcome,
    /// The number of all its events. [`Outcome::events`] leaves out those after the measured part.
    pub events: u64,
    /// See [`Watch::Milestones`].
    pub milestones: Milestones,
    /// See [`Watch::Contents`].
    pub contents: u64,
    /// See [`Watch::Trace`]. After a stream it has only the schedule.
    pub trace: Trace,
    /// The report; empty for a problem without one.
    pub sections: Vec<Section>,
}

impl From<Outcome> for Observed {
    fn from(outcome: Outcome) -> Self {
        Self {
            events: outcome.events,
            outcome,
            milestones: Milestones::default(),
            contents: 0,
            trace: Trace::default(),
            sections: Vec::new(),
        }
    }
}
