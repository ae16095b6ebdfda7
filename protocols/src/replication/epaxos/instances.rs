//! What a replica knows of each instance.

use std::collections::BTreeSet;

use sim_core::id::{NodeId, NodeSet};
use sim_core::map::SortedSet;
use sim_core::packed::PackedVec;

use super::commands::Commands;
use super::convoys::Convoys;
use super::message::{Attributes, Evidence, Instance, Proposal, Record};
use super::recovery::Recovery;
use crate::replication::paxos::message::Ballot;

/// How far an instance is, as one replica knows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Hash)]
pub enum Phase {
    /// It answered to no proposal.
    #[default]
    Unknown,
    /// It answered to the coordinator's proposal.
    PreAccepted,
    /// It accepted a proposal.
    Accepted,
    /// It decided as the coordinator, and its disk may not have the record yet.
    Decided,
    /// The outcome is known and durable.
    Committed,
    /// The command was executed.
    Executed,
}

/// What a replica does as the coordinator of its ballot.
#[derive(Clone, Debug, Hash)]
pub enum Task {
    /// It asks for dependencies, in ballot 0.
    PreAccept {
        /// Who answered, with itself.
        replies: NodeSet,
        /// The dependencies of all answers.
        merged: Attributes,
    },
    /// It asks for a proposal to be accepted.
    Accept {
        /// Who accepted it, with itself.
        acceptors: NodeSet,
    },
    /// It finds out what may have been committed.
    Recover(Recovery),
}

/// An instance, as one replica knows it.
#[derive(Clone, Debug, Default, Hash)]
pub struct Entry {
    /// The highest ballot in which the replica takes part; 0 is that of the instance's own replica.
    pub ballot: Ballot,
    /// The ballot in which it accepted `proposal`. It is not `ballot`, which a promise raises: with one
    /// variable for both, a recovery may choose an old proposal (Sutra 2020).
    pub accepted: Ballot,
    /// How far the instance is.
    pub phase: Phase,
    /// What it answered, accepted or committed.
    pub proposal: Option<Proposal>,
    /// What the instance's own replica proposed.
    pub initial: Option<Proposal>,
    /// The commands that the instance's own replica proposed, if any message named them.
    pub commands: Option<Commands>,
    /// What it does as the coordinator.
    pub task: Option<Task>,
    /// The highest ballot of a replica that rejected one of its own.
    pub rejected: Ballot,
    /// For how many ticks its coordinator was not heard.
    pub ticks: u32,
    /// For how many ticks it has had no outcome, since it was first known or last recovered.
    pub age: u32,
    /// How often it tried to recover the instance.
    pub attempts: u32,
    /// It is committed, and executed once all outcomes in the row of this one are known up to there.
    pub waits_for: Option<Instance>,
}

impl Entry {
    /// Whether the outcome is known.
    pub(crate) fn is_decided(&self) -> bool {
        self.phase >= Phase::Decided
    }

    /// The outcome, if it is known.
    pub fn outcome(&self) -> Option<&Proposal> {
        self.proposal.as_ref().filter(|_| self.is_decided())
    }

    /// What it knows when it promises a ballot.
    pub fn evidence(&self) -> Evidence {
        match (self.phase, &self.proposal) {
            (Phase::Accepted, Some(proposal)) => {
                Evidence::Accepted { ballot: self.accepted, proposal: proposal.clone() }
            }
            (Phase::PreAccepted, Some(proposal)) if self.initial.as_ref() == Some(proposal) => {
                Evidence::Unchanged(proposal.clone())
            }
            _ => Evidence::None,
        }
    }
}

/// All instances that a replica knows.
#[derive(Clone, Debug, Hash)]
pub struct Instances {
    /// By replica, then by number.
    rows: Vec<PackedVec<Entry>>,
    /// How many all rows have.
    count: u64,
    /// By replica: the outcomes of all its instances up to this number are known.
    known: Vec<u64>,
    /// Those without an outcome.
    open: SortedSet<Instance>,
    /// Those that are committed and not executed.
    committed: SortedSet<Instance>,
    /// The same by each key that they use, and by whether they write it.
    by_key: BTreeSet<(u32, bool, Instance)>,
    /// Committed instances, each behind the one that it waits for.
    blocked: SortedSet<(Instance, Instance)>,
    /// Of a convoy, only the front is among those.
    pub(super) convoys: Convoys,
}

