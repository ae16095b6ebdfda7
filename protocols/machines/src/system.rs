//! The closures of a test. The kernel knows a protocol by its type alone, so they wait in the thread of the search.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::net::SocketAddr;
use std::ops::Range;
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

use sim_core::digest::Digest;
use sim_core::id::{NodeId, NodeSet};
use sim_core::machine::Evidence;
use sim_core::progress::Probe;
use sim_core::time::{Duration, Time};

use crate::cluster::assertions::Assertions;
use crate::cluster::history::History;
use crate::cluster::operator::Operated;
use crate::cluster::signs::Claims;
use crate::cluster::steps::Steps;
use crate::cluster::{Cluster, Prepared, Variables};
use crate::disk::{Disk, Rules};
use crate::duties::Duty;
use crate::evidence::Counts;
use crate::invariant::{Invariant, Predicate};
use crate::job::Job;
use crate::job::ledger::Ledger;
use crate::job::verdict::Rehearsal;
use crate::members::Members;
use crate::moments::StepCounts;
use crate::problem::Op;
use crate::read_back::{ReadBack, Reader};
use crate::real_files::RealFiles;
use crate::supervisor::Injected;
use crate::tcp::Link;
use crate::watchdog::Watchdog;
use crate::work::Work;
use crate::{Line, Program};

/// What the closure of a node or a client returns.
pub type TaskResult<T = ()> = Result<T, Box<dyn Error>>;

type Task = Pin<Box<dyn Future<Output = TaskResult>>>;
/// Makes the operations of one client in one run.
pub(crate) type Client = Box<dyn Fn(Op) -> Task>;

/// What the kernel's wall clocks show at the start.
pub(crate) const START: Time = Time::from_nanos(10_u64.pow(18));

thread_local!(static CURRENT: RefCell<Option<Arc<System>>> = const { RefCell::new(None) });

/// What a node runs at each start.
pub enum Node {
    /// It gets the number of the node.
    Closure(Arc<dyn Fn(usize) -> Task + Send + Sync>),
    /// It is executed.
    Program(Program),
    /// Synod plays the provider of a job, or some of its tools.
    Service,
}

/// What a test or a file has set up, and what its runs have seen.
#[derive(Default)]
pub struct System {
    /// In the order of their numbers.
    pub nodes: Vec<Node>,
    /// The nodes that have a second host name.
    pub names: Vec<(String, usize)>,
    /// Each makes one client for one run.
    pub clients: Vec<Box<dyn Fn() -> Client + Send + Sync>>,
    /// What must hold.
    pub invariants: Vec<Invariant>,
    /// Reads acknowledged writes back.
    pub reader: Option<Reader>,
    /// About the longest timeout of the code.
    pub timescale: Option<Duration>,
    /// The time before the first operation and the first drawn fault.
    pub start_up: Option<Duration>,
    /// What a correct wall clock shows at the start of a run, if not the kernel's time.
    pub date: Option<std::time::Duration>,
    /// Whether the test has turned the interception of libc off.
    pub is_portable: bool,
    /// Whether each client has to succeed in the calm phase, and each node has to run and serve.
    pub must_recover: bool,
    /// The calls that fail with an error where they cannot be simulated, and do not fail the test.
    pub declined: BTreeSet<String>,
    /// The texts of known failures. A printed panic with one of them does not end its run.
    pub known: Vec<String>,
    /// Whether a test in Rust allows pauses, and so those of single threads.
    pub has_stalls: bool,
    /// When the threads of a file's machines can stall.
    pub(crate) time_of_stalls: Option<Range<Time>>,
    /// Whether the first start of a program goes on from a copy that runs share.
    pub(crate) shares_starts: bool,
    /// The workers of the runtime of each node, unless that has only one thread.
    pub workers: Option<usize>,
    /// The real working directory.
    pub directory: PathBuf,
    /// Notices a node that does not give its thread back.
    pub watchdog: Arc<Watchdog>,
    /// Tells the user what a slow test is doing.
    pub announce: Option<fn(&str)>,
    /// Whether runs make the lines of a story.
    pub has_logs: AtomicBool,
    pub(crate) work: Work,

