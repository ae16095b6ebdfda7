//! One instance of a node: volatile state, disk, pending output and clocks.

use std::collections::VecDeque;
use std::ops::{Deref, DerefMut};

use crate::environment::setup::ClockSpec;
use crate::interface::erased::{Input, MessageId, TimerId};
use crate::interface::message::DiskMark;
use crate::kernel::disk::Disk;
use crate::kernel::queue::RingId;
use crate::kernel::verified::VerifiedRequests;
use crate::values::clock::{Clock, MILLION, Sway};
use crate::values::id::{Incarnation, NodeId, OpId};
use crate::values::rng::{Draw, Key, Random as _};
use crate::values::time::{Duration, Time};

/// What leaves a node, once what was persisted before it is durable.
#[derive(Clone, Copy)]
pub(crate) enum Output {
    Send { to: NodeId, bytes: u32, message: MessageId },
    Indicate { answers: Option<OpId>, slot: u32 },
}

/// What slows a node down or trips it up: only nodes that have it pay for it.
pub(crate) struct NodeFaults {
    /// How many strikes hold it still.
    pub(crate) pauses: u32,
    /// How long each input takes, for strikes that slow it down.
    pub(crate) work: Duration,
    /// What waits for the processor, in order.
    pub(crate) backlog: VecDeque<Input>,
    /// The timers in it that were neither cancelled nor restarted since they fired.
    pub(crate) fired: Vec<TimerId>,
    /// Whether the processor is at work on the front of the backlog.
    pub(crate) at_work: bool,
    /// When the processor is free, and when the network interface.
    pub(crate) processor_free: Time,
    pub(crate) interface_free: Time,
    /// The last message that was signed: copies of it are signed once.
    pub(crate) signed: Option<u64>,
    /// Boxed, since most runs have no use for it and some have millions of nodes.
    pub(crate) verified: Option<Box<VerifiedRequests>>,
    /// Messages that it still gets out before it goes down, and the strike that wants it so.
    pub(crate) delayed_crash: Option<DelayedCrash>,
    /// The fault for which it is shutting down, and whether it is ready to exit.
    pub(crate) shutdown: Option<(usize, bool)>,
    /// Whether it is down and its host refuses connections.
    pub(crate) is_refusing: bool,
}

impl NodeFaults {
    /// Takes the front of the backlog. It gives nothing to handle if that is a timer which is no longer wanted.
    pub(crate) fn next_input(&mut self) -> Option<Input> {
        let input = self.backlog.pop_front()?;
        if let Input::Timer(timer) = input {
            let place = self.fired.iter().position(|fired| *fired == timer)?;
            self.fired.swap_remove(place);
        }
        Some(input)
    }
}

impl Default for NodeFaults {
    fn default() -> Self {
        Self {
            pauses: 0,
            work: Duration::ZERO,
            backlog: VecDeque::new(),
            fired: Vec::new(),
            at_work: false,
            processor_free: Time::ZERO,
            interface_free: Time::ZERO,
            signed: None,
            verified: None,
            delayed_crash: None,
            shutdown: None,
            is_refusing: false,
        }
    }
}

/// A crash in the midst of speaking.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DelayedCrash {
    /// The messages that still get out.
    pub(crate) left: u32,
    /// Whether one more was asked for, so that the node goes down as soon as it has acted.
    pub(crate) blown: bool,
    /// The strike.
    pub(crate) active: usize,
}

/// What most nodes of a large world never touch: a word until it is changed.
pub(crate) struct Lazy<T>(Option<Box<T>>);

impl Deref for Lazy<ColdState> {
    type Target = ColdState;

    #[inline]
    fn deref(&self) -> &ColdState {
        self.0.as_deref().unwrap_or(ColdState::NONE)
    }
}

impl DerefMut for Lazy<ColdState> {
    #[inline]
    fn deref_mut(&mut self) -> &mut ColdState {
        #[cold]
        #[inline(never)]
        fn new() -> Box<ColdState> {
            Box::new(ColdState::NEW)
        }
        self.0.get_or_insert_with(new)
    }
}

/// All in which a node can differ from one that wrote nothing, has no faults and keeps good time.
pub(crate) struct ColdState {
    pub(crate) disk: Disk,
    /// What waits for the disk, in the order of the marks that it waits for.
    pub(crate) output: Vec<(DiskMark, Output)>,
    /// The repeating timers but the first in a ring, with their periods by the node's clock.
    repeating: Vec<(TimerId, Duration)>,
    pub(crate) clock: Clock,
    /// How the wall clock goes wrong and right.
    pub(crate) sway: Option<Box<Sway>>,
    /// `None` for a node that never had any.
    pub(crate) faults: Option<Box<NodeFaults>>,
}

