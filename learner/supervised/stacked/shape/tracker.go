package shape

import (
	"cmp"
	"math"
	"slices"
)

// The number of values from which a shape is derived. Rare large targets matter, so they must be among them.
const inputSample, targetSample = 512, 4096

func (t *Tracker) size() int { return sampleSize(t.Targets) }

func sampleSize(targets bool) int {
	if targets {
		return targetSample
	}
	return inputSample
}

// Tracker keeps the shape of a column up to date. Its sample has the values with the lowest priorities, so
// the union of the servers' samples, in any order, gives all servers the same sample.
type Tracker struct {
	Shape
	// Targets reports whether the numbers are those to predict.
	Targets bool
	// Least and Most are the range of the numbers that were within the fences.
	Least, Most float64

	sample     []entry // sorted by priority
	threshold  float32 // the priority at which the sample has no more room
	built      int     // the size of the sample when the shape was built
	admitted   int     // the number of entries added since the shape was built or checked
	generation uint64  // how often the column has changed so much that its sample was replaced
	rebuilt    bool    // whether the other servers have yet to rebuild the shape
	watch      watch
}

type entry struct {
	value    float64
	priority float32
	unshared bool // whether the entry has not been in a MIX yet
}

func compareEntries(a, b entry) int {
	return cmp.Or(cmp.Compare(a.priority, b.priority), cmp.Compare(a.value, b.value))
}

// Priority returns the sampling priority of a row's numbers, from the count of earlier rows and a
// random number. Later rows are preferred, so that the sample forgets slowly (Cormode et al. 2009).
func Priority(rows float64, random uint64) float32 {
	exponential := -logarithm((float64(random>>11) + 0.5) / (1 << 53))
	return float32(logarithm(max(exponential, 1e-18)) - rows/horizon)
}

const horizon = 1 << 16 // the rows over which the sample forgets

// Range returns the range of expected numbers: up to one cut interval beyond those seen, but
// without a change of sign.
func (t *Tracker) Range() (low, high float64) {
	if t.used < 2 {
		return t.Least, t.Most
	}
	low, high = t.Least-(t.cuts[1].at-t.cuts[0].at), t.Most+(t.cuts[t.used-1].at-t.cuts[t.used-2].at)
	if low < 0 && t.Least >= 0 {
		low = 0
	}
	if high > 0 && t.Most <= 0 {
		high = 0
	}
	return low, high
}

// Reach returns the numbers that a trend may lead to: those within the fences, but from one to eight widths of the
// range beyond it. The fences lag behind growing numbers, and are very far for long tails.
func (t *Tracker) Reach() (low, high float64) {
	const widths = 8
	width := t.Most - t.Least
	low = min(max(t.Low, t.Least-widths*width), t.Least-width)
	high = max(min(t.High, t.Most+widths*width), t.Most+width)
	return low, high
}

// Wild reports whether a number is out of reach.
func (t *Tracker) Wild(x float64) bool { return (x < t.Least || x > t.Most) && t.outOfReach(x) }

func (t *Tracker) outOfReach(x float64) bool {
	low, high := t.Reach()
	return x < low || x > high
}

// Score returns a target in the scale Raw, as far as it is within reach.
func (t *Tracker) Score(y float64) float64 {
	if t.Wild(y) {
		low, high := t.Reach()
		y = min(max(y, low), high)
	}
	return t.Raw.Score(y)
}

// Plausible returns the nearest number to x that is within reach, and has a sign that was seen.
func (t *Tracker) Plausible(x float64) float64 {
	if t.Least <= x && x <= t.Most {
		return x
	}
	if x < 0 && t.Least >= 0 || x > 0 && t.Most <= 0 {
		x = 0
	}
	low, high := t.Reach()
	return min(max(x, low), high)
}

// Credible returns the largest target that is not taken for a mistake. If most targets are 0, the fences come from very few others,
// and would exclude much of the sum.
func (t *Tracker) Credible() float64 {
	const sparse, bends = 16, 100
	switch {
	case t.used == 0:
		return noFence
	case t.Raw.Mean < t.bend/sparse:
		return max(t.High, bends*t.bend)
	}
	return t.High
}

// Change is what a number has done to a shape.
type Change uint8

// The results of Tracker.Add.
const (
	Unchanged Change = iota
	Refined
	Moved // the shape has moved so far that weights for the earlier shape no longer fit
)

// Add learns a number with its priority.
func (t *Tracker) Add(x float64, priority float32) Change {
	first := t.used == 1 && keyOf(x) != t.keys[0] // the first different number in a constant column must not be missed
	if first {
		priority = min(priority, t.sample[0].priority)
	}
	if !t.record(x, priority) {
		return Unchanged
	}
	if first || t.grown() || t.outside(x) && t.breached() || t.stretched(x) || t.due() && t.stale() {
		return t.rebuild(true)
	}
	return Unchanged
}

// ignores reports whether Add would do nothing, as it does for most numbers.
func (t *Tracker) ignores(x float64, priority float32) bool {
	return priority >= t.threshold && t.Least <= x && x <= t.Most && t.used > 1 && len(t.sample) == t.size()
}

