//! What a tool does with a request: it has its effect at once, and replies a little later.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};
use sim_core::digest::Digest;
use sim_core::fault::IncidentKind as Kind;
use sim_core::time::{Duration, Time};

use super::arrival::{Act, Arrival, Plan};
use super::http::Request;
use super::incidents::{ANYWHERE, REFUSAL};
use super::keys::Tool;
use super::ledger::EFFECTS;
use super::server::HTTP_PORT;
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
    keys: BTreeMap<String, Keyed>,
    /// For each address, the digest of the last PUT or DELETE.
    states: BTreeMap<String, u64>,
    /// The digest of a request whose effect the job has not heard of.
    unconfirmed: Option<u64>,
    /// The start of the job in which it had its first effect.
    first_start: Option<u32>,
}

/// The first request with an idempotency key.
struct Keyed {
    digest: u64,
    reply: String,
    done: Time,
}

/// A request, as a tool understands it.
struct Order {
    key: Option<String>,
    /// It is the same whatever the key is.
    digest: u64,
}

impl Order {
    fn read(request: &Request, tool: &Tool) -> Self {
        let mut key = match &tool.key_name {
            Some(name) => request.header(name).map(str::to_owned),
            None => request
                .headers
                .iter()
                .find(|it| it.0.contains("idempotency"))
                .map(|it| it.1.clone()),
        };

        // Neither blanks nor the order of its fields make another request.
        let mut json = serde_json::from_slice::<Json>(&request.body).ok();
        let path = tool.key_name.as_ref().map(|name| format!("/{}", name.replace('.', "/")));
        if let Some(field) =
            json.as_mut().zip(path).and_then(|(json, path)| json.pointer_mut(&path))
        {
            let value = field.take();
            key = key
                .or_else(|| Some(value.as_str().map_or_else(|| value.to_string(), str::to_owned)));
        }
        json.iter_mut().for_each(Json::sort_all_objects);
        let body = json.map_or_else(|| request.body.clone(), |json| json.to_string().into_bytes());

        // A query and a form have fields too.
        let (mut fields, start) =
            (Vec::new(), tool.key_name.as_ref().map(|name| format!("{name}=")));
        let query = request.target.split_once('?').map_or("", |(_, query)| query);
        for field in
            [query.as_bytes(), &body].into_iter().flat_map(|it| it.split(|byte| *byte == b'&'))
        {
            match start.as_ref().and_then(|start| field.strip_prefix(start.as_bytes())) {
                Some(value) => key = Some(String::from_utf8_lossy(value).into_owned()),
                None => fields.push(field),
            }
        }
        Self { key, digest: Digest::of(&(&request.method, request.path(), fields)) }
    }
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

    let (tool, mut order) = (&endpoint.keys, Order::read(request, &endpoint.keys));
    let wanted = &mut arrival.ledger.effects.entry(place).or_default().wanted;
    wanted.extend((!request.only_reads()).then_some(order.digest));

    let mut words = format!("gets {}: {line}", arrival.name());
    if !request.body.is_empty() {
        words += &format!(" {}", quote(&String::from_utf8_lossy(&request.body)));
    }
    words.extend(order.key.as_ref().map(|key| format!(", key {}", quote(key))));
    arrival.tell(words);

    order.key.take_if(|_| !tool.idempotency_keys || request.only_reads());
    let mut kinds = [&ANYWHERE[..], &[Kind::LostReply, Kind::LateError]].concat();
    kinds.extend(order.key.as_ref().map(|_| Kind::Conflict));
    if let Some(plan) = arrival.turn_away(None, &kinds) {
        return Ok(plan);
    }

    let random = &mut draw(Digest::of(&(arrival.seed, arrival.host, arrival.number)));
    let takes = tool.time.as_ref().map_or(USUAL_TIME, |time| time.draw(random));
    Ok(match act(&mut arrival, place, tool, order, takes) {
        Ok(body) => reply(&mut arrival, takes, &body),
        Err(plan) => plan,
    })
}

/// Whether the job does not hear of the effect of a request, or not soon.
fn is_withheld(arrival: &Arrival<'_>) -> bool {
    let kinds =
        [Kind::Hang, Kind::Kill, Kind::LostReply, Kind::Slow, Kind::LateError, Kind::Conflict];
    arrival.kind().is_some_and(|kind| kinds.contains(&kind))
}

