//! `synod explore`: tries all orders of events of a small cluster.

use serde_json::{Value as Json, json};
use sim_core::exploration::Bounds;
use sim_core::time::Duration;

use super::honoured::{self, Topic};
use crate::arguments::{ExploreArgs, Format};
use crate::base::diagnostic::clean;
use crate::base::edit::{Edit, Edits};
use crate::base::error::Error;
use crate::base::key;
use crate::base::numbers::capitalised;
use crate::base::overwrite::Output;
use crate::base::terminal::{Terminal, plural, wrapped};
use crate::load::expect::Claim;
use crate::load::identity::identity;
use crate::load::point::{Point, plain};
use crate::search::explore::{ExploredFailure, Failure, Task, search};
use crate::search::shrink::file_of;

/// What stands in the place of the scenario's settings: the order of events replaces its delays and its
/// faults.
const SETTINGS: [(&str, &str); 11] = [
    (key::HORIZON.path, "1h"),
    (key::LINGER.path, "0s"),
    (key::FAULT.path, "[]"),
    (key::NETWORK.path, "{ latency = \"1ms\" }"),
    (key::CLOCK.path, "{}"),
    (key::COST.path, "{}"),
    (key::CLIENTS_AT.path, "node"),
    (key::START.path, "0s"),
    (key::OVER.path, "{}"),
    (key::EXCLUDE.path, "[]"),
    (key::EXPECT.path, "[]"),
];

/// Searches, says what was tried, and writes the first failing order as a scenario.
///
/// # Errors
/// When the scenario is wrong, or the file cannot be written.
pub(crate) fn explore(
    args: &ExploreArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    let mut over = args.scenario.over.edits();
    let asked = asked(&args.scenario.scenario, &over, terminal)?;
    over.set.extend(SETTINGS.map(|(path, value)| Edit::of_text(path, value)));
    over.set.push(Edit::new(key::CHECK.path, &json!(asked)));
    let (scenario, point) = super::one(&args.scenario.scenario, &over, None, terminal)?;
    super::machines::refuse("explore", std::slice::from_ref(&point), &scenario.reference)?;
    if let Some(out) = &args.out {
        crate::base::overwrite::check(out, Output::Case)?;
    }
    let point = timeless(point);
    let left_out = left_out(&point);
    let seed = super::seed(args.seed, &scenario, terminal);
    let bounds = Bounds {
        timeouts: args.timeouts,
        crashes: args.crashes,
        delays: args.delays,
        losses: args.losses,
        reorders: args.reorders,
        requests: args.requests,
        total: args.events.unwrap_or(u32::MAX),
    };
    let jobs = super::threads::jobs(args.threads.jobs, terminal);
    let threads = crate::base::pool::pool(jobs)?;
    let task = Task { seed, bounds, most_states: args.states };
    let told = |found: &ExploredFailure| {
        terminal.note(&format!("  {}: {}", within(&found.last), counted(found)));
    };
    let found = threads.install(|| search(point.simulation.as_ref(), &task, &told));
    let Some(found) = found else {
        let message = format!("{} cannot be explored", point.entry.name);
        return Err(Error::usage(message, "synod sweep, which runs any protocol"));
    };
    let file = match &found.failure {
        Some(failure) => {
            let text = written(&point, seed, failure, &found.last);
            let file = args.out.clone().unwrap_or_else(|| {
                format!("{}-order.toml", clean(&scenario.name).replace(['/', ' '], "-")).into()
            });
            Some(crate::base::text_file::write(&file, Output::Case, text).map(|()| file))
        }
        None => None,
    };
    let code = match (&found.failure, found.left) {
        (Some(_), _) => 10,
        (None, 0) => 0,
        (None, _) => 20,
    };
    if format == Format::Json {
        let mut document = document(&found, point.entry.name, terminal.exit_code(code));
        document["identity"] = json!(identity(&point));
        document["left_out"] = json!(left_out);
        terminal.document(&document)?;
        return file.transpose().map(|_| code);
    }
    for line in wrapped(&sentence(&found, &identity(&point)), "", terminal.width()) {
        terminal.line(&line)?;
    }
    if found.failure.is_none() {
        for line in wrapped(&format!("Not tried: {}.", left_out.join("; ")), "", terminal.width()) {
            terminal.line(&line)?;
        }
    }
    if !found.has_digests {
        terminal.line("States were not compared, as the protocol has no `state_digest`.")?;
    }
    if let (Some(failure), Some(file)) = (&found.failure, file) {
        terminal.line("")?;
        for event in &failure.order {
            terminal.line(&format!("  {}", clean(event)))?;
        }
        for line in wrapped(&format!("  {}", clean(&failure.witness)), "  ", terminal.width()) {
            terminal.line(&line)?;
        }
        // What was found is told by now, whether or not the file has taken it.
        let file = super::quoted(&file?.to_string_lossy());
        terminal.exact(&format!("\n  scenario  {file}"))?;
        terminal.hint(&format!("synod trace {file}"));
    }
    Ok(code)
}

