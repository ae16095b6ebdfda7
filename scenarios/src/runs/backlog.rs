//! Whether a backlog under faults is an overload or an outage, by the latencies of each part of the load.

use records::aggregate::Aggregate;

use crate::load::point::Point;

/// The parts into which the last two thirds of the load are divided.
const PARTS: usize = 4;

/// The least growth of the latency, as a share of the time that passes.
const GROWTH: f64 = 0.025;

/// What happened in one part of the load, in all runs together.
#[derive(Clone, Copy, Default)]
struct Part {
    requests: u64,
    /// Answers that came in it, also to earlier requests.
    answers: u64,
    /// Its requests that were answered at any time, and the sum of their latencies in milliseconds.
    served: u64,
    waited: f64,
}

impl Part {
    /// The mean latency of its requests; infinite if none was answered.
    fn latency(&self) -> f64 {
        if self.served == 0 { f64::INFINITY } else { self.waited / self.served as f64 }
    }
}

/// Whether the requests of each part wait longer than those before, while answers still come. An outage raises the
/// latency at most twice, in the part where it begins and in the next: behind it, later requests wait less.
pub(crate) fn keeps_growing(point: &Point, aggregate: &Aggregate) -> bool {
    let Some((parts, step)) = parts_of_load(point, aggregate) else { return false };
    parts.windows(2).all(|pair| pair[1].latency() >= pair[0].latency() + step)
        && parts[PARTS / 2..].iter().any(|part| part.answers > 0)
}

/// Whether so many requests that were shed would make a backlog grow, if they had stayed.
pub(crate) fn are_many(shed: u64, answered: u64) -> bool {
    shed as f64 > GROWTH * answered as f64
}

/// The parts of the load, and the least growth of the latency from one to the next; `None` if one has no request.
fn parts_of_load(point: &Point, aggregate: &Aggregate) -> Option<([Part; PARTS], f64)> {
    let (setup, workload) = (point.simulation.setup(), point.simulation.workload());
    // The timeline lacks the requests of the last timeout of a run, unless they were answered.
    let due = setup.horizon.saturating_sub(workload.timeout);
    let end = workload.until.unwrap_or(due).min(setup.horizon).as_millis_f64();
    let start = workload.start.as_millis_f64();
    let begin = start + (end - start) / 3.0;

    let parts = parts(aggregate, [begin, end]);
    let step = GROWTH * (end - begin) / PARTS as f64;
    parts.iter().all(|part| part.requests > 0).then_some((parts, step))
}

/// The parts of the time between two moments, in milliseconds.
fn parts(aggregate: &Aggregate, [begin, end]: [f64; 2]) -> [Part; PARTS] {
    let place = |millis: f64| {
        let place = ((millis - begin) / (end - begin) * PARTS as f64) as usize;
        (begin..end).contains(&millis).then_some(place.min(PARTS - 1))
    };
    let mut parts = [Part::default(); PARTS];
    for (index, slice) in aggregate.timeline().enumerate() {
        let start = (index as f64 + 0.5) * aggregate.slice_ns as f64 / 1e6;
        let own = place(start);
        if let Some(own) = own {
            parts[own].requests += slice.due.max(slice.latencies.len());
        }
        for bucket in slice.latencies.buckets() {
            if let Some(own) = own {
                parts[own].served += bucket.count;
                parts[own].waited += bucket.from * bucket.count as f64;
            }
            if let Some(answered) = place(start + bucket.from) {
                parts[answered].answers += bucket.count;
            }
        }
    }
    parts
}
