//! Finds the binary that `execve` has to run, through the lines `#!` of scripts.

use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use synod_tracer::Error::Errno;
use synod_tracer::libc::*;
use synod_tracer::{At, Executable, Result, memory_file};

use super::paths::Entry;
use super::threads::Thread;

/// Linux reads so much of a file to tell what it is (`BINPRM_BUF_SIZE`), and follows so many scripts.
const HEAD_BYTES: usize = 256;
const MOST_SCRIPTS: usize = 4;

/// The interpreter of a script and its one argument, if it has one. `None` for any other file.
fn interpreter(head: &[u8]) -> Option<Vec<OsString>> {
    let is_blank = |byte: &u8| b" \t".contains(byte);
    let line = head.strip_prefix(b"#!")?.split(|byte| b"\n\0".contains(byte)).next()?;
    let trimmed = |text: &[u8]| {
        let (start, end) =
            (text.iter().position(|it| !is_blank(it))?, text.iter().rposition(|it| !is_blank(it))?);
        Some(OsStr::from_bytes(&text[start..=end]).to_owned())
    };

    let line = trimmed(line)?;
    Some(line.as_bytes().splitn(2, is_blank).filter_map(trimmed).collect())
}

impl Thread {
    pub(super) fn executable_at(
        &self,
        at: At<'_>,
        mut arguments: Vec<OsString>,
    ) -> Result<Executable> {
        let (mut key, mut called) = match at {
            At(fd, path) if fd != AT_FDCWD && path.as_os_str().is_empty() => {
                (self.path_of(fd)?, format!("/dev/fd/{fd}").into())
            }
            At(_, path) => (self.key(at)?, path.as_os_str().to_owned()),
        };
        let name = Path::new(&called).file_name().unwrap_or_default().to_owned();

        for _ in 0..=MOST_SCRIPTS {
            let (entry, head) = self.head_of(&key)?;
            if head.starts_with(b"\x7fELF") {
                return self.binary(&key, entry, name, arguments);
            }

            let words = interpreter(&head).ok_or(Errno(ENOEXEC))?;
            key = self.key(At(AT_FDCWD, Path::new(&words[0])))?;
            let script = std::mem::replace(&mut called, words[0].clone());
            arguments.splice(..arguments.len().min(1), words.into_iter().chain([script]));
        }
        Err(Errno(ELOOP))
    }

    /// The first bytes of a file that may be executed.
    fn head_of(&self, key: &Path) -> Result<(Entry, Vec<u8>)> {
        let entry = self.entry(key)?;
        let status = self.status_of(key, entry);
        if status.kind != S_IFREG || status.mode & 0o111 == 0 {
            return Err(Errno(EACCES));
        }

        if let Entry::File(inode) = entry {
            return Ok((
                entry,
                self.machine().lock().disk.image.contents(inode).read(0, HEAD_BYTES),
            ));
        }
        let mut head = vec![0; HEAD_BYTES];
        let count = self.open_real(key)?.read_at(&mut head, 0)?;
        head.truncate(count);
        Ok((entry, head))
    }

    fn binary(
        &self,
        key: &Path,
        entry: Entry,
        name: OsString,
        arguments: Vec<OsString>,
    ) -> Result<Executable> {
        let Entry::File(inode) = entry else {
            let path = self.real(key).ok_or(Errno(ENOENT))?;
            return Ok(Executable { path, copy: None, name, arguments });
        };

        let contents = self.machine().lock().disk.image.contents(inode).clone();
        let copy = memory_file()?;
        copy.set_len(contents.length())?;
        for part in contents.stored(0..contents.length()) {
            copy.write_all_at(
                &contents.read(part.start, (part.end - part.start) as usize),
                part.start,
            )?;
        }
        Ok(Executable { path: self.absolute(key), copy: Some(copy), name, arguments })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::interpreter;

    proptest! {
        #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn the_rest_of_the_first_line_is_one_argument(
            path in "/[a-z/é]{1,9}", argument in "([a-z-]([a-z \t]{0,5}[a-z])?)?", blanks in "[ \t]{0,3}", noise: Vec<u8>,
        ) {
            let head = [format!("#!{blanks}{path} {blanks}{argument}{blanks}\n").as_bytes(), &noise].concat();
            let words = Vec::from_iter([path, argument].into_iter().filter(|it| !it.is_empty()).map(Into::into));
            prop_assert_eq!(interpreter(&head), Some(words));
            prop_assert_eq!(interpreter(format!("#!{blanks}\n/bin/sh").as_bytes()), None);
            prop_assert!(interpreter(&[b"#!", &noise[..]].concat()).is_none_or(|words| !words.is_empty()));
        }
    }
}
