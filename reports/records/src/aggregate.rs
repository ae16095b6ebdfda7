//! Aggregates the runs of one point, in run order.
//!
//! Outcomes are not kept: a million seeds take no more memory than a thousand, but for the metrics
//! that an expectation names or the answer is about, which are judged exactly and cost some bytes per
//! run.

use std::collections::BTreeMap;

use sim_core::checker::Class;
use sim_core::coverage::MarkCount;
use sim_core::fault::{FaultKind, When};
use sim_core::meaning::Described;
use sim_core::outcome::{
    Judgement, Measure, Metric, Metrics, OutOfUse, Outcome, PropertyOutcome, Verdict,
};
use sim_core::setup::{Gst, Setup};
use sim_core::simulation::Simulation;
use sim_core::time::{Duration, Time};

pub(crate) use crate::codec::slice_at;
pub use crate::codec::slice_ns;
use crate::guard::shielded;
use crate::outage::{self, OUTAGE};
use crate::service::Service;
use crate::stats::{CensoredHistogram, Histogram, MeanShare, Observation, Proportion};
pub use crate::timeline::{Slice, Timeline};

/// The metrics that the summary of a sweep shows, where runs have them.
pub(crate) const HEADLINES: [&str; 5] = Metrics::HEADLINES;

/// How many of a problem's own metrics the summary shows: the others are in the tables.
const OWN_HEADLINES: usize = 3;

/// The metrics that the summary shows of a problem that takes the measurements `own`.
pub fn headlines(own: &[Metric]) -> impl Iterator<Item = &'static str> {
    let gauged = own.iter().filter(|metric| !Described::is_of_kernel(metric));
    let own: Vec<_> = gauged.take(OWN_HEADLINES).map(|metric| metric.name).collect();
    HEADLINES.into_iter().chain(own)
}

/// By how many slices the first fault of a run began after the earliest moment that it can draw. Runs are pooled with
/// their faults at that moment: by the clock, a step in their service would look like a slope.
pub fn fault_delay(outcome: &Outcome, setup: &Setup) -> usize {
    let Some(first) = outcome.strikes.first() else { return 0 };
    match setup.faults.get(first.fault).map(|spec| &spec.when) {
        // Where the moment may be anywhere, the runs have no common course.
        Some(When::At(at)) if at.max <= at.min * 2 => {
            let slices =
                [first.at, Time::ZERO + at.min].map(|time| slice_at(time, slice_ns(setup)));
            slices[0].saturating_sub(slices[1])
        }
        _ => 0,
    }
}

/// How often a property broke over the runs of a point.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Broken {
    /// In how many runs.
    pub runs: u64,
    /// Whether it is about safety or liveness.
    pub class: Class,
    /// In how many of the runs more had struck than the protocol assumes.
    pub exceeded: u64,
}

/// In how many runs of a point a property was judged.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Tested {
    /// It was kept.
    pub kept: u64,
    /// It was broken.
    pub broken: u64,
    /// It was not put to the test.
    pub not_judged: u64,
    /// Whether the protocol promises it.
    pub promised: bool,
    /// Whether it is about liveness.
    pub is_liveness: bool,
    /// Whether it says that requests are answered.
    pub of_requests: bool,
}

/// What became of the requests of clients.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Requests {
    /// How many were answered.
    pub answered: u64,
    /// How many were not, though their clients waited for longer than they do for an attempt, or left.
    pub unanswered: u64,
    /// In how many runs some request was made and none was answered.
    pub silent_runs: u64,
    /// In how many runs every node that ended did so without a decision.
    pub undecided_runs: u64,
    /// Answers that were refusals.
    pub refused: u64,
}

/// A fault that the scenario gives a time.
#[derive(Clone, PartialEq, Debug)]
pub struct Scripted {
    /// The kind of fault.
    pub kind: &'static str,
    /// What it did.
    pub label: String,
    /// When it struck.
    pub from_ms: f64,
    /// When it ended.
    pub to_ms: Option<f64>,
}

/// How often a mark of the protocol was reached.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Reached {
    /// The number of runs that reached it at all.
    pub runs: u64,
    /// How often all of them together did.
    pub times: u64,
    /// The number of runs that had not reached it when they were cut short.
    pub open: u64,
}

