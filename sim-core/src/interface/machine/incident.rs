//! The faults of a job. Each hits a request by its number, and not by its time, so it still finds that request after
//! shrinking has removed a delay before it. The kernel sees no such request: the host that gets one carries the fault out.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::interface::protocol_event::ProtocolEventKind;
use crate::values::time::Duration;

/// A fault that hits one request of a job.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "JobIncident")]
pub struct Incident {
    /// What happens.
    pub kind: IncidentKind,
    /// Host of the tool that the request goes to, or the name of one provider; by default it goes to any provider.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at: Option<String>,
    /// Number of the request among those to that host, from 1.
    pub request: u32,
    /// Number of attempts that it hits: that request, and its next repetitions; by default 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub times: Option<u32>,
    /// Length of an `outage`, by default for ever; the delay of `slow`, by default one minute; or the wait of `rate-limit`.
    #[serde(rename = "for")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lasts: Option<Duration>,
}

/// What a search can do to a job.
#[doc(hidden)]
pub enum JobFault {
    /// It hits a request.
    Incident(Incident),
    /// A kill or a power failure, which comes between two requests.
    Crash {
        /// Which of the two.
        is_kill: bool,
        /// It follows the event of this kind with this number, from 1.
        after: (ProtocolEventKind, u32),
        /// The time until the job starts again.
        down: Duration,
    },
}

/// What happens to a request.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "JobIncidentKind")]
pub enum IncidentKind {
    /// The request is refused with 529 or 503.
    Overload,
    /// This and all later requests to the host are refused with 503.
    Outage,
    /// It is carried out, and no reply comes.
    Hang,
    /// It is carried out, and the job is killed before the reply.
    Kill,
    /// A tool acts, and closes the connection without a reply.
    LostReply,
    /// It is refused with 429 and `Retry-After`.
    RateLimit,
    /// The connection ends in the middle of the answer.
    Cut,
    /// The answer stops in its middle, and the connection stays open.
    Stall,
    /// The answer ends early, as at a limit on tokens.
    Truncated,
    /// The answer does not have the form that was asked for.
    Malformed,
    /// The reply comes late.
    Slow,
    /// The model gives a wrong answer.
    Lie,
    /// A tool acts, and a gateway answers with 504.
    LateError,
    /// A tool acts, and answers with 409 that a request with that key still runs.
    Conflict,
    /// The host closes an idle connection just as the request is sent on it.
    Closed,
    /// A stream has an error in the middle of the answer.
    StreamError,
    /// A stream ends in the middle of the answer, without an error.
    EarlyEnd,
    /// The model refuses to answer.
    Refusal,
    /// From now on, the model answers each result of a tool with another call.
    Loop,
    /// From now on, the model makes each call twice in one answer.
    ParallelCalls,
    /// From now on, the model says something before each call.
    Preamble,
    /// From now on, each answer begins with thinking, unless the request rules that out.
    Thinking,
}

impl IncidentKind {
    /// All kinds with their names, in the order in which a search tries them.
    pub const ALL: [(Self, &'static str); 22] = [
        (Self::Overload, "overload"),
        (Self::Outage, "outage"),
        (Self::Hang, "hang"),
        (Self::LostReply, "lost-reply"),
        (Self::Kill, "kill"),
        (Self::RateLimit, "rate-limit"),
        (Self::Cut, "cut"),
        (Self::Stall, "stall"),
        (Self::Truncated, "truncated"),
        (Self::Malformed, "malformed"),
        (Self::Slow, "slow"),
        (Self::LateError, "late-error"),
        (Self::Conflict, "conflict"),
        (Self::Closed, "closed"),
        (Self::StreamError, "stream-error"),
        (Self::EarlyEnd, "early-end"),
        (Self::Refusal, "refusal"),
        (Self::Preamble, "preamble"),
        (Self::ParallelCalls, "parallel-calls"),
        (Self::Thinking, "thinking"),
        (Self::Loop, "loop"),
        (Self::Lie, "lie"),
    ];

    /// Returns the name as a file writes it.
    pub fn name(self) -> &'static str {
        Self::ALL.iter().find(|(kind, _)| *kind == self).expect("all are listed").1
    }
}

impl fmt::Display for Incident {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let host = self.at.as_deref().unwrap_or("the provider");
        write!(f, "{} at request {} to {host}", self.kind.name(), self.request)?;
        match (self.times, self.lasts) {
            (Some(times @ 2..), _) => write!(f, ", {times} times in a row"),
            (_, Some(length)) => write!(f, ", for {length}"),
            _ => Ok(()),
        }
    }
}
