//! The first screen of a sweep.

use records::outage::{self, OUTAGE};
use sim_core::outcome::Verdict;

use super::run::{WITNESS, beyond};
use super::{Screen, Topic, assumed, table, typed};
use crate::diagnostic::{clean, clipped};
use crate::evaluate::unjudged::longer_horizon;
use crate::evaluate::{Answer, Remedy};
use crate::expect::Claim;
use crate::findings::failure::Failure;
use crate::findings::judged::blame;
use crate::findings::outcome::with_options;
use crate::findings::sweep::{Check, Conclusion, Findings};
use crate::findings::yearly;
use crate::output::answer::{Summary, checked};
use crate::question::is_latency;
use crate::scenario::Overrides;

/// The most expectations that get a line.
const CHECKS: usize = 3;

/// The screen without its last lines. `cause` is the failure that it explains.
pub(crate) fn screen(
    findings: &Findings<'_>,
    summary: &Summary,
    cause: Option<&Failure>,
) -> Screen {
    let mut screen = Screen::default();
    screen.say(summary.mark, &summary.text);
    if let Some(runs) = &summary.runs {
        screen.say(" ", runs);
    }
    let lacks_nodes = cause.is_some_and(|failure| explain(findings, failure, &mut screen));
    if let Some(headline) = &summary.headline {
        screen.say(" ", headline);
    }
    checks(findings, &mut screen);
    screen.caveats(summary.caveats.iter().map(ToString::to_string).collect());
    screen.block(yearly::table(findings.plan, findings.aggregates).into_iter().skip(1).collect());
    screen.block(table::lines(findings));
    let topic = if lacks_nodes { Topic::TooFewNodes } else { topic(findings) };
    screen.lines.push(String::new());
    screen.lines.extend(assumed(findings.plan.points.iter(), topic));
    screen
}

/// Says why a run failed. Returns whether too few nodes were left.
fn explain(findings: &Findings<'_>, failure: &Failure, screen: &mut Screen) -> bool {
    let (point, aggregate) =
        (&findings.plan.points[failure.point], &findings.aggregates[failure.point]);
    let is_beyond = failure.shown.as_ref().is_some_and(|shown| !shown.assumptions_held);
    let blamed = match aggregate.out_of_use {
        Some([_, fewest]) if is_beyond => blame(point, fewest),
        _ => None,
    };
    let is_stall = failure.verdict == Verdict::Stalled;
    let setup = point.simulation.setup();
    let work = setup.cost.receive.as_nanos().saturating_mul(setup.nodes.into());
    let gap = point.simulation.workload().rate.map(|rate| rate.interval(1).as_nanos());
    if is_stall && gap.is_some_and(|gap| gap <= work) {
        let text = "Probably overloaded: requests come faster than a node can handle one message from each node.";
        screen.say("!", text);
    }
    let lacks_nodes = is_stall && blamed.is_some();
    if !lacks_nodes {
        let text = match &failure.shown {
            Some(shown) if !failure.witness.is_empty() => {
                let witness = with_options(&failure.witness, point);
                clipped(&clean(&format!("{}: {witness}", shown.reason)), WITNESS)
            }
            _ => clipped(&failure.what, 3 * WITNESS),
        };
        screen.say(" ", &format!("{text} (seed {}).", failure.seed));
    }
    if is_beyond {
        screen.say(" ", &beyond(blamed, point));
    }
    lacks_nodes
}

/// The limits and other expectations that the conclusion does not name.
fn checks(findings: &Findings<'_>, screen: &mut Screen) {
    let rest = findings.checks.iter().skip(usize::from(findings.unmet().is_some()));
    let all: Vec<&Check<'_>> = rest.filter(|it| !it.is_usual() && !it.claim.is_control()).collect();
    let is_named = |check: &&&Check<'_>| match check.claim {
        _ if check.answer != Answer::Holds => true,
        Claim::Metric { min, .. } => min.is_none() || check.points == 1,
        _ => false,
    };
    let named: Vec<_> = all.iter().filter(is_named).take(CHECKS).collect();
    for check in &named {
        screen.say(check.answer.mark(), &checked(findings, check));
    }
    if named.len() < all.len() && !named.is_empty() {
        let held = all.iter().filter(|check| check.answer == Answer::Holds).count();
        screen
            .say(" ", &format!("Expectations that hold: {held} of {}; -v lists them.", all.len()));
    }
}

fn topic(findings: &Findings<'_>) -> Topic {
    let points = || 0..findings.aggregates.len();
    let is_cut_off = points().any(|point| findings.is_cut_off(point));
    match findings.headline.map(|estimate| estimate.metric) {
        _ if points().any(|point| findings.is_overloaded(point)) => Topic::Overload,
        Some(metric) if (metric == OUTAGE || outage::is_part(metric)) && !is_cut_off => {
            Topic::Outage
        }
        Some(metric) if is_latency(metric) && findings.is_fault_free() => Topic::Latency,
        _ => Topic::Other,
    }
}

/// The next command, without the program; `dir` names the folder of the sweep.
pub(crate) fn next(
    findings: &Findings<'_>,
    cause: Option<&Failure>,
    dir: &str,
    overrides: &Overrides,
) -> String {
    let plan = findings.plan;
    let trace = |run: u64| format!("trace {dir} --run {run}");
    let again = typed(plan.scenarios.iter().map(|scenario| &scenario.reference), overrides);
    if plan.points.iter().any(|point| !point.simulation.is_repeatable()) {
        let (point, seed) = cause.map_or((0, 0), |failure| (failure.point, failure.seed));
        let overrides = Overrides { over: Vec::new(), ..overrides.clone() };
        let words = typed([&plan.scenario_of(point).reference].into_iter(), &overrides);
        return format!("trace {words} --seed {seed}");
    }
    if let Some(failure) = cause {
        return trace(failure.run);
    }
    if let Some(check) = findings.unmet() {
        let worst = match check.claim {
            Claim::Metric { metric, .. } => findings.estimate(check.point, metric.name),
            _ => None,
        };
        return match check.found.remedy {
            Some(Remedy::Seeds(seeds)) => format!("sweep --resume {dir} --seeds 0..{seeds}"),
            Some(Remedy::Horizon(horizon)) => format!("{again} duration={horizon}"),
            None => trace(worst.and_then(|it| it.run).unwrap_or(check.point as u64)),
        };
    }
    let horizon = findings.aggregates.iter().filter_map(longer_horizon).max();
    if let (Conclusion::LivenessUndecided { .. }, Some(horizon)) = (&findings.conclusion, horizon) {
        return format!("{again} duration={horizon}");
    }
    if !findings.is_fault_free() {
        return trace(findings.headline.and_then(|estimate| estimate.run).unwrap_or(0));
    }
    let has_leader = findings.aggregates.iter().all(|aggregate| aggregate.has_leader);
    format!("{again} crash={}", if has_leader { "leader" } else { "random" })
}
