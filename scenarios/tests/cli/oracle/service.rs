//! Latency, outage, traffic, leaders and stale reads.

use std::collections::BTreeMap;

use sim_core::outcome::Measure::{self, Censored, Value};
use sim_core::trace::StepKind;

use super::events::{Operation, Run, ms, node, number, numbers, split_operation};

/// The value of a metric; `None` if it is not one of these.
pub(super) fn metric(run: &Run, name: &str) -> Option<Measure> {
    let messages = || messages(run) as f64;
    Some(match name {
        "decide_p50_ms" => percentile(run, 50, 1),
        "decide_p99_ms" => percentile(run, 99, 299),
        "decide_mean_ms" => mean_latency(run),
        "waiting_mean_count" => {
            let waits = run.operations.values().map(|it| it.answered.unwrap_or(run.end) - it.asked);
            Value(waits.sum::<f64>() / run.end)
        }
        "unavailable_ms" => with_reads_and_writes_apart(run),
        "msgs_count" => Value(messages()),
        "msgs_per_op_ratio" => quotient(messages(), latencies(run, NEVER).0.len() as f64),
        "msgs_per_node_ratio" => Value(messages() / f64::from(run.nodes)),
        "node_msgs_per_s" => Value(messages() / f64::from(run.nodes) / (run.end / 1e3)),
        "failover_max_ms" => worst_failover(run),
        "leader_changes_count" => leader_changes(run),
        "two_primaries_ms" => two_primaries(run),
        "stale_reads_ratio" => stale_reads(run),
        _ => return None,
    })
}

pub(super) fn quotient(sum: f64, count: f64) -> Measure {
    if count == 0.0 { Measure::None } else { Value(sum / count) }
}

/// The longest of some times, each with whether it ended.
pub(super) fn longest(times: Vec<(f64, bool)>) -> Measure {
    match times.into_iter().max_by(|one, other| one.0.total_cmp(&other.0)) {
        Some((time, true)) => Value(time),
        Some((time, false)) => Censored(time),
        None => Measure::None,
    }
}

/// A time before all others.
const NEVER: f64 = f64::NEG_INFINITY;

/// The last answer before any fault to a request that began while some client had none, unless most answers came by then.
fn end_of_start_up(run: &Run) -> f64 {
    let (mut first, mut answers) = (BTreeMap::new(), Vec::new());
    for (name, operation) in run.operations.iter().filter(|(_, it)| !it.is_refused) {
        let Some(at) = operation.answered else { continue };
        let known: &mut f64 = first.entry(name.split('.').next()).or_insert(at);
        *known = known.min(at);
        answers.push((operation.asked, at));
    }
    let faults = ["crash", "pause", "partition"].into_iter().filter_map(|it| run.fault_at(it));
    let calm_until = faults.fold(f64::INFINITY, f64::min);
    let found = first.into_values().filter(|at| *at < calm_until).fold(NEVER, f64::max);
    let begun = answers.iter().filter(|(asked, at)| *asked < found && *at < calm_until);
    let end = begun.fold(NEVER, |end, (_, at)| end.max(*at));
    let early = answers.iter().filter(|(_, at)| *at <= end).count();
    if run.has_start_up && 2 * early <= answers.len() { end } else { NEVER }
}

/// The sorted latencies of the operations that were answered after a time, and the waits of those that are overdue.
/// The requests of an agent that has crashed permanently do not count.
fn latencies(run: &Run, after: f64) -> (Vec<f64>, Vec<f64>) {
    let (mut answered, mut overdue, survivors) = (Vec::new(), Vec::new(), run.survivors());
    for operation in run.operations.values().filter(|it| !it.is_refused) {
        let is_gone =
            run.has_agents && operation.node < run.nodes && !survivors.contains(&operation.node);
        match operation.answered {
            Some(at) => answered.extend((at > after).then_some(at - operation.asked)),
            None if is_gone || operation.asked + run.timeout > run.end => {}
            None => overdue.push(run.end - operation.asked),
        }
    }
    answered.sort_by(f64::total_cmp);
    (answered, overdue)
}

fn percentile(run: &Run, percent: usize, least: usize) -> Measure {
    let (answered, overdue) = latencies(run, end_of_start_up(run));
    let count = answered.len() + overdue.len();
    if count < least {
        return Measure::None;
    }
    match answered.get((count * percent).div_ceil(100) - 1) {
        Some(latency) => Value(*latency),
        None => Censored(overdue.into_iter().fold(0.0, f64::max)),
    }
}

