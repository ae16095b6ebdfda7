//! What a tool does with a request: it has its effect at once, and replies a little later.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};
use sim_core::digest::Digest;
use sim_core::fault::IncidentKind as Kind;
use sim_core::time::Duration;

use super::http::Request;
use super::incidents::{REFUSAL, RETRY_AFTER};
use super::keys::Tool;
use super::ledger::EFFECTS;
use super::server::{Act, Arrival, HTTP_PORT, Plan};
use super::{PROVIDER, http, quote};
use crate::machine::draw;

const USUAL_TIME: Duration = Duration::from_millis(200);

pub(super) struct Endpoint {
    pub(super) host: String,
    pub(super) port: u16,
    /// Without a slash at its end.
    path: String,
    pub(super) keys: Tool,
}

impl Endpoint {
    pub(super) fn new(tool: &Tool) -> Result<Self, String> {
        let Some(rest) = tool.url.strip_prefix("http://") else {
            return Err(
                "write an address such as http://payments/refunds; TLS is not simulated".to_owned()
            );
        };
        let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        let (host, port) = match authority.split_once(':') {
            Some((host, port)) => (host, port.parse().ok().filter(|port| *port > 0)),
            None => (authority, Some(HTTP_PORT)),
        };
        let port = port.ok_or("the port must be from 1 to 65535")?;

        let is_allowed = |letter: char| matches!(letter, 'a'..='z' | '0'..='9' | '-' | '.');
        let is_name =
            host.starts_with(|it: char| it.is_ascii_lowercase()) && host.chars().all(is_allowed);
        if !is_name || ["localhost", PROVIDER].contains(&host) {
            return Err("a tool runs on a host of its own: give it a name such as `payments`, and tell the job its address".to_owned());
        }
        if path.contains(['?', '#']) {
            return Err("leave out the query: the tool serves its path with any".to_owned());
        }
        Ok(Self {
            host: host.to_owned(),
            port,
            path: path.trim_end_matches('/').to_owned(),
            keys: tool.clone(),
        })
    }

    fn serves(&self, arrival: &Arrival<'_>) -> bool {
        let rest = arrival.request.path().strip_prefix(&self.path);
        (self.host.as_str(), self.port) == (arrival.host, arrival.port)
            && rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }
}

/// What one tool has done in a run.
#[derive(Default)]
pub(super) struct Effects {
    pub(super) count: u64,
    pub(super) repeated: u64,
    /// The digests of the requests that were meant to have an effect.
    pub(super) wanted: BTreeSet<u64>,
    /// For the digest of each request that had an effect, its number.
    first: BTreeMap<u64, u32>,
    /// For each idempotency key, the digest of its request, and the reply.
    keys: BTreeMap<String, (u64, String)>,
    /// The digest of a request whose effect the job has not heard of.
    unconfirmed: Option<u64>,
    /// The start of the job in which it had its first effect.
    first_start: Option<u32>,
}

/// The error is something that is not simulated, in words that follow the name of the host.
pub(super) fn plan(mut arrival: Arrival<'_>) -> Result<Plan, String> {
    let (request, job) = (arrival.request, arrival.job);
    let line = quote(&format!("{} {}", request.method, request.path()));
    let serving = job.endpoints.iter().enumerate().filter(|(_, it)| it.serves(&arrival));
    let Some((place, endpoint)) = serving.max_by_key(|(_, it)| it.path.len()) else {
        return Err(format!(
            "is asked for {line}, which is not simulated. Add a [[tool]] with that address"
        ));
    };

    arrival
        .ledger
        .effects
        .entry(place)
        .or_default()
        .wanted
        .extend((!request.only_reads()).then(|| digest(request)));

    let mut words = format!("gets {}: {line}", arrival.name());
    if !request.body.is_empty() {
        words += &format!(" {}", quote(&String::from_utf8_lossy(&request.body)));
    }
    if let Some(key) = &request.idempotency_key {
        words += &format!(", key {}", quote(key));
    }
    let mut plan = vec![(Duration::ZERO, Act::Tell(words))];

    let refuse = |arrival: &Arrival<'_>, status, why: &str, retry_after| {
        arrival.refusal(status, why, &json!({ "error": why }).to_string(), REFUSAL, retry_after)
    };
    plan.extend(match arrival.incident.map(|it| it.kind) {
        Some(Kind::Overload) => refuse(&arrival, 503, "overloaded", None),
        Some(Kind::Outage) => refuse(&arrival, 503, "the service is down", None),
        Some(Kind::RateLimit) => refuse(&arrival, 429, "too many requests", Some(RETRY_AFTER)),
        _ => match act(&mut arrival, place, endpoint) {
            Some((told, body)) => reply(&arrival, endpoint, told, &body),
            None => refuse(&arrival, 422, "the key belongs to another request", None),
        },
    });
    Ok(plan)
}

