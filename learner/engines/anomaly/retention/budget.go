package retention

import (
	"math"
	"time"
)

// DefaultBytes is the memory limit of a model for which none is configured.
const DefaultBytes = 2 << 30

// Share is a table's part of a model's memory.
type Share struct {
	*Index
	Name string // what users call the table's rows; empty if its losses are not reported

	// The table may have one id for every Ample bytes of the model. Up to its usual size, Tight bytes are enough.
	// If both are 0, its limit is its usual size.
	Ample, Tight uint64
}

// Budget divides a model's memory among its tables.
type Budget []Share

// SetBytes sets the limits of all tables. bytes may be Plain.
func (b Budget) SetBytes(bytes uint64) {
	for _, s := range b {
		s.SetLimit(s.IDsWithin(bytes))
	}
}

// SetTime sets the time of the following updates.
func (b Budget) SetTime(now time.Time) {
	for _, s := range b {
		s.SetTime(now)
	}
}

// IDsWithin returns the most ids that the table may have in a model of the given size.
func (s Share) IDsWithin(bytes uint64) int {
	switch {
	case bytes == Plain:
		return Plain
	case s.Ample == 0:
		return s.usual
	}
	ids := max(bytes/s.Ample, min(bytes/s.Tight, uint64(s.usual)), 1)
	return int(min(ids, math.MaxInt32))
}
