//! What the provider does with a request. Its times, errors and limits are those of the use cases: see [`Traffic`].

use serde_json::json;
use sim_core::call_failures::CallFailures;
use sim_core::call_time::CallTime;
use sim_core::digest::Digest;
use sim_core::fault::IncidentKind as Kind;
use sim_core::providers::{Providers, Served, Traffic};
use sim_core::rng::Ratio;
use sim_core::time::{Duration, DurationRange};

use super::incidents::{REFUSAL, RETRY_AFTER};
use super::keys::Agent;
use super::question::{Api, BYTES_OF_TOKEN, Question};
use super::reply::{self, Reply, Said};
use super::script::Source;
use super::server::{Act, Arrival, Plan};
use super::{Job, Mistakes, Written, http, quote};
use crate::machine::draw;

const USUAL_THINKING: DurationRange =
    DurationRange { min: Duration::from_secs(2), max: Duration::from_secs(10) };

/// The table `[providers]`, with the provider of each agent.
pub(super) fn settings(written: Written<'_>, mistakes: &mut Mistakes) -> Providers {
    let mut providers = written.providers.cloned().unwrap_or_default();
    for key in ["provider", "obeys_retry_after", "call_backoff", "call_jitter"] {
        if !json!(providers)[key].is_null() {
            let reason =
                "remove this: each [[agent]] names its provider, and retries are up to the job";
            mistakes.push((format!("providers.{key}"), reason.to_owned()));
        }
    }

    for (place, agent) in written.agents.iter().enumerate() {
        let mut refuse = |key: &str, reason: &str| {
            mistakes.push((format!("agent[{place}].{key}"), reason.to_owned()));
        };
        if written.agents[..place].iter().any(|other| other.name == agent.name) {
            refuse("name", "two agents have this name");
        }
        if agent.price.is_some_and(|price| price.is_nan() || price < 0.0) {
            refuse("price", "it must be at least 0");
        }
        if failures(std::slice::from_ref(agent)).is_none() {
            refuse("name", "`call_errors` and `call_hangs` can be at most 99%");
        }
        providers.provider.push(agent.provider.clone().unwrap_or_default());
    }

    let down = providers.provider_down.iter().filter(|name| *name != Providers::ALL);
    for name in down.chain(providers.rate_limits.keys()).chain(providers.token_limits.keys()) {
        if !providers.provider.contains(name) {
            mistakes
                .push(("providers".to_owned(), format!("no [[agent]] has the provider {name:?}")));
        }
    }
    providers
}

/// `None` if a probability is too high.
fn failures(agents: &[Agent]) -> Option<CallFailures> {
    let shares = |share: fn(&Agent) -> Option<Ratio>| {
        Vec::from_iter(agents.iter().map(|agent| share(agent).unwrap_or(Ratio::NEVER)))
    };
    let keys = json!({ "call_errors": shares(|it| it.call_errors), "call_hangs": shares(|it| it.call_hangs) });
    serde_json::from_value(keys).ok()
}

impl Job {
    /// Without a team, one agent stands for all models.
    fn agent(&self, model: &str) -> Result<(usize, Agent), String> {
        if self.agents.is_empty() {
            return Ok((0, Agent::default()));
        }
        let place = self.agents.iter().position(|agent| agent.name == model).ok_or_else(|| {
            let names = Vec::from_iter(self.agents.iter().map(|agent| agent.name.as_str())).join(", ");
            format!("is asked for the model {}, but the team has only {names}. Add an [[agent]] of that name", quote(model))
        })?;
        Ok((place, self.agents[place].clone()))
    }
}

/// The error is something that is not simulated, in words that follow the name of the host.
pub(super) fn plan(mut arrival: Arrival<'_>) -> Result<Plan, String> {
    let (request, job) = (arrival.request, arrival.job);
    let known =
        Api::PATHS.iter().find(|(path, _)| request.method == "POST" && *path == request.path());
    let Some(&(_, api)) = known else {
        let paths = Api::PATHS.map(|(path, _)| path).join(", ");
        let asked = quote(&format!("{} {}", request.method, request.path()));
        return Err(format!(
            "is asked for {asked}, which is not simulated. It serves POST {paths}"
        ));
    };
    arrival.ledger.count_call(job);

    let question = match Question::read(api, &request.body) {
        Ok(question) => question,
        Err(reason) => return Ok(refusal(&mut arrival, api, 400, &reason, REFUSAL, None)),
    };
    let words = format!(
        "gets {} for {}: {}",
        arrival.name(),
        quote(&question.model),
        quote(&question.last)
    );
    let mut plan = vec![(Duration::ZERO, Act::Tell(words))];
    plan.extend(serve(&mut arrival, &question)?);
    Ok(plan)
}

fn refusal(
    arrival: &mut Arrival<'_>,
    api: Api,
    status: u16,
    why: &str,
    after: Duration,
    retry_after: Option<Duration>,
) -> Plan {
    arrival.ledger.failed_calls += 1;
    let body = reply::error(api, status, why).to_string();
    arrival.refusal(status, why, &body, after.max(REFUSAL), retry_after)
}

