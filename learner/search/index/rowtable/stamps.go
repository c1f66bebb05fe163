package rowtable

import (
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file orders the changes of a row by the times of their calls.
//
// A logical clock cannot order two changes between which there was no MIX. So the time in a version can also be a stamp: the
// milliseconds since 1970 at the call, but always more than the row's previous time. A clock that was ahead therefore keeps
// no later change from taking effect. A replay, whether by the same server or by its holder, reuses the stamp.

// maxStamp leaves room below the times that readClock rejects.
const maxStamp = maxClock / 8 * 3

// stamps is the state of a table whose changes can have stamps.
type stamps struct {
	now      func() time.Time // nil unless UseStamps has enabled stamps
	stamping bool             // whether new changes get stamps
	stamp    uint64           // that of the present change, or 0; see Superseded

	// backdated has this server's unshared rows whose stamps are before those that it has sent. The value says whether the
	// last diff has the row.
	backdated map[string]bool
}

// UseStamps makes the changes that Superseded announces get stamps, if the cluster allows that. It returns the table's part
// in MIX, or nil if there will be no stamps.
//
// Push mixers and the original's servers need the times of a server's rows to grow.
func (t *Table) UseStamps(env engine.Env) engine.Mixable {
	if !env.LinearMixer || env.CompatibilityMode {
		return nil
	}
	t.now, t.stamping = env.Now, true
	t.backdated = map[string]bool{}
	return stampedTable{t}
}

// ChangedLater reports whether a row has had a change that is not before the present one, which has a stamp.
func (t *Table) ChangedLater(id []byte) bool { return t.stamp != 0 && t.lastChange(id) >= t.stamp }

func (t *Table) nextStamp(id []byte) uint64 {
	now := uint64(min(max(t.now().UnixMilli(), 0), maxStamp))
	return max(now, t.lastChange(id)+1)
}

// lastChange returns the time at which a row was last set or removed, or 0.
func (t *Table) lastChange(id []byte) uint64 {
	removed := t.tombstones.time(id)
	if row, ok := t.Find(id); ok {
		return max(removed, t.versions.at(row).clock())
	}
	return removed
}

// changeTime returns the time of the present change.
func (t *Table) changeTime() uint64 {
	if t.stamp != 0 {
		return t.stamp
	}
	return t.clock
}

func (t *Table) addTombstone(id []byte, time uint64) {
	if t.now != nil {
		t.tombstones.add(id, time)
	}
}

// noteSet makes sure that the next diff has a row that was set at a time.
func (t *Table) noteSet(id []byte, time uint64) {
	if t.backdated != nil && time < max(t.sent, t.shared) {
		t.backdated[string(id)] = false
	}
}

// sendBackdated marks the backdated rows as sent, and returns their numbers.
func (t *Table) sendBackdated() map[int]bool {
	rows := make(map[int]bool, len(t.backdated))
	for id := range t.backdated {
		t.backdated[id] = true
		if row, ok := t.Find([]byte(id)); ok {
			rows[row] = true
		}
	}
	return rows
}

// stampedTable is the mixable of a table with stamps. Its supplement is nil, and only says that the server uses stamps. While
// any server does not, none does: its logical times would lose against earlier stamps.
type stampedTable struct{ *Table }

// AppendSupplement implements engine.Supplemented.
func (t stampedTable) AppendSupplement(b []byte) []byte { return mpack.AppendNil(b) }

// Put implements engine.Mixable.
func (t stampedTable) Put(r *mpack.Reader) (ok bool, err error) {
	t.stamping = false
	return t.Table.Put(r)
}

// PutSupplemented implements engine.Supplemented.
func (t stampedTable) PutSupplemented(r, _ *mpack.Reader) (ok bool, err error) {
	t.stamping = true
	return t.Table.Put(r)
}

// NewFold implements engine.Mixable.
func (t stampedTable) NewFold() engine.Fold { return stampedFold{t.Table.NewFold()} }

type stampedFold struct{ engine.Fold }

// AddSupplemented implements engine.SupplementedFold.
func (f stampedFold) AddSupplemented(diff, _ *mpack.Reader) error { return f.Add(diff) }

// AppendSupplement implements engine.SupplementedFold.
func (f stampedFold) AppendSupplement(b []byte) []byte { return mpack.AppendNil(b) }
