//! The first screen of one run.

use sim_core::fault::Fault;
use sim_core::meaning::Described;
use sim_core::outcome::{Measure, Outcome, Verdict};

use super::setup::of_run;
use super::{Block, Screen, lead};
use crate::base::diagnostic::{clean, clipped};
use crate::base::numbers::{amount, spoken};
use crate::base::status::Status;
use crate::base::terminal::aligned;
use crate::findings::caveat::{self, Caveat};
use crate::findings::evaluate::{Answer, ClaimResult, owed};
use crate::findings::experience::{Experience, aggregate_of};
use crate::findings::judged::{blame, unjudged};
use crate::findings::outcome::{verdict_mark, with_options, with_short_times};
use crate::findings::sweep::{Conclusion, Findings};
use crate::load::identity::identity;
use crate::load::label::Labels;
use crate::load::point::Point;
use crate::load::question::{about, plain_words};
use crate::output::answer::{Summary, capitalised};
use crate::output::extra_runs::Checked;
use crate::output::outcome::{Mark, sentences};
use crate::tell::account::label::with_plain_sets;
use crate::tell::export::witness::is_found_afterwards;

/// The most faults that are listed.
const FAULTS: usize = 6;

/// The most characters of a witness; `-v` has all.
pub(super) const WITNESS: usize = 300;

/// Whether the run kept its promises, and why not, with what every result of its point must say.
pub(super) fn verdict(point: &Point, outcome: &Outcome) -> Screen {
    let (mut screen, aggregate) = (Screen::default(), aggregate_of(point, outcome));
    if outcome.verdict == Verdict::Pass {
        let experience = Experience::of_point(point, &aggregate);
        let mark = Mark::of_pass(&experience);
        match owed::of_run(point, &aggregate) {
            Some(ClaimResult { answer, note, .. }) => {
                let word = if answer == Answer::Open { "UNDECIDED" } else { "FAIL" };
                screen.say(answer.mark(), &format!("{word}: {note}."));
            }
            None => add_verdict(point, outcome, mark.symbol(), &mut screen),
        }
        let lines = sentences(&experience, point.entry.about.is_service, &Labels::of(&[]));
        if !lines.is_empty() {
            screen.say(" ", &lines.join(" "));
        }
        if let Some(caveat) = caveat::unsynced_writes(point, &aggregate) {
            screen.say(" ", &caveat.to_string());
        }
    } else {
        add_verdict(point, outcome, verdict_mark(outcome.verdict), &mut screen);
    }
    for stamp in crate::output::caveat::stamps(point) {
        screen.say(" ", &stamp);
    }
    screen
}

fn add_verdict(point: &Point, outcome: &Outcome, mark: &str, screen: &mut Screen) {
    let (name, reason) = (identity(point), clean(&outcome.reason));
    let breach = outcome
        .first_violation()
        .filter(|_| matches!(outcome.verdict, Verdict::Unsafe | Verdict::Stalled));
    let said = match (outcome.verdict, breach) {
        (verdict, Some(breach)) => format!(
            "FAIL: {} is violated{} ({verdict}): {}.",
            breach.property,
            // The search through a history begins when the run is over, and its witness has the times that matter.
            match verdict == Verdict::Unsafe
                && breach.at >= outcome.ended
                && is_found_afterwards(&[], &breach.witness, breach.at)
            {
                true => String::new(),
                // Of real programs only the outside is seen, so the cause may be much earlier.
                false if point.simulation.programs().is_some() =>
                    format!(", as noticed after {}", spoken(breach.at.as_millis_f64())),
                false => format!(" after {}", spoken(breach.at.as_millis_f64())),
            },
            shortened(&clean(&with_short_times(&with_options(
                &with_plain_sets(&breach.witness),
                point,
                outcome.seed
            ))))
        ),
        (Verdict::Pass, _) => {
            format!("PASS: {name} kept its guarantees with seed {}.", outcome.seed)
        }
        (Verdict::Inconclusive, _) => {
            let need = crate::findings::evaluate::unjudged::remedy(&outcome.reason)
                .map(|it| format!(" It needs {it}."));
            format!(
                "UNDECIDED: this run could not be checked ({reason}).{}",
                need.unwrap_or_default()
            )
        }
        (Verdict::Panicked, _) if point.simulation.programs().is_some() => {
            format!("FAIL: {reason}.")
        }
        (verdict, _) => format!("FAIL: {name} {verdict}: {reason}."),
    };
    screen.say(mark, &said);
    if breach.is_some_and(|it| !it.assumptions_held) {
        let sentence = beyond(blame(point, outcome.out_of_use), point);
        screen.say(" ", &sentence.unwrap_or_else(|| format!("Outside the fault model of {name}.")));
    }
}

/// A witness without those of its later clauses that have no room. Half a list of operations would tell nothing.
fn shortened(witness: &str) -> String {
    let mut clauses = witness.split("; ");
    let mut kept = clipped(clauses.next().unwrap_or_default(), WITNESS);
    for clause in clauses {
        if kept.chars().count() + clause.chars().count() + 2 <= WITNESS {
            kept += &format!("; {clause}");
        }
    }
    kept
}

/// Why a failure is no bug of the protocol, where that is known.
pub(super) fn beyond(blame: Option<String>, point: &Point) -> Option<String> {
    if let Some(blame) = blame {
        return Some(format!("Outside the fault model: {blame}."));
    }
    let (premises, name) = (point.simulation.facts().premises, identity(point));
    let setup = point.simulation.setup();
    let restarts = setup
        .faults
        .iter()
        .any(|spec| matches!(spec.fault, Fault::Crash { .. } | Fault::Churn { .. }));
    let need = match point.simulation.contract().safety.synchrony {
        _ if premises.in_order && !setup.network.fifo => ": it needs FIFO links".to_owned(),
        _ if premises.no_restarts && restarts => ": it loses its state at a restart".to_owned(),
        Some(bound) => {
            format!(": it needs synchrony, every message within {}", spoken(bound.as_millis_f64()))
        }
        None if premises.reliable => ": it needs links that lose nothing".to_owned(),
        None => return None,
    };
    Some(format!("Outside the fault model of {name}{need}."))
}

