//! The metrics of single problems.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::outcome::Measure::{self, Censored, Value};

use super::events::{Run, field, number, numbers};
use super::service::{longest, quotient};

/// The value of a metric; `None` if it is not one of these.
pub(super) fn metric(run: &Run, name: &str) -> Option<Measure> {
    let flag = |is_set: bool| Value(f64::from(u8::from(is_set)));
    let has = |prefix: &str| !run.indications(prefix).is_empty();
    Some(match name {
        "undecided_ratio" => flag(!has("Decided(")),
        "decided_option_index" => match run.indications("Decided(").first() {
            Some((.., text)) => Value(f64::from(field(text, "(").as_bytes()[0] - b'A')),
            None => Measure::None,
        },
        "broken_down_ratio" if !has("Agreed") && !has("BrokenDown") => Measure::None,
        "broken_down_ratio" => flag(!has("Agreed")),
        "nash_product_ratio" if has("BrokenDown") => Value(0.0),
        "nash_product_ratio" => nash_product(run),
        "final_spread_units" => final_spread(run),
        "missed_ratio" => missed_deliveries(run),
        "informed_99_ms" => first_rumour(run)[0],
        "residue_ratio" => first_rumour(run)[1],
        "directory_convergence_ms" => directory_convergence(run),
        "convergence_ms" => replicas(run)[0],
        "replica_lag_ms" => replicas(run)[1],
        "updates_lost_count" => replicas(run)[2],
        "detect_all_ms" => detection(run),
        "false_deaths_count" => false_deaths(run),
        "false_alarm_ratio" => {
            let alarms = run.indications("Alarmed");
            let blamed: BTreeSet<_> = alarms.iter().map(|it| field(it.2, "whom: ")).collect();
            // The last three nodes are no agents.
            quotient(blamed.len() as f64, f64::from(run.nodes - 3))
        }
        "jobs_failed_ratio" => flag(job_time(run).is_none()),
        "job_ms" => job_time(run).map_or(Measure::None, Value),
        // Its scenarios have no tools.
        "repeated_effects_count" if !has("Effect(") => Measure::None,
        "failed_calls_count" => Value(run.indications("Failed(").len() as f64),
        _ => return work(run, name),
    })
}

/// The time of the one job of a pipeline, if that has succeeded.
fn job_time(run: &Run) -> Option<f64> {
    let job = run.operations.values().next()?;
    let (ended, _) = job.result.as_ref().filter(|(_, text)| text.ends_with("None)"))?;
    Some(ended - job.asked)
}

fn nash_product(run: &Run) -> Measure {
    let Some((.., agreed)) = run.indications("Agreed").first().copied() else {
        return Measure::None;
    };
    let domain = &run.operations.values().next().expect("a request").request;
    let (outcomes, rest) = domain.split_once("disagreement").expect("a domain");
    let (outcomes, fallback) = (numbers(outcomes), numbers(rest.split(']').next().unwrap_or("")));
    let mut products = Vec::new();
    for worths in outcomes.chunks(fallback.len()) {
        let gains = worths.iter().zip(&fallback).map(|(own, least)| own.saturating_sub(*least));
        products.push(gains.product::<u64>() as f64);
    }
    let best = products.iter().copied().fold(0.0, f64::max);
    quotient(products[number(agreed, "outcome: ") as usize], best)
}

fn final_spread(run: &Run) -> Measure {
    let mut values: BTreeMap<u32, i64> = BTreeMap::new();
    for (_, node, text) in run.indications("Settled") {
        values.entry(node).or_insert(field(text, "value: ").parse().expect("a number"));
    }
    let ends = values.values().max().zip(values.values().min());
    ends.map_or(Measure::None, |(most, least)| Value((most - least) as f64))
}

fn missed_deliveries(run: &Run) -> Measure {
    let (survivors, deliveries) = (run.survivors(), run.indications("Delivered"));
    let (mut missed, mut due) = (0, 0);
    for (op, operation) in &run.operations {
        let has_delivered = |node: &&u32| {
            deliveries.iter().any(|it| it.1 == **node && field(it.2, "instance: ") == op)
        };
        let reached = survivors.iter().filter(has_delivered).count();
        if reached > 0 || survivors.contains(&operation.node) {
            (missed, due) = (missed + survivors.len() - reached, due + survivors.len());
        }
    }
    quotient(missed as f64, due as f64)
}

