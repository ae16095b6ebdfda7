//! Workload: number of clients, request rate, timeouts and retries.
//!
//! What is asked belongs to the problem; this is only the pace. With a `rate` the loop is open:
//! requests come when they are due, whether or not earlier ones were answered, and latency counts
//! from the intended start. Without one the loop is closed: a client asks again when it was
//! answered and has thought.

use std::fmt;
use std::str::FromStr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::interface::groups::Groups;
use crate::values::id::{ClientId, Cluster, NodeId, OpId};
use crate::values::notation::decimal;
use crate::values::order::Order as _;
use crate::values::settings::{Settings, SettingsError, Value};
use crate::values::time::{Duration, DurationRange};

/// A rate per second, from 0.001/s to 10⁹/s, written as `200/s`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Rate {
    thousandths_per_second: u64,
}

impl Rate {
    /// Returns a rate of `count` per second, from 1 to 10⁹.
    pub const fn per_second(count: u64) -> Self {
        Self { thousandths_per_second: count * 1_000 }
    }

    /// Returns the mean time between two requests of a client, if `clients` clients share the rate,
    /// rounded down to nanoseconds.
    pub fn interval(self, clients: u32) -> Duration {
        let nanos = 1_000_000_000_000 * u128::from(clients);
        let interval = nanos / u128::from(self.thousandths_per_second.max(1));
        Duration::from_nanos(u64::try_from(interval).unwrap_or(u64::MAX))
    }

    pub(crate) fn in_a_second(self) -> f64 {
        self.thousandths_per_second as f64 / 1e3
    }
}

impl FromStr for Rate {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        text.strip_suffix("/s")
            .and_then(|number| decimal(number.trim(), 1_000))
            .filter(|thousandths| (1..=1_000_000_000_000).contains(thousandths))
            .map(|thousandths_per_second| Self { thousandths_per_second })
            .ok_or_else(|| {
                format!(
                    "`{text}` is not a rate: write a number per second, such as \"200/s\" (0.001/s \
                     to 10^9/s)"
                )
            })
    }
}

impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.thousandths_per_second / 1_000, self.thousandths_per_second % 1_000) {
            (whole, 0) => write!(f, "{whole}/s"),
            (whole, part) => write!(f, "{}/s", format!("{whole}.{part:03}").trim_end_matches('0')),
        }
    }
}

crate::text_notation!(
    Rate,
    "a rate, such as \"200/s\"",
    "Rate per second.",
    r"^[0-9]+(\.[0-9]+)? */s$",
    &["200/s", "0.5/s"]
);

/// Distribution of request arrivals in an open loop.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Arrivals {
    /// Evenly spaced; the clients take turns.
    Even,
    /// Poisson process.
    Poisson,
}

/// Retry policy of clients after a timeout.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Retry {
    /// No retries.
    Never,
    /// Retry at the same node.
    Same,
    /// Retry at the next node, or at the one named in a redirect.
    Next,
}

/// Where the clients are.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ClientsAt {
    /// On the network, spread evenly over the regions; without regions, one link away from every
    /// node.
    Network,
    /// At a node, with no network between: client `c` is at node `c mod n`.
    Node,
}

/// Node that a client asks first.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Asks {
    /// The node that answered last, or that a redirect named; before that, the nearest node.
    Leader,
    /// The nearest node.
    Nearest,
    /// Each node in turn.
    Any,
}

/// Returns the node nearest to a client on the network. Clients are spread evenly over the regions,
/// and those of a region, which is one of so many, over its nodes.
pub(crate) fn nearest(
    region: Option<&Vec<NodeId>>,
    regions: usize,
    cluster: Cluster,
    client: ClientId,
) -> NodeId {
    match region.filter(|nodes| !nodes.is_empty()) {
        Some(nodes) => nodes[client.0 as usize / regions.max(1) % nodes.len()],
        None => NodeId(client.0 % cluster.n),
    }
}

/// What becomes of a request at a node that does not lead, but knows the leader.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Followers {
    /// The client is redirected to the leader.
    Redirect,
    /// The request is forwarded to the leader, which answers the client.
    Forward,
}

/// An operation that a scenario gives: who asks what, and when. The problem says what it can ask, and
/// which of the other keys it needs.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GivenOperation {
    /// Time of the request.
    pub at: Duration,
    /// Client that makes the request, by its number; default: the number of `node`, or else 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client: Option<u32>,
    /// Node that is asked first; default: by `asks`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<NodeId>,
    /// What is requested, such as "put" or "remove".
    #[serde(rename = "do")]
    pub action: String,
    /// Key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<u32>,
    /// Element, or number to write or to add.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<i64>,
    /// Value that a compare-and-set expects; default: that the key has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expect: Option<i64>,
    /// Consistency level, such as "quorum".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub level: Option<String>,
    /// Changes of a text, each as position, number of deleted characters, and inserted text.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub patches: Vec<(u32, u32, String)>,
}

