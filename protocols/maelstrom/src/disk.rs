//! The disk of a program: values that it writes as lines, and a folder. A crash keeps of both what was synced.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::{fs, io};

use serde_json::Value;
use sim_core::message::{self, Stored};

use crate::exact;
use crate::home::home;

/// The most bytes in the folder of a node.
const MOST_BYTES: u64 = 16 << 20;

type Files = BTreeMap<PathBuf, Arc<[u8]>>;

#[derive(Clone, Debug, Hash)]
pub(crate) enum Record {
    /// A value as JSON, and whether it replaces those before it.
    Value(Arc<str>, bool),
    /// The whole folder; files that did not change share their bytes with the record before.
    Folder(Files),
}

impl message::Record for Record {
    const KINDS: &'static [&'static str] = &["write"];

    fn kind(&self) -> usize {
        0
    }
}

/// The disk in one life of a node.
pub(crate) struct Disk {
    pub(crate) folder: PathBuf,
    synced: Files,
    written: Vec<Record>,
}

impl Disk {
    /// Makes the folder as it was synced last. Returns the values too.
    pub(crate) fn restore(stored: &[Stored<Record>]) -> Result<(Self, Vec<Value>), String> {
        static LIVES: AtomicU64 = AtomicU64::new(0);
        let folder = home()?.folder.join(format!("disk-{}", LIVES.fetch_add(1, Ordering::Relaxed)));
        let (mut values, mut synced) = (Vec::new(), Files::new());
        for record in stored {
            match record {
                Stored::Intact(Record::Value(text, replaces)) => {
                    values.truncate(if *replaces { 0 } else { usize::MAX });
                    values.extend(exact::parse(text));
                }
                Stored::Intact(Record::Folder(files)) => synced.clone_from(files),
                Stored::Damaged => {}
            }
        }
        let write = |(name, bytes): (&PathBuf, &Arc<[u8]>)| {
            let file = folder.join(name);
            fs::create_dir_all(file.with_file_name("")).and_then(|()| fs::write(file, bytes))
        };
        let made = fs::create_dir(&folder).and_then(|()| synced.iter().try_for_each(write));
        made.map_err(|error| format!("cannot get its folder: {error}"))?;
        Ok((Self { folder, synced, written: Vec::new() }, values))
    }

    pub(crate) fn write(&mut self, body: &Value) {
        self.written
            .push(Record::Value(exact::text(&body["value"]).into(), body["replace"] == true));
    }

    /// The records of a sync, at least one, and how many bytes of files have changed.
    pub(crate) fn sync(&mut self) -> Result<(Vec<Record>, usize), String> {
        let mut files = Files::new();
        gather(&self.folder, Path::new(""), &mut files, &mut 0)
            .map_err(|error| format!("cannot sync its folder: {error}"))?;
        let mut changed = 0;
        for (name, bytes) in &mut files {
            match self.synced.get(name) {
                Some(before) if before == bytes => *bytes = Arc::clone(before),
                _ => changed += bytes.len(),
            }
        }
        if files != self.synced || self.written.is_empty() {
            self.written.push(Record::Folder(files.clone()));
            self.synced = files;
        }
        Ok((std::mem::take(&mut self.written), changed))
    }
}

fn gather(root: &Path, below: &Path, files: &mut Files, size: &mut u64) -> io::Result<()> {
    for entry in fs::read_dir(root.join(below))? {
        let entry = entry?;
        let (name, about) = (below.join(entry.file_name()), entry.metadata()?);
        if about.is_dir() {
            gather(root, &name, files, size)?;
        } else if about.is_file() {
            *size += about.len();
            if *size > MOST_BYTES {
                return Err(io::Error::other(format!("it has more than {} MiB", MOST_BYTES >> 20)));
            }
            files.insert(name, fs::read(entry.path())?.into());
        }
    }
    Ok(())
}

impl Drop for Disk {
    fn drop(&mut self) {
        // What stays goes when Synod ends.
        let _ = fs::remove_dir_all(&self.folder);
    }
}
