//! Audits: checks that find a mistake when it is made, and not only when it does harm.
//!
//! They cost several times the run itself, so they run only where `check` names them, as `synod fuzz` does.

use std::fmt::{Debug, Display};

use crate::interface::erased::Audited;
use crate::interface::protocol::{Protocol, Request};
use crate::interface::protocol_event::ProtocolEvent;
use crate::values::id::{Cluster, NodeId, NodeSet, OpId};

/// The name of the audit that calls [`Protocol::check_restart`].
pub const SURVIVES_RESTART: &str = "survives_restart";
/// The name of the audit that calls [`Protocol::check_step`].
pub const JUSTIFIED_STEPS: &str = "justified_steps";
/// The names of all audits.
pub const AUDITS: [&str; 2] = [SURVIVES_RESTART, JUSTIFIED_STEPS];

/// Compares a node whose writes are all synced with a copy that boots from its disk.
pub struct RestartCheck<'a, P: Protocol> {
    pub(crate) config: &'a P::Config,
    pub(crate) node: NodeId,
    pub(crate) boot: &'a mut dyn FnMut() -> P,
    pub(crate) found: Audited,
}

impl<'a, P: Protocol> RestartCheck<'a, P> {
    /// Returns the protocol's configuration.
    pub const fn config(&self) -> &'a P::Config {
        self.config
    }

    /// Returns the node that is checked.
    pub const fn node(&self) -> NodeId {
        self.node
    }

    /// Returns the state that the node would have after a restart now. The effects of that boot are dropped.
    pub fn restarted(&mut self) -> P {
        (self.boot)()
    }

    /// Requires that `what` is the same after the restart.
    pub fn same<T: PartialEq + Debug>(&mut self, what: impl Display, now: &T, restarted: &T) {
        self.compare(now == restarted, &what, now, restarted);
    }

    /// Requires that `what` is at least as high after the restart.
    pub fn at_least<T: PartialOrd + Debug>(&mut self, what: impl Display, now: &T, restarted: &T) {
        self.compare(restarted >= now, &what, now, restarted);
    }

    /// Requires that the restart keeps `what`.
    pub fn keeps(&mut self, what: impl Display, is_kept: bool) {
        self.found.require(is_kept, || format!("would lose its {what} in a restart"));
    }

    fn compare(&mut self, holds: bool, what: &dyn Display, now: &dyn Debug, restarted: &dyn Debug) {
        self.found.require(holds, || {
            let [now, restarted] = [now, restarted].map(plain);
            format!("has {now} as its {what}, but would have {restarted} after a restart")
        });
    }
}

/// A value as `Debug` writes it, but for the words of an `Option` around it.
fn plain(value: &dyn Debug) -> String {
    let text = format!("{value:?}");
    match text.strip_prefix("Some(").and_then(|rest| rest.strip_suffix(')')) {
        Some("None") => text,
        Some(inner) => inner.to_owned(),
        None if text == "None" => "none".to_owned(),
        None => text,
    }
}

/// A successful answer to a request.
#[non_exhaustive]
pub struct Answered<'a, P: Protocol> {
    /// The operation.
    pub op: OpId,
    /// What was requested.
    pub request: &'a Request<P>,
    /// The nodes of the cluster from which a chain of messages, begun after the request was first made, leads to
    /// this answer. Byzantine nodes always count.
    pub heard: NodeSet,
}

/// One call of a handler at a correct node: its input, its effects, and the states of all nodes after it.
pub struct StepCheck<'a, P: Protocol> {
    pub(crate) config: &'a P::Config,
    pub(crate) cluster: Cluster,
    pub(crate) node: NodeId,
    pub(crate) before: Option<&'a P>,
    pub(crate) received: Option<(NodeId, &'a P::Message)>,
    pub(crate) sent: &'a [(NodeId, &'a P::Message)],
    pub(crate) persisted: &'a [&'a P::Record],
    pub(crate) announced: &'a [ProtocolEvent],
    pub(crate) answers: &'a [Answered<'a, P>],
    pub(crate) states: &'a [Option<P>],
    pub(crate) untrusted: &'a NodeSet,
    pub(crate) found: Audited,
}

impl<'a, P: Protocol> StepCheck<'a, P> {
    /// Returns the protocol's configuration.
    pub const fn config(&self) -> &'a P::Config {
        self.config
    }

    /// Returns the cluster.
    pub const fn cluster(&self) -> Cluster {
        self.cluster
    }

    /// Returns the node that made the step.
    pub const fn node(&self) -> NodeId {
        self.node
    }

    /// Returns its state before the step, if [`Protocol::copy_before_step`] gives one.
    pub const fn before(&self) -> Option<&'a P> {
        self.before
    }

    /// Returns the message that it handled, with its sender.
    pub const fn received(&self) -> Option<(NodeId, &'a P::Message)> {
        self.received
    }

    /// Returns the messages that it sent, with their receivers.
    pub const fn sent(&self) -> &'a [(NodeId, &'a P::Message)] {
        self.sent
    }

    /// Returns the records that it wrote.
    pub const fn persisted(&self) -> &'a [&'a P::Record] {
        self.persisted
    }

    /// Returns the protocol events that it announced.
    pub const fn announced(&self) -> &'a [ProtocolEvent] {
        self.announced
    }

    /// Returns the requests that it answered successfully.
    pub const fn answers(&self) -> &'a [Answered<'a, P>] {
        self.answers
    }

    /// Returns the nodes of the cluster of which `holds` is true or may be: a node that is down, Byzantine or has lost
    /// data always counts. Since nodes restart, `holds` should read only what is durable.
    pub fn nodes_where(&self, holds: impl Fn(&P) -> bool) -> NodeSet {
        let counts = |node: &NodeId| {
            self.untrusted.contains(*node)
                || self.states.get(node.index()).and_then(Option::as_ref).is_none_or(&holds)
        };
        self.cluster.nodes().filter(counts).collect()
    }

    /// Requires something of the step. The witness follows the name of the node: "voted for n1, whose log is older".
    pub fn require(&mut self, holds: bool, witness: impl FnOnce() -> String) {
        self.found.require(holds, witness);
    }

    /// Requires that `holds` is true of at least `quorum` nodes, as [`nodes_where`](Self::nodes_where) counts them.
    /// `did` is what the node did, and `have` what these nodes have.
    pub fn require_quorum(
        &mut self,
        quorum: u32,
        did: impl Display,
        have: &str,
        holds: impl Fn(&P) -> bool,
    ) {
        let nodes = self.nodes_where(holds);
        self.require(nodes.len() >= quorum, || {
            format!("{did}, but too few nodes {have}: {nodes:?}; a quorum is {quorum}")
        });
    }

    /// Requires that each answer follows from messages of as many nodes as `quorum` says of its request.
    pub fn require_heard(&mut self, quorum: impl Fn(&Request<P>) -> u32) {
        for Answered { op, request, heard } in self.answers {
            let quorum = quorum(request);
            self.require(heard.len() >= quorum, || {
                format!("answered {op}, but since the request it has heard only of {heard:?}; a quorum is {quorum}")
            });
        }
    }
}