fn mean_latency(run: &Run) -> Measure {
    let (answered, overdue) = latencies(run, end_of_start_up(run));
    let sum = answered.iter().chain(&overdue).sum();
    match quotient(sum, (answered.len() + overdue.len()) as f64) {
        Value(mean) if !overdue.is_empty() => Censored(mean),
        mean => mean,
    }
}

/// The outage of all operations, or that of the reads or the writes alone if it is more than a retry longer.
fn with_reads_and_writes_apart(run: &Run) -> Measure {
    let all = outage(run, |_| true);
    let (Value(whole), true) =
        (all, ["crash", "pause", "partition"].iter().any(|it| run.fault_at(it).is_some()))
    else {
        return all;
    };
    let is_read = |it: &Operation| it.request.to_lowercase().starts_with("get");
    let parts = [true, false].map(|wanted| outage(run, |it| is_read(it) == wanted));
    let is_longer = |part: &Measure| matches!(part, Value(own) if *own > run.timeout.max(whole + whole.min(run.timeout)));
    parts.into_iter().find(is_longer).unwrap_or(all)
}

/// The longest interval after the start-up in which some operation always waits, and none makes progress. An
/// operation stops waiting when a later one makes progress.
fn outage(run: &Run, is_counted: impl Fn(&Operation) -> bool) -> Measure {
    let mut operations: Vec<&Operation> =
        run.operations.values().filter(|it| is_counted(it)).collect();
    operations.sort_by(|one, other| one.asked.total_cmp(&other.asked));
    let new: Vec<_> = operations.iter().filter(|it| !it.is_refused && !it.is_repeat).collect();
    let mut busy: Vec<[f64; 2]> = Vec::new();
    for operation in &operations {
        let mut until = operation.answered.unwrap_or(f64::INFINITY);
        for later in &new[new.partition_point(|it| it.asked <= operation.asked)..] {
            if later.asked > until {
                break;
            }
            until = until.min(later.answered.unwrap_or(until));
        }
        match busy.last_mut() {
            Some([_, end]) if operation.asked < *end => *end = end.max(until),
            _ => busy.push([operation.asked, until]),
        }
    }
    let mut progress: Vec<f64> = new.iter().filter_map(|it| it.answered).collect();
    progress.sort_by(f64::total_cmp);
    let started = start_up_end(run).unwrap_or(0.0);
    let mut gaps = Vec::new();
    for [from, to] in busy {
        let mut since = from;
        for at in progress.iter().copied().filter(|at| from < *at && *at < to).chain([to]) {
            gaps.push(((at.min(run.end) - since.max(started)).max(0.0), at.is_finite()));
            since = at;
        }
    }
    longest(gaps)
}

/// The first answer or the first fault.
fn start_up_end(run: &Run) -> Option<f64> {
    let answers = run.operations.values().filter_map(|it| it.answered);
    let faults = ["crash", "pause", "partition"].into_iter().filter_map(|it| run.fault_at(it));
    answers.chain(faults).reduce(f64::min)
}

fn messages(run: &Run) -> usize {
    let mut count = 0;
    for step in run.steps.iter().filter(|step| ms(step.at) <= run.traffic_end) {
        count += usize::from(match (step.kind, split_operation(&step.what)) {
            (StepKind::Send, _) => true,
            (StepKind::Request, _) => run.is_remote,
            (StepKind::Lose, _) => step.what.starts_with("request "),
            (StepKind::Indicate, (Some(op), result)) => {
                let is_awaited = run.operations[op].answered.is_none_or(|at| ms(step.at) < at);
                run.is_remote && is_awaited && !result.contains("leader: None")
            }
            _ => false,
        });
    }
    count
}

/// The time and term of each election of a leader.
fn leaders(run: &Run) -> Vec<(f64, u64)> {
    let elected = run.steps.iter().filter(|step| step.what.starts_with("Leader {"));
    elected.map(|step| (ms(step.at), number(&step.what, "term: "))).collect()
}

fn leader_changes(run: &Run) -> Measure {
    let (leaders, started) = (leaders(run), start_up_end(run).unwrap_or(f64::INFINITY));
    let mut changes = 0;
    for (place, (at, term)) in leaders.iter().enumerate().skip(1) {
        let is_later = leaders[..place].iter().all(|(_, earlier)| earlier < term);
        changes += u32::from(*at >= started && is_later);
    }
    if leaders.is_empty() { Measure::None } else { Value(changes.into()) }
}

