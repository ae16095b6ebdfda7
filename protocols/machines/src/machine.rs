//! What the tasks of one process share with the kernel.
//!
//! Tasks only fill buffers, which the protocol empties after each step. When the process ends, the disk and the
//! connections pass to its successor, so destructors can neither send nor write.

use std::any::TypeId;
use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Poll, Waker};

use sim_core::id::NodeId;
use sim_core::machine::{Line, Segment as Shown};
use sim_core::message::Message;
use sim_core::rng::{Draw, Stream, Streams};
use sim_core::time::{Duration, Time};
use sim_core::traced::Traced;

use crate::config::Config;
use crate::disk::Disk;
use crate::problem::{Note, Value};
use crate::supervisor::{Cause, Fate, Injected};
use crate::tcp::{Address, Endpoint, Segment, Tcp};
use crate::udp::{Datagram, Peer, Udp};
use crate::{System, lock};

pub(crate) const OUTSIDE: &str =
    "this part of synod_test works only in the nodes and clients of a `Test`";

/// So many of the shortest timeouts of a program make its longest.
const SHORTEST_TIMEOUTS: u64 = 100;

thread_local!(static CURRENT: RefCell<Option<Machine>> = const { RefCell::new(None) });

#[derive(Clone, Hash)]
pub enum Packet {
    Message(Value),
    Segment(Segment),
    Datagram(Datagram),
    /// ICMP's answer to a datagram, with the ports from which and to which that was sent.
    Unreachable([u16; 2]),
    /// Makes a node take a step after another has woken one of its tasks.
    Wake,
    /// An incident kills the job.
    Kill,
}

fn shown(segment: &Segment) -> Shown {
    // The requests of a job have its keys, which no trace may store.
    match segment.payload() {
        bytes @ 1.. if System::has_job() => Shown::Other(format!("of {bytes} bytes")),
        _ => segment.shown(),
    }
}

impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Message(value) => value.fmt(f),
            Self::Segment(segment) => write!(f, "{}", shown(segment)),
            Self::Datagram(datagram) => datagram.fmt(f),
            Self::Unreachable([_, port]) => write!(f, "ICMP: nothing has UDP port {port}"),
            Self::Wake => f.write_str("a wake-up through shared memory"),
            Self::Kill => f.write_str("the signal of an incident"),
        }
    }
}

impl Packet {
    /// Whether it has something that a program has sent.
    pub(crate) fn has_data(&self) -> bool {
        match self {
            Self::Segment(segment) => segment.payload() > 0,
            Self::Message(_) | Self::Datagram(_) => true,
            Self::Unreachable(_) | Self::Wake | Self::Kill => false,
        }
    }

    /// Whether it opens a connection.
    pub(crate) const fn is_dial(&self) -> bool {
        matches!(self, Self::Segment(segment) if segment.is_syn())
    }
}

impl Message for Packet {
    fn traced(&self) -> Traced {
        match self {
            Self::Segment(segment) => Traced::Segment(shown(segment)),
            other => Traced::Text(format!("{other:?}")),
        }
    }

    fn bytes(&self) -> u32 {
        64 + match self {
            Self::Segment(segment) => segment.payload(),
            Self::Datagram(datagram) => datagram.bytes.len() as u32,
            Self::Message(_) | Self::Unreachable(_) | Self::Wake | Self::Kill => 0,
        }
    }
}

pub(crate) enum Output {
    Send(NodeId, Packet),
    /// A datagram to this machine has found no socket.
    Stray(Datagram),
    Note(Note),
    Log(Line),
    /// The oldest operation of a client has ended.
    Ended(Result<(), String>),
    /// The first client has looked for writes at this node, and says of each whether it is there.
    ReadBack(NodeId, Result<Vec<bool>, String>),
    /// A client that is a program has printed a line of JSON.
    Answer(String),
    /// A program has written a line to the file of its assertions.
    Report(String),
    /// The first line of a panic that a program has printed.
    Panic(String),
}

#[derive(Default)]
pub(crate) struct Inbox {
    pub(crate) messages: VecDeque<(NodeId, Value)>,
    pub(crate) waiting: Vec<Waker>,
}

pub(crate) struct State {
    pub(crate) id: NodeId,
    pub(crate) wall_clock: Time,
    pub(crate) uptime_at_start: std::time::Duration,
    pub(crate) random: Draw,
    pub(crate) outputs: Vec<Output>,
    pub(crate) inboxes: BTreeMap<TypeId, Inbox>,
    pub(crate) tcp: Tcp,
    pub(crate) udp: Udp,
    pub(crate) disk: Disk,
}

impl State {
    fn new(config: Config, id: NodeId, life: u64) -> Self {
        Self {
            id,
            wall_clock: Time::ZERO,
            uptime_at_start: std::time::Duration::ZERO,
            random: draw(life),
            outputs: Vec::new(),
            inboxes: BTreeMap::new(),
            tcp: Tcp::new(config.clone(), id, life),
            udp: Udp::default(),
            disk: Disk::new(config, life),
        }
    }

    pub(crate) const fn set_clocks(&mut self, monotonic: Time, wall: Time) {
        (self.wall_clock, self.disk.wall_clock, self.tcp.now) = (wall, wall, monotonic);
    }
}

/// A handle of that state. Threads take turns, so nobody ever waits for its locks.
#[derive(Clone)]
pub(crate) struct Machine(Arc<Shared>);

