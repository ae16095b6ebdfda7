//! What the real disk has at a path. A runtime asks for thousands of paths, and each has several directories above it.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use synod_tracer::Result;
use synod_tracer::libc::S_IXUSR;

#[derive(Clone)]
pub(super) enum RealName {
    Directory,
    Link(PathBuf),
    /// Also a device or a pipe. It was last written so many seconds after 1970.
    File {
        length: u64,
        is_executable: bool,
        modified: u32,
    },
}

impl RealName {
    pub(super) fn at(path: &Path, follows: bool) -> Result<Self> {
        let metadata = if follows { fs::metadata(path) } else { fs::symlink_metadata(path) }?;
        Ok(if metadata.is_dir() {
            Self::Directory
        } else if metadata.is_symlink() {
            Self::Link(fs::read_link(path)?)
        } else {
            let is_executable = metadata.mode() & S_IXUSR != 0;
            Self::File { length: metadata.len(), is_executable, modified: metadata.mtime() as u32 }
        })
    }
}

/// The answers that one start of a node has had, by the names on its disk.
pub(super) type RealNames = BTreeMap<OsString, Result<RealName>>;
