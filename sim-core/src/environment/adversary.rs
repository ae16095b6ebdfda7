//! The adversary: attack strategies of Byzantine nodes, which collude.
//!
//! A corrupted node still runs the honest protocol; the adversary intercepts and changes its
//! outgoing messages. Strategies are generic: a protocol adds only [`Message::forge`](crate::message::Message::forge), which
//! returns a well-formed false message. So there are N protocols and M strategies, not N × M
//! attacks. Messages of a node to itself are never changed.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::environment::target::Targets;
use crate::interface::erased::{ErasedMessages, MessageId};
use crate::interface::message::{Forger, Lie, ProofAttack};
use crate::values::digest::Digest;
use crate::values::id::{Cluster, NodeId, NodeSet};
use crate::values::notation::vocabulary;
use crate::values::rng::{Key, Random as _, Ratio};
use crate::values::time::{Duration, Time};

vocabulary! {
    /// Attack strategy of a corrupted node.
    pub enum Strategy {
        /// Sends no messages.
        Mute "mute" "sends no messages";
        /// Sends no messages to some nodes, and correct ones to the others.
        Selective "selective" "sends no messages to the nodes in `against`";
        /// Sends each message to half of the nodes, drawn for each, and repeats it to no others.
        Withhold "withhold" "sends each message, and its repetitions, to half of the nodes only";
        /// Delays all messages, by default until just before the longest timer of the run expires.
        Delay "delay" "delays all messages, by `by` or until just before timers expire";
        /// Replays old messages, beside the correct ones.
        Replay "replay" "replays old messages, beside the correct ones";
        /// Equivocation: sends false messages to some nodes and correct ones to the others; all
        /// corrupted nodes send each node the same.
        Equivocate "equivocate" "sends false messages to the nodes in `against`, and correct ones \
                                 to the others";
        /// Sends the same false message to all nodes.
        Forge "forge" "sends the same false message to all nodes";
        /// Sends both the correct and a false message to all nodes.
        DoubleVote "double-vote" "sends both the correct and a false message to all nodes";
        /// Sends all messages twice.
        Repeat "repeat" "sends all messages twice";
        /// Floods the network with copies of each message.
        Flood "flood" "sends `copies` more copies of each message (default: 10)";
        /// Sends messages with terms, views or rounds far in the future.
        Inflate "inflate" "sends messages with terms, views or rounds far in the future";
        /// Sends wrong timestamps.
        LieAboutTime "lie-about-time" "sends wrong timestamps";
        /// Falsely accuses other nodes of having failed or lied.
        Accuse "accuse" "falsely accuses other nodes of having failed or lied";
        /// Sends false messages under the identity of other nodes; needs `authentication = "none"`.
        Spoof "spoof" "sends false messages under the identity of other nodes (needs \
                       authentication = \"none\")";
        /// Restarts with an empty disk at each occurrence of the fault, without its votes and
        /// locks.
        Amnesia "amnesia" "restarts with an empty disk at each occurrence of the fault";
        /// Runs as two honest instances of one identity; every other node is connected to one of
        /// them (Bano and others, "Twins: BFT Systems Made Robust", OPODIS 2021).
        Twins "twins" "runs as two honest instances; every other node is connected to one of them";
        /// Twins with a partition: nodes connected to one instance exchange no messages with those
        /// connected to the other.
        Split "split" "twins, with a partition between the nodes of the two instances";
        /// Runs the protocol's own hostile program, if it has one: `Protocol::on_corrupted`.
        Program "program" "runs the protocol's own hostile program, if it has one";
    }
}

/// Attack of a corrupted node: a strategy and its parameters.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AttackSpec {
    /// The strategy.
    pub strategy: Strategy,
    /// Message kinds that the attack applies to; empty for all.
    pub messages: Vec<String>,
    /// Probability that the attack applies to a message; drawn for each.
    pub probability: Ratio,
    /// Victims of a strategy that treats nodes differently; `None` for the nodes with odd numbers.
    pub against: Option<Targets>,
    /// Delay of messages for `delay`; `None` for nine tenths of the longest timer so far.
    pub by: Option<Duration>,
    /// Number of additional copies for `flood`; `None` for 10.
    pub copies: Option<u32>,
}

impl AttackSpec {
    /// Returns an attack that applies to all messages.
    pub const fn of(strategy: Strategy) -> Self {
        Self {
            strategy,
            messages: Vec::new(),
            probability: Ratio::ALWAYS,
            against: None,
            by: None,
            copies: None,
        }
    }
}

