package tails

import (
	"cmp"
	"math"
	"slices"
)

// oddness is how odd a datum is in one respect.
type oddness struct {
	size float64 // 0 or more, on any scale
	log  float64 // the binary logarithm of size, unless that is 0
	// unit is a small size, with which size is compared if earlier data were hardly
	// ever odd. It is 0 if there is no such size.
	unit float64
}

func newOddness(size, unit float64) oddness {
	if size <= 0 {
		return oddness{}
	}
	return oddness{size, math.Log(size) * math.Log2E, unit}
}

// unitOf returns the unit for differences between numbers that hardly ever change: a hundredth of
// their mean or ten deviations, whichever is more, or 1 if they have all been 0.
func unitOf(mean, deviation float64) float64 {
	return cmp.Or(max(math.Abs(mean)/100, 10*deviation), 1)
}

// record adds a datum to a tail.
func (t *tail) record(odd oddness) {
	t.n++
	if odd.size > 0 {
		at, i := int16(math.Floor(4*odd.log)), len(t.bins)
		for i > 0 && t.bins[i-1].at >= at { // most data are in the last bins
			i--
		}
		if i == len(t.bins) || t.bins[i].at != at {
			t.bins = slices.Insert(t.bins, i, bin{at: at})
		}
		t.bins[i].count++
	}
	t.fade()
}

// topScore is the highest of several scores. The zero value has the score 0.
type topScore struct {
	extreme float64 // the highest score of extreme data
	rarity  float64 // 1 / the lowest tail probability of the other data, which saves logarithms
}

func (v topScore) score() float64 {
	if v.rarity <= 1 {
		return v.extreme
	}
	return max(v.extreme, math.Log10(v.rarity))
}

// include keeps the higher of two scores.
func (v *topScore) include(other topScore) {
	if other.extreme > v.extreme {
		v.extreme = other.extreme
	}
	if other.rarity > v.rarity {
		v.rarity = other.rarity
	}
}

// weigh includes the score of a datum, given the data in three tails together.
func (v *topScore) weigh(odd oddness, of [3]*tail, s *Scratch) {
	if odd.size == 0 {
		return
	}
	t := s.sum(of)
	n, above := float64(t.n), t.above(odd.log)
	if above >= extreme*n {
		v.rarity = max(v.rarity, (n+1)/(above+0.5))
		return
	}
	score, ok := t.extrapolate(odd.log)
	if !ok {
		// Nearly all data were not odd at all, so the tail has no slope. The size counts
		// instead, but less and less if it has occurred before.
		score = math.Log10((n+1)/(above+0.5)) + decades(odd.size, odd.unit)/((1+above)*(1+above))
	}
	if n < few {
		score = min(score, math.Log10(n+1)+decades(odd.size, 10*t.largest(odd.unit)))
	}
	v.extreme = max(v.extreme, score)
}

// temper lowers the score of a row's alarm if too many earlier rows were as odd. Extrapolation overrates a small group far from
// all others, such as a rare kind of customer. Extrapolation and count have equal weights, so gross faults stay alarms.
func (m *Detector) temper(score float64, odd oddness, of [3]*tail, s *Scratch) float64 {
	if !m.supplemented() || score < Alarm {
		return score
	}

	const group = 3 // the fewest rows that are not a coincidence
	t := s.sum(of)
	above := t.above(odd.log)
	counted := math.Log10(rarity(float64(t.n), above))
	if above < group || counted >= Alarm {
		return score
	}
	return (score + counted) / 2
}

// decades returns by how many powers of ten x exceeds a unit, or 0 if the unit is 0.
func decades(x, unit float64) float64 {
	if unit == 0 {
		return 0
	}
	return math.Log10(x+unit) - math.Log10(unit)
}

// sum merges three tails. The result is valid until the next call.
func (s *Scratch) sum(of [3]*tail) tail {
	if of[0].n+of[1].n == 0 { // the common and sent parts are empty, as on a standalone server
		return *of[2]
	}
	s.bins = s.bins[:0]
	w := walk{of[0].bins, of[1].bins, of[2].bins}
	for b, ok := w.next(); ok; b, ok = w.next() {
		s.bins = append(s.bins, b)
	}
	slices.Reverse(s.bins)
	return tail{of[0].n + of[1].n + of[2].n, s.bins}
}

// above returns the number of data with an oddness of at least 2^x.
func (t *tail) above(x float64) (n float64) {
	for i := len(t.bins) - 1; i >= 0; i-- {
		part := float64(t.bins[i].at+1) - 4*x
		if part < 1 {
			return n + float64(t.bins[i].count)*max(part, 0)
		}
		n += float64(t.bins[i].count)
	}
	return n
}

// largest returns the upper end of the last bin, or the argument if there are no bins.
func (t *tail) largest(otherwise float64) float64 {
	if len(t.bins) == 0 {
		return otherwise
	}
	return math.Exp2(float64(t.bins[len(t.bins)-1].at+1) / 4)
}

// extrapolate returns the score of the oddness 2^x, which is extreme, from a power law that
// fits the extreme data (Hill 1975). It fails if too few data were odd.
func (t *tail) extrapolate(x float64) (score float64, ok bool) {
	n := float64(t.n)
	rare, above, i := extreme*n, 0.0, len(t.bins)-1
	for ; i >= 0 && above+float64(t.bins[i].count) < rare; i-- {
		above += float64(t.bins[i].count)
	}
	if i < 0 {
		return 0, false
	}
	// The extreme data begin in bin i, at the logarithm u.
	end := float64(t.bins[i].at+1) / 4
	u := end - (rare-above)/float64(t.bins[i].count)/4
	excess := (rare - above) * (end - u) / 2
	limit := min(farthest, max(rare/8, 1)) // so that one glitch among few data does not flatten the tail
	for _, b := range t.bins[i+1:] {
		excess += float64(b.count) * min(float64(b.at)/4+0.125-u, limit)
	}
	exponent := max((excess+0.35)/(rare+1), 0.05) // as if there were another datum
	return (x-u)/(exponent*math.Ln10) + math.Log10((n+1)/(rare+0.5)), true
}
