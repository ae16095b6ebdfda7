//! Sequential specifications of objects: registers, and a key–value store.

use std::fmt::Debug;
use std::hash::Hash;
use std::marker::PhantomData;

/// The sequential specification of a deterministic object (Herlihy and Wing 1990).
pub trait SequentialSpec {
    /// Key of independent objects; `()` if there is only one.
    type Key: Clone + Ord + Debug;
    /// The state of one object.
    type State: Clone + Eq + Hash;
    /// Operations of the object.
    type Op;
    /// Results of operations.
    type Result;

    /// Returns the key of the object that an operation accesses.
    fn key(&self, op: &Self::Op) -> Self::Key;

    /// Returns the initial state of every object.
    fn initial(&self) -> Self::State;

    /// Returns the state after `op`, or `None` if `op` cannot return `result` in `state`. Without a
    /// result, any is possible.
    fn apply(
        &self,
        state: &Self::State,
        op: &Self::Op,
        result: Option<&Self::Result>,
    ) -> Option<Self::State>;

    /// Returns the register access of the operation, if it is a plain read or write of the state;
    /// `None` otherwise. Histories of plain reads and writes can be checked faster.
    fn access<'a>(
        &self,
        _op: &'a Self::Op,
        _result: Option<&'a Self::Result>,
    ) -> Option<Access<'a, Self::State>> {
        None
    }

    /// Whether the search asks the next two questions, to leave out orders that others stand for.
    const HAS_SHORT_CUTS: bool = false;

    /// Whether an operation changes no state.
    fn only_reads(&self, _op: &Self::Op) -> bool {
        false
    }

    /// Whether two operations do the same in every state, whatever their results.
    fn are_alike(&self, _one: &Self::Op, _other: &Self::Op) -> bool {
        false
    }
}

/// A register access: read or write.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Access<'a, V> {
    /// A read that returned this value.
    Read(&'a V),
    /// A write of this value.
    Write(&'a V),
    /// A read without a known result.
    Nothing,
}

/// A read–write register.
#[derive(Clone, Debug)]
pub struct Register<V> {
    /// The value before the first write.
    pub initial: V,
}

/// Operations of a [`Register`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum RegisterOp<V> {
    /// Reads the value.
    Read,
    /// Writes this value.
    Write(V),
}

/// Results of a [`Register`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum RegisterResult<V> {
    /// Result of a read: the value.
    Value(V),
    /// Result of a write.
    Written,
}

impl<V: Clone + Eq + Hash> SequentialSpec for Register<V> {
    type Key = ();
    type State = V;
    type Op = RegisterOp<V>;
    type Result = RegisterResult<V>;

    fn key(&self, _: &Self::Op) -> Self::Key {}

    fn initial(&self) -> V {
        self.initial.clone()
    }

    fn apply(&self, state: &V, op: &Self::Op, result: Option<&Self::Result>) -> Option<V> {
        match (op, result) {
            (RegisterOp::Read, None) => Some(state.clone()),
            (RegisterOp::Read, Some(RegisterResult::Value(value))) => {
                (value == state).then(|| state.clone())
            }
            (RegisterOp::Write(value), None | Some(RegisterResult::Written)) => Some(value.clone()),
            _ => None,
        }
    }

    fn access<'a>(
        &self,
        op: &'a Self::Op,
        result: Option<&'a Self::Result>,
    ) -> Option<Access<'a, V>> {
        match (op, result) {
            (RegisterOp::Read, None) => Some(Access::Nothing),
            (RegisterOp::Read, Some(RegisterResult::Value(value))) => Some(Access::Read(value)),
            (RegisterOp::Write(value), None | Some(RegisterResult::Written)) => {
                Some(Access::Write(value))
            }
            _ => None,
        }
    }
}

/// A register with compare-and-swap.
#[derive(Clone, Debug)]
pub struct CasRegister<V> {
    /// The value before the first change.
    pub initial: V,
}

/// Operations of a [`CasRegister`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum CasOp<V> {
    /// Reads the value.
    Read,
    /// Writes this value.
    Write(V),
    /// Writes `new` if the value is `expected`.
    CompareAndSwap {
        /// The expected value.
        expected: V,
        /// The new value.
        new: V,
    },
}

/// Results of a [`CasRegister`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum CasResult<V> {
    /// Result of a read: the value.
    Value(V),
    /// Result of a write.
    Written,
    /// Result of a compare-and-swap: whether the value was the expected one.
    Swapped(bool),
}

impl<V: Clone + Eq + Hash> SequentialSpec for CasRegister<V> {
    type Key = ();
    type State = V;
    type Op = CasOp<V>;
    type Result = CasResult<V>;

    fn key(&self, _: &Self::Op) -> Self::Key {}

    fn initial(&self) -> V {
        self.initial.clone()
    }

    fn apply(&self, state: &V, op: &Self::Op, result: Option<&Self::Result>) -> Option<V> {
        match (op, result) {
            (CasOp::Read, None) => Some(state.clone()),
            (CasOp::Read, Some(CasResult::Value(value))) => (value == state).then(|| state.clone()),
            (CasOp::Write(value), None | Some(CasResult::Written)) => Some(value.clone()),
            (CasOp::CompareAndSwap { expected, new }, None | Some(CasResult::Swapped(_))) => {
                let swaps = state == expected;
                let next = if swaps { new } else { state };
                match result {
                    Some(CasResult::Swapped(heard)) if *heard != swaps => None,
                    _ => Some(next.clone()),
                }
            }
            _ => None,
        }
    }

    fn access<'a>(
        &self,
        op: &'a Self::Op,
        result: Option<&'a Self::Result>,
    ) -> Option<Access<'a, V>> {
        match (op, result) {
            (CasOp::Read, None) => Some(Access::Nothing),
            (CasOp::Read, Some(CasResult::Value(value))) => Some(Access::Read(value)),
            (CasOp::Write(value), None | Some(CasResult::Written)) => Some(Access::Write(value)),
            _ => None,
        }
    }
}

/// A map of independent objects of one kind; operations start with the key.
#[derive(Clone, Debug)]
pub struct ByKey<K, S> {
    /// Specification of each object.
    pub object: S,
    keys: PhantomData<K>,
}

impl<K, S> ByKey<K, S> {
    /// Returns a specification with an `object` under every key.
    pub const fn new(object: S) -> Self {
        Self { object, keys: PhantomData }
    }
}

/// A key–value store with read, write and compare-and-swap; values may be absent.
pub type KeyValue<K, V> = ByKey<K, CasRegister<Option<V>>>;

impl<K, V> Default for KeyValue<K, V> {
    /// The empty store.
    fn default() -> Self {
        Self::new(CasRegister { initial: None })
    }
}

impl<K: Clone + Ord + Debug, S: SequentialSpec> SequentialSpec for ByKey<K, S> {
    type Key = (K, S::Key);
    type State = S::State;
    type Op = (K, S::Op);
    type Result = S::Result;

    fn key(&self, (key, op): &Self::Op) -> Self::Key {
        (key.clone(), self.object.key(op))
    }

    fn initial(&self) -> Self::State {
        self.object.initial()
    }

    fn apply(
        &self,
        state: &Self::State,
        (_, op): &Self::Op,
        result: Option<&Self::Result>,
    ) -> Option<Self::State> {
        self.object.apply(state, op, result)
    }

    fn access<'a>(
        &self,
        (_, op): &'a Self::Op,
        result: Option<&'a Self::Result>,
    ) -> Option<Access<'a, Self::State>> {
        self.object.access(op, result)
    }
}
