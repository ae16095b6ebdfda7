//! Encodes the outcome of a run as one word of text, and decodes it.
//!
//! A sweep keeps each run as one line, from which every table can be made again without running
//! it. The word holds all that tables and folds tell apart and no more: latencies are kept to the
//! three digits of a [`Histogram`], by the slice of the timeline in which their operation began,
//! and faults without their targets. So an outcome that was read back folds exactly as the one
//! that was written.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::Mutex;

use base64::Engine as _;
use base64::alphabet::URL_SAFE;
use base64::engine::general_purpose::{GeneralPurpose, NO_PAD};
use sim_core::checker::Class;
use sim_core::coverage::MarkCount;
use sim_core::gauge::CurvePoint;
use sim_core::id::NodeId;
use sim_core::injected::Injected;
use sim_core::meaning::Described;
use sim_core::meaning::steady;
use sim_core::outcome::TimerUse;
use sim_core::outcome::{
    Bucket, FaultEvent, Judgement, Measure, Measurement, Metric, Metrics, OutOfUse, Outcome,
    PropertyOutcome, RegionRequests, Unjudged, Verdict, ViolationEvent, Waited,
};
use sim_core::places::place_metrics;
use sim_core::setup::Setup;
use sim_core::time::{Duration, Time};

use crate::stats::Histogram;

/// Which way of writing this is. Words of another one are not read, so a word may only grow at its
/// end, where those of older builds are over; a test knows one by heart.
pub const VERSION: u32 = 3;

/// How many measurements of every run stand within a word. Those that came later stand at its end.
pub const WITHIN: usize = 43;

/// Writes an outcome of a run of `setup`.
pub fn encode(outcome: &Outcome, setup: &Setup) -> String {
    let mut out = Writer::default();
    out.number(outcome.seed);
    out.number(outcome.verdict as u64);
    out.text(&outcome.reason);
    out.number(u64::from(outcome.assumptions_held));
    out.number(outcome.breaches.len() as u64);
    for breach in &outcome.breaches {
        out.text(breach.property);
        out.number(u64::from(breach.class == Class::Safety));
        out.number(u64::from(breach.assumptions_held));
        out.number(breach.at.as_nanos());
        out.text(&breach.witness);
    }
    outcome.metrics.values().take(WITHIN).for_each(|measure| out.measure(measure));
    out.timeline(&outcome.timeline, slice_ns(setup));
    out.latencies(&outcome.latencies, slice_ns(setup));
    out.number(outcome.strikes.len() as u64);
    for strike in &outcome.strikes {
        out.number(strike.fault as u64);
        out.number(strike.at.as_nanos());
        out.number(u64::from(strike.ended.is_some()));
        out.number(strike.ended.unwrap_or(Time::ZERO).as_nanos());
        out.number(strike.changed);
    }
    out.number(outcome.marks.len() as u64);
    for mark in &outcome.marks {
        out.text(mark.name);
        out.number(mark.count);
    }
    out.number(outcome.gauges.len() as u64);
    for gauge in &outcome.gauges {
        out.measure(gauge.measure);
    }
    out.curves(&outcome.curves);
    out.number(u64::from(outcome.has_leader));
    out.number(outcome.ended.as_nanos());
    out.number(outcome.events);
    out.bytes.extend(outcome.fingerprint.to_le_bytes());
    outcome.metrics.values().skip(WITHIN).for_each(|measure| out.measure(measure));
    out.judged(outcome);
    out.requests(&outcome.requests, slice_ns(setup));
    base64(&out.bytes)
}

/// The verdict of an outcome, without reading the rest of it; `None` if it is none.
pub fn verdict(word: &str) -> Option<Verdict> {
    // The seed before it takes ten bytes at most, and 16 digits are twelve.
    let bytes = unbase64(word.get(..16)?)?;
    let mut from = Reader { bytes: &bytes };
    from.number()?;
    Verdict::ALL.get(usize::try_from(from.number()?).ok()?).copied()
}

