package columns

import (
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Example is an encoded datum that a model has learned, without its ignored values. It is empty if there is none.
type Example []byte

// Keep replaces the example with a row, unless that is large or has an array.
func (e *Example) Keep(r *Row) {
	const most = 100 // the most values in an example, and the most bytes in each value
	for i := range r.Cells {
		if c := &r.Cells[i]; i >= most || len(c.Text) > most || c.Kind == cell.Vector || c.Kind == cell.Set {
			return
		}
	}
	*e = r.Datum().Append((*e)[:0])
}

// Pack implements engine.Part: the datum, which may have no values.
func (e *Example) Pack(b []byte) []byte {
	if len(*e) == 0 {
		return new(datum.Datum).Append(b)
	}
	return append(b, *e...)
}

// Unpack implements engine.Part.
func (e *Example) Unpack(r *mpack.Reader, _ engine.Source) (commit func(), err error) {
	var d datum.Datum
	err = d.Decode(r)
	encoded := d.Append(nil)
	return func() { *e = encoded }, err
}

// ExampleHandler returns the handler of get_example for the state of a converter. Without columns, its datum is empty.
func ExampleHandler(state engine.Mixable) engine.Handler {
	if s, ok := state.(interface{ AppendMedians([]byte) []byte }); ok {
		return engine.Append0(s.AppendMedians)
	}
	return engine.Append0(new(datum.Datum).Append)
}

// AppendMedians appends a datum that has the median of the sample for each column of numbers.
func (t *Table) AppendMedians(b []byte) []byte {
	t.mu.RLock()
	defer t.mu.RUnlock()
	var d datum.Datum
	for _, key := range slices.Sorted(slices.Values(t.summaries.IDs())) {
		if v := t.view(t.find([]byte(key))); v.mostly == cell.Number && len(v.sample) > 0 {
			d.AddNum(key, v.scale.median)
		}
	}
	return d.Append(b)
}
