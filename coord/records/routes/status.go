package routes

import (
	"encoding/json"

	"github.com/jubatus/jubatus-go/coord/records/wanted"
)

// Status is what get_proxy_status says about a pair, as JSON.
type Status struct {
	wanted.Pair
	Copies
}

// Copies counts the updates that the proxy has copied to a challenger since it started.
type Copies struct {
	Copied  uint64 `json:"copied"`
	Missed  uint64 `json:"missed"`
	Pending uint64 `json:"pending"`
}

// StatusKey returns the key of a name's Status.
func StatusKey(name string) string { return "model." + name }

func (s Status) String() string {
	text, _ := json.Marshal(s) // it has only strings and integers
	return string(text)
}
