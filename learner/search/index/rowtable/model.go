package rowtable

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The codes of column types in model files.
const (
	typeDouble  = 9
	typeBits    = 10
	typeVectors = 100 // the original has no such columns; the number of bits is the metric
	typePoints  = 101 // like typeVectors, for vectors that keep their original values
)

var (
	errCounts    = errors.New("a table's rows, versions, columns and positions are not equally many")
	errTwice     = errors.New("a table has an id twice")
	errPositions = errors.New("a table has an id at another position than it says")
	errClock     = errors.New("the clock of a row is absurd")
	errOwners    = errors.New("the rows of a table have too many owners")
)

// code returns the type of a column in models.
func (c Column) code() (code, bits int) {
	switch c.kind {
	case doubles:
		return typeDouble, 0
	case vectors:
		if c.points {
			return typePoints, int(c.metric)
		}
		return typeVectors, int(c.metric)
	default:
		return typeBits, c.bits
	}
}

func (c Column) String() string {
	switch c.kind {
	case doubles:
		return "double"
	case vectors:
		if c.points {
			return fmt.Sprintf("points(%d)", c.metric)
		}
		return fmt.Sprintf("vectors(%d)", c.metric)
	default:
		return fmt.Sprintf("bit_vector(%d)", c.bits)
	}
}

// Pack appends the table:
//
//	[[id…], rows, [[[owner], time]…], [[[type, bits], [value…]]…], clock, {id: position}]
//
// If there are removals to share or tombstones, {id: time} follows.
// A value is a number for each word of a signature, or a double. Vectors are encoded by
// package neighbors or package points.
func (t *Table) Pack(b []byte) []byte {
	n, parts := t.Len(), 6
	removals := t.packedRemovals()
	if len(removals) > 0 {
		parts++
	}
	b = mpack.AppendArrayHeader(b, parts)
	b = mpack.AppendArrayHeader(b, n)
	for row := range n {
		b = mpack.AppendRaw(b, t.ID(row))
	}
	b = mpack.AppendUint(b, uint64(n))
	b = mpack.AppendArrayHeader(b, n)
	for row := range n {
		b = t.appendVersion(b, t.versions.at(row))
	}
	b = mpack.AppendArrayHeader(b, len(t.schema))
	for i := range t.columns {
		b = t.columns[i].pack(b, t.schema[i])
	}
	b = mpack.AppendUint(b, t.clock)
	b = mpack.AppendMapHeader(b, n)
	for row := range n {
		b = mpack.AppendRaw(b, t.ID(row))
		b = mpack.AppendUint(b, uint64(row))
	}
	if len(removals) > 0 {
		b = mpack.AppendMapHeader(b, len(removals))
		for id, clock := range removals {
			b = mpack.AppendRaw(b, id)
			b = mpack.AppendUint(b, clock)
		}
	}
	return b
}

// packedRemovals returns the removals to share, and one more whose id has the tombstones.
func (t *Table) packedRemovals() map[string]uint64 {
	if len(t.tombstones) == 0 {
		return t.removals
	}
	removals := map[string]uint64{string(t.tombstones.encode()): 0}
	maps.Copy(removals, t.removals)
	return removals
}

func (t *Table) appendVersion(b []byte, v version) []byte {
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendArrayHeader(b, 1)
	b = mpack.AppendRaw(b, t.owners[v.owner()])
	return mpack.AppendUint(b, v.clock())
}

func (c *column) pack(b []byte, schema Column) []byte {
	code, bits := schema.code()
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendUint(b, uint64(code))
	b = mpack.AppendUint(b, uint64(bits))
	switch schema.kind {
	case doubles:
		b = mpack.AppendArrayHeader(b, len(c.doubles))
		for _, x := range c.doubles {
			b = mpack.AppendFloat64(b, x)
		}
		return b
	case vectors:
		return c.vectors.Pack(b)
	}
	b = mpack.AppendArrayHeader(b, len(c.words))
	for _, w := range c.words {
		b = mpack.AppendUint(b, w)
	}
	return b
}

