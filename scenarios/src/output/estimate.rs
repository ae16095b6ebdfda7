//! The time and memory that a sweep will take, extrapolated from its first seconds, and a cheaper command.

use std::cell::OnceCell;

use sim_core::fault::When;
use sim_core::progress::Probe;
use sim_core::time::Duration;

use crate::base::diagnostic::quoted;
use crate::base::key;
use crate::base::stopwatch::Stopwatch;
use crate::load::point::Point;
use crate::runs::length::events_to_outcome;
use crate::runs::memory::{Memory, resident_bytes};
use crate::runs::plan::Plan;

/// A sweep that takes less of both gets no estimate.
const LONG_SECONDS: f64 = 60.0;
const LARGE_BYTES: f64 = 1e9;

/// The seconds after which the start of a run no longer decides its pace; twice as many are measured.
const SETTLED_SECONDS: f64 = 0.5;

/// The seconds after which a slow growth of memory is extrapolated.
const PACKED_SECONDS: f64 = 4.0;

/// The seconds that the cheaper command should take.
const CHEAP_SECONDS: f64 = 10.0;

/// The repeats of a run whose determinism is checked.
const REPEATS: f64 = 2.0;

/// The first events of a node build its tables, so they take far more time and memory than later ones. A run shows its
/// pace only after so many events for each node.
const START_UP_EVENTS: u64 = 4;

/// A run that outlasts its predicted events counts as done to this share, and no more.
const NEARLY_DONE: f64 = 0.8;

/// How far a sweep has come.
#[derive(Clone, Copy)]
pub(super) struct Moment {
    pub(super) seconds: f64,
    /// The runs that were made, and all that are to be.
    pub(super) made: u64,
    pub(super) planned: u64,
    /// The sum of the shares that were made of the runs under way, and the largest of them.
    pub(super) running: f64,
    pub(super) furthest: f64,
    pub(super) bytes: Option<f64>,
}

/// The warning before a cluster runs that is larger than its protocol is known to fit; none if it needs little.
pub(crate) fn of_cluster(point: &Point, memory: Option<Memory>) -> Option<String> {
    let (name, nodes) = (crate::load::identity::identity(point), point.simulation.setup().nodes);
    let need = match memory {
        Some(Memory { bytes, .. }) if bytes < LARGE_BYTES => return None,
        Some(Memory { bytes, measured_nodes }) => format!(
            "about {} GB to finish a run, extrapolated from {measured_nodes} nodes",
            records::numbers::short(bytes / 1e9)
        ),
        None => "more than 4 GB to finish a run".to_owned(),
    };
    let most = point.simulation.facts().most_nodes;
    Some(format!(
        "warning  {nodes} nodes of {name} may need {need}. With default settings, nodes={most} fits into 4 GB."
    ))
}

/// The arguments of this process, without their secrets.
pub(crate) fn typed_words() -> Vec<String> {
    let words = crate::load::as_written::command_line();
    words.iter().skip(1).map(|word| word.to_string_lossy().into_owned()).collect()
}

/// The arguments of this process, for a command that repeats it. That cannot save the same file again.
pub(crate) fn arguments() -> Vec<String> {
    let mut typed = typed_words().into_iter();
    let mut words = Vec::new();
    while let Some(word) = typed.next() {
        if word == "--save" {
            typed.next();
        } else if !word.starts_with("--save=") {
            words.push(word);
        }
    }
    words
}

/// What a sweep will take in all.
#[derive(Clone, Copy)]
pub(super) struct Estimate {
    pub(super) seconds: f64,
    /// The memory, if that is much.
    large: Option<f64>,
}

