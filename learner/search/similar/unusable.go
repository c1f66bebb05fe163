package similar

import (
	"bytes"
	"fmt"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
)

// This file removes numbers such as NaN from loaded models. The original and
// early releases accepted them in calls, and saved them.

// DropUnusableValues removes unusable values from the original features of rows. It removes each
// affected row and stores the rest of it again, so that its hash and its norm are
// computed again.
func DropUnusableValues(x *Index, remove func(id []byte), store func(id []byte, v *fv.Vector) error) (dropped []string) {
	var row, rest fv.Vector
	for _, name := range x.OriginalIDs() {
		id := []byte(name)
		x.Original(id, &row)
		rest.Reset()
		for i := range row.Len() {
			if finite.Ok(row.Value(i)) {
				rest.Append(row.Key(i), row.Value(i))
			} else {
				dropped = append(dropped, fmt.Sprintf("%.100q = %v in the row %.100q", row.Key(i), row.Value(i), id))
			}
		}
		if rest.Len() == row.Len() {
			continue
		}
		remove(id)
		rest.SortMerge()
		if err := store(id, &rest); err != nil {
			dropped = append(dropped, fmt.Sprintf("the rest of the row %.100q (%v)", id, err))
		}
	}
	return dropped
}

// DropUnusableRows removes the rows whose distance from the origin is not finite. It is for rows
// without original features, from which a single value cannot be removed.
func DropUnusableRows(rows Rows, remove func(id []byte)) (dropped []string) {
	var origin signature.Query
	rows.Hash(&fv.Vector{}, &origin)
	var ids [][]byte
	for _, m := range rows.Nearest(&origin, rows.Len(), nil) {
		if m.Score-m.Score != 0 {
			ids = append(ids, bytes.Clone(rows.ID(m.Row)))
		}
	}
	for _, id := range ids {
		remove(id)
		dropped = append(dropped, fmt.Sprintf("the row %.100q", id))
	}
	return dropped
}
