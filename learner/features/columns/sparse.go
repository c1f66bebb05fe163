package columns

import (
	"slices"

	"github.com/jubatus/jubatus-go/rpc/datum"
)

// withZeros returns a datum with a 0 for each sparse column that it lacks. A datum with only undeclared keys gets none,
// so that a model still notices if it knows none of them.
func (t *Table) withZeros(d *datum.Datum) *datum.Datum {
	sparse := *t.sparse.Load()
	if len(sparse) == 0 {
		return d
	}

	declared, present := *t.declared.Load(), map[string]bool{}
	note := func(key []byte) {
		if _, ok := declared[string(key)]; ok {
			present[string(key)] = true
		}
	}
	for _, n := range d.Nums {
		note(n.Key)
	}
	for _, p := range d.Strings {
		note(p.Key)
	}
	if len(present) == 0 && len(d.Nums)+len(d.Strings) > 0 {
		return d
	}

	complete := datum.Datum{Strings: d.Strings, Nums: slices.Clip(d.Nums), Binaries: d.Binaries}
	for _, key := range sparse {
		if !present[key] {
			complete.Nums = append(complete.Nums, datum.Num{Key: []byte(key)})
		}
	}
	return &complete
}
