//! The lanes that show a record of service: full while clients are served, and as high as the share that is.

use reports::lanes::State;
use sim_core::service::{Outage, ServiceRecord, Side};
use sim_core::time::Time;

use super::period::Period;
use crate::base::numbers::spoken;

/// So many outages with only short pauses between them are one period of poor service.
const BURST: usize = 3;

/// More outages than this cannot be told apart in a lane, whatever their pauses.
const MANY: usize = 40;

/// A lane, with the times that its picture has to include. Times are in nanoseconds.
#[derive(Default)]
pub(super) struct Served {
    /// Later ones cover earlier ones.
    pub(super) periods: Vec<Period>,
    /// The end and the start of the longest outage.
    pub(super) moments: Vec<u64>,
    /// How many outages are drawn.
    pub(super) outages: usize,
}

fn times(outage: &Outage) -> [u64; 2] {
    [outage.from, outage.to].map(Time::as_nanos)
}

/// The longest outage of some clients, unless it is an `ordinary` wait.
pub(crate) fn longest(side: &Side, ordinary: u64) -> Option<Outage> {
    let longest = side.outages.iter().rev().max_by_key(|outage| outage.length());
    longest.copied().filter(|outage| outage.length().as_nanos() > ordinary)
}

/// The outages that are drawn. Those that are much shorter than the longest would hide it, and so would those within
/// another.
pub(crate) fn notable(side: &Side, ordinary: u64) -> Vec<Outage> {
    let Some(longest) = longest(side, ordinary) else { return Vec::new() };
    let least = (longest.length().as_nanos() / 4).max(ordinary + 1);
    let mut outages: Vec<Outage> = Vec::new();
    for outage in side.outages.iter().filter(|outage| outage.length().as_nanos() >= least) {
        // Once the load has ended, only the requests of the part that is out still wait.
        let is_part = |whole: &Outage| {
            outage.to <= whole.to && (whole.is_open || whole.length() > outage.length() * 2)
        };
        if !outages.last().is_some_and(is_part) {
            outages.push(*outage);
        }
    }
    outages
}

/// A share in per cent, which is 0 only for none and 100 only for all.
pub(super) fn percent(count: usize, all: usize) -> u8 {
    if count >= all && count > 0 { 100 } else { (count * 100).div_ceil(all.max(1)).min(99) as u8 }
}

/// The share of the requests of a period that were served.
fn served_percent(side: &Side, [from, to]: [u64; 2]) -> u8 {
    let [first, last] =
        [from, to + 1].map(|at| side.requests.partition_point(|(asked, _)| asked.as_nanos() < at));
    let served = side.requests[first..last].iter().filter(|(_, is_served)| *is_served).count();
    percent(served, last - first)
}

/// The lane of some clients. `ordinary` is the longest wait that is no outage.
pub(super) fn lane(record: &ServiceRecord, side: &Side, ordinary: u64) -> Served {
    let Some(span) = record.span.map(|span| span.map(Time::as_nanos)) else {
        return Served::default();
    };
    let mut served = Served::default();
    served.periods.push(Period::new(span, State::Progress(100), ""));

    let outages = notable(side, ordinary);
    let mut counted_until = Time::ZERO;
    for outage in &outages {
        served.outages += usize::from(outage.from >= counted_until);
        counted_until = counted_until.max(outage.to);
    }
    let longest = longest(side, ordinary);
    served
        .moments
        .extend(longest.iter().flat_map(|outage| [outage.to, outage.from]).map(Time::as_nanos));
    served.periods.extend(missed(
        side,
        span,
        &outages,
        longest.map_or(0, |it| it.length().as_nanos()),
    ));

    let is_close = |one: &Outage, next: &Outage| {
        outages.len() > MANY || next.from.since(one.to) < one.length().max(next.length())
    };
    for near in outages.chunk_by(is_close) {
        if near.len() < BURST || near.iter().any(|outage| outage.is_open) {
            served.periods.extend(near.iter().map(period_of));
            continue;
        }
        // Each would get a cell of its own, and together they would look like one long outage.
        let whole = [near[0].from.as_nanos(), near[near.len() - 1].to.as_nanos()];
        let gap = near.iter().map(Outage::length).max().unwrap_or_default();
        let label = format!("gaps of up to {}", spoken(gap.as_millis_f64()));
        served.periods.push(Period::new(
            whole,
            State::Progress(served_percent(side, whole).clamp(1, 99)),
            &label,
        ));
    }

    for [from, to] in &record.conflicts {
        served.periods.push(Period::new(
            [from, to].map(|at| at.as_nanos()),
            State::Harm(100),
            "two holders",
        ));
        served.moments.extend([to.as_nanos()]);
    }
    served
}

