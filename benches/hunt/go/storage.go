package main

import (
	"bytes"
	"log"
	"math"
	"os"
	"path/filepath"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// keptEntries stay in memory behind a snapshot, so that a follower which lags a little needs no snapshot.
const keptEntries = 2

// A storage keeps Raft's state on disk, and a copy in memory for the library to read.
type storage struct {
	*raft.MemoryStorage
	hardState    raftpb.HardState
	snapshot     raftpb.Snapshot
	logFile      *os.File
	logPath      string
	snapshotPath string
}

// openStorage recovers what the folder holds. At the first boot that is nothing.
func openStorage(folder string, voters []uint64) *storage {
	s := &storage{
		MemoryStorage: raft.NewMemoryStorage(),
		logPath:       filepath.Join(folder, "log"),
		snapshotPath:  filepath.Join(folder, "snap", "state"),
	}
	check(os.MkdirAll(filepath.Dir(s.snapshotPath), 0o700))
	syncFolder(filepath.Dir(folder))
	syncFolder(folder)

	// All nodes begin with the same snapshot, which names the members. So the log needs no entries for them.
	s.snapshot.Data = []byte("{}")
	s.snapshot.Metadata = raftpb.SnapshotMetadata{Index: 1, Term: 1, ConfState: raftpb.ConfState{Voters: voters}}
	if content := readFile(s.snapshotPath); content != nil {
		_, payload, err := readRecord(bytes.NewReader(content))
		assert(err)
		s.snapshot.Reset()
		assert(s.snapshot.Unmarshal(payload))
	}
	assert(s.ApplySnapshot(s.snapshot))
	tornTail := s.replay(readFile(s.logPath))

	// After a kill or a failed sync, what was just read may be only in the page cache.
	s.writeSnapshot()
	syncFolder(filepath.Dir(s.snapshotPath))
	s.rewriteLog()
	if bug("torn-tail") {
		writeSynced(s.logFile, tornTail)
	}
	log.Printf("recovered term %d, snapshot %d, last entry %d",
		s.hardState.Term, s.snapshot.Metadata.Index, must(s.LastIndex()))
	return s
}

// replay loads the log up to its first damaged record, and returns the rest. Each write is synced before
// the next, so only the last one can be damaged, and nobody has been told of that one.
func (s *storage) replay(content []byte) []byte {
	snapshot := s.snapshot.Metadata
	found := raft.NewMemoryStorage()
	for reader := bytes.NewReader(content); ; content = content[len(content)-reader.Len():] {
		kind, payload, err := readRecord(reader)
		if err != nil {
			break
		}
		switch kind {
		case baseRecord:
			var base raftpb.SnapshotMetadata
			assert(base.Unmarshal(payload))
			if base.Index > snapshot.Index {
				log.Panicf("the log begins at %d, after the snapshot at %d", base.Index, snapshot.Index)
			}
			assert(found.ApplySnapshot(raftpb.Snapshot{Metadata: base}))
		case entryRecord:
			var entry raftpb.Entry
			assert(entry.Unmarshal(payload))
			assert(found.Append([]raftpb.Entry{entry}))
		case hardStateRecord:
			assert(s.hardState.Unmarshal(payload))
		}
	}

	// A crash can leave the old log beside a snapshot from the leader. If they disagree, the log is obsolete.
	if term, err := found.Term(snapshot.Index); err == nil && term == snapshot.Term {
		assert(s.Append(entriesAfter(found, snapshot.Index)))
	}
	// The hard state is written last, so it can be older than the snapshot and the entries.
	s.hardState.Commit = max(s.hardState.Commit, snapshot.Index)
	if term := must(s.Term(must(s.LastIndex()))); term > s.hardState.Term {
		s.hardState.Term, s.hardState.Vote = term, raft.None
	}
	assert(s.SetHardState(s.hardState))
	return content
}

// save makes durable all that the messages of ready depend on.
func (s *storage) save(ready raft.Ready) {
	if !raft.IsEmptyHardState(ready.HardState) {
		s.hardState = ready.HardState
	}
	if !raft.IsEmptySnap(ready.Snapshot) {
		s.snapshot = ready.Snapshot
		assert(s.ApplySnapshot(s.snapshot))
		assert(s.Append(ready.Entries))
		s.writeSnapshot()
		if !bug("rename-unsynced") {
			syncFolder(filepath.Dir(s.snapshotPath))
		}
		s.rewriteLog()
		return
	}
	// A new commit index alone is not worth a write: after a restart, the leader tells it again.
	if ready.MustSync {
		if bug("commit-first") {
			writeSynced(s.logFile, s.appendLogRecords(nil, nil))
		}
		writeSynced(s.logFile, s.appendLogRecords(nil, ready.Entries))
		assert(s.Append(ready.Entries))
	}
}

// compact replaces the entries up to index with a snapshot.
func (s *storage) compact(index uint64, data []byte) {
	s.snapshot = must(s.CreateSnapshot(index, nil, data))
	s.writeSnapshot()
	syncFolder(filepath.Dir(s.snapshotPath))
	s.rewriteLog()
	assert(s.Compact(index - keptEntries))
}

// appendLogRecords puts the hard state last, because its commit index may refer to the entries.
func (s *storage) appendLogRecords(buffer []byte, entries []raftpb.Entry) []byte {
	for _, entry := range entries {
		buffer = appendRecord(buffer, entryRecord, must(entry.Marshal()))
	}
	return appendRecord(buffer, hardStateRecord, must(s.hardState.Marshal()))
}

func (s *storage) writeSnapshot() {
	check(replaceFile(s.snapshotPath, appendRecord(nil, snapshotRecord, must(s.snapshot.Marshal()))).Close())
}

// rewriteLog begins a new log after the snapshot, which must be durable by now.
func (s *storage) rewriteLog() {
	if s.logFile != nil {
		check(s.logFile.Close())
	}
	base := s.snapshot.Metadata
	content := appendRecord(nil, baseRecord, must(base.Marshal()))
	s.logFile = replaceFile(s.logPath, s.appendLogRecords(content, entriesAfter(s.MemoryStorage, base.Index)))
	syncFolder(filepath.Dir(s.logPath))
}

func entriesAfter(memory *raft.MemoryStorage, index uint64) []raftpb.Entry {
	last := must(memory.LastIndex())
	if last == index {
		return nil
	}
	return must(memory.Entries(index+1, last+1, math.MaxUint64))
}