/// Whether a fault takes a node out: crashed, paused, or alone in a partition.
fn removes(fault: &str, node: u32) -> bool {
    let Some((kind, sets)) = fault.split_once(' ') else { return false };
    match kind {
        "crash" | "pause" => numbers(sets.split('}').next().unwrap_or("")).contains(&node.into()),
        "partition" => sets.split('|').any(|side| numbers(side) == [u64::from(node)]),
        _ => false,
    }
}

fn two_primaries(run: &Run) -> Measure {
    if !run.has_controller {
        return Measure::None;
    }
    let (mut leading, mut pauses): (Vec<u32>, Vec<&str>) = (Vec::new(), Vec::new());
    let (mut total, mut since) = (0.0, None);
    for step in &run.steps {
        let (at, text) = (ms(step.at), step.what.as_str());
        if text.starts_with("Leader {") && !leading.contains(&node(step)) {
            leading.push(node(step));
        } else if text.starts_with("Follower {") {
            leading.retain(|it| *it != node(step));
        } else if let Some(ended) = text.strip_prefix("end of ") {
            pauses.retain(|pause| *pause != ended);
        } else if step.kind == StepKind::Fault && text.starts_with("pause") {
            pauses.push(text);
        } else if step.kind == StepKind::Fault && text.starts_with("crash") {
            leading.retain(|it| !removes(text, *it));
        }
        let acting = leading.iter().filter(|it| !pauses.iter().any(|pause| removes(pause, **it)));
        total += at - since.unwrap_or(at);
        since = (acting.count() > 1).then_some(at);
    }
    since.map_or(Value(total), |since| Measure::Censored(total + run.end - since))
}

fn worst_failover(run: &Run) -> Measure {
    let mut leading: BTreeMap<u32, u64> = BTreeMap::new();
    // The time, the term, and the fault if there was one.
    let mut losses: Vec<(f64, u64, &str)> = Vec::new();
    for step in &run.steps {
        let (at, text) = (ms(step.at), step.what.as_str());
        let leader = leading.iter().map(|(node, term)| (*term, *node)).max();
        let steps_down = ["Follower {", "Candidate {", "ViewChanged {"];
        if text.starts_with("Leader {") {
            leading.insert(node(step), number(text, "term: "));
        } else if steps_down.iter().any(|prefix| text.starts_with(prefix)) {
            losses.extend(leader.filter(|it| it.1 == node(step)).map(|it| (at, it.0, "")));
            leading.remove(&node(step));
        } else if let Some(ended) = text.strip_prefix("end of ") {
            // A leader that comes back before it is replaced was not lost.
            losses.retain(|(_, term, by)| *by != ended || leader.is_none_or(|it| it.0 != *term));
        } else if step.kind == StepKind::Fault {
            losses.extend(leader.filter(|it| removes(text, it.1)).map(|it| (at, it.0, text)));
            leading.retain(|node, _| !(text.starts_with("crash") && removes(text, *node)));
        }
    }
    let (leaders, mut times) = (leaders(run), Vec::new());
    for (lost, term, _) in losses {
        let next = leaders.iter().find(|(at, later)| *at >= lost && *later > term);
        times.push((next.map_or(run.end, |it| it.0) - lost, next.is_some()));
    }
    longest(times)
}

/// A read is stale if a write that began after the end of the one that it found ended before the read began.
fn stale_reads(run: &Run) -> Measure {
    let mut writes: BTreeMap<u64, Vec<[f64; 2]>> = BTreeMap::new();
    let mut reads = Vec::new();
    for operation in run.operations.values() {
        let Some((at, result)) = &operation.result else { continue };
        let key = number(&operation.request, " k");
        if *at > run.traffic_end {
            continue;
        } else if result.contains("written") {
            writes.entry(key).or_default().push([operation.asked, *at]);
        } else {
            reads.push((key, operation.asked, result));
        }
    }
    let mut stale = 0;
    for (key, began, result) in &reads {
        // Of concurrent values, the newest counts.
        let mut written = f64::NEG_INFINITY;
        for write in result.split([' ', ',', '[', ']', ')']).filter_map(|it| run.operations.get(it))
        {
            written = written.max(write.result.as_ref().map_or(f64::INFINITY, |(at, _)| *at));
        }
        let mut all = writes.get(key).into_iter().flatten();
        stale += u32::from(all.any(|[from, to]| written < *from && to < began));
    }
    quotient(stale.into(), reads.len() as f64)
}
