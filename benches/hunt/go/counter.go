package main

import "sync"

// A counter gives IDs to the node, and to the goroutines that serve its clients.
type counter struct {
	mutex sync.Mutex
	last  uint64
}

func (c *counter) next() uint64 {
	isSplit := bug("race-counter")
	c.mutex.Lock()
	id := c.last + 1
	if isSplit {
		c.mutex.Unlock()
		c.mutex.Lock()
	}
	c.last = id
	c.mutex.Unlock()
	return id
}
