//! Links as TCP connections: messages wait in their connection, and leave in bursts.
//!
//! A burst is a part of one message. It begins when the window has room, takes its share of the uplink, and then meets
//! the link. If a segment of it is lost, the connection pauses until it has noticed that, and goes on from this segment.
//! A cut is the loss of all segments, so it gives the retransmissions of a [stall](super::stalls).
//!
//! A connection has at most one burst on its way to the link, and releases whole messages in the order in which they were
//! written. `queued` counts the bytes of all that wait, and `offset` stays within the first.

use std::collections::{BTreeSet, VecDeque};

use rustc_hash::FxHashMap;

use super::link_faults::{Content, Parcel};
use super::{Occurrence, World};
use crate::interface::benchmark::Benchmark;
use crate::interface::process::{Tcp, retransmission_timeout};
use crate::kernel::network::{Network, Path};
use crate::kernel::tcp::{SEGMENT, Tuning, Uplink, Window, on_wire};
use crate::kernel::usage::Resource;
use crate::results::detail::{Cause, Detail, Lost};
use crate::results::trace::{Ends, StepKind};
use crate::values::id::{NodeId, NodeSet, OpId};
use crate::values::time::{Duration, Time};

/// The resolution of the model. A burst is acknowledged as a whole, so it is at most this part of the window, or takes
/// this part of a round trip. As with Linux's offloading, it may always take a millisecond.
const PARTS: u64 = 16;

/// A link with a limited bandwidth takes at least so many bursts a second, so that they follow a change of its rate.
const BURSTS_OF_LINK: u64 = 100;

/// A message in a connection.
pub(super) struct Written {
    pub(super) parcel: Parcel,
    pub(super) bytes: u32,
    /// When the processor of its sender has written it.
    pub(super) ready: Time,
    /// What an adversary adds to its delay, and what it makes of the link's.
    pub(super) held: Duration,
    pub(super) rushed: Option<Duration>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// The next message has to wait for a handshake.
    Closed,
    Idle,
    /// A burst of so many bytes is on the uplink. The link lets it through by this time.
    Sending(u64, Time),
    /// Such a burst has left the uplink before that time.
    Crossing(u64, Time),
    /// It waits until this time, for the processor, an acknowledgement or a retransmission.
    Waiting(Time),
}

/// One direction of a connection.
struct Flow {
    from: NodeId,
    to: NodeId,
    state: State,
    /// See [`Network::steady_round_trip`].
    steady: Option<Duration>,
    /// The requests among its messages, if it is that of a client.
    requests: BTreeSet<OpId>,
    window: Window,
    written: VecDeque<Written>,
    /// Their bytes, and how many left in a second at the last burst.
    queued: u64,
    pace: f64,
    /// The bytes of the first message that have got through.
    offset: u64,
    /// When the next segment was first lost, and whether it was lost again.
    lost: Option<(Time, bool)>,
}

/// The connections of a run.
pub(super) struct Flows {
    tuning: Tuning,
    numbers: FxHashMap<(NodeId, NodeId), u32>,
    all: Vec<Flow>,
    /// By node.
    uplinks: Vec<Uplink>,
    /// Whether the end of the faults is planned, for the moment when their last stall ends.
    is_calming: bool,
}

impl Flows {
    pub(super) fn of(benchmark: Benchmark, nodes: u32) -> Option<Box<Self>> {
        let (largest, restarts) = benchmark.connections()?;
        Some(Box::new(Self {
            tuning: Tuning { largest, restarts },
            numbers: FxHashMap::default(),
            all: Vec::new(),
            uplinks: vec![Uplink::IDLE; nodes as usize],
            is_calming: false,
        }))
    }

    /// How many messages wait in them.
    pub(super) fn messages(&self) -> usize {
        self.all.iter().map(|flow| flow.written.len()).sum()
    }

    /// Connections are open when a run begins.
    fn number(&mut self, from: NodeId, to: NodeId, network: &Network) -> u32 {
        *self.numbers.entry((from, to)).or_insert_with(|| {
            let (window, written) = (Window::new(self.tuning), VecDeque::new());
            self.all.push(Flow {
                from,
                to,
                state: State::Idle,
                steady: network.steady_round_trip(from, to),
                requests: BTreeSet::new(),
                window,
                written,
                queued: 0,
                pace: f64::INFINITY,
                offset: 0,
                lost: None,
            });
            self.all.len() as u32 - 1
        })
    }
}

