// A server that keeps one value. It answers the lines "set VALUE" and "get".
package main

import (
	"bufio"
	"fmt"
	"log"
	"net"
	"os"
	"strings"
	"sync"
)

var mutex sync.Mutex
var value = "none"

func main() {
	// An earlier process may have been killed before it could sync.
	syncPath(".")
	if saved, err := os.ReadFile("value"); !os.IsNotExist(err) {
		check(err)
		value = string(saved)
	}
	fmt.Println("starts with", value)

	listener, err := net.Listen("tcp", ":7000")
	check(err)
	for {
		connection, err := listener.Accept()
		check(err)
		go serve(connection)
	}
}

func serve(connection net.Conn) {
	defer connection.Close()
	line, err := bufio.NewReader(connection).ReadString('\n')
	if err != nil {
		return
	}

	mutex.Lock()
	defer mutex.Unlock()
	if words := strings.Fields(line); len(words) == 2 && words[0] == "set" {
		value = words[1]
		check(os.WriteFile("value.new", []byte(value), 0o644))
		syncPath("value.new")
		check(os.Rename("value.new", "value"))
	}
	fmt.Fprintln(connection, value)
}

func syncPath(path string) {
	file, err := os.Open(path)
	check(err)
	check(file.Sync())
	check(file.Close())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
