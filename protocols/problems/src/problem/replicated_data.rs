//! Replicated data types (CRDTs): every replica accepts updates locally, and all converge to the
//! same value.
//!
//! Strong eventual consistency (Shapiro, Preguiça, Baquero and Zawirski, "Conflict-free Replicated
//! Data Types", 2011, section 2): replicas that have seen the same updates show the same value, and
//! every update reaches everybody. That alone is met by a replica that throws everything away, so
//! the value must also be what the updates mean. Each replica tells which update it made and what
//! it had seen by then, and after each change what it has seen and what it shows; from this history
//! the checkers work out, type by type, what it has to show.
//!
//! Client `c` sits at node `c mod n`, its replica, and draws updates that fit any type.

mod text;
mod meaning;
mod checkers;
mod lag;
mod steps;
mod gauge;
mod order;
mod version;
#[cfg(test)]
mod histories;

pub use text::{Glyph, Piece, Text};
pub use version::{Dot, VersionVector};

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::checker::Property;
use sim_core::digest::Digest;
use sim_core::gauge::{Curve, Metric};
use sim_core::groups::Group;
use sim_core::harm::{Count, Figure, Harm};
use sim_core::history::{Entry, Event};
use sim_core::id::{ClientId, Cluster, NodeId};
use sim_core::meaning::{About, Column, Meaning};
use sim_core::problem::{self, Answer, Problem, ProblemGauge, Promise, ReportInput, Span};
use sim_core::report::Section;
use sim_core::rng::{ChaCha, Random as _, Ratio};
use sim_core::time::Duration;
use sim_core::workload::{GivenOperation, Rate, Retry, Workload};

use super::properties::{liveness, safety};
use super::step::{self, ReadThenWrite, Step};

/// Replicas that have seen the same updates show the same value.
pub const STRONG_CONVERGENCE: &str = "strong_convergence";
/// What is shown is what the updates that were seen mean.
pub const MEANING: &str = "meaning";
/// Who has seen an update has seen all that its maker had seen, and no life unsees any.
pub const CAUSALITY: &str = "causality";
/// One order of all characters agrees with every text that was shown and with every insertion: the
/// strong list specification (Attiya et al., "Specification and Complexity of Collaborative Text
/// Editing", 2016, section 3).
pub const LIST_ORDER: &str = "list_order";
/// Every update that a correct replica made or has seen reaches every correct replica.
pub const CONVERGENCE: &str = "convergence";

/// What a client asks of its replica.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub enum Request {
    /// To show what it has.
    Read,
    /// To make this update.
    Make(Update),
    /// To make an update that fits its type, out of this.
    Draw(Draft),
}

/// An update as a client means it.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub enum Update {
    /// Adds to a counter, or takes off it.
    Count(i64),
    /// Adds an item.
    Add(Item),
    /// Removes an item.
    Remove(Item),
    /// Removes all that a key holds.
    RemoveKey(u32),
    /// Writes a register.
    Write(u64),
    /// Edits a text, a patch after the other.
    Edit(Vec<Patch>),
}

/// An element of a set that a key holds. A plain set holds all its elements at key 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub struct Item {
    /// The key.
    pub key: u32,
    /// The element.
    pub element: u32,
}

/// One change of a text.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub struct Patch {
    /// Before which visible character, from 0; beyond the last one it counts on from the first.
    pub at: u32,
    /// How many characters go, from there on, as far as there are any.
    pub delete: u32,
    /// What comes there.
    pub insert: String,
}

impl Patch {
    fn of((at, delete, insert): &(u32, u32, String)) -> Self {
        Self { at: *at, delete: *delete, insert: insert.clone() }
    }
}

/// Draws of which any type makes an update of its own.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Draft {
    /// Whether it removes, subtracts or deletes, where the type can.
    pub removes: bool,
    /// Which item.
    pub item: Item,
    /// What is written, added, or where a text is edited.
    pub number: u64,
}

/// The name of one character: the greater the counter, the later it was typed, as far as the
/// typist knew.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct CharacterId {
    /// Above the counters of all characters that its typist knew.
    pub counter: u32,
    /// Its typist.
    pub node: NodeId,
}

/// What an update did, whatever the protocol made of it.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub enum Action {
    /// Counted by so much.
    Count(i64),
    /// Added an item.
    Add(Item),
    /// Removed an item as far as it was seen.
    Remove(Item),
    /// Removed a key as far as it was seen.
    RemoveKey(u32),
    /// Wrote a register.
    Write {
        /// What.
        value: u64,
        /// When, by the writer's clock, in nanoseconds; later than all writes that it had seen.
        time: u64,
    },
    /// Edited a text, a patch after the other.
    Edit(Vec<Edit>),
}

