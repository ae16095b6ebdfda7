//! What each process of a node has for itself. A closure has one process, and needs little more than its descriptors.

use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, Weak};
use std::time::Duration;

use synod_tracer::{Ending, RealProcess, Relatives, Signal};

use super::alarms::Alarms;
use super::descriptors::Table;
use super::futex::Futexes;
use super::stalls::Stalls;
use crate::lock;

/// The parent of the first process, and of orphans. It stands for the supervisor of the machine.
pub(super) const INIT: u32 = 1;

/// A story shortens a longer name.
const LONGEST_NAME: usize = 32;

pub(super) struct Process {
    pub(super) id: u32,
    pub(super) descriptors: Mutex<Table>,
    pub(super) futexes: Mutex<Futexes>,
    pub(super) alarms: Mutex<Alarms>,
    pub(super) stalls: Mutex<Stalls>,
    inherited: Mutex<Inherited>,
    life: Mutex<Life>,
}

/// What a child gets from its parent.
#[derive(Clone, Default)]
pub(super) struct Inherited {
    pub(super) executable: PathBuf,
    /// The real, the effective and the saved number of its user, and those of its group.
    pub(super) identity: [[u32; 3]; 2],
    /// Its working directory, as a name on its disk.
    pub(super) directory: PathBuf,
    pub(super) umask: u32,
    pub(super) relatives: Relatives,
    /// Whether it descends from a command of the operator, and so is no part of the server.
    pub(super) is_of_operator: bool,
}

/// What a child begins without.
#[derive(Default)]
pub(super) struct Life {
    pub(super) real: Option<Weak<dyn RealProcess>>,
    /// Since the start of its tree.
    pub(super) started: Duration,
    /// The name of the operator's command that it has been started for.
    pub(super) command: Option<String>,
    pub(super) death_signal: i32,
    pub(super) adopts_orphans: bool,
    pub(super) has_executed: bool,
    pub(super) has_locks: bool,
    /// The file on which it waits for a lock of `fcntl`, and that lock.
    pub(super) awaited_lock: Option<(u64, synod_tracer::RangeLock)>,
    /// With one, it is a zombie.
    pub(super) ending: Option<Ending>,
}

impl Process {
    pub(super) fn new(id: u32, descriptors: Table, inherited: Inherited) -> Arc<Self> {
        Arc::new(Self {
            id,
            descriptors: Mutex::new(descriptors),
            futexes: Mutex::default(),
            alarms: Mutex::default(),
            stalls: Mutex::default(),
            inherited: Mutex::new(inherited),
            life: Mutex::default(),
        })
    }

    pub(super) fn first(id: u32, descriptors: Table) -> Arc<Self> {
        let relatives = Relatives { parent: INIT, group: id, session: id };
        Self::new(id, descriptors, Inherited { umask: 0o022, relatives, ..Inherited::default() })
    }

    pub(super) fn inherited(&self) -> MutexGuard<'_, Inherited> {
        lock(&self.inherited)
    }

    pub(super) fn life(&self) -> MutexGuard<'_, Life> {
        lock(&self.life)
    }

    pub(super) fn relatives(&self) -> Relatives {
        self.inherited().relatives
    }

    /// Its effective user and group.
    pub(super) fn owner(&self) -> [u32; 2] {
        self.inherited().identity.map(|[_, effective, _]| effective)
    }

    pub(super) fn has_ended(&self) -> bool {
        self.life().ending.is_some()
    }

    /// `None` for a closure, and after the end.
    pub(super) fn real(&self) -> Option<Arc<dyn RealProcess>> {
        self.life().real.as_ref()?.upgrade()
    }

    pub(super) fn send(&self, signal: Signal) {
        if let Some(real) = self.real() {
            real.send(signal);
        }
    }

    /// One of the files in which Linux tells of the real process, where that repeats.
    pub(super) fn real_text(&self, name: &str) -> String {
        let read = |real: Arc<dyn RealProcess>| synod_tracer::read_proc(real.id(), name);
        String::from_utf8_lossy(&self.real().and_then(|it| read(it).ok()).unwrap_or_default())
            .into_owned()
    }

    /// Its command line as `ps` shows it. Many servers write the role of each process there.
    pub(super) fn title(&self) -> String {
        let title = self.real_text("cmdline").replace(char::is_control, " ");
        match title.trim_end() {
            "" => self.inherited().executable.display().to_string(),
            title => title.to_owned(),
        }
    }

    /// How a story names it.
    pub(super) fn name(&self) -> String {
        let title = self.title();
        let program = title.split(' ').next().unwrap_or_default();
        let folder = program.rfind('/').map_or(0, |slash| slash + 1);
        let mut name = String::from_iter(title[folder..].chars().take(LONGEST_NAME + 1));
        if name.chars().count() > LONGEST_NAME {
            name.truncate(name.rfind(' ').unwrap_or(name.len()));
        }
        format!("{} {name}", self.id)
    }
}
