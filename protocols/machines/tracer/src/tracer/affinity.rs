//! Keeps a tracer and its processes on one core.
//!
//! They never run at the same time. On two cores, each stop would wake one that has just gone to sleep, which takes longer
//! than all the rest of a call. Tracers that run side by side take different cores, since Linux cannot move them apart.

use std::cell::RefCell;
use std::mem;
use std::rc::{Rc, Weak};
use std::sync::Mutex;

use libc::{cpu_set_t, pid_t};

thread_local!(static CURRENT: RefCell<Weak<Cores>> = const { RefCell::new(Weak::new()) });

/// The core of each tracer of this process that has one.
static TAKEN: Mutex<Vec<usize>> = Mutex::new(Vec::new());

struct Cores {
    core: Option<usize>,
    /// The set of that core.
    chosen: cpu_set_t,
    before: cpu_set_t,
}

/// Once the last one is dropped, Linux may move the tracer to a core that is less busy.
pub(super) struct Pinned {
    cores: Rc<Cores>,
}

impl Pinned {
    pub(super) fn new() -> Self {
        let cores = CURRENT.with_borrow(Weak::upgrade).unwrap_or_else(|| Rc::new(Cores::choose()));
        CURRENT.set(Rc::downgrade(&cores));
        Self { cores }
    }

    /// Moves a real thread to this core, so that its copies start there. The tracer may have moved since it has made that.
    pub(super) fn attract(&self, thread: pid_t) {
        if self.cores.core.is_some() {
            confine(thread, &self.cores.chosen);
        }
    }
}

impl Cores {
    fn choose() -> Self {
        // SAFETY: a set has only integers, and the size is its own.
        unsafe {
            let [mut chosen, mut before]: [cpu_set_t; 2] = mem::zeroed();
            libc::sched_getaffinity(0, size_of::<cpu_set_t>(), &raw mut before);
            let (mut taken, current) = (super::lock(&TAKEN), libc::sched_getcpu() as usize);

            // Linux has put this thread on a core that other processes leave free, so that is the best among equals.
            let allowed =
                (0..libc::CPU_SETSIZE as usize).filter(|core| libc::CPU_ISSET(*core, &before));
            let tracers_on = |core: usize| taken.iter().filter(|other| **other == core).count();
            let core = allowed.min_by_key(|core| (tracers_on(*core), *core != current));
            if let Some(core) = core {
                libc::CPU_SET(core, &mut chosen);
                taken.push(core);
            }
            confine(0, &chosen);
            Self { core, chosen, before }
        }
    }
}

impl Drop for Cores {
    fn drop(&mut self) {
        let mut taken = super::lock(&TAKEN);
        if let Some(place) = taken.iter().position(|core| Some(*core) == self.core) {
            taken.swap_remove(place);
        }
        confine(0, &self.before);
    }
}

/// 0 is the caller. A failure costs only time.
fn confine(thread: pid_t, cores: &cpu_set_t) {
    // SAFETY: the size is that of the set.
    unsafe { libc::sched_setaffinity(thread, size_of::<cpu_set_t>(), cores) };
}
