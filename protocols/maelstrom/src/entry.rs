//! The registry entry of a program, which depends on its problem and on the marks and metrics that it claims.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use problems::problem::kv::Kv;
use problems::problem::rumour::Rumour;
use records::secrets::{self, Masking};
use sim_core::coverage::CoverageMark;
use sim_core::coverage::MarkCount;
use sim_core::fault::Fault;
use sim_core::gauge::{Measure, Metric};
use sim_core::meaning::Column;
use sim_core::outcome::{FaultEvent, Judgement, Measurement, Outcome, Verdict};
use sim_core::problem::Problem as _;
use sim_core::protocol::Contract;
use sim_core::settings::{ConfigError, Settings, SettingsError};
use sim_core::setup::Setup;
use sim_core::simulation::{Entry, Simulation};
use sim_core::target::Target;
use sim_core::time::Duration;
use sim_core::workload::Workload;

use crate::config::{Clock, Config, Kind, Wire, digests};
use crate::counter::Counter;
use crate::kafka::Kafka;
use crate::node::{Node, WIRE};
use crate::process::hangs;
use crate::replies::Replies;
use crate::run::{RUN, Run};
use crate::service::{AVAILABILITY, PROGRESS};
use crate::sets::Set;
use crate::tally::Tally;
use crate::transactions::Transactions;
use crate::{logs, numbers};
use sim_core::simulation::{Facts, Observed, Watch};
use sim_core::transactions::Isolation;

/// An exchange with Python takes about so many times as long as an event of Raft.
const SLOWNESS: u64 = 300;

/// The first screen of a broadcast on Synod's wire: the dissemination time is that of the first message only.
const OF_RUMOURS: &[Column] = &[
    Column::fixed("slowest message", "slowest_rumour_ms", "none").with_worst(),
    Column::fixed("first message", "informed_99_ms", "lost"),
    Column::fixed("messages/op", "msgs_per_op_ratio", "no answer"),
];

const fn plain(kind: Option<Kind>, is_maelstrom: bool) -> Entry {
    match (kind, is_maelstrom) {
        (Some(Kind::Echo | Kind::UniqueIds), _) => Entry::of::<Node<Replies>>(),
        (Some(Kind::Broadcast | Kind::GSet), true) => Entry::of::<Node<Set>>(),
        (Some(Kind::Broadcast | Kind::GSet), false) => Entry::of::<Node<Rumour>>(),
        (Some(Kind::GCounter), true) => Entry::of::<Node<Tally<false>>>(),
        (Some(Kind::PnCounter), true) => Entry::of::<Node<Tally<true>>>(),
        (Some(Kind::GCounter), false) => Entry::of::<Node<Counter<false>>>(),
        (Some(Kind::PnCounter), false) => Entry::of::<Node<Counter<true>>>(),
        (Some(Kind::TxnListAppend), _) => Entry::of::<Node<Transactions<true>>>(),
        (Some(Kind::TxnRwRegister), _) => Entry::of::<Node<Transactions<false>>>(),
        (Some(Kind::Kafka), _) => Entry::of::<Node<Kafka>>(),
        (Some(Kind::Kv) | None, _) => Entry::of::<Node<Kv>>(),
    }
}

