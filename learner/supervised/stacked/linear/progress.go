package linear

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A server that has seen a rare category a few times has moved its weight only a small part of the way to the best one.
// One server with the rows of all would have come about as far as all together, so a MIX must add such steps. With a
// frequent feature, each server has gone all the way, so a MIX must average. One rule gives both: divide each server's step
// by its progress, average the quotients, and multiply by the progress that one server would have made with all rows.
//
// Features that mostly occur together share the way, so the sum of their steps would overshoot. Words, numbers and
// frequent categories are therefore always averaged.
const (
	// rareShare is the share of all rows up to which a category is rare.
	rareShare = 0.05
	// progressRate is how fast a weight approaches its goal. AdaGrad's step sizes suggest 2, but with that, columns that
	// repeat each other overshoot.
	progressRate = 3
)

// progress returns the part of the way that a weight has gone while its squared gradients have grown from a start. It
// is 1 for a start of 0, which stands for a feature that is averaged.
func progress(start, gained float32) float32 {
	if start == 0 {
		return 1
	}
	from, to := float64(start), float64(start)+float64(gained)
	return float32(-math.Expm1(-progressRate * float64(gained) / (math.Sqrt(from) + math.Sqrt(to))))
}

// Starts has a flat.Pair for each of the first features of a diff. The pair of a rare category has,
// for each table, the prior plus the squared gradients as of the last MIX. All others are 0.
type Starts []uint32

// Starts returns the starts for the last diff, given the number of rows of all servers. Wide models have none; see cellFactor.
func (m *Models) Starts(rows float64) (starts Starts) {
	c := m.changes
	if c == nil || m.wide() {
		return nil
	}

	for i, id := range c.ids {
		isCategory := int(id) < len(c.categories) && c.categories[id]
		if !isCategory || float64(m.Count(id)) > rareShare*rows {
			continue
		}
		var start [2]float32
		for k := range c.base {
			start[k] = c.base[k].rows[i+1][squaresAt] + prior
		}
		starts = append(starts, make(Starts, i-len(starts))...)
		starts = append(starts, uint32(flat.NewPair(start[0], start[1])))
	}
	return starts
}

// at returns the starts of the feature at an index of the diff.
func (s Starts) at(index int) (start [2]float32) {
	if index < len(s) {
		start[0], start[1] = flat.Pair(s[index]).Numbers()
	}
	return start
}

// Append appends the starts as a raw.
func (s Starts) Append(b []byte) []byte { return flat.Append(b, s) }

// ReadStarts reads what Starts.Append wrote.
func ReadStarts(d *mpack.Decoder) Starts {
	const largestExponent = 80
	s := Starts(flat.Read[uint32](d))
	for i, pair := range s {
		start := s.at(i)
		if !flat.Require(d, flat.Pair(pair).Excess(largestExponent) == 0 && min(start[0], start[1]) >= 0) {
			return nil
		}
	}
	return s
}

// SetStarts gives a diff that was read its starts, before a fold adds it.
func (d *Diff) SetStarts(s Starts) { d.starts = s }

// markCategories records that the features in ids are neither words nor numbers. They must have been passed to touch.
func (c *changes) markCategories(ids []uint32) {
	if missing := len(c.places) - len(c.categories); missing > 0 {
		c.categories = append(roomy(c.categories, missing), make([]bool, missing)...)
	}
	for _, id := range ids {
		c.categories[id] = true
	}
}