/// What one patch did.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub struct Edit {
    /// The visible character to the left of the insertion, when it was made.
    pub left: Option<CharacterId>,
    /// The visible character to the right of the insertion, when it was made.
    pub right: Option<CharacterId>,
    /// What was inserted, from left to right.
    pub inserted: Vec<(CharacterId, char)>,
    /// What was deleted.
    pub deleted: Vec<CharacterId>,
}

/// What a replica shows.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub enum Value {
    /// A counter.
    Count(i64),
    /// The elements of a set.
    Set(BTreeSet<u32>),
    /// What each key of a map holds; no key holds nothing.
    Map(BTreeMap<u32, BTreeSet<u32>>),
    /// The last write.
    Latest(Option<u64>),
    /// All writes that none overwrote, in ascending order.
    Siblings(Vec<u64>),
    /// A text.
    Text(Text),
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let set = |items: &BTreeSet<u32>| {
            format!("{{{}}}", items.iter().map(u32::to_string).collect::<Vec<_>>().join(", "))
        };
        match self {
            Self::Count(count) => write!(f, "{count}"),
            Self::Set(items) => f.write_str(&set(items)),
            Self::Map(keys) if keys.is_empty() => f.write_str("{}"),
            Self::Map(keys) => {
                let entries = keys.iter().map(|(key, items)| format!("k{key}: {}", set(items)));
                f.write_str(&entries.collect::<Vec<_>>().join(", "))
            }
            Self::Latest(None) => f.write_str("nothing"),
            Self::Latest(Some(value)) => write!(f, "{value}"),
            Self::Siblings(values) => write!(f, "{values:?}"),
            Self::Text(text) => {
                let text: String = text.iter().map(|(_, character)| character).collect();
                write!(f, "{text:?}")
            }
        }
    }
}

impl Value {
    /// A digest that is the same for equal values; that of a text is known without a look at all its
    /// characters.
    fn digest(&self) -> u64 {
        match self {
            Self::Text(text) => Digest::of(&text.digest()),
            value => Digest::of(value),
        }
    }

    /// Whether both show the same. Texts are compared by their digests.
    fn is_same(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Text(text), Self::Text(other)) => text.digest() == other.digest(),
            _ => self == other,
        }
    }
}

/// What a replica tells its application.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub enum Indication {
    /// An update was made; after a reboot it may be told again.
    Updated(Updated),
    /// The replica shows this now.
    View {
        /// What it has seen.
        seen: VersionVector,
        /// What it shows.
        value: Value,
    },
    /// The update was not made: the type has none like it, or the replica lost count of its own
    /// updates.
    Refused,
}

/// An update that was made.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub struct Updated {
    /// Which one.
    pub dot: Dot,
    /// What its maker had seen by then, all its own earlier updates among it.
    pub seen: VersionVector,
    /// What it did.
    pub action: Action,
}

/// Requests of the clients: reads and updates, and the elements that they use.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Load {
    /// Share of requests that only read, `0%` to `100%`.
    pub reads: Ratio,
    /// Share of updates that remove, subtract or delete, if the type supports it, `0%` to `100%`.
    #[schemars(extend("x-needs" = "type=pn-counter,or-set,or-map,rga"))]
    pub removes: Ratio,
    /// Number of keys of a map, at least 1.
    #[schemars(extend("x-needs" = "type=or-map"))]
    pub keys: u32,
    /// Number of different elements that sets and maps draw from, at least 1.
    #[schemars(extend("x-needs" = "type=g-set,or-set,or-map,rga"))]
    pub elements: u32,
    /// What an agent does around each model call. A scenario with `thinking` assumes `read-write`, unless it describes
    /// the requests itself. Only a key–value store has `compare-and-set`, `lock` and `append`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub step: Option<Step>,
}

impl Default for Load {
    fn default() -> Self {
        Self {
            reads: Ratio::new(1, 10),
            removes: Ratio::new(3, 10),
            keys: 3,
            elements: 12,
            step: None,
        }
    }
}

/// The problem.
#[derive(Clone, Copy, Debug)]
pub enum ReplicatedData {}