    /// The file that it follows, unless it is a test in Rust.
    pub(crate) cluster: Option<Arc<Cluster>>,
    pub(crate) prepared: BTreeMap<NodeId, Arc<Prepared>>,
    /// What its job does if nothing goes wrong.
    pub(crate) rehearsal: OnceLock<Rehearsal>,
    pub(crate) end_of_load: Duration,
    /// Whether the kernel hears which answers are those of reads, and so end no outage of writes.
    pub(crate) tells_of_reads: bool,

    seen: Mutex<Seen>,
    run: Mutex<Run>,
}

/// What the machines of the current run share.
#[derive(Default)]
pub(crate) struct Run {
    pub(crate) seed: u64,
    pub(crate) probe: Option<Probe>,
    /// The latest time that a machine has reached before the run ended or was cancelled.
    pub(crate) now: Time,
    pub(crate) file_steps: StepCounts,
    pub(crate) has_faults: bool,
    pub(crate) has_started_up: bool,
    /// Whether it has gone on from a copy of the boot of an earlier run.
    pub(crate) is_from_copy: bool,
    /// Whether the end of some process has failed it. Its programs then stand still.
    pub(crate) has_failed: bool,
    /// The disks of the machines that have no power.
    pub(crate) disks: BTreeMap<NodeId, Disk>,
    /// The rules of those disks, if some power failure has lost anything.
    pub(crate) lossy_rules: Option<Rules>,
    /// The connections that each machine had last, in a run with a story.
    pub(crate) open_ends: BTreeMap<NodeId, Vec<(Time, Link, String)>>,
    pub(crate) counts: Counts,
    /// The names of the places at which threads have stalled.
    pub(crate) stalled: BTreeSet<String>,
    pub(crate) injected: BTreeSet<Injected>,
    pub(crate) known_panic: Option<String>,
    /// Why the first client has given up its calm phase.
    pub(crate) unrecovered: Option<String>,

    /// The nodes that no permanent fault holds down.
    pub(crate) sound: NodeSet,
    /// Those whose process a kill keeps from starting. To the kernel, they are up.
    pub(crate) killed: NodeSet,
    /// The hosts that have dialled another, and those that another has dialled.
    pub(crate) diallers: NodeSet,
    pub(crate) dialled: NodeSet,
    /// When each node last exited with success.
    pub(crate) exits: BTreeMap<NodeId, Time>,
    /// Since when a node has been ending itself, until it has stayed up again.
    pub(crate) unsteady: BTreeMap<NodeId, Time>,
    pub(crate) members: Members,
    pub(crate) suspects: Vec<NodeId>,
    pub(crate) read_back: ReadBack,
    /// For the first duty of each checker, what that checker last found open.
    pub(crate) open_duties: BTreeMap<Duty, Option<String>>,

    /// These are kept only for a file.
    pub(crate) has_killed_a_process: bool,
    /// The highest term that has had a leader.
    pub(crate) term: u64,
    pub(crate) claims: Claims,
    /// The machines whose command runs once, and has succeeded.
    pub(crate) done_once: NodeSet,
    /// Of all that was sent and printed.
    pub(crate) contents: Digest,
    /// What all deployments so far have set on each machine.
    pub(crate) deployed: BTreeMap<NodeId, Variables>,
    pub(crate) history: History,
    pub(crate) operated: Operated,
    pub(crate) job: Ledger,
    pub(crate) assertions: Assertions,
    pub(crate) steps: Steps,
    pub(crate) printed: Vec<(Time, Line)>,
    /// The bytes and the lines that its programs have written to their output.
    pub(crate) output: [usize; 2],
}

impl Run {
    pub(crate) fn is_cancelled(&self) -> bool {
        self.probe.as_ref().is_some_and(Probe::is_cancelled)
    }

