package rowtable

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// sharing is the state of a table for MIX.
type sharing struct {
	// Admit, if set, reports whether to accept a row of another server. It may
	// delete other rows of the table.
	Admit func(id []byte) bool
	// Changed, if set, is called after rows of other servers have been stored.
	Changed func()

	// marks holds, for each owner, 1 + the time up to which its rows have been received. Peers get
	// the marks and send later rows.
	marks []uint64
	// shared is 1 + the time up to which all servers have this server's rows.
	shared uint64

	sending bool                // true between Diff and Put
	sent    uint64              // 1 + the time up to which this server's rows were sent
	deleted map[string]struct{} // this server's rows that were deleted since Diff
	cleared bool                // whether all rows were deleted since Diff

	// removals are the times at which this server has removed rows since the last MIX, or nil if it
	// does not share removals.
	removals map[string]uint64
	// Removed, if set, is called for each row that another server has removed.
	Removed func(id []byte)

	puts uint64
}

// ShareRemovals makes Remove remove rows on all servers, at the next MIX. The format of
// messages is an extension of the original's. Push mixers do not support it.
func (t *Table) ShareRemovals() { t.removals = map[string]uint64{} }

// markDeleted records that a row was deleted only on this server, so that Put does not restore it.
func (t *Table) markDeleted(id []byte, v version) {
	if !t.sending || v.owner() != 0 || v.clock() >= t.sent {
		return
	}
	if t.deleted == nil {
		t.deleted = map[string]struct{}{}
	}
	t.deleted[string(id)] = struct{}{}
}

// markAllDeleted records that all rows were deleted.
func (t *Table) markAllDeleted() {
	t.marks, t.shared, t.deleted = nil, 0, nil
	t.cleared = t.sending
	clear(t.removals)
	clear(t.backdated)
}

// Version implements engine.Mixable.
func (t *Table) Version() uint64 { return t.puts }

// Diff implements engine.Mixable: a raw with the rows that other servers may
// lack, [[id, [[owner], time], [value…]]…] in the order of the table. Rows that were
// removed follow, without values.
func (t *Table) Diff(b []byte) []byte {
	t.sending, t.sent, t.deleted, t.cleared = true, t.clock, nil, false
	known := append([]uint64(nil), t.marks...)
	if len(known) == 0 {
		known = []uint64{0}
	}
	known[0] = t.shared

	// The size in the header is only known at the end.
	const header = 5
	start := len(b)
	b = append(b, make([]byte, header)...)
	b = t.appendNewer(b, known, t.sendBackdated(), t.removals)
	var h [header]byte
	n := copy(b[start:], mpack.AppendRawHeader(h[:0], len(b)-start-header))
	if n < header {
		b = append(b[:start+n], b[start+header:]...)
	}
	return b
}

// Requeue implements engine.Requeuer.
func (t *Table) Requeue() { t.sending, t.deleted, t.cleared = false, nil, false }

// appendNewer appends the rows that are later than the marks of their owners, the backdated
// rows, and removals.
func (t *Table) appendNewer(b []byte, marks []uint64, backdated map[int]bool, removals map[string]uint64) []byte {
	newer := func(row int) bool {
		v := t.versions.at(row)
		owner := v.owner()
		afterMark := int(owner) >= len(marks) || v.clock() >= marks[owner] // all rows of an unknown owner are new
		return afterMark || backdated[row]
	}
	n := len(removals)
	for row := range t.Len() {
		if newer(row) {
			n++
		}
	}
	b = mpack.AppendArrayHeader(b, n)
	writers := make([]vectorWriter, len(t.schema))
	for i, c := range t.columns {
		if c.vectors != nil {
			writers[i] = c.vectors.writer()
		}
	}
	for row := range t.Len() {
		if newer(row) {
			b = t.appendRow(b, row, writers)
		}
	}
	for id, clock := range removals {
		b = mpack.AppendArrayHeader(b, 3)
		b = mpack.AppendRaw(b, id)
		b = t.appendVersion(b, newVersion(0, clock))
		b = mpack.AppendArrayHeader(b, 0)
	}
	return b
}