/// Reads an outcome of a run of `setup` whose problem measures `gauges`; `None` if it is none. What
/// an older build did not measure yet is [`Measure::None`].
pub fn decode(word: &str, setup: &Setup, gauges: &'static [Metric]) -> Option<Outcome> {
    let bytes = unbase64(word)?;
    let mut from = Reader { bytes: &bytes };
    let seed = from.number()?;
    let verdict = *Verdict::ALL.get(usize::try_from(from.number()?).ok()?)?;
    let reason = from.text()?;
    let assumptions_held = from.flag()?;
    let breaches = from.list(|from| {
        let property = interned(&from.text()?);
        let class = if from.flag()? { Class::Safety } else { Class::Liveness };
        let assumptions_held = from.flag()?;
        let at = from.time()?;
        Some(ViolationEvent { property, class, at, witness: from.text()?, assumptions_held })
    })?;
    let mut measures = from.measures(WITHIN)?;
    let timeline = from.timeline(slice_ns(setup))?;
    let latencies = from.latencies(slice_ns(setup))?;
    let strikes = from.list(|from| {
        let fault = usize::try_from(from.number()?).ok()?;
        let at = from.time()?;
        let has_ended = from.flag()?;
        let ended = has_ended.then_some(from.time()?);
        Some(FaultEvent { fault, at, ended, injected: Injected::Unknown, changed: from.number()? })
    })?;
    let marks =
        from.list(|from| Some(MarkCount { name: interned(&from.text()?), count: from.number()? }))?;
    let measured = from.list(Reader::measure)?;
    let places = place_metrics(setup);
    let mut gauges = stored(gauges, measured.len().saturating_sub(places.len()));
    gauges.extend(places);
    if measured.len() > gauges.len() {
        return None;
    }
    let gauges = gauges.into_iter().zip(measured);
    let gauges = gauges.map(|(metric, measure)| Measurement { metric, measure }).collect();
    let curves = from.curves()?;
    let has_leader = from.flag()?;
    let ended = from.time()?;
    let events = from.number()?;
    let fingerprint = from.fingerprint()?;
    while !from.bytes.is_empty() && from.bytes[0] != JUDGED {
        measures.push(from.measure()?);
    }
    let metrics = Metrics::from_values(measures);
    let Judged { properties, unjudged, is_cut, out_of_use, messages_seen, timers } =
        from.judged()?;
    Some(Outcome {
        seed,
        verdict,
        reason,
        assumptions_held,
        breaches,
        metrics,
        gauges,
        curves,
        timeline,
        latencies,
        requests: from.requests(slice_ns(setup))?,
        strikes,
        marks,
        has_leader,
        ended,
        events,
        fingerprint,
        fingerprints: Vec::new(),
        properties,
        unjudged,
        is_cut,
        out_of_use,
        messages_seen,
        timers,
    })
}

/// What a run showed of each property. Earlier releases did not keep it.
#[derive(Default)]
struct Judged {
    properties: Vec<PropertyOutcome>,
    unjudged: Vec<Unjudged>,
    is_cut: bool,
    out_of_use: OutOfUse,
    messages_seen: u64,
    timers: Vec<TimerUse>,
}

const JUDGEMENTS: [Judgement; 3] = [Judgement::Kept, Judgement::Broken, Judgement::NotJudged];

/// The name as those are that are written in the sources; there are few, and they are kept.
fn interned(name: &str) -> &'static str {
    static NAMES: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
    thread_local! {
        /// Those that this thread has met, so that threads do not wait for each other.
        static MET: RefCell<BTreeSet<&'static str>> = const { RefCell::new(BTreeSet::new()) };
    }
    if let Some(met) = MET.with_borrow(|met| met.get(name).copied()) {
        return met;
    }
    let mut names = NAMES.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
    let kept = names.get(name).copied().unwrap_or_else(|| name.to_owned().leak());
    names.insert(kept);
    MET.with_borrow_mut(|met| met.insert(kept));
    kept
}

/// How a measurement begins: not there, a value, a bound, and those that are whole numbers.
const NONE: u64 = 0;
const VALUE: u64 = 1;
const CENSORED: u64 = 2;
const WHOLE: u64 = 3;
/// In the place of a measurement: they are over, and what was judged follows.
const JUDGED: u8 = 4;

