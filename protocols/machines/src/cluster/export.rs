//! Writes what a run has left: its history, and the log and the disk of each machine.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Seek as _, SeekFrom, Write as _};
use std::ops::Range;
use std::path::{Component, Path, PathBuf};

use records::secrets::{mask_bytes, masked};
use sim_core::id::NodeId;

use super::prepare::{COMPILED, is_compiled};
use crate::System;
use crate::disk::{ALL_BYTES, DIRECTORY, Disk};

/// It must follow that run.
pub(super) fn write(system: &System, folder: &Path) -> io::Result<()> {
    let run = system.run();
    fs::create_dir_all(folder)?;
    if !run.history.operations.is_empty() {
        fs::write(folder.join("history.jsonl"), masked(&run.history.text()))?;
    }

    let mut logs = BTreeMap::from_iter(system.hosts().map(|host| (host, String::new())));
    for (at, line) in &run.printed {
        let log = logs.entry(NodeId(line.node as u32)).or_default();
        *log += &format!("{:9.4}  {}\n", at.as_millis_f64() / 1e3, masked(&line.text));
    }
    for (host, log) in logs {
        fs::write(folder.join(format!("{}.log", system.label(host))), log)?;
    }

    for (node, disk) in run.disks.iter().filter(|(node, _)| system.is_node(**node)) {
        write_disk(disk, &folder.join(system.label(*node)))?;
    }
    Ok(())
}

/// The working directory becomes `work`, and all else stands below `root`.
fn place(name: &Path) -> PathBuf {
    // A name need not be UTF-8, so one without a secret stays as it is.
    let (text, hidden) = (name.to_string_lossy(), masked(&name.to_string_lossy()));
    let name = if hidden == text { name } else { Path::new(&hidden) };
    let parts = name.components().filter(|part| matches!(part, Component::Normal(_)));
    Path::new(if name.has_root() { "root" } else { "work" }).join(PathBuf::from_iter(parts))
}

/// A symbolic link becomes a file with its target, so that nothing here leads to another file of the real machine.
fn write_disk(disk: &Disk, folder: &Path) -> io::Result<()> {
    for (name, inode) in
        disk.image.all_names().filter(|(name, _)| !is_compiled(name) && !name.ends_with(COMPILED))
    {
        let path = folder.join(place(name));
        if inode == DIRECTORY {
            fs::create_dir_all(&path)?;
            continue;
        }

        fs::create_dir_all(path.parent().expect("it is within the folder"))?;
        let mut file = fs::File::create(&path)?;
        if let Some(target) = disk.link_targets.get(&inode) {
            writeln!(file, "a symbolic link to {}", masked(&target.to_string_lossy()))?;
            continue;
        }
        let contents = disk.image.contents(inode);
        // A secret may lie across the end of a page.
        let mut extents: Vec<Range<u64>> = Vec::new();
        for page in contents.stored(ALL_BYTES) {
            match extents.last_mut() {
                Some(last) if last.end == page.start => last.end = page.end,
                _ => extents.push(page),
            }
        }
        for extent in extents {
            let mut bytes = contents.read(extent.start, (extent.end - extent.start) as usize);
            mask_bytes(&mut bytes);
            file.seek(SeekFrom::Start(extent.start))?;
            file.write_all(&bytes)?;
        }
        file.set_len(contents.length())?;
    }
    Ok(())
}
