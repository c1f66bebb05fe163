package bandit

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// sums are what the method adaptive knows about an arm. For a player, they are the number of pulls
// and the sums of the rewards and of their squares. For a feature, they are the precision of its
// weight, without that of the prior, and the weight times the whole precision. In both cases,
// the sums of several servers add up.
type sums struct{ n, sum, squares float64 }

func (s sums) plus(factor float64, o sums) sums {
	return sums{s.n + factor*o.n, s.sum + factor*o.sum, s.squares + factor*o.squares}
}

// spread returns the mean and the standard deviation of rewards.
func (s sums) spread() (mean, deviation float64) {
	if s.n == 0 {
		return 0, 0
	}
	mean = s.sum / s.n
	return mean, math.Sqrt(max(s.squares/s.n-mean*mean, 0))
}

// evidence is the sums of a player or a feature for all arms.
type evidence struct {
	steps uint64    // the number of steps by which this evidence ages earlier evidence
	arms  []armSums // sorted by arm
}

type armSums struct {
	arm uint32
	sums
}

// find returns the index of an arm, or where to insert it.
func (e *evidence) find(arm uint32) (int, bool) {
	if int(arm) < len(e.arms) && e.arms[arm].arm == arm {
		return int(arm), true
	}
	return slices.BinarySearchFunc(e.arms, arm, func(a armSums, arm uint32) int { return cmp.Compare(a.arm, arm) })
}

func (e *evidence) add(arm uint32, s sums) {
	i, ok := e.find(arm)
	if !ok {
		e.arms = slices.Insert(e.arms, i, armSums{arm: arm})
	}
	e.arms[i].sums = e.arms[i].plus(1, s)
}

// pulls returns the n of an arm.
func (e *evidence) pulls(arm uint32) float64 {
	if i, ok := e.find(arm); ok {
		return e.arms[i].n
	}
	return 0
}

// age ages the sums of all arms by the steps of later evidence.
func (e *evidence) age(later *evidence, aging aging) {
	e.steps += later.steps
	d := aging.decayBy(later.steps)
	if d.none() {
		return
	}

	for i := range e.arms {
		a := &e.arms[i]
		laterPulls := 0.0
		if len(later.arms) > 0 { // the test spares each pull a search per arm
			laterPulls = later.pulls(a.arm)
		}
		a.sums = d.of(a.sums, laterPulls)
	}
}

// ledger stores evidence by player or feature, and shares it through MIX.
type ledger struct {
	*shared.Table[evidence]
	aging
	arms *arms
}

func newLedger(a *arms, aging aging) ledger {
	return ledger{shared.New(evidenceKind(a, aging)), aging, a}
}

// record ages the evidence with an id by the given steps, and adds to the sums of an arm.
func (l ledger) record(id []byte, arm uint32, s sums, steps uint64) {
	e := l.Own(l.Row(id))
	e.age(&evidence{steps: steps}, l.aging)
	e.add(arm, s)
}

// load returns the sums for an id, indexed by arm number and merged over all parts. It reuses
// memory if that is large enough.
func (l ledger) load(memory []sums, id []byte) []sums {
	byArm := zeros(memory, l.arms)
	row := l.Find(id)
	if row < 0 {
		return byArm
	}

	parts := l.Parts(row)
	empty := true
	for i := range parts {
		if d := l.decayBy(parts[i].steps); !empty && !d.none() {
			for arm, s := range byArm {
				byArm[arm] = d.of(s, parts[i].pulls(uint32(arm)))
			}
		}
		for _, a := range parts[i].arms {
			byArm[a.arm] = byArm[a.arm].plus(1, a.sums)
			empty = false
		}
	}
	return byArm
}

// steps returns by how many steps the evidence with an id has aged since it began.
func (l ledger) steps(id []byte) (steps uint64) {
	if row := l.Find(id); row >= 0 {
		for _, part := range l.Parts(row) {
			steps += part.steps
		}
	}
	return steps
}

// remove removes the evidence with an id, and reports whether there was any.
func (l ledger) remove(id []byte) bool {
	row := l.Find(id)
	if row >= 0 {
		l.Remove(row)
	}
	return row >= 0
}

func (l ledger) removeArm(arm uint32) {
	for parts := range l.All {
		for i := range parts {
			if at, ok := parts[i].find(arm); ok {
				parts[i].arms = slices.Delete(parts[i].arms, at, at+1)
			}
		}
	}
}

// NewFold implements engine.Mixable. A fold numbers arms independently of the model.
func (l ledger) NewFold() engine.Fold { return shared.NewFold(evidenceKind(newArms(), l.aging)) }

var errSums = errors.New("the sums of an arm are not valid")

// evidenceKind returns how to merge and encode evidence: [steps, {arm: [n, sum, squares]}].
func evidenceKind(a *arms, aging aging) shared.Kind[evidence] {
	return shared.Kind[evidence]{
		Merge: func(earlier, later evidence) evidence {
			earlier.arms = slices.Clone(earlier.arms)
			earlier.age(&later, aging)
			for _, x := range later.arms {
				earlier.add(x.arm, x.sums)
			}
			return earlier
		},
		Append: func(b []byte, e evidence) []byte {
			b = mpack.AppendMapHeader(mpack.AppendUint(mpack.AppendArrayHeader(b, 2), e.steps), len(e.arms))
			for _, x := range e.arms {
				b = mpack.AppendArrayHeader(mpack.AppendRaw(b, a.list[x.arm].name), 3)
				b = mpack.AppendFloat64(mpack.AppendFloat64(mpack.AppendFloat64(b, x.n), x.sum), x.squares)
			}
			return b
		},
		Read: func(d *mpack.Decoder) (e evidence) {
			d.ArrayOf(2)
			e.steps = d.Uint64()
			e.arms = mpack.Entries(d, func(d *mpack.Decoder) (x armSums) {
				x.arm = a.number(d.Raw())
				d.Tuple(&x.n, &x.sum, &x.squares)
				if !(x.n >= 0 && x.squares >= 0 && x.n+math.Abs(x.sum)+x.squares <= math.MaxFloat64) {
					d.Fail(errSums)
				}
				return x
			})
			slices.SortStableFunc(e.arms, func(a, b armSums) int { return cmp.Compare(a.arm, b.arm) })
			e.arms = slices.CompactFunc(e.arms, func(a, b armSums) bool { return a.arm == b.arm })
			return e
		},
	}
}
