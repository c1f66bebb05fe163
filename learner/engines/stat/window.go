package stat

import (
	"iter"
	"math"
)

// window contains the latest values of all keys, at most size of them, and
// statistics of each key.
//
// Entries are numbered in the order of pushing and kept in a ring: entry i is
// at i modulo the ring's length, a power of two.
type window struct {
	size  uint64
	keeps func(key []byte) bool // whether to read a key from a model; nil for all

	ring        []entry
	first, next uint64 // the numbers of the oldest entry and of the next one

	keys map[string]uint32
	list []stats
	free []uint32 // unused indexes in list
}

type entry struct {
	value float64
	when  uint64 // seconds since 1970, which only models contain
	key   uint32 // index in list
	skip  uint32 // distance to the key's next entry; 0 for the last one
}

// stats are the statistics of a key. Sums are running sums: values are added
// and later subtracted, and small rounding errors accumulate as long as the key
// exists.
type stats struct {
	name         string
	n            uint64
	sum, squares float64
	oldest, last uint64 // the numbers of the key's oldest and newest entries
	high, low    peaks
}

func newWindow(size uint64) *window {
	return &window{size: size, keys: map[string]uint32{}}
}

func (w *window) len() uint64 { return w.next - w.first }

func (w *window) at(i uint64) *entry { return &w.ring[i&uint64(len(w.ring)-1)] }

// find returns the statistics of a key, which are valid until the window
// changes, or nil if the key has no values in the window.
func (w *window) find(key []byte) *stats {
	if i, ok := w.keys[string(key)]; ok {
		return &w.list[i]
	}
	return nil
}

// push adds a value and removes the oldest one if the window is full. A window that has combined
// the windows of several servers can exceed its size, and then shrinks by one value with each push.
func (w *window) push(key []byte, value float64, when uint64) {
	w.append(key, value, when)
	for dropped := 0; dropped < 2 && w.len() > w.size; dropped++ {
		w.drop()
	}
}

// append adds a value.
func (w *window) append(key []byte, value float64, when uint64) {
	i := w.intern(key)
	if w.len() == uint64(len(w.ring)) {
		w.grow()
	}
	k, at := &w.list[i], w.next
	w.next++
	*w.at(at) = entry{value: value, when: when, key: i}
	if k.n == 0 {
		k.oldest = at
	} else {
		w.at(k.last).skip = uint32(at - k.last)
	}
	k.last = at
	k.n++
	k.sum += value
	k.squares += float64(value * value)
	w.raise(&k.high, at, 1)
	w.raise(&k.low, at, -1)
}

// drop removes the oldest value.
func (w *window) drop() {
	at := w.first
	e := *w.at(at)
	w.first++
	k := &w.list[e.key]
	k.n--
	if k.n == 0 {
		delete(w.keys, k.name)
		// The next key reuses the memory of the peaks.
		*k = stats{high: k.high.emptied(), low: k.low.emptied()}
		w.free = append(w.free, e.key)
		return
	}
	k.sum -= e.value
	k.squares -= float64(e.value * e.value)
	k.oldest = at + uint64(e.skip)
	if !(e.value*e.value <= 1e8*k.squares) {
		w.recount(k) // the other values were lost in rounding
	}
	k.high.expire(at)
	k.low.expire(at)
}

func (w *window) intern(key []byte) uint32 {
	if i, ok := w.keys[string(key)]; ok {
		return i
	}
	var i uint32
	if n := len(w.free); n > 0 {
		i = w.free[n-1]
		w.free = w.free[:n-1]
	} else {
		i = uint32(len(w.list))
		w.list = append(w.list, stats{})
	}
	w.list[i].name = string(key)
	w.keys[w.list[i].name] = i
	return i
}

func (w *window) grow() {
	old, mask := w.ring, uint64(len(w.ring)-1)
	w.ring = make([]entry, max(16, 2*len(old)))
	for i := w.first; i < w.next; i++ {
		*w.at(i) = old[i&mask]
	}
}

// max returns the largest value of a key, or NaN if all are NaN.
func (w *window) max(k *stats) float64 { return w.peak(&k.high) }

// min returns the smallest value of a key, or NaN if all are NaN.
func (w *window) min(k *stats) float64 { return w.peak(&k.low) }

func (w *window) peak(p *peaks) float64 {
	if p.first == len(p.at) {
		return math.NaN()
	}
	return w.at(p.at[p.first]).value
}

// recount computes the sums of a key again.
func (w *window) recount(k *stats) {
	k.sum, k.squares = 0, 0
	for x := range w.values(k) {
		k.sum += x
		k.squares += float64(x * x)
	}
}

// values yields the values of a key, the oldest first.
func (w *window) values(k *stats) iter.Seq[float64] {
	return func(yield func(float64) bool) {
		for i := k.oldest; ; {
			e := w.at(i)
			if !yield(e.value) || e.skip == 0 {
				return
			}
			i += uint64(e.skip)
		}
	}
}

// deviation returns the population standard deviation.
func (w *window) deviation(k *stats) float64 { return math.Sqrt(w.second(k, k.sum/float64(k.n))) }

// second returns the second moment about c.
func (w *window) second(k *stats, c float64) float64 {
	n := float64(k.n)
	if x := (k.squares-float64(2*k.sum*c))/n + float64(c*c); x > 1e-6*c*c {
		return x
	}
	// The values are so close to c that the sums show only rounding errors. Values
	// that are equal have the moment 0 about their mean, however that is rounded.
	high, low := w.max(k), w.min(k)
	if high == low && math.Abs(high-c) <= 1e-12*math.Abs(c) {
		return 0
	}
	sum := 0.0
	for x := range w.values(k) {
		sum += float64((x - c) * (x - c))
	}
	return sum / n
}

// moment returns the moment of a nonnegative degree about c.
func (w *window) moment(k *stats, degree int32, c float64) float64 {
	n := float64(k.n)
	switch degree {
	case 0:
		return 1
	case 1:
		return (k.sum - float64(c*n)) / n
	case 2:
		return w.second(k, c)
	}
	total := 0.0
	for x := range w.values(k) {
		total += math.Pow(x-c, float64(degree))
	}
	return total / n
}

// entropy returns the entropy of the distribution of values over keys, in nats.
// It is negative zero for fewer than two keys, as in the original.
func (w *window) entropy() float64 {
	all, sum := float64(w.len()), 0.0
	for i := range w.list {
		if n := w.list[i].n; n > 0 {
			p := float64(n) / all
			sum += float64(p * math.Log(p))
		}
	}
	return -sum
}

func (w *window) spread() spread {
	s := spread{n: float64(w.len())}
	for i := range w.list {
		if n := float64(w.list[i].n); n > 0 {
			s.e += float64(n * math.Log(n))
		}
	}
	return s
}
