package history

import (
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Diff is what one server, or all, have added since the last MIX. The zero value has nothing.
type Diff struct {
	clock clock
	added store
	room  float64 // the lowest memory limit of any server; 0 means no limit
}

// Diff returns the table's diff. room is the table's memory limit in bytes. The diff shares the table's memory.
func (t *Table) Diff(room float64) *Diff {
	t.unsent, t.mixing = store{}, true
	return &Diff{t.clock, t.own, room}
}

// Add folds another diff into this one.
func (x *Diff) Add(other *Diff) {
	if other.clock.now >= x.clock.now && other.clock != (clock{}) {
		x.clock = other.clock
	}
	if x.room == 0 || other.room > 0 && other.room < x.room {
		x.room = other.room
	}
	x.added.addAll(&other.added)
}

// Put applies the result of a MIX. included reports whether the result has the table's last diff. All servers evict the same ids.
func (t *Table) Put(result *Diff, included bool) {
	if included && t.mixing {
		t.own = t.unsent
	}
	t.unsent, t.mixing = store{}, false

	if result.clock.now > t.clock.now {
		t.clock = result.clock
	}
	t.common.addAll(&result.added)
	t.Evict(result.room)
}

// Append appends [clock, room, sums].
func (x *Diff) Append(b []byte) []byte {
	b = flat.AppendFields(mpack.AppendArrayHeader(b, 3), x.clock.numbers())
	return x.added.append(mpack.AppendFloat64(b, x.room))
}

// ReadDiff reads what Diff.Append wrote.
func ReadDiff(d *mpack.Decoder) *Diff {
	d.ArrayOf(3)
	x := &Diff{clock: readClock(d), room: d.Float64(), added: readStore(d)}
	flat.Require(d, x.room >= 0)
	return x
}

func readClock(d *mpack.Decoder) (c clock) {
	flat.ReadFields(d, c.numbers(), largestTime)
	return c
}

// Pack appends [clock, evicted ids, sums as of the last MIX, sums since].
func (t *Table) Pack(b []byte) []byte {
	b = flat.AppendFields(mpack.AppendArrayHeader(b, 4), t.clock.numbers())
	return t.own.append(t.common.append(mpack.AppendUint(b, uint64(t.evicted))))
}

// Unpack reads what Pack wrote. With common, it leaves out the sums since the last MIX.
func Unpack(d *mpack.Decoder, shared, common bool) Table {
	d.ArrayOf(4)
	t := Table{Shared: shared, clock: readClock(d), evicted: float64(d.Uint64()), common: readStore(d)}
	own := readStore(d)
	switch {
	case common:
	case shared:
		t.own = own
	default:
		t.common.addAll(&own)
	}
	return t
}

// Empty reports whether the table has had no example.
func (t *Table) Empty() bool { return t.clock == clock{} }
