//! What the nodes of one run share: the services, the clients' side of requests, and what programs claim.
//!
//! A run stays on its thread, so this is kept for each thread.
#![expect(clippy::disallowed_types, reason = "a run in real time follows the machine's clock")]

use std::cell::RefCell;
use std::time::{Duration, Instant};

use serde_json::Value;
use sim_core::id::{NodeId, OpId};
use sim_core::latency::Latency;
use sim_core::map::{SortedMap, SortedSet};
use sim_core::time::Time;

use crate::config::Kind;
use crate::services::Services;

/// The most bytes that all nodes of a run may write.
const MOST_BYTES: usize = 1 << 30;

/// Seconds of the machine that a run may take.
const LONGEST_S: u64 = 3_600;

/// A request that some node has got.
pub(crate) struct Sent {
    pub(crate) body: Value,
    /// The answer to a write, or the last error.
    pub(crate) answer: Option<Value>,
    /// Whether a read has found its value.
    pub(crate) is_seen: bool,
}

impl Sent {
    pub(crate) const fn of(body: Value) -> Self {
        Self { body, answer: None, is_seen: false }
    }
}

/// Why a client on Maelstrom's wire has sent a request.
#[derive(Clone, Copy)]
pub(crate) enum Purpose {
    Setup,
    Observation,
    Request(OpId),
}

/// A client on Maelstrom's wire.
#[derive(Default)]
pub(crate) struct Caller {
    pub(crate) last_id: u64,
    pub(crate) open: Option<Purpose>,
}

#[derive(Default)]
pub(crate) struct Run {
    pub(crate) kind: Option<Kind>,
    pub(crate) is_maelstrom: bool,
    /// The share of the requests that must succeed.
    pub(crate) availability: Option<f64>,
    /// The number of clients in the scenario.
    pub(crate) clients: u32,
    /// On Maelstrom's wire: how long a client waits, and the delay to a service.
    pub(crate) timeout: sim_core::time::Duration,
    pub(crate) latency: Option<Latency>,
    /// `c1`, `c2` and so on.
    pub(crate) callers: Vec<Caller>,
    pub(crate) queued: SortedSet<OpId>,
    pub(crate) last_request: Time,
    /// The nodes that are starting, and whether all have once been ready; since when.
    pub(crate) starting: u32,
    pub(crate) is_open: bool,
    pub(crate) opened: Time,
    /// Lines to programs.
    pub(crate) lines: u64,
    /// Messages between nodes, and to and from services.
    pub(crate) messages: u64,
    /// Whether `observer` has asked, and whether it has got an answer.
    pub(crate) observed: [bool; 2],
    /// What each node has written to standard error.
    pub(crate) logs: SortedMap<NodeId, String>,
    pub(crate) services: Services,
    pub(crate) sent: SortedMap<OpId, Sent>,
    /// The keys and offsets of `kafka` that were acknowledged, and that no poll has returned.
    pub(crate) unseen: SortedSet<(u32, i64)>,
    /// How often each mark was claimed.
    pub(crate) marks: SortedMap<String, u64>,
    /// The highest value that was claimed of each metric.
    pub(crate) metrics: SortedMap<String, f64>,
    bytes: usize,
    begun: Option<Instant>,
    paced_from: Option<Instant>,
}

thread_local! {
    pub(crate) static RUN: RefCell<Run> = RefCell::default();
}

impl Run {
    /// Counts what a node wrote against the limits of a run.
    pub(crate) fn spend(&mut self, bytes: usize) -> Result<(), String> {
        self.bytes += bytes;
        if self.bytes > MOST_BYTES {
            return Err(format!(
                "and the others wrote more than {} GiB in one run",
                MOST_BYTES >> 30
            ));
        }
        let is_late = self.begun.get_or_insert_with(Instant::now).elapsed().as_secs() > LONGEST_S;
        if is_late {
            Err(format!("and the others took more than {LONGEST_S} s for one run"))
        } else {
            Ok(())
        }
    }

    /// Waits until as much real time has passed.
    pub(crate) fn keep_pace(&mut self, now: Time) {
        let passed = self.paced_from.get_or_insert_with(Instant::now).elapsed();
        std::thread::sleep(Duration::from_nanos(now.as_nanos()).saturating_sub(passed));
    }
}
