//! A capsule: one run stored in a file, with everything that is needed to repeat it and to check
//! that the repeated run is identical.
//!
//! It holds the scenario as text with all defaults, the seed, what was concluded and why, what the
//! schedule did, and a chain: for every event its time, its kind, its node, and 16 bits of a digest
//! of all that had happened until its end. From the first event in which another run differs, each
//! link agrees with it by chance once in 65,536 times; so the event that is named is the first one,
//! but for that chance. The digest after the last event is kept whole.
//!
//! Any build may make the run again. So the digests are of values and not of the words in which a build
//! tells them; those of format 1 are of words, and are not compared.

mod bytes;
mod chain;
#[cfg(test)]
mod tests;

use std::fs::{self, File};
use std::io::Read as _;
use std::path::Path;

use serde::{Deserialize, Serialize};
use sim_core::id::NodeId;
use sim_core::outcome::Outcome;
use sim_core::time::Time;
use sim_core::trace::{EventKind, Trace};

pub(crate) use self::chain::Chain;
use crate::base::error::Error;
use crate::base::overwrite::Output;
use crate::load::migrate::rules::stored_text;
use crate::load::moved;
use crate::load::point::Point;
use crate::load::scenario::{self, Scenario, resolved_point};
use crate::runs::results::ENGINE;
use crate::runs::table::{assumptions, class_word};

/// The largest file that is written or read, in bytes: some ten million events.
pub(crate) const LARGEST: u64 = 64 << 20;

/// One run in a file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RunFile {
    /// What was run, and what it showed.
    pub head: Head,
    /// A link for every event, from event 0, which is the beginning; none if there was no world.
    pub chain: Vec<Link>,
}

/// What was run, and what it showed.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Head {
    /// The build that made the run, as it calls itself.
    pub engine: String,
    /// The name of the scenario.
    pub scenario: String,
    /// The point of the sweep, as people write it.
    pub point: String,
    /// The protocol.
    pub protocol: String,
    /// The bug that is planted in it.
    pub mutant: Option<String>,
    /// The seed.
    pub seed: u64,
    /// The verdict, in the word of the tables.
    pub verdict: String,
    /// Why.
    pub reason: String,
    /// Whether assumptions were held or exceeded.
    pub assumptions: String,
    /// Promises that were broken.
    pub violations: Vec<StoredViolation>,
    /// What the schedule did.
    pub faults: Vec<StoredFault>,
    /// When the run ended, in nanoseconds.
    pub(crate) ended_ns: u64,
    /// Events that were handled.
    pub events_count: u64,
    /// The fingerprint of the run, as 16 hexadecimal digits.
    pub(crate) trace_hash: String,
    /// The digest after the last event, as 16 hexadecimal digits; empty if the chain has no digests.
    pub(crate) chain_hash: String,
    /// The scenario: this point of it, with all defaults.
    pub text: String,
}

/// A promise that was broken.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StoredViolation {
    /// The property.
    pub property: String,
    /// Safety or liveness.
    pub class: String,
    /// When it was seen, in nanoseconds.
    pub(crate) at_ns: u64,
    /// Whether assumptions were held or exceeded.
    pub assumptions: String,
    /// The events that contradict each other.
    pub witness: String,
}

/// A strike of the schedule.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StoredFault {
    /// The entry of the scenario that it came from.
    pub fault: usize,
    /// When it struck, in nanoseconds.
    pub(crate) at_ns: u64,
    /// When it ended, if it did, in nanoseconds.
    pub(crate) ended_ns: Option<u64>,
    /// What it did, with all targets resolved.
    pub label: String,
    /// How much it changed.
    pub changed: u64,
}

/// One event in the chain.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Link {
    /// When it happened.
    pub at: Time,
    /// What sort of thing it is.
    pub kind: EventKind,
    /// The node that it concerns, if it concerns one.
    pub node: Option<NodeId>,
    /// The low bits of the digest of all that had happened until its end; 0 if the chain has none.
    pub stub: u16,
}

/// What a run that was made again turned out to be.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Finding {
    /// The same run.
    Identical,
    /// Another run, from this event on.
    Diverged(u64),
    /// The same events, judged otherwise: what differs, as it was and as it is.
    Retold {
        /// Which part of the head.
        part: &'static str,
        /// What the capsule says.
        expected: String,
        /// What this run says.
        got: String,
    },
}

impl RunFile {
    /// A run of a point, as it went.
    pub fn of(
        scenario: &Scenario,
        point: &Point,
        text: String,
        outcome: &Outcome,
        trace: &Trace,
    ) -> Self {
        let mut chain = Chain::default();
        trace.clone().replay(&mut chain);
        Self::of_chain(scenario, point, text, outcome, chain)
    }

