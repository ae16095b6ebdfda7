//! Liars that want harm: who they are, whom they deceive, and the one that votes for a wrong option.
//!
//! All of it is written into the settings, so that a stored run or a saved case keeps the victims that it had.

use serde_json::json;
use sim_core::adversary::Strategy;
use sim_core::fault::FaultKind;
use sim_core::id::{NodeId, NodeSet};
use sim_core::settings::{Origin, Settings};
use sim_core::setup::MAX_NODES;
use sim_core::target::{Target, Targets};
use sim_core::time::Duration;

use super::{NODES, TEAM, Team, TeamDraft};
use crate::base::assumed::Assumed;
use crate::base::document::{items, text_of};
use crate::base::key;
use crate::base::values::plain;

/// What liars do, unless their fault says it.
pub(crate) const STRATEGY: &str = key::STRATEGY.path;
pub(crate) const AGAINST: &str = key::AGAINST.path;

/// The value of `against` that asks for the strongest attack.
pub(crate) const HALF: &str = "half of the honest";

/// The strategy of a liar that knows the correct option, and tells everybody the same wrong one.
pub(crate) const WRONG: &str = "wrong";

/// The strategies of which the worst is reported if the user names none, each with its name in a sentence.
pub(crate) const KINDS: [(&str, &str); 3] =
    [("equivocate", "two-faced"), (WRONG, "consistently wrong"), ("mute", "silent")];

/// The strategies that treat their victims differently from the other nodes.
const DIVIDING: [Strategy; 4] =
    [Strategy::Equivocate, Strategy::Selective, Strategy::Twins, Strategy::Split];

/// The name of a strategy in a sentence.
pub(crate) fn in_words(strategy: &str) -> &str {
    KINDS.iter().find(|(known, _)| *known == strategy).map_or(strategy, |(_, words)| words)
}

/// A fault that makes nodes Byzantine.
struct Lie {
    path: String,
    /// The path of the table with its strategy: its own, or `adversary`.
    attack: String,
    strategy: String,
    targets: Vec<Target>,
}

impl Lie {
    fn all(root: &Settings) -> Vec<Self> {
        let mut lies = Vec::new();
        for (place, fault) in root.get("fault").map(items).unwrap_or_default().iter().enumerate() {
            if fault.get("kind").and_then(text_of) != Some(FaultKind::Corrupt.name()) {
                continue;
            }
            let Some(Ok(Targets(mut targets))) = fault.get("target").map(Settings::read) else {
                continue;
            };
            targets.retain(|target| *target != Target::Random(0));

            let path = format!("fault[{place}]");
            let attack =
                if fault.get("strategy").is_some() { path.clone() } else { "adversary".to_owned() };
            let strategy = root
                .at(&format!("{attack}.strategy"))
                .and_then(text_of)
                .unwrap_or_default()
                .to_owned();
            lies.push(Self { path, attack, strategy, targets });
        }
        lies
    }

    /// `None` if each run chooses them.
    fn nodes(&self) -> Option<Vec<NodeId>> {
        let node =
            |target: &Target| if let Target::Node(node) = target { Some(*node) } else { None };
        self.targets.iter().map(node).collect()
    }

    fn divides(&self) -> bool {
        DIVIDING.iter().any(|strategy| strategy.name() == self.strategy)
    }
}

/// The nodes that no lie names; `None` if the number of nodes is still open.
fn honest(root: &Settings) -> Option<Vec<NodeId>> {
    let nodes: u32 = root.at(NODES)?.read().ok().filter(|nodes| *nodes <= MAX_NODES)?;
    let liars: NodeSet =
        Lie::all(root).iter().filter_map(Lie::nodes).flatten().filter(|it| it.0 < nodes).collect();
    Some((0..nodes).map(NodeId).filter(|node| !liars.contains(*node)).collect())
}

