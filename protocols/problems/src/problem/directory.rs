//! A replicated directory: entries with one writer each, of which every node shows the latest
//! version that it has.
//!
//! Client `c` sits at node `c mod n` and alone writes its keys, so the versions of a key are in
//! order and nothing has to be agreed on: what is left is that all come to show the newest version,
//! and that what was deleted stays so. That is the trouble of Demers et al., "Epidemic Algorithms
//! for Replicated Database Maintenance" (PODC 1987), section 2: absence is no news, so a deletion
//! needs a certificate (a tombstone), and who drops it too early hears of the old value again.

mod gauge;

use sim_core::gauge::Metric;
use sim_core::harm::{Count, Figure, Harm};
use sim_core::meaning::Meaning;
use sim_core::problem::ProblemGauge;
use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::checker::{Checker, Property, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::{ClientId, Cluster, NodeId, NodeSet, OpId};
use sim_core::map::{NodeMap, SortedMap};
use sim_core::meaning::{About, Column};
use sim_core::obligations::Obligations;
use sim_core::problem::{self, Answer, Problem, Promise, Span};
use sim_core::rng::{ChaCha, Random as _, Ratio};
use sim_core::time::{Duration, Time};
use sim_core::workload::{GivenOperation, Rate, Workload};

use super::properties::{liveness, safety};

/// A node shows only what the key's writer was asked to write.
pub const VALIDITY: &str = "validity";
/// Who has shown that a key is deleted shows no older value of it, in whatever life.
pub const NO_RESURRECTION: &str = "no_resurrection";
/// All nodes that stay come to show the newest version that any of them shows.
pub const CONVERGENCE: &str = "convergence";

/// A key, with its writer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Key {
    /// Who alone writes it.
    pub writer: ClientId,
    /// Which of the writer's keys it is.
    pub number: u32,
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.writer, self.number)
    }
}

/// The request: write this key, or delete it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Write {
    /// The key; its writer asks.
    pub key: Key,
    /// Whether it goes.
    pub deletes: bool,
}

impl Write {
    /// The version that this operation makes. Versions of one writer rise, and are never used
    /// twice; the version is also the value.
    pub const fn version(op: OpId) -> u32 {
        op.sequence + 1
    }
}

/// The indication: what the node shows from now on.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum EntryState {
    /// A key, by its newest version.
    Shows {
        /// The key.
        key: Key,
        /// The version.
        version: u32,
        /// Whether that version is a deletion.
        deleted: bool,
    },
    /// What was asked for was overtaken by a later write, and nothing changes.
    Overtaken,
}

/// Writes of the clients.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Load {
    /// Number of keys that each client writes, at least 1.
    pub keys: u32,
    /// Share of the writes that are deletions, `0%` to `100%`.
    pub deletions: Ratio,
}

impl Default for Load {
    fn default() -> Self {
        Self { keys: 4, deletions: Ratio::new(1, 3) }
    }
}

/// The problem.
#[derive(Clone, Copy, Debug)]
pub enum Directory {}

/// A client that writes its keys at random.
struct Writer {
    me: ClientId,
    load: Load,
}

impl problem::Client<Directory> for Writer {
    fn next(&mut self, rng: &mut ChaCha) -> Write {
        let number = rng.below(self.load.keys.into()) as u32;
        Write { key: Key { writer: self.me, number }, deletes: rng.chance(self.load.deletions) }
    }
}

