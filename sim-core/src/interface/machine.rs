//! Faults for nodes that simulate a whole machine, as those of `synod-test` do.
//!
//! An ordinary node is one process, so the kernel answers a kill or a full disk by dropping its state. A machine
//! outlives both: it closes the sockets of its process, or returns an error to it. So the kernel only tells it of them.

/// A fault that a machine carries out itself.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum MachineFault {
    /// Its process is killed, and may not start again until the fault ends.
    Kill,
    /// Its connections are reset.
    Reset,
    /// Its disk has no room.
    DiskFull,
    /// Its disk fails to sync.
    DiskFail,
}

/// What [`on_machine`](crate::protocol::Protocol::on_machine) hears.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum MachineEvent {
    /// A fault begins, or still lasts at a boot. Several of one kind may overlap.
    Begins(MachineFault),
    /// One of those ends.
    Ends(MachineFault),
    /// The machine has booted, and has heard of all faults that still last.
    Ready,
    /// It is about to crash, and to lose its whole disk.
    Wiped,
    /// The first fault of the run begins. Only clients hear this.
    FirstFault,
    /// All faults have ended, except permanent ones. Only clients hear this.
    Calm,
}
