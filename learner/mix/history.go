package mix

import (
	"hash/crc32"
	"slices"
	"sync"
	"time"
)

// Stats are what a mixer has done since it was created.
type Stats struct {
	Unshared uint64 // examples learned since the last MIX

	Delay     time.Duration // the age of the oldest update that is not shared; 0 if there is none
	Sustained time.Duration // the least delay of the last three rounds; 0 if the node has stopped learning

	Rounds  uint64        // in which this node received the result
	Took    time.Duration // by these rounds in total
	Bytes   uint64        // that these rounds have put into the model
	Led     uint64        // rounds that this node has led successfully
	Failed  uint64        // rounds that this node has led and abandoned
	LeftOut uint64        // diffs that are missing in rounds that this node has led

	Copies int // bytes of the model's copies for other nodes

	Recent []Round // the latest rounds, oldest first
}

// Round is a MIX whose result a node has received.
type Round struct {
	ID       uint32 // the same on all nodes; 0 with mixers that have no common result
	At       time.Time
	Took     time.Duration // since the node sent its diff
	Bytes    int           // of the result
	Version  uint64        // of the model after it
	Examples uint64        // that the node has contributed
}

// recentRounds is the number of rounds that a node keeps: at most one a second for
// the three minutes that the web page shows.
const recentRounds = 180

// history collects the statistics of a mixer.
type history struct {
	mu sync.Mutex
	s  Stats
}

func (h *history) stats() Stats {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.s
	s.Recent = slices.Clone(s.Recent)
	return s
}

// addRound adds a round whose result this node has received.
func (h *history) addRound(r Round) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.s.Rounds++
	h.s.Took += r.Took
	h.s.Bytes += uint64(r.Bytes)
	if len(h.s.Recent) == recentRounds {
		h.s.Recent = slices.Delete(h.s.Recent, 0, 1)
	}
	h.s.Recent = append(h.s.Recent, r)
}

// countLed counts a round that this node has led.
func (h *history) countLed(err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if err == nil {
		h.s.Led++
	} else {
		h.s.Failed++
	}
}

// countLeftOut counts a diff that is missing in a round.
func (h *history) countLeftOut() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.s.LeftOut++
}

// castagnoli is the polynomial for the ids of rounds.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)
