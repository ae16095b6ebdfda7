//! The crate's `Storage`, written through to the simulated disk.

use std::sync::{Arc, Mutex, MutexGuard};

use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::storage::{Entry, NoSnapshot, StopSign, Storage, StorageOp, StorageResult};
use protocols::problem::log::Command;
use sim_core::foreign::Foreign;
use sim_core::id::OpId;

#[derive(Clone, Debug)]
pub struct Operation(pub OpId, pub Command);

impl Entry for Operation {
    type Snapshot = NoSnapshot;
}

/// One atomic write.
pub type Batch = Foreign<Arc<Vec<StorageOp<Operation>>>>;

/// What stands on the disk once all was written, and what the kernel has not been told yet.
#[derive(Default)]
pub struct Contents {
    promise: Option<Ballot>,
    accepted: Option<Ballot>,
    decided: usize,
    log: Vec<Operation>,
    pub new: Vec<Batch>,
}

impl Contents {
    pub fn apply(&mut self, write: &StorageOp<Operation>) {
        match write {
            StorageOp::AppendEntry(entry) => self.log.push(entry.clone()),
            StorageOp::AppendEntries(entries) => self.log.extend_from_slice(entries),
            StorageOp::AppendOnPrefix(from, entries) => {
                self.log.truncate(*from);
                self.log.extend_from_slice(entries);
            }
            StorageOp::SetPromise(ballot) => self.promise = Some(*ballot),
            StorageOp::SetAcceptedRound(ballot) => self.accepted = Some(*ballot),
            StorageOp::SetDecidedIndex(index) => self.decided = *index,
            StorageOp::SetStopsign(None) | StorageOp::SetSnapshot(None) => {}
            other => unreachable!("the adapter neither compacts nor reconfigures: {other:?}"),
        }
    }
}

/// The crate owns its storage, and the adapter must see it: both have a handle.
#[derive(Clone, Default)]
pub struct Disk(Arc<Mutex<Contents>>);

impl Disk {
    pub fn contents(&self) -> MutexGuard<'_, Contents> {
        self.0.lock().expect("one thread")
    }

    fn write(&self, writes: Vec<StorageOp<Operation>>) -> StorageResult<()> {
        let mut contents = self.contents();
        writes.iter().for_each(|write| contents.apply(write));
        contents.new.push(Foreign(Arc::new(writes)));
        Ok(())
    }
}

impl Storage<Operation> for Disk {
    fn write_atomically(&mut self, writes: Vec<StorageOp<Operation>>) -> StorageResult<()> {
        self.write(writes)
    }
    fn append_entry(&mut self, entry: Operation) -> StorageResult<()> {
        self.write(vec![StorageOp::AppendEntry(entry)])
    }
    fn append_entries(&mut self, entries: Vec<Operation>) -> StorageResult<()> {
        self.write(vec![StorageOp::AppendEntries(entries)])
    }
    fn append_on_prefix(&mut self, from: usize, entries: Vec<Operation>) -> StorageResult<()> {
        self.write(vec![StorageOp::AppendOnPrefix(from, entries)])
    }
    fn set_promise(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write(vec![StorageOp::SetPromise(ballot)])
    }
    fn set_decided_idx(&mut self, index: usize) -> StorageResult<()> {
        self.write(vec![StorageOp::SetDecidedIndex(index)])
    }
    fn get_decided_idx(&self) -> StorageResult<usize> {
        Ok(self.contents().decided)
    }
    fn set_accepted_round(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write(vec![StorageOp::SetAcceptedRound(ballot)])
    }
    fn get_accepted_round(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.contents().accepted)
    }
    fn get_entries(&self, from: usize, to: usize) -> StorageResult<Vec<Operation>> {
        Ok(self.contents().log.get(from..to).unwrap_or_default().to_vec())
    }
    fn get_log_len(&self) -> StorageResult<usize> {
        Ok(self.contents().log.len())
    }
    fn get_suffix(&self, from: usize) -> StorageResult<Vec<Operation>> {
        Ok(self.contents().log.get(from..).unwrap_or_default().to_vec())
    }
    fn get_promise(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.contents().promise)
    }
    fn set_stopsign(&mut self, sign: Option<StopSign>) -> StorageResult<()> {
        self.write(vec![StorageOp::SetStopsign(sign)])
    }
    fn get_stopsign(&self) -> StorageResult<Option<StopSign>> {
        Ok(None)
    }
    fn trim(&mut self, index: usize) -> StorageResult<()> {
        self.write(vec![StorageOp::Trim(index)])
    }
    fn set_compacted_idx(&mut self, index: usize) -> StorageResult<()> {
        self.write(vec![StorageOp::SetCompactedIdx(index)])
    }
    fn get_compacted_idx(&self) -> StorageResult<usize> {
        Ok(0)
    }
    fn set_snapshot(&mut self, snapshot: Option<NoSnapshot>) -> StorageResult<()> {
        self.write(vec![StorageOp::SetSnapshot(snapshot)])
    }
    fn get_snapshot(&self) -> StorageResult<Option<NoSnapshot>> {
        Ok(None)
    }
}
