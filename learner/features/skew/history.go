package skew

import (
	"maps"
	"math"
	"slices"
	"strings"
)

// clearingQueries is the number of queries without a finding after which a warning ends. It exceeds a window, so
// that skew near a threshold, or in only some calls, causes one warning rather than many.
const clearingQueries = 2 * windowQueries

// history follows the columns over successive windows. The zero value has seen none.
type history struct {
	warnings []warning // in the order of their keys
	runs     map[string]run
}

type warning struct {
	Finding
	lastSeen uint64 // the number of queries when it was last found
}

// run is the value that a column has most recently kept for many queries in a row.
type run struct {
	value   uint64
	changed bool // whether an earlier run had another value
}

// advance compares a window that ends after some number of queries. It returns the warnings that begin and end with it.
func (h *history) advance(q *queries, position uint64) (begun, ended []Finding) {
	h.followRuns(q)
	found := compare(q)

	h.warnings = slices.DeleteFunc(h.warnings, func(w warning) bool {
		persists := slices.ContainsFunc(found, func(f Finding) bool { return f.Key == w.Key })
		obsolete := position == w.lastSeen || q.rows == 0 || q.columns[w.Key] == nil // the model has changed, or the queries have stopped
		over := !persists && (obsolete || position-w.lastSeen >= clearingQueries)
		if over {
			ended = append(ended, w.Finding)
		}
		return over
	})

	for _, f := range found {
		i, exists := slices.BinarySearchFunc(h.warnings, f.Key, func(w warning, key string) int { return strings.Compare(w.Key, key) })
		if exists {
			h.warnings[i] = warning{f, position}
		} else if len(h.warnings) < maxFindings {
			h.warnings = slices.Insert(h.warnings, i, warning{f, position})
			begun = append(begun, f)
		}
	}
	return begun, ended
}

func (h *history) findings() (all []Finding) {
	for _, w := range h.warnings {
		all = append(all, w.Finding)
	}
	return all
}

// followRuns marks the columns of a window that change in steps.
func (h *history) followRuns(q *queries) {
	const shortestRun = 32
	if h.runs == nil {
		h.runs = map[string]run{}
	}
	maps.DeleteFunc(h.runs, func(key string, _ run) bool { return q.columns[key] == nil })

	for key, c := range q.columns {
		values := c.identities()
		length, changes := 1, 0
		for i := 1; i < len(values); i++ {
			length++
			if values[i] != values[i-1] {
				length = 1
				changes++
			}
			if length == shortestRun {
				last, ok := h.runs[key]
				h.runs[key] = run{values[i], last.changed || ok && last.value != values[i]}
			}
		}
		c.stepwise = h.runs[key].changed && changes*shortestRun/2 <= len(values)
	}
}

// identities returns an integer for each number or category, which is the same for equal ones.
func (c *column) identities() (all []uint64) {
	for _, x := range c.numbers {
		all = append(all, math.Float64bits(x))
	}
	for _, x := range c.categories {
		all = append(all, x.hash)
	}
	return all
}