/// The entry for this `[protocol]`. What is wrong with it is told when it is built.
pub fn entry(protocol: &Settings) -> &'static Entry {
    type Key = (Option<Kind>, bool, Vec<&'static str>, [Vec<String>; 2]);
    static KNOWN: Mutex<BTreeMap<Key, &Entry>> = Mutex::new(BTreeMap::new());
    let kind = protocol.get("problem").and_then(|it| it.read().ok());
    let is_maelstrom = protocol.get("wire").and_then(|it| it.read().ok()) == Some(Wire::Maelstrom);
    let level = protocol.get("isolation").and_then(|it| it.read().ok());
    let mut more = vec![PROGRESS];
    more.extend(level.filter(|it| *it == Isolation::ReadUncommitted).map(Isolation::property));
    more.extend(protocol.get("availability").map(|_| AVAILABILITY));
    let names = ["marks", "metrics"]
        .map(|key| protocol.get(key).and_then(|it| it.read().ok()).unwrap_or_default());
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    known.entry((kind, is_maelstrom, more, names)).or_insert_with_key(|key| {
        let (_, _, more, [marks, metrics]) = key;
        let plain = plain(kind, is_maelstrom);
        let marks = marks
            .iter()
            .map(|name| CoverageMark::named(name.clone().leak(), "claimed by the program"));
        let metric = |name: &String| Metric {
            name: name.clone().leak(),
            summary: "highest value that a node claimed",
            may_be_censored: false,
        };
        Box::leak(Box::new(Entry {
            properties: [plain.properties, more].concat().leak(),
            marks: Vec::from_iter(marks).leak(),
            metrics: Vec::from_iter(
                plain.metrics.iter().copied().chain(metrics.iter().map(metric)),
            )
            .leak(),
            build,
            ..plain
        }))
    })
}

fn build(
    protocol: &Settings,
    workload: &Settings,
    setup: Setup,
) -> Result<Box<dyn Simulation>, SettingsError> {
    let mut config: Config = protocol.read().map_err(|error| error.under("protocol"))?;
    let build = plain(config.problem, config.is_maelstrom()).build;
    let inner = build(protocol, workload, with_pair_split(setup.clone()).unwrap_or(setup))?;
    config.files =
        digests(&config.folder, &config.command).into_iter().chain(config.files).collect();
    Ok(Box::new(Program { inner, config, entry: entry(protocol) }))
}

/// The set-up in which a partition of the `minority` of two nodes cuts off one of them; `None` if it has none.
fn with_pair_split(mut setup: Setup) -> Option<Setup> {
    let mut has_one = false;
    for spec in &mut setup.faults {
        let Fault::Partition { groups } = &mut spec.fault else { continue };
        for target in groups.iter_mut().flat_map(|group| &mut group.0) {
            if *target == Target::Minority {
                (*target, has_one) = (Target::Half, true);
            }
        }
    }
    (has_one && setup.nodes == 2).then_some(setup)
}

/// An experiment whose runs each begin with new services, and end with what was claimed.
struct Program {
    inner: Box<dyn Simulation>,
    config: Config,
    entry: &'static Entry,
}

impl Program {
    fn begin(&self) {
        let (workload, is_maelstrom) = (self.inner.workload(), self.config.is_maelstrom());
        let mut run = Run::default();
        (run.kind, run.clients) = (self.config.problem, workload.clients);
        (run.is_maelstrom, run.services.is_maelstrom) = (is_maelstrom, is_maelstrom);
        run.availability = self.config.least_share();
        // Maelstrom's own timeouts, unless the scenario has a longer one.
        let own = Duration::from_secs(if run.kind == Some(Kind::Kv) { 1 } else { 5 });
        run.timeout = workload.timeout.max(own);
        run.latency = is_maelstrom.then(|| self.setup().network.latency.clone());
        RUN.set(run);
        numbers::begin(is_maelstrom);
    }

    /// Corrects what the kernel cannot know of a program.
    fn amend(&self, outcome: &mut Outcome, run: &Run) {
        if run.is_maelstrom && !run.sent.is_empty() {
            let each = run.messages as f64 / run.sent.len() as f64;
            outcome.metrics.msgs_per_op_ratio = Measure::Value(each);
        }
        if run.observed == [true, false] && self.config.wire.is_none() {
            for breach in &mut outcome.breaches {
                breach.witness += &format!("; no `read` from `observer` was answered ({WIRE})");
            }
        }
        // To need no message during a partition is one way to survive it.
        let is_partition = |strike: &FaultEvent| {
            let fault = self.setup().faults.get(strike.fault).map(|it| &it.fault);
            matches!(fault, Some(Fault::Partition { .. } | Fault::Reshape { .. }))
        };
        let mut promised = outcome.properties.iter().filter(|it| it.promised);
        if outcome.reason == "vacuous"
            && (run.is_maelstrom || outcome.metrics.msgs_count == Measure::Value(0.0))
            && self.setup().nodes > 1
            && outcome.strikes.iter().any(is_partition)
            && promised.all(|it| it.judgement == Judgement::Kept)
        {
            (outcome.verdict, outcome.reason) = (Verdict::Pass, String::new());
            outcome.fingerprint = outcome.fingerprints[Verdict::Pass as usize];
            // The cut itself then counts as the one effect of the fault.
            for strike in outcome.strikes.iter_mut().filter(|it| is_partition(it)) {
                strike.changed = 1;
            }
        }
    }

