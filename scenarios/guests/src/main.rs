//! `synod` with production crates as further protocols: see docs/production-crates.md.

#[cfg(feature = "foca")]
mod foca;
#[cfg(any(feature = "omnipaxos", feature = "quepaxa", feature = "tikv-raft"))]
mod log;
#[cfg(feature = "omnipaxos")]
mod omnipaxos;
#[cfg(feature = "quepaxa")]
mod quepaxa;
#[cfg(feature = "tikv-raft")]
mod tikv;

use sim_core::simulation::Entry;

static GUESTS: &[Entry] = &[
    #[cfg(feature = "foca")]
    Entry::of::<foca::Member>(),
    #[cfg(feature = "omnipaxos")]
    Entry::of::<omnipaxos::Server>(),
    #[cfg(feature = "quepaxa")]
    Entry::of::<quepaxa::Server>(),
    #[cfg(feature = "tikv-raft")]
    Entry::of::<tikv::Server>(),
];

fn main() -> std::process::ExitCode {
    scenarios::main_with(&[protocols::REGISTRY, GUESTS])
}
