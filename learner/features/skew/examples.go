// Package skew detects training-serving skew: queries that differ grossly from a model's examples, as when a caller
// renames a key or sends another unit. It never changes a model or an answer.
package skew

import (
	"cmp"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// columnFields is the number of fields of a column in the result of get_columns, without the optional ones.
const columnFields = 8

// fewestExamples is how many values a column must have learned to be compared.
const fewestExamples = 100

// maxColumns limits a comparison to the most frequent columns, and so bounds its time and memory.
const maxColumns = 1024

// readExamples returns the comparable columns in a result of get_columns, and the keys of all columns.
func readExamples(result []byte) (columns []engine.ColumnSummary, keys map[string]bool, err error) {
	keys = map[string]bool{}
	d := mpack.Decode(new(mpack.NewReader(result)))
	for n := d.Array(); n > 0 && d.Err() == nil; n-- {
		e := readColumn(d)
		keys[e.Key] = true
		if e.Count >= fewestExamples && e.Kind != cell.Unknown && e.Kind <= cell.Vector {
			columns = append(columns, e)
		}
	}

	slices.SortStableFunc(columns, func(a, b engine.ColumnSummary) int { return cmp.Compare(b.Count, a.Count) })
	return columns[:min(len(columns), maxColumns)], keys, d.Err()
}

func readColumn(d *mpack.Decoder) engine.ColumnSummary {
	d.ArrayOf(columnFields)
	e := engine.ColumnSummary{Key: d.String(), OtherKinds: 0.5} // get_columns only shows that most values have the kind
	e.Kind, _ = cell.KindNamed(d.String())
	d.Skip() // the field "declared"
	e.Count = float64(d.Uint64())
	e.Low, e.High = d.Float64(), d.Float64()
	d.Skip() // the field "length"
	e.Frequent = ReadValues(d)
	return e
}

// ReadValues reads [[text, count]…].
func ReadValues(d *mpack.Decoder) []engine.Frequency {
	return mpack.List(d, func(d *mpack.Decoder) engine.Frequency {
		d.ArrayOf(2)
		return engine.Frequency{Text: d.String(), Count: float64(d.Uint64())}
	})
}

// coverage returns a lower bound for the share of the examples that have one of the frequent values.
func coverage(e *engine.ColumnSummary) float64 { return total(e.Frequent) / e.Count }

func total(values []engine.Frequency) (sum float64) {
	for _, v := range values {
		sum += v.Count
	}
	return sum
}