impl Instances {
    /// The number of replicas.
    pub(super) const fn replicas(&self) -> usize {
        self.rows.len()
    }

    /// No instance, in a cluster of this size.
    pub fn new(replicas: u32) -> Self {
        Self {
            rows: vec![PackedVec::new(); replicas as usize],
            count: 0,
            known: vec![0; replicas as usize],
            open: SortedSet::new(),
            committed: SortedSet::new(),
            by_key: BTreeSet::new(),
            blocked: SortedSet::new(),
            convoys: Convoys::default(),
        }
    }

    /// The number of the last known instance of a replica.
    pub fn last(&self, replica: NodeId) -> u64 {
        self.rows[replica.index()].len() as u64
    }

    /// An instance, if it is known.
    pub fn get(&self, instance: Instance) -> Option<&Entry> {
        let place = usize::try_from(instance.number.checked_sub(1)?).ok()?;
        self.rows[instance.replica.index()].get(place)
    }

    /// An instance, which is known from now on, and so are those before it.
    #[inline]
    pub fn entry(&mut self, instance: Instance) -> &mut Entry {
        let Instance { replica, number } = instance;
        if self.last(replica) < number {
            self.open_up_to(instance);
        }
        &mut self.rows[replica.index()][number as usize - 1]
    }

    fn open_up_to(&mut self, Instance { replica, number }: Instance) {
        for number in self.last(replica) + 1..number + 1 {
            self.open.insert(Instance { replica, number });
            self.rows[replica.index()].push(Entry::default());
            self.count += 1;
        }
    }

    /// Instances that exist because a command depends on them are known from now on.
    fn cover(&mut self, attributes: &Attributes) {
        for (replica, number) in attributes.dependencies.iter().enumerate() {
            if *number > self.rows[replica].len() as u64 {
                self.entry(Instance { replica: NodeId(replica as u32), number: *number });
            }
        }
    }

    /// How many have an outcome.
    pub fn decided(&self) -> u64 {
        self.count - self.open.len() as u64
    }

    /// Those without an outcome.
    pub const fn open(&self) -> &SortedSet<Instance> {
        &self.open
    }

    /// The instances that a command does not depend on, with what is known of them.
    pub fn beyond(&self, attributes: &Attributes) -> impl Iterator<Item = (Instance, &Entry)> {
        let starts = attributes.dependencies.iter().copied();
        self.rows.iter().zip(starts).enumerate().flat_map(|(replica, (row, covered))| {
            let replica = NodeId(replica as u32);
            (covered as usize..row.len())
                .map(move |place| (Instance { replica, number: place as u64 + 1 }, &row[place]))
        })
    }

    /// The first row in which not all outcomes are known that a command may depend on: the last of them.
    pub(crate) fn first_unknown(&self, attributes: &Attributes) -> Option<Instance> {
        let mut rows = attributes.dependencies.iter().enumerate();
        let (replica, last) = rows.find(|(replica, last)| **last > self.known[*replica])?;
        Some(Instance { replica: NodeId(replica as u32), number: *last })
    }

    /// Those among them that the committed command of `instance` has to follow directly, in order.
    ///
    /// A replica knows its own commands, so each depends on the earlier ones of its row with which it interferes. The last
    /// write of a key in a row thus stands for all accesses before it, and the work does not grow with the backlog.
    pub(super) fn predecessors(&self, instance: Instance, proposal: &Proposal) -> Vec<Instance> {
        let mut found = Vec::new();
        if self.committed.len() == 1 {
            return found;
        }
        for &(key, is_write) in proposal.commands.accesses() {
            for (replica, &last) in (0..).map(NodeId).zip(proposal.attributes.dependencies.iter()) {
                let accesses = |writes: bool, first: u64| {
                    let end = |number| (key, writes, Instance { replica, number });
                    let all = self.by_key.range(end(first)..=end(last)).map(|(.., other)| *other);
                    all.filter(move |other| *other != instance)
                };
                let write = accesses(true, 0).next_back();
                found.extend(write);
                if is_write {
                    found.extend(accesses(false, write.map_or(0, |write| write.number)));
                }
            }
        }
        found.sort_unstable();
        found.dedup();
        found
    }

