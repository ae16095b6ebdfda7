//! What drivers and their servers say beside reads and writes.
//!
//! [`Message`] was released and can get no variant. A signal therefore travels as a summary of keys that cannot exist.

use sim_core::id::{ClientId, NodeId, OpId};

use super::Context;
use super::message::Message;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Signal {
    /// The latest heartbeat of each node that the sender knows of.
    Gossip(Vec<u64>),
    /// The same, in return.
    GossipAnswer(Vec<u64>),
    /// The coordinator knows of too few live replicas, and has sent nothing.
    Unavailable(OpId),
    /// Too few replicas have answered in time.
    TimedOut(OpId),
    /// A driver opens a connection, or tests one.
    Connect,
    Connected,
    /// The node is still starting.
    NotReady,
    /// A node tells its clients that another accepts them again.
    Up(NodeId),
}

/// The kinds by which faults and tables name signals.
#[derive(PartialEq, Eq)]
pub(super) enum Kind {
    Gossip,
    Error,
    Connection,
}

/// The kind of the signal in the entries of a summary, by the tags of [`Signal::encode`]; `None` for a true summary.
pub(super) fn kind(entries: &[(u32, u64)]) -> Option<Kind> {
    match u32::MAX - entries.first()?.0 {
        0 | 1 => Some(Kind::Gossip),
        2 | 3 => Some(Kind::Error),
        4..=7 => Some(Kind::Connection),
        _ => None,
    }
}

impl Signal {
    pub(super) fn send(self, to: NodeId, ctx: &mut Context<'_>) {
        ctx.send_past_disk(to, self.encode());
    }

    fn encode(self) -> Message {
        let of_op = |op: OpId| vec![u64::from(op.client.0) << 32 | u64::from(op.sequence)];
        let (tag, words) = match self {
            Self::Gossip(beats) => (0, beats),
            Self::GossipAnswer(beats) => (1, beats),
            Self::Unavailable(op) => (2, of_op(op)),
            Self::TimedOut(op) => (3, of_op(op)),
            Self::Connect => (4, vec![0]),
            Self::Connected => (5, vec![0]),
            Self::NotReady => (6, vec![0]),
            Self::Up(node) => (7, vec![node.0.into()]),
        };
        Message::Summary(words.into_iter().map(|word| (u32::MAX - tag, word)).collect())
    }

    pub(super) fn of(message: &Message) -> Option<Self> {
        let Message::Summary(entries) = message else { return None };
        let &(key, word) = entries.first()?;
        let op = OpId { client: ClientId((word >> 32) as u32), sequence: word as u32 };
        let words = || entries.iter().map(|(_, word)| *word).collect();
        Some(match u32::MAX - key {
            0 => Self::Gossip(words()),
            1 => Self::GossipAnswer(words()),
            2 => Self::Unavailable(op),
            3 => Self::TimedOut(op),
            4 => Self::Connect,
            5 => Self::Connected,
            6 => Self::NotReady,
            7 => Self::Up(NodeId(word as u32)),
            _ => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use sim_core::rng::{Random as _, Stream, Streams};

    use super::Signal::*;
    use super::*;

    #[test]
    fn signals_survive_their_encoding_and_summaries_are_none() {
        let mut random = Streams::new(1).chacha(Stream::Nodes, 0);
        for length in 1..50 {
            let beats = Vec::from_iter((0..length).map(|_| random.next_u64()));
            let op = OpId { client: ClientId(beats[0] as u32), sequence: random.next_u64() as u32 };
            assert_eq!(Signal::of(&Message::Summary(vec![(op.sequence >> 18, beats[0])])), None);

            let all = [
                Gossip(beats.clone()),
                GossipAnswer(beats),
                Unavailable(op),
                TimedOut(op),
                Connect,
                Connected,
                NotReady,
                Up(NodeId(op.sequence)),
            ];
            for signal in all {
                assert_eq!(Signal::of(&signal.clone().encode()), Some(signal));
            }
        }
    }
}
