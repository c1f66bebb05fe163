package columns

import (
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// Comparable reports whether any value of a query is in a column that has had values of a similar kind.
// A string in a column of vectors, for example, is as far from one row as from another.
func (t *Table) Comparable(query *Row) bool {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for i := range query.Cells {
		c := &query.Cells[i]
		if c.known && c.row < 0 {
			return true // the table cannot record the column, so rows may have it
		}
		seen := t.view(t.find(c.Key))
		if slices.ContainsFunc(similarKinds(c.Kind), func(k cell.Kind) bool { return seen.of(k) > 0 }) {
			return true
		}
	}
	return false
}

// similarKinds returns the kinds whose values can have the same features as those of a kind.
func similarKinds(kind cell.Kind) []cell.Kind {
	switch kind {
	case cell.Category, cell.Text, cell.Set:
		return []cell.Kind{cell.Category, cell.Text, cell.Set}
	case cell.Number, cell.Time:
		return []cell.Kind{cell.Number, cell.Time}
	}
	return []cell.Kind{kind}
}

// HasVector reports whether a row has a vector.
func (r *Row) HasVector() bool {
	return slices.ContainsFunc(r.Cells, func(c Cell) bool { return c.Kind == cell.Vector })
}
