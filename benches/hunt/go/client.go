package main

import (
	"encoding/json"
	"io"
	"os"
	"time"
)

const (
	serverPort    = "7000"
	clientTimeout = 700 * time.Millisecond
)

// An operation is a line from Synod. Each of its steps is ["append", key, number] or ["r", key, null].
type operation struct {
	Host  string
	Value [][3]any
}

func (op operation) steps() (steps []step) {
	for _, words := range op.Value {
		next := step{Key: words[1].(string), Append: words[0] == "append"}
		if next.Append {
			next.Value = must(words[2].(json.Number).Int64())
		}
		steps = append(steps, next)
	}
	return steps
}

// answer returns the line for Synod, which repeats the steps with the lists that were read.
func (op operation) answer(result response) map[string]any {
	if result.Type != "ok" {
		return map[string]any{"type": result.Type, "error": result.Error}
	}
	for position, words := range op.Value {
		if words[0] == "r" {
			op.Value[position][2] = append([]int64{}, result.Lists[position]...) // never null
		}
	}
	return map[string]any{"type": "ok", "value": op.Value}
}

// A client keeps one connection to each host.
type client map[string]*connection

func runClient() {
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	input.UseNumber()
	connections := client{}
	for {
		var op operation
		err := input.Decode(&op)
		if err == io.EOF {
			return
		}
		check(err)
		check(output.Encode(op.answer(connections.perform(op))))
	}
}

// perform never repeats a request, since the servers would apply it twice.
func (c client) perform(op operation) response {
	deadline := time.Now().Add(clientTimeout)
	if c[op.Host] == nil {
		server, err := dial(op.Host + ":" + serverPort)
		if err != nil {
			return response{Type: "fail", Error: err.Error()}
		}
		c[op.Host] = server
	}

	server := c[op.Host]
	server.SetDeadline(deadline)
	_, err := server.Write(appendRecord(nil, requestRecord, must(json.Marshal(op.steps()))))
	var payload []byte
	if err == nil {
		_, payload, err = readRecord(server.reader)
	}
	if err != nil {
		// A late response must not pass for that of the next request.
		server.Close()
		delete(c, op.Host)
		return response{Type: "info", Error: err.Error()}
	}
	var result response
	assert(json.Unmarshal(payload, &result))
	return result
}