    pub(crate) fn show_time(&mut self, now: Time) {
        if !self.is_cancelled() {
            self.now = self.now.max(now);
            self.probe.iter().for_each(|probe| probe.show_time(self.now));
        }
    }
}

/// What has happened in any run of a search.
#[derive(Default)]
pub struct Seen {
    /// The types of its records.
    pub(crate) recorded: BTreeSet<&'static str>,
    /// The types of the operations whose calls have returned.
    pub(crate) returned: BTreeSet<&'static str>,
    /// The types of its messages, and whether `recv` was called for each.
    pub(crate) is_awaited: BTreeMap<&'static str, bool>,
    /// The sum over its runs, without their repetitions.
    pub evidence: Evidence,
    /// The calm phases of single clients that ended with a success.
    pub(crate) recovered: u64,
    /// Whether some node may not have served.
    pub has_doubted_a_node: bool,
    /// The nodes that may only have rejected clients which then failed over.
    pub always_left: BTreeSet<NodeId>,
    /// The nodes that have served a client.
    pub servers: BTreeSet<NodeId>,
    /// The latest time at which each node has exited with success.
    pub exits: BTreeMap<NodeId, Time>,
    /// Replaces the rules of the disks while a failure is tried under milder ones.
    pub(crate) trial_rules: Option<Rules>,
    /// The first end of a process that has failed its run.
    pub first_failure: Option<String>,
    /// The first that was restarted.
    pub first_restart: Option<String>,
    /// The first `exit(0)`.
    pub(crate) first_exit: Option<String>,
    /// The first error of an operation.
    pub(crate) first_error: Option<String>,
    pub(crate) real_files: RealFiles,
    /// The listeners that only their own node can reach, by node and port, and the first that another host has dialled.
    pub(crate) loopback_listeners: BTreeMap<(NodeId, u16), SocketAddr>,
    pub(crate) on_loopback: Option<(NodeId, SocketAddr)>,
    /// The first node that has woken another through memory, and that other.
    pub(crate) sharing: Option<[NodeId; 2]>,
    pub(crate) abandoned_threads: u64,
    /// Whether a later boot has tried to wake one of those.
    pub(crate) has_global_thread: bool,
    pub(crate) has_deadlocked: bool,
    /// The first use of each declined call, in words.
    pub declined: BTreeMap<String, String>,
    /// Why no further run is made. Such a reason is noticed by real time, so its run would not repeat.
    pub fatal: Option<String>,
    /// What programs have asked for in vain.
    pub(crate) missing_features: BTreeSet<&'static str>,
}

/// What the nodes did in one run.
pub struct Roles {
    /// Whether two of them served clients side by side.
    pub have_served_together: bool,
    /// Those that served a client.
    pub servers: Vec<NodeId>,
    /// Those that an operation asked in vain, before a single other node served it.
    pub replaced: BTreeSet<NodeId>,
    /// Those that exited with success.
    pub exited: Vec<NodeId>,
}

impl System {
    /// Those of the last run.
    pub fn roles(&self) -> Roles {
        let run = self.run();
        Roles {
            have_served_together: run.members.have_served_together,
            servers: run.members.servers.clone(),
            replaced: run.members.replaced.clone(),
            exited: run.exits.keys().copied().collect(),
        }
    }

    /// Makes it the one of this thread.
    pub fn install(self: &Arc<Self>) {
        CURRENT.set(Some(Arc::clone(self)));
    }

    /// The same only during `code`.
    pub(crate) fn enter<T>(self: &Arc<Self>, code: impl FnOnce() -> T) -> T {
        struct Restore(Option<Arc<System>>);
        impl Drop for Restore {
            fn drop(&mut self) {
                CURRENT.set(self.0.take());
            }
        }

        let _restore = Restore(CURRENT.replace(Some(Arc::clone(self))));
        code()
    }