// appendRow appends [id, [[owner], time], [value…]].
func (t *Table) appendRow(b []byte, row int, writers []vectorWriter) []byte {
	b = mpack.AppendArrayHeader(b, 3)
	b = mpack.AppendRaw(b, t.ID(row))
	b = t.appendVersion(b, t.versions.at(row))
	b = mpack.AppendArrayHeader(b, len(t.schema))
	for i, s := range t.schema {
		switch s.kind {
		case doubles:
			b = mpack.AppendFloat64(b, t.columns[i].doubles[row])
		case signatures:
			b = signature.AppendBitVector(b, t.WordsOf(i, row), s.bits)
		case vectors:
			b = writers[i].Append(b, row)
		}
	}
	return b
}

// record is a row received from another server. Its memory is reused.
type record struct {
	id, owner []byte
	clock     uint64
	removed   bool
	words     []uint64 // the words of all columns
	doubles   []float64
	vectors   []vectorReader // by column
}

var errBits = errors.New("a signature has another number of bits than this table's")

// format is how the rows in a message are encoded.
type format struct {
	schema   []Column
	removals bool // whether there may be removed rows
}

func (t *Table) format() format { return format{t.schema, t.removals != nil} }

// read reads what appendRow wrote.
func (x *record) read(d *mpack.Decoder, f format) {
	d.ArrayOf(3)
	x.id = d.Raw()
	x.owner, x.clock = readVersion(d)
	n := d.Array()
	if x.removed = f.removals && n == 0; x.removed || d.Err() != nil {
		return
	}
	if n != len(f.schema) {
		d.Fail(errCounts)
	}
	x.words, x.doubles = x.words[:0], x.doubles[:0]
	for i, s := range f.schema {
		switch s.kind {
		case doubles:
			x.doubles = append(x.doubles, d.Float64())
		case signatures:
			var bits int
			if x.words, bits = signature.ReadBitVector(d, x.words); bits != s.bits {
				d.Fail(errBits)
			}
		case vectors:
			x.vectors[i].Read(d)
		}
	}
}

// check validates rows and returns their number.
func check(r *mpack.Reader, f format) (int, error) {
	x := record{vectors: make([]vectorReader, len(f.schema))}
	for i, s := range f.schema {
		x.vectors[i] = s.newChecker()
	}
	d := mpack.Decode(r)
	n := d.Array()
	for i := range n {
		x.read(d, f)
		if d.Err() != nil {
			return 0, fmt.Errorf("row %d of %d: %w", i, n, d.Err())
		}
	}
	return n, d.Err()
}

// Put implements engine.Mixable. New rows are appended; others replace the row with the same id
// unless the stored row is newer. Rows set since Diff stay in the diff, because they are later than
// what was sent. Rows deleted since stay deleted.
func (t *Table) Put(r *mpack.Reader) (ok bool, err error) {
	raw, err := r.Raw()
	if err != nil {
		return false, err
	}
	rows := mpack.NewReader(raw)
	if err := t.enter(&rows, t.sending); err != nil {
		return false, err
	}
	if t.sending {
		maps.DeleteFunc(t.backdated, func(_ string, sent bool) bool { return sent })
	}
	t.Requeue()
	t.puts++
	return true, nil
}

// Push implements engine.Pusher.
func (t *Table) Push(r *mpack.Reader) error { return t.enter(r, false) }

// enter stores rows of other servers, or none if any is invalid. With echo, they
// may include rows that this server has sent.
func (t *Table) enter(r *mpack.Reader, echo bool) error {
	dry := *r
	n, err := check(&dry, t.format())
	if err != nil {
		return err
	}
	x := record{vectors: make([]vectorReader, len(t.schema))}
	for i, c := range t.columns {
		if c.vectors != nil {
			x.vectors[i] = c.vectors.reader()
		}
	}
	d := mpack.Decode(r)
	d.Array()
	t.changes++
	// After an error or a panic, peers must send the rows again.
	marks, complete := slices.Clone(t.marks), false
	defer func() {
		if !complete {
			t.marks = marks
		}
	}()
	removed := map[string]uint64{} // the rows that this message removes
	for range n {
		x.read(d, t.format())
		if err := t.enterRow(&x, echo, removed); err != nil {
			return err
		}
	}
	complete = true
	if t.Changed != nil {
		t.Changed()
	}
	return nil
}