impl ColdState {
    const NEW: Self = Self {
        disk: Disk::EMPTY,
        output: Vec::new(),
        repeating: Vec::new(),
        clock: Clock::TRUE,
        sway: None,
        faults: None,
    };
    const NONE: &'static Self = &Self::NEW;

    /// What [`Node::lets_out`] says of output that needs only some of the writes.
    #[inline(never)]
    fn lets_out_before(&mut self, output: Output, mut needed: DiskMark) -> bool {
        if needed == DiskMark::PAST_DISK {
            return true;
        }
        // The application hears in order what answers no request.
        let is_told = |output: &Output| matches!(output, Output::Indicate { answers: None, .. });
        if is_told(&output)
            && let Some((mark, _)) = self.output.iter().rfind(|(_, other)| is_told(other))
        {
            needed = needed.max(*mark);
        }
        // A process that hangs in a write says nothing new.
        if self.disk.waits() {
            needed = DiskMark::ALL;
        }
        if needed <= self.disk.safe() {
            return true;
        }
        // Behind all that waits for the same write or an earlier one.
        let mark = needed.min(self.disk.written());
        let place = self.output.partition_point(|(other, _)| *other <= mark);
        self.output.insert(place, (mark, output));
        false
    }
}

/// One instance: it speaks as `identity`.
///
/// A large world is made of these, and each event waits for one of them to come from memory: what
/// few nodes have is elsewhere, reading it makes no room for it, and no node lies in two cache lines.
#[repr(align(32))]
pub(crate) struct Node {
    /// How many words of its own randomness it has drawn.
    pub(crate) drawn: u64,
    pub(crate) cold: Lazy<ColdState>,
    pub(crate) identity: NodeId,
    /// A repeating timer, if `ring` says that it has one: most nodes have one at most.
    ringed: TimerId,
    ring: Option<RingId>,
    pub(crate) incarnation: Incarnation,
    pub(crate) up: bool,
    pub(crate) corrupt: bool,
    /// Whether it has [`NodeFaults`].
    has_faults: bool,
}

impl Deref for Node {
    type Target = ColdState;

    #[inline]
    fn deref(&self) -> &ColdState {
        &self.cold
    }
}

impl DerefMut for Node {
    #[inline]
    fn deref_mut(&mut self) -> &mut ColdState {
        &mut self.cold
    }
}

/// How often a repeating timer of a node fires.
#[derive(Clone, Copy)]
pub(crate) enum Period {
    /// As often as the timers of a ring.
    Ring(RingId),
    /// Once in each such span of the node's clock.
    Own(Duration),
}

impl Node {
    pub(crate) fn new(identity: NodeId, clock: Clock) -> Self {
        let mut node = Self {
            drawn: 0,
            cold: Lazy(None),
            identity,
            ringed: TimerId(0),
            ring: None,
            incarnation: 0,
            up: false,
            corrupt: false,
            has_faults: false,
        };
        if clock != Clock::TRUE {
            node.clock = clock;
        }
        node
    }

    /// Whether it has no [`ColdState`] of its own.
    #[inline]
    pub(crate) const fn is_plain(&self) -> bool {
        self.cold.0.is_none()
    }

    /// Whether anything slows it down or trips it up.
    #[inline]
    pub(crate) const fn has_faults(&self) -> bool {
        self.has_faults
    }

    /// Whether neither its disk nor a fault needs anything.
    #[inline]
    pub(crate) fn is_at_rest(&self) -> bool {
        self.cold.0.as_ref().is_none_or(|own| !self.has_faults && own.disk.is_at_rest())
    }

    /// Whether it is corrupt or in trouble.
    #[inline]
    pub(crate) const fn is_odd(&self) -> bool {
        self.corrupt | self.has_faults
    }

    /// Whether output may leave now. If it needs a write that is not durable, it is lined up behind the disk.
    #[inline(always)]
    pub(crate) fn lets_out(&mut self, output: Output, needed: DiskMark) -> bool {
        let Some(own) = self.cold.0.as_deref_mut().filter(|own| !own.disk.is_clean()) else {
            return true;
        };
        if needed == DiskMark::ALL {
            own.output.push((own.disk.written(), output));
            return false;
        }
        needed <= own.disk.safe() && own.output.is_empty() && own.disk.is_well()
            || own.lets_out_before(output, needed)
    }

    /// What slows it down or trips it up.
    pub(crate) fn node_faults(&mut self) -> &mut NodeFaults {
        self.has_faults = true;
        self.faults.get_or_insert_default()
    }