impl GivenOperation {
    /// Returns the client that makes the request.
    pub fn client(&self) -> ClientId {
        ClientId(self.client.or(self.node.map(|node| node.0)).unwrap_or_default())
    }

    /// Returns the key, which must be below `most`.
    ///
    /// # Errors
    /// If there is none, or too great a one.
    pub fn key_below(&self, most: u32) -> Result<u32, String> {
        match self.key {
            None => Err(format!("`{}` needs a key, such as key = 0", self.action)),
            Some(key) if key >= most => Err(format!("key is {key}, but must be below {most}")),
            Some(key) => Ok(key),
        }
    }

    /// Returns the error that `action` is none of these.
    pub fn unknown_action(&self, known: &[&str]) -> String {
        let known: Vec<String> = known.iter().map(|name| format!("\"{name}\"")).collect();
        format!("do is \"{}\", but must be {}", self.action, known.join(" or "))
    }
}

macro_rules! pace {
    ($($(#[$attribute:meta])* $key:ident: $type:ty,)*) => {
        /// Workload of the clients: their number, rate, timeout and retries.
        #[derive(Clone, Debug, Serialize, JsonSchema)]
        pub struct Workload {
            /// The keys that only some problems have.
            #[serde(skip)]
            pub groups: Groups,
            $($(#[$attribute])* pub $key: $type,)*
        }

        /// The general keys of `[workload]`; each one overrides the problem's default.
        #[derive(Clone, Debug, Default, Deserialize)]
        #[serde(deny_unknown_fields)]
        pub struct Pace {
            $($key: Option<$type>,)*
        }

        impl Pace {
            /// The names of the keys.
            pub const KEYS: &'static [&'static str] = &[$(stringify!($key)),*];

            /// Returns the workload with these keys overridden.
            pub fn over(self, base: Workload) -> Workload {
                Workload { groups: base.groups, $($key: self.$key.unwrap_or(base.$key)),* }
            }
        }
    };
}

pace! {
    /// Number of clients, from 1 to a million.
    clients: u32,
    /// Request rate of all clients together (open loop), or "none" (closed loop); default: "none" if `think` is
    /// set, or else the problem's.
    rate: Option<Rate>,
    /// Distribution of request arrivals in an open loop.
    arrivals: Arrivals,
    /// Think time in a closed loop, between an answer and the next request.
    think: Duration,
    /// Time of the first request.
    start: Duration,
    /// Time until a client has its first request, drawn for each: agents think before they answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    ready_after: Option<DurationRange>,
    /// Time of the last possible request; default: the end of the run.
    until: Option<Duration>,
    /// Maximum number of requests of all clients together; default: no limit.
    requests: Option<u32>,
    /// Client timeout before a retry, above 0; in the availability timeline, later answers count as
    /// none.
    timeout: Duration,
    /// Retry policy after a timeout.
    retry: Retry,
    /// Where the clients are; default: on the network, but at its node for a client that asks no
    /// other.
    clients_at: ClientsAt,
    /// Node that a client on the network asks first.
    asks: Asks,
    /// What becomes of a request at a node that does not lead.
    followers: Followers,
    /// Time within which an operation is to be answered, counted from its intended start; default:
    /// `timeout`.
    deadline: Option<Duration>,
    /// Operations that are requested, instead of drawn ones: a list, or the name of a file with it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    operations: Vec<GivenOperation>,
}

impl Pace {
    /// Reads the general keys. `rate = "none"`, or `think` without a rate, lifts the problem's default rate.
    pub(crate) fn read(keys: &Settings) -> Result<Self, SettingsError> {
        let is_closed = match keys.get("rate") {
            Some(rate) => matches!(&rate.value, Value::Text(text) if text == "none"),
            None => keys.get("think").is_some(),
        };
        if !is_closed {
            return keys.read();
        }
        let (_, others) = keys.split(&["rate"]);
        Ok(Self { rate: Some(None), ..others.read()? })
    }

    /// Returns the workload of a scenario. Clients are on the network where they ask several nodes, or
    /// are nodes of their own; the user of one node is there. Each of so many regions has as many clients as
    /// the others.
    pub(crate) fn of_scenario(mut self, base: Workload, are_nodes: bool, regions: u32) -> Workload {
        let is_remote = are_nodes || base.retry == Retry::Next;
        let place = if is_remote { ClientsAt::Network } else { ClientsAt::Node };
        self.clients_at.get_or_insert(place);
        if let Some(last) = self.operations.iter().flatten().map(|it| it.client().0).max() {
            self.clients.get_or_insert(last.saturating_add(1));
        }
        if is_remote && base.requests.is_none() && regions > 1 {
            self.clients.get_or_insert(base.clients.next_multiple_of(regions));
        }
        self.over(base)
    }
}

impl Workload {
    /// Returns a workload in which each client makes one request at the start, and retries at its
    /// node every second until it is answered.
    pub fn once(clients: u32) -> Self {
        Self {
            groups: Groups::default(),
            clients,
            rate: None,
            arrivals: Arrivals::Even,
            think: Duration::ZERO,
            start: Duration::ZERO,
            ready_after: None,
            until: None,
            requests: Some(clients),
            timeout: Duration::from_secs(1),
            retry: Retry::Same,
            clients_at: ClientsAt::Node,
            asks: Asks::Leader,
            followers: Followers::Redirect,
            deadline: None,
            operations: Vec::new(),
        }
    }

    /// Returns an open loop with Poisson arrivals at this rate during the whole run; clients retry
    /// at their node every second.
    pub fn open(clients: u32, rate: Rate) -> Self {
        let mut workload = Self::once(clients);
        workload.rate = Some(rate);
        workload.arrivals = Arrivals::Poisson;
        workload.requests = None;
        workload
    }

    /// Returns the places of the given operations in the order of their times, and each with its name in a run.
    pub(crate) fn in_order(&self) -> (Vec<usize>, Vec<(OpId, &GivenOperation)>) {
        let mut places: Vec<usize> = (0..self.operations.len()).collect();
        places.order_by_key(|place| self.operations[*place].at);
        let mut counts = std::collections::BTreeMap::new();
        let named = places.iter().map(|place| {
            let operation = &self.operations[*place];
            let sequence = *counts.entry(operation.client()).and_modify(|it| *it += 1).or_insert(0);
            (OpId { client: operation.client(), sequence }, operation)
        });
        let named = named.collect();
        (places, named)
    }

    /// Returns the given operations of each client, in the order of their requests.
    pub(crate) fn given(&self) -> Vec<Vec<&GivenOperation>> {
        let mut given = vec![Vec::new(); self.clients as usize];
        for operation in &self.operations {
            if let Some(own) = given.get_mut(operation.client().0 as usize) {
                own.push(operation);
            }
        }
        given.iter_mut().for_each(|own| own.order_by_key(|operation| operation.at));
        given
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_open_load_asks_at_random_and_without_end() {
        let load = Workload::open(5, Rate::per_second(10));
        assert_eq!((load.arrivals, load.requests), (Arrivals::Poisson, None));
        assert_eq!((load.clients, load.rate), (5, Some(Rate::per_second(10))));
    }

    #[test]
    fn rates_are_read_exactly_and_written_back() {
        for text in ["200/s", "0.5/s", "1000000/s"] {
            assert_eq!(text.parse::<Rate>().unwrap().to_string(), text);
        }
        assert_eq!("200/s".parse::<Rate>().unwrap().interval(4), Duration::from_millis(20));
        for text in ["200", "0/s", "-1/s", "1e3/s", "/s", "5/m"] {
            assert!(text.parse::<Rate>().is_err(), "{text} was accepted");
        }
    }

    #[test]
    fn a_key_that_is_given_overrides_the_default_and_leaves_the_others_alone() {
        use crate::values::settings::{Field, Origin, Settings, Value};

        let entry = |key: &str, value| {
            let settings = Settings { value, origin: Origin(1) };
            (key.to_owned(), Field { key: Origin(1), settings })
        };
        let rate = entry("rate", Value::Text("200/s".to_owned()));
        let table = [rate, entry("requests", Value::Integer(7))].into();
        let keys = Settings { value: Value::Table(table), origin: Origin(1) };
        let (base, rate) = (Workload::once(3), Some(Rate::per_second(200)));
        let pace = |settings: &Settings| settings.read::<Pace>().expect("keys of the pace");
        let expected = Workload { rate, requests: Some(7), ..base.clone() };
        assert_eq!(serde_json::json!(pace(&keys).over(base.clone())), serde_json::json!(expected));
        assert_eq!(
            serde_json::json!(pace(&Settings::empty()).over(base.clone())),
            serde_json::json!(base)
        );
    }
}
