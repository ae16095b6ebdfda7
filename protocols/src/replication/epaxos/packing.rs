//! How old instances and records are packed in a long run. Nothing of them is lost.

use sim_core::id::NodeId;
use sim_core::packed::{Pack, Packer, Unpacker};

use super::commands::{Commands, Operation};
use super::instances::{Entry, Phase, Task};
use super::message::{Attributes, Evidence, Instance, Proposal, Record};
use super::recovery::{Recovery, Validation};

/// Packs a struct field by field.
macro_rules! by_fields {
    ($type:ident: $($field:ident),*) => {
        impl Pack for $type {
            fn pack(&self, out: &mut Packer) {
                $(self.$field.pack(out);)*
            }

            fn unpack(from: &mut Unpacker) -> Self {
                Self { $($field: from.value()),* }
            }
        }
    };
}

by_fields!(Instance: replica, number);
by_fields!(Operation: op, command);
by_fields!(Proposal: commands, attributes);
by_fields!(Entry: ballot, accepted, phase, rejected, ticks, age, attempts, proposal, initial, commands, waits_for, task);

fn pack_list<T: Pack>(items: &[T], out: &mut Packer) {
    out.put(items.len() as u64);
    out.items(items);
}

fn unpack_list<T: Pack, List: FromIterator<T>>(from: &mut Unpacker) -> List {
    let count = from.take() as usize;
    from.items(count).into_iter().collect()
}

impl Pack for Commands {
    fn pack(&self, out: &mut Packer) {
        pack_list(self.operations(), out);
    }

    fn unpack(from: &mut Unpacker) -> Self {
        Self::new(&unpack_list::<_, Vec<_>>(from))
    }
}

impl Pack for Attributes {
    fn pack(&self, out: &mut Packer) {
        out.put(self.sequence);
        pack_list(&self.dependencies, out);
    }

    fn unpack(from: &mut Unpacker) -> Self {
        Self { sequence: from.take(), dependencies: unpack_list(from) }
    }
}

impl Pack for Phase {
    fn pack(&self, out: &mut Packer) {
        out.put(*self as u64);
    }

    fn unpack(from: &mut Unpacker) -> Self {
        [
            Self::Unknown,
            Self::PreAccepted,
            Self::Accepted,
            Self::Decided,
            Self::Committed,
            Self::Executed,
        ][from.take() as usize]
    }
}

impl Pack for Evidence {
    fn pack(&self, out: &mut Packer) {
        match self.clone() {
            Self::None => out.put(0),
            Self::Unchanged(proposal) => (1_u64, proposal).pack(out),
            Self::Accepted { ballot, proposal } => (2_u64, (ballot, proposal)).pack(out),
        }
    }

    fn unpack(from: &mut Unpacker) -> Self {
        match from.take() {
            0 => Self::None,
            1 => Self::Unchanged(from.value()),
            _ => Self::Accepted { ballot: from.value(), proposal: from.value() },
        }
    }
}

impl Pack for Validation {
    fn pack(&self, out: &mut Packer) {
        self.proposal.pack(out);
        (self.support, (self.is_refuted, self.waits)).pack(out);
        for nodes in [&self.quorum, &self.answers] {
            pack_list(&Vec::from_iter(nodes.iter()), out);
        }
        pack_list(&Vec::from_iter(self.conflicts.iter().copied()), out);
    }

    fn unpack(from: &mut Unpacker) -> Self {
        let (proposal, (support, (is_refuted, waits))) = from.value();
        let [quorum, answers] = [(); 2].map(|()| unpack_list::<NodeId, _>(from));
        Self { proposal, support, quorum, answers, conflicts: unpack_list(from), is_refuted, waits }
    }
}

impl Pack for Task {
    fn pack(&self, out: &mut Packer) {
        match self.clone() {
            Self::PreAccept { replies, merged } => {
                (0_u64, merged).pack(out);
                pack_list(&Vec::from_iter(replies.iter()), out);
            }
            Self::Accept { acceptors } => {
                out.put(1);
                pack_list(&Vec::from_iter(acceptors.iter()), out);
            }
            Self::Recover(Recovery { promises, validation }) => {
                (2_u64, validation.map(|it| *it)).pack(out);
                pack_list(&Vec::from_iter(promises), out);
            }
        }
    }

