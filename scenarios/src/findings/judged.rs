//! What was kept, and what was not judged, of runs and of sweeps.

use records::aggregate::{Aggregate, Tested};
use serde_json::{Value as Json, json};
use sim_core::fault::Fault;
use sim_core::fault::FaultKind;
use sim_core::outcome::{Judgement, OutOfUse, Outcome, PropertyOutcome};
use sim_core::target::{Target, Targets};

use crate::base::key;
use crate::base::lists::distinct;
use crate::load::point::Point;
use crate::load::tolerance::Tolerance;
use crate::runs::plan::Plan;

/// What a run kept and what it did not judge, in lines for people.
pub(crate) fn lines(outcome: &Outcome) -> Vec<String> {
    let kept = |known: &&PropertyOutcome| known.judgement == Judgement::Kept && known.promised;
    let (counted, plain): (Vec<&PropertyOutcome>, Vec<&PropertyOutcome>) =
        outcome.properties.iter().filter(kept).partition(|known| known.of_requests);
    let plain = plain.iter().map(|known| known.property).collect::<Vec<_>>().join(", ");
    let counted = counted.iter().map(|known| {
        let PropertyOutcome { property, fulfilled, overdue, .. } = known;
        format!("{property} for {fulfilled} of {} requests that were due", fulfilled + overdue)
    });
    let told: Vec<String> =
        [plain].into_iter().filter(|it| !it.is_empty()).chain(counted).collect();
    let mut lines = Vec::new();
    if !told.is_empty() {
        lines.push(format!("kept      {}", told.join("; ")));
    }
    let unjudged = unjudged(outcome);
    if !unjudged.is_empty() {
        lines.push(format!("unjudged  {}", unjudged.join("; ")));
    }
    lines
}

/// What a run did not judge. Requests that were under way when it ended are in every run.
pub(crate) fn unjudged(outcome: &Outcome) -> Vec<String> {
    let open: Vec<&str> = (outcome.properties.iter())
        .filter(|known| known.judgement == Judgement::NotJudged && known.promised)
        .map(|known| known.property)
        .collect();
    let requests = outcome.unjudged.iter().filter(|it| it.reason != "under_way");
    let requests = requests.map(|it| {
        let (count, ending) = (it.requests, if it.requests == 1 { "" } else { "s" });
        format!("{count} request{ending} {}", reason(it.reason))
    });
    let open = (!open.is_empty()).then(|| open.join(", "));
    requests.chain(open).collect()
}

/// Why requests were not judged, behind their number.
fn reason(reason: &str) -> &str {
    match reason {
        "cut_off" => "of clients that were cut off",
        "left" => "of clients that left before an answer was due",
        "not_due" => "not due when the run ended",
        "overloaded" => "at an overloaded service, which answered older ones",
        other => other,
    }
}

/// That more nodes were out of use than the protocol survives, if there were.
pub(crate) fn blame(point: &Point, out: OutOfUse) -> Option<String> {
    let (nodes, survives) = (point.simulation.setup().nodes, point.simulation.contract().liveness);

    let are_down = out.down == out.nodes;
    let (what, survives) = match point.only_fault() {
        _ if are_down => ("down", survives.faulty),
        Some(FaultKind::Corrupt) => {
            ("Byzantine", Tolerance::of(&point.simulation.contract()).byzantine)
        }
        Some(FaultKind::Partition) => ("cut off", survives.faulty),
        _ => ("out of use", survives.faulty),
    };
    (out.nodes > survives && point.simulation.has_fixed_tolerance()).then(|| {
        let are = if out.nodes == 1 { "is" } else { "are" };
        format!(
            "{} of {nodes} nodes {are} {what}, and {} tolerates {}{}",
            out.nodes,
            point.entry.name,
            survives,
            missed_quorum(point, nodes.saturating_sub(out.nodes))
                .filter(|_| are_down)
                .unwrap_or_default()
        )
    })
}

/// The quorums of a store that the nodes left cannot form, where each node has a copy.
fn missed_quorum(point: &Point, left: u32) -> Option<String> {
    if point.get(key::COPIES) != Some(point.simulation.setup().nodes.into()) {
        return None;
    }
    let mut missed = Vec::new();
    for (kind, key) in [("read", key::READ_QUORUM), ("write", key::WRITE_QUORUM)] {
        let size = point.get(key)?;
        missed.extend((size > u64::from(left)).then(|| format!("no {kind} quorum of {size}")));
    }
    let nodes =
        if left == 1 { "node left is".to_owned() } else { format!("{left} nodes left are") };
    (left > 0 && !missed.is_empty()).then(|| format!("; the {nodes} {}", missed.join(" and ")))
}

/// What a sweep did not put to the test.
pub(crate) fn untested(plan: &Plan, folds: &[Aggregate]) -> Vec<String> {
    let runs: u64 = folds.iter().map(|fold| fold.runs).sum();
    let never = never(plan, folds).into_iter().filter(|_| runs > 0);
    let never = never.map(|(protocol, never)| {
        format!("  ! {protocol}: never in {runs} runs: {}", never.join(", "))
    });
    never.collect()
}

