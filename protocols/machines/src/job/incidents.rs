//! Checks the incidents of a job, and finds the requests that they hit.

use std::collections::BTreeMap;

use sim_core::fault::{Fault, Incident, IncidentKind as Kind};
use sim_core::injected::Injected;
use sim_core::outcome::FaultEvent;
use sim_core::time::{Duration, Time};

use super::{Job, Mistakes, PROVIDER};

/// What a refusal takes. Requests that were sent together arrive within this time, so none is taken for a repetition.
pub(super) const REFUSAL: Duration = Duration::from_millis(100);

/// The kinds that can hit any request, and those that only a tool has.
pub(super) const ANYWHERE: [Kind; 6] =
    [Kind::Overload, Kind::Outage, Kind::Hang, Kind::Kill, Kind::RateLimit, Kind::Slow];
const OF_TOOLS: [Kind; 3] = [Kind::LostReply, Kind::LateError, Kind::Conflict];

/// The ways of a model. It keeps each for the rest of the run, so that a retry does not get round it.
const HABITS: [Kind; 4] = [Kind::Preamble, Kind::ParallelCalls, Kind::Thinking, Kind::Loop];

/// Whether it hits a number of attempts, and not all requests for some time.
pub(super) fn is_repeated(kind: Kind) -> bool {
    kind != Kind::Outage && !HABITS.contains(&kind)
}

/// Whether each request that it hits counts against `tolerates`. A kill counts by the start that follows it.
pub(super) fn is_failure(kind: Kind) -> bool {
    is_repeated(kind) && kind != Kind::Kill
}

pub(super) fn host_of(incident: &Incident) -> &str {
    incident.at.as_deref().unwrap_or(PROVIDER)
}

/// The faults from the place `first_table` on were written as `[[incident]]`, and have the keys of that table.
pub(super) fn check(job: &Job, first_table: usize, mistakes: &mut Mistakes) {
    let mut hosts = Vec::from_iter(job.services.iter().map(String::as_str));
    for name in job.agents.iter().filter_map(|agent| agent.provider.as_deref()) {
        hosts.extend((!hosts.contains(&name)).then_some(name));
    }

    for (place, incident) in &job.incidents {
        let (host, kind) = (host_of(incident), incident.kind);
        let is_tool = job.endpoints.iter().any(|it| it.host == host);
        let applies =
            ANYWHERE.contains(&kind) || kind == Kind::Closed || OF_TOOLS.contains(&kind) == is_tool;
        let ([of_fault, of_table], reason) = if !hosts.contains(&host) {
            (["host", "at"], format!("the hosts are {}", hosts.join(", ")))
        } else if !applies {
            let other = if is_tool { "the provider" } else { "a tool, whose host it must name" };
            (["incident", "kind"], format!("this happens only at {other}"))
        } else if incident.request == 0 {
            (["nth", "request"], "the first request has the number 1".to_owned())
        } else if incident.times == Some(0) {
            (["times"; 2], "it must be at least 1".to_owned())
        } else if incident.times.is_some() && !is_repeated(kind) {
            (["times"; 2], format!("remove this: `{}` hits all later requests too", kind.name()))
        } else if incident.lasts.is_some()
            && ![Kind::Outage, Kind::Slow, Kind::RateLimit].contains(&kind)
        {
            (["for"; 2], "only `outage`, `slow` and `rate-limit` have a length".to_owned())
        } else {
            continue;
        };
        let path = match place.checked_sub(first_table) {
            Some(table) => format!("incident[{table}].{of_table}"),
            None => format!("fault[{place}].{of_fault}"),
        };
        mistakes.push((path, reason));
    }
}

/// The incidents of a run that have begun, by their places among its faults.
#[derive(Default)]
pub(crate) struct Begun(BTreeMap<usize, Hit>);

struct Hit {
    /// The digest of the request, by which its repetitions are known.
    contents: u64,
    count: u32,
    first: Time,
    last: Time,
}

/// A request, as far as incidents depend on it.
pub(super) struct Attempt<'a> {
    /// Its host and its provider, each with its number among the requests to that.
    pub(super) numbers: Vec<(&'a str, u32)>,
    /// The kinds that can hit it.
    pub(super) kinds: Vec<Kind>,
    /// Its digest.
    pub(super) contents: u64,
    pub(super) now: Time,
}

impl Begun {
    /// The incident that hits a request.
    pub(super) fn hit<'a>(&mut self, job: &'a Job, attempt: &Attempt<'_>) -> Option<&'a Incident> {
        let Attempt { contents, now, .. } = *attempt;
        // A habit would otherwise hide all that follow it.
        let mut incidents = Vec::from_iter(&job.incidents);
        incidents.sort_by_key(|(_, it)| HABITS.contains(&it.kind));

        for (place, incident) in incidents {
            let Some((_, number)) = attempt.numbers.iter().find(|it| it.0 == host_of(incident))
            else {
                continue;
            };
            let is_hit = match self.0.get(place) {
                _ if !attempt.kinds.contains(&incident.kind) => false,
                // Its request may have had another incident, or no room for this one. It then takes the next.
                None => *number >= incident.request,
                Some(hit) if !is_repeated(incident.kind) => {
                    incident.lasts.is_none_or(|lasts| now < hit.first + lasts)
                }
                Some(hit) => {
                    hit.count < incident.times.unwrap_or(1)
                        && hit.contents == contents
                        && now >= hit.last + REFUSAL
                }
            };
            if is_hit {
                let hit = self.0.entry(*place).or_insert(Hit {
                    contents,
                    count: 0,
                    first: now,
                    last: now,
                });
                (hit.count, hit.last) = (hit.count + 1, now);
                return Some(incident);
            }
        }
        None
    }

    pub(super) fn has_any(&self) -> bool {
        !self.0.is_empty()
    }

    /// Whether the incident at this place has hit a request.
    pub(super) fn has(&self, place: usize) -> bool {
        self.0.contains_key(&place)
    }

    /// What they have done, in the order of their beginnings.
    pub(crate) fn events(&self, job: &Job) -> Vec<FaultEvent> {
        let mut events = Vec::new();
        for (fault, hit) in &self.0 {
            let injected =
                Injected::Scheduled(Box::new(Fault::Request(job.incidents[fault].clone())));
            let (at, ended, changed) = (hit.first, Some(hit.last), hit.count.into());
            events.push(FaultEvent { fault: *fault, at, ended, injected, changed });
        }
        events.sort_by_key(|event| event.at);
        events
    }
}
