//! Work on the threads of the caller's rayon pool, with results in a fixed order.
//!
//! Outside of a pool, the caller does all of it and no thread is started.

use rayon::prelude::*;
use std::ops::Range;

/// The results of [`in_order`] are made so many at a time.
const AT_A_TIME: usize = 64;

/// Does two things, side by side if a thread is free.
pub fn both<A: Send, B: Send>(
    one: impl FnOnce() -> A + Send,
    other: impl FnOnce() -> B + Send,
) -> (A, B) {
    match rayon::current_thread_index() {
        Some(_) => rayon::join(one, other),
        None => (one(), other()),
    }
}

/// What `make` gives for each of these numbers.
pub fn all<T: Send>(numbers: Range<usize>, make: impl Fn(usize) -> T + Sync) -> Vec<T> {
    match rayon::current_thread_index() {
        // A longer piece would leave the other threads idle at the end.
        Some(_) => numbers.into_par_iter().with_max_len(1).map(&make).collect(),
        None => numbers.map(make).collect(),
    }
}

/// Hands `take` what `make` gives for the numbers below `count`, in order. A few are made at a time, while those
/// before them are taken.
///
/// # Errors
/// What `take` returned; little more is made then.
pub fn in_order<T: Send, E: Send>(
    count: usize,
    make: impl Fn(usize) -> T + Sync,
    mut take: impl FnMut(T) -> Result<(), E> + Send,
) -> Result<(), E> {
    let mut made = Vec::new();
    for first in (0..count).step_by(AT_A_TIME) {
        let next = || all(first..count.min(first + AT_A_TIME), &make);
        let taken;
        (taken, made) = both(|| made.into_iter().try_for_each(&mut take), next);
        taken?;
    }
    made.into_iter().try_for_each(take)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::sync::{Mutex, mpsc};
    use std::thread;
    use std::time::Duration;

    fn pool(threads: usize) -> rayon::ThreadPool {
        rayon::ThreadPoolBuilder::new().num_threads(threads).build().expect("threads")
    }

    #[test]
    fn results_come_in_order_and_only_a_few_ahead() {
        let (made, mut taken) = (AtomicUsize::new(0), Vec::new());
        let square = |number: usize| {
            made.fetch_add(1, Ordering::Relaxed);
            number * number
        };
        let take = |square| {
            taken.push(square);
            if taken.len() < 150 { Ok(()) } else { Err("enough") }
        };
        assert_eq!(pool(3).install(|| in_order(1_000, square, take)), Err("enough"));
        assert!(taken.into_iter().eq((0..150).map(|number| number * number)));
        assert_eq!(made.into_inner(), 4 * AT_A_TIME);
    }

    #[test]
    fn the_next_results_are_made_while_one_is_taken() {
        let (sender, receiver) = mpsc::channel();
        let receiver = Mutex::new(receiver);
        let make = |number| {
            if number == AT_A_TIME {
                sender.send(()).expect("a receiver");
            }
            number
        };
        // The first is taken until the next few are begun; the time limit only ends a test that fails.
        let take = |number| match number {
            0 => receiver.lock().expect("a lock").recv_timeout(Duration::from_secs(60)),
            _ => Ok(()),
        };
        assert_eq!(pool(2).install(|| in_order(2 * AT_A_TIME, make, take)), Ok(()));
    }

    #[test]
    fn outside_of_a_pool_all_is_done_by_the_caller() {
        let id = || thread::current().id();
        assert_eq!(all(0..200, |_| id()), [id(); 200]);
        assert_eq!(both(id, id), (id(), id()));
    }
}