fn period_of(outage: &Outage) -> Period {
    let [from, to] = times(outage);
    // The last state goes on beyond the end, where the window may have a margin.
    let times = [from, if outage.is_open { u64::MAX } else { to }];
    match (outage.failed * 100.0).round() as u8 {
        100.. => Period::new(times, State::Stalled, "none"),
        failed => Period::new(
            times,
            State::Progress(100 - failed.max(1)),
            &format!("{} % fail", failed.max(1)),
        ),
    }
}

/// The periods outside of outages in which some requests were not served.
fn missed(side: &Side, [first, last]: [u64; 2], outages: &[Outage], longest: u64) -> Vec<Period> {
    let mut starts = Vec::new();
    let mut later = outages.iter().peekable();
    for (asked, _) in side.requests.iter().filter(|(_, is_served)| !is_served) {
        while later.next_if(|outage| outage.to < *asked).is_some() {}
        if later.peek().is_none_or(|outage| *asked < outage.from) {
            starts.push(asked.as_nanos());
        }
    }

    let mut periods = Vec::new();
    for near in starts.chunk_by(|one, next| next - one <= (last - first) / 10) {
        let times = [near[0], near[near.len() - 1]];
        // Requests that an outage delays need no mark of their own.
        if times[1] > times[0] + longest + longest / 2 {
            let percent = served_percent(side, times);
            periods.push(Period::new(
                times,
                State::Progress(percent.max(1)),
                &format!("{percent} % in time"),
            ));
        }
    }
    periods
}

/// The periods with stale reads, each as high as their share of its reads.
pub(super) fn stale_reads(reads: &[(Time, bool)]) -> Vec<Period> {
    /// The run is cut into at most so many slices, each with enough reads for a share.
    const SLICES: u64 = 40;
    const READS_PER_SLICE: u64 = 30;

    let Some((last, _)) = reads.last() else { return Vec::new() };
    let width = last.as_nanos() / (reads.len() as u64 / READS_PER_SLICE).clamp(1, SLICES) + 1;
    let stale = |reads: &[(Time, bool)]| reads.iter().filter(|(_, is_stale)| *is_stale).count();
    let share = |reads: &[(Time, bool)]| percent(stale(reads), reads.len());
    let slices = Vec::from_iter(
        reads.chunk_by(|one, next| one.0.as_nanos() / width == next.0.as_nanos() / width),
    );

    // Rare stale reads before a fault must not dilute the share during it, so the two are separate periods.
    let highest = slices.iter().map(|slice| share(slice)).max().unwrap_or(0);
    let is_high = |slice: &[(Time, bool)]| share(slice) > highest / 4;

    let mut periods = Vec::new();
    for alike in slices.chunk_by(|one, next| is_high(one) == is_high(next)) {
        let reads = alike.concat();
        let Some(first) = reads.iter().position(|read| read.1) else { continue };
        let last = reads.iter().rposition(|read| read.1).unwrap_or(first);
        let times = [first, last].map(|at| reads[at].0.as_nanos());
        let label = if is_high(alike[0]) { format!("{} %", share(&reads)) } else { String::new() };
        periods.push(Period::new(times, State::Harm(share(&reads)), &label));
    }
    periods
}

/// The longest wait that is no outage, where nothing but the waits themselves tells.
pub(super) fn ordinary_among(mut waits: Vec<u64>) -> u64 {
    const FACTOR: u64 = 5;
    // The lower quartile is a usual wait even if a fault has delayed most.
    waits.sort_unstable();
    waits.get(waits.len() / 4).map_or(0, |usual| FACTOR * usual)
}
