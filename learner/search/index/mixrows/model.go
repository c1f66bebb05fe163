package mixrows

import "github.com/jubatus/jubatus-go/rpc/mpack"

// AppendCommon appends the common rows, {id: record}.
func (c *Content) AppendCommon(b []byte) []byte {
	n := 0
	c.EachCommon(func(int, []byte, []uint64) bool { n++; return true })
	b = mpack.AppendMapHeader(b, n)
	c.EachCommon(func(_ int, id []byte, record []uint64) bool {
		b = mpack.AppendRaw(b, id)
		b = c.shape.Layout.Append(b, record)
		return true
	})
	return b
}

// AppendDiff appends the diff, {id: record}, including removed rows.
func (c *Content) AppendDiff(b []byte) []byte {
	n := len(c.removed)
	for range c.EachDiff {
		n++
	}
	b = mpack.AppendMapHeader(b, n)
	c.EachDiff(func(row int, record []uint64) bool {
		b = mpack.AppendRaw(b, c.ID(row))
		b = c.shape.Layout.Append(b, record)
		return true
	})
	for id := range c.removed {
		b = mpack.AppendRaw(b, id)
		b = c.shape.Layout.AppendRemoved(b)
	}
	return b
}

// ReadCommon reads what AppendCommon wrote into an empty content.
func (c *Content) ReadCommon(d *mpack.Decoder) {
	eachEntry(d, c.shape, func(id []byte, removed bool, record []uint64) {
		switch row, ok := c.Find(id); {
		case ok && removed:
			c.drop(row)
		case ok:
			c.write(row, record)
		case !removed && !c.append(id, record, inCommon):
			d.Fail(ErrFull)
		}
	})
}

// ReadDiff reads what AppendDiff wrote, after the common rows. Removals of rows that are not among
// the common rows are ignored.
func (c *Content) ReadDiff(d *mpack.Decoder) {
	eachEntry(d, c.shape, func(id []byte, removed bool, record []uint64) {
		if !removed {
			if !c.set(id, record) {
				d.Fail(ErrFull)
			}
		} else if row, ok := c.Find(id); ok {
			c.remove(row, false)
		}
	})
}

// eachEntry reads {id: record}. The record is valid until do returns.
func eachEntry(d *mpack.Decoder, s *Shape, do func(id []byte, removed bool, record []uint64)) {
	record := make([]uint64, s.Width)
	for range d.Map() {
		id := d.Raw()
		removed := s.Layout.Read(d, record)
		if d.Err() != nil {
			return
		}
		do(id, removed, record)
	}
}
