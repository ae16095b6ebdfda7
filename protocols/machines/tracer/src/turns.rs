//! Passes the turn within a group: an ordinary thread, and all simulated threads that descend from it.
//!
//! A new thread waits for its first turn, and a turn is only ever handed on. So exactly one thread of a group runs.

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

#[cfg(target_arch = "x86_64")]
use crate::context::{Context, IS_AVAILABLE};
use crate::real::{self, Gate};

// It has no destructor, because a thread takes turns while it ends. It owns one count of the `Arc`.
thread_local!(static OWN: Cell<*const Turn> = const { Cell::new(std::ptr::null()) });

/// Whether all threads of a group run on its one ordinary thread.
pub(crate) fn shares_real_thread() -> bool {
    cfg_select! {
        target_arch = "x86_64" => *IS_AVAILABLE,
        _ => false,
    }
}

/// The place at which one thread waits for its turn.
#[derive(Default)]
pub struct Turn {
    group: u64,
    is_simulated: bool,
    gate: Gate,
    /// Where its creator waits until it has started.
    pub(crate) started: Gate,
    #[cfg(target_arch = "x86_64")]
    context: Context,
}

impl Turn {
    /// That of this thread.
    pub fn own() -> Arc<Self> {
        static GROUPS: AtomicU64 = AtomicU64::new(0);
        if OWN.get().is_null() {
            let group = GROUPS.fetch_add(1, Ordering::Relaxed);
            OWN.set(Arc::into_raw(Arc::new(Self { group, ..Self::default() })));
        }
        // SAFETY: the pointer is from `Arc::into_raw`, and keeps its own count.
        unsafe {
            Arc::increment_strong_count(OWN.get());
            Arc::from_raw(OWN.get())
        }
    }

    pub(crate) fn of_new_thread() -> Arc<Self> {
        Arc::new(Self { group: Self::own().group, is_simulated: true, ..Self::default() })
    }

    /// Makes it that of this thread, and waits for the first turn.
    ///
    /// # Safety
    /// It must be new, and the thread must call [`give_last`](Self::give_last) before it exits.
    pub(crate) unsafe fn wait_for_first(self: &Arc<Self>) {
        OWN.set(Arc::into_raw(Arc::clone(self)));
        self.started.open();

        #[cfg(target_arch = "x86_64")]
        if *IS_AVAILABLE {
            // SAFETY: `OWN` keeps it alive until `give_last` has finished it.
            return unsafe { self.context.lend() };
        }
        self.gate.pass();
    }

    /// Lets its thread run, and waits until the caller is given a turn again.
    pub fn give(&self) {
        let own = Self::own();
        assert_eq!(own.group, self.group, "a turn stays within its group");
        if std::ptr::eq(self, &*own) {
            return;
        }

        #[cfg(target_arch = "x86_64")]
        if *IS_AVAILABLE {
            // SAFETY: all of a group run on its one ordinary thread.
            return unsafe { own.context.switch_to(&self.context) };
        }
        self.gate.open();
        own.gate.pass();
    }

    /// Lets its thread run, and takes the caller out of the group.
    pub(crate) fn give_last(&self) {
        let own = Self::own();
        assert!(
            own.group == self.group && own.is_simulated,
            "only a simulated thread leaves its group"
        );
        // SAFETY: this is the count that `OWN` had.
        unsafe { Arc::decrement_strong_count(OWN.replace(std::ptr::null())) };

        #[cfg(target_arch = "x86_64")]
        if *IS_AVAILABLE {
            // SAFETY: as in `give`, and a simulated thread has lent its context.
            return unsafe { own.context.finish(&self.context) };
        }
        self.gate.open();
    }
}

/// Ends this thread without running any more of its code, and without freeing its memory. If there is no `next` one,
/// its whole group stops.
pub fn abandon_thread(next: Option<&Turn>) -> ! {
    if let Some(next) = next {
        next.give_last();
    }
    real::exit_thread()
}
