package points

import (
	"iter"
	"slices"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/cells"
)

// Store has the vectors of a table: either its Column, or a substitute that needs them for another purpose anyway.
// Models and messages have the same format with both. The methods are as in Column.
type Store interface {
	Len() int
	Set(row int, v *fv.Vector)
	Remove(row int)
	Pack(b []byte) []byte

	Values(row int) iter.Seq2[uint32, float64]
	Features() int
	Name(feature uint32) string

	Nearest(v *fv.Vector, limit int, dst []topk.Match) []topk.Match
	NearestTo(row, limit int, dst []topk.Match) []topk.Match
	Coordinates(v *fv.Vector) *fv.Vector
}

// Store returns the column's substitute, or else the column.
func (c *Column) Store() Store {
	if c.Delegated() {
		return c.substitute
	}
	return c
}

// Delegated reports whether the column has a substitute.
func (c *Column) Delegated() bool { return c.substitute != nil }

// Delegate empties the column in favor of a substitute, which must have the same rows.
func (c *Column) Delegate(to Store) {
	c.dropIndexes()
	c.fresh.Store(nil)
	c.features = newFeatures()
	c.rows = rows{}
	c.substitute = to
}

// Reclaim undoes Delegate, if Delegate was called.
func (c *Column) Reclaim() {
	if !c.Delegated() {
		return
	}

	var v fv.Vector
	for row := range c.substitute.Len() {
		ReadRow(c.substitute, row, &v)
		c.Set(row, &v)
	}
	c.substitute = nil
}

// ReadRow sets v to the vector of a row.
func ReadRow(from Store, row int, v *fv.Vector) {
	v.Reset()
	for f, x := range from.Values(row) {
		v.AppendString(from.Name(f), x)
	}
}

// Rounded returns a cosine with the precision of the scores of Nearest.
func Rounded(cosine float64) float64 {
	const noise = 1e-14
	if cosine > 1-noise {
		return 1
	}
	return max(1-round(1-cosine, distanceBits-2), -1)
}

// exporter converts the rows of a substitute to the vectors of a temporary column.
type exporter struct {
	from    Store
	column  *Column
	numbers []uint32 // by the substitute's feature number: the column's number + 1, or 0

	// values and keys hold the current row. Integers sort several times as fast as the entries of a builder.
	values []float64
	keys   []uint64 // a feature in the upper half, and the index of its value in the lower one
}

func newExporter(from Store) *exporter {
	return &exporter{from: from, column: New(true), numbers: make([]uint32, from.Features())}
}

// vector returns the vector of a row, which is valid until the next call. No value is rounded, so
// that the substitute is the same after it has read the vector back.
func (x *exporter) vector(row int) vector {
	b, all := &x.column.builder, &x.column.features
	x.keys, x.values = x.keys[:0], x.values[:0]
	x.from.Values(row)(x.add)
	slices.Sort(x.keys)

	b.reset()
	for _, key := range x.keys {
		number := uint32(key >> 32)
		b.add(number, all.list[number].kind, x.values[uint32(key)])
	}

	v := b.vector()
	rounded, lossy := b.round(v)
	g := rounded.block.grid
	offGrid := func(value float64) bool { return g.base+g.unit*g.code(value) != value }
	if lossy && slices.ContainsFunc(v.exact.values, offGrid) {
		return v
	}
	return rounded
}

// add adds a value to the present row.
func (x *exporter) add(f uint32, value float64) (more bool) {
	if x.numbers[f] == 0 {
		x.numbers[f] = 1 + x.column.features.intern([]byte(x.from.Name(f)), 0)
	}
	x.keys = append(x.keys, uint64(x.numbers[f]-1)<<32|uint64(len(x.values)))
	x.values = append(x.values, value)
	return true
}

// PackSubstitute is Column.Pack for a substitute.
func PackSubstitute(b []byte, s Store) []byte {
	x := newExporter(s)
	c := x.column
	for row := range s.Len() {
		c.rows.add()
		*c.rows.at(row) = x.vector(row).clone(&vector{})
		c.features.count(c.rows.at(row), 1)
	}

	// Readers expect an index. They build the lists of an inverted one themselves.
	if c.Len() > few {
		c.index = &index{column: c, scale: c.measure(), inverted: true, places: make([]cells.Place, c.Len())}
	}
	return c.Pack(b)
}

// SubstituteWriter is a Writer for a substitute.
type SubstituteWriter struct {
	exporter *exporter
	writer   Writer
}

// NewSubstituteWriter returns a writer for one message.
func NewSubstituteWriter(s Store) *SubstituteWriter {
	x := newExporter(s)
	x.column.rows.add()
	return &SubstituteWriter{x, Writer{column: x.column, numbers: make([]uint32, s.Features())}}
}

// Append appends the vector of a row.
func (w *SubstituteWriter) Append(b []byte, row int) []byte {
	*w.exporter.column.rows.at(0) = w.exporter.vector(row)
	return w.writer.Append(b, 0)
}

// SubstituteReader is a Reader for a substitute.
type SubstituteReader struct {
	*Reader
	to  Store
	row fv.Vector
}

// NewSubstituteReader returns a reader for one message.
func NewSubstituteReader(s Store) *SubstituteReader {
	return &SubstituteReader{Reader: New(true).Reader(), to: s}
}

// Set sets a row of the substitute to the last vector that was read.
func (r *SubstituteReader) Set(row int) {
	r.Reader.Set(0)
	ReadRow(r.column, 0, &r.row)
	r.to.Set(row, &r.row)
}
