package main

import (
	"encoding/binary"
	"encoding/json"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
)

const (
	requestTimeout = 600 * time.Millisecond // below clientTimeout, so that the connection stays usable
	retryInterval  = 200 * time.Millisecond
)

// A request is a transaction for which a client waits. One that appends goes through the log. One that only
// reads asks the leader for its commit index, and waits until this node has applied that index.
type request struct {
	steps    []step
	done     chan response
	proposal uint64 // the ID of its command, if it appends

	deadline  time.Time
	retryAt   time.Time
	ids       []uint64 // one for each time that Raft has taken the request
	readIndex uint64   // zero until a leader has answered
}

func (r *request) writes() bool {
	return slices.ContainsFunc(r.steps, func(s step) bool { return s.Append })
}

func (n *node) accept(r *request) {
	r.deadline = time.Now().Add(requestTimeout)
	n.pending = append(n.pending, r)
	n.submit(r)
}

// submit hands a request to Raft, unless that is useless or unsafe.
func (n *node) submit(r *request) {
	r.retryAt = time.Now().Add(retryInterval)
	switch {
	case n.leader == raft.None:
		// changeLeader submits it.
	case r.writes():
		n.propose(r)
	case r.readIndex == 0:
		n.askReadIndex(r)
	}
}

func (n *node) propose(r *request) {
	// A proposal that seems lost may still commit, and a second one would then append its values again.
	if len(r.ids) > 0 {
		return
	}
	if n.raft.Propose(must(json.Marshal(command{ID: r.proposal, Steps: r.steps}))) == nil {
		r.ids = append(r.ids, r.proposal)
	}
}

func (n *node) askReadIndex(r *request) {
	// Until a new leader has committed an entry, its commit index may be behind that of the old leader.
	// The library holds reads back for that long.
	if bug("early-read") && n.leader == n.id && n.appliedTerm < n.storage.hardState.Term {
		r.readIndex = n.applied
		n.serveReads(nil)
		return
	}

	// The leader matches the answers to its heartbeats by this ID, and then releases all earlier reads too.
	// With an ID that it has seen before, an old answer would vouch for reads that began after it was sent.
	id := n.ids.next()
	if bug("read-retry") && len(r.ids) > 0 {
		id = r.ids[0]
	}
	r.ids = append(r.ids, id)
	n.raft.ReadIndex(binary.BigEndian.AppendUint64(nil, id))
}

// finish responds to each pending request for which outcome has a response.
func (n *node) finish(outcome func(*request) *response) {
	// This builds a new slice, because a caller may be in a loop over the old one.
	var open []*request
	for _, r := range n.pending {
		if result := outcome(r); result != nil {
			r.done <- *result
		} else {
			open = append(open, r)
		}
	}
	n.pending = open
}

func (n *node) finishWrite(id uint64, result response) {
	n.finish(func(r *request) *response {
		if !r.writes() || !slices.Contains(r.ids, id) {
			return nil
		}
		return &result
	})
}

func (n *node) serveReads(answers []raft.ReadState) {
	n.finish(func(r *request) *response {
		if r.writes() {
			return nil
		}
		for _, answer := range answers {
			if r.readIndex == 0 && slices.Contains(r.ids, binary.BigEndian.Uint64(answer.RequestCtx)) {
				r.readIndex = answer.Index
			}
		}
		if r.readIndex == 0 || r.readIndex > n.applied {
			return nil
		}
		result := n.state.execute(r.steps)
		return &result
	})
}

func (n *node) retryOrExpire() {
	now := time.Now()
	n.finish(func(r *request) *response {
		switch {
		case now.Before(r.deadline):
			return nil
		case r.writes() && len(r.ids) > 0:
			return &response{Type: "info", Error: "timeout"}
		default:
			return &response{Type: "fail", Error: "timeout"}
		}
	})
	for _, r := range n.pending {
		if !now.Before(r.retryAt) {
			n.submit(r)
		}
	}
}
