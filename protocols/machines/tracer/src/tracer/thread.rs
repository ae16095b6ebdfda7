//! The simulated thread that stands for one thread of a program, from its start to its end.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use libc::*;

use super::instructions::Emulated;
use super::launch::TICK_TIME;
use super::process::{Process, State};
use super::spinning::{self, Plan, Probe};
use super::tracee::{Stop, TICK, Tracee};
use super::{lock, pages};
use crate::os::{Ending, Os, Result};
use crate::tape;

/// A thread that spins sleeps ever longer, from about the time of its free reads of the clock.
const SHORTEST_NAP: Duration = Duration::from_micros(25);
const LONGEST_NAP: Duration = Duration::from_millis(2);

/// No other thread can end the loop of a single one, and each further probe would take real time.
const LONGEST_NAP_ALONE: Duration = Duration::from_secs(1);

/// A thread that reads the processor's counter so often without a call is waiting for it.
const COUNTER_READS: u32 = 64;

pub(crate) struct Thread {
    pub(crate) os: Arc<dyn Os>,
    pub(super) process: Arc<Process>,
    pub(super) tracee: Tracee,
    /// The word that becomes 0 at its end, on which `pthread_join` waits.
    pub(super) join_word: usize,
    /// The head of the list of its robust mutexes.
    pub(crate) robust_list: usize,
    /// The signal that it is about to get, after a real call that the tracer has made for that.
    pub(super) stopped_at: Option<c_int>,
    /// Whether its process has been copied before the call that it makes next.
    pub(super) is_frozen: bool,
    has_exited: bool,
    nap: Duration,
    /// The instructions of the loop in which it was last left.
    loop_steps: Option<usize>,
}

/// Why a thread has stopped running.
enum Reason {
    Calls,
    Spins,
    /// A breakpoint.
    Reaches(usize),
    Killed(c_int),
    OutOfMemory,
    OutOfTime,
}

impl Thread {
    /// Returns its number, which is also written to `id_words` before any thread runs.
    pub(super) fn spawn(
        creator: &dyn Os,
        process: &Arc<Process>,
        tracee: Tracee,
        id_words: &[usize],
        [join_word, robust_list]: [usize; 2],
    ) -> Result<usize> {
        let mut id = 0;
        crate::threads::spawn(creator, |os| {
            id = os.thread_id();
            for word in id_words {
                _ = tracee.write(*word, &[id]);
            }
            process.add(&os, tracee, Vec::new());

            let process = Arc::clone(process);
            let thread = Self {
                os,
                process,
                tracee,
                join_word,
                robust_list,
                is_frozen: false,
                stopped_at: None,
                has_exited: false,
                nap: SHORTEST_NAP,
                loop_steps: None,
            };
            let session = tape::current();
            Box::new(move || {
                tape::install(session);
                thread.serve();
                tape::install(None);
            })
        })?;
        Ok(id as usize)
    }

    fn serve(mut self) {
        while !self.has_exited
            && let Some(clocks @ [_, monotonic]) = self.os.resume()
        {
            self.process.tree.vdso.set(clocks);
            self.set_breakpoints();
            match self.run(monotonic) {
                Reason::Calls => {
                    if self.process.tree.vdso.reads_left() < 0 {
                        self.take_nap();
                    } else {
                        self.nap = SHORTEST_NAP;
                    }
                    if self.process.is_running() && !self.freeze() {
                        self.answer();
                    }
                }
                Reason::Spins => self.take_nap(),
                Reason::Reaches(address) => self.os.reach(address),
                Reason::Killed(signal) => self.die_of(signal),
                Reason::OutOfMemory => self.os.exhaust_memory(),
                Reason::OutOfTime => {}
            }
        }
        self.leave();
    }

    /// The last thread that leaves reports the end of its process.
    fn leave(&self) {
        if !self.has_exited {
            if !self.process.is_running() {
                self.release_robust_mutexes();
            }
            lock(&self.process.threads).remove(&self.os.thread_id());
        }

        let state = *lock(&self.process.state);
        if let State::Ends(ending) = state
            && lock(&self.process.threads).is_empty()
        {
            *lock(&self.process.state) = State::Gone;
            self.os.terminate(ending);
        }
    }

