//! The roles that agents have because of their place in the team. This resolves the words for them, and
//! names their holders in `assumed`: nowhere else may the order of a team matter.

use protocols::problem::secure_messaging::{Role, policy};
use serde_json::json;
use sim_core::id::NodeId;
use sim_core::settings::{Settings, Value};
use sim_core::simulation::Entry;
use sim_core::time::Duration;

use super::{TEAM, TeamDraft, is_open};
use crate::base::diagnostic::clean;
use crate::base::document::{at_mut, items, text_of};
use crate::base::key;
use crate::base::numbers::and;
use crate::base::values::settings_at;

/// The most agents that are named as the holders of one role.
const NAMED: usize = 8;

pub(super) fn assign_roles(case: &mut TeamDraft<'_>) {
    let entry = case.entry;
    let is_use_case = case.is_use_case;
    if entry.problem == "decision" {
        name_kept_ballots(case);
    }

    // Without a size, these words are refused where they are read.
    let Some(nodes) = case.read::<u16>("protocol.nodes").map(u32::from) else {
        return;
    };
    match entry.name {
        "voting" => {
            resolve_vetoes(case, nodes);
            resolve_halves(case, nodes);
        }
        "consensus-builder" if is_use_case || case.root.get(TEAM).is_some() => {
            name_experts(case, nodes);
        }
        "secure-messaging" if is_use_case => {
            name_administrators(case, nodes.saturating_sub(crate::base::registry::services(entry)));
            choose_attack(case, entry, nodes);
        }
        _ => {}
    }
}

fn named(case: &TeamDraft<'_>, nodes: impl Iterator<Item = u32>) -> String {
    let mut names: Vec<String> = nodes.map(|node| case.names.of_node(NodeId(node))).collect();
    if names.len() > NAMED {
        let others = names.split_off(NAMED - 1).len();
        names.push(format!("{others} others"));
    }
    and(&names)
}

fn liars(root: &Settings) -> impl Iterator<Item = &Settings> {
    let is_lie = |fault: &&Settings| {
        fault.get("kind").and_then(text_of) == Some(sim_core::fault::FaultKind::Corrupt.name())
    };
    root.get("fault").map(items).unwrap_or_default().iter().filter(is_lie)
}

/// The kinds of message in which an agent of a vote passes on what others said.
pub(crate) const RELAYS: [&str; 4] = ["echo", "ready", "minutes", "outcome"];

/// What `assumed` says of a liar that lies only in those.
pub(crate) const KEPT_BALLOTS: &str =
    "a liar casts its written opinion; with strategy=equivocate it does not";

/// A liar whose attack spares its own ballot must not be mistaken for one that does its worst.
fn name_kept_ballots(case: &mut TeamDraft<'_>) {
    let spares_ballot = |fault: &Settings| {
        // A strategy on a fault overrides all of `[adversary]`.
        let attack = case.root.get("adversary").filter(|_| fault.get("strategy").is_none());
        let kinds = attack.unwrap_or(fault).get("messages").map(items).unwrap_or_default();
        !kinds.is_empty() && kinds.iter().filter_map(text_of).all(|kind| RELAYS.contains(&kind))
    };
    if !is_open(case.root, "workload.opinions") && liars(case.root).any(spares_ballot) {
        case.remark("fault", KEPT_BALLOTS);
    }
}

/// Lets a veto count under any rule.
pub(super) fn heed_vetoes(case: &mut TeamDraft<'_>) {
    let has_veto = case.root.at(key::VOTERS_VETO.path).is_some_and(|it| !items(it).is_empty());
    if let Some(rule) = at_mut(case.root, key::RULE.path).filter(|_| has_veto)
        && let Some(text) = text_of(rule).filter(|text| !text.contains("veto("))
    {
        rule.value = Value::Text(format!("veto({text})"));
    }
}

/// `all` and `last` among the holders of a veto.
fn resolve_vetoes(case: &mut TeamDraft<'_>, nodes: u32) {
    const PATH: &str = key::VOTERS_VETO.path;
    let Some(veto) = at_mut(case.root, PATH) else { return };
    let first = match items(veto) {
        [only] if text_of(only) == Some("all") => 0,
        [only] if text_of(only) == Some("last") => nodes.saturating_sub(1),
        _ => return,
    };
    *veto = settings_at(&(first..nodes).collect(), veto.origin);
    if first > 0 {
        case.remark(PATH, format!("{} has the veto, as the last agent", named(case, first..nodes)));
    }
}

/// `first half` and `second half` in a quorum.
fn resolve_halves(case: &mut TeamDraft<'_>, nodes: u32) {
    const PATH: &str = key::QUORUM.path;
    let middle = nodes.div_ceil(2);
    for (half, members) in [("first half", 0..middle), ("second half", middle..nodes)] {
        if let Some(Value::Text(quorum)) = at_mut(case.root, PATH).map(|it| &mut it.value)
            && quorum.contains(half)
        {
            let listed: Vec<String> =
                members.clone().map(|node| NodeId(node).to_string()).collect();
            *quorum = quorum.replace(half, &listed.join(", "));
            let advice = if members.start > 0 {
                "; for others, write 'quorum=majority(A,B) & majority(C,D,E)'"
            } else {
                ""
            };
            case.remark(PATH, format!("{half}: {}{advice}", named(case, members)));
        }
    }
}