fn serve(arrival: &mut Arrival<'_>, question: &Question) -> Result<Plan, String> {
    let (job, api) = (arrival.job, question.api);
    let (place, agent) = job.agent(&question.model)?;
    let refused = match arrival.incident.map(|it| it.kind) {
        Some(Kind::Overload) => {
            Some(((if api == Api::Messages { 529 } else { 503 }, "overloaded"), None))
        }
        Some(Kind::Outage) => Some(((503, "the service is down"), None)),
        Some(Kind::RateLimit) => Some(((429, "too many requests"), Some(RETRY_AFTER))),
        _ => None,
    };
    if let Some(((status, why), retry_after)) = refused {
        return Ok(refusal(arrival, api, status, why, REFUSAL, retry_after));
    }

    let said = say(arrival, question, &agent);
    let tokens = agent.tokens.unwrap_or(question.input_tokens + said.tokens());
    let thinking = agent.thinking.clone().unwrap_or_else(|| CallTime::from(USUAL_THINKING));
    let traffic = arrival.ledger.traffic.get_or_insert_with(|| {
        let failures = failures(&job.agents).expect("the file was checked");
        Traffic::new(job.providers.clone(), failures, arrival.seed)
    });
    let served = traffic.serve(place, arrival.number.into(), &thinking, tokens, arrival.now);

    if !matches!(served, Served::Limited(_) | Served::Down(_)) {
        arrival.ledger.charge(job, tokens, agent.price);
    }
    // A job that exceeds a limit has itself to blame.
    if !matches!(served, Served::Answered(_) | Served::Limited(_)) && arrival.incident.is_none() {
        arrival.ledger.setbacks += 1;
    }
    Ok(match served {
        Served::Answered(takes) => answer(arrival, question, &said, takes),
        Served::Failed(takes) => refusal(arrival, api, 500, "an internal error", takes, None),
        Served::Limited(wait) => {
            refusal(arrival, api, 429, "too many requests", REFUSAL, Some(wait))
        }
        Served::Down(after) => {
            arrival.ledger.has_met_outage = true;
            refusal(arrival, api, 503, "the service is down", after, None)
        }
        _ => {
            arrival.ledger.failed_calls += 1;
            arrival.hang()
        }
    })
}

fn say(arrival: &mut Arrival<'_>, question: &Question, agent: &Agent) -> Said {
    let random = &mut draw(Digest::of(&(arrival.seed, arrival.number, "answer")));
    let (mut said, source) = arrival.job.script.say(question, agent, arrival.is(Kind::Lie), random);
    arrival.ledger.has_erred |= source == Source::Mistake;
    if source == Source::Unscripted && !question.follows_tool {
        arrival.ledger.unscripted.get_or_insert_with(|| quote(&question.last));
    }

    let allowed =
        question.most_tokens.map_or(usize::MAX, |it| (it as usize).saturating_mul(BYTES_OF_TOKEN));
    let is_halved = arrival.is(Kind::Truncated) || arrival.is(Kind::Malformed);
    let length = allowed.min(if is_halved { said.text.len() / 2 } else { usize::MAX });
    said.is_truncated = allowed < said.text.len() || arrival.is(Kind::Truncated);
    said.text.truncate(said.text.floor_char_boundary(length));
    if arrival.is(Kind::Malformed) && said.call.is_none() {
        said.text.insert_str(0, "Sure, here it is:\n```\n");
    }
    said
}

fn answer(arrival: &mut Arrival<'_>, question: &Question, said: &Said, takes: Duration) -> Plan {
    let delay = arrival.incident.map(super::incidents::delay).unwrap_or_default();
    let is_stalled = arrival.is(Kind::Stall);
    let is_cut = is_stalled || arrival.is(Kind::Cut);
    arrival.ledger.failed_calls += u64::from(is_cut || arrival.is(Kind::Hang));
    if let Some(plan) = arrival.withheld(takes) {
        return plan;
    }

    let (number, created) = (arrival.number, arrival.wall_clock.as_nanos() / 1_000_000_000);
    let reply = Reply { question, said, number, created };
    let id = if question.api == Api::Messages { "request-id" } else { "x-request-id" };
    let headers = [(id, format!("req_{number:08}"))];

    let mut plan = Plan::new();
    if question.is_streamed {
        let mut parts = vec![http::stream(&headers)];
        parts.extend(reply.events().iter().map(|event| http::chunk(event)));
        parts.push(http::chunk(""));
        let count = parts.len() as u64;
        parts.truncate(if is_cut { parts.len() / 2 } else { usize::MAX });
        for (place, part) in (1..).zip(parts) {
            plan.push((
                delay + Duration::from_nanos(takes.as_nanos() / count * place),
                Act::Send(part),
            ));
        }
    } else {
        let body = reply.whole().to_string();
        let mut bytes = http::response(200, &headers, &body);
        bytes.truncate(bytes.len() - if is_cut { body.len() / 2 } else { 0 });
        plan.push((delay + takes, Act::Send(bytes)));
    }

    let (end, name) = (plan.last().map_or(takes, |(after, _)| *after), arrival.name());
    let words = match &said.call {
        _ if is_stalled => format!("stops in the middle of its answer to {name}"),
        _ if is_cut => format!("closes the connection in the middle of its answer to {name}"),
        Some(tool) => format!(
            "answers {name}{} with a call of {}: {}",
            flaw(arrival, said),
            quote(tool),
            quote(&said.text)
        ),
        None => format!("answers {name}{}: {}", flaw(arrival, said), quote(&said.text)),
    };
    plan.push((end, Act::Tell(words)));
    plan.extend(is_cut.then_some((end, if is_stalled { Act::Hang } else { Act::Close })));
    plan
}

fn flaw(arrival: &Arrival<'_>, said: &Said) -> &'static str {
    match arrival.incident.map(|it| it.kind) {
        _ if said.is_truncated => ", truncated",
        Some(Kind::Malformed) => ", malformed",
        Some(Kind::Lie) => ", with a lie",
        Some(Kind::Slow) => ", late",
        _ => "",
    }
}
