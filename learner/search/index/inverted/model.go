package inverted

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/kernels/numbering"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Pack appends both parts:
//
//	[common {feature: {row number: value}}, the same of the diff,
//	 common {row number: squared norm}, the same of the diff, row numbers]
//
// In the diff, 0 means that a common value was removed.
func (x *Index) Pack(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 5)
	b = x.packPart(b, inCommon)
	b = x.packPart(b, inDiff)
	b = x.packNorms(b, func(r *info) float64 { return r.common })
	b = x.packNorms(b, func(r *info) float64 { return r.diff })
	return x.rows.Pack(b)
}

// packPart appends the cells of one part by feature.
func (x *Index) packPart(b []byte, part uint8) []byte {
	n := 0
	for f := range x.postings {
		if x.postings[f].count(part) > 0 {
			n++
		}
	}
	b = mpack.AppendMapHeader(b, n)
	for f := range x.postings {
		l := &x.postings[f]
		n := l.count(part)
		if n == 0 {
			continue
		}
		b = mpack.AppendRaw(b, x.features.Name(uint32(f)))
		b = mpack.AppendMapHeader(b, n)
		for i, state := range l.states {
			if state&part == 0 {
				continue
			}
			value := l.values[i]
			if part == inCommon {
				value = x.commonOf(l, uint32(f), i)
			}
			b = mpack.AppendUint(b, uint64(l.rows[i]))
			b = mpack.AppendFloat64(b, value)
		}
	}
	return b
}

func (l *list) count(part uint8) (n int) {
	if part == inDiff {
		return int(l.diffs)
	}
	for _, state := range l.states {
		if state&part != 0 {
			n++
		}
	}
	return n
}

// commonOf returns the common value of a cell, or 0 if there is none.
func (x *Index) commonOf(l *list, f uint32, i int) float64 {
	switch {
	case l.states[i]&inCommon == 0:
		return 0
	case l.states[i]&inDiff != 0:
		return x.hidden[place{f, l.rows[i]}]
	default:
		return l.values[i]
	}
}

func (x *Index) packNorms(b []byte, norm func(*info) float64) []byte {
	n := 0
	for i := range x.infos {
		if norm(&x.infos[i]) != 0 {
			n++
		}
	}
	b = mpack.AppendMapHeader(b, n)
	for i := range x.infos {
		if v := norm(&x.infos[i]); v != 0 {
			b = mpack.AppendUint(b, uint64(i))
			b = mpack.AppendFloat64(b, v)
		}
	}
	return b
}

// Unpack reads what Pack wrote, without changing the index, and returns a
// function that replaces the content. It ignores the diff of a peer. Missing
// elements at the end are empty.
func (x *Index) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	d := mpack.Decode(r)
	c := unpack(d, from)
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("unpacking an inverted index: %w", err)
	}
	return func() { x.replace(c) }, nil
}

func unpack(model *mpack.Decoder, from engine.Source) content {
	c := newContent()
	// The numbers of the rows come last.
	var parts [4][]byte
	object := func(part *[]byte) func(d *mpack.Decoder) {
		return func(d *mpack.Decoder) { *part = mpack.Read(d, (*mpack.Reader).Object) }
	}
	numbers := numbering.Renumbered{}
	model.Fields(object(&parts[0]), object(&parts[1]), object(&parts[2]), object(&parts[3]),
		func(d *mpack.Decoder) { c.rows, numbers = numbering.Read(d) })
	c.infos, c.norms = make([]info, c.rows.Len()), make([]float64, c.rows.Len())
	for i, part := range parts {
		if part == nil || i%2 == 1 && from == engine.FromPeer {
			continue
		}
		r := mpack.NewReader(part)
		d := mpack.Decode(&r)
		switch i {
		case 0:
			c.unpackPart(d, numbers, inCommon)
		case 1:
			c.unpackPart(d, numbers, inDiff)
		case 2:
			for _, e := range readEntries(d, numbers) {
				c.infos[e.row].common = e.value
			}
		case 3:
			for _, e := range readEntries(d, numbers) {
				c.infos[e.row].diff = e.value
			}
		}
		if d.Err() != nil {
			model.Fail(d.Err())
			return c
		}
	}
	c.count()
	return c
}

// unpackPart reads the cells of one part. The common part must be read first.
func (c *content) unpackPart(d *mpack.Decoder, numbers numbering.Renumbered, part uint8) {
	for range d.Map() {
		key, entries := d.Raw(), readEntries(d, numbers)
		if d.Err() != nil {
			return
		}
		f := c.feature(key)
		c.postings[f] = c.overlay(f, &c.postings[f], entries, part)
	}
}

// entry is a row and a value, such as that of a feature in it.
type entry struct {
	row   uint32
	value float64
}

// readEntries reads {row number: value} and sorts it by rows. If a row repeats,
// the last value is used.
func readEntries(d *mpack.Decoder, numbers numbering.Renumbered) []entry {
	entries := mpack.Entries(d, func(d *mpack.Decoder) entry { return entry{numbers.Read(d), d.Float64()} })
	byRow := func(a, b entry) int { return cmp.Compare(a.row, b.row) }
	if !slices.IsSortedFunc(entries, byRow) {
		slices.SortStableFunc(entries, byRow)
	}
	kept := 0
	for i, e := range entries {
		if i+1 == len(entries) || entries[i+1].row != e.row {
			entries[kept] = e
			kept++
		}
	}
	return entries[:kept]
}

// overlay merges sorted entries of one part into the existing cells. It ignores
// common values of 0 and removals of values that do not exist.
func (c *content) overlay(f uint32, under *list, over []entry, part uint8) list {
	n := under.len() + len(over)
	merged := list{values: make([]float64, 0, n), rows: make([]uint32, 0, n), states: make([]uint8, 0, n)}
	i := 0
	for _, o := range over {
		for i < under.len() && under.rows[i] < o.row {
			merged.append(under.rows[i], under.values[i], under.states[i])
			i++
		}
		state := part
		if i < under.len() && under.rows[i] == o.row {
			if part == inDiff && under.states[i]&inCommon != 0 {
				p := place{f, o.row}
				if _, ok := c.hidden[p]; !ok {
					c.hidden[p] = under.values[i]
				}
				state |= inCommon
			}
			i++
		}
		if o.value != 0 || state == inCommon|inDiff {
			merged.append(o.row, o.value, state)
		}
	}
	for ; i < under.len(); i++ {
		merged.append(under.rows[i], under.values[i], under.states[i])
	}
	return merged
}

// count computes norms and counts from the cells.
func (c *content) count() {
	for f := range c.postings {
		l := &c.postings[f]
		for i, row := range l.rows {
			r := &c.infos[row]
			r.features = append(r.features, uint32(f))
			if l.live(i) {
				r.live++
			}
			if l.states[i]&inDiff != 0 {
				r.diffs++
				l.diffs++
			}
		}
	}
	for row := range c.infos {
		c.updateNorm(uint32(row))
	}
}
