//! Runs the command that prepares the disk of a machine. It runs once in a process, alone and without faults.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock};

use sim_core::digest::Digest;
use sim_core::id::NodeId;
use sim_core::time::{Duration, Time};

use super::Cluster;
use crate::config::Config;
use crate::disk::Snapshot;
use crate::machine::{Machine, Output, Packet, wake};
use crate::real_files::RealFiles;
use crate::runtime::{self, Input};
use crate::supervisor::Cause;
use crate::system::START;
use crate::{Program, System, lock, span};

/// It has so many timescales of virtual time.
const LONGEST: u64 = 60;

/// What a sync takes, or a packet to the machine itself.
const STEP: Duration = Duration::from_micros(10);

pub(crate) struct Prepared {
    /// The digest of all that it was made from.
    pub(crate) key: u64,
    pub(crate) disk: Snapshot,
    pub(super) real_files: RealFiles,
}

type Outcome = Result<Arc<Prepared>, String>;

impl Cluster {
    /// The disk with which a node first boots; `None` for an empty one.
    pub(super) fn prepared(self: &Arc<Self>, node: NodeId) -> Option<Outcome> {
        static KNOWN: Mutex<BTreeMap<u64, Arc<OnceLock<Outcome>>>> = Mutex::new(BTreeMap::new());
        let host = &self.hosts[node.index()];
        let (program, system) = (host.prepare.as_ref()?, Arc::new(self.system()));

        let original = match host.copy_of.and_then(|other| self.prepared(other)).transpose() {
            Ok(original) => original,
            Err(reason) => return Some(Err(reason)),
        };

        let inputs =
            (format!("{program:?}"), system.hosts_file(), &system.directory, &system.declined);
        let original_key = original.as_ref().map(|it| it.key);
        let key = Digest::of(&(inputs, node, system.date, system.timescale(), original_key));
        let known = Arc::clone(lock(&KNOWN).entry(key).or_default());
        let outcome = known.get_or_init(|| {
            let disk = system.enter(|| execute(program, node, original.as_deref()));
            let disk = disk.map_err(|reason| format!("`prepare` of {} {reason}", host.name))?;
            Ok(Arc::new(Prepared {
                key,
                disk,
                real_files: std::mem::take(&mut system.seen().real_files),
            }))
        });
        Some(outcome.clone())
    }
}

/// Takes the place of the kernel for one machine.
fn execute(
    program: &Program,
    node: NodeId,
    original: Option<&Prepared>,
) -> Result<Snapshot, String> {
    let system = System::current();
    let limit = system.timescale() * LONGEST;
    // So no file is newer than the start of a run.
    let date = system.dated(START).as_nanos().saturating_sub(limit.as_nanos());

    let machine = Machine::new(Config::of_programs(), node, Digest::of(&node));
    if let Some(original) = original {
        let disk = &mut machine.lock().disk;
        disk.restore(&original.disk);
        disk.is_of_other_host = true;
    }
    let mut process = runtime::execute(&machine, program, None)?;
    let (mut now, mut passed) = (Time::ZERO, Duration::ZERO);
    let (mut packets, mut syncing) = (Vec::<Packet>::new(), Vec::new());

    let (cause, text) = loop {
        now = now + passed;
        machine.lock().set_clocks(now, Time::from_nanos(date + now.as_nanos()));
        let mut deliver = || {
            machine.lock().tcp.expire();
            packets.drain(..).for_each(|packet| machine.receive(node, packet));
            wake(&mut syncing);
        };
        let real = std::time::Duration::from_nanos(passed.as_nanos());
        let sleep = machine.enter(|| process.step(real, Input::Event(&mut deliver)));
        if let Some(end) = machine.fate().end.take() {
            break end;
        }

        let mut state = machine.lock();
        for output in state.outputs.drain(..) {
            packets.extend(
                if let Output::Send(to, packet) = output
                    && to == node
                {
                    Some(packet)
                } else {
                    None
                },
            );
        }
        let resend = state
            .tcp
            .flush(|to, segment| packets.extend((to == node).then_some(Packet::Segment(segment))));
        syncing = state.disk.finish_syncs();

        let is_busy = !packets.is_empty() || !syncing.is_empty();
        let waits = [is_busy.then_some(STEP), sleep.map(span), resend.map(|at| at.since(now))];
        passed = waits.into_iter().flatten().min().unwrap_or(limit).max(Duration::from_micros(1));
        if now + passed >= Time::ZERO + limit {
            let text = format!(
                "has not ended after {limit}. It must exit, and it cannot reach other machines"
            );
            break (Cause::Error, text);
        }
    };

    let disk = machine.lock().disk.snapshot();
    machine.enter(|| drop(process));
    if cause == Cause::Success { Ok(disk) } else { Err(text) }
}