impl Load {
    fn error(&self, _: Cluster) -> Option<(&'static str, String)> {
        let none = |count: u32| count == 0;
        let reason = |key: &str| format!("{key} must be at least 1");
        match (none(self.keys), none(self.elements)) {
            (true, _) => Some(("keys", reason("keys"))),
            (_, true) => Some(("elements", reason("elements"))),
            _ => None,
        }
    }
}

impl Problem for ReplicatedData {
    const NAME: &'static str = "replicated_data";
    const SUMMARY: &'static str =
        "replicated data types: replicas accept updates locally and converge";
    const SPAN: Span = Span::Outcome;
    const COLUMNS: &'static [Column] = &[
        Column::fixed("convergence time", "convergence_ms", "no update"),
        Column::fixed("longest lag", "replica_lag_ms", "no update"),
        Column::fixed("bytes per update", "bytes_per_update", "no update"),
        Column::occasional("updates discarded", "updates_discarded_count"),
        Column::occasional("updates lost", "updates_lost_count").as_mean(),
    ];
    const HARMS: &'static [Harm] = &[
        Harm::new(
            "diverging replicas",
            Count::Violations(&[STRONG_CONVERGENCE]),
            "Replicas with the same updates differed",
        ),
        Harm::new(
            "invalid states",
            Count::Violations(&[MEANING, CAUSALITY, LIST_ORDER]),
            "A replica showed a state that the updates do not explain",
        ),
        Harm::new(
            "replicas that did not converge",
            Count::Unfinished("convergence_ms"),
            "The replicas ended in different states",
        )
        .or_absent("All replicas converged"),
        Harm::new(
            "lost updates",
            Count::Runs("updates_lost_count"),
            "Updates that only crashed replicas had were lost",
        ),
        step::HARM,
        Harm::new(
            "overwritten writes",
            Count::Runs("updates_discarded_count"),
            "Writes were overwritten by concurrent ones",
        ),
    ];
    const FIGURES: &'static [Figure] = &[("convergence_ms", "Convergence took {}")];
    const ABOUT: About = About {
        answers: "updates that spread later",
        metrics: &["convergence_ms"],
        is_service: false,
    };
    type Request = Request;
    type Indication = Indication;
    type Load = Load;

    fn workload(cluster: Cluster) -> Workload {
        Workload {
            until: Some(Duration::from_secs(5)),
            retry: Retry::Never,
            ..Workload::open(cluster.n, Rate::per_second(40))
        }
    }

    fn client(load: &Load, _: Cluster, client: ClientId) -> Box<dyn problem::Client<Self>> {
        Box::new(Drafter { load: load.clone(), client, count: 0 })
    }

    fn clients(load: &Load, cluster: Cluster, count: u32) -> Vec<Box<dyn problem::Client<Self>>> {
        let clients = (0..count).map(ClientId);
        if Step::of(load.step).is_none() {
            return clients.map(|client| Self::client(load, cluster, client)).collect();
        }

        let updates = Load { reads: Ratio::NEVER, ..load.clone() };
        clients
            .map(|client| {
                ReadThenWrite::around(Self::client(&updates, cluster, client), |_| Request::Read)
            })
            .collect()
    }

    fn load_error(load: &Load, cluster: Cluster) -> Option<(&'static str, String)> {
        load.error(cluster).or_else(|| load.step?.error_without_compare())
    }

    fn columns(load: &Load) -> &'static [Column] {
        const OF_STEPS: &[Column] = &step::columns(ReplicatedData::COLUMNS[0]);
        if Step::of(load.step).is_some() { OF_STEPS } else { Self::COLUMNS }
    }

    fn given(operation: &GivenOperation) -> Result<Option<Request>, String> {
        let element = |value: i64| u32::try_from(value).map_err(|_| not_an_element(value));
        let value = || operation.value.ok_or_else(|| needs_value(operation));
        // A set without keys has all elements under one.
        let key = match operation.action.as_str() {
            "put" => operation.key_below(u32::MAX)?,
            _ => operation.key.unwrap_or_default(),
        };
        let update = match operation.action.as_str() {
            "read" => return Ok(Some(Request::Read)),
            "add" | "put" => Update::Add(Item { key, element: element(value()?)? }),
            "remove" => match operation.value {
                Some(value) => Update::Remove(Item { key, element: element(value)? }),
                None => Update::RemoveKey(operation.key_below(u32::MAX)?),
            },
            "count" => Update::Count(value()?),
            "write" => Update::Write(element(value()?)?.into()),
            "edit" => Update::Edit(operation.patches.iter().map(Patch::of).collect()),
            _ => {
                let known = ["read", "add", "put", "remove", "count", "write", "edit"];
                return Err(operation.unknown_action(&known));
            }
        };
        Ok(Some(Request::Make(update)))
    }

    fn all_given(
        _: &Load,
        operations: &[(sim_core::id::OpId, &GivenOperation)],
    ) -> Vec<problem::Given<Request>> {
        let mut first = None;
        let requests = operations.iter().map(|(_, operation)| match Self::given(operation)? {
            Some(Request::Make(Update::Count(_) | Update::Write(_) | Update::Edit(_)))
                if operation.key.is_some_and(|key| key != *first.get_or_insert(key)) =>
            {
                Err("this is a second key, but a run has one counter, register or text".to_owned())
            }
            request => Ok(request),
        });
        requests.collect()
    }

    fn report(run: ReportInput<'_, Self>) -> Vec<Section> {
        vec![Section::new("State at the end").text(last_states(run.history))]
    }

    fn answer(indication: &Indication) -> Answer {
        match indication {
            Indication::Updated(_) | Indication::View { .. } => Answer::Done,
            Indication::Refused => Answer::Refused,
        }
    }

    const PROPERTIES: &'static [&'static str] =
        &[STRONG_CONVERGENCE, MEANING, CAUSALITY, LIST_ORDER, CONVERGENCE];

    fn properties(_: Cluster, promise: &Promise) -> Vec<Property<Request, Indication>> {
        promise.checked_by([
            safety(STRONG_CONVERGENCE, checkers::StrongConvergence::default()),
            safety(MEANING, checkers::Meaningful::default()),
            safety(CAUSALITY, checkers::Causality::default()),
            safety(LIST_ORDER, order::ListOrder::default()),
            liveness(CONVERGENCE, checkers::Convergence::default()),
        ])
    }

    const GROUPS: &'static [Group] = &[Group::Calls, Group::Failures, Group::Providers];
    const METRICS: &'static [Metric] = gauge::METRICS;
    const MEANINGS: &'static [Meaning] = gauge::MEANINGS;
    const CURVES: &'static [Curve] = gauge::CURVES;

    fn gauge(load: &Load, cluster: Cluster) -> Option<ProblemGauge<Self>> {
        let mut gauge = gauge::Replicas::new(cluster);
        gauge.steps = Step::of(load.step).map(|_| Default::default());
        Some(Box::new(gauge))
    }
}

