//! The result folder of a sweep: its path, its locks and atomic writes.
//!
//! The folder's name is a digest of what was run, without the seeds: the same experiment goes to
//! the same place. From then on its id is the one in its manifest, since another build may have more
//! settings to digest. A file appears under its name when it is complete and on the disk; what grows
//! with the runs are the parts, in a folder of their own, where one sweep writes at a time.

use std::convert::Infallible;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::hash::{Hash as _, Hasher as _};
use std::io::{self, BufWriter, Write as _};
use std::path::{Path, PathBuf};

use serde::Serialize;
use serde_json::Value as Json;
use sim_core::digest::Digest;

use crate::base::error::Error;
use crate::base::key;
use crate::base::pool::in_order;
pub(crate) use crate::base::values::pretty;
use crate::runs::plan::Plan;

/// The name of this build, for people who ask what made a result: what `SYNOD_VERSION` was when it
/// was compiled, as in `0.1.5+1a2b3c4`, or else the version of the package. Nothing is refused for it.
pub const ENGINE: &str = match option_env!("SYNOD_VERSION") {
    Some(name) if !name.is_empty() => name,
    _ => env!("CARGO_PKG_VERSION"),
};

/// The form of a manifest and of the folder around it.
pub(crate) const SCHEMA: &str = "synod.sweep/1";

/// Where results go by default.
pub(crate) const RESULTS: &str = "results";

/// The file that the folder of a sweep is known by.
pub(crate) const MANIFEST: &str = "manifest.json";

/// The digest of everything that is run, as eight hexadecimal digits.
pub fn id(plan: &Plan) -> String {
    // As that of a list of all texts, which is not made: there may be many points.
    let mut digest = Digest::default();
    digest.write_usize(plan.points.len());
    let text = |at: usize| {
        let (point, mut resolved) = (&plan.points[at], plan.points[at].resolved());
        // A program is known by the digests of its files, wherever they are.
        if crate::load::program::has_folder(Some(point.entry.name)) {
            key::FOLDER.slot(&mut resolved).take();
        }
        // It only names settings that are there anyway.
        if let Some(protocol) = key::PROTOCOL.slot(&mut resolved).as_object_mut() {
            protocol.remove(crate::load::identity::RESOLVED_FROM);
        }
        (point, canonical(&resolved))
    };
    let Ok(()) = in_order(plan.points.len(), text, |(point, text)| {
        (point.scenario.as_str(), text).hash(&mut digest);
        Ok::<(), Infallible>(())
    });
    format!("{:08x}", digest.finish() >> 32)
}

/// The id of the newest folder of an experiment, and the one after it. Where a build made other runs of
/// it than the one before, its folder stands beside the other's: `ID`, `ID-2`, `ID-3`.
pub(crate) fn newest(out: &Path, name: &str, id: &str) -> [String; 2] {
    let mut ids = ids(out, name, id);
    let free = ids.pop().expect("the last has no folder");
    match ids.pop() {
        Some(newest) => [newest, free],
        None => [free, format!("{id}-2")],
    }
}

/// The ids of all those folders, and then the first that has none.
pub(crate) fn ids(out: &Path, name: &str, id: &str) -> Vec<String> {
    let mut ids = vec![id.to_owned()];
    while ids.last().is_some_and(|last| out.join(name).join(last).exists()) {
        ids.push(format!("{id}-{}", ids.len() + 1));
    }
    ids
}

/// The folders of all sweeps of an experiment, in the order of their names.
pub(crate) fn folders(out: &Path, name: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(out.join(name)).into_iter().flatten().flatten();
    let mut folders: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
    folders.retain(|dir| !is_set_aside(dir));
    folders.sort();
    folders
}

/// In the name of a folder whose runs a later version replaced, before the name of that version.
const SET_ASIDE: &str = ".before-";

/// A free name beside a folder, for its runs once this version replaces them.
#[cfg(feature = "command-line")]
pub(crate) fn aside(dir: &Path) -> PathBuf {
    let mut name = dir.as_os_str().to_owned();
    name.push(format!("{SET_ASIDE}{}", slug(ENGINE)));
    let mut path = PathBuf::from(&name);
    let mut number = 1;
    while path.exists() {
        number += 1;
        let mut numbered = name.clone();
        numbered.push(format!("-{number}"));
        path = numbered.into();
    }
    path
}

