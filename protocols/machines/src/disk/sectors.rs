//! What a power failure leaves of the unsynced writes to one file.
//!
//! Linux writes dirty pages back when it likes, and a disk reorders sectors. The length is metadata, which some file
//! systems store before the data (Pillai and others, "All File Systems Are Not Created Equal", OSDI 2014). So each sector
//! may have any of its versions since the last sync, and the file any of its lengths.

use std::collections::BTreeSet;
use std::ops::Range;

use sim_core::rng::{Draw, Random as _};

use super::contents::{Contents, cut, from};
use super::image::Change;
use super::rules::{Guarantee, Rules};
use crate::config::Tearing;

const SECTOR: u64 = 512;

/// A story lists so many lost ranges.
const MOST_RANGES: usize = 4;

/// Which sectors reach the disk. With a coin for each, a large write would never survive or vanish as a whole.
#[derive(Clone, Copy)]
enum Pattern {
    /// Those of so many first steps.
    Before(usize),
    WholeWrites,
    AnySectors,
    AllBut(usize),
}

/// A change of the length, or the part of a write that is within one sector.
enum Step<'a> {
    Resize(u64),
    Write { start: u64, bytes: &'a [u8], is_first: bool },
}

/// Changes the file, and returns the loss in words.
pub(super) fn survive(
    disk: &mut Contents,
    unsynced: &[&Change],
    rules: &Rules,
    mut random: Draw,
) -> Option<String> {
    let steps = steps(unsynced);
    let (pattern, steps_of_length) = if rules.loses_all {
        (Pattern::Before(0), 0)
    } else {
        draw_pattern(steps.len(), &mut random)
    };
    let may_tear = rules.tearing == Tearing::Bytes && !rules.loses_all;
    let has_prefix_appends = rules.has(Guarantee::PrefixAppend);

    let (mut cache, mut length) = (disk.clone(), disk.length());
    let (mut dirty, mut is_kept) = (BTreeSet::new(), false);
    // What is written after a truncation goes to new blocks, which the file does not have if that truncation is lost.
    let mut has_lost_truncation = false;
    for (place, step) in steps.iter().enumerate() {
        match *step {
            Step::Resize(length) => {
                has_lost_truncation |= place >= steps_of_length && length < cache.length();
                cache.resize(length);
                if place < steps_of_length {
                    disk.resize(length);
                }
            }
            Step::Write { start, bytes, is_first } => {
                let sector = start - start % SECTOR;
                let is_append = start + bytes.len() as u64 > cache.length();
                cache.write(start, bytes);
                dirty.insert(sector);

                is_kept = match pattern {
                    Pattern::Before(end) => place < end,
                    Pattern::AllBut(lost) => place != lost,
                    Pattern::WholeWrites if !is_first => is_kept,
                    Pattern::WholeWrites | Pattern::AnySectors => random.below(2) == 0,
                };
                if has_prefix_appends && has_lost_truncation {
                    continue;
                }
                if is_kept || has_prefix_appends && is_append && place < steps_of_length {
                    let mut version = cache.read(sector, SECTOR as usize);
                    version.resize(SECTOR as usize, 0);
                    disk.write(sector, &version);
                } else if may_tear && random.below(2) == 0 {
                    let part = &bytes[..random.below(bytes.len() as u64) as usize];
                    disk.write(start, part);
                    if place == steps_of_length {
                        length = length.max(start + part.len() as u64);
                    }
                }
            }
        }
        if place < steps_of_length {
            length = cache.length();
        }
    }

    disk.resize(length);
    describe(disk, &cache, &dirty)
}

fn steps<'a>(changes: &[&'a Change]) -> Vec<Step<'a>> {
    let mut steps = Vec::new();
    for change in changes {
        match change {
            Change::Resize(_, length) => steps.push(Step::Resize(*length)),
            Change::Write(_, start, bytes) => {
                for part in cut(*start..start + bytes.len() as u64, SECTOR) {
                    steps.push(Step::Write {
                        start: part.start,
                        bytes: &bytes[from(*start, &part)],
                        is_first: part.start == *start,
                    });
                }
            }
            _ => unreachable!("only these wait for the sync of a file"),
        }
    }
    steps
}

/// Also returns the number of steps after which the file had the length that survives.
fn draw_pattern(steps: usize, random: &mut Draw) -> (Pattern, usize) {
    let some = random.below(steps.max(1) as u64) as usize;
    let length = [0, some, steps, steps][random.below(4) as usize];
    match random.below(10) {
        0 => (Pattern::Before(0), 0),
        1 => (Pattern::Before(steps), steps),
        2 => (Pattern::Before(steps), 0),
        3 => (Pattern::Before(some), some),
        4 => (Pattern::AllBut(some), steps),
        5 | 6 => (Pattern::AnySectors, length),
        _ => (Pattern::WholeWrites, length),
    }
}

fn describe(disk: &Contents, cache: &Contents, dirty: &BTreeSet<u64>) -> Option<String> {
    // Each range runs from the first to the last wrong byte of adjacent sectors.
    let mut lost: Vec<Range<u64>> = Vec::new();
    for &sector in dirty {
        let [kept, written] = [disk, cache].map(|file| file.read(sector, SECTOR as usize));
        if written.starts_with(&kept) {
            continue;
        }
        let mut wrong = (0..kept.len().min(written.len())).filter(|at| kept[*at] != written[*at]);
        let Some(first) = wrong.next() else { continue };
        let end = sector + wrong.next_back().unwrap_or(first) as u64 + 1;
        match lost.last_mut() {
            Some(last) if last.end + SECTOR > sector => last.end = end,
            _ => lost.push(sector + first as u64..end),
        }
    }

    let mut parts = Vec::new();
    if disk.length() != cache.length() {
        parts.push(format!("its length is {}, not {}", disk.length(), cache.length()));
    }
    if !lost.is_empty() {
        let ranges =
            Vec::from_iter(lost.iter().take(MOST_RANGES).map(|range| format!("{range:?}")));
        let more = if lost.len() > MOST_RANGES { " and more" } else { "" };
        parts.push(format!("bytes {}{more} have old data or zeros", ranges.join(", ")));
    }
    (!parts.is_empty()).then(|| parts.join("; "))
}
