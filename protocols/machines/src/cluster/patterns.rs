//! The checks `never` and `sometimes`, over the lines that programs print.

use std::sync::Arc;

use sim_core::checker::{Checker, Witness};
use sim_core::history::Entry;
use sim_core::id::NodeId;

use super::Cluster;
use crate::invariant::{Invariant, note};
use crate::problem::{Asked, Note};
use crate::{Line, System};

pub(super) const NEVER: &str = "never";

/// So much of a line is quoted.
const QUOTED: usize = 400;

fn line(entry: &Entry<Asked, Note>) -> Option<&Line> {
    if let Note::Record(value) = note(entry)? { value.get() } else { None }
}

struct Never(Arc<Cluster>);

impl Checker<Asked, Note> for Never {
    fn observe(&mut self, entry: &Entry<Asked, Note>) -> Option<Witness> {
        let Line { node, text, .. } = line(entry)?;
        let pattern = self.0.never.iter().find(|pattern| pattern.is_match(text))?;
        let host = System::current().label(NodeId(*node as u32));
        let quote = String::from_iter(text.chars().take(QUOTED));
        Some(format!("{:?} matches a line of {host}: {quote}", pattern.as_str()))
    }

    fn is_tested_by(&self, entry: &Entry<Asked, Note>) -> bool {
        line(entry).is_some()
    }
}

pub(super) fn invariants(cluster: &Arc<Cluster>) -> Option<Invariant> {
    let own = Arc::clone(cluster);
    let never = Invariant::new(NEVER, move || Box::new(Never(Arc::clone(&own))));
    (!cluster.never.is_empty()).then_some(never)
}
