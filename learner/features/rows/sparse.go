package rows

import (
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// addZeros adds a 0 for each sparse column that a datum lacks. A datum with only undeclared keys gets none, so that a
// model still notices if it knows none of them.
func (r *Reader) addZeros() {
	sparse := r.keys.sparseKeys()
	if len(sparse) == 0 {
		return
	}
	present := 0
	for i := range r.numbers {
		if r.numbers[i].Key.sparse {
			present++
		}
	}
	if present == len(sparse) || r.hasOnlyUndeclared() {
		return
	}

	has := make(map[*Key]bool, len(r.numbers))
	for i := range r.numbers {
		has[r.numbers[i].Key] = true
	}
	for _, key := range sparse {
		if !has[key] {
			r.numbers = append(r.numbers, Number{Key: key})
		}
	}
}

func (r *Reader) hasOnlyUndeclared() bool {
	return len(r.numbers)+len(r.categories)+len(r.values) > 0 &&
		!slices.ContainsFunc(r.numbers, func(n Number) bool { return n.Key.Array.kind != cell.Unknown }) &&
		!slices.ContainsFunc(r.categories, func(c Category) bool { return c.Key.kind != cell.Unknown }) &&
		!slices.ContainsFunc(r.values, func(v value) bool { return v.key.Array.kind != cell.Unknown })
}

// sparseKeys returns the keys of the columns in which an absent number is 0.
func (k *keys) sparseKeys() []*Key {
	if k.sparse != nil {
		return k.sparse
	}
	k.sparse = []*Key{}
	for name, d := range *k.declarations {
		if d.Sparse {
			k.sparse = append(k.sparse, k.named([]byte(name)))
		}
	}
	return k.sparse
}
