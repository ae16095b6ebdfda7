// What Go's runtime asks of Linux: preemption, garbage collection, signals and mapped files.
package main

import (
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

func main() {
	start := time.Now()
	spin()
	collect()
	signals()
	mapFile(syscall.PROT_READ)
	for key := range map[int]bool{1: true, 2: true, 3: true, 4: true} {
		fmt.Print(key)
	}
	fmt.Println("", new(int), time.Since(start), "done")
}

// The collector has to stop this loop with a signal.
func spin() {
	var isSet atomic.Bool
	go func() {
		runtime.GC()
		isSet.Store(true)
	}()
	for !isSet.Load() {
	}
}

func collect() {
	var workers sync.WaitGroup
	for worker := 0; worker < 4; worker++ {
		workers.Add(1)
		go func() {
			defer workers.Done()
			kept := map[int][]byte{}
			for round := 0; round < 2000; round++ {
				kept[round%100] = make([]byte, 2*round)
				if round%500 == 0 {
					time.Sleep(time.Millisecond)
				}
			}
		}()
	}
	workers.Wait()
}

func signals() {
	received := make(chan os.Signal, 1)
	signal.Notify(received, syscall.SIGUSR1)
	check(syscall.Kill(os.Getpid(), syscall.SIGUSR1))
	fmt.Println(<-received)

	defer func() { fmt.Println("recovered:", recover()) }()
	var nothing *int
	fmt.Println(*nothing)
}

// A mapping shows the writes before it, and those after it.
func mapFile(access int) {
	file, err := os.Create("mapped")
	check(err)
	fmt.Fprint(file, "before")
	bytes, err := syscall.Mmap(int(file.Fd()), 0, 1<<30, access, syscall.MAP_SHARED)
	check(err)
	_, err = file.WriteAt([]byte("after"), 10000)
	check(err)
	fmt.Println(string(bytes[:6]), string(bytes[10000:10005]))
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
