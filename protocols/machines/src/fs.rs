//! Files with the signatures of `tokio::fs`. Each node has its own, and begins with none.
//!
//! A crash keeps what was synced, and any of the sectors that were written later.
//! As on Linux, a new, renamed or removed name is durable only once its directory is synced.

use std::ffi::OsString;
use std::future::poll_fn;
use std::io::{self, ErrorKind, SeekFrom};
use std::path::{Component, Path, PathBuf};
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};

use crate::disk::shown;
use crate::disk::{Change, DIRECTORY};
use crate::file::OpenFile;
use crate::logs::tell;
use crate::machine::Machine;
use sim_core::machine::{Act, FileCall};

/// The one name of a path. The working directory is the root.
fn normal(path: impl AsRef<Path>) -> PathBuf {
    let mut normal = PathBuf::new();
    for part in path.as_ref().components() {
        match part {
            Component::Normal(name) => normal.push(name),
            Component::ParentDir => _ = normal.pop(),
            _ => {}
        }
    }
    normal
}

/// How a file is opened.
#[derive(Clone, Debug, Default)]
pub struct OpenOptions {
    read: bool,
    write: bool,
    append: bool,
    truncate: bool,
    create: bool,
    create_new: bool,
}

macro_rules! options {
    ($($name:ident)*) => {$(
        #[doc = concat!("See [`std::fs::OpenOptions::", stringify!($name), "`].")]
        pub const fn $name(&mut self, $name: bool) -> &mut Self {
            self.$name = $name;
            self
        }
    )*};
}

impl OpenOptions {
    /// Options that are all false.
    pub fn new() -> Self {
        Self::default()
    }

    options!(read write append truncate create create_new);

    /// Opens a file, or a directory in order to sync it.
    pub async fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        let (machine, path) = (Machine::current(), normal(path));
        let (writes, creates) = (self.write || self.append, self.create || self.create_new);
        if !writes && (creates || self.truncate || !self.read)
            || self.append && self.truncate && !self.create_new
        {
            return Err(ErrorKind::InvalidInput.into());
        }
        let found = machine.lock().disk.image.find(&path);
        let inode = match found {
            Ok(_) if self.create_new => {
                return Err(io::Error::new(
                    ErrorKind::AlreadyExists,
                    format!("/{} exists", path.display()),
                ));
            }
            Ok(DIRECTORY) if writes => return Err(ErrorKind::IsADirectory.into()),
            Err(_) if creates => {
                machine.check_room(&path)?;
                machine.lock().disk.create(&path)
            }
            found => found?,
        };
        let file =
            File { open: OpenFile::new(&machine, path, inode), position: 0, options: self.clone() };
        if self.truncate && file.open.length() > 0 {
            file.set_len(0).await?;
        }
        Ok(file)
    }
}

/// An open file.
#[derive(Debug)]
pub struct File {
    open: OpenFile,
    position: u64,
    options: OpenOptions,
}

impl File {
    /// Opens a file for reading.
    pub async fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        Self::options().read(true).open(path).await
    }

    /// Creates or truncates a file, for writing.
    pub async fn create(path: impl AsRef<Path>) -> io::Result<Self> {
        Self::options().write(true).create(true).truncate(true).open(path).await
    }

    /// Creates a file that does not exist.
    pub async fn create_new(path: impl AsRef<Path>) -> io::Result<Self> {
        Self::options().read(true).write(true).create_new(true).open(path).await
    }

    /// Options that are all false.
    pub fn options() -> OpenOptions {
        OpenOptions::new()
    }

    /// Waits until the earlier writes to this file are durable.
    pub async fn sync_all(&self) -> io::Result<()> {
        self.open.announce_sync();
        let mark = self.open.begin_sync()?;
        poll_fn(|cx| self.open.machine.lock().disk.poll_durable(mark, cx)).await;
        self.open.end_sync();
        Ok(())
    }

    /// The same as [`sync_all`](Self::sync_all).
    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync_all().await
    }

    /// Truncates it, or extends it with zeros.
    pub async fn set_len(&self, len: u64) -> io::Result<()> {
        self.check_writable()?;
        self.open.resize(len)
    }

    /// Its length and kind.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        Ok(Metadata { len: self.open.length(), is_dir: self.open.inode == DIRECTORY })
    }

    fn check_writable(&self) -> io::Result<()> {
        if !self.options.write && !self.options.append {
            return Err(io::Error::other("the file is not open for writing"));
        }
        Ok(())
    }

    fn put(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if bytes.is_empty() {
            return Ok(0);
        }
        self.check_writable()?;
        let start = if self.options.append { self.open.length() } else { self.position };
        let count = self.open.write(start, bytes)?;
        self.position = start + count as u64;
        Ok(count)
    }

    fn fill(&mut self, buf: &mut ReadBuf<'_>) -> io::Result<()> {
        if self.open.inode == DIRECTORY {
            return Err(ErrorKind::IsADirectory.into());
        } else if !self.options.read {
            return Err(io::Error::other("the file is not open for reading"));
        }
        let bytes = self.open.read(self.position, buf.remaining());
        buf.put_slice(&bytes);
        self.position += bytes.len() as u64;
        Ok(())
    }
}

