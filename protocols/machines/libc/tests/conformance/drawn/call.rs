//! The calls of a sequence, and how they are drawn.
//!
//! They share a few descriptors and names, so that they meet. No descriptor blocks, and no buffer gets full.

use std::fmt;

use libc::*;

/// The calls of a sequence.
pub(super) const LENGTH: usize = 48;

/// The descriptors of a sequence.
pub(super) const SLOTS: usize = 6;

/// The place of a descriptor among those.
pub(super) type Slot = usize;

/// At most one `..` leads out of the folder, and the one above it belongs to the sequence too.
const PATHS: [&str; 16] =
    ["a", "a", "a", "a", "b", "b", "b", "d", "d", "d", "d/a", "d/a", "d/d", "a/", "d/../b", "d/."];
const TARGETS: [&str; 5] = ["a", "b", "d", "d/a", "."];

pub(super) const SIGNALS: [c_int; 2] = [SIGUSR1, SIGUSR2];

/// This one is always blocked, and only a `signalfd` takes it.
pub(super) const OF_FILE: c_int = SIGHUP;

/// Flags of `open`, which are shown by their names.
#[derive(Clone, Copy)]
pub(super) struct OpenFlags(pub(super) c_int);

const OPEN_FLAGS: [(c_int, &str, u64); 7] = [
    (O_CREAT, "O_CREAT", 70),
    (O_EXCL, "O_EXCL", 10),
    (O_TRUNC, "O_TRUNC", 15),
    (O_APPEND, "O_APPEND", 20),
    (O_NOFOLLOW, "O_NOFOLLOW", 10),
    (O_DIRECTORY, "O_DIRECTORY", 5),
    (O_PATH, "O_PATH", 5),
];

impl fmt::Debug for OpenFlags {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(["O_RDONLY", "O_WRONLY", "O_RDWR"][(self.0 & O_ACCMODE) as usize])?;
        OPEN_FLAGS.iter().filter(|it| self.0 & it.0 != 0).try_for_each(|it| write!(f, "|{}", it.1))
    }
}

/// A call that makes a descriptor closes the one that its slot had.
#[derive(Clone, Copy, Debug)]
pub(super) enum Call {
    Close(Slot),
    Duplicate {
        from: Slot,
        slot: Slot,
    },
    Read(Slot, usize),
    Write(Slot, usize),
    Readable(Slot),
    Status(Slot),
    Flags(Slot),
    Poll(Slot),

