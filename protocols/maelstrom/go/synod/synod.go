// Package synod is a node for Synod: handlers, timers, requests to other nodes, a disk and claims.
//
// It needs an ordinary build. Runs repeat if the program starts no goroutine, ranges over no map, and takes time and
// random numbers from the node.
package synod

import (
	"bufio"
	"encoding/json"
	"math/rand"
	"os"
	"sort"
)

// Body is the body of a message. That of a message that has arrived has its sender as "src".
type Body map[string]any

type timer struct {
	at   float64
	call func()
}

// Node is one node. Its fields are set by "init".
type Node struct {
	ID, Folder string
	Peers      []string
	Disk       []any   // the values that were synced
	Now, Wall  float64 // the monotonic clock and the wall clock, in seconds
	Random     *rand.Rand
	handlers   map[any]func(Body)
	waiting    map[any]func(Body)
	timers     []timer
	number     float64
	out        *bufio.Writer
}

// New returns a node without handlers.
func New() *Node {
	return &Node{handlers: map[any]func(Body){}, waiting: map[any]func(Body){}, out: bufio.NewWriter(os.Stdout)}
}

// On sets the handler of a type of message.
func (n *Node) On(kind string, handler func(Body)) { n.handlers[kind] = handler }

// Send sends a message.
func (n *Node) Send(dest string, body Body) {
	if err := json.NewEncoder(n.out).Encode(Body{"src": n.ID, "dest": dest, "body": body}); err != nil {
		panic(err)
	}
}

// Reply answers a request; by default with its type and "_ok".
func (n *Node) Reply(request, body Body) {
	if body["type"] == nil {
		body["type"] = request["type"].(string) + "_ok"
	}
	body["in_reply_to"] = request["msg_id"]
	n.Send(request["src"].(string), body)
}

// Ask sends a request. Its first answer goes to then.
func (n *Node) Ask(dest string, body Body, then func(Body)) {
	n.number++
	body["msg_id"], n.waiting[n.number] = n.number, then
	n.Send(dest, body)
}

// After makes a call so many seconds later.
func (n *Node) After(seconds float64, call func()) {
	n.timers = append(n.timers, timer{n.Now + seconds, call})
	sort.SliceStable(n.timers, func(i, j int) bool { return n.timers[i].at < n.timers[j].at })
}

// Write adds a value to the disk. A crash loses it, unless a sync has ended since.
func (n *Node) Write(value any) { n.Send("synod", Body{"type": "write", "value": value}) }

// Sync calls then when all that was written is durable.
func (n *Node) Sync(then func()) { n.Ask("synod", Body{"type": "sync"}, func(Body) { then() }) }

// Claim states an invariant or a coverage mark.
func (n *Node) Claim(name string, holds bool) {
	n.Send("synod", Body{"type": "claim", "name": name, "holds": holds})
}

// Run serves until the input ends.
func (n *Node) Run() {
	n.Send("synod", Body{"type": "hello"})
	for input := json.NewDecoder(os.Stdin); ; n.out.Flush() {
		var line struct {
			Src        string
			Time, Wall float64
			Seed       *float64
			Body       Body
		}
		if input.Decode(&line) != nil {
			return
		}
		n.Now, n.Wall, line.Body["src"] = line.Time, line.Wall, line.Src
		if line.Seed != nil {
			line.Body["seed"] = *line.Seed
		}
		n.handle(line.Body)
		for len(n.timers) > 0 && n.timers[0].at <= n.Now+2e-9 {
			due := n.timers[0]
			n.timers = n.timers[1:]
			due.call()
		}
		done := Body{"type": "done"}
		if len(n.timers) > 0 {
			done["wake"] = n.timers[0].at
		}
		n.Send("synod", done)
	}
}

func (n *Node) handle(body Body) {
	if body["type"] == "init" {
		n.ID, n.Random = body["node_id"].(string), rand.New(rand.NewSource(int64(body["seed"].(float64))))
		n.Disk, _ = body["disk"].([]any)
		n.Folder, _ = body["folder"].(string)
		for _, id := range body["node_ids"].([]any) {
			if id != n.ID {
				n.Peers = append(n.Peers, id.(string))
			}
		}
		n.Reply(body, Body{})
	}
	handler := n.handlers[body["type"]]
	if number, isAnswer := body["in_reply_to"]; isAnswer {
		handler = n.waiting[number]
		delete(n.waiting, number)
	}
	if handler != nil {
		handler(body)
	}
}
