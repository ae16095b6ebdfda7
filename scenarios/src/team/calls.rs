//! Agents that call a model: their step, and the timeouts that follow from their calls.

use serde_json::json;
use sim_core::call_failures::CallFailures;
use sim_core::call_time::CallTime;
use sim_core::settings::Settings;
use sim_core::simulation::Entry;
use sim_core::time::{Duration, DurationRange};

use super::TeamDraft;
use crate::base::document::{entry_mut, items, items_mut, text_of};
use crate::base::key;
use crate::base::numbers::{spoken, times};
use crate::base::values::{plain, settings_at};

/// The step that is a single request.
pub(crate) const REQUEST: &str = "request";

/// The problems whose agents can read before they write.
pub(crate) const WITH_STEPS: [&str; 3] = ["kv", "register", "replicated_data"];

/// The keys of a workload that describe single requests, and so exclude a step.
const OF_REQUESTS: [&str; 7] =
    ["rate", "operations", "reads", "alternate", "writers", "compare_and_sets", "read_levels"];

/// A default timeout is so many times what it waits for.
const MARGIN: u64 = 3;

/// The duration of a fault during which each agent takes some steps: so many model calls, and at least so long.
const FEW_STEPS: (&str, u64, Duration) = ("a few steps", 3, Duration::from_secs(2));

/// The longest time of a model call that a document sets, with the usual number of retries; zero if it sets none.
pub(crate) fn slowest_call(root: &Settings) -> Duration {
    longest_call(slowest_attempt(root), None, root)
}

/// How long a call can take that takes `attempt` if it succeeds at once, with these `retries` or else those of the document.
pub(super) fn longest_call(attempt: Duration, retries: Option<u32>, root: &Settings) -> Duration {
    let retries = retries.or(root.at(key::CALL_RETRIES.path).and_then(|it| it.read().ok()));
    let retries = u64::from(retries.unwrap_or(CallFailures::RETRIES));
    let mut longest = attempt;
    let timeout: Option<Duration> = root.at(key::CALL_TIMEOUT.path).and_then(|it| it.read().ok());
    let can_fail =
        ["workload.call_errors", "workload.call_hangs"].iter().any(|it| root.at(it).is_some());
    if can_fail || timeout.is_some_and(|timeout| timeout < attempt) {
        longest = times(timeout.unwrap_or(attempt), retries + 1);
    }

    let providers = super::providers::in_effect(root);
    if providers.apply() {
        // An outage can break off one attempt just before its end.
        let broken = providers.down_at.map_or(Duration::ZERO, |at| at.min(attempt));
        longest = longest + broken + providers.longest_pauses(retries);
    }
    if providers.obeys_retry_after.unwrap_or(providers.has_limits()) {
        longest =
            longest + times(super::providers::pace(root)[1] + Duration::from_secs(1), retries);
    }
    longest.min(Duration::LONGEST)
}

/// From the earliest to the latest time at which a voter has an opinion or abstains, if its attempts take `thinking`.
pub(crate) fn readiness(thinking: DurationRange, root: &Settings) -> DurationRange {
    let turns = root.at("workload.ask").map_or(0, |it| items(it).len() as u64);
    let pause =
        root.at("workload.ask_next_after").and_then(|it| it.read().ok()).unwrap_or_default();
    let max = longest_call(thinking.max, None, root) + times(pause, turns.saturating_sub(1));

    // An agent that is refused or not asked takes no time to think.
    let can_abstain = turns > 0 || super::providers::read(root).can_refuse();
    DurationRange {
        min: if can_abstain { Duration::ZERO } else { thinking.min },
        max: max.min(Duration::LONGEST),
    }
}

/// The longest time of a model call that succeeds at once.
pub(crate) fn slowest_attempt(root: &Settings) -> Duration {
    spans(root).into_iter().map(|range| range.max).max().unwrap_or_default()
}

/// By agent: from its fastest such call to its slowest.
pub(crate) fn spans(root: &Settings) -> Vec<DurationRange> {
    let all = root.at("workload.thinking").and_then(|it| it.read::<Vec<CallTime>>().ok());
    all.iter().flatten().map(CallTime::span).collect()
}

/// Gives the fault of a use case the time of some steps.
pub(super) fn fit_faults(case: &mut TeamDraft<'_>) {
    let (word, calls, shortest) = FEW_STEPS;
    let lasts = (slowest_call(case.root) * calls).clamp(shortest, Duration::LONGEST);
    for fault in entry_mut(case.root, "fault").map(items_mut).unwrap_or_default() {
        for key in ["for", "restart_after"] {
            if let Some(time) = entry_mut(fault, key).filter(|it| text_of(it) == Some(word)) {
                *time = settings_at(&json!(lasts), time.origin);
            }
        }
    }
}

