// Package mixrows stores rows that servers share through MIX. Each row has an id
// and a record, a fixed number of words whose meaning is up to the caller. The
// records are contiguous in memory, for fast scans.
//
// There are two parts: the common one, which all servers have, and the diff, with
// the rows that this server has set or removed since the last MIX. Without a
// cluster, all rows are in the diff. A row in the diff overrides the common row
// with the same id, and a row that the diff has removed does not exist.
//
// Rows are numbered from 0 to n-1. When a row is removed, the last one gets
// its number.
package mixrows

import (
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// ErrFull is returned if there is no room for another row.
var ErrFull error = outcome.RowsFull

// Layout encodes records in models and messages.
type Layout interface {
	// Append appends a record.
	Append(b []byte, record []uint64) []byte
	// AppendRemoved appends the encoding of a removed row.
	AppendRemoved(b []byte) []byte
	// Read decodes a record, or reports that the row was removed.
	Read(d *mpack.Decoder, record []uint64) (removed bool)
}

// Watcher is notified of records, so that it can find rows by them.
type Watcher interface {
	// Enter is called after the record of a row has been set.
	Enter(row int)
	// Leave is called before a record is removed or changed, or its row is
	// renumbered.
	Leave(row int)
}

// Shape configures rows. The first two fields are required.
type Shape struct {
	Width  int // number of words in a record
	Layout Layout
	Serial bool                   // whether rows have serial numbers
	Watch  func(*Content) Watcher // returns the watcher for a new content; may be nil
}

// Rows stores rows. Methods that change it need exclusive access; the others
// may be called concurrently. It implements engine.Mixable and engine.Requeuer.
type Rows struct {
	*Content
	sharing
	shape *Shape // the shape of every content; NewFold reads it here, because it holds no lock
}

// New returns an empty Rows.
func New(s Shape) *Rows { return &Rows{Content: newContent(&s), shape: &s} }

// NewContent returns an empty content with the same shape.
func (x *Rows) NewContent() *Content { return newContent(x.shape) }

// Set sets the record of an id and adds a row if necessary. The error is
// ErrFull.
func (x *Rows) Set(id []byte, record []uint64) error {
	if !x.set(id, record) {
		return ErrFull
	}
	x.changed(id)
	return nil
}

// Remove removes the row with an id and reports whether there was one.
func (x *Rows) Remove(id []byte) bool {
	row, ok := x.Find(id)
	if !ok {
		return false
	}
	x.changed(id)
	if x.evicted != nil {
		x.evicted[string(id)] = struct{}{}
	}
	// Record the removal, because the next Put contains the row.
	x.remove(row, x.sending)
	return true
}

// Clear removes all rows on this server. The removals are not shared.
func (x *Rows) Clear() {
	x.markAllRemoved()
	x.Content = x.NewContent()
}

// Replace replaces the content. The next Put must not undo this, even if it
// contains an earlier diff.
func (x *Rows) Replace(c *Content) {
	x.Content = c
	x.Requeue()
}
