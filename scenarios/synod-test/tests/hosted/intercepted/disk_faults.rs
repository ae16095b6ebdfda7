//! What power failures and errors do to the sectors and pages of a file.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _};

use sampling::size;
use synod_test::{Test, record};
use tokio::time::{Duration, sleep};

use crate::{fails, folder, fresh, unshrunk};

const SECTOR: usize = 512;

/// A node makes a durable sector of ones, and calls `work` a second later. After a restart it records the file.
fn after(work: fn(&File) -> io::Result<()>) -> Test {
    fresh().nodes(1, async move |_| {
        if let Ok(bytes) = fs::read("file") {
            record(bytes);
            return Ok(());
        }
        let file = File::create("file")?;
        file.write_all_at(&[1; SECTOR], 0)?;
        file.sync_all()?;
        File::open(".")?.sync_all()?;
        sleep(Duration::from_secs(1)).await;
        Ok(work(&file)?)
    })
}

#[test]
fn each_sector_has_any_of_its_versions_under_any_length() {
    let mut test = after(|file| {
        file.write_all_at(&[2; SECTOR * 2], 0)?;
        file.write_all_at(&[3; SECTOR], 0)
    });
    const ALL: [&[u8]; 9] =
        [&[1], &[2], &[3], &[1, 0], &[2, 0], &[3, 0], &[1, 2], &[2, 2], &[3, 2]];
    let is = |file: &[u8], sectors: &[u8]| {
        file == Vec::from_iter(sectors.iter().map(|byte| [*byte; SECTOR])).concat()
    };
    for sectors in ALL {
        test = test.sometimes(format!("{sectors:?}").leak(), move |seen: &[Vec<u8>]| {
            is(&seen[0], sectors)
        });
    }
    test.always("no other", move |seen: &[Vec<u8>]| {
        seen.iter().all(|file| *file == seen[0]) && ALL.iter().any(|sectors| is(&seen[0], sectors))
    })
    .faults("crash=n0 at=2s for=1ms crash=n0 at=3s for=1ms")
    .runs(size(128, 400))
    .run();
}

#[test]
fn a_sector_that_is_written_after_a_truncation_has_no_old_bytes() {
    after(|_| fs::write("file", [7]))
        .faults("crash=n0 at=2s for=1ms")
        .always("whole", |seen: &[Vec<u8>]| !seen[0].starts_with(&[7, 1]))
        .sometimes("the old length", |seen: &[Vec<u8>]| seen[0].starts_with(&[7, 0]))
        .run();
}

#[test]
fn a_removal_can_overtake_a_rename() {
    let node = async |_| {
        if fs::exists("ready")? {
            record([fs::exists("old")?, fs::exists("current")?]);
            return Ok(());
        }
        ["ready", "old", "new"].iter().try_for_each(|name| fs::write(name, ""))?;
        File::open(".")?.sync_all()?;
        fs::rename("new", "current")?;
        Ok(fs::remove_file("old")?)
    };
    let test = || {
        unshrunk()
            .nodes(1, node)
            .faults("crash=n0 at=1s for=1ms")
            .always("one", |seen: &[[bool; 2]]| seen != [[false; 2]])
    };
    fails(test(), &["`one` is violated", "/current"]);
    test().set("tearing=prefix").runs(size(4, 40)).run();
}

#[test]
fn a_failed_sync_is_reported_once_to_each_descriptor_and_loses_its_pages() {
    let work = |file: &File| {
        let other = File::open("file")?;
        file.write_all_at(&[2; SECTOR], 0)?;
        record(
            [file, file, &other, &other]
                .map(|it| it.sync_all().err().and_then(|error| error.raw_os_error())),
        );
        Ok(())
    };
    let test = || {
        after(work)
            .faults("disk-fail=n0 at=500ms for=1s kill=n0 at=2s for=1ms crash=n0 at=3s for=1ms")
            .always("EIO", |seen: &[[Option<i32>; 4]]| seen == [[Some(5), None, Some(5), None]])
            .runs(8)
    };
    test().always("lost", |seen: &[Vec<u8>]| seen.iter().all(|file| *file == [1; SECTOR])).run();
    test()
        .set("stale_pages=true")
        .sometimes("cached, then lost", |seen: &[Vec<u8>]| seen == [[2; SECTOR], [1; SECTOR]])
        .run();
}

const PAGE: usize = 4096;

/// Writes twos to the first page in the usual way, and threes to the second through `O_DSYNC`.
fn write_plainly_and_synchronously(file: &File) -> io::Result<()> {
    const O_DSYNC: i32 = 0o10_000;
    file.write_all_at(&[2; SECTOR], 0)?;
    let synchronous = File::options().write(true).custom_flags(O_DSYNC).open("file")?;
    synchronous.write_all_at(&[3; SECTOR], PAGE as u64)
}

fn has_only_the_synchronous_write(seen: &[Vec<u8>]) -> bool {
    seen.iter().all(|file| file[..SECTOR] == [1; SECTOR] && file[PAGE..] == [3; SECTOR])
}