impl Problem for Directory {
    const NAME: &'static str = "directory";
    const SUMMARY: &'static str =
        "a replicated directory: entries with one writer each, which reach all nodes";
    const PROPERTIES: &'static [&'static str] = &[VALIDITY, NO_RESURRECTION, CONVERGENCE];
    const SPAN: Span = Span::Outcome;
    const COLUMNS: &'static [Column] = &[
        Column::fixed("convergence time", "directory_convergence_ms", "no update"),
        Column::fixed("bytes", "bytes_sent", "none"),
        Column::MESSAGES,
    ];
    const HARMS: &'static [Harm] = &[
        Harm::new(
            "replicas that did not converge",
            Count::Unfinished("directory_convergence_ms"),
            "The replicas ended in different states",
        )
        .or_absent("All replicas converged"),
        Harm::new(
            "resurrected entries",
            Count::Violations(&[NO_RESURRECTION]),
            "Deleted entries returned",
        ),
        Harm::new(
            "invalid entries",
            Count::Violations(&[VALIDITY]),
            "A replica showed a value that nobody wrote",
        ),
    ];
    const FIGURES: &'static [Figure] = &[("directory_convergence_ms", "Convergence took {}")];
    const ABOUT: About = About {
        answers: "updates that spread later",
        metrics: &["directory_convergence_ms"],
        is_service: false,
    };
    const METRICS: &'static [Metric] = gauge::METRICS;
    const MEANINGS: &'static [Meaning] = gauge::MEANINGS;
    type Request = Write;
    type Indication = EntryState;
    type Load = Load;

    fn workload(cluster: Cluster) -> Workload {
        Workload {
            until: Some(Duration::from_secs(5)),
            ..Workload::open(cluster.n, Rate::per_second(20))
        }
    }

    fn load_error(load: &Load, _: Cluster) -> Option<(&'static str, String)> {
        (load.keys == 0).then(|| ("keys", "keys must be at least 1".to_owned()))
    }

    fn client(load: &Load, _: Cluster, me: ClientId) -> Box<dyn problem::Client<Self>> {
        Box::new(Writer { me, load: load.clone() })
    }

    /// A client writes keys of its own alone.
    fn given(operation: &GivenOperation) -> Result<Option<Write>, String> {
        let deletes = match operation.action.as_str() {
            "put" => false,
            "remove" => true,
            _ => return Err(operation.unknown_action(&["put", "remove"])),
        };
        let key = Key { writer: operation.client(), number: operation.key_below(u32::MAX)? };
        Ok(Some(Write { key, deletes }))
    }

    fn all_given(
        _: &Load,
        operations: &[(sim_core::id::OpId, &GivenOperation)],
    ) -> Vec<sim_core::problem::Given<Write>> {
        let advice = "use another key, or `crdt` with type = \"or-map\"";
        super::operation::of_single_writers::<Self>(operations, |_| true, advice)
    }

    fn gauge(_: &Load, _: Cluster) -> Option<ProblemGauge<Self>> {
        Some(Box::new(gauge::Versions::new()))
    }

    fn answer(_: &EntryState) -> Answer {
        Answer::Done
    }

    fn properties(_: Cluster, promise: &Promise) -> Vec<Property<Write, EntryState>> {
        promise.checked_by([
            safety(VALIDITY, Validity::default()),
            safety(NO_RESURRECTION, NoResurrection::default()),
            liveness(CONVERGENCE, Convergence::default()),
        ])
    }
}

/// A key as a node shows it.
#[derive(Clone, Copy)]
struct Sight {
    node: NodeId,
    at: Time,
    key: Key,
    version: u32,
    deleted: bool,
}

impl Sight {
    fn of(entry: &Entry<Write, EntryState>) -> Option<Self> {
        match entry.event {
            Event::Indicated {
                indication: EntryState::Shows { key, version, deleted }, ..
            } => Some(Self { node: entry.node, at: entry.at, key, version, deleted }),
            _ => None,
        }
    }
}

impl fmt::Display for Sight {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { node, at, key, version, deleted } = self;
        let how = if *deleted { "deleted" } else { "present" };
        // Attackers set the highest bit of a version.
        let version = if *version >= 1 << 31 {
            "a forged version".to_owned()
        } else {
            format!("version {version}")
        };
        write!(f, "{node} shows {key:?} as {how} in {version} at {at} s")
    }
}

/// Knows what writers were asked.
#[derive(Default)]
struct Validity {
    asked: SortedMap<(Key, u32), bool>,
}

impl Checker<Write, EntryState> for Validity {
    fn observe(&mut self, entry: &Entry<Write, EntryState>) -> Option<Witness> {
        if let Event::Requested { op, request, .. } = entry.event {
            self.asked.insert((request.key, Write::version(op)), request.deletes);
        }
        let sight = Sight::of(entry)?;
        match self.asked.get(&(sight.key, sight.version)) {
            Some(deletes) if *deletes == sight.deleted => None,
            Some(_) => Some(format!("{sight}, but the client had requested the opposite")),
            None => Some(format!("{sight}, but no client had requested it")),
        }
    }
}