/// Whether a later version replaced the runs of this folder. Such a folder is read only when it is named.
pub(crate) fn is_set_aside(dir: &Path) -> bool {
    dir.file_name().is_some_and(|name| name.to_string_lossy().contains(SET_ASIDE))
}

/// JSON with its keys in order, whatever order the library keeps them in.
fn canonical(value: &Json) -> String {
    match value {
        Json::Object(fields) => {
            let mut fields: Vec<_> =
                fields.iter().map(|(key, value)| format!("{key:?}:{}", canonical(value))).collect();
            fields.sort();
            format!("{{{}}}", fields.join(","))
        }
        Json::Array(items) => {
            let items: Vec<_> = items.iter().map(canonical).collect();
            format!("[{}]", items.join(","))
        }
        plain => plain.to_string(),
    }
}

/// The name of the folder of these scenarios.
pub(crate) fn folder_name(plan: &Plan) -> String {
    let names: Vec<String> = plan.scenarios.iter().map(|scenario| slug(&scenario.name)).collect();
    let joined = names.join("_");
    match names.len() {
        1 => joined,
        _ if joined.len() <= LONGEST_NAME => joined,
        count => {
            let first: String = names[0].chars().take(LONGEST_NAME - 20).collect();
            format!("{first}-and-{}-more", count - 1)
        }
    }
}

const LONGEST_NAME: usize = 64;

/// A name as a folder may safely bear it: 1 to 64 letters, digits, `_`, `.` and `-`, without a dot
/// at either end. Names that are taken get an underscore.
pub(crate) fn slug(name: &str) -> String {
    let safe = |c: char| if c.is_ascii_alphanumeric() || "_.-".contains(c) { c } else { '-' };
    let slug: String = name.chars().take(LONGEST_NAME).map(safe).collect();
    match slug.trim_matches('.') {
        "" => "unnamed".to_owned(),
        slug if is_taken(slug) => format!("_{slug}"),
        slug => slug.to_owned(),
    }
}

/// Whether a folder may not be called this: Windows keeps these names for devices, with any ending, and
/// `latest` leads to the newest results.
fn is_taken(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let stem = name.split('.').next().unwrap_or_default();
    let is_port = |stem: &str| {
        matches!(stem.as_bytes(), [b'c', b'o', b'm', b'0'..=b'9'] | [b'l', b'p', b't', b'0'..=b'9'])
    };
    matches!(stem, "con" | "prn" | "aux" | "nul") || is_port(stem) || name == "latest"
}

/// The folder of one sweep.
#[derive(Debug)]
pub struct Folder {
    out: PathBuf,
    name: String,
    id: String,
    dir: PathBuf,
}

impl Folder {
    /// Makes `out/name/id`, or finds it there. No step of it may be a symbolic link.
    ///
    /// # Errors
    /// When a step is something else than a folder, or cannot be made.
    pub fn create(out: &Path, name: &str, id: &str) -> Result<Self, Error> {
        let (named, dir) = (out.join(name), out.join(name).join(id));
        for step in [out, &named, &dir] {
            let refused = |kind, why: &str| {
                Err(Error::io("write to", step)(io::Error::new(kind, why.to_owned())))
            };
            match fs::symlink_metadata(step) {
                Ok(found) if found.is_symlink() => {
                    return refused(
                        io::ErrorKind::InvalidInput,
                        "it is a symbolic link; give the folder that it points to",
                    );
                }
                Ok(found) if !found.is_dir() => {
                    return refused(io::ErrorKind::NotADirectory, "it is a file, not a folder");
                }
                Ok(_) => {}
                Err(_) => fs::create_dir_all(step).map_err(Error::io("create", step))?,
            }
        }
        let (out, name, id) = (out.to_owned(), name.to_owned(), id.to_owned());
        Ok(Self { out, name, id, dir })
    }

    /// The folder that is already there.
    ///
    /// # Errors
    /// When it is not there, or lies in no other folder.
    pub(crate) fn existing(dir: &Path) -> Result<Self, Error> {
        let dir = fs::canonicalize(dir).map_err(Error::io("find", dir))?;
        let step = |path: &Path| path.file_name().map(|name| name.to_string_lossy().into_owned());
        let whole = dir
            .parent()
            .and_then(|named| Some((named.parent()?.to_owned(), step(named)?, step(&dir)?)));
        let Some((out, name, id)) = whole else {
            let message = format!("{} is not the folder of a sweep", dir.display());
            return Err(Error::usage(message, "synod sweep SCENARIO"));
        };
        Ok(Self { out, name, id, dir })
    }

