// Package moments computes the mean and the deviation of numbers one by one, and
// those of several sequences together (Welford 1962; Chan, Golub, LeVeque 1979).
// A few numbers of a completely different size do not matter.
package moments

import (
	"errors"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Moments describe a sequence of numbers. The zero Moments describe an empty one.
type Moments struct {
	Low, High float64 // the smallest and the largest number

	ends int  // how many numbers Low and High stand for: 0, 1 or 2
	rest core // all other numbers
}

// core holds plain moments, without protection against outliers.
type core struct {
	n, mean float64
	squares float64 // the sum of the squared distances from the mean
}

const (
	// limit is the largest absolute value of a number: larger ones are clamped, so that no sum
	// overflows.
	limit = 1e140
	// A number is clamped to far deviations from the mean, once there are at least several other
	// numbers. A number that has been seen only once is ignored if it is more than veryFar
	// deviations away.
	far, veryFar, several = 10, 100, 10
)

// Of returns the moments of a single number, which must be finite.
func Of(x float64) Moments {
	x = min(max(x, -limit), limit)
	return Moments{Low: x, High: x, ends: 1}
}

// Add adds a number, which must be finite.
func (m *Moments) Add(x float64) { *m = Merge(*m, Of(x)) }

// N returns how many numbers there are.
func (m Moments) N() float64 { return float64(m.ends) + m.rest.n }

// Merge returns the moments of two sequences together.
func Merge(a, b Moments) Moments {
	var memory [4]float64
	ends := b.appendEnds(a.appendEnds(memory[:0]))
	if len(ends) == 0 {
		return Moments{}
	}
	slices.Sort(ends)
	m := Moments{Low: ends[0], High: ends[len(ends)-1], ends: min(len(ends), 2), rest: merge(a.rest, b.rest)}
	for i := 1; i < len(ends)-1; i++ {
		m.rest.add(ends[i])
	}
	return m
}

// Fade halves the weight of all numbers.
func (m *Moments) Fade() {
	for _, x := range []float64{m.Low, m.High}[:m.ends] {
		m.rest.add(x)
	}
	*m = Moments{rest: core{m.rest.n / 2, m.rest.mean, m.rest.squares / 2}}
}

func (m Moments) appendEnds(to []float64) []float64 {
	return append(to, []float64{m.Low, m.High}[:m.ends]...)
}

func merge(a, b core) core {
	switch {
	case a.n == 0:
		return b
	case b.n == 0:
		return a
	}
	n, off := a.n+b.n, b.mean-a.mean
	return core{n, a.mean + off*(b.n/n), a.squares + b.squares + off*off*(a.n*(b.n/n))}
}

// add adds a number, which it clamps if it is an outlier.
func (c *core) add(x float64) {
	if d := far * c.deviation(); c.n >= several && d > 0 {
		x = min(max(x, c.mean-d), c.mean+d)
	}
	*c = merge(*c, core{n: 1, mean: x})
}

func (c core) deviation() float64 {
	if c.n == 0 {
		return 0
	}
	return math.Sqrt(c.squares / c.n)
}

// Spread returns the mean and the standard deviation.
func (m Moments) Spread() (mean, deviation float64) {
	all, d := m.rest, veryFar*m.rest.deviation()
	for _, x := range []float64{m.Low, m.High}[:m.ends] {
		if d == 0 || math.Abs(x-m.rest.mean) <= d {
			all = merge(all, core{n: 1, mean: x})
		}
	}
	return all.mean, all.deviation()
}

// Table returns an empty table of moments that servers share.
func Table() *shared.Table[Moments] {
	return shared.New(shared.Kind[Moments]{Merge: Merge, Append: Append, Read: Read})
}

// Append appends [how many numbers low and high are, low, high, n, mean,
// squares], where the last three describe the other numbers.
func Append(b []byte, m Moments) []byte {
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 6), uint64(m.ends))
	for _, x := range [...]float64{m.Low, m.High, m.rest.n, m.rest.mean, m.rest.squares} {
		b = mpack.AppendFloat64(b, x)
	}
	return b
}

var errInvalid = errors.New("a mean or deviation is not valid")

// Read reads what Append wrote.
func Read(d *mpack.Decoder) (m Moments) {
	var ends uint32
	d.Tuple(&ends, &m.Low, &m.High, &m.rest.n, &m.rest.mean, &m.rest.squares)
	inside := func(x float64) bool { return math.Abs(x) <= limit }
	if !(ends <= 2 && inside(m.Low) && inside(m.High) && m.Low <= m.High && inside(m.rest.mean) &&
		m.rest.n >= 0 && m.rest.n < 1e18 && m.rest.squares >= 0 && m.rest.squares <= 4*limit*limit*m.rest.n) {
		d.Fail(errInvalid)
		return Moments{}
	}
	m.ends = int(ends)
	return m
}
