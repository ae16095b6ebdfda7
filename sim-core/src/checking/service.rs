//! The record of service: when the clients of a run were served, and when they were not.
//!
//! The metrics of outages and availability are taken from this record, and the picture of a run is drawn from it. So a
//! sentence, a limit and a chart cannot disagree about what clients experienced.
//!
//! A request is *served* if it is answered within its deadline and what it wrote survives. An *outage* is a time in
//! which clients keep asking and get no surviving answer, however late. A late answer thus lowers the availability,
//! and ends an outage all the same.

pub(crate) mod outages;

use self::outages::{Fate, Tracker, Wait};
use crate::values::time::{Duration, Time};

/// What the clients of one run experienced.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ServiceRecord {
    /// The clients that could reach a quorum, or all clients while none could.
    pub connected: Side,
    /// The clients that could not, while others could.
    pub cut_off: Side,
    /// The periods in which a lock had several holders.
    pub conflicts: Vec<[Time; 2]>,
    /// From when to when there was something to serve; `None` if there never was.
    pub span: Option<[Time; 2]>,
    /// Whether the service is a state, such as a held lock, and no stream of answers.
    pub is_state: bool,
    /// Whether reads may have been answered during an outage.
    pub is_of_writes: bool,
    /// When each read was answered, and whether it was stale; in order.
    pub reads: Vec<(Time, bool)>,
    /// Each request with its outcome, in the order of their starts. Empty for a service that is a state.
    pub waits: Vec<RequestWait>,
}

/// How long one request waited, and for what.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct RequestWait {
    /// From when its latency counts.
    pub from: Time,
    /// When its answer came, or its client gave up, or the run ended.
    pub to: Time,
    /// What came of it.
    pub outcome: RequestOutcome,
}

/// What came of a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum RequestOutcome {
    /// It succeeded.
    Answered,
    /// It was refused, so it had no effect.
    Refused,
    /// It was acknowledged, but its write was lost later.
    Lost,
    /// No answer came that counts, so its client cannot know whether it had an effect.
    Unknown,
}

/// What some of the clients experienced.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Side {
    /// In the order of their starts. The shortest are ordinary latency, and partial ones may contain total ones.
    pub outages: Vec<Outage>,
    /// When each request that fell due was made, and whether it was served; in order.
    pub requests: Vec<(Time, bool)>,
}

/// A time in which clients kept asking and got no surviving answer.
#[derive(Clone, Copy, PartialEq, Debug)]
#[non_exhaustive]
pub struct Outage {
    /// When the first request began to wait.
    pub from: Time,
    /// When an answer came, or the last request failed, or the run ended.
    pub to: Time,
    /// Whether it still lasted when the run ended.
    pub is_open: bool,
    /// The share of the load that was not served meanwhile: 1, unless only some clients or keys were out.
    pub failed: f64,
    /// The same among the reads and among the writes of a partial outage; `None` where there were none.
    pub failed_by_kind: [Option<f64>; 2],
}

impl Outage {
    /// Returns an outage of everything.
    pub const fn total([from, to]: [Time; 2], is_open: bool) -> Self {
        Self { from, to, is_open, failed: 1.0, failed_by_kind: [None; 2] }
    }

    /// Returns how long it lasted.
    pub fn length(&self) -> Duration {
        self.to.since(self.from)
    }
}

impl ServiceRecord {
    /// Returns the record of a service that is a state, such as a held lock, and no stream of answers.
    pub fn of_state(span: [Time; 2], outages: Vec<Outage>, conflicts: Vec<[Time; 2]>) -> Self {
        let connected = Side { outages, requests: Vec::new() };
        Self { connected, conflicts, span: Some(span), is_state: true, ..Self::default() }
    }

    /// Returns the record of requests that have no deadline. Each has its start, and its answer if one came by `end`.
    pub fn of_answers(mut requests: Vec<(Time, Option<Time>)>, end: Time) -> Self {
        requests.sort_unstable();
        let last_answer = requests.iter().filter_map(|(_, answered)| *answered).max();
        let span = requests.first().map(|(first, _)| [*first, last_answer.unwrap_or(end)]);

        let mut tracker = [Tracker::new(Time::ZERO, 0, true)];
        let waits = requests.iter().map(|&(asked, over)| {
            (0, Wait { asked, measured: asked, over, fate: Fate::Answered, unanswered_attempts: 0 })
        });
        outages::follow(&mut tracker, waits);
        let [tracker] = tracker;

        let mut waits = Vec::new();
        for &(from, answered) in &requests {
            let outcome = answered.map_or(RequestOutcome::Unknown, |_| RequestOutcome::Answered);
            waits.push(RequestWait { from, to: answered.unwrap_or(end), outcome });
        }
        let requests =
            requests.iter().map(|(asked, answered)| (*asked, answered.is_some())).collect();
        let connected = Side { outages: tracker.finish(end, end).all, requests };
        Self { connected, span, waits, ..Self::default() }
    }
}
