package main

// A step appends Value to the list of Key, or reads that list.
type step struct {
	Key    string
	Append bool  `json:",omitempty"`
	Value  int64 `json:",omitempty"`
}

// A command is the payload of a log entry: a transaction, and the ID by which its proposer recognises it.
type command struct {
	ID    uint64
	Steps []step
}

// A response is the outcome of a transaction.
type response struct {
	Type  string          // "ok", "fail" if it will never take effect, or "info" if it may
	Error string          `json:",omitempty"`
	Lists map[int][]int64 `json:",omitempty"` // what each read saw, by the position of its step
}

// A state is what the nodes replicate: a list of numbers for each key.
type state map[string][]int64

func (s state) execute(steps []step) response {
	done := response{Type: "ok", Lists: map[int][]int64{}}
	for position, step := range steps {
		if step.Append {
			s[step.Key] = append(s[step.Key], step.Value)
		} else {
			// Lists only grow at their end, so the response can share this one.
			done.Lists[position] = s[step.Key]
		}
	}
	return done
}