/// The setting that makes a run cheaper, with its value.
#[derive(Clone, Copy)]
enum Lever {
    /// The key, its value, and the least value that leaves room for the faults.
    Length(&'static str, Duration, Duration),
    /// Requests a second.
    Rate(f64),
}

impl Lever {
    fn length(points: &[Point], words: &[String]) -> Option<Self> {
        let simulations = || points.iter().map(|point| &point.simulation);
        let is_typed =
            |key: &str| words.iter().any(|word| word.split_once('=').is_some_and(|it| it.0 == key));
        let mut least = Duration::ZERO;
        for fault in simulations().flat_map(|it| &it.setup().faults) {
            let When::At(start) = fault.when else { continue };
            let end = start.max.saturating_add(fault.lasts.map_or(Duration::ZERO, |it| it.max));
            least = least.max(end.saturating_add(end));
        }
        if is_typed(key::UNTIL.path) && !is_typed("duration") {
            let until = simulations().filter_map(|it| it.workload().until).max()?;
            return Some(Self::Length(key::UNTIL.path, until, least));
        }
        let is_free =
            simulations().all(|it| it.workload().until.is_none() && it.setup().faults.is_empty());
        let duration = simulations().map(|it| it.setup().horizon).max()?;
        (is_free || is_typed("duration") && !is_typed(key::UNTIL.path))
            .then_some(Self::Length("duration", duration, least))
    }

    fn rate(points: &[Point]) -> Option<Self> {
        let is_varied = points.iter().any(|point| point.param(key::RATE.path).is_some());
        let rate = points.first().filter(|_| !is_varied)?.simulation.workload().rate?;
        Some(Self::Rate(1e3 / rate.interval(1).as_millis_f64()))
    }

    /// The key and the value with which a run takes a part of its work.
    fn divided(self, factor: f64) -> Option<(&'static str, String)> {
        match self {
            Self::Length(key, length, least) => {
                let seconds = (length.as_millis_f64() / 1e3 / factor).max(1.0) as u64;
                (Duration::from_secs(seconds) >= least).then(|| match seconds {
                    seconds @ ..120 => (key, format!("{seconds}s")),
                    seconds @ ..7_200 => (key, format!("{}m", seconds / 60)),
                    seconds => (key, format!("{}h", seconds / 3_600)),
                })
            }
            Self::Rate(rate) => {
                (rate >= 2.0).then(|| ("rate", format!("{:.0}/s", (rate / factor).max(1.0))))
            }
        }
    }
}

/// Extrapolates a sweep from its first seconds, whether it is run or only tried.
pub(super) struct Estimator<'a> {
    /// The point of the first runs, and their predicted events once they are needed.
    first: Option<&'a Point>,
    predicted_events: OnceCell<Option<f64>>,
    /// The arguments of the command.
    words: Vec<String>,
    points: f64,
    jobs: f64,
    /// In the order of preference.
    levers: Vec<Lever>,
    /// How often the first run of each point is repeated.
    repeats: f64,
    /// The runs that are measured are never repeated.
    pub(super) is_pilot: bool,
    /// The command makes one run, and takes no seeds.
    pub(super) is_one_run: bool,
    /// The earlier moment with which the present one is compared.
    settled: Option<Moment>,
    is_told: bool,
}

impl<'a> Estimator<'a> {
    pub(super) fn new(points: &'a [Point], jobs: usize, words: Vec<String>) -> Self {
        let levers = Lever::length(points, &words).into_iter().chain(Lever::rate(points)).collect();
        let (first, points, jobs) = (points.first(), points.len() as f64, jobs as f64);
        Self {
            first,
            predicted_events: OnceCell::new(),
            words,
            points,
            jobs,
            levers,
            repeats: 0.0,
            is_pilot: false,
            is_one_run: false,
            settled: None,
            is_told: false,
        }
    }

    pub(super) fn of_plan(plan: &'a Plan, jobs: usize, words: Vec<String>) -> Self {
        let repeats = if plan.verify.0.is_never() { 0.0 } else { REPEATS };
        Self { repeats, ..Self::new(&plan.points, jobs, words) }
    }