/// The time until 99 % of the nodes knew the first rumour, and the share that never did.
fn first_rumour(run: &Run) -> [Measure; 2] {
    let (survivors, mut learned) = (run.survivors(), BTreeMap::new());
    let Some(first) = run.operations.get("c0.0") else { return [Measure::None; 2] };
    for (at, node, _) in run.indications("Learned { rumour: c0.0,") {
        if survivors.contains(&node) {
            learned.entry(node).or_insert(at - first.asked);
        }
    }
    if learned.is_empty() && !survivors.contains(&first.node) {
        return [Measure::None; 2];
    }
    let mut times: Vec<f64> = learned.into_values().collect();
    times.sort_by(f64::total_cmp);
    let time = times.get((survivors.len() * 99).div_ceil(100) - 1);
    [
        time.map_or(Censored(run.end - first.asked), |time| Value(*time)),
        quotient((survivors.len() - times.len()) as f64, survivors.len() as f64),
    ]
}

/// The time from the last update, or the end of the faults if later, until `converged`.
fn convergence(run: &Run, last_update: f64, converged: Option<f64>) -> Measure {
    let from = last_update.max(run.fault_at("GST").unwrap_or(0.0));
    converged.map_or(Censored(run.end - from), |at| Value((at - from).max(0.0)))
}

fn directory_convergence(run: &Run) -> Measure {
    let writes = run.operations.values().filter_map(|it| it.answered);
    let Some(last_write) = writes.reduce(f64::max) else { return Measure::None };
    let (survivors, mut newest, mut shown) = (run.survivors(), BTreeMap::new(), BTreeMap::new());
    for (at, node, text) in run.indications("Shows") {
        let (key, version) = (field(text, "key: "), number(text, "version: "));
        if survivors.contains(&node) {
            shown.entry((key, version, node)).or_insert(at);
            let known = newest.entry(key).or_insert(version);
            *known = version.max(*known);
        }
    }
    let mut converged = Some(0.0_f64);
    for (key, version) in newest {
        for node in &survivors {
            let since = shown.get(&(key, version, *node));
            converged = converged.zip(since).map(|(others, own)| others.max(*own));
        }
    }
    convergence(run, last_write, converged)
}

/// The convergence time, the longest lag of a replica, and the lost updates.
fn replicas(run: &Run) -> [Measure; 3] {
    let mut made: BTreeMap<Vec<u64>, f64> = BTreeMap::new();
    for (at, _, text) in run.indications("Updated(") {
        made.entry(numbers(field(text, "dot: "))).or_insert(at);
    }
    let survivors = run.survivors();
    // When each replica first showed each update, and since when it has shown its last state.
    let mut first_shown: BTreeMap<(u32, Vec<u64>), f64> = BTreeMap::new();
    let mut states: BTreeMap<u32, (f64, &str)> = BTreeMap::new();
    for node in &survivors {
        let (boots, mut counts) = (run.boots(*node), BTreeMap::new());
        for (at, _, text) in run.indications("View").into_iter().filter(|it| it.1 == *node) {
            for dot in numbers(text.split(']').next().unwrap_or("")).chunks(2) {
                let count = counts.entry(dot[0]).or_insert(0);
                while *count < dot[1] {
                    *count += 1;
                    first_shown.insert((*node, vec![dot[0], *count]), at);
                }
            }
            let state = states.entry(*node).or_insert((at, text));
            if state.1 != text || boots.iter().any(|boot| state.0 < *boot && *boot <= at) {
                *state = (at, text);
            }
        }
    }
    let (mut lags, mut lost) = (Vec::new(), 0);
    for (dot, at) in &made {
        let shown: Vec<_> =
            survivors.iter().map(|it| first_shown.get(&(*it, dot.clone()))).collect();
        if shown.iter().all(Option::is_none) && !survivors.contains(&(dot[0] as u32)) {
            lost += 1;
            continue;
        }
        lags.extend(shown.iter().map(|it| (it.unwrap_or(&run.end) - at, it.is_some())));
    }
    let different: BTreeSet<&str> = states.values().map(|it| it.1).collect();
    let is_over = different.len() == 1 && lags.iter().all(|it| it.1);
    let converged = is_over.then(|| states.values().map(|it| it.0).fold(0.0, f64::max));
    let last_update = made.values().copied().reduce(f64::max);
    [
        last_update.map_or(Measure::None, |last| convergence(run, last, converged)),
        longest(lags),
        if survivors.len() < run.nodes as usize { Value(lost.into()) } else { Measure::None },
    ]
}