    /// Keeps a timer that has fired, and waits in the backlog, from being handled.
    #[inline]
    pub(crate) fn forget_fired(&mut self, timer: TimerId) {
        if self.has_faults {
            self.node_faults().fired.retain(|fired| *fired != timer);
        }
    }

    pub(crate) const fn is_up(&self) -> bool {
        self.up
    }

    /// The period of a timer that repeats.
    #[inline]
    pub(crate) fn period(&self, timer: TimerId) -> Option<Period> {
        match self.ring {
            Some(ring) if self.ringed == timer => Some(Period::Ring(ring)),
            _ => {
                let found = self.repeating.iter().find(|(other, _)| *other == timer);
                found.map(|(_, every)| Period::Own(*every))
            }
        }
    }

    /// Adds a timer that does not repeat yet; it may have a ring.
    pub(crate) fn add_repeating(&mut self, timer: TimerId, every: Duration, ring: Option<RingId>) {
        match (self.ring, ring) {
            (None, Some(_)) => (self.ringed, self.ring) = (timer, ring),
            _ => self.repeating.push((timer, every)),
        }
    }

    /// Takes a timer out that repeats.
    pub(crate) fn remove_repeating(&mut self, timer: TimerId) {
        if self.ring.is_some() && self.ringed == timer {
            self.ring = None;
        } else {
            self.repeating.retain(|(other, _)| *other != timer);
        }
    }

    /// Ends the repeating of all timers, and gives what waited for the disk.
    pub(crate) fn stop_short(&mut self) -> Vec<(DiskMark, Output)> {
        self.ring = None;
        if self.is_plain() {
            return Vec::new();
        }
        self.repeating.clear();
        std::mem::take(&mut self.output)
    }
}

/// The clock of a node: drawn from the node's place in `key`, or set by hand.
pub(crate) fn clock_of(spec: &ClockSpec, node: NodeId, key: Key) -> Clock {
    let mut draw = key.member(u64::from(node.0));
    let spread = |draw: &mut Draw, limit: u64| draw.below(2 * limit + 1);
    let drift = u64::from(spec.drift_ppm.min(500_000));
    let offset = spec.offset.as_nanos().min(Clock::EPOCH.as_nanos());
    let drawn = Clock {
        rate: MILLION - drift + spread(&mut draw, drift),
        ahead: Clock::EPOCH - Duration::from_nanos(offset)
            + Duration::from_nanos(spread(&mut draw, offset)),
        ..Clock::TRUE
    };
    match spec.nodes.get(&node.to_string()) {
        None => drawn,
        Some(by_hand) => Clock {
            rate: MILLION.saturating_add_signed(i64::from(by_hand.drift_ppm)).max(MILLION / 10),
            ahead: Clock::EPOCH + by_hand.ahead,
            ..Clock::TRUE
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A million nodes are a million of these, and an event should wait for one line of memory.
    #[test]
    fn a_node_takes_half_a_cache_line() {
        assert_eq!(size_of::<Node>(), 32);
    }
    use crate::environment::setup::NodeClock;
    use crate::values::rng::{Stream, Streams};

    fn clock(spec: &ClockSpec, node: u32) -> Clock {
        clock_of(spec, NodeId(node), Streams::new(1).key(Stream::Clocks))
    }

    #[test]
    fn a_fast_clock_fires_its_timers_early_by_the_true_time() {
        let by_hand = NodeClock { drift_ppm: 1_000_000, ahead: Duration::from_secs(3) };
        let spec = ClockSpec { nodes: [("n1".to_owned(), by_hand)].into(), ..ClockSpec::default() };
        let fast = clock(&spec, 1);
        let now = Time::from_nanos(1_000);
        assert_eq!(fast.true_span(Duration::from_millis(10)), Duration::from_millis(5));
        assert_eq!(fast.elapsed(now), Time::from_nanos(2_000));
        let nominal = clock(&spec, 0);
        assert_eq!(nominal.elapsed(now), now);
        assert_eq!(fast.wall(Time::ZERO).since(nominal.wall(Time::ZERO)), Duration::from_secs(3));
    }

    #[test]
    fn drawn_clocks_stay_within_their_bounds_and_differ() {
        let spec =
            ClockSpec { drift_ppm: 100, offset: Duration::from_millis(50), ..ClockSpec::default() };
        let mut rates = std::collections::BTreeSet::new();
        for node in 0..1_000 {
            let clock = clock(&spec, node);
            rates.insert(clock.rate);
            let off = clock.ahead.as_nanos().abs_diff(Clock::EPOCH.as_nanos());
            assert!(clock.rate.abs_diff(MILLION) <= 100 && off <= 50_000_000);
        }
        assert!(rates.len() > 150, "{} different rates", rates.len());
    }
}
