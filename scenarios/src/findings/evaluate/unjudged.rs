//! Says which runs were not checked, and what they would have needed.

use records::aggregate::Aggregate;
use reports::stats::Proportion;
use sim_core::checker::Class;
use sim_core::outcome::Verdict;
use sim_core::time::Duration;

/// How many runs were judged.
pub(super) const fn judged(aggregate: &Aggregate) -> u64 {
    aggregate.runs - aggregate.count(Verdict::Inconclusive)
}

/// A rate among the runs that were judged, and what the others lacked.
pub(super) fn rate_text(before: &str, rate: Proportion, aggregate: &Aggregate) -> String {
    let others = aggregate.runs - judged(aggregate);
    if rate.total == 0 && others < aggregate.runs {
        return "liveness is not checked: needs another `gst` than \"never\"".to_owned();
    }
    let told = format!("{before}{}", rate.text());
    // What asks for inconclusive runs speaks of all.
    match (rate.total, others) {
        (0, _) => unjudged(aggregate),
        (total, 1..) if total < aggregate.runs => format!("{told}; {}", unjudged(aggregate)),
        _ => told,
    }
}

/// How often a property broke, and why it was not checked in the other runs.
pub(super) fn property_text(name: &str, rate: Proportion, aggregate: &Aggregate) -> String {
    let told = if rate.total == 0 { String::new() } else { format!("broken in {}", rate.text()) };
    let others = aggregate.runs - rate.total.min(aggregate.runs);
    if others == 0 {
        return told;
    }
    let tested = aggregate.properties.get(name);
    let is_liveness = tested.is_some_and(|tested| tested.is_liveness);
    let why = if aggregate.cut > 0 && aggregate.count(Verdict::Unsafe) > 0 {
        let first = aggregate.broken.iter().filter(|(_, it)| it.class == Class::Safety);
        let first: Vec<&str> = first.map(|(name, _)| *name).take(2).collect();
        format!("{} was violated first", first.join(" or "))
    } else if is_liveness && !aggregate.checks_liveness {
        "liveness is not checked: needs another `gst` than \"never\"".to_owned()
    } else if aggregate.count(Verdict::Inconclusive) >= others {
        let reasons: Vec<&str> = aggregate.reasons.keys().map(String::as_str).collect();
        let needs = reasons.iter().filter_map(|reason| need(reason, aggregate));
        let needs: Vec<String> = needs.collect();
        match needs.is_empty() {
            true => crate::base::diagnostic::clean(&reasons.join(", ")),
            false => format!("needs {}", needs.join(", and ")),
        }
    } else if is_liveness && aggregate.horizon_needed.is_some() {
        format!("nothing fell due: needs {}", horizon(aggregate))
    } else if is_liveness {
        "nothing fell due that could be checked".to_owned()
    } else {
        "nothing put it to the test".to_owned()
    };
    let runs = aggregate.runs;
    let semicolon = if told.is_empty() { "" } else { "; " };
    format!("{told}{semicolon}not checked in {others} of {runs} runs: {why}")
}

/// How many runs were not checked, why, and what they need.
fn unjudged(aggregate: &Aggregate) -> String {
    let count = aggregate.runs - judged(aggregate);
    let mut told = format!("{count} of {} runs not checked", aggregate.runs);
    let reasons: Vec<&str> = aggregate.reasons.keys().map(String::as_str).collect();
    if !reasons.is_empty() {
        told += &format!(" ({})", crate::base::diagnostic::clean(&reasons.join(", ")));
    }
    let needs: Vec<String> =
        reasons.into_iter().filter_map(|reason| need(reason, aggregate)).collect();
    if !needs.is_empty() {
        told += &format!(": needs {}", needs.join(", and "));
    }
    told
}

/// What a run needs that was inconclusive for this reason.
fn need(reason: &str, aggregate: &Aggregate) -> Option<String> {
    if reason == "short_horizon" {
        Some(horizon(aggregate))
    } else {
        remedy(reason).map(str::to_owned)
    }
}

/// The same, where the reason alone tells it.
pub(crate) fn remedy(reason: &str) -> Option<&'static str> {
    let need = match reason {
        "zeno" => "more `limits.events_per_instant`, or delays that vary",
        "memory" => "more `limits.queue`, or fewer nodes",
        "strikes" => "more `limits.fault_events`",
        "nothing_due" => "clients that wait for an answer, and servers that they can reach",
        "no_last_answer" => {
            "servers that answer once the faults are over, so that a loss would show"
        }
        "groups_overlap" => "groups of a partition that share no node, whichever node leads",
        "vacuous" => "requests, and faults that have an effect",
        "checker" => "fewer requests at once: lower `rate`, or have fewer clients",
        "unrecoverable" => "fewer nodes that lose their state",
        "event_cap" => "more `limits.events`, or a shorter horizon",
        _ => return None,
    };
    Some(need)
}

/// The horizon that runs need to be judged, as far as it is known.
fn horizon(aggregate: &Aggregate) -> String {
    match longer_horizon(aggregate) {
        Some(needed) => format!("a horizon of at least {needed}"),
        None => format!("a horizon above {}", aggregate.horizon),
    }
}

/// The horizon that runs need to be judged, if it is known and longer than theirs.
pub(crate) fn longer_horizon(aggregate: &Aggregate) -> Option<Duration> {
    aggregate.horizon_needed.filter(|needed| *needed > aggregate.horizon).map(rounded_up)
}

/// A time for people: in whole seconds from 10 s on.
fn rounded_up(time: Duration) -> Duration {
    match time.as_nanos().div_ceil(1_000_000_000) {
        0..=10 => time,
        seconds => Duration::from_secs(seconds),
    }
}

/// How many runs a limit of the simulator ended before their time.
pub(crate) fn cut_short(aggregate: &Aggregate) -> u64 {
    let reasons = ["event_cap", "zeno", "memory", "strikes"];
    reasons.iter().filter_map(|reason| aggregate.reasons.get(*reason)).sum()
}
