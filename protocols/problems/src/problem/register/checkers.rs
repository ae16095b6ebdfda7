//! Checkers of replicated registers.

use sim_core::checker::{Checker, Proof, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::{ClientId, Cluster, NodeId, NodeSet, OpId};
use sim_core::linearizability::{CasOp, CasResult};
use sim_core::map::{SortedMap, SortedSet};
use sim_core::obligations::Obligations;
use sim_core::order::Order as _;
use sim_core::time::Time;

use super::super::kv::{Accesses, Call};
use super::super::operation::PerOp;
use super::{Indication, Register, Request, Ring, Shown, Value, homes_on};

mod levels;
#[cfg(test)]
mod tests;

pub(super) use levels::LevelRegularity;

/// Several values are checked as if the first of them had been found: who promises linearizability
/// has to choose.
impl Accesses for Register {
    type Heard = Indication;

    fn heard(indication: &Indication) -> Option<Indication> {
        Some(indication.clone())
    }

    fn call(op: OpId, request: &Request) -> Call {
        let call = if request.is_write() { CasOp::Write(Some(Value(op))) } else { CasOp::Read };
        (request.key(), call)
    }

    fn result(heard: &Indication) -> CasResult<Option<Value>> {
        match heard {
            Indication::Found { values, .. } => CasResult::Value(values.first().copied()),
            _ => CasResult::Written,
        }
    }
}

/// A write whose answer came.
#[derive(Clone, Copy, Debug)]
pub(super) struct Write {
    pub(super) op: OpId,
    request: Request,
    pub(super) invoked: Time,
    pub(super) acknowledged: Time,
}

/// What is known of an operation.
#[derive(Clone, Copy, Debug)]
struct Asked {
    request: Request,
    at: Time,
    /// How many writes of its key had been acknowledged by then.
    writes: usize,
    answered: Option<Time>,
    abandoned: bool,
}

/// What an answered read missed: what it found had been acknowledged before these writes began, and
/// they were acknowledged before the read began.
#[derive(Clone, Debug)]
pub(super) struct Read {
    /// When it began.
    pub(super) invoked: Time,
    /// The newest write that had been acknowledged by then, if any had.
    pub(super) newest: Option<Write>,
    /// How many writes were missed.
    pub(super) behind: usize,
    /// Of those missed, the one that was acknowledged first.
    pub(super) missed: Option<Write>,
    /// Whether the newest was.
    pub(super) newest_missed: bool,
}

/// Something that was answered.
#[derive(Clone, Debug)]
pub(super) enum Done {
    Read(Read),
    Write,
}

/// Which writes a read has to find, if they were acknowledged before it began.
pub(super) trait Sight {
    /// Reads the next entry of the history.
    fn learn(&mut self, _entry: &Entry<Request, Indication>) {}
    /// Whether this read has to find this write of its key.
    fn finds(&self, read: (OpId, Request), write: &Write) -> bool;
}

/// All writes.
#[derive(Default)]
pub(super) struct Everything;

impl Sight for Everything {
    fn finds(&self, _: (OpId, Request), _: &Write) -> bool {
        true
    }
}

/// Those without a consistency level of their own, as far as the read has none either.
#[derive(Default)]
pub(super) struct WithoutLevels;

impl Sight for WithoutLevels {
    fn finds(&self, (_, read): (OpId, Request), write: &Write) -> bool {
        read.level().is_none() && write.request.level().is_none()
    }
}

/// Follows a history and tells, of each read that is answered, what it missed.
#[derive(Default)]
pub(super) struct Follower<S = Everything> {
    sight: S,
    asked: PerOp<Asked>,
    /// The acknowledged writes of each key, in the order of their acknowledgements.
    writes: SortedMap<u32, Vec<Write>>,
}

impl<S: Sight> Follower<S> {
    pub(super) fn new(sight: S) -> Self {
        Self { sight, asked: PerOp::empty(), writes: SortedMap::new() }
    }

    /// The operation that this entry answers for the first time, and what came of it.
    pub(super) fn follow(&mut self, entry: &Entry<Request, Indication>) -> Option<(OpId, Done)> {
        self.sight.learn(entry);
        match &entry.event {
            Event::Requested { op, request, .. } => {
                let writes = self.writes.get(&request.key()).map_or(0, Vec::len);
                let (at, request, answered) = (entry.at, *request, None);
                let new = Asked { request, at, writes, answered, abandoned: false };
                self.asked.slot_with(*op, None).get_or_insert(new);
                None
            }
            Event::Abandoned { op } => {
                self.asked.slot_with(*op, None).iter_mut().for_each(|asked| asked.abandoned = true);
                None
            }
            Event::Indicated { answers: Some(op), indication } => {
                let asked = self.asked.slot_with(*op, None).as_mut()?;
                if asked.abandoned || asked.answered.is_some() {
                    return None;
                }
                asked.answered = Some(entry.at);
                let Asked { request, at, writes, .. } = *asked;
                let done = match indication {
                    _ if request.is_write() => {
                        let write = Write { op: *op, request, invoked: at, acknowledged: entry.at };
                        self.writes.entry(request.key()).or_default().push(write);
                        Done::Write
                    }
                    Indication::Found { values, .. } => {
                        Done::Read(self.read((*op, request), at, writes, values))
                    }
                    _ => return None,
                };
                Some((*op, done))
            }
            _ => None,
        }
    }

    /// What an operation asked for.
    fn request(&self, op: OpId) -> Option<Request> {
        self.asked.get(op).map(|asked| asked.request)
    }

    /// What a read of `values` missed, that began when so many writes had been acknowledged.
    fn read(&self, read: (OpId, Request), invoked: Time, writes: usize, values: &[Value]) -> Read {
        let known = self.writes.get(&read.1.key()).map_or(&[][..], |all| &all[..writes]);
        // The newest of the siblings counts. What was not acknowledged yet cannot be overwritten.
        let written = |value: &Value| self.asked.get(value.0).map(|asked| asked.answered);
        let since = values.iter().filter_map(written).max_by_key(|at| (at.is_none(), *at));
        let is_missed = |write: &Write| match since {
            None => true,
            Some(None) => false,
            Some(Some(since)) => write.invoked > since,
        };
        // What was acknowledged before is no longer looked at: it began before, too.
        let later = known.iter().rev().take_while(|write| match since {
            Some(since) => since.is_some_and(|since| write.acknowledged > since),
            None => true,
        });
        let missed = later.filter(|write| is_missed(write) && self.sight.finds(read, write));
        let (behind, first) = missed.fold((0, None), |(count, _), write| (count + 1, Some(*write)));
        let newest = known.last().copied();
        let newest_missed = newest.as_ref().is_some_and(is_missed);
        Read { invoked, newest, behind, missed: first, newest_missed }
    }
}

/// Checks [`super::REGULARITY`].
#[derive(Default)]
pub(super) struct Regularity {
    follower: Follower<WithoutLevels>,
}

impl Checker<Request, Indication> for Regularity {
    fn observe(&mut self, entry: &Entry<Request, Indication>) -> Option<Witness> {
        let (op, Done::Read(read)) = self.follower.follow(entry)? else { return None };
        let write = read.missed?;
        let Event::Indicated { indication, .. } = &entry.event else { return None };
        Some(format!(
            "{op} began at {} s and {indication:?}; but {} had overwritten that, from {} s to {} s",
            read.invoked, write.op, write.invoked, write.acknowledged
        ))
    }
}

/// Checks [`super::VALIDITY`].
#[derive(Default)]
pub(super) struct Validity {
    requested: PerOp<Request>,
}

impl Validity {
    /// What is wrong with this value under this key.
    fn stray(&self, key: u32, value: Value) -> Option<String> {
        match self.requested.get(value.0) {
            Some(request) if request.is_write() && request.key() == key => None,
            Some(other) => Some(format!("k{key} has {value:?}, but that operation was {other:?}")),
            None => Some(format!("k{key} has {value:?}, which no client wrote")),
        }
    }
}

impl Checker<Request, Indication> for Validity {
    fn observe(&mut self, entry: &Entry<Request, Indication>) -> Option<Witness> {
        let Event::Indicated { answers, indication } = &entry.event else {
            if let Event::Requested { op, request, .. } = entry.event {
                self.requested.slot_with(op, None).get_or_insert(request);
            }
            return None;
        };
        let request = answers.map(|op| (op, self.requested.get(op).copied()));
        let wrong = match (request, indication) {
            (Some((op, None)), _) => Some(format!("no client had requested {op}")),
            (Some((_, Some(request))), Indication::Found { values, .. }) if !request.is_write() => {
                values.iter().find_map(|value| self.stray(request.key(), *value))
            }
            (None, Indication::Keeps { key, values }) => {
                values.iter().find_map(|value| self.stray(*key, *value))
            }
            (Some((_, Some(request))), Indication::Written { .. }) if request.is_write() => None,
            (
                None,
                Indication::Serves { .. } | Indication::Upkeep(_) | Indication::Terms { .. },
            ) => None,
            (Some((op, Some(request))), told) => {
                Some(format!("{op} was {request:?}, but the answer was {told:?}"))
            }
            (None, told) => Some(format!("no client was waiting for {told:?}")),
        };
        wrong.map(|wrong| format!("{} at {} s: {wrong}", entry.node, entry.at))
    }
}

/// What every node keeps, as far as it told.
struct Copies {
    cluster: Cluster,
    ring: Option<Ring>,
    /// How many nodes keep each key; `None` until somebody said so.
    copies: Option<u32>,
    kept: SortedMap<(u32, NodeId), Vec<Value>>,
    /// When each key was last asked for.
    asked: SortedMap<u32, Time>,
    /// The nodes that run.
    up: NodeSet,
}

impl Copies {
    const fn new(cluster: Cluster, ring: Option<Ring>) -> Self {
        Self {
            cluster,
            ring,
            copies: None,
            kept: SortedMap::new(),
            asked: SortedMap::new(),
            up: NodeSet::EMPTY,
        }
    }

    fn observe(&mut self, entry: &Entry<Request, Indication>) {
        match &entry.event {
            Event::Requested { request, .. } => {
                self.asked.insert(request.key(), entry.at);
            }
            // It tells anew what it finds on its disk.
            Event::Booted => {
                self.up.insert(entry.node);
                self.kept.retain(|(_, node), _| *node != entry.node);
            }
            Event::Crashed => _ = self.up.remove(entry.node),
            Event::Indicated { indication: Indication::Serves { copies }, .. } => {
                self.copies = Some(*copies);
            }
            Event::Indicated { indication: Indication::Keeps { key, values }, .. } => {
                self.kept.insert((*key, entry.node), values.clone());
            }
            _ => {}
        }
    }

    fn keeps(&self, key: u32, node: NodeId) -> &[Value] {
        self.kept.get(&(key, node)).map_or(&[], Vec::as_slice)
    }

    /// The keys that were asked for, when last, and those of their homes that are in `core`.
    fn keys<'a>(
        &'a self,
        core: &'a NodeSet,
    ) -> impl Iterator<Item = (u32, Time, Vec<NodeId>)> + 'a {
        self.asked.iter().filter_map(|(key, at)| {
            let homes = homes_on(self.ring.as_ref(), self.cluster, self.copies?, *key);
            Some((*key, *at, homes.filter(|node| core.contains(*node)).collect()))
        })
    }

    /// Two of these nodes that keep different things.
    fn difference(&self, key: u32, homes: &[NodeId]) -> Option<(NodeId, NodeId)> {
        let (first, others) = homes.split_first()?;
        let one = self.keeps(key, *first);
        let other = others.iter().find(|node| self.keeps(key, **node) != one)?;
        Some((*first, *other))
    }
}

