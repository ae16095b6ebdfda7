//! How old entries, records and sessions are packed in a long run. Nothing of them is lost.

use sim_core::packed::{Pack, Packer, Unpacker};

use super::membership::Members;
use super::message::{Entries, Entry, Payload, Record};
use super::sessions::Status;

impl Pack for Entry {
    #[inline]
    fn pack(&self, out: &mut Packer) {
        out.put(self.term);
        match self.payload {
            Payload::Command { op, command } => (0_u64, (op, command)).pack(out),
            Payload::Nothing => out.put(1),
            Payload::Members(Members { voters, old }) => (2_u64, (voters, old)).pack(out),
            Payload::Expire { client } => (3_u64, client).pack(out),
        }
    }

    #[inline]
    fn unpack(from: &mut Unpacker) -> Self {
        let term = from.take();
        let payload = match from.take() {
            0 => Payload::Command { op: from.value(), command: from.value() },
            1 => Payload::Nothing,
            2 => Payload::Members(Members { voters: from.take(), old: from.take() }),
            _ => Payload::Expire { client: from.value() },
        };
        Self { term, payload }
    }
}

impl Pack for Record {
    fn pack(&self, out: &mut Packer) {
        match self {
            Self::State { term, vote } => (0_u64, (*term, *vote)).pack(out),
            Self::Append { first, entries: Entries::None { round } } => {
                (1_u64, (*first, *round)).pack(out);
            }
            Self::Append { first, entries } => {
                (1 + entries.as_slice().len() as u64, *first).pack(out);
                out.items(entries.as_slice());
            }
        }
    }

    fn unpack(from: &mut Unpacker) -> Self {
        match from.take() {
            0 => Self::State { term: from.take(), vote: from.value() },
            1 => Self::Append { first: from.take(), entries: Entries::None { round: from.take() } },
            kind => Self::Append {
                first: from.take(),
                entries: Entries::of(&from.items(kind as usize - 1)),
            },
        }
    }
}

impl Pack for Status {
    fn pack(&self, out: &mut Packer) {
        match *self {
            Self::Applied { position } => (0_u64, position).pack(out),
            Self::Unknown => out.put(1),
            Self::Logged { awaited } => out.put(2 + u64::from(awaited)),
        }
    }

    fn unpack(from: &mut Unpacker) -> Self {
        match from.take() {
            0 => Self::Applied { position: from.take() },
            1 => Self::Unknown,
            kind => Self::Logged { awaited: kind == 3 },
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::id::{ClientId, NodeId, OpId};
    use sim_core::packed::PackedVec;

    use super::*;
    use crate::problem::log::Command;

    fn survives<T: Pack + Clone + PartialEq + std::fmt::Debug>(items: &[T]) {
        let mut packed = PackedVec::new();
        let all = || items.iter().cycle().take(40_000).cloned();
        all().for_each(|item| packed.push(item));
        assert!(packed.packed_len() > 0);
        assert!(packed.iter().eq(all()));
    }

    #[test]
    fn every_kind_is_unpacked_as_it_was() {
        let op = OpId { client: ClientId(3), sequence: 9 };
        let payloads = [
            Payload::Command { op, command: Command(u64::MAX) },
            Payload::Nothing,
            Payload::Members(Members::first(3).jointly_with(Members::first(64))),
            Payload::Expire { client: op.client },
        ];
        let entries = payloads.map(|payload| Entry { term: 4, payload });
        let appends =
            (0..4).map(|at| Record::Append { first: 7, entries: Entries::of(&entries[at..]) });
        let mut records: Vec<_> = appends.collect();
        records.push(Record::Append { first: 2, entries: Entries::None { round: 5 } });
        records.extend([None, Some(NodeId(2))].map(|vote| Record::State { term: 8, vote }));
        survives(&records);
        let [waiting, logged] = [true, false].map(|awaited| Status::Logged { awaited });
        survives(&[Status::Unknown, waiting, logged, Status::Applied { position: 6 }]);
    }
}