    /// Where it lies.
    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// Where its parts lie.
    pub fn parts(&self) -> PathBuf {
        parts_of(&self.dir)
    }

    /// Waits until nobody else holds this lock, and holds it. `keep_waiting` is told every now and
    /// then who holds it; `None` if it says no. The system releases what a killed process held.
    ///
    /// # Errors
    /// When the folder does not take the file.
    pub fn lock(
        &self,
        lock: &Lock,
        keep_waiting: &mut dyn FnMut(&str) -> bool,
    ) -> Result<Option<HeldLock>, Error> {
        let parts = self.parts();
        fs::create_dir_all(&parts).map_err(Error::io("create", &parts))?;
        let path = parts.join(&lock.file);
        // NFS locks a file for several only if it is open for reading, and for one if for writing.
        let mut options = OpenOptions::new();
        let opened = options.read(true).write(true).create(true).truncate(false).open(&path);
        let mut file = opened.map_err(Error::io("write", &path))?;
        loop {
            match if lock.is_shared { file.try_lock_shared() } else { file.try_lock() } {
                Err(TryLockError::WouldBlock) => {
                    let holder = fs::read_to_string(&path).unwrap_or_default();
                    if !keep_waiting(holder.trim()) {
                        return Ok(None);
                    }
                    std::thread::sleep(BETWEEN_LOOKS);
                }
                Ok(()) if !lock.is_shared => {
                    // The name is for people; the lock holds without it, on a full disk too.
                    let holder = format!("process {}", std::process::id());
                    let _ = file.set_len(0).and_then(|()| file.write_all(holder.as_bytes()));
                    return Ok(Some(HeldLock { _file: file, works: true }));
                }
                Ok(()) => {
                    let _ = file.set_len(0);
                    return Ok(Some(HeldLock { _file: file, works: true }));
                }
                // A file system without locks must not keep anybody from sweeping.
                Err(TryLockError::Error(_)) => {
                    return Ok(Some(HeldLock { _file: file, works: false }));
                }
            }
        }
    }

    /// Removes what killed sweeps had begun to write. Nobody else may be writing.
    ///
    /// # Errors
    /// When the folder cannot be read, or keeps it.
    pub fn clear(&self) -> Result<(), Error> {
        for entry in fs::read_dir(&self.dir).map_err(Error::io("read", &self.dir))? {
            let path = entry.map_err(Error::io("read", &self.dir))?.path();
            if path.extension().is_some_and(|ending| ending == "tmp") {
                fs::remove_file(&path).map_err(Error::io("remove", &path))?;
            }
        }
        Ok(())
    }

    /// Writes a whole file: under another name first, so that nobody ever reads half of it.
    ///
    /// # Errors
    /// When the folder does not take it.
    pub fn write(&self, file: &str, bytes: &[u8]) -> Result<(), Error> {
        let mut whole = Whole::begin(&self.dir, file)?;
        whole.write_all(bytes).map_err(Error::io("write", &whole.fresh))?;
        whole.finish()
    }

    /// Writes what the sweep says of itself to programs.
    ///
    /// # Errors
    /// When the folder does not take it.
    pub(crate) fn write_manifest(&self, manifest: &impl Serialize) -> Result<(), Error> {
        let mut whole = BufWriter::new(Whole::begin(&self.dir, MANIFEST)?);
        let written = serde_json::to_writer_pretty(&mut whole, manifest).map_err(io::Error::from);
        let whole = written.and_then(|()| whole.into_inner().map_err(|error| error.into_error()));
        whole.map_err(Error::io("write", self.dir.join(MANIFEST)))?.finish()
    }

    /// Begins a table; it appears under its name when it is finished.
    ///
    /// # Errors
    /// When the folder does not take it.
    pub fn table(&self, file: &str, header: &[String]) -> Result<Table, Error> {
        let whole = Whole::begin(&self.dir, file)?;
        let fresh = whole.fresh.clone();
        let mut table = Table { writer: csv::Writer::from_writer(whole), fresh };
        table.row(header)?;
        Ok(table)
    }

    /// Begins a table whose rows come as bytes; it appears under its name when it is finished.
    #[cfg(feature = "command-line")]
    pub(crate) fn lines(&self, file: &str, header: &[String]) -> Result<Lines, Error> {
        let mut table = self.begin(file)?;
        table.add(&lines([header.to_vec()]))?;
        Ok(table)
    }