/// Checks [`super::CONVERGENCE`].
pub(super) struct Convergence(Copies);

impl Convergence {
    pub(super) const fn new(cluster: Cluster, ring: Option<Ring>) -> Self {
        Self(Copies::new(cluster, ring))
    }
}

impl Checker<Request, Indication> for Convergence {
    fn observe(&mut self, entry: &Entry<Request, Indication>) -> Option<Witness> {
        self.0.observe(entry);
        None
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        let (copies, at, owing) = (&self.0, obligations.now(), obligations.owing().clone());
        for (key, since, homes) in copies.keys(&owing) {
            let Some((one, other)) = copies.difference(key, &homes) else {
                obligations.fulfilled(1);
                continue;
            };
            obligations.owed(other, since, || {
                format!(
                    "at the end, {at} s, {one} keeps {} under k{key} and {other} keeps {}",
                    Shown(copies.keeps(key, one)),
                    Shown(copies.keeps(key, other))
                )
            });
        }
        true
    }

    /// Copies become equal once nobody writes.
    fn proof(&self) -> Proof {
        Proof::Rest
    }

    fn is_settled(&self, core: &NodeSet) -> bool {
        let mut keys = self.0.keys(core);
        keys.all(|(key, _, homes)| self.0.difference(key, &homes).is_none())
    }
}