    Open {
        slot: Slot,
        path: &'static str,
        flags: OpenFlags,
    },
    ReadAt {
        slot: Slot,
        count: usize,
        offset: i64,
    },
    WriteAt {
        slot: Slot,
        count: usize,
        offset: i64,
    },
    Seek {
        slot: Slot,
        offset: i64,
        whence: c_int,
    },
    Resize(Slot, i64),
    Sync(Slot),
    Flock(Slot, c_int),
    Lock {
        slot: Slot,
        kind: c_int,
        start: i64,
        length: i64,
        asks: bool,
    },
    StatusAt {
        path: &'static str,
        follows: bool,
    },
    MakeDirectory(&'static str),
    MakeFifo(&'static str),
    Remove {
        path: &'static str,
        is_directory: bool,
    },
    Rename {
        from: &'static str,
        to: &'static str,
        replaces: bool,
    },
    Link {
        from: &'static str,
        to: &'static str,
        follows: bool,
    },
    Symlink {
        target: &'static str,
        path: &'static str,
    },
    ReadLink(&'static str),
    List(&'static str),

    Pipe(Slot, Slot),
    Pair(Slot, Slot, c_int),
    Event {
        slot: Slot,
        is_semaphore: bool,
    },
    Epoll(Slot),
    Watch {
        epoll: Slot,
        operation: c_int,
        slot: Slot,
        events: c_int,
    },
    Wait(Slot),

    Socket(Slot, c_int),
    UnixSocket(Slot),
    ReuseAddress(Slot),
    /// To one of two addresses, with any port or with that of another socket.
    Bind {
        slot: Slot,
        address: u8,
        port_of: Option<Slot>,
    },
    Listen(Slot, c_int),
    Connect {
        slot: Slot,
        to: Slot,
    },
    Accept {
        from: Slot,
        slot: Slot,
    },
    SendTo {
        slot: Slot,
        to: Slot,
        count: usize,
    },
    Receive {
        slot: Slot,
        count: usize,
        flags: c_int,
    },
    ShutDown(Slot, c_int),
    Error(Slot),
    Peer(Slot),

    Handle {
        signal: c_int,
        is_ignored: bool,
    },
    Block {
        signal: c_int,
        blocks: bool,
    },
    Raise {
        signal: c_int,
        in_thread: bool,
    },
    /// The signals that are pending, and how often each was handled.
    Signals,
    TakeSignal(c_int),
    SignalFile(Slot),
}

impl Call {
    pub(super) const fn suits_closures(&self) -> bool {
        !matches!(
            self,
            Self::MakeFifo(_)
                | Self::UnixSocket(_)
                | Self::Handle { .. }
                | Self::Block { .. }
                | Self::Raise { .. }
                | Self::Signals
                | Self::TakeSignal(_)
                | Self::SignalFile(..)
        )
    }
}

/// Whether `docs/reference/simulated-linux.md` states that these answers to the last of some calls differ. The later calls
/// are then not compared.
pub(super) fn is_stated(calls: &[Call], linux: &str, node: &str) -> bool {
    let is_invalid = |answer: &str| answer.starts_with("Invalid argument");
    let has = |is_meant: fn(&Call) -> bool| calls.iter().any(is_meant);
    let writable = |answer: &str| answer.matches(", 4)").count();
    // Only older kernels reset the peer of a socket that is closed with one empty message unread.
    let has_empty_message = has(|it| matches!(it, Call::Pair(_, _, SOCK_SEQPACKET)))
        && has(|it| matches!(it, Call::Write(_, 0)));
    let events = |answer: &str| i16::from_str_radix(answer.strip_prefix("0x")?, 16).ok();
    match calls.last() {
        Some(Call::Poll(_)) if has_empty_message => {
            events(linux).is_some_and(|linux| events(node) == Some(linux | POLLERR))
        }
        _ if has_empty_message && node.starts_with("Connection reset") => true,
        // A socket of TCP that has listened or connected is used again.
        Some(Call::Bind { slot, .. }) => is_invalid(node) && has_had_peers(calls, *slot),
        Some(Call::Connect { .. }) => {
            is_invalid(linux) && node.starts_with("Operation now in progress")
        }
        // Linux delays the acknowledgement of the end of a stream, and that wakes a writer once more.
        Some(Call::Wait(_)) => {
            has(|it| matches!(it, Call::Socket(_, SOCK_STREAM)))
                && has(|it| matches!(it, Call::ShutDown(_, SHUT_WR)))
                && writable(linux) > writable(node)
        }
        _ => false,
    }
}

/// Whether the socket in a slot has listened, connected or been accepted, also through another of its descriptors.
fn has_had_peers(calls: &[Call], slot: Slot) -> bool {
    let mut slots = vec![slot];
    for call in calls.iter().rev().chain(calls) {
        if let Call::Duplicate { from, slot } = *call
            && (slots.contains(&from) || slots.contains(&slot))
        {
            slots.extend([from, slot]);
        }
    }
    calls.iter().any(|call| match call {
        Call::Listen(slot, _) | Call::Connect { slot, .. } | Call::Accept { slot, .. } => {
            slots.contains(slot)
        }
        _ => false,
    })
}

/// SplitMix64 (Steele, Lea and Flood, 2014), and the slots that have got a descriptor.
struct Dice {
    state: u64,
    used: usize,
}

impl Dice {
    const fn below(&mut self, bound: u64) -> u64 {
        self.state = self.state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.state ^ self.state >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ mixed >> 31) % bound
    }

    const fn percent(&mut self, share: u64) -> bool {
        self.below(100) < share
    }

    const fn pick<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.below(all.len() as u64) as usize]
    }

    fn slot(&mut self) -> Slot {
        self.below(self.used.clamp(1, SLOTS) as u64) as Slot
    }

    fn new_slot(&mut self) -> Slot {
        self.used += 1;
        if self.used <= SLOTS { self.used - 1 } else { self.slot() }
    }

    const fn count(&mut self) -> usize {
        self.pick(&[0, 1, 3, 8, 8, 20, 128])
    }

    const fn offset(&mut self) -> i64 {
        self.pick(&[-1, 0, 0, 2, 5, 30])
    }

    fn of_any_descriptor(&mut self) -> Call {
        let slot = self.slot();
        match self.below(16) {
            0 => Call::Close(slot),
            1 => Call::Duplicate { from: slot, slot: self.new_slot() },
            2..=5 => Call::Read(slot, self.count()),
            6..=10 => Call::Write(slot, self.count()),
            11 => Call::Readable(slot),
            12 => Call::Status(slot),
            13 => Call::Flags(slot),
            _ => Call::Poll(slot),
        }
    }

    fn open(&mut self) -> Call {
        let mut flags = self.pick(&[O_RDONLY, O_WRONLY, O_RDWR, O_RDWR]);
        for (flag, _, share) in OPEN_FLAGS {
            flags |= if self.percent(share) { flag } else { 0 };
        }
        // Linux has changed its answer to the first pair, and leaves the second open.
        flags &= !if flags & O_DIRECTORY != 0 { O_CREAT } else { 0 };
        flags &= !if flags & O_ACCMODE == O_RDONLY { O_TRUNC } else { 0 };
        Call::Open { slot: self.new_slot(), path: self.pick(&PATHS), flags: OpenFlags(flags) }
    }

    fn of_open_files(&mut self) -> Call {
        let slot = self.slot();
        match self.below(10) {
            0 | 1 => self.open(),
            2 => Call::ReadAt { slot, count: self.count(), offset: self.offset() },
            3 => Call::WriteAt { slot, count: self.count(), offset: self.offset() },
            4 => Call::Seek {
                slot,
                offset: self.offset(),
                whence: self.pick(&[SEEK_SET, SEEK_CUR, SEEK_END]),
            },
            5 => Call::Resize(slot, self.offset()),
            6 => Call::Sync(slot),
            7 => Call::Flock(slot, self.pick(&[LOCK_SH, LOCK_EX, LOCK_UN])),
            _ => {
                let (kind, asks) = (self.pick(&[F_RDLCK, F_WRLCK, F_UNLCK]), self.percent(30));
                Call::Lock {
                    slot,
                    kind,
                    start: self.offset(),
                    length: self.offset(),
                    asks: asks && kind != F_UNLCK,
                }
            }
        }
    }

    fn of_names(&mut self) -> Call {
        let (path, other) = (self.pick(&PATHS), self.pick(&PATHS));
        match self.below(20) {
            0..=2 => self.open(),
            3..=5 => Call::StatusAt { path, follows: self.percent(50) },
            6..=8 => Call::MakeDirectory(path),
            9 | 10 => Call::Remove { path, is_directory: self.percent(40) },
            11..=13 => Call::Rename { from: path, to: other, replaces: self.percent(80) },
            14 => Call::Link { from: path, to: other, follows: self.percent(50) },
            15 | 16 => Call::Symlink { target: self.pick(&TARGETS), path },
            17 => Call::ReadLink(path),
            18 if self.percent(40) => Call::MakeFifo(path),
            _ => Call::List(path),
        }
    }

    fn of_epoll(&mut self, edge: c_int) -> Call {
        // Mostly the first slot has an instance.
        let epoll = if self.percent(90) { 0 } else { self.slot() };
        if self.percent(50) {
            return Call::Wait(epoll);
        }
        let operation = self.pick(&[EPOLL_CTL_ADD, EPOLL_CTL_ADD, EPOLL_CTL_MOD, EPOLL_CTL_DEL]);
        let events = self.pick(&[EPOLLIN, EPOLLIN | EPOLLRDHUP, EPOLLOUT, EPOLLIN | EPOLLOUT])
            | self.pick(&[0, edge, edge, EPOLLONESHOT]);
        Call::Watch { epoll, operation, slot: self.slot(), events }
    }

    fn of_pairs(&mut self) -> Call {
        match self.below(8) {
            0..=2 => Call::Pipe(self.new_slot(), self.new_slot()),
            3..=5 => Call::Pair(
                self.new_slot(),
                self.new_slot(),
                self.pick(&[SOCK_STREAM, SOCK_STREAM, SOCK_DGRAM, SOCK_SEQPACKET]),
            ),
            6 => Call::Event { slot: self.new_slot(), is_semaphore: self.percent(30) },
            _ => Call::Epoll(self.new_slot()),
        }
    }

    fn of_connected(&mut self) -> Call {
        let slot = self.slot();
        match self.below(6) {
            0..=2 => Call::Receive {
                slot,
                count: self.count(),
                flags: self.pick(&[0, 0, MSG_PEEK, MSG_WAITALL]),
            },
            3 => Call::ShutDown(slot, self.pick(&[SHUT_RD, SHUT_WR, SHUT_WR, SHUT_RDWR])),
            4 => Call::Error(slot),
            _ => Call::Peer(slot),
        }
    }

    /// A kind of 0 stands for streams of Unix.
    fn socket(&mut self, kind: c_int) -> Call {
        if kind == 0 {
            Call::UnixSocket(self.new_slot())
        } else {
            Call::Socket(self.new_slot(), kind)
        }
    }

    fn of_sockets(&mut self, kind: c_int) -> Call {
        let (slot, other) = (self.slot(), self.slot());
        match self.below(16) {
            0..=2 => self.socket(kind),
            3 if kind == SOCK_STREAM => Call::ReuseAddress(slot),
            3..=5 => Call::Bind {
                slot,
                address: self.below(2) as u8,
                port_of: self.percent(40).then_some(other),
            },
            6..=9 => Call::Connect { slot, to: other },
            _ if kind == SOCK_DGRAM => Call::SendTo { slot, to: other, count: self.count() },
            10 => Call::Listen(slot, self.pick(&[4, 8])),
            _ => Call::Accept { from: other, slot: self.new_slot() },
        }
    }

    fn of_signals(&mut self) -> Call {
        let signal = self.pick(&SIGNALS);
        match self.below(12) {
            0 => Call::Handle { signal, is_ignored: self.percent(50) },
            1..=3 => Call::Block { signal, blocks: self.percent(70) },
            4..=7 => Call::Raise { signal, in_thread: self.percent(50) },
            8 | 9 => Call::Signals,
            10 => Call::TakeSignal(signal),
            _ => Call::Raise { signal: OF_FILE, in_thread: false },
        }
    }

    /// A listener, and a connection to it.
    fn connection(&mut self, kind: c_int) -> [Call; 6] {
        let listener = self.used;
        [
            self.socket(kind),
            Call::Bind { slot: listener, address: 0, port_of: None },
            Call::Listen(listener, 8),
            self.socket(kind),
            Call::Connect { slot: listener + 1, to: listener },
            Call::Accept { from: listener, slot: self.new_slot() },
        ]
    }
}

/// Each sequence has a subject, whose calls mostly meet each other.
pub(super) fn draw(seed: u64) -> Vec<Call> {
    let mut dice = Dice { state: seed.wrapping_mul(0x2545_f491_4f6c_dd1d), used: 0 };
    let subject = seed % 8;
    let kind = [SOCK_STREAM, SOCK_STREAM, SOCK_DGRAM, 0][subject as usize % 4];
    let mut calls = Vec::new();
    match subject {
        0 => calls.extend([dice.open(), dice.open()]),
        1 => {}
        2 => calls.extend([Call::Epoll(dice.new_slot()), dice.of_pairs()]),
        3 => calls.extend([Call::Epoll(dice.new_slot()), Call::SignalFile(dice.new_slot())]),
        _ => {
            calls.push(Call::Epoll(dice.new_slot()));
            calls.extend(dice.connection(kind));
        }
    }

    while calls.len() < LENGTH {
        calls.push(match (subject, dice.below(20)) {
            (0, 0..=9) => dice.of_open_files(),
            (0, 10..=12) | (1, 0..=15) => dice.of_names(),
            (2, 0 | 1) => dice.of_pairs(),
            (3, 0..=12) => dice.of_signals(),
            // Any signal makes Linux look at a `signalfd` again.
            (3, 13 | 14) => dice.of_epoll(0),
            (2 | 4.., 5..=9) => dice.of_epoll(EPOLLET),
            (2 | 4.., 2..=4) => dice.of_connected(),
            (4.., 0 | 1) | (5.., 10..=12) => dice.of_sockets(kind),
            (_, 19) if dice.percent(30) => dice.of_open_files(),
            _ => dice.of_any_descriptor(),
        });
    }
    calls
}
