//! Finds the name on the disk that a path means, through `..` and the node's symbolic links.

use std::path::{Component, Path, PathBuf};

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

impl Thread {
    /// The one name of a path on the disk. Within the working directory it is relative, so that stories are the same in
    /// every checkout, and `synod_test::fs` means the same file.
    pub(super) fn key(&self, at: At<'_>) -> Result<PathBuf> {
        self.resolve_path(at, true)
    }

    /// The same for a call that means a symbolic link itself, and not its target.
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

        let must_be_directory = path.as_os_str().as_encoded_bytes().ends_with(b"/");
        self.walk(&mut whole, path, follows_last || must_be_directory, &mut 0)?;
        let key = self.key_of(&whole);
        if must_be_directory && self.entry(&key).is_ok_and(|entry| entry != Entry::Directory) {
            return Err(Errno(ENOTDIR));
        }
        Ok(key)
    }

    /// Moves an absolute path along another. `links` counts the symbolic links that have been followed.
    fn walk(
        &self,
        whole: &mut PathBuf,
        path: &Path,
        follows_last: bool,
        links: &mut u32,
    ) -> Result {
        let has_links = !self.machine().lock().disk.link_targets.is_empty();
        let mut parts = path.components().peekable();
        while let Some(part) = parts.next() {
            match part {
                Component::ParentDir if self.entry(&self.key_of(whole))? != Entry::Directory => {
                    return Err(Errno(ENOTDIR));
                }
                Component::ParentDir => _ = whole.pop(),
                Component::CurDir => {}
                Component::Normal(name) if name.len() > LONGEST_NAME => {
                    return Err(Errno(ENAMETOOLONG));
                }
                part => whole.push(part),
            }

            if has_links
                && (follows_last || parts.peek().is_some())
                && let Some(target) = self.own_link(&self.key_of(whole))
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

    /// The target of a symbolic link that the node has made.
    pub(super) fn own_link(&self, key: &Path) -> Option<PathBuf> {
        let disk = &self.machine().lock().disk;
        disk.link_targets.get(&disk.image.get(key)?).cloned()
    }
}
