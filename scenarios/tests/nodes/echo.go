// An echo with goroutines and timers, without Synod's library.
package main

import (
	"bufio"
	"encoding/json"
	"os"
	"time"
)

func main() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var line map[string]any
		json.Unmarshal(lines.Bytes(), &line)
		go func() {
			time.Sleep(30 * time.Millisecond)
			body := line["body"].(map[string]any)
			body["type"], body["in_reply_to"] = body["type"].(string)+"_ok", body["msg_id"]
			json.NewEncoder(os.Stdout).Encode(map[string]any{"src": line["dest"], "dest": line["src"], "body": body})
		}()
	}
}
