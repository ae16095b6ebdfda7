//! What an instance holds: the commands of a batch.

use std::fmt;
use std::sync::Arc;

use sim_core::id::OpId;
use sim_core::map::SortedMap;

use crate::problem::kv::Request;
use crate::problem::log::Command;
use crate::replication::machine::{Machine as _, Store};

/// What a client asked for.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Operation {
    /// Its name.
    pub op: OpId,
    /// What is to be done.
    pub command: Command,
}

impl Operation {
    /// The key that it uses.
    pub fn key(self) -> u32 {
        Request::of(self.command).key()
    }

    /// Whether it changes the value.
    pub fn is_write(self) -> bool {
        !Store::is_read(self.command)
    }
}

impl fmt::Debug for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.op, f)
    }
}

/// Commands that are agreed on together, in the order in which they are executed. An instance that was
/// voided has none.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Commands {
    operations: Arc<[Operation]>,
    /// The keys that they use, in order, each with whether one of them writes it.
    accesses: Arc<[(u32, bool)]>,
}

impl Commands {
    /// A batch.
    pub fn new(operations: &[Operation]) -> Self {
        let mut accesses = SortedMap::new();
        for operation in operations {
            *accesses.entry(operation.key()).or_default() |= operation.is_write();
        }
        Self { operations: operations.into(), accesses: accesses.into_iter().collect() }
    }

    /// The operations.
    pub fn operations(&self) -> &[Operation] {
        &self.operations
    }

    /// The keys that they use, in order, each with whether one of them writes it.
    pub fn accesses(&self) -> &[(u32, bool)] {
        &self.accesses
    }

    /// Whether there is nothing to do.
    pub fn is_empty(&self) -> bool {
        self.operations.is_empty()
    }

    /// Whether the order of two batches matters: they use one key, and not both only read it.
    pub(crate) fn interfere(&self, other: &Self) -> bool {
        let (mut ours, mut theirs) = (self.accesses.iter(), other.accesses.iter());
        let (mut one, mut two) = (ours.next(), theirs.next());
        while let (Some((key, writes)), Some((other_key, other_writes))) = (one, two) {
            if key == other_key && (*writes || *other_writes) {
                return true;
            }
            if key <= other_key {
                one = ours.next();
            }
            if other_key <= key {
                two = theirs.next();
            }
        }
        false
    }
}

impl fmt::Debug for Commands {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.operations() {
            [] => f.write_str("nothing"),
            [operation] => fmt::Debug::fmt(operation, f),
            operations => f.debug_list().entries(operations).finish(),
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::id::ClientId;

    use super::*;

    fn batch(requests: &[Request]) -> Commands {
        let operations = requests.iter().zip(0..).map(|(request, sequence)| Operation {
            op: OpId { client: ClientId(0), sequence },
            command: request.command(),
        });
        Commands::new(&operations.collect::<Vec<_>>())
    }

    #[test]
    fn batches_interfere_if_one_writes_what_the_other_uses() {
        let [get, put] = [|key| Request::Get { key }, |key| Request::Put { key }];
        let both = |one: &[Request], other: &[Request]| {
            let (one, other) = (batch(one), batch(other));
            assert_eq!(one.interfere(&other), other.interfere(&one));
            one.interfere(&other)
        };
        assert!(both(&[put(1), get(7)], &[get(3), put(7)]));
        assert!(both(&[get(1), put(1)], &[get(1)]));
        assert!(!both(&[put(1), get(7)], &[get(7), put(3)]));
        assert!(!both(&[], &[put(1)]));
    }
}
