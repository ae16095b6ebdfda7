//! A vote that asks groups of agents in turn: the waits and the rule that such a design implies.

use serde_json::json;
use sim_core::id::NodeId;
use sim_core::settings::{Settings, Value};
use sim_core::time::Duration;

use super::calls::slowest_call;
use super::panel::{CASCADE, PANEL, RULE};
use super::{Team, TeamDraft};
use crate::base::document::{items, take_at, text_of};
use crate::base::key;
use crate::base::numbers::{spoken, times};

/// Writes a panel or a cascade of agents without recorded answers as the groups that it asks.
pub(super) fn from_panel(case: &mut TeamDraft<'_>) {
    if case.has("workload.answers") || case.has(key::ASK.path) {
        return;
    }
    for (path, later) in [(CASCADE, 1), (PANEL, 0)] {
        let Some(written) = case.root.at(path).cloned() else { continue };
        let Ok(names) = written.read::<Vec<String>>() else { continue };
        if names.len() > later {
            let (first, last) = names.split_at(names.len() - later);
            take_at(case.root, path);
            let groups = [first, last].into_iter().filter(|group| !group.is_empty());
            return case.set(
                key::ASK.path,
                &groups.map(|group| json!(group)).collect(),
                written.origin,
            );
        }
    }
}

pub(super) fn describe(team: &Team, case: &mut TeamDraft<'_>) {
    let turns = case.root.at(key::ASK.path).map(items).unwrap_or_default().to_vec();
    if !turns.iter().any(|turn| matches!(turn.value, Value::List(_))) {
        return;
    }
    // A saved scenario spells out the default quorum.
    let has_quorum =
        case.root.at("protocol.quorum").is_some_and(|it| text_of(it) != Some("majority"));
    if case.entry.name != "voting" || has_quorum {
        let title = "only a vote with a rule asks groups in turn";
        return case.refuse(key::ASK.path, title, "run consensus-voting, without a `quorum`");
    }

    // The wait leaves a second for the network.
    let recorded = team.agents.iter().filter_map(|agent| Some(agent.thinking.as_ref()?.span().max));
    let slowest = slowest_call(case.root).max(recorded.max().unwrap_or_default());
    let usual = Duration::from_secs(slowest.as_nanos() / 1_000_000_000 + 2);
    let words = |what: &str, time: Duration| format!("{what} {}", spoken(time.as_millis_f64()));
    let deadline = case.read::<Duration>(key::DEADLINE.path);
    let share = deadline.map(|it| Duration::from_nanos(it.as_nanos() / turns.len() as u64));
    if turns.len() > 1 {
        let pause = share.map_or(usual, |share| share.min(usual));
        case.assume(
            key::ASK_NEXT_AFTER.path,
            &json!(pause),
            &words("a silent group is given up after", pause),
        );
    }
    let pause = case.read(key::ASK_NEXT_AFTER.path).unwrap_or_default();
    let deadline = (times(pause, turns.len() as u64 - 1) + usual).min(Duration::LONGEST);
    case.assume(key::DEADLINE.path, &json!(deadline), &words("deadline", deadline));

    case.assume(RULE, &json!("plurality"), "the most frequent answer wins");
    let is_plurality = case.text(RULE) == Some("plurality");
    let has_own_rule = case.root.at("protocol.tie").is_some_and(|it| it.origin.0 != 0);
    if is_plurality
        && !has_own_rule
        && team.agents.first().is_some_and(|it| it.competence.is_some())
    {
        let asked = turns.iter().flat_map(|turn| items(turn).iter().chain([turn]));
        let node = |name: &Settings| text_of(name)?.parse::<NodeId>().ok();
        let asked = Vec::from_iter(asked.filter_map(node));
        case.assumed.retain(|it| it.path != "protocol.tie");
        let order = team.by_rank().into_iter().filter(|agent| asked.contains(agent));
        case.assume(
            "protocol.ties_to",
            &order.map(|it| json!(it)).collect(),
            "a tie goes to the best agent",
        );
    }
}
