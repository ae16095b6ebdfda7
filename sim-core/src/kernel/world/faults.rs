//! Fault injection: start and end of faults, and GST.

use super::{Occurrence, World, instance_of};
use crate::environment::fault::{DiskTrouble, Exit, Fault, FaultKind, FaultSpec, Loss};
use crate::environment::link_fault::LinkFault;
use crate::environment::setup::{Gst, Recovery};
use crate::environment::target::Target;
use crate::environment::target::Targets;
use crate::interface::machine::MachineEvent;
use crate::interface::message::Kinds;
use crate::kernel::nemesis::{ClusterState, DrawId, FaultOccurrence, Nemesis};
use crate::kernel::network::LinkRule;
use crate::kernel::node::DelayedCrash;
use crate::results::detail::Detail;
use crate::results::injected::{Effect, Injected};
use crate::results::trace::StepKind;
use crate::values::id::{InstanceId, NodeId, NodeSet};
use crate::values::rng::Random as _;
use crate::values::time::{Duration, Time};

/// Whether a fault takes durable data from the nodes that it strikes.
const fn takes_data(fault: &Fault) -> bool {
    matches!(
        fault,
        Fault::Crash { loss: Loss::Everything | Loss::Records(_), .. }
            | Fault::Disk { trouble: DiskTrouble::Lie | DiskTrouble::Corrupt(_), .. }
    )
}

