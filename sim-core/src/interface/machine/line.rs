//! The lines of a node's story, as data. Their `Display` is the text that traces show.

use std::fmt;

use crate::values::id::NodeId;

/// Something that a node does beside its messages and timers.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Line {
    /// What it does.
    pub act: Act,
    /// The name of the process that does it, unless that is the first of its machine.
    pub process: Option<String>,
}

/// What a node does. Data is quoted already, or stands as its length.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Act {
    /// Anything that no reader of a trace treats apart, in words.
    Other(String),
    /// A program writes a line to its output.
    Prints(String),
    /// A call on the file at this path.
    File(String, FileCall),
    /// All files are synced.
    SyncsDisk,
    /// It reads from a connection: the peer, and the data.
    Receives(String, String),
    /// A write to this peer takes only the first of these two numbers of bytes.
    SendsPart(String, [usize; 2]),
    /// It resets a connection: the peer, and the reason.
    Resets(String, String),
    /// What a power failure has taken from its disk.
    Loses(DiskLoss),
    /// A client begins or ends the operation with this place in the history, in words.
    Operation(usize, Stage, String),
    /// A closure begins the operation with this number.
    Begins(u64),
    /// A fault sends it a signal, such as `SIGTERM`.
    Signalled(String),
    /// One of its processes is killed.
    Killed,
    /// Its first process has ended, for this reason.
    Ends(String),
    /// It fails the run, as by a panic or a fatal signal.
    Fails(String),
    /// A client is done with an operation. Only the kernel needs to know.
    StopsWaiting,
    /// It tells a checker of its duties. Only that needs to know.
    ReportsDuty,
}

/// How far an operation of a client has come.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Stage {
    /// The client asks this host.
    Asked(NodeId),
    /// It has succeeded.
    Succeeded,
    /// It has failed, and certainly had no effect.
    Failed,
    /// It has failed, and may have had an effect.
    Unknown,
}

/// A call on a file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum FileCall {
    /// It reads this data at this offset.
    Read(String, u64),
    /// It writes this data at this offset.
    Write(String, u64),
    /// It creates a regular file, or else an entry of this kind, such as a `pipe`.
    Create(Option<&'static str>),
    /// It creates a symbolic link to this path.
    Symlink(String),
    /// It creates another name for the file at this path.
    Link(String),
    /// It renames the file to this path.
    Rename(String),
    /// It removes the name.
    Remove,
    /// It sets the length.
    SetLength(u64),
    /// A sync has succeeded.
    Sync,
    /// An `open` fails because the file exists, or because it does not.
    CannotOpen {
        /// Whether it exists.
        exists: bool,
    },
    /// The call with this verb fails, because the disk is full.
    DiskFull(&'static str),
    /// A sync fails.
    CannotSync {
        /// Whether that drops data which a later sync does not write.
        drops_pages: bool,
    },
}

/// What a power failure has taken from a disk.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum DiskLoss {
    /// All that was written is still there.
    Nothing,
    /// The last changes of the directory entries with these paths.
    Names(Vec<String>),
    /// The last writes to this file, and what is left of the first of them.
    Writes(String, Option<String>),
    /// Some sectors of this file, and which.
    Sectors(String, String),
}

/// A segment of a TCP connection.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Segment {
    /// The bytes that it carries, with escapes for all but printable ASCII.
    Data(String),
    /// It carries nothing that can be shown; these words say what it is.
    Other(String),
}

impl From<Act> for Line {
    fn from(act: Act) -> Self {
        Self { act, process: None }
    }
}

impl Line {
    /// Calls `change` on each text that a program has a say in.
    pub(crate) fn change_texts(&mut self, change: &mut dyn FnMut(&mut String)) {
        let mut texts = Vec::from_iter(&mut self.process);
        match &mut self.act {
            Act::Other(text)
            | Act::Operation(.., text)
            | Act::Prints(text)
            | Act::SendsPart(text, _)
            | Act::Signalled(text)
            | Act::Fails(text)
            | Act::Ends(text) => texts.push(text),
            Act::Receives(one, other)
            | Act::Resets(one, other)
            | Act::Loses(DiskLoss::Sectors(one, other)) => texts.extend([one, other]),
            Act::File(path, call) => {
                texts.push(path);
                texts.extend(call.text_mut());
            }
            Act::Loses(DiskLoss::Names(paths)) => texts.extend(paths),
            Act::Loses(DiskLoss::Writes(path, torn)) => {
                texts.push(path);
                texts.extend(torn);
            }
            Act::Loses(DiskLoss::Nothing)
            | Act::SyncsDisk
            | Act::Begins(_)
            | Act::Killed
            | Act::StopsWaiting
            | Act::ReportsDuty => {}
        }
        texts.into_iter().for_each(change);
    }
}