struct Shared {
    system: Arc<System>,
    label: String,
    state: Mutex<State>,
    config: Config,
    life: u64,
    /// A panic may occur while the state is locked.
    fate: Mutex<Fate>,
}

// Sockets and files are unwind safe. They reach the closures of the system through this, but never call them.
impl std::panic::RefUnwindSafe for Shared {}

impl fmt::Debug for Machine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Machine")
    }
}

impl Machine {
    /// `life` is drawn for each process.
    pub(crate) fn new(config: Config, id: NodeId, life: u64) -> Self {
        let (system, state) = (System::current(), Mutex::new(State::new(config.clone(), id, life)));
        Self(Arc::new(Shared {
            label: system.label(id),
            system,
            state,
            config,
            life,
            fate: Mutex::default(),
        }))
    }

    /// The same machine for its next process.
    pub(crate) fn successor(&self, life: u64) -> Self {
        let mut state = self.lock();
        let next = Self::new(self.0.config.clone(), state.id, life);
        next.lock().tcp = state.tcp.detach();
        next.lock().disk = state.disk.detach();
        next
    }

    pub(crate) fn life(&self) -> u64 {
        self.0.life
    }

    pub(crate) fn system(&self) -> &Arc<System> {
        &self.0.system
    }

    pub(crate) fn label(&self) -> &str {
        &self.0.label
    }

    /// Fails the run. The text follows the name of the node.
    pub(crate) fn fail(&self, text: String) {
        self.end(Cause::Unsupported, text);
    }

    /// Ends the process with this step. The first cause counts.
    pub(crate) fn end(&self, cause: Cause, text: String) {
        self.fate().end.get_or_insert((cause, text));
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.fate().end.is_some()
    }

    pub(crate) fn fate(&self) -> MutexGuard<'_, Fate> {
        lock(&self.0.fate)
    }

    /// Notes that a call has returned an error. Before the first fault of a run, none is injected.
    pub(crate) fn inject(&self, error: Injected) {
        let mut run = self.system().run();
        if run.has_faults {
            run.injected.insert(error);
            self.fate().injected.insert(error);
        }
    }

    /// Notes that the program has stopped waiting for an answer. Its own timeouts show only in this way.
    pub(crate) fn give_up_after(&self, waited: Duration) {
        if waited * SHORTEST_TIMEOUTS >= self.system().timescale() {
            self.inject(Injected::LostPeer);
        }
    }

    /// Whether this thread is within the simulation's own code, where it must keep its turn.
    pub(crate) fn is_locked(&self) -> bool {
        matches!(self.0.state.try_lock(), Err(std::sync::TryLockError::WouldBlock))
    }

    /// Frees its files and buffers.
    pub(crate) fn clear(&self) {
        let empty = State::new(self.0.config.clone(), self.lock().id, 0);
        // The destructor of a message may need the lock.
        let _old = std::mem::replace(&mut *self.lock(), empty);
    }

    /// Makes it the current one for the rest of this thread.
    pub(crate) fn adopt_thread(&self) {
        self.system().install();
        CURRENT.set(Some(self.clone()));
    }

    pub(crate) fn try_current() -> Option<Self> {
        CURRENT.try_with(|current| current.borrow().clone()).ok().flatten()
    }

    pub(crate) fn current() -> Self {
        Self::try_current().expect(OUTSIDE)
    }

    /// Makes it the current one during `run`.
    pub(crate) fn enter<T>(&self, run: impl FnOnce() -> T) -> T {
        CURRENT.set(Some(self.clone()));
        let result = run();
        CURRENT.take();
        result
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, State> {
        lock(&self.0.state)
    }

    pub(crate) fn receive(&self, from: NodeId, packet: Packet) {
        let mut state = self.lock();
        match packet {
            Packet::Segment(segment) => {
                if let Some(port) = state.tcp.closed_to(from, &segment) {
                    let seen = &mut *self.system().seen();
                    let address = seen.loopback_listeners.get(&(state.id, port));
                    seen.on_loopback = seen.on_loopback.or(address.map(|it| (state.id, *it)));
                }
                state.tcp.receive(from, segment);
            }
            Packet::Datagram(datagram) => {
                let refusal = datagram
                    .is_connected
                    .then_some(Packet::Unreachable([datagram.from.1, datagram.port]));
                if !state.udp.receive(datagram) {
                    state.outputs.extend(refusal.map(|packet| Output::Send(from, packet)));
                }
            }
            Packet::Unreachable([own, other]) => {
                let peer = Peer { node: from, address: Address::Own, port: other };
                state.udp.refuse(Endpoint::one(Address::Own, own), peer);
            }
            Packet::Wake | Packet::Kill => {}
            Packet::Message(value) => {
                let inbox = state.inboxes.entry(value.kind()).or_default();
                inbox.messages.push_back((from, value));
                wake(&mut inbox.waiting);
            }
        }
    }
}

/// The random numbers that follow from a seed.
pub(crate) fn draw(seed: u64) -> Draw {
    static KEY: std::sync::LazyLock<sim_core::rng::Key> =
        std::sync::LazyLock::new(|| Streams::new(0).key(Stream::Load));
    KEY.member(seed)
}

pub(crate) fn wait<T>(waiting: &mut Vec<Waker>, cx: &Context<'_>) -> Poll<T> {
    if !waiting.iter().any(|it| it.will_wake(cx.waker())) {
        waiting.push(cx.waker().clone());
    }
    Poll::Pending
}

pub(crate) fn wake(waiting: &mut Vec<Waker>) {
    waiting.drain(..).for_each(Waker::wake);
}
