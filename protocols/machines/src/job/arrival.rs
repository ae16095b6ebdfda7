//! A request at the moment of its arrival, and what the provider and the tools have in common in their plans for it.

use serde_json::json;
use sim_core::digest::Digest;
use sim_core::fault::{Incident, IncidentKind as Kind};
use sim_core::time::{Duration, Time};

use super::Job;
use super::api::Api;
use super::http::{self, Request};
use super::incidents::{Attempt, REFUSAL, host_of, is_failure};
use super::keys::Agent;
use super::ledger::Ledger;

/// What `Retry-After` says in an incident. Providers count their limits by the minute, and other services often by the second.
const WAIT_OF_PROVIDER: Duration = Duration::from_secs(20);
const WAIT_OF_TOOL: Duration = Duration::from_secs(1);

const USUAL_DELAY: Duration = Duration::from_secs(60);

/// One part of a reply.
pub(super) enum Act {
    Send(Vec<u8>),
    /// A line of the story.
    Tell(String),
    Close,
    KillJob,
    /// The connection stays open until the job gives up.
    Hang,
}

/// Each act has its time since the request.
pub(super) type Plan = Vec<(Duration, Act)>;

pub(super) struct Arrival<'a> {
    pub(super) job: &'a Job,
    pub(super) ledger: &'a mut Ledger,
    pub(super) host: &'a str,
    pub(super) port: u16,
    pub(super) request: &'a Request,
    /// Its number among those to its host.
    pub(super) number: u32,
    /// Whether its connection has had a request before.
    pub(super) is_on_used_connection: bool,
    pub(super) seed: u64,
    pub(super) now: Time,
    pub(super) wall_clock: Time,
    /// `None` at a tool.
    pub(super) api: Option<Api>,
    /// It is known after [`turn_away`](Self::turn_away).
    pub(super) incident: Option<&'a Incident>,
}