/// The first facilitator, and the agents that judge by each criterion.
fn name_experts(case: &mut TeamDraft<'_>, nodes: u32) {
    case.remark("protocol.facilitator", format!("{} facilitates first", named(case, 0..1)));

    let criteria = case.root.at("protocol.criteria").map(items).unwrap_or_default().to_vec();
    for (place, criterion) in criteria.iter().enumerate().filter(|_| criteria.len() > 1) {
        let name = clean(criterion.get("name").and_then(text_of).unwrap_or_default());
        let experts = named(case, (place as u32..nodes).step_by(criteria.len()));
        let experts = if experts.is_empty() { "nobody".to_owned() } else { experts };
        case.remark(
            &format!("protocol.criteria[{place}]"),
            format!("{name} is judged by {experts}"),
        );
    }
}

/// The rights of an agent decide which attacks it can make.
fn name_administrators(case: &mut TeamDraft<'_>, agents: u32) {
    let mut parts = Vec::new();
    for (role, word) in
        [(Role::Admin, "administrator"), (Role::Operator, "operator"), (Role::Guest, "guest")]
    {
        let holders = named(case, (0..agents).filter(|it| policy::role(NodeId(*it)) == role));
        parts.extend((!holders.is_empty()).then(|| format!("{word}: {holders}")));
    }
    case.remark("protocol.roles", format!("roles by seat ({})", parts.join("; ")));
}

/// The node that is in a position to make the attack of a document.
pub(crate) fn attacker(root: &Settings, agents: u32) -> String {
    let service = match root.at("protocol.attack").and_then(text_of) {
        None
        | Some(
            "impersonation" | "tampering" | "replay" | "eavesdropping" | "stolen-key" | "framing",
        ) => "broker",
        Some("truncation" | "edit" | "split-view") => "keeper",
        Some("policy-edit") => "authority",
        Some(_) => {
            // An administrator has no rights to exceed.
            let agent = (0..agents).map(NodeId).rfind(|agent| policy::role(*agent) != Role::Admin);
            return agent.unwrap_or(NodeId(0)).to_string();
        }
    };
    service.to_owned()
}

/// Only the broker can forge messages in transit, and only the keeper can cut the log.
fn choose_attack(case: &mut TeamDraft<'_>, entry: &Entry, nodes: u32) {
    let Some(target) = liars(case.root).find_map(|fault| fault.get("target")) else { return };
    let first = text_of(items(target).first().unwrap_or(target)).unwrap_or_default();
    let node =
        if first == "last" { Ok(NodeId(nodes.saturating_sub(1))) } else { first.parse::<NodeId>() };

    let [_, services] = super::names::services(entry);
    let node_number = node.ok().map(|node| node.0);
    let from_end = node_number.and_then(|node| nodes.checked_sub(node + 1));
    let attack = match from_end.and_then(|place| services.iter().rev().nth(place as usize)) {
        Some(&"broker") => "impersonation",
        Some(&"keeper") => "truncation",
        Some(_) => "policy-edit",
        // An administrator has no rights to exceed, but it can pose as another agent.
        None if node_number.is_some_and(|it| policy::role(NodeId(it)) == Role::Admin) => {
            "impersonation"
        }
        None => "overreach",
    };
    case.assume("protocol.attack", &json!(attack), &format!("attack={attack}"));
    // A share of successful attacks depends on how many are made.
    #[cfg(feature = "built-in")]
    {
        let usual = protocols::security::secure_messaging::Config::default().attempts;
        case.assume("protocol.attempts", &json!(usual), &format!("at most attempts={usual}"));
    }

    let needs_key =
        case.text("protocol.attack").is_some_and(|it| ["stolen-key", "framing"].contains(&it));
    if let Some(thief) = from_end.and(node_number).filter(|_| needs_key) {
        plan_theft(case, thief);
    }
}

/// The attacker steals the key of another agent, and keeps using it for longer than it is valid.
fn plan_theft(case: &mut TeamDraft<'_>, thief: u32) {
    /// The default number of attempts then covers four times the validity.
    const ATTEMPTS_WHILE_VALID: u64 = 50;

    let victim = u32::from(thief == 0);
    let theft =
        json!({ "victim": victim, "thief": thief, "at": "1s", "noticed": Duration::LONGEST });
    let words = format!(
        "the key of {} is stolen after 1 s, and nobody notices",
        named(case, victim..victim + 1)
    );
    case.assume("protocol.theft", &theft, &words);
    if let Some(validity) = case.read::<Duration>("protocol.validity") {
        let pause = Duration::from_nanos((validity.as_nanos() / ATTEMPTS_WHILE_VALID).max(1));
        case.set_default("protocol.attack_every", &json!(pause));
    }
}
