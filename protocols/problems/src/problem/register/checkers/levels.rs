//! Checks reads and writes with consistency levels of their own.

use sim_core::checker::{Checker, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::{ClientId, Cluster, NodeSet, OpId};
use sim_core::map::SortedMap;

use super::super::{Indication, Quorum, Request, Ring, homes_on};
use super::{Done, Follower, Sight, Write};

/// A read finds a write if any quorums that the two may have had share a copy. What neither has a level for
/// is the business of regularity.
pub(in crate::problem) struct Levels {
    cluster: Cluster,
    ring: Option<Ring>,
    /// How many nodes keep each key.
    copies: Option<u32>,
    /// How many copies a read and a write without a level wait for.
    defaults: Option<(u32, u32)>,
    regions: SortedMap<ClientId, NodeSet>,
}

impl Levels {
    /// What a request waited for; `None` if nobody told.
    fn quorum(&self, op: OpId, request: Request) -> Option<Quorum> {
        let homes: NodeSet =
            homes_on(self.ring.as_ref(), self.cluster, self.copies?, request.key()).collect();
        Some(match request.level() {
            Some(level) => level.quorum(&homes, self.regions.get(&op.client)?),
            None => {
                let (read, write) = self.defaults?;
                Quorum { among: homes, size: if request.is_write() { write } else { read } }
            }
        })
    }
}

impl Sight for Levels {
    fn learn(&mut self, entry: &Entry<Request, Indication>) {
        match &entry.event {
            Event::Indicated { indication: Indication::Serves { copies }, .. } => {
                self.copies = Some(*copies);
            }
            Event::Indicated {
                indication: Indication::Terms { read_quorum, write_quorum, region },
                ..
            } => {
                self.defaults = Some((*read_quorum, *write_quorum));
                if let Some(client) = self.cluster.client_at(entry.node) {
                    self.regions.insert(client, region.clone());
                }
            }
            _ => {}
        }
    }

    fn finds(&self, (op, read): (OpId, Request), write: &Write) -> bool {
        let have_level = read.level().or(write.request.level()).is_some();
        let quorums = || self.quorum(op, read).zip(self.quorum(write.op, write.request));
        have_level && quorums().is_some_and(|(read, write)| read.always_meets(&write))
    }
}

/// Checks [`super::super::LEVEL_REGULARITY`].
pub(in crate::problem) struct LevelRegularity {
    follower: Follower<Levels>,
}

impl LevelRegularity {
    pub(in crate::problem) fn new(cluster: Cluster, ring: Option<Ring>) -> Self {
        let levels =
            Levels { cluster, ring, copies: None, defaults: None, regions: SortedMap::new() };
        Self { follower: Follower::new(levels) }
    }
}

impl Checker<Request, Indication> for LevelRegularity {
    fn observe(&mut self, entry: &Entry<Request, Indication>) -> Option<Witness> {
        let (op, Done::Read(read)) = self.follower.follow(entry)? else { return None };
        let write = read.missed?;
        let Event::Indicated { indication, .. } = &entry.event else { return None };
        let asked = self.follower.request(op)?;
        Some(format!(
            "{op} ({asked:?}) began at {} s and {indication:?}; but {} ({:?}) had overwritten that, \
             from {} s to {} s, and their quorums always share a copy",
            read.invoked, write.op, write.request, write.invoked, write.acknowledged
        ))
    }
}

#[cfg(test)]
mod tests {
    use sim_core::id::NodeId;
    use sim_core::time::{Duration, Time};

    use super::super::super::{Level, Value};
    use super::*;

    /// Six nodes in two regions keep everything; client 0 is in the first region and client 1 in the other.
    fn missed(writer: u32, write: Request, read: Request) -> Option<Witness> {
        let cluster = Cluster { n: 6 };
        let op = |client, sequence| OpId { client: ClientId(client), sequence };
        let asks = |op, request| Event::Requested { op, request, reached: true };
        let told = |answers, indication| Event::Indicated { answers, indication };
        let terms = |first| {
            let region = (first..first + 3).map(NodeId).collect();
            told(None, Indication::Terms { read_quorum: 3, write_quorum: 4, region })
        };
        let written = || Indication::Written { version: None };
        let found = Indication::Found { values: vec![Value(op(writer, 0))], version: None };
        let history = [
            (0, told(None, Indication::Serves { copies: 6 })),
            (6, terms(0)),
            (7, terms(3)),
            (0, asks(op(writer, 0), write)),
            (0, told(Some(op(writer, 0)), written())),
            (0, asks(op(writer, 1), write)),
            (0, told(Some(op(writer, 1)), written())),
            (0, asks(op(0, 2), read)),
            (0, told(Some(op(0, 2)), found)),
        ];
        let mut checker = LevelRegularity::new(cluster, None);
        let times = (0..).map(|second| Time::ZERO + Duration::from_secs(second));
        let entries = times.zip(history).map(|(at, (node, event))| Entry {
            at,
            node: NodeId(node),
            incarnation: 0,
            event,
        });
        entries.filter_map(|entry| checker.observe(&entry)).last()
    }

    #[test]
    fn a_read_has_to_find_what_its_level_always_meets() {
        let (read, write) = (Request::Read { key: 0 }, Request::Write { key: 0 });
        let at = |request: Request, level| request.at(level);
        for (writer, write, read, is_due) in [
            (0, at(write, Level::One), at(read, Level::One), false),
            (0, at(write, Level::One), at(read, Level::All), true),
            (0, at(write, Level::Quorum), at(read, Level::Quorum), true),
            (0, at(write, Level::LocalQuorum), at(read, Level::LocalQuorum), true),
            (1, at(write, Level::LocalQuorum), at(read, Level::LocalQuorum), false),
            (1, at(write, Level::LocalQuorum), at(read, Level::Quorum), false),
            (0, write, at(read, Level::Quorum), true),
            (0, write, at(read, Level::One), false),
            (0, at(write, Level::All), read, true),
            (0, at(write, Level::Quorum), read, true),
            (0, write, read, false),
        ] {
            let witness = missed(writer, write, read);
            assert_eq!(witness.is_some(), is_due, "{write:?}, {read:?}: {witness:?}");
        }
        let witness = missed(0, at(write, Level::All), at(read, Level::One)).expect("it is due");
        assert!(witness.starts_with("c0.2 (read k0 at one) began at 7 s"), "{witness}");
        assert!(witness.contains("c0.1 (write k0 at all) had overwritten that"), "{witness}");
    }
}