impl World<'_> {
    pub(super) fn controller(&self) -> Option<NodeId> {
        self.facts.has_controller.then(|| NodeId(self.setup.nodes - 1))
    }

    pub(super) fn view(&self) -> ClusterState<'_> {
        ClusterState {
            cluster: self.setup.cluster(),
            controller: self.controller(),
            up: &self.up,
            corrupt: &self.corrupt,
            leader: self.ledger.leader(),
            source: self.nemesis.source,
            network: &self.setup.network,
        }
    }

    /// How many nodes a strike of this kind may leave down or corrupt.
    pub(super) fn budget(&self, spec: &FaultSpec) -> u32 {
        let (contract, fault) = (self.contract, &spec.fault);
        // What a file names takes place; profiles keep to what the protocol tolerates.
        let is_excess_of_profile = self.setup.faults.iter().any(|spec| spec.tolerated);
        let is_free = !spec.tolerated && (self.setup.excess == 0 || is_excess_of_profile);
        if is_free && self.setup.budget.is_none() {
            return u32::MAX;
        }
        let survived = match fault {
            Fault::Corrupt { .. } => contract.safety.byzantine.min(contract.liveness.byzantine),
            _ if takes_data(fault) => contract.safety.forgetful.min(contract.liveness.faulty),
            _ => contract.liveness.faulty,
        };
        self.setup.budget.unwrap_or(survived).saturating_add(self.setup.excess)
    }

    /// Whom a strike on these targets takes, within the budget; its record says who was spared.
    pub(super) fn victims(
        &mut self,
        active: usize,
        strike: FaultOccurrence,
        target: &Targets,
    ) -> NodeSet {
        let spec = self.nemesis.spec(strike);
        let (name, effect, fault) = (spec.fault.name(), Effect::of(&spec.fault), &spec.fault);
        let budget = self.budget(spec);
        // A node without its data counts like a liar, for good.
        let betrays = takes_data(fault) || matches!(fault, Fault::Corrupt { .. });
        let is_limited = self.setup.budget.is_none() && self.contract.safety.forgetful < u32::MAX;
        let counts = betrays && is_limited;
        let mut forgetful = if counts { self.forgetful.clone() } else { NodeSet::EMPTY };
        forgetful.extend(self.removed());
        let with_starting: NodeSet;
        let mut view = self.view();
        if matches!(fault, Fault::Crash { .. }) && !self.starting.is_empty() {
            with_starting = self.up.iter().chain(self.starting.keys().copied()).collect();
            view.up = &with_starting;
        }
        let mut draw = self.nemesis.draw(strike, DrawId::Targets);
        let chosen = Nemesis::resolve(target, &view, view.up, &mut draw);
        let chosen = self.nemesis.each(strike, chosen);
        let mut draw = self.nemesis.draw(strike, DrawId::Budget);
        let victims = Nemesis::afford(&chosen, &view, &forgetful, budget, &mut draw);
        let able = |node: &NodeId| view.up.contains(*node) && !view.corrupt.contains(*node);
        let spared = chosen.iter().filter(able);
        let spared: NodeSet = spared.filter(|node| !victims.contains(*node)).collect();
        let spared = (!spared.is_empty()).then_some((budget, spared));
        self.resolved(active, Injected::OnNodes { name, effect, nodes: victims.clone(), spared });
        victims
    }

    #[inline(never)]
    pub(super) fn strike(&mut self, strike: FaultOccurrence) {
        let spec = self.nemesis.spec(strike);
        // At GST the schedule ends, but for what was declared permanent. Clients may leave at any time.
        let is_of_clients = matches!(spec.fault, Fault::ClientCrash { .. });
        if self.gst.is_some() && !spec.permanent && !is_of_clients {
            // People are told of a fault that changes nothing.
            if self.setup.gst == Gst::Auto && self.is_idle(&spec.fault) {
                let active = self.nemesis.struck(strike, self.now, None);
                let idle = &mut self.nemesis.active_faults[active];
                (idle.over, idle.record.ended) = (true, Some(self.now));
            }
            self.nemesis.retire(strike);
            return;
        }
        self.nemesis.begin(strike);
        if let Some(next) = self.nemesis.next(strike, self.now) {
            self.plan(next);
        }
        self.ledger.end_start_up(self.now);
        if self.nemesis.active_faults.is_empty() {
            let claims = self.claims(&NodeSet::EMPTY, false);
            self.service.struck(self.now, self.clients.patience(), &claims);
            self.tell_client_machines(MachineEvent::FirstFault);
        }
        let lasts = match &spec.fault {
            Fault::Deploy { target, down, pause, .. } => {
                let mut draw = self.nemesis.draw(strike, DrawId::Targets);
                let nodes = Nemesis::resolve(target, &self.view(), &self.up, &mut draw).len();
                Some((down.max + self.process.start_up() + *pause) * u64::from(nodes))
            }
            _ => self.nemesis.length(strike),
        };
        let active = self.nemesis.struck(strike, self.now, lasts);
        if self.nemesis.active_faults.len() >= self.setup.limits.fault_events as usize {
            (self.events_allowed, self.next_check) = (0, 0);
        }
        self.apply(active, strike, &spec.fault);
        let injected = self.nemesis.active_faults[active].record.injected.clone();
        self.note(InstanceId(0), 7, active as u64 & 0xffff);
        self.step(StepKind::Fault, None, || Detail::Fault(injected));
        // After the step, so that a trace has the signal before the exit.
        if spec.fault.exit() == Exit::Stop && !self.facts.is_machine {
            self.stop_within_grace(active);
        }
        self.begin_machine_fault(active, lasts.is_some());
        self.review_reach();
        if let Some(lasts) = lasts {
            self.after(lasts, Occurrence::StrikeEnd { active });
        }
        self.look_for_gst();
    }

    /// Whether a fault would change nothing for the nodes as things stand.
    fn is_idle(&self, fault: &Fault) -> bool {
        match fault {
            Fault::Heal => self.network.cuts().next().is_none(),
            Fault::Restart { .. } => {
                self.up.len() == self.setup.nodes && self.killed_machines().is_empty()
            }
            Fault::Link { trouble, .. } => trouble.is_nothing(),
            Fault::ClientCrash { .. } => true,
            _ => false,
        }
    }

    /// Does what the fault says.
    #[cold]
    fn apply(&mut self, active: usize, strike: FaultOccurrence, fault: &Fault) {
        match fault {
            Fault::Partition { .. } if self.facts.is_machine && self.setup.nodes == 1 => {
                self.cut_off_clients(active);
            }
            Fault::Partition { groups } => {
                let mut draw = self.nemesis.draw(strike, DrawId::Targets);
                let view = self.view();
                let groups = Nemesis::groups(groups, &view, &mut draw);
                // With no candidates, targets that are drawn stand for nobody: they take what is left.
                let mut nodes = |target: &Target| {
                    Nemesis::resolve(&target.clone().into(), &view, &NodeSet::EMPTY, &mut draw)
                };
                let overlaps = fault.node_on_both_sides(&mut nodes).is_some();
                self.has_overlap |= overlaps;
                self.partition(active, groups);
            }
            Fault::Reshape { shape, first } => {
                let mut draw = self.nemesis.draw(strike, DrawId::Targets);
                let places = Nemesis::places(*shape, first.as_ref(), &self.view(), &mut draw);
                self.reshape(active, *shape, &places);
            }
            Fault::OneWay { from, to } => {
                let view = self.view();
                let mut draw = self.nemesis.draw(strike, DrawId::Targets);
                let from = Nemesis::resolve(from, &view, view.up, &mut draw);
                let to = Nemesis::resolve(to, &view, view.up, &mut draw);
                self.write_one_way(active, &from, &to);
                self.one_way(active, from, to);
            }
            Fault::Heal => {
                let cuts: Vec<_> = self.network.cuts().collect();
                self.nemesis.active_faults[active].record.changed = cuts.len() as u64;
                self.write(active, Clone::clone);
                cuts.into_iter().for_each(|cut| self.undo(cut));
            }
            Fault::Link { trouble, from, to, messages } => {
                let mut draw = self.nemesis.draw(strike, DrawId::Targets);
                let view = self.view();
                let mut side = |targets: &Option<Targets>| {
                    let targets = targets.as_ref()?;
                    Some(Nemesis::resolve(targets, &view, view.up, &mut draw))
                };
                let (senders, receivers) = (side(from), side(to));
                self.write_link_fault(active, trouble, messages, [&senders, &receivers]);
                for nodes in [&senders, &receivers].into_iter().flatten() {
                    self.impair(active, nodes);
                }
                let (from, to) = (senders.clone(), receivers.clone());
                let kinds = Kinds::named(messages, self.facts.messages);
                let trouble = trouble.clone();
                self.resolved(active, Injected::Link { trouble: trouble.clone(), from, to });
                self.network.set_in(LinkRule {
                    link_fault: trouble,
                    senders,
                    receivers,
                    kinds,
                    strike: active,
                });
            }
            Fault::SwizzleClog { target } => {
                let nodes = self.struck(active, strike, target);
                self.nemesis.active_faults[active].record.changed = nodes.len().into();
                nodes.iter().for_each(|node| self.plan_clog(active, strike, node));
            }
            Fault::Crash { target, .. } | Fault::Disk { target, .. }
                if self.machine_fault(active).is_some() =>
            {
                let nodes = self.victims(active, strike, target);
                self.write_on(active, &nodes);
                self.nemesis.active_faults[active].record.changed = nodes.len().into();
                self.nemesis.active_faults[active].held = nodes;
            }
            Fault::Crash { target, how: Exit::Stop, .. } => {
                self.nemesis.active_faults[active].held =
                    self.crash_victims(active, strike, target);
            }
            Fault::Crash { target, after_sends: None, .. } => {
                let victims = self.crash_victims(active, strike, target);
                self.crash(&victims, active);
            }
            Fault::Crash { target, after_sends: Some(sends), .. } => {
                let victims = self.crash_victims(active, strike, target);
                for node in victims.iter() {
                    let delayed_crash = DelayedCrash { left: *sends, blown: false, active };
                    self.nodes[node.index()].node_faults().delayed_crash = Some(delayed_crash);
                }
                self.nemesis.active_faults[active].held = victims;
            }
            Fault::Restart { target } => {
                let view = self.view();
                let mut down = self.killed_machines();
                down.extend(view.cluster.nodes().filter(|node| !view.up.contains(*node)));
                let mut draw = self.nemesis.draw(strike, DrawId::Targets);
                let chosen = Nemesis::resolve(target, &view, &down, &mut draw);
                let chosen: NodeSet = chosen.iter().filter(|node| down.contains(*node)).collect();
                self.resolved(active, Injected::on("restart", Effect::Other, chosen.clone()));
                self.write_on(active, &chosen);
                self.nemesis.active_faults[active].record.changed = chosen.len().into();
                self.end_kills(&chosen);
                chosen.iter().for_each(|node| self.restart(instance_of(node)));
            }
            Fault::Pause { target } => {
                let nodes = self.struck(active, strike, target);
                self.write_on(active, &nodes);
                self.pause(active, nodes);
            }
            Fault::SlowNode { target, work } => {
                let nodes = self.struck(active, strike, target);
                self.write_on(active, &nodes);
                for node in nodes.iter() {
                    let faults = self.nodes[node.index()].node_faults();
                    faults.work = faults.work + *work;
                }
                self.impair(active, &nodes);
                self.nemesis.active_faults[active].held = nodes;
            }
            Fault::Churn { target, .. } => {
                let nodes = self.struck(active, strike, target);
                nodes.iter().for_each(|node| self.churn(active, node, 0));
            }
            Fault::Deploy { target, down, pause, .. } => {
                let nodes = self.struck(active, strike, target);
                self.write(active, Clone::clone);
                for (turn, node) in (0..).zip(nodes.iter()) {
                    // An operator waits until a node is ready.
                    let start = (down.max + self.process.start_up() + *pause) * turn;
                    self.after(start, Occurrence::Churn { active, node, turn: 0 });
                }
            }
            Fault::Clock { target, trouble } => {
                let nodes = self.struck(active, strike, target);
                self.write_on(active, &nodes);
                self.disturb_clocks(active, nodes, *trouble);
            }
            Fault::Disk { target, trouble } => {
                let nodes = match trouble {
                    DiskTrouble::Stall | DiskTrouble::Slow(_) => {
                        self.struck(active, strike, target)
                    }
                    _ => self.victims(active, strike, target),
                };
                self.write_on(active, &nodes);
                self.impair(active, &nodes);
                self.disturb_disks(active, nodes, *trouble);
            }
            Fault::Corrupt { target, .. } => self.corrupt(active, strike, target),
            Fault::Surge { factor } => {
                self.write(active, Clone::clone);
                self.surges.push((active, *factor));
            }
            Fault::RequestTwice { probability } => {
                self.write(active, Clone::clone);
                self.repeats.push((active, *probability));
            }
            Fault::Members { target, joins } => {
                self.change_members(active, strike, target, *joins);
            }
            Fault::ClientCrash { clients } => {
                self.write(active, Clone::clone);
                self.send_away(active, *clients);
            }
            Fault::Operate { target, .. } => {
                let nodes = self.struck(active, strike, target);
                self.write_on(active, &nodes);
                self.nemesis.active_faults[active].record.changed = nodes.len().into();
                for node in nodes.iter() {
                    self.tell_machine(node, MachineEvent::Operate(strike.fault as u32));
                }
            }
            Fault::Request(_) => unreachable!("an incident has no time, so it is never planned"),
        }
    }

    /// The running nodes that a crash takes down. It ends those at once that are still starting.
    fn crash_victims(
        &mut self,
        active: usize,
        strike: FaultOccurrence,
        target: &Targets,
    ) -> NodeSet {
        let victims = self.victims(active, strike, target);
        self.write_on(active, &victims);
        self.interrupt_start_ups(active, victims)
    }

    /// Draws when a node is clogged and when it is let go.
    fn plan_clog(&mut self, active: usize, strike: FaultOccurrence, node: NodeId) {
        let mut draw = self.nemesis.draw(strike, DrawId::Detail(node));
        let Some(length) = self.nemesis.length(strike) else { return };
        let half = length.as_nanos() / 2;
        let (from, to) = (draw.below(half.max(1)), half + draw.below(half.max(1)));
        let lasts = Duration::from_nanos(to - from);
        let start = Duration::from_nanos(from);
        self.after(start, Occurrence::Swizzle { active, node, lasts });
    }

    /// Clogs one node for a while, in both directions.
    #[inline(never)]
    pub(super) fn swizzle(&mut self, parent: usize, node: NodeId, lasts: Duration) {
        if self.nemesis.active_faults[parent].over {
            return;
        }
        let strike = self.nemesis.active_faults[parent].strike;
        let active = self.nemesis.struck(strike, self.now, Some(lasts));
        self.resolved(active, Injected::Clog(node));
        self.impair(active, &NodeSet::from_iter([node]));
        let one = || Some(NodeSet::from_iter([node]));
        for (senders, receivers) in [(one(), None), (None, one())] {
            self.write_clog(active, lasts, [&senders, &receivers]);
            let (trouble, kinds) = (LinkFault::Clog, Kinds::ALL);
            self.network.set_in(LinkRule {
                link_fault: trouble,
                senders,
                receivers,
                kinds,
                strike: active,
            });
        }
        self.note(InstanceId(node.0), 11, 0);
        self.step(StepKind::Fault, None, || Detail::Fault(Injected::Clog(node)));
        self.after(lasts, Occurrence::StrikeEnd { active });
    }

    /// Whom a strike takes that leaves nobody down or corrupt: all its targets that are up.
    fn struck(&mut self, active: usize, strike: FaultOccurrence, target: &Targets) -> NodeSet {
        let view = self.view();
        let mut draw = self.nemesis.draw(strike, DrawId::Targets);
        let chosen = Nemesis::resolve(target, &view, view.up, &mut draw);
        let chosen: NodeSet = chosen.iter().filter(|node| view.up.contains(*node)).collect();
        let fault = &self.nemesis.spec(strike).fault;
        self.resolved(active, Injected::on(fault.kind().name(), Effect::of(fault), chosen.clone()));
        chosen
    }

    /// Credits a change to the strike of this kind that holds the node.
    pub(super) fn witness(&mut self, kind: FaultKind, instance: InstanceId) {
        let node = self.nodes[instance.index()].identity;
        let controller = self.controller().filter(|_| self.common.is_voter(instance));
        let specs = &self.setup.faults;
        let by = self.nemesis.active_faults.iter_mut().find(|active| {
            specs[active.record.fault].fault.kind() == kind
                && !active.over
                && (active.held.contains(node)
                    || active.downed.contains(node)
                    || controller.is_some_and(|it| active.held.contains(it)))
        });
        if let Some(active) = by {
            active.record.changed += 1;
        }
    }

    pub(super) fn resolved(&mut self, active: usize, injected: Injected) {
        self.nemesis.active_faults[active].record.injected = injected;
    }

    /// Ends what a strike did: mends its cut, restarts whom it took down.
    #[inline(never)]
    #[cold]
    pub(super) fn undo(&mut self, active: usize) {
        let broken = self.connections().filter(|link| self.is_broken(*link)).collect();
        let mended = self.network.mend(active);
        self.ledger.relieve(active);
        self.reconnect(broken);
        if mended {
            self.news = true;
            self.ledger.regain_leader();
            self.review_leader();
        }
        // The corrupt stay corrupt; what else their strike did, as a cut between two sides, ends.
        let strike = self.nemesis.active_faults[active].strike;
        if matches!(self.nemesis.spec(strike).fault, Fault::Corrupt { .. }) {
            return;
        }
        let held = self.nemesis.active_faults[active].held.clone();
        let released = match self.machine_fault(active) {
            Some(_) => !held.is_empty(),
            None => self.release(active) | self.end_surges(active) | self.lift(active),
        };
        self.nemesis.active_faults[active].over = true;
        let downed = std::mem::take(&mut self.nemesis.active_faults[active].downed);
        if mended || released || !downed.is_empty() {
            self.ledger.recover();
            let record = &mut self.nemesis.active_faults[active].record;
            record.ended.get_or_insert(self.now);
            let injected = record.injected.clone();
            self.step(StepKind::Fault, None, || Detail::EndOf(injected));
        }
        self.end_machine_fault(active, &held);
        for node in downed.iter() {
            // The end of a deployment may come before its last node is due back, or at that instant.
            if matches!(self.nemesis.spec(strike).fault, Fault::Deploy { .. }) {
                self.protocol.deploy(instance_of(node), strike.fault);
            }
            self.restart(instance_of(node));
        }
        self.review_reach();
    }

    #[inline(never)]
    pub(super) fn look_for_gst(&mut self) {
        if self.setup.gst != Gst::Auto || self.gst.is_some() {
            return;
        }
        // No protocol can make progress before its processes and connections are back.
        if !self.starting.is_empty() || self.resuming().next().is_some() {
            return;
        }
        let is_over = self.nemesis.is_over_but_for(|fault| self.is_idle(fault));
        if is_over && !self.waits_for_flows() {
            self.reach_gst();
        }
    }

    #[inline(never)]
    pub(super) fn reach_gst(&mut self) {
        self.gst = Some(self.now);
        self.news = true;
        self.next_look = self.now.checked_add(self.liveness_timeout()).unwrap_or(Time::NEVER);
        self.note(InstanceId(0), 8, 0);
        self.step(StepKind::Fault, None, || Detail::Gst);
        self.network.settle(self.setup.delta);
        self.end_faults();
        if self.setup.recovery == Recovery::Core {
            self.leave_to_a_core();
        }
        self.tell_client_machines(MachineEvent::Calm);
    }

    /// Ends all faults but those that are permanent.
    pub(super) fn end_faults(&mut self) {
        let ending: Vec<usize> = (0..self.nemesis.active_faults.len())
            .filter(|active| !self.nemesis.active_faults[*active].permanent)
            .collect();
        ending.into_iter().for_each(|active| self.undo(active));
        for node in Vec::from_iter(self.starting.keys().copied()) {
            self.end_start_up(node);
        }
        self.resume_all();
    }

    /// A core that is as small as liveness allows is drawn; whoever is not of it stays away for
    /// good. The corrupt are never of it.
    fn leave_to_a_core(&mut self) {
        let cluster = self.setup.cluster();
        let mut able: Vec<NodeId> =
            cluster.nodes().filter(|node| !self.corrupt.contains(*node)).collect();
        able.retain(|node| !self.removed().any(|removed| removed == *node));
        able.retain(|node| Some(*node) != self.controller());
        self.nemesis.core_draw().shuffle(&mut able);
        let most_away = self.contract.liveness.faulty.min(cluster.n);
        let away = most_away.saturating_sub(self.corrupt.len()) as usize;
        let away = away.saturating_sub(self.removed().count());
        let victims: NodeSet = able.into_iter().take(away).collect();
        let victims = victims.iter().filter(|node| self.up.contains(*node)).collect();
        self.step(StepKind::Fault, None, || {
            Detail::Fault(Injected::StayDown(NodeSet::clone(&victims)))
        });
        self.take_down(&victims, Loss::Nothing, None);
        self.review_voter_processes();
        self.news = true;
    }

    /// A leader that changes with every block is replaced whether or not a fault has stalled it.
    fn impair(&mut self, active: usize, nodes: &NodeSet) {
        if !self.facts.rotates_leader {
            self.ledger.impair(self.now, active, nodes);
        }
    }
}
