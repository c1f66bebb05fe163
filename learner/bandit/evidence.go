package bandit

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/shared"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// sums are what the method adaptive knows about an arm. For a player, they are the number of trials
// and the sums of the rewards and of their squares. For a feature, they are the precision of its
// weight, without that of the prior, and the weight times the whole precision. In both cases,
// the sums of several nodes add up.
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
	steps uint64    // the trials, by which earlier evidence has aged
	arms  []armSums // in ascending order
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

// age counts trials, each of which shrinks all sums by a factor.
func (e *evidence) age(steps uint64, retention float64) {
	if e.steps += steps; retention < 1 {
		factor := math.Pow(retention, float64(steps))
		for i := range e.arms {
			e.arms[i].sums = sums{}.plus(factor, e.arms[i].sums)
		}
	}
}

// ledger stores evidence by player or feature, and shares it through MIX.
type ledger struct {
	*shared.Table[evidence]
	retention float64 // see adaptiveOptions
}

func newLedger(a *arms, retention float64) ledger {
	return ledger{shared.New(evidenceKind(a, retention)), retention}
}

// record adds to the sums of an arm. If that is a trial, the earlier evidence ages.
func (l ledger) record(id []byte, arm uint32, s sums, trial bool) {
	e := l.Own(l.Row(id))
	if trial {
		e.age(1, l.retention)
	}
	e.add(arm, s)
}

// parts yields the parts of the evidence with an id, with the factors by which they have aged.
func (l ledger) parts(id []byte) func(yield func(*evidence, float64) bool) {
	return func(yield func(*evidence, float64) bool) {
		row := l.Find(id)
		if row < 0 {
			return
		}
		parts, factor := l.Parts(row), 1.0
		for i := len(parts) - 1; i >= 0 && yield(&parts[i], factor); i-- {
			if l.retention < 1 && i > 0 {
				factor *= math.Pow(l.retention, float64(parts[i].steps))
			}
		}
	}
}

// addTo adds the sums with an id to those in a list, which is by the numbers of arms.
func (l ledger) addTo(byArm []sums, id []byte) {
	for e, factor := range l.parts(id) {
		for _, a := range e.arms {
			byArm[a.arm] = byArm[a.arm].plus(factor, a.sums)
		}
	}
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
func (l ledger) NewFold() engine.Fold { return shared.NewFold(evidenceKind(newArms(), l.retention)) }

var errSums = errors.New("the sums of an arm are not valid")

// evidenceKind returns how to merge and encode evidence: [steps, {arm: [n, sum, squares]}].
func evidenceKind(a *arms, retention float64) shared.Kind[evidence] {
	return shared.Kind[evidence]{
		Merge: func(earlier, later evidence) evidence {
			earlier.arms = slices.Clone(earlier.arms)
			earlier.age(later.steps, retention)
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