    /// What its runs have seen so far.
    pub fn seen(&self) -> MutexGuard<'_, Seen> {
        crate::lock(&self.seen)
    }

    pub(crate) fn run(&self) -> MutexGuard<'_, Run> {
        crate::lock(&self.run)
    }

    /// Each with the number of its node.
    pub fn programs(&self) -> impl Iterator<Item = (usize, &Program)> {
        self.nodes.iter().enumerate().filter_map(|(index, node)| match node {
            Node::Program(program) => Some((index, program)),
            Node::Closure(_) | Node::Service => None,
        })
    }

    pub(crate) fn job(&self) -> Option<&Job> {
        self.cluster.as_ref()?.job.as_ref()
    }

    /// Whether the system of this thread has one.
    pub(crate) fn has_job() -> bool {
        CURRENT.with_borrow(|system| system.as_ref().is_some_and(|it| it.job().is_some()))
    }

    pub(crate) fn client_count(&self) -> usize {
        self.cluster.as_ref().map_or(self.clients.len(), |it| it.client_programs().len())
    }

    /// What a node or a client executes, unless it runs a closure.
    pub(crate) fn program_of(&self, host: NodeId) -> Option<&Program> {
        match self.nodes.get(host.index()) {
            Some(Node::Program(program)) => Some(program),
            Some(Node::Closure(_) | Node::Service) => None,
            None => self.cluster.as_ref()?.client_programs().get(host.index() - self.nodes.len()),
        }
    }

    /// How the user writes a setting whose value is a word.
    pub(crate) fn setting(&self, key: &str, word: &str) -> String {
        match self.cluster {
            Some(_) => format!("{key} = \"{word}\""),
            None => format!(".set(\"{key}={word}\")"),
        }
    }

    /// Whether the command of this host runs until it has succeeded, and never again.
    pub(crate) fn runs_once(&self, host: NodeId) -> bool {
        self.cluster.as_ref().is_some_and(|cluster| cluster.runs_once(host))
    }

    /// Whether a host is a node, and no client.
    pub(crate) const fn is_node(&self, host: NodeId) -> bool {
        host.index() < self.nodes.len()
    }

    /// Each says of a note whether it acknowledges a write.
    pub(crate) fn judges_of_writes(&self) -> impl Iterator<Item = &Predicate> {
        self.invariants.iter().filter_map(|invariant| invariant.is_acknowledgement.as_ref())
    }

    /// Whether closures get the simulated Linux.
    pub const fn intercepts(&self) -> bool {
        crate::THREADED.is_some() && !self.is_portable
    }

    /// Moves a wall clock of the kernel to the date of the test.
    pub(crate) fn dated(&self, clock: Time) -> Time {
        let Some(date) = self.date else { return clock };
        Time::from_nanos(
            (date.as_nanos() + u128::from(clock.as_nanos())).saturating_sub(START.as_nanos().into())
                as u64,
        )
    }

    /// That of this thread.
    pub fn current() -> Arc<Self> {
        CURRENT.with_borrow(Option::clone).expect(crate::machine::OUTSIDE)
    }

    /// The timescale, or its default.
    pub fn timescale(&self) -> Duration {
        self.timescale.unwrap_or(Duration::from_secs(1))
    }

    /// The settings that follow from it, as words. Without clients, one that does nothing sets the length of a run.
    pub fn settings(&self) -> [String; 7] {
        let scale = self.timescale();
        [
            format!("nodes={}", self.nodes.len()),
            format!("clients={}", self.clients.len().max(1)),
            format!("workload.timeout={scale}"),
            format!("linger={scale}"),
            format!("tick={}", Duration::from_nanos(scale.as_nanos() / 200)),
            "tearing=sectors".to_owned(),
            format!("liveness_timeout={}", scale * 10),
        ]
    }

    /// Lines on the connections that were idle for longest when the last run ended. A hang leaves no line in a story.
    pub fn idle_connections(end: Time) -> Vec<String> {
        const MOST: usize = 6;
        let system = Self::current();
        let run = system.run();

        let mut lines = Vec::new();
        for (node, ends) in &run.open_ends {
            for (since, link, state) in
                ends.iter().filter(|(since, ..)| *since + system.timescale() < end)
            {
                let [own, peer] = [*node, link.peer].map(|id| system.label(id));
                let mut theirs = run.open_ends.get(&link.peer).into_iter().flatten();
                let is_half_open = !theirs.any(|(_, other, _)| *other == link.reversed(*node));
                let rest =
                    if is_half_open { format!("; {peer} no longer has it") } else { String::new() };
                lines.push((
                    !is_half_open,
                    *since,
                    format!("      end  {own:3} has a connection with {peer} that {state}{rest}"),
                ));
            }
        }
        lines.sort();
        lines.into_iter().take(MOST).map(|(_, _, line)| line).collect()
    }

    /// What the nodes have done that may explain a failure, and that weakens a pass.
    pub fn warnings(&self) -> Vec<String> {
        let (seen, mut warnings) = (self.seen(), Vec::new());
        if let Some(first) = seen.first_exit.as_ref().filter(|_| self.cluster.is_none()) {
            warnings.push(format!("{first}, after which only a fault starts it again"));
        }
        for first in seen.declined.values() {
            warnings
                .push(format!("a declined call failed, so what it does was not tested: {first}"));
        }
        if let Some([one, other]) = seen.sharing.map(|pair| pair.map(|id| self.label(id))) {
            warnings.push(format!(
                "{one} and {other} share memory, such as a channel, a lock or a pool of connections; real hosts do not"
            ));
        }
        warnings
    }

    /// Those lines and all other [notes](Self::notes), for the end of a failure.
    pub fn notes_of_failure(&self) -> String {
        let all = [self.warnings(), self.notes()].concat();
        all.iter().map(|note| format!("\nnote: {note}")).collect()
    }

    /// That a host has dialled a port in vain, on which only the loopback address listens.
    pub(crate) fn note_of_loopback(&self) -> Option<String> {
        let (node, address) = self.seen().on_loopback?;
        let host = self.label(node);
        Some(format!(
            "{host} listens on {address}, which other hosts cannot reach; they can reach 0.0.0.0"
        ))
    }

    /// What else may explain a result.
    pub fn notes(&self) -> Vec<String> {
        let loopback = self.note_of_loopback();
        let (seen, mut notes) = (self.seen(), Vec::new());

        // A literal may have become an `i32`.
        for (name, _) in seen.is_awaited.iter().filter(|(_, is_awaited)| !**is_awaited) {
            notes.push(format!("`{name}` was sent, but no `recv` has that type"));
        }
        notes.extend(seen.real_files.notes());
        if !seen.missing_features.is_empty() {
            let features = Vec::from_iter(seen.missing_features.iter().copied()).join(", ");
            notes.push(format!(
                "programs tried these, and were told that Linux lacks them: {features}"
            ));
        }
        notes.extend(loopback);
        if seen.has_global_thread {
            let note = "a node needs a thread that ended with an earlier boot or run. A static keeps it, as with the global pool \
                        of rayon: let each node start its own";
            notes.push(note.to_owned());
        } else if seen.abandoned_threads > 0 {
            notes.push(format!(
                "{} threads did not end when their node's tasks were dropped. They were stopped, but keep their memory and locks",
                seen.abandoned_threads
            ));
        }
        notes
    }

    /// Why a search without a violation has shown nothing.
    pub fn unchecked(&self) -> Option<String> {
        let seen = self.seen();
        if !self.clients.is_empty() && seen.evidence.succeeded == 0 {
            return Some(match &seen.first_error {
                Some(error) => {
                    format!("no operation of a client succeeded; the first error: {error}")
                }
                None => {
                    "no operation of a client ended; if they take seconds, raise the `timescale`"
                        .to_owned()
                }
            });
        }
        if self.must_recover && seen.recovered == 0 {
            return Some("`recovery` was never checked: it needs clients, and a calm phase after the last fault".to_owned());
        }
        self.invariants.iter().find_map(|it| it.unchecked(&seen))
    }
}
