//! Files that are mapped into memory, and what a power failure leaves of the stores to them.

use std::ffi::c_int;
use std::fmt::Debug;
use std::fs::{self, File};
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::time::Duration;
use std::{io, ptr};

use libc::{MAP_PRIVATE, MAP_SHARED, MS_ASYNC, MS_SYNC, PROT_READ, PROT_WRITE};
use synod_test::{Test, record};

use crate::check;

probes![stores_and_writes, private_stores, later_protection, wrong_mappings];

const PAGE: usize = 4096;

/// Two pages of a file.
struct Map(*mut u8);

impl Map {
    fn new(file: &File, protection: c_int, flags: c_int) -> io::Result<Self> {
        // SAFETY: Linux chooses the address, so the map replaces no other.
        match unsafe {
            libc::mmap(ptr::null_mut(), 2 * PAGE, protection, flags, file.as_raw_fd(), 0)
        } {
            libc::MAP_FAILED => Err(io::Error::last_os_error()),
            address => Ok(Self(address.cast())),
        }
    }

    fn store(&self, place: usize, byte: u8) {
        // SAFETY: the callers stay within the file, and may write.
        unsafe { self.0.add(place).write_volatile(byte) }
    }

    fn load(&self, place: usize) -> u8 {
        // SAFETY: the callers stay within the file.
        unsafe { self.0.add(place).read_volatile() }
    }

    fn sync(&self, place: usize, count: usize, flags: c_int) -> io::Result<c_int> {
        // SAFETY: it changes no memory.
        check(unsafe { libc::msync(self.0.add(place).cast(), count, flags) })
    }
}

impl Drop for Map {
    fn drop(&mut self) {
        // SAFETY: nothing refers to the map.
        unsafe { libc::munmap(self.0.cast(), 2 * PAGE) };
    }
}

fn empty_pages(path: &Path) -> io::Result<File> {
    let file = File::options().read(true).write(true).create_new(true).open(path)?;
    file.set_len(2 * PAGE as u64).map(|()| file)
}

fn stores_and_writes(dir: &Path) -> io::Result<impl Debug> {
    let file = empty_pages(&dir.join("file"))?;
    let [one, other] = [(); 2].map(|()| Map::new(&file, PROT_READ | PROT_WRITE, MAP_SHARED));
    let (one, other) = (one?, other?);

    one.store(1, 7);
    file.write_all_at(&[8], 2)?;
    one.store(PAGE + 1, 9);
    let (seen, synced) = ([other.load(1), other.load(2)], one.sync(0, 1, MS_SYNC)?);
    one.store(3, 6);
    drop([one, other]);

    let bytes = fs::read(dir.join("file"))?;
    Ok((seen, synced, bytes[..4].to_vec(), bytes[PAGE + 1]))
}

fn private_stores(dir: &Path) -> io::Result<impl Debug> {
    let map = Map::new(&empty_pages(&dir.join("file"))?, PROT_READ | PROT_WRITE, MAP_PRIVATE)?;
    map.store(0, 7);
    map.sync(0, PAGE, MS_SYNC)?;
    Ok((map.load(0), fs::read(dir.join("file"))?[0]))
}

fn later_protection(dir: &Path) -> io::Result<impl Debug> {
    let map = Map::new(&empty_pages(&dir.join("file"))?, PROT_READ, MAP_SHARED)?;
    // SAFETY: the page belongs to the map.
    check(unsafe { libc::mprotect(map.0.cast(), PAGE, PROT_READ | PROT_WRITE) })?;
    map.store(0, 7);
    Ok(fs::read(dir.join("file"))?[0])
}

fn wrong_mappings(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    let map = Map::new(&empty_pages(&path)?, PROT_READ, MAP_SHARED)?;
    Ok([
        Map::new(&File::open(&path)?, PROT_WRITE, MAP_SHARED).err(),
        Map::new(&File::options().write(true).open(&path)?, PROT_READ, MAP_SHARED).err(),
        map.sync(1, PAGE, MS_SYNC).err(),
        map.sync(0, PAGE, MS_SYNC | MS_ASYNC).err(),
    ])
}

/// Stores a 1 to each of two pages, and syncs. Returns the failure unless the next boot finds these two bytes.
fn loses(fault: &str, sync: fn(&File, &Map) -> io::Result<c_int>, kept: [u8; 2]) -> Option<String> {
    let node = async move |_| {
        if let Ok(bytes) = fs::read("file") {
            record([bytes[0], bytes[PAGE]]);
            return Ok(());
        }
        let file = empty_pages(Path::new("file"))?;
        file.sync_all().and(File::open(".")?.sync_all())?;

        let map = Map::new(&file, PROT_READ | PROT_WRITE, MAP_SHARED)?;
        map.store(0, 1);
        map.store(PAGE, 1);
        Ok(sync(&file, &map).map(drop)?)
    };

    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("conformance/mapped");
    let folder = folder.join(std::thread::current().name().unwrap());
    _ = fs::remove_dir_all(&folder);
    let test = Test::new().nodes(1, node).always("kept", move |seen: &[[u8; 2]]| seen == [kept]);
    let test = test.faults(&format!("{fault}=n0 at=1s for=1s")).set("loses_all=true requests=1");
    let result = test.runs(1).shrink_for(Duration::ZERO).keep_in(folder).try_run();
    result.err().map(|failure| failure.to_string())
}

#[test]
fn a_power_failure_loses_unsynced_stores() {
    let story = loses("crash", |_, map| map.sync(0, 2 * PAGE, MS_ASYNC), [1, 1]).unwrap();
    assert!(story.contains("has lost unsynced writes to /file"), "{story}");
    assert_eq!(loses("kill", |_, _| Ok(0), [1, 1]), None);
}

#[test]
fn a_sync_keeps_the_stores_that_it_covers() {
    assert_eq!(loses("crash", |_, map| map.sync(0, 2 * PAGE, MS_SYNC), [1, 1]), None);
    assert_eq!(loses("crash", |file, _| file.sync_data().map(|()| 0), [1, 1]), None);
    assert_eq!(loses("crash", |_, map| map.sync(PAGE, 1, MS_SYNC), [0, 1]), None);
}
