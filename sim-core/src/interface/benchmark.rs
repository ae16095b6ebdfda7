//! The benchmark model of logs and stores: request size, warm-up, further CPU costs and connections.

use std::ops::RangeInclusive;

use schemars::JsonSchema;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};

use crate::interface::workload::ClientsAt;
use crate::values::bytes;
use crate::values::time::Duration;

const LARGEST_PAYLOAD: u64 = 1 << 20;

/// The most requests in the batch of a client, and the most bytes.
const LARGEST_BATCH: u32 = 100_000;
const LARGEST_OPERATION: u64 = 16 << 20;

/// Half of the largest receive buffer, `tcp_rmem`, by default in Linux 6.1. The other half is overhead.
const USUAL_WINDOW: u64 = 3 << 20;

/// From two segments to the largest window that TCP can announce (RFC 7323).
const WINDOWS: RangeInclusive<u64> = 4_000..=1 << 30;

/// Keys of `[workload]`. A problem accepts them by naming this group in its `GROUPS`, and lists
/// [`steady::ALL`](crate::meaning::steady::ALL) last among its metrics.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Benchmark {
    /// Size of a log's command or of a store's value, such as "512B", up to 1 MiB. Every message that carries one
    /// grows by it; default: 0.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "payload")]
    #[schemars(schema_with = "bytes::schema", extend("x-drawn" = false))]
    pub(crate) payload: Option<u64>,
    /// Time from `start` whose requests count in no latency, and after which the steady state begins.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(crate) warm_up: Option<Duration>,
    /// CPU time of a node for each message that it sends; default: 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(crate) send_cost: Option<Duration>,
    /// CPU time of a node for every 1,000 bytes that it sends or receives; default: 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(crate) kilobyte_cost: Option<Duration>,
    /// Cores of a node. One runs the protocol, and all others verify signatures; default: 1, which does both.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1), extend("x-drawn" = false))]
    pub(crate) cores: Option<u32>,
    /// Requests that a client sends together, with one signature and one answer; default: 1. `rate`, `payload`, `batch`
    /// and throughputs are still of single requests, but other metrics count the batches.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 100_000), extend("x-drawn" = false))]
    client_batch: Option<u32>,
    /// Whether each link is a TCP connection, with slow start, retransmission and a fair share of the uplink; default:
    /// false.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    tcp: Option<bool>,
    /// Most unacknowledged bytes of a connection, from 4 kB to 1 GiB; default: 3 MiB, as in Linux.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "bytes::size")]
    #[schemars(schema_with = "bytes::schema", extend("x-drawn" = false, "x-needs" = "tcp"))]
    tcp_window: Option<u64>,
    /// Whether a connection gives up the part of its window that it does not use; default: true, as in Linux.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "tcp"))]
    tcp_slow_start_after_idle: Option<bool>,
    /// Incoming bandwidth of a node, in bytes per second or with a unit such as "1Gbit"; default: unlimited.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "bytes::bandwidth")]
    #[schemars(schema_with = "bytes::schema", extend("x-drawn" = false))]
    pub(crate) downlink: Option<u64>,
    /// Outgoing bandwidth of each client, in bytes per second or with a unit; default: unlimited.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "bytes::bandwidth")]
    #[schemars(schema_with = "bytes::schema", extend("x-drawn" = false, "x-needs" = "clients_at=network"))]
    pub(crate) client_uplink: Option<u64>,
    /// Incoming bandwidth of each client, in bytes per second or with a unit; default: unlimited.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "bytes::bandwidth")]
    #[schemars(schema_with = "bytes::schema", extend("x-drawn" = false, "x-needs" = "clients_at=network"))]
    pub(crate) client_downlink: Option<u64>,
}

impl Benchmark {
    pub(crate) const NONE: Self = Self {
        payload: None,
        warm_up: None,
        send_cost: None,
        kilobyte_cost: None,
        cores: None,
        client_batch: None,
        tcp: None,
        tcp_window: None,
        tcp_slow_start_after_idle: None,
        downlink: None,
        client_uplink: None,
        client_downlink: None,
    };

    /// Returns whether a run is a benchmark: whether it has one of these keys.
    pub fn is_set(&self) -> bool {
        let times = self.warm_up.or(self.send_cost).or(self.kilobyte_cost);
        self.payload.is_some()
            || times.is_some()
            || self.tcp.is_some()
            || self.limits_interfaces()
            || self.cores.or(self.client_batch).is_some()
    }

