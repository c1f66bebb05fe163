package points

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/search/index/cells"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Pack appends everything that later answers depend on:
//
//	[[name…], [vector…], [first…], [age, due, full, turn], [index…]]
//
// The element correctedKinds may precede these. Features are numbered in the order of the names, and each
// standardized number has a first value. There are up to two indexes:
// the present one, and one that is being built.
//
// An item that no row has is named by its number, so that a removed user leaves no names. The numbers
// stay, because cells depend on them.
func (c *Column) Pack(b []byte) []byte {
	if slices.ContainsFunc(c.features.names.Names(), changesKind) {
		b = mpack.AppendUint(mpack.AppendArrayHeader(b, 6), correctedKinds)
	} else {
		b = mpack.AppendArrayHeader(b, 5)
	}
	b = mpack.AppendArrayHeader(b, len(c.features.list))
	for i, name := range c.features.names.Names() {
		if c.features.list[i].rows == 0 && strings.HasSuffix(name, ItemSuffix) {
			name = strconv.Itoa(i)
		}
		b = mpack.AppendRaw(b, name)
	}
	b = mpack.AppendArrayHeader(b, c.Len())
	for row := range c.Len() {
		b = c.rows.at(row).append(b)
	}
	var firsts []float64
	for _, f := range c.features.list {
		if f.kind == standard {
			firsts = append(firsts, f.first)
		}
	}
	b = appendFloats(b, firsts)
	b = mpack.AppendArrayHeader(b, 4)
	for _, n := range []int{c.age, c.due, c.full, c.turn} {
		b = mpack.AppendUint(b, uint64(min(max(n, 0), math.MaxInt32)))
	}
	switch {
	case c.index == nil:
		return mpack.AppendArrayHeader(b, 0)
	case c.next == nil:
		return c.index.pack(mpack.AppendArrayHeader(b, 1))
	}
	return c.next.pack(c.index.pack(mpack.AppendArrayHeader(b, 2)))
}

// pack appends [rows, rare, [axis…], cells]. An axis is [] for a plain feature, [weight] for a word,
// and [weight, center, presence] for a standardized number. cells is [] for an inverted index, or
// [unit, [origin…], [center…], [[row…]…]].
func (x *index) pack(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 4)
	b = mpack.AppendUint(b, uint64(len(x.places)))
	b = mpack.AppendFloat64(b, x.scale.rare)
	b = mpack.AppendArrayHeader(b, len(x.scale.axes))
	for i, a := range x.scale.axes {
		b = appendFloats(b, []float64{a.weight, a.center, a.presence}[:axisFields[x.column.features.list[i].kind]])
	}
	if x.inverted {
		return mpack.AppendArrayHeader(b, 0)
	}
	b = mpack.AppendArrayHeader(b, 4)
	b = mpack.AppendFloat64(b, x.frame.unit)
	b = appendFloats(b, x.frame.origin[:])
	b = x.cells.AppendCenters(b)
	b = mpack.AppendArrayHeader(b, x.cells.Len())
	for cell := range x.cells.Len() {
		b = mpack.AppendArrayHeader(b, len(x.cells.Members(cell)))
		for _, row := range x.cells.Members(cell) {
			b = mpack.AppendUint(b, uint64(row))
		}
	}
	return b
}

// axisFields is how many fields of an axis each kind of feature uses.
var axisFields = [...]int{plain: 0, word: 1, standard: 3}

func appendFloats(b []byte, list []float64) []byte {
	b = mpack.AppendArrayHeader(b, len(list))
	for _, x := range list {
		b = mpack.AppendFloat64(b, x)
	}
	return b
}

var (
	errLayout   = errors.New("vectors have an unknown layout")
	errFeatures = errors.New("the features of vectors are not valid")
	errRange    = errors.New("a number of an index is out of range")
	errIndex    = errors.New("an index does not have each of its rows once")
)

// Unpack reads what Pack wrote into an empty column.
func (c *Column) Unpack(d *mpack.Decoder) {
	elements := d.Array()
	corrected := elements == 6 && d.Uint64() == correctedKinds
	if elements != 5 && !corrected {
		d.Fail(errLayout)
	}
	var names []string
	for n := d.Array(); n > 0 && d.Err() == nil; n-- {
		names = append(names, string(d.Raw()))
	}

	kindOf, outdated := fv.KindOf, !corrected && slices.ContainsFunc(names, changesKind)
	if outdated {
		kindOf = fv.KindByFirstDollar
	}
	c.unpackRows(d, names, kindOf)
	if d.Err() == nil && (outdated || c.features.hasWordTwice()) {
		c.migrate()
	}
}

