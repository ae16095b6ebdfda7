//! Files, directories and their locks.

use std::ffi::{OsString, c_int, c_short};
use std::fmt::Debug;
use std::fs::{self, File, Permissions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::mem::MaybeUninit;
use std::ops::Range;
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt, PermissionsExt, symlink};
use std::path::Path;
use std::time::{Duration, SystemTime};
use std::{ptr, thread};

use crate::{MOMENT, c_path, check};

probes![
    plain_write_read,
    plain_append,
    plain_hole,
    plain_set_len,
    plain_create_new,
    plain_missing,
    plain_rename_over_open,
    plain_unlink_open,
    plain_directories,
    plain_copy,
    plain_seek,
    plain_flock,
    plain_wrong_mode,
    file_age,
    file_set_modified,
    file_modified_rises,
    file_mode,
    file_links,
    real_links,
    file_under_file,
    #[ignore = "needs $ALL_PROBES"]
    file_direct_unaligned,
    #[ignore = "needs $ALL_PROBES"]
    file_direct_switched,
    file_ofd_lock,
    file_ofd_ranges,
    file_sparse_gigabyte,
    #[ignore = "needs $ALL_PROBES"]
    file_punch_hole,
    file_truncate,
    file_close_twice,
    file_symlink,
    file_free_space,
    file_mmap,
];

/// Opens a file for reading and writing, and creates it if it is missing.
pub(crate) fn open(path: &Path) -> io::Result<File> {
    File::options().read(true).write(true).create(true).truncate(false).open(path)
}

pub(crate) fn names_in(dir: &Path) -> io::Result<Vec<OsString>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(dir)? {
        names.push(entry?.file_name());
    }
    names.sort();
    Ok(names)
}

/// Calls `fcntl` with a lock, and returns the lock as Linux leaves it.
fn lock_command(
    file: &File,
    command: c_int,
    kind: c_int,
    bytes: Range<i64>,
) -> io::Result<libc::flock> {
    let mut lock = libc::flock {
        l_type: kind as c_short,
        l_whence: libc::SEEK_SET as c_short,
        l_start: bytes.start,
        l_len: bytes.end - bytes.start,
        l_pid: 0,
    };
    assert!(matches!(command, libc::F_OFD_SETLK | libc::F_OFD_GETLK));
    // SAFETY: both commands take a pointer to a `flock`.
    check(unsafe { libc::fcntl(file.as_raw_fd(), command, &raw mut lock) })?;
    Ok(lock)
}

/// An empty range reaches to the end of the file.
fn set_lock(file: &File, kind: c_int, bytes: Range<i64>) -> io::Result<()> {
    lock_command(file, libc::F_OFD_SETLK, kind, bytes).map(drop)
}

fn plain_write_read(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    fs::write(&path, "xy")?;
    fs::read(&path)
}

fn plain_append(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    fs::write(&path, "x")?;
    let mut file = File::options().append(true).open(&path)?;
    file.rewind()?;
    file.write_all(b"y")?;
    fs::read(&path)
}

fn plain_hole(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    open(&path)?.write_all_at(b"x", 3)?;
    fs::read(&path)
}

fn plain_set_len(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    fs::write(&path, "abc")?;
    let file = open(&path)?;
    file.set_len(1)?;
    file.set_len(3)?;
    fs::read(&path)
}

fn plain_create_new(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    File::create_new(&path)?;
    Ok(File::create_new(&path).map(drop))
}

fn plain_missing(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    Ok([
        File::open(&path).map(drop),
        File::create(dir.join("missing/file")).map(drop),
        fs::remove_file(&path),
        fs::rename(&path, dir.join("other")),
    ])
}

fn plain_rename_over_open(dir: &Path) -> io::Result<impl Debug> {
    let (old, new) = (dir.join("old"), dir.join("new"));
    fs::write(&old, "old")?;
    fs::write(&new, "new")?;
    let replaced = File::open(&old)?;
    fs::rename(&new, &old)?;
    Ok((io::read_to_string(replaced)?, fs::read_to_string(&old)?))
}

fn plain_unlink_open(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    let mut file = open(&path)?;
    fs::remove_file(&path)?;
    file.write_all(b"x")?;
    file.rewind()?;
    io::read_to_string(file)
}

fn plain_directories(dir: &Path) -> io::Result<impl Debug> {
    let (old, new) = (dir.join("old"), dir.join("new"));
    fs::create_dir_all(old.join("inner"))?;
    fs::write(old.join("inner/file"), "")?;
    let misuses = (fs::remove_dir(&old), fs::read(&old));
    fs::rename(&old, &new)?;
    let moved = names_in(&new.join("inner"))?;
    fs::remove_dir_all(&new)?;
    Ok((misuses, moved, fs::exists(&new)?))
}

