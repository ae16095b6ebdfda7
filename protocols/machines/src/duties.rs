//! What hosts owe after the last fault. A run goes on while something is owed, and fails once that is overdue.

use std::collections::BTreeMap;

use sim_core::checker::{Checker, Class, Property, Witness};
use sim_core::history::Entry;
use sim_core::id::NodeId;
use sim_core::obligations::Obligations;
use sim_core::protocol::Context;
use sim_core::time::Time;

use crate::invariant::note;
use crate::problem::{Asked, Note};
use crate::{Hosted, System, Uncompared};

/// The property of `Test::recovers`.
pub(crate) const RECOVERY: &str = "recovery";

/// Of several that are overdue, a failure names the first: a node that is down explains the errors of its clients.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Duty {
    /// A node has a process.
    Run,
    /// That process does not end again soon after each restart.
    StayUp,
    /// An operation of a client succeeds.
    Succeed,
    /// A node serves the clients that ask it.
    Serve,
    /// A node has each acknowledged write.
    Keep,
    /// The first client of a file ends its last round.
    Finish,
}

impl Duty {
    pub(crate) fn owe(self, host: NodeId, since: Time, why: String, ctx: &mut Context<'_, Hosted>) {
        ctx.indicate(Note::Owes(self, host, since, Uncompared(why)));
    }

    pub(crate) fn fulfil(self, host: NodeId, ctx: &mut Context<'_, Hosted>) {
        ctx.indicate(Note::Fulfils(self, host));
    }
}

/// Checks some kinds of duty.
pub(crate) struct Duties {
    kinds: &'static [Duty],
    /// False if they only keep the run going.
    is_required: bool,
    open: BTreeMap<(Duty, NodeId), (Time, String)>,
}

impl Duties {
    pub(crate) const fn new(kinds: &'static [Duty], is_required: bool) -> Self {
        Self { kinds, is_required, open: BTreeMap::new() }
    }
}

impl Checker<Asked, Note> for Duties {
    fn observe(&mut self, entry: &Entry<Asked, Note>) -> Option<Witness> {
        match note(entry)? {
            Note::Owes(duty, host, since, why) if self.kinds.contains(duty) => {
                self.open.insert((*duty, *host), (*since, why.0.clone()));
            }
            Note::Fulfils(duty, host) => _ = self.open.remove(&(*duty, *host)),
            _ => {}
        }
        None
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        let (system, mut sound) = (System::current(), obligations.owing().clone());
        for node in system.run().killed.iter() {
            sound.remove(node);
        }
        system.run().sound = sound.clone();

        let mut first_open = None;
        for ((duty, host), (since, why)) in &self.open {
            let is_excused = match duty {
                Duty::Succeed | Duty::Finish => false,
                // A node may rightly give up each time that it misses another, which a permanent fault holds down.
                Duty::StayUp => (sound.len() as usize) < system.nodes.len(),
                Duty::Run | Duty::Serve | Duty::Keep => !sound.contains(*host),
            };
            // Once the end of a process has failed the run, there is nothing to wait for.
            if !is_excused && !system.run().has_failed {
                // What is missing only since now is never overdue.
                let since = if self.is_required { *since } else { obligations.now() };
                obligations.missing(since, || witness(why, &system));
                first_open.get_or_insert_with(|| why.clone());
            }
        }

        if first_open.is_none() {
            obligations.fulfilled(1);
        }
        if self.is_required {
            system.run().open_duties.insert(self.kinds[0], first_open);
        }
        true
    }
}

/// The words for a duty that is overdue. A cluster that has never worked has a mistake in its file, and not in its recovery.
fn witness(why: &str, system: &System) -> Witness {
    if system.client_count() == 0 || system.run().counts.succeeded > 0 {
        return format!("long after the last fault, {why}");
    }
    let cause = system.note_of_loopback().map(|note| format!(", and {note}")).unwrap_or_default();
    format!("no operation has ever succeeded{cause}; {why}")
}

pub(crate) fn recovery(is_required: bool) -> Property<Asked, Note> {
    let kinds = &[Duty::Run, Duty::StayUp, Duty::Succeed, Duty::Serve, Duty::Finish];
    Property {
        // An invariant of a test without `recovers` may have that name.
        name: if is_required { RECOVERY } else { "calm phase" },
        class: Class::Liveness,
        checker: Box::new(Duties::new(kinds, is_required)),
    }
}
