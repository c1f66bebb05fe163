package web

import (
	"hash/maphash"
	"net/http"
	"slices"
	"sync"
)

// intentHeader has a random text that is new for each update of the web page. If a connection breaks before the answer,
// browsers may send even a POST again, without telling the page.
const intentHeader = "X-Jubatus-Intent"

// keptIntents is the number of intents remembered. Few are needed, because a browser resends a request immediately.
const keptIntents = 1024

// intents remembers the latest values of intentHeader. The zero value is ready to use.
type intents struct {
	mu     sync.Mutex
	hashes []uint64 // oldest first
}

var intentSeed = maphash.MakeSeed()

// admit returns an error if intent was admitted before. Clients other than the web page send an empty intent, which
// always passes.
func (i *intents) admit(intent string) error {
	if intent == "" {
		return nil
	}
	hash := maphash.String(intentSeed, intent)

	i.mu.Lock()
	defer i.mu.Unlock()
	if slices.Contains(i.hashes, hash) {
		return &callError{status: http.StatusConflict, Code: "repeated", Message: "the connection broke, and the browser has sent the call again"}
	}
	i.hashes = append(i.hashes, hash)
	i.hashes = i.hashes[max(0, len(i.hashes)-keptIntents):]
	return nil
}