fn plain_copy(dir: &Path) -> io::Result<impl Debug> {
    let (original, copy) = (dir.join("original"), dir.join("copy"));
    fs::write(&original, "abc")?;
    Ok((fs::copy(&original, &copy)?, fs::read(&copy)?))
}

fn plain_seek(dir: &Path) -> io::Result<impl Debug> {
    let mut file = open(&dir.join("file"))?;
    file.write_all(b"abc")?;
    let from_end = file.seek(SeekFrom::End(-1))?;
    let of_clone = file.try_clone()?.stream_position()?;
    let before_start = file.seek(SeekFrom::Current(-9));
    Ok((from_end, of_clone, before_start))
}

fn plain_flock(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    let (holder, rival) = (open(&path)?, open(&path)?);
    holder.lock()?;
    let while_held = rival.try_lock();
    drop(holder);
    Ok((while_held, rival.try_lock()))
}

fn plain_wrong_mode(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    Ok((File::create(&path)?.read(&mut [0]), File::open(&path)?.write(b"x")))
}

fn file_age(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    fs::write(&path, "x")?;
    let modified = fs::metadata(&path)?.modified()?;
    let distance = modified.elapsed().unwrap_or_else(|ahead| ahead.duration());
    Ok(distance < Duration::from_secs(3_600))
}

fn file_set_modified(dir: &Path) -> io::Result<impl Debug> {
    let mut file = open(&dir.join("file"))?;
    // Whole seconds, because file systems differ in resolution.
    let past = SystemTime::UNIX_EPOCH + Duration::from_secs(1_000_000);
    file.set_modified(past)?;
    let read_back = file.metadata()?.modified()?;
    file.write_all(b"x")?;
    Ok((read_back, file.metadata()?.modified()? > past))
}

fn file_modified_rises(dir: &Path) -> io::Result<impl Debug> {
    let mut file = open(&dir.join("file"))?;
    let created = file.metadata()?.modified()?;
    // The clock of a file system may tick as rarely as every two seconds.
    for _ in 0..150 {
        thread::sleep(MOMENT);
        file.write_all(b"x")?;
        if file.metadata()?.modified()? > created {
            return Ok(true);
        }
    }
    Ok(false)
}

fn file_mode(dir: &Path) -> io::Result<impl Debug> {
    let file = open(&dir.join("file"))?;
    file.set_permissions(Permissions::from_mode(0o444))?;
    Ok(file.metadata()?.permissions())
}

/// Start scripts find their homes in this way. Each Linux has such links among its libraries and its programs.
fn real_links(_: &Path) -> io::Result<impl Debug> {
    let mut links = Vec::new();
    for path in ["/bin", "/bin/sh", "/lib", "/lib64/ld-linux-x86-64.so.2"] {
        let status = fs::symlink_metadata(path)?;
        links.push((
            status.is_symlink().then_some(status.len()),
            fs::read_link(path).ok(),
            fs::canonicalize(path)?,
        ));
    }
    assert!(links.iter().any(|(length, ..)| length.is_some()));

    let mut listed = 0;
    for entry in fs::read_dir("/")? {
        listed += usize::from(entry?.file_type()?.is_symlink());
    }
    Ok((links, listed))
}

fn file_links(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    open(&path)?;
    fs::hard_link(&path, dir.join("link"))?;
    Ok(fs::metadata(&path)?.nlink())
}

fn file_under_file(dir: &Path) -> io::Result<impl Debug> {
    open(&dir.join("file"))?;
    Ok(["file/inner", "file/", "missing/../file"].map(|name| File::open(dir.join(name)).map(drop)))
}

fn file_direct_unaligned(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    open(&path)?;
    let mut file = File::options()
        .write(true)
        .custom_flags(libc::O_DIRECT)
        .open(&path)
        .map_err(|_| io::Error::other("the file system has no O_DIRECT"))?;
    let written = file.write(b"abc");
    written.err().ok_or_else(|| {
        io::Error::other("the file system does not enforce the alignment of O_DIRECT")
    })
}

/// A store turns the flag off for the last bytes of a file.
fn file_direct_switched(dir: &Path) -> io::Result<impl Debug> {
    file_direct_unaligned(dir)?;
    let mut file = open(&dir.join("file"))?;
    let mut results = Vec::new();
    for flags in [libc::O_DIRECT, 0] {
        // SAFETY: the command takes a number.
        check(unsafe { libc::fcntl(file.as_raw_fd(), libc::F_SETFL, flags) })?;
        results.push(file.write(b"abc"));
    }
    Ok(results)
}

fn file_ofd_lock(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    let (holder, rival) = (open(&path)?, open(&path)?);
    set_lock(&holder, libc::F_WRLCK, 0..0)?;
    let while_held = set_lock(&rival, libc::F_WRLCK, 0..0);
    drop(holder);
    Ok((while_held, set_lock(&rival, libc::F_WRLCK, 0..0)))
}