/// Keeps the newest deletion of each key that each node has shown.
#[derive(Default)]
struct NoResurrection {
    deleted: SortedMap<(NodeId, Key), Sight>,
}

impl Checker<Write, EntryState> for NoResurrection {
    fn observe(&mut self, entry: &Entry<Write, EntryState>) -> Option<Witness> {
        let sight = Sight::of(entry)?;
        let place = (sight.node, sight.key);
        let before = self.deleted.get(&place);
        if let Some(before) = before
            && sight.version < before.version
        {
            return (!sight.deleted).then(|| format!("{before}, but {sight}"));
        }
        if sight.deleted {
            self.deleted.insert(place, sight);
        }
        None
    }
}

/// What a node showed last of a key.
#[derive(Clone, Copy)]
struct Shown {
    version: u32,
    deleted: bool,
    /// Whether it was in an earlier life: it has to show it again.
    is_past: bool,
}

/// A key, as nodes show it.
#[derive(Default)]
struct Versions {
    /// Each version that was newer than all before it, and when it was shown first.
    first: Vec<(u32, Time)>,
    nodes: NodeMap<Shown>,
    /// The nodes that show the last of these versions in their present life.
    holders: NodeSet,
}

impl Versions {
    /// The newest version that one of these nodes shows, or did before it restarted.
    fn newest(&self, among: &NodeSet) -> Option<Shown> {
        let shown = self.nodes.iter().filter(|(node, _)| among.contains(**node));
        shown.map(|(_, shown)| *shown).max_by_key(|shown| shown.version)
    }

    /// The oldest version that a node lacks, and since when; `None` if it shows the newest, be that nothing.
    fn lacks(&self, node: NodeId, newest: Shown) -> Option<(u32, Time)> {
        let shown = self.nodes.get(&node).filter(|shown| !shown.is_past);
        let has = shown.map_or(0, |shown| shown.version);
        let shows_nothing = shown.is_none_or(|shown| shown.deleted);
        if has >= newest.version || newest.deleted && shows_nothing {
            return None;
        }
        let later = self.first.iter().find(|(version, _)| *version > has);
        later.copied()
    }
}

/// Keeps what each node shows of each key.
#[derive(Default)]
struct Convergence {
    shown: SortedMap<Key, Versions>,
    /// When each node started last.
    booted: NodeMap<Time>,
}

impl Checker<Write, EntryState> for Convergence {
    fn observe(&mut self, entry: &Entry<Write, EntryState>) -> Option<Witness> {
        if matches!(entry.event, Event::Booted) {
            self.booted.insert(entry.node, entry.at);
            for versions in self.shown.values_mut() {
                versions.holders.remove(entry.node);
                if let Some(shown) = versions.nodes.get_mut(&entry.node) {
                    shown.is_past = true;
                }
            }
        }
        let Sight { node, at, key, version, deleted } = Sight::of(entry)?;
        let versions = self.shown.entry(key).or_default();
        versions.nodes.insert(node, Shown { version, deleted, is_past: false });
        if versions.first.last().is_none_or(|(last, _)| *last < version) {
            versions.first.push((version, at));
            versions.holders.clear();
        }
        match versions.first.last().is_some_and(|(last, _)| *last == version) {
            true => versions.holders.insert(node),
            false => versions.holders.remove(node),
        };
        None
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        let (at, owing) = (obligations.now(), obligations.owing().clone());
        for (key, versions) in &self.shown {
            if owing.is_subset(&versions.holders) {
                obligations.fulfilled(owing.len().into());
                continue;
            }
            let Some(newest) = versions.newest(&owing) else { continue };
            for node in owing.iter() {
                let Some((version, since)) = versions.lacks(node, newest) else {
                    obligations.fulfilled(1);
                    continue;
                };
                let since = self.booted.get(&node).copied().unwrap_or_default().max(since);
                obligations.owed(node, since, || {
                    format!(
                        "{key:?} is shown in version {version} or a newer one since {since} s, but \
                         {node} does not show it at {at} s"
                    )
                });
            }
        }
        true
    }

