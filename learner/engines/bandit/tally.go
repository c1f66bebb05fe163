package bandit

import (
	"cmp"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// armInfo is the number of times an arm was tried and the sum of its rewards,
// which exp3 weights.
type armInfo struct {
	pulls  int64
	weight float64
}

func (n armInfo) plus(o armInfo) armInfo {
	return armInfo{n.pulls + o.pulls, n.weight + o.weight}
}

// append appends [pulls, weight].
func (n armInfo) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendInt(b, n.pulls)
	return mpack.AppendFloat64(b, n.weight)
}

// tally is one player's results with each arm.
type tally struct {
	total int64  // pulls, including those of arms that were deleted
	cells []cell // by arm, ascending
}

type cell struct {
	arm uint32
	armInfo
}

func byArm(c cell, arm uint32) int { return cmp.Compare(c.arm, arm) }

// find returns the index of an arm, or where to insert it. It tries hint first.
func (t *tally) find(arm uint32, hint int) (i int, ok bool) {
	if hint < len(t.cells) && t.cells[hint].arm == arm {
		return hint, true
	}
	return slices.BinarySearchFunc(t.cells, arm, byArm)
}

// add adds to the info of an arm, and its pulls to the total.
func (t *tally) add(arm uint32, hint int, n armInfo) {
	t.total += n.pulls
	i, ok := t.find(arm, hint)
	if !ok {
		t.cells = slices.Insert(t.cells, i, cell{arm: arm})
	}
	t.cells[i].armInfo = t.cells[i].plus(n)
}

// remove removes an arm and its pulls.
func (t *tally) remove(arm uint32) {
	if i, ok := slices.BinarySearchFunc(t.cells, arm, byArm); ok {
		t.total -= t.cells[i].pulls
		t.cells = slices.Delete(t.cells, i, i+1)
	}
}

// plus returns the sum of two tallies.
func (t tally) plus(o tally) tally {
	sum := tally{t.total + o.total, make([]cell, 0, max(len(t.cells), len(o.cells)))}
	left := t.cells
	for _, c := range o.cells {
		i, ok := slices.BinarySearchFunc(left, c.arm, byArm)
		sum.cells = append(sum.cells, left[:i]...)
		left = left[i:]
		if ok {
			c.armInfo = left[0].plus(c.armInfo)
			left = left[1:]
		}
		sum.cells = append(sum.cells, c)
	}
	sum.cells = append(sum.cells, left...)
	return sum
}

// sum returns the info of an arm in all parts of a player's tally.
func sum(parts *shared.Parts[tally], arm uint32, hint int) (n armInfo) {
	for i := range parts {
		if t := &parts[i]; len(t.cells) > 0 {
			if i, ok := t.find(arm, hint); ok {
				n = n.plus(t.cells[i].armInfo)
			}
		}
	}
	return n
}

// tallies returns how to merge and encode tallies: [total, {arm: [pulls,
// weight]}].
func tallies(a *arms) shared.Kind[tally] {
	return shared.Kind[tally]{
		Merge: tally.plus,
		Append: func(b []byte, t tally) []byte {
			b = mpack.AppendInt(mpack.AppendArrayHeader(b, 2), t.total)
			b = mpack.AppendMapHeader(b, len(t.cells))
			for _, c := range t.cells {
				b = c.append(mpack.AppendRaw(b, a.list[c.arm].name))
			}
			return b
		},
		Read: func(d *mpack.Decoder) (t tally) {
			d.Tuple(&t.total, func(d *mpack.Decoder) {
				t.cells = mpack.Entries(d, func(d *mpack.Decoder) (c cell) {
					c.arm = a.number(d.Raw())
					d.Fields(&c.pulls, &c.weight)
					return c
				})
			})
			slices.SortStableFunc(t.cells, func(a, b cell) int { return byArm(a, b.arm) })
			t.cells = slices.CompactFunc(t.cells, func(a, b cell) bool { return a.arm == b.arm })
			if t.cells == nil {
				t.cells = []cell{} // the tally is not new, so it does not start with all arms
			}
			return t
		},
	}
}