// Unpack reads what Pack wrote, without changing the table, and returns a
// function that replaces the content. Unlike in other parts of models, this
// includes rows that a peer has not shared yet, because receiving a row twice
// does no harm.
func (t *Table) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	d := mpack.Decode(r)
	c, removals := t.unpack(d)
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("unpacking rows: %w", err)
	}
	return func() {
		t.content = c
		t.changes++
		t.marks, t.shared = nil, 0
		clear(t.removals)
		clear(t.backdated)
		if t.removals != nil && from == engine.FromFile {
			maps.Copy(t.removals, removals)
		}
		t.Requeue()
	}, nil
}

func (t *Table) unpack(d *mpack.Decoder) (c content, removals map[string]uint64) {
	c = t.newContent()
	parts := d.Array()
	if parts != 6 && !(parts == 7 && t.hasVectors()) {
		d.Fail(errCounts)
	}
	n := d.Array()
	for range n {
		switch id := d.Raw(); {
		case d.Err() != nil:
			return c, nil
		case c.ids.Find(id) >= 0:
			d.Fail(errTwice)
		case !c.ids.Add(id):
			d.Fail(ErrFull)
		}
	}
	checkCount(d, int(d.Uint32()), n)

	checkCount(d, d.Array(), n)
	for range n {
		owner, clock := readVersion(d)
		number, ok := c.owner(owner)
		if !ok {
			d.Fail(errOwners)
		}
		if d.Err() != nil {
			return c, nil
		}
		c.versions.add(newVersion(number, clock))
	}

	d.ArrayOf(len(t.schema))
	for i, s := range t.schema {
		c.columns[i].unpack(d, s, n)
	}
	c.clock = readClock(d)

	checkCount(d, d.Map(), n)
	for range n {
		id, position := d.Raw(), d.Uint64()
		if d.Err() != nil {
			return c, nil
		}
		if row := c.ids.Find(id); row < 0 || uint64(row) != position {
			d.Fail(errPositions)
		}
	}
	if parts == 7 {
		removals = map[string]uint64{}
		for range d.Map() {
			id, clock := d.Raw(), readClock(d)
			if !c.tombstones.decode(id) {
				removals[string(id)] = clock
			}
		}
		if t.now == nil {
			clear(c.tombstones)
		}
	}
	return c, removals
}

// hasVectors reports whether there is a column of vectors, which the original lacks.
func (t *Table) hasVectors() bool {
	return slices.ContainsFunc(t.schema, func(c Column) bool { return c.kind == vectors })
}

// checkCount fails if a count differs from the expected one.
func checkCount(d *mpack.Decoder, got, want int) {
	if got != want {
		d.Fail(errCounts)
	}
}

// readVersion reads [[owner], time].
func readVersion(d *mpack.Decoder) (owner []byte, clock uint64) {
	d.ArrayOf(2)
	return readOwner(d), readClock(d)
}

// readOwner reads [owner].
func readOwner(d *mpack.Decoder) []byte {
	d.ArrayOf(1)
	return d.Raw()
}

// readClock reads a time. It rejects times that no clock can reach, because
// they would leave no room for later ones.
func readClock(d *mpack.Decoder) uint64 {
	clock := d.Uint64()
	if clock > maxClock/2 {
		d.Fail(errClock)
	}
	return clock
}

func (c *column) unpack(d *mpack.Decoder, schema Column, n int) {
	d.ArrayOf(2)
	d.ArrayOf(2)
	code, bits := d.Uint64(), d.Uint64()
	if wantCode, wantBits := schema.code(); code != uint64(wantCode) || bits != uint64(wantBits) {
		d.Fail(fmt.Errorf("column: invalid type in serialize(): expected: %v, actual: %d, %d bits", schema, code, bits))
	}
	if schema.kind == vectors {
		c.vectors.Unpack(d)
		checkCount(d, c.vectors.Len(), n)
		return
	}
	m := d.Array()
	if schema.kind == doubles {
		checkCount(d, m, n)
		if d.Err() != nil {
			return
		}
		c.doubles = make([]float64, m)
		for i := range c.doubles {
			c.doubles[i] = d.Float64()
		}
		return
	}
	w := signature.Words(schema.bits)
	checkCount(d, m, n*w)
	if d.Err() != nil {
		return
	}
	c.words = make([]uint64, m)
	for i := range c.words {
		c.words[i] = d.Uint64()
		if last := schema.bits % 64; last != 0 && i%w == w-1 {
			c.words[i] &= 1<<last - 1
		}
	}
}