/// A measure for people; nothing where there is none.
fn measured(metric: &str, measure: Measure) -> Option<String> {
    match measure {
        Measure::None => None,
        Measure::Value(value) => Some(amount(metric, value)),
        Measure::Censored(value) => Some(format!("more than {}", amount(metric, value))),
    }
}

/// What the clients got.
pub(super) fn served(point: &Point, outcome: &Outcome) -> Option<String> {
    let metrics = &outcome.metrics;
    let (Measure::Value(asked @ 1.0..), Measure::Value(answered)) =
        (metrics.ops_count, metrics.ops_ok_count)
    else {
        return None;
    };
    let unit = if point.client_batch() > 1 { "client batches" } else { "requests" };
    let mut told = format!("{answered} of {asked} {unit} were answered");
    for (words, measure) in
        [("half within", metrics.decide_p50_ms), ("the slowest after", metrics.decide_max_ms)]
    {
        if let Measure::Value(time) = measure {
            told += &format!(", {words} {}", spoken(time));
        }
    }
    // Elsewhere these count as failed, since their clients would have given up.
    if let Measure::Value(share @ ..0.995) = metrics.in_time_ratio
        && share < answered / asked - 0.005
    {
        told += &format!(", but only {} within the deadline", amount("in_time_ratio", share));
    }
    Some(told + ".")
}

/// The screen of `run`; `decided` is what the nodes came to, where that has a name.
pub(crate) fn screen(
    findings: &Findings<'_>,
    summary: &Summary,
    extra: &Checked,
    outcome: &Outcome,
    decided: Option<(&str, String)>,
) -> Screen {
    let (mut screen, point) = (Screen::default(), &findings.plan.points[0]);
    screen.add(Block::Setup(of_run(point, outcome.seed)));
    let has_passed = outcome.verdict == Verdict::Pass;
    // The verdict of the run stands for the conclusion only where it says the same.
    let is_implied = match findings.conclusion {
        Conclusion::Fail => true,
        Conclusion::Unmet => findings.status == Status::Missed,
        Conclusion::Undecided => outcome.verdict == Verdict::Inconclusive,
        _ => false,
    };
    if is_implied && !has_passed {
        add_verdict(point, outcome, verdict_mark(outcome.verdict), &mut screen);
        let lines = lead::outcome(findings, summary);
        if !lines.is_empty() {
            screen.say(" ", &lines.join(" "));
        }
    } else {
        lead::add(findings, summary, Vec::new(), &mut screen);
        if !has_passed {
            add_verdict(point, outcome, verdict_mark(outcome.verdict), &mut screen);
        }
    }
    for caveat in &summary.caveats {
        // The lines below say this of the run itself.
        let is_below = matches!(caveat, Caveat::Unanswered { .. });
        if !is_below && !lead::tells(summary, caveat) {
            screen.say("!", &caveat.to_string());
        }
    }
    for warning in extra.warnings() {
        screen.say("!", &warning);
    }
    let decided = decided.map(|(title, text)| format!("{}: {}", capitalised(title), clean(&text)));
    decided.into_iter().chain(served(point, outcome)).for_each(|it| screen.say(" ", &it));
    let open = unjudged(outcome);
    if !open.is_empty() && outcome.breaches.is_empty() {
        screen.say("?", &format!("Not checked: {}.", open.join("; ")));
    }
    if outcome.strikes.is_empty() && point.simulation.setup().network.loss.is_never() {
        screen.say(" ", "No fault was injected in this run, so it says nothing about faults.");
    }
    let faults = outcome.strikes.iter().take(FAULTS).map(|strike| {
        let end =
            strike.ended.map_or_else(|| "the end".to_owned(), |at| spoken(at.as_millis_f64()));
        let idle = if strike.changed == 0 { " (no effect)" } else { "" };
        vec![
            format!("  {} to {end}", spoken(strike.at.as_millis_f64())),
            clipped(&point.names().shown(&strike.injected.to_string()), 44) + idle,
        ]
    });
    let mut lines = aligned(&faults.collect::<Vec<_>>());
    lines.extend(
        outcome
            .strikes
            .len()
            .checked_sub(FAULTS + 1)
            .map(|more| format!("  … and {} more faults", more + 1)),
    );
    screen.block(lines);

    let mut own: Vec<&str> = about(point).iter().map(|metric| metric.name).collect();
    // The outcome has it.
    own.retain(|name| *name != records::outage::UNAVAILABLE);
    let worst = Described::WORST_FAILOVER.metric;
    if outcome.gauge(&worst) != outcome.metrics.failover_ms
        && point.simulation.facts().columns.iter().any(|column| column.metric == worst.name)
    {
        own.push(worst.name);
    }
    let is_told =
        |name: &str| own.contains(&name) || ["failover_ms", "msgs_per_op_ratio"].contains(&name);
    let figures = outcome.measures().filter(|(metric, _)| is_told(metric.name)).filter_map(
        |(metric, measure)| {
            Some(vec![
                format!("  {}", clipped(plain_words(metric.name), 58)),
                measured(metric.name, measure)?,
            ])
        },
    );
    screen.block(aligned(&figures.collect::<Vec<_>>()));
    screen.assume([point].into_iter());
    screen
}
