//! The step of an agent that shares state: it reads, calls its model, and writes what it made of the value that it read.
//!
//! A model call takes seconds, and a request milliseconds. Whatever others write during the call is therefore missing
//! from the agent's write, however consistent the store is.

mod updates;

pub(super) use updates::{METRICS, Updates};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::harm::{Count, Harm};
use sim_core::meaning::Column;
use sim_core::problem::{Answer, Client, Problem};
use sim_core::rng::ChaCha;
use sim_core::time::{Duration, Time};

/// The metric of the updates that were acknowledged.
pub const AGENT_UPDATES: &str = "agent_updates_count";
/// The metric of the share of them that is missing at the end.
pub const LOST_UPDATES: &str = "lost_updates_ratio";
/// The metric of the agents whose writes all failed.
pub const STARVED_AGENTS: &str = "starved_agents_count";

/// What an agent does around one model call.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Step {
    /// It makes one request after the call, which depends on nothing that it read.
    Request,
    /// It reads, thinks and writes.
    ReadWrite,
    /// It writes only if the value is still the one that it read. Otherwise it reads and thinks again.
    CompareAndSet,
    /// It holds a lock in the store from before its read until after its write.
    Lock,
    /// It appends its change to the value that is there after the call, with a compare-and-set. A conflict costs no
    /// further call.
    Append,
}

impl Step {
    /// The step of a load, unless each of its calls is followed by a single request.
    pub(super) fn of(written: Option<Self>) -> Option<Self> {
        written.filter(|step| *step != Self::Request)
    }

    /// The error of a step that needs a compare-and-set, for a store without one.
    pub(super) fn error_without_compare(self) -> Option<(&'static str, String)> {
        let reason = "this step needs a compare-and-set, which only key–value stores such as raft-kv have: \
                      write step = \"read-write\"";
        matches!(self, Self::CompareAndSet | Self::Lock | Self::Append)
            .then(|| ("step", reason.to_owned()))
    }
}

/// The harm of agents that overwrite each other.
pub(super) const HARM: Harm = Harm::new(
    "lost updates of agents",
    Count::Share(LOST_UPDATES),
    "{} of the agents' updates are missing from the final value",
)
.or_absent("No update of an agent was lost");

/// The harm of agents that always lose the race for a compare-and-set.
pub(super) const STARVATION: Harm = Harm::new(
    "agents without an update",
    Count::Runs(STARVED_AGENTS),
    "Some agents got no update through",
);

/// The columns of a run with steps, around one of the problem's own.
pub(super) const fn columns(own: Column) -> [Column; 9] {
    [
        Column::fixed("updates", AGENT_UPDATES, "none").as_mean(),
        Column::fixed("lost", LOST_UPDATES, "no update"),
        Column::fixed("attempts/update", "attempts_per_update_ratio", "no update").as_mean(),
        Column::occasional("failed calls", "failed_calls_count").as_mean(),
        Column::occasional("agents starved", STARVED_AGENTS),
        own,
        Column::occasional("tokens", "tokens_count").as_mean(),
        Column::occasional("cost", "price_units").as_mean(),
        Column::occasional("stale reads", "stale_reads_ratio"),
    ]
}

/// A client that reads before each write of another client.
pub(super) struct ReadThenWrite<Pr: Problem> {
    writer: Box<dyn Client<Pr>>,
    /// The read of what a request writes.
    read_for: fn(&Pr::Request) -> Pr::Request,
    /// The write that follows its last request, if that was a read.
    write: Option<Pr::Request>,
    requests: u32,
}

impl<Pr: Problem> ReadThenWrite<Pr> {
    pub(super) fn around(
        writer: Box<dyn Client<Pr>>,
        read_for: fn(&Pr::Request) -> Pr::Request,
    ) -> Box<dyn Client<Pr>> {
        Box::new(Self { writer, read_for, write: None, requests: 0 })
    }
}

impl<Pr: Problem> Client<Pr> for ReadThenWrite<Pr> {
    fn next(&mut self, rng: &mut ChaCha) -> Pr::Request {
        self.requests += 1;
        if let Some(write) = self.write.take() {
            return write;
        }
        let write = self.write.insert(self.writer.next(rng));
        (self.read_for)(write)
    }

    fn hear(&mut self, sequence: u32, answer: &Pr::Indication) {
        if sequence + 1 == self.requests && Pr::answer(answer) == Answer::Refused {
            self.write = None;
        }
    }

    fn pause_without_call(&mut self, _: Time, has_answer: bool) -> Option<Duration> {
        // Without an answer the read timed out, or the agent was down and has forgotten it.
        if !has_answer {
            self.write = None;
        }
        self.write.is_none().then_some(Duration::ZERO)
    }
}
