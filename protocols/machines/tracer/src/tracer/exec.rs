//! The call `execve`. A new real process takes the place of the caller's.
//!
//! So it starts exactly as the first program of a node does. Linux's own call would unmap the tracer's pages, and could
//! change the real number of the thread.

use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt as _;
use std::path::Path;

use libc::*;

use super::launch::{self, COPY, Launched};
use super::lock;
use super::process::{Process, State};
use super::signals::Signals;
use super::spawn::Invocation;
use super::thread::Thread;
use super::tracee::Tracee;
use super::vdso::SCRATCH;
use crate::argument::Argument;
use crate::os::Error::{Errno, Real, Refused};
use crate::os::{At, Result};

/// What Linux allows for one argument, and with a stack of 8 MiB for all of them.
const LONGEST_ARGUMENT: usize = 128 << 10;
const MOST_BYTES: usize = 2 << 20;

/// The room for the name of a process (`TASK_COMM_LEN`).
const NAME_BYTES: usize = 16;

impl Thread {
    /// It fails with [`Real`] if it succeeds, since no result must be written to the new program.
    pub(crate) fn execute(
        &mut self,
        at: At<'_>,
        words: Argument,
        variables: Argument,
    ) -> Result<usize> {
        let (arguments, environment) = (self.texts(words)?, self.texts(variables)?);
        let mut executable = self.os.find_executable(at, arguments)?;
        if !self.process.is_running() {
            return Err(Errno(EINTR));
        }

        let copy = executable.copy.take();
        let path = if copy.is_some() { Path::new(COPY) } else { &executable.path };
        let invocation =
            Invocation { path, arguments: &executable.arguments, environment: &environment };

        let Launched { child, mut tracee, auxiliary } =
            launch::launch(&invocation, copy.as_ref(), &self.process.tree).map_err(|error| {
                let refusal = || Refused(format!("for {}, but {error}", executable.path.display()));
                error.raw_os_error().map_or_else(refusal, Errno)
            })?;
        let signals = lock(&self.process.signals).of_new_program();
        self.hand_down(&mut tracee, &signals, &executable.name)?;
        launch::fill_auxiliary_vector(&tracee, auxiliary, &*self.os)?;

        let pending =
            std::iter::from_fn(|| self.take_pending(u64::MAX)).map(|it| it.number).collect();
        lock(&self.process.threads).remove(&self.os.thread_id());
        self.process.end(State::Gone);
        self.process =
            Process::new(&self.process.tree, child, signals, Default::default(), &*self.os);
        self.os.execute(&executable);
        self.process.add(&self.os, tracee, pending);
        (self.tracee, self.join_word, self.robust_list) = (tracee, 0, 0);
        Err(Real)
    }

    /// Reads a list of strings that ends with a null pointer.
    fn texts(&self, list: Argument) -> Result<Vec<OsString>> {
        let (mut texts, mut bytes) = (Vec::new(), 0);
        while !list.is_null()
            && let [address @ (1..)] =
                self.tracee.words(list.0 + texts.len() * size_of::<usize>())?
        {
            // SAFETY: the memory is that of another process.
            let text = match unsafe { list.with(address).text_within(LONGEST_ARGUMENT) } {
                Err(Errno(ENAMETOOLONG)) => return Err(Errno(E2BIG)),
                text => text?,
            };
            bytes += text.len() + size_of::<usize>();
            if bytes > MOST_BYTES {
                return Err(Errno(E2BIG));
            }
            texts.push(text.into_owned());
        }
        Ok(texts)
    }

    /// Gives the new process its name, and the signals that this one ignores and blocks.
    fn hand_down(&self, tracee: &mut Tracee, signals: &Signals, name: &OsStr) -> Result {
        let mut bytes = name.as_bytes().to_vec();
        bytes.resize(NAME_BYTES, 0);
        tracee.write(SCRATCH, &bytes)?;
        tracee.call(SYS_prctl, &[PR_SET_NAME as usize, SCRATCH])?;

        for (signal, action) in &signals.actions {
            tracee.write(SCRATCH, action)?;
            tracee.call(SYS_rt_sigaction, &[*signal as usize, SCRATCH, 0, size_of::<u64>()])?;
        }
        tracee.store();
        tracee.set_mask(self.tracee.mask());
        Ok(())
    }
}
