//! Keeps a tracer and its processes on one core.
//!
//! They never run at the same time. On two cores, each stop would wake one that has just gone to sleep, which takes longer
//! than all the rest of a call.

use std::cell::RefCell;
use std::mem;
use std::rc::{Rc, Weak};

use libc::{cpu_set_t, pid_t};

thread_local!(static CURRENT: RefCell<Weak<Cores>> = const { RefCell::new(Weak::new()) });

struct Cores {
    chosen: cpu_set_t,
    before: cpu_set_t,
}

/// Once the last one is dropped, Linux may move the tracer to a core that is less busy.
pub(super) struct Pinned {
    _cores: Rc<Cores>,
}

impl Pinned {
    pub(super) fn with(process: pid_t) -> Self {
        let cores = CURRENT.with_borrow(Weak::upgrade).unwrap_or_else(|| Rc::new(Cores::choose()));
        CURRENT.set(Rc::downgrade(&cores));
        confine(process, &cores.chosen);
        Self { _cores: cores }
    }
}

impl Cores {
    fn choose() -> Self {
        // SAFETY: a set has only integers, and the size is its own.
        unsafe {
            let [mut chosen, mut before]: [cpu_set_t; 2] = mem::zeroed();
            if libc::sched_getaffinity(0, size_of::<cpu_set_t>(), &raw mut before) == 0
                && let core @ 0..libc::CPU_SETSIZE = libc::sched_getcpu()
            {
                libc::CPU_SET(core as usize, &mut chosen);
            }
            confine(0, &chosen);
            Self { chosen, before }
        }
    }
}

impl Drop for Cores {
    fn drop(&mut self) {
        confine(0, &self.before);
    }
}

/// A failure costs only time.
fn confine(thread: pid_t, cores: &cpu_set_t) {
    // SAFETY: the size is that of the set.
    unsafe { libc::sched_setaffinity(thread, size_of::<cpu_set_t>(), cores) };
}
