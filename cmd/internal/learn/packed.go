package learn

import (
	"encoding/binary"
	"math"
	"math/rand/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
)

// packedRows are rows in little more memory than they take in a file. As a dataset.Row, a short value
// takes 32 bytes besides its text, with a pointer that every garbage collection has to follow.
type packedRows []packedRow

type packedRow struct {
	line int
	// heads has two uvarints for each value: its column and kind, and the bits of its number or the
	// length of its text.
	heads  []byte
	texts  string
	fields []string
}

const kindBits = 2

// packer packs rows. The zero value is ready to use.
type packer struct{ heads, texts []byte }

// pack returns a copy of a row, which shares only its Fields.
func (p *packer) pack(row dataset.Row) packedRow {
	heads, texts := p.heads[:0], p.texts[:0]
	for i := range row.Values {
		v := &row.Values[i]
		heads = binary.AppendUvarint(heads, uint64(v.Column)<<kindBits|uint64(v.Kind))
		if v.Kind == dataset.Number {
			heads = binary.AppendUvarint(heads, math.Float64bits(v.Number))
		} else {
			heads, texts = binary.AppendUvarint(heads, uint64(len(v.Text))), append(texts, v.Text...)
		}
	}
	p.heads, p.texts = heads, texts
	return packedRow{row.Line, append([]byte(nil), heads...), string(texts), row.Fields}
}

// unpack returns the row, with its values in the memory of spare, which may be nil.
func (p *packedRow) unpack(spare []dataset.Value) dataset.Row {
	values, texts := spare[:0], p.texts
	for heads := p.heads; len(heads) > 0; {
		head, n := binary.Uvarint(heads)
		x, m := binary.Uvarint(heads[n:])
		heads = heads[n+m:]
		v := dataset.Value{Column: int32(head >> kindBits), Kind: dataset.Kind(head & (1<<kindBits - 1))}
		if v.Kind == dataset.Number {
			v.Number = math.Float64frombits(x)
		} else {
			v.Text, texts = texts[:x], texts[x:]
		}
		values = append(values, v)
	}
	return dataset.Row{Line: p.line, Values: values, Fields: p.fields}
}

// at returns a row, which the caller owns.
func (r packedRows) at(i int) dataset.Row { return r[i].unpack(nil) }

// all yields the rows with their indexes. The Values of each are valid until the next one.
func (r packedRows) all(yield func(int, dataset.Row) bool) {
	var row dataset.Row
	for i := range r {
		if row = r[i].unpack(row.Values); !yield(i, row) {
			return
		}
	}
}

// shuffle puts the rows in a random order, always the same.
func (r packedRows) shuffle() {
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(r), func(i, j int) { r[i], r[j] = r[j], r[i] })
}
