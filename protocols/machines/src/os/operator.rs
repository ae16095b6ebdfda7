//! The process of an operator's command. It begins as under `docker exec`: in a session of its own, and without a parent.
//!
//! Its output is no line of the server, so only a story has it.

use std::sync::Arc;

use sim_core::machine::Act;
use synod_tracer::libc::{O_RDONLY, O_WRONLY};
use synod_tracer::{Ending, Relatives, Result};

use super::descriptors::{Kind, Table};
use super::process::{INIT, Inherited, Process};
use super::program::in_words;
use super::threads::Thread;
use crate::lock;
use crate::logs::tell;

/// The stream to which such processes write.
pub(super) const OF_OPERATOR: usize = 3;

/// So much of its last line explains a failure.
const QUOTED: usize = 300;

impl Thread {
    /// Adds the process, whose first thread must be started next. Returns the kernel's view of it.
    #[cfg_attr(
        not(target_arch = "x86_64"),
        expect(dead_code, reason = "only programs have an operator")
    )]
    pub(super) fn log_in(&self, name: &str) -> Result<Self> {
        let id = self.next_id();
        let inherited = Inherited {
            identity: self.program().user.map(|id| [id; 3]),
            umask: 0o022,
            relatives: Relatives { parent: INIT, group: id, session: id },
            is_of_operator: true,
            ..Inherited::default()
        };
        let process = Process::new(id, Table::default(), inherited);
        process.life().started = self.tree.scheduler.now();
        process.life().command = Some(name.to_owned());
        lock(&self.tree.processes).insert(id, Arc::clone(&process));
        lock(&self.program().operator).1.clear();

        let kernel = Self::within(&self.tree, &process);
        kernel.add(Kind::Null, O_RDONLY)?;
        kernel.add(Kind::Output(OF_OPERATOR), O_WRONLY)?;
        kernel.add(Kind::Output(OF_OPERATOR), O_WRONLY)?;
        Ok(kernel)
    }

    pub(super) fn print_for_operator(&self, bytes: &[u8]) {
        let (console, last) = &mut *lock(&self.program().operator);
        for line in console.write(0, bytes) {
            *last = line.chars().take(QUOTED).collect();
            tell(|| Act::Prints(format!("(operator) {line}")));
        }
    }

    /// Notes the result of a command, if its process is one.
    pub(super) fn log_out(&self, ending: Ending) {
        let Some(name) = self.process.life().command.take() else { return };
        self.print_for_operator(b"\n");
        let last = lock(&self.program().operator).1.clone();
        let result = match ending {
            Ending::Exit(0) => Ok(()),
            _ if last.is_empty() => Err(in_words(ending)),
            _ => Err(format!("{}: {last}", in_words(ending))),
        };
        let node = self.machine().lock().id;
        self.machine().system().run().operated.end(&name, node, result);
    }
}