/// What is remembered of a metric that the summary shows.
#[derive(Clone, Debug, Default)]
pub struct Headline {
    /// Its values.
    pub values: CensoredHistogram,
    /// Their mean, if they are shares.
    pub shares: MeanShare,
}

/// Everything that is remembered of the runs of one point.
#[derive(Clone, Debug)]
pub struct Aggregate {
    /// How many runs there were.
    pub runs: u64,
    /// How many of them ended in each verdict, in the order of [`Verdict::ALL`].
    pub verdicts: [u64; Verdict::ALL.len()],
    /// What broke.
    pub broken: BTreeMap<&'static str, Broken>,
    /// Runs that went beyond what the protocol assumes.
    pub exceeded: u64,
    /// Runs that broke a promise within that: unsafe ones, and stalled ones.
    pub broken_within: [u64; 2],
    /// Latencies of all operations of all runs.
    pub latencies: Histogram,
    /// The slices of the timeline; [`Aggregate::timeline`] does not keep them in memory.
    pub timeline: Timeline,
    /// What the clients of each region got over time.
    pub service: Service,
    /// The length of a slice.
    pub slice_ns: u64,
    /// Whether any run knew a leader.
    pub has_leader: bool,
    /// The faults that strike at fixed times, as they struck in the first run.
    pub scripted: Vec<Scripted>,
    /// Per entry of `[[fault]]`: in how many runs it changed anything.
    pub bitten: Vec<u64>,
    /// Per kind of fault in the schedule: in how many runs any of its strikes changed anything.
    pub kinds: BTreeMap<FaultKind, u64>,
    /// Per mark of the protocol: how often it was reached.
    pub marks: BTreeMap<&'static str, Reached>,
    /// The headline metrics, by name.
    pub headlines: BTreeMap<&'static str, Headline>,
    /// The metrics that expectations name, in run order.
    pub samples: BTreeMap<&'static str, Vec<Observation>>,
    /// Why runs were inconclusive, and how often.
    pub reasons: BTreeMap<String, u64>,
    /// The longest time that a run may take.
    pub horizon: Duration,
    /// The least horizon at which liveness is checked in the runs so far, as far as it is known.
    pub horizon_needed: Option<Duration>,
    /// Whether liveness is checked at all.
    pub checks_liveness: bool,
    /// In how many runs each property was judged.
    pub properties: BTreeMap<&'static str, Tested>,
    /// Runs that were stored before properties were judged one by one.
    pub judged_whole: u64,
    /// In how many runs everything was judged that a protocol promises about liveness.
    pub liveness_judged: u64,
    /// The requests of all runs.
    pub requests: Requests,
    /// Requests that were not judged, by reason.
    pub unjudged: BTreeMap<&'static str, u64>,
    /// Runs that ended before everything could be seen.
    pub cut: u64,
    /// The most nodes that were out of use for good at the end of a run, and the fewest.
    pub out_of_use: Option<[OutOfUse; 2]>,
    /// Kinds of message that arrived in some run, as the bits of the protocol's list.
    pub messages_seen: u64,
    /// Timers that were set in some run, and whether they ever fired.
    pub timers: BTreeMap<String, bool>,
    /// The highest load that the service carries with these settings, once it was looked for.
    pub capacity: Option<Capacity>,
}

/// The highest rate that is carried, and the lowest that is not, in requests per second.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Capacity {
    /// `None` if even the lowest rate was too high.
    pub carried: Option<f64>,
    /// `None` if even the highest rate was carried.
    pub beyond: Option<f64>,
}