/// Checks [`super::NO_LOST_UPDATE`] when clients have been quiet for long enough.
///
/// A client knows of a write if it made it, or read it. Its next write of that key takes the place
/// of all that it knows of, and of what had taken the place of that. A write that waits at a busy client may also
/// know of what the client reads meanwhile.
pub(super) struct NoLostUpdate {
    copies: Copies,
    requested: PerOp<Request>,
    acknowledged: SortedMap<u32, Vec<OpId>>,
    /// What each client knows of a key and has not written over.
    known: SortedMap<(ClientId, u32), SortedSet<Value>>,
    /// The writes of each client to a key that have no answer yet.
    open: SortedMap<(ClientId, u32), Vec<OpId>>,
    /// What each write took the place of.
    replaced: SortedMap<OpId, Vec<Value>>,
}

impl NoLostUpdate {
    pub(super) const fn new(cluster: Cluster, ring: Option<Ring>) -> Self {
        Self {
            copies: Copies::new(cluster, ring),
            requested: PerOp::empty(),
            acknowledged: SortedMap::new(),
            known: SortedMap::new(),
            open: SortedMap::new(),
            replaced: SortedMap::new(),
        }
    }

    /// All writes that these stand for: they and whatever they took the place of.
    fn covered(&self, values: &[Value]) -> SortedSet<Value> {
        let (mut covered, mut open) = (SortedSet::new(), values.to_vec());
        while let Some(value) = open.pop() {
            if covered.insert(value) {
                open.extend(self.replaced.get(&value.0).into_iter().flatten());
            }
        }
        covered
    }

