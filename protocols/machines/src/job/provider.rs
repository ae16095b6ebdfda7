//! What the provider does with a request. Its times, errors and limits are those of the use cases: see [`Traffic`].

use serde_json::{Value as Json, json};
use sim_core::call_time::CallTime;
use sim_core::digest::Digest;
use sim_core::fault::IncidentKind as Kind;
use sim_core::providers::{Served, Traffic};
use sim_core::time::{Duration, DurationRange};

use super::api::{self, Api, Rejection, Route, invalid, items, text};
use super::arrival::{Act, Arrival, Plan};
use super::conversation::{self, Earlier};
use super::incidents::{ANYWHERE, REFUSAL};
use super::keys::Agent;
use super::ledger::Fragment;
use super::question::Question;
use super::reply::{Ending, Reply};
use super::said::{End, Said};
use super::script::Source;
use super::{PROVIDER, http, lookups, models, quote};
use crate::machine::draw;

const USUAL_THINKING: DurationRange =
    DurationRange { min: Duration::from_secs(2), max: Duration::from_secs(10) };

/// The time of a request that no model has to answer.
const LOOKUP: Duration = Duration::from_millis(200);

/// The tokens that a model reads at most, unless its agent says otherwise.
const USUAL_WINDOW: u64 = 200_000;

const PREAMBLE: &str = "I will use a tool.";
const REFUSED: &str = "I cannot help with that.";
const CHATTER: &str = "Sure, here it is:\n```\n";

/// The error is something that is not simulated, in words that follow the name of the host.
pub(super) fn plan(mut arrival: Arrival<'_>) -> Result<Plan, String> {
    let reason = match serve(&mut arrival) {
        Ok(plan) => return Ok(plan),
        Err(Rejection::NotSimulated(words)) => return Err(words),
        Err(Rejection::Invalid(reason)) => {
            arrival.ledger.invalid = Some(format!("{} as invalid: {reason}", arrival.name()));
            reason
        }
        Err(Rejection::TooLong { tokens, window }) => {
            let api = arrival.api.expect("it has a route");
            format!("{} (`context_window`)", api.too_long(tokens, window))
        }
    };
    Ok(arrival.refusal(400, &reason, REFUSAL, None))
}

fn serve(arrival: &mut Arrival<'_>) -> Result<Plan, Rejection> {
    let (request, job) = (arrival.request, arrival.job);
    let (api, route) = api::route(request)?;
    arrival.api = Some(api);
    if let Route::Models(name) = route {
        arrival.tell(format!("gets {} for its models", arrival.name()));
        return Ok(match lookups::models(api, &job.agents, name) {
            Some(body) => look_up(arrival, None, &body, None),
            None => arrival.refusal(404, "there is no such model", REFUSAL, None),
        });
    }

    if route != Route::CountTokens {
        arrival.ledger.count_call(job);
    }
    let body: Json = match serde_json::from_slice(&request.body) {
        Ok(body) => body,
        Err(error) => return invalid(format!("the body is no JSON: {error}")),
    };
    let Some(model) = body["model"].as_str() else { return invalid("`model` is missing") };
    let (place, agent) = job.agent(model)?;
    let gets = format!("gets {} for {}", arrival.name(), quote(model));

    if route == Route::Embeddings {
        arrival.tell(format!("{gets}, to embed its input"));
        lookups::OF_EMBEDDINGS.check(&body, &job.keys.extra_fields)?;
        let (reply, tokens) = lookups::embeddings(&body, agent.context_window)?;
        return Ok(look_up(arrival, Some(&agent), &reply, Some((place, tokens))));
    }

    api.fields().check(&body, &job.keys.extra_fields)?;
    let mut question = Question::read(api, &body, request.body.len())?;
    arrival.tell(format!("{gets}: {}", quote(&question.last)));
    question.input_tokens += conversation::check(api, &body, &arrival.ledger.stored)?;

    let (tokens, window) = (question.input_tokens, agent.context_window.unwrap_or(USUAL_WINDOW));
    if route == Route::CountTokens {
        let mut reply = json!({ "input_tokens": tokens });
        if api == Api::Responses {
            reply["object"] = json!("response.input_tokens");
        }
        return Ok(look_up(arrival, Some(&agent), &reply, None));
    }
    if api == Api::Messages && question.most_tokens.is_none() {
        return invalid("`max_tokens` is missing");
    }
    if tokens > window && !question.may_be_shortened {
        return Err(Rejection::TooLong { tokens, window });
    }
    question.input_tokens = tokens.min(window);
    arrival.ledger.invalid = None;
    ask(arrival, &question, place, &agent)
}