/// Returns the body of the reply, or else the plan of a refusal.
fn act(
    arrival: &mut Arrival<'_>,
    place: usize,
    tool: &Tool,
    order: Order,
    takes: Duration,
) -> Result<String, Plan> {
    let (request, number, is_withheld) = (arrival.request, arrival.number, is_withheld(arrival));
    let effects = arrival.ledger.effects.entry(place).or_default();
    let body =
        |id: u64| tool.reply.clone().unwrap_or_else(|| json!({ "ok": true, "id": id }).to_string());
    if request.only_reads() {
        return Ok(body(effects.count));
    }

    if let Some(known) = order.key.as_ref().and_then(|key| effects.keys.get(key)) {
        if known.digest != order.digest {
            return Err(arrival.refusal(422, "the key belongs to another request", REFUSAL, None));
        } else if arrival.now < known.done {
            arrival.ledger.setbacks += u32::from(arrival.incident.is_none());
            return Err(arrival.conflict());
        }
        let reply = known.reply.clone();
        effects.unconfirmed.take_if(|open| *open == order.digest && !is_withheld);
        arrival.tell(format!("knows the key of request {number}, which therefore has no effect"));
        return Ok(reply);
    }

    // These methods set a state, which a repetition does not change (RFC 9110, 9.2.2).
    let sets_state = ["PUT", "DELETE"].contains(&request.method.as_str());
    if sets_state
        && effects.states.insert(request.target.clone(), order.digest) == Some(order.digest)
    {
        let reply = body(effects.count);
        effects.unconfirmed.take_if(|open| *open == order.digest && !is_withheld);
        arrival.tell(format!("is already as request {number} asks, which therefore has no effect"));
        return Ok(reply);
    }

    effects.count += 1;
    let (count, digest, done) = (effects.count, order.digest, arrival.now + takes);
    effects.keys.extend(order.key.map(|key| (key, Keyed { digest, reply: body(count), done })));
    arrival.tell(format!("carries out request {number}: effect number {count}"));
    judge(arrival, place, tool, digest, sets_state);
    Ok(body(count))
}

/// Checks whether the newest effect, whose request has this digest, repeats another.
fn judge(arrival: &mut Arrival<'_>, place: usize, tool: &Tool, digest: u64, sets_state: bool) {
    let (number, is_withheld, ledger) =
        (arrival.number, is_withheld(arrival), &mut *arrival.ledger);
    let (start, effects) = (ledger.starts, ledger.effects.entry(place).or_default());
    let (url, count, first) =
        (&tool.url, effects.count, *effects.first.entry(digest).or_insert(number));

    // A job that does not know of an effect may ask for it again, with a new time or identifier.
    let may_have_forgotten = *effects.first_start.get_or_insert(start) != start;
    let is_unsure = (effects.unconfirmed.is_some() || may_have_forgotten) && first == number;
    effects.unconfirmed = is_withheld.then_some(digest);

    let violation = match tool.most_effects {
        _ if ledger.has_extra_calls => None,
        Some(most) if count > most => Some(format!(
            "request {number} has effect number {count} at {url}, where `most_effects` is {most}"
        )),
        None if first != number && !sets_state => {
            Some(format!("request {number} repeats the effect of request {first} at {url}"))
        }
        _ => None,
    };
    effects.repeated += u64::from(violation.is_some());
    if is_unsure && tool.most_effects.is_none() && !sets_state && !ledger.has_extra_calls {
        ledger.unsure.insert(url.clone());
    }
    ledger.judge(EFFECTS, violation);
}

fn reply(arrival: &mut Arrival<'_>, takes: Duration, body: &str) -> Plan {
    if let Some(plan) = arrival.withheld(takes.max(REFUSAL)) {
        return plan;
    }
    let (after, words) = (takes + arrival.delay(), format!("replies to {}", arrival.name()));
    let body = if arrival.request.method == "HEAD" { "" } else { body };
    vec![(after, Act::Tell(words)), (after, Act::Send(http::response(200, &[], body)))]
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use serde_json::json;

    use super::{Endpoint, Order, http};

    fn endpoint(url: &str) -> Result<Endpoint, String> {
        Endpoint::new(&serde_json::from_value(json!({ "url": url })).unwrap())
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn a_named_key_is_found_wherever_it_stands(keys in ["[a-z0-9]{1,9}", "[A-Z]{1,9}"]) {
            let tool = serde_json::from_value(json!({ "url": "http://a", "key_name": "id" })).unwrap();
            for [query, header, body] in [["?a=1&id=KEY", "", ""], ["", "Id: KEY\r\n", ""], ["", "", "a=1&id=KEY"], ["", "", r#"{"id": "KEY"}"#]] {
                let [one, other] = keys.each_ref().map(|key| {
                    let body = body.replace("KEY", key);
                    let head = format!("POST /{query} HTTP/1.1\r\n{header}content-length: {}\r\n\r\n", body.len()).replace("KEY", key);
                    Order::read(&http::parse((head + &body).as_bytes()).unwrap().unwrap().0, &tool)
                });
                prop_assert_eq!((one.key.as_ref(), one.digest), (Some(&keys[0]), other.digest));
            }
        }

        #[test]
        fn an_address_is_read_as_it_was_written(host in "x[a-z0-9.-]{0,9}", port in 1..=u16::MAX, path in "(/[a-z:é]{1,5}){0,3}", other: String) {
            let read = endpoint(&format!("http://{host}:{port}{path}/")).unwrap();
            prop_assert_eq!((&read.host, read.port, &read.path), (&host, port, &path));
            let [secure, local] = [format!("https://{other}"), format!("http://localhost/{other}")];
            prop_assert!(endpoint(&secure).is_err() && endpoint(&local).is_err());
        }
    }
}