    /// All that is kept under a key by nodes that are in use, or cut off and up.
    fn kept(&self, key: u32, owing: &NodeSet) -> Vec<Value> {
        let Some(copies) = self.copies.copies else { return Vec::new() };
        let homes = homes_on(self.copies.ring.as_ref(), self.copies.cluster, copies, key);
        let exists = |home: &NodeId| owing.contains(*home) || self.copies.up.contains(*home);
        let mut kept: Vec<Value> =
            homes.filter(exists).flat_map(|home| self.copies.keeps(key, home).to_vec()).collect();
        kept.order();
        kept.dedup();
        kept
    }

    /// The writes that were acknowledged and that nothing which is kept anywhere stands for.
    fn gone(&self, key: u32, owing: &NodeSet) -> Vec<OpId> {
        let covered = self.covered(&self.kept(key, owing));
        let acknowledged = self.acknowledged.get(&key).into_iter().flatten();
        acknowledged.copied().filter(|op| !covered.contains(&Value(*op))).collect()
    }

    /// A write that was acknowledged and that nothing which this node keeps stands for. What a node
    /// outside the core keeps is out of reach, and not lost.
    fn lost(&self, key: u32, node: NodeId, core: &NodeSet) -> Option<OpId> {
        let mut kept = self.copies.keeps(key, node).to_vec();
        let homes =
            homes_on(self.copies.ring.as_ref(), self.copies.cluster, self.copies.copies?, key);
        for absent in homes.filter(|home| !core.contains(*home)) {
            kept.extend(self.copies.keeps(key, absent));
        }
        let covered = self.covered(&kept);
        let acknowledged = self.acknowledged.get(&key)?;
        acknowledged.iter().copied().find(|op| !covered.contains(&Value(*op)))
    }
}

impl Checker<Request, Indication> for NoLostUpdate {
    fn observe(&mut self, entry: &Entry<Request, Indication>) -> Option<Witness> {
        self.copies.observe(entry);
        match &entry.event {
            Event::Requested { op, request, .. } => {
                let asked = self.requested.slot_with(*op, None);
                if asked.is_none() && request.is_write() {
                    let known = self.known.entry((op.client, request.key())).or_default();
                    let replaced = std::mem::take(known).into_iter().collect();
                    known.insert(Value(*op));
                    self.replaced.insert(*op, replaced);
                    self.open.entry((op.client, request.key())).or_default().push(*op);
                }
                asked.get_or_insert(*request);
            }
            Event::Indicated { answers: Some(op), indication } => {
                let key = self.requested.get(*op)?.key();
                let open = self.open.entry((op.client, key)).or_default();
                open.retain(|write| write != op);
                match indication {
                    Indication::Found { values, .. } => {
                        self.known.entry((op.client, key)).or_default().extend(values);
                        for write in open.iter() {
                            self.replaced.entry(*write).or_default().extend(values);
                        }
                    }
                    _ => self.acknowledged.entry(key).or_default().push(*op),
                }
            }
            Event::Abandoned { op } => {
                let key = self.requested.get(*op)?.key();
                self.open.entry((op.client, key)).or_default().retain(|write| write != op);
            }
            _ => {}
        }
        None
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        let owing = obligations.owing().clone();
        for (key, since, _) in self.copies.keys(&owing) {
            let acknowledged = self.acknowledged.get(&key).map_or(0, Vec::len);
            let gone = self.gone(key, &owing);
            if gone.is_empty() {
                obligations.fulfilled(acknowledged as u64);
                continue;
            }
            // What is on the disk of a node that stays down is out of reach: neither lost nor shown to be kept.
            let all = self.copies.cluster.nodes().collect();
            if obligations.are_disks_intact() && self.gone(key, &all).is_empty() {
                continue;
            }
            for lost in gone {
                obligations.missing(since, || {
                    format!(
                        "{lost} wrote k{key} and was acknowledged, but at the end {} is kept, and no write \
                         that could have seen {lost} replaced it",
                        Shown(&self.kept(key, &owing))
                    )
                });
            }
        }
        true
    }

    /// A write may be on its way from one copy to the next as long as clients write.
    fn proof(&self) -> Proof {
        Proof::Rest
    }

    fn is_settled(&self, core: &NodeSet) -> bool {
        let mut keys = self.copies.keys(core);
        keys.all(|(key, _, homes)| homes.iter().all(|home| self.lost(key, *home, core).is_none()))
    }
}