// unpackRows reads what follows the names of the features. kindOf gives the kinds with which the rows were written.
func (c *Column) unpackRows(d *mpack.Decoder, names []string, kindOf func(name []byte) (kind, []byte)) {
	var kinds []kind
	for i, name := range names {
		if int(c.features.add([]byte(name), kindOf)) != i {
			d.Fail(errFeatures)
			return
		}
		kinds = append(kinds, c.features.list[i].kind)
	}
	var r decoder
	last := &vector{}
	for row := range d.Array() {
		v := r.read(d, kinds)
		if d.Err() != nil {
			return
		}
		c.rows.add()
		*c.rows.at(row) = v.clone(last)
		last = c.rows.at(row)
		c.features.count(last, 1)
	}
	firsts := d.Array()
	for i := range c.features.list {
		if f := &c.features.list[i]; f.kind == standard {
			f.first = readFloat(d, -finite.Limit, finite.Limit)
			firsts--
		}
	}
	if firsts != 0 {
		d.Fail(errFeatures)
	}
	d.ArrayOf(4)
	c.schedule = schedule{int(d.Int32()), int(d.Int32()), int(d.Int32()), int(d.Int32())}

	indexes := d.Array()
	if indexes > 0 {
		c.index = c.readIndex(d)
	}
	if indexes > 1 {
		c.next = c.readIndex(d)
	}
	if indexes > 2 || indexes == 0 && c.Len() > few || indexes > 0 && len(c.index.places) != c.Len() {
		d.Fail(errIndex)
	}

	if d.Err() == nil && c.index != nil {
		c.reviewVectorIndexes()
		c.extendVectorIndexes(c.Len())
	}
}

// readFloat reads a number within a range.
func readFloat(d *mpack.Decoder, least, most float64) float64 {
	x := d.Float64()
	if !(least <= x && x <= most) {
		d.Fail(errRange)
	}
	return x
}

func (c *Column) readIndex(d *mpack.Decoder) *index {
	d.ArrayOf(4)
	rows := d.Uint64()
	x := &index{column: c, scale: readScale(d, c.features.list)}
	parts := d.Array()
	if rows > uint64(c.Len()) || parts != 0 && parts != 4 {
		d.Fail(errIndex)
	}
	if d.Err() != nil {
		return x
	}
	x.places = make([]cells.Place, rows)
	if x.inverted = parts == 0; !x.inverted {
		x.readCells(d)
		return x
	}
	for row := range x.places {
		x.enter(uint32(row))
	}
	return x
}

func readScale(d *mpack.Decoder, list []feature) *scale {
	const leastIDF, mostIDF = 1e-12, 100
	s := &scale{rare: readFloat(d, leastIDF, mostIDF)}
	n := d.Array()
	if n > len(list) {
		d.Fail(errFeatures)
		return s
	}
	s.axes = make([]axis, n)
	for i, f := range list[:n] {
		d.ArrayOf(axisFields[f.kind])
		switch a := &s.axes[i]; f.kind {
		case word:
			if a.weight = readFloat(d, 0, mostIDF); a.weight != 0 && a.weight < leastIDF {
				d.Fail(errRange)
			}
		case standard:
			*a = axis{weight: readFloat(d, 0, finite.Limit), center: readFloat(d, -finite.Limit, finite.Limit), presence: readFloat(d, 0, 2)}
		case plain:
		}
	}
	return s
}

func (x *index) readCells(d *mpack.Decoder) {
	const extreme = 1e200 // beyond any coordinate, and any distance that does not underflow
	x.frame.unit = readFloat(d, 1/extreme, extreme)
	d.ArrayOf(cells.Size)
	for i := range x.frame.origin {
		x.frame.origin[i] = readFloat(d, -extreme, extreme)
	}
	x.cells.ReadCenters(d)
	d.ArrayOf(x.cells.Len())
	seen, missing := make([]bool, len(x.places)), len(x.places)
	for cell := range x.cells.Len() {
		for range d.Array() {
			row := d.Uint32()
			if d.Err() != nil || uint64(row) >= uint64(len(seen)) || seen[row] || !x.cells.Restore(x, cell, row) {
				d.Fail(errIndex)
				return
			}
			seen[row] = true
			missing--
		}
	}
	if missing != 0 {
		d.Fail(errIndex)
	}
}
