//! Two threads count at the same moments. With the argument "split", each leaves the lock between its read and its write.

use std::sync::Mutex;
use std::time::{Duration, Instant};

/// The total, and how often it was counted.
static COUNTS: Mutex<[u64; 2]> = Mutex::new([0; 2]);

#[inline(never)]
fn count(is_split: bool) {
    let mut counts = COUNTS.lock().unwrap();
    let seen = counts[0];
    if is_split {
        drop(counts);
        counts = COUNTS.lock().unwrap();
    }
    *counts = [seen + 1, counts[1] + 1];
    if counts[0] != counts[1] {
        println!("a count is lost");
    }
}

fn main() {
    let (start, is_split) = (Instant::now(), std::env::args().any(|word| word == "split"));
    let work = move || {
        for round in 1.. {
            std::thread::sleep(
                (Duration::from_millis(250) * round).saturating_sub(start.elapsed()),
            );
            count(is_split);
        }
    };
    println!("counts");
    std::thread::spawn(work);
    work();
}
