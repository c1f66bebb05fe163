package mix

import (
	"hash/crc32"
	"slices"
	"sync"
	"time"
)

// Stats describes what a mixer has done since it was created.
type Stats struct {
	// Unshared counts the examples that the server has learned since the last MIX.
	Unshared uint64

	// Delay is the age of the oldest update that is not shared yet, or 0 if there is none.
	Delay time.Duration

	// Sustained is the delay of sharing that has persisted through the last three rounds: in each, an update had waited
	// at least that long. It is 0 if the server has stopped learning.
	Sustained time.Duration

	// Rounds counts the rounds whose result this server has received. Took is their total time, and Bytes the total size
	// of their results.
	Rounds uint64
	Took   time.Duration
	Bytes  uint64

	// Led counts the rounds that this server has led successfully, and Failed those that it has led but abandoned.
	Led    uint64
	Failed uint64

	// LeftOut counts the diffs that were missing or invalid in the rounds that this server has led.
	LeftOut uint64

	// Copies is the memory, in bytes, of the copies of the model that other servers are fetching.
	Copies int

	// Recent has the latest rounds, the oldest first.
	Recent []Round
}

// Round is a MIX whose result a server has received.
type Round struct {
	// ID is the same on all servers. It is 0 with the push mixers, which have no common result.
	ID uint32
	At time.Time

	// Took is the time from sending the server's diff to receiving the result.
	Took time.Duration

	// Bytes is the size of the result.
	Bytes int

	// Version is the model's version after the round.
	Version uint64

	// Examples is how many examples the server has contributed.
	Examples uint64
}

// recentRounds is the number of rounds that a server keeps in Stats.Recent. The web page shows three minutes, and there
// is at most one round a second.
const recentRounds = 180

type roundHistory struct {
	mu sync.Mutex
	s  Stats
}

func (h *roundHistory) stats() Stats {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.s
	s.Recent = slices.Clone(s.Recent)
	return s
}

func (h *roundHistory) addReceivedRound(r Round) {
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

func (h *roundHistory) countLedRound(err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if err == nil {
		h.s.Led++
	} else {
		h.s.Failed++
	}
}

func (h *roundHistory) countMissingDiff() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.s.LeftOut++
}

// castagnoli is the CRC table with which Round.ID is computed from the mixed diff.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)
