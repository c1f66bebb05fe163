package mixrows

import (
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/learner/kernels/rowids"
)

// Content contains both parts of the rows.
type Content struct {
	shape   *Shape
	watcher Watcher // nil for none
	ids     rowids.List
	records []uint64 // Shape.Width words per row
	states  []uint8
	serials []uint64 // only kept if Shape.Serial is set
	serial  uint64   // the last serial number assigned

	// hidden contains the common records of rows that exist and are in the
	// diff.
	hidden map[string][]uint64
	// removed contains the rows that the diff has removed, with their common
	// records, or nil if there is none.
	removed map[string][]uint64
}

// The states of a row.
const (
	inCommon = 1 << iota
	inDiff
)

func newContent(s *Shape) *Content {
	c := &Content{shape: s, ids: rowids.New(), hidden: map[string][]uint64{}, removed: map[string][]uint64{}}
	if s.Watch != nil {
		c.watcher = s.Watch(c)
	}
	return c
}

// Len returns the number of rows.
func (c *Content) Len() int { return len(c.states) }

// ID returns the id of a row, whose bytes never change.
func (c *Content) ID(row int) []byte { return c.ids.At(row) }

// Find returns the row of an id, if there is one.
func (c *Content) Find(id []byte) (row int, ok bool) {
	row = c.ids.Find(id)
	return row, row >= 0
}

// All yields the numbers and ids of all rows.
func (c *Content) All(yield func(row int, id []byte) bool) {
	for row := range c.Len() {
		if !yield(row, c.ID(row)) {
			return
		}
	}
}

// Records returns the records of all rows, one after another.
func (c *Content) Records() []uint64 { return c.records }

// Record returns the record of a row. It is valid until rows change.
func (c *Content) Record(row int) []uint64 {
	w := c.shape.Width
	return c.records[row*w : row*w+w : row*w+w]
}

// Serial returns a number that is larger for rows that were added later. A row
// that is removed and set again counts as new.
func (c *Content) Serial(row int) uint64 { return c.serials[row] }

// SetSerial sets the serial number of a row, which must be unique.
func (c *Content) SetSerial(row int, serial uint64) { c.serials[row] = serial }

// SetSerials replaces the serial numbers of all rows, which start at 1.
func (c *Content) SetSerials(serial func(id []byte) uint64) {
	for row := range c.serials {
		c.serials[row] = serial(c.ID(row))
		c.serial = max(c.serial, c.serials[row])
	}
}

// Watcher returns the watcher.
func (c *Content) Watcher() Watcher { return c.watcher }

// EachCommon yields the common rows with their records, always in the same order. A row that the
// diff has removed has the row number -1.
func (c *Content) EachCommon(yield func(row int, id []byte, record []uint64) bool) {
	for row, state := range c.states {
		if state&inCommon != 0 && !yield(row, c.ID(row), c.commonOf(row)) {
			return
		}
	}
	for _, id := range slices.Sorted(maps.Keys(c.removed)) {
		if record := c.removed[id]; record != nil && !yield(-1, []byte(id), record) {
			return
		}
	}
}

// EachDiff yields the rows that are set in the diff.
func (c *Content) EachDiff(yield func(row int, record []uint64) bool) {
	for row, state := range c.states {
		if state&inDiff != 0 && !yield(row, c.Record(row)) {
			return
		}
	}
}

// commonOf returns the common record of a row, or nil if there is none.
func (c *Content) commonOf(row int) []uint64 {
	switch c.states[row] {
	case inCommon:
		return c.Record(row)
	case inDiff:
		return nil
	default:
		return c.hidden[string(c.ID(row))]
	}
}

// set sets a row in the diff. It returns false if there is no room.
func (c *Content) set(id []byte, record []uint64) bool {
	if row, ok := c.Find(id); ok {
		if c.states[row] == inCommon {
			c.hidden[string(id)] = slices.Clone(c.Record(row))
		}
		c.states[row] |= inDiff
		c.write(row, record)
		return true
	}
	if !c.append(id, record, inDiff) {
		return false
	}
	if common := c.removed[string(id)]; common != nil {
		c.hidden[string(id)] = common
		c.states[c.Len()-1] |= inCommon
	}
	delete(c.removed, string(id))
	return true
}

// remove removes a row in the diff. The removal is recorded if there is a
// common row or if remember is set.
func (c *Content) remove(row int, remember bool) {
	id := c.ID(row)
	if common := slices.Clone(c.commonOf(row)); common != nil || remember {
		c.removed[string(id)] = common
	}
	c.drop(row)
}

// write replaces the record of a row.
func (c *Content) write(row int, record []uint64) {
	c.leave(row)
	copy(c.Record(row), record)
	c.enter(row)
}

// append appends a row. It returns false if there is no room.
func (c *Content) append(id []byte, record []uint64, state uint8) bool {
	row := c.Len()
	if !c.ids.Add(id) {
		return false
	}
	c.records = append(rowids.Grow(c.records, len(record)), record...)
	c.states = append(rowids.Grow(c.states, 1), state)
	if c.shape.Serial {
		c.serial++
		c.serials = append(rowids.Grow(c.serials, 1), c.serial)
	}
	c.enter(row)
	return true
}

// drop removes a row from both parts. The last row gets its number.
func (c *Content) drop(row int) {
	last := c.Len() - 1
	if c.states[row] == inCommon|inDiff {
		delete(c.hidden, string(c.ID(row)))
	}
	c.leave(row)
	if row != last {
		c.leave(last)
	}
	c.ids.Remove(row)
	copy(c.Record(row), c.Record(last))
	c.records = c.records[:last*c.shape.Width]
	c.states[row] = c.states[last]
	c.states = c.states[:last]
	if c.shape.Serial {
		c.serials[row] = c.serials[last]
		c.serials = c.serials[:last]
	}
	if row != last {
		c.enter(row)
	}
}

func (c *Content) enter(row int) {
	if c.watcher != nil {
		c.watcher.Enter(row)
	}
}

func (c *Content) leave(row int) {
	if c.watcher != nil {
		c.watcher.Leave(row)
	}
}
