//! Ways to lose data that was acknowledged.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::fs::FileExt as _;

use synod_test::{Test, record};

use super::Version::{Buggy, Fixed};
use super::{pair, sleep_ms, violates};

const PAGE: usize = 4096;
/// Several pages, so that a part of the state can be written or lost.
const STATE: usize = 9000;

/// A counter on disk, which must never fall. `load` gives `None` if it is damaged.
///
/// The node stops at each error that reaches it, since it may then acknowledge nothing more.
fn counter(
    test: Test,
    load: impl Fn() -> io::Result<Option<u8>> + Send + Sync + 'static,
    save: impl Fn(u8) -> io::Result<()> + Send + Sync + 'static,
) -> Test {
    let node = async move |_| {
        let Ok(loaded) = load() else { return Ok(()) };
        record(loaded);
        for count in loaded.unwrap_or(0) + 1..40 {
            sleep_ms(50).await;
            if save(count).is_err() {
                break;
            }
            record(Some(count));
        }
        Ok(())
    };
    test.nodes(1, node)
        .always("durable", |seen: &[Option<u8>]| seen.is_sorted() && !seen.contains(&None))
}

fn sync_directory() -> io::Result<()> {
    File::open(".")?.sync_all()
}

/// Opens or creates a file, and makes its name durable.
fn open(name: &str) -> io::Result<File> {
    let file = File::options().read(true).write(true).create(true).truncate(false).open(name)?;
    sync_directory()?;
    Ok(file)
}

/// Syncs first, because a killed process may have left data that is only in the page cache.
fn read_synced(name: &str) -> io::Result<Vec<u8>> {
    open(name)?.sync_all()?;
    fs::read(name)
}

/// A log holds the bytes 1, 2, 3 and so on, so an entry's position serves as its checksum.
fn last_valid(log: &[u8]) -> u8 {
    log.iter().zip(1..).take_while(|&(&entry, count)| entry == count).count() as u8
}

fn load_log() -> io::Result<Option<u8>> {
    Ok(Some(last_valid(&read_synced("log")?)))
}

fn append(count: u8) -> io::Result<File> {
    let log = open("log")?;
    log.write_all_at(&[count], u64::from(count) - 1)?;
    Ok(log)
}

fn load_state() -> io::Result<Option<u8>> {
    let bytes = read_synced("state")?;
    Ok(match bytes.first() {
        None => Some(0),
        Some(&count) => (bytes == [count; STATE]).then_some(count),
    })
}

fn replace_state(fill: impl FnOnce(&mut File) -> io::Result<()>) -> io::Result<()> {
    fill(&mut File::create("new")?)?;
    fs::rename("new", "state")?;
    sync_directory()
}

/// An entry is acknowledged while it is only in the page cache.
#[test]
fn no_fsync() {
    pair("durable", |test, version| {
        counter(test, load_log, move |count| match version {
            Buggy => append(count).map(drop),
            Fixed => append(count)?.sync_all(),
        })
    });
}

/// The new file's name reaches the disk before its contents do.
#[test]
fn rename_before_fsync() {
    pair("durable", |test, version| {
        counter(test, load_state, move |count| {
            replace_state(|file| {
                file.write_all(&[count; STATE])?;
                if version == Fixed {
                    file.sync_all()?;
                }
                Ok(())
            })
        })
    });
}

/// A power failure undoes a rename whose directory was not synced.
#[test]
fn no_directory_sync() {
    pair("durable", |test, version| {
        counter(test, load_state, move |count| {
            let mut file = File::create("new")?;
            file.write_all(&[count; STATE])?;
            file.sync_all()?;
            fs::rename("new", "state")?;
            if version == Fixed {
                sync_directory()?;
            }
            Ok(())
        })
    });
}

/// After a failed sync Linux marks the pages clean, so a second sync succeeds without writing them.
#[test]
fn fsync_retried() {
    // Such pages outlive the process, so recovery must write them again before it trusts them.
    let load = || {
        open("log")?.write_all(&fs::read("log")?)?;
        load_log()
    };
    pair("durable", |test, version| {
        counter(test.faults("crash disk-fail"), load, move |count| {
            let log = append(count)?;
            match version {
                Buggy => log.sync_all().or_else(|_| log.sync_all()),
                Fixed => log.sync_all(),
            }
        })
    });
}