/// Serves a request whose reply is known. `charged` has the place of the agent and the tokens, if it costs anything.
fn look_up(
    arrival: &mut Arrival<'_>,
    agent: Option<&Agent>,
    body: &Json,
    charged: Option<(usize, u64)>,
) -> Plan {
    if let Some(plan) =
        arrival.turn_away(agent, &[&ANYWHERE[..], &[Kind::Cut, Kind::Stall]].concat())
    {
        return plan;
    }
    let mut takes = LOOKUP;
    if let Some((agent, (place, tokens))) = agent.zip(charged) {
        match work(arrival, place, agent, DurationRange::exactly(LOOKUP), [tokens, 0]) {
            Ok(time) => takes = time,
            Err(plan) => return plan,
        }
    }
    let words = format!("answers {}", arrival.name());
    deliver(arrival, Body::Whole(body.to_string()), words, takes)
}

/// Lets a model answer.
fn ask(
    arrival: &mut Arrival<'_>,
    question: &Question,
    place: usize,
    agent: &Agent,
) -> Result<Plan, Rejection> {
    let (usual, _) = say(arrival, question, agent, 0)?;
    arrival.ledger.asked.insert(question.model.clone());
    if let Some(plan) = arrival.turn_away(Some(agent), &kinds(question, &usual)) {
        return Ok(plan);
    }

    let mut choices = Vec::new();
    for choice in 0..question.choices {
        let (said, source) = say(arrival, question, agent, choice)?;
        arrival.ledger.has_erred |= source == Source::Mistake;
        if source == Source::Unscripted && !question.follows_tool {
            arrival.ledger.unscripted.get_or_insert_with(|| quote(&question.last));
        }
        choices.push(said);
    }
    let tokens = [question.input_tokens, choices.iter().map(Said::tokens).sum()];
    Ok(match work(arrival, place, agent, USUAL_THINKING, tokens) {
        Ok(takes) => answer(arrival, question, &choices, takes),
        Err(plan) => plan,
    })
}

/// The kinds of incident that a real provider could have with this request, to which the model would say this.
fn kinds(question: &Question, said: &Said) -> Vec<Kind> {
    let called =
        said.calls.first().and_then(|call| question.tools.iter().find(|it| it.0 == call.tool));
    let form = called.map(|(_, form)| form).or(question.form.as_ref());

    let mut all =
        [&ANYWHERE[..], &[Kind::Cut, Kind::Stall, Kind::Truncated, Kind::Refusal, Kind::Lie]]
            .concat();
    for (kind, is_possible) in [
        (Kind::StreamError, question.is_streamed),
        (Kind::EarlyEnd, question.is_streamed),
        (Kind::Malformed, form.is_none_or(|it| !it.is_strict)),
        (Kind::Thinking, question.thinks.is_none()),
        (Kind::Preamble, called.is_some() && !question.must_call && question.form.is_none()),
        (Kind::ParallelCalls, called.is_some() && question.allows_several_calls),
        (Kind::Loop, question.follows_tool && !question.tools.is_empty() && !question.must_call),
    ] {
        all.extend(is_possible.then_some(kind));
    }
    all
}

