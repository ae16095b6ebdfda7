//! The providers of a team's models: which settings make sense together, and what is assumed of the others.

use records::guard::shielded;
use serde::de::DeserializeOwned;
use serde_json::json;
use sim_core::call_failures::CallFailures;
use sim_core::providers::Providers;
use sim_core::section::keys_of;
use sim_core::settings::Settings;
use sim_core::setup::Setup;
use sim_core::time::Duration;
use sim_core::workload::Workload;

use super::calls::{gives_up, slowest_attempt, timed_load};
use super::{Team, TeamDraft};
use crate::base::diagnostic::clean;
use crate::base::key;
use crate::base::numbers::{spoken, times};
use crate::base::values::plain;

pub(crate) const DOWN: &str = key::PROVIDER_DOWN.path;

/// The calls that a team at work makes before an outage that has no time, and misses during it.
const CALLS_AROUND_OUTAGE: u64 = 3;

/// The settings of a document; the defaults if one is wrong, which the protocol reports.
pub(crate) fn read(root: &Settings) -> Providers {
    part(root, keys_of::<Providers>())
}

fn part<T: DeserializeOwned + Default>(root: &Settings, keys: &[&'static str]) -> T {
    let Some(workload) = root.get("workload") else { return T::default() };
    let own = keys.iter().filter_map(|key| Some((*key, plain(workload.get(key)?))));
    serde_json::from_value(own.collect()).unwrap_or_default()
}

/// Those of the settings that take effect. Where no call can fail, a backoff must not change what is assumed.
pub(crate) fn in_effect(root: &Settings) -> Providers {
    read(root).in_effect(&part(root, keys_of::<CallFailures>()))
}

/// By when every agent has tried its provider again after an outage; zero without one.
pub(crate) fn resumption(root: &Settings) -> Duration {
    /// By this retry, pauses have stopped growing.
    const RETRIES: u64 = 7;

    let providers = read(root);
    let [at, length] = [providers.down_at, providers.down_for].map(Option::unwrap_or_default);
    // A pause is about as long as all earlier ones together.
    let last_pause = times(length, 3).min(providers.longest_pauses(RETRIES));
    providers
        .provider_down
        .map_or(Duration::ZERO, |_| (at + length + last_pause).min(Duration::LONGEST))
}

/// For how long agents must work to show the rate limits of a document, and the longest time between two calls that
/// one allows. A provider takes a burst at first, so a shorter run would flatter the team.
pub(crate) fn pace(root: &Settings) -> [Duration; 2] {
    const PERIODS: u64 = 10;

    let providers = read(root);
    let of_calls = providers.rate_limits.values().chain(&providers.rate_limit).map(|it| (it, 1));
    let most = tokens(root).into_iter().max().unwrap_or(0);
    let of_tokens =
        providers.token_limits.values().chain(&providers.token_limit).map(|it| (it, most));
    let limits = Vec::from_iter(of_calls.chain(of_tokens));
    [
        limits.iter().map(|(limit, _)| limit.period() * PERIODS).max(),
        limits.iter().map(|(limit, units)| limit.time_for(*units)).max(),
    ]
    .map(Option::unwrap_or_default)
}

/// How long the limits of a document may delay the last of so many calls that begin together; zero without limits.
pub(crate) fn longest_queue(root: &Settings, calls: u64) -> Duration {
    /// By this retry, pauses have stopped growing.
    const RETRIES: u64 = 7;

    let (providers, [_, between_calls]) = (read(root), pace(root));
    let last_pause = providers.longest_pauses(RETRIES);
    if providers.has_limits() { times(between_calls, calls) + last_pause } else { Duration::ZERO }
}

fn tokens(root: &Settings) -> Vec<u64> {
    root.at("workload.tokens").and_then(|it| it.read().ok()).unwrap_or_default()
}

/// A limit on tokens needs their number, and never admits a call that is larger than itself.
fn refuse_large_calls(team: &Team, providers: &Providers, case: &mut TeamDraft<'_>) {
    let path = if providers.token_limit.is_some() {
        "workload.token_limit"
    } else {
        "workload.token_limits"
    };
    let (tokens, is_limited) = (tokens(case.root), case.has(path));
    let are_recorded = team.answers.as_ref().is_some_and(|it| !it.table().tokens.is_empty());
    if is_limited && tokens.is_empty() && !are_recorded {
        let title = "a limit on tokens needs the tokens of a call";
        return case.refuse(path, title, "add a number such as tokens=2000");
    }

    for (agent, size) in tokens.iter().cycle().take(tokens.len().max(team.agents.len())).enumerate()
    {
        if let [_, Some(limit)] = providers.limits_of(agent)
            && *size > limit.burst()
        {
            let title = format!("a call of {size} tokens never fits a limit of {limit}");
            return case.refuse(path, title, "raise this, or make the calls smaller");
        }
    }
}

/// The SDKs of OpenAI and Anthropic do so without being asked.
pub(super) fn obey_retry_after(case: &mut TeamDraft<'_>) {
    if read(case.root).has_limits() {
        case.assume(key::OBEYS_RETRY_AFTER.path, &json!(true), "agents obey Retry-After");
    }
}

pub(super) fn describe(team: &Team, case: &mut TeamDraft<'_>) {
    let providers = read(case.root);
    refuse_slips(team, &providers, case);
    if !providers.apply() {
        return;
    }
    refuse_strangers(team, &providers, case);
    refuse_other_loads(&providers, case);
    refuse_large_calls(team, &providers, case);

    if providers.provider.is_empty() && providers.can_refuse() {
        case.remark("workload.provider", "all agents share one provider");
    }
    let backoff = spoken(Providers::BACKOFF.as_millis_f64());
    case.assume(
        key::CALL_BACKOFF.path,
        &json!(Providers::BACKOFF),
        &format!("retries back off from {backoff}"),
    );
    case.assume("workload.call_jitter", &json!(true), "pauses have jitter");

    if gives_up(case) {
        let retries = sim_core::call_failures::CallFailures::RETRIES;
        let who =
            if case.entry.problem == "decision" { "a voter abstains" } else { "an agent gives up" };
        let words = format!("{who} after call_retries={retries}");
        case.assume("workload.call_retries", &json!(retries), &words);
    } else if providers.provider_down.is_some() {
        // Work that never resumes has no outage to measure.
        let some_calls = times(slowest_attempt(case.root), CALLS_AROUND_OUTAGE);
        let start = workload(case).map_or(Duration::ZERO, |it| it.start);
        let begins = (start + some_calls).min(Duration::LONGEST);
        for (key, time) in [("down_at", begins), ("down_for", some_calls)] {
            case.assume(&format!("workload.{key}"), &json!(time), &format!("{key}={time}"));
        }
    }
}

/// The workload with the defaults of its problem; `None` if it is wrong, which the protocol reports.
fn workload(case: &TeamDraft<'_>) -> Option<Workload> {
    let nodes = case.read(super::NODES);
    let setup = Setup::new(nodes.unwrap_or(1), Duration::LONGEST);
    let written = case.root.get("workload")?;
    let built = shielded(|| (case.entry.build)(&Settings::empty(), written, setup)).ok()?.ok()?;
    Some(built.workload().clone())
}

/// A misspelt provider would never fail.
fn refuse_slips(team: &Team, providers: &Providers, case: &mut TeamDraft<'_>) {
    let known = team.providers();
    if providers.provider.iter().any(|name| name.trim().is_empty()) {
        let title = "a name in `provider` is empty";
        case.refuse("workload.provider", title, "name the provider of each agent");
    }
    // Two providers do not fail together, so a slip in the letter case would flatter the team.
    for (place, name) in known.iter().enumerate() {
        if let Some(alike) =
            known[..place].iter().find(|it| it != &name && it.eq_ignore_ascii_case(name))
        {
            let title =
                clean(&format!("the providers `{alike}` and `{name}` differ only in their case"));
            case.refuse("workload.provider", title, "write both alike, or give one another name");
        }
    }
}

fn refuse_strangers(team: &Team, providers: &Providers, case: &mut TeamDraft<'_>) {
    let known = team.providers();
    let label = match known[..] {
        [] => "name the provider of each agent, as in provider=a,a,b".to_owned(),
        _ => clean(&format!("the team's providers are {}", known.join(", "))),
    };
    let down = providers
        .provider_down
        .iter()
        .filter(|name| *name != Providers::ALL)
        .map(|name| (DOWN, name));
    let limited = providers.rate_limits.keys().map(|name| ("workload.rate_limits", name));
    let limited =
        limited.chain(providers.token_limits.keys().map(|name| ("workload.token_limits", name)));
    for (path, name) in down.chain(limited).filter(|(_, name)| !known.contains(&name.as_str())) {
        case.refuse(path, format!("no agent has the provider `{}`", clean(name)), &label);
    }

    let nodes = case.read::<u32>(super::NODES);
    let agents = match case.entry.problem {
        super::pipeline::JOB => {
            super::pipeline::plan(case.root).map(|it| it.members().len() as u32)
        }
        _ => nodes.map(|nodes| nodes.saturating_sub(crate::base::registry::services(case.entry))),
    };
    if let Some(agents) = agents.filter(|agents| providers.provider.len() > *agents as usize) {
        let title =
            format!("`provider` has {} entries for {agents} agents", providers.provider.len());
        case.refuse(
            "workload.provider",
            title,
            "write one for each agent that runs, or one for all",
        );
    }
}

fn refuse_other_loads(providers: &Providers, case: &mut TeamDraft<'_>) {
    if let Some(path) = timed_load(case).or(case.seats.is_cascade.then_some(super::panel::PANEL)) {
        let title = "a provider cannot delay calls whose times this setting fixes";
        case.refuse(path, title, "remove this, or the rate limit, the outage and the backoff");
    }
    if providers.call_backoff.is_some_and(|pause| pause < Providers::SHORTEST_BACKOFF) {
        let label =
            format!("at least {}, since a refusal takes no time", Providers::SHORTEST_BACKOFF);
        case.refuse(key::CALL_BACKOFF.path, "`call_backoff` is too short", &label);
    }
}

/// The keys of `[workload]` that describe the providers.
pub(crate) fn keys() -> &'static [&'static str] {
    keys_of::<Providers>()
}