impl Aggregate {
    /// Nothing yet, for runs of `setup` whose problem takes the measurements `own`; the metrics in
    /// `wanted` are to be kept.
    pub fn new(
        setup: &Setup,
        own: &[Metric],
        wanted: impl IntoIterator<Item = &'static str>,
    ) -> Self {
        let wanted: Vec<&'static str> = wanted.into_iter().collect();
        let headlines = headlines(own).chain(wanted.iter().copied());
        Self {
            runs: 0,
            verdicts: [0; Verdict::ALL.len()],
            broken: BTreeMap::new(),
            exceeded: 0,
            broken_within: [0; 2],
            latencies: Histogram::default(),
            timeline: Timeline::new(slice_ns(setup)),
            service: Service::default(),
            slice_ns: slice_ns(setup),
            has_leader: false,
            scripted: Vec::new(),
            bitten: vec![0; setup.faults.len()],
            kinds: setup.faults.iter().map(|spec| (spec.fault.kind(), 0)).collect(),
            marks: BTreeMap::new(),
            headlines: headlines.map(|name| (name, Headline::default())).collect(),
            samples: wanted.into_iter().map(|name| (name, Vec::new())).collect(),
            reasons: BTreeMap::new(),
            horizon: setup.horizon,
            horizon_needed: None,
            checks_liveness: setup.gst != Gst::Never,
            properties: BTreeMap::new(),
            judged_whole: 0,
            liveness_judged: 0,
            requests: Requests::default(),
            unjudged: BTreeMap::new(),
            cut: 0,
            out_of_use: None,
            messages_seen: 0,
            timers: BTreeMap::new(),
            capacity: None,
        }
    }

    /// Takes in the next run.
    pub fn add(&mut self, outcome: &Outcome, setup: &Setup) {
        if self.runs == 0 {
            self.scripted = scripted(outcome, setup);
        }
        self.runs += 1;
        if outcome.verdict == Verdict::Inconclusive {
            *self.reasons.entry(outcome.reason.clone()).or_default() += 1;
            self.horizon_needed = self.horizon_needed.max(horizon_needed(outcome, setup));
        }
        self.verdicts[outcome.verdict as usize] += 1;
        self.exceeded += u64::from(!outcome.assumptions_held);
        if outcome.assumptions_held {
            self.broken_within[0] += u64::from(outcome.verdict == Verdict::Unsafe);
            self.broken_within[1] += u64::from(outcome.verdict == Verdict::Stalled);
        }
        for breach in &outcome.breaches {
            let fresh = Broken { runs: 0, class: breach.class, exceeded: 0 };
            let broken = self.broken.entry(breach.property).or_insert(fresh);
            broken.runs += 1;
            broken.exceeded += u64::from(!breach.assumptions_held);
        }
        for (fault, bitten) in self.bitten.iter_mut().enumerate() {
            let bit =
                outcome.strikes.iter().any(|strike| strike.fault == fault && strike.changed > 0);
            *bitten += u64::from(bit);
        }
        for (kind, bitten) in &mut self.kinds {
            *bitten += u64::from(witnessed(outcome, setup, *kind).is_some_and(|count| count > 0));
        }
        for MarkCount { name, count } in &outcome.marks {
            let reached = self.marks.entry(*name).or_default();
            reached.runs += u64::from(*count > 0);
            reached.open += u64::from(*count == 0 && outcome.is_cut);
            reached.times += count;
        }
        self.add_judgements(outcome);
        // Times of unsafe runs stand only as long as there is no other run.
        let sound = self.runs - self.verdicts[Verdict::Unsafe as usize];
        let is_unsafe = outcome.verdict == Verdict::Unsafe;
        if !is_unsafe && sound == 1 && self.runs > 1 {
            self.forget_times();
        }
        let has_times = !is_unsafe || sound == 0;
        self.add_measures(outcome, has_times);
        self.has_leader |= outcome.has_leader;
        let delay = fault_delay(outcome, setup);
        if has_times {
            self.timeline.add_earlier(outcome, delay, &mut self.latencies);
        } else {
            self.timeline.add_earlier(outcome, delay, &mut Histogram::default());
        }
        self.service.add_earlier(outcome, delay, self.slice_ns);
    }

