//! What the real processes of a boot have answered, so that a later run can make that boot without them.
//!
//! The simulation touches a traced process only through [`tell`] and [`ask`]. Processes are deterministic, so a run that has
//! said the same so far gets the same answer, which can be read from a tape. The simulation thus arrives at its own state at
//! the end of the boot, and none of it has to be copied. A run that says anything else is lost, and must be made again.
//!
//! The processes of a later run have other real numbers. So those of a boot go by aliases, which only [`real_id`] resolves.

use std::any::Any;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs::File;
use std::hash::{DefaultHasher, Hash, Hasher as _};
use std::io::{self, Seek as _};
use std::sync::{Arc, Mutex, PoisonError};

use libc::{EIO, ESRCH, c_int, pid_t};

/// No real number is as high (`PID_MAX_LIMIT`).
const FIRST_ALIAS: pid_t = 1 << 23;

/// What an alias stands for while it has no real thread.
const NOBODY: pid_t = pid_t::MAX;

/// A longer boot is not kept.
const MOST_BYTES: usize = 768 << 20;

/// What an answer takes beside its value: its place in the list, and the overhead of the allocator.
const BYTES_OF_AN_ANSWER: usize = size_of::<Answer>() + 16;

/// What a kept file counts as. So a limit on the bytes also limits the descriptors, of which a process often has only 1,024.
const BYTES_OF_A_FILE: usize = 8 << 20;

// Each simulated thread has its own thread-locals, so a new one is given the session of its creator.
thread_local!(static CURRENT: RefCell<Option<Shared>> = const { RefCell::new(None) });

pub(crate) type Shared = Arc<Mutex<Session>>;

struct Answer {
    /// The digest of all that was said up to its question.
    said: u64,
    value: Box<dyn Any + Send + Sync>,
}

#[derive(Default)]
pub(crate) struct Tape {
    answers: Vec<Answer>,
    /// The files that processes have mapped. A copy of a process keeps its mappings, so each run uses the same files.
    pub(crate) files: Vec<File>,
    /// The digest of all that was said.
    said: u64,
    pub(crate) bytes: usize,
}

pub(crate) enum Mode {
    Records(Tape),
    /// With the numbers of the answers and the files that it has taken.
    Replays {
        tape: Arc<Tape>,
        answers: usize,
        files: usize,
    },
    /// The processes are real, and nothing is recorded.
    Live,
    /// The run has left the tape, and all its processes seem dead.
    Lost,
}

/// The part that a tape has in one run.
pub(crate) struct Session {
    pub(crate) mode: Mode,
    said: DefaultHasher,
    /// Whether a real action is under way. What that does in turn is not recorded.
    is_acting: bool,
    /// In the order of the aliases.
    real_ids: Vec<pid_t>,
    /// The processes of the boot that have not been killed, and whether each uses the memory of its parent.
    pub(crate) processes: BTreeMap<pid_t, bool>,
}

impl Session {
    pub(crate) fn new(mode: Mode) -> Shared {
        Arc::new(Mutex::new(Self {
            mode,
            said: DefaultHasher::new(),
            is_acting: false,
            real_ids: Vec::new(),
            processes: BTreeMap::new(),
        }))
    }

    const fn is_on_tape(&self) -> bool {
        !self.is_acting && !matches!(self.mode, Mode::Live)
    }

    /// Ends a recording, and returns its tape. A replay is lost unless it is at the end of its own.
    pub(crate) fn end_boot(&mut self) -> Option<Tape> {
        let said = self.said.finish();
        match std::mem::replace(&mut self.mode, Mode::Live) {
            Mode::Records(tape) => return Some(Tape { said, ..tape }),
            Mode::Replays { tape, .. } if tape.said == said => {}
            Mode::Replays { .. } | Mode::Lost => self.mode = Mode::Lost,
            Mode::Live => {}
        }
        None
    }

    /// That of a real thread. Linux reuses numbers, so the latest counts.
    pub(crate) fn alias_of(&self, real: pid_t) -> Option<pid_t> {
        Some(FIRST_ALIAS + self.real_ids.iter().rposition(|it| *it == real)? as pid_t)
    }

    /// Lets an alias stand for another real thread.
    pub(crate) fn bind(&mut self, alias: pid_t, real: pid_t) {
        self.real_ids[(alias - FIRST_ALIAS) as usize] = real;
    }

    /// Gives up the real threads, which this run must then neither touch nor kill.
    pub(crate) fn unbind_all(&mut self) {
        self.real_ids.fill(NOBODY);
    }

    /// Returns the answer, unless the real processes have to give it.
    fn begin_question<T: Clone + 'static>(&mut self, question: impl Hash) -> Option<Option<T>> {
        question.hash(&mut self.said);
        let Mode::Replays { tape, answers, .. } = &mut self.mode else {
            self.is_acting = matches!(self.mode, Mode::Records(_));
            return (!self.is_acting).then_some(None);
        };

