//! What a protocol tells the simulator about itself, beside its handlers and its contract.

use super::Protocol;
use crate::interface::pacing::Pacing;
use crate::interface::premises::Premises;
use crate::values::time::Duration;

/// See [`Description::timer_purpose`].
pub type TimerPurpose<P> = fn(&P, <P as Protocol>::Timer) -> Option<String>;

/// The result of [`Protocol::describe`]. Begin with the default, and set the fields that apply.
///
/// A new fact about configurations becomes a field here, so the trait does not grow and no implementation breaks.
#[non_exhaustive]
pub struct Description<P: Protocol> {
    /// What the guarantees assume of clocks and requests, beside the contract.
    pub premises: Premises,
    /// How long a node waits for a silent peer, where no setting is that time. The derived liveness timeout allows for it.
    pub implied_timeout: Option<Duration>,
    /// How it paces leaders that follow each other in a fixed order. The derived liveness timeout allows for it.
    pub pacing: Option<Pacing>,
    /// How far the wall clocks may stay apart if requests are to be answered, where messages expire by them.
    pub clock_offset_for_liveness: Option<Duration>,
    /// What is charged as a signature, for the answer of a benchmark: "a certificate is one signature".
    pub signing: Option<&'static str>,
    /// Whether a client sends to each node over a TCP connection. What it sends to a node that is cut off or has crashed
    /// then waits for a retransmission, until it [hangs up](super::Context::hang_up).
    pub clients_keep_connections: bool,
    /// Whether clients reach both sides of a partition that does not cut their region off. Otherwise they stay with the
    /// larger side. A scenario's [`client_placement`](crate::placement::Placement) overrides it.
    pub clients_reach_both_sides: bool,
    /// Whether the fault `deploy` stops nodes gracefully. Otherwise they crash.
    pub deploys_gracefully: bool,
    /// Whether a node that is stopped leaves the cluster, and joins it again when it restarts. All nodes learn of both as
    /// of an operator's wish.
    pub leaves_on_stop: bool,
    /// For a timer that serves several tasks: returns the one that is due, which a trace shows in place of the timer's name.
    pub timer_purpose: Option<TimerPurpose<P>>,
    /// If the last kinds of message were split off an earlier kind: the first of them, and that kind. Fingerprints count
    /// them all as the earlier one, so stored runs still repeat.
    pub split_kinds: Option<[&'static str; 2]>,
}

impl<P: Protocol> Default for Description<P> {
    fn default() -> Self {
        Self {
            premises: Premises::default(),
            implied_timeout: None,
            pacing: None,
            clock_offset_for_liveness: None,
            signing: None,
            clients_keep_connections: false,
            clients_reach_both_sides: false,
            deploys_gracefully: false,
            leaves_on_stop: false,
            timer_purpose: None,
            split_kinds: None,
        }
    }
}
