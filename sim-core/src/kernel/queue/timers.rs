//! Timers that can be set anew and cancelled.
//!
//! Invariant: the priority of a timer is its key or an earlier one.

use std::borrow::Borrow;
use std::cmp::Reverse;
use std::hash::{Hash, Hasher};

use priority_queue::PriorityQueue;
use rustc_hash::FxBuildHasher;

use super::heap::Key;

/// A timer that runs; it goes by its name alone.
struct Running<T> {
    name: T,
    key: Key,
}

impl<T: Hash> Hash for Running<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.name.hash(state);
    }
}

impl<T: Eq> PartialEq for Running<T> {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl<T: Eq> Eq for Running<T> {}

impl<T> Borrow<T> for Running<T> {
    fn borrow(&self) -> &T {
        &self.name
    }
}

pub(super) struct Timers<T>(PriorityQueue<Running<T>, Reverse<Key>, FxBuildHasher>);

impl<T: Hash + Eq + Copy> Timers<T> {
    pub(super) fn new() -> Self {
        Self(PriorityQueue::with_hasher(FxBuildHasher))
    }

    pub(super) fn len(&self) -> usize {
        self.0.len()
    }

    /// Starts a timer, or gives it another key.
    #[inline(always)]
    pub(super) fn set(&mut self, name: T, key: Key) {
        match self.0.get_mut(&name) {
            Some((running, Reverse(priority))) => {
                running.key = key;
                if key < *priority {
                    self.place(name, key);
                }
            }
            None => self.place(name, key),
        }
    }

    /// Adds a timer, or changes only its priority.
    #[inline(never)]
    fn place(&mut self, name: T, key: Key) {
        self.0.push(Running { name, key }, Reverse(key));
    }

    pub(super) fn remove(&mut self, name: &T) {
        self.0.remove(name);
    }

    pub(super) fn retain(&mut self, mut keep: impl FnMut(&T, Key) -> bool) {
        self.0.retain(|running, _| keep(&running.name, running.key));
    }

    /// All timers with their keys, in no order that means anything.
    pub(super) fn iter(&self) -> impl Iterator<Item = (T, Key)> {
        self.0.iter().map(|(running, _)| (running.name, running.key))
    }

    /// The least key, if it is at most `limit`; otherwise a key after `limit` that no timer comes before.
    #[inline]
    pub(super) fn first_until(&mut self, limit: Key) -> Option<Key> {
        loop {
            let (&Running { name, key }, &Reverse(priority)) = self.0.peek()?;
            if priority > limit || priority == key {
                return Some(priority);
            }
            self.place(name, key);
        }
    }

    /// Takes out the timer whose key [`first_until`](Self::first_until) has just given.
    pub(super) fn pop(&mut self) -> Option<T> {
        self.0.pop().map(|(running, _)| running.name)
    }
}
