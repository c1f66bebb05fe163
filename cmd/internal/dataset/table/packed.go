package table

import (
	"encoding/binary"
	"iter"
	"math"
	"math/rand/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// packedRows are rows in little more memory than they take in a file. As a dataset.Row, a short value
// takes 32 bytes besides its text, with a pointer that every garbage collection has to follow.
type packedRows []packedRow

type packedRow struct {
	line int
	// text is a plain line if there is a reader to split it. Otherwise it has, for each value, four bytes
	// with its column and kind, eight with its number if it is one, and its text after a uvarint of its length.
	text   string
	reader *dataset.Reader
	fields *[]string // may be nil
}

const (
	kindBits  = 2
	packedLen = 40 // the bytes of a packedRow
)

// packer packs the rows of a reader.
type packer struct {
	reader *dataset.Reader
	buffer []byte
}

// pack returns a copy of a row, which shares only its Fields and its Plain.
func (p *packer) pack(row dataset.Row) packedRow {
	if row.Plain != "" {
		return packedRow{line: row.Line, text: row.Plain, reader: p.reader}
	}
	b := p.buffer[:0]
	for i := range row.Values {
		v := &row.Values[i]
		b = binary.LittleEndian.AppendUint32(b, uint32(v.Column)<<kindBits|uint32(v.Kind))
		if v.Kind == dataset.Number {
			b = binary.LittleEndian.AppendUint64(b, math.Float64bits(v.Number))
		}
		b = append(binary.AppendUvarint(b, uint64(len(v.Text))), v.Text...)
	}
	p.buffer = b
	packed := packedRow{line: row.Line, text: string(b)}
	if row.Fields != nil {
		packed.fields = new(row.Fields)
	}
	return packed
}

// unpack returns the row, with its values in the memory of spare, which may be nil.
func (p *packedRow) unpack(spare []dataset.Value) dataset.Row {
	if p.reader != nil {
		return dataset.Row{Line: p.line, Values: p.reader.Split(p.text, spare), Plain: p.text}
	}
	values := spare[:0]
	for rest := p.text; rest != ""; {
		head := binary.LittleEndian.Uint32([]byte(rest[:4]))
		values = append(values, dataset.Value{})
		v := &values[len(values)-1]
		v.Column, v.Kind = int32(head>>kindBits), dataset.Kind(head&(1<<kindBits-1))
		rest = rest[4:]
		if v.Kind == dataset.Number {
			v.Number, rest = math.Float64frombits(binary.LittleEndian.Uint64([]byte(rest[:8]))), rest[8:]
		}
		size, n := binary.Uvarint([]byte(rest[:min(len(rest), binary.MaxVarintLen32)]))
		v.Text, rest = rest[n:n+int(size)], rest[n+int(size):]
	}
	row := dataset.Row{Line: p.line, Values: values}
	if p.fields != nil {
		row.Fields = *p.fields
	}
	return row
}

// At returns a row, which the caller owns.
func (r packedRows) At(i int) dataset.Row { return r[i].unpack(nil) }

// All yields the rows with their indexes. The Values of each are valid until the next one.
func (r packedRows) All(yield func(int, dataset.Row) bool) {
	var row dataset.Row
	for i := range r {
		if i%touched == 0 {
			r[i:min(i+touched, len(r))].touch()
		}
		if row = r[i].unpack(row.Values); !yield(i, row) {
			return
		}
	}
}

const touched = 16 // how many rows touch prefetches at once

// touch prefetches the start of several rows into the processor's cache. Shuffled rows are far from each other,
// and the processor can wait for many at once. The result only keeps the compiler from removing the loads.
//
//go:noinline
func (r packedRows) touch() (sum byte) {
	const cacheLine, most = 64, 512
	for i := range r {
		text := r[i].text
		for at := min(len(text), most) - 1; at > -cacheLine && text != ""; at -= cacheLine {
			sum += text[max(at, 0)]
		}
	}
	return sum
}

// Sample yields the rows of rowdata.Sample like All.
func (r packedRows) Sample(n int) iter.Seq2[int, dataset.Row] {
	if n >= len(r) {
		return r.All
	}
	return func(yield func(int, dataset.Row) bool) {
		var row dataset.Row
		for _, i := range rowdata.Sample(len(r), n) {
			if row = r[i].unpack(row.Values); !yield(i, row) {
				return
			}
		}
	}
}

// Column yields the values of a column with their lines. Each is valid until the next one.
func (r packedRows) Column(id int) iter.Seq2[int, *dataset.Value] {
	return func(yield func(int, *dataset.Value) bool) {
		for i, v := range r.IndexedColumn(id) {
			if !yield(r[i].line, v) {
				return
			}
		}
	}
}

// IndexedColumn is like Column with the indexes of the rows.
func (r packedRows) IndexedColumn(id int) iter.Seq2[int, *dataset.Value] {
	return func(yield func(int, *dataset.Value) bool) {
		var values []dataset.Value
		for i := range r {
			if i%touched == 0 {
				r[i:min(i+touched, len(r))].touch()
			}
			if row := &r[i]; row.reader != nil {
				values = row.reader.SplitOne(row.text, id, values)
			} else {
				values = row.unpack(values).Values
			}
			for j := range values {
				if int(values[j].Column) == id && !yield(i, &values[j]) {
					return
				}
			}
		}
	}
}

// Shuffle puts the rows in a random but reproducible order.
func (r packedRows) Shuffle() {
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(r), func(i, j int) { r[i], r[j] = r[j], r[i] })
}