impl World<'_> {
    /// An exploration chooses the order of messages itself.
    #[inline]
    pub(super) const fn has_flows(&self) -> bool {
        self.flows.is_some() && self.exploration.is_none()
    }

    fn flows(&mut self) -> &mut Flows {
        self.flows.as_mut().expect("links are connections")
    }

    fn flow(&mut self, number: u32) -> &mut Flow {
        &mut self.flows().all[number as usize]
    }

    /// Writes a message to its connection.
    pub(super) fn write_to_flow(&mut self, mut written: Written) {
        let (Parcel { from, to, .. }, now) = (written.parcel, self.now);
        // There is no connection to a node that is down, and so no bandwidth goes to it. Its host may refuse. Before
        // the first event, nodes are only booting.
        if self.common.cluster.contains(to)
            && !self.nodes[to.index()].is_up()
            && self.event > 0
            && self.voter_beside(to).is_none()
        {
            if self.is_refusing(to) && !self.is_broken((from, to)) {
                return self.release_written(written);
            }
            return self.drop_written(written.parcel);
        }

        let flows = self.flows.as_mut().expect("links are connections");
        let number = flows.number(from, to, &self.network);
        // A client sees that its first copy of a request has not left, and writes no second one.
        if self.request_in(written.parcel).is_some_and(|op| !self.flow(number).requests.insert(op))
        {
            self.ledger.counts.messages -= 1;
            self.ledger.counts.bytes -= u64::from(written.bytes);
            return self.discard_parcel(written.parcel, Cause::Unsent);
        }

        // Even an empty message needs a segment.
        written.bytes = written.bytes.max(1);
        let flow = self.flow(number);
        flow.queued += u64::from(written.bytes);
        flow.written.push_back(written);
        match (flow.state, flow.lost) {
            (State::Idle, _) => self.send_bursts(number),
            (State::Closed, _) => {
                self.wait(number, now + self.network.path(from, to, now).round_trip);
            }
            // The acknowledgement of this message would show that an earlier one is missing.
            (State::Waiting(until), Some((_, false))) => {
                let noticed = now + self.network.path(from, to, now).round_trip;
                if noticed < until {
                    self.wait(number, noticed);
                }
            }
            _ => {}
        }
        self.show_unsent(number);
        self.watch_uplink(from);
    }

    /// The operation that a client asks for.
    fn request_in(&mut self, parcel: Parcel) -> Option<OpId> {
        let mut request = None;
        match parcel.content {
            _ if self.common.cluster.contains(parcel.from) => {}
            Content::Letter(letter) => request = Some(self.letters.get(letter).summary().1),
            Content::Message(message) => {
                self.protocol.messages().signed_requests(message, &mut |op| request = Some(op));
            }
        }
        request
    }

    fn show_unsent(&mut self, number: u32) {
        let Flow { from, to, ref written, queued, offset, pace, .. } = *self.flow(number);
        let oldest = written.front().map(|it| it.ready);
        let left =
            Duration::from_nanos_f64((queued - offset) as f64 * 1e9 / pace).min(Duration::LONGEST);

        let queue = self.protocol.messages().unsent().queue(from, Some(to));
        (queue.oldest, queue.drained) = (oldest, self.now + left);
    }

    fn wait(&mut self, number: u32, until: Time) {
        assert!(until >= self.now, "a connection waits for the future");
        self.flow(number).state = State::Waiting(until);
        self.later(until, Occurrence::Flow { number });
    }

    /// The time has come for which a connection waited, unless it has had other plans since.
    #[inline(never)]
    pub(super) fn wake_flow(&mut self, number: u32) {
        let Flow { from, state, .. } = *self.flow(number);
        match state {
            State::Waiting(until) if until == self.now => self.flow(number).state = State::Idle,
            State::Crossing(_, until) if until == self.now => self.end_burst(number),
            _ => return,
        }
        self.send_bursts(number);
        self.watch_uplink(from);
    }

    /// Sends until the connection is empty, or has to wait.
    fn send_bursts(&mut self, number: u32) {
        while self.flow(number).state == State::Idle
            && let Some(&Written { ready, bytes, .. }) = self.flow(number).written.front()
        {
            if ready > self.now {
                self.wait(number, ready);
            } else {
                self.begin_burst(number, bytes.into());
            }
        }
    }

    fn begin_burst(&mut self, number: u32, message: u64) {
        let Flow { from, to, offset, steady, .. } = *self.flow(number);
        assert!(offset < message, "a message that is through has left its connection");
        let (left, now) = (message - offset, self.now);
        let path = self.network.path_with(steady, from, to, now);

        // Sending into every gap of the window would split the bursts further in each round trip.
        let window = &mut self.flow(number).window;
        let room = window.room(path.round_trip, now);
        let part = (window.size() / PARTS).max(SEGMENT);
        let mut pace = window.size() as f64 * 1e3 / path.round_trip.as_millis_f64();
        if room < left.min(part) {
            let next =
                window.next_acknowledgement().expect("an empty window has room for a segment");
            return self.wait(number, next);
        }

        let uplink =
            self.setup.cost.bytes_per_second.filter(|_| self.common.cluster.contains(from));
        let mut bytes = left.min(room);
        if let Some(rate) = uplink {
            let share = rate as f64 / f64::from(self.setup.nodes);
            pace = pace.min(share);
            let millis = (path.round_trip.as_millis_f64() / PARTS as f64).max(1.0);
            bytes = bytes.min(part.max((share * millis / 1e3) as u64));
        }

        let mut through = now;
        if let Some((rate, strike)) = path.rate {
            bytes = bytes.min(part).min(rate.div_ceil(BURSTS_OF_LINK));
            through = now + time_for(on_wire(offset, bytes), rate);
            if let Some(strike) = strike {
                self.nemesis.active_faults[strike].record.changed += 1;
            }
        }

        assert!((1..=left).contains(&bytes), "a burst is a part of one message");
        through = through.max(self.pass_interfaces(from, to, on_wire(offset, bytes)));
        self.flow(number).pace = pace;
        self.flow(number).state = State::Sending(bytes, through);
        let Some(rate) = uplink else { return self.end_burst(number) };
        let uplink = &mut self.flows().uplinks[from.index()];
        uplink.begin(number, time_for(on_wire(offset, bytes), rate), now);
        let busy = now..uplink.free;
        self.usage.add(Resource::Network, from, busy);
    }

    /// Plans the event at which the next burst of a node has left its uplink.
    fn watch_uplink(&mut self, node: NodeId) {
        let now = self.now;
        if let Some(uplink) = self.flows().uplinks.get_mut(node.index())
            && let Some(end) = uplink.next_end().map(|end| end.max(now))
            && end < uplink.wakes
        {
            uplink.wakes = end;
            self.later(end, Occurrence::Uplink { node });
        }
    }

    #[inline(never)]
    pub(super) fn wake_uplink(&mut self, node: NodeId) {
        let now = self.now;
        if self.flows().uplinks[node.index()].wakes != now {
            return;
        }

        while let Some(number) = self.flows().uplinks[node.index()].finished(now) {
            self.end_burst(number);
            self.send_bursts(number);
        }
        self.flows().uplinks[node.index()].wakes = Time::NEVER;
        self.watch_uplink(node);
    }

    /// A burst has left the uplink, and meets the link.
    fn end_burst(&mut self, number: u32) {
        let now = self.now;
        let Flow { from, to, state, offset, steady, .. } = *self.flow(number);
        let (State::Sending(bytes, through) | State::Crossing(bytes, through)) = state else {
            unreachable!("it has begun a burst")
        };
        if through > now {
            self.flow(number).state = State::Crossing(bytes, through);
            return self.later(through, Occurrence::Flow { number });
        }

        let path = self.network.path_with(steady, from, to, now);
        let segments = self.network.segments_until_loss(from, to, path.passes, now);
        let first_lost = offset.div_ceil(SEGMENT).saturating_add(segments).saturating_mul(SEGMENT);
        let passed = if path.passes == 0.0 { 0 } else { bytes.min(first_lost - offset) };

        let flow = self.flow(number);
        flow.state = State::Idle;
        if passed > 0 {
            flow.window.sent(passed, path.round_trip, now);
            (flow.offset, flow.lost) = (offset + passed, None);
        }
        if passed < bytes {
            return self.lose_segment(number, &path);
        }

        if let Some(written) = flow.written.pop_front_if(|it| u64::from(it.bytes) == flow.offset) {
            flow.queued -= std::mem::take(&mut flow.offset);
            assert_eq!(
                flow.queued == 0,
                flow.written.is_empty(),
                "each waiting byte is counted once"
            );
            self.protocol.messages().unsent().queue(from, Some(to)).departs(written.ready, now);
            self.show_unsent(number);
            if let Some(op) = self.request_in(written.parcel) {
                self.flow(number).requests.remove(&op);
            }
            self.release_written(written);
        }
    }

    /// Plans the retransmission of the next segment.
    fn lose_segment(&mut self, number: u32, path: &Path) {
        for strike in &path.lossy {
            self.nemesis.active_faults[*strike].record.changed += 1;
        }
        let (now, round_trip) = (self.now, path.round_trip);
        let flow = self.flow(number);
        let (from, to) = (flow.from, flow.to);
        if flow.lost.is_none() {
            flow.window.lose(now);
        }

        // Only a timeout shows the loss of a retransmission, or of everything.
        let times_out = flow.lost.is_some() || path.passes == 0.0;
        let since = flow.lost.map_or(now, |(since, _)| since);
        flow.lost = Some((since, times_out));
        let is_last =
            flow.written.len() == 1 && u64::from(flow.written[0].bytes) <= flow.offset + SEGMENT;
        let noticed = if times_out {
            flow.window.time_out();
            Tcp::LINUX.next_attempt(round_trip, now.since(since) + Duration::from_nanos(1))
        } else if !is_last {
            // Later segments are acknowledged.
            round_trip
        } else if flow.window.in_flight() > 0 {
            // The tail loss probe (RFC 8985), whose timer the last acknowledgement restarts.
            round_trip + (round_trip * 2).min(retransmission_timeout(round_trip))
        } else {
            retransmission_timeout(round_trip)
        };

        self.count_late(from, to);
        self.step(StepKind::Lose, None, || Detail::Lost(Lost::Segment([from, to])));
        if now.since(since) >= Tcp::LINUX.timeout {
            return self.close_flow(number);
        }
        self.wait(number, since + noticed);
    }

    /// The last byte of a message is on its way.
    fn release_written(&mut self, Written { parcel, bytes, held, rushed, .. }: Written) {
        let Parcel { from, to, content, sent } = parcel;
        match content {
            Content::Message(message) => {
                self.send_with_link_faults(Ends { from, to, sent }, bytes, message, held, rushed);
            }
            Content::Letter(letter) => {
                let message = self.letters.take(letter);
                self.pass_client_message(message, sent, bytes, held);
            }
        }
    }

    fn drop_written(&mut self, parcel: Parcel) {
        self.ledger.counts.down += 1;
        self.discard_parcel(parcel, Cause::Unconnected);
    }

    fn discard_parcel(&mut self, Parcel { from, to, content, sent }: Parcel, why: Cause) {
        match content {
            Content::Message(message) => {
                self.tell(StepKind::Lose, None, Ends { from, to, sent }, || {
                    Detail::Lost(Lost::Message(why))
                });
                self.protocol.messages().discard(message);
            }
            Content::Letter(letter) => {
                let message = self.letters.take(letter);
                self.drop_client_message(message, why);
            }
        }
    }

    /// Closes the connections of nodes that go down.
    pub(super) fn close_flows_of(&mut self, nodes: &NodeSet) {
        for number in 0..self.flows.as_ref().map_or(0, |flows| flows.all.len() as u32) {
            let Flow { from, to, .. } = *self.flow(number);
            if nodes.contains(from) || nodes.contains(to) {
                self.close_flow(number);
            }
        }
    }

    fn close_flow(&mut self, number: u32) {
        let (window, now) = (Window::new(self.flows().tuning), self.now);
        let flow = self.flow(number);
        (flow.state, flow.window, flow.offset, flow.lost) = (State::Closed, window, 0, None);
        flow.queued = 0;
        flow.requests.clear();
        let from = flow.from;
        for written in std::mem::take(&mut flow.written) {
            self.drop_written(written.parcel);
        }
        self.show_unsent(number);

        if let Some(uplink) = self.flows().uplinks.get_mut(from.index()) {
            uplink.cancel(number, now);
        }
        self.watch_uplink(from);
    }

    /// The last fault has ended. Returns whether liveness is not due yet, since connections still wait for a
    /// retransmission that will get through.
    pub(super) fn waits_for_flows(&mut self) -> bool {
        let Some(flows) = &self.flows else { return false };
        let mut calm = self.now;
        for flow in flows.all.iter().filter(|_| !flows.is_calming) {
            if let (State::Waiting(until), Some((_, true))) = (flow.state, flow.lost)
                && self.network.path(flow.from, flow.to, self.now).passes > 0.0
            {
                calm = calm.max(until);
            }
        }

        if calm > self.now {
            self.flows().is_calming = true;
            self.later(calm, Occurrence::Gst);
        }
        self.flows().is_calming
    }
}

const fn time_for(bytes: u64, bytes_per_second: u64) -> Duration {
    Duration::from_nanos((bytes * 1_000_000_000).div_ceil(bytes_per_second))
}
