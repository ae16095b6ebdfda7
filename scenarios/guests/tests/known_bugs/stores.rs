//! Stores that cannot be opened after a crash.

use std::fs::{self, File};
use std::io;
use std::panic::{UnwindSafe, catch_unwind};
use std::path::Path;
use std::time::Duration;

use okaywal::{Configuration, Entry, EntryId, LogManager, SegmentReader, WriteAheadLog};
use synod_test::TaskResult;
use tokio::time::sleep;

use crate::{failure, folder, fresh};

const PAUSE: Duration = Duration::from_millis(200);

fn panic_of(work: impl FnOnce() + UnwindSafe) -> String {
    match catch_unwind(work).expect_err("a panic").downcast::<String>() {
        Ok(text) => *text,
        Err(other) => other.downcast::<&str>().unwrap().to_string(),
    }
}

/// The repair after a crash can shrink a small file, and opening extends it to its initial length again. Unless
/// another repair is due, redb then panics because the header has the shorter length. 1.0.3 extends only new files.
///
/// <https://github.com/cberner/redb/issues/623>
#[test]
fn redb_623() {
    /// The initial length of a file, as the report's panic shows it.
    const SYMPTOM: &str = "right: 1589248";
    fn open_and_insert(path: &Path, key: u64) -> TaskResult<redb1::Database> {
        const TABLE: redb1::TableDefinition<u64, u64> = redb1::TableDefinition::new("numbers");
        let database = redb1::Database::create(path)?;
        let transaction = database.begin_write()?;
        transaction.open_table(TABLE)?.insert(key, key)?;
        transaction.commit()?;
        Ok(database)
    }
    let node = async |_| {
        for key in 0..10 {
            let _database = open_and_insert(Path::new("db"), key)?;
            sleep(PAUSE).await;
        }
        Ok(())
    };
    fresh().nodes(1, node).faults("none").runs(2).run();
    let text = failure(fresh().nodes(1, node).faults("kill"));
    assert!(text.contains("page_manager.rs:244:9") && text.contains(SYMPTOM));

    // A kill leaves what the file holds while it is open. Whether a repair shrinks it depends on which pages are free.
    let path = folder("real").join("db");
    let text = panic_of(|| {
        for key in 0..10 {
            let database = open_and_insert(&path, key).unwrap();
            let killed = fs::read(&path).unwrap();
            drop(database);
            fs::write(&path, killed).unwrap();
            redb1::Database::create(&path).unwrap();
        }
    });
    assert!(text.contains(SYMPTOM));
}

/// A commit extends the file and writes the new length into the header, with no sync between. If a power failure
/// keeps only the header, each later opening panics. Fixed in 4.2.0.
///
/// <https://github.com/cberner/redb/pull/1276>
#[test]
fn redb_1276() {
    const SYMPTOM: &str = "storage.raw_file_len()? >= header.layout().len()";
    fn insert(database: &redb4::Database, size: u64) -> TaskResult {
        const TABLE: redb4::TableDefinition<u64, &[u8]> = redb4::TableDefinition::new("blobs");
        let transaction = database.begin_write()?;
        transaction.open_table(TABLE)?.insert(size, vec![7_u8; size as usize].as_slice())?;
        Ok(transaction.commit()?)
    }
    let node = async |_| {
        // An interrupted creation fails in another way, so the file gets its name only once it is complete.
        if !fs::exists("db")? {
            let file = File::create("new")?;
            redb4::Database::create("new")?;
            file.sync_all()?;
            fs::rename("new", "db")?;
        }
        File::open(".")?.sync_all()?;

        // Closing has trimmed the file. It at least doubles when it grows, so the values must keep pace.
        let database = redb4::Database::open("db")?;
        for size in [15_000, 60_000, 240_000, 960_000] {
            sleep(PAUSE).await;
            insert(&database, size)?;
        }
        std::future::pending().await
    };
    assert!(failure(fresh().nodes(1, node).faults("crash").runs(256)).contains(SYMPTOM));

    // A real file opens if it has nothing of such a commit, but not if it has only the first sector.
    let path = folder("real").join("db");
    let database = redb4::Database::create(&path).unwrap();
    insert(&database, 1).unwrap();
    let before = fs::read(&path).unwrap();
    insert(&database, before.len() as u64).unwrap();
    let after = fs::read(&path).unwrap();
    drop(database);
    fs::write(&path, &before).unwrap();
    redb4::Database::open(&path).unwrap();
    fs::write(&path, [&after[..512], &before[512..]].concat()).unwrap();
    assert!(panic_of(|| drop(redb4::Database::open(&path))).contains(SYMPTOM));
}

/// Reads the old entries, whereas okaywal's `LogVoid` would discard their segments.
#[derive(Debug)]
struct Replay;

impl LogManager for Replay {
    fn recover(&mut self, entry: &mut Entry<'_>) -> io::Result<()> {
        entry.read_all_chunks().map(drop)
    }

    fn checkpoint_to(
        &mut self,
        _: EntryId,
        _: &mut SegmentReader,
        _: &WriteAheadLog,
    ) -> io::Result<()> {
        Ok(())
    }
}

/// A new segment has its name before its header is durable, and one segment without a header makes recovery fail.
#[test]
fn okaywal_reopen() {
    const SEGMENT: usize = 4096;
    /// The error depends on the length with which the crash leaves the segment.
    const SYMPTOMS: [(usize, &str); 2] =
        [(0, "failed to fill whole buffer"), (SEGMENT, "segment file did not contain magic code")];
    fn open_and_append(directory: &Path) -> io::Result<()> {
        let log =
            Configuration::default_for(directory).preallocate_bytes(SEGMENT as u32).open(Replay)?;
        let mut entry = log.begin_entry()?;
        entry.write_chunk(b"entry")?;
        entry.commit()?;
        log.shutdown()
    }
    let node = async |_| Ok(open_and_append(Path::new("."))?);
    let text = failure(fresh().nodes(1, node));
    assert!(SYMPTOMS.iter().any(|(_, symptom)| text.contains(symptom)));

    // On a real disk, an unfinished second segment also blocks the entries that were committed to the first.
    let directory = folder("real");
    open_and_append(&directory).unwrap();
    open_and_append(&directory).unwrap();
    for (length, symptom) in SYMPTOMS {
        fs::write(directory.join("wal-3"), vec![0; length]).unwrap();
        assert!(open_and_append(&directory).unwrap_err().to_string().contains(symptom));
    }
}