    /// The present moment, with the runs that are under way at these probes.
    pub(super) fn moment(
        &self,
        watch: &Stopwatch,
        made: u64,
        planned: u64,
        probes: &[Probe],
    ) -> Moment {
        // A prediction takes some runs, so a sweep that is over soon gets none. It is only for the first point.
        let is_of_first = made == 0 || self.points == 1.0;
        let is_needed = made == 0 && watch.seconds() >= SETTLED_SECONDS;
        if is_needed {
            self.predicted_events.get_or_init(|| self.first.and_then(events_to_outcome));
        }
        let predicted = self.predicted_events.get().copied().flatten().filter(|_| is_of_first);

        let (mut running, mut furthest) = (0.0, 0.0_f64);
        let nodes = self.first.map_or(0, |point| point.simulation.setup().nodes);
        for probe in probes {
            if made == 0 && probe.events() < START_UP_EVENTS * u64::from(nodes) {
                continue;
            }
            let share = match predicted {
                Some(events) => (probe.events() as f64 / events).min(NEARLY_DONE),
                None => probe.share(),
            };
            running += share;
            furthest = furthest.max(share);
        }
        Moment {
            seconds: watch.seconds(),
            made,
            planned,
            running,
            furthest,
            bytes: resident_bytes(),
        }
    }

    /// The planned runs, with the repeats that the time so far does not account for.
    fn work(&self, now: &Moment) -> f64 {
        let planned = now.planned as f64;
        let checked = if self.is_pilot || now.made == 0 { self.points.min(planned) } else { 0.0 };
        planned + self.repeats * checked
    }

    /// Whether enough of the sweep has been seen.
    pub(super) fn is_ready(&mut self, now: &Moment) -> bool {
        if now.seconds < SETTLED_SECONDS || now.made as f64 + now.running == 0.0 {
            return false;
        }
        // The boots of real programs take much time and few events, so only a whole run tells their pace.
        if now.made == 0 && self.first.is_some_and(|it| it.simulation.programs().is_some()) {
            return false;
        }
        if now.seconds < 2.0 * self.settled.get_or_insert(*now).seconds {
            return false;
        }
        // Memory grows fastest in the first election, and before a run begins to pack its old state.
        let is_small = now.bytes.is_some_and(|bytes| bytes < LARGE_BYTES);
        if now.made == 0 && is_small && now.seconds < PACKED_SECONDS {
            self.settled = Some(*now);
            return false;
        }
        true
    }

    pub(super) fn estimate(&self, now: &Moment) -> Estimate {
        let mut seconds = now.seconds * self.work(now) / (now.made as f64 + now.running);
        let mut bytes = now.bytes;
        if let Some(then) =
            self.settled.filter(|then| now.made == 0 && now.furthest > then.furthest)
        {
            // A run whose state grows gets slower. A smaller power than this may be the noise of the machine.
            let power =
                libm::log(now.seconds / then.seconds) / libm::log(now.furthest / then.furthest);
            if power > 1.5 {
                seconds *= libm::pow(now.furthest, 1.0 - power.min(2.0));
            }
            // Memory grows within a run, and the next one uses it again.
            let left = (1.0 - now.furthest) / (now.furthest - then.furthest);
            bytes = bytes.zip(then.bytes).map(|(now, then)| now + (now - then).max(0.0) * left);
        }
        Estimate { seconds, large: bytes.filter(|bytes| *bytes > LARGE_BYTES) }
    }

    /// The line with the estimate of an expensive sweep, if it is due now.
    pub(super) fn line(&mut self, now: &Moment) -> Option<String> {
        if self.is_told || !self.is_ready(now) {
            return None;
        }
        let line = self.warning(now);
        self.is_told = line.is_some();
        line
    }

    /// `None` if the rest of the sweep is cheap.
    pub(super) fn warning(&self, now: &Moment) -> Option<String> {
        let Estimate { seconds, large } = self.estimate(now);
        if seconds - now.seconds <= LONG_SECONDS && large.is_none() {
            return None;
        }
        let memory = large.map(|bytes| format!(" and {:.1} GB", bytes / 1e9)).unwrap_or_default();
        let each = seconds * self.jobs.min(now.planned as f64) / self.work(now);
        let cheaper = self
            .cheaper(now.planned, each, large)
            .map(|it| format!("; cheaper: {it}"))
            .unwrap_or_default();
        Some(format!("estimate about {}{memory}{cheaper}", rounded(seconds)))
    }