func (t *Table) enterRow(x *record, echo bool, removed map[string]uint64) error {
	owner, ok := t.owner(x.owner)
	if !ok {
		return errOwners
	}
	if echo && owner == 0 && x.clock < t.sent {
		if t.cleared {
			return nil
		}
		t.shared = max(t.shared, x.clock+1)
		if _, gone := t.deleted[string(x.id)]; gone {
			return nil
		}
	}
	for int(owner) >= len(t.marks) {
		t.marks = append(t.marks, 0)
	}
	t.marks[owner] = max(t.marks[owner], x.clock+1)
	t.clock = max(t.clock, x.clock+1)
	if x.removed {
		removed[string(x.id)] = max(removed[string(x.id)], x.clock)
		t.enterRemoval(x, echo && owner == 0)
		return nil
	}
	if t.removals[string(x.id)] > x.clock || removed[string(x.id)] > x.clock {
		return nil
	}
	if t.Admit != nil && !t.Admit(x.id) {
		return nil
	}
	v := newVersion(owner, x.clock)
	row := t.ids.Find(x.id)
	switch {
	case row < 0:
		var err error
		if row, err = t.append(x.id, v); err != nil {
			return err
		}
	case t.versions.at(row).clock() > x.clock:
		return nil
	default:
		t.versions.set(row, v)
	}
	words, numbers := x.words, x.doubles
	for i, s := range t.schema {
		switch s.kind {
		case doubles:
			t.columns[i].doubles[row] = numbers[0]
			numbers = numbers[1:]
		case signatures:
			w := copy(t.WordsOf(i, row), words)
			words = words[w:]
		case vectors:
			x.vectors[i].Set(row)
		}
	}
	return nil
}

// enterRemoval removes a row that a server has removed, unless it was set again later. Once this
// server's own removal comes back in a MIX result, all other servers have it.
func (t *Table) enterRemoval(x *record, own bool) {
	t.addTombstone(x.id, x.clock)
	if clock, ok := t.removals[string(x.id)]; ok && own && clock == x.clock {
		delete(t.removals, string(x.id))
	}
	row := t.ids.Find(x.id)
	if row < 0 || t.versions.at(row).clock() > x.clock {
		return
	}
	t.drop(row)
	if t.Removed != nil {
		t.Removed(x.id)
	}
}

// fold concatenates the rows of several servers.
type fold struct {
	format format
	n      int
	rows   []byte
}

// NewFold implements engine.Mixable. The result contains the rows of all servers,
// in order.
func (t *Table) NewFold() engine.Fold { return &fold{format: t.format()} }

var errTooMuch = errors.New("the rows of all nodes are too many for one message")

// Add implements engine.Fold.
func (f *fold) Add(diff *mpack.Reader) error {
	raw, err := diff.Raw()
	if err != nil {
		return err
	}
	if uint64(len(f.rows))+uint64(len(raw)) > math.MaxUint32 {
		return errTooMuch
	}
	r := mpack.NewReader(raw)
	n, err := check(&r, f.format)
	if err != nil {
		return err
	}
	rows := mpack.NewReader(raw[:r.Pos()])
	if _, err := rows.ArrayHeader(); err != nil {
		return err
	}
	f.n += n
	f.rows = append(f.rows, rows.Rest()...)
	return nil
}

// Append implements engine.Fold.
func (f *fold) Append(b []byte) []byte {
	var h [5]byte
	header := mpack.AppendArrayHeader(h[:0], f.n)
	b = mpack.AppendRawHeader(b, len(header)+len(f.rows))
	b = append(b, header...)
	return append(b, f.rows...)
}

// PullArgument implements engine.Pusher: {[owner]: time up to which its rows
// have been received}.
func (t *Table) PullArgument(b []byte) []byte {
	n := 0
	for _, m := range t.marks {
		if m > 0 {
			n++
		}
	}
	b = mpack.AppendMapHeader(b, n)
	for owner, m := range t.marks {
		if m > 0 {
			b = mpack.AppendArrayHeader(b, 1)
			b = mpack.AppendRaw(b, t.owners[owner])
			b = mpack.AppendUint(b, m-1)
		}
	}
	return b
}

// Pull implements engine.Pusher: the rows that are later than the times in the
// argument, as in Diff but not wrapped in a raw.
func (t *Table) Pull(argument *mpack.Reader, b []byte) ([]byte, error) {
	d := mpack.Decode(argument)
	marks := make([]uint64, len(t.owners))
	for range d.Map() {
		owner, clock := readOwner(d), d.Uint64()
		if number, ok := t.numbers[string(owner)]; ok {
			marks[number] = max(marks[number], min(clock, math.MaxUint64-1)+1)
		}
	}
	if err := d.Err(); err != nil {
		return b, err
	}
	return t.appendNewer(b, marks, nil, nil), nil
}