/// The properties that the scenario asks for beside those that its protocol promises. It also says what is ignored.
fn asked(reference: &str, edits: &Edits, terminal: &Terminal) -> Result<Vec<String>, Error> {
    let scenario = super::open_one(reference, edits, Terminal::colours_errors())?;
    let is_checked = |claim: &Claim| matches!(claim, Claim::Property { .. } | Claim::Sound { .. });
    let has_others = scenario.expectations.iter().any(|it| !is_checked(&it.claim));
    let honoured =
        if has_others { honoured::EXPLORE } else { honoured::EXPLORE.and(Topic::Expectations) };
    honoured.note_others(&scenario, terminal);
    let first = scenario.points.first();
    Ok(first.map_or_else(Vec::new, |point| point.simulation.setup().check.clone()))
}

/// The answer: what was found, and within which bounds.
fn sentence(found: &ExploredFailure, protocol: &str) -> String {
    if let Some(Failure { order, property, .. }) = &found.failure {
        let events = order.len();
        let what = match property.is_empty() {
            true => "panics".to_owned(),
            false => format!("breaks {property}"),
        };
        let bounds = within(&found.last);
        return format!("{protocol} {what} after {events} events, the fewest {bounds}.");
    }
    let complete = found.complete.map(|bounds| {
        format!("No order of events {} breaks a safety property of {protocol}.", within(&bounds))
    });
    let rest = match found.left {
        0 => format!("The search is complete: {} states.", found.seen),
        left => format!(
            "{} the search stopped after {} states, with {left} to go on from; --states allows more.",
            capitalised(&within(&found.last)),
            found.seen
        ),
    };
    let tried = found.complete.as_ref().map(tried);
    [complete, tried, Some(rest)].into_iter().flatten().collect::<Vec<_>>().join(" ")
}

/// The bounds of the orders that were tried: one with more events may fail.
fn tried(bounds: &Bounds) -> String {
    let count = |count: u32, one: &str| format!("{count} {one}{}", plural(count.into()));
    format!(
        "They have at most {}, {}, {}, {}, {} and {}.",
        count(bounds.requests, "request"),
        count(bounds.timeouts, "timeout"),
        count(bounds.crashes, "crash").replace("crashs", "crashes"),
        count(bounds.delays, "slow link"),
        count(bounds.reorders, "reordered message"),
        count(bounds.losses, "lost message"),
    )
}

fn within(bounds: &Bounds) -> String {
    format!("with at most {} bounded event{}", bounds.total, plural(bounds.total.into()))
}

fn counted(found: &ExploredFailure) -> String {
    let states = format!("{} state{}", found.seen, plural(found.seen as u64));
    match (&found.failure, found.left) {
        (Some(failure), _) => format!("{states}, broken: {}", clean(&failure.property)),
        (None, 0) => format!("{states}, complete"),
        (None, left) => format!("{states}, {left} to go on from"),
    }
}

