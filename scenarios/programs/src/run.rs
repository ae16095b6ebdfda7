//! What the nodes of one run share: the services, the clients' side of requests, and what programs claim.
//!
//! A run stays on its thread, so this is kept for each thread.
#![expect(clippy::disallowed_types, reason = "a run in real time follows the machine's clock")]

use std::cell::RefCell;
use std::time::{Duration, Instant};

use serde_json::Value;
use sim_core::id::OpId;
use sim_core::map::SortedMap;
use sim_core::time::Time;

use crate::services::Services;

/// The most bytes that all nodes of a run may write.
const MOST_BYTES: usize = 1 << 30;

/// Seconds of the machine that a run may take.
const LONGEST_S: u64 = 3_600;

/// A request that some node has got.
pub(crate) struct Sent {
    pub(crate) body: Value,
    /// Its answer, or the last error.
    pub(crate) answer: Option<Value>,
}

#[derive(Default)]
pub(crate) struct Run {
    pub(crate) services: Services,
    pub(crate) sent: SortedMap<OpId, Sent>,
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
