//! Requests that a replica proposes together.

use sim_core::time::Duration;

/// What to do after a request came.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Due {
    /// The batch is full: propose it.
    Now,
    /// It is the first one: propose the batch after this time. After none, that is once the node has dealt with
    /// all that came to it meanwhile.
    After(Duration),
    /// The batch has its time.
    Set,
}

/// The requests that wait for their batch.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Batching<T> {
    waiting: Vec<T>,
}

impl<T> Default for Batching<T> {
    fn default() -> Self {
        Self { waiting: Vec::new() }
    }
}

impl<T> Batching<T> {
    /// Adds a request to a batch of at most so many.
    pub(crate) fn add(&mut self, request: T, most: u32, delay: Duration) -> Due {
        self.waiting.push(request);
        match self.waiting.len() {
            count if count >= most as usize => Due::Now,
            1 => Due::After(delay),
            _ => Due::Set,
        }
    }

    /// Whether such a request waits.
    pub(crate) fn has(&self, is_it: impl FnMut(&T) -> bool) -> bool {
        self.waiting.iter().any(is_it)
    }

    /// Takes the batch out.
    pub(crate) fn take(&mut self) -> Vec<T> {
        std::mem::take(&mut self.waiting)
    }

    /// Takes back the memory of a batch that was proposed, so that the next one allocates nothing.
    pub(crate) fn reuse(&mut self, mut batch: Vec<T>) {
        assert!(self.waiting.is_empty(), "no request comes while a batch is proposed");
        batch.clear();
        self.waiting = batch;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_batch_is_due_when_it_is_full_and_else_after_its_first_request() {
        let delay = Duration::from_millis(5);
        let mut batch = Batching::default();
        assert_eq!(batch.add(1, 1, delay), Due::Now, "one at a time waits for nothing");
        assert_eq!(batch.take(), [1]);
        let due = [2, 3, 4].map(|request| batch.add(request, 3, delay));
        assert_eq!(due, [Due::After(delay), Due::Set, Due::Now]);
        assert!(batch.has(|request| *request == 3));
        assert_eq!((batch.take(), batch.take()), (vec![2, 3, 4], vec![]));
    }
}
