//! The tracer's own thread behaves as on Linux while it traps instructions.

use std::arch::x86_64::__cpuid_count;
use std::time::{Duration, Instant};

use synod_tracer::OwnTraps;

fn traps_counter() -> bool {
    let mut mode = 0;
    // SAFETY: it writes one integer.
    assert_eq!(unsafe { libc::prctl(libc::PR_GET_TSC, &raw mut mode) }, 0);
    mode == libc::PR_TSC_SIGSEGV
}

#[test]
fn a_thread_that_traps_can_read_the_clock_and_the_features() {
    let (vendor, start) = (__cpuid_count(0, 0), Instant::now());
    let traps = OwnTraps::begin();
    std::thread::sleep(Duration::from_millis(2));
    assert!(start.elapsed() >= Duration::from_millis(2));
    assert_eq!(__cpuid_count(0, 0), vendor);
    assert_eq!(std::thread::spawn(|| __cpuid_count(0, 0)).join().unwrap(), vendor);
    assert!(traps_counter());

    drop(traps);
    assert!(!traps_counter());
}
