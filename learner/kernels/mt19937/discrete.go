package mt19937

import "sort"

// Discrete is a discrete distribution of indexes.
type Discrete struct{ sums []float64 }

// NewDiscrete returns the distribution in which the probability of index i is
// proportional to weights[i]. There must be at least one weight, and none may
// be negative. NewDiscrete takes ownership of the slice and overwrites it.
func NewDiscrete(weights []float64) Discrete {
	sum := 0.0
	for i, w := range weights {
		sum += w
		weights[i] = sum
	}
	return Discrete{weights}
}

// Total returns the sum of the weights.
func (d Discrete) Total() float64 { return d.sums[len(d.sums)-1] }

// Draw returns a random index. It consumes two outputs of the generator.
func (d Discrete) Draw(s *Source) int {
	x := float64(s.Float64() * d.Total())
	i := sort.Search(len(d.sums), func(i int) bool { return d.sums[i] >= x })
	return min(i, len(d.sums)-1)
}