    fn is_settled(&self, core: &NodeSet) -> bool {
        self.shown.values().all(|versions| {
            let newest = versions.newest(core).map(|shown| shown.version);
            newest.is_none()
                || core.iter().all(|node| versions.nodes.get(&node).map(|it| it.version) == newest)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::bench::{Bench, end};
    use super::*;

    const KEY: Key = Key { writer: ClientId(0), number: 0 };

    type Happening = (u32, Event<Write, EntryState>);

    const fn asked(sequence: u32, deletes: bool) -> Happening {
        let op = OpId { client: ClientId(0), sequence };
        (0, Event::Requested { op, request: Write { key: KEY, deletes }, reached: true })
    }

    const fn shows(node: u32, version: u32, deleted: bool) -> Happening {
        let indication = EntryState::Shows { key: KEY, version, deleted };
        (node, Event::Indicated { answers: None, indication })
    }

    /// What is broken by a history with an event each second, seen a minute later.
    fn broken(history: &[Happening]) -> Vec<&'static str> {
        let mut bench = Bench::<Directory>::after(
            history.iter().map(|(node, event)| (*node, 0, event.clone())),
        );
        let end = end(60, Some(0), &[0, 1]);
        let is_settled = bench.is_settled(&end.core);
        let broken: Vec<_> = bench.conclude(&end).into_iter().map(|(name, _)| name).collect();
        assert_eq!(broken.contains(&CONVERGENCE), !is_settled);
        broken
    }

    #[test]
    fn a_deletion_that_all_come_to_show_is_accepted() {
        let story = [asked(0, false), shows(0, 1, false), shows(1, 1, false)];
        let end = [asked(1, true), shows(0, 2, true), shows(1, 2, true)];
        assert_eq!(broken(&[story, end].concat()), [""; 0]);
    }

    #[test]
    fn an_old_value_after_a_deletion_is_a_resurrection_and_a_newer_one_is_none() {
        let put = [asked(0, false), asked(1, true), asked(2, false)];
        let back = [shows(1, 2, true), shows(1, 1, false), shows(0, 1, false)];
        assert_eq!(broken(&[put.clone(), back].concat()), [NO_RESURRECTION]);
        let anew = [shows(1, 2, true), shows(1, 3, false), shows(0, 3, false)];
        assert_eq!(broken(&[put, anew].concat()), [""; 0]);
    }

    #[test]
    fn what_was_not_written_or_written_otherwise_is_not_valid() {
        let all = |version, deleted| [shows(0, version, deleted), shows(1, version, deleted)];
        assert_eq!(broken(&all(1, false)), [VALIDITY; 2]);
        let asked = [asked(0, false), asked(1, false)];
        assert_eq!(broken(&[asked, all(1, true)].concat()), [VALIDITY; 2]);
    }

    #[test]
    fn a_client_without_a_key_is_objected_to() {
        let key = |keys| {
            let load = Load { keys, ..Load::default() };
            Directory::load_error(&load, Cluster { n: 3 }).map(|(key, _)| key)
        };
        assert_eq!([0, 1].map(key), [Some("keys"), None]);
    }

    #[test]
    fn who_does_not_show_the_newest_has_not_converged() {
        assert_eq!(broken(&[asked(0, false), shows(0, 1, false)]), [CONVERGENCE]);
    }

    #[test]
    fn what_all_showed_is_owed_again_after_a_restart_a_newer_version_or_a_relapse() {
        let all = [
            asked(0, false),
            asked(1, false),
            asked(2, false),
            shows(0, 2, false),
            shows(1, 2, false),
        ];
        assert_eq!(broken(&all), [""; 0]);
        for last in [(1, Event::Booted), shows(0, 3, false), shows(1, 1, false)] {
            let history = all.iter().cloned().chain([last]).map(|(node, event)| (node, 0, event));
            let found = Bench::<Directory>::after(history).conclude(&end(60, Some(0), &[0, 1]));
            assert!(matches!(found[..], [(CONVERGENCE, _)]), "{found:?}");
        }
    }
}