impl AsyncRead for File {
    fn poll_read(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Poll::Ready(self.fill(buf))
    }
}

impl AsyncWrite for File {
    fn poll_write(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        Poll::Ready(self.put(buf))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

impl AsyncSeek for File {
    fn start_seek(mut self: Pin<&mut Self>, position: SeekFrom) -> io::Result<()> {
        let position = match position {
            SeekFrom::Start(at) => Some(at),
            SeekFrom::End(by) => self.open.length().checked_add_signed(by),
            SeekFrom::Current(by) => self.position.checked_add_signed(by),
        };
        self.position = position.ok_or(ErrorKind::InvalidInput)?;
        Ok(())
    }

    fn poll_complete(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<u64>> {
        Poll::Ready(Ok(self.position))
    }
}

/// The length and the kind of a file.
#[derive(Clone, Debug)]
pub struct Metadata {
    len: u64,
    is_dir: bool,
}

#[expect(clippy::len_without_is_empty, reason = "as in std")]
impl Metadata {
    /// The length in bytes.
    pub const fn len(&self) -> u64 {
        self.len
    }

    /// Whether it is a directory.
    pub const fn is_dir(&self) -> bool {
        self.is_dir
    }

    /// Whether it is a file.
    pub const fn is_file(&self) -> bool {
        !self.is_dir
    }
}

/// The length and the kind of a file.
pub async fn metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    File::open(path).await?.metadata().await
}

/// Whether a path exists.
pub async fn try_exists(path: impl AsRef<Path>) -> io::Result<bool> {
    Ok(File::open(path).await.is_ok())
}

/// Reads a whole file.
pub async fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let mut file = File::open(path).await?;
    let mut bytes = vec![0; file.open.length() as usize];
    file.fill(&mut ReadBuf::new(&mut bytes))?;
    Ok(bytes)
}

/// Reads a whole file as UTF-8.
pub async fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    String::from_utf8(read(path).await?)
        .map_err(|error| io::Error::new(ErrorKind::InvalidData, error))
}

/// Replaces the contents of a file, without a sync.
pub async fn write(path: impl AsRef<Path>, contents: impl AsRef<[u8]>) -> io::Result<()> {
    let (mut file, mut rest) = (File::create(path).await?, contents.as_ref());
    while !rest.is_empty() {
        rest = &rest[file.put(rest)?..];
    }
    Ok(())
}

/// Renames a file atomically, and replaces the file `to`.
pub async fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    let (from, to) = (normal(from), normal(to));
    Machine::current().lock().disk.rename(&from, Some(&to))?;
    tell(|| Act::File(shown(&from), FileCall::Rename(shown(&to))));
    Ok(())
}

/// Removes a file.
pub async fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    let path = normal(path);
    Machine::current().lock().disk.rename(&path, None)?;
    tell(|| Act::File(shown(&path), FileCall::Remove));
    Ok(())
}

/// Creates a directory and its parents. Creating a file does that too.
pub async fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    let (machine, path) = (Machine::current(), normal(path));
    let disk = &mut machine.lock().disk;
    match disk.image.find(&path) {
        Ok(DIRECTORY) => {}
        Ok(_) => return Err(ErrorKind::AlreadyExists.into()),
        Err(_) => disk.change(Change::Create(path, DIRECTORY)),
    }
    Ok(())
}

/// Lists a directory, by name.
pub async fn read_dir(path: impl AsRef<Path>) -> io::Result<ReadDir> {
    let names = Machine::current().lock().disk.image.list(&normal(&path))?;
    let entries: Vec<DirEntry> =
        names.iter().map(|name| DirEntry(path.as_ref().join(name))).collect();
    Ok(ReadDir(entries.into_iter()))
}

/// The entries of a directory.
#[derive(Debug)]
pub struct ReadDir(std::vec::IntoIter<DirEntry>);

impl ReadDir {
    /// The next entry.
    pub async fn next_entry(&mut self) -> io::Result<Option<DirEntry>> {
        Ok(self.0.next())
    }
}

/// An entry of a directory.
#[derive(Debug)]
pub struct DirEntry(PathBuf);

impl DirEntry {
    /// The path of the directory, with the name.
    pub fn path(&self) -> PathBuf {
        self.0.clone()
    }

    /// The name alone.
    pub fn file_name(&self) -> OsString {
        self.0.file_name().unwrap_or_default().to_owned()
    }
}
