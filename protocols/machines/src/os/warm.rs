//! Makes the first start of a program once for many runs of a thread. An interpreter spends most of it on its imports.
//!
//! The program runs alone, with a seed of its own, until it first does something that a run could notice. Each run then goes on
//! from a copy of its process, at the time at which that was made. A later start is never shared, since it finds another time
//! and another disk, and must draw new random numbers.

use std::cell::RefCell;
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

/// A shorter start is not shared. That would save nothing, and runtimes draw their seeds in it.
const FEWEST_CALLS: u64 = 200;

/// Each copy is a real process, so a thread keeps only so many.
const MOST_KEPT: usize = 64;

/// The same with a job. It has ever new starts, and each can take hundreds of megabytes.
const MOST_KEPT_OF_A_JOB: usize = 6;

/// With the digest of all that it depends on, and the latest first. `None` stands for a program that is not copied.
type Starts = Vec<(u64, Option<Start>)>;

thread_local!(static STARTS: RefCell<Starts> = const { RefCell::new(Vec::new()) });

struct Start {
    frozen: Frozen,
    moment: Moment,
    real_files: RealFiles,
}

/// Starts a program for the first time in its run. Runs with the same `variant` share that.
pub(super) fn boot(
    machine: &Machine,
    program: &Program,
    variant: u64,
) -> io::Result<Box<dyn Runtime>> {
    let (system, id) = (machine.system(), machine.lock().id);
    let uptime = machine.lock().uptime_at_start;
    let prepared = system.prepared.get(&id).map(|it| it.key);
    let inputs = (format!("{program:?}"), system.hosts_file(), &system.directory, &system.declined);
    let key = Digest::of(&(inputs, id, variant, system.date, uptime, prepared));

    STARTS.with_borrow_mut(|all| {
        let start = match all.iter().position(|(own, _)| *own == key) {
            Some(place) => all.remove(place).1,
            None => synod_tracer::off_tape(|| warm_up(machine, program, variant))?,
        };
        let executed = match &start {
            Some(Start { frozen, moment, real_files }) => {
                system.seen().real_files.extend(real_files);
                traced::resume(machine, program, frozen, moment)
            }
            None => traced::execute(machine, program, false),
        };
        all.insert(0, (key, start));
        all.truncate(if system.job().is_some() { MOST_KEPT_OF_A_JOB } else { MOST_KEPT });
        Ok(Box::new(executed?) as Box<dyn Runtime>)
    })
}

/// Takes the place of the kernel for a machine like that of the run.
fn warm_up(of_run: &Machine, program: &Program, variant: u64) -> io::Result<Option<Start>> {
    let cluster = of_run.system().cluster.as_ref().expect("only the runs of a file share starts");
    let (system, id) = (Arc::new(cluster.system()), of_run.lock().id);
    let uptime = of_run.lock().uptime_at_start;
    let is_job = system.job().is_some() && id == JOB;
    let seed = Digest::of(&(id, variant));

    system.enter(|| {
        let machine = Machine::new(Config::of_programs(), id, seed);
        machine.lock().uptime_at_start = uptime;
        if let Some(prepared) = of_run.system().prepared.get(&id) {
            machine.lock().disk.restore(&prepared.disk);
        }

        let mut process = traced::execute(&machine, program, true)?;
        run_alone(&machine, &mut process, uptime);
        let copy = process.take_copy().filter(|(_, moment)| is_job || moment.calls >= FEWEST_CALLS);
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

        if process.has_several_threads() {
            return;
        }
        let mut state = machine.lock();
        let mut has_sent = !state.outputs.is_empty();
        state.tcp.flush(|_, _| has_sent = true);
        match wait.filter(|wait| *wait <= LONGEST_WAIT && !has_sent && state.disk.is_unchanged()) {
            Some(wait) => passed = wait.max(Duration::from_micros(1)),
            None => return,
        }
    }
}
