//! The real systems behind the presets. The module of each has its settings and their rules, what the model leaves out,
//! what was measured, and the reader of its files.

pub(crate) mod flag;
pub(crate) mod rules;
pub(crate) mod server_file;
pub(crate) mod deployment;
pub(crate) mod runs;
mod case;
pub(crate) mod difference;
mod trials;
pub(crate) mod reading;
mod others;

mod etcd;
mod consul;
mod cockroachdb;
mod memberlist;
mod serf;
mod cassandra;
mod riak;
mod sqs;
mod kubernetes;
mod cometbft;
mod sui;
mod kafka;
mod patroni;
mod sentinel;

use serde_json::Value as Json;
use sim_core::fault::{Fault, FaultSpec};
use sim_core::settings::Settings;
use sim_core::simulation::{Entry, Simulation};
use sim_core::time::Duration;

pub(crate) use self::cassandra::driver;
use self::difference::{Difference, Direction, Doubt, Figure, unsettled};
use self::flag::Flag;
#[cfg(feature = "command-line")]
pub(crate) use self::others::managed_by;
pub(crate) use self::others::without_preset;
use self::reading::Reading;
use self::rules::{Breaches, Follower, Followers, Remark, Sources};
use self::runs::Runs;
use self::trials::Trials;
use crate::base::diagnostic::clean;
use crate::base::key;
use crate::base::numbers::spoken;
use crate::base::values::text;
use crate::formats::configuration::Node;

pub(crate) const SYSTEMS: &[System] = &[
    etcd::SYSTEM,
    consul::SYSTEM,
    cockroachdb::SYSTEM,
    memberlist::SYSTEM,
    serf::SYSTEM,
    cassandra::SYSTEM,
    riak::SYSTEM,
    sqs::SYSTEM,
    kubernetes::SYSTEM,
    cometbft::SYSTEM,
    sui::SYSTEM,
    kafka::SYSTEM,
    patroni::SYSTEM,
    sentinel::SYSTEM,
];

/// The keys of primary-backup that describe a deployment.
const OF_DEPLOYMENTS: &str = "clients_reach first_leader voters leading_voter split_vote voter_quorum without_data lag lag_bytes replay_time priority sync_priority nosync";

/// The keys of Raft that a scenario chooses, or that a log does not have.
const OF_RAFT_USERS: &str =
    "first_leader leave_on_stop reads clock_drift_bound max_staleness ttl expiry";

/// A system that `like` names.
#[derive(Debug)]
pub(crate) struct System {
    pub(crate) name: &'static str,
    pub(crate) title: &'static str,
    /// The versions of the server and of its client whose sources the preset follows.
    pub(crate) versions: &'static str,
    /// Whether a cluster can have more machines than copies of its data.
    pub(crate) has_shards: bool,
    /// Whether a follower passes a request on to the leader.
    pub(crate) forwards: bool,
    /// The library or the call that its client follows.
    pub(crate) client: &'static str,
    /// The value of the key `client` that stands for it.
    client_kind: &'static str,
    /// The timeout of that client, if the protocol has no key for it.
    pub(crate) client_timeout: Option<Duration>,
    differences: &'static [Difference],
    /// The keys that the preset does not set, and whose defaults were compared with the system. Each agrees, or is among
    /// the differences.
    pub(crate) checked: &'static str,
    /// The keys that describe no default of the system: its users' work, or mechanisms that it lacks.
    pub(crate) not_applicable: &'static str,
    pub(crate) trials: Option<Trials>,