/// A word that is being written.
#[derive(Default)]
pub struct Writer {
    /// Its bytes so far.
    pub bytes: Vec<u8>,
}

impl Writer {
    fn number(&mut self, number: u64) {
        put(&mut self.bytes, number);
    }

    fn text(&mut self, text: &str) {
        self.number(text.len() as u64);
        self.bytes.extend(text.as_bytes());
    }

    /// Adds a measurement.
    pub fn measure(&mut self, measure: Measure) {
        match measure {
            Measure::None => self.number(NONE),
            // The sign of zero would be lost.
            Measure::Value(value) if value.to_bits() == (value as u32 as f64).to_bits() => {
                self.number(WHOLE);
                self.number(value as u64);
            }
            Measure::Value(value) => self.float(VALUE, value),
            Measure::Censored(value) => self.float(CENSORED, value),
        }
    }

    fn judged(&mut self, outcome: &Outcome) {
        self.number(JUDGED.into());
        self.number(u64::from(outcome.is_cut));
        let OutOfUse { nodes, down, since } = outcome.out_of_use;
        self.number(nodes.into());
        self.number(down.into());
        self.number(since.map_or(0, |since| since.as_nanos() + 1));
        self.number(outcome.messages_seen);
        self.number(outcome.timers.len() as u64);
        for TimerUse { name: timer, has_fired: fired } in &outcome.timers {
            self.text(timer);
            self.number(u64::from(*fired));
        }
        self.number(outcome.unjudged.len() as u64);
        for Unjudged { reason, requests } in &outcome.unjudged {
            self.text(reason);
            self.number(*requests);
        }
        self.number(outcome.properties.len() as u64);
        for known in &outcome.properties {
            self.text(known.property);
            self.number(u64::from(known.class == Class::Safety));
            self.number(known.judgement as u64);
            self.number(u64::from(known.promised));
            self.number(known.fulfilled);
            self.number(known.overdue);
            self.number(u64::from(known.of_requests));
        }
    }

    fn requests(&mut self, regions: &[RegionRequests], slice_ns: u64) {
        if regions.is_empty() {
            return;
        }
        self.number(regions.len() as u64);
        for RegionRequests { region, in_time, late, open, refused } in regions {
            self.text(region);
            for requests in [in_time, late, open, refused] {
                self.latencies(requests, slice_ns);
            }
        }
    }

    /// Points of one curve and one node in a row name them once.
    fn curves(&mut self, points: &[CurvePoint]) {
        let rows = points.chunk_by(|one, next| (one.curve, one.node) == (next.curve, next.node));
        self.number(rows.clone().count() as u64);
        for row in rows {
            self.text(row[0].curve);
            self.number(row[0].node.map_or(0, |node| u64::from(node.0) + 1));
            self.number(row.len() as u64);
            for point in row {
                self.measure(Measure::Value(point.x));
                self.measure(Measure::Value(point.y));
                self.number(point.weight);
            }
        }
    }

    fn float(&mut self, mark: u64, value: f64) {
        self.number(mark);
        self.bytes.extend(value.to_bits().to_le_bytes());
    }

    /// Equal slices in a row are written once.
    fn timeline(&mut self, timeline: &[Bucket], slice_ns: u64) {
        let rows = timeline.chunk_by(|one, next| one == next);
        self.number(rows.clone().count() as u64);
        for row in rows {
            self.number(row.len() as u64);
            self.number(row[0].due.into());
            self.number(row[0].ok.into());
            // Mostly there is a leader throughout a slice.
            let led = row[0].led.as_nanos();
            self.number(if led == slice_ns { 0 } else { led + 1 });
        }
    }

    /// Slice by slice, the buckets ascending, each by its distance from the one before it.
    fn latencies(&mut self, latencies: &[Waited], slice_ns: u64) {
        let mut places: Vec<(usize, u64)> = latencies
            .iter()
            .map(|it| (slice_at(it.start, slice_ns), Histogram::index(it.lasted.as_nanos())))
            .collect();
        places.sort_unstable();
        let slices = places.chunk_by(|(one, _), (next, _)| one == next);
        self.number(slices.clone().count() as u64);
        let mut last_slice = 0;
        for slice in slices {
            self.number((slice[0].0 - last_slice) as u64);
            last_slice = slice[0].0;
            self.number(slice.len() as u64);
            let mut last = 0;
            for (_, bucket) in slice {
                self.number(bucket - last);
                last = *bucket;
            }
        }
    }
}