/// The paths that name the victims of the liars which treat them differently from the other nodes.
pub(crate) fn paths_of_victims(root: &Settings) -> Vec<String> {
    let dividing = Lie::all(root).into_iter().filter(Lie::divides);
    dividing.map(|lie| format!("{}.against", lie.attack)).collect()
}

fn asks_for_half(case: &TeamDraft<'_>) -> bool {
    !case.is_stored && case.text(AGAINST) == Some(HALF)
}

/// Saved cases have no team in this sense: their liars are drawn, and deceive the odd nodes.
fn is_of_team(case: &TeamDraft<'_>) -> bool {
    !case.is_stored && (case.is_use_case || case.root.get(TEAM).is_some())
}

/// Chooses the liars of a team that decides, where they would otherwise be drawn.
pub(super) fn choose_in_team(team: &Team, case: &mut TeamDraft<'_>) {
    if is_of_team(case) && case.entry.problem == "decision" {
        choose(Lie::all(case.root), team, case);
    }
}

/// Chooses the liars whose attack works only if they are known.
pub(super) fn choose_required(team: &Team, case: &mut TeamDraft<'_>) {
    let mut lies = Lie::all(case.root);
    lies.retain(|lie| lie.strategy == WRONG || asks_for_half(case));
    choose(lies, team, case);
}

/// Replaces a number of liars by the agents with the most weight and competence, and among equals by the last ones.
fn choose(lies: Vec<Lie>, team: &Team, case: &mut TeamDraft<'_>) {
    let is_vote = case.entry.problem == "decision";
    for lie in lies {
        let [Target::Random(count)] = lie.targets[..] else { continue };
        let Some(mut candidates) = honest(case.root).filter(|all| all.len() >= count as usize)
        else {
            continue;
        };

        let influence = |node: &NodeId| {
            let agent = team.agents.get(node.index()).filter(|_| is_vote && !case.is_example);
            let competence = agent.and_then(|it| it.competence).map(|it| it.of(u64::MAX));
            // The bits of numbers that are not negative have their order.
            (agent.and_then(|it| it.weight).unwrap_or(1.0).to_bits(), competence)
        };
        candidates.sort_by_key(influence);
        let mut liars = candidates.split_off(candidates.len() - count as usize);
        liars.sort_unstable();

        let path = format!("{}.target", lie.path);
        let origin = case.root.at(&path).map_or(Origin(0), |target| target.origin);
        case.set(&path, &json!(liars), origin);
    }
}

/// Chooses open victims, once the number of nodes and the collector are known. The kernel's default is the odd nodes.
pub(crate) fn assume_victims(case: &mut TeamDraft<'_>) {
    if Lie::all(case.root).is_empty() {
        return;
    }

    // Victims can be chosen only if the liars are known, and the number of nodes may have been open until now.
    let team = Team::read(case.root, case.entry, &mut Vec::new());
    choose_in_team(&team, case);
    choose_required(&team, case);

    let mut dividing = Lie::all(case.root);
    dividing.retain(|lie| lie.divides() && !lie.targets.is_empty());
    choose_victims(&dividing, case);
}

/// Writes the attacks that a document asks for as the kernel takes them.
pub(crate) fn arm(case: &mut TeamDraft<'_>) {
    if !Lie::all(case.root).is_empty() {
        choose_required(&Team::read(case.root, case.entry, &mut Vec::new()), case);
    }
    choose_victims(&[], case);
    mislead(case);
}

/// The agent that counts for all, whom a liar must deceive to have any effect.
fn counter(case: &TeamDraft<'_>) -> Option<NodeId> {
    let has_collector = case.text("protocol.form") == Some("collector");
    match case.entry.name {
        "voting" if has_collector => Some(NodeId(case.read("protocol.collector").unwrap_or(0))),
        "consensus-builder" => Some(NodeId(0)),
        _ => None,
    }
}

