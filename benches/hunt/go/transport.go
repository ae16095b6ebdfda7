package main

import (
	"bufio"
	"context"
	"encoding/json"
	"net"
	"time"

	"go.etcd.io/raft/v3/raftpb"
)

const (
	peerTimeout = 200 * time.Millisecond // for a connection attempt, and for a write
	queueLength = 256
)

type connection struct {
	net.Conn
	reader *bufio.Reader
}

func dial(address string) (*connection, error) {
	// Keepalive is off at both ends, since its options cost four system calls for each connection.
	dialer := net.Dialer{Timeout: peerTimeout, KeepAlive: -1}
	conn, err := dialer.Dial("tcp4", address)
	if err != nil {
		return nil, err
	}
	return &connection{conn, bufio.NewReader(conn)}, nil
}

// A transport connects a node to its peers and clients. It may lose a message, but never repeats one.
type transport struct {
	outboxes map[uint64]chan []byte // by the ID of the peer
	messages chan raftpb.Message
	requests chan *request
	ids      *counter
}

func newTransport(index int, addresses []string, ids *counter) *transport {
	t := &transport{
		outboxes: map[uint64]chan []byte{},
		messages: make(chan raftpb.Message, queueLength),
		requests: make(chan *request, queueLength),
		ids:      ids,
	}
	for peer, address := range addresses {
		if peer != index {
			outbox := make(chan []byte, queueLength)
			t.outboxes[raftID(peer)] = outbox
			go deliver(outbox, address)
		}
	}

	_, port, err := net.SplitHostPort(addresses[index])
	check(err)
	config := net.ListenConfig{KeepAlive: -1}
	listener, err := config.Listen(context.Background(), "tcp4", ":"+port)
	check(err)
	go func() {
		for {
			conn, err := listener.Accept()
			check(err)
			go t.serve(conn)
		}
	}()
	return t
}

// send never waits, so that one slow peer cannot hold up the node. Raft makes up for what is dropped.
func (t *transport) send(message raftpb.Message) {
	select {
	case t.outboxes[message.To] <- appendRecord(nil, messageRecord, must(message.Marshal())):
	default:
	}
}

// deliver writes all that has queued up for a peer with one call.
func deliver(outbox chan []byte, address string) {
	var peer *connection
	for batch := range outbox {
		for len(outbox) > 0 {
			batch = append(batch, <-outbox...)
		}
		if peer == nil {
			var err error
			if peer, err = dial(address); err != nil {
				continue
			}
		}
		peer.SetWriteDeadline(time.Now().Add(peerTimeout))
		if _, err := peer.Write(batch); err != nil {
			peer.Close()
			peer = nil
		}
	}
}

// serve hands the records of a peer or a client to the node, until the connection fails.
func (t *transport) serve(conn net.Conn) {
	defer conn.Close()
	reader := bufio.NewReader(conn)
	for {
		kind, payload, err := readRecord(reader)
		if err != nil {
			return
		}
		switch kind {
		case messageRecord:
			var message raftpb.Message
			if message.Unmarshal(payload) != nil {
				return
			}
			t.messages <- message
		case requestRecord:
			r := &request{done: make(chan response, 1)}
			if json.Unmarshal(payload, &r.steps) != nil {
				return
			}
			if r.writes() {
				r.proposal = t.ids.next()
			}
			t.requests <- r
			if _, err := conn.Write(appendRecord(nil, responseRecord, must(json.Marshal(<-r.done)))); err != nil {
				return
			}
		default:
			return
		}
	}
}
