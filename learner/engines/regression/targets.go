package regression

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/learner/features/moments"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// targets describes all values that the method adaptive has learned.
type targets interface {
	add(x float64)
	scale() columns.Scale
	mixable() engine.Mixable
	Clear()

	// Part encodes the targets as consecutive objects. objects returns how many.
	engine.Part
	objects() int
}

// allTargets is the key under which targets are counted.
var allTargets = []byte("+")

// momentTargets are the targets of edition 1: the common ones, and those since the last MIX.
type momentTargets struct{ *shared.Table[moments.Moments] }

func (t momentTargets) add(x float64)           { t.Own(t.Row(allTargets)).Add(x) }
func (t momentTargets) mixable() engine.Mixable { return t.Table }
func (t momentTargets) objects() int            { return 2 }

func (t momentTargets) scale() (s columns.Scale) {
	if row := t.Find(allTargets); row >= 0 {
		m, _ := t.Value(row)
		s.Low, s.High = m.Low, m.High
		s.Center, s.Unit = m.Spread()
	}
	return s
}

// Pack implements engine.Part.
func (t momentTargets) Pack(b []byte) []byte { return t.AppendDiff(t.AppendCommon(b)) }

// Unpack implements engine.Part.
func (t momentTargets) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	fresh, d := moments.Table(), mpack.Decode(r)
	fresh.ReadCommon(d)
	fresh.ReadDiff(d, from)
	return func() { t.Replace(fresh) }, d.Err()
}

// columnTargets are the targets of edition 2, whose scale early outliers do not distort.
type columnTargets struct {
	*columns.Table
	row columns.Row // reusable memory for add, which has exclusive access
}

func (t *columnTargets) add(x float64) {
	t.row.Release()
	t.AddNumber(&t.row, allTargets, x)
	t.Learn(&t.row)
}

func (t *columnTargets) scale() columns.Scale    { return t.Scale(allTargets) }
func (t *columnTargets) mixable() engine.Mixable { return t.Table }
func (t *columnTargets) objects() int            { return 1 }
