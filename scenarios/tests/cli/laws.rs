//! Laws that hold for every protocol, over drawn sizes, delays and periods.

mod fault_free;
mod little;
mod load;

use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};

use rayon::prelude::*;
use scenarios::point::Point;
use scenarios::registry;
use scenarios::scenario::of_text;
use sim_core::outcome::Measure;
use sim_core::rng::{ChaCha, Random as _, Stream, Streams};
use sim_core::simulation::Entry;

/// The period that is drawn for a protocol, and the timeout that must be four times as long. The others have no period.
const PERIODS: [(&str, &str, Option<&str>); 15] = [
    ("anti-entropy", "period", None),
    ("approximate-agreement", "round", None),
    ("crdt", "interval", None),
    ("gossip", "period", None),
    ("heartbeat", "period", Some("timeout")),
    ("lease", "lease", None),
    ("multi-paxos", "heartbeat", Some("election_timeout")),
    ("oral_messages", "round", None),
    ("plumtree", "heartbeat", None),
    ("quorum-store", "anti_entropy", None),
    ("raft", "heartbeat", Some("election_timeout")),
    ("signed_messages", "round", None),
    ("swim", "period", None),
    ("tendermint", "commit_pause", None),
    ("viewstamped-replication", "heartbeat", Some("view_change_timeout")),
];

/// A protocol with a drawn size, delay and period. Times are in milliseconds.
struct Case {
    entry: &'static Entry,
    /// The same with nothing drawn.
    usual: Point,
    seed: u64,
    random: ChaCha,
    nodes: u32,
    /// The longest delay of a message.
    delay: u64,
    /// The period of the protocol, if one was drawn.
    period: Option<u64>,
    /// Whether the law says anything about it.
    applies: bool,
}

impl Case {
    fn draw(entry: &'static Entry, place: u64, seed: u64) -> Self {
        let mut random = Streams::new(seed).chacha(Stream::Load, place);
        let usual = load(&format!("protocol = \"{}\"", entry.name));
        let wanted = 3 + random.below(6) as u32;
        let text = format!("protocol = \"{}\"\nnodes = {wanted}", entry.name);
        // Bargains have two parties, and some protocols need more than three nodes.
        let nodes =
            if of_text("a law", &text).is_ok() { wanted } else { usual.simulation.setup().nodes };
        let mut case =
            Self { entry, usual, seed, random, nodes, delay: 0, period: None, applies: true };
        case.delay = case.time(1, 60_000);
        if seed % 2 == 1 && PERIODS.iter().any(|(name, ..)| *name == entry.name) {
            // A period is safe if it outlasts several round trips with a sync.
            case.delay = case.time(1, 1_000);
            case.period = Some(case.time(16 * case.delay + 400, 300_000));
        }
        case
    }

    /// The result of a law that says nothing about this case. It is no evidence for the law.
    const fn skip(&mut self) -> Result<(), String> {
        self.applies = false;
        Ok(())
    }

    /// Draws a time, each power of two about as often.
    fn time(&mut self, least: u64, most: u64) -> u64 {
        let low = least << self.random.below(u64::from((most / least).ilog2()) + 1);
        (low + self.random.below(low)).min(most)
    }

    /// Whether its clients keep asking, and do not ask once.
    fn has_steady_load(&self) -> bool {
        self.usual.simulation.workload().requests.is_none()
    }

    /// The time between two requests that every protocol can carry.
    fn gap(&self) -> u64 {
        (4 * self.delay).max(self.period.unwrap_or(0) / 4).max(100)
    }

    /// The line that sets such a load, where the default is a rate.
    fn light_load(&self) -> String {
        if self.usual.simulation.workload().rate.is_some() {
            rate(self.gap())
        } else {
            String::new()
        }
    }

    /// The scenario, with more lines at its top.
    fn text(&self, more: &str) -> String {
        let Self { entry, nodes, delay, .. } = self;
        let (name, shortest) = (entry.name, delay * 250);
        let mut text = format!(
            "nodes = {nodes}\nlatency = \"{shortest}us..{delay}ms\"\n{more}\n[protocol]\nkind = \"{name}\"\n"
        );
        let keys = PERIODS.iter().find(|(known, ..)| *known == name);
        if let (Some(period), Some((_, key, timeout))) = (self.period, keys) {
            text += &format!("{key} = \"{period}ms\"\n");
            if let Some(timeout) = timeout {
                text += &format!("{timeout} = \"{}ms\"\n", 4 * period);
            }
        }
        text
    }
}

/// The line that sets an open loop with about so many milliseconds between requests.
fn rate(gap: u64) -> String {
    format!("rate = \"{:.3}/s\"\n", (1_000.0 / gap as f64).max(0.001))
}

fn load(text: &str) -> Point {
    let scenario = of_text("a law", text).unwrap_or_else(|error| panic!("{error:?}\n{text}"));
    scenario.points.into_iter().next().expect("a point")
}

/// The value of a metric; not a number if it has none, so that no comparison holds.
fn value(measure: Measure) -> f64 {
    match measure {
        Measure::Value(value) => value,
        _ => f64::NAN,
    }
}

/// The seeds of the cases of the protocol at this place. Only odd seeds draw a period, so there are at least two.
fn seeds(cases: u64, place: usize) -> Range<u64> {
    if let Ok(count) = std::env::var("SYNOD_LAW_CASES") {
        return 0..count.parse().expect("a number");
    }
    // In a sample, every second protocol has a period.
    let first = place as u64 % 2;
    sampling::size(first..first + cases.div_ceil(8), 0..cases.max(2))
}

/// Checks a law on so many cases of each protocol. `SYNOD_LAW_CASES` asks for more.
fn check(cases: u64, law: impl Fn(&mut Case) -> Result<(), String> + Sync) {
    let applied = AtomicU64::new(0);
    let violations = registry::entries().par_iter().enumerate().flat_map_iter(|(place, entry)| {
        let mut violations = Vec::new();
        for seed in seeds(cases, place) {
            let mut case = Case::draw(entry, place as u64, seed);
            if let Err(violation) = law(&mut case) {
                violations.push(format!("{}, seed {seed}: {violation}", entry.name));
            }
            applied.fetch_add(case.applies.into(), Ordering::Relaxed);
        }
        violations
    });
    let violations: Vec<String> = violations.collect();
    assert!(violations.is_empty(), "{}", violations.join("\n"));
    assert!(applied.into_inner() > 0, "the law applied to no case");
}

#[test]
#[should_panic(expected = "the law applied to no case")]
fn a_law_without_a_case_fails() {
    check(1, Case::skip);
}

#[test]
#[should_panic(expected = "has a period")]
fn the_smallest_check_draws_periods() {
    check(1, |case| case.period.map_or(Ok(()), |_| Err("has a period".to_owned())));
}