// record adds a number to the range and the sample, and reports whether the sample had room for it.
func (t *Tracker) record(x float64, priority float32) bool {
	if x < t.Least && x >= t.Low {
		t.Least = x
	} else if x > t.Most && x <= t.High {
		t.Most = x
	}
	if len(t.sample) == t.size() && priority >= t.threshold {
		return false
	}
	t.admit(entry{x, priority, true})
	t.admitted = min(t.admitted+1, t.size())
	return true
}

// find returns the index of an entry in the sample, or where it belongs.
func (t *Tracker) find(e entry) (index int, found bool) {
	from, to := 0, len(t.sample)
	for from < to {
		if x := &t.sample[(from+to)/2]; x.priority < e.priority || x.priority == e.priority && x.value < e.value {
			from = (from+to)/2 + 1
		} else {
			to = (from + to) / 2
		}
	}
	return from, from < len(t.sample) && compareEntries(t.sample[from], e) == 0
}

func (t *Tracker) admit(e entry) {
	if i, found := t.find(e); !found && i < t.size() {
		t.sample = slices.Insert(t.sample[:min(len(t.sample), t.size()-1)], i, e)
		t.threshold = t.sample[len(t.sample)-1].priority
	}
}

// grown reports whether the sample has grown by a tenth, or has become full.
func (t *Tracker) grown() bool {
	return len(t.sample) > t.built && (10*len(t.sample) >= 11*t.built || len(t.sample) == t.size())
}

// breached reports whether the sample has enough numbers beyond the fences to widen them by half.
// That takes time to find out, so it only checks for every fourth such number.
func (t *Tracker) breached() bool {
	outliers := 0
	for _, e := range t.sample {
		if t.outside(e.value) {
			outliers++
		}
	}
	if outliers%4 != 0 {
		return false
	}
	wider := Shape{bend: t.bend}
	wider.fence(new(t.distribution()), t.Targets)
	return wider.High-wider.Low > 1.5*(t.High-t.Low)
}

// stretched reports whether a target is far from the mean, and the sample has enough like it to change its scale.
func (t *Tracker) stretched(x float64) bool {
	const far = 5 // the distance from the mean that counts as far, in standard deviations
	if !t.Targets || math.Abs(t.Raw.Score(x)) < far {
		return false
	}
	squares := 0.0
	for y := range t.Sample {
		if z := t.Raw.Score(y); !t.outside(y) {
			squares += z * z
		}
	}
	return squares > 2*float64(len(t.sample))
}

// due reports whether enough of the sample is new to compare it with the shape. That takes time, and is
// not necessary while the latest numbers agree with the shape.
func (t *Tracker) due() bool {
	return t.admitted >= inputSample/8 && t.built >= inputSample && !t.watch.steady()
}

// stale reports whether the rank of a cut is off by a twentieth. Smaller corrections would only disturb the weights.
func (t *Tracker) stale() bool {
	d := t.distribution()
	t.admitted = 0
	for _, c := range t.cuts[:t.used] {
		if math.Abs(d.rank(c.at)-c.rank) >= 0.05 {
			return true
		}
	}
	return false
}

// Sample yields the numbers of the sample.
func (t *Tracker) Sample(yield func(float64) bool) {
	for _, e := range t.sample {
		if !yield(e.value) {
			return
		}
	}
}

// Entries yields the numbers of the sample, each after its priority. The numbers of one row have the same priority in all columns.
func (t *Tracker) Entries(yield func(priority float32, x float64) bool) {
	for _, e := range t.sample {
		if !yield(e.priority, e.value) {
			return
		}
	}
}

// Median returns the middle number of the sample, or false if the sample is empty.
func (t *Tracker) Median() (float64, bool) {
	if len(t.sample) == 0 {
		return 0, false
	}
	return t.distribution().sorted[len(t.sample)/2], true
}

func (t *Tracker) distribution() distribution {
	values := make([]float64, len(t.sample))
	for i, e := range t.sample {
		values[i] = e.value
	}
	return newDistribution(values)
}

// rebuild derives the shape from the sample. alone reports whether the other servers have a different shape.
func (t *Tracker) rebuild(alone bool) Change {
	d := t.distribution()
	fresh := t.used == 0
	before := t.Raw
	established := t.built >= window
	t.Shape, t.built, t.admitted, t.rebuilt = build(&d, t.Targets), len(t.sample), 0, alone
	from, _ := slices.BinarySearch(d.distinct, t.Low)
	to, _ := slices.BinarySearch(d.distinct, math.Nextafter(t.High, math.Inf(1)))
	if least := d.distinct[from]; fresh || t.Least < t.Low || t.Least > least {
		t.Least = least
	}
	if most := d.distinct[to-1]; fresh || t.Most > t.High || t.Most < most {
		t.Most = most
	}
	t.watch.restart()
	tolerance := 1.0
	if t.Targets { // the scale of the targets affects all weights
		tolerance = 0.25
	}
	if established && t.Raw.Distance(&before) > tolerance {
		return Moved
	}
	return Refined
}
