package rows

import (
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// addZeros adds a 0 for each sparse column that a datum lacks. A datum with only undeclared keys gets none, so that a
// model still notices if it knows none of them.
func (r *Reader) addZeros(row *Row) {
	sparse := r.keys.sparseKeys()
	if len(sparse) == 0 {
		return
	}

	present, fits := 0, len(r.numbers)+len(r.categories)+len(row.Cells) == 0
	for i := range r.numbers {
		key := r.numbers[i].Key
		fits = fits || key.Array.kind != cell.Unknown
		if key.sparse {
			present++
		}
	}
	fits = fits || slices.ContainsFunc(r.values, func(v value) bool { return v.key.Array.kind != cell.Unknown })
	fits = fits || slices.ContainsFunc(r.categories, func(c Category) bool { return c.Key.kind != cell.Unknown })
	if present == len(sparse) || !fits {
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
