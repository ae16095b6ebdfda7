//! Message delivery under link faults; the slow path of the network.

use super::{Caused, Occurrence, World, client_messages};
use crate::interface::erased::MessageId;
use crate::interface::message::{Forger, Lie};
use crate::kernel::cost::Cost;
use crate::kernel::network::{Delivery, Dropped, PacketInfo};
use crate::results::detail::{Cause, Detail, Lost};
use crate::results::trace::{Ends, StepKind};
use crate::values::id::{InstanceId, NodeId, NodeSet};
use crate::values::rng::Draw;
use crate::values::time::{Duration, Time};

/// A message that a clog holds.
pub(super) struct CloggedMessage {
    /// The strike that brought the clog.
    strike: usize,
    parcel: Parcel,
    /// When it would arrive without the clog.
    due: Option<Time>,
}

/// Something that travels over a link.
#[derive(Clone, Copy)]
pub(super) struct Parcel {
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) content: Content,
    /// The event in which it was sent.
    pub(super) sent: u64,
}

/// A message of the protocol, or a request or answer of a client.
#[derive(Clone, Copy)]
pub(super) enum Content {
    Message(MessageId),
    Letter(u32),
}

impl Parcel {
    pub(super) const fn of_message(Ends { from, to, sent }: Ends, message: MessageId) -> Self {
        Self { from, to, content: Content::Message(message), sent }
    }

    /// The node under which a trace files its arrival.
    pub(super) fn receiving_node(self) -> Option<NodeId> {
        matches!(self.content, Content::Message(_)).then_some(self.to)
    }
}

