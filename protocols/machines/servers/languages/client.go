package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"
)

type operation struct {
	F     string
	Host  string
	Value int64
}

func perform(op operation) (any, error) {
	connection, err := net.DialTimeout("tcp", op.Host+":7000", 500*time.Millisecond)
	if err != nil {
		return nil, err
	}
	defer connection.Close()
	connection.SetDeadline(time.Now().Add(500 * time.Millisecond))

	if op.F == "write" {
		fmt.Fprintln(connection, "set", op.Value)
	} else {
		fmt.Fprintln(connection, "get")
	}
	line, err := bufio.NewReader(connection).ReadString('\n')
	if err != nil || line == "none\n" {
		return nil, err
	}
	return strconv.Atoi(strings.TrimSpace(line))
}

func main() {
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for op := (operation{}); input.Decode(&op) == nil; op = (operation{}) {
		if value, err := perform(op); err != nil {
			output.Encode(map[string]any{"type": "info", "error": err.Error()})
		} else {
			output.Encode(map[string]any{"type": "ok", "value": value})
		}
	}
}
