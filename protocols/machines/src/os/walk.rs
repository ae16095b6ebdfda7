//! Finds the name on the disk that a path means, through `..` and symbolic links.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};

use synod_tracer::Error::Errno;
use synod_tracer::libc::{AT_FDCWD, ELOOP, ENAMETOOLONG, ENOENT, ENOTDIR};
use synod_tracer::{At, Result};

use super::paths::Entry;
use super::threads::Thread;
use crate::disk::is_within;

/// The most bytes of one name (`NAME_MAX`).
const LONGEST_NAME: usize = 255;

/// The most symbolic links on the way to one file (path_resolution(7)).
const MOST_LINKS: u32 = 40;

/// What a path ends with. Only a name can be created, removed or renamed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Last {
    Name,
    /// A name and a slash, which only a directory may have.
    Slash,
    Dot,
    Dots,
    Root,
}

impl Last {
    pub(super) fn of(path: &Path) -> Self {
        let bytes = path.as_os_str().as_bytes();
        match bytes.rsplit(|byte| *byte == b'/').find(|part| !part.is_empty()) {
            None => Self::Root,
            Some(b".") => Self::Dot,
            Some(b"..") => Self::Dots,
            Some(_) if bytes.ends_with(b"/") => Self::Slash,
            Some(_) => Self::Name,
        }
    }

    pub(super) const fn is_name(self) -> bool {
        matches!(self, Self::Name | Self::Slash)
    }
}

impl Thread {
    /// The one name of a path on the disk. Within the working directory it is relative, so that stories are the same in
    /// every checkout, and `synod_test::fs` means the same file.
    pub(super) fn key(&self, at: At<'_>) -> Result<PathBuf> {
        let key = self.resolve_path(at, true)?;
        if Last::of(at.1) == Last::Slash && self.entry(&key).is_ok_and(|it| it != Entry::Directory)
        {
            return Err(Errno(ENOTDIR));
        }
        Ok(key)
    }

    /// The same for a call that looks at a symbolic link itself. A slash after the link still means its target.
    pub(super) fn key_of_link(&self, at: At<'_>) -> Result<PathBuf> {
        if Last::of(at.1) == Last::Slash { self.key(at) } else { self.key_of_name(at) }
    }

    /// The same for a call that creates, removes or renames the last name.
    pub(super) fn key_of_name(&self, at: At<'_>) -> Result<PathBuf> {
        self.resolve_path(at, false)
    }

    fn resolve_path(&self, At(directory, path): At<'_>, follows_last: bool) -> Result<PathBuf> {
        if path.as_os_str().is_empty() {
            return Err(Errno(ENOENT));
        }
        let mut whole = self.machine().system().directory.clone();
        if directory != AT_FDCWD && path.is_relative() {
            whole.push(self.path_of(directory)?);
        } else if self.is_of_program() {
            whole.push(&self.process.inherited().directory);
        }

        self.walk(&mut whole, path, follows_last, &mut 0)?;
        Ok(self.key_of(&whole))
    }

    /// Moves an absolute path along another, as path_resolution(7) says. `links` counts the symbolic links that have been followed.
    fn walk(
        &self,
        whole: &mut PathBuf,
        path: &Path,
        follows_last: bool,
        links: &mut u32,
    ) -> Result {
        if path.has_root() {
            whole.push("/");
        }
        let parts = path.as_os_str().as_bytes().split(|byte| *byte == b'/');
        let mut parts = parts.filter(|part| !part.is_empty()).peekable();
        while let Some(part) = parts.next() {
            if matches!(part, b"." | b"..") {
                self.check_directory(&self.key_of(whole))?;
                if part == b".." {
                    whole.pop();
                }
                continue;
            }
            if part.len() > LONGEST_NAME {
                return Err(Errno(ENAMETOOLONG));
            }

            whole.push(OsStr::from_bytes(part));
            if (follows_last || parts.peek().is_some())
                && let Some(target) = self.link_at(&self.key_of(whole))
            {
                *links += 1;
                if *links > MOST_LINKS {
                    return Err(Errno(ELOOP));
                }
                whole.pop();
                self.walk(whole, &target, true, links)?;
            }
        }
        Ok(())
    }

    pub(super) fn check_directory(&self, key: &Path) -> Result {
        if self.entry(key)? == Entry::Directory { Ok(()) } else { Err(Errno(ENOTDIR)) }
    }

    fn key_of(&self, whole: &Path) -> PathBuf {
        let working = &self.machine().system().directory;
        if is_within(whole, working) {
            whole.strip_prefix(working).unwrap_or(whole).to_owned()
        } else if whole.as_os_str().as_encoded_bytes().ends_with(b"/") {
            whole.components().collect()
        } else {
            whole.to_owned()
        }
    }
}