    /// The command with fewer seeds, and with shorter runs if one of `each` seconds is too long or too large.
    fn cheaper(&self, planned: u64, each: f64, large: Option<f64>) -> Option<String> {
        let has = |flag: &str| self.words.iter().any(|word| word.split('=').next() == Some(flag));
        if has("--resume") || has("--shard") || self.words.first().is_some_and(|it| it == "merge") {
            return None;
        }
        let one_seed = each * ((1.0 + self.repeats) * self.points / self.jobs).max(1.0);
        let seeds = (CHEAP_SECONDS * self.jobs / (each * self.points)).max(1.0) as u64;
        let factor = (one_seed / CHEAP_SECONDS).max(large.map_or(0.0, |it| 2.0 * it / LARGE_BYTES));
        let shorter =
            self.levers.iter().filter(|_| factor > 2.0).find_map(|lever| lever.divided(factor));
        if shorter.is_none() && seeds * self.points as u64 >= planned {
            return None;
        }
        let (mut command, mut words) =
            (vec![crate::base::registry::program().to_owned()], self.words.iter());
        while let Some(word) = words.next() {
            match word.split('=').next() {
                Some("--seeds") if word == "--seeds" => _ = words.next(),
                Some("--seeds" | "seeds" | "--quick" | "--dry-run") => {}
                key if key == shorter.as_ref().map(|it| it.0) => {}
                _ => command.push(quoted(word)),
            }
        }
        command.extend(shorter.map(|(key, value)| format!("{key}={value}")));
        command.extend((!self.is_one_run).then(|| format!("--seeds 0..{seeds}")));
        Some(command.join(" "))
    }
}

