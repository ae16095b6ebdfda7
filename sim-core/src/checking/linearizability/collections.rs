//! A queue, a set and a lock, with which the tests try the checker on states other than one value.

use std::collections::VecDeque;
use std::fmt::Debug;
use std::hash::Hash;
use std::marker::PhantomData;

use super::specification::SequentialSpec;

/// `next`, if the answer is the right one or was not heard.
fn answering<T: PartialEq, S>(right: &T, heard: Option<&T>, next: S) -> Option<S> {
    heard.is_none_or(|heard| heard == right).then_some(next)
}

/// A FIFO queue, initially empty.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Queue<V>(PhantomData<V>);

/// Operations of a [`Queue`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum QueueOp<V> {
    /// Appends this element.
    Enqueue(V),
    /// Removes the first element.
    Dequeue,
}

/// Results of a [`Queue`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum QueueResult<V> {
    /// Result of an enqueue.
    Enqueued,
    /// Result of a dequeue: the first element; `None` if the queue was empty.
    Dequeued(Option<V>),
}

impl<V: Clone + Eq + Hash> SequentialSpec for Queue<V> {
    type Key = ();
    type State = VecDeque<V>;
    type Op = QueueOp<V>;
    type Result = QueueResult<V>;

    fn key(&self, _: &Self::Op) -> Self::Key {}

    fn initial(&self) -> Self::State {
        VecDeque::new()
    }

    fn apply(
        &self,
        state: &Self::State,
        op: &Self::Op,
        result: Option<&Self::Result>,
    ) -> Option<Self::State> {
        // Compare before the copy: most orders that a search tries fail here.
        let fits = match (op, result) {
            (_, None) | (QueueOp::Enqueue(_), Some(QueueResult::Enqueued)) => true,
            (QueueOp::Dequeue, Some(QueueResult::Dequeued(value))) => {
                value.as_ref() == state.front()
            }
            _ => false,
        };
        fits.then(|| {
            let mut next = state.clone();
            match op {
                QueueOp::Enqueue(value) => next.push_back(value.clone()),
                QueueOp::Dequeue => drop(next.pop_front()),
            }
            next
        })
    }
}

/// A set, initially empty. Each element is checked independently.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Set<V>(PhantomData<V>);

/// Operations of a [`Set`]; the result is whether the element was in the set before.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum SetOp<V> {
    /// Adds this element.
    Add(V),
    /// Removes this element.
    Remove(V),
    /// Tests whether this element is in the set.
    Contains(V),
}

impl<V: Clone + Ord + Debug> SequentialSpec for Set<V> {
    type Key = V;
    /// Whether the element is in.
    type State = bool;
    type Op = SetOp<V>;
    /// Whether the element was in.
    type Result = bool;

    fn key(&self, op: &Self::Op) -> V {
        let (SetOp::Add(value) | SetOp::Remove(value) | SetOp::Contains(value)) = op;
        value.clone()
    }

    fn initial(&self) -> bool {
        false
    }

    fn apply(&self, state: &bool, op: &Self::Op, result: Option<&bool>) -> Option<bool> {
        let next = match op {
            SetOp::Add(_) => true,
            SetOp::Remove(_) => false,
            SetOp::Contains(_) => *state,
        };
        answering(state, result, next)
    }
}

/// A non-reentrant lock, initially free.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Lock<O>(PhantomData<O>);

/// Operations of a [`Lock`]; the result is whether they succeeded.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum LockOp<O> {
    /// Acquires the lock for this owner, if it is free.
    Acquire(O),
    /// Releases the lock, if this owner holds it.
    Release(O),
}

impl<O: Clone + Eq + Hash> SequentialSpec for Lock<O> {
    type Key = ();
    /// Who has it.
    type State = Option<O>;
    type Op = LockOp<O>;
    /// Whether it was acquired, or released.
    type Result = bool;

    fn key(&self, _: &Self::Op) -> Self::Key {}

    fn initial(&self) -> Option<O> {
        None
    }

    fn apply(&self, state: &Option<O>, op: &Self::Op, result: Option<&bool>) -> Option<Option<O>> {
        let (done, after) = match op {
            LockOp::Acquire(owner) => (state.is_none(), Some(owner)),
            LockOp::Release(owner) => (state.as_ref() == Some(owner), None),
        };
        let next = if done { after.cloned() } else { state.clone() };
        answering(&done, result, next)
    }
}