impl FileCall {
    const fn text_mut(&mut self) -> Option<&mut String> {
        match self {
            Self::Read(text, _)
            | Self::Write(text, _)
            | Self::Symlink(text)
            | Self::Link(text)
            | Self::Rename(text) => Some(text),
            Self::Create(_)
            | Self::Remove
            | Self::SetLength(_)
            | Self::Sync
            | Self::CannotOpen { .. }
            | Self::DiskFull(_)
            | Self::CannotSync { .. } => None,
        }
    }

    fn write(&self, path: &str, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Read(data, at) => write!(f, "reads from {path} {data} at {at}"),
            Self::Write(data, at) => write!(f, "writes to {path} {data} at {at}"),
            Self::Create(None) => write!(f, "creates {path}"),
            Self::Create(Some(kind)) => write!(f, "creates the {kind} {path}"),
            Self::Symlink(target) => write!(f, "creates {path} as a link to {target}"),
            Self::Link(file) => write!(f, "links {path} to {file}"),
            Self::Rename(to) => write!(f, "renames {path} to {to}"),
            Self::Remove => write!(f, "removes {path}"),
            Self::SetLength(length) => write!(f, "sets the length of {path} to {length}"),
            Self::Sync => write!(f, "has synced {path}"),
            Self::CannotOpen { exists: true } => write!(f, "cannot open {path}: it exists already"),
            Self::CannotOpen { exists: false } => {
                write!(f, "cannot open {path}: it does not exist")
            }
            Self::DiskFull(verb) => write!(f, "cannot {verb} {path}: the disk is full (ENOSPC)"),
            Self::CannotSync { drops_pages: false } => write!(f, "cannot sync {path} (EIO)"),
            Self::CannotSync { drops_pages: true } => write!(
                f,
                "cannot sync {path} (EIO); its dirty pages are dropped, and no later sync writes them"
            ),
        }
    }
}

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.process {
            Some(process) => write!(f, "{}\tin process {process}", self.act),
            None => self.act.fmt(f),
        }
    }
}

impl fmt::Display for Act {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Other(words) | Self::Operation(.., words) => f.write_str(words),
            Self::Prints(text) => write!(f, "prints: {text}"),
            Self::File(path, call) => call.write(path, f),
            Self::SyncsDisk => f.write_str("has synced its whole disk"),
            Self::Receives(peer, data) => write!(f, "reads from {peer} {data}"),
            Self::SendsPart(peer, [count, wanted]) => {
                write!(
                    f,
                    "writes to {peer} only {count} of {wanted} bytes: the send buffer is full"
                )
            }
            Self::Resets(peer, reason) => write!(f, "resets a connection with {peer}: {reason}"),
            Self::Loses(loss) => write!(f, "has lost {loss}"),
            Self::Begins(number) => write!(f, "begins operation {number}"),
            Self::Signalled(signal) => write!(f, "gets {signal}"),
            Self::Killed => f.write_str("died of SIGKILL"),
            Self::Ends(reason) => write!(f, "ends: {reason}"),
            Self::Fails(reason) => write!(f, "fails: {reason}"),
            Self::StopsWaiting => f.write_str("is no longer awaited"),
            Self::ReportsDuty => f.write_str("reports on its calm phase"),
        }
    }
}

impl fmt::Display for DiskLoss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nothing => f.write_str("nothing from its disk"),
            Self::Names(paths) => write!(
                f,
                "unsynced creations, renames or removals of {}: the directory was not synced since",
                paths.join(", ")
            ),
            Self::Writes(path, None) => write!(f, "unsynced writes to {path}"),
            Self::Writes(path, Some(torn)) => {
                write!(f, "unsynced writes to {path}, but for {torn}")
            }
            Self::Sectors(path, which) => write!(f, "unsynced writes to {path}: {which}"),
        }
    }
}

impl fmt::Display for Segment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Data(bytes) => write!(f, "TCP segment \"{bytes}\""),
            Self::Other(words) => write!(f, "TCP segment {words}"),
        }
    }
}
