package changes

import (
	"encoding/json"
	"fmt"
)

// Floor is what a model of a cluster must contain to be used. Servers delete their records of
// these changes, so no model without them can be completed.
type Floor struct {
	Clears  uint64 `json:"clears"`
	Changes Set    `json:"changes"`

	// Config is the configuration with which the models learned that the servers used last.
	Config string `json:"config,omitempty"`
}

// Covers reports whether a model can be used.
func (m Model) Covers(f Floor) bool {
	if m.Foreign || m.Clears != f.Clears {
		return m.Foreign || m.Clears > f.Clears
	}
	for run, number := range f.Changes {
		if !m.Changes.Has(run, number) {
			return false
		}
	}
	return true
}

// Intersection returns a set with the changes that are in both.
func (s Set) Intersection(o Set) Set {
	both := make(Set)
	for run, number := range s {
		if n := min(number, o[run]); n > 0 {
			both[run] = n
		}
	}
	return both
}

// Kept returns the floor of servers that have sent these diffs, which belong to the same model.
func Kept(diffs []Diff) Floor {
	f := Floor{Clears: diffs[0].Of.Clears, Changes: diffs[0].Kept}
	for _, d := range diffs[1:] {
		f.Changes = f.Changes.Intersection(d.Kept)
	}
	return f
}

// ParseFloor returns the floor in a record of the coordination service. An empty record has none.
func ParseFloor(text []byte) (f Floor, err error) {
	if len(text) == 0 {
		return f, nil
	}
	if err := json.Unmarshal(text, &f); err != nil {
		return f, fmt.Errorf("read which changes models must have: %w", err)
	}
	return f, nil
}

// Text returns what ParseFloor reads.
func (f Floor) Text() []byte {
	text, err := json.Marshal(f)
	if err != nil {
		panic(err) // there are only numbers
	}
	return text
}
