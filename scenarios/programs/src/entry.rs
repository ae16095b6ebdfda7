//! The registry entry of a program, which depends on its problem and on the marks and metrics that it claims.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use problems::problem::kv::Kv;
use problems::problem::rumour::Rumour;
use sim_core::coverage::CoverageMark;
use sim_core::edition::Edition;
use sim_core::gauge::{Measure, Metric};
use sim_core::outcome::Outcome;
use sim_core::protocol::{Contract, Premises};
use sim_core::report::Section;
use sim_core::settings::{ConfigError, Settings, SettingsError};
use sim_core::setup::Setup;
use sim_core::simulation::{Entry, Simulation};
use sim_core::time::Duration;
use sim_core::trace::Trace;
use sim_core::workload::Workload;

use crate::config::{Clock, Config, Kind, digests};
use crate::counter::Counter;
use crate::hosted::PROGRESS;
use crate::node::Node;
use crate::process::hangs;
use crate::replies::Replies;
use crate::run::RUN;
use crate::transactions::Transactions;

/// An exchange with Python takes about so many times as long as an event of Raft.
const SLOWNESS: u64 = 300;

const fn plain(kind: Option<Kind>) -> Entry {
    match kind {
        Some(Kind::Echo | Kind::UniqueIds) => Entry::of::<Node<Replies>>(),
        Some(Kind::Broadcast | Kind::GSet) => Entry::of::<Node<Rumour>>(),
        Some(Kind::GCounter) => Entry::of::<Node<Counter<false>>>(),
        Some(Kind::PnCounter) => Entry::of::<Node<Counter<true>>>(),
        Some(Kind::TxnListAppend) => Entry::of::<Node<Transactions<true>>>(),
        Some(Kind::TxnRwRegister) => Entry::of::<Node<Transactions<false>>>(),
        Some(Kind::Kv) | None => Entry::of::<Node<Kv>>(),
    }
}

/// The entry for this `[protocol]`. What is wrong with it is told when it is built.
pub fn entry(protocol: &Settings) -> &'static Entry {
    type Key = (Option<Kind>, [Vec<String>; 2]);
    static KNOWN: Mutex<BTreeMap<Key, &Entry>> = Mutex::new(BTreeMap::new());
    let kind = protocol.get("problem").and_then(|it| it.read().ok());
    let names = ["marks", "metrics"]
        .map(|key| protocol.get(key).and_then(|it| it.read().ok()).unwrap_or_default());
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    known.entry((kind, names)).or_insert_with_key(|(kind, [marks, metrics])| {
        let plain = plain(*kind);
        let marks = marks
            .iter()
            .map(|name| CoverageMark::named(name.clone().leak(), "claimed by the program"));
        let metric = |name: &String| Metric {
            name: name.clone().leak(),
            summary: "highest value that a node claimed",
            may_be_censored: false,
        };
        Box::leak(Box::new(Entry {
            properties: [plain.properties, &[PROGRESS]].concat().leak(),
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
    let inner = (plain(config.problem).build)(protocol, workload, setup)?;
    config.files =
        digests(&config.folder, &config.command).into_iter().chain(config.files).collect();
    Ok(Box::new(Program { inner, config, entry: entry(protocol) }))
}

/// An experiment whose runs each begin with new services, and end with what was claimed.
struct Program {
    inner: Box<dyn Simulation>,
    config: Config,
    entry: &'static Entry,
}

impl Program {
    fn around<T>(&self, run: impl FnOnce() -> (Outcome, T)) -> (Outcome, T) {
        RUN.take();
        let (mut outcome, more) = run();
        let run = RUN.take();
        let count = |mark: &CoverageMark| {
            (mark.name, run.marks.get(&mark.name.to_owned()).copied().unwrap_or(0))
        };
        outcome.marks = self.entry.marks.iter().map(count).collect();
        let usual = self.entry.metrics.len() - self.config.metrics.len();
        let value = |metric: &Metric| {
            run.metrics.get(&metric.name.to_owned()).map_or(Measure::None, |it| Measure::Value(*it))
        };
        if outcome.gauges.len() >= usual {
            outcome
                .gauges
                .splice(usual..usual, self.entry.metrics[usual..].iter().map(|it| (it, value(it))));
        }
        (outcome, more)
    }
}

impl Simulation for Program {
    fn run(&self, seed: u64) -> Outcome {
        self.around(|| (self.inner.run(seed), ())).0
    }

    fn trace(&self, seed: u64) -> (Outcome, Trace) {
        self.around(|| self.inner.trace(seed))
    }

    fn sections(&self, seed: u64) -> (Outcome, Vec<Section>) {
        self.around(|| self.inner.sections(seed))
    }

    fn run_with_contents(&self, seed: u64) -> (Outcome, u64) {
        self.around(|| self.inner.run_with_contents(seed))
    }

    fn horizon_needed(&self, seed: u64) -> Option<Duration> {
        RUN.take();
        self.inner.horizon_needed(seed)
    }

    fn is_repeatable(&self) -> bool {
        self.config.time == Clock::Virtual && hangs(&self.config) == 0
    }

    fn slowness(&self) -> u64 {
        SLOWNESS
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

    fn premises(&self) -> Premises {
        self.inner.premises()
    }

    fn setup(&self) -> &Setup {
        self.inner.setup()
    }

    fn edition(&self) -> Edition {
        self.inner.edition()
    }

    fn set_edition(&mut self, edition: Edition) {
        self.inner.set_edition(edition);
    }

    fn columns(&self) -> &'static [sim_core::meaning::Column] {
        self.inner.columns()
    }

    fn liveness(&self) -> Vec<&'static str> {
        [self.inner.liveness(), vec![PROGRESS]].concat()
    }

    fn config_errors(&self) -> Vec<ConfigError> {
        self.inner.config_errors()
    }
}