    fn add_judgements(&mut self, outcome: &Outcome) {
        let is_judged = |known: &PropertyOutcome| known.judgement != Judgement::NotJudged;
        let mut of_liveness = outcome
            .properties
            .iter()
            .filter(|known| known.promised && known.class == Class::Liveness);
        let is_inconclusive = outcome.verdict == Verdict::Inconclusive;
        // One that answered all, and lost messages until its end, says that nothing stalled.
        let is_judged = of_liveness.any(is_judged) && !is_inconclusive;
        // Also where the only promise is that somebody is answered.
        self.liveness_judged += u64::from(is_judged || outcome.verdict == Verdict::Stalled);
        self.judged_whole += u64::from(outcome.properties.is_empty() && !is_inconclusive);
        for known in &outcome.properties {
            let tested = self.properties.entry(known.property).or_default();
            tested.promised |= known.promised;
            tested.is_liveness = known.class == Class::Liveness;
            tested.of_requests |= known.of_requests;
            *match known.judgement {
                Judgement::Kept => &mut tested.kept,
                Judgement::Broken => &mut tested.broken,
                Judgement::NotJudged => &mut tested.not_judged,
            } += 1;
        }
        let count = |measure: Measure| match measure {
            Measure::Value(count) => count as u64,
            _ => 0,
        };
        let metrics = &outcome.metrics;
        let (asked, answered) = (count(metrics.ops_count), count(metrics.ops_ok_count));
        let answered = answered + count(metrics.ops_refused_count);
        let under_way: u64 = (outcome.unjudged.iter())
            .filter(|it| it.reason == "under_way")
            .map(|it| it.requests)
            .sum();
        self.requests.answered += answered;
        self.requests.refused += count(metrics.ops_refused_count);
        self.requests.unanswered += asked.saturating_sub(answered + under_way);
        self.requests.silent_runs += u64::from(asked > 0 && answered == 0);
        let [decided, undecided] =
            [metrics.decided_nodes_count, metrics.undecided_nodes_count].map(count);
        self.requests.undecided_runs += u64::from(undecided > 0 && decided == 0);
        for it in &outcome.unjudged {
            *self.unjudged.entry(it.reason).or_default() += it.requests;
        }
        self.cut += u64::from(outcome.is_cut);
        let out = outcome.out_of_use;
        let [most, fewest] = self.out_of_use.unwrap_or([out; 2]);
        self.out_of_use = Some([
            if out.nodes > most.nodes { out } else { most },
            if out.nodes < fewest.nodes { out } else { fewest },
        ]);
        self.messages_seen |= outcome.messages_seen;
        for timer in &outcome.timers {
            *self.timers.entry(timer.name.clone()).or_default() |= timer.has_fired;
        }
    }

    fn forget_times(&mut self) {
        let headlines = self.headlines.iter_mut().filter(|(name, _)| is_time(name));
        headlines.for_each(|(_, headline)| *headline = Headline::default());
        self.samples
            .iter_mut()
            .filter(|(name, _)| is_time(name))
            .for_each(|(_, sample)| sample.clear());
        self.latencies = Histogram::default();
    }

    fn add_measures(&mut self, outcome: &Outcome, has_times: bool) {
        let complete = |measure: Measure| match measure {
            Measure::Value(value) => Some(value),
            _ => None,
        };
        let pending = complete(outcome.metrics.ops_pending_count);
        let slowest = complete(outcome.metrics.decide_max_ms);
        let mut longest: Option<Observation> = None;
        for (metric, measure) in outcome.measures() {
            let (value, censored) = match measure {
                Measure::None => continue,
                _ if !has_times && is_time(metric.name) => continue,
                Measure::Value(value) => (value, false),
                Measure::Censored(value) => (value, true),
            };
            // Of a run that was cut short a count is the least that it would have been, and a share nothing.
            let is_part = outcome.is_cut && !outcome.properties.is_empty();
            if is_part && metric.name.ends_with("_ratio") {
                continue;
            }
            let censored = censored || is_part && metric.name.ends_with("_count");
            let mut seen = Observation { value, censored };
            if outage::is_of_region(metric.name) {
                seen = outage::of_region(seen, pending, slowest);
            }
            if outage::is_part(metric.name) {
                longest = Some(longest.map_or(seen, |other| outage::larger(other, seen)));
            }
            if let Some(headline) = self.headlines.get_mut(metric.name) {
                headline.values.record(value, seen.censored);
                if !metric.may_be_censored {
                    headline.shares.record(value);
                }
            }
            if let Some(sample) = self.samples.get_mut(metric.name) {
                sample.push(seen);
            }
        }
        if let Some(sample) = self.samples.get_mut(OUTAGE) {
            sample.extend(longest);
        }
    }

