//! Checks the incidents of a job, finds the requests that they hit, and draws them for a search.

use std::collections::BTreeMap;

use sim_core::digest::Digest;
use sim_core::fault::{Fault, Incident, IncidentKind as Kind};
use sim_core::injected::Injected;
use sim_core::outcome::FaultEvent;
use sim_core::rng::{Draw, Random as _};
use sim_core::time::{Duration, Time};

use super::{Job, Mistakes, PROVIDER, Requests};
use crate::machine::draw;

/// What a refusal takes. Requests that were sent together arrive within this time, so none is taken for a repetition.
pub(super) const REFUSAL: Duration = Duration::from_millis(100);

/// What `Retry-After` says in an incident.
pub(super) const RETRY_AFTER: Duration = Duration::from_secs(20);

const MINUTE: Duration = Duration::from_secs(60);

/// The most incidents of a drawn case.
const MOST_DRAWN: u64 = 3;

fn applies(kind: Kind, host: &str) -> bool {
    match kind {
        Kind::Cut | Kind::Stall | Kind::Truncated | Kind::Malformed | Kind::Lie => host == PROVIDER,
        Kind::LostReply => host != PROVIDER,
        _ => true,
    }
}

fn host_of(incident: &Incident) -> &str {
    incident.at.as_deref().unwrap_or(PROVIDER)
}

/// How much later the reply comes.
pub(super) fn delay(incident: &Incident) -> Duration {
    if incident.kind == Kind::Slow { incident.lasts.unwrap_or(MINUTE) } else { Duration::ZERO }
}

/// The faults from the place `first_table` on were written as `[[incident]]`, and have the keys of that table.
pub(super) fn check(job: &Job, first_table: usize, mistakes: &mut Mistakes) {
    for (place, incident) in &job.incidents {
        let (host, kind) = (host_of(incident), incident.kind);
        let ([of_fault, of_table], reason) = if !job.services.iter().any(|name| name == host) {
            (["host", "at"], format!("the hosts are {}", job.services.join(", ")))
        } else if !applies(kind, host) {
            let other =
                if host == PROVIDER { "a tool, whose host it must name" } else { "the provider" };
            (["incident", "kind"], format!("this happens only at {other}"))
        } else if incident.request == 0 {
            (["nth", "request"], "the first request has the number 1".to_owned())
        } else if incident.times == Some(0) || incident.times.is_some() && kind == Kind::Outage {
            (["times"; 2], "it must be at least 1, and an outage has `for` in its place".to_owned())
        } else if incident.lasts.is_some() && ![Kind::Outage, Kind::Slow].contains(&kind) {
            (["for"; 2], "only `outage` and `slow` have a length".to_owned())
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

impl Begun {
    /// The incident that hits the request with this number and digest.
    pub(super) fn hit<'a>(
        &mut self,
        job: &'a Job,
        host: &str,
        number: u32,
        contents: u64,
        now: Time,
    ) -> Option<&'a Incident> {
        for (place, incident) in &job.incidents {
            let is_hit = match self.0.get(place) {
                _ if host_of(incident) != host => false,
                // Another incident may have taken its request, and it then takes the next.
                None => number >= incident.request,
                Some(hit) if incident.kind == Kind::Outage => {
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

impl Job {
    /// The incidents of the case with this number, from 0, for a job that makes these `requests` without any.
    ///
    /// The cases take each kind at each host in turn. Each lap moves on to another request, and later laps add further
    /// incidents. All together stay within what the job tolerates, except for an outage.
    pub(crate) fn draw(
        &self,
        number: u64,
        requests: &Requests,
        only: Option<&[&str]>,
    ) -> Vec<Incident> {
        let mut choices = Vec::new();
        for (kind, _) in Kind::ALL {
            // No program can be right with a liar as its only model.
            let is_wanted = only.map_or(kind != Kind::Lie, |names| names.contains(&kind.name()));
            let hosts = requests.iter().filter(|(host, _)| is_wanted && applies(kind, host));
            choices.extend(hosts.map(|(host, count)| (kind, host.as_str(), u64::from(*count))));
        }
        let Some(lap) = number.checked_div(choices.len() as u64) else { return Vec::new() };
        let random = &mut draw(Digest::of(&(number, "incidents")));

        let (kind, host, count) = choices[(number % choices.len() as u64) as usize];
        let request = match lap {
            0 => 1,
            1 => count,
            _ if count <= 2 * lap => 1 + (lap - 1) % count,
            _ => 1 + random.below(count),
        };
        let mut left = u64::from(self.keys.tolerates.max(1));
        let is_alone = lap < 2 || random.below(2) == 0;
        let times = if is_alone { left } else { 1 + random.below(left) };
        let mut all = vec![drawn(kind, host, request, times, lap == 0, random)];
        left -= u64::from(all[0].times.unwrap_or(1));

        while !is_alone && left > 0 && (all.len() as u64) < MOST_DRAWN {
            let (kind, host, count) = choices[random.below(choices.len() as u64) as usize];
            all.push(drawn(kind, host, 1 + random.below(count + 1), 1, false, random));
            left -= 1;
        }
        all
    }
}

fn drawn(
    kind: Kind,
    host: &str,
    request: u64,
    times: u64,
    is_worst: bool,
    random: &mut Draw,
) -> Incident {
    let lengths = [None, Some(Duration::from_secs(20)), Some(Duration::from_secs(240))];
    let length = if is_worst { None } else { lengths[random.below(3) as usize] };
    // Each kill costs a whole start of the program.
    let repeats = times > 1 && ![Kind::Outage, Kind::Kill, Kind::Lie].contains(&kind);
    Incident {
        kind,
        at: (host != PROVIDER).then(|| host.to_owned()),
        request: request as u32,
        times: repeats.then_some(times as u32),
        lasts: length.filter(|_| [Kind::Outage, Kind::Slow].contains(&kind)),
    }
}
