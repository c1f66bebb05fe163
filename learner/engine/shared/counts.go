package shared

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Counts counts labels. Arithmetic wraps around.
type Counts struct{ *Table[uint64] }

// NewCounts returns an empty Counts.
func NewCounts() *Counts {
	return &Counts{New(Kind[uint64]{
		Merge:  func(earlier, later uint64) uint64 { return earlier + later },
		Append: mpack.AppendUint,
		Read:   (*mpack.Decoder).Uint64,
	})}
}

// Add increments a label's count.
func (c *Counts) Add(label []byte) { *c.Own(c.Row(label))++ }

// Enter adds a label with count 0 unless it exists, and reports whether it was
// added.
func (c *Counts) Enter(label []byte) bool {
	if c.Find(label) >= 0 {
		return false
	}
	c.Own(c.Row(label))
	return true
}

// Of returns a label's count.
func (c *Counts) Of(label []byte) uint64 {
	row := c.Find(label)
	if row < 0 {
		return 0
	}
	n, _ := c.Value(row)
	return n
}

// Delete removes a label and reports whether it was there.
func (c *Counts) Delete(label []byte) bool {
	row := c.Find(label)
	if row < 0 {
		return false
	}
	c.Remove(row)
	return true
}

// Drop decrements a label's count and removes the label if the count becomes 0.
func (c *Counts) Drop(label []byte) {
	if row := c.Find(label); row >= 0 {
		*c.Own(row)--
		if c.Of(label) == 0 {
			c.Remove(row)
		}
	}
}

// Reset sets all counts to 0 and keeps the labels.
func (c *Counts) Reset() {
	labels := c.IDs()
	c.Clear()
	for _, label := range labels {
		c.Enter([]byte(label))
	}
}

// AppendAll appends {label: count} in the order of the labels.
func (c *Counts) AppendAll(b []byte) []byte {
	labels := c.IDs()
	b = mpack.AppendMapHeader(b, len(labels))
	for _, label := range labels {
		b = mpack.AppendUint(mpack.AppendRaw(b, label), c.Of([]byte(label)))
	}
	return b
}

// Pack appends [{label: common count}, {label: count in the diff}, [version]].
func (c *Counts) Pack(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 3)
	b = c.AppendDiff(c.AppendCommon(b))
	return mpack.AppendUint(mpack.AppendArrayHeader(b, 1), c.version)
}

// Unpack reads what Pack wrote and returns a function that replaces the counts.
// Missing elements at the end are empty.
func (c *Counts) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	fresh := New(c.kind)
	d := mpack.Decode(r)
	d.Fields(
		fresh.ReadCommon,
		func(d *mpack.Decoder) {
			if from == engine.FromFile {
				fresh.ReadDiff(d, from)
				return
			}
			// A peer shares its own counts. But until the next MIX, a label that was set for all servers exists only in
			// the peer's diff.
			for _, e := range fresh.read(d) {
				if fresh.Find(e.id) < 0 {
					fresh.Own(fresh.Row(e.id))
				}
			}
		},
		func(d *mpack.Decoder) { d.Fields(&fresh.version) })
	return func() {
		c.Replace(fresh)
		c.version = fresh.version
	}, d.Err()
}
