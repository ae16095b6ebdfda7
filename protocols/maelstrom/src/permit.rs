//! Whether this process may start programs. Results that somebody has sent must not be a script.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

static HAS_STORED_COMMANDS: AtomicBool = AtomicBool::new(false);
static IS_ADMITTED: AtomicBool = AtomicBool::new(false);

/// Notes that this process has opened stored results. It then starts no program, unless they are [admitted](admit).
pub fn distrust() {
    HAS_STORED_COMMANDS.store(true, Relaxed);
}

/// Notes that the user has asked for programs to be run.
pub fn admit() {
    IS_ADMITTED.store(true, Relaxed);
}

/// Whether a run would start its program.
pub fn may_execute() -> bool {
    IS_ADMITTED.load(Relaxed) || !HAS_STORED_COMMANDS.load(Relaxed)
}