    /// Returns the requests that one operation of a client stands for.
    #[inline]
    pub fn client_batch(&self) -> u32 {
        self.client_batch.unwrap_or(1).max(1)
    }

    /// Clients at their node have no link, even where a fault makes their messages pass the network.
    pub(crate) fn with_clients_at(self, place: ClientsAt) -> Self {
        match place {
            ClientsAt::Network => self,
            ClientsAt::Node => Self { client_uplink: None, client_downlink: None, ..self },
        }
    }

    /// Whether any bandwidth is limited beside the uplinks of the nodes.
    pub(crate) fn limits_interfaces(&self) -> bool {
        self.downlink.or(self.client_uplink).or(self.client_downlink).is_some()
    }

    /// The size of their payloads.
    pub(crate) fn operation_bytes(&self) -> u64 {
        self.payload.unwrap_or(0) * u64::from(self.client_batch())
    }

    /// The largest window of a connection, and whether slow start restarts; `None` if links are no connections.
    pub(crate) fn connections(&self) -> Option<(u64, bool)> {
        let restarts = self.tcp_slow_start_after_idle.unwrap_or(true);
        self.tcp?.then_some((self.tcp_window.unwrap_or(USUAL_WINDOW), restarts))
    }

    /// The size of a message with so many payloads.
    pub(crate) fn size(&self, bytes: u32, payloads: usize) -> u32 {
        let all = self.operation_bytes().saturating_mul(payloads as u64);
        bytes.saturating_add(u32::try_from(all).unwrap_or(u32::MAX))
    }

    fn batch_error(&self, count: u32, config: &dyn erased_serde::Serialize) -> Option<String> {
        let batch = serde_json::to_value(config).ok()?["batch"].as_u64().unwrap_or(u64::MAX);
        let reason = if !(1..=LARGEST_BATCH).contains(&count) {
            format!("must be between 1 and {LARGEST_BATCH}")
        } else if self.operation_bytes() > LARGEST_OPERATION {
            "so many payloads take more than 16MiB; lower client_batch".to_owned()
        } else if batch < count.into() {
            format!("a proposal holds only {batch} requests; raise batch to {count} or a multiple")
        } else {
            return None;
        };
        Some(format!("client_batch is {count}, but {reason}"))
    }

    /// The key that cannot be used with a load of this length, and why.
    pub(crate) fn error(
        &self,
        load: Duration,
        counts_payloads: bool,
        config: &dyn erased_serde::Serialize,
    ) -> Option<(&'static str, String)> {
        if self.cores == Some(0) {
            return Some(("cores", "cores is 0, but must be at least 1".to_owned()));
        }
        for (key, bandwidth) in [
            ("downlink", self.downlink),
            ("client_uplink", self.client_uplink),
            ("client_downlink", self.client_downlink),
        ] {
            if bandwidth == Some(0) {
                return Some((key, format!("{key} is 0, but must be at least 1 byte a second")));
            }
        }
        if let Some(reason) = self.client_batch.and_then(|count| self.batch_error(count, config)) {
            return Some(("client_batch", reason));
        }
        if self.payload.is_some() && !counts_payloads {
            return Some((
                "payload",
                "this protocol does not say which messages carry requests: set Protocol::PAYLOADS"
                    .to_owned(),
            ));
        }
        if let Some(window) = self.tcp_window.filter(|it| !WINDOWS.contains(it)) {
            return Some((
                "tcp_window",
                format!("tcp_window is {window} bytes, but must be from 4kB to 1GiB"),
            ));
        }
        let warm_up = self.warm_up.filter(|it| *it >= load)?;
        Some((
            "warm_up",
            format!(
                "warm_up is {warm_up}, but the load lasts only {load}; set a later workload.until"
            ),
        ))
    }
}

fn payload<'de, D: Deserializer<'de>>(from: D) -> Result<Option<u64>, D::Error> {
    match bytes::size(from)? {
        Some(size) if size > LARGEST_PAYLOAD => {
            Err(D::Error::custom(format!("payload is {size} bytes, but can be at most 1MiB")))
        }
        size => Ok(size),
    }
}