    /// The same of the steps as they were streamed.
    pub(crate) fn of_chain(
        scenario: &Scenario,
        point: &Point,
        text: String,
        outcome: &Outcome,
        chain: Chain,
    ) -> Self {
        let (chain, digest) = chain.finish();
        let violations = outcome.breaches.iter().map(|breach| StoredViolation {
            property: breach.property.to_owned(),
            class: class_word(breach.class).to_owned(),
            at_ns: breach.at.as_nanos(),
            assumptions: assumptions(breach.assumptions_held).to_owned(),
            witness: breach.witness.clone(),
        });
        let faults = outcome.strikes.iter().map(|strike| StoredFault {
            fault: strike.fault,
            at_ns: strike.at.as_nanos(),
            ended_ns: strike.ended.map(Time::as_nanos),
            label: strike.injected.to_string(),
            changed: strike.changed,
        });
        let head = Head {
            engine: ENGINE.to_owned(),
            scenario: scenario.name.clone(),
            point: point.label(),
            protocol: point.entry.name.to_owned(),
            mutant: point.simulation.setup().mutant.clone(),
            seed: outcome.seed,
            verdict: outcome.verdict.word().to_owned(),
            reason: outcome.reason.clone(),
            assumptions: assumptions(outcome.assumptions_held).to_owned(),
            violations: violations.collect(),
            faults: faults.collect(),
            ended_ns: outcome.ended.as_nanos(),
            events_count: outcome.events,
            trace_hash: format!("{:016x}", outcome.fingerprint),
            chain_hash: format!("{digest:016x}"),
            text,
        };
        Self { head, chain }
    }

    /// Whether its chain has digests of what happened in each event.
    pub const fn has_digests(&self) -> bool {
        !self.head.chain_hash.is_empty()
    }

    /// What the run is that was made again.
    pub fn compare(&self, again: &Self) -> Finding {
        let digests = self.has_digests() && again.has_digests();
        let links = self.chain.iter().zip(&again.chain);
        let is_alike = |(one, other): &(&Link, &Link)| {
            (one.at, one.kind, one.node) == (other.at, other.kind, other.node)
                && (one.stub == other.stub || !digests)
        };
        let alike = links.take_while(is_alike).count();
        if alike < self.chain.len().max(again.chain.len()) {
            return Finding::Diverged(alike as u64);
        }
        let (was, is) = (&self.head, &again.head);
        if digests && was.chain_hash != is.chain_hash {
            // Its link agreed by chance.
            return Finding::Diverged(alike.saturating_sub(1) as u64);
        }
        let verdict = |head: &Head| match head.reason.as_str() {
            "" => head.verdict.clone(),
            reason => format!("{}: {reason}", head.verdict),
        };
        let mut parts: Vec<(&'static str, String, String)> = vec![
            ("verdict", verdict(was), verdict(is)),
            ("fingerprint", was.trace_hash.clone(), is.trace_hash.clone()),
        ];
        if digests {
            parts.extend([
                ("assumptions", was.assumptions.clone(), is.assumptions.clone()),
                ("violations", violations(was), violations(is)),
                ("faults", faults(was), faults(is)),
                ("end", was.ended_ns.to_string(), is.ended_ns.to_string()),
            ]);
        }
        parts.into_iter().find(|(_, expected, got)| expected != got).map_or(
            Finding::Identical,
            |(part, expected, got)| Finding::Retold { part, expected, got },
        )
    }

    /// The scenario of the run, with its one point.
    ///
    /// # Errors
    /// When this build does not take its text for a scenario of one point.
    pub fn scenario(&self, path: &Path) -> Result<(Scenario, Point), Error> {
        one_point(&stored_text(&self.head.text)).map_err(|reason| Error::foreign(path, &reason))
    }

    /// The scenario of the run, with its one point, as far as this build knows its keys; and those that
    /// it does not know, of which a newer build wrote the defaults.
    ///
    /// # Errors
    /// When this build does not take the rest for a scenario of one point.
    pub(crate) fn known_scenario(
        &self,
        path: &Path,
    ) -> Result<(Scenario, Point, Vec<String>), Error> {
        if let Ok((scenario, point)) = self.scenario(path) {
            return Ok((scenario, point, Vec::new()));
        }
        let (text, unknown) = scenario::known(&stored_text(&self.head.text));
        let (scenario, point) = one_point(&text).map_err(|reason| Error::foreign(path, &reason))?;
        Ok((scenario, point, unknown))
    }

