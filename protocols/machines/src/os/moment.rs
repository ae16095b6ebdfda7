//! The moments at which a process can be copied for later runs, and what the simulated system must keep of one.

use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use super::descriptors::Kind;
use super::process::Inherited;
use super::threads::Thread;
use crate::lock;

/// What the simulated system knew of a process when that was copied.
#[derive(Clone)]
pub(super) struct Moment {
    pub(super) id: u32,
    pub(super) inherited: Inherited,
    /// Since its start.
    pub(super) elapsed: Duration,
    pub(super) calls: u64,
}

impl Thread {
    /// Whether all that its node has done is in the memory of this process.
    pub(super) fn is_self_contained(&self) -> bool {
        let descriptors = lock(&self.process.descriptors);
        let kinds = Vec::from_iter(descriptors.descriptions().map(|it| &it.kind));
        let state = self.machine().lock();

        matches!(kinds[..], [Kind::Null | Kind::Pipe(_), Kind::Output(0), Kind::Output(1)])
            && descriptors.descriptions().zip(0..).all(|(it, fd)| it.is_as_opened(fd))
            && descriptors.transient.is_empty()
            && descriptors.numbers().eq(0..3)
            && lock(&self.tree.processes).len() == 1
            && !lock(&self.process.alarms).is_any_set()
            && state.outputs.is_empty()
            && state.disk.is_unchanged()
            && self.machine().system().run().output == [0; 2]
    }

    pub(super) fn moment(&self) -> Moment {
        let (id, inherited) = (self.process.id, self.process.inherited().clone());
        Moment {
            id,
            inherited,
            elapsed: self.tree.scheduler.now(),
            calls: self.unpaid.stops.load(Relaxed),
        }
    }
}
