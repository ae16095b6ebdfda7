//! File format of a capsule: conversion to bytes and back.
//!
//! A line that names the format; the head as JSON on one line; a record for each link; and a
//! checksum over all of it, in eight bytes, the lowest first. A record is the time since the one
//! before in nanoseconds and the kind with the node, both as integers of seven bits a byte with the
//! lowest first, and the stub in two bytes: six or seven bytes an event. There are no lengths, so
//! that none can be believed. Format 1 is the same, but for what the digests are of.

use std::path::Path;

use sim_core::digest::Digest;
use sim_core::id::NodeId;
use sim_core::outcome::Verdict;
use sim_core::time::{Duration, Time};
use sim_core::trace::EventKind;

use super::{Head, Link, RunFile};
use crate::base::diagnostic::clean;
use crate::base::error::Error;
use crate::load::catalog::MAGIC;
use crate::runs::codec::{put, take};

/// The version of the format.
const VERSION: &str = "2";

/// The version whose digests are of words.
const OF_WORDS: &str = "1";

/// The bytes of the checksum.
const CHECKSUM: usize = 8;

/// The bits of a kind beside those of its node.
const KIND_BITS: u32 = 4;

/// A head with the format of the release that writes it, which is that of its scenario.
#[derive(serde::Serialize)]
struct Stated<'a> {
    format: u32,
    #[serde(flatten)]
    head: &'a Head,
}

/// Why bytes are no capsule that can be read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Flaw {
    /// They are not what was written.
    Damaged(String),
    /// They are in a format that this build does not know.
    Foreign(String),
}

impl Flaw {
    /// The flaw of this file.
    pub fn of(self, path: &Path) -> Error {
        match self {
            Self::Damaged(reason) => Error::Damaged { path: path.to_owned(), reason },
            Self::Foreign(reason) => Error::foreign(path, &reason),
        }
    }
}

fn damaged<T>(reason: impl Into<String>) -> Result<T, Flaw> {
    Err(Flaw::Damaged(reason.into()))
}

impl RunFile {
    /// The file's bytes.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = format!("{MAGIC}{VERSION}\n").into_bytes();
        // A head is strings and numbers: there is nothing in it that could fail.
        let head = Stated { format: crate::base::text_file::FORMAT, head: &self.head };
        bytes.extend(serde_json::to_vec(&head).unwrap_or_default());
        bytes.push(b'\n');
        let mut before = Time::ZERO;
        for link in &self.chain {
            put(&mut bytes, link.at.since(before).as_nanos());
            let node = link.node.map_or(0, |node| u64::from(node.0) + 1);
            put(&mut bytes, node << KIND_BITS | link.kind as u64);
            bytes.extend(link.stub.to_le_bytes());
            before = link.at;
        }
        let checksum = Digest::of(&bytes[..]);
        bytes.extend(checksum.to_le_bytes());
        bytes
    }

    /// Reads the file's bytes.
    ///
    /// # Errors
    /// What is wrong with them, in a sentence.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, Flaw> {
        let (first, _) = line(bytes).unwrap_or((bytes, &[]));
        let Some(version) = first.strip_prefix(MAGIC.as_bytes()) else {
            return damaged("this is not a trace: it does not begin with `synod-trace`");
        };
        let is_of_words = version == OF_WORDS.as_bytes();
        if !is_of_words && version != VERSION.as_bytes() {
            let version = clean(&String::from_utf8_lossy(&version[..version.len().min(16)]));
            let reason = format!(
                "it is written in format `{version}`, but this build reads {OF_WORDS} and {VERSION}"
            );
            return Err(Flaw::Foreign(reason));
        }
        let Some((body, checksum)) = bytes.split_last_chunk::<CHECKSUM>() else {
            return damaged("this trace is cut off");
        };
        if Digest::of(body) != u64::from_le_bytes(*checksum) {
            return damaged("this trace was changed or cut off: its checksum does not match");
        }
        let lines = line(body).and_then(|(_, rest)| line(rest));
        let Some((head, records)) = lines else {
            return damaged("this trace has no header");
        };
        let flaw = |error| Flaw::Damaged(format!("the header of this trace is invalid: {error}"));
        let mut head: Head = serde_json::from_slice(head).map_err(flaw)?;
        let mut chain = read_chain(records)?;
        check(&head, &chain)?;
        if is_of_words {
            head.chain_hash.clear();
            chain.iter_mut().for_each(|link| link.stub = 0);
        }
        Ok(Self { head, chain })
    }
}

/// The first line, and what follows it.
fn line(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let end = bytes.iter().position(|byte| *byte == b'\n')?;
    Some((&bytes[..end], &bytes[end + 1..]))
}

fn read_chain(mut rest: &[u8]) -> Result<Vec<Link>, Flaw> {
    let (mut chain, mut at) = (Vec::new(), Time::ZERO);
    while !rest.is_empty() {
        let event = chain.len();
        let record = || {
            let (after, rest) = take(rest)?;
            let (packed, rest) = take(rest)?;
            let (stub, rest) = rest.split_first_chunk()?;
            Some((after, packed, u16::from_le_bytes(*stub), rest))
        };
        let Some((after, packed, stub, left)) = record() else {
            return damaged(format!("event {event} of this trace is cut off"));
        };
        let Some(time) = at.checked_add(Duration::from_nanos(after)) else {
            return damaged(format!("event {event} of this trace has a time out of range"));
        };
        let Some(kind) = EventKind::ALL.get((packed & ((1 << KIND_BITS) - 1)) as usize) else {
            return damaged(format!("event {event} of this trace has an unknown kind"));
        };
        let Ok(node) = (packed >> KIND_BITS).checked_sub(1).map(u32::try_from).transpose() else {
            return damaged(format!("event {event} of this trace has an invalid node"));
        };
        chain.push(Link { at: time, kind: *kind, node: node.map(NodeId), stub });
        (at, rest) = (time, left);
    }
    Ok(chain)
}

/// Whether head and chain tell of one run.
fn check(head: &Head, chain: &[Link]) -> Result<(), Flaw> {
    let links = (chain.len() as u64).saturating_sub(1);
    if head.events_count != links {
        let events = head.events_count;
        return damaged(format!("this trace has {links} events, but its header says {events}"));
    }
    if chain.last().is_some_and(|last| last.at.as_nanos() > head.ended_ns) {
        return damaged("this trace has events after its end");
    }
    if Verdict::ALL.iter().all(|verdict| verdict.word() != head.verdict) {
        return damaged(format!("this trace has an unknown verdict: `{}`", clean(&head.verdict)));
    }
    Ok(())
}