    /// Writes the file, whole or not at all; into a pipe or a device, as it comes.
    ///
    /// # Errors
    /// When it would be too large, or the disk does not take it.
    pub fn save(&self, path: &Path) -> Result<usize, Error> {
        let head = Head { text: moved::stored_in(path, &self.head.text), ..self.head.clone() };
        let bytes = Self { head, chain: self.chain.clone() }.to_bytes();
        if bytes.len() as u64 > LARGEST {
            let message = format!(
                "the trace has {} MiB; the maximum is {} MiB",
                bytes.len() >> 20,
                LARGEST >> 20
            );
            let next = "shorten the run: --set horizon=10s, or --set limits.events=1000000";
            return Err(Error::usage(message, next));
        }
        // A command that is repeated gives the same bytes, and then nothing is replaced.
        let has_size =
            fs::metadata(path).is_ok_and(|it| it.is_file() && it.len() == bytes.len() as u64);
        if !has_size || !fs::read(path).is_ok_and(|old| old == bytes) {
            crate::base::text_file::write(path, Output::Saved, &bytes)?;
        }
        Ok(bytes.len())
    }

    /// Reads a file.
    ///
    /// # Errors
    /// When there is none, when it is no trace or a damaged one, or in a format that is not known here.
    pub fn load(path: &Path) -> Result<Self, Error> {
        let damaged = |reason: &str| Error::Damaged { path: path.into(), reason: reason.into() };
        // Asked before it is opened, since opening a pipe waits for somebody to write.
        let regular = fs::metadata(path).map_err(Error::io("open", path))?.is_file();
        if !regular {
            return Err(damaged("this is not a regular file, so it is not a trace"));
        }
        crate::base::overwrite::note_input(path);
        let file = File::open(path).map_err(Error::io("open", path))?;
        let mut bytes = Vec::new();
        file.take(LARGEST + 1).read_to_end(&mut bytes).map_err(Error::io("open", path))?;
        if bytes.len() as u64 > LARGEST {
            return Err(damaged("this file is larger than 64 MiB, the maximum size of a trace"));
        }
        let mut file = Self::from_bytes(&bytes).map_err(|flaw| flaw.of(path))?;
        crate::load::permit::distrust();
        file.head.text = moved::opened_from(path, &file.head.text);
        Ok(file)
    }
}

/// The text from which this point of a scenario can be made again. It expects what its scenario
/// expects, unless that is about points that are not in it.
///
/// # Errors
/// That no text makes the same experiment, which would be a mistake of this program.
pub(crate) fn text_of(scenario: &Scenario, point: &Point, seed: u64) -> Result<String, Error> {
    let resolved = point.resolved();
    let makes_it_again =
        |text: &String| one_point(text).is_ok_and(|(_, rebuilt)| rebuilt.resolved() == resolved);
    let texts = [true, false].map(|evaluated| resolved_point(scenario, point, seed, evaluated));
    texts.into_iter().find(makes_it_again).ok_or_else(|| {
        Error::Internal(format!(
            "{} cannot be written as a file that reproduces the run",
            scenario.name
        ))
    })
}

/// The scenario in a text, with its one point.
///
/// # Errors
/// What is wrong with it.
pub(crate) fn one_point(text: &str) -> Result<(Scenario, Point), String> {
    let mut scenario = scenario::of_text("the trace", text)
        .map_err(|error| format!("its scenario is invalid:\n{error}"))?;
    match (scenario.points.pop(), scenario.points.len()) {
        (Some(point), 0) => Ok((scenario, point)),
        _ => Err("its scenario must have exactly one point".to_owned()),
    }
}

/// The promises that were broken, but for the words of their witnesses.
fn violations(head: &Head) -> String {
    let violation = |known: &StoredViolation| {
        let StoredViolation { property, class, at_ns, assumptions, .. } = known;
        format!("{property} ({class}, assumptions {assumptions}) at {} s", Time::from_nanos(*at_ns))
    };
    head.violations.iter().map(violation).collect::<Vec<_>>().join(", ")
}

/// What the schedule did, but for the words in which it is told.
fn faults(head: &Head) -> String {
    let strike = |known: &StoredFault| {
        let StoredFault { fault, at_ns, ended_ns, changed, .. } = known;
        let ended =
            ended_ns.map_or_else(|| "the end".into(), |at| Time::from_nanos(at).to_string());
        format!("fault[{fault}] from {} s to {ended}: {changed} changed", Time::from_nanos(*at_ns))
    };
    head.faults.iter().map(strike).collect::<Vec<_>>().join(", ")
}
