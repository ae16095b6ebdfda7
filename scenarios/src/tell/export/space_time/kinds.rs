//! The kinds of steps that the diagram tells apart, so that its script never has to read what a step says.

use std::collections::BTreeSet;

use protocols::problem::{kv, log, work};
use sim_core::coverage::CoverageMark;
use sim_core::detail::{Detail, Lost};
use sim_core::machine::{Act, DiskLoss};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::trace::{Step, StepKind};

/// The kinds beyond those of a trace. `script.js` has them in the same order.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Kind {
    /// A node sends its client elsewhere.
    Redirect,
    /// It answers a retry with a stored result. That needs no quorum, so it ends no outage.
    Repeat,
    /// It indicates something that answers no request.
    Report,
    /// An input finds it down.
    Missed,
    /// It begins to lead, to stand for election, or to follow.
    Role,
    /// A line of the story of a machine.
    Line,
    /// Such a line about what a power failure has taken from its disk.
    Loss,
    /// Only the kernel or a checker needs to know, or the message that it is about says the same.
    Untold,
}

/// The number of the kind of each step, in a cluster of so many `nodes`.
pub(super) fn kinds(steps: &[Step], nodes: u32, is_machine: bool) -> Vec<u8> {
    let retry_answered = Detail::Announced(CoverageMark::RETRY_ANSWERED.reached());
    let mut repeats = BTreeSet::new();
    for step in steps {
        if step.detail == retry_answered {
            repeats.insert(step.event);
        }
    }

    let mut kinds = Vec::new();
    for step in steps {
        // A client on the network gets the stored result in an event of its own.
        let is_client = step.node.is_some_and(|node| node.0 >= nodes);
        let event = if is_client { step.cause } else { step.event };
        kinds.push(match further_kind(step, repeats.contains(&event), is_machine) {
            Some(kind) => StepKind::ALL.len() as u8 + kind as u8,
            None => step.kind as u8,
        });
    }
    kinds
}

fn further_kind(step: &Step, is_repeat: bool, is_machine: bool) -> Option<Kind> {
    match &step.detail {
        Detail::Gst | Detail::Lie | Detail::Corrupted => Some(Kind::Untold),
        Detail::Lost(Lost::NodeDown) => Some(Kind::Missed),
        Detail::Announced(
            ProtocolEvent::Leader { .. }
            | ProtocolEvent::Candidate { .. }
            | ProtocolEvent::Follower { .. }
            | ProtocolEvent::ViewChanged { .. },
        ) => Some(Kind::Role),
        Detail::Noted(_, line) | Detail::Logged(line) if is_machine => Some(match &line.act {
            Act::StopsWaiting | Act::ReportsDuty => Kind::Untold,
            Act::Loses(loss) if *loss != DiskLoss::Nothing => Kind::Loss,
            _ => Kind::Line,
        }),
        Detail::Indication(None, _) | Detail::Noted(None, _) => Some(Kind::Report),
        Detail::Indication(..) if is_redirect(step) => Some(Kind::Redirect),
        Detail::Indication(..) if is_repeat => Some(Kind::Repeat),
        _ => None,
    }
}

fn is_redirect(step: &Step) -> bool {
    matches!(step.indication::<log::Indication>(), Some(log::Indication::Redirect { .. }))
        || matches!(step.indication::<kv::Indication>(), Some(kv::Indication::Redirect { .. }))
        || matches!(step.indication::<work::Notice>(), Some(work::Notice::Redirected))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tell::sample::{indication, op};

    #[test]
    fn only_a_new_result_is_an_answer() {
        let redirect = indication(1, Some(op(0, 0)), log::Indication::Redirect { leader: None });
        let done = log::Indication::Acknowledged { position: 1 };
        let answer = indication(2, Some(op(0, 0)), done);
        assert_eq!(further_kind(&redirect, false, false), Some(Kind::Redirect));
        assert_eq!(further_kind(&answer, true, false), Some(Kind::Repeat));
        assert_eq!(further_kind(&answer, false, false), None);
    }

    #[test]
    fn the_script_knows_where_the_further_kinds_begin() {
        assert_eq!(StepKind::ALL.len(), 12, "a new kind of step needs its place in script.js");
    }
}