fn document(found: &ExploredFailure, protocol: &str, code: u8) -> Json {
    let bounds = |bounds: &Bounds| {
        json!({
            "timeouts": bounds.timeouts,
            "crashes": bounds.crashes,
            "delays": bounds.delays,
            "losses": bounds.losses,
            "reorders": bounds.reorders,
            "requests": bounds.requests,
            "total": bounds.total,
        })
    };
    json!({
        "schema": "synod.explore/1",
        "engine": crate::runs::results::ENGINE,
        "protocol": protocol,
        "answer": sentence(found, protocol),
        "complete": found.complete.as_ref().map(bounds),
        "last": bounds(&found.last),
        "states": found.seen,
        "left": found.left,
        "compares_states": found.has_digests,
        "failure": found.failure.as_ref().map(|failure| json!({
            "property": failure.property,
            "witness": failure.witness,
            "order": failure.order,
        })),
        "exit_code": code,
    })
}

/// Keys that have no meaning for one order of events.
const OF_TIMES: [&str; 7] = [
    key::GST.path,
    key::DELTA.path,
    key::LIVENESS_TIMEOUT.path,
    key::RECOVERY.path,
    key::CLOCK.path,
    key::COST.path,
    key::FAULT.path,
];

/// The scenario that follows a failing order, and expects what it shows.
fn written(point: &Point, seed: u64, failure: &Failure, bounds: &Bounds) -> String {
    let mut root = plain(&point.document());
    if let Some(root) = root.as_object_mut() {
        root.retain(|key, _| !OF_TIMES.contains(&key.as_str()));
    }
    let name = clean(&point.scenario);
    root[key::NAME.path] = json!(format!("{name}-order"));
    root[key::ORDER.path] = json!(failure.order);
    root[key::SWEEP.path] = json!({ "seeds": format!("{seed}..={seed}") });
    let property = &failure.property;
    root[key::EXPECT.path] = match property.as_str() {
        "" => json!([{ "verdict": "panicked" }]),
        _ if point.entry.properties.contains(&property.as_str()) => {
            json!([{ "property": property, "holds": false }])
        }
        _ => json!([{ "invariant": property, "holds": false }]),
    };
    let comments = [
        format!("An order of events in which {name} breaks {property}, found {}.", within(bounds)),
        clean(&failure.witness),
    ];
    file_of(&comments, root)
}

/// The point without the costs and the order of links that were only assumed: they would hide orders, or add steps.
fn timeless(point: Point) -> Point {
    let is_assumed = |path: &str| point.derived.assumed.iter().any(|it| it.path == path);
    let mut plain = point.vary();
    for cost in [key::RECEIVE, key::REQUEST] {
        if is_assumed(cost.path) {
            plain = plain.set(cost, Duration::ZERO);
        }
    }
    if is_assumed(key::FIFO.path) {
        plain = plain.set(key::FIFO, false);
    }
    // Only a sync that takes time lets a crash come before it.
    let lacks_sync = has_disk(&point) && !point.has(key::SYNC);
    if lacks_sync {
        plain = plain.set(key::SYNC, Duration::from_millis(1));
    }
    let is_changed = lacks_sync || !point.derived.assumed.is_empty();
    is_changed.then(|| plain.build()).flatten().unwrap_or(point)
}

fn has_disk(point: &Point) -> bool {
    point.entry.records.iter().any(|record| *record != "nothing")
}

/// What no order has, whatever the bounds.
fn left_out(point: &Point) -> Vec<&'static str> {
    let mut all = vec![
        "liveness",
        "other requests than this seed draws (--seed, or `operations`)",
        "the scenario's faults and clocks",
    ];
    all.extend((point.simulation.contract().safety.byzantine > 0).then_some("Byzantine nodes"));
    if has_disk(point) {
        let is_instant = crate::load::pace::slowest(&point.simulation.setup().disk.sync).is_zero();
        all.push(if is_instant {
            "a crash before a sync, since sync is 0ms"
        } else {
            "a crash that keeps or tears unsynced writes"
        });
    }
    all
}
