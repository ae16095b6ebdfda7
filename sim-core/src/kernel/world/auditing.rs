//! Audits in a run: when a node is compared with its disk, and of whom each node has heard.

use std::collections::BTreeMap;
use std::rc::Rc;

use rustc_hash::FxHashMap;

use super::World;
use crate::checking::checker::{Class, Violation};
use crate::environment::setup::Setup;
use crate::interface::erased::Audited;
use crate::interface::erased::{Action, Call, Input, MadeStep, Shown};
use crate::interface::message::DiskMark;
use crate::interface::protocol::audit::AUDITS;
use crate::values::digest::Digest;
use crate::values::id::{InstanceId, NodeId, NodeSet, OpId};

/// The places of the audits in [`AUDITS`].
const RESTART: usize = 0;
const STEPS: usize = 1;

/// Restarts are checked at each of so many first events. A shrunk case then ends right after its faulty step.
const ALWAYS_CHECKED: u64 = 200;

/// A vector clock: for each node of the cluster, its last event from which a chain of messages leads here.
type Clock = Rc<[u64]>;

/// What the audits of a run remember.
#[derive(Default)]
pub(super) struct Audits {
    seed: u64,
    is_wanted: [bool; 2],
    /// Whether the protocol has required anything.
    is_checked: [bool; 2],
    /// By instance. A crash keeps them, since the disk may hold what the node has heard.
    clocks: BTreeMap<InstanceId, Clock>,
    /// The clock at the last sending of each message, by its sender and digest. For a message that was sent
    /// twice that is too late, which may hide a violation but invents none. It is never iterated.
    sent: FxHashMap<(NodeId, u64), Clock>,
    /// The event in which each operation was first requested.
    requested: BTreeMap<OpId, u64>,
}

impl Audits {
    pub(super) fn of(setup: &Setup, seed: u64) -> Option<Box<Self>> {
        let is_wanted = AUDITS.map(|audit| setup.check.iter().any(|name| name == audit));
        is_wanted.contains(&true).then(|| Box::new(Self { seed, is_wanted, ..Self::default() }))
    }
}

impl World<'_> {
    #[cold]
    #[inline(never)]
    pub(super) fn call_audited(&mut self, instance: InstanceId, input: Option<&Input>) {
        let Some((input, mut audits)) = input.and_then(|input| Some((input, self.audits.take()?)))
        else {
            return self.call_plainly(instance, input);
        };
        let identity = self.nodes[instance.index()].identity;
        let mut untrusted = self.corrupt.clone();
        untrusted.extend(self.forgetful.iter());
        let mut found = [Audited::default(), Audited::default()];
        if audits.is_wanted[RESTART] && !untrusted.contains(identity) {
            found[RESTART] = self.check_restart(instance, audits.seed);
        }
        if audits.is_wanted[STEPS] {
            let clock = self.tick(&mut audits, instance, input);
            self.protocol.begin_step(instance, input);
            self.call_plainly(instance, Some(input));
            for action in &self.actions {
                if let Action::Send { message, .. } = *action {
                    audits.sent.insert(
                        (identity, self.protocol.messages().digest(message)),
                        Rc::clone(&clock),
                    );
                }
            }
            let cluster = self.common.cluster;
            let heard = |op: OpId| -> NodeSet {
                let since = audits.requested.get(&op).copied().unwrap_or(0);
                cluster
                    .nodes()
                    .filter(|node| clock[node.index()] >= since || self.corrupt.contains(*node))
                    .collect()
            };
            if !self.corrupt.contains(identity) {
                let (actions, untrusted) = (&self.actions[..], &untrusted);
                let step = MadeStep {
                    instance,
                    node: identity,
                    cluster,
                    actions,
                    untrusted,
                    heard: &heard,
                };
                found[STEPS] = self.protocol.check_step(&step);
            }
        } else {
            self.call_plainly(instance, Some(input));
        }
        for (at, Audited { is_checked, witness }) in found.into_iter().enumerate() {
            audits.is_checked[at] |= is_checked;
            if let Some(witness) = witness {
                // The first violation of a property is the only one that a run keeps.
                audits.is_wanted[at] = false;
                let witness = format!("at {} s {identity} {witness}", self.now);
                self.find(Violation { property: AUDITS[at], witness });
            }
        }
        self.audits = Some(audits);
    }

    /// Compares a node with its disk, if that is synced and the moment is drawn. A boot takes time for each
    /// record, so that it is drawn less often as they grow.
    fn check_restart(&mut self, instance: InstanceId, seed: u64) -> Audited {
        let node = &self.nodes[instance.index()];
        let is_drawn = self.event <= ALWAYS_CHECKED
            || Digest::of(&(seed, self.event)).is_multiple_of(2 + node.disk.prefix() as u64);
        if !is_drawn || !node.disk.is_clean() {
            return Audited::default();
        }
        let call = Call {
            common: &self.common,
            instance,
            me: node.identity,
            now: self.now,
            clock: &node.clock,
            sway: node.sway.as_deref(),
            random: &mut self.node_key.member(u64::from(node.identity.0)).from(node.drawn),
            written: node.disk.written(),
            needed: DiskMark::ALL,
            actions: &mut Vec::new(),
        };
        self.protocol.check_restart(&node.disk.durable(), &call)
    }

    /// Advances the clock of an instance by an input.
    fn tick(&mut self, audits: &mut Audits, instance: InstanceId, input: &Input) -> Clock {
        let (nodes, identity) = (self.setup.nodes as usize, self.nodes[instance.index()].identity);
        let mut shared =
            audits.clocks.get(&instance).map_or_else(|| vec![0; nodes].into(), Rc::clone);
        let clock = Rc::make_mut(&mut shared);
        match *input {
            Input::Message(from, message) => {
                // A message that was altered, or sent at a boot, tells all that its sender knows by now.
                let sent = audits.sent.get(&(from, self.protocol.messages().digest(message)));
                let known = sent.or_else(|| audits.clocks.get(&InstanceId(from.0)));
                for (own, other) in clock.iter_mut().zip(known.iter().flat_map(|it| it.iter())) {
                    *own = (*own).max(*other);
                }
                if let Some(own) = clock.get_mut(from.index()).filter(|_| sent.is_none()) {
                    *own = self.event;
                }
            }
            Input::Request(op) => _ = audits.requested.entry(op).or_insert(self.event),
            _ => {}
        }
        if let Some(own) = clock.get_mut(identity.index()) {
            *own = self.event;
        }
        audits.clocks.insert(instance, Rc::clone(&shared));
        shared
    }

    /// What the run showed of each audit that it was asked for.
    pub(super) fn audited(&self) -> impl Iterator<Item = Shown> + '_ {
        let shown = |(at, property): (usize, &'static str)| {
            let is_violated = self.breaches.iter().any(|breach| breach.property == property);
            let is_checked = self.audits.as_ref().is_some_and(|audits| audits.is_checked[at]);
            let kept = (is_checked || is_violated).then_some(!is_violated);
            let is_named = self.setup.check.iter().any(|name| name == property);
            is_named.then(|| Shown {
                property,
                class: Class::Safety,
                kept,
                promised: true,
                counts: <_>::default(),
            })
        };
        AUDITS.into_iter().enumerate().filter_map(shown)
    }
}