/// In how many runs each property was judged, over all points.
pub(super) fn properties<'a>(
    folds: impl IntoIterator<Item = &'a Aggregate>,
) -> Vec<(&'static str, Tested)> {
    let mut all: Vec<(&'static str, Tested)> = Vec::new();
    for (name, tested) in folds.into_iter().flat_map(|fold| &fold.properties) {
        match all.iter_mut().find(|(known, _)| known == name) {
            Some((_, known)) => {
                known.kept += tested.kept;
                known.broken += tested.broken;
                known.not_judged += tested.not_judged;
                known.promised |= tested.promised;
            }
            None => all.push((*name, *tested)),
        }
    }
    all
}

/// The timers and the kinds of message of each protocol that came in no run.
fn never(plan: &Plan, folds: &[Aggregate]) -> Vec<(&'static str, Vec<String>)> {
    let protocols = distinct(plan.points.iter().map(|point| point.entry.name));
    let of = |protocol: &'static str| {
        let own = || plan.points.iter().zip(folds).filter(|(it, _)| it.entry.name == protocol);
        // The settings of a protocol can change the numbers of its kinds.
        let is_seen = |kind: &str| {
            own().any(|(point, fold)| {
                let kinds =
                    point.simulation.facts().message_kinds.filter(|own| own.contains(&kind));
                let place = kinds.unwrap_or(point.entry.messages).iter().position(|it| *it == kind);
                place.is_some_and(|place| fold.messages_seen >> (place & 63) & 1 == 1)
            })
        };
        let timers = own().flat_map(|(_, fold)| fold.timers.keys());
        let fired = |name: &String| own().any(|(_, fold)| fold.timers.get(name) == Some(&true));
        let mut idle: Vec<String> =
            timers.filter(|name| !fired(name)).map(|name| format!("timer {name} fired")).collect();
        idle.sort();
        idle.dedup();
        let kinds = own().next().map_or(&[][..], |(point, _)| point.entry.messages);
        let is_new = own().any(|(_, fold)| !fold.properties.is_empty());
        let missed = kinds.iter().take(64).filter(|kind| !is_seen(kind));
        idle.extend(missed.filter(|_| is_new).map(|kind| format!("message {kind}")));
        (protocol, idle)
    };
    protocols.into_iter().map(of).filter(|(_, never)| !never.is_empty()).collect()
}

/// What a run showed of each property, for programs.
pub(crate) fn json(outcome: &Outcome) -> Json {
    let word = |judgement: Judgement| match judgement {
        Judgement::Kept => "kept",
        Judgement::Broken => "broken",
        Judgement::NotJudged => "not_judged",
    };
    let all = outcome.properties.iter().map(|known| {
        json!({
            "property": known.property,
            "judgement": word(known.judgement),
            "promised": known.promised,
            "fulfilled_count": known.fulfilled,
        })
    });
    all.collect()
}

/// In how many runs of a point each property was kept, broken and not judged.
pub(crate) fn counts(aggregate: &Aggregate) -> Json {
    let all = aggregate.properties.iter().map(|(name, tested)| {
        let Tested { kept, broken, not_judged, promised, .. } = tested;
        let counts = json!({
            "kept": kept, "broken": broken, "not_judged": not_judged, "promised": promised,
        });
        ((*name).to_owned(), counts)
    });
    Json::Object(all.collect())
}

/// How many nodes the only fault of a service leaves, and the quorum that they fall short of.
pub(crate) fn lost_quorum(point: &Point) -> Option<(u32, u32)> {
    let (simulation, setup) = (&point.simulation, point.simulation.setup());
    let ([spec], cluster) = (&setup.faults[..], setup.cluster()) else { return None };
    let targets = match &spec.fault {
        Fault::Partition { groups } if groups.len() == 1 => &groups[0],
        Fault::Crash { target, .. } | Fault::Pause { target } => target,
        _ => return None,
    };
    let out = size(targets, point)?;
    let is_cut = matches!(spec.fault, Fault::Partition { .. });
    let left = if is_cut { out.max(cluster.n - out) } else { cluster.n - out };
    let quorum =
        simulation.facts().quorum_size.filter(|_| point.get(key::VOTING_POWER).is_none())?;
    let is_struck = setup.budget.is_none() && !spec.tolerated;
    (is_struck && left < quorum).then_some((left, quorum))
}

/// How many nodes these are, if the scenario alone says so.
pub(crate) fn size(targets: &Targets, point: &Point) -> Option<u32> {
    let (setup, cluster) = (point.simulation.setup(), point.simulation.setup().cluster());
    let size = |target: &Target| match target {
        Target::Node(_) | Target::Leader | Target::Source(_) => Some(1),
        Target::Random(count) => Some(*count),
        Target::Zone(zone) => Some(setup.network.regions.get(zone)?.len() as u32),
        Target::Minority => Some(cluster.minority()),
        Target::Majority => Some(cluster.majority()),
        Target::All => Some(cluster.n),
        _ => None,
    };
    Some(targets.0.iter().map(size).sum::<Option<u32>>()?.min(cluster.n))
}