    /// The entries of `by_key` for a decided instance.
    fn accesses(&self, instance: Instance) -> Vec<(u32, bool, Instance)> {
        let outcome = self.get(instance).and_then(Entry::outcome);
        let accesses = outcome.map_or(&[][..], |proposal| proposal.commands.accesses());
        accesses.iter().map(|&(key, is_write)| (key, is_write, instance)).collect()
    }

    /// Takes up what a record says.
    pub(crate) fn take_up(&mut self, record: &Record) {
        match record {
            Record::PreAccepted { instance, initial, attributes } => {
                self.cover(attributes);
                let entry = self.entry(*instance);
                let (commands, attributes) = (initial.commands.clone(), attributes.clone());
                entry.phase = Phase::PreAccepted;
                entry.initial = Some(initial.clone());
                entry.proposal = Some(Proposal { commands, attributes });
            }
            Record::Promised { instance, ballot } => {
                let entry = self.entry(*instance);
                entry.ballot = *ballot;
                entry.task = None;
            }
            Record::Validated { instance, initial } => {
                self.cover(&initial.attributes);
                self.entry(*instance).initial = Some(initial.clone());
            }
            Record::Accepted { instance, ballot, proposal } => {
                self.cover(&proposal.attributes);
                let entry = self.entry(*instance);
                (entry.ballot, entry.accepted) = (*ballot, *ballot);
                entry.phase = Phase::Accepted;
                entry.proposal = Some(proposal.clone());
                entry.task = None;
            }
            Record::Committed { instance, proposal } => {
                self.cover(&proposal.attributes);
                let entry = self.entry(*instance);
                entry.phase = Phase::Decided;
                entry.proposal = Some(proposal.clone());
                entry.task = None;
                self.open.remove(instance);
            }
        }
        let (instance, named) = record.subject();
        let entry = self.entry(instance);
        entry.ticks = 0;
        if let Some((commands, _)) = named {
            entry.commands = Some(commands.clone());
        }
    }

    /// The outcome of an instance is durable. Returns it and the committed ones that waited for it.
    pub fn commit(&mut self, instance: Instance) -> Vec<Instance> {
        let replica = instance.replica;
        self.entry(instance).phase = Phase::Committed;
        self.committed.insert(instance);
        self.by_key.extend(self.accesses(instance));
        let known = &mut self.known[replica.index()];
        while self.rows[replica.index()]
            .get(*known as usize)
            .is_some_and(|entry| entry.phase >= Phase::Committed)
        {
            *known += 1;
        }
        if self.blocked.is_empty() {
            return vec![instance];
        }
        let first = Instance { replica, number: 0 };
        let unknown = Instance { replica, number: *known + 1 };
        let freed: Vec<_> = self.blocked.range((first, first)..(unknown, first)).copied().collect();
        let mut ready = vec![instance];
        for (missing, waiting) in freed {
            self.blocked.remove(&(missing, waiting));
            self.entry(waiting).waits_for = None;
            ready.push(waiting);
        }
        ready
    }

    /// A committed command waits until all outcomes in the row of another one are known up to there.
    pub fn block(&mut self, instance: Instance, missing: Instance) {
        let instance = self.convoys.front(instance);
        let before = self.entry(instance).waits_for.replace(missing);
        if let Some(before) = before {
            self.blocked.remove(&(before, instance));
        }
        self.blocked.insert((missing, instance));
    }

    /// How many commands are committed, and were not executed.
    pub(super) const fn backlog(&self) -> usize {
        self.committed.len()
    }

    /// The sequence number of a decided instance.
    pub(super) fn sequence(&self, instance: Instance) -> Option<u64> {
        Some(self.get(instance)?.outcome()?.attributes.sequence)
    }

    /// A command was executed.
    pub fn execute(&mut self, instance: Instance) {
        self.committed.remove(&instance);
        for access in self.accesses(instance) {
            self.by_key.remove(&access);
        }
        self.entry(instance).phase = Phase::Executed;
    }
}
