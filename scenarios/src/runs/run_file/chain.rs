//! The chain of a trace file: a link for each event, with a running digest of all steps until its end.

use std::collections::VecDeque;

use sim_core::digest::Digest;
use sim_core::id::NodeId;
use sim_core::trace::{self, Step, StepSink};

use super::Link;

/// A chain in the making.
#[derive(Default)]
pub(crate) struct Chain {
    links: Vec<Link>,
    digest: Digest,
    /// The last link, to which the violations at the end of a run may still belong.
    open: Option<trace::Link>,
    /// The steps that the digest does not have yet.
    steps: VecDeque<Step>,
}

impl Chain {
    /// The links, and the digest after the last.
    pub(super) fn finish(mut self) -> (Vec<Link>, u64) {
        self.close_link();
        (self.links, self.digest.value())
    }

    fn close_link(&mut self) {
        let Some(trace::Link { at, kind, node, fingerprint }) = self.open.take() else { return };
        let event = self.links.len() as u64;
        self.digest.word(fingerprint);
        while let Some(step) = self.steps.pop_front_if(|step| step.event <= event) {
            fold(&mut self.digest, &step);
        }
        self.links.push(Link { at, kind, node, stub: self.digest.value() as u16 });
    }
}

impl StepSink for Chain {
    fn reads(&mut self, _: &Step) -> bool {
        false
    }

    fn step(&mut self, step: Step) {
        self.steps.push_back(step);
    }

    fn link(&mut self, link: trace::Link) {
        self.close_link();
        self.open = Some(link);
    }
}

fn fold(digest: &mut Digest, step: &Step) {
    let node = |node: Option<NodeId>| node.map_or(0, |node| u64::from(node.0) + 1);
    digest.pair(step.cause, node(step.node) << 8 | step.kind as u64);
    if let Some(ends) = step.ends {
        digest.pair(node(Some(ends.from)) << 32 | node(Some(ends.to)), ends.sent);
    }
    digest.word(step.value);
}
