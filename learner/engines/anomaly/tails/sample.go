package tails

import (
	"cmp"
	"math"
	"slices"
)

// sample is a random sample of the data, in which recent ones are more likely
// (Efraimidis, Spirakis 2006; Cormode et al. 2009).
type sample struct {
	rows []*row // in the order of their priorities
}

// row is a datum in the sample.
type row struct {
	priority float64 // the rows with the smallest priorities are kept
	at       float64 // the number of data before it
	features []feature
	own      bool // other servers do not have it yet
}

const (
	sampled = 128 // the number of data in the sample
	share   = 8   // a datum is compared with the nearest 1/share of the sample
	// A datum is only compared with data that are older by a third of all data, or
	// by delay. Otherwise, long faults would soon look normal.
	delay = 1000
	// different is the most that a feature adds to a distance.
	different = 3
)

// add adds a datum if it is selected by a random number between 0 and 1. at is the
// number of data before.
func (s *sample) add(features []feature, at, random float64) {
	priority := priority(at, random)
	if n := len(s.rows); n < sampled || priority < s.rows[n-1].priority {
		s.insert(&row{priority, at, slices.Clone(features), true})
	}
}

// priority returns the sampling priority of the datum at position at, given a random number between 0 and 1.
func priority(at, random float64) float64 { return math.Log(-math.Log(random)) - at/memory }

// insert adds a row and removes the last one if there are too many. Of rows with
// the same priority, which are equal, it keeps one that other servers have, too.
func (s *sample) insert(r *row) {
	i, ok := slices.BinarySearchFunc(s.rows, r.priority, func(r *row, p float64) int { return cmp.Compare(r.priority, p) })
	if ok {
		s.rows[i].own = s.rows[i].own && r.own
		return
	}
	s.rows = slices.Insert(s.rows, i, r)
	s.rows = s.rows[:min(len(s.rows), sampled)]
}

// scale sets the scales of all features, and returns the number of data from which they
// are outdated. all is the number of all data.
func (s *sample) scale(all float64, of func(id) float64) float64 {
	for _, r := range s.rows {
		for i := range r.features {
			r.features[i].scale = of(r.features[i].id)
		}
	}
	return min(all*1.05, all+memory/20)
}

// lastComparable returns the position of the latest datum with which the next one is compared.
func lastComparable(all float64) float64 { return all - min(delay, all/3) }

// nearest returns the features of the nearest datum that is old enough.
func (s *sample) nearest(features []feature, all float64) (nearest []feature) {
	shortest := math.Inf(1)
	for _, r := range s.rows {
		if d := distance(features, r.features, shortest); d < shortest && r.at <= lastComparable(all) {
			nearest, shortest = r.features, d
		}
	}
	return nearest
}

// distance returns the mean distance to the nearest data in the sample. all is the
// number of all data.
func (s *sample) distance(features []feature, all float64) float64 {
	oldest, comparable := lastComparable(all), 0
	for _, r := range s.rows {
		if r.at <= oldest {
			comparable++
		}
	}
	if comparable == 0 {
		return 0
	}
	// The share is always the same, so that distances do not fall while the sample
	// grows.
	var memory [(sampled + share - 1) / share]uint64
	// The bits of the distances, in ascending order. As integers, they are sorted without branches.
	near := memory[:(comparable+share-1)/share]
	for i := range near {
		near[i] = math.Float64bits(math.Inf(1))
	}
	limit := math.Inf(1)
	for _, r := range s.rows {
		if r.at > oldest {
			continue
		}
		d := distance(features, r.features, limit)
		if d >= limit {
			continue
		}
		next := math.Float64bits(d)
		for i, x := range near {
			near[i], next = min(x, next), max(x, next)
		}
		limit = math.Float64frombits(near[len(near)-1])
	}
	sum := 0.0
	for _, d := range near {
		sum += math.Float64frombits(d)
	}
	return sum / float64(len(near))
}

// distance returns the distance between two data, or any number ≥ limit if the distance reaches
// limit.
func distance(a, b []feature, limit float64) (sum float64) {
	i, j := 0, 0
	for i < len(a) && j < len(b) {
		switch x, y := &a[i], &b[j]; {
		case x.id == y.id:
			sum += x.scaled(x.value - y.value)
			i, j = i+1, j+1
		case x.id < y.id:
			sum += x.scaled(x.value)
			i++
		default:
			sum += y.scaled(y.value)
			j++
		}
		if i%8 == 0 && sum >= limit { // a test after each feature costs more than it saves
			return sum
		}
	}
	for ; i < len(a) && sum < limit; i++ {
		sum += a[i].scaled(a[i].value)
	}
	for ; j < len(b) && sum < limit; j++ {
		sum += b[j].scaled(b[j].value)
	}
	return sum
}

// scaled returns what a difference in a feature adds to a distance. Comparing the bits saves
// the tests for NaN.
func (f *feature) scaled(difference float64) float64 {
	const sign = 1 << 63
	return math.Float64frombits(min(math.Float64bits(difference*f.scale)&^sign, math.Float64bits(different)))
}