impl Arrival<'_> {
    pub(super) fn kind(&self) -> Option<Kind> {
        self.incident.map(|it| it.kind)
    }

    pub(super) fn is(&self, kind: Kind) -> bool {
        self.kind() == Some(kind)
    }

    /// How a story names it.
    pub(super) fn name(&self) -> String {
        format!("request {}", self.number)
    }

    /// Adds a line to the story, before any violation that the request causes.
    pub(super) fn tell(&mut self, words: String) {
        self.ledger.lines.push(words);
    }

    /// How much later the reply comes.
    pub(super) fn delay(&self) -> Duration {
        let slow = self.incident.filter(|it| it.kind == Kind::Slow);
        slow.map_or(Duration::ZERO, |it| it.lasts.unwrap_or(USUAL_DELAY))
    }

    /// Finds its incident, which has one of these kinds. Returns the plan if it is not carried out.
    pub(super) fn turn_away(&mut self, agent: Option<&Agent>, kinds: &[Kind]) -> Option<Plan> {
        // Providers limit each model on its own.
        let limited = (self.host.to_owned(), agent.map(|it| it.name.clone()));
        if let Some(span) = self.ledger.waits.get(&limited).filter(|it| it.contains(&self.now)) {
            let left = span.end.since(self.now);
            self.ledger.early_requests += 1;
            return Some(self.refusal(429, "it comes too early", REFUSAL, Some(left)));
        }

        self.meet_incident(agent, kinds);
        let incident = self.incident?;
        Some(match incident.kind {
            Kind::Overload => {
                self.refusal(self.api.map_or(503, Api::overloaded), "overloaded", REFUSAL, None)
            }
            Kind::Outage => self.refusal(503, "the service is down", REFUSAL, None),
            Kind::RateLimit => {
                let wait = incident.lasts.unwrap_or(if self.api.is_some() {
                    WAIT_OF_PROVIDER
                } else {
                    WAIT_OF_TOOL
                });
                // No job can hold back what it has sent before it hears of the limit.
                let heard = self.now + REFUSAL;
                self.ledger.waits.insert(limited, heard..heard + wait);
                self.refusal(429, "too many requests", REFUSAL, Some(wait))
            }
            Kind::Closed => {
                self.ledger.failed_calls += u64::from(self.api.is_some());
                let words =
                    format!("has just closed the idle connection, and ignores {}", self.name());
                vec![(REFUSAL, Act::Tell(words)), (REFUSAL, Act::Close)]
            }
            _ => return None,
        })
    }

    fn meet_incident(&mut self, agent: Option<&Agent>, kinds: &[Kind]) {
        let (job, request, ledger) = (self.job, self.request, &mut *self.ledger);
        let mut kinds = kinds.to_vec();
        kinds.extend(self.is_on_used_connection.then_some(Kind::Closed));
        ledger.targets.add(self.host, self.number, &kinds);

        let mut numbers = vec![(self.host, self.number)];
        let provider = agent.and_then(|it| it.provider.as_deref()).filter(|it| *it != self.host);
        if let Some(name) = provider {
            let number = ledger.count_request(name);
            numbers.push((name, number));
            if job.is_one_of_several_providers(name) {
                ledger.targets.add(name, number, &[Kind::Outage]);
            }
        }

        let contents = Digest::of(&(&request.method, &request.target, &request.body));
        self.incident = ledger.begun.hit(job, &Attempt { numbers, kinds, contents, now: self.now });
        let Some(incident) = self.incident else { return };
        ledger.setbacks += u32::from(is_failure(incident.kind));
        ledger.is_model_stuck |= [Kind::Refusal, Kind::Loop].contains(&incident.kind);
        ledger.has_extra_calls |= [Kind::ParallelCalls, Kind::Loop].contains(&incident.kind);
        if incident.kind == Kind::Outage {
            ledger.down.insert(host_of(incident).to_owned());
        }
    }

    /// The plan for an error, with `Retry-After` if there is a time.
    pub(super) fn refusal(
        &mut self,
        status: u16,
        why: &str,
        after: Duration,
        retry_after: Option<Duration>,
    ) -> Plan {
        self.ledger.failed_calls += u64::from(self.api.is_some());
        let body = self.api.map_or_else(|| json!({ "error": why }), |api| api.error(status, why));

        let seconds = retry_after.map(|time| time.as_nanos().div_ceil(1_000_000_000));
        let headers = Vec::from_iter(seconds.map(|it| ("retry-after", it.to_string())));
        let wait = seconds.map(|it| format!(", retry after {it} s")).unwrap_or_default();
        let after = after.max(REFUSAL);
        vec![
            (after, Act::Tell(format!("refuses {} with {status}: {why}{wait}", self.name()))),
            (after, Act::Send(http::response(status, &headers, &body.to_string()))),
        ]
    }

    /// The plan of an incident that withholds the reply to a request which was carried out in this time.
    pub(super) fn withheld(&mut self, takes: Duration) -> Option<Plan> {
        let name = self.name();
        let (words, last) = match self.kind()? {
            Kind::Hang => return Some(self.hang()),
            Kind::LateError => {
                return Some(self.refusal(504, "a gateway has waited too long", takes, None));
            }
            Kind::Conflict => return Some(self.conflict()),
            Kind::Kill => (format!("has carried out {name}, and is about to reply"), Act::KillJob),
            Kind::LostReply => {
                (format!("closes the connection without a reply to {name}"), Act::Close)
            }
            _ => return None,
        };
        Some(vec![(takes, Act::Tell(words)), (takes, last), (takes, Act::Hang)])
    }

    pub(super) fn conflict(&mut self) -> Plan {
        self.refusal(409, "a request with this key is still running", REFUSAL, None)
    }

    pub(super) fn hang(&self) -> Plan {
        let words = format!("will never reply to {}", self.name());
        vec![(Duration::ZERO, Act::Tell(words)), (Duration::ZERO, Act::Hang)]
    }
}