/// The `[adversary]` of a scenario.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AdversarySpec {
    /// Attack strategy of corrupted nodes whose fault names none.
    pub strategy: Strategy,
    /// Message kinds that the attack applies to; empty for all.
    pub messages: Vec<String>,
    /// Probability that the attack applies to a message; drawn for each.
    pub probability: Ratio,
    /// Victims of a strategy that treats nodes differently; default: half of the honest nodes, and `odd` in a stored run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub against: Option<Targets>,
    /// Delay of messages for strategy `delay`; default: nine tenths of the longest timer so far.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<Duration>,
    /// Number of additional copies for strategy `flood`; default: 10.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub copies: Option<u32>,
    /// Whether the adversary is rushing: messages to and from its nodes take one microsecond, so
    /// that it knows the honest messages of a round before it sends its own.
    pub rushing: bool,
    /// Authentication of senders.
    pub authentication: Authentication,
}

/// Authentication of message senders.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Authentication {
    /// Authenticated channels: receivers know the true sender of a message.
    Channels,
    /// No authentication: the sender of a message can be forged.
    None,
}

impl Default for AdversarySpec {
    fn default() -> Self {
        Self {
            strategy: Strategy::Forge,
            messages: Vec::new(),
            probability: Ratio::ALWAYS,
            against: None,
            by: None,
            copies: None,
            rushing: false,
            authentication: Authentication::Channels,
        }
    }
}

impl AdversarySpec {
    /// Returns the attack of corrupted nodes whose fault names none.
    pub fn attack(&self) -> AttackSpec {
        AttackSpec {
            strategy: self.strategy,
            messages: self.messages.clone(),
            probability: self.probability,
            against: self.against.clone(),
            by: self.by,
            copies: self.copies,
        }
    }
}

/// The adversary's view when a corrupted node sends a message.
#[derive(Debug)]
pub(crate) struct AdversaryView<'a> {
    /// The time.
    pub now: Time,
    /// The cluster.
    pub cluster: Cluster,
    /// All corrupted nodes.
    pub mouths: &'a NodeSet,
    /// The longest timer that any node has set so far.
    pub longest_timer: Duration,
}

/// A message that a corrupt node sends in the place of one that it was about to.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sent {
    /// The sender that it names.
    pub(crate) from: NodeId,
    pub(crate) message: MessageId,
    /// Delay before it is sent.
    pub(crate) after: Duration,
}

/// The attacks of all corrupt nodes of a run.
pub(crate) struct Attacks {
    key: Key,
    /// The kinds of message of the protocol.
    kinds: &'static [&'static str],
    attacks: Vec<(NodeId, Attack)>,
}

/// The attack of one node.
struct Attack {
    strategy: Strategy,
    /// Whether it applies to each kind of message.
    kinds: Vec<bool>,
    on_proofs: Option<ProofAttack>,
    probability: Ratio,
    against: NodeSet,
    by: Option<Duration>,
    copies: u32,
    /// The last few messages that it sent; kept only for replay.
    sent: Vec<MessageId>,
}

/// How many of its messages a node keeps for replay.
const MEMORY: usize = 32;
/// How often a flood repeats each message, if the scenario does not say.
const FLOOD: u32 = 10;

/// Equal messages get equal lies, whichever corrupt node tells them: they collude.
fn lie(
    key: Key,
    (about, on_proofs): (Lie, Option<ProofAttack>),
    from: NodeId,
    corrupt: &NodeSet,
    message: MessageId,
    messages: &mut dyn ErasedMessages,
) -> Option<MessageId> {
    let draw = key.member(messages.digest(message));
    let mut forger = Forger::new(Some(from), corrupt, draw);
    forger.on_proofs = on_proofs;
    messages.forge(message, about, &mut forger)
}

impl Attacks {
    pub(crate) const fn new(key: Key, kinds: &'static [&'static str]) -> Self {
        Self { key, kinds, attacks: Vec::new() }
    }

    /// A node is corrupted; `against` are the nodes that its attack treats otherwise.
    pub(crate) fn take(
        &mut self,
        node: NodeId,
        conduct: &AttackSpec,
        against: NodeSet,
        messages: &mut dyn ErasedMessages,
    ) {
        // A protocol may have a kind of message with the same name.
        let on_proofs = ProofAttack::named(&conduct.messages)
            .filter(|_| !self.kinds.contains(&conduct.messages[0].as_str()));
        let applies = |kind: &&str| {
            on_proofs.is_some()
                || conduct.messages.is_empty()
                || conduct.messages.iter().any(|k| k == kind)
        };
        let attack = Attack {
            strategy: conduct.strategy,
            kinds: self.kinds.iter().map(applies).collect(),
            on_proofs,
            probability: conduct.probability,
            against,
            by: conduct.by,
            copies: conduct.copies.unwrap_or(FLOOD),
            sent: Vec::new(),
        };
        match self.attacks.iter_mut().find(|(known, _)| *known == node) {
            None => self.attacks.push((node, attack)),
            Some((_, old)) => {
                let sent = std::mem::replace(old, attack).sent;
                sent.into_iter().for_each(|message| messages.discard(message));
            }
        }
    }

    /// How many messages are kept for replay.
    #[cfg(test)]
    pub(crate) fn stored(&self) -> usize {
        self.attacks.iter().map(|(_, attack)| attack.sent.len()).sum()
    }

    /// Pushes what a corrupt node sends in the place of a message, and says whether that is anything
    /// but the message itself in time.
    pub(crate) fn tamper(
        &mut self,
        view: &AdversaryView<'_>,
        from: NodeId,
        to: NodeId,
        message: MessageId,
        messages: &mut dyn ErasedMessages,
        out: &mut Vec<Sent>,
    ) -> bool {
        // A function of what is sent, where and when, so that a message more changes no other choice.
        let place = u64::from(from.0) << 32 | u64::from(to.0);
        let bits = self.key.at(place, view.now.as_nanos(), messages.digest(message));
        let key = self.key;
        let attack = self.attacks.iter_mut().find(|(node, _)| *node == from);
        let Some((_, attack)) = attack.filter(|(_, attack)| {
            attack.kinds[message.kind()]
                && (attack.probability.is_always() || attack.probability.holds(bits))
        }) else {
            out.push(Sent { from, message, after: Duration::ZERO });
            return false;
        };
        attack.tamper(view, key, from, to, message, messages, out)
    }
}

