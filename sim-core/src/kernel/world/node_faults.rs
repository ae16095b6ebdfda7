//! Node faults: slow processors, pauses, clock faults and disk faults.
//!
//! A node without trouble handles an input at once. A node with trouble has a processor: inputs
//! line up before it, each takes its time, and a pause stops it. So a slow node, a node that stands
//! still and the cost model are one mechanism.

use super::client_messages::BYTES;
use super::{Occurrence, World, instance_of};
use crate::environment::fault::{ClockTrouble, DiskTrouble, Fault, FaultKind};
use crate::interface::erased::{Input, MessageId};
use crate::kernel::nemesis::DrawId;
use crate::kernel::usage::Resource;
use crate::values::clock::{Clock, Sway};
use crate::values::id::{Incarnation, InstanceId, NodeId, NodeSet};
use crate::values::time::{Duration, Time};

impl World<'_> {
    /// Brings an input before the node's processor.
    #[inline(always)]
    pub(super) fn submit(&mut self, instance: InstanceId, input: Input) {
        match self.nodes[instance.index()].has_faults() {
            false => self.handle(instance, &input),
            true => self.line_up(instance, input),
        }
    }

    #[cold]
    fn line_up(&mut self, instance: InstanceId, input: Input) {
        let node = &mut self.nodes[instance.index()];
        if !node.is_up() {
            return self.handle(instance, &input);
        }
        let faults = node.node_faults();
        let waits = faults.pauses > 0;
        let slow = !faults.work.is_zero();
        faults.backlog.push_back(input);
        if let Input::Timer(timer) = input {
            faults.fired.push(timer);
        }
        if self.cost.as_ref().is_some_and(|cost| cost.verifiers > 0) {
            self.begin_verifying(instance, input);
        }
        if waits {
            self.witness(FaultKind::Pause, instance);
        }
        if slow {
            self.witness(FaultKind::SlowNode, instance);
        }
        if waits || slow {
            let identity = self.nodes[instance.index()].identity;
            self.count_late(identity, identity);
        }
        self.work(instance, false);
    }

    /// The further cores verify the signatures of a message while it waits for the first.
    fn begin_verifying(&mut self, instance: InstanceId, input: Input) {
        let node = &mut self.nodes[instance.index()];
        let (incarnation, identity) = (node.incarnation, node.identity);
        let Some(cost) = self.cost.as_ref().filter(|_| self.common.cluster.contains(identity))
        else {
            return;
        };
        let verified = node.node_faults().verified.get_or_insert_default().of_life(incarnation);
        let signatures = match input {
            Input::Message(from, message) if from != identity => {
                cost.unverified(message, self.protocol.messages(), verified)
            }
            _ => 0,
        };

        let [occupied, least] = cost.on_verifiers(signatures);
        let start = verified.cores_free.max(self.now);
        verified.cores_free = start + occupied;
        verified.ready.push_back(start + least);
        self.usage.add(Resource::Verifiers, identity, start..verified.cores_free);
    }

    /// Sets the processor to work on the front of the backlog, if it can. What takes no time is
    /// handled on the spot, unless the node has others to catch up with.
    pub(super) fn work(&mut self, instance: InstanceId, behind: bool) {
        let now = self.now;
        let node = &mut self.nodes[instance.index()];
        let (incarnation, identity) = (node.incarnation, node.identity);
        let faults = node.node_faults();
        if faults.pauses > 0 || faults.at_work {
            return;
        }
        let Some(front) = faults.backlog.front().copied() else { return };
        let (mut costs, mut ready) = (faults.work, now);
        if let Some(cost) = &self.cost
            && (!cost.is_benchmark || self.common.cluster.contains(identity))
        {
            let verified = faults.verified.get_or_insert_default().of_life(incarnation);
            // After a pause, the processor begins the same input again.
            if verified.ready.len() == faults.backlog.len() {
                ready = verified.ready.pop_front().unwrap_or(now).max(now);
            }
            costs = costs + cost.of(front, identity, self.protocol.messages(), verified);
            if let Input::Request(op) = front {
                let size =
                    || self.benchmark.size(BYTES, self.protocol.application().request_payloads(op));
                costs = costs + cost.of_bytes(size);
            }
        }
        let start = faults.processor_free.max(now);
        faults.processor_free = start + costs;
        self.usage.add(Resource::Cpu, identity, start..faults.processor_free);
        // While it waits for the other cores, the first is free to send.
        let free = faults.processor_free.max(ready + costs);
        if free == now && !behind {
            if let Some(input) = faults.next_input() {
                self.handle(instance, &input);
            }
            return;
        }
        faults.at_work = true;
        self.later(free, Occurrence::Worked { instance, incarnation });
    }

    /// The processor has done what the front of the backlog takes.
    #[inline(never)]
    pub(super) fn worked(&mut self, instance: InstanceId, incarnation: Incarnation) {
        let node = &mut self.nodes[instance.index()];
        if !node.is_up() || node.incarnation != incarnation {
            return;
        }
        let faults = node.node_faults();
        faults.at_work = false;
        if faults.pauses > 0 {
            return;
        }
        let input = faults.next_input();
        self.note(instance, 9, 0);
        if let Some(input) = input {
            self.handle(instance, &input);
        }
        if self.nodes[instance.index()].is_up() {
            self.work(instance, true);
        }
    }

    /// How long a message waits at its sender: for the processor to sign it and for the interface
    /// to let it out.
    fn departure(&mut self, instance: InstanceId, to: NodeId, message: MessageId) -> Duration {
        let Some(cost) = &self.cost else { return Duration::ZERO };
        let faults = self.nodes[instance.index()].node_faults();
        let messages = self.protocol.messages();
        let mut signing = Duration::ZERO;
        if !cost.sign.is_zero() && messages.signatures(message) > 0 {
            let digest = messages.digest(message);
            if faults.signed.replace(digest) != Some(digest) {
                signing = cost.sign;
            }
        }
        let mut bytes = messages.bytes(message);
        if self.facts.fetches {
            let fetched = self.protocol.fetched_bytes(to, message);
            self.ledger.counts.bytes += u64::from(fetched);
            bytes = bytes.saturating_add(fetched);
        }
        let from = self.nodes[instance.index()].identity;
        self.emit(instance, bytes, signing).max(self.wait_for_interfaces(from, to, bytes))
    }

    /// Passes a message through the processor and the interface of its sender. Returns how long that takes.
    pub(super) fn emit(&mut self, instance: InstanceId, bytes: u32, signing: Duration) -> Duration {
        let Some(cost) = &self.cost else { return Duration::ZERO };
        let node = &mut self.nodes[instance.index()];
        let identity = node.identity;
        if cost.is_benchmark && !self.common.cluster.contains(identity) {
            return Duration::ZERO;
        }
        let faults = node.node_faults();
        let start = faults.processor_free.max(self.now);
        faults.processor_free = start + signing + cost.of_sending(bytes);
        self.usage.add(Resource::Cpu, identity, start..faults.processor_free);
        if self.flows.is_some() {
            // Its connection takes it through the interface.
            return faults.processor_free.since(self.now);
        }
        let start = faults.interface_free.max(faults.processor_free);
        faults.interface_free = start + cost.transmission(bytes);
        self.usage.add(Resource::Network, identity, start..faults.interface_free);
        if cost.is_benchmark && faults.interface_free > start {
            self.protocol
                .messages()
                .unsent()
                .queue(identity, None)
                .departs(self.now, faults.interface_free);
        }
        faults.interface_free.since(self.now)
    }

    /// How long a message waits at its sender beyond `held`, whether the adversary's own network
    /// carries it, and which body hears it, where that is not plain.
    #[cold]
    pub(super) fn beyond_network(
        &mut self,
        instance: InstanceId,
        from: NodeId,
        to: NodeId,
        message: MessageId,
    ) -> (Duration, bool, InstanceId) {
        if let Some(tokens) = &self.tokens {
            let spent = self.ledger.counts.tokens.get_or_insert(0);
            *spent = spent
                .saturating_add(tokens.of(message.kind(), self.protocol.messages().bytes(message)));
        }
        (
            self.departure(instance, to, message),
            self.is_rushed(instance, to),
            self.receiver(from, to, message),
        )
    }

    /// Whether the adversary's own network carries what this body says to `to`.
    fn is_rushed(&self, instance: InstanceId, to: NodeId) -> bool {
        self.setup.adversary.rushing
            && (self.nodes[instance.index()].corrupt || self.corrupt.contains(to))
    }

    /// Holds these nodes still.
    pub(super) fn pause(&mut self, active: usize, nodes: NodeSet) {
        for node in nodes.iter() {
            if self.ledger.leader() == Some(node) {
                self.ledger.lose_leader(self.now, node);
            }
            self.nodes[node.index()].node_faults().pauses += 1;
            self.review_leader();
        }
        self.nemesis.active_faults[active].held = nodes;
    }

    /// Changes the pace or the reading of a clock; timers that run keep the time that is left to
    /// them by that clock, and a jump takes its length off it.
    fn retime(&mut self, node: NodeId, jump: Duration, change: impl FnOnce(&mut Clock)) {
        let instance = instance_of(node);
        let timers = self.queue.take_timers(|(owner, _)| *owner == instance);
        let before = self.nodes[instance.index()].clock;
        change(&mut self.nodes[instance.index()].clock);
        for (at, (_, timer)) in timers {
            let left = before.elapsed(at).since(before.elapsed(self.now)).saturating_sub(jump);
            self.arm(instance, timer, left);
        }
    }

    /// What strikes that have not ended do to a node, in the order in which they struck, and when
    /// that was.
    fn faults_of(&self, node: NodeId) -> impl Iterator<Item = (Time, &Fault)> {
        let holding =
            self.nemesis.active_faults.iter().filter(move |active| active.held.contains(node));
        holding.map(|active| (active.record.at, &self.nemesis.spec(active.strike).fault))
    }

    /// Makes clocks go wrong.
    pub(super) fn disturb_clocks(&mut self, active: usize, nodes: NodeSet, trouble: ClockTrouble) {
        self.watch_premises();
        self.nemesis.active_faults[active].held = nodes.clone();
        for node in nodes.iter() {
            let now = self.now;
            let body = &mut self.nodes[node.index()];
            match trouble {
                ClockTrouble::Step(by) => body.clock.step(by),
                ClockTrouble::Jump(by) => self.retime(node, by, |clock| clock.jump(by)),
                ClockTrouble::Drift(ppm) => {
                    self.retime(node, Duration::ZERO, |clock| clock.speed_up(now, ppm));
                }
                ClockTrouble::Strobe { .. } | ClockTrouble::Wave { .. } => self.sway_clock(node),
            }
        }
        self.watch_clocks();
        self.watch_premises();
        let jumped = matches!(trouble, ClockTrouble::Jump(_)) && !nodes.is_empty();
        self.safety_exceeded |= jumped && self.contract.safety.clock_drift.is_some();
        self.nemesis.active_faults[active].record.changed = nodes.len().into();
    }

    /// The wall clock goes wrong and right as the last strike says that has not ended.
    fn sway_clock(&mut self, node: NodeId) {
        let sways = self.faults_of(node).filter_map(|(since, fault)| match *fault {
            Fault::Clock { trouble: ClockTrouble::Strobe { by, period }, .. } => {
                Some(Sway { by, period, since, jumps: true })
            }
            Fault::Clock { trouble: ClockTrouble::Wave { by, period }, .. } => {
                Some(Sway { by, period, since, jumps: false })
            }
            _ => None,
        });
        let sway = sways.last();
        self.nodes[node.index()].sway = sway.map(Box::new);
    }

    /// Keeps account of whether the clocks are as close to each other in pace as safety assumes.
    pub(super) fn watch_clocks(&mut self) {
        let Some(bound) = self.contract.safety.clock_drift else { return };
        let electorate = &self.nodes[..self.setup.nodes as usize];
        let paces = || electorate.iter().map(|node| node.clock.rate);
        if let (Some(slowest), Some(fastest)) = (paces().min(), paces().max()) {
            self.safety_exceeded |= fastest > slowest + bound.of(slowest);
        }
    }

    /// Sets clocks right again, as far as they can be: a jump stays.
    fn restore_clock(&mut self, node: NodeId, trouble: ClockTrouble) {
        self.watch_premises();
        let now = self.now;
        let body = &mut self.nodes[node.index()];
        match trouble {
            ClockTrouble::Step(by) => body.clock.step(by.reversed()),
            ClockTrouble::Jump(_) => {}
            ClockTrouble::Drift(ppm) => {
                self.retime(node, Duration::ZERO, |clock| clock.speed_up(now, -ppm));
            }
            ClockTrouble::Strobe { .. } | ClockTrouble::Wave { .. } => self.sway_clock(node),
        }
        self.watch_clocks();
    }

    /// Makes disks go wrong.
    pub(super) fn disturb_disks(&mut self, active: usize, nodes: NodeSet, trouble: DiskTrouble) {
        let strike = self.nemesis.active_faults[active].strike;
        self.nemesis.active_faults[active].held = nodes.clone();
        for node in nodes.iter() {
            let disk = &mut self.nodes[node.index()].disk;
            match trouble {
                DiskTrouble::Stall => disk.sickness().stalls += 1,
                DiskTrouble::Slow(_) => self.slow_disk(node),
                DiskTrouble::Full => disk.sickness().full += 1,
                DiskTrouble::Fail => disk.sickness().fails = true,
                DiskTrouble::Lie => disk.begin_lie(),
                DiskTrouble::Corrupt(records) => {
                    let mut draw = self.nemesis.draw(strike, DrawId::Detail(node));
                    let damaged = disk.damage(records, &mut draw);
                    self.nemesis.active_faults[active].record.changed += u64::from(damaged);
                    if damaged > 0 {
                        self.count_forgetful(node);
                    }
                }
            }
        }
    }

    /// A disk is as slow as all strikes together say that have not ended.
    fn slow_disk(&mut self, node: NodeId) {
        let factor = self.faults_of(node).fold(1, |factor: u32, (_, fault)| match fault {
            Fault::Disk { trouble: DiskTrouble::Slow(times), .. } => factor.saturating_mul(*times),
            _ => factor,
        });
        self.nodes[node.index()].disk.sickness().factor = factor;
    }

    /// Ends what a strike did to a disk; what others do to it goes on.
    fn restore_disk(&mut self, node: NodeId, trouble: DiskTrouble) {
        let instance = instance_of(node);
        let goes_on = self.faults_of(node).any(
            |(_, fault)| matches!(fault, Fault::Disk { trouble: other, .. } if *other == trouble),
        );
        let disk = &mut self.nodes[node.index()].disk;
        match trouble {
            DiskTrouble::Stall => disk.sickness().stalls -= 1,
            DiskTrouble::Slow(_) => self.slow_disk(node),
            DiskTrouble::Full => disk.sickness().full -= 1,
            DiskTrouble::Fail => disk.sickness().fails &= goes_on,
            DiskTrouble::Lie if goes_on => {}
            DiskTrouble::Lie => disk.end_lie(),
            DiskTrouble::Corrupt(_) => {}
        }
        // What waited for a stalled disk goes on.
        if self.nodes[instance.index()].is_up() {
            self.perform(instance);
        }
    }

    /// Lets go of the nodes that a strike held.
    pub(super) fn release(&mut self, active: usize) -> bool {
        let strike = self.nemesis.active_faults[active].strike;
        let fault = &self.nemesis.spec(strike).fault;
        let held = std::mem::take(&mut self.nemesis.active_faults[active].held);
        for node in held.iter() {
            match fault {
                Fault::Pause { .. } => {
                    self.nodes[node.index()].node_faults().pauses -= 1;
                    if self.ledger.leader() == Some(node) {
                        self.ledger.regain_leader();
                    }
                    self.review_leader();
                    self.work(instance_of(node), true);
                }
                Fault::SlowNode { work, .. } => {
                    let faults = self.nodes[node.index()].node_faults();
                    faults.work = faults.work.saturating_sub(*work);
                }
                Fault::Clock { trouble, .. } => self.restore_clock(node, *trouble),
                Fault::Disk { trouble, .. } => self.restore_disk(node, *trouble),
                Fault::Deploy { .. } => self.end_shutdown(active, node),
                Fault::Crash { .. } => {
                    self.end_shutdown(active, node);
                    let delayed_crash = &mut self.nodes[node.index()].node_faults().delayed_crash;
                    *delayed_crash =
                        delayed_crash.filter(|delayed_crash| delayed_crash.active != active);
                }
                _ => {}
            }
        }
        !held.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::world;
    use super::super::toy::toy;
    use super::*;
    use crate::environment::fault::FaultSpec;
    use crate::environment::target::Target;
    use crate::kernel::nemesis::Nemesis;
    use crate::values::rng::Streams;

    const NODE: NodeId = NodeId(1);

    /// What is seen of a node when both have struck, one a second after the other, and when the
    /// first or the second has ended.
    fn overlapping<T>(
        [first, second]: [Fault; 2],
        strike: impl Fn(&mut World<'_>, usize, &Fault),
        see: impl Fn(&mut World<'_>) -> T,
    ) -> [T; 3] {
        let mut toy = toy();
        let faults = [first, second];
        toy.setup.faults =
            faults.iter().map(|fault| FaultSpec::at(Duration::ZERO, fault.clone())).collect();
        let contract = toy.contract();
        [None, Some(0), Some(1)].map(|ended| {
            let mut world = world(&toy, &contract, [], false);
            let (_, planned) = Nemesis::new(&toy.setup, &Streams::new(1));
            for (fault, planned) in faults.iter().zip(planned) {
                world.now = world.now.checked_add(Duration::from_secs(1)).expect("a time");
                let active = world.nemesis.struck(planned.strike, world.now, None);
                strike(&mut world, active, fault);
            }
            ended.map(|active| world.release(active));
            see(&mut world)
        })
    }

    #[test]
    fn of_two_strikes_on_a_disk_or_a_clock_one_goes_on_when_the_other_ends() {
        let disk = |trouble| Fault::Disk { target: Target::Node(NODE).into(), trouble };
        let slow = [3, 5].map(|factor| disk(DiskTrouble::Slow(factor)));
        let sicken = |world: &mut World<'_>, active, fault: &Fault| {
            let Fault::Disk { trouble, .. } = *fault else { panic!("{fault:?}") };
            world.disturb_disks(active, NodeSet::from_iter([NODE]), trouble);
        };
        let factor = |world: &mut World<'_>| world.nodes[NODE.index()].disk.sickness().factor;
        assert_eq!(overlapping(slow, sicken, factor), [15, 5, 3]);
        let fails = |world: &mut World<'_>| world.nodes[NODE.index()].disk.sickness().fails;
        let twice = [DiskTrouble::Fail; 2].map(disk);
        assert_eq!(overlapping(twice, sicken, fails), [true; 3]);
        let once = [DiskTrouble::Fail, DiskTrouble::Full].map(disk);
        assert_eq!(overlapping(once, sicken, fails), [true, false, true]);

        let clock = |trouble| Fault::Clock { target: Target::Node(NODE).into(), trouble };
        let (by, period) = (Duration::from_secs(7), Duration::from_secs(2));
        let swaying =
            [ClockTrouble::Strobe { by, period }, ClockTrouble::Wave { by, period }].map(clock);
        let disturb = |world: &mut World<'_>, active, fault: &Fault| {
            let Fault::Clock { trouble, .. } = *fault else { panic!("{fault:?}") };
            world.disturb_clocks(active, NodeSet::from_iter([NODE]), trouble);
        };
        let sway = |world: &mut World<'_>| {
            let sway = world.nodes[NODE.index()].sway.as_deref();
            sway.map(|sway| (sway.jumps, sway.since.as_nanos() / 1_000_000_000))
        };
        let (strobe, wave) = (Some((true, 1)), Some((false, 2)));
        assert_eq!(overlapping(swaying, disturb, sway), [wave, wave, strobe]);
    }
}
