// A small replicated key-value server on etcd's Raft library, with its own log, snapshots and transport.
// It is correct unless the variable BUG names a defect. Join several names with "+".
//
//	kv INDEX HOST:PORT HOST:PORT HOST:PORT    a server; its files go to the folder dataINDEX
//	kv client                                 a client for the workload append
package main

import (
	"fmt"
	"log"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

var defects = strings.Split(os.Getenv("BUG"), "+")

func bug(name string) bool {
	return slices.Contains(defects, name)
}

func main() {
	// Goroutines that share one processor hand over without a system call, and calls are slow to simulate.
	runtime.GOMAXPROCS(1)
	log.SetFlags(0)

	args := os.Args[1:]
	if slices.Equal(args, []string{"client"}) {
		runClient()
		return
	}
	if len(args) > 1 {
		addresses := args[1:]
		if index, err := strconv.Atoi(args[0]); err == nil && 0 <= index && index < len(addresses) {
			newNode(index, addresses).run()
			return
		}
	}
	fmt.Fprintln(os.Stderr, "usage: kv INDEX HOST:PORT... | kv client")
	os.Exit(2)
}

// check ends the process after an error of its environment. After a failed write or sync, only a recovery
// can tell what the disk holds.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// assert panics after an error that only a defect can cause.
func assert(err error) {
	if err != nil {
		panic(err)
	}
}

// must is assert for a call that also returns a value.
func must[T any](value T, err error) T {
	assert(err)
	return value
}
