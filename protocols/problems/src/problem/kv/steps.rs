//! Agents that guard their step with a compare-and-set, or with a lock that they keep in the store.
//!
//! The lock of a key is another key. An agent takes it with a compare-and-set and releases it with another one. Agents
//! that wait poll it, and take it away from a holder that they have seen for `lock_timeout`. Nothing fences that holder,
//! so its write can still overwrite those of others.

use std::sync::{Arc, Mutex};

use sim_core::id::{ClientId, OpId};
use sim_core::map::SortedSet;
use sim_core::problem::Client;
use sim_core::rng::ChaCha;
use sim_core::time::{Duration, Time};

use super::super::step::Step;
use super::{Indication, Kv, Request, Response, Value};

/// A waiting agent looks at the lock so many times within its timeout.
const POLLS: u64 = 30;

/// The locks of a run.
#[derive(Clone)]
pub(super) struct Locks {
    /// The lock of a key is the key that is higher by this number.
    pub(super) offset: u32,
    pub(super) timeout: Duration,
    /// The values that say "free". A value is only the name of its operation, so this table stands for its content.
    pub(super) releases: Arc<Mutex<SortedSet<Value>>>,
}

impl Locks {
    fn is_free(&self, value: Option<Value>) -> bool {
        value.is_none_or(|value| {
            self.releases.lock().expect("a run has one thread").contains(&value)
        })
    }

    fn poll_interval(&self) -> Duration {
        Duration::from_nanos((self.timeout.as_nanos() / POLLS).max(1))
    }
}

/// The next request of an agent.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Stage {
    /// The first of a new step.
    Begin,
    Poll,
    /// With the value that the lock had.
    Acquire(Option<Value>),
    Read,
    /// The read of the value to which it appends the change that it has thought of.
    Reread,
    /// With the value that it read.
    Write(Option<Value>),
    Release,
}

/// An agent that uses a lock if there are any, and a compare-and-set otherwise.
pub(super) struct Guarded {
    /// Draws the key of each step.
    writer: Box<dyn Client<Kv>>,
    step: Step,
    locks: Option<Locks>,
    /// The name of its last request.
    last: OpId,
    requests: u32,
    key: u32,
    stage: Stage,
    answer: Option<Response>,
    /// The value with which it took the lock.
    held: Option<Value>,
    /// The value of the holder that it waits for, and when it first saw that.
    holder: Option<(Option<Value>, Time)>,
}

impl Guarded {
    pub(super) fn around(
        writer: Box<dyn Client<Kv>>,
        client: ClientId,
        step: Step,
        locks: Option<Locks>,
    ) -> Box<dyn Client<Kv>> {
        let (last, stage) = (OpId { client, sequence: 0 }, Stage::Begin);
        Box::new(Self {
            writer,
            step,
            locks,
            last,
            requests: 0,
            key: 0,
            stage,
            answer: None,
            held: None,
            holder: None,
        })
    }

    /// Whether it may try to take a lock that has this value now.
    fn may_acquire(&mut self, locks: &Locks, value: Option<Value>, now: Time) -> bool {
        let since =
            self.holder.filter(|(known, _)| *known == value).map_or(now, |(_, since)| since);
        self.holder = Some((value, since));
        locks.is_free(value) || now.since(since) >= locks.timeout
    }

    /// The stage after an answer under a lock, and the pause before it.
    fn after_answer(&mut self, locks: &Locks, answer: Response, now: Time) -> (Stage, Duration) {
        match (self.stage, answer) {
            (Stage::Poll, Response::Value(value)) if self.may_acquire(locks, value, now) => {
                (Stage::Acquire(value), Duration::ZERO)
            }
            (Stage::Acquire(_), Response::Swapped(true)) => {
                self.held = Some(Value(self.last));
                (Stage::Read, Duration::ZERO)
            }
            (Stage::Poll | Stage::Acquire(_), _) => (Stage::Poll, locks.poll_interval()),
            (Stage::Write(_), _) => (Stage::Release, Duration::ZERO),
            // Whoever has released the lock waits as long as the others, or they would never get it.
            _ => (Stage::Begin, locks.poll_interval()),
        }
    }
}

impl Client<Kv> for Guarded {
    fn next(&mut self, rng: &mut ChaCha) -> Request {
        self.last.sequence = self.requests;
        self.requests += 1;
        if self.stage == Stage::Begin {
            self.key = self.writer.next(rng).key();
            self.stage = if self.locks.is_some() { Stage::Poll } else { Stage::Read };
        }

        let key = self.key;
        let Some(locks) = &self.locks else {
            return match self.stage {
                Stage::Write(expected) => Request::CompareAndSet { key, expected },
                _ => Request::Get { key },
            };
        };
        let lock = key + locks.offset;
        match self.stage {
            Stage::Begin | Stage::Poll => Request::Get { key: lock },
            Stage::Acquire(expected) => Request::CompareAndSet { key: lock, expected },
            Stage::Read | Stage::Reread => Request::Get { key },
            Stage::Write(_) => Request::Put { key },
            Stage::Release => {
                locks.releases.lock().expect("a run has one thread").insert(Value(self.last));
                Request::CompareAndSet { key: lock, expected: self.held }
            }
        }
    }

    fn hear(&mut self, sequence: u32, answer: &Indication) {
        if let Indication::Answered(response) | Indication::AnsweredWithin { response, .. } = answer
            && sequence == self.last.sequence
        {
            self.answer = Some(*response);
        }
    }

    fn pause_without_call(&mut self, now: Time, _: bool) -> Option<Duration> {
        let appends = self.step == Step::Append;
        let (stage, pause) = match (self.answer.take(), self.locks.clone()) {
            // The request failed, or the agent was down. A lock that it held is left to expire.
            (None, _) => (Stage::Begin, Duration::ZERO),
            (Some(Response::Value(_)), _) if appends && self.stage == Stage::Read => {
                (Stage::Reread, Duration::ZERO)
            }
            (Some(Response::Swapped(false)), _) if appends => (Stage::Reread, Duration::ZERO),
            (Some(Response::Value(value)), _)
                if matches!(self.stage, Stage::Read | Stage::Reread) =>
            {
                (Stage::Write(value), Duration::ZERO)
            }
            (Some(answer), Some(locks)) => self.after_answer(&locks, answer, now),
            (Some(Response::Swapped(false)), None) => (Stage::Read, Duration::ZERO),
            (Some(_), None) => (Stage::Begin, Duration::ZERO),
        };

        let calls_model =
            self.stage == Stage::Read && matches!(stage, Stage::Write(_) | Stage::Reread);
        self.stage = stage;
        (!calls_model).then_some(pause)
    }
}