fn file_ofd_ranges(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    let (holder, rival) = (open(&path)?, open(&path)?);
    set_lock(&holder, libc::F_WRLCK, 0..10)?;
    let adjacent = set_lock(&rival, libc::F_WRLCK, 10..20);
    let overlapping = set_lock(&rival, libc::F_RDLCK, 9..11);
    set_lock(&holder, libc::F_UNLCK, 4..6)?;
    let in_gap = set_lock(&rival, libc::F_WRLCK, 4..6);
    let rest = lock_command(&rival, libc::F_OFD_GETLK, libc::F_WRLCK, 7..8)?;
    set_lock(&holder, libc::F_RDLCK, 0..4)?;
    let shared = set_lock(&rival, libc::F_RDLCK, 0..4);
    Ok((adjacent, overlapping, in_gap, (rest.l_type, rest.l_start, rest.l_len), shared))
}

fn file_sparse_gigabyte(dir: &Path) -> io::Result<impl Debug> {
    let file = open(&dir.join("file"))?;
    file.set_len(1 << 30)?;
    let mut middle = [1; 4];
    file.read_exact_at(&mut middle, 1 << 29)?;
    Ok((file.metadata()?.len(), middle))
}

fn file_punch_hole(dir: &Path) -> io::Result<impl Debug> {
    let mut file = open(&dir.join("file"))?;
    file.write_all(&[1; 8192])?;
    let mode = libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_KEEP_SIZE;
    // SAFETY: the call takes no pointer.
    let punched = check(unsafe { libc::fallocate(file.as_raw_fd(), mode, 0, 4096) });
    if punched.as_ref().is_err_and(|error| error.raw_os_error() == Some(libc::EOPNOTSUPP)) {
        return Err(io::Error::other("the file system cannot punch holes"));
    }
    let mut edge = [9; 2];
    file.read_exact_at(&mut edge, 4095)?;
    Ok((punched, file.metadata()?.len(), edge))
}

fn file_truncate(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    let name = c_path(&path);
    // SAFETY: `name` is a C string.
    let truncate = |length| check(unsafe { libc::truncate(name.as_ptr(), length) });
    let missing = truncate(0);
    fs::write(&path, "abc")?;
    truncate(1)?;
    truncate(2)?;
    Ok((missing, truncate(-1), fs::read(&path)?))
}

fn file_close_twice(dir: &Path) -> io::Result<impl Debug> {
    let file = open(&dir.join("file"))?;
    // Linux hands out the lowest free number, so no other test gets this one between the calls.
    // SAFETY: the command takes a number.
    let high = check(unsafe { libc::fcntl(file.as_raw_fd(), libc::F_DUPFD_CLOEXEC, 1000) })?;
    // SAFETY: nothing else owns the descriptor.
    let close = || check(unsafe { libc::close(high) });
    Ok((close(), close()))
}

fn file_symlink(dir: &Path) -> io::Result<impl Debug> {
    let [folder, link, dangling, cycle] =
        ["folder", "link", "dangling", "cycle"].map(|it| dir.join(it));
    fs::create_dir(&folder)?;
    symlink("folder", &link)?;
    symlink("link/../missing", &dangling)?;
    symlink(&cycle, &cycle)?;
    fs::write(link.join("file"), "text")?;

    let kinds = [fs::metadata(&link)?.is_dir(), fs::symlink_metadata(&link)?.is_symlink()];
    let errors = [fs::read(&dangling).err(), fs::read(&cycle).err(), symlink("other", &link).err()];
    let resolved = fs::canonicalize(link.join("file"))? == fs::canonicalize(folder.join("file"))?;
    fs::write(&dangling, "through")?;
    fs::rename(&link, dir.join("moved"))?;
    let target = fs::read_link(dir.join("moved"))?;
    fs::remove_file(dir.join("moved"))?;
    Ok((kinds, errors, resolved, target, names_in(dir)?, fs::read(folder.join("file"))?))
}

fn file_free_space(dir: &Path) -> io::Result<impl Debug> {
    let (name, mut space) = (c_path(dir), MaybeUninit::uninit());
    // SAFETY: `name` is a C string, and `space` has room for the result.
    check(unsafe { libc::statvfs(name.as_ptr(), space.as_mut_ptr()) })
}

fn file_mmap(dir: &Path) -> io::Result<impl Debug> {
    let mut file = open(&dir.join("file"))?;
    file.write_all(b"x")?;
    // SAFETY: Linux chooses the address, so the map replaces no other.
    let map = unsafe {
        libc::mmap(ptr::null_mut(), 1, libc::PROT_READ, libc::MAP_SHARED, file.as_raw_fd(), 0)
    };
    if map == libc::MAP_FAILED {
        return Err(io::Error::last_os_error());
    }
    // SAFETY: nothing refers to the map.
    check(unsafe { libc::munmap(map, 1) })
}
