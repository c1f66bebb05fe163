package rowstore

import (
	"fmt"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/kernels/numbering"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Pack appends [{id: {feature number: value}}, feature numbers]. It leaves out the names that
// only removed rows had.
func (s *Store) Pack(b []byte) []byte {
	numbers := make([]uint32, s.features.Len()) // at first, 1 marks the features in use
	for _, row := range s.rows {
		for _, e := range row {
			numbers[e.Feature] = 1
		}
	}
	var names []string
	for feature, name := range s.features.Names() {
		if numbers[feature] == 1 {
			numbers[feature], names = uint32(len(names)), append(names, name)
		}
	}
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendMapHeader(b, len(s.rows))
	for id, row := range s.rows {
		b = mpack.AppendRaw(b, id)
		b = mpack.AppendMapHeader(b, len(row))
		for _, e := range row {
			b = mpack.AppendUint(b, uint64(numbers[e.Feature]))
			b = mpack.AppendFloat64(b, e.Value)
		}
	}
	return numbering.Pack(b, names)
}

// Unpack reads what Pack wrote, without changing the store, and returns a
// function that replaces the content. Missing elements at the end are empty.
func (s *Store) Unpack(r *mpack.Reader, _ engine.Source) (commit func(), err error) {
	c, d := newContent(), mpack.Decode(r)
	// The numbers of the features come last.
	var object []byte
	numbers := numbering.Renumbered{}
	d.Fields(
		func(d *mpack.Decoder) { object = mpack.Read(d, (*mpack.Reader).Object) },
		func(d *mpack.Decoder) { c.features, numbers = numbering.Read(d) })
	if object != nil {
		r := mpack.NewReader(object)
		rows := mpack.Decode(&r)
		for range rows.Map() {
			id := rows.Raw()
			c.rows[string(id)] = readRow(rows, numbers)
		}
		d.Fail(rows.Err())
	}
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("unpacking original rows: %w", err)
	}
	return func() { s.content = c }, nil
}

func readRow(d *mpack.Decoder, numbers numbering.Renumbered) Row {
	row := Row(mpack.Entries(d, func(d *mpack.Decoder) Entry { return Entry{numbers.Read(d), d.Float64()} }))
	for i := 1; i < len(row); i++ {
		if row[i].Feature <= row[i-1].Feature {
			return lastOfEach(row)
		}
	}
	return row
}
