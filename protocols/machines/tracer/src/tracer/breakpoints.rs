//! Breakpoints, at which the system can stop a thread between two calls. Each is gone once a thread has reached it.
//!
//! If a thread reaches one while it blocks `SIGTRAP`, Linux unblocks that signal and resets its handler.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use super::lock;
use super::thread::Thread;

pub(super) const INT3: u8 = 0xcc;

/// The bytes that breakpoints have ever replaced. A child has the code of its parent, so they share this.
pub(super) type Replaced = Arc<Mutex<BTreeMap<usize, u8>>>;

impl Thread {
    pub(super) fn set_breakpoints(&self) {
        for address in self.os.new_breakpoints() {
            if let Ok(before) = self.tracee.patch(address, &[INT3]) {
                lock(&self.process.replaced).entry(address).or_insert(before[0]);
            }
        }
    }

    /// Removes the breakpoint at which it has trapped, and returns its address. `None` if the trap is the program's own.
    pub(super) fn take_breakpoint(&mut self) -> Option<usize> {
        let address = (self.tracee.registers.rip as usize).checked_sub(1)?;
        let byte = *lock(&self.process.replaced).get(&address)?;
        self.tracee.patch(address, &[byte]).ok()?;
        self.tracee.registers.rip = address as u64;
        self.tracee.store();
        Some(address)
    }
}
