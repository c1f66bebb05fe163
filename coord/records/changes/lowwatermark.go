package changes

import (
	"encoding/json"
	"fmt"
)

// LowWaterMark is the set of changes that a cluster's model must contain to be used. Servers delete their journal records of
// these changes, so a model that lacks them cannot catch up by replay.
type LowWaterMark struct {
	Epoch   uint64        `json:"clears"`
	Changes VersionVector `json:"changes"`

	// Config is the configuration of the model that the servers used last.
	Config string `json:"config,omitempty"`
}

// Covers reports whether the model contains all changes in f, or is from a later epoch. An unknown model always does.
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

// Kept returns the changes that are in all checkpoints of the diffs' senders. The diffs must be based on the same model.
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

// Text returns the encoding that ParseLowWaterMark reads.
func (f LowWaterMark) Text() []byte {
	text, err := json.Marshal(f)
	if err != nil {
		panic(err) // cannot happen: the value has only numbers
	}
	return text
}
