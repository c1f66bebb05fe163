package stacked

import (
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/skew"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// offsetsPrefix precedes the key of a column in the table of frequent values, for the row with the offsets of its
// times. Earlier releases keep and mix such rows without reading them.
const offsetsPrefix = "\x00offsets:"

// addOffset counts the offset of a time, so that queries in another zone can be noticed.
func (t *catalog) addOffset(key string, offset int32) {
	var text [len("+00:00")]byte
	row := t.frequent.Row([]byte(offsetsPrefix + key))
	t.frequent.Own(row).Add(cell.AppendOffset(text[:0], offset), 1)
}

// Describe implements engine.Describer.
func (m *Model) Describe(e *engine.ColumnSummary) {
	i, ok := m.ensemble.catalog.numbers[e.Key]
	if !ok { // the model has been replaced since the column was listed
		return
	}
	c := &m.ensemble.catalog.columns[i]

	e.Share = c.tally[dataAt] / max(m.ensemble.rows(), 1)
	e.OtherKinds = max(1-c.tally[c.kind()]/max(c.tally[dataAt]+c.tally[cell.Ignored], 1), 0)
	if c.numeric >= 0 && e.Kind == cell.Number {
		e.Sample = slices.Collect(m.ensemble.catalog.numeric[c.numeric].Sample)
	}
	if row := m.frequent.Find([]byte(offsetsPrefix + e.Key)); row >= 0 {
		offsets, _ := m.frequent.Value(row)
		e.Offsets = skew.ReadValues(mpack.Decode(new(mpack.NewReader(offsets.Append(nil)))))
	}
	for hash := range e.Known {
		e.Known[hash] = m.ensemble.linear.Index().Find(hash) != 0
	}
}
