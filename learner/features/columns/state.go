package columns

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

var (
	_ engine.Mixable  = (*Table)(nil)
	_ engine.Requeuer = (*Table)(nil)
	_ engine.Part     = (*Table)(nil)
)

// Version implements engine.Mixable.
func (t *Table) Version() uint64 {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.summaries.Version()
}

// Diff implements engine.Mixable: {key: summary}.
func (t *Table) Diff(b []byte) []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.endRuns()
	return t.summaries.Diff(b)
}

// Requeue implements engine.Requeuer.
func (t *Table) Requeue() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.summaries.Requeue()
}

// NewFold implements engine.Mixable.
func (t *Table) NewFold() engine.Fold { return shared.NewFold(summaries) }

// Put implements engine.Mixable. If the servers together have too many columns, all keep the same
// ones: those that they had in common, and the first in the diff.
func (t *Table) Put(r *mpack.Reader) (ok bool, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.endRuns()
	common, _ := t.summaries.Len()
	var mixed [][]byte
	t.summaries.Accept = func(id []byte, _ summary) bool {
		mixed = append(mixed, id)
		if row := t.summaries.Find(id); row >= 0 && t.summaries.Parts(row)[0].data > 0 {
			return true
		}
		common++
		return common <= cell.MaxColumns+1 || string(id) == string(allData)
	}
	ok, err = t.summaries.Put(r)
	t.summaries.Accept = nil
	t.refreshAll(slices.Values(mixed))
	return ok, err
}

// refreshAll derives the views of the given IDs, after rows may have been added or removed.
func (t *Table) refreshAll(ids func(yield func([]byte) bool)) {
	for id := range ids {
		if row := t.summaries.Find(id); row >= 0 {
			t.refresh(row)
		}
	}
	t.rows, t.all = len(t.summaries.IDs()), int32(t.summaries.Find(allData))
	t.epoch.Add(1)
}

// Clear deletes all that was learned.
func (t *Table) Clear() { t.replace(shared.New(summaries)) }

func (t *Table) replace(by *shared.Table[summary]) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.summaries.Replace(by)
	t.views, t.runs = nil, nil
	t.refreshAll(func(yield func([]byte) bool) {
		for _, id := range t.summaries.IDs() {
			if !yield([]byte(id)) {
				return
			}
		}
	})
}

// Pack implements engine.Part: [{key: common summary}, {key: summary since the last MIX}].
func (t *Table) Pack(b []byte) []byte {
	t.settle()
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.summaries.AppendDiff(t.summaries.AppendCommon(mpack.AppendArrayHeader(b, 2)))
}

// Unpack implements engine.Part.
func (t *Table) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	fresh, d := shared.New(summaries), mpack.Decode(r)
	d.ArrayOf(2)
	fresh.ReadCommon(d)
	fresh.ReadDiff(d, from)
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("columns: %w", err)
	}
	return func() { t.replace(fresh) }, nil
}

// Status reports the keys of get_status.
func (t *Table) Status(set func(key, value string)) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	set("num_columns", strconv.Itoa(max(t.rows-1, 0)))
	set("max_columns", strconv.Itoa(cell.MaxColumns))
}

// ErrNone is the error of get_columns in edition 1.
var ErrNone = fmt.Errorf(`%w: that needs "edition": 3 in the configuration`, outcome.NoColumns)

// AppendList appends the answer of get_columns: the declared and the recorded columns in the order
// of their keys, each as [key, kind, declared, data, low, high, length, [[value, count]…]].
func (t *Table) AppendList(b []byte) []byte {
	t.settle()
	t.mu.RLock()
	defer t.mu.RUnlock()
	keys := slices.DeleteFunc(slices.Clone(t.summaries.IDs()), func(id string) bool { return id == string(allData) })
	declarations := *t.declared.Load()
	keys = slices.AppendSeq(keys, maps.Keys(declarations))
	slices.Sort(keys)
	keys = slices.Compact(keys)
	b = mpack.AppendArrayHeader(b, len(keys))
	for _, key := range keys {
		var s summary
		if row := t.find([]byte(key)); row >= 0 {
			s, _ = t.summaries.Value(int(row))
		}
		kind, declared := s.kind(), false
		if d, ok := declarations[key]; ok {
			kind, declared = d.kind, true
		}
		if kind != cell.Number && kind != cell.Time {
			s.low, s.high = 0, 0
		}
		b = mpack.AppendRaw(mpack.AppendRaw(mpack.AppendArrayHeader(b, 8), key), kind.String())
		b = mpack.AppendUint(mpack.AppendBool(b, declared), s.data)
		b = mpack.AppendFloat64(mpack.AppendFloat64(b, s.low), s.high)
		b = mergeFrequent(s.frequent, frequent{}).append(mpack.AppendUint(b, uint64(s.longest)))
	}
	return b
}