/// The setting that fixes the times of the requests, if there is one.
pub(super) fn timed_load(case: &TeamDraft<'_>) -> Option<&'static str> {
    let is_used = |path: &&str| case.root.at(path).is_some_and(|it| plain(it) != json!([]));
    ["workload.rate", "workload.operations"].into_iter().find(is_used)
}

pub(super) fn describe_calls(case: &mut TeamDraft<'_>) {
    limit_calls(case);
    if let Some(path) = timed_load(case)
        && case.entry.problem != "decision"
        && case.has(key::CALL_RETRIES.path)
    {
        let title = format!("`{path}` fixes the requests, so no agent can give up on one");
        case.refuse(key::CALL_RETRIES.path, title, "remove one of the two");
    }

    let all = case.read::<Vec<CallTime>>("workload.thinking");
    if all.iter().flatten().any(|time| time.range().is_none()) {
        let slowest = spoken(slowest_attempt(case.root).as_millis_f64());
        case.remark(super::ABOUT_TAIL, format!("the slowest call takes {slowest} (p99.99)"));
    }
}

/// Whether the agents of a case repeat a call only so often, even if it does not say so.
pub(super) fn gives_up(case: &TeamDraft<'_>) -> bool {
    ["decision", super::pipeline::JOB].contains(&case.entry.problem)
}

fn assume_timeout(case: &mut TeamDraft<'_>, path: &str, what: &str, awaited: Duration) {
    let timeout = (awaited * MARGIN).clamp(Duration::from_secs(1), Duration::LONGEST);
    case.assume(
        path,
        &json!(timeout),
        &format!("{what} after {}", spoken(timeout.as_millis_f64())),
    );
}

fn limit_calls(case: &mut TeamDraft<'_>) {
    let slowest = slowest_attempt(case.root);
    let failure = [
        "workload.call_errors",
        "workload.call_hangs",
        "workload.rate_limit",
        "workload.rate_limits",
        "workload.token_limit",
        "workload.token_limits",
        key::CALL_TIMEOUT.path,
        super::providers::DOWN,
    ]
    .into_iter()
    .find(|it| case.has(it));
    let has_calls = ["thinking", "answers"].iter().any(|key| case.has(&format!("workload.{key}")));
    if let Some(path) = failure.filter(|_| !has_calls) {
        case.refuse(path, "a call that fails needs its time", "add a time such as thinking=10s");
    }

    if case.has("workload.call_hangs") {
        assume_timeout(case, key::CALL_TIMEOUT.path, "calls time out", slowest);
    }
    let timeout: Option<Duration> = case.read(key::CALL_TIMEOUT.path);
    let Some(timeout) = timeout.filter(|timeout| *timeout < slowest) else { return };
    if gives_up(case) {
        let retries = CallFailures::RETRIES;
        case.assume(key::CALL_RETRIES.path, &json!(retries), &format!("call_retries={retries}"));
    } else if let Some(span) =
        spans(case.root).into_iter().find(|it| it.min >= timeout && it.max > timeout)
        && !case.has(key::CALL_RETRIES.path)
    {
        let title = format!(
            "`call_timeout` cuts off every call of an agent, whose fastest takes {}",
            spoken(span.min.as_millis_f64())
        );
        case.refuse(
            key::CALL_TIMEOUT.path,
            title,
            "raise this, or limit the attempts with call_retries=2",
        );
    }
}

/// Whether a store keeps concurrent writes side by side, as a quorum store does unless a setting says otherwise.
fn keeps_siblings(root: &Settings, entry: &Entry) -> bool {
    let versions = root.at("protocol.versions").and_then(text_of);
    let is_plain = entry.name == "quorum-store" && root.at("protocol.like").is_none();
    versions.map_or(is_plain, |versions| versions == "vector")
}

/// Chooses the step of agents that think, and refuses the keys that it would ignore. A stored run has those keys too.
pub(super) fn choose_step(case: &mut TeamDraft<'_>) {
    let entry = case.entry;
    if !WITH_STEPS.contains(&entry.problem) {
        return;
    }
    let mut paths = OF_REQUESTS.iter().map(|key| format!("workload.{key}"));
    let described = paths.find(|path| case.has(path));
    let thinks = !slowest_call(case.root).is_zero();

    if thinks && described.is_none() && !case.is_stored {
        if case.is_example {
            case.set_default(key::STEP.path, &json!(REQUEST));
        } else if keeps_siblings(case.root, entry) {
            // No write is lost there. An agent that reads right after its own write would only hide the stale reads.
            let words =
                "concurrent writes are all kept; with versions=wall-clock the last one wins";
            case.assume(key::STEP.path, &json!(REQUEST), words);
        } else {
            case.assume(key::STEP.path, &json!("read-write"), "each step reads, thinks and writes");
        }
    }
    let Some(step) = case.text(key::STEP.path).filter(|it| *it != REQUEST).map(str::to_owned)
    else {
        return;
    };

    if let Some(path) = described {
        let title = format!("`{path}` describes single requests, but agents work in steps");
        return case.refuse(&path, title, "remove this, or write step=request");
    }
    if !thinks {
        return case.refuse(
            key::STEP.path,
            "a step needs a model call",
            "add a time such as thinking=10s",
        );
    }
    if entry.problem != "replicated_data" {
        case.assume("workload.keys", &json!(1), "one shared value");
    }
    // Only these stores have locks; the others refuse the step.
    if step == "lock" && entry.problem == "kv" {
        assume_timeout(case, "workload.lock_timeout", "a lock expires", slowest_call(case.root));
    }
}
