// Unique ids from crypto/rand. It sleeps in the loop that reads, and logs when its wall clock has jumped.
package main

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"time"
)

func main() {
	start, input := time.Now(), json.NewDecoder(os.Stdin)
	input.DisallowUnknownFields()
	for {
		var line struct {
			ID        int
			Src, Dest string
			Body      map[string]any
		}
		if err := input.Decode(&line); err != nil {
			panic(err)
		}
		time.Sleep(30 * time.Millisecond)
		fmt.Fprintln(os.Stderr, "ahead by", (time.Now().Round(0).Sub(start) - time.Since(start)).Round(time.Second))
		id := make([]byte, 8)
		rand.Read(id)
		body := map[string]any{"type": fmt.Sprint(line.Body["type"], "_ok"), "in_reply_to": line.Body["msg_id"], "id": id}
		json.NewEncoder(os.Stdout).Encode(map[string]any{"src": line.Dest, "dest": line.Src, "body": body})
	}
}