    /// Asks a run how long a horizon it needs, if runs were too short and the scenario does not say.
    pub fn learn_horizon(&mut self, simulation: &dyn Simulation, seed: u64) {
        if self.horizon_needed.is_none() && self.reasons.contains_key("short_horizon") {
            let needed = shielded(|| simulation.horizon_needed(seed));
            self.horizon_needed = needed.ok().flatten();
        }
    }

    /// The slices of the timeline.
    pub fn timeline(&self) -> impl Iterator<Item = Slice> {
        self.timeline.slices()
    }
}

/// Whether a metric is a time. Those of unsafe runs are not pooled with those of other runs: a wrong answer can
/// be fast. The span of lost writes is the size of a violation, and so none.
pub(crate) fn is_time(metric: &str) -> bool {
    let is_size = metric == sim_core::meaning::Described::LOST_SPAN.metric.name;
    metric.ends_with("_ms") && !is_size || metric == OUTAGE
}

/// The horizon at which liveness is checked in a run with these faults, if the scenario says how
/// long it takes.
fn horizon_needed(outcome: &Outcome, setup: &Setup) -> Option<Duration> {
    let faults_end = match setup.gst {
        Gst::At(at) => at,
        Gst::Auto => {
            let ends = outcome.strikes.iter().map(|strike| strike.ended.unwrap_or(strike.at));
            ends.max().unwrap_or(Time::ZERO).since(Time::ZERO)
        }
        Gst::Never => return None,
    };
    // Somebody asks again only a little later.
    let soon = |patience: Duration| Duration::from_nanos(patience.as_nanos() / 10);
    setup.liveness_timeout.map(|patience| faults_end + patience + soon(patience))
}

/// How much the strikes of one kind changed in a run; `None` if it is not in the schedule.
pub fn witnessed(outcome: &Outcome, setup: &Setup, kind: FaultKind) -> Option<u64> {
    setup.faults.iter().find(|spec| spec.fault.kind() == kind)?;
    let strikes = outcome.strikes.iter().filter(|strike| {
        setup.faults.get(strike.fault).is_some_and(|spec| spec.fault.kind() == kind)
    });
    Some(strikes.map(|strike| strike.changed).sum())
}

/// The strikes of entries that have one fixed time.
fn scripted(outcome: &Outcome, setup: &Setup) -> Vec<Scripted> {
    let fixed = outcome.strikes.iter().filter_map(|strike| {
        let spec = setup.faults.get(strike.fault)?;
        let When::At(at) = spec.when else { return None };
        // A moment that is drawn from a short span is shown from the beginning of that span.
        let (span, early) = (at.max.saturating_sub(at.min), at.min.as_millis_f64());
        let drawn = if span.is_zero() { String::new() } else { format!(" (within {span})") };
        let late = if span.is_zero() { 0.0 } else { strike.at.as_millis_f64() - early };
        let is_once = spec.every.is_none() && spec.rate.is_none();
        (span.is_zero() || is_once && span * 4 <= at.min).then(|| Scripted {
            kind: spec.fault.kind().name(),
            // As the scenario says it: who is struck differs from run to run.
            label: format!("{}{drawn}", spec.fault),
            from_ms: strike.at.as_millis_f64() - late,
            to_ms: strike.ended.map(|ended| ended.as_millis_f64() - late),
        })
    });
    fixed.collect()
}

impl Aggregate {
    /// In how many runs this was the verdict.
    pub const fn count(&self, verdict: Verdict) -> u64 {
        self.verdicts[verdict as usize]
    }

    /// In how many of the runs that can tell this was the verdict: an inconclusive run is neither
    /// safe nor unsafe. Where liveness is not checked, a run can only stall because nobody is answered.
    pub const fn rate(&self, verdict: Verdict) -> Proportion {
        let total = match verdict {
            Verdict::Inconclusive => self.runs,
            Verdict::Stalled if !self.checks_liveness && self.count(verdict) == 0 => 0,
            Verdict::Stalled if self.checks_liveness => self.liveness_judged,
            _ => self.runs - self.count(Verdict::Inconclusive),
        };
        Proportion { hits: self.count(verdict), total }
    }
}