fn digest(request: &Request) -> u64 {
    // Neither blanks nor the order of its fields make another request.
    let json = serde_json::from_slice::<Json>(&request.body).map(|mut json| {
        json.sort_all_objects();
        json.to_string()
    });
    let contents = json.as_ref().map_or(&request.body[..], String::as_bytes);
    Digest::of(&(&request.method, &request.target, contents))
}

/// Returns what has happened in words, and the body of the reply. `None` if the key was used for something else.
fn act(
    arrival: &mut Arrival<'_>,
    place: usize,
    endpoint: &Endpoint,
) -> Option<(Option<String>, String)> {
    let (request, tool, number) = (arrival.request, &endpoint.keys, arrival.number);
    let is_withheld =
        [Kind::Hang, Kind::Kill, Kind::LostReply, Kind::Slow].into_iter().any(|it| arrival.is(it));
    let (start, effects) =
        (arrival.ledger.starts, arrival.ledger.effects.entry(place).or_default());
    let body =
        |id: u64| tool.reply.clone().unwrap_or_else(|| json!({ "ok": true, "id": id }).to_string());
    if request.only_reads() {
        return Some((None, body(effects.count)));
    }

    let digest = digest(request);
    let key = request.idempotency_key.as_ref().filter(|_| tool.idempotency_keys);
    if let Some((known, reply)) = key.and_then(|key| effects.keys.get(key)) {
        effects.unconfirmed.take_if(|open| open == known && !is_withheld);
        let words = format!("knows the key of request {number}, which therefore has no effect");
        return (*known == digest).then(|| (Some(words), reply.clone()));
    }

    effects.count += 1;
    let (count, first) = (effects.count, *effects.first.entry(digest).or_insert(number));
    effects.keys.extend(key.map(|key| (key.clone(), (digest, body(count)))));

    // A job that does not know of an effect may ask for it again, with a new time or identifier.
    let may_have_forgotten = *effects.first_start.get_or_insert(start) != start;
    let is_unsure = (effects.unconfirmed.is_some() || may_have_forgotten) && first == number;
    effects.unconfirmed = is_withheld.then_some(digest);

    let url = &tool.url;
    let violation = match tool.most_effects {
        Some(most) if count > most => Some(format!(
            "request {number} has effect number {count} at {url}, where `most_effects` is {most}"
        )),
        None if first != number => {
            Some(format!("request {number} repeats the effect of request {first} at {url}"))
        }
        _ => None,
    };
    effects.repeated += u64::from(violation.is_some());
    if is_unsure && tool.most_effects.is_none() {
        arrival.ledger.unsure.insert(url.clone());
    }
    arrival.ledger.judge(EFFECTS, violation);
    Some((Some(format!("carries out request {number}: effect number {count}")), body(count)))
}

fn reply(arrival: &Arrival<'_>, endpoint: &Endpoint, told: Option<String>, body: &str) -> Plan {
    let random = &mut draw(Digest::of(&(arrival.seed, arrival.host, arrival.number)));
    let takes = endpoint.keys.time.as_ref().map_or(USUAL_TIME, |time| time.draw(random));
    let mut plan = Vec::from_iter(told.map(|words| (Duration::ZERO, Act::Tell(words))));

    plan.extend(arrival.withheld(takes.max(REFUSAL)).unwrap_or_else(|| {
        let after = takes + arrival.incident.map(super::incidents::delay).unwrap_or_default();
        let body = if arrival.request.method == "HEAD" { "" } else { body };
        let words = format!("replies to {}", arrival.name());
        vec![(after, Act::Tell(words)), (after, Act::Send(http::response(200, &[], body)))]
    }));
    plan
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use serde_json::json;

    use super::Endpoint;

    fn endpoint(url: &str) -> Result<Endpoint, String> {
        Endpoint::new(&serde_json::from_value(json!({ "url": url })).unwrap())
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn an_address_is_read_as_it_was_written(host in "x[a-z0-9.-]{0,9}", port in 1..=u16::MAX, path in "(/[a-z:é]{1,5}){0,3}", other: String) {
            let read = endpoint(&format!("http://{host}:{port}{path}/")).unwrap();
            prop_assert_eq!((&read.host, read.port, &read.path), (&host, port, &path));
            let [secure, local] = [format!("https://{other}"), format!("http://localhost/{other}")];
            prop_assert!(endpoint(&secure).is_err() && endpoint(&local).is_err());
        }
    }
}
