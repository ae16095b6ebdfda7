package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

const (
	tickInterval   = 50 * time.Millisecond
	heartbeatTicks = 2
	electionTicks  = 6 // the library draws each timeout from between this and its double
	snapshotEvery  = 10
)

// A node is one member of the cluster. Only the goroutine of run touches it, so only its counter needs a lock.
type node struct {
	id        uint64
	raft      *raft.RawNode
	storage   *storage
	transport *transport

	state       state
	applied     uint64 // the index of the last entry in state
	appliedTerm uint64
	leader      uint64

	pending []*request // in the order of their arrival
	ids     counter
}

// raftID counts from one, because the library takes zero for "nobody".
func raftID(index int) uint64 {
	return uint64(index) + 1
}

func newNode(index int, addresses []string) *node {
	var voters []uint64
	for peer := range addresses {
		voters = append(voters, raftID(peer))
	}
	n := &node{id: raftID(index), storage: openStorage(fmt.Sprint("data", index), voters)}
	n.restore(n.storage.snapshot)

	// Entries and answers from before a restart can still arrive, so IDs must differ between boots too.
	n.ids.last = rand.Uint64()
	if bug("ids-restart") {
		n.ids.last = n.id << 56
	}

	n.raft = must(raft.NewRawNode(&raft.Config{
		ID:              n.id,
		HeartbeatTick:   heartbeatTicks,
		ElectionTick:    electionTicks,
		Storage:         n.storage,
		Applied:         n.applied,
		MaxSizePerMsg:   1 << 16,
		MaxInflightMsgs: queueLength,
		CheckQuorum:     true,
		PreVote:         true,
		// The library's log would fill the stories. Its panics still show.
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	}))
	n.transport = newTransport(index, addresses, &n.ids)
	return n
}

func (n *node) run() {
	ticks := time.Tick(tickInterval)
	for {
		select {
		case <-ticks:
			n.tick()
		case message := <-n.transport.messages:
			// Raft rejects only what may as well have been lost, such as a proposal without a leader.
			_ = n.raft.Step(message)
		case r := <-n.transport.requests:
			n.accept(r)
		}
		// Messages that have queued up share one sync.
		for range len(n.transport.messages) {
			_ = n.raft.Step(<-n.transport.messages)
		}
		for n.raft.HasReady() {
			n.handle(n.raft.Ready())
		}
	}
}

func (n *node) tick() {
	n.raft.Tick()
	// The first node does not wait for a timeout in a new cluster, so written faults can name the first leader.
	if n.id == raftID(0) && n.storage.hardState.Term == 1 {
		assert(n.raft.Campaign())
	}
	n.retryOrExpire()
}

func (n *node) handle(ready raft.Ready) {
	n.storage.save(ready)
	for _, message := range ready.Messages {
		n.transport.send(message)
	}
	if !raft.IsEmptySnap(ready.Snapshot) {
		n.restore(ready.Snapshot)
		log.Printf("installed snapshot %d", n.applied)
	}
	for _, entry := range ready.CommittedEntries {
		n.apply(entry)
	}
	n.serveReads(ready.ReadStates)
	if n.applied >= n.storage.snapshot.Metadata.Index+snapshotEvery {
		n.storage.compact(n.applied, must(json.Marshal(n.state)))
	}
	n.raft.Advance(ready)

	// A leader sends no entries to a follower whose snapshot is under way. After the report it probes that
	// follower, and so finds out if the snapshot was lost.
	for _, message := range ready.Messages {
		if message.Type == raftpb.MsgSnap && !bug("snapshot-unreported") {
			n.raft.ReportSnapshot(message.To, raft.SnapshotFinish)
		}
	}
	if ready.SoftState != nil && ready.Lead != n.leader {
		n.changeLeader(ready.Lead)
	}
}

func (n *node) restore(snapshot raftpb.Snapshot) {
	n.state = state{}
	assert(json.Unmarshal(snapshot.Data, &n.state))
	n.applied, n.appliedTerm = snapshot.Metadata.Index, snapshot.Metadata.Term
}

func (n *node) apply(entry raftpb.Entry) {
	n.applied, n.appliedTerm = entry.Index, entry.Term
	if len(entry.Data) == 0 {
		return // each leader begins its term with an empty entry
	}
	var c command
	assert(json.Unmarshal(entry.Data, &c))
	n.finishWrite(c.ID, n.state.execute(c.Steps))
}

func (n *node) changeLeader(leader uint64) {
	if leader == n.id {
		log.Printf("leads in term %d", n.storage.hardState.Term)
	}
	// The next leader may commit the entries of this one, so their requests have to stay open.
	if n.leader == n.id && bug("fail-on-step-down") {
		n.finish(func(*request) *response {
			return &response{Type: "fail", Error: "no longer the leader"}
		})
	}
	n.leader = leader
	for _, r := range n.pending {
		n.submit(r)
	}
}
