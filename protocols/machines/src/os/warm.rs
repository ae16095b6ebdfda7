//! Makes the start of a job once for all runs of a thread. An interpreter spends seconds there on its imports.
//!
//! The program runs alone, with a seed of its own, until it first does something that a run could notice. Each run then goes on
//! from a copy of its process, at the time at which that was made. A start after a kill is never shared, so it draws new
//! random numbers, as a real one does.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use sim_core::digest::Digest;
use sim_core::time::Time;
use synod_tracer::Frozen;

use super::moment::Moment;
use super::traced::{self, Executed};
use crate::config::Config;
use crate::job::JOB;
use crate::machine::Machine;
use crate::real_files::RealFiles;
use crate::runtime::{Input, Runtime};
use crate::system::START;
use crate::{Program, span};

/// A program that waits for longer has begun its work.
const LONGEST_WAIT: Duration = Duration::from_millis(10);
const LONGEST_START: Duration = Duration::from_secs(10);

/// By the digest of all that a start depends on; `None` for a program that cannot be copied.
type Starts = BTreeMap<u64, Option<Start>>;

thread_local!(static STARTS: RefCell<Starts> = const { RefCell::new(BTreeMap::new()) });

struct Start {
    frozen: Frozen,
    moment: Moment,
    real_files: RealFiles,
}

/// Starts the job of a run for the first time.
pub(super) fn boot(machine: &Machine, program: &Program) -> io::Result<Box<dyn Runtime>> {
    let (system, uptime) = (machine.system(), machine.lock().uptime_at_start);
    let prepared = system.prepared.get(&JOB).map(|it| it.key);
    let inputs = (format!("{program:?}"), system.hosts_file(), &system.directory, &system.declined);
    let key = Digest::of(&(inputs, system.date, uptime, prepared));

    if !STARTS.with_borrow(|all| all.contains_key(&key)) {
        let start = warm_up(machine, program)?;
        STARTS.with_borrow_mut(|all| all.insert(key, start));
    }
    let executed = STARTS.with_borrow(|all| match &all[&key] {
        Some(Start { frozen, moment, real_files }) => {
            system.seen().real_files.extend(real_files);
            traced::resume(machine, program, frozen, moment)
        }
        None => traced::execute(machine, program, false),
    })?;
    Ok(Box::new(executed))
}

/// Takes the place of the kernel for a machine like that of the run.
fn warm_up(of_run: &Machine, program: &Program) -> io::Result<Option<Start>> {
    let cluster = of_run.system().cluster.as_ref().expect("only a file has a job");
    let (system, uptime) = (Arc::new(cluster.system()), of_run.lock().uptime_at_start);

    system.enter(|| {
        let machine = Machine::new(Config::of_programs(), JOB, Digest::of(&"start"));
        machine.lock().uptime_at_start = uptime;
        if let Some(prepared) = of_run.system().prepared.get(&JOB) {
            machine.lock().disk.restore(&prepared.disk);
        }

        let mut process = traced::execute(&machine, program, true)?;
        run_alone(&machine, &mut process, uptime);
        let copy = process.take_copy();
        machine.enter(|| drop(process));

        let real_files = std::mem::take(&mut system.seen().real_files);
        Ok(copy.map(|(frozen, moment)| Start { frozen, moment, real_files }))
    })
}

fn run_alone(machine: &Machine, process: &mut Executed, uptime: Duration) {
    let (mut elapsed, mut passed) = (Duration::ZERO, Duration::ZERO);
    while elapsed < LONGEST_START {
        elapsed += passed;
        let now = span(uptime + elapsed);
        machine.lock().set_clocks(Time::ZERO + now, machine.system().dated(START + now));
        let wait = machine.enter(|| process.step(passed, Input::Event(&mut || {})));

        let mut state = machine.lock();
        let mut has_sent = !state.outputs.is_empty();
        state.tcp.flush(|_, _| has_sent = true);
        match wait.filter(|wait| *wait <= LONGEST_WAIT && !has_sent && state.disk.is_unchanged()) {
            Some(wait) => passed = wait.max(Duration::from_micros(1)),
            None => return,
        }
    }
}