impl World<'_> {
    /// Sends a message out into link faults; it was `held` back at its sender, and
    /// `rushed` is what it takes if the adversary's own network carries it.
    // Apart, so that the path without link faults stays short.
    #[inline(never)]
    pub(super) fn send_with_link_faults(
        &mut self,
        ends @ Ends { from, to, .. }: Ends,
        bytes: u32,
        message: MessageId,
        held: Duration,
        rushed: Option<Duration>,
    ) {
        let takes = |delay| held + rushed.unwrap_or(delay);
        let packet = PacketInfo { from, to, kind: message.kind(), bytes, now: self.now };
        let queues = self.cost.as_ref().is_some_and(Cost::queues_at_sender);
        let mut delivery =
            self.network.pass_after(&packet, if queues { held } else { Duration::ZERO });
        for strike in &delivery.strikes {
            self.nemesis.active_faults[*strike].record.changed += 1;
        }
        let counts = &mut self.ledger.counts;
        if let Some(drop) = delivery.dropped {
            let (count, why) = match drop {
                Dropped::Lost => (&mut counts.lost, Cause::Loss),
                Dropped::Overflowed => (&mut counts.overflowed, Cause::Overflow),
                Dropped::Damaged => {
                    counts.corrupted += 1;
                    (&mut counts.rejected, Cause::Checksum)
                }
            };
            *count += 1;
            self.count_late(from, to);
            self.tell(StepKind::Lose, None, ends, || Detail::Lost(Lost::Message(why)));
            self.protocol.messages().discard(message);
            return;
        }
        counts.delayed += u64::from(delivery.delayed);
        counts.reordered += u64::from(delivery.reordered);
        let message = match delivery.damage.take() {
            None => message,
            Some(draw) => match self.damage(from, to, message, draw) {
                Some(damaged) => damaged,
                None => return,
            },
        };
        for &delay in &delivery.copies {
            self.ledger.counts.duplicated += 1;
            let copy = self.protocol.messages().copy(message);
            self.carry(Parcel::of_message(ends, copy), takes(delay), &delivery);
        }
        self.ledger.counts.clogged += u64::from(delivery.clog.is_some());
        let delay = takes(delivery.delay);
        // Nobody knows when a clog ends.
        if delay > self.prompt || delivery.clog.is_some() {
            self.count_late(from, to);
        }
        self.carry(Parcel::of_message(ends, message), delay, &delivery);
    }

    /// What a message becomes that was damaged where nobody notices; dropped if nothing of its kind
    /// could have become of it.
    fn damage(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: MessageId,
        draw: Draw,
    ) -> Option<MessageId> {
        self.ledger.counts.corrupted += 1;
        let messages = self.protocol.messages();
        let damaged = messages.forge(message, Lie::Content, &mut Forger::without_keys(draw));
        messages.discard(message);
        if damaged.is_none() {
            self.ledger.counts.rejected += 1;
            self.count_late(from, to);
            self.tell(StepKind::Lose, None, self.leaving(from, to), || {
                Detail::Lost(Lost::Message(Cause::Checksum))
            });
            return None;
        }
        self.tell(StepKind::Alter, None, self.leaving(from, to), || Detail::Corrupted);
        self.mistrust(from);
        damaged
    }

    /// To its receivers, one whose messages are damaged unnoticed is a liar.
    fn mistrust(&mut self, from: NodeId) {
        self.garbled.insert(from);
        let liars: NodeSet = self.corrupt.iter().chain(self.garbled.iter()).collect();
        self.safety_exceeded |= liars.len() > self.contract.safety.byzantine;
    }

    /// Lets a parcel go its way, or lines it up behind a clog or a limit on the bandwidth.
    #[inline]
    pub(super) fn carry(&mut self, parcel: Parcel, delay: Duration, delivery: &Delivery) {
        let due = self.now.checked_add(delay);
        match (delivery.clog, &delivery.throttle) {
            (Some(strike), _) => self.held.push(CloggedMessage { strike, parcel, due }),
            (None, Some(throttle)) if self.exploration.is_none() => {
                self.throttle(parcel, throttle.clone(), due.unwrap_or(Time::NEVER));
            }
            _ => self.dispatch_at(due, self.arrival_of(parcel)),
        }
    }

    /// Of an arrival the send is the cause, whatever held the parcel in between.
    #[inline]
    pub(super) fn arrival_of(&self, Parcel { from, to, content, sent }: Parcel) -> Caused {
        let occurrence = match content {
            Content::Message(message) => {
                Occurrence::Arrive { from, to: self.receiver(from, to, message), message }
            }
            Content::Letter(letter) => Occurrence::Carried { letter },
        };
        Caused { cause: sent, occurrence }
    }

    /// A client's message is on its way; `sent` is the event in which it was sent.
    #[inline(always)]
    pub(super) fn dispatch_letter(&mut self, at: Option<Time>, sent: u64, letter: u32) {
        self.dispatch_at(at, Caused { cause: sent, occurrence: Occurrence::Carried { letter } });
    }

    /// A message is on its way. What would arrive past the horizon stays in flight for ever.
    #[inline(always)]
    pub(super) fn dispatch(
        &mut self,
        delay: Duration,
        from: NodeId,
        to: InstanceId,
        message: MessageId,
    ) {
        let occurrence = Occurrence::Arrive { from, to, message };
        self.dispatch_at(self.now.checked_add(delay), Caused { cause: self.event, occurrence });
    }

    #[inline(always)]
    fn dispatch_at(&mut self, at: Option<Time>, arrival: Caused) {
        match at {
            Some(at) if at <= self.last => {
                self.queue.deliver(at, arrival);
            }
            _ => {
                self.ledger.counts.beyond += 1;
                match arrival.occurrence {
                    Occurrence::Arrive { message, .. } => self.protocol.messages().discard(message),
                    Occurrence::Carried { letter } => self.forget_letter(letter),
                    _ => {}
                }
            }
        }
    }

    /// Ends all link faults of a strike, and lets go what its clogs held: in the order of sending, and
    /// nothing before it would have arrived anyway. Says whether there was any.
    pub(super) fn lift(&mut self, strike: usize) -> bool {
        let lifted = self.network.lift(strike);
        if lifted {
            self.end_throttle(strike);
        }
        let held = std::mem::take(&mut self.held);
        for mut held in held {
            if held.strike != strike {
                self.held.push(held);
                continue;
            }
            let CloggedMessage { parcel: parcel @ Parcel { from, to, content, .. }, due, .. } =
                held;
            let (kind, bytes) = match content {
                Content::Message(message) => {
                    (message.kind(), self.protocol.messages().bytes(message))
                }
                Content::Letter(_) => (client_messages::KIND, client_messages::BYTES),
            };
            let packet = PacketInfo { from, to, kind, bytes, now: self.now };
            if let Some(next) = self.network.clogged_by(&packet) {
                self.nemesis.active_faults[next].record.changed += 1;
                held.strike = next;
                self.held.push(held);
            } else {
                let at = due.map(|due| due.max(self.now));
                self.dispatch_at(at, self.arrival_of(parcel));
            }
        }
        lifted
    }

    /// How many messages are on their way.
    pub(super) fn in_flight(&self) -> u64 {
        let arriving =
            self.queue.deliveries().filter(|Caused { occurrence, .. }| match occurrence {
                Occurrence::Arrive { from, to, .. } => *from != self.nodes[to.index()].identity,
                Occurrence::Carried { .. } => true,
                _ => false,
            });
        let written = self.flows.as_ref().map_or(0, |flows| flows.messages());
        let waiting = self.held.len() + self.throttled.len() + written;
        self.ledger.counts.beyond + (waiting + arriving.count()) as u64
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::world;
    use super::super::toy::{Echo, Note, toy};
    use super::*;
    use crate::environment::experiment::Experiment;
    use crate::environment::fault::{Fault, FaultSpec};
    use crate::environment::link_fault::LinkFault;
    use crate::environment::setup::InFlight;
    use crate::interface::message::Kinds;
    use crate::interface::protocol::Contract;
    use crate::kernel::nemesis::Nemesis;
    use crate::kernel::network::{Cut, LinkRule, Parts};
    use crate::results::outcome::Measure;
    use crate::values::id::OpId;
    use crate::values::latency::Latency;
    use crate::values::rng::{Ratio, Streams};

    const MESSAGES: u32 = 10;

    /// A toy whose clients ask nothing, with one strike that does nothing.
    fn quiet() -> (Experiment<Echo>, Contract) {
        let mut toy = toy();
        toy.workload.requests = Some(0);
        let late = Duration::from_millis(1_900);
        toy.setup.faults = vec![FaultSpec::at(late, Fault::Heal)];
        let contract = toy.contract();
        (toy, contract)
    }

    fn at(millis: u64) -> Time {
        Time::from_nanos(millis * 1_000_000)
    }

    /// A world in which so many strikes have struck.
    fn struck<'a>((toy, contract): &'a (Experiment<Echo>, Contract), strikes: u32) -> World<'a> {
        // Ten that are numbered, and one for which the toy has no lie.
        let numbered = (0..MESSAGES).map(|number| Note::Back { op: OpId::default(), number });
        let echo = Note::Echo { op: OpId::default(), number: 1 };
        let mut world = world(toy, contract, numbered.chain([echo]), true);
        let (_, planned) = Nemesis::new(&toy.setup, &Streams::new(1));
        for _ in 0..strikes {
            world.nemesis.struck(planned[0].strike, Time::ZERO, None);
        }
        world
    }

    /// Sends a numbered message from n0 to n1 in each of the first milliseconds.
    fn send_some(world: &mut World<'_>) {
        for number in 0..MESSAGES {
            world.now = at(u64::from(number));
            world.send(InstanceId(0), NodeId(1), 16, MessageId::new(number, 1));
        }
    }

    /// The tests have moved the clock past the events with which a run begins.
    fn play(world: &mut World<'_>) {
        world.now = Time::ZERO;
        world.play();
    }

    /// When which message arrived at n1.
    fn arrivals(world: &World<'_>) -> Vec<(Time, String)> {
        let steps = world.recording.trace.steps.iter();
        let arrived =
            steps.filter(|step| step.kind == StepKind::Deliver && step.node == Some(NodeId(1)));
        arrived
            .map(|step| {
                (step.at, step.text().rsplit("number: ").next().unwrap_or("").replace(" }", ""))
            })
            .collect()
    }

    fn clog(strike: usize, kinds: Kinds) -> LinkRule {
        LinkRule { link_fault: LinkFault::Clog, senders: None, receivers: None, kinds, strike }
    }

    fn numbers(from: u32, to: u32, arrived: Time) -> Vec<(Time, String)> {
        (from..to).map(|number| (arrived, number.to_string())).collect()
    }

    #[test]
    fn a_clog_holds_all_that_is_sent_and_lets_it_go_at_once_and_in_order() {
        let quiet = quiet();
        let mut world = struck(&quiet, 1);
        world.network.set_in(clog(0, Kinds::ALL));
        send_some(&mut world);
        assert_eq!((world.held.len(), world.in_flight()), (10, 10));
        world.now = at(20);
        assert!(world.lift(0) && world.held.is_empty());
        assert!(!world.lift(0), "it was lifted twice");
        play(&mut world);
        assert_eq!(arrivals(&world), numbers(0, MESSAGES, at(20)));
        assert_eq!(world.nemesis.active_faults[0].record.changed, 10);
        assert_eq!(world.ledger.counts.clogged, 10);
    }

    #[test]
    fn a_clog_that_ends_early_brings_nothing_before_its_time() {
        let quiet = quiet();
        let mut world = struck(&quiet, 1);
        world.network.set_in(clog(0, Kinds::ALL));
        send_some(&mut world);
        // The last was sent at 9 ms and takes 1 ms.
        assert!(world.lift(0));
        play(&mut world);
        let (last, others) = (at(10), numbers(0, 9, at(9)));
        assert_eq!(arrivals(&world), [others, numbers(9, 10, last)].concat());
    }

    #[test]
    fn the_cause_of_a_delivery_is_its_send_whatever_clog_held_the_message() {
        let quiet = quiet();
        let mut world = struck(&quiet, 1);
        world.network.set_in(clog(0, Kinds::ALL));
        world.event = 7;
        send_some(&mut world);
        (world.now, world.event) = (at(20), 9);
        assert!(world.lift(0));
        play(&mut world);
        let steps = world.recording.trace.steps.iter();
        let heard: Vec<_> = steps.filter(|step| step.kind == StepKind::Deliver).collect();
        assert_eq!(heard.len(), 10);
        let ends = Ends { from: NodeId(0), to: NodeId(1), sent: 7 };
        assert!(heard.iter().all(|step| (step.cause, step.ends) == (7, Some(ends))), "{heard:?}");
    }

    #[test]
    fn what_two_clogs_hold_goes_when_both_have_ended() {
        let quiet = quiet();
        let mut world = struck(&quiet, 2);
        world.network.set_in(clog(0, Kinds::ALL));
        world.network.set_in(clog(1, Kinds(0b10)));
        send_some(&mut world);
        world.now = at(20);
        assert!(world.lift(0));
        assert_eq!(world.held.len(), 10, "the second clog holds messages of this kind");
        world.now = at(30);
        assert!(world.lift(1));
        play(&mut world);
        assert_eq!(arrivals(&world), numbers(0, MESSAGES, at(30)));
        let changed = |active: usize| world.nemesis.active_faults[active].record.changed;
        assert_eq!((changed(0), changed(1)), (10, 10));
    }

    #[test]
    fn what_is_held_at_the_end_is_in_flight() {
        let quiet = quiet();
        let mut world = struck(&quiet, 1);
        world.network.set_in(clog(0, Kinds::ALL));
        send_some(&mut world);
        play(&mut world);
        assert_eq!(arrivals(&world), []);
        let ending = world.end(false);
        let run = world.conclude(ending, None).outcome;
        assert_eq!(run.metrics.msgs_in_flight_count, Measure::Value(10.0));
        assert_eq!(run.metrics.msgs_clogged_count, Measure::Value(10.0));
    }

    #[test]
    fn what_clogs_hold_counts_for_the_memory_of_a_run() {
        let mut quiet = quiet();
        quiet.0.setup.limits.queue = 9;
        let mut world = struck(&quiet, 1);
        world.network.set_in(clog(0, Kinds::ALL));
        send_some(&mut world);
        assert!(world.hits_a_limit());
        assert_eq!(world.limit_hit, Some("memory"));
    }

    #[test]
    fn a_strike_answers_for_what_its_weather_drops_and_damages() {
        let quiet = quiet();
        let always = Ratio::new(1, 1);
        let link_rule = |weather| LinkRule { link_fault: weather, ..clog(0, Kinds::ALL) };
        let mut world = struck(&quiet, 1);
        world.network.set_in(link_rule(LinkFault::Loss { probability: always }));
        send_some(&mut world);
        assert_eq!(
            (world.ledger.counts.lost, world.nemesis.active_faults[0].record.changed),
            (10, 10)
        );
        let mut world = struck(&quiet, 1);
        world.network.set_in(link_rule(LinkFault::Corrupt { probability: always }));
        send_some(&mut world);
        let counts = world.ledger.counts;
        assert_eq!((counts.corrupted, counts.rejected, counts.missing()), (10, 10, 0));
        assert!(!world.safety_exceeded, "damage that is noticed is no lie");
    }

    #[test]
    fn damage_that_nobody_notices_is_a_lie_and_goes_beyond_what_safety_assumes() {
        let mut quiet = quiet();
        quiet.0.setup.network.checksums = false;
        let mut world = struck(&quiet, 1);
        let weather = LinkFault::Corrupt { probability: Ratio::new(1, 1) };
        world.network.set_in(LinkRule { link_fault: weather, ..clog(0, Kinds::ALL) });
        send_some(&mut world);
        world.send(InstanceId(0), NodeId(1), 16, MessageId::new(MESSAGES, 0));
        let counts = world.ledger.counts;
        assert_eq!((counts.corrupted, counts.rejected, counts.messages), (11, 1, 11));
        assert!(world.safety_exceeded);
        world.lift(0);
        play(&mut world);
        let heard = arrivals(&world);
        assert_eq!(heard.len(), 10);
        let lie = |number: &String| number.parse::<u32>().is_ok_and(|number| number >= 1_000_000);
        assert!(heard.iter().all(|(_, number)| lie(number)), "{heard:?}");
    }

    #[test]
    fn a_cut_takes_what_is_on_its_way_or_lets_it_arrive() {
        for (in_flight, arrive) in [(InFlight::Lost, 0), (InFlight::Arrives, 10)] {
            let mut quiet = quiet();
            quiet.0.setup.network.in_flight = in_flight;
            quiet.0.setup.network.latency = Latency::Constant(Duration::from_millis(50));
            let mut world = struck(&quiet, 1);
            send_some(&mut world);
            world.network.cut(Cut { strike: 0, parts: Parts::groups(vec![0, 1, 1]) });
            world.send(InstanceId(0), NodeId(1), 16, MessageId::new(MESSAGES, 0));
            play(&mut world);
            assert_eq!(arrivals(&world).len(), arrive, "{in_flight:?}");
            let counts = world.ledger.counts;
            assert_eq!(counts.cut, 11 - arrive as u64, "what is sent into a cut is lost");
            assert_eq!(world.nemesis.active_faults[0].record.changed, counts.cut);
        }
    }
}