    pub(crate) fn end_process(&self, ending: Ending) {
        if self.os.is_first_process() {
            self.os.terminate(ending);
        } else {
            self.process.end(State::Ends(ending));
        }
    }

    fn die_of(&self, signal: c_int) {
        let is_crash = lock(&self.process.signals).is_crash(signal, self.os.process_id());
        if is_crash && !self.os.is_first_process() {
            self.os.note_crash(signal);
        }
        self.end_process(Ending::Signal(signal));
    }

    /// Whether its node has no other thread.
    pub(super) fn is_alone(&self) -> bool {
        lock(&self.process.threads).len() == 1 && !self.os.has_other_processes()
    }

    fn take_nap(&mut self) {
        _ = self.os.sleep(self.nap);

        let hangs = self.loop_steps.is_some() && self.is_alone();
        self.nap = (self.nap * 2).min(if hangs { LONGEST_NAP_ALONE } else { LONGEST_NAP });
    }

    /// Runs the real thread for as long as it needs nothing from the simulation.
    fn run(&mut self, now: Duration) -> Reason {
        self.raise_pending();
        let (mut ticks, mut counter_reads) = (0, 0);
        let mut signal = self.stopped_at.take().map_or(0, |number| self.admit(number));

        // A thread that has been spinning probably still is.
        let mut probe = self.loop_steps.take().map(Plan::again);
        loop {
            let stop = match probe
                .take()
                .map(|plan| spinning::probe(&mut self.tracee, &self.process.tree.vdso, plan))
            {
                Some(Probe::Spins(steps)) => {
                    self.loop_steps = Some(steps);
                    self.process.tree.longest_cycle.fetch_max(steps, Relaxed);
                    return Reason::Spins;
                }
                Some(Probe::Stopped(stop)) => stop,
                Some(Probe::Works) | None => self.tracee.resume(std::mem::take(&mut signal)),
            };

            match stop {
                Stop::Call => return Reason::Calls,
                Stop::Dead(signal) => return Reason::Killed(signal),
                Stop::Signal(TICK) if pages::exceed(&self.os.real_ids(), self.os.memory()) => {
                    return Reason::OutOfMemory;
                }
                Stop::Signal(TICK) => {
                    ticks += 1;
                    if self.os.ends_after(TICK_TIME * ticks as u32) {
                        return Reason::OutOfTime;
                    }

                    // A probe finds a long loop only by chance. The limit ends that of a single thread in every run.
                    let is_alone = self.is_alone();
                    if !is_alone || !self.os.limits_work() {
                        probe = Plan::after(
                            ticks,
                            is_alone,
                            self.process.tree.longest_cycle.load(Relaxed),
                        );
                    }
                }
                Stop::Signal(SIGSEGV) if let Some(instruction) = self.emulate(now) => {
                    counter_reads += u32::from(instruction == Emulated::Counter);
                    if counter_reads == COUNTER_READS {
                        return Reason::Spins;
                    }
                }
                Stop::Signal(SIGTRAP) if let Some(address) = self.take_breakpoint() => {
                    return Reason::Reaches(address);
                }
                // Linux would free its memory, which still has the list of its robust mutexes.
                Stop::Signal(number) if lock(&self.process.signals).is_fatal(number) => {
                    return Reason::Killed(number);
                }
                Stop::Signal(number) => signal = self.admit(number),
                Stop::Cloned => unreachable!("only the tracer starts threads"),
            }
        }
    }

    /// The call `exit`.
    pub(crate) fn exit(&mut self, status: u8) {
        if lock(&self.process.threads).len() == 1 {
            return self.end_process(Ending::Exit(status));
        }
        self.has_exited = true;
        lock(&self.process.threads).remove(&self.os.thread_id());

        // The first thread only stays stopped, because the memory of the process is reached by its number. Any other is
        // gone before its joiner can reuse its stack.
        if self.tracee.thread != self.tracee.process {
            self.tracee.resume(0);
        }
        self.release_robust_mutexes();
        if self.tracee.write(self.join_word, &[0_u32]).is_ok() {
            _ = self.os.wake(self.join_word, 1);
        }
    }
}