struct Reader<'a> {
    bytes: &'a [u8],
}

impl Reader<'_> {
    fn number(&mut self) -> Option<u64> {
        let (number, rest) = take(self.bytes)?;
        self.bytes = rest;
        Some(number)
    }

    fn flag(&mut self) -> Option<bool> {
        Some(self.number()? != 0)
    }

    fn time(&mut self) -> Option<Time> {
        self.number().map(Time::from_nanos)
    }

    fn text(&mut self) -> Option<String> {
        let length = usize::try_from(self.number()?).ok()?;
        let (text, rest) = self.bytes.split_at_checked(length)?;
        self.bytes = rest;
        String::from_utf8(text.to_vec()).ok()
    }

    fn float(&mut self) -> Option<f64> {
        let (bits, rest) = self.bytes.split_first_chunk()?;
        self.bytes = rest;
        Some(f64::from_bits(u64::from_le_bytes(*bits)))
    }

    /// A list with its length before it. Nothing is made room for that is not there.
    fn list<T>(&mut self, mut item: impl FnMut(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        let count = self.number()?;
        (0..count).map(|_| item(self)).collect()
    }

    fn measure(&mut self) -> Option<Measure> {
        match self.number()? {
            NONE => Some(Measure::None),
            VALUE => self.float().map(Measure::Value),
            CENSORED => self.float().map(Measure::Censored),
            WHOLE => self.number().map(|number| Measure::Value(number as f64)),
            _ => None,
        }
    }

    fn judged(&mut self) -> Option<Judged> {
        if self.bytes.is_empty() {
            return Some(Judged::default());
        }
        self.number()?;
        let is_cut = self.flag()?;
        let out_of_use = OutOfUse {
            nodes: u32::try_from(self.number()?).ok()?,
            down: u32::try_from(self.number()?).ok()?,
            since: self.number()?.checked_sub(1).map(Time::from_nanos),
        };
        let messages_seen = self.number()?;
        let timers =
            self.list(|from| Some(TimerUse { name: from.text()?, has_fired: from.flag()? }))?;
        let unjudged = self.list(|from| {
            Some(Unjudged { reason: interned(&from.text()?), requests: from.number()? })
        })?;
        let properties = self.list(|from| {
            let property = interned(&from.text()?);
            let class = if from.flag()? { Class::Safety } else { Class::Liveness };
            let judgement = *JUDGEMENTS.get(usize::try_from(from.number()?).ok()?)?;
            let promised = from.flag()?;
            Some(PropertyOutcome {
                property,
                class,
                judgement,
                promised,
                fulfilled: from.number()?,
                overdue: from.number()?,
                of_requests: from.flag()?,
            })
        })?;
        Some(Judged { properties, unjudged, is_cut, out_of_use, messages_seen, timers })
    }

    /// What comes after them is of a later release.
    fn requests(&mut self, slice_ns: u64) -> Option<Vec<RegionRequests>> {
        if self.bytes.is_empty() {
            return Some(Vec::new());
        }
        self.list(|from| {
            Some(RegionRequests {
                region: from.text()?,
                in_time: from.latencies(slice_ns)?,
                late: from.latencies(slice_ns)?,
                open: from.latencies(slice_ns)?,
                refused: from.latencies(slice_ns)?,
            })
        })
    }

    fn curves(&mut self) -> Option<Vec<CurvePoint>> {
        let rows = self.list(|from| {
            let curve = interned(&from.text()?);
            let node = match from.number()? {
                0 => None,
                node => Some(NodeId(u32::try_from(node - 1).ok()?)),
            };
            from.list(|from| {
                let (Measure::Value(x), Measure::Value(y)) = (from.measure()?, from.measure()?)
                else {
                    return None;
                };
                Some(CurvePoint { curve, node, x, y, weight: from.number()? })
            })
        })?;
        Some(rows.into_iter().flatten().collect())
    }

    fn measures(&mut self, count: usize) -> Option<Vec<Measure>> {
        (0..count).map(|_| self.measure()).collect()
    }

    fn fingerprint(&mut self) -> Option<u64> {
        let (bytes, rest) = self.bytes.split_first_chunk()?;
        self.bytes = rest;
        Some(u64::from_le_bytes(*bytes))
    }

    fn timeline(&mut self, slice_ns: u64) -> Option<Vec<Bucket>> {
        let rows = self.list(|from| {
            let length = usize::try_from(from.number()?).ok().filter(|l| *l <= Outcome::BUCKETS)?;
            let due = u32::try_from(from.number()?).ok()?;
            let ok = u32::try_from(from.number()?).ok()?;
            let led = Duration::from_nanos(from.number()?.checked_sub(1).unwrap_or(slice_ns));
            Some(std::iter::repeat_n(Bucket { due, ok, led }, length))
        })?;
        Some(rows.into_iter().flatten().collect())
    }

    fn latencies(&mut self, slice_ns: u64) -> Option<Vec<Waited>> {
        let (mut latencies, mut slice) = (Vec::new(), 0_u64);
        for _ in 0..self.number()? {
            slice = slice.checked_add(self.number()?)?;
            let start = Time::from_nanos(slice.checked_mul(slice_ns)?);
            let mut bucket = 0_u64;
            for _ in 0..self.number()? {
                bucket = bucket.checked_add(self.number()?)?;
                latencies.push(Waited {
                    start,
                    lasted: Duration::from_nanos(Histogram::least(bucket)?),
                });
            }
        }
        Some(latencies)
    }
}

