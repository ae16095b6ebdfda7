//! Crashes and restarts of nodes, with the loss of disk contents.

use super::{Occurrence, World, instance_of};
use crate::environment::fault::{CrashKeeps, Exit, Fault, FaultKind, Loss};
use crate::interface::erased::{Input, Seen};
use crate::interface::machine::MachineEvent;
use crate::interface::message::DiskMark;
use crate::interface::protocol::Assumptions;
use crate::kernel::nemesis::{DrawId, Nemesis};
use crate::kernel::node::Output;
use crate::results::detail::{Detail, Lost};
use crate::results::trace::StepKind;
use crate::values::id::{InstanceId, NodeId, NodeSet};
use crate::values::rng::Random as _;
use crate::values::time::DurationRange;

impl World<'_> {
    pub(super) fn crash(&mut self, victims: &NodeSet, active: usize) {
        let fault = &self.nemesis.spec(self.nemesis.active_faults[active].strike).fault;
        let (loss, keeps) = match fault {
            Fault::Crash { loss, keeps, .. } => (*loss, *keeps),
            _ => (Loss::Nothing, None),
        };
        // When only the process ends, the operating system still writes what it was given.
        let is_process = fault.exit() != Exit::Silent
            || matches!(fault, Fault::Deploy { .. }) && self.deploys_gracefully();
        self.take_down(victims, loss, keeps.or(is_process.then_some(CrashKeeps::Everything)));
        let active = &mut self.nemesis.active_faults[active];
        active.record.changed += u64::from(victims.len());
        active.downed.extend(victims.iter());
        if is_process {
            self.reset_connections(victims);
        }
        self.review_reach();
    }

    /// Clients with connections can tell a restart from a crash, so their servers are stopped too.
    fn deploys_gracefully(&self) -> bool {
        self.facts.deploys_gracefully || self.facts.clients_keep_connections
    }

    /// Nodes go down.
    pub(super) fn take_down(&mut self, victims: &NodeSet, loss: Loss, keeps: Option<CrashKeeps>) {
        let owned = |instance: InstanceId| victims.contains(NodeId(instance.0));
        self.queue.retain_timers(|(instance, _)| !owned(*instance));
        self.close_connections_of(owned);
        self.close_flows_of(victims);
        for identity in victims.iter() {
            let instance = instance_of(identity);
            if self.facts.is_machine && loss == Loss::Everything {
                // Even a paused machine must hear this, and none can act on it any more.
                self.call_plainly(instance, Some(&Input::Machine(MachineEvent::Wiped)));
                assert!(self.actions.is_empty(), "a machine that is wiped has no effects");
            }
            self.end_process(instance);
            let formats = self.facts.detects_disk_loss;
            let node = &mut self.nodes[instance.index()];
            let is_format = formats && node.incarnation == 0 && node.disk.prefix() == 0;
            let keeps = if is_format { Some(CrashKeeps::Everything) } else { keeps };
            let place = u64::from(identity.0);
            let bits = self.disk_key.at(place, u64::MAX, u64::from(node.incarnation));
            let (written, is_torn) = (node.disk.written(), node.disk.tears(&self.disks, keeps));
            let lied_about = node.disk.crash(&self.disks, keeps, bits);
            let unsynced = written.0 - node.disk.written().0 - lied_about;
            if is_torn || unsynced > 0 {
                let is_left = is_torn && !self.disks.drops_torn;
                self.step(StepKind::Lose, Some(instance), || {
                    Detail::Lost(Lost::Records { count: unsynced + u64::from(is_left), is_torn })
                });
            }
            if lied_about > 0 {
                self.witness_lie(identity, lied_about);
            }
            self.lose_records(identity, loss);
            self.up.remove(identity);
            self.ledger.counts.crashes += 1;
            if self.ledger.leads(identity) && self.ledger.leader() == Some(identity) {
                self.ledger.lose_leader(self.now, identity);
            }
            self.ledger.follow(identity);
            self.review_leader();
            self.count_faulty(identity);
            self.enter(instance, Seen::Crashed);
        }
    }

    /// Drops the memory of a process, and what it had yet to send or to handle.
    pub(super) fn end_process(&mut self, instance: InstanceId) {
        let node = &mut self.nodes[instance.index()];
        node.up = false;
        let unsent = node.stop_short();
        let unhandled = node.faults.as_mut().map(|faults| {
            (faults.at_work, faults.delayed_crash, faults.shutdown) = (false, None, None);
            std::mem::take(&mut faults.backlog)
        });
        self.protocol.stop(instance);
        self.drop_outputs(unsent);
        unhandled.into_iter().flatten().for_each(|input| self.discard(input));
    }

    /// Drops what waited for a disk.
    pub(super) fn drop_outputs(&mut self, outputs: impl IntoIterator<Item = (DiskMark, Output)>) {
        for (_, output) in outputs {
            match output {
                Output::Send { message, .. } => self.protocol.messages().discard(message),
                Output::Indicate { slot, .. } => self.protocol.application().discard(slot),
            }
        }
    }

    pub(super) fn restart(&mut self, instance: InstanceId) {
        let identity = self.nodes[instance.index()].identity;
        if self.nodes[instance.index()].is_up() || self.starting.contains_key(&identity) {
            return;
        }
        if !self.is_refusing(identity) {
            self.lost_power.insert(identity);
        }
        // Whoever took it down has no more claim to it.
        for active in &mut self.nemesis.active_faults {
            if active.downed.remove(identity) && active.downed.is_empty() {
                active.record.ended.get_or_insert(self.now);
            }
        }
        self.begin_start_up(identity);
    }

    /// Keeps account of whether safety's assumptions still hold; they never come back.
    pub(super) fn count_faulty(&mut self, node: NodeId) {
        self.ever_faulty.insert(node);
        let safety = self.contract.safety;
        self.safety_exceeded |=
            !self.is_trusted_enough(&safety) || self.ever_faulty.len() > safety.faulty;
    }

    /// Whether no more nodes lie or lost their data than is assumed.
    pub(super) fn is_trusted_enough(&self, assumed: &Assumptions) -> bool {
        let honest = self.forgetful.iter().filter(|node| !self.corrupt.contains(*node));
        let both = self.corrupt.len() + honest.count() as u32;
        self.corrupt.len() <= assumed.byzantine
            && self.forgetful.len() <= assumed.forgetful
            && both <= assumed.byzantine.max(assumed.forgetful)
    }

    /// A message is lost or late, or its receiver is held up, which counts where safety assumes that
    /// it is not; what liars do not get or do not say in time, they could have kept to themselves.
    #[cold]
    pub(super) fn count_late(&mut self, from: NodeId, to: NodeId) {
        let honest = ![from, to].iter().any(|node| self.corrupt.contains(*node));
        self.safety_exceeded |= honest && self.contract.safety.synchrony.is_some();
    }

    /// The durable state of a node was lost: it counts as faulty for good.
    pub(super) fn count_forgetful(&mut self, node: NodeId) {
        self.protocol.application().lose_data();
        self.forgetful.insert(node);
        self.count_faulty(node);
    }

    /// Takes records off a disk beside what a crash takes.
    pub(super) fn lose_records(&mut self, node: NodeId, loss: Loss) {
        if let Some(voter) = self.voter_beside(node).filter(|_| loss == Loss::Everything) {
            self.nodes[voter.index()].disk.lose(loss);
        }
        if self.nodes[node.index()].disk.lose(loss) > 0 {
            self.count_lost_records(node);
        }
    }

    /// The last records of a disk are gone. Unless that were all, its node cannot tell.
    fn count_lost_records(&mut self, node: NodeId) {
        self.count_forgetful(node);
        self.has_undetected_loss |=
            self.facts.detects_disk_loss && self.nodes[node.index()].disk.prefix() > 0;
    }

    /// Records were lost that a lying disk had said to be durable.
    fn witness_lie(&mut self, node: NodeId, records: u64) {
        for _ in 0..records {
            self.witness(FaultKind::DiskLie, instance_of(node));
        }
        self.count_lost_records(node);
    }

    /// A disk that cannot be written takes its node down.
    pub(super) fn go_down_with_disk(&mut self, instance: InstanceId) {
        let node = self.nodes[instance.index()].identity;
        let specs = &self.setup.faults;
        let sick = |kind| matches!(kind, FaultKind::DiskFull | FaultKind::DiskFail);
        let active = self.nemesis.active_faults.iter().position(|active| {
            sick(specs[active.record.fault].fault.kind())
                && !active.over
                && active.held.contains(node)
        });
        let active = active.expect("a disk fails only while a strike makes it");
        self.crash(&NodeSet::from_iter([node]), active);
    }

    /// A node that comes and goes does so.
    #[inline(never)]
    pub(super) fn churn(&mut self, active: usize, node: NodeId, turn: u64) {
        let strike = self.nemesis.active_faults[active].strike;
        if self.nemesis.active_faults[active].over {
            return;
        }
        let (up, down) = match &self.nemesis.spec(strike).fault {
            Fault::Churn { up, down, .. } => (up, down),
            Fault::Crash { .. } => return self.end_shutdown(active, node),
            Fault::Deploy { down, .. } => return self.deploy(active, node, turn, *down),
            _ => return,
        };
        // It stays for a while, is away for a while, and so on; each turn has one word of the stream.
        let mut draw = self.nemesis.draw(strike, DrawId::Churn(node)).skip(turn);
        let goes = turn % 2 == 1;
        let stay = draw.between(if goes { *down } else { *up });
        self.note(instance_of(node), 10, turn & 0xffff);
        let instance = instance_of(node);
        if goes {
            let one = NodeSet::from_iter([node]);
            let budget = self.budget(self.nemesis.spec(strike));
            let mut spare = self.nemesis.draw(strike, DrawId::Budget);
            let afforded = Nemesis::afford(&one, &self.view(), &NodeSet::EMPTY, budget, &mut spare);
            self.write_absence(active, &afforded, stay);
            self.crash(&afforded, active);
        } else if self.nemesis.active_faults[active].downed.contains(node) {
            self.restart(instance);
        }
        self.after(stay, Occurrence::Churn { active, node, turn: turn + 1 });
    }

    /// A node goes down for its deployment, or comes back with the new settings.
    fn deploy(&mut self, active: usize, node: NodeId, turn: u64, down: DurationRange) {
        let strike = self.nemesis.active_faults[active].strike;
        self.note(instance_of(node), 10, turn & 0xffff);
        let is_of_machine = self.machine_fault(active).is_some();
        if turn == 0 {
            let mut draw = self.nemesis.draw(strike, DrawId::Churn(node));
            let up = self.up.contains(node);
            if is_of_machine {
                self.deploy_machine(active, node, true);
            } else if up && self.deploys_gracefully() {
                self.stop(active, node);
            } else {
                self.crash(&[node].into_iter().filter(|_| up).collect(), active);
            }
            self.after(draw.between(down), Occurrence::Churn { active, node, turn: 1 });
        } else {
            if is_of_machine {
                self.deploy_machine(active, node, false);
            } else {
                self.end_shutdown(active, node);
                self.protocol.deploy(instance_of(node), strike.fault);
                self.restart(instance_of(node));
            }
            // The last one to come back ends it.
            self.nemesis.active_faults[active].record.ended = Some(self.now);
        }
    }

    /// Whether a node that is to go down in the midst of speaking does not get this message out.
    pub(super) fn burns(&mut self, instance: InstanceId) -> bool {
        match &mut self.nodes[instance.index()].node_faults().delayed_crash {
            None => false,
            Some(delayed_crash) if delayed_crash.left > 0 => {
                delayed_crash.left -= 1;
                false
            }
            Some(delayed_crash) => {
                delayed_crash.blown = true;
                true
            }
        }
    }

    /// A node whose fuse has blown goes down.
    #[cold]
    pub(super) fn look_at_fuse(&mut self, instance: InstanceId) {
        let node = &self.nodes[instance.index()];
        let Some(delayed_crash) = node.faults.as_ref().and_then(|faults| faults.delayed_crash)
        else {
            return;
        };
        if delayed_crash.blown && node.is_up() {
            let victims = NodeSet::from_iter([node.identity]);
            // Others will act on the messages that left, so the monitor has to know the state that sent them.
            self.show_to_monitor(instance);
            self.crash(&victims, delayed_crash.active);
        }
    }
}