/// Liars that tell half of the honest nodes one thing and the rest another can split them at any size.
///
/// This resolves the request for such a half, and gives victims to the `dividing` lies that have none.
fn choose_victims(dividing: &[Lie], case: &mut TeamDraft<'_>) {
    let lies = Lie::all(case.root);
    if dividing.is_empty() && !asks_for_half(case) {
        return;
    }
    let Some(mut honest) = honest(case.root) else { return };
    let counter = counter(case).filter(|node| honest.contains(node));

    // The odd nodes serve if they are such a half. A team never relies on that, so that its seats do not matter.
    let odd = honest.iter().filter(|node| node.0 % 2 == 1).count();
    let do_odd_serve = odd > 0
        && (2 * odd).abs_diff(honest.len()) <= 1
        && counter.is_none_or(|node| node.0 % 2 == 1);
    let are_known = lies.iter().all(|lie| lie.nodes().is_some());
    let needs_victims = are_known && (is_of_team(case) || !do_odd_serve);

    honest.sort_by_key(|node| Some(*node) == counter);
    let mut victims = honest.split_off(honest.len() / 2);
    victims.sort_unstable();
    // A target cannot be empty.
    victims.extend(victims.is_empty().then_some(NodeId(0)));

    let is_asked = asks_for_half(case);
    let written = case.root.at(AGAINST).filter(|_| !is_asked).map(plain);
    if is_asked {
        case.set(AGAINST, &json!(victims), Origin(0));
    }
    let mut are_used = is_asked
        && lies
            .iter()
            .any(|lie| lie.divides() && lie.attack == "adversary" && !lie.targets.is_empty());
    for lie in dividing {
        let path = format!("{}.against", lie.attack);
        if let Some(written) = &written {
            case.set_default(&path, written);
        } else if (is_asked || needs_victims) && !case.has(&path) {
            case.set(&path, &json!(victims), Origin(0));
            are_used = true;
        } else if !are_known {
            // Only the run knows who stays honest.
            case.set_default(&path, &json!(Target::HonestHalf));
        }
    }

    if is_asked || are_used {
        let words = if are_used { "Byzantine agents deceive half of the honest ones" } else { "" };
        case.assumed.push(Assumed::new(AGAINST, words, "as the strongest attack"));
    }
}

/// Writes the strategy `wrong` as the kernel and the problem take it. Only the problem knows the correct option, so it
/// gives these agents their ballots. For the kernel they are Byzantine nodes that run a program of their own.
fn mislead(case: &mut TeamDraft<'_>) {
    let mut liars: Vec<NodeId> = Vec::new();
    for lie in Lie::all(case.root).iter().filter(|lie| lie.strategy == WRONG) {
        let strategy = format!("{}.strategy", lie.attack);
        let has = |table: &str, key: &str| case.root.at(&format!("{table}.{key}"));
        let is_constant = has(&lie.path, "at")
            .is_none_or(|at| at.read().ok() == Some(Duration::ZERO))
            && has(&lie.path, "on").is_none()
            && ["probability", "messages"].iter().all(|key| has(&lie.attack, key).is_none());

        match lie.nodes() {
            _ if case.entry.problem != "decision" => {
                case.refuse(
                    &strategy,
                    "only a voter can vote for a wrong option",
                    "write strategy=forge",
                );
            }
            Some(nodes) if is_constant => liars.extend(nodes),
            _ => {
                let title = "this liar votes wrongly from the start, and always";
                let label = "give it a name or a number as its target, and no time, probability or messages";
                case.refuse(&strategy, title, label);
            }
        }
        case.set(&strategy, &json!(Strategy::Program), Origin(0));
    }

    if case.text(STRATEGY) == Some(WRONG) {
        case.set(STRATEGY, &json!(Strategy::Program), Origin(0));
    }
    if !liars.is_empty() {
        let written: Vec<NodeId> = case.read(key::MISLEADING.path).unwrap_or_default();
        case.set(key::MISLEADING.path, &json!([written, liars].concat()), Origin(0));
    }
}
