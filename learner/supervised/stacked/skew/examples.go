// Package skew detects training-serving skew: queries that differ grossly from a model's examples, as when a caller
// renames a key or sends another unit. It never changes a model or an answer.
package skew

import (
	"cmp"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Examples describes the learned values of a column.
type Examples struct {
	Key       string
	Kind      cell.Kind
	Count     float64 // of the examples that have the column
	Low, High float64 // of its numbers
	Frequent  []Value // the most frequent categories

	// Only a Describer sets the remaining fields.
	Share      float64         // of all examples that have the column
	OtherKinds float64         // the share of its values that have another kind
	Sample     []float64       // of its numbers
	Offsets    []Value         // of its times, such as +09:00
	Known      map[uint64]bool // for each category of the queries, by its hash
}

// Value is a text with its number of occurrences.
type Value struct {
	Text  string
	Count float64
}

// Describer is an engine that knows more about its examples than get_columns reports.
type Describer interface {
	// Describe completes a description, and sets the values for the keys that Known has. The model is locked for reading.
	Describe(e *Examples)
}

// columnFields is the number of fields of a column in the result of get_columns, without the optional ones.
const columnFields = 8

// fewestExamples is the number of values from which on a column is compared.
const fewestExamples = 100

// maxColumns limits a comparison to the most frequent columns, and so bounds its time and memory.
const maxColumns = 1024

// readExamples returns the comparable columns in a result of get_columns, and the keys of all columns.
func readExamples(result []byte) (columns []Examples, keys map[string]bool, err error) {
	keys = map[string]bool{}
	d := mpack.Decode(new(mpack.NewReader(result)))
	for n := d.Array(); n > 0 && d.Err() == nil; n-- {
		e := readColumn(d)
		keys[e.Key] = true
		if e.Count >= fewestExamples && e.Kind != cell.Unknown && e.Kind <= cell.Vector {
			columns = append(columns, e)
		}
	}

	slices.SortStableFunc(columns, func(a, b Examples) int { return cmp.Compare(b.Count, a.Count) })
	return columns[:min(len(columns), maxColumns)], keys, d.Err()
}

func readColumn(d *mpack.Decoder) Examples {
	d.ArrayOf(columnFields)
	e := Examples{Key: d.String(), OtherKinds: 0.5} // the kind is that of most values
	e.Kind, _ = cell.KindNamed(d.String())
	d.Skip() // declared
	e.Count = float64(d.Uint64())
	e.Low, e.High = d.Float64(), d.Float64()
	d.Skip() // length
	e.Frequent = ReadValues(d)
	return e
}

// ReadValues reads [[text, count]…].
func ReadValues(d *mpack.Decoder) []Value {
	return mpack.List(d, func(d *mpack.Decoder) Value {
		d.ArrayOf(2)
		return Value{d.String(), float64(d.Uint64())}
	})
}

// coverage returns a lower bound for the share of the examples that have one of the frequent values.
func (e *Examples) coverage() float64 { return total(e.Frequent) / e.Count }

func total(values []Value) (sum float64) {
	for _, v := range values {
		sum += v.Count
	}
	return sum
}