    /// Its settings under their own names.
    pub(crate) flags: &'static [Flag],
    /// Those of them that are also short names of keys, but mean something else to this system.
    pub(crate) own_words: &'static [&'static str],
    /// Finds them in the documents of its own files.
    pub(crate) reader: Option<fn(&[Node], &mut Reading)>,
    /// Derives values from the written settings of the protocol.
    followers: fn(&Json, &mut Followers<'_>),
    /// Finds the resolved settings of the protocol that the system would refuse.
    bounds: Option<fn(&Json, &mut Breaches)>,
    /// Corrects or explains the settings that its flags or its preset have set, once the nodes are known.
    pub(crate) adjust: fn(&mut Settings, &Sources<'_>) -> Option<Remark>,

    /// For how long a write can be unsynced, if its protocol has no setting for that.
    pub(crate) unsynced_millis: Option<f64>,
    /// For how long of that time even a kill loses it.
    pub(crate) volatile_millis: Option<f64>,
    /// Whether its unsynced writes are still in its own buffers, and not in the page cache.
    pub(crate) has_own_buffers: bool,
}

impl System {
    /// What a module need not state.
    const PLAIN: Self = Self {
        name: "",
        title: "",
        versions: "",
        has_shards: false,
        forwards: false,
        client: "",
        client_kind: "",
        client_timeout: None,
        differences: &[],
        checked: "",
        not_applicable: "",
        trials: None,
        flags: &[],
        own_words: &[],
        reader: None,
        followers: |_, _| {},
        bounds: None,
        adjust: |_, _| None,
        unsynced_millis: None,
        volatile_millis: None,
        has_own_buffers: false,
    };

    /// The flag with this name, in any letter case.
    pub(crate) fn flag(&self, name: &str) -> Option<&'static Flag> {
        self.flags.iter().find(|flag| flag.spelling(name).is_some())
    }

    /// The values that it derives from the `written` settings of the protocol. `preset` has its defaults.
    pub(crate) fn followers(&self, written: &Json, preset: &Json) -> Vec<Follower> {
        let mut followers = Followers { written, preset, all: Vec::new() };
        (self.followers)(written, &mut followers);
        followers.all
    }

    /// What it would refuse or do otherwise with the settings of a protocol, each with its key.
    pub(crate) fn breaches(&self, simulation: &dyn Simulation) -> Vec<(&'static str, String)> {
        let Some(bounds) = self.bounds else { return Vec::new() };
        let (protocol, mut breaches) = (key::protocol_of(simulation), Breaches::default());
        bounds(&protocol, &mut breaches);

        for (key, words) in &mut breaches.0 {
            *words = format!("{key} is {}, but {words}", text(&protocol[*key]));
        }
        breaches.0
    }

    /// All that the model leaves out, with the figures that each moves.
    pub(crate) fn differences(&self) -> Vec<String> {
        self.described(|_| true)
    }

    /// Those that can apply to a configuration, whatever its runs show.
    #[cfg(feature = "charts")]
    pub(crate) fn possible_differences(&self, runs: &Runs<'_>) -> Vec<String> {
        let mut runs = runs.clone();
        runs.outage = f64::INFINITY;
        self.described(|it| matches!(it.case, case::Circumstance::Minor) || it.case.holds(&runs))
    }

    fn described(&self, is_wanted: impl Fn(&Difference) -> bool) -> Vec<String> {
        let mut all = Vec::new();
        let is_general = |it: &&Difference| it.keys.is_empty() && !it.is_unknown;
        for difference in self.differences.iter().filter(is_general).filter(|it| is_wanted(it)) {
            let effects = difference.effects().join(", ");
            let effects = if effects.is_empty() { effects } else { format!(" ({effects})") };
            all.push(format!("Real {} {}{effects}.", self.title, difference.words));
        }
        all
    }

    /// What its files showed, and the differences that concern these runs.
    pub(crate) fn differences_in(&self, runs: &Runs<'_>) -> Vec<String> {
        let mut all = Vec::from_iter(runs.file.findings.iter().map(|it| clean(it)));
        let unknown = self.differences.iter().filter(|it| it.is_unknown);
        let unknown = Vec::from_iter(unknown.filter_map(|it| it.cause(runs)));
        all.extend(
            (!unknown.is_empty()).then(|| format!("Assumed, since {}.", unsettled(&unknown))),
        );

        for difference in self.differences.iter().filter(|it| !it.is_unknown) {
            let Some(cause) = difference.cause(runs) else { continue };
            let real = if difference.keys.is_empty() {
                "Real".to_owned()
            } else {
                format!("With {cause}, real")
            };
            all.push(format!("{real} {} {}.", self.title, difference.words));
        }
        if !runs.file.not_modelled.is_empty() {
            all.push(clean(&format!("Not modelled: {}.", runs.file.not_modelled.join(", "))));
        }
        all
    }

    /// How far the known differences can move a figure from its simulated `value`; `None` if none moves it. Their effects
    /// add up.
    pub(crate) fn doubt(
        &self,
        runs: &Runs<'_>,
        figure: Figure,
        direction: Direction,
        value: f64,
    ) -> Option<Doubt> {
        let (mut real, mut causes, mut unknown) = (value, Vec::new(), Vec::new());
        // What remains once all that is unknown is settled.
        let mut settled = value;
        for difference in self.differences {
            let Some(cause) = difference.cause(runs) else { continue };
            let moved = difference.moved(figure, direction, real, runs);
            if difference.is_unknown {
                // Each must be settled, so each is named, even where another has left no bound.
                let alone = difference.moved(figure, direction, value, runs);
                unknown.extend(alone.total_cmp(&value).is_ne().then_some(cause));
            } else {
                let before = settled;
                settled = difference.moved(figure, direction, before, runs);
                causes.extend(settled.total_cmp(&before).is_ne().then_some(cause));
            }
            real = moved;
        }
        let real = Some(real).filter(|it| it.is_finite() && *it > 0.0);
        let is_moved = !causes.is_empty() || !unknown.is_empty();
        is_moved.then_some(Doubt { causes, unknown, figure, direction, real })
    }

    /// The client and the start-up time, each with its path, as far as these faults depend on them.
    pub(crate) fn assumptions(&self, simulation: &dyn Simulation) -> Vec<(&'static str, String)> {
        let (protocol, faults) = (key::protocol_of(simulation), &simulation.setup().faults);
        let time = |key: &str| Some(spoken(rules::shortest(&protocol[key])?.as_millis_f64()));
        let restarts = |spec: &FaultSpec| match spec.fault {
            Fault::Crash { .. } => spec.lasts.is_some(),
            Fault::Restart { .. } | Fault::Churn { .. } | Fault::Deploy { .. } => true,
            _ => false,
        };

        let mut all = Vec::new();
        let client = match (protocol["client"].as_str(), driver(&protocol)) {
            (Some("polling") | None, driver) => driver,
            (Some(kind), _) if kind == self.client_kind => Some(self.client),
            (Some(_), _) => Some("client with a connection"),
        };
        if let Some((client, timeout)) =
            client.zip(time("request_timeout")).filter(|_| !faults.is_empty())
        {
            all.push(("protocol.client", format!("{client}, request timeout {timeout}")));
        }
        if let Some(start_up) = time("start_up").filter(|_| faults.iter().any(restarts)) {
            all.push(("protocol.start_up", format!("start-up {start_up}")));
        }
        all
    }

    /// Whether its preset was ever compared with a real cluster, and whether in all these set-ups.
    pub(crate) fn validation<'a>(
        &self,
        mut setups: impl Iterator<Item = &'a sim_core::setup::Setup>,
    ) -> String {
        let words = match &self.trials {
            None => "never compared with a real cluster",
            Some(trials) if setups.all(|setup| trials.cover(setup)) => {
                "compared with a real cluster in this set-up"
            }
            Some(_) => "compared with a real cluster, but not in this set-up",
        };
        format!("{} preset {words}", self.name)
    }
}

/// The protocol that the name of a system stands for: the first that has its preset.
pub(crate) fn protocol(system: &str) -> Option<&'static Entry> {
    find(system)?;
    let has_preset = |entry: &&Entry| entry.presets.iter().any(|preset| preset.name == system);
    crate::base::registry::entries().iter().find(has_preset)
}

/// The systems that can be named in place of a protocol.
pub(crate) fn names() -> Vec<&'static str> {
    SYSTEMS.iter().map(|system| system.name).filter(|name| protocol(name).is_some()).collect()
}

/// The system of a preset; `None` for one that follows a paper.
pub(crate) fn find(preset: &str) -> Option<&'static System> {
    SYSTEMS.iter().find(|system| system.name == preset)
}

/// The keys of a scenario file: the common ones, and a table for each system.
pub(crate) fn scenario_keys() -> impl Iterator<Item = &'static str> {
    crate::base::key::of_files().chain(SYSTEMS.iter().map(|system| system.name))
}

pub(crate) fn is_scenario_key(key: &str) -> bool {
    scenario_keys().any(|known| known == key)
}