    /// Begins any file whose lines come as bytes.
    #[cfg(feature = "command-line")]
    pub(crate) fn begin(&self, file: &str) -> Result<Lines, Error> {
        Ok(Lines(BufWriter::with_capacity(1 << 16, Whole::begin(&self.dir, file)?)))
    }

    /// Whether its files are sure to be there after a power failure. Not every file system can tell when a
    /// new name is on the disk.
    pub fn is_durable(&self) -> bool {
        File::open(&self.dir).and_then(|folder| folder.sync_all()).is_ok() || cfg!(not(unix))
    }

    /// Points `out/latest` at this folder.
    ///
    /// # Errors
    /// When the link cannot be made, or somebody's own file or folder has that name, which is left alone.
    pub(crate) fn point_latest(&self) -> Result<(), Error> {
        let fresh = self.out.join(format!(".latest.{}.tmp", std::process::id()));
        let latest = self.out.join("latest");
        if fs::symlink_metadata(&latest).is_ok_and(|found| !found.is_symlink()) {
            let message = "it is no link, and was left as it is";
            return Err(Error::io("link", latest)(io::Error::other(message)));
        }
        let _ = fs::remove_file(&fresh);
        link(&Path::new(&self.name).join(&self.id), &fresh).map_err(Error::io("link", &fresh))?;
        fs::rename(&fresh, &latest).map_err(Error::io("link", latest))
    }
}

#[cfg(unix)]
fn link(target: &Path, link: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(target, link)
}

#[cfg(windows)]
fn link(target: &Path, link: &Path) -> io::Result<()> {
    std::os::windows::fs::symlink_dir(target, link)
}

/// The folder of a sweep that is meant by a path: itself, the latest in a folder of results
/// (`paper` is short for `paper/latest`), or one below `results` (`latest` for `results/latest`).
/// The path as it is, if there is none of these.
pub(crate) fn meant(path: &Path) -> PathBuf {
    let is_sweep =
        |dir: &PathBuf| ["runs.csv", MANIFEST].iter().any(|file| dir.join(file).is_file());
    let places = [path.to_owned(), path.join("latest"), Path::new("results").join(path)];
    places.into_iter().find(is_sweep).unwrap_or_else(|| path.to_owned())
}

/// The folder of the parts within that of a sweep.
pub fn parts_of(dir: &Path) -> PathBuf {
    dir.join("parts")
}

/// Between two looks whether a lock is free.
const BETWEEN_LOOKS: std::time::Duration = std::time::Duration::from_millis(50);

/// Which lock, and whether others may hold it at the same time.
#[derive(Clone, Debug)]
pub struct Lock {
    file: String,
    is_shared: bool,
}

impl Lock {
    /// The lock of the whole folder, for who writes its tables.
    pub fn whole() -> Self {
        Self { file: "lock".into(), is_shared: false }
    }

    /// The same, for those who write parts of their own and no tables.
    pub(crate) fn among_others() -> Self {
        Self { is_shared: true, ..Self::whole() }
    }

    /// The lock of the parts whose names begin with `stem`.
    pub fn of_parts(stem: &str) -> Self {
        Self { file: format!("{stem}.lock"), is_shared: false }
    }
}

/// A lock that is held until this is dropped, or its process ends.
#[derive(Debug)]
pub struct HeldLock {
    _file: File,
    /// Whether it keeps others out: not every file system has locks.
    pub works: bool,
}

/// A file that appears under its name when it is complete, and not at all before.
#[derive(Debug)]
struct Whole {
    file: File,
    folder: PathBuf,
    fresh: PathBuf,
    end: PathBuf,
    is_finished: bool,
}

impl Whole {
    fn begin(folder: &Path, file: &str) -> Result<Self, Error> {
        // Shards may write the same file at the same time.
        let fresh = folder.join(format!("{file}.{}.tmp", std::process::id()));
        let end = folder.join(file);
        let file = File::create(&fresh).map_err(Error::io("write", &fresh))?;
        Ok(Self { file, folder: folder.to_owned(), fresh, end, is_finished: false })
    }

    fn finish(mut self) -> Result<(), Error> {
        self.file.sync_all().map_err(Error::io("write", &self.fresh))?;
        fs::rename(&self.fresh, &self.end).map_err(Error::io("write", &self.end))?;
        self.is_finished = true;
        sync_folder(&self.folder).map_err(Error::io("write to", &self.folder))
    }
}