/// A sync succeeds on a full disk. Only the write's error tells that the new file is incomplete.
#[test]
fn disk_full_ignored() {
    pair("durable", |test, version| {
        counter(test.faults("disk-full"), load_state, move |count| {
            replace_state(|file| {
                let written = file.write_all(&[count; STATE]);
                if version == Fixed {
                    written?;
                }
                file.sync_all()
            })
        })
    });
}

/// The `write` that fills the disk stores what fits, and returns no error.
#[test]
fn short_write() {
    pair("durable", |test, version| {
        counter(test.faults("disk-full"), load_state, move |count| {
            replace_state(|file| {
                match version {
                    Buggy => {
                        let _amount = file.write(&[count; STATE])?;
                    }
                    Fixed => file.write_all(&[count; STATE])?,
                }
                file.sync_all()
            })
        })
    });
}

/// A ticket is issued although its write or sync has failed, so the next boot issues it again.
#[test]
fn ignored_error() {
    pair("unique", |test, version| {
        let node = async move |_| {
            let Ok(log) = open("log") else { return Ok(()) };
            for ticket in log.metadata()?.len().. {
                let saved = log.write_all_at(b"x", ticket).and_then(|()| log.sync_data());
                if version == Fixed && saved.is_err() {
                    break;
                }
                record(ticket);
                sleep_ms(100).await;
            }
            Ok(())
        };
        test.nodes(1, node)
            .faults("crash disk-full disk-fail")
            .always("unique", |seen: &[u64]| seen.is_sorted_by(|a, b| a < b))
    });
}

/// The header names the newest page. Without a sync between their writes, the disk may keep only the header.
#[test]
fn reordered_pages() {
    let load = || {
        let bytes = read_synced("db")?;
        let root = bytes.first().copied().unwrap_or(0);
        let is_intact = root == 0 || bytes.get(usize::from(root) * PAGE) == Some(&root);
        Ok(is_intact.then_some(root))
    };
    pair("durable", |test, version| {
        counter(test, load, move |count| {
            let file = open("db")?;
            file.write_all_at(&[count; PAGE], u64::from(count) * PAGE as u64)?;
            if version == Fixed {
                file.sync_all()?;
            }
            file.write_all_at(&[count], 0)?;
            file.sync_all()
        })
    });
}

/// Recovery trusts the last entry, but a file's length may reach the disk before its data.
#[test]
fn length_before_data() {
    pair("durable", |test, version| {
        let load = move || match version {
            Buggy => Ok(Some(read_synced("log")?.pop().unwrap_or(0))),
            Fixed => load_log(),
        };
        counter(test, load, |count| append(count)?.sync_all())
    });
}

/// After a kill, the node serves an entry that is only in the page cache. Then the power fails.
#[test]
fn no_fsync_at_recovery() {
    pair("durable", |test, version| {
        let load = move || {
            let log = open("log")?;
            if version == Fixed {
                log.sync_all()?;
            }
            Ok(Some(last_valid(&fs::read("log")?)))
        };
        counter(test, load, |count| append(count)?.sync_all())
    });
}

/// To overwrite a header in place is correct only if the disk writes a sector atomically.
#[test]
fn correct_sector() {
    let load = || {
        open("term")?.set_len(512)?;
        let bytes = read_synced("term")?;
        Ok((bytes[..8] == [bytes[0]; 8]).then_some(bytes[0]))
    };
    let save = |count: u8| {
        let file = open("term")?;
        file.write_all_at(&[count; 8], 0)?;
        file.sync_all()
    };
    counter(crate::passing(), load, save).run();
    violates("durable", counter(crate::unshrunk().set("tearing=bytes"), load, save));
}

/// The page cache outlives a process, so a kill loses no write.
#[test]
fn correct_kill() {
    counter(crate::fresh().faults("kill"), load_log, |count| append(count).map(drop)).run();
}
