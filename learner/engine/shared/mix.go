package shared

import (
	"iter"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Diff implements engine.Mixable.
func (t *Table[V]) Diff(b []byte) []byte {
	t.diffs++
	t.waiting = true
	return t.AppendDiff(b)
}

// Requeue implements engine.Requeuer.
func (t *Table[V]) Requeue() { t.waiting = false }

// Version implements engine.Mixable.
func (t *Table[V]) Version() uint64 { return t.version }

// Put implements engine.Mixable. If an ID that was sent is missing from the
// result, the result does not contain this server's diff, which then stays for
// the next MIX.
func (t *Table[V]) Put(r *mpack.Reader) (ok bool, err error) {
	d := mpack.Decode(r)
	result := t.read(d)
	if err := d.Err(); err != nil {
		return false, err
	}
	if t.waiting && (t.AssumeIncluded || t.contributed(result)) {
		for i := range t.diff {
			t.split(&t.rows[i])
			t.rows[i].drop(sent)
		}
	}
	t.waiting = false
	for _, e := range result {
		if t.Accept == nil || t.Accept(e.id, e.value) {
			t.add(&t.rows[t.Row(e.id)], common, e.value)
		} else if i := t.Find(e.id); i >= 0 {
			t.rows[i].drop(common)
			if !t.rows[i].inDiff() {
				t.Remove(i)
			}
		}
	}
	t.changed = slices.DeleteFunc(t.changed, func(i int32) bool {
		r := &t.rows[i]
		r.listed = r.inDiff()
		return !r.listed
	})
	t.version++
	return true, nil
}

// contributed reports whether the result of a MIX has all IDs that were sent.
func (t *Table[V]) contributed(result []entry[V]) bool {
	missing := 0
	for i := range t.diff {
		t.split(&t.rows[i])
		if t.rows[i].has[sent] {
			missing++
		}
	}
	for _, e := range result {
		if i := t.Find(e.id); i >= 0 && t.rows[i].has[sent] {
			missing--
		}
	}
	return missing <= 0
}

// NewFold implements engine.Mixable.
func (t *Table[V]) NewFold() engine.Fold { return NewFold(t.kind) }

// NewFold returns an empty accumulator of diffs.
func NewFold[V any](kind Kind[V]) engine.Fold {
	if kind.Fold != nil {
		kind.Merge = kind.Fold
	}
	return fold[V]{New(kind)}
}

// fold merges diffs into the common parts of a table.
type fold[V any] struct{ *Table[V] }

// Add implements engine.Fold.
func (f fold[V]) Add(diff *mpack.Reader) error {
	d := mpack.Decode(diff)
	f.ReadCommon(d)
	return d.Err()
}

// Append implements engine.Fold.
func (f fold[V]) Append(b []byte) []byte { return f.AppendCommon(b) }

// Len returns how many values have a common part and how many are in the diff.
func (t *Table[V]) Len() (common, diff int) { return count(t.common), count(t.diff) }

func count(rows iter.Seq[int]) (n int) {
	for range rows {
		n++
	}
	return n
}

// common yields the rows with a common part.
func (t *Table[V]) common(yield func(i int) bool) {
	for i := range t.rows {
		if t.rows[i].has[common] && !yield(i) {
			return
		}
	}
}

// diff yields the rows with a sent or own part.
func (t *Table[V]) diff(yield func(i int) bool) {
	for _, i := range t.changed {
		if t.rows[i].inDiff() && !yield(int(i)) {
			return
		}
	}
}

// AppendCommon appends {id: value} of the common parts.
func (t *Table[V]) AppendCommon(b []byte) []byte {
	b = mpack.AppendMapHeader(b, count(t.common))
	for i := range t.common {
		b = t.kind.Append(mpack.AppendRaw(b, t.rows[i].id), t.rows[i].parts[common])
	}
	return b
}

// AppendDiff appends {id: value} of the diff.
func (t *Table[V]) AppendDiff(b []byte) []byte {
	b = mpack.AppendMapHeader(b, count(t.diff))
	for i := range t.diff {
		v, _ := t.DiffOf(i)
		b = t.kind.Append(mpack.AppendRaw(b, t.rows[i].id), v)
	}
	return b
}

// ReadCommon reads what AppendCommon wrote.
func (t *Table[V]) ReadCommon(d *mpack.Decoder) {
	entries := t.read(d)
	t.reserve(len(entries))
	for _, e := range entries {
		t.add(&t.rows[t.Row(e.id)], common, e.value)
	}
}

// ReadDiff reads what AppendDiff wrote. The diff of a peer is left out: the peer
// will share it itself.
func (t *Table[V]) ReadDiff(d *mpack.Decoder, from engine.Source) {
	entries := t.read(d)
	if from != engine.FromFile {
		return
	}
	t.reserve(len(entries))
	for _, e := range entries {
		*t.Own(t.Row(e.id)) = e.value
	}
}

// reserve makes room for n rows in total. Growing step by step would need memory for two arrays.
func (t *Table[V]) reserve(n int) { t.rows = slices.Grow(t.rows, max(n-len(t.rows), 0)) }

type entry[V any] struct {
	id    []byte
	value V
}

// read reads {id: value}. It returns nothing after an error.
func (t *Table[V]) read(d *mpack.Decoder) []entry[V] {
	return mpack.Entries(d, func(d *mpack.Decoder) entry[V] { return entry[V]{d.Raw(), t.kind.Read(d)} })
}