impl io::Write for Whole {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

impl Drop for Whole {
    /// What was not finished makes room.
    fn drop(&mut self) {
        if !self.is_finished {
            let _ = fs::remove_file(&self.fresh);
        }
    }
}

/// Waits until a rename is on the disk, where the file system can tell.
#[cfg(unix)]
fn sync_folder(folder: &Path) -> io::Result<()> {
    use io::ErrorKind::{InvalidInput, PermissionDenied, Unsupported};
    match File::open(folder).and_then(|folder| folder.sync_all()) {
        Err(error) if matches!(error.kind(), InvalidInput | PermissionDenied | Unsupported) => {
            Ok(())
        }
        result => result,
    }
}

/// Where folders cannot be opened, the system sees to that.
#[cfg(not(unix))]
fn sync_folder(_: &Path) -> io::Result<()> {
    Ok(())
}

/// A table that is being written.
#[derive(Debug)]
pub struct Table {
    writer: csv::Writer<Whole>,
    fresh: PathBuf,
}

impl Table {
    /// Adds a row.
    ///
    /// # Errors
    /// When the disk does not take it.
    pub fn row(&mut self, cells: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Result<(), Error> {
        // The system's own error says that a disk is full, where the table's would hide it.
        let own = |error: csv::Error| match error.into_kind() {
            csv::ErrorKind::Io(error) => error,
            kind => io::Error::other(format!("{kind:?}")),
        };
        self.writer.write_record(cells).map_err(own).map_err(Error::io("write", &self.fresh))
    }

    /// Gives the table its name.
    ///
    /// # Errors
    /// When the disk does not take it.
    pub fn finish(self) -> Result<(), Error> {
        let fresh = self.fresh;
        let whole = self.writer.into_inner().map_err(|error| error.into_error());
        whole.map_err(Error::io("write", fresh))?.finish()
    }
}

/// A file whose lines were turned into bytes elsewhere.
#[cfg(feature = "command-line")]
pub(crate) struct Lines(BufWriter<Whole>);

#[cfg(feature = "command-line")]
impl Lines {
    pub(crate) fn add(&mut self, rows: &[u8]) -> Result<(), Error> {
        self.0.write_all(rows).map_err(|error| Error::io("write", &self.0.get_ref().fresh)(error))
    }

    pub(crate) fn finish(self) -> Result<(), Error> {
        let failed = Error::io("write", self.0.get_ref().fresh.clone());
        self.0.into_inner().map_err(|error| failed(error.into_error()))?.finish()
    }
}

/// A small table as bytes.
pub(crate) fn bytes(header: &[&str], rows: impl IntoIterator<Item = Vec<String>>) -> Vec<u8> {
    lines([header.iter().map(|name| (*name).to_owned()).collect()].into_iter().chain(rows))
}

/// Rows as bytes.
pub(crate) fn lines(rows: impl IntoIterator<Item = Vec<String>>) -> Vec<u8> {
    let mut writer = csv::Writer::from_writer(Vec::new());
    for row in rows {
        records::cells::write_row(&mut writer, row).expect("rows are of equal length");
    }
    writer.into_inner().expect("memory takes every byte")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_name_leads_out_of_the_folder() {
        for (name, safe) in [
            ("raft5", "raft5"),
            ("../../x", "-..-x"),
            ("/etc", "-etc"),
            ("..", "unnamed"),
            ("", "unnamed"),
            ("a b\u{202e}\u{1b}", "a-b--"),
            ("dots...", "dots"),
            ("aux", "_aux"),
            ("Com1.old", "_Com1.old"),
            ("latest", "_latest"),
            ("common", "common"),
        ] {
            assert_eq!(slug(name), safe);
        }
        assert_eq!(slug(&"x".repeat(4_096)).len(), 64);
    }

    #[test]
    fn the_order_of_keys_changes_no_digest() {
        let one: Json = serde_json::from_str(r#"{"b":1,"a":{"d":[1,2],"c":null}}"#).expect("JSON");
        let other: Json =
            serde_json::from_str(r#"{"a":{"c":null,"d":[1,2]},"b":1}"#).expect("JSON");
        assert_eq!(canonical(&one), canonical(&other));
        assert_eq!(canonical(&one), r#"{"a":{"c":null,"d":[1,2]},"b":1}"#);
    }
}