/// A time with no more digits than an estimate has.
fn rounded(seconds: f64) -> String {
    match seconds {
        ..100.0 => format!("{:.0} s", (seconds / 5.0).ceil() * 5.0),
        ..6_000.0 => format!("{:.0} min", seconds / 60.0),
        _ => format!("{:.0} h", seconds / 3_600.0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// For one configuration of a simulated day, on two threads.
    fn estimator(words: &str) -> Estimator<'static> {
        let new = Estimator::new(&[], 2, words.split(' ').map(str::to_owned).collect());
        Estimator {
            points: 1.0,
            levers: vec![Lever::Length("duration", Duration::from_secs(86_400), Duration::ZERO)],
            ..new
        }
    }

    /// The lines of a sweep on two threads, whose runs each take so many seconds and bytes.
    fn lines(words: &str, planned: u64, each: f64, bytes: f64) -> Vec<String> {
        let mut estimator = estimator(words);
        let line = |tick: u32| {
            let seconds = f64::from(tick) / 8.0;
            let (made, furthest) = (2 * (seconds / each) as u64, (seconds / each).fract());
            let (running, bytes) = (2.0 * furthest, Some(2.0 * bytes * (seconds / each).min(1.0)));
            estimator.line(&Moment { seconds, made, planned, running, furthest, bytes })
        };
        (1..40).filter_map(line).collect()
    }

    #[test]
    fn a_run_that_gets_slower_is_extrapolated_so() {
        let mut estimator =
            Estimator { levers: vec![Lever::Rate(500.0)], ..estimator("crdt rate=500/s") };
        let line = |tick: u32| {
            let seconds = f64::from(tick) / 8.0;
            let share = libm::sqrt(seconds / 600.0);
            estimator.line(&Moment {
                seconds,
                made: 0,
                planned: 1,
                running: share,
                furthest: share,
                bytes: Some(1e7),
            })
        };
        assert_eq!(
            (1..40).find_map(line).unwrap(),
            "estimate about 10 min; cheaper: synod crdt rate=8/s --seeds 0..1"
        );
    }

    #[test]
    fn the_cheaper_command_keeps_the_faults_and_counts_the_repeats() {
        for (at, cheaper) in [("1s", "duration=40s"), ("10m", "rate=20/s")] {
            let text = format!(
                "protocol = 'raft'\nrate = '600/s'\nduration = '20m'\nseeds = '0..1'\n\
                 [[fault]]\nkind = 'crash'\ntarget = 'n0'\nat = '{at}'\npermanent = true"
            );
            let scenario = crate::load::scenario::of_text("long", &text).unwrap();
            let plan = Plan::new(vec![scenario], None).unwrap();
            let estimator = Estimator::of_plan(&plan, 1, vec!["duration=20m".to_owned()]);
            let now = Moment {
                seconds: 25.0,
                made: 0,
                planned: 1,
                running: 0.25,
                furthest: 0.25,
                bytes: None,
            };
            let line = estimator.warning(&now).unwrap();
            assert!(line.contains("about 5 min") && line.contains(cheaper), "{line}");
        }
    }

    /// The share of its first run that an estimator sees, once that run has made so many events.
    fn share_seen(estimator: &Estimator<'_>, point: &Point, events: u64) -> (f64, u64) {
        let probe = Probe::default();
        let seen = probe.clone();
        let stopping = probe.ending_if(move |_| seen.events() >= events);
        let look = || {
            records::guard::guarded(point.simulation.as_ref(), 0);
            let probes = std::slice::from_ref(&probe);
            (estimator.moment(&Stopwatch::start(), 0, 1, probes).furthest, probe.events())
        };
        stopping.watch(look).unwrap()
    }

    #[test]
    fn a_run_counts_by_its_predicted_events_once_it_has_started_up() {
        let text = "protocol = 'gossip'\nnodes = 4000";
        let points = crate::load::scenario::of_text("large", text).unwrap().points;
        let estimator = Estimator::new(&points, 1, Vec::new());
        estimator.predicted_events.set(Some(100_000.0)).unwrap();

        let (share, events) = share_seen(&estimator, &points[0], 1_000);
        assert!(events < 16_000 && share == 0.0, "{share} after {events} events");

        let (share, events) = share_seen(&estimator, &points[0], 20_000);
        assert!(events >= 20_000 && share == events as f64 / 1e5, "{share} after {events} events");

        let outlasted = Estimator::new(&points, 1, Vec::new());
        outlasted.predicted_events.set(Some(1_000.0)).unwrap();
        assert_eq!(share_seen(&outlasted, &points[0], 20_000).0, NEARLY_DONE);
    }

    #[test]
    fn early_growth_of_memory_is_not_extrapolated() {
        let mut estimator = estimator("raft");
        let line = |tick: u32| {
            let seconds = f64::from(tick) / 8.0;
            let (share, bytes) = (seconds / 50.0, Some(5e7 * seconds.min(1.5) + 5e6 * seconds));
            estimator.line(&Moment {
                seconds,
                made: 0,
                planned: 1,
                running: share,
                furthest: share,
                bytes,
            })
        };
        assert_eq!((1..400).find_map(line), None);
    }

    #[test]
    fn only_an_expensive_sweep_gets_an_estimate_and_only_one() {
        assert_eq!(lines("raft", 400, 0.25, 1e6), [""; 0]);
        assert_eq!(
            lines("raft seeds=0..4000 nodes=5", 4_000, 0.25, 1e6),
            ["estimate about 8 min; cheaper: synod raft nodes=5 --seeds 0..80"]
        );
        assert_eq!(
            lines("raft duration=24h --seeds 0..2", 2, 32.0, 2e9),
            ["estimate about 35 s and 4.0 GB; cheaper: synod raft duration=3h --seeds 0..1"]
        );
        assert_eq!(lines("sweep --resume results", 4_000, 0.25, 1e6), ["estimate about 8 min"]);
    }
}