/// What the model says in one of its choices, under the incident of the request if that is known yet.
fn say(
    arrival: &Arrival<'_>,
    question: &Question,
    agent: &Agent,
    choice: u64,
) -> Result<(Said, Source), Rejection> {
    let random =
        &mut draw(Digest::of(&(arrival.seed, arrival.number, "answer")).wrapping_add(choice));
    let (mut said, source) = arrival.job.script.say(question, agent, arrival.kind(), random)?;
    said.thinks = question.thinks.unwrap_or(arrival.is(Kind::Thinking));

    match arrival.kind() {
        Some(Kind::Preamble) if !said.calls.is_empty() => said.text = Some(PREAMBLE.to_owned()),
        Some(Kind::ParallelCalls) => said.calls.extend_from_within(..),
        Some(Kind::Refusal) => {
            said = Said { end: End::Refusal, ..Said::of_text(REFUSED.to_owned()) }
        }
        _ => {}
    }
    said.limit(question);

    if is_broken(arrival) && question.is_streamed
        || arrival.is(Kind::Truncated)
        || arrival.is(Kind::Malformed)
    {
        said.halve();
    }
    match (arrival.kind(), &mut said.text) {
        (Some(Kind::Truncated), _) => said.end = End::Truncated,
        (Some(Kind::Malformed), Some(text)) => text.insert_str(0, CHATTER),
        _ => {}
    }
    Ok((said, source))
}

/// Whether only a part of the reply arrives.
fn is_broken(arrival: &Arrival<'_>) -> bool {
    matches!(arrival.kind(), Some(Kind::Cut | Kind::Stall | Kind::StreamError | Kind::EarlyEnd))
}

/// Has a model read and write these tokens, and charges for that. Returns the time, or else the plan of a failure.
fn work(
    arrival: &mut Arrival<'_>,
    place: usize,
    agent: &Agent,
    usual_time: DurationRange,
    tokens: [u64; 2],
) -> Result<Duration, Plan> {
    let (job, seed, sum) =
        (arrival.job, arrival.seed, agent.tokens.unwrap_or(tokens[0] + tokens[1]));
    let thinking = agent.thinking.clone().unwrap_or_else(|| CallTime::from(usual_time));
    let traffic = arrival.ledger.traffic.get_or_insert_with(|| {
        let failures = models::failures(&job.agents).expect("the file was checked");
        Traffic::new(job.providers.clone(), failures, seed)
    });
    let served = traffic.serve(place, arrival.number.into(), &thinking, sum, arrival.now);

    // A job that exceeds a limit has itself to blame, and an outage is judged as a whole.
    if !matches!(served, Served::Limited(_) | Served::Down(_)) {
        arrival.ledger.charge(job, sum, agent.cost(tokens));
        arrival.ledger.setbacks +=
            u32::from(!matches!(served, Served::Answered(_)) && arrival.incident.is_none());
    }
    Err(match served {
        Served::Answered(takes) => return Ok(takes),
        Served::Failed(takes) => arrival.refusal(500, "an internal error", takes, None),
        Served::Limited(wait) => arrival.refusal(429, "too many requests", REFUSAL, Some(wait)),
        Served::Down(after) => {
            arrival.ledger.down.insert(agent.provider.as_deref().unwrap_or(PROVIDER).to_owned());
            arrival.refusal(503, "the service is down", after, None)
        }
        _ => {
            arrival.ledger.failed_calls += 1;
            arrival.hang()
        }
    })
}

fn answer(
    arrival: &mut Arrival<'_>,
    question: &Question,
    choices: &[Said],
    takes: Duration,
) -> Plan {
    let (number, created) = (arrival.number, arrival.wall_clock.as_nanos() / 1_000_000_000);
    let (reply, said) = (Reply { question, choices, number, created }, &choices[0]);
    if question.is_stored && !is_broken(arrival) {
        store(arrival, &reply.whole());
    }
    note(arrival, question, said);

    let body = match arrival.kind() {
        _ if !question.is_streamed => Body::Whole(reply.whole().to_string()),
        Some(Kind::StreamError) => Body::Stream(reply.events(Ending::Error)),
        _ if is_broken(arrival) => Body::Stream(reply.events(Ending::Early)),
        _ => Body::Stream(reply.events(Ending::Usual)),
    };
    let flaw = match arrival.kind() {
        _ if said.end == End::Truncated => ", truncated",
        Some(Kind::Malformed) => ", malformed",
        Some(Kind::Lie) => ", with a lie",
        Some(Kind::Slow) => ", late",
        _ => "",
    };
    let words = format!("answers {}{flaw}{}", arrival.name(), said.in_words());
    deliver(arrival, body, words, takes)
}

