//! The log as lines of JSON in a file, and the register in memory.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io::{self, Cursor};
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex};

use openraft::storage::{LogFlushed, RaftLogStorage, RaftStateMachine};
use openraft::{
    EmptyNode, Entry, EntryPayload, LogId, LogState, RaftLogReader, RaftSnapshotBuilder, Snapshot,
    SnapshotMeta, StorageError, StorageIOError, StoredMembership, Vote,
};
use serde::{Deserialize, Serialize};
use synod_test::fs;
use tokio::io::AsyncWriteExt;

use crate::Types;

type Disk<T> = Result<T, StorageError<u64>>;

#[derive(Serialize, Deserialize)]
enum Write {
    Vote(Vote<u64>),
    Append(Vec<Entry<Types>>),
    Truncate(u64),
}

#[derive(Default)]
struct State {
    vote: Option<Vote<u64>>,
    log: BTreeMap<u64, Entry<Types>>,
    applied: Option<LogId<u64>>,
    members: StoredMembership<u64, EmptyNode>,
    value: u64,
}

impl State {
    fn replay(&mut self, write: Write) {
        match write {
            Write::Vote(vote) => self.vote = Some(vote),
            Write::Append(entries) => {
                self.log.extend(entries.into_iter().map(|it| (it.log_id.index, it)))
            }
            Write::Truncate(from) => drop(self.log.split_off(&from)),
        }
    }
}

#[derive(Clone)]
pub struct Store {
    state: Arc<Mutex<State>>,
    /// Without it, appended entries are acknowledged unsynced: the planted bug.
    syncs: bool,
}

impl Store {
    pub async fn open(syncs: bool) -> io::Result<Self> {
        let file = fs::File::options().create(true).append(true).open("log").await?;
        fs::File::open(".").await?.sync_all().await?;
        let (text, mut state) = (fs::read_to_string("log").await?, State::default());
        // The log ends at a torn line, or at a lost sector, which reads as zeros.
        let intact = text.split('\0').next().unwrap_or_default();
        let whole = intact.rfind('\n').map_or(0, |end| end + 1);
        if whole < text.len() {
            file.set_len(whole as u64).await?;
        }
        // After a kill, what was read may be only in the page cache.
        file.sync_data().await?;
        for line in text[..whole].lines() {
            state.replay(serde_json::from_str(line)?);
        }
        Ok(Self { state: Arc::new(Mutex::new(state)), syncs })
    }

    #[expect(clippy::result_large_err, reason = "openraft chooses the type of the error")]
    async fn write(&self, write: Write) -> Disk<()> {
        let stored = async {
            let mut file = fs::File::options().append(true).open("log").await?;
            file.write_all((serde_json::to_string(&write)? + "\n").as_bytes()).await?;
            if self.syncs || !matches!(write, Write::Append(_)) {
                file.sync_data().await
            } else {
                Ok(())
            }
        };
        stored.await.map_err(|error| StorageIOError::write(&error))?;
        self.state.lock().unwrap().replay(write);
        Ok(())
    }
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> Disk<Vec<Entry<Types>>> {
        Ok(self.state.lock().unwrap().log.range(range).map(|(_, entry)| entry.clone()).collect())
    }
}

impl RaftLogStorage<Types> for Store {
    type LogReader = Self;
    async fn get_log_state(&mut self) -> Disk<LogState<Types>> {
        let last_log_id = self.state.lock().unwrap().log.values().next_back().map(|it| it.log_id);
        Ok(LogState { last_purged_log_id: None, last_log_id })
    }
    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }
    async fn save_vote(&mut self, vote: &Vote<u64>) -> Disk<()> {
        self.write(Write::Vote(*vote)).await
    }
    async fn read_vote(&mut self) -> Disk<Option<Vote<u64>>> {
        Ok(self.state.lock().unwrap().vote)
    }
    async fn append<I: IntoIterator<Item = Entry<Types>> + Send>(
        &mut self,
        entries: I,
        flushed: LogFlushed<Types>,
    ) -> Disk<()> {
        let entries = entries.into_iter().collect();
        self.write(Write::Append(entries)).await.map(|()| flushed.log_io_completed(Ok(())))
    }
    async fn truncate(&mut self, from: LogId<u64>) -> Disk<()> {
        self.write(Write::Truncate(from.index)).await
    }
    async fn purge(&mut self, _: LogId<u64>) -> Disk<()> {
        unreachable!("no snapshots")
    }
}

impl RaftStateMachine<Types> for Store {
    type SnapshotBuilder = Self;
    async fn applied_state(
        &mut self,
    ) -> Disk<(Option<LogId<u64>>, StoredMembership<u64, EmptyNode>)> {
        let state = self.state.lock().unwrap();
        Ok((state.applied, state.members.clone()))
    }
    async fn apply<I: IntoIterator<Item = Entry<Types>> + Send>(
        &mut self,
        entries: I,
    ) -> Disk<Vec<u64>> {
        let mut state = self.state.lock().unwrap();
        let apply = |entry: Entry<Types>| {
            let before = state.value;
            state.applied = Some(entry.log_id);
            match entry.payload {
                EntryPayload::Normal(value) => state.value = value.unwrap_or(before),
                EntryPayload::Membership(members) => {
                    state.members = StoredMembership::new(state.applied, members)
                }
                EntryPayload::Blank => {}
            }
            before
        };
        Ok(entries.into_iter().map(apply).collect())
    }
    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }
    async fn begin_receiving_snapshot(&mut self) -> Disk<Box<Cursor<Vec<u8>>>> {
        unreachable!("no snapshots")
    }
    async fn install_snapshot(
        &mut self,
        _: &SnapshotMeta<u64, EmptyNode>,
        _: Box<Cursor<Vec<u8>>>,
    ) -> Disk<()> {
        unreachable!("no snapshots")
    }
    async fn get_current_snapshot(&mut self) -> Disk<Option<Snapshot<Types>>> {
        Ok(None)
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    async fn build_snapshot(&mut self) -> Disk<Snapshot<Types>> {
        unreachable!("no snapshots")
    }
}