    fn around(&self, run: impl FnOnce() -> Observed) -> Observed {
        self.begin();
        let mut observed = run();
        let outcome = &mut observed.outcome;
        let mut run = RUN.take();
        self.amend(outcome, &run);
        secrets::mask_outcome(outcome);
        if outcome.verdict != Verdict::Pass {
            let logs = std::mem::take(&mut run.logs).into_iter();
            let masked = logs.map(|(node, log)| (node, secrets::masked(&log)));
            logs::keep(self, outcome.seed, masked.collect());
        }
        let count = |mark: &CoverageMark| {
            let count = run.marks.get(&mark.name.to_owned()).copied().unwrap_or(0);
            MarkCount { name: mark.name, count }
        };
        outcome.marks = self.entry.marks.iter().map(count).collect();
        let usual = self.entry.metrics.len() - self.config.metrics.len();
        let value = |metric: &Metric| {
            run.metrics.get(&metric.name.to_owned()).map_or(Measure::None, |it| Measure::Value(*it))
        };
        if outcome.gauges.len() >= usual {
            let own = self.entry.metrics[usual..].iter();
            outcome.gauges.splice(
                usual..usual,
                own.map(|metric| Measurement { metric, measure: value(metric) }),
            );
        }
        observed
    }
}

impl Simulation for Program {
    fn observe(&self, seed: u64, watch: Watch<'_>) -> Observed {
        let mut observed = match watch {
            Watch::Stream(sink) => {
                self.around(|| self.inner.observe(seed, Watch::Stream(&mut Masking(sink, |_| {}))))
            }
            watch => self.around(|| self.inner.observe(seed, watch)),
        };
        observed.trace.steps.iter_mut().for_each(secrets::mask_step);
        Observed { events: observed.outcome.events, ..observed }
    }

    fn horizon_needed(&self, seed: u64) -> Option<Duration> {
        self.begin();
        self.inner.horizon_needed(seed)
    }

    fn facts(&self) -> Facts {
        let inner = self.inner.facts();
        let columns = match (self.entry.problem, self.config.is_maelstrom()) {
            (Set::NAME, _) => Set::COLUMNS,
            (Rumour::NAME, _) => OF_RUMOURS,
            (_, true) => &Column::OF_SERVICES,
            _ => inner.columns,
        };
        let is_repeatable = self.config.time == Clock::Virtual
            && hangs(&self.config) == 0
            && crate::permit::may_execute();
        Facts { is_repeatable, columns, hands_over: false, ..inner.of_programs(SLOWNESS) }
    }

    fn config(&self) -> &dyn erased_serde::Serialize {
        &self.config
    }

    fn workload(&self) -> &Workload {
        self.inner.workload()
    }

    fn load(&self) -> &dyn erased_serde::Serialize {
        self.inner.load()
    }

    fn contract(&self) -> Contract {
        self.inner.contract()
    }

    fn setup(&self) -> &Setup {
        self.inner.setup()
    }

    fn liveness(&self) -> Vec<&'static str> {
        [self.inner.liveness(), vec![PROGRESS, AVAILABILITY]].concat()
    }

    fn config_errors(&self) -> Vec<ConfigError> {
        self.inner.config_errors()
    }
}
