//! Prepares the disk of a machine: with its command `prepare`, and for a job with the files that Python compiles.
//!
//! Each program for that runs once in a process, alone and without faults.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::Path;
use std::sync::{Arc, Mutex, OnceLock};

use sim_core::digest::Digest;
use sim_core::id::NodeId;
use sim_core::time::{Duration, Time};

use super::Cluster;
use crate::config::Config;
use crate::disk::Snapshot;
use crate::job::{JOB, NO_BYTECODE};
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

/// The folders in which Python keeps what it has compiled.
pub(super) const COMPILED: &str = "__pycache__";

pub(super) fn is_compiled(name: &Path) -> bool {
    name.parent().is_some_and(|folder| folder.ends_with(COMPILED))
}

impl Cluster {
    /// The disk with which a node first boots; `None` for an empty one.
    pub(super) fn prepared(self: &Arc<Self>, node: NodeId) -> Option<Outcome> {
        let own = self.prepared_by_command(node);
        if self.job.is_none() || node != JOB || matches!(own, Some(Err(_))) {
            return own;
        }

        // An installer such as uv compiles nothing, and each start would then take many times as long.
        let (own, mut program) =
            (own.and_then(Result::ok), self.hosts[node.index()].program.clone());
        program.environment.remove(OsStr::new(NO_BYTECODE));
        Some(self.once(&program, node, own.as_deref(), || {
            let (disk, _) = execute(&program, node, own.as_deref(), true)?;
            Ok(disk.add_files_to(own.as_ref().map(|it| &it.disk), is_compiled))
        }))
    }

    fn prepared_by_command(self: &Arc<Self>, node: NodeId) -> Option<Outcome> {
        let host = &self.hosts[node.index()];
        let program = host.prepare.as_ref()?;
        let original =
            match host.copy_of.and_then(|other| self.prepared_by_command(other)).transpose() {
                Ok(original) => original,
                Err(reason) => return Some(Err(reason)),
            };

        Some(self.once(program, node, original.as_deref(), || {
            let executed = execute(program, node, original.as_deref(), false);
            let disk = executed.and_then(|(disk, failure)| failure.map_or(Ok(disk), Err));
            disk.map_err(|reason| format!("`prepare` of {} {reason}", host.name))
        }))
    }

    /// Makes the disk that a program leaves, unless that is known.
    fn once(
        self: &Arc<Self>,
        program: &Program,
        node: NodeId,
        original: Option<&Prepared>,
        make: impl FnOnce() -> Result<Snapshot, String>,
    ) -> Outcome {
        static KNOWN: Mutex<BTreeMap<u64, Arc<OnceLock<Outcome>>>> = Mutex::new(BTreeMap::new());
        let system = Arc::new(self.system());
        let inputs =
            (format!("{program:?}"), system.hosts_file(), &system.directory, &system.declined);
        let original_key = original.map(|it| it.key);
        let key = Digest::of(&(inputs, node, system.date, system.timescale(), original_key));

        let known = Arc::clone(lock(&KNOWN).entry(key).or_default());
        let outcome = known.get_or_init(|| {
            let disk = system.enter(make)?;
            let mut real_files = std::mem::take(&mut system.seen().real_files);
            original.into_iter().for_each(|it| real_files.extend(&it.real_files));
            Ok(Arc::new(Prepared { key, disk, real_files }))
        });
        outcome.clone()
    }
}

/// Takes the place of the kernel for one machine, perhaps only until that first turns to another. Also returns how it has failed.
fn execute(
    program: &Program,
    node: NodeId,
    original: Option<&Prepared>,
    ends_at_contact: bool,
) -> Result<(Snapshot, Option<String>), String> {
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
        let mut has_contact = false;
        let resend = state.tcp.flush(|to, segment| {
            has_contact |= to != node;
            packets.extend((to == node).then_some(Packet::Segment(segment)));
        });
        if has_contact && ends_at_contact {
            break (Cause::Success, String::new());
        }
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
    Ok((disk, (cause != Cause::Success).then_some(text)))
}
