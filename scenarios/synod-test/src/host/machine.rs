//! What the tasks of one life of a node share with the kernel.
//!
//! Tasks only fill buffers, which the protocol empties after each step. Nobody empties them after a crash, so
//! destructors can neither send nor write.

use std::any::TypeId;
use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Poll, Waker};

use sim_core::id::{NodeId, OpId};
use sim_core::message::Message;
use sim_core::rng::{Draw, Stream, Streams};
use sim_core::time::Time;

use super::disk::Disk;
use super::problem::{Note, Value};
use super::tcp::{Segment, Tcp};
use super::udp::{Datagram, Udp};
use super::{System, lock};

pub(super) const OUTSIDE: &str =
    "this part of synod_test works only in the nodes and clients of a `Test`";

thread_local!(static CURRENT: RefCell<Option<Machine>> = const { RefCell::new(None) });

#[derive(Clone, Hash)]
pub(crate) enum Packet {
    Message(Value),
    Segment(Segment),
    Datagram(Datagram),
    /// Makes a node take a step after another has woken one of its tasks.
    Wake,
}

impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Message(value) => value.fmt(f),
            Self::Segment(segment) => segment.fmt(f),
            Self::Datagram(datagram) => datagram.fmt(f),
            Self::Wake => f.write_str("a wake-up through shared memory"),
        }
    }
}

impl Message for Packet {
    fn bytes(&self) -> u32 {
        64 + match self {
            Self::Segment(segment) => segment.payload(),
            Self::Datagram(datagram) => datagram.bytes.len() as u32,
            Self::Message(_) | Self::Wake => 0,
        }
    }
}

pub(crate) enum Output {
    Send(NodeId, Packet),
    Note(Note),
    Log(String),
    Ended(OpId),
}

#[derive(Default)]
pub(crate) struct Inbox {
    pub(crate) messages: VecDeque<(NodeId, Value)>,
    pub(crate) waiting: Vec<Waker>,
}

pub(crate) struct State {
    pub(crate) id: NodeId,
    pub(crate) wall_clock: Time,
    pub(crate) random: Draw,
    pub(crate) outputs: Vec<Output>,
    pub(crate) inboxes: BTreeMap<TypeId, Inbox>,
    pub(crate) tcp: Tcp,
    pub(super) udp: Udp,
    pub(crate) disk: Disk,
}

impl State {
    fn new(id: NodeId, life: u64, disk: Disk) -> Self {
        Self {
            id,
            wall_clock: Time::ZERO,
            random: draw(life),
            outputs: Vec::new(),
            inboxes: BTreeMap::new(),
            tcp: Tcp::new(life),
            udp: Udp::default(),
            disk,
        }
    }
}

/// A handle of that state. Threads take turns, so nobody ever waits for its locks.
#[derive(Clone)]
pub(crate) struct Machine(Arc<Shared>);

struct Shared {
    system: Arc<System>,
    label: String,
    state: Mutex<State>,
    /// The first failure of this step. It may occur while the state is locked.
    failure: Mutex<Option<String>>,
}

// Sockets and files are unwind safe. They reach the closures of the system through this, but never call them.
impl std::panic::RefUnwindSafe for Shared {}

impl fmt::Debug for Machine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Machine")
    }
}

impl Machine {
    /// `life` is drawn at each boot.
    pub(super) fn new(id: NodeId, life: u64, disk: Disk) -> Self {
        let (system, state) = (System::current(), Mutex::new(State::new(id, life, disk)));
        Self(Arc::new(Shared { label: system.label(id), system, state, failure: Mutex::default() }))
    }

    pub(crate) fn system(&self) -> &Arc<System> {
        &self.0.system
    }

    pub(super) fn label(&self) -> &str {
        &self.0.label
    }

    /// Fails the run. The text follows the name of the node.
    pub(crate) fn fail(&self, text: String) {
        lock(&self.0.failure).get_or_insert(text);
    }

    pub(super) fn has_failed(&self) -> bool {
        lock(&self.0.failure).is_some()
    }

    pub(super) fn take_failure(&self) -> Option<String> {
        lock(&self.0.failure).take()
    }

    /// Frees its files and buffers.
    pub(super) fn clear(&self) {
        let empty = State::new(self.lock().id, 0, Disk::default());
        // The destructor of a message may need the lock.
        let _old = std::mem::replace(&mut *self.lock(), empty);
    }

    /// Makes it the current one for the rest of this thread.
    pub(super) fn adopt_thread(&self) {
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
    pub(super) fn enter<T>(&self, run: impl FnOnce() -> T) -> T {
        CURRENT.set(Some(self.clone()));
        let result = run();
        CURRENT.take();
        result
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, State> {
        lock(&self.0.state)
    }

    pub(super) fn receive(&self, from: NodeId, packet: Packet) {
        let mut state = self.lock();
        match packet {
            Packet::Segment(segment) => state.tcp.receive(from, segment),
            Packet::Datagram(datagram) => state.udp.receive(datagram),
            Packet::Wake => {}
            Packet::Message(value) => {
                let inbox = state.inboxes.entry(value.kind()).or_default();
                inbox.messages.push_back((from, value));
                wake(&mut inbox.waiting);
            }
        }
    }
}

/// The random numbers that follow from a seed.
pub(super) fn draw(seed: u64) -> Draw {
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

pub(super) fn wake(waiting: &mut Vec<Waker>) {
    waiting.drain(..).for_each(Waker::wake);
}