#[test]
fn a_synchronous_write_makes_no_other_page_durable() {
    after(write_plainly_and_synchronously)
        .faults("crash=n0 at=2s for=1ms")
        .set("loses_all=true")
        .always("only that", has_only_the_synchronous_write)
        .sometimes("a restart", |seen: &[Vec<u8>]| !seen.is_empty())
        .runs(4)
        .run();
}

#[test]
fn a_failed_sync_does_not_undo_an_earlier_synchronous_write() {
    let work = |file: &File| {
        write_plainly_and_synchronously(file)?;
        std::thread::sleep(Duration::from_secs(1));
        record(file.sync_all().is_err());
        Ok(())
    };
    after(work)
        .faults("disk-fail=n0 at=1700ms for=1s crash=n0 at=3s for=1ms")
        .always("EIO", |seen: &[bool]| seen == [true])
        .always("only that", has_only_the_synchronous_write)
        .sometimes("a restart", |seen: &[Vec<u8>]| !seen.is_empty())
        .runs(4)
        .run();
}

#[test]
fn a_full_disk_takes_all_of_a_small_new_file_or_nothing() {
    let work = |file: &File| {
        file.set_len(0)?;
        record(file.write_at(&[2; 34], 0).unwrap_or(0));
        Ok(())
    };
    after(work)
        .faults("disk-full=n0 at=500ms for=1s")
        .always("whole", |seen: &[usize]| seen.iter().all(|it| [0, 34].contains(it)))
        .sometimes("refused", |seen: &[usize]| seen.contains(&0))
        .runs(8)
        .run();
}

#[test]
fn a_full_disk_takes_whole_pages_and_then_only_overwrites() {
    let work = |file: &File| {
        record(file.write_at(&[2; 9000], 0)?);
        let more = file.write_at(&[2; 9000], 9000).err().map(|error| error.kind());
        record(
            more == Some(ErrorKind::StorageFull)
                && file.write_at(b"x", 0).is_ok()
                && file.sync_all().is_ok(),
        );
        Ok(())
    };
    after(work)
        .faults("disk-full=n0 at=500ms for=1s")
        .always("short", |seen: &[usize]| [SECTOR, 4096, 8192].contains(&seen[0]))
        .sometimes("two pages", |seen: &[usize]| seen == [8192])
        .eventually("full", |seen: &[bool]| seen == [true])
        .runs(16)
        .run();
}

#[test]
fn a_wipe_and_a_lying_disk_lose_what_was_synced() {
    let node = async |_| {
        record(fs::exists("file")?);
        sleep(Duration::from_secs(1)).await;
        File::create("file")?;
        Ok(File::open(".")?.sync_all()?)
    };
    let test = |faults| {
        unshrunk()
            .nodes(1, node)
            .faults(faults)
            .always("kept", |seen: &[bool]| seen != [false; 2])
            .runs(size(2, 8))
    };
    test("crash=n0 at=2s for=1ms").run();
    for faults in ["wipe=n0 at=2s for=1ms", "disk-lie=n0 at=0s for=3s crash=n0 at=2s for=1ms"] {
        fails(test(faults), &["`kept` is violated"]);
    }
}

#[test]
fn like_writes_are_one_line_of_a_story() {
    let work = |file: &File| {
        (0..56).try_for_each(|page| file.write_all_at(&[0; 4096], page * 4096))?;
        Err(io::Error::other("done"))
    };
    fails(after(work).faults("none"), &["56 times: writes to /file 4096 bytes at 0 … 225280\n"]);
}

#[test]
fn a_long_story_keeps_its_records_and_drops_calls_on_files() {
    let work = |file: &File| {
        for round in 0..40 {
            file.write_all_at(&[round], 0)?;
            file.sync_all()?;
            record(round);
        }
        Err(io::Error::other("done"))
    };
    let story = fails(after(work).faults("none"), &["events are left out"]);
    assert_eq!(story.matches("n0  records").count(), 40);
}

/// Release 0.1.7 saved the file for this code.
#[test]
fn a_case_of_an_earlier_release_keeps_its_tearing() {
    fn open() -> io::Result<File> {
        let file = File::options().write(true).create(true).truncate(false).open("term")?;
        File::open(".")?.sync_all()?;
        Ok(file)
    }
    let node = async |_| {
        open()?.set_len(512)?;
        open()?.sync_all()?;
        let bytes = fs::read("term")?;
        record(bytes[..8] == [bytes[0]; 8]);
        for term in bytes[0] + 1..40 {
            sleep(Duration::from_millis(50)).await;
            let file = open()?;
            file.write_all_at(&[term; 8], 0)?;
            file.sync_all()?;
        }
        Ok(())
    };
    let test = fresh().nodes(1, node).always("durable", |seen: &[bool]| !seen.contains(&false));
    fs::create_dir_all(folder()).unwrap();
    fs::write(folder().join("durable.toml"), include_str!("torn-0.1.7.toml")).unwrap();
    fails(test.runs(0), &["`durable` is violated", "A kept case", "but for the torn"]);
}