impl Attack {
    #[expect(clippy::too_many_arguments, reason = "the message, its ends, and where it may go")]
    fn tamper(
        &mut self,
        view: &AdversaryView<'_>,
        key: Key,
        from: NodeId,
        to: NodeId,
        message: MessageId,
        messages: &mut dyn ErasedMessages,
        out: &mut Vec<Sent>,
    ) -> bool {
        let at_once = |message| Sent { from, message, after: Duration::ZERO };
        let about = match self.strategy {
            Strategy::Inflate => Lie::Round,
            Strategy::LieAboutTime => Lie::Time,
            Strategy::Accuse => Lie::Accusation,
            _ => Lie::Content,
        };
        let about = (about, self.on_proofs);
        match self.strategy {
            Strategy::Mute => {
                messages.discard(message);
                true
            }
            Strategy::Selective => {
                let silent = self.against.contains(to);
                match silent {
                    true => messages.discard(message),
                    false => out.push(at_once(message)),
                }
                silent
            }
            Strategy::Withhold => {
                // Not a function of the time, so that a repeated message has the same receivers.
                let place = u64::from(from.0) << 32 | u64::from(to.0);
                let silent = key.at(place, 0, messages.digest(message)) % 2 == 1;
                match silent {
                    true => messages.discard(message),
                    false => out.push(at_once(message)),
                }
                silent
            }
            Strategy::Delay => {
                let longest = Duration::from_nanos(view.longest_timer.as_nanos() / 10 * 9);
                out.push(Sent { from, message, after: self.by.unwrap_or(longest) });
                true
            }
            Strategy::Replay => {
                let mut draw = key.member(Digest::of(&(from, to, view.now)));
                let old = match self.sent.len() {
                    0 => None,
                    count => Some(messages.copy(self.sent[draw.below(count as u64) as usize])),
                };
                let copy = messages.copy(message);
                match self.sent.len() {
                    MEMORY => {
                        let place = &mut self.sent[draw.below(MEMORY as u64) as usize];
                        messages.discard(std::mem::replace(place, copy));
                    }
                    _ => self.sent.push(copy),
                }
                out.push(at_once(message));
                out.extend(old.map(at_once));
                out.len() > 1
            }
            Strategy::Equivocate if !self.against.contains(to) => {
                out.push(at_once(message));
                false
            }
            Strategy::Equivocate
            | Strategy::Forge
            | Strategy::Inflate
            | Strategy::LieAboutTime
            | Strategy::Accuse => {
                let told = lie(key, about, from, view.mouths, message, messages);
                if told.is_some() {
                    messages.discard(message);
                }
                out.push(at_once(told.unwrap_or(message)));
                told.is_some()
            }
            Strategy::DoubleVote => {
                let told = lie(key, about, from, view.mouths, message, messages);
                out.push(at_once(message));
                out.extend(told.map(at_once));
                out.len() > 1
            }
            Strategy::Repeat | Strategy::Flood => {
                let copies = if self.strategy == Strategy::Repeat { 1 } else { self.copies };
                (0..copies).for_each(|_| out.push(at_once(messages.copy(message))));
                out.push(at_once(message));
                true
            }
            Strategy::Spoof => {
                let others: Vec<NodeId> =
                    view.cluster.others(from).filter(|node| *node != to).collect();
                let mut draw = key.member(Digest::of(&(from, to, view.now, 1)));
                let name = others.get(draw.below(others.len() as u64) as usize);
                let told = name.map(|name| {
                    let told = lie(key, about, from, view.mouths, message, messages);
                    let message = told.unwrap_or_else(|| messages.copy(message));
                    Sent { from: *name, message, after: Duration::ZERO }
                });
                out.push(at_once(message));
                out.extend(told);
                out.len() > 1
            }
            // What these do is not done to single messages.
            Strategy::Amnesia | Strategy::Twins | Strategy::Split | Strategy::Program => {
                out.push(at_once(message));
                false
            }
        }
    }
}
