// A counter in the service seq-kv. With BUG=1 it writes the sum without checking that nobody else has.
package main

import (
	"nodes/synod"
	"os"
)

func main() {
	node := synod.New()
	read := func(then func(float64)) {
		node.Ask("seq-kv", synod.Body{"type": "read", "key": "sum"}, func(answer synod.Body) {
			sum, _ := answer["value"].(float64)
			then(sum)
		})
	}
	var add func(synod.Body)
	add = func(request synod.Body) {
		read(func(sum float64) {
			next := sum + request["delta"].(float64)
			change := synod.Body{"type": "cas", "key": "sum", "from": sum, "to": next, "create_if_not_exists": true}
			if os.Getenv("BUG") != "" {
				change = synod.Body{"type": "write", "key": "sum", "value": next}
			}
			node.Ask("seq-kv", change, func(answer synod.Body) {
				if answer["type"] == "error" {
					add(request)
				} else {
					node.Reply(request, synod.Body{})
				}
			})
		})
	}
	node.On("add", add)
	node.On("read", func(request synod.Body) {
		read(func(sum float64) { node.Reply(request, synod.Body{"value": sum}) })
	})
	node.Run()
}