fn detection(run: &Run) -> Measure {
    let Some((crashed, victim)) = run.crashes().first().copied() else { return Measure::None };
    let back = run.boots(victim).into_iter().find(|at| *at > crashed).unwrap_or(run.end);
    let mut listing = BTreeSet::new();
    for (at, node, text) in run.indications(&format!("Changed {{ member: n{victim},")) {
        if ["Alive", "Suspect"].contains(&field(text, "status: ")) {
            listing.insert(node);
        } else {
            listing.remove(&node);
        }
        if crashed <= at && at <= back && listing.iter().all(|node| !run.is_up(*node, at)) {
            return Value(at - crashed);
        }
    }
    Censored(back - crashed)
}

fn false_deaths(run: &Run) -> Measure {
    let (joins, mut declared) = (run.indications("Joined"), BTreeSet::new());
    for (at, _, text) in run.indications("Changed").into_iter().filter(|it| it.2.contains("Dead")) {
        let (member, incarnation) =
            (number(text, "member: ") as u32, number(text, "incarnation: "));
        let booted = run.boots(member).into_iter().rfind(|boot| *boot <= at).unwrap_or(0.0);
        let joined = joins.iter().find(|it| it.1 == member && booted <= it.0 && it.0 <= at);
        let is_current = joined.is_some_and(|it| number(it.2, "incarnation: ") <= incarnation);
        if is_current && run.is_up(member, at) {
            declared.insert((member, incarnation));
        }
    }
    Value(declared.len() as f64)
}

/// The mean of some times, each with whether it ended.
fn mean(times: &[(f64, bool)]) -> Measure {
    match quotient(times.iter().map(|it| it.0).sum(), times.len() as f64) {
        Value(mean) if times.iter().any(|it| !it.1) => Censored(mean),
        mean => mean,
    }
}

/// The start, end and token of each execution of a job. One that goes on ends at infinity.
fn executions(run: &Run, job: &str) -> Vec<(f64, f64, u64)> {
    let mut all = Vec::new();
    for (began, worker, text) in run.indications(&format!("Began({job},")) {
        let ends = run.indications(&text.replace("Began", "Ended"));
        let ends = ends.iter().map(|it| (it.0, it.1)).chain(run.crashes());
        let own = ends.filter(|(at, node)| *node == worker && *at >= began);
        all.push((began, own.map(|it| it.0).fold(f64::INFINITY, f64::min), number(text, ", ")));
    }
    all
}

fn work(run: &Run, name: &str) -> Option<Measure> {
    let [mut counts, mut wasted, mut shared, mut waits, mut takeovers, mut failed] =
        [(); 6].map(|()| Vec::new());
    let jobs: BTreeSet<&str> =
        run.indications("Queued").iter().map(|it| field(it.2, "job: ")).collect();
    for job in jobs {
        let all = executions(run, job);
        let closed = run.indications(&format!("Closed({job},"));
        let has_failed = closed.iter().any(|it| it.2.contains("Failed"));
        failed.push((f64::from(u8::from(has_failed)), true));
        if !has_failed {
            let began = all.first().map(|it| it.0);
            waits.push((began.unwrap_or(run.end) - run.operations[job].asked, began.is_some()));
        }
        if all.is_empty() {
            continue;
        }
        counts.push((all.len() as f64, true));
        let result = run.indications(&format!("Wrote({job},")).first().map(|it| number(it.2, ", "));
        let in_vain = all.iter().filter(|it| result.map_or(it.1.is_finite(), |won| it.2 != won));
        wasted.push((in_vain.map(|it| it.1.min(run.end) - it.0).sum(), true));
        let mut times: Vec<f64> = all.iter().flat_map(|it| [it.0, it.1.min(run.end)]).collect();
        times.sort_by(f64::total_cmp);
        let mut with_two = 0.0;
        for pair in times.windows(2) {
            match all.iter().filter(|it| it.0 <= pair[0] && pair[0] < it.1).count() {
                0 if pair[0] < pair[1] => takeovers.push((pair[1] - pair[0], true)),
                0 | 1 => {}
                _ => with_two += pair[1] - pair[0],
            }
        }
        if with_two > 0.0 {
            shared.push((with_two, true));
        }
        let last = times[times.len() - 1];
        if result.is_none() && closed.is_empty() && last < run.end {
            takeovers.push((run.end - last, false));
        }
    }
    Some(match name {
        "executions_per_job_ratio" => mean(&counts),
        "wasted_work_ms" => mean(&wasted),
        "two_holders_ms" if shared.is_empty() && !counts.is_empty() => Value(0.0),
        "two_holders_ms" => mean(&shared),
        "job_wait_ms" => mean(&waits),
        "takeover_ms" => mean(&takeovers),
        "failed_jobs_ratio" => mean(&failed),
        _ => return None,
    })
}
