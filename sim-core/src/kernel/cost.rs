//! Cost model: processing time and tokens of messages.

use std::collections::BTreeMap;

use crate::environment::setup::{CostSpec, Setup};
use crate::interface::benchmark::Benchmark;
use crate::interface::erased::{ErasedMessages, Input, MessageId};
use crate::kernel::usage::Resource;
use crate::kernel::verified::VerifiedRequests;
use crate::values::id::NodeId;
use crate::values::time::{Duration, Time};

const BILLION: u128 = 1_000_000_000;

/// What each message costs a node.
#[derive(Clone, Debug)]
pub(crate) struct Cost {
    kinds: Vec<Duration>,
    request: Duration,
    verify: Duration,
    /// The cores that only verify signatures.
    pub(crate) verifiers: u64,
    pub(crate) sign: Duration,
    bytes_per_second: Option<u64>,
    send: Duration,
    kilobyte: Duration,
    /// In a benchmark, a client has as many processors as its load needs, and answers cost their node like any
    /// message.
    pub(crate) is_benchmark: bool,
    /// When each downlink, and each uplink of a client, is free again; `None` if all these are unlimited.
    pub(crate) interfaces: Option<BTreeMap<(NodeId, Resource), Time>>,
}

impl Cost {
    /// `None` if everything is for free.
    pub(crate) fn new(setup: &Setup, messages: &[&str], benchmark: Benchmark) -> Option<Self> {
        let spec = &setup.cost;
        let of_kind = |kind: &&str| *spec.messages.get(*kind).unwrap_or(&spec.receive);
        // Tokens take no time.
        let takes_time = CostSpec { tokens: None, ..spec.clone() } != CostSpec::default();
        let of_sending = benchmark.send_cost.or(benchmark.kilobyte_cost);
        (takes_time || of_sending.is_some() || benchmark.limits_interfaces()).then(|| Self {
            interfaces: benchmark.limits_interfaces().then(BTreeMap::new),
            send: benchmark.send_cost.unwrap_or_default(),
            kilobyte: benchmark.kilobyte_cost.unwrap_or_default(),
            is_benchmark: benchmark.is_set(),
            kinds: messages.iter().map(of_kind).collect(),
            request: spec.request,
            verify: spec.verify,
            verifiers: benchmark.cores.map_or(0, |cores| cores.saturating_sub(1).into()),
            sign: spec.sign,
            bytes_per_second: spec.bytes_per_second,
        })
    }

    /// What it takes a node to handle an input.
    pub(crate) fn of(
        &self,
        input: Input,
        node: NodeId,
        messages: &dyn ErasedMessages,
        verified: &mut VerifiedRequests,
    ) -> Duration {
        match input {
            // A node knows what it says to itself.
            Input::Message(from, _) if from == node => Duration::ZERO,
            Input::Message(_, message) => {
                let verifies = !self.verify.is_zero() && self.verifiers == 0;
                let signatures =
                    if verifies { self.unverified(message, messages, verified) } else { 0 };
                self.kinds[message.kind()]
                    + self.verify * signatures
                    + self.of_bytes(|| messages.bytes(message))
            }
            Input::Request(..) => self.request,
            Input::Timer(_)
            | Input::Durable(_)
            | Input::Corrupted
            | Input::Member(..)
            | Input::Refused(_)
            | Input::Stop
            | Input::Machine(_)
            | Input::Voters(_)
            | Input::Reconnected(_) => Duration::ZERO,
        }
    }

    /// For how long so many signatures occupy all verifying cores, and the least time that they take. A single
    /// signature is no faster on many cores.
    pub(crate) fn on_verifiers(&self, signatures: u64) -> [Duration; 2] {
        let work = (self.verify * signatures).as_nanos().div_ceil(self.verifiers);
        [Duration::from_nanos(work), self.verify * signatures.div_ceil(self.verifiers)]
    }

    /// The signatures of a message that its receiver has not verified before.
    pub(crate) fn unverified(
        &self,
        message: MessageId,
        messages: &dyn ErasedMessages,
        verified: &mut VerifiedRequests,
    ) -> u64 {
        let mut known = messages.verified_before(message);
        messages.signed_requests(message, &mut |op| known += u32::from(!verified.insert(op)));
        messages.signatures(message).saturating_sub(known).into()
    }

    /// The CPU time for a size, which is computed only if it has a cost.
    pub(crate) fn of_bytes(&self, bytes: impl FnOnce() -> u32) -> Duration {
        match self.kilobyte.as_nanos() {
            0 => Duration::ZERO,
            each => Duration::from_nanos(each.saturating_mul(bytes().into()) / 1_000),
        }
    }

    /// Whether messages can queue at their sender for longer than one input takes. A FIFO link must then order them by
    /// their departure.
    pub(crate) const fn queues_at_sender(&self) -> bool {
        self.is_benchmark || self.bytes_per_second.is_some()
    }

    /// The CPU time to send a message.
    pub(crate) fn of_sending(&self, bytes: u32) -> Duration {
        self.send + self.of_bytes(|| bytes)
    }

    /// How long so many bytes take to leave.
    pub(crate) fn transmission(&self, bytes: u32) -> Duration {
        let Some(rate) = self.bytes_per_second else { return Duration::ZERO };
        let nanos = (u128::from(bytes) * BILLION).div_ceil(u128::from(rate));
        Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
    }
}

/// What each message costs in tokens.
#[derive(Clone, Debug)]
pub(crate) struct Tokens {
    kinds: Vec<u64>,
    bytes_per_token: Option<u32>,
}

impl Tokens {
    /// `None` if nobody counts.
    pub(crate) fn new(spec: &CostSpec, messages: &[&str]) -> Option<Self> {
        let spec = spec.tokens.as_ref()?;
        let of_kind = |kind: &&str| *spec.messages.get(*kind).unwrap_or(&spec.each);
        let kinds = messages.iter().map(of_kind).collect();
        Some(Self { kinds, bytes_per_token: spec.bytes_per_token })
    }

    /// What a message costs.
    pub(crate) fn of(&self, kind: usize, bytes: u32) -> u64 {
        let by_length = self.bytes_per_token.map_or(0, |each| bytes.div_ceil(each));
        self.kinds[kind].saturating_add(by_length.into())
    }
}
