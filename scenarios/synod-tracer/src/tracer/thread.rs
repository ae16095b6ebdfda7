//! The simulated thread that stands for one thread of a program, from its start to its end.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use libc::*;

use super::instructions::Emulated;
use super::launch::TICK_TIME;
use super::signals::Signals;
use super::spinning::{self, Plan, Probe};
use super::tracee::{Stop, TICK, Tracee};
use super::vdso::Vdso;
use super::{lock, pages};
use crate::argument::Argument;
use crate::os::{Ending, Error, Os, Result};

/// A thread that spins sleeps ever longer, from about the time of its free reads of the clock.
const SHORTEST_NAP: Duration = Duration::from_micros(25);
const LONGEST_NAP: Duration = Duration::from_millis(2);

/// No other thread can end the loop of a single one, and each further probe would take real time.
const LONGEST_NAP_ALONE: Duration = Duration::from_secs(1);

/// A thread that reads the processor's counter so often without a call is waiting for it.
const COUNTER_READS: u32 = 64;

/// What the threads of a program share.
pub(super) struct Process {
    pub(super) vdso: Vdso,
    /// By their simulated numbers.
    pub(super) threads: Mutex<BTreeMap<u32, Member>>,
    pub(super) signals: Mutex<Signals>,
    /// The last reading of the processor's counter.
    pub(super) cycles: AtomicU64,
}

impl Process {
    pub(super) fn new(vdso: Vdso) -> Self {
        Self {
            vdso,
            threads: Mutex::default(),
            signals: Mutex::default(),
            cycles: AtomicU64::new(0),
        }
    }
}

/// A thread, as the others see it.
pub(super) struct Member {
    pub(super) os: Arc<dyn Os>,
    pub(super) tracee: Tracee,
    /// The signals that it gets when it resumes.
    pub(super) pending: Vec<c_int>,
    /// The set for which it waits in `sigwait`.
    pub(super) awaited: u64,
    /// The mask that replaces its own while it waits.
    pub(super) mask_of_wait: Option<u64>,
}

pub(super) struct Thread {
    pub(super) os: Arc<dyn Os>,
    pub(super) process: Arc<Process>,
    pub(super) tracee: Tracee,
    /// The word that becomes 0 at its end, on which `pthread_join` waits.
    pub(super) join_word: usize,
    /// The signal that it is about to get, after a real call that the tracer has made for that.
    pub(super) stopped_at: Option<c_int>,
    has_exited: bool,
    nap: Duration,
    /// The instructions of the loop in which it was last left.
    loop_steps: Option<usize>,
}

/// Why a thread has stopped running.
enum Reason {
    Calls,
    Spins,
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
        join_word: usize,
    ) -> Result<usize> {
        let mut id = 0;
        crate::threads::spawn(creator, |os| {
            id = os.thread_id();
            for word in id_words {
                _ = tracee.write(*word, &[id]);
            }
            let member = Member {
                os: Arc::clone(&os),
                tracee,
                pending: Vec::new(),
                awaited: 0,
                mask_of_wait: None,
            };
            lock(&process.threads).insert(id, member);

            let process = Arc::clone(process);
            let thread = Self {
                os,
                process,
                tracee,
                join_word,
                stopped_at: None,
                has_exited: false,
                nap: SHORTEST_NAP,
                loop_steps: None,
            };
            Box::new(move || thread.serve())
        })?;
        Ok(id as usize)
    }

    fn serve(mut self) {
        while !self.has_exited
            && let Some(clocks @ [_, monotonic]) = self.os.resume()
        {
            self.process.vdso.set(clocks);
            match self.run(monotonic) {
                Reason::Calls => {
                    if self.process.vdso.reads_left() < 0 {
                        self.take_nap();
                    } else {
                        self.nap = SHORTEST_NAP;
                    }
                    self.answer();
                }
                Reason::Spins => self.take_nap(),
                Reason::Killed(signal) => self.os.terminate(Ending::Signal(signal)),
                Reason::OutOfMemory => self.os.exhaust_memory(),
                Reason::OutOfTime => {}
            }
        }
    }

    fn take_nap(&mut self) {
        _ = self.os.sleep(self.nap);

        let hangs = self.loop_steps.is_some() && lock(&self.process.threads).len() == 1;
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
                .map(|plan| spinning::probe(&mut self.tracee, &self.process.vdso, plan))
            {
                Some(Probe::Spins(steps)) => {
                    self.loop_steps = Some(steps);
                    return Reason::Spins;
                }
                Some(Probe::Stopped(stop)) => stop,
                Some(Probe::Works) | None => self.tracee.resume(std::mem::take(&mut signal)),
            };

            match stop {
                Stop::Call => return Reason::Calls,
                Stop::Dead(signal) => return Reason::Killed(signal),
                Stop::Signal(TICK)
                    if pages::resident_bytes(self.tracee.process) > self.os.memory() =>
                {
                    return Reason::OutOfMemory;
                }
                Stop::Signal(TICK) => {
                    ticks += 1;
                    if self.os.ends_after(TICK_TIME * ticks as u32) {
                        return Reason::OutOfTime;
                    }

                    // A probe finds a long loop only by chance. The limit ends that of a single thread in every run.
                    let is_alone = lock(&self.process.threads).len() == 1;
                    if !is_alone || !self.os.limits_work() {
                        probe = Plan::after(ticks, is_alone);
                    }
                }
                Stop::Signal(SIGSEGV) if let Some(instruction) = self.emulate(now) => {
                    counter_reads += u32::from(instruction == Emulated::Counter);
                    if counter_reads == COUNTER_READS {
                        return Reason::Spins;
                    }
                }
                Stop::Signal(number) => signal = self.admit(number),
                Stop::Cloned => unreachable!("only the tracer starts threads"),
            }
        }
    }

    /// The call `clone`.
    pub(super) fn start_thread(&self, arguments: [Argument; 6]) -> Result<usize> {
        let [flags, _, parent_word, child_word, ..] = arguments;
        let has = |flag: c_int| flags.int() & flag != 0;
        if !has(CLONE_THREAD) || has(CLONE_UNTRACED) || has(CLONE_VFORK) {
            return Err(child_process());
        }

        let real_id = self.tracee.call(SYS_clone, &arguments.map(|it| it.0))?;
        let mut tracee = Tracee::new(self.tracee.process, real_id as pid_t)?;
        tracee.registers.rip = self.tracee.registers.rip;
        tracee.store();

        let word_if = |flag: c_int, word: Argument| if has(flag) { word.0 } else { 0 };
        let id_words =
            [word_if(CLONE_PARENT_SETTID, parent_word), word_if(CLONE_CHILD_SETTID, child_word)];
        Self::spawn(
            &*self.os,
            &self.process,
            tracee,
            &id_words,
            word_if(CLONE_CHILD_CLEARTID, child_word),
        )
    }

    /// The call `exit`.
    pub(super) fn exit(&mut self, status: u8) {
        self.has_exited = true;
        lock(&self.process.threads).remove(&self.os.thread_id());
        if lock(&self.process.threads).is_empty() {
            return self.os.terminate(Ending::Exit(status));
        }

        // The first thread only stays stopped, because the memory of the process is reached by its number. Any other is
        // gone before its joiner can reuse its stack.
        if self.tracee.thread != self.tracee.process {
            self.tracee.resume(0);
        }
        if self.tracee.write(self.join_word, &[0_u32]).is_ok() {
            _ = self.os.wake(self.join_word, 1);
        }
    }
}

pub(super) fn child_process() -> Error {
    Error::Refused("but child processes are not simulated. If this is a wrapper, run the program that it starts".to_owned())
}
