package changes

import (
	"encoding/json"
	"fmt"
)

// LowWaterMark is what a model of a cluster must contain to be used. Servers delete their records of
// these changes, so no model without them can be completed.
type LowWaterMark struct {
	Epoch   uint64        `json:"clears"`
	Changes VersionVector `json:"changes"`

	// Config is the configuration with which the models learned that the servers used last.
	Config string `json:"config,omitempty"`
}

// Covers reports whether a model can be used.
func (m ModelVersion) Covers(f LowWaterMark) bool {
	if m.Unknown || m.Epoch != f.Epoch {
		return m.Unknown || m.Epoch > f.Epoch
	}
	for incarnation, number := range f.Changes {
		if !m.Changes.Has(incarnation, number) {
			return false
		}
	}
	return true
}

// Intersection returns a set with the changes that are in both.
func (s VersionVector) Intersection(o VersionVector) VersionVector {
	both := make(VersionVector)
	for incarnation, number := range s {
		if n := min(number, o[incarnation]); n > 0 {
			both[incarnation] = n
		}
	}
	return both
}

// Kept returns the low-water mark of servers that have sent these diffs, which belong to the same model.
func Kept(diffs []Diff) LowWaterMark {
	f := LowWaterMark{Epoch: diffs[0].Of.Epoch, Changes: diffs[0].Kept}
	for _, d := range diffs[1:] {
		f.Changes = f.Changes.Intersection(d.Kept)
	}
	return f
}

// ParseLowWaterMark returns the low-water mark in a record of the coordination service. An empty record has none.
func ParseLowWaterMark(text []byte) (f LowWaterMark, err error) {
	if len(text) == 0 {
		return f, nil
	}
	if err := json.Unmarshal(text, &f); err != nil {
		return f, fmt.Errorf("read which changes models must have: %w", err)
	}
	return f, nil
}

// Text returns what ParseFloor reads.
func (f LowWaterMark) Text() []byte {
	text, err := json.Marshal(f)
	if err != nil {
		panic(err) // there are only numbers
	}
	return text
}
