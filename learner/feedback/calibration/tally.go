package calibration

import (
	"maps"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The bins divide the log odds from -10 to 10 into steps of 0.2. Bin 0 has all lower probabilities.
const (
	bins        = 102
	binsPerUnit = 5
	evenBin     = 51 // begins at the probability 0.5
)

// binOf returns the bin of the log odds.
func binOf(logOdds float64) int {
	place := logOdds*binsPerUnit + evenBin
	if !(place > 0) { // also NaN
		return 0
	}
	return int(min(place, bins-1))
}

// lowestIn returns the probability at which a bin begins.
func lowestIn(bin int) float64 {
	if bin == 0 {
		return 0
	}
	return 1 / (1 + math.Exp(float64(evenBin-bin)/binsPerUnit))
}

// These limits bound the memory. A label takes less than 1 KB besides its name.
const (
	maxLabels = 1000
	maxName   = 1000
)

// A tally covers as many answers as it takes to have enoughExamples of each label, within these limits.
const (
	enoughExamples = 100
	shortestWindow = 4000
	longestWindow  = 40000
)

// largestSum limits the numbers in stored data, so that their sums stay finite.
const largestSum = 1e30

// tally counts answers by the probability that they gave to each label. The zero value is empty.
type tally struct {
	answers float64
	weight  float64 // the total weight of all answers
	floor   int     // the bins between 0 and this one are incomplete, and count as bin 0
	labels  map[string]*histogram
}

// histogram has the weights of the answers in each bin: hits for the examples of a label, and misses for the others.
// The misses of bin 0 follow from the weight of all answers, and are not counted.
type histogram struct {
	examples     float64
	hits, misses [bins]float32
}

// histogramOf returns the histogram of a label, which it adds if necessary. It returns nil if there is no room.
func histogramOf[T string | []byte](t *tally, label T) *histogram {
	h := t.labels[string(label)]
	if h != nil || len(t.labels) >= maxLabels || len(label) > maxName {
		return h
	}
	if t.labels == nil {
		t.labels = map[string]*histogram{}
	}
	h = new(histogram)
	t.labels[string(label)] = h
	return h
}

// count adds an answer.
func (t *tally) count(a *Answer) {
	t.answers++
	t.weight += float64(a.weight)
	t.floor = max(t.floor, a.floor)
	if h := histogramOf(t, a.label); h != nil {
		h.examples++
		h.hits[a.bin] += a.weight
	}
	for _, other := range a.others {
		if h := histogramOf(t, other.label); h != nil {
			h.misses[other.bin] += a.weight
		}
	}
}

// add adds a multiple of another tally.
func (t *tally) add(other *tally, factor float64) {
	if factor <= 0 {
		return
	}
	t.answers += float64(factor * other.answers)
	t.weight += float64(factor * other.weight)
	t.floor = max(t.floor, other.floor)

	// The order decides which labels get the remaining room.
	for _, label := range slices.Sorted(maps.Keys(other.labels)) {
		from := other.labels[label]
		extinct := len(other.labels) == maxLabels && from.examples < 0.01
		if extinct {
			continue
		}
		if h := histogramOf(t, label); h != nil {
			h.add(from, factor)
		}
	}
}

func (h *histogram) add(other *histogram, factor float64) {
	h.examples += float64(factor * other.examples)
	for bin := range bins {
		h.hits[bin] += float32(factor * float64(other.hits[bin]))
		h.misses[bin] += float32(factor * float64(other.misses[bin]))
	}
}

// window returns how many answers the tally should cover.
func (t *tally) window() float64 {
	fewest := t.answers
	for _, h := range t.labels {
		if h.examples >= 1 { // a label that no longer occurs must not keep the window long
			fewest = min(fewest, h.examples)
		}
	}
	return min(max(enoughExamples*t.answers/max(fewest, 1), shortestWindow), longestWindow)
}

// joined returns a tally of one window. The earlier answers fade to leave room for the later ones.
func joined(earlier, later *tally) (sum tally) {
	window := earlier.window()
	if later.answers > earlier.answers {
		window = later.window()
	}
	sum.add(later, min(1, window/max(later.answers, 1)))
	sum.add(earlier, min(1, (window-later.answers)/max(earlier.answers, 1)))
	return sum
}

// append appends [answers, weight, floor, {label: [examples, [bin, hits, misses, bin, …]]}], without the empty bins.
func (t *tally) append(b []byte) []byte {
	b = mpack.AppendFloat64(mpack.AppendArrayHeader(b, 4), t.answers)
	b = mpack.AppendFloat64(b, t.weight)
	b = mpack.AppendInt(b, int64(t.floor))
	b = mpack.AppendMapHeader(b, len(t.labels))
	for _, label := range slices.Sorted(maps.Keys(t.labels)) {
		b = t.labels[label].append(mpack.AppendRaw(b, label))
	}
	return b
}

func (h *histogram) append(b []byte) []byte {
	var used []int
	for bin := range bins {
		if h.hits[bin] > 0 || h.misses[bin] > 0 {
			used = append(used, bin)
		}
	}

	b = mpack.AppendFloat64(mpack.AppendArrayHeader(b, 2), h.examples)
	b = mpack.AppendArrayHeader(b, 3*len(used))
	for _, bin := range used {
		b = mpack.AppendInt(b, int64(bin))
		b = mpack.AppendFloat32(mpack.AppendFloat32(b, h.hits[bin]), h.misses[bin])
	}
	return b
}

func readTally(d *mpack.Decoder) (t tally) {
	d.ArrayOf(4)
	t.answers, t.weight, t.floor = readSum(d), readSum(d), readBin(d)
	for n := d.Map(); n > 0 && d.Err() == nil; n-- {
		h := histogramOf(&t, d.Raw())
		if !require(d, h != nil) {
			break
		}

		d.ArrayOf(2)
		h.examples = readSum(d)
		numbers := d.Array()
		for ; numbers > 0 && require(d, numbers%3 == 0); numbers -= 3 {
			bin := readBin(d)
			h.hits[bin], h.misses[bin] = float32(readSum(d)), float32(readSum(d))
		}
	}
	return t
}

func readSum(d *mpack.Decoder) float64 {
	x := d.Float64()
	require(d, 0 <= x && x <= largestSum)
	return x
}

// readBin returns a valid bin even if the decoder fails.
func readBin(d *mpack.Decoder) int {
	bin := d.Uint64()
	if !require(d, bin < bins) {
		return 0
	}
	return int(bin)
}
