package mixrows

import (
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// sharing is the state of rows for MIX.
type sharing struct {
	unlearner unlearner.Unlearner // nil for none

	sending bool                // true between Diff and Put
	later   map[string]struct{} // ids that were set or removed since Diff
	gone    map[string]struct{} // ids of the diff that were cleared since Diff
	evicted map[string]struct{} // ids that the unlearner has removed during Put

	puts uint64
}

// SetUnlearner sets the unlearner that limits the rows received from other
// servers. Put stores only rows that it accepts, and the unlearner may remove
// others.
func (x *Rows) SetUnlearner(u unlearner.Unlearner) { x.unlearner = u }

// changed records that a row has changed since it was sent.
func (s *sharing) changed(id []byte) {
	if !s.sending {
		return
	}
	if s.later == nil {
		s.later = map[string]struct{}{}
	}
	s.later[string(id)] = struct{}{}
}

// markAllRemoved records that all rows were removed, so that the next Put does not
// restore them.
func (x *Rows) markAllRemoved() {
	if !x.sending {
		return
	}
	if x.gone == nil {
		x.gone = map[string]struct{}{}
	}
	for row := range x.EachDiff {
		x.gone[string(x.ID(row))] = struct{}{}
	}
	x.later = nil
}

// Version implements engine.Mixable.
func (x *Rows) Version() uint64 { return x.puts }

// Diff implements engine.Mixable: what was set and removed, {id: record}.
func (x *Rows) Diff(b []byte) []byte {
	x.Requeue()
	x.sending = true
	return x.AppendDiff(b)
}

// Requeue implements engine.Requeuer.
func (x *Rows) Requeue() { x.sending, x.later, x.gone = false, nil, nil }

// payload is a decoded diff with the last record of every id.
type payload struct {
	shape   *Shape
	index   map[string]int
	ids     []string
	at      []int // index of the record, or -1 if the row was removed
	records []uint64
}

func newPayload(s *Shape) payload { return payload{shape: s, index: map[string]int{}} }

// record returns the i-th record, or false if the row was removed.
func (p *payload) record(i int) ([]uint64, bool) {
	if p.at[i] < 0 {
		return nil, false
	}
	return p.records[p.at[i]:][:p.shape.Width], true
}

// put adds a record, or nil for a row that was removed.
func (p *payload) put(id string, record []uint64) {
	i, known := p.index[id]
	if !known {
		i = len(p.ids)
		p.index[id] = i
		p.ids = append(p.ids, id)
		p.at = append(p.at, -1)
	}
	switch old, ok := p.record(i); {
	case record == nil:
		p.at[i] = -1
	case ok:
		copy(old, record)
	default:
		p.at[i] = len(p.records)
		p.records = append(p.records, record...)
	}
}

func readPayload(r *mpack.Reader, s *Shape) (payload, error) {
	p, d := newPayload(s), mpack.Decode(r)
	eachEntry(d, s, func(id []byte, removed bool, record []uint64) {
		if removed {
			record = nil
		}
		p.put(string(id), record)
	})
	return p, d.Err()
}

// Put implements engine.Mixable. Changes since Diff stay in the diff. If the mixed diff lacks any
// of this server's changes, it was made without this server, and the whole diff stays. Removals
// stay until a mixed diff contains them.
func (x *Rows) Put(r *mpack.Reader) (ok bool, err error) {
	p, err := readPayload(r, x.shape)
	if err != nil {
		return false, fmt.Errorf("reading mixed rows: %w", err)
	}
	if !x.arrived(&p) {
		x.sending = false
	}
	for i, admitted := range x.admit(&p) {
		if !admitted {
			continue
		}
		if record, ok := p.record(i); !x.put(p.ids[i], !ok, record) {
			err = ErrFull
		}
	}
	x.Requeue()
	x.puts++
	return err == nil, err
}

// arrived reports whether a payload contains everything that was sent and has
// not changed since.
func (x *Rows) arrived(p *payload) bool {
	if !x.sending {
		return false
	}
	has := func(id string) bool {
		if _, ok := x.later[id]; ok {
			return true
		}
		_, ok := p.index[id]
		return ok
	}
	for row := range x.EachDiff {
		if !has(string(x.ID(row))) {
			return false
		}
	}
	for id := range x.removed {
		if !has(id) {
			return false
		}
	}
	return true
}

// stays reports whether an id stays in the diff for the next MIX.
func (x *Rows) stays(id string) bool {
	_, later := x.later[id]
	return later || !x.sending
}

// admit passes a payload to the unlearner and returns which rows it accepts.
func (x *Rows) admit(p *payload) []bool {
	taken := make([]bool, len(p.ids))
	for i, id := range p.ids {
		_, gone := x.gone[id]
		taken[i] = !gone
	}
	if x.unlearner == nil {
		return taken
	}
	x.evicted = map[string]struct{}{}
	touched := make([]bool, len(p.ids))
	for i, id := range p.ids {
		if !taken[i] {
			continue
		}
		if p.at[i] < 0 {
			if !x.keepsOwn(id) {
				x.unlearner.Remove([]byte(id))
			}
			continue
		}
		if _, removed := x.removed[id]; removed && !x.wasEvicted(id) {
			continue // stays removed
		}
		touched[i] = true
		taken[i] = x.unlearner.CanTouch([]byte(id)) && x.unlearner.Touch([]byte(id))
	}
	for i, id := range p.ids {
		if !touched[i] || !taken[i] {
			continue
		}
		// Rows that were evicted to make room for others exist again if they
		// are touched afterwards. Otherwise, only their common records remain.
		_, removed := x.removed[id]
		switch held := x.unlearner.Has([]byte(id)); {
		case held && x.wasEvicted(id):
			delete(x.removed, id)
		case !held:
			taken[i] = removed
		}
	}
	x.evicted = nil
	return taken
}

func (x *Rows) wasEvicted(id string) bool {
	_, ok := x.evicted[id]
	return ok
}

// keepsOwn reports whether there is a row with an id that stays in the diff.
func (x *Rows) keepsOwn(id string) bool {
	row, ok := x.Find([]byte(id))
	return ok && x.states[row]&inDiff != 0 && x.stays(id)
}

// put adds a row of a mixed diff to the common part. It returns false if there
// is no room.
func (x *Rows) put(id string, removed bool, record []uint64) bool {
	c := x.Content
	row, there := c.Find([]byte(id))
	own := there && c.states[row]&inDiff != 0 && x.stays(id)
	switch {
	case own && removed:
		c.states[row] &^= inCommon
		delete(c.hidden, id)
	case own:
		c.states[row] |= inCommon
		c.hidden[id] = slices.Clone(record)
	case there && removed:
		c.drop(row)
	case there:
		delete(c.hidden, id)
		c.states[row] = inCommon
		c.write(row, record)
	case removed:
		delete(c.removed, id)
	default:
		if _, ok := c.removed[id]; ok {
			c.removed[id] = slices.Clone(record)
			return true
		}
		return c.append([]byte(id), record, inCommon)
	}
	return true
}

// fold merges the diffs of several servers.
type fold struct{ payload }

// NewFold implements engine.Mixable. For every row, the record of the last server
// that has one is used.
func (x *Rows) NewFold() engine.Fold { return &fold{newPayload(x.shape)} }

// Add implements engine.Fold.
func (f *fold) Add(diff *mpack.Reader) error {
	p, err := readPayload(diff, f.shape)
	if err != nil {
		return fmt.Errorf("reading a diff of rows: %w", err)
	}
	for i, id := range p.ids {
		record, _ := p.record(i)
		f.put(id, record)
	}
	return nil
}

// Append implements engine.Fold.
func (f *fold) Append(b []byte) []byte {
	b = mpack.AppendMapHeader(b, len(f.ids))
	for i, id := range f.ids {
		b = mpack.AppendRaw(b, id)
		if record, ok := f.record(i); ok {
			b = f.shape.Layout.Append(b, record)
		} else {
			b = f.shape.Layout.AppendRemoved(b)
		}
	}
	return b
}