    fn unpack(from: &mut Unpacker) -> Self {
        match from.take() {
            0 => Self::PreAccept { merged: from.value(), replies: unpack_list(from) },
            1 => Self::Accept { acceptors: unpack_list(from) },
            _ => Self::Recover(Recovery {
                validation: from.value::<Option<_>>().map(Box::new),
                promises: unpack_list(from),
            }),
        }
    }
}

impl Pack for Record {
    fn pack(&self, out: &mut Packer) {
        match self.clone() {
            Self::PreAccepted { instance, initial, attributes } => {
                ((0_u64, instance), (initial, attributes)).pack(out);
            }
            Self::Promised { instance, ballot } => ((1_u64, instance), ballot).pack(out),
            Self::Validated { instance, initial } => ((2_u64, instance), initial).pack(out),
            Self::Accepted { instance, ballot, proposal } => {
                ((3_u64, instance), (proposal, ballot)).pack(out);
            }
            Self::Committed { instance, proposal } => ((4_u64, instance), proposal).pack(out),
        }
    }

    fn unpack(from: &mut Unpacker) -> Self {
        match from.value() {
            (0_u64, instance) => {
                Self::PreAccepted { instance, initial: from.value(), attributes: from.value() }
            }
            (1, instance) => Self::Promised { instance, ballot: from.value() },
            (2, instance) => Self::Validated { instance, initial: from.value() },
            (3, instance) => {
                Self::Accepted { instance, proposal: from.value(), ballot: from.value() }
            }
            (_, instance) => Self::Committed { instance, proposal: from.value() },
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::digest::Digest;
    use sim_core::id::{NodeSet, OpId};
    use sim_core::packed::PackedVec;

    use super::*;
    use crate::problem::log::Command;

    fn example(number: u64) -> (Entry, Record) {
        let instance = Instance { replica: NodeId(1), number };
        let operations =
            vec![Operation { op: OpId::default(), command: Command(number) }; number as usize % 3];
        let attributes = Attributes { sequence: number + 1, dependencies: [3, number, 0].into() };
        let proposal =
            || Proposal { commands: Commands::new(&operations), attributes: attributes.clone() };
        let nodes = |count| (0..count).map(NodeId).collect::<NodeSet>();
        let validation = Validation {
            proposal: proposal(),
            support: 2,
            quorum: nodes(3),
            answers: nodes(0),
            conflicts: [instance].into_iter().collect(),
            is_refuted: true,
            waits: false,
        };
        let evidence = [
            Evidence::Accepted { ballot: 7, proposal: proposal() },
            Evidence::Unchanged(proposal()),
            Evidence::None,
        ];
        let recovery = Recovery {
            promises: (0..).map(NodeId).zip(evidence).collect(),
            validation: Some(Box::new(validation)),
        };
        let (task, record) = match number % 5 {
            0 => (
                None,
                Record::PreAccepted {
                    instance,
                    initial: proposal(),
                    attributes: attributes.clone(),
                },
            ),
            1 => (None, Record::Promised { instance, ballot: 4 }),
            2 => {
                (Some(Task::Recover(recovery)), Record::Validated { instance, initial: proposal() })
            }
            3 => (
                Some(Task::Accept { acceptors: nodes(2) }),
                Record::Accepted { instance, ballot: 5, proposal: proposal() },
            ),
            _ => (
                Some(Task::PreAccept { replies: nodes(1), merged: attributes.clone() }),
                Record::Committed { instance, proposal: proposal() },
            ),
        };
        (
            Entry {
                task,
                phase: Phase::Committed,
                proposal: Some(proposal()),
                age: 9,
                ..Entry::default()
            },
            record,
        )
    }

    #[test]
    fn every_kind_comes_back() {
        let mut packed = PackedVec::new();
        (0..33_000).for_each(|number| packed.push(example(number)));
        assert!(packed.packed_len() > 100);
        for (number, item) in (0..100).zip(packed.iter()) {
            assert_eq!(Digest::of(&item), Digest::of(&example(number)), "{item:?}");
        }
    }
}