/// Appends an integer, seven bits a byte, the lowest first.
pub fn put(bytes: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

/// Takes an integer that was [`put`] there off the front; `None` if it has no end or is too large.
pub fn take(bytes: &[u8]) -> Option<(u64, &[u8])> {
    let mut number = 0_u64;
    for (place, byte) in bytes.iter().enumerate() {
        let (bits, shift) = (u64::from(byte & 0x7f), 7 * place as u32);
        let shifted = bits.checked_shl(shift).filter(|shifted| shifted >> shift == bits)?;
        number |= shifted;
        if byte & 0x80 == 0 {
            return Some((number, &bytes[place + 1..]));
        }
    }
    None
}

/// The digits of RFC 4648, section 5, which mean nothing to CSV, shells and URLs.
static DIGITS: GeneralPurpose =
    GeneralPurpose::new(&URL_SAFE, NO_PAD.with_decode_allow_trailing_bits(true));

/// Three bytes as four digits, without padding.
pub fn base64(bytes: &[u8]) -> String {
    DIGITS.encode(bytes)
}

/// The whole bytes of such digits; `None` if there is another character.
pub fn unbase64(text: &str) -> Option<Vec<u8>> {
    // The engine refuses a last digit that completes no byte.
    let whole = match text.len() % 4 {
        1 => text.strip_suffix(|last: char| URL_SAFE.as_str().contains(last))?,
        _ => text,
    };
    DIGITS.decode(whole).ok()
}

/// The length of a slice of the timeline, in nanoseconds.
pub fn slice_ns(setup: &Setup) -> u64 {
    (setup.horizon.as_nanos() / Outcome::BUCKETS as u64).max(1)
}

/// The slice in which an instant lies; the last one takes what the division left over.
pub(crate) fn slice_at(at: Time, slice_ns: u64) -> usize {
    ((at.as_nanos() / slice_ns) as usize).min(Outcome::BUCKETS - 1)
}

/// The metrics of a problem that a stored run has, given their number. Those of programs and regions follow them,
/// so a later metric must not take their place.
fn stored(metrics: &'static [Metric], count: usize) -> Vec<&'static Metric> {
    /// What version 0.1.5 added to a problem.
    const ADDED: [&[&str]; 5] = [
        &["stale_reads_ratio", "usual_latency_ms", "failover_max_ms", "leader_changes_count"],
        &["usual_latency_ms", "failover_max_ms", "leader_changes_count"],
        &["usual_latency_ms", "lost_writes_count"],
        &["node_msgs_per_s"],
        &["replica_lag_ms"],
    ];
    /// What came with the model calls of all problems. Votes had their price before.
    const WITH_MODEL_CALLS: [&str; 2] = ["agreed_outcome_index", "price_units"];
    /// What stores got with `primary-backup`. Registers counted lost writes before.
    const OF_FAILOVERS: [&str; 3] = ["lost_writes_count", "lost_span_ms", "two_primaries_ms"];
    /// How the metrics of machines begin. Version 0.2.0 added the one after these.
    const OF_MACHINES: [&str; 4] =
        ["availability_ratio", "usual_latency_ms", "lost_writes_count", "lost_span_ms"];
    let mut own: Vec<&Metric> = metrics.iter().collect();
    let first = metrics.iter().take(OF_MACHINES.len()).map(|metric| metric.name);
    if count + 1 == own.len() && first.eq(OF_MACHINES) {
        own.retain(|metric| **metric != Described::OUTAGE_SHARE.metric);
    }
    if count < own.len() {
        // What version 0.1.9 added.
        let added = [Described::FINALITY.metric, Described::ABANDONED_CALLS.metric];
        let of_votes = ["false_approval_ratio", "false_rejection_ratio"];
        own.retain(|metric| {
            !added.contains(metric) && !of_votes.iter().any(|name| metric.name.ends_with(name))
        });
    }
    if count < own.len() {
        // What version 0.1.8 added.
        own.retain(|metric| **metric != Described::BLOCK_INTERVAL.metric);
    }
    if count < own.len() {
        // What version 0.1.7 added.
        let added = [
            Described::CLIENT_OUTAGE,
            Described::AVAILABILITY,
            Described::OUTAGE_SHARE,
            Described::OUTAGE_READS,
            Described::OUTAGE_WRITES,
            Described::VOTERS_LEFT,
            Described::VOTERS,
            Described::FAILED_CALLS,
        ];
        let of_problems = [
            "takeover_max_ms",
            "agent_updates_count",
            "lost_updates_ratio",
            "overwritten_updates_ratio",
            "attempts_per_update_ratio",
            "starved_agents_count",
        ];
        own.retain(|metric| {
            !of_problems.contains(&metric.name) && added.iter().all(|it| it.metric != **metric)
        });
    }
    if count < own.len() {
        // What version 0.1.6 added.
        if metrics.iter().any(|metric| metric.name == OF_FAILOVERS[1]) {
            own.retain(|metric| !OF_FAILOVERS.contains(&metric.name));
        }
        own.retain(|metric| {
            metric.name != "price_per_job_units"
                && steady::ALL.iter().all(|it| it.metric != **metric)
        });
    }
    if count < own.len() && metrics.iter().all(|metric| metric.name != "decided_option_index") {
        own.retain(|metric| !WITH_MODEL_CALLS.contains(&metric.name));
    }
    if count < own.len() {
        let names: Vec<&str> = metrics.iter().map(|metric| metric.name).collect();
        let is_listed = |added: &&[&str]| names.windows(added.len()).any(|it| it == *added);
        let added = ADDED.into_iter().find(is_listed).unwrap_or_default();
        own.retain(|metric| !added.contains(&metric.name));
    }
    if count < own.len() {
        own.truncate(released(metrics).len());
    }
    own
}

/// The metrics of a problem that the third release had.
fn released(metrics: &'static [Metric]) -> &'static [Metric] {
    const LAST: [&str; 8] = [
        "write_latency_at_local_quorum_p50_ms",
        "kalai_smorodinsky_distance_ratio",
        "truth_error_units",
        "regret_ratio",
        "redundant_ratio",
        "slowest_rumour_ms",
        "views_unequal_ms",
        "jury_pool_hostile_count",
    ];
    let last = metrics.iter().rposition(|metric| LAST.contains(&metric.name));
    // The directory and the broadcast had none.
    let is_new = metrics
        .first()
        .is_some_and(|metric| ["directory_convergence_ms", "missed_ratio"].contains(&metric.name));
    last.map_or(if is_new { &[] } else { metrics }, |last| &metrics[..=last])
}