fn needs_value(operation: &GivenOperation) -> String {
    format!("`{}` needs a value, such as value = 1", operation.action)
}

fn not_an_element(value: i64) -> String {
    format!("value is {value}, but must be from 0 to {}", u32::MAX)
}

/// What each node showed last, with nodes that showed the same beside each other.
fn last_states(history: &[Entry<Request, Indication>]) -> String {
    let mut last = sim_core::map::SortedMap::<NodeId, &Value>::new();
    for entry in history {
        if let Event::Indicated { indication: Indication::View { value, .. }, .. } = &entry.event {
            last.insert(entry.node, value);
        }
    }
    let mut shown: Vec<(String, Vec<String>)> = Vec::new();
    for (node, value) in last {
        let value = value.to_string();
        match shown.iter_mut().find(|(known, _)| *known == value) {
            Some((_, nodes)) => nodes.push(node.to_string()),
            None => shown.push((value, vec![node.to_string()])),
        }
    }
    let lines = shown.into_iter().map(|(value, nodes)| format!("{}: {value}", nodes.join(", ")));
    match lines.collect::<Vec<_>>() {
        lines if lines.is_empty() => "No update was made.".into(),
        lines => lines.join("; "),
    }
}

/// A client that draws what it asks for.
struct Drafter {
    load: Load,
    client: ClientId,
    count: u32,
}

impl problem::Client<ReplicatedData> for Drafter {
    fn next(&mut self, rng: &mut ChaCha) -> Request {
        if rng.chance(self.load.reads) {
            return Request::Read;
        }
        // No two clients write the same number.
        let number = rng.below(1 << 16) << 40
            | u64::from(self.client.0) << 24
            | u64::from(self.count & 0xff_ffff);
        self.count += 1;
        Request::Draw(Draft {
            removes: rng.chance(self.load.removes),
            item: Item {
                key: rng.below(self.load.keys.into()) as u32,
                element: rng.below(self.load.elements.into()) as u32,
            },
            number,
        })
    }
}