        let answer = tape.answers.get(*answers).filter(|it| it.said == self.said.finish());
        let value = answer.and_then(|it| it.value.downcast_ref::<T>()).cloned();
        *answers += 1;
        if value.is_none() {
            self.mode = Mode::Lost;
        }
        Some(value)
    }

    fn end_question(&mut self, value: Box<dyn Any + Send + Sync>, bytes: usize) {
        self.is_acting = false;
        let Mode::Records(tape) = &mut self.mode else { unreachable!("it has just acted") };
        tape.answers.push(Answer { said: self.said.finish(), value });
        tape.bytes += BYTES_OF_AN_ANSWER + bytes;
        if tape.bytes > MOST_BYTES {
            self.mode = Mode::Live;
        }
    }
}

/// Makes a session that of this thread, and returns the one before.
pub(crate) fn install(session: Option<Shared>) -> Option<Shared> {
    CURRENT.replace(session)
}

pub(crate) fn current() -> Option<Shared> {
    CURRENT.with_borrow(Clone::clone)
}

/// `None` without a session, as while the thread ends.
pub(crate) fn with_session<T>(action: impl FnOnce(&mut Session) -> T) -> Option<T> {
    let within = |current: &RefCell<Option<Shared>>| {
        Some(action(&mut current.borrow().as_ref()?.lock().unwrap_or_else(PoisonError::into_inner)))
    };
    CURRENT.try_with(within).ok().flatten()
}

/// The same, unless an action is simply made now.
fn on_tape<T>(action: impl FnOnce(&mut Session) -> T) -> Option<T> {
    with_session(|session| session.is_on_tape().then(|| action(session))).flatten()
}

/// Runs code whose processes are no part of the current run.
pub fn off_tape<T>(code: impl FnOnce() -> T) -> T {
    let session = install(None);
    let result = code();
    install(session);
    result
}

/// Does something to a real process. `order` has all that matters of it.
pub(crate) fn tell(order: impl Hash, act: impl FnOnce()) {
    let is_real = on_tape(|session| {
        order.hash(&mut session.said);
        matches!(session.mode, Mode::Records(_))
    });
    if is_real != Some(false) {
        act();
    }
}

/// The same with an answer. A run that is lost gets `if_dead`.
pub fn ask<T: Clone + Send + Sync + 'static>(
    question: impl Hash,
    if_dead: T,
    act: impl FnOnce() -> T,
) -> T {
    ask_and_weigh(question, if_dead, act, |_| 0)
}

/// The same for an answer of any length, or the number of an error.
pub(crate) fn ask_for_bytes(
    question: impl Hash,
    act: impl FnOnce() -> Result<Vec<u8>, c_int>,
) -> Result<Vec<u8>, c_int> {
    ask_and_weigh(question, Err(ESRCH), act, |it| it.as_ref().map_or(0, Vec::len))
}

fn ask_and_weigh<T: Clone + Send + Sync + 'static>(
    question: impl Hash,
    if_dead: T,
    act: impl FnOnce() -> T,
    bytes_on_heap: fn(&T) -> usize,
) -> T {
    match on_tape(|session| session.begin_question(question)) {
        None => act(),
        Some(Some(answer)) => answer.unwrap_or(if_dead),
        Some(None) => {
            let value = act();
            let bytes = size_of::<T>() + bytes_on_heap(&value);
            with_session(|session| session.end_question(Box::new(value.clone()), bytes));
            value
        }
    }
}

/// The number by which a new real thread goes.
pub(crate) fn alias(real: pid_t) -> pid_t {
    let add = |session: &mut Session| {
        let exists = matches!(session.mode, Mode::Records(_));
        session.real_ids.push(if exists { real } else { NOBODY });
        FIRST_ALIAS + session.real_ids.len() as pid_t - 1
    };
    on_tape(add).unwrap_or(real)
}

pub(crate) const fn is_alias(id: pid_t) -> bool {
    id >= FIRST_ALIAS
}

/// The number by which Linux knows a thread.
pub(crate) fn real_id(id: pid_t) -> pid_t {
    if !is_alias(id) {
        return id;
    }
    let find = |session: &mut Session| session.real_ids.get((id - FIRST_ALIAS) as usize).copied();
    with_session(find).flatten().unwrap_or(NOBODY)
}

/// One of the files in which Linux tells of a process.
///
/// # Errors
/// If the process is gone, or `/proc` is not mounted.
pub fn read_proc(process: u32, name: &str) -> io::Result<Vec<u8>> {
    let read = || {
        let path = format!("/proc/{}/{name}", real_id(process as pid_t));
        std::fs::read(path).map_err(|error| error.raw_os_error().unwrap_or(EIO))
    };
    ask_for_bytes((process, name), read).map_err(io::Error::from_raw_os_error)
}

/// Makes an empty file in memory, which a traced process may map and change.
///
/// # Errors
/// If the process has no descriptor left.
pub fn shared_file() -> io::Result<File> {
    let of_session = |session: &mut Session| {
        "file".hash(&mut session.said);
        match &mut session.mode {
            Mode::Records(tape) => {
                tape.files.push(crate::memory_file()?);
                tape.bytes += BYTES_OF_A_FILE;
                tape.files[tape.files.len() - 1].try_clone()
            }
            Mode::Replays { tape, files, .. } if *files < tape.files.len() => {
                let mut file = tape.files[*files].try_clone()?;
                *files += 1;
                file.set_len(0)?;
                file.rewind()?;
                Ok(file)
            }
            _ => crate::memory_file(),
        }
    };
    on_tape(of_session).unwrap_or_else(crate::memory_file)
}