/// Keeps a response, so that a later request can refer to it.
fn store(arrival: &mut Arrival<'_>, response: &Json) {
    let (stored, output) = (&mut arrival.ledger.stored, items(&response["output"]));
    let calls = output.iter().filter_map(|item| item["call_id"].as_str());
    let tokens = response["usage"]["total_tokens"].as_u64().unwrap_or_default();
    let earlier = Earlier { calls: calls.map(str::to_owned).collect(), tokens };

    stored.responses.insert(text(&response["id"]).to_owned(), earlier);
    stored.items.extend(output.iter().map(|item| (text(&item["id"]).to_owned(), item.clone())));
}

/// Notes what the checks at the end need to know of an answer.
fn note(arrival: &mut Arrival<'_>, question: &Question, said: &Said) {
    let is_broken = is_broken(arrival);
    match arrival.kind() {
        Some(Kind::Hang | Kind::Kill) => {}
        _ if is_broken && !question.is_streamed => {}
        Some(kind) if is_broken || [Kind::Truncated, Kind::Malformed].contains(&kind) => {
            let (text, request) = (said.text.clone().unwrap_or_default(), arrival.number);
            let text = text.trim_start_matches(CHATTER).trim().to_owned();
            arrival.ledger.fragment = Some(Fragment { text, request, is_broken });
        }
        _ => {
            arrival.ledger.fragment = None;
            arrival.ledger.answers.insert(said.digest());
        }
    }
}

enum Body {
    Whole(String),
    Stream(Vec<String>),
}

/// The plan for a reply that is complete after this time. `words` tell of it, unless an incident breaks it.
fn deliver(arrival: &mut Arrival<'_>, body: Body, words: String, takes: Duration) -> Plan {
    arrival.ledger.failed_calls += u64::from(is_broken(arrival) || arrival.is(Kind::Hang));
    if let Some(plan) = arrival.withheld(takes) {
        return plan;
    }

    let id = if arrival.api == Some(Api::Messages) { "request-id" } else { "x-request-id" };
    let headers = [(id, format!("req_{:08}", arrival.number))];
    let is_cut = arrival.is(Kind::Cut) || arrival.is(Kind::Stall);
    let parts = match body {
        Body::Whole(body) => {
            let mut bytes = http::response(200, &headers, &body);
            bytes.truncate(bytes.len() - if is_cut { body.len() / 2 } else { 0 });
            vec![bytes]
        }
        Body::Stream(events) => {
            let mut parts = vec![http::stream(&headers)];
            parts.extend(events.iter().map(|event| http::chunk(event)));
            parts.extend((!is_cut).then(|| http::chunk("")));
            parts
        }
    };

    let (delay, count, mut plan) = (arrival.delay(), parts.len() as u64, Plan::new());
    for (place, part) in (1..).zip(parts) {
        plan.push((
            delay + Duration::from_nanos(takes.as_nanos() / count * place),
            Act::Send(part),
        ));
    }

    let (end, name) = (delay + takes, arrival.name());
    let (words, last) = match arrival.kind() {
        Some(Kind::Stall) => {
            (format!("stops in the middle of its answer to {name}"), Some(Act::Hang))
        }
        Some(Kind::Cut) => (
            format!("closes the connection in the middle of its answer to {name}"),
            Some(Act::Close),
        ),
        Some(Kind::StreamError) => {
            (format!("sends an error in the middle of its stream for {name}"), None)
        }
        Some(Kind::EarlyEnd) => {
            (format!("ends its stream for {name} in the middle, without an error"), None)
        }
        _ => (words, None),
    };
    let end = plan.last().map_or(end, |(after, _)| *after);
    plan.push((end, Act::Tell(words)));
    plan.extend(last.map(|act| (end, act)));
    plan
}
