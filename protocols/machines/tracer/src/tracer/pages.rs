//! The memory of a real process as a whole.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;

use super::tracee::Tracee;
use super::vdso::PAGE;
use crate::maps::Mapping;
use crate::tape;

/// The table of pages is read for so many at a time.
const PAGES_AT_ONCE: usize = 1 << 14;

/// In an entry of that table, these bits say that the page is in memory or swapped out.
const IS_USED: u64 = 0b11 << 62;

/// Whether some processes together use more than so many bytes.
pub(super) fn exceed(processes: &[u32], limit: u64) -> bool {
    // The first sum counts a shared page for each process that has it. The second is exact, but takes long to read.
    tape::ask((processes, limit), false, || {
        processes.iter().map(resident_bytes).sum::<u64>() > limit
            && (processes.len() == 1
                || processes.iter().map(proportional_bytes).sum::<u64>() > limit)
    })
}

fn text_of(process: u32, name: &str) -> String {
    String::from_utf8_lossy(&tape::read_proc(process, name).unwrap_or_default()).into_owned()
}

/// 0 if Linux does not tell.
fn resident_bytes(process: &u32) -> u64 {
    let counts = text_of(*process, "statm");
    counts.split(' ').nth(1).and_then(|pages| pages.parse().ok()).unwrap_or(0) * PAGE as u64
}

fn proportional_bytes(process: &u32) -> u64 {
    let sums = text_of(*process, "smaps_rollup");
    let mut words = sums.split_whitespace().skip_while(|word| *word != "Pss:");
    words.nth(1).and_then(|kibibytes| kibibytes.parse().ok()).unwrap_or(0) << 10
}

/// All that a process can have written, in parts with their addresses.
pub(super) fn written(tracee: &Tracee) -> io::Result<Vec<(usize, Vec<u8>)>> {
    let table = File::open(format!("/proc/{}/pagemap", tape::real_id(tracee.process)))?;
    let mut parts = Vec::new();
    for mapping in Mapping::all(tracee.process as u32)? {
        if mapping.access.contains('w') {
            for used in used_pages(&table, mapping.addresses)? {
                parts.push((used.start, tracee.read(used.start, used.len()).unwrap_or_default()));
            }
        }
    }
    Ok(parts)
}

/// Runtimes reserve far more than they use.
fn used_pages(table: &File, addresses: Range<usize>) -> io::Result<Vec<Range<usize>>> {
    const ENTRY: usize = size_of::<u64>();
    let mut used: Vec<Range<usize>> = Vec::new();
    for start in addresses.clone().step_by(PAGES_AT_ONCE * PAGE) {
        let mut entries = vec![0; ((addresses.end - start) / PAGE).min(PAGES_AT_ONCE) * ENTRY];
        table.read_exact_at(&mut entries, (start / PAGE * ENTRY) as u64)?;
        if entries == vec![0; entries.len()] {
            continue;
        }

        for (place, entry) in entries.as_chunks().0.iter().enumerate() {
            let page = start + place * PAGE;
            match used.last_mut() {
                _ if u64::from_ne_bytes(*entry) & IS_USED == 0 => {}
                Some(last) if last.end == page && page != start => last.end += PAGE,
                _ => used.push(page..page + PAGE),
            }
        }
    }
    Ok(used)
}
