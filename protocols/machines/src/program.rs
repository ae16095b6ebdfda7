//! A program that a node executes, and the lines that it prints.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fmt;
use std::path::PathBuf;

use crate::Uncompared;

/// An empty directory of the node. No real user has it, so it hides nothing.
pub(crate) const HOME: &str = "/home/synod-node";

/// Each is a real process, and has a real thread in the test.
pub(crate) const MOST_PROCESSES: u32 = 4096;

/// The whole environment, unless a test adds to it. Python would otherwise hold its output back.
const ENVIRONMENT: [[&str; 2]; 5] = [
    ["HOME", HOME],
    ["LANG", "C.UTF-8"],
    ["PATH", "/usr/local/bin:/usr/bin:/bin"],
    ["PYTHONUNBUFFERED", "1"],
    ["TZ", "UTC"],
];

/// An executable file with its arguments, environment and files, for `Test::programs`.
///
/// ```
/// # use machines as synod_test;
/// let server = synod_test::Program::new("target/debug/store")
///     .args(["--config", "store.toml"])
///     .env("RUST_LOG", "info")
///     .file("store.toml", "listen = '0.0.0.0:7000'");
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct Program {
    pub(crate) path: PathBuf,
    pub(crate) arguments: Vec<OsString>,
    pub(crate) environment: BTreeMap<OsString, OsString>,
    /// A directory has no contents.
    pub(crate) files: BTreeMap<PathBuf, Option<Vec<u8>>>,
    pub(crate) user: Option<String>,
    pub(crate) memory: u64,
    pub(crate) processes: u32,
}

impl Program {
    /// As in a shell, a name without a slash is looked up in the `PATH` of the test.
    pub fn new(path: impl Into<PathBuf>) -> Self {
        Self {
            path: path.into(),
            arguments: Vec::new(),
            environment: ENVIRONMENT.map(|[name, value]| (name.into(), value.into())).into(),
            files: BTreeMap::new(),
            user: None,
            memory: 8 << 30,
            processes: 256,
        }
    }

    /// Adds one argument. No shell splits or expands it.
    pub fn arg(self, argument: impl AsRef<OsStr>) -> Self {
        self.args([argument])
    }

    /// Adds arguments.
    pub fn args(mut self, arguments: impl IntoIterator<Item = impl AsRef<OsStr>>) -> Self {
        self.arguments.extend(arguments.into_iter().map(|it| it.as_ref().to_owned()));
        self
    }

    /// Sets a variable. A program inherits none from the test, because they would change its runs.
    pub fn env(mut self, name: impl AsRef<OsStr>, value: impl AsRef<OsStr>) -> Self {
        self.environment.insert(name.as_ref().to_owned(), value.as_ref().to_owned());
        self
    }

    /// Puts a file on the node's disk before its first boot, with the directories above it. Later boots see what the
    /// program has made of it.
    pub fn file(mut self, path: impl Into<PathBuf>, contents: impl Into<Vec<u8>>) -> Self {
        self.files.insert(path.into(), Some(contents.into()));
        self
    }

    /// The same for an empty directory. It hides a real one of that name, such as the data of an installed server.
    pub fn directory(mut self, path: impl Into<PathBuf>) -> Self {
        self.files.insert(path.into(), None);
        self
    }

    /// Runs it as this user, and not as root. The node gets the user if its `/etc/passwd` lacks it. The working directory,
    /// the home directory and the files that the test has put on the disk belong to that user.
    ///
    /// # Panics
    /// If the name could not stand in `/etc/passwd`.
    #[track_caller]
    pub fn user(mut self, name: &str) -> Self {
        assert!(
            Self::is_user(name),
            "the user is {name:?}, but must be a name such as \"postgres\""
        );
        self.user = Some(name.to_owned());
        self.env("USER", name).env("LOGNAME", name)
    }

    pub(crate) fn is_user(name: &str) -> bool {
        let is_allowed = |letter: char| letter.is_alphanumeric() || "._-".contains(letter);
        !name.is_empty() && name.chars().all(is_allowed)
    }

    /// Sets the bytes of memory that its machine has, by default 8 GiB. The test fails if its processes together use more.
    ///
    /// # Panics
    /// Below 16 MiB.
    #[track_caller]
    pub fn memory(mut self, bytes: u64) -> Self {
        assert!(
            bytes >= 16 << 20,
            "the memory is {bytes} bytes, but must be at least 16 MiB, as in `512 << 20`"
        );
        self.memory = bytes;
        self
    }

    /// Sets how many processes its machine can have at once, by default 256. The test fails if the program starts more.
    ///
    /// # Panics
    /// Unless the number is from 1 to 4096.
    #[track_caller]
    pub fn processes(mut self, most: u32) -> Self {
        assert!(
            (1..=MOST_PROCESSES).contains(&most),
            "the limit is {most} processes, but must be from 1 to {MOST_PROCESSES}"
        );
        self.processes = most;
        self
    }
}

/// A line that a [`Program`] has written to its standard output or error. Each is a [record](crate::record), so an
/// invariant over `&[Line]` sees those of all nodes in their order.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Line {
    /// The number of the node.
    pub node: usize,
    /// The text, without its line break and without the codes for colours.
    pub text: String,
    pub(crate) actor: Uncompared<Option<String>>,
}

impl fmt::Debug for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}: {:?}", self.node, self.text)
    }
}
